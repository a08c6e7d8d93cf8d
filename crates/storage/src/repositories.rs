//! Versions: the recorded contents that this machine keeps, so that they can be brought back.
//!
//! A content goes into the packs of its bucket in the pass that hashes it, or else when it is destroyed. Everything else is a [`job::Job`]: it counts what is not
//! kept, stores that later, and drops or erases contents. The keeper runs jobs in the background, and commands run them when they
//! need the result.
//!
//! The local packs do not depend on any offsite store. Each of those has a [`replica::Replica`] of the bucket.

mod archives;
mod budget;
mod check;
mod choice;
mod copy;
mod days;
mod deleted;
mod doubts;
mod erase;
mod erasing_sweep;
mod excluded;
mod fetcher;
mod file_reader;
mod fill;
mod forget;
mod gaps;
mod hold;
mod job;
mod keeper;
mod limits;
mod lives;
pub(super) mod manifests;
mod moving;
mod order;
mod outflow;
mod pending;
mod protection;
mod remote;
mod repair_copies;
mod replaced_bytes;
mod replica;
mod report;
mod repository;
mod retention;
mod retrieval;
mod room;
mod rows;
mod saved_files;
mod sender;
mod settings;
mod shortfall;
mod since;
mod spooling;
mod store_sweep;
mod sweep;
mod tally;
mod thinning;
mod tombstones;
mod undone;

pub(crate) use archives::Archives;
pub(crate) use forget::Selection;
pub(crate) use hold::Holds;
pub(super) use keeper::KEEPER;
pub(in crate::node) use lives::Lives;
pub(crate) use outflow::{Outflow, Uploader};
pub(crate) use protection::Protection;
pub(crate) use remote::Remote;
pub(crate) use replica::Leaving;
pub(crate) use rows::Index as PackIndex;
pub(crate) use shortfall::COPY_IS_BEHIND;
pub(crate) use spooling::fetching_ahead;
pub(crate) use store_sweep::{Consent, NOTICE_DAYS};
pub(in crate::node) use thinning::Period;

use super::Node;
use super::buckets::conf::bucket_id;
use super::buckets::kept::KeptFolder;
use crate::api::{self, VersionsMode};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use parking_lot::Mutex;
use repository::Repository;
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_fs::error::FsResult;
use wizefs_fs::packs::Packs;
use wizefs_fs::{FsError, Verified};
use wizefs_ledger::BucketId;

/// The repository of one bucket. It has its own lock, so that opening it delays no other bucket.
type Slot = Arc<Mutex<Option<Arc<Repository>>>>;

/// The repositories that are open, and the keeper.
#[derive(Default)]
pub(super) struct State {
    repositories: Mutex<BTreeMap<BucketId, Slot>>,
    keeper: keeper::Keeper,
    tombstones: tombstones::Cache,
    stores: replica::Stores,
}

/// The kept contents of all buckets.
#[derive(Clone, Copy)]
pub(crate) struct Versions<'n> {
    node: &'n Node,
}

/// For work whose progress nobody watches.
pub(crate) fn unwatched(_: api::Progress) -> ControlFlow<()> {
    ControlFlow::Continue(())
}

