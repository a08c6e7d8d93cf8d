//! Blocks that this node has received or proposed, but that are not part of the chain yet.

use std::collections::{BTreeMap, VecDeque};
use std::ops::ControlFlow;
use std::sync::Arc;

use parking_lot::Mutex;
use wizefs_ledger::{BlockHash, Ledger, LedgerError, MergedBlock, Row};

use crate::fetch::FETCHED_SINGLY;

const BLOCKS: &[u8] = b"raft/block/";

pub(crate) struct Blocks {
    ledger: Arc<Ledger>,
    /// The height of each kept block, by the key of its row. A scan of the rows would also pass over all deleted ones.
    kept: Mutex<BTreeMap<Vec<u8>, u64>>,
    /// The last small blocks that this node has proposed, encoded, oldest first.
    proposed: Mutex<VecDeque<(BlockHash, Vec<u8>)>>,
}

impl Blocks {
    /// Find the blocks that are kept in a ledger.
    pub(crate) fn load(ledger: &Arc<Ledger>) -> Result<Blocks, LedgerError> {
        let mut kept = BTreeMap::new();
        ledger.local_scan(BLOCKS, &mut |key, bytes| {
            // A malformed block is deleted with the next one that is applied.
            kept.insert(key.to_vec(), MergedBlock::from_bytes(bytes).map_or(0, |block| block.block.header.height));
            ControlFlow::Continue(())
        })?;
        Ok(Blocks { ledger: Arc::clone(ledger), kept: Mutex::new(kept), proposed: Mutex::default() })
    }

    /// Keep a block until the chain reaches its height. The write is not synced, because the log entry that names the
    /// block is written later, and synced.
    pub(crate) fn keep(&self, block: &MergedBlock) -> Result<(), LedgerError> {
        let key = key(&block.block.hash());
        self.ledger.write_local(&[(key.clone(), Some(block.to_bytes()))])?;
        self.kept.lock().insert(key, block.block.header.height);
        Ok(())
    }

    /// Get a block that is not part of the chain yet.
    pub(crate) fn get(&self, hash: &BlockHash) -> Result<Option<MergedBlock>, LedgerError> {
        let Some(bytes) = self.ledger.local(&key(hash))? else { return Ok(None) };
        MergedBlock::from_bytes(&bytes)
            .map(Some)
            .map_err(|error| LedgerError::Refused(format!("a kept block is {error}")))
    }

    pub(crate) fn is_kept(&self, hash: &BlockHash) -> bool {
        self.kept.lock().contains_key(&key(hash))
    }

    /// Get a block, whether it is part of the chain or not.
    pub(crate) fn find(&self, hash: &BlockHash) -> Result<Option<MergedBlock>, LedgerError> {
        if let Some(block) = self.get(hash)? {
            return Ok(Some(block));
        }
        match self.ledger.block_by_hash(hash)? {
            Some(block) => self.ledger.merged_at(block.header.height),
            None => Ok(None),
        }
    }

    /// Get the rows that delete all kept blocks up to this height. They are not needed once the chain has this height.
    pub(crate) fn settled(&self, height: u64) -> Vec<Row> {
        self.kept.lock().iter().filter(|(_, kept)| **kept <= height).map(|(key, _)| (key.clone(), None)).collect()
    }

    /// Note that the rows of [`Blocks::settled`] were written.
    pub(crate) fn note_deleted(&self, rows: &[Row]) {
        let mut kept = self.kept.lock();
        for (key, _) in rows {
            kept.remove(key);
        }
    }

    /// Remember an encoded block, so that it can be sent together with its entry of raft's log.
    pub(crate) fn note_proposed(&self, hash: BlockHash, bytes: Vec<u8>) {
        let mut proposed = self.proposed.lock();
        if proposed.len() == FETCHED_SINGLY {
            proposed.pop_front();
        }
        proposed.push_back((hash, bytes));
    }

    /// Get an encoded block, if it is one of the last small ones that this node has proposed.
    pub(crate) fn proposed(&self, hash: &BlockHash) -> Option<Vec<u8>> {
        self.proposed.lock().iter().find(|(other, _)| other == hash).map(|(_, bytes)| bytes.clone())
    }
}

fn key(hash: &BlockHash) -> Vec<u8> {
    [BLOCKS, &hash.0].concat()
}
