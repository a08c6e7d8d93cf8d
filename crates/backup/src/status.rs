//! What the stores have. None is asked.

use crate::Offsite;
use crate::backup::Backup;
use crate::journal::Position;
use wizefs_api::error::Result;
use wizefs_api::{self as api, OffsiteStatus, OffsiteStore};
use wizefs_datadir::root::trial;
use wizefs_storage::buckets::snapshots;
use wizefs_storage::run_mode::RunMode;

impl Offsite {
    fn empty_status(&self) -> OffsiteStatus {
        let trial = trial::is_trial(self.root.path());
        OffsiteStatus { v: api::V, sending: self.run_mode != RunMode::Command && !trial, ..OffsiteStatus::default() }
    }

    /// The status of the most current store, with a list of all.
    pub fn status(&self) -> Result<OffsiteStatus> {
        let all = self.all().iter().map(|backup| backup.status()).collect::<Result<Vec<OffsiteStatus>>>()?;
        Ok(self.most_current(all))
    }

    pub(super) fn most_current(&self, all: Vec<OffsiteStatus>) -> OffsiteStatus {
        let stores: Vec<OffsiteStore> = all.iter().flat_map(|status| status.stores.clone()).collect();
        let same_disk = stores.iter().all(|store| store.same_disk);
        let rank = |it: &OffsiteStatus| (it.block, it.stores.iter().all(|store| store.connected), it.lacks.is_empty());
        let best = all.into_iter().rev().max_by_key(rank);
        best.map_or_else(|| self.empty_status(), |best| OffsiteStatus { stores, same_disk, ..best })
    }
}

impl Backup<'_> {
    pub(super) fn status(&self) -> Result<OffsiteStatus> {
        let (ledger, settings) = (&self.offsite.ledger, self.settings()?);
        let (position, health) = (Position::load(ledger, self.slot)?, self.health()?);
        let (bytes, only_there) = self.remote().bytes()?;
        let next = position.height.map(|height| ledger.block(height + 1)).transpose()?;
        let waits_since_us = next.map_or(Some(position.time_us), |next| next.map(|block| block.header.time_us));
        let waits_since_us = waits_since_us.or_else(|| self.offsite.chain.stalled_since_us());
        let stored = position.height.map(|height| ledger.block(height)).transpose()?;

        let suspect = wizefs_stores::damaged("a pack in the store is damaged".to_owned());
        let suspect = self.remote().has_suspects(None)?.then(|| api::ErrorBody::from(&suspect).error);
        let is_on_leave = self.is_on_leave(&health);
        let problem = health.stopped.or(health.failure.filter(|_| !is_on_leave)).or(suspect).or(health.damage);
        let store = OffsiteStore {
            name: settings.name,
            store: settings.store,
            connected: health.away_since_us.is_none(),
            away: self.leave().map(|leave| leave.as_secs()),
            keep: settings.keep,
            block: position.height,
            time: position.height.map(|_| api::time_of(position.time_us)),
            bytes: bytes + position.base_bytes(),
            lacks: position.lacks,
            tested: health.tested_us.map(api::time_of),
            waiting: self.summarise(self.waiting()?.values(), self.remote().leaving()?)?,
            problem: problem.or_else(|| self.failed_check()),
            same_disk: health.same_disk,
            elsewhere: self.remote().bytes_elsewhere()?,
        };

        Ok(OffsiteStatus {
            store: Some(store.store.clone()),
            snapshots: snapshots::latest_of(
                &self.offsite.buckets,
                None,
                stored.flatten().map_or(0, |it| it.header.log_size),
            )?,
            block: store.block,
            time: store.time.clone(),
            bytes: store.bytes,
            only_there,
            lacks: store.lacks.clone(),
            lag: waits_since_us.map_or(0, |since| api::now_us().saturating_sub(since) / 1_000_000),
            checked: health.checked_us.map(api::time_of),
            tested: store.tested.clone(),
            all_read: health.shares.all_read_us().map(api::time_of),
            waiting: store.waiting.clone(),
            trial: trial::is_trial(self.offsite.root.path()),
            problem: store.problem.clone(),
            same_disk: store.same_disk,
            stores: vec![store],
            ..self.offsite.empty_status()
        })
    }
}
