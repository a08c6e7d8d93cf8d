//! A store in memory whose writes can fail, and whose syncs are counted.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use parking_lot::Mutex;
use wizefs_ledger::store::memory::{MemoryStore, Rows};
use wizefs_ledger::store::{Batch, Column, Direction, Read, Store, StoreError, SyncMode, Visitor};

/// What goes wrong with the disk of a node, and what it has done.
#[derive(Default)]
pub(super) struct Faults {
    /// The error of every write and sync.
    pub(super) lasting: Mutex<Option<StoreError>>,
    /// After this many more writes and syncs, one takes effect, but reports an error.
    pub(super) once_after: Mutex<Option<usize>>,
    /// Whether syncs fail, while other writes work.
    pub(super) cannot_sync: AtomicBool,
    /// Number of reads of raft's entries, and of the row that says how far they are applied.
    pub(super) log_reads: AtomicUsize,
    /// Number of reads of rows of the state.
    pub(super) state_reads: AtomicUsize,
    /// Whether reads fail.
    pub(super) is_unreadable: AtomicBool,
    pub(super) syncs: AtomicUsize,
    /// What a power cut leaves. It is kept up to date once a test has set it.
    pub(super) synced: Mutex<Option<Rows>>,
    /// Number of scans of private rows.
    pub(super) scans: AtomicUsize,
}

pub(super) struct FaultyStore {
    pub(super) rows: Arc<MemoryStore>,
    pub(super) faults: Arc<Faults>,
}

impl FaultyStore {
    fn attempt(&self, mode: SyncMode, work: impl FnOnce() -> Result<(), StoreError>) -> Result<(), StoreError> {
        self.recover()?;
        if mode == SyncMode::Synced && self.faults.cannot_sync.load(Ordering::Relaxed) {
            return Err(StoreError::Io("no sync".into()));
        }
        work()?;
        self.faults.syncs.fetch_add(usize::from(mode == SyncMode::Synced), Ordering::Relaxed);
        if let (SyncMode::Synced, Some(synced)) = (mode, &mut *self.faults.synced.lock()) {
            *synced = self.rows.rows();
        }
        let mut left = self.faults.once_after.lock();
        let fails = *left == Some(0);
        *left = left.and_then(|left| left.checked_sub(1));
        if fails { Err(StoreError::Io("one error".into())) } else { Ok(()) }
    }
}

impl Read for FaultyStore {
    fn get(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        let is_log = key.starts_with(b"raft/log/") || key == b"raft/applied";
        self.faults.log_reads.fetch_add(usize::from(is_log), Ordering::Relaxed);
        self.faults.state_reads.fetch_add(usize::from(column == Column::State), Ordering::Relaxed);
        match self.faults.is_unreadable.load(Ordering::Relaxed) {
            true => Err(StoreError::Io("unreadable".into())),
            false => self.rows.get(column, key),
        }
    }

    fn scan(
        &self,
        column: Column,
        from: &[u8],
        direction: Direction,
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        self.faults.scans.fetch_add(usize::from(column == Column::Local), Ordering::Relaxed);
        self.rows.scan(column, from, direction, visit)
    }
}

impl Store for FaultyStore {
    fn write(&self, batch: Batch, mode: SyncMode) -> Result<(), StoreError> {
        self.attempt(mode, || self.rows.write(batch, mode))
    }

    fn sync(&self) -> Result<(), StoreError> {
        self.attempt(SyncMode::Synced, || Ok(()))
    }

    fn snapshot(&self, work: &mut dyn FnMut(&dyn Read)) -> Result<(), StoreError> {
        self.rows.snapshot(work)
    }

    fn recover(&self) -> Result<(), StoreError> {
        self.faults.lasting.lock().clone().map_or(Ok(()), Err)
    }

    fn clear(&self, column: Column) -> Result<(), StoreError> {
        self.rows.clear(column)
    }

    fn purge(&self, beginnings: &[(Column, Vec<u8>)]) -> Result<(), StoreError> {
        self.rows.purge(beginnings)
    }

    fn free_space(&self) -> Option<u64> {
        None
    }
}
