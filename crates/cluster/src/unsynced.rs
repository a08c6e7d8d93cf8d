//! Lets the master sync an entry of its log while the followers receive and sync it.
//!
//! openraft sends an entry only after the log has reported it as stored, so the log reports it early. Two rules keep that safe:
//!
//! - openraft may count the entry as committed too early. So nobody applies it, or hears of the commit, before the sync has ended.
//! - A power cut may take an entry from the master that a follower has. If the master then continued its term, two different entries
//!   would have one id. So its stored vote first stops saying that it has won, and after a restart it must be elected again.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use wizefs_ledger::{Ledger, LedgerError};

use crate::disk::Disk;

/// The entries that the master has written, but not yet synced.
pub(crate) struct Unsynced {
    disk: Arc<Disk>,
    /// The index of the first one.
    first: Mutex<Option<u64>>,
    /// Held during their sync.
    syncing: tokio::sync::Mutex<()>,
    /// Whether other nodes vote. The only voter waits for no follower, and would lose its term for nothing.
    is_useful: AtomicBool,
}

impl Unsynced {
    pub(crate) fn new(disk: &Arc<Disk>) -> Arc<Unsynced> {
        Arc::new(Unsynced {
            disk: Arc::clone(disk),
            first: Mutex::default(),
            syncing: tokio::sync::Mutex::default(),
            is_useful: AtomicBool::new(false),
        })
    }

    pub(crate) fn is_useful(&self) -> bool {
        self.is_useful.load(Ordering::Relaxed)
    }

    pub(crate) fn set_useful(&self, is_useful: bool) {
        self.is_useful.store(is_useful, Ordering::Relaxed);
    }

    /// Begin to sync the entries that were just written, from this index on.
    pub(crate) async fn begin_sync(self: &Arc<Unsynced>, first: u64) -> Result<(), LedgerError> {
        // A sync that is already running may not include them.
        self.sync_through(u64::MAX).await?;
        *self.first.lock() = Some(first);
        let unsynced = Arc::clone(self);
        // Whoever needs the entries repeats a failed sync, and gets the error.
        tokio::spawn(async move { unsynced.sync_through(first).await });
        Ok(())
    }

    /// Wait until the entries up to this index are on the disk.
    pub(crate) async fn sync_through(&self, index: u64) -> Result<(), LedgerError> {
        let is_needed = || self.first.lock().is_some_and(|first| first <= index);
        if is_needed() {
            let _one_at_a_time = self.syncing.lock().await;
            if is_needed() {
                self.disk.retry(Ledger::sync).await?;
                *self.first.lock() = None;
            }
        }
        Ok(())
    }
}
