//! The one list of problems, which every display shows, and the hooks that report it to a person.
//!
//! Each part of the node finds its own problems. The `book` gives them a start, an end and an acknowledgement, and remembers what was
//! announced. `notify` and `heartbeat` are the hooks, and `settings` configures them.
//!
//! `inspect` collects the last errors of the runner, and the lasting conditions of each part. A problem ends when an inspection
//! does not find it, so no code has to clear it. Commands, the interface, the gauge and the hooks only show the list, and never
//! judge health.

mod book;
pub(crate) mod failed_start;
mod heartbeat;
mod notify;
mod routes;
mod safety;
mod settings;
mod unclean;

pub(super) use heartbeat::HEARTBEAT;
pub(super) use notify::NOTIFIER;
pub(crate) use routes::routes;

use crate::api::{self, Acknowledgement, ProblemList, Status};
use crate::clock::{MINUTE, SECOND};
use crate::error::{Error, Result};
use crate::name::BucketName;
use crate::node::access::Caller;
use crate::node::health::{self, incidents, mass_changes};
use crate::node::{Node, Role, WantedMounts};
use crate::problem::{Code, Problem};
use crate::root::Root;
use crate::runner::{Pace, Worker, only_if};
use crate::state_file;
use crate::verify::scheduled;
use book::Book;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

const BOOK_FILE: &str = "problems";
const INTERVAL: Duration = Duration::from_secs(5);

/// Updates the list while nobody looks at it.
pub(super) static INSPECTOR: Worker<Node> = Worker {
    name: "health",
    pace: Pace { rest: SECOND..=MINUTE, ..Pace::every(INTERVAL) },
    backoff: |_| INTERVAL..=MINUTE,
    due: |_, _| Ok(only_if(true)),
    run: |node, _| {
        Health::of(node).list();
        Ok(())
    },
    problem: |_, error| Problem::task_failed("health", "problems are not noticed", error),
    finish: None,
};

pub(super) struct State {
    kept: Mutex<Kept>,
    /// The number of inspections that have begun.
    inspections: AtomicU64,
    /// Held while the settings of the hooks are changed.
    configuring: Mutex<()>,
    /// As it was last read. It reports the death of the disk that has the settings.
    last_command: Mutex<Option<String>>,
    started_us: u64,
}

struct Kept {
    book: Book,
    /// What its file has. `None` if that is damaged.
    saved: Option<Book>,
    save_error: Option<Error>,
    /// The newest inspection in the book.
    inspection: u64,
}

