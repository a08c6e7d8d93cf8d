//! The numbered stream of changes. A change gets its number under the namespace lock; a thread delivers it to the sink later.

mod pace;

pub(crate) use pace::HEAVY_BYTES;
pub use pace::{Delay, Waited};
mod pending;
mod touched;

pub(crate) use pending::{Outcome, Pending};

use crate::actor::Actors;
use crate::change::{Cause, Change, ChangeSink, Op, Row, SinkError};
use crate::error::{FsError, FsResult};
use crate::path::BucketPath;
use crate::removed::Removed;
use crate::replaceable_sink::ReplaceableSink;
use pace::BACKLOG_MAX;
use parking_lot::{Condvar, Mutex, MutexGuard};
use rustix::io::Errno;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::ops::ControlFlow;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use touched::Touched;

/// Number of undelivered changes at which operations begin to wait.
const QUEUE_MAX: usize = 16_384;
/// Number of delivered items that are removed before another thread may have the lock.
const TURN: usize = 32;
/// Number of waiting changes from which removed files are freed later.
const MANY: usize = 16;
/// Pause before a full ledger is tried again.
const RETRY: Duration = Duration::from_millis(250);

/// Numbers the changes and sends them to the sink in order. It uses its own thread, because signing takes longer than most
/// operations.
pub(crate) struct Stream {
    /// While somebody has a clone of this, a sink that is down to its reserve admits all changes.
    pub(crate) reserve_users: Arc<()>,
    sink: Arc<ReplaceableSink>,
    state: Mutex<State>,
    /// Wakes the delivery thread.
    work: Condvar,
    /// Signalled after each delivery and each error.
    progress: Condvar,
    deliverer: Mutex<Option<JoinHandle<()>>>,
    removed: Removed,
    pub(crate) touched: Touched,
}

#[derive(Default)]
struct State {
    last: u64,
    delivered: u64,
    queue: VecDeque<Queued>,
    /// The bytes of the frozen files in the queue.
    frozen_bytes: u64,
    /// Those of them that belong to heavy saves, and not to snapshots or large files.
    save_bytes: u64,
    /// Rows that are not in the sink yet, each with the position after which the sink has it.
    unwritten: HashMap<Vec<u8>, (u64, Option<Vec<u8>>)>,
    /// Number of items queued and written. Rows without a change count too.
    handed: u64,
    written: u64,
    problem: Option<SinkError>,
    /// A thread waits until this many items are written.
    awaited: u64,
    /// Since when a program or a client has waited for the next delivery.
    blocked_since: Option<Instant>,
    stopping: bool,
}

/// Changes and rows that belong together.
#[derive(Default)]
struct Item {
    changes: Vec<Change>,
    by: Actors,
    rows: Vec<Row>,
    pending: Option<Pending>,
}

/// Called when the sink has an item.
type Then = Box<dyn FnOnce() + Send>;

/// An item in the queue. The delivery thread reads it without the lock.
struct Queued {
    item: Arc<Item>,
    then: Vec<Then>,
    since: Instant,
    /// When its delivery must begin. No later item has an earlier one.
    deadline: Instant,
}

impl std::fmt::Debug for Stream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let state = self.state.lock();
        f.debug_struct("Stream")
            .field("last", &state.last)
            .field("delivered", &state.delivered)
            .field("problem", &state.problem)
            .finish_non_exhaustive()
    }
}

/// Microseconds since 1970.
pub(crate) fn now_us() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |d| u64::try_from(d.as_micros()).unwrap_or(u64::MAX))
}

/// Lower the priority of this thread, because programs in the mount come first.
pub(crate) fn yield_to_programs() {
    // On Linux this changes only the calling thread, in spite of its name.
    if let Err(errno) = rustix::process::setpriority_process(None, 10) {
        tracing::debug!(%errno, "a background thread keeps its priority");
    }
}

