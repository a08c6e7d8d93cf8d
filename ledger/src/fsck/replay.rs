//! Replays the chain from the first block.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::path::Path;
use std::thread;

use super::certificates::Certificates;
use super::rows::Rows;
use super::sealers::Sealers;
use super::signatures::{Signatures, Signed, queue};
use super::trie::Trie;
use super::{Progress, Report, erased_leaf};
use crate::block::{Block, CertificateKind, Genesis};
use crate::chain::index::{block_rows, index_rows, txid_key};
use crate::chain::{HeaderRules, TIP, coinbase, may_recover, may_seal};
use crate::codec::encode;
use crate::hash::Hash;
use crate::log::{Edge, TILE, read_tile};
use crate::state::apply::{At, apply_or_void};
use crate::state::{Effect, Look, row};
use crate::store::{Column, Direction, Read, StoreError};
use crate::transaction::{Envelope, Erased, Transaction};
use crate::wallet::PublicKey;

/// The sealer of a block is not a node of the chain, or may not seal alone.
const NOT_ITS_SEALER: &str = "the sealer does not belong to the chain";

/// What must be stored besides the chain, according to the chain.
pub(super) struct Replayed {
    pub(super) tip: Option<Block>,
    pub(super) edge: Edge,
    pub(super) rows: Rows,
    pub(super) trie: Trie,
    /// Sum over the expected rows of the index.
    pub(super) index: RowSum,
    /// Number of expected tiles.
    pub(super) tiles: u64,
    /// Whether the chain could be followed to its last block.
    pub(super) complete: bool,
    /// Whether the state could be followed to the end. Otherwise there is nothing to compare the stored state with.
    pub(super) state_known: bool,
    /// Whether it could not, only because a later transaction builds on an erased one.
    pub(super) fogged: bool,
    /// The effects of the wanted transaction on the state.
    pub(super) wanted: Option<Vec<Effect>>,
}

/// The parameters of a replay.
pub(super) struct Run<'a> {
    pub(super) read: &'a dyn Read,
    pub(super) genesis: &'a Genesis,
    /// Where rows may be written temporarily.
    pub(super) scratch: Option<&'a Path>,
    /// Replay only up to this log index, to find its effects on the state. Signatures are not checked then.
    pub(super) wanted: Option<u64>,
}

/// A sum over rows that does not depend on their order. Two sets of rows with the same sum are equal.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub(super) struct RowSum {
    rows: u64,
    sum: u128,
}

impl RowSum {
    pub(super) fn add(&mut self, key: &[u8], value: &[u8]) {
        let hash = Hash::of(&[&(key.len() as u64).to_le_bytes(), key, value]);
        let mut half = [0; 16];
        half.copy_from_slice(&hash.0[..16]);
        self.rows += 1;
        self.sum = self.sum.wrapping_add(u128::from_le_bytes(half));
    }
}

impl Run<'_> {
    /// Replay all blocks, and add the problems to the report.
    pub(super) fn replay(
        &mut self,
        report: &mut Report,
        progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
    ) -> Replayed {
        let total = stored_size(self.read);
        let (sender, receiver) = queue();
        thread::scope(|scope| {
            let mut replay = Replay {
                read: self.read,
                genesis: self.genesis,
                chain: self.genesis.chain_id(),
                wanted: self.wanted,
                report,
                signatures: Signatures::start(scope, sender, &receiver),
                sealers: Sealers::default(),
                certificates: Certificates::default(),
                sealer: self.genesis.wallet,
                finality: CertificateKind::Solo,
                at: At::default(),
                done: Replayed {
                    tip: None,
                    edge: Edge::default(),
                    rows: Rows::new(self.scratch),
                    trie: Trie::default(),
                    index: RowSum::default(),
                    tiles: 0,
                    complete: false,
                    state_known: true,
                    fogged: false,
                    wanted: None,
                },
            };
            let last = replay.last_height();
            for height in 0..=last {
                if !replay.block(height) || replay.is_over() {
                    break;
                }
                let done = replay.done.edge.size();
                if progress(Progress { done, total: total.max(done) }).is_break() {
                    replay.report.cancelled = true;
                    break;
                }
            }
            let Replay { signatures, certificates, done, report, .. } = replay;
            for (block, index) in signatures.finish() {
                report.add(Some(block), Some(index), "the signature is not valid");
            }
            report.height = done.tip.as_ref().map_or(0, |tip| tip.header.height);
            report.transactions = done.edge.size();
            let complete = done.tip.as_ref().is_some_and(|tip| tip.header.height == last);
            if complete && self.wanted.is_none() {
                certificates.finish(self.read, report);
            }
            Replayed { complete, ..done }
        })
    }
}

