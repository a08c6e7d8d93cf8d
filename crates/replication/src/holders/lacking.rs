//! What the machines lack of a bucket, and why.

use super::Holders;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use wizefs_api as api;
use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::root::rows;
use wizefs_fs::{AnyBucket, meter};
use wizefs_ledger::{Bucket, BucketId, LogScope, NodeRecord, Order, TreePath};
use wizefs_peer::copying::{Lack, Lacking, Source};
use wizefs_storage::content_source::CopyProgress;
use wizefs_storage::ledger_paths::{bucket_path, tree_path};

/// The most paths that are named for one machine.
pub(crate) const MOST_NAMED: usize = 100;
/// Paths are counted up to this number.
const MOST_COUNTED: usize = 100_000;
/// Hashing this many bytes counts as progress, because a large file is hashed after it has arrived.
const HASHED_STEP: u64 = 256 << 20;

impl Holders {
    /// Say what this node lacks of a bucket. A home names the changes that no other machine can have yet. With `contents_only`,
    /// all paths are counted, except those that lack only their attributes.
    ///
    /// # Errors
    /// The ledger or the bucket cannot be read.
    pub fn own_lacking(&self, id: &BucketId, contents_only: bool) -> Result<Lacking> {
        let steps = self.local_copies.updated.load(Ordering::Relaxed) + self.agreement.links().received();
        let progress = steps + meter::HASHED_BYTES.load(Ordering::Relaxed) / HASHED_STEP;
        let rounds = self.local_copies.rounds.load(Ordering::Relaxed);
        let whole = Lack { path: TreePath::root(), problem: None };
        let Some(bucket) = self.ledger.bucket(id)? else {
            // The block that creates the bucket has not arrived yet. An error would make this node look unreachable.
            return Ok(Lacking { rounds, progress, count: 1, paths: vec![whole], ..Lacking::default() });
        };
        let mut paths = self.local_copies.lacking(id, if contents_only { MOST_COUNTED } else { MOST_NAMED })?;
        let is_unmarked = paths.is_empty();
        if contents_only {
            paths.retain(|lack| !self.has_content(id, lack).unwrap_or(false));
        }
        let unwanted = if self.catalog.has_files_of(&bucket) {
            None
        } else if self.ledger.has_strangers() {
            Some("it copies the bucket only after it has mounted it once".to_owned())
        } else {
            let name = &bucket.record.name;
            self.local_copies
                .is_dropped(id)?
                .then(|| format!("its copy was dropped; wizefs mount {name} there fetches it again"))
        };
        let is_home = bucket.record.owner == *self.ledger.own().public() && !self.catalog.is_behind(id)?;
        let lasting = if is_home { self.local_copies.flaw_of_home(&bucket)? } else { unwanted };
        if lasting.is_some() {
            // Whoever waits gives up only after more rounds, and an idle node makes none.
            self.local_copies.wake_copying();
        }
        let failure = self.local_copies.failures.lock().get(id).cloned().or(lasting);
        if is_unmarked && failure.is_none() && self.local_copies.copied(id)? < Some(self.end_of(id)?) {
            // It has not looked at the newest changes yet.
            paths.push(whole);
        }
        let count = paths.len().max(failure.iter().len()) as u64;
        paths.truncate(MOST_NAMED);
        Ok(Lacking { rounds, progress, count, paths, failure, unsent: self.unsent(id, MOST_NAMED)? })
    }

    /// Whether a copy has the recorded content at a marked path.
    fn has_content(&self, id: &BucketId, lack: &Lack) -> Result<bool> {
        let entry = self.ledger.entry(id, &lack.path)?;
        let Some((_, blake3)) = entry.and_then(|entry| entry.leaf()?.content.file()) else {
            // When a folder is tried, what it lacks gets marks of its own.
            return Ok(lack.problem.is_some());
        };
        let open = self.buckets.stored_bucket(&self.catalog.bucket_by_id(id)?.0)?;
        let AnyBucket::Loopback(files) = open.fs()?.stored() else { return Ok(false) };
        let known = files.known_content(&bucket_path(&lack.path)?)?;
        Ok(known.is_some_and(|known| Some(known.blake3) == blake3))
    }

