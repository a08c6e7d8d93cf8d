//! Keeps the entries and branches of the newest manifest as rows of the bucket's table, and writes the pages that have changed.
//!
//! Only a snapshot uses these rows, so they bypass the stream. After a crash, all entries are scanned again.

use super::scan::{Scan, Update};
use crate::change::{ChangeSink, ContentWriter, Row};
use crate::error::FsResult;
use crate::manifest::{Entry, Head, Key, Page, Part, VERSION, Written, Xattrs, nibbles};
use crate::metadata::is_of_access;
use crate::recorder::Recorder;
use crate::stream::now_us;
use crate::table;
use borsh::{BorshDeserialize, BorshSerialize};
use rustix::io::Errno;
use std::collections::{BTreeSet, HashSet};
use std::ops::ControlFlow;
use std::sync::Arc;

/// Before the nibbles of a key: an [`Entry`] with all its extended attributes.
const ENTRY: u8 = b'E';
/// Before the first nibbles of keys: the children of a branch.
const BRANCH: u8 = b'B';
/// A row that exists once an entry has had an ACL.
const ACLS: &[u8] = b"Acls";
const LEAF_ENTRIES: usize = 64;
const ROWS_AT_ONCE: usize = 4096;
/// All entries are scanned and written this often, because of changes behind the mount and damage in the packs.
const RESCAN_US: u64 = 24 * 3600 * 1_000_000;

#[derive(Debug, Clone, Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Builder {
    /// When all entries were last scanned.
    pub(crate) scanned_us: Option<u64>,
    /// The head of the last manifest. Without one, all pages are written.
    head: Option<Part>,
    /// The keys that have changed since.
    changed: BTreeSet<Key>,
}

pub(super) fn entry_key(key: &Key) -> Vec<u8> {
    std::iter::once(ENTRY).chain(nibbles(key)).collect()
}

fn key_in(row_key: &[u8]) -> Key {
    let mut key = Key::default();
    for (byte, pair) in key.iter_mut().zip(row_key[1..].as_chunks::<2>().0) {
        *byte = pair[0] << 4 | pair[1];
    }
    key
}

impl Recorder {
    pub(crate) fn has_had_acls(&self) -> FsResult<bool> {
        Ok(self.stream.row(ACLS)?.is_some())
    }

    /// An entry has an ACL.
    pub(crate) fn note_acl(&self) -> FsResult<()> {
        if !self.has_had_acls()? {
            self.stream.note(vec![table::set(ACLS.to_vec(), &())?]);
        }
        Ok(())
    }
}

impl Builder {
    pub(crate) fn has_changes(&self) -> bool {
        self.head.is_none() || !self.changed.is_empty()
    }

    /// Scan all entries if changes were missed, or if that is due and nobody waits.
    pub(crate) fn rescan_if_needed(&mut self, recorder: &Recorder, has_time: bool) -> FsResult<()> {
        let is_incomplete = recorder.stream.touched.take_incomplete();
        match self.scanned_us {
            Some(scanned_us) if has_time && now_us().abs_diff(scanned_us) > RESCAN_US => *self = Builder::default(),
            Some(_) if !is_incomplete => return Ok(()),
            _ => {}
        }

        recorder.stream.touched.take();
        recorder.stream.drain()?;

        let mut present: HashSet<Key> = HashSet::new();
        Scan::new(recorder, None).all(&mut |updates| {
            present.extend(updates.iter().map(|(key, _)| *key));
            self.update(recorder, updates)
        })?;

        let mut gone: Vec<Update> = Vec::new();
        recorder.stream.sink().rows(&[ENTRY], &mut |row_key, _| {
            let key = key_in(row_key);
            if !present.contains(&key) {
                gone.push((key, None));
            }
            ControlFlow::Continue(())
        })?;
        self.update(recorder, gone)?;
        self.scanned_us = Some(now_us());
        Ok(())
    }

    /// Store the entries that differ from their rows.
    pub(crate) fn update(&mut self, recorder: &Recorder, updates: Vec<Update>) -> FsResult<()> {
        let sink = recorder.stream.sink();
        if updates.iter().flat_map(|(_, entry)| entry).any(|entry| entry.metadata.has_acl()) {
            recorder.note_acl()?;
        }

        let mut rows: Vec<Row> = Vec::new();
        for (key, entry) in updates {
            let row = match entry {
                Some(entry) => table::set(entry_key(&key), &entry)?,
                None => table::delete(entry_key(&key)),
            };
            if sink.row(&row.key)? != row.value {
                rows.push(row);
                if self.head.is_some() {
                    self.changed.insert(key);
                }
            }
        }
        Ok(rows.chunks(ROWS_AT_ONCE).try_for_each(|rows| sink.submit(&[], &[], rows))?)
    }

