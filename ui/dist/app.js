import {
  $,
  Ask,
  AskButton,
  ChangePassphrase,
  Checkpoint,
  Command,
  Conflict,
  Dialog,
  FromOthers,
  Icon,
  J,
  Keeping,
  LeftOut,
  LoginQuestion,
  Mark,
  More,
  NodeText,
  PassphraseField,
  PatternField,
  ProblemLine,
  Said,
  Stopped,
  Time,
  Title,
  Trouble,
  Unlock,
  WITNESSES,
  _,
  a,
  access,
  announce,
  applyScheme,
  ask,
  awaited,
  begin,
  cancel,
  connect,
  decode,
  digest,
  dismiss,
  endAll,
  followAddress,
  followCalls,
  followNode,
  go,
  goOn,
  goneSince,
  hasCalled,
  hasOthers,
  hasScreen,
  inBase64,
  labelOf,
  language,
  link,
  loadBuckets,
  loadStatus,
  local,
  may,
  maySee,
  notice,
  number,
  ofChanges,
  ofScreen,
  patternsIn,
  plainLabelOf,
  post,
  reply,
  report,
  rescuing,
  retry,
  route,
  s,
  safe,
  saveAs,
  setLabel,
  signIn,
  size,
  t,
  unshown,
  uploading,
  useData,
  useLabels,
  useNewPassphrase,
  useOthers,
  useProblems,
  useProgress,
  useUnread,
  useWork,
  wanted,
  y,
  y2
} from "./shared.js";

// src/menu.tsx
var GROUPS = [
  [null, ["folders", "backup", "check"]],
  ["people", ["messages", "sites", "tokens"]],
  ["computer", ["status", "computers", "ledger", "wallet", "settings"]]
];
var RARE = ["sites", "tokens", "ledger", "wallet"];
var usedPlaces = async () => {
  const [{ sites }, { tokens }, { wallets }] = await Promise.all([
    ask("/v1/sites"),
    ask("/v1/tokens?n=1"),
    ask("/v1/wallets")
  ]);
  const counts = [
    ["sites", sites.length],
    ["tokens", tokens.length],
    ["wallet", wallets.length - 1]
  ];
  return counts.filter(([, count]) => count > 0).map(([place]) => place);
};
var Menu = () => {
  const [isWhole, setWhole] = s(false);
  const [used, setUsed] = s([]);
  const unread = useUnread();
  const { screen: screen2 } = route.value;
  const here = screen2 in t.screens ? screen2 : screen2 === "token" ? "tokens" : "folders";
  useData(async () => may("owner") && setUsed(await usedPlaces()), [RARE.includes(here) && here], false);
  const isUsed = (place) => used.includes(place) || place === "ledger" && hasOthers.value;
  const isHidden = (place) => RARE.includes(place) && place !== here && !isUsed(place);
  const groups = GROUPS.map(([group, all]) => [group, all.filter((it) => maySee(it) && !isHidden(it))]);
  const hidden = RARE.filter((place) => maySee(place) && isHidden(place));
  const entry = (id) => /* @__PURE__ */ a(
    "a",
    {
      href: link(id),
      "aria-describedby": id === "messages" && unread > 0 ? "unread" : void 0,
      "aria-current": here === id ? "page" : void 0,
      onClick: () => setWhole(false),
      children: [
        /* @__PURE__ */ a(Icon, { name: id }),
        t.screens[id],
        id === "messages" && unread > 0 && /* @__PURE__ */ a("span", { class: "badge", id: "unread", "aria-hidden": "true", "aria-label": t.mail.unread(unread), children: unread })
      ]
    },
    id
  );
  return /* @__PURE__ */ a("nav", { "aria-label": t.menu, class: isWhole ? "menu whole" : "menu", children: [
    /* @__PURE__ */ a("b", { children: "wizefs" }),
    groups.map(([group, places]) => /* @__PURE__ */ a($, { children: [
      group && places.length > 0 && /* @__PURE__ */ a("small", { children: t.groups[group] }),
      places.map(entry)
    ] }, group)),
    /* @__PURE__ */ a(
      "button",
      {
        type: "button",
        class: hidden.length > 0 ? "has-more" : "",
        "aria-expanded": isWhole,
        onClick: () => setWhole(!isWhole),
        children: isWhole ? t.less : t.more
      }
    ),
    isWhole && hidden.map(entry)
  ] });
};

// src/screens/recovery.tsx
var justChosen = null;
var remember = (bucket, passphrase) => {
  justChosen = { bucket, passphrase };
};
var Recovery = ({ bucket, next }) => {
  const [known] = s(justChosen?.bucket === bucket ? justChosen.passphrase : null);
  const [passphrase, setPassphrase] = s(known ?? "");
  const [isSaved, setSaved] = s(false);
  const [key, setKey] = s(null);
  const { busy, failure, run } = useWork();
  y(
    () => () => {
      justChosen = null;
    },
    []
  );
  const withKey = (use) => run(async () => {
    const { content } = await post(`/v1/buckets/${bucket}/recovery`, { passphrase: inBase64(passphrase) });
    use(atob(content));
  });
  const save = (event) => {
    event.preventDefault();
    withKey((text2) => {
      saveAs(`${bucket}.recovery`, new TextEncoder().encode(text2));
      setSaved(true);
    });
  };
  const isKept = isSaved || key !== null;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Title, { children: t.recoveryTitle(labelOf(bucket)) }),
    key !== null && /* @__PURE__ */ a("section", { class: "card narrow", children: [
      /* @__PURE__ */ a("p", { children: t.recoveryKeyText(bucket) }),
      /* @__PURE__ */ a(Command, { text: key.trim() }),
      /* @__PURE__ */ a("button", { type: "button", onClick: () => window.print(), children: t.printRecoveryKey })
    ] }),
    /* @__PURE__ */ a("form", { class: "narrow", onSubmit: save, children: [
      /* @__PURE__ */ a("p", { children: t.recoveryText }),
      known === null && /* @__PURE__ */ a(PassphraseField, { label: t.passphrase, value: passphrase, change: setPassphrase }),
      /* @__PURE__ */ a(Trouble, { failure }),
      /* @__PURE__ */ a("p", { role: "status", children: isSaved && /* @__PURE__ */ a(Mark, { state: "ok", children: t.recoverySaved(`${bucket}.recovery`) }) }),
      /* @__PURE__ */ a("div", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "submit", class: isKept ? "" : "main", disabled: busy, children: t.saveRecovery }),
        key === null && /* @__PURE__ */ a("button", { type: "button", disabled: busy || passphrase === "", onClick: () => withKey(setKey), children: t.showRecoveryKey }),
        /* @__PURE__ */ a("a", { class: isKept ? "button main" : "button", href: link(next, bucket), children: isKept ? t.openFolder(labelOf(bucket)) : t.withoutRecovery })
      ] })
    ] })
  ] });
};

