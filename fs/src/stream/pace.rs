//! Decides when the next batch is delivered, and how large it is.

use super::{Item, Pending, QUEUE_MAX, Queued, State, Stream, Then};
use crate::busy::{self, Backlog};
use parking_lot::MutexGuard;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Items in a batch that somebody waits for.
const LARGE_BATCH: usize = 512;
/// Items in other batches. A program that becomes busy competes with at most one of them.
const SMALL_BATCH: usize = 128;
/// An item waits this long for others, because a batch is cheaper than its single items.
const GATHER: Duration = Duration::from_millis(10);
/// Delivery waits while programs are busy, unless a change has waited for this long,
const LATE: Duration = Duration::from_secs(2);
/// or this many items are queued.
pub(super) const BACKLOG_MAX: usize = QUEUE_MAX / 4 * 3;
/// Replaces [`LATE`] for frozen saves. Their delivery includes hashing, so it waits as long as the workers do.
const LATE_IF_FROZEN: Duration = Duration::from_secs(4);
/// A save of this size takes longer to hash than to record. The number of smaller ones is limited by [`QUEUE_MAX`].
pub(crate) const HEAVY_BYTES: u64 = 1 << 20;
/// While more bytes of heavy saves wait for their hashes, programs begin no further one.
const MAX_SAVE_BYTES: u64 = 1 << 30;

/// How a wait has ended.
#[must_use]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Waited {
    /// The ledger has it.
    Done,
    /// It has not yet.
    Behind(Delay),
}

/// Why the ledger lacks changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delay {
    /// They come after a large file that is being hashed.
    LargeFile,
    /// There are too many.
    Backlog,
    /// It accepts none.
    Ledger,
}

impl Item {
    pub(super) fn frozen_bytes(&self) -> u64 {
        match self.pending {
            Some(Pending::Hashes { bytes, .. }) => bytes,
            _ => 0,
        }
    }

    pub(super) fn save_bytes(&self) -> u64 {
        match self.pending {
            Some(Pending::Hashes { bytes, is_slow: false, is_save: true, .. }) if bytes >= HEAVY_BYTES => bytes,
            _ => 0,
        }
    }
}

impl Stream {
    /// Deliver what waits only because programs are busy. This does not wait for a large hash, a failing sink, or beyond `deadline`.
    pub(crate) fn catch_up(&self, deadline: Instant) -> Waited {
        let is_quick = |queued: &&Queued| !matches!(queued.item.pending, Some(Pending::Hashes { is_slow: true, .. }));
        let mut state = self.state.lock();
        let all = state.handed;
        let until = state.written + state.queue.iter().take_while(is_quick).count() as u64;

        state.awaited = state.awaited.max(until);
        self.work.notify_one();
        self.progress.wait_while_until(&mut state, |state| state.written < until && state.problem.is_none(), deadline);

        match state.written {
            written if written >= all => Waited::Done,
            _ if state.problem.is_some() => Waited::Behind(Delay::Ledger),
            written if written >= until => Waited::Behind(Delay::LargeFile),
            _ => Waited::Behind(Delay::Backlog),
        }
    }

    pub(crate) fn is_outpaced(&self) -> bool {
        self.state.lock().is_outpaced()
    }

    /// Wait until there is room for another heavy save.
    pub(crate) fn wait_while_outpaced(&self) {
        let mut state = self.state.lock();
        while state.is_outpaced() {
            self.await_delivery(&mut state, true);
        }
    }

    pub(super) fn wait_for_turn(&self, state: &mut MutexGuard<'_, State>) {
        while let Some(turn) = state.next_turn(busy::until())
            && turn > Instant::now()
        {
            self.work.wait_until(state, turn);
        }
    }
}

impl State {
    pub(super) fn enqueue(&mut self, item: Item, then: Option<Then>, now: Instant) {
        // Items without a change accompany frozen saves, and must not shorten their wait.
        let is_complete_change = item.pending.is_none() && !item.changes.is_empty();
        let deadline = now + if is_complete_change { LATE } else { LATE_IF_FROZEN };

        for earlier in self.queue.iter_mut().rev().take_while(|earlier| earlier.deadline > deadline) {
            earlier.deadline = deadline;
        }
        self.frozen_bytes += item.frozen_bytes();
        self.save_bytes += item.save_bytes();
        self.queue.push_back(Queued { item: Arc::new(item), then: Vec::from_iter(then), since: now, deadline });
    }

