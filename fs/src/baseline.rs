//! The baseline of a file says what it must contain: its recorded content, with the writes of programs on top.
//!
//! It works in the groups of the inner hashes. A group that a program has written has a checksum, and any other its recorded hash. A
//! group is compared before a write changes a part of it, so the new checksum covers no damage.

mod recorded;
mod sums;

pub(crate) use recorded::{Recorded, are_sound};

use crate::ranges::Ranges;
use crate::stat::Stat;
use crate::verified::GROUP_BYTES;
use blake3::hazmat::ChainingValue;
use std::ops::Range;
use std::sync::Arc;
use sums::{Sums, sum_of, trimmed};

pub(crate) const EVERYTHING: Range<u64> = 0..u64::MAX;

/// The default knows nothing, so every content fits it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Baseline {
    pub(crate) recorded: Option<Arc<Recorded>>,
    /// This many recorded bytes have not been truncated.
    recorded_bytes: u64,
    /// `None` if the file may grow without a request.
    size: Option<u64>,
    sums: Sums,
    /// The groups whose bytes are unknown, unless they have a checksum.
    unknown: Ranges,
    is_written: bool,
    /// If programs may write without a request: the modification time and the size which show that they have not.
    stamp: Option<(i64, u64)>,
}

/// The present bytes of the known groups that a change covers only in part.
pub(crate) type Edges = Vec<(u64, Vec<u8>)>;

/// The groups that have some of these bytes.
pub(crate) fn groups_of(bytes: &Range<u64>) -> Range<u64> {
    if bytes.is_empty() { 0..0 } else { bytes.start / GROUP_BYTES..bytes.end.div_ceil(GROUP_BYTES) }
}

/// The groups that have some of these bytes, and others too.
pub(crate) fn partial_groups(bytes: &Range<u64>) -> Vec<u64> {
    let ends = [bytes.start, bytes.end].into_iter().filter(|offset| offset % GROUP_BYTES != 0 && !bytes.is_empty());
    let mut groups: Vec<u64> = ends.map(|offset| offset / GROUP_BYTES).collect();
    groups.dedup();
    groups
}

impl Baseline {
    pub(crate) fn empty() -> Baseline {
        Baseline { size: Some(0), is_written: true, ..Baseline::default() }
    }

    pub(crate) fn of(size: u64, blake3: [u8; 32]) -> Baseline {
        let recorded = Some(Arc::new(Recorded::new(size, blake3)));
        Baseline { recorded, recorded_bytes: size, size: Some(size), ..Baseline::default() }
    }

    pub(crate) fn sees_all_writes(&self) -> bool {
        self.size.is_some()
    }

    /// Whether it is certain that no program has written the file, which has these attributes now.
    pub(crate) fn is_unwritten(&self, stat: &Stat) -> bool {
        !self.is_written && self.stamp.is_none_or(|stamp| stamp == (stat.mtime_ns, stat.size))
    }

    /// From now on, programs may append without a request. `stat` is `None` if the times would not show a write.
    pub(crate) fn expect_unseen(&mut self, stat: Option<&Stat>) {
        if let Some(size) = self.size.take()
            && self.sums.get(size / GROUP_BYTES).is_some()
        {
            self.forget(size / GROUP_BYTES..u64::MAX);
        }

        match stat {
            Some(stat) => _ = self.stamp.get_or_insert((stat.mtime_ns, stat.size)),
            None => self.is_written = true,
        }
    }

    /// A program has set the modification time.
    pub(crate) fn restamp(&mut self, before: &Stat, after: &Stat) {
        if self.stamp.is_some() {
            self.is_written = !self.is_unwritten(before);
            self.stamp = Some((after.mtime_ns, before.size));
        }
    }

    /// The bytes of these groups are unknown from now on.
    pub(crate) fn forget(&mut self, groups: Range<u64>) {
        self.sums.remove(&groups);
        self.unknown.add(groups);
    }

