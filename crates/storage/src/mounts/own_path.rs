//! Finds the changes that programs make in the own path of an adopted folder while it is mounted elsewhere. They bypass the mount.
//!
//! inotify cannot tell them from the node's own writes, so it only says which folders to compare with the ledger.

use super::Mounts;
use crate::buckets::mounted::OwnPath;
use crate::catalog::backing;
use crate::exclusions::Exclusions;
use crate::files::exclusions::Excluder;
use crate::files::foreign::{Compared, Foreign};
use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use wizefs_api::clock::{HOUR, MINUTE, SECOND};
use wizefs_api::error::{MOST_NAMED, Result, listed};
use wizefs_api::name::BucketName;
use wizefs_api::problem::Problem;
use wizefs_api::{Difference, NotRecording, NotRecordingReason};
use wizefs_fs::BucketPath;
use wizefs_runner::{Pace, Worker, postponed};

/// A message names no more than these, so a look can end early.
const ENOUGH: usize = MOST_NAMED + 1;

/// Its subjects are buckets.
pub static OWN_PATH_WATCHER: Worker<Mounts> = Worker {
    name: "own-paths",
    pace: Pace {
        rest: SECOND.saturating_mul(5)..=SECOND.saturating_mul(30),
        nice: 15,
        ..Pace::every(SECOND.saturating_mul(5))
    },
    backoff: |_| MINUTE..=HOUR,
    due: |mounts, _| {
        let names = mounts.buckets.open_buckets().into_iter().map(|bucket| bucket.name.clone());
        let is_due = |name: &BucketName| mounts.own_path(name).is_some_and(|own_path| own_path.is_due());
        Ok(names.filter(is_due).map(|name| name.to_string()).collect())
    },
    run: |mounts, name| mounts.look_at_own_path(&BucketName::new(name)?),
    problem: |name, error| {
        Problem::task_failed("own-paths", &format!("changes outside the mount of {name} are not noticed"), error)
    },
    finish: None,
};

impl Mounts {
    fn own_path(&self, name: &BucketName) -> Option<Arc<OwnPath>> {
        let own_path = self.buckets.with_mount(name, |mounted| mounted.own_path.clone())??;
        self.catalog.conf(name).is_ok_and(|conf| backing::is_possible(&conf)).then_some(own_path)
    }

    /// Compare the folders in which something has happened since the last look.
    pub(super) fn look_at_own_path(&self, name: &BucketName) -> Result<()> {
        // The comparison after a mount reports what has changed before.
        let Some(own_path) = self.own_path(name).filter(|_| !self.buckets.is_comparing(name)) else { return Ok(()) };
        let (top, bucket, foreign) =
            (self.catalog.conf(name)?.originpath, self.buckets.bucket(name)?, Foreign::of(&self.files, name)?);
        let mut watches = own_path.watches.lock();
        Excluder::of(&self.files, name).exclude_other_places(&bucket)?;
        let exclusions = Exclusions::of(&self.buckets, &bucket.id)?;
        watches.read_events(exclusions.round());

        // These are a problem of their own. An edit can always be kept, so it is new again after each save.
        let findings = self.buckets.findings(name).below(&BucketPath::ROOT).into_iter();
        let known: HashSet<Vec<u8>> =
            findings.filter(|it| it.difference != Difference::Foreign).map(|it| it.path.bytes()).collect();

        let (mut changed, mut differing) = (BTreeSet::new(), Vec::new());
        while changed.len() < ENOUGH
            && let Some(folder) = watches.next(&top)
        {
            if self.runner.is_stopping() || bucket.is_awaited() {
                return Err(postponed());
            }
            let Compared { folders, touched } = match foreign.touched_in(&exclusions, &folder)? {
                // A check reports a folder that cannot be read.
                Err(error) if error.is_of_one() => Compared::default(),
                found => found?,
            };

            let before = changed.len();
            for path in touched.into_iter().filter(|path| !known.contains(path.as_bytes())) {
                if changed.len() < ENOUGH && foreign.lasting_difference(&path)?.is_some() {
                    changed.insert(path);
                }
            }
            differing.extend((changed.len() > before).then(|| folder.clone()));
            watches.finish(&folder, folders);
        }

        watches.look_again(differing);
        *own_path.changed.lock() = changed;
        Ok(())
    }

    /// What the last look has found.
    pub(super) fn bypassed(&self, name: &BucketName) -> Option<NotRecording> {
        let changed: Vec<String> = self.own_path(name)?.changed.lock().iter().map(ToString::to_string).collect();
        let folder = self.catalog.conf(name).ok().filter(|_| !changed.is_empty())?.originpath;

        let named = listed(&changed[..changed.len().min(ENOUGH - 1)]);
        let more = if changed.len() == ENOUGH { ", and more" } else { "" };
        Some(NotRecording {
            bucket: name.clone(),
            reason: NotRecordingReason::Elsewhere,
            message: format!(
                "it is mounted elsewhere, and programs work in {} itself: {named}{more}",
                folder.display()
            ),
            hint: Some(format!(
                "wizefs unmount {name}; wizefs mount {name} --in-place --at-start; wizefs accept {name} --all"
            )),
        })
    }
}
