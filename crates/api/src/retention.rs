//! Types for what a bucket drops when its space is full.

use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// Contents that were dropped for room.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Dropped {
    /// When the last of them went.
    pub(crate) time: String,
    /// The number of old versions.
    pub(crate) versions: u64,
    /// The number of monthly snapshots that they belonged to.
    pub(crate) months: u64,
    /// The number of present files that have lost their repair copy.
    pub(crate) second_copies: u64,
    /// The last files that have lost versions before their days were over. Absent if there is none, and for an encrypted bucket.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) early: Vec<String>,
}

/// The same, with their bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct DroppedIn {
    /// The bucket.
    pub(crate) bucket: BucketName,
    /// What it has dropped.
    #[serde(flatten)]
    pub(crate) dropped: Dropped,
}

/// A tree in the thinned history.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct KeptSnapshot {
    /// The time of its last change, which is a WHEN for it.
    pub(crate) time: String,
    /// `month`, `day` or `hour`: the longest period that ends with it.
    pub(crate) period: String,
    /// False if it lacks a file that was erased, dropped or never kept.
    pub(crate) is_complete: bool,
}
