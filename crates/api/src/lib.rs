//! What users and programs rely on: errors and exit codes, names, problems, warnings, and the types of requests and replies.
//!
//! `--json` prints what `/v1` returns. Times are RFC 3339 UTC, sizes are bytes, hashes are complete and in lower-case hex. A path that
//! is not UTF-8 is shown with U+FFFD, and has its bytes in base64 beside it.

mod batch;
mod calls;
pub mod clock;
mod coins;
mod create;
mod deleted;
mod encryption;
mod erasures;
pub mod error;
mod events;
mod exclusions;
mod findings;
mod history;
mod holds;
mod lacking;
pub mod lines;
pub mod log_line;
mod mail;
pub mod name;
mod nodes;
mod offsite;
mod packages;
mod past;
mod places;
pub mod problem;
mod problems;
mod proofs;
pub mod quantity;
pub mod random;
mod recording;
pub mod response;
mod restore;
mod retention;
mod safety;
mod search;
mod sessions;
mod shards;
mod sites;
mod snapshots;
mod stake;
mod status;
mod tokens;
mod ui;
pub mod url;
mod versions;
mod warned;
pub mod warning;
pub mod when;
mod who;
mod witnesses;
mod working;

pub use batch::*;
pub use calls::*;
pub use coins::*;
pub use create::*;
pub use deleted::*;
pub use encryption::*;
pub use erasures::*;
pub use events::*;
pub use exclusions::*;
pub use findings::*;
pub use history::*;
pub use holds::*;
pub use lacking::*;
pub use mail::*;
pub use nodes::*;
pub use offsite::*;
pub use packages::*;
pub use past::*;
pub use places::*;
pub use problems::*;
pub use proofs::*;
pub use recording::*;
pub use restore::*;
pub use retention::*;
pub use safety::*;
pub use search::*;
pub use sessions::*;
pub use shards::*;
pub use sites::*;
pub use snapshots::*;
pub use stake::*;
pub use status::*;
pub use tokens::*;
pub use ui::*;
pub use versions::*;
pub use warned::*;
pub use who::*;
pub use witnesses::*;
pub use working::*;

use base64::Engine;
use error::{Error, Kind};
use name::{BucketKind, BucketName};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;
use wizefs_fs::BucketPath;

/// The version in every document.
pub const V: u32 = 1;

/// A failure: `{"error":{"exit":6,"kind":"bucket-unknown","message":"…","hint":"…"}}`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ErrorBody {
    /// The failure.
    pub error: ErrorFields,
}

/// The fields of a failure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ErrorFields {
    /// Exit code of the command.
    pub exit: u8,
    /// Name of the error kind.
    pub kind: String,
    /// One sentence.
    pub message: String,
    /// What to try.
    pub hint: Option<String>,
}

impl From<&Error> for ErrorBody {
    fn from(error: &Error) -> ErrorBody {
        ErrorBody {
            error: ErrorFields {
                exit: error.kind.exit(),
                kind: error.kind.name().to_owned(),
                message: error.message.clone(),
                hint: error.hint.clone(),
            },
        }
    }
}

impl From<ErrorBody> for Error {
    fn from(body: ErrorBody) -> Error {
        let ErrorFields { kind, message, hint, .. } = body.error;
        Error { hint, ..Error::new(Kind::named(&kind), message) }
    }
}

/// A path as text, and its bytes if they are not UTF-8.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct WirePath {
    /// The path; invalid bytes are U+FFFD.
    pub path: Option<String>,
    /// The bytes in base64, only if they are not UTF-8.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub path_b64: Option<String>,
}

impl From<&BucketPath> for WirePath {
    fn from(path: &BucketPath) -> WirePath {
        path_of(path.as_bytes())
    }
}

/// Convert the bytes of a path.
pub fn path_of(bytes: &[u8]) -> WirePath {
    let (path, path_b64) = text_and_bytes(bytes);
    WirePath { path: Some(path), path_b64 }
}

impl WirePath {
    /// The path as text; empty if there is none.
    pub fn text(&self) -> &str {
        self.path.as_deref().unwrap_or_default()
    }

    /// The exact bytes of the path.
    pub fn bytes(&self) -> Vec<u8> {
        let exact = self.path_b64.as_ref().and_then(|text| base64::engine::general_purpose::STANDARD.decode(text).ok());
        exact.unwrap_or_else(|| self.text().as_bytes().to_vec())
    }
}

