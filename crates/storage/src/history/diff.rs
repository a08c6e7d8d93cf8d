//! Compares a bucket at two moments.
//!
//! A move keeps the id of a folder and the put of a file, so these are their *identities*. A file that was also saved is known by its
//! document. Two walks find the moves, and the third reports. All enter only the folders in which the index has changes.

use super::children::Children;
use super::{History, PastTree, is_unhashed, join, kind_name, mode_of};
use crate::access::Action;
use crate::chain::marks::is_foreign;
use crate::ledger_paths::tree_path;
use std::cmp::Ordering;
use std::collections::{HashMap, HashSet};
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::bucket_path;
use wizefs_api::{self as api, DiffChange};
use wizefs_fs::BucketPath;
use wizefs_ledger::state::DirectoryId;
use wizefs_ledger::{Entry, EntryNode, Hash, Ledger, TreePath};

/// Gets each difference. It is also called without one, so that it can end a long search.
pub(crate) type Report<'a> = dyn FnMut(Option<api::DiffLine>) -> ControlFlow<()> + 'a;

/// The comparison of one path. All paths here are those that the owner knows.
pub struct Diff {
    old: PastTree,
    new: PastTree,
    top: Pair,
}

/// What has one name before and after.
#[derive(Clone)]
struct Pair {
    old_path: TreePath,
    new_path: TreePath,
    old: Option<Entry>,
    new: Option<Entry>,
}

/// Two folders whose entries are compared.
struct Folders {
    old_path: TreePath,
    new_path: TreePath,
    old: Option<DirectoryId>,
    new: Option<DirectoryId>,
}

/// Gets a pair and the new folders above it, and adds the folders to enter.
type Step<'a> = dyn FnMut(&Pair, &[Option<DirectoryId>], &mut Vec<Folders>) -> ControlFlow<()> + 'a;

/// What the first two walks find.
#[derive(Default)]
struct Findings {
    /// The folders with a difference somewhere below them.
    changed: HashSet<DirectoryId>,
    /// The identities that are new in their place, and may have come from another.
    arrived: HashSet<Hash>,
    /// Where those were before.
    moves: HashMap<Hash, (TreePath, Entry)>,
    /// The files that have lost their place, and those that are new in theirs, each with its path.
    left_files: Vec<(TreePath, Entry)>,
    new_files: Vec<(TreePath, Hash)>,
}

impl Diff {
    /// # Errors
    /// [`Kind::Usage`] if the trees are of two buckets; [`Kind::FileMissing`] if neither has the path.
    pub fn of(old: PastTree, new: PastTree, history: &History, path: &BucketPath) -> Result<Diff> {
        if old.id != new.id {
            let text = format!("{} was deleted and created again between these moments", old.name);
            return Err(Error::new(Kind::Usage, text).hint("choose two moments of the same bucket"));
        }
        history.access.check_access(&old.caller, &old.name, path, Action::Look)?;
        let stored = old.stored_path(path)?;
        let former =
            if new.entry(&history.ledger, &stored)?.is_some() { old.former_path(&history.ledger, path)? } else { None };
        let top = Pair {
            old_path: tree_path(&former.as_ref().map_or_else(|| path.clone(), |former| old.opened_path(former)))?,
            new_path: tree_path(path)?,
            old: old.entry(&history.ledger, former.as_ref().unwrap_or(&stored))?,
            new: new.entry(&history.ledger, &stored)?,
        };
        if top.old.is_none() && top.new.is_none() {
            return Err(old.missing(path));
        }
        Ok(Diff { old, new, top })
    }

