//! Checks that the node makes by itself, and what is kept of a check.

use super::{Tell, run};
use crate::api::{self, Difference, Finding, VerifyLine, VerifyPath};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::node::copies::Copies;
use crate::node::versions::Versions;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_fs::BucketPath;

/// The priority of checks, as `nice` has it. Programs and downloads come first.
const LOW_PRIORITY: i32 = 15;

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
pub fn run_alone(node: &Node, name: &BucketName, path: &BucketPath) -> Result<()> {
    if !node.note_check(name, Some(api::Progress { files: 0, bytes: 0 }), true) {
        return Err(Error::new(Kind::Busy, format!("{name} is being checked")).hint("wait until that has ended"));
    }
    let checked = run_noted(node, name, path);
    node.note_check(name, None, false);
    checked
}

/// Make a check whose beginning the caller has noted, and note how far it is.
pub(super) fn run_noted(node: &Node, name: &BucketName, path: &BucketPath) -> Result<()> {
    run(node, Some((name, path)), Tell { verbose: false, progress: true }, &mut |line| {
        if let VerifyLine::Progress(so_far) = line {
            node.note_check(name, Some(api::Progress { files: so_far.files, bytes: so_far.bytes }), false);
        }
        if node.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })
}

/// Let programs and downloads come before this thread. On Linux, each thread has a priority of its own.
pub(super) fn lower_priority() {
    if let Err(error) = rustix::process::setpriority_process(None, LOW_PRIORITY) {
        tracing::debug!(%error, "the check has the usual priority");
    }
}

/// Number of days after which a copy of another node's bucket is checked again, unless the settings say less.
const DAYS_OF_COPIES: u32 = 30;

/// Begin the check of a bucket that was not checked for as long as the settings allow. One runs at a time. Damage in a copy is
/// repaired from another node.
///
/// # Errors
/// The ledger cannot be read.
pub(crate) fn check_due(node: &Arc<Node>) -> Result<()> {
    let days = node.verify_every();
    let has_copies = node.ledger().nodes().is_some();
    let buckets = if days == 0 && !has_copies { Vec::new() } else { node.buckets()? };
    if buckets.iter().any(|bucket| bucket.checking.is_some()) {
        return Ok(());
    }
    let age = |bucket: &api::BucketStatus| {
        let last = bucket.checked.as_ref()?.time.parse::<jiff::Timestamp>().ok()?;
        Some(jiff::Timestamp::now().duration_since(last).as_hours())
    };
    let is_due = |bucket: &&api::BucketStatus| {
        let age = age(bucket);
        let is_old = |days: u32| age.is_none_or(|hours| hours >= i64::from(days) * 24);
        let is_copy =
            || has_copies && Copies::of(node).has_old_copy(&bucket.origin, DAYS_OF_COPIES) && is_old(DAYS_OF_COPIES);
        // A copy is checked without its key.
        let can_be_read = bucket.importing.is_none() && (bucket.locked != Some(true) || bucket.home.is_some());
        can_be_read && (days > 0 && is_old(days) || is_copy())
    };
    let Some(bucket) = buckets.iter().find(is_due) else { return Ok(()) };
    begin(node, &bucket.origin)
}

/// Check a whole bucket and its packs in a thread of its own.
///
/// # Errors
/// The thread cannot be started.
pub fn begin(node: &Arc<Node>, name: &BucketName) -> Result<()> {
    let (name, node) = (name.clone(), Arc::clone(node));
    let begun = std::thread::Builder::new().name("check".to_owned()).spawn(move || {
        lower_priority();
        let go_on = |_| if node.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        let checked =
            run_alone(&node, &name, &BucketPath::ROOT).and_then(|()| Versions::of(&node).check(&name, &go_on));
        if let Err(error) = checked {
            tracing::warn!(bucket = %name, %error, "the check has stopped");
        }
    });
    begun.map(drop).map_err(|e| Error::io(Kind::Internal, "cannot start the check", &e))
}
