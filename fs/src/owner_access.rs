//! Lets the node of an ordinary user reach its own files whatever their permission bits say, as the node of root can.
//!
//! Recording must read a file that programs may only write, and must search a folder that its owner has closed. So the node
//! grants itself the missing bits for one system call. Programs gain nothing, because the kernel checks their requests against the
//! real bits.

use crate::error::FsResult;
use crate::procfs::through_procfs;
use parking_lot::ReentrantMutex;
use rustix::fs::{FileType, Mode};
use rustix::io::Errno;
use rustix::process::{Gid, getegid, geteuid, getgroups};
use std::cell::Cell;
use std::fs::Permissions;
use std::io::ErrorKind;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// How long to wait for the grant of another thread. Its disk may hang, or may be a mount that waits for this thread.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Held during a grant. A rename needs several grants at once.
static GRANTING: ReentrantMutex<()> = ReentrantMutex::new(());
/// The number of grants that have begun.
static BEGUN: AtomicU64 = AtomicU64::new(0);
/// The number of grants that have ended.
static ENDED: AtomicU64 = AtomicU64::new(0);

thread_local! {
    /// Whether this thread may change folders that are write-protected.
    static IGNORES_PROTECTION: Cell<bool> = const { Cell::new(false) };
}

/// A file whose owner has more permissions until this is dropped.
struct Grant<'a> {
    fd: BorrowedFd<'a>,
    mode: u32,
}

impl<'a> Grant<'a> {
    /// `None` if the owner lacks nothing, or the node cannot change the bits and restore them.
    fn begin(fd: BorrowedFd<'a>) -> Option<Self> {
        let stat = rustix::fs::fstat(fd).ok()?;
        let mode = stat.st_mode & 0o7777;
        let needed = match FileType::from_raw_mode(stat.st_mode) {
            FileType::Directory => 0o700,
            FileType::RegularFile => 0o600,
            _ => return None,
        };
        let group = Gid::from_raw(stat.st_gid);
        let is_member = || group == getegid() || getgroups().is_ok_and(|groups| groups.contains(&group));
        // chmod clears the set-group-id bit for a user outside the group.
        let loses_bit = mode & libc::S_ISGID != 0 && !is_member();
        if stat.st_uid != geteuid().as_raw() || mode & needed == needed || loses_bit {
            return None;
        }
        set_mode(fd, mode | needed).ok().map(|()| Self { fd, mode })
    }
}

impl Drop for Grant<'_> {
    fn drop(&mut self) {
        if let Err(errno) = set_mode(self.fd, self.mode) {
            tracing::warn!(%errno, mode = format!("{:o}", self.mode), "cannot restore the permission bits of a file");
        }
    }
}

fn set_mode(fd: BorrowedFd<'_>, mode: u32) -> Result<(), Errno> {
    through_procfs(fd, |path| rustix::fs::chmod(path, Mode::from_raw_mode(mode)))
}

/// Call `act`, a system call on the file or folder `fd`. If the permission bits refuse it, grant access and call it again. A grant
/// updates the change time.
///
/// # Errors
/// The error of `act`.
pub(crate) fn granted<T>(fd: impl AsFd, mut act: impl FnMut() -> FsResult<T>) -> FsResult<T> {
    match act() {
        Err(error) if error.errno() == Errno::ACCESS => while_granted(fd, act),
        done => done,
    }
}

/// Call `act` once, with access to `fd` as far as it can be granted.
pub(crate) fn while_granted<T>(fd: impl AsFd, act: impl FnOnce() -> T) -> T {
    let Some(_alone) = GRANTING.try_lock_for(TIMEOUT) else { return act() };
    BEGUN.fetch_add(1, Ordering::SeqCst);
    let grant = Grant::begin(fd.as_fd());
    let done = act();
    drop(grant);
    ENDED.fetch_add(1, Ordering::SeqCst);
    done
}

/// Call `act`, which changes names in the folder `dir`. Write protection refuses that, except in [`ignoring_write_protection`].
///
/// # Errors
/// The error of `act`.
pub(crate) fn changing<T>(dir: impl AsFd, mut act: impl FnMut() -> FsResult<T>) -> FsResult<T> {
    if IGNORES_PROTECTION.get() { granted(dir, act) } else { act() }
}

/// Call `act`, which reads or sets permission bits. It is repeated if it met a grant, which would hide or undo the real bits.
pub(crate) fn outside_grants<T>(mut act: impl FnMut() -> T) -> T {
    let ended = ENDED.load(Ordering::SeqCst);
    let done = act();
    if BEGUN.load(Ordering::SeqCst) == ended {
        return done;
    }
    let _alone = GRANTING.try_lock_for(TIMEOUT);
    act()
}

/// Do `work`, in which this thread may change write-protected folders of a bucket. This is for work that brings back what is
/// recorded, such as a copy or a repair.
pub fn ignoring_write_protection<T>(work: impl FnOnce() -> T) -> T {
    /// Resets the flag even if the work panics, because threads are reused.
    struct Reset(bool);
    impl Drop for Reset {
        fn drop(&mut self) {
            IGNORES_PROTECTION.set(self.0);
        }
    }
    let _reset = Reset(IGNORES_PROTECTION.replace(true));
    work()
}

/// Remove a folder with everything in it, even if its owner may not write or read some of the folders.
///
/// # Errors
/// The error of a system call. `NotFound` if there is no such folder.
pub fn remove_tree(top: &Path) -> std::io::Result<()> {
    match std::fs::remove_dir_all(top) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {}
        removed => return removed,
    }
    let mut dirs = vec![top.to_owned()];
    while let Some(dir) = dirs.pop() {
        // A folder of another user may be empty or open. If not, the removal below fails.
        if std::fs::set_permissions(&dir, Permissions::from_mode(0o700)).is_err() {
            continue;
        }
        for entry in std::fs::read_dir(&dir)? {
            let entry = entry?;
            if entry.file_type()?.is_dir() {
                dirs.push(entry.path());
            }
        }
    }
    std::fs::remove_dir_all(top)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stat::Stat;
    use std::fs::File;

    #[test]
    fn a_grant_neither_shows_nor_undoes_what_another_thread_sets() {
        let file = tempfile::tempfile().unwrap();
        let is_done = std::sync::atomic::AtomicBool::new(false);
        let grant_all_the_time = |file: &File| {
            while !is_done.load(Ordering::Relaxed) {
                while_granted(file, || ());
            }
        };
        let wrong = std::thread::scope(|scope| {
            scope.spawn(|| grant_all_the_time(&file));
            let wrong = (0..20_000).map(|round| round % 0o100).find(|mode| {
                outside_grants(|| set_mode(file.as_fd(), *mode)).unwrap();
                Stat::of_fd(&file).unwrap().mode != *mode
            });
            is_done.store(true, Ordering::Relaxed);
            wrong
        });
        assert_eq!(wrong, None);
    }
}
