//! Types for sessions of browsers.

use crate::WirePath;
use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// A ticket, which opens one session within a minute.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Ticket {
    /// [`super::V`].
    pub v: u32,
    /// The ticket.
    pub ticket: String,
}

/// The request to open a session.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OpenSession {
    /// The ticket.
    pub ticket: String,
    /// Instead, end all sessions, if this ticket was used already: perhaps somebody else has used it.
    #[serde(default)]
    pub end_all: bool,
}

/// A new session.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Session {
    /// [`super::V`].
    pub v: u32,
    /// For `Authorization: Bearer TOKEN`; null if all sessions were ended instead.
    pub token: Option<String>,
}

/// The end of all sessions.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SessionsEnded {
    /// [`super::V`].
    pub v: u32,
    /// How many there were.
    pub ended: usize,
}

/// A file to be fetched without a token, because a browser cannot send one with a download.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DownloadRequest {
    /// The bucket.
    pub bucket: BucketName,
    /// The file.
    #[serde(flatten)]
    pub path: WirePath,
    /// WHEN: fetch it as it was then.
    #[serde(default)]
    pub at: Option<String>,
}

/// Where the file can be fetched once, within a minute.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DownloadAddress {
    /// [`super::V`].
    pub v: u32,
    /// The path of the address.
    pub url: String,
}

/// A download that has not failed.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct DownloadState {
    /// [`super::V`].
    pub v: u32,
    /// Whether it is still being sent. Null if it has not begun, or is forgotten.
    pub running: Option<bool>,
}
