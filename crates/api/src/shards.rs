//! Types for `shards`, and for `join`, `leave`, `sync` and `status` on a shard.

use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// `wizefs shards`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ShardList {
    /// [`super::V`].
    pub v: u32,
    /// The name of this history, if it is a shard.
    pub own: Option<String>,
    /// Sorted by name.
    pub shards: Vec<ShardLine>,
}

/// A shard, as its main chain knows it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ShardLine {
    pub name: String,
    /// The verifier key of its log, or its stake key.
    pub key: String,
    /// The address that gets the coins which are sent to its name.
    pub wallet: String,
    /// The size of its log in the last anchor.
    pub transactions: u64,
    /// The time of that anchor.
    pub anchored: Option<String>,
    /// How often it has begun a history that does not continue the one before.
    pub restarts: u32,
    /// The buckets that it shows.
    pub buckets: Vec<ShownBucket>,
    /// Where they are published.
    pub url: Option<String>,
    /// Whether it gets no more anchors.
    pub ended: bool,
}

/// A bucket in a [`ShardLine`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ShownBucket {
    pub name: String,
    pub id: String,
}

/// How far this history is anchored.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ShardStatus {
    /// [`super::V`].
    pub v: u32,
    /// The name of this shard.
    pub name: String,
    /// The node of the main chain that has invited it.
    pub main: String,
    /// The key that checks the proofs of the main chain.
    pub key: String,
    /// The size of the log in the last anchor that this machine knows.
    pub transactions: u64,
    /// The time of that anchor.
    pub anchored: Option<String>,
    /// As in [`ShardLine`].
    pub restarts: u32,
    /// The number of final changes after it.
    pub unanchored: u64,
    /// The time of the first one.
    pub unanchored_since: Option<String>,
    /// Why the last attempt to anchor has failed.
    pub problem: Option<crate::ErrorFields>,
    /// The number of replaced keys that may still spend on the main chain.
    pub old_keys: u64,
}

/// A request to become a shard.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct JoinMain {
    /// What `wizefs invite --shard` printed.
    pub invitation: String,
    /// The name of the shard. The default is the host name.
    #[serde(default)]
    pub name: Option<String>,
    /// This history may take the place of an anchored one that it does not continue.
    #[serde(default)]
    pub again: bool,
}

/// The buckets that a shard shows from now on.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ShowBuckets {
    pub buckets: Vec<BucketName>,
    /// Where they are published.
    #[serde(default)]
    pub url: Option<String>,
}

/// `wizefs leave --shard`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LeftShard {
    /// [`super::V`].
    pub v: u32,
    pub name: String,
    /// Whether it is the history that sends this reply.
    pub own: bool,
}

/// The anchor in a proof, if the policy trusts its main chain.
#[derive(Debug, Clone, Serialize)]
pub struct AnchorVerdict {
    pub shard: String,
    /// As in [`ShardLine`].
    pub restarts: u32,
    /// By the clock of the main chain's node, or of its voters.
    pub time: String,
    /// The log of the main chain.
    pub main: String,
    /// Only if the main chain is trusted because of a stake key.
    pub certified: Option<crate::CertifiedBlock>,
    /// Whether the main chain votes by stake, but the policy has only the key of its log.
    #[serde(skip)]
    pub lacks_stake_key: bool,
    /// Of the key of the main chain.
    #[serde(skip)]
    pub fingerprint: String,
}
