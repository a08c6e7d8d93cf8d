//! Ends mounts. Whoever ends one, [`Node::take_away`] removes it and locks its bucket, and [`Node::finish_mount`] records and closes.

use super::guard::Guard;
use super::past::PastMounts;
use super::wanted::WantedMounts;
use super::{Mounted, busy, covered, in_place, mountpoint, remove_folder};
use crate::api;
use crate::clock::SECOND;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::{Cluster, SHORT_PATIENCE};
use crate::node::health::mass_changes;
use crate::node::{Node, OpenBucket, Role};
use crate::problem::Problem;
use crate::runner::{Pace, Worker, only_if};
use parking_lot::MutexGuard;
use std::cell::LazyCell;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use wizefs_fs::{AnyBucket, Mount, MountEntry, UnmountError, clear_stale_mount};

/// Finishes the mounts that have ended without a request to the node.
pub(crate) static MOUNT_WATCHER: Worker<Node> = Worker {
    name: "mounts",
    pace: Pace::every(SECOND),
    backoff: |_| SECOND..=SECOND,
    due: |_, _| Ok(only_if(true)),
    run: |node, _| node.look_after_mounts(),
    problem: |_, error| Problem::task_failed("mounts", "cannot clean up after an unmount", error),
    finish: None,
};

/// The lifecycle lock, if other requests may have it while files are hashed.
type Yielding<'a, 'n> = Option<&'a mut MutexGuard<'n, ()>>;

/// Why a mount ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    /// A command, or Ctrl-C.
    ByUser,
    /// A logout or a shutdown. Programs may still save.
    BySystem,
}

impl Stop {
    pub(crate) fn after(signal: Option<u8>) -> Stop {
        match signal.map(i32::from) {
            Some(libc::SIGTERM | libc::SIGHUP) => Stop::BySystem,
            _ => Stop::ByUser,
        }
    }
}

/// A single `stat` makes a mount busy for a moment, and no process is found for it.
fn unmount_patiently(mut mount: Mount) -> std::result::Result<Option<Mount>, Box<(Mount, UnmountError)>> {
    for pause_ms in [10, 50, 200] {
        match mount.unmount().map_err(|failed| *failed) {
            Err((busy, UnmountError::Busy { holders, mounts })) if holders.is_empty() && mounts.is_empty() => {
                mount = busy
            }
            result => return result.map_err(Box::new),
        }
        std::thread::sleep(Duration::from_millis(pause_ms));
    }
    mount.unmount()
}

impl Node {
    /// Unmount a bucket, then settle and seal the changes made through the mount.
    ///
    /// # Errors
    /// [`Kind::NotMounted`]; unless `lazy`, [`Kind::Busy`] names the processes that use it.
    pub(crate) fn unmount(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        self.end_mount(name, lazy, Stop::ByUser, Some(&mut self.lifecycle.lock()))
    }

    /// Like [`Node::unmount`], for a service manager. Programs get time to leave, and the mountpoint stays guarded.
    pub(crate) fn unmount_for_system(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        self.wait_for_programs(Some(name));
        self.end_mount(name, lazy, Stop::BySystem, Some(&mut self.lifecycle.lock()))
    }

    /// Like [`Node::unmount`], for a caller that holds the lifecycle lock.
    pub(in crate::node) fn unmount_now(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        self.end_mount(name, lazy, Stop::ByUser, None)
    }

    fn end_mount(
        &self,
        name: &BucketName,
        lazy: bool,
        stop: Stop,
        lifecycle: Yielding<'_, '_>,
    ) -> Result<api::Unmounted> {
        let reply = |mountpoint: PathBuf, detached: bool, node_ends: bool| api::Unmounted {
            v: api::V,
            bucket: name.clone(),
            mountpoint,
            detached,
            node_ends,
        };

        let Some((bucket, mounted)) = self.take_mount(name, |_| true) else {
            let was_awaited = WantedMounts::of(self).cancel(name);
            let removed = self.remove_dead_mount(name);
            if stop == Stop::ByUser {
                self.release_if_unmounted(name);
            }
            return match removed {
                Err(error) if error.kind == Kind::NotMounted && was_awaited => Ok(reply(PathBuf::new(), false, false)),
                removed => Ok(reply(removed?, false, false)),
            };
        };

        let mountpoint = mounted.place();
        let detached = self.take_away(&bucket, mounted, lazy)?;
        WantedMounts::of(self).cancel(name);
        self.leave(name, &mountpoint, stop);
        let finished = self.finish_mount(bucket, lifecycle);
        let node_ends = self.end_without_mounts();
        finished.map(|()| reply(mountpoint, detached, node_ends))
    }

