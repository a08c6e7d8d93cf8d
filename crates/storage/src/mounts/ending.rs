//! Ends mounts. Whoever ends one, `Mounts::take_away` removes it and locks its bucket, and `Mounts::finish_mount` records and closes.

use super::guard::Guard;
use super::{Mounts, in_place};
use crate::buckets::identity::{Backing, Identity};
use crate::buckets::mounted::{Mounted, busy, covered};
use crate::buckets::open_bucket::OpenBucket;
use crate::catalog::backing;
use crate::catalog::mountpoint::{self, remove_folder};
use crate::chain::consensus::SHORT_PATIENCE;
use crate::history::mass_changes;
use crate::run_mode::RunMode;
use parking_lot::MutexGuard;
use std::cell::LazyCell;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use wizefs_api as api;
use wizefs_api::clock::SECOND;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::Problem;
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::state_file;
use wizefs_fs::{AnyBucket, Mount, MountEntry, UnmountError, clear_stale_mount};
use wizefs_runner::{Pace, Worker, only_if};

/// Finishes the mounts that have ended without a request to the node.
pub static MOUNT_WATCHER: Worker<Mounts> = Worker {
    name: "mounts",
    pace: Pace::every(SECOND),
    backoff: |_| SECOND..=SECOND,
    due: |_, _| Ok(only_if(true)),
    run: |mounts, _| mounts.look_after_mounts(),
    problem: |_, error| Problem::task_failed("mounts", "cannot clean up after an unmount", error),
    finish: None,
};

/// The lifecycle lock, if other requests may have it while files are hashed.
pub(super) type Yielding<'a, 'n> = Option<&'a mut MutexGuard<'n, ()>>;

/// Why a mount ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stop {
    /// A command, or Ctrl-C.
    ByUser,
    /// A logout or a shutdown. Programs may still save.
    BySystem,
}

