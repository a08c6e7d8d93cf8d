//! Locked coins, and what follows from them: votes and requests.

mod duties;
mod requests;
mod wording;

pub(super) use duties::{DUTIES, Decided};
pub(crate) use requests::Requests;

use super::Node;
use super::cluster::Cluster;
use super::copies::Copies;
use crate::api;
use crate::error::{Error, Kind, Result, listed};
use crate::node::cluster::roles::{Roles, Step};
use crate::terminal::size;
use std::time::Duration;
use wizefs_ledger::stake::{Action, StakeOp, UNBONDING_US};
use wizefs_ledger::{Draft, NodeRecord, Nodes, Role, Statement};

/// A node that has waited this long for a block says that the chain stands still.
const STALL: Duration = Duration::from_secs(10);
/// After this time, a voter that answers but has not voted counts as missing.
const VOTE_TIMEOUT: Duration = Duration::from_secs(5);

/// The stake of this node and of the others.
pub(crate) struct Stake<'a> {
    node: &'a Node,
}

/// Record statements of this node, and wait until they are final.
pub(super) fn state(node: &Node, statements: impl IntoIterator<Item = Statement>) -> Result<()> {
    node.record_and_seal(statements.into_iter().map(|statement| Draft { time_us: api::now_us(), statement }).collect())
}

/// The nodes of a chain that has several, after the newest block.
pub(super) fn newest_nodes(node: &Node) -> Result<Nodes> {
    Cluster::of(node).ready_to_decide()?;
    let alone =
        || Error::new(Kind::Refused, "only this machine keeps the history").hint("wizefs invite adds another one");
    node.ledger.nodes().ok_or_else(alone)
}

