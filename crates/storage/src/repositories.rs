//! The recorded contents that this machine keeps, so that they can be brought back.
//!
//! A content goes into the packs of its bucket in the pass that hashes it, or else when it is destroyed. [`crate::versions`] does
//! everything else.
//!
//! The local packs do not depend on any offsite store. Each of those has a `replica::Replica` of the bucket.

pub mod budget;
pub(crate) mod days;
mod fetcher;
pub(crate) mod limits;
pub(crate) mod lives;
pub(crate) mod manifests;
mod moving;
pub(crate) mod order;
pub(crate) mod periods;
pub(crate) mod protection;
pub(crate) mod replica;
pub mod repository;
pub(crate) mod retention;
pub mod settings;
pub(crate) mod spooling;
pub mod tally;
pub(crate) mod tombstones;

pub(crate) use lives::Lives;
pub(crate) use periods::Period;
pub use protection::Protection;
pub use replica::Leaving;
pub use spooling::fetching_ahead;

use crate::catalog::Catalog;
use crate::catalog::conf::bucket_id;
use crate::catalog::kept::KeptFolder;
use crate::chain::Chain;
use crate::migrations::Migrations;
use parking_lot::Mutex;
use repository::Repository;
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, VersionsMode};
use wizefs_datadir::root::Root;
use wizefs_fs::error::FsResult;
use wizefs_fs::packs::Packs;
use wizefs_fs::{FsError, Verified};
use wizefs_ledger::{BucketId, Ledger};
use wizefs_runner::Runner;

/// The worker that tends the versions of the buckets that have changed.
pub(crate) const KEEPER_NAME: &str = "keeper";

/// The repository of one bucket. It has its own lock, so that opening it delays no other bucket.
type Slot = Arc<Mutex<Option<Arc<Repository>>>>;

/// Opens the repository of each bucket, and reads kept contents from its packs or from a backup.
pub struct Repositories {
    root: Root,
    ledger: Arc<Ledger>,
    runner: Arc<Runner>,
    chain: Arc<Chain>,
    catalog: Arc<Catalog>,
    migrations: Arc<Migrations>,
    repositories: Mutex<BTreeMap<BucketId, Slot>>,
    pub(crate) tombstones: tombstones::Cache,
    pub(crate) stores: replica::Stores,
}

impl Repositories {
    pub(crate) fn new(
        root: &Root,
        ledger: &Arc<Ledger>,
        runner: &Arc<Runner>,
        chain: &Arc<Chain>,
        catalog: &Arc<Catalog>,
        migrations: &Arc<Migrations>,
    ) -> Arc<Repositories> {
        Arc::new(Repositories {
            root: root.clone(),
            ledger: Arc::clone(ledger),
            runner: Arc::clone(runner),
            chain: Arc::clone(chain),
            catalog: Arc::clone(catalog),
            migrations: Arc::clone(migrations),
            repositories: Mutex::default(),
            tombstones: tombstones::Cache::default(),
            stores: replica::Stores::default(),
        })
    }

    /// Opening reads the end of a pack after a crash, so other buckets do not wait for it.
    pub fn repository(&self, id: &BucketId) -> Result<Arc<Repository>> {
        let slot = Arc::clone(self.repositories.lock().entry(*id).or_default());
        let mut slot = slot.lock();
        if let Some(repository) = &*slot {
            return Ok(Arc::clone(repository));
        }
        crate::migrations::migrate_bucket(&self.migrations, id)?;
        let folder = self.catalog.versions_folder().join(id.to_string());
        let opened = Repository::open(&self.ledger, *id, folder)?;
        opened.set_has_store(self.has_store());
        opened.apply_limits();
        Ok(Arc::clone(slot.insert(Arc::new(opened))))
    }

    pub(crate) fn open_repositories(&self) -> Vec<Arc<Repository>> {
        let slots: Vec<Slot> = self.repositories.lock().values().cloned().collect();
        slots.iter().filter_map(|slot| slot.try_lock()?.clone()).collect()
    }

    /// The buckets that have settings or packs here, and those with files whose folder somebody may have removed.
    pub fn all(&self) -> BTreeSet<BucketId> {
        let entries = std::fs::read_dir(self.catalog.versions_folder()).into_iter().flatten().flatten();
        let with_folder = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let id_of = |name: BucketName| bucket_id(&self.catalog.conf(&name).ok()?).ok();
        let with_files = self.catalog.bucket_names().into_iter().filter_map(id_of).chain(KeptFolder::all(&self.root));
        with_folder.chain(with_files).collect()
    }

    /// The bucket with this name, or else the last deleted one whose versions are still here.
    pub fn named(&self, name: &BucketName) -> Result<BucketId> {
        let unknown = match self.catalog.conf(name) {
            Err(error) if error.kind == Kind::BucketUnknown => error,
            conf => return bucket_id(&conf?),
        };
        let here = self.all();
        let ever = self.ledger.buckets_ever_named(name.as_str())?;
        ever.iter().map(|bucket| bucket.id).rfind(|id| here.contains(id)).ok_or(unknown)
    }

