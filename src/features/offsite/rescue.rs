//! Makes a root from its store: first the ledger, the keys and the index of the packs, and then the present files.
//!
//! A file in the root says how far that has come. While it exists, no node opens the root.

use super::journal::{self, Health, Position};
use super::round::PEERS;
use super::workers;
use crate::api::lines::Watch;
use crate::api::{self, ErrorBody, ErrorFields, Rescued};
use crate::config::Config;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::buckets::conf::bucket_id;
use crate::node::copies::Copies;
use crate::node::versions::{Remote, Versions};
use crate::node::{Node, errors};
use crate::offsite::Store;
use crate::offsite::credentials::Credentials;
use crate::offsite::format::{self, Changes, PACKS, Step, step_name};
use crate::offsite::rebuild::Contents;
use crate::offsite::recovery::Recovery;
use crate::offsite::settings::{self, RESCUE_FILE, Settings};
use crate::offsite::small_files::{self, SmallFiles};
use crate::registry::BucketConf;
use crate::root::{Root, RootLock};
use crate::terminal::size;
use crate::text_file;
use borsh::{BorshDeserialize, BorshSerialize};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use wizefs_ledger::{Ledger, Row, Standing};

/// How often the store is claimed, if its old machine writes the next step first.
const TRIES: usize = 10;

/// Where a root comes from.
pub(crate) struct Rescue {
    pub(crate) recovery: Recovery,
    pub(crate) settings: Settings,
    pub(crate) key: Option<Credentials>,
}

/// How far a rescue has come.
#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Plan {
    writer: [u8; 16],
    /// The small files of the buckets, when the ledger is complete.
    files: Option<SmallFiles>,
    gap: Option<String>,
    unnamed: u64,
    lacks: BTreeSet<String>,
    is_damaged: bool,
}

/// The end of a store.
struct End {
    /// The last step that can be read, and its hash.
    step: Step,
    hash: [u8; 32],
    steps: BTreeSet<u64>,
}

impl Plan {
    /// That of an interrupted rescue, or a new one for an empty root.
    fn of(root: &Root, recovery: &Recovery) -> Result<Plan> {
        if let Ok(saved) = std::fs::read(settings::folder(root).join(RESCUE_FILE))
            && Recovery::load(root).is_ok_and(|own| own.has_key_of(recovery))
        {
            return borsh::from_slice(&saved)
                .map_err(|e| Error::io(Kind::ConfigParse, "cannot continue the rescue", &e));
        }
        let has_entries = |folder| std::fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some());
        if [root.wallets(), root.ledger(), root.buckets()].iter().any(has_entries) {
            let error = Error::new(Kind::Root, format!("{} has a history already", root.path().display()));
            return Err(error
                .hint("a rescue needs an empty root: move that folder away, or choose another one with --root DIR"));
        }
        Ok(Plan { writer: Position::new()?.writer, ..Plan::default() })
    }

    fn save(&self, root: &Root) -> Result<()> {
        let bytes = borsh::to_vec(self).map_err(|e| Error::io(Kind::Internal, "cannot encode the rescue", &e))?;
        settings::save_secret(root, RESCUE_FILE, &bytes)
    }
}

/// Get back the root of `config`, or continue with that.
///
/// # Errors
/// The root is not empty; the store cannot be used; [`Kind::Damaged`] if it has no valid ledger.
pub(crate) fn rescue(
    config: &Config,
    Rescue { recovery, mut settings, key }: Rescue,
    watch: Watch<'_>,
) -> Result<Rescued> {
    let (root, recovery) = (Root::new(&config.root), recovery.at(&settings));
    Plan::of(&root, &recovery)?;
    let mut store = Store::new(&settings, key.as_ref(), &recovery, Arc::new(|| false))?;
    // A wrong address or key leaves nothing here.
    End::of(&store, &settings.store)?;
    crate::root::make_folder(root.path(), 0o755)?;
    let lock = RootLock::wait(&root, || true)?;
    let mut plan = Plan::of(&root, &recovery)?;
    let refusal = match store.probe() {
        Err(error) if error.kind == Kind::Unreachable => return Err(error),
        probed => probed.map(|is_conditional| settings.is_conditional = is_conditional).err(),
    };
    key.iter().try_for_each(|key| key.save(&root))?;
    recovery.save(&root).and_then(|()| plan.save(&root)).and_then(|()| settings.save(&root))?;
    let bytes = AtomicU64::new(0);
    if plan.files.is_none() {
        let source = Source {
            root: &root,
            store: &store,
            address: &settings.store,
            recovery: &recovery,
            refusal,
            bytes: &bytes,
        };
        let work = || source.make_ledger(&mut plan);
        workers::beside(work, || _ = watch(api::Progress { files: 0, bytes: bytes.load(Ordering::Relaxed) }))?;
        plan.save(&root)?;
    }
    let node = Node::open_rescued(config, lock)?;
    let report = || {
        let bytes = bytes.load(Ordering::Relaxed) + Versions::of(&node).remote().fetched_bytes();
        _ = watch(api::Progress { files: Copies::of(&node).updated(), bytes });
    };
    let filled = workers::beside(|| fill_all(&node, &mut plan), report);
    let closed = node.close();
    let rescued = filled.and_then(|moved| closed.and_then(|()| result(&node, settings.store, plan, moved)))?;
    let removed = std::fs::remove_file(settings::folder(&root).join(RESCUE_FILE));
    removed.map(|()| rescued).map_err(|e| Error::io(Kind::ConfigSave, "cannot end the rescue", &e))
}

