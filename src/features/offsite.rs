//! Keeps the ledger, the keys and the packs of this root in an offsite store.
//!
//! `setup` adds and removes the store. A `round` finds what is new, and the `journal` commits it. `check` compares the store with
//! the journal, and `rescue` makes a root from a store.

mod check;
mod journal;
mod problems;
mod rescue;
mod round;
mod routes;
mod setup;
mod workers;

pub(super) use check::CHECKER;
pub(crate) use rescue::{Rescue, rescue};
pub(crate) use routes::routes;

use crate::api::lines::Watch;
use crate::api::{self, OffsiteStatus};
use crate::clock::age;
use crate::error::{Error, Kind, Result};
use crate::node::snapshots;
use crate::node::versions::{Remote, Versions};
use crate::node::{Node, Role, errors};
use crate::offsite::settings::{self, Address, Settings};
use crate::offsite::{self, Stop, Store};
use crate::runner::{ONLY, Pace, Worker, only_if};
use journal::{Health, Journal, Position};
use parking_lot::{Mutex, MutexGuard};
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// How often a node looks whether a round is due.
const TICK: Duration = Duration::from_millis(500);
/// A failed round is repeated after this time at the latest,
const RETRY: Duration = Duration::from_secs(60);
/// or after this one if room is needed.
const URGENT_RETRY: Duration = Duration::from_secs(5);
/// How long a proof waits until the store has its block.
const PROOF_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout of the round when the node stops.
const LAST_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct State {
    /// Held by all who write to the store, or change which one it is.
    writing: Mutex<()>,
    /// Whether the steps were listed since the node started.
    is_listed: AtomicBool,
    times: Mutex<Times>,
    /// The bytes that were sent or checked since the node started.
    moved: AtomicU64,
}

#[derive(Default, Clone, Copy)]
struct Times {
    /// When the last successful round began.
    looked_us: u64,
    /// When the last one began that has made a request.
    sent_us: u64,
}

/// The store of a node.
#[derive(Clone, Copy)]
pub(crate) struct Offsite<'a> {
    node: &'a Node,
    state: &'a State,
}

pub(super) static SENDER: Worker<Node> = Worker {
    name: "offsite",
    pace: Pace::every(TICK),
    backoff: |node| {
        let pause = Offsite::of(node).retry_pause();
        pause..=pause
    },
    due: |node, now_us| Offsite::of(node).is_round_due(now_us).map(only_if),
    run: |node, _| Offsite::of(node).background_round(),
    problem: |_, error| problems::failed(error),
    finish: Some(|node| Offsite::of(node).last_round()),
};

impl<'a> Offsite<'a> {
    pub(crate) fn of(node: &'a Node) -> Offsite<'a> {
        Offsite { node, state: &node.features().offsite }
    }

    fn remote(&self) -> Remote<'a> {
        Versions::of(self.node).remote()
    }

    fn until_stopping(&self) -> Stop {
        let stopping = self.node.stopping();
        Arc::new(move || *stopping.borrow())
    }

