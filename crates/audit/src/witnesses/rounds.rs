//! Decides when a node asks its witnesses by itself.

use super::Witnesses;
use super::ask::{Failure, at_once};
use std::ops::RangeInclusive;
use std::time::Duration;
use wizefs_api::clock::{HOUR, MINUTE, age};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::config::file::{self, Witness};
use wizefs_ledger::Space;
use wizefs_runner::{Pace, Worker, backoff};
use wizefs_storage::chain::changes::{Changes, changes_since};
use wizefs_storage::run_mode::RunMode;

const MINUTE_US: u64 = 60_000_000;
/// An idle log is confirmed again after this time, which shows that the earlier statements existed while their keys were good.
const RENEWAL_US: u64 = 90 * 24 * 60 * MINUTE_US;
const BACKOFF: RangeInclusive<Duration> = MINUTE..=HOUR;
const TIMEOUT: Duration = Duration::from_secs(15);
/// The timeout of the round when the node stops.
const LAST_TIMEOUT: Duration = Duration::from_secs(4);

/// Its subjects are the names of witnesses. All are asked at once, so that a silent one delays no other.
pub static ASKER: Worker<Witnesses> = Worker {
    name: "witnesses",
    pace: Pace { turn: Duration::ZERO, ..Pace::every(Duration::from_secs(5)) },
    backoff: |_| BACKOFF,
    due: |witnesses, now_us| witnesses.due(now_us),
    run: |witnesses, name| witnesses.ask_in_background(name),
    problem: |name, error| super::problems::failed(name, &error.message, error.hint.as_deref()),
    finish: Some(|witnesses| witnesses.last_round()),
};

impl Failure {
    /// Whether a proof leaves the witness alone for now.
    pub(super) fn is_recent(&self, now_us: u64) -> bool {
        self.is_fork || age(now_us, self.time_us) < backoff(&BACKOFF, self.count)
    }
}

/// Whether a witness that last answered at `last_us` is asked now. A time far in the future counts as long ago, because a clock
/// was wrong then.
fn is_due(now_us: u64, every: u32, last_us: u64, changes: Changes, failure: Option<&Failure>) -> bool {
    let since_last = now_us.abs_diff(last_us);
    let has_changes = changes.count > 0 && now_us.abs_diff(changes.since_us) >= MINUTE_US;
    let is_wanted = since_last >= RENEWAL_US || has_changes && since_last >= u64::from(every) * MINUTE_US;
    failure.map_or(is_wanted, |failure| !failure.is_fork)
}

impl Witnesses {
    /// Ask these witnesses about the newest checkpoint. It fails only if `status` cannot show the result.
    fn ask_all(&self, witnesses: &[Witness], timeout: Duration) -> Result<()> {
        if witnesses.is_empty() {
            return Ok(());
        }
        let note = self.ledger.checkpoint();
        // A cosigner refuses a rescued log that lacks what it has seen. The list of problems reports a failed upload.
        drop(self.offsite.secure_log());

        let ask = |witness: &Witness| {
            let noted = self.ask(witness, &note, true, timeout).noted;
            noted.map_err(|error| Error {
                message: format!("{} has not confirmed the log: {error}", witness.name),
                ..error
            })
        };
        at_once(witnesses, ask).into_iter().collect()
    }

    /// Make everything final that was done so far, and ask these witnesses about it. If a bucket cannot be recorded, they still
    /// confirm the others.
    pub fn ask_now(&self, witnesses: &[Witness]) -> Result<()> {
        let synced = self.files.sync(None, false).map(drop);
        if synced.as_ref().is_err_and(|error| error.kind != Kind::NotFinal) {
            self.chain.seal()?;
        }
        self.ask_all(witnesses, TIMEOUT)?;
        synced.map_err(|error| Error { message: format!("not all changes are confirmed: {error}"), ..error })
    }

