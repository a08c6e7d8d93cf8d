//! Thins the history that is older than a bucket's number of days.
//!
//! A *checkpoint* is the tree at the end of an hour, a day or a month. It stays whole or goes whole. Months are marked first, then
//! days, hours, and the versions in between, each from the newest on. The versions of a busy file come last, except for the months.

use super::busy::{self, Version};
use super::job::Job;
use super::manifests::Marker;
use super::retention::Dropped;
use super::room::LARGE_BYTES;
use super::sweep::Protected;
use crate::error::Result;
use crate::node::errors;
use borsh::{BorshDeserialize, BorshSerialize};
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use std::collections::{HashMap, HashSet};
use std::ops::{Range, RangeInclusive};
use wizefs_fs::packs::{Scale, Sweep};
use wizefs_ledger::{EventKind, Past, Replaced};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub(super) enum Period {
    Month,
    Day,
    Hour,
}

/// Those of the thinned history are stored, so that another time zone cannot move them.
#[derive(Debug, Clone, Copy, BorshSerialize, BorshDeserialize)]
pub(super) struct Checkpoint {
    pub(super) period: Period,
    /// The position after the last change of the period.
    pub(super) end: u64,
    /// The position that `restore` takes for it. That is a snapshot before, if files were being written or a content was not kept.
    pub(super) kept_end: u64,
    /// The time of that position.
    pub(super) time_us: u64,
    pub(super) is_complete: bool,
}

/// A checkpoint, and the versions that no newer or longer one has.
struct Group {
    checkpoint: Checkpoint,
    versions: Vec<usize>,
    is_marked: bool,
}

/// A replaced content that is kept, and not protected.
struct Old {
    version: Version,
    /// The positions at which the tree had it.
    life: RangeInclusive<u64>,
    is_of_busy_file: bool,
}

pub(super) struct OldVersions<'a> {
    job: &'a Job<'a>,
    sweep: &'a Sweep<'a>,
    capacity: u64,
    protected_from: u64,
    thinned_until: u64,
    /// In the order of the log.
    all: Vec<Old>,
    /// By period, and newest first.
    groups: Vec<Group>,
    /// The positions that lack a content already.
    gaps: Gaps,
    /// The protected bytes of deleted documents.
    pub(super) deleted_bytes: u64,
}

impl Period {
    /// The beginning of the period that has a time, in the local zone. A time beyond the calendar is its own period.
    fn start_us(self, zone: &TimeZone, time_us: u64) -> u64 {
        let start = |time: Zoned| match self {
            Period::Month => time.first_of_month()?.start_of_day(),
            Period::Day => time.start_of_day(),
            Period::Hour => time.with().minute(0).second(0).subsec_nanosecond(0).build(),
        };
        let time = Timestamp::from_microsecond(time_us.cast_signed()).map(|time| time.to_zoned(zone.clone()));
        time.and_then(start).map_or(time_us, |start| u64::try_from(start.timestamp().as_microsecond()).unwrap_or(0))
    }
}

impl Checkpoint {
    fn positions(&self) -> [u64; 2] {
        [self.end, self.kept_end]
    }
}

/// The lives of contents that are not kept, in order and without overlaps.
#[derive(Default)]
struct Gaps(Vec<RangeInclusive<u64>>);

impl Gaps {
    fn of(mut lives: Vec<RangeInclusive<u64>>) -> Gaps {
        lives.sort_unstable_by_key(|life| *life.start());
        let mut gaps: Vec<RangeInclusive<u64>> = Vec::new();
        for life in lives {
            match gaps.last_mut() {
                Some(last) if life.start() <= last.end() => *last = *last.start()..=*life.end().max(last.end()),
                _ => gaps.push(life),
            }
        }
        Gaps(gaps)
    }

    fn around(&self, position: u64) -> Option<&RangeInclusive<u64>> {
        self.0.get(self.0.partition_point(|gap| *gap.end() < position)).filter(|gap| gap.contains(&position))
    }
}

