//! The versions in a sweep, and how the history that is older than a bucket's days is thinned.
//!
//! A *checkpoint* is the tree at the end of an hour, a day or a month. It stays whole or goes whole. Months are marked first, then
//! days, hours, and the versions in between, each from the newest on.

use super::gaps::Gaps;
use super::job::{Job, is_removal};
use super::manifests::Marker;
use super::pending::PendingVersion;
use super::tally::Update;
use crate::repositories::limits::Dropping;
use crate::repositories::lives::Lives;
use crate::repositories::order::{Backup, Rank, Tier, Version, rank};
use crate::repositories::periods::{Checkpoint, Period};
use crate::repositories::retention::Dropped;
use jiff::tz::TimeZone;
use std::collections::{HashMap, HashSet};
use std::ops::{Range, RangeInclusive};
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_fs::packs::{SMALL_BYTES, Sweep};
use wizefs_ledger::{Past, Replaced};

/// A checkpoint, and the versions that no newer or longer one has.
struct Group {
    checkpoint: Checkpoint,
    versions: Vec<usize>,
    is_marked: bool,
}

/// The life of a version without a place in the log. No snapshot has it.
const PENDING: RangeInclusive<u64> = u64::MAX - 1..=u64::MAX - 1;

/// A replaced content that is kept.
struct Old {
    row: Replaced,
    rank: Rank,
    is_deleted: bool,
    /// The positions at which the tree had it.
    life: RangeInclusive<u64>,
}

pub(super) struct OldVersions<'a> {
    job: &'a Job<'a>,
    sweep: &'a Sweep<'a>,
    recent_from: u64,
    thinned_until: u64,
    /// In the order of the log.
    all: Vec<Old>,
    /// By period, and newest first.
    groups: Vec<Group>,
    /// The positions that lack a content already.
    gaps: Gaps,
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

    fn backup_of(&self, row: &Replaced) -> Result<Backup> {
        if self.versions.repositories.is_backed_up(&self.bucket.id, (row.size, row.blake3))? {
            return Ok(Backup::Done);
        }
        let served =
            self.versions.repositories.replicas(&self.bucket.id)?.iter().map(|replica| replica.sent().until).max();
        let is_wanted = self.repository.settings().mode == api::VersionsMode::On;
        Ok(if is_wanted && served.is_some_and(|until| until <= row.index) { Backup::Awaited } else { Backup::None })
    }

    /// An erasure or damage can take a content from a stored checkpoint.
    pub(super) fn check_checkpoints(&self) -> Result<()> {
        let mut checkpoints = self.repository.checkpoints()?;
        if checkpoints.is_empty() {
            return Ok(());
        }

        let mut lacking: Vec<([u8; 32], RangeInclusive<u64>)> = Vec::new();
        self.each_life(&self.past()?, |row, life| {
            lacking.extend((!self.is_kept(row.size, &row.blake3)?).then_some((row.blake3, life)));
            Ok(())
        })?;
        let mut absent: HashSet<[u8; 32]> = lacking.iter().map(|(blake3, _)| *blake3).collect();
        self.remove_present(&mut absent)?;

        let gaps = Gaps::of(lacking.into_iter().filter(|(it, _)| absent.contains(it)).map(|(_, life)| life).collect());
        for checkpoint in &mut checkpoints {
            checkpoint.is_complete = gaps.around(checkpoint.kept_end).is_none();
        }
        self.repository.save_checkpoints(&checkpoints)
    }

    /// The checkpoints that the thinned history still has, and those after it. Only months count beyond `unthinned`, because their
    /// versions must last until they are that old.
    fn checkpoints(&self, past: &Past, unthinned: Range<u64>, gaps: &Gaps) -> Result<Vec<Checkpoint>> {
        let mut checkpoints = self.repository.checkpoints()?;
        checkpoints.retain(|checkpoint| checkpoint.end < unthinned.start);
        let zone = TimeZone::system();

        for period in [Period::Month, Period::Day, Period::Hour] {
            let ends = past.period_ends(self.ledger, unthinned.start, &|time_us| period.start_us(&zone, time_us));
            for (end, time_us) in ends? {
                self.advance(0, 0)?;
                if period != Period::Month && end > unthinned.end {
                    break;
                }
                let stand_in = self.snapshots().stand_in(&self.snapshots().position(end)?)?;
                let kept_end = stand_in.map_or(end, |snapshot| snapshot.index + 1);

                let complete = gaps.complete_before(self.snapshots(), kept_end, period.start_us(&zone, time_us))?;
                let (kept_end, time_us) = complete.map_or((kept_end, time_us), |it| (it.index + 1, it.time_us));
                let is_empty = past.children(self.ledger, kept_end, &self.bucket.id, b"", 1)?.is_empty();
                if !is_empty {
                    checkpoints.push(Checkpoint { period, end, kept_end, time_us, is_complete: true });
                }
            }
        }

        checkpoints.sort_by_key(|checkpoint| (checkpoint.period, std::cmp::Reverse(checkpoint.end)));
        Ok(checkpoints)
    }
}

