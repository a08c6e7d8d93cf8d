//! Additional operations for a copy of another machine's bucket: known hashes, writers and times.

use super::LoopbackBucket;
use crate::change::Hashes;
use crate::error::FsResult;
use crate::lease::{LeaseAnswer, ReadLease};
use crate::path::BucketPath;
use crate::table::Settled;
use std::fs::File;
use std::time::{Duration, UNIX_EPOCH};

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
    pub fn has_writer(&self, path: &BucketPath) -> bool {
        let ask = || -> FsResult<bool> {
            let (inode, _) = self.find(path)?;
            let file = self.open_file(path)?;
            Ok(self.recorder.leases.are_sound_for(&inode) && matches!(ReadLease::ask(&file)?, LeaseAnswer::Writers))
        };
        // Nothing is known about a file that cannot be opened.
        ask().unwrap_or(false)
    }
}
