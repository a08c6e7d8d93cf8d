//! A bucket as a whole: open, recover, serve, sync, close.

mod accept;
mod copied;
mod disk_errors;
mod files;
mod folders;
mod growing;
mod marks;
mod metadata;
mod put;
mod reuse;
mod seed;
mod take_back;
mod waiting;

pub(crate) use crate::metadata::Closing;
pub use crate::metadata::{Applied, Attributes, Metadata};
pub use crate::stream::{Delay, Waited};
pub use crate::vfs::Durability;
pub use files::{ContentCheck, Found, FoundKind};
pub(crate) use put::Kept;
pub use put::Stored;
pub use waiting::Level;

use crate::change::ChangeSink;
use crate::content::Outboards;
use crate::descriptors::open_dir;
use crate::error::{FsError, FsResult};
use crate::inode::InodeTable;
use crate::intent::Intents;
use crate::lease::{Leases, ignore_lease_signal};
use crate::loopback::LoopbackFs;
use crate::noatime;
use crate::open_handles::Mounts;
use crate::path::BucketPath;
use crate::recorder::{Parts, Recorder};
use crate::recover::{self, Recovery};
use crate::stream::Stream;
use crate::vfs::{CachePolicy, Kernel};
use crate::writers::{Heard, Writers};
use parking_lot::Mutex;
use std::fs::Permissions;
use std::os::fd::OwnedFd;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Interval of the heartbeat, and of the search for files that stay open.
const PULSE: Duration = Duration::from_secs(5);

/// How long the kernel may cache names and attributes if other programs may change the backing.
pub(crate) const SHARED_TTL: Duration = Duration::from_secs(1);
/// The same if only the bucket changes it. Any other change counts as foreign, no matter when it is noticed.
const OWN_TTL: Duration = Duration::from_secs(3600);

/// How to open a bucket.
#[derive(Debug, Clone)]
pub struct BucketOptions {
    /// The directory behind the bucket.
    pub backing: PathBuf,
    /// Folder for intents, inner hashes and the session; outside the backing.
    pub state: PathBuf,
    /// The backing is the user's own directory, which other programs may change too.
    pub adopted: bool,
    /// The owner promises that no other program changes an adopted backing.
    pub exclusive: bool,
    /// Refuse `put`, `remove` and `accept`.
    pub read_only: bool,
    /// What `close` and `fsync` wait for.
    pub durability: Durability,
}

/// An open bucket.
pub struct LoopbackBucket {
    fs: Arc<LoopbackFs>,
    recorder: Arc<Recorder>,
    session: recover::Session,
    threads: Mutex<Vec<JoinHandle<()>>>,
    read_only: AtomicBool,
    pub(crate) mounts: Mounts,
    /// What the kernel may cache.
    trust: CachePolicy,
}

impl std::fmt::Debug for LoopbackBucket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Bucket").field("recorder", &self.recorder).finish_non_exhaustive()
    }
}

/// Result of [`LoopbackBucket::sync`].
#[derive(Debug, Clone, Default)]
pub struct SyncReport {
    /// The ledger has every change up to this number.
    pub through: u64,
    /// Files that are still being written. What they had at one moment is recorded, or else their size.
    pub open_writers: Vec<BucketPath>,
    /// Files that are still being hashed, because they are almost all holes. Only their size is recorded.
    pub hashing: Vec<BucketPath>,
}

impl LoopbackBucket {
    /// Open a bucket, and recover what an earlier session left.
    ///
    /// # Errors
    /// The backing or state cannot be opened, or the sink cannot be read.
    pub fn open(options: BucketOptions, sink: Arc<dyn ChangeSink>) -> FsResult<(Arc<Self>, Recovery)> {
        let boot_id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id")?;
        Self::open_in_boot(options, sink, boot_id.trim())
    }

    /// As [`LoopbackBucket::open`], with this id of the system's boot. If the last session did not end cleanly and belongs to
    /// another boot, it is recovered as after a power cut.
    ///
    /// # Errors
    /// As [`LoopbackBucket::open`].
    pub fn open_in_boot(
        options: BucketOptions,
        sink: Arc<dyn ChangeSink>,
        boot_id: &str,
    ) -> FsResult<(Arc<Self>, Recovery)> {
        Self::open_prepared(options, sink, boot_id, &mut |_| Ok(()))
    }

