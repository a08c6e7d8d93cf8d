//! The files whose contents are not in the log yet, and the positions at which there were any. A tree at such a position may never
//! have existed.

use crate::inode::Inode;
use crate::stat::Id;
use crate::stream::{Stream, now_us};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// So many fit into the record of a snapshot. Beyond that, the shortest pauses between them are forgotten.
const MAX_GAPS: usize = 768;

#[derive(Debug, Default)]
pub(crate) struct Unlogged {
    state: Mutex<State>,
    last_write_us: AtomicU64,
}

#[derive(Debug, Default)]
struct State {
    files: BTreeMap<Id, Arc<Inode>>,
    /// The first change of the present gap, and when that began.
    start: u64,
    began_us: u64,
    gaps: Vec<Gap>,
}

/// A time in which the log was behind the files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Gap {
    /// The changes after which a file was missing. The log is up to date after the change `end`.
    pub(super) changes: Range<u64>,
    began_us: u64,
    /// The last write. From then on, the files were as the log has them at the end of the gap.
    pub(super) quiet_us: u64,
}

/// Add the next gap.
fn push(gaps: &mut Vec<Gap>, gap: Gap) {
    gaps.push(gap);
    if gaps.len() <= MAX_GAPS {
        return;
    }

    let pause_before = |at: &usize| gaps[*at].began_us.saturating_sub(gaps[at - 1].quiet_us);
    if let Some(at) = (1..gaps.len()).min_by_key(pause_before) {
        let later = gaps.remove(at);
        gaps[at - 1].changes.end = later.changes.end;
        gaps[at - 1].quiet_us = later.quiet_us;
    }
}

impl State {
    fn end_gap(&mut self, end: u64, quiet_us: u64) {
        if end >= self.start {
            push(&mut self.gaps, Gap { changes: self.start..end, began_us: self.began_us, quiet_us });
        }
    }
}

impl Unlogged {
    pub(crate) fn add(&self, inode: &Arc<Inode>, stream: &Stream) {
        let mut state = self.state.lock();
        if state.files.is_empty() {
            state.start = stream.last() + 1;
            state.began_us = now_us();
        }
        state.files.insert(inode.id, Arc::clone(inode));
    }

    /// One of the files may have changed just now.
    pub(crate) fn note_write(&self) {
        self.last_write_us.store(now_us(), Ordering::Relaxed);
    }

    /// The log has the file from the change with this number on.
    pub(crate) fn remove(&self, id: Id, number: u64) {
        let mut state = self.state.lock();
        if state.files.remove(&id).is_some() && state.files.is_empty() {
            state.end_gap(number, self.last_write_us.load(Ordering::Relaxed));
        }
    }

    pub(super) fn all(&self) -> Vec<Arc<Inode>> {
        self.state.lock().files.values().cloned().collect()
    }

    /// The gaps up to a snapshot after this change.
    pub(super) fn take_gaps(&self, change: u64) -> Vec<Gap> {
        let mut state = self.state.lock();
        if !state.files.is_empty() {
            state.end_gap(change, now_us());
            state.start = change + 1;
        }
        std::mem::take(&mut state.gaps)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_too_many_gaps_the_longest_pauses_stay() {
        let (mut gaps, mut time_us) = (Vec::new(), 0);
        for number in 0..10_000 {
            time_us += if number % 20 == 0 { 1_000_000 } else { 1 + number % 7 };
            push(&mut gaps, Gap { changes: 3 * number..3 * number + 2, began_us: time_us, quiet_us: time_us + 5 });
            time_us += 5;
        }

        assert_eq!((gaps.len(), gaps[0].changes.start, gaps[MAX_GAPS - 1].quiet_us), (MAX_GAPS, 0, time_us));
        assert!(gaps.windows(2).all(|pair| pair[0].changes.end + 1 == pair[1].changes.start));
        assert!((0..10_000).step_by(20).all(|number| gaps.iter().any(|gap| gap.changes.start == 3 * number)));
    }
}
