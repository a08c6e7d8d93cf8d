// The English texts about versions. They are a part of en.ts.

const one = (count: number, single: string, several: string): string => (count === 1 ? single : several);
const files = (count: number): string => `${count.toLocaleString('en')} ${one(count, 'file', 'files')}`;
const entries = (count: number): string => `${count.toLocaleString('en')} ${one(count, 'entry', 'entries')}`;

/** Looking at what was there. */
export const past = {
  open: 'Open',
  bringBack: 'Restore',
  folderThen: 'View folder at this time',
  ofVersion: (action: string, time: string) => `${action}: ${time}`,
  versionOf: (name: string, time: string) => `${name} of ${time}`,
  older: 'Show older entries',
  isPresent: 'the current version',
  isNotKept: 'content not kept',
  isKept: 'kept',
  notKeptText: 'This content is not kept on this computer. You can still prove it, if you have a copy.',
  sizeOnly: 'Only the size was recorded, because the file was being written.',
  foreignText: 'Nobody vouches for this version. It stays marked if you restore it.',
  wasOpen: 'being written then',
  wasOpenText: 'The file was being written then. This is the content that it had before.',
  linkTo: (target: string) => `A link to ${target}`,
  asItWas: 'View past state…',
  dateAndTime: 'Date and time',
  asItWasText: 'You only look at the folder as it was. Nothing is changed.',
  show: 'Show',
  youSee: (time: string) => `Viewing ${time}.`,
  lastChange: (time: string) => `The last change until then was on ${time}.`,
  mayHide: 'Entries of the history were erased, so files may be missing here.',
  bringAllBack: 'Restore folder',
  backToNow: 'Back to current',
  otherTime: 'Change time',
  reading: (count: string) => `Reading the history: ${count} entries so far`,
  wasEmpty: 'This folder was empty.',
  begins: (time: string) => `Its history begins on ${time}.`,
  deletedFiles: 'Deleted files',
  deleted: 'Deleted',
  noneDeleted: 'Nothing was deleted from this folder or its subfolders.',
  deletedText:
    'This list includes subfolders and the trash. Select files to restore them, or open one to see its versions.',
  inTrash: 'in the trash',
  restoreAll: 'Restore all',
  restoreSelected: (count: string) => `Restore ${count} selected`,
  temporaryLeftOut: (count: number) => `Lock files and temporary files are not listed (${count.toLocaleString('en')}).`,
  showSteps: (count: number) => `Also show the temporary steps of saves (${count.toLocaleString('en')})`,
  clockJump: (from: string, to: string) =>
    `The clock was set back from ${from} to ${to}, so this may not be the moment that you mean.`,
  proveState: 'Also prove that it was still the current version then. This can take a while.',
  proofOfVersion: 'The proof is about this version. It does not show how long the file stayed like that.',
};

/** Bringing it back. */
export const restore = {
  title: (name: string) => `Restore ${name}`,
  undoTitle: (name: string) => `Undo: ${name}`,
  aim: (name: string, time: string) => `${name} will be restored to ${time}.`,
  undoAim: (name: string) => `${name} will return to its state before the restore.`,
  undoFromAim: (name: string, time: string) =>
    `This undoes the change of ${time} and all later changes in ${name}, whoever made them.`,
  deletedAim: 'Each deleted file is restored with its last content. No current file is changed.',
  comparing: (count: number) => `Comparing: ${files(count)} so far. Nothing is changed yet`,
  writing: (done: string, all: string) => `Restoring: ${done} of ${all}`,
  replaces: (size: string, time: string) => `This replaces the current file (${size}, modified ${time}).`,
  replacesNothing: 'Nothing has this name now, so nothing is replaced.',
  returning: (count: number) => `${files(count)} will be restored.`,
  removing: (count: number) => `${files(count)} will be deleted.`,
  folders: (count: number) => `${count} ${one(count, 'folder is', 'folders are')} made, removed or changed.`,
  newer: (count: number) => `${entries(count)} ${one(count, 'is newer, and stays', 'are newer, and stay')}.`,
  special: (count: number) =>
    `${entries(count)} ${one(count, 'stays', 'stay')}, because pipes, sockets and devices are never removed.`,
  removeNewer: 'Delete newer files too',
  whatReturns: 'Files to restore',
  whatIsNewer: 'Newer files',
  andOthers: 'and others',
  nothingToDo: 'Nothing to restore.',
  canUndo: 'What is replaced or removed stays as a version, so you can undo this.',
  notUndone: (count: number) =>
    `Undo cannot restore ${entries(count)}, which differed from the record or had no version.`,
  cannot: (count: number) => `${entries(count)} cannot be restored`,
  why: {
    'not-kept': 'The content of that time is not kept. Choose another time, or look in a backup.',
    busy: 'A program is writing to it. Close that program, and try again.',
    refused: 'This version came from outside wizefs, so nobody vouches for it. Download it, and add it yourself.',
    'not-a-file': 'Something newer has its name. Rename that, or choose Delete newer files too.',
    damaged: 'The kept content is damaged. Choose another time, or look in a backup.',
    other: 'It cannot be changed, for this reason:',
  },
  lost: (count: number) => `The current content of ${files(count)} is not kept, and would be permanently lost`,
  lostText:
    'Copy these files out of the folder first. If the folder keeps no versions or has no room for them, change that under Version settings.',
  giveUp: 'Discard these contents permanently',
  wereOpen: (count: number) =>
    `${files(count)} ${one(count, 'was', 'were')} being written then, and ${one(count, 'gets', 'get')} an earlier or unfinished content.`,
  earlier: 'Files were changing at that time, so an earlier snapshot is used.',
  mixed: 'There is no snapshot of this moment, so files that were open may be inconsistent.',
  foreign: 'These files were changed outside wizefs or damaged. They keep that mark.',
  inexact: (count: number) =>
    `Check the owner and the permissions of ${entries(count)}. They cannot be restored exactly.`,
  journals:
    'A database is restored without its journal, and can be corrupt. Restore its whole folder, and remove newer files.',
  otherAccess: (count: number) => `Later changes of owners or permissions are undone for ${entries(count)}.`,
  goOn: 'Restore now',
  goOnWithRest: 'Restore the rest',
  stop: 'Stop',
  finish: 'Done',
  done: (name: string) => `${name} was restored`,
  doneNearly: 'Files restored',
  undone: 'Restore undone',
  notAll: 'Some files were not restored',
  counts: (restored: number, removed: number) =>
    `${files(restored)} restored${removed ? `, ${files(removed)} removed` : ''}.`,
  interrupted: 'The restore was interrupted, so only some files may be restored. Retry, or undo it.',
  undo: 'Undo',
  repair: 'Repair',
  repairAll: 'Repair all damaged files',
  repaired: 'The recorded content is restored.',
};

