//! Under stake: whether the voters that answer have a quorum, and what else can keep a block from being made.

use super::Agreement;
use std::time::Duration;
use wizefs_api as api;
use wizefs_api::error::listed;
use wizefs_api::quantity::size;
use wizefs_ledger::NodeRecord;

/// A node that has waited this long for a block says that the chain stands still.
const STALL: Duration = Duration::from_secs(10);
/// After this time, a voter that answers but has not voted counts as missing.
const VOTE_TIMEOUT: Duration = Duration::from_secs(5);

impl Agreement {
    pub(crate) fn is_abstaining(&self, node: &NodeRecord) -> bool {
        if node.wallet == *self.ledger.own().public() {
            self.abstains()
        } else {
            self.links().has_no_voice(node.number)
        }
    }

    /// Whether the voters that answer can make a block final.
    pub(crate) fn has_quorum(&self) -> bool {
        self.missing_voters(&[]).is_none()
    }

    /// The voters whose votes on the next block are overdue.
    pub(crate) fn silent_voters(&self) -> Vec<u64> {
        match self.voting() {
            Some(voting) if voting.waited() > VOTE_TIMEOUT => voting.silent_voters().unwrap_or_default(),
            _ => Vec::new(),
        }
    }

    /// The voters that are away, abstain or are `silent`, if the others cannot make a block final.
    pub(crate) fn missing_voters(&self, silent: &[u64]) -> Option<Vec<String>> {
        let voters = self.ledger.voters()?;
        let nodes = self.ledger.nodes()?;
        let is_there =
            |node: &NodeRecord| node.wallet == *self.ledger.own().public() || self.links().heard(node.number).0;
        let votes = |node: &NodeRecord| is_there(node) && !self.is_abstaining(node) && !silent.contains(&node.number);
        let present: Vec<bool> = nodes.voters().map(votes).collect();
        let missing = nodes.voters().zip(&present).filter(|(_, is_there)| !**is_there);
        let has_quorum = voters.are_quorum(|place| present.get(place) == Some(&true));
        (!has_quorum).then(|| missing.map(|(node, _)| node.name.to_string()).collect())
    }

    /// Why the changes of this node do not become final under stake, if they do not.
    pub(super) fn obstacle(&self) -> Option<String> {
        let voting = self.voting()?;
        let with_causes = |text: String| {
            let voters = self.members.others().into_iter().filter(|other| other.stake > 0);
            let causes: Vec<String> = voters.filter_map(|other| self.fault_of(&other)).collect();
            if causes.is_empty() { text } else { format!("{text} ({})", listed(&causes)) }
        };

        if let Some(missing) = self.missing_voters(&self.silent_voters()) {
            return Some(with_causes(format!(
                "a block needs more than two thirds of the stake, and no vote comes from {}",
                listed(&missing)
            )));
        }
        if let Some(allowance) = self.used_up_allowance() {
            return Some(format!(
                "this machine has used its allowance of {} for today (UTC). Another machine can ask for more: wizefs agree --allowance SIZE",
                size(allowance)
            ));
        }
        if voting.waited() <= STALL {
            return None;
        }

        let text = match voting.silent_voters() {
            Some(_) => "enough votes arrive, but no proposed block reaches the voters in time or is accepted by them",
            None => "no block has taken the oldest pending transaction of this machine",
        };
        Some(with_causes(text.to_owned()))
    }

    /// The time of the next block. It is ahead after the clocks of the voters were.
    pub(crate) fn next_time_us(&self) -> u64 {
        api::now_us().max(self.ledger.tip().header.time_us)
    }

    /// The allowance, if the oldest pending transaction does not fit into it.
    fn used_up_allowance(&self) -> Option<u64> {
        let (ledger, now_us) = (&self.ledger, self.next_time_us());
        let used = ledger.used_allowance(self.members.own_number()?, now_us).ok()?;
        // No transaction costs more than half of an allowance.
        let allowance = ledger.allowance().ok().filter(|allowance| used > allowance / 2)?;
        let oldest = ledger.lane(ledger.pending().first + 1);
        let is_stuck = !oldest.is_empty() && ledger.first_applicable(&oldest, now_us).ok()?.is_none();
        is_stuck.then_some(allowance)
    }
}
