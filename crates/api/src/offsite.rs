//! Types for `offsite`.

use super::ErrorFields;
use crate::name::BucketName;
use crate::warning::Warning;
use serde::{Deserialize, Serialize};

/// The warning after an erasure that has not reached the store.
pub(crate) const STILL_THERE: &str = "the offsite store still has what is erased here";

/// Whether a line of what a store lacks is about this bucket.
pub(crate) fn is_about(line: &str, bucket: &BucketName) -> bool {
    line.split([':', '/']).next() == Some(bucket.as_str())
}

/// `wizefs offsite`. With several stores, the fields describe the most current one.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct OffsiteStatus {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The address of the store, or its folder. Null if this root has none.
    pub(crate) store: Option<String>,
    /// The store has everything up to this block, except what `lacks` names. Null until the first upload is complete.
    pub(crate) block: Option<u64>,
    /// When that was sent.
    pub(crate) time: Option<String>,
    /// The bytes of its packs and its ledger.
    pub(crate) bytes: u64,
    /// About the bytes by which they exceed what this machine keeps.
    pub(crate) only_there: u64,
    /// One sentence for each bucket or file whose content the store does not have.
    pub(crate) lacks: Vec<String>,
    /// For how many seconds a final change has waited to be sent; 0 if none waits.
    pub(crate) lag: u64,
    /// When the store was last checked.
    pub(crate) checked: Option<String>,
    /// When a check has last rebuilt the ledger from the store, and left nothing to repair.
    #[serde(default)]
    pub(crate) tested: Option<String>,
    /// Each pack that the store had at this time has been read since.
    #[serde(default)]
    pub(crate) all_read: Option<String>,
    /// What only the store has, and will delete. It does not count for `bytes`.
    #[serde(default)]
    pub(crate) waiting: Vec<OffsiteWaiting>,
    /// Whether this root is a trial rescue, which only reads the store.
    #[serde(default)]
    pub(crate) trial: bool,
    /// Why the last upload has failed, or what the last check has found.
    pub(crate) problem: Option<ErrorFields>,
    /// Whether a node runs, which sends the changes by itself.
    pub(crate) sending: bool,
    /// Whether each store is a folder on a disk of the root or of an adopted folder, in memory, or inside a container.
    pub(crate) same_disk: bool,
    /// The last snapshot of each bucket that the store has. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) snapshots: Vec<super::Snapshot>,
    /// All stores of this root.
    #[serde(default)]
    pub(crate) stores: Vec<OffsiteStore>,
}

/// One store. The fields that [`OffsiteStatus`] has too mean the same.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct OffsiteStore {
    pub(crate) name: String,
    pub(crate) store: String,
    /// Whether it has answered when it was last tried.
    pub(crate) connected: bool,
    /// For how many seconds it may be away. Null if its absence is a problem at once.
    pub(crate) away: Option<u64>,
    /// For how many days it keeps a replaced content. Null is for ever.
    pub(crate) keep: Option<u32>,
    pub(crate) block: Option<u64>,
    pub(crate) time: Option<String>,
    pub(crate) bytes: u64,
    pub(crate) lacks: Vec<String>,
    pub(crate) tested: Option<String>,
    pub(crate) waiting: Vec<OffsiteWaiting>,
    pub(crate) problem: Option<ErrorFields>,
    pub(crate) same_disk: bool,
    /// The bytes of the versions that it lacks, and another store has.
    #[serde(default)]
    pub(crate) elsewhere: u64,
}

/// The objects of one bucket that wait for their deletion.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct OffsiteWaiting {
    /// Null for objects that no step names.
    pub(crate) bucket: Option<BucketName>,
    pub(crate) bytes: u64,
    /// When the first of them is deleted.
    pub(crate) until: String,
}

/// `wizefs offsite prune`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct OffsitePruned {
    /// [`super::V`].
    pub(crate) v: u32,
    pub(crate) dry_run: bool,
    pub(crate) deleted: Vec<OffsiteWaiting>,
    /// The bytes that stay in objects which no step names.
    pub(crate) unknown: u64,
    /// The stores that are away, and were not pruned.
    #[serde(default)]
    pub(crate) absent: Vec<String>,
    /// Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub(crate) warnings: Vec<Warning>,
}

/// `wizefs offsite add`. For the present store, at any address, it changes the settings.
#[derive(Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AddOffsite {
    /// `https://HOST/BUCKET/PREFIX`, or the full path of a folder.
    pub(crate) store: String,
    /// For S3, the text of a key file.
    pub(crate) key: Option<String>,
    /// The default is `us-east-1`.
    pub(crate) region: Option<String>,
    /// The seconds between two uploads; the default is 60.
    pub(crate) every: Option<u32>,
    /// Allow plain HTTP to another machine.
    #[serde(default)]
    pub(crate) insecure: bool,
    /// Private certificates of the server or of its CA, each as the Base64 of its DER.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) ca: Option<Vec<String>>,
    /// Continue a store that another machine has written to, or a copy that lacks versions.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) take_over: bool,
    /// With `take_over`: also if this root is an old copy, and the store has its newer history.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) force: bool,
    /// The text of the recovery file of a store that this root has used before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) recovery: Option<String>,
    /// Which store this is. A new name adds a further one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) name: Option<String>,
    /// The seconds for which it may be away without a problem.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) away: Option<u64>,
    /// The days for which it keeps a replaced content, but at least those of its bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) keep: Option<u32>,
    /// Let it keep them for ever again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) keep_all: bool,
}

