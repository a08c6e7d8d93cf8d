//! [`Node`]: the core that routes and features call.
//!
//! It owns the lock of the root folder, the ledger, the open buckets, their mounts and the sealer. Every method blocks, so async
//! callers use a worker thread.

pub(crate) mod access;
pub(crate) mod buckets;
pub(crate) mod chain;
pub(crate) mod cluster;
pub(crate) mod copies;
pub(crate) mod counters;
pub(crate) mod errors;
pub(crate) mod exclusions;
pub(crate) mod files;
pub(crate) mod health;
mod listeners;
pub(crate) mod mounts;
pub(crate) mod past;
mod sessions;
mod settings;
pub(crate) mod snapshots;
pub(crate) mod stake;
pub(crate) mod versions;
pub(crate) mod wallets;

pub(crate) use buckets::encryption::key_file;
pub(crate) use buckets::findings::Finished;
pub(crate) use buckets::imports::Started;
pub(crate) use buckets::rescue::Rescue;
pub(crate) use chain::events::Cursor;
pub(crate) use chain::history::{LogQuery, integrity_of_folder, rebuild_folder};
pub(crate) use cluster::Opening;
pub(crate) use cluster::membership::own_name;
pub(crate) use files::PutOptions;
pub(crate) use files::Recorded;
pub(crate) use files::conditions::Conditions;
pub(crate) use files::foreign::Foreign;
pub(crate) use files::from_copy::FromCopy;
pub(crate) use files::guard::Fate;
pub(crate) use files::listing::ListQuery;
pub(crate) use files::order::Order;
pub(crate) use files::replaced::Replaced;
pub(crate) use files::search::SearchQuery;
pub(crate) use mounts::ending::{MOUNT_WATCHER, Stop};
pub(crate) use mounts::history::{HISTORY_MOUNTER, HistoryMounts};
pub(crate) use mounts::in_place::uncovered;
pub(crate) use mounts::mountpoint::{ALLOW_OTHERS, may_allow_other, our_mounts};
pub(crate) use mounts::notes::MountNotes;
pub(crate) use mounts::own_path::OWN_PATH_WATCHER;
pub(crate) use mounts::past::{PastMounts, Shown};
pub(crate) use mounts::wanted::WantedMounts;
pub(crate) use sessions::Download;
pub(crate) use sessions::Sessions;

use crate::api;
use crate::config::Config;
use crate::error::{Error, Kind, Result};
use crate::features::Features;
use crate::migrations;
use crate::name::BucketName;
use crate::registry::Registry;
use crate::root::{Root, RootLock, trial};
use crate::runner::{Runner, Worker};
use crate::who::{Attribution, Users};
use buckets::{encryption, findings, imports, removal};
use chain::{events, keys, sealer};
use cluster::Cluster;
use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime};
use tokio::sync::watch;
use versions::Versions;
use wallets::coins;
use wizefs_fs::AnyBucket;
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{BucketId, Ledger, Owner};

/// The workers that the core starts by itself.
pub(crate) fn workers() -> impl Iterator<Item = &'static Worker<Node>> {
    [&versions::KEEPER, &health::certificate::RELOADER].into_iter().chain(cluster::WORKERS)
}

/// Why this process opened the root.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// For one command that needs no mount.
    Command,
    /// To serve mounts and requests until its last mount is gone.
    Mounts,
    /// To serve until it is stopped.
    Service,
}

