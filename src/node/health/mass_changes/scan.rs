//! Reads which contents have left a bucket since the last scan, and saves the bursts among them.

use super::burst::{self, Loss, WINDOW};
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
use wizefs_fs::cipher::BucketKeys;
use wizefs_ledger::{Cause, FileOp, Logged, Past, Replaced};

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
    pub(super) fn new(node: &'a Node, past: &'a Past, watch: Watch, keys: Option<&'a BucketKeys>) -> Scan<'a> {
        let routine = Routine::new(node, past, keys);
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

        let mut bursts = Vec::new();
        let mut from = end;
        for (account, losses) in &self.losses {
            if let Some(found) = burst::find(losses) {
                let before = self.restore_point(account, found.first_displaced)?;
                bursts.push((Burst { first: found.first, before, files: found.files, last_us: found.last_us }, losses));
            }
            let newest_us = losses.last().map_or(now_us, |last| last.time_us);
            if let Some(recent) = losses.iter().find(|loss| age(newest_us, loss.time_us) <= WINDOW)
                && (result.is_err() || age(now_us, newest_us) <= WINDOW)
            {
                from = from.min(recent.index);
            }
        }
        bursts.sort_by_key(|(burst, _)| burst.first);

        change(node, name, |watch| {
            watch.from = Some(if bursts.is_empty() { from } else { end });
            watch.examined = Some(end);
            watch.restores.retain(|times| result.is_err() || age(now_us, *times.start()) < 2 * DAY);
            bursts.into_iter().try_for_each(|(burst, losses)| add_burst(node, watch, burst, losses))
        })?;
        result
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
            _ => body.cause == Cause::Put && self.watch.restores.iter().any(|times| times.contains(&logged.time_us)),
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

    /// The index at which a content was renamed shortly before its loss.
    fn recent_rename(&self, row: &Replaced, put: &Logged) -> Result<Option<u64>> {
        let entry = self.past.entry(&self.node.ledger, row.index, &row.path).map_err(errors::ledger)?;
        let Some(entry) = entry.filter(|entry| entry.txid != row.put) else { return Ok(None) };
        let Some(renamed) = self.node.logged(&entry.txid)? else { return Ok(None) };

        // A rename just after the write is how editors save.
        let is_save = age(renamed.time_us, put.time_us) < MINUTE;
        Ok(renamed.index.filter(|_| !is_save && age(row.time_us, renamed.time_us) <= WINDOW))
    }

    /// The transaction before a burst. Ransomware renames its victims, and a rename is recorded sooner than a new content.
    fn restore_point(&self, account: &str, first: u64) -> Result<u64> {
        let begun_us = logged_at(self.node, first)?.time_us;
        let mut point = first;

        while let Some(index) = self.past.last_before(&self.node.ledger, point).map_err(errors::ledger)? {
            point = index;
            let logged = logged_at(self.node, index)?;
            let body = logged.transaction.as_ref().and_then(|transaction| transaction.file());
            // A rename that replaces a file is how editors save.
            let is_rename = body.is_some_and(|body| matches!(body.op, FileOp::Rename { .. }) && body.prior.is_none());
            if !is_rename || age(begun_us, logged.time_us) > MINUTE || account_at(self.node, index)? != account {
                break;
            }
        }
        Ok(point)
    }
}

/// Add a burst, or extend the one that it continues.
fn add_burst(node: &Node, watch: &mut Watch, new: Burst, losses: &[Loss]) -> Result<()> {
    let begun_us = logged_at(node, new.first)?.time_us;
    let account = account_at(node, new.first)?;

    for known in watch.bursts.iter_mut().filter(|known| age(begun_us, known.last_us) <= WINDOW) {
        if account_at(node, known.first)? == account {
            // The same files may be hit again, so only older contents are added.
            let is_further = |loss: &&Loss| loss.written < known.first && loss.time_us > known.last_us;
            known.files = new.files.max(known.files + losses.iter().filter(is_further).count());
            known.last_us = new.last_us;
            return Ok(());
        }
    }
    watch.bursts.push(new);
    Ok(())
}
