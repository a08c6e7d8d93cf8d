//! The files whose contents are not in the log yet, and the positions at which there were any. A tree at such a position may never
//! have existed.

use crate::inode::Inode;
use crate::stat::Id;
use crate::stream::Stream;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

/// Further gaps between two snapshots are merged with the last one.
const MAX_GAPS: usize = 16;

#[derive(Debug, Default)]
pub(crate) struct Unlogged(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    files: BTreeMap<Id, Arc<Inode>>,
    /// The first change of the present gap.
    start: u64,
    gaps: Vec<Range<u64>>,
}

impl State {
    fn end_gap(&mut self, end: u64) {
        let is_full = self.gaps.len() == MAX_GAPS;
        match self.gaps.last_mut() {
            _ if end <= self.start => {}
            Some(last) if is_full || last.end >= self.start => last.end = end,
            _ => self.gaps.push(self.start..end),
        }
    }
}

impl Unlogged {
    pub(crate) fn add(&self, inode: &Arc<Inode>, stream: &Stream) {
        let mut state = self.0.lock();
        if state.files.is_empty() {
            state.start = stream.last() + 1;
        }
        state.files.insert(inode.id, Arc::clone(inode));
    }

    /// The log has the file from the change with this number on.
    pub(crate) fn remove(&self, id: Id, number: u64) {
        let mut state = self.0.lock();
        if state.files.remove(&id).is_some() && state.files.is_empty() {
            state.end_gap(number);
        }
    }

    pub(super) fn all(&self) -> Vec<Arc<Inode>> {
        self.0.lock().files.values().cloned().collect()
    }

    /// The gaps up to a snapshot after this change.
    pub(super) fn take_gaps(&self, change: u64) -> Vec<Range<u64>> {
        let mut state = self.0.lock();
        if !state.files.is_empty() {
            state.end_gap(change);
            state.start = change + 1;
        }
        std::mem::take(&mut state.gaps)
    }
}
