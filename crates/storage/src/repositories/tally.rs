//! What is counted about the contents of a bucket that are not kept.

use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_ledger::{Replaced, TreePath};

/// The number of paths that a tally remembers of the missed contents.
const MOST_NAMED: usize = 3;

/// Why present contents are not kept.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Obstacle {
    /// Nobody has tried to store them yet.
    #[default]
    None,
    Unreadable,
    Space,
    Disk,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Tally {
    /// Everything here is about the log up to this size.
    pub followed: u64,
    /// Whether the contents that the bucket had at its beginning are still coming in.
    pub is_initial: bool,
    /// Whether the tree must be compared with the packs.
    pub needs_survey: bool,
    /// The number of rows of `Unkept`, and the sum of their sizes.
    pub unkept: u64,
    pub unkept_bytes: u64,
    pub obstacle: Obstacle,
    /// The last transaction that replaced a content which is not kept.
    pub gap: Option<u64>,
    /// The number of replaced contents that should be kept and are not, and when the last one was replaced.
    pub missed: u64,
    pub missed_us: u64,
    /// The number of those that no `sync` has named yet.
    pub unreported: u64,
    /// The stored paths of the last few.
    pub missed_paths: Vec<TreePath>,
    pub lost: Lost,
    /// The size of the largest content that was overwritten without a repair copy, and when that was.
    pub largest_copied: (u64, u64),
    /// What was replaced before this position may have been dropped or erased.
    pub dropped: u64,
}

/// The established or held contents that are gone. This counts only until the problem `bytes-lost` is acknowledged.
#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Lost {
    pub count: u64,
    /// The stored paths of the first few.
    pub paths: Vec<TreePath>,
}

impl Tally {
    /// For a bucket that has a history already.
    pub fn beginning_at(followed: u64) -> Tally {
        Tally { followed, is_initial: true, needs_survey: true, ..Tally::default() }
    }

    /// That size, unless it was overwritten before a time.
    pub(crate) fn headroom(&self, since_us: u64) -> u64 {
        let (size, time_us) = self.largest_copied;
        if time_us >= since_us { size } else { 0 }
    }

    /// Note a replaced content that is not kept, and whether it should be.
    pub(crate) fn note_gap(&mut self, replaced: &Replaced, is_missed: bool) {
        self.gap = self.gap.max(Some(replaced.index));
        if is_missed {
            self.missed += 1;
            self.unreported += 1;
            self.missed_us = replaced.time_us;
            self.missed_paths.retain(|path| *path != replaced.path);
            self.missed_paths.insert(0, replaced.path.clone());
            self.missed_paths.truncate(MOST_NAMED);
        }
    }
}