impl End {
    fn of(store: &Store, address: &str) -> Result<End> {
        let steps = store.steps()?;
        for number in steps.iter().rev() {
            match store.step(*number) {
                Ok((step, _)) if step.first == 0 => {
                    let text = format!("{address} has no ledger, because its first upload was never finished");
                    return Err(
                        Error::new(Kind::NOT_KEPT, text).hint("if the old machine still runs: wizefs sync --offsite")
                    );
                }
                Ok((step, hash)) => return Ok(End { step, hash, steps }),
                Err(error) if error.kind == Kind::Damaged => {}
                Err(error) => return Err(error),
            }
        }
        Err(match steps.is_empty() {
            true => {
                Error::new(Kind::Unreachable, format!("{address} is empty")).hint("give the right address with --from")
            }
            false => Error::new(
                Kind::Passphrase,
                format!("this recovery file does not open {address}, or all its steps are damaged"),
            ),
        })
    }

    /// Write the next step, so that the old machine stops writing and deleting.
    fn claim(store: &Store, address: &str, writer: [u8; 16]) -> Result<End> {
        for _ in 0..TRIES {
            let end = End::of(store, address)?;
            if end.step.writer == writer || end.steps.last() != Some(&end.step.number) {
                return Ok(end);
            }
            let (number, previous, first) = (end.step.number + 1, end.hash, end.step.first);
            let step = Step { number, previous, writer, first, base: None, changes: Changes::default() };
            store.put(&step_name(number), format::encode(&step)?)?;
        }
        Err(Error::new(Kind::Busy, "the old machine still writes to the store").hint("stop it, and try again"))
    }
}

/// The first half of a rescue.
struct Source<'a> {
    root: &'a Root,
    store: &'a Store,
    address: &'a str,
    recovery: &'a Recovery,
    /// Why the store is only read.
    refusal: Option<Error>,
    bytes: &'a AtomicU64,
}

