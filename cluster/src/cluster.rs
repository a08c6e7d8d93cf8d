//! One node of a cluster. It sends its pending transactions to the master, and answers the other nodes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use openraft::storage::Snapshot;
use openraft::{Config, EntryPayload, SnapshotPolicy};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use wizefs_ledger::block::CertificateKind;
use wizefs_ledger::{BucketId, Hash, Ledger, LedgerError, MergedBlock};

use crate::blocks::Blocks;
use crate::log::{Log, ROWS, VOTE, begin_as, pack, unpack};
use crate::machine::{Chain, voters_in};
use crate::message::{Message, PeerError, Peers, Reply, pack_lane};
use crate::network::{CatchUp, Network};
use crate::runtime::{Ordered, Raft, Types, blocking};

/// Receives the results of sealing with other nodes.
pub trait Listener: Send + Sync + 'static {
    /// A block was added to the chain. `changes` has the last change in each bucket that it made final for this node.
    fn adopted(&self, changes: &[(BucketId, u64)]);

    /// The nodes agreed on a block that this node cannot write, so it no longer follows them.
    fn disagrees(&self, why: &str);
}

/// How long nodes wait for one another.
#[derive(Debug, Clone, Copy)]
pub struct Timing {
    /// Interval between heartbeats of the master.
    pub heartbeat: Duration,
    /// Limits of a node's random wait before an election. If a master is silent, openraft first waits for the maximum, too.
    pub patience: (Duration, Duration),
    /// Time after which pending transactions, and requests for a block, are sent again.
    pub again: Duration,
    /// Time after which a voter that is away gives its vote to a node that has none.
    pub away: Duration,
}

impl Default for Timing {
    fn default() -> Timing {
        Timing {
            heartbeat: Duration::from_millis(400),
            patience: (Duration::from_millis(800), Duration::from_millis(1200)),
            again: Duration::from_secs(3),
            away: Duration::from_secs(24 * 60 * 60),
        }
    }
}

/// Raft takes a snapshot after `LOG_LENGTH` entries of its log, and deletes older ones. `LOG_KEPT` of them stay for
/// nodes that are slightly behind.
const LOG_LENGTH: u64 = 500;
const LOG_KEPT: u64 = 100;
/// Once the blocks in an answer have this size in bytes, no further block is added.
const BLOCKS_AT_ONCE: usize = 8 << 20;

/// Pending transactions by their author and the node that sent them.
type Lanes = BTreeMap<(u64, u64), Vec<Vec<u8>>>;

/// This node as a member of a cluster.
pub struct Cluster {
    pub(crate) me: u64,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) raft: Raft,
    pub(crate) peers: Arc<dyn Peers>,
    pub(crate) timing: Timing,
    pub(crate) chain: Chain,
    /// What the master merges next.
    pub(crate) lanes: Mutex<Lanes>,
    /// Signalled when the master has something to merge.
    pub(crate) work: Notify,
    /// Whether a block was requested even if nothing is pending.
    pub(crate) mine: Mutex<bool>,
    /// Own pending transactions below this number may be sent to other nodes, because the data that they describe is on
    /// disk.
    pub(crate) ready: AtomicU64,
    /// Signalled when `ready` grows.
    pub(crate) handing: Notify,
    /// Whether no node took the pending transactions when they were last sent.
    pub(crate) is_stuck: AtomicBool,
    /// A node through which this one reaches the master, and since when.
    pub(crate) detour: Mutex<Option<(u64, Instant)>>,
    ended: watch::Sender<bool>,
    /// The runtime of its tasks.
    pub(crate) runtime: Handle,
}

