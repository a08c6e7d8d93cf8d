//! Types for snapshots.

use crate::WirePath;
use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// A position in the log whose tree existed at one instant.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Snapshot {
    /// The bucket.
    pub bucket: BucketName,
    /// The transaction of its record, which is also its WHEN.
    pub at: String,
    /// Its instant.
    pub time: String,
    /// The first 100 files that could not be captured.
    pub unsure: Vec<WirePath>,
    /// Whether it lacks owners, ACLs and links, because the packs had no room for them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_metadata: bool,
}

impl Snapshot {
    /// The beginning of `at`, for people.
    pub fn short(&self) -> &str {
        self.at.get(..12).unwrap_or(&self.at)
    }

    /// What it lacks, as a sentence.
    pub fn flaw(&self) -> Option<String> {
        let paths: Vec<String> = self.unsure.iter().map(|path| path.text().to_owned()).collect();
        let bucket = &self.bucket;
        if !paths.is_empty() {
            Some(format!("the last snapshot of {bucket} could not capture {}", crate::error::listed(&paths)))
        } else if self.lacks_metadata {
            Some(format!("the last snapshot of {bucket} has no owners or ACLs, because the version store is full"))
        } else {
            None
        }
    }
}

/// An entry that has not got all its metadata back.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Inexact {
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// What differs, and why.
    pub problem: String,
}

impl Inexact {
    pub const TIME: &str = "a different modification time, because it cannot be set";

    /// What could not be set, if anything.
    pub fn problem_of(applied: wizefs_fs::Applied) -> Option<&'static str> {
        if applied.is_closed {
            Some("fewer permissions, because the group or the ACL cannot be set here")
        } else if applied.lacks_owner || applied.lacks_group {
            Some("another owner or group, because only root can set them")
        } else if applied.lacks_xattrs {
            Some("different extended attributes, because they cannot be set here")
        } else if applied.lacks_time {
            Some(Self::TIME)
        } else {
            None
        }
    }
}
