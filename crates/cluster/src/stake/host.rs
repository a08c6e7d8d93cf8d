//! Serves the effects of Malachite's core. It only collects them, because the core goes on after an error of an effect.

use std::collections::BTreeMap;
use std::time::Duration;

use malachite::{Effect, Input, LivenessMsg, Resumable, Resume, SignedConsensusMsg};
use malachite_types::{RoundCertificate, RoundCertificateType, SignedMessage, SignedVote, Timeout, TimeoutKind};
use wizefs_ledger::stake::Certificate;
use wizefs_ledger::{Hash, LogKey, MergedBlock};

use super::context::{Context, Unsigned, number_of};
use super::journal::{Entry, Journal, Step};
use super::packet::{Content, Outcome, Signed};
use super::seen::Seen;

/// The timeout of the first round, and what each further one adds. They do not double, so that a chain resumes soon after an outage.
const PROPOSAL_TIMEOUT: (Duration, Duration) = (Duration::from_millis(1000), Duration::from_millis(500));
const VOTE_TIMEOUT: (Duration, Duration) = (Duration::from_millis(200), Duration::from_millis(200));
const MAX_TIMEOUT: Duration = Duration::from_secs(60);

/// A step that times out.
#[derive(Debug, Clone, Copy)]
pub(super) struct Timer {
    pub(super) round: u32,
    pub(super) step: Step,
    pub(super) due: Duration,
}

pub(super) struct Host {
    key: LogKey,
    pub(super) seen: Seen,
    pub(super) journal: Journal,
    /// The valid blocks by their values.
    pub(super) blocks: BTreeMap<Hash, MergedBlock>,
    pub(super) timers: Vec<Timer>,
    /// For all other voters.
    pub(super) outbox: Vec<Content>,
    /// Whether this node has signed something that may not be on the disk yet. Nothing may be sent then.
    pub(super) must_sync: bool,
    /// Whether the inputs come from the journal.
    pub(super) is_replaying: bool,
    /// The round for which the core wants a block of this node.
    pub(super) wanted: Option<u32>,
    pub(super) decision: Option<(Hash, Certificate)>,
}

/// The core wanted a second signature in one round and step.
#[derive(Debug)]
pub(super) struct SignedAlready;

fn step_of(kind: TimeoutKind) -> Option<Step> {
    match kind {
        TimeoutKind::Propose => Some(Step::Propose),
        TimeoutKind::Prevote => Some(Step::Prevote),
        TimeoutKind::Precommit => Some(Step::Precommit),
        // The core cancels its own timer for repetitions in some cases, so the caller has one.
        _ => None,
    }
}

pub(super) fn timeout_of(round: u32, step: Step) -> Timeout {
    match step {
        Step::Propose => Timeout::propose(round.into()),
        Step::Prevote => Timeout::prevote(round.into()),
        Step::Precommit => Timeout::precommit(round.into()),
    }
}

fn signed<V>(one: &SignedMessage<Context, Unsigned<V>>) -> Signed {
    one.message.with_signature(one.signature)
}

fn all_signed(votes: impl Iterator<Item = SignedVote<Context>>) -> Vec<Signed> {
    votes.map(|vote| signed(&vote)).collect()
}

impl Host {
    pub(super) fn new(context: Context, key: LogKey, journal: Journal) -> Host {
        Host {
            key,
            seen: Seen::new(context),
            journal,
            blocks: BTreeMap::new(),
            timers: Vec::new(),
            outbox: Vec::new(),
            must_sync: false,
            is_replaying: false,
            wanted: None,
            decision: None,
        }
    }