/// The process that serves one root. See the module documentation.
pub(crate) struct Node {
    root: Root,
    role: Role,
    /// Somebody wants the node to stay after its last mount.
    stays: AtomicBool,
    ledger: Arc<Ledger>,
    wallet: Owner,
    /// Whether the file of a wallet may still have to get its new key.
    is_rotating: Mutex<bool>,
    registry: Mutex<Registry>,
    /// Buckets in use. Each is opened when it is first needed.
    open: Mutex<BTreeMap<BucketName, Arc<OpenBucket>>>,
    /// The keys of encrypted buckets, while these are open.
    unlocked: Mutex<BTreeMap<BucketName, encryption::Unlocked>>,
    /// One bucket is opened at a time.
    opening: Mutex<()>,
    /// Create, delete, mount and unmount happen one at a time.
    lifecycle: Mutex<()>,
    /// So do changes of exclusions.
    excluding: Mutex<()>,
    /// Conditional changes happen one at a time.
    conditional: Mutex<()>,
    /// Lazily unmounted buckets, which programs may still use.
    detached: Mutex<Vec<(BucketName, wizefs_fs::Mount)>>,
    /// Folders that were covered by a mount that a killed node left.
    uncovered: Mutex<BTreeMap<BucketName, PathBuf>>,
    past_mounts: mounts::past::State,
    runner: Runner<Node>,
    health: health::State,
    sealer: sealer::Sealer,
    events: events::Events,
    cluster: cluster::State,
    copies: Arc<copies::State>,
    versions: versions::State,
    migrations: migrations::State,
    /// Who uses the services with a browser.
    sessions: Arc<Sessions>,
    users: Arc<Users>,
    attribution: Arc<Attribution>,
    /// Notes get their numbers one at a time.
    numbering: Mutex<()>,
    chosen: settings::Chosen,
    attempts: mounts::attempts::Attempts,
    mount_notes: MountNotes,
    checks: findings::Checks,
    imports: imports::Imports,
    /// Transfers that wait for a signature.
    prepared: coins::Prepared,
    listeners: Mutex<listeners::Listeners>,
    /// The node only creates these states, and hands them out.
    features: Features,
    weak: Weak<Node>,
    counters: counters::Counters,
    since: SystemTime,
    stop: watch::Sender<bool>,
    keys_changed: watch::Sender<()>,
    /// Declared last: everything above is closed before the next node may open it.
    _lock: RootLock,
}

/// A bucket in use.
pub(crate) struct OpenBucket {
    /// Its name.
    pub(crate) name: BucketName,
    /// Its id on the ledger.
    pub(crate) id: BucketId,
    /// The file system. Replaced when a mount asks for other promises, hence the lock.
    fs: RwLock<AnyBucket>,
    /// Of an encrypted bucket: what finds its paths in the ledger.
    keys: Option<Arc<BucketKeys>>,
    /// Its files are encrypted, and this node has no key: it keeps a copy for another node.
    is_locked: bool,
    /// Whether the backing existed before the bucket.
    pub(crate) adopted: bool,
    /// How many checks of the mounts have passed since it was last used.
    unused: AtomicU32,
    /// The bucket is closed. Callers that found it before may still hold it.
    closed: AtomicBool,
    /// A mount has ended, and the bucket still has to be recorded and closed.
    has_ended_mount: AtomicBool,
    options: Mutex<buckets::Promises>,
    mount: Mutex<Option<mounts::Mounted>>,
    /// Held while changes made through a mount are recorded. This takes long for large files, because they are hashed.
    recording: Mutex<()>,
    /// How many changes were found when it was opened, until a mount reports them.
    recovered: Mutex<u64>,
}

impl OpenBucket {
    /// The file system. It is neither closed nor replaced while the guard is held.
    ///
    /// # Errors
    /// [`Kind::Busy`] when the bucket was closed since it was found.
    pub(crate) fn fs(&self) -> Result<RwLockReadGuard<'_, AnyBucket>> {
        self.is_used();
        let fs = self.fs.read();
        if self.closed.load(Ordering::Acquire) {
            let error = Error::new(Kind::Busy, format!("{} was just closed", self.name));
            return Err(error.hint("try again"));
        }
        Ok(fs)
    }

    /// The keys, if the bucket is encrypted and unlocked.
    pub(crate) fn keys(&self) -> Option<&BucketKeys> {
        self.keys.as_deref()
    }

    /// Whether somebody waits to close or reopen the bucket. Long work should then release its guard.
    pub(crate) fn is_awaited(&self) -> bool {
        self.fs.try_read().is_none()
    }

    /// Like [`OpenBucket::fs`], but returns `None` instead of waiting.
    fn fs_at_once(&self) -> Option<RwLockReadGuard<'_, AnyBucket>> {
        self.fs.try_read().filter(|_| !self.closed.load(Ordering::Acquire))
    }
}

