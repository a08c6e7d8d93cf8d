//! Decides when a bucket gets its next automatic snapshot.
//!
//! It follows the wall clock, as all background work of a node does.

use crate::recorder::{Occasion, Recorder};
use crate::stream::now_us;
use parking_lot::{Condvar, Mutex};
use std::time::Duration;

/// A snapshot follows when programs have been quiet this long,
const QUIET: Duration = Duration::from_secs(2);
/// but no sooner than this after the last one.
const MIN_INTERVAL: Duration = Duration::from_secs(10);
/// Any change gets a snapshot within this time,
const MAX_INTERVAL: Duration = Duration::from_secs(60);
/// unless the last one had large files. The pause after it is this many times their hash time.
const PAUSE_FACTOR: u32 = 10;

#[derive(Debug, Default)]
pub(crate) struct Schedule {
    times: Mutex<Times>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct Times {
    /// The first change since the last snapshot.
    first_change_us: Option<u64>,
    last_of_program_us: Option<u64>,
    /// No snapshot is due for `pause` from this moment on.
    paused_us: u64,
    pause: Duration,
    /// Of the large files in the last snapshot.
    hash_time: Duration,
    is_urgent: bool,
    is_stopping: bool,
}

/// How long ago a moment was. One far in the future counts as long ago, so that a wrong clock cannot postpone a snapshot for ever.
fn age(now_us: u64, then_us: u64) -> Duration {
    Duration::from_micros(now_us.abs_diff(then_us))
}

impl Times {
    /// The time until the next snapshot is due. `None` if nothing has changed.
    fn time_left(&self, now_us: u64) -> Option<Duration> {
        let first_us = self.first_change_us?;
        if self.is_urgent {
            return Some(Duration::ZERO);
        }

        let mut left = MAX_INTERVAL.saturating_sub(age(now_us, first_us));
        if let Some(last_us) = self.last_of_program_us {
            left = left.min(QUIET.saturating_sub(age(now_us, last_us)));
        }
        Some(left.max(self.pause_left(now_us)))
    }

    fn pause_left(&self, now_us: u64) -> Duration {
        self.pause.saturating_sub(age(now_us, self.paused_us))
    }
}

impl Schedule {
    pub(super) fn note_change(&self, is_of_program: bool) {
        let now_us = now_us();
        let mut times = self.times.lock();
        if times.first_change_us.is_none() || (is_of_program && times.last_of_program_us.is_none()) {
            self.changed.notify_one();
        }

        times.first_change_us.get_or_insert(now_us);
        if is_of_program {
            times.last_of_program_us = Some(now_us);
        }
    }

    /// Take the next snapshot at once.
    pub(crate) fn hurry(&self) {
        self.times.lock().is_urgent = true;
        self.changed.notify_one();
    }

    pub(super) fn note_snapshot(&self) {
        let mut times = self.times.lock();
        times.first_change_us = None;
        times.is_urgent = false;
        times.last_of_program_us = None;
        times.hash_time = Duration::ZERO;
        drop(times);
        self.pause(MIN_INTERVAL);
    }

    /// A large file of a snapshot has taken this long.
    pub(crate) fn note_hash(&self, duration: Duration) {
        let mut times = self.times.lock();
        times.hash_time += duration;
        let total = times.hash_time;
        drop(times);
        self.pause(total * PAUSE_FACTOR);
    }

    fn pause(&self, duration: Duration) {
        let now_us = now_us();
        let mut times = self.times.lock();
        times.pause = times.pause_left(now_us).max(duration);
        times.paused_us = now_us;
    }

    /// Whether programs have changed anything since the last snapshot.
    pub(crate) fn has_changes_of_programs(&self) -> bool {
        self.times.lock().last_of_program_us.is_some()
    }

    /// If a snapshot is due, the age of its first change.
    fn take_due(&self) -> Option<Duration> {
        let now_us = now_us();
        let mut times = self.times.lock();
        if times.time_left(now_us) != Some(Duration::ZERO) {
            return None;
        }

        times.is_urgent = false;
        Some(age(now_us, times.first_change_us?))
    }

    /// Wait until a snapshot is due. Returns false when the bucket closes.
    fn wait(&self) -> bool {
        let mut times = self.times.lock();
        while !times.is_stopping {
            match times.time_left(now_us()) {
                None => self.changed.wait(&mut times),
                Some(Duration::ZERO) => return true,
                Some(left) => _ = self.changed.wait_for(&mut times, left),
            }
        }
        false
    }

    pub(crate) fn stop(&self) {
        self.times.lock().is_stopping = true;
        self.changed.notify_all();
    }
}

impl Recorder {
    /// The thread that takes automatic snapshots. It does not yield to programs, because they wait while it holds the gate.
    pub(crate) fn take_snapshots(&self) {
        while self.snapshots.schedule.wait() {
            self.take_due_snapshot();
        }
    }

    /// Take the automatic snapshot, if it is due.
    pub(crate) fn take_due_snapshot(&self) {
        let schedule = &self.snapshots.schedule;
        let Some(age) = schedule.take_due() else { return };
        if !self.refresh_snapshots() {
            return schedule.note_snapshot();
        }

        // Freezing a large file that a worker hashes would start that again, and delay the log.
        let is_hashing = self.snapshots.unlogged.all().iter().any(|inode| inode.writing.lock().hashing.is_some());
        let must_wait = (is_hashing && age < MAX_INTERVAL) || self.stream.sink().admits().is_err();
        if !must_wait && let Err(error) = self.take_snapshot(Occasion::Timer) {
            tracing::warn!(%error, "cannot take a snapshot");
        }
        schedule.pause(QUIET);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND_US: u64 = 1_000_000;

    /// The first second from `start` on at which a snapshot is due, for changes at these seconds after a snapshot at second 1000.
    fn due(start: u64, first: Option<u64>, last_of_program: Option<u64>, pause: u64) -> Option<u64> {
        let times = Times {
            first_change_us: first.map(|second| second * SECOND_US),
            last_of_program_us: last_of_program.map(|second| second * SECOND_US),
            paused_us: 1000 * SECOND_US,
            pause: Duration::from_secs(pause),
            ..Times::default()
        };
        (start..9000).find(|second| times.time_left(second * SECOND_US) == Some(Duration::ZERO))
    }

    #[test]
    fn a_snapshot_is_due_after_a_quiet_moment_or_a_minute() {
        assert_eq!(due(1000, None, None, 10), None);
        assert_eq!(due(1000, Some(1000), None, 0), Some(1060));
        assert_eq!(due(1005, Some(1000), Some(1005), 0), Some(1007));
        assert_eq!(due(1005, Some(1000), Some(1005), 10), Some(1010));
        assert_eq!(due(1059, Some(1000), Some(1059), 10), Some(1060));
        assert_eq!(due(1059, Some(1000), Some(1059), 900), Some(1900));
    }

    #[test]
    fn a_clock_that_is_set_back_at_most_doubles_the_wait() {
        for start in 0..=1000 {
            let waited = due(start, Some(1000), None, 10).unwrap() - start;
            assert!(waited <= 2 * MAX_INTERVAL.as_secs(), "{waited} s from second {start}");
        }
    }
}
