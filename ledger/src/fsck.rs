//! Checks a ledger: replays it from the first block, and compares everything that is stored.
//!
//! This covers signatures, sequences, stamps, roots, previous hashes, the state and everything derived. It only reads, and names
//! the first bad block and transaction.

use std::fs::File;
use std::io::{ErrorKind, Write};
use std::ops::ControlFlow;
use std::path::Path;

use crate::block::Genesis;
use crate::chain::{GENESIS, tip};
use crate::codec::{decode, decode_versioned};
use crate::hash::{Hash, TxId};
use crate::log::{TILE, read_tile};
use crate::state::{row, stored};
use crate::store::rocks::RocksStore;
use crate::store::{Column, Read, StoreError, scan_prefix};
use crate::transaction::StateUpdate;
use watched::Watched;

mod certificates;
mod derived;
mod earlier;
mod rebuild;
mod repeats;
mod replay;
mod rows;
mod sealers;
mod signatures;
#[cfg(test)]
mod tests;
mod trie;
mod watched;

pub(crate) use earlier::state_after;
pub use rebuild::{RebuildError, rebuild_dir};
pub(crate) use rows::sweep;

/// After this number of problems, a check reports no more, because one broken root breaks all that follow.
const MOST_PROBLEMS: usize = 100;

/// The progress of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// Transactions checked.
    pub done: u64,
    /// All transactions, as far as known.
    pub total: u64,
}

/// What a check found.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Report {
    /// Height of the last block.
    pub height: u64,
    /// Transactions in the log.
    pub transactions: u64,
    /// How many of them are erased.
    pub erased: u64,
    /// The problems in the order of the chain; empty if there are none.
    pub problems: Vec<Problem>,
    /// Whether the check was cancelled.
    pub cancelled: bool,
}

/// One problem.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// Height of the block concerned.
    pub block: Option<u64>,
    /// Log index of the transaction concerned.
    pub index: Option<u64>,
    /// Its description.
    pub problem: String,
    /// Whether it is in data that is derived from the chain, so that [`rebuild_dir`] can repair it.
    pub derived: bool,
}

impl Report {
    /// The first problem, as the reason to accept no more writes.
    pub(crate) fn verdict(&self) -> Option<String> {
        let first = self.problems.first()?;
        let place = first.block.map_or(String::new(), |block| format!("block {block}: "));
        Some(format!("{place}{}", first.problem))
    }

    pub(crate) fn add(&mut self, block: Option<u64>, index: Option<u64>, problem: impl Into<String>) {
        self.push(Problem { block, index, problem: problem.into(), derived: false });
    }

    /// Add a problem in derived data.
    fn add_derived(&mut self, block: Option<u64>, index: Option<u64>, problem: impl Into<String>) {
        self.push(Problem { block, index, problem: problem.into(), derived: true });
    }

    pub(crate) fn push(&mut self, problem: Problem) {
        if self.problems.len() < MOST_PROBLEMS {
            self.problems.push(problem);
        }
    }

    /// The value of a read. If it failed, the error becomes a problem of the report.
    fn note<T>(&mut self, block: Option<u64>, index: Option<u64>, result: Result<T, StoreError>) -> Option<T> {
        match result {
            Ok(value) => Some(value),
            Err(error) => {
                self.add(block, index, error.to_string());
                None
            }
        }
    }
}

impl Report {
    /// As [`Report::note`], for derived data.
    fn note_derived<T>(&mut self, block: Option<u64>, result: Result<T, StoreError>) -> Option<T> {
        result.map_err(|error| self.add_derived(block, None, error.to_string())).ok()
    }
}

/// The file beside the store with what the last check found. While it exists, the ledger accepts no writes.
const DAMAGE_FILE: &str = "damaged";

/// Save what a check of the ledger in `dir` found, or remove the file if it found nothing. This is durable when it returns.
pub(crate) fn note_verdict(dir: &Path, report: &Report) -> std::io::Result<()> {
    let path = dir.join(DAMAGE_FILE);
    match report.verdict() {
        Some(reason) => {
            let mut file = File::create(path)?;
            file.write_all(reason.as_bytes())?;
            file.sync_all()?;
        }
        None if report.cancelled || !path.exists() => return Ok(()),
        None => std::fs::remove_file(path)?,
    }
    File::open(dir)?.sync_all()
}

/// What an earlier check found wrong with the ledger in `dir`.
pub(crate) fn noted_damage(dir: &Path) -> Option<String> {
    let path = dir.join(DAMAGE_FILE);
    match std::fs::read(&path) {
        Ok(reason) => Some(String::from_utf8_lossy(&reason).into_owned()),
        // Without a free file descriptor, nothing can be opened, whether or not the file exists.
        Err(_) if path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) => None,
        Err(error) => Some(format!("a check found damage, but its report cannot be read: {error}")),
    }
}

/// Check the ledger in `dir` without changing it. No process may have it open. This also works if it is too damaged to open.
///
/// # Errors
/// There is no ledger, or the check could not run, because the disk failed or has no space for temporary data.
pub fn fsck_dir(dir: &Path, progress: &mut dyn FnMut(Progress) -> ControlFlow<()>) -> Result<Report, StoreError> {
    if !RocksStore::exists(dir) && !dir.is_dir() {
        return Err(StoreError::Io(format!("no ledger in {}", dir.display())));
    }
    match RocksStore::open_read_only(dir) {
        Ok(read) => {
            let mut report = check(&read, Some(dir), progress)?;
            match tip::check_dir(dir) {
                Ok(problem) => problem.into_iter().for_each(|problem| report.push(problem)),
                // The report may already have the cause.
                Err(StoreError::Corrupt(_)) if !report.problems.is_empty() => {}
                Err(error @ StoreError::Corrupt(_)) => report.add(None, None, error.to_string()),
                Err(error) => return Err(error),
            }
            Ok(report)
        }
        Err(error @ StoreError::Corrupt(_)) => {
            let mut report = Report::default();
            report.add(None, None, format!("cannot open the store: {error}"));
            Ok(report)
        }
        Err(error) => Err(error),
    }
}

