//! Converts between the types of fuser and ours.

use crate::actor::Acting;
use crate::error::FsError;
use crate::handle::changes;
use crate::stat::Kind;
use crate::vfs::{Attr, CachePolicy, Caller, SetTime};
use fuser::{Errno, FileAttr, FileType, FopenFlags, INodeNo, Owner, Request, TimeOrNow};
use std::time::{Duration, SystemTime};

/// Empty attributes, for replies that describe no file.
pub(super) const NOTHING: FileAttr = FileAttr {
    ino: INodeNo(0),
    size: 0,
    blocks: 0,
    atime: SystemTime::UNIX_EPOCH,
    mtime: SystemTime::UNIX_EPOCH,
    ctime: SystemTime::UNIX_EPOCH,
    crtime: SystemTime::UNIX_EPOCH,
    kind: FileType::RegularFile,
    perm: 0,
    nlink: 0,
    uid: 0,
    gid: 0,
    rdev: 0,
    blksize: 0,
    flags: 0,
};

pub(super) fn code(error: &FsError) -> Errno {
    Errno::from_i32(error.errno().raw_os_error())
}

/// The calling process. Requests lack the user and group only on idmapped mounts, which are not enabled.
pub(super) fn caller(req: &Request) -> Caller {
    let nobody = u32::MAX;
    Caller { uid: req.uid().unwrap_or(nobody), gid: req.gid().unwrap_or(nobody), pid: req.pid() }
}

/// Let this thread act for the process that has sent a request.
pub(super) fn acting(req: &Request) -> Option<Acting> {
    req.uid().map(|uid| Acting::for_process(uid, req.pid()))
}

/// The calling process of a request that creates a file for this owner.
pub(super) fn maker(req: &Request, owner: Owner) -> Caller {
    Caller { uid: owner.uid, gid: owner.gid, pid: req.pid() }
}

pub(super) fn time(nanos: i64) -> SystemTime {
    let offset = Duration::from_nanos(nanos.unsigned_abs());
    if nanos >= 0 { SystemTime::UNIX_EPOCH + offset } else { SystemTime::UNIX_EPOCH - offset }
}

/// Nanoseconds since 1970. `None` if they do not fit into 64 bits.
fn nanos(time: SystemTime) -> Option<i64> {
    match time.duration_since(SystemTime::UNIX_EPOCH) {
        Ok(after) => i64::try_from(after.as_nanos()).ok(),
        Err(before) => 0_i64.checked_sub_unsigned(u64::try_from(before.duration().as_nanos()).ok()?),
    }
}

pub(super) fn file_type(kind: Kind) -> FileType {
    match kind {
        Kind::File => FileType::RegularFile,
        Kind::Directory => FileType::Directory,
        Kind::Symlink => FileType::Symlink,
        Kind::Fifo => FileType::NamedPipe,
        Kind::Socket => FileType::Socket,
        Kind::CharDevice => FileType::CharDevice,
        Kind::BlockDevice => FileType::BlockDevice,
    }
}

/// The `S_IFMT` bits of a mode.
pub(super) fn type_bits(kind: FileType) -> u32 {
    match kind {
        FileType::RegularFile => libc::S_IFREG,
        FileType::Directory => libc::S_IFDIR,
        FileType::Symlink => libc::S_IFLNK,
        FileType::NamedPipe => libc::S_IFIFO,
        FileType::Socket => libc::S_IFSOCK,
        FileType::CharDevice => libc::S_IFCHR,
        FileType::BlockDevice => libc::S_IFBLK,
    }
}

pub(super) fn file_attr(attr: &Attr) -> FileAttr {
    let stat = &attr.stat;
    FileAttr {
        ino: INodeNo(attr.ino.0),
        size: stat.size,
        blocks: stat.blocks,
        atime: time(stat.atime_ns),
        mtime: time(stat.mtime_ns),
        ctime: time(stat.ctime_ns),
        crtime: time(stat.btime_ns),
        kind: file_type(stat.kind),
        perm: stat.mode as u16,
        nlink: stat.nlink,
        uid: stat.uid,
        gid: stat.gid,
        rdev: stat.rdev as u32,
        blksize: stat.blksize,
        flags: 0,
    }
}

/// The time that a request of the kernel sets, if any.
///
/// # Errors
/// `EINVAL` for a time before 1678 or after 2261, because it would be shown and recorded as a different time.
pub(super) fn set_time(time: Option<TimeOrNow>) -> Result<Option<SetTime>, Errno> {
    Ok(match time {
        None => None,
        Some(TimeOrNow::Now) => Some(SetTime::Now),
        Some(TimeOrNow::SpecificTime(at)) => Some(SetTime::At(nanos(at).ok_or(Errno::EINVAL)?)),
    })
}

/// What the kernel may do with a file opened with these `O_*` flags.
pub(super) fn open_flags(trust: &CachePolicy, flags: i32) -> FopenFlags {
    // The kernel need not report the `close` of a file that was not written, created or truncated.
    let silent = trust.close_is_silent || !changes(flags);
    let kept = if trust.immutable { FopenFlags::FOPEN_KEEP_CACHE } else { FopenFlags::empty() };
    if silent { kept | FopenFlags::FOPEN_NOFLUSH } else { kept }
}

/// As [`open_flags`], for a file that the kernel can read and write itself. The kernel opens the backing file with the flags of
/// the `open`. It does not notice when `fcntl` removes `O_DIRECT` later, as dd(1) does for an incomplete last block. So a handle
/// with `O_DIRECT` sends each read and write to us, and only its mappings use the backing file.
pub(super) fn through_flags(trust: &CachePolicy, flags: i32) -> FopenFlags {
    let asks = flags & libc::O_DIRECT != 0;
    open_flags(trust, flags) | if asks { FopenFlags::FOPEN_DIRECT_IO } else { FopenFlags::empty() }
}

/// What the kernel may do with an opened directory.
pub(super) fn dir_flags(trust: &CachePolicy) -> FopenFlags {
    if trust.exclusive { FopenFlags::FOPEN_CACHE_DIR | FopenFlags::FOPEN_KEEP_CACHE } else { FopenFlags::empty() }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The nanoseconds are added to the second, also before 1970.
    fn check(seconds: i64, nanoseconds: u32, expect: Option<i64>) {
        let apart = Duration::from_secs(seconds.unsigned_abs());
        let second = if seconds < 0 { SystemTime::UNIX_EPOCH - apart } else { SystemTime::UNIX_EPOCH + apart };
        assert_eq!(nanos(second + Duration::from_nanos(nanoseconds.into())), expect, "{seconds} s + {nanoseconds} ns");
    }

    #[test]
    fn times_before_1970_count_on_from_their_second() {
        check(0, 5, Some(5));
        check(7, 999_999_999, Some(7_999_999_999));
        check(-1, 0, Some(-1_000_000_000));
        check(-1, 500_000_000, Some(-500_000_000));
        check(-2, 999_999_999, Some(-1_000_000_001));
    }

    #[test]
    fn times_that_64_bits_do_not_hold_are_none() {
        check(9_223_372_036, 854_775_807, Some(i64::MAX));
        check(9_223_372_036, 854_775_808, None);
        check(-9_223_372_037, 0, None);
        check(1 << 60, 0, None);
    }
}
