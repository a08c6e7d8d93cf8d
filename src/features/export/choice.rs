//! Chooses the entries of the log that a package shows. It names nothing of another bucket.

use super::Export;
use super::part::Part;
use crate::error::{Error, Kind, Result};
use crate::features::witnesses::Witnesses;
use crate::node::chain::notes::{Note, Notes};
use crate::node::errors;
use crate::notary::Notary;
use crate::package::times::{Judged, Statement};
use crate::proof_check;
use crate::time_stamp::Roots;
use crate::who::Records;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::ops::ControlFlow;
use wizefs_ledger::{
    Body, Checkpoint, FileBody, Hash, History, Ledger, LedgerError, Logged, Order, Policy, PublicKey, Standing,
    Transaction, TreePath,
};

/// The excerpt of a package.
#[derive(Default)]
pub(super) struct Choice {
    /// The indexes of its entries.
    pub(super) entries: BTreeSet<u64>,
    /// The sizes at which a line must end. The last one is its end.
    pub(super) sizes: BTreeSet<u64>,
    /// The number of the last change at that moment.
    pub(super) change: u64,
    /// The number of the last note.
    pub(super) note: u64,
    /// The numbers of the changes that it has.
    pub(super) changes: HashSet<u64>,
    pub(super) statements: Vec<Judged>,
    /// The bytes of its entries.
    pub(super) bytes: u64,
    pub(super) warnings: Vec<String>,
    records: Records,
}

/// A hash of the log, which the ledger must have.
pub(super) fn expect_hash(found: std::result::Result<Option<Hash>, LedgerError>) -> Result<Hash> {
    found.map_err(errors::ledger)?.ok_or_else(|| Error::new(Kind::LedgerDamaged, "the ledger lacks a hash of its log"))
}

/// The log as it was at this size.
pub(super) fn checkpoint_at(ledger: &Ledger, size: u64) -> Result<Checkpoint> {
    let root = expect_hash(ledger.log_root(size))?;
    Ok(Checkpoint { origin: wizefs_ledger::checkpoint::origin(&ledger.chain_id()), size, root })
}

/// Pass the transactions of the bucket to `each`, until that breaks.
fn visit(
    export: &Export,
    order: Order,
    from: u64,
    each: &mut dyn FnMut(&Logged, &Transaction) -> Result<ControlFlow<()>>,
) -> Result<()> {
    let mut result = Ok(ControlFlow::Continue(()));
    let visited =
        export.node.ledger().visit_history(&History::Bucket(export.then.id), order, Some(from), &mut |logged| {
            if let Some((logged, transaction)) =
                logged.as_ref().and_then(|logged| Some((logged, logged.transaction.as_ref()?)))
            {
                result = if export.node.is_stopping() {
                    Err(Error::new(Kind::Stopping, "the node is stopping"))
                } else {
                    each(logged, transaction)
                };
            }
            *result.as_ref().unwrap_or(&ControlFlow::Break(()))
        });
    visited.map_err(errors::ledger).and(result.map(drop))
}

