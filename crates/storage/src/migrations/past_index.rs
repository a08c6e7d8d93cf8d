//! Discards the index of each bucket's past, which is built again when it is needed.
//!
//! Releases without a format number could be downgraded. One that did not know the index may then have erased a transaction, whose
//! names and hashes the index still has.

use wizefs_api::error::Result;
use wizefs_datadir::root::Root;
use wizefs_ledger::{Ledger, LedgerError};
use wizefs_stores::notes::has_any;

const INDEX: &[u8] = b"past";
/// The row that exists until the rows of the index have left the ledger's files too.
const UNPURGED: &[u8] = b"format-unpurged";

pub(super) fn discard(_: &Root, ledger: &Ledger) -> Result<()> {
    Ok(clear_and_purge(ledger)?)
}

fn clear_and_purge(ledger: &Ledger) -> Result<(), LedgerError> {
    if !has_any(ledger, INDEX)? && ledger.local(UNPURGED)?.is_none() {
        return Ok(());
    }
    ledger.write_local(&[(UNPURGED.to_vec(), Some(Vec::new()))])?;
    ledger.clear_local(INDEX)?;
    ledger.purge_local(INDEX)?;
    ledger.write_local(&[(UNPURGED.to_vec(), None)])
}
