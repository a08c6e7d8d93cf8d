//! Which packs a check reads. Each pack belongs to one of twelve shares, and those that were read longest ago come first.

use serde::{Deserialize, Serialize};
use wizefs_api::clock::{WEEK, age};
use wizefs_stores::format::PackName;

const COUNT: usize = 12;
/// A check reads further shares until it has this many bytes, so a small store is read completely.
const LEAST_BYTES: u64 = 64 << 20;

/// When each share was last read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Shares([Option<u64>; COUNT]);

pub(super) fn share_of(pack: &PackName) -> usize {
    let [first, second, ..] = *blake3::hash(pack.name.as_bytes()).as_bytes();
    usize::from(u16::from_le_bytes([first, second])) % COUNT
}

impl Shares {
    pub(super) fn all() -> Vec<usize> {
        (0..COUNT).collect()
    }

    /// The shares for a check: the oldest, and all that could not wait another week. The store was added at `since_us`.
    pub(super) fn due(&self, now_us: u64, since_us: u64, bytes_of: impl Fn(usize) -> u64) -> Vec<usize> {
        let age_of = |share: &usize| age(now_us, self.0[*share].unwrap_or(since_us));
        let mut shares = Shares::all();
        shares.sort_by_key(|share| std::cmp::Reverse(age_of(share)));

        let mut bytes = 0;
        shares.retain(|share| {
            let is_due = bytes < LEAST_BYTES || age_of(share) >= WEEK * COUNT as u32;
            bytes += bytes_of(*share);
            is_due
        });
        shares
    }

    pub(super) fn note_read(&mut self, shares: &[usize], time_us: u64) {
        for share in shares {
            self.0[*share] = Some(time_us);
        }
    }

    /// Each pack that the store had at this time has been read since.
    pub(super) fn all_read_us(&self) -> Option<u64> {
        self.0.into_iter().min().flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WEEK_US: u64 = WEEK.as_secs() * 1_000_000;

    #[test]
    fn twelve_checks_read_everything_and_missed_ones_are_made_up_for() {
        let mut shares = Shares::default();
        assert_eq!(shares.due(WEEK_US, 0, |_| 1 << 20).len(), 12);

        for week in 1..=40 {
            let due = shares.due(week * WEEK_US, 0, |_| 1 << 30);
            assert_eq!(due.len(), 1);
            shares.note_read(&due, week * WEEK_US);
            assert_eq!(shares.all_read_us(), week.checked_sub(12).map(|weeks| (weeks + 1) * WEEK_US));
        }
        assert_eq!(shares.due(45 * WEEK_US, 0, |_| 1 << 30).len(), 5);
    }
}
