//! Queries about tokens. All of them include pending transactions.

use super::*;
use crate::state::{Look, Token, TokenChange, row, stored};
use crate::transaction::TokenId;
use crate::wallet::PublicKey;

impl Ledger {
    /// The token of a content.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn token(&self, id: &TokenId) -> Result<Option<Token>> {
        self.read(Look(&Current(self)).row(&row::token(id)))
    }

    /// At most `limit` tokens with ids above `after`, sorted by id.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn tokens(&self, after: Option<&TokenId>, limit: usize) -> Result<Vec<(TokenId, Token)>> {
        let from = after.map_or_else(|| b"t".to_vec(), |after| [row::token(after), vec![0]].concat());
        let mut rows = Vec::new();
        self.read(Current(self).scan(b"t", &from, &mut |row, value| {
            if rows.len() == limit {
                return ControlFlow::Break(());
            }
            rows.push(stored(&row[1..]).and_then(|id| Ok((id, stored(value)?))));
            ControlFlow::Continue(())
        }))?;
        self.read(rows.into_iter().collect())
    }

    /// The token that a transaction changed. None if it is about something else, or came too late.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn token_changed_by(&self, txid: &TxId) -> Result<Option<TokenId>> {
        Ok(self.token_change(txid)?.map(|change| change.token))
    }

    /// At most `limit` transactions that changed the tokens of a content, the newest first.
    ///
    /// # Errors
    /// See [`LedgerError`].
    pub fn token_history(&self, id: &TokenId, limit: usize) -> Result<Vec<Logged>> {
        let mut next: Option<TxId> = self.read(Look(&Current(self)).row(&row::last_token_change(id)))?;
        let mut history = Vec::new();
        for _ in 0..limit {
            let Some(txid) = next else { break };
            history.extend(self.transaction(&txid)?);
            next = self.token_change(&txid)?.and_then(|change| change.previous);
        }
        Ok(history)
    }

    /// Refuse a statement by the wallet of another node, because that node may have used its sequence number for a file.
    pub(super) fn refuse_other_node(&self, author: &PublicKey) -> Result<()> {
        match self.nodes().unwrap_or_default().of(&self.first_key(author)?) {
            Some(node) if node.wallet != *self.wallet.public() => {
                Err(LedgerError::Refused(format!("the wallet of node {} changes tokens only there", node.name)))
            }
            _ => Ok(()),
        }
    }

    fn token_change(&self, txid: &TxId) -> Result<Option<TokenChange>> {
        self.read(Look(&Current(self)).row(&row::token_change(txid)))
    }
}
