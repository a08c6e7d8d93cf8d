//! The problems of this node in its cluster, and of the other machines.

use super::Cluster;
use crate::agreement::stall::{self, RESTART, if_it_sleeps};
use std::sync::atomic::Ordering;
use std::time::Duration;
use wizefs_api::clock::MINUTE;
use wizefs_api::error::Result;
use wizefs_api::problem::{Code, Problem};
use wizefs_ledger::{NodeRecord, Standing};
use wizefs_storage::chain::consensus;
use wizefs_storage::chain::notary::MOST_PENDING;
use wizefs_storage::members::Presence;
use wizefs_storage::run_mode::RunMode;

const REJOIN: &str = "run wizefs invite on another machine, and the line that it prints here, with --again";
const FORKED: &str = "a rescued or copied root and its original have both continued. Stop one of them for good, and copy the \
    files that only it has";

impl Cluster {
    /// Why this node does not follow the others, or cannot seal with them.
    pub fn exclusion(&self) -> Option<Problem> {
        let excluded = |message: &str, remedy: &str| Some(Problem::new(Code::NODE_EXCLUDED, "", message, remedy));

        if let Some(why) = &*self.trouble.lock() {
            return excluded(why, REJOIN);
        }
        if self.agreement.is_excluded() {
            return excluded(&format!("the other machines continued without this one. To return, {REJOIN}"), REJOIN);
        }
        if self.agreement.links.is_set_back() {
            if self.members.is_staked() {
                return excluded(
                    &format!("{}. It does not vote until then", consensus::TROUBLE),
                    crate::agreement::voting::HINT,
                );
            }
            return excluded(consensus::TROUBLE, stall::HINT);
        }

        let trouble = match (self.agreement.consensus(), self.agreement.voting()) {
            (Some(cluster), _) => cluster.trouble(),
            (_, Some(voting)) => voting.trouble(),
            _ => self.start_error.lock().clone().filter(|_| self.members.has_others()),
        };
        self.agreement.links().has_trouble.store(trouble.is_some(), Ordering::Relaxed);
        match trouble {
            Some(why) => {
                excluded(&why, "check the free space, dmesg and node.log. The node continues by itself when it can")
            }
            None => excluded(&self.abstention()?, crate::agreement::voting::HINT),
        }
    }

    /// A roaming machine may be away, until it nears the limit for pending changes.
    fn weigh_stall(&self, stall: Problem) -> Problem {
        if self.ledger.pending().count() < MOST_PENDING / 2 {
            return self.members.own_presence().excuse(stall);
        }
        let warning =
            format!("over half of the {MOST_PENDING} changes that may wait are used; then no file can be saved");
        Problem { message: format!("{}. Also, {warning}", stall.message), level: 1, ..stall }
    }

    /// A machine may answer, and still commit no blocks.
    fn lag_of(&self, other: &NodeRecord) -> Result<Option<String>> {
        let Some(height) = self.agreement.links().heard(other.number).1 else { return Ok(None) };
        let Some(next) = self.ledger.block(height.saturating_add(1))? else {
            return Ok(None);
        };

        if Duration::from_micros(self.runner.now_us().saturating_sub(next.header.time_us)) < MINUTE {
            return Ok(None);
        }
        Ok(Some(format!("{} answers, but has not committed the newest blocks", other.name)))
    }

    fn machine_down(&self, other: &NodeRecord, message: String) -> Problem {
        let links = self.agreement.links();
        let name = &other.name;
        let answers = links.heard(other.number).0;
        let presence = self.members.presence_of(&other.wallet);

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
        let tolerance = if self.agreement.has_heard_nobody() {
            self.agreement.time_for_first_start()
        } else if answers && self.agreement.fault_of(other).is_some() {
            Duration::ZERO
        } else {
            RESTART
        };
        let problem = Problem::new(Code::MACHINE_DOWN, name, message, remedy).after(tolerance);
        // A machine that has just woken lacks blocks, and may not have set its clock yet.
        let is_unfit = answers && fitness.describe(name.as_str()).is_some() && !fitness.is_only_skewed();
        if is_unfit || fitness.has_other_history { problem } else { presence.excuse(problem) }
    }

    pub fn problems(&self) -> Vec<Problem> {
        if self.ledger.standing() == Standing::Gone {
            let message = "this machine was removed from the cluster: it gets no blocks, and accepts no changes";
            return vec![Problem::new(Code::MACHINE_DOWN, "", message, format!("to return, {REJOIN}"))];
        }

        let mut found = Vec::from_iter(self.agreement.stall().map(|stall| self.weigh_stall(stall)));
        // A stall from before a restart stays listed until a majority is seen.
        let is_starting = self.run_mode != RunMode::Command;
        let is_undecided = self.agreement.consensus().map_or(is_starting, |raft| !raft.has_seen_majority());
        if is_undecided && self.members.has_others() && !self.members.is_staked() {
            found.push(self.agreement.majority_problem().after(Duration::MAX));
        }

        let mut others = self.members.others();
        if self.agreement.is_excluded() {
            // A machine that refuses this one is not down. The problem `node-excluded` reports the refusal.
            others.retain(|other| self.agreement.links().fitness(other.number).has_other_history);
        }
        let is_skewed = |other: &NodeRecord| self.agreement.links().fitness(other.number).is_only_skewed();
        if others.len() > 1 && others.iter().all(is_skewed) {
            let message = "the clock of this machine differs from those of all the others";
            found.push(Problem::new(Code::CLOCK_WRONG, "", message, "set the clock: sudo timedatectl set-ntp true"));
            others.retain(|other| !self.agreement.links().heard(other.number).0);
        }

        for other in others {
            let name = &other.name;
            let fault = match self.agreement.fault_of(&other) {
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
