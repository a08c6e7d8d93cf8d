import {
  $,
  A,
  Ask,
  AskButton,
  Choose,
  Command,
  CopyButton,
  Dialog,
  Failure,
  Keeping,
  LANGUAGE,
  LANGUAGES,
  MOST_SAVED_NOTE,
  Mark,
  Mint,
  Moment,
  More,
  MoreOfFolder,
  Said,
  Tick,
  Time,
  Title,
  TokenLink,
  Trouble,
  Unlock,
  Until,
  WITNESSES,
  Weakness,
  Witnesses,
  _,
  __export,
  a,
  all,
  ask,
  atQuery,
  awaited,
  canRestore,
  chosen,
  decode,
  digest,
  download,
  dropped,
  encode,
  endAll,
  exact,
  failureOf,
  fileUrl,
  go,
  goneSince,
  inBase64,
  join,
  language,
  last,
  lines,
  link,
  local,
  minute,
  momentOf,
  notice,
  now,
  number,
  ownerOf,
  parent,
  pastLink,
  pathOf,
  post,
  randomPassphrase,
  region,
  request,
  route,
  routeOf,
  s,
  safe,
  safeText,
  saveAs,
  scheme,
  setScheme,
  sha256,
  short,
  size,
  start,
  t,
  titleOf,
  untilOf,
  upload,
  useChange,
  useData,
  useFolder,
  useProgress,
  useWork,
  wanted,
  y
} from "./shared.js";

