//! Decides which subject of one worker runs next. It has no thread and no clock.

use crate::ONLY;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;
use wizefs_api::clock::{MINUTE, age};
use wizefs_api::error::{Error, Kind, Result};

/// How often a worker runs, and how much it may do at once.
pub struct Pace {
    /// The time between two questions for its due subjects.
    pub poll: Duration,
    /// The bounds of a subject's pause after a run. Within them, it is four times as long as the run.
    pub rest: RangeInclusive<Duration>,
    /// Subjects take turns. When one has run for this long, the next one starts beside it.
    pub turn: Duration,
    /// The nice value of its threads.
    pub nice: i32,
}

impl Pace {
    pub const fn every(poll: Duration) -> Pace {
        Pace { poll, rest: Duration::ZERO..=Duration::ZERO, turn: MINUTE, nice: 0 }
    }
}

/// The pause after this many failures in a row. It doubles within the bounds.
pub fn backoff(bounds: &RangeInclusive<Duration>, failures: u32) -> Duration {
    let factor = 2_u32.saturating_pow(failures.saturating_sub(1));
    bounds.start().saturating_mul(factor).min(*bounds.end())
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Next {
    Run(String),
    Wait(Duration),
}

#[derive(Default)]
pub(super) struct Schedule {
    subjects: BTreeMap<String, Subject>,
    /// Why the worker cannot say what is due.
    poll_error: Option<Error>,
    /// As the last poll has found it.
    backoff: Option<RangeInclusive<Duration>>,
    /// Whether the next poll should come at once.
    pub(super) is_woken: bool,
    /// Whether somebody waits until the subjects that are due have run.
    pub(super) is_catching_up: bool,
}

#[derive(Default)]
struct Subject {
    /// Whether it was due at the last poll, and has not run since.
    is_queued: bool,
    is_requested: bool,
    is_hurried: bool,
    running: Option<Run>,
    /// When the last run ended, and how long it took.
    ended_us: Option<u64>,
    took: Duration,
    succeeded_us: Option<u64>,
    error: Option<Error>,
    /// The number of failures in a row.
    failures: u32,
}

struct Run {
    started_us: u64,
    was_requested: bool,
}

impl Schedule {
    /// The failures of an earlier process. Their subjects run again without a pause.
    pub(super) fn with_failures(errors: impl Iterator<Item = (String, Error)>) -> Schedule {
        let subjects = errors.map(|(name, error)| (name, Subject { error: Some(error), ..Subject::default() }));
        Schedule { subjects: subjects.collect(), ..Schedule::default() }
    }

    fn subject(&mut self, name: &str) -> &mut Subject {
        self.subjects.entry(name.to_owned()).or_default()
    }

    fn names(&self, is_chosen: fn(&Subject) -> bool) -> Vec<String> {
        self.subjects.iter().filter(|(_, subject)| is_chosen(subject)).map(|(name, _)| name.clone()).collect()
    }

    pub(super) fn request(&mut self, name: &str) {
        self.subject(name).is_requested = true;
    }

    pub(super) fn hurry(&mut self, name: &str) {
        self.request(name);
        self.subject(name).is_hurried = true;
    }

    /// Poll at once, and let no subject pause before its next run.
    pub(super) fn begin_catching_up(&mut self) {
        self.is_catching_up = true;
        self.is_woken = true;
        for subject in self.subjects.values_mut() {
            subject.is_hurried = true;
        }
    }

    pub(super) fn forget(&mut self, name: &str) {
        let subject = self.subject(name);
        *subject = Subject { running: subject.running.take(), ..Subject::default() };
    }

    pub(super) fn requested(&self) -> Vec<String> {
        self.names(|subject| subject.is_requested)
    }

    pub(super) fn running(&self) -> Vec<String> {
        self.names(|subject| subject.running.is_some())
    }

    pub(super) fn is_running(&self) -> bool {
        !self.running().is_empty()
    }

    pub(super) fn last_success(&self, name: &str) -> Option<u64> {
        self.subjects.get(name)?.succeeded_us
    }

    pub(super) fn failures(&self) -> BTreeMap<String, Error> {
        let mut failures = BTreeMap::new();
        for (name, subject) in &self.subjects {
            if let Some(error) = &subject.error {
                failures.insert(name.clone(), error.clone());
            }
        }
        if let Some(error) = &self.poll_error {
            failures.insert(ONLY.to_owned(), error.clone());
        }
        failures
    }

    /// End the failures of subjects that have nothing left to do.
    pub(super) fn review_failures(&mut self, due: &Result<Vec<String>>) {
        let due: BTreeSet<&String> = match due {
            Ok(due) => due.iter().collect(),
            Err(error) => return self.poll_error = Some(error.clone()),
        };

        self.poll_error = None;
        for (name, subject) in &mut self.subjects {
            if !due.contains(name) && !subject.is_requested && subject.running.is_none() {
                subject.error = None;
                subject.failures = 0;
                subject.is_queued = false;
            }
        }
    }

    /// Take the answer of a poll. `busy` were running when it began.
    pub(super) fn plan(&mut self, due: Result<Vec<String>>, busy: &[String], backoff: RangeInclusive<Duration>) {
        self.review_failures(&due);
        self.backoff = Some(backoff);

        for subject in self.subjects.values_mut() {
            subject.is_queued = subject.is_requested && subject.running.is_none();
        }
        // `review_failures` has kept the error.
        for name in due.unwrap_or_default().iter().filter(|name| !busy.contains(name)) {
            self.subject(name).is_queued = true;
        }
    }

    /// How much longer a subject pauses after its last run.
    fn pause_left(&self, subject: &Subject, pace: &Pace, now_us: u64) -> Duration {
        let Some(ended_us) = subject.ended_us.filter(|_| !subject.is_hurried) else { return Duration::ZERO };
        let pause = match &self.backoff {
            Some(bounds) if subject.failures > 0 => backoff(bounds, subject.failures),
            _ => subject.took.saturating_mul(4).clamp(*pace.rest.start(), *pace.rest.end()),
        };
        pause.saturating_sub(age(now_us, ended_us))
    }

    /// Begin the run of the subject whose last attempt is the oldest, or say how long nothing can begin.
    pub(super) fn next(&mut self, pace: &Pace, now_us: u64) -> Next {
        let runs = self.subjects.values().filter_map(|subject| subject.running.as_ref());
        let turn_left = runs.map(|run| pace.turn.saturating_sub(age(now_us, run.started_us))).max();

        let queued = self.subjects.iter().filter(|(_, subject)| subject.is_queued);
        let first =
            queued.map(|(name, subject)| (self.pause_left(subject, pace, now_us), subject.ended_us, name)).min();
        let Some((pause, _, name)) = first else { return Next::Wait(pace.poll) };

        let wait = pause.max(turn_left.unwrap_or_default());
        if !wait.is_zero() {
            return Next::Wait(wait);
        }

        let name = name.clone();
        let subject = self.subject(&name);
        subject.running = Some(Run { started_us: now_us, was_requested: subject.is_requested });
        subject.is_queued = false;
        subject.is_requested = false;
        subject.is_hurried = false;
        Next::Run(name)
    }

    pub(super) fn end(&mut self, name: &str, result: Result<()>, now_us: u64) {
        let subject = self.subject(name);
        if let Some(run) = subject.running.take() {
            subject.took = age(now_us, run.started_us);
            if let Err(error) = &result {
                // After a panic, the worker may not know that the work is still due.
                subject.is_requested |= run.was_requested || error.kind == Kind::Internal;
            }
        }
        self.report(name, result, now_us);
    }

    /// Keep the result of an attempt. During a run, only its own result counts.
    pub(super) fn report(&mut self, name: &str, result: Result<()>, now_us: u64) {
        let subject = self.subject(name);
        if subject.running.is_some() {
            return;
        }

        subject.ended_us = Some(now_us);
        match result {
            Ok(()) => {
                subject.succeeded_us = Some(now_us);
                subject.error = None;
                subject.failures = 0;
                subject.is_queued = false;
            }
            Err(error) if error.kind == Kind::Stopping => {}
            Err(error) => {
                subject.error = Some(error);
                subject.failures = subject.failures.saturating_add(1);
            }
        }
    }
}
