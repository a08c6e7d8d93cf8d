//! Keeps a reserve for new changes: decides when a bucket must give up contents, and how many.
//!
//! A sweep marks contents in the order of their worth, until its target is reached. `second_copies` ranks the present ones, and
//! `thinning` the replaced ones.

use super::job::{Effort, Job};
use super::manifests::Marker;
use super::retention::{Dropped, Swept};
use super::second_copies::{Overwrites, SecondCopies};
use super::thinning::OldVersions;
use crate::api;
use crate::clock::{DAY, HOUR, age};
use crate::error::Result;
use crate::node::errors;
use std::time::{Duration, Instant};
use wizefs_fs::packs::{Purpose, Sweep};
use wizefs_ledger::Past;

/// A sweep begins when the packs have this percentage of their capacity,
const FULL: u64 = 90;
/// and drops contents until they have this one.
pub(super) const SWEPT: u64 = 80;
/// This last percentage of the space is for the saves of small files, and of those that somebody is working on.
pub(super) const RESERVE: u64 = 5;
/// A large file has at least these bytes.
pub(super) const LARGE_BYTES: u64 = 1 << 20;
/// The monthly snapshots that fit into this percentage never go for room.
const FOR_MONTHS: u64 = 25;
/// The keeper tries again this long after a sweep could not make room.
pub(super) const RETRY: Duration = HOUR;
/// Nothing is dropped for a shortage of the disk that has not lasted this long.
const PATIENCE: Duration = HOUR;

pub(super) fn percent(percent: u64, bytes: u64) -> u64 {
    (u128::from(bytes) * u128::from(percent) / 100) as u64
}

/// The room that present contents need.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Needed {
    /// For the smallest one.
    least: u64,
    pub(super) total: u64,
    /// The bytes at the end of the capacity that one of them may not use.
    pub(super) barred: u64,
    /// The part of that which may be the first half of an attack.
    overwrites: Overwrites,
    /// Whether a save has been made after a pause of the machine, or after a jump of the clock that looks like one.
    pub(super) is_after_pause: bool,
}

impl Needed {
    pub(super) fn add(&mut self, bytes: u64, overwrites: Overwrites) {
        self.least = if self.total == 0 { bytes } else { self.least.min(bytes) };
        self.total = self.total.saturating_add(bytes);
        self.overwrites = self.overwrites.and(overwrites);
    }

    /// The bytes that the packs may have if second copies are among them. `excess` bytes must not push those out.
    fn limit_for_copies(self, capacity: u64, excess: u64) -> u64 {
        let limit = percent(SWEPT, capacity).saturating_add(excess).saturating_sub(self.total);
        let suspect = excess.min(self.overwrites.large.saturating_add(self.overwrites.small));
        limit.min(capacity.saturating_sub(self.total.saturating_sub(suspect)))
    }

    /// The most bytes beside which all of them fit.
    fn most_beside(self, capacity: u64) -> u64 {
        capacity.saturating_sub(self.barred).saturating_sub(self.total)
    }

    /// The bytes that may stay, if `floor` must. `None` if no dropping ends the shortage.
    fn target(self, capacity: u64, floor: u64) -> Option<u64> {
        // The clock may be wrong, so little goes after a pause.
        let swept = percent(SWEPT, capacity).checked_sub(self.total).filter(|_| !self.is_after_pause);
        let mut targets = vec![swept, percent(FULL, capacity).checked_sub(self.total)];
        if self.total > 0 {
            let usable = capacity.saturating_sub(self.barred);
            targets.extend([usable.checked_sub(self.total), usable.checked_sub(self.least)]);
        }
        targets.into_iter().flatten().find(|target| *target >= floor)
    }
}