    /// Report the differences, each folder before its entries, until `report` breaks.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn run(&self, history: &History, report: &mut Report<'_>) -> Result<()> {
        let mut failure = None;
        self.report_all(&history.ledger, &mut |line| match line
            .as_ref()
            .map_or(Ok(true), |line| self.is_visible(history, line))
        {
            Ok(is_visible) => report(line.filter(|_| is_visible)),
            Err(error) => {
                failure = Some(error);
                ControlFlow::Break(())
            }
        })?;
        failure.map_or(Ok(()), Err)
    }

    /// Whether the caller can find both sides of a difference.
    fn is_visible(&self, history: &History, line: &api::DiffLine) -> Result<bool> {
        if !self.old.caller.has_account() {
            return Ok(true);
        }
        let from = api::WirePath { path: line.from.clone(), path_b64: line.from_b64.clone() };
        let old_path = if from.path.is_some() { &from } else { &line.path };
        for (tree, path, side) in [(&self.old, old_path, &line.before), (&self.new, &line.path, &line.after)] {
            let is_visible = match tree.find(&history.ledger, &bucket_path(&path.bytes())?)? {
                _ if side.is_none() => true,
                Some(found) => tree.allows(history, &found, Action::Find)?,
                None => false,
            };
            if !is_visible {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn report_all(&self, ledger: &Ledger, report: &mut Report<'_>) -> Result<()> {
        let Pair { old_path, new_path, old, .. } = &self.top;
        if old_path != new_path && report(Some(self.moved(old_path, new_path, old.as_ref(), old.as_ref()))).is_break() {
            return Ok(());
        }

        let mut findings = Findings::default();
        let is_backwards = self.old.end > self.new.end;
        let between = self.old.end.min(self.new.end)..self.old.end.max(self.new.end);
        let past = if self.old.past.end() > self.new.past.end() { &self.old.past } else { &self.new.past };
        let mut flow = self.walk(ledger, &mut |pair, above, enter| {
            findings.note_arrival(pair, above, is_backwards);
            // If the index cannot be read, the walk reports that.
            let may_differ = |id: &DirectoryId| past.may_have_changed(ledger, id, between.clone()).unwrap_or(true);
            let folder = pair.new.as_ref().and_then(Entry::directory_id).filter(may_differ);
            enter.extend(folder.map(|id| pair.folders(Some(id), Some(id))));
            report(None)
        })?;
        if flow.is_continue() && !(findings.arrived.is_empty() && findings.new_files.is_empty()) {
            flow = self.walk(ledger, &mut |pair, _, enter| {
                enter.extend(findings.note_departure(pair));
                report(None)
            })?;
        }
        if flow.is_continue() {
            self.find_saved_moves(ledger, &mut findings)?;
            let _reader_may_be_gone = self.walk(ledger, &mut |pair, _, enter| {
                report(None)?;
                self.compare(&findings, pair, enter).into_iter().try_for_each(|line| report(Some(line)))
            })?;
        }
        Ok(())
    }

    /// Add the files that were both moved and saved.
    fn find_saved_moves(&self, ledger: &Ledger, findings: &mut Findings) -> Result<()> {
        let document = |tree: &PastTree, path: &TreePath| -> Result<Option<u64>> {
            let stored = tree.stored_path(&bucket_path(path.as_bytes())?)?;
            tree.past.document(ledger, tree.end, &stored).map_err(Error::from)
        };

        let mut left: HashMap<u64, (TreePath, Entry)> = HashMap::new();
        for (path, entry) in std::mem::take(&mut findings.left_files) {
            if !findings.moves.contains_key(&identity(&entry)) {
                left.extend(document(&self.old, &path)?.map(|document| (document, (path, entry))));
            }
        }
        for (path, new) in std::mem::take(&mut findings.new_files) {
            if !left.is_empty()
                && !findings.moves.contains_key(&new)
                && let Some(source) = document(&self.new, &path)?.and_then(|document| left.remove(&document))
            {
                findings.moves.insert(identity(&source.1), source.clone());
                findings.moves.insert(new, source);
            }
        }
        Ok(())
    }

    /// The differences of one name.
    fn compare(&self, findings: &Findings, pair: &Pair, enter: &mut Vec<Folders>) -> Vec<api::DiffLine> {
        let source = |entry: &Entry| findings.moves.get(&identity(entry)).filter(|_| !pair.has_one_identity());
        let moved = pair.new.as_ref().and_then(|new| Some((source(new)?, new)));
        // What was moved away is reported where it has arrived.
        let old = pair.old.as_ref().filter(|old| source(old).is_none());
        let new = pair.new.as_ref().filter(|_| moved.is_none());
        let mut lines = Vec::new();
        match (old, new) {
            (Some(old), Some(new)) if !differs(old, new) => {}
            (Some(_), Some(_)) => lines.push(self.line(DiffChange::Changed, &pair.new_path, old, new)),
            (Some(_), None) => lines.push(self.line(DiffChange::Removed, &pair.old_path, old, None)),
            (None, Some(_)) => lines.push(self.line(DiffChange::Added, &pair.new_path, None, new)),
            (None, None) => {}
        }
        enter.push(pair.folders(old.and_then(Entry::directory_id), new.and_then(Entry::directory_id)));
        if let Some(((from, before), after)) = moved {
            let is_saved = identity(before) != identity(after) && differs(before, after);
            lines.push(self.moved(from, &pair.new_path, Some(before), Some(if is_saved { before } else { after })));
            lines.extend(is_saved.then(|| self.line(DiffChange::Changed, &pair.new_path, Some(before), Some(after))));
            enter.push(Folders { old_path: from.clone(), ..pair.folders(before.directory_id(), after.directory_id()) });
        }
        enter.retain(|folders| {
            folders.old != folders.new || folders.new.is_some_and(|id| findings.changed.contains(&id))
        });
        lines
    }

    fn moved(&self, from: &TreePath, to: &TreePath, old: Option<&Entry>, new: Option<&Entry>) -> api::DiffLine {
        let (text, from_b64) = api::text_and_bytes(from.as_bytes());
        api::DiffLine { from: Some(text), from_b64, ..self.line(DiffChange::Moved, to, old, new) }
    }

    fn line(&self, change: DiffChange, path: &TreePath, old: Option<&Entry>, new: Option<&Entry>) -> api::DiffLine {
        let side = |entry: &Entry| api::DiffSide {
            kind: kind_name(entry).to_owned(),
            size: self.new.size_of(entry),
            mode: mode_of(entry),
            blake3: entry.hashed().map(|(_, blake3)| api::hex(&blake3)),
            target: self.new.target_of(entry).map(|target| api::text_and_bytes(&target).0),
            txid: entry.content_txid().to_string(),
            is_foreign: is_foreign(entry),
        };
        let path = api::path_of(path.as_bytes());
        api::DiffLine {
            v: api::V,
            change,
            path,
            from: None,
            from_b64: None,
            before: old.map(side),
            after: new.map(side),
        }
    }

    /// Pass the top to `step`, and then the entries of each folder that it enters. There is no recursion, because trees can be deep.
    fn walk(&self, ledger: &Ledger, step: &mut Step<'_>) -> Result<ControlFlow<()>> {
        let mut open: Vec<(Folders, Children<'_>, Children<'_>)> = Vec::new();
        let mut above = Vec::new();
        let mut next = Some(self.top.clone());
        loop {
            let mut enter = Vec::new();
            match next {
                Some(pair) if step(&pair, &above, &mut enter).is_break() => return Ok(ControlFlow::Break(())),
                Some(_) => {}
                None => {
                    open.pop();
                    above.pop();
                }
            }
            for folders in enter.into_iter().rev() {
                let old = Children::of(ledger, &self.old, folders.old);
                let new = Children::of(ledger, &self.new, folders.new);
                above.push(folders.new);
                open.push((folders, old, new));
            }
            let Some((folders, old, new)) = open.last_mut() else { return Ok(ControlFlow::Continue(())) };
            next = next_pair(folders, old, new)?;
        }
    }
}

fn next_pair(folders: &Folders, old: &mut Children<'_>, new: &mut Children<'_>) -> Result<Option<Pair>> {
    let order = match (old.next_name()?, new.next_name()?) {
        (Some(old), Some(new)) => old.cmp(new),
        (Some(_), None) => Ordering::Less,
        (None, _) => Ordering::Greater,
    };
    let old = if order.is_le() { old.next()? } else { None };
    let new = if order.is_ge() { new.next()? } else { None };
    let Some(name) = old.as_ref().or(new.as_ref()).map(|child| &child.name) else { return Ok(None) };
    Ok(Some(Pair {
        old_path: join(&folders.old_path, name)?,
        new_path: join(&folders.new_path, name)?,
        old: old.map(|child| child.entry),
        new: new.map(|child| child.entry),
    }))
}

impl Pair {
    fn has_one_identity(&self) -> bool {
        self.old.as_ref().map(identity) == self.new.as_ref().map(identity)
    }

    fn folders(&self, old: Option<DirectoryId>, new: Option<DirectoryId>) -> Folders {
        Folders { old_path: self.old_path.clone(), new_path: self.new_path.clone(), old, new }
    }
}

impl Findings {
    /// For the first walk, which compares each new folder with its own earlier state.
    fn note_arrival(&mut self, pair: &Pair, above: &[Option<DirectoryId>], is_backwards: bool) {
        if pair.old == pair.new {
            return;
        }
        for folder in above.iter().rev().flatten() {
            if !self.changed.insert(*folder) {
                break;
            }
        }
        if let (None, Some(new)) = (&pair.old, pair.new.as_ref().filter(|new| !new.is_directory())) {
            self.new_files.push((pair.new_path.clone(), identity(new)));
        }
        // A file that was never moved is still named by its put.
        let may_be_moved = |new: &&Entry| is_backwards || new.is_directory() || new.txid != new.content_txid();
        self.arrived.extend(pair.new.as_ref().filter(|_| !pair.has_one_identity()).filter(may_be_moved).map(identity));
    }

    /// For the second walk, which compares each old folder with its own later state. Returns the folder to enter.
    fn note_departure(&mut self, pair: &Pair) -> Option<Folders> {
        let old = pair.old.as_ref()?;
        let has_left = !pair.has_one_identity();
        if has_left && self.arrived.remove(&identity(old)) {
            self.moves.insert(identity(old), (pair.old_path.clone(), old.clone()));
        }
        if pair.new.is_none() && !old.is_directory() {
            self.left_files.push((pair.old_path.clone(), old.clone()));
        }
        old.directory_id().filter(|id| has_left || self.changed.contains(id)).map(|id| pair.folders(Some(id), Some(id)))
    }
}

fn identity(entry: &Entry) -> Hash {
    entry.directory_id().unwrap_or_else(|| entry.content_txid())
}

/// Whether the content, kind or mode differs. Times and owners do not count.
fn differs(old: &Entry, new: &Entry) -> bool {
    match (&old.node, &new.node) {
        (EntryNode::Leaf(before), EntryNode::Leaf(after)) => {
            let may_be_written = is_unhashed(new) && identity(old) != identity(new);
            before.content != after.content || before.mode != after.mode || may_be_written
        }
        (EntryNode::Directory { mode: before, .. }, EntryNode::Directory { mode: after, .. }) => {
            before.zip(*after).is_some_and(|(before, after)| before != after)
        }
        _ => true,
    }
}
