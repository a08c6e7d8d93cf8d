//! Drops the mount's copy of a large file behind the program that writes it.
//!
//! Where readers get passthrough, nobody reads that copy. It would take as much memory as the file, and the first reader would wait
//! until it is freed.

use super::replies::Adapter;
use crate::vfs::Ino;
use fuser::{INodeNo, Notifier};
use std::sync::OnceLock;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{self, SyncSender};

const STRETCH_BYTES: u64 = 2 << 20;
/// If the thread is further behind, the pages stay.
const QUEUED_STRETCHES: usize = 64;

/// Leads to the thread that drops stretches, once the mount has needed it.
pub(super) type DropBehind = OnceLock<SyncSender<(Ino, u64)>>;

/// The start of the last stretch that lies before a write, if this write is the first behind it.
fn left_behind(offset: u64, length: u64) -> Option<u64> {
    let end = offset / STRETCH_BYTES * STRETCH_BYTES;
    end.checked_sub(STRETCH_BYTES).filter(|_| offset - end < length)
}

impl Adapter {
    /// A handle that cannot read has written these bytes.
    pub(super) fn drop_behind(&self, ino: Ino, offset: u64, length: u64) {
        let has_passthrough = self.recorder.as_ref().is_some_and(|recorder| recorder.through.load(Ordering::Acquire));
        if has_passthrough
            && let Some(start) = left_behind(offset, length)
            && let Some(kernel) = self.notifier.get()
        {
            let stretches = self.drop_behind.get_or_init(|| start_dropping(kernel.clone()));
            let _stays_cached = stretches.try_send((ino, start));
        }
    }
}

/// The kernel waits for pages that are in use by requests, so this needs a thread that answers none.
fn start_dropping(kernel: Notifier) -> SyncSender<(Ino, u64)> {
    let (sender, stretches) = mpsc::sync_channel::<(Ino, u64)>(QUEUED_STRETCHES);
    let dropping = crate::threads::spawn("drop-behind", move || {
        for (ino, start) in stretches {
            // An error means that nothing is cached.
            let _not_cached = kernel.inval_inode(INodeNo(ino.0), start.cast_signed(), STRETCH_BYTES.cast_signed());
        }
    });
    if let Err(error) = dropping {
        tracing::debug!(%error, "written files stay in the mount's cache");
    }
    sender
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sequential_writer_leaves_each_stretch_behind_once() {
        for length in [4_096, 100_003, 1 << 20] {
            let offsets = (0..STRETCH_BYTES * 7 / 2 + 1).step_by(length as usize);
            let left: Vec<u64> = offsets.filter_map(|offset| left_behind(offset, length)).collect();
            assert_eq!(left, [0, STRETCH_BYTES, 2 * STRETCH_BYTES]);
        }
    }
}
