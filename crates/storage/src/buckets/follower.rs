//! The change sink of a copy. The chain already has the changes in the bucket, so this sink records none there. It
//! keeps the rows of the bucket's table, and marks paths that may differ from the chain, so that they are fetched
//! again.

use crate::version_rows::trouble;
use std::cell::Cell;
use std::ops::ControlFlow;
use std::sync::Arc;
use wizefs_api::error;
use wizefs_datadir::root::rows::{behind as behind_row, bucket_key, seen as seen_row};
use wizefs_fs::packs::Packs;
use wizefs_fs::{BucketPath, Cause, Change, ChangeSink, ContentWriter, Row, RowVisitor, SinkError};
use wizefs_ledger::{BucketId, Ledger, LedgerError, Space, TreePath};

/// Rows of marked paths, which may differ from the chain.
const TO_DO: u8 = b't';
/// Row with the last number that this copy gave to a change. When the bucket is handed over, its numbers continue from
/// the last one on the chain.
const LAST: u8 = b'f';
/// Row with [`HasMetadata`].
const METADATA: u8 = b'm';

/// The key of the row that a new copy has until it has fetched the old versions.
pub fn history_row(bucket: &BucketId) -> Vec<u8> {
    bucket_key(bucket, b'h', &[])
}

/// For which paths a copy has got metadata from other nodes, or will when its marked paths are done.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum HasMetadata {
    /// The copy has not asked its home yet.
    None,
    /// For some paths, no node has answered.
    Most,
    All,
}

impl HasMetadata {
    pub fn of(ledger: &Ledger, bucket: &BucketId) -> error::Result<HasMetadata> {
        let row = ledger.local(&bucket_key(bucket, METADATA, &[]))?;
        let is_it = |has: &HasMetadata| row == has.row(bucket).1;
        Ok([HasMetadata::All, HasMetadata::Most].into_iter().find(is_it).unwrap_or(HasMetadata::None))
    }

    pub fn set(self, ledger: &Ledger, bucket: &BucketId) -> error::Result<()> {
        Ok(ledger.write_local(&[self.row(bucket)])?)
    }

    fn row(self, bucket: &BucketId) -> wizefs_ledger::Row {
        (bucket_key(bucket, METADATA, &[]), Some(vec![self as u8]))
    }
}

/// Make the rows of a bucket that becomes a copy at this position in the log. Everything in it is marked.
pub fn rows_of_new_copy(bucket: &BucketId, position: u64) -> [wizefs_ledger::Row; 3] {
    let seen = (seen_row(bucket), Some(position.to_be_bytes().to_vec()));
    [to_do(bucket, &[], ToDo::Deep), HasMetadata::All.row(bucket), seen]
}

/// Make the rows that delete what only copies have.
pub fn rows_of_copy(bucket: &BucketId) -> [wizefs_ledger::Row; 4] {
    [seen_row(bucket), behind_row(bucket), bucket_key(bucket, LAST, &[]), bucket_key(bucket, METADATA, &[])]
        .map(|key| (key, None))
}

thread_local! {
    /// Whether this thread is updating a copy from the chain.
    static FOLLOWS: Cell<bool> = const { Cell::new(false) };
}

/// Do `work`, which updates copies from the chain. Nothing else may change them.
pub fn following<T>(work: impl FnOnce() -> T) -> T {
    /// Restores the flag even if the work panics, because threads are reused and calls are nested.
    struct Ended(bool);
    impl Drop for Ended {
        fn drop(&mut self) {
            FOLLOWS.set(self.0);
        }
    }
    let _ended = Ended(FOLLOWS.replace(true));
    wizefs_fs::ignoring_write_protection(work)
}

/// How to compare a marked path with the chain. Each way includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ToDo {
    /// Compare the chain with what the copy's table has for the path.
    Look,
    /// If it is a folder, also compare everything below it.
    Deep,
    /// Read the file again, because the table may be wrong.
    Read,
}

impl ToDo {
    fn to_byte(self) -> u8 {
        match self {
            ToDo::Look => 0,
            ToDo::Read => 1,
            ToDo::Deep => 2,
        }
    }

    fn of(row: &[u8]) -> ToDo {
        [ToDo::Look, ToDo::Deep].into_iter().find(|what| row == [what.to_byte()]).unwrap_or(ToDo::Read)
    }
}

/// The marked paths of a copy.
pub struct Marks<'a> {
    ledger: &'a Ledger,
    bucket: &'a BucketId,
}

impl<'a> Marks<'a> {
    pub fn of(ledger: &'a Ledger, bucket: &'a BucketId) -> Marks<'a> {
        Marks { ledger, bucket }
    }

    pub fn get(&self, path: &TreePath) -> error::Result<Option<ToDo>> {
        let row = self.ledger.local(&bucket_key(self.bucket, TO_DO, path.as_bytes()))?;
        Ok(row.map(|row| ToDo::of(&row)))
    }

    /// Mark a path, unless it has a stronger mark.
    pub fn add(&self, path: &TreePath, what: ToDo) -> error::Result<()> {
        if self.get(path)? >= Some(what) {
            return Ok(());
        }
        Ok(self.ledger.write_local(&[to_do(self.bucket, path.as_bytes(), what)])?)
    }

    /// The marks of the folders above a path, from its own folder up to the root.
    pub fn above(&self, path: &TreePath) -> error::Result<Vec<Option<ToDo>>> {
        let folder_of = |path: &TreePath| path.split().map(|(folder, _)| folder);
        std::iter::successors(folder_of(path), folder_of).map(|folder| self.get(&folder)).collect()
    }

    /// Mark `to`, because the copy has moved `from` there, and take the marks below `from` along.
    pub fn follow_move(&self, from: &TreePath, to: &TreePath) -> error::Result<()> {
        let key =
            |path: &TreePath, rest: &[u8]| bucket_key(self.bucket, TO_DO, &[path.as_bytes(), b"/", rest].concat());
        let (prefix, mut rows) = (key(from, b""), Vec::new());
        let scanned = self.ledger.local_scan(&prefix, &mut |old, row| {
            rows.extend([(old.to_vec(), None), (key(to, &old[prefix.len()..]), Some(row.to_vec()))]);
            ControlFlow::Continue(())
        });
        scanned.and_then(|()| self.ledger.write_local(&rows))?;
        // A deep mark of the root covers both places.
        let is_unsure = self.above(from)?.into_iter().rev().skip(1).any(|mark| mark > Some(ToDo::Look));
        let least = if is_unsure { ToDo::Deep } else { ToDo::Look };
        self.add(to, self.get(from)?.map_or(least, |own| own.max(least)))
    }
}

