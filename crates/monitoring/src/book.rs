//! The life of each problem: when it began, whether it is acknowledged, and what was announced. The time is an argument.

#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::time::Duration;
use wizefs_api::clock::{MINUTE, WEEK, age, timestamp};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{escape, pasted};
use wizefs_api::problem::{Code, Problem};
use wizefs_api::{self as api, Acknowledgement, ProblemList};

/// A beginning or an end is announced when it has lasted this long.
const SETTLE: Duration = Duration::from_secs(10);
/// A node that has just started has not found all its problems again, so it announces no end.
const WARM_UP: Duration = Duration::from_secs(30);

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Book {
    entries: Vec<Entry>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Entry {
    problem: Problem,
    level: u64,
    since_us: u64,
    /// When it had outlasted its tolerance.
    listed_us: Option<u64>,
    /// Whether its patience has not run out yet.
    #[serde(default)]
    is_quiet: bool,
    ended_us: Option<u64>,
    /// The message that the owner has accepted. While it has another one, the problem counts.
    acknowledged: Option<String>,
    /// When the hook last heard that it is open, and at which level.
    announced: Option<(u64, u64)>,
    /// Whether the hook was run for it. If that failed, the message is still owed after the end.
    was_attempted: bool,
    is_logged: bool,
}

/// Why the hook runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Event {
    Began,
    Continues,
    Ended,
    Acknowledged,
    Test,
}

/// Whether `found` says that the state behind a problem cannot be read.
pub(super) fn is_unknown(problem: &Problem, found: &[Problem]) -> bool {
    let covers = |unreadable: &Problem| {
        let has_subject = unreadable.subject == unreadable.area || unreadable.subject == problem.subject;
        unreadable.subject.is_empty() || unreadable.area == problem.area && has_subject
    };
    found.iter().filter(|other| other.is(Code::UNREADABLE)).any(covers)
}

/// A problem with the command that acknowledges it in its remedy.
fn with_acknowledgement(mut problem: Problem) -> Problem {
    if problem.can_acknowledge {
        problem.remedy += &format!(" (to acknowledge it: wizefs problems --ack {}", problem.code);
        if !problem.subject.is_empty() {
            problem.remedy += &format!(" {}", pasted(&problem.subject));
        }
        problem.remedy += ")";
    }
    problem
}

impl Entry {
    fn new(problem: Problem, now_us: u64) -> Entry {
        Entry {
            problem,
            level: 0,
            since_us: now_us,
            listed_us: None,
            is_quiet: false,
            ended_us: None,
            acknowledged: None,
            announced: None,
            was_attempted: false,
            is_logged: false,
        }
    }

    fn see(&mut self, problem: &Problem, now_us: u64) {
        if age(now_us, self.since_us) >= problem.tolerance {
            self.listed_us.get_or_insert(now_us);
        } else if problem.is_excused && self.listed_us.is_some() {
            self.ended_us.get_or_insert(now_us);
            return;
        }
        self.is_quiet = age(now_us, self.since_us) < problem.patience;
        self.ended_us = None;
        self.is_logged &= problem.level <= self.level;
        self.level = problem.level;
        if let Some((_, level)) = &mut self.announced {
            // After a partial repair, new damage is news again.
            *level = problem.level.min(*level);
        }

        // Only the fields that are saved may make the book differ from its file.
        let (tolerance, patience) = (Duration::ZERO, Duration::ZERO);
        let since = timestamp(self.since_us);
        let saved = Problem { since, tolerance, is_excused: false, patience, level: 0, ..problem.clone() };
        self.problem = with_acknowledgement(saved);
    }

    fn is_acknowledged(&self) -> bool {
        self.problem.can_acknowledge && self.acknowledged.as_ref() == Some(&self.problem.message)
    }

    fn is_present(&self) -> bool {
        self.listed_us.is_some() && self.ended_us.is_none()
    }

    fn is_open(&self) -> bool {
        self.is_present() && !self.is_acknowledged()
    }

    fn is_alarming(&self) -> bool {
        self.is_open() && !self.is_quiet
    }

    /// One that has ended stays for a while, so that it keeps its start and its acknowledgement over a restart.
    fn is_needed(&self, now_us: u64) -> bool {
        match self.ended_us {
            None => true,
            Some(_) if self.announced.is_some() || self.was_attempted || self.is_logged => true,
            Some(ended_us) => self.listed_us.is_some() && age(now_us, ended_us) < MINUTE,
        }
    }

    fn due_event(&self, now_us: u64, uptime: Duration) -> Option<Event> {
        let has_settled = |time_us: Option<u64>| time_us.is_some_and(|time_us| age(now_us, time_us) >= SETTLE);
        if self.problem.is(Code::NOTIFY_FAILED) {
            return None;
        }

        match self.announced {
            None if self.was_attempted || self.is_alarming() && has_settled(self.listed_us) => Some(Event::Began),
            None => None,
            Some(_) if self.is_acknowledged() => Some(Event::Acknowledged),
            Some(_) if has_settled(self.ended_us) && uptime >= WARM_UP => Some(Event::Ended),
            Some((_, level)) if self.is_open() && self.level > level => Some(Event::Began),
            Some((time_us, _)) if self.is_open() && age(now_us, time_us) >= WEEK => Some(Event::Continues),
            Some(_) => None,
        }
    }
}

