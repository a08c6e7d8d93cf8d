//! POSIX access control lists. The backing stores them and the kernel checks them; this module does what FUSE leaves to the
//! daemon.

use crate::error::FsResult;
use crate::metadata::ACCESS_LIST;
use crate::privilege::is_in_group;
use crate::vfs::{Attr, Caller, Ino, SetAttr, Vfs};
use parking_lot::Mutex;
use rustix::io::Errno;
use std::ffi::OsStr;

/// Extended attribute with the default list of a directory, which new files and folders in it inherit.
const DEFAULT: &str = "system.posix_acl_default";

/// The last directory that was found to have no default list, because programs often create many files in one directory.
#[derive(Debug, Default)]
pub(super) struct Plain(Mutex<Option<Ino>>);

impl Plain {
    /// Forget it. A list may have changed, or a new directory may have the inode number of a removed one.
    pub(super) fn forget(&self) {
        *self.0.lock() = None;
    }
}

/// Permission bits for a new file or folder in `parent`. The caller's umask applies, unless `parent` has a default list, which
/// the backing applies instead. Pass `plain` only if nothing else sets lists on the backing.
pub(super) fn masked(vfs: &dyn Vfs, plain: Option<&Plain>, parent: Ino, mode: u32, umask: u32) -> u32 {
    if mode & umask == 0 {
        return mode;
    }
    if plain.is_some_and(|plain| *plain.0.lock() == Some(parent)) {
        return mode & !umask;
    }
    if vfs.getxattr(parent, OsStr::new(DEFAULT)).is_ok() {
        return mode;
    }
    if let Some(plain) = plain {
        *plain.0.lock() = Some(parent);
    }
    mode & !umask
}

/// The reply to a request for the attribute `name`. If the backing does not support lists, the reply says that the file has none,
/// because the kernel refuses every access to a file whose list cannot be read.
pub(super) fn answer(name: &OsStr, value: FsResult<Vec<u8>>) -> FsResult<Vec<u8>> {
    match value {
        Err(error) if error.errno() == Errno::OPNOTSUPP && (name == ACCESS_LIST || name == DEFAULT) => {
            Err(Errno::NODATA.into())
        }
        value => value,
    }
}

/// Call this after `who` has set the attribute `name`. A new access list clears the set-group-id bit of a file if `who` is not in
/// its group. Kernels before 5.13 do not request this.
pub(super) fn was_set(vfs: &dyn Vfs, ino: Ino, name: &OsStr, who: Caller) -> FsResult<()> {
    if name != ACCESS_LIST || who.uid == 0 {
        return Ok(());
    }
    let Attr { stat, .. } = vfs.getattr(ino)?;
    if stat.mode & libc::S_ISGID == 0 || is_in_group(who, stat.gid) {
        return Ok(());
    }
    let set = SetAttr { mode: Some(stat.mode & !libc::S_ISGID), ..SetAttr::default() };
    vfs.setattr(ino, None, set, who).map(drop)
}
