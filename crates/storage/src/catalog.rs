//! The buckets of this machine: their descriptions, their places on the disk, and their roles. None is opened for that.

pub mod backing;
pub(crate) mod bare_folder;
pub mod check_files;
pub mod conf;
pub mod disks;
pub mod imports;
pub mod incidents;
pub mod kept;
pub mod mountpoint;
pub mod role;

use crate::members::Members;
use parking_lot::Mutex;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_datadir::registry::Registry;
use wizefs_datadir::root::Root;
use wizefs_ledger::{BucketId, Ledger};
use wizefs_stores::{Slot, settings};

/// Knows which buckets this machine has, how they are described, and whether it is their home.
pub struct Catalog {
    root: Root,
    ledger: Arc<Ledger>,
    members: Arc<Members>,
    pub registry: Mutex<Registry>,
    /// Create, delete, mount and unmount happen one at a time.
    pub lifecycle: Mutex<()>,
    pub imports: imports::Imports,
    pub probes: disks::Probes,
    /// Held while the file of incidents is read and written.
    incidents: Mutex<()>,
}

impl Catalog {
    pub(crate) fn new(root: &Root, ledger: &Arc<Ledger>, members: &Arc<Members>, registry: Registry) -> Arc<Catalog> {
        Arc::new(Catalog {
            root: root.clone(),
            ledger: Arc::clone(ledger),
            members: Arc::clone(members),
            registry: Mutex::new(registry),
            lifecycle: Mutex::default(),
            imports: imports::Imports::default(),
            probes: disks::Probes::default(),
            incidents: Mutex::default(),
        })
    }

    /// The names of all buckets, sorted.
    pub fn bucket_names(&self) -> Vec<BucketName> {
        self.registry.lock().names().cloned().collect()
    }

    /// Whether the files of the bucket are encrypted. The ledger says so, whatever becomes of the configuration.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn is_encrypted(&self, id: &BucketId) -> Result<bool> {
        let known = self.ledger.bucket(id)?;
        Ok(known.is_some_and(|known| known.record.kind == wizefs_ledger::BucketKind::Sealed))
    }

    pub fn versions_folder(&self) -> PathBuf {
        self.root.path().join("versions")
    }

    pub(crate) fn outbox(&self, slot: Slot, id: &BucketId) -> PathBuf {
        slot.folder(&self.root).join(settings::OUTBOX).join(id.to_string())
    }
}