/// Bytes as text, and in base64 if they are not UTF-8.
pub fn text_and_bytes(bytes: &[u8]) -> (String, Option<String>) {
    match std::str::from_utf8(bytes) {
        Ok(text) => (text.to_owned(), None),
        Err(_) => {
            let encoded = base64::engine::general_purpose::STANDARD.encode(bytes);
            (String::from_utf8_lossy(bytes).into_owned(), Some(encoded))
        }
    }
}

/// Bytes as lower-case hex.
pub fn hex(bytes: &[u8]) -> String {
    hex::encode(bytes)
}

/// The 32 bytes of 64 hex digits.
pub fn unhex(text: &str) -> Option<[u8; 32]> {
    hex::FromHex::from_hex(text).ok()
}

/// Microseconds since 1970 as RFC 3339 UTC.
pub fn time(micros: i64) -> String {
    let nearest = if micros < 0 { jiff::Timestamp::MIN } else { jiff::Timestamp::MAX };
    jiff::Timestamp::from_microsecond(micros).unwrap_or(nearest).to_string()
}

/// As [`time`], for a time of the ledger.
pub fn time_of(time_us: u64) -> String {
    time(i64::try_from(time_us).unwrap_or(i64::MAX))
}

/// The present time as the ledger has times: microseconds since 1970.
pub fn now_us() -> u64 {
    jiff::Timestamp::now().as_microsecond().max(0).unsigned_abs()
}

/// Whether a bucket is mounted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum MountState {
    /// By this node.
    Mounted,
    /// Not at all.
    Unmounted,
    /// By a node that was killed, so nothing answers there.
    Stale,
}

/// A bucket in [`Status`] and [`Buckets`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct BucketStatus {
    /// Its name.
    pub origin: BucketName,
    /// Its kind.
    pub kind: BucketKind,
    /// Whether it is mounted.
    pub state: MountState,
    /// Where.
    #[schema(value_type = Option<String>)]
    pub mountpoint: Option<PathBuf>,
    /// Files on the ledger.
    pub files: u64,
    /// Their total size.
    pub bytes: u64,
    /// The node on which it is changed, if this one has a copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub home: Option<String>,
    /// Whether an encrypted bucket is locked: until it is mounted, nobody can read its files. Absent for other buckets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locked: Option<bool>,
    /// Why its `wizefs.conf` cannot be used, if that is so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The last check of the whole bucket, if there was one.
    #[serde(default)]
    pub checked: Option<CheckSummary>,
    /// How far a check is that the node makes now.
    #[serde(default)]
    pub checking: Option<Progress>,
    /// Its import, until every file is recorded.
    #[serde(default)]
    pub importing: Option<Importing>,
    /// What this machine keeps of it. Absent if that cannot be read. Only the status has this and the following fields.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub versions: Option<VersionsState>,
    /// Its last snapshot. Absent if it has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<Snapshot>,
    /// The large files that are being hashed. Later changes become final after that. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hashing: Vec<WirePath>,
}

/// `wizefs list`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Buckets {
    /// [`V`].
    pub v: u32,
    /// All buckets, sorted by name.
    pub buckets: Vec<BucketStatus>,
    /// As in the status; absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_recording: Vec<NotRecording>,
    /// What imports without a client have left out since the node started; absent if nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_imported: Vec<NotImported>,
    /// Adopted folders that are mounted at another place; absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mounted_elsewhere: Vec<MountedElsewhere>,
    /// The names under which the interface shows buckets; absent if there is none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<BucketName, String>,
}

/// What close and fsync wait for; see docs/SEMANTICS.md.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Durability {
    /// close does not wait until the change is recorded.
    #[default]
    Relaxed,
    /// close waits until the change is recorded.
    Close,
    /// close and fsync wait until the change is recorded.
    Strict,
}

/// The part of the system that asks for a mount at each boot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum WantedBy {
    Fstab,
    Unit,
}

/// `wizefs mount`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct MountRequest {
    /// Absolute. The default is the bucket's adopted folder. For other buckets and read-only mounts, it is `ROOT/mnt/BUCKET`.
    #[schema(value_type = Option<String>)]
    pub mountpoint: Option<PathBuf>,
    /// Mount an adopted folder over itself even if it has another place, or other accounts lose their access to it.
    pub in_place: bool,
    /// Refuse all writes.
    pub read_only: bool,
    /// What close and fsync wait for.
    pub durability: Durability,
    /// Assume that nothing else changes the backing, and cache for longer.
    pub exclusive: bool,
    /// Allow other users to enter.
    pub allow_other: bool,
    /// Do not allow programs to run from the mount.
    pub noexec: bool,
    /// Absolute path of a file with the passphrase of encrypted members. The path is remembered.
    #[schema(value_type = Option<String>)]
    pub passfile: Option<PathBuf>,
    /// The passphrase of an encrypted bucket, in Base64. It is not remembered.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub passphrase: Option<Passphrase>,
}

