//! What a machine lacks of a bucket.

use serde::{Deserialize, Serialize};
use std::fmt;

/// A path that a machine lacks.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct LackLine {
    /// Name of the machine.
    pub(crate) node: String,
    /// `ORIGIN/PATH`. A folder stands for all in it that was not compared yet.
    pub(crate) path: String,
    /// Why it is not there.
    pub(crate) reason: String,
}

impl fmt::Display for LackLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} lacks {}: {}", self.node, self.path, self.reason)
    }
}
