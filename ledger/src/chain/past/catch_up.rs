//! Brings the index of a bucket's past up to date, and drops one that does not belong to the chain any more.
//!
//! The lock of an index is taken before the ledger's own locks. It is held for one batch at a time, and readers never take it.

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;

use super::replay::{FORMAT, Replay, Status, has_room};
use super::rows::{Rows, prefix};
use super::search::{Search, block_of};
use super::{Past, StoreResult};
use crate::chain::{Current, Ledger, LedgerError, Result};
use crate::codec::{TreePath, decode};
use crate::hash::BucketId;
use crate::state::{Look, Overlay, Sealed};
use crate::store::{Batch, Column, StoreError};

/// What a ledger has in memory about the indexes of its buckets.
#[derive(Default)]
pub(in crate::chain) struct Indexes {
    all: Mutex<HashMap<BucketId, Arc<Mutex<Index>>>>,
    pub(super) search: Search,
    /// Held while a comparison has a snapshot of the store.
    snapshot: Mutex<()>,
    /// Shared by the exports, which have snapshots too.
    pub(in crate::chain) exporting: parking_lot::RecursiveRwLock<()>,
}

/// What is in memory about the index of one bucket.
pub(in crate::chain) struct Index {
    bucket: BucketId,
    unwritten: Arc<Overlay>,
    /// Shared with each [`Past`] of this index.
    is_dropped: Arc<AtomicBool>,
}

impl Indexes {
    /// The index of a bucket.
    pub(in crate::chain) fn of(&self, bucket: &BucketId) -> Arc<Mutex<Index>> {
        self.all.lock().entry(*bucket).or_insert_with(|| Arc::new(Mutex::new(Index::new(*bucket)))).clone()
    }

    /// Note that a transaction may have been erased.
    pub(in crate::chain) fn note_erasure(&self) {
        self.search.reset_stubs();
    }

    /// Wait until no earlier snapshot is left, because a snapshot keeps removed rows on the disk.
    pub(in crate::chain) fn wait_for_snapshots(&self) {
        drop(self.snapshot.lock());
        drop(self.exporting.write());
    }
}

impl Index {
    fn new(bucket: BucketId) -> Index {
        Index { bucket, unwritten: Arc::default(), is_dropped: Arc::default() }
    }

    /// End the use of this index. Once `batch` is written, its rows do not count any more, also after a crash.
    pub(in crate::chain) fn discard(&mut self, batch: &mut Batch) {
        *self = Index::new(self.bucket);
        batch.delete(Column::Local, prefix(&self.bucket));
    }

    fn clear(&mut self, ledger: &Ledger) -> Result<()> {
        *self = Index::new(self.bucket);
        ledger.outdate_previews();
        ledger.clear_local(&prefix(&self.bucket))
    }

