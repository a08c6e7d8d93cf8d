//! The voting on one block: what reaches the core, and what may leave this node.

use std::collections::BTreeSet;
use std::time::Duration;

use malachite::{Input, LocallyProposedValue, Params, ProposedValue, State, ValuePayload, process};
use malachite_types::{
    PolkaCertificate, Round, RoundCertificate, RoundCertificateType, Timeout, Validity, ValueOrigin,
    VoteExtensionPolicy,
};
use wizefs_ledger::stake::MessageKind;
use wizefs_ledger::{Hash, Ledger, LedgerError, LogKey, MergedBlock};

use super::context::{self, Context, Place, Value, number_of};
use super::host::{Host, Timer, timeout_of};
use super::journal::{Entry, Journal, Step};
use super::packet::{Content, Outcome, Signed};
use super::{Now, Result};

/// Interval at which a voter repeats its last votes.
const REPEAT: Duration = Duration::from_secs(1);
/// The most by which the time of a new block may differ from the clock of a voter, in microseconds.
const MAX_CLOCK_SKEW_US: u64 = 30_000_000;
/// Messages for a round that is further ahead are dropped, so that a voter cannot fill the memory.
const ROUNDS_AHEAD: u32 = 10;
/// Two proposals of one round show that their voter lies, so a third is of no use.
const PROPOSALS_PER_ROUND: usize = 2;
/// How long the transactions of a proposal may still be on their way, before a voter asks for its block.
const BLOCK_DELAY: Duration = Duration::from_millis(500);
/// The waking transaction is repeated with at most this many bytes a second.
const WAKING_RATE: usize = 4096;

/// A genuine proposal. The core gets it only with its valid block.
struct Proposal {
    signed: Signed,
    is_judged: bool,
    /// The nodes that have sent a block for it. Each has one attempt, because a check takes long.
    tried: BTreeSet<u64>,
    /// The node that has first shown it.
    sender: Option<u64>,
    /// How often its block was asked for, and when that happens next.
    requests: u32,
    ask_at: Duration,
}

impl Proposal {
    fn judged(signed: Signed) -> Proposal {
        Proposal { signed, is_judged: true, tried: BTreeSet::new(), sender: None, requests: 0, ask_at: Duration::ZERO }
    }
}

pub(super) struct Height {
    me: u8,
    core: State<Context>,
    pub(super) host: Host,
    /// The transaction for which this node has begun to vote.
    waking: Vec<u8>,
    proposals: Vec<Proposal>,
    /// The nodes that have got a block on request since the last repetition.
    served: BTreeSet<u64>,
    /// For single nodes.
    replies: Vec<(u64, Content)>,
    /// Votes of others, for the nodes that do not hear their signers.
    pub(super) relayable: Vec<Signed>,
    repeat_at: Duration,
    repetitions: usize,
}

impl Height {
    /// Begin to vote. The entries are those of the journal, or only a new [`Entry::Waking`] that is in it too.
    pub(super) fn start(
        context: Context,
        (me, key): (u8, LogKey),
        journal: Journal,
        entries: Vec<Entry>,
        now: Now,
    ) -> Height {
        let (height, validators) = (context::Height(context.height), context.validators());
        // With `ProposalOnly`, the core would take every block for valid. It gets no queue, because it fills that unchecked.
        let value_payload = ValuePayload::ProposalAndParts;
        let params = Params { address: Place(me), threshold_params: Default::default(), value_payload, enabled: true };
        let mut voting = Height {
            me,
            core: State::new(context.clone(), height, validators.clone(), params, 0, 0),
            host: Host::new(context, key, journal),
            waking: Vec::new(),
            proposals: Vec::new(),
            served: BTreeSet::new(),
            replies: Vec::new(),
            repeat_at: now.elapsed + REPEAT,
            relayable: Vec::new(),
            repetitions: 0,
        };
        let inputs: Vec<Input<Context>> = entries.into_iter().filter_map(|entry| voting.restore(entry)).collect();
        voting.core.index_wal_entries(&inputs);
        voting.host.is_replaying = true;
        voting.feed(Input::StartHeight(height, validators, false, None, VoteExtensionPolicy::Disabled), now);
        inputs.into_iter().for_each(|input| voting.feed(input, now));
        voting.core.reset_entries_index();
        voting.host.is_replaying = false;
        voting
    }

