//! Types for `status`.

use crate::name::BucketName;
use crate::{BucketStatus, NotRecording};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A command works only with a node of this version.
pub const PROGRAM_VERSION: &str = env!("CARGO_PKG_VERSION");
/// The route of `node.sock` that answers with [`PROGRAM_VERSION`] as plain text. It must be the same in all versions.
pub const VERSION_ROUTE: &str = "/version";

/// `wizefs status`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Status {
    /// [`super::V`].
    pub v: u32,
    /// The process.
    pub node: NodeStatus,
    /// The chain.
    pub ledger: LedgerStatus,
    /// The buckets.
    pub buckets: Vec<BucketStatus>,
    /// The machines that keep the chain. Empty until another one joins.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<crate::NodeLine>,
    /// Requests of the kernel for each mount, by the names of FUSE. Reads and writes that bypass the node are not included.
    #[serde(default)]
    pub requests: BTreeMap<BucketName, BTreeMap<String, u64>>,
    /// Adopted buckets that are not mounted, and those that should be mounted since the start.
    #[serde(default)]
    pub not_recording: Vec<NotRecording>,
    /// Those who are asked to confirm the time.
    #[serde(default)]
    pub witnesses: Vec<crate::Witness>,
    /// Only if this history is a shard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shard: Option<crate::ShardStatus>,
    /// Only if this root has an offsite store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offsite: Option<crate::OffsiteStatus>,
    /// What needs attention, as in `/v1/problems`. Missing means unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problems: Option<Vec<crate::problem::Problem>>,
}

/// The process in [`Status`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NodeStatus {
    /// Whether a node is running. A command without a node does not count.
    pub running: bool,
    /// Its process id.
    pub pid: Option<u32>,
    /// Version of the program.
    pub version: String,
    /// Where REST listens.
    pub rest: Option<String>,
    /// Where gRPC listens.
    pub grpc: Option<String>,
    /// Where the chain routes listen separately.
    pub chain: Option<String>,
    /// Additional address for keys and values only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keys: Option<String>,
    /// Where published sites, and nothing else, are served to everybody.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sites: Option<String>,
    /// SHA-256 fingerprint of the certificate, if TLS is used.
    #[serde(default)]
    pub tls: Option<String>,
    /// Whether clients on TCP need a token.
    #[serde(default)]
    pub token: bool,
    /// When it started.
    pub since: Option<String>,
    /// Why it does not accept writes, if that is so.
    pub problem: Option<String>,
}

/// The chain in [`Status`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LedgerStatus {
    /// Chain id.
    pub chain: String,
    /// C2SP verifier key of the log key.
    pub vkey: String,
    /// Height of the newest block.
    pub height: u64,
    /// Its hash.
    pub head: String,
    /// When it was sealed.
    pub head_time: Option<String>,
    /// Transactions in blocks.
    pub transactions: u64,
    /// Size of the log in the last checkpoint that `wizefs witness` saved. Nothing before that can be rewritten unnoticed.
    pub witnessed: Option<u64>,
    /// Root of that log.
    #[serde(default)]
    pub witnessed_root: Option<String>,
    /// When it was saved.
    #[serde(default)]
    pub witnessed_time: Option<String>,
    /// Pending transactions.
    pub pending: u64,
    /// Changed files that are not recorded yet.
    pub unsettled: u64,
}

/// `wizefs stop`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Stopping {
    /// [`super::V`].
    pub v: u32,
    /// The node is stopping.
    pub stopping: bool,
}

/// The node stays after its last mount is gone.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Staying {
    /// [`super::V`].
    pub v: u32,
    /// It does.
    pub staying: bool,
}

/// The log level.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Trace {
    /// [`super::V`].
    pub v: u32,
    /// The present filter.
    pub filter: String,
}

/// A new log level.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TraceRequest {
    /// A filter: `debug`, or `info,wizefs_fs=trace`.
    pub filter: String,
}