    /// Write the manifest of the stored entries. `None` if the packs have no room for it.
    pub(crate) fn write(&mut self, recorder: &Recorder) -> FsResult<Option<Written>> {
        let sink = recorder.stream.sink();
        let base = self.head.filter(|head| sink.keeps(head.size, &head.blake3));
        let changed: Vec<Vec<u8>> = self.changed.iter().map(|key| nibbles(key).collect()).collect();
        let mut pages = Pages { sink, rows: Vec::new(), added: Vec::new(), pins: Vec::new() };

        let has_had_acls = recorder.has_had_acls()?;
        let head = match pages.head(base.map(|_| &changed[..]), has_had_acls) {
            Err(error) if error.errno() == Errno::NOSPC => return Ok(None),
            head => head?,
        };

        pages.rows.chunks(ROWS_AT_ONCE).try_for_each(|rows| sink.submit(&[], &[], rows))?;
        self.head = Some(head);
        self.changed.clear();
        Ok(Some(Written { head, base, added: pages.added, _pins: pages.pins }))
    }
}

/// Writes the pages of one manifest.
struct Pages<'a> {
    sink: &'a dyn ChangeSink,
    /// The changes of the rows of branches.
    rows: Vec<Row>,
    added: Vec<(Part, Option<u64>)>,
    pins: Vec<Arc<dyn ContentWriter>>,
}

/// The nibbles of the changed keys, sorted. `None` stands for all.
type Changed<'a> = Option<&'a [Vec<u8>]>;

impl Pages<'_> {
    fn head(&mut self, changed: Changed<'_>, has_had_acls: bool) -> FsResult<Part> {
        let top = match self.page(&[], changed)? {
            Some(top) => top,
            None => self.store(&Page::Leaf(Vec::new()), None)?,
        };

        let mut salt = [0; 16];
        rustix::rand::getrandom(&mut salt, rustix::rand::GetRandomFlags::empty())?;
        self.store(&Head { version: VERSION, salt, has_had_acls, top }, None)
    }

    /// Write the page for the keys that begin with `prefix`, if there are any.
    fn page(&mut self, prefix: &[u8], changed: Changed<'_>) -> FsResult<Option<Part>> {
        let branch_key = [&[BRANCH], prefix].concat();
        let old_branch = self.sink.row(&branch_key)?;
        let mut entries: Vec<(Key, Vec<u8>)> = Vec::new();
        self.sink.rows(&[&[ENTRY], prefix].concat(), &mut |row_key, value| {
            entries.push((key_in(row_key), value.to_vec()));
            if entries.len() > LEAF_ENTRIES { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;

        if entries.len() <= LEAF_ENTRIES {
            if old_branch.is_some() {
                self.sink.rows(&branch_key, &mut |row_key, _| {
                    self.rows.push(table::delete(row_key.to_vec()));
                    ControlFlow::Continue(())
                })?;
            }
            return self.leaf(entries);
        }

        let changed = changed.filter(|_| old_branch.is_some());
        let mut children: Box<[Option<Part>; 16]> = match old_branch {
            Some(bytes) => table::decode(&bytes)?,
            None => Box::default(),
        };
        for (nibble, child) in (0_u8..).zip(children.iter_mut()) {
            let below = changed.map(|keys| {
                let start = keys.partition_point(|key| key[prefix.len()] < nibble);
                &keys[start..keys.partition_point(|key| key[prefix.len()] <= nibble)]
            });
            if below.is_none_or(|keys| !keys.is_empty()) {
                *child = self.page(&[prefix, &[nibble]].concat(), below)?;
            }
        }

        self.rows.push(table::set(branch_key, &children)?);
        self.store(&Page::Branch(children), None).map(Some)
    }

    fn leaf(&mut self, rows: Vec<(Key, Vec<u8>)>) -> FsResult<Option<Part>> {
        let mut entries: Vec<(Key, Entry)> = Vec::new();
        for (key, bytes) in rows {
            let mut entry: Entry = table::decode(&bytes)?;
            let inode = entry.metadata.inode;
            let apart: Xattrs = (inode, entry.metadata.xattrs.extract_if(.., |name, _| !is_of_access(name)).collect());
            if !apart.1.is_empty() {
                entry.xattrs = Some(self.store(&apart, Some(inode))?);
            }
            entries.push((key, entry));
        }

        if entries.is_empty() { Ok(None) } else { self.store(&Page::Leaf(entries), None).map(Some) }
    }

    fn store(&mut self, value: &impl BorshSerialize, inode: Option<u64>) -> FsResult<Part> {
        let bytes = borsh::to_vec(value)?;
        let part = Part::new(blake3::hash(&bytes).into(), bytes.len() as u64);

        let writer = self.sink.manifest_writer().ok_or(Errno::NOSPC)?;
        writer.write(&bytes);
        writer.finish(&part.blake3);
        if !self.sink.keeps(part.size, &part.blake3) {
            return Err(Errno::NOSPC.into());
        }

        self.pins.push(writer);
        self.added.push((part, inode));
        Ok(part)
    }
}