// src/screens/check.tsx
var load = () => import("./proof.js");
var Check = () => {
  const place = _(null);
  const { failure, run } = useWork();
  y(
    () => run(async () => {
      const { showChecker } = await load();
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
  const compare = ({ currentTarget: chooser }) => {
    const file = chooser.files?.[0];
    if (!file) return;
    chooser.value = "";
    setResult(null);
    run(async () => {
      const { compareKept } = await load();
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
    /* @__PURE__ */ a("input", { ref: input, type: "file", hidden: true, "aria-label": t.chooseCheckpoint, onChange: compare }),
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
  why: "Jetzt vertrauen diese Computer einander, und jeder kann alle Ordner lesen. Das passt zu einem einzigen Besitzer. Gehören sie Organisationen, die einander nicht vertrauen, lassen Sie sie nach Einsatz abstimmen. Dann kann keiner die Geschichte umschreiben oder die Ordner eines anderen ändern.",
  how: "So stellen Sie um",
  needs: "Sie brauchen mindestens vier Computer. Die Geschichte bleibt, aber es gibt keinen Weg zurück. Ein Ordner, den ein Computer kopiert hat, bleibt dort lesbar.",
  tooFew: (count) => `Bisher können nur ${count} abstimmen. Fügen Sie zuerst weitere Computer hinzu`,
  giveStep: "Geben Sie jedem Computer Münzen. Am Anfang hat der erste Computer alle. Sie kosten nichts.",
  lockStep: "Setzen Sie auf jedem Computer Münzen ein, am besten gleich viele. Sie werden zum Gewicht seiner Stimme.",
  agreeStep: "Dann erscheint oben auf dieser Seite ein Antrag. Stimmen Sie ihm auf jedem Computer zu.",
  notLocked: "noch nichts",
  tooHeavy: (name) => `${name} hätte ein Drittel der Stimmen oder mehr. Setzen Sie auf den anderen Computern mehr Münzen ein`,
  rule: "Eine Änderung ist endgültig, wenn Computer mit mehr als zwei Dritteln des Gewichts sie signiert haben.",
  mayFail: (count) => count === 1 ? "Ein beliebiger Computer darf ausfallen oder lügen" : `${count} beliebige Computer dürfen ausfallen oder lügen`,
  noneMayFail: "Fällt ein Computer aus, kann die Geschichte stillstehen. Lassen Sie weitere Computer Münzen einsetzen",
  standsStill: (names) => `Die Geschichte steht still. Diese Computer fehlen: ${names}`,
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
  lockText: "Die Münzen zählen als Ihre Stimme, sobald die anderen zustimmen. Kein Computer darf ein Drittel der Stimmen oder mehr haben. Signiert dieser Computer zwei verschiedene Geschichten, verliert er die Münzen.",
  giveUp: "Stimme aufgeben",
  giveUpText: "Dieser Computer stimmt ab sofort nicht mehr ab und bekommt seine Münzen nach 21 Tagen zurück. Er behält seine Ordner. Mit weniger Stimmen steht die Geschichte leichter still.",
  unlock: "Münzen zurücknehmen",
  unlockText: "Dieser Computer bekommt seine Münzen nach 21 Tagen zurück. Die Computer können erst umstellen, wenn er wieder Münzen einsetzt."
};
var abstaining = {
  title: "Dieser Computer stimmt nicht ab",
  why: "Seine Daten wurden kopiert oder wiederhergestellt, also kann er eine Stimme vergessen haben. Er stimmt von selbst wieder ab, wenn die anderen eine seiner Änderungen endgültig gemacht haben.",
  vote: "Trotzdem abstimmen",
  risk: "Dieser Computer kann dann doppelt signieren und seine Münzen und seine Stimme verlieren. Tun Sie das nur, wenn die Geschichte ohne ihn nicht weitergeht. Stellen Sie vorher sicher, dass das Original dieser Kopie ausgeschaltet ist."
};
var allowance = {
  title: "Tageskontingent",
  text: (size2) => `Jeder Computer darf der Geschichte ${size2} am Tag hinzufügen. Mehr wartet auf den nächsten Tag. Der Inhalt von Dateien zählt nicht.`,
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
  isSeen: "Alle Computer dieser Geschichte sehen für immer den Namen des Ordners und die Pfade, Größen und Hashes seiner Dateien",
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
  why: "Now these computers trust one another, and each can read all folders. That suits one owner. If they belong to organisations that do not trust one another, let them vote by stake. Then none of them can rewrite the history, or change the folders of another.",
  how: "How to switch",
  needs: "You need at least four computers. The history stays, but there is no way back. A folder that a computer has copied stays readable there.",
  tooFew: (count) => `Only ${count} can vote so far. Add more computers first`,
  giveStep: "Give each computer coins. The first computer has all of them at the beginning. They cost nothing.",
  lockStep: "Lock coins on each computer, best the same number. They become the weight of its vote.",
  agreeStep: "A request then appears at the top of this page. Agree to it on each computer.",
  notLocked: "nothing yet",
  tooHeavy: (name) => `${name} would have a third of the votes or more. Lock more coins on the other computers`,
  rule: "A change is final when computers with more than two thirds of the weight have signed it.",
  mayFail: (count) => count === 1 ? "Any one computer may fail or lie" : `Any ${count} computers may fail or lie`,
  noneMayFail: "If one computer fails, the history can stand still. Let more computers lock coins",
  standsStill: (names) => `The history stands still. These computers are missing: ${names}`,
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
  lockText: "The coins count as your vote once the others agree. No computer may have a third of the votes or more. If this computer signs two different histories, it loses the coins.",
  giveUp: "Give up the vote",
  giveUpText: "This computer stops voting at once, and gets its coins back after 21 days. It keeps its folders. With fewer voters, the history stands still more easily.",
  unlock: "Take the coins back",
  unlockText: "This computer gets its coins back after 21 days. The computers cannot switch until it locks coins again."
};
var abstaining2 = {
  title: "This computer does not vote",
  why: "Its data was copied or restored, so it may have forgotten a vote. It votes again by itself when the others have made one of its changes final.",
  vote: "Vote anyway",
  risk: "This computer may then sign twice, and lose its coins and its vote. Do this only if the history cannot move without it. First make sure that the original of this copy is switched off."
};
var allowance2 = {
  title: "Daily allowance",
  text: (size2) => `Each computer may add ${size2} to the history in a day. More waits for the next day. The contents of files do not count.`,
  request: "Request another allowance",
  send: "Make the request",
  field: "MiB in a day, for each computer",
  needsOthers: "It takes effect when enough computers have agreed."
};
var key2 = {
  title: "The key for auditors",
  text: "This line checks the proofs of all these computers. Give it to everybody who checks your proofs, also if they have an older key. One dishonest computer could fool that older key.",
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
  takeBack: "Take back",
  compare: "Call the people at the other computers, and read this code to one another. The same code means that you all agree to the same thing.",
  compared: "I have compared the code",
  isFinal: "Once enough computers have agreed, this takes effect, and you cannot take your agreement back.",
  switchIsFinal: "Once all computers have agreed, they vote by stake for good.",
  isDone: (code) => `The request ${code} has taken effect`,
  waitsForYou: "A request waits for your answer",
  made: (code) => `This needs the agreement of other computers. The request has the code ${code}`,
  show: "Show the request",
  joinAgain: "The people there agree to it on their page Computers. After that, choose Join it again."
};
var readers2 = {
  column: "Readers",
  explained: "Only readers may have the files of a folder. A reader begins to copy after the folder was connected there once, on the page Folders.",
  none: "No readers, so there is no copy",
  noCopy: (name) => `${name}: no copy yet`,
  choose: "Choose readers",
  title: (folder) => `Readers of ${folder}`,
  text: "These computers may copy and read all files of the folder. They cannot change it.",
  keeps: "A computer that you take off the list may keep what it has copied.",
  save: "Save the readers"
};
var newFolder2 = {
  isSeen: "All computers of this history see the name of the folder, and the paths, sizes and hashes of its files, for ever",
  encrypt: "To hide the names of the files, tick “Encrypt it”. Other computers get the files only if you make them readers."
};

// src/texts/stake.ts
var words = language === "de" ? de_stake_exports : en_stake_exports;

// src/screens/readers.tsx
var Readers = ({ bucket, nodes, show, done }) => {
  const path = `/v1/buckets/${bucket.bucket}/readers`;
  const holders = bucket.copies.map((copy) => copy.node);
  const { data, failure, reload } = useData(() => ask(path), [path, bucket.home, holders], false);
  useProgress(!!data?.readers.some((name) => !holders.includes(name)), done);
  const save = async (readers3) => {
    await ask(path, { method: "PUT", json: { readers: readers3 } });
    reload();
    done();
  };
  const isHome = nodes.some((node) => node.own && node.name === bucket.home);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data?.readers.length === 0 && /* @__PURE__ */ a("div", { children: words.readers.none }),
    data?.readers.map((name) => {
      const copy = bucket.copies.find(({ node }) => node === name);
      return /* @__PURE__ */ a("div", { children: copy ? show(copy) : /* @__PURE__ */ a(Mark, { state: "none", children: words.readers.noCopy(name) }) }, name);
    }),
    data && isHome && /* @__PURE__ */ a(Choose2, { now: data, others: nodes.filter((node) => !node.own), save })
  ] });
};
var Choose2 = ({ now: now2, others, save }) => {
  const send = (field) => save(others.filter((node) => field(`reader-${node.number}`)).map((node) => node.name));
  return /* @__PURE__ */ a(
    AskButton,
    {
      label: words.readers.choose,
      title: words.readers.title(now2.bucket),
      action: words.readers.save,
      send,
      children: [
        /* @__PURE__ */ a("fieldset", { children: [
          /* @__PURE__ */ a("legend", { children: words.readers.text }),
          others.map((node) => /* @__PURE__ */ a("label", { class: "tick", children: [
            /* @__PURE__ */ a("input", { type: "checkbox", name: `reader-${node.number}`, defaultChecked: now2.readers.includes(node.name) }),
            node.name
          ] }, node.number))
        ] }),
        /* @__PURE__ */ a("p", { children: words.readers.keeps })
      ]
    }
  );
};

// src/screens/requests.tsx
var titleOf2 = ({ kind }) => words.requests.kinds[kind] ?? words.requests.otherKind;
var linkTo = (shortId) => link("computers", "request", shortId);
var requestIn = (failure) => failure?.kind === "not-final" ? /\brequest ([\da-f]{8,})\b/.exec(failure.message)?.[1] ?? null : null;
var Requested = ({ title, shortId, afterwards, close }) => /* @__PURE__ */ a(Dialog, { title, close, children: [
  /* @__PURE__ */ a("p", { role: "status", children: [
    words.requests.made(shortId),
    "."
  ] }),
  afterwards && /* @__PURE__ */ a("p", { children: afterwards }),
  /* @__PURE__ */ a("a", { class: "button main", href: linkTo(shortId), onClick: close, children: words.requests.show })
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
    /* @__PURE__ */ a("p", { role: "status", children: last2?.is_done && /* @__PURE__ */ a(Mark, { state: "ok", children: words.requests.isDone(last2.request.short_id) }) }),
    !!data?.requests.length && /* @__PURE__ */ a("section", { "aria-label": words.requests.title, children: [
      /* @__PURE__ */ a("h2", { children: words.requests.title }),
      /* @__PURE__ */ a("ul", { class: "requests", children: data.requests.map((request2) => /* @__PURE__ */ a(Card, { request: request2, mayAgree: request2.waiting.includes(own3), answered }, request2.id)) })
    ] })
  ] });
};
var Wording = ({ request: request2 }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("p", { class: "note written", lang: "en", children: safe(request2.text) }),
  /* @__PURE__ */ a("p", { class: "big", children: [
    words.requests.code,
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
    /* @__PURE__ */ a("h3", { ref: heading, tabIndex: -1, children: titleOf2(request2) }),
    /* @__PURE__ */ a(Wording, { request: request2 }),
    /* @__PURE__ */ a("p", { children: words.requests.agreed(request2.agreed.join(", ") || words.requests.nobody) }),
    /* @__PURE__ */ a("p", { children: words.requests.waiting(request2.waiting.join(", ")) }),
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      request2.own && /* @__PURE__ */ a(Mark, { state: "ok", children: words.requests.ownAgreed }),
      request2.own && /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(() => answer(request2, "DELETE").then(answered)), children: words.requests.takeBack }),
      !request2.own && mayAgree && /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => setAsks(true), children: words.requests.agree })
    ] }),
    asks && /* @__PURE__ */ a(Agree, { request: request2, answered, close: () => setAsks(false) })
  ] });
};
var Agree = ({ request: request2, answered, close }) => /* @__PURE__ */ a(
  Ask,
  {
    title: titleOf2(request2),
    action: words.requests.agree,
    send: () => answer(request2, "PUT").then(answered),
    close,
    children: [
      /* @__PURE__ */ a(Wording, { request: request2 }),
      /* @__PURE__ */ a("p", { children: words.requests.compare }),
      /* @__PURE__ */ a("p", { children: request2.kind === "switch" ? words.requests.switchIsFinal : words.requests.isFinal }),
      /* @__PURE__ */ a("label", { class: "tick", children: [
        /* @__PURE__ */ a("input", { type: "checkbox", required: true }),
        words.requests.compared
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
    isStaked && buckets.length > 0 && /* @__PURE__ */ a("p", { children: words.readers.explained }),
    buckets.length > 0 && /* @__PURE__ */ a("table", { class: "boxed tight", children: [
      /* @__PURE__ */ a("thead", { children: /* @__PURE__ */ a("tr", { children: [
        /* @__PURE__ */ a("th", { scope: "col", children: t.folder }),
        /* @__PURE__ */ a("th", { scope: "col", children: t.changedOn }),
        /* @__PURE__ */ a("th", { scope: "col", children: isStaked ? words.readers.column : t.copiesOn }),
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
    /* @__PURE__ */ a("th", { scope: "row", children: bucket.bucket }),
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
var HandOver = ({ bucket, others, close, done }) => {
  const { busy, failure, run } = useWork();
  const [chosen2, setChosen] = s(others[0]?.name ?? "");
  const send = (event) => {
    event.preventDefault();
    run(async () => {
      await hand(bucket.bucket, chosen2);
      close();
      done();
    });
  };
  const shortId = requestIn(failure);
  if (shortId) return /* @__PURE__ */ a(Requested, { title: t.handOverTitle(bucket.bucket), shortId, close });
  return /* @__PURE__ */ a(Dialog, { title: t.handOverTitle(bucket.bucket), close, children: /* @__PURE__ */ a("form", { onSubmit: send, children: [
    /* @__PURE__ */ a("label", { children: [
      t.handTo,
      /* @__PURE__ */ a("select", { value: chosen2, onChange: (event) => setChosen(event.currentTarget.value), children: others.map((node) => /* @__PURE__ */ a("option", { value: node.name, children: node.name }, node.name)) })
    ] }),
    /* @__PURE__ */ a("p", { children: t.handOverText(chosen2) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: busy ? t.handingOver : t.handOver }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
    ] })
  ] }) });
};
var TakeOver = ({ bucket, own: own3, close, done }) => {
  const { busy, failure, run } = useWork();
  const take = () => run(async () => {
    const json = { node: own3, force: true };
    const reply = await ask(`/v1/buckets/${bucket.bucket}/home`, { method: "PUT", json });
    close();
    done(reply);
  });
  const shortId = requestIn(failure);
  if (shortId) return /* @__PURE__ */ a(Requested, { title: t.takeOverTitle(bucket.bucket), shortId, close });
  return /* @__PURE__ */ a(Dialog, { title: t.takeOverTitle(bucket.bucket), close, children: [
    /* @__PURE__ */ a("p", { children: t.takeOverText(bucket.home ?? t.hasLeft) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: take, children: t.takeOver }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
    ] })
  ] });
};
var Missing = ({ taken, close }) => /* @__PURE__ */ a(Dialog, { title: t.takenWithout(taken.bucket, taken.missing), close, children: /* @__PURE__ */ a("ul", { children: taken.lacking?.map(({ path }) => /* @__PURE__ */ a("li", { children: safe(path) }, path)) }) });

// src/screens/invite.tsx
var Invite = ({ url: url2, texts, close }) => {
  const { busy, failure, run } = useWork();
  const [at, setAt] = s("");
  const [made, setMade] = s(null);
  const invite3 = (event) => {
    event.preventDefault();
    run(async () => setMade(await post(url2, at.trim() ? { at: at.trim() } : {})));
  };
  return /* @__PURE__ */ a(Dialog, { title: texts.title, close, children: made ? /* @__PURE__ */ a($, { children: [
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
  list: () => list,
  own: () => own,
  shards: () => shards
});
var shards = {
  title: "Shards",
  why: "Ein Shard führt eine eigene Geschichte, etwa die eines anderen Standorts. Eine Hauptkette hält von Zeit zu Zeit fest, wie weit diese Geschichte gewachsen ist. So ein Eintrag heißt Anker. Ein einziger Schlüssel prüft dann die Nachweise aller Shards.",
  isMain: "Diese Geschichte ist die Hauptkette dieser Shards. Jeder behält seine eigene Geschichte und seine Dateien. Ein Anker hält hier fest, wie weit seine Geschichte gewachsen ist."
};
var invite = {
  title: "Shard einladen",
  text: "Auf dem anderen Computer muss wizefs installiert sein. Er behält seine Ordner und seine Geschichte. Sie bekommen eine Zeile dafür.",
  line: "Öffnen Sie auf dem anderen Computer die Seite Computer, wählen Sie Shard werden, und fügen Sie diese Zeile ein. In einem Terminal geht es auch:",
  sees: "Der Shard bekommt keine Ihrer Dateien, und Sie bekommen keine von ihm. Er erscheint auf dieser Seite, sobald er dabei ist.",
  needsOthers: "Die anderen Computer müssen zuerst zustimmen."
};
var join2 = {
  title: "Shard werden",
  text: "Öffnen Sie diese Seite auf einem Computer der Hauptkette, und wählen Sie Shard einladen. Sie zeigt eine Zeile. Kopieren Sie sie hierher.",
  line: "Die Zeile von der Hauptkette",
  name: "Name dieses Shards, wenn Sie einen anderen als den des Computers möchten",
  means: "Ihre Ordner und Ihre Geschichte bleiben hier. Die Hauptkette erfährt, wie groß die Geschichte ist und wann sie wächst, aber weder Namen noch Inhalte von Dateien. Der Name des Shards lässt sich später nicht ändern.",
  isForComputer: "Diese Zeile fügt einen Computer hinzu. Wählen Sie für einen Shard dort Shard einladen",
  isForShard: "Diese Zeile lädt einen Shard ein. Wählen Sie weiter unten auf dieser Seite Shard werden",
  afterRequest: "Die Leute dort stimmen auf ihrer Seite Computer zu. Senden Sie danach hier dieselbe Zeile noch einmal.",
  keepsFolders: "Um ein Shard zu werden, müssen Sie nichts entfernen. Wählen Sie weiter unten Shard werden.",
  isAway: "Die Hauptkette ist nicht erreichbar, oder zu wenige ihrer Computer laufen. Senden Sie dieselbe Zeile später noch einmal",
  anew: "Neue Einladung verwenden",
  anewText: "Das hilft, wenn die Hauptkette diesen Shard beendet hat, neue Adressen hat oder eine andere Geschichte verankert hat.",
  again: "Diese Geschichte gilt, auch wenn sie die verankerte nicht fortsetzt",
  againMeans: "Alle sehen dann einen Neuanfang, weil frühere Nachweise späteren widersprechen können."
};
var own = {
  is: (name, main) => `Diese Geschichte ist der Shard ${name}. Die Hauptkette von ${main} hält fest, wie weit sie gewachsen ist. So ein Eintrag heißt Anker.`,
  isAnchored: "Alle Änderungen sind verankert",
  never: "Noch nichts ist verankert",
  notFinal: "Die neuesten Änderungen werden verankert, sobald sie endgültig sind",
  unanchored: (count, shown) => `${shown} ${count === 1 ? "Änderung ist" : "Änderungen sind"} noch nicht verankert`,
  since: "Nicht verankert seit:",
  soon: "wizefs verankert eine Änderung nach etwa einer Minute von selbst.",
  isAway: "Die Hauptkette war nicht erreichbar",
  isAwayText: "Sie können weiterarbeiten. wizefs versucht es wieder, und der nächste Anker schließt die Lücke.",
  isRefused: "Die Hauptkette verankert diese Geschichte nicht",
  isRefusedText: "Sie können weiterarbeiten. Um wieder Anker zu bekommen, bitten Sie die Hauptkette um eine neue Einladung.",
  hasFailed: "Der letzte Versuch zu verankern ist gescheitert",
  oldKeys: (count) => count === 1 ? "Ein ersetzter Schlüssel der Geldbörse kann bis zum nächsten Anker noch Münzen auf der Hauptkette ausgeben" : `${count} ersetzte Schlüssel der Geldbörse können bis zum nächsten Anker noch Münzen auf der Hauptkette ausgeben`,
  anchor: "Jetzt verankern",
  isAnchoring: "Die Hauptkette wird gefragt"
};
var list = {
  title: "Alle Shards der Hauptkette",
  isLoading: "Die Liste wird von der Hauptkette geholt",
  isAway: "Es gibt keine Liste, solange die Hauptkette nicht erreichbar ist",
  isRefused: "Die Hauptkette gibt diesem Shard ihre Liste nicht",
  isOwn: "Diese Geschichte",
  last: "Letzter Anker:",
  size: (entries) => `Verankert: ${entries}`,
  restarts: (count) => `Die Geschichte wurde ${count === 1 ? "einmal" : `${count}-mal`} neu angefangen. Frühere Nachweise können späteren widersprechen`,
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
  text: (name) => `${name} bekommt keine Anker mehr. Dateien und Geschichte bleiben dort, und vorhandene Nachweise bleiben gültig. Der Name bleibt vergeben. Mit einer neuen Einladung kann der Shard zurückkehren.`
};
var leave = {
  title: "Hauptkette verlassen",
  text: "Diese Geschichte bekommt keine Anker mehr. Sie behalten alle Ordner und die ganze Geschichte, und vorhandene Nachweise bleiben gültig. Mit einer neuen Einladung können Sie unter demselben Namen zurückkehren.",
  anchorFirst: "Manche Änderungen haben vielleicht noch keinen Anker. Wählen Sie zuerst Jetzt verankern, wenn sie einen bekommen sollen",
  afterRequest: "Wenn die anderen zugestimmt haben, bitten Sie die Leute der Hauptkette, die Verankerung auch dort zu beenden.",
  isDone: "Diese Geschichte ist kein Shard mehr",
  stillListed: "Die Hauptkette hat es nicht erfahren und führt diesen Shard noch"
};

// src/texts/en-shards.ts
var en_shards_exports = {};
__export(en_shards_exports, {
  end: () => end2,
  invite: () => invite2,
  join: () => join3,
  key: () => key4,
  leave: () => leave2,
  list: () => list2,
  own: () => own2,
  shards: () => shards2
});
var shards2 = {
  title: "Shards",
  why: "A shard keeps a history of its own, for example that of another site. A main chain records from time to time how far that history has grown. Such a record is an anchor. One key then checks the proofs of all shards.",
  isMain: "This history is the main chain of these shards. Each keeps its own history and files. An anchor here records how far that history has grown."
};
var invite2 = {
  title: "Invite a shard",
  text: "wizefs must be installed on the other computer. It keeps its folders and its history. You get one line for it.",
  line: "On the other computer, open the page Computers, choose Become a shard, and paste this line. In a terminal, it works as well:",
  sees: "The shard gets none of your files, and you get none of its files. It appears on this page when it has joined.",
  needsOthers: "The other computers must agree first."
};
var join3 = {
  title: "Become a shard",
  text: "On a computer of the main chain, open this page, and choose Invite a shard. It shows a line. Copy it here.",
  line: "The line from the main chain",
  name: "Name of this shard, if you want another one than that of the computer",
  means: "Your folders and your history stay here. The main chain learns how large the history is and when it grows, but no names or contents of files. The name of the shard cannot be changed later.",
  isForComputer: "This line adds a computer. For a shard, choose Invite a shard on the other computer",
  isForShard: "This line invites a shard. Choose Become a shard, further down on this page",
  keepsFolders: "To become a shard, you need not remove anything. Choose Become a shard, further down.",
  afterRequest: "The people there agree to it on their page Computers. After that, send the same line here again.",
  isAway: "The main chain cannot be reached, or too few of its computers run. Send the same line again later",
  anew: "Use a new invitation",
  anewText: "This helps if the main chain has ended this shard, has new addresses, or has anchored another history.",
  again: "This history counts, even if it does not continue the anchored one",
  againMeans: "Everybody then sees a restart, because earlier proofs may contradict later ones."
};
var own2 = {
  is: (name, main) => `This history is the shard ${name}. The main chain of ${main} records how far it has grown. Such a record is an anchor.`,
  isAnchored: "All changes are anchored",
  never: "Nothing is anchored yet",
  notFinal: "The newest changes are anchored once they are final",
  unanchored: (count, shown) => `${shown} ${count === 1 ? "change is" : "changes are"} not anchored yet`,
  since: "Not anchored since:",
  soon: "wizefs anchors a change by itself after about a minute.",
  isAway: "The main chain could not be reached",
  isAwayText: "You can go on working. wizefs tries again, and the next anchor covers the gap.",
  isRefused: "The main chain does not anchor this history",
  isRefusedText: "You can go on working. To get anchors again, ask the main chain for a new invitation.",
  hasFailed: "The last attempt to anchor has failed",
  oldKeys: (count) => count === 1 ? "A replaced wallet key can still spend coins on the main chain, until the next anchor" : `${count} replaced wallet keys can still spend coins on the main chain, until the next anchor`,
  anchor: "Anchor now",
  isAnchoring: "Asking the main chain"
};
var list2 = {
  title: "All shards of the main chain",
  isLoading: "Asking the main chain for the list",
  isAway: "There is no list while the main chain cannot be reached",
  isRefused: "The main chain does not give its list to this shard",
  isOwn: "This history",
  last: "Last anchor:",
  size: (entries) => `Anchored: ${entries}`,
  restarts: (count) => `Its history was restarted ${count === 1 ? "once" : `${count} times`}. Earlier proofs may contradict later ones`,
  hasEnded: "Ended: it gets no more anchors",
  folders: (names) => `Shown folders: ${names}`,
  at: "Published at"
};
var key4 = {
  title: "The key of the main chain",
  text: "This line checks the proofs of all shards. Give it to everybody who checks your proofs. It accepts every shard, so they must read which one a proof names.",
  copy: "Copy the key",
  save: "Save it as a file"
};
var end2 = {
  action: "End the anchoring",
  title: (name) => `End the anchoring of ${name}`,
  text: (name) => `${name} gets no more anchors. It keeps its files and its history, and proofs that exist stay valid. Its name stays taken. With a new invitation, it can return.`
};
var leave2 = {
  title: "Leave the main chain",
  text: "This history gets no more anchors. You keep all folders and the whole history, and proofs that exist stay valid. With a new invitation, you can return under the same name.",
  anchorFirst: "Some changes may have no anchor yet. Choose Anchor now first, if they should get one",
  afterRequest: "Once the others have agreed, ask the people of the main chain to end the anchoring there, too.",
  isDone: "This history is no longer a shard",
  stillListed: "The main chain was not told, and still lists this shard"
};

// src/texts/shards.ts
var words2 = language === "de" ? de_shards_exports : en_shards_exports;

// src/screens/join.tsx
var LINE = /^(?:wizefs join )?((?:[\w.-]+|\[[\da-f:.]+\]):\d{1,5}\/[1-9A-HJ-NP-Za-km-z]{40,60})$/i;
var invitationIn = (text) => LINE.exec(text.trim().replace(/\s+/g, " "))?.[1] ?? null;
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
      /* @__PURE__ */ a("p", { children: words2.join.keepsFolders })
    ] }),
    data?.buckets.length === 0 && (!begun || hasFailed) && /* @__PURE__ */ a(Line, { begun: (host) => setBegun({ host, pid }) })
  ] });
};
var NotJoined = ({ failure }) => {
  const shortId = requestIn(failure);
  if (!shortId) return /* @__PURE__ */ a(Trouble, { failure });
  return /* @__PURE__ */ a("p", { class: "banner", role: "status", children: [
    words.requests.made(shortId),
    ". ",
    words.requests.joinAgain
  ] });
};
var Line = ({ begun }) => {
  const { busy, failure, run } = useWork();
  const [text, setText] = s("");
  const [name, setName] = s("");
  const found = invitationIn(text);
  const invitation = found && !isForShard(found) ? found : null;
  const send = (event) => {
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
  return /* @__PURE__ */ a("form", { class: "narrow", onSubmit: send, children: [
    /* @__PURE__ */ a("p", { children: t.joinText }),
    /* @__PURE__ */ a("label", { children: [
      t.joinLine,
      /* @__PURE__ */ a(
        "input",
        {
          value: text,
          required: true,
          autocomplete: "off",
          spellcheck: false,
          onInput: (event) => setText(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a("p", { role: "status", children: text.trim() && !invitation && /* @__PURE__ */ a(Mark, { state: "bad", children: found ? words2.join.isForShard : t.noInvitation }) }),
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
var isAway = ({ kind }) => kind === "not-final" || kind === "unreachable" && !goneSince.value;
var NotJoined2 = ({ failure }) => {
  const shortId = requestIn(failure);
  if (shortId)
    return /* @__PURE__ */ a("p", { class: "banner", role: "status", children: [
      words.requests.made(shortId),
      ". ",
      words2.join.afterRequest
    ] });
  return /* @__PURE__ */ a(Trouble, { failure, text: failure && isAway(failure) ? words2.join.isAway : void 0, isOpen: true });
};
var JoinMain = ({ shard, done, close }) => {
  const { busy, failure, run } = useWork();
  const [text, setText] = s("");
  const [name, setName] = s("");
  const [again, setAgain] = s(false);
  const invitation = invitationIn(text);
  const fits = !!invitation && isForShard(invitation);
  const send = (event) => {
    event.preventDefault();
    const json = { invitation, name: shard?.name ?? (name.trim() || null), again };
    run(() => ask("/v1/main", { method: "PUT", json }).then(close).finally(done));
  };
  const title = shard ? words2.join.anew : words2.join.title;
  return /* @__PURE__ */ a(Dialog, { title, close, children: /* @__PURE__ */ a("form", { onSubmit: send, autocomplete: "off", children: [
    shard && /* @__PURE__ */ a("p", { children: words2.join.anewText }),
    /* @__PURE__ */ a("p", { children: words2.join.text }),
    /* @__PURE__ */ a("label", { children: [
      words2.join.line,
      /* @__PURE__ */ a("input", { value: text, required: true, spellcheck: false, onInput: (event) => setText(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a("p", { role: "status", children: text.trim() && !fits && /* @__PURE__ */ a(Mark, { state: "bad", children: invitation ? words2.join.isForComputer : t.noInvitation }) }),
    shard ? /* @__PURE__ */ a(Tick, { label: words2.join.again, is: again, set: setAgain }) : /* @__PURE__ */ a("label", { children: [
      words2.join.name,
      /* @__PURE__ */ a(
        "input",
        {
          value: name,
          pattern: "[A-Za-z0-9][A-Za-z0-9._\\-]*",
          onInput: (event) => setName(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: shard ? words2.join.againMeans : words2.join.means }) }),
    /* @__PURE__ */ a(NotJoined2, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy || !fits, children: title }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
    ] })
  ] }) });
};
var Confirm = ({ title, url: url2, afterRequest, done, close, children }) => {
  const { busy, failure, run } = useWork();
  const end3 = () => run(async () => {
    done(await ask(url2, { method: "DELETE" }));
    close();
  });
  const shortId = requestIn(failure);
  if (shortId) return /* @__PURE__ */ a(Requested, { title, shortId, afterwards: afterRequest, close });
  return /* @__PURE__ */ a(Dialog, { title, close, children: [
    children,
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: end3, children: title }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
    ] })
  ] });
};
var End = ({ name, ...ending }) => /* @__PURE__ */ a(Confirm, { title: words2.end.title(safe(name)), url: `/v1/shards/${encodeURIComponent(name)}`, ...ending, children: /* @__PURE__ */ a("p", { children: words2.end.text(safe(name)) }) });
var Leave = ({ shard, ...ending }) => /* @__PURE__ */ a(Confirm, { title: words2.leave.title, url: "/v1/main", afterRequest: words2.leave.afterRequest, ...ending, children: [
  /* @__PURE__ */ a("p", { children: words2.leave.text }),
  shard.unanchored > 0 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words2.leave.anchorFirst }) })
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
    /* @__PURE__ */ a("h3", { children: words2.list.title }),
    !data && !failure && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "busy", children: words2.list.isLoading }) }),
    failure && (isAway(failure) || failure.kind === "refused") ? /* @__PURE__ */ a("p", { class: "command", children: [
      /* @__PURE__ */ a(Mark, { state: "none", children: isAway(failure) ? words2.list.isAway : words2.list.isRefused }),
      /* @__PURE__ */ a("button", { type: "button", onClick: reload, children: t.tryAgain })
    ] }) : /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && !failure && /* @__PURE__ */ a(ShardCards, { shards: data.shards, own: shard.name })
  ] });
};
var ShardCards = ({ shards: shards3, ...rest }) => /* @__PURE__ */ a("ul", { class: "cards shards", children: shards3.map((shard) => /* @__PURE__ */ a(Card2, { shard, ...rest }, shard.name)) });
var LastAnchor = ({ of }) => of.anchored ? /* @__PURE__ */ a("p", { children: [
  words2.list.last,
  " ",
  /* @__PURE__ */ a(Time, { of: of.anchored }),
  /* @__PURE__ */ a("br", {}),
  words2.list.size(t.entries(of.transactions, number(of.transactions)))
] }) : null;
var Restarts = ({ count }) => count > 0 ? /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words2.list.restarts(count) }) }) : null;
var Card2 = ({ shard, own: own3, ended }) => {
  const [asks, setAsks] = s(false);
  const name = safe(shard.name);
  const Heading = own3 ? "h4" : "h3";
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a(Heading, { children: name }),
    shard.name === own3 && /* @__PURE__ */ a("p", { class: "where", children: words2.list.isOwn }),
    shard.ended && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "none", children: words2.list.hasEnded }) }),
    shard.anchored ? /* @__PURE__ */ a(LastAnchor, { of: shard }) : /* @__PURE__ */ a("p", { children: words2.own.never }),
    /* @__PURE__ */ a(Restarts, { count: shard.restarts }),
    shard.buckets.length > 0 && /* @__PURE__ */ a("p", { children: words2.list.folders(safe(shard.buckets.map((one) => one.name).join(", "))) }),
    shard.url && /* @__PURE__ */ a("p", { class: "where", children: [
      words2.list.at,
      " ",
      /* @__PURE__ */ a("code", { children: safe(shard.url) })
    ] }),
    ended && !shard.ended && /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a(More, { label: t.moreOf(name), children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(true), children: words2.end.action }) }) }),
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
  return /* @__PURE__ */ a("section", { "aria-label": words2.shards.title, children: [
    /* @__PURE__ */ a("h2", { children: words2.shards.title }),
    /* @__PURE__ */ a("div", { role: "status", children: left && !shard && /* @__PURE__ */ a(Left, { warning: left.warning }) }),
    shard ? /* @__PURE__ */ a(AsShard, { shard, pending: ledger.pending, changed }) : /* @__PURE__ */ a(AsMain, { isStaked, joined: () => changed(null) })
  ] });
};
var Left = ({ warning }) => /* @__PURE__ */ a("div", { class: "banner", children: [
  /* @__PURE__ */ a("p", { children: [
    words2.leave.isDone,
    "."
  ] }),
  warning && /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words2.leave.stillListed }) }),
    /* @__PURE__ */ a("p", { lang: "en", children: safeText(warning) })
  ] })
] });
var AsMain = ({ isStaked, joined }) => {
  const { data, failure, reload } = useData(() => ask("/v1/shards"), []);
  const [asks, setAsks] = s(null);
  const close = () => setAsks(null);
  const shards3 = data && !data.own ? data.shards : [];
  const isMain = shards3.some((shard) => !shard.ended);
  const sees = isStaked ? `${words2.invite.needsOthers} ${words2.invite.sees}` : words2.invite.sees;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { children: isMain ? words2.shards.isMain : words2.shards.why }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("invite"), children: words2.invite.title }),
      data && !isMain && /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("join"), children: words2.join.title })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    shards3.length > 0 && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(ShardCards, { shards: shards3, ended: reload }),
      /* @__PURE__ */ a(Key, { version: String(isStaked) })
    ] }),
    asks === "invite" && /* @__PURE__ */ a(Invite, { url: "/v1/shards", texts: { ...words2.invite, sees }, close }),
    asks === "join" && /* @__PURE__ */ a(JoinMain, { done: joined, close })
  ] });
};
var AsShard = ({ shard, pending, changed }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s(null);
  const close = () => setAsks(null);
  const reload = () => changed(null);
  const anchor = () => run(() => post("/v1/main/anchor").finally(reload));
  const [known, setKnown] = s(null);
  if (failure && shard.problem && known !== failure) setKnown(failure);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("div", { class: "card", children: [
      /* @__PURE__ */ a("p", { children: words2.own.is(safe(shard.name), safe(shard.main)) }),
      /* @__PURE__ */ a("div", { role: "status", children: /* @__PURE__ */ a(Standing, { shard, pending }) }),
      shard.problem && /* @__PURE__ */ a(Problem, { problem: shard.problem }),
      shard.unanchored_since && /* @__PURE__ */ a("p", { children: [
        words2.own.since,
        " ",
        /* @__PURE__ */ a(Moment, { of: shard.unanchored_since }),
        ". ",
        !shard.problem && words2.own.soon
      ] }),
      /* @__PURE__ */ a(LastAnchor, { of: shard }),
      /* @__PURE__ */ a(Restarts, { count: shard.restarts }),
      !shard.problem && known !== failure && /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: anchor, children: words2.own.anchor }),
        shard.problem && /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("join"), children: words2.join.anew }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("leave"), children: words2.leave.title }),
        busy && /* @__PURE__ */ a(Mark, { state: "busy", children: words2.own.isAnchoring })
      ] })
    ] }),
    /* @__PURE__ */ a(AllShards, { shard }),
    /* @__PURE__ */ a(Key, { version: shard.key }),
    asks === "join" && /* @__PURE__ */ a(JoinMain, { shard, done: reload, close }),
    asks === "leave" && /* @__PURE__ */ a(Leave, { shard, done: changed, close })
  ] });
};
var Anchoring = ({ shard, pending }) => {
  const { unanchored, problem } = shard;
  if (unanchored > 0)
    return /* @__PURE__ */ a(Mark, { state: problem ? "warn" : "busy", children: words2.own.unanchored(unanchored, number(unanchored)) });
  if (!shard.anchored) return /* @__PURE__ */ a(Mark, { state: "warn", children: words2.own.never });
  if (problem) return null;
  return pending > 0 ? /* @__PURE__ */ a(Mark, { state: "busy", children: words2.own.notFinal }) : /* @__PURE__ */ a(Mark, { state: "ok", children: words2.own.isAnchored });
};
var Standing = ({ shard, pending }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("p", { class: "big", children: /* @__PURE__ */ a(Anchoring, { shard, pending }) }),
  shard.old_keys > 0 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words2.own.oldKeys(shard.old_keys) }) })
] });
var Problem = ({ problem }) => {
  const other = problem.kind === "refused" ? words2.own.isRefused : words2.own.hasFailed;
  return /* @__PURE__ */ a("div", { class: "trouble", role: "alert", children: [
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: isAway(problem) ? words2.own.isAway : other }) }),
    isAway(problem) && /* @__PURE__ */ a("p", { children: words2.own.isAwayText }),
    problem.kind === "refused" && /* @__PURE__ */ a("p", { children: words2.own.isRefusedText }),
    /* @__PURE__ */ a("details", { open: !isAway(problem), children: [
      /* @__PURE__ */ a("summary", { children: t.details }),
      /* @__PURE__ */ a("p", { lang: "en", children: safeText(problem.message) }),
      problem.hint && /* @__PURE__ */ a("p", { lang: "en", children: safeText(problem.hint) })
    ] })
  ] });
};
var Key = ({ version }) => {
  const { data, failure, reload } = useData(() => ask("/v1/main/policy"), [version], false);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("h3", { children: words2.key.title }),
    /* @__PURE__ */ a("p", { children: words2.key.text }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && /* @__PURE__ */ a("p", { class: "command", children: [
      /* @__PURE__ */ a("code", { children: safeText(data.policy.trim()) }),
      " ",
      /* @__PURE__ */ a(CopyButton, { text: data.policy.trim(), label: words2.key.copy }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => saveAs("main-chain.vkey", data.policy), children: words2.key.save })
    ] })
  ] });
};

