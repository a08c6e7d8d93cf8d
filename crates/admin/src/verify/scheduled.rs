//! Checks the files, the versions and the ledger regularly, and says when that does not happen.

use super::pass::Pass;
use super::resume::Position;
use super::{Tell, Verifier, kept, place_on_disk};
use std::cell::{Cell, RefCell};
use std::ops::ControlFlow;
use std::rc::Rc;
use std::time::{Duration, Instant};
use wizefs_api::clock::{DAY, HOUR, MINUTE, WEEK, age, timestamp};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::quantity::count;
use wizefs_api::{self as api, BucketStatus, Status, VerifyLine};
use wizefs_datadir::config::file::VERIFY_EVERY;
use wizefs_datadir::state_file;
use wizefs_fs::BucketPath;
use wizefs_fs::packs::Checked;
use wizefs_runner::{Pace, Worker, postponed};
use wizefs_storage::catalog::check_files::Target;
use wizefs_storage::catalog::{Catalog, incidents};

/// A kill loses at most this much of a check.
const SAVE_INTERVAL: Duration = Duration::from_secs(5);
const CHECK_DISK: &str = "check the disk of the root folder, with dmesg and smartctl";

/// Its subjects are the names of a [`Target`].
pub static CHECKER: Worker<Verifier> = Worker {
    name: "check",
    pace: Pace { turn: Duration::from_secs(600), nice: 15, ..Pace::every(Duration::from_secs(10)) },
    backoff: |_| MINUTE..=HOUR,
    due,
    run: |verifier, subject| run(verifier, &subject.parse()?),
    problem: failed,
    finish: None,
};

fn action(target: &Target) -> Action {
    match target {
        Target::Files(name) => Action::Verify { bucket: name.clone() },
        Target::Versions(name) => Action::VerifyVersions { bucket: name.clone() },
        Target::Ledger => Action::VerifyLedger,
    }
}

fn failed(subject: &str, error: &Error) -> Problem {
    match subject.parse() {
        Ok(target) => {
            let remedy = format!("remove the cause, and run: {}", action(&target));
            Problem::new(Code::CHECK_FAILED, subject, format!("the check of {subject} has failed: {error}"), remedy)
                .offering([action(&target)])
        }
        // It is the failure of `due`, which has no subject.
        Err(_) => Problem::unreadable("checks", "checks", "nothing is checked", error),
    }
}

/// The schedule of one target.
struct Plan {
    target: Target,
    /// Zero if it is only checked on request.
    interval: Duration,
    /// When it was last checked, or else created.
    since_us: u64,
    was_checked: bool,
    /// Whether a check was interrupted or requested.
    is_unfinished: bool,
    is_locked: bool,
}

impl Plan {
    fn of(verifier: &Verifier, target: Target, days: u32) -> Plan {
        // If the time is unknown, the check is overdue. It then writes the time again, or fails with the cause.
        let last = verifier.check_times.last(&target).unwrap_or(Some(0));
        let since_us = last.unwrap_or_else(|| verifier.check_times.created(&target).unwrap_or(0));
        let is_unfinished = verifier.catalog.check_bookmark(&target).exists();
        Plan { target, interval: days * DAY, since_us, was_checked: last.is_some(), is_unfinished, is_locked: false }
    }

    fn is_due(&self, now_us: u64) -> bool {
        // All was read when it was recorded. But somebody who asks for frequent checks wants to see the first one.
        let lead = if self.was_checked { Duration::ZERO } else { WEEK };
        let is_time = !self.interval.is_zero() && age(now_us, self.since_us) + lead >= self.interval;
        !self.is_locked && (self.is_unfinished || is_time)
    }

    /// A check is overdue a week after it was due, or after twice the interval if that is sooner.
    fn overdue(&self, now_us: u64) -> Option<Problem> {
        if self.interval.is_zero() || age(now_us, self.since_us) <= self.interval + self.interval.min(WEEK) {
            return None;
        }

        let target = &self.target;
        let last = match self.since_us {
            0 => "the time of the last one is unknown".to_owned(),
            _ if !self.was_checked => "there has been none".to_owned(),
            since_us => format!("the last one was at {}", timestamp(since_us)),
        };
        let message = format!("the check of {target} is overdue: {last}");
        Some(match target {
            Target::Files(name) | Target::Versions(name) if self.is_locked => Problem::new(
                Code::CHECK_OVERDUE,
                target,
                message,
                format!("unlock it for a while: wizefs mount {name}"),
            )
            .offering([Action::Mount { bucket: name.clone() }]),
            _ => Problem::solved_by(action(target), Code::CHECK_OVERDUE, target, message),
        })
    }
}

