//! One store of a node: its locks, and when it gets a round.

use crate::journal::{Health, Journal, Position};
use crate::{Offsite, PROOF_TIMEOUT, deletion, problems, round};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use wizefs_api::clock::{HOUR, age};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, ErrorBody};
use wizefs_datadir::root::trial;
use wizefs_runner::{ONLY, Pace, Worker};
use wizefs_storage::versions::remote::Remote;
use wizefs_stores::settings::{DEFAULT_AWAY, Settings};
use wizefs_stores::waiting::Reason;
use wizefs_stores::{Slot, Stop, Store, Table, identity, notes};

/// How often a node looks whether a round is due.
const TICK: Duration = Duration::from_millis(500);
/// A failed round is repeated after this time at the latest,
const RETRY: Duration = Duration::from_secs(60);
/// or after this one if room is needed.
const URGENT_RETRY: Duration = Duration::from_secs(5);
/// An idle node looks this often whether an S3 store is still there, because requests cost money. A folder is checked in each round.
const S3_PROBE_INTERVAL: Duration = HOUR;
/// The time for all rounds of a node that stops.
const LAST_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct State {
    /// Held by all who write to the store, or change which one it is.
    writing: Mutex<()>,
    /// Held by a check, before `writing`.
    pub(super) checking: Mutex<()>,
    /// When somebody has last waited for a round in vain, and its error. Others then need not wait too.
    timed_out: Mutex<Option<(Instant, Error)>>,
    /// The erased packs that a full store has deleted or must keep, so that they are not downloaded for each round.
    pub(super) judged: Mutex<BTreeMap<String, Reason>>,
    /// Whether the steps were listed since the node started.
    pub(super) is_listed: AtomicBool,
    /// Whether a round has looked for doubted packs that nothing needs, since the last one was doubted.
    pub(super) are_doubts_settled: AtomicBool,
    times: Mutex<Times>,
    /// When the store was last probed.
    probed_us: AtomicU64,
    /// When its outbox was last filled from the other stores.
    pub(super) carried_us: AtomicU64,
    /// The bytes that were sent or checked since the node started.
    pub(super) moved: AtomicU64,
}

#[derive(Default, Clone, Copy)]
struct Times {
    /// When the last successful round began.
    looked_us: u64,
    /// When the last one began that has made a request.
    sent_us: u64,
    /// When the store was last found away.
    missed_us: u64,
}

#[derive(Clone, Copy)]
pub(super) struct Backup<'a> {
    pub(super) offsite: &'a Offsite,
    pub(super) slot: Slot,
    pub(super) state: &'a State,
}

/// Its subjects are those of `Backup::subject`. They run side by side, so a store that hangs delays no other.
pub static SENDER: Worker<Offsite> = Worker {
    name: "offsite",
    pace: Pace { turn: Duration::ZERO, ..Pace::every(TICK) },
    backoff: |offsite| {
        let pause = offsite.all().iter().map(Backup::retry_pause).min().unwrap_or(RETRY);
        pause..=pause
    },
    due: |offsite, now_us| Ok(subjects(offsite, |backup| backup.is_round_due(now_us))),
    run: |offsite, subject| Backup::of_subject(offsite, subject).map_or(Ok(()), |backup| backup.background_round()),
    problem: problems::failed,
    finish: Some(|offsite| offsite.last_round()),
};

/// The stores that are due. If that is not known, their run reports why.
pub(super) fn subjects(offsite: &Offsite, is_due: impl Fn(&Backup<'_>) -> Result<bool>) -> Vec<String> {
    offsite.all().iter().filter(|backup| is_due(backup).unwrap_or(true)).map(Backup::subject).collect()
}

pub(super) fn lock<'m>(mutex: &'m Mutex<()>, stop: &Stop) -> Result<MutexGuard<'m, ()>> {
    while !stop() {
        if let Some(guard) = mutex.try_lock_for(TICK / 10) {
            return Ok(guard);
        }
    }
    Err(Error::new(Kind::Unreachable, "earlier changes are still being sent").hint("try again later"))
}

impl<'a> Backup<'a> {
    pub(super) fn of_subject(offsite: &'a Offsite, subject: &str) -> Option<Backup<'a>> {
        offsite.all().into_iter().find(|backup| backup.subject() == subject)
    }

    pub(super) fn has_others(&self) -> bool {
        Slot::used(&self.offsite.root).iter().any(|slot| *slot != self.slot)
    }

    /// Whether another disk of this root may take its place at any moment.
    pub(super) fn may_be_swapped(&self) -> Result<bool> {
        Ok(self.settings()?.is_folder() && identity::has_lookalikes(&self.offsite.root, &self.offsite.ledger)?)
    }

    pub(super) fn name(&self) -> String {
        self.settings().map_or_else(|_| format!("number {}", self.slot.number()), |settings| settings.name)
    }

    /// What workers and problems call it. The only store needs no name.
    pub(super) fn subject(&self) -> String {
        if self.has_others() { self.name() } else { ONLY.to_owned() }
    }

    /// Say which store an error is about.
    pub(super) fn named<T>(&self, result: Result<T>) -> Result<T> {
        result.map_err(|error| match self.has_others() {
            true => Error { message: format!("{}: {error}", self.name()), ..error },
            false => error,
        })
    }

    pub(super) fn settings(&self) -> Result<Settings> {
        Settings::expect(&self.offsite.root, self.slot)
    }

    pub(super) fn remote(&self) -> Remote<'a> {
        self.offsite.versions.remote(self.slot)
    }

