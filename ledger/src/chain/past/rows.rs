//! The private rows of a bucket's past. Each key begins with `past` and the id of the bucket:
//!
//! ```text
//! (nothing)                          the status of the replay; without it, the other rows do not count
//! d | hash of a path | first index   the transactions of one batch that name a path below this one
//! e | directory | name | 0 | !index  what a transaction left at this name
//! f | index                          the documents that a transaction names
//! g | index | put                    a content that left the tree
//! h | 8 bytes of a hash | index      a put with this BLAKE3 or second hash
//! k | directory | name               the last directory that was removed from this name
//! l | directory | name               the last document that left this name
//! m | !index                         permission bits of the root
//! n | document | !index              an event of a document
//! o | directory                      the removed directory whose name it has taken
//! p | directory | !index             its parent and its name
//! q | directory                      the directory at its former place that has last received one of its files
//! s | directory                      the directory that has taken over from it, and the index of its removal
//! t | run | !time | !index           a transaction of the bucket
//! u | directory | last index         the first index of a batch with changes below it
//! v | index                          a change that a former home has stated too late
//! x | !index                         an erased transaction that may have changed the bucket
//! z | !index | document              the removal of a document that has not come back
//! ```
//!
//! Numbers are big-endian, and `!` inverts their bits. So one forward seek finds the last row before a position.

use std::ops::ControlFlow;
use std::sync::Arc;

use borsh::{BorshDeserialize, BorshSerialize};

use super::{Removed, Replaced, StoreResult};
use crate::codec::{TreePath, encode};
use crate::hash::{BucketId, Hash};
use crate::state::{DirectoryId, Entry, Layered, Overlay, View, stored};
use crate::store::{Column, Read, StoreError, Visitor};

/// How many rows to read at once.
pub(super) const PAGE: usize = 1_024;
/// A listing steps over this many rows of one name. After that it seeks, because a file may have been saved very often.
const STEPS: usize = 16;

/// The byte of a key that says what the row is.
#[derive(Clone, Copy)]
#[repr(u8)]
pub(super) enum Tag {
    Below = b'd',
    Entry = b'e',
    Documents = b'f',
    Replaced = b'g',
    Hash = b'h',
    FormerDirectory = b'k',
    FormerDocument = b'l',
    RootMode = b'm',
    Event = b'n',
    Predecessor = b'o',
    Place = b'p',
    Handover = b'q',
    Successor = b's',
    Time = b't',
    Changes = b'u',
    TooLate = b'v',
    Erased = b'x',
    Removal = b'z',
}

/// Prefix of the keys of a bucket, and key of its status. So the status is the first row that a removal takes.
pub(super) fn prefix(bucket: &BucketId) -> Vec<u8> {
    [b"past", &bucket.0[..]].concat()
}

/// What a transaction left at a name.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Value {
    pub(super) entry: Option<Entry>,
    /// If the entry is a file without hashes: the last entry of that file with hashes.
    pub(super) earlier: Option<Entry>,
    /// If there is no entry: whether the one before was moved away.
    pub(super) is_moved: bool,
}

/// An entry, and the row that it is in.
#[derive(Clone)]
pub(super) struct Found {
    pub(super) directory: DirectoryId,
    pub(super) name: Vec<u8>,
    /// Log index of the transaction that wrote the row.
    pub(super) index: u64,
    pub(super) entry: Entry,
    earlier: Option<Entry>,
}

impl Value {
    /// The entry in the row with this key; none if the row has none.
    pub(super) fn found(self, directory: &DirectoryId, name: &[u8], index: u64) -> Option<Found> {
        Some(Found { directory: *directory, name: name.to_vec(), index, entry: self.entry?, earlier: self.earlier })
    }
}

impl Found {
    /// The newest entry of this file that has hashes.
    pub(super) fn last_hashed(&self) -> Option<Entry> {
        let (_, blake3) = self.entry.leaf()?.content.file()?;
        if blake3.is_some() { Some(self.entry.clone()) } else { self.earlier.clone() }
    }
}

/// The entries along a path with their own paths, from the outermost one, as far as the path can be followed.
pub(super) fn trail(
    root: &DirectoryId,
    path: &TreePath,
    child: impl Fn(&DirectoryId, &[u8]) -> StoreResult<Option<Found>>,
) -> StoreResult<Vec<(TreePath, Found)>> {
    let mut trail: Vec<(TreePath, Found)> = Vec::new();
    for name in path.components() {
        let (directory, reached) = match trail.last() {
            Some((above, found)) => (found.entry.directory_id(), above.join(name)),
            None => (Some(*root), TreePath::root().join(name)),
        };
        let Some((directory, reached)) = directory.zip(reached) else { break };
        let Some(found) = child(&directory, name)? else { break };
        trail.push((reached, found));
    }
    Ok(trail)
}

pub(super) fn inverted(number: u64) -> [u8; 8] {
    (!number).to_be_bytes()
}

