//! Chooses the entries of the log that a package shows. It names nothing of another bucket.

use super::Export;
use super::part::{Absence, Part, Shown};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::ControlFlow;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::warning::Warning;
use wizefs_evidence::package::excerpt::Date;
use wizefs_evidence::package::moved::Moved;
use wizefs_evidence::package::times::{Dated, Judged, Statement};
use wizefs_evidence::proof_check::{self, Trusted};
use wizefs_ledger::{
    Checkpoint, FileBody, Hash, Ledger, LedgerError, LogScope, Logged, Order, Policy, PublicKey, Standing, Transaction,
    TreePath,
};
use wizefs_storage::chain::attribution::Records;
use wizefs_storage::chain::notary::Notary;
use wizefs_storage::notes::Note;
use wizefs_storage::snapshots::Snapshots;

/// The excerpt of a package.
#[derive(Default)]
pub(super) struct Choice {
    /// The indexes of its entries.
    pub(super) entries: BTreeSet<u64>,
    /// The sizes at which a line must end. The last one is its end.
    pub(super) sizes: BTreeSet<u64>,
    /// The number of the last change at that moment.
    pub(super) change: u64,
    /// Whether that change is erased.
    pub(super) ends_with_erasure: bool,
    /// The number of the last note.
    pub(super) note: u64,
    /// The numbers of the changes that it has.
    pub(super) changes: HashSet<u64>,
    /// Only of a part: what stands for each move across its boundary, by the index of that move.
    pub(super) moves: BTreeMap<u64, Vec<Moved>>,
    /// Only of a part, in the order of the log.
    pub(super) absences: Vec<Absence>,
    pub(super) statements: Vec<Judged>,
    /// By the sizes of their logs.
    pub(super) dates: BTreeMap<u64, Vec<Date>>,
    /// The index of its last change, or of the creation.
    pub(super) last_change: u64,
    pub(super) authors: HashSet<PublicKey>,
    /// The bytes of its entries.
    pub(super) bytes: u64,
    pub(super) warnings: Vec<Warning>,
    records: Records,
}

/// A hash of the log, which the ledger must have.
pub(super) fn expect_hash(found: std::result::Result<Option<Hash>, LedgerError>) -> Result<Hash> {
    found?.ok_or_else(|| Error::new(Kind::LedgerDamaged, "the ledger lacks a hash of its log"))
}

/// The log as it was at this size.
pub(super) fn checkpoint_at(ledger: &Ledger, size: u64) -> Result<Checkpoint> {
    let root = expect_hash(ledger.log_root(size))?;
    Ok(Checkpoint { origin: wizefs_ledger::checkpoint::origin(&ledger.chain_id()), size, root })
}

/// Pass the transactions of the bucket to `each`, until that breaks.
pub(super) fn visit(
    export: &Export,
    order: Order,
    from: u64,
    each: &mut dyn FnMut(&Logged, &Transaction) -> Result<ControlFlow<()>>,
) -> Result<()> {
    let mut result = Ok(ControlFlow::Continue(()));
    let visited =
        export.exporter.ledger.visit_history(&LogScope::Bucket(export.then.id), order, Some(from), &mut |logged| {
            if let Some((logged, transaction)) =
                logged.as_ref().and_then(|logged| Some((logged, logged.transaction.as_ref()?)))
            {
                result = if export.exporter.runner.is_stopping() {
                    Err(Error::new(Kind::Stopping, "the node is stopping"))
                } else {
                    each(logged, transaction)
                };
            }
            *result.as_ref().unwrap_or(&ControlFlow::Break(()))
        });
    visited.map_err(Error::from).and(result.map(drop))
}

/// The change in a transaction, unless a former home has stated it too late. Under rules 1 it is in the log then, but has changed nothing.
pub(super) fn change_in<'t>(
    export: &Export,
    logged: &Logged,
    transaction: &'t Transaction,
) -> Result<Option<&'t FileBody>> {
    let ledger = &export.exporter.ledger;
    let is_void = match logged.index {
        Some(index) if ledger.nodes().is_some() => export.then.past.is_too_late(ledger, index)?,
        _ => false,
    };
    Ok(transaction.file().filter(|_| !is_void))
}

