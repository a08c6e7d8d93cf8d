//! Remembers for good that this log has had another history. Each package states that.

use super::Chain;
use wizefs_api::error::Result;
use wizefs_ledger::{Ledger, Row};
use wizefs_stores::notes::{self, SECOND_HISTORY};

pub fn is_known(ledger: &Ledger) -> Result<bool> {
    Ok(ledger.local(SECOND_HISTORY)?.is_some())
}

pub fn row() -> Row {
    (SECOND_HISTORY.to_vec(), Some(Vec::new()))
}

pub fn note(chain: &Chain) -> Result<()> {
    if is_known(&chain.ledger)? {
        return Ok(());
    }
    Ok(notes::write_backed_up(&chain.root, &chain.ledger, row())?)
}
