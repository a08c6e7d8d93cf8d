//! Types for the history: `log`, `verify`, `integrity`.

use crate::name::BucketName;
use crate::{Actor, DocumentEvent, TxStatus, WirePath};
use serde::{Deserialize, Serialize};

/// A transaction: `wizefs log`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct LogLine {
    /// [`super::V`].
    pub v: u32,
    /// Index in the log.
    pub index: Option<u64>,
    /// The transaction id.
    pub txid: String,
    /// The block.
    pub block: Option<u64>,
    /// `pending` or `final`.
    pub status: TxStatus,
    /// When it was signed.
    pub time: String,
    /// Address of the author.
    pub author: Option<String>,
    /// The name of that wallet, if it is one of this node.
    pub wallet: Option<String>,
    /// The name of the machine whose wallet that is, if the chain has several machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The operation.
    pub op: String,
    /// The bucket.
    pub bucket: Option<String>,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// The old path of a rename, or the other path of an exchange.
    pub from: Option<String>,
    /// Its bytes, if they are not UTF-8.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub from_b64: Option<String>,
    /// `file` or `symlink`.
    pub kind: Option<String>,
    /// Target of a symbolic link.
    pub target: Option<String>,
    /// Size in bytes.
    pub size: Option<u64>,
    /// Permission bits.
    pub mode: Option<u32>,
    /// BLAKE3 of the content.
    pub blake3: Option<String>,
    /// SHA-256 of the content.
    pub sha256: Option<String>,
    /// How the content arrived: `mount`, `put`, `import`, `recovered` or `foreign`.
    pub cause: Option<String>,
    /// How sure the content is: `lease`, `stat` or `open-writers`.
    pub evidence: Option<String>,
    /// Coins of a transfer or coinbase.
    pub amount: Option<u64>,
    /// The receivers of a transfer, without what returns to its author.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<crate::Receiver>,
    /// What happened to a token. A `mint`, `give`, `lend` or `burn` without it came too late, and changed nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<crate::TokenEvent>,
    /// Address of the wallet that got a new key. A `rotate` without it came too late.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rotated: Option<String>,
    /// The number of the change in its bucket, or of the one that a note is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<u64>,
    /// Who has made it, if that is recorded. Of the operation `who`: the names in the record.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub by: Vec<Actor>,
    /// With `events`: what a final change means for its document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub event: Option<DocumentEvent>,
    /// The time that voters have signed for its block, if the author's time differs by more than an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub block_time: Option<String>,
}

/// A line of `wizefs verify`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum VerifyLine {
    /// The file matches its entry.
    Ok(VerifyPath),
    /// The file differs from its entry.
    Damaged(VerifyPath),
    /// The file is missing.
    Missing(VerifyPath),
    /// There is no entry, or the content did not come through wizefs and was not accepted.
    Foreign(VerifyPath),
    /// The file is still being written or recorded.
    Pending(VerifyPath),
    /// Progress, only on request.
    Progress(VerifyProgress),
    /// The summary.
    Summary(VerifySummary),
}

/// A path in [`VerifyLine`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct VerifyPath {
    /// [`super::V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// The block of the entry.
    pub block: Option<u64>,
    /// BLAKE3 or symlink target in the entry.
    pub expected: Option<String>,
    /// The same of the present file.
    pub found: Option<String>,
    /// The differences: `content`, `mode`, `size`, `kind`, `target`.
    pub fields: Vec<String>,
    /// Damaged byte ranges, first and last byte inclusive.
    // For pairs, the schema uses `false` to exclude a third element, which readers of older schemas take for an error.
    #[schema(value_type = Vec<[u64; 2]>)]
    pub ranges: Vec<(u64, u64)>,
    /// The size in the ledger.
    pub size: Option<u64>,
}

/// The progress of a `wizefs verify`.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, utoipa::ToSchema)]
pub struct VerifyProgress {
    /// [`super::V`].
    pub v: u32,
    /// Number of compared paths.
    pub files: u64,
    /// Bytes read.
    pub bytes: u64,
}

/// The last line of `wizefs verify`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct VerifySummary {
    /// [`super::V`].
    pub v: u32,
    /// Number of compared paths.
    pub files: u64,
    /// Bytes read.
    pub bytes: u64,
    /// Number of matching paths.
    pub ok: u64,
    /// Number of damaged paths.
    pub damaged: u64,
    /// Number of missing paths.
    pub missing: u64,
    /// Number of foreign paths.
    pub foreign: u64,
    /// Number of paths that are still being written or recorded.
    pub pending: u64,
    /// Duration.
    pub seconds: f64,
    /// 0 or 26.
    pub exit: u8,
}

/// A line of `wizefs integrity` with progress: first the progress, then the result.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(untagged)]
pub enum IntegrityLine {
    /// The progress so far.
    Progress {
        /// The progress.
        progress: Replayed,
    },
    /// The result.
    Done(Integrity),
}

/// The progress of checking the chain.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Replayed {
    /// Transactions checked so far.
    pub done: u64,
    /// All transactions.
    pub total: u64,
}

/// `wizefs integrity`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Integrity {
    /// [`super::V`].
    pub v: u32,
    /// Whether nothing is wrong.
    pub ok: bool,
    /// Height of the last checked block.
    pub height: u64,
    /// Number of checked transactions.
    pub transactions: u64,
    /// Number of erased transactions.
    pub erased: u64,
    /// The problems, in the order of the blocks.
    pub problems: Vec<Problem>,
    /// 0 or 26.
    pub exit: u8,
}

/// A problem of the chain.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Problem {
    /// The block.
    pub block: Option<u64>,
    /// Index of the transaction.
    pub index: Option<u64>,
    /// The problem.
    pub problem: String,
    /// Whether `--rebuild` can repair it, because it follows from the chain.
    pub derived: bool,
}

/// `wizefs forget`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Forgotten {
    /// [`super::V`].
    pub v: u32,
    /// The transaction.
    pub txid: String,
    /// Its index in the log.
    pub index: u64,
    /// Its block.
    pub block: u64,
    /// True if nothing was erased, because of `dry_run`.
    #[serde(default)]
    pub dry_run: bool,
    /// `ORIGIN/PATH` of another version with the same content, because of which that content stays.
    #[serde(default)]
    pub content_stays: Option<String>,
    /// What the transaction says. Only a dry run has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transaction: Option<LogLine>,
}
