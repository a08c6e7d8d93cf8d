//! Fetches the missing versions of a bucket in the background.

use super::Copier;
use crate::downloads::fetching::Attempt;
use crate::readers::is_away;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use wizefs_api::clock::SECOND;
use wizefs_api::error::Result;
use wizefs_api::problem::Problem;
use wizefs_ledger::{BucketId, NodeRecord};
use wizefs_peer::copying::Holding;
use wizefs_runner::{Pace, Worker, only_if};

/// Fetches versions beside the copier, because a long history must not delay the copies of new files.
pub(crate) static FETCHER: Worker<Copier> = Worker {
    name: crate::downloads::fetching::FETCHER_NAME,
    pace: Pace::every(SECOND),
    backoff: |_| SECOND..=SECOND,
    due: |copier, _| Ok(only_if(!copier.requested_fetches().is_empty())),
    run: |copier, _| {
        copier.fetch_requested_versions();
        Ok(())
    },
    problem: |_, error| Problem::task_failed("version-fetch", "missing versions are not fetched", error),
    finish: None,
};

impl Copier {
    /// Fetch all versions and manifests that this machine lacks and another one has.
    pub fn fetch_versions(&self, id: &BucketId) -> Result<()> {
        self.local_copies.retry_last_snapshot(id)?;
        self.fetch_versions_from(id, &self.downloads.heard_others())?.last_failure.map_or(Ok(()), Err)
    }

    fn fetch_versions_from(&self, id: &BucketId, nodes: &[NodeRecord]) -> Result<Attempt> {
        if !self.downloads.can_fetch(id) {
            return Ok(Attempt::default());
        }

        let (_, bucket) = self.catalog.bucket_by_id(id)?;
        let mut attempt =
            self.downloads.fetch_items(&bucket, nodes, &self.holders.versions_that_are(&bucket, Holding::Missing)?)?;
        attempt.is_interrupted |= !self.fetch_old_manifests(&bucket, nodes)?;

        if attempt.has_fetched {
            self.versions.note_fetched(id)?;
        }
        Ok(attempt)
    }

    fn check_packs(&self, id: &BucketId) -> Result<()> {
        let watch = |_| {
            self.local_copies.updated.fetch_add(1, Ordering::Relaxed);
            ControlFlow::Continue(())
        };
        self.versions.check(&self.catalog.bucket_by_id(id)?.0, &watch).map(drop)
    }

    /// The buckets whose missing versions are due, and whether their packs are checked first.
    fn requested_fetches(&self) -> BTreeMap<BucketId, bool> {
        let mut requested = self.downloads.fetching.lock().clone();
        for id in self.due_first_histories() {
            requested.entry(id).or_insert(false);
        }
        requested
    }

    fn fetch_requested_versions(&self) {
        for (id, checks) in self.requested_fetches() {
            let checked = if checks { self.check_packs(&id) } else { Ok(()) };

            let nodes = self.downloads.heard_others();
            let attempt = self.fetch_versions_from(&id, &nodes).unwrap_or_else(|error| Attempt {
                has_fetched: false,
                is_interrupted: is_away(&error),
                last_failure: Some(error),
                no_room: None,
            });
            let is_finished = !attempt.is_interrupted && !self.runner.is_stopping();
            let noted = if is_finished { self.note_history_sources(&id, &nodes) } else { Ok(()) };

            if let Some(error) = attempt.last_failure.or(checked.and(noted).err()) {
                // Whoever has asked for them compares the versions afterwards.
                tracing::warn!(bucket = %id, %error, "not all versions are fetched");
            }
            if checks {
                let own = self.members.own_number();
                self.readers.successors.lock().retain(|other, number| (*other, Some(*number)) != (id, own));
            }
            self.downloads.fetching.lock().retain(|other, other_checks| (*other, *other_checks) != (id, checks));
        }
    }
}
