//! What a voter signs, and the limits of a chain under stake.

mod message;

pub use message::{Message, MessageKind, SignedMessage};

/// A day, in microseconds.
pub(crate) const DAY_US: u64 = 86_400_000_000;
/// How long coins stay locked after their vote has ended, in microseconds. A double signature still burns them.
pub const UNBONDING_US: u64 = 21 * DAY_US;
/// The bytes that a machine may add to the log in a day, until the voters agree on another number.
pub(crate) const DEFAULT_ALLOWANCE: u64 = 1 << 30;
/// The smallest allowance. Every transaction fits into it.
pub const MIN_ALLOWANCE: u64 = 1 << 20;
/// The fewest machines that can begin to vote by stake, because one of them may then fail.
pub const MIN_VOTERS: usize = 4;
/// The most requests to which a machine has agreed at one time.
pub(crate) const MAX_AGREEMENTS: usize = 16;
/// The most that the transactions of one block may [`cost`] together.
pub const MAX_BLOCK_COST: u64 = 1 << 20;
/// The most rows of the state that one transaction may change. A few bytes can imply or remove very many entries.
pub(crate) const MAX_ROWS: usize = 4_096;
/// The most that all transactions of a block may change.
pub(crate) const MAX_BLOCK_ROWS: usize = 4 * MAX_ROWS;

/// What a transaction of this many bytes counts in a block and in an allowance. A small one needs as much work as one of 1 KiB.
pub fn cost(bytes: usize) -> u64 {
    (bytes as u64).max(1024)
}

/// What these transactions cost together.
pub fn cost_of(transactions: &[Vec<u8>]) -> u64 {
    transactions.iter().map(|bytes| cost(bytes.len())).sum()
}

/// How the keys begin of the values that wizefs keeps for itself.
pub mod records {
    /// The actors of transactions. An id follows.
    pub const WHO: &[u8] = b"\xFFwho/";
    /// A note. The id of its bucket follows.
    pub const NOTE: &[u8] = b"\xFFnote/";
    /// An export. The id of its bucket follows.
    pub const EXPORT: &[u8] = b"\xFFexport/";
    /// A snapshot. The id of its bucket follows. Under stake, it needs rules 3.
    pub const SNAPSHOT: &[u8] = b"\xFFsnapshot/";
    /// Versions that the home has erased. The id of their bucket follows. Under stake, it needs rules 3.
    pub const ERASED: &[u8] = b"\xFFerased/";
    /// The exclusions of a bucket. Its id follows. Under stake, it needs rules 4.
    pub const EXCLUDE: &[u8] = b"\xFFexclude/";
    /// How the home of a bucket keeps its versions. Its id follows. It needs rules 4.
    pub const VERSIONS: &[u8] = b"\xFFversions/";
    /// A hold. The id of its bucket follows, in hex.
    pub const HOLD: &[u8] = b"\xFFhold/";
    /// The statement of a witness. Its name follows.
    pub const TIME: &[u8] = b"\xFFtime/";
    /// The main chain of a shard.
    pub const MAIN: &[u8] = b"\xFFmain";
    /// The mark of a machine that comes and goes. Its wallet follows. It counts from rules 4 on.
    pub const ROAMING: &[u8] = b"\xFFroaming/";

    /// The key of that mark. A machine that joins again keeps its wallet, and so its mark.
    pub fn roaming_key(wallet: &crate::wallet::PublicKey) -> Vec<u8> {
        [ROAMING, &wallet.0].concat()
    }

    /// The key of the hold of a bucket.
    pub fn hold_key(bucket: &crate::hash::BucketId) -> Vec<u8> {
        [HOLD, bucket.to_string().as_bytes()].concat()
    }

    /// The key of a snapshot. `log_size` is at most the index that its record will get, so keys are in the order of the log.
    pub fn snapshot_key(bucket: &crate::hash::BucketId, log_size: u64, serial: u64) -> Vec<u8> {
        [SNAPSHOT, &bucket.0, &log_size.to_be_bytes(), &serial.to_be_bytes()].concat()
    }

    /// The bucket in the key of a hold, a note, an export, a snapshot, an erasure, exclusions or the settings of versions.
    pub fn bucket_in(key: &[u8]) -> Option<crate::hash::BucketId> {
        match [NOTE, EXPORT, SNAPSHOT, ERASED, EXCLUDE, VERSIONS].into_iter().find_map(|kind| key.strip_prefix(kind)) {
            Some(rest) => rest.first_chunk().copied().map(crate::hash::Hash),
            None => str::from_utf8(key.strip_prefix(HOLD)?).ok()?.parse().ok(),
        }
    }
}
