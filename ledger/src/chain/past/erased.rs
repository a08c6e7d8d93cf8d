//! Replays a bucket that has erased changes. The past may then lack a file, but it never shows one that was not there.
//!
//! Nobody knows what an erased change did. So an entry counts beyond one only if something confirms it later: a transaction names
//! it as its `prior` or `source`, or the present state has it. Every other entry ends at the first erased change after it. At the
//! end, the entries of the present state that the replay lacks are added. From there on the replay is exact again.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::StoreResult;
use super::replay::{BATCH, Replay, Step};
use super::rows::{Found, PAGE, Value};
use super::search::{Stub, block_of};
use crate::chain::index::txid_key;
use crate::codec::TreePath;
use crate::hash::{Hash, TxId};
use crate::state::{DirectoryId, Entry, EntryNode, Look, Sealed, stored};
use crate::store::{Column, Read, StoreError};
use crate::transaction::{Authored, Body, Envelope, FileBody, FileOp, Transaction};

/// A directory that the present state and the replay both have. An erased change may have given it its id, so the two may differ.
struct Directory {
    path: TreePath,
    present: DirectoryId,
    replayed: DirectoryId,
}

impl Replay<'_> {
    /// Note the number of the change at `index`. Numbers have no gaps, so the erased changes before it belong to other buckets
    /// if it is the next one.
    pub(super) fn note_number(&mut self, index: u64, number: u64) -> StoreResult<()> {
        let last = self.status.change.replace(number);
        if last.and_then(|last| last.checked_add(1)) != Some(number) {
            for stub in self.find_stubs(index)? {
                self.add_erased(stub);
            }
        }
        self.status.searched = index + 1;
        Ok(())
    }

    fn add_erased(&mut self, stub: Stub) {
        self.status.runs.add_earlier(&mut self.rows, stub.index, stub.time_us);
        self.rows.add_erased(stub.index);
    }

    /// Add the erased changes between the bucket's last change and `end`, and return them. Any of them may be the bucket's.
    pub(super) fn find_stubs(&mut self, end: u64) -> StoreResult<Vec<Stub>> {
        let stubs = self.ledger.pasts.search.stubs(self.rows.store, self.status.searched..end)?;
        self.status.searched = end.max(self.status.searched);
        self.status.stubs.extend(&stubs);
        Ok(stubs)
    }

    /// Replay a change whose `prior` and `source` the replay may have wrong, or lack.
    pub(super) fn apply_after_erasure(
        &mut self,
        step: &Step,
        transaction: &Transaction,
        file: &FileBody,
    ) -> StoreResult<()> {
        let (target, other) = file.op.paths();
        let mut lacking = Vec::new();
        for (path, named) in std::iter::once((target, file.prior)).chain(other.map(|other| (other, file.source))) {
            if let Some((_, found)) = self.trail(path)?.pop().filter(|(reached, _)| reached == path) {
                if self.is_named(&found, named)? {
                    continue;
                }
                if let FileOp::Rename { from, to } = &file.op
                    && from == path
                {
                    self.lose_sight(&found, Some((step, to)))?;
                }
                self.cut(path, &found, step.index)?;
            }
            lacking.extend(named.map(|_| path));
        }
        self.apply_anyway(step, transaction, file.clone())?;
        // An unknown entry has moved there. That implies the directories above it, and ends what was there.
        for (to, _) in file.op.moves().into_iter().filter(|(_, from)| lacking.contains(from)) {
            for op in [FileOp::Mkdir { path: to.clone(), mode: 0 }, FileOp::Remove { path: to.clone() }] {
                self.apply_anyway(step, transaction, FileBody { op, ..file.clone() })?;
            }
        }
        Ok(())
    }

    /// Apply `file` in place of the body of a transaction, to whatever the replay has at its paths.
    fn apply_anyway(&mut self, step: &Step, transaction: &Transaction, file: FileBody) -> StoreResult<bool> {
        let (prior, source) = Look(self).priors(&file.bucket, &file.op)?;
        let mut transaction = transaction.clone();
        if let Envelope::Authored(Authored { body, .. }) = &mut transaction.envelope {
            *body = Body::File(FileBody { prior, source, ..file });
        }
        self.apply(step, &transaction, None)
    }

    /// Whether `found` stands for the entry that the transaction `named` set at its path.
    fn is_named(&self, found: &Found, named: Option<TxId>) -> StoreResult<bool> {
        let Some(named) = named else { return Ok(false) };
        if self.status.stubs.iter().any(|stub| stub.is_move && stub.index > found.index) {
            // The path may lead into another directory now, so only the transaction and the name can identify the entry.
            return Ok(found.entry.txid == named && !self.has_namesake(found)?);
        }
        // The replay implies a directory that it lacks when something is put below it. The real one is older.
        let is_implied = matches!(found.entry.node, EntryNode::Directory { mode: None, .. });
        Ok(found.entry.txid == named || is_implied && self.index_of(&named)? < found.index)
    }

    /// Whether the transaction of an entry may have set another entry with the same name.
    fn has_namesake(&self, found: &Found) -> StoreResult<bool> {
        let bytes = self.rows.store.get(Column::Transactions, &found.index.to_be_bytes())?.unwrap_or_default();
        let transaction = Transaction::from_bytes(&bytes).ok();
        let paths = match transaction.as_ref().and_then(Transaction::file).map(|file| &file.op) {
            Some(FileOp::Exchange { a, b }) => vec![a, b],
            Some(op) => vec![op.paths().0],
            None => return Ok(true),
        };
        Ok(paths.into_iter().flat_map(TreePath::components).filter(|name| *name == found.name).count() > 1)
    }

    fn index_of(&self, txid: &TxId) -> StoreResult<u64> {
        let index = self.rows.store.get(Column::Index, &txid_key(txid))?;
        index.map_or(Ok(u64::MAX), |index| stored(&index))
    }

    /// End an entry at the first erased change after it, and return that change. None if there is none.
    fn end_at_erasure(&mut self, found: &Found) -> Option<Stub> {
        let stubs = &self.status.stubs;
        let stub = *stubs.get(stubs.partition_point(|stub| stub.index <= found.index))?;
        self.add_erased(stub);
        self.set(&found.directory, &found.name, stub.index, Value { is_moved: stub.is_move, ..Value::default() });
        Some(stub)
    }

    /// End an entry that a change at `time_us` takes away without naming it, because it may have been gone by then. Returns the
    /// latest time at which it can have left the tree.
    pub(super) fn doubt(&mut self, found: &Found, time_us: u64) -> u64 {
        let is_cut = self.end_at_erasure(found).is_some();
        if is_cut && self.status.stubs.iter().any(|stub| stub.is_move) { self.now_us(time_us) } else { time_us }
    }

    /// The time of the last block, but at least `time_us`. A block from the future counts as sealed now.
    fn now_us(&self, time_us: u64) -> u64 {
        self.ledger.tip().header.time_us.min(crate::chain::now_us()).max(time_us)
    }

    /// End an entry that was not there any more at `index`, with everything below it.
    fn cut(&mut self, path: &TreePath, found: &Found, index: u64) -> StoreResult<()> {
        let Some(last) = self.status.stubs.last().copied() else { return Ok(()) };
        let erased_us = self.sealed_us(last.index)?.max(last.time_us);
        if last.index <= found.index {
            // No erasure explains it, so it came from a statement that was void.
            self.set(&found.directory, &found.name, found.index, Value { is_moved: true, ..Value::default() });
        }
        // A content that lives on where the replay does not see it must not look old, because old contents are dropped first.
        let may_live_on = found.entry.is_directory() || self.status.stubs.iter().any(|stub| stub.is_move);
        let time_us = if may_live_on { self.now_us(erased_us) } else { erased_us };
        for (path, found) in self.subtree(path, found)? {
            self.lose_sight(&found, None)?;
            let index = self.end_at_erasure(&found).map_or(index, |stub| stub.index);
            self.rows.add_replaced(path, &found.entry, index, time_us);
        }
        Ok(())
    }

    /// Replay up to the last block of a snapshot, and make the tree equal to its state. An interrupted comparison can be repeated
    /// with a later snapshot.
    pub(super) fn compare(&mut self, snapshot: &dyn Read) -> StoreResult<()> {
        let end = block_of(snapshot, u64::MAX)?.header.log_size;
        while self.status.end < end {
            self.advance(end)?;
        }
        let (Some(&first), Some(&last)) = (self.status.stubs.first(), self.status.stubs.last()) else { return Ok(()) };
        let bucket = self.rows.bucket;
        let state = Sealed(snapshot);
        let mut left = vec![Directory { path: TreePath::root(), present: bucket, replayed: bucket }];
        while let Some(directory) = left.pop() {
            let mut from = Some(Vec::new());
            while let Some(start) = from {
                from = self.compare_page(&Look(&state), &directory, &start, &mut left)?;
                if self.rows.unwritten.len() >= BATCH {
                    self.write()?;
                }
            }
        }
        let record = Look(&state).bucket(&bucket)?;
        let record = record.ok_or_else(|| StoreError::Corrupt(format!("bucket {bucket} is missing")))?;
        // The state of a deleted bucket lacks the entries of erased transactions too.
        let exact_from = if record.closed { u64::MAX } else { self.status.after_last.max(last.index + 1) };
        self.set_record(exact_from.min(end) - 1, record)?;
        self.status.unsure.push(first.index + 1..exact_from);
        self.status.stubs.clear();
        self.write()
    }

    /// Compare some names of a directory from `from` on, and add its directories to `left`. Returns the next name, if any is left.
    fn compare_page(
        &mut self,
        state: &Look<'_>,
        directory: &Directory,
        from: &[u8],
        left: &mut Vec<Directory>,
    ) -> StoreResult<Option<Vec<u8>>> {
        let mut names: BTreeMap<Vec<u8>, (Option<Entry>, Option<Found>)> = BTreeMap::new();
        state.children(&self.rows.bucket, &directory.present, from, &mut |name, entry| {
            names.insert(name.to_vec(), (Some(entry), None));
            if names.len() <= PAGE { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        for found in self.rows.children(u64::MAX, &directory.replayed, from, PAGE + 1)? {
            let (_, replayed) = names.entry(found.name.clone()).or_default();
            *replayed = Some(found);
        }
        // Both sides were read at least as far as the first page of all names.
        let next = names.keys().nth(PAGE).cloned();
        for (name, (present, found)) in names.into_iter().take(PAGE) {
            let path = directory.path.join(&name).unwrap_or_else(|| directory.path.clone());
            let found = self.confirmed(&path, found, present.as_ref())?;
            let Some(mut entry) = present else { continue };
            if let EntryNode::Directory { id, .. } = &mut entry.node {
                // Its real id may still have rows from before it was cut.
                let unused = || Hash::of(&[&id.0, &self.status.end.to_be_bytes()]);
                let replayed = found.as_ref().and_then(|found| found.entry.directory_id()).unwrap_or_else(unused);
                left.push(Directory { path, present: *id, replayed });
                *id = replayed;
            }
            if found.is_none_or(|found| found.entry != entry) {
                self.add(&directory.replayed, &name, entry)?;
            }
        }
        Ok(next)
    }

    /// `found`, if it stands for the present entry at its path. Otherwise it is cut.
    fn confirmed(
        &mut self,
        path: &TreePath,
        found: Option<Found>,
        present: Option<&Entry>,
    ) -> StoreResult<Option<Found>> {
        let Some(found) = found else { return Ok(None) };
        let is_same = match present {
            Some(present) if present.is_directory() => {
                found.entry.is_directory() && self.is_named(&found, Some(present.txid))?
            }
            present => present == Some(&found.entry),
        };
        if !is_same {
            self.cut(path, &found, self.status.end - 1)?;
        }
        Ok(is_same.then_some(found))
    }

    /// Add a present entry. It has had this name in this directory since its transaction.
    fn add(&mut self, directory: &DirectoryId, name: &[u8], entry: Entry) -> StoreResult<()> {
        // The rows before the first erased change are exact, so they stay.
        let first = self.status.stubs.first().map_or(0, |first| first.index);
        let index = self.index_of(&entry.txid)?.max(first).min(self.status.end - 1);
        if let Some(stub) = self.status.stubs.iter().find(|stub| stub.index == index) {
            self.add_erased(*stub);
        }
        self.rows.remove_after(directory, name, index)?;
        self.set(directory, name, index, Value { entry: Some(entry), ..Value::default() });
        Ok(())
    }
}
