// The German texts about versions. They are a part of de.ts.
import type * as en from './en-versions.ts';

const one = (count: number, single: string, several: string): string => (count === 1 ? single : several);
const files = (count: number): string => `${count.toLocaleString('de')} ${one(count, 'Datei', 'Dateien')}`;
const entries = (count: number): string => `${count.toLocaleString('de')} ${one(count, 'Eintrag', 'Einträge')}`;

export const past: typeof en.past = {
  open: 'Öffnen',
  bringBack: 'Wiederherstellen',
  folderThen: 'Ordner zu diesem Zeitpunkt',
  ofVersion: (action, time) => `${action}: ${time}`,
  versionOf: (name, time) => `${name} vom ${time}`,
  older: 'Ältere Einträge zeigen',
  isPresent: 'die aktuelle Version',
  isNotKept: 'Inhalt nicht aufbewahrt',
  isKept: 'aufbewahrt',
  notKeptText:
    'Dieser Inhalt ist auf diesem Computer nicht aufbewahrt. Mit einer Kopie können Sie ihn trotzdem nachweisen.',
  sizeOnly: 'Nur die Größe wurde aufgezeichnet, weil die Datei gerade geschrieben wurde.',
  foreignText: 'Für diese Version steht niemand ein. Sie bleibt markiert, wenn Sie sie wiederherstellen.',
  wasOpen: 'wurde gerade geschrieben',
  wasOpenText: 'Die Datei wurde damals gerade geschrieben. Dies ist der Inhalt, den sie davor hatte.',
  linkTo: (target) => `Eine Verknüpfung zu ${target}`,
  asItWas: 'Früherer Stand…',
  dateAndTime: 'Datum und Uhrzeit',
  asItWasText: 'Sie sehen den Ordner nur an, wie er war. Nichts wird geändert.',
  show: 'Anzeigen',
  youSee: (time) => `Sie sehen den Stand vom ${time}.`,
  lastChange: (time) => `Die letzte Änderung bis dahin war am ${time}.`,
  bringAllBack: 'Ordner wiederherstellen',
  backToNow: 'Zum aktuellen Stand',
  otherTime: 'Andere Zeit',
  reading: (count) => `Der Verlauf wird gelesen: bisher ${count} Einträge`,
  wasEmpty: 'Dieser Ordner war leer.',
  begins: (time) => `Sein Verlauf beginnt am ${time}.`,
  deletedFiles: 'Gelöschte Dateien',
  deleted: 'Gelöscht',
  noneDeleted: 'Aus diesem Ordner und seinen Unterordnern wurde nichts gelöscht.',
  deletedText:
    'Die Liste umfasst Unterordner und den Papierkorb. Wählen Sie Dateien zum Wiederherstellen aus, oder öffnen Sie eine, um ihre Versionen zu sehen.',
  inTrash: 'im Papierkorb',
  nameInUse: 'Name wieder vergeben',
  outside: 'außerhalb von wizefs gelöscht',
  deletions: 'Letzte Löschungen',
  earlierDeletions: 'Frühere Löschungen zeigen',
  deletedGroup: (count) => files(count),
  restoreGroup: (count) => (count === 1 ? 'Datei wiederherstellen' : 'Dateien wiederherstellen'),
  restoreAll: 'Alle wiederherstellen',
  restoreSelected: (count) => `${count} ausgewählte wiederherstellen`,
  temporaryLeftOut: (count) =>
    `Sperrdateien und temporäre Dateien sind nicht aufgeführt (${count.toLocaleString('de')}).`,
  showSteps: (count) => `Auch die Zwischenschritte beim Speichern zeigen (${count.toLocaleString('de')})`,
  proveState: 'Auch nachweisen, dass es damals noch die aktuelle Version war. Das kann eine Weile dauern.',
  proofOfVersion: 'Der Nachweis gilt dieser Version. Er zeigt nicht, wie lange die Datei so blieb.',
};

