//! The thread that owns the engine. It brings packets and the time, and does what the engine returns.

use super::Cluster;
use super::tending::Heard;
use crate::agreement::voting::{Input, Reports};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::Instant;
use tokio::runtime::Handle;
use wizefs_api::error::Result;
use wizefs_api::now_us;
use wizefs_cluster::Listener;
use wizefs_cluster::stake::{Engine, Event, Now};
use wizefs_ledger::Ledger;
use wizefs_peer::Outbox;

/// The most inputs after which the engine does what is due.
const MAX_BATCH: usize = 256;

pub(super) struct Driver {
    engine: Engine,
    ledger: Arc<Ledger>,
    outbox: Outbox,
    heard: Heard,
    reports: Arc<Reports>,
    started: Instant,
    /// The pending transactions below this number are handed in.
    ready: u64,
    /// The question for the newest block that has no answer yet.
    question: Option<u64>,
    /// The last question that somebody has asked. All that come while one is open share the next.
    last_question: u64,
}

impl Driver {
    pub(super) fn new(
        cluster: &Arc<Cluster>,
        inputs: Sender<Input>,
        reports: Arc<Reports>,
        abstains: bool,
    ) -> Result<Driver> {
        let ledger = Arc::clone(&cluster.ledger);
        let key = cluster.agreement.links().keys()?.cosigner.clone();
        let mut engine =
            Engine::new(cluster.members.own_number().unwrap_or_default(), key, Arc::clone(&ledger), now_us());
        engine.abstain(abstains);
        let note_down = move |number| drop(inputs.send(Input::Down(number)));
        Ok(Driver {
            engine,
            ledger,
            outbox: Outbox::new(Arc::clone(cluster.agreement.links()), Handle::current(), note_down),
            heard: Heard(Arc::downgrade(cluster)),
            reports,
            started: Instant::now(),
            ready: 0,
            question: None,
            last_question: 0,
        })
    }

    fn now(&self) -> Now {
        Now::new(self.started.elapsed(), now_us())
    }

    pub(super) fn run(mut self, inputs: &Receiver<Input>) {
        loop {
            let first = match inputs.recv_timeout(self.engine.deadline().saturating_sub(self.started.elapsed())) {
                Err(RecvTimeoutError::Disconnected) => return,
                first => first.ok(),
            };
            *self.reports.busy_since.lock() = Some(Instant::now());
            // The places are freed only after the engine's turn, so that one node cannot fill a whole batch.
            let mut places = Vec::new();
            for input in first.into_iter().chain(inputs.try_iter().take(MAX_BATCH)) {
                match input {
                    Input::Packet(from, packet, place) => {
                        self.engine.receive(from, *packet, self.now());
                        places.push(place);
                    }
                    Input::HandIn(cut) => {
                        self.ready = self.ready.max(cut);
                        self.engine.hand_in_below(cut);
                    }
                    Input::Down(node) => self.engine.note_down(node),
                    Input::Arriving(node) => self.engine.note_arriving(node, self.now()),
                    Input::EndAbstention => self.engine.abstain(false),
                    Input::AskNewest(number) => self.ask_newest(number),
                    Input::End => return,
                }
            }
            while self.poll() {
                *self.reports.busy_since.lock() = Some(Instant::now());
            }
            *self.reports.busy_since.lock() = None;
        }
    }

    fn ask_newest(&mut self, number: u64) {
        let is_repeated = number <= self.last_question;
        self.last_question = self.last_question.max(number);
        match self.question {
            Some(open) if is_repeated => self.engine.ask_newest(open),
            None if !is_repeated => self.engine.ask_newest(*self.question.insert(number)),
            _ => {}
        }
    }

    /// Let the engine do what is due. Returns whether it has got more to do.
    fn poll(&mut self) -> bool {
        let (mut has_grown, mut has_asked) = (false, false);
        for event in self.engine.poll(self.now()) {
            match event {
                Event::Send(to, packet) => self.outbox.send(&to, &packet),
                Event::Adopted(changes) => {
                    has_grown = true;
                    self.heard.adopted(&changes);
                }
                Event::DoubleSignature(double) => self.reports.evidence.lock().push(*double),
                Event::Newest(number) => {
                    *self.reports.answered.lock() = number;
                    self.reports.newly_answered.notify_all();
                    self.question = Some(self.last_question).filter(|last| *last > number);
                    has_asked = self.question.inspect(|next| self.engine.ask_newest(*next)).is_some();
                }
            }
        }
        *self.reports.trouble.lock() = self.engine.trouble().map(str::to_owned);
        let silent = self.engine.silent_voters();
        let is_waiting = silent.is_some() || self.ledger.pending().first < self.ready;
        *self.reports.silent.lock() = silent;
        let mut since = self.reports.waits_since.lock();
        *since = is_waiting.then(|| since.filter(|_| !has_grown).unwrap_or_else(Instant::now));
        has_asked
    }
}
