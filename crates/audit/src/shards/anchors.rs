//! Has the main chain record the growth of this log, and keeps the proofs of that.
//!
//! `extend` asks the main chain where the shard stands, and offers the consistency proof from there. The shard checks the proof
//! of its anchor, and keeps it in a private row, because in the log each proof would cause the next anchor.

use super::uplink::{LastAnchor, Session, TIMEOUT, Uplink, passed_on};
use super::wire::{Position, Proven, Question};
use super::{Shards, own_origin};
use std::ops::ControlFlow;
use std::time::{Duration, Instant};
use wizefs_api as api;
use wizefs_api::clock::{HOUR, age, timestamp};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_ledger::Space;
use wizefs_ledger::shard::{ProvenAnchor, ShardOp, ShardStatement};
use wizefs_runner::{ONLY, Pace, Worker, only_if};
use wizefs_storage::chain::changes::{changes_since, first_change_since};
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::chain::second_history;
use wizefs_storage::run_mode::RunMode;
use wizefs_stores::notes;

/// A change is anchored after this time, together with all that has followed it. A failed round is repeated after it, too.
const DELAY: Duration = Duration::from_secs(60);
/// The shortest time between two anchors of one node.
const MIN_INTERVAL: Duration = Duration::from_secs(1);
/// The timeout of the round when the node stops.
const LAST_TIMEOUT: Duration = Duration::from_secs(4);
/// How often an anchor is offered, if other machines of this shard come first.
const TRIES: usize = 3;
pub(super) const ROWS: &str = "anchor";

/// What an attempt to anchor has to reach.
#[derive(Clone, Copy)]
pub(super) struct Goal<'g> {
    /// Whether an anchor of this size needs no other after it.
    pub(super) is_met: &'g dyn Fn(u64) -> Result<bool>,
    /// Whether this log may take the place of one that it does not continue.
    pub(super) may_restart: bool,
    pub(super) until: Instant,
}

impl From<ProvenAnchor> for LastAnchor {
    fn from(anchor: ProvenAnchor) -> LastAnchor {
        LastAnchor { restarts: anchor.restarts, size: anchor.checkpoint.size, time_us: anchor.time_us }
    }
}

/// Anchors the changes that have waited for a minute.
pub static ANCHORER: Worker<Shards> = Worker {
    name: "anchors",
    pace: Pace::every(Duration::from_secs(5)),
    backoff: |_| DELAY..=DELAY,
    due: |shards, _| Ok(only_if(Uplink::of(shards)?.is_some())),
    run: |shards, _| shards.anchor_older(DELAY, TIMEOUT),
    problem: |_, error| failed(error),
    finish: Some(|shards| shards.last_round()),
};

fn failed(error: &Error) -> Problem {
    let message = format!("the last anchor has failed: {error}");
    Problem::solved_by(Action::Anchor, Code::ANCHOR_FAILED, "", message).advising(error.hint.as_deref())
}

impl Shards {
    /// Add this shard to a status, and return its problems.
    pub fn inspect(&self, status: &mut api::Status) -> Result<Vec<Problem>> {
        status.shard = self.status()?;
        let Some(shard) = &status.shard else { return Ok(Vec::new()) };
        let waits_since = first_change_since(&self.ledger, shard.transactions)?;
        let mut found = Vec::new();

        if let Some(error) = shard.problem.clone() {
            found.push(failed(&api::ErrorBody { error }.into()));
        } else if let Some(since_us) = waits_since.filter(|since| age(self.runner.now_us(), *since) > HOUR) {
            let message = format!("the changes since {} are not anchored", timestamp(since_us));
            found.push(Problem::solved_by(Action::Anchor, Code::ANCHOR_FAILED, "", message));
        }

        if shard.old_keys > 0 {
            let message = "a replaced key of a wallet may still spend on the main chain";
            found.push(Problem::solved_by(Action::Anchor, Code::ANCHOR_FAILED, "keys", message));
        }
        Ok(found)
    }

    /// Anchor the last changes before a node ends.
    fn last_round(&self) {
        if self.run_mode != RunMode::Command
            && let Err(error) = self.anchor_older(Duration::ZERO, LAST_TIMEOUT)
        {
            tracing::warn!(%error, "the last changes are not anchored");
        }
    }

    fn anchor_older(&self, age: Duration, timeout: Duration) -> Result<()> {
        let ledger = &self.ledger;
        // Without room, the answer could not be stored.
        let Some(uplink) = Uplink::of(self)?.filter(|_| ledger.space() == Space::Ample) else { return Ok(()) };
        let is_young = |time_us: u64| u128::from(api::now_us().abs_diff(time_us)) < age.as_micros();
        let is_met = |size: u64| Ok(first_change_since(ledger, size)?.is_none_or(is_young));
        let contact = uplink.contact()?;
        // After a failure, only a request shows whether the main chain is back.
        if contact.problem.is_none() && is_met(contact.last.unwrap_or_default().size)? {
            return uplink.pass_handovers(Instant::now() + timeout);
        }

        // The list of problems reports a failed upload.
        drop(self.offsite.secure_log());
        let until = Instant::now() + timeout;
        uplink.anchor(Goal { is_met: &is_met, may_restart: false, until })?;
        uplink.renew_handovers(until)
    }