export const restore: typeof en.restore = {
  title: (name) => `${name} wiederherstellen`,
  undoTitle: (name) => `Rückgängig machen: ${name}`,
  aim: (name, time) => `${name} wird auf den Stand vom ${time} zurückgesetzt.`,
  undoAim: (name) =>
    `Was das Wiederherstellen in ${name} geändert hat, wird zurückgenommen. Spätere Änderungen bleiben.`,
  undoFromAim: (name, time) =>
    `Das macht die Änderung vom ${time} und alle späteren in ${name} rückgängig, egal von wem sie stammen.`,
  deletedAim:
    'Jede gelöschte Datei wird mit ihrem letzten Inhalt wiederhergestellt. Vorhandene Dateien bleiben unverändert.',
  comparing: (count) => `Wird verglichen: bisher ${files(count)}. Noch ist nichts geändert`,
  writing: (done, all) => `Wird wiederhergestellt: ${done} von ${all}`,
  replaces: (size, time) => `Das ersetzt die aktuelle Datei. Sie hat ${size} und ist vom ${time}.`,
  replacesNothing: 'Nichts hat jetzt diesen Namen, also wird nichts ersetzt.',
  returning: (count) => `${files(count)} ${one(count, 'kommt', 'kommen')} zurück.`,
  removing: (count) => `${files(count)} ${one(count, 'wird', 'werden')} entfernt.`,
  folders: (count) => `${count} Ordner ${one(count, 'wird', 'werden')} angelegt, entfernt oder geändert.`,
  removeNewer: 'Auch neuere Dateien löschen',
  whatReturns: 'Was seitdem geändert, verschoben oder gelöscht wurde',
  whatIsNewer: 'Neuere Dateien',
  andOthers: 'und weitere',
  nothingToDo: 'Es gibt nichts wiederherzustellen.',
  canUndo: 'Was ersetzt oder entfernt wird, bleibt als Version. Sie können das also rückgängig machen.',
  cannot: (count) => `${entries(count)} ${one(count, 'lässt', 'lassen')} sich nicht wiederherstellen`,
  why: {
    'not-kept':
      'Der damalige Inhalt ist nicht aufbewahrt. Wählen Sie eine andere Zeit, oder suchen Sie in einer Sicherung.',
    busy: 'Ein Programm schreibt gerade hinein. Schließen Sie es, und versuchen Sie es noch einmal.',
    refused:
      'Diese Version kam von außen, darum steht niemand für sie ein. Laden Sie sie herunter, und fügen Sie sie selbst hinzu.',
    'not-a-file': 'Etwas Neueres hat diesen Namen. Benennen Sie es um, oder entfernen Sie auch, was neuer ist.',
    damaged: 'Der aufbewahrte Inhalt ist beschädigt. Wählen Sie eine andere Zeit, oder suchen Sie in einer Sicherung.',
    other: 'Das lässt sich aus diesem Grund nicht ändern:',
  },
  lost: (count) => `Der aktuelle Inhalt von ${files(count)} ist nicht aufbewahrt und wäre für immer weg`,
  lostText:
    'Kopieren Sie diese Dateien vorher aus dem Ordner heraus. Bewahrt der Ordner keine Versionen auf oder fehlt der Platz, ändern Sie das unter Versionierung.',
  giveUp: 'Diese Inhalte endgültig verwerfen',
  goOn: 'Jetzt wiederherstellen',
  goOnWithRest: 'Den Rest wiederherstellen',
  stop: 'Anhalten',
  finish: 'Fertig',
  done: (name) => `${name} wurde wiederhergestellt`,
  doneNearly: 'Dateien wiederhergestellt',
  undone: 'Das ist rückgängig gemacht',
  notAll: 'Einige Dateien wurden nicht wiederhergestellt',
  counts: (restored, removed) =>
    `${files(restored)} wiederhergestellt${removed ? `, ${files(removed)} entfernt` : ''}.`,
  interrupted:
    'Es hat vor dem Ende aufgehört. Manche Dateien können zurück sein, andere nicht. Versuchen Sie es noch einmal, oder machen Sie es rückgängig.',
  undo: 'Rückgängig machen',
  repair: 'Reparieren',
  repairAll: 'Alle beschädigten Dateien reparieren',
  repaired: 'Der aufgezeichnete Inhalt ist zurück.',
};