impl<'a> OldVersions<'a> {
    /// Rank the replaced contents. One that is `present` too is only a repair copy. The bucket's days begin at `recent_from`.
    pub(super) fn find(
        job: &'a Job<'a>,
        sweep: &'a Sweep<'a>,
        past: &Past,
        (recent_from, present): (u64, &HashSet<[u8; 32]>),
    ) -> Result<Self> {
        let (days, kept_days) = (job.repository.days(), job.repository.settings().kept_days());
        let keeps_erased = job.repository.dropping()? == Dropping::Nothing;
        let now_us = api::now_us();
        let mut lives = Lives::of(job.ledger, past)?;
        let mut all: Vec<Old> = Vec::new();
        let mut lacking: Vec<RangeInclusive<u64>> = Vec::new();

        job.each_life(past, |row, life| {
            if present.contains(&row.blake3) {
                return Ok(());
            }
            let backup = job.backup_of(&row)?;
            if !job.is_here(row.size, &row.blake3)? {
                lacking.extend((backup != Backup::Done).then_some(life));
            } else if keeps_erased || !job.is_forgotten(&row)? {
                let version = Version {
                    size: row.size,
                    life: lives.until(&row.blake3, row.time_us)?,
                    age: days.age(row.index, row.time_us, now_us),
                    is_deleted: is_removal(job.ledger, row.index)?,
                    backup,
                };
                all.push(Old { row, rank: rank(version, kept_days), is_deleted: version.is_deleted, life });
            }
            Ok(())
        })?;

        let gaps = Gaps::of(lacking);
        let thinned_until = job.repository.retention().thinned_until;
        let group = |checkpoint| Group { checkpoint, versions: Vec::new(), is_marked: false };
        let groups = job.checkpoints(past, thinned_until..recent_from, &gaps)?.into_iter().map(group).collect();
        let mut old = OldVersions { job, sweep, recent_from, thinned_until, all, groups, gaps };
        old.assign();
        Ok(old)
    }

    pub(super) fn add_pending(&mut self, pending: Vec<PendingVersion>) -> Result<()> {
        for PendingVersion { row, rank, is_deleted } in pending {
            if self.job.is_here(row.size, &row.blake3)? {
                self.all.push(Old { row, rank, is_deleted, life: PENDING });
            }
        }
        Ok(())
    }

