//! Replaces a file in one step, so that a crash leaves the old content or the new one.

use rustix::fs::{AtFlags, RenameFlags};
use rustix::io::Errno;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::os::fd::BorrowedFd;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// Replace or create a file durably, through `PATH.tmp`. The caller is the only writer of `path`.
///
/// The mode is required, because a node runs without a umask.
pub(crate) fn replace_file(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    Replacement::write(&path.with_added_extension("tmp"), bytes, mode)?.commit(path)
}

/// Give a complete file its name in `folder`. A file of that name is replaced only with `force`.
pub(crate) fn rename(folder: BorrowedFd<'_>, temporary: &Path, name: &Path, force: bool) -> io::Result<()> {
    let flags = if force { RenameFlags::empty() } else { RenameFlags::NOREPLACE };
    Ok(match rustix::fs::renameat_with(folder, temporary, folder, name, flags) {
        // Not every file system has this flag. A hard link does not replace a file either, but not every one has those.
        Err(Errno::INVAL) => match rustix::fs::linkat(folder, temporary, folder, name, AtFlags::empty()) {
            Ok(()) => rustix::fs::unlinkat(folder, temporary, AtFlags::empty()),
            Err(_) => match rustix::fs::statat(folder, name, AtFlags::SYMLINK_NOFOLLOW) {
                Err(Errno::NOENT) => rustix::fs::renameat(folder, temporary, folder, name),
                found => found.and(Err(Errno::EXIST)),
            },
        },
        renamed => renamed,
    }?)
}

/// New content that is on the disk under a temporary name. It is removed unless it is committed.
pub(crate) struct Replacement {
    temporary: PathBuf,
    is_committed: bool,
}

impl Replacement {
    /// Write the content to a new file. A file that a crash left there is removed first, because it may have another mode.
    pub(crate) fn write(temporary: &Path, bytes: &[u8], mode: u32) -> io::Result<Replacement> {
        let create = || File::options().write(true).create_new(true).mode(mode).open(temporary);
        let mut file = match create() {
            Err(e) if e.kind() == ErrorKind::AlreadyExists => fs::remove_file(temporary).and_then(|()| create())?,
            created => created?,
        };
        let replacement = Replacement { temporary: temporary.to_owned(), is_committed: false };
        file.write_all(bytes)?;
        file.sync_all()?;
        Ok(replacement)
    }

    /// Give the content its name, and sync the folder.
    pub(crate) fn commit(mut self, path: &Path) -> io::Result<()> {
        fs::rename(&self.temporary, path)?;
        self.is_committed = true;
        match File::open(path.with_file_name(".")).and_then(|folder| folder.sync_all()) {
            // A user's folder may be write-only, or on a file system that cannot sync folders.
            Err(e) if matches!(e.raw_os_error(), Some(libc::EACCES | libc::EINVAL)) => Ok(()),
            synced => synced,
        }
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        if !self.is_committed
            && let Err(error) = fs::remove_file(&self.temporary)
        {
            tracing::debug!(%error, "cannot remove {}", self.temporary.display());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::{PermissionsExt, symlink};

    #[test]
    fn what_a_crash_left_is_not_written_through() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.key");
        let other = dir.path().join("other");
        fs::write(&other, "other").unwrap();
        symlink(&other, dir.path().join("a.key.tmp")).unwrap();
        replace_file(&path, b"new", 0o600).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"new");
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(fs::read(&other).unwrap(), b"other");
    }

    #[test]
    fn a_failure_leaves_no_temporary_file() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("folder");
        fs::create_dir(&path).unwrap();
        assert_eq!(replace_file(&path, b"new", 0o600).unwrap_err().kind(), ErrorKind::IsADirectory);
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    }
}
