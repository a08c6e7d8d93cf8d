// The English texts for the daily work with files.

export const list = {
  tick: (name: string) => `Select ${name}`,
  tickAll: 'Select all',
  ticked: (count: string) => `${count} selected`,
  actions: 'The selected entries',
  move: 'Move',
  moveTitle: (name: string) => `Move ${name}`,
  actionsFor: (name: string) => `Actions for ${name}`,
  versions: 'Details and versions',
  working: 'Working…',
  moveHere: 'Move here',
  withContent: 'A folder is deleted with everything in it.',
  mayStay: 'Under Deleted files, you can restore the contents that are kept as versions.',
  areLost: 'wizefs keeps the history, but not the contents. Without another copy, they are lost.',
  slashes: 'A name with slashes also moves it, such as 2026/report.txt',
  notDone: (names: string) => `Failed: ${names}`,
};

export const editor = {
  foreign: (character: string) => `This file is in Windows-1252, which has no ${character}`,
  overtaken: 'Somebody else has changed this file since you began',
  replace: 'Overwrite their changes',
  download: 'Download my text',
  discard: 'Discard changes',
  unsaved: 'Your changes are not saved.',
};

export const compare = {
  action: 'Compare',
  title: (name: string) => `Two versions of ${name}`,
  with: (time: string) => `Compare the version of ${time} with`,
  older: (time: string) => `Older: ${time}`,
  newer: (time: string) => `Newer: ${time}`,
  equalLines: (count: string) => `${count} equal lines`,
  same: 'Both have exactly the same content.',
  onlyForm: 'The lines are the same. The two differ in their line ends or their encoding.',
  noText: 'The two differ, but only texts can be shown side by side.',
  tooLarge: (size: string) => `Only texts of up to ${size} can be compared here. Download both versions.`,
  tooDifferent: 'Too many lines differ to show them here. Download both versions.',
};

export const activity = {
  title: 'Activity',
  period: 'Period',
  periods: {
    1: 'Today',
    7: 'Last 7 days',
    30: 'Last 30 days',
    365: 'Last 365 days',
    all: 'All time',
    chosen: 'Custom range',
  },
  first: 'First day',
  last: 'Last day',
  person: 'Person',
  everybody: 'Everybody',
  changes: (count: number, shown: string) => `${shown} ${count === 1 ? 'change' : 'changes'}`,
  onlyNewest: (count: string) => `Only the newest ${count} of this period were read. The table has all`,
  perDays: (days: number) => (days === 1 ? 'Changes per day' : `Changes per ${days} days`),
  somebody: 'Somebody',
  /** The words before and after the name. */
  did: {
    created: ['created', ''],
    saved: ['saved', ''],
    touched: ['changed the properties of', ''],
    restored: ['restored', ''],
    repaired: ['repaired', ''],
    moved: ['moved', ''],
    trashed: ['moved', 'to the trash'],
    deleted: ['deleted', ''],
  },
  files: (count: string) => `${count} files`,
  filesAndFolders: (count: string) => `${count} files and folders`,
  movedTo: 'to',
  burst: (who: string, count: string, parts: string) => `${who} made ${count} changes: ${parts}`,
  counted: {
    created: 'created',
    saved: 'saved',
    touched: 'with new properties',
    restored: 'restored',
    repaired: 'repaired',
    moved: 'moved',
    trashed: 'moved to the trash',
    deleted: 'deleted',
  },
  steps: (count: string) => `${count} steps`,
  temporary: (count: number, shown: string) =>
    `${shown} ${count === 1 ? 'change' : 'changes'} to lock files and temporary files`,
  undo: 'Undo from here',
  save: 'Export CSV',
  file: (name: string) => `${name} changes.csv`,
};

export const exclusions = {
  title: 'Excluded files',
  text: 'Excluded files get no versions, copies or backup. Their changes are still recorded, and every evidence package lists the patterns.',
  examples:
    'For example: node_modules for each folder of that name, *.iso for a kind of file, or /build only at the top.',
  recorded:
    'If recorded files match, their earlier versions stay, and wizefs reports a problem until you acknowledge it.',
  remove: 'Include again',
};

export const versions = {
  saved: 'Saved',
  touched: 'Properties changed',
  restored: 'Restored',
  repaired: 'Repaired',
  preview: 'Preview',
  all: 'Show all versions',
};
