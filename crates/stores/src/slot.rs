//! Where a root keeps its state about each of its stores: a folder, and private rows of the ledger.

use crate::settings;
use std::ops::ControlFlow;
use std::path::PathBuf;
use wizefs_datadir::root::Root;
use wizefs_ledger::{Ledger, LedgerError, Row};

/// One of the places for a store. Its number means nothing on another machine.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Slot(usize);

/// The kinds of rows that each store has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Table {
    Position,
    Health,
    /// Exists if the last base and all later steps were written twice.
    HasSpares,
    /// Exists until a rescued or reattached root has taken the store over.
    Unclaimed,
    /// The writers that it had before this root was rescued.
    FormerWriters,
    /// An object that is to be deleted.
    Garbage,
    /// An object that waits for its deletion.
    Waiting,
    /// A pack that the steps name.
    Pack,
    /// A pack that a reader has found damaged, until a check has looked at it.
    Suspect,
    /// A pack that it has lost or damaged.
    Doubt,
    /// The index of its packs.
    Index,
    /// What it has got of a bucket.
    Sent,
    /// A private row that its next step must take.
    Changed,
    /// An erasure that it has not followed yet.
    Erased,
}

const TABLES: [(Table, &str); 14] = [
    (Table::Position, "position"),
    (Table::Health, "health"),
    (Table::HasSpares, "spares"),
    (Table::Unclaimed, "unclaimed"),
    (Table::FormerWriters, "writers"),
    (Table::Garbage, "garbage/"),
    (Table::Waiting, "waiting/"),
    (Table::Pack, "pack/"),
    (Table::Suspect, "suspect/"),
    (Table::Doubt, "doubt/"),
    (Table::Index, "index/"),
    (Table::Sent, "sent/"),
    (Table::Changed, "to-send/"),
    (Table::Erased, "to-erase/"),
];
/// The tables that the store has too, so that a rescue knows them.
const BACKED_UP: [Table; 2] = [Table::Waiting, Table::Doubt];

impl Slot {
    /// The most stores of a root.
    pub const COUNT: usize = 8;
    /// That of a root with one store, and of the store from which a root was rescued.
    pub const FIRST: Slot = Slot(0);

    pub fn all() -> impl Iterator<Item = Slot> {
        (0..Slot::COUNT).map(Slot)
    }

    /// Those that have a store, even if its settings cannot be used.
    pub fn used(root: &Root) -> Vec<Slot> {
        Slot::all().filter(|slot| slot.is_used(root)).collect()
    }

    pub fn is_used(self, root: &Root) -> bool {
        !matches!(self.folder(root).join(settings::FILE).try_exists(), Ok(false))
    }

    pub fn number(self) -> usize {
        self.0
    }

    pub fn folder(self, root: &Root) -> PathBuf {
        let top = settings::folder(root);
        if self == Slot::FIRST { top } else { top.join(self.0.to_string()) }
    }

    pub fn key(self, table: Table, rest: &[u8]) -> Vec<u8> {
        let number = if self == Slot::FIRST { String::new() } else { self.0.to_string() };
        let tag = TABLES.iter().find(|(known, _)| *known == table).map_or("", |(_, tag)| tag);
        [b"offsite", number.as_bytes(), b"/", tag.as_bytes(), rest].concat()
    }

    /// The key of the same row in another slot, if the store has such rows too. Its steps always use the first slot.
    pub fn moved_key(self, key: &[u8], to: Slot) -> Option<Vec<u8>> {
        BACKED_UP.iter().find_map(|table| Some(to.key(*table, key.strip_prefix(&self.key(*table, &[])[..])?)))
    }

    /// What the keys of those rows begin with.
    pub fn backed_up_prefixes(self) -> impl Iterator<Item = Vec<u8>> {
        BACKED_UP.into_iter().map(move |table| self.key(table, &[]))
    }

    /// Such a row, and the note which lets the next step take it.
    pub fn backed_up(self, row: Row) -> [Row; 2] {
        let note = (self.key(Table::Changed, &crate::notes::stamped(&row.0)), Some(row.0.clone()));
        [row, note]
    }

    /// The rows of a table whose keys continue with `start`. Each has the whole rest of its key.
    pub fn scan(self, ledger: &Ledger, table: Table, start: &[u8]) -> Result<crate::notes::Rows, LedgerError> {
        let skipped = self.key(table, &[]).len();
        let mut rows = crate::notes::Rows::new();
        ledger.local_scan(&self.key(table, start), &mut |key, value| {
            rows.push((key[skipped..].to_vec(), value.to_vec()));
            ControlFlow::Continue(())
        })?;
        Ok(rows)
    }

    /// Whether there is any such row.
    pub fn has_rows(self, ledger: &Ledger, table: Table, start: &[u8]) -> Result<bool, LedgerError> {
        crate::notes::has_any(ledger, &self.key(table, start))
    }

    /// The end of the log was replaced. So the store gets a new base, and each bucket is compared with its packs again.
    pub fn forget_log(self, ledger: &Ledger) -> Result<(), LedgerError> {
        let sent = self.scan(ledger, Table::Sent, &[])?;
        // The rows stay, because a migration takes packs without one for those of format 0.
        let mut rows: Vec<Row> = sent.iter().map(|(id, _)| (self.key(Table::Sent, id), Some(Vec::new()))).collect();
        rows.push((self.key(Table::HasSpares, &[]), None));
        ledger.write_local(&rows)
    }

    pub fn clear_rows(self, ledger: &Ledger) -> Result<(), LedgerError> {
        TABLES.iter().try_for_each(|(table, _)| ledger.clear_local(&self.key(*table, &[])))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_table_begins_with_another_one_or_with_the_rows_that_all_stores_share() {
        let mut prefixes: Vec<Vec<u8>> = Vec::new();
        for slot in Slot::all() {
            prefixes.extend(TABLES.map(|(table, _)| slot.key(table, &[])));
        }
        prefixes.extend(crate::notes::SHARED.map(<[u8]>::to_vec));

        for prefix in &prefixes {
            assert_eq!(prefixes.iter().filter(|other| other.starts_with(prefix)).count(), 1, "{prefix:?}");
        }
    }

    #[test]
    fn only_the_rows_that_a_store_has_too_move_to_another_slot() {
        let waiting = Slot(3).key(Table::Waiting, b"packs/1-a");
        assert_eq!(Slot(3).moved_key(&waiting, Slot::FIRST).unwrap(), b"offsite/waiting/packs/1-a");
        assert_eq!(Slot(2).moved_key(&waiting, Slot::FIRST), None);
        assert_eq!(Slot(3).moved_key(&Slot(3).key(Table::Position, &[]), Slot::FIRST), None);
    }
}
