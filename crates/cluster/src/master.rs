//! The master's work. It merges the transactions of all nodes into one block after another.

use std::sync::Arc;
use std::time::Duration;

use openraft::error::{ClientWriteError, RaftError};
use tokio::sync::mpsc;
use wizefs_ledger::{LedgerError, Standing};

use crate::cluster::Cluster;
use crate::message::Message;
use crate::network::ATTACHED_BYTES;
use crate::runtime::Ordered;

/// How long the master waits until a majority has received a large block. Then the block is ordered anyway, and the other
/// nodes fetch it.
const HEAD_START: Duration = Duration::from_secs(5);

impl Cluster {
    pub(crate) async fn merge(self: Arc<Cluster>) {
        // The term for which this node has applied everything that was ordered before.
        let mut settled = None;
        loop {
            if self.lanes.lock().is_empty() && !*self.mine.lock() {
                self.work.notified().await;
                continue;
            }
            let may_seal = self.ledger.standing() != Standing::Gone;
            if self.elected() != Some(self.me) || !may_seal {
                // The nodes will send their transactions to the new master.
                self.lanes.lock().clear();
                *self.mine.lock() = false;
                continue;
            }
            let term = self.raft.metrics().borrow().current_term;
            if settled != Some(term) {
                if let Err(error) = self.confirm_office().await {
                    tracing::debug!(%error, "cannot confirm that this node is the master");
                    tokio::time::sleep(self.timing.heartbeat).await;
                    continue;
                }
                settled = Some(term);
            }
            if let Err(error) = self.merge_once(term).await {
                tracing::warn!(%error, "cannot merge the nodes' transactions into a block");
                settled = None;
                tokio::time::sleep(self.timing.heartbeat).await;
            }
        }
    }

    async fn merge_once(&self, term: u64) -> Result<(), LedgerError> {
        let mut lanes: Vec<_> = std::mem::take(&mut *self.lanes.lock()).into_values().collect();
        let is_always = std::mem::take(&mut *self.mine.lock());
        // Short lanes come first, so that a node with many transactions does not delay the others.
        lanes.sort_by_key(Vec::len);
        let proposed = self.disk.run(|ledger| {
            let block = ledger.propose(&lanes, is_always)?;
            block.map(|block| self.blocks.keep(&block).map(|()| block)).transpose()
        });
        let Some(block) = proposed? else { return Ok(()) };
        let hash = block.block.hash();
        match block.to_bytes() {
            bytes if bytes.len() <= ATTACHED_BYTES => self.blocks.note_proposed(hash, bytes),
            bytes => self.send_ahead(&bytes).await,
        }
        let ordered = Ordered { height: block.block.header.height, hash: hash.0 };
        self.chain.unsynced.set_useful(self.voters().len() > 1);
        let mut server = self.raft.server_metrics();
        tokio::select! {
            biased;
            written = self.raft.client_write(ordered) => match written {
                Ok(_) | Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => Ok(()),
                Err(error) => Err(LedgerError::Refused(error.to_string())),
            },
            // openraft never answers if this node is replaced, and later gets the entry through a snapshot.
            _ = server.wait_for(|now| now.vote.leader_id().get_term() > term) => Ok(()),
        }
    }

    /// Send a block to all other nodes. Returns when a majority of the voting nodes has it, or after [`HEAD_START`].
    async fn send_ahead(&self, bytes: &[u8]) {
        let metrics = self.raft.metrics().borrow().clone();
        let voters: Vec<u64> = metrics.membership_config.voter_ids().collect();
        let (received, mut receipts) = mpsc::unbounded_channel();
        for (node, _) in metrics.membership_config.nodes().filter(|(node, _)| **node != self.me) {
            let (node, peers, received) = (*node, Arc::clone(&self.peers), received.clone());
            let message = Message::Block(bytes.to_vec());
            tokio::spawn(async move {
                if peers.ask(node, message).await.is_ok() && received.send(node).is_err() {
                    tracing::trace!(node, "has a block after a majority had it");
                }
            });
        }
        drop(received);
        let majority = async {
            let mut have = usize::from(voters.contains(&self.me));
            while have <= voters.len() / 2 {
                let Some(node) = receipts.recv().await else { return };
                have += usize::from(voters.contains(&node));
            }
        };
        if tokio::time::timeout(HEAD_START, majority).await.is_err() {
            tracing::debug!("a block is ordered before a majority has it");
        }
    }
}
