//! The folder beside an archive, with the stage and notes. wizefs trusts its contents, so no other user may write there.

use crate::error::{ZipError, ZipResult};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use std::fs::{File, Permissions};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// Write permission for the group and for others.
const OF_OTHERS: u32 = 0o022;

/// The folder of the archive at `path`.
pub fn beside(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".lzfs");
    PathBuf::from(name)
}

/// Open the folder, if it exists. This also removes all permissions of other users.
///
/// # Errors
/// [`ZipError::State`] if other users may have put something there. In a directory that others can write, they may have created
/// the folder before us. Also the error of opening it.
pub(super) fn open(folder: &Path) -> ZipResult<Option<File>> {
    let cannot = |problem: &str| ZipError::State { path: folder.to_owned(), problem: problem.into() };
    let failed = |errno| ZipError::os(folder.display().to_string(), errno);
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    let opened = match rustix::fs::open(folder, flags, Mode::empty()) {
        Ok(fd) => File::from(fd),
        Err(Errno::NOENT) => return Ok(None),
        Err(Errno::NOTDIR | Errno::LOOP) => {
            return Err(cannot("not a folder, but wizefs needs this name for the archive"));
        }
        Err(errno) => return Err(failed(errno)),
    };
    let found = opened.metadata()?;
    if found.uid() != rustix::process::geteuid().as_raw() {
        return Err(cannot("belongs to another user, so wizefs cannot trust its contents"));
    }
    if found.mode() & OF_OTHERS != 0 {
        return Err(cannot("other users can write to it, so wizefs cannot trust its contents"));
    }
    // A user who cannot read the archive must not read its stage.
    if found.mode() & 0o7777 != 0o700 {
        opened.set_permissions(Permissions::from_mode(0o700))?;
    }
    Ok(Some(opened))
}

/// As `open`, but creates the folder if it is missing.
///
/// # Errors
/// The same errors, or the error of creating it.
pub fn make(folder: &Path) -> ZipResult<File> {
    match std::fs::DirBuilder::new().mode(0o700).create(folder) {
        Err(e) if e.kind() != std::io::ErrorKind::AlreadyExists => {
            return Err(ZipError::os(format!("make {}", folder.display()), e));
        }
        _ => {}
    }
    open(folder)?.ok_or_else(|| ZipError::os(folder.display().to_string(), Errno::NOENT))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    /// Checks whether a folder is used after `prepare`. If it is not, it must be unchanged.
    #[track_caller]
    fn check(prepare: impl Fn(&Path), expect: bool) {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("a.zip.lzfs");
        prepare(&folder);
        let before = folder.symlink_metadata().ok();
        match make(&folder) {
            Ok(_) => assert_eq!((expect, folder.symlink_metadata().unwrap().mode() & 0o7777), (true, 0o700)),
            Err(error) => {
                assert!(!expect && matches!(error, ZipError::State { .. }), "{error}");
                assert_eq!(before.unwrap().mode(), folder.symlink_metadata().unwrap().mode());
            }
        }
    }

    fn of_mode(mode: u32) -> impl Fn(&Path) {
        move |folder| {
            std::fs::create_dir(folder).unwrap();
            std::fs::set_permissions(folder, Permissions::from_mode(mode)).unwrap();
        }
    }

    #[test]
    fn a_folder_in_which_others_may_have_put_something_is_not_used() {
        check(|_| {}, true);
        check(of_mode(0o755), true);
        check(of_mode(0o775), false);
        check(of_mode(0o1777), false);
        check(|folder| symlink("/tmp", folder).unwrap(), false);
        check(|folder| symlink("nowhere", folder).unwrap(), false);
        check(|folder| std::fs::write(folder, "").unwrap(), false);
        if rustix::process::geteuid().is_root() {
            check(
                |folder| {
                    of_mode(0o755)(folder);
                    std::os::unix::fs::chown(folder, Some(65534), Some(65534)).unwrap();
                },
                false,
            );
        } else {
            eprintln!("SKIPPED: the folder of another user, which needs root");
        }
    }
}
