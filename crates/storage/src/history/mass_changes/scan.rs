//! Reads which contents have left a bucket since the last scan, and saves the bursts among them.

use super::burst::{self, Loss, Step, THRESHOLD, WINDOW};
use super::routine::{Routine, Verdict};
use super::survivors::Survivors;
use super::{Burst, Watch, account_at, account_of, actors_of, change, flow, logged_at};
use crate::chain::attribution::Records;
use crate::exclusions::Exclusions;
use crate::history::History;
use crate::ledger_paths::opened;
use crate::repositories::Lives;
use std::collections::{BTreeMap, HashMap};
use std::ops::Range;
use std::time::{Duration, UNIX_EPOCH};
use wizefs_api::clock::{DAY, HOUR, age};
use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_ledger::{Cause, FileOp, Logged, Order, Past, Replaced};
use wizefs_runner::postponed;

/// A younger content does not count, unless it was adopted.
const A_WHILE: Duration = HOUR;
/// The time for a content to come back, as after `rm -r` and `tar x`.
const SETTLING: Duration = Duration::from_secs(10);
/// A job that rewrites its files again and again gets no more bursts than this in a day.
const MAX_PER_DAY: usize = 3;

pub(super) struct Scan<'a> {
    history: &'a History,
    past: &'a Past,
    watch: Watch,
    routine: Routine<'a>,
    records: Records,
    exclusions: Exclusions,
    lives: Lives<'a>,
    /// By account, in the order of the log.
    losses: BTreeMap<String, Vec<Loss>>,
    /// Their rows, by index.
    rows: HashMap<u64, Replaced>,
}

