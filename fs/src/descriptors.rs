//! Raises the limit of open files, and keeps some descriptors in reserve.
//!
//! A program that opens as many files as it can must not keep others from listing, reading and removing files. The reserve is for
//! those.

use crate::busy;
use crate::error::{FsError, FsResult};
use crate::owner_access::granted;
use crate::procfs::through_procfs;
use parking_lot::Mutex;
use rustix::fs::{CWD, Mode, OFlags};
use rustix::io::Errno;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::fs::File;
use std::os::fd::{AsFd, OwnedFd};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// Number of descriptors in reserve, unless the limit is small.
const RESERVE_MAX: u64 = 64;
/// The reserve is at most the limit divided by this.
const RESERVE_PART: u64 = 16;

/// Descriptors that are open only to be closed when others are needed.
static RESERVE: Mutex<Vec<OwnedFd>> = Mutex::new(Vec::new());
/// Whether the reserve is full.
static IS_WHOLE: AtomicBool = AtomicBool::new(false);

/// Raise the limit of open files to the hard limit. Returns the new limit.
pub(crate) fn raise_limit() -> Option<u64> {
    let limit = getrlimit(Resource::Nofile);
    if limit.current == limit.maximum {
        return limit.current;
    }
    match setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, maximum: limit.maximum }) {
        Ok(()) => limit.maximum,
        Err(errno) => {
            tracing::warn!(%errno, "cannot raise the limit of open files");
            limit.current
        }
    }
}

/// Make the kernel's table of descriptors large enough for `count` of them. Otherwise it doubles while programs create files, and
/// each time they wait for many milliseconds.
pub(crate) fn grow_table(any: impl AsFd, count: usize) {
    if let Err(errno) = rustix::io::fcntl_dupfd_cloexec(any, i32::try_from(count).unwrap_or(i32::MAX)) {
        tracing::debug!(%errno, "the table of descriptors grows when it is needed");
    }
}

/// Fill the reserve. Returns whether it is full. A partial reserve is closed again, because the next open needs the descriptors.
pub(crate) fn fill_reserve() -> bool {
    if IS_WHOLE.load(Ordering::Relaxed) {
        return true;
    }
    let wanted = getrlimit(Resource::Nofile).current.map_or(RESERVE_MAX, |limit| RESERVE_MAX.min(limit / RESERVE_PART));
    let mut reserve = RESERVE.lock();
    while (reserve.len() as u64) < wanted {
        match rustix::fs::open("/dev/null", OFlags::PATH | OFlags::CLOEXEC, Mode::empty()) {
            Ok(fd) => reserve.push(fd),
            Err(_) => {
                busy::note_shortage();
                reserve.clear();
                return false;
            }
        }
    }
    IS_WHOLE.store(true, Ordering::Relaxed);
    true
}

/// Call `open`. If the process cannot open more files, close the reserve and try again.
///
/// # Errors
/// The error of `open`.
pub(crate) fn with_reserve<T>(mut open: impl FnMut() -> FsResult<T>) -> FsResult<T> {
    match open() {
        Err(error) if error.is_exhausted() => {
            busy::note_shortage();
            let mut reserve = RESERVE.lock();
            IS_WHOLE.store(false, Ordering::Relaxed);
            reserve.clear();
            drop(reserve);
            open()
        }
        opened => opened,
    }
}

/// Open the file behind `fd` (which may be `O_PATH`) again with `flags`.
///
/// # Errors
/// The error of the system call.
pub(crate) fn reopen(fd: impl AsFd, flags: OFlags) -> FsResult<File> {
    // This is faster than procfs, but needs the permission to search the directory.
    if flags.contains(OFlags::DIRECTORY)
        && let Ok(dir) = rustix::fs::openat(&fd, ".", flags | OFlags::CLOEXEC, Mode::empty())
    {
        return Ok(dir.into());
    }
    let open =
        |path: &Path| with_reserve(|| Ok(rustix::fs::openat(CWD, path, flags | OFlags::CLOEXEC, Mode::empty())?));
    let open = || through_procfs(&fd, open);
    // Nothing depends on the change time of a directory, which a grant updates.
    let opened = if flags.contains(OFlags::DIRECTORY) { granted(&fd, open) } else { open() };
    Ok(opened?.into())
}

/// Open the directory at `path` for reading, also if its owner has closed it.
///
/// # Errors
/// The error of the system call, with the path.
pub(crate) fn open_dir(path: &Path) -> FsResult<OwnedFd> {
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let open = || -> FsResult<OwnedFd> {
        let dir = rustix::fs::open(path, flags | OFlags::PATH, Mode::empty())?;
        Ok(reopen(dir, flags)?.into())
    };
    open().map_err(|error| FsError::os(path.display().to_string(), error.errno()))
}

/// As [`reopen`], but reading does not change the access time, if the node may do that: it must be root or own the file.
///
/// # Errors
/// The same errors.
pub(crate) fn reopen_noatime(fd: impl AsFd, flags: OFlags) -> FsResult<File> {
    match reopen(&fd, flags | OFlags::NOATIME) {
        Err(error) if error.errno() == Errno::PERM => reopen(fd, flags),
        opened => opened,
    }
}
