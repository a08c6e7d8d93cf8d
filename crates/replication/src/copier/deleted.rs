//! Follows the deletions and undeletions on other machines. A former home first sets aside what only it may have.

use super::Copies;
use crate::api;
use crate::error::Result;
use crate::name::{BucketKind, BucketName};
use crate::node::buckets::conf::bucket_id;
use crate::node::buckets::removal::Fate;
use crate::node::files::replaced::Replaced;
use crate::node::versions::Holds;
use crate::node::versions::Versions;
use crate::root::rows::Base;
use wizefs_ledger::{Bucket, BucketId, Label};

/// The buckets on the chain, and those on this machine.
pub(super) type Inventory = (Vec<(BucketId, Label)>, Vec<BucketName>);

impl Copies<'_> {
    /// Remove the buckets that were deleted at their homes. `on_chain` are the others. Returns whether none is left. Nothing is read
    /// unless a bucket has come or gone, because this runs after each block.
    pub(super) fn drop_deleted(&self, on_chain: &[Bucket]) -> Result<bool> {
        let named = on_chain.iter().map(|bucket| (bucket.id, bucket.record.name.clone()));
        let inventory: Inventory = (named.collect(), self.node.bucket_names());
        if *self.state.without_deleted.lock() == inventory {
            return Ok(true);
        }
        let mut is_done = true;
        for name in &inventory.1 {
            let Ok(id) = self.node.conf(name).and_then(|conf| bucket_id(&conf)) else { continue };
            let known = self.node.ledger.bucket(&id)?;
            match known {
                None if self.base(&id)? == Some(Base::Abandoned) => self.set_bucket_aside(name, &id)?,
                Some(bucket) if self.must_go(&bucket)? => {
                    is_done &= self.note_outcome(&bucket, self.drop_copy(name, &bucket));
                }
                _ => {}
            }
        }
        for bucket in self.node.unsettled_folders()? {
            is_done &= self.note_outcome(&bucket, self.node.settle_folder(&bucket.id).map(|()| true));
        }
        if is_done {
            *self.state.without_deleted.lock() = inventory;
        }
        Ok(is_done)
    }

    /// No stranger deletes anything here. A home has removed its own bucket already, unless its root was restored from a backup.
    fn must_go(&self, bucket: &Bucket) -> Result<bool> {
        let is_own = bucket.record.owner == *self.node.wallet.public();
        let follows = if is_own { self.base(&bucket.id)?.is_some() } else { !self.node.ledger.has_strangers() };
        Ok(bucket.record.closed && follows)
    }

    /// Returns false while it is under a hold. Before rules 3, the chain accepts the deletion of such a bucket.
    fn drop_copy(&self, name: &BucketName, bucket: &Bucket) -> Result<bool> {
        if Holds::of(self.node).get(&bucket.id)?.is_some() {
            return Ok(false);
        }

        let conf = self.node.conf(name)?;
        let is_left_alone = conf.adopted && conf.kind()? == BucketKind::Loopback;
        if !is_left_alone && (self.was_home(&bucket.id)? || !self.is_copy(&bucket.id)?) {
            self.end_changes(name, bucket)?;
            self.set_own_work_aside(name, bucket, &self.node.stored_bucket(name)?.fs()?.stored())?;
        }

        // A copy returns with its place and its mounts. The folder of a home that was restored lacks the last files.
        let is_own = bucket.record.owner == *self.node.wallet.public();
        self.remove_here(name, &bucket.id, if is_own { Fate::Erased } else { Fate::Kept }, || Ok(()))?;
        Versions::of(self.node).changed(&bucket.id);
        tracing::info!(bucket = %name, "deleted, because its home deleted it");
        Ok(true)
    }

    /// Move the folder of a bucket that the chain does not know to `ROOT/replaced`. An adopted folder stays where it is.
    fn set_bucket_aside(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        let conf = self.node.conf(name)?;
        let replaced = Replaced::new(self.node, name)?;
        let stays =
            if conf.adopted { format!(" (its files stay in {})", conf.originpath.display()) } else { String::new() };
        self.report_aside(
            name,
            &replaced,
            &format!("the bucket {name}, which the recovered chain does not have{stays}"),
        )?;

        let folder = self.node.registry.lock().state_dir(name);
        self.remove_here(name, id, Fate::Erased, || replaced.take(&folder))?;
        let versions = Versions::of(self.node).folder().join(id.to_string());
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
        let _one_at_a_time = self.node.lifecycle.lock();
        if self.node.mount_state(name).0 != api::MountState::Unmounted {
            self.node.unmount_now(name, true)?;
        }
        self.node.remove_bucket(name, id, fate, save)?;
        self.forget_problems(id);
        Ok(())
    }

    /// Forget why a copy was not up to date, because it is gone.
    pub(in crate::node) fn forget_problems(&self, id: &BucketId) {
        self.state.problems.lock().remove(id);
        self.state.failures.lock().remove(id);
        self.state.kept_until.lock().remove(id);
    }
}