/// Reads the history from the newest change back.
struct Reader<'a> {
    export: &'a Export,
    choice: Choice,
    part: Option<Part<'a>>,
    /// The index of the oldest change that is shown.
    first_index: Option<u64>,
    /// The number and the time of the last change that was read.
    later_change: Option<(u64, u64)>,
}

impl Reader<'_> {
    fn read(&mut self, logged: &Logged, transaction: &Transaction) -> Result<()> {
        if logged.txid == self.export.then.id {
            return self.choice.add(self.export, logged);
        }

        // A large change comes after pieces with its number and time. It says all that they do.
        let Some(change) = change_in(self.export, logged, transaction)? else { return Ok(()) };
        let stated = (change.change, logged.time_us);
        if self.later_change.replace(stated) == Some(stated) {
            return Ok(());
        }

        self.choice.change = self.choice.change.max(change.change);
        match self.part.as_mut().map_or(Ok(Shown::Entry), |part| part.step_back(logged, transaction, change))? {
            Shown::Nothing => return Ok(()),
            Shown::Entry => self.choice.add(self.export, logged)?,
            Shown::Moved(moved) => self.choice.add_move(self.export, logged, moved)?,
        }
        self.choice.changes.insert(change.change);
        self.first_index = logged.index;
        Ok(())
    }

    fn read_all(&mut self) -> Result<()> {
        let export = self.export;
        let mut before = export.then.end;
        // A part needs the last change of the bucket for its number. The index has the others.
        visit(export, Order::NewestFirst, before.saturating_sub(1), &mut |logged, transaction| {
            before = logged.index.unwrap_or(before);
            self.read(logged, transaction)?;
            Ok(if self.part.is_some() && self.later_change.is_some() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            })
        })?;
        let Some(part) = &mut self.part else { return Ok(()) };

        part.skip_from(before);
        while let Some(index) = self.part.as_mut().and_then(Part::next) {
            self.read_at(export.exporter.ledger.transaction_at(index)?)?;
        }
        self.read_at(export.exporter.chain.logged(&export.then.id)?.filter(|creation| creation.index < Some(before)))
    }

    fn read_at(&mut self, logged: Option<Logged>) -> Result<()> {
        match &logged {
            _ if self.export.exporter.runner.is_stopping() => Err(Error::new(Kind::Stopping, "the node is stopping")),
            Some(logged @ Logged { transaction: Some(transaction), .. }) => self.read(logged, transaction),
            _ => Ok(()),
        }
    }
}

impl Choice {
    /// A witness that has not confirmed the last of these entries is asked now.
    pub(super) fn of(export: &Export) -> Result<Choice> {
        let part = export.is_part().then(|| Part::new(export)).transpose()?;
        let mut reader = Reader { export, choice: Choice::default(), part, first_index: None, later_change: None };
        reader.read_all()?;

        let Reader { mut choice, first_index, part, .. } = reader;
        choice.absences = part.map(Part::into_absences).unwrap_or_default();
        choice.last_change = choice.entries.last().copied().unwrap_or_default();
        let end = choice.count_erased(export)?;
        choice.add_notes(export, first_index, end)?;
        choice.add_members(export)?;
        choice.add_dates(export)?;
        choice.add_statements(export)?;
        choice.sizes.insert(export.exporter.ledger.size());
        Ok(choice)
    }

    /// All times that somebody else has signed.
    pub(super) fn dated(&self) -> impl Iterator<Item = Dated> {
        let dates = self.dates.iter().flat_map(|(size, dates)| dates.iter().map(|date| Dated::of(*size, date)));
        self.statements.iter().filter_map(Judged::dated).chain(dates)
    }

    /// Add an entry, and the record of its actors.
    fn add(&mut self, export: &Export, logged: &Logged) -> Result<()> {
        self.entries.extend(logged.index);
        self.authors.extend(logged.transaction.as_ref().and_then(Transaction::author));
        self.bytes += logged.transaction.as_ref().map_or(0, |transaction| transaction.to_bytes().len() as u64);
        self.add_actors(export, logged)
    }

    fn add_move(&mut self, export: &Export, logged: &Logged, moved: Vec<Moved>) -> Result<()> {
        self.bytes += moved.iter().map(|one| one.to_bytes().len() as u64).sum::<u64>();
        self.moves.insert(logged.index.unwrap_or_default(), moved);
        self.add_actors(export, logged)
    }