impl Job<'_> {
    /// If the packs are nearly full, or the `needed` bytes do not fit, drop what is worth least, and the pieces of passes that were
    /// given up. Returns whether there was a sweep. With an offsite store, packs only leave the disk.
    pub(super) fn make_room(&self, needed: Needed, effort: Effort) -> Result<bool> {
        let packs = &self.repository.packs;
        if self.has_store() {
            return packs.evict(0).map(|()| false).map_err(errors::fs);
        }
        let Some(capacity) = self.lasting_capacity()? else { return Ok(false) };

        let bytes = packs.bytes();
        let tally = self.repository.tally();
        let is_full = bytes.saturating_add(needed.total) > percent(FULL, capacity);
        let is_due = if is_full {
            self.has_grown(capacity) || self.may_find_room(capacity, needed, effort)?
        } else {
            // The pieces of a file that was stored only in part must not block other files.
            tally.unkept > 0 && bytes > percent(FULL / 2, capacity) && bytes > tally.swept_bytes + capacity / 10
        };
        if bytes == 0 || !is_due {
            return Ok(false);
        }
        self.sweep_for_room(capacity, is_full.then_some(needed))
    }

    /// Whether the packs have enough contents that no sweep has judged.
    pub(super) fn has_grown(&self, capacity: u64) -> bool {
        self.repository.packs.bytes() > self.repository.tally().swept_bytes + capacity / 32
    }

    pub(super) fn has_store(&self) -> bool {
        self.repository.packs.has_store() || self.repository.packs.spread().remote > 0
    }

    /// The most bytes that the packs may have. `None` while another program may have taken the disk only for a moment.
    fn lasting_capacity(&self) -> Result<Option<u64>> {
        let capacity = self.repository.capacity(false)?;
        let mut retention = self.repository.retention();
        let usual = retention.usual_capacity.min(self.repository.space());

        if capacity >= percent(95, usual) {
            retention.shortage = None;
            retention.usual_capacity = if capacity > percent(101, usual) { capacity } else { usual };
            return self.repository.save_retention(self.ledger, &retention).map(|()| Some(capacity));
        }

        // Wait until the free space is steady, because dropping may be unnecessary or useless before that.
        let is_same = |(_, known): &(u64, u64)| known.abs_diff(capacity) <= capacity.max(*known) / 10;
        retention.shortage = retention.shortage.filter(is_same).or(Some((api::now_us(), capacity)));
        self.repository.save_retention(self.ledger, &retention)?;
        Ok((!self.is_shortage_new()).then_some(capacity))
    }

    pub(super) fn is_shortage_new(&self) -> bool {
        self.repository.retention().shortage.is_some_and(|(since_us, _)| age(api::now_us(), since_us) < PATIENCE)
    }

    /// Whether a sweep of packs that have not grown may end otherwise than the last one.
    fn may_find_room(&self, capacity: u64, needed: Needed, effort: Effort) -> Result<bool> {
        let Some(last) = self.repository.retention().swept else { return Ok(!self.is_frozen()?) };
        if self.is_frozen()? {
            return Ok(false);
        }
        if last.capacity.abs_diff(capacity) > capacity / 20 || needed.total > 0 && last.floor + needed.least <= capacity
        {
            return Ok(true);
        }

        let is_too_early = self.repository.swept_in_vain.lock().is_some_and(|time| time.elapsed() < RETRY);
        if is_too_early && !needed.is_after_pause && matches!(effort, Effort::Background | Effort::Periodic) {
            return Ok(false);
        }
        let past = self.past()?;
        let protected_from = self.protected(&past, needed.is_after_pause)?.from;
        let has_aged = self.first_replaced(&past, last.protected_from)?.is_some_and(|index| index < protected_from);
        Ok(has_aged || age(api::now_us(), last.time_us) >= DAY)
    }

    /// The bytes of the months that do not go. They shrink with the disk only for a save that waits, and only after a day.
    fn for_months(&self, capacity: u64, waiting: Needed) -> u64 {
        let space = self.repository.space();
        let is_brief =
            self.repository.retention().shortage.is_some_and(|(since_us, _)| age(api::now_us(), since_us) < DAY);
        if waiting.total == 0 || is_brief {
            return percent(FOR_MONTHS, space);
        }
        percent(FOR_MONTHS, self.repository.packs.bytes().max(capacity).min(space))
    }

    /// Without `needed`, there is no shortage, and only the pieces that belong to no version go.
    fn sweep_for_room(&self, capacity: u64, needed: Option<Needed>) -> Result<bool> {
        let (sweep, past) = self.begin_sweep(Purpose::Room)?;
        let before = self.repository.packs.bytes();
        let is_frozen = self.is_frozen()?;
        let needed = needed.filter(|_| !is_frozen);
        let protected = self.protected(&past, needed.is_some_and(|needed| needed.is_after_pause))?;

        self.mark_undone(&past, &mut |size, blake3| sweep.mark(size, blake3).map_err(errors::fs))?;
        let mut manifests = Marker::begin(self, &sweep)?;
        manifests.mark_from(protected.from)?;
        let mut copies = SecondCopies::mark_changed(self, &sweep, &past, capacity)?;
        let mut old = OldVersions::mark_protected(self, &sweep, &past, (&protected, capacity))?;

        copies.mark_small(old.deleted_bytes)?;
        let waiting = needed.unwrap_or_default();
        old.mark_months(&mut manifests, sweep.chosen_bytes() + self.for_months(capacity, waiting))?;

        let limit = waiting.limit_for_copies(capacity, copies.excess(&past, waiting.overwrites)?);
        copies.mark_until(limit.saturating_sub(old.weight()?))?;

        let floor = sweep.chosen_bytes();
        let mut scale = self.repository.packs.scale();
        let all = floor + old.whole_weight(&mut scale)? + copies.weight(&mut scale)?;
        // The packs may only be full of the pieces of a file that did not fit.
        let room = percent(FULL, capacity).checked_sub(waiting.total).filter(|room| all <= *room);
        let target = needed.filter(|_| room.is_none()).and_then(|needed| needed.target(capacity, floor));
        // History must not pay for the copies that stay because of overwrites.
        let target = target.map(|target| target.max(limit.min(waiting.most_beside(capacity))));
        old.mark_rest(&mut manifests, target.unwrap_or(u64::MAX))?;
        copies.mark_until(target.unwrap_or(u64::MAX))?;
        let second_copies = copies.give_up_rest()?;

        // Another machine may have begun a hold meanwhile.
        if !is_frozen && self.is_frozen()? {
            return Ok(false);
        }
        let dropped = Dropped { second_copies, ..old.give_up_rest()? };
        let swept = Swept { time_us: api::now_us(), capacity, floor, protected_from: protected.from };
        let target = target.or(room);
        self.finish_sweep(sweep, &past, dropped, (target.unwrap_or(percent(FULL, capacity)), needed.map(|_| swept)))?;

        let after = self.repository.packs.bytes();
        tracing::info!(bucket = %self.name, before, after, "made room for versions");
        if needed.is_some() && (target.is_none() || after > percent(FULL, capacity)) {
            *self.repository.swept_in_vain.lock() = Some(Instant::now());
        }
        Ok(true)
    }

    fn finish_sweep(
        &self,
        sweep: Sweep<'_>,
        past: &Past,
        dropped: Dropped,
        (target, swept): (u64, Option<Swept>),
    ) -> Result<()> {
        // The report comes first, so that no crash can hide a drop.
        let mut retention = self.repository.retention();
        if dropped.versions + dropped.second_copies > 0 {
            tracing::warn!(bucket = %self.name, dropped.versions, dropped.second_copies, "dropping contents for room");
            retention.add_drop(dropped);
        }
        self.repository.save_retention(self.ledger, &retention)?;
        let unjudged = sweep.marked_bytes().saturating_sub(sweep.chosen_bytes());
        sweep.finish(target).map_err(errors::fs)?;

        // If the packs fit into the reduced capacity, it becomes the usual one.
        if let Some(swept) = swept.filter(|swept| swept.floor <= percent(FULL, swept.capacity)) {
            retention.usual_capacity = swept.capacity;
        }
        retention.swept = swept.or(retention.swept);
        self.repository.save_retention(self.ledger, &retention)?;
        self.note_sweep(self.repository.tally().dropped.max(retention.thinned_until).min(past.end()), unjudged)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_restores_as_much_of_the_reserve_as_it_can_and_is_none_if_that_helps_nobody() {
        let waiting = Needed { least: 5, total: 15, ..Needed::default() };
        let targets = |needed: Needed| [0, 70, 85, 95, 96].map(|floor| needed.target(100, floor));
        assert_eq!(targets(Needed::default()), [Some(80), Some(80), Some(90), None, None]);
        assert_eq!(targets(waiting), [Some(65), Some(75), Some(85), Some(95), None]);
        assert_eq!(Needed { least: 101, total: 101, ..Needed::default() }.target(100, 0), None);
    }

    #[test]
    fn saves_push_out_second_copies_unless_they_look_like_an_attack() {
        let limit = |total, large, excess| {
            Needed { total, overwrites: Overwrites { large, small: 0 }, ..Needed::default() }
                .limit_for_copies(100, excess)
        };
        assert_eq!([limit(0, 0, 0), limit(40, 0, 0), limit(40, 40, 40)], [80, 40, 80]);
        assert_eq!([limit(0, 0, 30), limit(40, 40, 90), limit(5, 0, 50)], [100, 100, 95]);
    }
}
