//! Merges the pending transactions of several nodes into one block, which every node checks completely before it writes it.

use borsh::{BorshDeserialize, BorshSerialize};

use super::seal::{Laid, Parent, lay};
use super::submit::{in_parallel, local_batch};
use super::*;
use crate::block::{CertificateKind, Header};
use crate::mempool::{Draft, Statement};
use crate::mine::stamp_soon;
use crate::state::apply::{apply_or_void, apply_pending};
use crate::state::{Effect, Look, Overlay};
use crate::store::SyncMode;
use crate::transaction::{Envelope, Role};
use crate::wallet::PublicKey;

/// Maximum number of transactions in a merged block, without the coinbase.
const MOST_MERGED: usize = 8_192;
/// Maximum size of all transactions in a merged block, in bytes.
const MOST_BYTES: usize = 4 << 20;

/// A block as it is sent between nodes.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct MergedBlock {
    /// Header and signature.
    pub block: Block,
    /// Canonical bytes of its transactions. The coinbase is left out, because it follows from the block before.
    pub transactions: Vec<Vec<u8>>,
}

/// The role of a node in its chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// It is the only node, and seals by itself.
    Alone,
    /// It seals together with others.
    Together,
    /// It is no longer one of the chain's nodes, and writes nothing.
    Gone,
}

/// The result of adopting a merged block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Adopted {
    /// It is the last block now. Contains the last change in each bucket that it made final for this node.
    Written(Vec<(BucketId, u64)>),
    /// It does not follow the last block, and is not part of the chain.
    PassedOver,
}

impl MergedBlock {
    /// Encode it for another node.
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decode what another node sent. [`Ledger::adopt`] judges whether the block is valid.
    ///
    /// # Errors
    /// The bytes are not a block with its transactions.
    pub fn from_bytes(bytes: &[u8]) -> std::result::Result<MergedBlock, crate::codec::DecodeError> {
        crate::codec::decode(bytes)
    }
}

/// Whether the wallet with the first key `sealer` may seal the next block: a single node seals by itself, several must agree.
pub(crate) fn may_seal(genesis: &Genesis, nodes: Option<&Nodes>, sealer: &PublicKey, kind: CertificateKind) -> bool {
    match (nodes, kind) {
        (None, kind) => *sealer == genesis.wallet && kind == CertificateKind::Solo,
        (Some(nodes), CertificateKind::Solo) => nodes.seals(sealer) && nodes.list.len() == 1,
        (Some(nodes), CertificateKind::Raft) => nodes.seals(sealer),
    }
}

/// Whether a block that [`may_seal`] refuses may be one with which a node continued alone. Such a block must also state
/// a new epoch.
pub(crate) fn may_recover(nodes: Option<&Nodes>, sealer: &PublicKey, kind: CertificateKind) -> bool {
    kind == CertificateKind::Solo && nodes.is_some_and(|nodes| nodes.seals(sealer))
}

/// A decoded transaction of a lane: id, transaction, canonical bytes.
type Stated<'a> = (TxId, Transaction, &'a Vec<u8>);

impl Ledger {
    /// The chain's nodes; none until the chain states them.
    pub fn nodes(&self) -> Option<Nodes> {
        self.live.lock().nodes.clone()
    }

    /// The role of this node in the chain.
    pub fn standing(&self) -> Standing {
        match &self.live.lock().nodes {
            Some(nodes) if nodes.of(self.wallet.public()).is_none() => Standing::Gone,
            Some(nodes) if nodes.list.len() > 1 => Standing::Together,
            _ => Standing::Alone,
        }
    }

    /// Continue without the other nodes, after a majority was lost for good. This node alone seals the pending
    /// transactions, and the statement that it is the only node. The statement has a new epoch, which stays in the
    /// chain forever. No other node accepts such a block.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] on a node that is alone, has left, or does not seal. For the rest see [`LedgerError`].
    pub fn recover(&self, time_us: u64) -> Result<Block> {
        let refused = |why: &str| LedgerError::Refused(why.into());
        let nodes = self.nodes().filter(|nodes| nodes.list.len() > 1).ok_or_else(|| refused("this node is alone"))?;
        let own = nodes.of(self.wallet.public()).filter(|node| node.role == Role::Miner).cloned();
        let own = own.ok_or_else(|| refused("this node does not seal blocks of the chain"))?;
        let statement = Statement::Nodes(Nodes { epoch: nodes.epoch + 1, list: vec![own], ..nodes });
        self.submit_own(vec![Draft { time_us, statement }], &[])?;
        let sealer = self.sealer.lock();
        self.check_health()?;
        self.seal_now(&sealer, u64::MAX)
    }

    /// The oldest pending transactions with numbers below `cut`, as many as one block may take.
    pub fn lane(&self, cut: u64) -> Vec<Vec<u8>> {
        let waiting = self.live.lock().mempool.range(0, cut);
        let mut room = MOST_BYTES;
        let fitting = waiting.into_iter().take(MOST_MERGED).map_while(|(_, waiting)| {
            room = room.checked_sub(waiting.bytes.len())?;
            Some(waiting.bytes.clone())
        });
        fitting.collect()
    }

