//! Makes the mounts of buckets, says which there are, and clears dead ones.
//!
//! After SIGTERM, `leaving` waits for the programs. `ending` removes a mount, drops the bucket's key, records and closes. It does
//! the last two again when the last user of a detached mount is gone. `remounting` plans the next attempt, and `guard` protects
//! the bare mountpoint meanwhile.
//!
//! A change of home ends no mount: `switching` replaces the bucket's sink, and the sink of a copy refuses programs.

pub(super) mod attempts;
mod bare;
pub(super) mod ending;
pub(crate) mod fstab;
pub(super) mod guard;
pub(super) mod history;
pub(super) mod in_place;
mod leaving;
pub(super) mod mountpoint;
pub(super) mod notes;
pub(super) mod other_accounts;
pub(super) mod own_path;
pub(super) mod past;
mod recording;
mod remounting;
mod switching;
pub(super) mod wanted;

use super::buckets::Promises;
use super::buckets::create::continuing;
use super::buckets::identity::Backing;
use super::copies::Copies;
use super::{Node, OpenBucket};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketName, pasted};
use crate::registry::BucketConf;
use bare::BareFolder;
use guard::Guard;
use mountpoint::Place;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use wanted::WantedMounts;
use wizefs_fs::{AnyBucket, Mount, MountEntry, MountOptions, clear_stale_mount};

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
    /// The request that created it, without a passphrase.
    request: api::MountRequest,
    /// The folder below it. For a mount in place, the one below its late disk.
    bare: Option<Arc<BareFolder>>,
    /// The programs that were in its backing before it covered that.
    bypassing: RefCell<Vec<wizefs_fs::Holder>>,
    /// The mount that has its adopted backing, unless it covers that.
    disk: Option<MountEntry>,
    /// The watch over its adopted folder, unless it covers that.
    own_path: Option<Arc<own_path::OwnPath>>,
}

impl Mounted {
    pub(super) fn file_system(&self) -> AnyBucket {
        self.mount.bucket().clone()
    }

    /// Whether it is read-only even at the bucket's home.
    fn is_read_only(&self) -> bool {
        self.request.read_only || self.mount.bucket().is_read_only()
    }

    /// Where it is, or was last known to be.
    fn place(&self) -> PathBuf {
        self.mount.present_mountpoint().unwrap_or_else(|| self.path.clone())
    }

    /// Whether another program has unmounted or detached it. A detached mount still serves the files that are open.
    fn is_removed(&self) -> bool {
        self.mount.is_gone() || self.mount.present_mountpoint().is_none()
    }
}

impl Node {
    /// Mount a bucket. A dead mount of a killed node is detached first.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`], [`Kind::BucketImporting`], [`Kind::AlreadyMounted`], [`Kind::Mountpoint`],
    /// [`Kind::MountpointNotEmpty`], [`Kind::Fuse`].
    pub(crate) fn mount(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        self.wait_for_files(name)?;
        let _one_at_a_time = self.lifecycle.lock();
        self.mount_now(name, request)
    }

    /// Wait for the copy or the disk of a bucket, without the lock that all other mounts need.
    fn wait_for_files(&self, name: &BucketName) -> Result<()> {
        if self.mount_request(name).is_none() {
            self.wait_for_disk(name);
        }
        Copies::of(self).expect_copy(name)
    }