impl MountRequest {
    /// Whether it says where the bucket is to be mounted.
    pub fn has_place(&self) -> bool {
        self.mountpoint.is_some() || self.in_place
    }

    /// Whether it has failed because its backing or its passfile is not there yet.
    pub fn awaits_disk(&self, error: &Error) -> bool {
        match error.kind {
            Kind::Passphrase => self.passfile.as_ref().is_some_and(|file| !file.exists()),
            kind => kind == Kind::FileMissing,
        }
    }
}

/// The reply to [`MountRequest`].
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Mounted {
    /// [`V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// Where.
    #[schema(value_type = String)]
    pub mountpoint: PathBuf,
    /// Whether writes are refused.
    pub read_only: bool,
    /// Process id of the node.
    pub pid: u32,
    /// Whether a dead mount of a killed node was detached first.
    pub cleared_stale: bool,
    /// Number of paths that were checked after a crash, and of changes by other programs.
    pub recovered: u64,
    /// Where REST listens.
    pub rest: Option<String>,
    /// Programs that opened the folder before it was mounted over itself. They bypass the mount.
    #[serde(default)]
    pub bypassing: Vec<String>,
    /// Whether root cannot use the folder that the mount covers, because `/etc/fuse.conf` lacks `user_allow_other`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_root_out: bool,
    /// The moment, for a mount of the past.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moment: Option<Moment>,
    /// Of an adopted folder that is mounted elsewhere: its own path, in which changes are not recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own_path: Option<String>,
}

/// The reply to an unmount.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Unmounted {
    /// [`V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// Where it was.
    #[schema(value_type = String)]
    pub mountpoint: PathBuf,
    /// Whether it was only detached, because programs or other mounts still use it.
    pub detached: bool,
    /// Whether the node stops now, because this was its last mount.
    pub node_ends: bool,
}

/// `put`, and `get` with `verified`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Stored {
    /// [`V`].
    pub v: u32,
    /// The transaction.
    pub txid: Option<String>,
    /// `pending` or `final`.
    pub status: TxStatus,
    /// The block, when final.
    pub block: Option<u64>,
    /// The bucket.
    pub bucket: BucketName,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
    /// Bytes.
    pub size: u64,
    /// BLAKE3 of the content; for an encrypted file, of what is stored.
    pub blake3: String,
    /// SHA-256 of the content. Absent for an encrypted file.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub sha256: String,
    /// Whether the content was compared with the ledger; only for `get`.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub verified: Option<bool>,
}

/// Whether a transaction can still be lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum TxStatus {
    /// In the mempool.
    Pending,
    /// In a sealed block.
    Final,
}

/// A change of one path without content: `remove`, `accept`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Changed {
    /// [`V`].
    pub v: u32,
    /// The transaction; null for pipes, sockets and devices, which are not recorded.
    pub txid: Option<String>,
    /// `pending` or `final`.
    pub status: TxStatus,
    /// The block, when final.
    pub block: Option<u64>,
    /// The bucket.
    pub bucket: BucketName,
    /// The path.
    #[serde(flatten)]
    pub path: WirePath,
}

/// The reply to a delete.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Deleted {
    /// [`V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// The transaction.
    pub txid: String,
    /// The id of the bucket, which names it among the deleted ones.
    pub id: String,
    /// For how many days this machine keeps it. A dropped copy has 0.
    pub days: u32,
    /// The adopted folder or archive, which was left alone.
    #[schema(value_type = Option<String>)]
    pub released: Option<PathBuf>,
    /// Whether the node stops now, because this was its last mount.
    pub node_ends: bool,
}

/// `wizefs list ORIGIN`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Entries {
    /// [`V`].
    pub v: u32,
    /// Sorted by name.
    pub entries: Vec<Entry>,
    /// How many there are, with those that were not wanted.
    #[serde(default)]
    pub total: u64,
}

