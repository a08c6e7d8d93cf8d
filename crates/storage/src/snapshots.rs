//! The snapshots of a bucket, as the log has them. Its recorder takes them.
//!
//! `position` says whether a tree has existed, and `rights` which metadata each entry gets when it is restored.

mod record;

pub use record::Record;
pub(crate) use record::submit;

use std::ops::ControlFlow;
use wizefs_api::error::{Error, Result};
use wizefs_ledger::stake::records::snapshot_key;
use wizefs_ledger::store::Direction;
use wizefs_ledger::{Body, BucketId, Cause, FileBody, Ledger, LogScope, Logged, Order, Past, PublicKey, TxId};

/// A final record of a snapshot.
#[derive(Debug, Clone)]
pub struct Snapshot {
    key: Vec<u8>,
    pub record: Record,
    pub txid: TxId,
    /// The place of the record in the log.
    pub index: u64,
    pub time_us: u64,
    /// The wallet of the node that has stated it.
    pub(crate) author: PublicKey,
}

#[derive(Clone, Copy)]
pub struct Snapshots<'n> {
    pub(crate) own_ledger: &'n Ledger,
    pub(crate) ledger: &'n Ledger,
    pub(crate) bucket: BucketId,
}

/// Gets a final change of a file with its transaction and its index.
pub type ChangeVisitor<'a> = &'a mut dyn FnMut(&FileBody, &Logged, u64) -> Result<ControlFlow<()>>;

impl<'n> Snapshots<'n> {
    pub fn of(ledger: &'n Ledger, bucket: &BucketId) -> Snapshots<'n> {
        Snapshots::in_ledger(ledger, ledger, bucket)
    }

    /// `ledger` is `own_ledger`, or its preview.
    pub(crate) fn in_ledger(own_ledger: &'n Ledger, ledger: &'n Ledger, bucket: &BucketId) -> Snapshots<'n> {
        Snapshots { own_ledger, ledger, bucket: *bucket }
    }

