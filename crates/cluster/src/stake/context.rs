//! Our messages and voters as the types that Malachite's core wants.

use std::convert::Infallible;
use std::fmt;

use malachite_types as core;
use malachite_types::{NilOrVal, Round, SignedExtension, SignedProposal, SignedVote, VoteType};
use wizefs_ledger::Hash;
use wizefs_ledger::stake::{Message, MessageKind, Voters};

use super::packet::Signed;

/// One height of one chain.
#[derive(Debug, Clone)]
pub(super) struct Context {
    pub(super) chain: Hash,
    pub(super) height: u64,
    pub(super) voters: Voters,
}

/// The place of a voter in the list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place(pub(super) u8);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Height(pub(super) u64);

/// The core never sees a block, only what is voted on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Value(pub(super) Hash);

/// A vote or a proposal. The core wants a reference to its value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Unsigned<V> {
    pub(super) voter: Place,
    pub(super) message: Message,
    value: V,
}

pub(super) type Vote = Unsigned<NilOrVal<Hash>>;
pub(super) type Proposal = Unsigned<Value>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Validator {
    place: Place,
    weight: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Validators(Vec<Validator>);

/// The core neither signs nor verifies, and a block comes in one piece. So this stands for the keys and the parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Unused;

impl<V> Unsigned<V> {
    pub(super) fn with_signature(&self, signature: [u8; 64]) -> Signed {
        Signed { voter: self.voter.0, signed: self.message.with_signature(signature) }
    }
}

impl Signed {
    pub(super) fn to_vote(self) -> SignedVote<Context> {
        let message = self.signed.message;
        let value = message.value.map_or(NilOrVal::Nil, NilOrVal::Val);
        SignedVote::new(Vote { voter: Place(self.voter), message, value }, self.signed.signature)
    }

    pub(super) fn to_proposal(self) -> SignedProposal<Context> {
        let message = self.signed.message;
        let value = Value(message.value.unwrap_or_default());
        SignedProposal::new(Proposal { voter: Place(self.voter), message, value }, self.signed.signature)
    }
}

/// The core votes only in a round that has begun.
pub(super) fn number_of(round: Round) -> u32 {
    round.as_u32().unwrap_or_default()
}

impl Context {
    pub(super) fn validators(&self) -> Validators {
        let validator = |(place, weight)| Validator { place: Place(place), weight };
        Validators((0..).zip(self.voters.list.iter().map(|voter| voter.weight)).map(validator).collect())
    }

    /// The place of the voter whose turn it is.
    pub(super) fn proposer(&self, round: u32) -> u8 {
        self.voters.proposer(self.height, round) as u8
    }

    fn vote(&self, kind: MessageKind, round: Round, value: NilOrVal<Hash>, voter: Place) -> Vote {
        let id = if let NilOrVal::Val(id) = value { Some(id) } else { None };
        Vote { voter, message: self.voters.message(self.chain, self.height, number_of(round), kind, id), value }
    }
}

impl core::Context for Context {
    type Address = Place;
    type Height = Height;
    type ProposalPart = Unused;
    type Proposal = Proposal;
    type Validator = Validator;
    type ValidatorSet = Validators;
    type Timeouts = core::LinearTimeouts;
    type Value = Value;
    type Vote = Vote;
    type Extension = ();
    type SigningScheme = Unused;

    fn select_proposer<'a>(&self, validators: &'a Validators, _: Height, round: Round) -> &'a Validator {
        &validators.0[usize::from(self.proposer(number_of(round)))]
    }

    fn new_proposal(&self, _: Height, round: Round, value: Value, valid_round: Round, voter: Place) -> Proposal {
        let mut message = self.vote(MessageKind::Proposal, round, NilOrVal::Val(value.0), voter).message;
        message.valid_round = valid_round.as_u32();
        Proposal { voter, message, value }
    }

    fn new_prevote(&self, _: Height, round: Round, value: NilOrVal<Hash>, voter: Place) -> Vote {
        self.vote(MessageKind::Prevote, round, value, voter)
    }

    fn new_precommit(&self, _: Height, round: Round, value: NilOrVal<Hash>, voter: Place) -> Vote {
        self.vote(MessageKind::Precommit, round, value, voter)
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl core::Address for Place {}

impl fmt::Display for Height {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl core::Height for Height {
    const ZERO: Height = Height(0);
    const INITIAL: Height = Height(1);

    fn increment_by(&self, n: u64) -> Height {
        Height(self.0.saturating_add(n))
    }

    fn decrement_by(&self, n: u64) -> Option<Height> {
        self.0.checked_sub(n).map(Height)
    }

    fn as_u64(&self) -> u64 {
        self.0
    }
}

impl core::Value for Value {
    type Id = Hash;

    fn id(&self) -> Hash {
        self.0
    }
}

impl core::Proposal<Context> for Proposal {
    fn height(&self) -> Height {
        Height(self.message.height)
    }

    fn round(&self) -> Round {
        self.message.round.into()
    }

    fn value(&self) -> &Value {
        &self.value
    }

    fn take_value(self) -> Value {
        self.value
    }

    fn pol_round(&self) -> Round {
        self.message.valid_round.into()
    }

    fn validator_address(&self) -> &Place {
        &self.voter
    }
}

impl core::Vote<Context> for Vote {
    fn height(&self) -> Height {
        Height(self.message.height)
    }

    fn round(&self) -> Round {
        self.message.round.into()
    }

    fn value(&self) -> &NilOrVal<Hash> {
        &self.value
    }

    fn take_value(self) -> NilOrVal<Hash> {
        self.value
    }

    fn vote_type(&self) -> VoteType {
        if self.message.kind == MessageKind::Prevote { VoteType::Prevote } else { VoteType::Precommit }
    }

    fn validator_address(&self) -> &Place {
        &self.voter
    }

    fn extension(&self) -> Option<&SignedExtension<Context>> {
        None
    }

    fn take_extension(&mut self) -> Option<SignedExtension<Context>> {
        None
    }

    fn extend(self, _: SignedExtension<Context>) -> Vote {
        self
    }
}

impl core::Validator<Context> for Validator {
    fn address(&self) -> &Place {
        &self.place
    }

    fn public_key(&self) -> &Unused {
        &Unused
    }

    fn voting_power(&self) -> u64 {
        self.weight
    }
}

impl core::ValidatorSet<Context> for Validators {
    fn count(&self) -> usize {
        self.0.len()
    }

    fn total_voting_power(&self) -> u64 {
        self.0.iter().map(|validator| validator.weight).sum()
    }

    fn get_by_address(&self, place: &Place) -> Option<&Validator> {
        self.0.get(usize::from(place.0))
    }

    fn get_by_index(&self, index: usize) -> Option<&Validator> {
        self.0.get(index)
    }
}

impl core::ProposalPart<Context> for Unused {
    fn is_first(&self) -> bool {
        true
    }

    fn is_last(&self) -> bool {
        true
    }
}

impl core::SigningScheme for Unused {
    type DecodingError = std::array::TryFromSliceError;
    type Signature = [u8; 64];
    type PublicKey = Unused;
    type PrivateKey = Infallible;

    fn decode_signature(bytes: &[u8]) -> Result<[u8; 64], Self::DecodingError> {
        bytes.try_into()
    }

    fn encode_signature(signature: &[u8; 64]) -> Vec<u8> {
        signature.to_vec()
    }

    fn decode_public_key(_: &[u8]) -> Result<Unused, Self::DecodingError> {
        Ok(Unused)
    }

    fn encode_public_key(_: &Unused) -> Vec<u8> {
        Vec::new()
    }
}
