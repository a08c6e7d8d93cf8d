//! The marks of recorded contents: the ledger says what is accepted, recovered or foreign, and the bucket's table which of that is damage.

use super::first_put::last_vouched;
use crate::error::Result;
use crate::node::errors;
use crate::notary::bucket_key;
use std::ops::ControlFlow;
use wizefs_fs::{LedgerEntry, Mark, Provenance};
use wizefs_ledger::{BucketId, Cause, Entry, FileBody, FileOp, Ledger, TreePath};

#[derive(Clone, Copy)]
pub(crate) struct Marks<'a> {
    ledger: &'a Ledger,
    bucket: &'a BucketId,
}

pub(crate) fn is_foreign(entry: &Entry) -> bool {
    entry.leaf().is_some_and(|leaf| leaf.cause == Cause::Foreign)
}

impl<'a> Marks<'a> {
    pub(crate) fn of(ledger: &'a Ledger, bucket: &'a BucketId) -> Marks<'a> {
        Marks { ledger, bucket }
    }

    /// What this machine knows about a foreign content.
    pub(crate) fn provenance(&self, blake3: Option<[u8; 32]>) -> Result<Provenance> {
        let Some(blake3) = blake3 else { return Ok(Provenance::decode(None)) };
        let row = self.ledger.local(&bucket_key(self.bucket, b'r', &Provenance::key(&blake3)));
        Ok(Provenance::decode(row.map_err(errors::ledger)?))
    }

    /// The rows that say which contents are damage, for a backup.
    pub(crate) fn damage_rows(&self) -> Result<Vec<wizefs_ledger::Row>> {
        /// The others are only foreign after a rescue.
        const MOST: usize = 5000;

        let mut rows: Vec<wizefs_ledger::Row> = Vec::new();
        let scanned = self.ledger.local_scan(&bucket_key(self.bucket, b'r', Provenance::PREFIX), &mut |key, value| {
            if Provenance::decode(Some(value.to_vec())).is_damaged {
                rows.push((key.to_vec(), Some(value.to_vec())));
            }
            if rows.len() < MOST { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        scanned.map(|()| rows).map_err(errors::ledger)
    }

    /// Whether the change that has made an entry passes a test. An erased one passes none.
    fn was_made(&self, entry: &Entry, test: impl FnOnce(&FileBody) -> bool) -> Result<bool> {
        let logged = self.ledger.transaction(&entry.content_txid()).map_err(errors::ledger)?;
        Ok(logged.as_ref().and_then(|logged| logged.transaction.as_ref()?.file()).is_some_and(test))
    }

    pub(crate) fn mark(&self, entry: &Entry) -> Result<Mark> {
        let blake3 = entry.hashed().map(|(_, blake3)| blake3);
        Ok(match entry.leaf().map(|leaf| leaf.cause) {
            Some(Cause::Foreign) if self.provenance(blake3)?.is_damaged => Mark::Damaged,
            Some(Cause::Foreign) => Mark::Foreign,
            None | Some(Cause::Import) => Mark::None,
            Some(_) if self.was_made(entry, |change| matches!(change.op, FileOp::Accept(_)))? => Mark::Accepted,
            Some(Cause::Recovered) => Mark::Recovered,
            Some(_) => Mark::None,
        })
    }

    /// Whether wizefs has only found a foreign content, so that no program in the mount has its work in it.
    pub(crate) fn is_found(&self, entry: &Entry) -> Result<bool> {
        match entry.leaf().filter(|_| is_foreign(entry)).map(|leaf| leaf.content.file()) {
            Some(Some((_, blake3))) => Ok(!self.provenance(blake3)?.has_writes),
            is_link => Ok(is_link.is_some()),
        }
    }

    /// The last good entry of a file whose present one is foreign.
    pub(crate) fn last_good(&self, entry: &Entry, path: &TreePath) -> Result<Option<Entry>> {
        if is_foreign(entry) { last_vouched(self.ledger, (entry.txid, path.clone())) } else { Ok(None) }
    }

    /// Whether the ledger has a file or folder only because wizefs has found it.
    pub(crate) fn is_new(&self, entry: &Entry, path: &TreePath) -> Result<bool> {
        let mut left = vec![(path.clone(), entry.clone())];
        while let Some((path, entry)) = left.pop() {
            if !entry.is_directory() {
                if !self.is_found(&entry)? || self.last_good(&entry, &path)?.is_some() {
                    return Ok(false);
                }
                continue;
            }

            if entry.mode().is_some() || !self.was_made(&entry, |change| change.cause == Cause::Foreign)? {
                return Ok(false);
            }
            for (name, child) in self.ledger.list(self.bucket, &path).map_err(errors::ledger)?.unwrap_or_default() {
                left.extend(path.join(&name).map(|path| (path, child)));
            }
        }
        Ok(true)
    }

    /// The file at a path for the bucket's recorder, or with `is_vouched` its last content that is not foreign.
    pub(super) fn ledger_entry(&self, path: &TreePath, is_vouched: bool) -> Result<Option<LedgerEntry>> {
        let entry = match self.ledger.entry(self.bucket, path).map_err(errors::ledger)? {
            Some(entry) if is_vouched && is_foreign(&entry) => self.last_good(&entry, path)?,
            entry => entry,
        };
        let Some(entry) = entry else { return Ok(None) };
        let (Some(leaf), Some((size, blake3))) = (entry.leaf(), entry.hashed()) else { return Ok(None) };

        let mut found = LedgerEntry::default();
        found.size = size;
        found.blake3 = blake3;
        found.mode = leaf.mode;
        found.mtime_ns = leaf.mtime_ns;
        found.mark = self.mark(&entry)?;
        Ok(Some(found))
    }
}
