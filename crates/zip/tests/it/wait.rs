//! Waiting in tests. It pauses between checks, because spinning takes the processor from what is awaited.

use std::time::{Duration, Instant};

/// The time between two checks.
const INTERVAL: Duration = Duration::from_millis(10);
/// After this time, what is awaited counts as hanging.
const TIMEOUT: Duration = Duration::from_secs(180);

/// Repeat the check until it succeeds.
#[track_caller]
pub(crate) fn wait_until(what: &str, mut is_so: impl FnMut() -> bool) {
    let start = Instant::now();
    while !is_so() {
        assert!(start.elapsed() < TIMEOUT, "waited {TIMEOUT:?} in vain for {what}");
        pause(INTERVAL);
    }
}

/// Let time pass. A test uses this only to vary the moment of a kill, and must pass with any duration.
pub(crate) fn pause(duration: Duration) {
    std::thread::sleep(duration);
}
