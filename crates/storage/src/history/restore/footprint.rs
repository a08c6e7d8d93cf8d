//! Restores in which each path has its own moment. `--by` finds the paths that one account has changed, and what each of them had
//! just before.

mod deleted;
mod undo;

pub(super) use deleted::Selection;

use super::content_of;
use crate::chain::attribution::Records;
use crate::history::History;
use crate::history::databases::{Fit, database_of, journals_of};
use crate::history::{PastFound, PastTree};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::BucketPath;
use wizefs_ledger::{Entry, FileOp, Ledger, LogScope, Logged, Order, Put, TreePath};

/// All paths are the stored ones.
#[derive(Default)]
pub(crate) struct Footprint {
    /// What each path should have, with the folders above them.
    pub(crate) wanted: BTreeMap<Vec<u8>, Option<PastFound>>,
    /// The paths that stay, because others have changed them since.
    pub(crate) of_others: BTreeSet<Vec<u8>>,
    /// The deleted files that stay away, because their folder is not the one that has its path today.
    pub(crate) of_namesakes: Vec<TreePath>,
    /// The new names of the deleted files whose own are in use, decrypted.
    pub(crate) beside: Vec<BucketPath>,
    /// The paths whose owners and permissions stay, because others have set them since.
    pub(crate) with_present_access: BTreeSet<Vec<u8>>,
    /// The databases and journals that come from a snapshot, because their last versions may not fit together.
    pub(crate) from_snapshot: BTreeSet<Vec<u8>>,
    /// The journals for which there is no such snapshot, by their decrypted paths.
    pub(crate) unfit_journals: Vec<BucketPath>,
}

fn path_of(bytes: &[u8]) -> Result<TreePath> {
    TreePath::new(bytes).map_err(|e| Error::new(Kind::BadPath, e.to_string()))
}

/// The new name of `path`, which is at or below `from`.
fn moved(path: &[u8], from: &TreePath, to: &TreePath) -> Vec<u8> {
    [to.as_bytes(), &path[from.as_bytes().len()..]].concat()
}

impl Footprint {
    /// The changes of an account between two moments. Commas separate several accounts.
    pub(super) fn of(history: &History, account: &str, then: &PastTree, now: &PastTree) -> Result<Footprint> {
        let names = history.chain.attribution.recorded_names(account);
        let mut replay = Replay::new(history, names, now, Footprint::default());
        let mut result = Ok(());

        let visited = now.ledger(&history.ledger).visit_history(
            &LogScope::Bucket(now.id),
            Order::OldestFirst,
            Some(then.end),
            &mut |logged| {
                result = logged.map_or(Ok(()), |logged| replay.add(&logged));
                if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            },
        );
        visited?;
        result?;

        if replay.found.wanted.is_empty() && replay.found.of_others.is_empty() {
            let error =
                Error::new(Kind::NotFound, format!("no change of {} since then is recorded for {account}", now.name));
            return Err(error.hint(format!("wizefs log {} shows the accounts", now.name)));
        }
        replay.spare_moved()?;
        replay.found.align_databases(&history.ledger, now)?;
        replay.add_folders()?;
        Ok(replay.found)
    }

