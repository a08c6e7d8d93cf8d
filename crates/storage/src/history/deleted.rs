//! The deleted files of a whole tree, with those in the trash, and the last state of a deleted folder.

mod groups;
mod missing;

pub(crate) use groups::Group;

use super::{History, PastFound, PastTree};
use crate::access::{Action, Disk};
use crate::chain::attribution::Records;
use crate::documents::Documents;
use crate::documents::special_names::{is_of_program, is_temporary};
use crate::exclusions::Exclusions;
use crate::repositories::Repositories;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::ControlFlow;
use wizefs_api::clock::{MINUTE, age};
use wizefs_api::error::{Error, Result};
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_ledger::state::DirectoryId;
use wizefs_ledger::{Event, FileOp, Ledger, Logged, TreePath, TxId};

/// What has become of a deleted file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    Removed,
    InTrash,
    /// Only the disk lacks it.
    Missing,
}

/// A document or link that was deleted.
#[derive(Clone)]
pub(crate) struct Deleted {
    /// The stored path that it would have now.
    pub(crate) path: TreePath,
    /// Its last entry.
    pub(crate) found: PastFound,
    /// The place in the log of its removal, or of its move into the trash. For a missing file, this is a guess.
    pub(crate) index: u64,
    pub(crate) fate: Fate,
    /// Whether another file has had its path since.
    pub(crate) is_name_in_use: bool,
    pub(crate) part_of: Option<Whole>,
}

/// That without which a file is of no use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Whole {
    /// The database that was deleted at this place in the log.
    Database(u64),
    /// The folder of a program, from which another program has removed it. Only its group brings it back.
    Folder,
    /// Such a folder, whose path another one has `now`.
    FormerFolder { now: TreePath, then: TreePath },
}

impl Deleted {
    /// Whether it comes back with all deleted files of its folder.
    pub(crate) fn needs_no_group(&self) -> bool {
        !self.is_name_in_use && self.part_of != Some(Whole::Folder)
    }
}

/// The deleted files at or below one path.
pub(crate) struct DeletedFiles {
    /// By path. Of several with one path, the last comes first.
    pub(crate) files: Vec<Deleted>,
    /// The number of lock files and temporary files, which are left out.
    pub(crate) temporary: u64,
}

struct Search<'a> {
    history: &'a History,
    tree: &'a PastTree,
    documents: Documents<'a>,
    exclusions: Exclusions,
    top: &'a TreePath,
    /// The present paths of directories, with a name below each.
    directories: HashMap<DirectoryId, Option<TreePath>>,
    /// For the folders of programs: the place of the first removal that has emptied each, if it is gone.
    emptied_from: HashMap<TreePath, Option<u64>>,
    /// The deleted journals, each with the path of its database.
    journals: Vec<(TreePath, Deleted)>,
    records: Records,
    /// The last file of each free path.
    last: BTreeMap<TreePath, Deleted>,
    /// The documents whose names are in use again.
    earlier: Vec<Deleted>,
    temporary: u64,
}

