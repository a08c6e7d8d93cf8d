//! Makes the wanted mounts when the node starts, retries those that fail, and remounts those that disappear.

use super::Mounts;
use super::guard::Guard;
use crate::buckets::open_bucket::OpenBucket;
use crate::catalog::mountpoint::{self, MountedThere, real};
use std::time::Duration;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, MountRequest, WantedBy};

/// The pause before a remount. A script that has unmounted a bucket may be about to mount it, or to unmount its disk.
const REMOUNT_PAUSE: Duration = Duration::from_secs(2);

impl Mounts {
    /// Make all of them due, when the node starts.
    pub fn plan_all(&self) {
        for name in self.wanted_names() {
            self.attempts.plan(&name, None, Some(Duration::ZERO));
        }
        self.history_mounts.plan_all();
    }

    pub fn due(&self) -> Vec<BucketName> {
        self.attempts.due()
    }

    /// Mount a bucket whose import has just finished.
    pub fn mount_imported(&self, name: &BucketName, passphrase: Option<api::Passphrase>) {
        self.attempts.plan(name, None, None);
        self.attempt(name, passphrase);
    }

    /// Mount a bucket for nobody who waits for the result. Returns whether it is mounted.
    pub fn attempt(&self, name: &BucketName, passphrase: Option<api::Passphrase>) -> bool {
        let waited = self.wait_for_files(name);
        let _one_at_a_time = self.catalog.lifecycle.lock();
        // Somebody may have mounted it, and even unmounted it again.
        if self.attempts.error(name).is_none() || self.buckets.mount_request(name).is_some() {
            self.attempts.end(name);
            return self.buckets.mount_request(name).is_some();
        }

        let mount = || -> Result<api::Mounted> {
            waited?;
            let passfile = self.wanted_passfile(name);
            if let Some(place) = self.wanted_place(name) {
                Guard::of(self, name).require_disk(&place)?;
            }
            self.mount_now(
                name,
                &self.completed_request(name, &MountRequest { passfile, passphrase, ..MountRequest::default() })?,
            )
        };
        mount().map_err(|error| self.note_failure(name, error)).is_ok()
    }

    /// Keep the reason of a failure, and plan the retry.
    pub(super) fn note_failure(&self, name: &BucketName, error: Error) {
        let place = self.wanted_place(name);
        let guard = Guard::of(self, name);
        match (self.catalog.conf(name), &place) {
            (Ok(conf), Some(place)) if *place == real(&conf.originpath) => guard.set_without_disk(&conf),
            (Ok(_), Some(place)) => guard.set_before_first_mount(place),
            _ => {}
        }

        let needs_person = match error.kind {
            // The passfile may be on a late disk.
            Kind::Passphrase => self.wanted_passfile(name).is_none_or(|file| file.exists()),
            // A copy of a root must not take the place of the original while that restarts.
            Kind::AlreadyMounted => {
                place.is_some_and(|place| matches!(mountpoint::mounted_at(&place), Ok(MountedThere::Wizefs)))
            }
            // A cluster may still learn of it.
            Kind::BucketUnknown => self.ledger.nodes().is_none(),
            _ => false,
        };
        let is_news = self.attempts.error(name).flatten().is_none_or(|before| before.message != error.message);
        self.attempts.plan(name, Some(error.clone()), (!needs_person).then_some(Duration::ZERO));

        if is_news {
            tracing::info!(bucket = %name, %error, "not mounted");
            // Open pages load the buckets again after each event.
            self.chain.events.imported(self.chain.height(), name, true);
        }
    }

    /// Another program has ended the mount of a bucket.
    pub(super) fn disappeared(&self, bucket: &OpenBucket, was_aborted: bool) {
        let name = &bucket.name;
        // umount(8) is the regular end of a line of fstab, and whoever ejects an encrypted bucket wants it locked.
        let is_of_fstab = self.mount_notes.get(name).system.is_some_and(|system| system.by == WantedBy::Fstab);
        if !was_aborted && (is_of_fstab || bucket.keys.is_some()) {
            self.cancel_wanted(name);
        } else {
            self.attempts.end(name);
            self.retry(name);
        }
    }

    /// Mount a bucket again soon, if it is wanted.
    pub(super) fn retry(&self, name: &BucketName) {
        if self.is_wanted(name) {
            let error = Error::new(Kind::NotMounted, "it is not mounted");
            self.attempts.plan(name, Some(error), Some(REMOUNT_PAUSE));
        }
    }
}
