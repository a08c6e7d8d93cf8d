//! The moves that the chain has, and a copy has not repeated yet. At and below their ends, the two mean different files by a path.

use crate::copier::Copier;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use wizefs_api::error::Result;
use wizefs_ledger::{BucketId, Transaction, TreePath};

/// The new moves in one bucket, as far as its log was read.
#[derive(Default)]
pub(super) struct NewMoves {
    /// The position in the log from which to read on.
    next: Option<u64>,
    pub(super) ends: BTreeSet<TreePath>,
}

impl NewMoves {
    /// Read what has become final since the last call. Returns whether that has a move.
    pub(super) fn update(&mut self, copier: &Copier, bucket: &BucketId) -> Result<bool> {
        let mut has_move = false;
        copier.readers.visit_final(bucket, self.next.or(copier.local_copies.marked_until(bucket)?), &mut |logged| {
            self.next = logged.index.map(|index| index + 1);
            let moves = logged.transaction.as_ref().and_then(Transaction::file).map(|file| file.op.moves());
            for (one, other) in moves.unwrap_or_default() {
                self.ends.extend([one.clone(), other.clone()]);
                has_move = true;
            }
            ControlFlow::Continue(())
        })?;
        Ok(has_move)
    }

    pub(super) fn cover(&self, path: &TreePath) -> bool {
        let folder_of = |path: &TreePath| path.split().map(|(folder, _)| folder);
        !self.ends.is_empty() && std::iter::successors(Some(path.clone()), folder_of).any(|it| self.ends.contains(&it))
    }
}
