//! Records the operations of a bucket: the namespace lock, the intents, the stream and the table.
//!
//! Lock order: the gate, namespace, [`Inode::writing`], the inode's edits, then the stream or the intents. No thread waits for a
//! worker while it holds the namespace lock, because the worker needs that lock to report.

mod actors;
mod edits;
mod ends;
mod examine;
mod excluded;
mod folder_checks;
mod foreign;
mod found;
mod found_names;
mod freezing;
mod keeping;
mod large_copies;
mod loss;
mod lost_names;
mod new_rows;
mod observed;
mod open_files;
mod puts;
mod queue;
mod recorded;
mod removed_saves;
mod routes;
mod saves;
mod snapshots;
pub(crate) mod stand_ins;
mod tracking;
mod unreported;

pub(crate) use crate::inode::Occasion;
pub(crate) use edits::{Alteration, Edit, writing_back};
pub(crate) use examine::Idle;
pub use examine::Purpose;
pub(crate) use keeping::Shelf;
pub(crate) use loss::{Loss, Secured};
pub(crate) use observed::{Expected, Observation, changed_meanwhile};
pub(crate) use puts::Puts;
pub(crate) use queue::Queue;

use crate::actor::Actors;
use crate::change::{Cause, Op, Row};
use crate::content::KeptAs;
use crate::content::{Aside, Outboards};
use crate::error::{FsError, FsResult};
use crate::exclusion::Exclusion;
use crate::hashing::Hashing;
use crate::inode::{Inode, InodeTable, Name};
use crate::intent::{At, Intents};
use crate::lease::Leases;
use crate::listing::Staged;
use crate::path::{BucketPath, PathError};
use crate::stat::Id;
use crate::stream::{Pending, Stream};
use crate::table::{self, InodeRow, NameRow};
use crate::vfs::{Caller, Durability, Ino, Kernel};
use crate::writers::Writers;
use actors::Authors;
use ends::Ends;
use open_files::OpenFiles;
use parking_lot::{Mutex, MutexGuard, RwLock, RwLockReadGuard};
use rustix::io::Errno;
use saves::Saves;
use snapshots::Snapshots;
use std::collections::{HashMap, VecDeque};
use std::ffi::OsStr;
use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

/// `None` if the path is too long to be recorded.
pub(crate) fn if_short(path: Result<BucketPath, PathError>) -> Result<Option<BucketPath>, PathError> {
    match path {
        Err(PathError::PathTooLong) => Ok(None),
        path => path.map(Some),
    }
}

/// Shared by the operations and the workers of one bucket.
#[derive(Debug)]
pub(crate) struct Recorder {
    /// The inodes in use.
    pub inodes: InodeTable,
    /// The numbered changes.
    pub stream: Arc<Stream>,
    /// The intents on the disk.
    pub intents: Arc<Intents>,
    /// Inner hashes.
    pub outboards: Outboards,
    /// Files that are waiting to be hashed and reported.
    pub queue: Queue,
    /// Notices writers that end without a release.
    pub writers: Writers,
    /// What `close` and `fsync` wait for.
    pub durability: Durability,
    /// The disks on which a lease proves that there is no writer.
    pub leases: Leases,
    /// Other programs may change the backing, too.
    pub shared: bool,
    /// Whether the kernel reads and writes files itself. Then a writer is seen only when it opens and when it is released.
    pub(crate) through: AtomicBool,
    /// The last errors of the files that cannot be hashed, by their ids.
    pub(crate) settle_failures: Mutex<HashMap<u64, Errno>>,
    /// Fills files and directories of the backing on demand.
    pub(crate) behind: OnceLock<OnDemand>,
    /// Files that are being received.
    pub staged: Staged,
    /// The kernel, while the bucket is mounted.
    pub(crate) kernel: RwLock<Option<Arc<dyn Kernel>>>,
    /// The ends of recent contents of encrypted files that grow.
    pub(crate) ends: Ends,
    open_files: OpenFiles,
    orphans: Mutex<Vec<lost_names::Orphan>>,
    /// Held while those are recorded.
    keeping_orphans: Mutex<()>,
    /// The puts of found contents that the sink may lack, oldest first: their numbers and inodes.
    found_puts: Mutex<VecDeque<(u64, Id)>>,
    /// Set before the last sync. A later write would look like one that a crash has left.
    pub(crate) is_closing: AtomicBool,
    pub(crate) snapshots: Snapshots,
    pub(crate) saves: Saves,
    stand_ins: stand_ins::StandIns,
    folder_checks: Mutex<folder_checks::FolderChecks>,
    removed_saves: Mutex<removed_saves::RemovedSaves>,
    pub(crate) shelf: OnceLock<Shelf>,
    pub(crate) exclusion: RwLock<Option<Arc<Exclusion>>>,
    /// The files with views that are being copied into the packs.
    copying: Mutex<HashMap<Id, Arc<Inode>>>,
    /// The backing in the mount that everybody sees, if the inodes are in a private one.
    pub(crate) public_root: OnceLock<OwnedFd>,
    /// The device whose files can be linked into the packs' folder.
    linkable_disk: OnceLock<Option<u64>>,
    /// For the puts in the stream that wait for their hashes.
    pub(crate) this: OnceLock<Weak<Recorder>>,
    namespace: Mutex<()>,
    /// Locked for reading, by many threads at once, from when a new file is in the backing until it is known to be unreported.
    making: RwLock<()>,
    /// Every inode with unreported content, and who has taken part in that. Keeps them and their parents alive.
    dirty: Mutex<HashMap<Id, (Arc<Inode>, Authors)>>,
    /// Held while the sink is replaced, because the numbers of two sinks cannot be compared.
    pub(crate) numbering: Mutex<()>,
}

