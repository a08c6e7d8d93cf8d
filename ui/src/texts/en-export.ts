// The English texts about packages of evidence. They are a part of en.ts.

export const evidence = {
  title: 'Export as evidence',
  explained: (name: string) =>
    `You get one zip archive with the files of ${name}, their history, and a report to print. Anybody can check it without wizefs.`,
  asOf: (time: string) => `It has the files as they were on ${time}.`,
  part: 'Only an export of the whole folder proves that nothing was left out.',
  plain: 'The folder is encrypted, but the package has its plain names and contents.',
  noWitness: 'No witness confirms the time, so the recipient must believe your clock.',
  witnessesFail: 'Your witnesses did not confirm the last request, so the time may stay unconfirmed.',
  asked: (names: string) => `The export asks ${names} to confirm the time.`,
  encrypt: 'Encrypt it with a passphrase',
  encryptText:
    'Names and sizes stay readable. A random passphrase is best, because the zip format lets others guess fast. The recipient needs a program such as 7-Zip.',
  tooLong: 'This is too long. Programs that unpack take at most 99 bytes',
  now: 'Export',
  working: 'Looking at the files',
  withTrash: 'Include the contents of files in the trash',
  partial: 'Export without them',
  partialText:
    'You can leave out the files whose content is not available. The package lists them, and its check says that they are missing.',
  saving: 'The package is being saved',
  begun: 'The package is saved',
  begunPartial: 'The package is saved, without some files',
  keepPassphrase: 'Copy the passphrase now, and send it apart from the package:',
  recipient: 'For the recipient',
  keyText:
    'They need the key of your ledger, which shows that the package comes from you. Pass it on by another way than the package.',
  saveKey: 'Save the key',
  copyKey: 'Copy the key',
  checkText:
    'They drop the archive and the key on the page that checks proofs. It works without a network. They should use their own copy of it.',
  saveChecker: 'Download checker',
};
