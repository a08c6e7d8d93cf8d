//! A set of numbers, kept as ranges.

use std::collections::BTreeMap;
use std::ops::Range;

/// Ranges that neither overlap nor touch.
#[derive(Debug, Clone, Default)]
pub(crate) struct Ranges(BTreeMap<u64, u64>);

impl Ranges {
    /// Add `range`.
    pub(crate) fn add(&mut self, range: Range<u64>) {
        let (mut start, mut end) = (range.start, range.end);
        if start >= end {
            return;
        }
        let touching: Vec<u64> =
            self.0.range(..=end).rev().take_while(|(_, until)| **until >= start).map(|(from, _)| *from).collect();
        for from in touching {
            let until = self.0.remove(&from).unwrap_or(from);
            (start, end) = (start.min(from), end.max(until));
        }
        self.0.insert(start, end);
    }

    /// Split `range` into pieces, in order. Each piece says whether it is in these ranges.
    pub(crate) fn split(&self, range: Range<u64>) -> Vec<(Range<u64>, bool)> {
        let mut pieces = Vec::new();
        let mut at = range.start;
        let first = self.0.range(..=at).next_back().map_or(at, |(from, _)| *from);
        for (&from, &until) in self.0.range(first..range.end) {
            let (from, until) = (from.max(at), until.min(range.end));
            if from >= until {
                continue;
            }
            if at < from {
                pieces.push((at..from, false));
            }
            pieces.push((from..until, true));
            at = until;
        }
        if at < range.end {
            pieces.push((at..range.end, false));
        }
        pieces
    }

    pub(crate) fn contains(&self, number: u64) -> bool {
        self.0.range(..=number).next_back().is_some_and(|(_, until)| number < *until)
    }

    /// All ranges, in ascending order.
    pub(crate) fn all(&self) -> Vec<Range<u64>> {
        self.0.iter().map(|(&from, &until)| from..until).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn ranges_know_their_bytes(added in prop::collection::vec((0..60_u64, 0..20_u64), 0..12), from in 0..60_u64, len in 0..60_u64) {
            let mut ranges = Ranges::default();
            let mut bytes = [false; 200];
            for (from, len) in added {
                ranges.add(from..from + len);
                bytes[from as usize..(from + len) as usize].fill(true);
            }
            let all = ranges.all();
            prop_assert!(all.windows(2).all(|pair| pair[0].end < pair[1].start));
            let mut at = from;
            for (piece, is_in) in ranges.split(from..from + len) {
                prop_assert_eq!(piece.start, at);
                prop_assert!(piece.start < piece.end);
                prop_assert!(bytes[piece.start as usize..piece.end as usize].iter().all(|&byte| byte == is_in));
                at = piece.end;
            }
            prop_assert_eq!(at, from + len);
        }
    }
}
