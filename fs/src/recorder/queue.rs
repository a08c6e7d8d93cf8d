//! The queue of files that wait to be settled.
//!
//! It decides which file is next, and when programs must wait because there are too many.

use crate::busy::{self, Backlog};
use crate::change::Cause;
use crate::inode::{Inode, Writing};
use parking_lot::{Condvar, Mutex};
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Number of waiting files at which programs that write more files must wait too.
const WAITING_MAX: usize = 32_768;
/// The same in bytes, so that waiting files are still in the kernel's cache when their turn comes.
const WAITING_BYTES_MAX: u64 = 1 << 30;
/// Largest number of bytes that one file counts for, because a single file must not make programs wait.
const FILE_BYTES_MAX: u64 = WAITING_BYTES_MAX / 4;
/// How long a file rests after its last writer before it is hashed. A program that writes a temporary file and renames it has
/// finished by then, so that there is only one put, with the final name.
pub(super) const REST: Duration = Duration::from_millis(100);
/// Hashing waits while programs are busy, unless a file has waited for this long,
const LATE: Duration = Duration::from_secs(4);
/// or this many files are waiting.
const BACKLOG_MAX: usize = 16_384;
/// Number of files that take their turn together. Waking a worker for each would cost more than their hashes.
const BATCH: usize = 32;
/// A file that changes all the time is hashed at most once in this many times its hash time,
const REHASH_FACTOR: u32 = 10;
/// but at least this often.
const REHASH_MAX: Duration = Duration::from_secs(60);

/// Files that wait to be settled.
#[derive(Debug, Default)]
pub(crate) struct Queue {
    state: Mutex<QueueState>,
    work: Condvar,
    /// Signalled when a job ends, or when there is room again.
    ended: Condvar,
}

#[derive(Debug, Default)]
struct QueueState {
    ready: VecDeque<Arc<Inode>>,
    later: BTreeMap<(Instant, u64), Arc<Inode>>,
    /// Whether waiting saves are frozen. If not, a delay could lose one, so they wait only while more files are closed.
    are_protected: bool,
    last_close: Option<Instant>,
    /// All files in `ready` and `later`, so that each waits only once.
    waiting: HashMap<u64, Waiting>,
    /// Number of bytes that will be hashed soon.
    bytes: u64,
    jobs_ended: u64,
    stopping: bool,
}

#[derive(Debug)]
struct Waiting {
    bytes: u64,
    since: Instant,
    /// When the rest of a file in `later` ends; `None` for a file in `ready`.
    due: Option<Instant>,
}

impl Queue {
    /// Settle `inode` when a worker is free. With `now`, skip the pause of a file that changes all the time.
    pub(crate) fn push(&self, inode: &Arc<Inode>, now: bool) {
        if now {
            self.push_ready(inode);
        } else {
            self.push_locked(inode, &inode.writing.lock());
        }
    }

    /// As [`Queue::push`] without `now`, for a caller that holds the lock of the inode's `writing`.
    pub(crate) fn push_locked(&self, inode: &Arc<Inode>, writing: &Writing) {
        let now = Instant::now();
        let due = writing.due(now);
        // A file that is not hashed soon must not make programs wait.
        let bytes = if due > now + REST { 0 } else { inode.likely_size().min(FILE_BYTES_MAX) };
        if writing.dirty.as_ref().is_some_and(|dirty| dirty.cause == Cause::Mount) {
            busy::note_written(bytes);
        }

        let mut state = self.state.lock();
        state.last_close = Some(now);
        state.push_later(inode, due, bytes, &self.work);
    }

    pub(super) fn set_protected(&self, are_protected: bool) {
        self.state.lock().are_protected = are_protected;
    }

    /// A resting file needs no worker any more. The queue must not keep it open.
    pub(super) fn forget(&self, inode: &Inode) {
        let mut state = self.state.lock();
        let Some(&Waiting { due: Some(due), bytes, .. }) = state.waiting.get(&inode.id.0) else { return };

        let was_full = state.is_full();
        state.later.remove(&(due, inode.id.0));
        state.waiting.remove(&inode.id.0);
        state.bytes -= bytes;
        if was_full {
            self.ended.notify_all();
        }
    }

