//! Types for `wizefs create`: the request, its progress and the result.

use crate::name::{BucketKind, BucketName};
use crate::{BucketRole, ErrorBody, Passphrase, SiteNote, VersionsMode, WirePath};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// `wizefs create`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Create {
    /// The bucket's name.
    pub origin: BucketName,
    /// Its kind; by default, the name decides.
    #[serde(default)]
    pub kind: Option<BucketKind>,
    /// The directory or archive to adopt.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub from: Option<PathBuf>,
    /// Absolute path of a file with the passphrase of encrypted members. The path is remembered.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    pub passfile: Option<PathBuf>,
    /// Number of machines that must have the files, with this one. The default is 3, or fewer if the chain has fewer.
    #[serde(default)]
    pub copies: Option<u8>,
    /// Encrypt the files with this passphrase, in Base64: UTF-8 text in Unicode form NFC. It is not remembered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub passphrase: Option<Passphrase>,
    /// Absolute path of a new file for the key of an encrypted bucket, which opens it without the passphrase. If `from` has the
    /// stored files of an encrypted bucket, it may be the existing recovery file of that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub recovery: Option<PathBuf>,
    /// The site that the bucket is for. Only the node itself says this.
    #[serde(skip)]
    pub site: Option<SiteNote>,
    /// What the node keeps in the bucket. Only the node itself says this.
    #[serde(skip)]
    pub role: Option<BucketRole>,
    /// Patterns with the rules of gitignore. Such paths are not imported.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// Which contents to keep, instead of the default. A request has this in its query.
    #[serde(skip)]
    pub versions: Option<VersionsMode>,
}

impl Create {
    /// An empty bucket of the kind that its name says.
    pub fn new(origin: BucketName) -> Create {
        Create {
            origin,
            kind: None,
            from: None,
            passfile: None,
            copies: None,
            passphrase: None,
            recovery: None,
            site: None,
            role: None,
            exclude: Vec::new(),
            versions: None,
        }
    }
}

/// A line of the reply to [`Create`]: progress while files are adopted, then the bucket or the failure.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(untagged)]
pub enum CreateLine {
    /// The progress so far.
    Progress {
        /// The progress.
        progress: Progress,
    },
    /// The bucket.
    Created(Created),
    /// The failure.
    Failed(ErrorBody),
}

/// The progress of an import.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Progress {
    /// Number of recorded files.
    pub files: u64,
    /// Their total size.
    pub bytes: u64,
}

/// An import that has not recorded every file yet.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Importing {
    /// How far it is; null if it does not run. `wizefs create` with the same folder continues it.
    pub progress: Option<Progress>,
    /// Why it has stopped, if it has failed.
    pub failure: Option<String>,
    /// The folder or archive.
    #[schema(value_type = String)]
    pub from: PathBuf,
}

/// The reply to [`Create`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Created {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// Its kind.
    pub kind: BucketKind,
    /// The transaction that created it.
    pub txid: String,
    /// Its block.
    pub block: Option<u64>,
    /// Where the files are.
    #[schema(value_type = String)]
    pub backing: PathBuf,
    /// Files that were recorded from the adopted directory or archive.
    pub imported: Option<Progress>,
    /// What is not recorded or not copied completely. If there is any, the source must be kept.
    pub unread: Vec<Unread>,
}

/// A member that cannot be read.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Unread {
    /// Its path.
    #[serde(flatten)]
    pub path: WirePath,
    /// The reason.
    pub problem: String,
}
