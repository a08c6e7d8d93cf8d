//! Types for what a bucket keeps: `bucket versions` and `verify --versions`.

use crate::name::BucketName;
use crate::quantity::size;
use crate::warning::{self, Warning};
use crate::{Hold, PastMount, WirePath};
use serde::{Deserialize, Serialize};

/// Which contents of a bucket a machine keeps.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    clap::ValueEnum,
    utoipa::ToSchema,
    borsh::BorshSerialize,
    borsh::BorshDeserialize,
)]
#[serde(rename_all = "lowercase")]
pub enum VersionsMode {
    /// Keep present and replaced contents
    On,
    /// Keep only present contents, for repairs
    Present,
    /// Keep none
    Off,
}

/// What a machine keeps of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct VersionsState {
    /// Which contents.
    pub mode: VersionsMode,
    /// A replaced content stays this many days.
    pub days: u32,
    /// The most bytes that the kept contents may have. Unless it is capped, that includes the established ones.
    pub space: u64,
    /// Whether `space` limits established contents too.
    #[serde(default)]
    pub is_capped: bool,
    /// The bytes that they have.
    pub bytes: u64,
    /// If the disk is nearly full: about the bytes that erasing the replaced contents would free.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_free: Option<u64>,
    /// The bytes among them that only the offsite store has. They do not count for `space`.
    #[serde(default)]
    pub only_offsite: u64,
    /// From this block on, each content that the bucket had is kept. Null while that is true of no block.
    pub complete_since: Option<u64>,
    /// The number of present files without a repair copy.
    pub not_kept: u64,
    /// The legal hold, if there is one.
    pub hold: Option<Hold>,
    /// Whether the bucket is older than versions, and its owner has not chosen a mode yet.
    pub is_undecided: bool,
    /// Why contents are not kept, or why the settings or the packs cannot be used.
    pub problem: Option<String>,
    /// The mounts of its past.
    pub mounts: Vec<PastMount>,
    /// What was last dropped for room. Absent if nothing ever was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dropped: Option<crate::Dropped>,
}

impl VersionsState {
    /// Say if a hold leaves little room for new contents.
    pub fn hold_warning(&self, name: &BucketName) -> Option<Warning> {
        let is_full = self.bytes.saturating_sub(self.only_offsite) > self.space / 10 * 9;
        (self.hold.is_some() && self.is_capped && is_full).then(|| warning::hold_nearly_full(name))
    }
}

/// `wizefs bucket versions`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct VersionsReply {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// What is kept.
    #[serde(flatten)]
    pub state: VersionsState,
    /// About the part of `bytes` that no present content needs.
    pub replaced_bytes: u64,
    /// The share of the disk that versions get without a limit, in bytes.
    pub automatic_space: u64,
    /// The time of the block `complete_since`.
    pub complete_since_time: Option<String>,
    /// The bytes that this machine keeps of other buckets of this name, which were deleted.
    #[serde(default)]
    pub deleted_bytes: u64,
    /// The trees that are left of the thinned history, oldest first. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub snapshots: Vec<crate::KeptSnapshot>,
    /// The files that have lost versions before their days were over. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub busy: Vec<WirePath>,
}

/// New settings. What is absent stays as it is.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct VersionsRequest {
    /// `present` erases the replaced contents on this machine, and `off` all. With a backup, `off` gives `present`.
    pub mode: Option<VersionsMode>,
    /// A replaced content stays this many days.
    pub days: Option<u32>,
    /// The most bytes that the kept contents may have.
    pub space: Option<u64>,
    /// Lift that limit. Established contents then have none, and the others share a quarter of the disk.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub automatic_space: bool,
    /// Change the settings of the deleted buckets of this name, and not those of the present one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub deleted: bool,
}

/// `wizefs verify --versions`, for one bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct PacksChecked {
    /// [`super::V`].
    pub v: u32,
    /// Always `versions`.
    pub r#type: String,
    /// The bucket.
    pub bucket: BucketName,
    /// Bytes read.
    pub bytes: u64,
    /// The bytes that were not read, because only the offsite store has them.
    #[serde(default)]
    pub only_offsite: u64,
    /// The number of damaged or missing records.
    pub damaged: u64,
    /// If any are: the number of versions that are not kept, after all were healed that present files can heal.
    pub not_kept: u64,
    /// What the bucket lacks, also from damage that was found earlier. As in `bucket versions`.
    #[serde(default)]
    pub problem: Option<String>,
}

impl PacksChecked {
    /// The damage and what became of it, in words.
    pub fn damage(&self) -> String {
        if let (0, Some(problem)) = (self.damaged, &self.problem) {
            return format!("{}: what is still kept has no damage, but {problem}", self.bucket);
        }
        let rest = match self.not_kept {
            0 => "all are healed from the present files".to_owned(),
            left => {
                format!("after healing from the present files, it lacks {}", crate::quantity::count(left, "version"))
            }
        };
        format!(
            "{}: the kept contents had {}; {rest}",
            self.bucket,
            crate::quantity::count(self.damaged, "damaged piece")
        )
    }
}

/// The reply to a rebuild of the index of packs.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Reindexed {
    /// [`super::V`].
    pub v: u32,
    /// The number of records that the index lacked.
    pub records: u64,
}

/// A bucket that does not keep all its present contents.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NotKept {
    /// The bucket.
    pub bucket: BucketName,
    /// The number of files.
    pub files: u64,
    /// The same as a sentence, with the reason.
    pub message: String,
}

impl std::fmt::Display for NotKept {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.bucket, self.message)
    }
}

impl VersionsState {
    /// Say how much of a nearly full disk the replaced contents hold, and what frees it.
    pub fn how_to_free(&self, name: &BucketName) -> Option<String> {
        let bytes = size(self.to_free?);
        Some(match self.hold {
            Some(_) => format!("deleted and overwritten files of {name} hold {bytes} of the disk until its hold ends"),
            None => format!(
                "deleted and overwritten files of {name} hold {bytes} of the disk; wizefs forget --content {name} erases them for good"
            ),
        })
    }
}
