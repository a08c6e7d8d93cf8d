//! The inodes in use: those that the kernel has looked up, and those with unfinished changes.

mod by_number;
mod devices;
mod edits;
mod resting;
mod table;
mod view;

pub(crate) use edits::{EditState, Edits, Frozen, Keeping, LARGE_BYTES, Occasion, Pass, Routes, Tracking};
pub(crate) use table::InodeTable;
pub(crate) use view::View;

use crate::descriptors::{reopen, reopen_noatime, with_reserve};
use crate::error::{FsError, FsResult};
use crate::owner_access::while_granted;
use crate::stat::{Id, Kind, Stat};
use crate::sync_errors::SyncErrors;
use crate::vfs::Ino;
use parking_lot::{Condvar, Mutex, MutexGuard};
use rustix::fs::OFlags;
use rustix::io::Errno;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// Number of open descriptors of all inodes of the process.
static OPEN_DESCRIPTORS: AtomicUsize = AtomicUsize::new(0);

/// One inode of the backing.
#[derive(Debug)]
pub(crate) struct Inode {
    /// Its inode number for the kernel.
    pub ino: Ino,
    /// Its identity in the table and in intents.
    pub id: Id,
    /// Device and number in the backing.
    pub backing: (u64, u64),
    /// Birth time, nanoseconds since 1970.
    pub btime_ns: i64,
    /// Its file type.
    pub kind: Kind,
    /// An `O_PATH` descriptor, or one for reading if the file was made here. It is closed when idle, and opened again by a name.
    fd: Mutex<Option<Arc<OwnedFd>>>,
    /// Known names. They are hints: a name is checked against the backing before it is used.
    names: Mutex<Vec<Name>>,
    /// Whether and how the content may be changing.
    pub writing: Mutex<Writing>,
    /// Errors of `fsync`.
    pub sync_errors: SyncErrors,
    /// Signalled when hashing of this inode ends.
    pub hashed: Condvar,
    /// Whether this directory is known to be in the bucket's table, so that a new file in it needs no lookup.
    pub recorded: AtomicBool,
    /// A directory that was made for a file that is being stored, and that is recorded together with the file.
    pub(crate) is_implied: AtomicBool,
    /// Whether its names were excluded when that was last asked.
    pub(crate) was_excluded: AtomicBool,
    /// Whether the file is known to have no capabilities. The kernel asks for them before the first write.
    pub(crate) capabilities: Capabilities,
    /// Set when the file is first written.
    pub(crate) edits: OnceLock<Box<Edits>>,
    pub(crate) routes: Mutex<Routes>,
    /// It has lost its last name through the bucket.
    is_unlinked: AtomicBool,
    /// It lives on as a kept version, so it must not change any more.
    is_given_away: AtomicBool,
}