// src/actors.ts
var account = (name, uid, words3) => name ?? (typeof uid === "number" ? words3.account(uid) : null);
var nameOf = (actor, words3) => {
  if (actor.via === "others") return words3.others;
  const user = account(actor.user, actor.uid, words3);
  const login = account(actor.login_user, actor.login === actor.uid ? null : actor.login, words3);
  const way = user ? null : words3.via[actor.via] ?? actor.via;
  const token = actor.user && typeof actor.uid !== "number" && words3.token;
  const more = [actor.program ?? way, login && words3.login(login), token].filter(Boolean).join(", ");
  return `${user ?? words3.somebody}${actor.node ? `@${actor.node}` : ""}${more && ` (${more})`}`;
};
var namesOf = (actors, words3) => [...new Set(actors.map((actor) => nameOf(actor, words3)))].join(", ");

// src/sentence.tsx
var OWN = "default";
var signer = (line) => {
  if (line.wallet) return line.wallet === OWN ? t.thisNodeSigned : line.wallet;
  return line.author ? `${line.author.slice(0, 8)}…` : t.nobody;
};
var signature = (line) => line.wallet === OWN ? t.signedHere : t.signedBy(signer(line));
var verb = (line) => t.ops[line.op] ?? line.op;
var OF_SHARD = /* @__PURE__ */ new Set(["shard", "anchor", "shard-show", "shard-end"]);
var sizeOf = (op, value) => op === "anchor" ? t.entries(value, number(value)) : size(value);
var What = ({ line }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("b", { children: line.token && line.sha256 ? /* @__PURE__ */ a("a", { href: link("token", line.sha256), children: verb(line) }) : verb(line) }),
  line.from && /* @__PURE__ */ a($, { children: [
    " ",
    t.from(safe(line.from))
  ] }),
  (line.op === "hold" || OF_SHARD.has(line.op)) && /* @__PURE__ */ a($, { children: [
    ": ",
    safe(line.target ?? "")
  ] }),
  line.op === "note" && line.target && /* @__PURE__ */ a($, { children: [
    ": ",
    /* @__PURE__ */ a("q", { children: safe(line.target) })
  ] }),
  line.op === "witness" && /* @__PURE__ */ a($, { children: [
    " ",
    t.witnesses.inLog(safe(line.target ?? ""), number(line.size ?? 0))
  ] }),
  line.op !== "witness" && typeof line.size === "number" && /* @__PURE__ */ a($, { children: [
    ", ",
    sizeOf(line.op, line.size)
  ] }),
  (line.cause === "foreign" || line.op === "accept") && /* @__PURE__ */ a($, { children: [
    " (",
    t.causeForeign,
    ")"
  ] })
] });
var By = ({ line }) => {
  if (!line.by?.length) return null;
  const names = safe(namesOf(line.by, t.who));
  return /* @__PURE__ */ a($, { children: line.op === "who" ? `: ${names}` : `, ${t.who.by(names)}` });
};
var amountOf = (line) => line.to?.length ? line.to.reduce((sum, { amount }) => sum + amount, 0) : line.amount ?? null;
var Sentence = ({ line }) => {
  const amount = amountOf(line);
  if (!line.bucket)
    return /* @__PURE__ */ a("span", { class: "aside", children: [
      signer(line),
      " ",
      /* @__PURE__ */ a(What, { line }),
      amount !== null && /* @__PURE__ */ a($, { children: [
        " ",
        t.coins(amount)
      ] }),
      /* @__PURE__ */ a(By, { line })
    ] });
  return /* @__PURE__ */ a($, { children: [
    line.path && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("a", { href: link("file", line.bucket, pathOf(line)), children: safe(line.path) }),
      " ",
      t.inFolder,
      " "
    ] }),
    /* @__PURE__ */ a("a", { href: link("folders", line.bucket), children: line.bucket }),
    ": ",
    /* @__PURE__ */ a(What, { line }),
    /* @__PURE__ */ a(By, { line }),
    line.wallet !== OWN && /* @__PURE__ */ a($, { children: [
      ", ",
      signature(line)
    ] })
  ] });
};
var Standing2 = ({ line }) => /* @__PURE__ */ a("small", { children: [
  line.block === null || line.block === void 0 ? t.notFinal : /* @__PURE__ */ a("a", { href: link("ledger", "block", String(line.block)), children: t.block(line.block) }),
  ", ",
  signature(line),
  line.blake3 && /* @__PURE__ */ a($, { children: [
    ", ",
    /* @__PURE__ */ a("code", { title: line.blake3, children: short(line.blake3) })
  ] })
] });

// src/screens/stake-coins.tsx
var USUAL = 1e3;
var Amount = ({ most }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("label", { children: [
    t.amount,
    /* @__PURE__ */ a("input", { name: "amount", type: "number", min: 1, max: most, defaultValue: String(Math.min(USUAL, most)), required: true })
  ] }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: words.coins.free(t.coins(most)) }) })
] });
var GiveCoins = ({ stake: stake3, nodes, reload }) => {
  const send = (field) => post(`/v1/wallets/${OWN}/send`, { to: field("to"), amount: Number(field("amount")) }).then(reload);
  return /* @__PURE__ */ a(AskButton, { title: words.coins.give, action: t.send, disabled: stake3.coins === 0, send, children: [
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
  const title = own3.locked > 0 ? words.coins.lockMore : words.coins.lock;
  const send = (field) => post("/v1/stake", { amount: Number(field("amount")) }).then(reload);
  return /* @__PURE__ */ a(AskButton, { title, action: words.coins.lock, disabled: stake3.coins === 0, send, children: [
    /* @__PURE__ */ a("p", { children: words.coins.lockText }),
    /* @__PURE__ */ a(Amount, { most: stake3.coins })
  ] });
};
var GiveUp = ({ stake: stake3, reload }) => {
  const own3 = stake3.nodes.find((node) => node.own);
  if (!own3?.locked || own3.returns) return null;
  const { giveUp, giveUpText, unlock, unlockText } = words.coins;
  const [title, text] = stake3.is_staked ? [giveUp, giveUpText] : [unlock, unlockText];
  return /* @__PURE__ */ a(AskButton, { title, action: title, isFinal: true, send: () => ask("/v1/stake", { method: "DELETE" }).then(reload), children: /* @__PURE__ */ a("p", { children: text }) });
};

// src/screens/stake-steps.tsx
var FEWEST = 4;
var stakeOf = (node) => node.returns ? 0 : node.locked;
var Steps = ({ stake: stake3, nodes, reload }) => {
  const voters = stake3.nodes.filter((node) => node.may_vote);
  const [hasBegun] = s(voters.some((node) => node.locked > 0));
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("p", { children: words.stake.why }),
    /* @__PURE__ */ a("details", { open: hasBegun, children: [
      /* @__PURE__ */ a("summary", { children: words.stake.how }),
      /* @__PURE__ */ a("p", { children: words.stake.needs }),
      voters.length < FEWEST ? /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "none", children: words.stake.tooFew(voters.length) }) }) : /* @__PURE__ */ a("ol", { class: "steps", children: [
        /* @__PURE__ */ a("li", { children: [
          /* @__PURE__ */ a("p", { children: words.stake.giveStep }),
          /* @__PURE__ */ a("p", { children: words.coins.free(t.coins(stake3.coins)) }),
          /* @__PURE__ */ a(GiveCoins, { stake: stake3, nodes, reload })
        ] }),
        /* @__PURE__ */ a("li", { children: [
          /* @__PURE__ */ a("p", { children: words.stake.lockStep }),
          /* @__PURE__ */ a(Locked, { voters }),
          /* @__PURE__ */ a("div", { class: "row", children: [
            /* @__PURE__ */ a(LockCoins, { stake: stake3, reload }),
            /* @__PURE__ */ a(GiveUp, { stake: stake3, reload })
          ] })
        ] }),
        /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a("p", { children: words.stake.agreeStep }) })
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
      stakeOf(node) > 0 ? t.coins(node.locked) : words.stake.notLocked
    ] }) }, node.name)),
    heavy && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words.stake.tooHeavy(heavy.name) }) })
  ] });
};

// src/screens/stake.tsx
var MIB = 1024 * 1024;
var Stake = (props) => /* @__PURE__ */ a("section", { class: "card", "aria-label": words.stake.title, children: [
  /* @__PURE__ */ a("h2", { children: words.stake.title }),
  props.stake.is_staked ? /* @__PURE__ */ a(Voting, { ...props }) : /* @__PURE__ */ a(Steps, { ...props })
] });
var StandsStill = ({ stake: stake3 }) => {
  const missing = stake3.nodes.filter((node) => node.weight > 0 && (node.own ? stake3.abstains : !node.reachable));
  return /* @__PURE__ */ a(Mark, { state: "warn", children: words.stake.standsStill(missing.map((node) => node.name).join(", ")) });
};
var Voting = ({ stake: stake3, nodes, reload }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("p", { children: words.stake.rule }),
  /* @__PURE__ */ a("p", { children: stake3.may_fail > 0 ? /* @__PURE__ */ a(Mark, { state: "ok", children: words.stake.mayFail(stake3.may_fail) }) : /* @__PURE__ */ a(Mark, { state: "warn", children: words.stake.noneMayFail }) }),
  /* @__PURE__ */ a(Weights, { stake: stake3 }),
  /* @__PURE__ */ a("p", { children: words.coins.free(t.coins(stake3.coins)) }),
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
      /* @__PURE__ */ a("th", { scope: "col", children: words.stake.computer }),
      /* @__PURE__ */ a("th", { scope: "col", children: words.stake.weight }),
      /* @__PURE__ */ a("th", { scope: "col", children: words.stake.today })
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
        node.weight > 0 ? `${number(node.weight)} (${Math.round(node.weight * 100 / total)} %)` : words.stake.noVote,
        /* @__PURE__ */ a(Uncounted, { node })
      ] }),
      /* @__PURE__ */ a("td", { children: node.today < stake3.allowance ? size(node.today) : /* @__PURE__ */ a(Mark, { state: "warn", children: size(node.today) }) })
    ] }, node.name)) })
  ] });
};
var Uncounted = ({ node }) => {
  if (node.locked <= node.weight) return null;
  return /* @__PURE__ */ a("div", { children: /* @__PURE__ */ a("small", { children: node.returns ? /* @__PURE__ */ a($, { children: [
    words.stake.returns,
    " ",
    /* @__PURE__ */ a(Time, { of: node.returns })
  ] }) : words.stake.notCounted(number(node.locked - node.weight)) }) });
};
var requestAllowance = async (field) => {
  const { request: request2 } = await post("/v1/requests", { allowance: Number(field("allowance")) * MIB });
  location.hash = linkTo(request2.short_id);
};
var Allowance = ({ allowance: allowance3 }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("h3", { children: words.allowance.title }),
  /* @__PURE__ */ a("p", { children: words.allowance.text(size(allowance3)) }),
  /* @__PURE__ */ a(AskButton, { title: words.allowance.request, action: words.allowance.send, send: requestAllowance, children: [
    /* @__PURE__ */ a("label", { children: [
      words.allowance.field,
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
    /* @__PURE__ */ a("p", { children: words.allowance.needsOthers })
  ] })
] });
var Key2 = ({ line }) => /* @__PURE__ */ a($, { children: [
  /* @__PURE__ */ a("h3", { children: words.key.title }),
  /* @__PURE__ */ a("p", { children: words.key.text }),
  /* @__PURE__ */ a("p", { class: "command", children: [
    /* @__PURE__ */ a("code", { children: line }),
    " ",
    /* @__PURE__ */ a(CopyButton, { text: line, label: words.key.copy })
  ] })
] });
var Abstains = ({ stake: stake3, reload }) => /* @__PURE__ */ a("section", { class: "card", "aria-label": words.abstaining.title, children: [
  /* @__PURE__ */ a("h2", { children: words.abstaining.title }),
  /* @__PURE__ */ a("p", { children: words.abstaining.why }),
  !stake3.has_quorum && /* @__PURE__ */ a(
    AskButton,
    {
      title: words.abstaining.vote,
      action: words.abstaining.vote,
      isFinal: true,
      send: () => post("/v1/stake/vote").then(reload),
      children: /* @__PURE__ */ a("p", { children: words.abstaining.risk })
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
  const sees = isStaked ? words.stake.inviteSees : t.inviteSees;
  const texts = { title: t.addComputer, text: t.inviteText, line: t.inviteLine, sees };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Title, { children: t.screens.computers }),
      /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => setInvites(true), children: t.addComputer })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && nodes.length < 2 && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { class: "empty", children: t.onlyThisComputer }),
      status && !status.shard && /* @__PURE__ */ a(Join, {})
    ] }),
    nodes.length > 1 && /* @__PURE__ */ a(Several, { nodes, loaded: stake3, pending: status?.ledger.pending ?? 0, done: reload }),
    data && status && /* @__PURE__ */ a(Shards, { status, isStaked, reload: reloadStatus }),
    invites && /* @__PURE__ */ a(Invite, { url: "/v1/nodes/invite", texts, close: () => setInvites(false) })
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
    isStaked && !moves && /* @__PURE__ */ a("p", { children: words.stake.keptHere }),
    stake3?.abstains && /* @__PURE__ */ a(Abstains, { stake: stake3, reload }),
    /* @__PURE__ */ a(Requests, { own: nodes.find((node) => node.own)?.name ?? "" }),
    /* @__PURE__ */ a("ul", { class: "cards", children: nodes.map((node) => /* @__PURE__ */ a(Card3, { node, done }, node.number)) }),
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
var StateOf = ({ node }) => {
  if (node.own) return /* @__PURE__ */ a(Mark, { state: "ok", children: t.thisComputer });
  if (!node.reachable) return /* @__PURE__ */ a(Mark, { state: "bad", children: t.isAway });
  if (node.behind) return /* @__PURE__ */ a(Mark, { state: "busy", children: t.isBehind(node.behind, number(node.behind)) });
  return /* @__PURE__ */ a(Mark, { state: "ok", children: t.hasHistory });
};
var Card3 = ({ node, done }) => {
  const [leaves, setLeaves] = s(false);
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: node.name }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(StateOf, { node }) }),
    /* @__PURE__ */ a("p", { class: "where", children: node.address ? /* @__PURE__ */ a("code", { children: node.address }) : t.noAddressYet }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a(More, { label: t.moreOf(node.name), children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setLeaves(true), children: t.takeAway }) }) }),
    leaves && /* @__PURE__ */ a(TakeAway, { node, close: () => setLeaves(false), done })
  ] });
};
var TakeAway = ({ node, close, done }) => {
  const { busy, failure, run } = useWork();
  const leave3 = () => run(async () => {
    await ask(`/v1/nodes/${encodeURIComponent(node.name)}`, { method: "DELETE" });
    close();
    done();
  });
  const shortId = requestIn(failure);
  if (shortId) return /* @__PURE__ */ a(Requested, { title: t.takeAwayTitle(node.name), shortId, close });
  return /* @__PURE__ */ a(Dialog, { title: t.takeAwayTitle(node.name), close, children: [
    /* @__PURE__ */ a("p", { children: t.takeAwayText(node.name) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: leave3, children: t.takeAwayTitle(node.name) }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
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
      isStaked && /* @__PURE__ */ a("p", { children: words.stake.endsVoting }),
      /* @__PURE__ */ a(Trouble, { failure }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: recover, children: t.goOnAlone }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(false), children: t.cancel })
      ] })
    ] })
  ] });
};

