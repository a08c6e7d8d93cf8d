//! The statements about stake, requests, readers and shards.

use borsh::{BorshDeserialize, BorshSerialize};

use super::rules::check_inputs;
use super::shard::ShardStatement;
use super::{MAX_NODES, Nodes, OutputRef, Pair};
use crate::codec::encode;
use crate::hash::{BucketId, Hash};
use crate::voting::{MIN_ALLOWANCE, SignedMessage};
use crate::wallet::PublicKey;

/// Prefix of what the id of a request is the hash of.
const REQUEST_DOMAIN: &[u8] = b"wizefs request v1\0";

/// The body of a transaction. It needs rules 2.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Action {
    /// The home of a bucket names the machines that may have its files.
    Readers {
        /// The bucket.
        bucket: BucketId,
        /// Their wallets, in ascending order.
        wallets: Vec<PublicKey>,
    } = 7,
    /// A change of locked coins, or of the allowance.
    Stake(StakeOp) = 17,
    /// A machine agrees to a request, or takes that back.
    Agree(Agreement) = 25,
    /// A statement about another chain, whose checkpoints this one records.
    Shard(ShardStatement) = 26,
}

/// A change of locked coins, or of the allowance.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum StakeOp {
    /// A machine locks coins. They give it no weight until the others agree.
    Lock {
        /// How many, besides those that it has locked already.
        amount: u64,
        /// The outputs that are spent. The rest returns as output 0.
        inputs: Vec<OutputRef>,
    } = 0,
    /// The author gives up its vote.
    Back = 1,
    /// The author gets its coins as output 0, [`crate::stake::UNBONDING_US`] after that.
    Fetch = 2,
    /// A voter has signed twice, so its coins burn and its vote ends.
    Evidence(Box<DoubleSignature>) = 3,
    /// The bytes that a machine may add to the log in a day. It needs a request.
    Allowance(u64) = 4,
}

/// Two messages of which an honest voter signs at most one.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct DoubleSignature {
    /// The cosigner key of the voter.
    pub key: [u8; 32],
    /// The messages.
    pub messages: [SignedMessage; 2],
}

impl DoubleSignature {
    /// The rules check it when it is stated.
    pub fn new(key: [u8; 32], messages: [SignedMessage; 2]) -> DoubleSignature {
        DoubleSignature { key, messages }
    }
}

/// What a machine says to a request. [`crate::Ledger::agreement`] makes one.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Agreement {
    /// The SHA-256 of the row with the nodes. So a change of the nodes ends all requests.
    pub nodes: Hash,
    /// False takes an agreement back.
    pub yes: bool,
    /// The request.
    pub request: Request,
}

impl Agreement {
    /// The id of its request.
    pub fn id(&self) -> Hash {
        self.request.id(&self.nodes)
    }
}

/// A statement that is valid under stake only after others have agreed to it. It has the bytes of that statement's body.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Request {
    /// A bucket gets another home.
    Hand {
        /// The bucket.
        bucket: BucketId,
        /// The wallet of the new home.
        owner: PublicKey,
    } = 4,
    /// Other nodes, or other weights.
    Nodes(Nodes) = 16,
    /// Only [`StakeOp::Allowance`].
    Stake(StakeOp) = 17,
    /// A value of one part, under a key that does not belong to the machine that states it.
    Value(Pair) = 21,
    /// A shard is admitted, or is removed.
    Shard(ShardStatement) = 26,
}

impl Request {
    /// Its id while the row with the nodes has this hash.
    pub(crate) fn id(&self, nodes: &Hash) -> Hash {
        Hash::of(&[REQUEST_DOMAIN, &nodes.0, &encode(self)])
    }

    fn check_shape(&self) -> Result<(), &'static str> {
        match self {
            Request::Hand { .. } => Ok(()),
            Request::Nodes(nodes) => nodes.check_shape(),
            Request::Stake(op @ StakeOp::Allowance(_)) => op.check_shape(),
            Request::Stake(_) => Err("coins need no request"),
            Request::Value(pair) if pair.left == 0 && pair.before == 0 => pair.check_shape(),
            Request::Value(_) => Err("a requested value has only one part"),
            Request::Shard(statement) if statement.is_decision() => statement.check_shape(),
            Request::Shard(_) => Err("what a shard has signed needs no request"),
        }
    }
}

impl StakeOp {
    fn check_shape(&self) -> Result<(), &'static str> {
        match self {
            StakeOp::Lock { amount: 0, .. } => Err("the amount is 0"),
            StakeOp::Lock { inputs, .. } => check_inputs(inputs),
            StakeOp::Evidence(double) if !double.messages[0].message.conflicts_with(&double.messages[1].message) => {
                Err("an honest voter may sign both messages")
            }
            StakeOp::Allowance(..MIN_ALLOWANCE) => Err("an allowance has at least 1 MiB"),
            _ => Ok(()),
        }
    }
}

impl Action {
    /// Its first byte.
    pub(super) fn tag(&self) -> u8 {
        match self {
            Action::Readers { .. } => 7,
            Action::Stake(_) => 17,
            Action::Agree(_) => 25,
            Action::Shard(_) => 26,
        }
    }

    /// Check the rules that need no state. The error is the broken rule.
    pub(crate) fn check_shape(&self) -> Result<(), &'static str> {
        match self {
            Action::Readers { wallets, .. } if wallets.len() <= MAX_NODES && wallets.is_sorted_by(|a, b| a < b) => {
                Ok(())
            }
            Action::Readers { .. } => Err("a bucket has at most 16 readers, which are listed once and in order"),
            Action::Stake(op) => op.check_shape(),
            Action::Agree(agreement) => agreement.request.check_shape(),
            Action::Shard(statement) => statement.check_shape(),
        }
    }
}