    /// Leave the mountpoint that a bucket has had until now. Only a user gets it back.
    fn leave(&self, name: &BucketName, mountpoint: &Path, stop: Stop) {
        if stop == Stop::ByUser && self.release_if_unmounted(name) {
            remove_folder(mountpoint, mountpoint::is_default(&self.root, mountpoint));
        }
    }

    /// End the guards of a bucket that is neither mounted nor encrypted, except where it is wanted. Returns whether it is one.
    pub(super) fn release_if_unmounted(&self, name: &BucketName) -> bool {
        let guard = Guard::of(self, name);
        let is_free = self.mount_request(name).is_none() && !guard.is_encrypted();
        if is_free {
            guard.release_unwanted();
        }
        is_free
    }

    /// Remove the mount that a killed node left, and return its place.
    fn remove_dead_mount(&self, name: &BucketName) -> Result<PathBuf> {
        if !self.registry.lock().contains(name) {
            return Err(Error::new(Kind::BucketUnknown, format!("no bucket is called {name}")));
        }
        let not_mounted = |text: String| Err(Error::new(Kind::NotMounted, text).hint(self.mount_hint(name)));

        let noted = self.registry.lock().mountpoint(name).map(Path::to_owned);
        let Some(mountpoint) = noted.or_else(|| self.uncovered.lock().remove(name)) else {
            return not_mounted(format!("{name} is not mounted"));
        };
        // In a copy of a root folder, the noted mountpoint may be that of the original.
        if !self.clear_stale(name, None)? && mountpoint::mounted_at(&mountpoint)? == mountpoint::MountedThere::Wizefs {
            return not_mounted(format!("{name} is not mounted: another node serves {}", mountpoint.display()));
        }
        Ok(mountpoint)
    }

    /// Take a mount that fulfils a condition out of its bucket, for [`Node::take_away`].
    pub(super) fn take_mount(
        &self,
        name: &BucketName,
        condition: impl FnOnce(&mut Mounted) -> bool,
    ) -> Option<(Arc<OpenBucket>, Mounted)> {
        let bucket = self.open.lock().get(name).cloned()?;
        let mounted = bucket.mount.lock().take_if(condition)?;
        Some((bucket, mounted))
    }

    /// Remove a mount from the kernel's table, if it is still there, and lock its bucket. Returns whether programs still use it. After
    /// an error, the bucket has its mount back. For a caller that holds the lifecycle lock.
    pub(super) fn take_away(&self, bucket: &OpenBucket, mut mounted: Mounted, lazy: bool) -> Result<bool> {
        let name = &bucket.name;
        let path = mounted.place();
        if let Some(cover) = mounted.mount.cover() {
            *bucket.mount.lock() = Some(mounted);
            return Err(covered(name, &cover));
        }
        if mounted.request.in_place && path != mounted.path && !mounted.path.exists() {
            in_place::follow(&mut self.registry.lock(), name, &path);
        }
        Guard::of(self, name).follow(&mounted.path, &path);
        if mounted.is_removed() {
            // Otherwise it would look like the mount of a killed node while its end is awaited.
            self.registry.lock().clear_mountpoint(name);
            clear_aborted(&mounted);
        }

        let in_use = match unmount_patiently(mounted.mount).map_err(|failed| *failed) {
            Ok(in_use) => in_use,
            Err((mount, UnmountError::Busy { .. })) if lazy && mount.detach().is_ok() => Some(mount),
            Err((mount, error)) => {
                mounted.mount = mount;
                *bucket.mount.lock() = Some(mounted);
                return Err(match error {
                    UnmountError::Busy { holders, mounts } => busy(name.as_str(), &holders, &mounts),
                    UnmountError::Failed(e) => Error::new(Kind::Fuse, format!("cannot unmount {name}: {e}")),
                });
            }
        };
        let detached = in_use.is_some();
        self.detached.lock().extend(in_use.map(|mount| (name.clone(), mount)));

        // The last work of a node that stops still needs its keys.
        if !self.is_stopping() && !PastMounts::of(self).has(&bucket.id) {
            self.forget_key(name);
            PastMounts::of(self).end_locked();
        }
        bucket.has_ended_mount.store(true, Ordering::Release);

        self.remove_link(name);
        self.registry.lock().clear_mountpoint(name);
        tracing::info!(bucket = %name, detached, "unmounted");
        self.events.unmounted(self.height(), name, &path, detached);
        Ok(detached)
    }