impl Job<'_> {
    /// Visit the replaced contents, each with the positions at which the tree had it. A `chmod` does not end such a life.
    fn each_life(&self, past: &Past, mut visit: impl FnMut(Replaced, RangeInclusive<u64>) -> Result<()>) -> Result<()> {
        let mut earlier_starts: HashMap<u64, u64> = HashMap::new();
        self.each_replaced(past, 0..past.end(), &mut |row| {
            let put = self.index_of(&row.put)?;
            let start = put.map_or(0, |put| earlier_starts.remove(&put).unwrap_or(put + 1));
            let life = start..=row.index;

            match self.repeated_by(&row)? {
                Some(next) => drop(earlier_starts.insert(next, start)),
                None => visit(row, life)?,
            }
            Ok(())
        })
    }

    /// An erasure, damage or the removal of a file without a second copy can take a content from a stored checkpoint.
    pub(super) fn check_checkpoints(&self) -> Result<()> {
        let mut checkpoints = self.repository.checkpoints(self.ledger)?;
        if checkpoints.is_empty() {
            return Ok(());
        }

        let mut lives: Vec<RangeInclusive<u64>> = Vec::new();
        self.each_life(&self.past()?, |row, life| {
            lives.extend((!self.is_kept(row.size, &row.blake3)?).then_some(life));
            Ok(())
        })?;

        let gaps = Gaps::of(lives);
        for checkpoint in &mut checkpoints {
            checkpoint.is_complete = gaps.around(checkpoint.kept_end).is_none();
        }
        self.repository.save_checkpoints(self.ledger, &checkpoints)
    }

    /// The checkpoints that the thinned history still has, and those after it that are not protected.
    fn checkpoints(&self, past: &Past, unthinned: Range<u64>, gaps: &Gaps) -> Result<Vec<Checkpoint>> {
        let mut checkpoints = self.repository.checkpoints(self.ledger)?;
        checkpoints.retain(|checkpoint| checkpoint.end < unthinned.start);
        let zone = TimeZone::system();

        for period in [Period::Month, Period::Day, Period::Hour] {
            let ends = past.period_ends(self.ledger, unthinned.start, &|time_us| period.start_us(&zone, time_us));
            for (end, time_us) in ends.map_err(errors::ledger)? {
                self.advance(0, 0)?;
                let stand_in = self.snapshots().stand_in(&self.snapshots().position(end)?)?;
                let kept_end = stand_in.map_or(end, |snapshot| snapshot.index + 1);

                let whole = self.whole_snapshot_before(kept_end, period.start_us(&zone, time_us)..time_us, gaps)?;
                let (kept_end, time_us) = whole.unwrap_or((kept_end, time_us));
                let is_empty =
                    past.children(self.ledger, kept_end, &self.bucket.id, b"", 1).map_err(errors::ledger)?.is_empty();
                if kept_end <= unthinned.end && !is_empty {
                    checkpoints.push(Checkpoint { period, end, kept_end, time_us, is_complete: true });
                }
            }
        }

        checkpoints.sort_by_key(|checkpoint| (checkpoint.period, std::cmp::Reverse(checkpoint.end)));
        Ok(checkpoints)
    }

    /// If a position lacks a content, as of a busy file: the end and the time of the last snapshot within these times that lacks none.
    fn whole_snapshot_before(&self, mut end: u64, times_us: Range<u64>, gaps: &Gaps) -> Result<Option<(u64, u64)>> {
        let mut found: Option<(u64, u64)> = None;
        while let Some(gap) = gaps.around(end) {
            let before = self.snapshots().before(gap.start().saturating_sub(1))?;
            let Some(snapshot) = before.filter(|snapshot| times_us.contains(&snapshot.time_us)) else {
                return Ok(None);
            };
            end = snapshot.index + 1;
            found = Some((end, snapshot.time_us));
        }
        Ok(found)
    }
}

