//! A private mount of a folder with `noatime`.
//!
//! With passthrough, the kernel reads backing files itself. Then the mount options of the backing decide whether access times
//! change.

use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use rustix::mount::{OpenTreeFlags, open_tree};
use std::os::fd::{AsRawFd, OwnedFd};

/// The argument of `mount_setattr(2)`.
#[repr(C)]
struct Attributes {
    set: u64,
    clear: u64,
    propagation: u64,
    user_namespace: u64,
}

/// `MOUNT_ATTR_NOATIME` and `MOUNT_ATTR__ATIME` of `linux/mount.h`.
const NOATIME: u64 = 0x10;
const ATIME_BITS: u64 = 0x70;

/// Open the folder `dir` in a private mount with `noatime`, which ends with the last descriptor in it. File systems that are
/// mounted in `dir` later do not appear there.
///
/// # Errors
/// `EPERM` without the privilege to mount; `ENOSYS` before Linux 5.12.
pub(crate) fn open(dir: &OwnedFd) -> Result<OwnedFd, Errno> {
    let flags = OpenTreeFlags::OPEN_TREE_CLONE
        | OpenTreeFlags::OPEN_TREE_CLOEXEC
        | OpenTreeFlags::AT_EMPTY_PATH
        | OpenTreeFlags::AT_RECURSIVE;
    let tree = open_tree(dir, "", flags)?;
    let attributes = Attributes { set: NOATIME, clear: ATIME_BITS, propagation: 0, user_namespace: 0 };
    // SAFETY: the kernel reads the empty path and the attributes, whose size is given, and does not keep them.
    let done = unsafe {
        libc::syscall(
            libc::SYS_mount_setattr,
            tree.as_raw_fd(),
            c"".as_ptr(),
            libc::AT_EMPTY_PATH | libc::AT_RECURSIVE,
            &raw const attributes,
            size_of::<Attributes>(),
        )
    };
    if done != 0 {
        return Err(Errno::from_io_error(&std::io::Error::last_os_error()).unwrap_or(Errno::IO));
    }
    rustix::fs::openat(&tree, ".", OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stat::Stat;
    use rustix::fs::{CWD, Timespec, Timestamps, UTIME_OMIT};
    use std::fs::File;
    use std::io::Read;

    #[test]
    fn reading_does_not_change_access_times() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("f");
        std::fs::write(&path, "content").unwrap();
        let view = match open(&File::open(dir.path()).unwrap().into()) {
            Err(Errno::PERM) => return eprintln!("SKIPPED, only root may mount"),
            view => view.unwrap(),
        };
        let long_ago = Timespec { tv_sec: 1, tv_nsec: 0 };
        let unchanged = Timespec { tv_sec: 0, tv_nsec: UTIME_OMIT };
        let times = Timestamps { last_access: long_ago, last_modification: unchanged };
        rustix::fs::utimensat(CWD, &path, &times, rustix::fs::AtFlags::empty()).unwrap();
        let file = rustix::fs::openat(&view, "f", OFlags::RDONLY, Mode::empty()).unwrap();
        let mut text = String::new();
        File::from(file).read_to_string(&mut text).unwrap();
        assert_eq!((text.as_str(), Stat::of_name(&view, "f".as_ref()).unwrap().atime_ns), ("content", 1_000_000_000));
    }
}
