//! Prepares other machines to continue a bucket of this one: with its settings, its files and its versions.

use super::Holders;
use super::waiting::{POLL_INTERVAL, TIMEOUT, Watch};
use crate::local_copies::STUCK;

use std::time::Instant;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::manifest::Part;
use wizefs_ledger::{Bucket, BucketId, NodeRecord, TreePath};
use wizefs_peer::copying::{Holding, HomeSettings, Item, PassedMark, Source};
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::chain::marks::Marks;
use wizefs_storage::snapshots::Snapshots;

impl Holders {
    /// State how the buckets of this machine keep versions and which they have erased, unless the chain has that.
    pub fn state_settings(&self) -> Result<()> {
        if self.agreement.links().is_set_back() || !self.members.has_others() {
            return Ok(());
        }

        for bucket in self.ledger.buckets()? {
            if bucket.record.owner == *self.ledger.own().public() {
                self.repositories.complete_tombstones(&bucket.id)?;
                // Some buckets never get another home, and a new home first adopts the settings of the last one.
                let may_move = self.catalog.refuse_private(&BucketName::new(bucket.record.name.as_str())?).is_ok();
                if may_move && !self.catalog.is_behind(&bucket.id)? {
                    self.repositories.state_settings(&bucket.id)?;
                }
            }
        }
        Ok(())
    }

    /// What a machine with all files up to `position` still lacks to continue a bucket of this one, as a sentence.
    pub(super) fn gap_of_successor(&self, bucket: &Bucket, node: &NodeRecord, position: u64) -> Result<Option<String>> {
        let own = *self.ledger.own().public();
        if bucket.record.owner != own || node.wallet == own || self.agreement.links().is_set_back() {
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
        self.agreement.try_for_newest();
        let (_, bucket) = self.catalog.bucket_by_id(id)?;
        if self.ledger.nodes().unwrap_or_default().get(from).is_none_or(|node| node.wallet != bucket.record.owner) {
            return Err(Error::new(Kind::Unauthorised, "only the home of a bucket sends its settings"));
        }
        Ok(())
    }

    /// Take what the node `from` knows about the foreign contents of its bucket.
    pub fn take_marks(&self, id: &BucketId, from: u64, marks: &[PassedMark]) -> Result<()> {
        self.expect_home_to_send(id, from)?;
        Marks::of(&self.ledger, id).take(marks)
    }

    /// Take the settings that the node `from` has sent to its successor. Those of a stranger wait until this machine is the home.
    pub fn take_settings(&self, id: &BucketId, from: u64, settings: HomeSettings) -> Result<()> {
        self.expect_home_to_send(id, from)?;
        self.repositories.note_home_settings(id, settings)?;
        if let Some(own) = self.members.own_number() {
            self.readers.successors.lock().insert(*id, own);
        }
        if self.ledger.has_strangers() { Ok(()) } else { self.repositories.raise_settings(id, settings) }
    }

    /// Give the future home of a bucket its settings, its marks and all its versions, also those from before it was a reader.
    pub(crate) fn prepare_successor(&self, bucket: &Bucket, new: &NodeRecord) -> Result<()> {
        self.repositories.complete_tombstones(&bucket.id)?;
        let runtime = self.agreement.runtime()?;
        let source = Source { links: self.agreement.links(), node: new.number, bucket: &bucket.id };
        if let Some(settings) = self.repositories.own_settings(&bucket.id)? {
            runtime.block_on(source.send_settings(settings))?;
        }
        let marks = Marks::of(&self.ledger, &bucket.id).to_pass_on()?;
        runtime.block_on(source.send_marks(&marks))?;

        self.readers.successors.lock().insert(bucket.id, new.number);
        let passed = self.pass_versions(bucket, new);
        self.readers.successors.lock().remove(&bucket.id);
        passed
    }

    /// Have a node fetch the versions that it lacks, and wait as long as it makes progress.
    pub(crate) fn pass_versions(&self, bucket: &Bucket, node: &NodeRecord) -> Result<()> {
        let runtime = self.agreement.runtime()?;
        let source = Source { links: self.agreement.links(), node: node.number, bucket: &bucket.id };
        runtime.block_on(source.fetches_versions(true))?;

        let mut watch = Watch::new(TIMEOUT);
        while runtime.block_on(source.fetches_versions(false))? {
            if watch.is_stuck(&self.lacking_on(node, &bucket.id)?, Instant::now()) || self.runner.is_stopping() {
                break;
            }
            self.expect_not_cancelled(&bucket.id)?;
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Wait until one of these machines has all files of a bucket, as long as they make progress. Returns whether one has.
    pub(crate) fn wait_for_any(&self, bucket: &Bucket, nodes: &[NodeRecord]) -> bool {
        // A machine that does not answer has no files.
        nodes.iter().any(|node| matches!(self.wait_for_node(node, bucket, STUCK), Ok(None)))
    }

    /// As [`Holders::end_of`], but after the last snapshot too.
    pub(super) fn end_with_snapshot(&self, id: &BucketId) -> Result<u64> {
        let end = self.end_of(id)?;
        match Snapshots::of(&self.ledger, id).latest()? {
            Some(latest) => Ok(end.max(latest.index + 1)),
            None => Ok(end),
        }
    }

    /// Whether a copy that keeps versions has given up the manifest of the last snapshot before `end`, which this home has.
    fn lacks_last_snapshot(&self, bucket: &Bucket, node: &NodeRecord, end: u64) -> Result<bool> {
        let snapshots = Snapshots::of(&self.ledger, &bucket.id);
        let Some(last) = snapshots.before(end)? else { return Ok(false) };
        let Some(head) = last.record.head() else { return Ok(false) };
        if !self.repositories.is_kept(&bucket.id, head.size, &head.blake3)? {
            return Ok(false);
        }

        let runtime = self.agreement.runtime()?;
        let source = Source { links: self.agreement.links(), node: node.number, bucket: &bucket.id };
        if runtime.block_on(source.holdings(&[item_of(head)?]))? != [Holding::Missing] {
            return Ok(false);
        }
        let Some(keeping) = runtime.block_on(source.keeping())? else { return Ok(false) };

        // In the mode `present`, a newer manifest replaces this one.
        let is_replaced = keeping.mode == VersionsMode::Present && snapshots.from(last.index + 1)?.is_some();
        Ok(keeping.mode != VersionsMode::Off && !is_replaced)
    }
}

/// A request needs a put and a path, but the packs are searched by hash.
pub(crate) fn item_of(part: Part) -> Result<Item> {
    let path = TreePath::new(b"manifest").map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
    Ok(Item { put: wizefs_ledger::Hash([0; 32]), path, size: part.size, blake3: part.blake3 })
}
