//! The operations that each kind of bucket provides for the kernel.
//!
//! The names are those of the FUSE operations; docs/SEMANTICS.md describes their behaviour.
//!
//! No method has a default body. A kind that forgets one does not compile, instead of reporting success without doing anything.

use crate::error::FsResult;
use crate::stat::Stat;
use rustix::fs::{FallocateFlags, RenameFlags, XattrFlags};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::ops::ControlFlow;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::LazyLock;
use std::time::Duration;

/// An inode number as the kernel knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Ino(pub u64);

impl Ino {
    /// The root directory of a mount.
    pub const ROOT: Self = Self(1);
}

/// An open file or directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Fh(pub u64);

/// The calling process.
#[derive(Debug, Clone, Copy)]
pub struct Caller {
    /// User id, which new files get.
    pub uid: u32,
    /// Group id, which new files get.
    pub gid: u32,
    /// Process id, for the intent; 0 for the node itself.
    pub pid: u32,
}

/// The node, acting for itself or for a client of its services. What it creates belongs to the user who runs it.
pub(crate) const NODE: Caller = Caller { uid: 0, gid: 0, pid: 0 };

impl Caller {
    /// The user and group of the files that this caller creates.
    pub(crate) fn owner(self) -> (u32, u32) {
        static OWN_IDS: LazyLock<(u32, u32)> =
            LazyLock::new(|| (rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw()));
        let is_node = (self.uid, self.gid, self.pid) == (NODE.uid, NODE.gid, NODE.pid);
        if is_node { *OWN_IDS } else { (self.uid, self.gid) }
    }
}

/// Attributes of an inode.
#[derive(Debug, Clone, Copy)]
pub struct Attr {
    /// The inode.
    pub ino: Ino,
    /// The attributes in the backing.
    pub stat: Stat,
    /// Distinguishes files that had the same inode number one after the other.
    pub generation: u64,
    /// How long the kernel may cache them.
    pub caching: AttrCaching,
}

/// How long the kernel may cache attributes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AttrCaching {
    /// As long as `CachePolicy::ttl` says.
    Normal,
    /// A second at most, because the file was written and is not recorded yet.
    Brief,
    /// Not at all, because a program may be changing the file through a mapping, and no request reports that.
    Off,
}

/// A directory entry.
#[derive(Debug, Clone, Copy)]
pub struct Dirent<'a> {
    /// Inode number, for `d_ino`.
    pub ino: u64,
    /// Position from which a later `readdir` continues after this entry.
    pub next: u64,
    /// File type as in `d_type`; `None` if unknown.
    pub kind: Option<crate::stat::Kind>,
    /// Name.
    pub name: &'a OsStr,
}

/// An opened file.
#[derive(Debug)]
pub struct Opened {
    /// Its handle.
    pub fh: Fh,
    /// The backing file, if the kernel may read and write it without asking (passthrough).
    pub backing: Option<Backing>,
    /// The content is what it was when the kernel last had the file open, so what it has cached is still right.
    pub is_unchanged: bool,
}

/// A backing file for the kernel.
#[derive(Debug)]
pub struct Backing {
    /// `O_PATH` descriptor.
    pub fd: Arc<OwnedFd>,
    /// As [`Attr::generation`].
    pub generation: u64,
}

/// What `close(2)` and `fsync(2)` wait for (docs/SEMANTICS.md).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Durability {
    /// `close`: the intent. `fsync`: data and intent on the disk.
    #[default]
    Relaxed,
    /// `close` waits for the transaction.
    Close,
    /// `fsync` waits for it too.
    Strict,
}

/// What the kernel may cache.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CachePolicy {
    /// How long it may cache attributes and names.
    pub ttl: Duration,
    /// No other program changes the backing, so the kernel may also cache listings, and the fact that a name does not exist.
    pub exclusive: bool,
    /// A `close` changes nothing, so the kernel need not report it.
    pub close_is_silent: bool,
    /// Contents never change, so the kernel may keep them from one open to the next.
    pub immutable: bool,
}

impl CachePolicy {
    /// For a file system in which nothing changes.
    pub(crate) const IMMUTABLE: Self =
        Self { ttl: Duration::from_secs(24 * 60 * 60), exclusive: true, close_is_silent: true, immutable: true };
    /// For a read-only file system that must be asked each time.
    pub(crate) const NONE: Self =
        Self { ttl: Duration::ZERO, exclusive: false, close_is_silent: true, immutable: false };
}