/// What a transaction did to the state map, found by replaying the chain up to it. None if that can no longer be determined,
/// because an earlier transaction is erased.
///
/// # Errors
/// The replay could not run, or found damage.
pub(crate) fn updates_of(
    read: &dyn Read,
    dir: Option<&Path>,
    index: u64,
) -> Result<Option<Vec<StateUpdate>>, StoreError> {
    let genesis: Genesis = stored(&read.get(Column::Meta, GENESIS)?.unwrap_or_default())?;
    let mut report = Report::default();
    let mut run = replay::Run { read, genesis: &genesis, scratch: dir, wanted: Some(index) };
    let replayed = run.replay(&mut report, &mut |_| ControlFlow::Continue(()));
    if let Some(failure) = replayed.rows.failure() {
        return Err(failure);
    }
    let Some(effects) = replayed.wanted else {
        let unknown = || StoreError::Io(format!("its effects are unknown: {}", report.verdict().unwrap_or_default()));
        return if replayed.fogged { Ok(None) } else { Err(unknown()) };
    };
    let updates = effects.into_iter().filter_map(|(row, value)| {
        let key = row::map_key(&row)?;
        Some(StateUpdate { key, value: value.map(|value| Hash::of(&[&value])) })
    });
    Ok(Some(updates.collect()))
}

/// Check everything that `read` shows. Data that does not fit into memory is temporarily written to `dir`.
///
/// # Errors
/// The disk failed, or it is full. Neither says anything about the ledger.
pub(crate) fn check(
    read: &dyn Read,
    dir: Option<&Path>,
    progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
) -> Result<Report, StoreError> {
    let read = Watched::new(read);
    let checked = check_all(&read, dir, progress);
    read.failure().map_or(checked, Err)
}

fn check_all(
    read: &dyn Read,
    dir: Option<&Path>,
    progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
) -> Result<Report, StoreError> {
    let mut report = Report::default();
    let genesis = report.note(None, None, read.get(Column::Meta, GENESIS)).flatten();
    let genesis: Genesis = match genesis.map(|bytes| decode_versioned(&bytes)) {
        Some(Ok(genesis)) => genesis,
        found => {
            let what = found.and_then(Result::err).map_or_else(|| "missing".to_owned(), |error| error.to_string());
            report.add(Some(0), None, format!("the genesis parameters are {what}"));
            return Ok(report);
        }
    };
    let replayed = replay::Run { read, genesis: &genesis, scratch: dir, wanted: None }.replay(&mut report, progress);
    if let Some(failure) = replayed.rows.failure() {
        return Err(failure);
    }
    // The rows that belong to the end of the chain can only be judged if the replay reached it.
    let complete = replayed.complete;
    if complete {
        derived::compare(read, &genesis, replayed, &mut report)?;
    }
    // Tables that were not read so far must be readable too, because the next write may need them.
    if !complete || !report.problems.is_empty() {
        readable(read, &Column::ALL, &mut report);
    }
    // Signatures are checked in parallel with the replay, so sort all problems by their place in the chain. Those without one
    // come last.
    report.problems.sort_by_key(|problem| (problem.block.unwrap_or(u64::MAX), problem.index.unwrap_or(u64::MAX)));
    Ok(report)
}

/// Check that all rows of these columns can be read, whatever they contain.
fn readable(read: &dyn Read, columns: &[Column], report: &mut Report) {
    for column in columns {
        if let Err(error) = every(read, *column, &mut |_, _| {}) {
            let problem = format!("the column {} cannot be read: {error}", column.name());
            report.push(Problem { block: None, index: None, problem, derived: column.is_derived() });
        }
    }
}

/// Key of the row of [`Column::Meta`] in which a rebuild keeps the leaf hash of the erased transaction at a log index. Only the
/// tiles have that hash, and they are being rebuilt.
fn kept_leaf(index: u64) -> Vec<u8> {
    [b"leaf", &index.to_be_bytes()[..]].concat()
}

/// The leaf hash of the erased transaction at `index`, from its tile, or from the row that an interrupted rebuild has left.
fn erased_leaf(read: &dyn Read, index: u64) -> Result<TxId, StoreError> {
    let lost = match read_tile(read, 0, index / TILE as u64, (index % TILE as u64) as usize + 1) {
        Ok(leaves) => return leaves.last().copied().ok_or_else(|| StoreError::Corrupt("an empty tile".into())),
        Err(error) => error,
    };
    let kept = read.get(Column::Meta, &kept_leaf(index))?;
    kept.and_then(|bytes| decode(&bytes).ok()).ok_or(lost)
}

/// Visit every row of a column.
fn every(read: &dyn Read, column: Column, visit: &mut dyn FnMut(&[u8], &[u8])) -> Result<(), StoreError> {
    scan_prefix(read, column, b"", &mut |key, value| {
        visit(key, value);
        ControlFlow::Continue(())
    })
}
