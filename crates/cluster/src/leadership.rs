//! Who the master is, and when this node may be the master or start an election.
//!
//! openraft's leader stays in office without a majority or a working disk, and its times are fixed. This file corrects both.

use std::sync::Arc;
use std::time::Duration;

use rand::Rng;
use tokio::time::{Instant, sleep};

use crate::cluster::Cluster;
use crate::message::PeerError;
use crate::runtime::Chance;

/// A node reports that there is no majority after this time, which is longer than an election takes.
const MAJORITY_TIMEOUT: Duration = Duration::from_secs(10);

impl Cluster {
    /// Get the number of the master. That is this node while a majority follows it, and another node while this one hears
    /// from it.
    pub fn master(&self) -> Option<u64> {
        let elected = self.elected()?;
        let is_in_office = match elected == self.me {
            true => self.has_majority(),
            false => self.contacts.since_master() < self.lease(self.contacts.round_trip()),
        };
        is_in_office.then_some(elected)
    }

    /// Get the node that was last elected, unless that is this one and it cannot do the work.
    pub(crate) fn elected(&self) -> Option<u64> {
        let elected = self.raft.metrics().borrow().current_leader;
        elected.filter(|node| *node != self.me || !(self.contacts.is_withdrawn() || self.has_ended()))
    }

    /// Whether a majority of the voters has lately accepted this node as the master.
    fn has_majority(&self) -> bool {
        let follows = |node: u64| {
            node == self.me || self.contacts.since_follower(node) < self.lease(self.contacts.round_trip_to(node))
        };
        let members = Arc::clone(&self.raft.metrics().borrow().membership_config);
        let mut sets = members.membership().get_joint_config().iter();
        sets.all(|voters| 2 * voters.iter().filter(|node| follows(**node)).count() > voters.len())
    }

    /// Get the time after which a silent master no longer counts as one.
    fn lease(&self, round_trip: Duration) -> Duration {
        self.timing.patience.0 + self.timing.patience.1 + 2 * round_trip
    }

    /// Whether raft has ended. Then this node takes no part until a new [`Cluster`] is started.
    pub fn has_ended(&self) -> bool {
        self.end_reason().is_some()
    }

    fn end_reason(&self) -> Option<String> {
        let metrics = self.raft.metrics();
        let error = metrics.borrow().running_state.as_ref().err().map(ToString::to_string);
        error.or_else(|| metrics.has_changed().is_err().then(|| "raft has panicked".to_owned()))
    }

    /// Get the reason why this node cannot write the blocks of the cluster, if there is one.
    pub fn trouble(&self) -> Option<String> {
        let ended = || self.end_reason().map(|why| format!("this node no longer follows the others: {why}"));
        self.disk.trouble().or_else(ended)
    }

    /// Whether this node has not heard of a master with a majority for longer than an election takes.
    pub fn lacks_majority(&self) -> bool {
        self.contacts.since_majority() > MAJORITY_TIMEOUT
    }

    /// Whether this node has heard of a master with a majority since its start.
    pub fn has_seen_majority(&self) -> bool {
        self.contacts.has_seen_majority()
    }

    /// Confirm that this node is the master, and wait until it has applied everything that was ordered before.
    pub(crate) async fn confirm_office(&self) -> Result<(), PeerError> {
        let refused = |error: &dyn std::fmt::Display| PeerError::Refused(error.to_string());
        // A master that restarts keeps its term, but has forgotten which entries were committed. Other nodes may have applied
        // any entry that it found in its log.
        let (term, last) = self.found_at_start;
        let mut metrics = self.raft.metrics();
        let applied = metrics.wait_for(|now| now.current_term > term || now.last_applied.map(|id| id.index) >= last);
        applied.await.map(drop).map_err(|error| refused(&error))?;
        self.raft.ensure_linearizable().await.map(drop).map_err(|error| refused(&error))
    }

    /// Whether this node is still the master, although the voters have agreed that it is none of them. openraft would keep it.
    fn has_given_up_its_vote(&self) -> bool {
        let metrics = self.raft.metrics().borrow().clone();
        let members = &metrics.membership_config;
        let is_agreed = metrics.last_applied >= *members.log_id();
        // One that has left removes itself, and needs its office for that.
        let is_listed = self.ledger.nodes().is_some_and(|nodes| nodes.get(self.me).is_some());
        metrics.current_leader == Some(self.me) && is_agreed && is_listed && members.voter_ids().all(|it| it != self.me)
    }

    /// Withdraw this node while its disk does not work or it has no vote, and delay elections by the time that messages take.
    ///
    /// This task never logs, because the log may be on a disk that hangs.
    pub(crate) async fn guard_office(self: Arc<Cluster>) {
        let mut vote = None;
        let mut voted = Instant::now();
        let mut tenths = 0;
        let mut troubled = None;
        loop {
            let latest = Some(self.raft.metrics().borrow().vote);
            if latest != vote {
                vote = latest;
                voted = Instant::now();
                // Each node waits for 3 to 5 round trips. The number is random, so that one candidate is first.
                tenths = Chance.gen_range(30..50);
            }
            if self.disk.trouble().is_some() {
                troubled = Some(Instant::now());
            }
            // A node stays withdrawn until the others have had time to elect. The only voter cannot be replaced.
            let round_trip = self.contacts.round_trip();
            let was_troubled = troubled.is_some_and(|time| time.elapsed() < 2 * self.lease(round_trip));
            let is_withdrawn = was_troubled && self.voters().len() > 1 || self.has_given_up_its_vote();
            self.contacts.set_withdrawn(is_withdrawn);
            let is_early = self.contacts.since_master().min(voted.elapsed()) < round_trip * tenths / 10;
            self.raft.runtime_config().elect(!(is_withdrawn || is_early || self.is_fetching()));
            if self.master() == Some(self.me) {
                self.contacts.note_majority(Duration::ZERO);
            }
            sleep(self.timing.heartbeat).await;
        }
    }
}
