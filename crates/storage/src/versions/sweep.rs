//! What every sweep keeps, and where the days of a bucket begin.
//!
//! A sweep needs no reference counts. It marks what passes use, and then what is pending, present or wanted from the past. It
//! removes the other rows, and only then rewrites packs. If room is short, the pure functions `order::rank` and `budget::choose`
//! decide what stays.

use super::job::{Job, Present};
use super::tally::{Update, content_put};
use crate::chain::marks::{Marks, is_foreign};
use crate::repositories::days::{Beginning, days_before};
use crate::repositories::limits::Dropping;
use std::collections::HashSet;
use std::ops::ControlFlow;
use wizefs_api as api;
use wizefs_api::clock::DAY;
use wizefs_api::error::{Error, Result};
use wizefs_fs::packs::{Purpose, Sweep};
use wizefs_ledger::{Entry, Past, TreePath, TxId};

impl Job<'_> {
    /// Whether no version may be dropped now.
    pub(super) fn is_frozen(&self) -> Result<bool> {
        Ok(self.repository.dropping()? != Dropping::Anything)
    }

    /// The position of the first change that is at most `days` old, by the clock or by the dates on which the node has run.
    pub(super) fn first_of_days(&self, past: &Past, days: u32) -> Result<u64> {
        let position_at = |time_us| Ok(past.end_at_time(self.ledger, time_us)?.unwrap_or(0));
        let by_dates = match self.repository.days().beginning_of_last(days) {
            Beginning::Position(position) => position,
            Beginning::Time(time_us) => position_at(time_us)?,
        };
        position_at(days_before(api::now_us(), days)).map(|by_clock| by_clock.min(by_dates))
    }

    /// Whether the change at this place in the log, which has this time, is within the bucket's days.
    pub(super) fn is_within_days(&self, index: u64, time_us: u64) -> bool {
        let days = self.repository.settings().days;
        days > 0 && self.repository.days().age(index, time_us, api::now_us()) <= DAY * days
    }

    /// What was replaced from this position on is within its days.
    pub(super) fn recent_from(&self, past: &Past) -> Result<u64> {
        match self.repository.settings().kept_days() {
            0 => Ok(past.end()),
            days => self.first_of_days(past, days),
        }
    }

    /// What was replaced from this index on must stay in every mode, because a rescue would return to the snapshot there.
    pub(super) fn needed_from(&self) -> Result<u64> {
        Ok(self.snapshots().last_resort()?.map_or(u64::MAX, |snapshot| snapshot.index + 1))
    }

    /// The index of the first transaction from a position on that has replaced a content.
    pub(super) fn first_replaced(&self, past: &Past, from: u64) -> Result<Option<u64>> {
        let mut first: Option<u64> = None;
        let scanned = past.replaced(self.ledger, from, &mut |row| {
            first = (!self.is_key_file(&row.path)).then_some(row.index);
            if first.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        Ok(scanned.map(|()| first)?)
    }

    /// Whether the oldest replaced content that may still be kept need not stay, in a bucket that keeps only present ones.
    pub(super) fn has_droppable(&self) -> Result<bool> {
        let past = self.past()?;
        match self.first_replaced(&past, self.repository.tally().dropped)? {
            Some(index) => Ok(index < self.needed_from()? && !self.is_frozen()?),
            None => Ok(false),
        }
    }

    /// Begin a sweep that keeps the contents which are about to become final.
    pub(super) fn begin_sweep(&self, purpose: Purpose) -> Result<(Sweep<'_>, Past)> {
        self.begin_sweep_without(purpose, &HashSet::new())
    }

    /// The same, but the caller judges the contents of these pending puts.
    pub(super) fn begin_sweep_without(&self, purpose: Purpose, judged: &HashSet<TxId>) -> Result<(Sweep<'_>, Past)> {
        self.repository.close_contents();
        let sweep = self.repository.packs.sweep(purpose)?;
        self.drain()?;

        // What is sealed after this look is in the past below.
        for (_, _, transaction) in self.ledger.pending_from(0).iter().filter(|(_, txid, _)| !judged.contains(txid)) {
            if transaction.file().is_some_and(|file| file.bucket == self.bucket.id)
                && let Some(((size, blake3), _)) = content_put(transaction)
            {
                sweep.mark_pending(size, &blake3)?;
            }
        }
        Ok((sweep, self.past()?))
    }

    /// Wait until the ledger has the changes that are reported so far.
    pub(super) fn drain(&self) -> Result<()> {
        // A bucket that is being opened is in no table yet, and its recovery may have reported changes.
        drop(self.versions.buckets.opening.lock());
        match self.versions.buckets.open_bucket(&self.bucket.id) {
            Some(open) => open.fs().map_or(Ok(()), |fs| fs.drain()).map_err(Error::from),
            None => Ok(()),
        }
    }

    /// A sweep that has marked only what the present files need, for questions about that.
    pub(super) fn mark_present(&self) -> Result<Sweep<'_>> {
        let (sweep, past) = self.begin_sweep(Purpose::Room)?;
        self.each_needed(&past, |size, blake3| sweep.mark(size, blake3).map_err(Error::from))?;
        Ok(sweep)
    }

    /// Visit the present contents, and those that a repair needs.
    pub(super) fn each_needed(&self, past: &Past, mut visit: impl FnMut(u64, &[u8; 32]) -> Result<()>) -> Result<()> {
        self.each_present(past, past.end(), &mut |Present { path, entry, size, blake3 }| {
            for (size, blake3) in self.needed_for_repair(entry, path)? {
                visit(size, &blake3)?;
            }
            visit(size, &blake3)
        })
    }

    /// The last good contents of a foreign file.
    pub(super) fn needed_for_repair(&self, entry: &Entry, path: &TreePath) -> Result<Vec<(u64, [u8; 32])>> {
        let marks = Marks::of(self.ledger, &self.bucket.id);
        let good = marks.last_good(entry, path)?;
        let is_edit = good.as_ref().is_some_and(is_foreign);
        let vouched = if is_edit { marks.last_vouched(entry, path)? } else { None };
        Ok(good.iter().chain(&vouched).filter_map(Entry::hashed).collect())
    }

    /// Note that a sweep has ended, which has kept all that was replaced from the position `dropped` on.
    pub(super) fn note_sweep(&self, dropped: u64) -> Result<()> {
        let mut update = Update::new(self);
        update.tally.dropped = dropped;
        update.write().and_then(|()| self.count())
    }
}