    /// Build and sign a block from the transactions in these lanes that apply, without writing it. None if none applies, unless
    /// `is_always`.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn propose(&self, lanes: &[Vec<Vec<u8>>], is_always: bool) -> Result<Option<MergedBlock>> {
        self.revive()?;
        let _sealer = self.sealer.lock();
        self.check_health()?;
        let sealed = Sealed(&*self.store);
        let (mut over, mut taken, mut room) = (Overlay::new(), Vec::new(), MOST_BYTES);
        for lane in lanes {
            for (txid, transaction, bytes) in self.stated(lane) {
                if taken.len() == MOST_MERGED || bytes.len() > room {
                    break;
                }
                let effects = match apply_or_void(&Layered { over: &over, base: &sealed }, txid, &transaction) {
                    Ok(effects) => effects,
                    Err(ApplyError::Store(error)) => return Err(self.unread(error)),
                    // Its wallet was faster through another node. The node that accepted it sees that, and drops it.
                    Err(_) if !self.is_of_node(&transaction)? => continue,
                    // It was sealed before, or an earlier one is missing. The same is true of all that follow.
                    Err(_) => break,
                };
                room -= bytes.len();
                cover(&mut over, &effects);
                taken.push(Waiting::new(txid, &transaction, bytes.clone(), effects));
            }
        }
        if taken.is_empty() && !is_always {
            return Ok(None);
        }
        let signer = self.final_signer()?;
        let laid = self.laid(&taken, signer.public(), CertificateKind::Raft)?;
        let block = Block::sign(stamp_soon(laid.header), &signer);
        Ok(Some(MergedBlock { block, transactions: taken.into_iter().map(|waiting| waiting.bytes).collect() }))
    }

    /// Write a block of another node, or one on which the nodes agreed, and private rows in the same synced write. The block is
    /// checked completely first. If it does not follow the last block, only the rows are written.
    ///
    /// # Errors
    /// [`LedgerError::Refused`] if the block is invalid. Then nothing is written, and this node disagrees with the others. For
    /// the rest see [`LedgerError`].
    pub fn adopt(&self, merged: &MergedBlock, rows: &[Row]) -> Result<Adopted> {
        self.revive()?;
        let _sealer = self.sealer.lock();
        self.check_health()?;
        self.make_room()?;
        if merged.block.header.previous != self.tip().hash() {
            self.store.write(local_batch(rows), SyncMode::Synced).map_err(|error| self.failed(error))?;
            return Ok(Adopted::PassedOver);
        }
        let refused = |why: String| LedgerError::Refused(format!("block {}: {why}", merged.block.header.height));
        let sealer = self.read(Look(&Sealed(&*self.store)).signs_for(&merged.block.header.sealer))?;
        let sealer = sealer.ok_or_else(|| refused("the key of its sealer is retired".into()))?;
        self.judge_header(merged, &sealer).map_err(|why| refused(why.into()))?;
        let stated = self.stated(&merged.transactions);
        if stated.len() != merged.transactions.len() {
            return Err(refused("a transaction is malformed, or not signed by its author".into()));
        }
        let sealed = Sealed(&*self.store);
        let (mut over, mut taken) = (Overlay::new(), Vec::with_capacity(stated.len()));
        for (txid, transaction, bytes) in stated {
            let effects = match apply_or_void(&Layered { over: &over, base: &sealed }, txid, &transaction) {
                Ok(effects) => effects,
                Err(ApplyError::Store(error)) => return Err(self.unread(error)),
                Err(why) => return Err(refused(format!("a transaction does not apply: {why}"))),
            };
            cover(&mut over, &effects);
            taken.push(Waiting::new(txid, &transaction, bytes.clone(), effects));
        }
        let header = &merged.block.header;
        let laid = self.laid(&taken, &header.sealer, header.certificate)?;
        if *header != (Header { time_us: header.time_us, nonce: header.nonce, ..laid.header.clone() }) {
            return Err(refused("its header does not match its transactions".into()));
        }
        let first_left = self.first_left(&taken, &over)?;
        let changes = self.pending_changes(first_left);
        let mut made = laid.finish(merged.block.clone(), &self.log_key);
        made.batch.rows.extend(local_batch(rows).rows);
        self.write_block(made, first_left)?;
        Ok(Adopted::Written(changes))
    }

    /// The block at a height as it is sent to another node. None above the last block, or if one of its transactions is erased.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn merged_at(&self, height: u64) -> Result<Option<MergedBlock>> {
        let Some(block) = self.block(height)? else { return Ok(None) };
        let mut transactions = Vec::new();
        for index in block.header.first_index + 1..block.header.log_size {
            let bytes = self.read(self.store.get(Column::Transactions, &index.to_be_bytes()))?;
            match bytes {
                Some(bytes) if bytes.first() != Some(&0) => transactions.push(bytes),
                _ => return Ok(None),
            }
        }
        Ok(Some(MergedBlock { block, transactions }))
    }

    /// Apply pending transactions to the last block again. In a chain of several nodes, other nodes may have changed the state
    /// since they were accepted.
    pub(super) fn still_true(&self, waiting: Vec<Arc<Waiting>>) -> Result<Vec<Arc<Waiting>>> {
        if self.live.lock().nodes.is_none() {
            return Ok(waiting);
        }
        let sealed = Sealed(&*self.store);
        let (mut over, mut taken) = (Overlay::new(), Vec::with_capacity(waiting.len()));
        for waiting in waiting {
            let transaction = waiting.transaction();
            let effects = match apply_pending(&Layered { over: &over, base: &sealed }, waiting.txid, &transaction) {
                Ok(effects) => effects,
                Err(ApplyError::Store(error)) => return Err(self.unread(error)),
                Err(other) => return Err(LedgerError::Refused(other.to_string())),
            };
            // What has no effects any more is dropped.
            if !effects.is_empty() {
                cover(&mut over, &effects);
                taken.push(Arc::new(Waiting::new(waiting.txid, &transaction, waiting.bytes.clone(), effects)));
            }
        }
        Ok(taken)
    }

    /// Decode transactions and check their signatures on all processors, up to the first invalid one. Those that are pending here
    /// were already checked when they were accepted.
    fn stated<'a>(&self, lane: &'a [Vec<u8>]) -> Vec<Stated<'a>> {
        let txids = in_parallel(lane, |bytes| Transaction::id(bytes));
        let known: Vec<bool> = {
            let live = self.live.lock();
            txids.iter().map(|txid| live.mempool.get(txid).is_some()).collect()
        };
        let lane: Vec<_> = lane.iter().zip(txids).zip(known).collect();
        let read = in_parallel(&lane, |((bytes, txid), is_known)| {
            let transaction = Transaction::from_bytes(bytes).ok()?;
            // A coinbase has no author. It is refused, because a node may not create coins for itself.
            let is_stated = transaction.author().is_some() && transaction.chain == self.chain;
            (is_stated && (*is_known || transaction.signature_holds(bytes))).then_some((*txid, transaction, *bytes))
        });
        read.into_iter().map_while(|stated| stated).collect()
    }

    /// Check the header and signature of a block that follows the last one. The error is the broken rule.
    fn judge_header(&self, merged: &MergedBlock, sealer: &PublicKey) -> std::result::Result<(), &'static str> {
        let (header, live) = (&merged.block.header, self.live.lock());
        let is_stamped = merged.block.hash().leading_zero_bits() >= u32::from(self.genesis.stamp_bits);
        match () {
            () if !may_seal(&self.genesis, live.nodes.as_ref(), sealer, header.certificate) => {
                Err("its sealer may not seal it")
            }
            () if !is_stamped || !merged.block.signature_holds() => Err("its stamp or signature does not hold"),
            () if header.time_us < live.tip.header.time_us => Err("its time is before the previous block's"),
            () if merged.transactions.len() > MOST_MERGED => Err("it has more transactions than a block may have"),
            () => Ok(()),
        }
    }

    fn laid(&self, taken: &[Waiting], sealer: &PublicKey, certificate: CertificateKind) -> Result<Laid> {
        let (tip, edge) = {
            let live = self.live.lock();
            (live.tip.clone(), live.edge.clone())
        };
        let parent = Parent { genesis: &self.genesis, tip: Some(&tip), edge };
        let taken: Vec<&Waiting> = taken.iter().collect();
        lay(&*self.store, parent, &taken, sealer, certificate).map_err(|error| self.unread(error))
    }

    /// Whether this is a statement of a node's wallet. Those are never dropped, because they record files.
    fn is_of_node(&self, transaction: &Transaction) -> Result<bool> {
        let Envelope::Authored(authored) = &transaction.envelope else { return Ok(false) };
        let wallet = self.first_key(&authored.author)?;
        Ok(self.live.lock().nodes.as_ref().is_none_or(|nodes| nodes.of(&wallet).is_some()))
    }

    /// Number of the first own transaction that stays pending when `taken` is sealed, which leads to the state `over`.
    fn first_left(&self, taken: &[Waiting], over: &Overlay) -> Result<u64> {
        let (mut first, left) = {
            let live = self.live.lock();
            let sealed = taken.iter().filter_map(|waiting| live.mempool.number(&waiting.txid)).max();
            let first = sealed.map_or(live.mempool.span().first, |last| last + 1);
            (first, live.mempool.range(first, u64::MAX))
        };
        let sealed = Sealed(&*self.store);
        for (number, waiting) in left {
            let transaction = waiting.transaction();
            if self.is_of_node(&transaction)? {
                break;
            }
            match apply_pending(&Layered { over, base: &sealed }, waiting.txid, &transaction) {
                // Its wallet was faster through another node, so it would stay pending forever.
                Ok(effects) if effects.is_empty() => first = number + 1,
                Err(ApplyError::Store(error)) => return Err(self.unread(error)),
                _ => break,
            }
        }
        Ok(first)
    }
}

fn cover(over: &mut Overlay, effects: &[Effect]) {
    over.extend(effects.iter().map(|(row, value)| (row.clone(), (value.clone(), 0))));
}