/// A callback that takes its argument by value.
type Answer<Question, Reply> = Box<dyn Fn(Question) -> Reply + Send + Sync>;
/// A callback that takes its argument by reference.
type AnswerOf<Question, Reply> = Box<dyn Fn(&Question) -> Reply + Send + Sync>;

/// Callbacks into a backing that is filled on demand (the stage of an `lz` bucket).
pub(crate) struct OnDemand {
    /// Whether the names of a directory have not been filled in yet.
    pub(crate) is_unread: Answer<Id, bool>,
    /// Whether the content of a file has not been filled in yet.
    pub(crate) is_unfilled: AnswerOf<Inode, bool>,
    /// Fill a file with its content, if that has not been done yet.
    pub(crate) complete: AnswerOf<Arc<Inode>, FsResult<()>>,
    /// A nameless copy of the content of a file that has not been filled in yet.
    pub(crate) unpack: AnswerOf<Inode, FsResult<Option<std::fs::File>>>,
    /// Whether any member may have been replaced by another program.
    pub(crate) has_changed: Answer<(), bool>,
    /// Whether other programs may change the archive.
    pub(crate) is_adopted: bool,
    /// The user and group of every entry, if the node can give files away.
    pub(crate) owner: Option<(u32, u32)>,
    /// These changes were reported. Called under the namespace lock.
    pub(crate) reported: AnswerOf<[Op], ()>,
    /// Something was moved from or to this path, or a directory was removed there. Called under the namespace lock, even if
    /// nothing was reported.
    pub(crate) moved: AnswerOf<BucketPath, ()>,
}

impl std::fmt::Debug for OnDemand {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Behind").finish_non_exhaustive()
    }
}

/// Proof that the caller holds the namespace lock: names do not change, and changes get their numbers in order.
#[derive(Debug)]
pub(crate) struct Namespace<'a>(MutexGuard<'a, ()>);

impl Namespace<'_> {
    /// Release the lock to a thread that waits. After a plain drop, a loop would get it again first.
    fn hand_over(self) {
        MutexGuard::unlock_fair(self.0);
    }
}

/// The parts of a recorder.
#[derive(Debug)]
pub(crate) struct Parts {
    /// The inodes, with an open root.
    pub inodes: InodeTable,
    /// The stream, already started.
    pub stream: Arc<Stream>,
    /// The intents, already open.
    pub intents: Intents,
    /// The inner hashes.
    pub outboards: Outboards,
    /// Notices writers that end without a release.
    pub writers: Writers,
    /// What `close` and `fsync` wait for.
    pub durability: Durability,
    /// The disks on which a lease proves that there is no writer.
    pub leases: Leases,
    /// Other programs may change the backing, too.
    pub shared: bool,
}

impl Recorder {
    /// A recorder with these parts.
    pub(crate) fn new(parts: Parts) -> Self {
        Self {
            inodes: parts.inodes,
            stream: parts.stream,
            intents: Arc::new(parts.intents),
            outboards: parts.outboards,
            queue: Queue::default(),
            writers: parts.writers,
            durability: parts.durability,
            leases: parts.leases,
            shared: parts.shared,
            through: AtomicBool::new(false),
            numbering: Mutex::default(),
            settle_failures: Mutex::default(),
            behind: OnceLock::new(),
            staged: Staged::default(),
            kernel: RwLock::new(None),
            ends: Ends::default(),
            open_files: OpenFiles::default(),
            orphans: Mutex::default(),
            keeping_orphans: Mutex::default(),
            found_puts: Mutex::default(),
            is_closing: AtomicBool::new(false),
            snapshots: Snapshots::default(),
            saves: Saves::default(),
            stand_ins: stand_ins::StandIns::default(),
            folder_checks: Mutex::default(),
            removed_saves: Mutex::default(),
            shelf: OnceLock::new(),
            exclusion: RwLock::default(),
            copying: Mutex::default(),
            public_root: OnceLock::new(),
            linkable_disk: OnceLock::new(),
            this: OnceLock::new(),
            namespace: Mutex::new(()),
            making: RwLock::default(),
            dirty: Mutex::new(HashMap::new()),
        }
    }

