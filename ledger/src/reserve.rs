//! Disk space that is reserved, so that on a full disk files can still be settled, removes recorded, and versions erased.

use std::fs::{self, OpenOptions};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use rustix::fs::{FallocateFlags, fallocate, statvfs};

/// The size of the reserve.
pub(crate) const RESERVE: u64 = 64 << 20;
/// The size of a second one, which only an erasure releases. Another program may have taken the first by then. It has room for the
/// [`FLOOR`], and for rewriting one pack.
const FOR_ERASURE: u64 = 32 << 20;
/// With less free space, the reserve is released.
pub(crate) const LOW: u64 = 16 << 20;
/// With less free space, nothing is written any more, because the background writes of the store may need it.
pub(crate) const FLOOR: u64 = 8 << 20;
/// With this much free space, the reserve is created again. This is well above `RESERVE + LOW`, so that it does not alternate.
pub(crate) const PLENTY: u64 = RESERVE + 3 * LOW;

/// How many bytes an unprivileged writer may still use on the disk of `path`; `None` if the system does not say.
pub(crate) fn free_space(path: &Path) -> Option<u64> {
    let stat = statvfs(path).ok()?;
    Some(stat.f_bavail.saturating_mul(stat.f_frsize))
}

/// As [`crate::Ledger::prepare_erasure`], for the ledger in `dir`. Opening that needs room too.
///
/// # Errors
/// The reserve cannot be removed.
pub fn prepare_erasure_in(dir: &Path) -> io::Result<()> {
    let reserve = Reserve::new(dir);
    let is_short = free_space(dir).is_some_and(|free| free < 2 * LOW);
    if is_short && !reserve.is_held() { reserve.for_erasure().release() } else { Ok(()) }
}

/// The reserve file of a ledger.
#[derive(Debug)]
pub(crate) struct Reserve {
    path: PathBuf,
    size: u64,
    /// Set when the reserve was released because the disk refused a write, until it can be created again.
    is_given: AtomicBool,
    /// Held while the free space is measured for [`Reserve::ease`], and until that returns.
    pub(crate) easing: Mutex<()>,
}

impl Reserve {
    /// The reserve in the ledger directory `dir`, whether or not it exists.
    pub(crate) fn new(dir: &Path) -> Reserve {
        Reserve { path: dir.join("reserve"), size: RESERVE, is_given: AtomicBool::new(false), easing: Mutex::default() }
    }

    /// The second reserve in the same directory.
    pub(crate) fn for_erasure(&self) -> Reserve {
        Reserve {
            path: self.path.with_file_name("erasure-reserve"),
            size: FOR_ERASURE,
            is_given: AtomicBool::new(false),
            easing: Mutex::default(),
        }
    }

    /// Whether it exists with its full size.
    pub(crate) fn is_held(&self) -> bool {
        fs::metadata(&self.path).is_ok_and(|meta| meta.len() == self.size)
    }

    /// Whether the disk is large enough for it.
    pub(crate) fn fits(&self) -> bool {
        let size = self.path.parent().and_then(|dir| statvfs(dir).ok());
        size.is_some_and(|stat| stat.f_blocks.saturating_mul(stat.f_frsize) >= 4 * RESERVE)
    }

    /// Create it if `free` bytes are plenty. Returns whether it exists.
    pub(crate) fn hold(&self, free: u64) -> bool {
        self.is_held() || (free >= PLENTY && self.make().is_ok())
    }

    /// Release it if `free` bytes are few. Returns whether it did.
    ///
    /// # Errors
    /// It cannot be removed.
    pub(crate) fn ease(&self, free: u64) -> io::Result<bool> {
        if free >= LOW || !self.is_held() {
            return Ok(false);
        }
        tracing::warn!(free, "disk nearly full: releasing the ledger's reserve");
        self.release().map(|()| true)
    }

    /// Release it because the disk has refused a write, whatever the free space is, because quotas count differently.
    pub(crate) fn give(&self) {
        if !self.is_held() {
            return;
        }
        tracing::warn!("the disk takes no more: releasing the ledger's reserve");
        match self.release() {
            Ok(()) => self.is_given.store(true, Ordering::Release),
            Err(error) => tracing::warn!(%error, "cannot release the ledger's reserve"),
        }
    }

    /// Whether it was released because the disk refused a write, and could not be created again since.
    pub(crate) fn is_given(&self) -> bool {
        self.is_given.load(Ordering::Acquire)
    }

    /// Remove it.
    ///
    /// # Errors
    /// It cannot be removed.
    pub(crate) fn release(&self) -> io::Result<()> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            removed => removed?,
        }
        // btrfs and XFS free the blocks only later. If this fails, they do so by themselves.
        drop(self.path.parent().map(|dir| fs::File::open(dir).map(rustix::fs::syncfs)));
        Ok(())
    }

    /// Allocate real blocks, and remove a partial file. With quotas, the reported free space means little, so this also tries
    /// whether there is plenty beside it.
    fn make(&self) -> io::Result<()> {
        let file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&self.path)?;
        // These are two steps, because btrfs frees no part of an extent.
        let allocate =
            |(start, length)| fallocate(&file, FallocateFlags::empty(), start, length).map_err(io::Error::from);
        let made = [(0, self.size), (self.size, PLENTY - self.size)].into_iter().try_for_each(allocate);
        if let Err(error) = made.and_then(|()| file.set_len(self.size)) {
            self.release()?;
            return Err(error);
        }
        self.is_given.store(false, Ordering::Release);
        Ok(())
    }
}
