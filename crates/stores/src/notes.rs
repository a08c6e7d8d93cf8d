//! Notes that other parts leave for the next upload. Each has its own row, so an upload cannot clear one that it has not seen.
//!
//! A note is for all stores. Before an upload, each store gets its own copy of it.

use crate::rebuild::Contents;
use crate::{Slot, Table, settings};
use borsh::{BorshDeserialize, BorshSerialize};
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use wizefs_api::now_us;
use wizefs_datadir::root::Root;
use wizefs_ledger::{BucketId, Ledger, LedgerError, Row};

/// Begins the row of an [`Erased`]. The id of the bucket and a time follow.
const ERASED: &[u8] = b"offsite/erased/";
/// Begins a row whose value is the key of a changed private row. A time and that key follow.
pub const CHANGED: &[u8] = b"offsite/changed/";
/// Begins the private rows of a shard about its main chain. They have the proofs of its anchors, so the store gets them.
pub const MAIN_CHAIN: &str = "main/";
/// Begins the row with the key file of a deleted bucket, while its backup waits. Its id follows.
pub const KEY_FILES: &[u8] = b"offsite/key/";
/// The row of the clock that the waits use.
pub const CLOCK: &[u8] = b"offsite/clock";
/// Begins the row that describes the backup of a protected archive. The id of its bucket follows.
pub const ARCHIVES: &[u8] = b"archive/";
/// The row that is there once somebody else has seen another history of this log.
pub const SECOND_HISTORY: &[u8] = b"second-history";
/// Begins the row of each writer of a store that was removed while others stayed.
pub const REMOVED_WRITERS: &[u8] = b"offsite/removed/";
/// The rows that go with the last store.
pub const SHARED: [&[u8]; 5] = [ERASED, CHANGED, KEY_FILES, CLOCK, REMOVED_WRITERS];

/// One distribution at a time, or a store could get a note again that it has just cleared.
static DISTRIBUTING: Mutex<()> = Mutex::new(());

/// Keys and values.
pub type Rows = Vec<(Vec<u8>, Vec<u8>)>;

/// A person has erased something in a bucket, so it must leave the stores too.
#[derive(Debug, Clone, Default, BorshSerialize, BorshDeserialize)]
pub struct Erased {
    /// All versions that were replaced before this position are erased.
    pub before: u64,
    /// The files whose earlier extended attributes are erased.
    pub inodes: Vec<u64>,
    /// Whether the store was away meanwhile.
    pub was_away: bool,
}

pub fn scan(ledger: &Ledger, prefix: &[u8]) -> Result<Rows, LedgerError> {
    let mut rows = Rows::new();
    ledger.local_scan(prefix, &mut |key, value| {
        rows.push((key.to_vec(), value.to_vec()));
        ControlFlow::Continue(())
    })?;
    Ok(rows)
}

pub fn has_any(ledger: &Ledger, prefix: &[u8]) -> Result<bool, LedgerError> {
    let mut has_one = false;
    ledger.local_scan(prefix, &mut |_, _| {
        has_one = true;
        ControlFlow::Break(())
    })?;
    Ok(has_one)
}

/// Give each store its copy of the new notes.
pub fn distribute(root: &Root, ledger: &Ledger) -> Result<(), LedgerError> {
    let _distributing = DISTRIBUTING.lock();
    let slots = Slot::used(root);
    let mut rows: Vec<Row> = Vec::new();
    for (prefix, table) in [(ERASED, Table::Erased), (CHANGED, Table::Changed)] {
        for (key, value) in scan(ledger, prefix)? {
            rows.extend(slots.iter().map(|slot| (slot.key(table, &key[prefix.len()..]), Some(value.clone()))));
            rows.push((key, None));
        }
    }
    if rows.is_empty() { Ok(()) } else { ledger.write_local(&rows) }
}

impl Erased {
    /// The note for all stores. `None` without one.
    pub fn row(&self, root: &Root, bucket: &BucketId) -> Option<Row> {
        let key = [ERASED, &bucket.0, &stamped(&[])].concat();
        settings::is_set(root).then(|| (key, borsh::to_vec(self).ok()))
    }

    /// The note for one store.
    pub fn row_for(&self, slot: Slot, bucket: &BucketId) -> Row {
        (slot.key(Table::Erased, &[&bucket.0, &stamped(&[])[..]].concat()), borsh::to_vec(self).ok())
    }

    /// One such note for each bucket that a store has.
    pub fn rows_for_all(&self, slot: Slot, contents: &Contents) -> Vec<Row> {
        let buckets: BTreeSet<BucketId> = contents.packs.keys().map(|pack| pack.bucket).collect();
        buckets.iter().map(|id| self.row_for(slot, id)).collect()
    }

    /// The buckets of which a store has notes.
    pub fn buckets(ledger: &Ledger, slot: Slot) -> Result<BTreeSet<BucketId>, LedgerError> {
        let notes = slot.scan(ledger, Table::Erased, &[])?;
        Ok(notes.iter().filter_map(|(key, _)| key.first_chunk().copied().map(wizefs_ledger::Hash)).collect())
    }

    /// The notes of one store, about one bucket or all, each with its key. One that cannot be decoded still causes a sweep.
    pub fn all(ledger: &Ledger, slot: Slot, bucket: Option<&BucketId>) -> Result<Vec<(Vec<u8>, Erased)>, LedgerError> {
        let notes = scan(ledger, &slot.key(Table::Erased, bucket.map_or(&[], |id| &id.0)))?;
        Ok(notes.into_iter().map(|(key, value)| (key, borsh::from_slice(&value).unwrap_or_default())).collect())
    }
}

/// The present time, and then these bytes.
pub(super) fn stamped(rest: &[u8]) -> Vec<u8> {
    [&now_us().to_be_bytes(), rest].concat()
}

/// A private row that each base has, and the note which lets the next step take it.
pub fn backed_up(row: Row) -> [Row; 2] {
    let note = ([CHANGED, &stamped(&row.0)].concat(), Some(row.0.clone()));
    [row, note]
}

/// Write such a row, in a root with or without a store.
pub fn write_backed_up(root: &Root, ledger: &Ledger, row: Row) -> Result<(), LedgerError> {
    if settings::is_set(root) { ledger.write_local(&backed_up(row)) } else { ledger.write_local(&[row]) }
}
