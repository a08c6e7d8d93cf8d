//! Prepares other machines to continue a bucket of this one: with its settings, its files and its versions.

use super::waiting::{POLL_INTERVAL, TIMEOUT, Watch};
use super::{Copies, Readers, STUCK};
use crate::error::{Error, Kind, Result};
use crate::node::cluster::Cluster;
use crate::node::errors;
use crate::node::versions::Versions;
use crate::peer::copying::{HomeSettings, Source};
use std::time::Instant;
use wizefs_ledger::{Bucket, BucketId, NodeRecord};

impl Copies<'_> {
    /// Tell the machines that could take over a bucket of this one how it keeps versions and which it has erased, unless they know it.
    pub(crate) fn spread_settings(&self) -> Result<()> {
        if self.links().is_set_back() {
            return Ok(());
        }

        let others = self.heard_others();
        for bucket in self.node.ledger.buckets().map_err(errors::ledger)? {
            if bucket.record.owner != *self.node.wallet.public() {
                self.state.sent_settings.lock().retain(|(id, _), _| *id != bucket.id);
                continue;
            }
            Versions::of(self.node).complete_tombstones(&bucket.id)?;
            for node in &others {
                if Readers::of(self.node).includes(&bucket.id, node.number)?
                    && let Err(error) = self.send_settings(&bucket.id, node, false)
                {
                    // The next survey retries it.
                    tracing::debug!(bucket = %bucket.record.name, node = %node.name, %error, "the settings are not sent");
                }
            }
        }
        Ok(())
    }

    /// Get back the settings that this home had chosen after its root was backed up. Strangers can only raise its days.
    pub(in crate::node) fn recall_settings(&self, id: &BucketId) -> Result<()> {
        let versions = Versions::of(self.node);
        for node in self.heard_others() {
            if !Readers::of(self.node).includes(id, node.number)? {
                continue;
            }

            let source = Source { links: self.links(), node: node.number, bucket: id };
            // A machine that does not answer has none.
            if let Ok(Some(mut settings)) = Cluster::of(self.node).runtime()?.block_on(source.home_settings()) {
                if self.node.ledger.has_strangers() {
                    settings = HomeSettings { mode: versions.mode(id), space: None, ..settings };
                }
                versions.note_home_settings(id, settings)?;
                versions.adopt_home_settings(id)?;
            }
        }
        Ok(())
    }

    pub(crate) fn home_settings(&self, id: &BucketId) -> Result<Option<HomeSettings>> {
        Versions::of(self.node).home_settings(id)
    }

    fn send_settings(&self, id: &BucketId, node: &NodeRecord, is_successor: bool) -> Result<()> {
        let Some(settings) = Versions::of(self.node).own_settings(id)? else { return Ok(()) };
        if !is_successor && self.state.sent_settings.lock().get(&(*id, node.number)) == Some(&settings) {
            return Ok(());
        }

        let source = Source { links: self.links(), node: node.number, bucket: id };
        Cluster::of(self.node).runtime()?.block_on(source.send_settings(settings, is_successor))?;
        self.state.sent_settings.lock().insert((*id, node.number), settings);
        Ok(())
    }

    /// What a machine with all files up to `position` still lacks to continue a bucket of this one, as a sentence.
    pub(super) fn gap_of_successor(&self, bucket: &Bucket, node: &NodeRecord, position: u64) -> Result<Option<String>> {
        let own = *self.node.wallet.public();
        if bucket.record.owner != own || node.wallet == own || self.links().is_set_back() {
            return Ok(None);
        }

        match self.send_settings(&bucket.id, node, false) {
            Ok(()) => {}
            // Releases before 0.2.0 have neither these settings nor snapshots.
            Err(error) if error.kind == Kind::Unsupported => return Ok(None),
            Err(error) => return Ok(Some(format!("{} has not received the settings of versions: {error}", node.name))),
        }

        let remedy = format!("check its space for versions, and run there: wizefs repair {}", bucket.record.name);
        match self.lacks_last_snapshot(bucket, node, position) {
            Ok(false) => Ok(None),
            Ok(true) => Ok(Some(format!("{} has all files, but not the last snapshot; {remedy}", node.name))),
            Err(error) if error.kind == Kind::Unsupported => Ok(None),
            Err(error) => Ok(Some(format!("cannot check whether {} has the last snapshot: {error}", node.name))),
        }
    }

    /// Take the settings that the node `from` has sent. Those of a stranger wait until this machine is the home.
    pub(crate) fn take_settings(
        &self,
        id: &BucketId,
        from: u64,
        settings: HomeSettings,
        is_successor: bool,
    ) -> Result<()> {
        Cluster::of(self.node).try_for_newest();
        let (_, bucket) = self.bucket_by_id(id)?;
        if self.node.ledger.nodes().unwrap_or_default().get(from).is_none_or(|node| node.wallet != bucket.record.owner)
        {
            return Err(Error::new(Kind::Unauthorised, "only the home of a bucket sends its settings"));
        }

        let versions = Versions::of(self.node);
        versions.note_home_settings(id, settings)?;
        if is_successor && let Some(own) = Cluster::of(self.node).own_number() {
            self.state.successors.lock().insert(*id, own);
        }
        if is_successor && !self.node.ledger.has_strangers() { versions.adopt_home_settings(id) } else { Ok(()) }
    }

    /// Give the future home of a bucket its settings and all its versions, also those from before it was a reader.
    pub(in crate::node) fn prepare_successor(&self, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        Versions::of(self.node).complete_tombstones(&bucket.id)?;
        self.send_settings(&bucket.id, new, true)?;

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
