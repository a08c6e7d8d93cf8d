//! Decides when a new copy fetches the old versions. It asks each machine that it hears once, until its home has answered.

use super::Copies;
use super::sink::history_row;
use crate::error::Result;
use crate::node::cluster::Cluster;
use crate::node::versions::Versions;
use std::collections::{BTreeMap, BTreeSet};
use wizefs_ledger::{BucketId, NodeRecord};

/// For each new copy that is ready for the old versions: the numbers of the nodes that it has asked.
pub(super) type FirstHistories = BTreeMap<BucketId, BTreeSet<u64>>;

impl Copies<'_> {
    /// Schedule the first history of a new copy. Returns false if it is too early, and the caller must retry.
    pub(super) fn request_first_history(&self, id: &BucketId) -> Result<bool> {
        if !self.awaits_history(id)? {
            return Ok(true);
        }

        // The present files come first, and the mode for versions must be known.
        if self.copied_or_kept(id)?.is_none() || Versions::of(self.node).is_unasked(id)? {
            return Ok(false);
        }
        self.state.first_histories.lock().entry(*id).or_default();
        Ok(true)
    }

    /// The new copies that can ask another machine now.
    pub(super) fn due_first_histories(&self) -> Vec<BucketId> {
        let mut waiting = self.state.first_histories.lock().clone();
        waiting.retain(|_, asked| self.heard_others().iter().any(|node| !asked.contains(&node.number)));
        waiting.into_keys().collect()
    }

    /// Note that a bucket has got all versions that `nodes` offer.
    pub(super) fn note_history_sources(&self, id: &BucketId, nodes: &[NodeRecord]) -> Result<()> {
        match self.state.first_histories.lock().get_mut(id) {
            Some(asked) => asked.extend(nodes.iter().map(|node| node.number)),
            None => return Ok(()),
        }

        let (_, bucket) = self.bucket_by_id(id)?;
        let has_home = |nodes: &[NodeRecord]| nodes.iter().any(|node| node.wallet == bucket.record.owner);
        if has_home(&Cluster::of(self.node).others()) && !has_home(nodes) {
            return Ok(());
        }

        self.node.ledger.write_local(&[(history_row(id), None)])?;
        self.state.first_histories.lock().remove(id);
        Ok(())
    }

    fn awaits_history(&self, id: &BucketId) -> Result<bool> {
        Ok(self.node.ledger.local(&history_row(id))?.is_some())
    }
}
