//! Mounts of the past: each shows a bucket at one moment, or its history, read-only and beside the present.
//!
//! An encrypted bucket is unlocked as long as it has any mount of a moment. `ROOT/past-mounts.json` lists the places while there are some, so
//! that the next node can clear what a killed one left.

use crate::access::Caller;
use crate::buckets::OpenBuckets;
use crate::buckets::encryption::PastKeys;
use crate::buckets::encryption::open_key;
use crate::buckets::mounted::busy;
use crate::catalog::Catalog;
use crate::catalog::mountpoint::{self, remove_folder, threads};
use crate::chain::Chain;
use crate::history::{Asked, History, PastFs, PastTree, Pause, Pending, Scope, Top};
use crate::live_config::LiveConfig;
use crate::repositories::{Repositories, unwatched};
use crate::services::Storage;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::io::Read;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::config;
use wizefs_datadir::registry::text_of;
use wizefs_datadir::root::Root;
use wizefs_fs::cipher::BucketKeys;
use wizefs_fs::fuse::{mount_immutable, mount_uncached};
use wizefs_fs::sealed::KEY_FILE;
use wizefs_fs::{BucketPath, Mount, MountOptions, UnmountError, clear_stale_mount};
use wizefs_ledger::{BucketId, BucketKey, Ledger};
use wizefs_runner::Runner;
use wizefs_stores::notes::KEY_FILES;

/// The mounts that show a bucket at one moment, or its whole history.
pub struct PastMounts {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    live_config: Arc<LiveConfig>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    history: Arc<History>,
    /// With those that are detached, and still used by programs.
    mounts: Mutex<Vec<Arc<Mounted>>>,
    /// The dead mounts that were cleared at the start, until a command has reported them.
    cleared: Mutex<Vec<Noted>>,
    /// The bucket that a restore from the offsite store has unlocked.
    unlocked: Mutex<Option<Arc<PastKeys>>>,
}

impl PastMounts {
    pub(crate) fn new(storage: &Storage, history: &Arc<History>) -> Arc<PastMounts> {
        Arc::new(PastMounts {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            runner: Arc::clone(&storage.runner),
            live_config: Arc::clone(&storage.live_config),
            chain: Arc::clone(&storage.chain),
            catalog: Arc::clone(&storage.catalog),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            history: Arc::clone(history),
            mounts: Mutex::default(),
            cleared: Mutex::default(),
            unlocked: Mutex::default(),
        })
    }

    /// Mount the bucket that had this name at WHEN, as it was then.
    ///
    /// # Errors
    /// As [`PastTree::at`] and [`PastMounts::mount`]; [`Kind::Usage`] for options that the past does not have.
    pub fn mount(&self, name: &BucketName, when: &str, request: &api::MountRequest) -> Result<api::Mounted> {
        if request.allow_other {
            let text = "the past cannot be mounted for other users, because old permissions may be wider than today's";
            return Err(Error::new(Kind::Usage, text)
                .hint("omit --allow-other, and unset WIZEFS_ALLOW_OTHER; --history checks both"));
        }
        let tree = PastTree::final_at(
            &self.history,
            Caller::node(),
            (name, Scope::Snapshot),
            (when, Pending::Refused),
            &mut unwatched,
        )?;
        self.unlock_and_show(tree, request, |tree| {
            Ok((tree.choose(&self.history, Asked::of(when)?, &BucketPath::ROOT)?, Top::Files))
        })
    }

    /// Mount the snapshots of a bucket as folders.
    pub(super) fn mount_history(&self, name: &BucketName, request: &api::MountRequest) -> Result<api::Mounted> {
        if request.allow_other {
            mountpoint::expect_others_allowed(name)?;
        }
        let present = self.buckets.with_mount(name, crate::buckets::mounted::Mounted::place);
        if present.zip(request.mountpoint.as_deref()).is_some_and(|(top, path)| mountpoint::real(path).starts_with(top))
        {
            let error = Error::new(Kind::Mountpoint, format!("the history of {name} cannot be mounted inside {name}"));
            return Err(error.hint("choose a folder beside it"));
        }

        let newest = self.ledger.tip().header.height.to_string();
        let tree = PastTree::final_at(
            &self.history,
            Caller::node(),
            (name, Scope::Snapshot),
            (&newest, Pending::LeftOut),
            &mut unwatched,
        )?;
        if !tree.is_here(&self.catalog) || self.repositories.mode(&tree.id) == api::VersionsMode::Off {
            let error = Error::new(Kind::NotKept, format!("this machine keeps no versions of {name}"));
            return Err(error.hint(format!("to keep them from now on: wizefs bucket versions {name} on")));
        }
        self.unlock_and_show(tree, request, |tree| Ok((tree, Top::Snapshots { is_shared: request.allow_other })))
    }

