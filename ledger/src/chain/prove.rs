//! Creates proofs of transactions, of the state at a path, and that one log continues another; and reads the tiles of the log.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap, HashSet};

use super::query::unmade;
use super::*;
use crate::address::AddressHash;
use crate::log::{Stored, TILE, read_tile};
use crate::proof::coins::CoinProof;
use crate::proof::{ConsistencyFile, ConsistencyProof, InclusionProof, ProofFile, RowProof, StateProof, TokenProof};
use crate::state::{Entry, EntryNode, Look, Token, row, stored};
use crate::store::{Batch, Read};
use crate::transaction::{Envelope, OutputRef, TokenId};

/// Sealing waits while outputs are proven.
const MAX_PROVEN_OUTPUTS: usize = 4_096;

/// Proves one row of the state.
type Prover<'a> = dyn Fn(Vec<u8>) -> Result<RowProof> + 'a;
/// Proves the rows that a proof needs.
type Chooser<'a> = dyn Fn(&Prover<'_>) -> Result<Vec<RowProof>> + 'a;

fn refuse_root(path: &TreePath) -> Result<()> {
    if path.is_root() { Err(LedgerError::Refused("the root directory is not an entry".into())) } else { Ok(()) }
}

impl Ledger {
    /// Prove that entry `index` is in the log as it was at `size` entries.
    ///
    /// # Errors
    /// `index` is not below `size`, or `size` is beyond the log; or see [`LedgerError`].
    pub fn inclusion_proof(&self, index: u64, size: u64) -> Result<InclusionProof> {
        if index >= size || size > self.size() {
            return Err(LedgerError::Refused(format!(
                "cannot prove entry {index} at size {size}: the log has {} entries",
                self.size()
            )));
        }
        self.read(Stored::new(&*self.store, size).inclusion(index))
    }

    /// Prove that the log of `new` entries continues the one of `old`.
    ///
    /// # Errors
    /// `old` exceeds `new`, or `new` the log; or see [`LedgerError`].
    pub fn consistency_proof(&self, old: u64, new: u64) -> Result<ConsistencyProof> {
        if old > new || new > self.size() {
            return Err(LedgerError::Refused(format!(
                "cannot prove sizes {old} and {new}: the log has {} entries",
                self.size()
            )));
        }
        self.read(Stored::new(&*self.store, new).consistency(old))
    }

    /// Prove that a sealed transaction is in the log of the newest checkpoint. None if it is unknown or still pending.
    ///
    /// # Errors
    /// It is erased; or see [`LedgerError`].
    pub fn prove(&self, txid: &TxId) -> Result<Option<ProofFile>> {
        let (checkpoint, size) = self.newest_checkpoint()?;
        self.prove_at(txid, checkpoint, size)
    }

    /// As [`Ledger::prove`]. Under stake, the checkpoint is that of the first block with a certificate whose log has the transaction.
    /// So the proof shows the earliest time that the voters have signed.
    ///
    /// # Errors
    /// As there.
    pub fn prove_earliest(&self, txid: &TxId) -> Result<Option<ProofFile>> {
        let index = self.transaction(txid)?.and_then(|logged| logged.index);
        let Some(block) = index.map(|index| self.first_certified(index)).transpose()?.flatten() else {
            return self.prove(txid);
        };
        self.prove_at(txid, self.note_of(&block)?, block.header.log_size)
    }

    /// Prove sealed transactions with one checkpoint. Returns its note, and proofs that lack it.
    ///
    /// # Errors
    /// As [`Ledger::prove`].
    pub fn prove_all(&self, txids: &[TxId]) -> Result<(String, Vec<ProofFile>)> {
        let (note, size) = self.newest_checkpoint()?;
        let proofs = txids.iter().filter_map(|txid| self.prove_at(txid, String::new(), size).transpose());
        Ok((note, proofs.collect::<Result<_>>()?))
    }

