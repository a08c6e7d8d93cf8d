//! Types for the interface alone: the day of a node, what the doctor finds, and settings.

use crate::name::BucketName;
use crate::{BlockEvent, Relay};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// Heads of blocks, newest first.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Heads {
    /// [`super::V`].
    pub v: u32,
    /// The blocks.
    pub blocks: Vec<BlockEvent>,
}

/// A transaction, with what its author has signed.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TransactionDetails {
    /// [`super::V`].
    pub v: u32,
    /// What it says.
    pub line: crate::LogLine,
    /// Its bytes in hex; null if it was erased.
    pub bytes: Option<String>,
}

/// The node, once a minute.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Samples {
    /// [`super::V`].
    pub v: u32,
    /// At most those of a day, the oldest first.
    pub samples: Vec<Sample>,
}

/// The node at one moment.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Sample {
    /// When.
    pub time: String,
    /// Transactions in blocks.
    pub transactions: u64,
    /// Transactions that are not in a block yet.
    pub pending: u64,
    /// Changed files that are not recorded yet.
    pub unsettled: u64,
    /// Files of all buckets.
    pub files: u64,
    /// Memory of the process in bytes.
    pub memory: u64,
    /// Free bytes on the disk of the root folder.
    pub free: u64,
}

/// `wizefs doctor`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Doctor {
    /// [`super::V`].
    pub v: u32,
    /// Whether nothing prevents wizefs from working.
    pub ok: bool,
    /// The checks.
    pub checks: Vec<DoctorCheck>,
    /// 0 or 1.
    pub exit: u8,
}

/// A check of the doctor.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DoctorCheck {
    /// Its subject.
    pub check: String,
    /// `ok`, `fixed`, `warning` or `error`.
    pub status: String,
    /// The result.
    pub message: String,
    /// What to do.
    pub hint: Option<String>,
}

/// What is in force.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Settings {
    /// [`super::V`].
    pub v: u32,
    /// The root folder.
    #[schema(value_type = String)]
    pub root: PathBuf,
    /// Where REST listens.
    pub rest: Option<String>,
    /// Where gRPC listens.
    pub grpc: Option<String>,
    /// Whether clients on TCP need a token.
    pub token: bool,
    /// Numbers of the users who may use the ports; null for everybody.
    pub users: Option<Vec<u32>>,
    /// Buckets that `wizefs node` mounts when it starts.
    pub mount: Vec<BucketName>,
    /// The node checks each bucket again after this many days; 0 for never.
    pub verify_every: u32,
    /// Whether the node starts when its user logs in; null if this machine has no systemd.
    pub login: Option<bool>,
    /// The relay for calls.
    pub relay: Option<Relay>,
}

/// New settings; those that are left out stay as they are.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SettingsChange {
    /// Buckets that `wizefs node` mounts when it starts.
    pub mount: Option<Vec<BucketName>>,
    /// Days between two checks of a bucket; 0 for none.
    pub verify_every: Option<u32>,
    /// Whether the node starts when its user logs in.
    pub login: Option<bool>,
}