    /// `choose` gets the tree with its keys.
    fn unlock_and_show(
        &self,
        tree: PastTree,
        request: &api::MountRequest,
        choose: impl FnOnce(PastTree) -> Result<(PastTree, Top)>,
    ) -> Result<api::Mounted> {
        if request.in_place {
            return Err(Error::new(Kind::Usage, "the past cannot be mounted in place").hint("omit --in-place"));
        }
        let name = &tree.name.clone();
        let _one_at_a_time = self.catalog.lifecycle.lock();
        if self.runner.is_stopping() {
            return Err(Error::new(Kind::Stopping, "the node is stopping"));
        }
        self.remove_ended();
        let was_unlocked = self.buckets.unlocked.lock().contains_key(name);
        let chosen = self.keys(&tree, request).and_then(|keys| choose(tree.with_keys(keys)));
        let mounted = chosen.and_then(|(tree, top)| self.show(tree, top, request));
        if mounted.is_err() && !was_unlocked {
            self.buckets.lock_again(name);
        }
        mounted
    }

    /// Unlock an encrypted bucket, and return its keys.
    fn keys(&self, tree: &PastTree, request: &api::MountRequest) -> Result<Option<Arc<BucketKeys>>> {
        let name = &tree.name;
        let is_encrypted = self.catalog.is_encrypted(&tree.id)?;
        let key = match &request.passphrase {
            _ if !is_encrypted => return Ok(None),
            _ if tree.is_here(&self.catalog) => {
                self.buckets.unlock_to_mount(self.catalog.conf(name)?, request).and_then(|_| {
                    self.chain.keys_changed.send_replace(());
                    self.buckets.key(name)
                })
            }
            Some(passphrase) => self.key_at(&tree.latest(&self.ledger)?, passphrase),
            None => {
                let error = Error::new(Kind::Passphrase, format!("{name} was encrypted, and needs its passphrase"));
                return Err(error.hint("give it with --passfile FILE or --extpass COMMAND"));
            }
        };
        // Under stake, a copy keeps earlier key files, because its home may have spoilt the last one.
        let may_have_earlier = self.ledger.has_strangers() && self.catalog.is_copy(&tree.id)?;
        let key = match (key, request.passphrase.as_ref().filter(|_| may_have_earlier)) {
            (Err(error), Some(passphrase)) => self.key_at(tree, passphrase).map_err(|_| error)?,
            (key, _) => key?,
        };
        Ok(Some(Arc::new(BucketKeys::new(key.secret()))))
    }

    /// Unlock the past of a bucket that is not on this machine, until the node ends.
    pub fn unlock(&self, tree: &PastTree, passphrase: &api::Passphrase) -> Result<()> {
        let row = [KEY_FILES, &tree.id.0].concat();
        let file = self.ledger.local(&row)?;
        let in_packs = || self.key_at(&tree.latest(&self.ledger)?, passphrase);
        let key = match file.map(|file| open_key(&tree.name, &tree.id, &file, passphrase)) {
            // That copy may be damaged.
            Some(opened) => opened.or_else(|error| in_packs().map_err(|_| error)),
            None => in_packs(),
        }?;
        *self.unlocked.lock() = Some(self.buckets.unlock_past(tree.id, Arc::new(BucketKeys::new(key.secret()))));
        Ok(())
    }

    /// As [`PastMounts::unlock`], with the recovery key of the bucket.
    pub fn unlock_with_key(&self, tree: &PastTree, key: &BucketKey) -> Result<()> {
        let keys = BucketKeys::new(key.secret());
        if !tree.has_names_of(&self.ledger, &keys)? {
            return Err(Error::new(
                Kind::Passphrase,
                format!("this recovery key opens no file of {} at that time", tree.name),
            ));
        }
        *self.unlocked.lock() = Some(self.buckets.unlock_past(tree.id, Arc::new(keys)));
        Ok(())
    }

