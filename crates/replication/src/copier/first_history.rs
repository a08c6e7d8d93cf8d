//! Decides when a new copy fetches the old versions. It asks each machine that it hears once, until its home has answered.

use super::Copier;

use wizefs_api::error::Result;
use wizefs_ledger::{BucketId, NodeRecord};
use wizefs_storage::buckets::follower::history_row;

impl Copier {
    /// Schedule the first history of a new copy. Returns false if it is too early, and the caller must retry.
    pub(super) fn request_first_history(&self, id: &BucketId) -> Result<bool> {
        if !self.awaits_history(id)? {
            return Ok(true);
        }

        // The present files come first, and the mode for versions must be known.
        if self.copied_or_kept(id)?.is_none() || self.versions.is_unasked(id)? {
            return Ok(false);
        }
        self.local_copies.first_histories.lock().entry(*id).or_default();
        Ok(true)
    }

    /// The new copies that can ask another machine now.
    pub(super) fn due_first_histories(&self) -> Vec<BucketId> {
        let mut waiting = self.local_copies.first_histories.lock().clone();
        waiting.retain(|_, asked| self.downloads.heard_others().iter().any(|node| !asked.contains(&node.number)));
        waiting.into_keys().collect()
    }

    /// Note that a bucket has got all versions that `nodes` offer.
    pub(super) fn note_history_sources(&self, id: &BucketId, nodes: &[NodeRecord]) -> Result<()> {
        match self.local_copies.first_histories.lock().get_mut(id) {
            Some(asked) => asked.extend(nodes.iter().map(|node| node.number)),
            None => return Ok(()),
        }

        let (_, bucket) = self.catalog.bucket_by_id(id)?;
        let has_home = |nodes: &[NodeRecord]| nodes.iter().any(|node| node.wallet == bucket.record.owner);
        if has_home(&self.members.others()) && !has_home(nodes) {
            return Ok(());
        }

        self.ledger.write_local(&[(history_row(id), None)])?;
        self.local_copies.first_histories.lock().remove(id);
        Ok(())
    }

    fn awaits_history(&self, id: &BucketId) -> Result<bool> {
        Ok(self.ledger.local(&history_row(id))?.is_some())
    }
}
