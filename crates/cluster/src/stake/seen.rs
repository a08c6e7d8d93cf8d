//! The signed messages of one height. Every signature is checked here, before the core gets it.
//!
//! The core reports a double signature only after the decision, and only if both messages have reached it in time.

use std::collections::{BTreeMap, BTreeSet};

use wizefs_ledger::Hash;
use wizefs_ledger::stake::{DoubleSignature, Message, MessageKind, SignedMessage};

use super::context::Context;
use super::packet::{Outcome, Signed};

pub(super) struct Seen {
    pub(super) context: Context,
    voters_hash: Hash,
    /// The first message of each voter, round and kind.
    first: BTreeMap<(u8, u32, MessageKind), SignedMessage>,
    /// The voters that have signed twice.
    accused: BTreeSet<u8>,
    /// What shows that, until it is taken.
    pub(super) evidence: Vec<DoubleSignature>,
}

impl Seen {
    pub(super) fn new(context: Context) -> Seen {
        let voters_hash = context.voters.hash();
        Seen { context, voters_hash, first: BTreeMap::new(), accused: BTreeSet::new(), evidence: Vec::new() }
    }

    /// What a voter has signed in the round and kind of this message.
    pub(super) fn first_like(&self, voter: u8, message: &Message) -> Option<&SignedMessage> {
        self.first.get(&(voter, message.round, message.kind))
    }

    /// The last round in which a voter has signed anything.
    pub(super) fn last_round_of(&self, voter: u8) -> Option<u32> {
        self.first.keys().rfind(|(signer, ..)| *signer == voter).map(|(_, round, _)| *round)
    }

    /// The first prevote and precommit of each voter in a round.
    pub(super) fn votes_in(&self, round: u32) -> impl Iterator<Item = Signed> {
        let votes = self.first.iter().filter(move |((_, of, kind), _)| *of == round && *kind != MessageKind::Proposal);
        votes.map(|((voter, ..), signed)| Signed { voter: *voter, signed: *signed })
    }

    /// Whether a voter of this height has signed it, and may sign such a message.
    pub(super) fn is_genuine(&self, Signed { voter, signed }: &Signed) -> bool {
        let (message, context) = (&signed.message, &self.context);
        let is_well_formed = match message.kind {
            MessageKind::Proposal => message.value.is_some() && *voter == context.proposer(message.round),
            _ => message.valid_round.is_none(),
        };
        let is_signed =
            || context.voters.list.get(usize::from(*voter)).is_some_and(|one| signed.is_signed_by(&one.key));
        (message.chain, message.voters, message.height) == (context.chain, self.voters_hash, context.height)
            && is_well_formed
            && (self.first_like(*voter, message) == Some(signed) || is_signed())
    }

    /// Whether these are genuine votes of different voters in one round, and show that outcome.
    pub(super) fn show(&self, outcome: Outcome, votes: &[Signed]) -> bool {
        let Some(first) = votes.first().map(|first| first.signed.message) else { return false };
        let fits = |message: &Message| match outcome {
            Outcome::Polka => message.kind == MessageKind::Prevote && message.value.is_some() && *message == first,
            Outcome::Begun => message.kind != MessageKind::Proposal,
            Outcome::Ended => message.kind == MessageKind::Precommit,
        };
        let places: BTreeSet<usize> = votes.iter().map(|one| one.voter.into()).collect();
        let has_weight = match outcome {
            Outcome::Begun => self.context.voters.include_honest(|place| places.contains(&place)),
            _ => self.context.voters.are_quorum(|place| places.contains(&place)),
        };
        let is_good =
            |one: &Signed| one.signed.message.round == first.round && fits(&one.signed.message) && self.is_genuine(one);
        has_weight && places.len() == votes.len() && votes.iter().all(is_good)
    }

    /// Add a genuine message.
    pub(super) fn add(&mut self, Signed { voter, signed }: Signed) {
        let first = *self.first.entry((voter, signed.message.round, signed.message.kind)).or_insert(signed);
        if first.message.conflicts_with(&signed.message)
            && let Some(offender) = self.context.voters.list.get(usize::from(voter))
            && self.accused.insert(voter)
        {
            self.evidence.push(DoubleSignature::new(offender.key, [first, signed]));
        }
    }

    /// Look at a message that has come after the decision, only because it may be a second one.
    pub(super) fn compare(&mut self, one: Signed) {
        let differs = |first: &SignedMessage| first.message != one.signed.message;
        if self.first_like(one.voter, &one.signed.message).is_some_and(differs) && self.is_genuine(&one) {
            self.add(one);
        }
    }
}
