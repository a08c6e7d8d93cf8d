//! Decides which contents stay in the packs. A content that is present, held or recently replaced never goes for room, because
//! a program could otherwise push out the good versions by writing.

use super::Holds;
use super::job::Job;
use super::manifests::Marker;
use super::settings::Source;
use super::tally::{Update, content_put};
use crate::api::VersionsMode;
use crate::error::Result;
use crate::node::chain::marks::{Marks, is_foreign};
use crate::node::errors;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use std::time::Instant;
use wizefs_fs::packs::{Purpose, Sweep};
use wizefs_ledger::{Entry, Past, TreePath};

/// A sweep begins when the packs have this part of their capacity, in tenths,
const FULL_TENTHS: u64 = 9;
/// and drops contents until they have this part.
const SWEPT_TENTHS: u64 = 8;
/// Replaced contents are read for this many transactions at once, from the newest.
const WINDOW: u64 = 65_536;

/// The room that present contents need.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Needed {
    /// For the smallest one.
    least: u64,
    pub(super) total: u64,
}

impl Needed {
    pub(super) fn add(&mut self, bytes: u64) {
        self.least = if self.total == 0 { bytes } else { self.least.min(bytes) };
        self.total = self.total.saturating_add(bytes);
    }
}

/// Called with each content that a sweep keeps, and its path.
pub(super) type Kept<'a> = &'a mut dyn FnMut(&[u8; 32], &TreePath);

