//! Limits the removed files that still wait for their hashes. Each keeps its descriptor and its space until then.

use super::Recorder;
use crate::busy;
use crate::error::FsResult;
use crate::inode::Inode;
use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// This many may wait even if descriptors are not plentiful.
const FEW: usize = 32;
/// Files may wait while they have at most this many bytes together,
const MAX_BYTES: u64 = 64 << 20;
/// and their disk has this many free bytes
const AMPLE_BYTES: u64 = 1 << 30;
/// and inodes.
const AMPLE_INODES: u64 = 32_768;
/// How long the answer of the disk is used.
const CACHED: Duration = Duration::from_millis(100);

#[derive(Debug, Default)]
pub(super) struct RemovedSaves {
    /// With their sizes, oldest first.
    files: VecDeque<(Weak<Inode>, u64)>,
    bytes: u64,
    is_disk_ample: bool,
    checked_at: Option<Instant>,
}

impl RemovedSaves {
    fn pop(&mut self) -> Option<Weak<Inode>> {
        let (inode, bytes) = self.files.pop_front()?;
        self.bytes -= bytes;
        Some(inode)
    }
}

/// Enforces the limits when a removal ends, so that the space is free when the program continues.
pub(crate) struct RemovalLimit<'a>(&'a Recorder);

impl Drop for RemovalLimit<'_> {
    fn drop(&mut self) {
        let recorder = self.0;
        while let Some(oldest) = recorder.next_excess() {
            let Some(inode) = oldest.upgrade() else { continue };
            recorder.hash_small_saves(&inode);

            // A removal does not wait for a large hash.
            if inode.edits().state.lock().has_views() {
                recorder.queue.push(&inode, true);
            }
        }
    }
}

impl Recorder {
    /// A file with views is about to lose a name.
    pub(super) fn note_removal(&self, inode: &Arc<Inode>, bytes: u64) {
        if bytes > MAX_BYTES {
            return self.queue.push(inode, true);
        }

        let mut removed = self.removed_saves.lock();
        removed.files.push_back((Arc::downgrade(inode), bytes));
        removed.bytes += bytes;
    }

    /// Call this before [`Recorder::keep_saves`] and before any lock, so that the result is dropped last.
    pub(crate) fn limit_removed(&self) -> RemovalLimit<'_> {
        RemovalLimit(self)
    }

    /// The oldest file, if it is gone or may not wait any longer.
    fn next_excess(&self) -> Option<Weak<Inode>> {
        let mut removed = self.removed_saves.lock();
        let is_gone = removed.files.front()?.0.strong_count() == 0;

        let mut most = FEW;
        if self.is_own_and_local(self.inodes.root()) {
            most = most.max(self.inodes.spare_descriptors());
        }
        if is_gone || busy::has_shortage() || removed.files.len() > most || !self.has_room_for(&mut removed) {
            return removed.pop();
        }
        None
    }

    fn has_room_for(&self, removed: &mut RemovedSaves) -> bool {
        if removed.checked_at.is_none_or(|at| at.elapsed() > CACHED) {
            removed.checked_at = Some(Instant::now());
            // A disk that cannot say counts as full.
            removed.is_disk_ample = self.is_disk_ample().unwrap_or(false);
        }
        removed.is_disk_ample && removed.bytes <= MAX_BYTES
    }

    fn is_disk_ample(&self) -> FsResult<bool> {
        let disk = rustix::fs::fstatvfs(self.inodes.root().fd()?)?;
        // btrfs has no fixed number of inodes.
        let has_inodes = disk.f_files == 0 || disk.f_favail >= AMPLE_INODES;
        Ok(has_inodes && disk.f_bavail.saturating_mul(disk.f_frsize) >= AMPLE_BYTES)
    }
}
