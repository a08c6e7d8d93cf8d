//! Rows that save a question from reading a whole bucket: the puts of a hash, and the changes below a directory.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, Range};

use super::Past;
use super::replay::Replay;
use super::rows::{Rows, Tag};
use crate::chain::index::{index_in, path_prefix};
use crate::chain::{Ledger, Result, scan_prefix};
use crate::codec::TreePath;
use crate::hash::decode_hex;
use crate::state::{DirectoryId, stored};
use crate::store::Column;
use crate::transaction::{Content, FileOp};

/// The bytes of a hash that a key has.
const HASH_BYTES: usize = 8;

impl Replay<'_> {
    /// Note the hashes and the names in a change.
    pub(super) fn note_for_search(&mut self, index: u64, op: &FileOp) {
        if let FileOp::Put(put) | FileOp::Accept(put) = op
            && let Content::File { hashes: Some(hashes), .. } = &put.content
        {
            for hash in [hashes.blake3, hashes.sha256] {
                let key = self.rows.key(Tag::Hash, &[&hash[..HASH_BYTES], &index.to_be_bytes()]);
                self.rows.write(key, Some(Vec::new()));
            }
        }

        let (path, other) = op.paths();
        for path in std::iter::once(path).chain(other) {
            let longest = path.as_bytes().split(|byte| !byte.is_ascii_hexdigit()).map(<[u8]>::len).max();
            self.status.longest_hex = self.status.longest_hex.max(longest.unwrap_or(0) as u32);
        }
    }
}

impl Rows<'_> {
    /// Note that the transactions from `first` to `last` have changed something below a directory.
    pub(super) fn add_changes(&mut self, directory: &DirectoryId, first: u64, last: u64) {
        self.set(self.key(Tag::Changes, &[&directory.0, &last.to_be_bytes()]), &first);
    }
}

impl Past {
    /// The log indexes of the puts whose BLAKE3 or second hash may begin with these hexadecimal digits. Only the first 16 count.
    pub fn puts_with_hash(&self, ledger: &Ledger, hex: &str) -> Result<BTreeSet<u64>> {
        let hex = hex.get(..2 * HASH_BYTES).unwrap_or(hex);
        let mut lowest = [0; HASH_BYTES];
        let mut highest = [0; HASH_BYTES];
        let mut puts: BTreeSet<u64> = BTreeSet::new();
        if decode_hex(&format!("{hex:0<16}"), &mut lowest)
            .and(decode_hex(&format!("{hex:f<16}"), &mut highest))
            .is_none()
        {
            return Ok(puts);
        }

        self.read(ledger, |rows| {
            rows.scan(&rows.key(Tag::Hash, &[]), &lowest, |key, _| {
                if key.get(..HASH_BYTES).is_none_or(|hash| hash > &highest[..]) {
                    return Ok(ControlFlow::Break(()));
                }
                puts.extend(index_in(key).filter(|index| *index < self.end));
                Ok(ControlFlow::Continue(()))
            })
        })?;
        Ok(puts)
    }

    /// Whether a name in the bucket may have this many hexadecimal digits in a row.
    pub fn may_have_hex_name(&self, digits: usize) -> bool {
        digits <= self.longest_hex as usize || self.has_erasures()
    }

    /// Whether erased transactions may have changed the bucket.
    pub fn has_erasures(&self) -> bool {
        !self.unsure.is_empty()
    }

    /// False only if nothing below a directory differs between these two positions.
    pub fn may_have_changed(&self, ledger: &Ledger, directory: &DirectoryId, between: Range<u64>) -> Result<bool> {
        // The replay of an erasure changes rows without a transaction.
        if self.unsure.iter().any(|unsure| between.start < unsure.end) {
            return Ok(true);
        }

        let mut has_changed = false;
        self.read(ledger, |rows| {
            rows.scan(&rows.key(Tag::Changes, &[&directory.0]), &between.start.to_be_bytes(), |_, first| {
                has_changed = stored::<u64>(first)? < between.end;
                Ok(ControlFlow::Break(()))
            })
        })?;
        Ok(has_changed && !between.is_empty())
    }

    /// The log indexes of the transactions that name a path, one below it, or a directory above it.
    pub fn transactions_near(&self, ledger: &Ledger, path: &TreePath) -> Result<BTreeSet<u64>> {
        let mut indexes: BTreeSet<u64> = self.read(ledger, |rows| rows.below(path))?.into_iter().collect();
        for here in path.ancestors() {
            self.ledger(ledger).read(scan_prefix(
                &*self.ledger(ledger).store,
                Column::Index,
                &path_prefix(&self.bucket, &here),
                &mut |key, _| {
                    indexes.extend(index_in(key));
                    ControlFlow::Continue(())
                },
            ))?;
        }

        indexes.split_off(&self.end);
        Ok(indexes)
    }

    /// Whether a change has had no effect, because a former home has stated it too late.
    pub fn is_too_late(&self, ledger: &Ledger, index: u64) -> Result<bool> {
        self.read(ledger, |rows| Ok(rows.get::<()>(&rows.key(Tag::TooLate, &[&index.to_be_bytes()]))?.is_some()))
    }
}
