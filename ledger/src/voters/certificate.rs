//! The signatures that make a block final.

use borsh::{BorshDeserialize, BorshSerialize};

use super::Voters;
use crate::hash::Hash;
use crate::voting::MessageKind;

/// The precommits for one block. Machines may have different ones for the same block, so no hash covers it.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Certificate {
    /// The round of the precommits.
    pub round: u32,
    /// Each signature after the place of its voter, in the order of these places.
    pub signatures: Vec<(u8, [u8; 64])>,
}

impl Certificate {
    /// Put precommits in order.
    pub fn new(round: u32, mut signatures: Vec<(u8, [u8; 64])>) -> Certificate {
        signatures.sort_unstable();
        Certificate { round, signatures }
    }

    pub(crate) fn has_signer(&self, at: usize) -> bool {
        self.signatures.iter().any(|(place, _)| usize::from(*place) == at)
    }

    /// Check that more than two thirds of `voters` have precommitted this value at a height. The error is the broken rule.
    pub(crate) fn check(&self, voters: &Voters, (chain, height): (Hash, u64), value: Hash) -> Result<(), &'static str> {
        if !self.signatures.is_sorted_by(|(one, _), (next, _)| one < next) {
            return Err("its certificate does not name each voter once, in order");
        }
        if !voters.are_quorum(|at| self.has_signer(at)) {
            return Err("its certificate needs more than two thirds of the stake");
        }
        let message = voters.message(chain, height, self.round, MessageKind::Precommit, Some(value));
        let is_valid = |(place, signature): &(u8, [u8; 64])| {
            let voter = voters.list.get(usize::from(*place));
            voter.is_some_and(|voter| message.with_signature(*signature).is_signed_by(&voter.key))
        };
        if self.signatures.iter().all(is_valid) { Ok(()) } else { Err("a signature in its certificate is not valid") }
    }
}
