//! Says why no block can become final.

use super::Agreement;
use std::time::Duration;
use wizefs_api::error::listed;
use wizefs_api::problem::{Code, Problem};
use wizefs_ledger::NodeRecord;
use wizefs_storage::members::Presence;

/// How long the others must refuse this node until it says so. A new node is refused until all others have its block.
const REFUSED: Duration = Duration::from_secs(15);
/// A machine may be away for this long, as during a restart of its node.
pub(crate) const RESTART: Duration = Duration::from_secs(20);

fn stalled(message: String) -> Problem {
    let remedy = "remove that cause, and the chain continues by itself; wizefs nodes shows the machines. \
        If they are gone for good, rescue them from their backups (wizefs offsite rescue). Without a backup: wizefs recover --help";
    Problem::new(Code::CHAIN_STALLED, "", message, remedy)
}

impl Agreement {
    /// Whether the other machines have continued without this one.
    pub(crate) fn is_excluded(&self) -> bool {
        self.refused.lock().is_some_and(|since| since.elapsed() > REFUSED)
    }

    /// Whether this is the master of two machines, and the other one refuses it. It needs no vote for a block, and is never new.
    pub(super) fn would_seal_second_chain(&self) -> bool {
        let is_master = || self.consensus().is_some_and(|raft| raft.master() == Some(raft.number()));
        let is_refused = self.refused.lock().is_some();
        is_refused && is_master() && self.members.others().len() == 1
    }

    /// Why nothing becomes final, if that is so.
    pub fn stall(&self) -> Option<Problem> {
        if self.members.is_staked() {
            return Some(stalled(format!("changes stay pending: {}", self.obstacle()?)));
        }
        (self.members.has_others() && self.consensus()?.lacks_majority()).then(|| self.majority_problem())
    }

    pub(crate) fn majority_problem(&self) -> Problem {
        let mut message = "a majority of the machines is away or cannot write, so changes stay pending".to_owned();
        let causes: Vec<String> = self.members.others().iter().filter_map(|other| self.fault_of(other)).collect();
        if !causes.is_empty() {
            message += &format!(": {}", listed(&causes));
        }
        let mut problem = stalled(message);
        if let Some(name) = self.sleeping_voter() {
            problem.remedy += &format!(". {}", if_it_sleeps(&name));
        }
        problem
    }

    /// The name of a machine that has a vote and does not answer. A roaming machine cannot tell that from its own absence.
    pub(super) fn sleeping_voter(&self) -> Option<String> {
        let voters = self.consensus().filter(|_| self.members.own_presence() == Presence::AlwaysOn)?.voters();
        // A machine that has just joined may not know the voters yet.
        let may_vote = |number: u64| voters.is_empty() || voters.contains(&number);
        let is_sleeping = |other: &NodeRecord| may_vote(other.number) && !self.links().heard(other.number).0;
        self.members.others().into_iter().find(is_sleeping).map(|other| other.name.to_string())
    }

    /// What the greetings of another machine show to be wrong with it, as a sentence.
    pub(crate) fn fault_of(&self, other: &NodeRecord) -> Option<String> {
        let links = self.links();
        let name = &other.name;

        let fitness = links.fitness(other.number);
        let is_refused = fitness.has_other_history || fitness.is_too_old;
        if !links.heard(other.number).0 && !is_refused {
            return Some(format!("{name} does not answer"));
        }
        if links.has_no_voice(other.number) {
            return Some(format!("{name} does not vote now, because its root folder is a copy"));
        }
        fitness.describe(name.as_str())
    }

    pub(crate) fn has_heard_nobody(&self) -> bool {
        self.members.others().iter().all(|other| self.links().heard(other.number) == (false, None))
    }

    /// How long it is normal that no other machine answers. That is zero, unless they have all just joined and not started yet.
    pub(crate) fn time_for_first_start(&self) -> Duration {
        let are_all_new = self.members.others().iter().all(|other| !self.nodes_at_start.contains(&other.number));
        if are_all_new && self.has_heard_nobody() { RESTART } else { Duration::ZERO }
    }
}

/// The end of a remedy for a machine that does not answer.
pub(crate) fn if_it_sleeps(name: &str) -> String {
    format!("If it sleeps or travels: wizefs nodes {name} --roaming")
}

/// What to do on any machine.
pub(crate) const HINT: &str = "start the other machines, and it continues by itself. If they are gone or far away, or all have old copies: \
    wizefs recover, on the machine with the highest block. The others can join again later";
