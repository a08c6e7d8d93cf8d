//! What `statx` reports about a file of the backing.

use crate::error::FsResult;
use crate::owner_access::{granted, outside_grants};
use parking_lot::RwLock;
use rustix::fs::{AtFlags, Statx, StatxAttributes, StatxFlags, StatxTimestamp};
use std::ffi::OsStr;
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;

pub use wizefs_zip::kind::Kind;

/// Prefix of the extended attributes that wizefs itself keeps in a backing. Programs in a mount do not see them.
pub(crate) const OWN_XATTRS: &str = "user.wizefs.";

/// Identifies an inode by its number and birth time, because a number can be used again for another inode.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Id(pub u64);

impl Id {
    /// The root directory of a bucket, independent of its inode.
    pub(crate) const ROOT: Self = Self(1);

    /// The id of the inode `number` with the birth time `btime_ns`, in nanoseconds since 1970.
    pub fn of(number: u64, btime_ns: i64) -> Self {
        let mut bytes = [0; 16];
        bytes[..8].copy_from_slice(&number.to_le_bytes());
        bytes[8..].copy_from_slice(&btime_ns.to_le_bytes());
        let hash = blake3::hash(&bytes);
        let mut id = [0; 8];
        id.copy_from_slice(&hash.as_bytes()[..8]);
        // 0 stands for none, and 1 for the root.
        Self(u64::from_le_bytes(id).max(2))
    }
}

/// What `chattr(1)` forbids for a file, even to root.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fixed {
    /// Nothing.
    No,
    /// Overwriting and truncating. Only appending is possible.
    AppendOnly,
    /// Every change.
    Immutable,
}

impl Fixed {
    /// Whether it may be opened with these `O_*` flags.
    pub(crate) fn allows(self, flags: i32) -> bool {
        let writes = flags & libc::O_ACCMODE != libc::O_RDONLY;
        match self {
            Self::No => true,
            Self::AppendOnly => flags & libc::O_TRUNC == 0 && (!writes || flags & libc::O_APPEND != 0),
            Self::Immutable => flags & libc::O_TRUNC == 0 && !writes,
        }
    }
}

/// Attributes of a file. Times are nanoseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stat {
    /// Device of the backing file system.
    pub dev: u64,
    /// Inode number there.
    pub ino: u64,
    /// File type.
    pub kind: Kind,
    /// Permission bits, `0o7777`.
    pub mode: u32,
    /// Number of names.
    pub nlink: u32,
    /// Owner.
    pub uid: u32,
    /// Group.
    pub gid: u32,
    /// Device number of a device file.
    pub rdev: u64,
    /// Size in bytes.
    pub size: u64,
    /// Blocks of 512 bytes.
    pub blocks: u64,
    /// Preferred block size for I/O, in bytes.
    pub blksize: u32,
    /// Last access.
    pub atime_ns: i64,
    /// Last modification.
    pub mtime_ns: i64,
    /// Last change of content or attributes, by which changes are detected.
    pub ctime_ns: i64,
    /// Birth time, or 0 if the backing has none. Distinguishes inodes that get the same number.
    pub btime_ns: i64,
    /// What `chattr(1)` forbids.
    pub fixed: Fixed,
}

const MASK: StatxFlags = StatxFlags::BASIC_STATS.union(StatxFlags::BTIME);

/// As `lstat(2)`: does not follow a symbolic link and does not trigger an automount.
const NAMED: AtFlags = AtFlags::SYMLINK_NOFOLLOW.union(AtFlags::NO_AUTOMOUNT);

impl Stat {
    /// Attributes of the open file `fd`, which may be `O_PATH`.
    ///
    /// # Errors
    /// The error of the system call.
    pub fn of_fd(fd: impl AsFd) -> FsResult<Self> {
        Ok(outside_grants(|| rustix::fs::statx(&fd, "", AtFlags::EMPTY_PATH | AtFlags::SYMLINK_NOFOLLOW, MASK))?.into())
    }

    /// Attributes of `name` in the directory `dir`, without following a symbolic link.
    ///
    /// # Errors
    /// The error of the system call.
    pub(crate) fn of_name(dir: impl AsFd, name: &OsStr) -> FsResult<Self> {
        let stat = || Ok(outside_grants(|| rustix::fs::statx(&dir, name, NAMED, MASK))?.into());
        // A path is not in `dir`, but somewhere outside the backing.
        if name.as_bytes().contains(&b'/') { stat() } else { granted(&dir, stat) }
    }

