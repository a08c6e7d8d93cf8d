//! Types for questions about the past: `versions`, `diff`, and the commands with `--at`.

use crate::{Entries, Entry, LogLine, WirePath};
use serde::{Deserialize, Serialize};

/// The point in the history of a bucket that a WHEN means.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Moment {
    /// The block that was named, or that has the last transaction of the bucket until then.
    pub block: u64,
    /// Whether the bucket has further transactions in that block, which came later.
    pub is_within_block: bool,
    /// Whether it has changes that are not final yet. They follow `block`. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_pending: bool,
    /// The time of that block or transaction.
    pub time: String,
    /// A WHEN that always means this moment.
    pub at: String,
    /// Whether erased changes may hide files.
    pub may_hide_files: bool,
    /// Whether the bucket is known to have had this very tree, open files included.
    #[serde(default)]
    pub has_existed: bool,
    /// The snapshot with this tree, or else the last one before. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<crate::Snapshot>,
    /// Whether this is a snapshot before the time that was asked for, because files were being written then, or a busy file got no version.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_earlier: bool,
    /// The saves that were finished at the time that was asked for, and that this tree lacks. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lacks: Option<LackedSaves>,
    /// Whether `time` means this moment only with its fraction of a second. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_fraction: bool,
    /// Present if the clock was wrong near the time that was asked for, so that another moment may be meant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock_jump: Option<ClockJump>,
    /// The time that voters have signed for the block of the last change, if the author's time differs by more than an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub block_time: Option<String>,
}

/// `after block 815`, for sentences.
impl std::fmt::Display for Moment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.is_pending {
            return write!(f, "with pending changes after block {}", self.block);
        }
        write!(f, "{} block {}", if self.is_within_block { "within" } else { "after" }, self.block)
    }
}

/// The files whose last saves a folder lacks.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LackedSaves {
    /// Their number.
    pub count: u64,
    /// The first thousand.
    pub paths: Vec<WirePath>,
    /// A WHEN that has these saves.
    pub at: String,
}

/// A place in a history at which the clock went back.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ClockJump {
    /// What it showed before.
    pub from: String,
    /// What it showed afterwards.
    pub to: String,
}

/// What `wizefs get --at` says of a file besides its record. It is the JSON in the field `wizefs-past` of the reply.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PastFile {
    /// The moment.
    pub moment: Moment,
    /// Whether the file was being written. Then this is the content that it had before.
    pub was_open: bool,
    /// Whether a snapshot has taken this content while its program was writing. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_partial: bool,
    /// Whether its content did not come through wizefs.
    pub is_foreign: bool,
}

/// A line of `wizefs versions`: a put, newest first.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct VersionLine {
    /// The transaction.
    #[serde(flatten)]
    pub put: LogLine,
    /// Whether this machine keeps the content. The present version can be read even if it is not kept.
    pub kept: bool,
    /// Whether the file is this version now.
    pub present: bool,
    /// Whether a snapshot has taken it while its program was writing. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub partial: bool,
    /// Whether it is foreign because of damage. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub damaged: bool,
}

/// An entry of a folder as it was.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PastEntry {
    /// What was recorded.
    #[serde(flatten)]
    pub entry: Entry,
    /// The transaction that recorded the content. As a WHEN, it gives this version.
    pub txid: String,
    /// Whether this machine has the content: in its packs, or in a present file.
    pub kept: bool,
    /// Whether the file was being written. Then this is the content that it had before, if it had one.
    pub was_open: bool,
    /// In a list of deleted entries: when it was deleted.
    pub deleted: Option<String>,
    /// In such a list: whether the trash has it. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_trash: bool,
    /// In a recursive one: whether it was deleted outside wizefs, so that the time is unknown. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub missing: bool,
    /// In a recursive one: whether another file has had its path since. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub name_in_use: bool,
    /// In a recursive one: the `id` of its group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
}

/// The files that one program of one account has deleted without a pause.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Deletion {
    /// What `restore` takes as `group`.
    pub id: String,
    /// When the last one was deleted. Null for the files that were deleted outside wizefs.
    pub time: Option<String>,
    /// Who has deleted them, if that is recorded.
    pub by: Vec<crate::Actor>,
    /// Their number.
    pub files: u64,
    /// The paths of the first few, as text.
    pub names: Vec<String>,
}

/// `wizefs list --at`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PastEntries {
    /// [`super::V`].
    pub v: u32,
    /// Sorted by name.
    pub entries: Vec<PastEntry>,
    /// How many there are, with those that were not wanted.
    pub total: u64,
    /// In a recursive list of deleted files: the number of lock files and temporary files, which are left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub temporary: Option<u64>,
    /// On the first page of such a list: at most `n` groups, the newest first. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<Deletion>,
    /// The moment.
    pub moment: Moment,
}

/// The entries of a folder, now or in the past.
#[derive(Debug, Serialize, utoipa::ToSchema)]
#[serde(untagged)]
pub enum Listing {
    /// With `at`.
    Past(Box<PastEntries>),
    /// Without.
    Present(Entries),
}

/// What happened to a path between two moments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum DiffChange {
    /// Nothing was there before.
    Added,
    /// It has another content, kind or mode.
    Changed,
    /// Nothing is there afterwards.
    Removed,
    /// It was at the path `from` before.
    Moved,
}

/// What was recorded at a path at one moment.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DiffSide {
    /// `file`, `symlink` or `directory`.
    pub kind: String,
    /// Bytes.
    pub size: u64,
    /// Permission bits.
    pub mode: u32,
    /// BLAKE3 in the ledger; null for a file that was being written.
    pub blake3: Option<String>,
    /// Where a symbolic link points.
    pub target: Option<String>,
    /// The transaction that recorded it.
    pub txid: String,
    /// Whether its content did not come through wizefs.
    pub is_foreign: bool,
}

/// A line of `wizefs diff`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DiffLine {
    /// [`super::V`].
    pub v: u32,
    /// What happened.
    pub change: DiffChange,
    /// Where.
    #[serde(flatten)]
    pub path: WirePath,
    /// The earlier path of what was moved.
    pub from: Option<String>,
    /// Its bytes, if they are not UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from_b64: Option<String>,
    /// What it was.
    pub before: Option<DiffSide>,
    /// What it became.
    pub after: Option<DiffSide>,
}

/// A mount of the past.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PastMount {
    /// The block of its moment. `ORIGIN@BLOCK` is its name.
    pub block: u64,
    /// Where.
    pub mountpoint: String,
}

/// The mounts of the past of one bucket.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PastMountList {
    /// [`super::V`].
    pub v: u32,
    /// The mounts, oldest moment first.
    pub mounts: Vec<PastMount>,
    /// Where the history is mounted. Absent if it is not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history: Option<String>,
}
