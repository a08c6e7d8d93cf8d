//! Reads and sets the metadata of a bucket's entries.

use super::LoopbackBucket;
use crate::error::FsResult;
use crate::inode::Inode;
use crate::loopback::Access;
use crate::metadata::{Applied, Closing, Metadata};
use crate::path::BucketPath;
use crate::stat::Kind;
use crate::vfs::NODE;
use std::os::fd::AsFd;
use std::sync::Arc;

impl LoopbackBucket {
    /// Get the metadata of what is at `path`. It has the recorded owner and ACLs if this machine could not set them.
    ///
    /// # Errors
    /// `ENOENT`; `EACCES` for extended attributes of something that the node may not read.
    pub fn metadata(&self, path: &BucketPath) -> FsResult<Metadata> {
        let (inode, _) = self.find(path)?;
        self.recorder.as_recorded(inode.id, Metadata::of(inode.fd()?, |_| inode.id)?)
    }

    /// Give an entry of the bucket this metadata, as one change.
    pub(crate) fn give(&self, inode: &Arc<Inode>, wanted: &Metadata, closing: Closing) -> FsResult<Applied> {
        let fd = inode.fd()?;
        let found = Metadata::readable(&fd, &inode.stat()?, inode.id)?;
        let mut applied = Applied::default();
        if found.has_rights_of(wanted) && found.mtime_ns == wanted.mtime_ns {
            if closing.is_of_copy() {
                self.recorder.stand_in_for(inode.id, wanted, &found)?;
            }
            return Ok(applied);
        }

        let is_of_acl = !found.acls().eq(wanted.acls());
        inode.capabilities.may_be_set();
        self.fs.change_attributes(inode, NODE, if is_of_acl { Access::List } else { Access::Owner }, || {
            applied = self.recorder.give(fd.as_fd(), wanted, closing)?;
            Ok(())
        })?;
        match self.recorder.kernel() {
            Some(kernel) if inode.kind == Kind::Directory => kernel.content_changed(inode.ino),
            _ => self.recorder.attributes_changed(inode),
        }
        Ok(applied)
    }
}
