//! Writes that may not be on the disk yet, kept in memory.
//!
//! A disk that fails for a moment may lose them, and the process that made them continues as if they were stored.

use std::collections::{BTreeMap, VecDeque};

use super::{Batch, Column, Read, StoreError};

/// Maximum size of these writes, in bytes, before the store is synced.
const MOST: usize = 16 << 20;

/// Rows by column and key, with the last written value; none for a removed one.
type Outcome<'a> = BTreeMap<(Column, &'a [u8]), Option<&'a [u8]>>;

/// The writes since the last sync, in order.
#[derive(Debug, Default)]
pub(super) struct Unsynced {
    batches: VecDeque<Batch>,
    /// Number of the first batch.
    first: u64,
    bytes: usize,
    /// A write that failed after them. It may be on the disk too.
    failed: Option<Batch>,
}

impl Unsynced {
    /// Keep a batch that was written but not synced.
    pub(super) fn written(&mut self, batch: Batch) {
        self.bytes += size(&batch);
        self.batches.push_back(batch);
    }

    /// Keep a batch whose write failed.
    pub(super) fn failed(&mut self, batch: Batch) {
        // Later ones are refused without being tried.
        self.failed.get_or_insert(batch);
    }

    /// The number that the next batch gets.
    pub(super) fn next(&self) -> u64 {
        self.first + self.batches.len() as u64
    }

    /// Drop all batches before this number, because they are on the disk.
    pub(super) fn synced(&mut self, until: u64) {
        while self.first < until
            && let Some(batch) = self.batches.pop_front()
        {
            self.first += 1;
            self.bytes -= size(&batch);
        }
        if until == u64::MAX {
            self.failed = None;
        }
    }

    /// Whether it is time for a sync.
    pub(super) fn is_large(&self) -> bool {
        self.bytes > MOST
    }

    /// What must be written again to a store that was reopened: everything, if something is missing. The store then has the first
    /// of these writes and lacks the others, so writing all of them again restores it.
    pub(super) fn lost(&self, read: &dyn Read) -> Result<Option<Batch>, StoreError> {
        let mut rows = Outcome::new();
        add(&mut rows, self.batches.iter());
        if holds(read, &rows)? {
            return Ok(None);
        }
        add(&mut rows, self.failed.iter());
        if holds(read, &rows)? {
            return Ok(None);
        }
        Ok(Some(Batch { rows: self.batches.iter().flat_map(|batch| batch.rows.iter().cloned()).collect() }))
    }
}

fn size(batch: &Batch) -> usize {
    batch.rows.iter().map(|(_, key, value)| key.len() + value.as_ref().map_or(0, Vec::len)).sum()
}

fn add<'a>(rows: &mut Outcome<'a>, batches: impl Iterator<Item = &'a Batch>) {
    for (column, key, value) in batches.flat_map(|batch| &batch.rows) {
        rows.insert((*column, key), value.as_deref());
    }
}

fn holds(read: &dyn Read, rows: &Outcome<'_>) -> Result<bool, StoreError> {
    for ((column, key), value) in rows {
        if read.get(*column, key)?.as_deref() != *value {
            return Ok(false);
        }
    }
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::memory::Rows;

    fn batch(rows: &[(&str, Option<&str>)]) -> Batch {
        let mut batch = Batch::default();
        for (key, value) in rows {
            match value {
                Some(value) => batch.put(Column::Local, *key, *value),
                None => batch.delete(Column::Local, *key),
            }
        }
        batch
    }

    /// What a disk may contain after a failure: the first writes, up to any of them, and the failed one only after all others.
    #[test]
    fn whatever_the_disk_lost_is_written_again_and_nothing_else() {
        let writes = [
            batch(&[("a", Some("1")), ("b", Some("1"))]),
            batch(&[("a", None)]),
            batch(&[("c", Some("3")), ("b", Some("3"))]),
            batch(&[("a", Some("4"))]),
        ];
        let failed = batch(&[("b", None), ("c", Some("5"))]);
        let mut unsynced = Unsynced::default();
        writes.iter().cloned().for_each(|batch| unsynced.written(batch));
        unsynced.failed(failed.clone());
        let states = |count: usize| {
            let mut rows = Rows::default();
            writes.iter().take(count).cloned().for_each(|batch| rows.apply(batch));
            rows
        };
        let whole = states(writes.len());
        for count in 0..writes.len() {
            let mut rows = states(count);
            rows.apply(unsynced.lost(&rows).unwrap().expect("something is missing"));
            assert_eq!(rows.0, whole.0, "{count}");
        }
        assert!(unsynced.lost(&whole).unwrap().is_none());
        let mut with_failed = whole.clone();
        with_failed.apply(failed);
        assert!(unsynced.lost(&with_failed).unwrap().is_none());
    }

    #[test]
    fn only_what_is_not_synced_is_kept() {
        let mut unsynced = Unsynced::default();
        unsynced.written(batch(&[("a", Some("1"))]));
        let until = unsynced.next();
        unsynced.written(batch(&[("b", Some("2"))]));
        unsynced.synced(until);
        assert_eq!((unsynced.batches.len(), unsynced.bytes, unsynced.next()), (1, 2, 2));
        unsynced.written(Batch { rows: vec![(Column::Local, vec![0; MOST], None)] });
        assert!(unsynced.is_large());
        unsynced.synced(u64::MAX);
        assert_eq!((unsynced.batches.len(), unsynced.bytes, unsynced.is_large()), (0, 0, false));
    }
}
