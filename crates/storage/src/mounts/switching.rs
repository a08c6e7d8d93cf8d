//! Turns a bucket into a copy, or a copy into the bucket's home, while programs use its mount.

use super::Mounts;
use super::guard::Guard;
use crate::buckets::alone;
use crate::buckets::open_bucket::OpenBucket;
use std::cell::Cell;
use std::time::{Duration, Instant};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::{AnyBucket, FsError};

/// How long to wait for the requests that a mount is answering.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

impl Mounts {
    /// Run `change`, after which the bucket is a copy, or no longer one. Its mount stays, and refuses or accepts writes from then on.
    pub fn switch_role(&self, name: &BucketName, change: &dyn Fn() -> Result<()>) -> Result<()> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        let open = self.buckets.open.lock().get(name).cloned();
        // Closing it would fail the requests that have just found it. But a locked copy or an archive must be opened anew.
        let can_stay_open = |bucket: &OpenBucket| {
            let is_folder = bucket.fs_at_once().is_some_and(|fs| matches!(*fs, AnyBucket::Loopback(_)));
            is_folder && !bucket.is_locked && self.members.has_others()
        };
        let Some(bucket) = open.filter(|bucket| self.buckets.is_served(name) || can_stay_open(bucket)) else {
            return self.while_closed(name, change);
        };

        self.replace_sink(&bucket, change)?;
        let conf = self.catalog.conf(name)?;
        let is_copy = self.catalog.follows(&conf)?;
        self.show_read_only(name, is_copy);
        if let Some(place) = self.buckets.with_mount(name, crate::buckets::mounted::Mounted::place) {
            // A newer key file may have arrived.
            if let Ok(key) = self.buckets.key(name) {
                self.buckets.unlock_again(name, key)?;
            }
            self.announce(&conf, &bucket, &place, is_copy);
        }
        Ok(())
    }

    fn while_closed(&self, name: &BucketName, change: &dyn Fn() -> Result<()>) -> Result<()> {
        let _opened_by_nobody = self.buckets.opening.lock();
        self.buckets.close_unopened(name)?;
        change()
    }

    fn replace_sink(&self, bucket: &OpenBucket, change: &dyn Fn() -> Result<()>) -> Result<()> {
        let conf = self.catalog.conf(&bucket.name)?;
        let is_mounted_read_only = self.buckets.mount_request(&bucket.name).is_some_and(|request| request.read_only);
        let next = || -> Result<_> {
            change()?;
            let read_only = is_mounted_read_only && !self.catalog.follows(&conf)?;
            bucket.options.lock().read_only = read_only;
            Ok((self.buckets.sink_of(&conf)?, read_only))
        };

        bucket.fs()?.record()?;
        let failure: Cell<Option<Error>> = Cell::new(None);
        let replaced = alone(bucket)?.replace_sink(&|| {
            next().map_err(|error| {
                failure.set(Some(error));
                FsError::Interrupted
            })
        });
        replaced.map_err(|error| failure.take().unwrap_or_else(|| Error::from(error)))
    }

    /// Wait until the mount of a bucket has answered the requests that it has now. They may have been admitted before a switch.
    pub fn wait_for_requests(&self, name: &BucketName) -> Result<()> {
        let start = Instant::now();
        while self.buckets.with_mount(name, |mounted| mounted.mount.unanswered(start.elapsed())).flatten().is_some() {
            if start.elapsed() > REQUEST_TIMEOUT {
                return Err(Error::new(Kind::Busy, format!("a program is still changing {name}")));
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        Ok(())
    }

    /// Run `change`, which turns an archive into a folder. That is another file system, so it needs a new mount. The mountpoint is
    /// guarded in between.
    pub fn switch_kind(&self, name: &BucketName, change: &dyn Fn() -> Result<()>) -> Result<()> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        match Guard::of(self, name).below_mount() {
            Some((_, bare)) => bare.while_immutable(|| self.remount_after(name, change)),
            None => self.while_closed(name, change),
        }
    }

    fn remount_after(&self, name: &BucketName, change: &dyn Fn() -> Result<()>) -> Result<()> {
        let Some((bucket, mounted)) = self.take_mount(name, |_| true) else { return self.while_closed(name, change) };
        let request = api::MountRequest { passfile: None, ..mounted.request.clone() };
        self.take_away(&bucket, mounted, true)?;

        let changed = self.finish_mount(bucket, None).and_then(|()| self.while_closed(name, change));
        let mounted = self.mount_now(name, &request);
        if mounted.is_err() {
            self.retry(name);
        }
        changed.and(mounted.map(drop))
    }
}
