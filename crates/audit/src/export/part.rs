//! Finds the history of a part of a bucket, from the newest change to the oldest. It has no path outside the part.
//!
//! A move across the boundary names such a path, so the package states its effect instead: an entry's history begins when it arrives,
//! and ends when it leaves. That also holds for the part itself, so one that returns has its earlier history. Whatever else had
//! its path stays out, and the package says when.

use super::Export;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::{ControlFlow, Range};
use wizefs_api::error::{Error, Result};
use wizefs_evidence::package::moved::Moved;
use wizefs_ledger::{Cause, Entry, EntryNode, FileBody, FileOp, Hash, Leaf, Logged, Put, Transaction, TreePath, TxId};

/// How a package shows a change.
pub(super) enum Shown {
    Nothing,
    Entry,
    Moved(Vec<Moved>),
}

/// What later happens to an entry, and to all that is below it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    Stays,
    Leaves,
}

/// A stretch of the log in which the path of the part meant something else.
pub(super) struct Absence {
    /// It begins at 0, unless the part had left.
    pub(super) indexes: Range<u64>,
    pub(super) end_us: u64,
    /// Whether the part has come from elsewhere, or something has happened at its path.
    pub(super) hides_history: bool,
}

pub(super) struct Part<'a> {
    export: &'a Export,
    top: &'a TreePath,
    /// Only of a single file.
    document: Option<u64>,
    /// The indexes of the older changes that may be needed.
    candidates: BTreeSet<u64>,
    /// The entries that are moved later, by their paths at the position of the reading.
    fates: BTreeMap<Vec<u8>, Fate>,
    /// The ids of the folders that are later moved to the path of the part, and are shown there.
    arriving: HashSet<Hash>,
    /// The absence at the position of the reading, and the later ones.
    absence: Option<Absence>,
    later_absences: Vec<Absence>,
}

/// A path and the folders above it, the innermost first.
pub(super) fn above(path: &TreePath) -> impl Iterator<Item = TreePath> + use<> {
    std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0))
}

