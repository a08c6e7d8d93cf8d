// The English texts about who made a change, and why. They are a part of en.ts.

export const who = {
  by: (names: string) => `by ${names}`,
  account: (uid: number) => `user ${uid}`,
  token: 'token',
  login: (name: string) => `login ${name}`,
  somebody: 'somebody',
  others: 'others',
  via: {
    mount: 'mounted folder',
    command: 'command line',
    ui: 'this interface',
    rest: 'REST',
    dav: 'WebDAV',
    grpc: 'gRPC',
    peer: 'another computer',
  },
};

export const notes = {
  field: 'A note, such as the reason for a change',
  about: 'It is about',
  isFinal: 'A note is signed and recorded, and cannot be edited. To correct it, add another one.',
  tooLong: 'This is too long. A note has at most 1,024 bytes',
  add: 'Add the note',
  eraseText: 'This erases the text of this note permanently. That there was a note remains visible.',
  eraseNamesText:
    'This erases these names permanently. All changes that refer to them then no longer say who made them.',
};

export const people = {
  title: 'Who makes changes',
  record: 'Record who makes each change',
  recordText:
    'The history then names the account and the program. Names also appear in exports, but not in the proof of one file. Names that are recorded already stay.',
  users: 'Users and access tokens',
  usersText:
    'Give each person or device that uses wizefs over the network its own token. Its changes then have its name.',
  added: 'added',
  removed: 'Removed',
  add: 'Add a user',
  addNow: 'Create token',
  nameText: 'The history shows this name. It is never given a second time, not even after you remove the user.',
  tokenOf: (name: string) => `Access token of ${name}`,
  tokenOnce: 'Copy it now, because it is shown only once',
  tokenText: 'Whoever has it can sign in under this name, with its role. In WebDAV, it is the password.',
  role: 'Role',
  roles: { monitor: 'Monitoring only', read: 'Read', write: 'Read and write', owner: 'Owner, with full control' },
  onlySome: 'Only some folders',
  chooseFolder: 'Choose at least one folder.',
  until: 'Valid until',
  expired: 'Expired',
  account: 'Account whose file permissions apply',
  permissions: 'Permissions',
  permissionsOf: (name: string) => `Permissions of ${name}`,
  signInTitle: 'Or sign in with an access token',
  token: 'Access token',
  wrongToken: 'This token is wrong, expired or removed',
  signIn: 'Sign in',
  signedIn: (name: string) => `Signed in as ${name}`,
  signOut: 'Sign out',
  remove: 'Remove',
  removeOne: (name: string) => `Remove the user ${name}`,
  removeText: 'The token stops working. The name stays in the history, and cannot be given again.',
};
