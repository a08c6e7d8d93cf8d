//! Types for what checks have found.

use super::{BucketStatus, Progress, WirePath};
use crate::name::BucketName;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// What the last check of a bucket has found. It is kept until the next one.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Findings {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The last check of the whole bucket, if there was one.
    pub checked: Option<CheckSummary>,
    /// How far a check is that runs now.
    #[serde(default)]
    pub checking: Option<Progress>,
    /// The paths that differ, at most 10,000.
    pub findings: Vec<Finding>,
}

/// A check of a whole bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CheckSummary {
    /// When it began.
    pub time: String,
    /// Number of compared paths.
    pub files: u64,
    /// Number of damaged paths. Checking a path again changes this and the following numbers.
    pub damaged: u64,
    /// Number of missing paths.
    pub missing: u64,
    /// Number of foreign paths.
    pub foreign: u64,
}

/// How a path differs from the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Difference {
    /// Its content or a property differs.
    Damaged,
    /// It is not there.
    Missing,
    /// It did not come through wizefs.
    Foreign,
}

/// A path that differs.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Finding {
    /// How.
    pub difference: Difference,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// When it was checked.
    pub time: String,
    /// The block of its entry.
    pub block: Option<u64>,
    /// The differences: `content`, `mode`, `size`, `kind`, `target`.
    pub fields: Vec<String>,
    /// Damaged byte ranges, first and last byte inclusive.
    #[schema(value_type = Vec<[u64; 2]>)]
    pub ranges: Vec<(u64, u64)>,
}

/// What is known of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum EntryState {
    /// The last check has compared every byte of it with the ledger.
    Ok,
    /// The ledger has it, and no check has compared it since.
    Recorded,
    /// It is still being written or recorded.
    Pending,
    /// The last check has found it damaged.
    Damaged,
    /// It did not come through wizefs.
    Foreign,
}

/// `wizefs check ORIGIN`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Checked {
    /// [`super::V`].
    pub v: u32,
    /// Whether everything is in order.
    pub ok: bool,
    /// The bucket.
    pub bucket: BucketStatus,
    /// Where its files are.
    #[schema(value_type = String)]
    pub backing: PathBuf,
    /// Whether that was there before, and stays if the bucket is deleted.
    #[serde(default)]
    pub adopted: bool,
    /// For how many days it would be kept if it were deleted now.
    pub days_after_deletion: u32,
    /// The problems, one sentence each.
    pub problems: Vec<String>,
}

/// Files on the node's machine that a command is about to replace.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct KeepRequest {
    /// Absolute paths, without symbolic links in their folders.
    pub(crate) paths: Vec<WirePath>,
}

/// The reply to a [`KeepRequest`]. It comes with a warning for each content that has no version.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct KeepReply {
    /// [`super::V`].
    pub(crate) v: u32,
}
