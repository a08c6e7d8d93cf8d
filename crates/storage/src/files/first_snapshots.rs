//! Takes the first snapshot of a bucket that is not mounted, as after an upgrade. Until then, no backup has its ACLs and folder owners.

use super::Files;
use crate::buckets::identity::Backing;
use crate::catalog::conf::bucket_id;
use crate::snapshots::{Record, Snapshots};
use wizefs_api::clock::MINUTE;
use wizefs_api::error::{Error, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_api::problem::Problem;
use wizefs_api::{MountState, VersionsMode};
use wizefs_runner::{Pace, Worker};

/// Its subjects are the names of buckets.
pub static FIRST_SNAPSHOTS: Worker<Files> = Worker {
    name: "first-snapshot",
    pace: Pace { rest: MINUTE..=MINUTE, ..Pace::every(MINUTE) },
    backoff: |_| MINUTE..=60 * MINUTE,
    due: |files, _| Ok(due(files)),
    run: |files, name| files.buckets.bucket(&BucketName::new(name)?)?.fs()?.snapshot().map_err(Error::from),
    problem: |name, error| {
        Problem::task_failed("snapshots", &format!("cannot take the first snapshot of {name}"), error)
    },
    finish: None,
};

fn due(files: &Files) -> Vec<String> {
    // The scan must not compete with the mounts at a start.
    if files.runner.since().elapsed().is_ok_and(|uptime| uptime < MINUTE) || !Record::are_allowed(&files.ledger) {
        return Vec::new();
    }

    let mut names = files.catalog.bucket_names();
    // A broken bucket or a missing backing is a problem of its own.
    names.retain(|name| is_due(files, name).unwrap_or(false));
    names.iter().map(ToString::to_string).collect()
}

fn is_due(files: &Files, name: &BucketName) -> Result<bool> {
    let conf = files.catalog.conf(name)?;
    let id = bucket_id(&conf)?;
    // An encrypted bucket needs its key, and an archive has no owners.
    if conf.kind()? != BucketKind::Loopback || files.catalog.is_encrypted(&id)? {
        return Ok(false);
    }
    if conf.importing || files.catalog.follows(&conf)? {
        return Ok(false);
    }
    if files.repositories.mode(&id) == VersionsMode::Off || files.buckets.mount_state(name).0 != MountState::Unmounted {
        return Ok(false);
    }

    let snapshots = Snapshots::of(&files.ledger, &id);
    if snapshots.latest()?.is_some() || !snapshots.are_behind(&files.repositories)? {
        return Ok(false);
    }
    Backing::of(&files.buckets, &conf).require()?;
    Ok(true)
}
