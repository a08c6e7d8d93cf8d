//! The keeper: the worker that runs jobs for the buckets that have changed, and from time to time for all. A node inside a command
//! has no workers, and does that work before it closes.

use super::Versions;
use super::job::Job;
use crate::repositories::KEEPER_NAME;
use crate::repositories::repository::{Effort, Repository};
use crate::repositories::unwatched;
use crate::run_mode::RunMode;
use parking_lot::Mutex;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};
use wizefs_api::clock::{MINUTE, SECOND, age};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketKind;
use wizefs_api::problem::Problem;
use wizefs_fs::busy::are_programs_busy;
use wizefs_ledger::BucketId;
use wizefs_runner::{Pace, Worker};

/// All buckets are looked at this often, because other programs fill the disk too.
const INTERVAL: Duration = MINUTE;
const POLL: Duration = Duration::from_millis(500);
/// The index of the past waits at most this long for busy programs. Versions never wait, because a later save could destroy them.
const INDEX_DELAY: Duration = Duration::from_secs(4);

/// Its subjects are the ids of buckets.
pub static KEEPER: Worker<Versions> = Worker {
    name: KEEPER_NAME,
    pace: Pace { rest: POLL..=Duration::from_secs(10), nice: 10, ..Pace::every(POLL) },
    backoff: |_| SECOND..=Duration::from_secs(10),
    due: |versions, now_us| Ok(versions.due_for_periodic_job(now_us)),
    run: |versions, subject| versions.keep(&id_of(subject)?),
    problem: |_, error| Problem::task_failed("versions", "the versions are not up to date", error),
    finish: None,
};

#[derive(Default)]
pub(super) struct Keeper {
    round: Mutex<Round>,
    /// Since when the index of a bucket has been due.
    unindexed: Mutex<BTreeMap<BucketId, Instant>>,
}

/// The last look at all buckets.
#[derive(Default)]
struct Round {
    begun_us: u64,
    left: BTreeSet<BucketId>,
}

fn id_of(subject: &str) -> Result<BucketId> {
    subject.parse().map_err(|_| Error::new(Kind::Internal, format!("{subject} is not the id of a bucket")))
}

impl Versions {
    fn due_for_periodic_job(&self, now_us: u64) -> Vec<String> {
        // A command reports the state of the versions as it finds it.
        if self.run_mode == RunMode::Command {
            return Vec::new();
        }

        let mut round = self.keeper.round.lock();
        if age(now_us, round.begun_us) >= INTERVAL {
            *round = Round { begun_us: now_us, left: self.repositories.all() };
        }
        let mut due = round.left.clone();
        drop(round);

        // A disk can fill up within a minute, without a change of the bucket. A job reports the error.
        let is_crowded = |it: &&Arc<Repository>| it.is_sweep_due(Effort::Background, || Ok(0)).unwrap_or(false);
        due.extend(self.repositories.open_repositories().iter().filter(is_crowded).map(|repository| repository.id));
        due.iter().map(BucketId::to_string).collect()
    }

    fn keep(&self, id: &BucketId) -> Result<()> {
        let is_periodic = self.keeper.round.lock().left.contains(id);
        let effort = if is_periodic { Effort::Periodic } else { Effort::Background };

        match self.tend_in_background(id, effort) {
            // A folder of which the ledger knows nothing belongs to no bucket.
            Err(error) if error.kind == Kind::BucketUnknown => {}
            result => result?,
        }

        if is_periodic {
            self.keeper.round.lock().left.remove(id);
        }
        Ok(())
    }

    /// All first files of a bucket are recorded. A read-only archive is hashed without the packs, so its members are stored now. A
    /// failure shows in the status.
    pub fn imported(&self, id: &BucketId, kind: BucketKind) {
        self.repositories.changed(id);
        if kind == BucketKind::Zip
            && let Err(error) = self.tend(id, Effort::All)
        {
            tracing::debug!(bucket = %id, %error, "the versions are not up to date");
        }
    }

    /// Do what the keeper would do after the changes of a command. A failure shows in the status.
    pub fn finish_command(&self) {
        if self.run_mode != RunMode::Command {
            return;
        }
        self.finish_erasures();
        for id in self.runner.requested(KEEPER.name) {
            if let Err(error) = id_of(&id).and_then(|id| self.tend(&id, Effort::Changes)) {
                tracing::debug!(bucket = %id, %error, "the versions are not up to date");
            }
        }
    }

    pub(super) fn tend(&self, id: &BucketId, effort: Effort) -> Result<()> {
        Job::begin(self, &*self.repositories.repository(id)?, &unwatched)?.tend(effort)
    }

    fn tend_in_background(&self, id: &BucketId, effort: Effort) -> Result<()> {
        let repository = self.repositories.repository(id)?;
        let yields = Cell::new(false);
        let watch = |_| {
            if repository.is_awaited() || self.runner.is_stopped() || (yields.get() && are_programs_busy()) {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        };
        let job = Job::begin(self, &repository, &watch)?;
        job.advance(0, 0)?;
        job.tend(effort)?;
        if effort == Effort::Periodic {
            repository.close_contents();
        }

        let unindexed = &self.keeper.unindexed;
        let since = *unindexed.lock().entry(*id).or_insert_with(Instant::now);
        yields.set(effort == Effort::Background && since.elapsed() < INDEX_DELAY);
        job.advance(0, 0)?;

        // Each question about the past is then answered at once. A full disk shows in the problems of the ledger.
        if !job.bucket.record.closed
            && let Err(error) = job.past()
            && error.kind != Kind::NoSpace
        {
            return Err(error);
        }
        unindexed.lock().remove(id);
        Ok(())
    }
}
