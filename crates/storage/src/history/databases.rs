//! Finds the SQLite databases whose recorded files do not fit together.
//!
//! Between snapshots, each file is recorded when it is saved. A database may then be newer than its recorded journal, and SQLite
//! corrupts it by applying that.

use super::{PastFound, PastTree, is_unhashed};
use crate::snapshots::Snapshot;
use std::ops::ControlFlow;
use wizefs_api::error::Result;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Cause, Entry, Ledger, TreePath, TxId};

const SUFFIXES: [&[u8]; 2] = [b"-wal", b"-journal"];
pub const FROM_SNAPSHOT: &str = "from the last snapshot, because the database was being written";

/// The paths at which a database may have a journal.
pub fn journals_of(file: &BucketPath) -> impl Iterator<Item = BucketPath> {
    SUFFIXES.into_iter().flat_map(|suffix| BucketPath::new([file.as_bytes(), suffix].concat()))
}

/// The path of the database, if this may be that of a journal.
pub fn database_of(journal: &BucketPath) -> Option<BucketPath> {
    let database = SUFFIXES.iter().find_map(|suffix| journal.as_bytes().strip_suffix(*suffix))?;
    BucketPath::new(database).ok()
}

/// Whether a database and its journals fit together.
pub enum Fit {
    Yes,
    /// They may not, but they did in this snapshot.
    Earlier(Box<Snapshot>),
    Unknown,
}

/// The entries of a database and of its journals, in that order.
type Files = Vec<Option<Entry>>;

fn contents(files: &Files) -> Vec<Option<TxId>> {
    files.iter().map(|file| file.as_ref().map(Entry::content_txid)).collect()
}

impl PastTree {
    /// Judge the file at a decrypted path, as it was at the position `end`. Any file without a journal fits.
    pub fn fit_of(&self, ledger: &Ledger, database: &BucketPath, end: u64) -> Result<Fit> {
        let files = self.files_of(ledger, database, end)?;
        let has_journal = files.iter().skip(1).flatten().any(|journal| self.size_of(journal) > 0);
        if !has_journal || files[0].as_ref().is_none_or(Entry::is_directory) {
            return Ok(Fit::Yes);
        }

        // The first snapshot on a replaced disk has only the ledger's word for the files. A recovery has read them.
        let is_read = files.iter().flatten().flat_map(Entry::leaf).any(|leaf| leaf.cause == Cause::Recovered);
        let has_seen = |snapshot: &Snapshot| is_read || snapshot.record.since < snapshot.record.change;
        let is_hashed = |files: &Files| !files.iter().flatten().any(is_unhashed);

        let snapshots = self.snapshots(ledger);
        let position = snapshots.position(end)?;
        if is_hashed(&files) && position.snapshot().is_none_or(has_seen) && snapshots.has_existed(&position)? {
            return Ok(Fit::Yes);
        }

        let mut fit = Fit::Unknown;
        let mut earlier = position.before;
        while let Some(snapshot) = earlier {
            let theirs = self.files_of(ledger, database, snapshot.index)?;
            earlier = snapshots.before(snapshot.index)?;

            if theirs[0].is_none() {
                break;
            } else if !is_hashed(&theirs) {
                continue;
            } else if contents(&theirs) != contents(&files) {
                return Ok(Fit::Earlier(Box::new(snapshot)));
            }

            fit = Fit::Yes;
            if has_seen(&snapshot) {
                break;
            }
        }
        Ok(fit)
    }

    fn files_of(&self, ledger: &Ledger, database: &BucketPath, end: u64) -> Result<Files> {
        let mut files = Files::new();
        for path in std::iter::once(database.clone()).chain(journals_of(database)) {
            files.push(self.file_at(ledger, &path, end)?.map(|found| found.entry));
        }
        Ok(files)
    }

    /// The entry that a decrypted path had at a position, also if that has no hashes.
    pub fn file_at(&self, ledger: &Ledger, path: &BucketPath, end: u64) -> Result<Option<PastFound>> {
        // With its suffix, the name may be too long.
        let Ok(stored_path) = self.stored_path(path) else { return Ok(None) };
        let entry = self.past.entry(ledger, end, &stored_path)?;
        Ok(entry.map(|entry| PastFound { stored_path, entry, was_open: false, end }))
    }

    /// The earliest snapshot that a database below a stored path needs instead of this tree.
    pub(super) fn snapshot_for_databases(&self, ledger: &Ledger, top: &TreePath) -> Result<Option<TxId>> {
        let mut databases: Vec<BucketPath> = Vec::new();
        let walked = self.past.walk(ledger, self.end, top, &mut |path, _| {
            databases.extend(database_of(&self.opened_path(path)));
            ControlFlow::Continue(())
        });
        walked?;

        let mut needed: Vec<(u64, TxId)> = Vec::new();
        for database in databases {
            if let Fit::Earlier(snapshot) = self.fit_of(ledger, &database, self.end)? {
                needed.push((snapshot.index, snapshot.txid));
            }
        }
        Ok(needed.into_iter().min().map(|(_, txid)| txid))
    }
}