export const keeping: typeof en.keeping = {
  title: 'Versionierung',
  explained:
    'Eine Version ist ein Inhalt, den eine Datei hatte. Was aufbewahrt ist, lässt sich öffnen und wiederherstellen.',
  takesSpace:
    'wizefs bewahrt auch jede Version jeder Datei auf, damit Sie sie wiederherstellen können. Eine gelöschte Datei gibt ihren Platz darum erst nach 30 Tagen frei. Unter Versionen können Sie das ändern.',
  mode: 'Was dieser Computer aufbewahrt',
  modes: { on: 'Aktuelle und frühere Inhalte', present: 'Nur aktuelle Inhalte, zum Reparieren', off: 'Nichts' },
  days: 'Einen früheren Inhalt mindestens so viele Tage aufbewahren',
  space: 'Höchstens so viele GiB belegen',
  noLimit: 'Keine Grenze',
  withoutCopy: (count) =>
    `Für eine Reparaturkopie von ${files(count)} fehlt der Platz. Beim Löschen oder Überschreiben werden sie aufbewahrt, aber Schäden behebt nur eine Sicherung.`,
  promise: (days) => `Versionen bleiben mindestens ${days} ${one(days, 'Tag', 'Tage')}, danach solange Platz ist`,
  onlyPresent: 'Frühere Inhalte werden nicht aufbewahrt',
  none: 'Es werden keine Versionen aufbewahrt',
  used: (bytes, space, replaced) => `${bytes} von ${space} sind belegt, davon ${replaced} mit früheren Inhalten.`,
  deleted: (bytes) =>
    `Ein früherer Ordner mit diesem Namen wurde gelöscht. Seine Versionen belegen hier noch ${bytes}.`,
  spaceUsed: 'Platz, den Versionen belegen',
  complete: (time) => `Jeder Inhalt seit dem ${time} ist aufbewahrt.`,
  dropped: (time, versions, copies) =>
    `Zuletzt Platz geschaffen: ${time}. Verworfene alte Versionen: ${versions.toLocaleString('de')}. Verworfene Reparaturkopien: ${copies.toLocaleString('de')}.`,
  lostMonths: (count) => `${count} ${one(count, 'monatlicher Snapshot ging', 'monatliche Snapshots gingen')} verloren.`,
  busy: (names) => `Diese Dateien ändern sich so oft, dass nur einige ihrer Versionen aufbewahrt werden: ${names}`,
  lacksFiles: 'Dateien fehlen',
  snapshots: (count) => `Snapshots des älteren Verlaufs (${count.toLocaleString('de')})`,
  problem: 'Nicht alle Inhalte sind aufbewahrt',
  problemText:
    'Änderungen werden weiter aufgezeichnet. Wenn Platz fehlt, erlauben Sie hier mehr, oder schaffen Sie Platz auf der Festplatte.',
  invitation:
    'Dieser Ordner bewahrt noch keine Versionen auf. Eine überschriebene oder gelöschte Datei lässt sich darum nicht wiederherstellen.',
  switchOn: 'Versionen aufbewahren',
  switchOnTakes: (size) => `Versionen bräuchten jetzt etwa ${size}, und mit jeder Änderung mehr.`,
  storing: (count, size) => `In Arbeit: bisher ${files(count)}, ${size}`,
  eraseTitle: 'Versionen löschen',
  erases: {
    on: 'Mit niedrigeren Grenzen darf wizefs frühere Inhalte löschen, die es jetzt aufbewahrt, sobald es ihren Platz braucht.',
    present: 'Das löscht alle früheren Inhalte des Ordners auf diesem Computer, auch die von gelöschten Dateien.',
    off: 'Das löscht alle Versionen des Ordners auf diesem Computer. Beschädigte Dateien lassen sich dann nicht mehr daraus reparieren.',
  },
  eraseText:
    'Das lässt sich nicht rückgängig machen. Ihre aktuellen Dateien, der Verlauf und Ihre Sicherungen bleiben, wie sie sind.',
  lower: 'Die Grenzen senken',
  hold: 'Löschsperre',
  holdText:
    'Unter einer Löschsperre wird keine Version verworfen oder gelöscht, und der Ordner lässt sich nicht entfernen. Ihr Beginn und ihr Ende werden signiert und aufgezeichnet.',
  isHeld: (reason) => `Unter Löschsperre: ${reason}`,
  heldSince: (time) => `Sie begann am ${time}.`,
  holdInVain: 'Eine Löschsperre schützt nur, was aufbewahrt ist, und dieser Ordner bewahrt keine früheren Inhalte auf.',
  beginHold: 'Löschsperre beginnen',
  reason: 'Grund',
  reasonText: 'Wer das Protokoll sehen kann, kann den Grund lesen, und er lässt sich nicht löschen.',
  endHold: 'Löschsperre beenden',
  endHoldText: 'Von da an können Versionen wieder verworfen und gelöscht werden.',
  heldStays: 'Der Ordner lässt sich erst entfernen, wenn seine Löschsperre unter Versionierung beendet ist.',
  fileStays: (days) =>
    `Unter Gelöschte Dateien können Sie sie mindestens ${days} ${one(days, 'Tag', 'Tage')} lang wiederherstellen.`,
  fileIsLost:
    'wizefs behält den Verlauf der Datei, wird diesen Inhalt aber nicht aufbewahren. Ohne eine andere Kopie ist er verloren.',
};