// src/screens/add-folder.tsx
var nameFor = (place, taken2) => {
  const plain = place.normalize("NFKD").replace(/\p{M}/gu, "").replaceAll("ß", "ss").replace(/[^A-Za-z0-9._-]+/g, "-").replace(/^[.-]+|-+$/g, "").slice(0, 60);
  const first = plain || "folder";
  let name = first;
  for (let count = 2; taken2.includes(name); count += 1) name = `${first}-${count}`;
  return name;
};
var taken = async () => (await loadBuckets()).buckets.map((bucket) => bucket.origin);
var keepName = async (origin, name) => {
  const { buckets, labels = {} } = await loadBuckets();
  const names = /* @__PURE__ */ new Set([...buckets.map((bucket) => bucket.origin), ...Object.values(labels)]);
  let label = name.trim();
  for (let count = 2; label !== origin && names.has(label); count += 1) label = `${name.trim()} ${count}`;
  await setLabel(origin, label).catch(notice);
};
var keyOf = ({ encrypts, passphrase }) => encrypts && passphrase ? { passphrase: inBase64(passphrase) } : {};
var leave = (origin, { encrypts, passphrase }, next) => {
  if (!encrypts || !passphrase) return go(next, origin);
  remember(origin, passphrase);
  return go("recovery", origin, next);
};
var isAdding = y2(false);
var useAdding = () => {
  const work = useWork();
  const run = (add) => {
    isAdding.value = true;
    work.run(
      () => add().finally(() => {
        isAdding.value = false;
      })
    );
  };
  return { ...work, run };
};
var AddFolder = () => {
  const [isNew, setIsNew] = s(false);
  const [encrypts, setEncrypts] = s(false);
  const [exclude, setExclude] = s([]);
  const { fields, chosen } = useNewPassphrase();
  useOthers();
  const wanted2 = { encrypts, passphrase: chosen, exclude };
  const choose = (wantsNew) => {
    if (wantsNew !== isNew) setExclude([]);
    setIsNew(wantsNew);
  };
  const options = /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a("input", { type: "checkbox", checked: encrypts, onChange: (event) => setEncrypts(event.currentTarget.checked) }),
      t.encrypt
    ] }),
    encrypts && /* @__PURE__ */ a("div", { class: "narrow", children: [
      /* @__PURE__ */ a("p", { children: t.encryptText }),
      fields
    ] }),
    /* @__PURE__ */ a("details", { class: "narrow", children: [
      /* @__PURE__ */ a("summary", { children: t.exclude }),
      /* @__PURE__ */ a(PatternField, { set: (text2) => setExclude(patternsIn(text2)) })
    ] })
  ] });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Title, { children: t.whichFolder }),
    /* @__PURE__ */ a("p", { children: t.whichFolderWhy }),
    /* @__PURE__ */ a("p", { children: t.keeping.takesSpace }),
    /* @__PURE__ */ a(FromOthers, { addsFolder: true }),
    /* @__PURE__ */ a("div", { class: "tabs", role: "group", "aria-label": t.whichFolder, children: [
      /* @__PURE__ */ a("button", { type: "button", "aria-pressed": !isNew, onClick: () => choose(false), children: t.oneOfMine }),
      /* @__PURE__ */ a("button", { type: "button", "aria-pressed": isNew, onClick: () => choose(true), children: t.aNewOne })
    ] }),
    isNew ? /* @__PURE__ */ a(NewFolder, { wanted: wanted2, children: options }) : /* @__PURE__ */ a($, { children: [
      options,
      /* @__PURE__ */ a(Choose, { wanted: wanted2 })
    ] })
  ] });
};
var NewFolder = ({ wanted: wanted2, children }) => {
  const { busy, failure, run } = useAdding();
  const [name, setName] = s("");
  const send = (event) => {
    event.preventDefault();
    run(async () => {
      const origin = nameFor(name, await taken());
      await post("/v1/buckets", { origin, exclude: wanted2.exclude, ...keyOf(wanted2) });
      await connect(origin, keyOf(wanted2));
      await keepName(origin, name);
      leave(origin, wanted2, "folders");
    });
  };
  return /* @__PURE__ */ a("form", { class: "narrow", onSubmit: send, children: [
    /* @__PURE__ */ a("label", { children: [
      t.nameOfFolder,
      /* @__PURE__ */ a("input", { value: name, onInput: (event) => setName(event.currentTarget.value), required: true, autocomplete: "off" })
    ] }),
    children,
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy || wanted2.encrypts && !wanted2.passphrase, children: t.makeFolder })
  ] });
};
var Choose = ({ wanted: wanted2 }) => {
  const [path, setPath] = s("");
  const { busy, failure, run } = useAdding();
  const { data, failure: unread } = useData(
    () => ask(`/v1/places?path=${encodeURIComponent(path)}`),
    [path],
    false
  );
  const choose = (place) => run(async () => {
    const name = place.split("/").at(-1) ?? "";
    const origin = nameFor(name, await taken());
    await post("/v1/buckets?detached=true&mount=true", {
      origin,
      from: place,
      exclude: wanted2.exclude,
      ...keyOf(wanted2)
    });
    await keepName(origin, name);
    leave(origin, wanted2, "begun");
  });
  const waits = busy || wanted2.encrypts && !wanted2.passphrase;
  const places = data?.places.filter((place) => !(wanted2.encrypts && place.archive)) ?? [];
  const label = wanted2.encrypts ? t.encryptFolder : t.recordFolder;
  return /* @__PURE__ */ a("section", { class: "choose", children: [
    /* @__PURE__ */ a(Trouble, { failure: unread, again: () => setPath("") }),
    data && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a("header", { class: "row", children: [
        /* @__PURE__ */ a("button", { type: "button", disabled: !data.parent, onClick: () => setPath(data.parent ?? ""), children: t.folderAbove }),
        /* @__PURE__ */ a("code", { children: safe(data.path) })
      ] }),
      /* @__PURE__ */ a(Trouble, { failure }),
      /* @__PURE__ */ a("ul", { class: "places", children: places.map((place) => /* @__PURE__ */ a(
        OnePlace,
        {
          place,
          label: label(safe(place.name)),
          open: () => setPath(place.path),
          choose: () => choose(place.path),
          busy: waits
        },
        place.path
      )) }),
      places.length === 0 && /* @__PURE__ */ a("p", { children: t.noPlaces }),
      data.usable && /* @__PURE__ */ a("button", { type: "button", class: "main", disabled: waits, onClick: () => choose(data.path), children: label(safe(data.path.split("/").at(-1) ?? "")) }),
      /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: wanted2.encrypts ? t.encryptCopies : t.staysThere }) })
    ] })
  ] });
};
var OnePlace = ({ place, label, open, choose, busy }) => {
  const name = safe(place.name);
  return /* @__PURE__ */ a("li", { children: [
    place.archive ? /* @__PURE__ */ a("span", { children: name }) : /* @__PURE__ */ a("button", { type: "button", class: "plain", onClick: open, children: name }),
    place.used ? /* @__PURE__ */ a(Mark, { state: "none", children: t.alreadyHere }) : /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: choose, "aria-label": label, children: t.record })
  ] });
};

