//! Types for `invite`, `join`, `leave`, `nodes`, `hand` and `recover`.

use crate::LackLine;
use crate::warning::Warning;
use serde::{Deserialize, Serialize};

/// `wizefs nodes`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NodeList {
    /// [`super::V`].
    pub v: u32,
    /// The chain's nodes by number. Empty while only one machine has ever kept the chain.
    pub nodes: Vec<NodeLine>,
}

/// `wizefs nodes --policy`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NodePolicy {
    /// [`super::V`].
    pub v: u32,
    /// A C2SP `tlog-policy`, for `wizefs verify --policy`.
    pub policy: String,
}

/// One node in [`NodeList`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NodeLine {
    /// Its number, which is never given to another machine.
    pub number: u64,
    /// Its name.
    pub name: String,
    /// Its present role.
    pub role: NodeRole,
    /// Whether it is the node that sends this reply.
    pub own: bool,
    /// Whether it answered within the last seconds.
    pub reachable: bool,
    /// Height of its last block, as it last reported.
    pub height: Option<u64>,
    /// Number of blocks that it lacks compared with this node.
    pub behind: Option<u64>,
    /// Address on which it listens for the others.
    pub address: Option<String>,
    /// Address of its wallet, which signs what happens in its buckets.
    pub wallet: String,
    /// Whether it comes and goes.
    #[serde(default)]
    pub roaming: bool,
}

/// The present role of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NodeRole {
    /// Merges the transactions of all nodes into blocks.
    Master,
    /// Has a vote. A block is final when a majority of the voting nodes has it.
    Voter,
    /// Has the whole chain, but no vote at present.
    Follower,
    /// Has the whole chain, and never gets a vote.
    Wallet,
}

impl NodeRole {
    /// Get the name of the role.
    pub fn as_str(self) -> &'static str {
        match self {
            NodeRole::Master => "master",
            NodeRole::Voter => "voter",
            NodeRole::Follower => "follower",
            NodeRole::Wallet => "wallet",
        }
    }
}

/// Which nodes have the files of which bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CopyList {
    /// [`super::V`].
    pub v: u32,
    /// The buckets of all nodes, sorted by name. Empty while only one machine has ever kept the chain.
    pub buckets: Vec<BucketCopies>,
}

/// A bucket in [`CopyList`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct BucketCopies {
    /// The bucket.
    pub bucket: crate::name::BucketName,
    /// The node on which it is changed. `None` if that node has left.
    pub home: Option<String>,
    /// The other nodes that have its files, or should have them.
    pub copies: Vec<CopyLine>,
}

/// One copy in [`BucketCopies`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CopyLine {
    /// Name of the node.
    pub node: String,
    /// How much of the bucket it has.
    pub state: CopyState,
}

/// How much of a bucket a node has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CopyState {
    /// All files.
    Complete,
    /// It lacks some files.
    Copying,
    /// It did not answer.
    Unknown,
}

/// A request for an invitation.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct InviteRequest {
    /// How the other machine reaches this one: HOST or HOST:PORT.
    pub at: Option<String>,
    /// Another name for this machine on the chain.
    pub name: Option<String>,
    /// The machine never gets a vote, for example because it is often away.
    pub wallet: bool,
    /// The machine comes and goes. It keeps copies, and has no vote while another one is always on. It does not apply to a shard.
    pub roaming: bool,
}

/// Whether a machine comes and goes.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RoamingRequest {
    pub roaming: bool,
}

/// Where a node can be reached.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AddressRequest {
    /// HOST or HOST:PORT.
    pub at: String,
}

/// The reply to [`AddressRequest`].
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AddressReply {
    /// The nodes.
    #[serde(flatten)]
    pub list: NodeList,
    /// Why the node was not reached at that address. Absent if it was, or if it is this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// A request to join the chain of another machine.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct JoinRequest {
    /// What `wizefs invite` printed there.
    pub invitation: String,
    /// Name of this machine on the chain. The default is its host name.
    #[serde(default)]
    pub name: Option<String>,
}

/// The reply to [`JoinRequest`]. This node ends soon after. The next one belongs to the other chain, or to this one if joining
/// fails.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct JoinBegun {
    /// [`super::V`].
    pub v: u32,
    /// Name of the inviting machine.
    pub host: String,
}

/// `wizefs invite`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Invited {
    /// [`super::V`].
    pub v: u32,
    /// What `wizefs join` takes on the other machine.
    pub invitation: String,
    /// When it expires.
    pub until: String,
}

/// `wizefs join`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct JoinedNode {
    /// [`super::V`].
    pub v: u32,
    /// This machine's name on the chain.
    pub name: String,
    /// The node that invited it.
    pub host: String,
    /// Height of the last block here.
    pub height: u64,
}

/// A request to move a bucket to another home.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct HandRequest {
    /// Name of the new home.
    pub node: String,
    /// The old home is gone for good, so do not ask it.
    #[serde(default)]
    pub force: bool,
}

/// `wizefs hand`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Handed {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: crate::name::BucketName,
    /// The new home, on which the bucket is changed from now on.
    pub node: String,
    /// Number of files that were never copied to the new home. At least 1 if they cannot be counted.
    pub missing: u64,
    /// The first paths that it lacks. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lacking: Vec<LackLine>,
    /// Which later changes were undone to reach a snapshot, and which rights differ. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Warning>,
}

/// `wizefs repair`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Repaired {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: crate::name::BucketName,
    /// The files that were damaged or missing, and have the recorded content again.
    pub repaired: Vec<crate::WirePath>,
    /// The folder with the replaced bytes that could not become versions, on the machine that has answered.
    #[serde(default)]
    pub saved: Option<String>,
    /// Files that did not come through wizefs. They stay as they are.
    #[serde(default)]
    pub foreign: Vec<crate::WirePath>,
    /// Present if the kept contents of the bucket were damaged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub versions: Option<crate::PacksChecked>,
    /// Entries that have other owners, permissions or attributes than before. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inexact: Vec<crate::Inexact>,
}

/// A request to choose how many machines must have the files of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CopiesRequest {
    /// Their number with the home, at least 1.
    pub copies: u8,
}

/// `wizefs bucket copies`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Copies {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: crate::name::BucketName,
    /// Number of machines that must have its files, with the home.
    pub copies: u8,
    /// These machines, as far as the chain has so many.
    pub nodes: Vec<HolderLine>,
    /// The first paths that each of them lacks. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lacking: Vec<LackLine>,
}

/// A machine that must have the files of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct HolderLine {
    /// Its name.
    pub node: String,
    /// Whether the bucket is changed there.
    pub home: bool,
    /// Whether it has all files now. Null if it is not reachable.
    pub complete: Option<bool>,
}

/// `wizefs recover`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Recovered {
    /// [`super::V`].
    pub v: u32,
    /// Height of the block with which this node continued alone.
    pub height: u64,
    /// Names of the nodes that no longer belong to the chain.
    pub given_up: Vec<String>,
}

/// `wizefs leave`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LeftNode {
    /// [`super::V`].
    pub v: u32,
    /// The node that no longer belongs to the chain.
    pub name: String,
    /// Whether it is the node that sends this reply.
    pub own: bool,
}
