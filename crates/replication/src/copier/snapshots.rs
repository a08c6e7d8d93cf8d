//! A copy fetches what its home's snapshots need beside the present files: their manifests, and the contents that have left the tree
//! since the last one.

use super::Copier;
use crate::holders::succession::item_of;
use crate::readers::is_away;
use rustix::io::Errno;
use std::cell::RefCell;
use std::collections::HashSet;
use std::io::Read;
use std::ops::ControlFlow;
use wizefs_api::clock::age;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{VersionsMode, now_us};
use wizefs_datadir::root::rows;
use wizefs_fs::FsError;
use wizefs_fs::manifest::{MAX_PART_BYTES, Manifest, Part};
use wizefs_ledger::{Bucket, NodeRecord};
use wizefs_peer::Wanted;
use wizefs_peer::copying::Item;
use wizefs_storage::content_source::ContentSource;
use wizefs_storage::snapshots::{Snapshot, Snapshots};

/// A copy that is further behind fetches only this many manifests.
const MAX_MANIFESTS: usize = 200;
/// The new parts of one manifest stay in memory until it is complete.
const MAX_NEW_BYTES: u64 = 512 << 20;
/// How long the newest manifest is retried. The home may have lost it, and that must not stop the copy for good.
const RETRY_TIME: std::time::Duration = std::time::Duration::from_secs(120);