    /// Record what was done in a mount that has ended, and close its bucket. [`MOUNT_WATCHER`] retries while the bucket is in use. For
    /// a caller that holds the lifecycle lock.
    pub(super) fn finish_mount(&self, bucket: Arc<OpenBucket>, lifecycle: Yielding<'_, '_>) -> Result<()> {
        bucket.has_ended_mount.store(false, Ordering::Release);
        let recorded = match lifecycle {
            Some(lifecycle) => MutexGuard::unlocked(lifecycle, || self.record(&bucket)),
            None => self.record(&bucket),
        };

        let finished = match recorded.and_then(|()| self.close_unmounted(&bucket)) {
            Err(error) if error.kind == Kind::Busy => {
                bucket.has_ended_mount.store(true, Ordering::Release);
                Ok(())
            }
            finished => finished,
        };

        let name = bucket.name.clone();
        drop(bucket);
        self.let_go(&name);
        finished
    }

    fn record(&self, bucket: &OpenBucket) -> Result<()> {
        let recording = bucket.recording.lock();
        // If the bucket was closed in between, that synced it.
        let synced = bucket.fs().map_or(Ok(()), |fs| fs.sync().map(drop).map_err(Error::from));
        drop(recording);

        let sealed = self.seal_or_wait(SHORT_PATIENCE);
        if bucket.keys.is_some() {
            mass_changes::before_closing(self, &bucket.id);
        }
        synced.and(sealed)
    }

    fn close_unmounted(&self, bucket: &OpenBucket) -> Result<()> {
        if self.is_served(&bucket.name) {
            return Ok(());
        }
        // Closing wipes the keys, removes the stage beside an archive, and releases its disk.
        let must_close = match bucket.fs().as_deref() {
            Ok(AnyBucket::Sealed(_)) => !PastMounts::of(self).has(&bucket.id),
            Ok(AnyBucket::Lz(_) | AnyBucket::Zip(_)) => true,
            Ok(AnyBucket::Loopback(_)) => false,
            Err(_closed) => return Ok(()),
        };
        if must_close { self.close_bucket(&bucket.name) } else { self.end_promises(bucket) }
    }

    /// Unmount all buckets when the node stops. Mounts in use are detached. [`Node::close`] records their changes.
    pub(crate) fn unmount_all(&self, stop: Stop) {
        let _one_at_a_time = self.lifecycle.lock();
        PastMounts::of(self).unmount_all();

        let mut buckets = self.open_buckets();
        // An archive may be stored in another bucket, and needs that mount for its last changes.
        buckets.sort_by_key(|bucket| !bucket.is_archive());
        for bucket in buckets {
            let Some(mounted) = bucket.mount.lock().take() else { continue };
            let mountpoint = mounted.place();
            let removed = self.take_away(&bucket, mounted, true);
            self.leave(&bucket.name, &mountpoint, stop);
            let ended = match removed {
                Ok(_) if bucket.is_archive() && self.is_inside_mount(&bucket.name) => self.finish_mount(bucket, None),
                removed => removed.map(drop),
            };
            if let Err(error) = ended {
                tracing::error!("cannot unmount while the node stops: {error}");
            }
        }

        // A unit may have been about to replace the dead mount of a killed node.
        for name in self.bucket_names() {
            if self.mount_state(&name).0 == api::MountState::Stale
                && let Err(error) = self.clear_stale(&name, None)
            {
                tracing::error!(bucket = %name, "a dead mount stays: {error}");
            }
        }
    }

    fn is_inside_mount(&self, name: &BucketName) -> bool {
        let Some(backing) = self.registry.lock().backing(name) else { return false };
        mountpoint::our_mounts().is_ok_and(|mounts| mounts.iter().any(|mount| backing.starts_with(mount)))
    }