impl<'n> Versions<'n> {
    pub(crate) fn of(node: &'n Node) -> Versions<'n> {
        Versions { node }
    }

    pub(crate) fn folder(&self) -> PathBuf {
        self.node.root.path().join("versions")
    }

    /// Opening reads the end of a pack after a crash, so other buckets do not wait for it.
    fn repository(&self, id: &BucketId) -> Result<Arc<Repository>> {
        let slot = Arc::clone(self.node.versions.repositories.lock().entry(*id).or_default());
        let mut slot = slot.lock();
        if let Some(repository) = &*slot {
            return Ok(Arc::clone(repository));
        }
        crate::migrations::migrate_bucket(self.node, id)?;
        let folder = self.folder().join(id.to_string());
        let opened = Repository::open(&self.node.ledger, *id, folder)?;
        opened.set_has_store(self.has_store());
        opened.apply_limits();
        Ok(Arc::clone(slot.insert(Arc::new(opened))))
    }

    fn open_repositories(&self) -> Vec<Arc<Repository>> {
        let slots: Vec<Slot> = self.node.versions.repositories.lock().values().cloned().collect();
        slots.iter().filter_map(|slot| slot.try_lock()?.clone()).collect()
    }

    /// The buckets that have settings or packs here, and those with files whose folder somebody may have removed.
    pub(super) fn all(&self) -> BTreeSet<BucketId> {
        let entries = std::fs::read_dir(self.folder()).into_iter().flatten().flatten();
        let with_folder = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let id_of = |name: BucketName| bucket_id(&self.node.conf(&name).ok()?).ok();
        let with_files = self.node.bucket_names().into_iter().filter_map(id_of).chain(KeptFolder::all(&self.node.root));
        with_folder.chain(with_files).collect()
    }

    /// The bucket with this name, or else the last deleted one whose versions are still here.
    fn named(&self, name: &BucketName) -> Result<BucketId> {
        let unknown = match self.node.conf(name) {
            Err(error) if error.kind == Kind::BucketUnknown => error,
            conf => return bucket_id(&conf?),
        };
        let here = self.all();
        let ever = self.node.ledger.buckets_ever_named(name.as_str())?;
        ever.iter().map(|bucket| bucket.id).rfind(|id| here.contains(id)).ok_or(unknown)
    }

    /// The deleted buckets of this name whose versions are still here, oldest first.
    fn deleted(&self, name: &BucketName) -> Result<Vec<BucketId>> {
        let ever = self.node.ledger.buckets_ever_named(name.as_str())?;
        let deleted = ever.iter().filter(|bucket| bucket.deleted.is_some()).map(|bucket| bucket.id);
        Ok(deleted.filter(|id| self.folder().join(id.to_string()).exists()).collect())
    }

    /// The packs into which a bucket's passes write. If they cannot be opened, the bucket works without them.
    pub(super) fn packs(&self, id: &BucketId) -> Option<Arc<Packs>> {
        let opened = self.repository(id).inspect_err(|error| tracing::warn!(%error, "contents are not kept"));
        Some(Arc::clone(&opened.ok()?.packs))
    }

    /// Let a bucket that has just been opened keep what it loses.
    pub(super) fn keep_losses_of(&self, id: &BucketId, fs: &wizefs_fs::AnyBucket) {
        let (ledger, id) = (Arc::clone(&self.node.ledger), *id);
        if let Some(packs) = self.packs(&id) {
            fs.keep_in(packs, move |blake3| lives::is_established(&ledger, &id, blake3));
        }
    }

    /// Bring the new contents of a bucket to the disk. A failure keeps no change from its block: the content counts as not kept.
    pub(super) fn persist(&self, id: &BucketId) {
        if let Err(error) = self.try_persist(id) {
            tracing::warn!(%error, "new contents may not be kept");
        }
    }

    /// As [`Versions::persist`], for a caller that is about to replace the originals.
    pub(super) fn try_persist(&self, id: &BucketId) -> Result<()> {
        Ok(self.repository(id)?.packs.sync()?)
    }

    /// Which contents of a bucket this machine keeps.
    pub(crate) fn mode(&self, id: &BucketId) -> VersionsMode {
        self.repository(id).map_or(VersionsMode::Off, |repository| repository.settings().mode)
    }

    /// Whether the local packs or a store have all pieces of a stored content. Nothing of it is read.
    ///
    /// # Errors
    /// The packs or their index cannot be read.
    pub(crate) fn is_kept(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<bool> {
        let packs = &self.repository(id)?.packs;
        let is_here = packs.has_losses().and_then(|_| packs.is_kept(size, blake3))?;
        Ok(is_here || self.is_backed_up(id, (size, *blake3))?)
    }

    /// The nearest packs that have a content.
    pub(crate) fn packs_with(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<Option<Arc<Packs>>> {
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
    pub(crate) fn open(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<Verified> {
        self.open_anywhere(id, size, blake3)?.map_err(|error| match error {
            FsError::Damaged(why) => {
                Error::new(Kind::Damaged, why).hint("wizefs verify --versions checks all kept contents")
            }
            error if error.errno() == Errno::NODATA => Error::new(Kind::NotKept, "its content is not kept"),
            error => Error::from(error),
        })
    }
}
