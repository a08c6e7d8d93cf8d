// The English texts about the offsite store.

export const store = {
  why: 'wizefs backs up your folders, their versions and the ledger to a second disk or an S3 bucket. The backup is encrypted, and is updated a minute after each change. If this computer is lost, you can restore everything on another one.',
  isComplete: 'The backup is up to date',
  isSending: 'The newest changes are being uploaded',
  isWritten: 'Some files are still open for writing. They are backed up as of their last snapshot',
  awaitsDisk: 'No backup is connected. New changes wait until one is',
  isFirst: 'The first upload is not finished',
  lacks: 'Some files are not backed up',
  sameDisk:
    'The backup is on the same disk as your folders, in memory, or inside a container, so both can be lost together',
  isAway: 'not connected',
  last: 'Last upload:',
  has: (size: string) => `Backup size: ${size}`,
  onlyThere: (size: string) => `Of that, ${size} of old versions are not on this computer.`,
  tested: 'Last successful test:',
  notYet: 'none yet',
  send: 'Back up now',
  check: 'Test backup',
  isWorking: (size: string) => `Working: ${size}`,
  isIntact: 'The test has read the whole backup, and found no damage',
  wasDamaged: (count: number) => `Damaged objects in the backup: ${count}`,
  isRepaired: 'All of them were uploaded again.',
};

export const problems = {
  unreachable: 'The backup destination is unreachable',
  unauthorised: 'The backup destination rejects the credentials',
  busy: 'This place has an earlier backup, or another computer uses it',
  'name-taken': 'Another backup has this name',
  damaged: 'The backup is damaged',
  'no-space': 'Not enough space',
  failed: 'The last upload has failed',
};

export const add = {
  title: 'Set up backup',
  change: 'Settings and recovery file',
  save: 'Save',
  dropOlder: 'Delete the older versions from the backup for good. It may have their only copy',
  moved: 'Change this if the backup is now at another place. After saving, you can get the recovery file again.',
  continues: 'Continue an earlier backup of this computer',
  takeOver:
    'Use it anyway. Another computer can then no longer write there, and versions that this copy lacks are given up',
  address: 'Folder or S3 URL',
  example: 'A folder such as /mnt/usb/office, or an address such as https://s3.example/archive/office',
  id: 'Access key ID',
  secret: 'Secret access key',
  region: 'Region (optional)',
  days: 'Days for which old versions stay in the backup (empty: for ever)',
  keep: 'Save the recovery file',
  keepText:
    'You cannot restore without this file, and it decrypts your files and keys. Keep it secret, away from this computer, and out of recorded folders. An encrypted folder also needs its passphrase.',
  keepKey: 'It does not include your S3 credentials, so keep a copy of both.',
  rescue: 'On a new computer, open wizefs and choose “Restore from a backup”. You need the recovery file for that.',
  further: 'Add another backup',
  name: 'Name of this backup, in small letters',
  away: 'Days for which this disk may be away without an alert',
  notWritable: 'wizefs may not write to this folder',
  present: (names: string) => `These folders kept no versions, and now keep their current files: ${names}`,
};

export const remove = {
  title: 'Turn off backup',
  text: 'wizefs first downloads the versions that exist only in the backup. It deletes nothing there.',
  giveUp: 'Download nothing, and give up these versions',
};
