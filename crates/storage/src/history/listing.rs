//! Lists a folder as it was, and the entries that were deleted from it.

use super::children::{Child, Children};
use super::deleted::{Deleted, DeletedFiles, Fate, Group};
use super::{History, PastFound, PastTree, join, kind_name, mode_of};
use crate::access::Action;
use crate::files::listing::ListQuery;
use crate::files::order::{Key, Order};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, EntryState, time_of};
use wizefs_fs::BucketPath;
use wizefs_fs::cipher::is_carrier;
use wizefs_ledger::{FileOp, Ledger, Logged, Removed};

/// The folder of a long encrypted name is removed at most this many transactions after its file.
const CARRIER_DISTANCE: usize = 64;

impl PastTree {
    /// List the folder that was at `path`. If that was not a folder, return its own entry.
    ///
    /// # Errors
    /// [`Kind::FileMissing`].
    pub fn list(
        &self,
        history: &History,
        path: &BucketPath,
        query: &ListQuery,
        order: Order,
    ) -> Result<api::PastEntries> {
        self.check_access(history, path, Action::Look)?;
        let top = self.existing(&history.ledger, path)?;
        let mut page = Page::new(query);
        let Some(folder) = top.entry.directory_id() else {
            page.add(path.components().last().unwrap_or_default().as_bytes(), || self.listed(history, &top))?;
            return Ok(page.reply(self));
        };
        self.check_access(history, path, Action::Read)?;
        let mut children = Children::of(&history.ledger, self, Some(folder));
        let mut add = |Child { name, stored_name, entry }| {
            page.add(&name, || {
                self.listed(history, &self.found(&history.ledger, join(&top.stored_path, &stored_name)?, entry)?)
            })
        };
        // The order of the ledger needs no memory.
        let mut unsorted = Vec::new();
        while let Some(child) = children.next()? {
            match order.sort {
                Some(_) => unsorted.push((self.key_of(&child, order), child)),
                None => add(child)?,
            }
        }
        order.arrange(&mut unsorted);
        unsorted.into_iter().try_for_each(|(_, child)| add(child))?;
        Ok(page.reply(self))
    }

    fn key_of(&self, Child { name, entry, .. }: &Child, order: Order) -> Key {
        let mtime_ns = entry.leaf().map_or(0, |leaf| leaf.mtime_ns);
        match order.sort {
            Some(_) => order.key(OsStr::from_bytes(name), entry.is_directory(), (self.size_of(entry), mtime_ns)),
            None => (false, 0, name.clone()),
        }
    }

    /// List what was deleted from the folder at `path`, each name with its last entry. The tree is that of now.
    ///
    /// # Errors
    /// [`Kind::FileMissing`], [`Kind::NotAFile`].
    pub fn list_deleted(
        &self,
        history: &History,
        path: &BucketPath,
        query: &ListQuery,
        order: Order,
    ) -> Result<api::PastEntries> {
        self.check_access(history, path, Action::Read)?;
        let top = self.existing(&history.ledger, path)?;
        if !top.entry.is_directory() {
            return Err(Error::new(Kind::NotAFile, format!("{}/{path} is not a folder", self.name)));
        }
        let mut deleted = Vec::new();
        for removed in self.past.removed(&history.ledger, &top.stored_path)? {
            deleted.extend(
                self.deleted_child(&history.ledger, removed)?.map(|found| (self.key_of(&found.0, order), found)),
            );
        }
        order.arrange(&mut deleted);
        let mut page = Page::new(query);
        for (_, (Child { name, stored_name, entry }, index)) in deleted {
            let stored_path = join(&top.stored_path, &stored_name)?;
            let last_state = || -> Result<(PastFound, Option<Logged>)> {
                let removal = self.transaction_at(&history.ledger, index)?;
                // A folder above it may have had another name then.
                let path_then = removal.as_ref().and_then(removed_path).unwrap_or(&stored_path).clone();
                Ok((self.found_at(&history.ledger, index, path_then, entry.clone())?, removal))
            };
            if self.caller.has_account() && !self.allows(history, &last_state()?.0, Action::Find)? {
                continue;
            }
            page.add(&name, || {
                let (found, removal) = last_state()?;
                let deleted = removal.map(|logged| time_of(logged.time_us));
                let mut listed = self.listed(history, &found)?;
                listed.entry.path = (&self.opened_path(&stored_path)).into();
                Ok(api::PastEntry { deleted, ..listed })
            })?;
        }
        Ok(page.reply(self))
    }

    /// List the files that were deleted at any depth below `path`, with those in the trash. The tree is that of now.
    ///
    /// # Errors
    /// [`Kind::FileMissing`] if nothing ever had that path.
    pub fn list_deleted_files(
        &self,
        history: &History,
        path: &BucketPath,
        query: &ListQuery,
        order: Order,
    ) -> Result<api::PastEntries> {
        history.access.check_access(&self.caller, &self.name, path, Action::Look)?;
        let top = self.stored_path(path)?;
        if !self.documents(&history.ledger).is_known(&top)? {
            return Err(self.missing(path));
        }

        // The past can be listed without the bucket's disk.
        let bucket = history.buckets.stored_bucket(&self.name).ok();
        let fs = bucket.as_ref().and_then(|bucket| bucket.fs().ok());
        let DeletedFiles { files, temporary } =
            self.deleted_files(history, fs.as_ref().map(|fs| fs.stored()).as_ref(), &top)?;
        drop(fs);

        let groups = Group::all_of(history, self, files)?;
        let mut sorted: Vec<(Key, (BucketPath, &Group, &Deleted))> = Vec::new();
        for (group, file) in groups.iter().flat_map(|group| group.files.iter().map(move |(_, file)| (group, file))) {
            let path = self.opened_path(&file.path);
            // The order by time is that of the deletions.
            let facts = (self.size_of(&file.found.entry), file.index.cast_signed());
            let mut key = order.key(OsStr::from_bytes(path.as_bytes()), false, facts);
            // Several documents may have had one path.
            key.2.push(0);
            key.2.extend((!file.index).to_be_bytes());
            sorted.push((key, (path, group, file)));
        }
        order.arrange(&mut sorted);

        let mut page = Page::new(query);
        for (_, (path, group, file)) in sorted {
            page.add(path.as_bytes(), || self.listed_as_deleted(history, group, file))?;
        }

        let newest = groups.iter().take(if query.skip == 0 { query.n.unwrap_or(usize::MAX) } else { 0 });
        let groups = newest.map(|group| group.summary(self)).collect();
        Ok(api::PastEntries { temporary: Some(temporary), groups, ..page.reply(self) })
    }

