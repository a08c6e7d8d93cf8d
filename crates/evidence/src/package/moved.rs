//! What the exporter of a part states in place of a move across its boundary. The signed change would name the path outside.

use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_ledger::{FileBody, FileOp, PublicKey, TxId};

/// The index of such a statement. It is in no log, so it comes after every size that a witness could confirm.
pub(crate) const UNLOGGED: u64 = u64::MAX;

/// An entry that has arrived in the part, or has left it.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Moved {
    /// What the next change of the entry names as its `prior` or `source`.
    pub txid: TxId,
    /// The author of the move and the mark of its transaction, which together name the record of its actors.
    pub author: PublicKey,
    pub mark: [u8; 8],
    pub time_us: u64,
    /// The effect on the part. It has one path.
    pub change: FileBody,
}

impl Moved {
    pub(super) fn from_bytes(bytes: &[u8]) -> Option<Moved> {
        let moved: Moved = borsh::from_slice(bytes).ok()?;
        let (path, other) = moved.change.op.paths();
        let has_one_path = !path.is_root() && other.is_none();
        has_one_path.then_some(moved)
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        borsh::to_vec(self).expect("invariant: writing to a vector does not fail")
    }

    pub(super) fn is_departure(&self) -> bool {
        matches!(self.change.op, FileOp::Remove { .. } | FileOp::Rmdir { .. })
    }
}