    /// Wait until nobody else writes to the store.
    fn lock(&self, stop: &Stop) -> Result<MutexGuard<'a, ()>> {
        while !stop() {
            if let Some(writing) = self.state.writing.try_lock_for(TICK / 10) {
                return Ok(writing);
            }
        }
        Err(Error::new(Kind::Unreachable, "earlier changes are still being sent").hint("try again later"))
    }

    /// The caller holds the lock.
    fn journal(&self, stop: &Stop) -> Result<Journal<'a>> {
        Journal::open(*self, Store::of(self.node.root(), Arc::clone(stop))?, Arc::clone(stop))
    }

    /// Send what is new, and keep the result for `status`. With `confirm`, the store is asked also if nothing is new.
    fn round(&self, stop: &Stop, confirm: bool) -> Result<()> {
        let _writing = self.lock(stop)?;
        let begun_us = self.node.runner().now_us();
        let mut has_asked = true;
        let done = self.journal(stop).and_then(|mut journal| {
            let done = round::run(&mut journal).and_then(|()| if confirm { journal.expect_writer() } else { Ok(()) });
            has_asked = journal.has_asked();
            done
        });
        let mut times = self.state.times.lock();
        *times = match done {
            Ok(()) => Times { looked_us: begun_us, sent_us: if has_asked { begun_us } else { times.sent_us } },
            Err(_) => Times::default(),
        };
        drop(times);
        // One that was cut short says nothing about the store, and the next one continues at once.
        if done.is_err() && stop() {
            return done;
        }
        self.node.runner().report(&SENDER, ONLY, done.clone());
        let noted = match &done {
            Ok(()) if has_asked => {
                let same_disk = self.is_on_same_disk();
                Health::change(self.node, |health| (health.failure, health.same_disk) = (None, same_disk))
            }
            Ok(()) => Ok(()),
            Err(error) => Health::change(self.node, |health| health.failure = Some(api::ErrorBody::from(error).error)),
        };
        done.and(noted)
    }

    fn is_round_due(&self, now_us: u64) -> Result<bool> {
        let Some(settings) = Settings::load(self.node.root())? else { return Ok(false) };
        let ledger = self.node.ledger();
        if Health::load(ledger)?.failure.is_some() || self.remote().is_crowded() {
            return Ok(true);
        }

        let every = Duration::from_secs(settings.every.into());
        let times = *self.state.times.lock();
        if age(now_us, times.sent_us) < every {
            return Ok(false);
        }
        Ok(age(now_us, times.looked_us) >= every || !Position::load(ledger)?.has_all_blocks(ledger))
    }

    fn retry_pause(&self) -> Duration {
        match Settings::load(self.node.root()) {
            Ok(Some(_)) if self.remote().is_crowded() => URGENT_RETRY,
            Ok(Some(settings)) => RETRY.min(Duration::from_secs(settings.every.into())),
            // `is_round_due` reports the error.
            Ok(None) | Err(_) => RETRY,
        }
    }

    fn background_round(&self) -> Result<()> {
        // After a failure, only a request shows whether the store is back.
        self.round(&self.until_stopping(), Health::load(self.node.ledger())?.failure.is_some())
    }

    /// Make a round that ends after `timeout`.
    fn round_within(&self, timeout: Duration) -> Result<()> {
        let until = Instant::now() + timeout;
        self.round(&(Arc::new(move || Instant::now() > until) as Stop), false)
    }

    /// Send the last changes before a node ends.
    fn last_round(&self) {
        if self.node.role() != Role::Command
            && settings::is_set(self.node.root())
            && let Err(error) = self.round_within(LAST_TIMEOUT)
        {
            tracing::warn!(%error, "the last changes are not in the offsite store");
        }
    }

    /// Send what is new, if this root has a store, but wait only a moment.
    pub(crate) fn flush(&self) -> Result<()> {
        if settings::is_set(self.node.root()) { self.round_within(PROOF_TIMEOUT) } else { Ok(()) }
    }

    /// Send the blocks of a proof that is about to leave. Returns a warning if that fails.
    pub(crate) fn secure_proof(&self) -> Option<String> {
        let ledger = self.node.ledger();
        let is_sent = Position::load(ledger).is_ok_and(|position| position.has_all_blocks(ledger));
        let error = if is_sent { None } else { self.flush().err() };
        error.map(|error| format!("{}: {error}", api::UNSENT_PROOF))
    }

    /// Make everything final, and send it, also the contents for which there is room only after others have left.
    fn sync(&self, watch: Watch<'_>) -> Result<OffsiteStatus> {
        Settings::expect(self.node.root())?;
        self.watched(watch, |stop| {
            for name in self.node.bucket_names() {
                if !crate::node::health::is_hanging(self.node, &name) {
                    self.node.keep_outside_edits(&name);
                }
            }
            snapshots::request(self.node, None);
            if let Err(error) = self.node.sync(None, false) {
                tracing::debug!(%error, "only what is final already is sent");
            }
            let go_on = |_| if stop() { std::ops::ControlFlow::Break(()) } else { std::ops::ControlFlow::Continue(()) };
            loop {
                let has_more = self.remote().fill(&go_on)?;
                self.round(stop, true)?;
                if !has_more {
                    return self.status();
                }
            }
        })
    }

    /// Do work whose bytes `watch` sees, and which it can stop.
    fn watched<T: Send>(&self, watch: Watch<'_>, work: impl FnOnce(&Stop) -> Result<T> + Send) -> Result<T> {
        let moved = || self.state.moved.load(Ordering::Relaxed) + self.remote().fetched_bytes();
        let (before, stopping, is_left) = (moved(), self.until_stopping(), Arc::new(AtomicBool::new(false)));
        let stop: Stop = {
            let is_left = Arc::clone(&is_left);
            Arc::new(move || stopping() || is_left.load(Ordering::Relaxed))
        };
        workers::beside(
            || work(&stop),
            || {
                let flow = watch(api::Progress { files: 0, bytes: moved() - before });
                is_left.fetch_or(flow.is_break(), Ordering::Relaxed);
            },
        )
    }

    fn is_on_same_disk(&self) -> bool {
        let device = |path: &std::path::Path| std::fs::metadata(path).map(|found| found.dev()).ok();
        let address = Settings::expect(self.node.root()).and_then(|settings| settings.address());
        matches!(address, Ok(Address::Folder(path)) if device(&path) == device(self.node.root().path()))
    }

    /// What the store has. It is not asked.
    pub(crate) fn status(&self) -> Result<OffsiteStatus> {
        let (ledger, sending) = (self.node.ledger(), self.node.role() != Role::Command);
        let none = OffsiteStatus { v: api::V, sending, ..OffsiteStatus::default() };
        let Some(settings) = Settings::load(self.node.root())? else { return Ok(none) };
        let (position, health) = (Position::load(ledger)?, Health::load(ledger)?);
        let spreads: Vec<_> = self.remote().all()?.values().map(|packs| (packs.bytes(), packs.spread())).collect();
        let next = position.height.map(|height| ledger.block(height + 1)).transpose().map_err(errors::ledger)?;
        let waits_since_us = next.map_or(Some(position.time_us), |next| next.map(|block| block.header.time_us));
        let suspect = offsite::damaged("a pack in the store is damaged".to_owned());
        let suspect = self.remote().has_suspects(None)?.then(|| api::ErrorBody::from(&suspect).error);
        let stored = position.height.map(|height| ledger.block(height)).transpose().map_err(errors::ledger)?;
        Ok(OffsiteStatus {
            snapshots: snapshots::latest_of(self.node, None, stored.flatten().map_or(0, |it| it.header.log_size))?,
            block: position.height,
            time: position.height.map(|_| api::time_of(position.time_us)),
            bytes: spreads.iter().map(|(bytes, spread)| bytes - spread.unsent.min(*bytes)).sum::<u64>()
                + position.base_bytes(),
            only_there: spreads.iter().map(|(_, spread)| spread.remote).sum(),
            lacks: position.lacks,
            lag: waits_since_us.map_or(0, |since| api::now_us().saturating_sub(since) / 1_000_000),
            checked: health.checked_us.map(api::time_of),
            problem: health.stopped.or(health.failure).or(suspect).or(health.damage).or_else(|| self.failed_check()),
            same_disk: health.same_disk,
            store: Some(settings.store),
            ..none
        })
    }
}
