//! Gets the blocks that this node lacks from the master, or from any other node.

use std::sync::Arc;

use openraft::storage::Snapshot;
use wizefs_ledger::{Hash, MergedBlock};

use crate::cluster::Cluster;
use crate::log::pack;
use crate::message::{Message, PeerError, Reply, refused};
use crate::network::CatchUp;
use crate::runtime::Ordered;

/// If more ordered blocks than this are missing, the final ones are fetched together and adopted without raft.
pub(crate) const FETCHED_SINGLY: usize = 8;

impl Cluster {
    /// Fetch the blocks that this node lacks from the other nodes. A node needs this if it was away for so long that it
    /// does not know the present nodes, and the master does not reach it.
    pub async fn look_for_blocks(&self) {
        let others = self.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        for node in others.iter().filter(|node| node.number != self.me) {
            if self.is_fetching() || self.trouble().is_some() {
                return;
            }
            if let Err(error) = self.chain.fetch_available(node.number, u64::MAX).await {
                tracing::debug!(%error, node = node.number, "no blocks from there");
            }
        }
    }

    /// Whether this node fetches blocks for a message of the master. It starts no election meanwhile.
    pub(crate) fn is_fetching(&self) -> bool {
        self.fetching.try_lock().is_err()
    }

    /// Keep blocks until they are ordered. Ignore those whose height the chain already has.
    pub(crate) fn keep_blocks(&self, blocks: &[Vec<u8>]) -> Result<(), PeerError> {
        for bytes in blocks {
            let block = MergedBlock::from_bytes(bytes).map_err(refused)?;
            if block.block.header.height > self.ledger.tip().header.height {
                self.disk.run(|_| self.blocks.keep(&block)).map_err(refused)?;
                self.check_ahead(block);
            }
        }
        Ok(())
    }

    /// If writers on this node wait, check a block while its entry is synced and committed. A failure happens again when the
    /// block is applied, and is reported then.
    fn check_ahead(&self, block: MergedBlock) {
        if self.ledger.pending().count() > 0 {
            let disk = Arc::clone(&self.disk);
            tokio::spawn(async move { disk.run(|ledger| ledger.check_ahead(&block)) });
        }
    }

    fn lacks(&self, ordered: &Ordered) -> bool {
        !self.blocks.is_kept(&Hash(ordered.hash)) && ordered.height > self.ledger.tip().header.height
    }

    /// Fetch those of the ordered blocks that are not here from the node `from`. The fetch continues even if that node stops
    /// waiting for the answer, so the blocks are here when it asks again.
    pub(crate) async fn have_blocks(self: &Arc<Cluster>, from: u64, ordered: Vec<Ordered>) -> Result<(), PeerError> {
        if !ordered.iter().any(|block| self.lacks(block)) {
            return Ok(());
        }
        let cluster = Arc::clone(self);
        let fetched = async move { cluster.until_next_vote(cluster.fetch_ordered(from, ordered)).await };
        tokio::spawn(fetched).await.map_err(refused)?
    }

    /// Give up a fetch at an election. The old master's disk may hang, and the new one's fetch would wait behind this one.
    async fn until_next_vote<T>(&self, fetch: impl Future<Output = Result<T, PeerError>>) -> Result<T, PeerError> {
        let mut metrics = self.raft.server_metrics();
        let vote = *metrics.borrow().vote.leader_id();
        tokio::select! {
            fetched = fetch => fetched,
            _ = metrics.wait_for(|now| *now.vote.leader_id() != vote) => Err(refused("another master is elected")),
        }
    }

    async fn fetch_ordered(&self, from: u64, mut ordered: Vec<Ordered>) -> Result<(), PeerError> {
        let _one_at_a_time = self.fetching.lock().await;
        ordered.retain(|block| self.lacks(block));
        if let Some(last) = ordered.last().filter(|_| ordered.len() > FETCHED_SINGLY)
            && let Err(error) = self.chain.fetch_available(from, last.height).await
        {
            // If a block is invalid, raft applies it after the fetch below, and that reports the disagreement.
            tracing::debug!(%error, "the ordered blocks are fetched one by one");
        }
        for block in ordered {
            if self.lacks(&block) {
                self.fetch_one(from, block).await?;
            }
        }
        Ok(())
    }

    async fn fetch_one(&self, from: u64, Ordered { height, hash }: Ordered) -> Result<(), PeerError> {
        let reply = match self.peers.ask(from, Message::GetBlock(Hash(hash))).await {
            // If another block took its height, the master has deleted it. Then that other block is needed.
            Err(PeerError::Refused(_)) => return self.chain.fetch(from, height).await.map_err(refused),
            reply => reply?,
        };
        let block = MergedBlock::from_bytes(&reply).map_err(refused)?;
        if block.block.hash() != Hash(hash) {
            return Err(refused("the answer contains another block"));
        }
        self.disk.run(|_| self.blocks.keep(&block)).map_err(refused)
    }

    /// Fetch the blocks that this node lacks from the master, then continue with raft's log from there.
    pub(crate) async fn catch_up(self: &Arc<Cluster>, from: u64, to: CatchUp) -> Result<Reply, PeerError> {
        let cluster = Arc::clone(self);
        let done = tokio::spawn(async move {
            let fetch = async {
                let one_at_a_time = cluster.fetching.lock().await;
                cluster.chain.fetch(from, to.up_to.0).await.map(|()| one_at_a_time).map_err(refused)
            };
            let _one_at_a_time = cluster.until_next_vote(fetch).await?;
            let snapshot = Snapshot { meta: to.meta, snapshot: Box::new(to.up_to) };
            cluster.raft.install_full_snapshot(to.vote, snapshot).await.map(|reply| pack(&reply)).map_err(refused)
        });
        done.await.map_err(refused)?
    }
}
