//! Finds what users name: transactions by the beginning of their ids, and the buckets that had a name.

use super::index::{UNDELETIONS, index_in, txid_key, undeletion_prefix};
use super::*;
use crate::codec::Label;
use crate::hash::decode_hex;
use crate::state::{BucketRecord, row, stored};
use crate::transaction::Body;
use std::ops::Range;

/// When a bucket existed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lifetime {
    /// The bucket.
    pub id: BucketId,
    /// Log index of its creation.
    pub created: u64,
    /// Log index of its last undeletion, or else of its creation.
    pub opened: u64,
    /// Log index of its deletion; none until that is final, and after an undeletion.
    pub deleted: Option<u64>,
}

impl Ledger {
    /// Every final bucket that has this name, or was deleted with it. They are in the order of their deletions, and the open one is
    /// last. A bucket that was undeleted under another name has taken its whole history there.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn buckets_ever_named(&self, name: &str) -> Result<Vec<Lifetime>> {
        let mut named = Vec::new();
        self.read(scan_prefix(&*self.store, Column::State, &[row::BUCKET], &mut |key, value| {
            match stored::<BucketRecord>(value) {
                Ok(record) if record.name.as_str() != name => {}
                record => named.push(record.and_then(|record| Ok((stored(&key[1..])?, record.closed)))),
            }
            ControlFlow::Continue(())
        }))?;
        let mut lifetimes = Vec::new();
        for bucket in named {
            let (id, is_closed) = self.read(bucket)?;
            let deleted = if is_closed { self.deleted(&id, None)? } else { None };
            let created = self.created(&id)?;
            let opened = self.undeletions(&undeletion_prefix(&id))?.pop().unwrap_or(created);
            lifetimes.push(Lifetime { id, created, opened, deleted });
        }
        lifetimes.sort_unstable_by_key(|lifetime| lifetime.deleted.unwrap_or(u64::MAX));
        Ok(lifetimes)
    }

    /// For each final undeletion of a bucket: the log indexes from its deletion to that undeletion.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn absences(&self, bucket: &BucketId) -> Result<Vec<Range<u64>>> {
        let absence = |end: u64| self.deleted(bucket, Some(end)).map(|deletion| deletion.unwrap_or(end)..end);
        self.undeletions(&undeletion_prefix(bucket))?.into_iter().map(absence).collect()
    }

    /// Whether any bucket was undeleted. Only a program that knows rules 5 can read the log then.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn has_undeletions(&self) -> Result<bool> {
        Ok(!self.undeletions(&[UNDELETIONS])?.is_empty())
    }

    /// The number of other buckets that have ever had one of the names of this one.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn count_namesakes(&self, bucket: &BucketId) -> Result<u64> {
        let own = self.names_of_bucket(bucket)?;
        let mut count = 0;
        for other in self.all_buckets()?.iter().filter(|other| *other != bucket) {
            count += u64::from(self.names_of_bucket(other)?.iter().any(|name| own.contains(name)));
        }
        Ok(count)
    }

    /// The names that a final bucket has had.
    fn names_of_bucket(&self, bucket: &BucketId) -> Result<Vec<Label>> {
        let mut names = Vec::new();
        for index in std::iter::once(self.created(bucket)?).chain(self.undeletions(&undeletion_prefix(bucket))?) {
            let transaction = self.transaction_at(index)?.and_then(|logged| logged.transaction);
            if let Some(Body::CreateBucket { name, .. } | Body::UndeleteBucket { name, .. }) =
                transaction.as_ref().and_then(Transaction::body)
            {
                names.push(name.clone());
            }
        }
        Ok(names)
    }

    /// The log indexes of the undeletions whose rows have this prefix.
    fn undeletions(&self, prefix: &[u8]) -> Result<Vec<u64>> {
        let mut indexes = Vec::new();
        self.read(scan_prefix(&*self.store, Column::Index, prefix, &mut |key, _| {
            indexes.extend(index_in(key));
            ControlFlow::Continue(())
        }))?;
        Ok(indexes)
    }

    /// Every bucket whose creation is final, open or deleted.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn all_buckets(&self) -> Result<Vec<BucketId>> {
        let mut ids = Vec::new();
        self.read(scan_prefix(&*self.store, Column::State, &[row::BUCKET], &mut |key, _| {
            ids.push(stored(&key[1..]));
            ControlFlow::Continue(())
        }))?;
        ids.into_iter().map(|id| self.read(id)).collect()
    }

    /// Log index of the creation of a bucket that the sealed state has.
    pub(super) fn created(&self, bucket: &BucketId) -> Result<u64> {
        let missing = || StoreError::Corrupt(format!("the creation of bucket {bucket} is missing"));
        self.read(self.indexed(&txid_key(bucket))?.ok_or_else(missing))
    }

    /// Log index of the last final deletion of a bucket, in the whole log or up to an index. Void statements may follow it.
    fn deleted(&self, bucket: &BucketId, until: Option<u64>) -> Result<Option<u64>> {
        let is_deletion = |logged: &Logged| {
            matches!(logged.transaction.as_ref().and_then(Transaction::body), Some(Body::DeleteBucket { .. }))
        };
        let mut deleted = None;
        self.visit_history(&LogScope::Bucket(*bucket), Order::NewestFirst, until, &mut |logged| {
            deleted = logged.filter(is_deletion).and_then(|logged| logged.index);
            if deleted.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        Ok(deleted)
    }

    /// At most two transactions whose ids begin with these hexadecimal digits. They may be pending, final or erased.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] unless `hex` is 12 to 64 hexadecimal digits; or see [`LedgerError`].
    pub fn transactions_beginning(&self, hex: &str) -> Result<Vec<Logged>> {
        let mut found = self.with_beginning(hex, 12)?;
        found.truncate(2);
        Ok(found)
    }

    /// All transactions whose ids begin with these hexadecimal digits, of which there are 8 to 64.
    ///
    /// # Errors
    /// As [`Ledger::transactions_beginning`].
    pub fn search_transactions(&self, hex: &str) -> Result<Vec<Logged>> {
        self.with_beginning(hex, 8)
    }

    fn with_beginning(&self, hex: &str, least: usize) -> Result<Vec<Logged>> {
        let bound = |filled: String| {
            let mut id = Hash::ZERO;
            decode_hex(&filled, &mut id.0).filter(|()| hex.len() >= least).map(|()| id)
        };
        let (Some(lowest), Some(highest)) = (bound(format!("{hex:0<64}")), bound(format!("{hex:f<64}"))) else {
            return Err(LedgerError::Refused(format!("the id of a transaction has {least} to 64 hexadecimal digits")));
        };
        let ids = lowest..=highest;
        // The pending ones are read first, so that one which is sealed meanwhile is not missed.
        let pending = self.live.lock().mempool.range(0, u64::MAX);
        let pending = pending.iter().filter(|(_, waiting)| ids.contains(&waiting.txid));
        let mut found: Vec<Logged> = pending.map(|(_, waiting)| Logged::pending(waiting)).collect();
        let last = txid_key(&highest);
        let mut indexes = Vec::new();
        self.read(self.store.scan(Column::Index, &txid_key(&lowest), Direction::Forward, &mut |key, index| {
            if key > &last[..] {
                return ControlFlow::Break(());
            }
            indexes.push(stored(index));
            ControlFlow::Continue(())
        }))?;
        for index in indexes {
            if let Some(logged) = self.transaction_at(self.read(index)?)?.filter(|logged| ids.contains(&logged.txid)) {
                found.retain(|pending| pending.txid != logged.txid);
                found.push(logged);
            }
        }
        Ok(found)
    }
}