/// Receives the changes in one copy.
pub struct Follower {
    ledger: Arc<Ledger>,
    bucket: BucketId,
    /// Why programs cannot change the copy.
    why: String,
    packs: Option<Arc<Packs>>,
}

impl Follower {
    /// The sink of a bucket that is changed on the node `home`, or of one that is behind.
    pub fn new(ledger: Arc<Ledger>, bucket: BucketId, home: Option<String>, packs: Option<Arc<Packs>>) -> Follower {
        let why = match home {
            Some(home) => format!("this is a copy: files are changed on {home}"),
            None => "the newest files are still being fetched from the other machines".to_owned(),
        };
        Follower { ledger, bucket, why, packs }
    }
}

/// Make the row that marks a path.
pub fn to_do(bucket: &BucketId, path: &[u8], what: ToDo) -> wizefs_ledger::Row {
    (bucket_key(bucket, TO_DO, path), Some(vec![what.to_byte()]))
}

/// Make the row that removes the mark from a path.
pub fn done(bucket: &BucketId, path: &TreePath) -> wizefs_ledger::Row {
    (bucket_key(bucket, TO_DO, path.as_bytes()), None)
}

/// Get the first `most` marked paths of a copy that are wanted, in order.
pub fn all_to_do(
    ledger: &Ledger,
    bucket: &BucketId,
    most: usize,
    is_wanted: impl Fn(&TreePath) -> bool,
) -> Result<Vec<(TreePath, ToDo)>, LedgerError> {
    let prefix = bucket_key(bucket, TO_DO, &[]);
    let mut found = Vec::new();
    ledger.local_scan(&prefix, &mut |key, value| {
        let path = TreePath::new(&key[prefix.len()..]).ok().filter(&is_wanted);
        found.extend(path.map(|path| (path, ToDo::of(value))));
        if found.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    Ok(found)
}

impl ChangeSink for Follower {
    fn last_number(&self) -> Result<u64, SinkError> {
        let row = self.ledger.local(&bucket_key(&self.bucket, LAST, &[])).map_err(trouble)?;
        Ok(row.and_then(|bytes| bytes.try_into().ok()).map_or(0, u64::from_be_bytes))
    }

    fn admits(&self) -> Result<(), SinkError> {
        if !FOLLOWS.get() {
            return Err(SinkError::Elsewhere(self.why.clone()));
        }
        match self.ledger.space() {
            Space::Ample => Ok(()),
            Space::Reserve | Space::Full => Err(SinkError::NoSpace("the disk is full".into())),
        }
    }

    fn submit(&self, changes: &[Change], _by: &[wizefs_fs::Actors], rows: &[Row]) -> Result<(), SinkError> {
        let mut all: Vec<_> =
            rows.iter().map(|row| (bucket_key(&self.bucket, b'r', &row.key), row.value.clone())).collect();
        // A change that did not come from the other nodes is not on the chain.
        let foreign = changes.iter().filter(|change| matches!(change.cause, Cause::Foreign | Cause::Recovered));
        for path in foreign.flat_map(|change| change.op.paths()) {
            all.push(to_do(&self.bucket, path.as_bytes(), ToDo::Read));
        }
        let last = changes.last().map(|change| change.number.to_be_bytes().to_vec());
        all.extend(last.map(|last| (bucket_key(&self.bucket, LAST, &[]), Some(last))));
        self.ledger.write_local(&all).map_err(trouble)
    }

    fn row(&self, row: &[u8]) -> Result<Option<Vec<u8>>, SinkError> {
        self.ledger.local(&bucket_key(&self.bucket, b'r', row)).map_err(trouble)
    }

    fn rows(&self, prefix: &[u8], visit: RowVisitor<'_>) -> Result<(), SinkError> {
        let head = bucket_key(&self.bucket, b'r', &[]).len();
        let prefix = bucket_key(&self.bucket, b'r', prefix);
        self.ledger.local_scan(&prefix, &mut |key, value| visit(&key[head..], value)).map_err(trouble)
    }

    fn has_link(&self, path: &BucketPath, target: &[u8]) -> Result<bool, SinkError> {
        crate::chain::notary::has_link(&self.ledger, &self.bucket, path, target)
    }

    fn version_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.as_ref()?.version_writer()
    }

    fn content_writer(&self) -> Option<Arc<dyn ContentWriter>> {
        self.packs.as_ref()?.content_writer()
    }

    /// Visit the marked paths. A path stays marked until its data is on disk.
    fn unsealed(&self, visit: &mut dyn FnMut(&BucketPath)) -> Result<(), SinkError> {
        let paths = all_to_do(&self.ledger, &self.bucket, usize::MAX, |_| true).map_err(trouble)?;
        for path in paths.iter().filter_map(|(path, _)| BucketPath::new(path.as_bytes()).ok()) {
            visit(&path);
        }
        Ok(())
    }
}
