//! Documents: what people mean by one file, through its renames and through saves that replace it.
//!
//! A document is known by the log index of its first event. `lineage` writes these rows, and this file reads them.

use std::collections::{BTreeSet, HashSet};
use std::ops::ControlFlow;

use borsh::{BorshDeserialize, BorshSerialize};

use super::rows::{Found, PAGE, Rows, Tag, Value, inverted, split_index};
use super::{Past, StoreResult};
use crate::chain::{Ledger, Result};
use crate::codec::TreePath;
use crate::state::{DirectoryId, Entry, stored};

/// What a transaction has done to a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum EventKind {
    /// It got its first content, or came back after its removal.
    Created,
    /// It got another content, by a put or by the rename of a temporary file.
    Saved,
    /// Only its mode, owner or time has changed.
    Touched,
    /// It got another name or directory.
    Moved,
    /// It was removed, or another document has replaced it.
    Removed,
    /// A step of a save that concerns only its temporary file or its backup.
    Temporary,
}

/// One step in the life of a document.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Event {
    /// The document.
    pub document: u64,
    /// Log index of the transaction.
    pub index: u64,
    /// The transaction's own time, in microseconds since 1970 UTC.
    pub time_us: u64,
    /// What has happened.
    pub kind: EventKind,
    /// The directory in which the file is afterwards, or from which it was removed.
    pub directory: DirectoryId,
    /// Its name there.
    pub name: Vec<u8>,
    /// Whether it has recorded bytes that no program was writing any more.
    pub is_finished: bool,
}

/// An entry that a name has had.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Held {
    /// The entry.
    pub entry: Entry,
    /// The last position at which the name had it. That is the log index of the change that ended it, or else [`Past::end`].
    pub until: u64,
    /// Its path then.
    pub path: TreePath,
}

/// The directories from below the root down to one of them, each with its name.
type Ancestry = Vec<(DirectoryId, Vec<u8>)>;

impl Event {
    pub(super) fn is_at(&self, directory: &DirectoryId, name: &[u8]) -> bool {
        self.directory == *directory && self.name == name
    }
}

