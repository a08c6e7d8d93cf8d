//! What is recorded of a file or symbolic link.

use borsh::{BorshDeserialize, BorshSerialize};

use crate::hash::TxId;
use crate::transaction::{Cause, Content, Evidence};

/// A file's or symlink's recorded state.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Leaf {
    /// The put or accept that recorded this content, if a later transaction moved the entry. None if that is
    /// [`Entry::txid`](super::Entry::txid).
    pub put: Option<TxId>,
    /// What caused that change. [`Cause::Foreign`] is not vouched for until accepted.
    pub cause: Cause,
    /// Content.
    pub content: Content,
    /// Permission bits.
    pub mode: u32,
    /// Owner when settled.
    pub uid: u32,
    /// Group when settled.
    pub gid: u32,
    /// Modification time when settled, nanoseconds since 1970 UTC.
    pub mtime_ns: i64,
    /// How it was established that the content was complete.
    pub evidence: Evidence,
}

impl Leaf {
    /// SHA-256 of a file's content, if the ledger has it. Of an encrypted file, it has only a commitment.
    pub fn sha256(&self) -> Option<[u8; 32]> {
        match &self.content {
            Content::File { hashes, is_sealed: false, .. } => hashes.map(|hashes| hashes.sha256),
            _ => None,
        }
    }
}
