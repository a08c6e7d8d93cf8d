//! The mount opens only what is recorded at that place. No cipher finds a file that was put back as it was earlier, two files that
//! changed their places, or a folder that was moved to where somebody else may read it. The bucket's table does.
//!
//! What was restored from a copy has another inode. It is recognised when it is first used.

use super::fs::SealedFs;
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::path::BucketPath;
use crate::stat::Kind;
use crate::vfs::{Ino, ReadFs};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

fn foreign(what: &str) -> FsError {
    FsError::os(format!("{what} is not the one that is recorded there"), Errno::IO)
}

impl SealedFs {
    /// Refuse a directory or symbolic link that is not the one recorded as `name` in `parent`, nor a copy of it.
    ///
    /// # Errors
    /// `EIO`.
    pub(super) fn expect_known_name(&self, parent: Ino, name: &OsStr, ino: Ino) -> FsResult<()> {
        let inodes = &self.recorder.inodes;
        let (parent, inode) = (inodes.get(parent)?, inodes.get(ino)?);
        let is_known = match self.recorder.name_row(parent.id, name)? {
            Some(row) if row.id == inode.id.0 => true,
            Some(row) => row.kind == inode.kind && self.recognize_name(&parent, name, &inode)?,
            // It was made for a file that is being stored, and is recorded together with that.
            None => inode.is_implied.load(Ordering::Acquire),
        };
        if is_known { Ok(()) } else { Err(foreign("the folder or symbolic link")) }
    }

    /// Take `inode` for the one that is recorded with this name, if it can be its copy. What is in a directory is compared later.
    fn recognize_name(&self, parent: &Arc<Inode>, name: &OsStr, inode: &Inode) -> FsResult<bool> {
        let recorder = &self.recorder;
        if inode.kind == Kind::Symlink {
            recorder.stream.drain()?;
            if !recorder.stream.sink().has_link(&recorder.path(parent, name)?, &self.inner.readlink(inode.ino)?)? {
                return Ok(false);
            }
        }
        let names = recorder.lock_names();
        // A directory that the table knows was moved here, unless another thread has just recognised it.
        if inode.kind == Kind::Symlink || recorder.inode_row(inode.id)?.is_none() {
            recorder.recognize(&names, &recorder.path(parent, name)?, None)?;
        }
        Ok(recorder.name_row(parent.id, name)?.is_some_and(|row| row.id == inode.id.0))
    }

    /// Refuse a file whose content is not the recorded one, or is foreign.
    ///
    /// # Errors
    /// `EIO`.
    pub(super) fn expect_known_content(&self, ino: Ino) -> FsResult<()> {
        let inode = self.recorder.inodes.get(ino)?;
        if self.recorder.vouches_for(&inode)? {
            return Ok(());
        }
        self.recorder.expect_named(&inode, false)?;
        self.note_damage(ino);
        Err(foreign("the file"))
    }

    /// Recognise the directories and the symbolic link on `path`.
    pub(super) fn recognize_path(&self, path: &BucketPath) {
        let mut held: Vec<Ino> = Vec::new();
        for name in path.components() {
            // The caller's own operation reports the error.
            let Ok(found) = self.lookup(held.last().copied().unwrap_or(Ino::ROOT), name) else { break };
            held.push(found.ino);
        }
        held.into_iter().for_each(|ino| self.inner.forget(ino, 1));
    }
}
