//! Detects whether another program has changed the archive.

use crate::error::{ZipError, ZipResult};
use std::fmt;
use std::fs::{File, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Arc;

/// Identifies the state of an archive: length, modification time and inode of its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stamp {
    length: u64,
    mtime: (i64, i64),
    inode: u64,
}

/// Called with the possible next states of the archive. While it runs, the archive is still known as ours by the note about a
/// commit, or by the file that will be replaced.
pub type Keeper = Arc<dyn Fn(&[Stamp]) -> ZipResult<()> + Send + Sync>;

impl Stamp {
    pub(super) fn of(found: &Metadata) -> Self {
        Self { length: found.len(), mtime: (found.mtime(), found.mtime_nsec()), inode: found.ino() }
    }

    /// The stamp of a file to which we gave this length. It does not match if another program has appended to the file.
    ///
    /// # Errors
    /// The error of the system call.
    pub(super) fn made(file: &File, length: u64) -> ZipResult<Self> {
        Ok(Self { length, ..Self::of(&file.metadata()?) })
    }

    /// The stamp of the file at `path`.
    ///
    /// # Errors
    /// The error of the system call.
    pub fn at(path: &Path) -> ZipResult<Self> {
        let found = std::fs::metadata(path).map_err(|e| ZipError::os(path.display().to_string(), e))?;
        Ok(Self::of(&found))
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}.{} {}", self.length, self.mtime.0, self.mtime.1, self.inode)
    }
}
