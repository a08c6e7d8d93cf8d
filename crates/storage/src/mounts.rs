//! Makes the mounts of buckets, says which there are, and clears dead ones.
//!
//! After SIGTERM, `leaving` waits for the programs. `ending` removes a mount, drops the bucket's key, records and closes. It does
//! the last two again when the last user of a detached mount is gone. `remounting` plans the next attempt, and `guard` protects
//! the bare mountpoint meanwhile.
//!
//! A change of home ends no mount: `switching` replaces the bucket's sink, and the sink of a copy refuses programs.

pub mod attempts;
pub mod ending;
pub mod fstab;
pub mod guard;
pub mod in_place;
mod leaving;
pub mod notes;
pub mod other_accounts;
pub mod own_path;
mod past;
mod recording;
mod remounting;
mod switching;
mod wanted;

use crate::buckets::identity::Backing;
use crate::buckets::mounted::{Mounted, describe};
use crate::buckets::open_bucket::OpenBucket;
use crate::buckets::{OpenBuckets, Promises};
use crate::catalog::Catalog;
use crate::catalog::imports::continuing;
use crate::catalog::mountpoint::{self, Place, remove_folder, threads};
use crate::chain::Chain;
use crate::chain::consensus::Consensus;
use crate::content_source::CopyProgress;
use crate::files::Files;
use crate::history::History;
use crate::history_mounts::HistoryMounts;
use crate::live_config::LiveConfig;
use crate::members::Members;
use crate::past_mounts::PastMounts;
use crate::run_mode::RunMode;
use crate::services::Storage;
use guard::Guard;
use notes::MountNotes;
use parking_lot::Mutex;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::registry::BucketConf;
use wizefs_datadir::root::Root;
use wizefs_fs::{MountOptions, clear_stale_mount};
use wizefs_ledger::Ledger;
use wizefs_runner::Runner;

/// A request that takes longer is reported as a problem.
const UNANSWERED: Duration = Duration::from_secs(10);

/// Mounts and unmounts buckets, and keeps the wanted ones mounted.
pub struct Mounts {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    run_mode: RunMode,
    live_config: Arc<LiveConfig>,
    members: Arc<Members>,
    consensus: Arc<dyn Consensus>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    buckets: Arc<OpenBuckets>,
    copy_progress: Arc<dyn CopyProgress>,
    files: Arc<Files>,
    history: Arc<History>,
    past_mounts: Arc<PastMounts>,
    history_mounts: Arc<HistoryMounts>,
    /// Somebody wants the node to stay after its last mount.
    stays: AtomicBool,
    /// Folders that were covered by a mount that a killed node left.
    pub(crate) uncovered: Mutex<BTreeMap<BucketName, PathBuf>>,
    pub attempts: attempts::Attempts,
    mount_notes: MountNotes,
}

impl Mounts {
    pub(crate) fn new(
        storage: &Storage,
        copy_progress: &Arc<dyn CopyProgress>,
        files: &Arc<Files>,
        history: &Arc<History>,
        past_mounts: &Arc<PastMounts>,
        history_mounts: &Arc<HistoryMounts>,
    ) -> Arc<Mounts> {
        Arc::new(Mounts {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            run_mode: storage.run_mode,
            live_config: Arc::clone(&storage.live_config),
            members: Arc::clone(&storage.members),
            consensus: Arc::clone(&storage.consensus),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            buckets: Arc::clone(&storage.buckets),
            copy_progress: Arc::clone(copy_progress),
            files: Arc::clone(files),
            history: Arc::clone(history),
            past_mounts: Arc::clone(past_mounts),
            history_mounts: Arc::clone(history_mounts),
            stays: AtomicBool::default(),
            uncovered: Mutex::default(),
            attempts: attempts::Attempts::default(),
            mount_notes: MountNotes::open(&storage.root),
        })
    }

    /// Mount a bucket. A dead mount of a killed node is detached first.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`], [`Kind::BucketImporting`], [`Kind::AlreadyMounted`], [`Kind::Mountpoint`],
    /// [`Kind::MountpointNotEmpty`], [`Kind::Fuse`].
    pub(crate) fn mount(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        self.wait_for_files(name)?;
        let _one_at_a_time = self.catalog.lifecycle.lock();
        self.mount_now(name, request)
    }

