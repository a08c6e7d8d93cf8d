// What the checker says about a package. These texts come with the checker, so they do not make the first load larger.

export const en = {
  choose:
    'Or drop the folder of an evidence package below, or choose it. Your browser may call that an upload, but nothing is sent:',
  unpack:
    'Is it an evidence package? Unpack a zip archive first. Then give its whole folder to the field for packages.',
  stages: {
    list: 'Looking for the files',
    log: 'Checking the signatures in the log',
    tables: 'Comparing the tables with the log',
    files: 'Comparing the files',
    times: 'Checking the witnesses',
  },
  nameless: 'An empty folder',
  noPackage: 'This is not a package. Unpack a zip archive first, and choose the folder that has bagit.txt.',
  unreadable:
    'A file of the package cannot be read, so there is no verdict. Start over. On Windows, a shorter path may help.',
  invalid: 'This package is not valid',
  row: (table: string, row: string) => `Row ${row} of ${table}`,
  why: {
    absent: (name: string) => `${name} is missing.`,
    added: (name: string) => `${name} does not belong to the package.`,
    changed: (name: string) => `${name} is not what was signed: its content differs.`,
    malformed: (name: string) => `${name} is cut off, was changed, or needs a newer checker.`,
    notInLog: (name: string) => `${name} is not from the log that was signed.`,
    untrue: (name: string) => `${name} does not say what the log says.`,
    badTime: (name: string) => `What a witness says about the time in ${name} is wrong.`,
    badSignature: (name: string) => `A signature in ${name} is wrong for the key that you gave.`,
  },
  stopped: 'The check has ended there, so more may be wrong.',
  litter:
    'macOS and Windows make such files when you look at a folder. Delete it, or unpack the archive again. Then start over.',
  files: (count: number) => (count === 1 ? '1 file' : `${count.toLocaleString('en')} files`),
  untrusted: 'The parts of this package fit together, but anybody can have made it',
  claims: (name: string, files: string) => `It claims to have ${files} of the folder ${name}.`,
  exactly: (name: string, change: string, files: string) =>
    `This is exactly the folder ${name} after change ${change}, with ${files}. No earlier change is missing.`,
  recorded: (name: string, files: string) => `The package has ${files}, exactly as recorded in the folder ${name}`,
  tables: 'files.csv and audit.csv say what the log says',
  missing: (count: string) => `Files that were recorded, but are not in the package: ${count}`,
  unlisted: (count: string) => `Files that the history has, but the package lacks: ${count}`,
  part: 'This is only a part of the folder. Only the owner says that no file or change of this part is left out.',
  withheld: (count: string) =>
    `Changes that are erased or withheld: at least ${count}. So the folder may have had other files, or other versions.`,
  withheldNotes: (count: string) => `Notes that are erased or withheld: ${count}`,
  foreign: (count: string) => `Files from outside wizefs, for which nobody vouches: ${count}`,
  accepted: (count: string) => `Files from outside wizefs, which the owner has accepted: ${count}`,
  recovered: (count: string) => `Files that were found after a crash: ${count}`,
  encrypted: "The folder is encrypted. The contents are proven, but the names are only the owner's word.",
  created: (time: string) => `The folder was created ${time}. An earlier one of that name is not covered`,
  lastChange: (time: string) => `The last change was recorded ${time}, by the owner's clock`,
  witness: (name: string, by: string) => `The witness "${name}" in the tables is ${by}`,
  unchecked: (name: string, count: number, all: number) =>
    `Do not rely on the times of the witness "${name}" in the tables. Unchecked statements: ${count} of ${all}`,
  exported: (time: string, author: string) => `Exported ${time}, by the owner's clock, and signed by ${author}`,
  sealed: (time: string, by: string) => `The package itself existed by ${time}, says ${by}`,
  unsealed: 'The time stamp of the package itself is unchecked',
  notShown: 'What this does not show',
  limits: [
    'That the folder has not changed since. The owner chooses where a package ends.',
    "That the contents are true, or who wrote them. Users, programs and notes are the word of the owner's computer, and users can be left out.",
    'That the owner has no second history. Only a cosigner in your policy, or a checkpoint that you kept, speaks against that.',
    'That report.html and bag-info.txt are true. They are texts of the exporter, and only their hashes were compared.',
    'That nothing lies beside these files. A browser hides links and some odd names from this page; wizefs verify sees them.',
  ],
};

export type PackageTexts = typeof en;
