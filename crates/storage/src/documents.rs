//! Where documents are and were, as their owner sees it: one in the trash counts as deleted from the place that it came from.

pub(crate) mod special_names;

use crate::ledger_paths::opened;
use special_names::{VIM_PROBE, database_of, is_in_trash, is_temporary, last_name};
use wizefs_api::error::{Error, Result};
use wizefs_api::{self as api, EventKind as Shown};
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::{BucketKeys, opened_size};
use wizefs_ledger::{BucketId, Entry, Event, EventKind, FileBody, FileOp, Ledger, Logged, Past, Put, TreePath};

/// A file is followed through this many changes in the trash, and through as many trashed folders.
const MAX_STEPS: usize = 32;
/// This many later puts of a content are searched for a restored copy.
const MAX_COPIES: usize = 16;

/// A move into the trash.
pub(super) struct Trashing {
    pub(super) index: u64,
    /// The file or folder that was moved.
    item: TreePath,
    /// The path that was asked for, before that move.
    before: TreePath,
}

/// All paths are the stored ones.
#[derive(Clone, Copy)]
pub struct Documents<'a> {
    ledger: &'a Ledger,
    past: &'a Past,
    keys: Option<&'a BucketKeys>,
}

impl<'a> Documents<'a> {
    pub(crate) fn new(ledger: &'a Ledger, past: &'a Past, keys: Option<&'a BucketKeys>) -> Documents<'a> {
        Documents { ledger: past.ledger(ledger), past, keys }
    }

    pub(super) fn opened(&self, stored: &TreePath) -> TreePath {
        self.keys.map_or_else(|| stored.clone(), |keys| opened(keys, stored))
    }

    pub fn is_in_trash(&self, stored: &TreePath) -> bool {
        is_in_trash(self.opened(stored).as_bytes())
    }

    /// Whether the file at a path is, or last was, a lock file, a temporary file or a journal. A folder is none.
    pub(crate) fn is_temporary(&self, stored: &TreePath) -> Result<bool> {
        let opened = self.opened(stored);
        let is_probe = last_name(opened.as_bytes()) == VIM_PROBE;
        if !is_probe && !is_temporary(opened.as_bytes()) && self.database_of(stored)?.is_none() {
            return Ok(false);
        }

        Ok(match self.past.entries_of(self.ledger, stored, 1)?.pop() {
            Some(last) if last.entry.is_directory() => false,
            Some(last) if is_probe => self.is_empty(&last.entry),
            _ => true,
        })
    }

    fn is_empty(&self, entry: &Entry) -> bool {
        let size = entry.leaf().and_then(|leaf| leaf.content.file()).map_or(0, |(size, _)| size);
        self.keys.and_then(|_| opened_size(size)).unwrap_or(size) == 0
    }

    /// If a path has the name of a journal, and there has been a file for it: the path of that database.
    pub(super) fn database_of(&self, stored: &TreePath) -> Result<Option<TreePath>> {
        let opened = self.opened(stored);
        // These fail only for a name that no file can have.
        let Some(Ok(database)) = database_of(opened.as_bytes()).map(BucketPath::new) else { return Ok(None) };
        let Ok(database) = crate::ledger_paths::stored_path(self.keys, &database) else { return Ok(None) };

        let last = self.past.entries_of(self.ledger, &database, 1)?.pop();
        Ok(last.is_some_and(|last| !last.entry.is_directory()).then_some(database))
    }

    /// If a removed document had only been renamed to a temporary name, and no file has taken its place: the position and the path
    /// at which it last had its own name.
    pub(super) fn before_backup(&self, removal: &Event) -> Result<Option<(u64, TreePath)>> {
        let rename = self.past.last_event(self.ledger, removal.document, removal.index)?;
        let Some(rename) = rename.filter(|event| event.kind == EventKind::Moved) else { return Ok(None) };
        let path = self.past.document_path(self.ledger, rename.index, removal.document)?;
        let Some(path) = path else { return Ok(None) };

        let now = self.path_now(rename.index, &path)?;
        let last = self.past.entries_of(self.ledger, &now, 1)?.pop();
        let is_left_empty = last.is_some_and(|last| last.until == rename.index);
        Ok((is_left_empty && !self.is_temporary(&now)?).then_some((rename.index, path)))
    }

    /// If a restore has copied one of a document's contents back to a path that it has left: the index of the last such put, and the
    /// new document. That inherits the versions up to this one. `events` are newest first.
    pub(crate) fn heir(&self, document: u64, events: &[Event]) -> Result<Option<(u64, u64)>> {
        let (ledger, past) = (self.ledger, self.past);
        for event in events {
            let logged = ledger.transaction_at(event.index)?;
            let put = logged.as_ref().and_then(|logged| put_in(&past.bucket(), logged));
            let Some((1.., Some(blake3))) = put.and_then(|put| put.content.file()) else { continue };

            let puts = past.puts_with_hash(ledger, &api::hex(&blake3))?;
            for index in puts.range(event.index + 1..).take(MAX_COPIES) {
                let Some(copy) = past.events_at(ledger, *index)?.pop() else { continue };
                if copy.document != document && self.has_had_place(document, events, &copy)? {
                    return Ok(Some((event.index, copy.document)));
                }
            }
        }
        Ok(None)
    }

    /// Whether a document with these events was at the place of another one's first event before.
    fn has_had_place(&self, document: u64, events: &[Event], other: &Event) -> Result<bool> {
        let first = self.past.events(self.ledger, other.document, u64::MAX, usize::MAX)?;
        let Some(first) = first.into_iter().rfind(|event| event.kind != EventKind::Temporary) else { return Ok(false) };
        if first.index < other.index || events.iter().all(|event| event.name != first.name) {
            return Ok(false);
        }

        let path = self.past.path(self.ledger, self.past.end(), &first.directory, &first.name)?;
        let Some(path) = path else { return Ok(false) };
        let then = self.past.path(self.ledger, first.index + 1, &first.directory, &first.name)?;
        for path in then.into_iter().chain([path]) {
            if self.past.documents_ever_at(self.ledger, &path)?.contains(&document) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// If the folder of the file that was at a path at `end` is removed, and another one has been moved into its place: that place.
    pub(super) fn namesake(&self, end: u64, path: &TreePath) -> Result<Option<TreePath>> {
        let Some((above, _)) = path.split() else { return Ok(None) };
        match self.entry(end, &above)?.as_ref().and_then(Entry::directory_id) {
            Some(directory) => self.past.namesake(self.ledger, &directory).map_err(Error::from),
            None => Ok(None),
        }
    }

    fn entry(&self, end: u64, path: &TreePath) -> Result<Option<Entry>> {
        Ok(self.past.entry(self.ledger, end, path)?)
    }

    /// What a path of the position `end` is called now that the folders above it may have other names.
    pub(super) fn path_now(&self, end: u64, path: &TreePath) -> Result<TreePath> {
        let Some((above, name)) = path.split() else { return Ok(path.clone()) };
        let Some(directory) = self.entry(end, &above)?.as_ref().and_then(Entry::directory_id) else {
            return Ok(path.clone());
        };
        let now = self.past.path(self.ledger, self.past.end(), &directory, name)?;
        Ok(now.unwrap_or_else(|| path.clone()))
    }

    /// For a path that is in the trash at `end`: the move that has brought it there. The trash's own notes have none.
    pub(super) fn trashing(&self, mut end: u64, path: &TreePath) -> Result<Option<Trashing>> {
        let mut path = path.clone();

        for _ in 0..MAX_STEPS {
            let Some(last) = self.last_change_along(end, &path)? else { return Ok(None) };
            end = last.index.unwrap_or_default();
            let op = last.transaction.as_ref().and_then(|transaction| Some(&transaction.file()?.op));

            if let Some(FileOp::Rename { from, to }) = op
                && let Some(before) = path.rebased(to, from)
            {
                if !self.is_in_trash(from) {
                    return Ok(Some(Trashing { index: end, item: from.clone(), before }));
                }
                path = before;
            } else if self.entry(end, &path)?.is_none() {
                return Ok(None);
            }
        }
        Ok(None)
    }

    /// The position and the path of an entry before it went into the trash, if it is there.
    pub(super) fn before_trash(&self, end: u64, path: &TreePath) -> Result<Option<(u64, TreePath)>> {
        if !self.is_in_trash(path) {
            return Ok(Some((end, path.clone())));
        }
        Ok(self.trashing(end, path)?.map(|trashing| (trashing.index, trashing.before)))
    }

    /// The last transaction before `end` that has set a path, or a folder above it.
    fn last_change_along(&self, end: u64, path: &TreePath) -> Result<Option<Logged>> {
        let mut last: Option<Logged> = None;
        for item in std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0)) {
            let Some(entry) = self.entry(end, &item)? else { continue };
            let logged = self.ledger.transaction(&entry.txid)?;
            if logged.as_ref().map(|it| it.index) > last.as_ref().map(|it| it.index) {
                last = logged;
            }
        }
        Ok(last)
    }

    /// Where its owner looks today for the file or folder that was at a path at `end`. That is never in the trash.
    pub(super) fn home(&self, end: u64, path: &TreePath) -> Result<Option<TreePath>> {
        self.home_within(MAX_STEPS, end, path)
    }

    fn home_within(&self, steps: usize, end: u64, path: &TreePath) -> Result<Option<TreePath>> {
        let Some(steps) = steps.checked_sub(1) else { return Ok(None) };
        if self.is_in_trash(path) {
            let Some(Trashing { index, item, before }) = self.trashing(end, path)? else { return Ok(None) };
            return Ok(self.home_within(steps, index, &item)?.and_then(|home| before.rebased(&item, &home)));
        }

        let now = self.path_now(end, path)?;
        let Some((above, name)) = now.split().filter(|_| self.is_in_trash(&now)) else { return Ok(Some(now)) };

        // A folder above it has gone into the trash since.
        let Some(folder) = self.past.entries_of(self.ledger, &above, 1)?.pop() else {
            return Ok(None);
        };
        Ok(self.home_within(steps, folder.until, &folder.path)?.and_then(|home| home.join(name)))
    }

    /// Whether any transaction is about a path, or it is there now.
    pub(crate) fn is_known(&self, path: &TreePath) -> Result<bool> {
        Ok(path.is_root() || !self.past.entries_of(self.ledger, path, 1)?.is_empty())
    }

    /// The last event of a document, with the last position at which it was in the tree, and its path then.
    pub(super) fn last_place(&self, document: u64) -> Result<Option<(Event, u64, TreePath)>> {
        let now = self.past.end();
        let Some(last) = self.past.last_event(self.ledger, document, now)? else {
            return Ok(None);
        };
        let end = if last.kind == EventKind::Removed { last.index } else { now };
        let path = self.past.path(self.ledger, end, &last.directory, &last.name)?;
        Ok(path.map(|path| (last, end, path)))
    }

    /// The path of a document, unless that is at or below `top`, or it was deleted there.
    pub(crate) fn home_outside(&self, document: u64, top: &TreePath) -> Result<Option<TreePath>> {
        let Some((last, end, path)) = self.last_place(document)? else { return Ok(None) };
        let now_path = self.path_now(end, &path)?;
        let home = self.home(end, &path)?.unwrap_or_else(|| now_path.clone());
        let mut places: Vec<TreePath> = vec![now_path.clone(), home.clone()];

        // An editor has left its old file as a backup.
        if self.is_temporary(&now_path)?
            && last.kind == EventKind::Moved
            && let Some(before) = self.past.document_path(self.ledger, last.index, document)?
        {
            places.extend(self.home(last.index, &before)?);
        }
        Ok(places.iter().all(|place| place.below(top).is_none()).then_some(home))
    }

    /// What a final change means to a person. `None` if it is about a folder and says it all.
    pub(crate) fn event(&self, index: u64, change: &FileBody) -> Result<Option<api::DocumentEvent>> {
        let mut events = self.past.events_at(self.ledger, index)?;
        events.sort_by_key(|event| event.kind == EventKind::Removed);
        let event = events.first();

        let (path, from) = change.op.paths();
        let is_hidden = |path: &TreePath| -> Result<bool> { Ok(self.is_in_trash(path) || self.is_temporary(path)?) };
        let was_hidden = from.map(is_hidden).transpose()?;
        let kind = match event.map(|event| event.kind) {
            _ if self.is_in_trash(path) && was_hidden == Some(false) => Shown::Trashed,
            _ if self.is_in_trash(path) => Shown::Temporary,
            _ if self.is_temporary(path)? => match event {
                Some(last) if last.kind == EventKind::Removed && self.before_backup(last)?.is_some() => Shown::Deleted,
                _ => Shown::Temporary,
            },
            Some(EventKind::Moved) if was_hidden == Some(true) => Shown::Created,
            Some(EventKind::Created) => Shown::Created,
            Some(EventKind::Saved) => Shown::Saved,
            Some(EventKind::Touched) => Shown::Touched,
            Some(EventKind::Moved) => Shown::Moved,
            Some(EventKind::Removed) => Shown::Deleted,
            Some(_) => Shown::Temporary,
            // The file was gone before it was recorded.
            None if matches!(change.op, FileOp::Remove { .. }) && change.prior.is_none() => Shown::Temporary,
            None => return Ok(None),
        };
        Ok(Some(api::DocumentEvent { kind, document: event.map(|event| event.document) }))
    }
}

/// The put that a transaction states in this bucket.
pub(crate) fn put_in<'a>(id: &BucketId, logged: &'a Logged) -> Option<&'a Put> {
    match &logged.transaction.as_ref()?.file().filter(|file| file.bucket == *id)?.op {
        FileOp::Put(put) | FileOp::Accept(put) => Some(put),
        _ => None,
    }
}