    /// As [`Stat::of_name`]; `None` if the name does not exist.
    ///
    /// # Errors
    /// Errors other than "no such file".
    pub(crate) fn of_name_opt(dir: impl AsFd, name: &OsStr) -> FsResult<Option<Self>> {
        match Self::of_name(dir, name) {
            Err(error) if error.errno() == rustix::io::Errno::NOENT => Ok(None),
            stat => stat.map(Some),
        }
    }

    /// Whether size and times show no write since `other`.
    pub(crate) fn same_times(&self, other: &Self) -> bool {
        (self.size, self.ctime_ns, self.mtime_ns) == (other.size, other.ctime_ns, other.mtime_ns)
    }

    /// Whether a change from now on would get a later time. The clock for change times moves in steps of up to 10 ms.
    pub(crate) fn shows_changes(&self) -> bool {
        const STEP_NS: i64 = 20_000_000;
        change_clock_ns() >= self.ctime_ns.saturating_add(STEP_NS)
    }

    /// Number of bytes in holes, which take no space on the disk and are read as zeros.
    pub(crate) fn holes(&self) -> u64 {
        self.size.saturating_sub(self.blocks.saturating_mul(512))
    }

    /// Whether this is the same file as `other`, perhaps at another time or under another name.
    pub(crate) fn same_file(&self, other: &Self) -> bool {
        (self.dev, self.ino, self.btime_ns) == (other.dev, other.ino, other.btime_ns)
    }
}

/// The clock of change times, which is up to one step behind the exact one.
pub(crate) fn change_clock_ns() -> i64 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::RealtimeCoarse);
    now.tv_sec.saturating_mul(1_000_000_000).saturating_add(now.tv_nsec)
}

/// Devices on which the birth time of a file can change.
static MOVING_BIRTHS: RwLock<Vec<u64>> = RwLock::new(Vec::new());

/// `OVERLAYFS_SUPER_MAGIC` of `linux/magic.h`. A file of a lower layer gets a new birth time at the first write.
const OVERLAY: i64 = 0x794c_7630;

/// Ignore birth times on the device of `of` from now on, if they are not reliable there. An overlay also has devices for its
/// lower layers, if these are on other disks.
///
/// # Errors
/// The error of the system call.
pub(crate) fn know_births(of: impl AsFd) -> FsResult<()> {
    let dev = Stat::of_fd(&of)?.dev;
    // The type of this number differs between machines.
    #[allow(clippy::unnecessary_cast, reason = "i64 here, u32 elsewhere")]
    let overlay = rustix::fs::fstatfs(&of)?.f_type as i64 == OVERLAY;
    let mut moving = MOVING_BIRTHS.write();
    moving.retain(|known| *known != dev);
    if overlay {
        moving.push(dev);
    }
    Ok(())
}

fn nanos(time: StatxTimestamp) -> i64 {
    time.tv_sec.saturating_mul(1_000_000_000).saturating_add(i64::from(time.tv_nsec))
}

impl From<Statx> for Stat {
    fn from(s: Statx) -> Self {
        let dev = rustix::fs::makedev(s.stx_dev_major, s.stx_dev_minor);
        let fixed = match s.stx_attributes {
            it if it.contains(StatxAttributes::IMMUTABLE) => Fixed::Immutable,
            it if it.contains(StatxAttributes::APPEND) => Fixed::AppendOnly,
            _ => Fixed::No,
        };
        Self {
            fixed,
            dev,
            ino: s.stx_ino,
            kind: Kind::from_mode(u32::from(s.stx_mode)),
            mode: u32::from(s.stx_mode) & 0o7777,
            nlink: s.stx_nlink,
            uid: s.stx_uid,
            gid: s.stx_gid,
            rdev: rustix::fs::makedev(s.stx_rdev_major, s.stx_rdev_minor),
            size: s.stx_size,
            blocks: s.stx_blocks,
            blksize: s.stx_blksize,
            atime_ns: nanos(s.stx_atime),
            mtime_ns: nanos(s.stx_mtime),
            ctime_ns: nanos(s.stx_ctime),
            btime_ns: if MOVING_BIRTHS.read().contains(&dev) { 0 } else { nanos(s.stx_btime) },
        }
    }
}