// src/screens/attach.tsx
var MOST = 100;
var namesIn = async ([bucket, ...folder], filter) => {
  if (!bucket)
    return (await ask("/v1/buckets")).buckets.map(({ origin }) => `${origin}/`).filter((name) => name.includes(filter));
  const { entries } = await ask(
    `/v1/buckets/${bucket}/entries/${encode(folder.join("/"))}?n=${MOST}&name=${encodeURIComponent(filter)}`
  );
  return entries.map(({ path, kind }) => last(path ?? "") + (kind === "directory" ? "/" : ""));
};
var Attach = ({ take, close }) => {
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
  const choose = (name) => {
    take({ bucket, path: [...folder, name].join("/") });
    close();
  };
  const store = async (file) => {
    await upload(fileUrl(bucket, encode([...folder, file.name].join("/"))), file, {
      headers: { "if-none-match": "*" }
    }).catch((error) => {
      throw failureOf(error).kind === "precondition" ? new Failure("file-exists", file.name) : error;
    });
    choose(file.name);
  };
  return /* @__PURE__ */ a(Dialog, { title: safe(place.join("/")) || t.chooseInFolders, close, children: [
    /* @__PURE__ */ a("label", { children: [
      t.filter,
      /* @__PURE__ */ a("input", { ref: field, type: "search", value: filter, onInput: (event) => setFilter(event.currentTarget.value) })
    ] }),
    bucket && /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", onClick: () => enter(place.slice(0, -1)), children: t.folderAbove }),
      /* @__PURE__ */ a(Choose, { label: t.mail.storeHere, take: ([file]) => run(() => store(file)) })
    ] }),
    busy && /* @__PURE__ */ a("progress", { "aria-label": t.upload }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unstored }),
    /* @__PURE__ */ a("ul", { class: "places", children: data?.map((name) => /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a(
      "button",
      {
        type: "button",
        class: "plain",
        onClick: () => name.endsWith("/") ? enter([...place, name.slice(0, -1)]) : choose(name),
        children: safe(name)
      }
    ) }, name)) }),
    data?.length === MOST && /* @__PURE__ */ a("p", { children: t.mail.moreNames })
  ] });
};

// src/screens/letter.tsx
var ANYBODY = "passphrase";
var SEEN = "wizefs-seen-";
var passphrases = /* @__PURE__ */ new Map();
var IN_PAGE = 32 << 20;
var nameOf2 = (who) => who === ANYBODY ? t.mail.anybody : safe(who);
var STATES = { waiting: "busy", posted: "busy", "by-hand": "warn", received: "ok", failed: "bad" };
var Delivery = ({
  message: { state, ended, removed, until, problem, mine }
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
    problem && safe(problem),
    " ",
    until && t.mail.until(local(until))
  ] });
};
var linkTo2 = ({ bucket, path }) => link("file", bucket, encode(path));
var Attached = ({ file: { name, at, range, proven, size: bytes } }) => /* @__PURE__ */ a("p", { class: "attached", children: [
  at ? /* @__PURE__ */ a("a", { href: linkTo2(at), children: safe(name) }) : safe(name),
  " ",
  /* @__PURE__ */ a("small", { children: [
    size(bytes),
    range && `, ${t.mail.part(number(range[0] ?? 0), number(range[1] ?? 0))}`,
    at && proven && `, ${t.mail.proven}`,
    at && !proven && !range && `, ${t.mail.foreign}`
  ] })
] });
var Letter = ({ message, reload }) => {
  const { id, who, mine, text, files, sealed, state, ended } = message;
  const [ends, setEnds] = s(false);
  const end3 = () => ask(`/v1/messages/${encodeURIComponent(who)}/${id}`, { method: "DELETE" }).then(reload);
  return /* @__PURE__ */ a("li", { class: mine ? "card mine" : "card", children: [
    /* @__PURE__ */ a("p", { class: "where", children: [
      /* @__PURE__ */ a("b", { children: mine ? t.mail.you : nameOf2(who) }),
      " ",
      /* @__PURE__ */ a(Moment, { of: message.time })
    ] }),
    text && /* @__PURE__ */ a("p", { class: "written", dir: "auto", children: safeText(text) }),
    files.map((file) => /* @__PURE__ */ a(Attached, { file }, file.name)),
    /* @__PURE__ */ a("p", { class: "where", children: /* @__PURE__ */ a(Delivery, { message }) }),
    sealed && state === "by-hand" && !ended && /* @__PURE__ */ a(ByHand, { message, sealed }),
    /* @__PURE__ */ a("p", { class: "command where", children: [
      /* @__PURE__ */ a("a", { href: linkTo2(message.note), children: t.mail.note }),
      mine && files.length > 0 && !ended && /* @__PURE__ */ a("button", { type: "button", class: "plain", onClick: () => setEnds(true), children: t.mail.end })
    ] }),
    ends && /* @__PURE__ */ a(Ask, { title: t.mail.end, action: t.mail.end, isFinal: true, send: end3, close: () => setEnds(false), children: /* @__PURE__ */ a("p", { children: state === "by-hand" ? t.mail.endByHand : t.mail.endText }) })
  ] });
};
var inPage = async (name, sealed) => {
  const bytes = new Uint8Array(await sealed.arrayBuffer());
  let text = "";
  for (let at = 0; at < bytes.length; at += 8192) text += String.fromCharCode(...bytes.subarray(at, at + 8192));
  const page = await (await request("/ui/open.html")).text();
  return page.replace("<main>", () => `<main data-name="${encodeURIComponent(name)}" data-sealed="${btoa(text)}">`);
};
var ByHand = ({
  message: {
    id,
    who,
    files: [file]
  },
  sealed
}) => {
  const { busy, failure, run } = useWork();
  const name = file ? last(file.name) : id;
  const content = async () => (await request(fileUrl(sealed.bucket, encode(sealed.path)))).blob();
  const savePage = async () => saveAs(`${name}.html`, await inPage(name, await content()), "text/html");
  const [fits, passphrase] = [(file?.size ?? 0) <= IN_PAGE, passphrases.get(id)];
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

// src/screens/messages.tsx
var openSealed = async (file) => {
  const { messages } = JSON.parse(await upload("/v1/letters", file));
  go("messages", encodeURIComponent(messages[0]?.who ?? ""));
};
var Messages = () => {
  const { data, failure, reload } = useData(() => ask("/v1/contacts"), []);
  const { busy, failure: unopened, run } = useWork();
  const [asks, setAsks] = s(null);
  const close = () => setAsks(null);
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
    data?.problems?.map((problem) => /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: safe(problem) }) }, problem)),
    data?.contacts.length === 0 && /* @__PURE__ */ a("p", { class: "empty", children: t.mail.nobodyYet }),
    /* @__PURE__ */ a("ul", { class: "cards", children: data?.contacts.map((contact) => /* @__PURE__ */ a(Person, { contact }, contact.name)) }),
    /* @__PURE__ */ a(Shares, {}),
    /* @__PURE__ */ a(Box, {}),
    asks === "card" && /* @__PURE__ */ a(MyCard, { close }),
    asks === "contact" && /* @__PURE__ */ a(AddContact, { close })
  ] });
};
var Person = ({ contact: { name, request: request2, card_name: claimed, last: last2 } }) => /* @__PURE__ */ a("li", { class: "card", children: [
  /* @__PURE__ */ a("h2", { children: /* @__PURE__ */ a("a", { href: link("messages", encodeURIComponent(name)), children: request2 ? t.mail.stranger(safe(claimed ?? name)) : safe(name) }) }),
  /* @__PURE__ */ a("p", { children: last2 ? safe((last2.text || last2.files[0]?.name || "").slice(0, 100).replace(/\s+/g, " ")) : t.nothingYet }),
  last2 && /* @__PURE__ */ a("p", { class: "where", children: [
    !last2.mine && localStorage.getItem(SEEN + last2.from) !== last2.id && /* @__PURE__ */ a(Mark, { state: "warn", children: t.mail.isNew }),
    " ",
    /* @__PURE__ */ a(Time, { of: last2.time })
  ] })
] });
var saveCard = async (field) => {
  const { name, card } = await post("/v1/card", { name: field("name").trim() || null });
  saveAs(`${name}.card`, card);
};
var MyCard = ({ close }) => /* @__PURE__ */ a(Ask, { title: t.mail.myCard, action: t.mail.saveCard, send: saveCard, close, children: [
  /* @__PURE__ */ a("p", { children: t.mail.cardText }),
  /* @__PURE__ */ a("label", { children: [
    t.mail.nameOnCard,
    /* @__PURE__ */ a("input", { name: "name" })
  ] })
] });
var LARGEST_CARD = 1 << 20;
var AddContact = ({ stranger, close }) => {
  const [file, setFile] = s(void 0);
  const send = async (field) => {
    if (file && file.size > LARGEST_CARD) throw new Failure("too-large", "this file is too large for a card");
    const who = encodeURIComponent(field("name").trim());
    await ask(`/v1/contacts/${who}`, { method: "PUT", json: { card: file ? await textOf(file) : stranger } });
    go("messages", who);
  };
  return /* @__PURE__ */ a(Ask, { title: t.mail.addContact, action: t.mail.add, send, close, children: [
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
        nameOf2(message.who),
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
  const send = (field) => post("/v1/boxes", {
    line: field("line").replace(/wizefs box use|'/g, "").trim()
  }).then(reload);
  return data && /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: t.mail.box }),
    data.used.length === 0 && /* @__PURE__ */ a("p", { children: t.mail.noBox }),
    data.used.map(({ id, at, problem }) => /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a(Mark, { state: problem ? "warn" : "ok", children: t.mail.waitsAt(safe(at)) }),
      " ",
      problem && safe(problem)
    ] }, id)),
    /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(true), children: t.mail.chooseBox }),
    asks && /* @__PURE__ */ a(Ask, { title: t.mail.chooseBox, action: t.save, send, close: () => setAsks(false), children: [
      /* @__PURE__ */ a("p", { children: t.mail.boxText }),
      /* @__PURE__ */ a(Command, { text: "wizefs box add NAME" }),
      /* @__PURE__ */ a("label", { children: [
        t.mail.boxLine,
        /* @__PURE__ */ a("input", { name: "line", required: true, spellcheck: false })
      ] })
    ] })
  ] });
};

// src/screens/conversation.tsx
var PAGE = 50;
var Conversation = ({ who }) => {
  const [count, setCount] = s(PAGE);
  const { data, failure, reload } = useData(() => ask(`/v1/messages/${who}?n=${count}`), [who, count]);
  const contact = useData(() => ask("/v1/contacts"), []).data?.contacts.find(
    ({ name }) => name === decode(who)
  );
  const newest2 = data?.messages.at(-1);
  y(() => {
    if (newest2 && !newest2.mine) localStorage.setItem(SEEN + newest2.from, newest2.id);
    if (count === PAGE) scrollTo(0, document.body.scrollHeight);
  }, [newest2?.id, contact?.name]);
  return /* @__PURE__ */ a("div", { class: "talk", children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a("nav", { "aria-label": t.path, class: "crumbs", children: [
      /* @__PURE__ */ a("a", { href: link("messages"), children: t.screens.messages }),
      /* @__PURE__ */ a(Title, { children: nameOf2(decode(who)) })
    ] }) }),
    who === ANYBODY && /* @__PURE__ */ a("p", { children: t.mail.anybodyText }),
    contact && /* @__PURE__ */ a(About, { who, contact }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data?.problems.map((problem) => /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: safe(problem) }) }, problem)),
    data?.messages.length === count && /* @__PURE__ */ a("button", { type: "button", onClick: () => setCount(count * 2), children: t.mail.older }),
    data && /* @__PURE__ */ a("ol", { "aria-live": "polite", "aria-relevant": "additions", children: data.messages.map((message) => /* @__PURE__ */ a(Letter, { message, reload }, message.id)) }),
    contact && !contact.request && /* @__PURE__ */ a(Write, { who, done: reload })
  ] });
};
var About = ({ who, contact }) => {
  const [asks, setAsks] = s(null);
  const close = () => setAsks(null);
  const remove = () => ask(`/v1/contacts/${who}`, { method: "DELETE" }).then(() => go("messages"));
  const { title, text } = contact.request ? t.mail.refuse : t.mail.remove;
  return /* @__PURE__ */ a("details", { open: contact.request, children: [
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
    asks === "add" && /* @__PURE__ */ a(AddContact, { stranger: contact.name, close }),
    asks === "remove" && /* @__PURE__ */ a(Ask, { title, action: title, isFinal: true, send: remove, close, children: /* @__PURE__ */ a("p", { children: text }) })
  ] });
};
var placeOf = (file) => safe(`${file.bucket}/${file.path}`);
var Write = ({ who, done }) => {
  const [text, setText] = s("");
  const [files, setFiles] = s([]);
  const [attaches, setAttaches] = s(false);
  const { busy, failure, run } = useWork();
  const isReady = !busy && (text.trim() !== "" || files.length > 0);
  const without = (file) => files.filter((other) => placeOf(other) !== placeOf(file));
  const send = () => run(async () => {
    await post(`/v1/messages/${who}`, { text, files });
    setText("");
    setFiles([]);
    done();
  });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("label", { children: [
      t.mail.write(nameOf2(decode(who))),
      /* @__PURE__ */ a(
        "textarea",
        {
          rows: 3,
          value: text,
          readOnly: busy,
          onInput: (event) => setText(event.currentTarget.value),
          onKeyDown: (event) => event.key === "Enter" && event.ctrlKey && isReady && send()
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
      /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: !isReady, onClick: send, children: t.send }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => setAttaches(true), children: t.mail.attach })
    ] }),
    attaches && /* @__PURE__ */ a(Attach, { take: (file) => setFiles([...without(file), file]), close: () => setAttaches(false) })
  ] });
};

// src/dav.ts
var url = (bucket, path) => `/dav/${bucket}/${path}`;
var makeFolder = async (bucket, folder, name) => {
  await request(url(bucket, join(folder, encode(name))), { method: "MKCOL" });
};
var rename = async (bucket, path, name) => {
  const target = name.startsWith("/") ? encode(name.slice(1)) : join(parent(path), encode(name));
  const headers = { destination: url(bucket, target), overwrite: "F" };
  await request(url(bucket, path), { method: "MOVE", headers });
  return target;
};

// src/state.tsx
var StateOf2 = ({ entry }) => {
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
var restoreWith = async (bucket, path, copy) => {
  try {
    return JSON.parse(await upload(`/v1/buckets/${bucket}/restore/${path}`, copy)).saved ?? null;
  } catch (error) {
    throw failureOf(error).kind === "precondition" ? new Failure("other-copy", copy.name) : error;
  }
};
var repair = async (bucket, path) => (await post(`/v1/buckets/${bucket}/repair/${path}`)).saved ?? null;
var Saved = ({ place }) => place ? /* @__PURE__ */ a($, { children: [
  t.replacedSaved,
  " ",
  /* @__PURE__ */ a("code", { children: safe(place) })
] }) : /* @__PURE__ */ a($, { children: t.restore.repaired });
var Damage = ({ bucket, path, entry }) => {
  const { busy, failure, run } = useWork();
  const input = _(null);
  const [outcome, setOutcome] = s(null);
  if (entry.state !== "damaged" && entry.state !== "foreign") return outcome && /* @__PURE__ */ a("p", { role: "status", children: outcome });
  const checkAgain = () => post(`/v1/buckets/${bucket}/verify/${path}`);
  const accept2 = () => run(async () => {
    const { warning } = await post(`/v1/buckets/${bucket}/accept/${path}`);
    setOutcome(warning ? /* @__PURE__ */ a(Mark, { state: "warn", children: safe(warning) }) : null);
    await checkAgain();
  });
  const replace = (work) => run(async () => {
    setOutcome(/* @__PURE__ */ a(Saved, { place: await work() }));
    await checkAgain();
  });
  const restore = (file) => file && replace(() => restoreWith(bucket, path, file));
  const isDamaged = entry.state === "damaged";
  return /* @__PURE__ */ a("section", { class: "damage", "aria-label": t.state, children: [
    /* @__PURE__ */ a(Difference, { entry }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      isDamaged && /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: () => replace(() => repair(bucket, path)), children: t.restore.repair }),
      entry.blake3 && /* @__PURE__ */ a("button", { type: "button", class: isDamaged ? "" : "main", disabled: busy, onClick: () => input.current?.click(), children: t.haveRightCopy }),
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
        onChange: (event) => restore(event.currentTarget.files?.[0])
      }
    )
  ] });
};

// src/screens/give.tsx
var Give = ({ bucket, path, close }) => {
  const { data } = useData(() => ask("/v1/contacts"), [], false);
  const [who, setWho] = s("");
  const [chosen2, setChosen] = s(randomPassphrase);
  const send = async (field) => {
    const passphrase = field("passphrase");
    const wanted2 = passphrase ? { passphrase: inBase64(passphrase) } : { text: field("text"), until: untilOf(field) };
    const { messages } = await post(`/v1/messages/${encodeURIComponent(who)}`, {
      files: [{ bucket, path: decode(path) }],
      ...wanted2
    });
    for (const { id } of messages) passphrases.set(id, passphrase);
    go("messages", encodeURIComponent(who));
  };
  return /* @__PURE__ */ a(Ask, { title: t.mail.giveTitle(safe(decode(last(path)))), action: t.mail.giveNow, send, close, children: [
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
        /* @__PURE__ */ a("textarea", { name: "text", rows: 2 })
      ] }),
      /* @__PURE__ */ a(Until, { label: t.mail.lastDay, required: false })
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.mail.giveText }) })
  ] });
};