    fn add_actors(&mut self, export: &Export, logged: &Logged) -> Result<()> {
        /// No record of actors has more bytes.
        const RECORD_BYTES: u64 = 16 * 1024;
        let record = self.records.of(&export.exporter.ledger, logged)?;
        if record.and_then(|record| record.index).is_some_and(|index| self.entries.insert(index)) {
            self.bytes += RECORD_BYTES;
        }
        Ok(())
    }

    /// The stated moves between the entry at `index` and the one before it. With `u64::MAX`, those after the last entry.
    pub(super) fn moves_before(&self, index: u64) -> impl Iterator<Item = &Moved> {
        let previous = self.entries.range(..index).next_back().copied().unwrap_or_default();
        self.moves.range(previous..index).flat_map(|(_, moved)| moved)
    }

    /// Count the erased changes after the last one, because a package must not hide them. Returns where the next change is.
    fn count_erased(&mut self, export: &Export) -> Result<u64> {
        let ledger = &export.exporter.ledger;
        // Read this first, because it grows with the history.
        let mut last =
            Notary::last_change(ledger, &export.then.id).map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?;
        let mut end = u64::MAX;
        if ledger.standing() != Standing::Alone {
            last = Snapshots::of(&export.exporter.ledger, &export.then.id).last_number()?;
        }
        visit(export, Order::OldestFirst, export.then.end, &mut |logged, transaction| {
            let Some(next) = change_in(export, logged, transaction)? else { return Ok(ControlFlow::Continue(())) };
            (last, end) = (next.change.saturating_sub(1), logged.index.unwrap_or(u64::MAX));
            Ok(ControlFlow::Break(()))
        })?;

        // The package states erasures after its moment in another way.
        let erased = |end: u64| export.then.past.last_erased(ledger, end).map_err(Error::from);
        if erased(export.then.end)? < Some(self.last_change) && erased(end)? >= Some(export.then.end) {
            return Ok(end);
        }
        self.ends_with_erasure = last > self.change;
        self.change = self.change.max(last);
        Ok(end)
    }

    /// Add the notes that were made before the folder changed again. A part has those that were made in it, while it had its path.
    fn add_notes(&mut self, export: &Export, first_index: Option<u64>, end: u64) -> Result<()> {
        for note in export.exporter.notes.all(export.then.id) {
            let Note { number, logged, record } = note?;
            if logged.index.is_some_and(|index| index < end) {
                self.note = self.note.max(number);
            }
            let Some(path) = record.and_then(|record| TreePath::new(record.path.bytes()).ok()) else { continue };
            let is_absent = |index: u64| self.absences.iter().any(|absence| absence.indexes.contains(&index));
            let had_path = logged.index > first_index && !logged.index.is_some_and(is_absent);
            let is_in_part = had_path && path.below(&export.top.stored_path).is_some();
            if (is_in_part || !export.is_part()) && number <= self.note {
                self.add(export, &logged)?;
            }
        }
        Ok(())
    }

    fn add_statements(&mut self, export: &Export) -> Result<()> {
        let ledger = &export.exporter.ledger;
        let last = ledger.transaction_at(self.entries.last().copied().unwrap_or_default())?;
        let proof = last.map(|last| ledger.prove(&last.txid)).transpose()?.flatten();
        self.warnings = export.exporter.witnesses.confirm(&mut proof.map(|proof| proof.to_text()))?.warnings;
        let trusted = Trusted::new(Policy::default());
        for txid in export.exporter.witnesses.first_statements(&self.entries, &self.wallets(export)?)? {
            let Some(Logged { index: Some(index), transaction: Some(transaction), .. }) =
                export.exporter.chain.logged(&txid)?
            else {
                continue;
            };
            // A wrong statement, which any node can record, would make the whole package invalid.
            let Ok(Some(Statement { name, size, bytes })) = Statement::of(index, &transaction) else { continue };
            if let Ok(said) = proof_check::judge(&checkpoint_at(ledger, size)?, bytes, &trusted) {
                self.statements.push(Judged { name: name.to_owned(), size, said });
                self.entries.insert(index);
                self.sizes.insert(size);
                self.bytes += bytes.len() as u64;
            }
        }
        Ok(())
    }
}
