//! Brings mounts of the history back at each start. `buckets/ORIGIN/history.json` has the place and the options of one.

use crate::buckets::OpenBuckets;
use crate::catalog::Catalog;
use crate::catalog::mountpoint::real;
use crate::past_mounts::PastMounts;
use crate::services::Storage;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_api::clock::{MINUTE, SECOND};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::Problem;
use wizefs_api::{self as api, MountRequest};
use wizefs_datadir::config::{self, unreadable};
use wizefs_datadir::root::Root;
use wizefs_runner::{Pace, Worker};

/// The mounts of the history that come back at each start.
pub struct HistoryMounts {
    root: Root,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    past_mounts: Arc<PastMounts>,
    /// The buckets whose history should be mounted now.
    pub(crate) wanted: Mutex<BTreeSet<BucketName>>,
}

impl HistoryMounts {
    pub(crate) fn new(storage: &Storage, past_mounts: &Arc<PastMounts>) -> Arc<HistoryMounts> {
        Arc::new(HistoryMounts {
            root: storage.root.clone(),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            past_mounts: Arc::clone(past_mounts),
            wanted: Mutex::default(),
        })
    }

    /// Make all of them due, when the node starts.
    pub(crate) fn plan_all(&self) {
        self.catalog.bucket_names().iter().for_each(|name| self.plan(name));
    }

    /// Make that of one bucket due, if it has one.
    pub(super) fn plan(&self, name: &BucketName) {
        if self.file(name).exists() {
            self.wanted.lock().insert(name.clone());
        }
    }

    /// Try each that is due once. [`HISTORY_MOUNTER`] repeats and reports a failure.
    pub fn mount_all(&self) {
        self.due().iter().for_each(|name| drop(self.mount_wanted(name)));
    }

    /// That of an encrypted bucket waits until it is unlocked.
    fn due(&self) -> Vec<BucketName> {
        let wanted = self.wanted.lock().clone();
        let is_due = |name: &BucketName| {
            let is_locked = crate::buckets::encryption::key_file(self.root.path(), name).is_some()
                && self.buckets.mount_request(name).is_none();
            !is_locked && self.past_mounts.history_of(name).is_none() && self.file(name).exists()
        };
        wanted.into_iter().filter(is_due).collect()
    }

    fn mount_wanted(&self, name: &BucketName) -> Result<()> {
        let path = self.file(name);
        let text = std::fs::read(&path)
            .map_err(|e| Error::io(Kind::ConfigOpen, format!("cannot read {}", path.display()), &e))?;
        let request: MountRequest = serde_json::from_slice(&text).map_err(|problem| unreadable(&path, &problem))?;

        match self.past_mounts.mount_history(name, &request) {
            // Another thread was quicker.
            Err(_) if self.past_mounts.history_of(name).is_some() => Ok(()),
            mounted => mounted.map(drop),
        }
    }

    /// Mount the history of a bucket, and with `at_start` also whenever the node starts.
    ///
    /// # Errors
    /// As [`PastMounts::mount`]; [`Kind::ConfigSave`].
    pub fn mount(&self, name: &BucketName, request: &MountRequest, at_start: bool) -> Result<api::Mounted> {
        let mounted = self.past_mounts.mount_history(name, request)?;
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

    pub(crate) fn file(&self, name: &BucketName) -> PathBuf {
        self.catalog.registry.lock().state_dir(name).join("history.json")
    }
}

/// Its subjects are the names of buckets.
pub static HISTORY_MOUNTER: Worker<HistoryMounts> = Worker {
    name: "history",
    pace: Pace::every(SECOND),
    backoff: |_| SECOND..=MINUTE,
    due: |history_mounts, _| Ok(history_mounts.due().iter().map(BucketName::to_string).collect()),
    run: |history_mounts, name| history_mounts.mount_wanted(&BucketName::new(name)?),
    problem: |name, error| Problem::task_failed("history", &format!("the history of {name} is not mounted"), error),
    finish: None,
};

/// The place and the options of a request, without its secrets. A folder that is mounted over itself knows its place.
pub(super) fn options(request: &MountRequest) -> serde_json::Value {
    let mountpoint = request.mountpoint.as_deref().filter(|_| !request.in_place).map(real);
    let kept = MountRequest { mountpoint, passfile: None, passphrase: None, ..request.clone() };
    serde_json::to_value(kept).unwrap_or_default()
}
