//! Runs background work: scheduling, backoff, panics, shutdown, and the last success and error of each subject.
//!
//! A [`Worker`] says which subjects are due, and works on one of them. Each worker has a thread that asks it, and each run of a
//! named subject has its own thread. So a subject that fails or hangs starves no other.
//!
//! The sealer, consensus and mail have their own loops, and only report here. The runner, the snapshot schedule and the list of
//! problems follow the wall clock. A test moves that clock from outside the process, and then calls `run_due` over `node.sock`.

pub mod blocking;
pub mod parallel;
mod schedule;
#[cfg(test)]
mod tests;
mod worker;

pub use schedule::{Pace, backoff};
pub use worker::Worker;

use parking_lot::{Condvar, Mutex};
use schedule::{Next, Schedule};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::watch;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::problem::Problem;
use wizefs_api::{ErrorBody, ErrorFields};
use wizefs_datadir::state_file;
use worker::{Bound, Task, guarded};

/// The subject of a worker that has only one.
pub const ONLY: &str = "";
/// A worker is first asked after its usual interval, or after this time.
const FIRST_POLL: Duration = Duration::from_secs(5);
/// How long a shutdown waits for runs that have begun. A disk that hangs must not keep the process alive.
const SHUTDOWN: Duration = Duration::from_secs(10);

/// The subjects of a worker that has only one.
pub fn only_if(is_due: bool) -> Vec<String> {
    if is_due { vec![ONLY.to_owned()] } else { Vec::new() }
}

/// The result of a run that should be repeated later.
pub fn postponed() -> Error {
    Error::new(Kind::Stopping, "the work is postponed")
}

/// Microseconds since 1970 UTC.
pub type Clock = Box<dyn Fn() -> u64 + Send + Sync>;

/// The last errors, by worker and subject.
type Failures = BTreeMap<String, BTreeMap<String, ErrorFields>>;

pub struct Runner {
    shared: Arc<Shared>,
    /// All workers of the node, whether or not they were started.
    tasks: Mutex<Vec<Arc<dyn Task>>>,
    is_stopping: watch::Sender<bool>,
    since: SystemTime,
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

impl Drop for Runner {
    fn drop(&mut self) {
        self.shared.stop();
    }
}

impl Runner {
    /// A runner without workers. `file` keeps the failures over a restart.
    pub fn new(clock: Clock, file: PathBuf) -> Runner {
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
        Runner {
            shared: Arc::new(shared),
            tasks: Mutex::default(),
            is_stopping: watch::Sender::new(false),
            since: SystemTime::now(),
        }
    }

    pub fn now_us(&self) -> u64 {
        (self.shared.clock)()
    }

    /// When the node has started.
    pub fn since(&self) -> SystemTime {
        self.since
    }