    /// Anchor everything that is final here.
    pub fn sync(&self) -> Result<api::ShardStatus> {
        let uplink = self.uplink()?;
        // The route uploads again with the anchor, and reports a failure.
        drop(self.offsite.secure_log());
        uplink.anchor_all(false)?;
        self.runner.report(ANCHORER.name, ONLY, Ok(()));
        uplink.status()
    }
}

impl Uplink<'_> {
    pub(super) fn status(&self) -> Result<api::ShardStatus> {
        let contact = self.contact()?;
        let last = contact.last.unwrap_or_default();
        let changes = changes_since(&self.shards.ledger, last.size)?;
        Ok(api::ShardStatus {
            v: api::V,
            name: self.name.to_string(),
            main: self.host.clone(),
            key: self.key.clone(),
            transactions: last.size,
            anchored: contact.last.map(|last| api::time_of(last.time_us)),
            restarts: last.restarts,
            unanchored: changes.count,
            unanchored_since: (changes.count > 0).then(|| api::time_of(changes.since_us)),
            problem: contact.problem,
            old_keys: self.unpassed()?.len() as u64,
        })
    }

    /// Anchor all changes that are final now. The main chain is asked also if there are none, because another copy may have
    /// taken the place of this one.
    pub(super) fn anchor_all(&self, may_restart: bool) -> Result<()> {
        let (ledger, until) = (&self.shards.ledger, Instant::now() + TIMEOUT);
        let wanted = ledger.size();
        let is_met = |size: u64| Ok(size >= wanted || first_change_since(ledger, size)?.is_none());
        self.anchor(Goal { is_met: &is_met, may_restart, until })?;
        self.renew_handovers(until)
    }

    /// Reach a goal, and keep the result for `status`.
    pub(super) fn anchor(&self, goal: Goal<'_>) -> Result<()> {
        let Some(mut offered) = self.shards.anchoring.try_lock_until(goal.until) else {
            return Err(passed_on(&self.host, &Error::new(Kind::Unreachable, "an earlier anchor still waits for it")));
        };
        let done = self.exchange(goal.until, |session| self.extend(session, goal, &mut offered));
        let problem = done.as_ref().err().map(|error| api::ErrorBody::from(error).error);
        // It may be earlier than the last one, if the main chain was restored from a backup.
        let last = done.as_ref().ok().copied();
        done.and(self.note(|contact| (contact.last, contact.problem) = (last.or(contact.last), problem)))
    }

    /// Continue the last anchor, whichever machine of this shard has offered it.
    fn extend(&self, session: &mut Session, goal: Goal<'_>, offered: &mut Option<Instant>) -> Result<LastAnchor> {
        let (ledger, mut refusal) = (&self.shards.ledger, self.unproven());
        for _ in 0..TRIES {
            let at = session.position()?;
            let (restarts, old) = match self.continues(&at)? {
                false if goal.may_restart && at.may_restart => (at.restarts.saturating_add(1), 0),
                // Only the proof of that anchor shows that this log differs.
                false => return self.fetch(session, at.restarts, at.size).and(Err(self.unproven())),
                true if at.size == ledger.size() || at.size > 0 && (goal.is_met)(at.size)? => {
                    let known = self.contact()?.last.filter(|it| (it.restarts, it.size) == (at.restarts, at.size));
                    return known.map_or_else(|| self.fetch(session, at.restarts, at.size).map(LastAnchor::from), Ok);
                }
                true => (at.restarts, at.size),
            };
            std::thread::sleep(offered.map_or(Duration::ZERO, |last| MIN_INTERVAL.saturating_sub(last.elapsed())));
            let wanted = ledger.size();
            let anchor = self.next_anchor(&at, restarts, old)?;
            *offered = Some(Instant::now());
            match session.state(&anchor, None) {
                Ok(proven) => return self.keep(&proven, restarts, wanted).map(LastAnchor::from),
                Err(error) if error.kind == Kind::Refused => refusal = error,
                Err(error) => return Err(error),
            }
        }
        Err(refusal)
    }

    /// The statement that anchors this log after its first `old` entries.
    fn next_anchor(&self, at: &Position, restarts: u32, old: u64) -> Result<ShardStatement> {
        let voters = at.voters.as_ref().and_then(|voters| voters.parse().ok());
        let anchor = self.shards.ledger.anchor(restarts, old, voters)?;
        // The main chain refuses a rescued log that lacks an anchored block.
        self.shards.offsite.secure_briefly();
        self.shards.offsite.expect_not_replaced()?;
        Ok(ShardStatement::new(self.name.clone(), ShardOp::Anchor(anchor)))
    }

    /// Under stake, the anchor of a new block. It shows that this machine is still a member, because a removed one keeps the link key.
    pub(super) fn fresh_anchor(&self, at: &Position) -> Result<Option<ShardStatement>> {
        if at.voters.is_none() || !self.shards.members.is_staked() {
            return Ok(None);
        }
        self.shards.chain.order_block()?;
        self.next_anchor(at, at.restarts, at.size).map(Some)
    }

    /// Whether this log has the last anchored one as its beginning.
    pub(super) fn continues(&self, at: &Position) -> Result<bool> {
        if at.has_ended {
            let error = Error::new(Kind::Refused, format!("{} has ended the shard {}", self.host, self.name));
            return Err(error.hint("to return, join with a new invitation; to stay alone: wizefs leave --shard"));
        }
        if at.size > self.shards.ledger.size() {
            self.shards.agreement.have_newest()?;
        }
        let root = self.shards.ledger.log_root(at.size)?;
        Ok(at.size == 0 || root.is_some_and(|root| root.to_string() == at.root))
    }

    /// Get the first anchor with at least this size from the main chain, and keep it.
    pub(super) fn fetch(&self, session: &mut Session, restarts: u32, size: u64) -> Result<ProvenAnchor> {
        let found: Option<Proven> = session.ask(&Question::Anchor { restarts, size })?;
        self.keep(&found.ok_or_else(|| self.unproven())?, restarts, size)
    }

    /// Keep an anchor of this log that has at least `size` entries.
    fn keep(&self, proven: &Proven, restarts: u32, size: u64) -> Result<ProvenAnchor> {
        let is_wanted = |anchor: &ProvenAnchor| anchor.restarts == restarts && anchor.checkpoint.size >= size;
        let anchor = self.anchor_in(proven).filter(is_wanted).ok_or_else(|| self.unproven())?;
        if anchor.checkpoint.size > self.shards.ledger.size() {
            self.shards.agreement.have_newest()?;
        }

        let is_of_this_log = self.is_of_this_log(&anchor)?;
        if !is_of_this_log || restarts > 0 {
            second_history::note(&self.shards.chain)?;
        }
        if !is_of_this_log {
            return Err(self.diverged(&anchor));
        }
        let row = (self.row(ROWS, &anchor.checkpoint.size.to_be_bytes()), serde_json::to_vec(proven).ok());
        notes::write_backed_up(&self.shards.root, &self.shards.ledger, row).map_err(Error::from).map(|()| anchor)
    }

    /// `None` unless the main chain has signed it, and it is about this shard.
    fn anchor_in(&self, proven: &Proven) -> Option<ProvenAnchor> {
        let anchor = self.proven(&proven.proof).ok().and_then(|_| ProvenAnchor::parse(&proven.proof))?;
        (anchor.shard == self.name && anchor.checkpoint.origin == own_origin(&self.shards.ledger)).then_some(anchor)
    }

    fn is_of_this_log(&self, anchor: &ProvenAnchor) -> Result<bool> {
        Ok(self.shards.ledger.log_root(anchor.checkpoint.size)? == Some(anchor.checkpoint.root))
    }

    fn diverged(&self, anchor: &ProvenAnchor) -> Error {
        let (Uplink { host, name, .. }, size, time) = (self, anchor.checkpoint.size, api::time_of(anchor.time_us));
        let text = format!(
            "{host} has anchored another history of {name}, with {size} transactions on {time}: this root was restored from a \
             backup, or a copy of it runs"
        );
        Error::new(Kind::Refused, text)
            .hint(format!("on {host}: wizefs invite --shard, if this history counts. Run its line here with --again"))
    }

    /// The first anchor that this machine keeps with at least this size, and the size of the anchor before it.
    pub(super) fn stored(&self, size: u64) -> Result<Option<(ProvenAnchor, u64)>> {
        let (prefix, from, mut found) = (self.row(ROWS, &[]), self.row(ROWS, &size.to_be_bytes()), None::<Proven>);
        let scanned = self.shards.ledger.local_scan_from(&prefix, &from, &mut |_, row| {
            found = serde_json::from_slice(row).ok();
            ControlFlow::Break(())
        });
        scanned?;
        match found.and_then(|proven| Some((self.anchor_in(&proven)?, proven.previous))) {
            Some((anchor, previous)) if self.is_of_this_log(&anchor)? => Ok(Some((anchor, previous))),
            _ => Ok(None),
        }
    }
}
