//! Limits the removed files that still wait for their hashes. Each keeps its descriptor and its space until then.

use super::Recorder;
use crate::error::FsResult;
use crate::inode::Inode;
use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// This many may always wait.
const FEW: usize = 32;
/// More may wait while they have at most this many bytes together,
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

impl Recorder {
    /// A file that was written is about to lose a name. If its space matters, recording lets go of it without waiting for a pause.
    pub(super) fn note_removal(&self, inode: &Arc<Inode>, bytes: u64) {
        let mut removed = self.removed_saves.lock();
        while removed.files.front().is_some_and(|(oldest, _)| oldest.strong_count() == 0) {
            removed.pop();
        }

        let bytes = bytes.min(MAX_BYTES + 1);
        removed.files.push_back((Arc::downgrade(inode), bytes));
        removed.bytes += bytes;
        let has_room = self.has_room_for(&mut removed);
        drop(removed);

        if !has_room && self.queue.hurry(inode) {
            self.stream.hurry();
        }
    }

    /// Hash the oldest if there are too many. Call this before [`Recorder::keep_saves`], without a lock.
    pub(crate) fn limit_removed(&self) {
        let mut removed = self.removed_saves.lock();
        if removed.files.len() <= FEW {
            return;
        }
        let has_descriptors = removed.files.len() < self.inodes.spare_descriptors();
        if self.is_own_and_local(self.inodes.root()) && has_descriptors && self.has_room_for(&mut removed) {
            return;
        }

        let oldest = removed.pop();
        drop(removed);
        if let Some(oldest) = oldest.and_then(|oldest| oldest.upgrade()) {
            self.hash_views(&oldest);
        }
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
