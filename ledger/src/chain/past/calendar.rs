//! From times to positions, also if the clock was wrong for a while.
//!
//! A *run* is a part of the log in which the clock did not go back. Where two runs overlap, one of them is wrong. A time in the
//! future is not believed. Otherwise the earlier run is, unless the later one has changes on more days. A change whose time is not
//! believed counts as made just before the next one whose time is.

use std::ops::{ControlFlow, RangeInclusive};

use borsh::{BorshDeserialize, BorshSerialize};

use super::rows::{Rows, Tag, inverted, split_index};
use super::{Past, StoreResult};
use crate::chain::{Ledger, Result};

/// Clocks of several machines differ by less, and so do the corrections of NTP.
const TOLERANCE_US: u64 = 60_000_000;
const DAY_US: u64 = 86_400_000_000;
/// Further jumps begin no run, so that another machine cannot make each question slow.
const MAX_RUNS: usize = 256;

#[derive(Debug, Clone, Copy, BorshSerialize, BorshDeserialize)]
struct Run {
    /// The log index of its first transaction.
    start: u64,
    first_us: u64,
    last_us: u64,
}

/// The runs of a bucket, in the order of the log.
#[derive(Debug, Clone, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Runs(Vec<Run>);

/// A place in the log at which the clock was wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockJump {
    /// What the clock showed before, in microseconds since 1970 UTC.
    pub from_us: u64,
    /// The earlier time that it showed afterwards.
    pub to_us: u64,
}

/// The times that are believed.
#[derive(Default)]
struct Calendar {
    /// Parts of runs, in the order of the log and of time.
    believed: Vec<Run>,
    /// The times whose positions depend on that choice.
    doubts: Vec<(RangeInclusive<u64>, ClockJump)>,
}

impl Runs {
    /// Note the time of the next transaction.
    pub(super) fn add(&mut self, rows: &mut Rows<'_>, index: u64, time_us: u64) {
        let is_full = self.0.len() >= MAX_RUNS;
        match self.0.last_mut() {
            Some(run) if is_full || run.last_us.saturating_sub(time_us) <= TOLERANCE_US => {
                run.first_us = run.first_us.min(time_us);
                run.last_us = run.last_us.max(time_us);
            }
            _ => self.0.push(Run { start: index, first_us: time_us, last_us: time_us }),
        }
        self.add_earlier(rows, index, time_us);
    }

    /// Note the time of a transaction that the replay has passed.
    pub(super) fn add_earlier(&mut self, rows: &mut Rows<'_>, index: u64, time_us: u64) {
        let at = self.0.partition_point(|run| run.start <= index).saturating_sub(1);
        let Some(run) = self.0.get_mut(at) else { return };
        run.last_us = run.last_us.max(time_us);

        let key = rows.key(Tag::Time, &[&run.start.to_be_bytes(), &inverted(time_us), &inverted(index)]);
        rows.write(key, Some(Vec::new()));
    }
}

/// Reads the times of the transactions before `end`.
struct Times<'a> {
    rows: &'a Rows<'a>,
    end: u64,
}