    /// With the pending ones, if the past has positions for them.
    pub(crate) fn in_past(ledger: &'n Ledger, past: &'n Past) -> Snapshots<'n> {
        Snapshots::in_ledger(ledger, past.ledger(ledger), &past.bucket())
    }

    pub fn latest(&self) -> Result<Option<Snapshot>> {
        self.before(u64::MAX)
    }

    /// The number of the last change that a snapshot has, or 0.
    pub fn last_number(&self) -> Result<u64> {
        Ok(self.latest()?.map_or(0, |snapshot| snapshot.record.change))
    }

    /// The last one with a lower index than `end`.
    pub fn before(&self, end: u64) -> Result<Option<Snapshot>> {
        self.search(snapshot_key(&self.bucket, end, 0), Direction::Backward, &|index| index < end)
    }

    /// The first one from the index `start` on.
    pub fn from(&self, start: u64) -> Result<Option<Snapshot>> {
        let key = match self.before(start)? {
            Some(earlier) => earlier.key,
            None => snapshot_key(&self.bucket, 0, 0),
        };
        self.search(key, Direction::Forward, &|index| index >= start)
    }

    fn search(&self, mut from: Vec<u8>, direction: Direction, fits: &dyn Fn(u64) -> bool) -> Result<Option<Snapshot>> {
        while let Some((key, stored)) = self.ledger.nearest_value(&from, direction)? {
            let Some(next) = record::neighbour(&self.bucket, &key, direction) else { break };
            from = next;

            let Some(logged) = self.ledger.transaction(&stored.txid)? else { continue };
            let author = logged.transaction.as_ref().and_then(|transaction| transaction.author());
            if let (Some(index), Some(author), Some(record)) = (logged.index, author, Record::parse(&stored.value))
                && fits(index)
            {
                let author = self.ledger.first_key(author)?;
                if self.was_home(&author, index)? {
                    return Ok(Some(Snapshot {
                        key,
                        record,
                        txid: logged.txid,
                        index,
                        time_us: logged.time_us,
                        author,
                    }));
                }
            }
        }
        Ok(None)
    }

    /// After a takeover, the last changes of the former home are dropped, but its record may still become final.
    fn was_home(&self, wallet: &PublicKey, index: u64) -> Result<bool> {
        let ledger = self.ledger;
        if ledger.nodes().is_none() {
            return Ok(true);
        }

        let mut home: Option<PublicKey> = None;
        let visited =
            ledger.visit_history(&LogScope::Bucket(self.bucket), Order::NewestFirst, Some(index), &mut |it| {
                if let Some(transaction) = it.and_then(|logged| logged.transaction) {
                    home = match transaction.body() {
                        Some(Body::Hand { owner, .. }) => Some(*owner),
                        Some(Body::File(_) | Body::CreateBucket { .. }) => transaction.author().copied(),
                        _ => None,
                    };
                }
                if home.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
        visited?;

        match home {
            Some(key) => Ok(ledger.first_key(&key)? == *wallet),
            None => Ok(false),
        }
    }

    /// Whether the home that made the last change has handed the bucket over itself. Then it has recorded everything.
    pub fn ends_with_handover(&self) -> Result<bool> {
        let mut hand: Option<(PublicKey, u64)> = None;
        let visited = self.ledger.visit_history(&LogScope::Bucket(self.bucket), Order::NewestFirst, None, &mut |it| {
            let Some(Logged { transaction: Some(transaction), index, .. }) = it else {
                return ControlFlow::Continue(());
            };
            match transaction.body() {
                Some(Body::Hand { .. }) => hand = transaction.author().copied().zip(index),
                Some(Body::File(_)) => return ControlFlow::Break(()),
                _ => {}
            }
            ControlFlow::Continue(())
        });
        visited?;

        let Some((author, index)) = hand else { return Ok(false) };
        self.was_home(&self.ledger.first_key(&author)?, index - 1)
    }

    /// Whether a later home has changed the bucket since a snapshot. That home may take none.
    pub fn has_work_of_other_home(&self, snapshot: &Snapshot) -> Result<bool> {
        let mut is_of_other = false;
        self.each_change(snapshot.index..u64::MAX, Order::NewestFirst, &mut |change, _, index| {
            if change.cause == Cause::Recovered {
                return Ok(ControlFlow::Continue(()));
            }
            is_of_other = !self.was_home(&snapshot.author, index)?;
            Ok(ControlFlow::Break(()))
        })?;
        Ok(is_of_other)
    }

    /// Visit the changes of files with these indexes.
    pub fn each_change(&self, indexes: std::ops::Range<u64>, order: Order, visit: ChangeVisitor<'_>) -> Result<()> {
        let indexes = indexes.start..indexes.end.min(self.ledger.size());
        if indexes.is_empty() {
            return Ok(());
        }
        let first = if order == Order::OldestFirst { indexes.start } else { indexes.end - 1 };

        let mut result = Ok(ControlFlow::Continue(()));
        let visited = self.ledger.visit_history(&LogScope::Bucket(self.bucket), order, Some(first), &mut |logged| {
            let Some(logged) = logged else { return ControlFlow::Continue(()) };
            let Some(index) = logged.index.filter(|index| indexes.contains(index)) else {
                return ControlFlow::Break(());
            };
            if let Some(change) = logged.transaction.as_ref().and_then(|transaction| transaction.file()) {
                result = visit(change, &logged, index);
            }
            *result.as_ref().unwrap_or(&ControlFlow::Break(()))
        });
        visited.map_err(Error::from).and(result.map(drop))
    }

    /// Whether a snapshot took this put while its program was in the middle of writing.
    pub(crate) fn is_partial(&self, put: &Logged) -> Result<bool> {
        let change = put.transaction.as_ref().and_then(|transaction| transaction.file());
        let (Some(change), Some(index)) = (change, put.index) else { return Ok(false) };
        let Some(Snapshot { record, .. }) = self.from(index)? else { return Ok(false) };
        Ok(record.change.checked_sub(change.change).is_some_and(|later| later < record.partial))
    }

    /// The number of the node whose inodes the manifest of a snapshot has.
    pub fn origin_of(&self, snapshot: &Snapshot) -> u64 {
        let nodes = self.ledger.nodes().unwrap_or_default();
        snapshot.record.origin.or(nodes.of(&snapshot.author).map(|node| node.number)).unwrap_or(0)
    }
}
