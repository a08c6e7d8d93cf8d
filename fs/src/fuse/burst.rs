//! Lets one thread answer a burst: many quick requests of one program, which waits for each reply.
//!
//! The kernel gives each request to the thread that has slept longest, and waking that thread takes longer than most answers. So
//! during a burst the other threads stand aside, and the last one polls for a moment before it sleeps. They return when another
//! program asks, when no request was answered for a while, or when no processor is free.

use parking_lot::{Condvar, Mutex, MutexGuard};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::fs::File;
use std::os::fd::OwnedFd;
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A burst begins after this many requests,
const LENGTH_MIN: u32 = 8;
/// and ends when there is this much time between two replies.
const PAUSE: Duration = Duration::from_millis(2);
/// How long the last thread polls for the next request.
const POLL: Duration = Duration::from_micros(60);
/// After this many requests, it checks again that no thread waits for a processor.
const CHECK_EVERY: u32 = 32;
/// If the check fails this often in a row,
const FAILURES_MAX: u32 = 8;
/// no burst begins for this long, because polling would take time from programs.
const BUSY: Duration = Duration::from_millis(10);

/// Decides what the threads of a mount do between two requests.
#[derive(Debug)]
pub(super) struct Burst {
    /// Readable when a request waits.
    device: Arc<OwnedFd>,
    threads: usize,
    processors: usize,
    load: Option<File>,
    state: Mutex<State>,
    ended: Condvar,
}

#[derive(Debug)]
struct State {
    /// The thread of the program that asked last.
    pid: u32,
    was_read: bool,
    answered_at: Instant,
    /// Number of requests in a row that fit a burst.
    length: u32,
    busy_until: Instant,
    /// The length at which the processors are checked next.
    check_at: u32,
    failures: u32,
    /// Number of threads that stand aside.
    aside: usize,
}

impl Burst {
    pub(super) fn new(device: Arc<OwnedFd>, threads: usize) -> Self {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        let load = File::open("/proc/loadavg").ok();
        Self { device, threads, processors, load, state: Mutex::new(State::new(Instant::now())), ended: Condvar::new() }
    }

    /// A request of `pid` was answered. Returns when this thread should read the next one.
    pub(super) fn answered(&self, pid: u32, is_read: bool) {
        let mut state = self.state.lock();
        let now = Instant::now();
        state.count(pid, is_read, now);
        if !state.is_on(now) {
            self.ended.notify_all();
        } else if state.aside + 1 < self.threads {
            self.stand_aside(state);
        } else if state.may_poll(now, || self.has_free_processor()) {
            drop(state);
            self.poll(now);
        }
    }

    fn stand_aside(&self, mut state: MutexGuard<'_, State>) {
        state.aside += 1;
        while state.is_on(Instant::now()) {
            let end = state.answered_at + PAUSE;
            self.ended.wait_until(&mut state, end);
        }
        state.aside -= 1;
    }

    fn poll(&self, start: Instant) {
        while start.elapsed() < POLL && !has_request(&self.device) {
            // The program may be waiting for this processor.
            std::thread::yield_now();
        }
    }

    fn has_free_processor(&self) -> bool {
        self.processors > 1 && self.load.as_ref().and_then(runnable).is_some_and(|count| count <= self.processors)
    }
}

impl State {
    fn new(now: Instant) -> Self {
        Self {
            pid: 0,
            was_read: false,
            answered_at: now,
            length: 0,
            busy_until: now,
            check_at: 0,
            failures: 0,
            aside: 0,
        }
    }

    /// `pid` is 0 if the kernel itself asked, or a program outside our container.
    fn count(&mut self, pid: u32, is_read: bool, now: Instant) {
        let is_other = pid != 0 && std::mem::replace(&mut self.pid, pid) != pid;
        // One program can have many reads in progress, and they need many threads.
        let keeps_reading = std::mem::replace(&mut self.was_read, is_read) && is_read;
        let is_late = now - std::mem::replace(&mut self.answered_at, now) >= PAUSE;
        if is_other || keeps_reading || is_late || now < self.busy_until {
            (self.length, self.check_at) = (0, 0);
        } else if pid != 0 {
            self.length = self.length.saturating_add(1);
        }
    }

    fn is_on(&self, now: Instant) -> bool {
        self.length >= LENGTH_MIN && now - self.answered_at < PAUSE
    }

    fn may_poll(&mut self, now: Instant, has_free_processor: impl FnOnce() -> bool) -> bool {
        if self.length < self.check_at {
            return true;
        }
        if has_free_processor() {
            (self.check_at, self.failures) = (self.length.saturating_add(CHECK_EVERY), 0);
            return true;
        }
        self.failures += 1;
        if self.failures == FAILURES_MAX {
            (self.busy_until, self.failures) = (now + BUSY, 0);
        }
        false
    }
}

/// Whether a request waits in the device of a mount.
pub(super) fn has_request(device: &OwnedFd) -> bool {
    poll(&mut [PollFd::new(device, PollFlags::IN)], Some(&Timespec::default())) != Ok(0)
}

/// Number of threads on this machine that run or could run, from the fourth field of `/proc/loadavg`.
fn runnable(load: &File) -> Option<usize> {
    let mut bytes = [0; 80];
    let length = load.read_at(&mut bytes, 0).ok()?;
    str::from_utf8(&bytes[..length]).ok()?.split([' ', '/']).nth(3)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether there is a burst after many requests of these programs in turn.
    fn is_burst(pids: &[u32], is_read: bool, gap: Duration, is_free: bool) -> bool {
        let mut now = Instant::now();
        let mut state = State::new(now);
        for pid in pids.iter().cycle().take(100) {
            now += gap;
            state.count(*pid, is_read, now);
            assert_eq!(state.may_poll(now, || is_free), is_free);
        }
        assert!(!state.is_on(now + PAUSE), "a request that hangs ends the burst");
        state.is_on(now)
    }

    #[test]
    fn a_burst_needs_one_program_that_waits_and_a_free_processor() {
        assert!(is_burst(&[7], false, POLL, true));
        assert!(is_burst(&[7, 0], false, POLL, true));
        assert!(!is_burst(&[7, 7, 8], false, POLL, true));
        assert!(!is_burst(&[0], false, POLL, true));
        assert!(!is_burst(&[7], true, POLL, true));
        assert!(!is_burst(&[7], false, PAUSE, true));
        assert!(!is_burst(&[7], false, POLL, false));
        assert!(runnable(&File::open("/proc/loadavg").unwrap()).is_some());
    }

    #[test]
    fn a_thread_that_stands_aside_returns_if_no_other_one_answers() {
        let burst = Burst::new(Arc::new(tempfile::tempfile().unwrap().into()), 2);
        let mut state = burst.state.lock();
        state.length = LENGTH_MIN;
        burst.stand_aside(state);
        let state = burst.state.lock();
        assert_eq!((state.aside, state.is_on(Instant::now())), (0, false));
    }
}