impl Search<'_> {
    fn add_removal(&mut self, removal: &Event) -> Result<()> {
        let (ledger, past) = (&self.history.ledger, &self.tree.past);
        if !self.directories.contains_key(&removal.directory) {
            let below = past.path(ledger, self.tree.end, &removal.directory, b"-")?;
            self.directories.insert(removal.directory, below.and_then(|below| Some(below.split()?.0)));
        }
        let directory = self.directories.get(&removal.directory).and_then(Option::as_ref);
        let Some(now) = directory.and_then(|directory| directory.join(&removal.name)) else { return Ok(()) };
        if now.below(self.top).is_none() && !self.documents.is_in_trash(&now) {
            return Ok(());
        }

        if self.documents.is_temporary(&now)?
            && let Some((end, then)) = self.documents.before_backup(removal)?
        {
            return self.add(self.documents.path_now(end, &then)?, (end, then), Fate::Removed);
        }
        match past.path(ledger, removal.index, &removal.directory, &removal.name)? {
            Some(then) => self.add(now, (removal.index, then), Fate::Removed),
            None => Ok(()),
        }
    }

    /// Add the file that was last at the path `then`, at the position `end`. That path would be `now` today.
    fn add(&mut self, now: TreePath, (end, then): (u64, TreePath), fate: Fate) -> Result<()> {
        let mut path = now;
        let mut index = end;
        if self.documents.is_in_trash(&path) && !self.documents.is_in_trash(self.top) {
            let Some(home) = self.documents.home(end, &then)? else { return Ok(()) };
            path = home;
            if self.documents.is_in_trash(&then) {
                index = self.documents.trashing(end, &then)?.map_or(end, |trashing| trashing.index);
            }
        }

        if path.below(self.top).is_none() || self.exclusions.covered_at(end, then.as_bytes(), false) {
            return Ok(());
        }
        let has_successor = self.last.get(&path).is_some_and(|known| known.index >= index);
        let database = self.documents.database_of(&path)?;
        let program = self.folder_of_program(&path, end)?;
        let is_discarded = program.is_some() && !self.is_removed_by_other(end, &then)?;
        if database.is_none() && self.documents.is_temporary(&path)? || is_discarded {
            self.temporary += u64::from(!has_successor);
            return Ok(());
        }

        let Some(entry) = self.tree.past.entry(&self.history.ledger, end, &then)? else {
            return Ok(());
        };
        let part_of = program.map(|folder| self.whole_of(folder, (&path, &then), end)).transpose()?;
        let is_of_former = matches!(part_of, Some(Whole::FormerFolder { .. }));
        let is_name_in_use = has_successor || is_of_former || self.tree.entry(&self.history.ledger, &path)?.is_some();
        let found = self.tree.found_at(&self.history.ledger, end, then, entry)?;
        let deleted = Deleted { path: path.clone(), found, index, fate, is_name_in_use, part_of };

        match database {
            Some(database) => self.journals.push((database, deleted)),
            None if is_of_former => self.earlier.push(deleted),
            None if is_name_in_use => self.add_earlier(deleted)?,
            None => self.last.insert(path, deleted).map_or(Ok(()), |earlier| self.add_earlier(earlier))?,
        }
        Ok(())
    }

    /// A document whose name is in use counts while it can come back, and no present file has its content. A restore ends that.
    fn add_earlier(&mut self, file: Deleted) -> Result<()> {
        let Search { history, tree, .. } = *self;
        let Some((size, blake3)) = file.found.entry.hashed().filter(|_| tree.size_of(&file.found.entry) > 0) else {
            return Ok(());
        };
        if file.fate == Fate::InTrash
            || history.repositories.is_kept(&tree.id, size, &blake3)?
                && tree.present_path(history, &file.found)?.is_none()
        {
            self.earlier.push(Deleted { is_name_in_use: true, ..file });
        }
        Ok(())
    }

    /// A journal that was deleted together with its database has the last commits. Any other one would corrupt it.
    fn add_journals(&mut self) -> Result<()> {
        let ledger = self.tree.ledger(&self.history.ledger);
        let time_at =
            |index: u64| -> Result<u64> { Ok(ledger.transaction_at(index)?.map_or(0, |logged| logged.time_us)) };

        let mut databases: HashMap<TreePath, Vec<Deleted>> = HashMap::new();
        for file in self.last.values().chain(&self.earlier).filter(|_| !self.journals.is_empty()) {
            databases.entry(file.path.clone()).or_default().push(file.clone());
        }

        let mut seen: HashSet<(TreePath, Option<u64>)> = HashSet::new();
        for (path, journal) in std::mem::take(&mut self.journals) {
            let mut own: Option<&Deleted> = None;
            for database in databases.get(&path).into_iter().flatten() {
                let put = self
                    .tree
                    .logged(&self.history.ledger, &database.found.entry.content_txid())?
                    .and_then(|put| put.index);
                let is_soon = age(time_at(database.index)?, time_at(journal.index)?) <= MINUTE;
                let is_nearer =
                    |other: &Deleted| database.index.abs_diff(journal.index) < other.index.abs_diff(journal.index);
                if is_soon && put.is_some_and(|put| put < journal.index) && own.is_none_or(is_nearer) {
                    own = Some(database);
                }
            }

            // The newest journal of each database comes first.
            let is_last = seen.insert((journal.path.clone(), own.map(|database| database.index)));
            let Some(database) = own.filter(|_| is_last) else {
                self.temporary += u64::from(is_last && !journal.is_name_in_use);
                continue;
            };
            let is_name_in_use = database.is_name_in_use || journal.is_name_in_use;
            self.earlier.push(Deleted { is_name_in_use, part_of: Some(Whole::Database(database.index)), ..journal });
        }
        Ok(())
    }

    /// The folder of git or the like above a path, unless all of it is gone, and the file went with it. That would break if a single
    /// file came back.
    fn folder_of_program(&mut self, path: &TreePath, end: u64) -> Result<Option<TreePath>> {
        let mut folders = std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0)).skip(1);
        let Some(folder) = folders.find(|folder| is_of_program(self.documents.opened(folder).as_bytes())) else {
            return Ok(None);
        };

        if !self.emptied_from.contains_key(&folder) {
            let first = self.tree.first_removal_in(&self.history.ledger, &folder)?.map(|(index, _)| index);
            self.emptied_from.insert(folder.clone(), first);
        }
        // A folder that has gone into the trash has no removals.
        let is_single = end < self.tree.end && self.emptied_from[&folder].is_none_or(|first| end < first);
        Ok(is_single.then_some(folder))
    }

    /// Whether a known program has removed a file from such a folder, which is neither the folder's own nor the file's author.
    fn is_removed_by_other(&mut self, index: u64, path: &TreePath) -> Result<bool> {
        let Search { history, tree, .. } = *self;
        let mut program_of = |logged: Option<Logged>| -> Result<Option<String>> {
            let Some(logged) = logged else { return Ok(None) };
            let record = self.records.of(&history.ledger, &logged)?;
            Ok(record.and_then(|record| record.by.first()?.program.clone()))
        };

        let remover = program_of(tree.transaction_at(&history.ledger, index)?)?;
        let is_own = |name: &str| is_of_program(format!(".{}", name.split('-').next().unwrap_or(name)).as_bytes());
        let Some(remover) = remover.filter(|name| !is_own(name)) else { return Ok(false) };
        let Some(entry) = tree.past.entry(&history.ledger, index, path)? else { return Ok(false) };
        Ok(program_of(tree.logged(&history.ledger, &entry.content_txid())?)? != Some(remover))
    }

    /// For a file that is at `now` in such a folder, and was at `then` at the position `end`.
    fn whole_of(&self, folder: TreePath, (now, then): (&TreePath, &TreePath), end: u64) -> Result<Whole> {
        let rest = now.as_bytes().len() - folder.as_bytes().len();
        let former = then.as_bytes().len().checked_sub(rest).and_then(|at| TreePath::new(&then.as_bytes()[..at]).ok());
        let id_at = |end: u64, path: &TreePath| {
            let entry = self.tree.past.entry(&self.history.ledger, end, path)?;
            Ok::<_, wizefs_api::error::Error>(entry.and_then(|entry| entry.directory_id()))
        };

        Ok(match former {
            Some(then) if id_at(end, &then)? != id_at(self.tree.end, &folder)? => {
                Whole::FormerFolder { now: folder, then }
            }
            _ => Whole::Folder,
        })
    }

    fn add_trash(&mut self) -> Result<()> {
        let (ledger, tree) = (&self.history.ledger, self.tree);
        let mut trashed: Vec<TreePath> = Vec::new();

        for (name, _) in tree.past.children(ledger, tree.end, &tree.id, b"", usize::MAX)? {
            let Some(trash) = TreePath::root().join(&name).filter(|path| self.documents.is_in_trash(path)) else {
                continue;
            };
            let walked = tree.past.walk(ledger, tree.end, &trash, &mut |path, entry| {
                trashed.extend(entry.leaf().map(|_| path.clone()));
                ControlFlow::Continue(())
            });
            walked?;
        }
        trashed.into_iter().try_for_each(|path| self.add(path.clone(), (tree.end, path), Fate::InTrash))
    }
}