    /// Open the key file of a moment. Usually only the last one is kept, because earlier ones have old passphrases.
    fn key_at(&self, tree: &PastTree, passphrase: &api::Passphrase) -> Result<BucketKey> {
        let path = BucketPath::new(KEY_FILE).expect("invariant: the name of the key file is a path");
        let mut bytes = Vec::new();
        let read =
            tree.open_stored(&self.history, &tree.existing(&self.ledger, &path)?)?.reader().read_to_end(&mut bytes);
        read.map_err(|e| Error::io(Kind::Damaged, format!("cannot read the key file of {}", tree.name), &e))?;
        open_key(&tree.name, &tree.id, &bytes, passphrase)
    }

    fn show(&self, tree: PastTree, top: Top, request: &api::MountRequest) -> Result<api::Mounted> {
        let (bucket, moment) = (tree.name.clone(), tree.moment.clone());
        let is_history = top != Top::Files;
        let shown = if is_history { Shown::History } else { Shown::Block(moment.block) };
        let name = format!("{bucket}@{shown}");
        if let Some((_, place)) = self.find(&bucket, shown) {
            let error = Error::new(Kind::AlreadyMounted, format!("{name} is already mounted at {}", place.display()));
            return Err(error.hint(format!("wizefs unmount {name}")));
        }
        let fs = Arc::new(PastFs::new(&self.history, tree, top)?);
        let wanted = request.mountpoint.as_deref();
        let default = self.root.mnt().join(&name);
        let was_dead = clear_stale_mount(wanted.unwrap_or(&default))?;
        let backing = self.catalog.registry.lock().backing(&bucket).unwrap_or_else(|| self.root.buckets());
        let place = mountpoint::prepare_with_default(&self.root, &bucket, &backing, wanted, &default)?;
        place.open(false)?;
        let noted = Noted {
            bucket: bucket.clone(),
            block: moment.block,
            is_history,
            mountpoint: place.path,
            is_own_folder: place.ours,
        };
        let options = MountOptions {
            name,
            allow_other: request.allow_other,
            read_only: true,
            noexec: request.noexec,
            threads: threads(),
        };
        let mount = text_of(&noted.mountpoint).and_then(|_| {
            self.save_places(Some(&noted));
            let mount = if is_history { mount_uncached } else { mount_immutable };
            mount(Arc::clone(&fs), &noted.mountpoint, options).map_err(|e| cannot("mount", &noted.name(), &e))
        });
        let mount = mount.inspect_err(|_| {
            remove_folder(&noted.mountpoint, noted.is_own_folder);
            self.save_places(None);
        })?;
        tracing::info!(mount = noted.name(), mountpoint = %noted.mountpoint.display(), "mounted");
        let mounted = api::Mounted {
            v: api::V,
            cleared_stale: self.take_cleared(&bucket, shown).is_some() || was_dead,
            bucket,
            mountpoint: noted.mountpoint.clone(),
            read_only: true,
            pid: std::process::id(),
            recovered: 0,
            rest: self.live_config.listeners().rest.map(|address| address.to_string()),
            bypassing: Vec::new(),
            keeps_root_out: false,
            moment: (!is_history).then_some(moment),
            own_path: None,
        };
        let keys = fs.tree().keys.clone().map(|keys| self.buckets.unlock_past(fs.tree().id, keys));
        self.mounts.lock().push(Arc::new(Mounted { noted, fs, _keys: keys, mount: Mutex::new(Some(mount)) }));
        Ok(mounted)
    }

    /// Where the history of a bucket is mounted.
    pub fn history_of(&self, name: &BucketName) -> Option<PathBuf> {
        self.find(name, Shown::History).map(|(_, place)| place)
    }

    /// The mounts of a bucket's moments, oldest first.
    pub fn list(&self, id: &BucketId) -> Vec<api::PastMount> {
        self.list_where(|mounted| mounted.fs.tree().id == *id)
    }

    /// As [`PastMounts::list`], of all buckets that had this name.
    pub fn list_named(&self, name: &BucketName) -> Vec<api::PastMount> {
        self.list_where(|mounted| mounted.noted.bucket == *name)
    }

    fn list_where(&self, is_wanted: impl Fn(&Mounted) -> bool) -> Vec<api::PastMount> {
        let listed = |mounted: Arc<Mounted>| {
            Some(api::PastMount { block: mounted.noted.block, mountpoint: mounted.place()?.display().to_string() })
        };
        let mut list: Vec<_> = self
            .all()
            .into_iter()
            .filter(|mounted| !mounted.noted.is_history && is_wanted(mounted))
            .filter_map(listed)
            .collect();
        list.sort_by_key(|mount| mount.block);
        list
    }