/// Make the files of a data directory ready for a node, and return its buckets.
fn open_directory(root: &Root, lock: &RootLock) -> Result<Registry> {
    root.create()?;
    if trial::is_trial(root.path()) {
        trial::isolate();
    }
    migrations::migrate_files(root, lock)?;

    let mut registry = Registry::open(root.path())?;
    if let Err(error) = registry.bar_unnumbered_releases() {
        // Somebody has removed the file. A full disk must not prevent a node from starting.
        tracing::warn!(%error, "wizedb.conf is written with the next change");
    }
    removal::sweep(root, &mut registry)?;
    // This comes before a dead mount is cleared, which lets programs reach the folder below it.
    registry.names().for_each(|name| wizefs_fs::recover::Session::note_none_runs(&registry.state_dir(name)));
    Ok(registry)
}

impl Node {
    /// Open the root whose `lock` is held. Folders, keys and ledger are created on first use. `phase` gets the names of long
    /// steps.
    ///
    /// # Errors
    /// Configuration (20-23), the ledger (26), a full disk.
    pub(crate) fn open(config: &Config, lock: RootLock, role: Role, phase: &dyn Fn(&str)) -> Result<Arc<Node>> {
        crate::offsite::settings::expect_no_rescue(&Root::new(&config.root))?;
        Node::open_any(config, lock, role, phase)
    }

    /// Open a root for the rescue that makes its files.
    pub(crate) fn open_rescued(config: &Config, lock: RootLock) -> Result<Arc<Node>> {
        Node::open_any(config, lock, Role::Command, &|_| ())
    }

    fn open_any(config: &Config, lock: RootLock, role: Role, phase: &dyn Fn(&str)) -> Result<Arc<Node>> {
        let root = Root::new(&config.root);
        let registry = open_directory(&root, &lock)?;
        let features = Features::open(&root);
        phase("opening the ledger");
        let ledger = Arc::new(keys::open_ledger(&root, &registry, config.stamp_bits)?);
        migrations::migrate_ledger(&root, &ledger)?;
        let attribution = Attribution::new(Arc::clone(&ledger), crate::config::file::records_who(root.path())?);
        let chosen = settings::Chosen::of(config);
        let node = Arc::new_cyclic(|node| Node {
            users: Arc::new(Users::open(&root)),
            attribution: Arc::new(attribution),
            numbering: Mutex::default(),
            runner: Runner::new(Weak::clone(node), Box::new(api::now_us), root.health_file("tasks")),
            health: health::State::default(),
            sealer: sealer::Sealer::new(node.clone()),
            events: events::Events::new(),
            cluster: cluster::State::new(&root, &ledger, config.peer_listen),
            copies: Arc::default(),
            versions: versions::State::default(),
            migrations: migrations::State::default(),
            mount_notes: MountNotes::open(&root),
            root,
            role,
            stays: AtomicBool::new(false),
            sessions: Arc::default(),
            wallet: *ledger.own(),
            is_rotating: Mutex::new(true),
            ledger,
            registry: Mutex::new(registry),
            open: Mutex::new(BTreeMap::new()),
            unlocked: Mutex::default(),
            opening: Mutex::new(()),
            lifecycle: Mutex::new(()),
            excluding: Mutex::new(()),
            conditional: Mutex::new(()),
            detached: Mutex::new(Vec::new()),
            uncovered: Mutex::default(),
            past_mounts: mounts::past::State::default(),
            chosen,
            attempts: mounts::attempts::Attempts::default(),
            checks: findings::Checks::default(),
            imports: imports::Imports::default(),
            prepared: coins::Prepared::default(),
            listeners: Mutex::default(),
            features,
            weak: Weak::clone(node),
            counters: counters::Counters::default(),
            since: SystemTime::now(),
            stop: watch::Sender::new(false),
            keys_changed: watch::Sender::default(),
            _lock: lock,
        });
        migrations::migrate_buckets(&node);
        node.uncover_folders();
        node.forget_gone_mounts()?;
        PastMounts::of(&node).clear_dead();
        node.finish_rotations();
        node.sealer.start()?;
        node.settle_folders();
        if role != Role::Command {
            wizefs_fs::threads::fix_priority().map_err(|e| Error::io(Kind::Failed, "cannot start a thread", &e))?;
            WantedMounts::of(&node).plan_all();
            node.runner.start(&versions::KEEPER)?;
        }
        Ok(node)
    }

