//! The signatures that make a block final.

use std::io::{self, Read, Write};

use borsh::{BorshDeserialize, BorshSerialize};

use super::{MessageKind, Voters};
use crate::block::Header;
use crate::chain::MergedBlock;
use crate::hash::Hash;

/// The precommits for one block. Machines may have different ones for the same block, so no hash covers it.
#[derive(Debug, Clone, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[non_exhaustive]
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

    /// Check that more than two thirds of `voters` have precommitted this value for the block. The error is the broken rule.
    pub(crate) fn check(&self, voters: &Voters, header: &Header, value: Hash) -> Result<(), &'static str> {
        if !self.signatures.is_sorted_by(|(one, _), (next, _)| one < next) {
            return Err("its certificate does not name each voter once, in order");
        }
        if !voters.are_quorum(|at| self.signatures.iter().any(|(place, _)| usize::from(*place) == at)) {
            return Err("its certificate needs more than two thirds of the stake");
        }
        let message = voters.message(header.chain, header.height, self.round, MessageKind::Precommit, Some(value));
        let is_valid = |(place, signature): &(u8, [u8; 64])| {
            let voter = voters.list.get(usize::from(*place));
            voter.is_some_and(|voter| message.with_signature(*signature).is_signed_by(&voter.key))
        };
        if self.signatures.iter().all(is_valid) { Ok(()) } else { Err("a signature in its certificate is not valid") }
    }
}

/// A final block for a machine that has missed it. Without a certificate, it has the bytes of a [`MergedBlock`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FinalBlock {
    /// The block.
    pub merged: MergedBlock,
    /// It has one if the machines have voted on it by stake.
    pub certificate: Option<Certificate>,
}

impl FinalBlock {
    /// A block on which the machines have voted by stake.
    pub fn new(merged: MergedBlock, certificate: Certificate) -> FinalBlock {
        FinalBlock { merged, certificate: Some(certificate) }
    }
}

impl BorshSerialize for FinalBlock {
    fn serialize<W: Write>(&self, writer: &mut W) -> io::Result<()> {
        self.merged.serialize(writer)?;
        self.certificate.iter().try_for_each(|certificate| certificate.serialize(writer))
    }
}

impl BorshDeserialize for FinalBlock {
    fn deserialize_reader<R: Read>(reader: &mut R) -> io::Result<FinalBlock> {
        let merged = MergedBlock::deserialize_reader(reader)?;
        let certificate =
            merged.block.header.is_staked().then(|| Certificate::deserialize_reader(reader)).transpose()?;
        Ok(FinalBlock { merged, certificate })
    }
}
