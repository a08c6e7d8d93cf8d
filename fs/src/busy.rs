//! The one signal that programs are busy, and the rule by which recording waits for them.
//!
//! Every request to a mount sets it. It belongs to the process, because all buckets share the same processors.
//!
//! Hashing, delivery and the index of the past check it between small batches, and wait until a pause or their deadline. Freezing
//! and snapshots never wait, so a delayed save keeps its content and its time. Hashing also has a lower priority, and delivery
//! does not.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// Programs count as busy for this long after a request.
const AFTER_REQUEST: Duration = Duration::from_millis(20);
/// The same limit after a large file, whose writes may have bypassed the node.
const AFTER_LARGE_FILE: Duration = Duration::from_millis(100);
/// The bytes that a busy program writes in a millisecond, even to a slow disk.
const BYTES_PER_MS: u64 = 50_000;

/// Less work than this disturbs no program. A small file or a change counts as one.
const MIN_BACKLOG: u64 = 64;
/// Hashing this many bytes counts as one more.
const BYTES_PER_UNIT: u64 = 64 << 10;
/// So little work waits only for this long, to see whether a burst begins.
const BRIEF_WAIT: Duration = Duration::from_millis(250);
/// Nothing waits for this long after a shortage. Free space is checked at least once a minute.
const AFTER_SHORTAGE: Duration = Duration::from_secs(90);

static EPOCH: LazyLock<Instant> = LazyLock::new(Instant::now);
/// Microseconds after [`EPOCH`].
static BUSY_UNTIL_US: AtomicU64 = AtomicU64::new(0);
static SHORT_UNTIL_US: AtomicU64 = AtomicU64::new(0);

fn extend(time_us: &AtomicU64, pause: Duration) {
    let until = EPOCH.elapsed() + pause;
    time_us.fetch_max(until.as_micros() as u64, Ordering::Relaxed);
}

fn read(time_us: &AtomicU64) -> Instant {
    *EPOCH + Duration::from_micros(time_us.load(Ordering::Relaxed))
}

/// A mount has answered a request.
pub(crate) fn note_request() {
    extend(&BUSY_UNTIL_US, AFTER_REQUEST);
}

/// A program has written a file of this size, and may need as long for its next one.
pub(crate) fn note_written(bytes: u64) {
    extend(&BUSY_UNTIL_US, Duration::from_millis(bytes / BYTES_PER_MS).min(AFTER_LARGE_FILE));
}

/// Descriptors, the memory for views or the space for versions are running out. A postponed save might not get them any more.
pub(crate) fn note_shortage() {
    extend(&SHORT_UNTIL_US, AFTER_SHORTAGE);
}

pub(crate) fn has_shortage() -> bool {
    read(&SHORT_UNTIL_US) > Instant::now()
}

/// When programs stop counting as busy, unless another request comes.
pub(crate) fn until() -> Instant {
    if has_shortage() { *EPOCH } else { read(&BUSY_UNTIL_US) }
}

/// Whether work that nobody waits for should pause now.
pub fn are_programs_busy() -> bool {
    until() > Instant::now()
}

/// Work that nobody waits for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Backlog {
    /// When its oldest part could begin,
    pub(crate) ready_at: Instant,
    /// and when that must begin.
    pub(crate) deadline: Instant,
    pub(crate) count: usize,
    pub(crate) bytes: u64,
}

impl Backlog {
    /// When the next batch may begin. Ask again at that time, and after each batch.
    pub(crate) fn turn(&self, busy_until: Instant) -> Instant {
        let mut latest = self.deadline;
        if self.count as u64 + self.bytes / BYTES_PER_UNIT < MIN_BACKLOG {
            latest = latest.min(self.ready_at + BRIEF_WAIT);
        }

        busy_until.min(latest).max(self.ready_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_waits_for_a_pause_but_never_beyond_its_deadline() {
        let start = Instant::now();
        let at = |ms: u64| start + Duration::from_millis(ms);
        let turn = |count, bytes, busy_until| {
            let backlog = Backlog { ready_at: at(100), deadline: at(4_100), count, bytes };
            (backlog.turn(at(busy_until)) - start).as_millis()
        };

        assert_eq!(turn(1_000, 0, 0), 100);
        assert_eq!(turn(1_000, 0, 900), 900);
        assert_eq!(turn(1_000, 0, 9_000), 4_100);
        assert_eq!(turn(1, 8 << 20, 9_000), 4_100);
        assert_eq!(turn(1, 50_000, 9_000), 350, "a single save does not wait for a busy program");
    }

    #[test]
    fn a_large_file_extends_the_signal_by_a_limited_time() {
        until();
        let before = Instant::now();
        note_written(u64::MAX);
        note_request();

        assert!(read(&BUSY_UNTIL_US) > before + AFTER_LARGE_FILE / 2);
        assert!(read(&BUSY_UNTIL_US) <= Instant::now() + AFTER_LARGE_FILE);
    }
}