    pub(super) fn ranks(&self) -> Vec<Rank> {
        self.all.iter().map(|old| old.rank).collect()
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

    /// The bytes that these versions would add to the marks.
    pub(super) fn weigh(&self, versions: &[usize]) -> Result<u64> {
        let mut scale = self.job.repository.packs.scale();
        let mut bytes = 0;
        for Old { row, .. } in versions.iter().map(|at| &self.all[*at]) {
            self.job.advance(0, 0)?;
            bytes += scale.add(row.size, &row.blake3)?;
        }
        Ok(bytes)
    }

    /// Mark all of these versions, if all marks have at most `limit` bytes then. Returns whether they are marked.
    pub(super) fn mark(&self, versions: &[usize], limit: u64) -> Result<bool> {
        self.job.advance(0, 0)?;
        if limit < u64::MAX && self.weigh(versions)? > limit.saturating_sub(self.sweep.chosen_bytes()) {
            return Ok(false);
        }
        for Old { row, .. } in versions.iter().map(|at| &self.all[*at]) {
            self.sweep.mark(row.size, &row.blake3)?;
        }
        Ok(true)
    }

    /// Mark the versions that the tree had at any of these positions.
    pub(super) fn mark_within(&self, positions: RangeInclusive<u64>) -> Result<()> {
        let overlaps = |life: &RangeInclusive<u64>| life.start() <= positions.end() && positions.start() <= life.end();
        let versions: Vec<usize> = (0..self.all.len()).filter(|at| overlaps(&self.all[*at].life)).collect();
        self.mark(&versions, u64::MAX).map(drop)
    }

    /// Mark the checkpoints of a period from the newest on, until one does not fit. A month that does not fit is only skipped. Versions
    /// above `largest` are left out.
    fn mark_period(&mut self, manifests: &mut Marker<'_>, period: Period, limit: u64, largest: u64) -> Result<()> {
        // Older checkpoints may need the versions of a skipped one.
        let mut skipped: Vec<usize> = Vec::new();

        for number in 0..self.groups.len() {
            let group = &self.groups[number];
            if group.checkpoint.period != period {
                continue;
            }
            if self.sweep.chosen_bytes() > limit && !group.is_marked {
                break;
            }

            skipped.retain(|at| *self.all[*at].life.start() <= group.checkpoint.end);
            let versions = group.versions.iter().chain(&skipped).filter(|at| self.all[**at].row.size <= largest);
            if !self.mark(&Vec::from_iter(versions.copied()), limit)? {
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
    pub(super) fn mark_months(&mut self, manifests: &mut Marker<'_>, limit: u64) -> Result<()> {
        let large = self.job.repository.budget().space / 8;
        for largest in [SMALL_BYTES.min(large), large, u64::MAX] {
            self.mark_period(manifests, Period::Month, limit, largest)?;
        }
        Ok(())
    }

    pub(super) fn mark_expired(&mut self, manifests: &mut Marker<'_>, limit: u64) -> Result<()> {
        self.mark_months(manifests, limit)?;
        for period in [Period::Day, Period::Hour] {
            self.mark_period(manifests, period, limit, u64::MAX)?;
        }
        self.mark_between(manifests, limit)
    }

    /// Mark single versions from the newest on, with the manifests of their time, until one does not fit.
    fn mark_between(&mut self, manifests: &mut Marker<'_>, limit: u64) -> Result<()> {
        let mut described_from = self.recent_from;

        for (at, old) in self.all.iter().enumerate().rev().filter(|(_, old)| old.rank.tier == Tier::Expired) {
            if !self.mark(&[at], limit)? {
                return Ok(());
            }
            let start = old.row.index.max(self.thinned_until);
            if start < described_from && self.sweep.chosen_bytes() <= limit {
                manifests.mark_range(start..described_from)?;
                described_from = start;
            }
        }

        if self.sweep.chosen_bytes() <= limit {
            manifests.mark_range(self.thinned_until..described_from)?;
        }
        Ok(())
    }

    /// Note that the unmarked versions go, unless a store has them, and which checkpoints are left.
    pub(super) fn give_up_rest(mut self) -> Result<Dropped> {
        let mut going: Vec<usize> = Vec::new();
        for at in 0..self.all.len() {
            if !self.all[at].rank.is_backed_up && self.weigh(&[at])? > 0 {
                going.push(at);
            }
        }
        if going.is_empty() {
            return Ok(Dropped::default());
        }

        let gaps = std::mem::take(&mut self.gaps);
        self.note_incomplete(&gaps);
        let complete_months = self.complete_months();
        self.note_incomplete(&Gaps::of(going.iter().map(|at| self.all[*at].life.clone()).collect()));
        let months = complete_months - self.complete_months();

        let going: Vec<&Old> = going.into_iter().map(|at| &self.all[at]).collect();
        self.note_gone(&going)?;
        let versions = going.iter().map(|old| old.row.blake3).collect::<HashSet<_>>().len() as u64;
        Ok(Dropped { versions, months, ..Dropped::default() })
    }

    fn note_gone(&self, going: &[&Old]) -> Result<()> {
        let repository = self.job.repository;
        let mut retention = repository.retention();
        let mut update = Update::new(self.job);

        for Old { row, rank, is_deleted, life } in going {
            // The tally counts it when it becomes final.
            if *life == PENDING {
                retention.name_early_drop(row, *is_deleted);
                continue;
            }
            update.tally.dropped = update.tally.dropped.max(row.index + 1);
            update.tally.note_gap(row, rank.tier == Tier::Established);
            match rank.tier {
                Tier::Expired => retention.thinned_until = retention.thinned_until.max(row.index + 1),
                Tier::Established => update.note_lost(row),
                Tier::JustDeleted | Tier::Recent => retention.note_early_drop(row, *is_deleted),
            }
        }

        let left = self.groups.iter().filter(|group| group.is_marked || group.checkpoint.is_complete);
        let left = left.map(|group| group.checkpoint).filter(|checkpoint| checkpoint.end < retention.thinned_until);
        repository.save_checkpoints(&left.collect())?;
        repository.change_retention(|stored| *stored = retention)?;
        update.write()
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

/// The positions within a life.
fn within<'p>(positions: &'p [(u64, usize)], life: &RangeInclusive<u64>) -> &'p [(u64, usize)] {
    let start = positions.partition_point(|(position, _)| position < life.start());
    let end = positions.partition_point(|(position, _)| position <= life.end());
    &positions[start..end.max(start)]
}
