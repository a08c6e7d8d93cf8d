//! Types for `forget`.

use crate::WirePath;
use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// `wizefs forget --content`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ContentsErased {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The number of replaced versions whose content is erased.
    pub erased: u64,
    /// The number of those whose content stays, because another version has it too.
    pub staying: u64,
    /// `ORIGIN/PATH` of one such other version.
    pub content_stays: Option<String>,
    /// The bytes that the packs have lost.
    pub freed: u64,
    /// Whether nothing was erased, because of `dry_run`.
    pub dry_run: bool,
    /// The files whose versions are erased, and then those whose versions stay.
    #[serde(default)]
    pub files: Vec<ErasedFile>,
    /// The number of present files at the path. Their contents stay.
    #[serde(default)]
    pub present: u64,
}

/// Some replaced versions of one path.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ErasedFile {
    /// The path that they had.
    #[serde(flatten)]
    pub path: WirePath,
    /// Their number.
    pub versions: u64,
    /// The sum of their sizes.
    pub bytes: u64,
    /// Why they stay. Null if they are erased.
    pub stays: Option<WhyKept>,
    /// `ORIGIN/PATH` of the file because of which they stay.
    pub because: Option<String>,
}

/// Why an erasure leaves a content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WhyKept {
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