    /// The chain.
    pub(crate) fn ledger(&self) -> &Arc<Ledger> {
        &self.ledger
    }

    /// The root folder.
    pub(crate) fn root(&self) -> &Root {
        &self.root
    }

    /// The states of the features. Only these can look inside.
    pub(crate) fn features(&self) -> &Features {
        &self.features
    }

    /// Which buckets are known to have the current format.
    pub(crate) fn migrations(&self) -> &migrations::State {
        &self.migrations
    }

    /// What runs the background work, and has its clock.
    pub(crate) fn runner(&self) -> &Runner<Node> {
        &self.runner
    }

    /// This node, for a task or thread that outlives the caller.
    pub(crate) fn to_arc(&self) -> Arc<Node> {
        self.weak.upgrade().expect("invariant: a node that is borrowed is in its Arc")
    }

    /// Why this process opened the root.
    pub(crate) fn role(&self) -> Role {
        self.role
    }

    /// The address of the node's wallet, and its name.
    pub(crate) fn wallet(&self) -> (String, &'static str) {
        (self.wallet.address().to_string(), crate::wallets::DEFAULT)
    }

    /// The free bytes on the disk of the root, and how long the node has been running.
    ///
    /// # Errors
    /// The kernel cannot say how much space is free.
    pub(crate) fn free_space(&self) -> Result<(u64, Duration)> {
        let space = rustix::fs::statvfs(self.root.path())
            .map_err(|e| Error::io(Kind::Root, "cannot see how much space is free", &e.into()))?;
        let uptime = self.since.elapsed().unwrap_or_default();
        Ok((space.f_bavail.saturating_mul(space.f_frsize), uptime))
    }

    /// Counters for the metrics.
    pub(crate) fn counters(&self) -> &counters::Counters {
        &self.counters
    }

    /// Sessions of browsers.
    pub(crate) fn sessions(&self) -> &Arc<Sessions> {
        &self.sessions
    }

    /// The tokens with names.
    pub(crate) fn users(&self) -> &Arc<Users> {
        &self.users
    }

    /// What records who makes a change.
    pub(crate) fn attribution(&self) -> &Attribution {
        &self.attribution
    }

    /// Stay after the last mount is gone, until the node is asked to end.
    pub(crate) fn stay(&self) {
        self.stays.store(true, Ordering::Release);
    }

    /// Ask the server to stop the node.
    pub(crate) fn request_stop(&self) {
        self.runner.stop();
        self.stop.send_replace(true);
    }

    /// Whether the node is stopping.
    pub(crate) fn is_stopping(&self) -> bool {
        *self.stop.borrow()
    }

    /// Changes to true when the node is asked to stop.
    pub(crate) fn stopping(&self) -> watch::Receiver<bool> {
        self.stop.subscribe()
    }

    /// Changes when a wallet gets a new key, or a mount may have unlocked a bucket.
    pub(crate) fn keys_changed(&self) -> watch::Receiver<()> {
        self.keys_changed.subscribe()
    }

