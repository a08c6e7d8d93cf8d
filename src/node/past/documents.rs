//! Where documents are and were, as their owner sees it: one in the trash counts as deleted from the place that it came from.

use super::special_names::{is_in_trash, is_temporary};
use crate::api::{self, EventKind as Shown};
use crate::error::Result;
use crate::node::errors;
use crate::node::files::ledger_paths::opened;
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{Entry, EventKind, FileBody, FileOp, Ledger, Past, TreePath};

/// All paths are the stored ones.
#[derive(Clone, Copy)]
pub(crate) struct Documents<'a> {
    ledger: &'a Ledger,
    past: &'a Past,
    keys: Option<&'a BucketKeys>,
}

impl<'a> Documents<'a> {
    pub(crate) fn new(ledger: &'a Ledger, past: &'a Past, keys: Option<&'a BucketKeys>) -> Documents<'a> {
        Documents { ledger, past, keys }
    }

    fn opened(&self, stored: &TreePath) -> TreePath {
        self.keys.map_or_else(|| stored.clone(), |keys| opened(keys, stored))
    }

    pub(crate) fn is_in_trash(&self, stored: &TreePath) -> bool {
        is_in_trash(self.opened(stored).as_bytes())
    }

    pub(super) fn is_temporary(&self, stored: &TreePath) -> bool {
        is_temporary(self.opened(stored).as_bytes())
    }

    fn entry(&self, end: u64, path: &TreePath) -> Result<Option<Entry>> {
        self.past.entry(self.ledger, end, path).map_err(errors::ledger)
    }

    /// What a path of the position `end` is called now that the folders above it may have other names.
    pub(super) fn path_now(&self, end: u64, path: &TreePath) -> Result<TreePath> {
        let Some((above, name)) = path.split() else { return Ok(path.clone()) };
        let Some(directory) = self.entry(end, &above)?.as_ref().and_then(Entry::directory_id) else {
            return Ok(path.clone());
        };
        let now = self.past.path(self.ledger, self.past.end(), &directory, name).map_err(errors::ledger)?;
        Ok(now.unwrap_or_else(|| path.clone()))
    }

    /// For a path that is in the trash at `end`: the index of the move that has brought it there, and its path before.
    pub(super) fn before_trash(&self, end: u64, path: &TreePath) -> Result<Option<(u64, TreePath)>> {
        for item in std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0)) {
            let Some(entry) = self.entry(end, &item)? else { continue };
            let Some(logged) = self.ledger.transaction(&entry.txid).map_err(errors::ledger)? else { continue };

            if let Some(FileOp::Rename { from, to }) = logged.transaction.as_ref().and_then(|it| Some(&it.file()?.op))
                && !self.is_in_trash(from)
            {
                return Ok(logged.index.zip(path.rebased(to, from)));
            }
        }
        Ok(None)
    }

    /// Whether any transaction is about a path, or it is there now.
    pub(crate) fn is_known(&self, path: &TreePath) -> Result<bool> {
        Ok(path.is_root() || !self.past.entries_of(self.ledger, path, 1).map_err(errors::ledger)?.is_empty())
    }

    /// The path of a document, unless that is at or below `top`, or it was deleted there.
    pub(crate) fn home_outside(&self, document: u64, top: &TreePath) -> Result<Option<TreePath>> {
        let now = self.past.end();
        let Some(last) = self.past.last_event(self.ledger, document, now).map_err(errors::ledger)? else {
            return Ok(None);
        };
        let end = if last.kind == EventKind::Removed { last.index } else { now };
        let Some(path) = self.past.path(self.ledger, end, &last.directory, &last.name).map_err(errors::ledger)? else {
            return Ok(None);
        };

        let mut places: Vec<(u64, TreePath)> = vec![(end, path.clone())];
        if self.is_in_trash(&path) {
            places.extend(self.before_trash(end, &path)?);
        }
        // An editor has left its old file as a backup.
        if self.is_temporary(&path) && last.kind == EventKind::Moved {
            let before = self.past.document_path(self.ledger, last.index, document).map_err(errors::ledger)?;
            places.extend(before.map(|path| (last.index, path)));
        }

        for (end, place) in places {
            if place.below(top).is_some() || self.path_now(end, &place)?.below(top).is_some() {
                return Ok(None);
            }
        }
        self.path_now(end, &path).map(Some)
    }

    /// What a final change means to a person. `None` if it is about a folder and says it all.
    pub(crate) fn event(&self, index: u64, change: &FileBody) -> Result<Option<api::DocumentEvent>> {
        let mut events = self.past.events_at(self.ledger, index).map_err(errors::ledger)?;
        events.sort_by_key(|event| event.kind == EventKind::Removed);
        let event = events.first();

        let (path, from) = change.op.paths();
        let is_hidden = |path: &TreePath| self.is_in_trash(path) || self.is_temporary(path);
        let kind = match event.map(|event| event.kind) {
            _ if self.is_in_trash(path) && from.is_some_and(|from| !is_hidden(from)) => Shown::Trashed,
            _ if is_hidden(path) => Shown::Temporary,
            Some(EventKind::Moved) if from.is_some_and(is_hidden) => Shown::Created,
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
