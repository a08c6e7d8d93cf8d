//! Checks the CRC of a stored member, whose bytes can be read in any order.

use super::member::Member;
use crc32fast::Hasher;
use std::collections::BTreeMap;
use std::io;

/// Largest number of separate ranges that are kept. Programs that need more read at random, and never the whole member.
const PARTS_MAX: usize = 1024;

/// The ranges of a member that have been read.
#[derive(Debug, Default)]
pub(super) struct Seen {
    /// Ranges that do not touch: start, end and CRC.
    parts: BTreeMap<u64, (u64, Hasher)>,
    /// Whether the CRC of the whole member is correct. `None` until everything has been read.
    fits: Option<bool>,
}

impl Seen {
    /// Note that `bytes` of `member` were read from `offset` on.
    ///
    /// # Errors
    /// `InvalidData` if the whole member has been read, and its CRC is wrong.
    pub(super) fn read(&mut self, member: &Member, offset: u64, bytes: &[u8]) -> io::Result<()> {
        if self.fits.is_none() {
            self.note(offset, bytes);
            let whole = self.parts.get(&0).filter(|(end, _)| *end == member.size);
            self.fits = whole.map(|(_, crc)| member.crc.is_none_or(|expect| crc.clone().finalize() == expect));
        }
        match self.fits {
            Some(false) => Err(io::Error::new(io::ErrorKind::InvalidData, "its checksum is wrong")),
            _ => Ok(()),
        }
    }

    /// Add the ranges of `bytes` that are new.
    fn note(&mut self, offset: u64, bytes: &[u8]) {
        let mut at = offset;
        let end = offset + bytes.len() as u64;
        while at < end {
            let before = self.parts.range(..=at).next_back().map_or(0, |(_, (end, _))| *end);
            at = at.max(before);
            if at >= end {
                break;
            }
            let until = self.parts.range(at..end).next().map_or(end, |(&next, _)| next);
            let mut crc = Hasher::new();
            crc.update(&bytes[(at - offset) as usize..(until - offset) as usize]);
            self.add(at, until, crc);
            at = until;
        }
    }

    /// Add a range that does not overlap with others, and join it with those that it touches.
    fn add(&mut self, mut from: u64, mut end: u64, mut crc: Hasher) {
        if let Some((&before, (until, _))) = self.parts.range(..from).next_back()
            && *until == from
            && let Some((_, mut joined)) = self.parts.remove(&before)
        {
            joined.combine(&crc);
            (from, crc) = (before, joined);
        }
        if let Some((until, behind)) = self.parts.remove(&end) {
            crc.combine(&behind);
            end = until;
        }
        if self.parts.len() < PARTS_MAX || from == 0 {
            self.parts.insert(from, (end, crc));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn parts_in_any_order_have_the_checksum_of_the_whole(reads in prop::collection::vec((0..300_usize, 1..80_usize), 0..40)) {
            let content: Vec<u8> = (0..300_u32).map(|i| (i * i % 251) as u8).collect();
            let mut seen = Seen::default();
            for (from, len) in reads.into_iter().chain((0..300).step_by(50).map(|from| (from, 50))) {
                let end = content.len().min(from + len);
                seen.note(from as u64, &content[from..end]);
                prop_assert!(seen.parts.iter().zip(seen.parts.iter().skip(1)).all(|(a, b)| a.1.0 < *b.0));
            }
            let (end, crc) = seen.parts.remove(&0).unwrap();
            prop_assert_eq!((end, crc.finalize()), (300, crc32fast::hash(&content)));
            prop_assert!(seen.parts.is_empty());
        }
    }
}
