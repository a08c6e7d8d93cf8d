//! The marks of recorded contents: the ledger says what is accepted, recovered or foreign, and the bucket's table which of that is damage.
//!
//! For sweeps and repairs, `last_good` follows a file back through the log. The hash of damage cannot identify a file, because a
//! disk may zero several.

use super::first_put::last_put;
use std::ops::ControlFlow;
use wizefs_api::error::Result;
use wizefs_datadir::root::rows::bucket_key;
use wizefs_fs::{LedgerEntry, Mark, Provenance};
use wizefs_ledger::{
    BucketId, Cause, Content, Entry, FileBody, FileOp, Hash, Ledger, LogScope, Logged, Order, Put, TreePath, TxId,
};
use wizefs_peer::copying::PassedMark;

#[derive(Clone, Copy)]
pub struct Marks<'a> {
    ledger: &'a Ledger,
    bucket: &'a BucketId,
}

pub fn is_foreign(entry: &Entry) -> bool {
    entry.leaf().is_some_and(|leaf| leaf.cause == Cause::Foreign)
}

impl<'a> Marks<'a> {
    pub fn of(ledger: &'a Ledger, bucket: &'a BucketId) -> Marks<'a> {
        Marks { ledger, bucket }
    }

    /// What this machine knows about a foreign content.
    pub(crate) fn provenance(&self, blake3: Option<[u8; 32]>) -> Result<Provenance> {
        let Some(blake3) = blake3 else { return Ok(Provenance::decode(None)) };
        let row = self.ledger.local(&bucket_key(self.bucket, b'r', &Provenance::key(&blake3)));
        Ok(Provenance::decode(row?))
    }

    /// The rows that say which contents are damage or only found, for a backup.
    pub fn provenance_rows(&self) -> Result<Vec<wizefs_ledger::Row>> {
        /// Of each kind. The others count as edits with the work of programs after a rescue.
        const MOST: usize = 5000;

        let mut damaged: Vec<wizefs_ledger::Row> = Vec::new();
        let mut found: Vec<wizefs_ledger::Row> = Vec::new();
        let scanned = self.ledger.local_scan(&bucket_key(self.bucket, b'r', Provenance::PREFIX), &mut |key, value| {
            let provenance = Provenance::decode(Some(value.to_vec()));
            let rows = if provenance.is_damaged { &mut damaged } else { &mut found };
            if (provenance.is_damaged || !provenance.has_writes) && rows.len() < MOST {
                rows.push((key.to_vec(), Some(value.to_vec())));
            }
            ControlFlow::Continue(())
        });
        Ok(scanned.map(|()| [damaged, found].concat())?)
    }

    /// The same for the next home.
    pub fn to_pass_on(self) -> Result<Vec<PassedMark>> {
        let passed = |(key, value): wizefs_ledger::Row| Some((*key.last_chunk()?, value?.try_into().ok()?));
        Ok(self.provenance_rows()?.into_iter().filter_map(passed).collect())
    }

    /// Take those of the last home.
    pub fn take(&self, marks: &[PassedMark]) -> Result<()> {
        let row = |(key, value): &PassedMark| {
            (bucket_key(self.bucket, b'r', &[Provenance::PREFIX, key].concat()), Some(value.to_vec()))
        };
        Ok(self.ledger.write_local(&Vec::from_iter(marks.iter().map(row)))?)
    }

    /// The change with this id, unless it is erased.
    fn change(&self, txid: &TxId) -> Result<Option<FileBody>> {
        let transaction = self.ledger.bare_transaction(txid)?;
        Ok(transaction.and_then(|transaction| transaction.file().cloned()))
    }

    fn is_accepted(&self, entry: &Entry) -> Result<bool> {
        Ok(self.change(&entry.content_txid())?.is_some_and(|change| matches!(change.op, FileOp::Accept(_))))
    }

    /// Whether a foreign put has implied a folder, or wizefs has found it empty. `accept --all` makes foreign folders too.
    fn is_found_folder(&self, entry: &Entry) -> Result<bool> {
        let Some(change) = self.change(&entry.txid)?.filter(|change| change.cause == Cause::Foreign) else {
            return Ok(false);
        };
        Ok(entry.mode().is_none() || !self.provenance(Some(Provenance::of_folder(change.change)))?.has_writes)
    }

    pub fn mark(&self, entry: &Entry) -> Result<Mark> {
        let blake3 = entry.hashed().map(|(_, blake3)| blake3);
        Ok(match entry.leaf().map(|leaf| leaf.cause) {
            Some(Cause::Foreign) if self.provenance(blake3)?.is_damaged => Mark::Damaged,
            Some(Cause::Foreign) => Mark::Foreign,
            None | Some(Cause::Import) => Mark::None,
            Some(_) if self.is_accepted(entry)? => Mark::Accepted,
            Some(Cause::Recovered) => Mark::Recovered,
            Some(_) => Mark::None,
        })
    }

    /// Whether wizefs has only found a foreign content, so that no program in the mount has its work in it.
    pub fn is_found(&self, entry: &Entry) -> Result<bool> {
        match entry.leaf().filter(|_| is_foreign(entry)).map(|leaf| leaf.content.file()) {
            Some(Some((_, blake3))) => Ok(!self.provenance(blake3)?.has_writes),
            is_link => Ok(is_link.is_some()),
        }
    }

    /// What a repair makes of a foreign file: its last entry without damage, or for an edit its last one that is not foreign.
    pub fn last_good(&self, entry: &Entry, path: &TreePath) -> Result<Option<Entry>> {
        if !self.is_damaged(entry)? {
            return self.last_vouched(entry, path);
        }
        self.last_entry(entry, path, &|entry| Ok(!self.is_damaged(entry)?))
    }

    /// The last entry of a file that has hashes and no damage.
    pub fn last_hashed(&self, entry: &Entry, path: &TreePath) -> Result<Option<Entry>> {
        self.last_entry(entry, path, &|entry| Ok(entry.hashed().is_some() && !self.is_damaged(entry)?))
    }

    /// The last entry that is not foreign, of a file whose present one is.
    pub fn last_vouched(&self, entry: &Entry, path: &TreePath) -> Result<Option<Entry>> {
        if is_foreign(entry) { self.last_entry(entry, path, &|entry| Ok(!is_foreign(entry))) } else { Ok(None) }
    }

    fn is_damaged(&self, entry: &Entry) -> Result<bool> {
        Ok(is_foreign(entry) && self.provenance(entry.hashed().map(|(_, blake3)| blake3))?.is_damaged)
    }

    fn last_entry(
        &self,
        entry: &Entry,
        path: &TreePath,
        is_wanted: &dyn Fn(&Entry) -> Result<bool>,
    ) -> Result<Option<Entry>> {
        last_put(self.ledger, self.bucket, (entry.txid, path.clone()), is_wanted, &|put| self.origin(put))
    }

    /// The put that a damaged one continues without naming it, and its path.
    fn origin(&self, put: &Put) -> Result<Option<(TxId, TreePath)>> {
        let Some((_, Some(blake3))) = put.content.file() else { return Ok(None) };
        let row = self.ledger.local(&self.origin_key(&blake3, &put.path))?;
        let Some(txid) = row.and_then(|row| row.try_into().ok()).map(Hash) else { return Ok(None) };
        Ok(self.change(&txid)?.map(|change| (txid, change.op.paths().0.clone())))
    }

    fn origin_key(&self, blake3: &[u8; 32], path: &TreePath) -> Vec<u8> {
        bucket_key(self.bucket, b'r', &Provenance::origin_key(blake3, path.as_bytes()))
    }

    /// Call this before an earlier entry is restored at a path, so that a damaged one keeps its history.
    pub(crate) fn note_origin(&self, entry: &Entry, path: &TreePath) -> Result<()> {
        let Some((_, blake3)) = entry.hashed() else { return Ok(()) };
        if !self.is_damaged(entry)? {
            return Ok(());
        }

        let Some(good) = self.last_good(entry, path)? else { return Ok(()) };
        let row = (self.origin_key(&blake3, path), Some(good.txid.0.to_vec()));
        Ok(self.ledger.write_local(&[row])?)
    }

    /// As [`Marks::is_new`], and it has not taken the place of a recorded file or folder.
    pub fn is_addition(&self, entry: &Entry, path: &TreePath) -> Result<bool> {
        Ok(self.is_new(entry, path)? && self.provenance(Some(Provenance::of_swap(path.as_bytes())))?.has_writes)
    }

    /// Whether the ledger has a file or folder only because wizefs has found it.
    pub fn is_new(&self, entry: &Entry, path: &TreePath) -> Result<bool> {
        let mut left = vec![(path.clone(), entry.clone())];
        while let Some((path, entry)) = left.pop() {
            if !entry.is_directory() {
                if !self.is_found(&entry)? || self.last_vouched(&entry, &path)?.is_some() {
                    return Ok(false);
                }
                continue;
            }

            if !self.is_found_folder(&entry)? {
                return Ok(false);
            }
            for (name, child) in self.ledger.list(self.bucket, &path)?.unwrap_or_default() {
                left.extend(path.join(&name).map(|path| (path, child)));
            }
        }
        Ok(true)
    }

    /// The file at a path for the bucket's recorder, or with `is_vouched` its last content that is not foreign.
    pub(crate) fn ledger_entry(&self, path: &TreePath, is_vouched: bool) -> Result<Option<LedgerEntry>> {
        let entry = match self.ledger.entry(self.bucket, path)? {
            Some(entry) if is_vouched && is_foreign(&entry) => self.last_vouched(&entry, path)?,
            entry => entry,
        };
        let Some(entry) = entry else { return Ok(None) };
        let Some(leaf) = entry.leaf() else { return Ok(None) };

        let mut found = LedgerEntry::default();
        match &leaf.content {
            Content::File { hashes: None, .. } => return Ok(None),
            Content::File { size, hashes: Some(hashes), .. } => {
                found.size = *size;
                found.hashes = Some(wizefs_fs::Hashes { blake3: hashes.blake3, sha256: hashes.sha256 });
            }
            Content::Symlink { target } => found.target = Some(blake3::hash(target).into()),
        }
        found.put = entry.content_txid().0;
        found.mode = leaf.mode;
        found.mtime_ns = leaf.mtime_ns;
        found.mark = self.mark(&entry)?;
        Ok(Some(found))
    }

    /// Whether one of the last changes at a path has put this content.
    pub(crate) fn had_content(&self, path: TreePath, blake3: &[u8; 32]) -> Result<bool> {
        /// An archive is behind its ledger only by what is waiting for the next commit.
        const MOST: usize = 10_000;

        let mut count = 0;
        let mut had_it = false;
        let mut visit = |logged: Option<Logged>| {
            if let Some(change) = logged.as_ref().and_then(|logged| logged.transaction.as_ref()?.file())
                && let FileOp::Put(put) | FileOp::Accept(put) = &change.op
            {
                had_it = put.content.file().is_some_and(|(_, hash)| hash == Some(*blake3));
            }
            count += 1;
            if had_it || count == MOST { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };

        let history = LogScope::Path(*self.bucket, path);
        self.ledger.visit_history(&history, Order::NewestFirst, None, &mut visit)?;
        Ok(had_it)
    }
}
