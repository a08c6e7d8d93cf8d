//! Notices when one account destroys many old contents of a bucket in a short time. It only reads final transactions, so it
//! blocks nothing.

mod burst;
mod routine;
mod scan;
mod survivors;

use super::History;
use crate::catalog::Catalog;
use crate::chain::Chain;
use crate::chain::attribution::Records;
use crate::chain::sealer::BlockSubscriber;
use burst::THRESHOLD;
use routine::Routine;
use scan::Scan;
use serde::{Deserialize, Serialize};
use std::ops::{ControlFlow, RangeInclusive};
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use wizefs_api::clock::{HOUR, MINUTE, age, timestamp};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::problem::{Action, Code, Problem};
use wizefs_api::quantity::short;
use wizefs_api::{Actor, VersionsMode};
use wizefs_datadir::state_file;
use wizefs_ledger::{BucketId, Ledger, Logged, Order};
use wizefs_runner::{Pace, Worker, postponed};

const POLL: Duration = Duration::from_secs(5);
/// How long a node that stops looks at the last changes. The next one continues.
const LAST_TIMEOUT: Duration = Duration::from_secs(2);
const UNMOUNT_TIMEOUT: Duration = Duration::from_secs(10);
/// A message names this many bursts. The others follow when these are acknowledged.
const MAX_NAMED: usize = 10;

/// Its subjects are the ids of buckets. Each block requests those that it has changed.
pub static DETECTOR: Worker<History> = Worker {
    name: "mass-changes",
    pace: Pace { rest: POLL..=MINUTE, nice: 15, ..Pace::every(POLL) },
    backoff: |_| MINUTE..=HOUR,
    due: |history, _| {
        // In a cluster, changes also become final without the sealer: those of other machines, and after a recovery.
        let size = history.ledger.size();
        if history.requested_size.swap(size, Ordering::Relaxed) != size && history.ledger.nodes().is_some() {
            request_all(history);
        }
        Ok(Vec::new())
    },
    run: |history, id| examine(history, id, None),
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
    /// The number of losses before its beginning, which look like ordinary work, and the last transaction before them.
    #[serde(default)]
    spared: Option<(usize, u64)>,
}

fn file(catalog: &Catalog, name: &BucketName) -> PathBuf {
    catalog.registry.lock().state_dir(name).join("mass-changes")
}

fn change(history: &History, name: &BucketName, edit: impl FnOnce(&mut Watch) -> Result<()>) -> Result<()> {
    let path = file(&history.catalog, name);
    let _one_at_a_time = history.mass_changes.lock();
    let before: Watch = state_file::load(&path)?;

    let mut watch = before.clone();
    edit(&mut watch)?;
    if watch == before { Ok(()) } else { state_file::save(&path, &watch) }
}

/// Look at what has changed while no node was serving.
pub fn request_all(history: &History) {
    let ids: Vec<String> = history.catalog.with_confs(|confs| confs.values().map(|conf| conf.id.clone()).collect());
    for id in ids {
        history.runner.request(DETECTOR.name, &id);
    }
}

pub fn acknowledge(history: &History, name: &BucketName) -> Result<()> {
    change(history, name, |watch| {
        watch.bursts.drain(..MAX_NAMED.min(watch.bursts.len()));
        // Their losses must not be found again.
        watch.from = watch.from.max(watch.examined);
        Ok(())
    })
}

