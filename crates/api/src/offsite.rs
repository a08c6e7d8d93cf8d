//! Types for `offsite`.

use crate::ErrorFields;
use crate::name::BucketName;
use crate::warning::Warning;
use serde::{Deserialize, Serialize};

/// The warning after an erasure that has not reached the store.
pub const STILL_THERE: &str = "the offsite store still has what is erased here";

/// Whether a line of what a store lacks is about this bucket.
pub fn is_about(line: &str, bucket: &BucketName) -> bool {
    line.split([':', '/']).next() == Some(bucket.as_str())
}

/// `wizefs offsite`. With several stores, the fields describe the most current one.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OffsiteStatus {
    /// [`super::V`].
    pub v: u32,
    /// The address of the store, or its folder. Null if this root has none.
    pub store: Option<String>,
    /// The store has everything up to this block, except what `lacks` names. Null until the first upload is complete.
    pub block: Option<u64>,
    /// When that was sent.
    pub time: Option<String>,
    /// The bytes of its packs and its ledger.
    pub bytes: u64,
    /// About the bytes by which they exceed what this machine keeps.
    pub only_there: u64,
    /// One sentence for each bucket or file whose content the store does not have.
    pub lacks: Vec<String>,
    /// For how many seconds a final change has waited to be sent; 0 if none waits.
    pub lag: u64,
    /// When the store was last checked.
    pub checked: Option<String>,
    /// When a check has last rebuilt the ledger from the store, and left nothing to repair.
    #[serde(default)]
    pub tested: Option<String>,
    /// Each pack that the store had at this time has been read since.
    #[serde(default)]
    pub all_read: Option<String>,
    /// What only the store has, and will delete. It does not count for `bytes`.
    #[serde(default)]
    pub waiting: Vec<OffsiteWaiting>,
    /// Whether this root is a trial rescue, which only reads the store.
    #[serde(default)]
    pub trial: bool,
    /// Why the last upload has failed, or what the last check has found.
    pub problem: Option<ErrorFields>,
    /// Whether a node runs, which sends the changes by itself.
    pub sending: bool,
    /// Whether each store is a folder on a disk of the root or of an adopted folder, in memory, or inside a container.
    pub same_disk: bool,
    /// The last snapshot of each bucket that the store has. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub snapshots: Vec<crate::Snapshot>,
    /// All stores of this root.
    #[serde(default)]
    pub stores: Vec<OffsiteStore>,
}

/// One store. The fields that [`OffsiteStatus`] has too mean the same.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OffsiteStore {
    pub name: String,
    pub store: String,
    /// Whether it has answered when it was last tried.
    pub connected: bool,
    /// For how many seconds it may be away. Null if its absence is a problem at once.
    pub away: Option<u64>,
    /// For how many days it keeps a replaced content. Null is for ever.
    pub keep: Option<u32>,
    pub block: Option<u64>,
    pub time: Option<String>,
    pub bytes: u64,
    pub lacks: Vec<String>,
    pub tested: Option<String>,
    pub waiting: Vec<OffsiteWaiting>,
    pub problem: Option<ErrorFields>,
    pub same_disk: bool,
    /// The bytes of the versions that it lacks, and another store has.
    #[serde(default)]
    pub elsewhere: u64,
}

/// The objects of one bucket that wait for their deletion.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OffsiteWaiting {
    /// Null for objects that no step names.
    pub bucket: Option<BucketName>,
    pub bytes: u64,
    /// When the first of them is deleted.
    pub until: String,
}

/// `wizefs offsite prune`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OffsitePruned {
    /// [`super::V`].
    pub v: u32,
    pub dry_run: bool,
    pub deleted: Vec<OffsiteWaiting>,
    /// The bytes that stay in objects which no step names.
    pub unknown: u64,
    /// The stores that are away, and were not pruned.
    #[serde(default)]
    pub absent: Vec<String>,
    /// Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Warning>,
}

/// `wizefs offsite add`. For the present store, at any address, it changes the settings.
#[derive(Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddOffsite {
    /// `https://HOST/BUCKET/PREFIX`, or the full path of a folder.
    pub store: String,
    /// For S3, the text of a key file.
    pub key: Option<String>,
    /// The default is `us-east-1`.
    pub region: Option<String>,
    /// The seconds between two uploads; the default is 60.
    pub every: Option<u32>,
    /// Allow plain HTTP to another machine.
    #[serde(default)]
    pub insecure: bool,
    /// Private certificates of the server or of its CA, each as the Base64 of its DER.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<Vec<String>>,
    /// Continue a store that another machine has written to, or a copy that lacks versions.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub take_over: bool,
    /// With `take_over`: also if this root is an old copy, and the store has its newer history.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub force: bool,
    /// The text of the recovery file of a store that this root has used before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovery: Option<String>,
    /// Which store this is. A new name adds a further one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The seconds for which it may be away without a problem.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub away: Option<u64>,
    /// The days for which it keeps a replaced content, but at least those of its bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep: Option<u32>,
    /// Let it keep them for ever again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_all: bool,
}

