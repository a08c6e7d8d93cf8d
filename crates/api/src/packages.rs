//! Types for packages of evidence: `export`, and `verify --export`.

use super::{Confirmation, WirePath};
use crate::name::BucketName;
use crate::warning::Warning;
use serde::{Deserialize, Serialize};

/// Begins the key of the record of a bucket's last export. The bucket follows.
pub(crate) const EXPORT_KEY: &[u8] = wizefs_ledger::stake::records::EXPORT;

/// The value of an `export/` record.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct ExportRecord {
    /// The number of the last change.
    pub(crate) change: u64,
    /// The number of the last note.
    pub(crate) note: u64,
    /// Of the tag manifest.
    pub(crate) sha256: String,
    /// The SHA-256 of the manifest's time stamp.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) stamp: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) part: bool,
}

/// Which package to make.
#[derive(Debug, Clone, Default, Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub(crate) struct ExportQuery {
    /// WHEN: the folder as it was then.
    pub(crate) at: Option<String>,
    /// Leave out contents that are damaged, not kept or still being written, instead of failing.
    pub(crate) partial: bool,
    /// Also export the contents of the files in the trash.
    pub(crate) trash: bool,
    /// Send JSON lines instead of an archive. Each line of the type `data` is followed by its bytes.
    pub(crate) lines: bool,
}

/// A package that a browser wants to fetch.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
pub(crate) struct NewExport {
    /// The bucket.
    pub(crate) bucket: BucketName,
    /// A part of it.
    #[serde(flatten)]
    pub(crate) path: WirePath,
    /// WHEN: the folder as it was then.
    #[serde(default)]
    pub(crate) at: Option<String>,
    /// Leave out contents that are damaged, not kept or still being written, instead of failing.
    #[serde(default)]
    pub(crate) partial: bool,
    /// Also export the contents of the files in the trash.
    #[serde(default)]
    pub(crate) trash: bool,
    /// Encrypt the archive with this, which has at most 99 bytes.
    #[serde(default)]
    pub(crate) passphrase: Option<String>,
}

/// Where a package can be fetched once, within a minute.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub(crate) struct ExportAddress {
    /// [`super::V`].
    pub(crate) v: u32,
    /// The path of the address.
    pub(crate) url: String,
    /// A path at which the folder differs from what is recorded, if there is one. The package has what is recorded.
    pub(crate) differs: Option<String>,
    /// The home of the bucket, if that is another machine. The package lacks what is not recorded there yet.
    pub(crate) home: Option<String>,
    /// Whether the folder has a trash whose contents the package leaves out.
    pub(crate) leaves_out_trash: bool,
}

/// A file of a package, before its bytes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct PackageFile {
    /// Its path in the package.
    pub(crate) name: String,
    /// It has at most this many bytes.
    pub(crate) max_size: u64,
    /// When it was modified, if that is not now.
    pub(crate) mtime_ns: Option<i64>,
}

/// A line in the stream of a package.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub(crate) enum PackageLine {
    /// The bytes of all contents.
    Start {
        bytes: u64,
    },
    File(PackageFile),
    /// This many bytes of the last file follow the line.
    Data {
        size: u64,
    },
    Done(Box<super::Warned<Exported>>),
}

/// What a package has.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct PackageFacts {
    pub(crate) bucket: String,
    pub(crate) bucket_id: String,
    /// The plain names are then the owner's word.
    pub(crate) encrypted: bool,
    pub(crate) part: bool,
    /// It is no part, and no change is withheld.
    pub(crate) complete: bool,
    /// The number of the last change.
    pub(crate) change: u64,
    /// When the bucket was created, by the owner's clock. One of the same name before that has a history of its own.
    pub(crate) created: String,
    /// The time of the last change that it shows, by the owner's clock.
    pub(crate) time: String,
    pub(crate) files: u64,
    pub(crate) bytes: u64,
    /// Changes that are erased or withheld.
    pub(crate) withheld: u64,
    pub(crate) withheld_notes: u64,
    /// The paths whose contents are left out.
    pub(crate) missing: Vec<String>,
    /// The files that the shown changes leave, but that it does not list. A withheld change may have removed them.
    pub(crate) unlisted: Vec<String>,
    pub(crate) foreign: u64,
    pub(crate) recovered: u64,
    /// All that limits what the package shows.
    pub(crate) exceptions: Vec<Exception>,
}