    /// The kernel, while the bucket is mounted.
    pub(crate) fn kernel(&self) -> Option<Arc<dyn Kernel>> {
        self.kernel.read().clone()
    }

    /// Whether the names of the directory have not been filled in yet, so that missing ones were not removed.
    pub(crate) fn is_unread(&self, dir: Id) -> bool {
        self.behind.get().is_some_and(|behind| (behind.is_unread)(dir))
    }

    /// Whether the content of a file is still only in its archive.
    pub(crate) fn is_unfilled(&self, inode: &Inode) -> bool {
        self.behind.get().is_some_and(|behind| (behind.is_unfilled)(inode))
    }

    /// Whether the content of a file is only in an archive that another program has changed.
    pub(crate) fn may_be_their_member(&self, inode: &Inode) -> bool {
        self.behind.get().is_some_and(|behind| (behind.has_changed)(()) && (behind.is_unfilled)(inode))
    }

    /// Who gets a new entry. An archive has one owner and one group, so its entries have those from the beginning.
    pub(crate) fn owner_of_new(&self, creator: Caller) -> (u32, u32) {
        self.behind.get().and_then(|behind| behind.owner).unwrap_or_else(|| creator.owner())
    }

    /// Whether people may edit the files without wizefs.
    pub(crate) fn is_adopted(&self) -> bool {
        self.behind.get().map_or_else(|| self.snapshots.is_adopted.load(Ordering::Acquire), |behind| behind.is_adopted)
    }

    /// Whether nobody notices that a file is kept open. A network file system keeps a name for a removed file that is open.
    pub(crate) fn is_own_and_local(&self, inode: &Inode) -> bool {
        !self.shared && self.leases.are_sound_for(inode)
    }

    /// Notify the kernel that the attributes of `inode` have changed without a request.
    pub(crate) fn attributes_changed(&self, inode: &Inode) {
        if let Some(kernel) = self.kernel() {
            kernel.attributes_changed(inode.ino);
        }
    }

