//! A copy fetches what its home's snapshots need beside the present files: their manifests, and the contents that have left the tree
//! since the last one.

use super::Copies;
use super::versions::is_away;
use crate::api::{VersionsMode, now_us};
use crate::clock::age;
use crate::error::{Error, Kind, Result};
use crate::node::cluster::Cluster;
use crate::node::snapshots::{Snapshot, Snapshots};
use crate::node::versions::Versions;
use crate::peer::Wanted;
use crate::peer::copying::{Holding, Item, Source};
use crate::root::rows;
use rustix::io::Errno;
use std::cell::RefCell;
use std::collections::HashSet;
use std::io::Read;
use std::ops::ControlFlow;
use wizefs_fs::FsError;
use wizefs_fs::manifest::{MAX_PART_BYTES, Manifest, Part};
use wizefs_ledger::{Bucket, BucketId, NodeRecord, Past, TreePath};

/// A copy that is further behind fetches only this many manifests.
const MAX_MANIFESTS: usize = 200;
/// The new parts of one manifest stay in memory until it is complete.
const MAX_NEW_BYTES: u64 = 512 << 20;
/// How long the newest manifest is retried. The home may have lost it, and that must not stop the copy for good.
const RETRY_TIME: std::time::Duration = std::time::Duration::from_secs(120);

/// A request needs a put and a path, but the packs are searched by hash.
fn item_of(part: Part) -> Result<Item> {
    let path = TreePath::new(b"manifest").map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
    Ok(Item { put: wizefs_ledger::Hash([0; 32]), path, size: part.size, blake3: part.blake3 })
}