/** What a folder keeps. */
export const keeping = {
  title: 'Version settings',
  explained: 'Each save creates a version, which you can open and restore.',
  takesSpace:
    'wizefs also keeps each version of each file, so that you can restore it. So deleting a file frees no space for 30 days. You can change this under Version settings.',
  mode: 'What this computer keeps',
  modes: { on: 'Current and older versions', present: 'Only current versions, for repairs', off: 'Nothing' },
  days: 'Keep older versions for at least this many days',
  space: 'Use at most this many GiB',
  noLimit: 'No limit',
  withoutCopy: (count: number) =>
    `The disk has no room for a repair copy of ${files(count)}. They are kept when you delete or overwrite them, but only a backup can undo damage.`,
  promise: (days: number) =>
    `Versions are kept for at least ${days} ${one(days, 'day', 'days')}, then while there is space`,
  onlyPresent: 'Older versions are not kept',
  none: 'No versions are kept',
  used: (bytes: string, space: string, replaced: string) =>
    `${bytes} of ${space} are used, ${replaced} of that for older versions.`,
  deleted: (bytes: string) => `An earlier folder with this name was deleted. Its versions still take ${bytes} here.`,
  spaceUsed: 'Space that versions use',
  complete: (time: string) => `Every version since ${time} is kept.`,
  dropped: (time: string, versions: number, copies: number) =>
    `Last cleanup to make room: ${time}. Old versions dropped: ${versions.toLocaleString('en')}. Repair copies dropped: ${copies.toLocaleString('en')}.`,
  lostMonths: (count: number) => `${count} monthly ${one(count, 'snapshot was', 'snapshots were')} lost.`,
  busy: (names: string) => `These files change so often that only some of their versions are kept: ${names}`,
  lacksFiles: 'files are missing',
  snapshots: (count: number) => `Snapshots of the older history (${count.toLocaleString('en')})`,
  problem: 'Some versions are not kept',
  problemText: 'Changes are still recorded. If space is lacking, allow more of it here, or make room on the disk.',
  invitation: 'This folder keeps no versions yet, so an overwritten or deleted file cannot be restored.',
  switchOn: 'Keep versions',
  switchOnTakes: (size: string) => `Versions would take about ${size} now, and more with each change.`,
  storing: (count: number, size: string) => `Working: ${files(count)}, ${size} so far`,
  eraseTitle: 'Erase versions',
  erases: {
    on: 'With lower limits, wizefs may erase older versions that it keeps now, as soon as it needs their room.',
    present: 'This erases all older versions of the folder on this computer, also those of deleted files.',
    off: 'This erases all versions of the folder on this computer. Damaged files can then not be repaired from them.',
  },
  eraseText: 'That cannot be undone. Your current files and the history stay.',
  lower: 'Lower the limits',
  hold: 'Legal hold',
  holdText:
    'Under a hold, no version is dropped or erased, and the folder cannot be removed. Its beginning and its end are signed and recorded.',
  isHeld: (reason: string) => `Under a hold: ${reason}`,
  heldSince: (time: string) => `It began on ${time}.`,
  holdInVain: 'A hold protects only what is kept, and this folder keeps no older versions.',
  beginHold: 'Start legal hold',
  reason: 'Reason',
  reasonText: 'Everybody who can see the ledger can read the reason, and it cannot be erased.',
  endHold: 'End legal hold',
  endHoldText: 'From then on, versions can be dropped and erased again.',
  heldStays: 'The folder cannot be removed until its hold is ended under Version settings.',
  goToo: (size: string) => `Its versions (${size}) are erased, too. Nothing can be restored from them.`,
  fileStays: (days: number) =>
    `You can restore it under Deleted files, for at least ${days} ${one(days, 'day', 'days')}.`,
  fileIsLost: 'wizefs keeps the history of the file, but will not keep this content. Without another copy, it is lost.',
};
