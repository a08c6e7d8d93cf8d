//! A file without a name for what is fetched but not stored yet. It is gone when the command ends, however that happens.

use crate::atomic_file::nameless_file;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};

/// Free space that must be left on the disk after what was fetched is stored.
const RESERVE: u64 = 16 << 20;

/// Contents, one behind the other.
pub struct Spool {
    file: Arc<File>,
    end: u64,
}

/// One of the contents.
#[derive(Clone)]
pub struct Spooled {
    file: Arc<File>,
    at: u64,
    end: u64,
}

impl Spool {
    /// An empty one on the disk of `folder`.
    ///
    /// # Errors
    /// The file cannot be made.
    pub fn new(folder: &Path) -> Result<Spool> {
        let file = nameless_file(folder)
            .map_err(|e| Error::io(Kind::Root, format!("cannot write in {}", folder.display()), &e))?;
        Ok(Spool { file: Arc::new(file), end: 0 })
    }

    /// How many bytes are in it.
    pub fn length(&self) -> u64 {
        self.end
    }

    /// Add bytes at the end.
    ///
    /// # Errors
    /// [`Kind::NoSpace`].
    pub fn write(&mut self, bytes: &[u8]) -> Result<()> {
        let written = self.file.write_all_at(bytes, self.end);
        written.map_err(|e| Error::io(Kind::Failed, "cannot keep what was fetched", &e))?;
        self.end += bytes.len() as u64;
        Ok(())
    }

    /// Everything that was written since the spool had this length.
    pub fn since(&self, at: u64) -> Spooled {
        Spooled { file: Arc::clone(&self.file), at, end: self.end }
    }

    /// Forget everything, and free its space.
    ///
    /// # Errors
    /// Those of the disk.
    pub fn clear(&mut self) -> Result<()> {
        self.file.set_len(0).map_err(|e| Error::io(Kind::Failed, "cannot free space", &e))?;
        self.end = 0;
        Ok(())
    }
}

impl Read for Spooled {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let left = usize::try_from(self.end - self.at).unwrap_or(usize::MAX);
        let most = left.min(buffer.len());
        let read = self.file.read_at(&mut buffer[..most], self.at)?;
        self.at += read as u64;
        Ok(read)
    }
}

/// Fail if the disk of the root folder has no room for this many more bytes, so that nothing is changed by half.
///
/// # Errors
/// [`Kind::NoSpace`].
pub fn expect_room(root: &Path, bytes: u64) -> Result<()> {
    let Ok(disk) = rustix::fs::statvfs(root) else { return Ok(()) };
    let free = disk.f_bavail.saturating_mul(disk.f_frsize);
    if free >= bytes.saturating_add(RESERVE) {
        return Ok(());
    }
    let text = format!(
        "the disk of {} has only {} left, and this needs {} more",
        root.display(),
        wizefs_api::quantity::size(free),
        wizefs_api::quantity::size(bytes + RESERVE)
    );
    Err(Error::new(Kind::NoSpace, text).hint("free some space and try again: nothing was changed"))
}