impl State {
    pub(super) fn open(root: &Root) -> State {
        unclean::notice(root);

        // Every problem is found again. Without the book, they only get a new start, and are announced once more.
        let loaded = state_file::load::<Book>(&root.health_file(BOOK_FILE));
        let saved = loaded.inspect_err(|error| tracing::info!(%error, "the list of problems begins again")).ok();

        let kept = Kept { book: saved.clone().unwrap_or_default(), saved, save_error: None, inspection: 0 };
        State {
            kept: Mutex::new(kept),
            inspections: AtomicU64::new(0),
            configuring: Mutex::default(),
            last_command: Mutex::default(),
            started_us: api::now_us(),
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Health<'a> {
    node: &'a Node,
    state: &'a State,
}

impl<'a> Health<'a> {
    pub(crate) fn of(node: &'a Node) -> Health<'a> {
        Health { node, state: &node.features().health }
    }

    /// The status of the node and its features, with their problems.
    pub(crate) fn status(&self, caller: &Caller) -> Result<Status> {
        let (status, list) = self.inspect();
        Ok(Status { problems: Some(self.for_caller(caller, list.problems)), ..status? })
    }

    /// The answers to "are my files safe?".
    pub(crate) fn safety(&self, caller: &Caller) -> Result<api::Safety> {
        let (status, list) = self.inspect();
        // To acknowledge a problem does not make the files safer. But an exclusion is a choice, which that confirms.
        let accepted = list.acknowledged.into_iter().filter(|problem| !problem.is(Code::FILES_EXCLUDED));
        let problems = self.for_caller(caller, Vec::from_iter(list.problems.into_iter().chain(accepted)));
        Ok(safety::judge(&status?, &WantedMounts::of(self.node).buckets()?, &problems))
    }

    /// The problems as a caller may see them. Those of the owner's mail can name contacts.
    fn for_caller(&self, caller: &Caller, mut problems: Vec<Problem>) -> Vec<Problem> {
        if caller.is_kept_from_mail() {
            let is_mail_bucket = |name: &str| BucketName::new(name).is_ok_and(|name| self.node.is_mail(&name));
            for problem in problems.iter_mut().filter(|it| it.is(Code::MAIL_FAILED) || is_mail_bucket(&it.subject)) {
                problem.subject.clear();
                "the owner's messages have a problem".clone_into(&mut problem.message);
                "the owner can see it".clone_into(&mut problem.remedy);
            }
        }
        problems
    }

    /// The problems as they are now. What cannot be read is one of them.
    pub(crate) fn list(&self) -> ProblemList {
        self.inspect().1
    }

    /// As [`Health::list`], for a client.
    fn list_for(&self, caller: &Caller) -> ProblemList {
        let list = self.list();
        ProblemList {
            problems: self.for_caller(caller, list.problems),
            acknowledged: self.for_caller(caller, list.acknowledged),
            ..list
        }
    }

    fn inspect(&self) -> (Result<Status>, ProblemList) {
        let node = self.node;
        let inspection = self.state.inspections.fetch_add(1, Ordering::AcqRel) + 1;

        let mut found = health::blockers(node);
        let mut status = WantedMounts::of(node).status();
        match &mut status {
            Ok(status) => {
                found.extend(health::inspect(node, status));
                found.extend(scheduled::inspect(node, status));
                found.extend(super::inspect(node, status));
                health::name_deleted_bytes(node, &mut found, status);
            }
            Err(error) => found.push(Problem::unreadable("node", "", "the state of the node is unknown", error)),
        }
        found.extend(self.own_problems());

        for worker in crate::node::workers().chain(super::WORKERS) {
            for (subject, error) in node.runner().failures(worker, node) {
                let problem = (worker.problem)(&subject, &error);
                if !book::is_unknown(&problem, &found) {
                    found.push(problem);
                }
            }
        }

        let list = self.change_book(|kept| {
            // A slow inspection must not undo a later one.
            if inspection > kept.inspection {
                kept.inspection = inspection;
                kept.book.update(found, node.runner().now_us());
            }
            if node.role() != Role::Command {
                kept.book.log();
            }
            kept.book.list()
        });
        (status, list)
    }

    fn own_problems(&self) -> Vec<Problem> {
        let mut found = Vec::from_iter(unclean::inspect(self.node));

        if let Some(error) = &self.state.kept.lock().save_error {
            found.push(Problem::task_failed("problems", "the list of problems is not saved", error));
        }
        match self.settings() {
            Err(error) => {
                found.push(Problem::unreadable("alerts", "alerts", "the settings of the alerts cannot be used", &error))
            }
            Ok(settings) if settings.has_hook() && self.node.role() == Role::Command => {
                let message = "no node runs, so nobody is notified of problems";
                found.push(Problem::new(Code::NOTIFY_FAILED, "", message, "wizefs node"));
            }
            Ok(_) => {}
        }
        found
    }

    /// Use the book, and save it if it has changed.
    fn change_book<T>(&self, change: impl FnOnce(&mut Kept) -> T) -> T {
        let mut kept = self.state.kept.lock();
        let result = change(&mut kept);

        kept.save_error = None;
        if kept.saved.as_ref() != Some(&kept.book) {
            match state_file::save(&self.node.root().health_file(BOOK_FILE), &kept.book) {
                Ok(()) => kept.saved = Some(kept.book.clone()),
                Err(error) => kept.save_error = Some(error),
            }
        }
        result
    }

    fn acknowledge(&self, wanted: &Acknowledgement) -> Result<ProblemList> {
        self.list();
        let problem = self.change_book(|kept| kept.book.acknowledge(wanted))?;

        // These are events, of which nothing remains.
        if problem.is(Code::MASS_CHANGE) {
            mass_changes::acknowledge(self.node, &BucketName::new(&problem.subject)?)?;
        } else if [
            Code::VERSIONS_DAMAGED,
            Code::REPLICA_DAMAGED,
            Code::FILES_SET_ASIDE,
            Code::RECOVERY_DIFFERS,
            Code::BYTES_LOST,
        ]
        .into_iter()
        .any(|code| problem.is(code))
        {
            incidents::acknowledge(self.node, &problem)?;
        } else if problem.is(Code::UNCLEAN_STOP) {
            unclean::acknowledge(self.node.root())?;
        }

        let list = self.list();
        match self.state.kept.lock().save_error.clone() {
            Some(error) => Err(error),
            None => Ok(list),
        }
    }
}
