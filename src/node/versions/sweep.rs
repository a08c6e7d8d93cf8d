//! What every sweep keeps. A content that is held or recently replaced never goes for room, because a program could otherwise
//! push out the good versions by writing.

use super::Holds;
use super::job::{Job, Present};
use super::settings::{Source, days_before};
use super::tally::{Update, content_put};
use super::trusted_clock::TrustedClock;
use crate::api::{self, VersionsMode};
use crate::clock::DAY;
use crate::error::Result;
use crate::node::chain::marks::{Marks, is_foreign};
use crate::node::errors;
use std::ops::{ControlFlow, Range};
use std::sync::atomic::Ordering;
use wizefs_fs::packs::{Purpose, Sweep};
use wizefs_ledger::{Entry, Past, Replaced, TreePath};

/// The replaced contents that must stay.
pub(super) struct Protected {
    /// All from this position on.
    pub(super) from: u64,
    /// And those with these times. A block or an erasure may show that one was replaced later than its transaction says.
    times_us: Range<u64>,
}

impl Protected {
    pub(super) fn has(&self, row: &Replaced) -> bool {
        row.index >= self.from || self.times_us.contains(&row.time_us)
    }
}

impl Job<'_> {
    /// Whether nothing may be dropped now.
    pub(super) fn is_frozen(&self) -> Result<bool> {
        let is_protected = self.repository.protections.load(Ordering::Acquire) > 0;
        let is_unsure = self.repository.settings().source != Source::File;
        Ok(is_protected || is_unsure || Holds::of(self.node).get(&self.bucket.id)?.is_some())
    }

    /// The position of the first change after a time.
    pub(super) fn position_at(&self, past: &Past, time_us: u64) -> Result<u64> {
        Ok(past.end_at_time(self.ledger, time_us).map_err(errors::ledger)?.unwrap_or(0))
    }

    /// The position of the first change of the last `days`. After a jump of the clock, the days before the jump count too.
    pub(super) fn first_of_days(&self, past: &Past, days: u32) -> Result<u64> {
        let now_us = api::now_us();
        let from = self.position_at(past, days_before(now_us, days))?;
        let Some(then_us) = self.clock().before_jump_us() else { return Ok(from) };

        let before_jump = past.end_at_time_as_of(self.ledger, days_before(then_us, days), then_us.max(now_us));
        Ok(from.min(before_jump.map_err(errors::ledger)?.unwrap_or(0)))
    }

    /// The clock, as far as it is believed.
    pub(super) fn clock(&self) -> TrustedClock {
        self.repository.retention().clock.after(api::now_us(), self.repository.settings().days)
    }

    pub(super) fn note_clock(&self) {
        let mut retention = self.repository.retention();
        retention.clock = self.clock();
        // The next job notes it again, and an erasure must also work on a full disk.
        drop(self.repository.save_retention(self.ledger, &retention));
    }

    /// After a jump of the clock, what was protected before stays so, unless `believes_jump`.
    pub(super) fn protected(&self, past: &Past, believes_jump: bool) -> Result<Protected> {
        if self.is_frozen()? {
            return Ok(Protected { from: 0, times_us: 0..0 });
        }

        let settings = self.repository.settings();
        let needed_from = self.needed_from()?.min(past.end());
        if settings.mode != VersionsMode::On {
            return Ok(Protected { from: needed_from, times_us: 0..0 });
        }

        // A time in the future would protect a content for years. Its position decides then.
        let since_us = settings.protected_since_us();
        let times_us = since_us..api::now_us().saturating_add(DAY.as_secs() * 1_000_000);
        let from =
            if believes_jump { self.position_at(past, since_us)? } else { self.first_of_days(past, settings.days)? };
        Ok(Protected { from: from.min(needed_from), times_us })
    }

    /// What was replaced from this index on must stay in every mode, because a rescue would return to the snapshot there.
    pub(super) fn needed_from(&self) -> Result<u64> {
        Ok(self.snapshots().last_resort()?.map_or(u64::MAX, |snapshot| snapshot.index + 1))
    }

    /// The index of the first transaction from a position on that has replaced a content.
    pub(super) fn first_replaced(&self, past: &Past, from: u64) -> Result<Option<u64>> {
        let mut first: Option<u64> = None;
        let scanned = past.replaced(self.ledger, from, &mut |row| {
            first = Some(row.index).filter(|_| !self.is_key_file(&row.path));
            if first.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        scanned.map(|()| first).map_err(errors::ledger)
    }

    /// Whether the oldest replaced content that may still be kept is not protected.
    pub(super) fn has_droppable(&self) -> Result<bool> {
        let past = self.past()?;
        match self.first_replaced(&past, self.repository.tally().dropped)? {
            Some(index) => Ok(index < self.protected(&past, false)?.from),
            None => Ok(false),
        }
    }

    /// Begin a sweep that keeps the contents which are about to become final.
    pub(super) fn begin_sweep(&self, purpose: Purpose) -> Result<(Sweep<'_>, Past)> {
        self.repository.close_contents();
        let sweep = self.repository.packs.sweep(purpose).map_err(errors::fs)?;
        self.drain()?;

        // What is sealed after this look is in the past below.
        for (_, _, transaction) in self.ledger.pending_from(0) {
            if transaction.file().is_some_and(|file| file.bucket == self.bucket.id)
                && let Some(((size, blake3), _)) = content_put(&transaction)
            {
                sweep.mark_pending(size, &blake3).map_err(errors::fs)?;
            }
        }
        Ok((sweep, self.past()?))
    }

    /// Wait until the ledger has the changes that are reported so far.
    pub(super) fn drain(&self) -> Result<()> {
        // A bucket that is being opened is in no table yet, and its recovery may have reported changes.
        drop(self.node.opening.lock());
        match self.node.open_bucket(&self.bucket.id) {
            Some(open) => open.fs().map_or(Ok(()), |fs| fs.drain()).map_err(errors::fs),
            None => Ok(()),
        }
    }

    /// A sweep that has marked only what the present files need, for questions about that.
    pub(super) fn mark_present(&self) -> Result<Sweep<'_>> {
        let (sweep, past) = self.begin_sweep(Purpose::Room)?;
        self.each_needed(&past, |size, blake3| sweep.mark(size, blake3).map_err(errors::fs))?;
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

    /// Note that a sweep has ended, which has kept all that was replaced from the position `dropped` on. Contents with `unjudged`
    /// bytes were not final yet, and are left to the next one.
    pub(super) fn note_sweep(&self, dropped: u64, unjudged: u64) -> Result<()> {
        let mut update = Update::new(self);
        update.tally.dropped = dropped;
        update.tally.swept_bytes = self.repository.packs.bytes().saturating_sub(unjudged);
        update.write().and_then(|()| self.count())
    }
}
