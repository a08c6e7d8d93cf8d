//! Notices when two copies of one root run at the same time. Both have the same key, so other nodes must not believe either.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Two processes that were heard side by side for longer than this are copies. After a restart, late answers of the process that
/// ended arrive within seconds.
const BESIDE: Duration = Duration::from_secs(10);
/// How long a process counts as running after it was heard. Nodes greet one another more often.
const RUNNING: Duration = Duration::from_secs(10);

/// The processes that use the key of a node, and when each was heard first and last. Each draws a number when it starts.
#[derive(Debug, Default)]
pub(super) struct Instances(BTreeMap<u64, (Instant, Instant)>);

impl Instances {
    /// Note that a process used the key. Returns whether this shows that two of them are running, if that was not known.
    pub(super) fn heard(&mut self, instance: u64, now: Instant) -> bool {
        let were_two = self.are_two(now);
        self.0.retain(|_, (_, last)| now.duration_since(*last) < RUNNING);
        self.0.entry(instance).or_insert((now, now)).1 = now;
        !were_two && self.are_two(now)
    }

    /// Count the processes that used the key lately.
    pub(super) fn count(&self, now: Instant) -> usize {
        self.0.values().filter(|(_, last)| now.duration_since(*last) < RUNNING).count()
    }

    /// Whether two processes use the key.
    pub(super) fn are_two(&self, now: Instant) -> bool {
        let running = || self.0.values().filter(|(_, last)| now.duration_since(*last) < RUNNING);
        // They run side by side from the later beginning to the earlier end.
        let (begin, end) = (running().map(|(first, _)| first).max(), running().map(|(_, last)| last).min());
        running().count() > 1 && begin.zip(end).is_some_and(|(begin, end)| end.duration_since(*begin) > BESIDE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether two copies are noticed when processes are heard at these seconds.
    fn noticed(heard: &[(u64, u64)]) -> bool {
        let (start, mut instances) = (Instant::now(), Instances::default());
        let at = |second| start + Duration::from_secs(second);
        heard.iter().fold(false, |_, (instance, second)| {
            instances.heard(*instance, at(*second));
            instances.are_two(at(*second))
        })
    }

    #[test]
    fn a_node_may_restart_but_not_run_twice() {
        assert!(!noticed(&[(1, 0), (1, 3), (2, 4), (1, 5), (2, 7), (2, 10), (2, 16)]), "a late answer after a restart");
        assert!(noticed(&[(1, 0), (2, 1), (1, 3), (2, 4), (1, 6), (2, 7), (1, 9), (2, 10), (1, 12), (2, 13)]));
        assert!(!noticed(&[(1, 0), (2, 1), (1, 6), (2, 7), (1, 12), (2, 13), (1, 18), (1, 24)]), "one was stopped");
    }
}
