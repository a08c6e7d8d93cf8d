//! Keeps the manifests of snapshots through a sweep.

use super::job::Job;
use super::tally::content_put;
use crate::repositories::manifests::{Marked, if_kept, is_not_kept};
use crate::snapshots::{Record, Snapshot, Snapshots};
use crate::version_rows::{self, Added};
use std::collections::HashSet;
use std::ops::Range;
use wizefs_api::error::{Error, Result};
use wizefs_fs::FsError;
use wizefs_fs::error::FsResult;
use wizefs_fs::manifest::{Manifest, Part};
use wizefs_fs::packs::{Packs, STORE_AWAY, STORE_REFUSES, Sweep};
use wizefs_ledger::{Replaced, TreePath, TxId};
use wizefs_stores::notes;

/// The same, or only a store has it that does not answer.
fn is_out_of_reach(error: &FsError) -> bool {
    is_not_kept(error) || matches!(error.errno(), STORE_AWAY | STORE_REFUSES)
}

/// The inode in the key of a row of [`rows::ERASED_XATTRS`].
fn inode_in(key: &[u8]) -> Option<u64> {
    key.last_chunk().copied().map(u64::from_be_bytes)
}

/// Marks manifests for one sweep.
pub(super) struct Marker<'a> {
    job: &'a Job<'a>,
    sweep: &'a Sweep<'a>,
    packs: &'a Packs,
    /// The files whose earlier extended attributes are erased.
    erased: HashSet<u64>,
    marked: Marked,
}

impl<'a> Marker<'a> {
    /// Mark the newest manifests whole, because the next one builds on them.
    pub(super) fn begin(job: &'a Job<'a>, sweep: &'a Sweep<'a>) -> Result<Marker<'a>> {
        Marker::resume(job, sweep, Marked::default())
    }

    /// As [`Marker::begin`], after an erasure whose census still has these parts.
    pub(super) fn resume(job: &'a Job<'a>, sweep: &'a Sweep<'a>, marked: Marked) -> Result<Marker<'a>> {
        Marker { job, sweep, packs: &job.repository.packs, erased: job.erased_inodes()?, marked }.with_newest()
    }

    /// As [`Marker::begin`], for the packs of a store.
    pub(super) fn in_store(
        job: &'a Job<'a>,
        sweep: &'a Sweep<'a>,
        packs: &'a Packs,
        erased: HashSet<u64>,
    ) -> Result<Marker<'a>> {
        Marker { job, sweep, packs, erased, marked: Marked::default() }.with_newest()
    }

    fn with_newest(mut self) -> Result<Marker<'a>> {
        let job = self.job;
        let pending = job.ledger.pending_from(0);
        let mut heads: Vec<Part> = Vec::new();
        for (_, _, transaction) in &pending {
            heads.extend(Record::stated_in(transaction, &job.bucket.id).and_then(|record| record.head()));
        }

        let mut end = u64::MAX;
        while let Some(snapshot) = job.snapshots().before(end)? {
            heads.extend(snapshot.record.head());
            end = if snapshot.record.head().is_some() || job.snapshots().is_archive()? { 0 } else { snapshot.index };
        }

        for head in heads {
            self.walk(head, true)?;
        }
        Ok(self)
    }

    pub(super) fn into_marked(self) -> Marked {
        self.marked
    }

    /// Mark the manifests that describe the trees from this position on.
    pub(super) fn mark_from(&mut self, start: u64) -> Result<()> {
        self.mark_range(start..u64::MAX)
    }

    /// Mark the manifests on both sides of a position.
    pub(super) fn mark_around(&mut self, position: u64) -> Result<()> {
        self.mark_range(position..position)
    }

    /// Mark the manifests from the last one before these positions to the first one after them.
    pub(super) fn mark_range(&mut self, positions: Range<u64>) -> Result<()> {
        let snapshots = self.job.snapshots();
        let mut next = snapshots.before(positions.start)?.map_or(0, |snapshot| snapshot.index);

        while next <= positions.end
            && let Some(snapshot) = snapshots.from(next)?
        {
            self.job.advance(0, 0)?;
            next = snapshot.index + 1;
            let Some(head) = snapshot.record.head().filter(|head| !self.marked.parts.contains(head)) else { continue };

            match version_rows::get::<Added>(
                self.job.ledger,
                &version_rows::key(&self.job.bucket.id, version_rows::MANIFEST, &head.blake3),
            )? {
                Some((base, added)) if self.marked.parts.contains(&base) => {
                    for (part, inode) in added {
                        self.mark(part, inode)?;
                    }
                }
                _ => self.walk(head, false)?,
            }
        }
        Ok(())
    }

    /// Mark a part, unless it has the extended attributes of an erased file. Returns whether it is new, and kept.
    fn mark(&mut self, part: Part, inode: Option<u64>) -> FsResult<bool> {
        self.marked.inodes.extend(inode);
        if self.marked.parts.contains(&part) || inode.is_some_and(|inode| self.erased.contains(&inode)) {
            return Ok(false);
        }
        let is_kept = self.packs.is_kept(part.size, &part.blake3)?;
        if !is_kept && self.packs.doubted_pack_of(part.size, &part.blake3)?.is_none() {
            return Ok(false);
        }
        self.sweep.count(part.size, &part.blake3)?;
        Ok(self.marked.parts.insert(part))
    }

    fn walk(&mut self, head: Part, is_present: bool) -> Result<()> {
        let job = self.job;
        let load = |part| job.versions.repositories.read_part(&job.bucket.id, part);
        let walked = Manifest::walk(head, &load, &mut |part, inode| {
            self.marked.inodes.extend(inode);
            let is_new = self.mark(part, inode.filter(|_| !is_present))?;
            // A damaged page must not cost the pages beside it.
            Ok(is_new && inode.is_none() && !load(part).is_err_and(|error| is_not_kept(&error)))
        });
        match walked {
            // Another machine has stated something that is no manifest.
            Err(FsError::Damaged(_)) => Ok(()),
            walked => walked.map_err(Error::from),
        }
    }
}

