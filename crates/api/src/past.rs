//! Types for questions about the past: `versions`, `diff`, and the commands with `--at`.

use super::{Entries, Entry, LogLine, WirePath};
use serde::{Deserialize, Serialize};

/// The point in the history of a bucket that a WHEN means.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Moment {
    /// The block that was named, or that has the last transaction of the bucket until then.
    pub(crate) block: u64,
    /// Whether the bucket has further transactions in that block, which came later.
    pub(crate) is_within_block: bool,
    /// Whether it has changes that are not final yet. They follow `block`. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_pending: bool,
    /// The time of that block or transaction.
    pub(crate) time: String,
    /// A WHEN that always means this moment.
    pub(crate) at: String,
    /// Whether erased changes may hide files.
    pub(crate) may_hide_files: bool,
    /// Whether the bucket is known to have had this very tree, open files included.
    #[serde(default)]
    pub(crate) has_existed: bool,
    /// The snapshot with this tree, or else the last one before. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) snapshot: Option<super::Snapshot>,
    /// Whether this is a snapshot before the time that was asked for, because files were being written then, or a busy file got no version.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_earlier: bool,
    /// The saves that were finished at the time that was asked for, and that this tree lacks. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) lacks: Option<LackedSaves>,
    /// Whether `time` means this moment only with its fraction of a second. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) needs_fraction: bool,
    /// Present if the clock was wrong near the time that was asked for, so that another moment may be meant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) clock_jump: Option<ClockJump>,
    /// The time that voters have signed for the block of the last change, if the author's time differs by more than an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) block_time: Option<String>,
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
pub(crate) struct LackedSaves {
    /// Their number.
    pub(crate) count: u64,
    /// The first thousand.
    pub(crate) paths: Vec<WirePath>,
    /// A WHEN that has these saves.
    pub(crate) at: String,
}

/// A place in a history at which the clock went back.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ClockJump {
    /// What it showed before.
    pub(crate) from: String,
    /// What it showed afterwards.
    pub(crate) to: String,
}

/// What `wizefs get --at` says of a file besides its record. It is the JSON in the field `wizefs-past` of the reply.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct PastFile {
    /// The moment.
    pub(crate) moment: Moment,
    /// Whether the file was being written. Then this is the content that it had before.
    pub(crate) was_open: bool,
    /// Whether a snapshot has taken this content while its program was writing. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_partial: bool,
    /// Whether its content did not come through wizefs.
    pub(crate) is_foreign: bool,
}

/// A line of `wizefs versions`: a put, newest first.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct VersionLine {
    /// The transaction.
    #[serde(flatten)]
    pub(crate) put: LogLine,
    /// Whether this machine keeps the content. The present version can be read even if it is not kept.
    pub(crate) kept: bool,
    /// Whether the file is this version now.
    pub(crate) present: bool,
    /// Whether a snapshot has taken it while its program was writing. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) partial: bool,
    /// Whether it is foreign because of damage. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) damaged: bool,
}

/// An entry of a folder as it was.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct PastEntry {
    /// What was recorded.
    #[serde(flatten)]
    pub(crate) entry: Entry,
    /// The transaction that recorded the content. As a WHEN, it gives this version.
    pub(crate) txid: String,
    /// Whether this machine has the content: in its packs, or in a present file.
    pub(crate) kept: bool,
    /// Whether the file was being written. Then this is the content that it had before, if it had one.
    pub(crate) was_open: bool,
    /// In a list of deleted entries: when it was deleted.
    pub(crate) deleted: Option<String>,
    /// In such a list: whether the trash has it. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) in_trash: bool,
    /// In a recursive one: whether it was deleted outside wizefs, so that the time is unknown. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) missing: bool,
    /// In a recursive one: whether another file has had its path since. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) name_in_use: bool,
    /// In a recursive one: the `id` of its group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) group: Option<String>,
}

/// The files that one program of one account has deleted without a pause.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Deletion {
    /// What `restore` takes as `group`.
    pub(crate) id: String,
    /// When the last one was deleted. Null for the files that were deleted outside wizefs.
    pub(crate) time: Option<String>,
    /// Who has deleted them, if that is recorded.
    pub(crate) by: Vec<super::Actor>,
    /// Their number.
    pub(crate) files: u64,
    /// The paths of the first few, as text.
    pub(crate) names: Vec<String>,
}

/// `wizefs list --at`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct PastEntries {
    /// [`super::V`].
    pub(crate) v: u32,
    /// Sorted by name.
    pub(crate) entries: Vec<PastEntry>,
    /// How many there are, with those that were not wanted.
    pub(crate) total: u64,
    /// In a recursive list of deleted files: the number of lock files and temporary files, which are left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) temporary: Option<u64>,
    /// On the first page of such a list: at most `n` groups, the newest first. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) groups: Vec<Deletion>,
    /// The moment.
    pub(crate) moment: Moment,
}

/// The entries of a folder, now or in the past.
#[derive(Debug, Serialize, utoipa::ToSchema)]
#[serde(untagged)]
pub(crate) enum Listing {
    /// With `at`.
    Past(Box<PastEntries>),
    /// Without.
    Present(Entries),
}

/// What happened to a path between two moments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum DiffChange {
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
pub(crate) struct DiffSide {
    /// `file`, `symlink` or `directory`.
    pub(crate) kind: String,
    /// Bytes.
    pub(crate) size: u64,
    /// Permission bits.
    pub(crate) mode: u32,
    /// BLAKE3 in the ledger; null for a file that was being written.
    pub(crate) blake3: Option<String>,
    /// Where a symbolic link points.
    pub(crate) target: Option<String>,
    /// The transaction that recorded it.
    pub(crate) txid: String,
    /// Whether its content did not come through wizefs.
    pub(crate) is_foreign: bool,
}

/// A line of `wizefs diff`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct DiffLine {
    /// [`super::V`].
    pub(crate) v: u32,
    /// What happened.
    pub(crate) change: DiffChange,
    /// Where.
    #[serde(flatten)]
    pub(crate) path: WirePath,
    /// The earlier path of what was moved.
    pub(crate) from: Option<String>,
    /// Its bytes, if they are not UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) from_b64: Option<String>,
    /// What it was.
    pub(crate) before: Option<DiffSide>,
    /// What it became.
    pub(crate) after: Option<DiffSide>,
}

/// A mount of the past.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct PastMount {
    /// The block of its moment. `ORIGIN@BLOCK` is its name.
    pub(crate) block: u64,
    /// Where.
    pub(crate) mountpoint: String,
}

/// The mounts of the past of one bucket.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct PastMountList {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The mounts, oldest moment first.
    pub(crate) mounts: Vec<PastMount>,
    /// Where the history is mounted. Absent if it is not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) history: Option<String>,
}