impl Cluster {
    /// Start node `me` of the cluster on the caller's tokio runtime.
    ///
    /// # Errors
    /// Raft's rows cannot be read or written.
    pub async fn start(
        me: u64,
        ledger: Arc<Ledger>,
        peers: Arc<dyn Peers>,
        listener: Arc<dyn Listener>,
        timing: Timing,
    ) -> Result<Arc<Cluster>, LedgerError> {
        let failed = |error: &dyn std::fmt::Display| LedgerError::Refused(format!("raft does not start: {error}"));
        let config = Config {
            cluster_name: "wizefs".into(),
            heartbeat_interval: timing.heartbeat.as_millis() as u64,
            election_timeout_min: timing.patience.0.as_millis() as u64,
            election_timeout_max: timing.patience.1.as_millis() as u64,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(LOG_LENGTH),
            max_in_snapshot_log_to_keep: LOG_KEPT,
            replication_lag_threshold: 2 * LOG_LENGTH,
            ..Config::default()
        };
        let config = config.validate().map_err(|error| failed(&error))?;
        blocking(|| begin_as(me, &ledger))?;
        let is_first = blocking(|| has_sealed_alone(me, &ledger))?;
        let grown = watch::Sender::new(ledger.tip().header.height);
        let chain = Chain { ledger: Arc::clone(&ledger), peers: Arc::clone(&peers), listener, grown };
        let (network, log) = (Network(Arc::clone(&peers)), Log(Arc::clone(&ledger)));
        let raft =
            Raft::new(me, Arc::new(config), network, log, chain.clone()).await.map_err(|error| failed(&error))?;
        if is_first {
            let alone = BTreeMap::from([(me, openraft::EmptyNode::new())]);
            raft.initialize(alone).await.map_err(|error| failed(&error))?;
        }
        let cluster = Arc::new(Cluster {
            me,
            ledger,
            raft,
            peers,
            timing,
            chain,
            lanes: Mutex::default(),
            work: Notify::new(),
            mine: Mutex::default(),
            ready: AtomicU64::new(0),
            handing: Notify::new(),
            is_stuck: AtomicBool::new(false),
            detour: Mutex::default(),
            ended: watch::Sender::new(false),
            runtime: Handle::current(),
        });
        tokio::spawn(Arc::clone(&cluster).until_ended(Cluster::hand_in));
        tokio::spawn(Arc::clone(&cluster).until_ended(Cluster::merge));
        tokio::spawn(Arc::clone(&cluster).until_ended(Cluster::collect));
        tokio::spawn(Arc::clone(&cluster).until_ended(Cluster::keep_members));
        Ok(cluster)
    }

    async fn until_ended<F: Future<Output = ()>>(self: Arc<Cluster>, work: impl FnOnce(Arc<Cluster>) -> F) {
        let mut ended = self.ended.subscribe();
        tokio::select! {
            () = work(Arc::clone(&self)) => {}
            _ = ended.wait_for(|ended| *ended) => {}
        }
    }

    /// Stop taking part in the cluster.
    pub async fn stop(&self) {
        self.ended.send_replace(true);
        if let Err(error) = self.raft.shutdown().await {
            tracing::warn!(%error, "raft ended badly");
        }
    }