    /// Wait for the copy or the disk of a bucket, without the lock that all other mounts need.
    fn wait_for_files(&self, name: &BucketName) -> Result<()> {
        if self.buckets.mount_request(name).is_none() {
            self.buckets.wait_for_disk(name);
        }
        self.copy_progress.expect_copy(name)
    }

    /// Like [`Mounts::mount`], for a caller that holds the lifecycle lock.
    fn mount_now(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        // A script may call `umount` and then `mount` before the node has noticed.
        self.notice_gone(name)?;
        let was_unlocked = self.buckets.unlocked.lock().contains_key(name);
        let mounted = self.try_mount(name, request);
        let open = self.buckets.open.lock().get(name).cloned();
        if let (Err(_), Some(bucket)) = (&mounted, open)
            && let Err(error) = self.end_promises(&bucket)
        {
            tracing::warn!(bucket = %name, "still open with the options of its last mount: {error}");
        }
        if mounted.is_err() && !was_unlocked {
            self.buckets.lock_again(name);
        }
        mounted
    }

    fn try_mount(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        if self.runner.is_stopping() {
            return Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        let conf = self.catalog.conf(name)?;
        if conf.importing {
            let text = format!("{name} is not completely imported");
            return Err(Error::new(Kind::BucketImporting, text).hint(continuing(&conf)));
        }
        self.buckets.refuse_mounted(name)?;
        if request.allow_other {
            mountpoint::expect_others_allowed(name)?;
        }
        let mut conf = self.buckets.unlock_to_mount(conf, request)?;
        if let Some(folder) = request.mountpoint.as_deref().filter(|_| request.in_place) {
            conf = self.follow_backing(conf, folder)?;
        }

        let wanted = request.mountpoint.as_deref().or(request.in_place.then_some(&*conf.originpath));
        let cleared_stale = self.clear_stale(name, wanted)?;
        let backing = Backing::of(&self.buckets, &conf);
        backing.require()?;
        if conf.adopted && backing.is_replaced() {
            self.buckets.close_bucket(name)?;
        }

        let (place, bypassing) = if request.in_place {
            let place = in_place::prepare(&conf, request.mountpoint.as_deref())?;
            self.expect_no_vault_in(&place.path)?;
            let bypassing = in_place::bypassing(&place.path);
            (place, bypassing)
        } else {
            (mountpoint::prepare(&self.root, name, &conf.originpath, wanted)?, Vec::new())
        };
        let is_copy = self.catalog.follows(&conf)?;
        let is_new = place.ours && Guard::of(self, name).at(&place.path).is_none();
        let bucket = self.show(name, request, &place, is_copy).inspect_err(|_| remove_folder(&place.path, is_new))?;

        tracing::info!(bucket = %name, mountpoint = %place.path.display(), "mounted");
        self.attempts.end(name);
        self.buckets.with_mount(name, |mounted| mounted.bypassing.replace(bypassing.clone()));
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
        let is_in_place = self.buckets.mount_request(name).is_some_and(|request| request.in_place);
        api::Mounted {
            v: api::V,
            bucket: name.clone(),
            mountpoint,
            read_only,
            pid: std::process::id(),
            cleared_stale: false,
            recovered: 0,
            rest: self.live_config.listeners().rest.map(|address| address.to_string()),
            bypassing: Vec::new(),
            keeps_root_out: is_in_place && !mountpoint::may_allow_other(),
            moment: None,
            own_path: None,
        }
    }

    /// Open the bucket, note the mountpoint, and mount. If there is no mount at a noted mountpoint, the next start forgets it.
    fn show(
        &self,
        name: &BucketName,
        request: &api::MountRequest,
        place: &Place,
        is_copy: bool,
    ) -> Result<Arc<OpenBucket>> {
        let is_own_place = self.is_own_place(name, &place.path);
        let bare = if request.in_place {
            Guard::of(self, name).below_disk()
        } else {
            Some(Arc::new(place.open(is_own_place)?))
        };

        Guard::of(self, name).take_over(&place.path);

        // A copy is changed by the node. Its sink refuses programs, so that the same mount can accept them later.
        let read_only = request.read_only && !is_copy;
        let promises = Promises { durability: request.durability, read_only, exclusive: request.exclusive };
        let bucket = self.buckets.bucket_with(name, Some(promises))?;
        let fs = bucket.fs()?.clone();

        // The mountpoint must be noted even on a full disk, because users need the mount to remove files.
        self.ledger.ease()?;
        self.catalog.registry.lock().set_mountpoint(name, &place.path)?;

        let api::MountRequest { read_only, noexec, .. } = *request;
        // The permissions of a folder that is mounted over itself go on deciding who may enter it.
        let allow_other = request.allow_other || (request.in_place && mountpoint::may_allow_other());
        let options = MountOptions { allow_other, read_only, noexec, name: name.to_string(), threads: threads() };
        let mounted = match bare.as_ref().filter(|_| !Guard::buckets_at(self, &place.path).is_empty()) {
            Some(guarded) => guarded.while_writable(|| fs.mount(&place.path, options)),
            None => fs.mount(&place.path, options),
        };
        let mount = mounted.map_err(|e| {
            self.catalog.registry.lock().clear_mountpoint(name);
            mountpoint::refusal(format!("cannot mount {name} at {}", place.path.display()), &e)
        })?;

        let backing = self.catalog.registry.lock().backing(name).filter(|_| bucket.adopted && !request.in_place);
        let disk = backing.and_then(|backing| mountpoint::entry_of_disk(&backing));
        mount.on_end(self.runner.waker(ending::MOUNT_WATCHER.name));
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
        let read_only = is_copy || self.buckets.with_mount(name, Mounted::is_read_only) == Some(true);
        if !read_only && let Err(error) = self.buckets.restore_key_file(conf, bucket) {
            tracing::warn!(bucket = %name, "one of its two key files is not as it was: {error}");
        }
        self.chain.keys_changed.send_replace(());
        self.chain.events.mounted(self.chain.height(), name, place, read_only);
        read_only
    }

    /// Let `findmnt` and `access` say whether a mount is that of a copy.
    pub fn show_read_only(&self, name: &BucketName, is_copy: bool) {
        self.buckets.with_mount(name, |mounted| {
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
        if narrow && !self.buckets.is_served(&bucket.name) {
            self.buckets.bucket_with(&bucket.name, Some(Promises::NONE))?;
        }
        Ok(())
    }

    /// How many requests of each kind the kernel has sent to each mount.
    pub fn requests(&self) -> BTreeMap<BucketName, BTreeMap<String, u64>> {
        let of = |bucket: &Arc<OpenBucket>| {
            let requests = bucket.mount.try_lock()?.as_ref()?.mount.requests();
            Some((bucket.name.clone(), requests.into_iter().map(|(name, count)| (name.to_owned(), count)).collect()))
        };
        self.buckets.open_buckets().iter().filter_map(of).collect()
    }

    /// Describe a request that a mount has not answered for a long time. The program that waits for it cannot be killed.
    pub fn unanswered(&self) -> Vec<(BucketName, String)> {
        let describe = |bucket: &Arc<OpenBucket>| {
            let slot = bucket.mount.try_lock()?;
            let request = slot.as_ref()?.mount.unanswered(UNANSWERED)?;
            let (operation, pid, time) = (request.operation, request.pid, request.since.elapsed().as_secs());
            let message = format!("{}: {operation} for process {pid} has not been answered for {time} s", bucket.name);
            Some((bucket.name.clone(), message))
        };
        self.buckets.open_buckets().iter().filter_map(describe).collect()
    }

    /// Detach dead mounts of a killed node at the noted and at the wanted mountpoint. Returns whether there was one.
    fn clear_stale(&self, name: &BucketName, wanted: Option<&Path>) -> Result<bool> {
        let noted = self.catalog.registry.lock().mountpoint(name).map(Path::to_owned);
        let default = self.root.mnt().join(name.as_str());
        let mut cleared = self.uncovered.lock().remove(name).is_some();
        for path in [noted.as_deref(), Some(wanted.unwrap_or(&default))].into_iter().flatten() {
            cleared |= clear_stale_mount(path)?;
        }
        if noted.is_some() {
            self.catalog.registry.lock().clear_mountpoint(name);
        }
        Ok(cleared)
    }

    /// At the start, forget noted mounts that the kernel no longer has, for example after a reboot. A dead one that has
    /// moved is detached, because no later command would find it.
    pub fn forget_gone_mounts(&self) -> Result<()> {
        let mut registry = self.catalog.registry.lock();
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

    /// Stay after the last mount is gone, until the node is asked to end.
    pub fn stay(&self) {
        self.stays.store(true, Ordering::Release);
    }
}
