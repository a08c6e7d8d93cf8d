//! Makes the wanted mounts when the node starts, retries those that fail, and remounts those that disappear.

use super::guard::Guard;
use super::history::HistoryMounts;
use super::mountpoint::{self, MountedThere, real};
use super::wanted::WantedMounts;
use crate::api::{self, MountRequest, WantedBy};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::OpenBucket;
use std::time::Duration;

/// The pause before a remount. A script that has unmounted a bucket may be about to mount it, or to unmount its disk.
const REMOUNT_PAUSE: Duration = Duration::from_secs(2);

impl WantedMounts<'_> {
    /// Make all of them due, when the node starts.
    pub(in crate::node) fn plan_all(&self) {
        for name in self.names() {
            self.node.attempts.plan(&name, None, Some(Duration::ZERO));
        }
        HistoryMounts::of(self.node).plan_all();
    }

    pub(crate) fn due(&self) -> Vec<BucketName> {
        self.node.attempts.due()
    }

    /// Return when each wanted mount has been tried once. `mounted` is called after each success.
    pub(crate) fn mount_all(&self, mounted: &dyn Fn(&BucketName)) {
        for name in self.names() {
            self.mount_if_due(&name, mounted);
        }
        // A worker takes the others while one is slow.
        while self.node.attempts.has_untried() && !self.node.is_stopping() {
            std::thread::sleep(Duration::from_millis(20));
        }
        HistoryMounts::of(self.node).mount_all();
    }

    pub(crate) fn mount_if_due(&self, name: &BucketName, mounted: &dyn Fn(&BucketName)) {
        let node = self.node;
        if !node.attempts.claim(name) {
            return;
        }

        if node.conf(name).is_ok_and(|conf| conf.importing && conf.adopted) {
            node.attempts.plan(name, None, None);
            if node.resume_import(name) {
                return;
            }
        }
        if self.attempt(name, None) {
            mounted(name);
        }
    }

    /// Mount a bucket whose import has just finished.
    pub(in crate::node) fn mount_imported(&self, name: &BucketName, passphrase: Option<api::Passphrase>) {
        self.node.attempts.plan(name, None, None);
        self.attempt(name, passphrase);
    }

    /// Mount a bucket for nobody who waits for the result. Returns whether it is mounted.
    fn attempt(&self, name: &BucketName, passphrase: Option<api::Passphrase>) -> bool {
        let node = self.node;
        let waited = node.wait_for_files(name);
        let _one_at_a_time = node.lifecycle.lock();
        // Somebody may have mounted it, and even unmounted it again.
        if node.attempts.error(name).is_none() || node.mount_request(name).is_some() {
            node.attempts.end(name);
            return node.mount_request(name).is_some();
        }

        let mount = || -> Result<api::Mounted> {
            waited?;
            let passfile = self.passfile(name);
            if let Some(place) = self.place(name) {
                Guard::of(node, name).require_disk(&place)?;
            }
            node.mount_now(
                name,
                &self.completed(name, &MountRequest { passfile, passphrase, ..MountRequest::default() })?,
            )
        };
        mount().map_err(|error| self.failed(name, error)).is_ok()
    }

    /// Keep the reason of a failure, and plan the retry.
    pub(super) fn failed(&self, name: &BucketName, error: Error) {
        let node = self.node;
        let place = self.place(name);
        let guard = Guard::of(node, name);
        match (node.conf(name), &place) {
            (Ok(conf), Some(place)) if *place == real(&conf.originpath) => guard.set_without_disk(&conf),
            (Ok(_), Some(place)) => guard.set_before_first_mount(place),
            _ => {}
        }

        let needs_person = match error.kind {
            // The passfile may be on a late disk.
            Kind::Passphrase => self.passfile(name).is_none_or(|file| file.exists()),
            // A copy of a root must not take the place of the original while that restarts.
            Kind::AlreadyMounted => {
                place.is_some_and(|place| matches!(mountpoint::mounted_at(&place), Ok(MountedThere::Wizefs)))
            }
            // A cluster may still learn of it.
            Kind::BucketUnknown => node.ledger.nodes().is_none(),
            _ => false,
        };
        let is_news = node.attempts.error(name).flatten().is_none_or(|before| before.message != error.message);
        node.attempts.plan(name, Some(error.clone()), (!needs_person).then_some(Duration::ZERO));

        if is_news {
            tracing::info!(bucket = %name, %error, "not mounted");
            // Open pages load the buckets again after each event.
            node.events.imported(node.height(), name, true);
        }
    }

    /// Another program has ended the mount of a bucket.
    pub(super) fn disappeared(&self, bucket: &OpenBucket, was_aborted: bool) {
        let name = &bucket.name;
        // umount(8) is the regular end of a line of fstab, and whoever ejects an encrypted bucket wants it locked.
        let is_of_fstab = self.node.mount_notes.get(name).system.is_some_and(|system| system.by == WantedBy::Fstab);
        if !was_aborted && (is_of_fstab || bucket.keys.is_some()) {
            self.cancel(name);
        } else {
            self.node.attempts.end(name);
            self.retry(name);
        }
    }

    /// Mount a bucket again soon, if it is wanted.
    pub(super) fn retry(&self, name: &BucketName) {
        if self.has(name) {
            let error = Error::new(Kind::NotMounted, "it is not mounted");
            self.node.attempts.plan(name, Some(error), Some(REMOUNT_PAUSE));
        }
    }
}
