//! Waiting in tests. It pauses between checks, because spinning takes the processor from what is awaited.

use std::time::{Duration, Instant};

/// The shortest time between two checks.
const INTERVAL: Duration = Duration::from_millis(10);

/// Repeat the check until it succeeds.
#[track_caller]
pub(crate) fn wait_until(what: &str, timeout: Duration, mut is_so: impl FnMut() -> bool) {
    let start = Instant::now();
    loop {
        let begun = Instant::now();
        if is_so() {
            break;
        }
        assert!(start.elapsed() < timeout, "waited {timeout:?} in vain for {what}");

        // A check that starts a program would keep a core busy during a long wait.
        let rest = (4 * begun.elapsed()).min(start.elapsed() / 10);
        pause(rest.clamp(INTERVAL, 20 * INTERVAL));
    }
}

/// Let time pass. A test uses this only to vary the moment of a kill, and must pass with any duration.
pub(crate) fn pause(duration: Duration) {
    std::thread::sleep(duration);
}