    /// Take each wanted database and its journals from one moment.
    fn align_databases(&mut self, ledger: &Ledger, now: &PastTree) -> Result<()> {
        let mut journals: Vec<(BucketPath, u64)> = Vec::new();
        for (path, wanted) in &self.wanted {
            let path = now.opened_path(&path_of(path)?);
            if let Some(wanted) = wanted.as_ref().filter(|_| database_of(&path).is_some()) {
                journals.push((path, wanted.end));
            }
        }

        for (journal, end) in journals {
            let Some(database) = database_of(&journal) else { continue };
            let Some(Some(wanted)) = self.wanted.get(now.stored_path(&database)?.as_bytes()) else { continue };
            let former = now.opened_path(&wanted.stored_path);

            match now.fit_of(ledger, &former, end.min(wanted.end))? {
                Fit::Yes => {}
                Fit::Unknown => self.unfit_journals.push(journal),
                Fit::Earlier(snapshot) => {
                    let pairs = journals_of(&database).zip(journals_of(&former));
                    for (path, former) in pairs.chain([(database.clone(), former.clone())]) {
                        let key = now.stored_path(&path)?.as_bytes().to_vec();
                        let earlier = now.file_at(ledger, &former, snapshot.index + 1)?;
                        if earlier.is_some() || self.wanted.contains_key(&key) {
                            self.from_snapshot.insert(key.clone());
                            self.wanted.insert(key, earlier);
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// The paths below a folder, each with its rest after that folder.
    fn below<'a>(&'a self, folder: &[u8]) -> impl Iterator<Item = (&'a [u8], &'a [u8])> + use<'a> {
        let start = if folder.is_empty() { Vec::new() } else { [folder, b"/"].concat() };
        let later = self.wanted.range(start.clone()..).filter(|(path, _)| !path.is_empty());
        later.map_while(move |(path, _)| Some((&path[..], path.strip_prefix(&start[..])?)))
    }

    pub(super) fn children<'a>(&'a self, folder: &[u8]) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        self.below(folder).filter(|(_, rest)| !rest.contains(&b'/')).map(|(path, _)| path)
    }
}

/// Reads the history, oldest first.
struct Replay<'a> {
    history: &'a History,
    /// The names under which the account is recorded.
    names: Vec<String>,
    now: &'a PastTree,
    records: Records,
    found: Footprint,
    /// The files that do not come back, because others have taken their paths.
    displaced: Vec<PastFound>,
    /// The paths whose permissions or ACLs the account has set.
    with_own_access: BTreeSet<Vec<u8>>,
    /// The account's last change of each path: the name that it had then, and the index.
    last_changes: BTreeMap<Vec<u8>, (Vec<u8>, u64)>,
}

impl<'a> Replay<'a> {
    fn new(history: &'a History, names: Vec<String>, now: &'a PastTree, found: Footprint) -> Replay<'a> {
        Replay {
            history,
            names,
            now,
            records: Records::default(),
            found,
            displaced: Vec::new(),
            with_own_access: BTreeSet::new(),
            last_changes: BTreeMap::new(),
        }
    }

