//! Moving or deleting many entries in one request.

use super::{ErrorFields, WirePath};
use serde::{Deserialize, Serialize};

/// `move` leaves an entry whose new name is taken. `replace` replaces a file there, and `keep-both` adds a number to the name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum BatchAction {
    Delete,
    Move,
    Replace,
    KeepBoth,
}

/// An entry with the fields that its listing had. It is left alone if it has changed since.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
pub(crate) struct SeenEntry {
    #[serde(flatten)]
    pub(crate) path: WirePath,
    pub(crate) kind: String,
    pub(crate) size: u64,
    pub(crate) modified: String,
    pub(crate) blake3: Option<String>,
    /// Its new path, unless it is deleted.
    pub(crate) to: Option<WirePath>,
}

#[derive(Debug, Deserialize, utoipa::ToSchema)]
pub(crate) struct BatchRequest {
    pub(crate) action: BatchAction,
    pub(crate) entries: Vec<SeenEntry>,
    /// When the user has chosen them, by the clock in the field `wizefs-time` of a listing. Nothing is deleted or replaced that was
    /// modified since.
    pub(crate) seen_ms: Option<u64>,
    /// Create the missing folders above a new path.
    #[serde(default)]
    pub(crate) create_folders: bool,
}

/// An entry that was not moved, or not completely deleted.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub(crate) struct LeftEntry {
    #[serde(flatten)]
    pub(crate) path: WirePath,
    pub(crate) error: ErrorFields,
}

#[derive(Debug, Serialize, utoipa::ToSchema)]
pub(crate) struct BatchReply {
    pub(crate) v: u32,
    pub(crate) left: Vec<LeftEntry>,
}