    /// The signed checkpoint of the block that has ended at this size of the log, if one has.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn note_at(&self, size: u64) -> Result<Option<String>> {
        let block = self.block_of(size.saturating_sub(1))?.filter(|block| block.header.log_size == size);
        block.map(|block| self.note_of(&block)).transpose()
    }

    fn note_of(&self, block: &Block) -> Result<String> {
        Ok(self.checkpoint_of(block).sign(&self.log_key) + &self.stake_line(block)?)
    }

    pub(super) fn checkpoint_of(&self, Block { header, .. }: &Block) -> Checkpoint {
        Checkpoint { origin: origin(&self.chain), size: header.log_size, root: header.log_root }
    }

    /// As [`Ledger::prove`], for a checkpoint of `size` entries.
    fn prove_at(&self, txid: &TxId, checkpoint: String, size: u64) -> Result<Option<ProofFile>> {
        let Some(logged) = self.transaction(txid)? else { return Ok(None) };
        let Some(index) = logged.index.filter(|index| *index < size) else { return Ok(None) };
        let Some(transaction) = logged.transaction else {
            return Err(LedgerError::Refused(format!("transaction {txid} is erased")));
        };
        let path = self.inclusion_proof(index, size)?.path;
        Ok(Some(ProofFile { bytes: transaction.to_bytes(), index, path, checkpoint }))
    }

    /// Prove what is at a path after the last block, or that nothing is; also the newest transaction there, for the same
    /// checkpoint. Only the coinbase of the next block authenticates the state. So this seals an empty block, unless the last
    /// one is empty and already does that.
    ///
    /// In a chain of several nodes, `wait` gets the height of the next block, and should return when this node has that block. It
    /// may have any transactions.
    ///
    /// # Errors
    /// The path is the root; [`LedgerError::Refused`] if the block did not come; or see [`LedgerError`].
    pub fn prove_state(&self, bucket: &BucketId, path: &TreePath, wait: &dyn Fn(u64)) -> Result<StateProof> {
        refuse_root(path)?;
        let (block, rows, coinbase) = self.prove_rows(wait, None, &|prove| self.rows_of_path(bucket, path, prove))?;
        Ok(StateProof { block, bucket: *bucket, path: path.clone(), rows, coinbase })
    }

    /// As [`Ledger::prove_state`], after block `height`. Only the last state is stored, so for an earlier one this takes
    /// as long as a check of the chain up to that block.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if there is no such block, the bucket did not exist yet, or an erased transaction hides the state;
    /// as [`Ledger::prove_state`].
    pub fn prove_state_at(
        &self,
        bucket: &BucketId,
        path: &TreePath,
        height: u64,
        wait: &dyn Fn(u64),
    ) -> Result<StateProof> {
        refuse_root(path)?;
        let tip = self.tip().header;
        let block = self.block(height)?.filter(|_| height <= tip.height);
        let block = block.ok_or_else(|| LedgerError::Refused(format!("there is no block {height}")))?;
        let choose = |prove: &Prover<'_>| self.rows_of_path(bucket, path, prove);
        let is_stored = height == tip.height || height + 1 == tip.height && tip.count == 1;
        let stored = is_stored.then(|| self.prove_rows(wait, Some(height), &choose)).transpose()?;
        let (rows, coinbase) = match stored {
            Some((proven, rows, coinbase)) if proven == height => (rows, coinbase),
            _ => (self.prove_replayed(&block, &choose)?, self.prove_next_coinbase(height)?),
        };
        if rows.first().is_none_or(|bucket| bucket.value.is_none()) {
            return Err(LedgerError::Refused(format!("the bucket did not exist after block {height}")));
        }
        Ok(StateProof { block: height, bucket: *bucket, path: path.clone(), rows, coinbase })
    }

    /// Prove the row of a bucket, and one for each component of a path, as far as the path can be followed.
    fn rows_of_path(&self, bucket: &BucketId, path: &TreePath, prove: &Prover<'_>) -> Result<Vec<RowProof>> {
        let mut rows = vec![prove(row::bucket(bucket))?];
        let mut directory = *bucket;
        let closed = rows[0].value.as_deref().map(stored::<crate::state::BucketRecord>).transpose();
        let closed = self.read(closed)?.is_none_or(|record| record.closed);
        for name in path.components().take(if closed { 0 } else { usize::MAX }) {
            let proof = prove(row::entry(bucket, &directory, name))?;
            let entry = self.read(proof.value.as_deref().map(stored::<Entry>).transpose())?;
            rows.push(proof);
            match entry.map(|entry| entry.node) {
                Some(EntryNode::Directory { id, .. }) => directory = id,
                _ => break,
            }
        }
        Ok(rows)
    }

    /// Prove the rows that `choose` asks for in the state after a block, by replaying the chain up to it.
    fn prove_replayed(&self, block: &Block, choose: &Chooser<'_>) -> Result<Vec<RowProof>> {
        let height = block.header.height;
        let hidden = || {
            LedgerError::Refused(format!(
                "the state after block {height} cannot be proven, because a transaction that led to it is erased"
            ))
        };
        // Blocks never change, so this needs no snapshot. One would keep erased bytes on the disk.
        let state = crate::fsck::state_after(&*self.store, self.dir.as_deref(), block).map_err(unmade)?;
        let state = RefCell::new(state.ok_or_else(hidden)?);
        choose(&|row| {
            let (value, proof) = state.borrow_mut().prove(&row).map_err(unmade)?.ok_or_else(hidden)?;
            Ok(RowProof { row, value, proof })
        })
    }

    /// Prove who owns a content after the last block. This may seal an empty block, as [`Ledger::prove_state`] does.
    ///
    /// `wait` is that of [`Ledger::prove_state`].
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if the content has no token then; or see [`LedgerError`].
    pub fn prove_token(&self, id: &TokenId, wait: &dyn Fn(u64)) -> Result<TokenProof> {
        let (block, rows, coinbase) = self.prove_rows(wait, None, &|prove| {
            let sealed = Sealed(&*self.store);
            let token = self.read(Look(&sealed).row::<Token>(&row::token(id)))?;
            let owner = token.ok_or_else(|| LedgerError::Refused(format!("there is no token {id}")))?.owner.address();
            let later = self.read(Look(&sealed).handovers_from(owner))?;
            let later = later.iter().map(|handover| row::key(&handover.new.address()));
            [row::token(id), row::key(&owner)].into_iter().chain(later).map(prove).collect()
        })?;
        Ok(TokenProof { block, token: *id, rows, coinbase })
    }

    /// Prove the unspent outputs of these addresses after the last block, and the handovers of their keys. This needs the next block,
    /// as [`Ledger::prove_state`] does.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] for more than 4,096 outputs; as there.
    pub fn prove_coins_waiting(&self, addresses: &[AddressHash], wait: &dyn Fn(u64)) -> Result<CoinProof> {
        let addresses: HashSet<&AddressHash> = addresses.iter().collect();
        let mut wanted: BTreeSet<Vec<u8>> = addresses.iter().copied().map(row::key).collect();
        self.outputs(&mut |place, output| {
            wanted.extend(addresses.contains(&output.address).then(|| row::output(&place)))
        })?;
        if wanted.len() > MAX_PROVEN_OUTPUTS + addresses.len() {
            return Err(LedgerError::Refused("these wallets have more than 4,096 outputs: spend some of them".into()));
        }
        let (block, mut rows, coinbase) =
            self.prove_rows(wait, None, &|prove| wanted.iter().cloned().map(prove).collect())?;
        rows.retain(|one| one.proof.leaf.map(|(key, _)| key) == row::map_key(&one.row));
        Ok(CoinProof { block, rows, coinbase })
    }

    /// Prove the rows that `choose` asks for. Returns the block after which they hold, and the proof of the next coinbase. An
    /// empty last block serves as that next block, unless the state after it is `wanted`.
    fn prove_rows(
        &self,
        wait: &dyn Fn(u64),
        wanted: Option<u64>,
        choose: &Chooser<'_>,
    ) -> Result<(u64, Vec<RowProof>, ProofFile)> {
        self.revive()?;
        let sealer = self.sealer.lock();
        let tip = self.tip();
        let before = self.before_coinbase(&tip)?.filter(|_| wanted != Some(tip.header.height));
        let map: &dyn Read = before.as_ref().map_or(&*self.store, |before| before);
        let version = tip.header.height + u64::from(before.is_some());
        let rows = choose(&|row| self.prove_row(map, version, row))?;
        let block = tip.header.height - u64::from(before.is_some());
        let needs_others = before.is_none() && self.standing() == Standing::Together;
        if before.is_none() && !needs_others {
            self.seal_locked(&sealer, 0)?;
        }
        drop(sealer);
        if needs_others {
            wait(block + 1);
        }
        Ok((block, rows, self.prove_next_coinbase(block)?))
    }

    /// Prove the coinbase that repeats the state root after a block.
    fn prove_next_coinbase(&self, block: u64) -> Result<ProofFile> {
        // A block is in the store a moment before it is the last one.
        let (checkpoint, size) = self.newest_checkpoint()?;
        let next = self.block(block + 1)?.filter(|next| next.header.log_size <= size);
        let next = next.ok_or_else(|| LedgerError::Refused("the chain's nodes seal blocks together".into()))?;
        let coinbase = self.transaction_at(next.header.first_index)?;
        let coinbase = coinbase.map(|coinbase| self.prove_at(&coinbase.txid, checkpoint, size)).transpose()?.flatten();
        let missing = || LedgerError::Store(StoreError::Corrupt("the coinbase of the last block is missing".into()));
        coinbase.ok_or_else(missing)
    }

    /// Prove that a transaction is in the log of the checkpoint of a state proof.
    ///
    /// # Errors
    /// As [`Ledger::prove`].
    pub fn prove_beside(&self, txid: &TxId, state: &StateProof) -> Result<Option<ProofFile>> {
        let note = &state.coinbase.checkpoint;
        let size = Checkpoint::unchecked(note).map_err(|error| LedgerError::Refused(error.to_string()))?.size;
        self.prove_at(txid, note.clone(), size)
    }

    /// Prove a row after the last block, in this version of the map. The caller prevents sealing.
    fn prove_row(&self, map: &dyn Read, version: u64, row: Vec<u8>) -> Result<RowProof> {
        let value = self.read(self.store.get(Column::State, &row))?;
        let key = row::map_key(&row).ok_or_else(|| LedgerError::Refused("not a row of the map".into()))?;
        let proof = self.read(map::prove(map, version, &key))?;
        Ok(RowProof { row, value, proof })
    }

    /// The state map before the last block, as a version after it, if that block is empty: its only effect, an output, is
    /// removed again.
    fn before_coinbase(&self, tip: &Block) -> Result<Option<Before<'_>>> {
        let header = &tip.header;
        if header.count != 1 || header.height == 0 {
            return Ok(None);
        }
        let Some(logged) = self.transaction_at(header.first_index)? else { return Ok(None) };
        let Some(Transaction { envelope: Envelope::Coinbase(coinbase), .. }) = logged.transaction else {
            return Ok(None);
        };
        let output = row::map_key(&row::output(&OutputRef { txid: logged.txid, index: 0 }));
        let updates = output.filter(|_| coinbase.reward > 0).map(|key| (key, None)).into_iter().collect();
        let mut batch = Batch::default();
        let known = map::Known { root: Some(header.state_root), cache: None };
        let undone = map::update(&*self.store, header.height + 1, known, updates, &mut batch);
        if self.read(undone)? != coinbase.previous_state {
            let what = format!("block {}: it adds more to the state than its coinbase", header.height);
            return self.read(Err(StoreError::Corrupt(what)));
        }
        let nodes = batch.rows.into_iter().map(|(_, key, value)| (key, value)).collect();
        Ok(Some(Before { store: &*self.store, nodes }))
    }

    /// Prove that the log of the newest checkpoint continues the one of `old` entries.
    ///
    /// # Errors
    /// The log is not that long; or see [`LedgerError`].
    pub fn prove_since(&self, old: u64) -> Result<ConsistencyFile> {
        let (checkpoint, size) = self.newest_checkpoint()?;
        let path = self.consistency_proof(old, size)?.path;
        Ok(ConsistencyFile { old, path, checkpoint })
    }

    /// Root of the log as it was at `size` entries; none beyond its end.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn log_root(&self, size: u64) -> Result<Option<Hash>> {
        if size > self.size() {
            return Ok(None);
        }
        self.read(Stored::new(&*self.store, size).root()).map(Some)
    }

    /// The root of the subtree with `count` entries from `first` on. None unless `count` is a power of two that divides `first`,
    /// and the log has these entries.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn subtree_root(&self, first: u64, count: u64) -> Result<Option<Hash>> {
        let end = first.saturating_add(count);
        if !count.is_power_of_two() || !first.is_multiple_of(count) || end > self.size() {
            return Ok(None);
        }
        self.read(Stored::new(&*self.store, end).range(first, end)).map(Some)
    }

    /// The newest checkpoint, and the size of its log.
    fn newest_checkpoint(&self) -> Result<(String, u64)> {
        let (note, tip) = {
            let live = self.live.lock();
            (live.checkpoint.clone(), live.tip.clone())
        };
        Ok((note + &self.stake_line(&tip)?, tip.header.log_size))
    }

    /// The first `width` hashes of a tile, in the format of C2SP `tlog-tiles`. None if there is no such tile.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn tile(&self, level: u8, number: u64, width: usize) -> Result<Option<Vec<u8>>> {
        if !self.has_tile(level, number, width) {
            return Ok(None);
        }
        let hashes = self.read(read_tile(&*self.store, level, number, width))?;
        Ok(Some(hashes.iter().flat_map(|hash| hash.0).collect()))
    }

    fn has_tile(&self, level: u8, number: u64, width: usize) -> bool {
        let nodes = self.size().checked_shr(8 * u32::from(level)).unwrap_or(0);
        let end = number.checked_mul(TILE as u64).and_then(|first| first.checked_add(width as u64));
        (1..=TILE).contains(&width) && end.is_some_and(|end| end <= nodes)
    }

    /// The first `width` entries of a bundle, each after its length, in the format of C2SP `tlog-tiles`.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn bundle(&self, number: u64, width: usize) -> Result<Bundle> {
        self.bundle_with(number, width, false)
    }

    /// The same, with what remains of erased entries in their places. That does not hash to their leaves.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn remaining(&self, number: u64, width: usize) -> Result<Bundle> {
        self.bundle_with(number, width, true)
    }

    fn bundle_with(&self, number: u64, width: usize, erased: bool) -> Result<Bundle> {
        if !self.has_tile(0, number, width) {
            return Ok(Bundle::Absent);
        }
        let mut bundle = Vec::new();
        for index in number * TILE as u64..number * TILE as u64 + width as u64 {
            let bytes = self.read(self.store.get(Column::Transactions, &index.to_be_bytes()))?;
            let missing = || StoreError::Corrupt(format!("transaction {index}: missing"));
            let bytes = self.read(bytes.ok_or_else(missing))?;
            if bytes.first() == Some(&0) && !erased {
                return Ok(Bundle::Erased { index });
            }
            let length = u16::try_from(bytes.len()).map_err(|_| StoreError::Corrupt(format!("transaction {index}")));
            bundle.extend(self.read(length)?.to_be_bytes());
            bundle.extend(bytes);
        }
        Ok(Bundle::Entries(bundle))
    }
}

/// A store in which some nodes of the state map are replaced.
struct Before<'a> {
    store: &'a dyn Store,
    /// The replaced nodes by the keys of their rows; none for removed ones.
    nodes: HashMap<Vec<u8>, Option<Vec<u8>>>,
}

impl Read for Before<'_> {
    fn get(&self, column: Column, key: &[u8]) -> std::result::Result<Option<Vec<u8>>, StoreError> {
        match self.nodes.get(key).filter(|_| column == Column::Nodes) {
            Some(node) => Ok(node.clone()),
            None => self.store.get(column, key),
        }
    }

    fn scan(
        &self,
        column: Column,
        from: &[u8],
        direction: Direction,
        visit: &mut Visitor<'_>,
    ) -> std::result::Result<(), StoreError> {
        self.store.scan(column, from, direction, visit)
    }
}

/// Entries of the log, up to 256 of them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Bundle {
    /// The log does not have this bundle.
    Absent,
    /// An entry in it is erased, so the bundle cannot be returned.
    Erased {
        /// The first erased entry.
        index: u64,
    },
    /// Each entry after its length, which is big-endian.
    Entries(Vec<u8>),
}
