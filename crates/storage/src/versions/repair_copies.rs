//! The repair copies in a sweep: the kept contents that a present file has too. Dropping one loses nothing while that file is intact.

use super::job::{Job, Present};
use super::tally::{Class, Unkept, Update};
use crate::buckets::stored::StoredFiles;
use crate::repositories::budget::Copies;
use crate::repositories::tally::Obstacle;
use std::collections::HashSet;
use wizefs_api::error::{Error, Result};
use wizefs_fs::packs::{SMALL_BYTES, Sweep};
use wizefs_ledger::{Entry, Past, TreePath, TxId};
use wizefs_peer::Wanted;

struct RepairCopy {
    path: TreePath,
    size: u64,
    blake3: [u8; 32],
    put: TxId,
}

#[derive(Debug, Default)]
pub(super) struct GivenUp {
    pub(super) count: u64,
    /// Whether one stays because its file was just replaced. The next sweep judges it as a version.
    pub(super) has_pending_loss: bool,
}

pub(super) struct RepairCopies<'a> {
    job: &'a Job<'a>,
    sweep: &'a Sweep<'a>,
    /// The smallest first.
    all: Vec<RepairCopy>,
    present: HashSet<[u8; 32]>,
}

impl<'a> RepairCopies<'a> {
    /// Mark what must stay in any case: the last good contents of foreign files, and the key file.
    pub(super) fn find(job: &'a Job<'a>, sweep: &'a Sweep<'a>, past: &Past) -> Result<Self> {
        let mut all: Vec<RepairCopy> = Vec::new();
        let mut present: HashSet<[u8; 32]> = HashSet::new();

        job.each_present(past, past.end(), &mut |Present { path, entry, size, blake3 }| {
            present.insert(blake3);
            let key_file = job.is_key_file(path).then_some((size, blake3));
            for (size, blake3) in job.needed_for_repair(entry, path)?.into_iter().chain(key_file) {
                sweep.mark(size, &blake3)?;
            }
            if job.is_here(size, &blake3)? {
                all.push(RepairCopy { path: path.clone(), size, blake3, put: entry.content_txid() });
            }
            Ok(())
        })?;

        all.sort_by_key(|copy| copy.size);
        Ok(RepairCopies { job, sweep, all, present })
    }

    /// The BLAKE3 of each present content, whether it is kept or not.
    pub(super) fn present(&self) -> &HashSet<[u8; 32]> {
        &self.present
    }

    /// Mark copies while all marks have at most `limit` bytes.
    pub(super) fn mark(&mut self, copies: Copies, limit: u64) -> Result<()> {
        for copy in self.all.iter().take_while(|copy| copies == Copies::All || copy.size <= SMALL_BYTES) {
            self.job.advance(0, 0)?;
            let cost = self.cost(copy)?;
            self.mark_unless(copy, cost > 0 && self.sweep.chosen_bytes() + cost > limit)?;
        }
        Ok(())
    }

    /// Note that the unmarked ones go. One stays if it is the only copy, because its file is damaged,
    /// changing or gone.
    pub(super) fn give_up_rest(self) -> Result<GivenUp> {
        let mut going: Vec<&RepairCopy> = Vec::new();
        for copy in &self.all {
            if self.cost(copy)? > 0 {
                going.push(copy);
            }
        }
        if going.is_empty() {
            return Ok(GivenUp::default());
        }

        // If the files cannot be reached, all copies stay.
        let files = StoredFiles::of(&self.job.versions.buckets, &self.job.bucket).ok();
        for copy in &going {
            self.job.advance(1, copy.size)?;
            self.mark_unless(copy, files.as_ref().is_some_and(|files| is_intact(files, copy)))?;
        }

        // The reading may have taken long.
        self.job.drain()?;
        let mut update = Update::new(self.job);
        let mut given_up = GivenUp::default();
        for copy in going {
            let entry = self.job.ledger.entry(&self.job.bucket.id, &copy.path)?;
            let path = wizefs_api::name::bucket_path(copy.path.as_bytes())?;
            let is_at_rest = files.as_ref().is_some_and(|files| !files.is_changing(&path));
            let is_there = entry.as_ref().and_then(Entry::hashed) == Some((copy.size, copy.blake3));
            self.mark_unless(copy, is_at_rest && is_there)?;
            given_up.has_pending_loss |= !is_there;

            let growth = self.cost(copy)?;
            if let Some(index) = self.job.index_of(&copy.put)?.filter(|_| growth > 0) {
                let RepairCopy { size, blake3, .. } = *copy;
                update.set(Unkept { index, class: Class::Earlier, size, blake3, path: copy.path.clone(), growth })?;
                update.tally.obstacle = Obstacle::Space;
                given_up.count += 1;
            }
        }
        update.write().map(|()| given_up)
    }

    fn cost(&self, copy: &RepairCopy) -> Result<u64> {
        Ok(self.sweep.cost(copy.size, &copy.blake3)?.unwrap_or(0))
    }

    fn mark_unless(&self, copy: &RepairCopy, may_go: bool) -> Result<()> {
        if may_go { Ok(()) } else { self.sweep.mark(copy.size, &copy.blake3).map_err(Error::from) }
    }
}

/// Whether the bucket's file has every byte of the content. A read error means no, so that the copy stays.
fn is_intact(files: &StoredFiles, copy: &RepairCopy) -> bool {
    let Ok(path) = wizefs_api::name::bucket_path(copy.path.as_bytes()) else { return false };
    files.open(&path, Wanted { size: copy.size, blake3: copy.blake3 }).and_then(|content| content.check()).is_ok()
}
