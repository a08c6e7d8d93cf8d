//! Finds what has changed in a folder while it was not recording.

use super::{Check, Tell, Verifier, kept, place_on_disk, scheduled};
use std::ops::ControlFlow;
use std::time::{Duration, Instant};
use wizefs_api::clock::SECOND;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::problem::Problem;
use wizefs_api::{self as api, ChangeKind, ReviewedPath, Unread, VerifyLine, VerifySummary};
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_runner::{Pace, Worker};
use wizefs_storage::buckets::findings::Finished;
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::files::foreign::Foreign;

/// Makes the wanted mounts that have failed or disappeared, and checks their folders. Its subjects are buckets.
pub static MOUNTER: Worker<Verifier> = Worker {
    name: "mounter",
    pace: Pace { rest: Duration::ZERO..=Duration::from_secs(10), turn: SECOND, ..Pace::every(SECOND) },
    backoff: |_| SECOND..=SECOND,
    due: |verifier, _| Ok(verifier.mounts.due().iter().map(BucketName::to_string).collect()),
    run: |verifier, name| {
        verifier.lifecycle.mount_if_due(&BucketName::new(name)?, &|name| look_for_changes(verifier, name));
        Ok(())
    },
    problem: |name, error| Problem::task_failed("mounter", &format!("cannot mount {name}"), error),
    finish: None,
};

/// After an adopted folder was mounted, keep its outside edits, in a thread of its own. It is checked only if there are any, because that
/// reads every byte.
pub fn look_for_changes(verifier: &Verifier, name: &BucketName) {
    let is_wanted = |foreign: Foreign<'_>| {
        foreign.is_possible() && (foreign.is_worth_comparing() || verifier.mounts.is_wanted(name))
    };
    if !Foreign::of(&verifier.files, name).is_ok_and(is_wanted) {
        return;
    }

    // After an error, a check runs already.
    let checking = kept::Checking::begin(verifier, name).ok();
    verifier.buckets.note_comparing(name, true);
    let begun = scheduled::run_now(verifier, name, move |verifier, name| {
        let differs = scheduled::yielding(verifier, name, || Foreign::of(&verifier.files, name)?.keep_edits());
        verifier.buckets.note_comparing(name, false);
        if differs? && checking.is_some() {
            scheduled::yielding(verifier, name, || kept::run_noted(verifier, name, &BucketPath::ROOT))?;
        }
        Ok(())
    });
    if let Err(error) = begun {
        tracing::warn!(bucket = %name, %error, "cannot look for changes");
    }
}

/// What differs from the ledger at or below a path: as a new check finds it, or as the last one has.
///
/// # Errors
/// As [`super::run`].
pub fn review(verifier: &Verifier, name: &BucketName, path: &BucketPath, check: bool) -> Result<api::Review> {
    let foreign = Foreign::of(&verifier.files, name)?;
    foreign.review(if check {
        differences(verifier, name, path, &mut |_| Ok(()))?
    } else {
        verifier.buckets.findings(name).below(path)
    })
}

/// Accept paths, but leave those that are no longer as their owner has seen them. That list may be days old.
///
/// # Errors
/// As [`Foreign::accept`].
pub fn accept_reviewed(verifier: &Verifier, name: &BucketName, paths: Vec<ReviewedPath>) -> Result<api::Accepted> {
    let foreign = Foreign::of(&verifier.files, name)?;
    let (mut same, mut left) = (Vec::new(), Vec::new());
    for ReviewedPath { path, change } in paths {
        let expect = |seen| expect_as_seen(verifier, name, &bucket_path(&path.bytes())?, seen);
        match change.map_or(Ok(()), expect) {
            Ok(()) => same.push(path),
            Err(error) => left.push(Unread { path, problem: error.message }),
        }
    }
    let mut reply = foreign.accept(same)?;
    reply.ok &= left.is_empty();
    reply.left.append(&mut left);
    Ok(reply)
}

/// Refuse a path with another kind of change, and keep what is there now for the next review.
fn expect_as_seen(verifier: &Verifier, name: &BucketName, path: &BucketPath, seen: ChangeKind) -> Result<()> {
    let now = Foreign::of(&verifier.files, name)?.review(own_differences(verifier, name, path)?)?;
    // In an encrypted bucket, a path in a stray folder is found only after that folder was accepted.
    let may_be_in_stray = seen == ChangeKind::New
        && now.changes.is_empty()
        && matches!(*verifier.buckets.stored_bucket(name)?.fs()?, AnyBucket::Sealed(_));
    if may_be_in_stray || now.changes.iter().any(|one| one.change == seen) {
        return Ok(());
    }
    match differences(verifier, name, path, &mut |_| Ok(())) {
        Err(error) if error.kind == Kind::FileMissing => {
            let time = jiff::Timestamp::now().to_string();
            verifier.buckets.keep_findings(Finished { bucket: name, path, time, files: 0, findings: Vec::new() });
        }
        checked => drop(checked?),
    }
    Err(Error::new(Kind::Failed, format!("{name}/{path} is no longer as it was listed, so look at it again")))
}

/// Compare a path with the ledger, but not the contents of a folder. The result is not kept.
fn own_differences(verifier: &Verifier, name: &BucketName, path: &BucketPath) -> Result<Vec<api::Finding>> {
    let (time, mut findings) = (jiff::Timestamp::now().to_string(), Vec::new());
    let bucket = verifier.buckets.stored_bucket(name)?;
    let used = bucket.fs()?;
    let stored = place_on_disk(&used, path)?;
    let mut check = Check {
        verifier,
        bucket: &bucket,
        fs: &used.stored(),
        exclusions: &Exclusions::of(&verifier.buckets, &bucket.id)?,
        detail: Tell::default(),
        reported_at: &mut Instant::now(),
        emit: &mut |line: &VerifyLine| {
            findings.extend(kept::finding(line, &time));
            ControlFlow::Continue(())
        },
        summary: &mut VerifySummary::default(),
        position: None,
        reads_disk: false,
        stuck: None,
        keeps: false,
    };
    let (entry, found) = (check.entry(&stored)?, check.fs.inspect(&stored)?);
    let _has_contents = check.path(&stored, entry, found, None)?;
    Ok(findings)
}

/// Compare a path with the ledger, and return all differences. Edits stay unrecorded. `seen` gets each one before anything is done about it.
pub(super) fn differences(
    verifier: &Verifier,
    name: &BucketName,
    path: &BucketPath,
    seen: &mut dyn FnMut(&api::Finding) -> Result<()>,
) -> Result<Vec<api::Finding>> {
    let time = jiff::Timestamp::now().to_string();
    let (mut findings, mut result) = (Vec::new(), Ok(()));
    let mut emit = |line: &VerifyLine| {
        if let Some(finding) = kept::finding(line, &time) {
            result = seen(&finding);
            findings.push(finding);
        }
        if verifier.runner.is_stopping() {
            result = Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    };
    let mut pass = super::pass::Pass::new(verifier, Tell { verbose: false, progress: true }, &mut emit);
    pass.keeps = false;
    if pass.bucket(name, path)?.is_continue() {
        pass.finish()?;
    }
    result.map(|()| findings)
}
