//! Mounts of buckets: create, remove, find dead ones, and detach them when the node stops.

pub(super) mod at_start;
pub(super) mod in_place;
pub(super) mod mountpoint;
pub(super) mod past;

use super::buckets::Promises;
use super::buckets::conf::bucket_id;
use super::buckets::create::continuing;
use super::cluster::{Cluster, SHORT_PATIENCE};
use super::copies::Copies;
use super::{Node, OpenBucket, Role, errors};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use past::PastMounts;
use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use wizefs_fs::{AnyBucket, Mount, MountOptions, UnmountError, clear_stale_mount};

/// How many threads answer the kernel for each mount: one more than there are processors, because one may wait for a disk.
fn threads() -> usize {
    std::thread::available_parallelism().map_or(2, usize::from) + 1
}

/// A request that takes longer is reported as a problem.
const UNANSWERED: Duration = Duration::from_secs(10);

/// A mount of this node.
pub(super) struct Mounted {
    mount: Mount,
    path: PathBuf,
    /// wizefs created the folder, and removes it.
    ours: bool,
    /// The request that created it, without a passphrase.
    request: api::MountRequest,
}

impl Mounted {
    /// Where it is, or was last known to be.
    fn place(&self) -> PathBuf {
        self.mount.present_mountpoint().unwrap_or_else(|| self.path.clone())
    }

    /// Whether another program has unmounted or detached it. A detached mount still serves the files that are open.
    fn is_removed(&self) -> bool {
        self.mount.is_gone() || self.mount.present_mountpoint().is_none()
    }
}

/// A bucket that was unmounted, and whose last changes are not recorded yet.
struct Hidden {
    bucket: Arc<OpenBucket>,
    mountpoint: PathBuf,
    detached: bool,
}

/// What an unmount has found.
enum Unmounting {
    /// A mount of this node.
    Hidden(Hidden),
    /// A dead mount of a killed node.
    Stale(api::Unmounted),
}

impl Node {
    /// Mount a bucket. A dead mount of a killed node is detached first.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`], [`Kind::BucketImporting`], [`Kind::AlreadyMounted`], [`Kind::Mountpoint`],
    /// [`Kind::MountpointNotEmpty`], [`Kind::Fuse`].
    pub fn mount(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        Copies::of(self).expect_copy(name)?;
        let _one_at_a_time = self.lifecycle.lock();
        let was_unlocked = self.unlocked.lock().contains_key(name);
        let mounted = self.mount_now(name, request);
        let open = self.open.lock().get(name).cloned();
        if let (Err(_), Some(bucket)) = (&mounted, open)
            && let Err(error) = self.end_promises(&bucket)
        {
            tracing::warn!(bucket = %name, "still open with the options of its last mount: {error}");
        }
        if mounted.is_err() && !was_unlocked {
            self.lock_again(name);
        }
        mounted
    }