impl<'a> Part<'a> {
    pub(super) fn new(export: &'a Export) -> Result<Part<'a>> {
        let (ledger, past, top) = (&export.exporter.ledger, &export.then.past, &export.top.stored_path);
        Ok(Part {
            export,
            top,
            document: past.document(ledger, export.then.end, top)?,
            candidates: past.transactions_near(ledger, top)?,
            fates: BTreeMap::new(),
            arriving: HashSet::new(),
            absence: None,
            later_absences: Vec::new(),
        })
    }

    /// The changes from this index on are read already, or come after the moment.
    pub(super) fn skip_from(&mut self, index: u64) {
        self.candidates.split_off(&index);
    }

    /// The index of the next older change that may be needed.
    pub(super) fn next(&mut self) -> Option<u64> {
        self.candidates.pop_last()
    }

    /// The oldest comes first.
    pub(super) fn into_absences(self) -> Vec<Absence> {
        self.absence.into_iter().chain(self.later_absences.into_iter().rev()).collect()
    }

    fn has(&self, path: &TreePath) -> bool {
        path.below(self.top).is_some()
    }

    /// Take the next older change.
    pub(super) fn step_back(&mut self, logged: &Logged, signed: &Transaction, change: &FileBody) -> Result<Shown> {
        let index = logged.index.unwrap_or_default();
        let (path, other) = change.op.paths();
        let inside = other.into_iter().chain([path]).filter(|path| self.has(path)).count();
        let moves = change.op.moves();

        let mut effects = Vec::new();
        if self.is_beginning(change) {
            effects = self.step_over_beginning(logged, change)?;
        } else if let Some(absence) = &mut self.absence {
            absence.hides_history |= inside > 0;
        } else if inside > 0 && self.is_other_document(index)? {
            self.candidates.clear();
        } else if inside == 1 && other.is_some() {
            for (_, from) in moves.iter().filter(|(_, from)| self.has(from)) {
                effects.push((logged.txid, change.cause, FileOp::Remove { path: (*from).clone() }));
            }
            for (to, _) in moves.iter().filter(|(to, _)| self.has(to)) {
                effects.extend(self.arrivals(index, to, change.cause)?);
            }
            self.move_fates_back(&moves);
        } else if inside > 0 {
            self.move_fates_back(&moves);
            return Ok(Shown::Entry);
        }

        let Some((author, mark)) = signed.author().zip(signed.mark()).filter(|_| !effects.is_empty()) else {
            return Ok(Shown::Nothing);
        };
        let moved = |(txid, cause, op)| Moved {
            txid,
            author: *author,
            mark,
            time_us: logged.time_us,
            change: FileBody { bucket: change.bucket, change: change.change, cause, prior: None, source: None, op },
        };
        Ok(Shown::Moved(effects.into_iter().map(moved).collect()))
    }

    /// The operations for a change that takes the part away from its path, or brings it there. An exchange can do both.
    fn step_over_beginning(&mut self, logged: &Logged, change: &FileBody) -> Result<Vec<(TxId, Cause, FileOp)>> {
        let (ledger, past, top) = (&self.export.exporter.ledger, &self.export.then.past, self.top);
        let index = logged.index.unwrap_or_default();
        let entry_at = |end| past.entry(ledger, end, top).map_err(Error::from);

        let mut effects = Vec::new();
        if self.absence.is_none() {
            let arrived = entry_at(index + 1)?;
            if let Some(arrived) = &arrived {
                self.arriving.extend(arrived.directory_id());
                effects = self.arrivals(index, top, change.cause)?;
            }
            self.absence =
                Some(Absence { indexes: 0..index, end_us: logged.time_us, hides_history: arrived.is_some() });
        }

        let returns = match entry_at(index)?.map(|left| left.directory_id()) {
            None => false,
            Some(Some(folder)) => self.arriving.contains(&folder),
            Some(None) => self.document.is_some() && past.document(ledger, index, top)? == self.document,
        };
        if let Some(mut absence) = self.absence.take_if(|_| returns) {
            absence.indexes.start = index;
            self.later_absences.push(absence);
            effects.insert(0, (logged.txid, change.cause, FileOp::Remove { path: top.clone() }));
        }
        Ok(effects)
    }

    /// Whether the path of the part meant something else before a change. A single file keeps its meaning through a save by renaming.
    fn is_beginning(&self, change: &FileBody) -> bool {
        let (path, other) = change.op.paths();
        let moves_folder = other.is_some() && self.export.top.entry.is_directory();
        let replaces_part = |path: &TreePath| self.top.below(path).is_some_and(|rest| moves_folder || !rest.is_empty());
        !matches!(change.op, FileOp::Mkdir { .. }) && other.into_iter().chain([path]).any(replaces_part)
    }

    /// Whether the part is a single file, and a change at its path is about another one.
    fn is_other_document(&self, index: u64) -> Result<bool> {
        if self.export.top.entry.is_directory() {
            return Ok(false);
        }
        let (ledger, past) = (&self.export.exporter.ledger, &self.export.then.past);
        let document_at = |end| past.document(ledger, end, self.top).map_err(Error::from);
        Ok(document_at(index + 1)?.or(document_at(index)?) != self.document)
    }

    /// The operations that create what a change has moved to `top`. The contents of a folder that only passes through stay out.
    fn arrivals(&self, index: u64, top: &TreePath, cause: Cause) -> Result<Vec<(TxId, Cause, FileOp)>> {
        let (ledger, past) = (&self.export.exporter.ledger, &self.export.then.past);
        let first = past.entry(ledger, index + 1, top)?;
        let mut entries = Vec::from_iter(first.map(|entry| (top.clone(), entry)));
        let walked = past.walk(ledger, index + 1, top, &mut |path, entry| {
            if self.fates.contains_key(path.as_bytes()) || self.fate_of(path) == Fate::Stays {
                entries.push((path.clone(), entry.clone()));
            }
            ControlFlow::Continue(())
        });
        walked?;

        let arrival = |(path, entry): (TreePath, Entry)| {
            let (cause, op) = match &entry.node {
                EntryNode::Directory { mode, .. } => (cause, FileOp::Mkdir { path, mode: mode.unwrap_or_default() }),
                EntryNode::Leaf(leaf) => self.put_of(path, leaf, entry.content_txid(), cause)?,
            };
            Ok((entry.txid, cause, op))
        };
        entries.into_iter().map(arrival).collect()
    }

    /// The put for a file that arrives. If its content came from outside wizefs or was recovered, it still says so.
    fn put_of(&self, path: TreePath, leaf: &Leaf, last: TxId, cause: Cause) -> Result<(Cause, FileOp)> {
        let Leaf { mode, uid, gid, mtime_ns, evidence, .. } = *leaf;
        let put = Put { path, content: leaf.content.clone(), mode, uid, gid, mtime_ns, evidence };

        let mut next = Some(last);
        while let Some(txid) = next {
            let signed = self.export.exporter.chain.logged(&txid)?.and_then(|logged| logged.transaction);
            let Some(change) = signed.as_ref().and_then(Transaction::file) else { break };
            next = match &change.op {
                FileOp::Accept(earlier) if earlier.content == put.content => return Ok((cause, FileOp::Accept(put))),
                FileOp::Put(earlier) if earlier.content == put.content => match change.cause {
                    Cause::Foreign | Cause::Recovered => return Ok((change.cause, FileOp::Put(put))),
                    Cause::Mount | Cause::Put | Cause::Import => change.prior,
                },
                FileOp::Rename { .. } => change.source,
                _ => None,
            };
        }
        Ok((cause, FileOp::Put(put)))
    }

    fn fate_of(&self, path: &TreePath) -> Fate {
        let nearest = above(path).find_map(|above| self.fates.get(above.as_bytes()).copied());
        nearest.unwrap_or(if self.has(path) { Fate::Stays } else { Fate::Leaves })
    }

    /// Give the fates the paths from before some moves.
    fn move_fates_back(&mut self, moves: &[(&TreePath, &TreePath)]) {
        let taken: Vec<_> = moves.iter().map(|(to, from)| (*from, self.fate_of(to), self.take_fates(to))).collect();
        for (from, fate, below) in taken {
            if self.has(from) {
                // What is there now has come after the move.
                self.take_fates(from);
                self.fates.insert(from.as_bytes().to_vec(), fate);
                self.fates.extend(below.into_iter().map(|(rest, fate)| ([from.as_bytes(), &rest].concat(), fate)));
            }
        }
    }

    /// Remove the fates at and below a path, and return the latter. The rest of each path begins with its slash.
    fn take_fates(&mut self, folder: &TreePath) -> Vec<(Vec<u8>, Fate)> {
        let folder = folder.as_bytes();
        self.fates.remove(folder);
        let below = self.fates.extract_if([folder, b"/"].concat()..[folder, b"0"].concat(), |_, _| true);
        below.map(|(path, fate)| (path[folder.len()..].to_vec(), fate)).collect()
    }
}