impl Stream {
    /// Start a stream that continues after the sink's last number.
    ///
    /// # Errors
    /// The sink cannot be read, or the thread cannot be started.
    pub(crate) fn start(sink: Arc<dyn ChangeSink>) -> FsResult<Arc<Self>> {
        let last = sink.last_number()?;
        let stream = Arc::new(Self {
            sink: Arc::new(ReplaceableSink::new(sink)),
            state: Mutex::new(State { last, delivered: last, ..State::default() }),
            work: Condvar::new(),
            progress: Condvar::new(),
            deliverer: Mutex::new(None),
            removed: Removed::default(),
            reserve_users: Arc::default(),
            touched: Touched::default(),
        });
        let run = stream.clone();
        let thread = crate::threads::spawn("deliver", move || run.deliver())?;
        *stream.deliverer.lock() = Some(thread);
        Ok(stream)
    }

    /// The sink behind the stream. Rows not yet delivered are not visible there.
    pub(crate) fn sink(&self) -> &dyn ChangeSink {
        &*self.sink
    }

    /// As [`Stream::sink`], for a caller that keeps it.
    pub(crate) fn shared_sink(&self) -> Arc<dyn ChangeSink> {
        self.sink.clone()
    }

    /// Deliver what is queued, and continue with the sink that `next` returns, after its last number. Returns that number. The caller
    /// holds the namespace lock.
    pub(crate) fn replace_sink(&self, next: impl FnOnce() -> FsResult<Arc<dyn ChangeSink>>) -> FsResult<u64> {
        let mut state = self.state.lock();
        while !state.queue.is_empty() {
            MutexGuard::unlocked(&mut state, || self.drain())?;
        }

        let sink = next()?;
        state.last = sink.last_number()?;
        state.delivered = state.last;
        self.sink.replace(sink);
        self.progress.notify_all();
        Ok(state.last)
    }

    /// Whether the changes of programs still reach the ledger. They do not after the bucket was closed, or got another home.
    pub(crate) fn records_programs(&self) -> bool {
        self.expect_running().is_ok() && !matches!(self.sink.admits(), Err(SinkError::Elsewhere(_)))
    }