/// Split a key into its beginning and the inverted index at its end.
pub(super) fn split_index(key: &[u8]) -> StoreResult<(&[u8], u64)> {
    let malformed = || StoreError::Corrupt("a row of a bucket's past has a malformed key".into());
    let (beginning, index) = key.split_last_chunk().ok_or_else(malformed)?;
    Ok((beginning, !u64::from_be_bytes(*index)))
}

/// The private rows of a store.
struct Local<'a>(&'a dyn Read);

impl View for Local<'_> {
    fn get(&self, row: &[u8]) -> StoreResult<Option<Vec<u8>>> {
        self.0.get(Column::Local, row)
    }

    fn scan(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> StoreResult<()> {
        self.0.scan_within(Column::Local, prefix, from, visit)
    }
}

/// The rows of one bucket: those in the store, and changes that are not written yet.
pub(super) struct Rows<'a> {
    pub(super) store: &'a dyn Read,
    pub(super) bucket: BucketId,
    pub(super) unwritten: Arc<Overlay>,
}

impl Rows<'_> {
    pub(super) fn key(&self, tag: Tag, fields: &[&[u8]]) -> Vec<u8> {
        let mut key = prefix(&self.bucket);
        key.push(tag as u8);
        fields.iter().for_each(|field| key.extend_from_slice(field));
        key
    }

    /// Visit the rows with a prefix, from the one that continues with `from`. The visitor gets the keys without the prefix.
    pub(super) fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> StoreResult<ControlFlow<()>>,
    ) -> StoreResult<()> {
        let mut result = Ok(());
        let rows = Layered { over: &self.unwritten, base: &Local(self.store) };
        rows.scan(prefix, &[prefix, from].concat(), &mut |key, value| {
            visit(&key[prefix.len()..], value).unwrap_or_else(|error| {
                result = Err(error);
                ControlFlow::Break(())
            })
        })?;
        result
    }

    /// Index and value of the last row before `end`, among those whose keys are the prefix and an index.
    pub(super) fn last<T: BorshDeserialize>(&self, prefix: &[u8], end: u64) -> StoreResult<Option<(u64, T)>> {
        let Some(newest) = end.checked_sub(1) else { return Ok(None) };
        let mut last = None;
        self.scan(prefix, &inverted(newest), |key, value| {
            last = Some((split_index(key)?.1, stored(value)?));
            Ok(ControlFlow::Break(()))
        })?;
        Ok(last)
    }

    pub(super) fn get<T: BorshDeserialize>(&self, key: &[u8]) -> StoreResult<Option<T>> {
        let value = Layered { over: &self.unwritten, base: &Local(self.store) }.get(key)?;
        value.as_deref().map(stored).transpose()
    }

    pub(super) fn set(&mut self, key: Vec<u8>, value: &impl BorshSerialize) {
        self.write(key, Some(encode(value)));
    }

    /// The bytes of the status.
    pub(super) fn status(&self) -> StoreResult<Option<Vec<u8>>> {
        Layered { over: &self.unwritten, base: &Local(self.store) }.get(&prefix(&self.bucket))
    }

    /// Whether there is no row at all.
    pub(super) fn is_empty(&self) -> StoreResult<bool> {
        let mut is_empty = true;
        self.scan(&prefix(&self.bucket), b"", |_, _| {
            is_empty = false;
            Ok(ControlFlow::Break(()))
        })?;
        Ok(is_empty)
    }

    pub(super) fn child(&self, end: u64, directory: &DirectoryId, name: &[u8]) -> StoreResult<Option<Found>> {
        if name.contains(&0) {
            return Ok(None);
        }
        let last = self.last::<Value>(&self.key(Tag::Entry, &[&directory.0, name, &[0]]), end)?;
        Ok(last.and_then(|(index, value)| value.found(directory, name, index)))
    }

    /// Visit the last row before `end` of each name in a directory, from the name `from`: name, index, value.
    fn names(
        &self,
        end: u64,
        directory: &DirectoryId,
        from: &[u8],
        mut visit: impl FnMut(&[u8], u64, Value) -> ControlFlow<()>,
    ) -> StoreResult<()> {
        let Some(newest) = end.checked_sub(1) else { return Ok(()) };
        let prefix = self.key(Tag::Entry, &[&directory.0]);
        let mut seek = Some(from.to_vec());
        let mut current = Vec::new();
        let mut is_done = false;
        while let Some(start) = seek.take() {
            let mut steps = 0;
            self.scan(&prefix, &start, |key, value| {
                let (name, index) = split_index(key)?;
                let name = name.strip_suffix(&[0]).unwrap_or(name);
                if name != current {
                    current = name.to_vec();
                    is_done = name < from;
                    steps = 0;
                }
                if !is_done && index < end {
                    is_done = true;
                    return Ok(visit(name, index, stored(value)?));
                }
                steps += 1;
                if steps < STEPS {
                    return Ok(ControlFlow::Continue(()));
                }
                seek = Some(if is_done { [name, &[1]].concat() } else { [name, &[0], &inverted(newest)].concat() });
                Ok(ControlFlow::Break(()))
            })?;
        }
        Ok(())
    }

    /// At most `limit` entries of a directory at `end`, from the name `from`.
    pub(super) fn children(
        &self,
        end: u64,
        directory: &DirectoryId,
        from: &[u8],
        limit: usize,
    ) -> StoreResult<Vec<Found>> {
        let mut children = Vec::new();
        self.names(end, directory, from, |name, index, value| {
            children.extend(value.found(directory, name, index));
            if children.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        children.truncate(limit);
        Ok(children)
    }

    /// The names of a directory whose last row before `end` removed an entry.
    pub(super) fn removed(&self, end: u64, directory: &DirectoryId) -> StoreResult<Vec<Removed>> {
        let mut names = Vec::new();
        self.names(end, directory, b"", |name, index, value| {
            if value.entry.is_none() && !value.is_moved {
                names.push((name.to_vec(), index));
            }
            ControlFlow::Continue(())
        })?;
        let mut removed = Vec::new();
        for (name, index) in names {
            let last = self.child(index, directory, &name)?;
            removed.extend(last.map(|last| Removed { name, entry: last.entry, index }));
        }
        Ok(removed)
    }

    /// A page of replaced contents. `from` is a log index at first, and then the start of the next page.
    pub(super) fn replaced(&self, from: &mut Vec<u8>) -> StoreResult<Vec<Replaced>> {
        let mut page = Vec::new();
        self.scan(&self.key(Tag::Replaced, &[]), &from.clone(), |key, value| {
            if page.len() == PAGE {
                return Ok(ControlFlow::Break(()));
            }
            page.push(stored(value)?);
            *from = [key, &[0]].concat();
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(page)
    }

    pub(super) fn root_mode(&self, end: u64) -> StoreResult<Option<u32>> {
        Ok(self.last(&self.key(Tag::RootMode, &[]), end)?.map(|(_, mode)| mode))
    }

    /// The last erased transaction before `end` that may have changed the bucket.
    pub(super) fn last_erased(&self, end: u64) -> StoreResult<Option<u64>> {
        Ok(self.last(&self.key(Tag::Erased, &[]), end)?.map(|(index, ())| index))
    }

    fn below_prefix(&self, directory: &TreePath) -> Vec<u8> {
        self.key(Tag::Below, &[&Hash::of(&[directory.as_bytes()]).0[..16]])
    }

    /// The log indexes of the transactions that name a path below this one.
    pub(super) fn below(&self, directory: &TreePath) -> StoreResult<Vec<u64>> {
        let mut indexes = Vec::new();
        self.scan(&self.below_prefix(directory), b"", |_, value| {
            indexes.extend(stored::<Vec<u64>>(value)?);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(indexes)
    }

    pub(super) fn add_below(&mut self, directory: &TreePath, indexes: &Vec<u64>) {
        let first = indexes.first().copied().unwrap_or_default();
        self.write([&self.below_prefix(directory)[..], &first.to_be_bytes()].concat(), Some(encode(indexes)));
    }

    pub(super) fn write(&mut self, key: Vec<u8>, value: Option<Vec<u8>>) {
        Arc::make_mut(&mut self.unwritten).insert(key, (value, 0));
    }

    pub(super) fn set_status(&mut self, status: Vec<u8>) {
        self.write(prefix(&self.bucket), Some(status));
    }

    pub(super) fn set_entry(&mut self, directory: &DirectoryId, name: &[u8], index: u64, value: &Value) {
        self.write(self.key(Tag::Entry, &[&directory.0, name, &[0], &inverted(index)]), Some(encode(value)));
        if let Some(id) = value.entry.as_ref().and_then(Entry::directory_id) {
            self.set(self.key(Tag::Place, &[&id.0, &inverted(index)]), &(directory, name));
        }
    }

    /// Remove the rows of a name that are later than `index`.
    pub(super) fn remove_after(&mut self, directory: &DirectoryId, name: &[u8], index: u64) -> StoreResult<()> {
        let prefix = self.key(Tag::Entry, &[&directory.0, name, &[0]]);
        let mut later = Vec::new();
        self.scan(&prefix, b"", |key, _| {
            if split_index(key)?.1 <= index {
                return Ok(ControlFlow::Break(()));
            }
            later.push([&prefix, key].concat());
            Ok(ControlFlow::Continue(()))
        })?;
        later.into_iter().for_each(|key| self.write(key, None));
        Ok(())
    }

    /// Note that an entry left the tree, if it is a file with hashes.
    pub(super) fn add_replaced(&mut self, path: TreePath, entry: &Entry, index: u64, time_us: u64) {
        let Some((size, Some(blake3))) = entry.leaf().and_then(|leaf| leaf.content.file()) else { return };
        let put = entry.content_txid();
        let replaced = Replaced { index, time_us, size, blake3, put, path };
        self.write(self.key(Tag::Replaced, &[&index.to_be_bytes(), &put.0]), Some(encode(&replaced)));
    }

    pub(super) fn set_root_mode(&mut self, index: u64, mode: u32) {
        self.write(self.key(Tag::RootMode, &[&inverted(index)]), Some(encode(&mode)));
    }

    pub(super) fn add_erased(&mut self, index: u64) {
        self.write(self.key(Tag::Erased, &[&inverted(index)]), Some(Vec::new()));
    }
}
