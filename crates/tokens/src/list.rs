//! Shows tokens: one, all, the history of one, and the proof of who owns it.

use crate::Tokens;
use crate::people::Person;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{self as api, TxStatus};
use wizefs_ledger::{AddressHash, Token, TokenId};
use wizefs_storage::access::Caller;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::log::Names;

/// The most tokens or events in one reply.
const PAGE: usize = 1_000;

fn no_token(id: &TokenId) -> Error {
    Error::new(Kind::NotFound, format!("there is no token for the content with the SHA-256 {id}"))
}

impl Tokens {
    /// The token of a content.
    ///
    /// # Errors
    /// [`Kind::NotFound`] if it has none.
    pub fn token(&self, id: &TokenId) -> Result<api::Token> {
        self.agreement.try_for_newest();
        self.token_now(id, Some(&self.people()?))
    }

    /// As [`Self::token`], for strangers: without names of people, buckets and files.
    ///
    /// # Errors
    /// As there.
    pub fn public_token(&self, id: &TokenId) -> Result<api::Token> {
        self.token_now(id, None)
    }

    /// At most `n` tokens with ids above `after`: all, or those of one owner.
    ///
    /// # Errors
    /// [`Kind::NotFound`] for an unknown name; the ledger cannot be read.
    pub fn tokens(&self, owner: Option<&str>, mut after: Option<TokenId>, n: Option<usize>) -> Result<api::Tokens> {
        self.agreement.try_for_newest();
        let owner = owner.map(|owner| self.whom(owner)).transpose()?.map(|(address, _)| address);
        let (people, n, mut tokens) = (self.people()?, n.unwrap_or(PAGE).clamp(1, PAGE), Vec::new());
        loop {
            let page = self.ledger.tokens(after.as_ref(), PAGE)?;
            if page.is_empty() {
                return Ok(api::Tokens { v: api::V, tokens, next: None });
            }
            for (id, token) in page {
                if owner.is_none() || owner == Some(self.chain.address_of(&token.owner.address())?) {
                    if tokens.len() == n {
                        return Ok(api::Tokens { v: api::V, tokens, next: after.map(|id| id.to_string()) });
                    }
                    tokens.push(self.describe_token(&id, token, Some(&people))?);
                }
                after = Some(id);
            }
        }
    }

    /// What happened to the tokens of a content.
    ///
    /// # Errors
    /// [`Kind::NotFound`] if it never had one.
    pub fn token_events(&self, id: &TokenId) -> Result<api::TokenEvents> {
        let history = self.ledger.token_history(id, PAGE)?;
        if history.is_empty() {
            return Err(no_token(id));
        }
        let events = history.iter().filter_map(|logged| self.log.token_event(id, logged).transpose());
        Ok(api::TokenEvents { v: api::V, events: events.collect::<Result<_>>()? })
    }

    /// The text of the proof of who owns a content.
    ///
    /// # Errors
    /// [`Kind::NotFound`] if it has no token; as `Chain::seal`.
    pub fn prove_token(&self, id: &TokenId) -> Result<String> {
        self.chain.seal()?;
        self.agreement.try_for_newest();
        self.token_row(id)?;
        let mut proof = self.log.with_next_block(|wait| self.ledger.prove_token(id, wait))?;
        proof.coinbase.checkpoint = self.agreement.cosigned(&proof.coinbase.checkpoint);
        Ok(proof.to_text())
    }

    pub(super) fn token_row(&self, id: &TokenId) -> Result<Token> {
        self.ledger.token(id)?.ok_or_else(|| no_token(id))
    }

    pub(super) fn token_now(&self, id: &TokenId, people: Option<&[Person]>) -> Result<api::Token> {
        self.describe_token(id, self.token_row(id)?, people)
    }

    /// Without `people`, the description is for strangers.
    fn describe_token(&self, id: &TokenId, token: Token, people: Option<&[Person]>) -> Result<api::Token> {
        let person = |address: &AddressHash| people?.iter().find(|person| person.address == *address);
        let name = |address: &AddressHash| person(address).map(|person| person.name.clone());
        let owner = self.chain.address_of(&token.owner.address())?;
        let mint = self
            .chain
            .logged(&token.mint)?
            .map(|logged| Names::new(Caller::node()).line(&self.log, &logged))
            .transpose()?;
        let place = mint.as_ref().filter(|_| people.is_some());
        let last = self.ledger.token_history(id, 1)?;
        let log = wizefs_ledger::checkpoint::origin(&self.ledger.chain_id());
        let attributes = [("sha256", id.to_string()), ("size", token.size.to_string()), ("log", log.clone())];
        Ok(api::Token {
            v: api::V,
            name: token.title,
            description: format!("The content with the SHA-256 {id}, as registered in the log {log}."),
            image: format!("ni:///sha-256;{}", URL_SAFE_NO_PAD.encode(id.0)),
            external_url: format!("{}{id}", api::PUBLIC_TOKENS),
            attributes: attributes.map(|(name, value)| api::TokenAttribute { trait_type: name.into(), value }).into(),
            sha256: id.to_string(),
            size: token.size,
            txid: token.mint.to_string(),
            minted: mint.as_ref().map(|line| line.time.clone()),
            status: if last.iter().all(|logged| logged.block.is_some()) { TxStatus::Final } else { TxStatus::Pending },
            owner: owner.to_string(),
            owner_key: self.ledger.present_key(&token.owner)?.to_string(),
            owner_name: name(&owner),
            wallet: person(&owner).filter(|person| person.is_here).map(|person| person.name.clone()),
            seats: token.seats,
            users: token.lent.iter().map(|loan| api::TokenUser { name: name(&loan.address), ..loan.into() }).collect(),
            bucket: place.and_then(|line| line.bucket.clone()),
            path: place.map(|line| line.path.clone()).unwrap_or_default(),
        })
    }
}