/// Height of the block that holds log entry `index`, one of those up to `last`; none if a block cannot be read.
pub(super) fn block_of(read: &dyn Read, index: u64, last: u64) -> Option<u64> {
    let (mut low, mut high) = (0, last);
    while low < high {
        let middle = low + (high - low).div_ceil(2);
        let block = Block::from_bytes(&read.get(Column::Blocks, &middle.to_be_bytes()).ok()??).ok()?;
        if block.header.first_index <= index { low = middle } else { high = middle - 1 }
    }
    Some(low)
}

/// Maximum number of transactions that are read at once. No block of ours has more, but a damaged header may claim any number.
const AHEAD: usize = 8_192;

/// The stored transactions of a block in order, as far as one scan can read them. Reading them one by one takes longer, but shows
/// which one is unreadable.
fn read_ahead(read: &dyn Read, first: u64, count: u32) -> VecDeque<(u64, Vec<u8>)> {
    let (mut found, end) = (VecDeque::new(), first + u64::from(count));
    let scanned = read.scan(Column::Transactions, &first.to_be_bytes(), Direction::Forward, &mut |key, bytes| {
        match <[u8; 8]>::try_from(key).map(u64::from_be_bytes) {
            Ok(index) if index < end && found.len() < AHEAD => found.push_back((index, bytes.to_vec())),
            _ => return ControlFlow::Break(()),
        }
        ControlFlow::Continue(())
    });
    if let Err(error) = scanned {
        tracing::debug!(%error, first, "transactions are read one by one");
    }
    found
}

/// Number of stored transactions, only for the progress.
fn stored_size(read: &dyn Read) -> u64 {
    let mut size = 0;
    let scanned = read.scan(Column::Transactions, &[0xff; 8], Direction::Backward, &mut |key, _| {
        size = <[u8; 8]>::try_from(key).map_or(0, |key| u64::from_be_bytes(key).saturating_add(1));
        ControlFlow::Break(())
    });
    // A failure appears again, with its place, when the transactions themselves are read.
    scanned.map_or(0, |()| size)
}

struct Replay<'s, 'a> {
    read: &'a dyn Read,
    genesis: &'a Genesis,
    chain: Hash,
    wanted: Option<u64>,
    report: &'a mut Report,
    signatures: Signatures<'s>,
    sealers: Sealers,
    certificates: Certificates,
    /// The first key of the wallet that sealed this block.
    sealer: PublicKey,
    finality: CertificateKind,
    at: At,
    done: Replayed,
}

impl Replay<'_, '_> {
    /// Whether the wanted transaction is found, or can no longer be found.
    fn is_over(&self) -> bool {
        let Replayed { wanted, state_known, rows, .. } = &self.done;
        rows.failure().is_some() || self.wanted.is_some() && (wanted.is_some() || !state_known)
    }

    /// The stored number of the last block. If it is unreadable, the replay continues as long as there are blocks.
    fn last_height(&mut self) -> u64 {
        let stored = self.report.note(None, None, self.read.get(Column::Meta, TIP)).flatten();
        match stored.and_then(|bytes| <[u8; 8]>::try_from(bytes.as_slice()).ok()) {
            Some(height) => u64::from_be_bytes(height),
            None => {
                self.report.add(None, None, "the number of the last block is missing or malformed");
                u64::MAX
            }
        }
    }

