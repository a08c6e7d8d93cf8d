//! Seals pending transactions into a block, in one synced write.

use std::collections::BTreeMap;

use super::index::index_rows;
use super::*;
use crate::block::{CertificateKind, Header, HeaderVersion};
use crate::log::put_tile;
use parking_lot::MutexGuard;

use crate::mine::stamp;
use crate::state::{Look, NodeCache, row, stored_nodes};
use crate::store::{Batch, Read, SyncMode};
use crate::transaction::{Coinbase, Envelope, Nodes, Version};
use crate::voters::{Certificate, Voters};
use crate::wallet::PublicKey;

/// What a block is built on, besides its transactions.
pub(super) struct Parent<'a> {
    pub(super) genesis: &'a Genesis,
    /// None for genesis.
    pub(super) tip: Option<&'a Block>,
    pub(super) edge: Edge,
    /// Those who vote on the block.
    pub(super) voters: Option<Voters>,
    pub(super) cache: Option<&'a NodeCache>,
}

/// A block and everything that is written with it.
pub(super) struct Sealing {
    pub(super) block: Block,
    pub(super) checkpoint: String,
    pub(super) edge: Edge,
    /// The nodes, if this block states them.
    pub(super) nodes: Option<Nodes>,
    /// The voters after it.
    pub(super) voters: Option<Voters>,
    pub(super) batch: Batch,
}

impl Sealing {
    /// Write the certificate with its block.
    pub(super) fn certify(&mut self, certificate: &Certificate) {
        self.batch.put(Column::Meta, certified::certificate_key(self.block.header.height), encode(certificate));
    }
}

impl Ledger {
    /// Seal the pending transactions below `cut` into a block that starts with a coinbase. The block is durable when this
    /// returns. None if there are no such transactions.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn seal(&self, cut: u64) -> Result<Option<Block>> {
        self.revive()?;
        let sealer = self.sealer.lock();
        self.check_health()?;
        if self.live.lock().mempool.range(0, cut).is_empty() {
            return Ok(None);
        }
        self.seal_locked(&sealer, cut).map(Some)
    }

    /// Seal a block even if nothing is pending. It creates a reward, and its coinbase authenticates the state after the block
    /// before.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn seal_always(&self, cut: u64) -> Result<Block> {
        self.revive()?;
        let sealer = self.sealer.lock();
        self.seal_locked(&sealer, cut)
    }

    /// Seal the pending transactions below `cut`, even if there are none.
    pub(super) fn seal_locked(&self, sealer: &MutexGuard<'_, ()>, cut: u64) -> Result<Block> {
        self.check_health()?;
        self.refuse_alone()?;
        self.seal_now(sealer, cut)
    }

    /// As [`Ledger::seal_locked`], even if the chain has other nodes.
    pub(super) fn seal_now(&self, _sealer: &MutexGuard<'_, ()>, cut: u64) -> Result<Block> {
        self.make_room()?;
        let (sealed, tip, edge, voters, first) = {
            let live = self.live.lock();
            (
                live.mempool.range(0, cut),
                live.tip.clone(),
                live.edge.clone(),
                live.voters.clone(),
                live.mempool.span().first,
            )
        };
        let first_pending = sealed.last().map_or(first, |(last, _)| last + 1);
        let sealed = self.still_true(sealed.into_iter().map(|(_, waiting)| waiting).collect())?;
        let waiting: Vec<&Waiting> = sealed.iter().map(|waiting| &**waiting).collect();
        let cache = self.node_cache.lock();
        let parent = Parent { genesis: &self.genesis, tip: Some(&tip), edge, voters, cache: cache.after(&tip.hash()) };
        let made = assemble(&*self.store, parent, &waiting, &self.final_signer()?, &self.log_key);
        drop(cache);
        self.write_block(made.map_err(|error| self.unread(error))?, first_pending, SyncMode::Synced)
    }

    /// Refuse to seal a block that the other nodes do not know.
    fn refuse_alone(&self) -> Result<()> {
        match self.standing() {
            Standing::Alone => Ok(()),
            Standing::Together => Err(LedgerError::Refused("the chain's nodes seal blocks together".into())),
            Standing::Gone => Err(LedgerError::Refused("this is not one of the chain's nodes any more".into())),
        }
    }

    /// Write a block in one write, and drop the pending transactions below `first_pending`.
    pub(super) fn write_block(&self, mut made: Sealing, first_pending: u64, mode: SyncMode) -> Result<Block> {
        for number in self.pending().first..first_pending {
            made.batch.delete(Column::Mempool, number.to_be_bytes());
        }
        made.batch.put(Column::Meta, FIRST_PENDING, first_pending.to_be_bytes());
        self.node_cache.lock().follow(&made.block.header, &made.batch);
        self.outdate_previews();
        self.store.write(made.batch, mode).map_err(|error| self.failed(error))?;
        if mode == SyncMode::Synced {
            self.note_synced(&made.block);
        }
        let mut live = self.live.lock();
        live.tip = made.block.clone();
        live.checkpoint = made.checkpoint;
        live.edge = made.edge;
        live.nodes = made.nodes.or(live.nodes.take());
        live.voters = made.voters;
        live.mempool.sealed(first_pending);
        self.revised();
        self.room.notify_all();
        Ok(made.block)
    }

    /// Sync all earlier writes to the disk.
    pub(super) fn sync_store(&self) -> Result<()> {
        let written = self.tip();
        self.store.sync().map_err(|error| self.failed(error))?;
        self.note_synced(&written);
        Ok(())
    }

    /// Note that a block is on the disk. Only then may the tip file name it, or a power cut would look like damage.
    fn note_synced(&self, block: &Block) {
        let _tip_file = self.tip_file.lock();
        if self.synced.fetch_max(block.header.height, Ordering::AcqRel) < block.header.height
            && let Some(dir) = &self.dir
            && let Err(error) = tip::note(dir, block)
        {
            tracing::warn!(%error, "cannot note the last block in the tip file");
        }
    }
}

