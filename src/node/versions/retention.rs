//! What the sweeps for room remember between them, and what they report.

use super::repository::Repository;
use super::rows;
use super::thinning::{Checkpoint, Period};
use super::trusted_clock::TrustedClock;
use super::{Versions, busy};
use crate::api::{self, time_of};
use crate::error::Result;
use crate::name::BucketName;
use crate::node::errors;
use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_ledger::{BucketId, Ledger};

#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Retention {
    /// The capacity of the packs while no other program crowds the disk.
    pub(super) usual_capacity: u64,
    /// If they have less: since when, and how much.
    pub(super) shortage: Option<(u64, u64)>,
    pub(super) clock: TrustedClock,
    pub(super) swept: Option<Swept>,
    /// Before this position, only the checkpoints are kept.
    pub(super) thinned_until: u64,
    /// What the last sweeps have dropped, and whether `sync` has said so.
    dropped: Option<Dropped>,
    is_announced: bool,
    pub(super) busy: busy::BusyFiles,
    pub(super) ever_busy: Vec<busy::Place>,
}

/// The last sweep of full packs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Swept {
    pub(super) time_us: u64,
    pub(super) capacity: u64,
    /// The bytes that could not go.
    pub(super) floor: u64,
    pub(super) protected_from: u64,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Dropped {
    pub(super) time_us: u64,
    pub(super) versions: u64,
    /// The monthly snapshots that are not complete any more.
    pub(super) months: u64,
    pub(super) second_copies: u64,
}

impl Retention {
    /// Drops add up until `sync` has reported them.
    pub(super) fn add_drop(&mut self, mut new: Dropped) {
        new.time_us = api::now_us();
        if let Some(earlier) = self.dropped.filter(|_| !self.is_announced) {
            new.versions += earlier.versions;
            new.months += earlier.months;
            new.second_copies += earlier.second_copies;
        }
        self.dropped = Some(new);
        self.is_announced = false;
    }

    pub(super) fn last_drop(&self) -> Option<api::Dropped> {
        let Dropped { time_us, versions, months, second_copies } = self.dropped?;
        Some(api::Dropped { time: time_of(time_us), versions, months, second_copies })
    }
}

impl Repository {
    pub(super) fn checkpoints(&self, ledger: &Ledger) -> Result<Vec<Checkpoint>> {
        Ok(rows::get(ledger, &rows::key(&self.id, rows::CHECKPOINTS, &[]))?.unwrap_or_default())
    }

    pub(super) fn save_checkpoints(&self, ledger: &Ledger, checkpoints: &Vec<Checkpoint>) -> Result<()> {
        ledger
            .write_local(&[rows::set(rows::key(&self.id, rows::CHECKPOINTS, &[]), checkpoints)?])
            .map_err(errors::ledger)
    }

    /// The snapshots of the thinned history, oldest first.
    pub(super) fn kept_snapshots(&self, ledger: &Ledger) -> Result<Vec<api::KeptSnapshot>> {
        let mut checkpoints = self.checkpoints(ledger)?;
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

impl Versions<'_> {
    /// The drops that no `sync` has reported yet, of one bucket or of all.
    pub(crate) fn announce_drops(&self, name: Option<&BucketName>) -> Vec<api::DroppedIn> {
        let names = name.map_or_else(|| self.node.bucket_names(), |name| vec![name.clone()]);
        let mut drops: Vec<api::DroppedIn> = Vec::new();

        for name in names {
            // `sync` reports packs that cannot be opened.
            let Ok(repository) = self.named(&name).and_then(|id| self.repository(&id)) else { continue };
            if repository.retention().dropped.is_none() || repository.retention().is_announced {
                continue;
            }

            let _turn = repository.turn();
            let retention = Retention { is_announced: true, ..repository.retention() };
            drops.extend(retention.last_drop().map(|dropped| api::DroppedIn { bucket: name, dropped }));
            // If this fails, they are reported again.
            drop(repository.save_retention(&self.node.ledger, &retention));
        }
        drops
    }

    /// The places of the files that have been busy, so that only some of their versions were kept.
    pub(crate) fn ever_busy(&self, id: &BucketId) -> Result<Vec<busy::Place>> {
        let mut places = self.repository(id)?.retention().ever_busy;
        places.retain(|(_, name)| !name.is_empty());
        Ok(places)
    }

    /// If a position is in the thinned history: the times of the complete snapshots next to it.
    pub(crate) fn snapshots_near(&self, id: &BucketId, end: u64) -> Result<Vec<String>> {
        let repository = self.repository(id)?;
        let thinned_until = repository.retention().thinned_until;
        if end >= thinned_until {
            return Ok(Vec::new());
        }
        let mut checkpoints = repository.checkpoints(&self.node.ledger)?;
        checkpoints.retain(|checkpoint| checkpoint.is_complete);

        let earlier = checkpoints.iter().filter(|it| it.end.max(it.kept_end) < end).max_by_key(|it| it.end);
        let later = checkpoints.iter().filter(|it| it.end.min(it.kept_end) > end).min_by_key(|it| it.end);
        let mut times: Vec<String> = earlier.into_iter().chain(later).map(|it| time_of(it.time_us)).collect();

        if later.is_none() {
            let last = self.node.ledger.transaction_at(thinned_until - 1).map_err(errors::ledger)?;
            times.extend(last.map(|last| time_of(last.time_us)));
        }
        Ok(times)
    }
}
