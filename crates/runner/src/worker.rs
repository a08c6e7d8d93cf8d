//! A worker, and its pair with a service. That has no type parameter, so the runner is compiled once.

use crate::Pace;
use std::ops::RangeInclusive;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Weak;
use std::time::Duration;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::problem::Problem;

/// One kind of background work of the service `S`.
pub struct Worker<S> {
    /// The name of its threads, and its key in the file of failures. The runner knows it by this name.
    pub name: &'static str,
    pub pace: Pace,
    /// The first and the longest pause after a failure.
    pub backoff: fn(&S) -> RangeInclusive<Duration>,
    /// The subjects that have work at this time. A failure ends when its subject is no longer due.
    pub due: fn(&S, u64) -> Result<Vec<String>>,
    /// Work on one subject. An error of [`Kind::Stopping`], such as [`crate::postponed`], is neither a success nor a failure.
    pub run: fn(&S, &str) -> Result<()>,
    /// Describe the failure of a subject.
    pub problem: fn(&str, &Error) -> Problem,
    /// The last work before the process ends.
    pub finish: Option<fn(&S)>,
}

/// A worker of any service. `None` means that the service is gone.
pub(crate) trait Task: Send + Sync {
    fn name(&self) -> &'static str;
    fn pace(&self) -> &'static Pace;
    fn backoff(&self) -> Option<RangeInclusive<Duration>>;
    fn due(&self, now_us: u64) -> Option<Result<Vec<String>>>;
    fn run(&self, subject: &str) -> Option<Result<()>>;
    fn problem(&self, subject: &str, error: &Error) -> Problem;
    fn finish(&self);
}

pub(crate) struct Bound<S: 'static> {
    pub(crate) worker: &'static Worker<S>,
    pub(crate) service: Weak<S>,
}

impl<S: Send + Sync> Task for Bound<S> {
    fn name(&self) -> &'static str {
        self.worker.name
    }

    fn pace(&self) -> &'static Pace {
        &self.worker.pace
    }

    fn backoff(&self) -> Option<RangeInclusive<Duration>> {
        self.service.upgrade().map(|service| (self.worker.backoff)(&service))
    }

    fn due(&self, now_us: u64) -> Option<Result<Vec<String>>> {
        self.service.upgrade().map(|service| guarded(|| (self.worker.due)(&service, now_us)))
    }

    fn run(&self, subject: &str) -> Option<Result<()>> {
        self.service.upgrade().map(|service| guarded(|| (self.worker.run)(&service, subject)))
    }

    fn problem(&self, subject: &str, error: &Error) -> Problem {
        (self.worker.problem)(subject, error)
    }

    fn finish(&self) {
        if let Some((finish, service)) = self.worker.finish.zip(self.service.upgrade()) {
            finish(&service);
        }
    }
}

/// Turn a panic into an error.
pub(crate) fn guarded<T>(work: impl FnOnce() -> Result<T>) -> Result<T> {
    catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|_| {
        Err(Error::new(Kind::Internal, "it has panicked")
            .hint("this is a bug in wizefs; please report it with node.log"))
    })
}
