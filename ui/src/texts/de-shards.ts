// The German texts about shards.
import type * as en from './en-shards.ts';

export const shards: typeof en.shards = {
  title: 'Shards',
  why: 'Ein Shard führt ein eigenes Protokoll, etwa das eines anderen Standorts. Eine Hauptkette hält von Zeit zu Zeit fest, wie weit dieses Protokoll gewachsen ist. So ein Eintrag heißt Anker. Ein einziger Schlüssel prüft dann die Nachweise aller Shards.',
  isMain:
    'Dieses Protokoll ist die Hauptkette dieser Shards. Jeder behält sein eigenes Protokoll und seine Dateien. Ein Anker hält hier fest, wie weit sein Protokoll gewachsen ist.',
};

export const invite: typeof en.invite = {
  title: 'Shard einladen',
  text: 'Auf dem anderen Computer muss wizefs installiert sein. Er behält seine Ordner und sein Protokoll. Sie bekommen eine Zeile dafür.',
  line: 'Öffnen Sie auf dem anderen Computer die Seite Computer, wählen Sie Shard werden, und fügen Sie diese Zeile ein. In einem Terminal geht es auch:',
  sees: 'Der Shard bekommt keine Ihrer Dateien, und Sie bekommen keine von ihm. Er erscheint auf dieser Seite, sobald er dabei ist.',
  needsOthers: 'Die anderen Computer müssen zuerst zustimmen.',
};

export const join: typeof en.join = {
  title: 'Shard werden',
  text: 'Öffnen Sie diese Seite auf einem Computer der Hauptkette, und wählen Sie Shard einladen. Sie zeigt eine Zeile. Kopieren Sie sie hierher.',
  line: 'Die Zeile von der Hauptkette',
  name: 'Name dieses Shards, wenn Sie einen anderen als den des Computers möchten',
  means:
    'Ihre Ordner und Ihr Protokoll bleiben hier. Die Hauptkette erfährt, wie groß das Protokoll ist und wann es wächst, aber weder Namen noch Inhalte von Dateien. Der Name des Shards lässt sich später nicht ändern.',
  isForComputer: 'Diese Zeile fügt einen Computer hinzu. Wählen Sie für einen Shard dort Shard einladen',
  isForShard: 'Diese Zeile lädt einen Shard ein. Wählen Sie weiter unten auf dieser Seite Shard werden',
  afterRequest:
    'Die Leute dort stimmen auf ihrer Seite Computer zu. Senden Sie danach hier dieselbe Zeile noch einmal.',
  keepsFolders: 'Um ein Shard zu werden, müssen Sie nichts entfernen. Wählen Sie weiter unten Shard werden.',
  isAway:
    'Die Hauptkette ist nicht erreichbar, oder zu wenige ihrer Computer laufen. Senden Sie dieselbe Zeile später noch einmal',
  anew: 'Neue Einladung verwenden',
  anewText:
    'Das hilft, wenn die Hauptkette diesen Shard beendet hat, neue Adressen hat oder ein anderes Protokoll verankert hat.',
  again: 'Dieses Protokoll gilt, auch wenn es das verankerte nicht fortsetzt',
  againMeans: 'Alle sehen dann einen Neuanfang, weil frühere Nachweise späteren widersprechen können.',
};

export const own: typeof en.own = {
  is: (name, main) =>
    `Dieses Protokoll ist der Shard ${name}. Die Hauptkette von ${main} hält fest, wie weit sie gewachsen ist. So ein Eintrag heißt Anker.`,
  isAnchored: 'Alle Änderungen sind verankert',
  never: 'Noch nichts ist verankert',
  notFinal: 'Die neuesten Änderungen werden verankert, sobald sie endgültig sind',
  unanchored: (count, shown) => `${shown} ${count === 1 ? 'Änderung ist' : 'Änderungen sind'} noch nicht verankert`,
  since: 'Nicht verankert seit:',
  soon: 'wizefs verankert eine Änderung nach etwa einer Minute von selbst.',
  isAway: 'Die Hauptkette war nicht erreichbar',
  isAwayText: 'Sie können weiterarbeiten. wizefs versucht es wieder, und der nächste Anker schließt die Lücke.',
  isRefused: 'Die Hauptkette verankert dieses Protokoll nicht',
  isRefusedText:
    'Sie können weiterarbeiten. Um wieder Anker zu bekommen, bitten Sie die Hauptkette um eine neue Einladung.',
  hasFailed: 'Der letzte Versuch zu verankern ist gescheitert',
  oldKeys: (count) =>
    count === 1
      ? 'Ein ersetzter Schlüssel der Geldbörse kann bis zum nächsten Anker noch Münzen auf der Hauptkette ausgeben'
      : `${count} ersetzte Schlüssel der Geldbörse können bis zum nächsten Anker noch Münzen auf der Hauptkette ausgeben`,
  anchor: 'Jetzt verankern',
  isAnchoring: 'Die Hauptkette wird gefragt',
};

export const list: typeof en.list = {
  title: 'Alle Shards der Hauptkette',
  isLoading: 'Die Liste wird von der Hauptkette geholt',
  isAway: 'Es gibt keine Liste, solange die Hauptkette nicht erreichbar ist',
  isRefused: 'Die Hauptkette gibt diesem Shard ihre Liste nicht',
  isOwn: 'Dieses Protokoll',
  last: 'Letzter Anker:',
  size: (entries) => `Verankert: ${entries}`,
  restarts: (count) =>
    `Das Protokoll wurde ${count === 1 ? 'einmal' : `${count}-mal`} neu angefangen. Frühere Nachweise können späteren widersprechen`,
  hasEnded: 'Beendet: Er bekommt keine Anker mehr',
  folders: (names) => `Gezeigte Ordner: ${names}`,
  at: 'Veröffentlicht unter',
};

export const key: typeof en.key = {
  title: 'Der Schlüssel der Hauptkette',
  text: 'Diese Zeile prüft die Nachweise aller Shards. Geben Sie sie allen, die Ihre Nachweise prüfen. Sie gilt für jeden Shard, deshalb müssen Prüfer lesen, welchen ein Nachweis nennt.',
  copy: 'Schlüssel kopieren',
  save: 'Als Datei speichern',
};

export const end: typeof en.end = {
  action: 'Verankerung beenden',
  title: (name) => `Verankerung von ${name} beenden`,
  text: (name) =>
    `${name} bekommt keine Anker mehr. Dateien und Protokoll bleiben dort, und vorhandene Nachweise bleiben gültig. Der Name bleibt vergeben. Mit einer neuen Einladung kann der Shard zurückkehren.`,
};

export const leave: typeof en.leave = {
  title: 'Hauptkette verlassen',
  text: 'Dieses Protokoll bekommt keine Anker mehr. Sie behalten alle Ordner und das ganze Protokoll, und vorhandene Nachweise bleiben gültig. Mit einer neuen Einladung können Sie unter demselben Namen zurückkehren.',
  anchorFirst:
    'Manche Änderungen haben vielleicht noch keinen Anker. Wählen Sie zuerst Jetzt verankern, wenn sie einen bekommen sollen',
  afterRequest:
    'Wenn die anderen zugestimmt haben, bitten Sie die Leute der Hauptkette, die Verankerung auch dort zu beenden.',
  isDone: 'Dieses Protokoll ist kein Shard mehr',
};