    /// As [`LoopbackBucket::open_in_boot`]. `prepare` runs before the backing is compared with the bucket's table.
    ///
    /// # Errors
    /// As [`LoopbackBucket::open`], and the errors of `prepare`.
    pub(crate) fn open_prepared(
        options: BucketOptions,
        sink: Arc<dyn ChangeSink>,
        boot_id: &str,
        prepare: &mut dyn FnMut(&Arc<Recorder>) -> FsResult<()>,
    ) -> FsResult<(Arc<Self>, Recovery)> {
        ignore_lease_signal();
        private(&options.state)?;
        let root = open_dir(&options.backing)?;
        let (root, public_root) = if options.adopted { (root, None) } else { with_noatime(root) };
        let leases = Leases::new(&root)?;
        let exclusive = !options.adopted || options.exclusive;
        let (session, left) = recover::Session::begin(&options.state, boot_id)?;
        let left = left.adopted(options.adopted);
        let (intents, found) = Intents::open(&options.state.join("intents"), left.next_intent())?;
        let outboards = Outboards::new(options.state.join("outboards"))?;
        outboards.sweep();
        let inodes = InodeTable::new(root)?;
        inodes.keep_devices(options.state.join("devices"))?;
        let stream = Stream::start(sink)?;
        let outboards = outboards.recording_to(stream.shared_sink());
        let recorder = Arc::new(Recorder::new(Parts {
            inodes,
            stream,
            intents,
            outboards,
            writers: Writers::new()?,
            durability: options.durability,
            leases,
            shared: !exclusive,
        }));
        recorder.this.get_or_init(|| Arc::downgrade(&recorder));
        if let Some(public_root) = public_root {
            recorder.public_root.get_or_init(|| public_root);
        }
        prepare(&recorder)?;
        recorder.resume_snapshots(!left.unclean(), options.adopted)?;
        let recovery = recover::recover(&recorder, &found, &left)?;
        recorder.end_sealed()?;
        session.write(&recorder, false)?;
        recorder.intents.beat_before_notes(session.heartbeat());
        let bucket = Arc::new(Self {
            fs: Arc::new(LoopbackFs::new(recorder.clone())),
            recorder,
            session,
            threads: Mutex::new(Vec::new()),
            read_only: AtomicBool::new(options.read_only),
            mounts: Mounts::default(),
            trust: CachePolicy {
                ttl: if exclusive { OWN_TTL } else { SHARED_TTL },
                exclusive,
                close_is_silent: options.durability == Durability::Relaxed,
                immutable: false,
            },
        });
        bucket.start()?;
        Ok((bucket, recovery))
    }

    fn start(self: &Arc<Self>) -> FsResult<()> {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let mut threads = self.threads.lock();
        for _ in 0..cores.div_ceil(2).max(2) {
            let recorder = self.recorder.clone();
            threads.push(crate::threads::spawn("settle", move || recorder.work())?);
        }
        for (name, run) in [("saves", Recorder::save_in_time as fn(&Recorder)), ("snapshots", Recorder::take_snapshots)]
        {
            let recorder = self.recorder.clone();
            threads.push(crate::threads::spawn(name, move || run(&recorder))?);
        }
        let (recorder, session) = (self.recorder.clone(), self.session.clone());
        threads.push(crate::threads::spawn("pulse", move || beat(&recorder, &session))?);
        Ok(())
    }

    pub(crate) fn trust(&self) -> CachePolicy {
        self.trust
    }

    /// The file system, for the FUSE adapter.
    pub fn vfs(&self) -> Arc<LoopbackFs> {
        self.fs.clone()
    }

    /// The bucket has been mounted, or unmounted (`None`).
    pub(crate) fn served_to(&self, kernel: Option<Arc<dyn Kernel>>) {
        if kernel.is_some() {
            self.recorder.expect_programs();
        }
        *self.recorder.kernel.write() = kernel;
    }

    /// See [`AnyBucket::replace_sink`](crate::AnyBucket::replace_sink).
    pub(crate) fn replace_sink(&self, next: &dyn Fn() -> FsResult<(Arc<dyn ChangeSink>, bool)>) -> FsResult<()> {
        let _numbering = self.recorder.numbering.lock();
        self.persist()?;

        let _no_changes = self.recorder.lock_names();
        let last = self.recorder.stream.replace_sink(|| {
            let (sink, read_only) = next()?;
            self.read_only.store(read_only, Ordering::Release);
            Ok(sink)
        })?;
        self.recorder.intents.renumber(last);
        self.recorder.refresh_snapshots();
        Ok(())
    }

    fn is_read_only(&self) -> bool {
        self.read_only.load(Ordering::Acquire)
    }

    /// Bring the data and names behind all changes so far to the disk. The changes can be sealed after that.
    ///
    /// # Errors
    /// The error of `syncfs`.
    pub fn persist(&self) -> FsResult<()> {
        self.recorder.inodes.sync().inspect_err(|_| self.doubt_unsealed())?;
        self.recorder.intents.sync()
    }