impl Source<'_> {
    fn rebuild(&self, end: &End) -> Result<(Arc<Ledger>, Contents)> {
        // An earlier try has left a part of it.
        drop(std::fs::remove_dir_all(self.root.ledger()));
        self.root.create()?;
        let advance = |more| {
            self.bytes.fetch_add(more, Ordering::Relaxed);
            Ok(())
        };
        let steps = (end.step.first, end.steps.last().copied().unwrap_or_default());
        let contents = Contents::read(self.store, steps, self.root, &advance);
        let opened = contents.and_then(|contents| Ok((Arc::new(contents.open_ledger(self.root, &advance)?), contents)));
        let earlier =
            "if the bucket keeps old versions of its objects, copy those into a folder, and give that with --from";
        let (ledger, contents) =
            opened.map_err(|error| if error.kind == Kind::Damaged { error.hint(earlier) } else { error })?;
        if self.recovery.log.as_ref().is_some_and(|log| *log != ledger.vkey()) {
            return Err(Error::new(Kind::Untrusted, "the store has another log than the recovery file names"));
        }
        Remote::import(&ledger, &contents).map(|()| (ledger, contents))
    }

    /// The store is claimed only for a valid ledger, because the old machine may be well. If that writes meanwhile, it is stopped first.
    fn take_over(&self, writer: [u8; 16]) -> Result<(Arc<Ledger>, Contents, End)> {
        let seen = End::of(self.store, self.address)?;
        let built = self.rebuild(&seen);
        let is_whole = built.as_ref().is_ok_and(|(_, contents)| contents.gap.is_none());
        if self.refusal.is_some() || !is_whole && self.store.steps()?.last() == seen.steps.last() {
            return built.map(|(ledger, contents)| (ledger, contents, seen));
        }
        let end = End::claim(self.store, self.address, writer)?;
        let is_enough = is_whole && end.step.writer == writer && end.step.number <= seen.step.number + 1;
        let built = built.ok().filter(|_| is_enough);
        built.map_or_else(|| self.rebuild(&end), Ok).map(|(ledger, contents)| (ledger, contents, end))
    }

    fn make_ledger(&self, plan: &mut Plan) -> Result<()> {
        let (root, (ledger, mut contents, end)) = (self.root, self.take_over(plan.writer)?);
        let mut rows = self.journal_rows(&ledger, &contents, &end, plan)?;
        let peers = contents.files.remove(PEERS).and_then(|it| borsh::from_slice::<Vec<Row>>(&it.bytes).ok());
        rows.extend(peers.unwrap_or_default());
        // It may have voted after the last step, so it counts as a root from a backup.
        rows.extend((ledger.standing() == Standing::Together).then(crate::peer::root_marker::row_of_copy));
        journal::write(&ledger, &rows)?;
        // The root before had no such file, so its ports were open to all users.
        if !contents.files.keys().any(|path| root.path().join(path) == root.users()) {
            drop(std::fs::remove_file(root.users()));
        }
        let (of_buckets, others) =
            contents.files.into_iter().partition::<SmallFiles, _>(|(path, _)| path.starts_with("buckets/"));
        others.iter().try_for_each(|(path, file)| small_files::write(root, path, file))?;
        (plan.files, plan.gap) = (Some(of_buckets), contents.gap);
        Ok(())
    }

    /// The rows with which this root continues the store, or knows that it must not.
    fn journal_rows(&self, ledger: &Ledger, contents: &Contents, end: &End, plan: &mut Plan) -> Result<Vec<Row>> {
        let hint = "wizefs offsite remove, and then add a store at a new address";
        let why = contents.gap.as_ref().map(|gap| Error::new(Kind::Damaged, gap.as_str())).or(self.refusal.clone());
        let stopped =
            why.map(|why| Error::new(why.kind, format!("nothing is sent from here, because {why}")).hint(hint));
        let (mut garbage, mut claims) = (Vec::new(), [&contents.claims[..], &[end.step.number]].concat());
        if stopped.is_none() {
            // The old machine may have ended before it had committed or deleted these.
            garbage = journal::unnamed(self.store, Some(&contents.base), &contents.packs)?;
            for number in end.steps.range(..end.step.first) {
                match self.store.step(*number) {
                    Ok((step, _)) if step.is_claim() && *number > 0 => claims.push(*number),
                    Err(error) if error.kind != Kind::Damaged => return Err(error),
                    _ => garbage.push(step_name(*number)),
                }
            }
        }
        plan.unnamed = garbage.iter().filter(|name| name.starts_with(PACKS)).count() as u64;
        let tip = ledger.tip().header;
        let position = Position {
            writer: plan.writer,
            next: end.step.number + 1,
            previous: end.hash,
            base: Some(contents.base.clone()),
            first: end.step.first,
            claims,
            height: Some(tip.height),
            time_us: tip.time_us,
            ..Position::default()
        };
        let stopped: Option<ErrorFields> = stopped.map(|error| ErrorBody::from(&error).error);
        let health = Health { stopped, since_us: api::now_us(), ..Health::default() };
        Ok(garbage.iter().map(|name| journal::garbage_row(name, true)).chain([position.row(), health.row()]).collect())
    }
}

