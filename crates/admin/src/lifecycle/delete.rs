//! Deletes a bucket, or drops its copy on this machine.

use super::Lifecycle;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::registry::BucketConf;
use wizefs_fs::lz::has_stage;
use wizefs_ledger::{BucketId, Statement};
use wizefs_replication::roles::Step;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::removal::Fate;

/// How a bucket is deleted.
#[derive(Debug, Clone, Copy, Default)]
pub struct Deletion {
    pub unmount: bool,
    /// Only the copy on this machine.
    pub copy: bool,
    pub force: bool,
}

impl Lifecycle {
    /// Delete an unmounted bucket, which is kept for its days, or drop a copy. An adopted directory is left alone.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`]; [`Kind::AlreadyMounted`] unless `how.unmount`, then [`Kind::Busy`].
    pub fn delete(&self, name: &BucketName, how: Deletion) -> Result<api::Warned<api::Deleted>> {
        let id = bucket_id(&self.catalog.conf_or_known(name)?.0)?;
        self.holders.withdrawing(Some(id), || self.check_and_delete(name, how))
    }

    fn check_and_delete(&self, name: &BucketName, how: Deletion) -> Result<api::Warned<api::Deleted>> {
        let role = || -> Result<(BucketId, bool)> {
            let conf = self.catalog.conf_or_known(name)?.0;
            Ok((bucket_id(&conf)?, self.local_copies.deletes_only_copy(&conf, how.copy)?))
        };
        let (id, is_copy) = role()?;
        self.ledger.prepare_erasure()?;
        let warning = match self.ledger.bucket(&id)? {
            Some(bucket) if is_copy => self.roles.check(Step::DropCopy(&bucket), how.force)?,
            _ => self.roles.check(Step::Erase(&id), how.force)?,
        };

        let _one_at_a_time = self.catalog.lifecycle.lock();
        if role()? != (id, is_copy) {
            return Err(
                Error::new(Kind::Busy, format!("{name} has just been replaced, or got another home")).hint("try again")
            );
        }
        let _paused = self.copier.pause_new_copies();
        let reply = self.delete_checked(name, Deletion { copy: is_copy, ..how })?;
        // Under stake, this may be the last copy of a deleted bucket. Only `--copy` erases that at once.
        let is_deleted = self.ledger.bucket(&id)?.is_some_and(|bucket| bucket.record.closed);
        let days = if !is_copy || is_deleted && !how.copy {
            self.versions.begin_days(&id)
        } else {
            self.versions.remove(&id).map(|()| 0).map_err(|error| {
                let message = format!("{name} is deleted, but its versions are not erased yet: {error}");
                Error { message, ..error }.hint("wizefs sync tries it again")
            })?
        };
        self.local_copies.set_dropped(&id, is_copy)?;
        self.copier.forget_problems(&id);
        self.local_copies.wake_copying();
        Ok(api::Warned::new(api::Deleted { days, ..reply }, warning))
    }

    /// Record the deletion of a bucket of this node. Its folder moves only after the chain has accepted that, unless `force`.
    fn state_deletion(&self, id: BucketId, force: bool) -> Result<wizefs_ledger::TxId> {
        let is_open = || {
            self.ledger.bucket(&id).map(|found| found.is_some_and(|bucket| !bucket.record.closed)).map_err(Error::from)
        };
        self.holds.refuse(&id)?;
        let txid = if is_open()? { self.chain.state_on_ledger(Statement::DeleteBucket { bucket: id })? } else { id };

        if force || !self.members.has_others() { self.chain.seal_or_keep() } else { self.chain.seal() }?;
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
        let (conf, damage) = self.catalog.conf_or_known(name)?;
        let id = bucket_id(&conf)?;
        let node_ends = match self.buckets.mount_state(name) {
            (api::MountState::Unmounted, _) => false,
            (api::MountState::Mounted, mountpoint) if !how.unmount => {
                let place = mountpoint.unwrap_or_default();
                let text = format!("{name} is mounted at {}", place.display());
                let hint = format!("wizefs unmount {name}, or wizefs delete {name} --unmount");
                return Err(Error::new(Kind::AlreadyMounted, text).hint(hint));
            }
            _ => self.mounts.unmount_now(name, false)?.node_ends,
        };
        self.buckets.refuse_while_detached(name)?;
        self.complete_archive(&conf)?;
        let fate = if how.copy { Fate::Erased } else { Fate::Kept };
        let record = || {
            let txid = if how.copy { id } else { self.state_deletion(id, how.force)? };
            let mut registry = self.catalog.registry.lock();
            if fate == Fate::Kept && damage.is_some() && registry.state_dir(name).is_dir() {
                // An undelete needs the description, and `wizedb.conf` is about to forget it.
                registry.put_bucket(&conf)?;
            }
            Ok(txid)
        };
        let txid = self.versions.without_jobs(&id, || self.removal.remove_bucket(name, &id, fate, record))?;
        self.past_mounts.end_all(&id)?;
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
        if let Some(packs) = self.repositories.packs(&bucket_id(conf)?) {
            packs.set_keeps_replaced(false);
        }
        self.buckets.bucket(&conf.origin)?.fs()?.sync()?;
        self.buckets.close_bucket(&conf.origin)?;
        if is_behind() {
            let text =
                format!("{} does not contain everything that was stored in {}", conf.originpath.display(), conf.origin);
            return Err(
                Error::new(Kind::Archive, text).hint(format!("wizefs mount {0}; wizefs unmount {0}", conf.origin))
            );
        }
        Ok(())
    }
}