fn plans<'a>(verifier: &Verifier, buckets: impl Iterator<Item = &'a BucketStatus>) -> Vec<Plan> {
    let chosen = verifier.live_config.verify_every();
    let mut plans = vec![Plan::of(verifier, Target::Ledger, chosen)];

    for bucket in buckets.filter(|bucket| bucket.importing.is_none() && bucket.problem.is_none()) {
        // Another machine relies on a copy, so that is checked in any case. It needs no key.
        let is_copy = bucket.home.is_some();
        let days = if is_copy && !(1..VERIFY_EVERY).contains(&chosen) { VERIFY_EVERY } else { chosen };

        let is_locked = bucket.locked == Some(true) && !is_copy;
        plans.push(Plan { is_locked, ..Plan::of(verifier, Target::Files(bucket.origin.clone()), days) });
        plans.push(Plan::of(verifier, Target::Versions(bucket.origin.clone()), days));
    }
    plans
}

fn due(verifier: &Verifier, now_us: u64) -> Result<Vec<String>> {
    let plans = plans(verifier, verifier.buckets.buckets()?.iter());
    Ok(plans.iter().filter(|plan| plan.is_due(now_us)).map(|plan| plan.target.to_string()).collect())
}

pub fn inspect(verifier: &Verifier, status: &Status) -> Vec<Problem> {
    let now_us = verifier.runner.now_us();
    let plans = plans(verifier, status.buckets.iter());
    let mut found: Vec<Problem> = plans.iter().filter_map(|plan| plan.overdue(now_us)).collect();

    if verifier.live_config.verify_every() == 0 {
        let message = "nothing is checked regularly, so damage to files, versions or the ledger stays unnoticed";
        found.push(Problem::solved_by(Action::VerifyEvery { days: VERIFY_EVERY }, Code::CHECKS_OFF, "", message));
    }
    found
}

pub(super) fn run(verifier: &Verifier, target: &Target) -> Result<()> {
    let checked = match target {
        Target::Files(name) => check_files(verifier, name),
        Target::Versions(name) => check_versions(verifier, name),
        // Damage stops the ledger, and is a problem of its own.
        Target::Ledger => verifier.log.integrity(&mut |_| ControlFlow::Continue(())).map(drop),
    };

    match checked {
        Ok(()) if verifier.runner.is_stopping() => Err(postponed()),
        // Without the saved time, the check would begin again at once.
        Ok(()) => verifier.check_times.save(target),
        Err(error) if error.kind == Kind::Busy => Err(postponed()),
        Err(error) => Err(error),
    }
}

/// Start a check of a bucket in the background. If it does not finish, the schedule takes it over, and lists a lasting failure.
pub(super) fn run_now(
    verifier: &Verifier,
    name: &BucketName,
    check: impl FnOnce(&Verifier, &BucketName) -> Result<()> + Send + 'static,
) -> Result<()> {
    let for_check = (verifier.to_arc(), name.clone());
    let for_failure = for_check.clone();

    let failed = move |error: Error| {
        let (verifier, name) = for_failure;
        if error.kind != Kind::Busy {
            tracing::info!(bucket = %name, %error, "the check has stopped");
            verifier.catalog.request_check(&Target::Files(name));
        }
    };
    verifier.runner.run_once(CHECKER.name, move || check(&for_check.0, &for_check.1), failed)
}

/// Postpone a check when its bucket is to be closed. An unmount cannot wait for a large file, and would leave the bucket unlocked.
pub(super) fn yielding<T>(verifier: &Verifier, name: &BucketName, check: impl FnOnce() -> Result<T>) -> Result<T> {
    let bucket = verifier.buckets.stored_bucket(name)?;
    let verifier = verifier.to_arc();
    let has_yielded = Rc::new(Cell::new(false));

    let flag = Rc::clone(&has_yielded);
    let must_stop = move || {
        flag.set(flag.get() || verifier.runner.is_stopping() || bucket.is_awaited());
        flag.get()
    };
    match wizefs_fs::interruptible(must_stop, check) {
        Err(_) if has_yielded.get() => Err(postponed()),
        result => result,
    }
}

