//! Types for packages of evidence: `export`, and `verify --export`.

use crate::name::BucketName;
use crate::warning::Warning;
use crate::{Confirmation, WirePath};
use serde::{Deserialize, Serialize};

/// Begins the key of the record of a bucket's last export. The bucket follows.
pub const EXPORT_KEY: &[u8] = wizefs_ledger::stake::records::EXPORT;

/// The value of an `export/` record.
#[derive(Debug, Serialize, Deserialize)]
pub struct ExportRecord {
    /// The number of the last change.
    pub change: u64,
    /// The number of the last note.
    pub note: u64,
    /// Of the tag manifest.
    pub sha256: String,
    /// The SHA-256 of the manifest's time stamp.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stamp: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub part: bool,
}

/// Which package to make.
#[derive(Debug, Clone, Default, Deserialize, utoipa::IntoParams)]
#[serde(default)]
pub struct ExportQuery {
    /// WHEN: the folder as it was then.
    pub at: Option<String>,
    /// Leave out contents that are damaged, not kept or still being written, instead of failing.
    pub partial: bool,
    /// Also export the contents of the files in the trash.
    pub trash: bool,
    /// Send JSON lines instead of an archive. Each line of the type `data` is followed by its bytes.
    pub lines: bool,
}

/// A package that a browser wants to fetch.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
pub struct NewExport {
    /// The bucket.
    pub bucket: BucketName,
    /// A part of it.
    #[serde(flatten)]
    pub path: WirePath,
    /// WHEN: the folder as it was then.
    #[serde(default)]
    pub at: Option<String>,
    /// Leave out contents that are damaged, not kept or still being written, instead of failing.
    #[serde(default)]
    pub partial: bool,
    /// Also export the contents of the files in the trash.
    #[serde(default)]
    pub trash: bool,
    /// Encrypt the archive with this, which has at most 99 bytes.
    #[serde(default)]
    pub passphrase: Option<String>,
}

/// Where a package can be fetched once, within a minute.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct ExportAddress {
    /// [`super::V`].
    pub v: u32,
    /// The path of the address.
    pub url: String,
    /// A path at which the folder differs from what is recorded, if there is one. The package has what is recorded.
    pub differs: Option<String>,
    /// The home of the bucket, if that is another machine. The package lacks what is not recorded there yet.
    pub home: Option<String>,
    /// Whether the folder has a trash whose contents the package leaves out.
    pub leaves_out_trash: bool,
}

/// A file of a package, before its bytes.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PackageFile {
    /// Its path in the package.
    pub name: String,
    /// It has at most this many bytes.
    pub max_size: u64,
    /// When it was modified, if that is not now.
    pub mtime_ns: Option<i64>,
}

/// A line in the stream of a package.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum PackageLine {
    /// The bytes of all contents.
    Start {
        bytes: u64,
    },
    File(PackageFile),
    /// This many bytes of the last file follow the line.
    Data {
        size: u64,
    },
    Done(Box<crate::Warned<Exported>>),
}

/// What a package has.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct PackageFacts {
    pub bucket: String,
    pub bucket_id: String,
    /// The plain names are then the owner's word.
    pub encrypted: bool,
    pub part: bool,
    /// It is no part, and no change is withheld.
    pub complete: bool,
    /// The number of the last change.
    pub change: u64,
    /// When the bucket was created, by the owner's clock. One of the same name before that has a history of its own.
    pub created: String,
    /// The time of the last change that it shows, by the owner's clock.
    pub time: String,
    pub files: u64,
    pub bytes: u64,
    /// Changes that are erased or withheld.
    pub withheld: u64,
    pub withheld_notes: u64,
    /// The paths whose contents are left out.
    pub missing: Vec<String>,
    /// The files that the shown changes leave, but that it does not list. A withheld change may have removed them.
    pub unlisted: Vec<String>,
    pub foreign: u64,
    pub recovered: u64,
    /// All that limits what the package shows.
    pub exceptions: Vec<Exception>,
}

/// One kind of limit of a package. FORMAT.md, "Exceptions", has the codes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exception {
    pub code: String,
    /// It is 0 if nothing is counted.
    pub count: u64,
    /// One line for people, with the count.
    pub text: String,
    pub items: Vec<String>,
}

/// Something in which a package is not what was signed.
#[derive(Debug, Serialize)]
pub struct PackageDifference {
    pub kind: &'static str,
    /// Empty if it is not about one file.
    pub file: String,
    pub text: String,
}

/// `wizefs verify --export`, if the package is not valid.
#[derive(Debug, Serialize)]
pub struct InvalidPackage {
    /// [`super::V`].
    pub v: u32,
    pub r#type: &'static str,
    pub ok: bool,
    pub differences: Vec<PackageDifference>,
    pub not_covered: Vec<String>,
    pub exit: u8,
}

/// A wallet that has signed something in a package.
#[derive(Debug, Serialize)]
pub struct PackageSigner {
    pub address: String,
    /// Its name in the chain, if the voters of a trusted stake key have signed that.
    pub member: Option<String>,
}

/// `wizefs export`.
#[derive(Debug, Serialize, Deserialize)]
pub struct Exported {
    /// [`super::V`].
    pub v: u32,
    #[serde(flatten)]
    pub facts: PackageFacts,
    /// The number of changes in the audit trail.
    pub changes: u64,
    /// The witnesses that confirm its last change.
    pub confirmed_by: Vec<String>,
    /// The transaction that signs the package.
    pub txid: String,
    /// The hash of the package, which is that of its tag manifest.
    pub sha256: String,
    #[serde(with = "crate::warning::messages")]
    pub warnings: Vec<Warning>,
}

/// The statements in a package that have the same name and the same verdict.
#[derive(Debug, Clone, Serialize)]
pub struct PackageWitness {
    /// What the tables call it.
    pub name: String,
    pub statements: u64,
    /// The last one.
    #[serde(flatten)]
    pub last: Confirmation,
}

/// `wizefs verify --export`.
#[derive(Debug, Serialize)]
pub struct PackageVerdict {
    /// [`super::V`].
    pub v: u32,
    pub r#type: &'static str,
    /// Whether `exit` is 0.
    pub ok: bool,
    /// As in [`super::Verified`].
    pub signer: &'static str,
    pub keys: Vec<String>,
    pub log: String,
    #[serde(flatten)]
    pub facts: PackageFacts,
    /// When it was made, by the owner's clock.
    pub exported: String,
    /// The earliest time that a trusted witness confirms for its last change.
    pub confirmed: Option<Confirmation>,
    pub witnesses: Vec<PackageWitness>,
    /// As `confirmed`, without the witnesses whose keys came from the owner.
    pub confirmed_independently: Option<Confirmation>,
    /// The time stamp of the package itself.
    pub stamp: Option<Confirmation>,
    /// What the tables call the voters and the main chain, if the policy lacks a key for some of their dates.
    pub unchecked_dates: Vec<String>,
    /// The hash of the package, which is that of its tag manifest.
    pub sha256: String,
    /// Who has signed the changes and notes.
    pub recorded_by: Vec<PackageSigner>,
    pub exported_by: PackageSigner,
    /// Whether the checkpoint that was judged has the record of the export. Otherwise only the exporter has signed that.
    pub export_logged: bool,
    /// The files that a system has added.
    pub not_covered: Vec<String>,
    /// The first block with its last change, if the signer is trusted because of a stake key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certified: Option<crate::CertifiedBlock>,
    /// Only if the signer is trusted, and so is a main chain that has anchored it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub anchor: Option<crate::AnchorVerdict>,
    pub exit: u8,
}