impl<'a> Scan<'a> {
    pub(super) fn new(history: &'a History, past: &'a Past, watch: Watch, routine: Routine<'a>) -> Result<Scan<'a>> {
        Ok(Scan {
            history,
            past,
            watch,
            exclusions: Exclusions::read(&history.ledger, &past.bucket(), || Ok(routine.keys.clone()))?,
            routine,
            records: Records::default(),
            lives: Lives::of(&history.ledger, past)?,
            losses: BTreeMap::new(),
            rows: HashMap::new(),
        })
    }

    pub(super) fn run(mut self, name: &BucketName, must_stop: &dyn Fn() -> bool) -> Result<()> {
        let now_us = self.history.runner.now_us();
        let mut end = self.past.end();
        let mut result = Ok(());

        let visited = self.past.replaced(&self.history.ledger, self.watch.from.unwrap_or(0), &mut |row| {
            // The first look at an old bucket does not report its whole history.
            if self.watch.from.is_none() && age(now_us, row.time_us) > DAY {
                return flow(true);
            }
            result = if must_stop() { Err(postponed()) } else { self.add(row) };
            if result.is_err() {
                end = row.index;
            }
            flow(result.is_ok())
        });
        visited?;

        let mut bursts = self.watch.bursts.clone();
        let mut from = end;
        for (account, mut losses) in std::mem::take(&mut self.losses) {
            let recent = self.absorb(&account, &mut losses, &mut bursts)?;
            if losses.len() >= THRESHOLD {
                let survivors = Survivors {
                    history: self.history,
                    name,
                    keys: self.routine.keys.clone(),
                    exclusions: &self.exclusions,
                };
                let rows: Vec<&Replaced> = losses.iter().map(|loss| &self.rows[&loss.index]).collect();
                let surviving = survivors.among(self.past, &rows, must_stop)?;
                losses.retain(|loss| !surviving.contains(&loss.index));
            }

            let losses = self.collect_bursts(&account, losses, recent, &mut bursts)?;
            let newest_us = losses.last().map_or(now_us, |last| last.time_us);
            if let Some(recent) = losses.iter().find(|loss| age(newest_us, loss.time_us) <= WINDOW)
                && (result.is_err() || age(now_us, newest_us) <= WINDOW)
            {
                from = from.min(recent.index);
            }
        }
        bursts.sort_by_key(|burst| burst.first);

        change(self.history, name, |watch| {
            // They were acknowledged during the scan.
            if watch.bursts != self.watch.bursts {
                return Err(postponed());
            }
            watch.from = Some(from);
            watch.examined = watch.examined.filter(|known| *known <= self.past.end()).max(Some(end));
            watch.restores.retain(|times| result.is_err() || age(now_us, *times.start()) < 2 * DAY);
            watch.bursts = bursts;
            Ok(())
        })?;
        result
    }

    /// Add losses of an account to the bursts whose restore brings them back. Returns the first indexes of its bursts of the last day.
    fn absorb(&self, account: &str, losses: &mut Vec<Loss>, bursts: &mut [Burst]) -> Result<Vec<u64>> {
        let mut recent = Vec::new();
        for known in bursts {
            if account_at(self.history, known.first)? == account {
                known.absorb(losses, self.watch.examined.unwrap_or(0));
                recent.extend((age(self.history.runner.now_us(), known.last_us) < DAY).then_some(known.first));
            }
        }
        Ok(recent)
    }

    /// Make new bursts of the losses of an account. Returns the other losses.
    fn collect_bursts(
        &mut self,
        account: &str,
        mut losses: Vec<Loss>,
        mut recent: Vec<u64>,
        bursts: &mut Vec<Burst>,
    ) -> Result<Vec<Loss>> {
        while let Some(lost) = burst::find(&losses) {
            // Older files are another matter, and always get their burst.
            let is_repeat = recent
                .first()
                .is_some_and(|first| losses.iter().filter(|loss| loss.written < *first).count() < THRESHOLD);
            if is_repeat && recent.len() >= MAX_PER_DAY {
                return Ok(Vec::new());
            }

            let burst = self.burst_of(account, lost)?;
            losses.retain(|loss| loss.index >= burst.first && loss.written >= burst.first);
            recent.push(burst.first);
            bursts.push(burst);
        }
        Ok(losses)
    }

    /// Count a content that has left the tree, unless that is harmless.
    fn add(&mut self, row: &Replaced) -> Result<()> {
        if row.size == 0 || !self.is_old(row)? || self.exclusions.covered_replaced(&self.history.chain, row)? {
            return Ok(());
        }
        let path = match &self.routine.keys {
            Some(keys) => opened(keys, &row.path),
            None => row.path.clone(),
        };
        if self.routine.is_generated(&path, row.index)? {
            return Ok(());
        }

        let logged = logged_at(&self.history.ledger, row.index)?;
        let Some(body) = logged.transaction.as_ref().and_then(|transaction| transaction.file()) else { return Ok(()) };
        let is_harmless = match &body.op {
            // The owner has reviewed it.
            FileOp::Accept(_) => true,
            // Only the mode or the time has changed.
            FileOp::Put(put) if put.content.file() == Some((row.size, Some(row.blake3))) => true,
            _ => body.cause == Cause::Put && self.may_be_restore(logged.time_us),
        };
        if is_harmless {
            return Ok(());
        }

        let actors = actors_of(&self.history.chain, &mut self.records, &logged)?;
        let Some(put) = self.history.chain.logged(&row.put)? else { return Ok(()) };
        let authors = actors_of(&self.history.chain, &mut self.records, &put)?;

        match self.routine.judge(&path, row, &actors, &authors)? {
            Verdict::Routine => Ok(()),
            Verdict::TooEarly => Err(postponed()),
            Verdict::Loss if self.routine.is_open && age(self.history.runner.now_us(), row.time_us) < SETTLING => {
                Err(postponed())
            }
            Verdict::Loss => {
                let loss = self.loss_of(row)?;
                self.losses.entry(account_of(&actors)).or_default().push(loss);
                self.rows.insert(row.index, row.clone());
                Ok(())
            }
        }
    }

    fn is_old(&mut self, row: &Replaced) -> Result<bool> {
        Ok(self.lives.until(&row.blake3, row.time_us)?.has_lasted(A_WHILE))
    }

    fn may_be_restore(&self, time_us: u64) -> bool {
        // Restores from before the first scan of a bucket may not be noted.
        let is_unwatched =
            self.watch.from.is_none() && UNIX_EPOCH + Duration::from_micros(time_us) < self.history.runner.since();
        is_unwatched || self.watch.restores.iter().any(|times| times.contains(&time_us))
    }

    fn loss_of(&self, row: &Replaced) -> Result<Loss> {
        let written = self.history.chain.logged(&row.put)?.and_then(|put| put.index).unwrap_or_default();
        let entry = self.past.entry(&self.history.ledger, row.index, &row.path)?;
        let renamed = entry.filter(|entry| entry.txid != row.put).map(|entry| self.history.chain.logged(&entry.txid));

        let is_displacement = |time_us: &u64| age(row.time_us, *time_us) <= WINDOW;
        let renamed_us = renamed.transpose()?.flatten().map(|renamed| renamed.time_us).filter(is_displacement);
        let displaced_us = renamed_us.unwrap_or(logged_at(&self.history.ledger, row.index)?.time_us);
        Ok(Loss { index: row.index, time_us: row.time_us, written, displaced_us })
    }

    /// The changes from a position on that the account has made, alone or while a colleague had the file open.
    fn steps_of(&mut self, account: &str, positions: Range<u64>) -> Result<Vec<Step>> {
        let history = wizefs_ledger::LogScope::Bucket(self.past.bucket());
        let mut changes: Vec<(Logged, u64)> = Vec::new();
        let visited =
            self.history.ledger.visit_history(&history, Order::OldestFirst, Some(positions.start), &mut |logged| {
                let Some(logged) = logged else { return flow(true) };
                let bytes = logged.transaction.as_ref().and_then(|it| it.file()).map(|body| match &body.op {
                    FileOp::Put(put) => put.content.file().map_or(0, |(size, _)| size),
                    _ => 0,
                });
                let is_within = logged.index.is_some_and(|index| index < positions.end);
                changes.extend(bytes.filter(|_| is_within).map(|bytes| (logged, bytes)));
                flow(is_within)
            });
        visited?;

        let mut steps: Vec<Step> = Vec::new();
        for (logged, bytes) in changes {
            let actors = actors_of(&self.history.chain, &mut self.records, &logged)?;
            let has_part = account_of(&actors) == account || actors.chunks(1).any(|one| account_of(one) == account);
            steps.extend(has_part.then_some(Step { time_us: logged.time_us, bytes }));
        }
        Ok(steps)
    }

    /// Find where the losses of [`burst::find`] have begun.
    fn burst_of(&mut self, account: &str, mut lost: Vec<Loss>) -> Result<Burst> {
        let (ledger, past) = (&self.history.ledger, self.past);
        let position_at = |time_us: u64| past.end_at_time(ledger, time_us).map_err(Error::from);
        let before = |position: u64| past.last_before(ledger, position).map_err(Error::from);

        let (first, last) = (lost[0], lost[lost.len() - 1]);
        let window_us = WINDOW.as_secs() * 1_000_000;
        let earliest = position_at(first.displaced_us.saturating_sub(window_us))?.unwrap_or(0);
        // The put of a large file is logged when it has been hashed, which may be after the last loss.
        let latest = position_at(last.time_us + window_us)?.unwrap_or(0).max(last.index + 1);
        let steps = self.steps_of(account, earliest..latest)?;
        let beginning = position_at(burst::beginning_us(&lost, &steps))?.unwrap_or(0).min(last.index);
        let earlier = lost.extract_if(.., |loss| loss.index < beginning).count();

        // The restore must not go back to a time at which a lost content did not exist yet.
        let after_writes = lost.iter().map(|loss| loss.written + 1).max().unwrap_or(0);
        let position = beginning.max(after_writes).min(lost[0].index);
        Ok(Burst {
            first: lost[0].index,
            before: before(position)?.unwrap_or(position),
            files: lost.len(),
            last_us: last.time_us,
            spared: before(first.index)?.filter(|_| earlier > 0).map(|before| (earlier, before)),
        })
    }
}

impl Burst {
    /// Take the losses that belong to this burst. Those before `examined` are counted already.
    fn absorb(&mut self, losses: &mut Vec<Loss>, examined: u64) {
        losses.retain(|loss| {
            let is_in_time = loss.time_us <= self.last_us || age(loss.time_us, self.last_us) <= WINDOW;
            let belongs = loss.written < self.first && is_in_time;
            if belongs && loss.index >= examined {
                self.files += 1;
                self.last_us = loss.time_us;
            }
            !belongs
        });
    }
}
