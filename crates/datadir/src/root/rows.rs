//! The private rows of the ledger that say what the disk has of a bucket. A root that joins again translates them for its new ledger.

use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_ledger::{BucketId, Row};

/// How the files of a bucket relate to the log, where the log itself does not show that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Base {
    /// This was its home, and had the same log up to this size.
    Home(u64),
    /// This was a copy.
    Copy,
    /// The root was set back to an earlier state.
    SetBack,
    /// A recovery has given up the block that created the bucket.
    Abandoned,
}

impl Base {
    pub fn key(id: &BucketId) -> Vec<u8> {
        [&id.0[..], b"e"].concat()
    }

    pub fn row(self, id: &BucketId) -> Row {
        (Base::key(id), borsh::to_vec(&self).ok())
    }
}

/// The row of a home with the position in the log up to which another machine is known to have had all its files.
pub fn copied(id: &BucketId) -> Vec<u8> {
    [&id.0[..], b"k"].concat()
}

/// The row with the position in the log up to which a copy has marked the changed paths.
pub fn seen(id: &BucketId) -> Vec<u8> {
    [&id.0[..], b"s"].concat()
}

/// The row of a bucket that its home treats as a copy, until its files are up to date.
pub fn behind(id: &BucketId) -> Vec<u8> {
    [&id.0[..], b"b"].concat()
}

/// The row with the position in the log up to which a copy has fetched the snapshots.
pub fn fetched(id: &BucketId) -> Vec<u8> {
    [&id.0[..], b"n"].concat()
}

/// The row that caches when the readers of a bucket were named.
pub fn namings(id: &BucketId) -> Vec<u8> {
    [&id.0[..], b"w"].concat()
}

/// Begins the rows of versions whose content the user has erased. The id of the put follows.
pub fn forgotten(id: &BucketId) -> Vec<u8> {
    [b"vers", &id.0[..], b"f"].concat()
}

/// Begins the rows of the saves that a recovery has given up while another machine became the home. A rising
/// number follows, and each has a time, a cause and a put.
pub fn given_up(id: &BucketId) -> Vec<u8> {
    [&id.0[..], b"g"].concat()
}

/// Begins the rows of the entries whose new permissions that recovery has given up. A path follows.
pub fn given_up_rights(id: &BucketId) -> Vec<u8> {
    [&id.0[..], b"G"].concat()
}

/// The tags of the rows about the versions of a bucket that count along the log. Without them, its history is counted again.
/// `k`, `p`, `t` and `u` are those of a bucket that is not migrated yet.
const COUNTED_VERSIONS: &[u8] = b"CEKTUcdkprtu";
/// The tags of a copy's rows about how far it has followed the log.
pub const FOLLOWED: &[u8] = b"Xbhmnstw";
/// What begins the other rows that name a position in the log, a transaction in it, or the place of this machine among its nodes.
const OF_LOG: [&[u8]; 9] =
    [b"erasing/", b"main/", b"past", b"peer/", b"raft/", b"refused/", b"stake/", b"who/", b"witness"];

/// Whether a private row means nothing beside another log. All others stay when a machine joins again.
pub fn belongs_to_log(key: &[u8]) -> bool {
    let tag_of_versions = key.strip_prefix(b"vers").and_then(|rest| rest.get(size_of::<BucketId>()));
    OF_LOG.iter().any(|prefix| key.starts_with(prefix))
        || tag_of_versions.is_some_and(|tag| COUNTED_VERSIONS.contains(tag))
}

/// The row with the number below which pending transactions repeat what a recovery has given up. They may name other readers, so no
/// file is served until they are final.
pub const RESUMED: &[u8] = b"peer/resumed";
/// The row of a machine that was set back: its number, and the height of its last block when that was noticed.
pub const SET_BACK: &[u8] = b"peer/set-back";

/// Rows of a bucket have its id before their keys; the number of the last change is in a row of its own.
pub fn bucket_key(bucket: &BucketId, tag: u8, key: &[u8]) -> Vec<u8> {
    [&bucket.0[..], &[tag], key].concat()
}