// src/screens/make-proof.tsx
var escape = (text) => text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
var onePage = async (name, proof, vkey) => {
  const page = await (await request("/ui/check.html")).text();
  const open = proof.open ? ` data-open="${escape(proof.open)}"` : "";
  const given = `<div hidden id="given" data-proof="${escape(proof.proof ?? "")}" data-state="${escape(proof.state ?? "")}"${open}></div>`;
  const facts = [t.proofOf(name), t.proofMade(exact((/* @__PURE__ */ new Date()).toISOString())), t.proofKey(vkey)];
  const shown = facts.map((fact) => `<p>${escape(fact)}</p>`).join("");
  return page.replace('<div id="checker">', () => `${given}${shown}<div id="checker">`);
};
var ofPast = async (url2, { at, txid, hasState }) => {
  const proof = await ask(`${url2}&${atQuery(at)}&state=${hasState}`);
  if (proof.txid !== txid) throw new Failure("internal", `the proof is about ${proof.txid}, and not about ${txid}`);
  return proof;
};
var make = async (bucket, path, past) => {
  const { ledger, buckets, nodes = [] } = await ask("/v1/status");
  const vkey = nodes.length > 1 && (await ask("/v1/stake")).key || ledger.vkey;
  const isEncrypted = buckets.some(({ origin, locked }) => origin === bucket && typeof locked === "boolean");
  const url2 = `/v1/buckets/${bucket}/proof/${path}?open=${isEncrypted}`;
  if (past) return { vkey, newest: await ofPast(url2, past), first: null };
  const newest2 = await ask(`${url2}&state=true`);
  return {
    vkey,
    newest: newest2,
    first: newest2.unchanged_since ? await ask(`${url2}&first=true`) : null
  };
};
var Confirmed = ({ proof }) => /* @__PURE__ */ a($, { children: [
  proof.confirmed ? /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "ok", children: t.witnesses.proofConfirmed }) }) : /* @__PURE__ */ a("p", { children: [
    /* @__PURE__ */ a(Mark, { state: "warn", children: t.witnesses.proofUnconfirmed }),
    " ",
    /* @__PURE__ */ a("a", { href: WITNESSES, children: t.witnesses.title })
  ] }),
  proof.warnings?.map((warning) => /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: safe(warning) }) }, warning))
] });
var MakeProof = ({ bucket, path, past, close }) => {
  const [hasState, setHasState] = s(false);
  const load4 = () => make(bucket, path, past && { ...past, hasState });
  const { data: made, failure } = useData(load4, [bucket, path, past, hasState], !past);
  const [wantsFirst, setWantsFirst] = s(false);
  const data = wantsFirst && made?.first || made?.newest;
  const { busy, failure: unsaved, run } = useWork();
  const plain = decode(last(path));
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
  return /* @__PURE__ */ a(Dialog, { title: t.makeProof, close, children: [
    /* @__PURE__ */ a("p", { children: t.proofShows(name) }),
    made?.first?.time && /* @__PURE__ */ a(Tick, { label: t.proofFirst(local(made.first.time)), is: wantsFirst, set: setWantsFirst }),
    past && !hasState && /* @__PURE__ */ a("p", { children: t.past.proofOfVersion }),
    past?.hasState && /* @__PURE__ */ a(Tick, { label: t.past.proveState, is: hasState, set: setHasState }),
    data?.time && /* @__PURE__ */ a("p", { children: t.proofDate(local(data.time)) }),
    data && /* @__PURE__ */ a(Confirmed, { proof: data }),
    data?.open && /* @__PURE__ */ a("p", { children: t.proofOpens }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unsaved }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy || !data?.proof || !vkey, onClick: savePage, children: t.proofAsPage }),
      /* @__PURE__ */ a("button", { type: "button", disabled: !data?.proof || !vkey, onClick: saveFiles, children: t.proofAsFiles })
    ] }),
    /* @__PURE__ */ a("p", { children: t.proofKeep }),
    vkey && /* @__PURE__ */ a("details", { children: [
      /* @__PURE__ */ a("summary", { children: t.ownKey }),
      /* @__PURE__ */ a("p", { children: t.ownKeyText }),
      /* @__PURE__ */ a(Command, { text: vkey })
    ] })
  ] });
};

// src/screens/note.tsx
var MOST_BYTES = 1024;
var isNote = (line) => line.op === "note";
var isAbout = (note, line) => isNote(note) && !isNote(line) && !!note.change && note.change === line.change;
var OneNote = ({ line }) => /* @__PURE__ */ a("p", { class: "note", children: [
  /* @__PURE__ */ a(What, { line }),
  /* @__PURE__ */ a("br", {}),
  /* @__PURE__ */ a("small", { children: [
    /* @__PURE__ */ a("a", { href: link("ledger", "transaction", line.txid), children: /* @__PURE__ */ a(Moment, { of: line.time }) }),
    /* @__PURE__ */ a(By, { line })
  ] })
] });
var NewNote = ({ bucket, path, changes, done }) => {
  const [text, setText] = s("");
  const [txid, setTxid] = s();
  const { busy, failure, run } = useWork();
  const type = (typed) => {
    if (!text) setTxid(changes[0]?.txid);
    setText(typed);
  };
  const send = (event) => {
    event.preventDefault();
    run(async () => {
      await post(routeOf(bucket, "notes", path), { text: text.trim(), txid });
      setText("");
      done();
    });
  };
  const key5 = (event) => {
    if (text && event.key === "Escape") event.stopPropagation();
  };
  const isTooLong = new TextEncoder().encode(text.trim()).length > MOST_BYTES;
  return /* @__PURE__ */ a("form", { onSubmit: send, onKeyDown: key5, autocomplete: "off", children: [
    /* @__PURE__ */ a("label", { children: [
      t.notes.field,
      /* @__PURE__ */ a("input", { value: text, readOnly: busy, onInput: (event) => type(event.currentTarget.value) })
    ] }),
    text && /* @__PURE__ */ a($, { children: [
      changes.length > 1 && /* @__PURE__ */ a("label", { children: [
        t.notes.about,
        /* @__PURE__ */ a("select", { value: txid, onChange: (event) => setTxid(event.currentTarget.value), children: changes.map((line) => /* @__PURE__ */ a("option", { value: line.txid, children: [
          local(line.time),
          ": ",
          verb(line)
        ] }, line.txid)) })
      ] }),
      /* @__PURE__ */ a("p", { role: "status", children: isTooLong ? /* @__PURE__ */ a(Mark, { state: "bad", children: t.notes.tooLong }) : /* @__PURE__ */ a("small", { children: t.notes.isFinal }) }),
      /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
      /* @__PURE__ */ a("button", { type: "submit", disabled: busy || isTooLong || !text.trim(), children: t.notes.add })
    ] })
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
var load2 = async (bucket, path, bytes, at) => {
  const name = last(path).toLowerCase();
  const [kind, media] = TYPES[name.split(".").at(-1) ?? ""] ?? ["text", "text/plain"];
  const url2 = fileUrl(bucket, path) + (at ? `?${atQuery(at)}` : "");
  if (kind !== "text") {
    if (bytes > MOST2 || kind === "pdf" && !navigator.pdfViewerEnabled) return null;
    const content2 = await contentOf(await request(url2));
    return { kind, url: URL.createObjectURL(new Blob([content2], { type: media })), text: "", tag: null };
  }
  const isWhole = bytes <= EDITABLE;
  const reply = await request(url2, isWhole ? {} : { headers: { range: `bytes=0-${TEXT - 1}` } });
  const content = new Uint8Array(await contentOf(reply));
  if (content.includes(0)) return null;
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(content, { stream: !isWhole });
    return { kind, url: "", text, tag: isWhole && !at ? reply.headers.get("etag") : null };
  } catch {
    return null;
  }
};
var Preview = ({ bucket, path, bytes, blake3, at }) => {
  const [shown, setShown] = s(null);
  const [failure, setFailure] = s(null);
  y(() => {
    let [isWanted, url2] = [true, ""];
    setFailure(null);
    load2(bucket, path, bytes, at).then(
      (found) => {
        url2 = found?.url ?? "";
        if (isWanted) setShown(found);
        else URL.revokeObjectURL(url2);
      },
      (error) => isWanted && setFailure(notice(error))
    );
    return () => {
      isWanted = false;
      URL.revokeObjectURL(url2);
    };
  }, [bucket, path, blake3, at]);
  if (failure) return /* @__PURE__ */ a(Trouble, { failure });
  if (!shown)
    return /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.noPreview }) });
  const name = t.previewOf(safe(decode(last(path))));
  switch (shown.kind) {
    case "picture":
      return /* @__PURE__ */ a("img", { class: "preview", src: shown.url, alt: name });
    case "pdf":
      return /* @__PURE__ */ a("iframe", { class: "preview", src: shown.url, title: name });
    case "sound":
      return /* @__PURE__ */ a("audio", { class: "preview", src: shown.url, controls: true, "aria-label": name });
    case "film":
      return /* @__PURE__ */ a("video", { class: "preview", src: shown.url, controls: true, "aria-label": name });
    default:
      return /* @__PURE__ */ a(Text, { bucket, path, shown, bytes }, shown.tag);
  }
};
var Text = ({
  bucket,
  path,
  shown,
  bytes
}) => {
  const { busy, failure, run } = useWork();
  const [draft, setDraft] = s(null);
  const save = () => run(async () => {
    const headers = { "if-match": shown.tag ?? "*" };
    await request(fileUrl(bucket, path), { method: "PUT", body: draft ?? "", headers });
    setDraft(null);
  });
  const label = t.previewOf(safe(decode(last(path))));
  if (draft !== null) {
    return /* @__PURE__ */ a("div", { class: "edit", children: [
      /* @__PURE__ */ a("textarea", { "aria-label": label, value: draft, rows: 12, onInput: (event) => setDraft(event.currentTarget.value) }),
      /* @__PURE__ */ a(Trouble, { failure }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: save, children: t.save }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setDraft(null), children: t.cancel })
      ] })
    ] });
  }
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("pre", { class: "preview", role: "region", "aria-label": label, tabIndex: 0, children: safeText(shown.text) }),
    bytes > EDITABLE && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.beginning(size(TEXT)) }) }),
    shown.tag && /* @__PURE__ */ a("button", { type: "button", onClick: () => setDraft(shown.text), children: t.edit })
  ] });
};

// src/screens/version.tsx
var bringBack = ({ bucket, path }, at, time) => {
  wanted.value = { bucket, path, at, time, isFolder: false, next: link("file", bucket, path) };
};
var DownloadVersion = ({ bucket, path, at }) => {
  const { busy, failure, run } = useWork();
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(() => download(bucket, path, at)), children: t.download }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};
var Note = ({ line, version }) => {
  if (line.op === "put" && !line.blake3 && !line.target) return /* @__PURE__ */ a("small", { children: t.past.sizeOnly });
  if (!version) return null;
  if (version.present) return /* @__PURE__ */ a(Mark, { state: "none", children: t.past.isPresent });
  if (!version.kept) return /* @__PURE__ */ a(Mark, { state: "warn", children: t.past.isNotKept });
  return isForeign(line) ? /* @__PURE__ */ a("small", { children: t.past.foreignText }) : null;
};
var isForeign = (line) => line.cause === "foreign" && line.op !== "accept";
var VersionActions = ({ bucket, path, line, version, mayRestore }) => {
  const [shows, setShows] = s(null);
  const close = () => setShows(null);
  const time = local(line.time);
  const action = (label, act) => /* @__PURE__ */ a("button", { type: "button", class: "plain", "aria-label": t.past.ofVersion(label, time), onClick: act, children: label });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("div", { children: /* @__PURE__ */ a(Note, { line, version }) }),
    /* @__PURE__ */ a("div", { class: "actions", children: [
      line.blake3 && (version?.kept || version?.present) && action(t.past.open, () => setShows("content")),
      mayRestore && version?.kept && !version.present && !isForeign(line) && action(t.past.bringBack, () => bringBack({ bucket, path }, line.txid, line.time)),
      line.blake3 && version && action(t.makeProof, () => setShows("proof")),
      /* @__PURE__ */ a(
        "a",
        {
          href: pastLink(bucket, line.time, parent(pathOf(line))),
          "aria-label": t.past.ofVersion(t.past.folderThen, time),
          children: t.past.folderThen
        }
      )
    ] }),
    shows === "content" && /* @__PURE__ */ a(Dialog, { title: t.past.versionOf(safe(decode(last(path))), time), close, children: [
      /* @__PURE__ */ a("p", { children: size(line.size ?? 0) }),
      /* @__PURE__ */ a(Preview, { bucket, path, bytes: line.size ?? 0, blake3: line.blake3 ?? null, at: line.txid }),
      /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a(DownloadVersion, { bucket, path, at: line.txid }) })
    ] }),
    shows === "proof" && /* @__PURE__ */ a(
      MakeProof,
      {
        bucket,
        path,
        past: { at: line.txid, txid: line.txid, hasState: false },
        close
      }
    )
  ] });
};

// src/screens/file.tsx
var Panel = ({
  path,
  back,
  children
}) => {
  const name = safe(decode(last(path)));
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
var OneFile = ({ bucket, path }) => {
  const { data, failure } = useData(() => ask(`/v1/buckets/${bucket}/entries/${path}`), [bucket, path]);
  const entry = failure?.kind === "file-missing" ? void 0 : data?.entries[0];
  return /* @__PURE__ */ a(Panel, { path, back: link("folders", bucket, parent(path)), children: [
    /* @__PURE__ */ a(Trouble, { failure }),
    entry && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { children: [
        size(entry.size),
        ", ",
        /* @__PURE__ */ a(StateOf2, { entry })
      ] }),
      entry.sha256 && /* @__PURE__ */ a(TokenLink, { sha256: entry.sha256 }),
      /* @__PURE__ */ a(Damage, { bucket, path, entry }),
      /* @__PURE__ */ a(Actions, { bucket, path, entry }),
      entry.state !== "damaged" && /* @__PURE__ */ a(Preview, { bucket, path, bytes: entry.size, blake3: entry.blake3 ?? null })
    ] }),
    /* @__PURE__ */ a(History, { bucket, path })
  ] });
};
var Actions = ({ bucket, path, entry }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s(null);
  const close = () => setAsks(null);
  const prove = () => run(async () => {
    const { findings } = await post(`/v1/buckets/${bucket}/verify/${path}`);
    const found = findings.find((one) => pathOf(one) === pathOf(entry) && one.difference !== "foreign");
    setAsks(found && found.fields.join() !== "mode" ? "differs" : "proof");
  });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("div", { class: "row", children: [
      entry.blake3 && /* @__PURE__ */ a("button", { type: "button", class: entry.state === "damaged" ? "" : "main", disabled: busy, onClick: prove, children: t.makeProof }),
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(() => download(bucket, path)), children: t.download }),
      entry.blake3 && /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("give"), children: t.mail.give }),
      /* @__PURE__ */ a(More, { label: t.moreOf(safe(decode(last(path)))), children: [
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("mint"), children: t.tokens.mint }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("rename"), children: t.rename }),
        /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("delete"), children: t.deleteFile })
      ] })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    asks === "mint" && /* @__PURE__ */ a(Mint, { bucket, path, close }),
    asks === "give" && /* @__PURE__ */ a(Give, { bucket, path, close }),
    asks === "rename" && /* @__PURE__ */ a(Rename, { bucket, path, close }),
    asks === "delete" && /* @__PURE__ */ a(Remove, { bucket, path, close }),
    asks === "differs" && /* @__PURE__ */ a(Dialog, { title: t.makeProof, close, children: [
      /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.allDiffers }) }),
      /* @__PURE__ */ a("p", { children: t.proofOfEarlier }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks("proof"), children: t.proveEarlier })
    ] }),
    asks === "proof" && /* @__PURE__ */ a(MakeProof, { bucket, path, close })
  ] });
};
var Rename = ({ bucket, path, close }) => {
  const { busy, failure, run } = useWork();
  const [name, setName] = s(decode(last(path)));
  const send = (event) => {
    event.preventDefault();
    run(async () => {
      const target = await rename(bucket, path, name);
      close();
      go("file", bucket, target);
    });
  };
  return /* @__PURE__ */ a(Dialog, { title: t.rename, close, children: /* @__PURE__ */ a("form", { onSubmit: send, children: [
    /* @__PURE__ */ a("label", { children: [
      t.newName,
      /* @__PURE__ */ a("input", { value: name, required: true, onInput: (event) => setName(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.moveHint }) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: t.rename })
  ] }) });
};
var Remove = ({ bucket, path, close }) => {
  const { busy, failure, run } = useWork();
  const name = safe(decode(last(path)));
  const { folder } = useFolder(bucket);
  const { data, failure: unknown } = useData(
    () => all(`${routeOf(bucket, "versions", path)}?n=1`),
    [bucket, path],
    false
  );
  const kept = folder?.versions;
  const stays = kept?.mode === "on" && data?.[0]?.present && data[0].kept;
  const remove = () => run(async () => {
    await request(fileUrl(bucket, path), { method: "DELETE" });
    close();
    go("folders", bucket, parent(path));
  });
  return /* @__PURE__ */ a(Dialog, { title: t.deleteFileTitle(name), close, children: [
    /* @__PURE__ */ a("p", { children: !folder || !(data ?? unknown) ? t.loading : stays ? t.keeping.fileStays(kept.days) : t.keeping.fileIsLost }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", class: "danger", disabled: busy, onClick: remove, children: t.deleteFileTitle(name) }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
    ] })
  ] });
};
var versionsOf = async (bucket, history, copy) => {
  const sha2562 = await digest(copy);
  const isEncrypted = history.some((line) => line.blake3 && !line.sha256);
  const found = isEncrypted ? await all(`/v1/search?pattern=${sha2562}&bucket=${bucket}`) : [];
  const isSame = (line) => line.sha256 === sha2562 || found.some((one) => one.txid === line.txid && !one.path?.includes(sha2562));
  return history.filter(isSame).map((line) => line.txid);
};
var ROWS = 200;
var useVersions = (bucket, path, history, most) => {
  const url2 = `${routeOf(bucket, "versions", path)}?n=${most}`;
  const { data, failure, reload } = useData(() => all(url2), [url2], false);
  const isKnown = (line) => !!data?.some(({ txid }) => txid === line.txid);
  const newest2 = history.find((line) => line.op !== "put" || !!line.blake3 || !!line.target);
  const unknown = (data ?? failure) && newest2 && !isKnown(newest2) ? newest2.txid : null;
  y(() => {
    if (unknown) reload();
  }, [unknown]);
  return data ?? [];
};
var HistoryRows = ({ bucket, path, history, versions, mayRestore, old }) => {
  const notes = history.filter(isNote).toReversed();
  const row = (line) => /* @__PURE__ */ a("li", { class: old?.versions.includes(line.txid) ? "found" : "", children: [
    /* @__PURE__ */ a(Moment, { of: line.time }),
    /* @__PURE__ */ a("br", {}),
    /* @__PURE__ */ a(What, { line }),
    /* @__PURE__ */ a(By, { line }),
    /* @__PURE__ */ a("br", {}),
    /* @__PURE__ */ a(Standing2, { line }),
    notes.map((note) => isAbout(note, line) && /* @__PURE__ */ a(OneNote, { line: note }, note.txid)),
    /* @__PURE__ */ a(
      VersionActions,
      {
        bucket,
        path,
        line,
        version: versions.find(({ txid }) => txid === line.txid),
        mayRestore
      }
    ),
    old?.versions.includes(line.txid) && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "ok", children: t.isThisVersion(safe(old.name)) }) })
  ] }, line.txid);
  const lone = (note) => !history.some((line) => isAbout(note, line)) && /* @__PURE__ */ a("li", { children: /* @__PURE__ */ a(OneNote, { line: note }) }, note.txid);
  return /* @__PURE__ */ a("ol", { class: "line", children: history.map((line) => isNote(line) ? lone(line) : row(line)) });
};
var History = ({ bucket, path }) => {
  const [most, setMost] = s(ROWS);
  const url2 = `${routeOf(bucket, "log", path)}?n=${most}`;
  const { data, failure, reload } = useData(() => all(url2), [url2]);
  const changes = data?.filter((line) => !isNote(line)) ?? [];
  const versions = useVersions(bucket, path, changes, most);
  const { folder } = useFolder(bucket);
  const takesNotes = !!folder && typeof folder.locked !== "boolean" && changes.length > 0;
  const [old, setOld] = s(null);
  const { busy, failure: unread, run } = useWork();
  const input = _(null);
  const compare = (file) => {
    if (file && data) run(async () => setOld({ name: file.name, versions: await versionsOf(bucket, data, file) }));
  };
  const drop = (event) => {
    event.preventDefault();
    event.stopPropagation();
    compare(event.dataTransfer?.files[0]);
  };
  return /* @__PURE__ */ a("section", { "aria-label": t.history, onDragOver: (event) => event.preventDefault(), onDrop: drop, children: [
    /* @__PURE__ */ a("h3", { children: t.history }),
    /* @__PURE__ */ a(Trouble, { failure: failure ?? unread }),
    takesNotes && /* @__PURE__ */ a(NewNote, { bucket, path, changes, done: reload }),
    /* @__PURE__ */ a(
      HistoryRows,
      {
        bucket,
        path,
        history: data ?? [],
        versions,
        mayRestore: canRestore(folder),
        old
      }
    ),
    data?.length === most && /* @__PURE__ */ a("button", { type: "button", onClick: () => setMost(most + ROWS), children: t.past.older }),
    /* @__PURE__ */ a("p", { role: "status", children: old?.versions.length === 0 && /* @__PURE__ */ a(Mark, { state: "warn", children: t.isNoVersion(safe(old.name)) }) }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.oldCopy }) }),
    /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => input.current?.click(), children: t.compareCopy }),
    /* @__PURE__ */ a(
      "input",
      {
        ref: input,
        type: "file",
        hidden: true,
        "aria-label": t.compareCopy,
        onChange: (event) => compare(event.currentTarget.files?.[0])
      }
    )
  ] });
};

