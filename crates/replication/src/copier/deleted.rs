//! Follows the deletions and undeletions on other machines. A former home first sets aside what only it may have.

use super::Copier;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_datadir::root::rows::Base;
use wizefs_ledger::{Bucket, BucketId, Label};
use wizefs_storage::buckets::replaced::Replaced;
use wizefs_storage::catalog::conf::bucket_id;
use wizefs_storage::removal::Fate;

/// The buckets on the chain, and those on this machine.
pub(super) type Inventory = (Vec<(BucketId, Label)>, Vec<BucketName>);

impl Copier {
    /// Remove the buckets that were deleted at their homes. `on_chain` are the others. Returns whether none is left. Nothing is read
    /// unless a bucket has come or gone, because this runs after each block.
    pub(super) fn drop_deleted(&self, on_chain: &[Bucket]) -> Result<bool> {
        let named = on_chain.iter().map(|bucket| (bucket.id, bucket.record.name.clone()));
        let inventory: Inventory = (named.collect(), self.catalog.bucket_names());
        if *self.without_deleted.lock() == inventory {
            return Ok(true);
        }
        let mut is_done = true;
        for name in &inventory.1 {
            let Ok(id) = self.catalog.conf(name).and_then(|conf| bucket_id(&conf)) else { continue };
            let known = self.ledger.bucket(&id)?;
            match known {
                None if self.catalog.base(&id)? == Some(Base::Abandoned) => self.set_bucket_aside(name, &id)?,
                Some(bucket) if self.must_go(&bucket)? => {
                    is_done &= self.note_outcome(&bucket, self.drop_copy(name, &bucket));
                }
                _ => {}
            }
        }
        for bucket in self.catalog.unsettled_folders()? {
            is_done &= self.note_outcome(&bucket, self.removal.settle_folder(&bucket.id).map(|()| true));
        }
        if is_done {
            *self.without_deleted.lock() = inventory;
        }
        Ok(is_done)
    }

    /// No stranger deletes anything here. A home has removed its own bucket already, unless its root was restored from a backup.
    fn must_go(&self, bucket: &Bucket) -> Result<bool> {
        let is_own = bucket.record.owner == *self.ledger.own().public();
        let follows = if is_own { self.catalog.base(&bucket.id)?.is_some() } else { !self.ledger.has_strangers() };
        Ok(bucket.record.closed && follows)
    }

    /// Returns false while it is under a hold. Before rules 3, the chain accepts the deletion of such a bucket.
    fn drop_copy(&self, name: &BucketName, bucket: &Bucket) -> Result<bool> {
        if self.holds.get(&bucket.id)?.is_some() {
            return Ok(false);
        }

        let conf = self.catalog.conf(name)?;
        let is_left_alone = conf.adopted && conf.kind()? == BucketKind::Loopback;
        if !is_left_alone && (self.catalog.was_home(&bucket.id)? || !self.catalog.is_copy(&bucket.id)?) {
            self.end_changes(name, bucket)?;
            self.set_own_work_aside(name, bucket, &self.buckets.stored_bucket(name)?.fs()?.stored())?;
        }

        // A copy returns with its place and its mounts. The folder of a home that was restored lacks the last files.
        let is_own = bucket.record.owner == *self.ledger.own().public();
        self.remove_here(name, &bucket.id, if is_own { Fate::Erased } else { Fate::Kept }, || Ok(()))?;
        self.repositories.changed(&bucket.id);
        tracing::info!(bucket = %name, "deleted, because its home deleted it");
        Ok(true)
    }

    /// Move the folder of a bucket that the chain does not know to `ROOT/replaced`. An adopted folder stays where it is.
    fn set_bucket_aside(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        let conf = self.catalog.conf(name)?;
        let replaced = Replaced::new(&self.buckets, name)?;
        let stays =
            if conf.adopted { format!(" (its files stay in {})", conf.originpath.display()) } else { String::new() };
        self.report_aside(
            name,
            &replaced,
            &format!("the bucket {name}, which the recovered chain does not have{stays}"),
        )?;

        let folder = self.catalog.registry.lock().state_dir(name);
        self.remove_here(name, id, Fate::Erased, || replaced.take(&folder))?;
        let versions = self.catalog.versions_folder().join(id.to_string());
        if versions.exists() { replaced.take_as(&versions, "versions") } else { Ok(()) }
    }

    /// Unmount a bucket and remove it. `save` runs when it is closed.
    fn remove_here(
        &self,
        name: &BucketName,
        id: &BucketId,
        fate: Fate,
        save: impl FnOnce() -> Result<()>,
    ) -> Result<()> {
        let _one_at_a_time = self.catalog.lifecycle.lock();
        if self.buckets.mount_state(name).0 != api::MountState::Unmounted {
            self.mounts.unmount_now(name, true)?;
        }
        self.removal.remove_bucket(name, id, fate, save)?;
        self.forget_problems(id);
        Ok(())
    }

    /// Forget why a copy was not up to date, because it is gone.
    pub fn forget_problems(&self, id: &BucketId) {
        self.local_copies.problems.lock().remove(id);
        self.local_copies.failures.lock().remove(id);
        self.kept_until.lock().remove(id);
    }
}
