//! Tells the stores of one root apart by the writer of their last step, so that disks can take turns at one place.

use crate::format::Writer;
use crate::settings::Settings;
use crate::{Slot, Store, Table, notes};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;
use wizefs_ledger::{Ledger, LedgerError, Row};

/// An empty value stands for a missing row.
fn read(ledger: &Ledger, slot: Slot, table: Table) -> Result<Vec<u8>> {
    Ok(ledger.local(&slot.key(table, &[])).map_err(unreadable)?.unwrap_or_default())
}

fn unreadable(error: LedgerError) -> Error {
    Error::new(Kind::Failed, format!("cannot read the ledger: {error}"))
}

/// The row which says that a writer is that of a removed store, unless a store has it again.
pub fn removed_row(writer: Writer) -> Row {
    ([notes::REMOVED_WRITERS, &writer].concat(), Some(Vec::new()))
}

fn is_removed(ledger: &Ledger, writer: Writer) -> Result<bool> {
    Ok(ledger.local(&removed_row(writer).0).map_err(unreadable)?.is_some())
}

/// Whether the place of a store may show another one with the same key. A removed disk still exists.
pub fn has_lookalikes(root: &Root, ledger: &Ledger) -> Result<bool> {
    Ok(Slot::used(root).len() > 1 || notes::has_any(ledger, notes::REMOVED_WRITERS).map_err(unreadable)?)
}

/// The writers that a store had before this root was rescued, or has taken it over.
pub fn former_writers(ledger: &Ledger, slot: Slot) -> Result<Vec<Writer>> {
    Ok(read(ledger, slot, Table::FormerWriters)?.as_chunks().0.to_vec())
}

pub fn former_writers_row(slot: Slot, writers: &[Writer]) -> Row {
    (slot.key(Table::FormerWriters, &[]), Some(writers.concat()))
}

/// Those, and the writer of this root. Its position begins with that.
pub fn writers(ledger: &Ledger, slot: Slot) -> Result<Vec<Writer>> {
    let mut writers = former_writers(ledger, slot)?;
    writers.extend(read(ledger, slot, Table::Position)?.first_chunk());
    Ok(writers)
}

/// The store of this root that has had a writer.
pub fn store_of(root: &Root, ledger: &Ledger, writer: Writer) -> Result<Option<Settings>> {
    for settings in Settings::readable(root) {
        if writers(ledger, settings.slot)?.contains(&writer) {
            return Ok(Some(settings));
        }
    }
    Ok(None)
}

/// It may be any store of this root, or none of them. So this error ends when it leaves.
fn unknown_disk(own: &Settings) -> Error {
    let text = format!("{} has a backup of this root that it has not written, and that may be newer", own.store);
    Error::new(Kind::Busy, text).hint(format!(
        "to get it, rescue into an empty root folder with --from {0}. If this root counts: wizefs offsite add {0} --as NAME --take-over",
        wizefs_api::name::pasted(&own.store)
    ))
}

/// If a root has several stores, one is away while its place has another of them, or none at all.
pub fn expect_no_other(root: &Root, ledger: &Ledger, slot: Slot, store: &Store) -> Result<()> {
    if !has_lookalikes(root, ledger)? {
        return Ok(());
    }
    let found = match store.last_writer()? {
        None => "no store of this root".to_owned(),
        Some(writer) => match store_of(root, ledger, writer)? {
            Some(other) if other.slot != slot => format!("the store {} now", other.name),
            None if is_removed(ledger, writer)? => "a store that was removed".to_owned(),
            Some(_) => return Ok(()),
            None => return Err(unknown_disk(&Settings::expect(root, slot)?)),
        },
    };
    let own = Settings::expect(root, slot)?;
    let error = Error::new(Kind::Unreachable, format!("{} has {found}", own.store));
    Err(error.hint(format!("connect the disk of {0}. If it is lost: wizefs offsite remove {0}", own.name)))
}
