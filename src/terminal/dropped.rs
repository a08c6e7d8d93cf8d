//! Says what a bucket has dropped for room, and what else could go.

use super::{count, size};
use crate::api::{Dropped, VersionsState};
use crate::name::BucketName;
use std::fmt;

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
        if !self.early.is_empty() {
            write!(f, "; some were recent ones of {}", crate::error::listed(&self.early))?;
        }
        Ok(())
    }
}

impl VersionsState {
    /// Say how much of a nearly full disk the replaced contents hold, and what frees it.
    pub(crate) fn how_to_free(&self, name: &BucketName) -> Option<String> {
        let bytes = size(self.to_free?);
        Some(match self.hold {
            Some(_) => format!("deleted and overwritten files of {name} hold {bytes} of the disk until its hold ends"),
            None => format!(
                "deleted and overwritten files of {name} hold {bytes} of the disk; wizefs forget --content {name} erases them for good"
            ),
        })
    }
}