impl Copier {
    /// Fetch the newest snapshot before a pass over the files, which may take long and needs its manifest.
    pub(super) fn prefetch_snapshot(&self, bucket: &Bucket) -> Result<()> {
        if self.local_copies.unfetched_snapshot(&bucket.id)?.is_some()
            && let Some(latest) = Snapshots::of(&self.ledger, &bucket.id).latest()?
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
                !with_contents && self.repositories.tombstones(&bucket.id)?.newest > Some(snapshot.index);
            self.fetch_manifest(bucket, head, may_be_erased)?;
        }
        if with_contents { self.fetch_replaced_since(bucket, snapshot) } else { Ok(()) }
    }

    /// Complete the new snapshots before the index `end`. Returns false if that must wait for the home.
    ///
    /// This must follow a pass that began at `end`, because a pass skips the contents that are replaced while it runs.
    pub(super) fn fetch_snapshots(&self, bucket: &Bucket, end: u64) -> Result<bool> {
        let Some(first) = self.local_copies.unfetched_snapshot(&bucket.id)? else { return Ok(true) };
        let snapshots = Snapshots::of(&self.ledger, &bucket.id);
        let since = self.downloads.reader_since(&bucket.id)?;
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
            if self.runner.is_stopping() || self.downloads.expect_answer_of_home(bucket).is_err() {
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

        self.repositories.persist(&bucket.id);
        let row = (rows::fetched(&bucket.id), Some((latest.index + 1).to_be_bytes().to_vec()));
        self.ledger.write_local(&[row])?;
        Ok(true)
    }

    /// Whether the manifest of a new snapshot is missing here although the home should have it.
    fn awaits_manifest(&self, bucket: &Bucket, snapshot: &Snapshot) -> Result<bool> {
        let Some(head) = snapshot.record.head() else { return Ok(false) };
        if bucket.record.owner == *self.ledger.own().public() || age(now_us(), snapshot.time_us) > RETRY_TIME {
            return Ok(false);
        }
        if self.repositories.is_kept(&bucket.id, head.size, &head.blake3)? {
            return Ok(false);
        }
        Ok(self.downloads.ask_for_keeping(bucket)?.is_some_and(|keeping| keeping.mode != VersionsMode::Off))
    }

    /// Fetch the manifests that this machine lacks and one of `nodes` has. Returns false if a machine became unreachable.
    pub(super) fn fetch_old_manifests(&self, bucket: &Bucket, nodes: &[NodeRecord]) -> Result<bool> {
        let mut missing: Vec<Snapshot> = Vec::new();
        let mut heads: Vec<Item> = Vec::new();
        let mut from = self.downloads.reader_since(&bucket.id)?;
        while let Some(snapshot) = Snapshots::of(&self.ledger, &bucket.id).from(from)? {
            from = snapshot.index + 1;
            if let Some(head) = snapshot.record.head()
                && !self.repositories.is_kept(&bucket.id, head.size, &head.blake3)?
            {
                heads.push(item_of(head)?);
                missing.push(snapshot);
            }
        }

        let found = self.downloads.elsewhere(bucket, nodes, &heads)?;
        let mut is_interrupted = found.iter().any(|found| found.is_unanswered);
        for (snapshot, _) in missing.iter().zip(found).rev().filter(|(_, found)| found.is_offered) {
            self.local_copies.updated.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
            if let Err(error) = self.fetch_snapshot(bucket, snapshot, false) {
                // A restore warns if it lacks the manifest, and the next repair retries it.
                tracing::warn!(bucket = %bucket.record.name, %error, "the permissions of an old snapshot are not fetched");
                is_interrupted |= is_away(&error);
            }
        }
        self.repositories.persist(&bucket.id);
        Ok(!is_interrupted)
    }

    fn is_at_home(&self, bucket: &Bucket, part: Part) -> Result<bool> {
        let mut home = self.downloads.heard_others();
        home.retain(|node| node.wallet == bucket.record.owner);
        Ok(self.downloads.elsewhere(bucket, &home, &[item_of(part)?])?.iter().any(|found| found.is_offered))
    }

    fn fetch_part(&self, bucket: &Bucket, part: Part) -> Result<Vec<u8>> {
        let wanted = Wanted { size: part.size.min(MAX_PART_BYTES), blake3: part.blake3 };
        let path = item_of(part)?.path;
        let mut bytes = Vec::new();
        self.downloads.fetch_replaced(bucket, &path, wanted)?.read_to_end(&mut bytes).map_err(FsError::from)?;
        if blake3::hash(&bytes) != part.blake3 {
            return Err(Error::new(Kind::Damaged, "a part of a manifest has arrived damaged"));
        }
        Ok(bytes)
    }

    /// Parts are stored from the leaves up, so a page that is kept has everything below it.
    /// With `may_be_erased`, only those extended attributes are fetched that the home still has.
    fn fetch_manifest(&self, bucket: &Bucket, head: Part, may_be_erased: bool) -> Result<()> {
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
            if !seen.insert(part) || self.repositories.is_kept(&bucket.id, part.size, &part.blake3).map_err(failed)? {
                return Ok(false);
            }
            if may_be_erased && inode.is_some() && !self.is_at_home(bucket, part).map_err(failed)? {
                return Ok(false);
            }
            total = total.saturating_add(part.size);
            if total > MAX_NEW_BYTES || self.runner.is_stopping() {
                return Err(FsError::Interrupted);
            }

            match self.fetch_part(bucket, part) {
                Ok(bytes) => fetched.borrow_mut().push(bytes),
                // The home has erased these extended attributes.
                Err(_) if inode.is_some() && self.downloads.expect_answer_of_home(bucket).is_ok() => {}
                Err(error) => return Err(failed(error)),
            }
            Ok(true)
        });
        walked?;

        fetched.take().iter().rev().try_for_each(|bytes| self.repositories.store(&bucket.id, &mut &bytes[..]))
    }

    /// A database removes its journal a moment after the snapshot, so the copy never has that as a file.
    fn fetch_replaced_since(&self, bucket: &Bucket, snapshot: &Snapshot) -> Result<()> {
        let mut replaced = Vec::new();
        let scanned = self.readers.past_of(&bucket.id)?.replaced(&self.ledger, snapshot.index, &mut |row| {
            replaced.push(row.clone());
            ControlFlow::Continue(())
        });
        scanned?;

        for row in replaced {
            let is_in_snapshot = self.chain.logged(&row.put)?.is_some_and(|put| put.index < Some(snapshot.index));
            let is_needed = is_in_snapshot && !crate::downloads::holdings::is_key_file(bucket, &row.path);
            if is_needed {
                self.downloads.keep_version(bucket, &Item::from(&row))?;
            }
        }
        Ok(())
    }
}
