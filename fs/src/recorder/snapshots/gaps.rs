//! The files whose contents are not in the log yet, and the positions at which there were any. A tree at such a position may never
//! have existed.

use crate::inode::Inode;
use crate::stat::Id;
use crate::stream::{Stream, now_us};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

/// So many fit into the record of a snapshot. Beyond that, the shortest pauses between them are forgotten.
const MAX_GAPS: usize = 768;
/// A file that is missing for this long gets a gap of its own, so that it concerns only its folder.
const LONG_US: u64 = 1_000_000;
const MAX_LONG_GAPS: usize = 256;

#[derive(Debug, Default)]
pub(crate) struct Unlogged(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// Each with the first change of its gap, and the time at which that began.
    files: BTreeMap<Id, (Arc<Inode>, u64, u64)>,
    gaps: Gaps,
}

/// A time in which the log was behind the files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Gap {
    /// The changes after which a file was missing. The log has it after the change `end`.
    pub(super) changes: Range<u64>,
    began_us: u64,
    /// The last write. From then on, the files were as the log has them at the end of the gap.
    pub(super) quiet_us: u64,
}

#[derive(Debug, Default)]
pub(super) struct Gaps {
    /// In order, and without overlaps.
    pub(super) joined: Vec<Gap>,
    /// Each is about the file of the change at its end.
    pub(super) long: Vec<Gap>,
}

/// Add a gap that ends no earlier than the others.
fn push(gaps: &mut Vec<Gap>, mut gap: Gap) {
    while let Some(earlier) = gaps.pop_if(|earlier| earlier.changes.end >= gap.changes.start) {
        gap.changes = earlier.changes.start.min(gap.changes.start)..earlier.changes.end.max(gap.changes.end);
        gap.began_us = gap.began_us.min(earlier.began_us);
        gap.quiet_us = gap.quiet_us.max(earlier.quiet_us);
    }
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

impl Unlogged {
    pub(crate) fn add(&self, inode: &Arc<Inode>, stream: &Stream) {
        self.0.lock().files.insert(inode.id, (Arc::clone(inode), stream.last() + 1, now_us()));
    }

    /// The log has the file from the change with this number on. It was last written at `quiet_us`.
    pub(crate) fn remove(&self, id: Id, number: u64, quiet_us: u64) {
        let State { files, gaps } = &mut *self.0.lock();
        let Some((_, start, began_us)) = files.remove(&id).filter(|(_, start, _)| number >= *start) else { return };

        let gap = Gap { changes: start..number, began_us, quiet_us };
        if now_us().saturating_sub(began_us) >= LONG_US && gaps.long.len() < MAX_LONG_GAPS {
            gaps.long.push(gap);
        } else {
            push(&mut gaps.joined, gap);
        }
    }

    pub(super) fn all(&self) -> Vec<Arc<Inode>> {
        self.0.lock().files.values().map(|(inode, ..)| Arc::clone(inode)).collect()
    }

    /// The gaps up to a snapshot after this change.
    pub(super) fn take_gaps(&self, change: u64) -> Gaps {
        let State { files, gaps } = &mut *self.0.lock();
        for (_, start, began_us) in files.values_mut().filter(|(_, start, _)| change >= *start) {
            push(&mut gaps.joined, Gap { changes: *start..change, began_us: *began_us, quiet_us: now_us() });
            *start = change + 1;
        }
        std::mem::take(gaps)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_that_overlap_become_one_with_the_later_write() {
        let mut gaps = Vec::new();
        for (changes, quiet_us) in [(1..1, 10), (3..3, 30), (5..6, 50), (3..7, 40), (8..8, 80)] {
            push(&mut gaps, Gap { changes, began_us: 0, quiet_us });
        }
        let found: Vec<_> = gaps.into_iter().map(|gap| (gap.changes, gap.quiet_us)).collect();
        assert_eq!(found, [(1..1, 10), (3..7, 50), (8..8, 80)]);
    }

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
