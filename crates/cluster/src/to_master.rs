//! What a node sends to the master: its pending transactions, and questions that only the master can answer.
//!
//! If a node does not reach the master, any other node passes its messages on. If it reaches nobody, the master fetches its
//! transactions.

use crate::window::Window;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use wizefs_ledger::Pending;

use crate::cluster::Cluster;
use crate::message::{Message, PeerError, Reply, refused, unpack_lane};
use crate::runtime::blocking;

/// How long a node uses another one to reach the master, before it tries the direct way again.
const DETOUR: Duration = Duration::from_secs(60);
/// The slowest rate at which pending transactions are expected to arrive, in bytes a second.
const SLOWEST_RATE: u64 = 32 << 10;
/// How long the transactions of one node may delay a block.
const QUEUE_TIME: Duration = Duration::from_millis(1500);

impl Cluster {
    /// Send the pending transactions below `cut` to the master, and wait for at most `patience` until they are final.
    /// Returns whether they are. Their data must already be on disk.
    pub fn order(&self, cut: u64, patience: Duration) -> bool {
        self.hand_in_below(cut);
        self.ledger.wait_sealed(cut, patience)
    }

    /// As [`Cluster::order`], without waiting.
    pub fn hand_in_below(&self, cut: u64) {
        self.ready.fetch_max(cut, Ordering::AcqRel);
        self.handing.notify_one();
    }

    /// Whether the pending transactions below `cut` are already being sent to the master.
    pub fn is_handed_in(&self, cut: u64) -> bool {
        self.ready.load(Ordering::Acquire) >= cut
    }

    /// Ask the master for a block, even an empty one, and wait for it for at most `patience`. Returns whether it came.
    /// Tasks of the runtime must not call this, because it blocks.
    pub fn wait_for_block(&self, patience: Duration) -> bool {
        self.runtime.block_on(self.mine(patience))
    }

    async fn mine(&self, patience: Duration) -> bool {
        let mut grown = self.chain.grown.subscribe();
        grown.mark_unchanged();
        let asked = async {
            loop {
                if let Err(error) = self.ask_master(Message::Mine).await {
                    tracing::debug!(%error, "the master was not asked for a block");
                }
                if timeout(self.answer_timeout(), grown.changed()).await.is_ok() {
                    return;
                }
            }
        };
        timeout(patience, asked).await.is_ok()
    }

    /// Wait for at most `patience` until this node has every block that was final on any node before the call. Returns
    /// whether it has. Tasks of the runtime must not call this, because it blocks.
    pub fn wait_for_all(&self, patience: Duration) -> bool {
        let mut ended = self.ended.subscribe();
        self.runtime.block_on(async {
            tokio::select! {
                had = timeout(patience, self.have_all()) => had.is_ok(),
                _ = ended.wait_for(|ended| *ended) => false,
            }
        })
    }

    async fn have_all(&self) {
        loop {
            let newest = self.ask_master(Message::Newest).await.ok().and_then(|reply| reply.try_into().ok());
            if let Some(newest) = newest.map(u64::from_be_bytes) {
                // This does not fail, because the sender lives as long as `self`.
                let mut grown = self.chain.grown.subscribe();
                drop(grown.wait_for(|_| self.ledger.tip().header.height >= newest).await);
                return;
            }
            sleep(self.timing.heartbeat).await;
        }
    }

    /// Send this node's pending transactions to the master, and repeat that until they are sealed.
    pub(crate) async fn hand_in(self: Arc<Cluster>) {
        let mut grown = self.chain.grown.subscribe();
        let started = Instant::now();
        let mut window = Window::new(QUEUE_TIME);
        loop {
            let Pending { first, next } = self.ledger.pending();
            let ready = self.ready.load(Ordering::Acquire).min(next);
            if ready <= first {
                self.handing.notified().await;
                continue;
            }
            let mut server = self.raft.server_metrics();
            let master = server.borrow().current_leader;
            let height = *grown.borrow();
            // Replacing late statements waits for the disk.
            let lane = || self.ledger.lane(ready);
            let mut lane = if self.ledger.is_lane_late() { blocking(lane) } else { lane() };

            let sent_at = started.elapsed();
            let count = window.fitting(&lane, sent_at);
            let is_full = count < lane.len();
            lane.truncate(count);

            let sent = async {
                let lane = Message::Lane(lane);
                let patience = self.timeout_for(&lane);
                let is_taken = self.ask_master(lane).await.is_ok();
                self.is_stuck.store(!is_taken, Ordering::Release);
                sleep(if is_taken { patience } else { self.timing.heartbeat }).await;
            };
            // The next round checks again what is pending. A new master does not have what the old one took.
            tokio::select! {
                biased;
                _ = grown.wait_for(|now| self.ledger.pending().first > first || *now > height && self.ledger.is_lane_late()) => {}
                Ok(_) = server.wait_for(|now| now.current_leader != master) => {}
                () = sent => {}
            }

            let is_final = self.ledger.pending().first > first;
            if is_final || started.elapsed() > sent_at + self.answer_timeout() {
                window.note_delivery(sent_at, started.elapsed(), is_full && is_final);
            }
        }
    }

    /// Get the time to wait for the master, which may first have to ask the voters.
    fn answer_timeout(&self) -> Duration {
        self.timing.again + 4 * self.contacts.round_trip()
    }

