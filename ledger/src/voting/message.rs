//! What a voter signs: a proposal, or a vote on one.

use borsh::{BorshDeserialize, BorshSerialize};

use crate::checkpoint::{LogKey, verify_ed25519};
use crate::codec::encode;
use crate::hash::Hash;

/// Prefix of the signed bytes.
const DOMAIN: &[u8] = b"wizefs vote v1\0";

/// The steps of a round.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
pub enum MessageKind {
    /// The voter whose turn it is names a block.
    Proposal = 1,
    /// A voter finds that block valid, or has none.
    Prevote = 2,
    /// A voter has seen enough prevotes for it, or has not. Enough precommits make it final.
    Precommit = 3,
}

/// An honest voter signs at most one for each set of voters, height, round and kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Message {
    /// The id of the chain.
    pub chain: Hash,
    /// The hash of those who vote on this height.
    pub voters: Hash,
    /// The height of the block.
    pub height: u64,
    /// Counts the attempts at this height, from 0.
    pub round: u32,
    /// The step.
    pub kind: MessageKind,
    /// The value of a block, see `Voters::value_of`. None is a vote for no block.
    pub value: Option<Hash>,
    /// Of a proposal that repeats a block: the round in which that got enough prevotes.
    pub valid_round: Option<u32>,
}

/// A message with its Ed25519 signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedMessage {
    /// What is signed.
    pub message: Message,
    /// The signature.
    pub signature: [u8; 64],
}

impl Message {
    /// Sign it with the cosigner key of a machine.
    pub fn sign(self, key: &LogKey) -> SignedMessage {
        self.with_signature(key.sign(&[DOMAIN, &encode(&self)].concat()))
    }

    /// Add a signature, which is not checked here.
    pub fn with_signature(self, signature: [u8; 64]) -> SignedMessage {
        SignedMessage { message: self, signature }
    }

    /// Whether no honest voter signs both.
    pub fn conflicts_with(&self, other: &Message) -> bool {
        let place = |one: &Message| (one.chain, one.voters, one.height, one.round, one.kind);
        place(self) == place(other) && self != other
    }
}

impl SignedMessage {
    /// Whether this key has signed it.
    pub fn is_signed_by(&self, key: &[u8; 32]) -> bool {
        verify_ed25519(key, &[DOMAIN, &encode(&self.message)].concat(), &self.signature)
    }
}