    /// Whether programs save faster than their saves are hashed. The length of the queue does not show that, because a few
    /// hundred saves of a database can be minutes of work.
    fn is_outpaced(&self) -> bool {
        let first = self.queue.front().and_then(|first| first.item.pending.as_ref());
        // Programs could wait for minutes behind one of these.
        let is_behind_slow_item = matches!(first, Some(Pending::Snapshot(_) | Pending::Hashes { is_slow: true, .. }));

        self.save_bytes > MAX_SAVE_BYTES && !is_behind_slow_item && self.problem.is_none()
    }

    /// After an error, programs are refused until a delivery succeeds.
    fn is_urgent(&self) -> bool {
        self.awaited > self.written || self.stopping || self.problem.is_some() || self.queue.len() >= BACKLOG_MAX
    }

    /// `None` if delivery must not wait.
    fn next_turn(&self, busy_until: Instant) -> Option<Instant> {
        if self.is_urgent() {
            return None;
        }

        let first = self.queue.front()?;
        let backlog = Backlog {
            ready_at: first.since + GATHER,
            deadline: first.deadline,
            count: self.queue.len(),
            bytes: self.frozen_bytes,
        };
        Some(backlog.turn(busy_until))
    }

    /// The first items of the queue. They stay there until the sink has accepted them.
    pub(super) fn next_items(&self) -> Vec<Arc<Item>> {
        let count = if self.is_urgent() { LARGE_BATCH } else { SMALL_BATCH };
        self.queue.iter().take(count).map(|queued| Arc::clone(&queued.item)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inode::LARGE_BYTES;
    use crate::stream::Outcome;
    use crate::{BucketPath, Cause, Change, Op};

    fn add(state: &mut State, is_frozen: bool, at: Instant) {
        let op = Op::Remove { path: BucketPath::new(b"file".to_vec()).unwrap() };
        let changes = vec![Change { number: 1, time_us: 1, cause: Cause::Mount, op }];
        let pending = is_frozen.then(|| Pending::Hashes {
            bytes: 1,
            is_slow: false,
            is_save: true,
            compute: Box::new(|| Outcome::GivenUp),
        });
        state.handed += 1;
        state.enqueue(Item { changes, pending, ..Item::default() }, None, at);
    }

    #[test]
    fn a_change_behind_frozen_saves_keeps_its_own_deadline() {
        let start = Instant::now();
        let always_busy = start + Duration::from_secs(3_600);
        let mut state = State::default();
        for _ in 0..1_000 {
            add(&mut state, true, start);
        }
        assert_eq!(state.next_turn(always_busy), Some(start + Duration::from_secs(4)));

        add(&mut state, false, start + Duration::from_secs(1));
        assert_eq!(state.next_turn(always_busy), Some(start + Duration::from_secs(3)));
    }

    #[test]
    fn programs_wait_only_for_many_heavy_saves_and_never_for_a_large_file() {
        let is_outpaced = |views: &[u64], is_save| {
            let mut state = State::default();
            for &bytes in views {
                let is_slow = bytes >= LARGE_BYTES;
                let pending = Some(Pending::Hashes { bytes, is_slow, is_save, compute: Box::new(|| Outcome::GivenUp) });
                state.enqueue(Item { pending, ..Item::default() }, None, Instant::now());
            }
            state.is_outpaced()
        };
        let tables = [32 << 20; 33];

        assert!(is_outpaced(&tables, true));
        assert!(!is_outpaced(&tables[1..], true), "a burst is not slowed down");
        assert!(!is_outpaced(&tables, false), "a snapshot of many open files slows nobody down");
        assert!(!is_outpaced(&[500_000; 10_000], true), "their writers would not wait, and would starve the others");
        assert!(!is_outpaced(&[&tables[1..], &[LARGE_BYTES]].concat(), true), "a large file does not count");
        assert!(!is_outpaced(&[&[LARGE_BYTES], &tables[..]].concat(), true), "nobody waits behind it");
    }

    #[test]
    fn a_waiting_thread_hurries_only_the_items_before_it() {
        let now = Instant::now();
        let mut state = State::default();
        for _ in 0..1_000 {
            add(&mut state, false, now);
        }

        state.awaited = 600;
        state.written = 599;
        assert_eq!(state.next_turn(now + LATE), None);
        state.written = 600;
        assert_eq!(state.next_turn(now + LATE), Some(now + LATE));
    }
}