    /// Get the time to wait until a message has reached the master, and is answered.
    fn timeout_for(&self, message: &Message) -> Duration {
        let bytes = match message {
            Message::Lane(lane) => lane.iter().map(|transaction| transaction.len() as u64).sum(),
            _ => 0,
        };
        self.answer_timeout() + Duration::from_secs(bytes / SLOWEST_RATE)
    }

    /// While no master reaches this node, ask through the others whether a majority follows one.
    pub(crate) async fn look_for_majority(self: Arc<Cluster>) {
        loop {
            sleep(self.timing.again).await;
            if self.contacts.since_majority() > self.timing.again && self.ask_master(Message::Newest).await.is_ok() {
                self.contacts.note_majority(Duration::ZERO);
            }
        }
    }

    /// Get the pending transactions, if no node took them.
    pub(crate) fn left_over(&self) -> Vec<Vec<u8>> {
        match self.is_stuck.load(Ordering::Acquire) {
            true => blocking(|| self.ledger.lane(self.ready.load(Ordering::Acquire))),
            false => Vec::new(),
        }
    }

    /// As the master, fetch the pending transactions of nodes that reach no other node, but are reachable.
    pub(crate) async fn collect(self: Arc<Cluster>) {
        loop {
            sleep(self.timing.again).await;
            if self.elected() != Some(self.me) {
                continue;
            }
            for node in self.members().into_iter().filter(|node| *node != self.me) {
                let cluster = Arc::clone(&self);
                tokio::spawn(async move {
                    let patience = cluster.timing.again + cluster.contacts.round_trip_to(node);
                    let asked = timeout(patience, cluster.peers.ask(node, Message::GetLane)).await;
                    let lane = asked.ok().and_then(Result::ok).and_then(|reply| unpack_lane(&reply));
                    if let Some(lane) = lane.filter(|lane| !lane.is_empty()) {
                        cluster.lanes.lock().insert((node, node), lane);
                        cluster.work.notify_one();
                    }
                });
            }
        }
    }

    /// Send a message to the master, through another node if the master is not reachable from here.
    async fn ask_master(&self, message: Message) -> Result<Reply, PeerError> {
        let master = self.elected();
        if master == Some(self.me) {
            return self.as_master((self.me, self.me), message).await;
        }
        let detour = self.detour.lock().filter(|(_, since)| since.elapsed() < DETOUR).map(|(node, _)| node);
        let others = self.ledger.nodes().into_iter().flat_map(|nodes| nodes.list).map(|node| node.number);
        let mut ways: Vec<u64> = detour.into_iter().chain(master).collect();
        ways.extend(others.filter(|node| *node != self.me && Some(*node) != detour && Some(*node) != master));
        let mut why = PeerError::Unreachable("no other node is known".into());
        for node in ways {
            match timeout(self.timeout_for(&message), self.peers.ask(node, message.clone())).await {
                Ok(Ok(reply)) => {
                    if Some(node) == master {
                        *self.detour.lock() = None;
                    } else if detour != Some(node) {
                        tracing::info!(node, "the master is not reachable from here: this node passes messages on");
                        *self.detour.lock() = Some((node, Instant::now()));
                    }
                    return Ok(reply);
                }
                Ok(Err(error)) => why = error,
                Err(_) => why = PeerError::Unreachable(format!("node {node} does not answer")),
            }
        }
        *self.detour.lock() = None;
        Err(why)
    }

    /// Answer a message for the master from the node `from`, or pass it on to the master.
    pub(crate) async fn answer_or_pass(&self, from: u64, message: Message) -> Result<Reply, PeerError> {
        match self.elected() {
            Some(master) if master == self.me => self.as_master((from, from), message).await,
            Some(master) if master != from => {
                let patience = self.timeout_for(&message);
                let passed = self.peers.ask(master, Message::Passed(from, Box::new(message)));
                timeout(patience, passed)
                    .await
                    .map_err(|_| PeerError::Unreachable("the master does not answer".into()))?
            }
            _ => Err(PeerError::Refused("this node does not know another master".into())),
        }
    }

    /// Answer a message of the node `author`, which the node `via` has sent. A false author harms nobody, because
    /// transactions are signed, and those that came through different nodes are kept apart.
    pub(crate) async fn as_master(&self, (author, via): (u64, u64), message: Message) -> Result<Reply, PeerError> {
        if self.elected() != Some(self.me) {
            return Err(PeerError::Refused("this node is not the master".into()));
        }
        match message {
            Message::Lane(lane) => {
                let taken = lane.len() as u64;
                self.lanes.lock().insert((author, via), lane);
                self.work.notify_one();
                Ok(taken.to_be_bytes().to_vec())
            }
            Message::Mine => {
                *self.mine.lock() = true;
                self.work.notify_one();
                Ok(Vec::new())
            }
            Message::Newest => self.newest().await.map(|height| height.to_be_bytes().to_vec()),
            _ => Err(PeerError::Refused("this message is not for the master".into())),
        }
    }

    /// Get the height of the last block, after a majority has confirmed that this node is the master.
    async fn newest(&self) -> Result<u64, PeerError> {
        let confirmed = timeout(self.answer_timeout(), self.confirm_office()).await;
        confirmed.map_err(|_| refused("a majority does not answer"))??;
        Ok(self.ledger.tip().header.height)
    }
}
