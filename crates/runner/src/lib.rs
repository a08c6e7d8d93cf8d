//! Runs background work: scheduling, backoff, panics, shutdown, and the last success and error of each subject.
//!
//! A [`Worker`] says which subjects are due, and works on one of them. Each worker has a thread that asks it, and each run of a
//! named subject has its own thread. So a subject that fails or hangs starves no other.
//!
//! The sealer, consensus and mail have their own loops, and only report here. The runner, the snapshot schedule and the list of
//! problems follow the wall clock. A test moves that clock from outside the process, and then calls `run_due` over `node.sock`.

mod schedule;
#[cfg(test)]
mod tests;

pub(crate) use schedule::{Pace, backoff};

use crate::api::{ErrorBody, ErrorFields};
use crate::error::{Error, Kind, Result};
use crate::problem::Problem;
use crate::state_file;
use parking_lot::{Condvar, Mutex};
use schedule::{Next, Schedule};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

/// The subject of a worker that has only one.
pub(crate) const ONLY: &str = "";
/// A worker is first asked after its usual interval, or after this time.
const FIRST_POLL: Duration = Duration::from_secs(5);
/// How long a shutdown waits for runs that have begun. A disk that hangs must not keep the process alive.
const SHUTDOWN: Duration = Duration::from_secs(10);

/// One kind of background work on a context `C`.
pub(crate) struct Worker<C> {
    /// The name of its threads, and its key in the file of failures.
    pub(crate) name: &'static str,
    pub(crate) pace: Pace,
    /// The first and the longest pause after a failure.
    pub(crate) backoff: fn(&C) -> RangeInclusive<Duration>,
    /// The subjects that have work at this time. A failure ends when its subject is no longer due.
    pub(crate) due: fn(&C, u64) -> Result<Vec<String>>,
    /// Work on one subject. An error of [`Kind::Stopping`], such as [`postponed`], is neither a success nor a failure.
    pub(crate) run: fn(&C, &str) -> Result<()>,
    /// Describe the failure of a subject.
    pub(crate) problem: fn(&str, &Error) -> Problem,
    /// The last work before the process ends.
    pub(crate) finish: Option<fn(&C)>,
}

/// The subjects of a worker that has only one.
pub(crate) fn only_if(is_due: bool) -> Vec<String> {
    if is_due { vec![ONLY.to_owned()] } else { Vec::new() }
}

/// The result of a run that should be repeated later.
pub(crate) fn postponed() -> Error {
    Error::new(Kind::Stopping, "the work is postponed")
}

/// Microseconds since 1970 UTC.
pub(crate) type Clock = Box<dyn Fn() -> u64 + Send + Sync>;

/// The last errors, by worker and subject.
type Failures = BTreeMap<String, BTreeMap<String, ErrorFields>>;

pub(crate) struct Runner<C> {
    context: Weak<C>,
    shared: Arc<Shared>,
}

struct Shared {
    clock: Clock,
    lanes: Mutex<BTreeMap<String, Arc<Lane>>>,
    /// The lanes of the workers that were started, in that order.
    started: Mutex<Vec<Arc<Lane>>>,
    /// Until when the shutdown waits, once it has begun.
    deadline: OnceLock<Instant>,
    /// The number of threads that have not ended.
    threads: Mutex<usize>,
    thread_ended: Condvar,
    file: PathBuf,
    /// The content of that file.
    saved: Mutex<Failures>,
}

/// The state of one worker.
#[derive(Default)]
struct Lane {
    schedule: Mutex<Schedule>,
    changed: Condvar,
}

impl<C> Drop for Runner<C> {
    fn drop(&mut self) {
        self.shared.stop();
    }
}

