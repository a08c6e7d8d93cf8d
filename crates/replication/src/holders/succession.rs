//! Prepares other machines to continue a bucket of this one: with its settings, its files and its versions.

use super::waiting::{POLL_INTERVAL, TIMEOUT, Watch};
use super::{Copies, STUCK};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::chain::marks::Marks;
use crate::node::cluster::Cluster;
use crate::node::versions::Versions;
use crate::peer::copying::{HomeSettings, PassedMark, Source};
use std::time::Instant;
use wizefs_ledger::{Bucket, BucketId, NodeRecord};

impl Copies<'_> {
    /// State how the buckets of this machine keep versions and which they have erased, unless the chain has that.
    pub(crate) fn state_settings(&self) -> Result<()> {
        if self.links().is_set_back() || !Cluster::of(self.node).has_others() {
            return Ok(());
        }

        for bucket in self.node.ledger.buckets()? {
            if bucket.record.owner == *self.node.wallet.public() {
                Versions::of(self.node).complete_tombstones(&bucket.id)?;
                // Some buckets never get another home, and a new home first adopts the settings of the last one.
                let may_move = self.node.refuse_private(&BucketName::new(bucket.record.name.as_str())?).is_ok();
                if may_move && !self.is_behind(&bucket.id)? {
                    Versions::of(self.node).state_settings(&bucket.id)?;
                }
            }
        }
        Ok(())
    }

    /// What a machine with all files up to `position` still lacks to continue a bucket of this one, as a sentence.
    pub(super) fn gap_of_successor(&self, bucket: &Bucket, node: &NodeRecord, position: u64) -> Result<Option<String>> {
        let own = *self.node.wallet.public();
        if bucket.record.owner != own || node.wallet == own || self.links().is_set_back() {
            return Ok(None);
        }

        let remedy = format!("check its space for versions, and run there: wizefs repair {}", bucket.record.name);
        match self.lacks_last_snapshot(bucket, node, position) {
            Ok(false) => Ok(None),
            Ok(true) => Ok(Some(format!("{} has all files, but not the last snapshot; {remedy}", node.name))),
            Err(error) => Ok(Some(format!("cannot check whether {} has the last snapshot: {error}", node.name))),
        }
    }

    fn expect_home_to_send(&self, id: &BucketId, from: u64) -> Result<()> {
        Cluster::of(self.node).try_for_newest();
        let (_, bucket) = self.bucket_by_id(id)?;
        if self.node.ledger.nodes().unwrap_or_default().get(from).is_none_or(|node| node.wallet != bucket.record.owner)
        {
            return Err(Error::new(Kind::Unauthorised, "only the home of a bucket sends its settings"));
        }
        Ok(())
    }

    /// Take what the node `from` knows about the foreign contents of its bucket.
    pub(crate) fn take_marks(&self, id: &BucketId, from: u64, marks: &[PassedMark]) -> Result<()> {
        self.expect_home_to_send(id, from)?;
        Marks::of(&self.node.ledger, id).take(marks)
    }

    /// Take the settings that the node `from` has sent to its successor. Those of a stranger wait until this machine is the home.
    pub(crate) fn take_settings(&self, id: &BucketId, from: u64, settings: HomeSettings) -> Result<()> {
        self.expect_home_to_send(id, from)?;
        let versions = Versions::of(self.node);
        versions.note_home_settings(id, settings)?;
        if let Some(own) = Cluster::of(self.node).own_number() {
            self.state.successors.lock().insert(*id, own);
        }
        if self.node.ledger.has_strangers() { Ok(()) } else { versions.raise_settings(id, settings) }
    }

    /// Give the future home of a bucket its settings, its marks and all its versions, also those from before it was a reader.
    pub(in crate::node) fn prepare_successor(&self, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        Versions::of(self.node).complete_tombstones(&bucket.id)?;
        let runtime = Cluster::of(self.node).runtime()?;
        let source = Source { links: self.links(), node: new.number, bucket: &bucket.id };
        if let Some(settings) = Versions::of(self.node).own_settings(&bucket.id)? {
            runtime.block_on(source.send_settings(settings))?;
        }
        let marks = Marks::of(&self.node.ledger, &bucket.id).to_pass_on()?;
        runtime.block_on(source.send_marks(&marks))?;

        self.state.successors.lock().insert(bucket.id, new.number);
        let passed = self.pass_versions(bucket, new);
        self.state.successors.lock().remove(&bucket.id);
        passed
    }

    /// Have a node fetch the versions that it lacks, and wait as long as it makes progress.
    pub(in crate::node) fn pass_versions(&self, bucket: &Bucket, node: &NodeRecord) -> Result<()> {
        let runtime = Cluster::of(self.node).runtime()?;
        let source = Source { links: self.links(), node: node.number, bucket: &bucket.id };
        runtime.block_on(source.fetches_versions(true))?;

        let mut watch = Watch::new(TIMEOUT);
        while runtime.block_on(source.fetches_versions(false))? {
            if watch.is_stuck(&self.lacking_on(node, &bucket.id)?, Instant::now()) || self.node.is_stopping() {
                break;
            }
            self.expect_not_cancelled(&bucket.id)?;
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Wait until one of these machines has all files of a bucket, as long as they make progress. Returns whether one has.
    pub(in crate::node) fn wait_for_any(&self, bucket: &Bucket, nodes: &[NodeRecord]) -> bool {
        // A machine that does not answer has no files.
        nodes.iter().any(|node| matches!(self.wait_for_node(node, bucket, STUCK), Ok(None)))
    }
}