    /// End the mounts of a bucket's past. Afterwards no program gets a byte from them, not even from a file that it has open. The
    /// caller may hold the lock `lifecycle`, but not `opening`, for which a running read may wait.
    ///
    /// # Errors
    /// The kernel refused to detach one. It gives no bytes either.
    pub fn end_all(&self, id: &BucketId) -> Result<()> {
        self.of_bucket(id).iter().map(|mounted| mounted.end()).fold(Ok(()), Result::and)
    }

    /// As [`PastMounts::end_all`], but the history stays mounted. It gives no byte until the result is dropped.
    ///
    /// # Errors
    /// The same errors.
    pub fn before_erasure(&self, id: &BucketId) -> Result<Vec<Pause>> {
        let mut pauses: Vec<Pause> = Vec::new();
        let mut ended = Ok(());
        for mounted in self.of_bucket(id) {
            if mounted.noted.is_history {
                let (pause, cached) = mounted.fs.pause();
                mounted.drop_cached(cached);
                pauses.push(pause);
            } else {
                ended = ended.and(mounted.end());
            }
        }
        ended.map(|()| pauses)
    }

    /// End the history of each bucket that was locked. For a caller that holds the lock `lifecycle`.
    pub(super) fn end_locked(&self) {
        for mounted in
            self.all().iter().filter(|mounted| mounted.fs.is_locked(&self.buckets) && mounted.place().is_some())
        {
            if let Err(error) = mounted.end() {
                tracing::warn!("a locked mount stays, and gives no bytes: {error}");
            }
        }
    }

    /// Unmount all when the node stops. Mounts in use are detached.
    pub(super) fn unmount_all(&self) {
        for mounted in self.all() {
            if let Err(error) = mounted.unmount(true) {
                tracing::error!("cannot unmount while the node stops: {error}");
            }
        }
        self.save_places(None);
    }

    /// Forget the mounts that have ended, also through another program, and lock their buckets. Returns whether there was one. For a
    /// caller that holds the lock `lifecycle`.
    pub(super) fn remove_ended(&self) -> bool {
        self.end_locked();
        let ended: Vec<_> = self.all().into_iter().filter(|mounted| mounted.has_ended()).collect();
        self.mounts.lock().retain(|mounted| !ended.iter().any(|other| Arc::ptr_eq(mounted, other)));
        for mounted in &ended {
            let name = &mounted.noted.bucket;
            if let Some(mut mount) = mounted.mount.lock().take() {
                mount.wait();
                remove_folder(&mounted.noted.mountpoint, mounted.noted.is_own_folder);
            }
            if !self.has(&mounted.fs.tree().id) && mounted.fs.tree().is_here(&self.catalog) {
                self.buckets.lock_again(name);
            }
        }
        if !ended.is_empty() {
            self.save_places(None);
        }
        !ended.is_empty()
    }

    /// Whether programs can still use a mount of one of this bucket's moments.
    pub(super) fn has(&self, id: &BucketId) -> bool {
        self.of_bucket(id).iter().any(|mounted| !mounted.noted.is_history)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.mounts.lock().is_empty()
    }

    /// At the start, detach the mounts that a killed node left.
    pub fn clear_dead(&self) {
        let Ok(text) = std::fs::read(self.file()) else { return };
        for noted in serde_json::from_slice::<Vec<Noted>>(&text).unwrap_or_default() {
            let cleared = clear_stale_mount(&noted.mountpoint);
            remove_folder(&noted.mountpoint, mountpoint::is_default(&self.root, &noted.mountpoint));
            match cleared {
                Ok(true) => self.cleared.lock().push(noted),
                Ok(false) => {}
                Err(error) => tracing::error!(mount = noted.name(), "a dead mount stays: {error}"),
            }
        }
        self.save_places(None);
    }

    pub(crate) fn take_cleared(&self, name: &BucketName, shown: Shown) -> Option<Noted> {
        self.cleared.lock().extract_if(.., |noted| noted.is(name, shown)).last()
    }

    /// The visible mount with this name, and its place.
    pub(crate) fn find(&self, name: &BucketName, shown: Shown) -> Option<(Arc<Mounted>, PathBuf)> {
        let mut named = self.all().into_iter().filter(|mounted| mounted.noted.is(name, shown));
        named.find_map(|mounted| mounted.place().map(|place| (mounted, place)))
    }