/// Everything that the store of a new chain starts with.
pub(super) fn genesis_block(
    read: &dyn Read,
    genesis: &Genesis,
    wallet: &Wallet,
    log_key: &LogKey,
) -> std::result::Result<Batch, StoreError> {
    let parent = Parent { genesis, tip: None, edge: Edge::default(), voters: None, cache: None };
    let mut made = assemble(read, parent, &[], wallet, log_key)?;
    made.batch.put(Column::Meta, GENESIS, encode(genesis));
    made.batch.put(Column::Meta, FIRST_PENDING, 0u64.to_be_bytes());
    Ok(made.batch)
}

/// The coinbase of a block on this parent. `sealer` is the first key of the sealer's wallet.
pub(crate) fn coinbase(
    genesis: &Genesis,
    tip: Option<&Block>,
    sealer: &PublicKey,
    kind: CertificateKind,
) -> Transaction {
    let coinbase = Coinbase {
        height: tip.map_or(0, |tip| tip.header.height + 1),
        previous_block: tip.map_or(Hash::ZERO, Block::hash),
        previous_state: tip.map_or(map::EMPTY_ROOT, |tip| tip.header.state_root),
        address: sealer.address(),
        reward: match (tip, kind) {
            (None, _) => genesis.emission,
            (_, CertificateKind::Stake) => 0,
            _ => genesis.reward,
        },
    };
    Transaction { version: Version::V1, chain: genesis.chain_id(), envelope: Envelope::Coinbase(coinbase) }
}

fn assemble(
    read: &dyn Read,
    parent: Parent<'_>,
    waiting: &[&Waiting],
    wallet: &Wallet,
    log_key: &LogKey,
) -> std::result::Result<Sealing, StoreError> {
    let laid = lay(read, parent, waiting, wallet.public(), CertificateKind::Solo)?;
    let block = Block::sign(stamp(laid.header.clone()), wallet);
    Ok(laid.finish(block, log_key))
}

/// Everything that follows from a parent and transactions: the header before it is stamped, and the rows.
pub(super) struct Laid {
    pub(super) header: Header,
    edge: Edge,
    nodes: Option<Nodes>,
    /// The voters after it.
    pub(super) voters: Option<Voters>,
    batch: Batch,
}

impl Laid {
    /// Add the block that has this header, stamped and signed.
    pub(super) fn finish(mut self, block: Block, log_key: &LogKey) -> Sealing {
        let header = &block.header;
        let log = Checkpoint { origin: origin(&header.chain), size: header.log_size, root: header.log_root };
        let checkpoint = log.sign(log_key);
        self.batch.put(Column::Blocks, header.height.to_be_bytes(), block.to_bytes());
        for (key, value) in index::block_rows(&block) {
            self.batch.put(Column::Index, key, value);
        }
        self.batch.put(Column::Meta, TIP, header.height.to_be_bytes());
        self.batch.put(Column::Meta, LATEST_CHECKPOINT, checkpoint.clone());
        Sealing { block, checkpoint, edge: self.edge, nodes: self.nodes, voters: self.voters, batch: self.batch }
    }
}

