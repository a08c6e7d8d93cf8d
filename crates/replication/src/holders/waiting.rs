//! Waits for copies as long as they make progress, and no longer.

use super::Holders;
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_ledger::{Bucket, BucketId, NodeRecord};
use wizefs_peer::copying::Lacking;

/// How long a copy may make no progress.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);
/// Interval between questions. It is shorter than the pause of a copy between two updates, so that a busy one is seen complete.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(80);
/// Paths that fail are given up when they were tried in this many more rounds,
const ROUNDS: u64 = 2;
/// and for this time.
const RETRY_TIME: Duration = Duration::from_secs(5);

/// Decides from the answers of one machine whether its copy is worth waiting for.
pub(super) struct Watch {
    timeout: Duration,
    progress: u64,
    moved: Instant,
    /// Since when, and since which round, something has failed.
    failing: Option<(Instant, u64)>,
}

impl Watch {
    pub(super) fn new(timeout: Duration) -> Watch {
        Watch { timeout, progress: 0, moved: Instant::now(), failing: None }
    }

    /// Whether the copy is stuck: all that it lacks fails again and again, or it does nothing.
    pub(super) fn is_stuck(&mut self, lacking: &Lacking, now: Instant) -> bool {
        if self.progress != lacking.progress {
            (self.progress, self.moved) = (lacking.progress, now);
        }
        let failed = lacking.paths.iter().filter(|lack| lack.problem.is_some()).count();
        let is_failing = lacking.failure.is_some() || failed > 0;
        // A node that has started again counts its rounds from 0.
        let earlier = self.failing.filter(|(_, round)| *round <= lacking.rounds);
        self.failing = is_failing.then(|| earlier.unwrap_or((now, lacking.rounds)));
        let was_retried =
            self.failing.is_some_and(|(since, round)| now - since >= RETRY_TIME && lacking.rounds >= round + ROUNDS);
        let fails_wholly = lacking.failure.is_some() || failed == lacking.paths.len();
        (was_retried && fails_wholly) || now - self.moved > self.timeout
    }
}

impl Holders {
    /// Wait until a node has all that is final in a bucket now. Returns what it lacks if it gets stuck.
    ///
    /// # Errors
    /// The node does not answer; [`Kind::Stopping`].
    pub(crate) fn wait_for_node(
        &self,
        node: &NodeRecord,
        bucket: &Bucket,
        timeout: Duration,
    ) -> Result<Option<Lacking>> {
        let (position, mut watch) = (self.end_of(&bucket.id)?, Watch::new(timeout));
        while !self.has_all(node, bucket, position)? {
            let lacking = self.lacking_on(node, &bucket.id)?;
            if watch.is_stuck(&lacking, Instant::now()) {
                return Ok(Some(lacking));
            }
            if self.runner.is_stopping() {
                return Err(Error::new(Kind::Stopping, "the node is stopping"));
            }
            self.expect_not_cancelled(&bucket.id)?;
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(None)
    }

    /// Say in a sentence why a copy is stuck.
    pub(crate) fn why_stuck(&self, bucket: &Bucket, node: &NodeRecord, lacking: &Lacking) -> Result<String> {
        let lines = self.lines(bucket, node, lacking)?;
        if lines.is_empty() {
            return Ok(format!("{} makes no progress", node.name));
        }
        Ok(listed(&lines.iter().map(api::LackLine::to_string).collect::<Vec<_>>()))
    }

    /// End the work for a `hand` whose client has gone.
    pub(crate) fn expect_not_cancelled(&self, id: &BucketId) -> Result<()> {
        if self.readers.hands.lock().get(id).is_some_and(CancellationToken::is_cancelled) {
            return Err(Error::new(Kind::Busy, "the hand was cancelled"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_ledger::TreePath;
    use wizefs_peer::copying::Lack;

    /// The first second at which a copy counts as stuck. For each second, `answer` gives its rounds, its progress, and which of its
    /// paths have failed.
    fn stuck_at(answer: impl Fn(u64) -> (u64, u64, &'static [bool])) -> Option<u64> {
        let mut watch = Watch::new(TIMEOUT);
        let start = watch.moved;
        (0..1000).find(|second| {
            let (rounds, progress, failed) = answer(*second);
            let lack = |failed: &bool| Lack { path: TreePath::root(), problem: failed.then(String::new) };
            let lacking = Lacking { rounds, progress, paths: failed.iter().map(lack).collect(), ..Lacking::default() };
            watch.is_stuck(&lacking, start + Duration::from_secs(*second))
        })
    }

    #[test]
    fn a_copy_is_waited_for_while_it_makes_progress() {
        assert_eq!(stuck_at(|second| (0, second, &[false])), None);
        assert_eq!(stuck_at(|second| (1, second, &[true])), None, "a long second try");
        assert_eq!(stuck_at(|second| (second, second, &[true, false])), None, "other files still arrive");
    }

    #[test]
    fn a_copy_that_fails_or_does_nothing_is_given_up() {
        assert_eq!(stuck_at(|second| (second / 3, second, &[true])), Some(6), "other buckets make progress");
        assert_eq!(stuck_at(|second| (0, second.min(100), &[false])), Some(161));
        assert_eq!(stuck_at(|_| (0, 0, &[])), Some(61));
    }
}
