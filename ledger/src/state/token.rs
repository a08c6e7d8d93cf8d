//! What is recorded about tokens.

use borsh::{BorshDeserialize, BorshSerialize};

use super::EntryVersion;
use crate::address::AddressHash;
use crate::hash::TxId;
use crate::transaction::TokenId;
use crate::wallet::PublicKey;

/// A token that is not burnt.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Token {
    /// Format version, as an entry's.
    pub version: EntryVersion,
    /// The transaction that minted it.
    pub mint: TxId,
    /// The wallet that owns it.
    pub owner: PublicKey,
    /// Size of the content in bytes.
    pub size: u64,
    /// BLAKE3 of the content; zeros if it was minted from an encrypted file.
    pub blake3: [u8; 32],
    /// The name of the work.
    pub title: String,
    /// Maximum number of loans.
    pub seats: u8,
    /// The loans, the oldest first. An expired loan stays until the owner ends it, because the rules have no clock.
    pub lent: Vec<Loan>,
}

/// The right to use a content.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Loan {
    /// The user.
    pub address: AddressHash,
    /// Until when, microseconds since 1970 UTC.
    pub until_us: u64,
}

/// A transaction that changed a token. One that came too late has no such row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct TokenChange {
    pub(crate) version: EntryVersion,
    pub(crate) token: TokenId,
    /// The change before it for the same content.
    pub(crate) previous: Option<TxId>,
}
