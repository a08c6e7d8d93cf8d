//! Types for the list of problems, and for the hooks that report it.

use crate::problem::Problem;
use serde::{Deserialize, Serialize};

/// `wizefs problems`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ProblemList {
    /// [`super::V`].
    pub(crate) v: u32,
    /// Errors come first. Empty while all is well.
    pub(crate) problems: Vec<Problem>,
    /// The problems that the owner has accepted.
    pub(crate) acknowledged: Vec<Problem>,
}

/// `wizefs problems --ack`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Acknowledgement {
    pub(crate) code: String,
    /// It may be left out if only one problem has this code.
    pub(crate) subject: Option<String>,
}

/// `wizefs notify` and `wizefs heartbeat`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Alerts {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The shell command that gets each message.
    pub(crate) notify: Option<String>,
    /// The address that is fetched while all is well.
    pub(crate) heartbeat: Option<String>,
    /// The seconds between two heartbeats.
    pub(crate) heartbeat_every: u32,
    /// The last heartbeat since the node started.
    pub(crate) last_heartbeat: Option<String>,
}

/// New settings for [`Alerts`]. A missing field stays as it is, and an empty text turns a hook off.
#[derive(Debug, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AlertsChange {
    pub(crate) notify: Option<String>,
    pub(crate) heartbeat: Option<String>,
    /// From 1 to 86,400 seconds.
    pub(crate) heartbeat_every: Option<u32>,
}
