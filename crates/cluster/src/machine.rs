//! The chain as raft's state machine. It adopts the blocks that raft has ordered.

#![expect(clippy::result_large_err, reason = "openraft prescribes this error")]

use std::collections::BTreeSet;
use std::sync::Arc;

use openraft::storage::{RaftStateMachine, Snapshot};
use openraft::{EntryPayload, Membership, OptionalSend, RaftSnapshotBuilder, SnapshotMeta, StorageIOError};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::task::JoinSet;
use wizefs_ledger::{Adopted, BucketId, Hash, Ledger, LedgerError, MergedBlock, Row};

use crate::blocks::Blocks;
use crate::cluster::Listener;
use crate::disk::Disk;
use crate::log::{pack, stored};
use crate::message::{Message, Peers, unpack_blocks};
use crate::runtime::{Entry, LogId, Ordered, Outcome, StorageError, StoredMembership, Types, UpTo, blocking};
use crate::unsynced::Unsynced;

const APPLIED: &[u8] = b"raft/applied";
/// How often a node is asked for blocks before a fetch fails.
const TRIES: usize = 3;

/// How far raft's log is applied. This row is written together with the block of the last applied entry.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Applied {
    last: Option<LogId>,
    members: StoredMembership,
}

/// Get the nodes that have a vote, as of the last entry that was applied.
pub(crate) fn voters_in(ledger: &Ledger) -> Result<Vec<u64>, LedgerError> {
    let applied: Option<Applied> = stored(ledger, APPLIED)?;
    Ok(applied.map(|applied| applied.members.voter_ids().collect()).unwrap_or_default())
}

/// The row of a node that has applied the log up to `last`, and is its only member.
pub(crate) fn row_of_only_member(me: u64, last: LogId) -> Row {
    let members = Membership::new(vec![BTreeSet::from([me])], None);
    let applied = Applied { last: Some(last), members: StoredMembership::new(Some(last), members) };
    (APPLIED.to_vec(), Some(pack(&applied)))
}

#[derive(Clone)]
pub(crate) struct Chain {
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) disk: Arc<Disk>,
    pub(crate) blocks: Arc<Blocks>,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) listener: Arc<dyn Listener>,
    /// Height of the last block.
    pub(crate) grown: watch::Sender<u64>,
    pub(crate) unsynced: Arc<Unsynced>,
    /// The row that this value last wrote, so that the next entry need not read it.
    written: Option<Applied>,
}

impl Chain {
    pub(crate) fn new(
        disk: &Arc<Disk>,
        blocks: &Arc<Blocks>,
        peers: &Arc<dyn Peers>,
        listener: Arc<dyn Listener>,
    ) -> Chain {
        Chain {
            ledger: Arc::clone(&disk.ledger),
            disk: Arc::clone(disk),
            blocks: Arc::clone(blocks),
            peers: Arc::clone(peers),
            listener,
            grown: watch::Sender::new(disk.ledger.tip().header.height),
            unsynced: Unsynced::new(disk),
            written: None,
        }
    }

    async fn applied(&self) -> Result<Applied, StorageError> {
        let applied = self.disk.retry(|ledger| stored(ledger, APPLIED)).await;
        applied.map(Option::unwrap_or_default).map_err(|error| StorageIOError::read_state_machine(&error).into())
    }

    /// Apply an entry of raft's log. Returns whether its block is part of the chain now, and true for an entry without
    /// a block.
    async fn apply_one(&self, entry: Entry, applied: &mut Applied) -> Result<bool, LedgerError> {
        self.unsynced.sync_through(entry.log_id.index).await?;
        applied.last = Some(entry.log_id);
        if let EntryPayload::Membership(members) = &entry.payload {
            applied.members = StoredMembership::new(Some(entry.log_id), members.clone());
        }
        let row = (APPLIED.to_vec(), Some(pack(&*applied)));
        let EntryPayload::Normal(Ordered { height, hash }) = entry.payload else {
            self.disk.retry(|ledger| ledger.write_local(std::slice::from_ref(&row))).await?;
            return Ok(true);
        };
        let mut rows = self.blocks.settled(height);
        rows.push(row);
        let applied = self.disk.retry(|ledger| self.write_ordered(ledger, height, &Hash(hash), &rows)).await?;
        self.blocks.note_deleted(&rows);
        Ok(applied)
    }

    /// Write an ordered block and private rows. Returns whether the block is part of the chain now.
    fn write_ordered(&self, ledger: &Ledger, height: u64, hash: &Hash, rows: &[Row]) -> Result<bool, LedgerError> {
        if ledger.tip().header.height >= height {
            // This node fetched the block without raft, or another block took its height.
            ledger.write_local(rows)?;
        } else {
            let missing = || LedgerError::Refused(format!("block {height} was ordered, but is not here"));
            let block = self.blocks.get(hash)?.ok_or_else(missing)?;
            let adopted = ledger.adopt_logged(&block, rows);
            if let Err(error @ LedgerError::Refused(_)) = &adopted {
                // The other nodes agreed on this block, so either this node is wrong, or they are.
                self.listener.disagrees(&error.to_string());
            }
            if let Adopted::Written(changes) = adopted? {
                self.announce(&changes);
                return Ok(true);
            }
        }
        // A write that the disk reported as failed may have added the block.
        if *self.grown.borrow() < ledger.tip().header.height {
            self.announce(&[]);
        }
        Ok(ledger.block_by_hash(hash)?.is_some())
    }