impl Times<'_> {
    /// Index and time of the last transaction among those of a run with the greatest time up to `time_us`.
    fn last(&self, run: &Run, time_us: u64) -> StoreResult<Option<(u64, u64)>> {
        let mut last: Option<(u64, u64)> = None;
        let prefix = self.rows.key(Tag::Time, &[&run.start.to_be_bytes()]);

        self.rows.scan(&prefix, &inverted(time_us.min(run.last_us)), |key, _| {
            let (time, index) = split_index(key)?;
            if index >= self.end {
                return Ok(ControlFlow::Continue(()));
            }
            last = Some((index, split_index(time)?.1));
            Ok(ControlFlow::Break(()))
        })?;
        Ok(last.filter(|(_, time_us)| *time_us >= run.first_us))
    }

    /// The part of a run up to a time.
    fn until(&self, run: Run, time_us: u64) -> StoreResult<Option<Run>> {
        Ok(self.last(&run, time_us)?.map(|(_, last_us)| Run { last_us, ..run }))
    }

    /// The part of a run after a time. The rows can only be read backwards, so its beginning is found by bisection.
    fn after(&self, run: Run, time_us: u64) -> StoreResult<Option<Run>> {
        if run.last_us <= time_us {
            return Ok(None);
        }

        let mut too_early = time_us;
        let mut first_us = run.last_us;
        while too_early + 1 < first_us {
            let middle = too_early.midpoint(first_us);
            match self.last(&run, middle)? {
                Some((_, found_us)) if found_us > time_us => first_us = found_us,
                _ => too_early = middle,
            }
        }
        Ok(Some(Run { first_us, ..run }))
    }

    fn calendar(&self, runs: &Runs, now_us: u64) -> StoreResult<Calendar> {
        let mut calendar = Calendar::default();
        let latest_us = now_us.saturating_add(TOLERANCE_US);

        for (number, whole) in runs.0.iter().enumerate() {
            let run = self.until(*whole, latest_us)?;
            match (number.checked_sub(1), run) {
                (None, Some(run)) => calendar.believed.push(run),
                (Some(before), Some(run)) => {
                    let jump = ClockJump { from_us: runs.0[before].last_us, to_us: run.first_us };
                    self.add_run(&mut calendar, run, jump)?;
                }
                (_, None) => {}
            }
        }

        if let Some(newest) = runs.0.last().filter(|run| run.last_us > latest_us) {
            let jump = ClockJump { from_us: newest.last_us, to_us: now_us };
            calendar.doubts.push((calendar.last_us()..=u64::MAX, jump));
        }
        Ok(calendar)
    }

    /// Take the last day with changes from some runs. Returns false if they have none left.
    fn take_day(&self, runs: &mut Vec<Run>) -> StoreResult<bool> {
        let Some(last) = runs.pop() else { return Ok(false) };
        if let Some(time_us) = last.last_us.checked_sub(DAY_US) {
            runs.extend(self.until(last, time_us)?);
        }
        Ok(true)
    }

    /// Whether a run has changes on at least `lead` more days than some others. One wrong date counts as one day, however far off it is.
    fn has_more_days(&self, run: Run, mut others: Vec<Run>, lead: usize) -> StoreResult<bool> {
        let mut own: Vec<Run> = vec![run];
        while self.take_day(&mut others)? {
            if !self.take_day(&mut own)? {
                return Ok(false);
            }
        }

        for _ in 0..lead {
            if !self.take_day(&mut own)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Add a run that begins with a jump back.
    fn add_run(&self, calendar: &mut Calendar, run: Run, jump: ClockJump) -> StoreResult<()> {
        let high_us = calendar.last_us();
        let overlap = calendar.believed.partition_point(|earlier| earlier.last_us <= run.first_us);
        let overtaken = match calendar.believed.get(overlap) {
            Some(first) => self.after(*first, run.first_us)?,
            None => None,
        };

        if let Some((overtaken, lagging)) = overtaken.zip(self.until(run, high_us)?) {
            let mut earlier: Vec<Run> = vec![overtaken];
            earlier.extend(&calendar.believed[overlap + 1..]);

            // A clock that was reset to before the whole history, such as to 1970, needs one more day to be trusted.
            let lead = if run.first_us < calendar.believed[0].first_us { 2 } else { 1 };
            if !self.has_more_days(lagging, earlier, lead)? {
                let rest = self.after(run, high_us)?;
                calendar.doubts.push((lagging.first_us..=lagging.last_us, jump));
                calendar.doubts.push((high_us..=rest.map_or(u64::MAX, |rest| rest.first_us - 1), jump));
                calendar.believed.extend(rest);
                return Ok(());
            }

            calendar.doubts.push((overtaken.first_us..=high_us, jump));
            let cut = calendar.believed.split_off(overlap);
            calendar.believed.extend(self.until(cut[0], run.first_us)?);
        }

        calendar.doubts.push((calendar.last_us()..=run.first_us.saturating_sub(1), jump));
        calendar.believed.push(run);
        Ok(())
    }
}

impl Calendar {
    fn last_us(&self) -> u64 {
        self.believed.last().map_or(0, |run| run.last_us)
    }
}

impl Past {
    /// The position after the bucket's transaction with the greatest time up to `time_us`; of equal times, the last one. None
    /// before its first transaction. Times that a wrong clock has given are skipped.
    pub fn end_at_time(&self, ledger: &Ledger, time_us: u64) -> Result<Option<u64>> {
        self.end_at_time_as_of(ledger, time_us, crate::chain::now_us())
    }

    /// As [`Past::end_at_time`], if the right time now were `now_us`.
    pub(crate) fn end_at_time_as_of(&self, ledger: &Ledger, time_us: u64, now_us: u64) -> Result<Option<u64>> {
        self.read(ledger, |rows| {
            let times = Times { rows, end: self.end };
            for run in times.calendar(&self.runs, now_us)?.believed.iter().rev() {
                if let Some((index, _)) = times.last(run, time_us)? {
                    return Ok(Some(index + 1));
                }
            }
            Ok(None)
        })
    }

    /// A jump of the clock because of which [`Past::end_at_time`] may be wrong for this time.
    pub fn clock_jump_near(&self, ledger: &Ledger, time_us: u64) -> Result<Option<ClockJump>> {
        let now_us = crate::chain::now_us();
        let calendar = self.read(ledger, |rows| Times { rows, end: self.end }.calendar(&self.runs, now_us))?;
        Ok(calendar.doubts.into_iter().rfind(|(times, _)| times.contains(&time_us)).map(|(_, jump)| jump))
    }

    /// The position after the last transaction of each period, with the time of that transaction, from the position `from` on and in
    /// the order of the log. `start_of` gives the beginning of the period that has a time.
    pub fn period_ends(&self, ledger: &Ledger, from: u64, start_of: &dyn Fn(u64) -> u64) -> Result<Vec<(u64, u64)>> {
        let mut ends: Vec<(u64, u64)> = Vec::new();
        self.read(ledger, |rows| {
            let times = Times { rows, end: self.end };
            for (number, run) in self.runs.0.iter().enumerate() {
                // A period continues if the clock has only jumped within it.
                let last_start_us = start_of(run.last_us);
                let continues =
                    self.runs.0.get(number + 1).is_some_and(|next| start_of(next.first_us) == last_start_us);
                let mut until_us = if continues { last_start_us.checked_sub(1) } else { Some(run.last_us) };

                while let Some(time_us) = until_us
                    && let Some((index, time_us)) = times.last(run, time_us)?
                    && index + 1 >= from
                {
                    ends.push((index + 1, time_us));
                    until_us = start_of(time_us).min(time_us).checked_sub(1);
                }
            }
            Ok(())
        })?;

        ends.sort_unstable();
        Ok(ends)
    }
}