impl<C: Send + Sync + 'static> Runner<C> {
    /// A runner without workers. `file` keeps the failures over a restart.
    pub(crate) fn new(context: Weak<C>, clock: Clock, file: PathBuf) -> Runner<C> {
        // Each subject that is still due runs again after a start, so a failure that is lost here returns.
        let saved: Failures = state_file::load(&file).unwrap_or_default();

        let mut lanes = BTreeMap::new();
        for (worker, failures) in saved.clone() {
            let errors = failures.into_iter().map(|(subject, error)| (subject, Error::from(ErrorBody { error })));
            let schedule = Mutex::new(Schedule::with_failures(errors));
            lanes.insert(worker, Arc::new(Lane { schedule, changed: Condvar::new() }));
        }

        let shared = Shared {
            clock,
            lanes: Mutex::new(lanes),
            started: Mutex::default(),
            deadline: OnceLock::new(),
            threads: Mutex::new(0),
            thread_ended: Condvar::new(),
            file,
            saved: Mutex::new(saved),
        };
        Runner { context, shared: Arc::new(shared) }
    }

    pub(crate) fn now_us(&self) -> u64 {
        (self.shared.clock)()
    }

    /// Run a worker until the shutdown. It can use the async runtime of the caller, if there is one.
    pub(crate) fn start(&self, worker: &'static Worker<C>) -> Result<()> {
        let lane = self.shared.lane(worker.name);
        let driver = Arc::new(Driver {
            worker,
            context: Weak::clone(&self.context),
            shared: Arc::clone(&self.shared),
            lane: Arc::clone(&lane),
        });
        self.shared.spawn(worker.name, move || driver.drive())?;
        self.shared.started.lock().push(lane);
        Ok(())
    }

    /// Let one worker after the other run all that is due now, without its pauses. Returns when they have, or at the shutdown.
    pub(crate) fn run_due(&self) {
        let lanes = self.shared.started.lock().clone();
        for lane in lanes {
            let mut schedule = lane.schedule.lock();
            // A run that has begun may have read the clock before it was moved.
            lane.changed.wait_while(&mut schedule, |schedule| schedule.is_running() && !self.is_stopped());

            schedule.begin_catching_up();
            lane.changed.notify_all();
            lane.changed.wait_while(&mut schedule, |schedule| schedule.is_catching_up && !self.is_stopped());
        }
    }

    /// Do some work at once, with the priority of a worker. The shutdown waits for it. `failed` gets its error or its panic.
    pub(crate) fn run_once(
        &self,
        worker: &'static Worker<C>,
        work: impl FnOnce() -> Result<()> + Send + 'static,
        failed: impl FnOnce(Error) + Send + 'static,
    ) -> Result<()> {
        self.shared.spawn(worker.name, move || {
            lower_priority(worker.pace.nice);
            guarded(work).unwrap_or_else(failed);
        })
    }

    /// Make a subject due, from the next poll until a run succeeds.
    pub(crate) fn request(&self, worker: &Worker<C>, subject: &str) {
        self.shared.lane(worker.name).schedule.lock().request(subject);
    }

    /// The subjects that were requested, and have not run yet.
    pub(crate) fn requested(&self, worker: &Worker<C>) -> Vec<String> {
        self.shared.lane(worker.name).schedule.lock().requested()
    }

    /// Ask a worker now which subjects are due.
    pub(crate) fn wake(&self, worker: &Worker<C>) {
        self.waker(worker)();
    }

    /// A function that does [`Runner::wake`], and does not keep the context alive.
    pub(crate) fn waker(&self, worker: &Worker<C>) -> impl Fn() + Send + Sync + use<C> {
        let lane = self.shared.lane(worker.name);
        move || {
            lane.schedule.lock().is_woken = true;
            lane.changed.notify_all();
        }
    }

    /// Run a subject now, without its pause.
    pub(crate) fn hurry(&self, worker: &Worker<C>, subject: &str) {
        self.shared.lane(worker.name).schedule.lock().hurry(subject);
        self.wake(worker);
    }

    /// Count the same work as a run when a command has done it.
    pub(crate) fn report(&self, worker: &Worker<C>, subject: &str, result: Result<()>) {
        let lane = self.shared.lane(worker.name);
        lane.schedule.lock().report(subject, result, self.now_us());
        self.shared.save(worker.name, &lane);
    }

    /// Forget the results of a subject, because its settings have changed.
    pub(crate) fn forget(&self, worker: &Worker<C>, subject: &str) {
        let lane = self.shared.lane(worker.name);
        lane.schedule.lock().forget(subject);
        self.shared.save(worker.name, &lane);
    }

    /// When a subject has last succeeded in this process.
    pub(crate) fn last_success(&self, worker: &Worker<C>, subject: &str) -> Option<u64> {
        self.shared.lane(worker.name).schedule.lock().last_success(subject)
    }

    /// The subjects whose last run has failed, and which are still due.
    pub(crate) fn failures(&self, worker: &Worker<C>, context: &C) -> BTreeMap<String, Error> {
        let lane = self.shared.lane(worker.name);
        if lane.schedule.lock().failures().is_empty() {
            return BTreeMap::new();
        }

        // A command may have done the work since the last poll.
        let due = guarded(|| (worker.due)(context, self.now_us()));
        let mut schedule = lane.schedule.lock();
        schedule.review_failures(&due);
        schedule.failures()
    }

    /// Do the last work of a worker.
    pub(crate) fn finish(&self, worker: &Worker<C>, context: &C) {
        let Some(finish) = worker.finish else { return };
        if catch_unwind(AssertUnwindSafe(|| finish(context))).is_err() {
            tracing::error!(worker = worker.name, "its last round has panicked");
        }
    }

    /// Begin no more runs, and wait for those that have begun.
    pub(crate) fn shut_down(&self) {
        let deadline = self.shared.stop();
        let mut threads = self.shared.threads.lock();
        self.shared.thread_ended.wait_while_until(&mut threads, |threads| *threads > 0, deadline);
    }

    /// Begin no more runs.
    pub(crate) fn stop(&self) {
        self.shared.stop();
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.shared.deadline.get().is_some()
    }
}

impl Shared {
    fn lane(&self, worker: &str) -> Arc<Lane> {
        Arc::clone(self.lanes.lock().entry(worker.to_owned()).or_default())
    }

