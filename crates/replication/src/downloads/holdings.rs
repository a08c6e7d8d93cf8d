//! Which versions this machine has, and which of them the others offer.

use super::Downloads;
use crate::readers::is_away;
use wizefs_api::error::Result;
use wizefs_fs::BucketPath;
use wizefs_fs::sealed::KEY_FILE;
use wizefs_ledger::{Bucket, BucketId, BucketKind, NodeRecord, TreePath};
use wizefs_peer::Wanted;
use wizefs_peer::copying::{Holding, Item, Source};
use wizefs_storage::buckets::follower::{Marks, ToDo};
use wizefs_storage::buckets::stored::StoredFiles;
use wizefs_storage::content_source::ContentSource;
use wizefs_storage::ledger_paths::{bucket_path, tree_path};

/// The number of versions in one question.
pub(crate) const PAGE: usize = 256;

/// What some other machines say about one version.
#[derive(Clone, Copy, Default)]
pub(crate) struct Elsewhere {
    pub(crate) is_kept: bool,
    /// Whether it can be fetched, if only from a machine that is leaving.
    pub(crate) is_offered: bool,
    /// Whether one of the machines went away before it answered.
    pub(crate) is_unanswered: bool,
    pub(crate) has_tombstone: bool,
}

impl Elsewhere {
    /// Whether nothing is lost if this machine gives it up.
    pub(crate) fn is_dispensable(self) -> bool {
        self.is_kept || self.has_tombstone
    }
}

impl Downloads {
    pub(crate) fn holding(&self, bucket: &Bucket, item: &Item) -> Result<Holding> {
        if item.size == 0
            || self.repositories.is_kept(&bucket.id, item.size, &item.blake3)?
            || self.has_as_file(bucket, item)?
        {
            return Ok(Holding::Kept);
        }

        Ok(if self.is_erased(bucket, &item.put)? { Holding::Erased } else { Holding::Missing })
    }

    fn has_as_file(&self, bucket: &Bucket, item: &Item) -> Result<bool> {
        let path = bucket_path(&item.path)?;
        if !self.is_at(&bucket.id, &path, item.wanted())?
            || !self.catalog.has_files_of(bucket)
            || self.is_awaited(&bucket.id, &path)?
        {
            return Ok(false);
        }
        // A file that cannot be opened is missing. Reading large ones would take too long for an answer.
        let is_intact = |content: wizefs_fs::Verified| item.size >= super::SMALL_BYTES || content.check().is_ok();
        Ok(StoredFiles::of(&self.buckets, bucket)
            .is_ok_and(|files| files.open(&path, item.wanted()).is_ok_and(is_intact)))
    }

    /// The other machines that have answered lately.
    pub(crate) fn heard_others(&self) -> Vec<NodeRecord> {
        let mut others = self.members.others();
        others.retain(|node| self.agreement.links().heard(node.number).0);
        others
    }

    /// Ask these machines about each of `items`. One that does not answer has none of them.
    pub(crate) fn elsewhere(&self, bucket: &Bucket, nodes: &[NodeRecord], items: &[Item]) -> Result<Vec<Elsewhere>> {
        let tombstones = self.repositories.tombstones(&bucket.id)?;
        let unasked =
            |item: &Item| Elsewhere { has_tombstone: tombstones.puts.contains(&item.put), ..Elsewhere::default() };
        let mut found: Vec<Elsewhere> = items.iter().map(unasked).collect();

        for node in nodes {
            if !self.readers.includes(&bucket.id, node.number)? {
                continue;
            }
            let source = Source { links: self.agreement.links(), node: node.number, bucket: &bucket.id };
            for (number, page) in items.chunks(PAGE).enumerate() {
                let remaining = &mut found[number * PAGE..];
                let holdings = match self.agreement.runtime()?.block_on(source.holdings(page)) {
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

    pub(crate) fn is_held(&self, bucket: &Bucket) -> Result<bool> {
        Ok(self.holds.get(&bucket.id)?.is_some())
    }

    /// Whether a copy has not been updated at a path since the last change there.
    pub fn is_awaited(&self, id: &BucketId, path: &BucketPath) -> Result<bool> {
        if !self.catalog.is_copy(id)? {
            return Ok(false);
        }
        let path = tree_path(path)?;
        // This is read first, because paths are marked before it grows.
        let seen = self.local_copies.marked_until(id)?;
        let marks = Marks::of(&self.ledger, id);
        if matches!(marks.get(&path)?, Some(ToDo::Look | ToDo::Deep)) || marks.above(&path)?.contains(&Some(ToDo::Deep))
        {
            return Ok(true);
        }
        let last = self.ledger.last_change(id, &path)?;
        Ok(last.and_then(|last| last.index).is_some_and(|index| seen.is_none_or(|seen| index >= seen)))
    }

    /// Whether the ledger has the wanted content at a path.
    pub(crate) fn is_at(&self, id: &BucketId, path: &BucketPath, wanted: Wanted) -> Result<bool> {
        let entry = self.ledger.entry(id, &tree_path(path)?)?;
        Ok(entry.and_then(|entry| entry.leaf()?.content.file()?.1) == Some(wanted.blake3))
    }
}

/// An old key file would bring back an old passphrase.
pub(crate) fn is_key_file(bucket: &Bucket, path: &TreePath) -> bool {
    bucket.record.kind == BucketKind::Sealed && path.as_bytes() == KEY_FILE.as_bytes()
}
