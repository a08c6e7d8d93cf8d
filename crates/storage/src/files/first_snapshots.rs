//! Takes the first snapshot of a bucket that is not mounted, as after an upgrade. Until then, no backup has its ACLs and folder owners.

use super::{Record, Snapshots};
use crate::api::{MountState, VersionsMode};
use crate::clock::MINUTE;
use crate::error::{Error, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::Node;
use crate::node::buckets::conf::bucket_id;
use crate::node::buckets::identity::Backing;
use crate::node::copies::Copies;
use crate::node::versions::Versions;
use crate::problem::Problem;
use crate::runner::{Pace, Worker};

/// Its subjects are the names of buckets.
pub(crate) static FIRST_SNAPSHOTS: Worker<Node> = Worker {
    name: "first-snapshot",
    pace: Pace { rest: MINUTE..=MINUTE, ..Pace::every(MINUTE) },
    backoff: |_| MINUTE..=60 * MINUTE,
    due: |node, _| Ok(due(node)),
    run: |node, name| node.bucket(&BucketName::new(name)?)?.fs()?.snapshot().map_err(Error::from),
    problem: |name, error| {
        Problem::task_failed("snapshots", &format!("cannot take the first snapshot of {name}"), error)
    },
    finish: None,
};

fn due(node: &Node) -> Vec<String> {
    // The scan must not compete with the mounts at a start.
    if node.since.elapsed().is_ok_and(|uptime| uptime < MINUTE) || !Record::are_allowed(&node.ledger) {
        return Vec::new();
    }

    let mut names = node.bucket_names();
    // A broken bucket or a missing backing is a problem of its own.
    names.retain(|name| is_due(node, name).unwrap_or(false));
    names.iter().map(ToString::to_string).collect()
}

fn is_due(node: &Node, name: &BucketName) -> Result<bool> {
    let conf = node.conf(name)?;
    let id = bucket_id(&conf)?;
    // An encrypted bucket needs its key, and an archive has no owners.
    if conf.kind()? != BucketKind::Loopback || node.is_encrypted(&id)? {
        return Ok(false);
    }
    if conf.importing || Copies::of(node).follows(&conf)? {
        return Ok(false);
    }
    if Versions::of(node).mode(&id) == VersionsMode::Off || node.mount_state(name).0 != MountState::Unmounted {
        return Ok(false);
    }

    let snapshots = Snapshots::of(node, &id);
    if snapshots.latest()?.is_some() || !snapshots.are_behind()? {
        return Ok(false);
    }
    Backing::of(node, &conf).require()?;
    Ok(true)
}
