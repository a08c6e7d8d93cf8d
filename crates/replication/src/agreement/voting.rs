//! This node in a chain under stake: the thread that owns the engine, and what others ask of it.
//!
//! The engine runs in place of raft. `crates/peer/src/votes.rs` carries its packets, and `crates/replication/src/stake/` has its commands.

use super::Agreement;
use axum::body::Body;
use futures_util::StreamExt;
use parking_lot::{Condvar, Mutex};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use wizefs_cluster::stake::Packet;
use wizefs_ledger::stake::DoubleSignature;
use wizefs_peer::{Traffic, packets_in};

/// The most bytes of one node's packets that wait for the engine.
const MAX_WAITING: usize = 4 << 20;
/// What a small packet counts in that, so that the packets of other nodes never wait behind many.
const MIN_WEIGHT: usize = MAX_WAITING / 16;
/// Interval at which the voters are asked again for their newest block.
const ASK_INTERVAL: Duration = Duration::from_millis(500);

/// What the engine's thread tells the other ones.
#[derive(Default)]
pub(crate) struct Reports {
    /// The number of the last question for the newest block that has its answer.
    pub(crate) answered: Mutex<u64>,
    pub(crate) newly_answered: Condvar,
    /// The double signatures that are not stated yet.
    pub(crate) evidence: Mutex<Vec<DoubleSignature>>,
    /// Why the engine pauses.
    pub(crate) trouble: Mutex<Option<String>>,
    /// Since when this node has had pending transactions or an open vote, and no new block.
    pub(crate) waits_since: Mutex<Option<Instant>>,
    /// The voters whose votes on the next block do not arrive. `None` without an open vote.
    pub(crate) silent: Mutex<Option<Vec<u64>>>,
    /// When the engine began its current step. A thread that hangs cannot report that itself.
    pub(crate) busy_since: Mutex<Option<Instant>>,
}

/// A node from which packets come.
pub(crate) struct Source {
    room: Arc<Semaphore>,
    /// Dropping it ends the request that brings them, so that a node has only one on each connection.
    _request: oneshot::Sender<()>,
}

/// The running engine.
pub struct Voting {
    pub(crate) inputs: mpsc::Sender<Input>,
    pub(crate) reports: Arc<Reports>,
    pub(crate) sources: Mutex<BTreeMap<(u64, Traffic), Source>>,
    /// The number of the last question for the newest block.
    pub(crate) asked: AtomicU64,
    pub(crate) thread: Mutex<Option<JoinHandle<()>>>,
    pub(crate) started: Instant,
    /// Why the last try to end an abstention has failed.
    pub(crate) hindrance: Mutex<Option<String>>,
    /// Whether this node votes by force, and does not know yet which of its files are old.
    pub(crate) is_forced: std::sync::atomic::AtomicBool,
}

impl Voting {
    /// End the thread, and wait for that.
    pub(crate) fn stop(&self) {
        self.tell(Input::End);
        self.sources.lock().clear();
        if self.thread.lock().take().is_some_and(|thread| thread.join().is_err()) {
            tracing::error!("the voting has panicked");
        }
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.thread.lock().as_ref().is_none_or(JoinHandle::is_finished)
    }

    /// Returns false if the engine has ended.
    pub(crate) fn tell(&self, input: Input) -> bool {
        self.inputs.send(input).is_ok()
    }

    /// Let the pending transactions below `cut` be sent. They and their data must be on the disk.
    pub(crate) fn hand_in_below(&self, cut: u64) {
        self.tell(Input::HandIn(cut));
    }

    /// Wait until this node has every block that was final on any node before the call. Returns whether it has in time.
    pub(super) fn wait_for_all(&self, until: Instant) -> bool {
        let number = self.asked.fetch_add(1, Ordering::AcqRel) + 1;
        let mut answered = self.reports.answered.lock();
        while *answered < number && Instant::now() < until && self.tell(Input::AskNewest(number)) {
            let again = until.min(Instant::now() + ASK_INTERVAL);
            self.reports.newly_answered.wait_while_until(&mut answered, |answered| *answered < number, again);
        }
        *answered >= number
    }

    pub(crate) fn trouble(&self) -> Option<String> {
        const HANG: Duration = Duration::from_secs(20);

        if self.reports.busy_since.lock().is_some_and(|since| since.elapsed() > HANG) {
            return Some("this node cannot vote: the disk holding the ledger does not answer".to_owned());
        }
        self.reports.trouble.lock().as_ref().map(|why| format!("this node cannot vote: {why}"))
    }

    pub(super) fn silent_voters(&self) -> Option<Vec<u64>> {
        self.reports.silent.lock().clone()
    }

    /// How long this node has had pending transactions or an open vote, and no new block.
    pub(super) fn waited(&self) -> Duration {
        self.reports.waits_since.lock().map_or(Duration::ZERO, |since| since.elapsed())
    }

    pub(crate) fn take_evidence(&self) -> Vec<DoubleSignature> {
        std::mem::take(&mut *self.reports.evidence.lock())
    }

    /// Tell the engine now and then that bytes of `body` arrive.
    fn reporting_progress(&self, from: u64, body: Body) -> Body {
        const INTERVAL: Duration = Duration::from_millis(200);
        let inputs = self.inputs.clone();
        let mut reported = Instant::now();
        Body::from_stream(body.into_data_stream().inspect(move |_| {
            if reported.elapsed() > INTERVAL {
                reported = Instant::now();
                // If the engine has ended, the next packet ends the request.
                drop(inputs.send(Input::Arriving(from)));
            }
        }))
    }

    /// Give the engine the packets in a request of node `from`, as long as `is_heard` holds. A node that sends more than the engine
    /// takes has to wait.
    pub async fn receive(&self, from: u64, traffic: Traffic, body: Body, is_heard: impl Fn() -> bool) {
        let (request, replaced) = oneshot::channel();
        let room = {
            let mut sources = self.sources.lock();
            let room =
                sources.remove(&(from, traffic)).map_or_else(|| Arc::new(Semaphore::new(MAX_WAITING)), |old| old.room);
            Arc::clone(&sources.entry((from, traffic)).or_insert(Source { room, _request: request }).room)
        };
        let body = if traffic == Traffic::Files { self.reporting_progress(from, body) } else { body };
        let mut packets = packets_in(body).take_until(replaced);
        while let Some((packet, size)) = packets.next().await.filter(|_| is_heard()) {
            let Ok(place) = Arc::clone(&room).acquire_many_owned(size.max(MIN_WEIGHT) as u32).await else { break };
            if !self.tell(Input::Packet(from, Box::new(packet), place)) {
                break;
            }
        }
    }
}

pub(crate) enum Input {
    /// A packet of the node with this number, and its place among those that wait.
    Packet(u64, Box<Packet>, OwnedSemaphorePermit),
    HandIn(u64),
    /// The node with this number cannot be reached.
    Down(u64),
    /// More bytes of a large packet have come from the node with this number.
    Arriving(u64),
    EndAbstention,
    /// Somebody waits for the answer to the question with this number, or to a later one.
    AskNewest(u64),
    End,
}

/// What to do on a machine that abstains.
pub(crate) const HINT: &str = "start the other machines, and it continues by itself. If they cannot go on without its vote: wizefs recover --vote";

impl Agreement {
    /// Whether this node does not use its vote, because its root folder is a copy.
    pub(crate) fn abstains(&self) -> bool {
        self.links().abstains.load(Ordering::Acquire)
    }
}
