//! Remembers for good that this log has had another history. Each package states that.

use crate::error::Result;
use crate::node::Node;
use crate::offsite::notes::{self, SECOND_HISTORY};
use wizefs_ledger::Row;

pub(crate) fn is_known(node: &Node) -> Result<bool> {
    Ok(node.ledger.local(SECOND_HISTORY)?.is_some())
}

pub(crate) fn row() -> Row {
    (SECOND_HISTORY.to_vec(), Some(Vec::new()))
}

pub(crate) fn note(node: &Node) -> Result<()> {
    if is_known(node)? {
        return Ok(());
    }
    Ok(notes::write_backed_up(node.root(), &node.ledger, row())?)
}
