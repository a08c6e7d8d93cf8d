//! Deletes buckets, and removes them from this machine.

use super::conf::bucket_id;
use super::kept::{ERASING, KeptFolder};
use crate::api;
use crate::error::{Error, Kind, Result};
use crate::name::{BucketKind, BucketName};
use crate::node::cluster::Cluster;
use crate::node::cluster::roles::{Roles, Step};
use crate::node::copies::Copies;
use crate::node::mounts::guard::Guard;
use crate::node::versions::{Holds, Versions};
use crate::node::{Node, PastMounts, WantedMounts};
use crate::notary::Notary;
use crate::registry::{BucketConf, Registry, move_folder};
use crate::root::Root;
use std::io::ErrorKind;
use wizefs_fs::lz::has_stage;
use wizefs_fs::remove_tree;
use wizefs_ledger::{BucketId, Statement};

/// What becomes of the folder of a bucket that is removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::node) enum Fate {
    /// It stays whole, with the ledger's notes about its files.
    Kept,
    Erased,
}

/// How a bucket is deleted.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Deletion {
    pub(crate) unmount: bool,
    /// Only the copy on this machine.
    pub(crate) copy: bool,
    pub(crate) force: bool,
}

impl Node {
    /// Delete an unmounted bucket, which is kept for its days, or drop a copy. An adopted directory is left alone.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::AlreadyMounted`] unless `how.unmount`, then [`Kind::Busy`].
    pub(crate) fn delete(&self, name: &BucketName, how: Deletion) -> Result<api::Warned<api::Deleted>> {
        let id = bucket_id(&self.conf_or_known(name)?.0)?;
        Copies::of(self).withdrawing(Some(id), || self.check_and_delete(name, how))
    }

    fn check_and_delete(&self, name: &BucketName, how: Deletion) -> Result<api::Warned<api::Deleted>> {
        let copies = Copies::of(self);
        let role = || -> Result<(BucketId, bool)> {
            let conf = self.conf_or_known(name)?.0;
            Ok((bucket_id(&conf)?, copies.deletes_only_copy(&conf, how.copy)?))
        };
        let (id, is_copy) = role()?;
        self.ledger.prepare_erasure()?;
        let warning = match self.ledger.bucket(&id)? {
            Some(bucket) if is_copy => Roles::of(self).check(Step::DropCopy(&bucket), how.force)?,
            _ => Roles::of(self).check(Step::Erase(&id), how.force)?,
        };

        let _one_at_a_time = self.lifecycle.lock();
        if role()? != (id, is_copy) {
            return Err(
                Error::new(Kind::Busy, format!("{name} has just been replaced, or got another home")).hint("try again")
            );
        }
        let _paused = copies.pause_new_copies();
        let reply = self.delete_checked(name, Deletion { copy: is_copy, ..how })?;
        // Under stake, this may be the last copy of a deleted bucket. Only `--copy` erases that at once.
        let is_deleted = self.ledger.bucket(&id)?.is_some_and(|bucket| bucket.record.closed);
        let days = if !is_copy || is_deleted && !how.copy {
            Versions::of(self).begin_days(&id)
        } else {
            Versions::of(self).remove(&id).map(|()| 0).map_err(|error| {
                let message = format!("{name} is deleted, but its versions are not erased yet: {error}");
                Error { message, ..error }.hint("wizefs sync tries it again")
            })?
        };
        copies.set_dropped(&id, is_copy)?;
        copies.forget_problems(&id);
        copies.wake_copying();
        Ok(api::Warned::new(api::Deleted { days, ..reply }, warning))
    }

    /// Record the deletion of a bucket of this node. Its folder moves only after the chain has accepted that, unless `force`.
    fn state_deletion(&self, id: BucketId, force: bool) -> Result<wizefs_ledger::TxId> {
        let is_open = || {
            self.ledger.bucket(&id).map(|found| found.is_some_and(|bucket| !bucket.record.closed)).map_err(Error::from)
        };
        Holds::of(self).refuse(&id)?;
        let txid = if is_open()? { self.state_on_ledger(Statement::DeleteBucket { bucket: id })? } else { id };

        if force || !Cluster::of(self).has_others() { self.seal_or_keep() } else { self.seal() }?;
        if is_open()? {
            return Err(Error::new(
                Kind::Refused,
                "nothing was deleted, because another machine has just begun a hold or taken the bucket over",
            ));
        }
        Ok(txid)
    }

    /// The caller holds the lock `lifecycle`.
    fn delete_checked(&self, name: &BucketName, how: Deletion) -> Result<api::Deleted> {
        let (conf, damage) = self.conf_or_known(name)?;
        let id = bucket_id(&conf)?;
        let node_ends = match self.mount_state(name) {
            (api::MountState::Unmounted, _) => false,
            (api::MountState::Mounted, mountpoint) if !how.unmount => {
                let place = mountpoint.unwrap_or_default();
                let text = format!("{name} is mounted at {}", place.display());
                let hint = format!("wizefs unmount {name}, or wizefs delete {name} --unmount");
                return Err(Error::new(Kind::AlreadyMounted, text).hint(hint));
            }
            _ => self.unmount_now(name, false)?.node_ends,
        };
        self.refuse_while_detached(name)?;
        self.complete_archive(&conf)?;
        let fate = if how.copy { Fate::Erased } else { Fate::Kept };
        let record = || {
            let txid = if how.copy { id } else { self.state_deletion(id, how.force)? };
            let mut registry = self.registry.lock();
            if fate == Fate::Kept && damage.is_some() && registry.state_dir(name).is_dir() {
                // An undelete needs the description, and `wizedb.conf` is about to forget it.
                registry.put_bucket(&conf)?;
            }
            Ok(txid)
        };
        let txid = Versions::of(self).without_jobs(&id, || self.remove_bucket(name, &id, fate, record))?;
        PastMounts::of(self).end_all(&id)?;
        tracing::info!(bucket = %name, "deleted");
        let (txid, released) = (txid.to_string(), conf.adopted.then_some(conf.originpath));
        Ok(api::Deleted { v: api::V, bucket: name.clone(), txid, id: conf.id, days: 0, released, node_ends })
    }

