//! Removes a bucket from this machine, and moves its folder to where the ledger wants it.

use crate::access::Access;
use crate::buckets::OpenBuckets;
use crate::catalog::Catalog;
use crate::catalog::kept::KeptFolder;
use crate::mounts::Mounts;
use crate::mounts::guard::Guard;
use crate::repositories::Repositories;
use crate::services::Storage;
use crate::versions::Versions;
use std::io::ErrorKind;
use std::sync::Arc;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::registry::{BucketConf, move_folder};
use wizefs_datadir::root::Root;
use wizefs_ledger::{BucketId, Ledger};

/// Takes the folder of a bucket away from its name, and brings it back.
pub struct Removal {
    root: Root,
    ledger: Arc<Ledger>,
    catalog: Arc<Catalog>,
    repositories: Arc<Repositories>,
    buckets: Arc<OpenBuckets>,
    access: Arc<Access>,
    versions: Arc<Versions>,
    mounts: Arc<Mounts>,
}

impl Removal {
    pub(crate) fn new(storage: &Storage, versions: &Arc<Versions>, mounts: &Arc<Mounts>) -> Arc<Removal> {
        Arc::new(Removal {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            catalog: Arc::clone(&storage.catalog),
            repositories: Arc::clone(&storage.repositories),
            buckets: Arc::clone(&storage.buckets),
            access: Arc::clone(&storage.access),
            versions: Arc::clone(versions),
            mounts: Arc::clone(mounts),
        })
    }

    /// Close an unmounted bucket, run `record`, and take the bucket's folder and all state about it away. A later bucket may get the
    /// same name, so nothing may stay under that name. The caller holds the lock `lifecycle`.
    pub fn remove_bucket<T>(
        &self,
        name: &BucketName,
        id: &BucketId,
        fate: Fate,
        record: impl FnOnce() -> Result<T>,
    ) -> Result<T> {
        // Held until the bucket is no longer in the registry. Otherwise another request could reopen it.
        let _opened_by_nobody = self.buckets.opening.lock();
        self.buckets.close_unopened(name)?;
        let recorded = record()?;
        if fate == Fate::Kept
            && let Err(error) = self.mounts.note_in_folder(name)
        {
            tracing::warn!(bucket = %name, %error, "an undelete will not know whether it is mounted at the start");
        }
        let mut registry = self.catalog.registry.lock();
        let folder = KeptFolder::of(&self.root, id);
        let place = if fate == Fate::Kept { &folder.path } else { &folder.erasing };
        match move_folder(&registry.state_dir(name), place) {
            Err(e) if e.kind() != ErrorKind::NotFound => {
                return Err(Error::io(Kind::Failed, format!("cannot remove the folder of {name}"), &e));
            }
            _ => registry.remove_bucket(name)?,
        }
        drop(registry);
        self.buckets.forget_checks(name);
        self.catalog.imports.forget(name);
        Guard::of(&self.mounts, name).release_all();
        if let Err(error) = self.mounts.remove_wanted(name) {
            tracing::warn!(bucket = %name, %error, "it is still among the buckets to mount at the start");
        }
        self.buckets.unlocked.lock().remove(name);
        self.mounts.uncovered.lock().remove(name);
        self.access.sessions.forget_downloads(name);
        if fate == Fate::Erased {
            self.catalog.erase_folder(id)?;
        }
        Ok(recorded)
    }

    /// Move the folder of a bucket to where the ledger wants it.
    ///
    /// # Errors
    /// [`Kind::BucketExists`] while another folder has its name.
    pub fn settle_folder(&self, id: &BucketId) -> Result<()> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        let Some(bucket) = self.ledger.bucket(id)? else { return Ok(()) };
        if let Some(name) = self.catalog.outdated_name(&bucket)? {
            if self.buckets.mount_state(&name).0 != api::MountState::Unmounted {
                self.mounts.unmount_now(&name, true)?;
            }
            self.versions.without_jobs(id, || self.remove_bucket(&name, id, Fate::Kept, || Ok(())))?;
        }
        if self.catalog.needs_name(&bucket) && KeptFolder::of(&self.root, id).exists() {
            self.bring_back(id, &BucketName::new(bucket.record.name.as_str())?)?;
        }
        self.repositories.changed(id);
        Ok(())
    }

    /// Finish the deletes and undeletes that a kill has interrupted. A full disk must not prevent a node from starting.
    pub fn settle_folders(&self) {
        let report = |error: Error| tracing::warn!(%error, "the folder of a bucket is not where it belongs");
        KeptFolder::all(&self.root).for_each(|id| self.catalog.unlist_if_kept(&id).unwrap_or_else(report));
        for bucket in self.catalog.unsettled_folders().map_err(report).unwrap_or_default() {
            self.settle_folder(&bucket.id).unwrap_or_else(report);
        }
    }

    /// Give a kept folder this name. The caller holds the lock `lifecycle`.
    pub fn bring_back(&self, id: &BucketId, name: &BucketName) -> Result<()> {
        self.catalog.check_folder_is_free(name)?;
        let folder = KeptFolder::of(&self.root, id);
        let mut conf = BucketConf { origin: name.clone(), ..folder.conf()? };
        if conf.adopted {
            Guard::release_at(&self.mounts, &conf.originpath);
        } else {
            conf.originpath = self.catalog.registry.lock().own_backing(name, conf.kind()?);
        }
        folder
            .prepare(&conf)
            .map_err(|e| Error::io(Kind::Root, format!("cannot use {}", folder.path.display()), &e))?;
        self.catalog.registry.lock().put_back(&conf, &folder.path)?;
        if let Err(error) = self.mounts.resume_wanted(name) {
            tracing::warn!(bucket = %name, %error, "it is not among the buckets to mount at the start");
        }
        tracing::info!(bucket = %name, "undeleted");
        Ok(())
    }
}

/// What becomes of the folder of a bucket that is removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// It stays whole, with the ledger's notes about its files.
    Kept,
    Erased,
}
