//! Keeps the nodes near the root of the state map in memory, because nearly each block changes them again.
//!
//! It has only rows that this process has made, so they need no comparison with their hashes.

use std::collections::HashMap;

use crate::block::Header;
use crate::hash::BlockHash;
use crate::store::{Batch, Column};

/// The greatest depth of a cached node. There are at most 4,369 such nodes, with under 3 MiB.
const MAX_DEPTH: u8 = 3;

/// Some rows of [`Column::Nodes`], as they are after one block.
#[derive(Default)]
pub(crate) struct NodeCache {
    block: Option<BlockHash>,
    rows: HashMap<Vec<u8>, Vec<u8>>,
}

impl NodeCache {
    /// Take over the rows that are written with a block.
    pub(crate) fn follow(&mut self, header: &Header, batch: &Batch) {
        if self.block.replace(header.hash()) != Some(header.previous) {
            self.rows.clear();
        }
        for (column, key, value) in &batch.rows {
            if *column == Column::Nodes && key.first().is_some_and(|depth| *depth <= MAX_DEPTH) {
                match value {
                    Some(value) => self.rows.insert(key.clone(), value.clone()),
                    None => self.rows.remove(key),
                };
            }
        }
    }

    /// The cache, if it shows the map after this block. It does not after a write that has failed.
    pub(crate) fn after(&self, block: &BlockHash) -> Option<&NodeCache> {
        (self.block.as_ref() == Some(block)).then_some(self)
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<&[u8]> {
        self.rows.get(key).map(Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chain::tests::Fixture;

    #[test]
    fn the_rows_of_a_block_that_was_not_written_are_never_used() {
        let failed = Fixture::new().seal().unwrap().header;
        let written = Header { time_us: failed.time_us + 1, ..failed };
        let batch = |key: &[u8]| Batch { rows: vec![(Column::Nodes, key.to_vec(), Some(vec![1]))] };
        let mut cache = NodeCache::default();
        cache.follow(&failed, &batch(&[1, 16]));
        assert!(cache.after(&failed.previous).is_none());
        cache.follow(&written, &batch(&[1, 32]));
        let cache = cache.after(&written.hash()).unwrap();
        assert_eq!((cache.get(&[1, 16]), cache.get(&[1, 32])), (None, Some(&[1][..])));
    }
}