    /// Changes up to `number` are in sealed blocks, so their intents end.
    pub fn retire(&self, number: u64) {
        self.recorder.intents.retire(number);
    }

    /// Remove finished intents from their file, because they contain paths.
    ///
    /// # Errors
    /// The error of the file system.
    pub fn erase_ended_intents(&self) -> FsResult<()> {
        self.recorder.intents.erase_ended()
    }

    /// Number of inodes with unreported content, plus the changes that the ledger has not accepted yet.
    pub fn unsettled(&self) -> u64 {
        let stream = &self.recorder.stream;
        self.recorder.dirty_count() as u64 + stream.last().saturating_sub(stream.delivered())
    }

    /// The problem that keeps changes from the ledger, if there is one.
    pub fn problem(&self) -> Option<crate::change::SinkError> {
        self.recorder.stream.problem()
    }

    pub(crate) fn recorder(&self) -> &Arc<Recorder> {
        &self.recorder
    }

    /// Close the bucket: settle what can be settled, send the changes to the ledger, and stop the threads. The node seals and
    /// retires before it calls this. A session that leaves nothing open is marked as clean.
    ///
    /// # Errors
    /// Changes cannot reach the ledger. Their intents stay for the next session.
    pub fn close(&self) -> FsResult<()> {
        self.recorder.is_closing.store(true, Ordering::Release);
        self.recorder.snapshots.schedule.stop();
        let synced = self.sync();
        let suspended = self.recorder.suspend_snapshots();
        if let Err(error) = &suspended {
            tracing::debug!(%error, "the next snapshot scans all entries");
        }
        self.recorder.saves.stop();
        self.recorder.writers.stop();
        self.recorder.queue.stop();
        self.recorder.stream.stop();
        for thread in self.threads.lock().drain(..) {
            if thread.join().is_err() {
                tracing::error!("a thread of the bucket panicked");
            }
        }
        let clean = synced.is_ok() && suspended.is_ok() && self.recorder.dirty_count() == 0;
        if clean {
            // Every change has been reported, so no intent is needed any more.
            self.recorder.intents.retire(u64::MAX);
        }
        self.session.write(&self.recorder, clean)?;
        synced.map(drop)
    }
}

/// The pulse thread writes the heartbeat, queues files that stay open, and notices writers that ended without a release.
fn beat(recorder: &Recorder, session: &recover::Session) {
    let mut next = Instant::now() + PULSE;
    let mut next_intent = recorder.intents.next();
    loop {
        match recorder.writers.wait(next) {
            Heard::Stop => return,
            Heard::Closed(inodes) => inodes.iter().for_each(|inode| recorder.queue.push(inode, true)),
            Heard::Nothing => {}
        }
        if Instant::now() < next {
            continue;
        }
        next = Instant::now() + PULSE;
        // Nothing changes without an intent.
        let earlier = std::mem::replace(&mut next_intent, recorder.intents.next());
        if earlier != next_intent || recorder.intents.live() > 0 {
            session.beat();
        }
        recorder.inodes.give_back();
        recorder.keep_orphans();
        if let Err(error) = recorder.end_sealed() {
            tracing::warn!(%error, "cannot find out which changes are sealed");
        }
        if recorder.refresh_snapshots() {
            recorder.notice_unseen_writes();
        }
        for inode in recorder.dirty_inodes() {
            let overdue = {
                let writing = inode.writing.lock();
                let busy = writing.writers > 0 || writing.refused;
                busy && writing.dirty.as_ref().is_some_and(|dirty| dirty.is_overdue())
            };
            if overdue {
                recorder.queue.push(&inode, true);
            }
        }
    }
}

/// The bucket's own folder `root`, opened so that reading there does not change access times, if the node may do that.
/// `root` itself then comes second.
fn with_noatime(root: OwnedFd) -> (OwnedFd, Option<OwnedFd>) {
    match noatime::open(&root) {
        Ok(private) => (private, Some(root)),
        Err(errno) => {
            tracing::debug!(%errno, "reading in the mount changes access times");
            (root, None)
        }
    }
}

/// Create the folder of a bucket's state, or make it private. Otherwise other users could make us sign their content.
///
/// # Errors
/// The error of the system call.
pub(crate) fn private(state: &Path) -> FsResult<()> {
    let made = std::fs::DirBuilder::new().recursive(true).mode(0o700).create(state);
    let private = made.and_then(|()| std::fs::set_permissions(state, Permissions::from_mode(0o700)));
    private.map_err(|e| FsError::os(state.display().to_string(), e))
}