    /// Something was moved from or to these paths, or a directory was removed there, even if nothing is reported.
    pub(crate) fn moved<'a>(&self, _names: &Namespace<'_>, paths: impl IntoIterator<Item = &'a BucketPath>) {
        if let Some(behind) = self.behind.get() {
            paths.into_iter().for_each(|path| (behind.moved)(path));
        }
    }

    /// Refuse a new content after the last sync has begun.
    pub(crate) fn expect_not_closing(&self) -> FsResult<()> {
        if self.is_closing.load(Ordering::Acquire) {
            Err(FsError::os("the bucket is closed", Errno::ROFS))
        } else {
            Ok(())
        }
    }

    /// Take the namespace lock.
    pub(crate) fn lock_names(&self) -> Namespace<'_> {
        Namespace(self.namespace.lock())
    }

    pub(crate) fn try_lock_names(&self, timeout: Duration) -> Option<Namespace<'_>> {
        self.namespace.try_lock_for(timeout).map(Namespace)
    }

    /// Hold this while creating a file: see [`Recorder::wait_for_files`].
    pub(crate) fn making(&self) -> RwLockReadGuard<'_, ()> {
        self.making.read()
    }

    /// Wait until every new file in the backing is known to be unreported.
    pub(crate) fn wait_for_files(&self) {
        drop(self.making.write());
    }

    /// What was last reported about an inode.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn inode_row(&self, id: Id) -> FsResult<Option<InodeRow>> {
        let Some(bytes) = self.stream.row(&table::inode_key(id))? else {
            return Ok(None);
        };
        Ok(Some(table::decode(&bytes)?))
    }

    /// What was last reported about a name.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn name_row(&self, dir: Id, name: &OsStr) -> FsResult<Option<NameRow>> {
        let bytes = self.stream.row(&table::name_key(dir, name))?;
        Ok(bytes.map(|bytes| table::decode(&bytes)).transpose()?)
    }

    /// The current path of a directory.
    ///
    /// # Errors
    /// `ESTALE` if it was moved or removed behind the mount.
    pub(crate) fn dir_path(&self, dir: &Arc<Inode>) -> FsResult<BucketPath> {
        let mut names: Vec<Name> = Vec::new();
        let mut at = dir.clone();
        while at.ino != Ino::ROOT {
            let name = self.current_name(&at)?;
            at = name.parent.clone();
            names.push(name);
        }
        let joined = names.iter().rev().map(|name| name.name.as_bytes()).collect::<Vec<_>>().join(&b'/');
        Ok(BucketPath::new(joined)?)
    }

    /// The current path of `name` in `dir`.
    ///
    /// # Errors
    /// As [`Recorder::dir_path`], and for a path too long to be recorded.
    pub(crate) fn path(&self, dir: &Arc<Inode>, name: &OsStr) -> FsResult<BucketPath> {
        Ok(self.dir_path(dir)?.join(name)?)
    }

    /// As [`Recorder::path`]; `None` if the path is too long to be recorded.
    ///
    /// # Errors
    /// As [`Recorder::dir_path`].
    pub(crate) fn recorded_path(&self, dir: &Arc<Inode>, name: &OsStr) -> FsResult<Option<BucketPath>> {
        match self.dir_path(dir) {
            Err(FsError::Path(PathError::PathTooLong)) => Ok(None),
            dir => Ok(if_short(dir?.join(name))?),
        }
    }

    /// Start the pass that hashes the next version of a file. It also keeps the content, unless the file is excluded or too large.
    pub(crate) fn hashing_version(
        &self,
        inode: &Inode,
        file: &File,
        size: u64,
        kept_as: KeptAs,
    ) -> FsResult<Hashing<Aside>> {
        // The beginning of a file that cannot fit would only take the room of others.
        let is_hopeless =
            kept_as == KeptAs::RepairCopy && self.shelf.get().is_some_and(|it| it.packs.is_too_large_to_copy(size));
        if is_hopeless || self.is_excluded(inode) {
            return self.outboards.hashing_unkept(file, size);
        }
        self.outboards.hashing_for(file, size, kept_as)
    }

    /// Store rows that belong to no change. The intents end when the ledger has these rows and all changes before them. Otherwise
    /// a later foreign change could be attributed to the intents.
    pub(crate) fn note(&self, rows: Vec<Row>, intents: Vec<u64>) {
        if intents.is_empty() {
            return self.stream.note(rows);
        }
        let all = self.intents.clone();
        self.stream.note_then(rows, move |before| all.end_after(before, intents));
    }

    /// End the intents of changes that are already in a sealed block, because a block may have been sealed without a call of
    /// `retire`.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn end_sealed(&self) -> FsResult<()> {
        let _same_sink = self.numbering.lock();
        let delivered = self.stream.delivered();
        let mut waits = false;
        self.stream.sink().unsealed(&mut |_| waits = true)?;
        if !waits {
            self.intents.retire(delivered);
        }
        Ok(())
    }

    /// Report `op` under the namespace lock. The intents end when it is sealed.
    pub(crate) fn emit(&self, names: &Namespace<'_>, cause: Cause, op: Op, rows: Vec<Row>, intents: Vec<u64>) -> u64 {
        self.emit_all(names, cause, vec![op], rows, intents)
    }

    /// Report `ops` together: the ledger gets all of them or none.
    pub(crate) fn emit_all(
        &self,
        names: &Namespace<'_>,
        cause: Cause,
        ops: Vec<Op>,
        rows: Vec<Row>,
        intents: Vec<u64>,
    ) -> u64 {
        self.emit_by(names, self.acting(cause), cause, ops, rows, intents)
    }

    /// As [`Recorder::emit_all`], if others have made the changes than those for whom this thread acts.
    pub(crate) fn emit_by(
        &self,
        names: &Namespace<'_>,
        by: Actors,
        cause: Cause,
        ops: Vec<Op>,
        rows: Vec<Row>,
        intents: Vec<u64>,
    ) -> u64 {
        let number = self.emit_pending(names, by, cause, ops, rows, None);
        self.intents.end_after(number, intents);
        number
    }

    /// As [`Recorder::emit_by`], for puts that may still wait for their hashes.
    pub(crate) fn emit_pending(
        &self,
        _names: &Namespace<'_>,
        by: Actors,
        cause: Cause,
        ops: Vec<Op>,
        rows: Vec<Row>,
        pending: Option<Pending>,
    ) -> u64 {
        self.note_change(cause);
        if let Some(behind) = self.behind.get() {
            (behind.reported)(&ops);
        }
        self.stream.emit(self.marking_excluded(by, cause, &ops), cause, ops, rows, pending)
    }
}

/// A name in the form that intents and rows use.
pub(crate) fn at_of(name: &Name) -> At {
    (name.parent.id.0, name.name.as_bytes().to_vec())
}