impl Drop for Inode {
    fn drop(&mut self) {
        if self.fd.get_mut().is_some() {
            OPEN_DESCRIPTORS.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

/// What is known about the capabilities (`capabilities(7)`) of a file.
#[derive(Debug, Default)]
pub(crate) struct Capabilities(AtomicU8);

impl Capabilities {
    const UNKNOWN: u8 = 0;
    const NONE: u8 = 1;
    const SET: u8 = 2;

    /// The file was just made. If a program has already set attributes, this does nothing.
    pub(crate) fn are_none(&self) {
        // The result does not matter.
        let _ = self.0.compare_exchange(Self::UNKNOWN, Self::NONE, Ordering::AcqRel, Ordering::Relaxed);
    }

    /// A program sets an extended attribute.
    pub(crate) fn may_be_set(&self) {
        self.0.store(Self::SET, Ordering::Release);
    }

    /// Whether there are certainly none.
    pub(crate) fn is_bare(&self) -> bool {
        self.0.load(Ordering::Acquire) == Self::NONE
    }
}

/// A directory and a name in it.
#[derive(Debug, Clone)]
pub(crate) struct Name {
    /// The directory.
    pub parent: Arc<Inode>,
    /// The name.
    pub name: OsString,
}

/// How long to wait for a writer that wizefs does not know of. A program that this process starts is such a writer for a moment,
/// because it holds a copy of our descriptors.
pub(crate) const BRIEF_WRITER: Duration = Duration::from_secs(1);

/// Everything about writes to a regular file.
#[derive(Debug, Default)]
pub(crate) struct Writing {
    /// Handles open for writing.
    pub writers: u32,
    /// How many of them were flushed after their last write. The program has closed these, and the kernel will release them soon.
    pub flushed: u32,
    /// Set while content may differ from what was last reported.
    pub dirty: Option<Box<Dirty>>,
    /// Set while a worker hashes. Setting the flag to true stops the worker.
    pub hashing: Option<Arc<AtomicBool>>,
    /// The last lease was refused, because another program has the file open for writing.
    pub refused: bool,
    /// When the first of the latest refusals of a lease came, if none was granted since.
    pub(crate) refused_since: Option<Instant>,
    /// Since the last report, the file was opened in a way that can change attributes without a request: through a mapping, or by
    /// a write that clears set-id bits.
    pub moves_unseen: bool,
    /// How often the content was reported. A sync uses it to see that its request was handled.
    pub reports: u64,
    /// When the last hash ended and how long it took, so that a file that changes all the time is not hashed all the time.
    pub last_hash: Option<(Instant, Duration)>,
}

impl Writing {
    /// Whether it has never been opened for writing through the bucket.
    pub(crate) fn is_untouched(&self) -> bool {
        self.is_at_rest() && self.reports == 0
    }

    /// Whether its state is the same as that of an inode that was just opened.
    fn is_at_rest(&self) -> bool {
        self.writers == 0 && self.dirty.is_none() && self.hashing.is_none() && !self.refused && !self.moves_unseen
    }
}

/// What is known about unreported content.
#[derive(Debug)]
pub(crate) struct Dirty {
    /// Intents that end when this is reported.
    pub intents: Vec<u64>,
    /// Cause of the next put.
    pub cause: crate::change::Cause,
    /// Modification time when this began. If it has changed, something was written.
    pub mtime_before_ns: i64,
    /// A program set the times itself, so they say nothing about writes.
    pub times_set: bool,
    /// When this began, or when the file was last hashed although it was not at rest.
    pub since: Instant,
    /// Whether it was reported as open for writing since then.
    pub reported_open: bool,
    /// The owner accepts the content as their own, so it is reported as an `accept`.
    pub accepted: bool,
    /// The hashes, if the content was hashed while it was received.
    pub received: Option<Received>,
}

/// Content that was hashed while it was received. The hashes are valid while no program writes, and size and change time stay the
/// same.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Received {
    /// Size in bytes.
    pub size: u64,
    /// Change time after the file got its name, in nanoseconds since 1970.
    pub ctime_ns: i64,
    /// Its hashes.
    pub hashes: crate::change::Hashes,
}

impl Inode {
    /// Lock the write state. If the file is being hashed, stop that first.
    pub(crate) fn lock_unhashed(&self) -> MutexGuard<'_, Writing> {
        let mut writing = self.writing.lock();
        while let Some(flag) = &writing.hashing {
            flag.store(true, Ordering::Release);
            self.hashed.wait(&mut writing);
        }
        writing
    }

    fn new(ino: Ino, stat: &Stat, fd: Option<OwnedFd>) -> Self {
        OPEN_DESCRIPTORS.fetch_add(usize::from(fd.is_some()), Ordering::Relaxed);
        Self::with((ino, stat.kind), (stat.dev, stat.ino), stat.btime_ns, (fd, Vec::new()))
    }

    fn with(
        (ino, kind): (Ino, Kind),
        backing: (u64, u64),
        btime_ns: i64,
        (fd, names): (Option<OwnedFd>, Vec<Name>),
    ) -> Self {
        Self {
            ino,
            id: if ino == Ino::ROOT { Id::ROOT } else { Id::of(ino.0, btime_ns) },
            backing,
            btime_ns,
            kind,
            fd: Mutex::new(fd.map(Arc::new)),
            names: Mutex::new(names),
            writing: Mutex::new(Writing::default()),
            sync_errors: SyncErrors::default(),
            hashed: Condvar::new(),
            recorded: AtomicBool::new(false),
            is_implied: AtomicBool::new(false),
            was_excluded: AtomicBool::new(false),
            capabilities: Capabilities::default(),
            edits: OnceLock::new(),
            routes: Mutex::default(),
            is_unlinked: AtomicBool::new(false),
            is_given_away: AtomicBool::new(false),
        }
    }

    pub(crate) fn note_unlinked(&self) {
        self.is_unlinked.store(true, Ordering::Release);
    }

    pub(crate) fn is_unlinked(&self) -> bool {
        self.is_unlinked.load(Ordering::Acquire)
    }

    /// Its only name is outside the bucket now. Its `writing` is locked.
    pub(crate) fn give_away(&self) {
        self.is_given_away.store(true, Ordering::Release);
    }

    /// Refuse to write a removed file that has become a version, or to give it a name. Its `writing` is locked.
    pub(crate) fn expect_not_given_away(&self) -> FsResult<()> {
        match self.is_given_away.load(Ordering::Acquire) {
            true => Err(FsError::os("the file is removed", Errno::STALE)),
            false => Ok(()),
        }
    }

    pub(crate) fn edits(&self) -> &Edits {
        self.edits.get_or_init(Box::default)
    }

    /// How much longer an unknown writer may be a brief one. A worker may have met it just before the caller.
    pub(crate) fn brief_writer_left(&self) -> Duration {
        BRIEF_WRITER.saturating_sub(self.writing.lock().refused_since.map_or(Duration::ZERO, |since| since.elapsed()))
    }

    /// Whether `stat` belongs to this inode, and not to a newer one with the same number.
    pub(crate) fn is(&self, stat: &Stat) -> bool {
        (stat.dev, stat.ino, stat.btime_ns) == (self.backing.0, self.backing.1, self.btime_ns)
    }

    /// The generation number that goes with the inode number. The kernel expects 0 for the root.
    pub(crate) fn generation(&self) -> u64 {
        if self.ino == Ino::ROOT { 0 } else { self.btime_ns.unsigned_abs() }
    }

    /// Its descriptor, which may be `O_PATH`.
    ///
    /// # Errors
    /// `ESTALE` if it is closed and the file is no longer at any known name.
    pub(crate) fn fd(&self) -> FsResult<Arc<OwnedFd>> {
        if let Some(fd) = &*self.fd.lock() {
            return Ok(fd.clone());
        }
        table::make_room();
        let fd = self.open_by_name()?;
        Ok(self.keep(fd))
    }

    /// The backing file, open for reading. This is for unreported content: see [`Inode::open_granted`].
    ///
    /// # Errors
    /// As [`Inode::open`].
    pub(crate) fn reader(&self) -> FsResult<File> {
        let held = self.fd.lock().clone();
        match held {
            // Opening the file through procfs costs ten times as much as duplicating its descriptor.
            Some(fd) if !rustix::fs::fcntl_getfl(&*fd)?.contains(OFlags::PATH) => {
                with_reserve(|| Ok(fd.try_clone()?.into()))
            }
            _ => self.open_granted(OFlags::RDONLY | OFlags::NONBLOCK),
        }
    }

    /// Whether its descriptor is open.
    pub(crate) fn is_open(&self) -> bool {
        self.fd.lock().is_some()
    }

    /// Open the backing file with `flags`.
    ///
    /// # Errors
    /// The error of the system call, or `ESTALE` as for [`Inode::fd`].
    pub(crate) fn open(&self, flags: OFlags) -> FsResult<File> {
        let held = self.fd.lock().clone();
        let fd = match held {
            Some(fd) => fd,
            None => Arc::new(self.open_by_name()?),
        };
        if flags.intersects(OFlags::WRONLY | OFlags::RDWR) { reopen(fd, flags) } else { reopen_noatime(fd, flags) }
    }

    /// As [`Inode::open`], whatever the permission bits say. This may update the change time. So a file whose content is reported
    /// is opened by [`Recorder::open_granted`](crate::recorder::Recorder::open_granted).
    ///
    /// # Errors
    /// The same errors.
    pub(crate) fn open_granted(&self, flags: OFlags) -> FsResult<File> {
        match self.open(flags) {
            Err(error) if error.errno() == Errno::ACCESS => while_granted(self.fd()?, || self.open(flags)),
            opened => opened,
        }
    }

    fn open_by_name(&self) -> FsResult<OwnedFd> {
        for name in self.names() {
            let parent = name.parent.fd()?;
            match with_reserve(|| table::open_path(&parent, &name.name)) {
                Ok(fd) => {
                    let stat = Stat::of_fd(&fd)?;
                    if self.is(&stat) {
                        return Ok(fd);
                    }
                }
                Err(error) if matches!(error.errno(), Errno::NOENT | Errno::LOOP) => {}
                Err(error) => return Err(error),
            }
        }
        Err(FsError::os("file changed behind the mount", Errno::STALE))
    }

    /// Keep `fd`, unless a descriptor is open already. Returns the one that is kept.
    fn keep(&self, fd: OwnedFd) -> Arc<OwnedFd> {
        let mut held = self.fd.lock();
        if held.is_none() {
            OPEN_DESCRIPTORS.fetch_add(1, Ordering::Relaxed);
        }
        held.get_or_insert_with(|| Arc::new(fd)).clone()
    }

    /// The current attributes.
    ///
    /// # Errors
    /// The error of the system call.
    pub(crate) fn stat(&self) -> FsResult<Stat> {
        let stat = Stat::of_fd(self.fd()?)?;
        Ok(if self.is_given_away.load(Ordering::Acquire) { Stat { nlink: 0, ..stat } } else { stat })
    }

    /// The current attributes, or `None` if the file has no name left. FUSE and network file systems forget a removed file, even
    /// if it is still open with `O_PATH`.
    ///
    /// # Errors
    /// Any other error of the system call.
    pub(crate) fn stat_named(&self) -> FsResult<Option<Stat>> {
        match self.stat() {
            Err(error) if matches!(error.errno(), Errno::NOENT | Errno::STALE) => self.stat_by_name(),
            stat => Ok(Some(stat?).filter(|stat| stat.nlink > 0)),
        }
    }

    /// As [`Inode::stat_named`], through one of the remaining names. Some file systems treat each name as a separate file.
    fn stat_by_name(&self) -> FsResult<Option<Stat>> {
        let fd = match self.open_by_name() {
            Err(error) if error.errno() == Errno::STALE => return Ok(None),
            fd => fd?,
        };
        let stat = Stat::of_fd(&fd)?;
        match &mut *self.fd.lock() {
            Some(held) => *held = Arc::new(fd),
            None => drop(fd),
        }
        Ok(Some(stat))
    }

    /// Whether `stat`, which has the number of this inode, belongs to it. If the file system has no birth times, a number may be
    /// used again while the old inode is still in use here.
    fn is_still(&self, stat: &Stat) -> bool {
        let removed =
            || stat.btime_ns == 0 && stat.nlink > 0 && self.is_open() && matches!(self.stat_named(), Ok(None));
        self.btime_ns == stat.btime_ns && !removed()
    }

    /// The known names.
    pub(crate) fn names(&self) -> Vec<Name> {
        self.names.lock().clone()
    }

    pub(crate) fn name_count(&self) -> usize {
        self.names.lock().len()
    }

    /// Remember a name.
    pub(crate) fn add_name(&self, parent: &Arc<Inode>, name: &OsStr) {
        let mut names = self.names.lock();
        if !names.iter().any(|known| known.is(parent.ino, name)) {
            // A directory has only one name, so an older one is out of date.
            if self.kind == Kind::Directory {
                names.clear();
            }
            names.push(Name { parent: parent.clone(), name: name.to_owned() });
        }
    }

    /// Whether this name is known.
    fn has_name(&self, parent: Ino, name: &OsStr) -> bool {
        self.names.lock().iter().any(|known| known.is(parent, name))
    }

    /// Whether the directory `other` of the same tree is this one, or is now below it.
    fn is_or_holds(&self, other: &Arc<Self>) -> FsResult<bool> {
        let mut at = other.clone();
        while at.ino != self.ino {
            let Some(name) = at.names().into_iter().next() else { break };
            if !name.holds(&at)? {
                break;
            }
            at = name.parent;
        }
        Ok(at.ino == self.ino || self.ino == Ino::ROOT)
    }

    /// Forget a name.
    pub(crate) fn drop_name(&self, parent: Ino, name: &OsStr) {
        self.names.lock().retain(|known| !known.is(parent, name));
    }

    fn is_idle(&self) -> bool {
        self.writing.try_lock().is_some_and(|writing| writing.dirty.is_none()) && self.can_be_opened_again()
    }

    /// Whether no program writes it, and it has a name. This waits for no lock, because the caller or a hanging disk may hold it.
    fn can_be_opened_again(&self) -> bool {
        self.writing.try_lock().is_some_and(|writing| writing.writers == 0) && !self.names.lock().is_empty()
    }

    fn close_if_unused(&self) {
        let mut fd = self.fd.lock();
        if fd.as_ref().is_some_and(|held| Arc::strong_count(held) == 1) {
            *fd = None;
            OPEN_DESCRIPTORS.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

impl Name {
    fn is(&self, parent: Ino, name: &OsStr) -> bool {
        self.parent.ino == parent && self.name == name
    }

    /// Whether the backing has `inode` under this name now.
    ///
    /// # Errors
    /// The error of the system call.
    pub(crate) fn holds(&self, inode: &Inode) -> FsResult<bool> {
        let found = Stat::of_name_opt(self.parent.fd()?, &self.name)?;
        Ok(found.is_some_and(|stat| inode.is(&stat)))
    }
}
