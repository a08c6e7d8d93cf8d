//! Which versions a path means when they are erased: all of the documents that are at it or below it, or were removed there.
//!
//! A document that has only passed through keeps its versions. If one was moved away and restored at its old path, the versions
//! before the move belong to the restored file.

use super::Versions;
use super::job::Job;
use crate::chain;
use crate::documents::Documents;
use crate::documents::special_names::companions;
use crate::ledger_paths::{self, tree_path};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::ffi::OsStr;
use std::ops::{ControlFlow, RangeInclusive};
use std::os::unix::ffi::OsStrExt;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{self as api, WhyKept};
use wizefs_fs::BucketPath;
use wizefs_ledger::{BucketId, EventKind, FileOp, LogScope, Logged, Order, Past, Replaced, TreePath, TxId};

/// The replaced contents that a path means.
#[derive(Default)]
pub struct Choice {
    /// In the order of the log.
    pub chosen: Vec<Replaced>,
    /// Those that were at the path, and belong to a document which is elsewhere now. Each has the path of that document.
    pub of_others: Vec<(Replaced, TreePath)>,
    /// Those of a deleted folder into whose place another one was moved.
    pub of_namesakes: Vec<Replaced>,
    /// Those that `--since` spares.
    pub spared: Vec<(Replaced, WhyKept)>,
    /// The present files elsewhere that belong to it: in the trash, or the backups of editors. Each has its size.
    pub leftovers: BTreeMap<TreePath, u64>,
    /// The documents that belong to it.
    pub documents: HashSet<u64>,
}

/// Whom the versions of some documents belong to. A home is a path outside the chosen one.
#[derive(Default)]
struct Owners {
    homes: HashMap<u64, Option<TreePath>>,
    /// The index of the last put that a restored file has inherited, and the home of that file.
    heirs: HashMap<u64, (u64, Option<TreePath>)>,
    /// The documents of a deleted folder that only had the same path.
    namesakes: HashSet<u64>,
    /// The changes that may have replaced a version.
    indexes: BTreeSet<u64>,
}

/// Where the ledger has `path`. Pending changes become final first, because a content counts as replaced only then.
pub fn stored_path(versions: &Versions, (name, id): (&BucketName, &BucketId), path: &BucketPath) -> Result<TreePath> {
    if chain::has_pending(&versions.ledger, id) {
        versions.chain.seal()?;
    }
    if path.is_root() || !versions.catalog.is_encrypted(id)? {
        tree_path(path)
    } else {
        versions.buckets.bucket(name)?.tree_path(path)
    }
}

