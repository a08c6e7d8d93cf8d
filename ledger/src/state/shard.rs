//! The row about a shard.

use borsh::{BorshDeserialize, BorshSerialize};

use super::EntryVersion;
use crate::hash::{Hash, TxId};
use crate::transaction::shard::Admission;

/// What a main chain knows of a shard.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Shard {
    pub(crate) version: EntryVersion,
    /// Its keys, as it was last admitted.
    pub admission: Admission,
    /// The transaction of that.
    pub admitted: TxId,
    /// If it votes by stake, the hash of the voters with whom the line of its next anchor begins.
    pub voters: Option<Hash>,
    /// As in its last anchor.
    pub restarts: u32,
    /// Whether its next anchor may begin another history, because it was admitted again.
    pub may_restart: bool,
    /// The size of its log in the last anchor, or 0.
    pub size: u64,
    /// The root of that log.
    pub root: Hash,
    /// The transaction of that anchor.
    pub anchor: Option<TxId>,
    /// Counts its admissions, shows and ends. What its link key signs is valid for only one number.
    pub counter: u64,
    /// The transaction with which it has last shown buckets.
    pub show: Option<TxId>,
    /// The transaction that has ended it.
    pub ended: Option<TxId>,
}
