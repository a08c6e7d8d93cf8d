//! Replies that name what a machine lacks of a bucket.

use super::{Copies, Handed};
use crate::warning::Warning;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A path that a machine lacks.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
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

/// `wizefs bucket copies`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct CopiesReply {
    /// The machines.
    #[serde(flatten)]
    pub(crate) copies: Copies,
    /// The first paths that each of them lacks. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) lacking: Vec<LackLine>,
}

/// `wizefs hand`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct HandedReply {
    /// The new home.
    #[serde(flatten)]
    pub(crate) handed: Handed,
    /// The first paths that it lacks. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) lacking: Vec<LackLine>,
    /// Which later changes were undone to reach a snapshot, and which rights differ. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub(crate) warnings: Vec<Warning>,
}