impl Job<'_> {
    /// The contents that were replaced before the position `end`, and belong to `top`.
    ///
    /// # Errors
    /// [`Kind::FileMissing`] if no transaction is about that path.
    pub fn choose(&self, past: &Past, top: &TreePath, end: u64) -> Result<Choice> {
        let mut choice = Choice::default();
        if top.is_root() {
            self.each_replaced(past, 0..end, &mut |row| {
                choice.chosen.push(row);
                Ok(())
            })?;
            return Ok(choice);
        }

        let keys = self.versions.buckets.unlocked_keys(&self.bucket.id);
        let documents = Documents::new(self.ledger, past, keys.as_deref());
        let passed = past.documents_ever_at(self.ledger, top)?;
        if passed.is_empty() && !documents.is_known(top)? {
            let text = format!("the ledger has no transaction about {}", self.shown(top)?);
            return Err(Error::new(Kind::FileMissing, text).hint(format!("wizefs log {} shows the paths", self.name)));
        }

        let mut owners = Owners::default();
        for document in passed {
            self.advance(0, 0)?;
            self.add_document((past, &documents), (top, end), document, &mut owners, &mut choice)?;
        }
        let Owners { homes, heirs, namesakes, mut indexes } = owners;

        // An erasure hides what has replaced a content.
        let mut replaced_there: HashSet<TxId> = HashSet::new();
        if past.has_erasures() {
            replaced_there = self.puts_replaced_below(top, end)?;
            self.each_replaced(past, 0..end, &mut |row| {
                indexes.insert(row.index);
                Ok(())
            })?;
        }

        for index in indexes {
            self.each_replaced(past, index..index + 1, &mut |row| {
                let was_there = row.path.below(top).is_some() || replaced_there.contains(&row.put);
                let document = self.document_of_put(past, &row.put)?;
                let home = match document.and_then(|document| heirs.get(&document)) {
                    Some((until, home)) if self.index_of(&row.put)? <= Some(*until) => Some(home),
                    _ if document.is_some_and(|document| namesakes.contains(&document)) => {
                        choice.of_namesakes.push(row);
                        return Ok(());
                    }
                    _ => document.and_then(|document| homes.get(&document)),
                };
                match home {
                    Some(Some(elsewhere)) => choice.of_others.push((row, elsewhere.clone())),
                    Some(None) => choice.chosen.push(row),
                    None if was_there => choice.chosen.push(row),
                    None => {}
                }
                Ok(())
            })?;
        }
        Ok(choice)
    }

    /// The puts that were overwritten or removed below a path. After an erased move, the index has them only under their old paths.
    fn puts_replaced_below(&self, top: &TreePath, end: u64) -> Result<HashSet<TxId>> {
        let mut puts: HashSet<TxId> = HashSet::new();
        let history = LogScope::Bucket(self.bucket.id);
        let visited = self.ledger.visit_history(&history, Order::OldestFirst, None, &mut |logged| {
            if let Some(Logged { index: Some(index), transaction: Some(transaction), .. }) = logged
                && let Some(file) = transaction.file()
                && index < end
                && !matches!(file.op, FileOp::Exchange { .. })
                && file.op.paths().0.below(top).is_some()
            {
                puts.extend(file.prior);
            }
            ControlFlow::Continue(())
        });
        visited?;
        Ok(puts)
    }

    /// Find out whom the versions of a document belong to, which has been at or below `top`.
    fn add_document(
        &self,
        (past, documents): (&Past, &Documents<'_>),
        (top, end): (&TreePath, u64),
        document: u64,
        owners: &mut Owners,
        choice: &mut Choice,
    ) -> Result<()> {
        let events = past.events(self.ledger, document, past.end(), usize::MAX)?;
        let replacing = events.iter().filter(|event| event.kind != EventKind::Created && event.index < end);
        owners.indexes.extend(replacing.map(|event| event.index));
        if let Some((until, heir)) = documents.heir(document, &events)? {
            owners.heirs.insert(document, (until, documents.home_outside(heir, top)?));
        }

        if let Some(home) = documents.home_outside(document, top)? {
            owners.homes.insert(document, Some(home));
            return Ok(());
        }
        if let Some(last) = events.first().filter(|last| last.kind == EventKind::Removed)
            && past.namesake(self.ledger, &last.directory)?.is_some_and(|place| top.below(&place).is_some())
        {
            owners.namesakes.insert(document);
            return Ok(());
        }

        owners.homes.insert(document, None);
        choice.documents.insert(document);
        match past.document_path(self.ledger, past.end(), document)? {
            Some(path) if path.below(top).is_none() => self.add_leftover(past, path, choice),
            _ => Ok(()),
        }
    }

    fn add_leftover(&self, past: &Past, path: TreePath, choice: &mut Choice) -> Result<()> {
        let entry = past.entry(self.ledger, past.end(), &path)?;
        choice.leftovers.extend(entry.and_then(|entry| entry.hashed()).map(|(size, _)| (path, size)));
        Ok(())
    }

    /// Add the swap files and backups in which editors have kept the text of the chosen documents.
    pub fn add_companions(&self, past: &Past, top: &TreePath, end: u64, choice: &mut Choice) -> Result<()> {
        let keys = self.versions.buckets.unlocked_keys(&self.bucket.id);
        let documents = Documents::new(self.ledger, past, keys.as_deref());

        for stored in self.names_outside(past, &documents, top, choice)? {
            self.add_late_backups(past, &documents, (&stored, end), choice)?;

            let Some((folder, name)) =
                self.opened(&stored)?.split_last().map(|(folder, name)| (folder, name.to_owned()))
            else {
                continue;
            };

            for companion in companions(name.as_bytes()) {
                // These fail only for a name that is too long, which cannot have existed.
                let Ok(path) = folder.join(OsStr::from_bytes(&companion)) else { continue };
                let Ok(path) = ledger_paths::stored_path(keys.as_deref(), &path) else { continue };
                if documents.is_known(&path)? {
                    let times = if stored == *top { None } else { Some(self.tenures(past, &stored, choice)?) };
                    self.add_companion(past, (path, end), times.as_deref(), choice)?;
                }
            }
        }

        choice.chosen.sort_by_key(|row| (row.index, row.put));
        choice.chosen.dedup_by_key(|row| (row.index, row.put));
        Ok(())
    }

    /// If an editor has kept the backup of a save for long, the index takes the next content at that path for a new document.
    fn add_late_backups(
        &self,
        past: &Past,
        documents: &Documents<'_>,
        (path, end): (&TreePath, u64),
        choice: &mut Choice,
    ) -> Result<()> {
        let mut is_next_chosen = false;
        for held in past.entries_of(self.ledger, path, usize::MAX)? {
            let document = past.document(self.ledger, held.until, &held.path)?;
            if document.is_some_and(|document| choice.documents.contains(&document)) {
                is_next_chosen = true;
                continue;
            }
            if !is_next_chosen {
                continue;
            }

            let last = self.ledger.transaction_at(held.until)?;
            match last.as_ref().and_then(|last| Some(&last.transaction.as_ref()?.file()?.op)) {
                Some(FileOp::Rename { from, to }) if *from == held.path && documents.is_temporary(to)? => {
                    self.add_companion(
                        past,
                        (to.clone(), end),
                        Some(std::slice::from_ref(&(held.until..=held.until))),
                        choice,
                    )?;
                }
                // An earlier save of the same file.
                Some(FileOp::Put(_)) => {}
                _ => is_next_chosen = false,
            }
        }
        Ok(())
    }

    /// `top`, and the paths outside it that the chosen documents have had.
    fn names_outside(
        &self,
        past: &Past,
        documents: &Documents<'_>,
        top: &TreePath,
        choice: &Choice,
    ) -> Result<BTreeSet<TreePath>> {
        let mut names = BTreeSet::from([top.clone()]);
        for document in &choice.documents {
            let mut events = past.events(self.ledger, *document, past.end(), usize::MAX)?;
            events.retain(|event| event.kind != EventKind::Temporary);
            events.dedup_by(|one, other| (one.directory, &one.name) == (other.directory, &other.name));

            for event in events {
                let path = past.path(self.ledger, past.end(), &event.directory, &event.name)?;
                names.extend(path.filter(|path| path.below(top).is_none() && !documents.is_in_trash(path)));
            }
        }
        Ok(names)
    }

    /// The parts of the log in which a name was that of a chosen document. Each begins when the name became free, because an editor
    /// writes its swap file before the first save.
    fn tenures(&self, past: &Past, path: &TreePath, choice: &Choice) -> Result<Vec<RangeInclusive<u64>>> {
        let mut tenures: Vec<RangeInclusive<u64>> = Vec::new();
        let mut start = 0;
        for held in past.entries_of(self.ledger, path, usize::MAX)?.into_iter().rev() {
            let document = past.document(self.ledger, held.until, &held.path)?;
            if document.is_some_and(|document| choice.documents.contains(&document)) {
                tenures.push(start..=held.until);
            }
            start = held.until + 1;
        }
        Ok(tenures)
    }

    /// Add the files at `path` that were written in one of these parts of the log, or all of them.
    fn add_companion(
        &self,
        past: &Past,
        (path, end): (TreePath, u64),
        times: Option<&[RangeInclusive<u64>]>,
        choice: &mut Choice,
    ) -> Result<()> {
        let belongs = |document: Option<u64>| -> Result<bool> {
            let Some(times) = times else { return Ok(true) };
            let Some(document) = document else { return Ok(false) };
            let events = past.events(self.ledger, document, past.end(), usize::MAX)?;
            let mut writes = events.iter().filter(|event| event.kind != EventKind::Removed);
            Ok(writes.any(|event| times.iter().any(|time| time.contains(&event.index))))
        };

        for row in self.choose(past, &path, end)?.chosen {
            if belongs(self.document_of_put(past, &row.put)?)? {
                choice.chosen.push(row);
            }
        }
        if belongs(past.document(self.ledger, past.end(), &path)?)? {
            self.add_leftover(past, path, choice)?;
        }
        Ok(())
    }

    pub(super) fn document_of_put(&self, past: &Past, put: &TxId) -> Result<Option<u64>> {
        let Some(index) = self.index_of(put)? else { return Ok(None) };
        Ok(past.events_at(self.ledger, index)?.pop().map(|event| event.document))
    }

    /// Why a content stays when the versions with the puts `going` are erased: the path of a file or version that needs it.
    pub fn needed_by(
        &self,
        past: &Past,
        blake3: &[u8; 32],
        going: &HashSet<TxId>,
    ) -> Result<Option<(WhyKept, TreePath)>> {
        let mut found: Option<(WhyKept, TreePath)> = None;
        let mut documents: HashSet<u64> = HashSet::new();

        for index in past.puts_with_hash(self.ledger, &api::hex(blake3))? {
            let Some(logged) = self.ledger.transaction_at(index)? else { continue };
            let put = logged.transaction.as_ref().and_then(super::tally::content_put);
            let Some((_, path)) = put.filter(|((_, own), _)| own == blake3) else { continue };
            let Some(event) = past.events_at(self.ledger, index)?.pop() else { continue };

            if documents.insert(event.document)
                && let Some(present) = self.needed_by_document(past, event.document, blake3)?
            {
                return Ok(Some(present));
            }
            if found.is_none() && !going.contains(&logged.txid) && !self.is_put_forgotten(&logged.txid)? {
                found = Some((WhyKept::SameContent, path.clone()));
            }
        }
        Ok(found)
    }

    fn needed_by_document(&self, past: &Past, document: u64, blake3: &[u8; 32]) -> Result<Option<(WhyKept, TreePath)>> {
        let Some(path) = past.document_path(self.ledger, past.end(), document)? else {
            return Ok(None);
        };
        let Some(entry) = past.entry(self.ledger, past.end(), &path)? else { return Ok(None) };

        if entry.hashed().is_some_and(|(_, own)| own == *blake3) {
            return Ok(Some((WhyKept::SameContent, path)));
        }
        let is_for_repair = self.needed_for_repair(&entry, &path)?.iter().any(|(_, good)| good == blake3);
        Ok(is_for_repair.then_some((WhyKept::Repair, path)))
    }

    /// The present files below `top`, of which an erasure takes only the earlier contents.
    pub fn count_present(&self, past: &Past, top: &TreePath) -> Result<u64> {
        let entry = past.entry(self.ledger, past.end(), top)?;
        let mut count = u64::from(entry.is_some_and(|entry| entry.hashed().is_some()));
        let walked = past.walk(self.ledger, past.end(), top, &mut |path, entry| {
            count += u64::from(entry.hashed().is_some() && !self.is_key_file(path));
            ControlFlow::Continue(())
        });
        Ok(walked.map(|()| count)?)
    }
}
