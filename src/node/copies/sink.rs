//! The change sink of a copy. The chain already has the changes in the bucket, so this sink records none there. It
//! keeps the rows of the bucket's table, and marks paths that may differ from the chain, so that they are fetched
//! again.

use crate::notary::{bucket_key, trouble};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_fs::{BucketPath, Cause, Change, ChangeSink, Row, RowVisitor, SinkError};
use wizefs_ledger::{BucketId, Ledger, LedgerError, Space, TreePath};

/// Rows of marked paths, which may differ from the chain.
const TO_DO: u8 = b't';
/// Row with the last number that this copy gave to a change. When the bucket is handed over, its numbers continue from
/// the last one on the chain.
const LAST: u8 = b'f';

/// Row with the position in the log up to which a copy has marked the changed paths.
const SEEN: u8 = b's';

/// Row of a bucket whose home was set back to an old copy of its root. Until its files are up to date, it is treated as a copy.
const BEHIND: u8 = b'b';

/// Get the key of the row [`BEHIND`].
pub(crate) fn behind_row(bucket: &BucketId) -> Vec<u8> {
    bucket_key(bucket, BEHIND, &[])
}

/// Get the key of the row [`SEEN`].
pub(crate) fn seen_row(bucket: &BucketId) -> Vec<u8> {
    bucket_key(bucket, SEEN, &[])
}

/// Make the rows that delete what only copies have.
pub(crate) fn rows_of_copy(bucket: &BucketId) -> [wizefs_ledger::Row; 3] {
    [(seen_row(bucket), None), (behind_row(bucket), None), (bucket_key(bucket, LAST, &[]), None)]
}

thread_local! {
    /// Whether this thread is updating a copy from the chain.
    static FOLLOWS: Cell<bool> = const { Cell::new(false) };
}

/// Do `work`, which updates copies from the chain. Nothing else may change them.
pub(crate) fn following<T>(work: impl FnOnce() -> T) -> T {
    /// Resets the flag even if the work panics, because threads are reused.
    struct Ended;
    impl Drop for Ended {
        fn drop(&mut self) {
            FOLLOWS.set(false);
        }
    }
    FOLLOWS.set(true);
    let _ended = Ended;
    wizefs_fs::ignoring_write_protection(work)
}

/// How to compare a marked path with the chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ToDo {
    /// Compare the chain with what the copy's table has for the path.
    Look = 0,
    /// Read the file again, because the table may be wrong.
    Read = 1,
}

/// Receives the changes in one copy.
pub(crate) struct Follower {
    ledger: Arc<Ledger>,
    bucket: BucketId,
    /// Why programs cannot change the copy.
    why: String,
}

impl Follower {
    /// The sink of a bucket that is changed on the node `home`, or of one that is behind.
    pub(crate) fn new(ledger: Arc<Ledger>, bucket: BucketId, home: Option<String>) -> Follower {
        let why = match home {
            Some(home) => format!("this is a copy: files are changed on {home}"),
            None => "the newest files are still being fetched from the other machines".to_owned(),
        };
        Follower { ledger, bucket, why }
    }
}

/// Make the row that marks a path.
pub(crate) fn to_do(bucket: &BucketId, path: &[u8], what: ToDo) -> wizefs_ledger::Row {
    (bucket_key(bucket, TO_DO, path), Some(vec![what as u8]))
}

/// Whether a path is marked in this way.
pub(crate) fn is_marked(ledger: &Ledger, bucket: &BucketId, path: &TreePath, what: ToDo) -> Result<bool, LedgerError> {
    Ok(ledger.local(&bucket_key(bucket, TO_DO, path.as_bytes()))? == Some(vec![what as u8]))
}

/// Make the row that removes the mark from a path.
pub(crate) fn done(bucket: &BucketId, path: &TreePath) -> wizefs_ledger::Row {
    (bucket_key(bucket, TO_DO, path.as_bytes()), None)
}

/// Get at most `most` marked paths of a copy, without those in `tried`.
pub(crate) fn all_to_do(
    ledger: &Ledger,
    bucket: &BucketId,
    most: usize,
    tried: &BTreeSet<TreePath>,
) -> Result<Vec<(TreePath, ToDo)>, LedgerError> {
    let prefix = bucket_key(bucket, TO_DO, &[]);
    let mut found = Vec::new();
    ledger.local_scan(&prefix, &mut |key, value| {
        let path = TreePath::new(&key[prefix.len()..]).ok().filter(|path| !tried.contains(path));
        let what = if value == [ToDo::Look as u8] { ToDo::Look } else { ToDo::Read };
        found.extend(path.map(|path| (path, what)));
        if found.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(found)
}

impl ChangeSink for Follower {
    fn last_number(&self) -> Result<u64, SinkError> {
        let row = self.ledger.local(&bucket_key(&self.bucket, LAST, &[])).map_err(trouble)?;
        Ok(row.and_then(|bytes| bytes.try_into().ok()).map_or(0, u64::from_be_bytes))
    }

    fn admits(&self) -> Result<(), SinkError> {
        if !FOLLOWS.get() {
            return Err(SinkError::Elsewhere(self.why.clone()));
        }
        match self.ledger.space() {
            Space::Ample => Ok(()),
            Space::Reserve | Space::Full => Err(SinkError::NoSpace("the disk is full".into())),
        }
    }

    fn submit(&self, changes: &[Change], rows: &[Row]) -> Result<(), SinkError> {
        let mut all: Vec<_> =
            rows.iter().map(|row| (bucket_key(&self.bucket, b'r', &row.key), row.value.clone())).collect();
        // A change that did not come from the other nodes is not on the chain.
        let foreign = changes.iter().filter(|change| matches!(change.cause, Cause::Foreign | Cause::Recovered));
        for path in foreign.flat_map(|change| change.op.paths()) {
            all.push(to_do(&self.bucket, path.as_bytes(), ToDo::Read));
        }
        let last = changes.last().map(|change| change.number.to_be_bytes().to_vec());
        all.extend(last.map(|last| (bucket_key(&self.bucket, LAST, &[]), Some(last))));
        self.ledger.write_local(&all).map_err(trouble)
    }

    fn row(&self, row: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        self.ledger.local(&bucket_key(&self.bucket, b'r', row)).map_err(trouble)
    }

    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        let head = bucket_key(&self.bucket, b'r', &[]).len();
        let prefix = bucket_key(&self.bucket, b'r', prefix);
        self.ledger.local_scan(&prefix, &mut |key, value| visit(&key[head..], value)).map_err(trouble)
    }

    fn has_link(&self, path: &BucketPath, target: &[u8]) -> Result<bool, SinkError> {
        crate::notary::has_link(&self.ledger, &self.bucket, path, target)
    }

    /// Visit the marked paths. A path stays marked until its data is on disk.
    fn unsealed(&self, visit: &mut dyn FnMut(&BucketPath)) -> Result<(), SinkError> {
        let paths = all_to_do(&self.ledger, &self.bucket, usize::MAX, &BTreeSet::new()).map_err(trouble)?;
        for path in paths.iter().filter_map(|(path, _)| BucketPath::new(path.as_bytes()).ok()) {
            visit(&path);
        }
        Ok(())
    }
}
