//! The keeper: the worker that runs jobs for the buckets that have changed, and from time to time for all. A node inside a command
//! has no workers, and does that work before it closes.

use super::job::{Effort, Job};
use super::repository::Repository;
use super::{Versions, unwatched};
use crate::clock::{MINUTE, SECOND, age};
use crate::error::{Error, Kind, Result};
use crate::name::BucketKind;
use crate::node::{Node, Role};
use crate::problem::Problem;
use crate::runner::{Pace, Worker};
use parking_lot::Mutex;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};
use wizefs_fs::busy::are_programs_busy;
use wizefs_ledger::BucketId;

/// All buckets are looked at this often, because other programs fill the disk too.
const INTERVAL: Duration = MINUTE;
const POLL: Duration = Duration::from_millis(500);
/// The index of the past waits at most this long for busy programs. Versions never wait, because a later save could destroy them.
const INDEX_DELAY: Duration = Duration::from_secs(4);

/// Its subjects are the ids of buckets.
pub(in crate::node) static KEEPER: Worker<Node> = Worker {
    name: "keeper",
    pace: Pace { rest: POLL..=Duration::from_secs(10), nice: 10, ..Pace::every(POLL) },
    backoff: |_| SECOND..=Duration::from_secs(10),
    due: |node, now_us| Ok(Versions::of(node).due_for_periodic_job(now_us)),
    run: |node, subject| Versions::of(node).keep(&id_of(subject)?),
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

impl Versions<'_> {
    fn due_for_periodic_job(&self, now_us: u64) -> Vec<String> {
        // A command reports the state of the versions as it finds it.
        if self.node.role == Role::Command {
            return Vec::new();
        }

        let mut round = self.node.versions.keeper.round.lock();
        if age(now_us, round.begun_us) >= INTERVAL {
            *round = Round { begun_us: now_us, left: self.all() };
        }
        let mut due = round.left.clone();
        drop(round);

        // A disk can fill up within a minute, without a change of the bucket. A job reports the error.
        let is_crowded = |it: &&Arc<Repository>| it.is_sweep_due(Effort::Background, || Ok(0)).unwrap_or(false);
        due.extend(self.open_repositories().iter().filter(is_crowded).map(|repository| repository.id));
        due.iter().map(BucketId::to_string).collect()
    }

    fn keep(&self, id: &BucketId) -> Result<()> {
        let is_periodic = self.node.versions.keeper.round.lock().left.contains(id);
        let effort = if is_periodic { Effort::Periodic } else { Effort::Background };

        match self.tend_in_background(id, effort) {
            // A folder of which the ledger knows nothing belongs to no bucket.
            Err(error) if error.kind == Kind::BucketUnknown => {}
            result => result?,
        }

        if is_periodic {
            self.node.versions.keeper.round.lock().left.remove(id);
        }
        Ok(())
    }

    /// A bucket has new final transactions, or its packs have lost records.
    pub(in crate::node) fn changed(&self, id: &BucketId) {
        self.node.runner.request(&KEEPER, &id.to_string());
    }

    /// All first files of a bucket are recorded. A read-only archive is hashed without the packs, so its members are stored now. A
    /// failure shows in the status.
    pub(in crate::node) fn imported(&self, id: &BucketId, kind: BucketKind) {
        self.changed(id);
        if kind == BucketKind::Zip
            && let Err(error) = self.tend(id, Effort::All)
        {
            tracing::debug!(bucket = %id, %error, "the versions are not up to date");
        }
    }

    /// Do what the keeper would do after the changes of a command. A failure shows in the status.
    pub(in crate::node) fn finish_command(&self) {
        if self.node.role != Role::Command {
            return;
        }
        self.finish_erasures();
        for id in self.node.runner.requested(&KEEPER) {
            if let Err(error) = id_of(&id).and_then(|id| self.tend(&id, Effort::Changes)) {
                tracing::debug!(bucket = %id, %error, "the versions are not up to date");
            }
        }
    }

    pub(super) fn tend(&self, id: &BucketId, effort: Effort) -> Result<()> {
        Job::begin(*self, &*self.repository(id)?, &unwatched)?.tend(effort)
    }

    fn tend_in_background(&self, id: &BucketId, effort: Effort) -> Result<()> {
        let repository = self.repository(id)?;
        let yields = Cell::new(false);
        let watch = |_| {
            if repository.is_awaited() || self.node.runner.is_stopped() || (yields.get() && are_programs_busy()) {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        };
        let job = Job::begin(*self, &repository, &watch)?;
        job.advance(0, 0)?;
        job.tend(effort)?;
        if effort == Effort::Periodic {
            repository.close_contents();
        }

        let unindexed = &self.node.versions.keeper.unindexed;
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
