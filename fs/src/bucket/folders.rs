//! Folders by path, whether or not the bucket is mounted: create, remove, move.
//!
//! Services such as WebDAV use them. They are recorded like operations in a mount.

use super::LoopbackBucket;
use crate::error::{FsError, FsResult};
use crate::inode::Inode;
use crate::path::BucketPath;
use crate::upload;
use crate::vfs::{NODE, ReadFs, Vfs};
use rustix::fs::RenameFlags;
use rustix::io::Errno;
use std::ffi::OsStr;
use std::sync::Arc;

impl LoopbackBucket {
    /// Create the directory `path`; its parent must exist.
    ///
    /// # Errors
    /// `EEXIST`, `ENOENT`, `ENOTDIR`; the ledger accepts nothing.
    pub fn make_dir(&self, path: &BucketPath, mode: u32) -> FsResult<()> {
        let (dir, name) = self.place_for(path)?;
        let mode = upload::mode_in(&*dir.fd()?, mode);
        let made = self.fs.mkdir(dir.ino, name, mode, upload::creator()).map_err(|e| with_path(path, e))?;
        // `mkdir` counts a lookup for the kernel, but the kernel did not ask.
        self.fs.forget(made.ino, 1);
        self.notify_kernel(&dir, name);
        self.recorder.stream.drain_for_client()
    }

    /// Remove the empty directory at `path`.
    ///
    /// # Errors
    /// `ENOENT`, `ENOTDIR`, `ENOTEMPTY`; the ledger accepts nothing.
    pub fn remove_dir(&self, path: &BucketPath) -> FsResult<()> {
        let (dir, name) = self.place_for(path)?;
        self.fs.rmdir(dir.ino, name, NODE).map_err(|e| with_path(path, e))?;
        self.notify_kernel(&dir, name);
        self.recorder.stream.drain_for_client()
    }

    /// Move `from` to `to`. Replaces whatever rename(2) may replace.
    ///
    /// # Errors
    /// As rename(2); the ledger accepts nothing.
    pub fn rename(&self, from: &BucketPath, to: &BucketPath) -> FsResult<()> {
        let (old, new) = (self.place_for(from)?, self.place_for(to)?);
        let moved = self.fs.rename((old.0.ino, old.1), (new.0.ino, new.1), RenameFlags::empty(), NODE);
        moved.map_err(|e| with_path(from, e))?;
        self.notify_kernel(&old.0, old.1);
        self.notify_kernel(&new.0, new.1);
        self.recorder.stream.drain_for_client()
    }

    /// The directory of the last component of `path`.
    pub(super) fn place_for<'a>(&self, path: &'a BucketPath) -> FsResult<(Arc<Inode>, &'a OsStr)> {
        self.admit_change(false)?;
        let (dir, name) = path.split_last().ok_or(Errno::BUSY)?;
        Ok((self.find(&dir)?.0, name))
    }
}

fn with_path(path: &BucketPath, error: FsError) -> FsError {
    match error {
        FsError::Os { errno, .. } => FsError::os(path.to_string(), errno),
        other => other,
    }
}
