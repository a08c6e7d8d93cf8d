// What the checker says about a package, in German.
import type { PackageTexts } from './en-package.ts';

export const de: PackageTexts = {
  choose:
    'Oder legen Sie den Ordner eines Beweispakets unten ab, oder wählen Sie ihn aus. Ihr Browser nennt das vielleicht Hochladen, aber nichts wird gesendet:',
  unpack:
    'Ist es ein Beweispaket? Entpacken Sie ein Zip-Archiv zuerst. Geben Sie dann den ganzen Ordner in das Feld für Pakete.',
  stages: {
    list: 'Die Dateien werden gesucht',
    log: 'Die Unterschriften im Protokoll werden geprüft',
    tables: 'Die Tabellen werden mit dem Protokoll verglichen',
    files: 'Die Dateien werden verglichen',
    times: 'Die Zeugen werden geprüft',
  },
  nameless: 'Ein leerer Ordner',
  noPackage: 'Das ist kein Paket. Entpacken Sie ein Zip-Archiv zuerst, und wählen Sie den Ordner mit bagit.txt.',
  unreadable:
    'Eine Datei des Pakets kann nicht gelesen werden, deshalb gibt es kein Ergebnis. Beginnen Sie neu. Unter Windows hilft vielleicht ein kürzerer Pfad.',
  invalid: 'Dieses Paket ist nicht gültig',
  row: (table, row) => `Zeile ${row} von ${table}`,
  why: {
    absent: (name) => `${name} fehlt.`,
    added: (name) => `${name} gehört nicht zum Paket.`,
    changed: (name) => `${name} ist nicht das, was unterschrieben wurde: Der Inhalt ist ein anderer.`,
    malformed: (name) => `${name} ist abgeschnitten, wurde verändert oder braucht ein neueres Prüfprogramm.`,
    notInLog: (name) => `${name} stammt nicht aus dem Protokoll, das unterschrieben wurde.`,
    untrue: (name) => `${name} sagt nicht, was das Protokoll sagt.`,
    badTime: (name) => `Was ein Zeuge in ${name} über die Zeit sagt, ist falsch.`,
    badSignature: (name) => `Eine Unterschrift in ${name} passt nicht zu dem Schlüssel, den Sie angegeben haben.`,
  },
  stopped: 'Die Prüfung hat dort geendet, also kann noch mehr falsch sein.',
  litter:
    'macOS und Windows legen solche Dateien an, wenn Sie einen Ordner ansehen. Löschen Sie sie, oder entpacken Sie das Archiv noch einmal. Beginnen Sie dann neu.',
  files: (count) => (count === 1 ? '1 Datei' : `${count.toLocaleString('de')} Dateien`),
  untrusted: 'Die Teile dieses Pakets passen zusammen, aber jeder kann es erstellt haben',
  claims: (name, files) => `Es enthält angeblich ${files} des Ordners ${name}.`,
  exactly: (name, change, files) =>
    `Das ist genau der Ordner ${name} nach Änderung ${change}, mit ${files}. Keine frühere Änderung fehlt.`,
  recorded: (name, files) => `Das Paket enthält ${files}, genau wie im Ordner ${name} aufgezeichnet`,
  tables: 'files.csv und audit.csv sagen, was das Protokoll sagt',
  missing: (count) => `Dateien, die aufgezeichnet wurden, aber nicht im Paket sind: ${count}`,
  unlisted: (count) => `Dateien, die der Verlauf hat, die aber im Paket fehlen: ${count}`,
  part: 'Das ist nur ein Teil des Ordners. Nur der Besitzer sagt, dass keine Datei oder Änderung dieses Teils fehlt.',
  withheld: (count) =>
    `Gelöschte oder zurückgehaltene Änderungen: mindestens ${count}. Der Ordner kann also andere Dateien oder andere Fassungen gehabt haben.`,
  withheldNotes: (count) => `Gelöschte oder zurückgehaltene Notizen: ${count}`,
  foreign: (count) => `Dateien von außerhalb von wizefs, für die niemand einsteht: ${count}`,
  accepted: (count) => `Dateien von außerhalb von wizefs, die der Besitzer bestätigt hat: ${count}`,
  recovered: (count) => `Dateien, die nach einem Absturz gefunden wurden: ${count}`,
  encrypted:
    'Der Ordner ist verschlüsselt. Die Inhalte sind nachgewiesen, aber die Namen sind nur Angaben des Besitzers.',
  created: (time) => `Der Ordner wurde am ${time} angelegt. Ein früherer dieses Namens ist nicht erfasst`,
  lastChange: (time) => `Die letzte Änderung wurde am ${time} aufgezeichnet, nach der Uhr des Besitzers`,
  witness: (name, by) => `Der Zeuge „${name}“ in den Tabellen ist ${by}`,
  unchecked: (name, count, all) =>
    `Verlassen Sie sich nicht auf die Zeiten des Zeugen „${name}“ in den Tabellen. Ungeprüfte Aussagen: ${count} von ${all}`,
  exported: (time, author) => `Exportiert am ${time}, nach der Uhr des Besitzers, und unterschrieben von ${author}`,
  sealed: (time, by) => `Das Paket selbst existierte spätestens ${time}, sagt ${by}`,
  unsealed: 'Der Zeitstempel des Pakets selbst ist ungeprüft',
  notShown: 'Was das nicht zeigt',
  limits: [
    'Dass sich der Ordner seitdem nicht geändert hat. Der Besitzer wählt, wo ein Paket endet.',
    'Dass die Inhalte wahr sind oder wer sie geschrieben hat. Benutzer, Programme und Notizen sind Angaben des Computers des Besitzers, und Benutzer können weggelassen sein.',
    'Dass der Besitzer keine zweite Geschichte hat. Dagegen spricht nur ein Zeuge in Ihrer Richtlinie oder ein Prüfpunkt, den Sie aufbewahrt haben.',
    'Dass report.html und bag-info.txt wahr sind. Das sind Texte des Absenders, und nur ihre Hashes wurden verglichen.',
    'Dass nichts neben diesen Dateien liegt. Ein Browser verbirgt Verknüpfungen und manche ungewöhnlichen Namen vor dieser Seite; wizefs verify sieht sie.',
  ],
};