impl Stop {
    pub fn after(signal: Option<u8>) -> Stop {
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

impl Mounts {
    /// Unmount a bucket, then settle and seal the changes made through the mount.
    ///
    /// # Errors
    /// [`Kind::NotMounted`]; unless `lazy`, [`Kind::Busy`] names the processes that use it.
    pub fn unmount(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        self.end_mount(name, lazy, Stop::ByUser, Some(&mut self.catalog.lifecycle.lock()))
    }

    /// Like [`Mounts::unmount`], for a service manager. Programs get time to leave, and the mountpoint stays guarded.
    pub fn unmount_for_system(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        self.wait_for_programs(Some(name));
        self.end_mount(name, lazy, Stop::BySystem, Some(&mut self.catalog.lifecycle.lock()))
    }

    /// Like [`Mounts::unmount`], for a caller that holds the lifecycle lock.
    pub fn unmount_now(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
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
            let was_awaited = self.cancel_wanted(name);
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
        self.cancel_wanted(name);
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
        let is_free = self.buckets.mount_request(name).is_none() && !guard.is_encrypted();
        if is_free {
            guard.release_unwanted();
        }
        is_free
    }

    /// Remove the mount that a killed node left, and return its place.
    fn remove_dead_mount(&self, name: &BucketName) -> Result<PathBuf> {
        if !self.catalog.registry.lock().contains(name) {
            return Err(Error::new(Kind::BucketUnknown, format!("no bucket is called {name}")));
        }
        let not_mounted = |text: String| Err(Error::new(Kind::NotMounted, text).hint(self.mount_hint(name)));

        let noted = self.catalog.registry.lock().mountpoint(name).map(Path::to_owned);
        let Some(mountpoint) = noted.or_else(|| self.uncovered.lock().remove(name)) else {
            return not_mounted(format!("{name} is not mounted"));
        };
        // In a copy of a root folder, the noted mountpoint may be that of the original.
        if !self.clear_stale(name, None)? && mountpoint::mounted_at(&mountpoint)? == mountpoint::MountedThere::Wizefs {
            return not_mounted(format!("{name} is not mounted: another node serves {}", mountpoint.display()));
        }
        Ok(mountpoint)
    }

    /// Take a mount that fulfils a condition out of its bucket, for `Mounts::take_away`.
    pub(super) fn take_mount(
        &self,
        name: &BucketName,
        condition: impl FnOnce(&mut Mounted) -> bool,
    ) -> Option<(Arc<OpenBucket>, Mounted)> {
        let bucket = self.buckets.open.lock().get(name).cloned()?;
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
            in_place::follow(&mut self.catalog.registry.lock(), name, &path);
        }
        Guard::of(self, name).follow(&mounted.path, &path);
        if mounted.is_removed() {
            // Otherwise it would look like the mount of a killed node while its end is awaited.
            self.catalog.registry.lock().clear_mountpoint(name);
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
        self.buckets.detached.lock().extend(in_use.map(|mount| (name.clone(), mount)));

        // The last work of a node that stops still needs its keys.
        if !self.runner.is_stopping() && !self.past_mounts.has(&bucket.id) {
            self.buckets.forget_key(name);
            self.past_mounts.end_locked();
        }
        bucket.has_ended_mount.store(true, Ordering::Release);

        self.remove_link(name);
        self.catalog.registry.lock().clear_mountpoint(name);
        tracing::info!(bucket = %name, detached, "unmounted");
        self.chain.events.unmounted(self.chain.height(), name, &path, detached);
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
        self.buckets.let_go(&name);
        finished
    }

    fn record(&self, bucket: &OpenBucket) -> Result<()> {
        let recording = bucket.recording.lock();
        // If the bucket was closed in between, that synced it.
        let synced = bucket.fs().map_or(Ok(()), |fs| fs.sync().map(drop).map_err(Error::from));
        drop(recording);

        let sealed = self.chain.seal_or_wait(SHORT_PATIENCE);
        if bucket.keys.is_some() {
            mass_changes::before_closing(&self.history, &bucket.id);
        }
        synced.and(sealed)
    }

    fn close_unmounted(&self, bucket: &OpenBucket) -> Result<()> {
        if self.buckets.is_served(&bucket.name) {
            return Ok(());
        }
        // Closing wipes the keys, removes the stage beside an archive, and releases its disk.
        let must_close = match bucket.fs().as_deref() {
            Ok(AnyBucket::Sealed(_)) => !self.past_mounts.has(&bucket.id),
            Ok(AnyBucket::Lz(_) | AnyBucket::Zip(_)) => true,
            Ok(AnyBucket::Loopback(_)) => false,
            Err(_closed) => return Ok(()),
        };
        if must_close { self.buckets.close_bucket(&bucket.name) } else { self.end_promises(bucket) }
    }

    /// Unmount all buckets when the node stops. Mounts in use are detached. `Node::close` records their changes.
    pub fn unmount_all(&self, stop: Stop) {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        self.past_mounts.unmount_all();

        let mut buckets = self.buckets.open_buckets();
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
        for name in self.catalog.bucket_names() {
            if self.buckets.mount_state(&name).0 == api::MountState::Stale
                && let Err(error) = self.clear_stale(&name, None)
            {
                tracing::error!(bucket = %name, "a dead mount stays: {error}");
            }
        }
    }

    fn is_inside_mount(&self, name: &BucketName) -> bool {
        let Some(backing) = self.catalog.registry.lock().backing(name) else { return false };
        mountpoint::our_mounts().is_ok_and(|mounts| mounts.iter().any(|mount| backing.starts_with(mount)))
    }

    /// Clean up after mounts that another program has unmounted, and after detached ones whose last user is gone.
    ///
    /// # Errors
    /// Their changes could not be recorded.
    pub(crate) fn look_after_mounts(&self) -> Result<()> {
        self.buckets.let_unused_go();
        let Some(mut lifecycle) = self.catalog.lifecycle.try_lock() else { return Ok(()) };
        let mut has_ended = self.past_mounts.remove_ended();

        let gone: Vec<_> = self.buckets.detached.lock().extract_if(.., |(_, mount)| mount.is_gone()).collect();
        for (name, mut mount) in gone {
            mount.wait();
            has_ended = true;
            if let Some(bucket) = self.buckets.open.lock().get(&name) {
                bucket.has_ended_mount.store(true, Ordering::Release);
            }
        }

        // The table is read once, because it has a line for each mount. If that fails, `notice_gone` reads it again.
        let table = LazyCell::new(|| wizefs_fs::mount_table().unwrap_or_default());
        for bucket in self.buckets.open_buckets() {
            let is_missing =
                |mounted: &Mounted| mounted.mount.is_gone() || mounted.mount.mountpoint_in(&table).is_none();
            if self.buckets.with_mount(&bucket.name, is_missing) == Some(true) {
                self.notice_gone(&bucket.name)?;
            }
            if bucket.adopted {
                self.follow_disk(&bucket.name, &table)?;
            }
        }

        let mut result = Ok(());
        for bucket in self.buckets.open_buckets() {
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
        self.disappeared(&bucket, was_aborted);
        self.leave(name, &mountpoint, if was_aborted || is_of_system { Stop::BySystem } else { Stop::ByUser });
        Ok(())
    }

    /// Renew a wanted mount whose disk was unplugged and is mounted again, because it still uses the old device.
    fn follow_disk(&self, name: &BucketName, table: &[MountEntry]) -> Result<()> {
        let is_replugged = |mounted: &mut Mounted| match &mounted.disk {
            Some(old) => !table.contains(old) && table.iter().any(|new| new.mountpoint == old.mountpoint),
            None => false,
        };

        if self.is_wanted(name)
            && let Some((bucket, mounted)) = self.take_mount(name, is_replugged)
        {
            self.take_away(&bucket, mounted, true)?;
            self.retry(name);
        }
        Ok(())
    }

    /// Stop a node that was started by a mount when its last mount is gone. Returns whether it stops.
    pub(super) fn end_without_mounts(&self) -> bool {
        let mounted = self.buckets.open_buckets().iter().any(|bucket| bucket.mount.lock().is_some());
        // The other nodes of its chain need it.
        let is_needed = self.stays.load(Ordering::Acquire) || self.consensus.is_port_open();
        let stays = self.run_mode != RunMode::Mounts || is_needed || self.attempts.will_retry();
        let ends = !stays && !mounted && self.buckets.detached.lock().is_empty() && self.past_mounts.is_empty();
        if ends {
            self.runner.request_stop();
        }
        ends
    }

    /// Follow an adopted folder that has left its path for this one. It is recognised by its inode, or on another disk by its files.
    /// For a caller that holds the lifecycle lock.
    pub(super) fn follow_backing(&self, conf: BucketConf, folder: &Path) -> Result<BucketConf> {
        let old = Backing::of(&self.buckets, &conf);
        let moved = BucketConf { originpath: mountpoint::real(folder), ..conf.clone() };
        let is_elsewhere = moved.originpath != mountpoint::real(&conf.originpath) && folder.is_dir();
        if !is_elsewhere || !old.is_adopted_folder()? || old.require().is_ok() {
            return Ok(conf);
        }

        let new = Backing::of(&self.buckets, &moved);
        // Without it, the folder is recognised by its files.
        let saved = std::fs::read(old.file()).unwrap_or_default();
        let (found, recorded) = new.sample()?;
        if new.has_identity(&saved) || (recorded > 0 && 2 * found >= recorded) {
            self.note_path(&conf, folder)
        } else {
            Ok(conf)
        }
    }

    pub fn note_path(&self, conf: &BucketConf, folder: &Path) -> Result<BucketConf> {
        let name = &conf.origin;
        let mut others = self.catalog.backings();
        others.retain(|(other, _)| other != name);
        let moved = BucketConf { originpath: backing::folder(folder, &self.root, &others)?, ..conf.clone() };
        wizefs_datadir::registry::text_of(&moved.originpath)?;

        self.buckets.close_bucket(name)?;
        Guard::release_at(self, &moved.originpath);
        let (known, new) = (Backing::of(&self.buckets, conf).known(), Backing::of(&self.buckets, &moved));
        self.catalog.registry.lock().put_bucket(&moved)?;
        tracing::info!(bucket = %name, folder = %moved.originpath.display(), "its folder has moved");

        // The old identity tells whether this is a replacement.
        state_file::save(&new.file(), &known.map(|known| Identity { path: moved.originpath.clone(), ..known }))?;
        new.prepare_replacement()?;
        new.remember().map(|()| moved)
    }
}

/// Detach a mount whose connection was aborted, as by `umount -f`. Returns whether it was one.
fn clear_aborted(mounted: &Mounted) -> bool {
    // The next mount retries, and reports the error.
    mounted.mount.is_gone() && clear_stale_mount(&mounted.path).unwrap_or(true)
}
