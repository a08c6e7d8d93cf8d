// The English texts about who made a change, and why. They are a part of en.ts.

export const who = {
  by: (names: string) => `by ${names}`,
  account: (uid: number) => `user ${uid}`,
  login: (name: string) => `login ${name}`,
  somebody: 'somebody',
  others: 'others',
  via: {
    mount: 'connected folder',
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
  eraseText: 'This erases the text of this note for good. That there was a note remains to be seen.',
  eraseNamesText: 'This erases these names for good. All changes that refer to them then no longer say who made them.',
};
