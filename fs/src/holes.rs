//! Files that are almost all holes.
//!
//! Programs create them in a moment, however large they are, but neither of our hashes can skip zeros. So their size is recorded
//! first, and a sync does not wait for the hashes.

use crate::change::Evidence;
use crate::content::has_hole;
use crate::error::FsResult;
use crate::inode::Inode;
use crate::recorder::Recorder;
use crate::stat::Stat;
use crate::table::Settled;
use rustix::fs::OFlags;
use std::sync::Arc;

/// If a file has at least this many bytes of holes, only its size is recorded. Zeros must be hashed like other bytes, and this
/// many would keep a processor busy for a quarter of an hour after every change.
const HOLES_MAX: u64 = 1 << 40;

/// Holes up to this size are hashed in a moment.
const HOLES_SMALL: u64 = 64 << 20;

impl Recorder {
    /// Whether the size of `inode` is recorded before its hashes, because almost all of it is holes. Never true for an archive,
    /// which needs every hash.
    pub(crate) fn is_hollow(&self, inode: &Inode) -> bool {
        let Ok(stat) = inode.stat() else { return false };
        self.behind.get().is_none()
            && stat.holes() > HOLES_SMALL.max(stat.size / 2)
            && inode.open_granted(OFlags::RDONLY | OFlags::NONBLOCK).is_ok_and(|file| has_hole(&file, stat.size))
    }

    /// Report a file at rest by its size alone.
    ///
    /// # Errors
    /// As [`Recorder::settle`].
    pub(crate) fn report_size(&self, inode: &Arc<Inode>) -> FsResult<Option<u64>> {
        let names = self.lock_names();
        let mut writing = inode.writing.lock();
        let (Some(dirty), Some(stat)) = (&writing.dirty, inode.stat_named()?) else { return Ok(None) };
        let number = self.report_content(&names, inode, dirty, &stat, Settled::Open, Evidence::OpenWriters)?;
        writing.dirty = None;
        writing.reports += 1;
        self.mark_clean(inode);
        Ok(number)
    }

    /// Whether only the size of `inode`, which has the attributes `stat`, is recorded. If the owner accepts the file, they want the
    /// hashes and wait for them.
    pub(crate) fn is_too_hollow(&self, inode: &Inode, stat: &Stat) -> bool {
        let is_accepted = || inode.writing.lock().dirty.as_ref().is_some_and(|dirty| dirty.accepted);
        stat.holes() >= HOLES_MAX && !is_accepted() && self.is_hollow(inode)
    }
}