    /// Notify the node and the waiting tasks that the chain has grown.
    fn announce(&self, changes: &[(BucketId, u64)]) {
        self.listener.adopted(changes);
        self.grown.send_replace(self.ledger.tip().header.height);
    }

    /// Fetch the blocks up to a height from a node.
    pub(crate) async fn fetch(&self, node: u64, height: u64) -> Result<(), LedgerError> {
        let mut why = format!("node {node} does not have them");
        for _ in 0..TRIES {
            match self.fetch_available(node, height).await {
                Ok(()) if self.ledger.tip().header.height >= height => return Ok(()),
                Ok(()) => {}
                Err(LedgerError::Refused(error)) => why = error,
                Err(error) => return Err(error),
            }
        }
        Err(LedgerError::Refused(format!("cannot fetch the blocks up to {height}: {why}")))
    }

    /// Fetch blocks from a node until the chain has this height, or the node has no more. Every block in a node's chain is
    /// final. The next answer is fetched while one is adopted.
    pub(crate) async fn fetch_available(&self, node: u64, height: u64) -> Result<(), LedgerError> {
        let tip = || self.ledger.tip().header.height;
        let mut asking = JoinSet::new();
        let mut ahead = None;
        while tip() < height {
            let last = tip();
            // The answer that was asked for is of no use if other blocks have arrived, or not all were valid.
            if ahead != Some(last) {
                asking = JoinSet::new();
                asking.spawn(ask_for_blocks(Arc::clone(&self.peers), node, last));
            }
            let Some(answer) = asking.join_next().await else { break };
            let blocks = answer.map_err(|error| LedgerError::Refused(error.to_string()))??;
            let Some(newest) = blocks.last().map(|merged| merged.block.header.height) else { break };
            ahead = (newest < height).then_some(newest);
            if ahead.is_some() {
                asking.spawn(ask_for_blocks(Arc::clone(&self.peers), node, newest));
            }
            self.disk.run(|ledger| self.adopt_fetched(ledger, &blocks))?;
            if tip() == last {
                return Err(LedgerError::Refused(format!("the blocks of node {node} do not follow block {last}")));
            }
        }
        Ok(())
    }

    /// Adopt the blocks of one answer, except those that have arrived in another way meanwhile.
    fn adopt_fetched(&self, ledger: &Ledger, blocks: &[MergedBlock]) -> Result<(), LedgerError> {
        if let Adopted::Written(changes) = ledger.adopt_all(blocks)? {
            self.announce(&changes);
        }
        Ok(())
    }
}

/// Ask a node for the blocks above a height.
async fn ask_for_blocks(peers: Arc<dyn Peers>, node: u64, after: u64) -> Result<Vec<MergedBlock>, LedgerError> {
    let reply = peers.ask(node, Message::GetBlocks(after)).await;
    let reply = reply.map_err(|error| LedgerError::Refused(error.to_string()))?;
    blocking(|| unpack_blocks(&reply)).ok_or_else(|| LedgerError::Refused("the answer does not contain blocks".into()))
}

impl RaftSnapshotBuilder<Types> for Chain {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>, StorageError> {
        // The height is read last, so that the blocks up to it contain at least what was applied.
        let Applied { last, members } = self.applied().await?;
        let height = self.ledger.tip().header.height;
        let snapshot_id = format!("{height}-{}", last.map_or(0, |last| last.index));
        let meta = SnapshotMeta { last_log_id: last, last_membership: members, snapshot_id };
        Ok(Snapshot { meta, snapshot: Box::new(UpTo(height)) })
    }
}

impl RaftStateMachine<Types> for Chain {
    type SnapshotBuilder = Chain;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), StorageError> {
        let Applied { last, members } = self.applied().await?;
        Ok((last, members))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<Outcome>, StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut applied = match self.written.take() {
            Some(applied) => applied,
            None => self.applied().await?,
        };
        let mut outcomes = Vec::new();
        for entry in entries {
            let log_id = entry.log_id;
            let outcome = self.apply_one(entry, &mut applied).await;
            outcomes.push(Outcome(outcome.map_err(|error| StorageIOError::apply(log_id, &error))?));
        }
        self.written = Some(applied);
        Ok(outcomes)
    }

    async fn get_snapshot_builder(&mut self) -> Chain {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<UpTo>, StorageError> {
        Ok(Box::default())
    }

    /// Only save the new position: `Cluster::answer` has already fetched the blocks.
    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, openraft::EmptyNode>,
        _: Box<UpTo>,
    ) -> Result<(), StorageError> {
        self.written = None;
        let applied = Applied { last: meta.last_log_id, members: meta.last_membership.clone() };
        let row = [(APPLIED.to_vec(), Some(pack(&applied)))];
        let written = self.disk.retry(|ledger| ledger.write_local(&row).and_then(|()| ledger.sync())).await;
        written.map_err(|error| StorageIOError::write_snapshot(Some(meta.signature()), &error).into())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>, StorageError> {
        let applied = self.applied().await?;
        if applied.last.is_none() {
            return Ok(None);
        }
        self.build_snapshot().await.map(Some)
    }
}