/// One kind of limit of a package. FORMAT.md, "Exceptions", has the codes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Exception {
    pub(crate) code: String,
    /// It is 0 if nothing is counted.
    pub(crate) count: u64,
    /// One line for people, with the count.
    pub(crate) text: String,
    pub(crate) items: Vec<String>,
}

/// Something in which a package is not what was signed.
#[derive(Debug, Serialize)]
pub(crate) struct PackageDifference {
    pub(crate) kind: &'static str,
    /// Empty if it is not about one file.
    pub(crate) file: String,
    pub(crate) text: String,
}

/// `wizefs verify --export`, if the package is not valid.
#[derive(Debug, Serialize)]
pub(crate) struct InvalidPackage {
    /// [`super::V`].
    pub(crate) v: u32,
    pub(crate) r#type: &'static str,
    pub(crate) ok: bool,
    pub(crate) differences: Vec<PackageDifference>,
    pub(crate) not_covered: Vec<String>,
    pub(crate) exit: u8,
}

/// A wallet that has signed something in a package.
#[derive(Debug, Serialize)]
pub(crate) struct PackageSigner {
    pub(crate) address: String,
    /// Its name in the chain, if the voters of a trusted stake key have signed that.
    pub(crate) member: Option<String>,
}

/// `wizefs export`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Exported {
    /// [`super::V`].
    pub(crate) v: u32,
    #[serde(flatten)]
    pub(crate) facts: PackageFacts,
    /// The number of changes in the audit trail.
    pub(crate) changes: u64,
    /// The witnesses that confirm its last change.
    pub(crate) confirmed_by: Vec<String>,
    /// The transaction that signs the package.
    pub(crate) txid: String,
    /// The hash of the package, which is that of its tag manifest.
    pub(crate) sha256: String,
    #[serde(with = "crate::warning::messages")]
    pub(crate) warnings: Vec<Warning>,
}

/// The statements in a package that have the same name and the same verdict.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct PackageWitness {
    /// What the tables call it.
    pub(crate) name: String,
    pub(crate) statements: u64,
    /// The last one.
    #[serde(flatten)]
    pub(crate) last: Confirmation,
}

/// `wizefs verify --export`.
#[derive(Debug, Serialize)]
pub(crate) struct PackageVerdict {
    /// [`super::V`].
    pub(crate) v: u32,
    pub(crate) r#type: &'static str,
    /// Whether `exit` is 0.
    pub(crate) ok: bool,
    /// As in [`super::Verified`].
    pub(crate) signer: &'static str,
    pub(crate) keys: Vec<String>,
    pub(crate) log: String,
    #[serde(flatten)]
    pub(crate) facts: PackageFacts,
    /// When it was made, by the owner's clock.
    pub(crate) exported: String,
    /// The earliest time that a trusted witness confirms for its last change.
    pub(crate) confirmed: Option<Confirmation>,
    pub(crate) witnesses: Vec<PackageWitness>,
    /// As `confirmed`, without the witnesses whose keys came from the owner.
    pub(crate) confirmed_independently: Option<Confirmation>,
    /// The time stamp of the package itself.
    pub(crate) stamp: Option<Confirmation>,
    /// What the tables call the voters and the main chain, if the policy lacks a key for some of their dates.
    pub(crate) unchecked_dates: Vec<String>,
    /// The hash of the package, which is that of its tag manifest.
    pub(crate) sha256: String,
    /// Who has signed the changes and notes.
    pub(crate) recorded_by: Vec<PackageSigner>,
    pub(crate) exported_by: PackageSigner,
    /// Whether the checkpoint that was judged has the record of the export. Otherwise only the exporter has signed that.
    pub(crate) export_logged: bool,
    /// The files that a system has added.
    pub(crate) not_covered: Vec<String>,
    /// The first block with its last change, if the signer is trusted because of a stake key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) certified: Option<super::CertifiedBlock>,
    /// Only if the signer is trusted, and so is a main chain that has anchored it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) anchor: Option<super::AnchorVerdict>,
    pub(crate) exit: u8,
}