// src/rows.tsx
var PAGE2 = 200;
var ROW = 41;
var AROUND = 800;
var Page = ({ page, load: load4, needs, row, columns, height, isLive }) => {
  const { data } = useData(load4, needs, isLive);
  return /* @__PURE__ */ a("tbody", { "data-page": page, children: data ? data.map(row) : /* @__PURE__ */ a(Space, { columns, height }) });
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
  const pages = Math.ceil(total / PAGE2);
  const start2 = _(null);
  const heights = _([]);
  const [near, setNear] = s({ first: 0, last: 0 });
  const heightOf = (page) => heights.current[page] ?? Math.min(PAGE2, total - page * PAGE2) * ROW;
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
  const shown = Array.from({ length: Math.max(0, last2 - near.first + 1) }, (_2, at) => near.first + at);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("tbody", { ref: start2, children: /* @__PURE__ */ a(Space, { columns, height: between(0, near.first) }) }),
    shown.map((page) => {
      const from = page * PAGE2;
      if (page === 0 && first)
        return /* @__PURE__ */ a("tbody", { "data-page": page, children: first.map(row) }, page);
      return /* @__PURE__ */ a(
        Page,
        {
          page,
          load: () => load4(from, PAGE2),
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

// src/screens/files.tsx
var entriesUrl = (bucket, folder, name, from, count) => `/v1/buckets/${bucket}/entries/${folder}?skip=${from}&n=${count}&name=${encodeURIComponent(name)}`;
var Files = ({ bucket, path, isFile }) => {
  const folder = isFile ? parent(path) : path;
  const [filter, setFilter] = s("");
  const load4 = (from, count) => ask(entriesUrl(bucket, folder, filter, from, count));
  const { data, failure, reload } = useData(() => load4(0, PAGE2), [bucket, folder, filter]);
  const total = data?.total ?? 0;
  const list3 = _(null);
  const opened = _("");
  y(() => {
    if (!isFile && opened.current)
      list3.current?.querySelector(`a[href="${CSS.escape(opened.current)}"]`)?.focus();
    opened.current = isFile ? link("file", bucket, path) : "";
  }, [isFile, path]);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Head, { bucket, folder, done: reload }),
    /* @__PURE__ */ a(AboutVersions, { bucket, folder }),
    /* @__PURE__ */ a("div", { class: isFile ? "split picked" : "split", children: [
      /* @__PURE__ */ a(Drop, { bucket, folder, children: [
        (total > 0 || filter) && /* @__PURE__ */ a(Filter, { text: filter, change: setFilter }),
        /* @__PURE__ */ a(Unlisted, { bucket, failure, again: reload }),
        total > 0 && /* @__PURE__ */ a("table", { ref: list3, onKeyDown: arrows, children: [
          /* @__PURE__ */ a(Columns, { time: t.changed }),
          /* @__PURE__ */ a(
            Rows,
            {
              total,
              first: data?.entries ?? [],
              needs: [bucket, folder, filter],
              load: async (from, count) => (await load4(from, count)).entries,
              columns: 4,
              row: (entry) => /* @__PURE__ */ a(Row2, { bucket, entry, picked: isFile ? path : null }, pathOf(entry))
            }
          )
        ] }),
        data && total === 0 && /* @__PURE__ */ a("p", { class: "empty", children: filter ? t.noMatch : t.emptyFolder }),
        total > 0 && /* @__PURE__ */ a("p", { class: "sum", children: /* @__PURE__ */ a("small", { children: [
          t.entries(total, number(total)),
          ". ",
          t.statesExplained
        ] }) })
      ] }),
      isFile && /* @__PURE__ */ a(OneFile, { bucket, path }, path)
    ] })
  ] });
};
var AboutVersions = ({ bucket, folder }) => {
  const { folder: kept, reload } = useFolder(bucket);
  return /* @__PURE__ */ a("div", { class: "ways", children: [
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a(AsItWas, { bucket, folder, label: t.past.asItWas }),
      /* @__PURE__ */ a("a", { class: "button", href: link("deleted", bucket, folder), children: t.past.deletedFiles }),
      /* @__PURE__ */ a("a", { class: "button", href: link("versions", bucket), children: t.keeping.title })
    ] }),
    kept && /* @__PURE__ */ a(Keeping, { folder: kept, done: reload })
  ] });
};
var Filter = ({ text, change }) => /* @__PURE__ */ a("label", { class: "filter", children: [
  t.filter,
  /* @__PURE__ */ a("input", { type: "search", value: text, onInput: (event) => change(event.currentTarget.value) })
] });
var Unlisted = ({ bucket, failure, again }) => failure?.kind === "passphrase" ? /* @__PURE__ */ a("div", { class: "empty", children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "none", children: t.isLocked }) }),
  /* @__PURE__ */ a(Unlock, { bucket, done: again })
] }) : /* @__PURE__ */ a(Trouble, { failure, again });
var Crumbs = ({ bucket, folder, title, linkTo: linkTo3 }) => {
  const steps = folder ? folder.split("/") : [];
  const names = [bucket, ...steps].map((step) => safe(decode(step)));
  return /* @__PURE__ */ a("nav", { "aria-label": t.path, class: "crumbs", children: [
    /* @__PURE__ */ a("a", { href: link("folders"), children: t.folders }),
    (title ? names : names.slice(0, -1)).map((name, at) => {
      const above = steps.slice(0, at).join("/");
      return /* @__PURE__ */ a("a", { href: linkTo3?.(above) ?? link("folders", bucket, above), children: name }, above);
    }),
    /* @__PURE__ */ a(Title, { children: title ?? names.at(-1) }, folder)
  ] });
};
var Columns = ({ time }) => /* @__PURE__ */ a("thead", { children: /* @__PURE__ */ a("tr", { children: [
  /* @__PURE__ */ a("th", { scope: "col", children: t.name }),
  /* @__PURE__ */ a("th", { scope: "col", class: "num", children: t.size }),
  /* @__PURE__ */ a("th", { scope: "col", class: "wide", children: time }),
  /* @__PURE__ */ a("th", { scope: "col", children: t.state })
] }) });
var Row2 = ({ bucket, entry, picked }) => {
  const path = pathOf(entry);
  const isFolder = entry.kind === "directory";
  const name = safe(decode(last(path)));
  return /* @__PURE__ */ a("tr", { "aria-current": path === picked ? "true" : void 0, children: [
    /* @__PURE__ */ a("th", { scope: "row", children: /* @__PURE__ */ a("a", { href: link(isFolder ? "folders" : "file", bucket, path), children: isFolder ? `${name}/` : name }) }),
    /* @__PURE__ */ a("td", { class: "num", children: isFolder ? "" : size(entry.size) }),
    /* @__PURE__ */ a("td", { class: "wide", children: /* @__PURE__ */ a(Time, { of: entry.modified }) }),
    /* @__PURE__ */ a("td", { children: /* @__PURE__ */ a(StateOf2, { entry }) })
  ] });
};
var Head = ({ bucket, folder, done }) => {
  const { failure, run } = useWork();
  const [names, setNames] = s(false);
  const add = (files) => run(async () => {
    await start(bucket, folder, chosen(files));
    done();
  });
  return /* @__PURE__ */ a("header", { class: "head", children: [
    /* @__PURE__ */ a(Crumbs, { bucket, folder }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", onClick: () => setNames(true), children: t.newSubfolder }),
      /* @__PURE__ */ a(Choose, { label: t.addFiles, take: add, isMain: true, multiple: true }),
      /* @__PURE__ */ a(Choose, { label: t.addWholeFolder, take: add, isFolder: true }),
      /* @__PURE__ */ a(MoreOfFolder, { bucket, path: folder })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    names && /* @__PURE__ */ a(NewSubfolder, { bucket, folder, close: () => setNames(false), done })
  ] });
};
var NewSubfolder = ({ bucket, folder, close, done }) => {
  const { busy, failure, run } = useWork();
  const [name, setName] = s("");
  const send = (event) => {
    event.preventDefault();
    run(async () => {
      await makeFolder(bucket, folder, name);
      close();
      done();
    });
  };
  return /* @__PURE__ */ a(Dialog, { title: t.newSubfolder, close, children: /* @__PURE__ */ a("form", { onSubmit: send, children: [
    /* @__PURE__ */ a("label", { children: [
      t.name,
      /* @__PURE__ */ a("input", { value: name, required: true, onInput: (event) => setName(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: t.makeFolder })
  ] }) });
};
var Drop = ({
  bucket,
  folder,
  children
}) => {
  const [isOver, setIsOver] = s(false);
  const { failure, run } = useWork();
  const over = (event) => {
    event.preventDefault();
    setIsOver(true);
  };
  const drop = (event) => {
    event.preventDefault();
    setIsOver(false);
    const files = event.dataTransfer && dropped(event.dataTransfer);
    if (files) run(async () => start(bucket, folder, await files));
  };
  return /* @__PURE__ */ a(
    "section",
    {
      class: "drop",
      "aria-label": t.files0,
      "data-over": isOver,
      onDragOver: over,
      onDragLeave: () => setIsOver(false),
      onDrop: drop,
      children: [
        /* @__PURE__ */ a(Trouble, { failure }),
        children
      ]
    }
  );
};

// src/screens/past-list.tsx
var DELETED = "deleted=true";
var PastState = ({ entry }) => {
  if (entry.kind === "directory") return null;
  if (!entry.kept) return /* @__PURE__ */ a(Mark, { state: "warn", children: t.past.isNotKept });
  if (entry.state === "foreign") return /* @__PURE__ */ a(Mark, { state: "warn", children: t.isForeign });
  return entry.was_open ? /* @__PURE__ */ a(Mark, { state: "warn", children: t.past.wasOpen }) : /* @__PURE__ */ a(Mark, { state: "none", children: t.past.isKept });
};
var PastList = ({ bucket, folder, query, picked, linkTo: linkTo3 }) => {
  const [filter, setFilter] = s("");
  const load4 = (from, count) => ask(`${entriesUrl(bucket, folder, filter, from, count)}&${query}`);
  const needs = [bucket, folder, query, filter];
  const { data, failure, reload } = useData(() => load4(0, PAGE2), needs, false);
  const isDeleted = query === DELETED;
  const isAbsent = failure?.kind === "file-missing" && !isDeleted;
  const total = data?.total ?? 0;
  const row = (entry) => {
    const path = pathOf(entry);
    const isFolder = entry.kind === "directory";
    return /* @__PURE__ */ a("tr", { "aria-current": path === picked ? "true" : void 0, children: [
      /* @__PURE__ */ a("th", { scope: "row", children: /* @__PURE__ */ a("a", { href: linkTo3(entry), children: safe(decode(last(path))) + (isFolder ? "/" : "") }) }),
      /* @__PURE__ */ a("td", { class: "num", children: isFolder ? "" : size(entry.size) }),
      /* @__PURE__ */ a("td", { class: "wide", children: /* @__PURE__ */ a(Time, { of: entry.deleted ?? entry.modified }) }),
      /* @__PURE__ */ a("td", { children: /* @__PURE__ */ a(PastState, { entry }) })
    ] }, path);
  };
  const none = isDeleted ? t.past.noneDeleted : t.past.wasEmpty;
  return /* @__PURE__ */ a("section", { class: "drop", "aria-label": t.files0, children: [
    (total > 0 || filter) && /* @__PURE__ */ a(Filter, { text: filter, change: setFilter }),
    /* @__PURE__ */ a(
      Unlisted,
      {
        bucket,
        failure: isAbsent ? new Failure("not-there", failure.message) : failure,
        again: reload
      }
    ),
    total > 0 && /* @__PURE__ */ a("table", { onKeyDown: arrows, children: [
      /* @__PURE__ */ a(Columns, { time: isDeleted ? t.past.deleted : t.changed }),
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
    data && total === 0 && /* @__PURE__ */ a("p", { class: "empty", children: filter ? t.noMatch : none }),
    total > 0 && /* @__PURE__ */ a("p", { class: "sum", children: /* @__PURE__ */ a("small", { children: t.entries(total, number(total)) }) })
  ] });
};

// src/screens/deleted.tsx
var Deleted = ({ bucket, path, isFile }) => {
  const folder = isFile ? parent(path) : path;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a(Crumbs, { bucket, folder, title: t.past.deletedFiles }) }),
    /* @__PURE__ */ a("p", { children: t.past.deletedText }),
    /* @__PURE__ */ a("div", { class: isFile ? "split picked" : "split", children: [
      /* @__PURE__ */ a(
        PastList,
        {
          bucket,
          folder,
          query: DELETED,
          picked: isFile ? path : null,
          linkTo: (entry) => link(entry.kind === "directory" ? "deleted-folder" : "deleted-file", bucket, pathOf(entry))
        }
      ),
      isFile && /* @__PURE__ */ a(Panel, { path, back: link("deleted", bucket, folder), children: /* @__PURE__ */ a(History, { bucket, path }) }, path)
    ] })
  ] });
};
var justBefore = (time) => {
  const micro = Number((/\.(\d+)/.exec(time)?.[1] ?? "").padEnd(6, "0").slice(3, 6));
  const start2 = new Date(Date.parse(time) - (micro === 0 ? 1 : 0)).toISOString();
  return start2.replace("Z", `${String((micro + 999) % 1e3).padStart(3, "0")}Z`);
};
var MOST_OTHERS = 5e3;
var isWithin = (path, folder) => `${decode(path)}/`.startsWith(`${decode(folder)}/`);
var changesOf = async function* changesOf2(url2) {
  const reading = new AbortController();
  try {
    for await (const line of lines(url2, { signal: reading.signal })) {
      if (line.op !== "note" && line.op !== "export") yield line;
    }
  } finally {
    reading.abort();
  }
};
var lastChange = async (url2) => {
  for await (const line of changesOf(url2)) return line;
  return void 0;
};
var beforeEmptied = async (bucket, path) => {
  const removal = await lastChange(routeOf(bucket, "log", path));
  if (typeof removal?.index !== "number") throw new Failure("not-found", "the removal of this folder is not final");
  const folder = pathOf(removal);
  let [time, others] = [removal.time, 0];
  const url2 = `${routeOf(bucket, "log", "")}?before=${removal.index}`;
  for await (const line of changesOf(url2)) {
    const isInside = isWithin(pathOf(line), folder);
    others += isInside ? 0 : 1;
    if (isInside && ["remove", "rmdir"].includes(line.op)) time = line.time;
    else if (isInside || isWithin(folder, pathOf(line)) || others === MOST_OTHERS) break;
  }
  return pastLink(bucket, justBefore(time), folder);
};
var DeletedFolder = ({ bucket, path }) => {
  const { data, failure, reload } = useData(() => beforeEmptied(bucket, path), [bucket, path], false);
  y(() => {
    if (data) location.replace(data);
  }, [data]);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a(Crumbs, { bucket, folder: parent(path), title: t.past.deletedFiles }) }),
    failure ? /* @__PURE__ */ a(Trouble, { failure, again: reload }) : /* @__PURE__ */ a(Mark, { state: "busy", children: t.loading })
  ] });
};

