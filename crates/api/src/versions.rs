//! Types for what a bucket keeps: `bucket versions` and `verify --versions`.

use super::{Hold, PastMount, WirePath};
use crate::name::BucketName;
use crate::warning::{self, Warning};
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
pub(crate) enum VersionsMode {
    /// Keep present and replaced contents
    On,
    /// Keep only present contents, for repairs
    Present,
    /// Keep none
    Off,
}

/// What a machine keeps of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct VersionsState {
    /// Which contents.
    pub(crate) mode: VersionsMode,
    /// A replaced content stays this many days.
    pub(crate) days: u32,
    /// The most bytes that the kept contents may have. Unless it is capped, that includes the established ones.
    pub(crate) space: u64,
    /// Whether `space` limits established contents too.
    #[serde(default)]
    pub(crate) is_capped: bool,
    /// The bytes that they have.
    pub(crate) bytes: u64,
    /// If the disk is nearly full: about the bytes that erasing the replaced contents would free.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) to_free: Option<u64>,
    /// The bytes among them that only the offsite store has. They do not count for `space`.
    #[serde(default)]
    pub(crate) only_offsite: u64,
    /// From this block on, each content that the bucket had is kept. Null while that is true of no block.
    pub(crate) complete_since: Option<u64>,
    /// The number of present files without a repair copy.
    pub(crate) not_kept: u64,
    /// The legal hold, if there is one.
    pub(crate) hold: Option<Hold>,
    /// Whether the bucket is older than versions, and its owner has not chosen a mode yet.
    pub(crate) is_undecided: bool,
    /// Why contents are not kept, or why the settings or the packs cannot be used.
    pub(crate) problem: Option<String>,
    /// The mounts of its past.
    pub(crate) mounts: Vec<PastMount>,
    /// What was last dropped for room. Absent if nothing ever was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) dropped: Option<super::Dropped>,
}

impl VersionsState {
    /// Say if a hold leaves little room for new contents.
    pub(crate) fn hold_warning(&self, name: &BucketName) -> Option<Warning> {
        let is_full = self.bytes.saturating_sub(self.only_offsite) > self.space / 10 * 9;
        (self.hold.is_some() && self.is_capped && is_full).then(|| warning::hold_nearly_full(name))
    }
}

/// `wizefs bucket versions`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct VersionsReply {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The bucket.
    pub(crate) bucket: BucketName,
    /// What is kept.
    #[serde(flatten)]
    pub(crate) state: VersionsState,
    /// About the part of `bytes` that no present content needs.
    pub(crate) replaced_bytes: u64,
    /// The share of the disk that versions get without a limit, in bytes.
    pub(crate) automatic_space: u64,
    /// The time of the block `complete_since`.
    pub(crate) complete_since_time: Option<String>,
    /// The bytes that this machine keeps of other buckets of this name, which were deleted.
    #[serde(default)]
    pub(crate) deleted_bytes: u64,
    /// The trees that are left of the thinned history, oldest first. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) snapshots: Vec<super::KeptSnapshot>,
    /// The files that have lost versions before their days were over. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) busy: Vec<WirePath>,
}

/// New settings. What is absent stays as it is.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct VersionsRequest {
    /// `present` erases the replaced contents on this machine, and `off` all. With a backup, `off` gives `present`.
    pub(crate) mode: Option<VersionsMode>,
    /// A replaced content stays this many days.
    pub(crate) days: Option<u32>,
    /// The most bytes that the kept contents may have.
    pub(crate) space: Option<u64>,
    /// Lift that limit. Established contents then have none, and the others share a quarter of the disk.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) automatic_space: bool,
    /// Change the settings of the deleted buckets of this name, and not those of the present one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) deleted: bool,
}

/// `wizefs verify --versions`, for one bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct PacksChecked {
    /// [`super::V`].
    pub(crate) v: u32,
    /// Always `versions`.
    pub(crate) r#type: String,
    /// The bucket.
    pub(crate) bucket: BucketName,
    /// Bytes read.
    pub(crate) bytes: u64,
    /// The bytes that were not read, because only the offsite store has them.
    #[serde(default)]
    pub(crate) only_offsite: u64,
    /// The number of damaged or missing records.
    pub(crate) damaged: u64,
    /// If any are: the number of versions that are not kept, after all were healed that present files can heal.
    pub(crate) not_kept: u64,
    /// What the bucket lacks, also from damage that was found earlier. As in `bucket versions`.
    #[serde(default)]
    pub(crate) problem: Option<String>,
}

impl PacksChecked {
    /// The damage and what became of it, in words.
    pub(crate) fn damage(&self) -> String {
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
pub(crate) struct Reindexed {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The number of records that the index lacked.
    pub(crate) records: u64,
}

/// A bucket that does not keep all its present contents.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct NotKept {
    /// The bucket.
    pub(crate) bucket: BucketName,
    /// The number of files.
    pub(crate) files: u64,
    /// The same as a sentence, with the reason.
    pub(crate) message: String,
}

impl std::fmt::Display for NotKept {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.bucket, self.message)
    }
}
