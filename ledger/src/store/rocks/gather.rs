//! Merges the small files of the store, which short commands and checks leave behind.

use std::time::Duration;

use rocksdb::{BottommostLevelCompaction, CompactOptions, ErrorKind, WaitForCompactOptions};

use crate::reserve::PLENTY;
use crate::store::{Column, Store, StoreError};

use super::{RocksStore, classify, handle};

/// Table files below this size, in bytes, are merged when [`MANY`] of them follow each other.
const SMALL: usize = 1 << 20;
const MANY: usize = 64;
/// RocksDB merges the newest files of a column in the background when there are four of them. A command that ends earlier
/// interrupts that. So the opening waits for it when a column has this many, but no longer than `MERGING`.
const BEHIND: usize = 8;
const MERGING: Duration = Duration::from_secs(5);

impl RocksStore {
    /// Merge the small files that each opening leaves, because years of commands without a node would leave a million. RocksDB
    /// only moves files that do not overlap, as those of a column that grows at its end, and those with a single key.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub(crate) fn gather(&self) -> Result<(), StoreError> {
        self.gather_runs(MANY)
    }

    /// Merge small files where at least `count` of them follow each other.
    pub(super) fn gather_runs(&self, count: usize) -> Result<(), StoreError> {
        // A failed compaction would leave a store that refuses writes.
        if self.free_space().is_some_and(|free| free < PLENTY) {
            return Ok(());
        }
        let db = self.db()?;
        let files = db.live_files().map_err(classify)?;
        let mut compact = CompactOptions::default();
        compact.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
        for column in Column::ALL {
            let mut own: Vec<_> = files.iter().filter(|file| file.column_family_name == column.name()).collect();
            own.sort_by(|one, other| one.start_key.cmp(&other.start_key));
            for small in own.split(|file| file.size >= SMALL).filter(|small| small.len() >= count) {
                // The range stops where the last file begins, because that file can reach across many large ones.
                let from = small[0].start_key.as_deref();
                let to = small[small.len() - 1].start_key.as_deref();
                db.compact_range_cf_opt(handle(&db, column)?, from, to, &compact);
            }
        }
        let newest = |column: Column| {
            files.iter().filter(|file| file.level == 0 && file.column_family_name == column.name()).count()
        };
        if Column::ALL.into_iter().any(|column| newest(column) >= BEHIND) {
            let mut wait = WaitForCompactOptions::default();
            wait.set_timeout(MERGING.as_micros() as u64);
            match db.wait_for_compact(&wait) {
                Err(error) if error.kind() != ErrorKind::TimedOut => return Err(classify(error)),
                _ => {}
            }
        }
        Ok(())
    }
}