impl PastTree {
    pub fn documents<'a>(&'a self, ledger: &'a Ledger) -> Documents<'a> {
        Documents::new(ledger, &self.past, self.keys.as_deref())
    }

    /// The files that were deleted at or below a stored path, which may be gone itself. The tree is that of now. With the stored
    /// files of the bucket as `disk`, the missing ones are included.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn deleted_files(
        &self,
        history: &History,
        disk: Option<&AnyBucket>,
        top: &TreePath,
    ) -> Result<DeletedFiles> {
        let documents = self.documents(&history.ledger);
        let mut search = Search {
            history,
            tree: self,
            documents,
            exclusions: self.exclusions(&history.ledger)?,
            top,
            directories: HashMap::new(),
            emptied_from: HashMap::new(),
            journals: Vec::new(),
            records: Records::default(),
            last: BTreeMap::new(),
            earlier: Vec::new(),
            temporary: 0,
        };
        search.add_trash()?;

        let mut added = Ok(());
        let visited = self.past.visit_removals(&history.ledger, &mut |removal| {
            added = search.add_removal(&removal);
            if added.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        visited.map_err(Error::from).and(added)?;

        search.add_journals()?;
        let mut files: Vec<Deleted> = search.last.into_values().chain(search.earlier).collect();
        if let Some(disk) = disk {
            files.extend(self.missing_files(history, disk, top)?);
        }
        let mut files = self.only_visible(history, disk, files)?;
        files.sort_by(|a, b| (&a.path, a.is_name_in_use, b.index).cmp(&(&b.path, b.is_name_in_use, a.index)));
        Ok(DeletedFiles { files, temporary: search.temporary })
    }

    /// The files that the caller can find. `disk` is there if the bucket is in use already.
    fn only_visible(&self, history: &History, disk: Option<&AnyBucket>, files: Vec<Deleted>) -> Result<Vec<Deleted>> {
        let disk = disk.map(|disk| Disk::new(disk.clone(), self.keys.is_some()));
        let mut visible = Vec::with_capacity(files.len());
        for file in files {
            let is_visible = match &disk {
                Some(disk) => self.allows_on(history, disk, &file.found, Action::Find)?,
                None => self.allows(history, &file.found, Action::Find)?,
            };
            visible.extend(is_visible.then_some(file));
        }
        Ok(visible)
    }

    /// Whether files that this tree lacks were deleted below a path, and can be restored.
    pub(super) fn lacks_deleted(&self, history: &History, top: &BucketPath) -> Result<bool> {
        let now = self.latest(&history.ledger)?;
        let deleted = now.deleted_files(history, None, &now.stored_path(top)?)?.files;
        for file in deleted.into_iter().filter(Deleted::needs_no_group) {
            if self.entry(&history.ledger, &self.path_then(file.path))?.is_none()
                && !now.is_erased(&history.repositories, &file.found)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the user has erased the content of this version.
    pub(super) fn is_erased(&self, repositories: &Repositories, file: &PastFound) -> Result<bool> {
        repositories.is_forgotten(&self.id, &file.entry.content_txid())
    }

    /// The folders that were in a deleted one before it was emptied, by the stored paths that they would have now.
    pub(super) fn deleted_folders(&self, ledger: &Ledger, stored: &TreePath) -> Result<Vec<(TreePath, PastFound)>> {
        let Some((end, _)) = self.first_removal_in(ledger, stored)? else { return Ok(Vec::new()) };
        let last = self.past.entries_of(ledger, stored, 1)?.pop();
        let Some(top) = last.map(|last| last.path) else { return Ok(Vec::new()) };

        let mut folders: Vec<(TreePath, PastFound)> = Vec::new();
        let walked = self.past.walk(ledger, end, &top, &mut |path, entry| {
            if let Some(now) = path.rebased(&top, stored).filter(|_| entry.is_directory()) {
                folders
                    .push((now, PastFound { stored_path: path.clone(), entry: entry.clone(), was_open: false, end }));
            }
            ControlFlow::Continue(())
        });
        Ok(walked.map(|()| folders)?)
    }

    /// If the last entry at a stored path was a folder, which is gone: the first of the removals that emptied it, with its place.
    pub(super) fn first_removal_in(&self, ledger: &Ledger, stored: &TreePath) -> Result<Option<(u64, TxId)>> {
        let last = self.past.entries_of(ledger, stored, 1)?.pop();
        let Some(last) = last.filter(|last| last.entry.is_directory() && last.until < self.past.end()) else {
            return Ok(None);
        };
        self.first_removal_before(ledger, &last.path, last.until)
    }

    /// The first of the removals in a folder that have led up to the one with this index.
    pub(super) fn first_removal_before(
        &self,
        ledger: &Ledger,
        folder: &TreePath,
        until: u64,
    ) -> Result<Option<(u64, TxId)>> {
        let Some(mut first) = self.transaction_at(ledger, until)? else { return Ok(None) };

        let earlier = self.past.transactions_near(ledger, folder)?;
        for index in earlier.range(..until).rev() {
            let Some(logged) = self.transaction_at(ledger, *index)? else { break };
            let op = logged.transaction.as_ref().and_then(|transaction| Some(&transaction.file()?.op));
            let is_removal = match op {
                Some(FileOp::Remove { path } | FileOp::Rmdir { path }) => path != folder,
                Some(FileOp::Rename { from, to }) => from != folder && self.documents(ledger).is_in_trash(to),
                // A file manager writes its notes into a folder while it empties it.
                Some(FileOp::Put(put)) => is_temporary(self.opened_path(&put.path).as_bytes()),
                _ => false,
            };
            if !is_removal || age(first.time_us, logged.time_us) > MINUTE {
                break;
            }
            first = logged;
        }
        Ok(first.index.map(|index| (index, first.txid)))
    }
}