    fn add(&mut self, logged: &Logged) -> Result<()> {
        let body = logged.transaction.as_ref().and_then(|transaction| transaction.file());
        let (Some(body), Some(index)) = (body, logged.index.filter(|index| *index < self.now.end)) else {
            return Ok(());
        };
        let record = self.records.of(&self.history.ledger, logged)?;
        let accounts: Vec<String> =
            record.iter().flat_map(|record| &record.by).filter_map(|actor| actor.account()).collect();

        if accounts.iter().any(|account| self.names.contains(account)) {
            self.add_own(&body.op, index)?;
            // A put may also have the work of others.
            if let FileOp::Put(put) = &body.op
                && accounts.iter().any(|account| !self.names.contains(account))
            {
                self.add_save(put, index)?;
                self.found.with_present_access.remove(put.path.as_bytes());
            }
            return Ok(());
        }
        match &body.op {
            FileOp::Put(put) | FileOp::Accept(put) if !accounts.is_empty() => self.add_save(put, index)?,
            FileOp::Mkdir { path, .. } if !accounts.is_empty() => self.keep_access(path.as_bytes(), index)?,
            FileOp::Rename { from, to } => self.follow(from, to, index)?,
            FileOp::Remove { path } => {
                // An editor moves the old file aside, and deletes it. It must not come back under that name.
                let known = self.found.wanted.get(path.as_bytes()).and_then(Option::as_ref);
                if let Some(known) = known.filter(|known| known.stored_path != *path) {
                    self.found.of_others.insert(known.stored_path.as_bytes().to_vec());
                    self.found.wanted.remove(path.as_bytes());
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn add_own(&mut self, op: &FileOp, index: u64) -> Result<()> {
        let path = op.paths().0.as_bytes();
        let sets_access = match op {
            FileOp::Put(put) => self.before(path, index)?.is_some_and(|it| content_of(&it.entry) == Some(&put.content)),
            op => matches!(op, FileOp::Mkdir { .. }),
        };
        self.with_own_access.extend(sets_access.then(|| path.to_vec()));

        match op {
            FileOp::Put(Put { path, .. })
            | FileOp::Accept(Put { path, .. })
            | FileOp::Mkdir { path, .. }
            | FileOp::Rmdir { path } => self.touch(path.as_bytes(), index),
            FileOp::Remove { path } => self.touch_tree(path, path, index),
            FileOp::Rename { from: a, to: b } | FileOp::Exchange { a, b } => {
                self.touch_tree(a, b, index)?;
                self.touch_tree(b, a, index)
            }
        }
    }

    fn before(&self, path: &[u8], index: u64) -> Result<Option<PastFound>> {
        let path = path_of(path)?;
        let tree = PastTree { end: index, ..self.now.clone() };
        tree.entry(&self.history.ledger, &path)?.map(|entry| tree.found(&self.history.ledger, path, entry)).transpose()
    }

    /// Remember what a path had before the account first changed it.
    fn touch(&mut self, path: &[u8], index: u64) -> Result<()> {
        self.found.with_present_access.remove(path);
        self.last_changes.insert(path.to_vec(), (path.to_vec(), index));
        if !self.found.wanted.contains_key(path) {
            self.found.wanted.insert(path.to_vec(), self.before(path, index)?);
            self.found.of_others.remove(path);
        }
        Ok(())
    }

    fn touch_tree(&mut self, from: &TreePath, to: &TreePath, index: u64) -> Result<()> {
        let mut paths = vec![from.clone()];
        let walked = self.now.past.walk(&self.history.ledger, index, from, &mut |path, _| {
            paths.push(path.clone());
            ControlFlow::Continue(())
        });
        walked?;

        for path in paths {
            self.touch(path.as_bytes(), index)?;
            self.touch(&moved(path.as_bytes(), from, to), index)?;
        }
        Ok(())
    }

    /// Another account has recorded a file. A change of its mode, or an earlier restore, is not new work.
    fn add_save(&mut self, put: &Put, index: u64) -> Result<()> {
        let path = put.path.as_bytes();
        let Some(wanted) = self.found.wanted.get(path) else { return Ok(()) };
        let is_same =
            |found: &Option<PastFound>| found.as_ref().is_some_and(|it| content_of(&it.entry) == Some(&put.content));

        if is_same(&self.before(path, index)?) {
            self.keep_access(path, index)?;
        } else if !is_same(wanted) {
            self.leave(path);
        }
        Ok(())
    }

    /// Another account has set the permissions of a path. They stay, unless they may include a change that must be undone.
    fn keep_access(&mut self, path: &[u8], index: u64) -> Result<()> {
        let Some(wanted) = self.found.wanted.get(path) else { return Ok(()) };
        let access = |found: &PastFound| found.entry.leaf().map(|leaf| (leaf.mode, leaf.uid, leaf.gid));

        let is_changed = match (wanted, self.before(path, index)?) {
            (Some(wanted), Some(before)) => access(wanted) != access(&before) || self.with_own_access.contains(path),
            _ => false,
        };
        if !is_changed {
            self.found.with_present_access.insert(path.to_vec());
        }
        Ok(())
    }

    fn leave(&mut self, path: &[u8]) {
        if let Some((path, wanted)) = self.found.wanted.remove_entry(path) {
            self.found.of_others.insert(path);
            self.displaced.extend(wanted);
        }
    }

    /// A document that the account has moved stays where it is, if it cannot go back.
    fn spare_moved(&mut self) -> Result<()> {
        let (ledger, past) = (&self.history.ledger, &self.now.past);
        while let Some(file) = self.displaced.pop() {
            if let Some(document) = past.document(ledger, file.end, &file.stored_path)?
                && let Some(path) = past.document_path(ledger, self.now.end, document)?
            {
                self.leave(path.as_bytes());
            }
        }
        Ok(())
    }

    /// Another account has renamed something. The files are restored under their new names.
    fn follow(&mut self, from: &TreePath, to: &TreePath, index: u64) -> Result<()> {
        let targets = self.found.below(to.as_bytes()).map(|(path, _)| path).chain([to.as_bytes()]);
        for target in targets.map(<[u8]>::to_vec).collect::<Vec<Vec<u8>>>() {
            let source = moved(&target, to, from);
            if !self.found.wanted.contains_key(&source) && self.before(&source, index)?.is_some() {
                self.leave(&target);
            }
        }

        let below = self.found.below(from.as_bytes()).map(|(path, _)| path);
        let paths: Vec<Vec<u8>> = below.chain([from.as_bytes()]).map(<[u8]>::to_vec).collect();
        for path in paths {
            let new = moved(&path, from, to);
            if !self.found.wanted.contains_key(&new)
                && let Some(wanted) = self.found.wanted.remove(&path)
            {
                if self.found.with_present_access.remove(&path) {
                    self.found.with_present_access.insert(new.clone());
                }
                self.found.wanted.insert(new, wanted);
            }
        }
        Ok(())
    }

    /// A deleted folder comes back with its empty subfolders. A repository does not open without them.
    fn add_empty_folders(&mut self, top: &TreePath) -> Result<()> {
        let mut gone: Vec<TreePath> = Vec::new();
        for (bytes, wanted) in &self.found.wanted {
            let path = path_of(bytes)?;
            let is_folder = wanted.as_ref().is_some_and(|wanted| wanted.entry.is_directory());
            let is_covered = gone.last().is_some_and(|folder| path.below(folder).is_some());
            if is_folder && !is_covered && path.below(top).is_some() && self.before(bytes, self.now.end)?.is_none() {
                gone.push(path);
            }
        }

        for folder in gone {
            for (path, found) in self.now.deleted_folders(&self.history.ledger, &folder)? {
                self.found.wanted.entry(path.as_bytes().to_vec()).or_insert(Some(found));
            }
        }
        Ok(())
    }

    /// Add the folders that lead to the paths, and keep new folders in which something stays. The deepest come first.
    fn add_folders(&mut self) -> Result<()> {
        let mut left: BTreeSet<Vec<u8>> = self.found.wanted.keys().cloned().collect();
        let mut needed = BTreeSet::new();

        while let Some(bytes) = left.pop_last() {
            let path = path_of(&bytes)?;
            let present = self.before(&bytes, self.now.end)?;
            let mut wanted = match self.found.wanted.remove(&bytes) {
                Some(wanted) if wanted.is_some() || !self.is_occupied(&path, present.as_ref())? => wanted,
                _ => present.clone(),
            };

            let is_folder = |found: &PastFound| found.entry.is_directory();
            if needed.contains(&bytes) && !wanted.as_ref().is_some_and(is_folder) {
                wanted = Some(self.now.last_folder(&self.history.ledger, path.clone())?);
            }
            if let Some((folder, _)) = path.split() {
                left.insert(folder.as_bytes().to_vec());
                needed.extend(wanted.is_some().then(|| folder.as_bytes().to_vec()));
            }
            self.found.wanted.insert(bytes, wanted);
        }
        Ok(())
    }

    /// Whether this is a folder with an entry that the account has not changed.
    fn is_occupied(&self, path: &TreePath, present: Option<&PastFound>) -> Result<bool> {
        let Some(id) = present.map(|found| &found.entry).and_then(Entry::directory_id) else { return Ok(false) };
        let children = self.now.past.children(&self.history.ledger, self.now.end, &id, b"", usize::MAX)?;
        Ok(children.iter().any(|(name, _)| !self.found.wanted.contains_key(&[path.as_bytes(), b"/", name].concat())))
    }
}
