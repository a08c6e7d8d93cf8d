//! Types for `search`.

use crate::WirePath;
use serde::{Deserialize, Serialize};

/// A file that matches a search; a line of the reply to `/v1/search`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Match {
    /// The bucket; null if its name is no longer known.
    pub bucket: Option<String>,
    /// The path. For a file that no longer exists, where it was put.
    #[serde(flatten)]
    pub path: WirePath,
    /// `file`, `symlink` or `directory`.
    pub kind: Option<String>,
    /// Bytes.
    pub size: Option<u64>,
    /// Permission bits.
    pub mode: Option<u32>,
    /// BLAKE3 of the content.
    pub blake3: Option<String>,
    /// SHA-256 of the content.
    pub sha256: Option<String>,
    /// Where a symbolic link points.
    pub target: Option<String>,
    /// The transaction that recorded it.
    pub txid: String,
    /// Its block.
    pub block: Option<u64>,
    /// Its time.
    pub time: Option<String>,
    /// Whether the file is there now.
    pub current: bool,
}

/// `wizefs search`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Matches {
    /// [`super::V`].
    pub v: u32,
    /// Sorted by bucket and path. Files that no longer exist come last, the oldest first.
    pub entries: Vec<Match>,
}