    fn push_ready(&self, inode: &Arc<Inode>) {
        let mut state = self.state.lock();
        let due = state.waiting.get_mut(&inode.id.0).map(|waiting| waiting.due.take());
        match due {
            Some(None) => return,
            Some(Some(due)) => drop(state.later.remove(&(due, inode.id.0))),
            None => drop(state.waiting.insert(inode.id.0, Waiting { bytes: 0, since: Instant::now(), due: None })),
        }
        state.ready.push_back(inode.clone());
        self.work.notify_one();
    }

    pub(crate) fn push_later(&self, inode: &Arc<Inode>, pause: Duration) {
        let mut state = self.state.lock();
        state.push_later(inode, Instant::now() + pause, 0, &self.work);
    }

    /// The next inode, and since when it has waited. `None` when the queue is stopping.
    pub(crate) fn pop(&self) -> Option<(Arc<Inode>, Instant)> {
        let mut state = self.state.lock();
        loop {
            if state.stopping {
                return None;
            }
            let now = Instant::now();
            if let Some(inode) = state.ready.pop_front() {
                let was_full = state.is_full();
                let waited = state.waiting.remove(&inode.id.0);
                state.bytes -= waited.as_ref().map_or(0, |waiting| waiting.bytes);
                if was_full && !state.is_full() {
                    // Do this now and not at the end of the job, because hashing a large file takes long.
                    self.ended.notify_all();
                }
                return Some((inode, waited.map_or(now, |waiting| waiting.since)));
            }
            match state.next_turn(busy::until()) {
                Some(turn) if turn <= now => {
                    state.take_rested(now);
                    if state.ready.len() > 1 {
                        self.work.notify_all();
                    }
                }
                Some(turn) => {
                    self.work.wait_until(&mut state, turn);
                }
                None => self.work.wait(&mut state),
            }
        }
    }

    pub(crate) fn job_ended(&self) {
        self.state.lock().jobs_ended += 1;
        self.ended.notify_all();
    }

    /// Number of jobs that have ended, for [`Queue::wait_for_job`].
    pub(crate) fn jobs_ended(&self) -> u64 {
        self.state.lock().jobs_ended
    }

    /// Wait until a job has ended since `seen`, but at most for `pause`.
    pub(crate) fn wait_for_job(&self, seen: u64, pause: Duration) {
        let mut state = self.state.lock();
        if state.jobs_ended == seen {
            self.ended.wait_for(&mut state, pause);
        }
    }

    /// Wait while the queue is full. Call this before another file is written.
    pub(crate) fn wait_for_room(&self) {
        let mut state = self.state.lock();
        while state.is_full() && !state.stopping {
            self.ended.wait(&mut state);
        }
    }

    /// Whether the workers should end.
    pub(crate) fn is_stopping(&self) -> bool {
        self.state.lock().stopping
    }

    /// End the workers.
    pub(crate) fn stop(&self) {
        self.state.lock().stopping = true;
        self.work.notify_all();
        self.ended.notify_all();
    }
}

impl QueueState {
    fn is_full(&self) -> bool {
        self.waiting.len() >= WAITING_MAX || self.bytes >= WAITING_BYTES_MAX
    }

    fn push_later(&mut self, inode: &Arc<Inode>, due: Instant, bytes: u64, work: &Condvar) {
        if self.waiting.contains_key(&inode.id.0) {
            return;
        }
        self.waiting.insert(inode.id.0, Waiting { bytes, since: Instant::now(), due: Some(due) });
        self.bytes += bytes;
        // If a worker already waits for an earlier file, it need not be woken.
        let first = self.later.first_key_value().is_none_or(|((earliest, _), _)| due < *earliest);
        self.later.insert((due, inode.id.0), inode.clone());
        if first {
            work.notify_one();
        }
    }

    /// Move a batch of the files that have rested to `ready`.
    fn take_rested(&mut self, now: Instant) {
        while self.ready.len() < BATCH
            && let Some(first) = self.later.first_entry()
            && first.key().0 <= now
        {
            let ((_, id), inode) = first.remove_entry();
            if let Some(waiting) = self.waiting.get_mut(&id) {
                waiting.due = None;
            }
            self.ready.push_back(inode);
        }
    }