/// The answer to [`AddOffsite`].
#[derive(Serialize, Deserialize, utoipa::ToSchema)]
pub struct OffsiteAdded {
    /// [`super::V`].
    pub v: u32,
    pub store: String,
    #[serde(default)]
    pub name: String,
    /// As in [`OffsiteStore`].
    #[serde(default)]
    pub keep: Option<u32>,
    /// Whether the root did not have this store before.
    pub new: bool,
    /// The number of buckets.
    pub buckets: u64,
    /// The bytes of their files.
    pub bytes: u64,
    /// The buckets that kept no contents, and now keep the present ones.
    pub present: Vec<BucketName>,
    /// Whether the store refuses a second write of a name. Otherwise two writers may not notice each other.
    pub conditional: bool,
    /// As in [`OffsiteStatus`].
    pub same_disk: bool,
    /// Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Warning>,
    /// The text of the recovery file. It opens all files and keys.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub recovery: String,
}

/// The recovery file of all stores.
#[derive(Serialize, Deserialize, utoipa::ToSchema)]
pub struct OffsiteRecovery {
    /// [`super::V`].
    pub v: u32,
    /// Its text. It opens all files and keys.
    pub recovery: String,
}

/// `wizefs offsite check`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OffsiteChecked {
    /// [`super::V`].
    pub v: u32,
    /// The stores that were checked. With several, each line below begins with the name of one.
    #[serde(default)]
    pub stores: Vec<String>,
    /// The number of objects that the store should have.
    pub objects: u64,
    /// The number of further packs that were merged and wait for their deletion. They are not checked.
    #[serde(default)]
    pub merged: u64,
    /// The bytes that were read.
    pub bytes: u64,
    /// One sentence for each object that was missing or changed.
    pub damaged: Vec<String>,
    /// The packs among them with records that only the store had. Those versions are gone.
    pub lost: Vec<String>,
    /// The packs that were lost before, and are back.
    pub returned: Vec<String>,
    /// The new objects that no step names. They are deleted after 30 days.
    pub unknown: Vec<String>,
    /// Why the others are not sent again.
    pub problem: Option<ErrorFields>,
}

/// `wizefs offsite remove`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OffsiteRemoved {
    /// [`super::V`].
    pub v: u32,
    /// The bytes that were fetched first.
    pub fetched: u64,
    /// The bytes that only the store has now.
    pub left: u64,
    /// The buckets that have more versions than their space, and so drop the oldest that are not protected.
    pub overfull: Vec<BucketName>,
}

/// `wizefs offsite rescue`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Rescued {
    /// [`super::V`].
    pub v: u32,
    pub store: String,
    /// The last block, and its time.
    pub block: u64,
    pub time: String,
    pub buckets: u64,
    /// The number of files that the ledger has in them, without the excluded ones.
    pub files: u64,
    #[serde(default)]
    pub excluded: u64,
    /// The paths that have not come back, each with the reason.
    pub lacks: Vec<String>,
    /// Whether damage in the store is among these reasons.
    pub damaged: bool,
    /// The buckets whose files are now in the root, and were elsewhere or in an archive.
    pub moved: Vec<BucketName>,
    /// The number of packs that no step names.
    pub unnamed: u64,
    /// Why later steps could not be used.
    pub gap: Option<String>,
    /// Why this machine does not write to the store.
    pub problem: Option<ErrorFields>,
    /// Whether the chain has other machines.
    pub others: bool,
    /// Whether this was a trial.
    pub trial: bool,
    /// The number of paths at which surviving folders have changes that the store lacked.
    pub newer: u64,
    /// Whether the last upload lacked something. `warnings` says what.
    pub incomplete: bool,
    /// Whether everything is back as it was backed up, so that `lacks`, `gap`, `newer` and `incomplete` say nothing.
    #[serde(default)]
    pub whole: bool,
    /// Which later changes were undone to reach a snapshot, and which rights differ. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Warning>,
}

/// A rescue or a rehearsal that the page asks for.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRescue {
    /// The text of the recovery file.
    pub recovery: String,
    /// Where the store is now, if the recovery file names another place.
    pub from: Option<String>,
    /// The id of the key for S3.
    pub key_id: Option<String>,
    pub key_secret: Option<String>,
    /// For a rehearsal: the folder in which it is made and removed again. The default is the root folder.
    pub place: Option<String>,
}

/// A rescue has begun, and this node ends.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RescueBegun {
    /// [`super::V`].
    pub v: u32,
    /// Until the next node starts, a GET of this path gives the progress, the result or the error, and a POST tries again.
    pub url: String,
}
