// The German texts about who made a change, and why. They are a part of de.ts.
import type * as en from './en-who.ts';

export const who: typeof en.who = {
  by: (names) => `durch ${names}`,
  account: (uid) => `Benutzer ${uid}`,
  login: (name) => `angemeldet als ${name}`,
  somebody: 'jemanden',
  others: 'andere',
  via: {
    mount: 'verbundener Ordner',
    command: 'Befehlszeile',
    ui: 'diese Oberfläche',
    rest: 'REST',
    dav: 'WebDAV',
    grpc: 'gRPC',
    peer: 'anderer Computer',
  },
};

export const notes: typeof en.notes = {
  field: 'Eine Notiz, etwa der Grund einer Änderung',
  about: 'Sie betrifft',
  isFinal:
    'Eine Notiz wird unterschrieben und aufgezeichnet und lässt sich nicht bearbeiten. Zum Berichtigen fügen Sie eine weitere hinzu.',
  tooLong: 'Das ist zu lang. Eine Notiz hat höchstens 1.024 Bytes',
  add: 'Notiz hinzufügen',
  eraseText: 'Das löscht den Text dieser Notiz für immer. Dass es eine Notiz gab, bleibt sichtbar.',
  eraseNamesText:
    'Das löscht diese Namen für immer. Alle Änderungen, die auf sie verweisen, sagen dann nicht mehr, wer sie gemacht hat.',
};
