// The English texts for looking after a node: remedies, alerts, and restoring from a backup.
import type { RemedyAction } from '../api-types.ts';

/** The next step for each code of crates/api/src/problem.rs. */
export const advice = {
  'ledger-damaged':
    'No changes are accepted. Delete nothing. Check the ledger, and restore it from the backup if it cannot be rebuilt.',
  'disk-failing': 'Test the backup, and replace the disk.',
  'disk-space': 'Free some space.',
  'clock-wrong': 'Set the clock, best by turning on automatic time.',
  'keys-exposed': 'Close the keys to other users.',
  'keys-damaged': 'Restore the key from a backup before wizefs is restarted.',
  'token-cannot-write': 'Let its account write to the folder, give the token another account, or make a new token.',
  unreadable: 'Other problems may stay unnoticed. Check the file that is named above.',
  'task-failed': 'wizefs keeps trying. Remove the cause that is named above.',
  'unclean-stop': 'Check your folders. This ends after a day.',
  'certificate-expires': 'Renew the TLS certificate.',
  'bucket-broken': 'Its settings, its import or its mount are faulty. Try the automatic fix below.',
  'bucket-missing': 'Connect the disk with this folder again.',
  'bucket-hangs': 'Check the disk and its connection.',
  'not-recording': 'Changes get no versions until the cause above is removed.',
  'mount-differs': 'Unmount the folder, and mount it again.',
  'snapshot-incomplete': 'Close the programs that write to the folder, and take a new snapshot.',
  'bytes-lost': 'Check these files, and then acknowledge this.',
  'recovery-differs': 'Later changes or permissions are missing. Check these files.',
  'files-set-aside': 'Only this computer has these files. Copy what you need back into a folder.',
  'stray-files': 'These files are not recorded. Move them into the mounted folder.',
  'restart-needed': 'Restart wizefs when nobody works in its folders.',
  'files-differ': 'Go back to the recorded files, or review the changes and keep them.',
  'files-excluded': 'If that was intended, acknowledge it. Otherwise remove the pattern.',
  'mass-change': 'If that was not intended, stop the program, undo the changes, check the files, and acknowledge this.',
  'versions-missing': 'Allow more space for versions, or free some on the disk.',
  'versions-dropped': 'Allow more space for versions, or set up a backup.',
  'versions-damaged': 'Check the disk, and test the backup.',
  'checks-off': 'Damage stays unnoticed without regular checks.',
  'check-overdue': 'Check now, or leave wizefs running until the check is done.',
  'check-failed': 'Remove the cause that is named above, and check again.',
  'replica-damaged': 'Check the disk of the backup or copy.',
  'backup-failed': 'Check the backup destination and its credentials, and back up again.',
  'backup-behind': 'Make sure that the backup destination is connected, and back up.',
  'backup-incomplete': 'The backup screen lists what is missing.',
  'backup-locked': 'Check the permission to delete, and the retention lock of the destination.',
  'backup-erasing':
    'If nobody has ordered this erasure, put the folder under a hold, and get the files back from that backup.',
  'backup-without-recovery': 'Save it now. Nobody can restore from the backup without it.',
  'backup-unchecked': 'Connect the backup, and test it.',
  'witness-failed': 'Check the network, and ask the witness again.',
  'witness-conflict': 'Keep the evidence, and ask the owner of the other computer whether it was restored.',
  'anchor-failed': 'Check the connection to the main chain.',
  'mail-failed': 'Check whether the mailbox is reachable.',
  'chain-stalled': 'Start the missing computers, and check their disks.',
  'node-excluded': 'Check under Computers whether this one still belongs to them, and start the others.',
  'machine-down': 'Start that computer, or remove it if it is gone for good.',
  'copy-incomplete': 'Check that all computers run, and have enough space.',
  'notify-failed': 'Correct the alert below, and send a test.',
  'heartbeat-failed': 'Check the address of your monitoring service, and send a test.',
};