    pub(super) fn moved_bytes(&self) -> u64 {
        self.state.moved.load(Ordering::Relaxed) + self.remote().fetched_bytes()
    }

    pub(super) fn until_stopping(&self) -> Stop {
        let stopping = self.offsite.runner.stopping();
        Arc::new(move || *stopping.borrow())
    }

    /// Wait until nobody else writes to the store.
    pub(super) fn lock(&self, stop: &Stop) -> Result<MutexGuard<'a, ()>> {
        trial::expect_original(self.offsite.root.path())?;
        lock(&self.state.writing, stop)
    }

    /// The caller holds the lock.
    pub(super) fn journal(&self, stop: &Stop) -> Result<Journal<'a>> {
        if let Some(error) = self.health()?.stopped {
            return Err(ErrorBody { error }.into());
        }
        self.claim_inherited(stop)?;
        Journal::even_if_stopped(*self, stop)
    }

    /// How long it may be away without that being a problem. `None` for the only store of a root, unless its owner has said so.
    pub(super) fn leave(&self) -> Option<Duration> {
        let chosen = self.settings().ok()?.away.map(Duration::from_secs);
        chosen.or(self.has_others().then_some(DEFAULT_AWAY))
    }

    /// Whether it may be away, and was so when it was last tried.
    pub(super) fn is_away(&self) -> bool {
        self.health().is_ok_and(|health| health.away_since_us.is_some()) && self.leave().is_some()
    }

    /// Whether it is away, and its leave is not over.
    pub(super) fn is_on_leave(&self, health: &Health) -> bool {
        let absence = health.away_since_us.map(|since_us| age(api::now_us(), since_us));
        absence.zip(self.leave()).is_some_and(|(absence, leave)| absence < leave)
    }

    /// Ask a store that may be away. Returns why it is.
    pub(super) fn absence(&self, stop: &Stop) -> Option<Error> {
        self.leave()?;
        let root = &self.offsite.root;
        let ask = |store: Store| match self.may_be_swapped()? {
            true => identity::expect_no_other(root, &self.offsite.ledger, self.slot, &store),
            false => store.has(&wizefs_stores::format::step_name(0)).map(drop),
        };
        // The work that follows reports other errors.
        let error = Store::of(root, self.slot, Stop::clone(stop)).and_then(ask).err();
        let error = error.filter(|error| error.kind == Kind::Unreachable && !stop())?;
        // The next round notes it again.
        drop(self.note_failure(&error));
        Some(error)
    }

    pub(super) fn has_whole_log(&self) -> Result<bool> {
        let ledger = &self.offsite.ledger;
        let has_notes = notes::has_any(ledger, notes::CHANGED)? || self.slot.has_rows(ledger, Table::Changed, &[])?;
        Ok(!has_notes && Position::load(ledger, self.slot)?.has_all_blocks(ledger))
    }

    /// Let the next round come at once, because the settings have changed.
    pub(super) fn forget_rounds(&self) {
        *self.state.times.lock() = Times::default();
        self.offsite.runner.forget(SENDER.name, &self.subject());
    }

    pub(super) fn note_failure(&self, error: &Error) -> Result<()> {
        let (now_us, is_away) = (api::now_us(), error.kind == Kind::Unreachable);
        *self.state.times.lock() = Times { missed_us: if is_away { now_us } else { 0 }, ..Times::default() };
        self.change_health(|health| {
            health.failure = Some(ErrorBody::from(error).error);
            health.away_since_us = health.away_since_us.or(is_away.then_some(now_us));
        })
    }

    /// Send what is new, and keep the result for `status`. With `confirm`, the store is asked also if nothing is new.
    pub(super) fn round(&self, stop: &Stop, confirm: bool) -> Result<()> {
        let _writing = self.lock(stop)?;
        let begun_us = self.offsite.runner.now_us();
        let mut has_asked = true;
        let done = self.journal(stop).and_then(|mut journal| {
            let done = round::run(&mut journal).and_then(|()| if confirm { journal.expect_writer() } else { Ok(()) });
            has_asked = journal.has_asked();
            done.map_err(crate::erasing::explain_full)
        });
        // One that was cut short says nothing about the store, and the next one continues at once.
        if done.is_err() && stop() {
            *self.state.times.lock() = Times::default();
            return done;
        }

        let noted = match &done {
            Ok(()) => self.note_success(begun_us, has_asked),
            Err(error) => self.note_failure(error),
        };
        self.offsite.runner.report(SENDER.name, &self.subject(), self.unless_on_leave(done.clone()));
        done.and(noted)
    }

    fn note_success(&self, begun_us: u64, has_asked: bool) -> Result<()> {
        let mut times = self.state.times.lock();
        *times = Times { looked_us: begun_us, sent_us: if has_asked { begun_us } else { times.sent_us }, missed_us: 0 };
        drop(times);
        *self.state.timed_out.lock() = None;
        if !has_asked {
            return Ok(());
        }
        let same_disk = self.is_on_same_disk();
        self.change_health(|health| (health.failure, health.same_disk) = (None, same_disk))
    }

    /// An absence that is allowed is no failure.
    pub(super) fn unless_on_leave(&self, result: Result<()>) -> Result<()> {
        let is_on_leave = || self.health().is_ok_and(|health| self.is_on_leave(&health));
        result.or_else(|error| if error.kind == Kind::Unreachable && is_on_leave() { Ok(()) } else { Err(error) })
    }

    fn is_round_due(&self, now_us: u64) -> Result<bool> {
        let (every, health) = (Duration::from_secs(self.settings()?.every.into()), self.health()?);
        let times = *self.state.times.lock();
        if self.is_on_leave(&health) {
            return Ok(age(now_us, times.missed_us) >= self.retry_pause());
        }
        if health.failure.is_some() || self.offsite.versions.is_crowded() {
            return Ok(true);
        }

        if age(now_us, times.sent_us) < every {
            return Ok(false);
        }
        let ledger = &self.offsite.ledger;
        Ok(age(now_us, times.looked_us) >= every || !Position::load(ledger, self.slot)?.has_all_blocks(ledger))
    }

    fn retry_pause(&self) -> Duration {
        match self.settings() {
            Ok(_) if self.offsite.versions.is_crowded() => URGENT_RETRY,
            Ok(settings) => RETRY.min(Duration::from_secs(settings.every.into())),
            // The round reports the error.
            Err(_) => RETRY,
        }
    }

    fn background_round(&self) -> Result<()> {
        self.merge_packs(&self.until_stopping());
        // After a failure, only a request shows whether the store is back.
        let has_failed = self.health()?.failure.is_some();
        // The round reports why a probe has failed.
        let done = self.round(&self.until_stopping(), has_failed || self.probe() != Ok(true));
        self.carry();
        self.unless_on_leave(done)
    }

    /// Whether the store still ends with the last step of this root. Without this, a node with nothing to upload would notice neither a
    /// missing store nor its own rollback.
    fn probe(&self) -> Result<bool> {
        let now_us = self.offsite.runner.now_us();
        let asked_us = self.state.probed_us.load(Ordering::Relaxed).max(self.state.times.lock().sent_us);
        if !self.settings()?.is_folder() && age(now_us, asked_us) < S3_PROBE_INTERVAL {
            return Ok(true);
        }

        self.state.probed_us.store(now_us, Ordering::Relaxed);
        let Some(last) = Position::load(&self.offsite.ledger, self.slot)?.next.checked_sub(1) else { return Ok(true) };
        Ok(Store::of(&self.offsite.root, self.slot, self.until_stopping())?.steps()?.last() == Some(&last))
    }

    /// Prepare a round that has no time limit.
    fn merge_packs(&self, stop: &Stop) {
        let merge = || -> Result<()> {
            let _writing = self.lock(stop)?;
            // A store that is full or away should not get more work.
            let health = self.health()?;
            if health.failure.is_none() && health.stopped.is_none() { round::merge_packs(*self) } else { Ok(()) }
        };
        if !trial::is_trial(self.offsite.root.path())
            && let Err(error) = merge()
            && !stop()
        {
            // The backup is complete without it, so the round continues.
            tracing::warn!(%error, "cannot merge small packs, so a rescue will need more requests");
        }
    }

    /// Make a round that ends after `timeout`.
    pub(super) fn round_within(&self, timeout: Duration) -> Result<()> {
        if let Some((time, error)) = &*self.state.timed_out.lock()
            && time.elapsed() < PROOF_TIMEOUT
        {
            return Err(error.clone());
        }

        let mut until = Instant::now() + timeout;
        if self.offsite.runner.is_stopping() {
            let last = *self.offsite.stopping_since.get_or_init(Instant::now) + LAST_TIMEOUT;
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

    /// Send all that is final, and try again what has failed before.
    pub(super) fn sync(&self, lists: bool, stop: &Stop) -> Result<()> {
        let writing = self.lock(stop)?;
        deletion::retry_refused(&self.offsite.ledger, self.slot)?;
        self.remote().request_surveys(true)?;
        drop(writing);

        self.merge_packs(stop);
        self.round(stop, true)?;
        if lists { self.expect_complete_listing(stop) } else { Ok(()) }
    }
}