/// Make the files of all buckets that the old machine had. Returns those that are at another place now.
fn fill_all(node: &Node, plan: &mut Plan) -> Result<Vec<BucketName>> {
    let (files, mut moved) = (plan.files.clone().unwrap_or_default(), Vec::new());
    for bucket in node.ledger().buckets().map_err(errors::ledger)?.iter().filter(|bucket| !bucket.record.closed) {
        let (name, id) = (BucketName::new(bucket.record.name.as_str())?, bucket.id.to_string());
        let file = |what: &str| files.get_key_value(&format!("buckets/{name}/{what}"));
        let saved = file("wizefs.conf").and_then(|(_, file)| text_file::json::<BucketConf>(&file.bytes).ok());
        let plain =
            || BucketConf { id: id.clone(), ..BucketConf::new(name.clone(), BucketKind::Loopback, "/".into(), false) };
        let is_own = bucket.record.owner == *node.ledger().own().public();
        let Some(saved) = saved.filter(|conf| conf.id == id).or_else(|| is_own.then(plain)) else { continue };
        let conf = Copies::of(node).begin_refill(&saved)?;
        let has_moved = saved.adopted != conf.adopted || saved.kind != conf.kind;
        moved.extend(has_moved.then(|| name.clone()));
        // It may have been mounted over its old folder.
        let mount = file("mount.json").filter(|_| saved.adopted == conf.adopted);
        mount
            .into_iter()
            .chain(file("wizefs.key"))
            .chain(file("label"))
            .try_for_each(|(path, file)| small_files::write(node.root(), path, file))?;
        if Copies::of(node).needs_refill(&conf)? {
            if conf.adopted {
                small_files::set_top(&conf.originpath, file(small_files::TOP).map(|(_, top)| top));
            }
            fill(node, &conf, plan).map_err(|error| {
                let message = format!("{name} with its {} has not come back: {error}", size(bucket.counts.bytes));
                Error { message, ..error }
            })?;
        }
    }
    Ok(moved)
}

fn fill(node: &Node, conf: &BucketConf, plan: &mut Plan) -> Result<()> {
    let (remote, id, is_done) = (Versions::of(node).remote(), bucket_id(conf)?, AtomicBool::new(false));
    Copies::of(node).prepare_refill(conf)?;
    let (packs, needed) = (remote.packs(&id)?, remote.needed(&id)?);
    // The files are made in the order of their paths, so each pack stays while the disk has room for it.
    packs.set_eviction(false);
    let has_room =
        |size: u64| packs.capacity(u64::MAX).is_ok_and(|most| packs.bytes() - packs.spread().remote + size < most / 2);
    let ahead = |(name, size): &(String, u64)| match !is_done.load(Ordering::Relaxed) && has_room(*size) {
        true => packs.fetch(name).map_err(errors::fs),
        false => Ok(()),
    };
    let problems = std::thread::scope(|scope| {
        scope.spawn(|| workers::each(&needed, ahead).is_ok());
        let problems = Copies::of(node).refill(conf);
        is_done.store(true, Ordering::Relaxed);
        problems
    })?;
    let may_pass = |error: &&Error| matches!(error.kind, Kind::NoSpace | Kind::Unauthorised | Kind::Overloaded);
    let passing = remote.failure().filter(|_| !problems.is_empty());
    if let Some(error) = passing.as_ref().or_else(|| problems.iter().map(|(_, error)| error).find(may_pass)) {
        return Err(error.clone().hint("when that is put right, the same command continues"));
    }
    for (path, error) in &problems {
        // Only other machines were left to ask.
        let is_unkept = matches!(error.kind, Kind::Unreachable | Kind::NOT_KEPT);
        plan.lacks
            .insert(format!("{path}: {}", if is_unkept { "its content is not in the store" } else { &error.message }));
        plan.is_damaged |= error.kind == Kind::Damaged;
    }
    plan.save(node.root())?;
    Copies::of(node).end_refill(conf, problems.is_empty())?;
    packs.set_eviction(true);
    packs.evict(0).map_err(errors::fs)
}

fn result(node: &Node, store: String, plan: Plan, moved: Vec<BucketName>) -> Result<Rescued> {
    let (buckets, tip) = (node.buckets()?, node.ledger().tip().header);
    Ok(Rescued {
        v: api::V,
        store,
        block: tip.height,
        time: api::time_of(tip.time_us),
        buckets: buckets.len() as u64,
        files: buckets.iter().map(|bucket| bucket.files).sum(),
        lacks: Vec::from_iter(plan.lacks),
        damaged: plan.is_damaged,
        moved,
        warnings: buckets.iter().flat_map(|bucket| Copies::of(node).take_warnings(&bucket.origin)).collect(),
        unnamed: plan.unnamed,
        gap: plan.gap,
        problem: Health::load(node.ledger())?.stopped,
        others: node.ledger().standing() == Standing::Together,
    })
}