    /// Make a worker known, with the service on which it works. The runner does not keep that alive. Returns its name.
    pub fn add<S: Send + Sync + 'static>(&self, worker: &'static Worker<S>, service: &Arc<S>) -> &'static str {
        self.tasks.lock().push(Arc::new(Bound { worker, service: Arc::downgrade(service) }));
        worker.name
    }

    fn task(&self, worker: &str) -> Arc<dyn Task> {
        let task = self.tasks.lock().iter().find(|task| task.name() == worker).cloned();
        task.expect("invariant: a node adds all its workers when it is built")
    }

    /// Run a worker until the shutdown. It can use the async runtime of the caller, if there is one.
    pub fn start(&self, worker: &str) -> Result<()> {
        let lane = self.shared.lane(worker);
        let driver =
            Arc::new(Driver { task: self.task(worker), shared: Arc::clone(&self.shared), lane: Arc::clone(&lane) });

        self.shared.spawn(worker, move || driver.drive())?;
        self.shared.started.lock().push(lane);
        Ok(())
    }

    /// Let one worker after the other run all that is due now, without its pauses. Returns when they have, or at the shutdown.
    pub fn run_due(&self) {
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
    pub fn run_once(
        &self,
        worker: &str,
        work: impl FnOnce() -> Result<()> + Send + 'static,
        failed: impl FnOnce(Error) + Send + 'static,
    ) -> Result<()> {
        let nice = self.task(worker).pace().nice;
        self.shared.spawn(worker, move || {
            lower_priority(nice);
            guarded(work).unwrap_or_else(failed);
        })
    }

    /// Make a subject due, from the next poll until a run succeeds.
    pub fn request(&self, worker: &str, subject: &str) {
        self.shared.lane(worker).schedule.lock().request(subject);
    }

    /// The subjects that were requested, and have not run yet.
    pub fn requested(&self, worker: &str) -> Vec<String> {
        self.shared.lane(worker).schedule.lock().requested()
    }

    /// Ask a worker now which subjects are due.
    pub fn wake(&self, worker: &str) {
        self.waker(worker)();
    }

    /// A function that does [`Runner::wake`], and does not keep the runner alive.
    pub fn waker(&self, worker: &str) -> impl Fn() + Send + Sync + use<> {
        let lane = self.shared.lane(worker);
        move || {
            lane.schedule.lock().is_woken = true;
            lane.changed.notify_all();
        }
    }

    /// Run a subject now, without its pause.
    pub fn hurry(&self, worker: &str, subject: &str) {
        self.shared.lane(worker).schedule.lock().hurry(subject);
        self.wake(worker);
    }

    /// Count the same work as a run when a command has done it.
    pub fn report(&self, worker: &str, subject: &str, result: Result<()>) {
        let lane = self.shared.lane(worker);
        lane.schedule.lock().report(subject, result, self.now_us());
        self.shared.save(worker, &lane);
    }

    /// Forget the results of a subject, because its settings have changed.
    pub fn forget(&self, worker: &str, subject: &str) {
        let lane = self.shared.lane(worker);
        lane.schedule.lock().forget(subject);
        self.shared.save(worker, &lane);
    }

    /// When a subject has last succeeded in this process.
    pub fn last_success(&self, worker: &str, subject: &str) -> Option<u64> {
        self.shared.lane(worker).schedule.lock().last_success(subject)
    }

    /// The subjects whose last run has failed, and which are still due.
    pub fn failures(&self, worker: &str) -> BTreeMap<String, Error> {
        let lane = self.shared.lane(worker);
        if lane.schedule.lock().failures().is_empty() {
            return BTreeMap::new();
        }

        // A command may have done the work since the last poll.
        let Some(due) = self.task(worker).due(self.now_us()) else { return BTreeMap::new() };
        let mut schedule = lane.schedule.lock();
        schedule.review_failures(&due);
        schedule.failures()
    }

    /// The failures of all workers.
    pub fn problems(&self) -> Vec<Problem> {
        let tasks = self.tasks.lock().clone();
        let mut problems = Vec::new();
        for task in tasks {
            problems.extend(self.failures(task.name()).iter().map(|(subject, error)| task.problem(subject, error)));
        }
        problems
    }

    /// Do the last work of a worker.
    pub fn finish(&self, worker: &str) {
        if catch_unwind(AssertUnwindSafe(|| self.task(worker).finish())).is_err() {
            tracing::error!(worker, "its last round has panicked");
        }
    }

    /// Begin no more runs, and wait for those that have begun.
    pub fn shut_down(&self) {
        let deadline = self.shared.stop();
        let mut threads = self.shared.threads.lock();
        self.shared.thread_ended.wait_while_until(&mut threads, |threads| *threads > 0, deadline);
    }

    /// Begin no more runs.
    pub fn stop(&self) {
        self.shared.stop();
    }

    pub fn is_stopped(&self) -> bool {
        self.shared.deadline.get().is_some()
    }

    /// Ask the server to stop the node.
    pub fn request_stop(&self) {
        self.stop();
        self.is_stopping.send_replace(true);
    }

    /// Whether the node is stopping.
    pub fn is_stopping(&self) -> bool {
        *self.is_stopping.borrow()
    }

    /// Changes to true when the node is asked to stop.
    pub fn stopping(&self) -> watch::Receiver<bool> {
        self.is_stopping.subscribe()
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

/// Give this thread, and those that it starts, a nice value.
fn lower_priority(nice: i32) {
    if let Err(error) = rustix::process::setpriority_process(None, nice) {
        // The process may have a lower priority already.
        tracing::debug!(%error, "the thread keeps its priority");
    }
}

/// Drives one worker.
struct Driver {
    task: Arc<dyn Task>,
    shared: Arc<Shared>,
    lane: Arc<Lane>,
}

impl Driver {
    fn drive(self: &Arc<Self>) {
        let pace = self.task.pace();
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
        // A subject that ends its run during the question may be named as due, although it is done.
        let running = self.lane.schedule.lock().running();
        let Some((due, backoff)) = self.task.due((self.shared.clock)()).zip(self.task.backoff()) else { return };

        self.lane.schedule.lock().plan(due, &running, backoff);
        self.shared.save(self.task.name(), &self.lane);
    }

    fn dispatch(self: &Arc<Self>, subject: String) {
        if subject == ONLY {
            return self.run(ONLY);
        }

        let driver = Arc::clone(self);
        let own = subject.clone();
        if let Err(error) = self.shared.spawn(self.task.name(), move || driver.run(&own)) {
            self.end(&subject, Err(error));
        }
    }

    fn run(&self, subject: &str) {
        if let Some(result) = self.task.run(subject) {
            self.end(subject, result);
        }
    }

    fn end(&self, subject: &str, result: Result<()>) {
        // The shutdown may be the cause of an error.
        let is_interrupted = result.is_err() && self.shared.deadline.get().is_some();
        let result = if is_interrupted { Err(postponed()) } else { result };

        self.lane.schedule.lock().end(subject, result, (self.shared.clock)());
        self.lane.changed.notify_all();
        self.shared.save(self.task.name(), &self.lane);
    }
}
