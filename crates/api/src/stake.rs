//! Types for `stake`, `agree` and `bucket readers`.

use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// `wizefs stake`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct StakeReply {
    /// [`super::V`].
    pub v: u32,
    /// Whether the machines vote by stake.
    pub is_staked: bool,
    /// The one line of policy that checks all proofs. Null before the switch.
    pub key: Option<String>,
    /// The bytes that each machine may add to the log in a day under stake.
    pub allowance: u64,
    /// How many voters may fail or lie, whichever they are.
    pub may_fail: usize,
    /// Whether the voters that are reachable can make a block final. True before the switch.
    pub has_quorum: bool,
    /// Whether this machine does not use its vote, because its root folder is a copy.
    pub abstains: bool,
    /// The copies on this machine that no longer follow their homes.
    pub frozen: Vec<BucketName>,
    /// The coins of this machine that are not locked.
    pub coins: u64,
    /// The chain's nodes by number.
    pub nodes: Vec<StakeLine>,
}

/// One node in [`StakeReply`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct StakeLine {
    /// Its name.
    pub name: String,
    /// Whether it is the node that sends this reply.
    pub own: bool,
    /// Whether it answered within the last seconds.
    pub reachable: bool,
    /// Whether it says that it does not use its vote, because its root folder is a copy.
    pub abstains: bool,
    /// Whether it may lock coins and get a vote.
    pub may_vote: bool,
    /// The coins that count as its vote.
    pub weight: u64,
    /// The coins that it has locked.
    pub locked: u64,
    /// When it gets these back, if it has given up its vote.
    pub returns: Option<String>,
    /// The bytes of its allowance that it has used today.
    pub today: u64,
}

/// A request to lock coins.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NewStake {
    /// How many, besides those that are locked already.
    pub amount: u64,
}

/// `wizefs agree`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RequestList {
    /// [`super::V`].
    pub v: u32,
    /// The open requests.
    pub requests: Vec<RequestLine>,
}

/// Something that takes effect when enough machines agree.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RequestLine {
    /// It is the same on all machines.
    pub id: String,
    /// The beginning of the id, by which people compare it.
    pub short_id: String,
    /// `switch`, `nodes`, `hand`, `allowance` or `value`.
    pub kind: String,
    /// All that it changes, in English.
    pub text: String,
    /// The machines that have agreed, as far as their agreement counts.
    pub agreed: Vec<String>,
    /// The other machines whose agreement counts.
    pub waiting: Vec<String>,
    /// Whether this machine has agreed.
    pub own: bool,
}

/// A request for another allowance.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NewAllowance {
    /// The bytes that each machine may add to the log in a day.
    pub allowance: u64,
}

/// `wizefs agree ID`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Agreed {
    /// [`super::V`].
    pub v: u32,
    /// The request, with the answer of this machine.
    pub request: RequestLine,
    /// Whether it has taken effect.
    pub is_done: bool,
}

/// `wizefs bucket readers`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Readers {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The node on which it is changed. Null if that node has left.
    pub home: Option<String>,
    /// The other machines that may have its files. Before the switch, these are all.
    pub readers: Vec<String>,
}

/// A request to name the readers of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NewReaders {
    /// Names of nodes. They replace the present ones.
    pub readers: Vec<String>,
}
