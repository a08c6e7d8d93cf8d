//! Brings mounts of the history back at each start. `buckets/ORIGIN/history.json` has the place and the options of one.

use super::past::{PastMounts, Shown};
use super::wanted::options;
use crate::api::{self, MountRequest};
use crate::clock::{MINUTE, SECOND};
use crate::config::{self, unreadable};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::Node;
use crate::problem::Problem;
use crate::runner::{Pace, Worker};
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Its subjects are the names of buckets.
pub(crate) static HISTORY_MOUNTER: Worker<Node> = Worker {
    name: "history",
    pace: Pace::every(SECOND),
    backoff: |_| SECOND..=MINUTE,
    due: |node, _| Ok(HistoryMounts::of(node).due().iter().map(BucketName::to_string).collect()),
    run: |node, name| HistoryMounts::of(node).mount_wanted(&BucketName::new(name)?),
    problem: |name, error| Problem::task_failed("history", &format!("the history of {name} is not mounted"), error),
    finish: None,
};

/// The buckets whose history should be mounted now.
#[derive(Default)]
pub(in crate::node) struct Wanted(Mutex<BTreeSet<BucketName>>);

pub(crate) struct HistoryMounts<'n> {
    node: &'n Node,
    wanted: &'n Mutex<BTreeSet<BucketName>>,
}

impl<'n> HistoryMounts<'n> {
    pub(crate) fn of(node: &'n Node) -> HistoryMounts<'n> {
        HistoryMounts { node, wanted: &node.past_mounts.wanted.0 }
    }

    /// Make all of them due, when the node starts.
    pub(in crate::node) fn plan_all(&self) {
        self.node.bucket_names().iter().for_each(|name| self.plan(name));
    }

    /// Make that of one bucket due, if it has one.
    pub(super) fn plan(&self, name: &BucketName) {
        if self.file(name).exists() {
            self.wanted.lock().insert(name.clone());
        }
    }

    /// Try each that is due once. [`HISTORY_MOUNTER`] repeats and reports a failure.
    pub(super) fn mount_all(&self) {
        self.due().iter().for_each(|name| drop(self.mount_wanted(name)));
    }

    /// That of an encrypted bucket waits until it is unlocked.
    fn due(&self) -> Vec<BucketName> {
        let node = self.node;
        let wanted = self.wanted.lock().clone();
        let is_due = |name: &BucketName| {
            let is_locked =
                crate::node::key_file(node.root.path(), name).is_some() && node.mount_request(name).is_none();
            !is_locked && PastMounts::of(node).history_of(name).is_none() && self.file(name).exists()
        };
        wanted.into_iter().filter(is_due).collect()
    }

    fn mount_wanted(&self, name: &BucketName) -> Result<()> {
        let path = self.file(name);
        let text = std::fs::read(&path)
            .map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?;
        let request: MountRequest = serde_json::from_slice(&text).map_err(|problem| unreadable(&path, &problem))?;

        match PastMounts::of(self.node).mount_history(name, &request) {
            // Another thread was quicker.
            Err(_) if PastMounts::of(self.node).history_of(name).is_some() => Ok(()),
            mounted => mounted.map(drop),
        }
    }

    /// Mount the history of a bucket, and with `at_start` also whenever the node starts.
    ///
    /// # Errors
    /// As [`PastMounts::mount`]; [`Kind::ConfigSave`].
    pub(crate) fn mount(&self, name: &BucketName, request: &MountRequest, at_start: bool) -> Result<api::Mounted> {
        let mounted = PastMounts::of(self.node).mount_history(name, request)?;
        if at_start {
            config::save(&self.file(name), format!("{:#}\n", options(request)).as_bytes(), 0o600).map_err(|error| {
                Error {
                    message: format!("the history of {name} is mounted only until the node stops: {error}"),
                    ..error
                }
            })?;
            self.wanted.lock().insert(name.clone());
        }
        Ok(mounted)
    }

    /// Unmount it until the next start, or for good. If it was only wanted, the reply has an empty mountpoint.
    ///
    /// # Errors
    /// As [`PastMounts::unmount`]; [`Kind::ConfigSave`].
    pub(crate) fn unmount(&self, name: &BucketName, lazy: bool, not_at_start: bool) -> Result<api::Unmounted> {
        let (was_wanted, file) = (self.wanted.lock().remove(name), self.file(name));
        let unmounted = match PastMounts::of(self.node).unmount(name, Shown::History, lazy) {
            Err(error) if error.kind == Kind::NotMounted && file.exists() => api::Unmounted {
                v: api::V,
                bucket: name.clone(),
                mountpoint: PathBuf::new(),
                detached: false,
                node_ends: false,
            },
            unmounted => unmounted.inspect_err(|_| self.wanted.lock().extend(was_wanted.then(|| name.clone())))?,
        };

        if not_at_start && file.exists() {
            std::fs::remove_file(&file)
                .map_err(|e| Error::io(Kind::ConfigSave, format!("cannot remove {}", file.display()), &e))?;
        }
        Ok(unmounted)
    }

    fn file(&self, name: &BucketName) -> PathBuf {
        self.node.registry.lock().state_dir(name).join("history.json")
    }
}