    fn stop(&self) -> Instant {
        let deadline = *self.deadline.get_or_init(|| Instant::now() + SHUTDOWN);
        for lane in self.lanes.lock().values() {
            let _not_about_to_wait = lane.schedule.lock();
            lane.changed.notify_all();
        }
        deadline
    }

    fn spawn(self: &Arc<Shared>, name: &str, work: impl FnOnce() + Send + 'static) -> Result<()> {
        // A program may use a node without a runtime.
        let runtime = tokio::runtime::Handle::try_current().ok();
        let shared = Arc::clone(self);

        let mut threads = self.threads.lock();
        let spawned = std::thread::Builder::new().name(name.to_owned()).spawn(move || {
            let _entered = runtime.as_ref().map(tokio::runtime::Handle::enter);
            work();
            *shared.threads.lock() -= 1;
            shared.thread_ended.notify_all();
        });
        spawned.map_err(|e| Error::io(Kind::Failed, "cannot start a thread", &e))?;
        *threads += 1;
        Ok(())
    }

    /// Write the failures of a worker, if other subjects fail now.
    fn save(&self, worker: &str, lane: &Lane) {
        // Do not wait for a slow disk on behalf of another worker. The next poll comes here again.
        let Some(mut saved) = self.saved.try_lock() else { return };
        let failures = lane.schedule.lock().failures();
        if saved.entry(worker.to_owned()).or_default().keys().eq(failures.keys()) {
            return;
        }

        let fields = failures.into_iter().map(|(subject, error)| (subject, ErrorBody::from(&error).error));
        saved.insert(worker.to_owned(), fields.collect());
        if let Err(error) = state_file::save(&self.file, &*saved) {
            // They are still in memory, and return after a restart when their subjects run again.
            tracing::debug!(%error, "the failures of background work are not saved");
        }
    }
}

/// Turn a panic into an error.
fn guarded<T>(work: impl FnOnce() -> Result<T>) -> Result<T> {
    catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|_| {
        Err(Error::new(Kind::Internal, "it has panicked")
            .hint("this is a bug in wizefs; please report it with node.log"))
    })
}

/// Give this thread, and those that it starts, a nice value.
fn lower_priority(nice: i32) {
    if let Err(error) = rustix::process::setpriority_process(None, nice) {
        // The process may have a lower priority already.
        tracing::debug!(%error, "the thread keeps its priority");
    }
}

/// Drives one worker.
struct Driver<C: 'static> {
    worker: &'static Worker<C>,
    context: Weak<C>,
    shared: Arc<Shared>,
    lane: Arc<Lane>,
}

impl<C: Send + Sync + 'static> Driver<C> {
    fn drive(self: &Arc<Self>) {
        let pace = &self.worker.pace;
        if pace.nice > 0 {
            lower_priority(pace.nice);
        }
        let mut next_poll = Instant::now() + pace.poll.min(FIRST_POLL);

        loop {
            let mut schedule = self.lane.schedule.lock();
            if self.shared.deadline.get().is_some() {
                return;
            }

            let wake_at = match schedule.next(pace, (self.shared.clock)()) {
                Next::Run(subject) => {
                    drop(schedule);
                    self.dispatch(subject);
                    continue;
                }
                Next::Wait(pause) => next_poll.min(Instant::now() + pause),
            };

            if std::mem::take(&mut schedule.is_woken) || Instant::now() >= next_poll {
                drop(schedule);
                self.poll();
                next_poll = Instant::now() + pace.poll;
            } else {
                if schedule.is_catching_up && !schedule.is_running() {
                    schedule.is_catching_up = false;
                    self.lane.changed.notify_all();
                }
                self.lane.changed.wait_until(&mut schedule, wake_at);
            }
        }
    }

    fn poll(&self) {
        let Some(context) = self.context.upgrade() else { return };

        // A subject that ends its run during the question may be named as due, although it is done.
        let running = self.lane.schedule.lock().running();
        let due = guarded(|| (self.worker.due)(&context, (self.shared.clock)()));
        let backoff = (self.worker.backoff)(&context);

        self.lane.schedule.lock().plan(due, &running, backoff);
        self.shared.save(self.worker.name, &self.lane);
    }

    fn dispatch(self: &Arc<Self>, subject: String) {
        if subject == ONLY {
            return self.run(ONLY);
        }

        let driver = Arc::clone(self);
        let own = subject.clone();
        if let Err(error) = self.shared.spawn(self.worker.name, move || driver.run(&own)) {
            self.end(&subject, Err(error));
        }
    }

    fn run(&self, subject: &str) {
        if let Some(context) = self.context.upgrade() {
            self.end(subject, guarded(|| (self.worker.run)(&context, subject)));
        }
    }

    fn end(&self, subject: &str, result: Result<()>) {
        // The shutdown may be the cause of an error.
        let is_interrupted = result.is_err() && self.shared.deadline.get().is_some();
        let result = if is_interrupted { Err(postponed()) } else { result };

        self.lane.schedule.lock().end(subject, result, (self.shared.clock)());
        self.lane.changed.notify_all();
        self.shared.save(self.worker.name, &self.lane);
    }
}
