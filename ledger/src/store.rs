//! Where the ledger stores its bytes: ordered rows in named columns, written in atomic batches.

use std::io::ErrorKind;
use std::ops::ControlFlow;

#[cfg(test)]
pub(crate) mod conformance;
#[cfg(test)]
pub(crate) mod crash;
pub(crate) mod layer;
pub mod memory;
pub mod rocks;
mod unsynced;

/// The ledger's tables.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Column {
    /// Single values: genesis parameters, tip, checkpoint, first pending number.
    Meta,
    /// Log index (u64 big-endian) to canonical transaction bytes, or the stub of an erased one.
    Transactions,
    /// Height (u64 big-endian) to block.
    Blocks,
    /// Level (u8) and tile number (u64 big-endian) to up to 256 hashes of the log.
    Tiles,
    /// Nodes of the state map.
    Nodes,
    /// What the state map holds, and counts kept beside it.
    State,
    /// Indexes to find transactions and blocks; derived.
    Index,
    /// Pending number (u64 big-endian) to canonical transaction bytes.
    Mempool,
    /// The node's private rows, which are not part of the chain.
    Local,
}

impl Column {
    /// Every column.
    pub const ALL: [Column; 9] = [
        Column::Meta,
        Column::Transactions,
        Column::Blocks,
        Column::Tiles,
        Column::Nodes,
        Column::State,
        Column::Index,
        Column::Mempool,
        Column::Local,
    ];

    /// Whether all of it follows from the chain, so that it can be rebuilt.
    pub(crate) fn is_derived(self) -> bool {
        matches!(self, Column::Tiles | Column::Nodes | Column::State | Column::Index)
    }

    /// Its name on disk.
    pub fn name(self) -> &'static str {
        match self {
            Column::Meta => "meta",
            Column::Transactions => "transactions",
            Column::Blocks => "blocks",
            Column::Tiles => "tiles",
            Column::Nodes => "nodes",
            Column::State => "state",
            Column::Index => "index",
            Column::Mempool => "mempool",
            Column::Local => "local",
        }
    }
}

/// Writes that are applied together or not at all. A later write of a row wins.
#[derive(Debug, Clone, Default)]
pub struct Batch {
    pub(crate) rows: Vec<(Column, Vec<u8>, Option<Vec<u8>>)>,
}

impl Batch {
    /// Set a row.
    pub fn put(&mut self, column: Column, key: impl Into<Vec<u8>>, value: impl Into<Vec<u8>>) {
        self.rows.push((column, key.into(), Some(value.into())));
    }

    /// Remove a row, if it is there.
    pub fn delete(&mut self, column: Column, key: impl Into<Vec<u8>>) {
        self.rows.push((column, key.into(), None));
    }
}

/// Whether a write is on the disk when it returns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SyncMode {
    /// Passed to the kernel: survives a crash of the process, but not of the machine.
    Buffered,
    /// On the disk, with everything written before it.
    Synced,
}

/// The direction of a scan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// From the key upwards.
    Forward,
    /// From the key downwards.
    Backward,
}

/// Why the store failed, grouped by what the caller can do.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// There is no space, and nothing of the batch was written. Try again when there is some.
    #[error("the disk of the ledger is full")]
    Full,
    /// Bytes on disk are not what was written.
    #[error("damaged: {0}")]
    Corrupt(String),
    /// Another process has the store open.
    #[error("in use by another process: {0}")]
    Locked(String),
    /// Any other failure of the disk or the engine. It may be temporary, and says nothing about the stored data.
    #[error("{0}")]
    Io(String),
}

impl From<std::io::Error> for StoreError {
    fn from(error: std::io::Error) -> StoreError {
        match error.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => StoreError::Full,
            _ => StoreError::Io(error.to_string()),
        }
    }
}

/// Called with the key and value of each row.
pub type Visitor<'a> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'a;

/// Read access to the live store or to a snapshot of it, from any number of threads.
pub trait Read: Sync {
    /// The value of a row.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn get(&self, column: Column, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError>;

    /// Visit rows in key order from the first at or after (backward: at or before) `from`, until the visitor breaks.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn scan(
        &self,
        column: Column,
        from: &[u8],
        direction: Direction,
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError>;

    /// Visit the rows that start with `prefix` in key order, from the first at or after `from`, which also starts with it.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn scan_within(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        self.scan(column, from, Direction::Forward, &mut |key, value| {
            if key.starts_with(prefix) { visit(key, value) } else { ControlFlow::Break(()) }
        })
    }
}

/// A store. Conformance tests run against every implementation.
pub trait Store: Read + Send + Sync {
    /// Write a batch completely or not at all.
    ///
    /// # Errors
    /// See [`StoreError`]. After [`StoreError::Full`] and a successful [`Store::recover`], neither a reader nor a reopened store
    /// sees anything of the batch.
    fn write(&self, batch: Batch, durability: SyncMode) -> Result<(), StoreError>;

    /// Sync all earlier writes to the disk.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn sync(&self) -> Result<(), StoreError>;

    /// Run `work` on an unchanging view of the store.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn snapshot(&self, work: &mut dyn FnMut(&dyn Read)) -> Result<(), StoreError>;

    /// Restore the store to its last complete write after a failed one. The caller must look up whether the failed write is in
    /// it.
    ///
    /// # Errors
    /// The cause persists. The store can still be read, unless the disk does not allow that either.
    fn recover(&self) -> Result<(), StoreError>;

    /// Empty a derived column without reading it, so that damage in it does not matter. It is empty on the disk when this
    /// returns, even if earlier writes to other columns are not synced yet. After a crash in between, the column may be missing.
    /// Opening the damaged store for a rebuild then creates it again.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn clear(&self, column: Column) -> Result<(), StoreError>;

    /// Rewrite the files that may still hold earlier values of rows whose keys start with these prefixes, so that those values
    /// are gone from the disk.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn purge(&self, beginnings: &[(Column, Vec<u8>)]) -> Result<(), StoreError>;

    /// Read the files that only a start reads. If it `can_write`, the rows in memory are written to new files first.
    ///
    /// # Errors
    /// [`StoreError::Corrupt`] if the store would not open again.
    fn check_files(&self, _can_write: bool) -> Result<(), StoreError> {
        Ok(())
    }

    /// Merge the small files that checks and purges leave. The store must be undamaged.
    ///
    /// # Errors
    /// See [`StoreError`].
    fn merge_small_files(&self) -> Result<(), StoreError> {
        Ok(())
    }

    /// Forget what was read before, so that a check sees the files.
    fn drop_cache(&self) {}

    /// Free bytes on the disk of the store; `None` if that has no meaning.
    fn free_space(&self) -> Option<u64>;
}

/// Visit the rows whose keys start with `prefix`, in key order.
///
/// # Errors
/// See [`StoreError`].
pub fn scan_prefix(read: &dyn Read, column: Column, prefix: &[u8], visit: &mut Visitor<'_>) -> Result<(), StoreError> {
    read.scan_within(column, prefix, prefix, visit)
}
