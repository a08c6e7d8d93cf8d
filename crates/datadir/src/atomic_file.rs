//! Temporary files. New content gets its name in one step, so that a crash leaves the old content or the new one.

use rustix::fs::{AtFlags, CWD, Mode, OFlags, RenameFlags};
use rustix::io::Errno;
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::os::fd::BorrowedFd;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// Replace or create a file durably, through `PATH.tmp`. The caller is the only writer of `path`.
///
/// The mode is required, because a node runs without a umask.
pub(crate) fn replace_file(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    Replacement::write(&path.with_added_extension("tmp"), bytes, mode)?.commit(path)
}

/// Give a complete file its name in `folder`. A file of that name is replaced only with `force`.
pub fn rename(folder: BorrowedFd<'_>, temporary: &Path, name: &Path, force: bool) -> io::Result<()> {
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

/// A hidden name. It is random, because a killed command may have left a file, and process ids repeat.
pub fn temporary_name(purpose: &str) -> io::Result<String> {
    Ok(format!(".wizefs-{purpose}-{:016x}", u64::from_le_bytes(wizefs_api::random::bytes()?)))
}

fn create_new(path: &Path, mode: u32) -> io::Result<File> {
    File::options().read(true).write(true).create_new(true).mode(mode).open(path)
}

/// An empty file on the disk of `folder`, of which nothing stays after a crash.
pub fn nameless_file(folder: &Path) -> io::Result<File> {
    match rustix::fs::open(folder, OFlags::TMPFILE | OFlags::RDWR | OFlags::CLOEXEC, Mode::RUSR | Mode::WUSR) {
        // Not every file system has this flag.
        Err(Errno::OPNOTSUPP) => {}
        opened => return Ok(opened?.into()),
    }

    let path = folder.join(temporary_name("spool")?);
    let file = create_new(&path, 0o600)?;
    fs::remove_file(path)?;
    Ok(file)
}

/// A new file or folder under a temporary name. It is removed unless it is committed.
pub struct Replacement {
    temporary: PathBuf,
    /// `None` once the content is on the disk.
    unsynced: Option<File>,
    is_committed: bool,
}

impl Replacement {
    fn new(temporary: PathBuf) -> Replacement {
        Replacement { temporary, unsynced: None, is_committed: false }
    }

    /// Write the content to a new file. A file that a crash left there is removed first, because it may have another mode.
    pub fn write(temporary: &Path, bytes: &[u8], mode: u32) -> io::Result<Replacement> {
        let create = || create_new(temporary, mode);
        let mut file = match create() {
            Err(e) if e.kind() == ErrorKind::AlreadyExists => fs::remove_file(temporary).and_then(|()| create())?,
            created => created?,
        };
        let replacement = Replacement::new(temporary.to_owned());
        file.write_all(bytes)?;
        file.sync_all()?;
        Ok(replacement)
    }

    /// The same under a random name, for a path that other processes may write too.
    pub fn write_beside(path: &Path, bytes: &[u8], mode: u32) -> io::Result<Replacement> {
        Replacement::write(&path.with_file_name(temporary_name("new")?), bytes, mode)
    }

    /// An empty file that only its owner can read, and its handle.
    pub fn file_beside(path: &Path, purpose: &str) -> io::Result<(Replacement, File)> {
        let temporary = path.with_file_name(temporary_name(purpose)?);
        let file = create_new(&temporary, 0o600)?;

        let mut replacement = Replacement::new(temporary);
        replacement.unsynced = Some(file.try_clone()?);
        Ok((replacement, file))
    }

    /// An empty folder that only its owner can read.
    pub fn folder_beside(path: &Path, purpose: &str) -> io::Result<Replacement> {
        let temporary = path.with_file_name(temporary_name(purpose)?);
        DirBuilder::new().mode(0o700).create(&temporary)?;

        let mut replacement = Replacement::new(temporary);
        replacement.unsynced = Some(File::open(&replacement.temporary)?);
        Ok(replacement)
    }

    pub fn path(&self) -> &Path {
        &self.temporary
    }

    /// Give the content its name durably.
    pub fn commit(mut self, path: &Path) -> io::Result<()> {
        self.sync()?;
        fs::rename(&self.temporary, path)?;
        self.is_committed = true;
        sync_folder_of(path)
    }

    /// The same, unless the name is taken.
    pub fn commit_new(self, path: &Path) -> io::Result<()> {
        self.sync()?;
        self.rename_new(path)?;
        sync_folder_of(path)
    }

    /// Give the content a name that is not taken, without waiting for the disk.
    pub fn rename_new(mut self, path: &Path) -> io::Result<()> {
        rename(CWD, &self.temporary, path, false)?;
        self.is_committed = true;
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        match &self.unsynced {
            Some(folder) if folder.metadata()?.is_dir() => Ok(rustix::fs::syncfs(folder)?),
            Some(file) => file.sync_all(),
            None => Ok(()),
        }
    }
}

fn sync_folder_of(path: &Path) -> io::Result<()> {
    match File::open(path.with_file_name(".")).and_then(|folder| folder.sync_all()) {
        // A user's folder may be write-only, or on a file system that cannot sync folders.
        Err(e) if matches!(e.raw_os_error(), Some(libc::EACCES | libc::EINVAL)) => Ok(()),
        synced => synced,
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        if self.is_committed {
            return;
        }

        let removed = match fs::remove_file(&self.temporary) {
            Err(e) if e.kind() == ErrorKind::IsADirectory => fs::remove_dir_all(&self.temporary),
            removed => removed,
        };
        if let Err(error) = removed {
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