    /// Replay one block; false if the chain cannot be followed further.
    fn block(&mut self, height: u64) -> bool {
        let bytes = self.read.get(Column::Blocks, &height.to_be_bytes());
        let Some(bytes) = self.report.note(Some(height), None, bytes).flatten() else {
            self.report.add(Some(height), None, "the block is missing");
            return false;
        };
        let block = match Block::from_bytes(&bytes) {
            Ok(block) => block,
            Err(error) => {
                self.report.add(Some(height), None, format!("the block is {error}"));
                return false;
            }
        };
        for problem in self.header_problems(height, &block) {
            self.report.add(Some(height), None, problem);
        }
        let (epoch, nodes, kind) = (self.sealers.epoch(), self.sealers.nodes.as_ref(), block.header.certificate);
        let sealer = self.sealers.signs_for(&block.header.sealer);
        let is_regular = sealer.is_some_and(|sealer| may_seal(self.genesis, nodes, &sealer, kind));
        let may_go_on_alone = sealer.is_some_and(|sealer| may_recover(nodes, &sealer, kind));
        // A chain of one node has one sealer, whatever a damaged header says.
        self.sealer = nodes.and(sealer).unwrap_or(self.genesis.wallet);
        (self.finality, self.at) = (kind, At::of(&block.header));
        let first = self.done.edge.size();
        let count = block.header.count;
        if block.header.first_index != first || count == 0 || block.header.log_size != first + u64::from(count) {
            self.report.add(Some(height), None, "the block's place in the log does not follow the previous block");
            return false;
        }
        let Some(leaves) = self.transactions(height, first, count) else { return false };
        let is_recovery = may_go_on_alone && self.sealers.epoch() > epoch;
        if !is_regular && !is_recovery {
            self.report.add(Some(height), None, NOT_ITS_SEALER);
        }
        self.advance_log(height, &block, leaves);
        if self.wanted.is_none() {
            self.certificates.check(self.read, &block.header, self.sealers.nodes.as_ref(), self.report);
        }
        if self.done.state_known && self.done.trie.root() != block.header.state_root {
            self.report.add(Some(height), None, "the state root does not match the transactions");
            self.done.state_known = false;
        }
        for (key, value) in block_rows(&block) {
            self.done.index.add(&key, &value);
        }
        self.done.tip = Some(block);
        true
    }