    pub(super) fn serve(&mut self, effect: Effect<Context>, now: Duration) -> Result<Resume<Context>, SignedAlready> {
        match effect {
            Effect::SignVote(vote, resume) => return Ok(resume.resume_with(self.sign(vote)?)),
            Effect::SignProposal(proposal, resume) => return Ok(resume.resume_with(self.sign(proposal)?)),
            // The core gets only what `Seen` has checked, and the ledger checks the certificate of a block again.
            Effect::VerifySignature(.., resume) => return Ok(resume.resume_with(true)),
            Effect::VerifyCommitCertificate(.., resume)
            | Effect::VerifyPolkaCertificate(.., resume)
            | Effect::VerifyRoundCertificate(.., resume) => return Ok(resume.resume_with(Ok(()))),
            Effect::CancelAllTimeouts(_) => self.timers.clear(),
            Effect::CancelTimeout(timeout, _) => self.timers.retain(|one| timeout_of(one.round, one.step) != timeout),
            Effect::ScheduleTimeout(timeout, _) => self.schedule(timeout, now),
            Effect::GetValue(_, round, ..) => self.wanted = round.as_u32(),
            Effect::WalAppend(_, input, _) if !self.is_replaying => self.record(input),
            Effect::PublishConsensusMsg(message, _) => self.publish(&message),
            Effect::RepublishVote(vote, _) | Effect::PublishLivenessMsg(LivenessMsg::Vote(vote), _) => {
                self.outbox.push(Content::Signed(signed(&vote)));
            }
            Effect::PublishLivenessMsg(LivenessMsg::PolkaCertificate(polka), _) => {
                self.outbox.push(Content::Votes(Outcome::Polka, all_signed(polka.votes(&self.seen.context))));
            }
            Effect::PublishLivenessMsg(LivenessMsg::SkipRoundCertificate(votes), _)
            | Effect::RepublishRoundCertificate(votes, _) => self.publish_round(&votes),
            Effect::Decide(commit, ..) => {
                let signatures = commit.commit_signatures.iter().map(|one| (one.address.0, one.signature)).collect();
                self.decision = Some((commit.value_id, Certificate::new(number_of(commit.round), signatures)));
            }
            // A proposal is always sent with its block. Vote extensions are off, and missed blocks come past the core.
            _ => {}
        }
        Ok(Resume::Continue)
    }

    /// This refuses whatever the core does, also if another node has shown a message that this one has forgotten.
    fn sign<V>(&mut self, unsigned: Unsigned<V>) -> Result<SignedMessage<Context, Unsigned<V>>, SignedAlready> {
        let (voter, message) = (unsigned.voter.0, unsigned.message);
        if self.seen.first_like(voter, &message).is_some_and(|first| first.message != message) {
            return Err(SignedAlready);
        }
        let own = Signed { voter, signed: message.sign(&self.key) };
        self.seen.add(own);
        self.journal.add(Entry::Signed(own));
        self.must_sync = true;
        Ok(SignedMessage::new(unsigned, own.signed.signature))
    }

    fn schedule(&mut self, timeout: Timeout, now: Duration) {
        let (Some(step), round) = (step_of(timeout.kind), number_of(timeout.round)) else { return };
        let (first, more) = if step == Step::Propose { PROPOSAL_TIMEOUT } else { VOTE_TIMEOUT };
        self.timers.push(Timer { round, step, due: now + (first + more * round).min(MAX_TIMEOUT) });
    }

    fn record(&mut self, input: Input<Context>) {
        let entry = match input {
            Input::Vote(vote) => Some(Entry::Signed(signed(&vote))),
            Input::Proposal(proposal) => Some(Entry::Signed(signed(&proposal))),
            Input::ProposedValue(proposed, _) => Some(Entry::Valid(number_of(proposed.round), proposed.value.0)),
            Input::PolkaCertificate(polka) => Some(Entry::Polka(all_signed(polka.votes(&self.seen.context)))),
            Input::TimeoutElapsed(timeout) => {
                step_of(timeout.kind).map(|step| Entry::Timeout(number_of(timeout.round), step))
            }
            _ => None,
        };
        entry.into_iter().for_each(|entry| self.journal.add(entry));
    }

    fn publish(&mut self, message: &SignedConsensusMsg<Context>) {
        // After a failed sync, the journal may have a signature that the disk has not.
        self.must_sync = true;
        self.outbox.push(match message {
            SignedConsensusMsg::Vote(vote) => Content::Signed(signed(vote)),
            SignedConsensusMsg::Proposal(proposal) => self.with_block(signed(proposal)),
        });
    }

    /// A proposal, with its block if that is here.
    pub(super) fn with_block(&self, proposal: Signed) -> Content {
        match proposal.signed.message.value.and_then(|value| self.blocks.get(&value)) {
            Some(block) => Content::Proposal(proposal, Box::new(block.clone())),
            None => Content::Signed(proposal),
        }
    }

    fn publish_round(&mut self, votes: &RoundCertificate<Context>) {
        let outcome = if votes.cert_type == RoundCertificateType::Skip { Outcome::Begun } else { Outcome::Ended };
        self.outbox.push(Content::Votes(outcome, all_signed(votes.votes(&self.seen.context))));
    }
}