/// The answer to [`AddOffsite`].
#[derive(Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct OffsiteAdded {
    /// [`super::V`].
    pub(crate) v: u32,
    pub(crate) store: String,
    #[serde(default)]
    pub(crate) name: String,
    /// As in [`OffsiteStore`].
    #[serde(default)]
    pub(crate) keep: Option<u32>,
    /// Whether the root did not have this store before.
    pub(crate) new: bool,
    /// The number of buckets.
    pub(crate) buckets: u64,
    /// The bytes of their files.
    pub(crate) bytes: u64,
    /// The buckets that kept no contents, and now keep the present ones.
    pub(crate) present: Vec<BucketName>,
    /// Whether the store refuses a second write of a name. Otherwise two writers may not notice each other.
    pub(crate) conditional: bool,
    /// As in [`OffsiteStatus`].
    pub(crate) same_disk: bool,
    /// Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub(crate) warnings: Vec<Warning>,
    /// The text of the recovery file. It opens all files and keys.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) recovery: String,
}

/// The recovery file of all stores.
#[derive(Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct OffsiteRecovery {
    /// [`super::V`].
    pub(crate) v: u32,
    /// Its text. It opens all files and keys.
    pub(crate) recovery: String,
}

/// `wizefs offsite check`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct OffsiteChecked {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The stores that were checked. With several, each line below begins with the name of one.
    #[serde(default)]
    pub(crate) stores: Vec<String>,
    /// The number of objects that the store should have.
    pub(crate) objects: u64,
    /// The number of further packs that were merged and wait for their deletion. They are not checked.
    #[serde(default)]
    pub(crate) merged: u64,
    /// The bytes that were read.
    pub(crate) bytes: u64,
    /// One sentence for each object that was missing or changed.
    pub(crate) damaged: Vec<String>,
    /// The packs among them with records that only the store had. Those versions are gone.
    pub(crate) lost: Vec<String>,
    /// The packs that were lost before, and are back.
    pub(crate) returned: Vec<String>,
    /// The new objects that no step names. They are deleted after 30 days.
    pub(crate) unknown: Vec<String>,
    /// Why the others are not sent again.
    pub(crate) problem: Option<ErrorFields>,
}

/// `wizefs offsite remove`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct OffsiteRemoved {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The bytes that were fetched first.
    pub(crate) fetched: u64,
    /// The bytes that only the store has now.
    pub(crate) left: u64,
    /// The buckets that have more versions than their space, and so drop the oldest that are not protected.
    pub(crate) overfull: Vec<BucketName>,
}

/// `wizefs offsite rescue`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct Rescued {
    /// [`super::V`].
    pub(crate) v: u32,
    pub(crate) store: String,
    /// The last block, and its time.
    pub(crate) block: u64,
    pub(crate) time: String,
    pub(crate) buckets: u64,
    /// The number of files that the ledger has in them, without the excluded ones.
    pub(crate) files: u64,
    #[serde(default)]
    pub(crate) excluded: u64,
    /// The paths that have not come back, each with the reason.
    pub(crate) lacks: Vec<String>,
    /// Whether damage in the store is among these reasons.
    pub(crate) damaged: bool,
    /// The buckets whose files are now in the root, and were elsewhere or in an archive.
    pub(crate) moved: Vec<BucketName>,
    /// The number of packs that no step names.
    pub(crate) unnamed: u64,
    /// Why later steps could not be used.
    pub(crate) gap: Option<String>,
    /// Why this machine does not write to the store.
    pub(crate) problem: Option<ErrorFields>,
    /// Whether the chain has other machines.
    pub(crate) others: bool,
    /// Whether this was a trial.
    pub(crate) trial: bool,
    /// The number of paths at which surviving folders have changes that the store lacked.
    pub(crate) newer: u64,
    /// Whether the last upload lacked something. `warnings` says what.
    pub(crate) incomplete: bool,
    /// Whether everything is back as it was backed up, so that `lacks`, `gap`, `newer` and `incomplete` say nothing.
    #[serde(default)]
    pub(crate) whole: bool,
    /// Which later changes were undone to reach a snapshot, and which rights differ. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub(crate) warnings: Vec<Warning>,
}

/// A rescue or a rehearsal that the page asks for.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewRescue {
    /// The text of the recovery file.
    pub(crate) recovery: String,
    /// Where the store is now, if the recovery file names another place.
    pub(crate) from: Option<String>,
    /// The id of the key for S3.
    pub(crate) key_id: Option<String>,
    pub(crate) key_secret: Option<String>,
    /// For a rehearsal: the folder in which it is made and removed again. The default is the root folder.
    pub(crate) place: Option<String>,
}

/// A rescue has begun, and this node ends.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub(crate) struct RescueBegun {
    /// [`super::V`].
    pub(crate) v: u32,
    /// Until the next node starts, a GET of this path gives the progress, the result or the error, and a POST tries again.
    pub(crate) url: String,
}