/// The file with the position of an unfinished check. Without it, the check begins again, so its errors only cost time.
struct Bookmark {
    path: std::path::PathBuf,
    saved: Cell<Instant>,
}

impl Bookmark {
    fn of(catalog: &Catalog, target: &Target) -> Bookmark {
        Bookmark { path: catalog.check_bookmark(target), saved: Cell::new(Instant::now()) }
    }

    fn load<T: serde::de::DeserializeOwned>(&self) -> Option<T> {
        state_file::load(&self.path).unwrap_or_default()
    }

    /// Save a position from time to time, and before the check stops.
    fn reach(&self, position: &impl serde::Serialize, must_stop: bool) -> ControlFlow<()> {
        if must_stop || self.saved.get().elapsed() >= SAVE_INTERVAL {
            if let Err(error) = state_file::save(&self.path, position) {
                tracing::debug!(%error, "the check cannot continue after a restart");
            }
            self.saved.set(Instant::now());
        }
        if must_stop { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

fn check_files(verifier: &Verifier, name: &BucketName) -> Result<()> {
    let _checking = kept::Checking::begin(verifier, name)?;
    let bookmark = Bookmark::of(&verifier.catalog, &Target::Files(name.clone()));
    let bucket = verifier.buckets.stored_bucket(name)?;
    let mut position = bookmark.load().unwrap_or_else(|| Position::new(verifier.runner.now_us()));

    // The result replaces all findings, also those that a command has made in the part that is skipped.
    for finding in verifier.buckets.findings(name).findings {
        position.suspect(&place_on_disk(&*bucket.fs()?, &bucket_path(&finding.path.bytes())?)?);
    }

    let position = RefCell::new(position);
    let mut emit = |line: &VerifyLine| {
        let VerifyLine::Progress(so_far) = line else { return ControlFlow::Continue(()) };
        verifier.buckets.note_check(name, Some(api::Progress { files: so_far.files, bytes: so_far.bytes }), false);
        bookmark.reach(&*position.borrow(), verifier.runner.is_stopping() || bucket.is_awaited())
    };

    let mut pass = Pass::new(verifier, Tell { verbose: false, progress: true }, &mut emit).resuming(&position);
    if yielding(verifier, name, || pass.bucket(name, &BucketPath::ROOT))?.is_break() {
        return Err(postponed());
    }

    // A copy fetches these files again, and then its findings are gone.
    let lost = pass.summary.damaged + pass.summary.missing;
    if lost > 0 && verifier.catalog.is_copy(&bucket.id)? {
        let message = format!("{} in the copy of {name} on this machine", count(lost, "damaged or missing file"));
        incidents::note(
            &verifier.catalog,
            &Problem::new(Code::REPLICA_DAMAGED, name, message, CHECK_DISK),
            verifier.runner.now_us(),
        )?;
    }
    pass.finish()
}

fn check_versions(verifier: &Verifier, name: &BucketName) -> Result<()> {
    let bookmark = Bookmark::of(&verifier.catalog, &Target::Versions(name.clone()));
    let first_pack = bookmark.load().unwrap_or(0);
    let begun_us = verifier.runner.now_us();

    let remedy = match verifier.downloads.fetch_hint(name) {
        Some(fetch) => format!("{fetch}; {CHECK_DISK}"),
        None => CHECK_DISK.to_owned(),
    };
    let note = |pieces: u64, outcome: &str| {
        let message = format!("{} in the versions of {name}{outcome}", count(pieces, "damaged piece"));
        incidents::note(&verifier.catalog, &Problem::new(Code::VERSIONS_DAMAGED, name, message, &remedy), begun_us)
    };
    let noted = Cell::new(0);
    let reach = |so_far: &Checked| {
        // A damaged piece is dropped at once, so a check that resumes would not find it. After an error, the next pack tries again.
        if so_far.damaged > noted.get() && note(so_far.damaged, "").is_ok() {
            noted.set(so_far.damaged);
        }
        bookmark.reach(&so_far.next_pack, verifier.runner.is_stopping())
    };

    let checked = verifier.versions.check_from(name, first_pack, &reach, &wizefs_storage::repositories::unwatched)?;
    if checked.damaged > 0 {
        note(checked.damaged, &format!("; after the repair, it lacked {}", count(checked.not_kept, "version")))?;
    }
    Ok(())
}
