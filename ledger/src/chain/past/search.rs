//! What the replay of a bucket needs from the rest of the chain: erased transactions, the nodes at some time, and the keys of
//! authors. No index leads to the first two. So the log is searched for them, and all buckets share what was found.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};

use borsh::{BorshDeserialize, BorshSerialize};
use parking_lot::Mutex;

use super::StoreResult;
use crate::block::Block;
use crate::chain::index::height_of;
use crate::codec::encode;
use crate::hash::TxId;
use crate::state::apply::{ApplyError, apply};
use crate::state::{Effect, EntryVersion, KeyRecord, Sealed, View, row, stored};
use crate::store::{Column, Direction, Read, StoreError, Visitor};
use crate::transaction::{Body, Envelope, Erased, Nodes, Transaction};

/// An erased change of some bucket.
#[derive(Clone, Copy, BorshSerialize, BorshDeserialize)]
pub(super) struct Stub {
    pub(super) index: u64,
    pub(super) time_us: u64,
    /// Whether it was a rename or an exchange.
    pub(super) is_move: bool,
}

/// What was found in the log so far.
#[derive(Default)]
pub(super) struct Search {
    /// The part of the log that was searched for stubs, and the stubs by their indexes.
    stubs: Mutex<(Range<u64>, BTreeMap<u64, Stub>)>,
    /// The position up to which the log was searched for nodes, and the lists that took effect by their indexes.
    nodes: Mutex<(u64, BTreeMap<u64, Nodes>)>,
}

impl Search {
    /// The erased changes in a part of the log.
    pub(super) fn stubs(&self, read: &dyn Read, part: Range<u64>) -> StoreResult<Vec<Stub>> {
        if part.is_empty() {
            return Ok(Vec::new());
        }
        let (searched, stubs) = &mut *self.stubs.lock();
        if searched.is_empty() {
            *searched = part.start..part.start;
        }
        for missing in [part.start..searched.start, searched.end..part.end] {
            visit_log(read, missing, |index, bytes| {
                if bytes.first() == Some(&0) {
                    let erased: Erased = stored(bytes)?;
                    let stub = Stub { index, time_us: erased.time_us, is_move: erased.is_move() };
                    stubs.extend(erased.is_change().then_some((index, stub)));
                }
                Ok(())
            })?;
        }
        *searched = part.start.min(searched.start)..part.end.max(searched.end);
        Ok(stubs.range(part).map(|(_, stub)| *stub).collect())
    }

    /// Search for stubs again, because there is a new one.
    pub(super) fn reset_stubs(&self) {
        *self.stubs.lock() = Default::default();
    }

    /// The nodes of the chain at a position.
    pub(super) fn nodes(&self, read: &dyn Read, end: u64) -> StoreResult<Option<Nodes>> {
        let (searched, lists) = &mut *self.nodes.lock();
        let mut statements = Vec::new();
        visit_log(read, *searched..end, |index, bytes| {
            if let Ok(transaction) = Transaction::from_bytes(bytes)
                && let Some(Body::Nodes(nodes)) = transaction.body()
            {
                statements.push((index, nodes.clone(), Transaction::id(bytes), transaction));
            }
            Ok(())
        })?;
        for (index, nodes, txid, transaction) in statements {
            let before = lists.range(..index).next_back().map(|(_, before)| before);
            if !may_be_void(before) || effects(read, &Sealed(read), before, txid, &transaction)?.is_some() {
                lists.insert(index, nodes);
            }
        }
        *searched = end.max(*searched);
        Ok(lists.range(..end).next_back().map(|(_, nodes)| nodes.clone()))
    }
}

/// Whether a final statement must be judged again. Only a cluster with rules 1 seals statements that have no effect. Under stake,
/// it could not be judged either, because the agreements and the locked coins of that time are unknown.
pub(super) fn may_be_void(nodes: Option<&Nodes>) -> bool {
    nodes.is_some_and(|nodes| !nodes.has_rules_2())
}

/// Visit index and bytes of the entries in a part of the log.
fn visit_log(
    read: &dyn Read,
    part: Range<u64>,
    mut visit: impl FnMut(u64, &[u8]) -> StoreResult<()>,
) -> StoreResult<()> {
    if part.is_empty() {
        return Ok(());
    }
    let mut result = Ok(());
    read.scan(Column::Transactions, &part.start.to_be_bytes(), Direction::Forward, &mut |key, bytes| {
        let index = key.try_into().map_or(u64::MAX, u64::from_be_bytes);
        if index >= part.end {
            return ControlFlow::Break(());
        }
        result = visit(index, bytes);
        if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    result
}

/// The block that holds entry `index` of the log; the last block for a later index.
pub(super) fn block_of(read: &dyn Read, index: u64) -> StoreResult<Block> {
    let missing = || StoreError::Corrupt(format!("the block of transaction {index} is missing"));
    let height = height_of(read, index)?.ok_or_else(missing)?;
    let bytes = read.get(Column::Blocks, &height.to_be_bytes())?.ok_or_else(missing)?;
    Block::from_bytes(&bytes).map_err(|error| StoreError::Corrupt(format!("block {height}: {error}")))
}

/// The effects that a final statement had on the rows of `base`, when the chain had these nodes. None if it was void.
pub(super) fn effects(
    read: &dyn Read,
    base: &dyn View,
    nodes: Option<&Nodes>,
    txid: TxId,
    transaction: &Transaction,
) -> StoreResult<Option<Vec<Effect>>> {
    let Envelope::Authored(authored) = &transaction.envelope else { return Ok(None) };
    match apply(&Then { read, base, nodes, sequence: authored.sequence }, txid, transaction) {
        Ok(effects) => Ok(Some(effects)),
        Err(ApplyError::Store(error)) => Err(error),
        Err(_) => Ok(None),
    }
}

/// The state just before a final statement. Its sequence number was due and its key was not retired, because a block took it.
struct Then<'a> {
    read: &'a dyn Read,
    base: &'a dyn View,
    nodes: Option<&'a Nodes>,
    sequence: u64,
}

impl View for Then<'_> {
    fn get(&self, row: &[u8]) -> StoreResult<Option<Vec<u8>>> {
        match row.first() {
            Some(&row::AUTHOR) => Ok(Some(encode(&self.sequence))),
            Some(&row::NODES) => Ok(self.nodes.map(|nodes| encode(&(EntryVersion::V1, nodes)))),
            Some(&row::KEY) => {
                let record = Sealed(self.read).get(row)?.as_deref().map(stored::<KeyRecord>).transpose()?;
                Ok(record.map(|record| encode(&KeyRecord { retired: None, ..record })))
            }
            _ => self.base.get(row),
        }
    }

    fn scan(&self, prefix: &[u8], from: &[u8], visit: &mut Visitor<'_>) -> StoreResult<()> {
        self.base.scan(prefix, from, visit)
    }
}