    /// Delete raft's rows from this ledger, because the chain does not need them. Call [`Cluster::stop`] first.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn clear(ledger: &Ledger) -> Result<(), LedgerError> {
        ledger.clear_local(ROWS)
    }

    /// Whether this ledger says that its node is the only one with a vote.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn has_only_vote(me: u64, ledger: &Ledger) -> Result<bool, LedgerError> {
        Ok(voters_in(ledger)? == [me])
    }

    /// Adopt the ordered blocks that this node has, but that are not part of its chain. The lost majority may already
    /// have treated them as final. Call [`Cluster::stop`] first.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn adopt_ordered(ledger: &Arc<Ledger>) -> Result<(), LedgerError> {
        let blocks = Blocks(Arc::clone(ledger));
        for Ordered { hash, .. } in Log(Arc::clone(ledger)).ordered()? {
            if let Some(block) = blocks.get(&Hash(hash))? {
                ledger.adopt(&block, &[])?;
            }
        }
        Ok(())
    }

    /// Fetch the blocks that this node lacks from the other nodes. A node needs this if it was away for so long that it
    /// does not know the present nodes, and the master does not reach it.
    pub async fn look_for_blocks(&self) {
        let others = self.ledger.nodes().map(|nodes| nodes.list).unwrap_or_default();
        for node in others.iter().filter(|node| node.number != self.me) {
            if let Err(error) = self.chain.fetch_all(node.number).await {
                tracing::debug!(%error, node = node.number, "no blocks from there");
            }
        }
    }

    /// Get the number of this node.
    pub fn number(&self) -> u64 {
        self.me
    }

    /// Get the numbers of raft's members, with and without a vote.
    pub fn members(&self) -> Vec<u64> {
        self.raft.metrics().borrow().membership_config.nodes().map(|(number, _)| *number).collect()
    }

    /// Whether this node is still a member according to the first other node that answers. Returns false if none
    /// answers.
    pub async fn is_counted(&self) -> bool {
        for node in self.members().into_iter().filter(|node| *node != self.me) {
            if let Ok(reply) = self.peers.ask(node, Message::Members).await {
                return unpack::<Vec<u64>>(&reply).is_ok_and(|members| members.contains(&self.me));
            }
        }
        false
    }

    /// Get the number of the master, if a majority follows one.
    pub fn master(&self) -> Option<u64> {
        self.raft.metrics().borrow().current_leader
    }

    /// Get the numbers of the nodes that have a vote.
    pub fn voters(&self) -> Vec<u64> {
        self.raft.metrics().borrow().membership_config.voter_ids().collect()
    }

    /// Answer a message from the node with number `from`.
    ///
    /// # Errors
    /// [`PeerError::Refused`] if the message is malformed, or this node cannot answer it.
    pub async fn answer(self: &Arc<Cluster>, from: u64, message: Message) -> Result<Reply, PeerError> {
        let refuse = |error: &dyn std::fmt::Display| PeerError::Refused(error.to_string());
        match message {
            Message::Append(bytes) => {
                let rpc: openraft::raft::AppendEntriesRequest<Types> =
                    unpack(&bytes).map_err(|error| refuse(&error))?;
                for entry in &rpc.entries {
                    if let EntryPayload::Normal(ordered) = &entry.payload {
                        self.have_block(from, ordered.height, Hash(ordered.hash)).await?;
                    }
                }
                self.raft.append_entries(rpc).await.map(|reply| pack(&reply)).map_err(|error| refuse(&error))
            }
            Message::Vote(bytes) => {
                let rpc = unpack(&bytes).map_err(|error| refuse(&error))?;
                self.raft.vote(rpc).await.map(|reply| pack(&reply)).map_err(|error| refuse(&error))
            }
            Message::CatchUp(bytes) => self.catch_up(from, unpack(&bytes).map_err(|error| refuse(&error))?).await,
            Message::Block(bytes) => {
                let block = MergedBlock::from_bytes(&bytes).map_err(|error| refuse(&error))?;
                let kept = blocking(|| self.keep_block(&block));
                kept.map(|()| Vec::new()).map_err(|error| refuse(&error))
            }
            Message::GetBlock(hash) => {
                let found =
                    blocking(|| Blocks(Arc::clone(&self.ledger)).find(&hash)).map_err(|error| refuse(&error))?;
                found
                    .map(|block| block.to_bytes())
                    .ok_or_else(|| PeerError::Refused(format!("there is no block {hash}")))
            }
            Message::GetBlocks(after) => blocking(|| blocks_after(&self.ledger, after)).map_err(|error| refuse(&error)),
            Message::Lane(_) | Message::Mine | Message::Newest => self.answer_or_pass(from, message).await,
            Message::Passed(author, message) => self.as_master((author, from), *message).await,
            Message::Members => Ok(pack(&self.members())),
            Message::GetLane => Ok(pack_lane(&self.left_over())),
        }
    }

    /// Keep a block until it is ordered. Ignore it if the chain already has its height.
    fn keep_block(&self, block: &MergedBlock) -> Result<(), LedgerError> {
        match block.block.header.height > self.ledger.tip().header.height {
            true => Blocks(Arc::clone(&self.ledger)).keep(block),
            false => Ok(()),
        }
    }

    /// Fetch an ordered block from the node `from`, if it is not here. The fetch continues even if that node stops
    /// waiting for the answer, so the block is here when it asks again.
    async fn have_block(self: &Arc<Cluster>, from: u64, height: u64, hash: Hash) -> Result<(), PeerError> {
        let refuse = |error: &dyn std::fmt::Display| PeerError::Refused(error.to_string());
        let blocks = Blocks(Arc::clone(&self.ledger));
        if height <= self.ledger.tip().header.height
            || blocking(|| blocks.has(&hash)).map_err(|error| refuse(&error))?
        {
            return Ok(());
        }
        let cluster = Arc::clone(self);
        let fetched = tokio::spawn(async move {
            let reply = match cluster.peers.ask(from, Message::GetBlock(hash)).await {
                // If another block took its height, the master has deleted it. Then that other block is needed.
                Err(PeerError::Refused(_)) => {
                    return cluster.chain.fetch(&[from], height).await.map_err(|e| refuse(&e));
                }
                reply => reply?,
            };
            let block = MergedBlock::from_bytes(&reply).map_err(|error| PeerError::Refused(error.to_string()))?;
            if block.block.hash() != hash {
                return Err(PeerError::Refused("the answer contains another block".into()));
            }
            blocking(|| blocks.keep(&block)).map_err(|error| PeerError::Refused(error.to_string()))
        });
        fetched.await.map_err(|error| refuse(&error))?
    }

    /// Fetch the blocks that this node lacks from the master, then continue with raft's log from there. This node
    /// starts no election during the fetch.
    async fn catch_up(self: &Arc<Cluster>, from: u64, to: CatchUp) -> Result<Reply, PeerError> {
        let cluster = Arc::clone(self);
        let done = tokio::spawn(async move {
            cluster.raft.runtime_config().elect(false);
            let fetched = cluster.chain.fetch(&[from], to.up_to.0).await;
            cluster.raft.runtime_config().elect(true);
            fetched.map_err(|error| PeerError::Refused(error.to_string()))?;
            let snapshot = Snapshot { meta: to.meta, snapshot: Box::new(to.up_to) };
            let reply = cluster.raft.install_full_snapshot(to.vote, snapshot).await;
            reply.map(|reply| pack(&reply)).map_err(|error| PeerError::Refused(error.to_string()))
        });
        done.await.map_err(|error| PeerError::Refused(error.to_string()))?
    }
}

/// Whether this node must create the cluster: it sealed the last block alone, and has never voted.
fn has_sealed_alone(me: u64, ledger: &Ledger) -> Result<bool, LedgerError> {
    let last = ledger.tip().header;
    let wallet = ledger.nodes().and_then(|nodes| Some(nodes.get(me)?.wallet));
    let is_sealer = Some(ledger.first_key(&last.sealer)?) == wallet;
    Ok(last.certificate == CertificateKind::Solo && is_sealer && ledger.local(VOTE)?.is_none())
}

/// Get the blocks above a height, as many as fit into one answer to [`Message::GetBlocks`].
///
/// # Errors
/// See [`LedgerError`].
pub fn blocks_after(ledger: &Ledger, after: u64) -> Result<Reply, LedgerError> {
    let (mut blocks, mut size) = (Vec::new(), 0);
    for height in after.saturating_add(1)..=ledger.tip().header.height {
        let Some(block) = ledger.merged_at(height)? else { break };
        size += block.transactions.iter().map(Vec::len).sum::<usize>();
        blocks.push(block);
        if size >= BLOCKS_AT_ONCE {
            break;
        }
    }
    borsh::to_vec(&blocks).map_err(|error| LedgerError::Refused(error.to_string()))
}
