//! One node of a cluster. It sends its pending transactions to the master, and answers the other nodes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use openraft::raft::AppendEntriesResponse;
use openraft::{Config, SnapshotPolicy};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use wizefs_ledger::block::CertificateKind;
use wizefs_ledger::{BucketId, Hash, Ledger, LedgerError};

use crate::blocks::Blocks;
use crate::contacts::Contacts;
use crate::disk::Disk;
use crate::log::{Log, ROWS, VOTE, begin_as, ordered, pack, term_and_index, unpack};
use crate::machine::{Chain, voters_in};
use crate::message::{Message, PeerError, Peers, Reply, pack_lane, refused};
use crate::network::{Network, ordered_by, unpack_append};
use crate::runtime::{Ordered, Raft, blocking};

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
    /// On a far link, a node waits for at least three round trips.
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
const BLOCKS_AT_ONCE: usize = 1 << 20;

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
    pub(crate) disk: Arc<Disk>,
    pub(crate) blocks: Arc<Blocks>,
    pub(crate) contacts: Arc<Contacts>,
    /// The term and the last index of raft's log when this node started.
    pub(crate) found_at_start: (u64, Option<u64>),
    /// Held while blocks are fetched for a message of the master.
    pub(crate) fetching: tokio::sync::Mutex<()>,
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
    pub(crate) ended: watch::Sender<bool>,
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
        let config = config(timing).validate().map_err(|error| failed(&error))?;
        blocking(|| begin_as(me, &ledger))?;
        let is_first = blocking(|| has_sealed_alone(me, &ledger))?;
        let found_at_start = blocking(|| term_and_index(&ledger))?;
        let disk = Disk::new(Arc::clone(&ledger));
        let blocks = Arc::new(blocking(|| Blocks::load(&ledger))?);
        let contacts = Arc::new(Contacts::new());
        let chain = Chain::new(&disk, &blocks, &peers, listener);
        let network = Network {
            peers: Arc::clone(&peers),
            blocks: Arc::clone(&blocks),
            contacts: Arc::clone(&contacts),
            unsynced: Arc::clone(&chain.unsynced),
            heartbeat: timing.heartbeat,
        };
        let log = Log::new(me, &disk, &chain.unsynced);
        let raft = Raft::new(me, Arc::new(config), network, log, chain.clone()).await;
        let raft = raft.map_err(|error| failed(&error))?;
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
            disk,
            blocks,
            contacts,
            found_at_start,
            fetching: tokio::sync::Mutex::default(),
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
        tokio::spawn(Arc::clone(&cluster).until_ended(Cluster::guard_office));
        tokio::spawn(Arc::clone(&cluster).until_ended(Cluster::look_for_majority));
        tokio::spawn(Arc::clone(&cluster).until_ended(|cluster| async move { cluster.disk.watch().await }));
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
        self.contacts.set_withdrawn(true);
        self.disk.close();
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
        let blocks = Blocks::load(ledger)?;
        for Ordered { hash, .. } in ordered(ledger)? {
            if let Some(block) = blocks.get(&Hash(hash))? {
                ledger.adopt(&block, &[])?;
            }
        }
        Ok(())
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

    /// Get the numbers of the nodes that have a vote.
    pub fn voters(&self) -> Vec<u64> {
        self.raft.metrics().borrow().membership_config.voter_ids().collect()
    }

    /// Note that a node has greeted this one. If it was away, the master calls it at once.
    pub fn note_greeting(&self, from: u64) {
        self.contacts.note_greeting(from);
    }

    /// Answer a message from the node with number `from`.
    ///
    /// # Errors
    /// [`PeerError::Refused`] if the message is malformed, or this node cannot answer it.
    pub async fn answer(self: &Arc<Cluster>, from: u64, message: Message) -> Result<Reply, PeerError> {
        let must_write =
            matches!(message, Message::Append(_) | Message::Vote(_) | Message::CatchUp(_) | Message::Block(_));
        // Otherwise these messages would pile up until the disk works again.
        if must_write && let Some(why) = self.disk.trouble() {
            return Err(PeerError::Refused(why));
        }
        match message {
            Message::Append(bytes) => self.append(from, &bytes).await,
            Message::Vote(bytes) => {
                let rpc = unpack(&bytes).map_err(refused)?;
                self.raft.vote(rpc).await.map(|reply| pack(&reply)).map_err(refused)
            }
            Message::CatchUp(bytes) => self.catch_up(from, unpack(&bytes).map_err(refused)?).await,
            Message::Block(bytes) => self.keep_blocks(&[bytes]).map(|()| Vec::new()),
            Message::GetBlock(hash) => {
                let found = self.disk.run(|_| self.blocks.find(&hash)).map_err(refused)?;
                found.map(|block| block.to_bytes()).ok_or_else(|| refused(format!("there is no block {hash}")))
            }
            Message::GetBlocks(after) => blocking(|| blocks_after(&self.ledger, after)).map_err(refused),
            Message::Lane(_) | Message::Mine | Message::Newest => self.answer_or_pass(from, message).await,
            Message::Passed(author, message) => self.as_master((author, from), *message).await,
            Message::Members => Ok(pack(&self.members())),
            Message::GetLane => Ok(pack_lane(&self.left_over())),
        }
    }

    /// Take entries of raft's log, or a heartbeat. An entry is confirmed only when its block is here.
    async fn append(self: &Arc<Cluster>, from: u64, bytes: &[u8]) -> Result<Reply, PeerError> {
        let (rpc, attachment) = unpack_append(bytes)?;
        self.keep_blocks(&attachment.blocks)?;
        self.have_blocks(from, ordered_by(&rpc.entries)).await?;
        let reply = self.raft.append_entries(rpc).await.map_err(refused)?;
        if !matches!(reply, AppendEntriesResponse::HigherVote(_)) {
            self.contacts.note_master(Duration::from_millis(attachment.round_trip_ms));
            self.contacts.note_majority(Duration::from_millis(attachment.since_majority_ms));
        }
        Ok(pack(&reply))
    }
}

fn config(timing: Timing) -> Config {
    Config {
        cluster_name: "wizefs".into(),
        heartbeat_interval: timing.heartbeat.as_millis() as u64,
        election_timeout_min: timing.patience.0.as_millis() as u64,
        election_timeout_max: timing.patience.1.as_millis() as u64,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(LOG_LENGTH),
        max_in_snapshot_log_to_keep: LOG_KEPT,
        replication_lag_threshold: 2 * LOG_LENGTH,
        ..Config::default()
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
        // A block under stake is worth nothing without its certificate, so the engine sends those.
        let Some(block) = ledger.merged_at(height)?.filter(|merged| !merged.block.header.is_staked()) else { break };
        size += block.transactions.iter().map(Vec::len).sum::<usize>();
        blocks.push(block);
        if size >= BLOCKS_AT_ONCE {
            break;
        }
    }
    borsh::to_vec(&blocks).map_err(|error| LedgerError::Refused(error.to_string()))
}
