//! Merges the pending transactions of several nodes into one block.

use borsh::{BorshDeserialize, BorshSerialize};

use super::adopt::Applied;
use super::*;
use crate::block::{CertificateKind, Header};
use crate::mempool::{Draft, Statement};
use crate::mine::stamp_soon;
use crate::state::{Look, Memo};
use crate::transaction::{Envelope, NodeRecord, Role};
use crate::voting::{MAX_BLOCK_COST, cost};

/// Maximum number of transactions in a merged block, without the coinbase.
pub(super) const MOST_MERGED: usize = 8_192;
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
        // A pending statement may have raised the rules, or given a number.
        let newest = self.read(Look(&Current(self)).nodes())?.unwrap_or(nodes);
        let statement =
            Statement::Nodes(Nodes { epoch: newest.epoch + 1, list: vec![NodeRecord { stake: 0, ..own }], ..newest });
        self.submit_own(vec![Draft { time_us, statement }], &[])?;
        let sealer = self.sealer.lock();
        self.check_health()?;
        self.seal_now(&sealer, u64::MAX)
    }

    /// The oldest pending transactions with numbers below `cut`, as many as one block may take. Statements that came too late
    /// are first replaced by skips, because the block would end at them.
    pub fn lane(&self, cut: u64) -> Vec<Vec<u8>> {
        if let Err(error) = self.skip_late() {
            tracing::warn!(%error, "cannot replace the statements that came too late");
        }
        let is_staked = self.is_staked();
        let most = if is_staked { MAX_BLOCK_COST / cost(0) } else { MOST_MERGED as u64 };
        let cut = cut.min(self.pending().first + most);
        let waiting = self.live.lock().mempool.range(0, cut);
        let mut room = MOST_BYTES;
        let fitting = waiting.into_iter().map_while(|(_, waiting)| {
            room = room.checked_sub(waiting.bytes.len())?;
            Some(waiting.bytes.clone())
        });
        let mut lane: Vec<Vec<u8>> = fitting.collect();
        if is_staked {
            lane.truncate(certified::within(&lane, MAX_BLOCK_COST).len());
        }
        lane
    }

    /// Build and sign a block from the transactions in these lanes that apply, without writing it. None if none applies, unless
    /// `is_always`. Such a block has a stamp under all rules, and so has one that transfers coins.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn propose(&self, lanes: &[Vec<Vec<u8>>], is_always: bool) -> Result<Option<MergedBlock>> {
        self.revive()?;
        let _sealer = self.sealer.lock();
        self.check_health()?;
        // The master may not have noticed yet that its last block was the switch.
        if self.is_staked() {
            return Ok(None);
        }
        let sealed = Sealed(&*self.store);
        let sealed = Memo::new(&sealed);
        let mut applied = Applied::new(self.next_at(None));
        let mut room = MOST_BYTES;
        let mut wants_stamp = is_always;
        for lane in lanes {
            for (txid, transaction, bytes) in self.stated(lane) {
                if applied.taken.len() == MOST_MERGED || bytes.len() > room {
                    break;
                }
                match applied.add(&sealed, txid, &transaction, bytes) {
                    Ok(()) => {}
                    Err(ApplyError::Store(error)) => return Err(self.unread(error)),
                    // Its wallet was faster through another node. The node that accepted it sees that, and drops it.
                    Err(_) if !self.is_of_node(&transaction)? => continue,
                    // It was sealed before, came too late, or an earlier one is missing. So all that follow must wait.
                    Err(_) => break,
                }
                room -= bytes.len();
                wants_stamp |= matches!(transaction.envelope, Envelope::Transfer(_));
            }
        }
        if applied.taken.is_empty() && !is_always {
            return Ok(None);
        }
        let signer = self.final_signer()?;
        let transactions = applied.taken.iter().map(|waiting| waiting.bytes.clone()).collect();
        let checked = self.lay_out(applied, signer.public(), CertificateKind::Raft)?;
        let rules = self.header_rules(CertificateKind::Raft);
        let header =
            Header { time_us: rules.time_us(now_us()), stamp_bits: rules.stamp_bits(wants_stamp), ..checked.header() };
        let block = Block::sign(stamp_soon(header), &signer);
        *self.checked.lock() = Some((block.clone(), checked));
        Ok(Some(MergedBlock { block, transactions }))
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
}
