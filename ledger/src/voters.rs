//! The machines that vote, and their weights.

use borsh::{BorshDeserialize, BorshSerialize};

use crate::codec::encode;
use crate::hash::{BlockHash, Hash};
use crate::transaction::{NodeRecord, Nodes};
use crate::voting::{MIN_VOTERS, Message, MessageKind};

mod certificate;

pub use certificate::Certificate;

/// Prefix of what a value is the hash of.
const VALUE_DOMAIN: &[u8] = b"wizefs value v1\0";

/// One machine with a vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Voter {
    /// Its cosigner key.
    pub key: [u8; 32],
    /// The coins that count as its vote.
    pub weight: u64,
}

/// Those who vote on the blocks from one change of the weights to the next.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Voters {
    /// As in [`Nodes`].
    pub epoch: u64,
    /// The size of the log when they began.
    pub since: u64,
    /// In the order of their numbers. It is empty after the voting has ended.
    pub list: Vec<Voter>,
}

impl Voters {
    /// The voters after a block that leads to these nodes and this size of the log. None if they are still those `before`.
    pub(crate) fn changed(before: Option<&Voters>, nodes: &Nodes, log_size: u64) -> Option<Voters> {
        let list: Vec<Voter> =
            nodes.voters().map(|node| Voter { key: node.cosigner_key, weight: node.stake }).collect();
        let is_same = before.map_or(list.is_empty(), |before| before.list == list);
        (!is_same).then_some(Voters { epoch: nodes.epoch, since: log_size, list })
    }

    /// The hash by which messages name them.
    pub fn hash(&self) -> Hash {
        Hash::of(&[&encode(self)])
    }

    /// What is voted on for a block after which these are the voters. So a certificate also proves who votes next.
    pub(crate) fn value_of(&self, block: &BlockHash) -> Hash {
        Voters::value(block, &self.hash())
    }

    /// As [`Voters::value_of`], from their hash.
    pub(crate) fn value(block: &BlockHash, voters: &Hash) -> Hash {
        Hash::of(&[VALUE_DOMAIN, &block.0, &voters.0])
    }

    /// A message of one of them, which repeats no block.
    pub fn message(&self, chain: Hash, height: u64, round: u32, kind: MessageKind, value: Option<Hash>) -> Message {
        Message { chain, voters: self.hash(), height, round, kind, value, valid_round: None }
    }

    /// The place in the list of the voter whose turn it is.
    pub fn proposer(&self, height: u64, round: u32) -> usize {
        (u128::from(height) + u128::from(round)).checked_rem(self.list.len() as u128).unwrap_or_default() as usize
    }

    /// Whether the voters at the places for which `is_counted` holds have more than two thirds of the weight.
    pub fn are_quorum(&self, is_counted: impl Fn(usize) -> bool) -> bool {
        3 * self.weight(is_counted) > 2 * self.weight(|_| true)
    }

    /// Whether they have more than a third of the weight, so that one of them is honest.
    pub fn include_honest(&self, is_counted: impl Fn(usize) -> bool) -> bool {
        3 * self.weight(is_counted) > self.weight(|_| true)
    }

    /// Their share of the weight, rounded down.
    pub(crate) fn percent(&self, is_counted: impl Fn(usize) -> bool) -> u8 {
        (100 * self.weight(is_counted)).checked_div(self.weight(|_| true)).unwrap_or_default() as u8
    }

    /// How many of them may fail, whichever they are.
    pub fn may_fail(&self) -> usize {
        let mut places: Vec<usize> = (0..self.list.len()).collect();
        places.sort_by_key(|at| self.list[*at].weight);
        (1..places.len()).take_while(|lost| self.are_quorum(|at| places[..places.len() - lost].contains(&at))).count()
    }

    fn weight(&self, is_counted: impl Fn(usize) -> bool) -> u128 {
        self.list.iter().enumerate().filter(|(at, _)| is_counted(*at)).map(|(_, voter)| u128::from(voter.weight)).sum()
    }
}

impl Nodes {
    /// Whether the machines vote by stake.
    pub fn is_staked(&self) -> bool {
        self.voters().next().is_some()
    }

    /// The machines that have a weight, in the order of [`Voters`].
    pub fn voters(&self) -> impl Iterator<Item = &NodeRecord> {
        self.list.iter().filter(|node| self.has_rules_2() && node.stake > 0)
    }

    /// Whether the selected nodes have more than two thirds of the stake, or without stake are most of the miners.
    pub fn have_quorum(&self, is_counted: impl Fn(&NodeRecord) -> bool) -> bool {
        if self.is_staked() {
            let weight = |node: &NodeRecord| u128::from(node.stake);
            let counted: u128 = self.voters().filter(|node| is_counted(node)).map(weight).sum();
            return 3 * counted > 2 * self.voters().map(weight).sum::<u128>();
        }
        let miners = || self.list.iter().filter(|node| node.role == crate::transaction::Role::Miner);
        2 * miners().filter(|node| is_counted(node)).count() > miners().count()
    }

    /// The same nodes with weights that the rules allow. The largest are lowered until nobody has a third. Fewer than four voters
    /// get equal weights, and a machine that is alone gets none.
    #[must_use]
    pub fn balanced(mut self) -> Nodes {
        let weights: Vec<u64> = self.voters().map(|node| node.stake).collect();
        let limit = match weights.len() {
            _ if self.list.len() == 1 => 0,
            ..MIN_VOTERS => weights.into_iter().min().unwrap_or_default(),
            _ => largest_limit(&weights),
        };
        self.list.iter_mut().for_each(|node| node.stake = node.stake.min(limit));
        self
    }

    /// The nodes after those that `is_meant` selects have lost their votes. None if no voter would be left.
    pub fn without_vote(&self, is_meant: impl Fn(&NodeRecord) -> bool) -> Option<Nodes> {
        let mut after = self.clone();
        after.list.iter_mut().filter(|node| is_meant(node)).for_each(|node| node.stake = 0);
        (after.is_staked() || !self.is_staked()).then(|| after.balanced())
    }

    /// The nodes after one has left. None if it is the last voter.
    pub fn without(&self, number: u64) -> Option<Nodes> {
        let mut after = self.without_vote(|node| node.number == number)?;
        after.list.retain(|node| node.number != number);
        Some(after.balanced())
    }
}

/// The largest limit for four or more weights under which each is less than a third of their sum.
///
/// To lower all of them to the smallest would give the chain to somebody who has many small machines.
fn largest_limit(weights: &[u64]) -> u64 {
    let mut limit = u64::MAX;
    loop {
        let total: u128 = weights.iter().map(|weight| u128::from(*weight.min(&limit))).sum();
        let allowed = u64::try_from(total.saturating_sub(1) / 3).unwrap_or(u64::MAX);
        if weights.iter().all(|weight| *weight.min(&limit) <= allowed) {
            return limit;
        }
        limit = allowed;
    }
}
