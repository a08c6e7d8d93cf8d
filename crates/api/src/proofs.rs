//! Types for proofs: `proof`, `verify --proof`, `witness`.

use crate::WirePath;
use crate::name::BucketName;
use crate::warning::Warning;
use serde::{Deserialize, Serialize};

/// `wizefs proof`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Proof {
    /// [`super::V`].
    pub v: u32,
    /// The proven transaction; null if nothing was ever recorded there, which the state proof then shows.
    pub txid: Option<String>,
    /// Its index in the log.
    pub index: Option<u64>,
    /// Its block.
    pub block: Option<u64>,
    /// Size of the log in the checkpoint.
    pub log_size: u64,
    /// The bucket.
    pub bucket: BucketName,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// The text of the proof file; null if there is no transaction.
    pub proof: Option<String>,
    /// The block after which the state is proven.
    pub state_block: Option<u64>,
    /// The text of the state proof.
    pub state: Option<String>,
    /// The text that opens the commitment to the content of an encrypted file, if it was asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open: Option<String>,
    /// The files that the command wrote.
    #[serde(default)]
    pub files: Vec<String>,
    /// The time of the proven transaction, by the clock of its author.
    pub time: Option<String>,
    /// The time of an older transaction since which the content is unchanged. `first` proves that one.
    pub unchanged_since: Option<String>,
    /// How the path on the disk is known to differ from what wizefs vouches for. No content was read for this.
    #[serde(default)]
    pub on_disk: Option<crate::Difference>,
    /// Only for a proof of the past.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub past: Option<ProvenPast>,
    /// Whether the proof has the statement of a witness.
    #[serde(default)]
    pub confirmed: bool,
    /// The witnesses that were asked in vain, and why.
    #[serde(default)]
    #[serde(with = "crate::warning::messages")]
    #[schema(value_type = Vec<String>)]
    pub warnings: Vec<Warning>,
}

/// What a proof of the past is about.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ProvenPast {
    /// The moment.
    pub moment: crate::Moment,
    /// Whether the file was being written. Then the proof is about the content that it had before.
    pub was_open: bool,
    /// Whether a snapshot has taken this content while its program was writing.
    #[serde(default)]
    pub is_partial: bool,
}

/// `wizefs proof --since`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Consistency {
    /// [`super::V`].
    pub v: u32,
    /// Size of the older log.
    pub old: u64,
    /// The text of the proof file.
    pub proof: String,
}

/// The reply to a saved checkpoint.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Witnessed {
    /// [`super::V`].
    pub v: u32,
    /// Size of the log in it.
    pub size: u64,
}

/// `wizefs verify FILE --proof P`.
#[derive(Debug, Clone, Serialize)]
pub struct Verified {
    /// [`super::V`].
    pub v: u32,
    /// `proof`, `consistency`, `token`, or `state` for a state proof alone.
    pub r#type: &'static str,
    /// Whether it is valid, apart from the signer.
    pub ok: bool,
    /// `trusted`, `unchecked`, or `too-few-witnesses`.
    pub signer: &'static str,
    /// The trusted key, or the ids of the untrusted keys.
    pub keys: Vec<String>,
    /// The log.
    pub log: String,
    /// Size of the log in the checkpoint.
    pub log_size: u64,
    /// The transaction. The following fields are its content.
    pub txid: Option<String>,
    /// Its index in the log.
    pub index: Option<u64>,
    /// When it was signed.
    pub time: Option<String>,
    /// Address of the author.
    pub author: Option<String>,
    /// `put`, `remove` and so on.
    pub op: Option<String>,
    /// The bucket's id.
    pub bucket_id: Option<String>,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// Size of the whole file.
    pub size: Option<u64>,
    /// BLAKE3 of the whole file.
    pub blake3: Option<String>,
    /// SHA-256 of the whole file.
    pub sha256: Option<String>,
    /// First and last compared byte, if not the whole file.
    pub range: Option<(u64, u64)>,
    /// The result of the state proof.
    pub state: Option<Standing>,
    /// The result of a proof of ownership.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<crate::Ownership>,
    /// 0 or 27.
    pub exit: u8,
    /// What agrees with the proof: `content`, `link`, `folder`, `absence` or `checkpoint`.
    pub compared: &'static str,
    /// How the change came about, as in the log. `foreign` came from outside wizefs.
    pub cause: Option<&'static str>,
    /// Of the times that witnesses confirm: the earliest trusted one, or else the earliest.
    pub confirmed: Option<crate::Confirmation>,
    /// All those times, oldest first.
    pub witnesses: Vec<crate::Confirmation>,
    /// Only if the signer is trusted because of a stake key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certified: Option<CertifiedBlock>,
    /// Only if the signer is trusted, and so is a main chain that has anchored it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub anchor: Option<crate::AnchorVerdict>,
}

/// The block that ends the log of a proof, and that more than two thirds of the stake have signed.
#[derive(Debug, Clone, Serialize)]
pub struct CertifiedBlock {
    /// Its height.
    pub block: u64,
    /// The voters have compared it with their clocks.
    pub time: String,
    /// The signers' share of the stake, rounded down.
    pub percent: u8,
    pub entry: EntryPlace,
    /// Of the stake key.
    #[serde(skip)]
    pub fingerprint: String,
}

/// Where the proven entry is, seen from a [`CertifiedBlock`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EntryPlace {
    In,
    Earlier,
    /// No voter has checked it.
    BeforeSwitch,
}

/// The state after a block.
#[derive(Debug, Clone, Serialize)]
pub struct Standing {
    /// The block.
    pub block: u64,
    /// The bucket's name.
    pub bucket: String,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// `current`: this version was there; `absent`: nothing was there.
    pub standing: &'static str,
}
