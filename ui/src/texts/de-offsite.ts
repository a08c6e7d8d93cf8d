// The German texts about the offsite store.
import type * as en from './en-offsite.ts';

export const store: typeof en.store = {
  why: 'wizefs sichert Ihre Ordner, deren Versionen und das Protokoll auf eine zweite Festplatte oder in einen S3-Bucket. Die Sicherung ist verschlüsselt und wird eine Minute nach jeder Änderung aktualisiert. Geht dieser Computer verloren, stellen Sie alles auf einem anderen wieder her.',
  isComplete: 'Die Sicherung ist aktuell',
  isSending: 'Die neuesten Änderungen werden gesendet',
  isWritten: 'Einige Dateien sind noch zum Schreiben geöffnet. Gesichert ist ihr letzter Snapshot',
  awaitsDisk: 'Keine Sicherung ist angeschlossen. Neue Änderungen warten darauf',
  isFirst: 'Die erste Übertragung ist nicht fertig',
  lacks: 'Einige Dateien sind nicht gesichert',
  sameDisk:
    'Die Sicherung liegt auf derselben Festplatte wie Ihre Ordner, im Arbeitsspeicher oder in einem Container, also kann beides zusammen verloren gehen',
  isAway: 'nicht angeschlossen',
  last: 'Letzte Übertragung:',
  has: (size) => `Größe der Sicherung: ${size}`,
  onlyThere: (size) => `Davon liegen ${size} alter Versionen nicht auf diesem Computer.`,
  tested: 'Letzter erfolgreicher Test:',
  notYet: 'noch keiner',
  send: 'Jetzt sichern',
  check: 'Sicherung testen',
  isWorking: (size) => `In Arbeit: ${size}`,
  isIntact: 'Die Sicherung wurde ganz gelesen, und nichts darin ist beschädigt',
  wasDamaged: (count) => `Beschädigte Objekte in der Sicherung: ${count}`,
  isRepaired: 'Alle wurden neu gesendet.',
};

export const problems: typeof en.problems = {
  unreachable: 'Das Sicherungsziel ist nicht erreichbar',
  unauthorised: 'Das Sicherungsziel lehnt die Zugangsdaten ab',
  busy: 'Dort liegt eine frühere Sicherung, oder ein anderer Computer benutzt dieses Ziel',
  'name-taken': 'Eine andere Sicherung hat diesen Namen',
  damaged: 'Die Sicherung ist beschädigt',
  'no-space': 'Es ist kein Platz',
  failed: 'Die letzte Übertragung ist fehlgeschlagen',
};

export const add: typeof en.add = {
  title: 'Sicherung einrichten',
  change: 'Einstellungen und Wiederherstellungsdatei',
  save: 'Speichern',
  dropOlder: 'Ältere Versionen endgültig aus der Sicherung löschen. Vielleicht gibt es sie nur dort',
  moved:
    'Ändern Sie das, wenn die Sicherung jetzt woanders liegt. Nach dem Speichern gibt es die Wiederherstellungsdatei erneut.',
  continues: 'Eine frühere Sicherung dieses Computers fortsetzen',
  takeOver:
    'Trotzdem benutzen. Ein anderer Computer kann dort dann nicht mehr schreiben, und Versionen, die dieser Kopie fehlen, werden aufgegeben',
  address: 'Ordner oder Adresse',
  example: 'Ein Ordner wie /mnt/usb/buero, oder eine Adresse wie https://s3.example/archiv/buero',
  id: 'Zugriffsschlüssel-ID',
  secret: 'Geheimer Zugriffsschlüssel',
  region: 'Region, falls der Bucket eine hat',
  days: 'Tage, die alte Versionen in der Sicherung bleiben (leer: für immer)',
  keep: 'Wiederherstellungsdatei speichern',
  keepText:
    'Ohne diese Datei ist keine Wiederherstellung möglich, und sie öffnet Ihre Dateien und Schlüssel. Bewahren Sie sie geheim auf, fern von diesem Computer und außerhalb aufgezeichneter Ordner. Ein verschlüsselter Ordner braucht auch seine Passphrase.',
  keepKey: 'Legen Sie Ihre S3-Zugangsdaten dazu.',
  rescue:
    'Öffnen Sie wizefs auf einem neuen Computer, und wählen Sie „Aus einer Sicherung wiederherstellen“. Dafür brauchen Sie die Wiederherstellungsdatei.',
  further: 'Weitere Sicherung hinzufügen',
  name: 'Name dieser Sicherung, in Kleinbuchstaben',
  away: 'Tage, die diese Festplatte ohne Warnung fehlen darf',
  notWritable: 'wizefs darf nicht in diesen Ordner schreiben',
  present: (names) => `Diese Ordner hatten keine Versionen und bewahren jetzt ihre aktuellen Dateien auf: ${names}`,
};

export const remove: typeof en.remove = {
  title: 'Sicherung ausschalten',
  text: 'wizefs holt zuerst die Versionen, die nur die Sicherung hat. Dort wird nichts gelöscht.',
  giveUp: 'Nichts holen und diese Versionen aufgeben',
};
