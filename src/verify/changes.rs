//! Finds what has changed in a folder while it was not recording.

use super::{Tell, kept, run};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::{AtStart, Foreign, Node};
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_fs::BucketPath;

/// After an adopted folder that is wanted at each start was mounted, look in a thread of its own whether anything in it was touched.
/// Only then is it checked, because that reads every byte.
pub(crate) fn look_for_changes(node: &Arc<Node>, name: &BucketName) {
    let is_wanted = AtStart::of(node).has(name) && Foreign::of(node, name).is_ok_and(|foreign| foreign.is_possible());
    if !is_wanted || !node.note_check(name, Some(api::Progress { files: 0, bytes: 0 }), true) {
        return;
    }
    let own = (Arc::clone(node), name.clone());
    let begun = std::thread::Builder::new().name("changes".to_owned()).spawn(move || {
        let (node, name) = own;
        kept::lower_priority();
        // What cannot be looked at is named by the check.
        if Foreign::of(&node, &name).and_then(|foreign| foreign.exist()).unwrap_or(true)
            && let Err(error) = kept::run_noted(&node, &name, &BucketPath::ROOT)
        {
            tracing::warn!(bucket = %name, %error, "the check has stopped");
        }
        node.note_check(&name, None, false);
    });
    if let Err(error) = begun {
        tracing::warn!(bucket = %name, %error, "cannot look for changes");
        node.note_check(name, None, false);
    }
}

/// What differs from the ledger at or below a path: as a new check finds it, or as the last one has.
///
/// # Errors
/// As [`run`].
pub(crate) fn review(node: &Node, name: &BucketName, path: &BucketPath, check: bool) -> Result<api::Review> {
    let foreign = Foreign::of(node, name)?;
    foreign.review(if check {
        differences(node, name, path, &mut |_| Ok(()))?
    } else {
        node.findings(name).below(path)
    })
}

/// Compare a path with the ledger, and return all differences. `seen` gets each one before anything is done about it.
pub(super) fn differences(
    node: &Node,
    name: &BucketName,
    path: &BucketPath,
    seen: &mut dyn FnMut(&api::Finding) -> Result<()>,
) -> Result<Vec<api::Finding>> {
    let time = jiff::Timestamp::now().to_string();
    let (mut findings, mut result) = (Vec::new(), Ok(()));
    run(node, Some((name, path)), Tell { verbose: false, progress: true }, &mut |line| {
        if let Some(finding) = kept::finding(line, &time) {
            result = seen(&finding);
            findings.push(finding);
        }
        if node.is_stopping() {
            result = Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    result.map(|()| findings)
}
