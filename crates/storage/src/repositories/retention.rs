//! What the sweeps for room remember between them, and what they report.

use super::Repositories;
use super::budget::Usage;
use super::periods::{Checkpoint, Period};
use super::repository::Repository;
use crate::version_rows;
use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, time_of};
use wizefs_ledger::{BucketId, Replaced, TreePath};

/// The number of files of which a bucket remembers that they have lost versions early.
const MAX_REMEMBERED: usize = 32;

#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Retention {
    pub usage: Usage,
    /// As in [`super::budget::Budget`].
    pub todays_share: u64,
    /// `None` if it must be measured.
    pub replaced: Option<ReplacedBytes>,
    /// Before this position, only the checkpoints are kept.
    pub thinned_until: u64,
    /// Before this one, versions have gone whose days were not over.
    pub dropped_early_until: u64,
    /// Their files, the last one first.
    pub dropped_early: Vec<EarlyDrop>,
    /// What the last sweeps have dropped, and whether `sync` has said so.
    pub dropped: Option<Dropped>,
    pub is_announced: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct EarlyDrop {
    /// As it is stored.
    pub path: TreePath,
    /// When that version was replaced.
    pub replaced_us: u64,
    pub is_deleted: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Dropped {
    pub time_us: u64,
    pub versions: u64,
    /// The monthly snapshots that are not complete any more.
    pub months: u64,
    pub second_copies: u64,
}

impl Retention {
    /// Drops add up until `sync` has reported them.
    pub(crate) fn add_drop(&mut self, mut new: Dropped) {
        new.time_us = api::now_us();
        if let Some(earlier) = self.dropped.filter(|_| !self.is_announced) {
            new.versions += earlier.versions;
            new.months += earlier.months;
            new.second_copies += earlier.second_copies;
        }
        self.dropped = Some(new);
        self.is_announced = false;
    }

    pub(super) fn begin_day(&mut self, todays_share: u64) {
        self.todays_share = todays_share;
        self.usage = Usage { versions: self.usage.versions, ..Usage::default() };
        self.doubt_replaced_bytes();
    }

    pub(super) fn doubt_replaced_bytes(&mut self) {
        if let Some(replaced) = self.replaced.as_mut().filter(|replaced| replaced.bytes > 0) {
            replaced.is_stale = true;
        }
    }

    pub(crate) fn note_early_drop(&mut self, row: &Replaced, is_deleted: bool) {
        self.dropped_early_until = self.dropped_early_until.max(row.index + 1);
        self.name_early_drop(row, is_deleted);
    }

    pub(crate) fn name_early_drop(&mut self, row: &Replaced, is_deleted: bool) {
        self.dropped_early.retain(|drop| drop.path != row.path);
        self.dropped_early.insert(0, EarlyDrop { path: row.path.clone(), replaced_us: row.time_us, is_deleted });
        self.dropped_early.truncate(MAX_REMEMBERED);
    }
}

impl Repository {
    /// The files that lack versions which would still be within their days.
    pub(crate) fn early_drops(&self) -> Vec<EarlyDrop> {
        let since_us = self.settings().protected_since_us();
        self.retention().dropped_early.into_iter().filter(|drop| drop.replaced_us >= since_us).collect()
    }

    pub(crate) fn last_drop(&self) -> Result<Option<api::Dropped>> {
        let Some(Dropped { time_us, versions, months, second_copies }) = self.retention().dropped else {
            return Ok(None);
        };
        let early = self.early_drops().into_iter().filter(|_| versions > 0).map(|drop| drop.path);
        let early = self.printable(early)?;
        Ok(Some(api::Dropped { time: time_of(time_us), versions, months, second_copies, early }))
    }

    pub(crate) fn checkpoints(&self) -> Result<Vec<Checkpoint>> {
        Ok(version_rows::get(&self.ledger, &version_rows::key(&self.id, version_rows::CHECKPOINTS, &[]))?
            .unwrap_or_default())
    }

    pub(crate) fn save_checkpoints(&self, checkpoints: &Vec<Checkpoint>) -> Result<()> {
        let row = version_rows::set(version_rows::key(&self.id, version_rows::CHECKPOINTS, &[]), checkpoints)?;
        Ok(self.ledger.write_local(&[row])?)
    }

    /// The snapshots of the thinned history, oldest first.
    pub(crate) fn kept_snapshots(&self) -> Result<Vec<api::KeptSnapshot>> {
        let mut checkpoints = self.checkpoints()?;
        checkpoints.retain(|checkpoint| checkpoint.is_complete || checkpoint.period == Period::Month);
        // No WHEN means a time that a wrong clock has given.
        checkpoints.retain(|checkpoint| checkpoint.time_us <= api::now_us());
        checkpoints.sort_by_key(|checkpoint| (checkpoint.end, checkpoint.period));
        checkpoints.dedup_by_key(|checkpoint| checkpoint.end);

        let describe = |checkpoint: Checkpoint| api::KeptSnapshot {
            time: time_of(checkpoint.time_us),
            is_complete: checkpoint.is_complete,
            period: match checkpoint.period {
                Period::Month => "month",
                Period::Day => "day",
                Period::Hour => "hour",
            }
            .to_owned(),
        };
        Ok(checkpoints.into_iter().map(describe).collect())
    }
}

impl Repositories {
    /// The drops that no `sync` has reported yet, of one bucket or of all.
    pub fn announce_drops(&self, name: Option<&BucketName>) -> Vec<api::DroppedIn> {
        let names = name.map_or_else(|| self.catalog.bucket_names(), |name| vec![name.clone()]);
        let mut drops: Vec<api::DroppedIn> = Vec::new();

        for name in names {
            // `sync` reports packs that cannot be opened.
            let Ok(repository) = self.named(&name).and_then(|id| self.repository(&id)) else { continue };
            if repository.retention().dropped.is_none() || repository.retention().is_announced {
                continue;
            }

            let _turn = repository.turn();
            // If one of these fails, they are reported again.
            let Ok(Some(dropped)) = repository.last_drop() else { continue };
            drop(repository.change_retention(|retention| retention.is_announced = true));
            if dropped.versions > 0 || repository.lacks_needed_copies(&repository.tally()) {
                drops.push(api::DroppedIn { bucket: name, dropped });
            }
        }
        drops
    }

    /// If a position is in the thinned history: the times of the complete snapshots next to it.
    pub(crate) fn snapshots_near(&self, id: &BucketId, end: u64) -> Result<Vec<String>> {
        let repository = self.repository(id)?;
        let thinned_until = repository.retention().thinned_until;
        if end >= thinned_until {
            return Ok(Vec::new());
        }
        let mut checkpoints = repository.checkpoints()?;
        checkpoints.retain(|checkpoint| checkpoint.is_complete);

        let earlier = checkpoints.iter().filter(|it| it.end.max(it.kept_end) < end).max_by_key(|it| it.end);
        let later = checkpoints.iter().filter(|it| it.end.min(it.kept_end) > end).min_by_key(|it| it.end);
        let mut times: Vec<String> = earlier.into_iter().chain(later).map(|it| time_of(it.time_us)).collect();

        if later.is_none() {
            let last = self.ledger.transaction_at(thinned_until - 1)?;
            times.extend(last.map(|last| time_of(last.time_us)));
        }
        Ok(times)
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ReplacedBytes {
    pub bytes: u64,
    /// The position up to which the log is counted.
    pub(crate) until: u64,
    /// Whether it is an estimate that the keeper should replace.
    pub is_stale: bool,
}
