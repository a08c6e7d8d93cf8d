//! The past of a bucket: its tree at every position of the log.
//!
//! The state has only the present. So each bucket gets an index in private rows, with one row for each effect on an entry. Sealing
//! does not write these rows. [`Ledger::past`] replays the bucket's new transactions into them.
//!
//! A *position* is a size of the log: the state after all transactions whose index is below it.

use std::ops::Range;

use super::index::{bucket_prefix, index_in};
use super::query::walk_tree;
use super::*;
use crate::state::{DirectoryId, Entry, Overlay};
use rows::{Found, PAGE, Rows};

mod calendar;
mod catch_up;
mod documents;
mod erased;
mod lineage;
mod lookup;
mod replay;
mod rows;
mod search;
mod succession;

pub use calendar::ClockJump;
pub(super) use catch_up::Indexes;
pub use documents::{Event, EventKind, Held};

/// The result of reading or writing the store.
type StoreResult<T> = std::result::Result<T, StoreError>;

/// The tree of one bucket at every position up to [`Past::end`]. A later position means that one.
///
/// Every method that takes the ledger fails with [`LedgerError::Refused`] once the index was dropped, as by [`Ledger::forget`].
/// For other errors see [`LedgerError`].
#[derive(Clone)]
pub struct Past {
    bucket: BucketId,
    end: u64,
    /// The rows that the disk had no room for.
    unwritten: Arc<Overlay>,
    /// The positions at which erased transactions may hide files.
    unsure: Vec<Range<u64>>,
    runs: calendar::Runs,
    longest_hex: u32,
    is_dropped: Arc<AtomicBool>,
    /// The preview that it comes from. That is read instead of the ledger that a method gets.
    preview: Option<Arc<Ledger>>,
}

/// A name whose entry was removed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Removed {
    /// The name in its directory.
    pub name: Vec<u8>,
    /// Its last entry.
    pub entry: Entry,
    /// Log index of the transaction that removed it.
    pub index: u64,
}

/// The content of a file that left the tree.
#[derive(Debug, Clone, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
pub struct Replaced {
    /// Log index of the transaction that ended it.
    pub index: u64,
    /// The time of that transaction or of its block, whichever is later. A block that only repeats the time of its parent does not
    /// count. If an erasure hides when the content ended, this is the latest possible time. Microseconds since 1970 UTC.
    pub time_us: u64,
    /// Bytes of the stored file.
    pub size: u64,
    /// BLAKE3 of the stored file.
    pub blake3: [u8; 32],
    /// The transaction that recorded it.
    pub put: TxId,
    /// Its path when it ended.
    pub path: TreePath,
}

impl std::fmt::Debug for Past {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Past").field("bucket", &self.bucket).field("end", &self.end).finish_non_exhaustive()
    }
}

impl Past {
    /// The bucket.
    pub fn bucket(&self) -> BucketId {
        self.bucket
    }

    /// The ledger in which its positions are valid: that which has made it, or else `original`.
    pub fn ledger<'a>(&'a self, original: &'a Ledger) -> &'a Ledger {
        self.preview.as_deref().unwrap_or(original)
    }

    /// The position up to which it is complete.
    pub fn end(&self) -> u64 {
        self.end
    }

    /// Whether erased transactions may hide files at `end`. The files that are shown were there in any case.
    pub fn may_hide_files(&self, end: u64) -> bool {
        self.unsure.iter().any(|unsure| unsure.contains(&end.min(self.end)))
    }

    /// The log index of the last erased transaction before `end` that may have changed the bucket.
    pub fn last_erased(&self, ledger: &Ledger, end: u64) -> Result<Option<u64>> {
        self.read(ledger, |rows| rows.last_erased(end.min(self.end)))
    }

    /// The log index of the bucket's last transaction before `end`. Its creation and deletion count, and so does an erased
    /// transaction that may have changed it.
    pub fn last_before(&self, ledger: &Ledger, end: u64) -> Result<Option<u64>> {
        let end = end.min(self.end);
        let Some(last) = end.checked_sub(1) else { return Ok(None) };
        self.read(ledger, |rows| {
            let prefix = bucket_prefix(&self.bucket);
            let from = [&prefix[..], &last.to_be_bytes()].concat();
            let mut indexed = None;
            rows.store.scan(Column::Index, &from, Direction::Backward, &mut |key, _| {
                indexed = index_in(key).filter(|_| key.starts_with(&prefix));
                ControlFlow::Break(())
            })?;
            Ok(indexed.max(rows.last_erased(end)?))
        })
    }

    /// Permission bits of the root directory at `end`, if they were stated.
    pub fn root_mode(&self, ledger: &Ledger, end: u64) -> Result<Option<u32>> {
        self.read(ledger, |rows| rows.root_mode(end.min(self.end)))
    }