    /// Why the node accepts no writes, does not answer the kernel, or makes nothing final. `None` if it works.
    pub(crate) fn problem(&self) -> Option<String> {
        let first = health::blockers(self).into_iter().next().or_else(|| Cluster::of(self).stall())?;
        Some(first.message)
    }

    /// The node at a glance, without what [`WantedMounts::status`] and the features add.
    ///
    /// # Errors
    /// The ledger or a bucket's configuration cannot be read.
    pub(crate) fn status(&self) -> Result<api::Status> {
        let running = self.role != Role::Command;
        let tip = self.ledger.tip();
        let (buckets, witnessed) = (self.buckets()?, self.last_witnessed()?);
        let head_time = i64::try_from(tip.header.time_us).ok().map(api::time);
        // Skip buckets that are being reopened.
        let open = self.open_buckets();
        let unsettled = open.iter().filter_map(|bucket| Some(bucket.fs_at_once()?.unsettled())).sum();
        let listeners = self.listeners();
        Ok(api::Status {
            v: api::V,
            node: api::NodeStatus {
                running,
                pid: running.then(std::process::id),
                version: env!("CARGO_PKG_VERSION").to_owned(),
                rest: listeners.rest.map(|address| address.to_string()),
                grpc: listeners.grpc.map(|address| address.to_string()),
                chain: listeners.chain.map(|address| address.to_string()),
                keys: listeners.keys.map(|address| address.to_string()),
                sites: listeners.sites.map(|address| address.to_string()),
                tls: listeners.fingerprint,
                token: listeners.token,
                since: running.then(|| jiff::Timestamp::try_from(self.since).unwrap_or_default().to_string()),
                problem: self.problem(),
            },
            ledger: api::LedgerStatus {
                chain: self.ledger.chain_id().to_string(),
                vkey: self.ledger.vkey(),
                height: tip.header.height,
                head: tip.hash().to_string(),
                head_time,
                transactions: self.ledger.size(),
                witnessed: witnessed.as_ref().map(|last| last.size),
                witnessed_root: witnessed.as_ref().and_then(|last| last.root.clone()),
                witnessed_time: witnessed.and_then(|last| last.time),
                pending: self.ledger.pending().count(),
                unsettled,
            },
            buckets,
            nodes: Cluster::of(self).nodes().nodes,
            requests: self.requests(),
            not_recording: Vec::new(),
            witnesses: Vec::new(),
            shard: None,
            offsite: None,
            problems: None,
        })
    }

    /// Settle all files, seal, and close the buckets, which must be unmounted already.
    ///
    /// # Errors
    /// Something could not be settled or sealed. It stays pending until the next start.
    pub(crate) fn close(&self) -> Result<()> {
        // Workers open buckets, so they end first.
        self.runner.shut_down();
        let mut result = self.settle_within(Duration::ZERO);
        Versions::of(self).finish_command();
        for bucket in &self.open_buckets() {
            result = result.and(bucket.fs.read().close().map_err(Error::from));
        }
        self.open.lock().clear();
        self.sealer.end();
        result
    }

    /// Record what programs did, and seal it; the others of several nodes are waited for a moment only.
    pub(crate) fn settle(&self) {
        if let Err(error) = self.settle_within(cluster::SHORT_PATIENCE) {
            // Closing tries it again, and reports the error.
            tracing::debug!(%error, "not everything is sealed");
        }
    }

    fn settle_within(&self, patience: Duration) -> Result<()> {
        let mut result = Ok(());
        for bucket in self.open_buckets() {
            result = result.and(bucket.fs.read().record().map(drop).map_err(Error::from));
        }
        result.and(self.seal_or_keep_within(patience))
    }

    /// Return when the snapshots and the background work that are due have been done.
    pub(crate) fn run_due(&self) {
        for bucket in self.open_buckets() {
            bucket.fs.read().take_due_snapshot();
        }
        self.runner.run_due();
    }

    fn open_buckets(&self) -> Vec<Arc<OpenBucket>> {
        self.open.lock().values().cloned().collect()
    }
}