// src/screens/begun.tsx
var text = (bucket) => {
  const files = bucket.importing?.progress?.files ?? bucket.files;
  const bytes = bucket.importing?.progress?.bytes ?? bucket.bytes;
  const counted = t.files(files, number(files));
  return bucket.importing ? t.importing(counted, size(bytes)) : t.imported(counted, size(bytes));
};
var Begun = ({ bucket: name }) => {
  const { data, failure, reload } = useData(() => ask("/v1/buckets"), []);
  const { data: status } = useData(() => ask("/v1/status"), []);
  const bucket = data?.buckets.find((one) => one.origin === name);
  const isDone = !!bucket && !bucket.importing;
  const stopped = data?.not_recording?.find((one) => one.bucket === name && one.reason === "failed");
  const left = data?.not_imported?.find((one) => one.bucket === name);
  useProgress(!isDone, reload);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(Title, { children: labelOf(name) }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    bucket && /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(Said, { text: text(bucket), done: isDone }),
      /* @__PURE__ */ a("p", { class: "big", "aria-hidden": "true", children: /* @__PURE__ */ a(Mark, { state: !isDone ? "busy" : stopped ?? left ? "warn" : "ok", children: text(bucket) }) }),
      left && /* @__PURE__ */ a(LeftOut, { left }),
      stopped && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Stopped, { why: stopped }) }),
      bucket.importing?.failure && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "bad", children: bucket.importing.failure }) }),
      !isDone && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.mayClose }) })
    ] }),
    /* @__PURE__ */ a("h2", { children: t.offers }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("a", { class: "button main", href: link("folders", name), children: t.openFolder(labelOf(name)) }) }),
    status && /* @__PURE__ */ a(Checkpoint, { status, done: reload }),
    /* @__PURE__ */ a(LoginOffer, {})
  ] });
};
var LoginOffer = () => {
  const { data, reload } = useData(() => ask("/v1/settings"), []);
  const { busy, failure, run } = useWork();
  if (!data || data.login === null) return null;
  const change = (login) => run(async () => {
    await ask("/v1/settings", { method: "PATCH", json: { login } });
    reload();
  });
  return /* @__PURE__ */ a("section", { class: "card", "aria-label": t.startAtLogin, children: [
    /* @__PURE__ */ a("label", { class: "tick", children: [
      /* @__PURE__ */ a(
        "input",
        {
          type: "checkbox",
          checked: data.login,
          disabled: busy,
          onChange: (event) => change(event.currentTarget.checked)
        }
      ),
      t.startAtLogin
    ] }),
    /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.loginWhy }) }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};

// src/use-later.ts
var useLater = () => {
  const [later, setLater] = s(null);
  y(() => void import("./later.js").then(setLater, (error) => report(notice(error))), []);
  return later;
};

// src/screens/deleted-folders.tsx
var ROUTE = "/v1/deleted-buckets";
var DeletedFolders = ({ current, onChanged }) => {
  const { data, failure, reload } = useData(() => ask(ROUTE), [current.length]);
  if (!failure && !data?.buckets.length) return null;
  const changed = () => {
    reload();
    onChanged();
  };
  return /* @__PURE__ */ a("section", { "aria-label": t.removed.title, children: [
    /* @__PURE__ */ a("h2", { children: t.removed.title }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    /* @__PURE__ */ a("ul", { class: "cards", children: data?.buckets.toReversed().map((bucket) => /* @__PURE__ */ a(
      Card,
      {
        bucket,
        isNameTaken: current.some((one) => one.origin === bucket.origin),
        onChanged: changed
      },
      bucket.id
    )) })
  ] });
};
var Card = ({ bucket, isNameTaken, onChanged }) => {
  const { id, origin, home, released, until } = bucket;
  const files = t.files(bucket.files, number(bucket.files));
  const versions = size(bucket.versions_bytes);
  const undelete = (field) => post(`${ROUTE}/${id}/undelete?as=${encodeURIComponent(field("name").trim())}`).then(onChanged);
  const erase = () => ask(`${ROUTE}/${id}`, { method: "DELETE" }).then(onChanged);
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a("h3", { children: origin }),
    /* @__PURE__ */ a("p", { children: [
      files,
      ", ",
      size(bucket.bytes)
    ] }),
    /* @__PURE__ */ a("p", { children: [
      t.removed.on(local(bucket.deleted)),
      " ",
      until && t.removed.until(local(until))
    ] }),
    home && /* @__PURE__ */ a("p", { children: t.removed.onlyAt(home) }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      !home && /* @__PURE__ */ a(
        AskButton,
        {
          title: t.removed.restoreTitle(origin),
          label: t.removed.restore,
          action: t.removed.restore,
          send: undelete,
          children: [
            /* @__PURE__ */ a("p", { children: isNameTaken ? t.removed.nameTaken : t.removed.comesBack }),
            /* @__PURE__ */ a("label", { children: [
              t.removed.name,
              /* @__PURE__ */ a("input", { name: "name", required: true, defaultValue: isNameTaken ? `${origin}-old` : origin })
            ] })
          ]
        }
      ),
      /* @__PURE__ */ a(
        AskButton,
        {
          title: t.removed.eraseTitle(origin),
          label: t.removed.erase,
          action: t.removed.erase,
          isFinal: true,
          send: erase,
          children: /* @__PURE__ */ a("p", { children: released ? t.removed.erasesVersions(versions, safe(released)) : t.removed.erases(files, versions) })
        }
      )
    ] })
  ] });
};