// src/screens/findings.tsx
var STATES2 = {
  damaged: ["bad", t.isDamaged],
  removed: ["bad", t.isMissing],
  changed: ["warn", t.isForeign],
  new: ["warn", t.isNew]
};
var MOST3 = 1e3;
var ORDER = ["removed", "changed", "new"];
var accept = async (bucket, changes) => {
  const left = [];
  const removed = changes.filter(({ change }) => change === "removed").toReversed();
  const paths = [...removed, ...changes.filter(({ change }) => change !== "removed")].toSorted(
    (a2, b) => ORDER.indexOf(a2.change) - ORDER.indexOf(b.change)
  );
  for (let from = 0; from < paths.length; from += MOST3) {
    const reply = await post(`/v1/buckets/${bucket}/accept`, { paths: paths.slice(from, from + MOST3) });
    left.push(...reply.left.map(({ problem }) => safe(problem)));
  }
  if (left.length > 0) throw new Failure("not-accepted", left.join("; "));
};
var load3 = async (bucket) => {
  const found = await ask(`/v1/buckets/${bucket}/findings`);
  return { ...found, ...await ask(`/v1/buckets/${bucket}/changes`) };
};
var Findings = ({ bucket }) => {
  const { data, failure, reload } = useData(() => load3(bucket), [bucket]);
  const { busy, failure: undone, run } = useWork();
  useProgress(!!data?.checking, reload);
  const act = (work) => run(() => work().finally(reload));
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
  const close = () => setAsked(null);
  return /* @__PURE__ */ a("section", { class: "card", "aria-label": t.changesAreMine, children: [
    /* @__PURE__ */ a("p", { children: sum }),
    /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: busy, onClick: () => setAsked(edits), children: t.changesAreMine }),
    asked && /* @__PURE__ */ a(Dialog, { title: t.changesAreMine, close, children: [
      /* @__PURE__ */ a("p", { children: sum }),
      /* @__PURE__ */ a("p", { children: t.acceptText }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a(
          "button",
          {
            type: "button",
            class: "main",
            onClick: () => {
              close();
              agree(asked);
            },
            children: t.signThem
          }
        ),
        /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
      ] })
    ] })
  ] });
};
var List = ({ bucket, changes, busy, act, repairAll }) => /* @__PURE__ */ a("ul", { class: "results", children: [
  changes.slice(0, MOST3).map((one) => {
    const [state, text] = STATES2[one.change];
    const path = pathOf(one);
    const isRemoved = one.change === "removed";
    return /* @__PURE__ */ a("li", { class: "finding", children: [
      /* @__PURE__ */ a("span", { children: [
        /* @__PURE__ */ a(Mark, { state, children: text }),
        " ",
        isRemoved ? safe(one.path ?? "") : /* @__PURE__ */ a("a", { href: link("file", bucket, path), children: safe(one.path ?? "") })
      ] }),
      (isRemoved || one.change === "damaged") && /* @__PURE__ */ a("button", { type: "button", class: "plain", disabled: busy, onClick: () => repairAll([one]), children: t.restore.repair }),
      /* @__PURE__ */ a("button", { type: "button", class: "plain", disabled: busy, onClick: () => act(() => accept(bucket, [one])), children: isRemoved ? t.signGone : t.signIt }),
      /* @__PURE__ */ a(
        "button",
        {
          type: "button",
          class: "plain",
          disabled: busy,
          onClick: () => act(() => post(`/v1/buckets/${bucket}/verify/${path}`)),
          children: t.checkAgain
        }
      )
    ] }, path);
  }),
  changes.length > MOST3 && /* @__PURE__ */ a("li", { children: t.andMore(number(changes.length - MOST3)) })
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
          row: (line) => line.op !== "who" && /* @__PURE__ */ a(LogRow, { line }, line.txid)
        }
      )
    ] })
  ] });
};
var LogRow = ({ line }) => /* @__PURE__ */ a("tr", { children: [
  /* @__PURE__ */ a("td", { children: /* @__PURE__ */ a(Sentence, { line }) }),
  /* @__PURE__ */ a("td", { class: "wide", children: /* @__PURE__ */ a("a", { href: link("ledger", "transaction", line.txid), children: /* @__PURE__ */ a(Time, { of: line.time }) }) })
] });
var CheckAll = () => {
  const [at, setAt] = s(null);
  const [result, setResult] = s(null);
  const { busy, failure, run } = useWork();
  const check = () => run(async () => {
    setResult(null);
    for await (const line of lines("/v1/integrity?progress=true")) {
      if (line.progress) setAt(line.progress);
      else setResult(line);
    }
    setAt(null);
  });
  const text = at ? t.checkedSoFar(number(at.done), number(at.total)) : "";
  return /* @__PURE__ */ a("div", { class: "check", children: [
    /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: check, children: t.checkLedger }),
    /* @__PURE__ */ a(Said, { text, done: !busy }),
    at && /* @__PURE__ */ a("progress", { max: at.total || 1, value: at.done, "aria-label": t.checkLedger }),
    /* @__PURE__ */ a("p", { role: "status", children: [
      result?.ok && /* @__PURE__ */ a(Mark, { state: "ok", children: t.ledgerFine(number(result.transactions)) }),
      result && !result.ok && /* @__PURE__ */ a(Mark, { state: "bad", children: t.ledgerDamaged(result.problems.length) })
    ] }),
    result?.problems.slice(0, 20).map((problem) => /* @__PURE__ */ a("p", { children: safe(problem.problem) }, problem.problem)),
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
      /* @__PURE__ */ a("ol", { class: "line", children: data.transactions.map((line) => /* @__PURE__ */ a("li", { children: [
        /* @__PURE__ */ a(Sentence, { line }),
        " ",
        /* @__PURE__ */ a("a", { href: link("ledger", "transaction", line.txid), children: t.details })
      ] }, line.txid)) }),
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
  const line = data?.line;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a("nav", { "aria-label": t.path, class: "crumbs", children: [
      /* @__PURE__ */ a("a", { href: link("ledger"), children: t.screens.ledger }),
      /* @__PURE__ */ a(Title, { children: t.transaction(short(id)) })
    ] }) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    line && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("p", { class: "sentence", children: /* @__PURE__ */ a(Sentence, { line }) }),
      /* @__PURE__ */ a("p", { children: [
        /* @__PURE__ */ a(Moment, { of: line.time }),
        ", ",
        /* @__PURE__ */ a(Standing2, { line })
      ] }),
      /* @__PURE__ */ a("details", { children: [
        /* @__PURE__ */ a("summary", { children: t.fields }),
        /* @__PURE__ */ a("dl", { children: Object.entries(line).filter(([, value]) => value !== null && typeof value !== "object").map(([name, value]) => /* @__PURE__ */ a("div", { children: [
          /* @__PURE__ */ a("dt", { children: name }),
          /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: safe(String(value)) }) })
        ] }, name)) })
      ] }),
      /* @__PURE__ */ a("details", { children: [
        /* @__PURE__ */ a("summary", { children: t.rawBytes }),
        /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("code", { children: data.bytes }) })
      ] }),
      line.block !== null && /* @__PURE__ */ a(Forget, { line })
    ] })
  ] });
};
var erasedOf = (line) => {
  if (line.op === "note") return t.notes.eraseText;
  if (line.op === "who") return t.notes.eraseNamesText;
  return line.path ? t.eraseText : null;
};
var Forget = ({ line }) => {
  const [isAsked, setIsAsked] = s(false);
  const { busy, failure, run } = useWork();
  const url2 = `/v1/transactions/${line.txid}/forget`;
  const look = () => run(async () => {
    await post(`${url2}?dry_run=true`);
    setIsAsked(true);
  });
  const erase = () => run(async () => {
    await post(url2);
    setIsAsked(false);
  });
  const erased = erasedOf(line);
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
var Past = ({ bucket, at, path, isFile }) => {
  const folder = isFile ? parent(path) : path;
  const [read, setRead] = s(0);
  const { data: moment, failure, reload } = useData(() => momentOf(bucket, at, setRead), [bucket, at], false);
  const mayRestore = canRestore(useFolder(bucket).folder);
  const asked = /^\d{4}-\d\d-\d\dT/.test(at) && !Number.isNaN(Date.parse(at)) ? at : void 0;
  const time = asked ?? moment?.time;
  const now2 = link("folders", bucket, folder);
  const bringAllBack = () => {
    if (moment) wanted.value = { bucket, path: folder, at: moment.at, time: moment.time, isFolder: true, next: now2 };
  };
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: /* @__PURE__ */ a(Crumbs, { bucket, folder, linkTo: (above) => pastLink(bucket, at, above) }) }),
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
          picked: isFile ? path : null,
          linkTo: (entry) => pastLink(bucket, at, pathOf(entry), entry.kind !== "directory")
        }
      ),
      isFile && /* @__PURE__ */ a(Panel, { path, back: pastLink(bucket, at, folder), children: /* @__PURE__ */ a(PastFile, { bucket, path, moment, mayRestore }) }, path)
    ] })
  ] });
};
var YouSee = ({ time, moment }) => /* @__PURE__ */ a("p", { children: [
  /* @__PURE__ */ a("b", { children: t.past.youSee(minute(time)) }),
  " ",
  /* @__PURE__ */ a("small", { children: t.past.lastChange(local(moment.time)) }),
  " ",
  moment.may_hide_files && /* @__PURE__ */ a(Mark, { state: "warn", children: t.past.mayHide })
] });
var remarkOn = (entry) => {
  if (entry.target) return t.past.linkTo(safe(entry.target));
  if (!entry.blake3) return t.past.sizeOnly;
  if (!entry.kept) return t.past.notKeptText;
  return entry.state === "foreign" ? t.past.foreignText : null;
};
var PastFile = ({ bucket, path, moment, mayRestore }) => {
  const { at } = moment;
  const url2 = `${routeOf(bucket, "entries", path)}?n=1&${atQuery(at)}`;
  const { data, failure } = useData(() => ask(url2), [url2], false);
  const [proves, setProves] = s(false);
  const entry = data?.entries[0];
  if (!entry) return /* @__PURE__ */ a(Trouble, { failure });
  const hasContent = !!entry.blake3 && entry.kept;
  const remark = remarkOn(entry);
  const past = { at, txid: entry.txid, hasState: !moment.is_within_block && !entry.was_open };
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
      hasContent && /* @__PURE__ */ a(DownloadVersion, { bucket, path, at }),
      mayRestore && entry.kept && entry.state !== "foreign" && /* @__PURE__ */ a("button", { type: "button", onClick: () => bringBack({ bucket, path }, at, moment.time), children: t.past.bringBack })
    ] }),
    hasContent && /* @__PURE__ */ a(Preview, { bucket, path, bytes: entry.size, blake3: entry.blake3 ?? null, at }),
    proves && /* @__PURE__ */ a(MakeProof, { bucket, path, past, close: () => setProves(false) })
  ] });
};

// src/screens/search.tsx
var MOST4 = 500;
var isHash = (text) => /^[0-9a-f]{64}$/i.test(text);
var blockOf = async (text) => {
  if (!/^\d{1,15}$/.test(text) && !isHash(text)) return null;
  try {
    return (await ask(`/v1/blocks/${text}`)).height;
  } catch {
    return null;
  }
};
var find = async (text) => {
  const matches = [];
  try {
    for await (const found of lines(`/v1/search?pattern=${encodeURIComponent(text)}`)) matches.push(found);
  } catch (error) {
    if (failureOf(error).kind !== "passphrase") throw error;
    return { matches, hasLocked: true };
  }
  return { matches, hasLocked: false };
};
var Search = ({ text, file }) => {
  const { data, failure, reload } = useData(() => find(text), [text], false);
  const { data: block } = useData(() => blockOf(text), [text], false);
  const isAddress2 = /^1[1-9A-HJ-NP-Za-km-z]{25,40}$/.test(text);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Title, { children: file ? t.whereRecorded(safe(file)) : t.resultsFor(isHash(text) ? short(text) : safe(text)) }, file),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    typeof block === "number" && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("a", { href: link("ledger", "block", String(block)), children: t.block(block) }) }),
    isHash(text) && /* @__PURE__ */ a(TokenLink, { sha256: text.toLowerCase() }),
    isAddress2 && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("a", { href: link("wallet", text), children: t.addressOf(text) }) }),
    data?.hasLocked && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.lockedNotSearched }) }),
    data?.matches.length === 0 && !data.hasLocked && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "none", children: isHash(text) ? t.contentUnknown : t.noMatch }) }),
    /* @__PURE__ */ a("ul", { class: "results", children: [
      data?.matches.slice(0, MOST4).map((found) => /* @__PURE__ */ a(Result, { found }, found.txid + pathOf(found))),
      data && data.matches.length > MOST4 && /* @__PURE__ */ a("li", { children: t.andMore(number(data.matches.length - MOST4)) })
    ] })
  ] });
};
var Result = ({ found }) => {
  const name = safe(found.path ?? "");
  return /* @__PURE__ */ a("li", { children: [
    found.current && found.bucket ? /* @__PURE__ */ a("a", { href: link(found.kind === "directory" ? "folders" : "file", found.bucket, pathOf(found)), children: name }) : /* @__PURE__ */ a("span", { children: name }),
    " ",
    /* @__PURE__ */ a("small", { children: [
      found.bucket && /* @__PURE__ */ a($, { children: [
        t.inFolder,
        " ",
        found.bucket,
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
        /* @__PURE__ */ a("a", { href: link("ledger", "transaction", found.txid), children: t.block(found.block) })
      ] })
    ] }),
    " ",
    /* @__PURE__ */ a(Mark, { state: "none", children: found.current ? t.isThereNow : t.wasThere })
  ] });
};

// src/screens/commands.tsx
var COMMANDS = {
  archive: "wizefs create NAME --kind lz",
  mount: "wizefs mount FOLDER PLACE --read-only",
  part: "wizefs proof FOLDER/FILE --range 0-999 -o part.proof",
  sharePart: "wizefs share FOLDER/FILE CONTACT --range 0-999",
  shareFolder: "wizefs share FOLDER/SUBFOLDER CONTACT",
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
  /* @__PURE__ */ a("dl", { children: Object.entries(COMMANDS).map(([id, text]) => /* @__PURE__ */ a("div", { children: [
    /* @__PURE__ */ a("dt", { children: t.commands[id] }),
    /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a(Command, { text }) })
  ] }, id)) })
] });

// src/screens/users.tsx
var URL2 = "/v1/users";
var urlOf = (name) => `${URL2}/${encodeURIComponent(name)}`;
var Users = () => {
  const { data, failure, reload } = useData(() => ask(URL2), []);
  const { busy, failure: unsaved, run } = useWork();
  const [isAdding, setIsAdding] = s(false);
  const [added, setAdded] = s(null);
  const record = (isWanted) => run(() => ask(URL2, { method: "PUT", json: { record_who: isWanted } }).then(reload));
  const add = async (field) => {
    const name = field("name");
    if (data?.users.some((user) => user.name === name)) throw new Failure("user-exists", name);
    setAdded(await ask(urlOf(name), { method: "PUT" }));
    reload();
  };
  const words3 = t.people;
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: words3.title }),
    /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a(
        "input",
        {
          type: "checkbox",
          checked: !!data?.record_who,
          disabled: busy || !data,
          onChange: (event) => record(event.currentTarget.checked)
        }
      ),
      words3.record
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: words3.recordText }) }),
    /* @__PURE__ */ a(Trouble, { failure: unsaved ?? failure }),
    /* @__PURE__ */ a("h3", { children: words3.users }),
    /* @__PURE__ */ a("p", { children: words3.usersText }),
    !!data?.users.length && /* @__PURE__ */ a("ul", { class: "results", children: data.users.map((user) => /* @__PURE__ */ a(One, { user, reload }, user.name)) }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setIsAdding(true), children: words3.add }) }),
    isAdding && /* @__PURE__ */ a(Ask, { title: words3.add, action: words3.addNow, send: add, close: () => setIsAdding(false), children: [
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
      /* @__PURE__ */ a("p", { children: words3.nameText })
    ] }),
    added && !isAdding && /* @__PURE__ */ a(Token, { user: added, close: () => setAdded(null) })
  ] });
};
var Token = ({ user, close }) => /* @__PURE__ */ a(Dialog, { title: t.people.tokenOf(safe(user.name)), close, children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.people.tokenOnce }) }),
  /* @__PURE__ */ a(Command, { text: user.token }),
  /* @__PURE__ */ a("p", { children: t.people.tokenText })
] });
var One = ({ user, reload }) => {
  const [isAsked, setIsAsked] = s(false);
  const remove = () => ask(urlOf(user.name), { method: "DELETE" }).then(reload);
  const words3 = t.people;
  const name = safe(user.name);
  return /* @__PURE__ */ a("li", { children: [
    /* @__PURE__ */ a("div", { class: "finding", children: [
      /* @__PURE__ */ a("span", { children: [
        /* @__PURE__ */ a("b", { children: name }),
        " ",
        /* @__PURE__ */ a("small", { children: [
          "(",
          words3.added,
          " ",
          /* @__PURE__ */ a(Time, { of: user.added }),
          ")"
        ] })
      ] }),
      user.removed ? /* @__PURE__ */ a(Mark, { state: "none", children: words3.removed }) : /* @__PURE__ */ a("button", { type: "button", "aria-label": words3.removeOne(name), onClick: () => setIsAsked(true), children: words3.remove })
    ] }),
    isAsked && /* @__PURE__ */ a(Ask, { title: words3.removeOne(name), action: words3.remove, isFinal: true, send: remove, close: () => setIsAsked(false), children: /* @__PURE__ */ a("p", { children: words3.removeText }) })
  ] });
};

// src/screens/witnessing.tsx
var witnessFor = (json) => post("/v1/witnessed", json);
var Witnessing = () => {
  const { data, failure, reload } = useData(() => ask("/v1/witnesses"), []);
  const { data: status } = useData(() => ask("/v1/status"), []);
  const [isAdding, setIsAdding] = s(false);
  const [shown, setShown] = s(null);
  const show = (log) => {
    setShown(log);
    reload();
  };
  const words3 = t.witnessing;
  const logs = data?.logs ?? [];
  const isUnreachable = !!status && !status.node.sites;
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: words3.title }),
    /* @__PURE__ */ a("p", { children: words3.explained }),
    logs.length > 0 && isUnreachable && /* @__PURE__ */ a(Unreachable, {}),
    logs.length > 0 && /* @__PURE__ */ a("ul", { class: "results", children: logs.map((log) => /* @__PURE__ */ a(One2, { log, show, reload }, log.log)) }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a("button", { type: "button", onClick: () => setIsAdding(true), children: words3.begin }) }),
    isAdding && /* @__PURE__ */ a(Begin, { isUnreachable, done: show, close: () => setIsAdding(false) }),
    shown && !isAdding && /* @__PURE__ */ a(
      ForOwner,
      {
        log: shown,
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
var One2 = ({ log, show, reload }) => {
  const [asks, setAsks] = s(null);
  const close = () => setAsks(null);
  const words3 = t.witnessing;
  const name = safe(log.name);
  const again = async () => {
    const begun = await witnessFor({ who: log.name, again: true });
    close();
    show(begun);
  };
  const end3 = () => witnessFor({ who: log.name, end: true }).then(reload);
  const action = (label, act) => /* @__PURE__ */ a("button", { type: "button", class: "plain", "aria-label": `${label}: ${name}`, onClick: act, children: label });
  return /* @__PURE__ */ a("li", { children: [
    /* @__PURE__ */ a("b", { children: name }),
    /* @__PURE__ */ a("p", { children: log.size > 0 ? /* @__PURE__ */ a(Mark, { state: "ok", children: words3.signed(log.size) }) : /* @__PURE__ */ a(Mark, { state: "none", children: words3.notAsked }) }),
    log.conflict && /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a(Mark, { state: "warn", children: words3.conflict }),
      " ",
      /* @__PURE__ */ a("code", { children: safe(log.conflict) })
    ] }),
    /* @__PURE__ */ a("div", { class: "actions", children: [
      action(words3.showKey, () => show(log)),
      action(words3.again, () => setAsks("again")),
      action(words3.end, () => setAsks("end"))
    ] }),
    asks === "again" && /* @__PURE__ */ a(Ask, { title: `${words3.again}: ${name}`, action: words3.again, isFinal: true, send: again, close, children: /* @__PURE__ */ a("p", { children: words3.againText }) }),
    asks === "end" && /* @__PURE__ */ a(Ask, { title: `${words3.end}: ${name}`, action: words3.end, isFinal: true, send: end3, close, children: /* @__PURE__ */ a("p", { children: words3.endText }) })
  ] });
};
var ForOwner = ({ log, close }) => /* @__PURE__ */ a(Dialog, { title: t.witnessing.isWitness(safe(log.name)), close, children: [
  /* @__PURE__ */ a("p", { children: t.witnessing.giveThese }),
  /* @__PURE__ */ a("h3", { children: t.witnesses.address }),
  /* @__PURE__ */ a(Command, { text: log.url }),
  /* @__PURE__ */ a("h3", { children: t.witnessing.key }),
  /* @__PURE__ */ a(Command, { text: log.key })
] });
var BY_KEY = "+";
var Begin = ({ isUnreachable, done, close }) => {
  const { data } = useData(() => ask("/v1/contacts"), [], false);
  const [who, setWho] = s("");
  const [hadOtherKey, setHadOtherKey] = s(false);
  const [again, setAgain] = s(false);
  const send = async (field) => {
    try {
      done(await witnessFor({ who: field("key") || who, at: field("at").trim() || null, again }));
    } catch (error) {
      if (failureOf(error).kind === "refused") setHadOtherKey(true);
      throw error;
    }
  };
  const contacts = data?.contacts.filter(({ request: request2, address }) => !request2 && address) ?? [];
  const words3 = t.witnessing;
  return /* @__PURE__ */ a(Ask, { title: words3.begin, action: words3.beginNow, send, close, children: [
    isUnreachable && /* @__PURE__ */ a(Unreachable, {}),
    /* @__PURE__ */ a("label", { children: [
      words3.forWhom,
      /* @__PURE__ */ a("select", { value: who, required: true, onChange: (event) => setWho(event.currentTarget.value), children: [
        /* @__PURE__ */ a("option", { value: "" }),
        contacts.map(({ name }) => /* @__PURE__ */ a("option", { value: name, children: safe(name) }, name)),
        /* @__PURE__ */ a("option", { value: BY_KEY, children: words3.noContact })
      ] })
    ] }),
    who === BY_KEY && /* @__PURE__ */ a("label", { children: [
      words3.keyOfLog,
      /* @__PURE__ */ a("input", { name: "key", required: true, spellcheck: false })
    ] }),
    /* @__PURE__ */ a("label", { children: [
      words3.reachedAt,
      /* @__PURE__ */ a("input", { name: "at", type: "url", placeholder: "https://example.org", required: isUnreachable })
    ] }),
    hadOtherKey && /* @__PURE__ */ a(Tick, { label: words3.newKey, is: again, set: setAgain })
  ] });
};

