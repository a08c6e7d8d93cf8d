//! Types for `shards`, and for `join`, `leave`, `sync` and `status` on a shard.

use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// `wizefs shards`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ShardList {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The name of this history, if it is a shard.
    pub(crate) own: Option<String>,
    /// Sorted by name.
    pub(crate) shards: Vec<ShardLine>,
}

/// A shard, as its main chain knows it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ShardLine {
    pub(crate) name: String,
    /// The verifier key of its log, or its stake key.
    pub(crate) key: String,
    /// The address that gets the coins which are sent to its name.
    pub(crate) wallet: String,
    /// The size of its log in the last anchor.
    pub(crate) transactions: u64,
    /// The time of that anchor.
    pub(crate) anchored: Option<String>,
    /// How often it has begun a history that does not continue the one before.
    pub(crate) restarts: u32,
    /// The buckets that it shows.
    pub(crate) buckets: Vec<ShownBucket>,
    /// Where they are published.
    pub(crate) url: Option<String>,
    /// Whether it gets no more anchors.
    pub(crate) ended: bool,
}

/// A bucket in a [`ShardLine`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ShownBucket {
    pub(crate) name: String,
    pub(crate) id: String,
}

/// How far this history is anchored.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ShardStatus {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The name of this shard.
    pub(crate) name: String,
    /// The node of the main chain that has invited it.
    pub(crate) main: String,
    /// The key that checks the proofs of the main chain.
    pub(crate) key: String,
    /// The size of the log in the last anchor that this machine knows.
    pub(crate) transactions: u64,
    /// The time of that anchor.
    pub(crate) anchored: Option<String>,
    /// As in [`ShardLine`].
    pub(crate) restarts: u32,
    /// The number of final changes after it.
    pub(crate) unanchored: u64,
    /// The time of the first one.
    pub(crate) unanchored_since: Option<String>,
    /// Why the last attempt to anchor has failed.
    pub(crate) problem: Option<super::ErrorFields>,
    /// The number of replaced keys that may still spend on the main chain.
    pub(crate) old_keys: u64,
}

/// A request to become a shard.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct JoinMain {
    /// What `wizefs invite --shard` printed.
    pub(crate) invitation: String,
    /// The name of the shard. The default is the host name.
    #[serde(default)]
    pub(crate) name: Option<String>,
    /// This history may take the place of an anchored one that it does not continue.
    #[serde(default)]
    pub(crate) again: bool,
}

/// The buckets that a shard shows from now on.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ShowBuckets {
    pub(crate) buckets: Vec<BucketName>,
    /// Where they are published.
    #[serde(default)]
    pub(crate) url: Option<String>,
}

/// `wizefs leave --shard`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct LeftShard {
    /// [`super::V`].
    pub(crate) v: u32,
    pub(crate) name: String,
    /// Whether it is the history that sends this reply.
    pub(crate) own: bool,
}

/// The anchor in a proof, if the policy trusts its main chain.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct AnchorVerdict {
    pub(crate) shard: String,
    /// As in [`ShardLine`].
    pub(crate) restarts: u32,
    /// By the clock of the main chain's node, or of its voters.
    pub(crate) time: String,
    /// The log of the main chain.
    pub(crate) main: String,
    /// Only if the main chain is trusted because of a stake key.
    pub(crate) certified: Option<super::CertifiedBlock>,
    /// Whether the main chain votes by stake, but the policy has only the key of its log.
    #[serde(skip)]
    pub(crate) lacks_stake_key: bool,
    /// Of the key of the main chain.
    #[serde(skip)]
    pub(crate) fingerprint: String,
}
