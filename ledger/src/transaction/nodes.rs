//! The nodes of a chain: one that seals states them in a transaction, and the last statement is a row of the state.

use borsh::{BorshDeserialize, BorshSerialize};

use crate::codec::Label;
use crate::wallet::PublicKey;

/// Maximum number of nodes of a chain.
pub const MAX_NODES: usize = 16;
/// The newest rules by which this program judges transactions and blocks. A chain requires a number that all its nodes know.
pub const RULES: u32 = 5;
/// The rules of a chain until they are raised.
pub const FIRST_RULES: u32 = 1;

/// The nodes of a chain. Until it states them, it has a single node, with the wallet in the genesis parameters.
#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Nodes {
    /// Rules for the transactions after this statement, and for the headers after its block.
    pub rules: u32,
    /// Counts how often the chain was continued without a majority of its nodes.
    pub epoch: u64,
    /// Highest number that a node ever had. A machine that joins again gets a new number.
    pub last: u64,
    /// The nodes, by number.
    pub list: Vec<NodeRecord>,
}

/// One node of a chain.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct NodeRecord {
    /// Its number, from 1.
    pub number: u64,
    /// Its name.
    pub name: Label,
    /// Its wallet, which signs its statements and the blocks that it seals.
    pub wallet: PublicKey,
    /// Ed25519 key that identifies it to the other nodes on the network.
    pub peer_key: [u8; 32],
    /// Ed25519 key of its cosignatures.
    pub cosigner_key: [u8; 32],
    /// Its role.
    pub role: Role,
    /// Its weight if the machines vote by stake, and else 0.
    pub stake: u64,
}

/// The role of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum Role {
    /// Seals blocks, and may have a vote.
    Miner = 1,
    /// Has the whole chain and states changes, but does not seal.
    Wallet = 2,
}

impl Nodes {
    /// The node with this wallet.
    pub fn of(&self, wallet: &PublicKey) -> Option<&NodeRecord> {
        self.list.iter().find(|node| node.wallet == *wallet)
    }

    /// The node with this number.
    pub fn get(&self, number: u64) -> Option<&NodeRecord> {
        self.list.iter().find(|node| node.number == number)
    }

    /// Whether a wallet may seal blocks.
    pub(crate) fn seals(&self, wallet: &PublicKey) -> bool {
        self.of(wallet).is_some_and(|node| node.role == Role::Miner)
    }

    /// Whether rules 2 apply: the log has only what took effect, and a block of several nodes needs no stamp and may be earlier than
    /// its parent.
    pub(crate) fn has_rules_2(&self) -> bool {
        self.rules >= 2
    }

    /// Whether rules 3 apply: a held bucket cannot be deleted, and under stake a home owns the keys of its snapshots.
    pub fn has_rules_3(&self) -> bool {
        self.rules >= 3
    }

    /// Whether rules 4 apply: all nodes know exclusions, and under stake a home owns their keys.
    pub fn has_rules_4(&self) -> bool {
        self.rules >= 4
    }

    /// Whether rules 5 apply: a deleted bucket can be opened again.
    pub fn has_rules_5(&self) -> bool {
        self.rules >= 5
    }

    /// Check that this program knows the rules. The error says what to do.
    pub(crate) fn check_rules(&self) -> Result<(), String> {
        match self.rules {
            ..=RULES => Ok(()),
            rules => Err(format!("the chain has rules {rules}, and this program knows only {RULES}: update wizefs")),
        }
    }

    /// Check the rules that need no earlier statement. The error is the broken rule.
    pub(crate) fn check_shape(&self) -> Result<(), &'static str> {
        if self.list.is_empty() || self.list.len() > MAX_NODES {
            return Err("a chain has 1 to 16 nodes");
        }
        if self.list[0].number == 0 || !self.list.is_sorted_by(|one, next| one.number < next.number) {
            return Err("nodes are listed by their numbers, which begin with 1");
        }
        if self.list.iter().any(|node| node.number > self.last) {
            return Err("a node has a number above the highest one given");
        }
        if self.list.iter().all(|node| node.role != Role::Miner) {
            return Err("no node seals blocks");
        }
        let is_repeated = |same: &dyn Fn(&NodeRecord, &NodeRecord) -> bool| {
            (1..self.list.len()).any(|at| self.list[..at].iter().any(|other| same(other, &self.list[at])))
        };
        match () {
            () if is_repeated(&|one, other| one.name == other.name) => Err("two nodes have the same name"),
            () if is_repeated(&|one, other| one.wallet == other.wallet) => Err("two nodes have the same wallet"),
            () if is_repeated(&|one, other| one.peer_key == other.peer_key) => Err("two nodes have the same key"),
            () => Ok(()),
        }
    }

    /// Check that `author` may state `self` as the successor of `before`.
    pub(crate) fn check_follows(&self, before: Option<&Nodes>, author: &PublicKey) -> Result<(), String> {
        // The first statement must keep its author as a node that seals.
        if !before.unwrap_or(self).seals(author) {
            return Err("only a node that seals blocks may state the nodes of the chain".into());
        }
        let Some(before) = before else { return Ok(()) };
        if self.rules < before.rules || self.epoch < before.epoch || self.last < before.last {
            return Err("a later statement of the nodes is already on the chain".into());
        }
        // A number always belongs to the same machine, because votes are counted by it.
        let is_other = |node: &&NodeRecord| match before.get(node.number) {
            Some(known) => known.wallet != node.wallet || known.peer_key != node.peer_key,
            None => node.number <= before.last,
        };
        match self.list.iter().find(is_other) {
            Some(node) => Err(format!("number {} belonged to another node", node.number)),
            None => Ok(()),
        }
    }
}
