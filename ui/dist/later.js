import {
  $,
  A,
  Ask,
  AskButton,
  Checkpoint,
  Choose,
  Command,
  Conflict,
  CopyButton,
  Dialog,
  Failure,
  FromOthers,
  Headline,
  Icon,
  Keeping,
  LANGUAGE,
  LANGUAGES,
  MOST_SAVED_NOTE,
  Mark,
  Moment,
  More,
  NodeText,
  PassphraseField,
  PatternField,
  ProblemTitle,
  Said,
  Silence,
  Tick,
  Time,
  Title,
  Trouble,
  Unlock,
  Until,
  WITNESSES,
  Weakness,
  Witnesses,
  _,
  __export,
  a,
  access,
  all,
  announce,
  ask,
  atQuery,
  awaited,
  calendarDay,
  canRestore,
  chosen,
  clock,
  connect,
  dayAndClock,
  decode,
  digest,
  download,
  downloadArchive,
  downloadFrom,
  dropped,
  encode,
  endAll,
  exact,
  failureOf,
  fileUrl,
  go,
  hasCalled,
  iconOf,
  inBase64,
  incoming,
  isOfBackup,
  isUnread,
  join,
  keyOf,
  labelOf,
  language,
  last,
  lines,
  link,
  listenHidden,
  loadBuckets,
  loadStatus,
  local,
  markRead,
  may,
  me,
  minute,
  missesChanges,
  momentOf,
  named,
  nodeTime,
  notice,
  now,
  number,
  ofChanges,
  ofScreen,
  parent,
  pastLink,
  pathOf,
  patternsIn,
  plainLabelOf,
  post,
  randomPassphrase,
  recentCalls,
  region,
  request,
  rescuing,
  ringsHidden,
  route,
  routeOf,
  s,
  safe,
  safeText,
  saveAs,
  scheme,
  setRingsHidden,
  setScheme,
  sha256,
  short,
  signOut,
  size,
  start,
  t,
  untilOf,
  upload,
  useChange,
  useData,
  useFolder,
  useProblems,
  useProgress,
  useWork,
  wanted,
  weekday,
  work,
  y,
  y2
} from "./shared.js";

// src/actors.ts
var account = (name, uid, words9) => name ?? (typeof uid === "number" ? words9.account(uid) : null);
var nameOf = (actor, words9) => {
  if (actor.via === "others") return words9.others;
  const user = account(actor.user, actor.uid, words9);
  const login = account(actor.login_user, actor.login === actor.uid ? null : actor.login, words9);
  const way = user ? null : words9.via[actor.via] ?? actor.via;
  const token = actor.user && typeof actor.uid !== "number" && words9.token;
  const more = [actor.program ?? way, login && words9.login(login), token].filter(Boolean).join(", ");
  return `${user ?? words9.somebody}${actor.node ? `@${actor.node}` : ""}${more && ` (${more})`}`;
};
var personOf = (actor, words9) => nameOf({ ...actor, program: null }, words9);
var namesOf = (actors, words9) => [...new Set(actors.map((actor) => nameOf(actor, words9)))].join(", ");

// src/proof/bytes.ts
var text = new TextEncoder();
var hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

// src/proof/path.ts
var bytesOf = (path2) => Uint8Array.from(path2, (char) => char.charCodeAt(0));

// src/proof/times.ts
var HOUR = 3600;
var DAY = 24 * HOUR;
var YEAR = 365 * DAY;
var utc = (seconds) => new Date(seconds * 1e3).toISOString().replace(".000", "");

// src/proof/package/cells.ts
var CHARACTER = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -[\]-~]/g;
var HIDDEN = /[\\\p{Cc}\u2028-\u202e\u2066-\u2069]/u;
var strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
var LATEST = 253402207200;
var inHex = (bytes, mark2) => hex(bytes).toUpperCase().replace(/../g, `${mark2}$&`);
var visible = (path2, mark2) => path2.replace(CHARACTER, (chars) => {
  const bytes = bytesOf(chars);
  try {
    const character = strict.decode(bytes);
    return HIDDEN.test(character) ? inHex(bytes, mark2) : character;
  } catch {
    return inHex(bytes, mark2);
  }
});
var DATE_OR_TRUTH = /^(true|false|(?=.*\d)[\d .,/-]*(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[\d .,/-]*)$/i;
var guarded = (shown2) => /^[ =+\-@']|^(?=.*\d)[\d .,:/+\-%$()eE]*$/.test(shown2) || DATE_OR_TRUTH.test(shown2) ? `'${shown2}` : shown2;
var shownPath = (path2) => visible(path2, "\\x");
var pathCell = (path2) => guarded(shownPath(path2));
var textCell = (said) => guarded(said.replace(new RegExp(HIDDEN, "gu"), (character) => inHex(text.encode(character), "\\x")));
var timeCell = (seconds) => utc(Math.min(Math.floor(seconds), LATEST));
var rowOf = (cells, isOld = false) => `${cells.map((cell) => (isOld ? /[,"]/ : /[,;"]/).test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell).join(",")}\r`;

// src/changes.ts
var MAX_OLDER = 1e3;
var changesIn = async (url, { start: start2, end: end3 }, most = Infinity) => {
  const reading = new AbortController();
  const found = /* @__PURE__ */ new Map();
  const notes = /* @__PURE__ */ new Map();
  let older = 0;
  try {
    for await (const line2 of lines(url, { signal: reading.signal })) {
      const time = Date.parse(line2.time);
      const number2 = line2.change ?? 0;
      older = time < start2 ? older + 1 : 0;
      if (older > MAX_OLDER || found.size >= most) break;
      const isNote2 = line2.op === "note";
      if (isNote2 && number2) notes.set(number2, [line2, ...notes.get(number2) ?? []]);
      if (time < start2 || time >= end3 || line2.op === "who" || line2.op === "snapshot") continue;
      const own3 = isNote2 ? [] : notes.get(number2) ?? [];
      for (const note of own3) found.delete(note.txid);
      found.set(line2.txid, { line: line2, notes: own3 });
    }
  } finally {
    reading.abort();
  }
  return [...found.values()];
};
var peopleOf = ({ line: line2 }, words9) => line2.by?.map((actor) => personOf(actor, words9)) ?? [];
var COLUMNS = ["time", "operation", "path", "from", "size", "sha256", "who", "cause", "note", "block", "txid"];
var nameCell = (text2, base64) => base64 ? pathCell(atob(base64)) : textCell(text2 ?? "");
var tableOf = (changes, words9) => {
  const rows = changes.toReversed().map(({ line: line2, notes }) => [
    timeCell(Date.parse(line2.time) / 1e3),
    line2.op,
    nameCell(line2.path, line2.path_b64),
    nameCell(line2.from, line2.from_b64),
    String(line2.size ?? ""),
    line2.sha256 ?? "",
    textCell(namesOf(line2.by ?? [], words9)),
    line2.cause ?? "",
    textCell((["note", "hold"].includes(line2.op) ? [line2] : notes).map(({ target }) => target).join(" | ")),
    String(line2.block ?? ""),
    line2.txid
  ]);
  return `\uFEFF${[COLUMNS, ...rows].map((row) => `${rowOf(row)}
`).join("")}`;
};

// src/days.ts
var pad = (value, length) => String(value).padStart(length, "0");
var dayOf = (time) => {
  const date = new Date(time);
  return `${pad(date.getFullYear(), 4)}-${pad(date.getMonth() + 1, 2)}-${pad(date.getDate(), 2)}`;
};
var startOf = (day, later = 0) => {
  const date = /* @__PURE__ */ new Date(`${day}T00:00`);
  return date.setDate(date.getDate() + later);
};
var periodOf = (first, last2) => ({
  start: first ? startOf(first) : -Infinity,
  end: last2 ? startOf(last2, 1) : Infinity
});
var daysBetween = (first, second) => (Date.parse(second) - Date.parse(first)) / 864e5;

// src/stories.ts
var MAX_PAUSE = 6e4;
var MIN_BURST = 5;
var MAX_TURNS = 20;
var KINDS_OF_OPS = {
  put: "saved",
  mkdir: "created",
  rename: "moved",
  remove: "deleted",
  rmdir: "deleted"
};
var WRITES = ["created", "saved", "touched"];
var kindOf = ({ line: line2 }) => {
  const plain = KINDS_OF_OPS[line2.op];
  if (!plain) return "other";
  return line2.event?.kind ?? plain;
};
var markOf = ({ by = [] }) => {
  if (by.some(({ repair: repair2 }) => repair2)) return "repaired";
  return by.some(({ restore: restore2 }) => typeof restore2 === "number") ? "restored" : null;
};
var authorOf = ({ line: line2 }) => JSON.stringify([line2.cause === "foreign", markOf(line2), line2.by?.map(({ user, uid, node }) => [user, uid, node])]);
var belongTogether = (newer, older) => authorOf(newer) === authorOf(older) && Math.abs(Date.parse(newer.line.time) - Date.parse(older.line.time)) <= MAX_PAUSE;
var isUnhashed = ({ line: line2 }) => line2.op === "put" && !line2.blake3 && !line2.target;
var oldestOf = (story) => story.changes.at(-1) ?? story.main;
var absorb = (story, change) => {
  const kind = kindOf(change);
  if (!belongTogether(oldestOf(story), change)) return false;
  if (story.kind === "temporary" && kind !== "temporary") {
    story.kind = kind;
    story.main = change;
  } else if (kind !== "temporary") {
    const isEarlierSave = kind !== "touched" && story.kind !== "touched" && change.line.size !== 0 && !isUnhashed(change);
    if (!WRITES.includes(kind) || !WRITES.includes(story.kind) || isEarlierSave) return false;
    if (WRITES.indexOf(kind) < WRITES.indexOf(story.kind)) story.kind = kind;
  }
  story.changes.push(change);
  return true;
};
var takeEndOfEarlier = (story) => {
  const last2 = oldestOf(story);
  const isRemoval = last2.line.op === "remove" && kindOf(last2) === "temporary";
  const isOfBackup2 = last2 !== story.main && last2.line.path !== story.main.line.path;
  return isRemoval && isOfBackup2 ? story.changes.splice(-1) : [];
};
var storiesOf = (changes) => {
  const stories = [];
  const oldest = /* @__PURE__ */ new Map();
  for (const change of changes) {
    const document2 = change.line.event?.document ?? null;
    const newer = document2 === null ? void 0 : oldest.get(document2);
    if (newer && absorb(newer, change)) continue;
    const end3 = newer ? takeEndOfEarlier(newer) : [];
    const story = { kind: kindOf(change), main: change, changes: [...end3, change] };
    stories.push(story);
    if (document2 !== null) oldest.set(document2, story);
  }
  for (const story of stories.filter(({ kind }) => WRITES.includes(kind)))
    story.kind = markOf(story.main.line) ?? story.kind;
  return stories;
};
var runsOf = (stories, goTogether) => {
  const runs = [];
  for (const story of stories) {
    const run = runs.at(-1);
    const newer = run?.at(-1);
    if (run && newer && goTogether(newer, story)) run.push(story);
    else runs.push([story]);
  }
  return runs;
};
var isSameSitting = (newer, older) => [newer, older].every(({ kind }) => kind !== "other" && kind !== "temporary") && belongTogether(newer.main, older.main);
var burstsOf = (stories) => {
  const rows = [];
  for (const sitting of runsOf(stories, isSameSitting)) {
    const ofOneKind = runsOf(sitting, (newer, older) => newer.kind === older.kind);
    for (const run of ofOneKind.length > MAX_TURNS ? [sitting] : ofOneKind) {
      if (run.length >= MIN_BURST) rows.push(run);
      else rows.push(...run.map((story) => [story]));
    }
  }
  return rows;
};

// src/texts/de-files.ts
var de_files_exports = {};
__export(de_files_exports, {
  activity: () => activity,
  compare: () => compare,
  editor: () => editor,
  exclusions: () => exclusions,
  list: () => list,
  versions: () => versions
});
var list = {
  tick: (name) => `${name} auswählen`,
  tickAll: "Alle auswählen",
  ticked: (count) => `${count} ausgewählt`,
  actions: "Die ausgewählten Einträge",
  move: "Verschieben",
  moveTitle: (name) => `${name} verschieben`,
  actionsFor: (name) => `Aktionen für ${name}`,
  versions: "Details und Versionen",
  working: "Wird ausgeführt…",
  moveHere: "Hierher verschieben",
  withContent: "Ein Ordner wird mit allem gelöscht, was darin ist.",
  mayStay: "Unter Gelöschte Dateien können Sie die Inhalte wiederherstellen, die als Versionen aufbewahrt werden.",
  areLost: "wizefs behält den Verlauf, aber nicht die Inhalte. Ohne eine andere Kopie sind sie verloren.",
  slashes: "Ein Name mit Schrägstrichen verschiebt den Eintrag auch, etwa 2026/Bericht.txt",
  notDone: (names) => `Fehlgeschlagen: ${names}`
};
var editor = {
  foreign: (character) => `Diese Datei ist in Windows-1252 gespeichert, und darin gibt es kein ${character}`,
  overtaken: "Jemand anderes hat diese Datei geändert, seit Sie begonnen haben",
  replace: "Den anderen Text durch meinen ersetzen",
  download: "Meinen Text herunterladen",
  discard: "Änderungen verwerfen",
  unsaved: "Ihre Änderungen sind nicht gespeichert."
};
var compare = {
  action: "Vergleichen",
  title: (name) => `Zwei Versionen von ${name}`,
  with: (time) => `Die Version vom ${time} vergleichen mit`,
  older: (time) => `Älter: ${time}`,
  newer: (time) => `Neuer: ${time}`,
  equalLines: (count) => `${count} gleiche Zeilen`,
  same: "Beide haben genau denselben Inhalt.",
  onlyForm: "Die Zeilen sind gleich. Die beiden unterscheiden sich in den Zeilenenden oder der Kodierung.",
  noText: "Die beiden unterscheiden sich, aber nur Texte lassen sich nebeneinander zeigen.",
  tooLarge: (size2) => `Hier lassen sich nur Texte bis ${size2} vergleichen. Laden Sie beide Versionen herunter.`,
  tooDifferent: "Zu viele Zeilen sind verschieden, um sie hier zu zeigen. Laden Sie beide Versionen herunter."
};
var activity = {
  title: "Aktivität",
  period: "Zeitraum",
  periods: {
    1: "Heute",
    7: "Die letzten 7 Tage",
    30: "Die letzten 30 Tage",
    365: "Die letzten 365 Tage",
    all: "Gesamter Zeitraum",
    chosen: "Tage wählen"
  },
  first: "Erster Tag",
  last: "Letzter Tag",
  person: "Person",
  everybody: "Alle",
  changes: (count, shown2) => `${shown2} ${count === 1 ? "Änderung" : "Änderungen"}`,
  onlyNewest: (count) => `Nur die neuesten ${count} dieses Zeitraums wurden gelesen. Die Tabelle enthält alle`,
  perDays: (days) => days === 1 ? "Änderungen pro Tag" : `Änderungen pro ${days} Tage`,
  somebody: "Jemand",
  did: {
    created: ["hat", "angelegt"],
    saved: ["hat", "gespeichert"],
    touched: ["hat die Eigenschaften von", "geändert"],
    restored: ["hat", "wiederhergestellt"],
    repaired: ["hat", "repariert"],
    moved: ["hat", "verschoben"],
    trashed: ["hat", "in den Papierkorb verschoben"],
    deleted: ["hat", "gelöscht"]
  },
  files: (count) => `${count} Dateien`,
  filesAndFolders: (count) => `${count} Dateien und Ordner`,
  movedTo: "nach",
  burst: (who, count, parts) => `${who} hat ${count} Änderungen gemacht: ${parts}`,
  counted: {
    created: "angelegt",
    saved: "gespeichert",
    touched: "mit neuen Eigenschaften",
    restored: "wiederhergestellt",
    repaired: "repariert",
    moved: "verschoben",
    trashed: "in den Papierkorb verschoben",
    deleted: "gelöscht"
  },
  steps: (count) => `${count} Schritte`,
  temporary: (count, shown2) => `${shown2} ${count === 1 ? "Änderung" : "Änderungen"} an Sperrdateien und temporären Dateien`,
  undo: "Ab hier rückgängig machen",
  save: "Als CSV exportieren",
  file: (name) => `${name} Änderungen.csv`
};
var exclusions = {
  title: "Ausgeschlossene Dateien",
  text: "Ausgeschlossene Dateien erhalten keine Versionen, keine Kopien und keine Sicherung. Ihre Änderungen werden weiter aufgezeichnet, und jedes Nachweispaket nennt die Muster.",
  examples: "Zum Beispiel: node_modules für jeden Ordner dieses Namens, *.iso für eine Dateiart, oder /build nur ganz oben.",
  recorded: "Passen aufgezeichnete Dateien, bleiben ihre früheren Versionen, und wizefs meldet ein Problem, bis Sie es zur Kenntnis nehmen.",
  remove: "Wieder einschließen"
};
var versions = {
  saved: "Gespeichert",
  touched: "Eigenschaften geändert",
  restored: "Wiederhergestellt",
  repaired: "Repariert",
  preview: "Vorschau",
  all: "Alle Versionen zeigen"
};

// src/texts/en-files.ts
var en_files_exports = {};
__export(en_files_exports, {
  activity: () => activity2,
  compare: () => compare2,
  editor: () => editor2,
  exclusions: () => exclusions2,
  list: () => list2,
  versions: () => versions2
});
var list2 = {
  tick: (name) => `Select ${name}`,
  tickAll: "Select all",
  ticked: (count) => `${count} selected`,
  actions: "The selected entries",
  move: "Move",
  moveTitle: (name) => `Move ${name}`,
  actionsFor: (name) => `Actions for ${name}`,
  versions: "Details and versions",
  working: "Working…",
  moveHere: "Move here",
  withContent: "A folder is deleted with everything in it.",
  mayStay: "Under Deleted files, you can restore the contents that are kept as versions.",
  areLost: "wizefs keeps the history, but not the contents. Without another copy, they are lost.",
  slashes: "A name with slashes also moves it, such as 2026/report.txt",
  notDone: (names) => `Failed: ${names}`
};
var editor2 = {
  foreign: (character) => `This file is in Windows-1252, which has no ${character}`,
  overtaken: "Somebody else has changed this file since you began",
  replace: "Overwrite their changes",
  download: "Download my text",
  discard: "Discard changes",
  unsaved: "Your changes are not saved."
};
var compare2 = {
  action: "Compare",
  title: (name) => `Two versions of ${name}`,
  with: (time) => `Compare the version of ${time} with`,
  older: (time) => `Older: ${time}`,
  newer: (time) => `Newer: ${time}`,
  equalLines: (count) => `${count} equal lines`,
  same: "Both have exactly the same content.",
  onlyForm: "The lines are the same. The two differ in their line ends or their encoding.",
  noText: "The two differ, but only texts can be shown side by side.",
  tooLarge: (size2) => `Only texts of up to ${size2} can be compared here. Download both versions.`,
  tooDifferent: "Too many lines differ to show them here. Download both versions."
};
var activity2 = {
  title: "Activity",
  period: "Period",
  periods: {
    1: "Today",
    7: "Last 7 days",
    30: "Last 30 days",
    365: "Last 365 days",
    all: "All time",
    chosen: "Custom range"
  },
  first: "First day",
  last: "Last day",
  person: "Person",
  everybody: "Everybody",
  changes: (count, shown2) => `${shown2} ${count === 1 ? "change" : "changes"}`,
  onlyNewest: (count) => `Only the newest ${count} of this period were read. The table has all`,
  perDays: (days) => days === 1 ? "Changes per day" : `Changes per ${days} days`,
  somebody: "Somebody",
  /** The words before and after the name. */
  did: {
    created: ["created", ""],
    saved: ["saved", ""],
    touched: ["changed the properties of", ""],
    restored: ["restored", ""],
    repaired: ["repaired", ""],
    moved: ["moved", ""],
    trashed: ["moved", "to the trash"],
    deleted: ["deleted", ""]
  },
  files: (count) => `${count} files`,
  filesAndFolders: (count) => `${count} files and folders`,
  movedTo: "to",
  burst: (who, count, parts) => `${who} made ${count} changes: ${parts}`,
  counted: {
    created: "created",
    saved: "saved",
    touched: "with new properties",
    restored: "restored",
    repaired: "repaired",
    moved: "moved",
    trashed: "moved to the trash",
    deleted: "deleted"
  },
  steps: (count) => `${count} steps`,
  temporary: (count, shown2) => `${shown2} ${count === 1 ? "change" : "changes"} to lock files and temporary files`,
  undo: "Undo from here",
  save: "Export CSV",
  file: (name) => `${name} changes.csv`
};
var exclusions2 = {
  title: "Excluded files",
  text: "Excluded files get no versions, copies or backup. Their changes are still recorded, and every evidence package lists the patterns.",
  examples: "For example: node_modules for each folder of that name, *.iso for a kind of file, or /build only at the top.",
  recorded: "If recorded files match, their earlier versions stay, and wizefs reports a problem until you acknowledge it.",
  remove: "Include again"
};
var versions2 = {
  saved: "Saved",
  touched: "Properties changed",
  restored: "Restored",
  repaired: "Repaired",
  preview: "Preview",
  all: "Show all versions"
};

// src/texts/files.ts
var words = language === "de" ? de_files_exports : en_files_exports;

// src/chart.tsx
var WIDTH = 300;
var HEIGHT = 80;
var ROWS = 24;
var path = (points, most) => {
  const first = Date.parse(points[0]?.time ?? "");
  const span = Date.parse(points.at(-1)?.time ?? "") - first || 1;
  const at = ({ time, value }) => {
    const x = (Date.parse(time) - first) / span * WIDTH;
    const y3 = HEIGHT - value / most * (HEIGHT - 4) - 2;
    return `${x.toFixed(1)} ${y3.toFixed(1)}`;
  };
  return `M${points.map(at).join("L")}`;
};
var Axes = ({ top, bottom, first, last: last2, children }) => /* @__PURE__ */ a("div", { class: "axes", "aria-hidden": "true", children: [
  /* @__PURE__ */ a("div", { children: [
    /* @__PURE__ */ a("small", { children: top }),
    /* @__PURE__ */ a("small", { children: bottom })
  ] }),
  children,
  /* @__PURE__ */ a("div", { children: [
    /* @__PURE__ */ a("small", { children: first }),
    /* @__PURE__ */ a("small", { children: last2 })
  ] })
] });
var Chart = ({ title, points, show }) => {
  const values = points.map((point) => point.value);
  const most = Math.max(1, ...values);
  const step = Math.max(1, Math.ceil(points.length / ROWS));
  const now2 = points.at(-1);
  return /* @__PURE__ */ a("figure", { class: "chart", children: [
    /* @__PURE__ */ a("figcaption", { children: [
      title,
      " ",
      /* @__PURE__ */ a("b", { children: now2 ? show(now2.value) : "–" })
    ] }),
    points.length > 1 && /* @__PURE__ */ a(
      Axes,
      {
        top: show(most),
        bottom: show(0),
        first: dayAndClock(points[0]?.time ?? ""),
        last: dayAndClock(now2?.time ?? ""),
        children: /* @__PURE__ */ a("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", children: /* @__PURE__ */ a("path", { d: path(points, most), "vector-effect": "non-scaling-stroke" }) })
      }
    ),
    /* @__PURE__ */ a("details", { children: [
      /* @__PURE__ */ a("summary", { children: t.asTable }),
      /* @__PURE__ */ a("table", { children: [
        /* @__PURE__ */ a("thead", { children: /* @__PURE__ */ a("tr", { children: [
          /* @__PURE__ */ a("th", { scope: "col", children: t.when }),
          /* @__PURE__ */ a("th", { scope: "col", children: title })
        ] }) }),
        /* @__PURE__ */ a("tbody", { children: points.filter((_2, at) => at % step === 0).map((point) => /* @__PURE__ */ a("tr", { children: [
          /* @__PURE__ */ a("td", { children: exact(point.time) }),
          /* @__PURE__ */ a("td", { children: show(point.value) })
        ] }, point.time)) })
      ] })
    ] })
  ] });
};

// src/screens/activity-chart.tsx
var MAX_BARS = 92;
var ActivityChart = ({ counts, first, last: last2 }) => {
  const days = daysBetween(first, last2) + 1;
  const width = Math.ceil(days / MAX_BARS);
  const bars = Array.from({ length: Math.ceil(days / width) }, () => 0);
  for (const [day, count] of counts) {
    const at = Math.floor(daysBetween(first, day) / width);
    bars[at] = (bars[at] ?? 0) + count;
  }
  const most = Math.max(1, ...bars);
  const span = (at) => [.../* @__PURE__ */ new Set([at * width, Math.min((at + 1) * width, days) - 1])].map((later) => calendarDay(startOf(first, later))).join(" – ");
  const bar = (count, at) => {
    const height = Math.max(4, 100 * count / most);
    return count > 0 && /* @__PURE__ */ a("rect", { x: at + 0.1, width: 0.8, y: 100 - height, height, children: /* @__PURE__ */ a("title", { children: `${span(at)}: ${words.activity.changes(count, number(count))}` }) }, dayOf(startOf(first, at * width)));
  };
  return /* @__PURE__ */ a("figure", { class: "chart bars", "aria-hidden": "true", children: [
    /* @__PURE__ */ a("figcaption", { children: words.activity.perDays(width) }),
    /* @__PURE__ */ a(Axes, { top: number(most), bottom: "0", first: calendarDay(startOf(first)), last: calendarDay(startOf(last2)), children: /* @__PURE__ */ a("svg", { viewBox: `0 0 ${Math.max(bars.length, 1)} 100`, preserveAspectRatio: "none", children: bars.map(bar) }) })
  ] });
};

// src/sentence.tsx
var OWN = "default";
var signer = (line2) => {
  if (line2.wallet) return line2.wallet === OWN ? t.thisNodeSigned : line2.wallet;
  return line2.author ? `${line2.author.slice(0, 8)}…` : t.nobody;
};
var signature = (line2) => line2.wallet === OWN ? t.signedHere : t.signedBy(signer(line2));
var verb = (line2) => t.ops[line2.op] ?? line2.op;
var OF_SHARD = /* @__PURE__ */ new Set(["shard", "anchor", "shard-show", "shard-end"]);
var sizeOf = (op, value) => op === "anchor" ? t.entries(value, number(value)) : size(value);
var What = ({ line: line2, words: words9 }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("b", { children: line2.token && line2.sha256 ? /* @__PURE__ */ a("a", { href: link("token", line2.sha256), children: verb(line2) }) : words9 ?? verb(line2) }),
  line2.from && /* @__PURE__ */ a($, { children: [
    " ",
    t.from(safe(line2.from))
  ] }),
  (line2.op === "hold" || OF_SHARD.has(line2.op)) && /* @__PURE__ */ a($, { children: [
    ": ",
    safe(line2.target ?? "")
  ] }),
  line2.op === "note" && line2.target && /* @__PURE__ */ a($, { children: [
    ": ",
    /* @__PURE__ */ a("q", { children: safe(line2.target) })
  ] }),
  line2.op === "witness" && /* @__PURE__ */ a($, { children: [
    " ",
    t.witnesses.inLog(safe(line2.target ?? ""), number(line2.size ?? 0))
  ] }),
  line2.op !== "witness" && typeof line2.size === "number" && /* @__PURE__ */ a($, { children: [
    ", ",
    sizeOf(line2.op, line2.size)
  ] }),
  (line2.cause === "foreign" || line2.op === "accept") && /* @__PURE__ */ a($, { children: [
    " (",
    t.causeForeign,
    ")"
  ] })
] });
var By = ({ line: line2 }) => {
  if (!line2.by?.length) return null;
  const names = safe(namesOf(line2.by, t.who));
  return /* @__PURE__ */ a($, { children: line2.op === "who" ? `: ${names}` : `, ${t.who.by(names)}` });
};
var amountOf = (line2) => line2.to?.length ? line2.to.reduce((sum, { amount }) => sum + amount, 0) : line2.amount ?? null;
var Sentence = ({ line: line2 }) => {
  const amount = amountOf(line2);
  if (!line2.bucket)
    return /* @__PURE__ */ a("span", { class: "aside", children: [
      signer(line2),
      " ",
      /* @__PURE__ */ a(What, { line: line2 }),
      amount !== null && /* @__PURE__ */ a($, { children: [
        " ",
        t.coins(amount)
      ] }),
      /* @__PURE__ */ a(By, { line: line2 })
    ] });
  return /* @__PURE__ */ a($, { children: [
    line2.path && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("a", { href: link("file", line2.bucket, pathOf(line2)), children: safe(line2.path) }),
      " ",
      t.inFolder,
      " "
    ] }),
    /* @__PURE__ */ a("a", { href: link("folders", line2.bucket), children: labelOf(line2.bucket) }),
    ": ",
    /* @__PURE__ */ a(What, { line: line2 }),
    /* @__PURE__ */ a(By, { line: line2 }),
    line2.wallet !== OWN && /* @__PURE__ */ a($, { children: [
      ", ",
      signature(line2)
    ] })
  ] });
};
var Standing = ({ line: line2 }) => /* @__PURE__ */ a("small", { children: [
  line2.block === null || line2.block === void 0 ? t.notFinal : /* @__PURE__ */ a(BlockLink, { block: line2.block, to: link("ledger", "block", String(line2.block)) }),
  ", ",
  signature(line2),
  line2.blake3 && /* @__PURE__ */ a($, { children: [
    ", ",
    /* @__PURE__ */ a("code", { title: line2.blake3, children: short(line2.blake3) })
  ] })
] });
var BlockLink = ({ block, to }) => may("ledger") ? /* @__PURE__ */ a("a", { href: to, children: t.block(block) }) : /* @__PURE__ */ a($, { children: t.block(block) });

// src/drafts.ts
var drafts = y2(/* @__PURE__ */ new Map());
var draftOf = (key5) => drafts.value.get(key5)?.value;
var keepDraft = (key5, draft) => {
  const all2 = new Map(drafts.value);
  if (draft) all2.set(key5, draft);
  else all2.delete(key5);
  drafts.value = all2;
};
var hasTypedIn = (address) => [...drafts.value].some(([key5, { isChanged: isChanged2 }]) => isChanged2 && key5.startsWith(`${address}/`));
var moveDrafts = (from, to) => {
  for (const [key5, draft] of drafts.value) {
    const moved = to + key5.slice(from.length);
    if (!key5.startsWith(`${from}/`) || drafts.value.has(moved)) continue;
    keepDraft(moved, draft);
    keepDraft(key5, null);
  }
};
var useDraft = (key5, empty) => [
  draftOf(key5) ?? empty,
  (value) => keepDraft(key5, value.length > 0 ? { value, isChanged: true } : null)
];
addEventListener("beforeunload", (event) => {
  if ([...drafts.value.values()].some(({ isChanged: isChanged2 }) => isChanged2)) event.preventDefault();
});

// src/screens/note.tsx
var MOST_BYTES = 1024;
var isNote = (line2) => line2.op === "note";
var isAbout = (note, line2) => isNote(note) && !isNote(line2) && !!note.change && note.change === line2.change;
var OneNote = ({ line: line2 }) => /* @__PURE__ */ a("p", { class: "note", children: [
  /* @__PURE__ */ a(What, { line: line2 }),
  /* @__PURE__ */ a("br", {}),
  /* @__PURE__ */ a("small", { children: [
    /* @__PURE__ */ a("a", { href: link("ledger", "transaction", line2.txid), children: /* @__PURE__ */ a(Moment, { of: line2.time }) }),
    /* @__PURE__ */ a(By, { line: line2 })
  ] })
] });
var NewNote = ({ bucket, path: path2, changes, done }) => {
  const [text2, setText] = useDraft(`${fileUrl(bucket, path2)}/note`, "");
  const [txid, setTxid] = useDraft(`${fileUrl(bucket, path2)}/note-about`, "");
  const { busy, failure, run } = useWork();
  const type = (typed) => {
    if (!typed) setTxid("");
    else if (!text2) setTxid(changes[0]?.txid ?? "");
    setText(typed);
  };
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      await post(routeOf(bucket, "notes", path2), { text: text2.trim(), txid: txid || void 0 });
      type("");
      done();
    });
  };
  const key5 = (event) => {
    if (text2 && event.key === "Escape") event.stopPropagation();
  };
  const isTooLong = new TextEncoder().encode(text2.trim()).length > MOST_BYTES;
  return /* @__PURE__ */ a("form", { onSubmit: send2, onKeyDown: key5, autocomplete: "off", children: [
    /* @__PURE__ */ a("label", { children: [
      t.notes.field,
      /* @__PURE__ */ a("input", { value: text2, readOnly: busy, onInput: (event) => type(event.currentTarget.value) })
    ] }),
    text2 && /* @__PURE__ */ a($, { children: [
      changes.length > 1 && /* @__PURE__ */ a("label", { children: [
        t.notes.about,
        /* @__PURE__ */ a("select", { value: txid, onChange: (event) => setTxid(event.currentTarget.value), children: changes.map((line2) => /* @__PURE__ */ a("option", { value: line2.txid, children: [
          local(line2.time),
          ": ",
          verb(line2)
        ] }, line2.txid)) })
      ] }),
      /* @__PURE__ */ a("p", { role: "status", children: isTooLong ? /* @__PURE__ */ a(Mark, { state: "bad", children: t.notes.tooLong }) : /* @__PURE__ */ a("small", { children: t.notes.isFinal }) }),
      /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
      /* @__PURE__ */ a("button", { type: "submit", disabled: busy || isTooLong || !text2.trim(), children: t.notes.add })
    ] })
  ] });
};

// src/screens/activity-rows.tsx
var ROWS2 = 100;
var MAX_NOTES = 3;
var above = (it) => `${it}`.replace(/[^/]*$/, "");
var crosses = (folder, { op, path: path2, from }) => {
  const isInside = (it) => `${it}/`.startsWith(`${decode(folder)}/`);
  if (!folder || op !== "rename" || isInside(path2) && isInside(from)) return false;
  return isInside(path2) || isInside(from) || above(path2) !== above(from);
};
var Clock = ({ line: line2 }) => /* @__PURE__ */ a("time", { dateTime: line2.time, title: exact(line2.time), children: clock(line2.time) });
var peopleIn = ({ by = [] }) => {
  const people = new Set(by.map((actor) => personOf(actor, t.who)));
  return safe([...people].join(", ") || words.activity.somebody);
};
var Foreign = ({ line: line2 }) => line2.cause === "foreign" ? /* @__PURE__ */ a($, { children: [
  " (",
  t.causeForeign,
  ")"
] }) : null;
var Folded = ({ summary, items, row }) => {
  const [most, setMost] = s(0);
  return /* @__PURE__ */ a("details", { onToggle: (event) => setMost(event.currentTarget.open ? ROWS2 : 0), children: [
    /* @__PURE__ */ a("summary", { children: summary }),
    most > 0 && /* @__PURE__ */ a("ol", { children: items.slice(0, most).map(row) }),
    most > 0 && items.length > most && /* @__PURE__ */ a("button", { type: "button", onClick: () => setMost(most + ROWS2), children: t.past.older })
  ] });
};
var transaction = ({ line: line2 }) => /* @__PURE__ */ a("li", { children: [
  /* @__PURE__ */ a(Clock, { line: line2 }),
  /* @__PURE__ */ a("div", { children: [
    safe(line2.path ?? ""),
    " ",
    /* @__PURE__ */ a(What, { line: line2 }),
    /* @__PURE__ */ a(By, { line: line2 })
  ] })
] }, line2.txid);
var UndoFromHere = ({ place, stories }) => {
  const { bucket, folder, mayUndo, lastCrossing } = place;
  const lines2 = stories.map((story) => oldestOf(story).line);
  const first = lines2.reduce((one, other) => (other.index ?? Infinity) <= (one.index ?? Infinity) ? other : one);
  if (!mayUndo || stories.some(({ kind, main }) => kind === "moved" && crosses(folder, main.line))) return null;
  const undo = () => {
    const next = link("activity", bucket, folder);
    const undoes = lastCrossing >= (first.index ?? Infinity) ? "edits" : "all";
    wanted.value = { bucket, path: folder, at: `${first.txid}^`, time: first.time, isFolder: true, next, undoes };
  };
  const label = t.past.ofVersion(words.activity.undo, local(first.time));
  return /* @__PURE__ */ a("button", { type: "button", class: "plain", "aria-label": label, onClick: undo, children: words.activity.undo });
};
var Name = ({ bucket, story: { kind, main } }) => {
  const { line: line2 } = main;
  const named2 = kind === "trashed" ? { path: line2.from ?? null, path_b64: line2.from_b64 ?? null } : line2;
  const isFolder = ["mkdir", "rmdir"].includes(line2.op) || kind === "trashed" && line2.event?.document === null;
  const isGone = kind === "trashed" || kind === "deleted";
  let screen = isFolder ? "folders" : "file";
  if (isGone) screen = isFolder ? "deleted" : "deleted-file";
  return /* @__PURE__ */ a("a", { href: link(screen, bucket, pathOf(named2)), children: safe(`${named2.path}${isFolder ? "/" : ""}`) });
};
var sentence = ({ kind, main }, object) => {
  const [before, after] = words.activity.did[kind === "other" || kind === "temporary" ? "saved" : kind];
  return /* @__PURE__ */ a($, { children: [
    peopleIn(main.line),
    " ",
    before,
    " ",
    object,
    " ",
    after
  ] });
};
var Told = ({ bucket, story }) => {
  const { kind } = story;
  const { line: line2 } = story.main;
  if (kind === "other" || kind === "temporary") {
    return /* @__PURE__ */ a($, { children: [
      line2.path && /* @__PURE__ */ a(Name, { bucket, story }),
      " ",
      /* @__PURE__ */ a(What, { line: line2 }),
      /* @__PURE__ */ a(By, { line: line2 })
    ] });
  }
  const object = /* @__PURE__ */ a($, { children: [
    kind === "moved" && `${safe(line2.from ?? "")} ${words.activity.movedTo} `,
    /* @__PURE__ */ a(Name, { bucket, story })
  ] });
  return /* @__PURE__ */ a($, { children: [
    sentence(story, object),
    /* @__PURE__ */ a(Foreign, { line: line2 })
  ] });
};
var notesOf = (stories) => {
  const notes = stories.flatMap(({ changes }) => changes.flatMap((change) => change.notes));
  return [...new Map(notes.map((note) => [note.txid, note])).values()];
};
var OneStory = ({ place, story }) => {
  const { changes } = story;
  return /* @__PURE__ */ a("li", { children: [
    /* @__PURE__ */ a(Clock, { line: story.main.line }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a(Told, { bucket: place.bucket, story }),
      notesOf([story]).map((note) => /* @__PURE__ */ a(OneNote, { line: note }, note.txid)),
      changes.length > 1 && /* @__PURE__ */ a(Folded, { summary: words.activity.steps(number(changes.length)), items: changes, row: transaction })
    ] }),
    story.kind !== "other" && /* @__PURE__ */ a(UndoFromHere, { place, stories: [story] })
  ] });
};
var Burst = ({ place, stories, newest: newest2 }) => {
  const { line: line2 } = newest2.main;
  const counts = /* @__PURE__ */ new Map();
  for (const { kind } of stories) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  const parts = Object.entries(words.activity.counted).filter(([kind]) => counts.has(kind)).map(([kind, label]) => `${number(counts.get(kind) ?? 0)} ${label}`);
  const count = number(stories.length);
  const hasFolders = stories.some(({ main }) => (main.line.event?.document ?? null) === null);
  const summary = /* @__PURE__ */ a($, { children: [
    counts.size === 1 ? sentence(newest2, (hasFolders ? words.activity.filesAndFolders : words.activity.files)(count)) : words.activity.burst(peopleIn(line2), count, parts.join(", ")),
    /* @__PURE__ */ a(Foreign, { line: line2 })
  ] });
  const row = (story) => /* @__PURE__ */ a(OneStory, { place, story }, story.main.line.txid);
  const notes = notesOf(stories).slice(0, MAX_NOTES);
  return /* @__PURE__ */ a("li", { children: [
    /* @__PURE__ */ a(Clock, { line: line2 }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a(Folded, { summary, items: stories, row }),
      notes.map((note) => /* @__PURE__ */ a(OneNote, { line: note }, note.txid))
    ] }),
    /* @__PURE__ */ a(UndoFromHere, { place, stories })
  ] });
};
var isFolded = (story) => story.kind === "temporary" && notesOf([story]).length === 0;
var rowsOf = (place, stories) => {
  const rows = [];
  for (const run of burstsOf(stories.filter((story) => !isFolded(story)))) {
    const [newest2] = run;
    const key5 = run.at(-1)?.main.line.txid;
    if (newest2 && run.length > 1) rows.push(/* @__PURE__ */ a(Burst, { place, stories: run, newest: newest2 }, key5));
    else if (newest2) rows.push(/* @__PURE__ */ a(OneStory, { place, story: newest2 }, key5));
  }
  const temporary = stories.filter(isFolded).flatMap(({ changes }) => changes);
  if (temporary.length > 0) {
    const summary = words.activity.temporary(temporary.length, number(temporary.length));
    rows.push(
      /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a("div", { children: /* @__PURE__ */ a(Folded, { summary, items: temporary, row: transaction }) }) }, "temporary")
    );
  }
  return rows;
};

// src/dav.ts
var kinds = { 404: "file-missing", 405: "file-exists", 412: "file-exists", 423: "busy", 507: "no-space" };
var entriesOf = async (bucket, path2, query = "") => (await ask(`/v1/buckets/${bucket}/entries/${path2}${query}`)).entries;
var makeFolder = async (bucket, path2) => {
  await request(`/dav/${bucket}/${path2}`, { method: "MKCOL", kinds });
};
var makeFolders = async (bucket, path2) => {
  let made = "";
  for (const name of path2.split("/")) {
    made = join(made, name);
    try {
      await makeFolder(bucket, made);
    } catch (error) {
      if (failureOf(error).kind !== "file-exists") throw error;
      const [first] = await entriesOf(bucket, made, "?n=1");
      if (first && decode(pathOf(first)) === decode(made)) throw error;
    }
  }
};

// src/screens/as-it-was.tsx
var forField = (time) => new Date(time ?? Date.now()).toLocaleString("sv").replace(" ", "T").slice(0, 16);
var AsItWas = ({ bucket, folder, label, time }) => {
  const [first, setFirst] = s(null);
  const [read, setRead] = s(0);
  const show = async (field) => {
    const at = `${new Date(field("time")).toISOString().slice(0, 16)}Z`;
    await momentOf(bucket, at, setRead).finally(() => setRead(0));
    location.hash = pastLink(bucket, at, folder);
  };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("button", { type: "button", onClick: () => setFirst(forField(time)), children: label }),
    first && /* @__PURE__ */ a(Ask, { title: t.past.asItWas, action: t.past.show, send: show, close: () => setFirst(null), children: [
      /* @__PURE__ */ a("p", { children: t.past.asItWasText }),
      /* @__PURE__ */ a("label", { children: [
        t.past.dateAndTime,
        /* @__PURE__ */ a("input", { type: "datetime-local", name: "time", defaultValue: first, max: "9998-12-31T23:59", required: true })
      ] }),
      read > 0 && /* @__PURE__ */ a(Mark, { state: "busy", children: t.past.reading(number(read)) })
    ] })
  ] });
};

// src/screens/own-key.tsx
var OwnKey = ({ vkey }) => {
  const [isOpen, setOpen] = s(false);
  const load4 = async () => isOpen ? (await import("./proof.js")).fingerprintOf(vkey) : "";
  const { data, failure } = useData(load4, [vkey, isOpen], false);
  return /* @__PURE__ */ a("details", { onToggle: (event) => setOpen(event.currentTarget.open), children: [
    /* @__PURE__ */ a("summary", { children: t.ownKey }),
    /* @__PURE__ */ a("p", { children: t.ownKeyText }),
    /* @__PURE__ */ a("p", { children: [
      t.checker.fingerprint,
      " ",
      /* @__PURE__ */ a("b", { children: data })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a(Command, { text: vkey })
  ] });
};

// src/texts/de-package.ts
var de = {
  drop: "Um ein Beweispaket zu prüfen, legen Sie sein Zip-Archiv und den Schlüssel des Besitzers ab.",
  choose: "Oder legen Sie den Ordner eines Beweispakets unten ab, oder wählen Sie ihn aus. Ihr Browser nennt das vielleicht Hochladen, aber nichts wird gesendet:",
  unpack: "Ist es ein Beweispaket? Dann ist sein Zip-Archiv unvollständig, oder es ist entpackt: Geben Sie den ganzen Ordner in das zweite Feld.",
  unsupported: "Dieses Archiv ist verschlüsselt oder so komprimiert, dass ein Browser es nicht lesen kann. Entpacken Sie es, etwa mit 7-Zip, und wählen Sie den Ordner.",
  stages: {
    list: "Die Dateien werden gesucht",
    log: "Die Signaturen im Protokoll werden geprüft",
    tables: "Die Tabellen werden mit dem Protokoll verglichen",
    files: "Die Dateien werden verglichen",
    times: "Die Zeugen werden geprüft"
  },
  nameless: "Ein leerer Ordner",
  noPackage: "Das ist kein Paket. Wählen Sie den Ordner mit bagit.txt.",
  unreadable: "Eine Datei des Pakets kann nicht gelesen werden, deshalb gibt es kein Ergebnis. Beginnen Sie neu. Unter Windows hilft vielleicht ein kürzerer Pfad.",
  invalid: "Dieses Paket ist nicht gültig",
  nothingConfirmed: "Nichts darin ist bestätigt: weder der Unterzeichner noch die Dateien, die hier nicht stehen.",
  unusedKey: (name) => `Dieses Ergebnis beruht nicht auf dem Schlüssel in ${name}. Wenn Sie ihn meinten, beginnen Sie neu und geben Sie nur ihn an`,
  row: (table, row) => `Zeile ${row} von ${table}`,
  why: {
    "line-ends": (name) => `${name} hat nur andere Zeilenenden, wie nach git oder einer Übertragung im Textmodus.`,
    ambiguous: (name) => `${name} ist doppelt vorhanden, oder Programme würden es verschieden entpacken.`,
    encoding: (name) => `${name} hat einen Namen in einer Codepage, der nicht genau einen signierten Namen ergibt.`,
    stray: () => "Das Archiv hat Bytes außerhalb seiner Dateien, also können Programme es verschieden entpacken.",
    missing: (name) => `${name} fehlt.`,
    added: (name) => `${name} gehört nicht zum Paket.`,
    changed: (name) => `${name} ist nicht das, was signiert wurde: Der Inhalt ist ein anderer.`,
    malformed: (name) => `${name} ist abgeschnitten, wurde verändert oder braucht ein neueres Prüfprogramm.`,
    notInLog: (name) => `${name} stammt nicht aus dem Protokoll, das signiert wurde.`,
    untrue: (name) => `${name} sagt nicht, was das Protokoll sagt.`,
    badTime: (name) => `Was ein Zeuge in ${name} über die Zeit sagt, ist falsch.`,
    badSignature: (name) => `Eine Signatur in ${name} passt nicht zu dem Schlüssel, den Sie angegeben haben.`
  },
  notCovered: (count) => `Systemdateien, die diese Prüfung nicht erfasst: ${count}`,
  files: (count) => count === 1 ? "1 Datei" : `${count.toLocaleString("de")} Dateien`,
  untrusted: "Die Teile dieses Pakets passen zusammen, aber jeder kann es erstellt haben",
  claims: (name, files) => `Es enthält angeblich ${files} des Ordners ${name}.`,
  exactly: (name, change, files) => `Das ist genau der Ordner ${name} nach Änderung ${change}, mit ${files}. Keine frühere Änderung fehlt.`,
  recorded: (name, files) => `Das Paket enthält ${files}, genau wie im Ordner ${name} aufgezeichnet`,
  asSigned: (name, files) => `Das Paket enthält ${files}, wie vom Absender für den Ordner ${name} signiert`,
  tables: "files.csv und audit.csv sagen, was das Protokoll sagt",
  tablesWithMoves: "files.csv und audit.csv sagen, was das Protokoll sagt und was der Absender über Verschiebungen angibt",
  unmet: "Die Teile dieses Pakets passen zusammen, aber es fehlen Signaturen, die Ihre Richtlinie verlangt",
  partial: "In diesem Paket fehlen Dateien. Die Ausnahmen nennen sie",
  hash: "Hash des Pakets:",
  member: (name, address) => `Mitglied ${name} (${address})`,
  signers: (authors, exporter) => `Aufgezeichnet von ${authors}; exportiert von ${exporter}`,
  unlogged: "Das geprüfte Protokoll hat den Verlauf, aber nicht diesen Export: Nur der Absender hat signiert, wo er endet",
  exceptionsTitle: "Ausnahmen",
  none: "Keine.",
  more: (count) => `und ${count} weitere`,
  exceptions: {
    "old-format": "Ein älteres wizefs hat dieses Paket erstellt, deshalb nennt es weder einen gewählten Zeitpunkt noch spätere Änderungen oder bekannte Abweichungen",
    "earlier-moment": "Das ist der Ordner zu einem früheren Zeitpunkt, also vielleicht nicht sein heutiger Stand",
    "later-changes": "Änderungen nach diesem Zeitpunkt, die das Paket nicht zeigt",
    "changed-later": "Dateien, die später geändert, verschoben oder gelöscht wurden",
    "later-notes": "Notizen nach diesem Zeitpunkt, die das Paket nicht zeigt",
    deleted: "Der Ordner wurde vor dem Export gelöscht",
    namesakes: "Andere Ordner mit demselben Namen, die das Paket nicht zeigt",
    "other-path": "Beim Export hatte eine andere Datei oder ein anderer Ordner diesen Pfad",
    "second-history": "Ein Gegenzeichner, eine Hauptkette oder eine Sicherung hat einen anderen Verlauf dieses Protokolls gesehen",
    differs: "Pfade, die beim Export beschädigt oder außerhalb von wizefs geändert waren",
    "not-compared": "Der exportierende Computer konnte den Ordner nicht mit dem Verlauf vergleichen, also können neue Änderungen fehlen",
    "not-final": "Änderungen und Notizen, die noch nicht endgültig waren und fehlen",
    part: "Das ist ein Teil des Ordners, und nur der Absender sagt, dass er vollständig ist",
    "history-begins": "Zeitpunkte, an denen der Verlauf dieses Teils beginnt oder wieder einsetzt. Was unter einem anderen Pfad oder mit Vorgängern geschah, fehlt",
    "around-part": "Weitere Änderungen und Notizen zu den Pfaden dieses Teils oder zu Ordnern darüber, die das Paket nicht zeigt",
    moves: "Verschiebungen in diesen Teil oder aus ihm heraus, die nur der Absender angibt",
    "moved-in": "Dateien, die in diesen Teil verschoben wurden. Nur der Absender sagt, was für sie aufgezeichnet wurde",
    exclusions: "Muster für Pfade, die ausgeschlossen sind oder waren. Ihre Inhalte werden weder aufbewahrt noch geprüft",
    excluded: "Dateien, die fehlen, weil sie ausgeschlossen sind",
    trashed: "Dateien, die fehlen, weil sie im Papierkorb sind",
    damaged: "Dateien, die fehlen, weil sie beschädigt sind",
    "not-kept": "Dateien, die fehlen, weil ihr Inhalt nicht verfügbar ist",
    unprovable: "Dateien, die fehlen, weil eine Änderung in ihrem Verlauf gelöscht ist",
    "left-out": "Dateien, die ohne Begründung fehlen",
    unlisted: "Dateien, die der Verlauf hat, die aber im Paket fehlen",
    withheld: "Gelöschte oder zurückgehaltene Änderungen",
    gaps: "Pfade mit einer früheren Änderung, die gelöscht ist oder nicht gezeigt wird",
    "withheld-notes": "Gelöschte oder zurückgehaltene Notizen",
    erasures: "Der Ordner hat gelöschte Änderungen oder Notizen, die diese Dateien betreffen können",
    foreign: "Dateien von außerhalb von wizefs, für die niemand einsteht",
    accepted: "Dateien von außerhalb von wizefs, die der Besitzer bestätigt hat",
    recovered: "Dateien, die nach einem Absturz gefunden wurden",
    "outside-changes": "Weitere Änderungen, die von außerhalb von wizefs kamen oder nach einem Absturz gefunden wurden",
    unfinished: "Dateien, die gerade geschrieben wurden und unvollständig sein können",
    "not-snapshot": "Das ist kein Snapshot, also können geöffnete Dateien inkonsistent sein",
    encrypted: "Der Ordner ist verschlüsselt, also sind die Namen der Dateien nur Angaben des Besitzers",
    "no-author": "Änderungen und Notizen ohne aufgezeichneten Benutzer",
    unconfirmed: "Einträge, deren Zeit nur die Uhr des Besitzers angibt",
    "confirmed-late": "Einträge, die mehr als einen Tag nach dem Datum des Besitzers bestätigt wurden",
    "dated-ahead": "Einträge, die mehr als einen Tag vor dem Datum des Besitzers bestätigt wurden",
    backwards: "Einträge, die früher datiert sind als die vorige Änderung"
  },
  ownersClock: (created, changed, exported) => `Nach der Uhr des Besitzers: angelegt ${created}, letzte gezeigte Änderung ${changed}, exportiert ${exported}`,
  witness: (name, by) => `Was der Besitzer in den Tabellen „${name}“ nennt, ist ${by}`,
  fromOwner: "dessen Schlüssel mit dem Schlüssel des Besitzers kam",
  uncheckedDates: (name) => `Einige Zeiten von ${name} in den Tabellen sind ungeprüft, weil Sie deren Schlüssel nicht angegeben haben`,
  unchecked: (name, count, all2) => `Verlassen Sie sich nicht auf die Zeiten des Zeugen „${name}“ in den Tabellen. Ungeprüfte Aussagen: ${count} von ${all2}`,
  sealed: (time, by) => `Das Paket selbst existierte spätestens ${time}, sagt ${by}`,
  checked: (time) => `Geprüft am ${time}, nach der Uhr dieses Computers`,
  print: "Ergebnis drucken",
  notShown: "Was das nicht zeigt",
  limits: [
    "Dass sich der Ordner seit dem Export nicht geändert hat, oder dass die Ausnahmen vollständig sind, wenn der Besitzer wizefs verändert hat.",
    "Dass die Inhalte wahr sind oder wer sie geschrieben hat. Benutzer, Programme und Notizen sind Angaben des Computers des Besitzers.",
    "Dass der Besitzer kein zweites Protokoll hat. Dagegen spricht nur ein Zeuge in Ihrer Richtlinie oder ein Prüfpunkt, den Sie aufbewahrt haben.",
    "Dass report.html und bag-info.txt wahr sind. Das sind Texte des Absenders, und nur ihre Hashes wurden verglichen."
  ],
  hiddenLinks: "Dass nichts neben diesen Dateien liegt. Ein Browser verbirgt Verknüpfungen und manche ungewöhnlichen Namen vor dieser Seite; wizefs verify sieht sie."
};

// src/texts/de-warnings.ts
var de_warnings_exports = {};
__export(de_warnings_exports, {
  warnings: () => warnings
});
var warnings = {
  other: "wizefs hat eine Warnung gesendet.",
  more: "Weitere Warnungen: {count}",
  "not-final": "Die Änderung ist angenommen, aber noch nicht endgültig.",
  behind: "Die neuesten Änderungen sind noch nicht aufgezeichnet.",
  "short-passphrase": "Die Passphrase ist kurz. Wählen Sie mindestens 12 Zeichen, etwa mehrere Wörter.",
  "repetitive-passphrase": "Die Passphrase wiederholt wenige Zeichen. Wählen Sie mehrere Wörter.",
  "former-content-saved": "Der frühere Inhalt von {path} kam von außerhalb von wizefs und liegt jetzt in {folder}.",
  "former-content-unversioned": "Der frühere Inhalt von {path} ist endgültig weg, weil der Ordner keine Versionen davon aufbewahrt.",
  "former-content-gone": "Der frühere Inhalt von {path} ist endgültig weg, weil keine Version aufbewahrt war.",
  "content-not-kept": "{path} ist aufgezeichnet, aber der Inhalt wird nicht als Version aufbewahrt.",
  "accepted-with-damage": "{path} ist übernommen, war aber beschädigt.",
  "versions-missing": "Einige Versionen von {bucket} werden nicht aufbewahrt.",
  "versions-dropped": "Alte Versionen von {bucket} wurden verworfen, um Platz zu schaffen.",
  "versions-damaged": "Einige Versionen sind beschädigt oder fehlen.",
  "hold-without-versions": "Dieser Computer bewahrt keine Versionen von {bucket} auf, also schützt die Sperre keine.",
  "hold-nearly-full": "Der Platz für Versionen von {bucket} ist fast voll, und eine Sperre verwirft nichts. Erlauben Sie mehr Platz.",
  "files-excluded": "Aufgezeichnete Dateien, deren Änderungen ab jetzt weder Versionen noch eine Sicherung bekommen: {count}. Ihre früheren Versionen bleiben.",
  "replaced-bytes-saved": "Die ersetzten Daten liegen in {folder}.",
  "foreign-file-stays": "{path} bleibt, wie es ist, weil es Daten von außerhalb von wizefs enthält.",
  "not-recording": "{bucket} wird nicht aufgezeichnet.",
  "still-written": "{path} wird noch geschrieben, also ist der Inhalt nicht endgültig.",
  "still-hashed": "Von {path} ist bisher nur die Größe aufgezeichnet.",
  "snapshot-incomplete": "Der Snapshot von {bucket} ist unvollständig.",
  "mount-bypassed": "Diese Programme waren schon vorher in {folder}, daher werden ihre Änderungen nicht aufgezeichnet. Starten Sie sie neu.",
  "root-kept-out": "Das Konto root kann {folder} jetzt nicht lesen, daher fehlt der Ordner in einer Sicherung des ganzen Computers. Um das zu ändern, fügen Sie die Zeile user_allow_other zu /etc/fuse.conf hinzu, und starten Sie wizefs neu.",
  "own-path-not-recorded": "Arbeit direkt in {folder} bekommt weder Versionen noch eine Sicherung.",
  "clock-went-back": "Die Uhr wurde von {time_from} auf {time_to} zurückgestellt, daher kann diese Zeit einen anderen Moment meinen.",
  "dated-by-author": "Nur die Uhr des Urhebers datiert die letzte Änderung. Die Abstimmenden haben sie am {time} signiert.",
  "earlier-snapshot": "Zu dieser Zeit wurden Dateien geändert, daher ist dies der Snapshot von {time}.",
  "not-a-snapshot": "Dies ist kein Snapshot, daher passen geöffnete Dateien vielleicht nicht zusammen.",
  "between-snapshots": "Dies ist kein Snapshot, daher passen geöffnete Dateien vielleicht nicht zusammen.",
  "snapshot-lacks-saves": "Dem Snapshot fehlen die letzten Stände dieser Dateien.",
  "changes-erased": "Änderungen wurden gelöscht, daher können Dateien fehlen, die der Ordner damals hatte.",
  "newest-not-final": "Die neuesten Änderungen sind hier gespeichert und noch nicht endgültig.",
  "other-entry-then": "Unter diesem Pfad lag damals etwas anderes. Das heutige hieß {path}.",
  "former-name": "Es hieß damals {path}.",
  "content-before-writing": "{path} wurde damals gerade geschrieben, daher ist dies der Inhalt davor.",
  "content-unfinished": "{path} wurde damals gerade geschrieben, daher kann dieser Inhalt unfertig sein.",
  "version-foreign": "Diese Version von {path} kam von außerhalb von wizefs.",
  "metadata-inexact": "Diese Einträge haben nicht alle Besitzer, Rechte oder Zeiten zurückbekommen.",
  "metadata-not-kept": "Zeiten und erweiterte Attribute können abweichen, weil der Platz für Versionen damals voll war.",
  "restored-foreign": "Diese Inhalte kamen von außerhalb von wizefs oder waren beschädigt, daher bürgt niemand für sie.",
  "restored-while-written": "Diese Dateien wurden damals gerade geschrieben, daher kann ihr Inhalt älter oder unfertig sein.",
  "journal-differs": "Eine Datenbank kann ohne ihr Journal vom selben Moment defekt sein. Stellen Sie ihren ganzen Ordner wieder her, bevor Sie sie öffnen.",
  "later-access-undone": "Spätere Änderungen von Besitzern oder Rechten werden rückgängig gemacht.",
  "changed-since": "Diese werden nicht wiederhergestellt, weil sie seitdem geändert wurden.",
  "restored-beside": "Diese kommen unter neuem Namen zurück, weil der alte vergeben ist.",
  "bytes-given-up": "Dateien, deren jetziger Inhalt endgültig aufgegeben wird, weil er nicht aufbewahrt ist: {count}",
  "undo-inexact": "Pfade, die sich wegen Änderungen außerhalb von wizefs nicht genau rückgängig machen lassen: {count}",
  "newer-left": "Neuere Dateien und Ordner, die bleiben: {count}",
  "excluded-left": "Ausgeschlossene Pfade, die unverändert bleiben: {count}",
  "special-left": "Pipes, Sockets und Geräte, die bleiben: {count}",
  "stays-for-repair": "Versionen, die bleiben, weil auch {path} ihren Inhalt hat oder für eine Reparatur braucht: {count}",
  "saves-not-recorded": "Die neuesten Stände sind noch nicht aufgezeichnet, daher bleiben ihre Versionen.",
  "stays-in-trash": "Inhalte bleiben im Papierkorb oder in Sicherungsdateien. Löschen Sie diese, und wiederholen Sie den Vorgang.",
  "stays-in-deleted-folder": "Versionen eines gelöschten Ordners gleichen Namens bleiben. Benennen Sie den jetzigen Ordner kurz um, und wiederholen Sie den Vorgang.",
  "stays-in-deleted-bucket": "Ein entfernter Ordner {bucket} wird noch mit seinen Dateien aufbewahrt. Löschen Sie ihn unter Entfernte Ordner.",
  "stays-in-moved-file": "Versionen verschobener Dateien bleiben, etwa die von {path}.",
  "stays-in-other-file": "Der Inhalt bleibt, weil auch {path} ihn hat.",
  "stays-in-frozen-copy": "Diese Kopie von {bucket} folgt nicht mehr dem Original und behält entfernte Dateien, bis Sie sie löschen.",
  "stays-on-machines": "Jeder Computer hat eigene Versionen. Löschen Sie sie auch auf diesen.",
  "backup-lacks-change": "Der Sicherung fehlt diese Änderung. Eine Wiederherstellung daraus würde sie rückgängig machen.",
  "backup-lacks-log": "Der Sicherung fehlt das Ende des Protokolls. Ein wiederhergestelltes Protokoll schiene dem zu widersprechen.",
  "backup-keeps-bucket": "Die Sicherung behält {bucket} noch {days} Tage.",
  "store-absent": "Die Sicherung {store} ist nicht angeschlossen und wurde ausgelassen.",
  "old-passphrase-opens-backup": "Die alte Passphrase öffnet die Sicherung vielleicht noch.",
  "passphrase-not-tested": "{bucket} ist verschlüsselt. Sie brauchen auch die Passphrase oder den Wiederherstellungsschlüssel, was hier nicht geprüft wurde.",
  "store-away": "Eine Sicherung ist nicht angeschlossen und hat vielleicht noch, was hier gelöscht ist. Sie folgt {days} Tage nach ihrer Rückkehr.",
  "store-keeps-erased": "Die Sicherung hat vielleicht noch, was hier gelöscht ist.",
  "store-hides-deleted": "Der S3-Bucket ist versioniert. Der Anbieter behält Gelöschtes, bis eine Lifecycle-Regel es entfernt.",
  "store-refuses-deletion": "Die Sicherung verweigert das Löschen, daher bleiben gelöschte Daten dort.",
  "store-full": "Die Sicherung ist voll.",
  "store-unconditional": "Dieser Dienst lässt Überschreiben zu. Zwei Computer, die gleichzeitig schreiben, bemerken das vielleicht nicht.",
  "recovery-beside-backup": "Die Wiederherstellungsdatei {path} liegt auf demselben Datenträger wie die Sicherung {folder}. Wer ihn findet, kann alle Ihre Dateien lesen.",
  "store-on-same-disk": "Die Sicherung liegt auf derselben Festplatte wie Ihre Dateien, im Arbeitsspeicher oder in einem Container. Sie ginge mit ihnen verloren.",
  "backup-needs-current": "{bucket} bewahrt die aktuellen Versionen weiter auf, weil die Sicherung sie braucht.",
  "store-moved": "Frühere Wiederherstellungsdateien nennen die alte Adresse der Sicherung.",
  "store-copy-lacks": "Dieser Kopie der Sicherung fehlen {bytes} an Versionen und gelöschten Dateien, die nicht auf diesem Computer sind.",
  "store-of-other-root": "Wiederholen Sie alle Sperren, Löschungen und entzogenen Tokens, die nur der andere Computer hatte.",
  "ledger-uploaded-again": "Das Protokoll wird neu hochgeladen.",
  "store-has-unused-objects": "Unbenutzte Objekte in der Sicherung können gelöschte Daten enthalten. Sie bleiben {days} Tage.",
  "store-not-taken-over": "Die Sicherung ist noch nicht übernommen.",
  "store-not-pruned": "{store} ist nicht angeschlossen. Wiederholen Sie dies, wenn sie zurück ist.",
  "unnamed-objects-stay": "Unbenutzte Objekte bleiben in der Sicherung und können Inhalte dieses Ordners haben.",
  "unnamed-objects-expire": "Die Sicherung benutzt diese Objekte nicht, daher werden sie in {days} Tagen gelöscht.",
  "versions-only-in-store": "{bytes} an Versionen liegen jetzt nur noch in dieser Sicherung.",
  "versions-overfull": "{bucket} hat mehr Versionen als Platz. Die ältesten werden verworfen, wenn ihre Tage um sind.",
  "differs-from-ledger": "{path} weicht von der Aufzeichnung ab. Der Nachweis zeigt nur den aufgezeichneten Inhalt.",
  "proof-shows-former-path": "Wer diesen Nachweis bekommt, sieht den Pfad, unter dem die Datei gespeichert wurde: {path}",
  "witness-missing": "Der Zeuge {witness} fehlt in diesem Nachweis.",
  "witnesses-unreadable": "Kein Zeuge wird gefragt.",
  "no-witness-here": "Noch kein Zeuge bestätigt die Zeit dieses Nachweises, und dieser Computer fragt keinen.",
  "too-few-signatures": "Zu wenige Computer haben diesen Nachweis signiert. Erstellen Sie ihn neu, wenn die meisten erreichbar sind.",
  "proof-not-anchored": "Dieser Nachweis hat keinen Anker, daher lehnt ihn der Schlüssel der Hauptkette vielleicht ab.",
  "main-key-unconfirmed": "Dies ist der letzte bekannte Schlüssel der Hauptkette, die nicht antwortet.",
  "package-exception": "Das Paket nennt eine Ausnahme.",
  "package-differs": "Der Ordner weicht von seiner Aufzeichnung ab, etwa bei {path}. Das Paket enthält das Aufgezeichnete.",
  "package-not-from-home": "Dieser Ordner wird auf {home} geändert. Exportieren Sie ihn dort, um die neuesten Änderungen aufzunehmen.",
  "package-without-trash": "Die Inhalte des Papierkorbs fehlen.",
  "package-without-journal": "Neben dieser Datenbank liegt ein Journal. Exportieren Sie ihren Ordner, um alle Transaktionen aufzunehmen.",
  "package-not-stamped": "Kein Zeitstempeldienst hat das Paket selbst gestempelt.",
  "package-not-logged": "Die anderen Computer haben diesen Export nicht aufgezeichnet, daher signiert ihn dieser allein.",
  "package-undersigned": "Zu wenige Zeugen oder Computer haben dieses Paket signiert. Exportieren Sie es neu, wenn sie zurück sind.",
  "risk-accepted": "Dieser Schritt gibt etwas auf.",
  "hold-unknown": "Es ist unbekannt, ob ein anderer Computer eine Sperre gesetzt hat.",
  "blocks-given-up": "{machine} hatte endgültige Blöcke bis {highest}. Die nach {kept} werden aufgegeben.",
  "erased-versions-elsewhere": "{machine} kann gelöschte Versionen noch wiederherstellen. Löschen Sie sie auch dort.",
  "machine-not-asked": "{machine} konnte nicht nach alten Versionen gefragt werden, die nur dort liegen.",
  "reader-not-asked": "Dieser Computer darf nicht fragen, ob {machine} alle Dateien des privaten Ordners {bucket} hat.",
  "repair-after-recovery": "Hier fehlen Dateien. Reparieren Sie sie, wenn die anderen wieder beigetreten sind, bevor Sie etwas ändern.",
  "copies-incomplete": "Diesem Computer fehlen Dateien dieser Ordner. Lassen Sie die übrigen Computer wieder beitreten, bevor Sie sie übernehmen.",
  "no-home": "Kein Computer kann {bucket} jetzt ändern. Übernehmen Sie den Ordner auf einem der übrigen.",
  "no-copy": "{bucket} hat jetzt keine Kopie mehr.",
  "backup-left-behind": "Die Sicherung dieses Computers bekommt keine Änderungen mehr. Richten Sie auf einem der übrigen eine ein.",
  "last-versions-here": "Dieser Computer hat vielleicht die letzten Versionen des gelöschten Ordners {bucket}.",
  "returns-to-snapshot": "{bucket} kehrt zum letzten Snapshot zurück. Die Probleme von {machine} nennen die späteren Änderungen.",
  "home-lacks-file": "Auf {machine} fehlt {path}.",
  "address-silent": "{machine} antwortet gerade nicht unter {address}, aber die Adresse ist gespeichert.",
  "shard-still-listed": "Die Hauptkette führt diesen Shard noch.",
  "back-at-snapshot": "{bucket} steht wieder auf dem Snapshot von {time}. Spätere Änderungen dieser Dateien sind rückgängig gemacht und bleiben in ihren Versionen.",
  "not-in-snapshot": "Der Snapshot konnte einige Dateien nicht erfassen. Sie passen vielleicht nicht zu den anderen.",
  "no-recent-snapshot": "{bucket} hat hier keinen neuen Snapshot, daher passen geöffnete Dateien vielleicht nicht zusammen. Der letzte ist von {time}.",
  "rollback-advised": "Geöffnete Dateien von {bucket} passen vielleicht nicht zusammen. Stellen Sie den letzten Snapshot des Ordners wieder her.",
  "earlier-contents-saved": "Die Inhalte, die {bucket} vor den letzten Änderungen hatte, liegen in {folder}.",
  "changed-during-rescue": "Dateien von {bucket}, die inzwischen geändert wurden, liegen jetzt in {folder}.",
  "store-lacks-metadata": "Der Sicherung fehlen die Besitzer und Rechte von {bucket}.",
  "rights-inexact": "Einige Einträge haben nicht alle Besitzer oder Rechte zurückbekommen.",
  "already-foreign": "Einige Dateien waren schon außerhalb von wizefs geändert oder beschädigt.",
  "access-differs": "Besitzer oder Rechte dieser Einträge weichen vom letzten Snapshot ab.",
  "access-not-compared": "Besitzer und Rechte von {bucket} sind nicht mit der Sicherung verglichen.",
  "accounts-missing": "Einige Dateien gehören Konten, die es auf diesem Computer nicht gibt. Legen Sie sie mit ihren alten Nummern an.",
  "upload-incomplete": "Die letzte Sicherung war unvollständig.",
  "settings-invalid": "Die gesicherten Einstellungen sind ungültig, daher gelten die Vorgaben.",
  "folder-survived": "{bucket} benutzt wieder seinen erhaltenen Ordner {folder}.",
  "folder-not-used": "{folder} wird nicht für {bucket} benutzt. Arbeit dort wird weder aufgezeichnet noch gesichert.",
  "folder-moved": "Die Dateien von {bucket} liegen jetzt im Datenordner von wizefs.",
  "archive-missing": "{bucket} ist jetzt ein Ordner ohne Passphrase, weil der Sicherung das Archiv fehlt.",
  "newer-than-backup": "Änderungen in {bucket}, die der Sicherung fehlen: {count}",
  "removed-since-backup": "Diese wurden seit der Sicherung entfernt und sind noch als Versionen aufbewahrt.",
  "fewer-permissions": "{folder} hat weniger Rechte, weil ein Ordner darüber auf dem alten Computer privat war.",
  "disk-absent": "{bucket} lag auf einer Festplatte unter {folder}, die jetzt nicht angeschlossen ist.",
  "mountpoint-missing": "{bucket} war unter {folder} verbunden, was es hier nicht gibt.",
  "links-leave-trial": "Diese Verknüpfungen führen aus der Probe hinaus, vielleicht zu echten Dateien.",
  "recovery-file-outdated": "Ihre Wiederherstellungsdatei nennt eine andere Sicherung. Speichern Sie sie neu.",
  "store-continued": "Die Sicherung {name} wird fortgesetzt, wenn ihre Festplatte unter {store} ist und keine neueren Stände hat.",
  "store-needs-key": "Die Sicherung {name} braucht wieder ihren Zugangsschlüssel.",
  "store-unused": "{store} wird nicht benutzt, weil eine andere Sicherung mindestens so neu ist.",
  "store-may-be-newer": "{store} ist nicht benutzbar und vielleicht neuer.",
  "former-root-kept": "Das frühere Protokoll und die Schlüssel dieses Computers liegen in {folder}.",
  "tokens-work-again": "Diese Tokens gelten hier, auch wenn Sie eines nach der letzten Sicherung entzogen haben.",
  "excluded-not-backed-up": "Ausgeschlossene Dateien, die nicht in der Sicherung sind: {count}",
  "packs-unnamed": "Die letzte Sicherung wurde nicht fertig, oder diese Kopie davon ist unvollständig.",
  "not-backed-up-yet": "Dieser Computer wird noch nicht gesichert.",
  "waits-for-others": "Dieser Computer ändert nichts, bis er sein Protokoll mit den anderen verglichen hat.",
  "box-failed": "Ein Postfach ist zurzeit nicht nutzbar.",
  "left-out-of-message": "In dieser Nachricht fehlt etwas.",
  "site-without-index": "Die Website hat keine index.html, daher zeigt ihre Adresse keine Seite.",
  "site-lacks-private": "Diese Dateien werden nicht veröffentlicht, weil ihre Berechtigungen nicht allen das Lesen erlauben.",
  "site-loads-from-others": "Eine Website darf nur eigene Dateien laden, und diese lädt von anderen Servern.",
  "site-lacks-files": "Seiten laden Dateien, die der Website fehlen.",
  "site-for-subfolder": "Seiten laden Dateien, die der Website fehlen, als wäre sie für einen Unterordner gebaut.",
  "redirects-too-large": "_redirects wirkt nicht, weil die Datei größer als {bytes} ist.",
  "redirects-ignored": "Diese Zeilen von _redirects wirken nicht.",
  "site-too-large": "Niemand kann dieser Website folgen, weil sie größer als {bytes} ist.",
  "site-too-many-files": "Niemand kann dieser Website folgen, weil die Liste ihrer Dateien zu lang ist.",
  "receiver-on-other-chain": "{name} hat ein anderes Protokoll und kann dies weder sehen noch weitergeben, und Sie können es nicht zurückholen.",
  "old-key-valid": "Der alte Schlüssel gilt, bis die Änderung endgültig ist.",
  "old-key-spends": "Der alte Schlüssel kann auf der Hauptkette noch zahlen, bis zum nächsten Anker."
};

// src/texts/en-package.ts
var en = {
  drop: "To check an evidence package, drop its zip archive and the key of its owner.",
  choose: "Or drop the folder of an evidence package below, or choose it. Your browser may call that an upload, but nothing is sent:",
  unpack: "Is it an evidence package? Then its zip archive is incomplete, or it is unpacked: give its whole folder to the second field.",
  unsupported: "This archive is encrypted, or compressed in a way that a browser cannot read. Unpack it, for example with 7-Zip, and choose its folder.",
  stages: {
    list: "Looking for the files",
    log: "Checking the signatures in the ledger",
    tables: "Comparing the tables with the ledger",
    files: "Comparing the files",
    times: "Checking the witnesses"
  },
  nameless: "An empty folder",
  noPackage: "This is not a package. Choose the folder that has bagit.txt.",
  unreadable: "A file of the package cannot be read, so there is no verdict. Start over. On Windows, a shorter path may help.",
  invalid: "This package is not valid",
  nothingConfirmed: "Nothing in it is confirmed: neither its signer, nor the files that are not listed.",
  unusedKey: (name) => `This verdict does not rest on the key in ${name}. If you meant that one, start over and give no other`,
  row: (table, row) => `Row ${row} of ${table}`,
  why: {
    "line-ends": (name) => `${name} differs only in its line ends, as after git or a transfer in text mode.`,
    ambiguous: (name) => `${name} is there twice, or programs would unpack it differently.`,
    encoding: (name) => `${name} has a name in a code page that does not give exactly one signed name.`,
    stray: () => "The archive has bytes outside its members, so programs may unpack it differently.",
    missing: (name) => `${name} is missing.`,
    added: (name) => `${name} does not belong to the package.`,
    changed: (name) => `${name} is not what was signed: its content differs.`,
    malformed: (name) => `${name} is cut off, was changed, or needs a newer checker.`,
    notInLog: (name) => `${name} is not from the ledger that was signed.`,
    untrue: (name) => `${name} does not say what the ledger says.`,
    badTime: (name) => `What a witness says about the time in ${name} is wrong.`,
    badSignature: (name) => `A signature in ${name} is wrong for the key that you gave.`
  },
  notCovered: (count) => `System files that are not covered by this check: ${count}`,
  files: (count) => count === 1 ? "1 file" : `${count.toLocaleString("en")} files`,
  untrusted: "The parts of this package fit together, but anybody can have made it",
  claims: (name, files) => `It claims to have ${files} of the folder ${name}.`,
  exactly: (name, change, files) => `This is exactly the folder ${name} after change ${change}, with ${files}. No earlier change is missing.`,
  recorded: (name, files) => `The package has ${files}, exactly as recorded in the folder ${name}`,
  asSigned: (name, files) => `The package has ${files}, as the exporter has signed for the folder ${name}`,
  tables: "files.csv and audit.csv say what the ledger says",
  tablesWithMoves: "files.csv and audit.csv say what the ledger says, and what the exporter states about moves",
  unmet: "The parts of this package fit together, but it lacks signatures that your policy requires",
  partial: "This package leaves out files. The exceptions name them",
  hash: "Package hash:",
  member: (name, address) => `the member ${name} (${address})`,
  signers: (authors, exporter) => `Recorded by ${authors}; exported by ${exporter}`,
  unlogged: "The trusted ledger has the history, but not this export: only the exporter has signed where it ends",
  exceptionsTitle: "Exceptions",
  none: "None.",
  more: (count) => `and ${count} more`,
  exceptions: {
    "old-format": "An older wizefs made this package, so it does not report a chosen moment, later changes or known differences",
    "earlier-moment": "This is the folder at an earlier moment, which may not be its present state",
    "later-changes": "Changes after that moment, which the package does not show",
    "changed-later": "Files that were changed, moved or removed later",
    "later-notes": "Notes after that moment, which the package does not show",
    deleted: "The folder was deleted before the export",
    namesakes: "Other folders with the same name, which the package does not show",
    "other-path": "Another file or folder had this path at the time of the export",
    "second-history": "A cosigner, a main chain or a backup has seen another history of this log",
    differs: "Paths that were damaged or changed outside wizefs at the time of the export",
    "not-compared": "The exporting machine could not compare the folder with its history, so recent changes may be missing",
    "not-final": "Changes and notes that were not final yet, and are left out",
    part: "This is a part of the folder, and only the exporter says that it is complete",
    "history-begins": "Times at which the history of this part begins or resumes. What happened to it under another path, or to what had its path, is not shown",
    "around-part": "Other changes and notes about the paths of this part, or the folders above it, which the package does not show",
    moves: "Moves into or out of this part, which only the exporter states",
    "moved-in": "Files that were moved into this part, so that only the exporter says what was recorded for them",
    exclusions: "Patterns of paths that are or were excluded, so that their contents are neither kept nor checked",
    excluded: "Files left out because they are excluded",
    trashed: "Files left out because they are in the trash",
    damaged: "Files left out because they are damaged",
    "not-kept": "Files left out because their content is not available",
    unprovable: "Files left out because a change that leads to them is erased",
    "left-out": "Files left out without a reason",
    unlisted: "Files that the history has, but the package lacks",
    withheld: "Changes that are erased or withheld",
    gaps: "Paths with an earlier change that is erased or not shown",
    "withheld-notes": "Notes that are erased or withheld",
    erasures: "The folder has erased changes or notes, which may concern these files",
    foreign: "Files from outside wizefs, for which nobody vouches",
    accepted: "Files from outside wizefs, which the owner has accepted",
    recovered: "Files that were found after a crash",
    "outside-changes": "Other changes that came from outside wizefs, or were found after a crash",
    unfinished: "Files that were being written, and may be unfinished",
    "not-snapshot": "This is not a snapshot, so files that were open may be inconsistent",
    encrypted: "The folder is encrypted, so the names of its files are only the owner's word",
    "no-author": "Changes and notes without a recorded user",
    unconfirmed: "Entries for which only the owner's clock says when",
    "confirmed-late": "Entries that were confirmed more than a day after the owner's date",
    "dated-ahead": "Entries that were confirmed more than a day before the owner's date",
    backwards: "Entries that are dated before the previous change"
  },
  ownersClock: (created, changed, exported) => `By the owner's clock: created ${created}, last change shown ${changed}, exported ${exported}`,
  witness: (name, by) => `What the owner calls "${name}" in the tables is ${by}`,
  fromOwner: "whose key came with the owner's key",
  uncheckedDates: (name) => `Some times of ${name} in the tables are not checked, because you have not given their key`,
  unchecked: (name, count, all2) => `Do not rely on the times of the witness "${name}" in the tables. Unchecked statements: ${count} of ${all2}`,
  sealed: (time, by) => `The package itself existed by ${time}, says ${by}`,
  checked: (time) => `Checked on ${time}, by the clock of this computer`,
  print: "Print this verdict",
  notShown: "What this does not show",
  limits: [
    "That the folder has not changed since the export, or that the exceptions are complete if the owner has modified wizefs.",
    "That the contents are true, or who wrote them. Users, programs and notes are the word of the owner's computer.",
    "That the owner has no second history. Only a cosigner in your policy, or a checkpoint that you kept, speaks against that.",
    "That report.html and bag-info.txt are true. They are texts of the exporter, and only their hashes were compared."
  ],
  hiddenLinks: "That nothing lies beside these files. A browser hides links and some odd names from this page; wizefs verify sees them."
};

// src/texts/en-warnings.ts
var en_warnings_exports = {};
__export(en_warnings_exports, {
  warnings: () => warnings2
});
var warnings2 = {
  other: "wizefs has sent a warning.",
  more: "Further warnings: {count}",
  "not-final": "The change is accepted, but not final yet.",
  behind: "The newest changes are not recorded yet.",
  "short-passphrase": "The passphrase is short. Choose 12 characters or more, such as several words.",
  "repetitive-passphrase": "The passphrase repeats a few characters. Choose several words.",
  "former-content-saved": "The former content of {path} came from outside wizefs, so it is saved in {folder}.",
  "former-content-unversioned": "The former content of {path} is gone for good, because its folder keeps no versions of it.",
  "former-content-gone": "The former content of {path} is gone for good, because it had no kept version.",
  "content-not-kept": "{path} is recorded, but its content is not kept as a version.",
  "accepted-with-damage": "{path} is accepted, but it was damaged.",
  "versions-missing": "Some versions of {bucket} are not kept.",
  "versions-dropped": "Old versions of {bucket} were dropped to make room.",
  "versions-damaged": "Some versions are damaged or missing.",
  "hold-without-versions": "This computer keeps no versions of {bucket}, so the hold protects none.",
  "hold-nearly-full": "The space for versions of {bucket} is nearly full, and a hold drops nothing. Allow more space.",
  "files-excluded": "Recorded files whose changes get no versions and no backup from now on: {count}. Their earlier versions stay.",
  "replaced-bytes-saved": "The replaced bytes are saved in {folder}.",
  "foreign-file-stays": "{path} stays as it is, because it has bytes that did not come through wizefs.",
  "not-recording": "{bucket} is not recording.",
  "still-written": "{path} is still being written, so its content is not final.",
  "still-hashed": "Only the size of {path} is recorded so far.",
  "snapshot-incomplete": "The snapshot of {bucket} is incomplete.",
  "mount-bypassed": "These programs were in {folder} before, so their changes are not recorded. Restart them.",
  "root-kept-out": "The account root cannot read {folder} now, so a backup of the whole computer misses it. To change that, add the line user_allow_other to /etc/fuse.conf, and restart wizefs.",
  "own-path-not-recorded": "Work in {folder} itself gets no versions and no backup.",
  "clock-went-back": "The clock went back from {time_from} to {time_to}, so this time may mean another moment.",
  "dated-by-author": "Only the clock of its author dates the last change. The voters signed it on {time}.",
  "earlier-snapshot": "Files were changing at that time, so this is the snapshot of {time}.",
  "not-a-snapshot": "This is not a snapshot, so files that were open may not fit together.",
  "between-snapshots": "This is not a snapshot, so files that were open may not fit together.",
  "snapshot-lacks-saves": "The snapshot lacks the last saves of these files.",
  "changes-erased": "Changes were erased, so files that the folder had then may be missing.",
  "newest-not-final": "The newest changes are stored here, and are not final yet.",
  "other-entry-then": "This path had another file or folder then. Today’s was called {path}.",
  "former-name": "It was called {path} then.",
  "content-before-writing": "{path} was being written then, so this is the content that it had before.",
  "content-unfinished": "{path} was being written then, so this content may be unfinished.",
  "version-foreign": "This version of {path} did not come through wizefs.",
  "metadata-inexact": "These entries have not got all their owners, permissions or times back.",
  "metadata-not-kept": "Times and extended attributes may differ, because the space for versions was full then.",
  "restored-foreign": "These contents came from outside wizefs or were damaged, so nobody vouches for them.",
  "restored-while-written": "These files were being written then, so their content may be an earlier or unfinished one.",
  "journal-differs": "A database can be corrupt without its journal of the same moment. Restore its whole folder before you open it.",
  "later-access-undone": "Later changes of owners or permissions are undone.",
  "changed-since": "These are not restored, because they have changed since.",
  "restored-beside": "These come back under a new name, because the old one is in use.",
  "bytes-given-up": "Files whose present bytes are given up for good, because they are not kept: {count}",
  "undo-inexact": "Paths that an undo cannot leave as before, because of changes outside wizefs: {count}",
  "newer-left": "Newer files and folders that stay: {count}",
  "excluded-left": "Excluded paths that stay as they are: {count}",
  "special-left": "Pipes, sockets and devices that stay: {count}",
  "stays-for-repair": "Versions that stay, because {path} has their content too, or needs it for a repair: {count}",
  "saves-not-recorded": "The newest saves are not recorded yet, so their versions stay.",
  "stays-in-trash": "Contents stay in the trash or in backup files. Delete those, and erase again.",
  "stays-in-deleted-folder": "Versions of a deleted folder of the same name stay. To erase them, rename the present folder for a moment, and erase again.",
  "stays-in-deleted-bucket": "A removed folder {bucket} is still kept with its files. Erase it under Removed folders.",
  "stays-in-moved-file": "Versions of files that were moved away stay, such as those of {path}.",
  "stays-in-other-file": "The content stays, because {path} has it too.",
  "stays-in-frozen-copy": "This copy of {bucket} no longer follows its home, so it keeps removed files until you delete it.",
  "stays-on-machines": "Each computer keeps its own versions, so erase them on these too.",
  "backup-lacks-change": "The backup lacks this change, so a restore from it would undo the change.",
  "backup-lacks-log": "The backup lacks the end of the ledger, so a restored ledger would seem to contradict this.",
  "backup-keeps-bucket": "The backup keeps {bucket} for {days} days.",
  "store-absent": "The backup {store} is not connected, so it was left out.",
  "old-passphrase-opens-backup": "The old passphrase may still open the backup.",
  "passphrase-not-tested": "{bucket} is encrypted. You also need its passphrase or recovery key, which this has not tested.",
  "store-away": "A backup is not connected, and may still have what is erased here. It follows {days} days after its return.",
  "store-keeps-erased": "The backup may still have what is erased here.",
  "store-hides-deleted": "The S3 bucket has versioning, so the provider keeps erased data until a lifecycle rule removes it.",
  "store-refuses-deletion": "The backup refuses to delete, so erased data stays there.",
  "store-full": "The backup is full.",
  "store-unconditional": "This service lets objects be overwritten, so two computers that write at once may not notice it.",
  "recovery-beside-backup": "The recovery file {path} is on the same disk as the backup {folder}, so whoever finds that disk can read all your files.",
  "store-on-same-disk": "The backup is on the same disk as your files, in memory, or inside a container. It would be lost with them.",
  "backup-needs-current": "{bucket} still keeps its current versions, because the backup needs them.",
  "store-moved": "Earlier recovery files name the old address of the backup.",
  "store-copy-lacks": "This copy of the backup lacks {bytes} of versions and deleted files that are not on this computer.",
  "store-of-other-root": "Repeat all holds, erasures and removals of tokens that only the other computer had.",
  "ledger-uploaded-again": "The ledger is uploaded again.",
  "store-has-unused-objects": "Unused objects in the backup may contain erased data. They stay for {days} days.",
  "store-not-taken-over": "The backup is not taken over yet.",
  "store-not-pruned": "{store} is not connected. Do this again when it is back.",
  "unnamed-objects-stay": "Unused objects stay in the backup, and may have contents of this folder.",
  "unnamed-objects-expire": "The backup does not use these objects, so they are deleted in {days} days.",
  "versions-only-in-store": "{bytes} of versions are now only in that backup.",
  "versions-overfull": "{bucket} has more versions than its space, so the oldest are dropped when their days are over.",
  "differs-from-ledger": "{path} differs from what was recorded. The proof shows only the recorded content.",
  "proof-shows-former-path": "Whoever gets this proof sees the path under which the file was saved: {path}",
  "witness-missing": "The witness {witness} is missing in this proof.",
  "witnesses-unreadable": "No witness is asked.",
  "no-witness-here": "No witness confirms the time of this proof yet, and this computer asks none.",
  "too-few-signatures": "Too few computers have signed this proof. Make it again when most of them are reachable.",
  "proof-not-anchored": "This proof has no anchor, so the key of the main chain may refuse it.",
  "main-key-unconfirmed": "This is the last known key of the main chain, which does not answer.",
  "package-exception": "The package states an exception.",
  "package-differs": "The folder differs from its history, for example at {path}. The package has what was recorded.",
  "package-not-from-home": "This folder is changed on {home}. Export it there to include its newest changes.",
  "package-without-trash": "The contents of the trash are left out.",
  "package-without-journal": "This database has a journal beside it. Export its folder, to include all transactions.",
  "package-not-stamped": "No authority has stamped the package itself.",
  "package-not-logged": "The other computers have not recorded this export, so this one alone signs it.",
  "package-undersigned": "Too few witnesses or computers have signed this package. Export it again when they are back.",
  "risk-accepted": "This step gives something up.",
  "hold-unknown": "It is unknown whether another computer has begun a hold.",
  "blocks-given-up": "{machine} had final blocks up to {highest}. Those after {kept} are given up.",
  "erased-versions-elsewhere": "{machine} can still restore erased versions. Erase them there too.",
  "machine-not-asked": "{machine} could not be asked for old versions that only it has.",
  "reader-not-asked": "This computer may not ask whether {machine} has all files of the private folder {bucket}.",
  "repair-after-recovery": "Files are missing here. When the others have joined again, repair them before you change any.",
  "copies-incomplete": "This computer lacks files of these folders. Let the surviving computers join again before you take them over.",
  "no-home": "No computer can change {bucket} now. Take it over on a remaining one.",
  "no-copy": "{bucket} has no copy now.",
  "backup-left-behind": "The backup of this computer gets no more changes. Set one up on a remaining computer.",
  "last-versions-here": "This computer may have the last versions of the deleted folder {bucket}.",
  "returns-to-snapshot": "{bucket} returns to its last snapshot. The problems of {machine} name the later changes.",
  "home-lacks-file": "{machine} lacks {path}.",
  "address-silent": "{machine} does not answer at {address} now, but the address is saved.",
  "shard-still-listed": "The main chain still lists this shard.",
  "back-at-snapshot": "{bucket} is back at its snapshot of {time}. Later changes of these files are undone, and stay in their versions.",
  "not-in-snapshot": "The snapshot could not capture some files, which may not fit the others.",
  "no-recent-snapshot": "{bucket} has no recent snapshot here, so files that were open may not fit together. The last one is of {time}.",
  "rollback-advised": "Files of {bucket} that were open may not fit together. Restore the folder to its last snapshot.",
  "earlier-contents-saved": "The contents that {bucket} had before its last changes are in {folder}.",
  "changed-during-rescue": "Files of {bucket} that were changed meanwhile are now in {folder}.",
  "store-lacks-metadata": "The backup lacks the owners and permissions of {bucket}.",
  "rights-inexact": "Some entries have not got all their owners or permissions back.",
  "already-foreign": "Some files had already been changed outside wizefs, or were damaged.",
  "access-differs": "The owners or permissions of these entries differ from the last snapshot.",
  "access-not-compared": "The owners and permissions of {bucket} are not compared with the backup.",
  "accounts-missing": "Some files belong to accounts that this computer lacks. Create them with their old numbers.",
  "upload-incomplete": "The last backup was incomplete.",
  "settings-invalid": "The saved settings are invalid, so the defaults apply.",
  "folder-survived": "{bucket} uses its surviving folder {folder} again.",
  "folder-not-used": "{folder} is not used for {bucket}, so work there is neither recorded nor backed up.",
  "folder-moved": "The files of {bucket} are now in the data folder of wizefs.",
  "archive-missing": "{bucket} is now a folder without a passphrase, because the backup lacks its archive.",
  "newer-than-backup": "Changes in {bucket} that the backup lacks: {count}",
  "removed-since-backup": "These were removed since the backup, and are still kept as versions.",
  "fewer-permissions": "{folder} has fewer permissions, because a folder above it was private on the old computer.",
  "disk-absent": "{bucket} was on a disk at {folder}, which is not connected now.",
  "mountpoint-missing": "{bucket} was mounted at {folder}, which does not exist here.",
  "links-leave-trial": "These links lead out of the rehearsal, perhaps to live files.",
  "recovery-file-outdated": "Your recovery file names another backup, so save it again.",
  "store-continued": "The backup {name} is continued when its disk is at {store}, unless it has newer saves.",
  "store-needs-key": "The backup {name} needs its access key again.",
  "store-unused": "{store} is not used, because another backup is at least as new.",
  "store-may-be-newer": "{store} cannot be used, and may be newer.",
  "former-root-kept": "The former ledger and keys of this computer are in {folder}.",
  "tokens-work-again": "These tokens work here, even if you have removed one after the last backup.",
  "excluded-not-backed-up": "Excluded files that the backup does not have: {count}",
  "packs-unnamed": "The last backup was not finished, or this copy of it is incomplete.",
  "not-backed-up-yet": "This computer is not backed up yet.",
  "waits-for-others": "This computer changes nothing until it has compared its history with the others.",
  "box-failed": "A mailbox cannot be used for now.",
  "left-out-of-message": "Something is missing in this message.",
  "site-without-index": "The site has no index.html, so its address shows no page.",
  "site-lacks-private": "These files are not published, because their permissions do not let everybody read them.",
  "site-loads-from-others": "A site can load only its own files, and this one loads from other hosts.",
  "site-lacks-files": "Pages load files that the site lacks.",
  "site-for-subfolder": "Pages load files that the site lacks, as if it was built for a subfolder.",
  "redirects-too-large": "_redirects has no effect, because it has more than {bytes}.",
  "redirects-ignored": "These lines of _redirects have no effect.",
  "site-too-large": "Nobody can follow this site, because it has more than {bytes}.",
  "site-too-many-files": "Nobody can follow this site, because the list of its files is too long.",
  "receiver-on-other-chain": "{name} has another ledger, so they can neither see this nor pass it on, and you cannot take it back.",
  "old-key-valid": "The old key is valid until the change is final.",
  "old-key-spends": "The old key can still spend on the main chain, until the next anchor."
};

// src/texts/warnings.ts
var warnings3 = (language === "de" ? de_warnings_exports : en_warnings_exports).warnings;
var exceptions = (language === "de" ? de : en).exceptions;

// src/screens/warnings.tsx
var MOST = 50;
var shown = (name, value) => {
  if (typeof value === "number") return name === "bytes" ? size(value) : number(value);
  const text2 = String(value);
  return name.startsWith("time") && !Number.isNaN(Date.parse(text2)) ? local(text2) : safe(text2);
};
var sentenceOf = (code, values) => {
  const exception = exceptions[values.exception ?? ""];
  if (exception) return values.count ? `${exception}: ${number(values.count)}` : exception;
  return warnings3[code]?.replace(/\{(\w+)\}/g, (_2, name) => shown(name, values[name])) ?? null;
};
var One = ({ warning: { code, message, minor, values: given } }) => {
  const values = given;
  const { items = [], count = 0 } = values;
  const sentence3 = sentenceOf(code, values);
  const detail = sentence3 === null || values.detail ? message : null;
  return /* @__PURE__ */ a("li", { "data-warning": code, children: [
    /* @__PURE__ */ a(Mark, { state: minor ? "none" : "warn", children: sentence3 ?? warnings3["other"] }),
    items.length > 0 && // It scrolls, so the keyboard must reach it.
    /* @__PURE__ */ a("ul", { class: "names", tabIndex: 0, children: [
      items.map((item) => /* @__PURE__ */ a("li", { children: safe(item) }, item)),
      !values.exception && count > items.length && /* @__PURE__ */ a("li", { children: t.andMore(number(count - items.length)) })
    ] }),
    detail && /* @__PURE__ */ a(NodeText, { children: /* @__PURE__ */ a("small", { children: safeText(detail) }) })
  ] });
};
var Warnings = ({ of }) => of?.length ? /* @__PURE__ */ a("ul", { class: "warnings", children: [
  of.slice(0, MOST).map((warning) => /* @__PURE__ */ a(One, { warning }, keyOf(warning))),
  of.length > MOST && /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a("details", { children: [
    /* @__PURE__ */ a("summary", { children: t.andMore(number(of.length - MOST)) }),
    /* @__PURE__ */ a(Warnings, { of: of.slice(MOST) })
  ] }) })
] }) : null;
var WarningsOfScreen = () => /* @__PURE__ */ a("div", { class: "banner", role: "status", children: /* @__PURE__ */ a(Warnings, { of: ofScreen.value }) });
var close = () => {
  ofChanges.value = [];
};
var WarningsOfChanges = () => /* @__PURE__ */ a(Dialog, { title: t.warning, close, children: /* @__PURE__ */ a(Warnings, { of: ofChanges.value }) });

// src/screens/export.tsx
var MOST_BYTES2 = 99;
var LACKING = /* @__PURE__ */ new Set(["not-kept", "busy", "damaged"]);
var MoreOfFolder = (place) => {
  const { folder } = useFolder(place.bucket);
  const [exports, setExports] = s(false);
  if (!folder || folder.locked || !may("whole")) return null;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(More, { label: t.moreOf(nameOf2(place)), isSmall: true, children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setExports(true), children: t.evidence.title }) }),
    exports && /* @__PURE__ */ a(Export, { ...place, isEncrypted: folder.locked === false, close: () => setExports(false) })
  ] });
};
var nameOf2 = ({ bucket, path: path2 }) => path2 ? join(labelOf(bucket), safe(decode(path2))) : labelOf(bucket);
var Export = ({ close: close3, ...props }) => {
  const [begun, setBegun] = s(null);
  return /* @__PURE__ */ a(Dialog, { title: t.evidence.title, close: close3, children: [
    begun ? /* @__PURE__ */ a(Saving, { ...begun }) : /* @__PURE__ */ a(Question, { ...props, done: setBegun }),
    /* @__PURE__ */ a(ForRecipient, {})
  ] });
};
var Question = ({ isEncrypted, done, ...place }) => {
  const { bucket, path: path2, moment } = place;
  const [encrypts, setEncrypts] = s(isEncrypted);
  const [trash, setTrash] = s(false);
  const [chosen2, setChosen] = s(randomPassphrase);
  const { busy, failure, run } = useWork();
  const [closed] = s(() => new AbortController());
  y(() => () => closed.abort(), []);
  const passphrase = encrypts ? chosen2.normalize("NFC") : null;
  const isTooLong = new TextEncoder().encode(passphrase ?? "").length > MOST_BYTES2;
  const send2 = (event) => {
    event.preventDefault();
    const partial = event.submitter?.getAttribute("name") === "partial";
    const json = { bucket, ...named(path2), at: moment?.at ?? null, partial, trash, passphrase };
    run(async () => {
      const address = await ask("/v1/exports", { method: "POST", json, signal: closed.signal });
      done({ passphrase, partial, saving: downloadFrom(address) });
    });
  };
  const words9 = t.evidence;
  const lacks = !!failure && LACKING.has(failure.kind);
  return /* @__PURE__ */ a("form", { onSubmit: send2, autocomplete: "off", children: [
    /* @__PURE__ */ a("p", { children: [
      words9.explained(nameOf2(place)),
      " ",
      moment && words9.asOf(local(moment.time)),
      " ",
      path2 && words9.part
    ] }),
    may("owner") && /* @__PURE__ */ a(Confirmed, {}),
    isEncrypted && /* @__PURE__ */ a("p", { children: words9.plain }),
    !path2 && /* @__PURE__ */ a(Tick, { label: words9.withTrash, is: trash, set: setTrash }),
    /* @__PURE__ */ a(Tick, { label: words9.encrypt, is: encrypts, set: setEncrypts }),
    encrypts && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(PassphraseField, { label: t.passphrase, value: chosen2, change: setChosen, isNew: true, isShown: true }),
      /* @__PURE__ */ a(Weakness, { passphrase: chosen2 }),
      /* @__PURE__ */ a("p", { role: "status", children: isTooLong ? /* @__PURE__ */ a(Mark, { state: "bad", children: words9.tooLong }) : /* @__PURE__ */ a("small", { children: words9.encryptText }) })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure: lacks ? new Failure(failure.kind, failure.message) : failure, isOpen: true }),
    lacks && /* @__PURE__ */ a("p", { children: words9.partialText }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy || isTooLong, children: words9.now }),
      lacks && /* @__PURE__ */ a("button", { type: "submit", name: "partial", disabled: isTooLong, children: words9.partial }),
      /* @__PURE__ */ a("span", { role: "status", children: busy && /* @__PURE__ */ a(Mark, { state: "busy", children: words9.working }) })
    ] })
  ] });
};
var Confirmed = () => {
  const { data } = useData(() => ask("/v1/witnesses"), []);
  if (!data) return null;
  const working = data.witnesses.filter(({ problem: problem2 }) => !problem2).map(({ name }) => name);
  if (working.length > 0) return /* @__PURE__ */ a("p", { children: t.evidence.asked(working.join(", ")) });
  return /* @__PURE__ */ a("p", { children: [
    /* @__PURE__ */ a(Mark, { state: "warn", children: data.witnesses.length > 0 ? t.evidence.witnessesFail : t.evidence.noWitness }),
    " ",
    /* @__PURE__ */ a("a", { href: WITNESSES, children: t.witnesses.title })
  ] });
};
var Saving = ({ passphrase, partial, saving }) => {
  const [warnings4, setWarnings] = s(null);
  const { busy, failure, run } = useWork();
  const first = _(null);
  y(() => first.current?.focus(), []);
  y(() => run(() => saving.then((all2) => first.current ? setWarnings(all2) : announce(all2))), []);
  const state = partial || warnings4?.length ? "warn" : "ok";
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { ref: first, tabIndex: -1, role: "status", children: [
      busy && /* @__PURE__ */ a(Mark, { state: "busy", children: t.evidence.saving }),
      warnings4 && /* @__PURE__ */ a(Mark, { state, children: partial ? t.evidence.begunPartial : t.evidence.begun })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a(Warnings, { of: warnings4 ?? [] }),
    passphrase && /* @__PURE__ */ a("p", { children: t.evidence.keepPassphrase }),
    passphrase && /* @__PURE__ */ a(Command, { text: passphrase })
  ] });
};
var ForRecipient = () => {
  const { data, failure, reload } = useData(() => ask("/v1/log/policy"), [], false);
  const words9 = t.evidence;
  const vkey = /^(?:log )?(\S+\+\S+)/m.exec(data?.policy ?? "")?.[1];
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("h3", { children: words9.recipient }),
    /* @__PURE__ */ a("p", { children: words9.keyText }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", onClick: () => saveAs("log.policy", data.policy), children: words9.saveKey }),
      /* @__PURE__ */ a(CopyButton, { text: data.policy, label: words9.copyKey })
    ] }),
    vkey && /* @__PURE__ */ a(OwnKey, { vkey }),
    /* @__PURE__ */ a("p", { children: [
      words9.checkText,
      " ",
      /* @__PURE__ */ a("a", { href: "/ui/check.html", download: "check.html", children: words9.saveChecker })
    ] })
  ] });
};

// src/rows.tsx
var PAGE = 200;
var ROW = 41;
var AROUND = 800;
var Page = ({ page, load: load4, needs, row, columns, height, isLive }) => {
  const { data } = useData(load4, needs, isLive);
  return /* @__PURE__ */ a("tbody", { "data-page": page, children: data ? data.map((item, at) => row(item, page * PAGE + at)) : /* @__PURE__ */ a(Space, { columns, height }) });
};
var Space = ({ columns, height }) => /* @__PURE__ */ a("tr", { "aria-hidden": "true", children: /* @__PURE__ */ a("td", { colSpan: columns, style: { height: `${height}px`, padding: 0, border: 0 } }) });
var arrows = (event) => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const row = event.target instanceof HTMLElement ? event.target.closest("tr") : null;
  if (!step || !row) return;
  const rows = row.closest("table")?.rows;
  const next = rows?.[row.rowIndex + step]?.querySelector("a");
  if (!next) return;
  event.preventDefault();
  next.focus();
};
var nearView = (top, pages, heightOf) => {
  let [at, first] = [top, 0];
  while (first < pages - 1 && at + heightOf(first) < -AROUND) {
    at += heightOf(first);
    first += 1;
  }
  let last2 = first;
  while (last2 < pages - 1 && at + heightOf(last2) < innerHeight + AROUND) {
    at += heightOf(last2);
    last2 += 1;
  }
  return { first, last: last2 };
};
var Rows = ({ total, load: load4, needs, columns, row, first, isLive = true }) => {
  const pages = Math.ceil(total / PAGE);
  const start2 = _(null);
  const heights = _([]);
  const [near, setNear] = s({ first: 0, last: 0 });
  const heightOf = (page) => heights.current[page] ?? Math.min(PAGE, total - page * PAGE) * ROW;
  const between = (from, end3) => {
    let sum = 0;
    for (let page = from; page < end3; page += 1) sum += heightOf(page);
    return sum;
  };
  y(() => {
    const look = () => {
      const place = start2.current?.getBoundingClientRect();
      if (!place?.width) return;
      const drawn = start2.current?.parentElement?.querySelectorAll("tbody[data-page]") ?? [];
      for (const body of drawn) heights.current[Number(body.dataset["page"])] = body.offsetHeight;
      const now2 = nearView(place.top, pages, heightOf);
      setNear((old) => old.first === now2.first && old.last === now2.last ? old : now2);
    };
    look();
    addEventListener("scroll", look, { passive: true });
    addEventListener("resize", look);
    return () => {
      removeEventListener("scroll", look);
      removeEventListener("resize", look);
    };
  });
  const last2 = Math.min(near.last, pages - 1);
  const shown2 = Array.from({ length: Math.max(0, last2 - near.first + 1) }, (_2, at) => near.first + at);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("tbody", { ref: start2, children: /* @__PURE__ */ a(Space, { columns, height: between(0, near.first) }) }),
    shown2.map((page) => {
      const from = page * PAGE;
      if (page === 0 && first)
        return /* @__PURE__ */ a("tbody", { "data-page": page, children: first.map(row) }, page);
      return /* @__PURE__ */ a(
        Page,
        {
          page,
          load: () => load4(from, PAGE),
          needs: [...needs, from],
          columns,
          row,
          height: heightOf(page),
          isLive
        },
        page
      );
    }),
    /* @__PURE__ */ a("tbody", { children: /* @__PURE__ */ a(Space, { columns, height: between(last2 + 1, pages) }) })
  ] });
};

// src/chosen.ts
var times = /* @__PURE__ */ new WeakMap();
var choose = (entry) => {
  const chosen2 = { ...entry };
  times.set(chosen2, times.get(entry) ?? nodeTime());
  return chosen2;
};
var timeOfChoice = (entries) => entries.reduce((first, entry) => Math.min(first, times.get(entry) ?? first), nodeTime());

// src/selection.ts
var NONE = /* @__PURE__ */ new Map();
var MAX_SEARCHED = 5e3;
var range = async (load4, end3, start2) => {
  const within = (entries) => {
    const rows = [start2, end3].map(({ path: path2 }) => entries.findIndex((entry) => pathOf(entry) === path2));
    return rows.includes(-1) ? null : entries.slice(Math.min(...rows), Math.max(...rows) + 1);
  };
  const unmoved = within(await load4(Math.min(start2.row, end3.row), Math.abs(start2.row - end3.row) + 1));
  return unmoved ?? within(await load4(Math.max(0, end3.row - MAX_SEARCHED), 2 * MAX_SEARCHED)) ?? [];
};
var loadAll = async (load4, total) => {
  const entries = await load4(0, total + 1);
  if (entries.length !== total) throw new Failure("precondition", "the folder has changed since it was listed");
  return entries;
};
var useSelection = (list5, load4) => {
  const [ticked, setTicked] = s({ list: list5, paths: NONE });
  const anchor = _(null);
  if (ticked.list !== list5) {
    anchor.current = null;
    setTicked({ list: list5, paths: NONE });
  }
  const paths = ticked.list === list5 ? ticked.paths : NONE;
  const set = (entries, isTicked) => setTicked((old) => {
    if (old.list !== list5) return old;
    const now2 = new Map(old.paths);
    for (const entry of entries) {
      if (isTicked) now2.set(pathOf(entry), choose(entry));
      else now2.delete(pathOf(entry));
    }
    return { list: list5, paths: now2 };
  });
  const toggle = async (entry, row, isRange) => {
    const place = { path: pathOf(entry), row };
    const other = anchor.current;
    const isTicked = !paths.has(place.path);
    anchor.current = place;
    set([entry], isTicked);
    if (isRange && other) set(await range(load4, place, other), isTicked);
  };
  const keepOnly = (kept2) => {
    const wanted2 = new Set(kept2);
    setTicked((old) => ({ ...old, paths: new Map([...old.paths].filter(([path2]) => wanted2.has(path2))) }));
  };
  return {
    paths,
    toggle,
    tickAll: async (total, shown2) => set(shown2.length === total ? shown2 : await loadAll(load4, total), true),
    keepOnly
  };
};

// src/state.tsx
var StateOf = ({ entry }) => {
  if (entry.kind === "directory") return null;
  if (entry.kind === "special") return /* @__PURE__ */ a(Mark, { state: "none", children: t.notRecordedKind });
  switch (entry.state) {
    case "ok":
      return /* @__PURE__ */ a(Mark, { state: "ok", children: t.matches });
    case "damaged":
      return /* @__PURE__ */ a(Mark, { state: "bad", children: t.isDamaged });
    case "foreign":
      return /* @__PURE__ */ a(Mark, { state: "warn", children: t.isForeign });
    case "pending":
      return /* @__PURE__ */ a(Mark, { state: "busy", children: t.isPending });
    default:
      return /* @__PURE__ */ a(Mark, { state: "none", children: t.isRecorded });
  }
};

// src/screens/list.tsx
var useView = (bucket, folder, first = { sort: "name", reverse: false }) => {
  const [typed, setTyped] = s({ folder, text: "" });
  const [order, setOrder] = s(first);
  const filter = typed.folder === folder ? typed.text : "";
  const query = `sort=${order.sort}&reverse=${order.reverse}&name=${encodeURIComponent(filter)}`;
  const url = `/v1/buckets/${bucket}/entries/${folder}?${query}`;
  return { url, filter, setFilter: (text2) => setTyped({ folder, text: text2 }), order, setOrder };
};
var Filter = ({ view: { filter, setFilter } }) => /* @__PURE__ */ a(
  "input",
  {
    type: "search",
    "aria-label": t.filter,
    placeholder: t.filter,
    value: filter,
    onInput: (event) => setFilter(event.currentTarget.value)
  }
);
var Unlisted = ({ bucket, failure, again }) => failure?.kind === "passphrase" ? /* @__PURE__ */ a("div", { class: "empty", children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "none", children: t.isLocked }) }),
  may("owner") && /* @__PURE__ */ a(Unlock, { bucket, done: again })
] }) : /* @__PURE__ */ a(Trouble, { failure, again });
var Columns = ({
  view: { order, setOrder },
  timeLabel = t.changed,
  hasMenu,
  children
}) => {
  const head = (sort, label, style) => {
    const isSorted = order.sort === sort;
    const reverse = isSorted ? !order.reverse : sort !== "name";
    return /* @__PURE__ */ a("th", { scope: "col", class: style, "aria-sort": isSorted ? order.reverse ? "descending" : "ascending" : void 0, children: /* @__PURE__ */ a("button", { type: "button", class: "sort", onClick: () => setOrder({ sort, reverse }), children: [
      label,
      /* @__PURE__ */ a("span", { "aria-hidden": "true", children: isSorted && (order.reverse ? "▼" : "▲") })
    ] }) });
  };
  return /* @__PURE__ */ a("thead", { children: /* @__PURE__ */ a("tr", { children: [
    children && /* @__PURE__ */ a("td", { class: "pick", children }),
    head("name", t.name, ""),
    head("size", t.size, "num"),
    head("modified", timeLabel, "wide"),
    /* @__PURE__ */ a("th", { scope: "col", class: "state", children: t.state }),
    hasMenu && /* @__PURE__ */ a("td", {})
  ] }) });
};
var nameOf3 = (path2) => safe(decode(last(path2)));
var Cells = ({ entry, name = nameOf3(pathOf(entry)), href, time }) => {
  const isFolder = entry.kind === "directory";
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("th", { scope: "row", children: [
      /* @__PURE__ */ a("a", { href, "aria-label": isFolder ? `${name}/` : void 0, children: [
        /* @__PURE__ */ a(Icon, { name: iconOf(entry.kind, name) }),
        name
      ] }),
      /* @__PURE__ */ a("small", { class: "slim", children: /* @__PURE__ */ a(Time, { of: time }) })
    ] }),
    /* @__PURE__ */ a("td", { class: "num", children: isFolder ? "" : size(entry.size) }),
    /* @__PURE__ */ a("td", { class: "wide", children: /* @__PURE__ */ a(Time, { of: time }) })
  ] });
};

// node_modules/diff/libesm/util/yield.js
var enqueueTaskCalls = 0;
var lastSetTimeoutTime = 0;
function enqueueTask(callback) {
  if (++enqueueTaskCalls % 10 == 0 && Date.now() - lastSetTimeoutTime >= 50) {
    lastSetTimeoutTime = Date.now();
    setTimeout(callback, 0);
    return;
  }
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {
    port1.close();
    callback();
  };
  port2.postMessage(void 0);
}

// node_modules/diff/libesm/diff/base.js
var Diff = class _Diff {
  diff(oldStr, newStr, options = {}) {
    let callback;
    if (typeof options === "function") {
      callback = options;
      options = {};
    } else if ("callback" in options) {
      callback = options.callback;
    }
    const oldString = this.castInput(oldStr, options);
    const newString = this.castInput(newStr, options);
    const oldTokens = this.removeEmpty(this.tokenize(oldString, options));
    const newTokens = this.removeEmpty(this.tokenize(newString, options));
    return this.diffWithOptionsObj(oldTokens, newTokens, options, callback);
  }
  diffWithOptionsObj(oldTokens, newTokens, options, callback) {
    var _a;
    const done = (lastComponent) => {
      let components = [];
      for (let component = lastComponent; component; ) {
        const previous = component.previousComponent;
        delete component.previousComponent;
        components.push(component);
        component = previous;
      }
      components.reverse();
      if (plan) {
        components = this.expandDiscarded(components, plan, options);
      }
      let value = this.buildValues(components, newTokens, oldTokens);
      value = this.postProcess(value, options);
      if (callback) {
        enqueueTask(function() {
          callback(value);
        });
        return void 0;
      } else {
        return value;
      }
    };
    let editLength = 1;
    let maxEditLength = oldTokens.length + newTokens.length;
    if (options.maxEditLength != null) {
      maxEditLength = Math.min(maxEditLength, options.maxEditLength);
    }
    const maxExecutionTime = (_a = options.timeout) !== null && _a !== void 0 ? _a : Infinity;
    const abortAfterTimestamp = Date.now() + maxExecutionTime;
    const oldNormalizedAll = oldTokens.map((token) => this.normalizeToken(token, options)), newNormalizedAll = newTokens.map((token) => this.normalizeToken(token, options));
    const plan = this.buildDiscardPlan(oldTokens, newTokens, oldNormalizedAll, newNormalizedAll, options);
    const oldNormalized = plan ? plan.discard.oldSkNorm : oldNormalizedAll;
    const newNormalized = plan ? plan.discard.newSkNorm : newNormalizedAll;
    const newLen = newNormalized.length, oldLen = oldNormalized.length;
    if (plan) {
      maxEditLength -= plan.discard.discardedOld + plan.discard.discardedNew;
    }
    if (maxEditLength < 0) {
      if (callback) {
        enqueueTask(function() {
          callback(void 0);
        });
      }
      return void 0;
    }
    const initialPath = { oldPos: -1, lastComponent: void 0 };
    let newPos = this.extractCommon(initialPath, newNormalized, oldNormalized, 0, options);
    if (initialPath.oldPos + 1 >= oldLen && newPos + 1 >= newLen) {
      return done(initialPath.lastComponent);
    }
    const offset = newLen + 1;
    const bestPath = new Array(oldLen + newLen + 3);
    bestPath[offset] = initialPath;
    let minDiagonalToConsider = -Infinity, maxDiagonalToConsider = Infinity;
    if (initialPath.oldPos + 1 >= oldLen) {
      maxDiagonalToConsider = -1;
    }
    if (newPos + 1 >= newLen) {
      minDiagonalToConsider = 1;
    }
    const execEditLength = () => {
      for (let k = Math.max(minDiagonalToConsider, -editLength); k <= Math.min(maxDiagonalToConsider, editLength); k += 2) {
        let basePath;
        const removePath = bestPath[offset + k - 1], addPath = bestPath[offset + k + 1];
        if (removePath) {
          bestPath[offset + k - 1] = void 0;
        }
        const canAdd = addPath && addPath.oldPos - k < newLen;
        const canRemove = removePath && removePath.oldPos + 1 < oldLen;
        if (!canAdd && !canRemove) {
          bestPath[offset + k] = void 0;
          continue;
        }
        if (!canRemove || canAdd && removePath.oldPos < addPath.oldPos) {
          basePath = this.addToPath(addPath, true, false, 0, options);
        } else {
          basePath = this.addToPath(removePath, false, true, 1, options);
        }
        newPos = this.extractCommon(basePath, newNormalized, oldNormalized, k, options);
        if (basePath.oldPos + 1 >= oldLen && newPos + 1 >= newLen) {
          return done(basePath.lastComponent) || true;
        } else {
          bestPath[offset + k] = basePath;
          if (basePath.oldPos + 1 >= oldLen) {
            maxDiagonalToConsider = Math.min(maxDiagonalToConsider, k - 1);
          }
          if (newPos + 1 >= newLen) {
            minDiagonalToConsider = Math.max(minDiagonalToConsider, k + 1);
          }
        }
      }
      editLength++;
    };
    if (callback) {
      (function exec() {
        enqueueTask(function() {
          if (editLength > maxEditLength || Date.now() > abortAfterTimestamp) {
            return callback(void 0);
          }
          if (!execEditLength()) {
            exec();
          }
        });
      })();
    } else {
      while (editLength <= maxEditLength && Date.now() <= abortAfterTimestamp) {
        const ret = execEditLength();
        if (ret) {
          return ret;
        }
      }
    }
  }
  addToPath(path2, added, removed, oldPosInc, options) {
    const last2 = path2.lastComponent;
    if (last2 && !options.oneChangePerToken && last2.added === added && last2.removed === removed) {
      return {
        oldPos: path2.oldPos + oldPosInc,
        lastComponent: { count: last2.count + 1, added, removed, previousComponent: last2.previousComponent }
      };
    } else {
      return {
        oldPos: path2.oldPos + oldPosInc,
        lastComponent: { count: 1, added, removed, previousComponent: last2 }
      };
    }
  }
  extractCommon(basePath, newTokens, oldTokens, k, options) {
    const newLen = newTokens.length, oldLen = oldTokens.length;
    let oldPos = basePath.oldPos, newPos = oldPos - k, commonCount = 0;
    while (newPos + 1 < newLen && oldPos + 1 < oldLen && this.equals(oldTokens[oldPos + 1], newTokens[newPos + 1], options)) {
      newPos++;
      oldPos++;
      commonCount++;
      if (options.oneChangePerToken) {
        basePath.lastComponent = { count: 1, previousComponent: basePath.lastComponent, added: false, removed: false };
      }
    }
    if (commonCount && !options.oneChangePerToken) {
      basePath.lastComponent = { count: commonCount, previousComponent: basePath.lastComponent, added: false, removed: false };
    }
    basePath.oldPos = oldPos;
    return newPos;
  }
  // Receives tokens that have already been through normalizeToken().
  equals(left, right, options) {
    if (options.comparator) {
      return options.comparator(left, right);
    } else {
      return left === right;
    }
  }
  // Maps a token to the form it should be compared in (e.g. lowercased). Called once per token up
  // front, rather than on every call to equals(), which the diff loop makes many times per token.
  // Subclasses that override this should build on super.normalizeToken() so that ignoreCase keeps
  // working.
  normalizeToken(token, options) {
    if (options.ignoreCase && typeof token === "string") {
      return token.toLowerCase();
    }
    return token;
  }
  /**
   * Builds a DiscardPlan by first cutting the maximal common prefix, then collecting the distinct
   * (normalized) token values on both sides of the rump and dropping every token whose value
   * does not occur on the other side, unless a custom comparator was passed or equals was
   * overridden. NaN is a special case that is dropped.
   *
   * (Note that our default equals() method just uses `===`, which is ALMOST an equivalence
   * relation except when one operand is NaN, in which case it always returns false, and is also
   * identical to the notion of equality used by `Set`s for all values except NaN. Thus under our
   * default notion of token equality, NaN tokens are never equal to anything, including other NaN
   * tokens, so ALWAYS represent insertions or deletions. Really this is a fairly silly special
   * case that is unlikely to come up, but we handle it just in case somebody calls diffArrays with
   * an array with NaN in it.)
   *
   * Returns undefined - and leaves the caller running the plain, unoptimised algorithm - if a
   * custom `comparator` was passed or `equals` is overridden by a subclass, since then we can't
   * collect each side's items in a Set to determine which items are unique to one side (as the
   * set's notion of equality may differ from the comparator's).
   */
  buildDiscardPlan(oldTokens, newTokens, oldNormalized, newNormalized, options) {
    if (options.comparator) {
      return void 0;
    }
    if (this.equals !== _Diff.prototype.equals) {
      return void 0;
    }
    const minLen = Math.min(oldNormalized.length, newNormalized.length);
    let prefixLen = 0;
    while (prefixLen < minLen && oldNormalized[prefixLen] === newNormalized[prefixLen]) {
      prefixLen++;
    }
    const oldValues = /* @__PURE__ */ new Set();
    for (let i = prefixLen; i < oldNormalized.length; i++) {
      oldValues.add(oldNormalized[i]);
    }
    const newValues = /* @__PURE__ */ new Set();
    for (let i = prefixLen; i < newNormalized.length; i++) {
      newValues.add(newNormalized[i]);
    }
    function buildSkeleton(norm, otherValues) {
      const skNorm = [];
      const skToOrig = [];
      for (let i = prefixLen; i < norm.length; i++) {
        if (!Number.isNaN(norm[i]) && otherValues.has(norm[i])) {
          skNorm.push(norm[i]);
          skToOrig.push(i);
        }
      }
      return { skNorm, skToOrig };
    }
    const oldS = buildSkeleton(oldNormalized, newValues);
    const newS = buildSkeleton(newNormalized, oldValues);
    return {
      prefixLen,
      discard: {
        oldSkNorm: oldS.skNorm,
        newSkNorm: newS.skNorm,
        oldSkToOrig: oldS.skToOrig,
        newSkToOrig: newS.skToOrig,
        discardedOld: oldNormalized.length - prefixLen - oldS.skNorm.length,
        discardedNew: newNormalized.length - prefixLen - newS.skNorm.length
      }
    };
  }
  /**
   * Reinstates both the common prefix and unique-to-one-side tokens dropped by buildDiscardPlan
   * into the main loop's output. Both `components` and the return value are in output order.
   */
  expandDiscarded(components, plan, options) {
    const { prefixLen, discard: discard2 } = plan;
    const endOld = prefixLen + discard2.discardedOld + discard2.oldSkNorm.length;
    const endNew = prefixLen + discard2.discardedNew + discard2.newSkNorm.length;
    const out = [];
    function emit(count, added, removed) {
      if (options.oneChangePerToken) {
        for (let i = 0; i < count; i++) {
          out.push({ added, removed, count: 1 });
        }
      } else if (count) {
        out.push({ added, removed, count });
      }
    }
    emit(prefixLen, false, false);
    let skOld = 0, skNew = 0;
    let oldGapStart = prefixLen, newGapStart = prefixLen;
    for (const component of components) {
      if (component.added) {
        skNew += component.count;
      } else if (component.removed) {
        skOld += component.count;
      } else {
        let equalCount = 0;
        for (let i = 0; i < component.count; i++) {
          const oldGapEnd = discard2.oldSkToOrig[skOld++];
          const newGapEnd = discard2.newSkToOrig[skNew++];
          if (oldGapEnd !== oldGapStart || newGapEnd !== newGapStart) {
            emit(equalCount, false, false);
            equalCount = 0;
            emit(oldGapEnd - oldGapStart, false, true);
            emit(newGapEnd - newGapStart, true, false);
          }
          equalCount++;
          oldGapStart = oldGapEnd + 1;
          newGapStart = newGapEnd + 1;
        }
        emit(equalCount, false, false);
      }
    }
    emit(endOld - oldGapStart, false, true);
    emit(endNew - newGapStart, true, false);
    return out;
  }
  removeEmpty(array) {
    const ret = [];
    for (let i = 0; i < array.length; i++) {
      if (array[i]) {
        ret.push(array[i]);
      }
    }
    return ret;
  }
  // eslint-disable-next-line @typescript-eslint/no-unused-vars
  castInput(value, options) {
    return value;
  }
  // eslint-disable-next-line @typescript-eslint/no-unused-vars
  tokenize(value, options) {
    return Array.from(value);
  }
  join(chars) {
    return chars.join("");
  }
  postProcess(changeObjects, options) {
    return changeObjects;
  }
  get useLongestToken() {
    return false;
  }
  buildValues(components, newTokens, oldTokens) {
    const componentLen = components.length;
    let componentPos = 0, newPos = 0, oldPos = 0;
    for (; componentPos < componentLen; componentPos++) {
      const component = components[componentPos];
      if (!component.removed) {
        if (!component.added && this.useLongestToken) {
          let value = newTokens.slice(newPos, newPos + component.count);
          value = value.map(function(value2, i) {
            const oldValue = oldTokens[oldPos + i];
            return oldValue.length > value2.length ? oldValue : value2;
          });
          component.value = this.join(value);
        } else {
          component.value = this.join(newTokens.slice(newPos, newPos + component.count));
        }
        newPos += component.count;
        if (!component.added) {
          oldPos += component.count;
        }
      } else {
        component.value = this.join(oldTokens.slice(oldPos, oldPos + component.count));
        oldPos += component.count;
      }
    }
    return components;
  }
};

// node_modules/diff/libesm/diff/array.js
var ArrayDiff = class extends Diff {
  tokenize(value) {
    return value.slice();
  }
  join(value) {
    return value;
  }
  removeEmpty(value) {
    return value;
  }
};
var arrayDiff = new ArrayDiff();
function diffArrays(oldArr, newArr, options) {
  return arrayDiff.diff(oldArr, newArr, options);
}

// src/text-file.ts
var MARKS = [
  ["utf-8", [239, 187, 191]],
  ["utf-16le", [255, 254]],
  ["utf-16be", [254, 255]]
];
var BINARY = /(?![\t\n\v\f\r\cZ])\p{Cc}/u;
var MAX_EDITS = 4e3;
var decoded = (bytes, encoding, isWhole) => {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes, { stream: !isWhole });
  } catch {
    return null;
  }
};
var readText = (bytes, isWhole = true) => {
  const marked3 = MARKS.find(([, mark2]) => mark2.every((byte, at) => bytes[at] === byte))?.[0];
  const text2 = decoded(bytes, marked3 ?? "utf-8", isWhole);
  if (text2 !== null) return text2.includes("\0") ? null : { text: text2, encoding: marked3 ?? "utf-8", hasMark: !!marked3 };
  const old = marked3 ? null : decoded(bytes, "windows-1252", isWhole);
  return old === null || BINARY.test(old) ? null : { text: old, encoding: "windows-1252", hasMark: false };
};
var LINE_END = /\r\n|\r|\n/g;
var linesOf = (text2) => text2.split(LINE_END);
var withLineEnds = (old, draft) => {
  const ends3 = old.match(LINE_END) ?? [];
  const lines2 = linesOf(draft);
  if (new Set(ends3).size <= 1) return lines2.join(ends3[0] ?? "\n");
  const oldLines = linesOf(old);
  const parts = diffArrays(oldLines, lines2, { maxEditLength: MAX_EDITS }) ?? [
    { added: false, removed: true, count: oldLines.length },
    { added: true, removed: false, count: lines2.length }
  ];
  const found = [];
  let at = 0;
  let replaced = [];
  for (const { added, removed, count } of parts) {
    const own3 = added ? replaced : ends3.slice(at, at + count);
    if (!removed) for (let line2 = 0; line2 < count; line2 += 1) found.push(own3[line2] ?? found.at(-1) ?? ends3[0] ?? "\n");
    replaced = removed ? own3 : [];
    if (!added) at += count;
  }
  for (const [number2, line2] of lines2.entries())
    if (!line2 && found[number2 - 1] === "\r" && found[number2] === "\n") found[number2] = "\r";
  return lines2.map((line2, number2) => number2 < lines2.length - 1 ? line2 + found[number2] : line2).join("");
};
var windowsBytes = () => {
  const all2 = Uint8Array.from({ length: 256 }, (_2, byte) => byte);
  return new Map(Array.from(decoded(all2, "windows-1252", false) ?? "", (char, byte) => [char, byte]));
};
var foreignCharacter = ({ encoding }, draft) => {
  const known = encoding === "windows-1252" ? windowsBytes() : null;
  return known ? Array.from(draft).find((char) => !known.has(char)) : void 0;
};
var writeText = ({ text: old, encoding, hasMark }, draft) => {
  const text2 = (hasMark ? "\uFEFF" : "") + withLineEnds(old, draft);
  if (encoding === "utf-8") return new TextEncoder().encode(text2);
  if (encoding === "windows-1252") {
    const known = windowsBytes();
    return Uint8Array.from(text2, (char) => known.get(char) ?? 0);
  }
  const units = new DataView(new ArrayBuffer(2 * text2.length));
  for (let at = 0; at < text2.length; at += 1) units.setUint16(2 * at, text2.charCodeAt(at), encoding === "utf-16le");
  return new Uint8Array(units.buffer);
};

// src/side-by-side.ts
var CONTEXT = 3;
var numbered = (text2) => linesOf(text2).map((line2, at) => ({ number: at + 1, text: line2 }));
var sideBySide = (oldText, newText) => {
  const parts = diffArrays(linesOf(oldText), linesOf(newText), { maxEditLength: MAX_EDITS });
  if (!parts) return null;
  if (!parts.some(({ added, removed }) => added || removed)) return [];
  const [oldLines, newLines] = [numbered(oldText), numbered(newText)];
  const pairs = [];
  const add3 = (old, now2, differs) => {
    for (let at = 0; at < Math.max(old.length, now2.length); at += 1)
      pairs.push({ old: old[at], now: now2[at], differs });
  };
  let gone = [];
  for (const [at, { added, removed, count }] of parts.entries()) {
    const old = added ? gone : oldLines.splice(0, count);
    const now2 = removed ? [] : newLines.splice(0, count);
    gone = removed && parts[at + 1]?.added ? old : [];
    if (gone.length > 0) continue;
    const [head, tail] = [at === 0 ? 0 : CONTEXT, at === parts.length - 1 ? count : count - CONTEXT];
    if (added || removed || tail - head < 2) add3(old, now2, added || removed);
    else {
      add3(old.slice(0, head), now2.slice(0, head), false);
      pairs.push(tail - head);
      add3(old.slice(tail), now2.slice(tail), false);
    }
  }
  return pairs;
};
var MAX_WORD_EDITS = 200;
var wordsOf = (text2) => text2.match(/\p{Ideographic}|(?:(?!\p{Ideographic})[\p{L}\p{M}\p{N}])+|./gsu) ?? [];
var changedWords = (old, now2) => {
  const parts = diffArrays(wordsOf(old), wordsOf(now2), { maxEditLength: MAX_WORD_EDITS });
  if (!parts) return [[{ text: old, differs: true }], [{ text: now2, differs: true }]];
  const without = (kind) => parts.filter((part) => !part[kind]).map(({ value, added, removed }) => ({ text: value.join(""), differs: added || removed }));
  return [without("added"), without("removed")];
};

// src/calls/devices.ts
var problem = (kind, details = "") => new Failure(kind, details);
var isInWindow = "wizefsDrop" in globalThis;
var causeOf = async (name, { audio, video }) => {
  if (name === "NotAllowedError" || name === "SecurityError") return video ? "cameraDenied" : "microphoneDenied";
  if (name !== "NotFoundError" && name !== "OverconstrainedError") return "deviceBusy";
  const devices = await navigator.mediaDevices.enumerateDevices();
  const hasMicrophone = devices.some(({ kind }) => kind === "audioinput");
  return !video || audio && !hasMicrophone ? "noMicrophone" : "noCamera";
};
var capture = async (wanted2) => {
  if (!isSecureContext) throw problem("needsTls");
  if (!navigator.mediaDevices) throw problem("oldBrowser");
  try {
    return await navigator.mediaDevices.getUserMedia(wanted2);
  } catch (error) {
    throw problem(await causeOf(error instanceof Error ? error.name : "", wanted2), failureOf(error).message);
  }
};
var release = (stream) => stream?.getTracks().forEach((track) => track.stop());

// src/calls/recording.ts
var LONGEST = 600;
var RATES = { audioBitsPerSecond: 32e3, videoBitsPerSecond: 6e5 };
var NAME = /^(voice|video)-\d{8}T\d{6}Z-[0-9a-f]{4}\.(webm|m4a|mp4)$/;
var drafts2 = y2(/* @__PURE__ */ new Map());
var setDraft = (who, draft) => {
  drafts2.value = new Map(drafts2.value).set(who, draft);
};
var recorded = (name) => NAME.exec(name)?.[1];
var nameFor = (video, type) => {
  const time = (/* @__PURE__ */ new Date()).toISOString().replaceAll(/[-:]|\.\d+/g, "");
  const ending = type.endsWith("webm") ? "webm" : video ? "mp4" : "m4a";
  return `${video ? "video" : "voice"}-${time}-${crypto.randomUUID().slice(0, 4)}.${ending}`;
};
var warn = (event) => event.preventDefault();
var record = async (who, video, ended) => {
  const types = ["webm", "mp4"].map((format) => `${video ? "video" : "audio"}/${format}`);
  const mimeType = types.find((type) => globalThis.MediaRecorder?.isTypeSupported(type));
  if (!mimeType) throw problem("oldBrowser");
  const stream = await capture({ audio: true, video });
  try {
    const recorder = new MediaRecorder(stream, { mimeType, ...RATES });
    const stop = () => recorder.stop();
    recorder.start();
    const timer = setTimeout(stop, LONGEST * 1e3);
    addEventListener("beforeunload", warn);
    recorder.addEventListener("dataavailable", ({ data }) => {
      if (data.size > 0) setDraft(who, { content: data, name: nameFor(video, mimeType) });
    });
    recorder.addEventListener("stop", () => {
      clearTimeout(timer);
      removeEventListener("beforeunload", warn);
      release(stream);
      ended();
    });
    return { stream, stop };
  } catch (error) {
    release(stream);
    throw error;
  }
};
var discard = (who) => setDraft(who);
var sendDraft = async (who, { content, name }, folder) => {
  const file = { bucket: folder.bucket, path: `${folder.path}/${name}` };
  const url = fileUrl(file.bucket, encode(file.path));
  await upload(url, content);
  try {
    await post(`/v1/messages/${encodeURIComponent(who)}`, { files: [file] });
  } catch (error) {
    await ask(url, { method: "DELETE" }).catch(() => void 0);
    throw error;
  }
  discard(who);
};
addEventListener("beforeunload", (event) => [...drafts2.value.values()].some(Boolean) && warn(event));

// src/screens/editor.tsx
var keep = (url, draft) => keepDraft(`${url}/text`, draft && { value: draft, isChanged: isChanged(draft) });
var kept = (url) => draftOf(`${url}/text`);
var hasDraft = (bucket, path2) => !!kept(fileUrl(bucket, path2));
var beginDraft = (bucket, path2, file, tag) => keep(fileUrl(bucket, path2), { typed: linesOf(file.text).join("\n"), file, tag });
var isChanged = ({ typed, file }) => typed !== linesOf(file.text).join("\n");
var Editor = ({ bucket, path: path2, label, present: present2, done }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s(false);
  const url = fileUrl(bucket, path2);
  const draft = kept(url);
  if (!draft) return null;
  const foreign = foreignCharacter(draft.file, draft.typed);
  const tag = present2?.tag ?? draft.tag;
  const isSaved = !!present2?.file && !isChanged({ ...draft, file: present2.file });
  const isOvertaken = !busy && tag !== draft.tag && !isSaved;
  const discard2 = () => Promise.resolve(keep(url, null));
  const save = () => run(async () => {
    const headers = { "if-match": tag };
    const body = writeText(draft.file, draft.typed);
    await ask(`${url}?seen_ms=${nodeTime()}`, { method: "PUT", body, headers }).finally(done);
    keep(url, null);
  });
  return /* @__PURE__ */ a("div", { class: "edit", children: [
    /* @__PURE__ */ a(
      "textarea",
      {
        "aria-label": label,
        value: draft.typed,
        rows: 12,
        readOnly: busy,
        onInput: (event) => keep(url, { ...draft, typed: event.currentTarget.value })
      }
    ),
    /* @__PURE__ */ a("div", { role: "status", children: [
      foreign && /* @__PURE__ */ a(Mark, { state: "bad", children: words.editor.foreign(safe(foreign)) }),
      " ",
      isOvertaken && /* @__PURE__ */ a(Mark, { state: "warn", children: words.editor.overtaken })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: isOvertaken ? "danger" : "main", disabled: busy || !!foreign, onClick: save, children: isOvertaken ? words.editor.replace : t.save }),
      (failure || foreign || isOvertaken || !present2) && !busy && /* @__PURE__ */ a("button", { type: "button", onClick: () => saveAs(decode(last(path2)), draft.typed), children: words.editor.download }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => isChanged(draft) && !isSaved ? setAsks(true) : discard2(), children: t.cancel })
    ] }),
    asks && /* @__PURE__ */ a(
      Ask,
      {
        title: words.editor.discard,
        action: words.editor.discard,
        isFinal: true,
        send: discard2,
        close: () => setAsks(false),
        children: /* @__PURE__ */ a("p", { children: words.editor.unsaved })
      }
    )
  ] });
};

// src/screens/preview.tsx
var TYPES = {
  png: ["picture", "image/png"],
  jpg: ["picture", "image/jpeg"],
  jpeg: ["picture", "image/jpeg"],
  gif: ["picture", "image/gif"],
  webp: ["picture", "image/webp"],
  avif: ["picture", "image/avif"],
  bmp: ["picture", "image/bmp"],
  svg: ["picture", "image/svg+xml"],
  pdf: ["pdf", "application/pdf"],
  mp3: ["sound", "audio/mpeg"],
  wav: ["sound", "audio/wav"],
  ogg: ["sound", "audio/ogg"],
  flac: ["sound", "audio/flac"],
  m4a: ["sound", "audio/mp4"],
  mp4: ["film", "video/mp4"],
  webm: ["film", "video/webm"]
};
var MOST2 = 256 << 20;
var TEXT = 256 << 10;
var EDITABLE = 1 << 20;
var contentOf = (reply) => reply.arrayBuffer().catch((error) => {
  throw new Failure("broken-off", String(error));
});
var load = async (bucket, path2, bytes, at) => {
  const name = last(path2).toLowerCase();
  const [usual, media] = TYPES[name.split(".").at(-1) ?? ""] ?? ["text", "text/plain"];
  const kind = recorded(last(path2)) === "voice" ? "sound" : usual;
  const url = fileUrl(bucket, path2) + (at ? `?${atQuery(at)}` : "");
  if (kind !== "text") {
    if (bytes > MOST2 || kind === "pdf" && !navigator.pdfViewerEnabled) return null;
    const content = await contentOf(await request(url));
    return { kind, url: URL.createObjectURL(new Blob([content], { type: media })), file: null, tag: null };
  }
  const isWhole = bytes <= EDITABLE;
  const reply = await request(url, isWhole ? {} : { headers: { range: `bytes=0-${TEXT - 1}` } });
  const file = readText(new Uint8Array(await contentOf(reply)), isWhole);
  return file && { kind, url: "", file, tag: isWhole && !at ? reply.headers.get("etag") : null };
};
var Preview = ({ bucket, path: path2, bytes, blake3, at, plays }) => {
  const [shown2, setShown] = s();
  const [failure, setFailure] = s(null);
  const [loads, setLoads] = s(0);
  const [isWhole, setWhole] = s(false);
  y(() => {
    let [isWanted, url] = [true, ""];
    setFailure(null);
    load(bucket, path2, bytes, at).then(
      (found) => {
        url = found?.url ?? "";
        if (isWanted) setShown(found);
        else URL.revokeObjectURL(url);
      },
      (error) => isWanted && setFailure(notice(error))
    );
    return () => {
      isWanted = false;
      URL.revokeObjectURL(url);
    };
  }, [bucket, path2, blake3, at, loads]);
  const reload = () => {
    setShown(void 0);
    setLoads(loads + 1);
  };
  const name = t.previewOf(safe(decode(last(path2))));
  if (!at && hasDraft(bucket, path2))
    return /* @__PURE__ */ a(Editor, { bucket, path: path2, label: name, present: shown2 ?? null, done: reload });
  if (failure) return /* @__PURE__ */ a(Trouble, { failure, again: reload });
  if (!shown2)
    return /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: shown2 === void 0 ? t.loading : t.noPreview }) });
  const { file, tag, kind } = shown2;
  const content = /* @__PURE__ */ a(Content, { label: name, shown: shown2, bytes, plays: !!plays });
  return /* @__PURE__ */ a($, { children: [
    isWhole ? /* @__PURE__ */ a(Dialog, { title: safe(decode(last(path2))), close: () => setWhole(false), children: /* @__PURE__ */ a("div", { class: "whole-window", children: content }) }) : content,
    /* @__PURE__ */ a("div", { class: "row", children: [
      kind !== "sound" && !plays && /* @__PURE__ */ a("button", { type: "button", onClick: () => setWhole(true), children: t.enlarge }),
      may("write") && file && tag && /* @__PURE__ */ a("button", { type: "button", onClick: () => beginDraft(bucket, path2, file, tag), children: t.edit })
    ] })
  ] });
};
var Content = ({ label, shown: { kind, url, file }, bytes, plays }) => {
  switch (kind) {
    case "picture":
      return /* @__PURE__ */ a("img", { class: "preview", src: url, alt: label });
    case "pdf":
      return /* @__PURE__ */ a("iframe", { class: "preview", src: url, title: label });
    case "sound":
      return /* @__PURE__ */ a("audio", { class: "preview", src: url, controls: true, autoPlay: plays, "aria-label": label });
    case "film":
      return /* @__PURE__ */ a("video", { class: "preview", src: url, controls: true, autoPlay: plays, "aria-label": label });
    default:
      return /* @__PURE__ */ a($, { children: [
        /* @__PURE__ */ a("pre", { class: "preview", role: "region", "aria-label": label, tabIndex: 0, children: safeText(linesOf(file?.text ?? "").join("\n")) }),
        bytes > EDITABLE && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.beginning(size(TEXT)) }) })
      ] });
  }
};

// src/screens/compare.tsx
var isReadable = (version) => !!version.blake3 && (version.kept || version.present);
var compare3 = async (url, old, now2) => {
  if (Math.max(old.size ?? 0, now2.size ?? 0) > EDITABLE) return words.compare.tooLarge(size(EDITABLE));
  const read = async ({ txid }) => new Uint8Array(await contentOf(await request(`${url}?${atQuery(txid)}`)));
  const [a2, b] = await Promise.all([read(old), read(now2)]);
  if (a2.length === b.length && a2.every((byte, at) => byte === b[at])) return words.compare.same;
  const [oldFile, newFile] = [readText(a2), readText(b)];
  if (!oldFile || !newFile) return words.compare.noText;
  const pairs = sideBySide(oldFile.text, newFile.text);
  if (!pairs) return words.compare.tooDifferent;
  return pairs.length > 0 ? pairs : words.compare.onlyForm;
};
var marked = ({ text: text2, differs }) => differs ? /* @__PURE__ */ a("mark", { children: safeText(text2) }) : safeText(text2);
var Side = ({ line: line2, pieces, mark: mark2 }) => {
  const Tag = mark2 ?? "span";
  return /* @__PURE__ */ a("td", { class: line2 && mark2 ? mark2 : "", children: line2 && /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("small", { children: [
      line2.number,
      " ",
      mark2 && (mark2 === "del" ? "−" : "+")
    ] }),
    /* @__PURE__ */ a(Tag, { children: pieces?.map(marked) ?? safeText(line2.text) })
  ] }) });
};
var Sides = ({ old, now: now2, differs }) => {
  const pieces = A(() => differs && old && now2 ? changedWords(old.text, now2.text) : [], [old, now2]);
  return /* @__PURE__ */ a("tr", { children: [
    /* @__PURE__ */ a(Side, { line: old, pieces: pieces[0], mark: differs ? "del" : null }),
    /* @__PURE__ */ a(Side, { line: now2, pieces: pieces[1], mark: differs ? "ins" : null })
  ] });
};
var rowOf2 = (pair) => typeof pair === "number" ? /* @__PURE__ */ a("tr", { children: /* @__PURE__ */ a("td", { colSpan: 2, class: "gap", children: words.compare.equalLines(number(pair)) }) }) : /* @__PURE__ */ a(Sides, { ...pair });
var Compare = ({ bucket, path: path2, version, versions: versions3, close: close3 }) => {
  const placeOf4 = (txid2) => versions3.findIndex((one) => one.txid === txid2);
  const at = placeOf4(version.txid);
  const [txid, setTxid] = s((versions3[at + 1] ?? versions3[at - 1])?.txid);
  const other = versions3[placeOf4(txid)] ?? version;
  const [old, now2] = placeOf4(txid) > at ? [other, version] : [version, other];
  const { data, failure } = useData(() => compare3(fileUrl(bucket, path2), old, now2), [old.txid, now2.txid], false);
  const title = words.compare.title(safe(decode(last(path2))));
  return /* @__PURE__ */ a(Dialog, { title, close: close3, children: [
    /* @__PURE__ */ a("label", { class: "compare", children: [
      words.compare.with(local(version.time)),
      /* @__PURE__ */ a("select", { value: txid, onChange: (event) => setTxid(event.currentTarget.value), children: versions3.toSpliced(at, 1).map((one) => /* @__PURE__ */ a("option", { value: one.txid, children: [
        local(one.time),
        ", ",
        size(one.size ?? 0)
      ] }, one.txid)) })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    !data && !failure && /* @__PURE__ */ a(Mark, { state: "busy", children: t.loading }),
    typeof data === "string" && /* @__PURE__ */ a("p", { children: data }),
    Array.isArray(data) && /* @__PURE__ */ a("table", { class: "pairs", "aria-label": title, children: [
      /* @__PURE__ */ a("thead", { children: /* @__PURE__ */ a("tr", { children: [
        /* @__PURE__ */ a("th", { scope: "col", children: words.compare.older(local(old.time)) }),
        /* @__PURE__ */ a("th", { scope: "col", children: words.compare.newer(local(now2.time)) })
      ] }) }),
      /* @__PURE__ */ a("tbody", { children: data.map(rowOf2) })
    ] })
  ] });
};

// src/screens/damage.tsx
var Bar = ({ ranges, size: size2 }) => /* @__PURE__ */ a("svg", { viewBox: "0 0 100 4", preserveAspectRatio: "none", class: "bar", role: "img", "aria-label": t.whereDamaged, children: [
  /* @__PURE__ */ a("rect", { width: "100", height: "4" }),
  ranges.map(([first, end3]) => {
    const width = Math.max(1, (end3 - first + 1) / size2 * 100);
    return /* @__PURE__ */ a("rect", { class: "hurt", x: Math.min(first / size2 * 100, 100 - width), width, height: "4" }, first);
  })
] });
var Difference = ({ entry }) => {
  const isForeign2 = entry.state === "foreign";
  const ranges = entry.ranges ?? [];
  return /* @__PURE__ */ a($, { children: [
    !isForeign2 && /* @__PURE__ */ a("p", { children: t.damagedText }),
    isForeign2 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.foreignText }) }),
    !isForeign2 && ranges.length === 0 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.allDiffers }) }),
    ranges.slice(0, 3).map(([first, end3]) => /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.bytesDiffer(number(first), number(end3), entry.block ?? 0) }) }, first)),
    ranges.length > 3 && /* @__PURE__ */ a("p", { children: t.moreRanges(ranges.length - 3) }),
    ranges.length > 0 && /* @__PURE__ */ a(Bar, { ranges, size: entry.size })
  ] });
};
var restoreWith = async (bucket, path2, copy) => {
  try {
    return JSON.parse(await upload(`/v1/buckets/${bucket}/restore/${path2}`, copy)).saved ?? null;
  } catch (error) {
    throw failureOf(error).kind === "precondition" ? new Failure("other-copy", copy.name) : error;
  }
};
var repair = async (bucket, path2) => (await post(`/v1/buckets/${bucket}/repair/${path2}`)).saved ?? null;
var Saved = ({ place }) => place ? /* @__PURE__ */ a($, { children: [
  t.replacedSaved,
  " ",
  /* @__PURE__ */ a("code", { children: safe(place) })
] }) : /* @__PURE__ */ a($, { children: t.restore.repaired });
var Damage = ({ bucket, path: path2, entry }) => {
  const { busy, failure, run } = useWork();
  const input = _(null);
  const [outcome, setOutcome] = s(null);
  if (entry.state !== "damaged" && entry.state !== "foreign") return outcome && /* @__PURE__ */ a("p", { role: "status", children: outcome });
  const checkAgain = () => post(`/v1/buckets/${bucket}/verify/${path2}`);
  const accept2 = () => run(async () => {
    await post(`/v1/buckets/${bucket}/accept/${path2}`);
    setOutcome(null);
    await checkAgain();
  });
  const replace = (work2) => run(async () => {
    setOutcome(/* @__PURE__ */ a(Saved, { place: await work2() }));
    await checkAgain();
  });
  const restore2 = (file) => file && replace(() => restoreWith(bucket, path2, file));
  const isDamaged = entry.state === "damaged";
  return /* @__PURE__ */ a("section", { class: "damage", "aria-label": t.state, children: [
    /* @__PURE__ */ a(Difference, { entry }),
    /* @__PURE__ */ a(Trouble, { failure }),
    may("owner") && /* @__PURE__ */ a("div", { class: "row", children: [
      isDamaged && /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: () => replace(() => repair(bucket, path2)), children: t.restore.repair }),
      entry.blake3 && /* @__PURE__ */ a(
        "button",
        {
          type: "button",
          disabled: busy,
          onClick: () => input.current?.click(),
          children: t.haveRightCopy
        }
      ),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: accept2, children: t.signIt }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(checkAgain), children: t.checkAgain })
    ] }),
    /* @__PURE__ */ a(
      "input",
      {
        ref: input,
        type: "file",
        hidden: true,
        "aria-label": t.haveRightCopy,
        onChange: (event) => restore2(event.currentTarget.files?.[0])
      }
    )
  ] });
};

// src/screens/make-proof.tsx
var SHOWN = { showsWarnings: true };
var escape = (text2) => text2.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
var onePage = async (name, proof, vkey) => {
  const page = await (await request("/ui/check.html")).text();
  const open = proof.open ? ` data-open="${escape(proof.open)}"` : "";
  const given = `<div hidden id="given" data-proof="${escape(proof.proof ?? "")}" data-state="${escape(proof.state ?? "")}"${open}></div>`;
  const facts = [t.proofOf(name), t.proofMade(exact((/* @__PURE__ */ new Date()).toISOString())), t.proofKey(vkey)];
  const shown2 = facts.map((fact) => `<p>${escape(fact)}</p>`).join("");
  return page.replace('<div id="checker">', () => `${given}${shown2}<div id="checker">`);
};
var ofPast = async (url, { at, txid, hasState }) => {
  const proof = await ask(`${url}&${atQuery(at)}&state=${hasState}`, SHOWN);
  if (proof.txid !== txid) throw new Failure("internal", `the proof is about ${proof.txid}, and not about ${txid}`);
  return proof;
};
var make = async (bucket, path2, past) => {
  const { ledger, buckets, nodes = [] } = await ask("/v1/status");
  const vkey = nodes.length > 1 && (await ask("/v1/stake")).key || ledger.vkey;
  const isEncrypted = buckets.some(({ origin, locked }) => origin === bucket && typeof locked === "boolean");
  const url = `/v1/buckets/${bucket}/proof/${path2}?open=${isEncrypted}`;
  if (past) return { vkey, newest: await ofPast(url, past), first: null };
  const newest2 = await ask(`${url}&state=true`, SHOWN);
  return {
    vkey,
    newest: newest2,
    first: newest2.unchanged_since ? await ask(`${url}&first=true`, SHOWN) : null
  };
};
var Confirmed2 = ({ proof }) => /* @__PURE__ */ a($, { children: [
  proof.confirmed ? /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "ok", children: t.witnesses.proofConfirmed }) }) : /* @__PURE__ */ a("p", { children: [
    /* @__PURE__ */ a(Mark, { state: "warn", children: t.witnesses.proofUnconfirmed }),
    " ",
    /* @__PURE__ */ a("a", { href: WITNESSES, children: t.witnesses.title })
  ] }),
  /* @__PURE__ */ a(Warnings, { of: proof.warning_list })
] });
var MakeProof = ({ bucket, path: path2, past, close: close3 }) => {
  const [hasState, setHasState] = s(false);
  const load4 = () => make(bucket, path2, past && { ...past, hasState });
  const { data: made, failure } = useData(load4, [bucket, path2, past, hasState], !past);
  const [wantsFirst, setWantsFirst] = s(false);
  const data = wantsFirst && made?.first || made?.newest;
  const { busy, failure: unsaved, run } = useWork();
  const plain = decode(last(path2));
  const name = safe(plain);
  const vkey = made?.vkey ?? "";
  const saveFiles = () => {
    if (!data?.proof) return;
    saveAs(`${plain}.tlog-proof`, data.proof);
    if (data.state) saveAs(`${plain}.tlog-proof.state`, data.state);
    if (data.open) saveAs(`${plain}.tlog-proof.open`, data.open);
    saveAs("log.vkey", `${vkey}
`);
  };
  const savePage = () => run(async () => {
    if (data) saveAs(`${plain}.proof.html`, await onePage(name, data, vkey), "text/html");
  });
  return /* @__PURE__ */ a(Dialog, { title: t.makeProof, close: close3, children: [
    /* @__PURE__ */ a("p", { children: t.proofShows(name) }),
    made?.first?.time && /* @__PURE__ */ a(Tick, { label: t.proofFirst(local(made.first.time)), is: wantsFirst, set: setWantsFirst }),
    past && !hasState && /* @__PURE__ */ a("p", { children: t.past.proofOfVersion }),
    past?.hasState && /* @__PURE__ */ a(Tick, { label: t.past.proveState, is: hasState, set: setHasState }),
    data?.time && /* @__PURE__ */ a("p", { children: t.proofDate(local(data.time)) }),
    data && /* @__PURE__ */ a(Confirmed2, { proof: data }),
    data?.open && /* @__PURE__ */ a("p", { children: t.proofOpens }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unsaved }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy || !data?.proof || !vkey, onClick: savePage, children: t.proofAsPage }),
      /* @__PURE__ */ a("button", { type: "button", disabled: !data?.proof || !vkey, onClick: saveFiles, children: t.proofAsFiles })
    ] }),
    /* @__PURE__ */ a("p", { children: t.proofKeep }),
    vkey && /* @__PURE__ */ a(OwnKey, { vkey })
  ] });
};

// src/screens/tokens.tsx
var titleOf = (token) => safe(token.name) || short(token.sha256);
var ownerOf = (token) => token.wallet ? t.tokens.yours(token.wallet) : t.tokens.ownedBy(safe(token.owner_name ?? token.owner));
var Tokens = ({ after }) => {
  const { data, failure, reload } = useData(() => ask(`/v1/tokens?n=120${after && `&after=${after}`}`), [after]);
  const { busy, failure: unread, run } = useWork();
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Title, { children: t.screens.tokens }),
      /* @__PURE__ */ a(Choose, { label: t.tokens.lookUp, take: ([file]) => run(async () => go("token", await digest(file))) })
    ] }),
    /* @__PURE__ */ a("p", { children: t.tokens.explained }),
    busy && /* @__PURE__ */ a(Mark, { state: "busy", children: t.hashing }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unread, again: reload }),
    data?.tokens.length === 0 && /* @__PURE__ */ a("div", { class: "empty", children: [
      /* @__PURE__ */ a("p", { children: t.tokens.howTo }),
      /* @__PURE__ */ a("a", { class: "button", href: link("folders"), children: t.chooseInFolders })
    ] }),
    /* @__PURE__ */ a("ul", { class: "cards", children: data?.tokens.map((token) => /* @__PURE__ */ a("li", { class: "card", children: [
      /* @__PURE__ */ a("h2", { children: /* @__PURE__ */ a("a", { href: link("token", token.sha256), children: titleOf(token) }) }),
      /* @__PURE__ */ a("p", { children: ownerOf(token) }),
      /* @__PURE__ */ a("p", { class: "where", children: t.tokens.seatsTaken(token.users.length, token.seats) })
    ] }, token.sha256)) }),
    data?.next && /* @__PURE__ */ a("a", { class: "button", href: link("tokens", data.next), children: t.tokens.next })
  ] });
};
var TokenLink = ({ sha256: sha2562 }) => {
  const { data } = useData(() => ask(`/v1/tokens/${sha2562}`), [sha2562], false);
  return data && /* @__PURE__ */ a("p", { children: [
    /* @__PURE__ */ a("a", { href: link("token", sha2562), children: t.tokens.hasToken(titleOf(data)) }),
    ". ",
    ownerOf(data)
  ] });
};
var Mint = ({ bucket, path: path2, close: close3 }) => {
  const { data } = useData(() => ask("/v1/buckets"), [], false);
  const isEncrypted = data?.buckets.some(({ origin, locked }) => origin === bucket && typeof locked === "boolean");
  const send2 = async (field) => {
    const wanted2 = {
      bucket,
      ...named(path2),
      title: field("title"),
      seats: Number(field("seats")),
      open: field("open") !== ""
    };
    go("token", (await post("/v1/tokens", wanted2)).sha256);
  };
  return /* @__PURE__ */ a(Ask, { title: t.tokens.mint, action: t.tokens.mintNow, send: send2, close: close3, children: [
    /* @__PURE__ */ a("p", { children: t.tokens.mintText }),
    /* @__PURE__ */ a("label", { children: [
      t.tokens.title,
      /* @__PURE__ */ a("input", { name: "title", required: true, defaultValue: decode(last(path2)) })
    ] }),
    /* @__PURE__ */ a("label", { children: [
      t.tokens.seats,
      /* @__PURE__ */ a("input", { name: "seats", type: "number", required: true, min: 0, max: 64, defaultValue: "1" })
    ] }),
    isEncrypted && /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a("input", { type: "checkbox", name: "open", required: true }),
      t.tokens.reveals
    ] })
  ] });
};

// src/screens/version.tsx
var bringBack = ({ bucket, path: path2 }, at, time) => {
  wanted.value = { bucket, path: path2, at, time, isFolder: false, next: link("file", bucket, path2) };
};
var DownloadVersion = ({ bucket, path: path2, at }) => {
  const { busy, failure, run } = useWork();
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(() => download(bucket, path2, at)), children: t.download }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};
var Note = ({ line: line2, version }) => {
  if (line2.op === "put" && !line2.blake3 && !line2.target) return /* @__PURE__ */ a("small", { children: t.past.sizeOnly });
  if (!version) return null;
  if (version.present) return /* @__PURE__ */ a(Mark, { state: "none", children: t.past.isPresent });
  if (!version.kept) return /* @__PURE__ */ a(Mark, { state: "warn", children: t.past.isNotKept });
  if (version.damaged) return /* @__PURE__ */ a(Mark, { state: "bad", children: t.isDamaged });
  return isForeign(line2) ? /* @__PURE__ */ a("small", { children: t.past.foreignText }) : null;
};
var isForeign = (line2) => line2.cause === "foreign" && line2.op !== "accept";
var Content2 = ({ bucket, path: path2, line: line2, close: close3 }) => /* @__PURE__ */ a(Dialog, { title: t.past.versionOf(safe(decode(last(path2))), local(line2.time)), close: close3, children: [
  /* @__PURE__ */ a("p", { children: size(line2.size ?? 0) }),
  /* @__PURE__ */ a(Preview, { bucket, path: path2, bytes: line2.size ?? 0, blake3: line2.blake3 ?? null, at: line2.txid }),
  /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a(DownloadVersion, { bucket, path: path2, at: line2.txid }) })
] });
var VersionActions = ({ bucket, path: path2, line: line2, version, readable, mayRestore }) => {
  const [shows, setShows] = s(null);
  const [hasDetails, setDetails] = s(false);
  const close3 = () => setShows(null);
  const time = local(line2.time);
  const action = (label, act) => /* @__PURE__ */ a("button", { type: "button", class: "plain", "aria-label": t.past.ofVersion(label, time), onClick: act, children: label });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("div", { children: /* @__PURE__ */ a(Note, { line: line2, version }) }),
    /* @__PURE__ */ a("div", { class: "actions", children: [
      line2.blake3 && (version?.kept || version?.present) && action(words.versions.preview, () => setShows("content")),
      version && isReadable(version) && readable.length > 1 && action(words.compare.action, () => setShows("compare")),
      mayRestore && version?.kept && !version.present && action(t.past.bringBack, () => bringBack({ bucket, path: path2 }, line2.txid, line2.time)),
      /* @__PURE__ */ a(
        "button",
        {
          type: "button",
          class: "plain soft",
          "aria-expanded": hasDetails,
          "aria-label": t.past.ofVersion(t.details, time),
          onClick: () => setDetails(!hasDetails),
          children: t.details
        }
      )
    ] }),
    hasDetails && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(Standing, { line: line2 }),
      /* @__PURE__ */ a("div", { class: "actions", children: [
        line2.blake3 && version && action(t.makeProof, () => setShows("proof")),
        /* @__PURE__ */ a(
          "a",
          {
            href: pastLink(bucket, line2.time, parent(pathOf(line2))),
            "aria-label": t.past.ofVersion(t.past.folderThen, time),
            children: t.past.folderThen
          }
        )
      ] })
    ] }),
    shows === "content" && /* @__PURE__ */ a(Content2, { bucket, path: path2, line: line2, close: close3 }),
    shows === "compare" && version && /* @__PURE__ */ a(Compare, { bucket, path: path2, version, versions: readable, close: close3 }),
    shows === "proof" && /* @__PURE__ */ a(
      MakeProof,
      {
        bucket,
        path: path2,
        past: { at: line2.txid, txid: line2.txid, hasState: false },
        close: close3
      }
    )
  ] });
};

// src/screens/file.tsx
var Panel = ({
  path: path2,
  back,
  children
}) => {
  const name = safe(decode(last(path2)));
  const title = _(null);
  y(() => title.current?.focus({ preventScroll: true }), []);
  const key5 = (event) => {
    const isElsewhere = event.target instanceof HTMLElement && event.target.closest("dialog, textarea");
    if (event.key === "Escape" && !isElsewhere) location.hash = back;
  };
  return /* @__PURE__ */ a("aside", { "aria-label": name, class: "file", onKeyDown: key5, children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a("h2", { ref: title, tabIndex: -1, children: name }),
      /* @__PURE__ */ a("a", { class: "button", href: back, children: t.close })
    ] }),
    children
  ] });
};
var OneFile = ({ bucket, path: path2, begin: begin2 }) => {
  const { data, failure, reload } = useData(
    () => ask(`/v1/buckets/${bucket}/entries/${path2}?n=1`),
    [bucket, path2]
  );
  const isAbsent = failure?.kind === "file-missing";
  const entry = isAbsent ? void 0 : data?.entries[0];
  const isFolder = !!data && !isAbsent && (!entry || decode(pathOf(entry)) !== decode(path2));
  y(() => {
    if (isFolder) location.replace(link("folders", bucket, path2));
  }, [isFolder]);
  const file = isFolder ? void 0 : entry;
  return /* @__PURE__ */ a(Panel, { path: path2, back: link("folders", bucket, parent(path2)), children: [
    /* @__PURE__ */ a(Trouble, { failure }),
    entry && file && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { children: [
        size(entry.size),
        ", ",
        /* @__PURE__ */ a(StateOf, { entry })
      ] }),
      may("owner") && entry.sha256 && /* @__PURE__ */ a(TokenLink, { sha256: entry.sha256 }),
      /* @__PURE__ */ a(Damage, { bucket, path: path2, entry }),
      /* @__PURE__ */ a(Actions, { bucket, path: path2, entry, begin: begin2 })
    ] }),
    failure?.kind !== "passphrase" && /* @__PURE__ */ a(History, { bucket, path: path2 }),
    file?.state === "foreign" && /* @__PURE__ */ a(ForeignPreview, { bucket, path: path2, entry: file }),
    file && file.state !== "damaged" && file.state !== "foreign" && /* @__PURE__ */ a(Preview, { bucket, path: path2, bytes: file.size, blake3: file.blake3 ?? null }),
    (isAbsent || entry?.state === "damaged" || entry?.state === "foreign") && /* @__PURE__ */ a(Editor, { bucket, path: path2, label: t.edit, present: null, done: reload })
  ] });
};
var foreignVersion = async (bucket, path2) => {
  const [line2] = await all(`${routeOf(bucket, "versions", path2)}?n=1`);
  return line2?.present && line2.cause === "foreign" ? line2.txid : null;
};
var ForeignPreview = ({
  bucket,
  path: path2,
  entry
}) => {
  const { data: at } = useData(() => foreignVersion(bucket, path2), [bucket, path2, entry.modified], false);
  return at ? /* @__PURE__ */ a(Preview, { bucket, path: path2, bytes: entry.size, blake3: entry.blake3 ?? null, at }) : null;
};
var downloadPresent = async (bucket, path2, { state }) => {
  if (state !== "foreign" && state !== "damaged") return download(bucket, path2);
  const at = await foreignVersion(bucket, path2);
  if (!at) await request(`/v1/buckets/${bucket}/files/${path2}?check_first=true`, { headers: { Range: "bytes=0-0" } });
  return download(bucket, path2, at ?? void 0);
};
var Actions = ({ bucket, path: path2, entry, begin: begin2 }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s(null);
  const close3 = () => setAsks(null);
  const button = (what, label) => /* @__PURE__ */ a("button", { type: "button", onClick: () => begin2({ what, entries: [entry] }), children: label });
  const prove = () => run(async () => {
    const { findings } = await post(`/v1/buckets/${bucket}/verify/${path2}`);
    const found = findings.find((one) => pathOf(one) === pathOf(entry) && one.difference !== "foreign");
    if (findings.length > 0 && await foreignVersion(bucket, path2)) setAsks("foreign");
    else setAsks(found && found.fields.join() !== "mode" ? "differs" : "proof");
  });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("div", { class: "row", children: [
      entry.blake3 && /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: prove, children: t.makeProof }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(() => downloadPresent(bucket, path2, entry)), children: t.download }),
      may("owner") && entry.blake3 && button("give", t.mail.give),
      may("write") && /* @__PURE__ */ a(More, { label: t.moreOf(safe(decode(last(path2)))), children: [
        may("owner") && /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("mint"), children: t.tokens.mint }),
        button("rename", t.rename),
        button("move", words.list.move),
        button("delete", t.deleteFile)
      ] })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    asks === "mint" && /* @__PURE__ */ a(Mint, { bucket, path: path2, close: close3 }),
    (asks === "differs" || asks === "foreign") && /* @__PURE__ */ a(Dialog, { title: t.makeProof, close: close3, children: [
      /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: asks === "foreign" ? t.isForeign : t.allDiffers }) }),
      /* @__PURE__ */ a("p", { children: asks === "foreign" ? t.proofOfForeign : t.proofOfEarlier }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("proof"), children: t.proveEarlier })
    ] }),
    asks === "proof" && /* @__PURE__ */ a(MakeProof, { bucket, path: path2, close: close3 })
  ] });
};
var versionsOf = async (bucket, history, copy) => {
  const sha2562 = await digest(copy);
  const isEncrypted = history.some((line2) => line2.blake3 && !line2.sha256);
  const found = isEncrypted ? await all(`/v1/search?pattern=${sha2562}&bucket=${bucket}`) : [];
  const isSame = (line2) => line2.sha256 === sha2562 || found.some((one) => one.txid === line2.txid && !one.path?.includes(sha2562));
  return history.filter(isSame).map((line2) => line2.txid);
};
var ROWS3 = 200;
var useVersions = (bucket, path2, history, most) => {
  const url = `${routeOf(bucket, "versions", path2)}?n=${most}`;
  const { data, failure, reload } = useData(() => all(url), [url], false);
  const isKnown = (line2) => !!data?.some(({ txid }) => txid === line2.txid);
  const newest2 = history.find((line2) => line2.op !== "put" || !!line2.blake3 || !!line2.target);
  const unknown = (data ?? failure) && newest2 && !isKnown(newest2) ? newest2.txid : null;
  y(() => {
    if (unknown) reload();
  }, [unknown]);
  return data ?? [];
};
var asSave = (line2) => line2.op === "rename" && line2.event?.kind === "saved" ? { ...line2, op: "put", from: null } : line2;
var wordsFor = (line2) => line2.op === "put" ? words.versions[markOf(line2) ?? (line2.event?.kind === "touched" ? "touched" : "saved")] : void 0;
var FIRST_ROWS = 4;
var HistoryRows = ({ bucket, path: path2, history, versions: versions3, mayRestore, old, children }) => {
  const [showsAll, setShowsAll] = s(false);
  const [isLong, setLong] = s(false);
  const isStep = (line2) => line2.event?.kind === "temporary" && !versions3.some(({ txid }) => txid === line2.txid);
  const steps = history.filter(isStep).length;
  const shown2 = showsAll ? history : history.filter((line2) => !isStep(line2));
  const notes = history.filter(isNote).toReversed();
  const row = (line2) => /* @__PURE__ */ a("li", { class: old?.versions.includes(line2.txid) ? "found" : "", children: [
    /* @__PURE__ */ a(Moment, { of: line2.time }),
    /* @__PURE__ */ a("br", {}),
    isStep(line2) && `${safe(line2.path ?? "")} `,
    /* @__PURE__ */ a(What, { line: showsAll ? line2 : asSave(line2), words: wordsFor(showsAll ? line2 : asSave(line2)) }),
    /* @__PURE__ */ a(By, { line: line2 }),
    notes.map((note) => isAbout(note, line2) && /* @__PURE__ */ a(OneNote, { line: note }, note.txid)),
    /* @__PURE__ */ a(
      VersionActions,
      {
        bucket,
        path: path2,
        line: line2,
        version: versions3.find(({ txid }) => txid === line2.txid),
        readable: versions3.filter(isReadable),
        mayRestore
      }
    ),
    old?.versions.includes(line2.txid) && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "ok", children: t.isThisVersion(safe(old.name)) }) })
  ] }, line2.txid);
  const lone = (note) => !shown2.some((line2) => isAbout(note, line2)) && /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a(OneNote, { line: note }) }, note.txid);
  const rows = shown2.map((line2) => isNote(line2) ? lone(line2) : row(line2)).filter(Boolean);
  const isCut = !isLong && !old && !showsAll && rows.length > FIRST_ROWS + 1;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("ol", { class: "line", children: isCut ? rows.slice(0, FIRST_ROWS) : rows }),
    isCut && /* @__PURE__ */ a("button", { type: "button", onClick: () => setLong(true), children: words.versions.all }),
    !isCut && children,
    steps > 0 && /* @__PURE__ */ a(Tick, { label: t.past.showSteps(steps), is: showsAll, set: setShowsAll })
  ] });
};
var History = ({ bucket, path: path2 }) => {
  const [most, setMost] = s(ROWS3);
  const url = `${routeOf(bucket, "log", path2)}?n=${most}&events=true`;
  const { data, failure, reload } = useData(() => all(url), [url]);
  const changes = data?.filter((line2) => !isNote(line2)) ?? [];
  const versions3 = useVersions(bucket, path2, changes, most);
  const { folder } = useFolder(bucket);
  const takesNotes = !!folder && typeof folder.locked !== "boolean" && changes.length > 0;
  const [old, setOld] = s(null);
  const { busy, failure: unread, run } = useWork();
  const input = _(null);
  const compare4 = (file) => {
    if (file && data) run(async () => setOld({ name: file.name, versions: await versionsOf(bucket, data, file) }));
  };
  const drop = (event) => {
    event.preventDefault();
    event.stopPropagation();
    compare4(event.dataTransfer?.files[0]);
  };
  return /* @__PURE__ */ a("section", { "aria-label": t.versionsOfFile, onDragOver: (event) => event.preventDefault(), onDrop: drop, children: [
    /* @__PURE__ */ a("h3", { children: t.versionsOfFile }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unread }),
    /* @__PURE__ */ a(
      HistoryRows,
      {
        bucket,
        path: path2,
        history: data ?? [],
        versions: versions3,
        mayRestore: canRestore(folder),
        old,
        children: data?.length === most && /* @__PURE__ */ a("button", { type: "button", onClick: () => setMost(most + ROWS3), children: t.past.older })
      }
    ),
    /* @__PURE__ */ a("p", { role: "status", children: old?.versions.length === 0 && /* @__PURE__ */ a(Mark, { state: "warn", children: t.isNoVersion(safe(old.name)) }) }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      may("write") && takesNotes && /* @__PURE__ */ a(NewNote, { bucket, path: path2, changes, done: reload }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, title: t.oldCopy, onClick: () => input.current?.click(), children: t.compareCopy })
    ] }),
    /* @__PURE__ */ a(
      "input",
      {
        ref: input,
        type: "file",
        hidden: true,
        "aria-label": t.compareCopy,
        onChange: (event) => compare4(event.currentTarget.files?.[0])
      }
    )
  ] });
};

// src/screens/ticked.tsx
var fetchAll = ({ bucket, entries }) => {
  const [first] = entries;
  if (entries.length === 1 && first?.kind === "file") return downloadPresent(bucket, pathOf(first), first);
  return downloadArchive(bucket, parent(pathOf(first ?? {})), entries.map(pathOf));
};
var Buttons = (props) => {
  const { entries, begin: begin2, run } = props;
  const button = (what, label) => /* @__PURE__ */ a("button", { type: "button", onClick: () => begin2({ what, entries }), children: label });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("button", { type: "button", onClick: () => run(() => fetchAll(props)), children: t.download }),
    may("write") && entries.length === 1 && button("rename", t.rename),
    may("write") && button("move", words.list.move),
    may("owner") && button("give", t.mail.give),
    may("write") && button("delete", t.deleteFile)
  ] });
};
var Ticked = (props) => {
  const { failure, run } = useWork();
  return /* @__PURE__ */ a("div", { class: "row", role: "group", "aria-label": words.list.actions, children: [
    /* @__PURE__ */ a("b", { role: "status", children: words.list.ticked(number(props.entries.length)) }),
    /* @__PURE__ */ a(Buttons, { ...props, run }),
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true })
  ] });
};
var RowMenu = ({ bucket, entry, begin: begin2, run }) => /* @__PURE__ */ a(More, { label: words.list.actionsFor(nameOf3(pathOf(entry))), isSmall: true, children: [
  entry.kind !== "directory" && /* @__PURE__ */ a("button", { type: "button", onClick: () => go("file", bucket, pathOf(entry)), children: words.list.versions }),
  /* @__PURE__ */ a(Buttons, { bucket, entries: [entry], begin: begin2, run })
] });

// src/dragging.ts
var dragged = [];
var marked2 = null;
var TYPE = `application/x-wizefs-${Math.random()}`;
var beginDrag = ({ dataTransfer }, entries) => {
  if (!dataTransfer) return;
  dragged = entries;
  dataTransfer.setData(TYPE, "entries");
  dataTransfer.effectAllowed = "move";
};
var mark = (target) => {
  marked2?.removeAttribute("data-over");
  target?.setAttribute("data-over", "true");
  marked2 = target;
};
var targetOf = ({ target, dataTransfer }, here) => {
  const element2 = target instanceof Element ? target.closest("[data-folder]") : null;
  if (!element2 || !dataTransfer || !may("write")) return null;
  if (!dataTransfer.types.includes(TYPE)) return dataTransfer.types.includes("Files") ? element2 : null;
  const folder = element2.dataset["folder"];
  return folder === here || dragged.some((entry) => pathOf(entry) === folder) ? null : element2;
};
var dropHandlers = (here, { move, upload: upload2 }) => ({
  onDragOver: (event) => {
    event.preventDefault();
    mark(targetOf(event, here));
  },
  onDragLeave: () => mark(null),
  onDrop: (event) => {
    event.preventDefault();
    mark(null);
    const folder = targetOf(event, here)?.dataset["folder"];
    if (folder === void 0 || !event.dataTransfer) return;
    if (event.dataTransfer.types.includes(TYPE)) move(dragged, folder);
    else upload2(event.dataTransfer, folder);
  }
});

// src/screens/file-list.tsx
var useList = (bucket, folder) => {
  const view = useView(bucket, folder);
  const url = _("");
  url.current = view.url;
  const part = (from, count) => ask(`${url.current}&skip=${from}&n=${count}`);
  const load4 = async (from, count) => (await part(from, count)).entries;
  const first = useData(() => part(0, PAGE), [folder, view.filter]);
  y(first.reload, [view.order]);
  return { ...first, view, load: load4, selection: useSelection(`${folder}?${view.filter}`, load4) };
};
var FileList = ({ bucket, opened, list: list5, begin: begin2 }) => {
  const { data, failure, reload, view, selection } = list5;
  const total = data?.total ?? 0;
  const entries = [...selection.paths.values()];
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("div", { class: "tools", hidden: total === 0 && !view.filter, children: entries.length > 0 ? /* @__PURE__ */ a(Ticked, { ...{ bucket, entries, begin: begin2 } }) : /* @__PURE__ */ a(Filter, { view }) }),
    /* @__PURE__ */ a(Unlisted, { bucket, failure, again: reload }),
    total > 0 && /* @__PURE__ */ a(Table, { bucket, opened, list: list5, begin: begin2 }),
    data && total === 0 && /* @__PURE__ */ a("p", { class: "empty", children: view.filter ? t.noMatch : t.emptyFolder }),
    total > 0 && /* @__PURE__ */ a("p", { class: "sum", children: /* @__PURE__ */ a("small", { children: [
      t.entries(total, number(total)),
      ". ",
      t.statesExplained
    ] }) })
  ] });
};
var Table = ({ bucket, opened, list: list5, begin: begin2 }) => {
  const { data, view, selection, load: load4 } = list5;
  const { failure, run } = useWork();
  const total = data?.total ?? 0;
  const table = _(null);
  const lastLink = _("");
  y(() => {
    if (!opened && lastLink.current)
      table.current?.querySelector(`a[href="${CSS.escape(lastLink.current)}"]`)?.focus();
    lastLink.current = opened ? link("file", bucket, opened) : "";
  }, [opened]);
  const row = (entry, at) => {
    const path2 = pathOf(entry);
    const href = link(entry.kind === "directory" ? "folders" : "file", bucket, path2);
    return /* @__PURE__ */ a(
      "tr",
      {
        "aria-current": path2 === opened ? "true" : void 0,
        "data-folder": entry.kind === "directory" ? path2 : void 0,
        draggable: may("write"),
        onDragStart: (event) => beginDrag(event, selection.paths.has(path2) ? [...selection.paths.values()] : [entry]),
        children: [
          /* @__PURE__ */ a("td", { class: "pick", children: /* @__PURE__ */ a(
            "input",
            {
              type: "checkbox",
              "aria-label": words.list.tick(nameOf3(path2)),
              checked: selection.paths.has(path2),
              onClick: ({ shiftKey }) => run(() => selection.toggle(entry, at, shiftKey))
            }
          ) }),
          /* @__PURE__ */ a(Cells, { entry, href, time: entry.modified }),
          /* @__PURE__ */ a("td", { class: entry.state && entry.state !== "ok" && entry.state !== "recorded" ? "state" : "state usual", children: /* @__PURE__ */ a(StateOf, { entry }) }),
          /* @__PURE__ */ a("td", { class: "row-menu", children: /* @__PURE__ */ a(RowMenu, { bucket, entry, begin: begin2, run }) })
        ]
      },
      path2
    );
  };
  const { size: size2 } = selection.paths;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("table", { ref: table, class: "files", onKeyDown: arrows, children: [
      /* @__PURE__ */ a(Columns, { view, hasMenu: true, children: /* @__PURE__ */ a(
        "input",
        {
          type: "checkbox",
          "aria-label": words.list.tickAll,
          checked: size2 > 0,
          indeterminate: size2 > 0 && size2 < total,
          onClick: () => size2 > 0 ? selection.keepOnly([]) : run(() => selection.tickAll(total, data?.entries ?? []))
        }
      ) }),
      /* @__PURE__ */ a(Rows, { total, first: data?.entries ?? [], needs: [view.url], load: load4, columns: 6, row })
    ] })
  ] });
};

// src/texts/de-calls.ts
var de_calls_exports = {};
__export(de_calls_exports, {
  call: () => call,
  ends: () => ends,
  phases: () => phases,
  problems: () => problems,
  record: () => record2,
  settings: () => settings,
  states: () => states
});
var call = {
  start: "Anrufen",
  startVideo: "Videoanruf",
  isCalling: (who) => `${who} ruft an`,
  voice: "Sprachanruf",
  video: "Videoanruf",
  endsOther: (who) => `Wenn Sie annehmen, endet Ihr Gespräch mit ${who}.`,
  answer: "Annehmen",
  answerVideo: "Mit Video annehmen",
  answerInBrowser: "Im Browser annehmen",
  decline: "Ablehnen",
  with: (who) => `Gespräch mit ${who}`,
  encrypted: (who) => `Verschlüsselt für den Inhaber der Karte von ${who}`,
  waits: (why) => `Der Anruf ist noch nicht abgegangen: ${why}`,
  mute: "Stumm",
  camera: "Kamera",
  hangUp: "Auflegen",
  leaveRecording: "Eine Aufnahme hinterlassen"
};
var phases = {
  starting: "Beginnt. Ihr Browser fragt vielleicht nach dem Mikrofon",
  ringing: "Ruft an",
  arrived: "Der Anruf ist angekommen. Wartet auf Antwort",
  connecting: "Verbindet",
  interrupted: "Die Verbindung ist unterbrochen"
};
var ends = {
  hungUp: (who) => `${who} hat aufgelegt`,
  declined: (who) => `${who} hat den Anruf abgelehnt`,
  noAnswer: (who) => `Keine Antwort von ${who}`
};
var states = {
  ringing: "Ruft an",
  answered: "Angenommen",
  ended: "Angenommen",
  declined: "Abgelehnt",
  missed: "Verpasster Anruf",
  unanswered: "Keine Antwort"
};
var problems = {
  microphoneDenied: "Erlauben Sie dieser Seite das Mikrofon, über das Symbol neben ihrer Adresse, und versuchen Sie es noch einmal.",
  cameraDenied: "Erlauben Sie dieser Seite Kamera und Mikrofon, über das Symbol neben ihrer Adresse, und versuchen Sie es noch einmal.",
  noMicrophone: "Es wurde kein Mikrofon gefunden: Schließen Sie eines an, und versuchen Sie es noch einmal.",
  noCamera: "Es wurde keine Kamera gefunden: Schließen Sie eine an, oder machen Sie ohne Bild weiter.",
  deviceBusy: "Mikrofon oder Kamera starten nicht: Beenden Sie andere Programme, die sie benutzen.",
  needsTls: "Anrufe und Aufnahmen brauchen an einem anderen Computer HTTPS: Starten Sie wizefs mit --tls.",
  oldBrowser: "Dieser Browser kann das nicht: Öffnen Sie die Seite in einem aktuellen Chromium oder Firefox.",
  noBox: "Dieser Kontakt hat kein Postfach, daher erreicht ihn kein Anruf: Senden Sie eine Aufnahme.",
  noOwnBox: "Eine Antwort braucht ein Postfach: Wählen Sie Ihres unter Nachrichten.",
  notDelivered: "Das Postfach des Kontakts hat den Anruf nicht angenommen: Versuchen Sie es später.",
  noRoute: "Ihre Computer erreichen einander nicht. Benutzen Sie dasselbe Netz oder VPN, oder tragen Sie in den Einstellungen ein Relay ein.",
  deadRelay: "Ihr Relay antwortet nicht oder lehnt die Anmeldung ab: Prüfen Sie Adresse und Geheimnis in den Einstellungen.",
  relayRefuses: "Das Relay verbindet Ihre Computer nicht: Bitten Sie den Betreiber, die Ports für Anrufe zu öffnen.",
  callBack: "Ihr Relay allein verbindet keinen eingehenden Anruf: Rufen Sie zurück, oder lassen Sie den Kontakt es auch eintragen.",
  wrongKey: "Der Anruf wurde gestoppt, weil der Schlüssel eines Computers nicht zum signierten Anruf passt: Versuchen Sie ein anderes Netz.",
  malformed: "Ihr Browser versteht den anderen nicht: Aktualisieren Sie beide, und versuchen Sie es noch einmal.",
  lost: "Die Verbindung ist abgerissen: Rufen Sie noch einmal an.",
  over: "Dieser Anruf ist vorbei oder wurde in einem anderen Tab angenommen."
};
var record2 = {
  voice: "Sprache aufnehmen",
  video: "Video aufnehmen",
  running: "Aufnahme",
  atMost: (time) => `Sie endet bei ${time}.`,
  stop: "Stopp",
  unsent: "Ihre Aufnahme ist noch nicht gesendet",
  discard: "Verwerfen",
  play: { voice: "Sprachnachricht abspielen", video: "Videonachricht abspielen" }
};
var settings = {
  title: "Anrufe",
  ring: "In diesem Browser klingeln",
  ringText: "Anrufe klingeln dann auch, wenn dieser Tab verdeckt ist. Der Tab muss offen bleiben.",
  noNotifications: "Erlauben Sie dieser Seite Benachrichtigungen, über das Symbol neben ihrer Adresse. Sonst verpassen Sie vielleicht Anrufe.",
  relay: "Relay",
  noRelay: "Anrufe gehen direkt von Computer zu Computer. Zwei Haushalte brauchen meist ein Relay oder ein VPN.",
  used: (url) => `Anrufe gehen über ${url}, wenn es keinen direkten Weg gibt.`,
  usedAlways: (url) => `Alle Anrufe gehen über ${url}.`,
  add: "Ein Relay eintragen",
  change: "Das Relay ändern",
  remove: "Kein Relay benutzen",
  relayText: "Ein Relay ist ein TURN-Server wie coturn. Es reicht Anrufe weiter und kann nicht mithören. Wer anruft, braucht es.",
  address: "Seine Adresse",
  secret: "Sein Geheimnis (static-auth-secret)",
  newSecret: "Sein Geheimnis, falls es sich geändert hat",
  always: "Immer benutzen, damit Anrufe die Adressen dieses Computers nicht zeigen"
};

// src/texts/en-calls.ts
var en_calls_exports = {};
__export(en_calls_exports, {
  call: () => call2,
  ends: () => ends2,
  phases: () => phases2,
  problems: () => problems2,
  record: () => record3,
  settings: () => settings2,
  states: () => states2
});
var call2 = {
  start: "Call",
  startVideo: "Video call",
  isCalling: (who) => `${who} is calling`,
  voice: "Voice call",
  video: "Video call",
  endsOther: (who) => `If you answer, your call with ${who} ends.`,
  answer: "Answer",
  answerVideo: "Answer with video",
  answerInBrowser: "Answer in the browser",
  decline: "Decline",
  with: (who) => `Call with ${who}`,
  encrypted: (who) => `End-to-end encrypted. Verify ${who}`,
  waits: (why) => `The call has not left yet: ${why}`,
  mute: "Mute",
  camera: "Camera",
  hangUp: "Hang up",
  leaveRecording: "Leave a message"
};
var phases2 = {
  starting: "Starting. Your browser may ask for the microphone",
  ringing: "Calling",
  arrived: "The call has arrived. Waiting for an answer",
  connecting: "Connecting",
  interrupted: "The connection is interrupted"
};
var ends2 = {
  hungUp: (who) => `${who} has hung up`,
  declined: (who) => `${who} has declined the call`,
  noAnswer: (who) => `No answer from ${who}`
};
var states2 = {
  ringing: "Calling",
  answered: "Answered",
  ended: "Answered",
  declined: "Declined",
  missed: "Missed call",
  unanswered: "No answer"
};
var problems2 = {
  microphoneDenied: "Allow this page to use the microphone, with the icon beside its address, and try again.",
  cameraDenied: "Allow this page to use the camera and the microphone, with the icon beside its address, and try again.",
  noMicrophone: "No microphone was found: connect one, and try again.",
  noCamera: "No camera was found: connect one, or continue with your voice only.",
  deviceBusy: "The microphone or the camera does not start: close other programs that use it, and try again.",
  needsTls: "Calls and recordings need HTTPS on another computer: start wizefs with --tls.",
  oldBrowser: "This browser cannot do that: open the page in a recent Chromium or Firefox.",
  noBox: "This contact has no mailbox, so no call can reach them: send a recording instead.",
  noOwnBox: "An answer needs a mailbox: choose yours under Messages.",
  notDelivered: "The contact's mailbox has not taken the call: try again later.",
  noRoute: "Your computers cannot reach each other. Use the same network or VPN, or add a relay in Settings.",
  deadRelay: "Your relay does not answer, or refuses the login: check its address and its secret in Settings.",
  relayRefuses: "The relay does not connect your computers: ask its owner to open its ports for calls.",
  callBack: "Your relay alone cannot connect a call that you get: call back, or let the contact add it too.",
  wrongKey: "The call was stopped, because a computer's key did not match its signed call: try another network.",
  malformed: "Your browser does not understand the other one: update both, and try again.",
  lost: "The connection was lost: call again.",
  over: "This call is over, or was answered in another tab."
};
var record3 = {
  voice: "Voice message",
  video: "Video message",
  running: "Recording",
  atMost: (time) => `It stops at ${time}.`,
  stop: "Stop",
  unsent: "Your recording is not sent yet",
  discard: "Discard",
  play: { voice: "Play the voice message", video: "Play the video message" }
};
var settings2 = {
  title: "Calls",
  ring: "Ring in this browser",
  ringText: "Calls then also ring while this tab is hidden. The tab must stay open.",
  noNotifications: "Allow notifications for this page, with the icon beside its address. Otherwise you may miss calls.",
  relay: "Relay",
  noRelay: "Calls go directly from computer to computer. Two homes usually need a relay or a VPN.",
  used: (url) => `Calls go through ${url} if there is no direct way.`,
  usedAlways: (url) => `All calls go through ${url}.`,
  add: "Add a relay",
  change: "Change the relay",
  remove: "Use no relay",
  relayText: "A relay is a TURN server, such as coturn. It passes calls on, and cannot listen. The one who calls needs it.",
  address: "Its address",
  secret: "Its secret (static-auth-secret)",
  newSecret: "Its secret, if that has changed",
  always: "Always use it, so that calls do not show this computer's addresses"
};

// src/texts/calls.ts
var words2 = language === "de" ? de_calls_exports : en_calls_exports;

// src/screens/letter.tsx
var ANYBODY = "passphrase";
var passphrases = /* @__PURE__ */ new Map();
var IN_PAGE = 32 << 20;
var nameOf4 = (who) => who === ANYBODY ? t.mail.anybody : safe(who);
var STATES = { waiting: "busy", posted: "busy", "by-hand": "warn", received: "ok", failed: "bad" };
var Delivery = ({
  message: { state, ended, removed, until, problem: problem2, mine }
}) => {
  if (ended)
    return /* @__PURE__ */ a(Mark, { state: "none", children: [
      t.mail.ended(local(ended)),
      " ",
      mine && removed && t.mail.removed
    ] });
  return /* @__PURE__ */ a($, { children: [
    mine && /* @__PURE__ */ a(Mark, { state: STATES[state], children: t.mail.states[state] }),
    " ",
    problem2 && safe(problem2),
    " ",
    until && t.mail.until(local(until))
  ] });
};
var linkTo = ({ bucket, path: path2 }) => link("file", bucket, encode(path2));
var Attached = ({ file: { name, at, range: range2, proven, foreign, size: bytes } }) => /* @__PURE__ */ a("p", { class: "attached", children: [
  at ? /* @__PURE__ */ a("a", { href: linkTo(at), children: safe(name) }) : safe(name),
  " ",
  /* @__PURE__ */ a("small", { children: [
    size(bytes),
    range2 && `, ${t.mail.part(number(range2[0] ?? 0), number(range2[1] ?? 0))}`,
    at && proven && `, ${t.mail.proven}`,
    at && foreign && `, ${t.mail.foreign}`
  ] })
] });
var Recording = ({ file, folder }) => {
  const [plays, setPlays] = s(false);
  const kind = recorded(file.name);
  const at = file.at ?? (folder && { ...folder, path: `${folder.path}/${file.name}` });
  if (!kind || !at) return null;
  if (plays) return /* @__PURE__ */ a(Preview, { bucket: at.bucket, path: encode(at.path), bytes: file.size, blake3: null, plays: true });
  return /* @__PURE__ */ a("button", { type: "button", onClick: () => setPlays(true), children: words2.record.play[kind] });
};
var CallLine = ({ message }) => {
  const { who, mine, call: call3, call_state: state, time, note } = message;
  if (!state) return null;
  const isMissed = state === "missed";
  return /* @__PURE__ */ a("li", { class: mine ? "card mine" : "card", children: [
    /* @__PURE__ */ a("p", { class: "where", children: [
      /* @__PURE__ */ a("b", { children: mine ? t.mail.you : nameOf4(who) }),
      " ",
      /* @__PURE__ */ a(Moment, { of: time })
    ] }),
    /* @__PURE__ */ a("p", { class: "command", children: [
      call3?.video ? words2.call.video : words2.call.voice,
      /* @__PURE__ */ a(Mark, { state: isMissed && !mine ? "warn" : "none", children: words2.states[isMissed && mine ? "unanswered" : state] }),
      /* @__PURE__ */ a("a", { class: "where", href: linkTo(note), children: t.mail.note })
    ] })
  ] });
};
var Letter = ({ message, folder, reload }) => {
  const { id, who, mine, text: text2, files, sealed, state, ended } = message;
  const [ends3, setEnds] = s(false);
  const end3 = () => ask(`/v1/messages/${encodeURIComponent(who)}/${id}`, { method: "DELETE" }).then(reload);
  return /* @__PURE__ */ a("li", { class: mine ? "card mine" : "card", children: [
    /* @__PURE__ */ a("p", { class: "where", children: [
      /* @__PURE__ */ a("b", { children: mine ? t.mail.you : nameOf4(who) }),
      " ",
      /* @__PURE__ */ a(Moment, { of: message.time })
    ] }),
    text2 && /* @__PURE__ */ a("p", { class: "written", dir: "auto", children: safeText(text2) }),
    files.map((file) => /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(Attached, { file }),
      /* @__PURE__ */ a(Recording, { file, folder: mine ? folder : null })
    ] }, file.name)),
    /* @__PURE__ */ a("p", { class: "where", children: /* @__PURE__ */ a(Delivery, { message }) }),
    sealed && state === "by-hand" && !ended && /* @__PURE__ */ a(ByHand, { message, sealed }),
    /* @__PURE__ */ a("p", { class: "command where", children: [
      /* @__PURE__ */ a("a", { href: linkTo(message.note), children: t.mail.note }),
      mine && files.length > 0 && !ended && /* @__PURE__ */ a("button", { type: "button", class: "plain", onClick: () => setEnds(true), children: t.mail.end })
    ] }),
    ends3 && /* @__PURE__ */ a(Ask, { title: t.mail.end, action: t.mail.end, isFinal: true, send: end3, close: () => setEnds(false), children: /* @__PURE__ */ a("p", { children: state === "by-hand" ? t.mail.endByHand : t.mail.endText }) })
  ] });
};
var inPage = async (name, sealed) => {
  const bytes = new Uint8Array(await sealed.arrayBuffer());
  let text2 = "";
  for (let at = 0; at < bytes.length; at += 8192) text2 += String.fromCharCode(...bytes.subarray(at, at + 8192));
  const page = await (await request("/ui/open.html")).text();
  return page.replace("<main>", () => `<main data-name="${encodeURIComponent(name)}" data-sealed="${btoa(text2)}">`);
};
var sealedName = ({ id, who, files: [file, other] }) => {
  if (!file) return id;
  return other && who === ANYBODY ? `${file.name.split("/")[0]}.zip` : last(file.name);
};
var ByHand = ({ message, sealed }) => {
  const { busy, failure, run } = useWork();
  const { id, who, files } = message;
  const name = sealedName(message);
  const content = async () => (await request(fileUrl(sealed.bucket, encode(sealed.path)))).blob();
  const savePage = async () => saveAs(`${name}.html`, await inPage(name, await content()), "text/html");
  const [fits, passphrase] = [files.reduce((sum, file) => sum + file.size, 0) <= IN_PAGE, passphrases.get(id)];
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("div", { class: "row", children: [
      who === ANYBODY && fits && /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: () => run(savePage), children: t.proofAsPage }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(async () => saveAs(`${name}.age`, await content())), children: t.mail.saveSealed }),
      who === ANYBODY && !fits && /* @__PURE__ */ a("a", { class: "button", href: "/ui/open.html", download: "open.html", children: t.mail.saveOpener })
    ] }),
    passphrase && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { children: t.mail.tellPassphrase }),
      /* @__PURE__ */ a(Command, { text: passphrase })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};

// src/screens/give.tsx
var leftOut = y2(null);
var Give = ({ bucket, paths, title, close: close3 }) => {
  const { data } = useData(() => ask("/v1/contacts"), [], false);
  const [who, setWho] = s("");
  const [chosen2, setChosen] = s(randomPassphrase);
  const [text2, setText] = useDraft(`${fileUrl(bucket, paths[0] ?? "")}/share`, "");
  const send2 = async (field) => {
    const passphrase = field("passphrase");
    const wanted2 = passphrase ? { passphrase: inBase64(passphrase) } : { text: field("text"), until: untilOf(field) };
    const { messages } = await post(`/v1/messages/${encodeURIComponent(who)}`, {
      files: paths.map((path2) => ({ bucket, path: decode(path2) })),
      ...wanted2
    });
    for (const { id } of messages) passphrases.set(id, passphrase);
    setText("");
    go("messages", encodeURIComponent(who));
  };
  return /* @__PURE__ */ a(Ask, { title: t.mail.giveTitle(title), action: t.mail.giveNow, send: send2, close: close3, children: [
    /* @__PURE__ */ a("label", { children: [
      t.mail.toWhom,
      /* @__PURE__ */ a("select", { value: who, required: true, onChange: (event) => setWho(event.currentTarget.value), children: [
        /* @__PURE__ */ a("option", { value: "" }),
        data?.contacts.filter(({ request: request2 }) => !request2).map(({ name }) => /* @__PURE__ */ a("option", { value: name, children: safe(name) }, name)),
        /* @__PURE__ */ a("option", { value: ANYBODY, children: t.mail.anybody })
      ] })
    ] }),
    who === ANYBODY && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("label", { children: [
        t.mail.passphrase,
        /* @__PURE__ */ a(
          "input",
          {
            name: "passphrase",
            required: true,
            spellcheck: false,
            value: chosen2,
            onInput: (event) => setChosen(event.currentTarget.value)
          }
        )
      ] }),
      /* @__PURE__ */ a(Weakness, { passphrase: chosen2 })
    ] }),
    data?.contacts.some(({ name, address }) => name === who && address) && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("label", { children: [
        t.mail.withText,
        /* @__PURE__ */ a("textarea", { name: "text", rows: 2, value: text2, onInput: (event) => setText(event.currentTarget.value) })
      ] }),
      /* @__PURE__ */ a(Until, { label: t.mail.lastDay, required: false })
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.mail.giveText }) })
  ] });
};

// src/screens/organise.tsx
var firstPath = ({ entries }) => pathOf(entries[0] ?? {});
var titleOf2 = (task) => {
  const { length } = task.entries;
  return length === 1 ? nameOf3(firstPath(task)) : t.entries(length, number(length));
};
var closeFile = (bucket, paths) => {
  const { screen, rest } = route.value;
  const path2 = rest.slice(1).join("/");
  const isOpen = screen === "file" && paths.includes(path2);
  if (isOpen) location.replace(link("folders", bucket, parent(path2)));
  return isOpen;
};
var MAX_NAMES = 10;
var listed = (names) => names.slice(0, MAX_NAMES).join(", ") + (names.length > MAX_NAMES ? ", …" : "");
var batch = async (bucket, entries, how, to) => {
  const seen = (entry) => {
    const { kind, size: size2, modified, blake3 = null } = entry;
    return { ...named(pathOf(entry)), kind, size: size2, modified, blake3, to: to ? named(to(pathOf(entry))) : null };
  };
  const typed = how.action === "keep-both" && entries.map(pathOf).find((path2) => hasTypedIn(fileUrl(bucket, path2)));
  if (typed) throw new Failure("unsaved", decode(typed));
  closeFile(bucket, entries.map(pathOf));
  const reply = await post(`/v1/buckets/${bucket}/batch`, {
    ...how,
    seen_ms: timeOfChoice(entries),
    entries: entries.map(seen)
  });
  const left = new Set(reply.left.map(pathOf));
  const moved = how.action === "keep-both" ? [] : entries.map(pathOf).filter((path2) => !left.has(path2));
  if (to) for (const path2 of moved) moveDrafts(fileUrl(bucket, path2), fileUrl(bucket, to(path2)));
  return reply.left;
};
var stillTicked = (left) => left.filter(({ error }) => error.kind !== "precondition").map(pathOf);
var Failures = ({ left }) => /* @__PURE__ */ a($, { children: [...new Map(left.map(({ error }) => [error.kind, error])).values()].map(({ kind, message, hint }) => /* @__PURE__ */ a("div", { children: [
  /* @__PURE__ */ a("p", { children: words.list.notDone(
    listed(
      left.filter(({ error }) => error.kind === kind).map(pathOf).map(nameOf3)
    )
  ) }),
  /* @__PURE__ */ a(Trouble, { failure: new Failure(kind, message, hint), isOpen: kind === "failed" })
] }, kind)) });
var ACTIONS = { replace: "replace", both: "keep-both" };
var Running = ({ bucket, task, done, close: close3 }) => {
  const { entries, target } = task;
  const { busy, failure, run } = useWork();
  const [left, setLeft] = s([]);
  const to = target === void 0 ? void 0 : (path2) => join(target, last(path2));
  const send2 = (some, action) => run(async () => {
    const paths = new Set(some.map(pathOf));
    const failed = action ? await batch(bucket, some, { action }, to) : [];
    const rest = [...left.filter((one) => !paths.has(pathOf(one))), ...failed];
    setLeft(rest);
    done(stillTicked(rest));
    if (rest.length === 0) close3();
    else throw new Failure("not-all", listed(rest.map(({ error }) => error.message)));
  });
  y(() => send2(entries, to ? "move" : "delete"), []);
  const takenPaths = new Set(left.filter(({ error }) => to && error.kind === "file-exists").map(pathOf));
  const taken = entries.filter((entry) => takenPaths.has(pathOf(entry)));
  const [first] = taken;
  const hasFailed = failure && failure.kind !== "not-all";
  if (first && !busy && !hasFailed) {
    const reply = (answer2, isForAll) => send2(isForAll ? taken : [first], answer2 === "skip" ? null : ACTIONS[answer2]);
    return /* @__PURE__ */ a(
      Conflict,
      {
        bucket,
        name: nameOf3(pathOf(first)),
        hasMore: taken.length > 1,
        mayReplace: first.kind !== "directory",
        reply
      }
    );
  }
  return /* @__PURE__ */ a(Dialog, { title: (to ? words.list.moveTitle : t.deleteFileTitle)(titleOf2(task)), close: close3, children: [
    busy ? /* @__PURE__ */ a("p", { role: "status", children: /* @__PURE__ */ a(Mark, { state: "busy", children: words.list.working }) }) : /* @__PURE__ */ a(Failures, { left }),
    hasFailed && /* @__PURE__ */ a(Trouble, { failure, isOpen: true })
  ] });
};
var Rename = ({ bucket, task, done, close: close3 }) => {
  const path2 = firstPath(task);
  const [opened] = s(
    () => task.entries[0]?.kind === "file" ? ask(`${routeOf(bucket, "entries", path2)}?n=1`).catch(() => task) : task
  );
  const send2 = async (field) => {
    const name = field("name");
    if (name === decode(last(path2))) return;
    const target = name.startsWith("/") ? encode(name.slice(1)) : join(parent(path2), encode(name));
    const wasOpen = closeFile(bucket, [path2]);
    const { entries } = await opened;
    const present2 = entries.filter((entry) => pathOf(entry) === path2);
    const [left] = await batch(
      bucket,
      present2.length > 0 ? present2 : task.entries,
      { action: "move", create_folders: true },
      () => target
    );
    if (left) throw new Failure(left.error.kind, left.error.message, left.error.hint);
    done([]);
    if (wasOpen) go("file", bucket, target);
  };
  return /* @__PURE__ */ a(Ask, { title: t.rename, action: t.rename, send: send2, close: close3, children: [
    /* @__PURE__ */ a("label", { children: [
      t.newName,
      /* @__PURE__ */ a("input", { name: "name", defaultValue: decode(last(path2)), required: true, pattern: ".*\\S.*" })
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: words.list.slashes }) })
  ] });
};
var MAX_FOLDERS = 2e3;
var Move = ({ bucket, task, confirm, close: close3 }) => {
  const here = parent(firstPath(task));
  const [target, setTarget] = s(here);
  const url = `/v1/buckets/${bucket}/entries/${target}?sort=name&n=${MAX_FOLDERS}`;
  const { data, failure, reload } = useData(() => ask(url), [url], false);
  const moved = new Set(task.entries.map(pathOf));
  const folders = data?.entries.filter(({ kind }) => kind === "directory").map(pathOf) ?? [];
  return /* @__PURE__ */ a(Dialog, { title: words.list.moveTitle(titleOf2(task)), close: close3, children: [
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", disabled: !target, onClick: () => setTarget(parent(target)), children: t.folderAbove }),
      /* @__PURE__ */ a("b", { role: "status", children: target ? `${labelOf(bucket)}/${safe(decode(target))}` : labelOf(bucket) })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    /* @__PURE__ */ a("ul", { class: "places targets", children: folders.filter((path2) => !moved.has(path2)).map((path2) => /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a("button", { type: "button", class: "plain", onClick: () => setTarget(path2), children: [
      /* @__PURE__ */ a(Icon, { name: "folders" }),
      nameOf3(path2)
    ] }) }, path2)) }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: target === here, onClick: () => confirm({ ...task, target }), children: words.list.moveHere }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] });
};
var Consequence = ({ bucket, task }) => {
  const isFile = task.entries.length === 1 && task.entries[0]?.kind === "file";
  const kept2 = useFolder(bucket).folder;
  const url = `${routeOf(bucket, "versions", firstPath(task))}?n=1`;
  const { data, failure } = useData(async () => isFile ? all(url) : [], [url], false);
  if (!kept2 || !(data ?? failure)) return /* @__PURE__ */ a("p", { children: t.loading });
  const days = kept2.versions?.mode === "on" ? kept2.versions.days : null;
  const hasFolder = task.entries.some(({ kind }) => kind === "directory");
  if (!isFile)
    return /* @__PURE__ */ a("p", { children: `${hasFolder ? words.list.withContent : ""} ${days === null ? words.list.areLost : words.list.mayStay}` });
  return /* @__PURE__ */ a("p", { children: days !== null && data?.[0]?.present && data[0].kept ? t.keeping.fileStays(days) : t.keeping.fileIsLost });
};
var Remove = (props) => {
  const { task, confirm, close: close3 } = props;
  const title = t.deleteFileTitle(titleOf2(task));
  return /* @__PURE__ */ a(Dialog, { title, close: close3, children: [
    task.entries.length > 1 && /* @__PURE__ */ a("p", { children: listed(
      task.entries.slice(0, MAX_NAMES + 1).map(pathOf).map(nameOf3)
    ) }),
    /* @__PURE__ */ a(Consequence, { ...props }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "danger", onClick: () => confirm(task), children: title }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] });
};
var Organise = (props) => {
  const { bucket, task, close: close3 } = props;
  const [confirmed, setConfirmed] = s(task.target === void 0 ? null : task);
  if (confirmed) return /* @__PURE__ */ a(Running, { ...props, task: confirmed });
  if (task.what === "give")
    return /* @__PURE__ */ a(Give, { bucket, paths: task.entries.map(pathOf), title: titleOf2(task), close: close3 });
  const Question3 = { rename: Rename, move: Move, delete: Remove }[task.what];
  return /* @__PURE__ */ a(Question3, { ...props, confirm: setConfirmed });
};

// src/screens/files.tsx
var Files = ({ bucket, path: path2, isFile }) => {
  const folder = isFile ? parent(path2) : path2;
  const list5 = useList(bucket, folder);
  const [task, setTask] = s(null);
  y(() => setTask(null), [folder]);
  const begin2 = (next) => setTask({ ...next, entries: next.entries.map(choose) });
  const done = (left) => {
    list5.selection.keepOnly(left);
    list5.reload();
  };
  const { failure, run } = useWork();
  const isGone = list5.failure?.kind === "file-missing";
  const drops = dropHandlers(folder, {
    move: (entries, target) => begin2({ what: "move", entries, target }),
    upload: (data, target) => run(async () => store(bucket, target, await dropped(data)))
  });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Head, { bucket, folder, isGone, drops, done: list5.reload }),
    /* @__PURE__ */ a(AboutVersions, { bucket, folder }),
    /* @__PURE__ */ a("div", { class: isFile ? "split picked" : "split", children: [
      /* @__PURE__ */ a("section", { class: "drop", "aria-label": t.files0, "data-folder": isGone ? void 0 : folder, ...drops, children: [
        /* @__PURE__ */ a(Trouble, { failure }),
        /* @__PURE__ */ a(FileList, { bucket, opened: isFile ? path2 : null, list: list5, begin: begin2 })
      ] }),
      isFile && /* @__PURE__ */ a(OneFile, { bucket, path: path2, begin: begin2 }, path2)
    ] }),
    task && /* @__PURE__ */ a(Organise, { bucket, task, done, close: () => setTask((now2) => now2 === task ? null : now2) })
  ] });
};
var AboutVersions = ({ bucket, folder }) => {
  const { folder: kept2, reload } = useFolder(bucket);
  return /* @__PURE__ */ a("div", { class: "ways", children: [
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("a", { class: "button", href: link("activity", bucket, folder), children: words.activity.title }),
      /* @__PURE__ */ a(AsItWas, { bucket, folder, label: t.past.asItWas }),
      /* @__PURE__ */ a("a", { class: "button", href: link("deleted", bucket, folder), children: t.past.deletedFiles }),
      may("owner") && /* @__PURE__ */ a("a", { class: "button", href: link("versions", bucket), children: t.keeping.title })
    ] }),
    kept2 && /* @__PURE__ */ a(Keeping, { folder: kept2, done: reload })
  ] });
};
var Crumbs = ({ bucket, folder, title, linkTo: linkTo3 }) => {
  const steps = folder ? folder.split("/") : [];
  const names = [labelOf(bucket), ...steps.map((step) => safe(decode(step)))];
  return /* @__PURE__ */ a("nav", { "aria-label": t.path, class: "crumbs", children: [
    /* @__PURE__ */ a("a", { href: link("folders"), children: t.folders }),
    (title ? names : names.slice(0, -1)).map((name, at) => {
      const above2 = steps.slice(0, at).join("/");
      return /* @__PURE__ */ a("a", { "data-folder": above2, href: linkTo3?.(above2) ?? link("folders", bucket, above2), children: name }, above2);
    }),
    /* @__PURE__ */ a(Title, { children: title ?? names.at(-1) }, folder)
  ] });
};
var Head = ({ bucket, folder, isGone, drops, done }) => {
  const { failure, run } = useWork();
  const add3 = (files) => run(async () => {
    await start(bucket, folder, chosen(files));
    done();
  });
  const makeFolder2 = async (field) => {
    if (field("name").includes("/")) throw new Failure("bad-path", "the name of a folder cannot contain a slash");
    await makeFolder(bucket, join(folder, encode(field("name"))));
    done();
  };
  return /* @__PURE__ */ a("header", { class: "head of-files", ...drops, children: [
    /* @__PURE__ */ a(Crumbs, { bucket, folder }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      may("write") && !isGone && /* @__PURE__ */ a($, { children: [
        /* @__PURE__ */ a(AskButton, { icon: "newFolder", title: t.newSubfolder, action: t.makeFolder, send: makeFolder2, children: /* @__PURE__ */ a("label", { children: [
          t.name,
          /* @__PURE__ */ a("input", { name: "name", required: true })
        ] }) }),
        /* @__PURE__ */ a(Choose, { icon: "upload", label: t.addFiles, take: add3, isMain: true, multiple: true }),
        /* @__PURE__ */ a(Choose, { icon: "uploadFolder", label: t.addWholeFolder, take: add3, isFolder: true })
      ] }),
      /* @__PURE__ */ a(MoreOfFolder, { bucket, path: folder })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};
var store = async (bucket, folder, { items, emptyFolders }) => {
  for (const path2 of emptyFolders) await makeFolders(bucket, join(folder, encode(path2)));
  if (items.length > 0 || emptyFolders.length === 0) await start(bucket, folder, items);
};

// src/screens/activity.tsx
var MAX_READ = 2e4;
var ROWS4 = 300;
var limitsOf = ({ days, first, last: last2 }) => {
  if (days === "chosen") return [first, last2];
  return [days === "all" ? "" : dayOf(startOf(dayOf(now.value), 1 - Number(days))), ""];
};
var madeBy = (changes, person) => person ? changes.filter((change) => peopleOf(change, t.who).includes(person)) : changes;
var countOf = (stories) => stories.filter(({ kind }) => kind !== "temporary").length;
var Activity = ({ bucket, folder }) => {
  const [choice, setChoice] = s({ days: "7", first: "", last: "", person: "" });
  const [first, last2] = limitsOf(choice);
  const read = (most) => changesIn(`${routeOf(bucket, "log", folder)}?events=true`, periodOf(first, last2), most);
  const { data, failure, reload } = useData(() => read(MAX_READ), [bucket, folder, first, last2]);
  const { busy, failure: unsaved, run } = useWork();
  const name = words.activity.file(folder ? decode(last(folder)) : plainLabelOf(bucket));
  const save = () => run(async () => saveAs(name, tableOf(madeBy(await read(), choice.person), t.who), "text/csv"));
  const stories = storiesOf(madeBy(data ?? [], choice.person));
  const count = countOf(stories);
  const lastCrossing = data?.find(({ line: line2 }) => crosses(folder, line2))?.line.index ?? -1;
  const place = { bucket, folder, mayUndo: canRestore(useFolder(bucket).folder), lastCrossing };
  const people = /* @__PURE__ */ new Set([choice.person, ...(data ?? []).flatMap((change) => peopleOf(change, t.who))]);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Crumbs, { bucket, folder, title: words.activity.title }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy || !data, onClick: save, children: words.activity.save })
    ] }),
    /* @__PURE__ */ a(Choices, { choice, people: [...people].filter(Boolean).toSorted(), change: setChoice }),
    /* @__PURE__ */ a(Trouble, { failure: unsaved }),
    /* @__PURE__ */ a(Unlisted, { bucket, failure, again: reload }),
    /* @__PURE__ */ a("p", { role: "status", children: [
      data ? words.activity.changes(count, number(count)) : !failure && t.loading,
      " ",
      data?.length === MAX_READ && /* @__PURE__ */ a(Mark, { state: "warn", children: words.activity.onlyNewest(number(MAX_READ)) })
    ] }),
    stories.length > 0 && /* @__PURE__ */ a(Days, { place, stories, first: data?.length === MAX_READ ? "" : first, last: last2 })
  ] });
};
var Choices = ({ choice, people, change }) => {
  const field = (name) => ({
    value: choice[name],
    onChange: (event) => change({ ...choice, [name]: event.currentTarget.value })
  });
  return /* @__PURE__ */ a("div", { class: "choices", children: [
    /* @__PURE__ */ a("label", { children: [
      words.activity.period,
      /* @__PURE__ */ a("select", { ...field("days"), children: Object.entries(words.activity.periods).map(([days, label]) => /* @__PURE__ */ a("option", { value: days, children: label }, days)) })
    ] }),
    choice.days === "chosen" && ["first", "last"].map((end3) => /* @__PURE__ */ a("label", { children: [
      words.activity[end3],
      /* @__PURE__ */ a("input", { type: "date", max: "9998-12-31", ...field(end3) })
    ] }, end3)),
    /* @__PURE__ */ a("label", { children: [
      words.activity.person,
      /* @__PURE__ */ a("select", { ...field("person"), children: [
        /* @__PURE__ */ a("option", { value: "", children: words.activity.everybody }),
        people.map((person) => /* @__PURE__ */ a("option", { value: person, children: safe(person) }, person))
      ] })
    ] })
  ] });
};
var Days = ({ place, stories, first, last: last2 }) => {
  const [most, setMost] = s(ROWS4);
  const byDay = /* @__PURE__ */ new Map();
  for (const story of stories) {
    const day = dayOf(story.main.line.time);
    const ofDay = byDay.get(day) ?? [];
    ofDay.push(story);
    byDay.set(day, ofDay);
  }
  const days = [...byDay].toSorted(([a2], [b]) => a2 < b ? 1 : -1);
  const ends3 = [first, last2 || dayOf(now.value), ...byDay.keys()].filter(Boolean).toSorted();
  const sections = [];
  let left = most;
  for (const [day, ofDay] of days) {
    const rows = rowsOf(place, ofDay);
    const count = countOf(ofDay);
    if (left > 0) {
      sections.push(
        /* @__PURE__ */ a("section", { class: "card day", children: [
          /* @__PURE__ */ a("h2", { children: [
            weekday(startOf(day)),
            " ",
            /* @__PURE__ */ a("small", { children: words.activity.changes(count, number(count)) })
          ] }),
          /* @__PURE__ */ a("ol", { children: rows.slice(0, left) })
        ] }, day)
      );
    }
    left -= rows.length;
  }
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(
      ActivityChart,
      {
        counts: days.map(([day, ofDay]) => [day, countOf(ofDay)]),
        first: ends3[0] ?? "",
        last: ends3.at(-1) ?? ""
      }
    ),
    sections,
    left < 0 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setMost(most + ROWS4), children: t.past.older }) })
  ] });
};

// src/texts/de-offsite.ts
var de_offsite_exports = {};
__export(de_offsite_exports, {
  add: () => add,
  problems: () => problems3,
  remove: () => remove,
  store: () => store2
});
var store2 = {
  why: "wizefs sichert Ihre Ordner, deren Versionen und das Protokoll auf eine zweite Festplatte oder in einen S3-Bucket. Die Sicherung ist verschlüsselt und wird eine Minute nach jeder Änderung aktualisiert. Geht dieser Computer verloren, stellen Sie alles auf einem anderen wieder her.",
  isComplete: "Die Sicherung ist aktuell",
  isSending: "Die neuesten Änderungen werden gesendet",
  isWritten: "Einige Dateien sind noch zum Schreiben geöffnet. Gesichert ist ihr letzter Snapshot",
  awaitsDisk: "Keine Sicherung ist angeschlossen. Neue Änderungen warten darauf",
  isFirst: "Die erste Übertragung ist nicht fertig",
  lacks: "Einige Dateien sind nicht gesichert",
  sameDisk: "Die Sicherung liegt auf derselben Festplatte wie Ihre Ordner, im Arbeitsspeicher oder in einem Container, also kann beides zusammen verloren gehen",
  isAway: "nicht angeschlossen",
  last: "Letzte Übertragung:",
  has: (size2) => `Größe der Sicherung: ${size2}`,
  onlyThere: (size2) => `Davon liegen ${size2} alter Versionen nicht auf diesem Computer.`,
  tested: "Letzter erfolgreicher Test:",
  notYet: "noch keiner",
  send: "Jetzt sichern",
  check: "Sicherung testen",
  isWorking: (size2) => `In Arbeit: ${size2}`,
  isIntact: "Die Sicherung wurde ganz gelesen, und nichts darin ist beschädigt",
  wasDamaged: (count) => `Beschädigte Objekte in der Sicherung: ${count}`,
  isRepaired: "Alle wurden neu gesendet."
};
var problems3 = {
  unreachable: "Das Sicherungsziel ist nicht erreichbar",
  unauthorised: "Das Sicherungsziel lehnt die Zugangsdaten ab",
  busy: "Dort liegt eine frühere Sicherung, oder ein anderer Computer benutzt dieses Ziel",
  "name-taken": "Eine andere Sicherung hat diesen Namen",
  damaged: "Die Sicherung ist beschädigt",
  "no-space": "Es ist kein Platz",
  failed: "Die letzte Übertragung ist fehlgeschlagen"
};
var add = {
  title: "Sicherung einrichten",
  change: "Einstellungen und Wiederherstellungsdatei",
  save: "Speichern",
  dropOlder: "Ältere Versionen endgültig aus der Sicherung löschen. Vielleicht gibt es sie nur dort",
  moved: "Ändern Sie das, wenn die Sicherung jetzt woanders liegt. Nach dem Speichern gibt es die Wiederherstellungsdatei erneut.",
  continues: "Eine frühere Sicherung dieses Computers fortsetzen",
  takeOver: "Trotzdem benutzen. Ein anderer Computer kann dort dann nicht mehr schreiben, und Versionen, die dieser Kopie fehlen, werden aufgegeben",
  address: "Ordner oder Adresse",
  example: "Ein Ordner wie /mnt/usb/buero, oder eine Adresse wie https://s3.example/archiv/buero",
  id: "Zugriffsschlüssel-ID",
  secret: "Geheimer Zugriffsschlüssel",
  region: "Region, falls der Bucket eine hat",
  days: "Tage, die alte Versionen in der Sicherung bleiben (leer: für immer)",
  keep: "Wiederherstellungsdatei speichern",
  keepText: "Ohne diese Datei ist keine Wiederherstellung möglich, und sie öffnet Ihre Dateien und Schlüssel. Bewahren Sie sie geheim auf, fern von diesem Computer und außerhalb aufgezeichneter Ordner. Ein verschlüsselter Ordner braucht auch seine Passphrase.",
  keepKey: "Legen Sie Ihre S3-Zugangsdaten dazu.",
  rescue: "Öffnen Sie wizefs auf einem neuen Computer, und wählen Sie „Aus einer Sicherung wiederherstellen“. Dafür brauchen Sie die Wiederherstellungsdatei.",
  further: "Weitere Sicherung hinzufügen",
  name: "Name dieser Sicherung, in Kleinbuchstaben",
  away: "Tage, die diese Festplatte ohne Warnung fehlen darf",
  notWritable: "wizefs darf nicht in diesen Ordner schreiben",
  present: (names) => `Diese Ordner hatten keine Versionen und bewahren jetzt ihre aktuellen Dateien auf: ${names}`
};
var remove = {
  title: "Sicherung ausschalten",
  text: "wizefs holt zuerst die Versionen, die nur die Sicherung hat. Dort wird nichts gelöscht.",
  giveUp: "Nichts holen und diese Versionen aufgeben"
};

// src/texts/en-offsite.ts
var en_offsite_exports = {};
__export(en_offsite_exports, {
  add: () => add2,
  problems: () => problems4,
  remove: () => remove2,
  store: () => store3
});
var store3 = {
  why: "wizefs backs up your folders, their versions and the ledger to a second disk or an S3 bucket. The backup is encrypted, and is updated a minute after each change. If this computer is lost, you can restore everything on another one.",
  isComplete: "The backup is up to date",
  isSending: "The newest changes are being uploaded",
  isWritten: "Some files are still open for writing. They are backed up as of their last snapshot",
  awaitsDisk: "No backup is connected. New changes wait until one is",
  isFirst: "The first upload is not finished",
  lacks: "Some files are not backed up",
  sameDisk: "The backup is on the same disk as your folders, in memory, or inside a container, so both can be lost together",
  isAway: "not connected",
  last: "Last upload:",
  has: (size2) => `Backup size: ${size2}`,
  onlyThere: (size2) => `Of that, ${size2} of old versions are not on this computer.`,
  tested: "Last successful test:",
  notYet: "none yet",
  send: "Back up now",
  check: "Test backup",
  isWorking: (size2) => `Working: ${size2}`,
  isIntact: "The test has read the whole backup, and found no damage",
  wasDamaged: (count) => `Damaged objects in the backup: ${count}`,
  isRepaired: "All of them were uploaded again."
};
var problems4 = {
  unreachable: "The backup destination is unreachable",
  unauthorised: "The backup destination rejects the credentials",
  busy: "This place has an earlier backup, or another computer uses it",
  "name-taken": "Another backup has this name",
  damaged: "The backup is damaged",
  "no-space": "Not enough space",
  failed: "The last upload has failed"
};
var add2 = {
  title: "Set up backup",
  change: "Settings and recovery file",
  save: "Save",
  dropOlder: "Delete the older versions from the backup for good. It may have their only copy",
  moved: "Change this if the backup is now at another place. After saving, you can get the recovery file again.",
  continues: "Continue an earlier backup of this computer",
  takeOver: "Use it anyway. Another computer can then no longer write there, and versions that this copy lacks are given up",
  address: "Folder or S3 URL",
  example: "A folder such as /mnt/usb/office, or an address such as https://s3.example/archive/office",
  id: "Access key ID",
  secret: "Secret access key",
  region: "Region (optional)",
  days: "Days for which old versions stay in the backup (empty: for ever)",
  keep: "Save the recovery file",
  keepText: "You cannot restore without this file, and it decrypts your files and keys. Keep it secret, away from this computer, and out of recorded folders. An encrypted folder also needs its passphrase.",
  keepKey: "It does not include your S3 credentials, so keep a copy of both.",
  rescue: "On a new computer, open wizefs and choose “Restore from a backup”. You need the recovery file for that.",
  further: "Add another backup",
  name: "Name of this backup, in small letters",
  away: "Days for which this disk may be away without an alert",
  notWritable: "wizefs may not write to this folder",
  present: (names) => `These folders kept no versions, and now keep their current files: ${names}`
};
var remove2 = {
  title: "Turn off backup",
  text: "wizefs first downloads the versions that exist only in the backup. It deletes nothing there.",
  giveUp: "Download nothing, and give up these versions"
};

// src/texts/offsite.ts
var words3 = language === "de" ? de_offsite_exports : en_offsite_exports;

// src/texts/de-care.ts
var de_care_exports = {};
__export(de_care_exports, {
  actions: () => actions,
  advice: () => advice,
  alerts: () => alerts,
  picker: () => picker,
  remedies: () => remedies,
  rescue: () => rescue
});
var advice = {
  "ledger-damaged": "Es werden keine Änderungen angenommen. Löschen Sie nichts, und stellen Sie das Protokoll aus der Sicherung wieder her.",
  "disk-failing": "Prüfen Sie die Sicherung, und ersetzen Sie die Festplatte.",
  "disk-space": "Geben Sie Speicherplatz frei.",
  "clock-wrong": "Stellen Sie die Uhr richtig, am besten mit automatischer Zeitsynchronisation.",
  "keys-exposed": "Schließen Sie die Schlüssel für andere Benutzer.",
  "keys-damaged": "Stellen Sie den Schlüssel aus einer Sicherung wieder her, bevor Sie wizefs neu starten.",
  "token-cannot-write": "Erlauben Sie seinem Konto das Schreiben im Ordner, geben Sie dem Token ein anderes Konto, oder erstellen Sie ein neues Token.",
  unreadable: "Weitere Probleme bleiben dadurch unerkannt. Prüfen Sie die Datei, die in den Details steht.",
  "task-failed": "wizefs versucht es weiter. Die Ursache steht in den Details.",
  "unclean-stop": "Prüfen Sie Ihre Ordner. Die Meldung endet nach einem Tag.",
  "certificate-expires": "Erneuern Sie das TLS-Zertifikat.",
  "bucket-broken": "Seine Einstellungen, sein Import oder seine Verbindung sind fehlerhaft. Versuchen Sie Automatisch beheben.",
  "bucket-missing": "Schließen Sie die Festplatte mit diesem Ordner wieder an.",
  "bucket-hangs": "Prüfen Sie die Festplatte und ihre Verbindung.",
  "not-recording": "Verbinden oder entsperren Sie den Ordner.",
  "mount-differs": "Trennen Sie den Ordner, und verbinden Sie ihn neu.",
  "snapshot-incomplete": "Schließen Sie Programme, die in den Ordner schreiben, und warten Sie auf den nächsten Snapshot.",
  "bytes-lost": "Prüfen Sie die betroffenen Dateien, und nehmen Sie die Meldung dann zur Kenntnis.",
  "recovery-differs": "Spätere Änderungen oder Berechtigungen fehlen. Prüfen Sie die betroffenen Dateien.",
  "files-set-aside": "Nur dieser Computer hat diese Dateien. Kopieren Sie, was Sie brauchen, in einen Ordner zurück.",
  "stray-files": "Diese Dateien werden nicht aufgezeichnet. Verschieben Sie sie in den verbundenen Ordner.",
  "restart-needed": "Starten Sie wizefs neu.",
  "files-differ": "Öffnen Sie das Prüfergebnis, und reparieren oder übernehmen Sie die Dateien.",
  "files-excluded": "War es Absicht, nehmen Sie die Meldung zur Kenntnis. Sonst entfernen Sie das Muster unter Versionierung.",
  "mass-change": "War es keine Absicht, stoppen Sie das Programm, machen Sie die Änderungen rückgängig, und prüfen Sie die Dateien.",
  "versions-missing": "Erhöhen Sie unter Versionierung die Grenze, oder geben Sie Speicherplatz frei.",
  "versions-dropped": "Erhöhen Sie unter Versionierung die Grenze, oder richten Sie eine Sicherung ein.",
  "versions-damaged": "Prüfen Sie die Festplatte, und testen Sie die Sicherung.",
  "checks-off": "Ohne regelmäßige Prüfungen bleiben Schäden unbemerkt.",
  "check-overdue": "Lassen Sie wizefs laufen, bis die Prüfung fertig ist.",
  "check-failed": "Beheben Sie die Ursache, die in den Details steht, und prüfen Sie erneut.",
  "replica-damaged": "Prüfen Sie den Datenträger der Sicherung oder Kopie.",
  "backup-failed": "Prüfen Sie das Sicherungsziel und die Zugangsdaten, und wählen Sie Jetzt sichern.",
  "backup-behind": "Schließen Sie das Sicherungsziel an, und sichern Sie.",
  "backup-incomplete": "Unter Sicherung steht, welche Dateien fehlen.",
  "backup-locked": "Prüfen Sie die Löschrechte und die Aufbewahrungssperre des Sicherungsziels.",
  "backup-erasing": "Wenn niemand diese Löschung angeordnet hat, sperren Sie den Ordner unter Versionen gegen Löschen, und holen Sie die Dateien zurück.",
  "backup-without-recovery": "Speichern Sie sie jetzt. Ohne sie lässt sich nichts aus der Sicherung wiederherstellen.",
  "backup-unchecked": "Schließen Sie die Sicherung an, und testen Sie sie.",
  "witness-failed": "Prüfen Sie die Verbindung, und fragen Sie den Zeugen erneut.",
  "witness-conflict": "Bewahren Sie den Beleg auf, und fragen Sie den Besitzer des anderen Computers.",
  "anchor-failed": "Prüfen Sie die Verbindung zur Hauptkette.",
  "mail-failed": "Prüfen Sie, ob das Postfach erreichbar ist.",
  "chain-stalled": "Starten Sie die fehlenden Computer, und prüfen Sie deren Festplatten.",
  "node-excluded": "Prüfen Sie unter Computer, ob dieser noch dazugehört, und starten Sie die anderen.",
  "machine-down": "Starten Sie diesen Computer, oder entfernen Sie ihn, wenn er endgültig verloren ist.",
  "copy-incomplete": "Prüfen Sie, ob alle Computer laufen und genug Speicherplatz haben.",
  "notify-failed": "Korrigieren Sie die Benachrichtigung unten, und senden Sie einen Test.",
  "heartbeat-failed": "Prüfen Sie die Adresse Ihres Überwachungsdienstes."
};
var actions = {
  restore: ["Diese Änderungen rückgängig machen"],
  repair: [
    "Reparieren",
    "Diese Dateien in {} bekommen wieder ihren aufgezeichneten Inhalt. Ihr jetziger Inhalt wird vorher gesichert. Neue Dateien von außen bleiben."
  ],
  accept: ["Änderungen ansehen"],
  verify: ["Jetzt prüfen", "wizefs vergleicht im Hintergrund jede Datei in {} mit dem Protokoll. Es ändert nichts."],
  "verify-versions": [
    "Versionen prüfen",
    "wizefs liest alle Versionen von {} und heilt Schäden aus den jetzigen Dateien. Das kann lange dauern."
  ],
  "verify-ledger": ["Protokoll prüfen", "wizefs prüft das Protokoll ab dem ersten Block. Es ändert nichts."],
  "verify-every": ["Prüfungen einschalten", "wizefs prüft Dateien, Versionen und Protokoll alle {} Tage."],
  mount: [
    "Aufzeichnung fortsetzen",
    "wizefs verbindet {}, jetzt und bei jedem Start. Ein verschlüsselter Ordner braucht seine Passphrase."
  ],
  sync: ["Snapshot erstellen", "wizefs zeichnet alle Änderungen in {} auf und erstellt einen neuen Snapshot."],
  "keep-versions": [
    "Versionen aufbewahren",
    "Ab jetzt bewahrt wizefs die alten Inhalte von {} auf. Das braucht Platz."
  ],
  "set-versions": ["Versionierung einstellen"],
  fix: ["Schließen für andere", "Andere Benutzer dieses Computers können die Schlüssel nicht mehr lesen."],
  "add-backup": ["Sicherung einrichten"],
  "save-recovery": [
    "Wiederherstellungsdatei speichern",
    "Sie öffnet alle Ihre Sicherungen. Bewahren Sie sie getrennt von diesem Computer und von den Sicherungen auf."
  ],
  "back-up": ["Jetzt sichern", "wizefs sendet alles, was den angeschlossenen Sicherungen fehlt."],
  "check-backup": [
    "Sicherung testen",
    "wizefs liest die Sicherung und lädt neu hoch, was dort beschädigt ist. Ein Anbieter kann das Herunterladen berechnen."
  ],
  "add-witness": ["Zeugen hinzufügen"],
  "ask-witnesses": ["Jetzt fragen", "Jeder Zeuge bekommt einen Hash des Protokolls, keine Namen und keine Inhalte."],
  anchor: ["Jetzt verankern", "Die Hauptkette bekommt einen Hash dieses Protokolls, keine Namen und keine Inhalte."],
  "take-over": ["Ordner übernehmen"],
  "test-alerts": ["Test senden", "wizefs sendet eine Testnachricht."]
};
var remedies = {
  byCommand: "Auf der Kommandozeile",
  undoAim: (name, accounts, time) => `Die Änderungen von ${accounts} in ${name} nach ${time} werden rückgängig gemacht. Dateien, die andere seitdem gespeichert haben, bleiben.`,
  allSince: "Alle Änderungen seitdem, auch die von anderen"
};
var alerts = {
  title: "Benachrichtigungen",
  why: "wizefs kann Ihnen melden, wenn ein Problem beginnt oder endet. Dann müssen Sie nicht auf diese Seite schauen.",
  none: "Niemand erfährt von Problemen",
  set: "Benachrichtigung einrichten",
  change: "Benachrichtigung ändern",
  how: "Art der Benachrichtigung",
  ways: { off: "Keine", push: "Push-Nachricht", mail: "E-Mail", command: "Eigener Befehl" },
  targets: { off: "", push: "Adresse für Nachrichten", mail: "E-Mail-Adresse", command: "Shell-Befehl" },
  examples: {
    off: "",
    push: "Etwa ein Thema bei ntfy. wizefs sendet den Text mit curl dorthin.",
    mail: "Dafür braucht dieser Computer ein Programm „mail“, das E-Mails senden kann.",
    command: "Er bekommt die Nachricht auf der Standardeingabe."
  },
  heartbeat: "Adresse für Lebenszeichen (optional)",
  heartbeatWhy: "wizefs ruft diese Adresse regelmäßig auf, solange alles in Ordnung ist. Ein Überwachungsdienst bemerkt so einen ausgefallenen Computer.",
  heartbeatIs: "Lebenszeichen",
  save: "Speichern",
  test: "Test senden",
  isSent: "Der Test ist gesendet. Prüfen Sie, ob er angekommen ist.",
  asOwner: "Benachrichtigungen anzeigen"
};
var rescue = {
  file: "Wiederherstellungsdatei",
  fileWhy: "Sie haben sie beim Einrichten der Sicherung als wizefs.rescue gespeichert.",
  notAFile: "Diese Datei ist zu groß für eine Wiederherstellungsdatei",
  elsewhere: "Die Sicherung liegt jetzt woanders",
  key: "Die Sicherung liegt in S3",
  why: "Dieser Computer bekommt alle Ordner mit ihren Versionen. Dann übernimmt er die Sicherung, und der alte Computer kann dort nicht mehr schreiben.",
  begin: "Wiederherstellen",
  working: (size2) => `Wiederherstellung: ${size2}`,
  isAway: "wizefs stellt diesen Computer wieder her",
  staysOn: "Das läuft weiter, wenn Sie die Seite schließen.",
  starting: "wizefs startet",
  done: (folders, files) => `Wiederhergestellt. Ordner: ${folders}. Dateien, die zum Protokoll passen: ${files}`,
  asOf: "Stand der Sicherung:",
  notAll: "Nicht alles ist zurückgekommen",
  differs: "Ordner, die noch auf diesem Computer waren, weichen von der Sicherung ab. Prüfen Sie sie, und reparieren oder übernehmen Sie die Änderungen",
  refused: "Das Sicherungsziel verweigert den Zugriff",
  lacks: "Diese Dateien fehlen:",
  gap: "Spätere Änderungen können fehlen.",
  setAlerts: "Benachrichtigungen sind nicht in der Sicherung. Richten Sie sie unter Status neu ein.",
  toFolders: "Meine Ordner zeigen",
  rehearse: "Wiederherstellung proben",
  rehearseWhy: "wizefs stellt alles in einem temporären Ordner wieder her, wie auf einem neuen Computer. Es vergleicht jede Datei mit dem Protokoll und entfernt den Ordner wieder. Ihre Dateien und die Sicherung bleiben unverändert.",
  otherDisk: "Eine andere Festplatte für den temporären Ordner benutzen",
  place: "Ordner für die Probe",
  beginRehearsal: "Proben",
  rehearsed: (folders, files) => `Die Probe ist gelungen. Ordner: ${folders}. Dateien, die zum Protokoll passen: ${files}`
};
var picker = {
  browse: "Ordner wählen…",
  home: "Persönlicher Ordner",
  use: "Diesen Ordner verwenden"
};

// src/texts/en-care.ts
var en_care_exports = {};
__export(en_care_exports, {
  actions: () => actions2,
  advice: () => advice2,
  alerts: () => alerts2,
  picker: () => picker2,
  remedies: () => remedies2,
  rescue: () => rescue2
});
var advice2 = {
  "ledger-damaged": "No changes are accepted. Delete nothing. Check the ledger, and restore it from the backup if it cannot be rebuilt.",
  "disk-failing": "Test the backup, and replace the disk.",
  "disk-space": "Free some space.",
  "clock-wrong": "Set the clock, best by turning on automatic time.",
  "keys-exposed": "Close the keys to other users.",
  "keys-damaged": "Restore the key from a backup before wizefs is restarted.",
  "token-cannot-write": "Let its account write to the folder, give the token another account, or make a new token.",
  unreadable: "Other problems may stay unnoticed. Check the file that is named above.",
  "task-failed": "wizefs keeps trying. Remove the cause that is named above.",
  "unclean-stop": "Check your folders. This ends after a day.",
  "certificate-expires": "Renew the TLS certificate.",
  "bucket-broken": "Its settings, its import or its mount are faulty. Try the automatic fix below.",
  "bucket-missing": "Connect the disk with this folder again.",
  "bucket-hangs": "Check the disk and its connection.",
  "not-recording": "Changes get no versions until the cause above is removed.",
  "mount-differs": "Unmount the folder, and mount it again.",
  "snapshot-incomplete": "Close the programs that write to the folder, and take a new snapshot.",
  "bytes-lost": "Check these files, and then acknowledge this.",
  "recovery-differs": "Later changes or permissions are missing. Check these files.",
  "files-set-aside": "Only this computer has these files. Copy what you need back into a folder.",
  "stray-files": "These files are not recorded. Move them into the mounted folder.",
  "restart-needed": "Restart wizefs when nobody works in its folders.",
  "files-differ": "Go back to the recorded files, or review the changes and keep them.",
  "files-excluded": "If that was intended, acknowledge it. Otherwise remove the pattern.",
  "mass-change": "If that was not intended, stop the program, undo the changes, check the files, and acknowledge this.",
  "versions-missing": "Allow more space for versions, or free some on the disk.",
  "versions-dropped": "Allow more space for versions, or set up a backup.",
  "versions-damaged": "Check the disk, and test the backup.",
  "checks-off": "Damage stays unnoticed without regular checks.",
  "check-overdue": "Check now, or leave wizefs running until the check is done.",
  "check-failed": "Remove the cause that is named above, and check again.",
  "replica-damaged": "Check the disk of the backup or copy.",
  "backup-failed": "Check the backup destination and its credentials, and back up again.",
  "backup-behind": "Make sure that the backup destination is connected, and back up.",
  "backup-incomplete": "The backup screen lists what is missing.",
  "backup-locked": "Check the permission to delete, and the retention lock of the destination.",
  "backup-erasing": "If nobody has ordered this erasure, put the folder under a hold, and get the files back from that backup.",
  "backup-without-recovery": "Save it now. Nobody can restore from the backup without it.",
  "backup-unchecked": "Connect the backup, and test it.",
  "witness-failed": "Check the network, and ask the witness again.",
  "witness-conflict": "Keep the evidence, and ask the owner of the other computer whether it was restored.",
  "anchor-failed": "Check the connection to the main chain.",
  "mail-failed": "Check whether the mailbox is reachable.",
  "chain-stalled": "Start the missing computers, and check their disks.",
  "node-excluded": "Check under Computers whether this one still belongs to them, and start the others.",
  "machine-down": "Start that computer, or remove it if it is gone for good.",
  "copy-incomplete": "Check that all computers run, and have enough space.",
  "notify-failed": "Correct the alert below, and send a test.",
  "heartbeat-failed": "Check the address of your monitoring service, and send a test."
};
var actions2 = {
  restore: ["Undo these changes"],
  repair: [
    "Repair",
    "These files of {} get their recorded content again. What they contain now is saved first. New files from outside stay."
  ],
  accept: ["Review the changes"],
  verify: ["Check now", "wizefs compares each file of {} with the ledger, in the background. It changes nothing."],
  "verify-versions": [
    "Check the versions",
    "wizefs reads all versions of {}, and heals their damage from the present files. That can take long."
  ],
  "verify-ledger": ["Check the ledger", "wizefs checks the ledger from its first block. It changes nothing."],
  "verify-every": ["Turn checks on", "wizefs checks files, versions and the ledger every {} days."],
  mount: [
    "Resume recording",
    "wizefs mounts {}, now and whenever it starts. An encrypted folder needs its passphrase."
  ],
  sync: ["Take a snapshot", "wizefs records all changes of {}, and takes a new snapshot."],
  "keep-versions": ["Keep versions", "From now on, wizefs keeps the old contents of {}. That takes space."],
  "set-versions": ["Version settings"],
  fix: ["Close them", "Other users of this computer can no longer read the keys."],
  "add-backup": ["Set up backup"],
  "save-recovery": ["Save recovery file", "It opens all your backups. Keep it away from this computer and from them."],
  "back-up": ["Back up now", "wizefs sends everything that the connected backups lack."],
  "check-backup": [
    "Test backup",
    "wizefs reads the backup, and uploads again what is damaged there. A provider may charge for the download."
  ],
  "add-witness": ["Add a witness"],
  "ask-witnesses": ["Ask now", "Each witness gets a hash of the ledger, and no names or contents."],
  anchor: ["Anchor now", "The main chain gets a hash of this ledger, and no names or contents."],
  "take-over": ["Take the folder over"],
  "test-alerts": ["Send a test", "wizefs sends one test message."]
};
var remedies2 = {
  byCommand: "On the command line",
  undoAim: (name, accounts, time) => `The changes of ${accounts} in ${name} after ${time} are undone. Files that others have saved since stay.`,
  allSince: "All changes since then, also those of others"
};
var alerts2 = {
  title: "Alerts",
  why: "wizefs can tell you when a problem begins or ends, so that you need not look at this page.",
  none: "Nobody is told of problems",
  set: "Set up alerts",
  change: "Change alerts",
  how: "How to tell you",
  ways: { off: "Not at all", push: "Push message", mail: "E-mail", command: "Own command" },
  targets: { off: "", push: "Address for messages", mail: "E-mail address", command: "Shell command" },
  examples: {
    off: "",
    push: "Such as a topic of ntfy. wizefs sends the text there with curl.",
    mail: "This needs a program “mail” on this computer that can send e-mail.",
    command: "It gets the message on its standard input."
  },
  heartbeat: "Heartbeat address (optional)",
  heartbeatWhy: "wizefs fetches this address regularly while all is well. A monitoring service then notices a dead computer.",
  heartbeatIs: "Heartbeat",
  save: "Save",
  test: "Send a test",
  isSent: "The test is sent. Check that it has arrived.",
  asOwner: "Show the alerts"
};
var rescue2 = {
  file: "Recovery file",
  fileWhy: "You saved it as wizefs.rescue when you set up the backup.",
  notAFile: "This file is too large for a recovery file",
  elsewhere: "The backup is now at another place",
  key: "The backup is in S3",
  why: "This computer gets all folders with their versions. It then takes the backup over, so the old computer can no longer write there.",
  begin: "Restore",
  working: (size2) => `Restoring: ${size2}`,
  isAway: "wizefs is restoring this computer",
  staysOn: "This continues if you close the page.",
  starting: "wizefs is starting",
  done: (folders, files) => `Restored. Folders: ${folders}. Files that match the ledger: ${files}`,
  asOf: "State of the backup:",
  notAll: "Not everything has come back",
  differs: "Folders that were still on this computer differ from the backup. Check them, and repair or accept the changes",
  refused: "The backup destination refuses access",
  lacks: "These files are missing:",
  gap: "Later changes may be missing.",
  setAlerts: "Alerts are not in the backup, so set them up again under Status.",
  toFolders: "Show my folders",
  rehearse: "Rehearse a restore",
  rehearseWhy: "wizefs restores everything into a temporary folder, as it would on a new computer. It compares each file with the ledger, and removes that folder. Your files and the backup stay as they are.",
  otherDisk: "Use another disk for the temporary folder",
  place: "Folder for the rehearsal",
  beginRehearsal: "Rehearse",
  rehearsed: (folders, files) => `The rehearsal has worked. Folders: ${folders}. Files that match the ledger: ${files}`
};
var picker2 = {
  browse: "Choose a folder…",
  home: "Home folder",
  use: "Use this folder"
};

// src/texts/care.ts
var care = language === "de" ? de_care_exports : en_care_exports;

// src/screens/folder-field.tsx
var words4 = care.picker;
var OF_DISKS = ["/media", "/run/media", "/mnt"];
var placesIn = (path2 = "") => ask(`/v1/places?path=${encodeURIComponent(path2)}`);
var expanded = async (typed) => {
  const path2 = typed.trim();
  return /^~(\/|$)/.test(path2) ? (await placesIn()).path + path2.slice(1) : path2;
};
var withDisks = async () => {
  const asked = await Promise.allSettled(OF_DISKS.map((path2) => placesIn(path2)));
  return asked.flatMap((it) => it.status === "fulfilled" && it.value.places.length > 0 ? it.value.path : []);
};
var Picker = ({ pick }) => {
  const [path2, setPath] = s("");
  const { data, failure } = useData(() => placesIn(path2), [path2], false);
  const disks = useData(withDisks, [], false).data ?? [];
  const open = (label, to) => /* @__PURE__ */ a("button", { type: "button", class: "plain", onClick: () => setPath(to), children: label }, to);
  return /* @__PURE__ */ a("div", { class: "picker", role: "group", "aria-label": words4.browse, children: [
    /* @__PURE__ */ a("div", { class: "row", children: [
      open(words4.home, ""),
      disks.map((folder) => open(folder, folder)),
      data?.parent && open(t.folderAbove, data.parent)
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    data && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { class: "copy", children: /* @__PURE__ */ a("code", { children: safe(data.path) }) }),
      /* @__PURE__ */ a("ul", { children: data.places.map(
        (place) => !place.archive && /* @__PURE__ */ a("li", { children: open(safe(place.name), place.path) }, place.path)
      ) }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => pick(data), children: words4.use })
    ] })
  ] });
};
var FolderField = ({ label, value, set, inside, ifThere }) => {
  const [picks, setPicks] = s(false);
  const pick = ({ path: path2, places }) => {
    const isAbove = ifThere ? places.some(({ name }) => name === inside) : inside && !path2.endsWith(`/${inside}`);
    set(isAbove ? `${path2.replace(/\/$/, "")}/${inside}` : path2);
    setPicks(false);
  };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("label", { children: [
      label,
      /* @__PURE__ */ a("input", { value, required: true, spellcheck: false, onInput: (event) => set(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a("button", { type: "button", "aria-expanded": picks, onClick: () => setPicks(!picks), children: words4.browse }),
    picks && /* @__PURE__ */ a(Picker, { pick })
  ] });
};

// src/screens/offsite-add.tsx
var FILE = "wizefs.rescue";
var INSIDE = "wizefs-backup";
var DAY2 = 86400;
var isS3 = (address) => /^\s*https?:/i.test(address);
var problemOf = (failure, store4) => {
  const { kind } = failure;
  if (failure instanceof Silence) return words3.problems.failed;
  if (kind === "unauthorised" && !isS3(store4)) return words3.add.notWritable;
  return words3.problems[kind] ?? words3.problems.failed;
};
var saveRecovery = async () => saveAs(FILE, (await post("/v1/offsite/recovery")).recovery);
var MOST_BYTES3 = 64 << 10;
var recoveryIn = async (form) => {
  const file = form.get("file");
  if (!file) return null;
  if (file.size > MOST_BYTES3) throw new Failure("usage", care.rescue.notAFile);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { 255: "utf-16le", 254: "utf-16be" }[bytes[0] ?? 0] ?? "utf-8";
  return new TextDecoder(encoding).decode(bytes);
};
var RecoveryField = () => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("label", { children: [
    care.rescue.file,
    /* @__PURE__ */ a("input", { name: "file", type: "file", required: true })
  ] }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: care.rescue.fileWhy }) })
] });
var KeyFields = ({ isRequired }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("label", { children: [
    words3.add.id,
    /* @__PURE__ */ a("input", { name: "id", required: isRequired, spellcheck: false })
  ] }),
  /* @__PURE__ */ a("label", { children: [
    words3.add.secret,
    /* @__PURE__ */ a("input", { name: "secret", type: "password", required: isRequired })
  ] })
] });
var Rules = ({ of, address, continues }) => {
  const present2 = typeof of === "string" ? null : of;
  const away = present2?.away && present2.away % DAY2 === 0 ? present2.away / DAY2 : "";
  const days = present2 || continues ? present2?.keep ?? "" : 365;
  const [isShorter, setShorter] = s(false);
  const compare4 = ({ value }) => setShorter((!!present2 || continues) && value !== "" && Number(value) < (present2?.keep ?? Infinity));
  return /* @__PURE__ */ a($, { children: [
    of === "further" && /* @__PURE__ */ a("label", { children: [
      words3.add.name,
      /* @__PURE__ */ a("input", { name: "name", required: true, pattern: "[a-z0-9][a-z0-9\\-]*", spellcheck: false })
    ] }),
    isS3(address) ? /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(KeyFields, { isRequired: !isS3(present2?.store ?? "") }),
      /* @__PURE__ */ a("label", { children: [
        words3.add.region,
        /* @__PURE__ */ a("input", { name: "region", spellcheck: false })
      ] })
    ] }) : /* @__PURE__ */ a("label", { children: [
      words3.add.away,
      /* @__PURE__ */ a("input", { name: "away", type: "number", min: "1", max: "365", defaultValue: of === "further" ? 14 : away })
    ] }),
    /* @__PURE__ */ a("label", { children: [
      words3.add.days,
      /* @__PURE__ */ a(
        "input",
        {
          name: "days",
          type: "number",
          min: "1",
          max: "36500",
          defaultValue: days,
          onInput: (event) => compare4(event.currentTarget)
        },
        days
      )
    ] }),
    isShorter && /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a("input", { type: "checkbox", required: true }),
      words3.add.dropOlder
    ] })
  ] });
};
var requestOf = async (form, of, address) => {
  const field = (key5) => form.get(key5)?.trim();
  const [id, secret, region2, days, away] = ["id", "secret", "region", "days", "away"].map(field);
  return {
    store: await expanded(address),
    name: typeof of === "string" ? field("name") : of.name,
    key: id || secret ? `${id}
${secret}` : null,
    region: region2 || null,
    keep: days ? Number(days) : null,
    keep_all: !days,
    away: away ? Number(away) * DAY2 : null,
    recovery: await recoveryIn(form)
  };
};
var BEFORE_TAKEOVER = /* @__PURE__ */ new Set(["busy", "not-kept"]);
var StoreForm = ({ of, names, done, close: close3 }) => {
  const { busy, failure, run } = useWork();
  const isNew = typeof of === "string";
  const [address, setAddress] = s(isNew ? "" : of.store);
  const [continues, setContinues] = s(false);
  const [takesOver, setTakesOver] = s(false);
  const [added, setAdded] = s(null);
  if (added) return /* @__PURE__ */ a(Recovery, { added, done, close: close3 });
  const send2 = (event) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    run(async () => {
      if (names.includes(String(form.get("name")))) throw new Failure("name-taken", "choose another name");
      const json = { ...await requestOf(form, of, address), take_over: takesOver };
      await ask("/v1/offsite", { method: "PUT", json, showsWarnings: true }).then(setAdded).finally(done);
    });
  };
  const title = isNew ? { first: words3.add.title, further: words3.add.further }[of] : words3.add.change;
  const isOfStore = !!failure && failure.kind !== "failed" && failure.kind in words3.problems;
  const mayTakeOver = takesOver || (!isNew || continues) && BEFORE_TAKEOVER.has(failure?.kind ?? "");
  return /* @__PURE__ */ a(Dialog, { title, close: close3, children: /* @__PURE__ */ a("form", { onSubmit: send2, autocomplete: "off", children: [
    /* @__PURE__ */ a(
      FolderField,
      {
        label: words3.add.address,
        value: address,
        set: setAddress,
        inside: INSIDE,
        ifThere: !isNew || continues
      }
    ),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: isNew ? words3.add.example : words3.add.moved }) }),
    /* @__PURE__ */ a(Rules, { of, address, continues }),
    isNew && /* @__PURE__ */ a(Tick, { label: words3.add.continues, is: continues, set: setContinues }),
    continues && of === "first" && /* @__PURE__ */ a(RecoveryField, {}),
    /* @__PURE__ */ a(Trouble, { failure, text: isOfStore ? problemOf(failure, address) : void 0, isOpen: true }),
    mayTakeOver && /* @__PURE__ */ a(Tick, { label: words3.add.takeOver, is: takesOver, set: setTakesOver }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: isNew ? title : words3.add.save }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] }) });
};
var Recovery = ({ added, done, close: close3 }) => {
  const [isSaved, setSaved] = s(!added.new);
  const { failure, run } = useWork();
  const save = () => run(async () => {
    await saveRecovery();
    setSaved(true);
    done();
  });
  const leave3 = () => {
    if (!isSaved) save();
    close3();
  };
  return /* @__PURE__ */ a(Dialog, { title: words3.add.keep, close: leave3, children: [
    /* @__PURE__ */ a("p", { children: [
      words3.add.keepText,
      " ",
      isS3(added.store) && words3.add.keepKey
    ] }),
    added.present.length > 0 && /* @__PURE__ */ a("p", { children: words3.add.present(added.present.join(", ")) }),
    /* @__PURE__ */ a(Warnings, { of: added.warning_list }),
    /* @__PURE__ */ a("p", { children: words3.add.rescue }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: save, children: words3.add.keep }),
      /* @__PURE__ */ a("button", { type: "button", disabled: !isSaved, onClick: close3, children: t.close })
    ] })
  ] });
};

// src/screens/rescue.tsx
var words5 = care.rescue;
var POLL_INTERVAL = 500;
var Form = ({ action, send: send2, close: close3, children }) => {
  const { busy, failure, run } = useWork();
  const [from, setFrom] = s(null);
  const [hasKey, setHasKey] = s(false);
  const submit = (event) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const field = (name) => form.get(name)?.trim() ?? null;
    run(async () => {
      const recovery = await recoveryIn(form) ?? "";
      await send2({ recovery, from: from && await expanded(from), key_id: field("id"), key_secret: field("secret") });
    });
  };
  return /* @__PURE__ */ a("form", { onSubmit: submit, autocomplete: "off", children: [
    /* @__PURE__ */ a(RecoveryField, {}),
    /* @__PURE__ */ a(Tick, { label: words5.elsewhere, is: from !== null, set: (is) => setFrom(is ? "" : null) }),
    from !== null && /* @__PURE__ */ a(FolderField, { label: words3.add.address, value: from, set: setFrom, inside: INSIDE, ifThere: true }),
    /* @__PURE__ */ a(Tick, { label: words5.key, is: hasKey, set: setHasKey }),
    hasKey && /* @__PURE__ */ a(KeyFields, { isRequired: true }),
    children,
    /* @__PURE__ */ a(Trouble, { failure, text: failure?.kind === "unauthorised" ? words5.refused : void 0, isOpen: true }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: action }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] });
};
var Working = ({ text: text2 }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a(Said, { text: text2, done: false }),
  /* @__PURE__ */ a("p", { "aria-hidden": "true", children: /* @__PURE__ */ a(Mark, { state: "busy", children: text2 }) }),
  /* @__PURE__ */ a("progress", { "aria-label": text2 })
] });
var Verdict = ({ result }) => {
  const { buckets, files, whole, lacks, gap, incomplete, trial } = result;
  if (whole) return /* @__PURE__ */ a(Mark, { state: "ok", children: (trial ? words5.rehearsed : words5.done)(number(buckets), number(files)) });
  const lacksAny = lacks.length > 0 || !!gap || incomplete;
  return lacksAny ? /* @__PURE__ */ a(Mark, { state: "bad", children: words5.notAll }) : /* @__PURE__ */ a(Mark, { state: "warn", children: words5.differs });
};
var Outcome = ({ result }) => {
  const { lacks, gap, store: store4 } = result;
  return /* @__PURE__ */ a("div", { role: "status", children: [
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Verdict, { result }) }),
    /* @__PURE__ */ a("p", { class: "copy", children: /* @__PURE__ */ a("code", { children: safe(store4) }) }),
    /* @__PURE__ */ a("p", { children: [
      words5.asOf,
      " ",
      /* @__PURE__ */ a(Moment, { of: result.time })
    ] }),
    lacks.length > 0 && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { children: words5.lacks }),
      /* @__PURE__ */ a("ul", { class: "names", tabIndex: 0, lang: "en", children: lacks.map((line2) => /* @__PURE__ */ a("li", { children: safe(line2) }, line2)) })
    ] }),
    gap && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { children: words5.gap }),
      /* @__PURE__ */ a(NodeText, { children: safe(gap) })
    ] }),
    /* @__PURE__ */ a(Warnings, { of: result.warning_list })
  ] });
};
var Rehearsal = ({ close: close3 }) => {
  const [place, setPlace] = s(null);
  const [progress, setProgress] = s(null);
  const [result, setResult] = s(null);
  const [closed] = s(() => new AbortController());
  y(() => () => closed.abort(), []);
  const send2 = async (request2) => {
    const json = { ...request2, place: place && await expanded(place) };
    const options = { method: "POST", json, signal: closed.signal, showsWarnings: true };
    setProgress({ files: 0, bytes: 0 });
    try {
      setResult(await work("/v1/offsite/rehearse", options, (line2) => setProgress(line2.progress)));
    } catch (error) {
      if (!closed.signal.aborted) throw error;
    } finally {
      setProgress(null);
    }
  };
  return /* @__PURE__ */ a(Dialog, { title: words5.rehearse, close: close3, children: result ? /* @__PURE__ */ a(Outcome, { result }) : /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { children: words5.rehearseWhy }),
    /* @__PURE__ */ a(Form, { action: words5.beginRehearsal, send: send2, close: close3, children: [
      /* @__PURE__ */ a(Tick, { label: words5.otherDisk, is: place !== null, set: (is) => setPlace(is ? "" : null) }),
      place !== null && /* @__PURE__ */ a(FolderField, { label: words5.place, value: place, set: setPlace }),
      progress && /* @__PURE__ */ a(Working, { text: words5.working(size(progress.bytes)) })
    ] })
  ] }) });
};
var stepAt = async (url) => {
  const reply = await fetch(url).catch(() => null);
  return reply?.ok ? await reply.json() : null;
};
var hasNode = () => ask("/v1/me", { isFinal: true }).then(
  () => true,
  // A restored node may want a token.
  (error) => error instanceof Failure && error.kind === "unauthorised"
);
var Following = ({ url }) => {
  const [opened, setOpened] = s(0);
  const [step, setStep] = s({ progress: { files: 0, bytes: 0 } });
  const [isBack, setBack] = s(false);
  const isDone = "lacks" in step;
  y(() => {
    if (isBack) return void 0;
    const look = async () => {
      if (isDone) return setBack(await hasNode());
      const next = await stepAt(url);
      if (next) setStep((last2) => "lacks" in last2 ? last2 : next);
    };
    const timer = setInterval(look, POLL_INTERVAL);
    return () => clearInterval(timer);
  }, [isDone, isBack]);
  return /* @__PURE__ */ a(Dialog, { title: t.fromBackup, close: () => isBack ? location.reload() : setOpened(opened + 1), children: /* @__PURE__ */ a(Standing2, { url, step, isBack }) }, opened);
};
var Standing2 = ({ url, step, isBack }) => {
  if ("progress" in step)
    return /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(Working, { text: words5.working(size(step.progress.bytes)) }),
      /* @__PURE__ */ a("p", { children: words5.staysOn })
    ] });
  if ("error" in step) {
    const { kind, message, hint } = step.error;
    return /* @__PURE__ */ a(Trouble, { failure: new Failure(kind, message, hint), again: () => void fetch(url, { method: "POST" }), isOpen: true });
  }
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Outcome, { result: step }),
    /* @__PURE__ */ a("p", { children: words5.setAlerts }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: !isBack, onClick: () => location.reload(), children: words5.toFolders }),
      !isBack && /* @__PURE__ */ a(Mark, { state: "busy", children: words5.starting })
    ] })
  ] });
};
var close2 = () => {
  rescuing.value = null;
};
var begin = async (request2) => {
  const { url } = await post("/v1/offsite/rescue", request2);
  rescuing.value = { step: "working", url };
  awaited.value = words5.isAway;
};
var Rescuing = () => {
  const now2 = rescuing.value;
  if (!now2) return null;
  if (now2.step === "working") return /* @__PURE__ */ a(Following, { url: now2.url });
  return /* @__PURE__ */ a(Dialog, { title: t.fromBackup, close: close2, children: [
    /* @__PURE__ */ a("p", { children: words5.why }),
    /* @__PURE__ */ a(Form, { action: words5.begin, send: begin, close: close2 })
  ] });
};

// src/screens/offsite.tsx
var Backup = () => {
  const { data, failure, reload } = useData(loadStatus, []);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Title, { children: t.screens.backup }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && /* @__PURE__ */ a(Offsite, { status: data, isStale: !!failure, reload })
  ] });
};
var Offsite = ({ status, isStale, reload }) => {
  const [edited, setEdited] = s(null);
  const [rehearses, setRehearses] = s(false);
  const { offsite } = status;
  useProgress(!!offsite, reload);
  return /* @__PURE__ */ a("section", { "aria-label": t.screens.backup, children: [
    offsite ? !isStale && /* @__PURE__ */ a(Store, { store: offsite, status, reload, change: setEdited }) : /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { class: "big", children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.safety.answers["no-backup"] }) }),
      /* @__PURE__ */ a("p", { class: "narrow", children: words3.store.why }),
      /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => setEdited("first"), children: words3.add.title })
    ] }),
    offsite && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setRehearses(true), children: care.rescue.rehearse }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setEdited("further"), children: words3.add.further })
      ] }),
      /* @__PURE__ */ a("p", { class: "narrow", children: words3.add.rescue })
    ] }),
    rehearses && /* @__PURE__ */ a(Rehearsal, { close: () => setRehearses(false) }),
    edited && /* @__PURE__ */ a(
      StoreForm,
      {
        of: edited,
        names: offsite?.stores?.map(({ name }) => name) ?? [],
        done: reload,
        close: () => setEdited(null)
      }
    )
  ] });
};
var Standing3 = ({ store: store4, status }) => {
  const { ledger, problems: problems5 } = status;
  const listed2 = problems5?.find(isOfBackup);
  const isAway2 = store4.stores?.every(({ connected }) => !connected);
  if (store4.problem) return /* @__PURE__ */ a(Mark, { state: "bad", children: problemOf(store4.problem, store4.store ?? "") });
  if (!store4.time && !listed2 && !isAway2) return /* @__PURE__ */ a(Mark, { state: "busy", children: words3.store.isFirst });
  if (store4.lacks.length > 0) return /* @__PURE__ */ a(Mark, { state: "warn", children: words3.store.lacks });
  if (listed2) return /* @__PURE__ */ a(ProblemTitle, { problem: listed2 });
  if (missesChanges(status)) return /* @__PURE__ */ a(Mark, { state: "warn", children: t.safety.answers.unrecorded });
  if (isAway2) return /* @__PURE__ */ a(Mark, { state: "warn", children: words3.store.awaitsDisk });
  if (store4.block !== ledger.height || ledger.pending > 0) return /* @__PURE__ */ a(Mark, { state: "busy", children: words3.store.isSending });
  if (ledger.unsettled > 0) return /* @__PURE__ */ a(Mark, { state: "busy", children: words3.store.isWritten });
  return /* @__PURE__ */ a(Mark, { state: "ok", children: words3.store.isComplete });
};
var Said2 = ({ problem: problem2 }) => /* @__PURE__ */ a(NodeText, { children: [
  /* @__PURE__ */ a("p", { children: safeText(problem2.message) }),
  problem2.hint && /* @__PURE__ */ a("p", { children: safeText(problem2.hint) })
] });
var Facts = ({ store: store4 }) => /* @__PURE__ */ a($, { children: [
  store4.problem && /* @__PURE__ */ a(Said2, { problem: store4.problem }),
  store4.lacks.length > 0 && /* @__PURE__ */ a(NodeText, { children: /* @__PURE__ */ a("ul", { children: store4.lacks.map((line2) => /* @__PURE__ */ a("li", { children: safe(line2) }, line2)) }) }),
  store4.same_disk && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words3.store.sameDisk }) })
] });
var Reach = ({ store: store4, onlyThere }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("p", { class: "copy", children: /* @__PURE__ */ a("code", { children: safe(store4.store) }) }),
  store4.time && /* @__PURE__ */ a("p", { children: [
    words3.store.last,
    " ",
    /* @__PURE__ */ a(Moment, { of: store4.time })
  ] }),
  /* @__PURE__ */ a("p", { children: [
    words3.store.has(size(store4.bytes)),
    ". ",
    onlyThere > 0 && words3.store.onlyThere(size(onlyThere))
  ] }),
  /* @__PURE__ */ a("p", { children: [
    words3.store.tested,
    " ",
    store4.tested ? /* @__PURE__ */ a(Moment, { of: store4.tested }) : words3.store.notYet
  ] })
] });
var Findings = ({ checked: { damaged, lost, problem: problem2 } }) => {
  if (damaged.length === 0) return /* @__PURE__ */ a(Mark, { state: "ok", children: words3.store.isIntact });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Mark, { state: "warn", children: words3.store.wasDamaged(damaged.length) }),
    " ",
    lost.length === 0 && !problem2 && words3.store.isRepaired
  ] });
};
var Removal = ({ store: store4, isOnly, reload, close: close3 }) => {
  const [hasFailed, setFailed] = s(false);
  const [givesUp, setGivesUp] = s(false);
  const send2 = async () => {
    try {
      await all(`/v1/offsite?name=${encodeURIComponent(store4.name)}&force=${givesUp}`, { method: "DELETE" });
    } catch (error) {
      setFailed(true);
      throw error;
    }
    reload();
  };
  const title = isOnly ? words3.remove.title : `${words3.remove.title}: ${safe(store4.name)}`;
  return /* @__PURE__ */ a(Ask, { title, action: words3.remove.title, isFinal: true, send: send2, close: close3, children: [
    /* @__PURE__ */ a("p", { children: words3.remove.text }),
    hasFailed && /* @__PURE__ */ a(Tick, { label: words3.remove.giveUp, is: givesUp, set: setGivesUp })
  ] });
};
var Store = ({
  store: store4,
  status,
  reload,
  change
}) => {
  const { busy, failure, run } = useWork();
  const [moved, setMoved] = s(0);
  const [checked, setChecked] = s(null);
  const [removed, setRemoved] = s(null);
  const stores = store4.stores ?? [];
  const only = stores.length === 1 ? stores[0] : void 0;
  const buttons = (one) => /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("button", { type: "button", onClick: () => change(one), children: words3.add.change }),
    /* @__PURE__ */ a("button", { type: "button", onClick: () => setRemoved(one), children: words3.remove.title })
  ] });
  const work2 = (path2) => run(async () => {
    setMoved(0);
    setChecked(null);
    for await (const line2 of lines(path2, {
      method: "POST"
    })) {
      if ("progress" in line2) setMoved(line2.progress.bytes);
      else if ("damaged" in line2) setChecked(line2);
    }
    reload();
  });
  return /* @__PURE__ */ a("div", { class: "card", children: [
    /* @__PURE__ */ a("p", { class: "big", role: "status", children: (store4.problem || !failure) && /* @__PURE__ */ a(Standing3, { store: store4, status }) }),
    /* @__PURE__ */ a(Facts, { store: store4 }),
    only && /* @__PURE__ */ a(Reach, { store: only, onlyThere: store4.only_there }),
    /* @__PURE__ */ a("p", { role: "status", children: checked && !store4.problem && /* @__PURE__ */ a(Findings, { checked }) }),
    !store4.problem && /* @__PURE__ */ a(Trouble, { failure, text: failure ? problemOf(failure, store4.store ?? "") : void 0, isOpen: true }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: () => work2("/v1/offsite/sync?list=true"), children: words3.store.send }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => work2("/v1/offsite/check?read=true"), children: words3.store.check }),
      only && buttons(only),
      busy && /* @__PURE__ */ a(Mark, { state: "busy", children: words3.store.isWorking(size(moved)) })
    ] }),
    !only && stores.map((one) => /* @__PURE__ */ a("section", { "aria-label": safe(one.name), children: [
      /* @__PURE__ */ a("h2", { children: one.connected ? safe(one.name) : `${safe(one.name)} (${words3.store.isAway})` }),
      one.problem && one.problem.message !== store4.problem?.message && /* @__PURE__ */ a(Said2, { problem: one.problem }),
      /* @__PURE__ */ a(Reach, { store: one, onlyThere: 0 }),
      /* @__PURE__ */ a("div", { class: "row", children: buttons(one) })
    ] }, one.name)),
    removed && /* @__PURE__ */ a(Removal, { store: removed, isOnly: only !== void 0, reload, close: () => setRemoved(null) })
  ] });
};

// src/calls/alert.ts
var EVERY = 3;
var TONES = 40;
var tone = () => {
  if (!("AudioContext" in globalThis) || navigator.userActivation?.hasBeenActive === false) return () => void 0;
  const sound = new AudioContext();
  const source = new OscillatorNode(sound, { frequency: 440 });
  const volume = new GainNode(sound, { gain: 0 });
  for (let at = 0; at < TONES * EVERY; at += EVERY) {
    volume.gain.setTargetAtTime(0.15, at, 0.02);
    volume.gain.setTargetAtTime(0, at + 1, 0.02);
  }
  source.connect(volume).connect(sound.destination);
  source.start();
  return () => void sound.close();
};
var notify = (title, tag) => {
  const isUnseen = document.visibilityState !== "visible" || !document.hasFocus();
  if (!isUnseen || !ringsHidden.value || globalThis.Notification?.permission !== "granted") return null;
  try {
    const note = new Notification(title, { tag, requireInteraction: true });
    note.addEventListener("click", () => focus());
    return note;
  } catch {
    return null;
  }
};
var alertOf = (title, id) => {
  const endTone = tone();
  const note = notify(title, id);
  return () => {
    endTone();
    note?.close();
  };
};

// src/calls/connection.ts
var GATHERING = 3e3;
var AFTER_RELAY = 150;
var TIMEOUT = 15e3;
var stunOf = (offer) => {
  const [, secure, host, port = ""] = /^turn(s?):([\w.-]+|\[[\da-f:.]+\])(:\d+)?(\?.*)?$/.exec(offer?.relay ?? "") ?? [];
  return host ? [{ urls: `stun:${host}${secure ? "" : port}` }] : [];
};
var configuration = (relay, offer) => {
  const { url: urls = "", username, credential, always } = relay ?? {};
  return {
    bundlePolicy: "max-bundle",
    iceServers: username && credential ? [{ urls, username, credential }] : stunOf(offer),
    iceTransportPolicy: always ? "relay" : "all"
  };
};
var Connection = class {
  #peer;
  /** It carries the state of the camera, and closes when the other side hangs up. */
  #channel;
  #relay;
  #listener;
  #hasRelay = false;
  #hasRoute = false;
  #wasConnected = false;
  #timer;
  /** `offer` is that of the other side, if it has called. */
  constructor(relay, offer, listener) {
    if (!("RTCPeerConnection" in globalThis)) throw problem("oldBrowser");
    if (relay?.always && relay.problem) throw problem("deadRelay", relay.problem);
    this.#relay = relay;
    this.#listener = listener;
    this.#peer = new RTCPeerConnection(configuration(relay, offer));
    this.#channel = this.#peer.createDataChannel("call", { negotiated: true, id: 0 });
    this.#channel.addEventListener("open", () => this.#tellCamera());
    this.#channel.addEventListener("message", ({ data }) => listener.camera(data === "camera"));
    this.#channel.addEventListener("close", () => this.#wasConnected && this.#closed());
    this.#peer.addEventListener("iceconnectionstatechange", () => {
      this.#hasRoute ||= this.#peer.iceConnectionState === "connected";
    });
    this.#peer.addEventListener("connectionstatechange", () => this.#changed());
  }
  /** The other side's sound or picture. */
  received(kind) {
    const track = this.#transceiver(kind)?.receiver.track;
    return new MediaStream(track ? [track] : []);
  }
  /** It always has a place for a picture, so that the camera needs no further letter. */
  async offer(own3) {
    for (const kind of ["audio", "video"]) this.#peer.addTransceiver(kind);
    const sdp = await this.#describe(own3);
    return { sdp, relay: this.#hasRelay ? this.#relay?.url ?? null : null };
  }
  async answer(sdp, own3) {
    await this.#take({ type: "offer", sdp });
    for (const transceiver of this.#peer.getTransceivers()) transceiver.direction = "sendrecv";
    return this.#describe(own3);
  }
  async accept(sdp) {
    await this.#take({ type: "answer", sdp });
    this.expect();
  }
  /** From now on, the other side should be there. */
  expect() {
    clearTimeout(this.#timer);
    if (this.#peer.connectionState !== "connected") this.#timer = setTimeout(() => this.#fail(), TIMEOUT);
  }
  async setCamera(track) {
    await this.#transceiver("video")?.sender.replaceTrack(track);
    this.#tellCamera();
  }
  close() {
    clearTimeout(this.#timer);
    this.#peer.close();
  }
  #transceiver(kind) {
    return this.#peer.getTransceivers().find(({ receiver }) => receiver.track.kind === kind);
  }
  #tellCamera() {
    if (this.#channel.readyState === "open")
      this.#channel.send(this.#transceiver("video")?.sender.track ? "camera" : "");
  }
  #take(description) {
    return this.#peer.setRemoteDescription(description).catch((error) => {
      throw problem("malformed", String(error));
    });
  }
  async #describe(own3) {
    await Promise.all(own3.getTracks().map((track) => this.#transceiver(track.kind)?.sender.replaceTrack(track)));
    const gathered = new Promise((resolve) => {
      setTimeout(resolve, GATHERING);
      this.#peer.addEventListener("icecandidate", ({ candidate }) => {
        this.#hasRelay ||= candidate?.type === "relay";
        const isEnough = this.#relay ? this.#hasRelay : candidate?.type === "srflx";
        if (!candidate || isEnough) setTimeout(resolve, candidate ? AFTER_RELAY : 0);
      });
    });
    await this.#peer.setLocalDescription();
    await gathered;
    if (this.#relay?.always && !this.#hasRelay) throw problem("deadRelay");
    return this.#peer.localDescription?.sdp ?? "";
  }
  #changed() {
    const state = this.#peer.connectionState;
    if (state === "failed") return this.#fail();
    this.#wasConnected ||= state === "connected";
    if (this.#wasConnected) this.expect();
    return this.#listener.connected(state === "connected");
  }
  #closed() {
    this.#listener.ended(["disconnected", "failed"].includes(this.#peer.iceConnectionState) ? "lost" : null);
  }
  #fail() {
    const isRefused = this.#hasRoute && this.#peer.connectionState === "failed";
    const withRelay = this.#peer.localDescription?.type === "offer" ? "relayRefuses" : "callBack";
    const noRoute = this.#relay ? this.#hasRelay ? withRelay : "deadRelay" : "noRoute";
    this.#listener.ended(this.#wasConnected ? "lost" : isRefused ? "wrongKey" : noRoute);
  }
};

// src/calls/call.ts
var RINGING = 6e4;
var present = y2(null);
var lastEnd = y2(null);
var silenced = y2([]);
var silence = (id) => {
  if (!silenced.value.includes(id)) silenced.value = [...silenced.value, id];
};
var send = async (who, call3, re) => {
  const options = { method: "POST", json: { call: call3, re }, keepalive: call3.step === "end" };
  return (await ask(`/v1/messages/${encodeURIComponent(who)}`, options)).messages[0]?.id ?? "";
};
var decline = async ({ who, id }) => {
  await send(who, { step: "end" }, id);
  silence(id);
};
var Call = class _Call {
  who;
  phase = y2("starting");
  /** The id of the offer, when the other side can know of this call. */
  id = y2("");
  isMuted = y2(false);
  camera = y2(null);
  seesThem = y2(false);
  connection = null;
  #microphone = null;
  #isOver = false;
  /** What is undone at the end. */
  #undo = [];
  constructor(who) {
    present.value?.hangUp();
    this.who = who;
    lastEnd.value = null;
    present.value = this;
    hasCalled.value = true;
    this.#undo.push(
      listenHidden(),
      recentCalls.subscribe(() => this.#follow())
    );
  }
  static dial(who, video) {
    const call3 = new _Call(who);
    call3.#run(async () => {
      if ((await ask("/v1/boxes")).used.length === 0) throw problem("noOwnBox");
      const [connection, own3] = await call3.#open(video, null);
      await call3.#tell({ step: "offer", video, ...await connection.offer(own3) }, "ringing");
      setTimeout(() => call3.phase.value === "ringing" && call3.hangUp("noAnswer"), RINGING);
    });
  }
  static answer({ who, id, theirs }, video) {
    const call3 = new _Call(who);
    call3.seesThem.value = theirs?.video ?? false;
    call3.#run(async () => {
      const [connection, own3] = await call3.#open(video, theirs ?? null);
      const sdp = await connection.answer(theirs?.sdp ?? "", own3);
      await call3.#tell({ step: "answer", video, sdp }, "connecting", id).catch((error) => {
        throw error instanceof Failure && error.kind === "refused" ? problem("over", error.message) : error;
      });
      connection.expect();
    });
  }
  /** Without a connection, only a letter can tell the other side. */
  hangUp(why) {
    if (!this.#isOver && this.id.value && this.phase.value !== "connected") this.#cancel(this.id.value);
    this.#end(why);
  }
  setMuted(isMuted) {
    this.isMuted.value = isMuted;
    for (const track of this.#microphone?.getTracks() ?? []) track.enabled = !isMuted;
  }
  async setCamera(isOn) {
    const stream = isOn ? await this.#capture(false, true) : null;
    release(this.camera.value);
    this.camera.value = stream;
    await this.connection?.setCamera(stream?.getVideoTracks()[0] ?? null);
  }
  #run(work2) {
    work2().catch((error) => this.hangUp(notice(error)));
  }
  #goOn() {
    if (this.#isOver) throw new Failure("cancelled", "cancelled");
  }
  /** The browser may ask its user for longer than the call lasts. */
  async #capture(audio, video) {
    this.#goOn();
    const stream = await capture({ audio, video });
    if (this.#isOver) release(stream);
    this.#goOn();
    this.#undo.push(() => release(stream));
    return stream;
  }
  /** The devices come first, because a browser offers usable addresses only to a page that may use them. */
  async #open(video, offer) {
    const own3 = await this.#capture(true, video);
    this.#microphone = new MediaStream(own3.getAudioTracks());
    this.camera.value = video ? new MediaStream(own3.getVideoTracks()) : null;
    const { relay = null } = await ask("/v1/settings");
    this.#goOn();
    this.connection = new Connection(relay, offer, {
      connected: (isConnected) => {
        if (isConnected || this.phase.value === "connected")
          this.phase.value = isConnected ? "connected" : "interrupted";
      },
      camera: (isOn) => {
        this.seesThem.value = isOn;
      },
      // The other side finds out by itself, and says why.
      ended: (why) => this.#end(why ? problem(why) : "hungUp")
    });
    return [this.connection, own3];
  }
  async #tell(step, next, offer) {
    this.#goOn();
    const sent = await send(this.who, step, offer);
    if (offer) silence(offer);
    if (this.#isOver) this.#cancel(offer ?? sent);
    this.#goOn();
    this.id.value = offer ?? sent;
    if (this.phase.value === "starting") this.phase.value = next;
    this.#follow();
  }
  #cancel(id) {
    send(this.who, { step: "end" }, id).catch(notice);
  }
  #follow() {
    const known = recentCalls.value.find(({ id }) => id === this.id.value);
    if (!known || this.#isOver) return;
    const { state, theirs, mine, delivery } = known;
    if (state === "declined") this.#end("declined");
    else if (state === "ended" || state === "missed") this.#end(mine && state === "missed" ? "noAnswer" : "hungUp");
    else if (delivery === "failed") this.#end(problem("notDelivered", known.problem ?? ""));
    else if (this.phase.value === "ringing" && theirs) {
      this.phase.value = "connecting";
      this.seesThem.value = theirs.video ?? false;
      this.#run(async () => this.connection?.accept(theirs.sdp ?? ""));
    } else if (this.phase.value === "ringing") {
      const other = incoming.value.find(({ who }) => who === this.who);
      if (other) silence(other.id);
      if (other && other.id < known.id) _Call.answer(other, this.camera.value !== null);
    }
  }
  #end(why) {
    if (this.#isOver) return;
    this.#isOver = true;
    this.connection?.close();
    for (const undo of this.#undo) undo();
    present.value = null;
    lastEnd.value = why ? { who: this.who, why } : null;
  }
};
addEventListener("pagehide", () => present.value?.hangUp());

// src/screens/call-parts.tsx
var CallTrouble = ({ failure }) => {
  const text2 = words2.problems[failure?.kind];
  if (!text2 || failure?.message) return /* @__PURE__ */ a(Trouble, { failure, text: text2, isOpen: !text2 });
  return /* @__PURE__ */ a("div", { class: "trouble", role: "alert", children: /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: text2 }) }) });
};
var SESSION_CHECK = 2e3;
var useSessionCheck = () => y(() => {
  const timer = setInterval(() => ask("/v1/trace").catch(notice), SESSION_CHECK);
  return () => clearInterval(timer);
}, []);
var minutes = (seconds) => `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, "0")}`;
var Clock2 = () => {
  const [seconds, setSeconds] = s(0);
  y(() => {
    const began = performance.now();
    const timer = setInterval(() => setSeconds((performance.now() - began) / 1e3), 250);
    return () => clearInterval(timer);
  }, []);
  return /* @__PURE__ */ a("span", { role: "timer", children: minutes(seconds) });
};
var Live = ({ kind, stream, label }) => {
  const player = _(null);
  y(() => {
    if (player.current) player.current.srcObject = stream();
  }, []);
  if (kind === "audio") return /* @__PURE__ */ a("audio", { ref: player, autoPlay: true, "aria-label": label });
  return /* @__PURE__ */ a("video", { ref: player, class: kind, autoPlay: true, playsInline: true, muted: true, "aria-label": label });
};
var InBrowser = ({ who, label }) => /* @__PURE__ */ a("a", { class: "button", href: `/ui/${link("messages", encodeURIComponent(who))}`, target: "_blank", rel: "noreferrer", children: label });

// src/screens/call.tsx
var conversationOf = (who) => link("messages", encodeURIComponent(who));
var Calls = () => {
  const call3 = present.value;
  const isSettling = (who) => call3?.who === who && ["starting", "ringing"].includes(call3.phase.value);
  const offer = incoming.value.find(({ id, who }) => !silenced.value.includes(id) && !isSettling(who));
  y(dismissNews, [route.value]);
  y(() => () => present.value?.hangUp(), [access.value]);
  return /* @__PURE__ */ a($, { children: [
    call3 && /* @__PURE__ */ a(Going, { call: call3 }),
    lastEnd.value && !offer && /* @__PURE__ */ a(Ended, { end: lastEnd.value }),
    offer && /* @__PURE__ */ a(Ringing, { offer }, offer.id)
  ] });
};
var Ringing = ({ offer }) => {
  const box = _(null);
  const { busy, failure, run } = useWork();
  const title = words2.call.isCalling(safe(offer.who));
  const end3 = lastEnd.value;
  y(() => {
    dismissNews();
    box.current?.showModal();
    box.current?.querySelector("h2")?.focus();
    return alertOf(title, offer.id);
  }, []);
  return /* @__PURE__ */ a("dialog", { ref: box, class: "ringing", onCancel: () => silence(offer.id), "aria-label": title, children: [
    /* @__PURE__ */ a("h2", { tabIndex: -1, children: title }),
    /* @__PURE__ */ a("p", { children: offer.theirs?.video ? words2.call.video : words2.call.voice }),
    present.value && /* @__PURE__ */ a("p", { children: words2.call.endsOther(safe(present.value.who)) }),
    /* @__PURE__ */ a(CallTrouble, { failure: failure ?? (end3?.who === offer.who && typeof end3.why === "object" ? end3.why : null) }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      isInWindow ? /* @__PURE__ */ a(InBrowser, { who: offer.who, label: words2.call.answerInBrowser }) : /* @__PURE__ */ a($, { children: [
        /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: () => Call.answer(offer, false), children: words2.call.answer }),
        /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => Call.answer(offer, true), children: words2.call.answerVideo })
      ] }),
      /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: () => run(() => decline(offer)), children: words2.call.decline })
    ] })
  ] });
};
var Progress = ({ call: call3 }) => {
  const phase = call3.phase.value;
  const known = recentCalls.value.find(({ id }) => id === call3.id.value);
  if (phase === "connected")
    return /* @__PURE__ */ a(Mark, { state: "ok", children: /* @__PURE__ */ a("a", { href: `${conversationOf(call3.who)}/code`, children: words2.call.encrypted(safe(call3.who)) }) });
  if (phase === "ringing" && known?.problem) return /* @__PURE__ */ a(Mark, { state: "warn", children: words2.call.waits(safe(known.problem)) });
  const hasArrived = phase === "ringing" && known?.delivery === "received";
  return /* @__PURE__ */ a(Mark, { state: "busy", children: words2.phases[hasArrived ? "arrived" : phase] });
};
var Going = ({ call: call3 }) => {
  const { busy, failure, run } = useWork();
  const { who, connection } = call3;
  const camera = call3.camera.value;
  const isMuted = call3.isMuted.value;
  const isThere = connection && ["connected", "interrupted"].includes(call3.phase.value);
  const isStarting = call3.phase.value === "starting";
  const title = words2.call.with(safe(who));
  useSessionCheck();
  y(() => {
    const warn2 = (event) => event.preventDefault();
    addEventListener("beforeunload", warn2);
    return () => removeEventListener("beforeunload", warn2);
  }, []);
  return /* @__PURE__ */ a("section", { class: "banner call", "aria-label": title, children: [
    /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a("b", { children: [
        title,
        " ",
        isThere && /* @__PURE__ */ a(Clock2, {})
      ] }),
      /* @__PURE__ */ a("span", { role: "status", children: /* @__PURE__ */ a(Progress, { call: call3 }) })
    ] }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", "aria-pressed": isMuted, disabled: isStarting, onClick: () => call3.setMuted(!isMuted), children: words2.call.mute }),
      /* @__PURE__ */ a(
        "button",
        {
          type: "button",
          "aria-pressed": camera !== null,
          disabled: busy || isStarting,
          onClick: () => run(() => call3.setCamera(!camera)),
          children: words2.call.camera
        }
      ),
      /* @__PURE__ */ a("button", { type: "button", class: "danger", onClick: () => call3.hangUp(), children: words2.call.hangUp })
    ] }),
    /* @__PURE__ */ a(CallTrouble, { failure }),
    /* @__PURE__ */ a("div", { class: "pictures", children: [
      isThere && /* @__PURE__ */ a(Live, { kind: "audio", stream: () => connection.received("audio"), label: safe(who) }, "sound"),
      isThere && call3.seesThem.value && /* @__PURE__ */ a(Live, { kind: "video", stream: () => connection.received("video"), label: safe(who) }, "theirs"),
      camera && /* @__PURE__ */ a(Live, { kind: "own", stream: () => camera, label: t.mail.you }, camera.id)
    ] })
  ] });
};
var dismiss = () => {
  lastEnd.value = null;
};
var dismissNews = () => {
  if (lastEnd.value?.why === "hungUp") dismiss();
};
var Ended = ({ end: { who, why } }) => /* @__PURE__ */ a("section", { class: "banner call", "aria-label": words2.call.with(safe(who)), children: [
  typeof why === "string" ? /* @__PURE__ */ a("p", { role: "status", children: /* @__PURE__ */ a("b", { children: words2.ends[why](safe(who)) }) }) : /* @__PURE__ */ a(CallTrouble, { failure: why }),
  /* @__PURE__ */ a("div", { class: "row", children: [
    (why === "noAnswer" || why === "declined") && /* @__PURE__ */ a("a", { class: "button", href: `${conversationOf(who)}/record`, onClick: dismiss, children: words2.call.leaveRecording }),
    /* @__PURE__ */ a("button", { type: "button", onClick: dismiss, children: t.close })
  ] })
] });

// src/screens/check.tsx
var load2 = () => import("./proof.js");
var Check = () => {
  const place = _(null);
  const { failure, run } = useWork();
  y(
    () => run(async () => {
      const { showChecker } = await load2();
      if (place.current) showChecker(place.current, t.checker, region);
    }),
    []
  );
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Title, { children: t.screens.check }),
      /* @__PURE__ */ a("a", { class: "button", href: "/ui/check.html", download: "check.html", children: t.saveChecker })
    ] }),
    /* @__PURE__ */ a("p", { children: t.whereProofs }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "checker", ref: place }),
    /* @__PURE__ */ a(Kept, {})
  ] });
};
var since = async (size2) => {
  try {
    return (await ask(`/v1/log/since/${size2}`)).proof;
  } catch (error) {
    if (error instanceof Failure && error.kind === "usage") return null;
    throw error;
  }
};
var Kept = () => {
  const input = _(null);
  const [result, setResult] = s(null);
  const { busy, failure, run } = useWork();
  const compare4 = ({ currentTarget: chooser }) => {
    const file = chooser.files?.[0];
    if (!file) return;
    chooser.value = "";
    setResult(null);
    run(async () => {
      const { compareKept } = await load2();
      const { ledger } = await ask("/v1/status");
      setResult(
        await compareKept(new Uint8Array(await file.slice(0, MOST_SAVED_NOTE).arrayBuffer()), ledger.vkey, since)
      );
    });
  };
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: t.keptCheckpoint }),
    /* @__PURE__ */ a("p", { children: t.keptCheckpointText }),
    /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => input.current?.click(), children: t.chooseCheckpoint }),
    /* @__PURE__ */ a("input", { ref: input, type: "file", hidden: true, "aria-label": t.chooseCheckpoint, onChange: compare4 }),
    /* @__PURE__ */ a("p", { role: "status", children: [
      result?.verdict === "continued" && /* @__PURE__ */ a(Mark, { state: "ok", children: t.onlyGrew(number(result.size)) }),
      result && result.verdict !== "continued" && /* @__PURE__ */ a(Mark, { state: "bad", children: t.notContinued[result.verdict] })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};

// src/texts/de-stake.ts
var de_stake_exports = {};
__export(de_stake_exports, {
  abstaining: () => abstaining,
  allowance: () => allowance,
  coins: () => coins,
  key: () => key,
  newFolder: () => newFolder,
  readers: () => readers,
  requests: () => requests,
  stake: () => stake
});
var stake = {
  title: "Abstimmen nach Einsatz",
  why: "Jetzt vertrauen diese Computer einander, und jeder kann alle Ordner lesen. Das passt zu einem einzigen Besitzer. Gehören sie Organisationen, die einander nicht vertrauen, lassen Sie sie nach Einsatz abstimmen. Dann kann keiner das Protokoll umschreiben oder die Ordner eines anderen ändern.",
  how: "So stellen Sie um",
  needs: "Sie brauchen mindestens vier Computer. Das Protokoll bleibt, aber es gibt keinen Weg zurück. Ein Ordner, den ein Computer kopiert hat, bleibt dort lesbar.",
  tooFew: (count) => `Bisher können nur ${count} abstimmen. Fügen Sie zuerst weitere Computer hinzu`,
  giveStep: "Geben Sie jedem Computer Münzen. Am Anfang hat der erste Computer alle. Sie kosten nichts.",
  lockStep: "Setzen Sie auf jedem Computer Münzen ein, am besten gleich viele. Sie werden zum Gewicht seiner Stimme.",
  agreeStep: "Dann erscheint oben auf dieser Seite ein Antrag. Stimmen Sie ihm auf jedem Computer zu.",
  notLocked: "noch nichts",
  tooHeavy: (name) => `${name} hätte ein Drittel der Stimmen oder mehr. Setzen Sie auf den anderen Computern mehr Münzen ein`,
  rule: "Eine Änderung ist endgültig, wenn Computer mit mehr als zwei Dritteln des Gewichts sie signiert haben.",
  mayFail: (count) => count === 1 ? "Ein beliebiger Computer darf ausfallen oder lügen" : `${count} beliebige Computer dürfen ausfallen oder lügen`,
  noneMayFail: "Fällt ein Computer aus, kann das Protokoll stillstehen. Lassen Sie weitere Computer Münzen einsetzen",
  standsStill: (names) => `Das Protokoll steht still. Diese Computer fehlen: ${names}`,
  keptHere: "Änderungen bleiben hier und werden endgültig, wenn genug Computer wieder da sind.",
  show: "Computer zeigen",
  computer: "Computer",
  weight: "Gewicht",
  today: "Heute verbraucht",
  noVote: "keine Stimme",
  returns: "Die Münzen kommen zurück:",
  notCounted: (amount) => `${amount} mehr eingesetzt, noch ohne Zustimmung`,
  inviteSees: "Die anderen Computer müssen zuerst zustimmen. Der neue sieht dann Namen, Größen und Hashes aller Dateien, Inhalte aber nur als Leser.",
  endsVoting: "Damit endet auch das Abstimmen nach Einsatz. Sie müssen danach neu umstellen und Prüfern den neuen Schlüssel geben. Alte Nachweise bleiben gültig."
};
var coins = {
  free: (amount) => `Dieser Computer hat ${amount} zum Senden oder Einsetzen.`,
  give: "Münzen an einen Computer senden",
  lock: "Münzen einsetzen",
  lockMore: "Mehr Münzen einsetzen",
  lockText: "Die Münzen zählen als Ihre Stimme, sobald die anderen zustimmen. Kein Computer darf ein Drittel der Stimmen oder mehr haben. Signiert dieser Computer zwei verschiedene Protokolle, verliert er die Münzen.",
  giveUp: "Stimme aufgeben",
  giveUpText: "Dieser Computer stimmt ab sofort nicht mehr ab und bekommt seine Münzen nach 21 Tagen zurück. Er behält seine Ordner. Mit weniger Stimmen steht das Protokoll leichter still.",
  unlock: "Münzen zurücknehmen",
  unlockText: "Dieser Computer bekommt seine Münzen nach 21 Tagen zurück. Die Computer können erst umstellen, wenn er wieder Münzen einsetzt."
};
var abstaining = {
  title: "Dieser Computer stimmt nicht ab",
  why: "Seine Daten wurden kopiert oder wiederhergestellt, also kann er eine Stimme vergessen haben. Er stimmt von selbst wieder ab, wenn die anderen eine seiner Änderungen endgültig gemacht haben.",
  vote: "Trotzdem abstimmen",
  risk: "Dieser Computer kann dann doppelt signieren und seine Münzen und seine Stimme verlieren. Tun Sie das nur, wenn das Protokoll ohne ihn nicht weitergeht. Stellen Sie vorher sicher, dass das Original dieser Kopie ausgeschaltet ist."
};
var allowance = {
  title: "Tageskontingent",
  text: (size2) => `Jeder Computer darf dem Protokoll ${size2} am Tag hinzufügen. Mehr wartet auf den nächsten Tag. Der Inhalt von Dateien zählt nicht.`,
  request: "Anderes Kontingent beantragen",
  send: "Antrag stellen",
  field: "MiB am Tag, für jeden Computer",
  needsOthers: "Es gilt, sobald genug Computer zugestimmt haben."
};
var key = {
  title: "Der Schlüssel für Prüfer",
  text: "Diese Zeile prüft die Nachweise aller dieser Computer. Geben Sie sie allen, die Ihre Nachweise prüfen, auch wenn sie einen älteren Schlüssel haben. Den älteren könnte ein einzelner unehrlicher Computer täuschen.",
  copy: "Schlüssel kopieren"
};
var requests = {
  title: "Offene Anträge",
  kinds: {
    switch: "Auf Abstimmen nach Einsatz umstellen",
    nodes: "Die Computer oder ihre Gewichte ändern",
    hand: "Einen Ordner an einen anderen Computer übergeben",
    allowance: "Das Tageskontingent ändern",
    value: "Einen gemeinsamen Wert ändern",
    shard: "Einen Shard aufnehmen oder seine Verankerung beenden"
  },
  otherKind: "Eine andere Änderung",
  code: "Kennung",
  agreed: (names) => `Zugestimmt: ${names}`,
  nobody: "noch niemand",
  waiting: (names) => `Noch nicht: ${names}`,
  ownAgreed: "Dieser Computer hat zugestimmt",
  agree: "Zustimmen",
  takeBack: "Zurücknehmen",
  compare: "Rufen Sie die Leute an den anderen Computern an, und lesen Sie einander diese Kennung vor. Dieselbe Kennung heißt, dass Sie alle demselben zustimmen.",
  compared: "Ich habe die Kennung verglichen",
  isFinal: "Sobald genug Computer zugestimmt haben, gilt das, und Sie können Ihre Zustimmung nicht mehr zurücknehmen.",
  switchIsFinal: "Sobald alle Computer zugestimmt haben, stimmen sie für immer nach Einsatz ab.",
  isDone: (code) => `Der Antrag ${code} ist in Kraft`,
  waitsForYou: "Ein Antrag wartet auf Ihre Antwort",
  made: (code) => `Dafür müssen andere Computer zustimmen. Der Antrag hat die Kennung ${code}`,
  show: "Antrag zeigen",
  joinAgain: "Die Leute dort stimmen ihm auf ihrer Seite Computer zu. Wählen Sie danach noch einmal Beitreten."
};
var readers = {
  column: "Leser",
  explained: "Nur Leser dürfen die Dateien eines Ordners haben. Ein Leser beginnt zu kopieren, nachdem der Ordner dort einmal verbunden wurde, auf der Seite Ordner.",
  none: "Keine Leser, also keine Kopie",
  noCopy: (name) => `${name}: noch keine Kopie`,
  choose: "Leser wählen",
  title: (folder) => `Leser von ${folder}`,
  text: "Diese Computer dürfen alle Dateien des Ordners kopieren und lesen. Ändern können sie ihn nicht.",
  keeps: "Ein Computer, den Sie von der Liste nehmen, kann behalten, was er kopiert hat.",
  save: "Leser speichern"
};
var newFolder = {
  isSeen: "Alle Computer dieses Protokolls sehen für immer den Namen des Ordners und die Pfade, Größen und Hashes seiner Dateien",
  encrypt: "Um die Namen der Dateien zu verbergen, wählen Sie „Verschlüsseln“. Andere Computer bekommen die Dateien nur, wenn Sie sie zu Lesern machen."
};

// src/texts/en-stake.ts
var en_stake_exports = {};
__export(en_stake_exports, {
  abstaining: () => abstaining2,
  allowance: () => allowance2,
  coins: () => coins2,
  key: () => key2,
  newFolder: () => newFolder2,
  readers: () => readers2,
  requests: () => requests2,
  stake: () => stake2
});
var stake2 = {
  title: "Voting by stake",
  why: "Now these computers trust one another, and each can read all folders. That suits one owner. If they belong to organisations that do not trust one another, let them vote by stake. Then none of them can rewrite the ledger, or change the folders of another.",
  how: "How to switch",
  needs: "You need at least four computers. The ledger stays, but there is no way back. A folder that a computer has copied stays readable there.",
  tooFew: (count) => `Only ${count} can vote so far. Add more computers first`,
  giveStep: "Give each computer coins. The first computer has all of them at the beginning. They cost nothing.",
  lockStep: "Lock coins on each computer, best the same number. They become the weight of its vote.",
  agreeStep: "A request then appears at the top of this page. Agree to it on each computer.",
  notLocked: "nothing yet",
  tooHeavy: (name) => `${name} would have a third of the votes or more. Lock more coins on the other computers`,
  rule: "A change is final when computers with more than two thirds of the weight have signed it.",
  mayFail: (count) => count === 1 ? "Any one computer may fail or lie" : `Any ${count} computers may fail or lie`,
  noneMayFail: "If one computer fails, the ledger can stand still. Let more computers lock coins",
  standsStill: (names) => `The ledger stands still. These computers are missing: ${names}`,
  keptHere: "Changes are kept here, and become final when enough computers are back.",
  show: "Show the computers",
  computer: "Computer",
  weight: "Weight",
  today: "Used today",
  noVote: "no vote",
  returns: "The coins return",
  notCounted: (coins3) => `${coins3} more locked, not agreed yet`,
  inviteSees: "The other computers must agree first. The new one then sees the names, sizes and hashes of all files, but contents only as a reader.",
  endsVoting: "This also ends the voting by stake. You must switch again afterwards, and give auditors the new key. Old proofs stay valid."
};
var coins2 = {
  free: (amount) => `This computer has ${amount} to send or to lock.`,
  give: "Send coins to a computer",
  lock: "Lock coins",
  lockMore: "Lock more coins",
  lockText: "The coins count as your vote once the others agree. No computer may have a third of the votes or more. If this computer signs two different ledgers, it loses the coins.",
  giveUp: "Give up the vote",
  giveUpText: "This computer stops voting at once, and gets its coins back after 21 days. It keeps its folders. With fewer voters, the ledger stands still more easily.",
  unlock: "Take the coins back",
  unlockText: "This computer gets its coins back after 21 days. The computers cannot switch until it locks coins again."
};
var abstaining2 = {
  title: "This computer does not vote",
  why: "Its data was copied or restored, so it may have forgotten a vote. It votes again by itself when the others have made one of its changes final.",
  vote: "Vote anyway",
  risk: "This computer may then sign twice, and lose its coins and its vote. Do this only if the ledger cannot move without it. First make sure that the original of this copy is switched off."
};
var allowance2 = {
  title: "Daily allowance",
  text: (size2) => `Each computer may add ${size2} to the ledger in a day. More waits for the next day. The contents of files do not count.`,
  request: "Request another allowance",
  send: "Send request",
  field: "MiB in a day, for each computer",
  needsOthers: "It takes effect when enough computers have agreed."
};
var key2 = {
  title: "The key for auditors",
  text: "This key verifies the proofs of all these computers. Give it to everybody who checks your proofs, also if they have an older key. One dishonest computer could fool that older key.",
  copy: "Copy the key"
};
var requests2 = {
  title: "Open requests",
  kinds: {
    switch: "Switch to voting by stake",
    nodes: "Change the computers or their weights",
    hand: "Move a folder to another computer",
    allowance: "Change the daily allowance",
    value: "Change a shared value",
    shard: "Admit a shard, or end its anchoring"
  },
  otherKind: "Another change",
  code: "Code",
  agreed: (names) => `Agreed: ${names}`,
  nobody: "nobody yet",
  waiting: (names) => `Not yet: ${names}`,
  ownAgreed: "This computer has agreed",
  agree: "Agree",
  takeBack: "Withdraw",
  compare: "Call the people at the other computers, and read this code to one another. The same code means that you all agree to the same thing.",
  compared: "I have compared the code",
  isFinal: "Once enough computers have agreed, this takes effect, and you cannot take your agreement back.",
  switchIsFinal: "Once all computers have agreed, they vote by stake permanently.",
  isDone: (code) => `The request ${code} has taken effect`,
  waitsForYou: "A request waits for your answer",
  made: (code) => `This needs the agreement of other computers. The request has the code ${code}`,
  show: "Show the request",
  joinAgain: "The people there agree to it on their page Computers. After that, choose Join again."
};
var readers2 = {
  column: "Readers",
  explained: "Only readers may have the files of a folder. A reader begins to copy after the folder was mounted there once, on the page Folders.",
  none: "No readers, so there is no copy",
  noCopy: (name) => `${name}: no copy yet`,
  choose: "Choose readers",
  title: (folder) => `Readers of ${folder}`,
  text: "These computers may copy and read all files of the folder. They cannot change it.",
  keeps: "A computer that you take off the list may keep what it has copied.",
  save: "Save the readers"
};
var newFolder2 = {
  isSeen: "All computers of this ledger see the name of the folder, and the paths, sizes and hashes of its files, for ever",
  encrypt: "To hide the names of the files, tick “Encrypt it”. Other computers get the files only if you make them readers."
};

// src/texts/stake.ts
var words6 = language === "de" ? de_stake_exports : en_stake_exports;

// src/screens/readers.tsx
var Readers = ({ bucket, nodes, show, done }) => {
  const path2 = `/v1/buckets/${bucket.bucket}/readers`;
  const holders = bucket.copies.map((copy) => copy.node);
  const { data, failure, reload } = useData(() => ask(path2), [path2, bucket.home, holders], false);
  useProgress(!!data?.readers.some((name) => !holders.includes(name)), done);
  const save = async (readers3) => {
    await ask(path2, { method: "PUT", json: { readers: readers3 } });
    reload();
    done();
  };
  const isHome = nodes.some((node) => node.own && node.name === bucket.home);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data?.readers.length === 0 && /* @__PURE__ */ a("div", { children: words6.readers.none }),
    data?.readers.map((name) => {
      const copy = bucket.copies.find(({ node }) => node === name);
      return /* @__PURE__ */ a("div", { children: copy ? show(copy) : /* @__PURE__ */ a(Mark, { state: "none", children: words6.readers.noCopy(name) }) }, name);
    }),
    data && isHome && /* @__PURE__ */ a(Choose2, { now: data, others: nodes.filter((node) => !node.own), save })
  ] });
};
var Choose2 = ({ now: now2, others, save }) => {
  const send2 = (field) => save(others.filter((node) => field(`reader-${node.number}`)).map((node) => node.name));
  return /* @__PURE__ */ a(
    AskButton,
    {
      label: words6.readers.choose,
      title: words6.readers.title(now2.bucket),
      action: words6.readers.save,
      send: send2,
      children: [
        /* @__PURE__ */ a("fieldset", { children: [
          /* @__PURE__ */ a("legend", { children: words6.readers.text }),
          others.map((node) => /* @__PURE__ */ a("label", { class: "tick", children: [
            /* @__PURE__ */ a("input", { type: "checkbox", name: `reader-${node.number}`, defaultChecked: now2.readers.includes(node.name) }),
            node.name
          ] }, node.number))
        ] }),
        /* @__PURE__ */ a("p", { children: words6.readers.keeps })
      ]
    }
  );
};

// src/screens/requests.tsx
var titleOf3 = ({ kind }) => words6.requests.kinds[kind] ?? words6.requests.otherKind;
var linkTo2 = (shortId) => link("computers", "request", shortId);
var requestIn = (failure) => failure?.kind === "not-final" ? /\bwizefs agree ([\da-f]{8,})\b/.exec(failure.hint ?? "")?.[1] ?? null : null;
var Requested = ({ title, shortId, afterwards, close: close3 }) => /* @__PURE__ */ a(Dialog, { title, close: close3, children: [
  /* @__PURE__ */ a("p", { role: "status", children: [
    words6.requests.made(shortId),
    "."
  ] }),
  afterwards && /* @__PURE__ */ a("p", { children: afterwards }),
  /* @__PURE__ */ a("a", { class: "button main", href: linkTo2(shortId), onClick: close3, children: words6.requests.show })
] });
var Requests = ({ own: own3 }) => {
  const { data, failure, reload } = useData(() => ask("/v1/requests"), []);
  const [last2, setLast] = s(null);
  const answered = (reply) => {
    setLast(reply);
    reload();
  };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    /* @__PURE__ */ a("p", { role: "status", children: last2?.is_done && /* @__PURE__ */ a(Mark, { state: "ok", children: words6.requests.isDone(last2.request.short_id) }) }),
    !!data?.requests.length && /* @__PURE__ */ a("section", { "aria-label": words6.requests.title, children: [
      /* @__PURE__ */ a("h2", { children: words6.requests.title }),
      /* @__PURE__ */ a("ul", { class: "requests", children: data.requests.map((request2) => /* @__PURE__ */ a(Card, { request: request2, mayAgree: request2.waiting.includes(own3), answered }, request2.id)) })
    ] })
  ] });
};
var Wording = ({ request: request2 }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("p", { class: "note written", lang: "en", children: safe(request2.text) }),
  /* @__PURE__ */ a("p", { class: "big", children: [
    words6.requests.code,
    ": ",
    /* @__PURE__ */ a("code", { children: request2.short_id })
  ] })
] });
var answer = (request2, method) => ask(`/v1/requests/${request2.id}`, { method });
var Card = ({ request: request2, mayAgree, answered }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s(false);
  const heading = _(null);
  const isWanted = route.value.rest[1] === request2.short_id;
  y(() => {
    if (isWanted) heading.current?.focus();
  }, [isWanted]);
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a("h3", { ref: heading, tabIndex: -1, children: titleOf3(request2) }),
    /* @__PURE__ */ a(Wording, { request: request2 }),
    /* @__PURE__ */ a("p", { children: words6.requests.agreed(request2.agreed.join(", ") || words6.requests.nobody) }),
    /* @__PURE__ */ a("p", { children: words6.requests.waiting(request2.waiting.join(", ")) }),
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      request2.own && /* @__PURE__ */ a(Mark, { state: "ok", children: words6.requests.ownAgreed }),
      request2.own && /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(() => answer(request2, "DELETE").then(answered)), children: words6.requests.takeBack }),
      !request2.own && mayAgree && /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => setAsks(true), children: words6.requests.agree })
    ] }),
    asks && /* @__PURE__ */ a(Agree, { request: request2, answered, close: () => setAsks(false) })
  ] });
};
var Agree = ({ request: request2, answered, close: close3 }) => /* @__PURE__ */ a(
  Ask,
  {
    title: titleOf3(request2),
    action: words6.requests.agree,
    send: () => answer(request2, "PUT").then(answered),
    close: close3,
    children: [
      /* @__PURE__ */ a(Wording, { request: request2 }),
      /* @__PURE__ */ a("p", { children: words6.requests.compare }),
      /* @__PURE__ */ a("p", { children: request2.kind === "switch" ? words6.requests.switchIsFinal : words6.requests.isFinal }),
      /* @__PURE__ */ a("label", { class: "tick", children: [
        /* @__PURE__ */ a("input", { type: "checkbox", required: true }),
        words6.requests.compared
      ] })
    ]
  }
);

// src/screens/copies.tsx
var Copies = ({ nodes, isStaked }) => {
  const { data, failure, reload } = useData(
    () => ask("/v1/nodes/copies"),
    [nodes.map((node) => [node.name, node.reachable])]
  );
  const buckets = data?.buckets ?? [];
  useProgress(
    buckets.some(({ copies }) => copies.some(({ state }) => state === "copying")),
    reload
  );
  return /* @__PURE__ */ a("section", { "aria-label": t.whichWhere, children: [
    /* @__PURE__ */ a("h2", { children: t.whichWhere }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && buckets.length === 0 && /* @__PURE__ */ a("p", { children: t.noSharedFolder }),
    isStaked && buckets.length > 0 && /* @__PURE__ */ a("p", { children: words6.readers.explained }),
    buckets.length > 0 && /* @__PURE__ */ a("table", { class: "boxed tight", children: [
      /* @__PURE__ */ a("thead", { children: /* @__PURE__ */ a("tr", { children: [
        /* @__PURE__ */ a("th", { scope: "col", children: t.folder }),
        /* @__PURE__ */ a("th", { scope: "col", children: t.changedOn }),
        /* @__PURE__ */ a("th", { scope: "col", children: isStaked ? words6.readers.column : t.copiesOn }),
        /* @__PURE__ */ a("th", { scope: "col", children: /* @__PURE__ */ a("span", { class: "unseen", children: t.more }) })
      ] }) }),
      /* @__PURE__ */ a("tbody", { children: buckets.map((bucket) => /* @__PURE__ */ a(Row, { bucket, nodes, isStaked, done: reload }, bucket.bucket)) })
    ] })
  ] });
};
var CopyState = ({ copy }) => {
  switch (copy.state) {
    case "complete":
      return /* @__PURE__ */ a(Mark, { state: "ok", children: copy.node });
    case "copying":
      return /* @__PURE__ */ a(Mark, { state: "busy", children: t.beingCopied(copy.node) });
    default:
      return /* @__PURE__ */ a(Mark, { state: "none", children: t.notAsked(copy.node) });
  }
};
var Holders = ({ copies }) => /* @__PURE__ */ a($, { children: [
  copies.length === 0 && t.noCopy,
  copies.map((copy) => /* @__PURE__ */ a("div", { children: /* @__PURE__ */ a(CopyState, { copy }) }, copy.node))
] });
var Row = ({ bucket, nodes, isStaked, done }) => {
  const [hands, setHands] = s(false);
  const [taken, setTaken] = s(null);
  const home = nodes.find((node) => node.name === bucket.home);
  const others = nodes.filter((node) => node !== home && node.reachable);
  const isOrphan = isStaked ? !home : !home?.reachable;
  return /* @__PURE__ */ a("tr", { children: [
    /* @__PURE__ */ a("th", { scope: "row", children: labelOf(bucket.bucket) }),
    /* @__PURE__ */ a("td", { children: [
      home ? home.name : t.hasLeft,
      home?.own && /* @__PURE__ */ a("small", { children: [
        " ",
        t.thatIsHere
      ] })
    ] }),
    /* @__PURE__ */ a("td", { children: isStaked ? /* @__PURE__ */ a(Readers, { bucket, nodes, show: (copy) => /* @__PURE__ */ a(CopyState, { copy }), done }) : /* @__PURE__ */ a(Holders, { copies: bucket.copies }) }),
    /* @__PURE__ */ a("td", { class: "num", children: [
      home?.own && others.length > 0 && /* @__PURE__ */ a("button", { type: "button", onClick: () => setHands(true), children: t.handOver }),
      isOrphan && /* @__PURE__ */ a("button", { type: "button", onClick: () => setHands(true), children: t.takeOver }),
      hands && home?.own && /* @__PURE__ */ a(HandOver, { bucket, others, close: () => setHands(false), done }),
      hands && !home?.own && /* @__PURE__ */ a(
        TakeOver,
        {
          bucket,
          own: nodes.find((node) => node.own)?.name ?? "",
          close: () => setHands(false),
          done: (reply) => {
            setTaken(reply);
            done();
          }
        }
      ),
      taken && taken.missing > 0 && /* @__PURE__ */ a(Missing, { taken, close: () => setTaken(null) })
    ] })
  ] });
};
var hand = async (name, node) => {
  const { buckets } = await ask("/v1/buckets");
  const isConnected = buckets.some((bucket) => bucket.origin === name && bucket.state === "mounted");
  if (isConnected) await post(`/v1/buckets/${name}/unmount`);
  try {
    await ask(`/v1/buckets/${name}/home`, { method: "PUT", json: { node } });
  } finally {
    if (isConnected) await post(`/v1/buckets/${name}/mount`, {});
  }
};
var HandOver = ({ bucket, others, close: close3, done }) => {
  const { busy, failure, run } = useWork();
  const [chosen2, setChosen] = s(others[0]?.name ?? "");
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      await hand(bucket.bucket, chosen2);
      close3();
      done();
    });
  };
  const shortId = requestIn(failure);
  if (shortId) return /* @__PURE__ */ a(Requested, { title: t.handOverTitle(labelOf(bucket.bucket)), shortId, close: close3 });
  return /* @__PURE__ */ a(Dialog, { title: t.handOverTitle(labelOf(bucket.bucket)), close: close3, children: /* @__PURE__ */ a("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a("label", { children: [
      t.handTo,
      /* @__PURE__ */ a("select", { value: chosen2, onChange: (event) => setChosen(event.currentTarget.value), children: others.map((node) => /* @__PURE__ */ a("option", { value: node.name, children: node.name }, node.name)) })
    ] }),
    /* @__PURE__ */ a("p", { children: t.handOverText(chosen2) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: busy ? t.handingOver : t.handOver }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] }) });
};
var TakeOver = ({ bucket, own: own3, close: close3, done }) => {
  const { busy, failure, run } = useWork();
  const take = () => run(async () => {
    const json = { node: own3, force: true };
    const reply = await ask(`/v1/buckets/${bucket.bucket}/home`, { method: "PUT", json });
    close3();
    done(reply);
  });
  const shortId = requestIn(failure);
  if (shortId) return /* @__PURE__ */ a(Requested, { title: t.takeOverTitle(labelOf(bucket.bucket)), shortId, close: close3 });
  return /* @__PURE__ */ a(Dialog, { title: t.takeOverTitle(labelOf(bucket.bucket)), close: close3, children: [
    /* @__PURE__ */ a("p", { children: t.takeOverText(bucket.home ?? t.hasLeft) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: take, children: t.takeOver }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] });
};
var Missing = ({ taken, close: close3 }) => /* @__PURE__ */ a(Dialog, { title: t.takenWithout(labelOf(taken.bucket), taken.missing), close: close3, children: /* @__PURE__ */ a("ul", { children: taken.lacking?.map(({ path: path2 }) => /* @__PURE__ */ a("li", { children: safe(path2) }, path2)) }) });

// src/screens/invite.tsx
var Invite = ({ url, texts, mayRoam, close: close3 }) => {
  const { busy, failure, run } = useWork();
  const [at, setAt] = s("");
  const [roaming, setRoaming] = s(false);
  const [made, setMade] = s(null);
  const invite3 = (event) => {
    event.preventDefault();
    run(async () => setMade(await post(url, { at: at.trim() || void 0, roaming: roaming || void 0 })));
  };
  return /* @__PURE__ */ a(Dialog, { title: texts.title, close: close3, children: made ? /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { children: texts.line }),
    /* @__PURE__ */ a(Command, { text: `wizefs join ${made.invitation}` }),
    /* @__PURE__ */ a("p", { children: [
      t.inviteOnce,
      " ",
      /* @__PURE__ */ a(Time, { of: made.until }),
      "."
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: texts.sees }) })
  ] }) : /* @__PURE__ */ a("form", { onSubmit: invite3, children: [
    /* @__PURE__ */ a("p", { children: texts.text }),
    mayRoam && /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a("input", { type: "checkbox", checked: roaming, onChange: (event) => setRoaming(event.currentTarget.checked) }),
      t.inviteRoaming
    ] }),
    /* @__PURE__ */ a("details", { children: [
      /* @__PURE__ */ a("summary", { children: t.inviteAddress }),
      /* @__PURE__ */ a("label", { children: [
        t.inviteAt,
        /* @__PURE__ */ a(
          "input",
          {
            value: at,
            placeholder: "office.example",
            autocomplete: "off",
            spellcheck: false,
            onInput: (event) => setAt(event.currentTarget.value)
          }
        )
      ] })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: t.makeInvitation }) })
  ] }) });
};

// src/texts/de-shards.ts
var de_shards_exports = {};
__export(de_shards_exports, {
  end: () => end,
  invite: () => invite,
  join: () => join2,
  key: () => key3,
  leave: () => leave,
  list: () => list3,
  own: () => own,
  shards: () => shards
});
var shards = {
  title: "Shards",
  why: "Ein Shard führt ein eigenes Protokoll, etwa das eines anderen Standorts. Eine Hauptkette hält von Zeit zu Zeit fest, wie weit dieses Protokoll gewachsen ist. So ein Eintrag heißt Anker. Ein einziger Schlüssel prüft dann die Nachweise aller Shards.",
  isMain: "Dieses Protokoll ist die Hauptkette dieser Shards. Jeder behält sein eigenes Protokoll und seine Dateien. Ein Anker hält hier fest, wie weit sein Protokoll gewachsen ist."
};
var invite = {
  title: "Shard einladen",
  text: "Auf dem anderen Computer muss wizefs installiert sein. Er behält seine Ordner und sein Protokoll. Sie bekommen eine Zeile dafür.",
  line: "Öffnen Sie auf dem anderen Computer die Seite Computer, wählen Sie Shard werden, und fügen Sie diese Zeile ein. In einem Terminal geht es auch:",
  sees: "Der Shard bekommt keine Ihrer Dateien, und Sie bekommen keine von ihm. Er erscheint auf dieser Seite, sobald er dabei ist.",
  needsOthers: "Die anderen Computer müssen zuerst zustimmen."
};
var join2 = {
  title: "Shard werden",
  text: "Öffnen Sie diese Seite auf einem Computer der Hauptkette, und wählen Sie Shard einladen. Sie zeigt eine Zeile. Kopieren Sie sie hierher.",
  line: "Die Zeile von der Hauptkette",
  name: "Name dieses Shards, wenn Sie einen anderen als den des Computers möchten",
  means: "Ihre Ordner und Ihr Protokoll bleiben hier. Die Hauptkette erfährt, wie groß das Protokoll ist und wann es wächst, aber weder Namen noch Inhalte von Dateien. Der Name des Shards lässt sich später nicht ändern.",
  isForComputer: "Diese Zeile fügt einen Computer hinzu. Wählen Sie für einen Shard dort Shard einladen",
  isForShard: "Diese Zeile lädt einen Shard ein. Wählen Sie weiter unten auf dieser Seite Shard werden",
  afterRequest: "Die Leute dort stimmen auf ihrer Seite Computer zu. Senden Sie danach hier dieselbe Zeile noch einmal.",
  keepsFolders: "Um ein Shard zu werden, müssen Sie nichts entfernen. Wählen Sie weiter unten Shard werden.",
  isAway: "Die Hauptkette ist nicht erreichbar, oder zu wenige ihrer Computer laufen. Senden Sie dieselbe Zeile später noch einmal",
  anew: "Neue Einladung verwenden",
  anewText: "Das hilft, wenn die Hauptkette diesen Shard beendet hat, neue Adressen hat oder ein anderes Protokoll verankert hat.",
  again: "Dieses Protokoll gilt, auch wenn es das verankerte nicht fortsetzt",
  againMeans: "Alle sehen dann einen Neuanfang, weil frühere Nachweise späteren widersprechen können."
};
var own = {
  is: (name, main) => `Dieses Protokoll ist der Shard ${name}. Die Hauptkette von ${main} hält fest, wie weit sie gewachsen ist. So ein Eintrag heißt Anker.`,
  isAnchored: "Alle Änderungen sind verankert",
  never: "Noch nichts ist verankert",
  notFinal: "Die neuesten Änderungen werden verankert, sobald sie endgültig sind",
  unanchored: (count, shown2) => `${shown2} ${count === 1 ? "Änderung ist" : "Änderungen sind"} noch nicht verankert`,
  since: "Nicht verankert seit:",
  soon: "wizefs verankert eine Änderung nach etwa einer Minute von selbst.",
  isAway: "Die Hauptkette war nicht erreichbar",
  isAwayText: "Sie können weiterarbeiten. wizefs versucht es wieder, und der nächste Anker schließt die Lücke.",
  isRefused: "Die Hauptkette verankert dieses Protokoll nicht",
  isRefusedText: "Sie können weiterarbeiten. Um wieder Anker zu bekommen, bitten Sie die Hauptkette um eine neue Einladung.",
  hasFailed: "Der letzte Versuch zu verankern ist gescheitert",
  oldKeys: (count) => count === 1 ? "Ein ersetzter Schlüssel der Geldbörse kann bis zum nächsten Anker noch Münzen auf der Hauptkette ausgeben" : `${count} ersetzte Schlüssel der Geldbörse können bis zum nächsten Anker noch Münzen auf der Hauptkette ausgeben`,
  anchor: "Jetzt verankern",
  isAnchoring: "Die Hauptkette wird gefragt"
};
var list3 = {
  title: "Alle Shards der Hauptkette",
  isLoading: "Die Liste wird von der Hauptkette geholt",
  isAway: "Es gibt keine Liste, solange die Hauptkette nicht erreichbar ist",
  isRefused: "Die Hauptkette gibt diesem Shard ihre Liste nicht",
  isOwn: "Dieses Protokoll",
  last: "Letzter Anker:",
  size: (entries) => `Verankert: ${entries}`,
  restarts: (count) => `Das Protokoll wurde ${count === 1 ? "einmal" : `${count}-mal`} neu angefangen. Frühere Nachweise können späteren widersprechen`,
  hasEnded: "Beendet: Er bekommt keine Anker mehr",
  folders: (names) => `Gezeigte Ordner: ${names}`,
  at: "Veröffentlicht unter"
};
var key3 = {
  title: "Der Schlüssel der Hauptkette",
  text: "Diese Zeile prüft die Nachweise aller Shards. Geben Sie sie allen, die Ihre Nachweise prüfen. Sie gilt für jeden Shard, deshalb müssen Prüfer lesen, welchen ein Nachweis nennt.",
  copy: "Schlüssel kopieren",
  save: "Als Datei speichern"
};
var end = {
  action: "Verankerung beenden",
  title: (name) => `Verankerung von ${name} beenden`,
  text: (name) => `${name} bekommt keine Anker mehr. Dateien und Protokoll bleiben dort, und vorhandene Nachweise bleiben gültig. Der Name bleibt vergeben. Mit einer neuen Einladung kann der Shard zurückkehren.`
};
var leave = {
  title: "Hauptkette verlassen",
  text: "Dieses Protokoll bekommt keine Anker mehr. Sie behalten alle Ordner und das ganze Protokoll, und vorhandene Nachweise bleiben gültig. Mit einer neuen Einladung können Sie unter demselben Namen zurückkehren.",
  anchorFirst: "Manche Änderungen haben vielleicht noch keinen Anker. Wählen Sie zuerst Jetzt verankern, wenn sie einen bekommen sollen",
  afterRequest: "Wenn die anderen zugestimmt haben, bitten Sie die Leute der Hauptkette, die Verankerung auch dort zu beenden.",
  isDone: "Dieses Protokoll ist kein Shard mehr"
};

// src/texts/en-shards.ts
var en_shards_exports = {};
__export(en_shards_exports, {
  end: () => end2,
  invite: () => invite2,
  join: () => join3,
  key: () => key4,
  leave: () => leave2,
  list: () => list4,
  own: () => own2,
  shards: () => shards2
});
var shards2 = {
  title: "Shards",
  why: "A shard keeps a ledger of its own, for example that of another site. A main chain records from time to time how far that ledger has grown. Such a record is an anchor. One key then checks the proofs of all shards.",
  isMain: "This ledger is the main chain of these shards. Each keeps its own ledger and files. An anchor here records how far that ledger has grown."
};
var invite2 = {
  title: "Invite a shard",
  text: "wizefs must be installed on the other computer. It keeps its folders and its ledger. You get an invitation for it.",
  line: "On the other computer, open the page Computers, choose Become a shard, and paste this line. In a terminal, it works as well:",
  sees: "The shard gets none of your files, and you get none of its files. It appears on this page when it has joined.",
  needsOthers: "The other computers must agree first."
};
var join3 = {
  title: "Become a shard",
  text: "On a computer of the main chain, open this page, and choose Invite a shard. Paste its invitation here.",
  line: "Invitation from the main chain",
  name: "Name of this shard (optional)",
  means: "Your folders and your ledger stay here. The main chain learns how large the ledger is and when it grows, but no names or contents of files. The name of the shard cannot be changed later.",
  isForComputer: "This invitation adds a computer. For a shard, choose Invite a shard on the other computer",
  isForShard: "This invitation is for a shard. Choose Become a shard, further down on this page",
  keepsFolders: "To become a shard, you need not remove anything. Choose Become a shard, further down.",
  afterRequest: "The people there agree to it on their page Computers. After that, send the same invitation here again.",
  isAway: "The main chain cannot be reached, or too few of its computers run. Send the same invitation again later",
  anew: "Use a new invitation",
  anewText: "This helps if the main chain has ended this shard, has new addresses, or has anchored another ledger.",
  again: "This ledger counts, even if it does not continue the anchored one",
  againMeans: "Everybody then sees a restart, because earlier proofs may contradict later ones."
};
var own2 = {
  is: (name, main) => `This ledger is the shard ${name}. The main chain of ${main} records how far it has grown. Such a record is an anchor.`,
  isAnchored: "All changes are anchored",
  never: "Nothing is anchored yet",
  notFinal: "The newest changes are anchored once they are final",
  unanchored: (count, shown2) => `${shown2} ${count === 1 ? "change is" : "changes are"} not anchored yet`,
  since: "Not anchored since:",
  soon: "wizefs anchors a change by itself after about a minute.",
  isAway: "The main chain could not be reached",
  isAwayText: "You can keep working. wizefs tries again, and the next anchor covers the gap.",
  isRefused: "The main chain does not anchor this ledger",
  isRefusedText: "You can keep working. To get anchors again, ask the main chain for a new invitation.",
  hasFailed: "The last attempt to anchor has failed",
  oldKeys: (count) => count === 1 ? "A replaced wallet key can still spend coins on the main chain, until the next anchor" : `${count} replaced wallet keys can still spend coins on the main chain, until the next anchor`,
  anchor: "Anchor now",
  isAnchoring: "Asking the main chain"
};
var list4 = {
  title: "All shards of the main chain",
  isLoading: "Asking the main chain for the list",
  isAway: "There is no list while the main chain cannot be reached",
  isRefused: "The main chain does not give its list to this shard",
  isOwn: "This ledger",
  last: "Last anchor:",
  size: (entries) => `Anchored: ${entries}`,
  restarts: (count) => `Its ledger was restarted ${count === 1 ? "once" : `${count} times`}. Earlier proofs may contradict later ones`,
  hasEnded: "Ended: it gets no more anchors",
  folders: (names) => `Shown folders: ${names}`,
  at: "Published at"
};
var key4 = {
  title: "The key of the main chain",
  text: "This key verifies the proofs of all shards. Give it to everybody who checks your proofs. It accepts every shard, so they must read which one a proof names.",
  copy: "Copy the key",
  save: "Save it as a file"
};
var end2 = {
  action: "End the anchoring",
  title: (name) => `End the anchoring of ${name}`,
  text: (name) => `${name} gets no more anchors. It keeps its files and its ledger, and proofs that exist stay valid. Its name stays taken. With a new invitation, it can return.`
};
var leave2 = {
  title: "Leave the main chain",
  text: "This ledger gets no more anchors. You keep all folders and the whole ledger, and proofs that exist stay valid. With a new invitation, you can return under the same name.",
  anchorFirst: "Some changes may have no anchor yet. Choose Anchor now first, if they should get one",
  afterRequest: "Once the others have agreed, ask the people of the main chain to end the anchoring there, too.",
  isDone: "This ledger is no longer a shard"
};

// src/texts/shards.ts
var words7 = language === "de" ? de_shards_exports : en_shards_exports;

// src/screens/join.tsx
var LINE = /^(?:wizefs join )?((?:[\w.-]+|\[[\da-f:.]+\]):\d{1,5}\/[1-9A-HJ-NP-Za-km-z]{40,60})$/i;
var invitationIn = (text2) => LINE.exec(text2.trim().replace(/\s+/g, " "))?.[1] ?? null;
var BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
var isForShard = (invitation) => {
  const digits = invitation.slice(invitation.lastIndexOf("/") + 1).split("");
  let value = digits.reduce((sum, digit) => sum * 58n + BigInt(BASE58.indexOf(digit)), 0n);
  while (value > 255n) value >>= 8n;
  return value === 2n;
};
var Join = () => {
  const { data: status } = useData(() => ask("/v1/status"), []);
  const { data } = useData(() => ask("/v1/buckets"), []);
  const [begun, setBegun] = s(null);
  const pid = status?.node.pid ?? null;
  const hasFailed = begun !== null && pid !== begun.pid;
  return /* @__PURE__ */ a("section", { class: "card", "aria-label": t.joinOthers, children: [
    /* @__PURE__ */ a("h2", { children: t.joinOthers }),
    begun && !hasFailed && /* @__PURE__ */ a("p", { role: "status", children: /* @__PURE__ */ a(Mark, { state: "busy", children: t.isJoining(begun.host) }) }),
    hasFailed && /* @__PURE__ */ a("p", { role: "alert", children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.joinFailed(begun.host) }) }),
    data && data.buckets.length > 0 && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { children: [
        t.joinNeedsNone,
        " ",
        /* @__PURE__ */ a("a", { href: link("folders"), children: t.folders })
      ] }),
      /* @__PURE__ */ a("p", { children: words7.join.keepsFolders })
    ] }),
    data?.buckets.length === 0 && (!begun || hasFailed) && /* @__PURE__ */ a(Line, { begun: (host) => setBegun({ host, pid }) })
  ] });
};
var NotJoined = ({ failure }) => {
  const shortId = requestIn(failure);
  if (!shortId) return /* @__PURE__ */ a(Trouble, { failure });
  return /* @__PURE__ */ a("p", { class: "banner", role: "status", children: [
    words6.requests.made(shortId),
    ". ",
    words6.requests.joinAgain
  ] });
};
var Line = ({ begun }) => {
  const { busy, failure, run } = useWork();
  const [text2, setText] = s("");
  const [name, setName] = s("");
  const found = invitationIn(text2);
  const invitation = found && !isForShard(found) ? found : null;
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      const { host } = await post("/v1/nodes/join", {
        invitation,
        ...name.trim() ? { name: name.trim() } : {}
      });
      awaited.value = t.isJoining(host);
      begun(host);
    });
  };
  const isByHand = failure?.kind === "unsupported" && invitation;
  return /* @__PURE__ */ a("form", { class: "narrow", onSubmit: send2, children: [
    /* @__PURE__ */ a("p", { children: t.joinText }),
    /* @__PURE__ */ a("label", { children: [
      t.joinLine,
      /* @__PURE__ */ a(
        "input",
        {
          value: text2,
          required: true,
          autocomplete: "off",
          spellcheck: false,
          onInput: (event) => setText(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a("p", { role: "status", children: text2.trim() && !invitation && /* @__PURE__ */ a(Mark, { state: "bad", children: found ? words7.join.isForShard : t.noInvitation }) }),
    /* @__PURE__ */ a("label", { children: [
      t.nameOfComputer,
      /* @__PURE__ */ a(
        "input",
        {
          value: name,
          autocomplete: "off",
          pattern: "[A-Za-z0-9][A-Za-z0-9._\\-]*",
          onInput: (event) => setName(event.currentTarget.value)
        }
      )
    ] }),
    isByHand ? /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { children: t.joinByHand }),
      /* @__PURE__ */ a(Command, { text: `wizefs join ${invitation}` })
    ] }) : /* @__PURE__ */ a(NotJoined, { failure }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.joinMeans }) }),
    /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy || !invitation, children: t.join })
  ] });
};

// src/screens/shard-dialogs.tsx
var isAway = (failure) => failure.kind === "not-final" || failure.kind === "unreachable" && !(failure instanceof Silence);
var NotJoined2 = ({ failure }) => {
  const shortId = requestIn(failure);
  if (shortId)
    return /* @__PURE__ */ a("p", { class: "banner", role: "status", children: [
      words6.requests.made(shortId),
      ". ",
      words7.join.afterRequest
    ] });
  return /* @__PURE__ */ a(Trouble, { failure, text: failure && isAway(failure) ? words7.join.isAway : void 0, isOpen: true });
};
var JoinMain = ({ shard, done, close: close3 }) => {
  const { busy, failure, run } = useWork();
  const [text2, setText] = s("");
  const [name, setName] = s("");
  const [again, setAgain] = s(false);
  const invitation = invitationIn(text2);
  const fits = !!invitation && isForShard(invitation);
  const send2 = (event) => {
    event.preventDefault();
    const json = { invitation, name: shard?.name ?? (name.trim() || null), again };
    run(() => ask("/v1/main", { method: "PUT", json }).then(close3).finally(done));
  };
  const title = shard ? words7.join.anew : words7.join.title;
  return /* @__PURE__ */ a(Dialog, { title, close: close3, children: /* @__PURE__ */ a("form", { onSubmit: send2, autocomplete: "off", children: [
    shard && /* @__PURE__ */ a("p", { children: words7.join.anewText }),
    /* @__PURE__ */ a("p", { children: words7.join.text }),
    /* @__PURE__ */ a("label", { children: [
      words7.join.line,
      /* @__PURE__ */ a("input", { value: text2, required: true, spellcheck: false, onInput: (event) => setText(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a("p", { role: "status", children: text2.trim() && !fits && /* @__PURE__ */ a(Mark, { state: "bad", children: invitation ? words7.join.isForComputer : t.noInvitation }) }),
    shard ? /* @__PURE__ */ a(Tick, { label: words7.join.again, is: again, set: setAgain }) : /* @__PURE__ */ a("label", { children: [
      words7.join.name,
      /* @__PURE__ */ a(
        "input",
        {
          value: name,
          pattern: "[A-Za-z0-9][A-Za-z0-9._\\-]*",
          onInput: (event) => setName(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: shard ? words7.join.againMeans : words7.join.means }) }),
    /* @__PURE__ */ a(NotJoined2, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy || !fits, children: title }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] }) });
};
var Confirm = ({ title, url, afterRequest, done, close: close3, children }) => {
  const { busy, failure, run } = useWork();
  const end3 = () => run(async () => {
    done(await ask(url, { method: "DELETE" }));
    close3();
  });
  const shortId = requestIn(failure);
  if (shortId) return /* @__PURE__ */ a(Requested, { title, shortId, afterwards: afterRequest, close: close3 });
  return /* @__PURE__ */ a(Dialog, { title, close: close3, children: [
    children,
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: end3, children: title }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] });
};
var End = ({ name, ...ending }) => /* @__PURE__ */ a(Confirm, { title: words7.end.title(safe(name)), url: `/v1/shards/${encodeURIComponent(name)}`, ...ending, children: /* @__PURE__ */ a("p", { children: words7.end.text(safe(name)) }) });
var Leave = ({ shard, ...ending }) => /* @__PURE__ */ a(Confirm, { title: words7.leave.title, url: "/v1/main", afterRequest: words7.leave.afterRequest, ...ending, children: [
  /* @__PURE__ */ a("p", { children: words7.leave.text }),
  shard.unanchored > 0 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words7.leave.anchorFirst }) })
] });

// src/screens/shard-list.tsx
var AllShards = ({ shard }) => {
  const { data, failure, reload } = useData(() => ask("/v1/shards"), [], false);
  const state = `${shard.anchored} ${shard.problem?.kind}`;
  const [loadedFor, setLoadedFor] = s(state);
  y(() => {
    if (state !== loadedFor) reload();
    setLoadedFor(state);
  }, [state]);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("h3", { children: words7.list.title }),
    !data && !failure && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "busy", children: words7.list.isLoading }) }),
    failure && (isAway(failure) || failure.kind === "refused") ? /* @__PURE__ */ a("p", { class: "command", children: [
      /* @__PURE__ */ a(Mark, { state: "none", children: isAway(failure) ? words7.list.isAway : words7.list.isRefused }),
      /* @__PURE__ */ a("button", { type: "button", onClick: reload, children: t.tryAgain })
    ] }) : /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && !failure && /* @__PURE__ */ a(ShardCards, { shards: data.shards, own: shard.name })
  ] });
};
var ShardCards = ({ shards: shards3, ...rest }) => /* @__PURE__ */ a("ul", { class: "cards shards", children: shards3.map((shard) => /* @__PURE__ */ a(Card2, { shard, ...rest }, shard.name)) });
var LastAnchor = ({ of }) => of.anchored ? /* @__PURE__ */ a("p", { children: [
  words7.list.last,
  " ",
  /* @__PURE__ */ a(Time, { of: of.anchored }),
  /* @__PURE__ */ a("br", {}),
  words7.list.size(t.entries(of.transactions, number(of.transactions)))
] }) : null;
var Restarts = ({ count }) => count > 0 ? /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words7.list.restarts(count) }) }) : null;
var Card2 = ({ shard, own: own3, ended }) => {
  const [asks, setAsks] = s(false);
  const name = safe(shard.name);
  const Heading = own3 ? "h4" : "h3";
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a(Heading, { children: name }),
    shard.name === own3 && /* @__PURE__ */ a("p", { class: "where", children: words7.list.isOwn }),
    shard.ended && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "none", children: words7.list.hasEnded }) }),
    shard.anchored ? /* @__PURE__ */ a(LastAnchor, { of: shard }) : /* @__PURE__ */ a("p", { children: words7.own.never }),
    /* @__PURE__ */ a(Restarts, { count: shard.restarts }),
    shard.buckets.length > 0 && /* @__PURE__ */ a("p", { children: words7.list.folders(safe(shard.buckets.map((one) => one.name).join(", "))) }),
    shard.url && /* @__PURE__ */ a("p", { class: "where", children: [
      words7.list.at,
      " ",
      /* @__PURE__ */ a("code", { children: safe(shard.url) })
    ] }),
    ended && !shard.ended && /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a(More, { label: t.moreOf(name), children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(true), children: words7.end.action }) }) }),
    asks && ended && /* @__PURE__ */ a(End, { name: shard.name, done: ended, close: () => setAsks(false) })
  ] });
};

// src/screens/shards.tsx
var Shards = ({ status, isStaked, reload }) => {
  const { shard, ledger } = status;
  const [left, setLeft] = s(null);
  useProgress(!!shard, reload);
  const changed = (reply) => {
    setLeft(reply);
    reload();
  };
  return /* @__PURE__ */ a("section", { "aria-label": words7.shards.title, children: [
    /* @__PURE__ */ a("h2", { children: words7.shards.title }),
    /* @__PURE__ */ a("div", { role: "status", children: left && !shard && /* @__PURE__ */ a("p", { class: "banner", children: [
      words7.leave.isDone,
      "."
    ] }) }),
    shard ? /* @__PURE__ */ a(AsShard, { shard, pending: ledger.pending, changed }) : /* @__PURE__ */ a(AsMain, { isStaked, joined: () => changed(null) })
  ] });
};
var AsMain = ({ isStaked, joined }) => {
  const { data, failure, reload } = useData(() => ask("/v1/shards"), []);
  const [asks, setAsks] = s(null);
  const close3 = () => setAsks(null);
  const shards3 = data && !data.own ? data.shards : [];
  const isMain = shards3.some((shard) => !shard.ended);
  const sees = isStaked ? `${words7.invite.needsOthers} ${words7.invite.sees}` : words7.invite.sees;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { children: isMain ? words7.shards.isMain : words7.shards.why }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("invite"), children: words7.invite.title }),
      data && !isMain && /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("join"), children: words7.join.title })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    shards3.length > 0 && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(ShardCards, { shards: shards3, ended: reload }),
      /* @__PURE__ */ a(Key, { version: String(isStaked) })
    ] }),
    asks === "invite" && /* @__PURE__ */ a(Invite, { url: "/v1/shards", texts: { ...words7.invite, sees }, close: close3 }),
    asks === "join" && /* @__PURE__ */ a(JoinMain, { done: joined, close: close3 })
  ] });
};
var AsShard = ({ shard, pending, changed }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s(null);
  const close3 = () => setAsks(null);
  const reload = () => changed(null);
  const anchor = () => run(() => post("/v1/main/anchor").finally(reload));
  const [known, setKnown] = s(null);
  if (failure && shard.problem && known !== failure) setKnown(failure);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("div", { class: "card", children: [
      /* @__PURE__ */ a("p", { children: words7.own.is(safe(shard.name), safe(shard.main)) }),
      /* @__PURE__ */ a("div", { role: "status", children: /* @__PURE__ */ a(Standing4, { shard, pending }) }),
      shard.problem && /* @__PURE__ */ a(Problem, { problem: shard.problem }),
      shard.unanchored_since && /* @__PURE__ */ a("p", { children: [
        words7.own.since,
        " ",
        /* @__PURE__ */ a(Moment, { of: shard.unanchored_since }),
        ". ",
        !shard.problem && words7.own.soon
      ] }),
      /* @__PURE__ */ a(LastAnchor, { of: shard }),
      /* @__PURE__ */ a(Restarts, { count: shard.restarts }),
      !shard.problem && known !== failure && /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: anchor, children: words7.own.anchor }),
        shard.problem && /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("join"), children: words7.join.anew }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("leave"), children: words7.leave.title }),
        busy && /* @__PURE__ */ a(Mark, { state: "busy", children: words7.own.isAnchoring })
      ] })
    ] }),
    /* @__PURE__ */ a(AllShards, { shard }),
    /* @__PURE__ */ a(Key, { version: shard.key }),
    asks === "join" && /* @__PURE__ */ a(JoinMain, { shard, done: reload, close: close3 }),
    asks === "leave" && /* @__PURE__ */ a(Leave, { shard, done: changed, close: close3 })
  ] });
};
var Anchoring = ({ shard, pending }) => {
  const { unanchored, problem: problem2 } = shard;
  if (unanchored > 0)
    return /* @__PURE__ */ a(Mark, { state: problem2 ? "warn" : "busy", children: words7.own.unanchored(unanchored, number(unanchored)) });
  if (!shard.anchored) return /* @__PURE__ */ a(Mark, { state: "warn", children: words7.own.never });
  if (problem2) return null;
  return pending > 0 ? /* @__PURE__ */ a(Mark, { state: "busy", children: words7.own.notFinal }) : /* @__PURE__ */ a(Mark, { state: "ok", children: words7.own.isAnchored });
};
var Standing4 = ({ shard, pending }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("p", { class: "big", children: /* @__PURE__ */ a(Anchoring, { shard, pending }) }),
  shard.old_keys > 0 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words7.own.oldKeys(shard.old_keys) }) })
] });
var Problem = ({ problem: problem2 }) => {
  const other = problem2.kind === "refused" ? words7.own.isRefused : words7.own.hasFailed;
  return /* @__PURE__ */ a("div", { class: "trouble", role: "alert", children: [
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: isAway(problem2) ? words7.own.isAway : other }) }),
    isAway(problem2) && /* @__PURE__ */ a("p", { children: words7.own.isAwayText }),
    problem2.kind === "refused" && /* @__PURE__ */ a("p", { children: words7.own.isRefusedText }),
    /* @__PURE__ */ a("details", { open: !isAway(problem2), children: [
      /* @__PURE__ */ a("summary", { children: t.details }),
      /* @__PURE__ */ a("p", { lang: "en", children: safeText(problem2.message) }),
      problem2.hint && /* @__PURE__ */ a("p", { lang: "en", children: safeText(problem2.hint) })
    ] })
  ] });
};
var Key = ({ version }) => {
  const { data, failure, reload } = useData(() => ask("/v1/main/policy"), [version], false);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("h3", { children: words7.key.title }),
    /* @__PURE__ */ a("p", { children: words7.key.text }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && /* @__PURE__ */ a("p", { class: "command", children: [
      /* @__PURE__ */ a("code", { children: safeText(data.policy.trim()) }),
      " ",
      /* @__PURE__ */ a(CopyButton, { text: data.policy.trim(), label: words7.key.copy }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => saveAs("main-chain.vkey", data.policy), children: words7.key.save })
    ] })
  ] });
};

// src/screens/stake-coins.tsx
var USUAL = 1e3;
var Amount = ({ most }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("label", { children: [
    t.amount,
    /* @__PURE__ */ a("input", { name: "amount", type: "number", min: 1, max: most, defaultValue: String(Math.min(USUAL, most)), required: true })
  ] }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: words6.coins.free(t.coins(most)) }) })
] });
var GiveCoins = ({ stake: stake3, nodes, reload }) => {
  const send2 = (field) => post(`/v1/wallets/${OWN}/send`, { to: field("to"), amount: Number(field("amount")) }).then(reload);
  return /* @__PURE__ */ a(AskButton, { title: words6.coins.give, action: t.send, disabled: stake3.coins === 0, send: send2, children: [
    /* @__PURE__ */ a("label", { children: [
      t.handTo,
      /* @__PURE__ */ a("select", { name: "to", children: nodes.filter((node) => !node.own).map((node) => /* @__PURE__ */ a("option", { value: node.wallet, children: node.name }, node.number)) })
    ] }),
    /* @__PURE__ */ a(Amount, { most: stake3.coins })
  ] });
};
var LockCoins = ({ stake: stake3, reload }) => {
  const own3 = stake3.nodes.find((node) => node.own);
  if (!own3?.may_vote) return null;
  const title = own3.locked > 0 ? words6.coins.lockMore : words6.coins.lock;
  const send2 = (field) => post("/v1/stake", { amount: Number(field("amount")) }).then(reload);
  return /* @__PURE__ */ a(AskButton, { title, action: words6.coins.lock, disabled: stake3.coins === 0, send: send2, children: [
    /* @__PURE__ */ a("p", { children: words6.coins.lockText }),
    /* @__PURE__ */ a(Amount, { most: stake3.coins })
  ] });
};
var GiveUp = ({ stake: stake3, reload }) => {
  const own3 = stake3.nodes.find((node) => node.own);
  if (!own3?.locked || own3.returns) return null;
  const { giveUp, giveUpText, unlock, unlockText } = words6.coins;
  const [title, text2] = stake3.is_staked ? [giveUp, giveUpText] : [unlock, unlockText];
  return /* @__PURE__ */ a(AskButton, { title, action: title, isFinal: true, send: () => ask("/v1/stake", { method: "DELETE" }).then(reload), children: /* @__PURE__ */ a("p", { children: text2 }) });
};

// src/screens/stake-steps.tsx
var FEWEST = 4;
var stakeOf = (node) => node.returns ? 0 : node.locked;
var Steps = ({ stake: stake3, nodes, reload }) => {
  const voters = stake3.nodes.filter((node) => node.may_vote);
  const [hasBegun] = s(voters.some((node) => node.locked > 0));
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { children: words6.stake.why }),
    /* @__PURE__ */ a("details", { open: hasBegun, children: [
      /* @__PURE__ */ a("summary", { children: words6.stake.how }),
      /* @__PURE__ */ a("p", { children: words6.stake.needs }),
      voters.length < FEWEST ? /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "none", children: words6.stake.tooFew(voters.length) }) }) : /* @__PURE__ */ a("ol", { class: "steps", children: [
        /* @__PURE__ */ a("li", { children: [
          /* @__PURE__ */ a("p", { children: words6.stake.giveStep }),
          /* @__PURE__ */ a("p", { children: words6.coins.free(t.coins(stake3.coins)) }),
          /* @__PURE__ */ a(GiveCoins, { stake: stake3, nodes, reload })
        ] }),
        /* @__PURE__ */ a("li", { children: [
          /* @__PURE__ */ a("p", { children: words6.stake.lockStep }),
          /* @__PURE__ */ a(Locked, { voters }),
          /* @__PURE__ */ a("div", { class: "row", children: [
            /* @__PURE__ */ a(LockCoins, { stake: stake3, reload }),
            /* @__PURE__ */ a(GiveUp, { stake: stake3, reload })
          ] })
        ] }),
        /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a("p", { children: words6.stake.agreeStep }) })
      ] })
    ] })
  ] });
};
var Locked = ({ voters }) => {
  const total = voters.reduce((sum, node) => sum + stakeOf(node), 0);
  const heavy = voters.every(stakeOf) ? voters.find((node) => stakeOf(node) * 3 >= total) : void 0;
  return /* @__PURE__ */ a($, { children: [
    voters.map((node) => /* @__PURE__ */ a("div", { children: /* @__PURE__ */ a(Mark, { state: stakeOf(node) > 0 ? "ok" : "none", children: [
      node.name,
      ": ",
      stakeOf(node) > 0 ? t.coins(node.locked) : words6.stake.notLocked
    ] }) }, node.name)),
    heavy && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words6.stake.tooHeavy(heavy.name) }) })
  ] });
};

// src/screens/stake.tsx
var MIB = 1024 * 1024;
var Stake = (props) => /* @__PURE__ */ a("section", { class: "card", "aria-label": words6.stake.title, children: [
  /* @__PURE__ */ a("h2", { children: words6.stake.title }),
  props.stake.is_staked ? /* @__PURE__ */ a(Voting, { ...props }) : /* @__PURE__ */ a(Steps, { ...props })
] });
var StandsStill = ({ stake: stake3 }) => {
  const missing = stake3.nodes.filter((node) => node.weight > 0 && (node.own ? stake3.abstains : !node.reachable));
  return /* @__PURE__ */ a(Mark, { state: "warn", children: words6.stake.standsStill(missing.map((node) => node.name).join(", ")) });
};
var Voting = ({ stake: stake3, nodes, reload }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("p", { children: words6.stake.rule }),
  /* @__PURE__ */ a("p", { children: stake3.may_fail > 0 ? /* @__PURE__ */ a(Mark, { state: "ok", children: words6.stake.mayFail(stake3.may_fail) }) : /* @__PURE__ */ a(Mark, { state: "warn", children: words6.stake.noneMayFail }) }),
  /* @__PURE__ */ a(Weights, { stake: stake3 }),
  /* @__PURE__ */ a("p", { children: words6.coins.free(t.coins(stake3.coins)) }),
  /* @__PURE__ */ a("div", { class: "row", children: [
    /* @__PURE__ */ a(GiveCoins, { stake: stake3, nodes, reload }),
    /* @__PURE__ */ a(LockCoins, { stake: stake3, reload }),
    /* @__PURE__ */ a(GiveUp, { stake: stake3, reload })
  ] }),
  /* @__PURE__ */ a(Allowance, { allowance: stake3.allowance }),
  stake3.key && /* @__PURE__ */ a(Key2, { line: stake3.key })
] });
var Weights = ({ stake: stake3 }) => {
  const total = stake3.nodes.reduce((sum, node) => sum + node.weight, 0);
  return /* @__PURE__ */ a("table", { class: "tight", children: [
    /* @__PURE__ */ a("thead", { children: /* @__PURE__ */ a("tr", { children: [
      /* @__PURE__ */ a("th", { scope: "col", children: words6.stake.computer }),
      /* @__PURE__ */ a("th", { scope: "col", children: words6.stake.weight }),
      /* @__PURE__ */ a("th", { scope: "col", children: words6.stake.today })
    ] }) }),
    /* @__PURE__ */ a("tbody", { children: stake3.nodes.map((node) => /* @__PURE__ */ a("tr", { children: [
      /* @__PURE__ */ a("th", { scope: "row", children: [
        node.name,
        node.own && /* @__PURE__ */ a("small", { children: [
          " ",
          t.thatIsHere
        ] })
      ] }),
      /* @__PURE__ */ a("td", { children: [
        node.weight > 0 ? `${number(node.weight)} (${Math.round(node.weight * 100 / total)} %)` : words6.stake.noVote,
        /* @__PURE__ */ a(Uncounted, { node })
      ] }),
      /* @__PURE__ */ a("td", { children: node.today < stake3.allowance ? size(node.today) : /* @__PURE__ */ a(Mark, { state: "warn", children: size(node.today) }) })
    ] }, node.name)) })
  ] });
};
var Uncounted = ({ node }) => {
  if (node.locked <= node.weight) return null;
  return /* @__PURE__ */ a("div", { children: /* @__PURE__ */ a("small", { children: node.returns ? /* @__PURE__ */ a($, { children: [
    words6.stake.returns,
    " ",
    /* @__PURE__ */ a(Time, { of: node.returns })
  ] }) : words6.stake.notCounted(number(node.locked - node.weight)) }) });
};
var requestAllowance = async (field) => {
  const { request: request2 } = await post("/v1/requests", { allowance: Number(field("allowance")) * MIB });
  location.hash = linkTo2(request2.short_id);
};
var Allowance = ({ allowance: allowance3 }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("h3", { children: words6.allowance.title }),
  /* @__PURE__ */ a("p", { children: words6.allowance.text(size(allowance3)) }),
  /* @__PURE__ */ a(AskButton, { title: words6.allowance.request, action: words6.allowance.send, send: requestAllowance, children: [
    /* @__PURE__ */ a("label", { children: [
      words6.allowance.field,
      /* @__PURE__ */ a(
        "input",
        {
          name: "allowance",
          type: "number",
          min: 1,
          max: 2 ** 30,
          defaultValue: String(Math.ceil(allowance3 / MIB)),
          required: true
        }
      )
    ] }),
    /* @__PURE__ */ a("p", { children: words6.allowance.needsOthers })
  ] })
] });
var Key2 = ({ line: line2 }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("h3", { children: words6.key.title }),
  /* @__PURE__ */ a("p", { children: words6.key.text }),
  /* @__PURE__ */ a("p", { class: "command", children: [
    /* @__PURE__ */ a("code", { children: line2 }),
    " ",
    /* @__PURE__ */ a(CopyButton, { text: line2, label: words6.key.copy })
  ] })
] });
var Abstains = ({ stake: stake3, reload }) => /* @__PURE__ */ a("section", { class: "card", "aria-label": words6.abstaining.title, children: [
  /* @__PURE__ */ a("h2", { children: words6.abstaining.title }),
  /* @__PURE__ */ a("p", { children: words6.abstaining.why }),
  !stake3.has_quorum && /* @__PURE__ */ a(
    AskButton,
    {
      title: words6.abstaining.vote,
      action: words6.abstaining.vote,
      isFinal: true,
      send: () => post("/v1/stake/vote").then(reload),
      children: /* @__PURE__ */ a("p", { children: words6.abstaining.risk })
    }
  )
] });

// src/screens/computers.tsx
var Computers = () => {
  const { data, failure, reload } = useData(() => ask("/v1/nodes"), []);
  const { data: status, reload: reloadStatus } = useData(() => ask("/v1/status"), []);
  const [invites, setInvites] = s(false);
  useProgress(true, reload);
  const nodes = data?.nodes ?? [];
  const stake3 = useStake(nodes);
  const isStaked = !!stake3.data?.is_staked;
  const sees = isStaked ? words6.stake.inviteSees : t.inviteSees;
  const texts = { title: t.addComputer, text: t.inviteText, line: t.inviteLine, sees };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Title, { children: t.screens.computers }),
      /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => setInvites(true), children: t.addComputer })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && nodes.length < 2 && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { class: "empty", children: t.onlyThisComputer }),
      status && !status.shard && !status.offsite && /* @__PURE__ */ a(Join, {})
    ] }),
    nodes.length > 1 && /* @__PURE__ */ a(Several, { nodes, loaded: stake3, pending: status?.ledger.pending ?? 0, done: reload }),
    data && status && /* @__PURE__ */ a(Shards, { status, isStaked, reload: reloadStatus }),
    invites && /* @__PURE__ */ a(Invite, { url: "/v1/nodes/invite", texts, mayRoam: !isStaked, close: () => setInvites(false) })
  ] });
};
var useStake = (nodes) => {
  const isShared = nodes.length > 1;
  const loaded = useData(async () => isShared ? ask("/v1/stake") : null, [isShared]);
  y(() => {
    if (loaded.data) loaded.reload();
  }, [nodes.map((node) => node.reachable).join()]);
  return loaded;
};
var Several = ({ nodes, loaded, pending, done }) => {
  const { data: stake3, failure, reload } = loaded;
  if (!stake3 && !failure) return null;
  const isStaked = !!stake3?.is_staked;
  const moves = stake3?.is_staked ? stake3.has_quorum : hasMajority(nodes);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { class: "big", children: moves ? /* @__PURE__ */ a(Finality, { pending }) : /* @__PURE__ */ a(TooFew, { stake: stake3 }) }),
    isStaked && !moves && /* @__PURE__ */ a("p", { children: words6.stake.keptHere }),
    stake3?.abstains && /* @__PURE__ */ a(Abstains, { stake: stake3, reload }),
    /* @__PURE__ */ a(Requests, { own: nodes.find((node) => node.own)?.name ?? "" }),
    /* @__PURE__ */ a("ul", { class: "cards", children: nodes.map((node) => /* @__PURE__ */ a(Card3, { node, mayMark: !isStaked || node.own, done }, node.number)) }),
    /* @__PURE__ */ a(Copies, { nodes, isStaked }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    stake3 && /* @__PURE__ */ a(Stake, { stake: stake3, nodes, reload }),
    !moves && /* @__PURE__ */ a(GoOnAlone, { isStaked, done })
  ] });
};
var hasMajority = (nodes) => {
  const voters = nodes.filter((node) => node.role !== "follower" && node.role !== "wallet");
  return voters.filter((node) => node.reachable).length * 2 > voters.length;
};
var TooFew = ({ stake: stake3 }) => stake3?.is_staked ? /* @__PURE__ */ a(StandsStill, { stake: stake3 }) : /* @__PURE__ */ a(Mark, { state: "warn", children: t.tooFewComputers });
var Finality = ({ pending }) => {
  if (pending > 0) return /* @__PURE__ */ a(Mark, { state: "busy", children: t.notFinalYet(pending, number(pending)) });
  return /* @__PURE__ */ a(Mark, { state: "ok", children: t.allFinal });
};
var StateOf2 = ({ node }) => {
  if (node.own) return /* @__PURE__ */ a(Mark, { state: "ok", children: t.thisComputer });
  if (!node.reachable && node.roaming) return /* @__PURE__ */ a($, { children: t.isAway });
  if (!node.reachable) return /* @__PURE__ */ a(Mark, { state: "bad", children: t.isAway });
  if (node.behind) return /* @__PURE__ */ a(Mark, { state: "busy", children: t.isBehind(node.behind, number(node.behind)) });
  return /* @__PURE__ */ a(Mark, { state: "ok", children: t.hasHistory });
};
var Card3 = ({ node, mayMark, done }) => {
  const [leaves, setLeaves] = s(false);
  const { busy, failure, run } = useWork();
  const mark2 = (roaming) => run(async () => {
    await ask(`/v1/nodes/${encodeURIComponent(node.name)}/roaming`, { method: "PUT", json: { roaming } });
    done();
  });
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: node.name }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(StateOf2, { node }) }),
    /* @__PURE__ */ a("p", { class: "where", children: node.address ? /* @__PURE__ */ a("code", { children: node.address }) : t.noAddressYet }),
    /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a(
        "input",
        {
          type: "checkbox",
          checked: node.roaming,
          disabled: busy || !mayMark,
          onChange: (event) => mark2(event.currentTarget.checked)
        }
      ),
      t.isRoaming
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a(More, { label: t.moreOf(node.name), children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setLeaves(true), children: t.takeAway }) }) }),
    leaves && /* @__PURE__ */ a(TakeAway, { node, close: () => setLeaves(false), done })
  ] });
};
var TakeAway = ({ node, close: close3, done }) => {
  const { busy, failure, run } = useWork();
  const leave3 = () => run(async () => {
    await ask(`/v1/nodes/${encodeURIComponent(node.name)}`, { method: "DELETE" });
    close3();
    done();
  });
  const shortId = requestIn(failure);
  if (shortId) return /* @__PURE__ */ a(Requested, { title: t.takeAwayTitle(node.name), shortId, close: close3 });
  return /* @__PURE__ */ a(Dialog, { title: t.takeAwayTitle(node.name), close: close3, children: [
    /* @__PURE__ */ a("p", { children: t.takeAwayText(node.name) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: leave3, children: t.takeAwayTitle(node.name) }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] });
};
var GoOnAlone = ({ isStaked, done }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s(false);
  const recover = () => run(async () => {
    await post("/v1/nodes/recover");
    setAsks(false);
    done();
  });
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: t.lostForGood }),
    /* @__PURE__ */ a("p", { children: t.lostForGoodText }),
    /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(true), children: t.goOnAlone }),
    asks && /* @__PURE__ */ a(Dialog, { title: t.goOnAlone, close: () => setAsks(false), children: [
      /* @__PURE__ */ a("p", { children: t.goOnAloneText }),
      isStaked && /* @__PURE__ */ a("p", { children: words6.stake.endsVoting }),
      /* @__PURE__ */ a(Trouble, { failure }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: recover, children: t.goOnAlone }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(false), children: t.cancel })
      ] })
    ] })
  ] });
};

// src/screens/attach.tsx
var MOST3 = 100;
var namesIn = async ([bucket, ...folder], filter) => {
  if (!bucket)
    return (await ask("/v1/buckets")).buckets.map(({ origin }) => `${origin}/`).filter((name) => name.includes(filter));
  const { entries } = await ask(
    `/v1/buckets/${bucket}/entries/${encode(folder.join("/"))}?n=${MOST3}&name=${encodeURIComponent(filter)}`
  );
  return entries.map(({ path: path2, kind }) => last(path2 ?? "") + (kind === "directory" ? "/" : ""));
};
var Attach = ({ take, close: close3 }) => {
  const [place, setPlace] = s([]);
  const [filter, setFilter] = s("");
  const field = _(null);
  const { data, failure } = useData(() => namesIn(place, filter), [place, filter], false);
  const { busy, failure: unstored, run } = useWork();
  const [bucket = "", ...folder] = place;
  const enter = (next) => {
    setPlace(next);
    setFilter("");
    field.current?.focus();
  };
  const choose2 = (name) => {
    take({ bucket, path: [...folder, name].join("/") });
    close3();
  };
  const store4 = async (file) => {
    await upload(fileUrl(bucket, encode([...folder, file.name].join("/"))), file, {
      headers: { "if-none-match": "*" }
    }).catch((error) => {
      throw failureOf(error).kind === "precondition" ? new Failure("file-exists", file.name) : error;
    });
    choose2(file.name);
  };
  return /* @__PURE__ */ a(Dialog, { title: safe(place.join("/")) || t.chooseInFolders, close: close3, children: [
    /* @__PURE__ */ a("label", { children: [
      t.filter,
      /* @__PURE__ */ a("input", { ref: field, type: "search", value: filter, onInput: (event) => setFilter(event.currentTarget.value) })
    ] }),
    bucket && /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", onClick: () => enter(place.slice(0, -1)), children: t.folderAbove }),
      /* @__PURE__ */ a(Choose, { label: t.mail.storeHere, take: ([file]) => run(() => store4(file)) })
    ] }),
    busy && /* @__PURE__ */ a("progress", { "aria-label": t.upload }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unstored }),
    /* @__PURE__ */ a("ul", { class: "places", children: data?.map((name) => /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a(
      "button",
      {
        type: "button",
        class: "plain",
        onClick: () => name.endsWith("/") ? enter([...place, name.slice(0, -1)]) : choose2(name),
        children: safe(name)
      }
    ) }, name)) }),
    data?.length === MOST3 && /* @__PURE__ */ a("p", { children: t.mail.moreNames })
  ] });
};

// src/screens/messages.tsx
var openSealed = async (file) => {
  const { messages } = JSON.parse(await upload("/v1/letters", file));
  go("messages", encodeURIComponent(messages[0]?.who ?? ""));
};
var Messages = () => {
  const { data, failure, reload } = useData(() => ask("/v1/contacts"), []);
  const { busy, failure: unopened, run } = useWork();
  const [asks, setAsks] = s(null);
  const close3 = () => setAsks(null);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Title, { children: t.screens.messages }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a(Choose, { label: t.mail.openSealed, take: ([file]) => run(() => openSealed(file)) }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("card"), children: t.mail.myCard }),
        /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => setAsks("contact"), children: t.mail.addContact })
      ] })
    ] }),
    /* @__PURE__ */ a("p", { children: t.mail.explained }),
    busy && /* @__PURE__ */ a(Mark, { state: "busy", children: t.hashing }),
    failure?.kind === "passphrase" ? /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("a", { href: link("folders"), children: t.mail.locked }) }) : /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    /* @__PURE__ */ a(Trouble, { failure: unopened, isOpen: true }),
    data?.problems?.map((problem2) => /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: safe(problem2) }) }, problem2)),
    data?.contacts.length === 0 && /* @__PURE__ */ a("p", { class: "empty", children: t.mail.nobodyYet }),
    /* @__PURE__ */ a("ul", { class: "cards", children: data?.contacts.map((contact) => /* @__PURE__ */ a(Person, { contact }, contact.name)) }),
    /* @__PURE__ */ a(Shares, {}),
    /* @__PURE__ */ a(Box, {}),
    asks === "card" && /* @__PURE__ */ a(MyCard, { close: close3 }),
    asks === "contact" && /* @__PURE__ */ a(AddContact, { close: close3 })
  ] });
};
var Person = ({ contact: { name, request: request2, card_name: claimed, last: last2 } }) => /* @__PURE__ */ a("li", { class: "card", children: [
  /* @__PURE__ */ a("h2", { children: /* @__PURE__ */ a("a", { href: link("messages", encodeURIComponent(name)), children: request2 ? t.mail.stranger(safe(claimed ?? name)) : safe(name) }) }),
  /* @__PURE__ */ a("p", { children: last2 ? safe((last2.text || last2.files[0]?.name || "").slice(0, 100).replace(/\s+/g, " ")) : t.nothingYet }),
  last2 && /* @__PURE__ */ a("p", { class: "where", children: [
    isUnread(last2) && /* @__PURE__ */ a(Mark, { state: "warn", children: t.mail.isNew }),
    " ",
    /* @__PURE__ */ a(Time, { of: last2.time })
  ] })
] });
var saveCard = async (field) => {
  const { name, card } = await post("/v1/card", { name: field("name").trim() || null });
  saveAs(`${name}.card`, card);
};
var MyCard = ({ close: close3 }) => /* @__PURE__ */ a(Ask, { title: t.mail.myCard, action: t.mail.saveCard, send: saveCard, close: close3, children: [
  /* @__PURE__ */ a("p", { children: t.mail.cardText }),
  /* @__PURE__ */ a("label", { children: [
    t.mail.nameOnCard,
    /* @__PURE__ */ a("input", { name: "name" })
  ] })
] });
var LARGEST_CARD = 1 << 20;
var AddContact = ({ stranger, close: close3 }) => {
  const [file, setFile] = s(void 0);
  const send2 = async (field) => {
    if (file && file.size > LARGEST_CARD) throw new Failure("too-large", "this file is too large for a card");
    const who = encodeURIComponent(field("name").trim());
    await ask(`/v1/contacts/${who}`, { method: "PUT", json: { card: file ? await textOf(file) : stranger } });
    go("messages", who);
  };
  return /* @__PURE__ */ a(Ask, { title: t.mail.addContact, action: t.mail.add, send: send2, close: close3, children: [
    !stranger && /* @__PURE__ */ a("label", { children: [
      t.mail.theirCard,
      /* @__PURE__ */ a("input", { type: "file", required: true, onChange: (event) => setFile(event.currentTarget.files?.[0]) })
    ] }),
    /* @__PURE__ */ a("label", { children: [
      t.mail.theirName,
      /* @__PURE__ */ a("input", { name: "name", required: true })
    ] })
  ] });
};
var textOf = (file) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.addEventListener("loadend", () => reader.error ? reject(reader.error) : resolve(String(reader.result)));
  reader.readAsText(file);
});
var Shares = () => {
  const { data } = useData(() => ask("/v1/shares"), []);
  if (!data?.messages.length) return null;
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: t.mail.given }),
    /* @__PURE__ */ a("ul", { class: "results", children: data.messages.toReversed().map((message) => /* @__PURE__ */ a("li", { children: [
      /* @__PURE__ */ a("a", { href: link("messages", encodeURIComponent(message.who)), children: [
        nameOf4(message.who),
        ": ",
        t.mail.andMore(safe(message.files[0]?.name ?? ""), message.files.length - 1)
      ] }),
      /* @__PURE__ */ a("br", {}),
      /* @__PURE__ */ a("small", { children: /* @__PURE__ */ a(Delivery, { message }) })
    ] }, message.id)) })
  ] });
};
var Box = () => {
  const { data, reload } = useData(() => ask("/v1/boxes"), []);
  const [asks, setAsks] = s(false);
  const send2 = (field) => post("/v1/boxes", {
    line: field("line").replace(/wizefs box use|'/g, "").trim()
  }).then(reload);
  return data && /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: t.mail.box }),
    data.used.length === 0 && /* @__PURE__ */ a("p", { children: t.mail.noBox }),
    data.used.map(({ id, at, problem: problem2 }) => /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a(Mark, { state: problem2 ? "warn" : "ok", children: t.mail.waitsAt(safe(at)) }),
      " ",
      problem2 && safe(problem2)
    ] }, id)),
    /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(true), children: t.mail.chooseBox }),
    asks && /* @__PURE__ */ a(Ask, { title: t.mail.chooseBox, action: t.save, send: send2, close: () => setAsks(false), children: [
      /* @__PURE__ */ a("p", { children: t.mail.boxText }),
      /* @__PURE__ */ a(Command, { text: "wizefs box add NAME" }),
      /* @__PURE__ */ a("label", { children: [
        t.mail.boxLine,
        /* @__PURE__ */ a("input", { name: "line", required: true, spellcheck: false })
      ] })
    ] })
  ] });
};

// src/screens/speak.tsx
var Speak = ({ contact: { name: who, box }, folder, reload }) => {
  const { busy, failure, run } = useWork();
  const [running, setRunning] = s(null);
  const isShown = _(true);
  const row = _(null);
  const isCalling = present.value !== null;
  const draft = drafts2.value.get(who);
  const mustStop = isCalling || access.value !== "open";
  y(() => mustStop ? running?.stop() : running?.stop, [running, mustStop]);
  y(
    () => () => {
      isShown.current = false;
    },
    []
  );
  y(() => {
    if (route.value.rest[1] === "record") row.current?.querySelector("button")?.focus();
  }, [route.value]);
  const begin2 = async (video) => {
    const begun = await record(who, video, () => setRunning(null));
    if (isShown.current) setRunning(begun);
    else begun.stop();
  };
  const dial = async (video) => {
    if (!box) throw problem("noBox");
    Call.dial(who, video);
  };
  const actions3 = [
    [words2.record.voice, () => begin2(false)],
    [words2.record.video, () => begin2(true)],
    [words2.call.start, () => dial(false)],
    [words2.call.startVideo, () => dial(true)]
  ];
  if (running) return /* @__PURE__ */ a(Recording2, { running });
  return /* @__PURE__ */ a($, { children: [
    draft && /* @__PURE__ */ a(Unsent, { who, draft, send: () => sendDraft(who, draft, folder).then(reload) }, draft.name),
    /* @__PURE__ */ a("div", { class: "row", ref: row, children: actions3.slice(draft ? 2 : 0).map(
      ([label, act]) => isInWindow ? /* @__PURE__ */ a(InBrowser, { who, label }, label) : /* @__PURE__ */ a("button", { type: "button", disabled: busy || isCalling, onClick: () => run(act), children: label }, label)
    ) }),
    /* @__PURE__ */ a(CallTrouble, { failure })
  ] });
};
var useFocus = () => {
  const button = _(null);
  y(() => {
    button.current?.focus();
    button.current?.scrollIntoView({ block: "center" });
  }, []);
  return button;
};
var Recording2 = ({ running: { stream, stop } }) => {
  useSessionCheck();
  return /* @__PURE__ */ a("section", { class: "banner call", "aria-label": words2.record.running, children: [
    /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a("b", { children: [
        words2.record.running,
        " ",
        /* @__PURE__ */ a(Clock2, {})
      ] }),
      /* @__PURE__ */ a("small", { children: words2.record.atMost(minutes(LONGEST)) })
    ] }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a("button", { ref: useFocus(), type: "button", class: "danger", onClick: stop, children: words2.record.stop }) }),
    /* @__PURE__ */ a("div", { class: "pictures", children: stream.getVideoTracks().length > 0 && /* @__PURE__ */ a(Live, { kind: "own", stream: () => stream, label: t.mail.you }) })
  ] });
};
var Unsent = ({ who, draft, send: send2 }) => {
  const { busy, failure, run } = useWork();
  const url = A(() => URL.createObjectURL(draft.content), []);
  y(() => () => URL.revokeObjectURL(url), []);
  const Player = recorded(draft.name) === "video" ? "video" : "audio";
  return /* @__PURE__ */ a("section", { class: "card", "aria-label": words2.record.unsent, children: [
    /* @__PURE__ */ a("b", { children: words2.record.unsent }),
    /* @__PURE__ */ a(Player, { class: "preview", src: url, controls: true, "aria-label": words2.record.unsent }),
    /* @__PURE__ */ a(CallTrouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { ref: useFocus(), type: "button", class: "main", disabled: busy, onClick: () => run(send2), children: t.send }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => discard(who), children: words2.record.discard })
    ] })
  ] });
};

// src/screens/conversation.tsx
var PAGE2 = 50;
var Conversation = ({ who }) => {
  const [count, setCount] = s(PAGE2);
  const { data, failure, reload } = useData(() => ask(`/v1/messages/${who}?n=${count}`), [who, count]);
  const contact = useData(() => ask("/v1/contacts"), []).data?.contacts.find(
    ({ name }) => name === decode(who)
  );
  const newest2 = data?.messages.at(-1);
  y(() => {
    if (newest2) markRead(newest2);
    if (count === PAGE2 && route.value.rest[1] !== "code") scrollTo(0, document.body.scrollHeight);
  }, [newest2?.id, contact?.name]);
  return /* @__PURE__ */ a("div", { class: "talk", children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a("nav", { "aria-label": t.path, class: "crumbs", children: [
      /* @__PURE__ */ a("a", { href: link("messages"), children: t.screens.messages }),
      /* @__PURE__ */ a(Title, { children: nameOf4(decode(who)) })
    ] }) }),
    who === ANYBODY && /* @__PURE__ */ a("p", { children: t.mail.anybodyText }),
    contact && /* @__PURE__ */ a(About, { who, contact }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    [...data?.problems ?? [], ...leftOut.value?.who === decode(who) ? leftOut.value.problems : []].map(
      (problem2) => /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: safe(problem2) }) }, problem2)
    ),
    data?.messages.length === count && /* @__PURE__ */ a("button", { type: "button", onClick: () => setCount(count * 2), children: t.mail.older }),
    data && /* @__PURE__ */ a("ol", { "aria-live": "polite", "aria-relevant": "additions", children: data.messages.map(
      (message) => message.call ? /* @__PURE__ */ a(CallLine, { message }, message.id) : /* @__PURE__ */ a(Letter, { message, folder: data.folder, reload }, message.id)
    ) }),
    contact && !contact.request && /* @__PURE__ */ a(Write, { who, done: reload }),
    contact?.address && !contact.request && data?.folder && /* @__PURE__ */ a(Speak, { contact, folder: data.folder, reload })
  ] });
};
var About = ({ who, contact }) => {
  const [asks, setAsks] = s(null);
  const close3 = () => setAsks(null);
  const remove3 = async () => {
    if (present.value?.who === contact.name) present.value.hangUp();
    await ask(`/v1/contacts/${who}`, { method: "DELETE" });
    go("messages");
  };
  const { title, text: text2 } = contact.request ? t.mail.refuse : t.mail.remove;
  const box = _(null);
  y(() => {
    if (route.value.rest[1] !== "code" || !box.current) return;
    box.current.open = true;
    scrollTo(0, 0);
  }, [route.value]);
  return /* @__PURE__ */ a("details", { ref: box, open: contact.request, children: [
    /* @__PURE__ */ a("summary", { children: t.mail.whoIsIt }),
    contact.request && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.mail.stranger(safe(contact.card_name ?? "")) }) }),
    contact.code && /* @__PURE__ */ a("p", { children: [
      t.mail.codeText,
      /* @__PURE__ */ a("br", {}),
      /* @__PURE__ */ a("code", { children: contact.code })
    ] }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      contact.request && /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => setAsks("add"), children: t.mail.accept }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("remove"), children: title })
    ] }),
    asks === "add" && /* @__PURE__ */ a(AddContact, { stranger: contact.name, close: close3 }),
    asks === "remove" && /* @__PURE__ */ a(Ask, { title, action: title, isFinal: true, send: remove3, close: close3, children: /* @__PURE__ */ a("p", { children: text2 }) })
  ] });
};
var placeOf = (file) => safe(`${file.bucket}/${file.path}`);
var Write = ({ who, done }) => {
  const [text2, setText] = useDraft(`message/${who}`, "");
  const [files, setFiles] = useDraft(`attachments/${who}`, []);
  const [attaches, setAttaches] = s(false);
  const { busy, failure, run } = useWork();
  const isReady = !busy && (text2.trim() !== "" || files.length > 0);
  const without = (file) => files.filter((other) => placeOf(other) !== placeOf(file));
  const send2 = () => run(async () => {
    await post(`/v1/messages/${who}`, { text: text2, files });
    setText("");
    setFiles([]);
    done();
  });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("label", { children: [
      t.mail.write(nameOf4(decode(who))),
      /* @__PURE__ */ a(
        "textarea",
        {
          rows: 3,
          value: text2,
          readOnly: busy,
          onInput: (event) => setText(event.currentTarget.value),
          onKeyDown: (event) => event.key === "Enter" && event.ctrlKey && isReady && send2()
        }
      )
    ] }),
    files.map((file) => /* @__PURE__ */ a("p", { class: "attached", children: [
      placeOf(file),
      " ",
      /* @__PURE__ */ a("button", { type: "button", class: "plain", onClick: () => setFiles(without(file)), children: t.mail.detach })
    ] }, placeOf(file))),
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: !isReady, onClick: send2, children: t.send }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => setAttaches(true), children: t.mail.attach })
    ] }),
    attaches && /* @__PURE__ */ a(Attach, { take: (file) => setFiles([...without(file), file]), close: () => setAttaches(false) })
  ] });
};

// src/screens/past-list.tsx
var PastState = ({ entry }) => {
  if (entry.kind === "directory") return null;
  if (!entry.kept) return /* @__PURE__ */ a(Mark, { state: "warn", children: t.past.isNotKept });
  if (entry.state === "foreign") return /* @__PURE__ */ a(Mark, { state: "warn", children: t.isForeign });
  return entry.was_open ? /* @__PURE__ */ a(Mark, { state: "warn", children: t.past.wasOpen }) : /* @__PURE__ */ a(Mark, { state: "none", children: t.past.isKept });
};
var PastList = ({ bucket, folder, query, picked, linkTo: linkTo3 }) => {
  const view = useView(bucket, folder);
  const { filter } = view;
  const load4 = (from, count) => ask(`${view.url}&skip=${from}&n=${count}&${query}`);
  const needs = [view.url, query];
  const { data, failure, reload } = useData(() => load4(0, PAGE), needs, false);
  const isAbsent = failure?.kind === "file-missing";
  const total = data?.total ?? 0;
  const row = (entry) => {
    const path2 = pathOf(entry);
    return /* @__PURE__ */ a("tr", { "aria-current": path2 === picked ? "true" : void 0, children: [
      /* @__PURE__ */ a(Cells, { entry, href: linkTo3(entry), time: entry.modified }),
      /* @__PURE__ */ a("td", { children: /* @__PURE__ */ a(PastState, { entry }) })
    ] }, path2);
  };
  return /* @__PURE__ */ a("section", { class: "drop", "aria-label": t.files0, children: [
    (total > 0 || filter) && /* @__PURE__ */ a("div", { class: "tools", children: /* @__PURE__ */ a(Filter, { view }) }),
    /* @__PURE__ */ a(
      Unlisted,
      {
        bucket,
        failure: isAbsent ? new Failure("not-there", failure.message) : failure,
        again: reload
      }
    ),
    total > 0 && /* @__PURE__ */ a("table", { class: "files", onKeyDown: arrows, children: [
      /* @__PURE__ */ a(Columns, { view }),
      /* @__PURE__ */ a(
        Rows,
        {
          total,
          first: data?.entries ?? [],
          needs,
          isLive: false,
          load: async (from, count) => (await load4(from, count)).entries,
          columns: 4,
          row
        }
      )
    ] }),
    data && total === 0 && /* @__PURE__ */ a("p", { class: "empty", children: filter ? t.noMatch : t.past.wasEmpty }),
    total > 0 && /* @__PURE__ */ a("p", { class: "sum", children: /* @__PURE__ */ a("small", { children: t.entries(total, number(total)) }) })
  ] });
};

// src/screens/deleted.tsx
var Deleted = ({ bucket, folder, picked }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a(Crumbs, { bucket, folder, title: t.past.deletedFiles }) }),
  /* @__PURE__ */ a("p", { children: t.past.deletedText }),
  /* @__PURE__ */ a("div", { class: picked ? "split picked" : "split", children: [
    /* @__PURE__ */ a(DeletedList, { bucket, folder, picked }),
    picked && /* @__PURE__ */ a(Panel, { path: picked, back: link("deleted", bucket, folder), children: /* @__PURE__ */ a(History, { bucket, path: picked }) }, picked)
  ] })
] });
var DeletedList = ({ bucket, folder, picked }) => {
  const view = useView(bucket, folder, { sort: "modified", reverse: true });
  const part = (from, count) => ask(`${view.url}&skip=${from}&n=${count}&deleted=true&recursive=true`);
  const load4 = async (from, count) => (await part(from, count)).entries;
  const needs = [view.url, wanted.value === null];
  const { data, failure, reload } = useData(() => part(0, PAGE), needs, false);
  const selection = useSelection(`${folder}?${view.filter}?${data?.total}`, load4);
  const mayRestore = canRestore(useFolder(bucket).folder);
  const total = data?.total ?? 0;
  const restore2 = (paths, group = "") => {
    const next = link("deleted", bucket, folder);
    wanted.value = { bucket, path: folder, at: "", time: "", isFolder: true, next, deleted: paths, group };
  };
  const ticked = [...selection.paths.keys()];
  const isAll = !view.filter && [0, total].includes(ticked.length);
  return /* @__PURE__ */ a("section", { class: "drop", "aria-label": t.files0, children: [
    data?.groups && !view.filter && /* @__PURE__ */ a(Groups, { groups: data.groups, restore: mayRestore ? (id) => restore2([], id) : null }),
    /* @__PURE__ */ a("div", { class: "tools row", hidden: total === 0 && !view.filter, children: [
      /* @__PURE__ */ a(Filter, { view }),
      mayRestore && (isAll || ticked.length > 0) && /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => restore2(isAll ? [] : ticked), children: isAll ? t.past.restoreAll : t.past.restoreSelected(number(ticked.length)) })
    ] }),
    /* @__PURE__ */ a(Unlisted, { bucket, failure, again: reload }),
    data && total > 0 && /* @__PURE__ */ a(Table2, { ...{ bucket, folder, picked, view, data, selection, needs, load: load4 } }),
    data && total === 0 && /* @__PURE__ */ a("p", { class: "empty", children: view.filter ? t.noMatch : t.past.noneDeleted }),
    /* @__PURE__ */ a("p", { class: "sum", children: /* @__PURE__ */ a("small", { children: [
      total > 0 && `${t.entries(total, number(total))}. `,
      !!data?.temporary && t.past.temporaryLeftOut(data.temporary)
    ] }) })
  ] });
};
var GROUPS = 5;
var Groups = ({ groups, restore: restore2 }) => {
  const [shown2, setShown] = s(GROUPS);
  const item = ({ id, time, by, files, names }) => /* @__PURE__ */ a("li", { children: [
    /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a("b", { children: t.past.deletedGroup(files) }),
      " ",
      [time ? local(time) : t.past.outside, safe(namesOf(by, t.who))].filter(Boolean).join(" · "),
      /* @__PURE__ */ a("small", { children: `${names.map(safe).join(", ")}${files > names.length ? ", …" : ""}` })
    ] }),
    restore2 && /* @__PURE__ */ a("button", { type: "button", onClick: () => restore2(id), children: t.past.restoreGroup(files) })
  ] }, id);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("ul", { class: "deletions", "aria-label": t.past.deletions, children: groups.slice(0, shown2).map(item) }),
    groups.length > shown2 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setShown(shown2 + GROUPS), children: t.past.earlierDeletions }) })
  ] });
};
var State = ({ entry }) => {
  const text2 = entry.name_in_use ? t.past.nameInUse : entry.missing ? t.past.outside : entry.in_trash && t.past.inTrash;
  return text2 && entry.kept ? /* @__PURE__ */ a(Mark, { state: "none", children: text2 }) : /* @__PURE__ */ a(PastState, { entry });
};
var Table2 = ({ bucket, folder, picked, view, data, selection, needs, load: load4 }) => {
  const { failure, run } = useWork();
  const depth = folder ? folder.split("/").length : 0;
  const { size: size2 } = selection.paths;
  const row = (entry, at) => {
    const path2 = pathOf(entry);
    const name = safe(decode(path2.split("/").slice(depth).join("/") || path2));
    const href = link("deleted-below", bucket, String(depth), path2);
    return /* @__PURE__ */ a("tr", { "aria-current": path2 === picked ? "true" : void 0, children: [
      /* @__PURE__ */ a("td", { class: "pick", children: /* @__PURE__ */ a(
        "input",
        {
          type: "checkbox",
          "aria-label": words.list.tick(name),
          checked: selection.paths.has(path2),
          onClick: ({ shiftKey }) => run(() => selection.toggle(entry, at, shiftKey))
        }
      ) }),
      /* @__PURE__ */ a(Cells, { entry, name, href, time: entry.deleted ?? entry.modified }),
      /* @__PURE__ */ a("td", { children: /* @__PURE__ */ a(State, { entry }) })
    ] }, `${path2} ${entry.txid}`);
  };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("table", { class: "files", onKeyDown: arrows, children: [
      /* @__PURE__ */ a(Columns, { view, timeLabel: t.past.deleted, children: /* @__PURE__ */ a(
        "input",
        {
          type: "checkbox",
          "aria-label": words.list.tickAll,
          checked: size2 > 0,
          indeterminate: size2 > 0 && size2 < data.total,
          onClick: () => size2 > 0 ? selection.keepOnly([]) : run(() => selection.tickAll(data.total, data.entries))
        }
      ) }),
      /* @__PURE__ */ a(Rows, { total: data.total, first: data.entries, needs, isLive: false, load: load4, columns: 5, row })
    ] })
  ] });
};

// src/screens/findings.tsx
var STATES2 = {
  damaged: ["bad", t.isDamaged],
  removed: ["bad", t.isMissing],
  changed: ["warn", t.isForeign],
  new: ["warn", t.isNew]
};
var MOST4 = 1e3;
var ORDER = ["removed", "changed", "new"];
var accept = async (bucket, changes) => {
  const left = [];
  const removed = changes.filter(({ change }) => change === "removed").toReversed();
  const paths = [...removed, ...changes.filter(({ change }) => change !== "removed")].toSorted(
    (a2, b) => ORDER.indexOf(a2.change) - ORDER.indexOf(b.change)
  );
  for (let from = 0; from < paths.length; from += MOST4) {
    const reply = await post(`/v1/buckets/${bucket}/accept`, { paths: paths.slice(from, from + MOST4) });
    left.push(...reply.left.map(({ problem: problem2 }) => safe(problem2)));
  }
  if (left.length > 0) throw new Failure("not-accepted", left.join("; "));
};
var load3 = async (bucket) => {
  const found = await ask(`/v1/buckets/${bucket}/findings`);
  return { ...found, ...await ask(`/v1/buckets/${bucket}/changes`) };
};
var Findings2 = ({ bucket }) => {
  const { data, failure, reload } = useData(() => load3(bucket), [bucket]);
  const { busy, failure: undone, run } = useWork();
  useProgress(!!data?.checking, reload);
  const act = (work2) => run(() => work2().finally(reload));
  const [saved, setSaved] = s([]);
  const repairAll = (some) => act(async () => {
    const failures = [];
    setSaved([]);
    for (const one of some) {
      await repair(bucket, pathOf(one)).then(
        (place) => setSaved((old) => [.../* @__PURE__ */ new Set([...old, place])]),
        (error) => failures.push(error)
      );
    }
    if (failures.length > 0) throw failures[0];
  });
  const changes = data?.changes ?? [];
  const damaged = changes.filter((one) => one.change === "damaged");
  const edits = changes.filter((one) => one.change !== "damaged");
  const checked = data?.checked;
  const unnamed = checked ? checked.damaged + checked.missing + checked.foreign - changes.length : 0;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Crumbs, { bucket, folder: "", title: t.findings }),
      /* @__PURE__ */ a(
        "button",
        {
          type: "button",
          disabled: busy || !!data?.checking,
          onClick: () => act(() => post(`/v1/buckets/${bucket}/verify`)),
          children: t.checkNow
        }
      )
    ] }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? undone, again: reload, isOpen: !!undone }),
    data && /* @__PURE__ */ a(Summary, { found: data, isClean: changes.length === 0 && unnamed <= 0 }),
    unnamed > 0 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.unnamedFindings(number(unnamed)) }) }),
    damaged.length > 0 && /* @__PURE__ */ a("p", { children: t.whatToDo }),
    damaged.length > 1 && /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: () => repairAll(damaged), children: t.restore.repairAll }),
    saved.map((place) => /* @__PURE__ */ a("p", { role: "status", children: /* @__PURE__ */ a(Saved, { place }) }, place)),
    /* @__PURE__ */ a(List, { bucket, changes: damaged, busy, act, repairAll }),
    edits.length > 0 && /* @__PURE__ */ a(AcceptAll, { edits, busy, agree: (seen) => act(() => accept(bucket, seen)) }),
    /* @__PURE__ */ a(List, { bucket, changes: edits, busy, act, repairAll })
  ] });
};
var Summary = ({ found: { checked, checking }, isClean }) => /* @__PURE__ */ a("p", { children: checking ? /* @__PURE__ */ a(Mark, { state: "busy", children: t.checking(t.files(checking.files, number(checking.files))) }) : checked ? /* @__PURE__ */ a($, { children: [
  t.checkedEntries(t.entries(checked.files, number(checked.files))),
  " ",
  /* @__PURE__ */ a(Time, { of: checked.time }),
  isClean && /* @__PURE__ */ a($, { children: [
    ". ",
    t.nothingOpen
  ] })
] }) : /* @__PURE__ */ a(Mark, { state: "none", children: t.neverChecked }) });
var AcceptAll = ({ edits, busy, agree }) => {
  const [asked, setAsked] = s(null);
  const count = (change) => number((asked ?? edits).filter((one) => one.change === change).length);
  const sum = t.changesSum(count("changed"), count("new"), count("removed"));
  const close3 = () => setAsked(null);
  return /* @__PURE__ */ a("section", { class: "card", "aria-label": t.changesAreMine, children: [
    /* @__PURE__ */ a("p", { children: sum }),
    /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: () => setAsked(edits), children: t.changesAreMine }),
    asked && /* @__PURE__ */ a(Dialog, { title: t.changesAreMine, close: close3, children: [
      /* @__PURE__ */ a("p", { children: sum }),
      /* @__PURE__ */ a("p", { children: t.acceptText }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a(
          "button",
          {
            type: "button",
            class: "main",
            onClick: () => {
              close3();
              agree(asked);
            },
            children: t.signThem
          }
        ),
        /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
      ] })
    ] })
  ] });
};
var List = ({ bucket, changes, busy, act, repairAll }) => /* @__PURE__ */ a("ul", { class: "results", children: [
  changes.slice(0, MOST4).map((one) => {
    const [state, text2] = STATES2[one.change];
    const path2 = pathOf(one);
    const isRemoved = one.change === "removed";
    return /* @__PURE__ */ a("li", { class: "finding", children: [
      /* @__PURE__ */ a("span", { children: [
        /* @__PURE__ */ a(Mark, { state, children: text2 }),
        " ",
        isRemoved ? safe(one.path ?? "") : /* @__PURE__ */ a("a", { href: link("file", bucket, path2), children: safe(one.path ?? "") })
      ] }),
      (isRemoved || one.change === "damaged") && /* @__PURE__ */ a("button", { type: "button", class: "plain", disabled: busy, onClick: () => repairAll([one]), children: t.restore.repair }),
      /* @__PURE__ */ a("button", { type: "button", class: "plain", disabled: busy, onClick: () => act(() => accept(bucket, [one])), children: isRemoved ? t.signGone : t.signIt }),
      /* @__PURE__ */ a(
        "button",
        {
          type: "button",
          class: "plain",
          disabled: busy,
          onClick: () => act(() => post(`/v1/buckets/${bucket}/verify/${path2}`)),
          children: t.checkAgain
        }
      )
    ] }, path2);
  }),
  changes.length > MOST4 && /* @__PURE__ */ a("li", { children: t.andMore(number(changes.length - MOST4)) })
] });

// src/screens/ledger.tsx
var Ledger = ({ kind, id }) => {
  if (kind === "block") return /* @__PURE__ */ a(OneBlock, { id }, id);
  if (kind === "transaction") return /* @__PURE__ */ a(OneTransaction, { id }, id);
  return /* @__PURE__ */ a(Newest, {});
};
var newest = async (from, count) => {
  const { ledger } = await ask("/v1/status");
  return all(`/v1/log?before=${ledger.transactions - from}&n=${count}`);
};
var Newest = () => {
  const { data, failure, reload } = useData(() => ask("/v1/heads?n=12"), []);
  const { data: status } = useData(() => ask("/v1/status"), []);
  const total = status?.ledger.transactions ?? 0;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Title, { children: t.screens.ledger }),
      /* @__PURE__ */ a(CheckAll, {})
    ] }),
    /* @__PURE__ */ a("p", { children: t.ledgerExplained }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    /* @__PURE__ */ a("ol", { class: "blocks", "aria-label": t.newestBlocks, children: data?.blocks.map((block) => /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a("a", { href: link("ledger", "block", String(block.height)), children: [
      /* @__PURE__ */ a("b", { children: t.block(number(block.height)) }),
      /* @__PURE__ */ a("span", { children: t.entries(block.count, number(block.count)) }),
      /* @__PURE__ */ a(Time, { of: block.time })
    ] }) }, block.height)) }),
    /* @__PURE__ */ a("p", { children: [
      t.inAll(number(total)),
      " ",
      status && status.ledger.pending > 0 && t.waiting(number(status.ledger.pending))
    ] }),
    /* @__PURE__ */ a("table", { class: "log", onKeyDown: arrows, children: [
      /* @__PURE__ */ a("thead", { children: /* @__PURE__ */ a("tr", { children: [
        /* @__PURE__ */ a("th", { scope: "col", children: t.what }),
        /* @__PURE__ */ a("th", { scope: "col", class: "wide", children: t.when })
      ] }) }),
      /* @__PURE__ */ a(
        Rows,
        {
          total,
          needs: [],
          columns: 2,
          load: newest,
          row: (line2) => line2.op !== "who" && line2.op !== "snapshot" && /* @__PURE__ */ a(LogRow, { line: line2 }, line2.txid)
        }
      )
    ] })
  ] });
};
var LogRow = ({ line: line2 }) => /* @__PURE__ */ a("tr", { children: [
  /* @__PURE__ */ a("td", { children: /* @__PURE__ */ a(Sentence, { line: line2 }) }),
  /* @__PURE__ */ a("td", { class: "wide", children: /* @__PURE__ */ a("a", { href: link("ledger", "transaction", line2.txid), children: /* @__PURE__ */ a(Time, { of: line2.time }) }) })
] });
var CheckAll = () => {
  const [at, setAt] = s(null);
  const [result, setResult] = s(null);
  const { busy, failure, run } = useWork();
  const check = () => run(async () => {
    setResult(null);
    for await (const line2 of lines("/v1/integrity?progress=true")) {
      if (line2.progress) setAt(line2.progress);
      else setResult(line2);
    }
    setAt(null);
  });
  const text2 = at ? t.checkedSoFar(number(at.done), number(at.total)) : "";
  return /* @__PURE__ */ a("div", { class: "check", children: [
    /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: check, children: t.checkLedger }),
    /* @__PURE__ */ a(Said, { text: text2, done: !busy }),
    at && /* @__PURE__ */ a("progress", { max: at.total || 1, value: at.done, "aria-label": t.checkLedger }),
    /* @__PURE__ */ a("p", { role: "status", children: [
      result?.ok && /* @__PURE__ */ a(Mark, { state: "ok", children: t.ledgerFine(number(result.transactions)) }),
      result && !result.ok && /* @__PURE__ */ a(Mark, { state: "bad", children: t.ledgerDamaged(result.problems.length) })
    ] }),
    result?.problems.slice(0, 20).map((problem2) => /* @__PURE__ */ a("p", { children: safe(problem2.problem) }, problem2.problem)),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};
var OneBlock = ({ id }) => {
  const { data, failure } = useData(() => ask(`/v1/blocks/${id}`), [id]);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a("nav", { "aria-label": t.path, class: "crumbs", children: [
      /* @__PURE__ */ a("a", { href: link("ledger"), children: t.screens.ledger }),
      /* @__PURE__ */ a(Title, { children: t.block(id) })
    ] }) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    data && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { children: [
        /* @__PURE__ */ a(Moment, { of: data.time }),
        ", ",
        t.signedBy(data.sealer)
      ] }),
      /* @__PURE__ */ a("ol", { class: "line", children: data.transactions.map((line2) => /* @__PURE__ */ a("li", { children: [
        /* @__PURE__ */ a(Sentence, { line: line2 }),
        " ",
        /* @__PURE__ */ a("a", { href: link("ledger", "transaction", line2.txid), children: t.details })
      ] }, line2.txid)) }),
      /* @__PURE__ */ a("details", { children: [
        /* @__PURE__ */ a("summary", { children: t.fields }),
        /* @__PURE__ */ a("dl", { children: Object.entries(data).filter(([, value]) => typeof value !== "object").map(([name, value]) => /* @__PURE__ */ a("div", { children: [
          /* @__PURE__ */ a("dt", { children: name }),
          /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: safe(String(value)) }) })
        ] }, name)) })
      ] })
    ] })
  ] });
};
var detailsOf = async (id) => {
  const details = await ask(`/v1/transactions/${id}`);
  const { index, txid } = details.line;
  const [entry] = typeof index === "number" ? await all(`/v1/log?before=${index + 1}&n=1`) : [];
  return entry?.txid === txid ? { ...details, line: { ...details.line, ...entry } } : details;
};
var OneTransaction = ({ id }) => {
  const { data, failure } = useData(() => detailsOf(id), [id]);
  const line2 = data?.line;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a("nav", { "aria-label": t.path, class: "crumbs", children: [
      /* @__PURE__ */ a("a", { href: link("ledger"), children: t.screens.ledger }),
      /* @__PURE__ */ a(Title, { children: t.transaction(short(id)) })
    ] }) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    line2 && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { class: "sentence", children: /* @__PURE__ */ a(Sentence, { line: line2 }) }),
      /* @__PURE__ */ a("p", { children: [
        /* @__PURE__ */ a(Moment, { of: line2.time }),
        ", ",
        /* @__PURE__ */ a(Standing, { line: line2 })
      ] }),
      /* @__PURE__ */ a("details", { children: [
        /* @__PURE__ */ a("summary", { children: t.fields }),
        /* @__PURE__ */ a("dl", { children: Object.entries(line2).filter(([, value]) => value !== null && typeof value !== "object").map(([name, value]) => /* @__PURE__ */ a("div", { children: [
          /* @__PURE__ */ a("dt", { children: name }),
          /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: safe(String(value)) }) })
        ] }, name)) })
      ] }),
      /* @__PURE__ */ a("details", { children: [
        /* @__PURE__ */ a("summary", { children: t.rawBytes }),
        /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("code", { children: data.bytes }) })
      ] }),
      line2.block !== null && /* @__PURE__ */ a(Forget, { line: line2 })
    ] })
  ] });
};
var erasedOf = (line2) => {
  if (!may("owner")) return null;
  if (line2.op === "note") return t.notes.eraseText;
  if (line2.op === "who") return t.notes.eraseNamesText;
  return line2.path ? t.eraseText : null;
};
var Forget = ({ line: line2 }) => {
  const [isAsked, setIsAsked] = s(false);
  const { busy, failure, run } = useWork();
  const url = `/v1/transactions/${line2.txid}/forget`;
  const look = () => run(async () => {
    await post(`${url}?dry_run=true`);
    setIsAsked(true);
  });
  const erase = () => run(async () => {
    await post(url);
    setIsAsked(false);
  });
  const erased = erasedOf(line2);
  if (!erased) return null;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: look, children: t.erase }),
    !isAsked && /* @__PURE__ */ a(Trouble, { failure }),
    isAsked && /* @__PURE__ */ a(Dialog, { title: t.erase, close: () => setIsAsked(false), children: [
      /* @__PURE__ */ a("p", { children: erased }),
      /* @__PURE__ */ a(Trouble, { failure }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: erase, children: t.eraseNow }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setIsAsked(false), children: t.cancel })
      ] })
    ] })
  ] });
};

// src/screens/past.tsx
var Past = ({ bucket, at, path: path2, isFile }) => {
  const folder = isFile ? parent(path2) : path2;
  const [read, setRead] = s(0);
  const { data: moment, failure, reload } = useData(() => momentOf(bucket, at, setRead), [bucket, at], false);
  const mayRestore = canRestore(useFolder(bucket).folder);
  const asked = /^\d{4}-\d\d-\d\dT/.test(at) && !Number.isNaN(Date.parse(at)) ? at : void 0;
  const time = asked ?? moment?.time;
  const now2 = link("folders", bucket, folder);
  const bringAllBack = () => {
    if (!moment) return;
    const when = moment.has_existed && (!asked || moment.clock_jump) ? moment.at : moment.time;
    wanted.value = { bucket, path: folder, at: when, time: moment.time, isFolder: true, next: now2 };
  };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a(Crumbs, { bucket, folder, linkTo: (above2) => pastLink(bucket, at, above2) }) }),
    /* @__PURE__ */ a("section", { class: "banner", "aria-label": t.past.asItWas, children: [
      moment && /* @__PURE__ */ a(YouSee, { time: time ?? moment.time, moment }),
      !moment && !failure && /* @__PURE__ */ a(Mark, { state: "busy", children: read > 0 ? t.past.reading(number(read)) : t.loading }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        moment && mayRestore && /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: bringAllBack, children: t.past.bringAllBack }),
        /* @__PURE__ */ a("a", { class: "button", href: now2, children: t.past.backToNow }),
        /* @__PURE__ */ a(AsItWas, { bucket, folder, label: t.past.otherTime, ...time ? { time } : {} }),
        moment && /* @__PURE__ */ a(MoreOfFolder, { bucket, path: folder, moment })
      ] })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload, isOpen: failure?.kind === "before-folder" }),
    moment && /* @__PURE__ */ a("div", { class: isFile ? "split picked" : "split", children: [
      /* @__PURE__ */ a(
        PastList,
        {
          bucket,
          folder,
          query: atQuery(moment.at),
          picked: isFile ? path2 : null,
          linkTo: (entry) => pastLink(bucket, at, pathOf(entry), entry.kind !== "directory")
        }
      ),
      isFile && /* @__PURE__ */ a(Panel, { path: path2, back: pastLink(bucket, at, folder), children: /* @__PURE__ */ a(PastFile, { bucket, path: path2, moment, mayRestore }) }, path2)
    ] })
  ] });
};
var YouSee = ({ time, moment }) => /* @__PURE__ */ a("p", { children: [
  /* @__PURE__ */ a("b", { children: t.past.youSee(minute(time)) }),
  " ",
  /* @__PURE__ */ a("small", { children: t.past.lastChange(local(moment.time)) })
] });
var remarkOn = (entry) => {
  if (entry.target) return t.past.linkTo(safe(entry.target));
  if (!entry.blake3) return t.past.sizeOnly;
  if (!entry.kept) return t.past.notKeptText;
  return entry.state === "foreign" ? t.past.foreignText : null;
};
var PastFile = ({ bucket, path: path2, moment, mayRestore }) => {
  const { at } = moment;
  const url = `${routeOf(bucket, "entries", path2)}?n=1&${atQuery(at)}`;
  const { data, failure } = useData(() => ask(url), [url], false);
  const [proves, setProves] = s(false);
  const entry = data?.entries[0];
  if (!entry) return /* @__PURE__ */ a(Trouble, { failure });
  const hasContent = !!entry.blake3 && entry.kept;
  const remark = remarkOn(entry);
  const past = { at, txid: entry.txid, hasState: !moment.is_within_block && !moment.is_pending && !entry.was_open };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { children: [
      size(entry.size),
      ", ",
      /* @__PURE__ */ a(PastState, { entry })
    ] }),
    entry.was_open && entry.blake3 && /* @__PURE__ */ a("p", { children: t.past.wasOpenText }),
    remark && /* @__PURE__ */ a("p", { children: remark }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      entry.blake3 && /* @__PURE__ */ a("button", { type: "button", onClick: () => setProves(true), children: t.makeProof }),
      hasContent && /* @__PURE__ */ a(DownloadVersion, { bucket, path: path2, at }),
      mayRestore && entry.kept && /* @__PURE__ */ a("button", { type: "button", onClick: () => bringBack({ bucket, path: path2 }, at, moment.time), children: t.past.bringBack })
    ] }),
    hasContent && /* @__PURE__ */ a(Preview, { bucket, path: path2, bytes: entry.size, blake3: entry.blake3 ?? null, at }),
    proves && /* @__PURE__ */ a(MakeProof, { bucket, path: path2, past, close: () => setProves(false) })
  ] });
};

// src/screens/restore-plan.tsx
var MOST_NAMES = 50;
var MOST_LINES = 5e3;
var Names = ({ names, more }) => (
  // It scrolls, so the keyboard must reach it.
  /* @__PURE__ */ a("ul", { class: "names", tabIndex: 0, children: [
    names.slice(0, MOST_NAMES).map((name) => /* @__PURE__ */ a("li", { children: safe(name) }, name)),
    (more || names.length > MOST_NAMES) && /* @__PURE__ */ a("li", { children: more ? t.restore.andOthers : t.andMore(number(names.length - MOST_NAMES)) })
  ] })
);
var aimOf = ({ time, undoes, deleted, by }, name) => {
  if (deleted) return t.restore.deletedAim;
  if (time === null) return t.restore.undoAim(name);
  if (by?.length) return care.remedies.undoAim(name, safe(by.join(", ")), local(time));
  return undoes ? t.restore.undoFromAim(name, local(time)) : t.restore.aim(name, local(time));
};
var Aim = ({ what, name }) => /* @__PURE__ */ a("p", { children: [
  aimOf(what, name),
  " ",
  !what.isFolder && what.time !== null && /* @__PURE__ */ a(Replaced, { what })
] });
var Replaced = ({ what: { bucket, path: path2 } }) => {
  const { data, failure } = useData(() => ask(`${routeOf(bucket, "entries", path2)}?n=1`), [bucket, path2]);
  const entry = data?.entries.find((one) => one.path === decode(path2));
  if (failure?.kind === "file-missing") return /* @__PURE__ */ a($, { children: t.restore.replacesNothing });
  return /* @__PURE__ */ a($, { children: entry && t.restore.replaces(size(entry.size), local(entry.modified)) });
};
var changesSince = async ({ bucket, path: path2, at }) => {
  const changes = { older: [], newer: [], isCut: false };
  const reading = new AbortController();
  const url = `${routeOf(bucket, "diff", path2)}?from=${encodeURIComponent(at)}`;
  for await (const line2 of lines(url, { signal: reading.signal })) {
    const slash = (line2.before ?? line2.after)?.kind === "directory" ? "/" : "";
    if (line2.change !== "added") changes.older.push(`${line2.from ?? line2.path}${slash}`);
    if (line2.change === "added" || line2.change === "moved") changes.newer.push(`${line2.path}${slash}`);
    changes.isCut = changes.older.length + changes.newer.length >= MOST_LINES;
    if (changes.isCut) break;
  }
  reading.abort();
  return changes;
};
var ChangesSince = ({ what }) => {
  const { data } = useData(() => changesSince(what), [what], false);
  const list5 = (title, names = null) => !!names?.length && /* @__PURE__ */ a("details", { open: names.length <= 5, children: [
    /* @__PURE__ */ a("summary", { children: title }),
    /* @__PURE__ */ a(Names, { names, more: !!data?.isCut })
  ] });
  if (what.by?.length) return /* @__PURE__ */ a($, { children: list5(care.remedies.allSince, data && [.../* @__PURE__ */ new Set([...data.older, ...data.newer])]) });
  return /* @__PURE__ */ a($, { children: [
    list5(t.restore.whatReturns, data?.older),
    list5(t.restore.whatIsNewer, data?.newer)
  ] });
};
var reasonOf = ({ kind }) => kind in t.restore.why ? kind : "other";
var Skipped = ({ skipped }) => {
  if (skipped.length === 0) return null;
  return /* @__PURE__ */ a("div", { class: "trouble", children: [
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.restore.cannot(skipped.length) }) }),
    Object.entries(t.restore.why).map(([reason, text2]) => {
      const own3 = skipped.filter((one) => reasonOf(one) === reason);
      const names = own3.map(({ path: path2, problem: problem2 }) => reason === "other" ? `${path2}: ${problem2}` : path2 ?? "");
      return own3.length > 0 && /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("p", { children: text2 }),
        /* @__PURE__ */ a(Names, { names })
      ] }, reason);
    })
  ] });
};
var Plan = ({ what, plan, agree, again, close: close3 }) => {
  const [givesUp, setGivesUp] = s(false);
  const { restored, removed, folders, skipped, lost } = plan;
  const hasWork = restored + removed + folders > 0;
  const label = what.time === null || what.undoes ? t.restore.undo : t.restore.goOn;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { role: "status", children: /* @__PURE__ */ a("b", { children: [
      what.isFolder && restored > 0 && `${t.restore.returning(restored)} `,
      removed > 0 && `${t.restore.removing(removed)} `,
      folders > 0 && t.restore.folders(folders),
      !hasWork && skipped.length === 0 && t.restore.nothingToDo
    ] }) }),
    /* @__PURE__ */ a(Warnings, { of: plan.warning_list }),
    what.isFolder && !what.deleted && what.time !== null && /* @__PURE__ */ a(ChangesSince, { what }),
    /* @__PURE__ */ a(Skipped, { skipped }),
    lost > 0 && /* @__PURE__ */ a("div", { class: "trouble", children: [
      /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.restore.lost(lost) }) }),
      /* @__PURE__ */ a(Names, { names: plan.lost_paths?.map(({ path: path2 }) => path2 ?? "") ?? [] }),
      /* @__PURE__ */ a("p", { children: t.restore.lostText }),
      /* @__PURE__ */ a(Tick, { label: t.restore.giveUp, is: givesUp, set: setGivesUp })
    ] }),
    hasWork && lost + plan.not_undone === 0 && /* @__PURE__ */ a("p", { children: t.restore.canUndo }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      hasWork && /* @__PURE__ */ a(
        "button",
        {
          type: "button",
          class: lost > 0 ? "danger" : "main",
          disabled: lost > 0 && !givesUp,
          onClick: () => agree(plan.plan_id ?? ""),
          children: skipped.length > 0 ? t.restore.goOnWithRest : label
        }
      ),
      skipped.length + lost > 0 && /* @__PURE__ */ a("button", { type: "button", onClick: again, children: t.checkAgain }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] });
};

// src/screens/restore.tsx
var explained = (error, request2, awaitsStart) => {
  if (request2.aborted) return new Failure("interrupted", "it was stopped");
  const failure = notice(error);
  return awaitsStart && failure.kind === "busy" ? new Failure("other-plan", failure.message) : failure;
};
var queryOf = ({ at, time, deleted, group, undoes, by = [] }, removes) => {
  if (deleted) return group ? `deleted=true&group=${group}` : "deleted=true";
  if (time === null) return `undo=${at}`;
  const accounts = by.length > 0 ? `&by=${encodeURIComponent(by.join(","))}` : "";
  return `${atQuery(at)}${accounts}&delete=${removes}&skip_temporary=${!!undoes}&follow=${!!undoes}`;
};
var useRun = (what) => {
  const { bucket, path: path2, deleted } = what;
  const [run, setRun] = s({ isDry: true });
  const current = _(null);
  const stop = () => current.current?.abort();
  y(() => stop, []);
  const start2 = (isDry, removes, planId = "") => {
    stop();
    const own3 = new AbortController();
    current.current = own3;
    const add3 = (news) => {
      if (current.current === own3) setRun((old) => ({ ...old, ...news }));
    };
    setRun({ isDry });
    const query = `${queryOf(what, removes)}&force=true&${isDry ? "dry_run=true" : `plan_id=${planId}`}`;
    let awaitsStart = !isDry;
    work(
      `${routeOf(bucket, "restore", path2)}?${query}`,
      {
        method: "POST",
        showsWarnings: true,
        signal: own3.signal,
        ...deleted && { json: { paths: deleted.map(named) } }
      },
      ({ progress, plan }) => {
        if (plan) awaitsStart = false;
        add3(plan ? { progress, plan } : { progress });
      }
    ).then(
      (result) => add3({ result }),
      (error) => add3({ failure: explained(error, own3.signal, awaitsStart) })
    );
  };
  return { run, start: start2, stop };
};
var Restore = () => wanted.value && /* @__PURE__ */ a(Question2, { what: wanted.value }, JSON.stringify(wanted.value));
var Question2 = ({ what }) => {
  const isUndo = what.time === null;
  const { run, start: start2, stop } = useRun(what);
  const [removes, setRemoves] = s(isUndo || what.undoes === "all");
  const [hasChanged, setChanged] = s(isUndo);
  y(() => start2(true, removes), [removes]);
  y(() => setChanged((old) => old || !!run.plan), [run.plan]);
  const name = what.path ? safe(decode(last(what.path))) : labelOf(what.bucket);
  const isOver = !!(run.result ?? run.failure);
  const isWorking = !run.isDry && !isOver;
  const close3 = () => {
    wanted.value = null;
    if (hasChanged) location.hash = what.next;
  };
  const again = () => start2(true, removes);
  const title = isUndo || what.undoes ? t.restore.undoTitle(name) : t.restore.title(name);
  const mayRemove = run.isDry && what.isFolder && !isUndo && !what.deleted;
  return /* @__PURE__ */ a(Dialog, { title, close: isWorking ? stop : close3, children: [
    run.isDry && /* @__PURE__ */ a(Aim, { what, name }),
    mayRemove && /* @__PURE__ */ a(Tick, { label: t.restore.removeNewer, is: removes, set: setRemoves }),
    !isOver && /* @__PURE__ */ a(Working2, { run }),
    run.failure && run.plan && /* @__PURE__ */ a("p", { role: "alert", children: t.restore.interrupted }),
    /* @__PURE__ */ a(Trouble, { failure: run.failure ?? null, again, isOpen: run.failure?.kind !== "interrupted" }),
    run.isDry && run.result ? /* @__PURE__ */ a(Plan, { what, plan: run.result, agree: (id) => start2(false, removes, id), again, close: close3 }) : /* @__PURE__ */ a($, { children: [
      run.result && /* @__PURE__ */ a(Outcome2, { result: run.result, name, what }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        isOver && !isUndo && /* @__PURE__ */ a(Undo, { what, done: run.result ?? run.plan?.result }),
        /* @__PURE__ */ a("button", { type: "button", onClick: isWorking ? stop : close3, children: isWorking ? t.restore.stop : isOver ? t.restore.finish : t.cancel })
      ] })
    ] })
  ] }, `${run.isDry} ${isWorking}`);
};
var Working2 = ({ run: { progress, plan } }) => {
  const bytes = progress?.bytes ?? 0;
  const text2 = plan ? t.restore.writing(size(bytes), size(plan.bytes)) : t.restore.comparing(progress?.files ?? 0);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Said, { text: text2, done: false }),
    /* @__PURE__ */ a("p", { "aria-hidden": "true", children: /* @__PURE__ */ a(Mark, { state: "busy", children: text2 }) }),
    /* @__PURE__ */ a("progress", { "aria-label": text2, ...plan ? { max: Math.max(plan.bytes, 1), value: bytes } : {} })
  ] });
};
var HARMLESS = /* @__PURE__ */ new Set([
  "former-name",
  "earlier-snapshot",
  "later-access-undone",
  "newest-not-final",
  "undo-inexact"
]);
var Outcome2 = ({ result, name, what }) => {
  const isExact = !what.deleted && !what.by?.length && (result.warning_list ?? []).every(({ code }) => HARMLESS.has(code));
  const success = !isExact ? t.restore.doneNearly : what.time === null || what.undoes ? t.restore.undone : t.restore.done(name);
  return /* @__PURE__ */ a("div", { role: "status", children: [
    /* @__PURE__ */ a("p", { class: "big", children: result.skipped.length > 0 ? /* @__PURE__ */ a(Mark, { state: "bad", children: t.restore.notAll }) : /* @__PURE__ */ a(Mark, { state: "ok", children: success }) }),
    /* @__PURE__ */ a("p", { children: t.restore.counts(result.restored, result.removed) }),
    /* @__PURE__ */ a(Skipped, { skipped: result.skipped }),
    /* @__PURE__ */ a(Warnings, { of: result.warning_list })
  ] });
};
var Undo = ({ what, done }) => {
  if (typeof done?.undo !== "number") return null;
  const path2 = pathOf(done.undo_path);
  const isFolder = what.isFolder || decode(path2) !== decode(what.path);
  const undo = () => {
    wanted.value = { bucket: what.bucket, path: path2, isFolder, at: String(done.undo), time: null, next: what.next };
  };
  return /* @__PURE__ */ a("button", { type: "button", onClick: undo, children: t.restore.undo });
};

// src/screens/search.tsx
var MOST5 = 500;
var isHash = (text2) => /^[0-9a-f]{64}$/i.test(text2);
var blockOf = async (text2) => {
  if (!/^\d{1,15}$/.test(text2) && !isHash(text2)) return null;
  try {
    return (await ask(`/v1/blocks/${text2}`)).height;
  } catch {
    return null;
  }
};
var find = async (text2) => {
  const matches = [];
  try {
    for await (const found of lines(`/v1/search?loose=true&pattern=${encodeURIComponent(text2)}`))
      matches.push(found);
  } catch (error) {
    if (failureOf(error).kind !== "passphrase") throw error;
    return { matches, hasLocked: true };
  }
  return { matches, hasLocked: false };
};
var Search = ({ text: text2, file }) => {
  const { data, failure, reload } = useData(() => find(text2), [text2], false);
  const { data: block } = useData(() => blockOf(text2), [text2], false);
  const isAddress2 = /^1[1-9A-HJ-NP-Za-km-z]{25,40}$/.test(text2);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Title, { children: file ? t.whereRecorded(safe(file)) : t.resultsFor(isHash(text2) ? short(text2) : safe(text2)) }, file),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    typeof block === "number" && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("a", { href: link("ledger", "block", String(block)), children: t.block(block) }) }),
    isHash(text2) && /* @__PURE__ */ a(TokenLink, { sha256: text2.toLowerCase() }),
    isAddress2 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("a", { href: link("wallet", text2), children: t.addressOf(text2) }) }),
    data?.hasLocked && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.lockedNotSearched }) }),
    data?.matches.length === 0 && !data.hasLocked && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "none", children: isHash(text2) ? t.contentUnknown : t.noMatch }) }),
    /* @__PURE__ */ a("ul", { class: "results", children: [
      data?.matches.slice(0, MOST5).map((found) => /* @__PURE__ */ a(Result, { found }, found.txid + pathOf(found))),
      data && data.matches.length > MOST5 && /* @__PURE__ */ a("li", { children: t.andMore(number(data.matches.length - MOST5)) })
    ] })
  ] });
};
var screenOf = ({ current, kind }) => {
  if (kind === "directory") return current ? "folders" : "deleted";
  return current ? "file" : "deleted-file";
};
var Result = ({ found }) => {
  const name = safe(found.path ?? "");
  return /* @__PURE__ */ a("li", { children: [
    /* @__PURE__ */ a(Icon, { name: iconOf(found.kind, name) }),
    found.bucket && found.path ? /* @__PURE__ */ a("a", { href: link(screenOf(found), found.bucket, pathOf(found)), children: name }) : /* @__PURE__ */ a("span", { children: name }),
    " ",
    /* @__PURE__ */ a("small", { children: [
      found.bucket && /* @__PURE__ */ a($, { children: [
        t.inFolder,
        " ",
        labelOf(found.bucket),
        ",",
        " "
      ] }),
      typeof found.size === "number" && /* @__PURE__ */ a($, { children: [
        size(found.size),
        ", "
      ] }),
      found.time && /* @__PURE__ */ a(Time, { of: found.time }),
      found.block !== null && found.block !== void 0 && /* @__PURE__ */ a($, { children: [
        ", ",
        /* @__PURE__ */ a(BlockLink, { block: found.block, to: link("ledger", "transaction", found.txid) })
      ] })
    ] }),
    " ",
    /* @__PURE__ */ a(Mark, { state: "none", children: found.current ? t.isThereNow : t.wasThere })
  ] });
};

// src/screens/call-settings.tsx
var Ring = () => {
  const [permission, setPermission] = s(globalThis.Notification?.permission);
  const change = (isOn) => {
    setRingsHidden(isOn);
    if (isOn) void globalThis.Notification?.requestPermission().then(setPermission);
  };
  if (!isSecureContext) return /* @__PURE__ */ a("p", { children: words2.problems.needsTls });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Tick, { label: words2.settings.ring, is: ringsHidden.value, set: change }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: words2.settings.ringText }) }),
    ringsHidden.value && permission !== "granted" && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words2.settings.noNotifications }) })
  ] });
};
var CallSettings = ({ relay, reload }) => {
  const { busy, failure, run } = useWork();
  const save = (field) => {
    const json = { url: field("url"), secret: field("secret"), always: field("always") !== "" };
    return ask("/v1/relay", { method: "PUT", json }).then(reload);
  };
  const remove3 = () => ask("/v1/relay", { method: "DELETE" }).then(reload);
  const { settings: settings3 } = words2;
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: settings3.title }),
    !isInWindow && /* @__PURE__ */ a(Ring, {}),
    /* @__PURE__ */ a("h3", { children: settings3.relay }),
    !relay && /* @__PURE__ */ a("p", { children: settings3.noRelay }),
    relay?.url && /* @__PURE__ */ a("p", { children: (relay.always ? settings3.usedAlways : settings3.used)(safe(relay.url)) }),
    relay?.problem && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: safe(relay.problem) }) }),
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a(AskButton, { title: relay ? settings3.change : settings3.add, action: t.save, send: save, children: [
        /* @__PURE__ */ a("p", { children: settings3.relayText }),
        /* @__PURE__ */ a("label", { children: [
          settings3.address,
          /* @__PURE__ */ a(
            "input",
            {
              name: "url",
              required: true,
              spellcheck: false,
              placeholder: "turn:example.org:3478",
              defaultValue: relay?.url
            }
          )
        ] }),
        /* @__PURE__ */ a("label", { children: [
          relay ? settings3.newSecret : settings3.secret,
          /* @__PURE__ */ a("input", { name: "secret", type: "password", required: !relay, autocomplete: "off" })
        ] }),
        /* @__PURE__ */ a("label", { class: "tick", children: [
          /* @__PURE__ */ a("input", { name: "always", type: "checkbox", defaultChecked: relay?.always }),
          settings3.always
        ] })
      ] }),
      relay && /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(remove3), children: settings3.remove })
    ] })
  ] });
};

// src/screens/commands.tsx
var COMMANDS = {
  archive: "wizefs create NAME --kind lz",
  mount: "wizefs mount FOLDER PLACE --read-only",
  part: "wizefs proof FOLDER/FILE --range 0-999 -o part.proof",
  sharePart: "wizefs share FOLDER/FILE CONTACT --range 0-999",
  boxes: "wizefs box list",
  copies: "wizefs bucket copies FOLDER 2",
  repair: "wizefs repair FOLDER",
  rebuild: "wizefs stop; wizefs integrity --rebuild",
  exportKey: "wizefs wallet export default -o default.key",
  importKey: "wizefs wallet import NAME default.key",
  stop: "wizefs stop",
  help: "wizefs --help"
};
var Commands = () => /* @__PURE__ */ a("details", { class: "card", children: [
  /* @__PURE__ */ a("summary", { children: t.inTerminal }),
  /* @__PURE__ */ a("p", { children: t.inTerminalText }),
  /* @__PURE__ */ a("dl", { children: Object.entries(COMMANDS).map(([id, text2]) => /* @__PURE__ */ a("div", { children: [
    /* @__PURE__ */ a("dt", { children: t.commands[id] }),
    /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a(Command, { text: text2 }) })
  ] }, id)) })
] });

// src/screens/permissions.tsx
var summaryOf = ({ role = "write", buckets = [], until, account: account2 }) => {
  const words9 = t.people;
  const parts = [words9.roles[role], buckets.map(labelOf).join(", ")];
  if (until) parts.push(`${words9.until}: ${until}`);
  if (account2) parts.push(`${words9.account}: ${account2}`);
  return parts.filter(Boolean).join(" · ");
};
var permissionsIn = (field) => {
  const buckets = field("buckets").split(" ").filter(Boolean);
  if (field("limited") && buckets.length === 0) throw new Failure("usage", t.people.chooseFolder);
  return {
    role: field("role"),
    buckets,
    until: field("until") || null,
    account: field("account").trim() || null
  };
};
var FolderFields = ({ before }) => {
  const { data, failure } = useData(loadBuckets, []);
  const [isLimited, setLimited] = s(before.length > 0);
  const [chosen2, setChosen] = s(before);
  const names = [.../* @__PURE__ */ new Set([...before, ...data?.buckets.map(({ origin }) => origin) ?? []])];
  const toggle = (name) => setChosen(chosen2.includes(name) ? chosen2.filter((one) => one !== name) : [...chosen2, name]);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a("input", { type: "checkbox", name: "limited", checked: isLimited, onChange: () => setLimited(!isLimited) }),
      t.people.onlySome
    ] }),
    isLimited && /* @__PURE__ */ a("fieldset", { children: [
      /* @__PURE__ */ a("legend", { children: t.folders }),
      /* @__PURE__ */ a("input", { type: "hidden", name: "buckets", value: chosen2.join(" ") }),
      /* @__PURE__ */ a(Trouble, { failure }),
      names.map((name) => /* @__PURE__ */ a("label", { class: "tick", children: [
        /* @__PURE__ */ a("input", { type: "checkbox", checked: chosen2.includes(name), onChange: () => toggle(name) }),
        labelOf(name)
      ] }, name))
    ] })
  ] });
};
var PermissionFields = ({ before }) => {
  const [role, setRole] = s(before.role ?? "write");
  const words9 = t.people;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("label", { children: [
      words9.role,
      /* @__PURE__ */ a("select", { name: "role", value: role, onChange: (event) => setRole(event.currentTarget.value), children: Object.entries(words9.roles).map(([value, text2]) => /* @__PURE__ */ a("option", { value, children: text2 }, value)) })
    ] }),
    (role === "read" || role === "write") && /* @__PURE__ */ a(FolderFields, { before: before.buckets ?? [] }),
    /* @__PURE__ */ a("label", { children: [
      words9.until,
      " (optional)",
      /* @__PURE__ */ a("input", { name: "until", type: "date", defaultValue: before.until ?? "" })
    ] }),
    (role === "read" || role === "write") && /* @__PURE__ */ a("label", { children: [
      words9.account,
      " (optional)",
      /* @__PURE__ */ a("input", { name: "account", autocapitalize: "off", defaultValue: before.account ?? "" })
    ] })
  ] });
};

// src/screens/users.tsx
var URL2 = "/v1/users";
var urlOf = (name) => `${URL2}/${encodeURIComponent(name)}`;
var Users = () => {
  const { data, failure, reload } = useData(() => ask(URL2), []);
  const { busy, failure: unsaved, run } = useWork();
  const [isAdding, setIsAdding] = s(false);
  const [added, setAdded] = s(null);
  const record4 = (isWanted) => run(() => ask(URL2, { method: "PUT", json: { record_who: isWanted } }).then(reload));
  const add3 = async (field) => {
    const name = field("name");
    if (data?.users.some((user) => user.name === name)) throw new Failure("user-exists", name);
    setAdded(await ask(urlOf(name), { method: "PUT", json: permissionsIn(field) }));
    reload();
  };
  const words9 = t.people;
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: words9.title }),
    /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a(
        "input",
        {
          type: "checkbox",
          checked: !!data?.record_who,
          disabled: busy || !data,
          onChange: (event) => record4(event.currentTarget.checked)
        }
      ),
      words9.record
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: words9.recordText }) }),
    /* @__PURE__ */ a(Trouble, { failure: unsaved ?? failure }),
    /* @__PURE__ */ a("h3", { children: words9.users }),
    /* @__PURE__ */ a("p", { children: words9.usersText }),
    !!data?.users.length && /* @__PURE__ */ a("ul", { class: "results", children: data.users.map((user) => /* @__PURE__ */ a(One2, { user, reload }, user.name)) }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setIsAdding(true), children: words9.add }) }),
    isAdding && /* @__PURE__ */ a(Ask, { title: words9.add, action: words9.addNow, send: add3, close: () => setIsAdding(false), children: [
      /* @__PURE__ */ a("label", { children: [
        t.name,
        /* @__PURE__ */ a(
          "input",
          {
            name: "name",
            required: true,
            pattern: "[a-z0-9_][a-z0-9._\\-]{0,63}",
            autocapitalize: "off",
            "aria-describedby": "user-name"
          }
        )
      ] }),
      /* @__PURE__ */ a("p", { id: "user-name", children: /* @__PURE__ */ a("small", { children: t.witnesses.nameRule }) }),
      /* @__PURE__ */ a("p", { children: words9.nameText }),
      /* @__PURE__ */ a(PermissionFields, { before: {} })
    ] }),
    added && !isAdding && /* @__PURE__ */ a(Token, { user: added, close: () => setAdded(null) })
  ] });
};
var Token = ({ user, close: close3 }) => /* @__PURE__ */ a(Dialog, { title: t.people.tokenOf(safe(user.name)), close: close3, children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.people.tokenOnce }) }),
  /* @__PURE__ */ a(Command, { text: user.token }),
  /* @__PURE__ */ a("p", { children: t.people.tokenText })
] });
var One2 = ({ user, reload }) => {
  const [isAsked, setIsAsked] = s(false);
  const remove3 = () => ask(urlOf(user.name), { method: "DELETE" }).then(reload);
  const words9 = t.people;
  const name = safe(user.name);
  const { permissions = {} } = user;
  const change = async (field) => {
    await ask(`${urlOf(user.name)}/permissions`, { method: "PUT", json: permissionsIn(field) });
    reload();
  };
  return /* @__PURE__ */ a("li", { children: [
    /* @__PURE__ */ a("div", { class: "finding", children: [
      /* @__PURE__ */ a("span", { children: [
        /* @__PURE__ */ a("b", { children: name }),
        " ",
        /* @__PURE__ */ a("small", { children: [
          "(",
          words9.added,
          " ",
          /* @__PURE__ */ a(Time, { of: user.added }),
          ")"
        ] }),
        !user.removed && /* @__PURE__ */ a($, { children: [
          /* @__PURE__ */ a("br", {}),
          summaryOf(permissions),
          " ",
          user.expired && /* @__PURE__ */ a(Mark, { state: "warn", children: words9.expired })
        ] })
      ] }),
      !user.removed && /* @__PURE__ */ a(AskButton, { title: words9.permissionsOf(name), label: words9.permissions, action: t.save, send: change, children: /* @__PURE__ */ a(PermissionFields, { before: permissions }) }),
      user.removed ? /* @__PURE__ */ a(Mark, { state: "none", children: words9.removed }) : /* @__PURE__ */ a("button", { type: "button", "aria-label": words9.removeOne(name), onClick: () => setIsAsked(true), children: words9.remove })
    ] }),
    isAsked && /* @__PURE__ */ a(Ask, { title: words9.removeOne(name), action: words9.remove, isFinal: true, send: remove3, close: () => setIsAsked(false), children: /* @__PURE__ */ a("p", { children: words9.removeText }) })
  ] });
};

// src/screens/witnessing.tsx
var witnessFor = (json) => post("/v1/witnessed", json);
var Witnessing = () => {
  const { data, failure, reload } = useData(() => ask("/v1/witnesses"), []);
  const { data: status } = useData(() => ask("/v1/status"), []);
  const [isAdding, setIsAdding] = s(false);
  const [shown2, setShown] = s(null);
  const show = (log) => {
    setShown(log);
    reload();
  };
  const words9 = t.witnessing;
  const logs = data?.logs ?? [];
  const isUnreachable = !!status && !status.node.sites;
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: words9.title }),
    /* @__PURE__ */ a("p", { children: words9.explained }),
    logs.length > 0 && isUnreachable && /* @__PURE__ */ a(Unreachable, {}),
    logs.length > 0 && /* @__PURE__ */ a("ul", { class: "results", children: logs.map((log) => /* @__PURE__ */ a(One3, { log, show, reload }, log.log)) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setIsAdding(true), children: words9.begin }) }),
    isAdding && /* @__PURE__ */ a(Begin, { isUnreachable, done: show, close: () => setIsAdding(false) }),
    shown2 && !isAdding && /* @__PURE__ */ a(
      ForOwner,
      {
        log: shown2,
        close: () => {
          setShown(null);
          reload();
        }
      }
    )
  ] });
};
var Unreachable = () => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.witnessing.unreachable }) }),
  /* @__PURE__ */ a(Command, { text: "wizefs stop; wizefs node --site-listen 0.0.0.0:8080" })
] });
var One3 = ({ log, show, reload }) => {
  const [asks, setAsks] = s(null);
  const close3 = () => setAsks(null);
  const words9 = t.witnessing;
  const name = safe(log.name);
  const again = async () => {
    const begun = await witnessFor({ who: log.name, again: true });
    close3();
    show(begun);
  };
  const end3 = () => witnessFor({ who: log.name, end: true }).then(reload);
  const action = (label, act) => /* @__PURE__ */ a("button", { type: "button", class: "plain", "aria-label": `${label}: ${name}`, onClick: act, children: label });
  return /* @__PURE__ */ a("li", { children: [
    /* @__PURE__ */ a("b", { children: name }),
    /* @__PURE__ */ a("p", { children: log.size > 0 ? /* @__PURE__ */ a(Mark, { state: "ok", children: words9.signed(log.size) }) : /* @__PURE__ */ a(Mark, { state: "none", children: words9.notAsked }) }),
    log.conflict && /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a(Mark, { state: "warn", children: words9.conflict }),
      " ",
      /* @__PURE__ */ a("code", { children: safe(log.conflict) })
    ] }),
    /* @__PURE__ */ a("div", { class: "actions", children: [
      action(words9.showKey, () => show(log)),
      action(words9.again, () => setAsks("again")),
      action(words9.end, () => setAsks("end"))
    ] }),
    asks === "again" && /* @__PURE__ */ a(Ask, { title: `${words9.again}: ${name}`, action: words9.again, isFinal: true, send: again, close: close3, children: /* @__PURE__ */ a("p", { children: words9.againText }) }),
    asks === "end" && /* @__PURE__ */ a(Ask, { title: `${words9.end}: ${name}`, action: words9.end, isFinal: true, send: end3, close: close3, children: /* @__PURE__ */ a("p", { children: words9.endText }) })
  ] });
};
var ForOwner = ({ log, close: close3 }) => /* @__PURE__ */ a(Dialog, { title: t.witnessing.isWitness(safe(log.name)), close: close3, children: [
  /* @__PURE__ */ a("p", { children: t.witnessing.giveThese }),
  /* @__PURE__ */ a("h3", { children: t.witnesses.address }),
  /* @__PURE__ */ a(Command, { text: log.url }),
  /* @__PURE__ */ a("h3", { children: t.witnessing.key }),
  /* @__PURE__ */ a(Command, { text: log.key })
] });
var BY_KEY = "+";
var Begin = ({ isUnreachable, done, close: close3 }) => {
  const { data } = useData(() => ask("/v1/contacts"), [], false);
  const [who, setWho] = s("");
  const [hadOtherKey, setHadOtherKey] = s(false);
  const [again, setAgain] = s(false);
  const send2 = async (field) => {
    try {
      done(await witnessFor({ who: field("key") || who, at: field("at").trim() || null, again }));
    } catch (error) {
      if (failureOf(error).kind === "refused") setHadOtherKey(true);
      throw error;
    }
  };
  const contacts = data?.contacts.filter(({ request: request2, address }) => !request2 && address) ?? [];
  const words9 = t.witnessing;
  return /* @__PURE__ */ a(Ask, { title: words9.begin, action: words9.beginNow, send: send2, close: close3, children: [
    isUnreachable && /* @__PURE__ */ a(Unreachable, {}),
    /* @__PURE__ */ a("label", { children: [
      words9.forWhom,
      /* @__PURE__ */ a("select", { value: who, required: true, onChange: (event) => setWho(event.currentTarget.value), children: [
        /* @__PURE__ */ a("option", { value: "" }),
        contacts.map(({ name }) => /* @__PURE__ */ a("option", { value: name, children: safe(name) }, name)),
        /* @__PURE__ */ a("option", { value: BY_KEY, children: words9.noContact })
      ] })
    ] }),
    who === BY_KEY && /* @__PURE__ */ a("label", { children: [
      words9.keyOfLog,
      /* @__PURE__ */ a("input", { name: "key", required: true, spellcheck: false })
    ] }),
    /* @__PURE__ */ a("label", { children: [
      words9.reachedAt,
      /* @__PURE__ */ a("input", { name: "at", type: "url", placeholder: "https://example.org", required: isUnreachable })
    ] }),
    hadOtherKey && /* @__PURE__ */ a(Tick, { label: words9.newKey, is: again, set: setAgain })
  ] });
};

// src/screens/settings.tsx
var changeLanguage = (wanted2) => {
  localStorage.setItem(LANGUAGE, wanted2);
  location.reload();
};
var SignedIn = ({ name }) => {
  const { busy, failure, run } = useWork();
  return /* @__PURE__ */ a("div", { class: "row", children: [
    t.people.signedIn(name),
    /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(signOut), children: t.people.signOut }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};
var Look = () => {
  const [colours, setColours] = s(scheme());
  const change = (wanted2) => {
    setScheme(wanted2);
    setColours(wanted2);
  };
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: t.thisBrowser }),
    me.value?.name && /* @__PURE__ */ a(SignedIn, { name: me.value.name }),
    /* @__PURE__ */ a("label", { children: [
      t.language,
      /* @__PURE__ */ a("select", { value: language, onChange: (event) => changeLanguage(event.currentTarget.value), children: Object.entries(LANGUAGES).map(([tag, name]) => /* @__PURE__ */ a("option", { value: tag, lang: tag, children: name }, tag)) })
    ] }),
    /* @__PURE__ */ a("label", { children: [
      t.colours,
      /* @__PURE__ */ a("select", { value: colours, onChange: (event) => change(event.currentTarget.value), children: [
        /* @__PURE__ */ a("option", { value: "system", children: t.asSystem }),
        /* @__PURE__ */ a("option", { value: "light", children: t.light }),
        /* @__PURE__ */ a("option", { value: "dark", children: t.dark })
      ] })
    ] })
  ] });
};
var Settings = () => may("owner") ? /* @__PURE__ */ a(AllSettings, {}) : /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a(Title, { children: t.screens.settings }),
  /* @__PURE__ */ a(Look, {})
] });
var AllSettings = () => {
  const { data, failure, reload } = useData(() => ask("/v1/settings"), []);
  const { busy, failure: unsaved, run } = useWork();
  const change = (json) => run(async () => {
    await ask("/v1/settings", { method: "PATCH", json });
    reload();
  });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Title, { children: t.screens.settings }),
    /* @__PURE__ */ a(Look, {}),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unsaved, again: reload }),
    data && /* @__PURE__ */ a(CallSettings, { relay: data.relay ?? null, reload }),
    /* @__PURE__ */ a(Witnesses, {}),
    /* @__PURE__ */ a(Witnessing, {}),
    /* @__PURE__ */ a(Users, {}),
    data && /* @__PURE__ */ a(Start, { settings: data, busy, change }),
    data && /* @__PURE__ */ a(Addresses, { settings: data }),
    /* @__PURE__ */ a("section", { class: "card", children: [
      /* @__PURE__ */ a("h2", { children: t.sessions }),
      /* @__PURE__ */ a("p", { children: t.sessionsText }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(endAll), children: t.signOutAll })
    ] }),
    /* @__PURE__ */ a(Commands, {})
  ] });
};
var Start = ({ settings: settings3, busy, change }) => {
  const { data } = useData(() => ask("/v1/buckets"), []);
  const connected = settings3.mount;
  const offered = data?.buckets.filter((bucket) => typeof bucket.locked !== "boolean") ?? [];
  const toggle = (name, wanted2) => {
    change({ mount: wanted2 ? [...connected, name] : connected.filter((other) => other !== name) });
  };
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: t.whenStarted }),
    /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a(
        "input",
        {
          type: "checkbox",
          checked: settings3.login === true,
          disabled: busy || settings3.login === null,
          onChange: (event) => change({ login: event.currentTarget.checked })
        }
      ),
      t.startAtLogin
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: settings3.login === null ? t.noLogin : t.loginWhy }) }),
    /* @__PURE__ */ a("fieldset", { children: [
      /* @__PURE__ */ a("legend", { children: t.connectAtStart }),
      offered.map(({ origin }) => /* @__PURE__ */ a("label", { class: "tick", children: [
        /* @__PURE__ */ a(
          "input",
          {
            type: "checkbox",
            checked: connected.includes(origin),
            disabled: busy,
            onChange: (event) => toggle(origin, event.currentTarget.checked)
          }
        ),
        labelOf(origin)
      ] }, origin))
    ] }),
    /* @__PURE__ */ a("label", { children: [
      t.checkEvery,
      /* @__PURE__ */ a(
        "select",
        {
          value: String(settings3.verify_every),
          disabled: busy,
          onChange: (event) => change({ verify_every: Number(event.currentTarget.value) }),
          children: [.../* @__PURE__ */ new Set([0, 1, 7, 30, settings3.verify_every])].map((days) => /* @__PURE__ */ a("option", { value: String(days), children: t.everyDays(days) }, days))
        }
      )
    ] })
  ] });
};
var Addresses = ({ settings: settings3 }) => /* @__PURE__ */ a("section", { class: "card", children: [
  /* @__PURE__ */ a("h2", { children: t.thisNode }),
  /* @__PURE__ */ a("dl", { children: [
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: t.rootFolder }),
      /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: settings3.root }) })
    ] }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: "REST" }),
      /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: settings3.rest ?? t.off }) })
    ] }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: "gRPC" }),
      /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: settings3.grpc ?? t.off }) })
    ] }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: t.token }),
      /* @__PURE__ */ a("dd", { children: settings3.token ? t.on : t.off })
    ] }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: t.users }),
      /* @__PURE__ */ a("dd", { children: settings3.users ? [...new Set(settings3.users)].join(", ") : t.everybody })
    ] })
  ] }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.changedInConf }) })
] });

// src/screens/sites.tsx
var MOST_FILES = 1e5;
var isHidden = (path2) => path2.split("/").some((part) => part.startsWith(".") && part !== ".well-known");
var draftOf2 = (given) => {
  const first = `${given[0]?.path.split("/")[0]}/`;
  const top = given.every(({ path: path2 }) => path2.startsWith(first)) ? first : "";
  const items = given.map(({ file, path: path2 }) => ({ file, path: path2.slice(top.length) })).filter(({ path: path2 }) => !isHidden(path2));
  if (items.length === 0) throw new Failure("no-files", "there is no file to publish");
  if (items.length > MOST_FILES) throw new Failure("too-large", "a site has at most 100,000 files");
  const words9 = top.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "").match(/[a-z0-9]+/g) ?? [];
  return { name: words9.join("-"), items, hidden: given.length - items.length, base: null };
};
var Sites = () => {
  const { data, failure, reload } = useData(() => ask("/v1/sites"), []);
  const { failure: unread, run } = useWork();
  const [draft, setDraft2] = s(null);
  const [last2, setLast] = s(null);
  const take = (items) => run(async () => setDraft2(draftOf2(await items)));
  const drop = (event) => {
    event.preventDefault();
    if (event.dataTransfer) take(dropped(event.dataTransfer).then(({ items }) => items));
  };
  const done = (published) => {
    setLast(published);
    reload();
  };
  return /* @__PURE__ */ a("div", { onDragOver: (event) => event.preventDefault(), onDrop: drop, children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a(Title, { children: t.screens.sites }) }),
    /* @__PURE__ */ a("p", { children: t.sites.explained }),
    /* @__PURE__ */ a("div", { class: "zone", children: [
      /* @__PURE__ */ a("p", { children: t.sites.drop }),
      /* @__PURE__ */ a(Choose, { label: t.sites.choose, isFolder: true, take: (files) => take(chosen(files)) })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unread }),
    /* @__PURE__ */ a("div", { role: "status", children: [
      last2 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "ok", children: t.sites.published(last2.name) }) }),
      !!last2?.hidden && /* @__PURE__ */ a("p", { children: t.sites.hiddenLeftOut(last2.hidden) }),
      last2?.base && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.sites.linksLeave(safe(last2.base)) }) })
    ] }),
    last2?.base && /* @__PURE__ */ a("button", { type: "button", onClick: () => setDraft2(last2), children: t.sites.keepLinks }),
    /* @__PURE__ */ a("ul", { class: "cards", children: data?.sites.map((site) => /* @__PURE__ */ a(Card4, { site, reload }, site.name)) }),
    /* @__PURE__ */ a("details", { children: [
      /* @__PURE__ */ a("summary", { children: t.sites.forOthers }),
      /* @__PURE__ */ a("p", { children: t.sites.forOthersText }),
      /* @__PURE__ */ a(Command, { text: "wizefs stop; wizefs node --site-listen 127.0.0.1:8080 --name example.org" }),
      /* @__PURE__ */ a("p", { children: t.sites.followText }),
      /* @__PURE__ */ a(Command, { text: "wizefs follow https://blog.example.org/" })
    ] }),
    draft && data && /* @__PURE__ */ a(Publish, { draft, sites: data.sites, close: () => setDraft2(null), done })
  ] });
};
var Card4 = ({ site, reload }) => {
  const { failure, run } = useWork();
  const change = site.served ? { method: "DELETE" } : { method: "PUT", json: { serve: true } };
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: site.name }),
    /* @__PURE__ */ a("p", { children: site.served && site.url ? /* @__PURE__ */ a("a", { href: site.url, target: "_blank", rel: "noreferrer", children: site.url }) : /* @__PURE__ */ a(Mark, { state: "none", children: t.sites.stopped }) }),
    site.from && /* @__PURE__ */ a("p", { class: "where", children: t.sites.copyOf(safe(site.from)) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("a", { class: "button", href: link("folders", site.name), children: t.sites.files }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => run(() => ask(`/v1/buckets/${site.name}/site`, change).then(reload)), children: site.served ? t.sites.stop : t.sites.start })
    ] })
  ] });
};
var Publish = ({
  draft: { items, hidden, base, name: suggested },
  sites,
  close: close3,
  done
}) => {
  const [name, setName] = s(suggested);
  const [sent, setSent] = s(0);
  const stop = A(() => new AbortController(), []);
  y(() => () => stop.abort(), []);
  const bytes = items.reduce((sum, { file }) => sum + file.size, 0);
  const replaces = sites.some((site) => site.name === name && site.filled && !site.from);
  const send2 = async () => {
    const form = new FormData();
    for (const { file, path: path2 } of items) form.append("filename", file, encode(path2));
    const url = `/v1/sites/${name}${base ? `?base=${encodeURIComponent(base)}` : ""}`;
    const reply = await upload(url, form, { sent: setSent, signal: stop.signal }).finally(() => setSent(0));
    done({ name, items, hidden, base: JSON.parse(reply).links_to ?? null });
  };
  const title = t.sites.publishTitle(t.files(items.length, number(items.length)), size(bytes));
  return /* @__PURE__ */ a(Ask, { title, action: replaces ? t.sites.replace(name) : t.sites.publish, send: send2, close: close3, children: [
    /* @__PURE__ */ a("label", { children: [
      t.sites.name,
      /* @__PURE__ */ a(
        "input",
        {
          value: name,
          required: true,
          pattern: "[a-z0-9]([a-z0-9\\-]{0,61}[a-z0-9])?",
          onInput: (event) => setName(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a("p", { role: "status", children: replaces && /* @__PURE__ */ a(Mark, { state: "warn", children: t.sites.replaces(name) }) }),
    !items.some(({ path: path2 }) => path2 === "index.html") && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.sites.noIndex }) }),
    sent > 0 && /* @__PURE__ */ a("progress", { max: bytes, value: sent, "aria-label": t.upload })
  ] });
};

// src/screens/stake-notices.tsx
var StakeNotices = ({ addsFolder }) => {
  const { data: stake3, reload } = useData(() => ask("/v1/stake"), [], false);
  const { data } = useData(() => ask("/v1/requests"), []);
  y(() => {
    if (stake3) reload();
  }, [now.value]);
  const own3 = stake3?.nodes.find((node) => node.own)?.name ?? "";
  return /* @__PURE__ */ a($, { children: [
    stake3 && (!stake3.has_quorum || stake3.abstains) && /* @__PURE__ */ a(Halted, { stake: stake3 }),
    data?.requests.filter((request2) => !request2.own && request2.waiting.includes(own3)).map((request2) => /* @__PURE__ */ a(Waiting, { request: request2 }, request2.id)),
    addsFolder && stake3?.is_staked && /* @__PURE__ */ a(SeenByAll, {})
  ] });
};
var Halted = ({ stake: stake3 }) => /* @__PURE__ */ a("div", { class: "banner", children: [
  /* @__PURE__ */ a("p", { children: stake3.has_quorum ? /* @__PURE__ */ a(Mark, { state: "warn", children: words6.abstaining.title }) : /* @__PURE__ */ a(StandsStill, { stake: stake3 }) }),
  /* @__PURE__ */ a("p", { children: [
    !stake3.has_quorum && words6.stake.keptHere,
    " ",
    /* @__PURE__ */ a("a", { href: link("computers"), children: words6.stake.show })
  ] })
] });
var Waiting = ({ request: request2 }) => /* @__PURE__ */ a("div", { class: "banner", children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words6.requests.waitsForYou }) }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("a", { href: linkTo2(request2.short_id), children: [
    titleOf3(request2),
    " (",
    request2.short_id,
    ")"
  ] }) })
] });
var SeenByAll = () => /* @__PURE__ */ a("div", { class: "banner", children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words6.newFolder.isSeen }) }),
  /* @__PURE__ */ a("p", { children: words6.newFolder.encrypt })
] });

// src/alert-ways.ts
var STARTS = {
  push: "curl -fsS --max-time 30 --data-binary @- --url ",
  mail: 'mail -s "$WIZEFS_PROBLEM_SUMMARY" -- '
};
var quoted = (word) => `'${word.replaceAll("'", String.raw`'\''`)}'`;
var commandOf = ({ way, target }) => {
  if (way === "off") return "";
  return way === "command" ? target : STARTS[way] + quoted(target.trim());
};
var alertOf2 = (command) => {
  for (const way of ["push", "mail"]) {
    const target = command.slice(STARTS[way].length + 1, -1).replaceAll(String.raw`'\''`, "'");
    if (commandOf({ way, target }) === command) return { way, target };
  }
  return { way: command ? "command" : "off", target: command };
};

// src/screens/alerts.tsx
var words8 = care.alerts;
var URL3 = "/v1/alerts";
var TYPES2 = { off: "hidden", push: "url", mail: "email", command: "text" };
var Form2 = ({ present: present2, changed, close: close3 }) => {
  const saved = alertOf2(present2.notify ?? "");
  const [way, setWay] = s(present2.notify || present2.heartbeat ? saved.way : "push");
  const send2 = (field) => {
    const json = { notify: commandOf({ way, target: field("target") }), heartbeat: field("heartbeat").trim() };
    return ask(URL3, { method: "PATCH", json }).then(changed);
  };
  return /* @__PURE__ */ a(Ask, { title: words8.title, action: words8.save, send: send2, close: close3, children: [
    /* @__PURE__ */ a("label", { children: [
      words8.how,
      /* @__PURE__ */ a("select", { value: way, onChange: (event) => setWay(event.currentTarget.value), children: Object.entries(words8.ways).map(([value, label]) => /* @__PURE__ */ a("option", { value, children: label }, value)) })
    ] }),
    way !== "off" && /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("label", { children: [
        words8.targets[way],
        /* @__PURE__ */ a(
          "input",
          {
            name: "target",
            type: TYPES2[way],
            required: true,
            spellcheck: false,
            defaultValue: way === saved.way ? saved.target : ""
          }
        )
      ] }),
      /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: words8.examples[way] }) })
    ] }, way),
    /* @__PURE__ */ a("label", { children: [
      words8.heartbeat,
      /* @__PURE__ */ a("input", { name: "heartbeat", type: "url", spellcheck: false, defaultValue: present2.heartbeat ?? "" })
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: words8.heartbeatWhy }) })
  ] });
};
var Present = ({ settings: settings3, reload }) => {
  const [changes, setChanges] = s(false);
  const [isSent, setSent] = s(false);
  const { busy, failure, run } = useWork();
  const { notify: notify2, heartbeat } = settings3;
  const { way, target } = alertOf2(notify2 ?? "");
  const isSet = !!(notify2 || heartbeat);
  const test = () => run(async () => {
    setSent(false);
    if (notify2) await post(`${URL3}/notify`);
    if (heartbeat) await post(`${URL3}/heartbeat`);
    setSent(true);
  });
  const changed = () => {
    setSent(false);
    reload();
  };
  return /* @__PURE__ */ a($, { children: [
    !isSet && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words8.none }) }),
    notify2 && /* @__PURE__ */ a("p", { class: "copy", children: [
      words8.ways[way],
      ": ",
      /* @__PURE__ */ a("code", { children: safe(target) })
    ] }),
    heartbeat && /* @__PURE__ */ a("p", { class: "copy", children: [
      words8.heartbeatIs,
      ": ",
      /* @__PURE__ */ a("code", { children: safe(heartbeat) })
    ] }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", onClick: () => setChanges(true), children: isSet ? words8.change : words8.set }),
      isSet && /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: test, children: words8.test }),
      /* @__PURE__ */ a("span", { role: "status", children: isSent && /* @__PURE__ */ a(Mark, { state: "ok", children: words8.isSent }) })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    changes && /* @__PURE__ */ a(Form2, { present: settings3, changed, close: () => setChanges(false) })
  ] });
};
var Loaded = () => {
  const { data, failure, reload } = useData(() => ask(URL3), [], false);
  return data ? /* @__PURE__ */ a(Present, { settings: data, reload }) : /* @__PURE__ */ a(Trouble, { failure, again: reload });
};
var Alerts = () => {
  const [isWanted, setWanted] = s(false);
  return /* @__PURE__ */ a("section", { "aria-label": words8.title, children: [
    /* @__PURE__ */ a("h2", { children: words8.title }),
    /* @__PURE__ */ a("p", { class: "narrow", children: words8.why }),
    isWanted || me.value?.is_owner ? /* @__PURE__ */ a(Loaded, {}) : /* @__PURE__ */ a("button", { type: "button", onClick: () => setWanted(true), children: words8.asOwner })
  ] });
};

// src/screens/remedy.tsx
var placeOf2 = (action) => {
  switch (action.do) {
    case "accept":
      return link("findings", action.bucket);
    case "set-versions":
      return link("versions", action.bucket);
    case "add-backup":
      return link("backup");
    case "add-witness":
      return WITNESSES;
    case "take-over":
      return link("computers");
    default:
      return null;
  }
};
var verifyLedger = async () => {
  const { ok, problems: problems5 } = await ask("/v1/integrity");
  if (!ok) throw new Failure("ledger-damaged", problems5[0]?.problem ?? "");
};
var verifyVersions = async (bucket) => {
  const { problem: problem2 } = await work(`/v1/buckets/${bucket}/packs/verify`, { method: "POST" }, () => {
  });
  if (problem2) throw new Failure("not-kept", problem2);
};
var carryOut = (action) => {
  const folder = "bucket" in action ? `/v1/buckets/${action.bucket}` : "";
  switch (action.do) {
    case "repair":
    case "verify":
    case "sync":
      return post(`${folder}/${action.do}`);
    case "verify-versions":
      return verifyVersions(action.bucket);
    case "verify-ledger":
      return verifyLedger();
    case "verify-every":
      return ask("/v1/settings", { method: "PATCH", json: { verify_every: action.days } });
    case "mount":
      return connect(action.bucket);
    case "keep-versions":
      return all(`${folder}/versions`, { method: "PUT", json: { mode: "on" } });
    case "fix":
      return post("/v1/doctor/fix");
    case "save-recovery":
      return saveRecovery();
    case "back-up":
      return all("/v1/offsite/sync?list=true", { method: "POST" });
    case "check-backup":
      return all(`/v1/offsite/check?read=${action.read}`, { method: "POST" });
    case "ask-witnesses":
      return post("/v1/witnesses");
    case "anchor":
      return post("/v1/main/anchor");
    case "test-alerts":
      return post(`/v1/alerts/${action.heartbeat ? "heartbeat" : "notify"}`);
    default:
      return Promise.reject(new Failure("unsupported", action.do));
  }
};
var unlessLocked = (error) => {
  if (!(error instanceof Failure && error.kind === "passphrase")) throw error;
  location.hash = link("folders");
};
var MOST_NAMES2 = 50;
var Differing = ({ bucket }) => {
  const { data, failure } = useData(() => ask(`/v1/buckets/${bucket}/findings`), [bucket], false);
  const paths = data?.findings.map(({ path: path2 }) => path2 ?? "") ?? [];
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Trouble, { failure }),
    paths.length > 0 && /* @__PURE__ */ a("ul", { class: "names", tabIndex: 0, children: [
      paths.slice(0, MOST_NAMES2).map((path2) => /* @__PURE__ */ a("li", { children: safe(path2) }, path2)),
      paths.length > MOST_NAMES2 && /* @__PURE__ */ a("li", { children: t.andMore(number(paths.length - MOST_NAMES2)) })
    ] })
  ] });
};
var restore = async ({ bucket, at, by }) => {
  const { time } = (await ask(`/v1/transactions/${at}`)).line;
  wanted.value = { bucket, path: "", at, by, time, isFolder: true, next: link("status") };
};
var subjectOf = (action) => {
  if ("bucket" in action) return labelOf(action.bucket);
  return "days" in action ? number(action.days) : "";
};
var Remedy = ({ action, isMain, changed }) => {
  const [asks, setAsks] = s(false);
  const { busy, failure, run } = useWork();
  const [label, preview] = care.actions[action.do] ?? [];
  if (!label) return null;
  const place = placeOf2(action);
  if (place)
    return /* @__PURE__ */ a("a", { class: isMain ? "button main" : "button", href: place, "data-action": action.do, children: label });
  const begin2 = () => action.do === "restore" ? run(() => restore(action)) : setAsks(true);
  const send2 = () => carryOut(action).catch(unlessLocked).then(changed);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("button", { type: "button", class: isMain ? "main" : "", disabled: busy, onClick: begin2, "data-action": action.do, children: label }),
    /* @__PURE__ */ a(Trouble, { failure }),
    asks && /* @__PURE__ */ a(Ask, { title: label, action: label, send: send2, close: () => setAsks(false), children: [
      /* @__PURE__ */ a("p", { children: preview?.replace("{}", () => subjectOf(action)) }),
      action.do === "repair" && /* @__PURE__ */ a(Differing, { bucket: action.bucket })
    ] })
  ] });
};

// src/screens/problem-list.tsx
var placeOf3 = ({ code, area, subject }) => {
  if (code === "files-differ") return link("findings", subject);
  if (code === "mass-change") return link("activity", subject);
  if (area === "versions" || code === "files-excluded") return link("versions", subject);
  if (area === "buckets") return link("folders");
  if (area === "witness") return WITNESSES;
  if (area === "mail") return link("messages");
  if (area === "offsite") return link("backup");
  if (code === "token-cannot-write") return link("settings");
  return ["cluster", "shard"].includes(area) ? link("computers") : null;
};
var Item = ({ problem: problem2, reload }) => {
  const { code, subject, actions: actions3 = [] } = problem2;
  const { busy, failure, run } = useWork();
  const advice3 = care.advice;
  const place = may("owner") && placeOf3(problem2);
  const acknowledge = () => run(() => post("/v1/problems/acknowledge", { code, subject }).then(reload));
  return /* @__PURE__ */ a("li", { "data-problem": code, children: [
    /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a(ProblemTitle, { problem: problem2 }),
      " ",
      place ? /* @__PURE__ */ a("a", { href: place, children: safe(subject) || t.past.open }) : safe(subject)
    ] }),
    /* @__PURE__ */ a(NodeText, { children: /* @__PURE__ */ a("p", { children: safe(problem2.message) }) }),
    /* @__PURE__ */ a("p", { children: advice3[code] }),
    may("owner") && /* @__PURE__ */ a("div", { class: "row", children: [
      actions3.map((action, at) => /* @__PURE__ */ a(Remedy, { action, isMain: at === 0, changed: () => reload?.() }, action.do)),
      reload && problem2.can_acknowledge && /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: acknowledge, children: t.health.acknowledge })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("details", { children: [
      /* @__PURE__ */ a("summary", { children: care.remedies.byCommand }),
      /* @__PURE__ */ a("p", { class: "copy", lang: "en", children: safe(problem2.remedy) })
    ] }),
    /* @__PURE__ */ a("small", { children: [
      t.health.since,
      " ",
      /* @__PURE__ */ a(Time, { of: problem2.since })
    ] })
  ] });
};
var Problems = ({ list: list5 }) => {
  const { problems: problems5 = [], acknowledged = [] } = list5.data ?? {};
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { class: "big", children: /* @__PURE__ */ a(Headline, { list: list5 }) }),
    problems5.length > 0 && /* @__PURE__ */ a("ul", { class: "results", children: problems5.map((problem2) => /* @__PURE__ */ a(Item, { problem: problem2, reload: list5.reload }, problem2.code + problem2.subject)) }),
    acknowledged.length > 0 && /* @__PURE__ */ a("details", { children: [
      /* @__PURE__ */ a("summary", { children: t.health.acknowledged(acknowledged.length) }),
      /* @__PURE__ */ a("ul", { class: "results", children: acknowledged.map((problem2) => /* @__PURE__ */ a(Item, { problem: problem2 }, problem2.code + problem2.subject)) })
    ] })
  ] });
};

// src/screens/status.tsx
var Status = () => {
  const { data, failure, reload } = useData(loadStatus, []);
  const node = data?.node;
  const ledger = data?.ledger;
  const list5 = useProblems();
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Title, { children: t.screens.status }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    /* @__PURE__ */ a(Problems, { list: list5 }),
    /* @__PURE__ */ a(FromOthers, {}),
    may("owner") && /* @__PURE__ */ a(Alerts, {}),
    node && ledger && /* @__PURE__ */ a("dl", { children: [
      /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("dt", { children: t.version }),
        /* @__PURE__ */ a("dd", { children: node.version })
      ] }),
      /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("dt", { children: t.runsSince }),
        /* @__PURE__ */ a("dd", { children: node.since && /* @__PURE__ */ a(Time, { of: node.since }) })
      ] }),
      /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("dt", { children: t.transactions }),
        /* @__PURE__ */ a("dd", { children: number(ledger.transactions) })
      ] }),
      /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("dt", { children: t.waitingNow }),
        /* @__PURE__ */ a("dd", { children: number(ledger.pending + ledger.unsettled) })
      ] })
    ] }),
    data && /* @__PURE__ */ a(Checkpoint, { status: data, done: reload }),
    /* @__PURE__ */ a(Day, {}),
    may("owner") && list5.data && /* @__PURE__ */ a(DoctorList, { listed: list5.data.problems })
  ] });
};
var Day = () => {
  const { data, failure } = useData(() => ask("/v1/samples"), []);
  const samples = data?.samples ?? [];
  const charts = [
    [t.recordedChart, (sample) => sample.transactions, number],
    [t.waitingChart, (sample) => sample.pending + sample.unsettled, number],
    [t.memoryChart, (sample) => sample.memory, size],
    [t.diskChart, (sample) => sample.free, size]
  ];
  return /* @__PURE__ */ a("section", { "aria-label": t.lastDay, children: [
    /* @__PURE__ */ a("h2", { children: t.lastDay }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "charts", children: charts.map(([title, value, show]) => /* @__PURE__ */ a(
      Chart,
      {
        title,
        points: samples.map((sample) => ({ time: sample.time, value: value(sample) })),
        show
      },
      title
    )) })
  ] });
};
var STATES3 = { ok: "ok", fixed: "ok", warning: "warn", error: "bad" };
var Findings3 = ({ checks }) => /* @__PURE__ */ a("ul", { class: "results", children: checks.map((check) => /* @__PURE__ */ a("li", { children: [
  /* @__PURE__ */ a(Mark, { state: STATES3[check.status] ?? "none", children: t.checks[check.check] ?? check.check }),
  /* @__PURE__ */ a(NodeText, { children: [
    safe(check.message),
    check.hint && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("br", {}),
      /* @__PURE__ */ a("small", { children: safe(check.hint) })
    ] })
  ] })
] }, check.check + check.message)) });
var DoctorList = ({ listed: listed2 }) => {
  const keys = listed2.map(({ code, subject }) => code + subject);
  const { data, failure, reload } = useData(() => ask("/v1/doctor"), keys, false);
  const { busy, failure: unfixed, run } = useWork();
  const fix = () => run(async () => {
    await post("/v1/doctor/fix");
    reload();
  });
  const checks = data?.checks ?? [];
  const bad = checks.filter((check) => STATES3[check.status] !== "ok");
  const unlisted = bad.filter((check) => !listed2.some(({ message }) => message === check.message));
  const fine = checks.filter((check) => STATES3[check.status] === "ok");
  return /* @__PURE__ */ a("section", { "aria-label": t.doctor, children: [
    /* @__PURE__ */ a("h2", { children: t.doctor }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unfixed, again: reload }),
    unlisted.length > 0 && /* @__PURE__ */ a(Findings3, { checks: unlisted }),
    bad.length > 0 && /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: fix, children: t.fix }),
    fine.length > 0 && /* @__PURE__ */ a("details", { children: [
      /* @__PURE__ */ a("summary", { children: t.checksFine(fine.length) }),
      /* @__PURE__ */ a(Findings3, { checks: fine })
    ] })
  ] });
};

// src/screens/token.tsx
var loadPeople = async () => {
  const { wallets } = await ask("/v1/wallets");
  const { contacts } = await ask("/v1/contacts").catch(() => ({ contacts: [] }));
  return [...wallets, ...contacts.flatMap(({ name, address }) => address ? [{ name, address }] : [])];
};
var OneToken = ({ id }) => {
  const { data, failure, reload } = useData(() => ask(`/v1/tokens/${id}`), [id]);
  const people = useData(loadPeople, [], false).data ?? [];
  const [step, setStep] = s(null);
  const isMissing = failure?.kind === "not-found";
  const token = isMissing ? null : data;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a("nav", { "aria-label": t.path, class: "crumbs", children: [
      /* @__PURE__ */ a("a", { href: link("tokens"), children: t.screens.tokens }),
      token ? /* @__PURE__ */ a(Title, { children: titleOf(token) }) : /* @__PURE__ */ a(Title, { children: isMissing ? t.tokens.none : t.loading })
    ] }) }),
    isMissing ? /* @__PURE__ */ a("p", { children: [
      t.tokens.noneText,
      " ",
      t.tokens.howTo
    ] }) : /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    token && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(Facts2, { token, begin: setStep }),
      /* @__PURE__ */ a(Users2, { token, begin: setStep })
    ] }),
    /* @__PURE__ */ a(History2, { id, people }),
    token && step && /* @__PURE__ */ a(Change, { token, step, people, close: () => setStep(null), done: reload })
  ] });
};
var Facts2 = ({ token, begin: begin2 }) => {
  const { failure, run } = useWork();
  const prove = async () => saveAs(`${titleOf(token)}.token`, await (await request(`/v1/tokens/${token.sha256}/proof`)).text());
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: ownerOf(token) }),
    token.status === "pending" && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "busy", children: t.notFinal }) }),
    /* @__PURE__ */ a("dl", { children: [
      /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("dt", { children: t.tokens.minted }),
        /* @__PURE__ */ a("dd", { children: token.minted && /* @__PURE__ */ a(Moment, { of: token.minted }) })
      ] }),
      token.bucket && token.path && /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("dt", { children: t.tokens.mintedFrom }),
        /* @__PURE__ */ a("dd", { children: [
          /* @__PURE__ */ a("a", { href: link("file", token.bucket, pathOf(token)), children: [
            labelOf(token.bucket),
            "/",
            safe(token.path)
          ] }),
          ", ",
          size(token.size)
        ] })
      ] }),
      /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("dt", { children: t.tokens.address }),
        /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: token.owner }) })
      ] }),
      /* @__PURE__ */ a("div", { children: [
        /* @__PURE__ */ a("dt", { children: t.tokens.hash }),
        /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: token.sha256 }) })
      ] })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => run(prove), children: t.tokens.prove }),
      token.wallet && /* @__PURE__ */ a("button", { type: "button", onClick: () => begin2({ op: "give" }), children: t.tokens.give.title }),
      token.wallet && /* @__PURE__ */ a("button", { type: "button", onClick: () => begin2({ op: "burn" }), children: t.tokens.burn.title })
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.tokens.proofText }) })
  ] });
};
var Users2 = ({ token, begin: begin2 }) => /* @__PURE__ */ a("section", { class: "card", children: [
  /* @__PURE__ */ a("h2", { children: t.tokens.users }),
  /* @__PURE__ */ a("p", { children: t.tokens.seatsTaken(token.users.length, token.seats) }),
  token.users.map(({ address, name, until, expired }) => /* @__PURE__ */ a("p", { class: "command", children: [
    /* @__PURE__ */ a(Mark, { state: expired ? "warn" : "ok", children: (expired ? t.tokens.expired : t.tokens.mayUse)(safe(name ?? address), local(until)) }),
    token.wallet && /* @__PURE__ */ a("button", { type: "button", onClick: () => begin2({ op: "end", to: address }), children: t.tokens.end.title })
  ] }, address)),
  token.wallet && token.seats > 0 && /* @__PURE__ */ a("button", { type: "button", onClick: () => begin2({ op: "lend" }), children: t.tokens.lend.title })
] });
var Change = ({ token, step: { op, to }, people, close: close3, done }) => {
  const [warnedOf, setWarnedOf] = s(null);
  const send2 = async (field) => {
    const typed = field("to").trim();
    if (op === "give" && typed !== warnedOf) {
      const address = `/v1/token-receivers/${encodeURIComponent(typed)}`;
      const receiver = await ask(address, { showsWarnings: true });
      setWarnedOf(receiver.can_use ? null : typed);
      if (!receiver.can_use) throw new Failure("other-chain", receiver.warning_list?.[0]?.message ?? "");
    }
    const wanted2 = {
      give: { to: typed },
      lend: { to: typed, until: untilOf(field) },
      end: { to, end: true },
      burn: {}
    }[op];
    await post(`/v1/tokens/${token.sha256}/${op === "end" ? "lend" : op}`, {
      ...wanted2,
      passphrase: field("passphrase") || null
    });
    done();
  };
  const { title, text: text2 } = t.tokens[op];
  return /* @__PURE__ */ a(Ask, { title: titleOf(token), action: title, isFinal: op === "give" || op === "burn", send: send2, close: close3, children: [
    /* @__PURE__ */ a("p", { children: text2 }),
    (op === "give" || op === "lend") && /* @__PURE__ */ a("label", { children: [
      t.tokens.toWhom,
      /* @__PURE__ */ a("input", { name: "to", required: true, list: "people", spellcheck: false, onInput: () => setWarnedOf(null) })
    ] }),
    /* @__PURE__ */ a("datalist", { id: "people", children: people.filter(({ address }) => address !== token.owner).map(({ name }) => /* @__PURE__ */ a("option", { value: name }, name)) }),
    warnedOf && /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a("input", { type: "checkbox", required: true }),
      t.tokens.giveAnyway(safe(warnedOf))
    ] }, warnedOf),
    op === "lend" && /* @__PURE__ */ a(Until, { label: t.tokens.lastDay, required: true }),
    people.some(({ name, sealed }) => sealed && name === token.wallet) && /* @__PURE__ */ a("label", { children: [
      t.passphrase,
      /* @__PURE__ */ a("input", { name: "passphrase", type: "password", required: true })
    ] })
  ] });
};
var sentence2 = (happened, people) => {
  const who = (address) => {
    const name = people.find((person) => person.address === address)?.name;
    return name === OWN ? t.mail.you : name ?? address;
  };
  if (happened.event === "UpdateUser") {
    const { user, expires } = happened.args;
    return expires ? t.tokens.wasLent(who(user), local(expires * 1e3)) : t.tokens.wasEnded(who(user));
  }
  const { from, to } = happened.args;
  if (!to) return t.tokens.wasBurnt;
  return from ? t.tokens.wasGiven(who(to)) : t.tokens.wasMinted(who(to));
};
var History2 = ({ id, people }) => {
  const { data } = useData(() => ask(`/v1/tokens/${id}/events`), [id]);
  if (!data?.events.length) return null;
  return /* @__PURE__ */ a("section", { children: [
    /* @__PURE__ */ a("h2", { children: t.history }),
    /* @__PURE__ */ a("ol", { class: "line", children: data.events.map((event) => /* @__PURE__ */ a("li", { children: [
      /* @__PURE__ */ a(Moment, { of: event.time }),
      /* @__PURE__ */ a("br", {}),
      /* @__PURE__ */ a("a", { href: link("ledger", "transaction", event.txid), children: sentence2(event, people) })
    ] }, event.txid)) })
  ] });
};

// src/screens/exclusions.tsx
var Exclusions = ({ bucket }) => {
  const url = `/v1/buckets/${bucket}/exclusions`;
  const { data, failure, reload } = useData(() => ask(url), [bucket]);
  const removal = useWork();
  const change = (request2) => post(url, request2).then(reload);
  return /* @__PURE__ */ a("section", { "aria-label": words.exclusions.title, children: [
    /* @__PURE__ */ a("h2", { children: words.exclusions.title }),
    /* @__PURE__ */ a("p", { children: words.exclusions.text }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? removal.failure }),
    /* @__PURE__ */ a("ul", { class: "names", children: data?.patterns.map((pattern) => /* @__PURE__ */ a("li", { class: "row", children: [
      /* @__PURE__ */ a("code", { children: safe(pattern) }),
      /* @__PURE__ */ a(
        "button",
        {
          type: "button",
          disabled: removal.busy,
          "aria-label": `${words.exclusions.remove}: ${safe(pattern)}`,
          onClick: () => removal.run(() => change({ remove: [pattern] })),
          children: words.exclusions.remove
        }
      )
    ] }, pattern)) }),
    /* @__PURE__ */ a(
      AskButton,
      {
        title: t.exclude,
        action: t.exclude,
        disabled: !data,
        send: (field) => change({ add: patternsIn(field("patterns")) }),
        children: [
          /* @__PURE__ */ a(PatternField, {}),
          /* @__PURE__ */ a("p", { children: words.exclusions.examples }),
          /* @__PURE__ */ a("p", { children: words.exclusions.recorded })
        ]
      }
    )
  ] });
};

// src/screens/versions.tsx
var GIB = 1024 ** 3;
var Versions = ({ bucket }) => {
  const { data, failure, reload } = useData(() => ask(`/v1/buckets/${bucket}/versions`), [bucket]);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a(Crumbs, { bucket, folder: "", title: t.keeping.title }) }),
    /* @__PURE__ */ a("p", { children: t.keeping.explained }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && /* @__PURE__ */ a("div", { class: "narrow", children: [
      /* @__PURE__ */ a(Summary2, { kept: data }),
      /* @__PURE__ */ a(Limits, { kept: data, reload }),
      /* @__PURE__ */ a(Exclusions, { bucket }),
      /* @__PURE__ */ a(Hold, { kept: data, reload })
    ] })
  ] });
};
var Summary2 = ({ kept: kept2 }) => {
  const promise = { on: t.keeping.promise(kept2.days), present: t.keeping.onlyPresent, off: t.keeping.none }[kept2.mode];
  return /* @__PURE__ */ a("div", { class: "card", children: [
    /* @__PURE__ */ a("p", { children: kept2.problem ? /* @__PURE__ */ a(Mark, { state: "warn", children: t.keeping.problem }) : /* @__PURE__ */ a(Mark, { state: kept2.mode === "on" ? "ok" : "none", children: promise }) }),
    kept2.problem && /* @__PURE__ */ a("p", { children: [
      t.keeping.problemText,
      /* @__PURE__ */ a("br", {}),
      /* @__PURE__ */ a("small", { children: [
        "(",
        safe(kept2.problem),
        ")"
      ] })
    ] }),
    kept2.mode !== "off" && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("progress", { max: Math.max(kept2.space, 1), value: kept2.bytes, "aria-label": t.keeping.spaceUsed }),
      /* @__PURE__ */ a("p", { children: t.keeping.used(size(kept2.bytes), size(kept2.space), size(kept2.replaced_bytes)) })
    ] }),
    !kept2.problem && kept2.not_kept > 0 && /* @__PURE__ */ a("p", { children: t.keeping.withoutCopy(kept2.not_kept) }),
    !!kept2.deleted_bytes && /* @__PURE__ */ a("p", { children: t.keeping.deleted(size(kept2.deleted_bytes)) }),
    kept2.complete_since_time && /* @__PURE__ */ a("p", { children: t.keeping.complete(local(kept2.complete_since_time)) }),
    /* @__PURE__ */ a(Thinned, { kept: kept2 })
  ] });
};
var Thinned = ({ kept: { bucket, dropped: dropped2, snapshots, busy } }) => /* @__PURE__ */ a($, { children: [
  dropped2 && /* @__PURE__ */ a("p", { children: t.keeping.dropped(local(dropped2.time), dropped2.versions, dropped2.second_copies) }),
  !!dropped2?.months && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.keeping.lostMonths(dropped2.months) }) }),
  busy && /* @__PURE__ */ a("p", { children: t.keeping.busy(busy.map(({ path: path2 }) => safe(path2 || bucket)).join(", ")) }),
  snapshots && /* @__PURE__ */ a("details", { children: [
    /* @__PURE__ */ a("summary", { children: t.keeping.snapshots(snapshots.length) }),
    /* @__PURE__ */ a("ul", { class: "names", children: snapshots.toReversed().map(({ time, is_complete }) => /* @__PURE__ */ a("li", { children: [
      /* @__PURE__ */ a("a", { href: pastLink(bucket, time, ""), children: local(time) }),
      " ",
      !is_complete && /* @__PURE__ */ a(Mark, { state: "warn", children: t.keeping.lacksFiles })
    ] }, time)) })
  ] })
] });
var erasure = (kept2, { mode, days, space }) => {
  if (kept2.mode === "off") return null;
  if (mode && mode !== "on") return mode;
  const lowersSpace = (space ?? Infinity) < (kept2.is_capped ? kept2.space : Infinity);
  return kept2.mode === "on" && ((days ?? Infinity) < kept2.days || lowersSpace) ? "on" : null;
};
var Limits = ({ kept: kept2, reload }) => {
  const [draft, setDraft2] = s({});
  const [asks, setAsks] = s(null);
  const { busy, state, change } = useChange(kept2.bucket, () => {
    setDraft2({});
    reload();
  });
  const mode = draft.mode ?? kept2.mode;
  const request2 = {
    mode: mode === kept2.mode ? null : mode,
    days: draft.days && mode === "on" ? Number(draft.days) : null,
    space: draft.space && mode !== "off" ? Math.round(Number(draft.space) * GIB) : null,
    ...draft.space === "" && kept2.is_capped && { automatic_space: true }
  };
  const submit = (event) => {
    event.preventDefault();
    const warning = erasure(kept2, request2);
    if (warning) setAsks(warning);
    else change(request2);
  };
  const field = (name, value) => /* @__PURE__ */ a("label", { children: [
    t.keeping[name],
    /* @__PURE__ */ a(
      "input",
      {
        type: "number",
        required: name === "days",
        placeholder: name === "space" ? t.keeping.noLimit : void 0,
        min: 0,
        step: name === "days" ? 1 : "any",
        value: draft[name] ?? value,
        onInput: (event) => setDraft2({ ...draft, [name]: event.currentTarget.value })
      }
    )
  ] });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("form", { onSubmit: submit, children: [
      /* @__PURE__ */ a(Mode, { kept: kept2, mode, choose: (chosen2) => setDraft2({ ...draft, mode: chosen2 }) }),
      mode === "on" && field("days", kept2.days),
      mode !== "off" && field("space", kept2.is_capped ? Number((kept2.space / GIB).toPrecision(3)) : ""),
      state,
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy || Object.values(request2).every((value) => value === null), children: t.save })
    ] }),
    asks && /* @__PURE__ */ a(Warning, { about: asks, agree: () => change(request2), close: () => setAsks(null) })
  ] });
};
var Mode = ({ kept: kept2, mode, choose: choose2 }) => /* @__PURE__ */ a("label", { children: [
  t.keeping.mode,
  /* @__PURE__ */ a("select", { value: mode, onChange: (event) => choose2(event.currentTarget.value), children: Object.entries(t.keeping.modes).map(([id, text2]) => /* @__PURE__ */ a("option", { value: id, disabled: !!kept2.hold && id !== "on" && id !== kept2.mode, children: text2 }, id)) })
] });
var Warning = ({ about, agree, close: close3 }) => {
  const title = about === "on" ? t.keeping.lower : t.keeping.eraseTitle;
  return /* @__PURE__ */ a(Ask, { title, action: title, isFinal: true, send: async () => agree(), close: close3, children: [
    /* @__PURE__ */ a("p", { children: t.keeping.erases[about] }),
    /* @__PURE__ */ a("p", { children: t.keeping.eraseText })
  ] });
};
var Hold = ({ kept: { bucket, hold, mode }, reload }) => {
  const [asks, setAsks] = s(null);
  const close3 = () => setAsks(null);
  const url = `/v1/buckets/${bucket}/hold`;
  const begin2 = (reason) => ask(url, { method: "PUT", json: { reason } }).then(reload);
  const end3 = () => ask(url, { method: "DELETE" }).then(reload);
  const { beginHold, endHold } = t.keeping;
  return /* @__PURE__ */ a("section", { "aria-label": t.keeping.hold, children: [
    /* @__PURE__ */ a("h2", { children: t.keeping.hold }),
    hold && /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a("b", { children: t.keeping.isHeld(safe(hold.reason)) }),
      " ",
      /* @__PURE__ */ a("small", { children: t.keeping.heldSince(local(hold.time)) })
    ] }),
    /* @__PURE__ */ a("p", { children: t.keeping.holdText }),
    mode !== "on" && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: hold ? "warn" : "none", children: t.keeping.holdInVain }) }),
    /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(hold ? "end" : "begin"), children: hold ? endHold : beginHold }),
    asks === "begin" && /* @__PURE__ */ a(Ask, { title: beginHold, action: beginHold, send: (field) => begin2(field("reason")), close: close3, children: [
      /* @__PURE__ */ a("label", { children: [
        t.keeping.reason,
        /* @__PURE__ */ a("input", { name: "reason", required: true })
      ] }),
      /* @__PURE__ */ a("p", { children: t.keeping.reasonText })
    ] }),
    asks === "end" && /* @__PURE__ */ a(Ask, { title: endHold, action: endHold, isFinal: true, send: end3, close: close3, children: /* @__PURE__ */ a("p", { children: t.keeping.endHoldText }) })
  ] });
};

// src/address.ts
var ALPHABET = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
var LENGTH = 25;
var isAddress = (text2) => {
  if (!text2.startsWith("1") || text2.length > 40) return false;
  let value = 0n;
  for (const char of text2) {
    const digit = ALPHABET.indexOf(char);
    if (digit < 0) return false;
    value = value * 58n + BigInt(digit);
  }
  const bytes = new Uint8Array(LENGTH);
  for (let at = LENGTH - 1; at >= 0; at -= 1) {
    bytes[at] = Number(value % 256n);
    value /= 256n;
  }
  const sum = sha256(sha256(bytes.subarray(0, 21)));
  return value === 0n && bytes[0] === 0 && bytes.subarray(21).every((byte, at) => byte === sum[at]);
};

// src/screens/wallet.tsx
var Wallet = ({ name }) => {
  const { data, failure, reload } = useData(() => ask("/v1/wallets"), []);
  const [makes, setMakes] = s(false);
  const { busy, failure: unsealed, run } = useWork();
  const shown2 = name || data?.wallets[0]?.name;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Title, { children: t.screens.wallet }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setMakes(true), children: t.newWallet }),
        /* @__PURE__ */ a(More, { label: t.moreOf(t.screens.wallet), children: /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(() => post("/v1/mine")), children: t.sealNow }) })
      ] })
    ] }),
    /* @__PURE__ */ a("p", { children: t.coinsExplained }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unsealed, again: reload }),
    /* @__PURE__ */ a("ul", { class: "cards", children: data?.wallets.map((wallet) => /* @__PURE__ */ a(Card5, { wallet, done: reload }, wallet.name)) }),
    shown2 && /* @__PURE__ */ a(Came, { name: shown2, coins: data?.wallets.map((wallet) => wallet.balance) ?? [] }, shown2),
    makes && /* @__PURE__ */ a(NewWallet, { close: () => setMakes(false), done: reload })
  ] });
};
var Card5 = ({ wallet, done }) => {
  const [sends, setSends] = s(false);
  const [rotates, setRotates] = s(false);
  const [isRotated, setRotated] = s(false);
  const rotate = (field) => post(`/v1/wallets/${wallet.name}/rotate`, { passphrase: field("passphrase") || null }).then(() => setRotated(true));
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: /* @__PURE__ */ a("a", { href: link("wallet", wallet.name), children: wallet.name }) }),
    /* @__PURE__ */ a("p", { class: "big", children: t.coins(wallet.balance) }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("code", { children: wallet.address }) }),
    wallet.sealed && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.hasPassphrase }) }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", disabled: wallet.balance === 0, onClick: () => setSends(true), children: t.send }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => void navigator.clipboard.writeText(wallet.address), children: t.copyAddress }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => setRotates(true), children: t.rotate })
    ] }),
    /* @__PURE__ */ a("p", { role: "status", children: isRotated && /* @__PURE__ */ a(Mark, { state: "ok", children: t.rotated }) }),
    isRotated && /* @__PURE__ */ a(Command, { text: `wizefs wallet export ${wallet.name} -o new.key` }),
    rotates && /* @__PURE__ */ a(Ask, { title: t.rotate, action: t.rotate, isFinal: true, send: rotate, close: () => setRotates(false), children: [
      /* @__PURE__ */ a("p", { children: t.rotateText }),
      wallet.sealed && /* @__PURE__ */ a("label", { children: [
        t.passphrase,
        /* @__PURE__ */ a("input", { name: "passphrase", type: "password", required: true })
      ] })
    ] }),
    sends && /* @__PURE__ */ a(Send, { wallet, close: () => setSends(false), done })
  ] });
};
var Send = ({ wallet, close: close3, done }) => {
  const [to, setTo] = s("");
  const [amount, setAmount] = s("");
  const [passphrase, setPassphrase] = s("");
  const { busy, failure, run } = useWork();
  const coins3 = /^[1-9]\d{0,14}$/.test(amount) ? Number(amount) : 0;
  const rest = wallet.balance - coins3;
  const isValid = isAddress(to) && coins3 > 0 && rest >= 0;
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      const given = wallet.sealed ? { passphrase } : {};
      await post(`/v1/wallets/${wallet.name}/send`, { to, amount: coins3, ...given });
      close3();
      done();
    });
  };
  return /* @__PURE__ */ a(Dialog, { title: t.sendFrom(wallet.name), close: close3, children: /* @__PURE__ */ a("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a(Receiver, { to, setTo }),
    /* @__PURE__ */ a("label", { children: [
      t.amount,
      /* @__PURE__ */ a(
        "input",
        {
          value: amount,
          required: true,
          inputmode: "numeric",
          onInput: (event) => setAmount(event.currentTarget.value)
        }
      )
    ] }),
    wallet.sealed && /* @__PURE__ */ a("label", { children: [
      t.passphrase,
      /* @__PURE__ */ a(
        "input",
        {
          type: "password",
          value: passphrase,
          required: true,
          onInput: (event) => setPassphrase(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a("p", { role: "status", children: coins3 > 0 && (rest < 0 ? /* @__PURE__ */ a(Mark, { state: "bad", children: t.tooMuch(number(wallet.balance)) }) : t.remains(number(coins3), number(rest))) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy || !isValid, children: t.sendCoins(number(coins3)) }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close3, children: t.cancel })
    ] })
  ] }) });
};
var Receiver = ({ to, setTo }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("label", { children: [
    t.receiver,
    /* @__PURE__ */ a(
      "input",
      {
        value: to,
        required: true,
        autocomplete: "off",
        spellcheck: false,
        onInput: (event) => setTo(event.currentTarget.value.trim())
      }
    )
  ] }),
  to && !isAddress(to) && /* @__PURE__ */ a("p", { role: "status", children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.noAddress }) })
] });
var NewWallet = ({ close: close3, done }) => {
  const [name, setName] = s("");
  const [passphrase, setPassphrase] = s("");
  const { busy, failure, run } = useWork();
  const make2 = (event) => {
    event.preventDefault();
    run(async () => {
      await post("/v1/wallets", { name, ...passphrase ? { passphrase } : {} });
      close3();
      done();
    });
  };
  return /* @__PURE__ */ a(Dialog, { title: t.newWallet, close: close3, children: /* @__PURE__ */ a("form", { onSubmit: make2, children: [
    /* @__PURE__ */ a("label", { children: [
      t.name,
      /* @__PURE__ */ a("input", { value: name, required: true, autocomplete: "off", onInput: (event) => setName(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a("label", { children: [
      t.passphraseIfWanted,
      /* @__PURE__ */ a(
        "input",
        {
          type: "password",
          value: passphrase,
          autocomplete: "new-password",
          onInput: (event) => setPassphrase(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a(Weakness, { passphrase }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.passphraseLost }) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: t.newWallet })
  ] }) });
};
var Came = ({ name, coins: coins3 }) => {
  const { data, failure } = useData(() => all(`/v1/wallets/${name}/log?n=100`), [name, coins3], false);
  return /* @__PURE__ */ a("section", { "aria-label": t.cameAndWent, children: [
    /* @__PURE__ */ a("h2", { children: t.cameAndWentOf(name) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    data?.length === 0 && /* @__PURE__ */ a("p", { children: t.nothingYet }),
    /* @__PURE__ */ a("ol", { class: "line", children: data?.map((line2) => /* @__PURE__ */ a("li", { children: [
      /* @__PURE__ */ a(Time, { of: line2.time }),
      ": ",
      /* @__PURE__ */ a(Sentence, { line: line2 }),
      line2.to?.map((receiver) => /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: [
        t.coins(receiver.amount),
        " → ",
        /* @__PURE__ */ a("code", { children: receiver.address })
      ] }) }, receiver.address))
    ] }, line2.txid)) })
  ] });
};
export {
  Activity,
  Backup,
  Calls,
  Check,
  Computers,
  Conversation,
  Deleted,
  Export,
  Files,
  Findings2 as Findings,
  Ledger,
  Messages,
  OneToken,
  Past,
  Rescuing,
  Restore,
  Search,
  Settings,
  Sites,
  StakeNotices,
  Status,
  Tokens,
  Versions,
  Wallet,
  WarningsOfChanges,
  WarningsOfScreen
};
