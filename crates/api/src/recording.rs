//! Types for folders whose changes are not recorded, and for what changed in them during that time.

use crate::name::BucketName;
use crate::{Unread, WirePath};
use serde::{Deserialize, Serialize};

/// A bucket in which programs' changes are not recorded now.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NotRecording {
    /// The bucket.
    pub bucket: BucketName,
    /// Why.
    pub reason: NotRecordingReason,
    /// The same as a sentence.
    pub message: String,
    /// What to try.
    pub hint: Option<String>,
}

impl std::fmt::Display for NotRecording {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} is not recording: {}", self.bucket, self.message)
    }
}

/// Why changes are not recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum NotRecordingReason {
    /// It is not mounted.
    Unmounted,
    /// The node has just started, and is about to mount it.
    Mounting,
    /// It is encrypted, and waits for its passphrase.
    Passphrase,
    /// The node has tried to mount it.
    Failed,
    /// It is mounted elsewhere, and programs have changed its adopted folder itself.
    Elsewhere,
}

/// The name under which the interface shows a bucket.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NewLabel {
    /// One line in any script. If it is empty, the name of the bucket is shown.
    pub label: String,
}

/// Files and folders for one zip archive.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
pub struct NewArchive {
    /// Their bucket.
    pub bucket: BucketName,
    /// The folder that they are in.
    pub folder: crate::WirePath,
    /// Their whole paths. Without any, the archive has all that is in the folder.
    #[serde(default)]
    pub paths: Vec<crate::WirePath>,
}

/// An adopted folder that is not mounted over itself. Only changes at its mountpoint are recorded.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct MountedElsewhere {
    /// The bucket.
    pub bucket: BucketName,
    /// The folder itself.
    pub folder: String,
}

/// What an import could not read.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NotImported {
    /// The bucket.
    pub bucket: BucketName,
    /// How many paths.
    pub count: usize,
    /// The first of them.
    pub unread: Vec<Unread>,
}

/// What differs from the ledger, for its owner to review.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Review {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The paths, each folder before its contents.
    pub changes: Vec<ForeignChange>,
}

/// A path that differs from the ledger.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ForeignChange {
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// What happened to it.
    pub change: ChangeKind,
}

/// What happened to a path outside wizefs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ChangeKind {
    /// The ledger has nothing there.
    New,
    /// A program has changed it.
    Changed,
    /// Only the ledger has it.
    Removed,
    /// It differs or cannot be read, and nothing shows that a program has changed it.
    Damaged,
}

/// Paths whose present state their owner accepts.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct AcceptRequest {
    /// The paths. If they take several requests, send the removed ones first, each folder after its contents, and the new ones last.
    pub paths: Vec<ReviewedPath>,
}

/// A path to accept.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ReviewedPath {
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// What its owner was shown. The path is checked again, and is left if that finds something else.
    #[serde(default)]
    pub change: Option<ChangeKind>,
}

/// The reply to [`AcceptRequest`].
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Accepted {
    /// [`super::V`].
    pub v: u32,
    /// Whether all paths were accepted.
    pub ok: bool,
    /// How many were.
    pub accepted: u64,
    /// The others, with the reasons.
    pub left: Vec<Unread>,
}
