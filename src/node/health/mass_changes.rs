//! Notices when one account overwrites or deletes many files of a bucket in a short time. It only reads final transactions, so it
//! blocks nothing.

mod burst;
mod routine;

use crate::api::{Actor, VersionsMode};
use crate::clock::{DAY, HOUR, MINUTE, age, timestamp};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::files::ledger_paths::opened;
use crate::node::versions::Versions;
use crate::node::{Node, errors};
use crate::problem::{Code, Problem};
use crate::runner::{Pace, Worker, postponed};
use crate::state_file;
use crate::who::Records;
use burst::{Loss, THRESHOLD, WINDOW};
use routine::{Routine, Verdict};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::{ControlFlow, RangeInclusive};
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use wizefs_ledger::{BucketId, Cause, FileOp, History, Logged, Order, Past, Replaced};

const POLL: Duration = Duration::from_secs(5);
/// How long a node that stops looks at the last changes. The next one continues.
const LAST_TIMEOUT: Duration = Duration::from_secs(2);
const UNMOUNT_TIMEOUT: Duration = Duration::from_secs(10);
/// A message names the first burst, and this many of the latest.
const MAX_NAMED: usize = 3;

/// Its subjects are the ids of buckets. Each block requests those that it has changed.
pub(crate) static DETECTOR: Worker<Node> = Worker {
    name: "mass-changes",
    pace: Pace { rest: POLL..=MINUTE, nice: 15, ..Pace::every(POLL) },
    backoff: |_| MINUTE..=HOUR,
    due: |node, _| {
        // In a cluster, changes also become final without the sealer: those of other machines, and after a recovery.
        let size = node.ledger.size();
        if node.health.requested_size.swap(size, Ordering::Relaxed) != size && node.ledger.nodes().is_some() {
            request_all(node);
        }
        Ok(Vec::new())
    },
    run: |node, id| examine(node, id, &|| node.is_stopping()),
    problem: |_, error| Problem::task_failed("mass-changes", "mass changes are not noticed", error),
    finish: Some(finish),
};