    /// Like [`Node::mount`], for a caller that holds the lifecycle lock.
    pub(super) fn mount_now(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        if self.is_stopping() {
            return Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        let conf = self.conf(name)?;
        if conf.importing {
            let text = format!("{name} is not completely imported");
            return Err(Error::new(Kind::BucketImporting, text).hint(continuing(&conf)));
        }
        self.notice_gone(name)?;
        if let (api::MountState::Mounted, place) = self.mount_state(name) {
            let place = place.unwrap_or_default();
            let text = format!("{name} is already mounted at {}", place.display());
            return Err(Error::new(Kind::AlreadyMounted, text).hint(format!("wizefs unmount {name}")));
        }
        if request.allow_other && !mountpoint::may_allow_other() {
            let error =
                Error::new(Kind::Fuse, format!("{name} cannot be mounted for other users: /etc/fuse.conf forbids it"));
            return Err(error.hint(mountpoint::ALLOW_OTHERS));
        }
        let conf = self.unlock_to_mount(conf, request)?;
        // A copy is changed by the node, and by nobody else.
        let is_copy = Copies::of(self).home_of(&conf)?.is_some() || Copies::of(self).is_behind(&bucket_id(&conf)?)?;
        let read_only = request.read_only || is_copy;
        let promises = match is_copy {
            true => Promises::NONE,
            false => Promises { durability: request.durability, read_only, exclusive: request.exclusive },
        };
        let wanted = request.mountpoint.as_deref().or(request.in_place.then_some(&*conf.originpath));
        let cleared_stale = self.clear_stale(name, wanted)?;
        let (place, bypassing) = if request.in_place {
            let place = in_place::prepare(&conf, request.mountpoint.as_deref())?;
            let bypassing = in_place::bypassing(&place.path);
            (place, bypassing)
        } else {
            (mountpoint::prepare(&self.root, name, &conf.originpath, wanted)?, Vec::new())
        };
        let options = MountOptions {
            allow_other: request.allow_other,
            read_only,
            noexec: request.noexec,
            name: name.to_string(),
            threads: threads(),
        };
        let bucket = self.show(name, (promises, request), options, &place).inspect_err(|_| {
            remove_folder(&place.path, place.ours);
        })?;
        if !read_only && let Err(error) = self.restore_key_file(&conf, &bucket) {
            tracing::warn!(bucket = %name, "one of its two key files is not as it was: {error}");
        }
        tracing::info!(bucket = %name, mountpoint = %place.path.display(), "mounted");
        self.attempts.end(name);
        self.keys_changed.send_replace(());
        self.events.mounted(self.height(), name, &place.path, bucket.fs()?.is_read_only() || read_only);
        Ok(api::Mounted {
            v: api::V,
            bucket: name.clone(),
            mountpoint: place.path,
            read_only: bucket.fs()?.is_read_only() || read_only,
            pid: std::process::id(),
            cleared_stale,
            recovered: std::mem::take(&mut *bucket.recovered.lock()),
            rest: self.listeners().rest.map(|address| address.to_string()),
            bypassing,
        })
    }

    /// Open the bucket, note the mountpoint, and mount. If there is no mount at a noted mountpoint, the next start forgets it.
    fn show(
        &self,
        name: &BucketName,
        (promises, request): (Promises, &api::MountRequest),
        options: MountOptions,
        place: &mountpoint::Place,
    ) -> Result<Arc<OpenBucket>> {
        let bucket = self.bucket_with(name, Some(promises))?;
        // The mountpoint must be noted even on a full disk, because users need the mount to remove files.
        self.ledger.ease().map_err(errors::ledger)?;
        self.registry.lock().set_mountpoint(name, &place.path)?;
        let mounted = bucket.fs()?.mount(&place.path, options);
        match mounted {
            Ok(mount) => {
                let request = api::MountRequest { passphrase: None, ..request.clone() };
                *bucket.mount.lock() = Some(Mounted { mount, path: place.path.clone(), ours: place.ours, request });
                Ok(bucket)
            }
            Err(e) => {
                self.registry.lock().clear_mountpoint(name);
                Err(Error::new(Kind::Fuse, format!("cannot mount {name} at {}: {e}", place.path.display())))
            }
        }
    }

    /// Unmount a bucket, then settle and seal the changes made through the mount.
    ///
    /// # Errors
    /// [`Kind::NotMounted`]; unless `lazy`, [`Kind::Busy`] names the processes that use it.
    pub fn unmount(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        let one_at_a_time = self.lifecycle.lock();
        let hidden = match self.hide(name, lazy)? {
            Unmounting::Stale(unmounted) => return Ok(unmounted),
            Unmounting::Hidden(hidden) => hidden,
        };
        // Another request may mount the bucket again while its files are hashed.
        drop(one_at_a_time);
        let recorded = self.record(&hidden.bucket);
        let is_encrypted = self.unlocked.lock().contains_key(name);
        if is_encrypted {
            super::health::mass_changes::before_locking(self, &hidden.bucket.id);
        }
        let _one_at_a_time = self.lifecycle.lock();
        self.end_mount(hidden, recorded)
    }

    /// Like [`Node::unmount`], for a caller that holds the lifecycle lock.
    pub(super) fn unmount_now(&self, name: &BucketName, lazy: bool) -> Result<api::Unmounted> {
        match self.hide(name, lazy)? {
            Unmounting::Stale(unmounted) => Ok(unmounted),
            Unmounting::Hidden(hidden) => {
                let recorded = self.record(&hidden.bucket);
                self.end_mount(hidden, recorded)
            }
        }
    }

    /// Remove the mount of a bucket, or the dead one that a killed node left. For a caller that holds the lifecycle lock.
    fn hide(&self, name: &BucketName, lazy: bool) -> Result<Unmounting> {
        let known = self.registry.lock().mountpoint(name).map(Path::to_owned);
        let known = known.or_else(|| self.uncovered.lock().remove(name));
        if !self.registry.lock().contains(name) {
            return Err(Error::new(Kind::BucketUnknown, format!("no bucket is called {name}")));
        }
        let open = self.open.lock().get(name).cloned();
        let taken = open.and_then(|bucket| {
            let mounted = bucket.mount.lock().take()?;
            Some((bucket, mounted))
        });
        if let Some((bucket, mounted)) = taken {
            let mountpoint = mounted.place();
            let detached = self.take_away(&bucket, mounted, lazy)?;
            return Ok(Unmounting::Hidden(Hidden { bucket, mountpoint, detached }));
        }
        let Some(mountpoint) = known else {
            let error = Error::new(Kind::NotMounted, format!("{name} is not mounted"));
            return Err(error.hint(format!("wizefs mount {name}")));
        };
        // In a copy of a root folder, the noted mountpoint may be that of the original.
        if !self.clear_stale(name, None)? && mountpoint::mounted_at(&mountpoint)? == mountpoint::MountedThere::Wizefs {
            let text = format!("{name} is not mounted: another node serves {}", mountpoint.display());
            return Err(Error::new(Kind::NotMounted, text).hint(format!("wizefs mount {name}")));
        }
        let bucket = name.clone();
        Ok(Unmounting::Stale(api::Unmounted { v: api::V, bucket, mountpoint, detached: false, node_ends: false }))
    }

    /// Settle and seal the changes made through a mount that is gone.
    fn record(&self, bucket: &OpenBucket) -> Result<()> {
        let recording = bucket.recording.lock();
        // If the bucket was closed in between, that synced it.
        let synced = bucket.fs().map_or(Ok(()), |fs| fs.sync().map(drop).map_err(errors::fs));
        drop(recording);
        synced.and(self.seal_or_wait(SHORT_PATIENCE))
    }

    /// Finish an unmount when all changes are recorded. For a caller that holds the lifecycle lock.
    fn end_mount(&self, hidden: Hidden, recorded: Result<()>) -> Result<api::Unmounted> {
        let Hidden { bucket, mountpoint, detached } = hidden;
        let name = bucket.name.clone();
        let is_mounted_again = bucket.mount.lock().is_some();
        let recorded = recorded.and_then(|()| {
            let is_closed = bucket.fs().is_ok_and(|fs| match &*fs {
                AnyBucket::Sealed(_) => !PastMounts::of(self).has(&bucket.id),
                other => matches!(other, AnyBucket::Lz(_)),
            });
            match is_closed {
                _ if detached || is_mounted_again => Ok(()),
                // An archive is complete now, so closing the bucket removes the stage beside it. An encrypted bucket gets locked.
                true => unless_used(self.close_bucket(&name)),
                false => unless_used(self.end_promises(&bucket)),
            }
        });
        drop(bucket);
        self.let_go(&name);
        let node_ends = self.end_without_mounts();
        recorded?;
        Ok(api::Unmounted { v: api::V, bucket: name, mountpoint, detached, node_ends })
    }

    /// Reopen a bucket without the options of its last mount. After a read-only mount, for example, it accepts files again. For a
    /// caller that holds the lifecycle lock.
    fn end_promises(&self, bucket: &OpenBucket) -> Result<()> {
        let promises = *bucket.options.lock();
        let narrow = promises.read_only || promises.exclusive;
        if narrow && bucket.mount.lock().is_none() && self.refuse_while_detached(&bucket.name).is_ok() {
            self.bucket_with(&bucket.name, Some(Promises::NONE))?;
        }
        Ok(())
    }

    /// Unmount a bucket. Returns whether the mount was only detached.
    fn take_away(&self, bucket: &OpenBucket, mounted: Mounted, lazy: bool) -> Result<bool> {
        let name = &bucket.name;
        let path = mounted.place();
        if mounted.request.in_place && path != mounted.path {
            in_place::follow(&mut self.registry.lock(), name, &path);
        }
        if mounted.is_removed() {
            // Otherwise it would look like the mount of a killed node while its end is awaited.
            self.registry.lock().clear_mountpoint(name);
        }
        let Mounted { mount, ours, request, .. } = mounted;
        let detached = match mount.unmount().map_err(|failed| *failed) {
            Ok(None) => false,
            Ok(Some(mount)) => {
                tracing::info!(bucket = %name, "still in use: detached, or mounted by mount --bind or in another namespace");
                self.detached.lock().push((name.clone(), mount));
                true
            }
            Err((mount, UnmountError::Busy { .. })) if lazy => {
                mount.detach().map_err(|e| Error::new(Kind::Fuse, format!("cannot detach {name}: {e}")))?;
                self.detached.lock().push((name.clone(), mount));
                true
            }
            Err((mount, error)) => {
                *bucket.mount.lock() = Some(Mounted { mount, path, ours, request });
                return Err(match error {
                    UnmountError::Busy { holders, mounts } => busy(name.as_str(), &holders, &mounts),
                    UnmountError::Failed(e) => Error::new(Kind::Fuse, format!("cannot unmount {name}: {e}")),
                });
            }
        };
        remove_folder(&path, ours);
        self.registry.lock().clear_mountpoint(name);
        tracing::info!(bucket = %name, detached, "unmounted");
        self.events.unmounted(self.height(), name, &path, detached);
        Ok(detached)
    }

    /// Unmount all buckets when the node stops. Mounts in use are detached.
    pub fn unmount_all(&self) {
        let _one_at_a_time = self.lifecycle.lock();
        PastMounts::of(self).unmount_all();
        for bucket in self.open_buckets() {
            let Some(mounted) = bucket.mount.lock().take() else { continue };
            if let Err(e) = self.take_away(&bucket, mounted, true) {
                tracing::error!("cannot unmount while the node stops: {e}");
            }
        }
    }

    /// Get the request that mounted a bucket, if it is mounted.
    pub(super) fn mount_request(&self, name: &BucketName) -> Option<api::MountRequest> {
        let open = self.open.lock().get(name).cloned()?;
        let mounted = open.mount.lock();
        mounted.as_ref().map(|mounted| mounted.request.clone())
    }

    /// Whether the bucket is mounted, and where.
    pub(super) fn mount_state(&self, name: &BucketName) -> (api::MountState, Option<PathBuf>) {
        let open = self.open.lock().get(name).cloned();
        if let Some(bucket) = open
            && let Some(mounted) = &*bucket.mount.lock()
        {
            return (api::MountState::Mounted, Some(mounted.place()));
        }
        match self.registry.lock().mountpoint(name) {
            Some(path) => (api::MountState::Stale, Some(path.to_owned())),
            None => (api::MountState::Unmounted, None),
        }
    }

    /// As [`Node::mount_state`], for users: a mount that another program has removed does not count, even before it is cleaned up.
    pub(super) fn visible_mount_state(&self, name: &BucketName) -> (api::MountState, Option<PathBuf>) {
        let open = self.open.lock().get(name).cloned();
        let is_removed = open.is_some_and(|bucket| bucket.mount.lock().as_ref().is_some_and(Mounted::is_removed));
        if is_removed { (api::MountState::Unmounted, None) } else { self.mount_state(name) }
    }

    /// How many requests of each kind the kernel has sent to each mount.
    pub(super) fn requests(&self) -> BTreeMap<BucketName, BTreeMap<String, u64>> {
        let of = |bucket: &Arc<OpenBucket>| {
            let requests = bucket.mount.try_lock()?.as_ref()?.mount.requests();
            Some((bucket.name.clone(), requests.into_iter().map(|(name, count)| (name.to_owned(), count)).collect()))
        };
        self.open_buckets().iter().filter_map(of).collect()
    }

    /// Describe a request that a mount has not answered for a long time. The program that waits for it cannot be killed.
    pub(super) fn unanswered(&self) -> Vec<(BucketName, String)> {
        let describe = |bucket: &Arc<OpenBucket>| {
            let slot = bucket.mount.try_lock()?;
            let request = slot.as_ref()?.mount.unanswered(UNANSWERED)?;
            let (operation, pid, time) = (request.operation, request.pid, request.since.elapsed().as_secs());
            let message = format!("{}: {operation} for process {pid} has not been answered for {time} s", bucket.name);
            Some((bucket.name.clone(), message))
        };
        self.open_buckets().iter().filter_map(describe).collect()
    }

    /// Clean up after mounts that another program has unmounted, and after detached ones whose last user is gone.
    ///
    /// # Errors
    /// Their changes could not be recorded.
    pub fn look_after_mounts(&self) -> Result<()> {
        self.let_unused_go();
        let ended = {
            let Some(_one_at_a_time) = self.lifecycle.try_lock() else { return Ok(()) };
            let has_past_ended = PastMounts::of(self).remove_ended();
            let ended = self.take_gone_away()?;
            if has_past_ended && ended.is_empty() {
                self.end_without_mounts();
            }
            ended
        };
        if ended.is_empty() {
            return Ok(());
        }
        // If this fails, a node without mounts stops anyway, and the next one records the changes. The lock is free during the
        // hashing, so that buckets can be mounted again.
        let recorded = ended.iter().map(|bucket| self.record(bucket)).fold(Ok(()), Result::and);
        let _one_at_a_time = self.lifecycle.lock();
        for bucket in ended {
            let name = bucket.name.clone();
            unless_used(self.end_promises(&bucket))?;
            drop(bucket);
            self.let_go(&name);
        }
        self.end_without_mounts();
        recorded
    }

    /// Clean up mounts that other programs have removed. Returns their buckets, whose changes are not recorded yet.
    fn take_gone_away(&self) -> Result<Vec<Arc<OpenBucket>>> {
        let mut ended = Vec::new();
        let gone: Vec<_> = self.detached.lock().extract_if(.., |(_, mount)| mount.is_gone()).collect();
        for (name, mut mount) in gone {
            mount.wait();
            if self.refuse_while_detached(&name).is_ok() {
                mount.bucket().release_if_closed();
            }
            ended.extend(self.open.lock().get(&name).cloned());
        }
        // The table is read once, because it has a line for each mount.
        let table = LazyCell::new(|| wizefs_fs::mount_table().unwrap_or_default());
        let is_listed = |mounted: &Mounted| !mounted.mount.is_gone() && mounted.mount.mountpoint_in(&table).is_some();
        for bucket in self.open_buckets() {
            let gone = bucket.mount.lock().take_if(|mounted| !is_listed(mounted) && mounted.is_removed());
            if let Some(mounted) = gone {
                tracing::info!(bucket = %bucket.name, "unmounted by another program");
                self.take_away(&bucket, mounted, false)?;
                ended.push(bucket);
            }
        }
        Ok(ended)
    }

    /// Clean up a mount that umount(8) has already removed, because a script may call `umount` and then `mount` before the next
    /// periodic check. For a caller that holds the lifecycle lock.
    fn notice_gone(&self, name: &BucketName) -> Result<()> {
        let Some(bucket) = self.open.lock().get(name).cloned() else { return Ok(()) };
        let gone = bucket.mount.lock().take_if(|mounted| mounted.is_removed());
        let Some(mounted) = gone else { return Ok(()) };
        self.take_away(&bucket, mounted, false).map(drop)
    }

    /// Stop a node that was started by a mount when its last mount is gone. Returns whether it stops.
    fn end_without_mounts(&self) -> bool {
        let mounted = self.open_buckets().iter().any(|bucket| bucket.mount.lock().is_some());
        // The other nodes of its chain need it.
        let is_needed = self.stays.load(Ordering::Acquire) || Cluster::of(self).address().is_some();
        let stays = self.role != Role::Mounts || is_needed;
        let ends = !stays && !mounted && self.detached.lock().is_empty() && PastMounts::of(self).is_empty();
        if ends {
            self.request_stop();
        }
        ends
    }

    /// Refuse to close or replace a bucket while programs still use a detached mount of it.
    pub(super) fn refuse_while_detached(&self, name: &BucketName) -> Result<()> {
        if self.detached.lock().iter().any(|(other, mount)| other == name && !mount.is_gone()) {
            let text = format!("programs still use {name} through a detached mount");
            return Err(Error::new(Kind::Busy, text));
        }
        Ok(())
    }

    /// Detach dead mounts of a killed node at the noted and at the wanted mountpoint. Returns whether there was one.
    fn clear_stale(&self, name: &BucketName, wanted: Option<&Path>) -> Result<bool> {
        let noted = self.registry.lock().mountpoint(name).map(Path::to_owned);
        let default = self.root.mnt().join(name.as_str());
        let mut cleared = self.uncovered.lock().remove(name).is_some();
        for path in [noted.as_deref(), Some(wanted.unwrap_or(&default))].into_iter().flatten() {
            cleared |= clear_stale_mount(path).map_err(errors::fs)?;
        }
        if let Some(path) = noted {
            remove_folder(&path, mountpoint::is_default(&self.root, &path));
            self.registry.lock().clear_mountpoint(name);
        }
        Ok(cleared)
    }

    /// At the start, forget noted mounts that the kernel no longer has, for example after a reboot. A dead one that has
    /// moved is detached, because no later command would find it.
    pub(super) fn forget_gone_mounts(&self) -> Result<()> {
        let mut registry = self.registry.lock();
        let names: Vec<BucketName> = registry.names().cloned().collect();
        for name in names {
            let Some(path) = registry.mountpoint(&name).map(Path::to_owned) else { continue };
            for moved in mountpoint::moved_from(&name, &path)? {
                match clear_stale_mount(&moved) {
                    Ok(true) => drop(self.uncovered.lock().insert(name.clone(), moved)),
                    Ok(false) => {}
                    Err(error) => tracing::error!(bucket = %name, "a dead mount stays: {error}"),
                }
            }
            if mountpoint::mounted_at(&path)? != mountpoint::MountedThere::Wizefs {
                remove_folder(&path, mountpoint::is_default(&self.root, &path));
                registry.clear_mountpoint(&name);
            }
        }
        Ok(())
    }
}

/// Ignore that a bucket is busy because somebody stores a file in it. It is unmounted anyway, and stays open as it is.
fn unless_used(ended: Result<()>) -> Result<()> {
    ended.or_else(|error| if error.kind == Kind::Busy { Ok(()) } else { Err(error) })
}

fn busy(name: &str, holders: &[wizefs_fs::Holder], mounts: &[String]) -> Error {
    let programs = holders.iter().map(|holder| format!("{} ({})", holder.command, holder.pid));
    let listed: Vec<String> = programs.chain(mounts.iter().map(|place| format!("the mount at {place}"))).collect();
    let who = if listed.is_empty() { "a program".to_owned() } else { listed.join(", ") };
    Error::new(Kind::Busy, format!("{name} is in use by {who}"))
        .hint(format!("close them, or detach the folder now: wizefs unmount {name} --lazy"))
}

/// Remove a mountpoint that wizefs created. It stays if it is not empty.
fn remove_folder(path: &Path, ours: bool) {
    if ours && let Err(e) = std::fs::remove_dir(path) {
        tracing::debug!(error = %e, mountpoint = %path.display(), "the mountpoint stays");
    }
}
