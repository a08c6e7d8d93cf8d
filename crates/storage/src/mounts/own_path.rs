//! Finds the changes that programs make in the own path of an adopted folder while it is mounted elsewhere. They bypass the mount.
//!
//! inotify cannot tell them from the node's own writes, so it only says which folders to compare with the ledger.

mod watches;

use super::in_place;
use crate::api::{Difference, NotRecording, NotRecordingReason};
use crate::clock::{HOUR, MINUTE, SECOND};
use crate::error::{Result, listed};
use crate::name::BucketName;
use crate::node::exclusions::{Excluder, Exclusions};
use crate::node::files::foreign::Compared;
use crate::node::{Foreign, Node};
use crate::problem::Problem;
use crate::runner::{Pace, Worker, postponed};
use parking_lot::Mutex;
use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use watches::Watches;
use wizefs_fs::BucketPath;

/// A message names no more than these, so a look can end early.
const ENOUGH: usize = crate::error::MOST_NAMED + 1;

/// Its subjects are buckets.
pub(crate) static OWN_PATH_WATCHER: Worker<Node> = Worker {
    name: "own-paths",
    pace: Pace {
        rest: SECOND.saturating_mul(5)..=SECOND.saturating_mul(30),
        nice: 15,
        ..Pace::every(SECOND.saturating_mul(5))
    },
    backoff: |_| MINUTE..=HOUR,
    due: |node, _| {
        let names = node.open_buckets().into_iter().map(|bucket| bucket.name.clone());
        let is_due = |name: &BucketName| node.own_path(name).is_some_and(|own_path| own_path.is_due());
        Ok(names.filter(is_due).map(|name| name.to_string()).collect())
    },
    run: |node, name| node.look_at_own_path(&BucketName::new(name)?),
    problem: |name, error| {
        Problem::task_failed("own-paths", &format!("changes outside the mount of {name} are not noticed"), error)
    },
    finish: None,
};

/// It ends with its mount.
#[derive(Default)]
pub(super) struct OwnPath {
    /// Locked during a look.
    watches: Mutex<Watches>,
    /// Some of the paths that differed at the last look.
    changed: Mutex<BTreeSet<BucketPath>>,
}

impl OwnPath {
    fn is_due(&self) -> bool {
        !self.changed.lock().is_empty() || self.watches.try_lock().is_none_or(|mut watches| watches.has_news())
    }
}

impl Node {
    fn own_path(&self, name: &BucketName) -> Option<Arc<OwnPath>> {
        let own_path = self.with_mount(name, |mounted| mounted.own_path.clone())??;
        self.conf(name).is_ok_and(|conf| in_place::is_possible(&conf)).then_some(own_path)
    }

    /// Compare the folders in which something has happened since the last look.
    pub(super) fn look_at_own_path(&self, name: &BucketName) -> Result<()> {
        // The comparison after a mount reports what has changed before.
        let Some(own_path) = self.own_path(name).filter(|_| !self.is_comparing(name)) else { return Ok(()) };
        let (top, bucket, foreign) = (self.conf(name)?.originpath, self.bucket(name)?, Foreign::of(self, name)?);
        let mut watches = own_path.watches.lock();
        Excluder::of(self, name).exclude_other_places(&bucket)?;
        let exclusions = Exclusions::of(self, &bucket.id)?;
        watches.read_events(exclusions.round());

        // These are a problem of their own. An edit can always be kept, so it is new again after each save.
        let findings = self.findings(name).below(&BucketPath::ROOT).into_iter();
        let known: HashSet<Vec<u8>> =
            findings.filter(|it| it.difference != Difference::Foreign).map(|it| it.path.bytes()).collect();

        let (mut changed, mut differing) = (BTreeSet::new(), Vec::new());
        while changed.len() < ENOUGH
            && let Some(folder) = watches.next(&top)
        {
            if self.is_stopping() || bucket.is_awaited() {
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
        let folder = self.conf(name).ok().filter(|_| !changed.is_empty())?.originpath;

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
