//! Versions: the recorded contents that this machine keeps, so that they can be brought back.
//!
//! A content goes into the packs of its bucket in the pass that hashes it, or else when it is destroyed. Everything else is a [`job::Job`]: it counts what is not
//! kept, stores that later, and drops or erases contents. The keeper runs jobs in the background, and commands run them when they
//! need the result.

mod archives;
mod budget;
mod check;
mod choice;
mod copy;
mod days;
mod erase;
mod erasing_sweep;
mod excluded;
mod fetcher;
mod fill;
mod forget;
mod former_rows;
mod gaps;
mod hold;
mod job;
mod keeper;
mod limits;
mod lives;
pub(super) mod manifests;
mod moving;
mod order;
mod protection;
mod remote;
mod repair_copies;
mod replaced_bytes;
mod report;
mod repository;
mod retention;
mod room;
mod rows;
mod settings;
mod since;
mod spooling;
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
pub(crate) use protection::Protection;
pub(crate) use remote::{COPY_IS_BEHIND, Remote};
pub(crate) use spooling::fetching_ahead;
pub(in crate::node) use thinning::Period;

use super::buckets::conf::bucket_id;
use super::{Node, errors};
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
    fetcher: Arc<fetcher::Fetcher>,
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

    pub(super) fn folder(&self) -> PathBuf {
        self.node.root.path().join("versions")
    }

    /// Opening reads the end of a pack after a crash, so other buckets do not wait for it.
    fn repository(&self, id: &BucketId) -> Result<Arc<Repository>> {
        let slot = Arc::clone(self.node.versions.repositories.lock().entry(*id).or_default());
        let mut slot = slot.lock();
        if let Some(repository) = &*slot {
            return Ok(Arc::clone(repository));
        }
        let opened = Repository::open(&self.node.ledger, *id, self.folder().join(id.to_string()))?;
        self.attach_store(*id, &opened.packs);
        opened.apply_limits();
        Ok(Arc::clone(slot.insert(Arc::new(opened))))
    }

    fn open_repositories(&self) -> Vec<Arc<Repository>> {
        let slots: Vec<Slot> = self.node.versions.repositories.lock().values().cloned().collect();
        slots.iter().filter_map(|slot| slot.try_lock()?.clone()).collect()
    }

    /// The buckets that have settings or packs here, and those whose folder somebody may have removed.
    pub(super) fn all(&self) -> BTreeSet<BucketId> {
        let entries = std::fs::read_dir(self.folder()).into_iter().flatten().flatten();
        let with_folder = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let id_of = |name: BucketName| bucket_id(&self.node.conf(&name).ok()?).ok();
        with_folder.chain(self.node.bucket_names().into_iter().filter_map(id_of)).collect()
    }

    /// The bucket with this name, or else the last deleted one whose versions are still here.
    fn named(&self, name: &BucketName) -> Result<BucketId> {
        let unknown = match self.node.conf(name) {
            Err(error) if error.kind == Kind::BucketUnknown => error,
            conf => return bucket_id(&conf?),
        };
        let here = self.all();
        let ever = self.node.ledger.buckets_ever_named(name.as_str()).map_err(errors::ledger)?;
        ever.iter().map(|bucket| bucket.id).rfind(|id| here.contains(id)).ok_or(unknown)
    }

    /// The deleted buckets of this name whose versions are still here, oldest first.
    fn deleted(&self, name: &BucketName) -> Result<Vec<BucketId>> {
        let ever = self.node.ledger.buckets_ever_named(name.as_str()).map_err(errors::ledger)?;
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
        self.repository(id)?.packs.sync().map_err(errors::fs)
    }

    /// Which contents of a bucket this machine keeps.
    pub(crate) fn mode(&self, id: &BucketId) -> VersionsMode {
        self.repository(id).map_or(VersionsMode::Off, |repository| repository.settings().mode)
    }

    /// Whether the packs have all pieces of a stored content. Nothing of it is read.
    ///
    /// # Errors
    /// The packs or their index cannot be read.
    pub(crate) fn is_kept(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<bool> {
        let packs = &self.repository(id)?.packs;
        packs.has_losses().and_then(|_| packs.is_kept(size, blake3)).map_err(errors::fs)
    }

    /// Open a stored content. Each byte is compared with its hash.
    ///
    /// # Errors
    /// [`Kind::NOT_KEPT`]; [`Kind::Damaged`].
    pub(crate) fn open(&self, id: &BucketId, size: u64, blake3: &[u8; 32]) -> Result<Verified> {
        self.repository(id)?.open_content(size, blake3).map_err(|error| match error {
            FsError::Damaged(why) => {
                self.changed(id);
                Error::new(Kind::Damaged, why).hint("wizefs verify --versions checks all kept contents")
            }
            error if error.errno() == Errno::NODATA => Error::new(Kind::NOT_KEPT, "its content is not kept"),
            error => errors::fs(error),
        })
    }
}
