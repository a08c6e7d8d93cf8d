//! Checks that the node makes by itself, and what is kept of a check.

use super::{Tell, Verifier, run, scheduled};
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, Difference, Finding, VerifyLine, VerifyPath};
use wizefs_fs::BucketPath;
use wizefs_storage::catalog::check_files::Target;

/// What is kept of a line.
pub(super) fn finding(line: &VerifyLine, time: &str) -> Option<Finding> {
    let (difference, found) = match line {
        VerifyLine::Damaged(found) => (Difference::Damaged, found),
        VerifyLine::Missing(found) => (Difference::Missing, found),
        VerifyLine::Foreign(found) => (Difference::Foreign, found),
        _ => return None,
    };
    let VerifyPath { path, block, fields, ranges, .. } = found.clone();
    Some(Finding { difference, path, time: time.to_owned(), block, fields, ranges })
}

/// Let the node check a bucket, or a path in it, for as long as that takes. It can be seen how far it is.
///
/// # Errors
/// As [`run`]; [`Kind::Busy`] if a check of this bucket runs already.
fn run_alone(verifier: &Verifier, name: &BucketName, path: &BucketPath) -> Result<()> {
    let _checking = Checking::begin(verifier, name)?;
    run_noted(verifier, name, path)
}

/// Shows a bucket as being checked, until it is dropped, also by a panic.
pub(super) struct Checking(Arc<Verifier>, BucketName);

impl Checking {
    pub(super) fn begin(verifier: &Verifier, name: &BucketName) -> Result<Checking> {
        if !verifier.buckets.note_check(name, Some(api::Progress { files: 0, bytes: 0 }), true) {
            return Err(Error::new(Kind::Busy, format!("{name} is being checked")).hint("wait until that has ended"));
        }
        Ok(Checking(verifier.to_arc(), name.clone()))
    }
}

impl Drop for Checking {
    fn drop(&mut self) {
        self.0.buckets.note_check(&self.1, None, false);
    }
}

/// Make a check whose beginning the caller has noted, and note how far it is.
pub(super) fn run_noted(verifier: &Verifier, name: &BucketName, path: &BucketPath) -> Result<()> {
    run(verifier, Some((name, path)), Tell { verbose: false, progress: true }, &mut |line| {
        if let VerifyLine::Progress(so_far) = line {
            verifier.buckets.note_check(name, Some(api::Progress { files: so_far.files, bytes: so_far.bytes }), false);
        }
        if verifier.runner.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })
}

/// Check a whole bucket and its packs in a thread of its own.
///
/// # Errors
/// The thread cannot be started.
pub fn begin(verifier: &Arc<Verifier>, name: &BucketName) -> Result<()> {
    scheduled::run_now(verifier, name, |verifier, name| {
        scheduled::yielding(verifier, name, || run_alone(verifier, name, &BucketPath::ROOT))?;
        scheduled::run(verifier, &Target::Versions(name.clone()))
    })
}
