//! The sweep of an erasure. The first one marks and counts all that stays. The next ones only add and release what has changed since.

use super::job::{Job, visiting};
use super::manifests::Marker;
use super::tally::{Update, content_put};
use crate::repositories::repository::Counted;
use std::cell::Cell;
use std::collections::HashSet;
use std::ops::ControlFlow;
use std::time::Instant;
use wizefs_api::VersionsMode;
use wizefs_api::clock::DAY;
use wizefs_api::error::{Error, Result};
use wizefs_fs::packs::{Purpose, Sweep};
use wizefs_ledger::{Cause, LogScope, Order, Past, Replaced, TxId};

/// Only a full sweep removes old manifests and joins small packs, so it comes after this many quick ones.
const MAX_QUICK_ERASURES: u32 = 500;

impl Job<'_> {
    /// The position before which no replaced content stays.
    fn first_wanted(&self, past: &Past) -> Result<u64> {
        let keeps_none = self.repository.settings().mode != VersionsMode::On && !self.is_frozen()?;
        Ok(if keeps_none { self.needed_from()?.min(past.end()) } else { 0 })
    }

    /// Erase each record that no version needs.
    pub(super) fn erase_unneeded(&self) -> Result<()> {
        *self.repository.counted.lock() = None;
        let (sweep, past) = self.begin_sweep(Purpose::Erasure)?;
        let is_held = self.versions.holds.get(&self.bucket.id)?.is_some();
        let first = self.first_wanted(&past)?;

        sweep.reset_census(true);
        let is_countable = Cell::new(!is_held);
        let count = |size: u64, blake3: &[u8; 32]| sweep.count(size, blake3).map_err(Error::from);
        self.each_needed(&past, |size, blake3| {
            count(size, blake3).map(|is_whole| is_countable.set(is_countable.get() && is_whole))
        })?;
        self.mark_undone(&past, &mut |size, blake3| count(size, blake3).map(|_| is_countable.set(false)))?;
        let mut manifests = Marker::begin(self, &sweep)?;
        manifests.mark_from(first)?;

        let mut oldest = past.end();
        let mut last_lacking: Option<u64> = None;
        self.each_replaced(&past, first..past.end(), &mut |row| {
            if is_held || !self.is_forgotten(&row)? {
                oldest = oldest.min(row.index);
                last_lacking = if count(row.size, &row.blake3)? { last_lacking } else { Some(row.index) };
            }
            Ok(())
        })?;

        let manifests = manifests.into_marked();
        if !is_countable.get() {
            sweep.reset_census(false);
        }
        sweep.finish(u64::MAX, &mut |_| ControlFlow::Continue(()))?;
        self.repository.close_contents();
        let retention = self.repository.retention();
        self.note_sweep(oldest.max(retention.thinned_until).max(retention.dropped_early_until))?;

        let counted = Counted { end: past.end(), first, last_lacking, manifests, taken: Instant::now(), erasures: 0 };
        *self.repository.counted.lock() = Some(counted);
        Ok(())
    }

    /// As `Job::erase_unneeded`, where nothing has left but these newly forgotten versions and what the mode does not keep.
    pub fn erase_released(&self, forgotten: &[Replaced]) -> Result<()> {
        let counted = self.repository.counted.lock().take();
        let is_fresh = |it: &Counted| it.erasures < MAX_QUICK_ERASURES && it.taken.elapsed() < DAY;
        if let Some(counted) = counted.filter(is_fresh)
            && self.erase_quickly(counted, forgotten)?
        {
            return Ok(());
        }
        self.erase_unneeded()
    }

    /// Returns false if something has happened that only a full sweep can judge.
    fn erase_quickly(&self, counted: Counted, forgotten: &[Replaced]) -> Result<bool> {
        let (sweep, past) = self.begin_sweep(Purpose::Erasure)?;
        let first = self.first_wanted(&past)?;
        let is_usual = sweep.has_census() && first >= counted.first && !self.is_frozen()? && !self.has_undone()?;
        if !is_usual || !self.count_new_puts(&sweep, &past, counted.end)? {
            return Ok(false);
        }

        let mut manifests = Marker::resume(self, &sweep, counted.manifests)?;
        manifests.mark_from(counted.end)?;
        let manifests = manifests.into_marked();

        let mut released: Vec<Replaced> = forgotten.iter().filter(|row| row.index >= counted.first).cloned().collect();
        self.each_replaced(&past, counted.first..first, &mut |row| {
            if !self.is_forgotten(&row)? {
                released.push(row);
            }
            Ok(())
        })?;
        for row in &released {
            if counted.last_lacking >= Some(row.index)
                || self.is_foreign(&row.put)?
                || self.has_xattrs(row, &manifests)?
            {
                return Ok(false);
            }
            sweep.release(row.size, &row.blake3)?;
        }

        let bytes = self.repository.packs.bytes();
        if !sweep.finish_quickly()? {
            return Ok(false);
        }
        self.repository.close_contents();
        if !self.are_gone(&past, forgotten)? {
            return Ok(false);
        }

        self.note_erased_bytes(bytes.saturating_sub(self.repository.packs.bytes()))?;
        self.note_released(&released, first)?;
        *self.repository.counted.lock() =
            Some(Counted { end: past.end(), first, manifests, erasures: counted.erasures + 1, ..counted });
        Ok(true)
    }

    /// Whether each of these contents is erased, or needed by another version. The user's tick must not rely on the counts alone.
    fn are_gone(&self, past: &Past, forgotten: &[Replaced]) -> Result<bool> {
        for row in forgotten {
            let is_left = row.size > 0 && self.is_here(row.size, &row.blake3)?;
            if is_left && self.needed_by(past, &row.blake3, &HashSet::new())?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Count the contents that were put from a position on. Returns false if one is not an ordinary, kept content.
    fn count_new_puts(&self, sweep: &Sweep<'_>, past: &Past, from: u64) -> Result<bool> {
        let mut is_ordinary = true;
        let mut count = |index: u64, transaction: &wizefs_ledger::Transaction| -> Result<()> {
            let Some(change) = transaction.file() else { return Ok(()) };
            // A foreign file needs earlier contents for its repair.
            is_ordinary &= change.cause != Cause::Foreign && !self.is_key_file(change.op.paths().0);
            if let Some(((size, blake3), _)) = content_put(transaction) {
                is_ordinary &= !past.events_at(self.ledger, index)?.is_empty();
                is_ordinary &= sweep.count_unmarked(size, &blake3)?;
            }
            self.advance(0, 0)
        };

        visiting(|step| {
            self.ledger.visit_history(
                &LogScope::Bucket(self.bucket.id),
                Order::OldestFirst,
                Some(from),
                &mut |logged| {
                    let Some(logged) = logged else { return ControlFlow::Continue(()) };
                    match (logged.index.filter(|index| *index < past.end()), &logged.transaction) {
                        (Some(index), Some(transaction)) => step(count(index, transaction)),
                        (Some(_), None) => ControlFlow::Continue(()),
                        (None, _) => ControlFlow::Break(()),
                    }
                },
            )
        })?;
        Ok(is_ordinary)
    }

    /// An erased put may have been foreign.
    fn is_foreign(&self, put: &TxId) -> Result<bool> {
        let transaction = self.versions.chain.logged(put)?.and_then(|logged| logged.transaction);
        Ok(transaction.as_ref().and_then(|it| it.file()).is_none_or(|change| change.cause == Cause::Foreign))
    }

    /// Do for these versions what a survey of the whole bucket would do.
    fn note_released(&self, released: &[Replaced], first: u64) -> Result<()> {
        let mut update = Update::new(self);
        for row in released {
            if !self.is_here(row.size, &row.blake3)? && self.repeated_by(row)?.is_none() {
                update.tally.gap = update.tally.gap.max(Some(row.index));
            }
        }

        update.tally.dropped = update.tally.dropped.max(first);
        update.write()?;
        self.check_checkpoints()?;
        self.count()
    }
}
