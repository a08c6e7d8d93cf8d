//! The problems of this node in its cluster, and of the other machines.

use super::roaming::{Presence, if_it_sleeps};
use super::{Cluster, rollback};
use crate::clock::MINUTE;
use crate::error::{Result, listed};
use crate::node::stake::Stake;
use crate::notary::MOST_PENDING;
use crate::problem::{Code, Problem};
use std::sync::atomic::Ordering;
use std::time::Duration;
use wizefs_ledger::{NodeRecord, Standing};

/// How long the others must refuse this node until it says so. A new node is refused until all others have its block.
const REFUSED: Duration = Duration::from_secs(15);
/// A machine may be away for this long, as during a restart of its node.
const RESTART: Duration = Duration::from_secs(20);

const REJOIN: &str = "run wizefs invite on another machine, and the line that it prints here, with --again";

const FORKED: &str = "a rescued or copied root and its original have both continued. Stop one of them for good, and copy the \
    files that only it has";

fn stalled(message: String) -> Problem {
    let remedy = "remove that cause, and the chain continues by itself; wizefs nodes shows the machines. \
        If they are gone for good, rescue them from their backups (wizefs offsite rescue). Without a backup: wizefs recover --help";
    Problem::new(Code::CHAIN_STALLED, "", message, remedy)
}

