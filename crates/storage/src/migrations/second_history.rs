//! Notes for good that a cosigner knows another history of this log. Up to 0.2.0, only the cosigner's last answer said so.

use crate::chain::second_history;
use serde_json::Value;
use wizefs_api::error::Result;
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;
use wizefs_stores::notes;

fn knows_of_fork(contact: &[u8]) -> bool {
    serde_json::from_slice::<Value>(contact).is_ok_and(|contact| contact["failure"]["is_fork"] == true)
}

pub(super) fn note_forks(root: &Root, ledger: &Ledger) -> Result<()> {
    let contacts = notes::scan(ledger, b"witness/")?;
    if !contacts.iter().any(|(_, contact)| knows_of_fork(contact)) {
        return Ok(());
    }
    Ok(notes::write_backed_up(root, ledger, second_history::row())?)
}