impl Rows<'_> {
    pub(super) fn event_key(&self, document: u64, index: u64) -> Vec<u8> {
        self.key(Tag::Event, &[&document.to_be_bytes(), &inverted(index)])
    }

    pub(super) fn documents_key(&self, index: u64) -> Vec<u8> {
        self.key(Tag::Documents, &[&index.to_be_bytes()])
    }

    /// The documents that a transaction names.
    pub(super) fn documents_at(&self, index: u64) -> StoreResult<Vec<u64>> {
        Ok(self.get(&self.documents_key(index))?.unwrap_or_default())
    }

    fn events_at(&self, index: u64) -> StoreResult<Vec<Event>> {
        let mut events: Vec<Event> = Vec::new();
        for document in self.documents_at(index)? {
            events.extend(self.get::<Event>(&self.event_key(document, index))?);
        }
        Ok(events)
    }

    /// At most `limit` wanted events of a document before `end`, newest first.
    pub(super) fn events(
        &self,
        document: u64,
        end: u64,
        limit: usize,
        is_wanted: impl Fn(&Event) -> bool,
    ) -> StoreResult<Vec<Event>> {
        let mut events: Vec<Event> = Vec::new();
        let Some(newest) = end.checked_sub(1) else { return Ok(events) };

        self.scan(&self.key(Tag::Event, &[&document.to_be_bytes()]), &inverted(newest), |_, value| {
            events.extend(Some(stored(value)?).filter(&is_wanted));
            Ok(if events.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
        })?;
        Ok(events)
    }

    /// As [`Rows::events`], without temporary ones.
    pub(super) fn last_events(&self, document: u64, end: u64, limit: usize) -> StoreResult<Vec<Event>> {
        self.events(document, end, limit, |event| event.kind != EventKind::Temporary)
    }

    /// The document that was last seen under a name that it has left, or at which an erasure hides its entry.
    pub(super) fn former_document(&self, directory: &DirectoryId, name: &[u8]) -> StoreResult<Option<u64>> {
        self.get(&self.key(Tag::FormerDocument, &[&directory.0, name]))
    }

    /// The document of a file.
    pub(super) fn document_of(&self, found: &Found) -> StoreResult<Option<u64>> {
        let has_set_it = |event: &Event| event.kind != EventKind::Removed && event.is_at(&found.directory, &found.name);
        if let Some(event) = self.events_at(found.index)?.into_iter().find(has_set_it) {
            return Ok(Some(event.document));
        }

        // The transaction of the entry is erased.
        let Some(former) = self.former_document(&found.directory, &found.name)? else { return Ok(None) };
        let last = self.last_events(former, found.index + 1, 1)?;
        Ok(last.iter().any(has_set_it).then_some(former))
    }

    /// The way to a directory at `end`. One that was removed before counts where it was last, or as its successor.
    pub(super) fn ancestry(&self, end: u64, directory: &DirectoryId) -> StoreResult<Option<Ancestry>> {
        /// No path has more components.
        const MAX_DEPTH: usize = 8_192;

        let mut ancestry: Ancestry = Vec::new();
        let mut directory = *directory;
        for _ in 0..=MAX_DEPTH {
            if directory == self.bucket {
                ancestry.reverse();
                return Ok(Some(ancestry));
            }
            if let Some(successor) = self.successor(&directory, end)? {
                directory = successor;
                continue;
            }

            let place = self.last::<(DirectoryId, Vec<u8>)>(&self.key(Tag::Place, &[&directory.0]), end)?;
            let Some((_, (parent, name))) = place else { break };
            ancestry.push((directory, name));
            directory = parent;
        }
        Ok(None)
    }

    /// The path of a name at `end`.
    fn path(&self, end: u64, directory: &DirectoryId, name: &[u8]) -> StoreResult<Option<TreePath>> {
        let Some(ancestry) = self.ancestry(end, directory)? else { return Ok(None) };
        let names: Vec<&[u8]> = ancestry.iter().map(|(_, name)| &name[..]).chain([name]).collect();
        // A move of a directory can make a path too long.
        Ok(TreePath::new(names.join(&b'/')).ok())
    }

    /// Visit the entries that a name had before `end`, newest first, each with the last position at which it had it.
    fn visit_entries(
        &self,
        end: u64,
        (directory, name): (&DirectoryId, &[u8]),
        mut visit: impl FnMut(Found, u64) -> ControlFlow<()>,
    ) -> StoreResult<()> {
        let mut until = end;
        self.scan(&self.key(Tag::Entry, &[&directory.0, name, &[0]]), &inverted(end.saturating_sub(1)), |key, value| {
            let index = split_index(key)?.1;
            let until = std::mem::replace(&mut until, index);
            let found = stored::<Value>(value)?.found(directory, name, index);
            Ok(found.map_or(ControlFlow::Continue(()), |found| visit(found, until)))
        })
    }

    /// The directories that a path has led to, under any names of the directories above them, newest first.
    fn directories_at(&self, end: u64, path: &TreePath, most: usize) -> StoreResult<Vec<DirectoryId>> {
        let mut directories: Vec<DirectoryId> = vec![self.bucket];
        for name in path.components() {
            for above in std::mem::take(&mut directories) {
                self.visit_entries(end, (&above, name), |found, _| {
                    directories.extend(found.entry.directory_id().filter(|id| !directories.contains(id)));
                    if directories.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
                })?;
            }

            let mut next = 0;
            while let Some(directory) = directories.get(next).filter(|_| directories.len() < most) {
                let inherited = self.inherited(directory)?;
                directories.extend(inherited.filter(|id| !directories.contains(id)));
                next += 1;
            }
        }
        Ok(directories)
    }

    /// Every entry that any name in a directory has had.
    fn all_entries(&self, directory: &DirectoryId) -> StoreResult<Vec<Found>> {
        let mut entries: Vec<Found> = Vec::new();
        self.scan(&self.key(Tag::Entry, &[&directory.0]), b"", |key, value| {
            let (name, index) = split_index(key)?;
            entries.extend(stored::<Value>(value)?.found(directory, name.strip_suffix(&[0]).unwrap_or(name), index));
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(entries)
    }
}

impl Past {
    /// What a transaction has done to the documents that it names. A rename may replace one document with another.
    pub fn events_at(&self, ledger: &Ledger, index: u64) -> Result<Vec<Event>> {
        if index >= self.end {
            return Ok(Vec::new());
        }
        self.read(ledger, |rows| rows.events_at(index))
    }

    /// At most `limit` events of a document before `end`, newest first.
    pub fn events(&self, ledger: &Ledger, document: u64, end: u64, limit: usize) -> Result<Vec<Event>> {
        self.read(ledger, |rows| rows.events(document, end.min(self.end), limit, |_| true))
    }

    /// The last event of a document before `end` that is not temporary. It says where the document is, or was removed.
    pub fn last_event(&self, ledger: &Ledger, document: u64, end: u64) -> Result<Option<Event>> {
        self.read(ledger, |rows| Ok(rows.last_events(document, end.min(self.end), 1)?.pop()))
    }

    /// The document of the file or link at a path at `end`.
    pub fn document(&self, ledger: &Ledger, end: u64, path: &TreePath) -> Result<Option<u64>> {
        match self.find(ledger, end, path)? {
            Some(found) if !found.entry.is_directory() => self.read(ledger, |rows| rows.document_of(&found)),
            _ => Ok(None),
        }
    }

    /// The path at `end` of a name in a directory. A directory that was removed before counts where it was last.
    pub fn path(&self, ledger: &Ledger, end: u64, directory: &DirectoryId, name: &[u8]) -> Result<Option<TreePath>> {
        self.read(ledger, |rows| rows.path(end.min(self.end), directory, name))
    }

    /// The path that a directory had at `end`, if it was in the tree.
    pub fn directory_path(&self, ledger: &Ledger, end: u64, directory: &DirectoryId) -> Result<Option<TreePath>> {
        let Some(below) = self.path(ledger, end, directory, b"-")? else { return Ok(None) };
        let Some((path, _)) = below.split() else { return Ok(None) };
        Ok((self.directory(ledger, end, &path)? == Some(*directory)).then_some(path))
    }

    /// The path that a document had at `end`, if it was in the tree.
    pub fn document_path(&self, ledger: &Ledger, end: u64, document: u64) -> Result<Option<TreePath>> {
        let Some(last) = self.last_event(ledger, document, end)? else { return Ok(None) };
        let Some(path) = self.path(ledger, end, &last.directory, &last.name)? else { return Ok(None) };
        Ok((self.document(ledger, end, &path)? == Some(document)).then_some(path))
    }

    /// The last `limit` entries that a name has had, newest first. The directories above it are the last ones of their names, even
    /// if they were removed or had other names before.
    pub fn entries_of(&self, ledger: &Ledger, path: &TreePath, limit: usize) -> Result<Vec<Held>> {
        /// A folder may have been deleted and made again.
        const MAX_DIRECTORIES: usize = 16;

        let Some((above, name)) = path.split() else { return Ok(Vec::new()) };
        self.read(ledger, |rows| {
            let mut entries: Vec<(Found, u64)> = Vec::new();
            for directory in rows.directories_at(self.end, &above, MAX_DIRECTORIES)? {
                rows.visit_entries(self.end, (&directory, name), |found, until| {
                    entries.push((found, until));
                    if entries.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
                })?;
            }

            let mut held: Vec<Held> = Vec::new();
            for (Found { directory, entry, .. }, until) in entries.into_iter().take(limit) {
                held.extend(rows.path(until, &directory, name)?.map(|path| Held { entry, until, path }));
            }
            Ok(held)
        })
    }

    /// The documents that were ever at a path or below it. A directory that was there counts with all that it has ever had.
    pub fn documents_ever_at(&self, ledger: &Ledger, path: &TreePath) -> Result<BTreeSet<u64>> {
        self.read(ledger, |rows| {
            let mut left: Vec<Found> = Vec::new();
            match path.split() {
                None => left = rows.all_entries(&self.bucket)?,
                Some((above, name)) => {
                    for directory in rows.directories_at(self.end, &above, usize::MAX)? {
                        rows.visit_entries(self.end, (&directory, name), |found, _| {
                            left.push(found);
                            ControlFlow::Continue(())
                        })?;
                    }
                }
            }

            let mut entered: HashSet<DirectoryId> = HashSet::new();
            let mut documents: BTreeSet<u64> = BTreeSet::new();
            while let Some(found) = left.pop() {
                let mut next = found.entry.directory_id();
                if next.is_none() {
                    documents.extend(rows.document_of(&found)?);
                }
                while let Some(id) = next.filter(|id| entered.insert(*id)) {
                    left.extend(rows.all_entries(&id)?);
                    next = rows.inherited(&id)?;
                }
            }
            Ok(documents)
        })
    }

    /// Visit the removal of each document that has not come back, newest first.
    pub fn visit_removals(&self, ledger: &Ledger, visit: &mut dyn FnMut(Event) -> ControlFlow<()>) -> Result<()> {
        let mut from = inverted(self.end.saturating_sub(1)).to_vec();
        loop {
            let mut page: Vec<Event> = Vec::new();
            self.read(ledger, |rows| {
                rows.scan(&rows.key(Tag::Removal, &[]), &from.clone(), |key, value| {
                    page.push(stored(value)?);
                    from = [key, &[0]].concat();
                    Ok(if page.len() < PAGE { ControlFlow::Continue(()) } else { ControlFlow::Break(()) })
                })
            })?;

            let is_last = page.len() < PAGE;
            if page.into_iter().try_for_each(&mut *visit).is_break() || is_last {
                return Ok(());
            }
        }
    }
}