/// The kernel's side of a mount. Its caches must be invalidated after each change that does not come through the mount.
pub(crate) trait Kernel: std::fmt::Debug + Send + Sync {
    /// `name` in `dir` was created, replaced or removed.
    fn name_changed(&self, dir: Ino, name: &OsStr);
    /// The attributes of `ino` have changed.
    fn attributes_changed(&self, ino: Ino);
    /// The content of `ino` has changed, even if its attributes do not show that. The next `open` must read it again.
    fn content_changed(&self, ino: Ino) {
        self.attributes_changed(ino);
    }
    /// Whether requests are waiting. One of them may be a `close` from which a program has already returned.
    fn is_busy(&self) -> bool;
}

/// New attributes. `None` leaves an attribute unchanged.
#[derive(Debug, Clone, Copy, Default)]
pub struct SetAttr {
    /// Permission bits.
    pub mode: Option<u32>,
    /// Owner.
    pub uid: Option<u32>,
    /// Group.
    pub gid: Option<u32>,
    /// Size in bytes.
    pub size: Option<u64>,
    /// Last access.
    pub atime: Option<SetTime>,
    /// Last modification.
    pub mtime: Option<SetTime>,
    /// Clear the set-user-id and set-group-id bits, because a caller without the privilege to keep them changes the file.
    pub drop_set_id: bool,
}

impl SetAttr {
    /// Whether nothing is set.
    pub fn is_empty(&self) -> bool {
        let ids = self.mode.is_none() && self.uid.is_none() && self.gid.is_none();
        ids && self.size.is_none() && self.atime.is_none() && self.mtime.is_none()
    }
}

/// A time to set.
#[derive(Debug, Clone, Copy)]
pub enum SetTime {
    /// The moment of the call.
    Now,
    /// Nanoseconds since 1970.
    At(i64),
}

/// Space of the backing, as `statvfs` reports it.
pub type StatFs = rustix::fs::StatVfs;

/// Both ends of a `copy_file_range`.
#[derive(Debug, Clone, Copy)]
pub struct CopyRange {
    /// Source and offset in bytes.
    pub from: (Fh, u64),
    /// Destination and offset in bytes.
    pub to: (Fh, u64),
    /// Largest number of bytes to copy.
    pub len: u64,
}

/// Operations of every kind of bucket.
pub trait ReadFs: Send + Sync {
    /// Find `name`. The kernel holds one more lookup of the result.
    fn lookup(&self, parent: Ino, name: &OsStr) -> FsResult<Attr>;
    /// Find the file `ino`, or with `parent` its directory, even if the kernel has forgotten the number or knows it from an
    /// earlier mount. The kernel holds one more lookup of the result.
    fn known(&self, ino: Ino, parent: bool) -> FsResult<Attr>;
    /// The kernel releases `lookups` lookups.
    fn forget(&self, ino: Ino, lookups: u64);
    /// Attributes.
    fn getattr(&self, ino: Ino) -> FsResult<Attr>;
    /// Target of a symbolic link.
    fn readlink(&self, ino: Ino) -> FsResult<Vec<u8>>;
    /// Open with the caller's `O_*` flags. Writing is possible if the kind of bucket allows it.
    fn open(&self, ino: Ino, flags: i32, who: Caller) -> FsResult<Opened>;
    /// Read at `offset`. Returns fewer bytes than requested only at the end of the file.
    fn read(&self, fh: Fh, offset: u64, buf: &mut [u8]) -> FsResult<usize>;
    /// A program closes one descriptor. An error reaches the program.
    fn flush(&self, fh: Fh) -> FsResult<()>;
    /// The last descriptor was closed. The program does not wait for this.
    fn release(&self, fh: Fh);
    /// Find the next data or hole.
    fn lseek(&self, fh: Fh, offset: i64, whence: i32) -> FsResult<i64>;
    /// Open a directory.
    fn opendir(&self, ino: Ino) -> FsResult<Fh>;
    /// Visit entries from position `from` on until `visit` breaks.
    fn readdir(&self, fh: Fh, from: u64, visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>) -> FsResult<()>;
    /// Close a directory.
    fn releasedir(&self, fh: Fh);
    /// Free and used space.
    fn statfs(&self, ino: Ino) -> FsResult<StatFs>;
    /// Value of an extended attribute.
    fn getxattr(&self, ino: Ino, name: &OsStr) -> FsResult<Vec<u8>>;
    /// Names of the extended attributes, each followed by a NUL byte.
    fn listxattr(&self, ino: Ino) -> FsResult<Vec<u8>>;
    /// Refuse a process that the kernel has let pass. `wanted` is 4 to read, and 1 to search. Only the requests that the kernel
    /// has not cached are checked.
    fn admit(&self, _ino: Ino, _who: Caller, _wanted: u32) -> FsResult<()> {
        Ok(())
    }
}

