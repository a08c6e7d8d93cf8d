//! The state after an earlier block, found by replaying the chain up to it.

use std::ops::ControlFlow;
use std::path::Path;

use super::replay::Run;
use super::rows::Rows;
use super::trie::Trie;
use super::{Report, watched::Watched};
use crate::block::{Block, Genesis};
use crate::chain::GENESIS;
use crate::state::{MapProof, View, row, stored};
use crate::store::{Column, Read, StoreError};

/// The rows and the map of the state after some block.
pub(crate) struct EarlierState {
    rows: Rows,
    trie: Trie,
}

/// The value of a row, if it has one, and its proof.
type Proven = (Option<Vec<u8>>, MapProof);

/// Replay the chain up to the end of `block`. Temporary data is written to `dir`. None if the state cannot be followed that far,
/// because a transaction builds on an erased one.
///
/// # Errors
/// The replay could not run, or found damage.
pub(crate) fn state_after(
    read: &dyn Read,
    dir: Option<&Path>,
    block: &Block,
) -> Result<Option<EarlierState>, StoreError> {
    let genesis: Genesis = stored(&read.get(Column::Meta, GENESIS)?.unwrap_or_default())?;
    let read = Watched::new(read);
    let mut report = Report::default();
    // A replay ends with the block of the wanted transaction.
    let mut run = Run { read: &read, genesis: &genesis, scratch: dir, wanted: Some(block.header.first_index) };
    let mut replayed = run.replay(&mut report, &mut |_| ControlFlow::Continue(()));
    if let Some(failure) = read.failure().or(replayed.rows.failure()) {
        return Err(failure);
    }
    if replayed.fogged {
        return Ok(None);
    }
    if !replayed.state_known || replayed.trie.root() != block.header.state_root {
        let why = report.verdict().unwrap_or_default();
        return Err(StoreError::Io(format!("the state after block {} is unknown: {why}", block.header.height)));
    }
    Ok(Some(EarlierState { rows: replayed.rows, trie: replayed.trie }))
}

impl EarlierState {
    /// Prove a row. None if an erased transaction wrote it.
    pub(crate) fn prove(&mut self, row: &[u8]) -> Result<Option<Proven>, StoreError> {
        let Some(key) = row::map_key(row) else { return Ok(None) };
        let value = match self.trie.get(&key).map(|_| self.rows.get(row)) {
            None => None,
            Some(Err(_)) if self.rows.took_fog() => return Ok(None),
            Some(value) => value?,
        };
        Ok(Some((value, self.trie.prove(&key))))
    }
}
