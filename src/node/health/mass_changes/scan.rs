//! Reads which contents have left a bucket since the last scan, and saves the bursts among them.

use super::burst::{self, Found, Loss, THRESHOLD, WINDOW};
use super::routine::{Routine, Verdict};
use super::{Burst, Watch, account_at, account_of, actors_of, change, flow, logged_at};
use crate::clock::{DAY, MINUTE, age};
use crate::error::Result;
use crate::name::BucketName;
use crate::node::files::ledger_paths::opened;
use crate::node::{Node, errors};
use crate::runner::postponed;
use crate::who::Records;
use std::collections::BTreeMap;
use std::time::{Duration, UNIX_EPOCH};
use wizefs_ledger::{Cause, FileOp, Logged, Past, Replaced};

/// Changes with shorter pauses between them belong to one command.
const PAUSE: Duration = Duration::from_secs(10);
/// A job that rewrites its files again and again gets no more bursts than this in a day.
const MAX_PER_DAY: usize = 3;

pub(super) struct Scan<'a> {
    node: &'a Node,
    past: &'a Past,
    watch: Watch,
    routine: Routine<'a>,
    records: Records,
    /// By account, in the order of the log.
    losses: BTreeMap<String, Vec<Loss>>,
}

impl<'a> Scan<'a> {
    pub(super) fn new(node: &'a Node, past: &'a Past, watch: Watch, routine: Routine<'a>) -> Scan<'a> {
        Scan { node, past, watch, routine, records: Records::default(), losses: BTreeMap::new() }
    }

    pub(super) fn run(mut self, name: &BucketName, must_stop: &dyn Fn() -> bool) -> Result<()> {
        let node = self.node;
        let now_us = node.runner.now_us();
        let mut end = self.past.end();
        let mut result = Ok(());

        let visited = self.past.replaced(&node.ledger, self.watch.from.unwrap_or(0), &mut |row| {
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
        visited.map_err(errors::ledger)?;

        let mut bursts = self.watch.bursts.clone();
        let mut from = end;
        for (account, losses) in &self.losses {
            let losses = self.collect_bursts(account, losses.clone(), &mut bursts)?;
            let newest_us = losses.last().map_or(now_us, |last| last.time_us);
            if let Some(recent) = losses.iter().find(|loss| age(newest_us, loss.time_us) <= WINDOW)
                && (result.is_err() || age(now_us, newest_us) <= WINDOW)
            {
                from = from.min(recent.index);
            }
        }
        bursts.sort_by_key(|burst| burst.first);

        change(node, name, |watch| {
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

    /// Add the losses of an account to the bursts whose restore brings them back, and to new ones. Returns the other losses.
    fn collect_bursts(&self, account: &str, mut losses: Vec<Loss>, bursts: &mut Vec<Burst>) -> Result<Vec<Loss>> {
        // The first indexes of its bursts of the last day.
        let mut recent = Vec::new();
        for known in bursts.iter_mut() {
            if account_at(self.node, known.first)? == account {
                known.absorb(&mut losses, self.watch.examined.unwrap_or(0));
                recent.extend((age(self.node.runner.now_us(), known.last_us) < DAY).then_some(known.first));
            }
        }

        while let Some(found) = burst::find(&losses) {
            // Older files are another matter, and always get their burst.
            let is_repeat = recent
                .first()
                .is_some_and(|first| losses.iter().filter(|loss| loss.written < *first).count() < THRESHOLD);
            if is_repeat && recent.len() >= MAX_PER_DAY {
                return Ok(Vec::new());
            }

            let before = self.restore_point(account, &found)?;
            losses.retain(|loss| loss.index >= found.first && loss.written >= found.first);
            bursts.push(Burst { first: found.first, before, files: found.files, last_us: found.last_us });
            recent.push(found.first);
        }
        Ok(losses)
    }

    /// Count a content that has left the tree, unless that is harmless.
    fn add(&mut self, row: &Replaced) -> Result<()> {
        let path = match self.routine.keys {
            Some(keys) => opened(keys, &row.path),
            None => row.path.clone(),
        };
        if self.routine.is_generated(&path, row.index)? {
            return Ok(());
        }

        let logged = logged_at(self.node, row.index)?;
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

        let actors = actors_of(self.node, &mut self.records, &logged)?;
        let Some(put) = self.node.logged(&row.put)? else { return Ok(()) };
        let authors = actors_of(self.node, &mut self.records, &put)?;

        match self.routine.judge(&path, row, &actors, &authors)? {
            Verdict::Routine => Ok(()),
            Verdict::TooEarly => Err(postponed()),
            Verdict::Loss => {
                let written = put.index.unwrap_or_default();
                let displaced = self.recent_rename(row, &put)?.unwrap_or(row.index);
                let loss = Loss { index: row.index, time_us: row.time_us, written, displaced };
                self.losses.entry(account_of(&actors)).or_default().push(loss);
                Ok(())
            }
        }
    }

    fn may_be_restore(&self, time_us: u64) -> bool {
        // Releases before 0.2.0 did not note their restores.
        let is_unwatched = self.watch.from.is_none() && UNIX_EPOCH + Duration::from_micros(time_us) < self.node.since;
        is_unwatched || self.watch.restores.iter().any(|times| times.contains(&time_us))
    }

    /// The index at which a content was renamed shortly before its loss.
    fn recent_rename(&self, row: &Replaced, put: &Logged) -> Result<Option<u64>> {
        let entry = self.past.entry(&self.node.ledger, row.index, &row.path).map_err(errors::ledger)?;
        let Some(entry) = entry.filter(|entry| entry.txid != row.put) else { return Ok(None) };
        let Some(renamed) = self.node.logged(&entry.txid)? else { return Ok(None) };

        // A rename just after the write is how editors save.
        let is_save = age(renamed.time_us, put.time_us) < MINUTE;
        Ok(renamed.index.filter(|_| !is_save && age(row.time_us, renamed.time_us) <= WINDOW))
    }

    /// Whether the account has made a change, alone or while a colleague had the file open.
    fn has_part(&self, account: &str, index: u64) -> Result<bool> {
        let actors = actors_of(self.node, &mut Records::default(), &logged_at(self.node, index)?)?;
        Ok(account_of(&actors) == account || actors.chunks(1).any(|one| account_of(one) == account))
    }

    /// The first change of the command that caused a burst. `rm -r` may reach files that do not count, such as `.git`, before others.
    fn first_loss(&self, account: &str, found: &Found) -> Result<u64> {
        let ledger = &self.node.ledger;
        let mut first = found.first_displaced;
        let mut time_us = logged_at(self.node, first)?.time_us;
        let earliest_us = time_us.saturating_sub(WINDOW.as_secs() * 1_000_000);
        let from = self.past.end_at_time(ledger, earliest_us).map_err(errors::ledger)?;

        let mut earlier = Vec::new();
        let visited = self.past.replaced(ledger, from.unwrap_or(0), &mut |row| {
            earlier.extend((row.index < first).then_some((row.index, row.put)));
            flow(row.index < first)
        });
        visited.map_err(errors::ledger)?;

        // The restore must not go back to a time at which a lost content did not exist yet.
        let mut last_written = found.last_written;
        for (index, put) in earlier.into_iter().rev() {
            let lost_us = logged_at(self.node, index)?.time_us;
            if index <= last_written || Duration::from_micros(time_us.saturating_sub(lost_us)) > PAUSE {
                break;
            }
            if self.has_part(account, index)? {
                first = index;
                time_us = lost_us;
                last_written = last_written.max(self.node.logged(&put)?.and_then(|put| put.index).unwrap_or(0));
            }
        }
        Ok(first)
    }

    /// The transaction before a burst. Ransomware renames its victims, and a rename is recorded sooner than a new content.
    fn restore_point(&self, account: &str, found: &Found) -> Result<u64> {
        let ledger = &self.node.ledger;
        let mut first = self.first_loss(account, found)?;
        let begun_us = logged_at(self.node, first)?.time_us;
        let mut position = first;

        while let Some(index) = self.past.last_before(ledger, position).map_err(errors::ledger)? {
            position = index;
            let logged = logged_at(self.node, index)?;
            if index <= found.last_written || age(begun_us, logged.time_us) > MINUTE {
                break;
            }
            if !self.has_part(account, index)? {
                continue;
            }

            let Some(body) = logged.transaction.as_ref().and_then(|transaction| transaction.file()) else { break };
            match body.op {
                // A rename that replaces a file is how editors save.
                FileOp::Rename { .. } if body.prior.is_none() => first = index,
                FileOp::Remove { .. } | FileOp::Rmdir { .. } if age(begun_us, logged.time_us) <= PAUSE => first = index,
                // Such as a ransom note.
                FileOp::Put(_) | FileOp::Mkdir { .. } if body.prior.is_none() => {}
                _ => break,
            }
        }
        Ok(self.past.last_before(ledger, first).map_err(errors::ledger)?.unwrap_or(first))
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
