//! Types for `bucket exclude`. FORMAT.md section 13 describes the record.

use crate::name::BucketName;
use serde::{Deserialize, Serialize};

/// A change of the patterns of a bucket. They have the rules of gitignore.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ExclusionsRequest {
    /// These are appended, so they override the others.
    pub add: Vec<String>,
    pub remove: Vec<String>,
}

/// The exclusions of a bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ExclusionsReply {
    pub v: u32,
    pub bucket: BucketName,
    pub patterns: Vec<String>,
    /// The number of recorded files that this request has excluded.
    pub excluded_files: u64,
}

/// The value of an `exclude/` record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExclusionsRecord {
    /// It rises whenever a path may stop being excluded.
    pub round: u64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub patterns: Vec<String>,
    /// Instead of `patterns` in an encrypted bucket: their JSON, encrypted, in Base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sealed: Option<String>,
}