impl<'a> OldVersions<'a> {
    /// Mark the protected contents, and return the others.
    pub(super) fn mark_protected(
        job: &'a Job<'a>,
        sweep: &'a Sweep<'a>,
        past: &Past,
        (protected, capacity): (&Protected, u64),
    ) -> Result<Self> {
        let thinned_until = job.repository.retention().thinned_until;
        let mut all: Vec<Old> = Vec::new();
        let mut lacking: Vec<RangeInclusive<u64>> = Vec::new();
        let mut deleted_bytes: u64 = 0;

        job.each_life(past, |row, life| {
            let is_kept = job.is_kept(row.size, &row.blake3)?;
            if is_kept && protected.has(&row) {
                let events = past.events_at(job.ledger, row.index).map_err(errors::ledger)?;
                if events.iter().all(|event| event.kind == EventKind::Removed) {
                    deleted_bytes = deleted_bytes.saturating_add(row.size);
                }
                return sweep.mark(row.size, &row.blake3).map_err(errors::fs);
            }

            if is_kept && !job.is_forgotten(&row)? {
                all.push(Old { version: job.version(past, &row)?, life, is_of_busy_file: false });
            } else if !is_kept {
                lacking.push(life);
            }
            Ok(())
        })?;

        // The old versions of a busy file may be few, because they have gone first.
        let mut busy = job.repository.retention().ever_busy;
        let heavy = busy::find(job, all.iter().map(|old| &old.version), capacity)?;
        busy.extend(heavy.into_iter().filter(|file| file.is_frequent).map(|file| file.place));
        for old in &mut all {
            old.is_of_busy_file = old.version.place.as_ref().is_some_and(|place| busy.contains(place));
        }

        let gaps = Gaps::of(lacking);
        let group = |checkpoint| Group { checkpoint, versions: Vec::new(), is_marked: false };
        let groups = job.checkpoints(past, thinned_until..protected.from, &gaps)?.into_iter().map(group).collect();
        let protected_from = protected.from;
        let mut old =
            OldVersions { job, sweep, capacity, protected_from, thinned_until, all, groups, gaps, deleted_bytes };
        old.assign();
        Ok(old)
    }

    /// The positions of the checkpoints that `is_wanted` chooses, in order, each with the number of its group.
    fn positions(&self, is_wanted: impl Fn(&Checkpoint) -> bool) -> Vec<(u64, usize)> {
        let mut positions: Vec<(u64, usize)> = Vec::new();
        for (number, group) in self.groups.iter().enumerate().filter(|(_, group)| is_wanted(&group.checkpoint)) {
            positions.extend(group.checkpoint.positions().map(|position| (position, number)));
        }
        positions.sort_unstable_by_key(|(position, number)| (*position, std::cmp::Reverse(*number)));
        positions
    }

    /// Give each version to the newest checkpoint of the longest period that has it.
    fn assign(&mut self) {
        let periods = [Period::Month, Period::Day, Period::Hour].map(|period| self.positions(|it| it.period == period));
        for (number, old) in self.all.iter().enumerate() {
            let newest = periods.iter().find_map(|positions| within(positions, &old.life).last());
            if let Some((_, group)) = newest {
                self.groups[*group].versions.push(number);
            }
        }
    }

    /// The bytes of the unmarked versions, without those of busy files.
    pub(super) fn weight(&self) -> Result<u64> {
        self.cost(self.all.iter().filter(|old| !old.is_of_busy_file))
    }

    /// The bytes of all unmarked versions.
    pub(super) fn whole_weight(&self, scale: &mut Scale<'_>) -> Result<u64> {
        weigh(scale, self.all.iter())
    }