    fn header_problems(&self, height: u64, block: &Block) -> Vec<&'static str> {
        let header = &block.header;
        let tip = self.done.tip.as_ref();
        let rules = [
            (header.chain == self.chain, "the header belongs to another chain"),
            (header.height == height, "the header has the wrong height"),
            (header.previous == tip.map_or(Hash::ZERO, Block::hash), "the hash of the previous block is wrong"),
        ];
        let parent = tip.map(|tip| &tip.header);
        let of_chain = HeaderRules::new(self.genesis, self.sealers.nodes.as_ref(), parent, header.certificate);
        let broken = rules.into_iter().filter(|(holds, _)| !holds).map(|(_, problem)| problem);
        let unsigned = (!block.signature_holds()).then_some("the block's signature is not valid");
        broken.chain(of_chain.broken_by(header)).chain(unsigned).collect()
    }

    /// Check the transactions of a block. Returns the leaf hash of each; none for one that cannot be read.
    fn transactions(&mut self, height: u64, first: u64, count: u32) -> Option<Vec<Option<Hash>>> {
        let mut ahead = read_ahead(self.read, first, count);
        let mut leaves = Vec::with_capacity(ahead.len());
        for index in first..first + u64::from(count) {
            let bytes = match ahead.pop_front_if(|(found, _)| *found == index) {
                Some((_, bytes)) => Ok(Some(bytes)),
                None => self.read.get(Column::Transactions, &index.to_be_bytes()),
            };
            let Some(bytes) = self.report.note(Some(height), Some(index), bytes).flatten() else {
                self.report.add(Some(height), Some(index), "the transaction is missing");
                self.done.state_known = false;
                leaves.push(None);
                // A header may claim any number of transactions. If 64 in a row are missing, do not ask for the rest.
                if leaves.len() as u64 > 1 && leaves.iter().rev().take(64).filter(|leaf| leaf.is_none()).count() == 64 {
                    return None;
                }
                continue;
            };
            leaves.push(match bytes.first() {
                Some(0) => self.erased(height, index, &bytes),
                _ => self.transaction(height, index, index == first, bytes),
            });
        }
        Some(leaves)
    }

    /// An erased transaction. Its stub represents it in the state, and its leaf hash in the log.
    fn erased(&mut self, height: u64, index: u64, bytes: &[u8]) -> Option<Hash> {
        let Ok(stub) = crate::codec::decode::<Erased>(bytes) else {
            self.report.add(Some(height), Some(index), "the erased transaction's stub is malformed");
            self.done.state_known = false;
            return None;
        };
        self.report.erased += 1;
        if self.done.state_known {
            self.follow_stub(height, index, &stub);
        }
        // Only the log has its leaf hash. If the root of the log is right, the hash is too.
        match erased_leaf(self.read, index) {
            Ok(txid) => {
                self.done.index.add(&txid_key(&txid), &encode(&index));
                Some(txid)
            }
            Err(error) => {
                let problem = format!("the hash of the erased transaction is lost: {error}");
                self.report.add(Some(height), Some(index), problem);
                None
            }
        }
    }

    fn follow_stub(&mut self, height: u64, index: u64, stub: &Erased) {
        if stub.updates.is_empty() {
            // Its effects could no longer be determined when it was erased.
            self.done.state_known = false;
            self.done.fogged = true;
            return;
        }
        let due = Look(&self.done.rows).sequence(&stub.author);
        if due.is_ok_and(|due| due != stub.sequence) {
            self.report.add(Some(height), Some(index), "the erased transaction has the wrong sequence number");
            self.done.state_known = false;
            return;
        }
        for update in &stub.updates {
            match update.value {
                Some(value) => self.done.trie.set(update.key, value),
                None => self.done.trie.remove(&update.key),
            }
            self.done.rows.hide(update.key);
        }
        let row = row::author(&stub.author);
        self.set_row(height, index, row, Some(encode(&stub.sequence.wrapping_add(1))));
    }

    fn set_row(&mut self, height: u64, index: u64, row: Vec<u8>, value: Option<Vec<u8>>) {
        let set = self.done.rows.set(row, value);
        if self.report.note(Some(height), Some(index), set).is_none() {
            self.done.state_known = false;
        }
    }

    fn transaction(&mut self, height: u64, index: u64, is_first: bool, bytes: Vec<u8>) -> Option<Hash> {
        let txid = Transaction::id(&bytes);
        let transaction = match Transaction::from_bytes(&bytes) {
            Ok(transaction) => transaction,
            Err(error) => {
                self.report.add(Some(height), Some(index), format!("the transaction is {error}"));
                self.done.state_known = false;
                return Some(txid);
            }
        };
        let is_coinbase = matches!(transaction.envelope, Envelope::Coinbase(_));
        if transaction.chain != self.chain {
            self.report.add(Some(height), Some(index), "the transaction belongs to another chain");
        } else if is_coinbase != is_first {
            self.report.add(
                Some(height),
                Some(index),
                "the first transaction of a block, and no other, must be a coinbase",
            );
        } else if is_coinbase
            && transaction != coinbase(self.genesis, self.done.tip.as_ref(), &self.sealer, self.finality)
        {
            self.report.add(Some(height), Some(index), "the coinbase does not match the previous block");
        }
        if self.done.state_known {
            self.apply(height, index, txid, &transaction);
        } else {
            self.sealers.see(&transaction, None);
        }
        let sum = &mut self.done.index;
        index_rows(index, &txid, &transaction, &mut |key, value| sum.add(&key, &value));
        if !is_coinbase && self.wanted.is_none() {
            self.signatures.check(Signed { block: height, index, transaction, bytes });
        }
        Some(txid)
    }

    fn apply(&mut self, height: u64, index: u64, txid: Hash, transaction: &Transaction) {
        let effects = match apply_or_void(&self.done.rows, self.at, txid, transaction) {
            Ok(effects) => effects,
            Err(_) if self.done.rows.took_fog() => {
                self.done.state_known = false;
                self.done.fogged = true;
                return;
            }
            Err(error) => {
                self.report.add(Some(height), Some(index), format!("the transaction cannot be applied: {error}"));
                self.done.state_known = false;
                return;
            }
        };
        if self.wanted == Some(index) {
            self.done.wanted = Some(effects.clone());
        }
        self.sealers.see(transaction, Some(&effects));
        for (row, value) in effects {
            match (row::map_key(&row), &value) {
                (None, _) => {}
                (Some(key), Some(value)) => self.done.trie.set(key, Hash::of(&[value])),
                (Some(key), None) => self.done.trie.remove(&key),
            }
            self.set_row(height, index, row, value);
        }
    }

    /// Append the leaves of a block to the log. If that does not give the root in the header, try the leaves in the stored tiles.
    /// If those give it, a transaction was altered.
    fn advance_log(&mut self, height: u64, block: &Block, leaves: Vec<Option<Hash>>) {
        let first = self.done.edge.size();
        let stored = match self.stored_leaves(first, leaves.len()) {
            Ok(stored) => stored,
            Err(error) => {
                self.report.add_derived(Some(height), None, error.to_string());
                leaves.iter().map(|leaf| leaf.unwrap_or_default()).collect()
            }
        };
        let computed: Vec<Hash> = leaves.iter().zip(&stored).map(|(leaf, stored)| leaf.unwrap_or(*stored)).collect();
        let mut edge = self.done.edge.clone();
        let mut tiles = Vec::new();
        edge.append(&computed, &mut |level, number, hashes| tiles.push((level, number, hashes.to_vec())));
        if edge.root() != block.header.log_root {
            let mut other = self.done.edge.clone();
            let mut other_tiles = Vec::new();
            other.append(&stored, &mut |level, number, hashes| other_tiles.push((level, number, hashes.to_vec())));
            if other.root() == block.header.log_root {
                for (index, _) in (first..).zip(computed.iter().zip(&stored)).filter(|(_, (ours, leaf))| ours != leaf) {
                    self.report.add(Some(height), Some(index), "the transaction differs from the one in the log");
                }
                (edge, tiles) = (other, other_tiles);
            } else {
                self.report.add(Some(height), None, "the log root does not match the transactions");
            }
        }
        for (level, number, hashes) in tiles {
            if hashes.len() == TILE {
                self.done.tiles += 1;
                self.tile(height, level, number, &hashes);
            }
        }
        self.done.edge = edge;
    }

    /// Compare a tile with the stored one.
    fn tile(&mut self, height: u64, level: u8, number: u64, hashes: &[Hash]) {
        match read_tile(self.read, level, number, hashes.len()) {
            Ok(stored) => {
                if let Some(at) = stored.iter().zip(hashes).position(|(stored, hash)| stored != hash) {
                    let first = (number * TILE as u64 + at as u64) << (8 * u32::from(level));
                    let block = block_of(self.read, first, height);
                    self.report.add_derived(block, Some(first), format!("log tile {level}/{number} differs"));
                }
            }
            Err(error) => self.report.add_derived(Some(height), None, error.to_string()),
        }
    }

    /// The leaf hashes in the stored tiles.
    fn stored_leaves(&self, first: u64, count: usize) -> Result<Vec<Hash>, StoreError> {
        let end = first + count as u64;
        let mut leaves = Vec::with_capacity(count);
        let mut at = first;
        while at < end {
            let (number, offset) = (at / TILE as u64, (at % TILE as u64) as usize);
            let width = ((end - number * TILE as u64) as usize).min(TILE);
            leaves.extend_from_slice(&read_tile(self.read, 0, number, width)?[offset..]);
            at = (number + 1) * TILE as u64;
        }
        Ok(leaves)
    }
}
