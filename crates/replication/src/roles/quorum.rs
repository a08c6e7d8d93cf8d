//! Checks that the remaining voters still have a quorum.

use super::{Findings, Risk, Roles};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{NodeRole, warning};
use wizefs_ledger::{NodeRecord, Nodes, Role};

impl Roles {
    pub(super) fn quorum_without(&self, node: &NodeRecord) -> Option<Risk> {
        self.quorum_of(&self.ledger.nodes()?.without(node.number)?)
    }

    pub(super) fn quorum_without_own_vote(&self) -> Option<Risk> {
        self.quorum_of(&self.ledger.nodes()?.without_vote(|node| node.wallet == *self.ledger.own().public())?)
    }

    /// Refuse to agree to nodes that would have no quorum.
    pub(crate) fn expect_quorum_of(&self, after: &Nodes) -> Result<()> {
        match self.quorum_of(after) {
            Some(Risk { what, remedy }) => Err(Error::new(Kind::Refused, what).hint(remedy)),
            None => Ok(()),
        }
    }

    fn quorum_of(&self, after: &Nodes) -> Option<Risk> {
        let reachable = self.agreement.reachable_others();
        let fitness = |node: &NodeRecord| self.agreement.links().fitness(node.number);
        // Raft needs no clocks. If all others differ, the wrong one is here.
        let ignores_clocks = !after.is_staked() || reachable.iter().all(|node| fitness(node).is_only_skewed());
        let is_there = |node: &NodeRecord| {
            if node.wallet == *self.ledger.own().public() {
                return !self.agreement.abstains();
            }
            let is_fit = fitness(node).describe(node.name.as_str()).is_none()
                || ignores_clocks && fitness(node).is_only_skewed();
            is_fit
                && reachable.iter().any(|other| other.number == node.number)
                && !self.agreement.links().has_no_voice(node.number)
        };

        // The present nodes have just shown a quorum, which only a machine that is there can take away.
        let before = self.ledger.nodes()?;
        let loses_vote = |node: &NodeRecord| {
            node.role == Role::Miner && after.get(node.number).is_none_or(|later| later.stake < node.stake)
        };
        if !before.list.iter().any(|node| is_there(node) && loses_vote(node)) {
            return None;
        }

        let after = &without_roaming_votes(after, &self.members.roaming());
        // Raft replaces a voter only after it has left, and a majority of its old voters must agree to that.
        let lines = if after.is_staked() { Vec::new() } else { self.agreement.nodes().nodes };
        let seats = Vec::from_iter(lines.iter().filter(|line| matches!(line.role, NodeRole::Master | NodeRole::Voter)));
        let staying = seats.iter().filter_map(|line| after.get(line.number)).filter(|node| is_there(node)).count();
        if after.have_quorum(is_there) && (seats.len() < 2 || 2 * staying > seats.len()) {
            return None;
        }

        let counted =
            after.list.iter().filter(|node| if after.is_staked() { node.stake > 0 } else { node.role == Role::Miner });
        let away: Vec<&str> = counted.filter(|node| !is_there(node)).map(|node| node.name.as_str()).collect();
        Some(Risk {
            remedy: format!(
                "start {0}, or run wizefs doctor there; if it is gone for good, remove it first: wizefs leave {0}",
                away.first()?
            ),
            what: format!("without a vote from {}, the remaining machines can make no change final", away.join(", ")),
        })
    }

    /// A recovery gives up the final blocks that this machine lacks.
    pub(super) fn find_later_blocks(&self, found: &mut Findings) {
        let own = self.ledger.tip().header.height;

        for (node, error) in self.agreement.greet_others() {
            let name = &node.name;
            let reported =
                self.agreement.links().heard(node.number).1.filter(|height| *height > own && error.is_none());
            let highest = self.agreement.links().highest(node.number);
            if error == Some(Kind::Unauthorised) {
                found.risks.push(Risk {
                    what: format!("{name} runs and has continued without this machine, so there would be two chains"),
                    remedy: format!("run wizefs invite on {name}, and its line here with --again"),
                });
            } else if let Some(height) = reported {
                found.risks.push(Risk {
                    what: format!("{name} has final blocks up to {height}, and this machine only up to {own}"),
                    remedy: format!("wait until they have arrived, or run wizefs recover on {name}"),
                });
            } else if highest > own {
                found.warnings.push(warning::blocks_given_up(name, highest, own));
            }
        }
    }
}

/// Under Raft, a roaming machine counts like a wallet node while any other may vote.
fn without_roaming_votes(nodes: &Nodes, roaming: &std::collections::BTreeSet<u64>) -> Nodes {
    let mut nodes = nodes.clone();
    let has_always_on = nodes.list.iter().any(|node| node.role == Role::Miner && !roaming.contains(&node.number));
    if has_always_on && !nodes.is_staked() {
        nodes.list.iter_mut().filter(|node| roaming.contains(&node.number)).for_each(|node| node.role = Role::Wallet);
    }
    nodes
}
