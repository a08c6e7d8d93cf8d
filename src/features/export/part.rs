//! Finds the changes that lead to a part of a bucket. They are read from the newest to the oldest.
//!
//! What was moved into the part is followed back to its creation, and no further. So other files that had the same name stay out.

use crate::node::past::PastFound;
use std::collections::BTreeMap;
use wizefs_ledger::{FileBody, FileOp, TreePath, TxId};

pub(super) struct Part {
    /// Everything that happened here belongs to the history.
    top: TreePath,
    /// Where the followed entries are, each with the change that set it or moved it there.
    followed: BTreeMap<Vec<u8>, TxId>,
}

impl Part {
    pub(super) fn new(top: &PastFound) -> Part {
        let followed = BTreeMap::from([(top.stored_path.as_bytes().to_vec(), top.entry.txid)]);
        Part { top: top.stored_path.clone(), followed }
    }

    /// Whether `path` is in the part, or in something that is followed.
    pub(super) fn has(&self, path: &TreePath) -> bool {
        let bytes = path.as_bytes();
        let mut ends = (0..=bytes.len()).filter(|end| bytes.get(*end).is_none_or(|byte| *byte == b'/'));
        path.below(&self.top).is_some() || ends.any(|end| self.followed.contains_key(&bytes[..end]))
    }

    /// Stop following what is below a folder, and return it. Each path begins with its slash.
    fn take_below(&mut self, folder: &TreePath) -> Vec<(Vec<u8>, TxId)> {
        let folder = folder.as_bytes();
        let below = self.followed.extract_if([folder, b"/"].concat()..[folder, b"0"].concat(), |_, _| true);
        below.map(|(path, txid)| (path[folder.len()..].to_vec(), txid)).collect()
    }

    /// Take the next older change, and say whether the part needs it.
    pub(super) fn needs(&mut self, txid: &TxId, change: &FileBody) -> bool {
        let (path, other) = change.op.paths();
        let mut is_needed = self.has(path) || other.is_some_and(|other| self.has(other));
        let mut earlier = Vec::new();
        // The entry that moved is `source`, and in an exchange also `prior`.
        for ((to, from), moved) in change.op.moves().into_iter().zip([change.source, change.prior]) {
            earlier.extend(moved.filter(|_| self.has(to)).map(|moved| (from.as_bytes().to_vec(), moved)));
            for (rest, set_by) in self.take_below(to) {
                earlier.push(([from.as_bytes(), &rest].concat(), set_by));
                is_needed = true;
            }
        }
        for path in [Some(path), other].into_iter().flatten() {
            // This change has set the entry at its path, or has implied the folders above it.
            for above in std::iter::successors(Some(path.clone()), |path| path.split().map(|(folder, _)| folder)) {
                if self.followed.get(above.as_bytes()) != Some(txid) {
                    continue;
                }
                self.followed.remove(above.as_bytes());
                let replaced = change.prior.filter(|_| above == *path && !matches!(change.op, FileOp::Exchange { .. }));
                earlier.extend(replaced.map(|replaced| (path.as_bytes().to_vec(), replaced)));
            }
        }
        self.followed.extend(earlier);
        is_needed
    }
}