    /// Clean up after mounts that another program has unmounted, and after detached ones whose last user is gone.
    ///
    /// # Errors
    /// Their changes could not be recorded.
    pub(crate) fn look_after_mounts(&self) -> Result<()> {
        self.let_unused_go();
        let Some(mut lifecycle) = self.lifecycle.try_lock() else { return Ok(()) };
        let mut has_ended = PastMounts::of(self).remove_ended();

        let gone: Vec<_> = self.detached.lock().extract_if(.., |(_, mount)| mount.is_gone()).collect();
        for (name, mut mount) in gone {
            mount.wait();
            has_ended = true;
            if let Some(bucket) = self.open.lock().get(&name) {
                bucket.has_ended_mount.store(true, Ordering::Release);
            }
        }

        // The table is read once, because it has a line for each mount. If that fails, `notice_gone` reads it again.
        let table = LazyCell::new(|| wizefs_fs::mount_table().unwrap_or_default());
        for bucket in self.open_buckets() {
            let is_missing =
                |mounted: &Mounted| mounted.mount.is_gone() || mounted.mount.mountpoint_in(&table).is_none();
            if self.with_mount(&bucket.name, is_missing) == Some(true) {
                self.notice_gone(&bucket.name)?;
            }
            if bucket.adopted {
                self.follow_disk(&bucket.name, &table)?;
            }
        }

        let mut result = Ok(());
        for bucket in self.open_buckets() {
            // A retry must not make all other requests wait for an upload.
            if bucket.has_ended_mount.load(Ordering::Acquire) && !bucket.fs.is_locked() {
                has_ended = true;
                result = result.and(self.finish_mount(bucket, Some(&mut lifecycle)));
            }
        }

        if has_ended {
            self.end_without_mounts();
        }
        // The error comes once, and the next opening of the bucket recovers its changes.
        result.inspect_err(|error| tracing::error!("cannot clean up after an unmount: {error}"))
    }

    /// Take away a mount that another program has ended. For a caller that holds the lifecycle lock.
    pub(super) fn notice_gone(&self, name: &BucketName) -> Result<()> {
        let Some((bucket, mounted)) = self.take_mount(name, |mounted| mounted.is_removed()) else { return Ok(()) };
        tracing::info!(bucket = %name, "unmounted by another program");

        let (was_aborted, mountpoint) = (clear_aborted(&mounted), mounted.place());
        self.take_away(&bucket, mounted, false)?;
        let is_of_system = self.mount_notes.get(name).system.is_some();
        WantedMounts::of(self).disappeared(&bucket, was_aborted);
        self.leave(name, &mountpoint, if was_aborted || is_of_system { Stop::BySystem } else { Stop::ByUser });
        Ok(())
    }

    /// Renew a wanted mount whose disk was unplugged and is mounted again, because it still uses the old device.
    fn follow_disk(&self, name: &BucketName, table: &[MountEntry]) -> Result<()> {
        let is_replugged = |mounted: &mut Mounted| match &mounted.disk {
            Some(old) => !table.contains(old) && table.iter().any(|new| new.mountpoint == old.mountpoint),
            None => false,
        };

        let wanted = WantedMounts::of(self);
        if wanted.has(name)
            && let Some((bucket, mounted)) = self.take_mount(name, is_replugged)
        {
            self.take_away(&bucket, mounted, true)?;
            wanted.retry(name);
        }
        Ok(())
    }

    /// Stop a node that was started by a mount when its last mount is gone. Returns whether it stops.
    pub(super) fn end_without_mounts(&self) -> bool {
        let mounted = self.open_buckets().iter().any(|bucket| bucket.mount.lock().is_some());
        // The other nodes of its chain need it.
        let is_needed = self.stays.load(Ordering::Acquire) || Cluster::of(self).address().is_some();
        let stays = self.role != Role::Mounts || is_needed || self.attempts.will_retry();
        let ends = !stays && !mounted && self.detached.lock().is_empty() && PastMounts::of(self).is_empty();
        if ends {
            self.request_stop();
        }
        ends
    }
}

/// Detach a mount whose connection was aborted, as by `umount -f`. Returns whether it was one.
fn clear_aborted(mounted: &Mounted) -> bool {
    // The next mount retries, and reports the error.
    mounted.mount.is_gone() && clear_stale_mount(&mounted.path).unwrap_or(true)
}