    /// Like [`Node::mount`], for a caller that holds the lifecycle lock.
    fn mount_now(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        // A script may call `umount` and then `mount` before the node has noticed.
        self.notice_gone(name)?;
        let was_unlocked = self.unlocked.lock().contains_key(name);
        let mounted = self.try_mount(name, request);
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

    fn try_mount(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        if self.is_stopping() {
            return Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        let conf = self.conf(name)?;
        if conf.importing {
            let text = format!("{name} is not completely imported");
            return Err(Error::new(Kind::BucketImporting, text).hint(continuing(&conf)));
        }
        self.refuse_mounted(name)?;
        if request.allow_other {
            mountpoint::expect_others_allowed(name)?;
        }
        let mut conf = self.unlock_to_mount(conf, request)?;
        if let Some(folder) = request.mountpoint.as_deref().filter(|_| request.in_place) {
            conf = self.follow_backing(conf, folder)?;
        }

        let wanted = request.mountpoint.as_deref().or(request.in_place.then_some(&*conf.originpath));
        let cleared_stale = self.clear_stale(name, wanted)?;
        let backing = Backing::of(self, &conf);
        backing.require()?;
        if conf.adopted && backing.is_replaced() {
            self.close_bucket(name)?;
        }

        let (place, bypassing) = if request.in_place {
            let place = in_place::prepare(&conf, request.mountpoint.as_deref())?;
            self.expect_no_vault_in(&place.path)?;
            let bypassing = in_place::bypassing(&place.path);
            (place, bypassing)
        } else {
            (mountpoint::prepare(&self.root, name, &conf.originpath, wanted)?, Vec::new())
        };
        let is_copy = Copies::of(self).follows(&conf)?;
        let is_new = place.ours && Guard::of(self, name).at(&place.path).is_none();
        let bucket = self.show(name, request, &place, is_copy).inspect_err(|_| remove_folder(&place.path, is_new))?;

        tracing::info!(bucket = %name, mountpoint = %place.path.display(), "mounted");
        self.attempts.end(name);
        self.with_mount(name, |mounted| mounted.bypassing.replace(bypassing.clone()));
        Guard::of(self, name).move_strays();
        Guard::of(self, name).set();
        if request.in_place {
            self.add_link(name, &place.path);
        }
        if is_copy {
            self.show_read_only(name, true);
        }
        let read_only = self.announce(&conf, &bucket, &place.path, is_copy);

        let recovered = std::mem::take(&mut *bucket.recovered.lock());
        Ok(api::Mounted {
            cleared_stale,
            recovered,
            bypassing: describe(&bypassing),
            ..self.mount_reply(name, place.path, read_only)
        })
    }

    fn mount_reply(&self, name: &BucketName, mountpoint: PathBuf, read_only: bool) -> api::Mounted {
        let is_in_place = self.mount_request(name).is_some_and(|request| request.in_place);
        api::Mounted {
            v: api::V,
            bucket: name.clone(),
            mountpoint,
            read_only,
            pid: std::process::id(),
            cleared_stale: false,
            recovered: 0,
            rest: self.listeners().rest.map(|address| address.to_string()),
            bypassing: Vec::new(),
            keeps_root_out: is_in_place && !mountpoint::may_allow_other(),
            moment: None,
            own_path: None,
        }
    }

    pub(super) fn refuse_mounted(&self, name: &BucketName) -> Result<()> {
        let Some(place) = self.with_mount(name, Mounted::place) else { return Ok(()) };
        if let Some(error) = self.cover_of(name) {
            return Err(error);
        }
        let text = format!("{name} is already mounted at {}", place.display());
        Err(Error::new(Kind::AlreadyMounted, text).hint(format!("wizefs unmount {name}")))
    }

    /// Open the bucket, note the mountpoint, and mount. If there is no mount at a noted mountpoint, the next start forgets it.
    fn show(
        &self,
        name: &BucketName,
        request: &api::MountRequest,
        place: &Place,
        is_copy: bool,
    ) -> Result<Arc<OpenBucket>> {
        let is_own_place = WantedMounts::of(self).is_own_place(name, &place.path);
        let bare = if request.in_place {
            Guard::of(self, name).below_disk()
        } else {
            Some(Arc::new(place.open(is_own_place)?))
        };

        Guard::of(self, name).take_over(&place.path);

        // A copy is changed by the node. Its sink refuses programs, so that the same mount can accept them later.
        let read_only = request.read_only && !is_copy;
        let promises = Promises { durability: request.durability, read_only, exclusive: request.exclusive };
        let bucket = self.bucket_with(name, Some(promises))?;
        let fs = bucket.fs()?.clone();

        // The mountpoint must be noted even on a full disk, because users need the mount to remove files.
        self.ledger.ease()?;
        self.registry.lock().set_mountpoint(name, &place.path)?;

        let api::MountRequest { read_only, noexec, .. } = *request;
        // The permissions of a folder that is mounted over itself go on deciding who may enter it.
        let allow_other = request.allow_other || (request.in_place && mountpoint::may_allow_other());
        let options = MountOptions { allow_other, read_only, noexec, name: name.to_string(), threads: threads() };
        let mounted = match bare.as_ref().filter(|_| !Guard::buckets_at(self, &place.path).is_empty()) {
            Some(guarded) => guarded.while_writable(|| fs.mount(&place.path, options)),
            None => fs.mount(&place.path, options),
        };
        let mount = mounted.map_err(|e| {
            self.registry.lock().clear_mountpoint(name);
            mountpoint::refusal(format!("cannot mount {name} at {}", place.path.display()), &e)
        })?;

        let backing = self.registry.lock().backing(name).filter(|_| bucket.adopted && !request.in_place);
        let disk = backing.and_then(|backing| mountpoint::entry_of_disk(&backing));
        mount.on_end(self.runner.waker(&ending::MOUNT_WATCHER));
        let request = api::MountRequest { passphrase: None, ..request.clone() };
        *bucket.mount.lock() = Some(Mounted {
            mount,
            path: place.path.clone(),
            own_path: (bucket.adopted && !request.in_place).then(Arc::default),
            request,
            bare,
            bypassing: RefCell::default(),
            disk,
        });
        Ok(bucket)
    }

    /// Tell the clients whether a new or switched mount is read-only, and return that.
    fn announce(&self, conf: &BucketConf, bucket: &OpenBucket, place: &Path, is_copy: bool) -> bool {
        let name = &conf.origin;
        let read_only = is_copy || self.with_mount(name, Mounted::is_read_only) == Some(true);
        if !read_only && let Err(error) = self.restore_key_file(conf, bucket) {
            tracing::warn!(bucket = %name, "one of its two key files is not as it was: {error}");
        }
        self.keys_changed.send_replace(());
        self.events.mounted(self.height(), name, place, read_only);
        read_only
    }

    /// Let `findmnt` and `access` say whether a mount is that of a copy.
    pub(super) fn show_read_only(&self, name: &BucketName, is_copy: bool) {
        self.with_mount(name, |mounted| {
            if !mounted.is_read_only()
                && let Err(error) = mounted.mount.set_read_only(is_copy)
            {
                // Only root may do this. The copy refuses writes in any case.
                tracing::debug!(bucket = %name, %error, "the flags of its mount are unchanged");
            }
        });
    }

    /// Reopen a bucket without the options of its last mount. After a read-only mount, for example, it accepts files again. For a
    /// caller that holds the lifecycle lock.
    fn end_promises(&self, bucket: &OpenBucket) -> Result<()> {
        let promises = *bucket.options.lock();
        let narrow = promises.read_only || promises.exclusive;
        if narrow && !self.is_served(&bucket.name) {
            self.bucket_with(&bucket.name, Some(Promises::NONE))?;
        }
        Ok(())
    }

    /// Look at the mount of a bucket, if it has one.
    fn with_mount<T>(&self, name: &BucketName, look: impl FnOnce(&Mounted) -> T) -> Option<T> {
        let open = self.open.lock().get(name).cloned()?;
        let mounted = open.mount.lock();
        mounted.as_ref().map(look)
    }

    /// Get the request that mounted a bucket, if it is mounted.
    pub(super) fn mount_request(&self, name: &BucketName) -> Option<api::MountRequest> {
        self.with_mount(name, |mounted| mounted.request.clone())
    }

    /// Whether programs can use a bucket through a mount, which may be detached.
    pub(super) fn is_served(&self, name: &BucketName) -> bool {
        self.mount_request(name).is_some() || self.has_detached_mount(name)
    }

    /// The error of a bucket whose mount another file system hides.
    pub(super) fn cover_of(&self, name: &BucketName) -> Option<Error> {
        Some(covered(name, &self.with_mount(name, |mounted| mounted.mount.cover())??))
    }

    /// Whether the bucket is mounted, and where.
    pub(super) fn mount_state(&self, name: &BucketName) -> (api::MountState, Option<PathBuf>) {
        if let Some(place) = self.with_mount(name, Mounted::place) {
            return (api::MountState::Mounted, Some(place));
        }
        match self.registry.lock().mountpoint(name) {
            Some(path) => (api::MountState::Stale, Some(path.to_owned())),
            None => (api::MountState::Unmounted, None),
        }
    }

    /// As [`Node::mount_state`], for users. A mount does not count if another program has removed or covered it, or while this node
    /// is creating or removing it.
    pub(super) fn visible_mount_state(&self, name: &BucketName) -> (api::MountState, Option<PathBuf>) {
        let is_hidden = |mounted: &Mounted| mounted.is_removed() || mounted.mount.cover().is_some();
        if let Some((false, place)) = self.with_mount(name, |mounted| (is_hidden(mounted), mounted.place())) {
            return (api::MountState::Mounted, Some(place));
        }

        match self.registry.lock().abandoned_mountpoint(name) {
            Some(path) => (api::MountState::Stale, Some(path.to_owned())),
            None => (api::MountState::Unmounted, None),
        }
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

    /// Refuse to close or replace a bucket while programs still use a detached mount of it.
    pub(super) fn refuse_while_detached(&self, name: &BucketName) -> Result<()> {
        let detached = self.detached.lock();
        let Some((_, mount)) = detached.iter().find(|(other, mount)| other == name && !mount.is_gone()) else {
            return Ok(());
        };

        let users = busy(name.as_str(), &mount.holders(), &[]);
        let text = format!("programs still use {name} through a detached mount: {users}");
        Err(Error::new(Kind::Busy, text).hint("close them, or let them leave the folder"))
    }

    pub(super) fn has_detached_mount(&self, name: &BucketName) -> bool {
        self.detached.lock().iter().any(|(other, mount)| other == name && !mount.is_gone())
    }

    /// Detach dead mounts of a killed node at the noted and at the wanted mountpoint. Returns whether there was one.
    fn clear_stale(&self, name: &BucketName, wanted: Option<&Path>) -> Result<bool> {
        let noted = self.registry.lock().mountpoint(name).map(Path::to_owned);
        let default = self.root.mnt().join(name.as_str());
        let mut cleared = self.uncovered.lock().remove(name).is_some();
        for path in [noted.as_deref(), Some(wanted.unwrap_or(&default))].into_iter().flatten() {
            cleared |= clear_stale_mount(path)?;
        }
        if noted.is_some() {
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
                registry.clear_mountpoint(&name);
            }
        }
        Ok(())
    }
}

fn covered(name: &BucketName, cover: &Path) -> Error {
    let text = format!("another file system was mounted at {}, and hides the mount of {name}", cover.display());
    let hint = format!(
        "umount {0}. If it belongs there, then run wizefs unmount {name}, mount it again, and mount {name}",
        pasted(cover)
    );
    Error::new(Kind::Busy, text).hint(hint)
}

fn describe(holders: &[wizefs_fs::Holder]) -> Vec<String> {
    holders.iter().map(|holder| format!("{} ({})", holder.command, holder.pid)).collect()
}

fn busy(name: &str, holders: &[wizefs_fs::Holder], mounts: &[String]) -> Error {
    let programs = describe(holders).into_iter();
    let listed: Vec<String> = programs.chain(mounts.iter().map(|place| format!("the mount at {place}"))).collect();
    let who = if listed.is_empty() { "a program".to_owned() } else { listed.join(", ") };
    Error::new(Kind::Busy, format!("{name} is in use by {who}"))
        .hint(format!("close them or let them leave the folder, or detach it now: wizefs unmount {name} --lazy"))
}

/// Remove a mountpoint that wizefs created. It stays if it is not empty.
fn remove_folder(path: &Path, ours: bool) {
    if ours && let Err(e) = std::fs::remove_dir(path) {
        tracing::debug!(error = %e, mountpoint = %path.display(), "the mountpoint stays");
    }
}
