//! Proofs of ownership: the row of a token after a block, and the rows that lead to the present key of its owner.

use super::file::Result;
use super::state::{FIRST_LINE, Parts, RowProof, hex_field, prove, state_root, to_text};
use super::{ProofError, ProofFile};
use crate::codec::decode;
use crate::state::{KeyRecord, Token, row};
use crate::transaction::TokenId;
use crate::wallet::PublicKey;

/// A proof of who owned a content after a block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenProof {
    /// The block.
    pub block: u64,
    /// SHA-256 of the content.
    pub token: TokenId,
    /// The row of the token, then one for each key of its owner.
    pub(crate) rows: Vec<RowProof>,
    /// The coinbase of the next block in the log, which repeats the state root.
    pub coinbase: ProofFile,
}

impl TokenProof {
    /// Check everything but the signers of the checkpoint. Returns the token, and the key that signed for its owner.
    ///
    /// # Errors
    /// Something is not valid.
    pub fn check(&self) -> Result<(Token, PublicKey)> {
        let malformed = |_| ProofError::Refuted("a row is malformed");
        let (root, _) = state_root(self.block, &self.coinbase)?;
        let mut rows = self.rows.iter();
        let token = prove(rows.next(), &row::token(&self.token), &root)?;
        let token: Token = decode(token.ok_or(ProofError::Refuted("there is no such token"))?).map_err(malformed)?;
        let mut key = token.owner;
        while let Some(record) = prove(rows.next(), &row::key(&key.address()), &root)?
            && let Some(handover) = decode::<KeyRecord>(record).map_err(malformed)?.retired
        {
            key = handover.new;
        }
        match rows.next() {
            None => Ok((token, key)),
            Some(_) => Err(ProofError::Refuted("it has rows beyond the owner's key")),
        }
    }

    /// Whether text begins like such a file.
    pub fn is_one(text: &str) -> bool {
        text.starts_with(FIRST_LINE) && text.lines().nth(2).is_some_and(|line| line.starts_with("token "))
    }

    /// The text of the file.
    pub fn to_text(&self) -> String {
        to_text(self.block, &format!("token {}", self.token), &self.rows, &self.coinbase)
    }

    /// Parse the text of a file.
    ///
    /// # Errors
    /// It does not have this format.
    pub fn parse(text: &str) -> Result<TokenProof> {
        let Parts { block, subject, rows, coinbase } = Parts::parse(text, &["token "])?;
        Ok(TokenProof { block, token: hex_field(subject[0], "token")?, rows, coinbase })
    }
}
