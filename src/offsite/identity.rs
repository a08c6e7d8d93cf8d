//! Tells the stores of one root apart by the writer of their last step, so that disks can take turns at one place.

use super::format::Writer;
use super::settings::Settings;
use super::{Slot, Store, Table};
use crate::error::{Error, Kind, Result};
use crate::root::Root;
use wizefs_ledger::{Ledger, Row};

/// An empty value stands for a missing row.
fn read(ledger: &Ledger, slot: Slot, table: Table) -> Result<Vec<u8>> {
    let row = ledger.local(&slot.key(table, &[]));
    Ok(row.map_err(|error| Error::new(Kind::Failed, format!("cannot read the ledger: {error}")))?.unwrap_or_default())
}

/// The writers that a store had before this root was rescued.
pub(crate) fn former_writers(ledger: &Ledger, slot: Slot) -> Result<Vec<Writer>> {
    Ok(read(ledger, slot, Table::FormerWriters)?.as_chunks().0.to_vec())
}

pub(crate) fn former_writers_row(slot: Slot, writers: &[Writer]) -> Row {
    (slot.key(Table::FormerWriters, &[]), Some(writers.concat()))
}

/// Those, and the writer of this root. Its position begins with that.
pub(crate) fn writers(ledger: &Ledger, slot: Slot) -> Result<Vec<Writer>> {
    let mut writers = former_writers(ledger, slot)?;
    writers.extend(read(ledger, slot, Table::Position)?.first_chunk());
    Ok(writers)
}

/// The store of this root that has had a writer.
pub(crate) fn store_of(root: &Root, ledger: &Ledger, writer: Writer) -> Result<Option<Settings>> {
    for settings in Settings::readable(root) {
        if writers(ledger, settings.slot)?.contains(&writer) {
            return Ok(Some(settings));
        }
    }
    Ok(None)
}

/// If a root has several stores, one is away while its place has another of them, or none at all.
pub(crate) fn expect_no_other(root: &Root, ledger: &Ledger, slot: Slot, store: &Store) -> Result<()> {
    if Slot::used(root).len() < 2 {
        return Ok(());
    }
    let found = match store.last_writer()?.map(|writer| store_of(root, ledger, writer)).transpose()? {
        None => "no store of this root".to_owned(),
        Some(Some(other)) if other.slot != slot => format!("the store {} now", other.name),
        Some(_) => return Ok(()),
    };
    let own = Settings::expect(root, slot)?;
    let error = Error::new(Kind::Unreachable, format!("{} has {found}", own.store));
    Err(error.hint(format!("connect the disk of {0}. If it is lost: wizefs offsite remove {0}", own.name)))
}
