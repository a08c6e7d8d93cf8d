//! Whether the names of a disk are case-sensitive. If they are not, one file has many names, and the recorded one may be none of
//! them.

use crate::descriptors::open_dir;
use crate::error::{FsError, FsResult};
use crate::stat::Stat;
use rustix::fs::{AtFlags, Mode, OFlags, Timespec, Timestamps, UTIME_OMIT};
use rustix::io::Errno;
use std::os::fd::AsFd;
use std::path::Path;

/// Check that the disk of the folder at `path` is case-sensitive, so that the folder can be adopted.
///
/// # Errors
/// `EOPNOTSUPP` if it is not, or the error of a system call.
pub fn expect_case_sensitive(path: &Path) -> FsResult<()> {
    expect_in(open_dir(path)?)
}

/// As [`expect_case_sensitive`], for an open folder. The folder briefly contains a file of ours, and then gets its modification
/// time back. A folder that cannot be written passes, because it cannot be tested.
///
/// # Errors
/// The same errors.
pub(crate) fn expect_in(dir: impl AsFd) -> FsResult<()> {
    let before = Stat::of_fd(&dir)?;
    let mut random = [0; 8];
    rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
    let name = format!(".wizefs-case-{:016x}", u64::from_le_bytes(random));
    let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
    match rustix::fs::openat(&dir, &*name, flags, Mode::RUSR | Mode::WUSR) {
        Ok(file) => drop(file),
        Err(Errno::ROFS | Errno::ACCESS | Errno::PERM | Errno::NOSPC | Errno::DQUOT) => return Ok(()),
        Err(errno) => return Err(FsError::os("probe of the backing", errno)),
    }
    let other = rustix::fs::statat(&dir, name.to_uppercase(), AtFlags::SYMLINK_NOFOLLOW);
    rustix::fs::unlinkat(&dir, &*name, AtFlags::empty())?;
    let last_access = Timespec { tv_sec: 0, tv_nsec: UTIME_OMIT };
    let last_modification = Timespec {
        tv_sec: before.mtime_ns.div_euclid(1_000_000_000),
        tv_nsec: before.mtime_ns.rem_euclid(1_000_000_000),
    };
    if let Err(errno) = rustix::fs::futimens(&dir, &Timestamps { last_access, last_modification }) {
        tracing::debug!(%errno, "cannot restore the modification time of a folder");
    }
    match other {
        Err(Errno::NOENT) => Ok(()),
        Err(errno) => Err(FsError::os("probe of the backing", errno)),
        Ok(_) => Err(FsError::os("its disk is not case-sensitive", Errno::OPNOTSUPP)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_that_is_probed_is_as_it_was() {
        let dir = tempfile::tempdir().unwrap();
        let modified = || std::fs::metadata(dir.path()).unwrap().modified().unwrap();
        let before = modified();
        expect_case_sensitive(dir.path()).unwrap();
        assert_eq!(modified(), before);
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
    }
}