    pub(crate) fn allows_size(&self, found: u64) -> bool {
        match self.size {
            Some(size) => found == size,
            None => found >= self.recorded_bytes || self.unknown.contains((self.recorded_bytes - 1) / GROUP_BYTES),
        }
    }

    /// Whether a group is known to need other bytes. The last one of a file may be short. `hash` is that of these bytes, if
    /// the caller has it.
    pub(crate) fn differs(&self, group: u64, bytes: &[u8], hash: Option<ChainingValue>) -> bool {
        if let Some(sum) = self.sums.get(group) {
            return sum != sum_of(bytes);
        }
        if self.unknown.contains(group) {
            return false;
        }

        let length = self.recorded_bytes.saturating_sub(group * GROUP_BYTES).min(GROUP_BYTES);
        let Some((old, rest)) = bytes.split_at_checked(length as usize) else { return true };
        if self.sees_all_writes() && !trimmed(rest).is_empty() {
            return true;
        }
        let hash = hash.filter(|_| rest.is_empty());
        length > 0 && self.recorded.as_ref().is_some_and(|recorded| recorded.differs(group, old, hash))
    }

    /// Read these groups before a change. `read` gets a range, and returns `None` if it cannot be read.
    pub(crate) fn edges(&self, groups: Vec<u64>, mut read: impl FnMut(Range<u64>) -> Option<Vec<u8>>) -> Edges {
        let mut edges = Edges::new();
        let Some(size) = self.size else { return edges };

        for group in groups {
            let start = group * GROUP_BYTES;
            let is_known = self.sums.get(group).is_some() || !self.unknown.contains(group);
            if start >= size {
                edges.push((group, Vec::new()));
            } else if is_known && let Some(present) = read(start..size.min(start + GROUP_BYTES)) {
                edges.push((group, present));
            }
        }
        edges
    }

    pub(crate) fn note_write(&mut self, offset: u64, data: &[u8], mut edges: Edges) {
        let bytes = offset..offset + data.len() as u64;
        let Some(size) = self.size.filter(|_| !data.is_empty()) else { return self.note_other(&bytes, self.size) };
        self.is_written = true;
        self.size = Some(size.max(bytes.end));

        for group in groups_of(&bytes) {
            let start = group * GROUP_BYTES;
            let part = bytes.start.max(start)..bytes.end.min(start + GROUP_BYTES);
            let new = &data[(part.start - offset) as usize..(part.end - offset) as usize];

            if part.start == start && part.end >= size.min(start + GROUP_BYTES) {
                self.sums.set(group, new);
            } else if let Some((_, edge)) = edges.iter_mut().find(|(other, _)| *other == group) {
                edge.resize(edge.len().max((part.end - start) as usize), 0);
                edge[(part.start - start) as usize..][..new.len()].copy_from_slice(new);
                self.sums.set(group, edge);
            } else {
                self.forget(group..group + 1);
            }
        }
    }

    /// The file has become shorter.
    pub(crate) fn note_truncation(&mut self, size: u64, edges: &Edges) {
        if !self.sees_all_writes() {
            return self.note_other(&(size..u64::MAX), None);
        }
        if size == 0 {
            *self = Baseline::empty();
            return;
        }

        let group = size / GROUP_BYTES;
        self.is_written = true;
        self.size = Some(size);
        self.recorded_bytes = self.recorded_bytes.min(size);
        self.sums.remove(&(group..u64::MAX));

        match edges.first().and_then(|(_, edge)| edge.get(..(size % GROUP_BYTES) as usize)) {
            Some(kept) => self.sums.set(group, kept),
            None => self.forget(group..group + 1),
        }
    }

    /// These bytes have changed in a way that the node does not know, and the file has this size now.
    pub(crate) fn note_other(&mut self, bytes: &Range<u64>, size: Option<u64>) {
        self.is_written = true;
        self.forget(groups_of(bytes));
        match size {
            Some(size) if self.sees_all_writes() => self.size = Some(size),
            _ => self.expect_unseen(None),
        }
    }
}
