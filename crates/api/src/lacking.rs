//! What a machine lacks of a bucket.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A path that a machine lacks.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LackLine {
    /// Name of the machine.
    pub node: String,
    /// `ORIGIN/PATH`. A folder stands for all in it that was not compared yet.
    pub path: String,
    /// Why it is not there.
    pub reason: String,
}

impl fmt::Display for LackLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} lacks {}: {}", self.node, self.path, self.reason)
    }
}
