//! Replays the transactions of one bucket into the rows of its past, with the rules of the state.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::ops::{ControlFlow, Range};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use borsh::{BorshDeserialize, BorshSerialize};

use super::StoreResult;
use super::calendar::Runs;
use super::lineage::Departures;
use super::rows::{Found, Rows, Tag, Value, trail};
use super::search::{Stub, block_of, effects, may_be_void};
use crate::block::Block;
use crate::chain::index::{bucket_of, bucket_prefix, index_in};
use crate::chain::{Ledger, Space};
use crate::codec::{TreePath, encode};
use crate::hash::{BlockHash, BucketId, TxId};
use crate::reserve::LOW;
use crate::state::{BucketRecord, DirectoryId, Entry, Look, Sealed, View, row, stored};
use crate::store::{Batch, Column, Read, StoreError, SyncMode, Visitor};
use crate::transaction::{Body, FileBody, FileOp, Nodes, Transaction};
use crate::wallet::PublicKey;

/// Version of the rows. Those of another version are dropped.
pub(super) const FORMAT: u8 = 6;
/// Transactions that are replayed at once, and rows from which they are written.
pub(super) const BATCH: usize = 4_096;
/// Rows that stay in memory while the disk does not take them.
const MOST_UNWRITTEN: usize = 65_536;

/// How far the replay has come. It is written in one batch with the rows.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Status {
    pub(super) format: u8,
    /// The position up to which the transactions are replayed.
    pub(super) end: u64,
    /// Hash of the block of the last entry before `end`, which shows whether the chain is still the same.
    pub(super) block: BlockHash,
    /// Number of the bucket's transactions before `end`, without erased ones.
    pub(super) count: u64,
    /// The position after the last of them.
    pub(super) after_last: u64,
    pub(super) record: Option<BucketRecord>,
    /// Number of the last change; none after a new home took over.
    pub(super) change: Option<u64>,
    /// The position up to which the erased changes of the bucket are known.
    pub(super) searched: u64,
    /// The erased changes that may be the bucket's, since the tree was last compared with the present state.
    pub(super) stubs: Vec<Stub>,
    /// The positions at which erased changes may hide files.
    pub(super) unsure: Vec<Range<u64>>,
    pub(super) runs: Runs,
    /// The most hexadecimal digits in a row that a name has had.
    pub(super) longest_hex: u32,
}

/// The transaction that is being replayed.
pub(super) struct Step {
    pub(super) index: u64,
    pub(super) txid: TxId,
    /// Its time or that of its block, whichever is later.
    pub(super) time_us: u64,
    pub(super) own_time_us: u64,
    /// Whether it is a rename or an exchange.
    pub(super) is_move: bool,
}

/// A directory, and a name in it.
pub(super) type Name = (DirectoryId, Vec<u8>);

/// The tree of a bucket after the transactions that are replayed so far.
pub(super) struct Replay<'a> {
    pub(super) ledger: &'a Ledger,
    pub(super) rows: Rows<'a>,
    pub(super) status: Status,
    /// The entries that were read or set since the last write.
    cache: RefCell<HashMap<Name, Option<Found>>>,
    /// For each directory, the transactions since the last write that name a path below it.
    below: BTreeMap<TreePath, Vec<u64>>,
    /// For each directory, the first and the last transaction since the last write that have changed something below it.
    changes: HashMap<DirectoryId, (u64, u64)>,
    /// The last block that was read, because the next transaction is often in it too.
    block: Option<Block>,
    /// The height of a block, and what [`Replay::sealed_us`] has found for it.
    sealed: Option<(u64, u64)>,
}

/// The log indexes of at most `limit` transactions of a bucket in a part of the log.
fn indexes(read: &dyn Read, bucket: &BucketId, part: Range<u64>, limit: usize) -> StoreResult<Vec<u64>> {
    let prefix = bucket_prefix(bucket);
    let from = [&prefix[..], &part.start.to_be_bytes()].concat();
    let mut indexes = Vec::new();
    read.scan_within(Column::Index, &prefix, &from, &mut |key, _| match index_in(key) {
        Some(index) if index < part.end && indexes.len() < limit => {
            indexes.push(index);
            ControlFlow::Continue(())
        }
        _ => ControlFlow::Break(()),
    })?;
    Ok(indexes)
}

/// Whether the disk has room for rows of the past, without any use of the ledger's reserve.
pub(super) fn has_room(ledger: &Ledger) -> bool {
    ledger.store.free_space().is_none_or(|free| free >= 2 * LOW) && ledger.space() != Space::Reserve
}