    fn rows<'a>(&self, ledger: &'a Ledger) -> Rows<'a> {
        Rows { store: &*ledger.store, bucket: self.bucket, unwritten: self.unwritten.clone() }
    }

    fn past(&self, ledger: &Ledger, status: Status) -> Past {
        let unwritten = self.unwritten.clone();
        Past {
            bucket: self.bucket,
            end: status.end,
            unwritten,
            unsure: status.unsure,
            runs: status.runs,
            longest_hex: status.longest_hex,
            is_dropped: self.is_dropped.clone(),
            preview: ledger.preview.as_ref().and_then(|preview| preview.this.upgrade()),
        }
    }

    /// The status of the rows, unless they have none, or belong to another chain.
    fn valid_status(&self, ledger: &Ledger) -> Result<Option<Status>> {
        let status = ledger.read(self.rows(ledger).status())?.and_then(|bytes| decode::<Status>(&bytes).ok());
        let Some(status) = status.filter(|status| status.format == FORMAT) else { return Ok(None) };
        let block = ledger.read(block_of(&*ledger.store, status.end.saturating_sub(1)))?;
        Ok((block.hash() == status.block).then_some(status))
    }

    /// The status of the rows. Rows that are not valid are removed first.
    fn status(&mut self, ledger: &Ledger) -> Result<Status> {
        let rows = self.rows(ledger);
        if let Some(status) = self.valid_status(ledger)? {
            return Ok(status);
        }
        if !ledger.read(rows.is_empty())? {
            if !has_room(ledger) {
                return Err(LedgerError::Full);
            }
            self.clear(ledger)?;
        }
        let created = ledger.created(&self.bucket)?;
        Ok(Status { format: FORMAT, end: created, searched: created, change: Some(0), ..Status::default() })
    }

    /// Do the next piece of work towards `end`. Returns the number of transactions that were replayed.
    fn advance(&mut self, ledger: &Ledger, status: Status, end: u64) -> StoreResult<u64> {
        let before = status.count;
        let mut replay = Replay::new(ledger, self.rows(ledger), status);
        let mut result = Ok(());
        if replay.status.end < end {
            result = replay.advance(end);
        } else {
            let _snapshot = ledger.pasts.snapshot.lock();
            ledger.store.snapshot(&mut |snapshot| result = replay.compare(snapshot))?;
        }
        // After a failure, the store may have later rows than these.
        self.unwritten = if result.is_ok() { replay.rows.unwritten } else { Arc::default() };
        result.map(|()| replay.status.count - before)
    }
}

impl Drop for Index {
    fn drop(&mut self) {
        self.is_dropped.store(true, Ordering::SeqCst);
    }
}

impl Ledger {
    /// Bring the index of a bucket's past up to the last block, and return it. The bucket may be deleted. `progress` gets the
    /// number of transactions that this call has replayed, after each batch. If it breaks, the result is `None`, and the work so
    /// far stays.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if there is no such bucket. [`LedgerError::Full`] if the disk is full and the index lacks too much
    /// to keep it in memory. For the rest see [`LedgerError`].
    pub fn past(&self, bucket: &BucketId, progress: &mut dyn FnMut(u64) -> ControlFlow<()>) -> Result<Option<Past>> {
        if self.read(Look(&Current(self)).bucket(bucket))?.is_none() {
            return Err(LedgerError::Refused(format!("there is no bucket {bucket}")));
        }
        // A preview continues the stored rows, so the original must have no more to add.
        if let Some(original) = self.preview.as_ref().and_then(|preview| preview.original.upgrade())
            && original.past(bucket, progress)?.is_none()
        {
            return Ok(None);
        }
        let end = self.size();
        let index = self.pasts.of(bucket);
        if self.read(Look(&Sealed(&*self.store)).bucket(bucket))?.is_none() {
            return Ok(Some(index.lock().past(self, Status { end, ..Status::default() })));
        }
        if has_room(self)
            && let Err(error) = self.revive()
        {
            tracing::debug!(%error, "new rows of a bucket's past stay in memory");
        }
        let mut done = 0;
        loop {
            let mut index = index.lock();
            let status = index.status(self)?;
            if status.end >= end && status.stubs.is_empty() {
                return Ok(Some(index.past(self, status)));
            }
            done += index.advance(self, status, end).map_err(|error| match error {
                StoreError::Full => LedgerError::Full,
                error => self.unread(error),
            })?;
            parking_lot::MutexGuard::unlock_fair(index);
            if progress(done).is_break() {
                return Ok(None);
            }
        }
    }

    /// The position up to which a bucket's past is indexed now, and the transactions before it that name a path below
    /// `directory`. The position is 0 if there is no index.
    pub(in crate::chain) fn indexed_below(&self, bucket: &BucketId, directory: &TreePath) -> Result<(u64, Vec<u64>)> {
        let index = self.pasts.of(bucket);
        let index = index.lock();
        let Some(status) = index.valid_status(self)? else { return Ok((0, Vec::new())) };
        Ok((status.end, self.read(index.rows(self).below(directory))?))
    }

    /// Remove the index of a bucket's past. The next [`Ledger::past`] builds it again.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn drop_past(&self, bucket: &BucketId) -> Result<()> {
        self.pasts.of(bucket).lock().clear(self)
    }
}