    /// The deleted buckets of this name whose versions are still here, oldest first.
    pub fn deleted(&self, name: &BucketName) -> Result<Vec<BucketId>> {
        let ever = self.ledger.buckets_ever_named(name.as_str())?;
        let deleted = ever.iter().filter(|bucket| bucket.deleted.is_some()).map(|bucket| bucket.id);
        Ok(deleted.filter(|id| self.catalog.versions_folder().join(id.to_string()).exists()).collect())
    }

    /// The packs into which a bucket's passes write. If they cannot be opened, the bucket works without them.
    pub fn packs(&self, id: &BucketId) -> Option<Arc<Packs>> {
        let opened = self.repository(id).inspect_err(|error| tracing::warn!(%error, "contents are not kept"));
        Some(Arc::clone(&opened.ok()?.packs))
    }

    /// Let a bucket that has just been opened keep what it loses.
    pub(super) fn keep_losses_of(&self, id: &BucketId, fs: &wizefs_fs::AnyBucket) {
        let (ledger, id) = (Arc::clone(&self.ledger), *id);
        if let Some(packs) = self.packs(&id) {
            fs.keep_in(packs, move |blake3| lives::is_established(&ledger, &id, blake3));
        }
    }

    /// Bring the new contents of a bucket to the disk. A failure keeps no change from its block: the content counts as not kept.
    pub fn persist(&self, id: &BucketId) {
        if let Err(error) = self.try_persist(id) {
            tracing::warn!(%error, "new contents may not be kept");
        }
    }

    /// As [`Repositories::persist`], for a caller that is about to replace the originals.
    pub(super) fn try_persist(&self, id: &BucketId) -> Result<()> {
        Ok(self.repository(id)?.packs.sync()?)
    }

    /// Which contents of a bucket this machine keeps.
    pub fn mode(&self, id: &BucketId) -> VersionsMode {
        self.repository(id).map_or(VersionsMode::Off, |repository| repository.settings().mode)
    }

    /// Whether the local packs or a store have all pieces of a stored content. Nothing of it is read.
    ///
    /// # Errors
    /// The packs or their index cannot be read.
    pub fn is_kept(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<bool> {
        let packs = &self.repository(id)?.packs;
        let is_here = packs.has_losses().and_then(|_| packs.is_kept(size, blake3))?;
        Ok(is_here || self.is_backed_up(id, (size, *blake3))?)
    }

    /// The nearest packs that have a content.
    pub fn packs_with(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<Option<Arc<Packs>>> {
        let local = Arc::clone(&self.repository(id)?.packs);
        if local.is_kept(size, blake3)? {
            return Ok(Some(local));
        }
        Ok(self.stores_with(id, (size, *blake3))?.first().map(|replica| Arc::clone(&replica.packs)))
    }

    /// Open a content in the local packs, or else in the nearest store that gives it. The inner error is that of the first store.
    fn open_anywhere(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<FsResult<Verified>> {
        let repository = self.repository(id)?;
        let local_error = match repository.open_content(&repository.packs, size, blake3) {
            Ok(content) => return Ok(Ok(content)),
            Err(error) => error,
        };
        if matches!(local_error, FsError::Damaged(_)) {
            self.changed(id);
        }

        let mut store_error: Option<FsError> = None;
        for replica in self.stores_with(id, (size, *blake3))? {
            match repository.open_content(&replica.packs, size, blake3) {
                Ok(content) => return Ok(Ok(content)),
                Err(error) => store_error = store_error.or(Some(error)),
            }
        }
        Ok(Err(store_error.unwrap_or(local_error)))
    }

    /// Open a stored content. Each byte is compared with its hash.
    ///
    /// # Errors
    /// [`Kind::NotKept`]; [`Kind::Damaged`].
    pub fn open(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<Verified> {
        self.open_anywhere(id, size, blake3)?.map_err(|error| match error {
            FsError::Damaged(why) => {
                Error::new(Kind::Damaged, why).hint("wizefs verify --versions checks all kept contents")
            }
            error if error.errno() == Errno::NODATA => Error::new(Kind::NotKept, "its content is not kept"),
            error => Error::from(error),
        })
    }

    /// A bucket has new final transactions, or its packs have lost records.
    pub fn changed(&self, id: &BucketId) {
        self.runner.request(KEEPER_NAME, &id.to_string());
    }

    /// Keep a content that another machine has sent.
    pub fn store(&self, id: &BucketId, content: &mut dyn std::io::Read) -> Result<()> {
        Ok(self.repository(id)?.packs.store_version(content)?)
    }
}

/// For work whose progress nobody watches.
pub fn unwatched(_: api::Progress) -> ControlFlow<()> {
    ControlFlow::Continue(())
}
