//! Keeps the ledger, the keys and the packs of this root in an offsite store.
//!
//! `setup` adds and removes the store, and `reattach` continues it at another address. A `round` finds what is new, the `journal`
//! commits it, and `deletion` removes what `retention` finds due. `check` tests the store, and `rescue` makes a root from it.

mod check;
mod deletion;
mod erasing;
mod independence;
mod journal;
mod problems;
mod reattach;
mod repair;
mod rescue;
mod retention;
mod round;
mod routes;
mod setup;
mod shares;
mod trusted_clock;
mod workers;

pub(super) use check::CHECKER;
pub(crate) use erasing::ErasedIn;
pub(crate) use rescue::{Occupant, Rescue, open_for_restore, rescue};
pub(crate) use routes::routes;

use crate::api::lines::Watch;
use crate::api::{self, OffsiteStatus};
use crate::clock::age;
use crate::error::{Error, Kind, Result};
use crate::node::snapshots;
use crate::node::versions::{Remote, Versions};
use crate::node::{Node, Role, errors};
use crate::offsite::notes;
use crate::offsite::settings::{self, Address, Settings};
use crate::offsite::waiting::Reason;
use crate::offsite::{self, Stop};
use crate::root::{Root, trial};
use crate::runner::{ONLY, Pace, Worker, only_if};
use journal::{Health, Journal, Position};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// How often a node looks whether a round is due.
const TICK: Duration = Duration::from_millis(500);
/// A failed round is repeated after this time at the latest,
const RETRY: Duration = Duration::from_secs(60);
/// or after this one if room is needed.
const URGENT_RETRY: Duration = Duration::from_secs(5);
/// An idle node looks this often whether an S3 store is still there, because requests cost money. A folder is checked in each round.
const S3_PROBE_INTERVAL: Duration = crate::clock::HOUR;
/// How long a proof waits until the store has its block.
const PROOF_TIMEOUT: Duration = Duration::from_secs(10);
/// How long another machine waits for that.
const BRIEF_TIMEOUT: Duration = Duration::from_millis(1500);
/// The time for all rounds of a node that stops.
const LAST_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct State {
    /// Held by all who write to the store, or change which one it is.
    writing: Mutex<()>,
    /// Held by a check, before `writing`.
    checking: Mutex<()>,
    /// When somebody has last waited for a round in vain, and its error. Others then need not wait too.
    timed_out: Mutex<Option<(Instant, Error)>>,
    /// When the first round of a node that stops has begun.
    stopping_since: OnceLock<Instant>,
    /// The erased packs that a full store has deleted or must keep, so that they are not downloaded for each round.
    judged: Mutex<BTreeMap<String, Reason>>,
    /// Whether the steps were listed since the node started.
    is_listed: AtomicBool,
    times: Mutex<Times>,
    /// When the store was last probed.
    probed_us: AtomicU64,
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

/// Remove what a crash has left of a check.
pub(super) fn sweep(root: &Root) {
    drop(check::Scratch::of(root));
}

fn lock<'m>(mutex: &'m Mutex<()>, stop: &Stop) -> Result<MutexGuard<'m, ()>> {
    while !stop() {
        if let Some(guard) = mutex.try_lock_for(TICK / 10) {
            return Ok(guard);
        }
    }
    Err(Error::new(Kind::Unreachable, "earlier changes are still being sent").hint("try again later"))
}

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
        trial::expect_original(self.node.root().path())?;
        lock(&self.state.writing, stop)
    }

    /// The caller holds the lock.
    fn journal(&self, stop: &Stop) -> Result<Journal<'a>> {
        Journal::open(*self, stop)
    }

    /// Send what is new, and keep the result for `status`. With `confirm`, the store is asked also if nothing is new.
    fn round(&self, stop: &Stop, confirm: bool) -> Result<()> {
        let _writing = self.lock(stop)?;
        let begun_us = self.node.runner().now_us();
        let mut has_asked = true;
        let done = self.journal(stop).and_then(|mut journal| {
            let done = round::run(&mut journal).and_then(|()| if confirm { journal.expect_writer() } else { Ok(()) });
            has_asked = journal.has_asked();
            done.map_err(Offsite::explain_full)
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
        if done.is_ok() {
            *self.state.timed_out.lock() = None;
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
        self.merge_packs(&self.until_stopping());
        // After a failure, only a request shows whether the store is back.
        let has_failed = Health::load(self.node.ledger())?.failure.is_some();
        // The round reports why a probe has failed.
        self.round(&self.until_stopping(), has_failed || self.probe() != Ok(true))
    }

    /// Whether the store still ends with the last step of this root. Without this, a node with nothing to upload would notice neither a
    /// missing store nor its own rollback.
    fn probe(&self) -> Result<bool> {
        let root = self.node.root();
        let now_us = self.node.runner().now_us();
        let asked_us = self.state.probed_us.load(Ordering::Relaxed).max(self.state.times.lock().sent_us);
        let is_folder = matches!(Settings::expect(root)?.address()?, Address::Folder(_));
        if !is_folder && age(now_us, asked_us) < S3_PROBE_INTERVAL {
            return Ok(true);
        }

        self.state.probed_us.store(now_us, Ordering::Relaxed);
        let Some(last) = Position::load(self.node.ledger())?.next.checked_sub(1) else { return Ok(true) };
        Ok(offsite::Store::of(root, self.until_stopping())?.steps()?.last() == Some(&last))
    }

    /// Prepare a round that has no time limit.
    fn merge_packs(&self, stop: &Stop) {
        let merge = || -> Result<()> {
            let _writing = self.lock(stop)?;
            // A store that is full or away should not get more work.
            let works = Health::load(self.node.ledger())?.failure.is_none();
            if works { round::merge_packs(*self) } else { Ok(()) }
        };
        if self.is_used()
            && let Err(error) = merge()
            && !stop()
        {
            // The backup is complete without it, so the round continues.
            tracing::warn!(%error, "cannot merge small packs, so a rescue will need more requests");
        }
    }

    /// Whether this root writes to a store.
    fn is_used(&self) -> bool {
        settings::is_set(self.node.root()) && !trial::is_trial(self.node.root().path())
    }

    /// Make a round that ends after `timeout`, if this root has a store.
    fn round_within(&self, timeout: Duration) -> Result<()> {
        if !self.is_used() {
            return Ok(());
        }
        if let Some((time, error)) = &*self.state.timed_out.lock()
            && time.elapsed() < PROOF_TIMEOUT
        {
            return Err(error.clone());
        }

        let mut until = Instant::now() + timeout;
        if self.node.is_stopping() {
            let last = *self.state.stopping_since.get_or_init(Instant::now) + LAST_TIMEOUT;
            until = until.min(last.max(Instant::now() + TICK));
        }
        let done = self.round(&(Arc::new(move || Instant::now() > until) as Stop), false);
        if let Err(error) = &done
            && timeout == PROOF_TIMEOUT
            && Instant::now() > until
        {
            *self.state.timed_out.lock() = Some((Instant::now(), error.clone()));
        }
        done
    }

    /// Send the last changes before a node ends. A failure is left in a file, for the command that waits for the end.
    fn last_round(&self) {
        let root = self.node.root();
        let noted = match self.flush().and_then(|()| self.expect_contents_sent()) {
            Ok(()) => settings::remove_file(root, settings::UNSENT_FILE),
            Err(error) => {
                tracing::warn!(%error, "the last changes are not in the offsite store");
                settings::save_secret(root, settings::UNSENT_FILE, error.message.as_bytes())
            }
        };
        if let Err(error) = noted {
            tracing::warn!(%error, "cannot note how the last upload has ended");
        }
    }

    fn expect_contents_sent(&self) -> Result<()> {
        let lacks = if self.is_used() { Position::load(self.node.ledger())?.lacks } else { Vec::new() };
        if lacks.is_empty() { Ok(()) } else { Err(Error::new(Kind::NOT_KEPT, crate::error::listed(&lacks))) }
    }

    /// Send what is new, if this root has a store, but wait only a moment.
    fn flush(&self) -> Result<()> {
        self.round_within(PROOF_TIMEOUT)
    }

    /// Upload a restriction at once. Returns a warning if a rescue would lift it.
    pub(crate) fn secure_restriction(&self) -> Option<String> {
        let error = self.flush().err()?;
        Some(format!("the backup lacks this change, so a rescue would undo it: {error}; wizefs sync --offsite retries"))
    }

    /// Refuse to show this log to a cosigner or a main chain if another root has taken its place, because they would then refuse that one.
    pub(in crate::features) fn expect_not_replaced(&self) -> Result<()> {
        let stopped = Health::load(self.node.ledger())?.stopped.map(|error| Error::from(api::ErrorBody { error }));
        stopped.filter(|error| error.kind == Kind::Busy).map_or(Ok(()), Err)
    }

    /// Send what is new while another machine waits for an answer. A failure is in the list of problems.
    pub(in crate::features) fn secure_briefly(&self) {
        drop(self.round_within(BRIEF_TIMEOUT));
    }

    /// Send the blocks and anchors so far, because somebody else is about to see them. Returns a warning if that fails.
    pub(in crate::features) fn secure_log(&self) -> Option<String> {
        let ledger = self.node.ledger();
        // The round reports rows that cannot be read.
        let is_sent = Position::load(ledger).is_ok_and(|position| position.has_all_blocks(ledger))
            && notes::scan(ledger, notes::CHANGED).is_ok_and(|changed| changed.is_empty());
        let error = if is_sent { None } else { self.flush().err() };
        error.map(|error| format!("{}: {error}", api::UNSENT_PROOF))
    }

    /// Make everything final, and send it, also the contents for which there is room only after others have left.
    fn sync(&self, lists: bool, watch: Watch<'_>) -> Result<OffsiteStatus> {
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
            self.lock(stop).and_then(|_writing| deletion::retry_refused(self.node.ledger()))?;
            self.merge_packs(stop);
            loop {
                let has_more = self.remote().fill(&go_on)?;
                self.round(stop, true)?;
                if !has_more {
                    break;
                }
            }

            if lists {
                self.expect_complete_listing(stop)?;
            }
            self.status()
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

    /// What the store has. It is not asked.
    pub(crate) fn status(&self) -> Result<OffsiteStatus> {
        let (ledger, sending) =
            (self.node.ledger(), self.node.role() != Role::Command && !trial::is_trial(self.node.root().path()));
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
            tested: health.tested_us.map(api::time_of),
            all_read: health.shares.all_read_us().map(api::time_of),
            waiting: self.summarise(self.waiting()?.values())?,
            trial: trial::is_trial(self.node.root().path()),
            problem: health.stopped.or(health.failure).or(suspect).or(health.damage).or_else(|| self.failed_check()),
            same_disk: health.same_disk,
            store: Some(settings.store),
            ..none
        })
    }
}