/// Run the steps of a restore. Its changes are the remedy for a burst, and must not count as another one.
pub fn exempting<T>(history: &History, name: &BucketName, restore: impl FnOnce() -> T) -> T {
    let begun_us = history.runner.now_us();
    let note = |until_us: u64| {
        let noted = change(history, name, |watch| {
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
    note(history.runner.now_us());
    result
}

fn logged_at(ledger: &Ledger, index: u64) -> Result<Logged> {
    let found = ledger.transaction_at(index)?;
    found.ok_or_else(|| Error::new(Kind::NotFound, format!("the ledger has no transaction {index}")))
}

fn actors_of(chain: &Chain, records: &mut Records, logged: &Logged) -> Result<Vec<Actor>> {
    let record = records.of(&chain.ledger, logged)?;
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

fn account_at(history: &History, index: u64) -> Result<String> {
    Ok(account_of(&actors_of(&history.chain, &mut Records::default(), &logged_at(&history.ledger, index)?)?))
}

/// The account of a transaction as `restore --by` takes it, if it has exactly one.
fn only_account_at(history: &History, index: u64) -> Result<Option<String>> {
    let actors = actors_of(&history.chain, &mut Records::default(), &logged_at(&history.ledger, index)?)?;
    let first = actors.first().and_then(Actor::account);
    Ok(if actors.iter().all(|actor| actor.account() == first) { first } else { None })
}

pub fn inspect(history: &History, name: &BucketName) -> Result<Option<Problem>> {
    let mut watch: Watch = state_file::load(&file(&history.catalog, name))?;
    // The ledger may have been restored from an older copy.
    watch.bursts.retain(|burst| burst.first < history.ledger.size());
    let Some((first, later)) = watch.bursts.split_first() else { return Ok(None) };

    let restore = |burst: &Burst, accounts: &[String]| -> Result<Action> {
        let at = logged_at(&history.ledger, burst.before)?.txid.to_string();
        Ok(Action::Restore { bucket: name.clone(), at, by: accounts.to_vec() })
    };
    let describe = |burst: &Burst| -> Result<String> {
        let account = account_at(history, burst.first)?;
        let time = timestamp(logged_at(&history.ledger, burst.first)?.time_us);
        let mut text =
            format!("{account} overwrote or deleted at least {} files in {name}, starting at {time}", burst.files);
        if let Some((files, before)) = burst.spared {
            let txid = logged_at(&history.ledger, before)?.txid.to_string();
            text += &format!(", and {files} before a pause, which only --at {} brings back too", short(&txid));
        }
        Ok(text)
    };

    let mut message = describe(first)?;
    let mut accounts: Vec<String> = Vec::from_iter(only_account_at(history, first.first)?);
    for burst in later.iter().take(MAX_NAMED - 1) {
        let account = only_account_at(history, burst.first)?;
        message += &format!("; later, {} (to undo that: {})", describe(burst)?, restore(burst, account.as_slice())?);
        // A restore for the first account alone would spare the files that this one has overwritten again.
        if let Some(account) = account.filter(|account| !accounts.is_empty() && !accounts.contains(account)) {
            accounts.push(account);
        }
    }
    if watch.bursts.len() > MAX_NAMED {
        message += &format!("; {} more will be shown when you acknowledge these", watch.bursts.len() - MAX_NAMED);
    }

    let whose = match accounts.len() {
        0 => "everybody's",
        1 => "that account's",
        _ => "these accounts'",
    };
    let earliest = watch.bursts.iter().min_by_key(|burst| burst.before).unwrap_or(first);
    let (action, advice) = match history.versions.state(name)?.mode {
        VersionsMode::On => (
            restore(earliest, &accounts)?,
            format!(
                "restore, check the files and the owners of their folders, and acknowledge. \
                This undoes {whose} changes since then, and with --delete also removes the new files"
            ),
        ),
        _ => (
            Action::KeepVersions { bucket: name.clone() },
            format!("and use your backup, because {name} keeps no versions. To keep them from now on"),
        ),
    };
    let remedy = format!("if that was not intended, stop the program, {advice}: {action}");
    // Another burst is news, and so are twice as many files.
    let files: usize = watch.bursts.iter().map(|burst| burst.files).sum();
    let level = later.last().unwrap_or(first).first + u64::from((files / THRESHOLD).max(1).ilog2());
    Ok(Some(Problem { level, ..Problem::new(Code::MASS_CHANGE, name, message, remedy).offering([action]) }))
}

/// Look at the last changes of an encrypted bucket while their names can be read.
pub(crate) fn before_closing(history: &History, id: &BucketId) {
    let deadline = Instant::now() + UNMOUNT_TIMEOUT;
    let id = id.to_string();
    history.runner.report(DETECTOR.name, &id, examine(history, &id, Some(deadline)));
}

fn finish(history: &History) {
    let deadline = Instant::now() + LAST_TIMEOUT;
    for id in history.runner.requested(DETECTOR.name) {
        history.runner.report(DETECTOR.name, &id, examine(history, &id, Some(deadline)));
    }
}

/// With a deadline, this is the last look before the bucket is closed.
fn examine(history: &History, id: &str, deadline: Option<Instant>) -> Result<()> {
    let must_stop = &|| deadline.map_or_else(|| history.runner.is_stopping(), |deadline| Instant::now() > deadline);
    let conf = history.catalog.with_confs(|confs| confs.values().find(|conf| conf.id == id).cloned());
    // wizefs itself replaces the files of sites, messages and boxes.
    let Some(conf) = conf.filter(|conf| conf.site.is_none() && conf.role.is_none()) else { return Ok(()) };

    let name = &conf.origin;
    let id = crate::catalog::conf::bucket_id(&conf)?;
    let watch: Watch = state_file::load(&file(&history.catalog, name))?;
    let mut from = watch.from.filter(|from| *from <= history.ledger.size());
    if !has_enough_changes(&history.ledger, id, from, must_stop)? {
        return Ok(());
    }

    if let Some(home) = history.catalog.home_of(&conf)? {
        return leave_to_home(history, name, id, &home);
    }

    // A bucket that was just locked has its keys until it is closed.
    let last_keys = history.buckets.open_bucket(&id).and_then(|bucket| bucket.keys.clone());
    let keys = match crate::buckets::encryption::keys_of(&history.buckets, name, &id) {
        Err(_) if last_keys.is_some() => last_keys,
        Err(error) if error.kind == Kind::Passphrase => {
            // Without names, a build counts too. That is better than silence until somebody unlocks the bucket.
            from = from.and(watch.examined);
            None
        }
        keys => keys?,
    };
    let past = history.ledger.past(&id, &mut |_| flow(!must_stop()))?.ok_or_else(postponed)?;

    // A restore may have begun since, and `past` may have its first changes.
    let watch = Watch { from, ..state_file::load(&file(&history.catalog, name))? };
    let routine = Routine::new(history, &past, keys, deadline.is_none());
    Scan::new(history, &past, watch, routine)?.run(name, must_stop)
}

/// Skip the changes of a copy that its home has had a minute to report. The others are examined if this machine takes over.
fn leave_to_home(history: &History, name: &BucketName, id: BucketId, home: &str) -> Result<()> {
    if !history
        .members
        .others()
        .iter()
        .any(|other| other.name.as_str() == home && history.consensus.is_heard(other.number))
    {
        return Err(postponed());
    }

    let now_us = history.runner.now_us();
    let end = history.ledger.size();
    let mut from = end;
    let visited =
        history.ledger.visit_history(&wizefs_ledger::LogScope::Bucket(id), Order::NewestFirst, None, &mut |logged| {
            let Some(Logged { index: Some(index), time_us, .. }) = logged else { return flow(true) };
            let is_recent = age(now_us, time_us) < MINUTE;
            if is_recent {
                from = index;
            }
            flow(is_recent)
        });
    visited?;

    change(history, name, |watch| {
        watch.from = watch.from.filter(|known| *known <= end).max(Some(from));
        watch.examined = watch.from;
        Ok(())
    })?;
    if from < end { Err(postponed()) } else { Ok(()) }
}

fn flow(continues: bool) -> ControlFlow<()> {
    if continues { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
}

/// Whether a burst is possible at all. Most looks end here, without an index of the history and without a write.
fn has_enough_changes(ledger: &Ledger, id: BucketId, from: Option<u64>, must_stop: &dyn Fn() -> bool) -> Result<bool> {
    if must_stop() {
        return Err(postponed());
    }

    let mut count = 0;
    let visited = ledger.visit_history(&wizefs_ledger::LogScope::Bucket(id), Order::OldestFirst, from, &mut |logged| {
        count += usize::from(logged.is_some());
        flow(count < THRESHOLD)
    });
    visited?;
    Ok(count >= THRESHOLD)
}

impl BlockSubscriber for History {
    fn after_seal(&self, changes: &[(BucketId, u64)]) {
        for (id, _) in changes {
            self.runner.request(DETECTOR.name, &id.to_string());
        }
    }
}