impl Job<'_> {
    pub(super) fn snapshots(&self) -> Snapshots<'_> {
        Snapshots::of(&self.versions.ledger, &self.bucket.id)
    }

    fn erased_key(&self, inode: u64) -> Vec<u8> {
        version_rows::key(&self.bucket.id, version_rows::ERASED_XATTRS, &inode.to_be_bytes())
    }

    /// The files whose earlier extended attributes are being erased.
    pub(super) fn erased_inodes(&self) -> Result<HashSet<u64>> {
        let rows = notes::scan(self.ledger, &version_rows::key(&self.bucket.id, version_rows::ERASED_XATTRS, &[]));
        Ok(rows?.iter().filter_map(|(key, _)| inode_in(key)).collect())
    }

    /// The inodes that the file of a version has had.
    pub(super) fn inodes_of(&self, row: &Replaced) -> Result<Vec<u64>> {
        Ok(self.xattrs_erasure_of(row)?.iter().filter_map(|(key, _)| inode_in(key)).collect())
    }

    /// The kept parts of a manifest that `is_wanted` chooses, each after those below it. Below any other part, none is wanted.
    pub(super) fn parts_to_copy(&self, head: Part, is_wanted: &dyn Fn(Part) -> FsResult<bool>) -> Result<Vec<Part>> {
        let load = |part| self.versions.repositories.read_part(&self.bucket.id, part);
        let mut parts: Vec<Part> = Vec::new();
        let walked = Manifest::walk(head, &load, &mut |part, _| {
            let is_copied = is_wanted(part)? && !load(part).is_err_and(|error| is_out_of_reach(&error));
            parts.extend(is_copied.then_some(part));
            Ok(is_copied)
        });
        parts.reverse();
        // Another machine may have stated something that is no manifest.
        if_kept(walked).map(|_| parts)
    }

    /// The rows that let a sweep erase the extended attributes that the file of a version has had.
    pub(super) fn xattrs_erasure_of(&self, row: &Replaced) -> Result<Vec<wizefs_ledger::Row>> {
        let last = self.xattrs_erasure(self.snapshots().before(row.index)?, &row.path)?;
        Ok(last.into_iter().chain(self.xattrs_erasure_of_put(&row.put)?).collect())
    }

    /// Whether the marked manifests have extended attributes of the file of a version.
    pub(super) fn has_xattrs(&self, row: &Replaced, marked: &Marked) -> Result<bool> {
        if marked.inodes.is_empty() {
            return Ok(false);
        }
        Ok(self.inodes_of(row)?.iter().any(|inode| marked.inodes.contains(inode)))
    }

    /// As `Job::xattrs_erasure`, for the first snapshot after a put.
    pub fn xattrs_erasure_of_put(&self, txid: &TxId) -> Result<Option<wizefs_ledger::Row>> {
        let Some(logged) = self.versions.chain.logged(txid)? else { return Ok(None) };
        match (logged.index, logged.transaction.as_ref().and_then(content_put)) {
            (Some(index), Some((_, path))) => self.xattrs_erasure(self.snapshots().from(index)?, path),
            _ => Ok(None),
        }
    }

    /// The row that lets a sweep erase the extended attributes of the file that a snapshot has at a path.
    pub(super) fn xattrs_erasure(
        &self,
        snapshot: Option<Snapshot>,
        path: &TreePath,
    ) -> Result<Option<wizefs_ledger::Row>> {
        let Some(head) = snapshot.and_then(|snapshot| snapshot.record.head()) else { return Ok(None) };
        let load = |part| self.versions.repositories.read_part(&self.bucket.id, part);

        let found = match Manifest::open(head, &load).and_then(|manifest| manifest.find(path.as_bytes(), &load)) {
            // A store that has this manifest looks into it when it follows the erasure.
            Err(error) if is_out_of_reach(&error) => None,
            found => found?,
        };
        Ok(found.map(|entry| (self.erased_key(entry.metadata.inode), Some(Vec::new()))))
    }
}