/// The changes that a former home has stated too late. Under rules 1 they are in the log, but have changed nothing.
fn void_changes(export: &Export) -> Result<HashSet<u64>> {
    let (ledger, mut void, mut home) = (export.node.ledger(), HashSet::new(), None);
    if ledger.nodes().is_none() {
        return Ok(void);
    }
    let mut wallets: HashMap<PublicKey, PublicKey> = HashMap::new();
    visit(export, Order::OldestFirst, 0, &mut |logged, transaction| {
        let (Some(index), Some(key)) = (logged.index, transaction.author()) else { return Ok(ControlFlow::Break(())) };
        let wallet = wallets.get(key).copied().map_or_else(|| ledger.first_key(key), Ok).map_err(errors::ledger)?;
        wallets.insert(*key, wallet);
        match transaction.body() {
            Some(Body::CreateBucket { .. }) => home = Some(wallet),
            Some(Body::Hand { owner, .. }) => home = Some(*owner),
            Some(Body::File(_)) if home != Some(wallet) => drop(void.insert(index)),
            _ => {}
        }
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(void)
}

impl Choice {
    /// A witness that has not confirmed the last of these entries is asked now.
    pub(super) fn of(export: &Export) -> Result<Choice> {
        let (mut choice, void) = (Choice::default(), void_changes(export)?);
        let mut part = export.is_part().then(|| Part::new(&export.top));
        let mut notes =
            Notes::of(&export.node).all(export.then.id).map(|note| Ok((note?, false))).collect::<Result<Vec<_>>>()?;
        let mut later_change = None;
        let mut later_notes = notes.iter_mut().peekable();
        visit(export, Order::NewestFirst, export.then.end.saturating_sub(1), &mut |logged, transaction| {
            // A note has the path of its own time, and the part knows only now what was there.
            while let Some((note, is_in_part)) =
                later_notes.next_if(|(note, _)| note.record.is_none() || note.logged.index > logged.index)
            {
                let path = note.record.as_ref().and_then(|record| TreePath::new(record.path.bytes()).ok());
                *is_in_part = path.is_some_and(|path| part.as_ref().is_none_or(|part| part.has(&path)));
            }
            let change = transaction.file().filter(|_| logged.index.is_some_and(|index| !void.contains(&index)));
            // A large change comes after pieces with its number and time. It says all that they do.
            let is_piece = |change: &FileBody| Some((change.change, logged.time_us)) == later_change;
            let change = change.filter(|change| !is_piece(change));
            later_change = change.map(|change| (change.change, logged.time_us)).or(later_change);
            choice.change = choice.change.max(change.map_or(0, |change| change.change));
            let change = change.filter(|change| part.as_mut().is_none_or(|part| part.needs(&logged.txid, change)));
            choice.changes.extend(change.map(|change| change.change));
            if change.is_some() || logged.txid == export.then.id {
                choice.add(export, logged)?;
            }
            Ok(ControlFlow::Continue(()))
        })?;
        let end = choice.count_erased(export, &void)?;
        choice.add_notes(export, notes, end)?;
        choice.add_statements(export)?;
        choice.sizes.insert(export.node.ledger().size());
        Ok(choice)
    }

    /// Add an entry, and the record of its actors.
    fn add(&mut self, export: &Export, logged: &Logged) -> Result<()> {
        /// No record of actors has more bytes.
        const RECORD_BYTES: u64 = 16 * 1024;
        let record = self.records.of(export.node.attribution(), logged).map_err(errors::ledger)?;
        if record.and_then(|record| record.index).is_some_and(|index| self.entries.insert(index)) {
            self.bytes += RECORD_BYTES;
        }
        self.entries.extend(logged.index);
        self.bytes += logged.transaction.as_ref().map_or(0, |transaction| transaction.to_bytes().len() as u64);
        Ok(())
    }

    /// Count the erased changes after the last one, because a package must not hide them. Returns where the next change is.
    fn count_erased(&mut self, export: &Export, void: &HashSet<u64>) -> Result<u64> {
        let ledger = export.node.ledger();
        // Read this first, because it grows with the history.
        let mut last =
            Notary::last_change(ledger, &export.then.id).map_err(|e| Error::new(Kind::LedgerDamaged, e.to_string()))?;
        let mut end = u64::MAX;
        if ledger.standing() != Standing::Alone {
            last = 0;
        }
        visit(export, Order::OldestFirst, export.then.end, &mut |logged, transaction| {
            let next = transaction.file().filter(|_| logged.index.is_none_or(|index| !void.contains(&index)));
            let Some(next) = next else { return Ok(ControlFlow::Continue(())) };
            (last, end) = (next.change.saturating_sub(1), logged.index.unwrap_or(u64::MAX));
            Ok(ControlFlow::Break(()))
        })?;
        self.change = self.change.max(last);
        Ok(end)
    }

    /// Add the notes that were made before the folder changed again. Each comes with whether its path was in the part.
    fn add_notes(&mut self, export: &Export, notes: Vec<(Note, bool)>, end: u64) -> Result<()> {
        for (Note { number, logged, record }, is_in_part) in notes {
            if logged.index.is_some_and(|index| index < end) {
                self.note = self.note.max(number);
            }
            let is_wanted = is_in_part || record.is_some_and(|record| self.changes.contains(&record.change));
            if is_wanted && number <= self.note {
                self.add(export, &logged)?;
            }
        }
        Ok(())
    }

    fn add_statements(&mut self, export: &Export) -> Result<()> {
        let (witnesses, ledger) = (Witnesses::of(&export.node), export.node.ledger());
        let last = ledger.transaction_at(self.entries.last().copied().unwrap_or_default()).map_err(errors::ledger)?;
        let proof = last.map(|last| ledger.prove(&last.txid)).transpose().map_err(errors::ledger)?.flatten();
        self.warnings = witnesses.confirm(&mut proof.map(|proof| proof.to_text()))?.warnings;
        let roots = Roots::built_in();
        for txid in witnesses.first_statements(&self.entries)? {
            let Some(Logged { index: Some(index), transaction: Some(transaction), .. }) = export.node.logged(&txid)?
            else {
                continue;
            };
            // A wrong statement, which any node can record, would make the whole package invalid.
            let Ok(Some(Statement { name, size, bytes })) = Statement::of(index, &transaction) else { continue };
            if let Ok(said) = proof_check::judge(&checkpoint_at(ledger, size)?, bytes, &Policy::default(), &roots) {
                self.statements.push(Judged { name: name.to_owned(), size, said });
                self.entries.insert(index);
                self.sizes.insert(size);
                self.bytes += bytes.len() as u64;
            }
        }
        Ok(())
    }
}