impl<'a> Replay<'a> {
    pub(super) fn new(ledger: &'a Ledger, rows: Rows<'a>, status: Status) -> Replay<'a> {
        Replay {
            ledger,
            rows,
            status,
            cache: RefCell::default(),
            below: BTreeMap::new(),
            changes: HashMap::new(),
            block: None,
            sealed: None,
        }
    }

    /// Replay the next batch of the transactions before `end`, and write its rows.
    pub(super) fn advance(&mut self, end: u64) -> StoreResult<()> {
        let indexes = indexes(self.rows.store, &self.rows.bucket, self.status.end..end, BATCH)?;
        for index in &indexes {
            self.transaction(*index)?;
        }
        self.status.count += indexes.len() as u64;
        match indexes.get(BATCH - 1) {
            Some(last) => self.status.end = last + 1,
            None => {
                self.find_stubs(end)?;
                self.status.end = end;
            }
        }
        self.write()
    }

    /// Write the new rows with the status. A few stay in memory if the disk does not take them, because users need the past most
    /// when things go wrong.
    pub(super) fn write(&mut self) -> StoreResult<()> {
        let ledger = self.ledger;
        self.status.block = self.block_of(self.status.end.saturating_sub(1))?.hash();
        for (directory, indexes) in std::mem::take(&mut self.below) {
            self.rows.add_below(&directory, &indexes);
        }
        for (directory, (first, last)) in std::mem::take(&mut self.changes) {
            self.rows.add_changes(&directory, first, last);
        }
        self.rows.set_status(encode(&self.status));
        self.cache.get_mut().clear();
        if has_room(ledger) && ledger.check_health().is_ok() && !ledger.stalled.load(Ordering::Acquire) {
            let rows = self.rows.unwritten.iter().map(|(key, (value, _))| (Column::Local, key.clone(), value.clone()));
            match ledger.store.write(Batch { rows: rows.collect() }, SyncMode::Buffered) {
                Ok(()) => self.rows.unwritten = Arc::default(),
                Err(error) => {
                    let error = ledger.failed(error);
                    tracing::warn!(%error, "cannot write the index of a bucket's past");
                }
            }
        }
        if self.rows.unwritten.len() <= MOST_UNWRITTEN {
            return Ok(());
        }
        Err(ledger.poisoned().or_else(|| ledger.failing()).map_or(StoreError::Full, StoreError::Io))
    }

    pub(super) fn block_of(&mut self, index: u64) -> StoreResult<&Block> {
        let holds = |block: &Block| (block.header.first_index..block.header.log_size).contains(&index);
        let block = self.block.take().filter(holds).map_or_else(|| block_of(self.rows.store, index), Ok)?;
        Ok(self.block.insert(block))
    }

    /// The time of the block that has a transaction, if that is a reading of a clock, and else 0. After a date in the future, each
    /// block repeats it.
    pub(super) fn sealed_us(&mut self, index: u64) -> StoreResult<u64> {
        let header = self.block_of(index)?.header.clone();
        if let Some((_, time_us)) = self.sealed.filter(|(height, _)| *height == header.height) {
            return Ok(time_us);
        }

        let parent = block_of(self.rows.store, header.first_index.saturating_sub(1))?.header;
        let is_repeated = header.time_us == parent.time_us && !header.is_staked();
        let time_us = if is_repeated { 0 } else { header.time_us };
        self.sealed = Some((header.height, time_us));
        Ok(time_us)
    }

    fn transaction(&mut self, index: u64) -> StoreResult<()> {
        let bytes = self.rows.store.get(Column::Transactions, &index.to_be_bytes())?.unwrap_or_default();
        let corrupt = |error| StoreError::Corrupt(format!("transaction {index}: {error}"));
        let transaction = Transaction::from_bytes(&bytes).map_err(corrupt)?;
        let txid = Transaction::id(&bytes);
        if bucket_of(&txid, &transaction) != Some(self.rows.bucket) {
            return Ok(());
        }
        if let Some(file) = transaction.file() {
            let (path, other) = file.op.paths();
            for directory in std::iter::once(path).chain(other).flat_map(|path| path.ancestors().skip(1)) {
                self.below.entry(directory).or_default().push(index);
            }
            self.note_for_search(index, &file.op);
        }
        let time_us = transaction.time_us().unwrap_or_default();
        let is_move = transaction.file().is_some_and(|file| !file.op.moves().is_empty());
        let step = Step { index, txid, time_us: time_us.max(self.sealed_us(index)?), own_time_us: time_us, is_move };
        let took_effect = match transaction.body() {
            Some(Body::File(file)) => self.change(&step, &transaction, file)?,
            Some(Body::Hand { owner, .. }) => self.hand(&step, &transaction, owner)?,
            Some(Body::Token(_)) => true,
            _ => self.apply(&step, &transaction, None)?,
        };
        if !took_effect && transaction.file().is_some() && !self.may_be_void(index)? {
            // The replay differs from the state, and would show wrong files. The log is sound, and `Corrupt` would stop all recording.
            return Err(StoreError::Io(format!(
                "transaction {index} does not match the index of its bucket's history"
            )));
        }
        if took_effect {
            self.status.runs.add(&mut self.rows, index, time_us);
            self.status.after_last = index + 1;
        }
        Ok(())
    }

    fn may_be_void(&self, index: u64) -> StoreResult<bool> {
        Ok(may_be_void(self.ledger.pasts.search.nodes(self.rows.store, index)?.as_ref()))
    }

    /// Replay the statement of a new home. Returns whether it took effect.
    fn hand(&mut self, step: &Step, transaction: &Transaction, owner: &PublicKey) -> StoreResult<bool> {
        let nodes = self.ledger.pasts.search.nodes(self.rows.store, step.index)?;
        let took_effect = match &mut self.status.record {
            Some(record) if !may_be_void(nodes.as_ref()) => {
                record.owner = *owner;
                true
            }
            _ => self.apply(step, transaction, nodes.as_ref())?,
        };
        self.status.change.take_if(|_| took_effect);
        Ok(took_effect)
    }

    /// Replay a change. Returns whether it took effect.
    fn change(&mut self, step: &Step, transaction: &Transaction, file: &FileBody) -> StoreResult<bool> {
        let author = transaction.author().map(|key| Look(&Sealed(self.rows.store)).first_key(key)).transpose()?;
        let owner = self.status.record.as_ref().map(|record| record.owner);
        if owner != author {
            self.rows.set(self.rows.key(Tag::TooLate, &[&step.index.to_be_bytes()]), &());
        }
        if owner != author || self.status.record.as_ref().is_none_or(|record| record.closed) {
            return Ok(false);
        }
        self.note_number(step.index, file.change)?;
        if self.status.stubs.is_empty() && self.apply(step, transaction, None)? {
            return Ok(true);
        }

        if self.status.stubs.is_empty() && !self.may_be_void(step.index)? {
            // A rescued root may have reused the number of an erased last change. No gap shows that erasure then.
            self.status.stubs = self.ledger.pasts.search.stubs(self.rows.store, 0..step.index)?;
        }
        if self.status.stubs.is_empty() {
            return Ok(false);
        }
        self.apply_after_erasure(step, transaction, file)?;
        Ok(true)
    }

    /// Write the rows for the effects of a statement. Returns false if it was void.
    pub(super) fn apply(&mut self, step: &Step, transaction: &Transaction, nodes: Option<&Nodes>) -> StoreResult<bool> {
        let Some(effects) = effects(self.rows.store, self, nodes, step.txid, transaction)? else { return Ok(false) };
        let mut entries = Vec::new();
        for (row, value) in effects {
            if let Some((directory, name)) = row::entry_fields(&row) {
                entries.push(((directory, name.to_vec()), value.as_deref().map(stored).transpose()?));
            } else if let Some(value) = value.filter(|_| row == row::bucket(&self.rows.bucket)) {
                self.set_record(step.index, stored(&value)?)?;
            }
        }
        if let Some(file) = transaction.file() {
            self.set_entries(step, &file.op, entries)?;
        }
        Ok(true)
    }

    pub(super) fn set_record(&mut self, index: u64, record: BucketRecord) -> StoreResult<()> {
        let before = self.status.record.as_ref().and_then(|before| before.mode);
        if let Some(mode) = record.mode.filter(|mode| Some(*mode) != before) {
            self.rows.set_root_mode(index, mode);
        }
        if record.closed {
            self.find_stubs(index)?;
            self.status.searched = u64::MAX;
        } else if self.status.searched == u64::MAX {
            // It is open again.
            self.status.searched = index;
        }
        self.status.record = Some(record);
        Ok(())
    }

    /// Write the entries that an operation sets or removes, and note the contents that leave the tree.
    fn set_entries(&mut self, step: &Step, op: &FileOp, entries: Vec<(Name, Option<Entry>)>) -> StoreResult<()> {
        let (target, other) = op.paths();
        let mut before = self.trail(target)?;
        before.extend(other.map(|other| self.trail(other)).transpose()?.into_iter().flatten());
        let moves = op.moves();
        let is_moved = |path: &TreePath| moves.iter().any(|(_, from)| *from == path);
        let is_at = |found: &Found, (directory, name): &Name| found.directory == *directory && found.name == *name;
        let moved = before.iter().filter(|(path, found)| is_moved(path) && !found.entry.is_directory());
        let mut departures = Departures { moved: moved.map(|(_, found)| found.clone()).collect(), left: Vec::new() };
        for (path, found) in before.iter().filter(|(path, _)| !is_moved(path)) {
            let Some((_, new)) = entries.iter().find(|(name, _)| is_at(found, name)) else { continue };
            let id = found.entry.directory_id();
            if id.is_none() || id != new.as_ref().and_then(Entry::directory_id) {
                departures.left.extend(self.leave(step, path, found, path == target)?);
            }
        }
        self.follow_documents(step, &entries, departures)?;

        let above = before.iter().map(|(_, found)| found.directory);
        for directory in above.chain(entries.iter().map(|((directory, _), _)| *directory)) {
            self.changes.entry(directory).or_insert((step.index, step.index)).1 = step.index;
        }
        for (name, entry) in entries {
            let is_open = |entry: &&Entry| matches!(entry.leaf().and_then(|leaf| leaf.content.file()), Some((_, None)));
            let same_file = entry.as_ref().filter(is_open).and_then(|entry| {
                before.iter().find(|(path, found)| match moves.is_empty() {
                    true => path == target,
                    false => found.entry.leaf().is_some() && found.entry.content_txid() == entry.content_txid(),
                })
            });
            let earlier = same_file.and_then(|(_, found)| found.last_hashed());
            let is_moved = before.iter().any(|(path, found)| is_at(found, &name) && is_moved(path));
            self.set(&name.0, &name.1, step.index, Value { entry, earlier, is_moved });
        }
        Ok(())
    }

    /// Note that an entry leaves the tree with everything below it, and return all that. `is_named` says whether the transaction
    /// names it as `prior`.
    fn leave(&mut self, step: &Step, top: &TreePath, found: &Found, is_named: bool) -> StoreResult<Vec<Found>> {
        let mut left: Vec<Found> = Vec::new();
        for (path, found) in self.subtree(top, found)? {
            let is_certain = is_named && path == *top;
            let time_us = if is_certain { step.time_us } else { self.doubt(&found, step.time_us) };
            self.rows.add_replaced(path, &found.entry, step.index, time_us);
            left.push(found);
        }
        Ok(left)
    }

    /// An entry and everything below it. An entry whose path is too long gets that of its directory.
    pub(super) fn subtree(&self, path: &TreePath, top: &Found) -> StoreResult<Vec<(TreePath, Found)>> {
        let mut subtree = vec![(path.clone(), top.clone())];
        let mut next = 0;
        while let Some((path, found)) = subtree.get(next) {
            next += 1;
            let Some(id) = found.entry.directory_id() else { continue };
            let path = path.clone();
            for child in self.rows.children(u64::MAX, &id, b"", usize::MAX)? {
                subtree.push((path.join(&child.name).unwrap_or_else(|| path.clone()), child));
            }
        }
        Ok(subtree)
    }

    /// Write the newest row of a name.
    pub(super) fn set(&mut self, directory: &DirectoryId, name: &[u8], index: u64, value: Value) {
        self.rows.set_entry(directory, name, index, &value);
        self.cache.get_mut().insert((*directory, name.to_vec()), value.found(directory, name, index));
    }

    pub(super) fn child(&self, directory: &DirectoryId, name: &[u8]) -> StoreResult<Option<Found>> {
        let key = (*directory, name.to_vec());
        if let Some(found) = self.cache.borrow().get(&key) {
            return Ok(found.clone());
        }
        let found = self.rows.child(u64::MAX, directory, name)?;
        self.cache.borrow_mut().insert(key, found.clone());
        Ok(found)
    }

    pub(super) fn trail(&self, path: &TreePath) -> StoreResult<Vec<(TreePath, Found)>> {
        trail(&self.rows.bucket, path, |directory, name| self.child(directory, name))
    }
}

/// The bucket's rows of the state: its record and its entries.
impl View for Replay<'_> {
    fn get(&self, row: &[u8]) -> StoreResult<Option<Vec<u8>>> {
        match row::entry_fields(row) {
            Some((directory, name)) => Ok(self.child(&directory, name)?.map(|found| encode(&found.entry))),
            None => Ok(self.status.record.as_ref().filter(|_| row == row::bucket(&self.rows.bucket)).map(encode)),
        }
    }

    fn scan(&self, _: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> StoreResult<()> {
        let Some((directory, from)) = row::entry_fields(from) else { return Ok(()) };
        for found in self.rows.children(u64::MAX, &directory, from, usize::MAX)? {
            if visit(&row::entry(&self.rows.bucket, &directory, &found.name), &encode(&found.entry)).is_break() {
                break;
            }
        }
        Ok(())
    }
}
