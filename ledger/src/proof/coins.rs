//! Proofs of coins: unspent outputs after a block, and the handovers of the keys that may spend them.

use super::file::Result;
use super::state::{Parts, RowProof, prove, state_root, to_text};
use super::{ProofError, ProofFile};
use crate::codec::decode;
use crate::handover::Handover;
use crate::state::{KeyRecord, row};
use crate::transaction::Output;

/// A proof that some outputs were unspent after a block. It does not show that there were no others.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CoinProof {
    /// The block.
    pub block: u64,
    /// Rows of outputs and of keys, in order.
    pub(crate) rows: Vec<RowProof>,
    /// The coinbase of the next block in the log, which repeats the state root.
    pub coinbase: ProofFile,
}

/// What a [`CoinProof`] proves.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Coins {
    /// The unspent outputs.
    pub outputs: Vec<Output>,
    /// The handovers that the chain follows.
    pub handovers: Vec<Handover>,
}

impl CoinProof {
    /// Check everything but the signers of the checkpoint.
    ///
    /// # Errors
    /// Something is not valid.
    pub fn check(&self) -> Result<Coins> {
        let malformed = |_| ProofError::Refuted("a row is malformed");
        let ((root, _), mut coins) = (state_root(self.block, &self.coinbase)?, Coins::default());
        if !self.rows.is_sorted_by(|one, next| one.row < next.row) {
            return Err(ProofError::Refuted("its rows are not listed once and in order"));
        }
        for one in &self.rows {
            match (one.row.first(), prove(Some(one), &one.row, &root)?) {
                (Some(b'o'), Some(value)) => coins.outputs.push(decode(value).map_err(malformed)?),
                (Some(&row::KEY), Some(value)) => {
                    coins.handovers.extend(decode::<KeyRecord>(value).map_err(malformed)?.retired);
                }
                _ => return Err(ProofError::Refuted("a row is about something else")),
            }
        }
        Ok(coins)
    }

    /// Its text.
    pub fn to_text(&self) -> String {
        to_text(self.block, "coins", &self.rows, &self.coinbase)
    }

    /// Parse its text.
    ///
    /// # Errors
    /// It does not have this format.
    pub fn parse(text: &str) -> Result<CoinProof> {
        let Parts { block, rows, coinbase, .. } = Parts::parse(text, &["coins"])?;
        Ok(CoinProof { block, rows, coinbase })
    }
}
