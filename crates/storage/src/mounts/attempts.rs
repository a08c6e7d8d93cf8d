//! The wanted mounts that the node still has to make.

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use wizefs_api::error::Error;
use wizefs_api::name::BucketName;

#[derive(Default)]
pub struct Attempts(Mutex<BTreeMap<BucketName, Attempt>>);

struct Attempt {
    /// Why it is not mounted. `None` until the node has tried.
    error: Option<Error>,
    step: Step,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    DueAt(Instant),
    Running,
    /// It waits for a person, or for its import.
    Parked,
}

impl Attempt {
    fn is_due(&self) -> bool {
        matches!(self.step, Step::DueAt(time) if time <= Instant::now())
    }
}

impl Attempts {
    /// Note why a bucket is not mounted, and after which pause it is tried again, if at all.
    pub fn plan(&self, name: &BucketName, error: Option<Error>, pause: Option<Duration>) {
        let step = pause.map_or(Step::Parked, |pause| Step::DueAt(Instant::now() + pause));
        self.0.lock().insert(name.clone(), Attempt { error, step });
    }

    pub(super) fn due(&self) -> Vec<BucketName> {
        self.0.lock().iter().filter(|(_, attempt)| attempt.is_due()).map(|(name, _)| name.clone()).collect()
    }

    /// Returns whether the attempt was due. It then belongs to the caller.
    pub fn claim(&self, name: &BucketName) -> bool {
        let mut all = self.0.lock();
        let Some(attempt) = all.get_mut(name).filter(|attempt| attempt.is_due()) else { return false };
        attempt.step = Step::Running;
        true
    }

    /// `None` if the node does not try to mount this bucket.
    pub(super) fn error(&self, name: &BucketName) -> Option<Option<Error>> {
        self.0.lock().get(name).map(|attempt| attempt.error.clone())
    }

    pub fn has_untried(&self) -> bool {
        self.0.lock().values().any(|attempt| attempt.error.is_none() && attempt.step != Step::Parked)
    }

    pub(super) fn will_retry(&self) -> bool {
        self.0.lock().values().any(|attempt| attempt.step != Step::Parked)
    }

    /// The bucket is mounted, or no longer wanted.
    pub fn end(&self, name: &BucketName) {
        self.0.lock().remove(name);
    }
}