impl<'a> Stake<'a> {
    pub(crate) fn of(node: &'a Node) -> Stake<'a> {
        Stake { node }
    }

    pub(crate) fn show(&self) -> Result<api::StakeReply> {
        let (ledger, cluster) = (&self.node.ledger, Cluster::of(self.node));
        let nodes = ledger.nodes().unwrap_or_default();
        Ok(api::StakeReply {
            v: api::V,
            is_staked: nodes.is_staked(),
            key: cluster.stake_key()?.map(|key| key.to_string()),
            allowance: ledger.allowance()?,
            may_fail: ledger.voters().map_or(0, |voters| voters.may_fail()),
            has_quorum: self.missing_voters(&self.silent_voters()).is_none(),
            abstains: cluster.abstains(),
            frozen: Copies::of(self.node).frozen(&nodes)?,
            coins: self.node.balance(&self.node.wallet.address())?,
            nodes: nodes.list.iter().map(|node| self.line(node)).collect::<Result<_>>()?,
        })
    }

    fn line(&self, node: &NodeRecord) -> Result<api::StakeLine> {
        let stake = self.node.ledger.stake_of(&node.wallet)?;
        let own = node.wallet == *self.node.wallet.public();
        Ok(api::StakeLine {
            name: node.name.to_string(),
            own,
            reachable: own || Cluster::of(self.node).links().heard(node.number).0,
            abstains: self.abstains(node),
            may_vote: node.role == Role::Miner,
            weight: node.stake,
            locked: stake.as_ref().map_or(0, |stake| stake.coins),
            returns: stake.and_then(|stake| stake.back_us).map(|back_us| api::time_of(back_us + UNBONDING_US)),
            today: self.node.ledger.used_allowance(node.number, self.next_time_us())?,
        })
    }

    /// Lock coins of this node. That is final when this returns.
    ///
    /// # Errors
    /// [`Kind::Refused`] without enough coins; [`Kind::Unsupported`] while a machine has an older program; [`Kind::NotFinal`].
    pub(crate) fn lock(&self, amount: u64) -> Result<api::StakeReply> {
        let nodes = newest_nodes(self.node)?;
        Cluster::of(self.node).expect_rules("stake")?;
        Cluster::of(self.node).raise_own_rules()?;
        let coins = self.node.balance(&self.node.wallet.address())?;
        if coins < amount {
            let name = nodes.of(self.node.wallet.public()).map_or("NODE", |own| own.name.as_str());
            let error = Error::new(Kind::Refused, format!("this machine has {coins} coins, not {amount}"));
            return Err(error.hint(format!("on a machine with coins: wizefs send default {name} {}", amount - coins)));
        }
        let before = self.locked()?;
        state(self.node, [self.node.ledger.locking(amount)?.into()])?;
        if self.locked()? <= before {
            return Err(Error::new(Kind::Spent, "nothing was locked, because the coins were spent at the same time"));
        }
        self.show()
    }

    fn locked(&self) -> Result<u64> {
        let stake = self.node.ledger.stake_of(self.node.wallet.public())?;
        Ok(stake.map_or(0, |stake| stake.coins))
    }

    /// Give up the vote of this node. Before the switch, its coins return at once.
    ///
    /// # Errors
    /// [`Kind::Refused`] without locked coins, and for the last voter; [`Kind::NotFinal`].
    pub(crate) fn give_up(&self, force: bool) -> Result<api::Warned<api::StakeReply>> {
        let nodes = newest_nodes(self.node)?;
        let warning = Roles::of(self.node).check(Step::GiveUpVote, force)?;
        let fetch = (!nodes.is_staked()).then_some(StakeOp::Fetch);
        state(self.node, [StakeOp::Back].into_iter().chain(fetch).map(|op| Action::Stake(op).into()))?;
        Ok(api::Warned::new(self.show()?, warning))
    }

    fn abstains(&self, node: &NodeRecord) -> bool {
        let cluster = Cluster::of(self.node);
        if node.wallet == *self.node.wallet.public() {
            cluster.abstains()
        } else {
            cluster.links().has_no_voice(node.number)
        }
    }

    /// Whether the voters that answer can make a block final.
    pub(super) fn has_quorum(&self) -> bool {
        self.missing_voters(&[]).is_none()
    }

    /// The voters whose votes on the next block are overdue.
    fn silent_voters(&self) -> Vec<u64> {
        match Cluster::of(self.node).voting() {
            Some(voting) if voting.waited() > VOTE_TIMEOUT => voting.silent_voters().unwrap_or_default(),
            _ => Vec::new(),
        }
    }

    /// The voters that are away, abstain or are `silent`, if the others cannot make a block final.
    fn missing_voters(&self, silent: &[u64]) -> Option<Vec<String>> {
        let (cluster, voters) = (Cluster::of(self.node), self.node.ledger.voters()?);
        let nodes = self.node.ledger.nodes()?;
        let is_there =
            |node: &NodeRecord| node.wallet == *self.node.wallet.public() || cluster.links().heard(node.number).0;
        let votes = |node: &NodeRecord| is_there(node) && !self.abstains(node) && !silent.contains(&node.number);
        let present: Vec<bool> = nodes.voters().map(votes).collect();
        let missing = nodes.voters().zip(&present).filter(|(_, is_there)| !**is_there);
        let has_quorum = voters.are_quorum(|place| present.get(place) == Some(&true));
        (!has_quorum).then(|| missing.map(|(node, _)| node.name.to_string()).collect())
    }

    /// Why the changes of this node do not become final under stake, if they do not.
    pub(super) fn obstacle(&self) -> Option<String> {
        let cluster = Cluster::of(self.node);
        let voting = cluster.voting()?;
        let with_causes = |text: String| {
            let voters = cluster.others().into_iter().filter(|other| other.stake > 0);
            let causes: Vec<String> = voters.filter_map(|other| cluster.fault_of(&other)).collect();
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
    fn next_time_us(&self) -> u64 {
        api::now_us().max(self.node.ledger.tip().header.time_us)
    }

    /// The allowance, if the oldest pending transaction does not fit into it.
    fn used_up_allowance(&self) -> Option<u64> {
        let (ledger, now_us) = (&self.node.ledger, self.next_time_us());
        let used = ledger.used_allowance(Cluster::of(self.node).own_number()?, now_us).ok()?;
        // No transaction costs more than half of an allowance.
        let allowance = ledger.allowance().ok().filter(|allowance| used > allowance / 2)?;
        let oldest = ledger.lane(ledger.pending().first + 1);
        let is_stuck = !oldest.is_empty() && ledger.first_applicable(&oldest, now_us).ok()?.is_none();
        is_stuck.then_some(allowance)
    }
}