    fn cost<'o>(&self, versions: impl Iterator<Item = &'o Old>) -> Result<u64> {
        weigh(&mut self.job.repository.packs.scale(), versions)
    }

    /// Mark all of these versions, if all marks have at most `target` bytes then. Returns whether they are marked.
    fn mark<'o>(&self, versions: impl Iterator<Item = &'o Old> + Clone, target: u64) -> Result<bool> {
        self.job.advance(0, 0)?;
        let cost = self.cost(versions.clone())?;
        if cost > 0 && self.sweep.chosen_bytes() + cost > target {
            return Ok(false);
        }
        for Old { version, .. } in versions {
            self.sweep.mark(version.size, &version.blake3).map_err(errors::fs)?;
        }
        Ok(true)
    }

    /// Mark the checkpoints of a period from the newest on, until one does not fit. A month that does not fit is only skipped. `has`
    /// chooses the versions.
    fn mark_period(
        &mut self,
        manifests: &mut Marker<'_>,
        period: Period,
        target: u64,
        has: impl Fn(&Old) -> bool,
    ) -> Result<()> {
        // Older checkpoints may need the versions of a skipped one.
        let mut skipped: Vec<usize> = Vec::new();

        for number in 0..self.groups.len() {
            let group = &self.groups[number];
            if group.checkpoint.period != period {
                continue;
            }
            if self.sweep.chosen_bytes() > target && !group.is_marked {
                break;
            }

            skipped.retain(|at| *self.all[*at].life.start() <= group.checkpoint.end);
            let versions = group.versions.iter().chain(&skipped).map(|at| &self.all[*at]).filter(|old| has(old));
            if !self.mark(versions, target)? {
                if period != Period::Month {
                    break;
                }
                skipped.extend(&group.versions);
                continue;
            }

            for position in group.checkpoint.positions() {
                manifests.mark_around(position)?;
            }
            self.groups[number].is_marked = true;
        }
        Ok(())
    }

    /// A large file that was deleted long ago must not cost the months in which it was there.
    pub(super) fn mark_months(&mut self, manifests: &mut Marker<'_>, target: u64) -> Result<()> {
        for limit in [LARGE_BYTES.min(self.capacity / 8), self.capacity / 8] {
            self.mark_period(manifests, Period::Month, target, |old| old.version.size < limit && !old.is_of_busy_file)?;
        }
        self.mark_period(manifests, Period::Month, target, |_| true)
    }

    pub(super) fn mark_rest(&mut self, manifests: &mut Marker<'_>, target: u64) -> Result<()> {
        self.mark_months(manifests, target)?;
        for is_of_busy_file in [false, true] {
            for period in [Period::Day, Period::Hour] {
                self.mark_period(manifests, period, target, |old| is_of_busy_file || !old.is_of_busy_file)?;
            }
            self.mark_between(manifests, target, is_of_busy_file)?;
        }
        Ok(())
    }

    /// Mark single versions from the newest on, with the manifests of their time, until one does not fit.
    fn mark_between(&mut self, manifests: &mut Marker<'_>, target: u64, is_of_busy_file: bool) -> Result<()> {
        let mut described_from = self.protected_from;
        let mut is_whole = true;

        for old in self.all.iter().rev().filter(|old| old.is_of_busy_file == is_of_busy_file) {
            if !self.mark([old].into_iter(), target)? {
                is_whole = false;
                break;
            }
            let start = old.version.index.max(self.thinned_until);
            if start < described_from && self.sweep.chosen_bytes() <= target {
                manifests.mark_range(start..described_from)?;
                described_from = start;
            }
        }

        if is_whole && self.sweep.chosen_bytes() <= target {
            manifests.mark_range(self.thinned_until..described_from)?;
        }
        Ok(())
    }

    /// Note that the unmarked versions go, and which checkpoints are left.
    pub(super) fn give_up_rest(mut self) -> Result<Dropped> {
        let mut going: HashSet<[u8; 32]> = HashSet::new();
        let mut lives: Vec<RangeInclusive<u64>> = Vec::new();
        for old in &self.all {
            if self.cost([old].into_iter())? > 0 {
                going.insert(old.version.blake3);
                lives.push(old.life.clone());
            }
        }
        let Some(last) = lives.last().map(|life| *life.end()) else { return Ok(Dropped::default()) };

        let gaps = std::mem::take(&mut self.gaps);
        self.note_incomplete(&gaps);
        let complete_months = self.complete_months();
        self.note_incomplete(&Gaps::of(lives));
        let months = complete_months - self.complete_months();

        let mut retention = self.job.repository.retention();
        retention.thinned_until = self.thinned_until.max(last + 1);
        let left = self.groups.iter().filter(|group| group.is_marked || group.checkpoint.is_complete);
        let left = left.map(|group| group.checkpoint).filter(|checkpoint| checkpoint.end < retention.thinned_until);
        self.job.repository.save_checkpoints(self.job.ledger, &left.collect())?;
        self.job.repository.save_retention(self.job.ledger, &retention)?;
        Ok(Dropped { versions: going.len() as u64, months, ..Dropped::default() })
    }

    fn complete_months(&self) -> u64 {
        let checkpoints = self.groups.iter().map(|group| group.checkpoint);
        checkpoints.filter(|checkpoint| checkpoint.period == Period::Month && checkpoint.is_complete).count() as u64
    }

    fn note_incomplete(&mut self, gaps: &Gaps) {
        for Group { checkpoint, .. } in &mut self.groups {
            checkpoint.is_complete &= gaps.around(checkpoint.kept_end).is_none();
        }
    }
}

fn weigh<'o>(scale: &mut Scale<'_>, versions: impl Iterator<Item = &'o Old>) -> Result<u64> {
    let mut bytes = 0;
    for Old { version, .. } in versions {
        bytes += scale.add(version.size, &version.blake3).map_err(errors::fs)?;
    }
    Ok(bytes)
}

/// The positions within a life.
fn within<'p>(positions: &'p [(u64, usize)], life: &RangeInclusive<u64>) -> &'p [(u64, usize)] {
    let start = positions.partition_point(|(position, _)| position < life.start());
    let end = positions.partition_point(|(position, _)| position <= life.end());
    &positions[start..end.max(start)]
}