// src/screens/safety.tsx
var titles = t.health.titles;
var answers = t.safety.answers;
var textOf = ({ code, count, message }) => {
  const text2 = answers[code] ?? titles[code] ?? message;
  return typeof text2 === "string" ? text2 : text2(count);
};
var Tile = ({ title, answer, children }) => /* @__PURE__ */ a("li", { class: "tile", children: [
  /* @__PURE__ */ a("small", { children: title }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: answer.state, children: [
    textOf(answer),
    " ",
    answer.time && /* @__PURE__ */ a(Time, { of: answer.time })
  ] }) }),
  children
] });
var bucketsOf = ({ actions }) => actions.flatMap((it) => "bucket" in it ? it.bucket : []);
var ForAll = ({ label, answer, work, reload }) => {
  const { busy, failure, run } = useWork();
  const begin2 = () => run(() => Promise.all(bucketsOf(answer).map((name) => work(name))).finally(reload));
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("button", { type: "button", class: "plain", disabled: busy, onClick: begin2, children: label }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};
var RecordingStep = ({ answer, reload }) => {
  if (answer.code in titles) return /* @__PURE__ */ a("a", { href: link("status"), children: t.safety.fix });
  if (answer.actions.length > 0)
    return /* @__PURE__ */ a(ForAll, { label: t.safety.resume, answer, work: connect, reload });
  if (answer.state === "warn") return /* @__PURE__ */ a("small", { children: t.safety.seeBelow });
  return /* @__PURE__ */ a("a", { href: link("ledger"), children: t.safety.seeChanges });
};
var verify = (name) => post(`/v1/buckets/${name}/verify`);
var CheckStep = ({ answer, reload }) => {
  if (answer.code in titles) return /* @__PURE__ */ a("a", { href: link("status"), children: t.safety.fix });
  if (answer.code === "locked") return /* @__PURE__ */ a("small", { children: t.safety.seeBelow });
  if (answer.code === "differences") return /* @__PURE__ */ a("a", { href: link("findings", ...bucketsOf(answer)), children: t.safety.fix });
  return /* @__PURE__ */ a(ForAll, { label: t.safety.checkAll, answer, work: verify, reload });
};
var Safety = ({ answers: all, reload }) => {
  const { recording, check, backup, time } = all;
  const needsWitness = time.actions.some((action) => action.do === "add-witness");
  return /* @__PURE__ */ a("ul", { class: "tiles", "aria-label": t.safety.title, children: [
    /* @__PURE__ */ a(Tile, { title: t.safety.recording, answer: recording, children: /* @__PURE__ */ a(RecordingStep, { answer: recording, reload }) }),
    /* @__PURE__ */ a(Tile, { title: t.safety.check, answer: check, children: /* @__PURE__ */ a(CheckStep, { answer: check, reload }) }),
    /* @__PURE__ */ a(Tile, { title: t.screens.backup, answer: backup, children: /* @__PURE__ */ a("a", { href: link("backup"), children: backup.code === "no-backup" ? t.safety.addBackup : t.safety.manageBackup }) }),
    /* @__PURE__ */ a(Tile, { title: t.safety.time, answer: time, children: /* @__PURE__ */ a("a", { href: WITNESSES, children: needsWitness ? t.safety.addWitness : t.safety.manageWitnesses }) })
  ] });
};

// src/screens/folders.tsx
var Export = (props) => {
  const later = useLater();
  return later && /* @__PURE__ */ a(later.Export, { path: "", ...props });
};
var Folders = () => {
  const { data, failure, reload } = useData(loadBuckets, []);
  const status = useData(loadStatus, []);
  useProgress(!!data?.buckets.some((bucket) => bucket.checking || bucket.importing?.progress), reload);
  if (may("owner") && (data?.buckets.length === 0 || isAdding.value))
    return /* @__PURE__ */ a($, { children: [
      /* @__PURE__ */ a(Overview, { folders: null, status, reload }),
      data?.buckets.length === 0 && !isAdding.value && !hasOthers.value && /* @__PURE__ */ a(FromBackup, {}),
      /* @__PURE__ */ a(AddFolder, {}),
      data && !isAdding.value && /* @__PURE__ */ a(DeletedFolders, { current: data.buckets, onChanged: reload })
    ] });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("header", { class: "head", children: [
      /* @__PURE__ */ a(Title, { children: t.folders }),
      may("owner") && /* @__PURE__ */ a("a", { class: "button", href: link("add"), children: t.addFolder })
    ] }),
    /* @__PURE__ */ a(Trouble, { failure, again: reload }),
    data && /* @__PURE__ */ a(FromOthers, {}),
    may("monitor") && /* @__PURE__ */ a(Overview, { folders: failure || goneSince.value ? null : data, status, reload }),
    /* @__PURE__ */ a("ul", { class: "cards", children: data?.buckets.map((bucket) => /* @__PURE__ */ a(
      Card2,
      {
        bucket,
        stopped: data.not_recording?.find((one) => one.bucket === bucket.origin && one.reason !== "elsewhere"),
        left: data.not_imported?.find((one) => one.bucket === bucket.origin),
        bypass: data.mounted_elsewhere?.find((one) => one.bucket === bucket.origin)?.folder,
        kept: status.data?.buckets.find((one) => one.origin === bucket.origin),
        reload: () => {
          reload();
          status.reload();
        }
      },
      bucket.origin
    )) }),
    may("owner") && data && /* @__PURE__ */ a(DeletedFolders, { current: data.buckets, onChanged: reload }),
    may("owner") && data && /* @__PURE__ */ a(LoginQuestion, {})
  ] });
};
var Overview = ({ folders, status, reload }) => {
  const isShown = may("owner") && !!folders;
  const safety = useData(async () => isShown ? ask("/v1/safety") : null, [isShown]);
  const list = useProblems(status.reload);
  y(safety.reload, [folders, list.data]);
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(ProblemLine, { list }),
    folders && /* @__PURE__ */ a(Trouble, { failure: status.failure ?? safety.failure, again: status.reload }),
    safety.data && !safety.failure && !list.failure && /* @__PURE__ */ a(Safety, { answers: safety.data, reload })
  ] });
};
var FromBackup = () => /* @__PURE__ */ a("section", { class: "banner", "aria-label": t.fromBackup, children: [
  /* @__PURE__ */ a("p", { children: t.fromBackupWhy }),
  /* @__PURE__ */ a("button", { type: "button", onClick: () => rescuing.value = { step: "asking" }, children: t.fromBackup })
] });
var Differences = ({ origin, checked }) => {
  const { data, failure } = useData(() => ask(`/v1/buckets/${origin}/changes`), [origin, checked], false);
  if (!data && !failure) return null;
  const count = (change) => data?.changes.filter((one) => one.change === change).length ?? 0;
  const all = checked.damaged + checked.missing + checked.foreign;
  const [removed, edits] = [count("removed"), count("new") + count("changed")];
  const damaged = Math.min(checked.damaged, all - removed - edits);
  if (damaged > 0) return /* @__PURE__ */ a(Mark, { state: "bad", children: t.damagedFiles(damaged, number(damaged)) });
  if (all === checked.missing) return /* @__PURE__ */ a(Mark, { state: "bad", children: t.missingFiles(all, number(all)) });
  return /* @__PURE__ */ a(Mark, { state: "warn", children: t.foreignFiles(all, number(all)) });
};
var FolderState = ({ bucket, isRecording }) => {
  const { checked, checking, importing } = bucket;
  if (importing?.progress && !importing.failure) {
    const { files, bytes } = importing.progress;
    return /* @__PURE__ */ a(Mark, { state: "busy", children: t.importing(t.files(files, number(files)), size(bytes)) });
  }
  if (importing)
    return /* @__PURE__ */ a(Mark, { state: "bad", children: [
      t.importFailed,
      importing.failure && `: ${importing.failure}`
    ] });
  if (bucket.locked) return /* @__PURE__ */ a(Mark, { state: "none", children: t.isLocked });
  if (checking) return /* @__PURE__ */ a(Mark, { state: "busy", children: t.checking(t.files(checking.files, number(checking.files))) });
  if (!checked) return /* @__PURE__ */ a(Mark, { state: "none", children: t.neverChecked });
  const { damaged, missing, foreign, time } = checked;
  return /* @__PURE__ */ a($, { children: [
    damaged + missing + foreign > 0 ? /* @__PURE__ */ a(Differences, { origin: bucket.origin, checked }) : isRecording ? /* @__PURE__ */ a(Mark, { state: "ok", children: t.allMatches }) : t.lastChecked,
    " ",
    /* @__PURE__ */ a("small", { children: /* @__PURE__ */ a(Time, { of: time }) })
  ] });
};
var Card2 = ({ bucket, stopped, left, bypass, kept, reload }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s(null);
  const close = () => setAsks(null);
  const { origin, kind, state } = bucket;
  const act = (work) => () => run(() => work().then(reload));
  const request = (what, json) => act(() => post(`/v1/buckets/${origin}/${what}`, json));
  const button = (question, label) => /* @__PURE__ */ a("button", { type: "button", onClick: () => setAsks(question), children: label });
  const isConnected = state === "mounted";
  const isEncrypted = typeof bucket.locked === "boolean";
  return /* @__PURE__ */ a("li", { class: "card", children: [
    /* @__PURE__ */ a(Description, { bucket, stopped, left, bypass }),
    kept && /* @__PURE__ */ a(Keeping, { folder: kept, done: reload }),
    /* @__PURE__ */ a(Trouble, { failure }),
    may("owner") && /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a(FindingsLink, { bucket }),
      /* @__PURE__ */ a(MainAction, { bucket, isStopped: !!stopped, busy, act, reload }),
      /* @__PURE__ */ a(More, { label: t.moreOf(labelOf(origin)), children: [
        isConnected && /* @__PURE__ */ a(
          "button",
          {
            type: "button",
            disabled: busy,
            onClick: request("unmount?not_at_start=true&unless_configured=true"),
            children: isEncrypted ? t.lock : t.disconnect
          }
        ),
        button("label", t.rename),
        isEncrypted && button("passphrase", t.changePassphrase),
        isEncrypted && /* @__PURE__ */ a("a", { class: "button", href: link("recovery", origin, "folders"), children: t.saveRecovery }),
        /* @__PURE__ */ a("a", { class: "button", href: link("versions", origin), children: t.keeping.title }),
        !bucket.locked && button("export", t.evidence.title),
        kind === "lz" && /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: request("compact"), children: t.compact }),
        !bucket.home && button("delete", t.deleteFolder)
      ] })
    ] }),
    asks === "label" && /* @__PURE__ */ a(Rename, { bucket: origin, close }),
    asks === "export" && /* @__PURE__ */ a(Export, { bucket: origin, isEncrypted, close }),
    asks === "passphrase" && /* @__PURE__ */ a(ChangePassphrase, { bucket: origin, close }),
    asks === "delete" && /* @__PURE__ */ a(Delete, { bucket, versions: kept?.versions, close, done: reload })
  ] });
};
var Rename = ({ bucket, close }) => /* @__PURE__ */ a(Ask, { title: t.rename, action: t.rename, send: (field) => setLabel(bucket, field("label").trim()), close, children: [
  /* @__PURE__ */ a("label", { children: [
    t.newName,
    /* @__PURE__ */ a("input", { name: "label", defaultValue: plainLabelOf(bucket) })
  ] }),
  /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a("small", { children: t.labelText(bucket) }) })
] });
var MainAction = ({ bucket, isStopped, busy, act, reload }) => {
  const { origin, importing } = bucket;
  const goOn2 = (key = {}) => post("/v1/buckets?detached=true&mount=true", { origin, from: importing?.from, ...key });
  const open = importing ? { open: (passphrase) => goOn2({ passphrase: inBase64(passphrase) }) } : {};
  if (bucket.locked) return /* @__PURE__ */ a(Unlock, { bucket: origin, done: reload, ...open });
  if (importing)
    return importing.progress ? null : /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: act(() => goOn2()), children: t.tryAgain });
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a(
      "button",
      {
        type: "button",
        disabled: busy || !!bucket.checking,
        onClick: act(() => post(`/v1/buckets/${origin}/verify`)),
        children: t.checkNow
      }
    ),
    bucket.state !== "mounted" && /* @__PURE__ */ a("button", { type: "button", class: isStopped ? "main" : "", disabled: busy, onClick: act(() => connect(origin)), children: t.connect })
  ] });
};
var Description = ({ bucket, stopped, left, bypass }) => {
  const { origin, kind, state, mountpoint } = bucket;
  const isRecording = state === "mounted" || kind === "zip" || !!bucket.home;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("h2", { children: [
      /* @__PURE__ */ a(Icon, { name: kind === "loopback" ? "folders" : "archive" }),
      /* @__PURE__ */ a("a", { href: link("folders", origin), children: labelOf(origin) }),
      kind !== "loopback" && /* @__PURE__ */ a("small", { children: [
        " ",
        t.archive
      ] })
    ] }),
    /* @__PURE__ */ a("p", { children: [
      t.files(bucket.files, number(bucket.files)),
      ", ",
      size(bucket.bytes)
    ] }),
    stopped && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Stopped, { why: stopped }) }),
    !(stopped && bucket.locked) && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(FolderState, { bucket, isRecording: isRecording && !left && !bucket.problem }) }),
    left && /* @__PURE__ */ a(LeftOut, { left }),
    bucket.home && /* @__PURE__ */ a("p", { children: t.copyOf(bucket.home) }),
    bucket.problem && /* @__PURE__ */ a(NodeText, { children: /* @__PURE__ */ a("p", { class: "bad", children: safe(bucket.problem) }) }),
    may("owner") && state === "mounted" && /* @__PURE__ */ a("p", { class: "where", children: [
      t.connected,
      " ",
      /* @__PURE__ */ a("code", { children: safe(mountpoint ?? "") })
    ] }),
    bypass && /* @__PURE__ */ a("p", { class: "where", children: [
      /* @__PURE__ */ a(Mark, { state: "warn", children: t.workThere }),
      " ",
      /* @__PURE__ */ a("code", { children: safe(bypass) })
    ] }),
    !isRecording && !stopped && !bucket.locked && !bucket.importing && /* @__PURE__ */ a("p", { class: "where", children: t.notConnected })
  ] });
};
var FindingsLink = ({ bucket: { origin, checked } }) => checked && checked.damaged + checked.missing + checked.foreign > 0 ? /* @__PURE__ */ a("a", { class: "button", href: link("findings", origin), children: t.seeIt }) : null;
var Delete = ({ bucket, versions, close, done }) => {
  const { busy, failure, run } = useWork();
  const [typed, setTyped] = s("");
  const { data } = useData(() => ask(`/v1/buckets/${bucket.origin}/check`), []);
  const files = t.files(bucket.files, number(bucket.files));
  const isNamed = [bucket.origin, labelOf(bucket.origin)].some((name) => name.normalize() === typed.normalize());
  const send = (event) => {
    event.preventDefault();
    run(async () => {
      await ask(`/v1/buckets/${bucket.origin}?unmount=true`, { method: "DELETE" });
      close();
      done();
    });
  };
  return /* @__PURE__ */ a(Dialog, { title: t.deleteTitle(labelOf(bucket.origin)), close, children: /* @__PURE__ */ a("form", { onSubmit: send, children: [
    data?.adopted && /* @__PURE__ */ a("p", { children: t.deleteKeeps(data.backing) }),
    data && /* @__PURE__ */ a("p", { children: t.removed.keptFor(data.days_after_deletion) }),
    versions?.hold && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.keeping.heldStays }) }),
    /* @__PURE__ */ a("label", { children: [
      t.typeName(labelOf(bucket.origin)),
      /* @__PURE__ */ a(
        "input",
        {
          value: typed,
          onInput: (event) => setTyped(event.currentTarget.value),
          autocomplete: "off",
          spellcheck: false
        }
      )
    ] }),
    /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "submit", class: "danger", disabled: busy || !isNamed || !!versions?.hold, children: data?.adopted ? t.release : t.deleteFiles(files) }),
      /* @__PURE__ */ a("button", { type: "button", onClick: close, children: t.cancel })
    ] })
  ] }) });
};

