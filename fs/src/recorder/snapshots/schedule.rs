//! Decides when a bucket gets its next automatic snapshot.

use crate::recorder::{Occasion, Recorder};
use parking_lot::{Condvar, Mutex};
use std::time::{Duration, Instant};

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
    first_change: Option<Instant>,
    last_of_program: Option<Instant>,
    not_before: Option<Instant>,
    /// Of the large files in the last snapshot.
    hash_time: Duration,
    is_urgent: bool,
    is_stopping: bool,
}

impl Times {
    fn due(&self) -> Option<Instant> {
        if self.is_urgent {
            return self.first_change;
        }
        let mut due = self.first_change? + MAX_INTERVAL;
        if let Some(last) = self.last_of_program {
            due = due.min(last + QUIET);
        }
        Some(due).max(self.not_before)
    }
}

impl Schedule {
    pub(super) fn note_change(&self, is_of_program: bool) {
        let now = Instant::now();
        let mut times = self.times.lock();
        if times.first_change.is_none() || (is_of_program && times.last_of_program.is_none()) {
            self.changed.notify_one();
        }

        times.first_change.get_or_insert(now);
        if is_of_program {
            times.last_of_program = Some(now);
        }
    }

    /// Take the next snapshot at once.
    pub(crate) fn hurry(&self) {
        self.times.lock().is_urgent = true;
        self.changed.notify_one();
    }

    pub(super) fn note_snapshot(&self) {
        let mut times = self.times.lock();
        times.first_change = None;
        times.is_urgent = false;
        times.last_of_program = None;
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
        let mut times = self.times.lock();
        times.not_before = times.not_before.max(Some(Instant::now() + duration));
    }

    /// Whether programs have changed anything since the last snapshot.
    pub(crate) fn has_changes_of_programs(&self) -> bool {
        self.times.lock().last_of_program.is_some()
    }

    /// Wait until a snapshot is due. Returns the age of the first change, or `None` when the bucket closes.
    fn wait(&self) -> Option<Duration> {
        let mut times = self.times.lock();
        while !times.is_stopping {
            match times.due() {
                None => self.changed.wait(&mut times),
                Some(due) if Instant::now() < due => _ = self.changed.wait_until(&mut times, due),
                Some(_) => {
                    times.is_urgent = false;
                    return times.first_change.map(|first| first.elapsed());
                }
            }
        }
        None
    }

    pub(crate) fn stop(&self) {
        self.times.lock().is_stopping = true;
        self.changed.notify_all();
    }
}

impl Recorder {
    /// The thread that takes automatic snapshots. It does not yield to programs, because they wait while it holds the gate.
    pub(crate) fn take_snapshots(&self) {
        let schedule = &self.snapshots.schedule;
        while let Some(age) = schedule.wait() {
            if !self.refresh_snapshots() {
                schedule.note_snapshot();
                continue;
            }

            // Freezing a large file that a worker hashes would start that again, and delay the log.
            let is_hashing = self.snapshots.unlogged.all().iter().any(|inode| inode.writing.lock().hashing.is_some());
            let must_wait = (is_hashing && age < MAX_INTERVAL) || self.stream.sink().admits().is_err();
            if must_wait {
                schedule.pause(QUIET);
                continue;
            }

            if let Err(error) = self.take_snapshot(Occasion::Timer) {
                tracing::warn!(%error, "cannot take a snapshot");
            }
            schedule.pause(QUIET);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_due_after_a_quiet_moment_or_a_minute() {
        let start = Instant::now();
        let at = |seconds: Option<u64>| seconds.map(|seconds| start + Duration::from_secs(seconds));
        let due = |first, last, not_before| {
            let times = Times {
                first_change: at(first),
                last_of_program: at(last),
                not_before: at(not_before),
                ..Times::default()
            };
            times.due().map(|due| (due - start).as_secs())
        };

        assert_eq!(due(None, None, Some(10)), None);
        assert_eq!(due(Some(0), None, None), Some(60));
        assert_eq!(due(Some(0), Some(5), None), Some(7));
        assert_eq!(due(Some(0), Some(5), Some(10)), Some(10));
        assert_eq!(due(Some(0), Some(59), Some(10)), Some(60));
        assert_eq!(due(Some(0), Some(59), Some(900)), Some(900));
    }
}