    /// When the first resting file may be hashed.
    fn next_turn(&self, mut busy_until: Instant) -> Option<Instant> {
        let ((due, _), _) = self.later.first_key_value()?;
        if self.later.len() >= BACKLOG_MAX || self.bytes >= WAITING_BYTES_MAX / 2 {
            return Some(*due);
        }

        if !self.are_protected {
            busy_until = busy_until.min(self.last_close.map_or(*due, |close| close + REST));
        }
        let backlog = Backlog { ready_at: *due, deadline: *due + LATE, count: self.later.len(), bytes: self.bytes };
        Some(backlog.turn(busy_until))
    }
}

impl Writing {
    /// When the content should be hashed.
    pub(super) fn due(&self, now: Instant) -> Instant {
        let rested = now + REST;
        self.last_hash.map_or(rested, |(ended, took)| rested.max(ended + (took * REHASH_FACTOR).min(REHASH_MAX)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inode::InodeTable;
    use std::ffi::OsStr;
    use std::fs::File;
    use std::sync::mpsc;

    /// A queue in which `count` files of `size` bytes, all of them holes, wait.
    fn waiting(count: usize, size: u64) -> Queue {
        let dir = tempfile::tempdir().unwrap();
        let inodes = InodeTable::new(File::open(dir.path()).unwrap().into()).unwrap();
        let queue = Queue::default();
        for name in (0..count).map(|i| i.to_string()) {
            File::create(dir.path().join(&name)).unwrap().set_len(size).unwrap();
            queue.push(&inodes.open_name(inodes.root(), OsStr::new(&name)).unwrap().0, false);
        }
        queue
    }

    fn check(count: usize, size: u64, full: bool) {
        assert_eq!(waiting(count, size).state.lock().is_full(), full, "{count} files of {size} bytes");
    }

    #[test]
    fn many_bytes_in_several_files_fill_the_room_and_one_file_never_does() {
        check(1, 1 << 40, false);
        check(3, 1 << 40, false);
        check(4, 1 << 40, true);
        check(5, WAITING_BYTES_MAX / 5, false);
        check(5, WAITING_BYTES_MAX / 5 + 1, true);
    }

    #[test]
    fn all_that_have_rested_take_their_turn_with_the_first() {
        let dir = tempfile::tempdir().unwrap();
        let inodes = InodeTable::new(File::open(dir.path()).unwrap().into()).unwrap();
        let inode = |name: &str| {
            File::create(dir.path().join(name)).unwrap();
            inodes.open_name(inodes.root(), OsStr::new(name)).unwrap().0
        };
        let (first, second, third) = (inode("first"), inode("second"), inode("third"));
        let queue = Queue::default();
        queue.push_later(&first, Duration::ZERO);
        queue.push_later(&second, Duration::ZERO);
        queue.push_later(&third, Duration::from_secs(3_600));
        assert_eq!(queue.pop().unwrap().0.id, first.id);
        let state = queue.state.lock();
        assert_eq!(state.ready.iter().map(|inode| inode.id).collect::<Vec<_>>(), [second.id]);
        assert_eq!(state.later.values().map(|inode| inode.id).collect::<Vec<_>>(), [third.id]);
    }

    #[test]
    fn a_begun_backlog_pauses_after_a_batch_until_its_deadline() {
        let queue = waiting(200, 0);
        let mut state = queue.state.lock();
        state.take_rested(Instant::now() + REST);
        assert_eq!(state.ready.len(), BATCH);

        let due = state.later.first_key_value().unwrap().0.0;
        assert_eq!(state.next_turn(due + LATE * 1_000), Some((state.last_close.unwrap() + REST).min(due + LATE)));
        state.are_protected = true;
        assert_eq!(state.next_turn(due + LATE / 2), Some(due + LATE / 2));
        assert_eq!(state.next_turn(due + LATE * 2), Some(due + LATE));
        state.bytes = WAITING_BYTES_MAX / 2;
        assert_eq!(state.next_turn(due + LATE * 2), Some(due));
    }

    #[test]
    fn there_is_room_as_soon_as_a_file_has_its_turn() {
        let queue = waiting(4, 1 << 40);
        std::thread::scope(|scope| {
            let (waits, waited) = mpsc::channel();
            let queue = &queue;
            scope.spawn(move || {
                waits.send(()).unwrap();
                queue.wait_for_room();
                waits.send(()).unwrap();
            });
            waited.recv().unwrap();
            // The job of this file has not ended.
            let _job = queue.pop().unwrap();
            let room = waited.recv_timeout(Duration::from_secs(20));
            queue.stop();
            assert!(room.is_ok(), "a thread that waits is notified of the room");
        });
    }
}
