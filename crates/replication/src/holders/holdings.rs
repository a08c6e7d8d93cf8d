//! Which machine has which version.

use super::Holders;
use crate::downloads::holdings::{PAGE, is_key_file};
use std::ops::ControlFlow;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Result};
use wizefs_ledger::{Bucket, BucketId, NodeRecord};
use wizefs_peer::copying::{Holding, Item};
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::exclusions::Exclusions;
use wizefs_storage::ledger_paths::bucket_path;

impl Holders {
    /// Say which of these versions this machine has.
    pub fn own_holdings(&self, id: &BucketId, items: &[Item]) -> Result<Vec<Holding>> {
        let (_, bucket) = self.catalog.bucket_by_id(id)?;
        let mut holdings = items
            .iter()
            .take(PAGE)
            .map(|item| self.downloads.holding(&bucket, item))
            .collect::<Result<Vec<Holding>>>()?;
        if self.withdrawals.lock().iter().any(|bucket| bucket.is_none_or(|bucket| bucket == *id)) {
            holdings
                .iter_mut()
                .filter(|holding| **holding == Holding::Kept)
                .for_each(|holding| *holding = Holding::Leaving);
        }
        Ok(holdings)
    }

    /// While `work` runs, report the contents of one bucket, or of all, as leaving. So two machines cannot drop the last two copies at once.
    pub fn withdrawing<T>(&self, bucket: Option<BucketId>, work: impl FnOnce() -> T) -> T {
        self.withdrawals.lock().push(bucket);
        let result = work();

        let mut withdrawals = self.withdrawals.lock();
        if let Some(at) = withdrawals.iter().position(|other| *other == bucket) {
            withdrawals.swap_remove(at);
        }
        result
    }

    /// The old versions that are in the state `holding` on this machine.
    pub(crate) fn versions_that_are(&self, bucket: &Bucket, holding: Holding) -> Result<Vec<Item>> {
        // Under a hold, the mode `present` keeps replaced contents too.
        if self.repositories.mode(&bucket.id) != VersionsMode::On && !self.downloads.is_held(bucket)? {
            return Ok(Vec::new());
        }
        let since = if holding == Holding::Missing { self.downloads.reader_since(&bucket.id)? } else { 0 };
        self.those_that_are(bucket, self.replaced_items(bucket, since)?, holding)
    }

    /// The versions that were replaced from a position on. A replaced key file is not one.
    fn replaced_items(&self, bucket: &Bucket, since: u64) -> Result<Vec<Item>> {
        let mut items: Vec<Item> = Vec::new();
        let scanned = self.readers.past_of(&bucket.id)?.replaced(&self.ledger, since, &mut |row| {
            if row.size > 0 && !is_key_file(bucket, &row.path) {
                items.push(row.into());
            }
            ControlFlow::Continue(())
        });
        scanned?;
        Ok(items)
    }

    fn those_that_are(&self, bucket: &Bucket, items: Vec<Item>, holding: Holding) -> Result<Vec<Item>> {
        let mut chosen: Vec<Item> = Vec::new();
        for item in items {
            if self.downloads.holding(bucket, &item)? == holding {
                chosen.push(item);
            }
        }
        Ok(chosen)
    }

    fn lacking_on_all(&self, bucket: &Bucket, nodes: &[NodeRecord], items: Vec<Item>) -> Result<Vec<Item>> {
        let is_held = self.downloads.is_held(bucket)?;
        let found = self.downloads.elsewhere(bucket, nodes, &items)?;
        Ok(items
            .into_iter()
            .zip(found)
            .filter(|(_, found)| if is_held { !found.is_kept } else { !found.is_dispensable() })
            .map(|(item, _)| item)
            .collect())
    }

    /// The old versions that this machine has, and none of `nodes`.
    pub(crate) fn versions_only_here(&self, bucket: &Bucket, nodes: &[NodeRecord]) -> Result<Vec<Item>> {
        self.lacking_on_all(bucket, nodes, self.versions_that_are(bucket, Holding::Kept)?)
    }

    /// The present files that this machine has, and none of `nodes`.
    pub(crate) fn files_only_here(&self, bucket: &Bucket, nodes: &[NodeRecord]) -> Result<Vec<Item>> {
        let mut lacking = self.lacking_on_all(bucket, nodes, self.present_items(&bucket.id)?)?;
        // The home may have replaced some of them meanwhile.
        self.agreement.try_for_newest();
        lacking.retain(|item| {
            bucket_path(&item.path)
                .and_then(|path| self.downloads.is_at(&bucket.id, &path, item.wanted()))
                .unwrap_or(true)
        });
        if bucket.record.owner == *self.ledger.own().public() && !self.catalog.is_unchecked(&bucket.id)? {
            // They count even if their disk is absent now.
            return Ok(lacking);
        }
        self.those_that_are(bucket, lacking, Holding::Kept)
    }

    pub(crate) fn present_items(&self, id: &BucketId) -> Result<Vec<Item>> {
        let exclusions = Exclusions::of(&self.buckets, id)?;
        let mut items: Vec<Item> = Vec::new();
        let visited = self.ledger.entries(id, &mut |path, entry| {
            // After an error, the file counts.
            if !exclusions.covers_entry(&self.chain, path.as_bytes(), entry).unwrap_or(false) {
                items.extend(Item::of(path, entry));
            }
            ControlFlow::Continue(())
        });
        visited.map_err(Error::from).map(|()| items)
    }

    /// The versions with tombstones that only `node` could restore.
    pub(crate) fn erased_but_kept_on(&self, bucket: &Bucket, node: &NodeRecord) -> Result<Vec<Item>> {
        let items = self.those_that_are(bucket, self.replaced_items(bucket, 0)?, Holding::Erased)?;
        let found = self.downloads.elsewhere(bucket, std::slice::from_ref(node), &items)?;
        Ok(items
            .into_iter()
            .zip(found)
            .filter(|(_, found)| found.is_kept && found.has_tombstone)
            .map(|(item, _)| item)
            .collect())
    }
}
