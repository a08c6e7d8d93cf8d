//! The stake key, and the line of a checkpoint that leads from it to the certificate of a block.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use borsh::{BorshDeserialize, BorshSerialize};

use crate::block::Header;
use crate::checkpoint::{Checkpoint, NoteLine, hex4, key_id, origin, parse_vkey};
use crate::codec::{decode, encode};
use crate::hash::{BlockHash, Hash};
use crate::voters::{Certificate, Voters};

/// The note type that is reserved for signatures without a number of their own.
pub(crate) const NOTE_TYPE: u8 = 0xff;
/// Follows that type in a key.
const DOMAIN: &[u8] = b"wizefs stake v1\0";

/// Checks all proofs of a chain under stake, also after its voters have changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StakeKey {
    /// The name of the log.
    pub(crate) origin: String,
    /// The hash of the first voters.
    pub(crate) voters: Hash,
}

impl StakeKey {
    /// Read it from its line. None if that is anything else.
    pub fn parse(line: &str) -> Option<StakeKey> {
        let (origin, kind, key) = parse_vkey(line)?;
        let voters = Hash(key.strip_prefix(DOMAIN)?.try_into().ok()?);
        (kind == NOTE_TYPE).then_some(StakeKey { origin, voters })
    }

    /// Whether a signed note has something like the line of a stake key. Nothing in that line is checked.
    pub fn is_claimed_in(note: &str) -> bool {
        StakeLine::claimed_in(note).is_some()
    }

    fn id(&self) -> [u8; 4] {
        key_id(&self.origin, NOTE_TYPE, &[DOMAIN, &self.voters.0].concat())
    }

    /// Whether a line claims to be from this key.
    pub(crate) fn has_made(&self, line: &NoteLine<'_>) -> bool {
        line.name == self.origin && line.id == self.id()
    }
}

impl fmt::Display for StakeKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = [&[NOTE_TYPE], DOMAIN, &self.voters.0].concat();
        write!(f, "{}+{}+{}", self.origin, hex4(&self.id()), STANDARD.encode(bytes))
    }
}

/// A block after which others vote.
#[derive(Debug, Clone, BorshSerialize, BorshDeserialize)]
pub(crate) struct Change {
    pub(crate) height: u64,
    pub(crate) block: BlockHash,
    pub(crate) certificate: Certificate,
    pub(crate) voters: Voters,
}

/// What the line has after the id of its key.
#[derive(Debug, Clone, BorshSerialize, BorshDeserialize)]
pub(crate) struct StakeLine {
    pub(crate) first: Voters,
    pub(crate) changes: Vec<Change>,
    pub(crate) header: Header,
    /// The hash of those who vote after that block.
    pub(crate) next_voters: Hash,
    pub(crate) certificate: Certificate,
}

/// A block that ends the log of a checkpoint, and that more than two thirds of the stake have signed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Certified {
    /// The key from which its voters follow.
    pub key: StakeKey,
    /// Its header.
    pub header: Header,
    /// The signers' share of the stake, rounded down.
    pub percent: u8,
    /// The size of the log when the voting began.
    pub switched_at: u64,
}

impl StakeLine {
    /// The first such line of a signed note. Nothing in it is checked.
    pub(crate) fn claimed_in(note: &str) -> Option<StakeLine> {
        let (checkpoint, _, signatures) = Checkpoint::parse(note)?;
        let mut lines = signatures.lines().filter_map(NoteLine::parse).filter(|line| line.name == checkpoint.origin);
        lines.find_map(|line| decode(&line.signature).ok())
    }

    /// The line, with its end.
    pub(crate) fn to_text(&self) -> String {
        let key = StakeKey { origin: origin(&self.header.chain), voters: self.first.hash() };
        format!("\u{2014} {} {}\n", key.origin, STANDARD.encode([&key.id()[..], &encode(self)].concat()))
    }

    /// The hashes of the voters with whom a valid line begins, and of those who vote after its checkpoint.
    pub(crate) fn ends(line: &NoteLine<'_>, checkpoint: &Checkpoint) -> Option<(Hash, Hash)> {
        let StakeLine { first, next_voters, .. } = decode(&line.signature).ok()?;
        let key = StakeKey { origin: checkpoint.origin.clone(), voters: first.hash() };
        StakeLine::check(&line.signature, &key, checkpoint).filter(|_| key.has_made(line))?;
        Some((key.voters, next_voters))
    }

    /// Follow the voters from the key to the checkpoint. None if anything on that way is wrong.
    pub(crate) fn check(bytes: &[u8], key: &StakeKey, checkpoint: &Checkpoint) -> Option<Certified> {
        let StakeLine { first, changes, header, next_voters, certificate } = decode(bytes).ok()?;
        let stated = Checkpoint { origin: origin(&header.chain), size: header.log_size, root: header.log_root };
        if first.hash() != key.voters || !header.is_staked() || stated != *checkpoint {
            return None;
        }
        let mut voters = &first;
        for change in &changes {
            let value = change.voters.value_of(&change.block);
            change.certificate.check(voters, (header.chain, change.height), value).ok()?;
            voters = &change.voters;
        }
        let value = Voters::value(&header.hash(), &next_voters);
        certificate.check(voters, (header.chain, header.height), value).ok()?;
        let percent = voters.percent(|at| certificate.has_signer(at));
        Some(Certified { key: key.clone(), header, percent, switched_at: first.since })
    }
}
