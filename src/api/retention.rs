//! Types for what a bucket drops when its space is full.

use crate::name::BucketName;
use crate::terminal::count;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Contents that were dropped for room.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Dropped {
    /// When the last of them went.
    pub(crate) time: String,
    /// The number of old versions.
    pub(crate) versions: u64,
    /// The number of monthly snapshots that they belonged to.
    pub(crate) months: u64,
    /// The number of unchanged files that have lost their second copy.
    pub(crate) second_copies: u64,
}

/// `dropped 3 old versions to make room`.
impl fmt::Display for Dropped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts: Vec<String> = Vec::new();
        if self.second_copies > 0 {
            parts.push(format!("the second copies of {}", count(self.second_copies, "unchanged file")));
        }
        if self.versions > 0 {
            parts.push(count(self.versions, "old version"));
        }

        write!(f, "dropped {} to make room", parts.join(" and "))?;
        if self.months > 0 {
            write!(f, ", and lost {}", count(self.months, "monthly snapshot"))?;
        }
        Ok(())
    }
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