// src/screens/sign-in.tsx
var SignIn = () => {
  const { busy, failure, run } = useWork();
  const submit = (event) => {
    event.preventDefault();
    const token = String(new FormData(event.target).get("token"));
    run(() => signIn(token));
  };
  return /* @__PURE__ */ a("form", { class: "card", onSubmit: submit, children: [
    /* @__PURE__ */ a("h2", { children: t.people.signInTitle }),
    /* @__PURE__ */ a("label", { children: [
      t.people.token,
      /* @__PURE__ */ a("input", { name: "token", type: "password", required: true, pattern: "[ -~]+", autocomplete: "current-password" })
    ] }),
    failure?.kind === "unauthorised" ? /* @__PURE__ */ a("p", { role: "alert", children: /* @__PURE__ */ a(Mark, { state: "bad", children: t.people.wrongToken }) }) : /* @__PURE__ */ a(Trouble, { failure }),
    /* @__PURE__ */ a("div", { class: "row", children: /* @__PURE__ */ a("button", { type: "submit", class: "main", disabled: busy, children: t.people.signIn }) })
  ] });
};

// src/unshown-failure.tsx
var UnshownFailure = () => {
  const [failure] = unshown.value;
  if (!failure) return null;
  return /* @__PURE__ */ a("div", { children: [
    /* @__PURE__ */ a(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a("button", { type: "button", onClick: () => dismiss(failure), children: t.dismiss })
  ] });
};

// src/upload-bar.tsx
var NOTICE_TIME = 1e4;
var Names = ({ names }) => /* @__PURE__ */ a("ul", { class: "names", tabIndex: 0, children: [...new Set(names)].map((name) => /* @__PURE__ */ a("li", { children: safe(name) }, name)) });
var UnlessTyping = ({ children }) => {
  const [waits, setWaits] = s(
    () => !!document.activeElement?.matches("textarea, input:not([type=file]):read-write")
  );
  if (!waits) return children;
  return /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: () => setWaits(false), children: t.nameTaken });
};
var UploadBar = () => {
  const now = uploading.value;
  y(() => {
    if (!now || now.done < now.files) return void 0;
    announce(now.warnings);
    if (now.failures.length > 0) return void 0;
    const timer = setTimeout(() => {
      if (uploading.value === now) uploading.value = null;
    }, NOTICE_TIME);
    return () => clearTimeout(timer);
  }, [now]);
  if (!now) return null;
  const isDone = now.done === now.files;
  const stored = now.done - now.skipped - now.failures.length;
  const text2 = isDone ? t.uploaded(t.files(stored, number(stored)), now.skipped, now.failures.length) : t.uploadingNow(number(now.done), number(now.files), size(now.sent), size(now.bytes));
  return /* @__PURE__ */ a("section", { class: "upload", "aria-label": t.upload, children: [
    /* @__PURE__ */ a(Said, { text: text2, done: isDone }),
    /* @__PURE__ */ a("p", { "aria-hidden": "true", children: text2 }),
    !isDone && /* @__PURE__ */ a("progress", { max: Math.max(now.bytes, 1), value: now.sent, "aria-label": t.upload }),
    [...new Set(now.failures.map(({ failure }) => failure.kind))].map((kind) => {
      const alike = now.failures.filter(({ failure }) => failure.kind === kind);
      return /* @__PURE__ */ a("div", { class: "failed", children: [
        /* @__PURE__ */ a(Trouble, { failure: alike[0]?.failure ?? null }),
        /* @__PURE__ */ a(Names, { names: alike.map(({ job }) => job.path) })
      ] }, kind);
    }),
    isDone && now.failures.length > 0 && /* @__PURE__ */ a("button", { type: "button", class: "main", onClick: retry, children: t.tryAgain }),
    /* @__PURE__ */ a("button", { type: "button", class: "plain", onClick: cancel, children: isDone ? t.close : t.cancel }),
    now.asked && /* @__PURE__ */ a(UnlessTyping, { children: /* @__PURE__ */ a(
      Conflict,
      {
        bucket: now.asked.batch.bucket,
        name: safe(now.asked.path),
        hasMore: now.asked.batch.count > 1,
        mayReplace: true,
        reply
      }
    ) }, now.asked)
  ] });
};

