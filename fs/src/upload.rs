//! The owner and the mode of what the node creates for a client. A program in the mount brings its own account and umask.

use crate::error::FsResult;
use crate::metadata::{Credentials, Metadata};
use crate::stat::{Id, Stat};
use crate::vfs::{Caller, NODE};
use rustix::fs::{AtFlags, Gid, Uid};
use std::cell::Cell;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};

thread_local! {
    static UPLOADER: Cell<Option<Caller>> = const { Cell::new(None) };
}

/// Do `work`, whose new files and folders follow the default ACL of their folder, and get this uid and gid.
pub fn uploading<T>(owner: Option<(u32, u32)>, work: impl FnOnce() -> T) -> T {
    /// Restores the earlier value even if the work panics, because threads are reused.
    struct Restore(Option<Caller>);
    impl Drop for Restore {
        fn drop(&mut self) {
            UPLOADER.set(self.0);
        }
    }

    let uploader = owner.map_or(NODE, |(uid, gid)| Caller { uid, gid, ..NODE });
    let _restore = Restore(UPLOADER.replace(Some(uploader)));
    work()
}

pub(crate) fn creator() -> Caller {
    UPLOADER.get().unwrap_or(NODE)
}

/// The mode of a new entry of `dir`. `usual` has the umask 022, and a default ACL takes the place of the umask.
/// Without one, a folder that a group shares has the umask 002.
pub(crate) fn mode_in(dir: &OwnedFd, usual: u32) -> u32 {
    if UPLOADER.get().is_none() {
        return usual;
    }

    // The descriptor may have O_PATH. An error means that there is no such ACL.
    let path = format!("/proc/self/fd/{}", dir.as_raw_fd());
    match rustix::fs::getxattr(path, "system.posix_acl_default", &mut [0_u8; 0]) {
        Ok(_) => usual | 0o022,
        Err(_) if is_shared_by_group(dir).unwrap_or(false) => usual | 0o020,
        Err(_) => usual,
    }
}

/// Whether a folder passes its group on, and that group may write to it.
fn is_shared_by_group(dir: &OwnedFd) -> FsResult<bool> {
    /// No account has this id.
    const ANY_USER: u32 = u32::MAX;
    const WRITE: u32 = 2;

    let stat = Stat::of_fd(dir)?;
    if stat.mode & libc::S_ISGID == 0 {
        return Ok(false);
    }
    // With an ACL, the mode does not have the permissions of the group.
    let folder = Metadata::readable(dir, &stat, Id(0))?;
    Ok(folder.permits(&Credentials { uid: ANY_USER, groups: vec![folder.gid] }, WRITE))
}

/// Give a new entry of `dir` to its owner. A set-gid folder decides the group.
pub(crate) fn give_to(dir: &OwnedFd, new: impl AsFd, (uid, gid): (u32, u32)) -> FsResult<()> {
    if (uid, gid) == NODE.owner() {
        return Ok(());
    }

    let gid = (Stat::of_fd(dir)?.mode & libc::S_ISGID == 0).then(|| Gid::from_raw(gid));
    Ok(rustix::fs::chownat(new, "", Some(Uid::from_raw(uid)), gid, AtFlags::EMPTY_PATH)?)
}
