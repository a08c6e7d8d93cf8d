//! Finds out whether this node has every final block, without making one.
//!
//! More than two thirds of the stake have voted on each of them. So any other two thirds include an honest voter that has the block, or
//! still votes on it.

use std::collections::BTreeMap;

/// A question to all voters.
pub(super) struct Question {
    /// Tells its answers from those to other questions.
    pub(super) number: u64,
    /// The highest block that each node had or voted on when it was asked.
    heights: BTreeMap<u64, u64>,
}

impl Question {
    pub(super) fn new(number: u64) -> Question {
        Question { number, heights: BTreeMap::new() }
    }

    /// Only the first answer of a node counts, because the chain may never stop growing.
    pub(super) fn note_answer(&mut self, from: u64, height: u64) {
        self.heights.entry(from).or_insert(height);
    }

    pub(super) fn has_answered(&self, node: u64) -> bool {
        self.heights.contains_key(&node)
    }

    /// Whether a node knew of no block above `tip`.
    pub(super) fn is_covered(&self, node: u64, tip: u64) -> bool {
        self.heights.get(&node).is_some_and(|height| *height <= tip)
    }
}