    fn listed_as_deleted(&self, history: &History, group: &Group, file: &Deleted) -> Result<api::PastEntry> {
        let mut listed = self.listed(history, &file.found)?;
        listed.entry.path = (&self.opened_path(&file.path)).into();
        listed.in_trash = file.fate == Fate::InTrash;
        listed.missing = file.fate == Fate::Missing;
        listed.name_in_use = file.is_name_in_use;
        listed.group = Some(group.id());
        if !listed.missing {
            let removal = self.transaction_at(&history.ledger, file.index)?;
            listed.deleted = removal.map(|removal| time_of(removal.time_us));
        }
        Ok(listed)
    }

    /// A removed entry as its owner knows it, and the index of its removal.
    fn deleted_child(&self, ledger: &Ledger, removed: Removed) -> Result<Option<(Child, u64)>> {
        let Removed { name, entry, mut index, .. } = removed;
        let Some(keys) = &self.keys else { return Ok(Some((Child { stored_name: name.clone(), name, entry }, index))) };
        for _ in 0..if is_carrier(&name) { CARRIER_DISTANCE } else { 1 } {
            if let Some(child) = self.opened_child(ledger, keys, index, (name.clone(), entry.clone()))? {
                // The folder of a long name is also removed after a rename.
                let logged = self.transaction_at(ledger, index)?;
                let was_moved = is_carrier(&name) && logged.as_ref().and_then(removed_path).is_none();
                return Ok((!was_moved).then_some((child, index)));
            }
            let Some(earlier) = self.past.last_before(ledger, index)? else { break };
            index = earlier;
        }
        Ok(None)
    }

    fn listed(&self, history: &History, found: &PastFound) -> Result<api::PastEntry> {
        let (entry, txid) = (&found.entry, found.entry.content_txid());
        let logged = history.chain.logged(&txid)?;
        let recorded = logged.as_ref().map(|logged| time_of(logged.time_us));
        let modified = entry.leaf().and_then(|leaf| jiff::Timestamp::from_nanosecond(leaf.mtime_ns.into()).ok());
        let state = if found.is_foreign() { EntryState::Foreign } else { EntryState::Recorded };
        let mut entry = api::Entry {
            path: (&self.opened_path(&found.stored_path)).into(),
            kind: kind_name(entry).to_owned(),
            size: self.size_of(entry),
            mode: mode_of(entry),
            modified: modified
                .map_or_else(|| recorded.as_ref().unwrap_or(&self.moment.time).clone(), |time| time.to_string()),
            blake3: entry.hashed().map(|(_, blake3)| api::hex(&blake3)),
            sha256: entry.leaf().and_then(|leaf| leaf.sha256()).map(|sha256| api::hex(&sha256)),
            block: logged.and_then(|logged| logged.block),
            recorded,
            state: entry.leaf().map(|_| state),
            ranges: Vec::new(),
            target: self.target_of(entry).map(|target| api::text_and_bytes(&target).0),
        };
        if !found.entry.is_directory() && !self.allows(history, found, Action::Read)? {
            entry.hide_content();
        }
        let kept = self.has_content(history, found)?;
        Ok(api::PastEntry {
            entry,
            txid: txid.to_string(),
            kept,
            was_open: found.was_open,
            deleted: None,
            in_trash: false,
            missing: false,
            name_in_use: false,
            group: None,
        })
    }
}

fn removed_path(logged: &Logged) -> Option<&wizefs_ledger::TreePath> {
    match &logged.transaction.as_ref()?.file()?.op {
        FileOp::Remove { path } | FileOp::Rmdir { path } => Some(path),
        _ => None,
    }
}

/// The entries that a query wants.
struct Page<'a> {
    query: &'a ListQuery,
    entries: Vec<api::PastEntry>,
    total: usize,
}

impl Page<'_> {
    fn new(query: &ListQuery) -> Page<'_> {
        Page { query, entries: Vec::new(), total: 0 }
    }

    /// Count the next name. `describe` is called only if its entry is on the page.
    fn add(&mut self, name: &[u8], describe: impl FnOnce() -> Result<api::PastEntry>) -> Result<()> {
        if self.query.wants(OsStr::from_bytes(name)) {
            if self.total >= self.query.skip && self.query.n.is_none_or(|most| self.entries.len() < most) {
                self.entries.push(describe()?);
            }
            self.total += 1;
        }
        Ok(())
    }

    fn reply(self, tree: &PastTree) -> api::PastEntries {
        api::PastEntries {
            v: api::V,
            entries: self.entries,
            total: self.total as u64,
            temporary: None,
            groups: Vec::new(),
            moment: tree.moment.clone(),
        }
    }
}