impl Book {
    /// Take the result of an inspection. Of two problems with the same code and subject, the first one counts.
    pub(super) fn update(&mut self, found: Vec<Problem>, now_us: u64) {
        self.entries.retain(|entry| entry.is_needed(now_us));
        for problem in &found {
            if self.entry(problem).is_none() {
                self.entries.push(Entry::new(problem.clone(), now_us));
            }
        }

        for entry in &mut self.entries {
            match found.iter().find(|problem| problem.is_same(&entry.problem)) {
                Some(problem) => entry.see(problem, now_us),
                None if is_unknown(&entry.problem, &found) => {}
                None => entry.ended_us = entry.ended_us.or(Some(now_us)),
            }
        }
    }

    fn entry(&mut self, problem: &Problem) -> Option<&mut Entry> {
        self.entries.iter_mut().find(|entry| entry.problem.is_same(problem))
    }

    pub(super) fn list(&self) -> ProblemList {
        let mut list = ProblemList { v: api::V, ..ProblemList::default() };
        for entry in self.entries.iter().filter(|entry| entry.is_present()) {
            let part = if entry.is_open() { &mut list.problems } else { &mut list.acknowledged };
            part.push(entry.problem.clone());
        }
        list.problems.sort_by_key(|problem| Reverse(problem.severity));
        list
    }

    /// Whether the heartbeat may be sent. One that has failed must not prevent the next one.
    pub(super) fn is_well(&self) -> bool {
        self.entries.iter().all(|entry| !entry.is_alarming() || entry.problem.is(Code::HEARTBEAT_FAILED))
    }

    /// Log what has begun or ended.
    pub(super) fn log(&mut self) {
        for entry in self.entries.iter_mut().filter(|entry| entry.is_logged != entry.is_open()) {
            entry.is_logged = entry.is_open();
            let Problem { code, subject, message, remedy, .. } = &entry.problem;
            if entry.is_logged {
                tracing::warn!(code, subject, remedy, "problem: {}", escape(message));
            } else if entry.is_acknowledged() {
                tracing::info!(code, subject, "the problem is acknowledged");
            } else {
                tracing::info!(code, subject, "the problem has ended");
            }
        }
    }

    pub(super) fn acknowledge(&mut self, wanted: &Acknowledgement) -> Result<Problem> {
        let code = wanted.code.trim().to_lowercase();
        let is_wanted = |entry: &&mut Entry| {
            let has_subject = wanted.subject.as_ref().is_none_or(|subject| *subject == entry.problem.subject);
            entry.is_present() && entry.problem.code == code && has_subject
        };
        let mut matching: Vec<&mut Entry> = self.entries.iter_mut().filter(is_wanted).collect();
        if matching.iter().any(|entry| entry.problem.subject.is_empty()) {
            matching.retain(|entry| entry.problem.subject.is_empty());
        }

        let refuse = |kind: Kind, message: String| {
            Err(Error::new(kind, message).hint("wizefs problems lists them, with their remedies"))
        };
        match &mut matching[..] {
            [] => refuse(Kind::NotFound, format!("no matching problem has the code {code}")),
            [entry] if !entry.problem.can_acknowledge => {
                refuse(Kind::Refused, format!("{code} ends only when it is repaired"))
            }
            [entry] => {
                entry.acknowledged = Some(entry.problem.message.clone());
                Ok(entry.problem.clone())
            }
            _ => refuse(Kind::Usage, format!("several problems have the code {code}, so name the subject too")),
        }
    }

    /// What the hook should hear now.
    pub(super) fn due_events(&self, now_us: u64, uptime: Duration) -> Vec<(Event, Problem)> {
        let due = |entry: &Entry| {
            Some((entry.due_event(now_us, uptime)?, Problem { level: entry.level, ..entry.problem.clone() }))
        };
        self.entries.iter().filter_map(due).collect()
    }

    /// Take a problem of a process that cannot wait to see whether it lasts. Returns what the hook should hear of it.
    pub(super) fn add_urgent(&mut self, problem: &Problem, now_us: u64) -> Option<(Event, Problem)> {
        self.update(vec![problem.clone().after(Duration::ZERO)], now_us);
        let settled_us = now_us + SETTLE.as_micros() as u64;
        self.due_events(settled_us, Duration::ZERO).into_iter().find(|(_, due)| due.is_same(problem))
    }

    pub(super) fn note_attempt(&mut self, problem: &Problem) {
        if let Some(entry) = self.entry(problem) {
            entry.was_attempted = true;
        }
    }

    pub(super) fn note_delivery(&mut self, event: Event, problem: &Problem, now_us: u64) {
        let Some(entry) = self.entry(problem) else { return };
        entry.was_attempted = false;
        entry.announced = match event {
            Event::Began | Event::Continues => Some((now_us, problem.level)),
            _ => None,
        };
        if event == Event::Ended {
            // If it returns, it is a new problem.
            self.entries.retain(|entry| !entry.problem.is_same(problem) || entry.ended_us.is_none());
        }
    }

    /// The hook has changed, and the new one has heard nothing.
    pub(super) fn forget_announcements(&mut self) {
        for entry in &mut self.entries {
            entry.announced = None;
            entry.was_attempted = false;
        }
    }
}