/// An entry of a folder.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Entry {
    /// The path, from the bucket's root.
    #[serde(flatten)]
    pub path: WirePath,
    /// `file`, `symlink`, `directory`, or `special` (not recorded).
    pub kind: String,
    /// Bytes.
    pub size: u64,
    /// Permission bits.
    pub mode: u32,
    /// Modification time.
    pub modified: String,
    /// BLAKE3 in the ledger.
    pub blake3: Option<String>,
    /// SHA-256 in the ledger; null for folders, links and encrypted files.
    #[serde(default)]
    pub sha256: Option<String>,
    /// The block of that entry.
    pub block: Option<u64>,
    /// When that content was recorded.
    #[serde(default)]
    pub recorded: Option<String>,
    /// What is known of it; null for folders and what is not recorded.
    #[serde(default)]
    pub state: Option<EntryState>,
    /// Damaged byte ranges that the last check has found, first and last byte inclusive.
    #[serde(default)]
    #[schema(value_type = Vec<[u64; 2]>)]
    pub ranges: Vec<(u64, u64)>,
    /// Where a symbolic link points.
    pub target: Option<String>,
}

/// `wizefs sync`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Synced {
    /// [`V`].
    pub v: u32,
    /// Height of the newest block after the sync.
    pub height: u64,
    /// Number of transactions in blocks after the sync.
    pub transactions: u64,
    /// Files that are still being written, as `ORIGIN/PATH`.
    pub open_writers: Vec<String>,
    /// Files that are still being hashed, as `ORIGIN/PATH`: large ones that are almost all holes.
    #[serde(default)]
    pub hashing: Vec<String>,
    /// As in the status. What programs have changed in these buckets is not final. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_recording: Vec<NotRecording>,
    /// The buckets with contents that should be kept, and are not. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_kept: Vec<NotKept>,
    /// What was dropped for room since the last `sync`. Absent if nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub dropped: Vec<DroppedIn>,
    /// The snapshots that contain everything done so far. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub snapshots: Vec<Snapshot>,
}

/// `wizefs compact ORIGIN`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Compacted {
    /// [`V`].
    pub v: u32,
    /// The bucket.
    pub bucket: BucketName,
    /// Its archive.
    #[schema(value_type = String)]
    pub archive: PathBuf,
    /// Size of the archive before, in bytes.
    pub bytes_before: u64,
    /// Size of the archive now, in bytes.
    pub bytes: u64,
}

impl Synced {
    /// Fail with [`Kind::Busy`] if files are still being written or hashed.
    pub fn check_complete(&self) -> Result<(), Error> {
        for (what, files) in [("written", &self.open_writers), ("hashed", &self.hashing)] {
            if !files.is_empty() {
                return Err(Error::new(Kind::Busy, format!("still being {what}: {}", files.join(", "))));
            }
        }
        Ok(())
    }
}

impl Entry {
    /// Remove the hashes, from which a short content can be guessed.
    pub fn hide_content(&mut self) {
        (self.blake3, self.sha256) = (None, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_and_hex() {
        let bytes: [u8; 32] = std::array::from_fn(|i| i as u8 * 7);
        assert_eq!(unhex(&hex(&bytes)), Some(bytes));
        assert_eq!(unhex("00"), None);
        assert_eq!(unhex(&"zz".repeat(32)), None);
        assert_eq!(unhex(&"+1".repeat(32)), None);
    }

    #[test]
    fn paths_carry_their_bytes_only_when_they_must() {
        fn check(bytes: &[u8], expect: &str) {
            let path = WirePath::from(&BucketPath::new(bytes).unwrap());
            assert_eq!(serde_json::to_string(&path).unwrap(), expect);
        }
        check(b"a/b", r#"{"path":"a/b"}"#);
        check(b"a\xff", r#"{"path":"a�","path_b64":"Yf8="}"#);
    }

    #[test]
    fn times_are_rfc_3339() {
        assert_eq!(time(0), "1970-01-01T00:00:00Z");
        assert_eq!(time(1_700_000_000_123_456), "2023-11-14T22:13:20.123456Z");
        assert!(time(i64::MAX).starts_with("9999-12-30T"), "{}", time(i64::MAX));
    }

    #[test]
    fn errors_survive_the_wire() {
        let error = Error::new(Kind::Busy, "docs is busy");
        let text = serde_json::to_string(&ErrorBody::from(&error)).unwrap();
        assert!(text.starts_with(r#"{"error":{"exit":13,"kind":"busy","message":"docs is busy","hint":"#), "{text}");
        assert_eq!(Error::from(serde_json::from_str::<ErrorBody>(&text).unwrap()), error);
    }
}
