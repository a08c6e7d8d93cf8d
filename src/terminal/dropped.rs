//! Says what a bucket has dropped for room.

use super::count;
use crate::api::Dropped;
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
        Ok(())
    }
}
