//! Finds a burst among the files that one account has overwritten or deleted.

use std::time::Duration;

/// A burst: this many files existed at one moment,
pub(super) const THRESHOLD: usize = 200;
/// and were lost within this time after it. So temporary files and repeated saves do not add up.
pub(super) const WINDOW: Duration = Duration::from_secs(600);
/// Up to this many losses before a pause are ordinary saves, and not the beginning of the burst after it.
const FEW: usize = 10;
const PAUSE: Duration = Duration::from_secs(120);

/// A content that was overwritten or deleted.
#[derive(Clone, Copy)]
pub(super) struct Loss {
    /// The index of the transaction that did it.
    pub(super) index: u64,
    pub(super) time_us: u64,
    /// The index of the transaction that had written it.
    pub(super) written: u64,
    /// The index at which it had been renamed shortly before, as `sed -i.bak` does; or else `index`.
    pub(super) displaced: u64,
}

pub(super) struct Found {
    pub(super) first: u64,
    pub(super) first_displaced: u64,
    /// The index at which the newest of its contents had been written.
    pub(super) last_written: u64,
    pub(super) files: usize,
    pub(super) last_us: u64,
}

/// The earliest burst in losses that are in the order of the log.
pub(super) fn find(losses: &[Loss]) -> Option<Found> {
    // Each loss counts for the bursts that begin in a range of positions, which ends with its own.
    let mut entering = vec![0_usize; losses.len()];
    for (position, loss) in losses.iter().enumerate() {
        let is_too_early = |start: &Loss| {
            start.index <= loss.written || Duration::from_micros(loss.time_us.saturating_sub(start.time_us)) > WINDOW
        };
        entering[losses[..position].partition_point(is_too_early)] += 1;
    }

    let mut count = 0;
    for (position, start) in losses.iter().enumerate() {
        count += entering[position];
        if count >= THRESHOLD {
            let lost: Vec<&Loss> = losses[position..].iter().filter(|loss| loss.written < start.index).collect();
            let follows_pause =
                |at: &usize| Duration::from_micros(lost[*at].time_us.saturating_sub(lost[at - 1].time_us)) > PAUSE;
            let saves = (1..=FEW).rfind(follows_pause).unwrap_or(0);

            let lost = &lost[saves..];
            let first_displaced = lost.iter().map(|loss| loss.displaced).min()?;
            return Some(Found {
                first: lost.first()?.index,
                first_displaced,
                last_written: lost.iter().map(|loss| loss.written).max()?,
                files: lost.len(),
                last_us: lost.last()?.time_us,
            });
        }
        count -= 1;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Losses at the indexes 1000, 1002 and so on.
    fn losses(count: u64, seconds_apart: u64, written: fn(u64) -> u64) -> Vec<Loss> {
        let loss = |n: u64| Loss {
            index: 1000 + 2 * n,
            time_us: n * seconds_apart * 1_000_000,
            written: written(n),
            displaced: 1000 + 2 * n,
        };
        (0..count).map(loss).collect()
    }

    fn found(losses: &[Loss]) -> Option<(u64, usize)> {
        find(losses).map(|burst| (burst.first, burst.files))
    }

    #[test]
    fn a_burst_needs_200_files_in_ten_minutes() {
        assert_eq!(found(&losses(199, 0, |n| n)), None);
        assert_eq!(found(&losses(200, 3, |n| n)), Some((1000, 200)));
        assert_eq!(found(&losses(900, 4, |n| n)), None);
    }

    #[test]
    fn a_save_some_minutes_earlier_is_not_part_of_the_burst() {
        let mut losses = losses(301, 0, |n| n);
        for loss in &mut losses[1..] {
            loss.time_us += 300_000_000;
        }
        assert_eq!(found(&losses), Some((1002, 300)));
    }

    #[test]
    fn files_that_never_existed_together_do_not_add_up() {
        assert_eq!(found(&losses(5000, 0, |n| 999 + 2 * n)), None);
    }

    #[test]
    fn an_earlier_save_does_not_move_the_start_before_the_files_existed() {
        assert_eq!(found(&losses(301, 0, |n| if n == 0 { 5 } else { 1001 })), Some((1002, 300)));
    }
}