    /// Take an entry of the journal. Returns what the core must get again.
    fn restore(&mut self, entry: Entry) -> Option<Input<Context>> {
        match entry {
            Entry::Waking(bytes) => self.waking = bytes,
            Entry::Block(value, block) => drop(self.host.blocks.insert(value, *block)),
            Entry::Valid(round, value) => return Some(self.valid(round, value)),
            Entry::Timeout(round, step) => return Some(Input::TimeoutElapsed(timeout_of(round, step))),
            Entry::Polka(votes) => return self.outcome(Outcome::Polka, &votes),
            Entry::Signed(signed) => {
                self.host.seen.add(signed);
                if signed.signed.message.kind != MessageKind::Proposal {
                    return Some(Input::Vote(signed.to_vote()));
                }
                self.proposals.push(Proposal::judged(signed));
                return Some(Input::Proposal(signed.to_proposal()));
            }
        }
        None
    }

    fn feed(&mut self, input: Input<Context>, now: Now) {
        if self.host.decision.is_some() {
            return;
        }
        let (core, host) = (&mut self.core, &mut self.host);
        let done: std::result::Result<(), malachite::Error<Context>> =
            process!(input: input, state: core, metrics: &(), with: effect => host.serve(effect, now.elapsed));
        if let Err(error) = done {
            tracing::error!(%error, "the engine has refused a step of the voting");
        }
    }

    fn round(&self) -> u32 {
        number_of(self.core.round())
    }

    /// The input that says that the block of this value is valid.
    fn valid(&self, round: u32, value: Hash) -> Input<Context> {
        let proposed = ProposedValue {
            height: self.core.height(),
            round: round.into(),
            valid_round: Round::Nil,
            proposer: Place(self.core.ctx.proposer(round)),
            value: Value(value),
            validity: Validity::Valid,
        };
        Input::ProposedValue(proposed, ValueOrigin::Consensus)
    }

    /// Add votes that show an outcome, and return them as an input.
    fn outcome(&mut self, outcome: Outcome, votes: &[Signed]) -> Option<Input<Context>> {
        votes.iter().for_each(|vote| self.host.seen.add(*vote));
        let (height, first) = (self.core.height(), votes.first()?.signed.message);
        let (round, votes) = (first.round.into(), votes.iter().map(|vote| vote.to_vote()).collect());
        let kind = match outcome {
            Outcome::Polka => {
                return Some(Input::PolkaCertificate(PolkaCertificate::new(height, round, first.value?, votes)));
            }
            Outcome::Begun => RoundCertificateType::Skip,
            Outcome::Ended => RoundCertificateType::Precommit,
        };
        Some(Input::RoundCertificate(RoundCertificate::new_from_votes(height, round, kind, votes)))
    }

    /// Take what the node with the number `from` has sent about this height.
    pub(super) fn receive(&mut self, ledger: &Ledger, from: u64, content: Content, now: Now) -> Result<()> {
        let (signed, block) = match content {
            Content::Signed(signed) => (signed, None),
            Content::Proposal(signed, block) => (signed, Some(*block)),
            Content::Votes(outcome, votes) if self.host.seen.show(outcome, &votes) => {
                self.outcome(outcome, &votes).into_iter().for_each(|input| self.feed(input, now));
                return Ok(());
            }
            _ => return Ok(()),
        };
        let message = signed.signed.message;
        if message.round > self.round().saturating_add(ROUNDS_AHEAD) || !self.host.seen.is_genuine(&signed) {
            return Ok(());
        }
        if message.kind != MessageKind::Proposal && self.host.seen.first_like(signed.voter, &message).is_none() {
            self.relayable.push(signed);
        }
        self.host.seen.add(signed);
        match message.kind {
            MessageKind::Proposal => self.take_proposal(ledger, from, signed, block, now)?,
            // The core would put each further vote of a liar into the journal.
            _ if self.host.seen.first_like(signed.voter, &message) != Some(&signed.signed) => {}
            _ => self.feed(Input::Vote(signed.to_vote()), now),
        }
        self.judge_proposals(ledger, now);
        Ok(())
    }

