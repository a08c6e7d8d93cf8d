//! A root whose node is kept running by the first process of a container, `packaging/container/wizefs-container`.

use super::Root;
use rustix::fs::{FlockOperation, flock};
use rustix::io::Errno;
use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};

/// That process holds the lock of this file.
const FILE: &str = "container.lock";

/// Whether a container has this root.
pub fn has(root: &Root) -> bool {
    let is_held = |file: File| flock(&file, FlockOperation::NonBlockingLockShared) == Err(Errno::WOULDBLOCK);
    File::open(root.path().join(FILE)).is_ok_and(is_held)
}

/// While this lives, the container starts no node. It takes the lock of the root folder itself for that.
pub struct Pause {
    _folder: File,
}

/// For a command that needs the root without a node. `None` outside a container.
///
/// # Errors
/// [`Kind::Root`] if the root folder cannot be locked.
pub fn pause(root: &Root) -> Result<Option<Pause>> {
    if !has(root) {
        return Ok(None);
    }
    let failed = |e: std::io::Error| Error::io(Kind::Root, format!("cannot lock {}", root.path().display()), &e);
    let folder = File::open(root.path()).map_err(failed)?;
    folder.lock_shared().map_err(failed)?;
    Ok(Some(Pause { _folder: folder }))
}

/// Refuse a place that would be discarded with the container. `what` would be written there.
///
/// # Errors
/// [`Kind::Usage`].
pub fn expect_volume(root: &Root, path: &Path, what: &str) -> Result<()> {
    let device = |path: &Path| path.ancestors().find_map(|above| Some(above.metadata().ok()?.dev()));
    if !has(root) || device(path) != device(Path::new("/")) {
        return Ok(());
    }
    let text = format!("{what} would be lost with this container, because {} is on no volume", path.display());
    Err(Error::new(Kind::Usage, text).hint("choose a place in /backup, which is $WIZEFS_BACKUP of the host"))
}
