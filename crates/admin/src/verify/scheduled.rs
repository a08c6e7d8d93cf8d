//! Checks the files, the versions and the ledger regularly, and says when that does not happen.

use super::resume::Position;
use super::{Pass, Tell, kept, place_on_disk};
use crate::api::{self, BucketStatus, Status, VerifyLine};
use crate::clock::{DAY, HOUR, MINUTE, WEEK, age, timestamp};
use crate::config::file::VERIFY_EVERY;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketName, bucket_path};
use crate::node::Node;
use crate::node::copies::Copies;
use crate::node::health::check_times::{CheckTimes, Target};
use crate::node::health::incidents;
use crate::node::versions::Versions;
use crate::problem::Action;
use crate::problem::{Code, Problem};
use crate::runner::{Pace, Worker, postponed};
use crate::state_file;
use crate::terminal::count;
use std::cell::{Cell, RefCell};
use std::ops::ControlFlow;
use std::rc::Rc;
use std::time::{Duration, Instant};
use wizefs_fs::BucketPath;
use wizefs_fs::packs::Checked;

/// A kill loses at most this much of a check.
const SAVE_INTERVAL: Duration = Duration::from_secs(5);

const CHECK_DISK: &str = "check the disk of the root folder, with dmesg and smartctl";

/// Its subjects are the names of a [`Target`].
pub(crate) static CHECKER: Worker<Node> = Worker {
    name: "check",
    pace: Pace { turn: Duration::from_secs(600), nice: 15, ..Pace::every(Duration::from_secs(10)) },
    backoff: |_| MINUTE..=HOUR,
    due,
    run: |node, subject| run(node, &subject.parse()?),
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
    fn of(node: &Node, target: Target, days: u32) -> Plan {
        let times = CheckTimes::of(node);
        // If the time is unknown, the check is overdue. It then writes the time again, or fails with the cause.
        let last = times.last(&target).unwrap_or(Some(0));
        let since_us = last.unwrap_or_else(|| times.created(&target).unwrap_or(0));
        let is_unfinished = times.bookmark(&target).exists();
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

fn plans<'a>(node: &Node, buckets: impl Iterator<Item = &'a BucketStatus>) -> Vec<Plan> {
    let chosen = node.verify_every();
    let mut plans = vec![Plan::of(node, Target::Ledger, chosen)];

    for bucket in buckets.filter(|bucket| bucket.importing.is_none() && bucket.problem.is_none()) {
        // Another machine relies on a copy, so that is checked in any case. It needs no key.
        let is_copy = bucket.home.is_some();
        let days = if is_copy && !(1..VERIFY_EVERY).contains(&chosen) { VERIFY_EVERY } else { chosen };

        let is_locked = bucket.locked == Some(true) && !is_copy;
        plans.push(Plan { is_locked, ..Plan::of(node, Target::Files(bucket.origin.clone()), days) });
        plans.push(Plan::of(node, Target::Versions(bucket.origin.clone()), days));
    }
    plans
}

fn due(node: &Node, now_us: u64) -> Result<Vec<String>> {
    let plans = plans(node, node.buckets()?.iter());
    Ok(plans.iter().filter(|plan| plan.is_due(now_us)).map(|plan| plan.target.to_string()).collect())
}

pub(crate) fn inspect(node: &Node, status: &Status) -> Vec<Problem> {
    let now_us = node.runner().now_us();
    let plans = plans(node, status.buckets.iter());
    let mut found: Vec<Problem> = plans.iter().filter_map(|plan| plan.overdue(now_us)).collect();

    if node.verify_every() == 0 {
        let message = "nothing is checked regularly, so damage to files, versions or the ledger stays unnoticed";
        found.push(Problem::solved_by(Action::VerifyEvery { days: VERIFY_EVERY }, Code::CHECKS_OFF, "", message));
    }
    found
}

pub(super) fn run(node: &Node, target: &Target) -> Result<()> {
    let checked = match target {
        Target::Files(name) => check_files(node, name),
        Target::Versions(name) => check_versions(node, name),
        // Damage stops the ledger, and is a problem of its own.
        Target::Ledger => node.integrity(&mut |_| ControlFlow::Continue(())).map(drop),
    };

    match checked {
        Ok(()) if node.is_stopping() => Err(postponed()),
        // Without the saved time, the check would begin again at once.
        Ok(()) => CheckTimes::of(node).save(target),
        Err(error) if error.kind == Kind::Busy => Err(postponed()),
        Err(error) => Err(error),
    }
}

/// Start a check of a bucket in the background. If it does not finish, the schedule takes it over, and lists a lasting failure.
pub(super) fn run_now(
    node: &Node,
    name: &BucketName,
    check: impl FnOnce(&Node, &BucketName) -> Result<()> + Send + 'static,
) -> Result<()> {
    let for_check = (node.to_arc(), name.clone());
    let for_failure = for_check.clone();

    let failed = move |error: Error| {
        let (node, name) = for_failure;
        if error.kind != Kind::Busy {
            tracing::info!(bucket = %name, %error, "the check has stopped");
            CheckTimes::of(&node).request(&Target::Files(name));
        }
    };
    node.runner().run_once(&CHECKER, move || check(&for_check.0, &for_check.1), failed)
}

/// Postpone a check when its bucket is to be closed. An unmount cannot wait for a large file, and would leave the bucket unlocked.
pub(super) fn yielding<T>(node: &Node, name: &BucketName, check: impl FnOnce() -> Result<T>) -> Result<T> {
    let bucket = node.stored_bucket(name)?;
    let node = node.to_arc();
    let has_yielded = Rc::new(Cell::new(false));

    let flag = Rc::clone(&has_yielded);
    let must_stop = move || {
        flag.set(flag.get() || node.is_stopping() || bucket.is_awaited());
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
    fn of(node: &Node, target: &Target) -> Bookmark {
        Bookmark { path: CheckTimes::of(node).bookmark(target), saved: Cell::new(Instant::now()) }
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

fn check_files(node: &Node, name: &BucketName) -> Result<()> {
    let _checking = kept::Checking::begin(node, name)?;
    let bookmark = Bookmark::of(node, &Target::Files(name.clone()));
    let bucket = node.stored_bucket(name)?;
    let mut position = bookmark.load().unwrap_or_else(|| Position::new(node.runner().now_us()));

    // The result replaces all findings, also those that a command has made in the part that is skipped.
    for finding in node.findings(name).findings {
        position.suspect(&place_on_disk(&*bucket.fs()?, &bucket_path(&finding.path.bytes())?)?);
    }

    let position = RefCell::new(position);
    let mut emit = |line: &VerifyLine| {
        let VerifyLine::Progress(so_far) = line else { return ControlFlow::Continue(()) };
        node.note_check(name, Some(api::Progress { files: so_far.files, bytes: so_far.bytes }), false);
        bookmark.reach(&*position.borrow(), node.is_stopping() || bucket.is_awaited())
    };

    let mut pass = Pass::new(node, Tell { verbose: false, progress: true }, &mut emit).resuming(&position);
    if yielding(node, name, || pass.bucket(name, &BucketPath::ROOT))?.is_break() {
        return Err(postponed());
    }

    // A copy fetches these files again, and then its findings are gone.
    let lost = pass.summary.damaged + pass.summary.missing;
    if lost > 0 && Copies::of(node).is_copy(&bucket.id)? {
        let message = format!("{} in the copy of {name} on this machine", count(lost, "damaged or missing file"));
        incidents::note(node, &Problem::new(Code::REPLICA_DAMAGED, name, message, CHECK_DISK), node.runner().now_us())?;
    }
    pass.finish()
}

fn check_versions(node: &Node, name: &BucketName) -> Result<()> {
    let bookmark = Bookmark::of(node, &Target::Versions(name.clone()));
    let first_pack = bookmark.load().unwrap_or(0);
    let begun_us = node.runner().now_us();

    let remedy = match Copies::of(node).fetch_hint(name) {
        Some(fetch) => format!("{fetch}; {CHECK_DISK}"),
        None => CHECK_DISK.to_owned(),
    };
    let note = |pieces: u64, outcome: &str| {
        let message = format!("{} in the versions of {name}{outcome}", count(pieces, "damaged piece"));
        incidents::note(node, &Problem::new(Code::VERSIONS_DAMAGED, name, message, &remedy), begun_us)
    };
    let noted = Cell::new(0);
    let reach = |so_far: &Checked| {
        // A damaged piece is dropped at once, so a check that resumes would not find it. After an error, the next pack tries again.
        if so_far.damaged > noted.get() && note(so_far.damaged, "").is_ok() {
            noted.set(so_far.damaged);
        }
        bookmark.reach(&so_far.next_pack, node.is_stopping())
    };

    let checked = Versions::of(node).check_from(name, first_pack, &reach, &crate::node::versions::unwatched)?;
    if checked.damaged > 0 {
        note(checked.damaged, &format!("; after the repair, it lacked {}", count(checked.not_kept, "version")))?;
    }
    Ok(())
}