/// `buckets/ORIGIN/mass-changes`. It has no names of files or accounts, so that an erasure need not know it.
#[derive(Default, Clone, PartialEq, Serialize, Deserialize)]
struct Watch {
    /// Earlier transactions cannot be part of a new burst. `None` before the first look.
    from: Option<u64>,
    /// The end of the last look.
    examined: Option<u64>,
    /// Those that nobody has acknowledged.
    bursts: Vec<Burst>,
    /// The times during which `restore` has changed the bucket.
    restores: Vec<RangeInclusive<u64>>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Burst {
    /// The index of its first transaction.
    first: u64,
    /// The index of the last transaction to which a restore can go back.
    before: u64,
    files: usize,
    last_us: u64,
}

fn file(node: &Node, name: &BucketName) -> PathBuf {
    node.registry.lock().state_dir(name).join("mass-changes")
}

fn change(node: &Node, name: &BucketName, edit: impl FnOnce(&mut Watch) -> Result<()>) -> Result<()> {
    let path = file(node, name);
    let _one_at_a_time = node.health.mass_changes.lock();
    let before: Watch = state_file::load(&path)?;

    let mut watch = before.clone();
    edit(&mut watch)?;
    if watch == before { Ok(()) } else { state_file::save(&path, &watch) }
}

/// Look at what has changed while no node was serving.
pub(crate) fn request_all(node: &Node) {
    let ids: Vec<String> = node.with_confs(|confs| confs.values().map(|conf| conf.id.clone()).collect());
    for id in ids {
        node.runner.request(&DETECTOR, &id);
    }
}

pub(crate) fn acknowledge(node: &Node, name: &BucketName) -> Result<()> {
    change(node, name, |watch| {
        watch.bursts.clear();
        Ok(())
    })
}

/// Run the steps of a restore. Its changes are the remedy for a burst, and must not count as another one.
pub(in crate::node) fn exempting<T>(node: &Node, name: &BucketName, restore: impl FnOnce() -> T) -> T {
    let begun_us = node.runner.now_us();
    let note = |until_us: u64| {
        let noted = change(node, name, |watch| {
            watch.restores.retain(|times| *times.start() != begun_us);
            watch.restores.push(begun_us..=until_us);
            Ok(())
        });
        // A restore must work on a bad day. At worst, it is reported as a mass change.
        if let Err(error) = noted {
            tracing::debug!(%error, "the restore is not noted");
        }
    };

    // This end stays if the node is killed.
    note(begun_us + HOUR.as_secs() * 1_000_000);
    let result = restore();
    note(node.runner.now_us());
    result
}

/// The whole bucket is again as it was before this index.
pub(in crate::node) fn note_undone(node: &Node, name: &BucketName, end: u64) {
    let noted = change(node, name, |watch| {
        watch.bursts.retain(|burst| burst.first < end);
        Ok(())
    });
    if let Err(error) = noted {
        tracing::debug!(%error, "the mass change stays until it is acknowledged");
    }
}

fn logged_at(node: &Node, index: u64) -> Result<Logged> {
    let found = node.ledger.transaction_at(index).map_err(errors::ledger)?;
    found.ok_or_else(|| Error::new(Kind::NotFound, format!("the ledger has no transaction {index}")))
}

fn actors_of(node: &Node, records: &mut Records, logged: &Logged) -> Result<Vec<Actor>> {
    let record = records.of(&node.attribution, logged).map_err(errors::ledger)?;
    Ok(record.map(|record| record.by.clone()).unwrap_or_default())
}

/// The accounts without their programs, because a script uses many.
fn account_of(actors: &[Actor]) -> String {
    let mut accounts: Vec<String> =
        actors.iter().map(|actor| Actor { program: None, ..actor.clone() }.to_string()).collect();
    accounts.sort();
    accounts.dedup();
    if accounts.is_empty() { "an unrecorded account".to_owned() } else { accounts.join(" and ") }
}

fn account_at(node: &Node, index: u64) -> Result<String> {
    Ok(account_of(&actors_of(node, &mut Records::default(), &logged_at(node, index)?)?))
}

pub(super) fn inspect(node: &Node, name: &BucketName) -> Result<Option<Problem>> {
    let mut watch: Watch = state_file::load(&file(node, name))?;
    // The ledger may have been restored from an older copy.
    watch.bursts.retain(|burst| burst.first < node.ledger.size());
    let Some((first, later)) = watch.bursts.split_first() else { return Ok(None) };

    let restore = |burst: &Burst| -> Result<String> {
        Ok(format!("wizefs restore {name} --at {}", logged_at(node, burst.before)?.txid))
    };
    let describe = |burst: &Burst| -> Result<String> {
        let account = account_at(node, burst.first)?;
        let time = timestamp(logged_at(node, burst.first)?.time_us);
        Ok(format!("{account} overwrote or deleted at least {} files in {name}, starting at {time}", burst.files))
    };

    let mut message = describe(first)?;
    for burst in &later[later.len().saturating_sub(MAX_NAMED)..] {
        message += &format!("; later, {} (to undo only that: {})", describe(burst)?, restore(burst)?);
    }
    let remedy = match Versions::of(node).state(name)?.mode {
        VersionsMode::On => format!(
            "if that was not intended, stop the program, and restore the files. This also reverts later edits by other people, \
            unless you name only the affected folder: {}",
            restore(first)?
        ),
        _ => format!(
            "if that was not intended, stop the program, and use your backup, because {name} keeps no versions. \
            To keep them from now on: wizefs bucket versions {name} on"
        ),
    };
    let level = later.last().unwrap_or(first).first;
    Ok(Some(Problem { level, ..Problem::new(Code::MASS_CHANGE, name, message, remedy) }))
}

/// Look at the last changes of an encrypted bucket while their names can be read.
pub(in crate::node) fn before_locking(node: &Node, id: &BucketId) {
    let deadline = Instant::now() + UNMOUNT_TIMEOUT;
    let id = id.to_string();
    node.runner.report(&DETECTOR, &id, examine(node, &id, &|| Instant::now() > deadline));
}

fn finish(node: &Node) {
    let deadline = Instant::now() + LAST_TIMEOUT;
    for id in node.runner.requested(&DETECTOR) {
        node.runner.report(&DETECTOR, &id, examine(node, &id, &|| Instant::now() > deadline));
    }
}

fn examine(node: &Node, id: &str, must_stop: &dyn Fn() -> bool) -> Result<()> {
    let conf = node.with_confs(|confs| confs.values().find(|conf| conf.id == id).cloned());
    // wizefs itself replaces the files of sites, messages and boxes.
    let Some(conf) = conf.filter(|conf| conf.site.is_none() && conf.role.is_none()) else { return Ok(()) };

    let name = &conf.origin;
    let id = crate::node::buckets::conf::bucket_id(&conf)?;
    let watch: Watch = state_file::load(&file(node, name))?;
    let mut from = watch.from.filter(|from| *from <= node.ledger.size());
    if !has_enough_changes(node, id, from, must_stop)? {
        return Ok(());
    }

    if crate::node::copies::Copies::of(node).home_of(&conf)?.is_some() {
        // Its home reports these changes. They must not be reported again if the bucket is handed to this machine.
        return change(node, name, |watch| {
            watch.from = Some(node.ledger.size());
            watch.examined = watch.from;
            Ok(())
        });
    }

    let keys = match crate::node::past::keys_of(node, name, &id) {
        Err(error) if error.kind == Kind::Passphrase => {
            // Without names, a build counts too. That is better than silence until somebody unlocks the bucket.
            from = from.and(watch.examined);
            None
        }
        keys => keys?,
    };
    let past = node.ledger.past(&id, &mut |_| flow(!must_stop())).map_err(errors::ledger)?.ok_or_else(postponed)?;

    // A restore may have begun since, and `past` may have its first changes.
    let watch = Watch { from, ..state_file::load(&file(node, name))? };
    let routine = Routine::new(node, &past, keys.as_deref());
    let scan = Scan { node, past: &past, watch, routine, records: Records::default(), losses: BTreeMap::new() };
    scan.run(name, must_stop)
}

fn flow(continues: bool) -> ControlFlow<()> {
    if continues { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
}

/// Whether a burst is possible at all. Most looks end here, without an index of the history and without a write.
fn has_enough_changes(node: &Node, id: BucketId, from: Option<u64>, must_stop: &dyn Fn() -> bool) -> Result<bool> {
    if must_stop() {
        return Err(postponed());
    }

    let mut count = 0;
    let visited = node.ledger.visit_history(&History::Bucket(id), Order::OldestFirst, from, &mut |logged| {
        count += usize::from(logged.is_some());
        flow(count < THRESHOLD)
    });
    visited.map_err(errors::ledger)?;
    Ok(count >= THRESHOLD)
}

/// One look at the contents that have left a bucket.
struct Scan<'a> {
    node: &'a Node,
    past: &'a Past,
    watch: Watch,
    routine: Routine<'a>,
    records: Records,
    /// By account, in the order of the log.
    losses: BTreeMap<String, Vec<Loss>>,
}

impl Scan<'_> {
    fn run(mut self, name: &BucketName, must_stop: &dyn Fn() -> bool) -> Result<()> {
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
