//! Types for what checks have found.

use crate::name::BucketName;
use crate::{BucketStatus, Progress, WirePath};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;
use wizefs_fs::BucketPath;

/// What the last check of a bucket has found. It is kept until the next one.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Findings {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The last check of the whole bucket, if there was one.
    pub checked: Option<CheckSummary>,
    /// How far a check is that runs now.
    #[serde(default)]
    pub checking: Option<Progress>,
    /// The paths that differ, at most 10,000.
    pub findings: Vec<Finding>,
}

/// A check of a whole bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct CheckSummary {
    /// When it began.
    pub time: String,
    /// Number of compared paths.
    pub files: u64,
    /// Number of damaged paths. Checking a path again changes this and the following numbers.
    pub damaged: u64,
    /// Number of missing paths.
    pub missing: u64,
    /// Number of foreign paths.
    pub foreign: u64,
}

/// How a path differs from the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Difference {
    /// Its content or a property differs.
    Damaged,
    /// It is not there.
    Missing,
    /// It did not come through wizefs.
    Foreign,
}

/// A path that differs.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Finding {
    /// How.
    pub difference: Difference,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// When it was checked.
    pub time: String,
    /// The block of its entry.
    pub block: Option<u64>,
    /// The differences: `content`, `mode`, `size`, `kind`, `target`.
    pub fields: Vec<String>,
    /// Damaged byte ranges, first and last byte inclusive.
    #[schema(value_type = Vec<[u64; 2]>)]
    pub ranges: Vec<(u64, u64)>,
}

/// What is known of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum EntryState {
    /// The last check has compared every byte of it with the ledger.
    Ok,
    /// The ledger has it, and no check has compared it since.
    Recorded,
    /// It is still being written or recorded.
    Pending,
    /// The last check has found it damaged.
    Damaged,
    /// It did not come through wizefs.
    Foreign,
}

/// `wizefs check ORIGIN`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Checked {
    /// [`super::V`].
    pub v: u32,
    /// Whether everything is in order.
    pub ok: bool,
    /// The bucket.
    pub bucket: BucketStatus,
    /// Where its files are.
    #[schema(value_type = String)]
    pub backing: PathBuf,
    /// Whether that was there before, and stays if the bucket is deleted.
    #[serde(default)]
    pub adopted: bool,
    /// For how many days it would be kept if it were deleted now.
    pub days_after_deletion: u32,
    /// The problems, one sentence each.
    pub problems: Vec<String>,
}

/// Files on the node's machine that a command is about to replace.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct KeepRequest {
    /// Absolute paths, without symbolic links in their folders.
    pub paths: Vec<WirePath>,
}

/// The reply to a [`KeepRequest`]. It comes with a warning for each content that has no version.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct KeepReply {
    /// [`super::V`].
    pub v: u32,
}

/// The most findings of a bucket that are kept.
pub const MOST_FINDINGS: usize = 10_000;

impl Findings {
    /// Those at or below a path.
    pub fn below(mut self, path: &BucketPath) -> Vec<Finding> {
        self.findings.retain(|finding| finding.is_in(path));
        self.findings
    }

    /// How many damaged, missing and foreign paths the last check has counted, but whose names are not kept: there were too many, or
    /// the bucket is encrypted and was locked since.
    pub fn unnamed(&self) -> [u64; 3] {
        let [damaged, missing, foreign] = count_differences(&self.findings);
        self.checked.as_ref().map_or([0; 3], |all| {
            [
                all.damaged.saturating_sub(damaged),
                all.missing.saturating_sub(missing),
                all.foreign.saturating_sub(foreign),
            ]
        })
    }

    /// The findings that add something to these, by their paths.
    pub fn news_among<'a>(&self, new: &'a [Finding]) -> BTreeMap<Vec<u8>, &'a Finding> {
        // A finding without a name may be the same one.
        if self.unnamed() != [0; 3] {
            return BTreeMap::new();
        }

        let mut news: BTreeMap<Vec<u8>, &Finding> = new.iter().map(|found| (found.path.bytes(), found)).collect();
        for old in &self.findings {
            let path = old.path.bytes();
            if news.get(&path).is_some_and(|new| [new.difference, Difference::Damaged].contains(&old.difference)) {
                news.remove(&path);
            }
        }
        news
    }

    /// Replace some findings by others. Those without a name still count.
    pub fn replace(&mut self, is_over: impl Fn(&Finding) -> bool, mut new: Vec<Finding>) {
        let unnamed = self.unnamed();
        self.findings.retain(|finding| !is_over(finding));
        self.findings.append(&mut new);
        let named = count_differences(&self.findings);
        if let Some(checked) = &mut self.checked {
            [checked.damaged, checked.missing, checked.foreign] = std::array::from_fn(|at| named[at] + unnamed[at]);
        }
        self.findings.truncate(MOST_FINDINGS);
    }
}

impl Finding {
    /// Whether it is about this path or something in it.
    pub fn is_in(&self, path: &BucketPath) -> bool {
        let (found, above) = (self.path.text(), String::from_utf8_lossy(path.as_bytes()));
        found.strip_prefix(&*above).is_some_and(|rest| rest.is_empty() || rest.starts_with('/') || above.is_empty())
    }
}

/// How many of these are damaged, missing and foreign.
pub fn count_differences(findings: &[Finding]) -> [u64; 3] {
    let count = |difference| findings.iter().filter(|found| found.difference == difference).count() as u64;
    [Difference::Damaged, Difference::Missing, Difference::Foreign].map(count)
}
