// Die deutschen Texte für die tägliche Arbeit mit Dateien.
import type * as en from './en-files.ts';

export const list: typeof en.list = {
  tick: (name) => `${name} auswählen`,
  tickAll: 'Alle auswählen',
  ticked: (count) => `${count} ausgewählt`,
  actions: 'Die ausgewählten Einträge',
  move: 'Verschieben',
  moveTitle: (name) => `${name} verschieben`,
  actionsFor: (name) => `Aktionen für ${name}`,
  versions: 'Details und Versionen',
  working: 'Wird ausgeführt…',
  moveHere: 'Hierher verschieben',
  withContent: 'Ein Ordner wird mit allem gelöscht, was darin ist.',
  mayStay: 'Unter Gelöschte Dateien können Sie die Inhalte wiederherstellen, die als Versionen aufbewahrt werden.',
  areLost: 'wizefs behält den Verlauf, aber nicht die Inhalte. Ohne eine andere Kopie sind sie verloren.',
  slashes: 'Ein Name mit Schrägstrichen verschiebt den Eintrag auch, etwa 2026/Bericht.txt',
  notDone: (names) => `Fehlgeschlagen: ${names}`,
};

export const editor: typeof en.editor = {
  foreign: (character) => `Diese Datei ist in Windows-1252 gespeichert, und darin gibt es kein ${character}`,
  overtaken: 'Jemand anderes hat diese Datei geändert, seit Sie begonnen haben',
  replace: 'Den anderen Text durch meinen ersetzen',
  download: 'Meinen Text herunterladen',
  discard: 'Änderungen verwerfen',
  unsaved: 'Ihre Änderungen sind nicht gespeichert.',
};

export const compare: typeof en.compare = {
  action: 'Vergleichen',
  title: (name) => `Zwei Versionen von ${name}`,
  with: (time) => `Die Version vom ${time} vergleichen mit`,
  older: (time) => `Älter: ${time}`,
  newer: (time) => `Neuer: ${time}`,
  equalLines: (count) => `${count} gleiche Zeilen`,
  same: 'Beide haben genau denselben Inhalt.',
  onlyForm: 'Die Zeilen sind gleich. Die beiden unterscheiden sich in den Zeilenenden oder der Kodierung.',
  noText: 'Die beiden unterscheiden sich, aber nur Texte lassen sich nebeneinander zeigen.',
  tooLarge: (size) => `Hier lassen sich nur Texte bis ${size} vergleichen. Laden Sie beide Versionen herunter.`,
  tooDifferent: 'Zu viele Zeilen sind verschieden, um sie hier zu zeigen. Laden Sie beide Versionen herunter.',
};

export const activity: typeof en.activity = {
  title: 'Aktivität',
  period: 'Zeitraum',
  periods: {
    1: 'Heute',
    7: 'Die letzten 7 Tage',
    30: 'Die letzten 30 Tage',
    365: 'Die letzten 365 Tage',
    all: 'Gesamter Zeitraum',
    chosen: 'Tage wählen',
  },
  first: 'Erster Tag',
  last: 'Letzter Tag',
  person: 'Person',
  everybody: 'Alle',
  changes: (count, shown) => `${shown} ${count === 1 ? 'Änderung' : 'Änderungen'}`,
  onlyNewest: (count) => `Nur die neuesten ${count} dieses Zeitraums wurden gelesen. Die Tabelle enthält alle`,
  perDays: (days) => (days === 1 ? 'Änderungen pro Tag' : `Änderungen pro ${days} Tage`),
  somebody: 'Jemand',
  did: {
    created: ['hat', 'angelegt'],
    saved: ['hat', 'gespeichert'],
    touched: ['hat die Eigenschaften von', 'geändert'],
    restored: ['hat', 'wiederhergestellt'],
    repaired: ['hat', 'repariert'],
    moved: ['hat', 'verschoben'],
    trashed: ['hat', 'in den Papierkorb verschoben'],
    deleted: ['hat', 'gelöscht'],
  },
  files: (count) => `${count} Dateien`,
  filesAndFolders: (count) => `${count} Dateien und Ordner`,
  movedTo: 'nach',
  burst: (who, count, parts) => `${who} hat ${count} Änderungen gemacht: ${parts}`,
  counted: {
    created: 'angelegt',
    saved: 'gespeichert',
    touched: 'mit neuen Eigenschaften',
    restored: 'wiederhergestellt',
    repaired: 'repariert',
    moved: 'verschoben',
    trashed: 'in den Papierkorb verschoben',
    deleted: 'gelöscht',
  },
  steps: (count) => `${count} Schritte`,
  temporary: (count, shown) =>
    `${shown} ${count === 1 ? 'Änderung' : 'Änderungen'} an Sperrdateien und temporären Dateien`,
  undo: 'Ab hier rückgängig machen',
  save: 'Als CSV exportieren',
  file: (name) => `${name} Änderungen.csv`,
};

export const exclusions: typeof en.exclusions = {
  title: 'Ausgeschlossene Dateien',
  text: 'Ausgeschlossene Dateien erhalten keine Versionen, keine Kopien und keine Sicherung. Ihre Änderungen werden weiter aufgezeichnet, und jedes Nachweispaket nennt die Muster.',
  examples:
    'Zum Beispiel: node_modules für jeden Ordner dieses Namens, *.iso für eine Dateiart, oder /build nur ganz oben.',
  recorded:
    'Passen aufgezeichnete Dateien, bleiben ihre früheren Versionen, und wizefs meldet ein Problem, bis Sie es zur Kenntnis nehmen.',
  remove: 'Wieder einschließen',
};

export const versions: typeof en.versions = {
  saved: 'Gespeichert',
  touched: 'Eigenschaften geändert',
  restored: 'Wiederhergestellt',
  repaired: 'Repariert',
  preview: 'Vorschau',
  all: 'Alle Versionen zeigen',
};
