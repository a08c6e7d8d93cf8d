//! The rules for tokens: a content has at most one, and only its owner changes it.

use super::{ApplyError, Step, refuse};
use crate::codec::encode;
use crate::hash::{Hash, TxId};
use crate::state::{EntryNode, EntryVersion, Leaf, Loan, Token, TokenChange, row};
use crate::transaction::{Cause, Content, Mint, TokenId, TokenOp};
use crate::wallet::PublicKey;

/// Prefix of the commitment to the content of an encrypted file.
const COMMITMENT_DOMAIN: &[u8] = b"wizefs commitment v1\0";

/// Size of the content of an encrypted file, from its stored size. FORMAT.md section 9.
fn opened_size(stored: u64) -> u64 {
    (stored / 4096).saturating_sub(1) * 4040 + stored % 4096
}

impl Step<'_> {
    pub(super) fn token(&mut self, op: &TokenOp, author: &PublicKey) -> Result<(), ApplyError> {
        match op {
            TokenOp::Mint(mint) => self.mint(mint, None, author),
            TokenOp::MintOpened { mint, token, salt } => self.mint(mint, Some((token, salt)), author),
            TokenOp::Give { token: id, to } => {
                let (token, owner) = (self.owned(id, author)?, self.look().first_key(to)?);
                if owner == *author {
                    return refuse("the receiver already owns the token");
                }
                self.write_token(id, Some(Token { owner, ..token }))
            }
            TokenOp::Lend { token: id, to, until_us } => {
                let mut token = self.owned(id, author)?;
                self.lend(&mut token, Loan { address: self.look().first_address(to)?, until_us: *until_us })?;
                self.write_token(id, Some(token))
            }
            TokenOp::Burn { token: id } => {
                self.owned(id, author)?;
                self.write_token(id, None)
            }
        }
    }

    fn mint(
        &mut self,
        mint: &Mint,
        opening: Option<(&TokenId, &[u8; 32])>,
        author: &PublicKey,
    ) -> Result<(), ApplyError> {
        self.open_bucket(&mint.bucket, author)?;
        let node = self.look().place(&mint.bucket, &mint.path)?.entry.map(|entry| entry.node);
        let Some(EntryNode::Leaf(Leaf { content: Content::File { size, hashes, is_sealed }, cause, .. })) = node else {
            return refuse("only a recorded file can get a token");
        };
        let Some(hashes) = hashes else { return refuse("the file is still being written") };
        if cause == Cause::Foreign {
            return refuse("the file came from outside wizefs, and was not accepted");
        }
        let (id, size, blake3) = match opening {
            None if !is_sealed => (Hash(hashes.sha256), size, hashes.blake3),
            Some((id, salt)) if is_sealed && Hash::of(&[COMMITMENT_DOMAIN, salt, &id.0]).0 == hashes.sha256 => {
                (*id, opened_size(size), [0; 32])
            }
            _ => return refuse("the mint does not open the commitment of an encrypted file"),
        };
        if let Some(token) = self.look().row::<Token>(&row::token(&id))? {
            return refuse(format!("this content already has a token, which {} owns", token.owner.address()));
        }
        let (version, title, seats) = (EntryVersion::V1, mint.title.clone(), mint.seats);
        let token = Token { version, mint: self.txid, owner: *author, size, blake3, title, seats, lent: Vec::new() };
        self.write_token(&id, Some(token))
    }

    fn lend(&self, token: &mut Token, loan: Loan) -> Result<(), ApplyError> {
        let users = token.lent.iter().map(|known| self.look().first_address(&known.address));
        let seat = users.collect::<Result<Vec<_>, _>>()?.iter().position(|user| *user == loan.address);
        match (seat, loan.until_us) {
            (Some(seat), 0) => drop(token.lent.remove(seat)),
            (Some(seat), _) => token.lent[seat] = loan,
            (None, 0) => return refuse(format!("the token is not lent to {}", loan.address)),
            (None, _) if token.seats == 0 => return refuse("the token has no seats, so it cannot be lent"),
            (None, _) if token.lent.len() >= token.seats.into() => {
                return refuse("all seats of the token are taken: end a loan first");
            }
            (None, _) => token.lent.push(loan),
        }
        Ok(())
    }

    fn owned(&self, id: &TokenId, author: &PublicKey) -> Result<Token, ApplyError> {
        match self.look().row::<Token>(&row::token(id))? {
            None => refuse(format!("there is no token {id}")),
            Some(token) if self.look().first_key(&token.owner)? == *author => Ok(token),
            Some(token) => refuse(format!("the token belongs to {}", token.owner.address())),
        }
    }

    /// Set or remove a token, and add this transaction to the history of its content.
    fn write_token(&mut self, id: &TokenId, token: Option<Token>) -> Result<(), ApplyError> {
        let previous: Option<TxId> = self.look().row(&row::last_token_change(id))?;
        let change = TokenChange { version: EntryVersion::V1, token: *id, previous };
        self.set(row::token_change(&self.txid), encode(&change));
        self.set(row::last_token_change(id), encode(&self.txid));
        self.rows.insert(row::token(id), token.as_ref().map(encode));
        Ok(())
    }
}
