//! The one list of problems, which every display shows, and the hooks that report it to a person.
//!
//! Each part of the node finds its own problems. The `book` gives them a start, an end and an acknowledgement, and remembers what was
//! announced. `notify` and `heartbeat` are the hooks, and `settings` configures them.
//!
//! `inspect` collects the last errors of the runner, and the lasting conditions of each part. A problem ends when an inspection
//! does not find it, so no code has to clear it. Commands, the interface, the gauge and the hooks only show the list, and never
//! judge health.

mod book;
pub mod failed_start;
mod heartbeat;
pub mod metrics;
mod notify;
mod safety;
mod settings;
pub mod unclean;

pub use heartbeat::HEARTBEAT;
pub use notify::NOTIFIER;

use book::Book;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use wizefs_admin::counters::Counters;
use wizefs_admin::health::{self, Inspector};
use wizefs_admin::lifecycle::Lifecycle;
use wizefs_admin::services::Admin;
use wizefs_admin::verify::{Verifier, scheduled};
use wizefs_api::clock::{MINUTE, SECOND};
use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::{Code, Problem};
use wizefs_api::{self as api, Acknowledgement, ProblemList, Status};
use wizefs_audit::services::Audit;
use wizefs_audit::shards::Shards;
use wizefs_audit::witnesses::Witnesses;
use wizefs_backup::Offsite;
use wizefs_datadir::root::Root;
use wizefs_datadir::state_file;
use wizefs_mail::Mail;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::peers::Peers;
use wizefs_runner::{Pace, Runner, Worker, only_if};
use wizefs_storage::access::Caller;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::catalog::{Catalog, incidents};
use wizefs_storage::folders::Folders;
use wizefs_storage::history::{History, mass_changes};
use wizefs_storage::mounts::Mounts;
use wizefs_storage::run_mode::RunMode;
use wizefs_storage::services::Storage;

const BOOK_FILE: &str = "problems";
const INTERVAL: Duration = Duration::from_secs(5);

/// Keeps the list of problems, and reports it by the owner's command and heartbeat.
pub struct Health {
    root: Root,
    runner: Arc<Runner>,
    run_mode: RunMode,
    agreement: Arc<Agreement>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    history: Arc<History>,
    mounts: Arc<Mounts>,
    counters: Arc<Counters>,
    lifecycle: Arc<Lifecycle>,
    inspector: Arc<Inspector>,
    verifier: Arc<Verifier>,
    offsite: Arc<Offsite>,
    shards: Arc<Shards>,
    witnesses: Arc<Witnesses>,
    mail: Arc<Mail>,
    kept: Mutex<Kept>,
    /// The number of inspections that have begun.
    inspections: AtomicU64,
    /// Held while the settings of the hooks are changed.
    configuring: Mutex<()>,
    /// As it was last read. It reports the death of the disk that has the settings.
    last_command: Mutex<Option<String>>,
    started_us: u64,
}

impl Health {
    pub fn new(
        storage: &Storage,
        peers: &Peers,
        folders: &Folders,
        admin: &Admin,
        offsite: &Arc<Offsite>,
        audit: &Audit,
        mail: &Arc<Mail>,
    ) -> Arc<Health> {
        Arc::new(Health {
            root: storage.root.clone(),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            agreement: Arc::clone(&peers.agreement),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            history: Arc::clone(&folders.history),
            mounts: Arc::clone(&folders.mounts),
            counters: Arc::clone(&admin.counters),
            lifecycle: Arc::clone(&admin.lifecycle),
            inspector: Arc::clone(&admin.inspector),
            verifier: Arc::clone(&admin.verifier),
            offsite: Arc::clone(offsite),
            shards: Arc::clone(&audit.shards),
            witnesses: Arc::clone(&audit.witnesses),
            mail: Arc::clone(mail),
            kept: Mutex::new(Kept::load(&storage.root)),
            inspections: AtomicU64::default(),
            configuring: Mutex::default(),
            last_command: Mutex::default(),
            started_us: api::now_us(),
        })
    }

    /// The status of the node and its features, with their problems.
    pub fn status(&self, caller: &Caller) -> Result<Status> {
        let (status, list) = self.inspect();
        Ok(Status { problems: Some(self.for_caller(caller, list.problems)), ..status? })
    }

    /// The answers to "are my files safe?".
    pub fn safety(&self, caller: &Caller) -> Result<api::Safety> {
        let (status, list) = self.inspect();
        // To acknowledge a problem does not make the files safer. But an exclusion is a choice, which that confirms.
        let accepted = list.acknowledged.into_iter().filter(|problem| !problem.is(Code::FILES_EXCLUDED));
        let problems = self.for_caller(caller, Vec::from_iter(list.problems.into_iter().chain(accepted)));
        Ok(safety::judge(&status?, &self.mounts.bucket_list()?, &problems))
    }

    /// The problems as a caller may see them. Those of the owner's mail can name contacts.
    fn for_caller(&self, caller: &Caller, mut problems: Vec<Problem>) -> Vec<Problem> {
        if caller.is_kept_from_mail() {
            let is_mail_bucket = |name: &str| BucketName::new(name).is_ok_and(|name| self.catalog.is_mail(&name));
            for problem in problems.iter_mut().filter(|it| it.is(Code::MAIL_FAILED) || is_mail_bucket(&it.subject)) {
                problem.subject.clear();
                "the owner's messages have a problem".clone_into(&mut problem.message);
                "the owner can see it".clone_into(&mut problem.remedy);
            }
        }
        problems
    }

