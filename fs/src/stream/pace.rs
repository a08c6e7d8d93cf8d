//! Decides when the next batch is delivered, and how large it is.

use super::{Item, Pending, QUEUE_MAX, Queued, State, Stream, Then};
use crate::busy::{self, Backlog};
use crate::inode::LARGE_BYTES;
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
/// Operations are slowed down while frozen saves keep delivery this far behind its deadline.
const MAX_LAG: Duration = Duration::from_secs(10);

/// How a wait has ended.
#[must_use]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Waited {
    /// The ledger has it.
    Done,
    /// It has not yet.
    Behind(Delay),
}

/// Why the ledger lacks changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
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
            Some(Pending::Hashes { bytes, is_slow: false, is_save: true, .. }) => bytes,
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
    fn is_outpaced(&self, now: Instant) -> bool {
        let Some(first) = self.queue.front() else { return false };

        // Programs could wait for minutes behind one of these.
        if matches!(first.item.pending, Some(Pending::Snapshot(_) | Pending::Hashes { is_slow: true, .. })) {
            return false;
        }
        self.save_bytes >= LARGE_BYTES && now > first.deadline + MAX_LAG
    }

    /// Whether an operation must still wait. While delivery is outpaced, each save that is delivered lets one operation go on. So the
    /// backlog stops growing, however many programs save, and none waits long. `turn` is the operation's own, and begins as `None`.
    pub(super) fn holds_back(&mut self, turn: &mut Option<u64>, now: Instant) -> bool {
        if !self.is_outpaced(now) {
            self.last_turn = self.saves_delivered;
            return false;
        }
        let turn = turn.get_or_insert_with(|| {
            self.last_turn = self.last_turn.max(self.saves_delivered) + 1;
            self.last_turn
        });
        self.saves_delivered < *turn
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
    fn programs_wait_only_for_many_overdue_bytes_and_never_for_a_large_file() {
        let start = Instant::now();
        let is_outpaced = |views: &[u64], is_save, seconds| {
            let mut state = State::default();
            for &bytes in views {
                let is_slow = bytes >= LARGE_BYTES;
                let pending = Some(Pending::Hashes { bytes, is_slow, is_save, compute: Box::new(|| Outcome::GivenUp) });
                state.enqueue(Item { pending, ..Item::default() }, None, start);
            }
            state.is_outpaced(start + Duration::from_secs(seconds))
        };
        let tables = [13 << 20; 5];

        assert!(is_outpaced(&tables, true, 15));
        assert!(!is_outpaced(&tables, true, 13), "a burst is not slowed down");
        assert!(!is_outpaced(&tables, false, 600), "a snapshot of many open files slows nobody down");
        assert!(!is_outpaced(&[1 << 20, LARGE_BYTES], true, 600), "a large file does not count");
        assert!(!is_outpaced(&[LARGE_BYTES, 40 << 20, 40 << 20], true, 600), "nobody waits behind it");
    }

    #[test]
    fn each_delivered_save_lets_one_operation_go_on() {
        let start = Instant::now();
        let mut state = State::default();
        add(&mut state, true, start);
        state.save_bytes = LARGE_BYTES;
        let mut turns = [None; 3];
        let mut held_back = |state: &mut State, now| turns.each_mut().map(|turn| state.holds_back(turn, now));
        let late = start + Duration::from_secs(15);

        assert_eq!(held_back(&mut state, start), [false; 3]);
        assert_eq!(held_back(&mut state, late), [true; 3]);
        state.saves_delivered = 2;
        assert_eq!(held_back(&mut state, late), [false, false, true]);
        state.save_bytes = 0;
        assert_eq!(held_back(&mut state, late), [false; 3]);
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