    /// What was at a path at `end`. The root has no entry.
    pub fn entry(&self, ledger: &Ledger, end: u64, path: &TreePath) -> Result<Option<Entry>> {
        Ok(self.find(ledger, end, path)?.map(|found| found.entry))
    }

    /// What had a name in a directory at `end`. The root has the id of the bucket. Other ids are valid only within one `Past`,
    /// where equal ids at two positions mean the same directory.
    pub fn child(&self, ledger: &Ledger, end: u64, directory: &DirectoryId, name: &[u8]) -> Result<Option<Entry>> {
        self.read(ledger, |rows| Ok(rows.child(end.min(self.end), directory, name)?.map(|found| found.entry)))
    }

    /// At most `limit` entries of a directory at `end`, sorted by name bytes, starting at the name `from`.
    pub fn children(
        &self,
        ledger: &Ledger,
        end: u64,
        directory: &DirectoryId,
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<Named>> {
        let children = self.read(ledger, |rows| rows.children(end.min(self.end), directory, from, limit))?;
        Ok(children.into_iter().map(|found| (found.name, found.entry)).collect())
    }

    /// Visit everything below `path` at `end`: each directory before its contents, and siblings sorted by name bytes.
    pub fn walk(
        &self,
        ledger: &Ledger,
        end: u64,
        path: &TreePath,
        visit: &mut dyn FnMut(&TreePath, &Entry) -> ControlFlow<()>,
    ) -> Result<()> {
        let Some(id) = self.directory(ledger, end, path)? else { return Ok(()) };
        let children = |id: &DirectoryId, from: &[u8], limit| self.children(ledger, end, id, from, limit);
        let too_long = walk_tree(path.clone(), id, &children, visit)?;
        too_long.map_or(Ok(()), |directory| Err(LedgerError::Refused(format!("a path in {directory:?} is too long"))))
    }

    /// For a file that has only a size at `end`, because it was open: the last entry with hashes that it had, through renames.
    /// None if it never had one.
    pub fn last_hashed(&self, ledger: &Ledger, end: u64, path: &TreePath) -> Result<Option<Entry>> {
        Ok(self.find(ledger, end, path)?.and_then(|found| found.last_hashed()))
    }

    /// The names in the directory at `path` that have no entry at [`Past::end`], because their last one was removed. Names whose
    /// last entry was moved away are left out.
    pub fn removed(&self, ledger: &Ledger, path: &TreePath) -> Result<Vec<Removed>> {
        let Some(id) = self.directory(ledger, self.end, path)? else { return Ok(Vec::new()) };
        self.read(ledger, |rows| rows.removed(self.end, &id))
    }

    /// Visit each hashed content that left the tree, in the order of the log, from log index `from`. A move does not end a
    /// content. A put of the same content does, so callers compare hashes. These and the present contents are all that the
    /// bucket ever had, except those of erased puts.
    pub fn replaced(
        &self,
        ledger: &Ledger,
        from: u64,
        visit: &mut dyn FnMut(&Replaced) -> ControlFlow<()>,
    ) -> Result<()> {
        let mut from = from.to_be_bytes().to_vec();
        loop {
            let page = self.read(ledger, |rows| rows.replaced(&mut from))?;
            for replaced in &page {
                if replaced.index >= self.end || visit(replaced).is_break() {
                    return Ok(());
                }
            }
            if page.len() < PAGE {
                return Ok(());
            }
        }
    }

    fn find(&self, ledger: &Ledger, end: u64, path: &TreePath) -> Result<Option<Found>> {
        self.read(ledger, |rows| {
            let mut trail = rows::trail(&self.bucket, path, |id, name| rows.child(end.min(self.end), id, name))?;
            Ok(trail.pop().filter(|(reached, _)| reached == path).map(|(_, found)| found))
        })
    }

    fn directory(&self, ledger: &Ledger, end: u64, path: &TreePath) -> Result<Option<DirectoryId>> {
        if path.is_root() {
            return Ok(Some(self.bucket));
        }
        Ok(self.entry(ledger, end, path)?.as_ref().and_then(Entry::directory_id))
    }

    /// Read rows. The index is marked as dropped before its first row is removed, so the mark is checked afterwards.
    fn read<T>(&self, ledger: &Ledger, work: impl FnOnce(&Rows<'_>) -> StoreResult<T>) -> Result<T> {
        let ledger = self.ledger(ledger);
        let result = work(&Rows { store: &*ledger.store, bucket: self.bucket, unwritten: self.unwritten.clone() });
        if self.is_dropped.load(Ordering::SeqCst) {
            return Err(LedgerError::Refused("the history of the bucket changed while it was read: try again".into()));
        }
        ledger.read(result)
    }
}
