//! What has led to the votes of this node at one height, as private rows of the ledger. After a crash, it leads to the same votes.
//!
//! The rows are in the same store as the blocks, so there is no second log that could tear.

use std::ops::ControlFlow;

use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_ledger::store::StoreError;
use wizefs_ledger::{Hash, Ledger, LedgerError, MergedBlock, Row};

use super::Result;
use super::packet::Signed;

/// Begins the keys. The height and the number of the entry follow.
pub(crate) const ROWS: &[u8] = b"stake/";

/// The steps that can time out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) enum Step {
    Propose,
    Prevote,
    Precommit,
}

/// The tags are stored, so a new variant goes to the end.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) enum Entry {
    /// The transaction for which this node has begun to vote.
    Waking(Vec<u8>),
    /// A valid block, after its value.
    Block(Hash, Box<MergedBlock>),
    /// The core has learned in this round that a value is valid.
    Valid(u32, Hash),
    Signed(Signed),
    Polka(Vec<Signed>),
    Timeout(u32, Step),
}

pub(super) struct Journal {
    height: u64,
    /// The number of rows in the store.
    stored: u32,
    unsaved: Vec<Entry>,
}

fn prefix(height: u64) -> Vec<u8> {
    [ROWS, &height.to_be_bytes()].concat()
}

impl Journal {
    /// The journal of a height, and its entries.
    pub(super) fn load(ledger: &Ledger, height: u64) -> Result<(Journal, Vec<Entry>)> {
        let mut rows = Vec::new();
        ledger.local_scan(&prefix(height), &mut |_, value| {
            rows.push(borsh::from_slice(value));
            ControlFlow::Continue(())
        })?;
        let damaged = |error| LedgerError::Store(StoreError::Corrupt(format!("the votes for block {height}: {error}")));
        let entries = rows.into_iter().collect::<std::io::Result<Vec<Entry>>>().map_err(damaged)?;
        Ok((Journal { height, stored: entries.len() as u32, unsaved: Vec::new() }, entries))
    }

    /// The journal of a height for which the store has no rows.
    pub(super) fn new(height: u64) -> Journal {
        Journal { height, stored: 0, unsaved: Vec::new() }
    }

    pub(super) fn add(&mut self, entry: Entry) {
        // The core reports a message of this node again after it is signed.
        if self.unsaved.last() != Some(&entry) {
            self.unsaved.push(entry);
        }
    }

    /// Write the new entries, and sync. After an error, only the store knows what it has.
    pub(super) fn save(&mut self, ledger: &Ledger) -> Result<()> {
        let entries = std::mem::take(&mut self.unsaved);
        let bytes = |entry| borsh::to_vec(entry).expect("invariant: writing to a Vec does not fail");
        let rows: Vec<Row> =
            (self.stored..).zip(&entries).map(|(at, entry)| (self.key(at), Some(bytes(entry)))).collect();
        self.stored += rows.len() as u32;
        ledger.write_local(&rows)?;
        ledger.sync()
    }

    fn key(&self, number: u32) -> Vec<u8> {
        [&prefix(self.height)[..], &number.to_be_bytes()].concat()
    }

    /// The rows that remove it, to be written with its block.
    pub(super) fn removal(&self) -> Vec<Row> {
        (0..self.stored).map(|number| (self.key(number), None)).collect()
    }

    /// Remove the journal of a height whose block has come from another node.
    pub(super) fn clear(ledger: &Ledger, height: u64) -> Result<()> {
        ledger.clear_local(&prefix(height))
    }

    /// Remove the journals of all final blocks. A crash may have left one.
    pub(super) fn clear_final(ledger: &Ledger) -> Result<()> {
        let (next, mut rows) = (prefix(ledger.tip().header.height + 1), Vec::<Row>::new());
        ledger.local_scan(ROWS, &mut |key, _| {
            rows.extend((*key < *next).then(|| (key.to_vec(), None)));
            ControlFlow::Continue(())
        })?;
        if rows.is_empty() { Ok(()) } else { ledger.write_local(&rows) }
    }
}