/// Operations that a writable bucket adds.
pub trait Vfs: ReadFs {
    /// Create and open a file. Opens an existing one unless `O_EXCL` is set.
    fn create(&self, parent: Ino, name: &OsStr, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)>;
    /// Create and open a file without a name, on the file system of the directory `parent`. `link` may name it later.
    fn tmpfile(&self, parent: Ino, mode: u32, flags: i32, who: Caller) -> FsResult<(Attr, Opened)>;
    /// Create a regular or special file.
    fn mknod(&self, parent: Ino, name: &OsStr, mode: u32, rdev: u64, who: Caller) -> FsResult<Attr>;
    /// Create a directory.
    fn mkdir(&self, parent: Ino, name: &OsStr, mode: u32, who: Caller) -> FsResult<Attr>;
    /// Create a symbolic link.
    fn symlink(&self, parent: Ino, name: &OsStr, target: &[u8], who: Caller) -> FsResult<Attr>;
    /// Give an inode another name.
    fn link(&self, ino: Ino, parent: Ino, name: &OsStr, who: Caller) -> FsResult<Attr>;
    /// Remove a name, unless it is that of a directory.
    fn unlink(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()>;
    /// Remove an empty directory.
    fn rmdir(&self, parent: Ino, name: &OsStr, who: Caller) -> FsResult<()>;
    /// Rename, and replace what has the new name.
    fn rename(&self, from: (Ino, &OsStr), to: (Ino, &OsStr), flags: RenameFlags, who: Caller) -> FsResult<()>;
    /// Set attributes.
    fn setattr(&self, ino: Ino, fh: Option<Fh>, set: SetAttr, who: Caller) -> FsResult<Attr>;
    /// Write at `offset`. `drop_set_id` clears the set-user-id and set-group-id bits first. The kernel requests this for writers
    /// without the privilege to keep them.
    fn write(&self, fh: Fh, offset: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize>;
    /// Write at the end of the file. `expected` is the end that the kernel has cached; another program may have appended to the
    /// backing since.
    fn append(&self, fh: Fh, expected: u64, data: &[u8], drop_set_id: bool) -> FsResult<usize>;
    /// Bring the content to the disk. The durability of the mount decides what else this waits for.
    fn fsync(&self, fh: Fh, data_only: bool) -> FsResult<()>;
    /// Bring the names in a directory to the disk.
    fn fsyncdir(&self, fh: Fh) -> FsResult<()>;
    /// Reserve space, punch holes, write zeros or remove a range.
    fn fallocate(&self, fh: Fh, mode: FallocateFlags, offset: u64, len: u64) -> FsResult<()>;
    /// Copy within the backing.
    fn copy_file_range(&self, range: CopyRange) -> FsResult<usize>;
    /// Set an extended attribute.
    fn setxattr(&self, ino: Ino, name: &OsStr, value: &[u8], flags: XattrFlags) -> FsResult<()>;
    /// Remove an extended attribute.
    fn removexattr(&self, ino: Ino, name: &OsStr) -> FsResult<()>;
}

/// Finish [`Vfs::create`] in a layer above another file system. `made` is what that answered to a request for a new file. One that is
/// there is opened as every file of the layer is.
///
/// # Errors
/// That of `made`, unless the file may exist; those of opening it.
pub(crate) fn open_existing(
    fs: &impl Vfs,
    (parent, name): (Ino, &OsStr),
    flags: i32,
    who: Caller,
    made: FsResult<(Attr, Opened)>,
) -> FsResult<(Attr, Opened)> {
    match made {
        Err(error) if error.errno() == Errno::EXIST && flags & libc::O_EXCL == 0 => {
            let attr = fs.lookup(parent, name)?;
            let opened = fs.open(attr.ino, flags & !libc::O_CREAT, who);
            let opened = opened.inspect_err(|_| fs.forget(attr.ino, 1))?;
            Ok((fs.getattr(attr.ino)?, opened))
        }
        made => made,
    }
}
