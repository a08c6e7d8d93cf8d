//! This node in a chain under stake: the thread that owns the engine, and what others ask of it.
//!
//! The engine runs in place of raft. `src/peer/votes.rs` carries its packets, and `src/node/stake/` has its commands.

mod driver;
pub(super) mod seat;

use crate::error::{Error, Kind, Result};
use crate::node::Node;
use crate::peer::Traffic;
use crate::peer::packets_in;
use axum::body::Body;
use driver::{Driver, Input};
use futures_util::StreamExt;
use parking_lot::{Condvar, Mutex};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tokio::sync::{Semaphore, oneshot};
use wizefs_ledger::stake::DoubleSignature;

/// The most bytes of one node's packets that wait for the engine.
const MAX_WAITING: usize = 4 << 20;
/// What a small packet counts in that, so that the packets of other nodes never wait behind many.
const MIN_WEIGHT: usize = MAX_WAITING / 16;
/// Interval at which the voters are asked again for their newest block.
const ASK_INTERVAL: Duration = Duration::from_millis(500);

/// What the engine's thread tells the other ones.
#[derive(Default)]
struct Reports {
    /// The number of the last question for the newest block that has its answer.
    answered: Mutex<u64>,
    newly_answered: Condvar,
    /// The double signatures that are not stated yet.
    evidence: Mutex<Vec<DoubleSignature>>,
    /// Why the engine pauses.
    trouble: Mutex<Option<String>>,
    /// Since when this node has had pending transactions or an open vote, and no new block.
    waits_since: Mutex<Option<Instant>>,
    /// The voters whose votes on the next block do not arrive. `None` without an open vote.
    silent: Mutex<Option<Vec<u64>>>,
    /// When the engine began its current step. A thread that hangs cannot report that itself.
    busy_since: Mutex<Option<Instant>>,
}

/// A node from which packets come.
struct Source {
    room: Arc<Semaphore>,
    /// Dropping it ends the request that brings them, so that a node has only one on each connection.
    _request: oneshot::Sender<()>,
}

/// The running engine.
pub(crate) struct Voting {
    inputs: mpsc::Sender<Input>,
    reports: Arc<Reports>,
    sources: Mutex<BTreeMap<(u64, Traffic), Source>>,
    /// The number of the last question for the newest block.
    asked: AtomicU64,
    thread: Mutex<Option<JoinHandle<()>>>,
    started: Instant,
    /// Why the last try to end an abstention has failed.
    hindrance: Mutex<Option<String>>,
    /// Whether this node votes by force, and does not know yet which of its files are old.
    is_forced: std::sync::atomic::AtomicBool,
}

impl Voting {
    /// Start it. Its connections use the caller's runtime.
    fn start(node: &Arc<Node>, abstains: bool) -> Result<Voting> {
        let ((inputs, received), reports) = (mpsc::channel(), Arc::<Reports>::default());
        let driver = Driver::new(node, inputs.clone(), Arc::clone(&reports), abstains)?;
        let thread = std::thread::Builder::new().name("voting".to_owned()).spawn(move || driver.run(&received));
        let thread = thread.map_err(|e| Error::io(Kind::Failed, "cannot start a thread", &e))?;
        let (asked, thread) = (AtomicU64::new(crate::api::now_us()), Mutex::new(Some(thread)));
        Ok(Voting {
            inputs,
            reports,
            sources: Mutex::default(),
            asked,
            thread,
            started: Instant::now(),
            hindrance: Mutex::default(),
            is_forced: false.into(),
        })
    }

    /// End the thread, and wait for that.
    fn stop(&self) {
        self.tell(Input::End);
        self.sources.lock().clear();
        if self.thread.lock().take().is_some_and(|thread| thread.join().is_err()) {
            tracing::error!("the voting has panicked");
        }
    }

    fn has_ended(&self) -> bool {
        self.thread.lock().as_ref().is_none_or(JoinHandle::is_finished)
    }

    /// Returns false if the engine has ended.
    fn tell(&self, input: Input) -> bool {
        self.inputs.send(input).is_ok()
    }

    /// Let the pending transactions below `cut` be sent. They and their data must be on the disk.
    pub(super) fn hand_in_below(&self, cut: u64) {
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

    pub(super) fn trouble(&self) -> Option<String> {
        const HANG: Duration = Duration::from_secs(20);

        if self.reports.busy_since.lock().is_some_and(|since| since.elapsed() > HANG) {
            return Some("this node cannot vote: the disk holding the ledger does not answer".to_owned());
        }
        self.reports.trouble.lock().as_ref().map(|why| format!("this node cannot vote: {why}"))
    }

    pub(in crate::node) fn silent_voters(&self) -> Option<Vec<u64>> {
        self.reports.silent.lock().clone()
    }

    /// How long this node has had pending transactions or an open vote, and no new block.
    pub(in crate::node) fn waited(&self) -> Duration {
        self.reports.waits_since.lock().map_or(Duration::ZERO, |since| since.elapsed())
    }

    pub(in crate::node) fn take_evidence(&self) -> Vec<DoubleSignature> {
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
    pub(crate) async fn receive(&self, from: u64, traffic: Traffic, body: Body, is_heard: impl Fn() -> bool) {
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