// src/app.tsx
var LATER = /* @__PURE__ */ new Map([
  ["activity", ({ Activity }, bucket, path) => /* @__PURE__ */ a(Activity, { bucket, folder: path.join("/") }, bucket)],
  ["backup", ({ Backup }) => /* @__PURE__ */ a(Backup, {})],
  ["check", ({ Check }) => /* @__PURE__ */ a(Check, {})],
  ["computers", ({ Computers }) => /* @__PURE__ */ a(Computers, {})],
  ["deleted", ({ Deleted }, bucket, path) => /* @__PURE__ */ a(Deleted, { bucket, folder: path.join("/"), picked: null })],
  [
    "deleted-below",
    ({ Deleted }, bucket, [depth, ...path]) => /* @__PURE__ */ a(Deleted, { bucket, folder: path.slice(0, Number(depth)).join("/"), picked: path.join("/") })
  ],
  [
    "deleted-file",
    ({ Deleted }, bucket, path) => /* @__PURE__ */ a(Deleted, { bucket, folder: path.slice(0, -1).join("/"), picked: path.join("/") })
  ],
  ["file", ({ Files }, bucket, path) => /* @__PURE__ */ a(Files, { bucket, path: path.join("/"), isFile: true }, bucket)],
  ["findings", ({ Findings }, bucket) => /* @__PURE__ */ a(Findings, { bucket }, bucket)],
  ["folders", ({ Files }, bucket, path) => /* @__PURE__ */ a(Files, { bucket, path: path.join("/"), isFile: false }, bucket)],
  ["ledger", ({ Ledger }, kind, [id = ""]) => /* @__PURE__ */ a(Ledger, { kind, id })],
  ["messages", ({ Conversation, Messages }, who) => who ? /* @__PURE__ */ a(Conversation, { who }, who) : /* @__PURE__ */ a(Messages, {})],
  [
    "past",
    ({ Past }, bucket, [at = "", ...path]) => /* @__PURE__ */ a(Past, { bucket, at: decode(at), path: path.join("/"), isFile: false })
  ],
  [
    "past-file",
    ({ Past }, bucket, [at = "", ...path]) => /* @__PURE__ */ a(Past, { bucket, at: decode(at), path: path.join("/"), isFile: true })
  ],
  ["search", ({ Search }, text2, [file = ""]) => /* @__PURE__ */ a(Search, { text: decode(text2), file: decode(file) }, text2)],
  ["settings", ({ Settings }) => /* @__PURE__ */ a(Settings, {})],
  ["sites", ({ Sites }) => /* @__PURE__ */ a(Sites, {})],
  ["status", ({ Status }) => /* @__PURE__ */ a(Status, {})],
  ["token", ({ OneToken }, id) => /* @__PURE__ */ a(OneToken, { id }, id)],
  ["tokens", ({ Tokens }, after) => /* @__PURE__ */ a(Tokens, { after })],
  ["versions", ({ Versions }, bucket) => /* @__PURE__ */ a(Versions, { bucket }, bucket)],
  ["wallet", ({ Wallet }, name) => /* @__PURE__ */ a(Wallet, { name })]
]);
var LaterScreen = ({ screen: screen2 }) => {
  const { data, failure } = useData(() => import("./later.js"), [], false);
  const [first = "", ...others] = route.value.rest;
  return (data && LATER.get(screen2)?.(data, first, others)) ?? /* @__PURE__ */ a(Trouble, { failure, again: () => location.reload() });
};
var Later = ({ part }) => {
  const Loaded = useLater()?.[part];
  return Loaded ? /* @__PURE__ */ a(Loaded, {}) : null;
};
var Screen = () => {
  useLabels();
  const { screen: screen2, rest } = route.value;
  const [bucket = "", ...path] = rest;
  if (!maySee(screen2)) return may("read") ? /* @__PURE__ */ a(Folders, {}) : /* @__PURE__ */ a(LaterScreen, { screen: "status" });
  switch (screen2) {
    case "add":
      return /* @__PURE__ */ a(AddFolder, {});
    case "begun":
      return /* @__PURE__ */ a(Begun, { bucket });
    case "recovery":
      return /* @__PURE__ */ a(Recovery, { bucket, next: path[0] === "begun" ? "begun" : "folders" });
    default:
      return LATER.has(screen2) && (bucket || screen2 !== "folders") ? /* @__PURE__ */ a(LaterScreen, { screen: screen2 }) : /* @__PURE__ */ a(Folders, {});
  }
};
var SearchField = () => {
  const field = _(null);
  const [text2, setText] = s("");
  const { busy, failure, run } = useWork();
  const search = (event) => {
    event.preventDefault();
    if (text2.trim()) go("search", encodeURIComponent(text2.trim()));
  };
  const drop = (event) => {
    event.preventDefault();
    const file = event.dataTransfer?.files[0];
    if (file) run(async () => go("search", await digest(file), encodeURIComponent(file.name)));
  };
  return /* @__PURE__ */ a("form", { role: "search", onSubmit: search, onDragOver: (event) => event.preventDefault(), onDrop: drop, children: [
    /* @__PURE__ */ a(
      "input",
      {
        ref: field,
        type: "search",
        id: "search",
        value: text2,
        "aria-label": t.search,
        placeholder: t.search,
        onInput: (event) => setText(event.currentTarget.value)
      }
    ),
    busy && /* @__PURE__ */ a(Mark, { state: "busy", children: t.hashing }),
    /* @__PURE__ */ a(Trouble, { failure })
  ] });
};
var Gone = () => {
  const since = goneSince.value;
  if (!since) return null;
  if (awaited.value)
    return /* @__PURE__ */ a("div", { class: "gone", role: "status", children: /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "busy", children: awaited.value }) }) });
  return /* @__PURE__ */ a("div", { class: "gone", role: "alert", children: [
    /* @__PURE__ */ a("p", { children: [
      /* @__PURE__ */ a(Mark, { state: "bad", children: t.nodeGone }),
      " ",
      /* @__PURE__ */ a(Time, { of: since.toISOString() })
    ] }),
    /* @__PURE__ */ a("p", { children: t.startIt }),
    /* @__PURE__ */ a(Command, { text: "wizefs ui" })
  ] });
};
var Closed = () => {
  const { busy, failure, run } = useWork();
  if (access.value === "open") return null;
  if (access.value === "asking")
    return /* @__PURE__ */ a("main", { id: "main", children: [
      /* @__PURE__ */ a(Gone, {}),
      /* @__PURE__ */ a("p", { role: "status", children: t.loading })
    ] });
  const isUsed = access.value === "used";
  const needsOwner = access.value === "owner";
  return /* @__PURE__ */ a("main", { id: "main", class: "closed", children: [
    /* @__PURE__ */ a(Title, { children: isUsed ? t.linkUsed : needsOwner ? t.needsOwner : t.noSession }),
    /* @__PURE__ */ a("p", { children: isUsed ? t.linkUsedText : t.noSessionText }),
    hasScreen.value && /* @__PURE__ */ a("p", { children: /* @__PURE__ */ a(Mark, { state: "warn", children: t.keepTab }) }),
    /* @__PURE__ */ a(Command, { text: hasScreen.value ? "wizefs ui --print" : "wizefs ui" }),
    /* @__PURE__ */ a(Trouble, { failure }),
    !isUsed && /* @__PURE__ */ a(SignIn, {}),
    needsOwner && /* @__PURE__ */ a("button", { type: "button", onClick: goOn, children: t.cancel }),
    isUsed && /* @__PURE__ */ a("div", { class: "row", children: [
      /* @__PURE__ */ a("button", { type: "button", disabled: busy, onClick: () => run(endAll), children: t.signOutAll }),
      /* @__PURE__ */ a("button", { type: "button", onClick: goOn, children: t.goOn })
    ] })
  ] });
};
var shortcut = (event) => {
  const isTyping = event.target instanceof HTMLElement && event.target.matches("input, textarea, select");
  if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  document.querySelector("#search")?.focus();
};
addEventListener("keydown", shortcut);
var App = () => {
  if (!hasScreen.value) return null;
  return /* @__PURE__ */ a($, { children: [
    /* @__PURE__ */ a("a", { class: "skip", href: "#main", onClick: skip, children: t.skip }),
    /* @__PURE__ */ a(Menu, {}),
    /* @__PURE__ */ a("main", { id: "main", tabIndex: -1, children: [
      /* @__PURE__ */ a("div", { class: "top", children: [
        may("read") && /* @__PURE__ */ a(SearchField, {}),
        /* @__PURE__ */ a(UploadBar, {})
      ] }),
      /* @__PURE__ */ a(Gone, {}),
      /* @__PURE__ */ a(UnshownFailure, {}),
      hasCalled.value && /* @__PURE__ */ a(Later, { part: "Calls" }),
      ofScreen.value.length > 0 && /* @__PURE__ */ a(Later, { part: "WarningsOfScreen" }),
      /* @__PURE__ */ a(Screen, {}),
      wanted.value && /* @__PURE__ */ a(Later, { part: "Restore" }),
      rescuing.value && /* @__PURE__ */ a(Later, { part: "Rescuing" }),
      ofChanges.value.length > 0 && /* @__PURE__ */ a(Later, { part: "WarningsOfChanges" })
    ] })
  ] });
};
var skip = (event) => {
  event.preventDefault();
  document.querySelector("#main")?.focus();
};

// src/main.tsx
document.documentElement.lang = language;
applyScheme();
var [screen, door] = [document.createElement("div"), document.createElement("div")];
screen.id = "app";
door.id = "app";
access.subscribe((now) => {
  const place = now === "open" ? screen : door;
  if (place.isConnected) return;
  document.body.replaceChildren(place);
  for (const dialog of place.querySelectorAll("dialog")) {
    dialog.close();
    dialog.showModal();
  }
});
var RETRY_INTERVAL = 2e3;
var start = async () => {
  try {
    await begin();
  } catch (error) {
    notice(error);
    setTimeout(start, RETRY_INTERVAL);
    return;
  }
  followAddress();
  followNode();
  followCalls();
};
addEventListener("hashchange", ({ oldURL }) => {
  if (location.hash.startsWith("#ticket=")) begin(new URL(oldURL).hash).catch(notice);
});
void start();
J(/* @__PURE__ */ a(App, {}), screen);
J(/* @__PURE__ */ a(Closed, {}), door);