    /// Visit the paths of changes that are not in a sealed block yet, whether or not the sink has them.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn unsealed(&self, visit: &mut dyn FnMut(&BucketPath)) -> Result<(), SinkError> {
        // Visit the queue first. If a change is delivered after that, the sink visits it.
        let state = self.state.lock();
        state
            .queue
            .iter()
            .flat_map(|queued| &queued.item.changes)
            .flat_map(|change| change.op.paths())
            .for_each(&mut *visit);
        drop(state);
        self.sink.unsealed(visit)
    }

    /// Wait until there is room, before an operation that will add changes. `frees` is for operations that free space, which may
    /// continue when the ledger's disk is full.
    ///
    /// # Errors
    /// The problem that prevents delivery.
    pub(crate) fn admit(&self, frees: bool) -> FsResult<()> {
        self.expect_running()?;
        if !frees {
            self.removed.free();
        }
        match self.sink.admits() {
            Err(SinkError::NoSpace(_)) if frees || Arc::strong_count(&self.reserve_users) > 1 => {}
            admitted => admitted?,
        }
        let mut state = self.state.lock();
        let mut is_tried = false;
        loop {
            match &state.problem {
                Some(SinkError::NoSpace(_)) if frees => return Ok(()),
                // The sink has just reported that it works again.
                Some(SinkError::Failing(_)) if !is_tried && !state.stopping => {
                    is_tried = true;
                    self.await_delivery(&mut state, true);
                }
                Some(problem) => return Err(problem.clone().into()),
                None if state.queue.len() < QUEUE_MAX => return Ok(()),
                None => {
                    state.blocked_since.get_or_insert_with(Instant::now);
                    self.progress.wait(&mut state);
                }
            }
        }
    }

    /// A detached mount can outlive its bucket. Nobody would record the changes in it.
    ///
    /// # Errors
    /// `EROFS` if the stream has been stopped.
    pub(crate) fn expect_running(&self) -> FsResult<()> {
        if self.state.lock().stopping { Err(FsError::os("the bucket is closed", Errno::ROFS)) } else { Ok(()) }
    }

    /// As [`Removed::keep`], if many changes wait. Call this before the removal is queued, because its delivery frees the file.
    pub(crate) fn free_later(&self, file: Arc<OwnedFd>, bytes: u64, most: usize) {
        let state = self.state.lock();
        if state.queue.len() >= MANY && state.problem.is_none() {
            self.removed.keep(file, bytes, most);
        }
    }

    /// Give each of `ops` the next number. The sink gets them and their `rows` together, or nothing. Returns the last number. The
    /// caller holds the namespace lock.
    /// `by` are those who have made the changes.
    pub(crate) fn emit(&self, by: Actors, cause: Cause, ops: Vec<Op>, rows: Vec<Row>, pending: Option<Pending>) -> u64 {
        let mut state = self.state.lock();
        let time_us = now_us();
        let mut changes = Vec::with_capacity(ops.len());
        for op in ops {
            state.last += 1;
            changes.push(Change { number: state.last, time_us, cause, op });
        }
        let number = state.last;
        self.push(&mut state, Item { changes, by, rows, pending }, None);
        number
    }

    /// Send rows that belong to no change, in order with the others.
    pub(crate) fn note(&self, rows: Vec<Row>) {
        if !rows.is_empty() {
            self.push(&mut self.state.lock(), Item { rows, ..Item::default() }, None);
        }
    }

    /// As [`Stream::note`]. When the sink has these rows and all before them, `then` is called with the number of the last change
    /// before them. It must not block.
    pub(crate) fn note_then(&self, rows: Vec<Row>, then: impl FnOnce(u64) + Send + 'static) {
        let mut state = self.state.lock();
        let last = state.last;
        let then: Then = Box::new(move || then(last));
        match state.queue.back_mut() {
            // Empty items would fill the queue.
            Some(newest) if rows.is_empty() => newest.then.push(then),
            _ => self.push(&mut state, Item { rows, ..Item::default() }, Some(then)),
        }
    }

    fn push(&self, state: &mut State, item: Item, then: Option<Then>) {
        state.handed += 1;
        let at = state.handed;
        for row in &item.rows {
            state.unwritten.insert(row.key.clone(), (at, row.value.clone()));
        }
        self.touched.add(item.rows.iter().map(|row| row.key.as_slice()));
        state.enqueue(item, then, Instant::now());
        if matches!(state.queue.len(), 1 | BACKLOG_MAX) {
            self.work.notify_one();
        }
    }

    /// A row as it will be when everything has been delivered.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn row(&self, key: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        if let Some((_, value)) = self.state.lock().unwritten.get(key) {
            return Ok(value.clone());
        }
        self.sink.row(key)
    }

    /// The rows whose keys start with `prefix`, as they will be when everything queued so far has been delivered.
    ///
    /// # Errors
    /// The error of the sink.
    pub(crate) fn rows(&self, prefix: &[u8]) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, SinkError> {
        // Read the queue first. If a row is delivered after that, the sink has it too.
        let unwritten: Vec<_> = {
            let state = self.state.lock();
            let begin = state.unwritten.iter().filter(|(key, _)| key.starts_with(prefix));
            begin.map(|(key, (_, value))| (key.clone(), value.clone())).collect()
        };
        let mut rows = BTreeMap::new();
        self.sink.rows(prefix, &mut |key, value| {
            rows.insert(key.to_vec(), value.to_vec());
            ControlFlow::Continue(())
        })?;
        for (key, value) in unwritten {
            match value {
                Some(value) => rows.insert(key, value),
                None => rows.remove(&key),
            };
        }
        Ok(rows)
    }

    /// Whether a row with one of these keys is not in the sink yet.
    pub(crate) fn is_unwritten(&self, keys: &[Vec<u8>]) -> bool {
        let state = self.state.lock();
        keys.iter().any(|key| state.unwritten.contains_key(key))
    }

    /// Whether the sink has every row and change.
    pub(crate) fn is_drained(&self) -> bool {
        let state = self.state.lock();
        state.written == state.handed
    }

    /// The number of the last change.
    pub(crate) fn last(&self) -> u64 {
        self.state.lock().last
    }

    /// The number of the last change that the sink has.
    pub(crate) fn delivered(&self) -> u64 {
        self.state.lock().delivered
    }

    /// The problem that prevents delivery, if there is one.
    pub(crate) fn problem(&self) -> Option<SinkError> {
        self.state.lock().problem.clone()
    }

    /// Wait until the sink has everything up to `number`.
    ///
    /// # Errors
    /// The problem that prevents it.
    pub(crate) fn wait(&self, number: u64) -> FsResult<()> {
        self.wait_for(number, true)
    }

    /// As [`Stream::wait`], for a thread that no program waits for.
    pub(crate) fn wait_in_background(&self, number: u64) -> FsResult<()> {
        self.wait_for(number, false)
    }

    /// How long a program or a client has waited for the next delivery.
    pub(crate) fn blocked_for(&self) -> Duration {
        self.state.lock().blocked_since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Deliver without waiting for programs to pause.
    pub(crate) fn hurry(&self) {
        let mut state = self.state.lock();
        state.awaited = state.handed;
        self.work.notify_one();
    }

    fn wait_for(&self, number: u64, is_blocking: bool) -> FsResult<()> {
        let mut state = self.state.lock();
        // A new sink may have lower numbers.
        while state.delivered < number.min(state.last) {
            if let Some(problem) = &state.problem {
                return Err(problem.clone().into());
            }
            if state.stopping && state.queue.is_empty() {
                return Err(FsError::Interrupted);
            }
            self.await_delivery(&mut state, is_blocking);
        }
        Ok(())
    }

    fn await_delivery(&self, state: &mut MutexGuard<'_, State>, is_blocking: bool) {
        if is_blocking {
            state.blocked_since.get_or_insert_with(Instant::now);
        }
        state.awaited = state.handed;
        self.work.notify_one();
        self.progress.wait(state);
    }

    /// Wait until the sink has every row and change queued so far.
    ///
    /// # Errors
    /// As [`Stream::wait`].
    pub(crate) fn drain(&self) -> FsResult<()> {
        self.wait_for_queue(false)
    }

    /// As [`Stream::drain`], for a client. The wait counts for [`Stream::blocked_for`].
    pub(crate) fn drain_for_client(&self) -> FsResult<()> {
        self.wait_for_queue(true)
    }

    fn wait_for_queue(&self, is_blocking: bool) -> FsResult<()> {
        let mut state = self.state.lock();
        let until = state.handed;
        while state.written < until {
            if let Some(problem) = &state.problem {
                return Err(problem.clone().into());
            }
            self.await_delivery(&mut state, is_blocking);
        }
        Ok(())
    }

    /// Deliver what is left, and end the thread. Changes that cannot be delivered keep their intents.
    pub(crate) fn stop(&self) {
        self.state.lock().stopping = true;
        self.work.notify_all();
        if let Some(thread) = self.deliverer.lock().take()
            && thread.join().is_err()
        {
            tracing::error!("the deliverer panicked");
        }
    }

    /// Runs at normal priority, and yields only to the busy signal. At a lower priority, busy programs would make it miss its deadlines.
    fn deliver(&self) {
        loop {
            let items = {
                let mut state = self.state.lock();
                while state.queue.is_empty() && !state.stopping {
                    self.work.wait(&mut state);
                }
                if state.queue.is_empty() {
                    return;
                }
                self.wait_for_turn(&mut state);
                state.next_items()
            };
            self.removed.free();
            let taken = self.submit_first(&items);
            let mut state = self.state.lock();
            match taken {
                Ok(count) => {
                    state.problem = None;
                    State::taken(&mut state, count);
                    state.blocked_since = None;
                }
                Err(problem) => {
                    if state.problem.is_none() {
                        tracing::error!(%problem, "cannot deliver changes yet");
                    }
                    state.problem = Some(problem);
                    self.progress.notify_all();
                    if state.stopping {
                        return;
                    }
                    self.work.wait_for(&mut state, RETRY);
                }
            }
            self.progress.notify_all();
        }
    }
}

impl State {
    /// The sink has the first `count` items of the queue. Other threads get the lock in between, because a program may wait for
    /// it.
    fn taken(state: &mut MutexGuard<'_, Self>, count: usize) {
        for at in 0..count {
            if at % TURN == TURN - 1 {
                MutexGuard::bump(state);
            }
            let Some(Queued { item, then, .. }) = state.queue.pop_front() else { return };
            state.frozen_bytes -= item.frozen_bytes();
            state.save_bytes -= item.save_bytes();
            state.written += 1;
            for then in then {
                then();
            }
            let written = state.written;
            for row in &item.rows {
                if state.unwritten.get(&row.key).is_some_and(|(at, _)| *at <= written) {
                    state.unwritten.remove(&row.key);
                }
            }
            if let Some(last) = item.changes.last() {
                state.delivered = last.number;
            }
        }
    }
}
