//! Where documents are and were, as their owner sees it: one in the trash counts as deleted from the place that it came from.

use super::special_names::{is_in_trash, is_temporary};
use crate::api::{self, EventKind as Shown};
use crate::error::Result;
use crate::node::errors;
use crate::node::files::ledger_paths::opened;
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{Entry, EventKind, FileBody, FileOp, Ledger, Logged, Past, TreePath};

/// A file is followed through this many changes in the trash, and through as many trashed folders.
const MAX_STEPS: usize = 32;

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
pub(crate) struct Documents<'a> {
    ledger: &'a Ledger,
    past: &'a Past,
    keys: Option<&'a BucketKeys>,
}

impl<'a> Documents<'a> {
    pub(crate) fn new(ledger: &'a Ledger, past: &'a Past, keys: Option<&'a BucketKeys>) -> Documents<'a> {
        Documents { ledger, past, keys }
    }

    pub(super) fn opened(&self, stored: &TreePath) -> TreePath {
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
    fn path_now(&self, end: u64, path: &TreePath) -> Result<TreePath> {
        let Some((above, name)) = path.split() else { return Ok(path.clone()) };
        let Some(directory) = self.entry(end, &above)?.as_ref().and_then(Entry::directory_id) else {
            return Ok(path.clone());
        };
        let now = self.past.path(self.ledger, self.past.end(), &directory, name).map_err(errors::ledger)?;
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

    /// The last transaction before `end` that has set a path, or a folder above it.
    fn last_change_along(&self, end: u64, path: &TreePath) -> Result<Option<Logged>> {
        let mut last: Option<Logged> = None;
        for item in std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0)) {
            let Some(entry) = self.entry(end, &item)? else { continue };
            let logged = self.ledger.transaction(&entry.txid).map_err(errors::ledger)?;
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
        let Some(folder) = self.past.entries_of(self.ledger, &above, 1).map_err(errors::ledger)?.pop() else {
            return Ok(None);
        };
        Ok(self.home_within(steps, folder.until, &folder.path)?.and_then(|home| home.join(name)))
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

        let now = self.path_now(end, &path)?;
        let home = self.home(end, &path)?.unwrap_or_else(|| now.clone());
        let mut places: Vec<TreePath> = vec![now, home.clone()];

        // An editor has left its old file as a backup.
        if self.is_temporary(&path)
            && last.kind == EventKind::Moved
            && let Some(before) = self.past.document_path(self.ledger, last.index, document).map_err(errors::ledger)?
        {
            places.extend(self.home(last.index, &before)?);
        }
        Ok(Some(home).filter(|_| places.iter().all(|place| place.below(top).is_none())))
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