    fn take_proposal(
        &mut self,
        ledger: &Ledger,
        from: u64,
        signed: Signed,
        block: Option<MergedBlock>,
        now: Now,
    ) -> Result<()> {
        let message = signed.signed.message;
        let of_round = || self.proposals.iter().filter(|known| known.signed.signed.message.round == message.round);
        if of_round().count() < PROPOSALS_PER_ROUND && of_round().all(|known| known.signed.signed.message != message) {
            self.proposals.push(Proposal {
                is_judged: false,
                sender: Some(from),
                ask_at: now.elapsed + BLOCK_DELAY,
                ..Proposal::judged(signed)
            });
            // A voter may tell each node something else, and only that shows it.
            self.host.outbox.push(Content::Signed(signed));
        }
        let known = self.proposals.iter_mut().find(|known| known.signed.signed.message == message);
        let (Some(known), Some(block), Some(value)) = (known, block, message.value) else { return Ok(()) };
        if self.host.blocks.contains_key(&value) || !known.tried.insert(from) {
            return Ok(());
        }
        match ledger.check_proposal(&block) {
            Ok(found) if found == value => self.keep(value, block),
            Ok(_) => tracing::warn!(node = from, "it has sent another block than the proposed one"),
            Err(LedgerError::Refused(why)) => tracing::warn!(node = from, why, "it has sent an invalid block"),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn keep(&mut self, value: Hash, block: MergedBlock) {
        self.host.journal.add(Entry::Block(value, Box::new(block.clone())));
        self.host.blocks.insert(value, block);
    }

    /// Give the core the proposals whose blocks have arrived, unless their time is wrong.
    fn judge_proposals(&mut self, ledger: &Ledger, now: Now) {
        for at in 0..self.proposals.len() {
            let Proposal { signed, is_judged, .. } = self.proposals[at];
            let message = signed.signed.message;
            let found = message.value.and_then(|value| Some((value, self.host.blocks.get(&value)?)));
            let Some((value, block)) = found.filter(|_| !is_judged) else { continue };
            self.proposals[at].is_judged = true;
            // Voters may be bound to a repeated block, however old it is by now. The core wants the prevotes that it has got.
            // After a wrong date, blocks keep the time of their parent, because they cannot go back.
            let time_us = block.block.header.time_us;
            let is_earliest =
                time_us > now.unix_us && time_us == ledger.tip().header.time_us && ledger.tip().header.is_staked();
            let skew_us = if is_earliest { 0 } else { time_us.abs_diff(now.unix_us) };
            if message.valid_round.is_none() && skew_us > MAX_CLOCK_SKEW_US {
                let seconds = skew_us / 1_000_000;
                tracing::warn!(
                    seconds,
                    "a proposal is ignored, because its time differs from the clock of this machine"
                );
                continue;
            }
            self.feed(self.valid(message.round, value), now);
            self.feed(Input::Proposal(signed.to_proposal()), now);
        }
    }

    /// Send a proposed block to a node that lacks it.
    pub(super) fn serve(&mut self, to: u64, value: Hash) {
        let proposal = self.proposals.iter().rfind(|known| known.signed.signed.message.value == Some(value));
        if let Some(proposal) = proposal.filter(|_| self.host.blocks.contains_key(&value) && self.served.insert(to)) {
            self.replies.push((to, self.host.with_block(proposal.signed)));
        }
    }

    /// Propose a block from these lanes, if it is this node's turn.
    pub(super) fn propose(&mut self, ledger: &Ledger, lanes: &[&[Vec<u8>]], now: Now) -> Result<()> {
        // After a replay, the core may have asked in a round that is over, or in which this node has proposed.
        let is_open = |round: &u32| *round == self.round() && self.core.driver.step_is_propose();
        let Some(round) = self.host.wanted.filter(is_open) else { return Ok(()) };
        self.host.wanted = None;
        let proposed = match ledger.propose_for_vote(lanes, now.unix_us)? {
            None => ledger.propose_for_vote(&[std::slice::from_ref(&self.waking)], now.unix_us)?,
            proposed => proposed,
        };
        let Some((block, value)) = proposed else { return Ok(()) };
        self.keep(value, block);
        self.feed(Input::Propose(LocallyProposedValue::new(self.core.height(), round.into(), Value(value))), now);
        let own =
            self.core.ctx.voters.message(self.core.ctx.chain, self.core.ctx.height, round, MessageKind::Proposal, None);
        let own = self.host.seen.first_like(self.me, &own).map(|signed| Signed { voter: self.me, signed: *signed });
        self.proposals.extend(own.map(Proposal::judged));
        Ok(())
    }

    /// When a timer ends. Nobody waits for a proposer that cannot be reached, until each voter has had a turn.
    fn end_of(&self, timer: &Timer, is_down: &dyn Fn(u8) -> bool) -> Duration {
        let is_first_turn = (timer.round as usize) < self.core.ctx.voters.list.len();
        let is_in_vain = timer.step != Step::Prevote && is_first_turn && is_down(self.core.ctx.proposer(timer.round));
        if is_in_vain { Duration::ZERO } else { timer.due }
    }

    /// End the first step whose time is over. Returns whether there was one. `is_down` says whether a voter cannot be reached.
    pub(super) fn time_out(&mut self, is_down: &dyn Fn(u8) -> bool, now: Now) -> bool {
        let over = self.host.timers.iter().position(|timer| self.end_of(timer, is_down) <= now.elapsed);
        let Some(Timer { round, step, .. }) = over.map(|at| self.host.timers.remove(at)) else { return false };
        self.feed(Input::TimeoutElapsed(timeout_of(round, step)), now);
        true
    }

    /// Send again what may have been lost, if it is time for that. The other voters may not even have begun.
    pub(super) fn repeat(&mut self, now: Now) {
        if now.elapsed < self.repeat_at {
            return;
        }
        self.repeat_at = now.elapsed + REPEAT;
        self.served.clear();
        if self.repetitions.is_multiple_of(1 + self.waking.len() / WAKING_RATE) {
            self.host.outbox.push(Content::Waking(self.waking.clone()));
        }
        self.repetitions += 1;

        self.feed(Input::TimeoutElapsed(Timeout::rebroadcast(self.core.round())), now);
        let votes = self.host.seen.votes_in(self.round());
        self.relayable.extend(votes.filter(|vote| vote.voter != self.me));
    }

    /// The position of the newest proposal whose block is missing.
    fn lacking(&self) -> Option<usize> {
        let round_of = |at: &usize| self.proposals[*at].signed.signed.message.round;
        (0..self.proposals.len())
            .filter(|at| !self.proposals[*at].is_judged && round_of(at) <= self.round())
            .max_by_key(round_of)
    }

    /// Ask for that block if it is time: first its sender, and then these voters in turn. The pauses grow, because the last answer
    /// may still be on its way.
    pub(super) fn ask_for_block(&mut self, voters: impl Iterator<Item = u64>, now: Now) {
        let Some(at) = self.lacking().filter(|at| self.proposals[*at].ask_at <= now.elapsed) else { return };
        let proposal = &mut self.proposals[at];

        let mut sources: Vec<u64> = proposal.sender.into_iter().collect();
        sources.extend(voters.filter(|node| Some(*node) != proposal.sender));
        if let Some(source) = sources.iter().cycle().nth(proposal.requests as usize)
            && let Some(value) = proposal.signed.signed.message.value
        {
            self.replies.push((*source, Content::GetProposal(value)));
        }

        proposal.requests += 1;
        proposal.ask_at = now.elapsed + BLOCK_DELAY * proposal.requests.min(10);
    }

    /// When [`Height::time_out`], [`Height::repeat`] or [`Height::ask_for_block`] has something to do.
    pub(super) fn deadline(&self) -> Duration {
        let ask_at = self.lacking().map(|at| self.proposals[at].ask_at);
        self.host.timers.iter().map(|timer| timer.due).chain(ask_at).fold(self.repeat_at, Duration::min)
    }

    /// Sync what this node has signed, and only then return what is to be sent: to one node, or to all other voters.
    pub(super) fn flush(&mut self, ledger: &Ledger) -> Result<Vec<(Option<u64>, Content)>> {
        if std::mem::take(&mut self.host.must_sync) {
            self.host.journal.save(ledger)?;
        }
        let replies = self.replies.drain(..).map(|(to, content)| (Some(to), content));
        Ok(self.host.outbox.drain(..).map(|content| (None, content)).chain(replies).collect())
    }
}
