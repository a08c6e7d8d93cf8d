// What the checker says about a package, in German.
import type { PackageTexts } from './en-package.ts';

export const de: PackageTexts = {
  drop: 'Um ein Beweispaket zu prüfen, legen Sie sein Zip-Archiv und den Schlüssel des Besitzers ab.',
  choose:
    'Oder legen Sie den Ordner eines Beweispakets unten ab, oder wählen Sie ihn aus. Ihr Browser nennt das vielleicht Hochladen, aber nichts wird gesendet:',
  unpack:
    'Ist es ein Beweispaket? Dann ist sein Zip-Archiv unvollständig, oder es ist entpackt: Geben Sie den ganzen Ordner in das zweite Feld.',
  unsupported:
    'Dieses Archiv ist verschlüsselt oder so komprimiert, dass ein Browser es nicht lesen kann. Entpacken Sie es, etwa mit 7-Zip, und wählen Sie den Ordner.',
  stages: {
    list: 'Die Dateien werden gesucht',
    log: 'Die Signaturen im Protokoll werden geprüft',
    tables: 'Die Tabellen werden mit dem Protokoll verglichen',
    files: 'Die Dateien werden verglichen',
    times: 'Die Zeugen werden geprüft',
  },
  nameless: 'Ein leerer Ordner',
  noPackage: 'Das ist kein Paket. Wählen Sie den Ordner mit bagit.txt.',
  unreadable:
    'Eine Datei des Pakets kann nicht gelesen werden, deshalb gibt es kein Ergebnis. Beginnen Sie neu. Unter Windows hilft vielleicht ein kürzerer Pfad.',
  invalid: 'Dieses Paket ist nicht gültig',
  nothingConfirmed: 'Nichts darin ist bestätigt: weder der Unterzeichner noch die Dateien, die hier nicht stehen.',
  unusedKey: (name) =>
    `Dieses Ergebnis beruht nicht auf dem Schlüssel in ${name}. Wenn Sie ihn meinten, beginnen Sie neu und geben Sie nur ihn an`,
  row: (table, row) => `Zeile ${row} von ${table}`,
  why: {
    'line-ends': (name) => `${name} hat nur andere Zeilenenden, wie nach git oder einer Übertragung im Textmodus.`,
    ambiguous: (name) => `${name} ist doppelt vorhanden, oder Programme würden es verschieden entpacken.`,
    encoding: (name) => `${name} hat einen Namen in einer Codepage, der nicht genau einen signierten Namen ergibt.`,
    stray: () => 'Das Archiv hat Bytes außerhalb seiner Dateien, also können Programme es verschieden entpacken.',
    missing: (name) => `${name} fehlt.`,
    added: (name) => `${name} gehört nicht zum Paket.`,
    changed: (name) => `${name} ist nicht das, was signiert wurde: Der Inhalt ist ein anderer.`,
    malformed: (name) => `${name} ist abgeschnitten, wurde verändert oder braucht ein neueres Prüfprogramm.`,
    notInLog: (name) => `${name} stammt nicht aus dem Protokoll, das signiert wurde.`,
    untrue: (name) => `${name} sagt nicht, was das Protokoll sagt.`,
    badTime: (name) => `Was ein Zeuge in ${name} über die Zeit sagt, ist falsch.`,
    badSignature: (name) => `Eine Signatur in ${name} passt nicht zu dem Schlüssel, den Sie angegeben haben.`,
  },
  notCovered: (count) => `Systemdateien, die diese Prüfung nicht erfasst: ${count}`,
  files: (count) => (count === 1 ? '1 Datei' : `${count.toLocaleString('de')} Dateien`),
  untrusted: 'Die Teile dieses Pakets passen zusammen, aber jeder kann es erstellt haben',
  claims: (name, files) => `Es enthält angeblich ${files} des Ordners ${name}.`,
  exactly: (name, change, files) =>
    `Das ist genau der Ordner ${name} nach Änderung ${change}, mit ${files}. Keine frühere Änderung fehlt.`,
  recorded: (name, files) => `Das Paket enthält ${files}, genau wie im Ordner ${name} aufgezeichnet`,
  asSigned: (name, files) => `Das Paket enthält ${files}, wie vom Absender für den Ordner ${name} signiert`,
  tables: 'files.csv und audit.csv sagen, was das Protokoll sagt',
  tablesWithMoves:
    'files.csv und audit.csv sagen, was das Protokoll sagt und was der Absender über Verschiebungen angibt',
  unmet: 'Die Teile dieses Pakets passen zusammen, aber es fehlen Signaturen, die Ihre Richtlinie verlangt',
  partial: 'In diesem Paket fehlen Dateien. Die Ausnahmen nennen sie',
  hash: 'Hash des Pakets:',
  member: (name, address) => `Mitglied ${name} (${address})`,
  signers: (authors, exporter) => `Aufgezeichnet von ${authors}; exportiert von ${exporter}`,
  unlogged:
    'Das geprüfte Protokoll hat den Verlauf, aber nicht diesen Export: Nur der Absender hat signiert, wo er endet',
  exceptionsTitle: 'Ausnahmen',
  none: 'Keine.',
  more: (count) => `und ${count} weitere`,
  exceptions: {
    'old-format':
      'Ein älteres wizefs hat dieses Paket erstellt, deshalb nennt es weder einen gewählten Zeitpunkt noch spätere Änderungen oder bekannte Abweichungen',
    'earlier-moment': 'Das ist der Ordner zu einem früheren Zeitpunkt, also vielleicht nicht sein heutiger Stand',
    'later-changes': 'Änderungen nach diesem Zeitpunkt, die das Paket nicht zeigt',
    'changed-later': 'Dateien, die später geändert, verschoben oder gelöscht wurden',
    'later-notes': 'Notizen nach diesem Zeitpunkt, die das Paket nicht zeigt',
    deleted: 'Der Ordner wurde vor dem Export gelöscht',
    namesakes: 'Andere Ordner mit demselben Namen, die das Paket nicht zeigt',
    'other-path': 'Beim Export hatte eine andere Datei oder ein anderer Ordner diesen Pfad',
    'second-history':
      'Ein Gegenzeichner, eine Hauptkette oder eine Sicherung hat einen anderen Verlauf dieses Protokolls gesehen',
    differs: 'Pfade, die beim Export beschädigt oder außerhalb von wizefs geändert waren',
    'not-compared':
      'Der exportierende Computer konnte den Ordner nicht mit dem Verlauf vergleichen, also können neue Änderungen fehlen',
    'not-final': 'Änderungen und Notizen, die noch nicht endgültig waren und fehlen',
    part: 'Das ist ein Teil des Ordners, und nur der Absender sagt, dass er vollständig ist',
    'history-begins':
      'Zeitpunkte, an denen der Verlauf dieses Teils beginnt oder wieder einsetzt. Was unter einem anderen Pfad oder mit Vorgängern geschah, fehlt',
    'around-part':
      'Weitere Änderungen und Notizen zu den Pfaden dieses Teils oder zu Ordnern darüber, die das Paket nicht zeigt',
    moves: 'Verschiebungen in diesen Teil oder aus ihm heraus, die nur der Absender angibt',
    'moved-in': 'Dateien, die in diesen Teil verschoben wurden. Nur der Absender sagt, was für sie aufgezeichnet wurde',
    exclusions:
      'Muster für Pfade, die ausgeschlossen sind oder waren. Ihre Inhalte werden weder aufbewahrt noch geprüft',
    excluded: 'Dateien, die fehlen, weil sie ausgeschlossen sind',
    trashed: 'Dateien, die fehlen, weil sie im Papierkorb sind',
    damaged: 'Dateien, die fehlen, weil sie beschädigt sind',
    'not-kept': 'Dateien, die fehlen, weil ihr Inhalt nicht verfügbar ist',
    unprovable: 'Dateien, die fehlen, weil eine Änderung in ihrem Verlauf gelöscht ist',
    'left-out': 'Dateien, die ohne Begründung fehlen',
    unlisted: 'Dateien, die der Verlauf hat, die aber im Paket fehlen',
    withheld: 'Gelöschte oder zurückgehaltene Änderungen',
    gaps: 'Pfade mit einer früheren Änderung, die gelöscht ist oder nicht gezeigt wird',
    'withheld-notes': 'Gelöschte oder zurückgehaltene Notizen',
    erasures: 'Der Ordner hat gelöschte Änderungen oder Notizen, die diese Dateien betreffen können',
    foreign: 'Dateien von außerhalb von wizefs, für die niemand einsteht',
    accepted: 'Dateien von außerhalb von wizefs, die der Besitzer bestätigt hat',
    recovered: 'Dateien, die nach einem Absturz gefunden wurden',
    'outside-changes': 'Weitere Änderungen, die von außerhalb von wizefs kamen oder nach einem Absturz gefunden wurden',
    unfinished: 'Dateien, die gerade geschrieben wurden und unvollständig sein können',
    'not-snapshot': 'Das ist kein Snapshot, also können geöffnete Dateien inkonsistent sein',
    encrypted: 'Der Ordner ist verschlüsselt, also sind die Namen der Dateien nur Angaben des Besitzers',
    'no-author': 'Änderungen und Notizen ohne aufgezeichneten Benutzer',
    unconfirmed: 'Einträge, deren Zeit nur die Uhr des Besitzers angibt',
    'confirmed-late': 'Einträge, die mehr als einen Tag nach dem Datum des Besitzers bestätigt wurden',
    'dated-ahead': 'Einträge, die mehr als einen Tag vor dem Datum des Besitzers bestätigt wurden',
    backwards: 'Einträge, die früher datiert sind als die vorige Änderung',
  },
  ownersClock: (created, changed, exported) =>
    `Nach der Uhr des Besitzers: angelegt ${created}, letzte gezeigte Änderung ${changed}, exportiert ${exported}`,
  witness: (name, by) => `Was der Besitzer in den Tabellen „${name}“ nennt, ist ${by}`,
  fromOwner: 'dessen Schlüssel mit dem Schlüssel des Besitzers kam',
  uncheckedDates: (name) =>
    `Einige Zeiten von ${name} in den Tabellen sind ungeprüft, weil Sie deren Schlüssel nicht angegeben haben`,
  unchecked: (name, count, all) =>
    `Verlassen Sie sich nicht auf die Zeiten des Zeugen „${name}“ in den Tabellen. Ungeprüfte Aussagen: ${count} von ${all}`,
  sealed: (time, by) => `Das Paket selbst existierte spätestens ${time}, sagt ${by}`,
  checked: (time) => `Geprüft am ${time}, nach der Uhr dieses Computers`,
  print: 'Ergebnis drucken',
  notShown: 'Was das nicht zeigt',
  limits: [
    'Dass sich der Ordner seit dem Export nicht geändert hat, oder dass die Ausnahmen vollständig sind, wenn der Besitzer wizefs verändert hat.',
    'Dass die Inhalte wahr sind oder wer sie geschrieben hat. Benutzer, Programme und Notizen sind Angaben des Computers des Besitzers.',
    'Dass der Besitzer kein zweites Protokoll hat. Dagegen spricht nur ein Zeuge in Ihrer Richtlinie oder ein Prüfpunkt, den Sie aufbewahrt haben.',
    'Dass report.html und bag-info.txt wahr sind. Das sind Texte des Absenders, und nur ihre Hashes wurden verglichen.',
  ],
  hiddenLinks:
    'Dass nichts neben diesen Dateien liegt. Ein Browser verbirgt Verknüpfungen und manche ungewöhnlichen Namen vor dieser Seite; wizefs verify sieht sie.',
};