// src/screens/settings.tsx
var changeLanguage = (wanted2) => {
  localStorage.setItem(LANGUAGE, wanted2);
  location.reload();
};
var Look = () => {
  const [colours, setColours] = s(scheme());
  const change = (wanted2) => {
    setScheme(wanted2);
    setColours(wanted2);
  };
  return /* @__PURE__ */ a("section", { class: "card", children: [
    /* @__PURE__ */ a("h2", { children: t.thisBrowser }),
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
var Settings = () => {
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
var Start = ({ settings, busy, change }) => {
  const { data } = useData(() => ask("/v1/buckets"), []);
  const connected = settings.mount;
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
          checked: settings.login === true,
          disabled: busy || settings.login === null,
          onChange: (event) => change({ login: event.currentTarget.checked })
        }
      ),
      t.startAtLogin
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: settings.login === null ? t.noLogin : t.loginWhy }) }),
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
        origin
      ] }, origin))
    ] }),
    /* @__PURE__ */ a("label", { children: [
      t.checkEvery,
      /* @__PURE__ */ a(
        "select",
        {
          value: String(settings.verify_every),
          disabled: busy,
          onChange: (event) => change({ verify_every: Number(event.currentTarget.value) }),
          children: [.../* @__PURE__ */ new Set([0, 1, 7, 30, settings.verify_every])].map((days) => /* @__PURE__ */ a("option", { value: String(days), children: t.everyDays(days) }, days))
        }
      )
    ] })
  ] });
};
var Addresses = ({ settings }) => /* @__PURE__ */ a("section", { class: "card", children: [
  /* @__PURE__ */ a("h2", { children: t.thisNode }),
  /* @__PURE__ */ a("dl", { children: [
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: t.rootFolder }),
      /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: settings.root }) })
    ] }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: "REST" }),
      /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: settings.rest ?? t.off }) })
    ] }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: "gRPC" }),
      /* @__PURE__ */ a("dd", { children: /* @__PURE__ */ a("code", { children: settings.grpc ?? t.off }) })
    ] }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: t.token }),
      /* @__PURE__ */ a("dd", { children: settings.token ? t.on : t.off })
    ] }),
    /* @__PURE__ */ a("div", { children: [
      /* @__PURE__ */ a("dt", { children: t.users }),
      /* @__PURE__ */ a("dd", { children: settings.users ? settings.users.join(", ") : t.everybody })
    ] })
  ] }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.changedInConf }) })
] });

// src/screens/sites.tsx
var MOST_FILES = 1e5;
var isHidden = (path) => path.split("/").some((part) => part.startsWith(".") && part !== ".well-known");
var draftOf = (given) => {
  const first = `${given[0]?.path.split("/")[0]}/`;
  const top = given.every(({ path }) => path.startsWith(first)) ? first : "";
  const items = given.map(({ file, path }) => ({ file, path: path.slice(top.length) })).filter(({ path }) => !isHidden(path));
  if (items.length === 0) throw new Failure("no-files", "there is no file to publish");
  if (items.length > MOST_FILES) throw new Failure("too-large", "a site has at most 100,000 files");
  const words3 = top.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "").match(/[a-z0-9]+/g) ?? [];
  return { name: words3.join("-"), items, hidden: given.length - items.length, base: null };
};
var Sites = () => {
  const { data, failure, reload } = useData(() => ask("/v1/sites"), []);
  const { failure: unread, run } = useWork();
  const [draft, setDraft] = s(null);
  const [last2, setLast] = s(null);
  const take = (items) => run(async () => setDraft(draftOf(await items)));
  const drop = (event) => {
    event.preventDefault();
    if (event.dataTransfer) take(dropped(event.dataTransfer));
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
    last2?.base && /* @__PURE__ */ a("button", { type: "button", onClick: () => setDraft(last2), children: t.sites.keepLinks }),
    /* @__PURE__ */ a("ul", { class: "cards", children: data?.sites.map((site) => /* @__PURE__ */ a(Card4, { site, reload }, site.name)) }),
    /* @__PURE__ */ a("details", { children: [
      /* @__PURE__ */ a("summary", { children: t.sites.forOthers }),
      /* @__PURE__ */ a("p", { children: t.sites.forOthersText }),
      /* @__PURE__ */ a(Command, { text: "wizefs stop; wizefs node --site-listen 127.0.0.1:8080 --name example.org" }),
      /* @__PURE__ */ a("p", { children: t.sites.followText }),
      /* @__PURE__ */ a(Command, { text: "wizefs follow https://blog.example.org/" })
    ] }),
    draft && data && /* @__PURE__ */ a(Publish, { draft, sites: data.sites, close: () => setDraft(null), done })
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
  close,
  done
}) => {
  const [name, setName] = s(suggested);
  const [sent, setSent] = s(0);
  const stop = A(() => new AbortController(), []);
  y(() => () => stop.abort(), []);
  const bytes = items.reduce((sum, { file }) => sum + file.size, 0);
  const replaces = sites.some((site) => site.name === name && site.filled && !site.from);
  const send = async () => {
    const form = new FormData();
    for (const { file, path } of items) form.append("filename", file, encode(path));
    const url2 = `/v1/sites/${name}${base ? `?base=${encodeURIComponent(base)}` : ""}`;
    const reply = await upload(url2, form, { sent: setSent, signal: stop.signal }).finally(() => setSent(0));
    done({ name, items, hidden, base: JSON.parse(reply).links_to ?? null });
  };
  const title = t.sites.publishTitle(t.files(items.length, number(items.length)), size(bytes));
  return /* @__PURE__ */ a(Ask, { title, action: replaces ? t.sites.replace(name) : t.sites.publish, send, close, children: [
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
    !items.some(({ path }) => path === "index.html") && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.sites.noIndex }) }),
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
  /* @__PURE__ */ a("p", { children: stake3.has_quorum ? /* @__PURE__ */ a(Mark, { state: "warn", children: words.abstaining.title }) : /* @__PURE__ */ a(StandsStill, { stake: stake3 }) }),
  /* @__PURE__ */ a("p", { children: [
    !stake3.has_quorum && words.stake.keptHere,
    " ",
    /* @__PURE__ */ a("a", { href: link("computers"), children: words.stake.show })
  ] })
] });
var Waiting = ({ request: request2 }) => /* @__PURE__ */ a("div", { class: "banner", children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words.requests.waitsForYou }) }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("a", { href: linkTo(request2.short_id), children: [
    titleOf2(request2),
    " (",
    request2.short_id,
    ")"
  ] }) })
] });
var SeenByAll = () => /* @__PURE__ */ a("div", { class: "banner", children: [
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: words.newFolder.isSeen }) }),
  /* @__PURE__ */ a("p", { children: words.newFolder.encrypt })
] });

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
      /* @__PURE__ */ a(Facts, { token, begin: setStep }),
      /* @__PURE__ */ a(Users2, { token, begin: setStep })
    ] }),
    /* @__PURE__ */ a(History2, { id, people }),
    token && step && /* @__PURE__ */ a(Change, { token, step, people, close: () => setStep(null), done: reload })
  ] });
};
var Facts = ({ token, begin }) => {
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
            token.bucket,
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
      token.wallet && /* @__PURE__ */ a("button", { type: "button", onClick: () => begin({ op: "give" }), children: t.tokens.give.title }),
      token.wallet && /* @__PURE__ */ a("button", { type: "button", onClick: () => begin({ op: "burn" }), children: t.tokens.burn.title })
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.tokens.proofText }) })
  ] });
};
var Users2 = ({ token, begin }) => /* @__PURE__ */ a("section", { class: "card", children: [
  /* @__PURE__ */ a("h2", { children: t.tokens.users }),
  /* @__PURE__ */ a("p", { children: t.tokens.seatsTaken(token.users.length, token.seats) }),
  token.users.map(({ address, name, until, expired }) => /* @__PURE__ */ a("p", { class: "command", children: [
    /* @__PURE__ */ a(Mark, { state: expired ? "warn" : "ok", children: (expired ? t.tokens.expired : t.tokens.mayUse)(safe(name ?? address), local(until)) }),
    token.wallet && /* @__PURE__ */ a("button", { type: "button", onClick: () => begin({ op: "end", to: address }), children: t.tokens.end.title })
  ] }, address)),
  token.wallet && token.seats > 0 && /* @__PURE__ */ a("button", { type: "button", onClick: () => begin({ op: "lend" }), children: t.tokens.lend.title })
] });
var Change = ({ token, step: { op, to }, people, close, done }) => {
  const send = async (field) => {
    const typed = field("to").trim();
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
  const { title, text } = t.tokens[op];
  return /* @__PURE__ */ a(Ask, { title: titleOf(token), action: title, isFinal: op === "give" || op === "burn", send, close, children: [
    /* @__PURE__ */ a("p", { children: text }),
    (op === "give" || op === "lend") && /* @__PURE__ */ a("label", { children: [
      t.tokens.toWhom,
      /* @__PURE__ */ a("input", { name: "to", required: true, list: "people", spellcheck: false })
    ] }),
    /* @__PURE__ */ a("datalist", { id: "people", children: people.filter(({ address }) => address !== token.owner).map(({ name }) => /* @__PURE__ */ a("option", { value: name }, name)) }),
    op === "lend" && /* @__PURE__ */ a(Until, { label: t.tokens.lastDay, required: true }),
    people.some(({ name, sealed }) => sealed && name === token.wallet) && /* @__PURE__ */ a("label", { children: [
      t.passphrase,
      /* @__PURE__ */ a("input", { name: "passphrase", type: "password", required: true })
    ] })
  ] });
};
var sentence = (happened, people) => {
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
      /* @__PURE__ */ a("a", { href: link("ledger", "transaction", event.txid), children: sentence(event, people) })
    ] }, event.txid)) })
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
      /* @__PURE__ */ a(Hold, { kept: data, reload })
    ] })
  ] });
};
var Summary2 = ({ kept }) => {
  const promise = { on: t.keeping.promise(kept.days), present: t.keeping.onlyPresent, off: t.keeping.none }[kept.mode];
  return /* @__PURE__ */ a("div", { class: "card", children: [
    /* @__PURE__ */ a("p", { children: kept.problem ? /* @__PURE__ */ a(Mark, { state: "warn", children: t.keeping.problem }) : /* @__PURE__ */ a(Mark, { state: kept.mode === "on" ? "ok" : "none", children: promise }) }),
    kept.problem && /* @__PURE__ */ a("p", { children: [
      t.keeping.problemText,
      /* @__PURE__ */ a("br", {}),
      /* @__PURE__ */ a("small", { children: [
        "(",
        safe(kept.problem),
        ")"
      ] })
    ] }),
    kept.mode !== "off" && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("progress", { max: Math.max(kept.space, 1), value: kept.bytes, "aria-label": t.keeping.spaceUsed }),
      /* @__PURE__ */ a("p", { children: t.keeping.used(size(kept.bytes), size(kept.space), size(kept.replaced_bytes)) })
    ] }),
    !!kept.deleted_bytes && /* @__PURE__ */ a("p", { children: t.keeping.deleted(size(kept.deleted_bytes)) }),
    kept.complete_since_time && /* @__PURE__ */ a("p", { children: t.keeping.complete(local(kept.complete_since_time)) })
  ] });
};
var erasure = (kept, { mode, days, space }) => {
  if (kept.mode === "off") return null;
  if (mode && mode !== "on") return mode;
  return kept.mode === "on" && ((days ?? Infinity) < kept.days || (space ?? Infinity) < kept.space) ? "on" : null;
};
var Limits = ({ kept, reload }) => {
  const [draft, setDraft] = s({});
  const [asks, setAsks] = s(null);
  const { busy, state, change } = useChange(kept.bucket, () => {
    setDraft({});
    reload();
  });
  const mode = draft.mode ?? kept.mode;
  const request2 = {
    mode: mode === kept.mode ? null : mode,
    days: draft.days && mode === "on" ? Number(draft.days) : null,
    space: draft.space && mode !== "off" ? Math.round(Number(draft.space) * GIB) : null
  };
  const submit = (event) => {
    event.preventDefault();
    const warning = erasure(kept, request2);
    if (warning) setAsks(warning);
    else change(request2);
  };
  const field = (name, value) => /* @__PURE__ */ a("label", { children: [
    t.keeping[name],
    /* @__PURE__ */ a(
      "input",
      {
        type: "number",
        required: true,
        min: 0,
        step: name === "days" ? 1 : "any",
        value: draft[name] ?? value,
        onInput: (event) => setDraft({ ...draft, [name]: event.currentTarget.value })
      }
    )
  ] });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("form", { onSubmit: submit, children: [
      /* @__PURE__ */ a(Mode, { kept, mode, choose: (chosen2) => setDraft({ ...draft, mode: chosen2 }) }),
      mode === "on" && field("days", kept.days),
      mode !== "off" && field("space", Number((kept.space / GIB).toPrecision(3))),
      state,
      /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy || Object.values(request2).every((value) => value === null), children: t.save })
    ] }),
    asks && /* @__PURE__ */ a(Warning, { about: asks, agree: () => change(request2), close: () => setAsks(null) })
  ] });
};
var Mode = ({ kept, mode, choose }) => /* @__PURE__ */ a("label", { children: [
  t.keeping.mode,
  /* @__PURE__ */ a("select", { value: mode, onChange: (event) => choose(event.currentTarget.value), children: Object.entries(t.keeping.modes).map(([id, text]) => /* @__PURE__ */ a("option", { value: id, disabled: !!kept.hold && id !== "on" && id !== kept.mode, children: text }, id)) })
] });
var Warning = ({ about, agree, close }) => {
  const title = about === "on" ? t.keeping.lower : t.keeping.eraseTitle;
  return /* @__PURE__ */ a(Ask, { title, action: title, isFinal: true, send: async () => agree(), close, children: [
    /* @__PURE__ */ a("p", { children: t.keeping.erases[about] }),
    /* @__PURE__ */ a("p", { children: t.keeping.eraseText })
  ] });
};
var Hold = ({ kept: { bucket, hold, mode }, reload }) => {
  const [asks, setAsks] = s(null);
  const close = () => setAsks(null);
  const url2 = `/v1/buckets/${bucket}/hold`;
  const begin = (reason) => ask(url2, { method: "PUT", json: { reason } }).then(reload);
  const end3 = () => ask(url2, { method: "DELETE" }).then(reload);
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
    asks === "begin" && /* @__PURE__ */ a(Ask, { title: beginHold, action: beginHold, send: (field) => begin(field("reason")), close, children: [
      /* @__PURE__ */ a("label", { children: [
        t.keeping.reason,
        /* @__PURE__ */ a("input", { name: "reason", required: true })
      ] }),
      /* @__PURE__ */ a("p", { children: t.keeping.reasonText })
    ] }),
    asks === "end" && /* @__PURE__ */ a(Ask, { title: endHold, action: endHold, isFinal: true, send: end3, close, children: /* @__PURE__ */ a("p", { children: t.keeping.endHoldText }) })
  ] });
};

// src/address.ts
var ALPHABET = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
var LENGTH = 25;
var isAddress = (text) => {
  if (!text.startsWith("1") || text.length > 40) return false;
  let value = 0n;
  for (const char of text) {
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
  const shown = name || data?.wallets[0]?.name;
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
    shown && /* @__PURE__ */ a(Came, { name: shown, coins: data?.wallets.map((wallet) => wallet.balance) ?? [] }, shown),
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
var Send = ({ wallet, close, done }) => {
  const [to, setTo] = s("");
  const [amount, setAmount] = s("");
  const [passphrase, setPassphrase] = s("");
  const { busy, failure, run } = useWork();
  const coins3 = /^[1-9]\d{0,14}$/.test(amount) ? Number(amount) : 0;
  const rest = wallet.balance - coins3;
  const isValid = isAddress(to) && coins3 > 0 && rest >= 0;
  const send = (event) => {
    event.preventDefault();
    run(async () => {
      const given = wallet.sealed ? { passphrase } : {};
      await post(`/v1/wallets/${wallet.name}/send`, { to, amount: coins3, ...given });
      close();
      done();
    });
  };
  return /* @__PURE__ */ a(Dialog, { title: t.sendFrom(wallet.name), close, children: /* @__PURE__ */ a("form", { onSubmit: send, children: [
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
      /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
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
var NewWallet = ({ close, done }) => {
  const [name, setName] = s("");
  const [passphrase, setPassphrase] = s("");
  const { busy, failure, run } = useWork();
  const make2 = (event) => {
    event.preventDefault();
    run(async () => {
      await post("/v1/wallets", { name, ...passphrase ? { passphrase } : {} });
      close();
      done();
    });
  };
  return /* @__PURE__ */ a(Dialog, { title: t.newWallet, close, children: /* @__PURE__ */ a("form", { onSubmit: make2, children: [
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
    /* @__PURE__ */ a("ol", { class: "line", children: data?.map((line) => /* @__PURE__ */ a("li", { children: [
      /* @__PURE__ */ a(Time, { of: line.time }),
      ": ",
      /* @__PURE__ */ a(Sentence, { line }),
      line.to?.map((receiver) => /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: [
        t.coins(receiver.amount),
        " → ",
        /* @__PURE__ */ a("code", { children: receiver.address })
      ] }) }, receiver.address))
    ] }, line.txid)) })
  ] });
};
export {
  Check,
  Computers,
  Conversation,
  Deleted,
  DeletedFolder,
  Files,
  Findings,
  Ledger,
  Messages,
  OneToken,
  Past,
  Search,
  Settings,
  Sites,
  StakeNotices,
  Versions,
  Wallet
};