/** The label of each button, and its preview. `{}` is what the action is about. */
export const actions: Record<RemedyAction['do'], [string, string?]> = {
  restore: ['Undo these changes'],
  repair: [
    'Repair',
    'These files of {} get their recorded content again. What they contain now is saved first. New files from outside stay.',
  ],
  accept: ['Review the changes'],
  verify: ['Check now', 'wizefs compares each file of {} with the ledger, in the background. It changes nothing.'],
  'verify-versions': [
    'Check the versions',
    'wizefs reads all versions of {}, and heals their damage from the present files. That can take long.',
  ],
  'verify-ledger': ['Check the ledger', 'wizefs checks the ledger from its first block. It changes nothing.'],
  'verify-every': ['Turn checks on', 'wizefs checks files, versions and the ledger every {} days.'],
  mount: [
    'Resume recording',
    'wizefs mounts {}, now and whenever it starts. An encrypted folder needs its passphrase.',
  ],
  sync: ['Take a snapshot', 'wizefs records all changes of {}, and takes a new snapshot.'],
  'keep-versions': ['Keep versions', 'From now on, wizefs keeps the old contents of {}. That takes space.'],
  'set-versions': ['Version settings'],
  fix: ['Close them', 'Other users of this computer can no longer read the keys.'],
  'add-backup': ['Set up backup'],
  'save-recovery': ['Save recovery file', 'It opens all your backups. Keep it away from this computer and from them.'],
  'back-up': ['Back up now', 'wizefs sends everything that the connected backups lack.'],
  'check-backup': [
    'Test backup',
    'wizefs reads the backup, and uploads again what is damaged there. A provider may charge for the download.',
  ],
  'add-witness': ['Add a witness'],
  'ask-witnesses': ['Ask now', 'Each witness gets a hash of the ledger, and no names or contents.'],
  anchor: ['Anchor now', 'The main chain gets a hash of this ledger, and no names or contents.'],
  'take-over': ['Take the folder over'],
  'test-alerts': ['Send a test', 'wizefs sends one test message.'],
};

export const remedies = {
  byCommand: 'On the command line',
  undoAim: (name: string, accounts: string, time: string) =>
    `The changes of ${accounts} in ${name} after ${time} are undone. Files that others have saved since stay.`,
  allSince: 'All changes since then, also those of others',
};

export const alerts = {
  title: 'Alerts',
  why: 'wizefs can tell you when a problem begins or ends, so that you need not look at this page.',
  none: 'Nobody is told of problems',
  set: 'Set up alerts',
  change: 'Change alerts',
  how: 'How to tell you',
  ways: { off: 'Not at all', push: 'Push message', mail: 'E-mail', command: 'Own command' },
  targets: { off: '', push: 'Address for messages', mail: 'E-mail address', command: 'Shell command' },
  examples: {
    off: '',
    push: 'Such as a topic of ntfy. wizefs sends the text there with curl.',
    mail: 'This needs a program “mail” on this computer that can send e-mail.',
    command: 'It gets the message on its standard input.',
  },
  heartbeat: 'Heartbeat address (optional)',
  heartbeatWhy:
    'wizefs fetches this address regularly while all is well. A monitoring service then notices a dead computer.',
  heartbeatIs: 'Heartbeat',
  save: 'Save',
  test: 'Send a test',
  isSent: 'The test is sent. Check that it has arrived.',
  asOwner: 'Show the alerts',
};

export const rescue = {
  file: 'Recovery file',
  fileWhy: 'You saved it as wizefs.rescue when you set up the backup.',
  notAFile: 'This file is too large for a recovery file',
  elsewhere: 'The backup is now at another place',
  key: 'The backup is in S3',
  why: 'This computer gets all folders with their versions. It then takes the backup over, so the old computer can no longer write there.',
  begin: 'Restore',
  working: (size: string) => `Restoring: ${size}`,
  isAway: 'wizefs is restoring this computer',
  staysOn: 'This continues if you close the page.',
  starting: 'wizefs is starting',
  done: (folders: string, files: string) => `Restored. Folders: ${folders}. Files that match the ledger: ${files}`,
  asOf: 'State of the backup:',
  notAll: 'Not everything has come back',
  differs:
    'Folders that were still on this computer differ from the backup. Check them, and repair or accept the changes',
  refused: 'The backup destination refuses access',
  lacks: 'These files are missing:',
  gap: 'Later changes may be missing.',
  setAlerts: 'Alerts are not in the backup, so set them up again under Status.',
  toFolders: 'Show my folders',
  rehearse: 'Rehearse a restore',
  rehearseWhy:
    'wizefs restores everything into a temporary folder, as it would on a new computer. It compares each file with the ledger, and removes that folder. Your files and the backup stay as they are.',
  otherDisk: 'Use another disk for the temporary folder',
  place: 'Folder for the rehearsal',
  beginRehearsal: 'Rehearse',
  rehearsed: (folders: string, files: string) =>
    `The rehearsal has worked. Folders: ${folders}. Files that match the ledger: ${files}`,
};

export const picker = {
  browse: 'Choose a folder…',
  home: 'Home folder',
  use: 'Use this folder',
};