    /// Write everything that is still stored beside an adopted archive into it, before it is released.
    fn complete_archive(&self, conf: &BucketConf) -> Result<()> {
        let is_behind = || conf.originpath.is_file() && has_stage(&conf.originpath);
        if !conf.adopted || conf.kind()? != BucketKind::Lz || !is_behind() {
            return Ok(());
        }
        // The versions will be erased, so a staged file that is in conflict with the archive must stay in it.
        if let Some(packs) = Versions::of(self).packs(&bucket_id(conf)?) {
            packs.set_keeps_replaced(false);
        }
        self.bucket(&conf.origin)?.fs()?.sync()?;
        self.close_bucket(&conf.origin)?;
        if is_behind() {
            let text =
                format!("{} does not contain everything that was stored in {}", conf.originpath.display(), conf.origin);
            return Err(
                Error::new(Kind::Archive, text).hint(format!("wizefs mount {0}; wizefs unmount {0}", conf.origin))
            );
        }
        Ok(())
    }

    /// Close an unmounted bucket, run `record`, and take the bucket's folder and all state about it away. A later bucket may get the
    /// same name, so nothing may stay under that name. The caller holds the lock `lifecycle`.
    pub(in crate::node) fn remove_bucket<T>(
        &self,
        name: &BucketName,
        id: &BucketId,
        fate: Fate,
        record: impl FnOnce() -> Result<T>,
    ) -> Result<T> {
        // Held until the bucket is no longer in the registry. Otherwise another request could reopen it.
        let _opened_by_nobody = self.opening.lock();
        self.close_unopened(name)?;
        let recorded = record()?;
        if fate == Fate::Kept
            && let Err(error) = WantedMounts::of(self).note_in_folder(name)
        {
            tracing::warn!(bucket = %name, %error, "an undelete will not know whether it is mounted at the start");
        }
        let mut registry = self.registry.lock();
        let folder = KeptFolder::of(&self.root, id);
        let place = if fate == Fate::Kept { &folder.path } else { &folder.erasing };
        match move_folder(&registry.state_dir(name), place) {
            Err(e) if e.kind() != ErrorKind::NotFound => {
                return Err(Error::io(Kind::Failed, format!("cannot remove the folder of {name}"), &e));
            }
            _ => registry.remove_bucket(name)?,
        }
        drop(registry);
        self.forget_checks(name);
        self.imports.forget(name);
        Guard::of(self, name).release_all();
        if let Err(error) = WantedMounts::of(self).remove(name) {
            tracing::warn!(bucket = %name, %error, "it is still among the buckets to mount at the start");
        }
        self.unlocked.lock().remove(name);
        self.uncovered.lock().remove(name);
        self.sessions.forget_downloads(name);
        if fate == Fate::Erased {
            self.erase_folder(id)?;
        }
        Ok(recorded)
    }

    /// After a crash, take a bucket out of the list if its folder is kept under its id.
    pub(super) fn unlist_if_kept(&self, id: &BucketId) -> Result<()> {
        let Ok(BucketConf { origin, .. }) = KeptFolder::of(&self.root, id).conf() else { return Ok(()) };
        let named = self.ledger.bucket_named(origin.as_str())?;
        let is_name_of_other = named.is_some_and(|bucket| bucket.id != *id);
        let mut registry = self.registry.lock();
        if is_name_of_other || registry.state_dir(&origin).exists() { Ok(()) } else { registry.remove_bucket(&origin) }
    }

    /// Erase the folder of a bucket that is removed, and the ledger's notes about its files.
    pub(in crate::node) fn erase_folder(&self, id: &BucketId) -> Result<()> {
        let erased = KeptFolder::of(&self.root, id).erase();
        if let Err(error) = Notary::clear(&self.ledger, id) {
            tracing::warn!(bucket = %id, %error, "the ledger's folder still has notes about its files");
        }
        erased
    }
}

/// Finish erasing the folders that a crash has left.
pub(in crate::node) fn sweep(root: &Root, registry: &mut Registry) -> Result<()> {
    let folder = root.buckets();
    let entries = std::fs::read_dir(&folder)
        .map_err(|e| Error::io(Kind::Root, format!("cannot read {}", folder.display()), &e))?;
    for entry in entries.flatten().filter(|entry| entry.file_name().to_string_lossy().starts_with(ERASING)) {
        let conf = std::fs::read(entry.path().join("wizefs.conf")).ok();
        let conf = conf.and_then(|text| serde_json::from_slice::<BucketConf>(&text).ok());
        if let Some(BucketConf { origin, .. }) = conf
            && registry.contains(&origin)
            && !registry.state_dir(&origin).exists()
        {
            registry.remove_bucket(&origin)?;
        }
        if let Err(error) = remove_tree(&entry.path()) {
            tracing::warn!(%error, folder = %entry.path().display(), "cannot remove the files of a deleted bucket");
        }
    }
    Ok(())
}
