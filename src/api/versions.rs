//! Types for old versions: `versions`, `diff`, `restore`, `bucket versions`, `bucket hold` and `forget --content`.

use super::{Entries, Entry, Forgotten, LogLine, Mounted, Progress, WirePath};
use crate::error::{Error, Kind};
use crate::name::BucketName;
use crate::warning::{self, Warning};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use utoipa::openapi::{ObjectBuilder, OneOfBuilder, Ref, RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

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
    /// `present` erases the replaced contents, and `off` all.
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

/// A line of the reply to long work: its progress, and last its result.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum Working<T> {
    /// How far it is.
    Progress {
        /// Files and bytes so far. While the history is read, `files` counts transactions.
        progress: Progress,
    },
    /// The result.
    Done(T),
}

impl<T: ToSchema> PartialSchema for Working<T> {
    fn schema() -> RefOr<Schema> {
        let progress =
            ObjectBuilder::new().property("progress", Ref::from_schema_name(Progress::name())).required("progress");
        let about = "A line of the reply to long work: its progress, and last its result.";
        OneOfBuilder::new().item(progress).item(Ref::from_schema_name(T::name())).description(Some(about)).into()
    }
}

/// A derived schema would have one name for all results, and would not list their types.
impl<T: ToSchema> ToSchema for Working<T> {
    fn name() -> Cow<'static, str> {
        format!("Working{}", T::name()).into()
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.extend([(Progress::name().into(), Progress::schema()), (T::name().into(), T::schema())]);
        T::schemas(schemas);
    }
}

/// Begins the key of the value that is a hold. The bucket's id follows, in hex. No text begins with this byte.
pub(crate) const HOLD_KEY: &[u8] = wizefs_ledger::stake::records::HOLD;

/// A legal hold: no recorded content of the bucket may be dropped or erased.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Hold {
    /// Why.
    pub(crate) reason: String,
    /// The transaction that began it.
    pub(crate) txid: String,
    /// Its block.
    pub(crate) block: Option<u64>,
    /// Its time.
    pub(crate) time: String,
}

impl Hold {
    /// The error for whatever would erase something of this bucket.
    pub(crate) fn refusal(&self, bucket: &str) -> Error {
        let text = format!("nothing of {bucket} may be erased, because it is under a hold: {}", self.reason);
        Error::new(Kind::Refused, text).hint(format!("when the hold is over: wizefs bucket hold {bucket} --end"))
    }
}

/// Begins a hold.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct HoldRequest {
    /// Why. Every machine of the chain can read it, and it cannot be erased.
    pub(crate) reason: String,
}

/// `wizefs bucket hold`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct HoldReply {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The bucket.
    pub(crate) bucket: BucketName,
    /// Its hold, if there is one.
    pub(crate) hold: Option<Hold>,
    /// The messages of `warning_list`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) warning: Option<String>,
}

impl HoldReply {
    pub(crate) fn warned(bucket: BucketName, hold: Option<Hold>, warnings: Vec<Warning>) -> super::Warned<HoldReply> {
        super::Warned::plain(HoldReply { v: super::V, bucket, hold, warning: warning::field(&warnings) })
            .listing(warnings)
    }
}

impl super::Warned<HoldReply> {
    /// As [`super::Warned::and`], for a reply that has the field `warning` itself.
    pub(crate) fn and_also(self, more: Option<Warning>) -> Self {
        HoldReply::warned(self.reply.bucket, self.reply.hold, self.warning_list.into_iter().chain(more).collect())
    }
}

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

/// A place in a history at which the clock went back.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ClockJump {
    /// What it showed before.
    pub(crate) from: String,
    /// What it showed afterwards.
    pub(crate) to: String,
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
    /// The time that voters have signed for its block, if the author's time differs by more than an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) block_time: Option<String>,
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

/// `wizefs mount`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct MountReply {
    /// The mount.
    #[serde(flatten)]
    pub(crate) mounted: Mounted,
    /// The moment, for a mount of the past.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) moment: Option<Moment>,
    /// Of an adopted folder that is mounted elsewhere: its own path, in which changes are not recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) own_path: Option<String>,
}

/// `wizefs forget TXID`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ForgetReply {
    /// The transaction.
    #[serde(flatten)]
    pub(crate) forgotten: Forgotten,
    /// `ORIGIN/PATH` of another version with the same content, because of which that content stays.
    #[serde(default)]
    pub(crate) content_stays: Option<String>,
    /// What the transaction says. Only a dry run has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) transaction: Option<LogLine>,
}

/// `wizefs forget --content`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ContentsErased {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The bucket.
    pub(crate) bucket: BucketName,
    /// The number of replaced versions whose content is erased.
    pub(crate) erased: u64,
    /// The number of those whose content stays, because another version has it too.
    pub(crate) staying: u64,
    /// `ORIGIN/PATH` of one such other version.
    pub(crate) content_stays: Option<String>,
    /// The bytes that the packs have lost.
    pub(crate) freed: u64,
    /// Whether nothing was erased, because of `dry_run`.
    pub(crate) dry_run: bool,
    /// The files whose versions are erased, and then those whose versions stay.
    #[serde(default)]
    pub(crate) files: Vec<ErasedFile>,
    /// The number of present files at the path. Their contents stay.
    #[serde(default)]
    pub(crate) present: u64,
}

/// Some replaced versions of one path.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct ErasedFile {
    /// The path that they had.
    #[serde(flatten)]
    pub(crate) path: WirePath,
    /// Their number.
    pub(crate) versions: u64,
    /// The sum of their sizes.
    pub(crate) bytes: u64,
    /// Why they stay. Null if they are erased.
    pub(crate) stays: Option<WhyKept>,
    /// `ORIGIN/PATH` of the file because of which they stay.
    pub(crate) because: Option<String>,
}

/// Why an erasure leaves a content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum WhyKept {
    /// It belongs to a document that was moved elsewhere.
    OtherFile,
    /// It belongs to a deleted folder, into whose place the present one was moved.
    EarlierFolder,
    /// Another file or version has the same bytes.
    SameContent,
    /// It is the last good content of a foreign file.
    Repair,
    /// It is a present file in the trash, or the backup of an editor.
    Present,
    /// With `since`: the content that it has replaced is not kept.
    NoPredecessor,
    /// With `by`: no restore has replaced it.
    NotUndone,
}

/// `wizefs verify --versions`, for one bucket.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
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
