//! Open files and directories.

use crate::actor::Actors;
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::lease::{reopen, reopen_noatime};
use crate::listing::Listed;
use crate::vfs::{Caller, Fh};
use parking_lot::{Mutex, RwLock};
use rustix::fs::OFlags;
use rustix::io::Errno;
use std::collections::HashMap;
use std::fs::File;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

const NEVER: u64 = u64::MAX;

/// An open regular file.
#[derive(Debug)]
pub(crate) struct FileHandle {
    /// The inode.
    pub inode: Arc<Inode>,
    /// The backing file. It is opened when it is needed, which is rare if the kernel reads and writes it itself.
    pub(crate) file: OnceLock<File>,
    /// The program's `O_*` flags.
    pub flags: i32,
    /// Process id of the program.
    pub pid: u32,
    /// Who has opened it for writing. Later requests may come from the kernel.
    pub(crate) by: Actors,
    pub(crate) caller: Caller,
    /// The round of the file's edits in which it last wrote.
    pub(crate) written_in: AtomicU64,
    /// Whether it was flushed after its last write. Writes that the kernel does itself are not counted.
    pub flushed: AtomicBool,
    /// Shared by the writes that are on their way. A flush waits for them, because it lets the content be recorded.
    pub(crate) writes: RwLock<()>,
    /// Number of [`SyncErrors`](crate::sync_errors::SyncErrors) when it was opened, or when its program last got one.
    sync_errors_seen: AtomicU64,
}

impl FileHandle {
    /// A handle for the program `caller`, which opens `inode` with `flags`. `file` is the backing file, if it is open already.
    pub(crate) fn new(inode: &Arc<Inode>, file: Option<File>, flags: i32, caller: Caller, by: Actors) -> Self {
        let file = file.map_or_else(OnceLock::new, OnceLock::from);
        let sync_errors_seen = AtomicU64::new(inode.sync_errors.0.load(Ordering::Acquire));
        Self {
            inode: inode.clone(),
            file,
            flags,
            pid: caller.pid,
            caller,
            written_in: AtomicU64::new(NEVER),
            by,
            flushed: AtomicBool::new(false),
            writes: RwLock::new(()),
            sync_errors_seen,
        }
    }

    /// `fsync`, or `fdatasync`. An error is returned once on each handle that is open when it occurs.
    ///
    /// # Errors
    /// The error of the disk, even if another handle got it first.
    pub(crate) fn sync(&self, data_only: bool) -> FsResult<()> {
        let file = self.file()?;
        let done = if data_only { rustix::fs::fdatasync(file) } else { rustix::fs::fsync(file) };
        Ok(self.inode.sync_errors.report(&self.sync_errors_seen, done)?)
    }

    /// Whether it was opened for writing.
    pub(crate) fn writable(&self) -> bool {
        self.flags & libc::O_ACCMODE != libc::O_RDONLY
    }

    /// Whether the file was written or truncated through it.
    pub(crate) fn has_written(&self) -> bool {
        self.flags & libc::O_TRUNC != 0 || self.written_in.load(Ordering::Acquire) != NEVER
    }

    /// Whether its `close` matters, because the file may have changed.
    pub(crate) fn changes(&self) -> bool {
        changes(self.flags)
    }

    /// The backing file, opened with the flags of the program.
    ///
    /// # Errors
    /// The error of the system call.
    pub(crate) fn file(&self) -> FsResult<&File> {
        if let Some(file) = self.file.get() {
            return Ok(file);
        }
        let opened = open_backing(&self.inode, self.flags & !libc::O_TRUNC)?;
        Ok(self.file.get_or_init(|| opened))
    }
}

/// Flags of a program's `open` that are passed on to the backing. `O_CREAT` and similar flags are handled by us. `O_DIRECT` would
/// need aligned buffers. `O_APPEND` would also append the pages of a mapping, and is not needed, because the kernel sends the
/// offset of an append.
const PASSED_FLAGS: i32 = libc::O_ACCMODE | libc::O_TRUNC | libc::O_SYNC | libc::O_DSYNC | libc::O_NOATIME;

/// Whether an `open` with these flags can write, create or truncate the file.
pub(crate) fn changes(flags: i32) -> bool {
    flags & libc::O_ACCMODE != libc::O_RDONLY || flags & (libc::O_CREAT | libc::O_TRUNC) != 0
}

/// The `flags` of a program with which the backing is opened.
pub(crate) fn passed(flags: i32) -> OFlags {
    OFlags::from_bits_retain((flags & PASSED_FLAGS) as u32)
}

/// Open the backing file of `inode` as a program did.
///
/// # Errors
/// The error of the system call.
pub(crate) fn open_backing(inode: &Inode, flags: i32) -> FsResult<File> {
    let (appends, flags) = (flags & libc::O_APPEND != 0, passed(flags) | OFlags::NOCTTY);
    match reopen_noatime(inode.fd()?, flags) {
        // A file that can only be appended to (`chattr +a`) cannot be opened in another way.
        Err(error) if appends && error.errno() == Errno::PERM => reopen(inode.fd()?, flags | OFlags::APPEND),
        opened => opened,
    }
}

/// An open directory. It keeps its entries as they were when reading began, so that positions stay valid.
#[derive(Debug)]
pub(crate) struct DirHandle {
    /// The directory.
    pub inode: Arc<Inode>,
    /// Read at the first `readdir` and again after a rewind.
    pub entries: Mutex<Option<Vec<Listed>>>,
}

/// Maps handle numbers to open files or directories.
#[derive(Debug)]
pub struct HandleTable<T> {
    next: AtomicU64,
    open: RwLock<HashMap<u64, Arc<T>>>,
}

impl<T> Default for HandleTable<T> {
    fn default() -> Self {
        Self { next: AtomicU64::new(1), open: RwLock::new(HashMap::new()) }
    }
}

impl<T> HandleTable<T> {
    /// Give `handle` a number.
    pub fn insert(&self, handle: T) -> Fh {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        self.open.write().insert(number, Arc::new(handle));
        Fh(number)
    }

    /// The file or directory with this number.
    ///
    /// # Errors
    /// `EBADF` if the number is not open.
    pub fn get(&self, fh: Fh) -> FsResult<Arc<T>> {
        let open = self.open.read();
        open.get(&fh.0).cloned().ok_or_else(|| FsError::os("unknown handle", Errno::BADF))
    }

    /// Number of handles for which `is_one` is true.
    pub fn count(&self, is_one: impl Fn(&T) -> bool) -> usize {
        self.open.read().values().filter(|handle| is_one(handle)).count()
    }

    /// What `pick` takes from the open handles. They are not cloned, because a release needs the last reference.
    pub(crate) fn filter_map<U>(&self, pick: impl Fn(&T) -> Option<U>) -> Vec<U> {
        self.open.read().values().filter_map(|handle| pick(handle)).collect()
    }

    /// Close a number.
    pub fn remove(&self, fh: Fh) -> Option<Arc<T>> {
        self.open.write().remove(&fh.0)
    }
}