impl Job<'_> {
    /// Whether nothing may be dropped now.
    pub(super) fn is_frozen(&self) -> Result<bool> {
        let is_protected = self.repository.protections.load(Ordering::Acquire) > 0;
        let is_unsure = self.repository.settings().source != Source::File;
        Ok(is_protected || is_unsure || Holds::of(self.node).get(&self.bucket.id)?.is_some())
    }

    /// What was replaced at this time or later must stay.
    pub(super) fn protected_since_us(&self) -> Result<u64> {
        let settings = self.repository.settings();
        Ok(match settings.mode {
            _ if self.is_frozen()? => 0,
            VersionsMode::On => settings.protected_since_us(),
            VersionsMode::Present | VersionsMode::Off => u64::MAX,
        })
    }

    /// What was replaced from this index on must stay in every mode, because a rescue would return to the snapshot there.
    pub(super) fn needed_from(&self) -> Result<u64> {
        Ok(self.snapshots().last_resort()?.map_or(u64::MAX, |snapshot| snapshot.index + 1))
    }

    /// Whether the oldest replaced content that may still be kept is not protected.
    pub(super) fn has_droppable(&self) -> Result<bool> {
        let needed_from = self.needed_from()?;
        let mut oldest_us = None;
        let scanned = self.past()?.replaced(self.ledger, self.repository.tally().dropped, &mut |row| {
            oldest_us = Some(row.time_us).filter(|_| row.index < needed_from && !self.is_key_file(&row.path));
            if oldest_us.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        scanned.map_err(errors::ledger)?;
        let protected_since_us = self.protected_since_us()?;
        Ok(oldest_us.is_some_and(|time_us| time_us < protected_since_us))
    }

    /// Begin a sweep that keeps the present contents, and those that are about to be.
    pub(super) fn begin_sweep(&self, purpose: Purpose, kept: Kept<'_>) -> Result<(Sweep<'_>, Past)> {
        self.repository.close_contents();
        let sweep = self.repository.packs.sweep(purpose).map_err(errors::fs)?;
        // A bucket that is being opened is in no table yet, and its recovery may have reported changes.
        drop(self.node.opening.lock());
        if let Some(open) = self.node.open_bucket(&self.bucket.id) {
            open.fs().map_or(Ok(()), |fs| fs.drain()).map_err(errors::fs)?;
        }
        let mut mark = |size: u64, blake3: &[u8; 32], path: &TreePath| {
            kept(blake3, path);
            sweep.mark(size, blake3).map_err(errors::fs)
        };
        // What is sealed after this look is in the past below.
        for (_, _, transaction) in self.ledger.pending_from(0) {
            if transaction.file().is_some_and(|file| file.bucket == self.bucket.id)
                && let Some(((size, blake3), path)) = content_put(&transaction)
            {
                mark(size, &blake3, path)?;
            }
        }
        let past = self.past()?;
        self.each_needed(&past, mark)?;
        Ok((sweep, past))
    }

    /// Visit the present contents, and the last good content of each foreign file, which a repair needs.
    pub(super) fn each_needed(
        &self,
        past: &Past,
        mut visit: impl FnMut(u64, &[u8; 32], &TreePath) -> Result<()>,
    ) -> Result<()> {
        let marks = Marks::of(self.ledger, &self.bucket.id);
        self.each_present(past, past.end(), &mut |present| {
            let good = marks.last_good(present.entry, present.path)?;
            let is_edit = good.as_ref().is_some_and(is_foreign);
            let vouched = if is_edit { marks.last_vouched(present.entry, present.path)? } else { None };

            for (size, blake3) in good.iter().chain(&vouched).filter_map(Entry::hashed) {
                visit(size, &blake3, present.path)?;
            }
            visit(present.size, &present.blake3, present.path)
        })
    }

    /// If the packs are nearly full, or the `needed` bytes do not fit, drop the contents that were replaced longest ago, and the
    /// pieces of passes that were given up. Returns whether there was a sweep. With an offsite store, packs only leave the disk.
    pub(super) fn make_room(&self, needed: Needed) -> Result<bool> {
        if self.repository.packs.has_store() || self.repository.packs.spread().remote > 0 {
            return self.repository.packs.evict(0).map(|()| false).map_err(errors::fs);
        }
        let capacity = self.repository.capacity(false)?;
        let bytes = self.repository.packs.bytes();
        let tally = self.repository.tally();
        let has_grown = bytes > tally.swept_bytes + capacity / 10;
        let is_full = bytes.saturating_add(needed.total) > capacity / 10 * FULL_TENTHS;
        // The beginning of a first file that did not fit must not take the room of the others.
        let is_half_full = tally.unkept > 0 && bytes > self.repository.limit(true) / 10 * FULL_TENTHS;
        if bytes == 0 || !((is_full || is_half_full) && has_grown || is_full && self.has_droppable()?) {
            return Ok(false);
        }
        let (sweep, past) = self.begin_sweep(Purpose::Room, &mut |_, _| ())?;
        let protected_since_us = self.protected_since_us()?;
        let mut oldest = past.end();
        let needed_from = self.needed_from()?;
        self.mark_undone(&sweep, &past)?;
        let mut manifests = Marker::begin(self, &sweep)?;
        let protected_from = past.end_at_time(self.ledger, protected_since_us).map_err(errors::ledger)?.unwrap_or(0);
        manifests.mark_from(protected_from.min(needed_from))?;
        self.each_replaced(&past, tally.dropped..past.end(), &mut |row| {
            if row.time_us < protected_since_us && row.index < needed_from {
                return Ok(());
            }
            oldest = oldest.min(row.index);
            sweep.mark(row.size, &row.blake3).map_err(errors::fs)
        })?;
        // Old versions do not go for a content that would not fit even then.
        let is_in_vain = sweep.marked_bytes() + needed.least > capacity;
        if is_in_vain {
            *self.repository.swept_in_vain.lock() = Some(Instant::now());
        }
        let tenths = if is_full { SWEPT_TENTHS } else { FULL_TENTHS };
        let target = (capacity / 10 * tenths).saturating_sub(if is_in_vain { 0 } else { needed.total });
        oldest = oldest.min(self.mark_newest(&sweep, &past, (tally.dropped, protected_since_us), target)?);
        manifests.mark_from(oldest)?;
        // Another machine may have begun a hold meanwhile.
        if protected_since_us > 0 && Holds::of(self.node).get(&self.bucket.id)?.is_some() {
            return Ok(false);
        }
        sweep.finish(target).map_err(errors::fs)?;
        tracing::info!(bucket = %self.name, before = bytes, after = self.repository.packs.bytes(), "made room for versions");
        self.note_sweep(oldest).map(|()| true)
    }

    /// Mark contents that are not protected, from the newest, while the marked ones have at most `target` bytes. Returns the place
    /// of the oldest.
    fn mark_newest(
        &self,
        sweep: &Sweep<'_>,
        past: &Past,
        (first, protected_since_us): (u64, u64),
        target: u64,
    ) -> Result<u64> {
        let mut oldest = past.end();
        let mut end = past.end();
        while end > first {
            let from = end.saturating_sub(WINDOW).max(first);
            let mut rows = Vec::new();
            self.each_replaced(past, from..end, &mut |row| {
                rows.extend((row.time_us < protected_since_us).then_some((row.index, row.size, row.blake3)));
                Ok(())
            })?;
            for (index, size, blake3) in rows.into_iter().rev() {
                match sweep.cost(size, &blake3).map_err(errors::fs)? {
                    None => continue,
                    Some(cost) if sweep.marked_bytes() + cost > target => return Ok(oldest),
                    Some(_) => sweep.mark(size, &blake3).map_err(errors::fs)?,
                }
                oldest = index;
            }
            end = from;
        }
        Ok(oldest)
    }

    /// Note that a sweep has ended, which kept nothing that was replaced before `dropped`.
    pub(super) fn note_sweep(&self, dropped: u64) -> Result<()> {
        let mut update = Update::new(self);
        update.tally.dropped = dropped;
        update.tally.swept_bytes = self.repository.packs.bytes();
        update.write().and_then(|()| self.count())
    }
}