    /// The witnesses for which `is_chosen` holds. It gets the time of the last statement.
    pub(super) fn chosen(
        &self,
        is_chosen: impl Fn(u32, u64, Changes, Option<&Failure>) -> bool,
    ) -> Result<Vec<Witness>> {
        let file::Witnesses { all, every } = file::witnesses(self.root.path())?;
        // Neither an answer nor a failure could be stored, so each round would ask again.
        if all.is_empty() || self.ledger.space() != Space::Ample || self.ledger.poisoned().is_some() {
            return Ok(Vec::new());
        }
        let mut chosen = Vec::new();
        for witness in all {
            let last = self.last_statement(&witness.name)?.unwrap_or_default();
            let (changes, failure) = (changes_since(&self.ledger, last.size)?, self.contact(&witness.name)?.failure);
            chosen.extend(is_chosen(every, last.time_us, changes, failure.as_ref()).then_some(witness));
        }
        Ok(chosen)
    }

    fn due(&self, now_us: u64) -> Result<Vec<String>> {
        let due = self.chosen(|every, last_us, changes, failure| is_due(now_us, every, last_us, changes, failure))?;
        Ok(due.into_iter().map(|witness| witness.name).collect())
    }

    fn ask_in_background(&self, name: &str) -> Result<()> {
        let Some(witness) = self.all()?.into_iter().find(|witness| witness.name == name) else { return Ok(()) };
        self.ask_all(&[witness], TIMEOUT)?;

        match self.contact(name)?.failure {
            Some(failure) => Err(Error::new(Kind::Failed, failure.message)),
            None => Ok(()),
        }
    }

    /// Have the last changes confirmed before a node ends.
    fn last_round(&self) {
        let has_changes = |_, _, changes: Changes, failure: Option<&Failure>| {
            changes.count > 0 && failure.is_none_or(|failure| !failure.is_fork)
        };
        if self.run_mode != RunMode::Command
            && let Err(error) = self.chosen(has_changes).and_then(|chosen| self.ask_all(&chosen, LAST_TIMEOUT))
        {
            tracing::warn!(%error, "the witnesses were not asked");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 1000 * RENEWAL_US;

    /// Times are minutes before now.
    fn check(last: i64, change: Option<i64>, failure: Option<(i64, u32, bool)>, expect: bool) {
        let time = |minutes: i64| NOW.saturating_add_signed(-minutes * MINUTE_US as i64);
        let changes = change.map(|change| Changes { count: 1, since_us: time(change) }).unwrap_or_default();
        let failed = failure.map(|(at, count, is_fork)| Failure {
            message: String::new(),
            hint: None,
            time_us: time(at),
            count,
            is_fork,
        });
        let is_paused = failed.as_ref().is_some_and(|failure| failure.is_recent(NOW));
        assert_eq!(
            is_due(NOW, 60, time(last), changes, failed.as_ref()) && !is_paused,
            expect,
            "{last} {change:?} {failure:?}"
        );
    }

    #[test]
    fn a_witness_is_asked_a_minute_after_a_change_and_at_most_once_an_hour() {
        check(500, None, None, false);
        check(500, Some(0), None, false);
        check(500, Some(1), None, true);
        check(59, Some(30), None, false);
        check(60, Some(30), None, true);
    }

    #[test]
    fn an_idle_log_is_confirmed_every_90_days() {
        check(89 * 24 * 60, None, None, false);
        check(90 * 24 * 60, None, None, true);
    }

    #[test]
    fn a_wrong_clock_does_not_end_the_rounds() {
        check(-9000, Some(-9000), None, true);
        check(500, Some(9), Some((-9000, 3, false)), true);
    }

    #[test]
    fn the_pause_after_failures_doubles_up_to_an_hour_and_never_ends_after_a_fork() {
        for (count, pause) in [(1, 1), (2, 2), (5, 16), (7, 60), (u32::MAX, 60)] {
            check(500, Some(400), Some((pause - 1, count, false)), false);
            check(500, Some(400), Some((pause, count, false)), true);
        }
        check(500, Some(400), Some((300, 1, true)), false);
    }
}
