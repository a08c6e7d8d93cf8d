//! The private rows of the ledger that belong to versions. Their keys do not begin with a bucket's id, because those rows go with
//! the bucket's folder. The tag `f` is that of [`wizefs_datadir::root::rows::forgotten`]. Earlier formats have used `k`, `p`, `t` and `u`.

use borsh::{BorshDeserialize, BorshSerialize};
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::manifest::{Part, Written};
use wizefs_fs::packs::PackRows;
use wizefs_fs::{RowVisitor, SinkError};
use wizefs_ledger::store::StoreError;
use wizefs_ledger::{BucketId, Ledger, LedgerError, Row};
use wizefs_stores::format::PackName;
use wizefs_stores::{Slot, Table};

/// Begins the index of a bucket's packs.
const INDEX: u8 = b'i';
/// The row of [`super::tally::Tally`].
pub(super) const TALLY: u8 = b'T';
/// Begins the rows of present contents that are not kept.
pub(super) const UNKEPT: u8 = b'U';
/// Begins the rows with the new parts of manifests. The hash of the head follows.
pub(super) const MANIFEST: u8 = b'm';
/// Begins the rows of files whose earlier extended attributes are being erased. The inode follows.
pub(super) const ERASED_XATTRS: u8 = b'x';
/// The row of [`super::retention::Retention`].
pub(super) const RETENTION: u8 = b'K';
/// The row of [`super::days::Days`].
pub(super) const DAYS: u8 = b'd';
/// The row with the checkpoints of the thinned history.
pub(super) const CHECKPOINTS: u8 = b'c';
/// The row with the changes of rollbacks.
pub(super) const UNDONE: u8 = b'r';
/// The row of a copy that has not learnt the mode of its home yet.
pub(super) const UNASKED: u8 = b'a';
/// The row with the index of the last change of the exclusions that the tally has followed.
pub(super) const EXCLUSIONS: u8 = b'E';
/// The row of a bucket whose history must be counted again.
pub(super) const RECOUNT: u8 = b'C';
/// The row that takes its place until that count is finished, so that a later request is not lost.
pub(super) const RECOUNTING: u8 = b'G';
/// Begins the row of a bucket whose packs may still have bytes that were erased. The bucket's id follows.
const ERASURE: &[u8] = b"erasure";

/// Begins all rows of a bucket, except that of an erasure.
pub(super) fn prefix(bucket: &BucketId) -> Vec<u8> {
    [b"vers", &bucket.0[..]].concat()
}

pub(super) fn key(bucket: &BucketId, tag: u8, rest: &[u8]) -> Vec<u8> {
    [&prefix(bucket)[..], &[tag], rest].concat()
}

/// Begins the rows of the index of a bucket's local packs.
pub(super) fn index(bucket: &BucketId) -> Vec<u8> {
    key(bucket, INDEX, &[])
}

pub(super) fn forgotten(bucket: &BucketId, put: &wizefs_ledger::TxId) -> Vec<u8> {
    [&wizefs_datadir::root::rows::forgotten(bucket)[..], &put.0].concat()
}

pub(super) fn erasure(bucket: &BucketId) -> Vec<u8> {
    [ERASURE, &bucket.0].concat()
}

/// The buckets with an unfinished erasure.
pub(super) fn erasures(ledger: &Ledger) -> Result<Vec<BucketId>> {
    let mut buckets = Vec::new();
    let scanned = ledger.local_scan(ERASURE, &mut |key, _| {
        buckets.extend(key[ERASURE.len()..].try_into().ok().map(wizefs_ledger::Hash));
        ControlFlow::Continue(())
    });
    Ok(scanned.map(|()| buckets)?)
}

/// A row that cannot be decoded counts as missing.
pub(super) fn get<T: BorshDeserialize>(ledger: &Ledger, key: &[u8]) -> Result<Option<T>> {
    Ok(ledger.local(key)?.and_then(|value| borsh::from_slice(&value).ok()))
}

pub(super) fn set(key: Vec<u8>, value: &impl BorshSerialize) -> Result<wizefs_ledger::Row> {
    Ok((key, Some(borsh::to_vec(value).map_err(|e| Error::io(Kind::Internal, "cannot encode a row", &e))?)))
}

/// The index of one bucket's packs.
pub(crate) struct Index {
    ledger: Arc<Ledger>,
    prefix: Vec<u8>,
}

impl Index {
    pub(crate) fn new(ledger: &Arc<Ledger>, bucket: &BucketId) -> Index {
        Index { ledger: Arc::clone(ledger), prefix: index(bucket) }
    }

    pub(super) fn of_store(ledger: &Arc<Ledger>, slot: Slot, bucket: &BucketId) -> Index {
        Index { ledger: Arc::clone(ledger), prefix: slot.key(Table::Index, &bucket.0) }
    }

    fn key(&self, key: &[u8]) -> Vec<u8> {
        [&self.prefix, key].concat()
    }
}

impl PackRows for Index {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        self.ledger.local(&self.key(key)).map_err(trouble)
    }

    fn scan(&self, from: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        let visit = &mut |key: &[u8], value: &[u8]| visit(&key[self.prefix.len()..], value);
        self.ledger.local_scan_from(&self.prefix, &self.key(from), visit).map_err(trouble)
    }

    fn write(&self, rows: Vec<wizefs_fs::Row>) -> Result<(), SinkError> {
        let rows: Vec<_> = rows.into_iter().map(|row| (self.key(&row.key), row.value)).collect();
        self.ledger.write_local(&rows).map_err(trouble)
    }

    fn sync(&self) -> Result<(), SinkError> {
        self.ledger.sync().map_err(trouble)
    }
}

/// The row that marks a pack of a store as suspect or as doubted.
pub fn mark_row(slot: Slot, table: Table, pack: &PackName, is_set: bool) -> Row {
    (slot.key(table, &pack.to_key()), is_set.then(Vec::new))
}

/// What an erasure is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub enum Erasure {
    Contents,
    /// Its hashes go too, also from the files that once had the index of the packs.
    Transaction,
}

/// A manifest with more new parts gets no row.
const MAX_ADDED: usize = 4096;

/// The manifest before, and the parts that were added to it.
pub(crate) type Added = (Part, Vec<(Part, Option<u64>)>);

/// The row that saves a sweep from reading a manifest, which may be in the offsite store only.
pub(crate) fn row_of(bucket: &BucketId, written: &Written) -> Option<wizefs_ledger::Row> {
    let added: Added = (written.base.filter(|_| written.added.len() <= MAX_ADDED)?, written.added.clone());
    // The row is only a shortcut.
    set(key(bucket, MANIFEST, &written.head.blake3), &added).ok()
}

/// Begins the rows of the versions that a person has erased. The store has them, so that a rescue does not revive one.
pub fn forgotten_rows(bucket: &BucketId) -> Vec<u8> {
    wizefs_datadir::root::rows::forgotten(bucket)
}

/// The row that lets the next job erase all records which no version of a bucket needs.
pub(crate) fn erasure_row(bucket: &BucketId) -> Result<Row> {
    set(erasure(bucket), &Erasure::Contents)
}

pub(crate) fn trouble(error: LedgerError) -> SinkError {
    match error {
        LedgerError::Full => SinkError::NoSpace(error.to_string()),
        LedgerError::Store(StoreError::Io(why) | StoreError::Locked(why)) => SinkError::Failing(why),
        LedgerError::Poisoned(_) | LedgerError::Store(_) | LedgerError::Refused(_) | LedgerError::Spent(_) => {
            SinkError::Broken(error.to_string())
        }
    }
}
