//! The rows that say how far a backup has got with each bucket.

use borsh::{BorshDeserialize, BorshSerialize};
use wizefs_api::error::Result;
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;
use wizefs_stores::{Slot, Table};

/// The fields with which both forms begin.
#[derive(BorshSerialize, BorshDeserialize)]
struct Progress {
    until: u64,
    is_surveyed: bool,
    exclusions: Option<u64>,
    lacking: u64,
    lacking_puts: Vec<[u8; 32]>,
    elsewhere: u64,
    erased_before: u64,
    swept_before: u64,
    tended_us: u64,
}

/// The bytes that will leave the backup, and when.
type Leaving = Option<[u64; 2]>;

/// 0.3.0 also noted when the old versions of the mode `present` leave. A row without that is too short, and gives `None`.
pub(crate) fn without_replaced(row: &[u8]) -> Option<Vec<u8>> {
    let (progress, _replaced, notice): (Progress, Leaving, Leaving) = borsh::from_slice(row).ok()?;
    borsh::to_vec(&(progress, notice)).ok()
}

pub(super) fn drop_replaced(_: &Root, ledger: &Ledger) -> Result<()> {
    for slot in Slot::all() {
        let old = slot.scan(ledger, Table::Sent, &[])?;
        for (id, new) in old.iter().filter_map(|(id, row)| Some((id, without_replaced(row)?))) {
            ledger.write_local(&[(slot.key(Table::Sent, id), Some(new))])?;
        }
    }
    Ok(())
}