    fn of_bucket(&self, id: &BucketId) -> Vec<Arc<Mounted>> {
        self.all().into_iter().filter(|mounted| mounted.fs.tree().id == *id).collect()
    }

    fn all(&self) -> Vec<Arc<Mounted>> {
        self.mounts.lock().clone()
    }

    fn file(&self) -> PathBuf {
        self.root.path().join("past-mounts.json")
    }

    /// Note the places of the visible mounts, and of one that is about to be made. A failure does not prevent a mount, because users
    /// need old versions on a full disk too.
    fn save_places(&self, new: Option<&Noted>) {
        let visible = self.all().into_iter().filter(|mounted| mounted.place().is_some());
        let places: Vec<Noted> = visible.map(|mounted| mounted.noted.clone()).chain(new.cloned()).collect();
        if places.is_empty() {
            // Usually there is no file.
            drop(std::fs::remove_file(self.file()));
        } else if let Err(error) = config::save(&self.file(), &serde_json::to_vec(&places).unwrap_or_default(), 0o600) {
            tracing::warn!(%error, "if this node is killed, its mounts of the past must be unmounted by hand");
        }
    }
}

/// What a mount shows. It follows the `@` in its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shown {
    Block(u64),
    History,
}

impl std::fmt::Display for Shown {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Shown::Block(block) => write!(f, "{block}"),
            Shown::History => f.write_str("history"),
        }
    }
}

pub(crate) struct Mounted {
    noted: Noted,
    fs: Arc<PastFs>,
    _keys: Option<Arc<PastKeys>>,
    /// `None` once it has ended.
    mount: Mutex<Option<Mount<Arc<PastFs>>>>,
}

/// A mount in `past-mounts.json`.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Noted {
    bucket: BucketName,
    block: u64,
    #[serde(default)]
    is_history: bool,
    pub(crate) mountpoint: PathBuf,
    /// wizefs created the folder, and removes it.
    is_own_folder: bool,
}

impl Noted {
    fn shown(&self) -> Shown {
        if self.is_history { Shown::History } else { Shown::Block(self.block) }
    }

    fn is(&self, name: &BucketName, shown: Shown) -> bool {
        self.bucket == *name && self.shown() == shown
    }

    /// `ORIGIN@BLOCK` or `ORIGIN@history`.
    fn name(&self) -> String {
        format!("{}@{}", self.bucket, self.shown())
    }
}

impl Mounted {
    /// Where programs find it. `None` if it is detached or has ended.
    fn place(&self) -> Option<PathBuf> {
        self.mount.lock().as_ref()?.present_mountpoint()
    }

    fn has_ended(&self) -> bool {
        self.mount.lock().as_ref().is_none_or(Mount::is_gone)
    }

    /// Unmount. Returns whether it is only detached.
    pub(crate) fn unmount(&self, lazy: bool) -> Result<bool> {
        let name = self.noted.name();
        let mut slot = self.mount.lock();
        let Some(mount) = slot.take() else { return Ok(false) };
        let was_visible = mount.present_mountpoint().is_some();
        match mount.unmount().map_err(|failed| *failed) {
            Ok(detached) => *slot = detached,
            Err((mount, error)) => {
                let mount = slot.insert(mount);
                match error {
                    UnmountError::Busy { .. } if lazy => mount.detach().map_err(|e| cannot("detach", &name, &e))?,
                    UnmountError::Busy { holders, mounts } => return Err(busy(&name, &holders, &mounts)),
                    UnmountError::Failed(e) => return Err(cannot("unmount", &name, &e)),
                }
            }
        }
        remove_folder(&self.noted.mountpoint, self.noted.is_own_folder && was_visible);
        tracing::info!(mount = name, "unmounted");
        Ok(slot.is_some())
    }

    /// Afterwards no program gets a byte from it.
    fn end(&self) -> Result<()> {
        let cached = self.fs.end();
        let detached = self.unmount(true);
        self.drop_cached(cached);
        detached.map(drop)
    }

    fn drop_cached(&self, inodes: Vec<wizefs_fs::vfs::Ino>) {
        if let Some(mount) = &*self.mount.lock() {
            inodes.into_iter().for_each(|ino| mount.drop_cached(ino));
        }
    }
}

fn cannot(what: &str, name: &str, error: &wizefs_fs::FsError) -> Error {
    mountpoint::refusal(format!("cannot {what} {name}"), error)
}