    /// Get at most `most` paths of a bucket of this node that have changed, but not in a block yet.
    pub(crate) fn unsent(&self, id: &BucketId, most: usize) -> Result<Vec<TreePath>> {
        if self.buckets.open_bucket(id).is_none()
            && let Ok((name, _)) = self.catalog.bucket_by_id(id)
            && self.buckets.has_unrecorded(&name).unwrap_or(false)
            && self.buckets.bucket(&name).is_err()
        {
            // A killed node has left changes, and the bucket cannot be opened to find them.
            return Ok(vec![TreePath::root()]);
        }
        let open = self.buckets.open_bucket(id);
        let Some(fs) = open.as_ref().and_then(|open| open.fs_at_once()) else { return Ok(Vec::new()) };
        if self.catalog.is_copy(id)? {
            return Ok(Vec::new());
        }
        fs.unsealed(most)?.iter().map(tree_path).collect()
    }

    /// Ask a node what it lacks.
    ///
    /// # Errors
    /// It does not answer.
    pub(crate) fn ask_lacking(&self, node: &NodeRecord, id: &BucketId, contents_only: bool) -> Result<Lacking> {
        if node.wallet == *self.ledger.own().public() {
            return self.own_lacking(id, contents_only);
        }
        let source = Source { links: self.agreement.links(), node: node.number, bucket: id };
        self.agreement.runtime()?.block_on(source.lacking(contents_only))
    }

    /// Ask a node whose copy is not complete what it lacks.
    pub(super) fn lacking_on(&self, node: &NodeRecord, id: &BucketId) -> Result<Lacking> {
        self.ask_lacking(node, id, false)
    }

    /// Whether a node has all files of a bucket, as of a position in the log.
    pub(crate) fn has_all(&self, node: &NodeRecord, bucket: &Bucket, position: u64) -> Result<bool> {
        if node.wallet == *self.ledger.own().public() {
            return Ok(self.local_copies.copied(&bucket.id)? >= Some(position));
        }
        let copied = self.agreement.runtime()?.block_on(self.agreement.links().copied(node.number, &bucket.id))?;
        if copied >= Some(position) {
            self.note_copied(bucket, position)?;
        }
        Ok(copied >= Some(position))
    }

    /// Get the position in the log that follows the last final transaction of a bucket.
    pub(crate) fn end_of(&self, id: &BucketId) -> Result<u64> {
        let mut last = None;
        let visited = self.ledger.visit_history(&LogScope::Bucket(*id), Order::NewestFirst, None, &mut |logged| {
            last = logged.and_then(|logged| logged.index);
            if last.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        visited.map_err(Error::from).map(|()| last.map_or(0, |last| last + 1))
    }

    /// Another machine has all files of a bucket up to this position. Only the home remembers that.
    pub(super) fn note_copied(&self, bucket: &Bucket, position: u64) -> Result<()> {
        if bucket.record.owner != *self.ledger.own().public() || self.known_copied(&bucket.id)? >= position {
            return Ok(());
        }
        let row = (rows::copied(&bucket.id), Some(position.to_be_bytes().to_vec()));
        if let Err(error) = self.ledger.write_local(&[row]) {
            tracing::debug!(%error, "cannot note how far a bucket is copied");
        }
        Ok(())
    }

    /// Get the last position that [`Self::note_copied`] was given.
    pub(crate) fn known_copied(&self, id: &BucketId) -> Result<u64> {
        let row = self.ledger.local(&rows::copied(id))?;
        Ok(row.and_then(|bytes| bytes.try_into().ok()).map_or(0, u64::from_be_bytes))
    }

    /// Describe what a node lacks. Names are decrypted if the bucket is unlocked here.
    pub(crate) fn lines(&self, bucket: &Bucket, node: &NodeRecord, lacking: &Lacking) -> Result<Vec<api::LackLine>> {
        let (name, open) = (BucketName::new(bucket.record.name.as_str())?, self.buckets.open_bucket(&bucket.id));
        let whole = lacking.failure.clone().map(|failure| Lack { path: TreePath::root(), problem: Some(failure) });
        let line = |lack: &Lack| {
            let stored = bucket_path(&lack.path)?;
            let path = open.as_ref().map_or(stored.clone(), |open| open.opened_path(&stored));
            let path = if path.is_root() { name.to_string() } else { format!("{name}/{path}") };
            let reason = lack.problem.clone().unwrap_or_else(|| "it waits for its turn".to_owned());
            Ok::<_, Error>(api::LackLine { node: node.name.to_string(), path, reason })
        };
        whole.iter().chain(&lacking.paths).map(line).collect()
    }
}
