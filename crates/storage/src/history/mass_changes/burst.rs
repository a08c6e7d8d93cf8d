//! Finds a burst among the files that one account has overwritten or deleted.

use std::time::Duration;

/// A burst: this many files existed at one moment,
pub(super) const THRESHOLD: usize = 200;
/// and were lost within this time after it. So temporary files and repeated saves do not add up.
pub(super) const WINDOW: Duration = Duration::from_secs(600);
/// Up to this many losses before a pause are ordinary saves, and not the beginning of the burst after it.
const FEW: usize = 10;
/// A pause is twice as long as the gaps within the burst, but no shorter and no longer than these.
const SHORTEST_PAUSE_US: u64 = 1_000_000;
const LONGEST_PAUSE_US: u64 = 120_000_000;
/// A pause before a put is longer by the time in which a slow disk writes that file.
const BYTES_PER_US: u64 = 10;

/// A content that was overwritten or deleted.
#[derive(Clone, Copy)]
pub(super) struct Loss {
    /// The index of the transaction that did it.
    pub(super) index: u64,
    pub(super) time_us: u64,
    /// The index of the transaction that had written it.
    pub(super) written: u64,
    /// The time of that transaction, or of a rename shortly before, as `sed -i.bak` makes one.
    pub(super) displaced_us: u64,
}

/// Any change of an account.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub(super) time_us: u64,
    /// The size of the file that it puts.
    pub(super) bytes: u64,
}

/// The end of the account's last pause before a burst. Its `steps` include changes that do not count, because an attack may reach
/// `.git`, new files or excluded ones first.
pub(super) fn beginning_us(lost: &[Loss], steps: &[Step]) -> u64 {
    let mut times: Vec<u64> = lost.iter().map(|loss| loss.displaced_us).collect();
    times.sort_unstable();
    // Before the longest kind of pause, the smaller part of the losses is earlier work.
    let earlier = (1..=times.len() / 2).rfind(|at| times[*at] - times[at - 1] > LONGEST_PAUSE_US).unwrap_or(0);
    let certain = &times[earlier + FEW..earlier + THRESHOLD / 2];
    let longest_gap_us = certain.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0);
    let pause_us = (2 * longest_gap_us).clamp(SHORTEST_PAUSE_US, LONGEST_PAUSE_US);

    // The put of a large file may be recorded after those of later ones.
    let mut steps: Vec<&Step> = steps.iter().filter(|step| step.time_us <= certain[0] + LONGEST_PAUSE_US).collect();
    steps.sort_by_key(|step| std::cmp::Reverse(step.time_us));
    let mut beginning_us = certain[0].saturating_sub(pause_us);
    for step in steps {
        if step.time_us >= beginning_us {
            beginning_us = beginning_us.min(step.time_us.saturating_sub(pause_us + step.bytes / BYTES_PER_US));
        }
    }
    beginning_us
}

/// The earliest burst in losses that are in the order of the log. It has at least [`THRESHOLD`] of them.
pub(super) fn find(losses: &[Loss]) -> Option<Vec<Loss>> {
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
            return Some(losses[position..].iter().filter(|loss| loss.written < start.index).copied().collect());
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
            displaced_us: n * seconds_apart * 1_000_000,
        };
        (0..count).map(loss).collect()
    }

    fn found(losses: &[Loss]) -> Option<(u64, usize)> {
        find(losses).map(|lost| (lost[0].index, lost.len()))
    }

    #[test]
    fn a_burst_needs_200_files_in_ten_minutes() {
        assert_eq!(found(&losses(199, 0, |n| n)), None);
        assert_eq!(found(&losses(200, 3, |n| n)), Some((1000, 200)));
        assert_eq!(found(&losses(900, 4, |n| n)), None);
    }

    #[test]
    fn a_burst_begins_after_the_last_pause() {
        /// Some saves at 100 s, and a burst from `start` on. Times are in seconds.
        fn beginning(saves: usize, (start, apart): (u64, u64), others: &[(u64, u64)]) -> u64 {
            let seconds = std::iter::repeat_n(100, saves).chain((0..200).map(|n| start + n * apart));
            let loss = |second: u64| Loss { displaced_us: second * 1_000_000, ..losses(1, 0, |_| 0)[0] };
            let steps = seconds.clone().map(|second| (second, 0)).chain(others.iter().copied());
            let steps: Vec<Step> = steps.map(|(second, bytes)| Step { time_us: second * 1_000_000, bytes }).collect();
            beginning_us(&seconds.map(loss).collect::<Vec<_>>(), &steps) / 1_000_000
        }

        assert_eq!(beginning(1, (105, 0), &[]), 104);
        assert_eq!(beginning(1, (105, 0), &[(101, 0), (103, 0), (104, 0)]), 102, "files that do not count came first");
        assert_eq!(beginning(1, (105, 3), &[]), 94, "it is slow");
        assert_eq!(beginning(1, (105, 0), &[(106, 60_000_000)]), 99, "a large file came between");
        assert_eq!(beginning(50, (105, 0), &[]), 90, "many losses before a short pause are part of it");
        assert_eq!(beginning(50, (400, 0), &[]), 399);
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
