//! Types for the list of problems, and for the hooks that report it.

use crate::problem::Problem;
use serde::{Deserialize, Serialize};

/// `wizefs problems`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ProblemList {
    /// [`super::V`].
    pub v: u32,
    /// Errors come first. Empty while all is well.
    pub problems: Vec<Problem>,
    /// The problems that the owner has accepted.
    pub acknowledged: Vec<Problem>,
}

/// `wizefs problems --ack`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Acknowledgement {
    pub code: String,
    /// It may be left out if only one problem has this code.
    pub subject: Option<String>,
}

/// `wizefs notify` and `wizefs heartbeat`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Alerts {
    /// [`super::V`].
    pub v: u32,
    /// The shell command that gets each message.
    pub notify: Option<String>,
    /// The address that is fetched while all is well.
    pub heartbeat: Option<String>,
    /// The seconds between two heartbeats.
    pub heartbeat_every: u32,
    /// The last heartbeat since the node started.
    pub last_heartbeat: Option<String>,
}

/// New settings for [`Alerts`]. A missing field stays as it is, and an empty text turns a hook off.
#[derive(Debug, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AlertsChange {
    pub notify: Option<String>,
    pub heartbeat: Option<String>,
    /// From 1 to 86,400 seconds.
    pub heartbeat_every: Option<u32>,
}