impl Cluster<'_> {
    /// Whether the other machines have continued without this one.
    pub(super) fn is_excluded(&self) -> bool {
        self.state.refused.lock().is_some_and(|since| since.elapsed() > REFUSED)
    }

    /// Whether this is the master of two machines, and the other one refuses it. It needs no vote for a block, and is never new.
    pub(super) fn would_seal_second_chain(&self) -> bool {
        let is_master = || self.consensus().is_some_and(|raft| raft.master() == Some(raft.number()));
        let is_refused = self.state.refused.lock().is_some();
        is_refused && is_master() && self.others().len() == 1
    }

    /// Why this node does not follow the others, or cannot seal with them.
    pub(in crate::node) fn exclusion(&self) -> Option<Problem> {
        let excluded = |message: &str, remedy: &str| Some(Problem::new(Code::NODE_EXCLUDED, "", message, remedy));

        if let Some(why) = &*self.state.trouble.lock() {
            return excluded(why, REJOIN);
        }
        if self.is_excluded() {
            return excluded(&format!("the other machines continued without this one. To return, {REJOIN}"), REJOIN);
        }
        if self.state.links.is_set_back() {
            if self.is_staked() {
                return excluded(&format!("{}. It does not vote until then", rollback::TROUBLE), super::seat::HINT);
            }
            return excluded(rollback::TROUBLE, rollback::HINT);
        }

        let trouble = match (self.consensus(), self.voting()) {
            (Some(cluster), _) => cluster.trouble(),
            (_, Some(voting)) => voting.trouble(),
            _ => self.state.start_error.lock().clone().filter(|_| self.has_others()),
        };
        self.links().has_trouble.store(trouble.is_some(), Ordering::Relaxed);
        match trouble {
            Some(why) => {
                excluded(&why, "check the free space, dmesg and node.log. The node continues by itself when it can")
            }
            None => excluded(&self.abstention()?, super::seat::HINT),
        }
    }

    /// Why nothing becomes final, if that is so.
    pub(in crate::node) fn stall(&self) -> Option<Problem> {
        if self.is_staked() {
            return Some(stalled(format!("changes stay pending: {}", Stake::of(self.node).obstacle()?)));
        }
        (self.has_others() && self.consensus()?.lacks_majority()).then(|| self.majority_problem())
    }

    /// A roaming machine may be away, until it nears the limit for pending changes.
    fn weigh_stall(&self, stall: Problem) -> Problem {
        if self.node.ledger.pending().count() < MOST_PENDING / 2 {
            return self.own_presence().excuse(stall);
        }
        let warning =
            format!("over half of the {MOST_PENDING} changes that may wait are used; then no file can be saved");
        Problem { message: format!("{}. Also, {warning}", stall.message), level: 1, ..stall }
    }

    fn majority_problem(&self) -> Problem {
        let mut message = "a majority of the machines is away or cannot write, so changes stay pending".to_owned();
        let causes: Vec<String> = self.others().iter().filter_map(|other| self.fault_of(other)).collect();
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
        let voters = self.consensus().filter(|_| self.own_presence() == Presence::AlwaysOn)?.voters();
        // A machine that has just joined may not know the voters yet.
        let may_vote = |number: u64| voters.is_empty() || voters.contains(&number);
        let is_sleeping = |other: &NodeRecord| may_vote(other.number) && !self.links().heard(other.number).0;
        self.others().into_iter().find(is_sleeping).map(|other| other.name.to_string())
    }

    /// What the greetings of another machine show to be wrong with it, as a sentence.
    pub(in crate::node) fn fault_of(&self, other: &NodeRecord) -> Option<String> {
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

    /// A machine may answer, and still commit no blocks.
    fn lag_of(&self, other: &NodeRecord) -> Result<Option<String>> {
        let Some(height) = self.links().heard(other.number).1 else { return Ok(None) };
        let Some(next) = self.node.ledger.block(height.saturating_add(1))? else {
            return Ok(None);
        };

        if Duration::from_micros(self.node.runner.now_us().saturating_sub(next.header.time_us)) < MINUTE {
            return Ok(None);
        }
        Ok(Some(format!("{} answers, but has not committed the newest blocks", other.name)))
    }

    fn machine_down(&self, other: &NodeRecord, message: String) -> Problem {
        let links = self.links();
        let name = &other.name;
        let answers = links.heard(other.number).0;
        let presence = self.presence_of(&other.wallet);

        let restart = format!("on {name}, start the node if it is stopped, and run wizefs doctor");
        let fitness = links.fitness(other.number);
        let remedy = if fitness.is_too_old {
            format!("on {name}, stop the node, install wizefs 0.3.0, and start it")
        } else if fitness.has_other_history {
            format!("{FORKED}. Then, on each machine with the other history, {REJOIN}")
        } else if answers && fitness.is_only_skewed() {
            "run date on both machines, and set the wrong clock: sudo timedatectl set-ntp true".to_owned()
        } else if answers {
            restart
        } else if presence == Presence::Roaming {
            format!("let the two machines reach each other. If {name} is gone for good: wizefs leave {name}")
        } else {
            format!("{restart}. If it is gone for good: wizefs leave {name}. {}", if_it_sleeps(name.as_str()))
        };

        // A node that has heard nobody since its start does not know that all is well.
        let tolerance = if self.has_heard_nobody() {
            self.time_for_first_start()
        } else if answers && self.fault_of(other).is_some() {
            Duration::ZERO
        } else {
            RESTART
        };
        let problem = Problem::new(Code::MACHINE_DOWN, name, message, remedy).after(tolerance);
        // A machine that has just woken lacks blocks, and may not have set its clock yet.
        let is_unfit = answers && fitness.describe(name.as_str()).is_some() && !fitness.is_only_skewed();
        if is_unfit || fitness.has_other_history { problem } else { presence.excuse(problem) }
    }

    fn has_heard_nobody(&self) -> bool {
        self.others().iter().all(|other| self.links().heard(other.number) == (false, None))
    }

    /// How long it is normal that no other machine answers. That is zero, unless they have all just joined and not started yet.
    pub(in crate::node) fn time_for_first_start(&self) -> Duration {
        let are_all_new = self.others().iter().all(|other| !self.state.nodes_at_start.contains(&other.number));
        if are_all_new && self.has_heard_nobody() { RESTART } else { Duration::ZERO }
    }

    pub(in crate::node) fn problems(&self) -> Vec<Problem> {
        if self.node.ledger.standing() == Standing::Gone {
            let message = "this machine was removed from the cluster: it gets no blocks, and accepts no changes";
            return vec![Problem::new(Code::MACHINE_DOWN, "", message, format!("to return, {REJOIN}"))];
        }

        let mut found = Vec::from_iter(self.stall().map(|stall| self.weigh_stall(stall)));
        // A stall from before a restart stays listed until a majority is seen.
        let is_starting = self.node.role != crate::node::Role::Command;
        let is_undecided = self.consensus().map_or(is_starting, |raft| !raft.has_seen_majority());
        if is_undecided && self.has_others() && !self.is_staked() {
            found.push(self.majority_problem().after(Duration::MAX));
        }

        let mut others = self.others();
        if self.is_excluded() {
            // A machine that refuses this one is not down. The problem `node-excluded` reports the refusal.
            others.retain(|other| self.links().fitness(other.number).has_other_history);
        }
        let is_skewed = |other: &NodeRecord| self.links().fitness(other.number).is_only_skewed();
        if others.len() > 1 && others.iter().all(is_skewed) {
            let message = "the clock of this machine differs from those of all the others";
            found.push(Problem::new(Code::CLOCK_WRONG, "", message, "set the clock: sudo timedatectl set-ntp true"));
            others.retain(|other| !self.links().heard(other.number).0);
        }

        for other in others {
            let name = &other.name;
            let fault = match self.fault_of(&other) {
                Some(fault) => Ok(Some(fault)),
                None => self.lag_of(&other),
            };

            match fault {
                Ok(None) => {}
                Ok(Some(message)) => found.push(self.machine_down(&other, message)),
                Err(error) => {
                    found.push(Problem::unreadable("cluster", name, &format!("the state of {name} is unknown"), &error))
                }
            }
        }
        found
    }
}
