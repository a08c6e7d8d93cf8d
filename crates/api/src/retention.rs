//! Types for what a bucket drops when its space is full.

use crate::name::BucketName;
use crate::quantity::count;
use serde::{Deserialize, Serialize};

/// Contents that were dropped for room.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Dropped {
    /// When the last of them went.
    pub time: String,
    /// The number of old versions.
    pub versions: u64,
    /// The number of monthly snapshots that they belonged to.
    pub months: u64,
    /// The number of present files that have lost their repair copy.
    pub second_copies: u64,
    /// The last files that have lost versions before their days were over. Absent if there is none, and for an encrypted bucket.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub early: Vec<String>,
}

/// The same, with their bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DroppedIn {
    /// The bucket.
    pub bucket: BucketName,
    /// What it has dropped.
    #[serde(flatten)]
    pub dropped: Dropped,
}

/// A tree in the thinned history.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct KeptSnapshot {
    /// The time of its last change, which is a WHEN for it.
    pub time: String,
    /// `month`, `day` or `hour`: the longest period that ends with it.
    pub period: String,
    /// False if it lacks a file that was erased, dropped or never kept.
    pub is_complete: bool,
}

/// `dropped 3 old versions to make room`.
impl std::fmt::Display for Dropped {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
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
        if !self.early.is_empty() {
            write!(f, "; some were recent ones of {}", crate::error::listed(&self.early))?;
        }
        Ok(())
    }
}