    /// The problems as they are now. What cannot be read is one of them.
    fn list(&self) -> ProblemList {
        self.inspect().1
    }

    /// As `Health::list`, for a client.
    pub fn list_for(&self, caller: &Caller) -> ProblemList {
        let list = self.list();
        ProblemList {
            problems: self.for_caller(caller, list.problems),
            acknowledged: self.for_caller(caller, list.acknowledged),
            ..list
        }
    }

    fn inspect(&self) -> (Result<Status>, ProblemList) {
        let inspection = self.inspections.fetch_add(1, Ordering::AcqRel) + 1;

        let mut found = health::blockers(&self.inspector);
        let mut status = self.inspector.full_status();
        match &mut status {
            Ok(status) => {
                found.extend(health::inspect(&self.inspector, status));
                found.extend(scheduled::inspect(&self.verifier, status));
                found.extend(inspect(self, status));
                health::name_deleted_bytes(&self.lifecycle, &mut found, status);
            }
            Err(error) => found.push(Problem::unreadable("node", "", "the state of the node is unknown", error)),
        }
        found.extend(self.own_problems());

        for problem in self.runner.problems() {
            if !book::is_unknown(&problem, &found) {
                found.push(problem);
            }
        }

        let list = self.change_book(|kept| {
            // A slow inspection must not undo a later one.
            if inspection > kept.inspection {
                kept.inspection = inspection;
                kept.book.update(found, self.runner.now_us());
            }
            if self.run_mode != RunMode::Command {
                kept.book.log();
            }
            kept.book.list()
        });
        (status, list)
    }

    fn own_problems(&self) -> Vec<Problem> {
        let mut found = Vec::from_iter(unclean::inspect(self));

        if let Some(error) = &self.kept.lock().save_error {
            found.push(Problem::task_failed("problems", "the list of problems is not saved", error));
        }
        match self.settings() {
            Err(error) => {
                found.push(Problem::unreadable("alerts", "alerts", "the settings of the alerts cannot be used", &error))
            }
            Ok(settings) if settings.has_hook() && self.run_mode == RunMode::Command => {
                let message = "no node runs, so nobody is notified of problems";
                found.push(Problem::new(Code::NOTIFY_FAILED, "", message, "wizefs node"));
            }
            Ok(_) => {}
        }
        found
    }

    /// Use the book, and save it if it has changed.
    fn change_book<T>(&self, change: impl FnOnce(&mut Kept) -> T) -> T {
        let mut kept = self.kept.lock();
        let result = change(&mut kept);

        kept.save_error = None;
        if kept.saved.as_ref() != Some(&kept.book) {
            match state_file::save(&self.root.health_file(BOOK_FILE), &kept.book) {
                Ok(()) => kept.saved = Some(kept.book.clone()),
                Err(error) => kept.save_error = Some(error),
            }
        }
        result
    }

    pub fn acknowledge(&self, wanted: &Acknowledgement) -> Result<ProblemList> {
        self.list();
        let problem = self.change_book(|kept| kept.book.acknowledge(wanted))?;

        // These are events, of which nothing remains.
        if problem.is(Code::MASS_CHANGE) {
            mass_changes::acknowledge(&self.history, &BucketName::new(&problem.subject)?)?;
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
            incidents::acknowledge(&self.catalog, &problem)?;
        } else if problem.is(Code::UNCLEAN_STOP) {
            unclean::acknowledge(&self.root)?;
        }

        let list = self.list();
        match self.kept.lock().save_error.clone() {
            Some(error) => Err(error),
            None => Ok(list),
        }
    }
}

/// Updates the list while nobody looks at it.
pub static INSPECTOR: Worker<Health> = Worker {
    name: "health",
    pace: Pace { rest: SECOND..=MINUTE, ..Pace::every(INTERVAL) },
    backoff: |_| INTERVAL..=MINUTE,
    due: |_, _| Ok(only_if(true)),
    run: |health, _| {
        health.list();
        Ok(())
    },
    problem: |_, error| Problem::task_failed("health", "problems are not noticed", error),
    finish: None,
};

struct Kept {
    book: Book,
    /// What its file has. `None` if that is damaged.
    saved: Option<Book>,
    save_error: Option<Error>,
    /// The newest inspection in the book.
    inspection: u64,
}

impl Kept {
    fn load(root: &Root) -> Kept {
        // Every problem is found again. Without the book, they only get a new start, and are announced once more.
        let loaded = state_file::load::<Book>(&root.health_file(BOOK_FILE));
        let saved = loaded.inspect_err(|error| tracing::info!(%error, "the list of problems begins again")).ok();
        Kept { book: saved.clone().unwrap_or_default(), saved, save_error: None, inspection: 0 }
    }
}

/// Add the features to a status, and return their problems.
fn inspect(health: &Health, status: &mut Status) -> Vec<Problem> {
    let results = [
        ("witness", "no witness is asked", health.witnesses.inspect(status)),
        ("shard", "nothing is anchored", health.shards.inspect(status)),
        ("offsite", "nothing is sent offsite", health.offsite.inspect(status)),
    ];

    let mut found = health.mail.problems();
    for (area, consequence, result) in results {
        match result {
            Ok(problems) => found.extend(problems),
            Err(error) => {
                let problem = Problem::unreadable(area, area, consequence, &error);
                status.node.problem.get_or_insert(problem.message.clone());
                found.push(problem);
            }
        }
    }
    found
}
