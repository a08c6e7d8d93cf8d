//! Which machine has which version.

use super::Copies;
use super::mirror::bucket_path;
use super::rollback::is_key_file;
use super::versions::is_away;
use crate::api::VersionsMode;
use crate::error::{Error, Result};
use crate::node::cluster::Cluster;
use crate::node::exclusions::Exclusions;
use crate::node::files::stored::StoredFiles;
use crate::node::versions::{Holds, Versions};
use crate::peer::copying::{Holding, Item, Source};
use std::ops::ControlFlow;
use wizefs_ledger::{Bucket, BucketId, NodeRecord, TxId};

/// The number of versions in one question.
const PAGE: usize = 256;

/// What some other machines say about one version.
#[derive(Clone, Copy, Default)]
pub(super) struct Elsewhere {
    pub(super) is_kept: bool,
    /// Whether it can be fetched, if only from a machine that is leaving.
    pub(super) is_offered: bool,
    /// Whether one of the machines went away before it answered.
    pub(super) is_unanswered: bool,
    has_tombstone: bool,
}

impl Elsewhere {
    /// Whether nothing is lost if this machine gives it up.
    pub(super) fn is_dispensable(self) -> bool {
        self.is_kept || self.has_tombstone
    }
}

impl Copies<'_> {
    /// Say which of these versions this machine has.
    pub(crate) fn own_holdings(&self, id: &BucketId, items: &[Item]) -> Result<Vec<Holding>> {
        let (_, bucket) = self.bucket_by_id(id)?;
        let mut holdings =
            items.iter().take(PAGE).map(|item| self.holding(&bucket, item)).collect::<Result<Vec<Holding>>>()?;
        if self.state.withdrawals.lock().iter().any(|bucket| bucket.is_none_or(|bucket| bucket == *id)) {
            holdings
                .iter_mut()
                .filter(|holding| **holding == Holding::Kept)
                .for_each(|holding| *holding = Holding::Leaving);
        }
        Ok(holdings)
    }

    /// While `work` runs, report the contents of one bucket, or of all, as leaving. So two machines cannot drop the last two copies at once.
    pub(crate) fn withdrawing<T>(&self, bucket: Option<BucketId>, work: impl FnOnce() -> T) -> T {
        self.state.withdrawals.lock().push(bucket);
        let result = work();

        let mut withdrawals = self.state.withdrawals.lock();
        if let Some(at) = withdrawals.iter().position(|other| *other == bucket) {
            withdrawals.swap_remove(at);
        }
        result
    }

    pub(super) fn holding(&self, bucket: &Bucket, item: &Item) -> Result<Holding> {
        let versions = Versions::of(self.node);
        if item.size == 0 || versions.is_kept(&bucket.id, item.size, &item.blake3)? || self.has_as_file(bucket, item)? {
            return Ok(Holding::Kept);
        }

        Ok(if self.is_erased(bucket, &item.put)? { Holding::Erased } else { Holding::Missing })
    }

    fn has_as_file(&self, bucket: &Bucket, item: &Item) -> Result<bool> {
        let path = bucket_path(&item.path)?;
        if !self.is_at(&bucket.id, &path, item.wanted())?
            || !self.has_files_of(bucket)
            || self.is_awaited(&bucket.id, &path)?
        {
            return Ok(false);
        }
        // A file that cannot be opened is missing. Reading large ones would take too long for an answer.
        let is_intact =
            |content: wizefs_fs::Verified| item.size >= super::download::SMALL_BYTES || content.check().is_ok();
        Ok(StoredFiles::of(self.node, bucket).is_ok_and(|files| files.open(&path, item.wanted()).is_ok_and(is_intact)))
    }

    /// The other machines that have answered lately.
    pub(in crate::node) fn heard_others(&self) -> Vec<NodeRecord> {
        let mut others = Cluster::of(self.node).others();
        others.retain(|node| self.links().heard(node.number).0);
        others
    }

    /// Ask these machines about each of `items`. One that does not answer has none of them.
    pub(super) fn elsewhere(&self, bucket: &Bucket, nodes: &[NodeRecord], items: &[Item]) -> Result<Vec<Elsewhere>> {
        let tombstones = Versions::of(self.node).tombstones(&bucket.id)?;
        let unasked =
            |item: &Item| Elsewhere { has_tombstone: tombstones.puts.contains(&item.put), ..Elsewhere::default() };
        let mut found: Vec<Elsewhere> = items.iter().map(unasked).collect();

        for node in nodes {
            if !super::Readers::of(self.node).includes(&bucket.id, node.number)? {
                continue;
            }
            let source = Source { links: self.links(), node: node.number, bucket: &bucket.id };
            for (number, page) in items.chunks(PAGE).enumerate() {
                let remaining = &mut found[number * PAGE..];
                let holdings = match Cluster::of(self.node).runtime()?.block_on(source.holdings(page)) {
                    Ok(holdings) => holdings,
                    Err(error) => {
                        remaining.iter_mut().for_each(|found| found.is_unanswered |= is_away(&error));
                        break;
                    }
                };
                for (found, holding) in remaining[..page.len()].iter_mut().zip(holdings) {
                    found.is_kept |= holding == Holding::Kept;
                    found.is_offered |= matches!(holding, Holding::Kept | Holding::Leaving);
                }
            }
        }
        Ok(found)
    }

    /// The old versions that are in the state `holding` on this machine.
    pub(super) fn versions_that_are(&self, bucket: &Bucket, holding: Holding) -> Result<Vec<Item>> {
        // Under a hold, the mode `present` keeps replaced contents too.
        if Versions::of(self.node).mode(&bucket.id) != VersionsMode::On && !self.is_held(bucket)? {
            return Ok(Vec::new());
        }
        let since = if holding == Holding::Missing { self.reader_since(&bucket.id)? } else { 0 };
        self.those_that_are(bucket, self.replaced_items(bucket, since)?, holding)
    }

    /// The versions that were replaced from a position on. A replaced key file is not one.
    fn replaced_items(&self, bucket: &Bucket, since: u64) -> Result<Vec<Item>> {
        let mut items: Vec<Item> = Vec::new();
        let scanned = self.past_of(&bucket.id)?.replaced(&self.node.ledger, since, &mut |row| {
            if row.size > 0 && !is_key_file(bucket, &row.path) {
                items.push(row.into());
            }
            ControlFlow::Continue(())
        });
        scanned?;
        Ok(items)
    }

    fn is_held(&self, bucket: &Bucket) -> Result<bool> {
        Ok(Holds::of(self.node).get(&bucket.id)?.is_some())
    }

    fn those_that_are(&self, bucket: &Bucket, items: Vec<Item>, holding: Holding) -> Result<Vec<Item>> {
        let mut chosen: Vec<Item> = Vec::new();
        for item in items {
            if self.holding(bucket, &item)? == holding {
                chosen.push(item);
            }
        }
        Ok(chosen)
    }

    fn lacking_on_all(&self, bucket: &Bucket, nodes: &[NodeRecord], items: Vec<Item>) -> Result<Vec<Item>> {
        let is_held = self.is_held(bucket)?;
        let found = self.elsewhere(bucket, nodes, &items)?;
        Ok(items
            .into_iter()
            .zip(found)
            .filter(|(_, found)| if is_held { !found.is_kept } else { !found.is_dispensable() })
            .map(|(item, _)| item)
            .collect())
    }

    /// The old versions that this machine has, and none of `nodes`.
    pub(in crate::node) fn versions_only_here(&self, bucket: &Bucket, nodes: &[NodeRecord]) -> Result<Vec<Item>> {
        self.lacking_on_all(bucket, nodes, self.versions_that_are(bucket, Holding::Kept)?)
    }

    /// The present files that this machine has, and none of `nodes`.
    pub(in crate::node) fn files_only_here(&self, bucket: &Bucket, nodes: &[NodeRecord]) -> Result<Vec<Item>> {
        let mut lacking = self.lacking_on_all(bucket, nodes, self.present_items(&bucket.id)?)?;
        // The home may have replaced some of them meanwhile.
        Cluster::of(self.node).try_for_newest();
        lacking.retain(|item| {
            bucket_path(&item.path).and_then(|path| self.is_at(&bucket.id, &path, item.wanted())).unwrap_or(true)
        });
        if bucket.record.owner == *self.node.wallet.public() && !self.is_unchecked(&bucket.id)? {
            // They count even if their disk is absent now.
            return Ok(lacking);
        }
        self.those_that_are(bucket, lacking, Holding::Kept)
    }

    pub(super) fn present_items(&self, id: &BucketId) -> Result<Vec<Item>> {
        let exclusions = Exclusions::of(self.node, id)?;
        let mut items: Vec<Item> = Vec::new();
        let visited = self.node.ledger.entries(id, &mut |path, entry| {
            // After an error, the file counts.
            if !exclusions.covers_entry(self.node, path.as_bytes(), entry).unwrap_or(false) {
                items.extend(Item::of(path, entry));
            }
            ControlFlow::Continue(())
        });
        visited.map_err(Error::from).map(|()| items)
    }

    /// Whether this machine must not fetch a version, because it was erased here or on a home.
    pub(in crate::node) fn is_erased(&self, bucket: &Bucket, put: &TxId) -> Result<bool> {
        let versions = Versions::of(self.node);
        if versions.tombstones(&bucket.id)?.puts.contains(put) {
            return Ok(true);
        }

        // A held version must be able to move to a machine that has once erased it to free space.
        Ok(versions.is_forgotten(&bucket.id, put)? && !self.is_held(bucket)?)
    }

    /// The versions with tombstones that only `node` could restore.
    pub(in crate::node) fn erased_but_kept_on(&self, bucket: &Bucket, node: &NodeRecord) -> Result<Vec<Item>> {
        let items = self.those_that_are(bucket, self.replaced_items(bucket, 0)?, Holding::Erased)?;
        let found = self.elsewhere(bucket, std::slice::from_ref(node), &items)?;
        Ok(items
            .into_iter()
            .zip(found)
            .filter(|(_, found)| found.is_kept && found.has_tombstone)
            .map(|(item, _)| item)
            .collect())
    }
}
