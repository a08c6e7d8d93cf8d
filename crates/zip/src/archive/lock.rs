//! Locks an archive for one writer, under all of its names, because each hard link has a folder of its own.

use crate::error::{ZipError, ZipResult};
use rustix::fs::FlockOperation;
use rustix::io::Errno;
use std::fs::File;
use std::path::Path;
use std::time::Duration;

/// Lock `file` until it is closed. It is the archive at `path`, or its folder.
///
/// # Errors
/// [`ZipError::Busy`] if another program, or another bucket of this one, has locked it; the error of locking.
pub fn take(file: &File, path: &Path) -> ZipResult<()> {
    soon(file).map_err(|errno| match errno {
        Errno::WOULDBLOCK => ZipError::Busy(format!("{} is in use by another node or bucket", path.display())),
        errno => ZipError::os(format!("lock {}", path.display()), errno),
    })
}

/// Lock the file, and retry for a moment. A program that this process starts briefly holds a copy of our descriptors.
fn soon(file: &File) -> Result<(), Errno> {
    const MOMENT: Duration = Duration::from_millis(5);
    const MOMENTS: usize = 200;
    for _ in 1..MOMENTS {
        match rustix::fs::flock(file, FlockOperation::NonBlockingLockExclusive) {
            Err(Errno::WOULDBLOCK) => std::thread::sleep(MOMENT),
            locked => return locked,
        }
    }
    rustix::fs::flock(file, FlockOperation::NonBlockingLockExclusive)
}
