// The German texts about who made a change, and why. They are a part of de.ts.
import type * as en from './en-who.ts';

export const who: typeof en.who = {
  by: (names) => `durch ${names}`,
  account: (uid) => `Benutzer ${uid}`,
  token: 'Token',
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
    'Eine Notiz wird signiert und aufgezeichnet und lässt sich nicht bearbeiten. Zum Berichtigen fügen Sie eine weitere hinzu.',
  tooLong: 'Das ist zu lang. Eine Notiz hat höchstens 1.024 Bytes',
  add: 'Notiz hinzufügen',
  eraseText: 'Das löscht den Text dieser Notiz für immer. Dass es eine Notiz gab, bleibt sichtbar.',
  eraseNamesText:
    'Das löscht diese Namen für immer. Alle Änderungen, die auf sie verweisen, sagen dann nicht mehr, wer sie gemacht hat.',
};

export const people: typeof en.people = {
  title: 'Wer etwas ändert',
  record: 'Aufzeichnen, wer jede Änderung macht',
  recordText:
    'Der Verlauf nennt dann das Konto und das Programm. Die Namen stehen auch in einem Export, aber nicht im Nachweis einer Datei. Bereits aufgezeichnete Namen bleiben.',
  users: 'Benutzer und Zugangstoken',
  usersText:
    'Geben Sie jeder Person und jedem Gerät, das wizefs über das Netz verwendet, ein eigenes Token. Die Änderungen tragen dann diesen Namen.',
  added: 'hinzugefügt',
  removed: 'Entfernt',
  add: 'Benutzer hinzufügen',
  addNow: 'Token erstellen',
  nameText:
    'Der Verlauf zeigt diesen Namen. Er wird nie ein zweites Mal vergeben, auch nicht, wenn Sie den Benutzer entfernen.',
  tokenOf: (name) => `Das Token von ${name}`,
  tokenOnce: 'Kopieren Sie es jetzt, denn es wird nur einmal gezeigt',
  tokenText: 'Wer es hat, kann sich unter diesem Namen und mit dessen Rolle anmelden. Bei WebDAV ist es das Passwort.',
  role: 'Rolle',
  roles: {
    monitor: 'Nur Überwachung',
    read: 'Lesen',
    write: 'Lesen und schreiben',
    owner: 'Eigentümer, mit Vollzugriff',
  },
  onlySome: 'Nur bestimmte Ordner',
  chooseFolder: 'Wählen Sie mindestens einen Ordner.',
  until: 'Gültig bis',
  expired: 'Abgelaufen',
  account: 'Konto, dessen Dateirechte gelten',
  permissions: 'Berechtigungen',
  permissionsOf: (name) => `Berechtigungen von ${name}`,
  signInTitle: 'Oder mit einem Token anmelden',
  token: 'Zugangstoken',
  wrongToken: 'Dieses Token ist falsch, abgelaufen oder entfernt',
  signIn: 'Anmelden',
  signedIn: (name) => `Angemeldet als ${name}`,
  signOut: 'Abmelden',
  remove: 'Entfernen',
  removeOne: (name) => `Benutzer ${name} entfernen`,
  removeText: 'Das Token gilt dann nicht mehr. Der Name bleibt im Verlauf und kann nicht wieder vergeben werden.',
};
