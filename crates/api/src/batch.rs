//! Moving or deleting many entries in one request.

use crate::{ErrorFields, WirePath};
use serde::{Deserialize, Serialize};

/// `move` leaves an entry whose new name is taken. `replace` replaces a file there, and `keep-both` adds a number to the name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BatchAction {
    Delete,
    Move,
    Replace,
    KeepBoth,
}

/// An entry with the fields that its listing had. It is left alone if it has changed since.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
pub struct SeenEntry {
    #[serde(flatten)]
    pub path: WirePath,
    pub kind: String,
    pub size: u64,
    pub modified: String,
    pub blake3: Option<String>,
    /// Its new path, unless it is deleted.
    pub to: Option<WirePath>,
}

#[derive(Debug, Deserialize, utoipa::ToSchema)]
pub struct BatchRequest {
    pub action: BatchAction,
    pub entries: Vec<SeenEntry>,
    /// When the user has chosen them, by the clock in the field `wizefs-time` of a listing. Nothing is deleted or replaced that was
    /// modified since.
    pub seen_ms: Option<u64>,
    /// Create the missing folders above a new path.
    #[serde(default)]
    pub create_folders: bool,
}

/// An entry that was not moved, or not completely deleted.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct LeftEntry {
    #[serde(flatten)]
    pub path: WirePath,
    pub error: ErrorFields,
}

#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct BatchReply {
    pub v: u32,
    pub left: Vec<LeftEntry>,
}
