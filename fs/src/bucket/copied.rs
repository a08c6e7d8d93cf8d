//! Additional operations for a copy of another machine's bucket: known hashes, symbolic links, owners and times.

use super::{Closing, LoopbackBucket, Metadata};
use crate::change::Hashes;
use crate::error::FsResult;
use crate::lease::{LeaseAnswer, ReadLease};
use crate::metadata::Attributes;
use crate::path::BucketPath;
use crate::stat::Id;
use crate::table::Settled;
use crate::vfs::{NODE, ReadFs, SetAttr, Vfs};
use std::fs::File;
use std::os::fd::AsFd;
use std::time::{Duration, UNIX_EPOCH};

impl Attributes {
    /// Give these attributes to a file whose content is complete. The owner stays if this process may not change it.
    ///
    /// # Errors
    /// The error of a system call.
    pub fn give_to(&self, file: &File) -> FsResult<()> {
        Metadata::of(file, |_| Id(0))?.with(*self).give(file.as_fd(), Closing::SetId).map(drop)
    }
}

pub(super) fn set_modified(file: &File, mtime_ns: i64) -> std::io::Result<()> {
    let distance = Duration::from_nanos(mtime_ns.unsigned_abs());
    file.set_modified(if mtime_ns < 0 { UNIX_EPOCH - distance } else { UNIX_EPOCH + distance })
}

impl LoopbackBucket {
    /// Get the hashes of the file at `path`, as it was last hashed. None if the file has changed since, or is not a
    /// regular file.
    ///
    /// # Errors
    /// `ENOENT`; what the sink answers.
    pub fn known_content(&self, path: &BucketPath) -> FsResult<Option<Hashes>> {
        let (inode, stat) = self.find(path)?;
        let row = self.recorder.inode_row(inode.id)?.filter(|row| row.describes(&stat));
        Ok(row.and_then(|row| match row.content {
            Settled::Hashed { hashes, .. } => Some(hashes),
            _ => None,
        }))
    }

    /// Whether any program is known to have a file open for writing, also outside the mount.
    #[doc(hidden)]
    pub fn has_writer(&self, path: &BucketPath) -> bool {
        let ask = || -> FsResult<bool> {
            let (inode, _) = self.find(path)?;
            let file = self.open_file(path)?;
            Ok(self.recorder.leases.are_sound_for(&inode) && matches!(ReadLease::ask(&file)?, LeaseAnswer::Writers))
        };
        // Nothing is known about a file that cannot be opened.
        ask().unwrap_or(false)
    }

    /// Make the symbolic link `path`; its parent must exist.
    ///
    /// # Errors
    /// `EEXIST`, `ENOENT`; the ledger accepts nothing.
    pub fn make_symlink(&self, path: &BucketPath, target: &[u8]) -> FsResult<()> {
        let (dir, name) = self.place_for(path)?;
        let made = self.fs.symlink(dir.ino, name, target, NODE)?;
        // The kernel did not look this link up, so drop its reference.
        self.fs.forget(made.ino, 1);
        self.notify_kernel(&dir, name);
        self.recorder.stream.drain()
    }

    /// Give what is at `path` these permission bits.
    ///
    /// # Errors
    /// `ENOENT`; what the kernel answers otherwise.
    pub fn set_mode(&self, path: &BucketPath, mode: u32) -> FsResult<()> {
        let (inode, _) = self.find(path)?;
        self.fs.setattr(inode.ino, None, SetAttr { mode: Some(mode), ..SetAttr::default() }, NODE)?;
        if let Some(kernel) = self.recorder.kernel() {
            kernel.attributes_changed(inode.ino);
        }
        self.recorder.stream.drain()
    }

    /// Give the file at `path` these attributes. The owner stays if the node may not change it.
    ///
    /// # Errors
    /// `ENOENT`; what the kernel answers otherwise.
    pub fn set_attributes(&self, path: &BucketPath, wanted: Attributes) -> FsResult<()> {
        let (inode, stat) = self.find(path)?;
        let present = self.recorder.as_recorded(inode.id, Metadata::readable(inode.fd()?, &stat, inode.id)?)?;
        self.give(&inode, &present.with(wanted), Closing::Never)?;
        self.recorder.stream.drain()
    }
}