impl Copies<'_> {
    fn fetched_until(&self, id: &BucketId) -> Result<u64> {
        let row = self.node.ledger.local(&rows::fetched(id))?;
        Ok(row.and_then(|bytes| bytes.first_chunk().copied()).map_or(0, u64::from_be_bytes))
    }

    /// The first snapshot that this copy has still to fetch.
    pub(super) fn unfetched_snapshot(&self, id: &BucketId) -> Result<Option<Snapshot>> {
        if Versions::of(self.node).mode(id) == VersionsMode::Off {
            return Ok(None);
        }
        Snapshots::of(self.node, id).from(self.fetched_until(id)?)
    }

    /// As [`Copies::end_of`], but after the last snapshot too.
    pub(super) fn end_with_snapshot(&self, id: &BucketId) -> Result<u64> {
        let end = self.end_of(id)?;
        match Snapshots::of(self.node, id).latest()? {
            Some(latest) => Ok(end.max(latest.index + 1)),
            None => Ok(end),
        }
    }

    pub(super) fn past_of(&self, id: &BucketId) -> Result<Past> {
        let mut go_on = |_| if self.node.is_stopping() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        let past = self.node.ledger.past(id, &mut go_on)?;
        past.ok_or_else(|| Error::new(Kind::Stopping, "the node is stopping"))
    }

    /// Fetch the newest snapshot before a pass over the files, which may take long and needs its manifest.
    pub(super) fn prefetch_snapshot(&self, bucket: &Bucket) -> Result<()> {
        if self.unfetched_snapshot(&bucket.id)?.is_some()
            && let Some(latest) = Snapshots::of(self.node, &bucket.id).latest()?
            && let Err(error) = self.fetch_snapshot(bucket, &latest, true)
        {
            // It is retried after the pass.
            tracing::debug!(bucket = %bucket.record.name, %error, "a snapshot is not fetched yet");
        }
        Ok(())
    }

    fn fetch_snapshot(&self, bucket: &Bucket, snapshot: &Snapshot, with_contents: bool) -> Result<()> {
        if let Some(head) = snapshot.record.head() {
            let may_be_erased =
                !with_contents && Versions::of(self.node).tombstones(&bucket.id)?.newest > Some(snapshot.index);
            self.fetch_manifest(bucket, head, may_be_erased)?;
        }
        if with_contents { self.fetch_replaced_since(bucket, snapshot) } else { Ok(()) }
    }

    /// Complete the new snapshots before the index `end`. Returns false if that must wait for the home.
    ///
    /// This must follow a pass that began at `end`, because a pass skips the contents that are replaced while it runs.
    pub(super) fn fetch_snapshots(&self, bucket: &Bucket, end: u64) -> Result<bool> {
        let Some(first) = self.unfetched_snapshot(&bucket.id)? else { return Ok(true) };
        let snapshots = Snapshots::of(self.node, &bucket.id);
        let since = self.reader_since(&bucket.id)?;
        let mut new: Vec<Snapshot> = Vec::new();
        while let Some(snapshot) = snapshots.before(new.last().map_or(end, |later| later.index))? {
            if snapshot.index < first.index || snapshot.index < since && !new.is_empty() || new.len() == MAX_MANIFESTS {
                break;
            }
            new.push(snapshot);
        }
        let Some(latest) = new.first() else { return Ok(true) };

        let fetch = |snapshot: &Snapshot| self.fetch_snapshot(bucket, snapshot, snapshot.index == latest.index);
        for snapshot in &new {
            if fetch(snapshot).is_ok() {
                continue;
            }
            if self.node.is_stopping() || self.expect_answer_of_home(bucket).is_err() {
                return Ok(false);
            }
            if let Err(error) = fetch(snapshot) {
                if snapshot.index == latest.index
                    && error.kind != Kind::NoSpace
                    && self.awaits_manifest(bucket, snapshot)?
                {
                    return Ok(false);
                }
                // No machine keeps it, or the packs are full. A takeover then uses an earlier one, and says so.
                tracing::debug!(bucket = %bucket.record.name, %error, "a snapshot is incomplete here");
            }
        }

        Versions::of(self.node).persist(&bucket.id);
        let row = (rows::fetched(&bucket.id), Some((latest.index + 1).to_be_bytes().to_vec()));
        self.node.ledger.write_local(&[row])?;
        Ok(true)
    }

    /// Let a copy fetch its last snapshot again if it lacks the manifest. It may have got room, or have kept no versions before.
    pub(in crate::node) fn retry_last_snapshot(&self, id: &BucketId) -> Result<()> {
        let versions = Versions::of(self.node);
        if !self.is_copy(id)? || versions.mode(id) == VersionsMode::Off {
            return Ok(());
        }
        let Some(last) = Snapshots::of(self.node, id).latest()? else { return Ok(()) };
        let Some(head) = last.record.head() else { return Ok(()) };
        if versions.is_kept(id, head.size, &head.blake3)? {
            return Ok(());
        }

        let until = self.fetched_until(id)?.min(last.index);
        let row = (rows::fetched(id), Some(until.to_be_bytes().to_vec()));
        self.node.ledger.write_local(&[row])?;
        self.wake_copying();
        Ok(())
    }

    /// Whether a copy that keeps versions has given up the manifest of the last snapshot before `end`, which this home has.
    pub(super) fn lacks_last_snapshot(&self, bucket: &Bucket, node: &NodeRecord, end: u64) -> Result<bool> {
        let snapshots = Snapshots::of(self.node, &bucket.id);
        let Some(last) = snapshots.before(end)? else { return Ok(false) };
        let Some(head) = last.record.head() else { return Ok(false) };
        if !Versions::of(self.node).is_kept(&bucket.id, head.size, &head.blake3)? {
            return Ok(false);
        }

        let runtime = Cluster::of(self.node).runtime()?;
        let source = Source { links: self.links(), node: node.number, bucket: &bucket.id };
        if runtime.block_on(source.holdings(&[item_of(head)?]))? != [Holding::Missing] {
            return Ok(false);
        }
        let Some(keeping) = runtime.block_on(source.keeping())? else { return Ok(false) };

        // In the mode `present`, a newer manifest replaces this one.
        let is_replaced = keeping.mode == VersionsMode::Present && snapshots.from(last.index + 1)?.is_some();
        Ok(keeping.mode != VersionsMode::Off && !is_replaced)
    }

    /// Whether the manifest of a new snapshot is missing here although the home should have it.
    fn awaits_manifest(&self, bucket: &Bucket, snapshot: &Snapshot) -> Result<bool> {
        let Some(head) = snapshot.record.head() else { return Ok(false) };
        if bucket.record.owner == *self.node.wallet.public() || age(now_us(), snapshot.time_us) > RETRY_TIME {
            return Ok(false);
        }
        if Versions::of(self.node).is_kept(&bucket.id, head.size, &head.blake3)? {
            return Ok(false);
        }
        Ok(self.ask_for_keeping(bucket)?.is_some_and(|keeping| keeping.mode != VersionsMode::Off))
    }

    /// Fetch the manifests that this machine lacks and one of `nodes` has. Returns false if a machine became unreachable.
    pub(super) fn fetch_old_manifests(&self, bucket: &Bucket, nodes: &[NodeRecord]) -> Result<bool> {
        let versions = Versions::of(self.node);
        let mut missing: Vec<Snapshot> = Vec::new();
        let mut heads: Vec<Item> = Vec::new();
        let mut from = self.reader_since(&bucket.id)?;
        while let Some(snapshot) = Snapshots::of(self.node, &bucket.id).from(from)? {
            from = snapshot.index + 1;
            if let Some(head) = snapshot.record.head()
                && !versions.is_kept(&bucket.id, head.size, &head.blake3)?
            {
                heads.push(item_of(head)?);
                missing.push(snapshot);
            }
        }

        let found = self.elsewhere(bucket, nodes, &heads)?;
        let mut is_interrupted = found.iter().any(|found| found.is_unanswered);
        for (snapshot, _) in missing.iter().zip(found).rev().filter(|(_, found)| found.is_offered) {
            self.state.updated.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
            if let Err(error) = self.fetch_snapshot(bucket, snapshot, false) {
                // A restore warns if it lacks the manifest, and the next repair retries it.
                tracing::warn!(bucket = %bucket.record.name, %error, "the permissions of an old snapshot are not fetched");
                is_interrupted |= is_away(&error);
            }
        }
        versions.persist(&bucket.id);
        Ok(!is_interrupted)
    }

    fn is_at_home(&self, bucket: &Bucket, part: Part) -> Result<bool> {
        let mut home = self.heard_others();
        home.retain(|node| node.wallet == bucket.record.owner);
        Ok(self.elsewhere(bucket, &home, &[item_of(part)?])?.iter().any(|found| found.is_offered))
    }

    fn fetch_part(&self, bucket: &Bucket, part: Part) -> Result<Vec<u8>> {
        let wanted = Wanted { size: part.size.min(MAX_PART_BYTES), blake3: part.blake3 };
        let path = item_of(part)?.path;
        let mut bytes = Vec::new();
        self.fetch_replaced(bucket, &path, wanted)?.read_to_end(&mut bytes).map_err(FsError::from)?;
        if blake3::hash(&bytes) != part.blake3 {
            return Err(Error::new(Kind::Damaged, "a part of a manifest has arrived damaged"));
        }
        Ok(bytes)
    }

    /// Parts are stored from the leaves up, so a page that is kept has everything below it.
    /// With `may_be_erased`, only those extended attributes are fetched that the home still has.
    fn fetch_manifest(&self, bucket: &Bucket, head: Part, may_be_erased: bool) -> Result<()> {
        let versions = Versions::of(self.node);
        let failed = |error: Error| {
            let errno = if error.kind == Kind::NoSpace { Errno::NOSPC } else { Errno::IO };
            FsError::os(error.message, errno)
        };
        let fetched: RefCell<Vec<Vec<u8>>> = RefCell::default();
        let mut seen: HashSet<Part> = HashSet::new();
        let mut total: u64 = 0;

        // The walk reads each part right after its visit.
        let load = |_| Ok(fetched.borrow().last().cloned().unwrap_or_default());
        let walked = Manifest::walk(head, &load, &mut |part, inode| {
            if !seen.insert(part) || versions.is_kept(&bucket.id, part.size, &part.blake3).map_err(failed)? {
                return Ok(false);
            }
            if may_be_erased && inode.is_some() && !self.is_at_home(bucket, part).map_err(failed)? {
                return Ok(false);
            }
            total = total.saturating_add(part.size);
            if total > MAX_NEW_BYTES || self.node.is_stopping() {
                return Err(FsError::Interrupted);
            }

            match self.fetch_part(bucket, part) {
                Ok(bytes) => fetched.borrow_mut().push(bytes),
                // The home has erased these extended attributes.
                Err(_) if inode.is_some() && self.expect_answer_of_home(bucket).is_ok() => {}
                Err(error) => return Err(failed(error)),
            }
            Ok(true)
        });
        walked?;

        fetched.take().iter().rev().try_for_each(|bytes| versions.store(&bucket.id, &mut &bytes[..]))
    }

    /// A database removes its journal a moment after the snapshot, so the copy never has that as a file.
    fn fetch_replaced_since(&self, bucket: &Bucket, snapshot: &Snapshot) -> Result<()> {
        let mut replaced = Vec::new();
        let scanned = self.past_of(&bucket.id)?.replaced(&self.node.ledger, snapshot.index, &mut |row| {
            replaced.push(row.clone());
            ControlFlow::Continue(())
        });
        scanned?;

        for row in replaced {
            let is_in_snapshot = self.node.logged(&row.put)?.is_some_and(|put| put.index < Some(snapshot.index));
            let is_needed = is_in_snapshot && !super::rollback::is_key_file(bucket, &row.path);
            if is_needed {
                self.keep_version(bucket, &Item::from(&row))?;
            }
        }
        Ok(())
    }

    /// Fetch a content into the packs, unless they have it.
    pub(super) fn keep_content(&self, bucket: &Bucket, path: &TreePath, wanted: Wanted) -> Result<()> {
        let versions = Versions::of(self.node);
        let is_kept = || versions.is_kept(&bucket.id, wanted.size, &wanted.blake3);
        if wanted.size == 0 || is_kept()? {
            return Ok(());
        }

        versions.store(&bucket.id, &mut self.fetch_replaced(bucket, path, wanted)?)?;
        if is_kept()? { Ok(()) } else { Err(Error::new(Kind::Damaged, "a content has arrived damaged")) }
    }
}