/// Build the header and the rows of a block from its parent and from transactions whose effects are known.
pub(super) fn lay(
    read: &dyn Read,
    mut parent: Parent<'_>,
    waiting: &[&Waiting],
    sealer: &PublicKey,
    kind: CertificateKind,
) -> std::result::Result<Laid, StoreError> {
    let mut batch = Batch::default();
    let coinbase = coinbase(parent.genesis, parent.tip, &Look(&Sealed(read)).first_key(sealer)?, kind);
    let height = parent.tip.map_or(0, |tip| tip.header.height + 1);
    let bytes = coinbase.to_bytes();
    let txid = Transaction::id(&bytes);
    let effects = match apply(&Sealed(read), txid, &coinbase) {
        Ok(effects) => effects,
        Err(other) => return Err(StoreError::Corrupt(format!("coinbase of block {height}: {other}"))),
    };
    let coinbase = Waiting::new(txid, &coinbase, bytes, effects);
    let first_index = parent.edge.size();
    let leaves: Vec<&Waiting> = std::iter::once(&coinbase).chain(waiting.iter().copied()).collect();
    for (index, leaf) in (first_index..).zip(&leaves) {
        batch.put(Column::Transactions, index.to_be_bytes(), leaf.bytes.clone());
        index_rows(index, &leaf.txid, &leaf.transaction(), &mut |key, value| batch.put(Column::Index, key, value));
    }
    let hashes: Vec<Hash> = leaves.iter().map(|leaf| leaf.txid).collect();
    parent.edge.append(&hashes, &mut |level, number, hashes| put_tile(&mut batch, level, number, hashes));
    let known = map::Known { root: parent.tip.map(|tip| tip.header.state_root), cache: parent.cache };
    let state_root = write_state(read, height, known, &leaves, &mut batch)?;
    let nodes = stated_nodes(&leaves)?;
    if let Some(nodes) = &nodes
        && let Some(voters) = Voters::changed(parent.voters.as_ref(), nodes, parent.edge.size())
    {
        batch.put(Column::Meta, certified::voters_key(height), encode(&voters));
        parent.voters = Some(voters);
    }
    let stamp_bits = if kind == CertificateKind::Stake { 0 } else { parent.genesis.stamp_bits };
    let header = Header {
        version: HeaderVersion::V1,
        chain: parent.genesis.chain_id(),
        height,
        previous: parent.tip.map_or(Hash::ZERO, Block::hash),
        time_us: parent.tip.map_or(parent.genesis.time_us, |tip| tip.header.time_us.max(now_us())),
        sealer: *sealer,
        first_index,
        count: leaves.len() as u32,
        log_size: parent.edge.size(),
        log_root: parent.edge.root(),
        state_root,
        stamp_bits,
        certificate: kind,
        nonce: 0,
    };
    Ok(Laid { header, edge: parent.edge, nodes, voters: parent.voters, batch })
}

/// The nodes as the last of these transactions states them; none if no transaction does.
fn stated_nodes(leaves: &[&Waiting]) -> std::result::Result<Option<Nodes>, StoreError> {
    let row = row::nodes();
    let stated = leaves.iter().rev().find_map(|leaf| leaf.effects.iter().find(|(other, _)| *other == row));
    stated.and_then(|(_, value)| value.as_deref()).map(stored_nodes).transpose()
}

/// Write the combined effects of the transactions, where the last one wins, and update the state map.
pub(crate) fn write_state(
    read: &dyn Read,
    height: u64,
    known: map::Known<'_>,
    leaves: &[&Waiting],
    batch: &mut Batch,
) -> std::result::Result<Hash, StoreError> {
    let mut rows: BTreeMap<&[u8], Option<&Vec<u8>>> = BTreeMap::new();
    let effects = leaves.iter().flat_map(|leaf| &leaf.effects);
    for (row, value) in effects {
        rows.insert(row, value.as_ref());
    }
    let mut updates = Vec::with_capacity(rows.len());
    for (row, value) in rows {
        let key = row::map_key(row);
        match value {
            Some(value) => batch.put(Column::State, row, value.clone()),
            // Created and removed within this block, so neither the store nor the map has it.
            None if read.get(Column::State, row)?.is_none() => continue,
            None => batch.delete(Column::State, row),
        }
        updates.extend(key.map(|key| (key, value.cloned())));
    }
    map::update(read, height, known, updates, batch)
}
