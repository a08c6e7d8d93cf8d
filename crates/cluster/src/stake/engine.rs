//! One node under stake. It begins to vote when there is something to record, and follows the others when it has no vote.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use wizefs_ledger::stake::{DoubleSignature, FinalBlock};
use wizefs_ledger::{Adopted, BucketId, Ledger, LedgerError, LogKey, MergedBlock};

use super::catch_up::{CatchUp, Requests};
use super::context::Context;
use super::height::Height;
use super::journal::{Entry, Journal};
use super::lanes::Lanes;
use super::newest::Question;
use super::own_lane::OwnLane;
use super::packet::{Content, Packet};
use super::relay::Relay;
use super::roster::Roster;
use super::seen::Seen;
use super::{Now, Result};

/// Interval at which a node tells the others its height.
const STATUS_INTERVAL: Duration = Duration::from_secs(3);
/// The same, while it waits for theirs after its start.
const PING_INTERVAL: Duration = Duration::from_millis(250);
/// How long a voter waits for its own decision after another node has announced that block.
const GRACE: Duration = Duration::from_millis(100);
/// Pause after an error of the disk.
const RETRY: Duration = Duration::from_secs(1);
/// The most packets of one node that wait for their height, and the most blocks among them.
const MAX_EARLY: (usize, usize) = (32, 2);

/// What the caller of an [`Engine`] must do.
#[derive(Debug)]
pub enum Event {
    /// Send a packet to the nodes with these numbers. Tell [`Engine::note_down`] if one cannot be reached.
    Send(Vec<u64>, Box<Packet>),
    /// Blocks were added to the chain. These are the last changes that they have made final for this node.
    Adopted(Vec<(BucketId, u64)>),
    /// A voter has signed twice. State that as evidence, but not on this thread, because a full mempool waits for the engine.
    DoubleSignature(Box<DoubleSignature>),
    /// This node has every block that was final anywhere when [`Engine::ask_newest`] first got this number.
    Newest(u64),
}

/// One node of a chain under stake. Only this may add blocks to its ledger. Its calls wait for the disk.
pub struct Engine {
    me: u64,
    key: LogKey,
    ledger: Arc<Ledger>,
    roster: Roster,
    lanes: Lanes,
    own_lane: OwnLane,
    relay: Relay,
    catch_up: CatchUp,
    requests: Requests,
    /// The nodes that have left since this start, and a block after which they were gone. They may fetch the chain up to it.
    former: BTreeMap<u64, u64>,
    /// None while there is nothing to vote on.
    voting: Option<Height>,
    /// The messages about the last block.
    previous: Option<Seen>,
    /// Packets for a height that has not begun here, by their senders.
    early: BTreeMap<u64, VecDeque<Content>>,
    /// The nodes that cannot be reached.
    down: BTreeSet<u64>,
    /// Tells the answers to this start from those to an earlier one.
    instance: u64,
    /// The heights that the others have had since this start. None once this node has the blocks of enough of them.
    reported: Option<BTreeMap<u64, u64>>,
    /// Whether this node signs nothing, because it may have forgotten its votes.
    abstains: bool,
    question: Option<Question>,
    /// Whether a write was broken off, by an error or by the end of the last process.
    must_recover: bool,
    /// Whether the disk may have votes for the next block that are not in memory.
    must_load: bool,
    /// The last error of the disk, and when the engine goes on.
    failure: Option<(String, Duration)>,
    status_at: Duration,
    events: Vec<Event>,
}

impl Engine {
    /// Start node `me` with its cosigner key. `instance` is a number that no earlier start has had.
    pub fn new(me: u64, key: LogKey, ledger: Arc<Ledger>, instance: u64) -> Engine {
        Engine {
            me,
            key,
            roster: Roster::of(&ledger),
            ledger,
            lanes: Lanes::default(),
            own_lane: OwnLane::new(me),
            relay: Relay::default(),
            catch_up: CatchUp::default(),
            requests: Requests::default(),
            former: BTreeMap::new(),
            voting: None,
            previous: None,
            early: BTreeMap::new(),
            down: BTreeSet::new(),
            instance,
            reported: Some(BTreeMap::new()),
            abstains: false,
            question: None,
            must_recover: true,
            must_load: true,
            failure: None,
            status_at: Duration::ZERO,
            events: Vec::new(),
        }
    }

    /// Let the pending transactions below `cut` be sent. They and their data must be on the disk.
    pub fn hand_in_below(&mut self, cut: u64) {
        self.own_lane.hand_in_below(cut);
    }

    /// Follow the others without voting, or end that. It does not take back a vote that has begun.
    pub fn abstain(&mut self, abstains: bool) {
        self.abstains = abstains;
    }

    /// Ask the voters for their newest blocks, until [`Event::Newest`]. With the same number, only those are asked again that have
    /// not answered. No other start may have used the number.
    pub fn ask_newest(&mut self, number: u64) {
        let question = self.question.take().filter(|open| open.number == number).unwrap_or(Question::new(number));
        let silent = self.roster.voters.iter().copied().filter(|node| !question.has_answered(*node)).collect();
        self.send(silent, Content::GetNewest(number));
        self.question = Some(question);
    }

    /// Note that a node cannot be reached. Its next packet ends that.
    pub fn note_down(&mut self, node: u64) {
        self.down.insert(node);
    }

    /// Note that more bytes of a [bulk](Packet::is_bulk) packet have come from a node, so that no other one is asked for its blocks.
    pub fn note_arriving(&mut self, from: u64, now: Now) {
        self.catch_up.note_arriving(from, now.elapsed);
    }

    /// The error of the disk for which this node pauses.
    pub fn trouble(&self) -> Option<&str> {
        self.failure.as_ref().map(|(why, _)| why.as_str())
    }

    /// The numbers of the voters from which no vote on the next block has come, in this round or the one before. `None` while this
    /// node does not vote on one.
    pub fn silent_voters(&self) -> Option<Vec<u64>> {
        let seen = &self.voting.as_ref()?.host.seen;
        let places = || (0..=u8::MAX).zip(self.roster.voters.iter().copied());
        let (own, _) = places().find(|(_, node)| *node == self.me)?;
        let recent = seen.last_round_of(own)?.saturating_sub(1);
        Some(places().filter(|(place, _)| seen.last_round_of(*place) < Some(recent)).map(|(_, node)| node).collect())
    }

    /// Take a packet from the node with this number. Call [`Engine::poll`] after one or several.
    pub fn receive(&mut self, from: u64, Packet { height, content }: Packet, now: Now) {
        if let Some(last) = self.former.get(&from).copied().filter(|last| height < *last) {
            match content {
                Content::GetBlocks => self.requests.replace(from, height + 1..=last),
                _ => self
                    .events
                    .push(Event::Send(vec![from], Box::new(Packet { height: last, content: Content::Status }))),
            }
        }
        if from == self.me || !self.roster.nodes.contains(&from) {
            return;
        }
        self.down.remove(&from);
        self.relay.note_packet(from, now.elapsed);
        self.catch_up.note(from, height, self.roster.tip, now.elapsed);
        if !self.must_recover
            && let Err(error) = self.take(from, height, content, now)
        {
            self.fail(&error, now);
        }
    }

    /// Do what is due, and return what the caller must do. Call this again at [`Engine::deadline`].
    pub fn poll(&mut self, now: Now) -> Vec<Event> {
        self.failure.take_if(|(_, until)| *until <= now.elapsed);
        if self.failure.is_none()
            && let Err(error) = self.advance(now)
        {
            self.fail(&error, now);
        }
        std::mem::take(&mut self.events)
    }

    /// When [`Engine::poll`] has something to do, even if nothing arrives.
    pub fn deadline(&self) -> Duration {
        let fetching = [self.source(), self.requests.next()].into_iter().flatten().map(|(_, at)| at);
        let times = fetching.chain(self.voting.as_ref().map(Height::deadline)).chain(self.own_lane.deadline());
        self.failure.as_ref().map_or_else(|| times.fold(self.status_at, Duration::min), |(_, until)| *until)
    }

    /// Forget all votes in memory, because it is unknown which of them the disk has. None of those has been sent.
    fn fail(&mut self, error: &LedgerError, now: Now) {
        tracing::warn!(%error, "this node pauses its voting");
        (self.voting, self.must_recover, self.must_load) = (None, true, true);
        self.failure = Some((error.to_string(), now.elapsed + RETRY));
    }

    fn send(&mut self, mut to: Vec<u64>, content: Content) {
        to.retain(|node| *node != self.me);
        self.events.push(Event::Send(to, Box::new(Packet { height: self.roster.tip, content })));
    }

    fn take(&mut self, from: u64, height: u64, content: Content, now: Now) -> Result<()> {
        match content {
            Content::Status => {}
            Content::Ping(instance) => self.send(vec![from], Content::Pong(instance)),
            Content::Pong(instance) => {
                if let Some(reported) = self.reported.as_mut().filter(|_| instance == self.instance) {
                    // The chain may grow faster than this node catches up, and a power cut may take a block from the other one.
                    reported.entry(from).and_modify(|lowest| *lowest = height.min(*lowest)).or_insert(height);
                }
            }
            Content::GetNewest(number) => {
                self.is_voting()
                    .into_iter()
                    .for_each(|is_voting| self.send(vec![from], Content::Newest(number, is_voting)));
            }
            Content::Newest(number, is_voting) => {
                if let Some(question) = self.question.as_mut().filter(|open| open.number == number) {
                    question.note_answer(from, height.saturating_add(is_voting.into()));
                }
            }
            Content::Lane(lane) => self.lanes.replace(from, lane, now),
            Content::Piece(piece) => {
                let answer = self.lanes.extend(&self.ledger, from, piece, now)?;
                self.send(vec![from], answer);
                self.take_outlined(now)?;
            }
            Content::Received(last) => self.own_lane.note_received(from, last),
            Content::Gap(last) => self.own_lane.note_gap(from, last),
            Content::Outline(outline) => {
                self.take_votes(from, Content::Signed(outline.proposal), now)?;
                self.lanes.add_outline(from, *outline);
                self.take_outlined(now)?;
            }
            Content::Unheard(nodes) => self.relay.note_request(from, nodes, now.elapsed),
            Content::Waking(bytes) => self.wake(&[bytes], now)?,
            Content::GetProposal(value) => self.voting.iter_mut().for_each(|voting| voting.serve(from, value)),
            Content::GetBlocks => self.requests.replace(from, height.saturating_add(1)..=self.roster.tip),
            Content::Blocks(blocks) if self.catch_up.take_answer(from) => self.adopt_missed(from, &blocks, now)?,
            Content::Blocks(_) => {}
            Content::Signed(_) | Content::Proposal(..) | Content::Votes(..) => self.take_votes(from, content, now)?,
        }
        Ok(())
    }

    fn take_outlined(&mut self, now: Now) -> Result<()> {
        for (from, proposal) in self.lanes.take_proposals() {
            self.take_votes(from, proposal, now)?;
        }
        Ok(())
    }

    fn take_votes(&mut self, from: u64, content: Content, now: Now) -> Result<()> {
        let ahead = content.voted_height().and_then(|height| height.checked_sub(self.roster.tip));
        if let (Some(1), Content::Proposal(_, block)) = (ahead, &content) {
            self.wake(&block.transactions, now)?;
        }
        match (ahead, &mut self.voting, content) {
            (Some(0), _, Content::Signed(signed) | Content::Proposal(signed, _)) => {
                self.previous.iter_mut().for_each(|seen| seen.compare(signed));
            }
            (Some(1), Some(voting), content) => voting.receive(&self.ledger, from, content, now)?,
            (Some(1 | 2), _, content) => {
                let (early, has_block) =
                    (self.early.entry(from).or_default(), |one: &Content| matches!(one, Content::Proposal(..)));
                early.push_back(content);
                while early.len() > MAX_EARLY.0 || early.iter().filter(|one| has_block(one)).count() > MAX_EARLY.1 {
                    early.pop_front();
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn advance(&mut self, now: Now) -> Result<()> {
        if self.must_recover {
            // A write that has failed may have brought a block all the same.
            self.ledger.revive()?;
            if self.ledger.tip().header.height != self.roster.tip {
                self.move_on(Adopted::Written(Vec::new()), &[], now);
            }
            Journal::clear_final(&self.ledger)?;
            self.must_recover = false;
        }
        self.send_own(now)?;
        while self.vote(now)? {
            self.send_own(now)?;
        }
        while let Some((source, _)) = self.source().filter(|(_, at)| *at <= now.elapsed) {
            self.catch_up.note_request(source, self.roster.tip, now.elapsed);
            self.send(vec![source], Content::GetBlocks);
        }
        while let Some((to, _)) = self.requests.next().filter(|(_, at)| *at <= now.elapsed) {
            let blocks = self.requests.answer(&self.ledger, to, now.elapsed)?;
            self.send(vec![to], Content::Blocks(blocks));
        }
        self.judge_question();
        Ok(())
    }

    /// Whether this node has signed anything about the next block. None while it does not know that.
    fn is_voting(&self) -> Option<bool> {
        let is_unknown = self.roster.voters.contains(&self.me) && (self.abstains || self.must_load);
        (!is_unknown).then_some(self.voting.is_some())
    }

    fn judge_question(&mut self) {
        let (own, Roster { tip, context, voters, .. }) = (self.is_voting(), &self.roster);
        let answered = self.question.take_if(|question| {
            own.into_iter().for_each(|is_voting| question.note_answer(self.me, tip + u64::from(is_voting)));
            let is_covered = |place: usize| question.is_covered(voters[place], *tip);
            context.as_ref().is_none_or(|context| context.voters.are_quorum(is_covered))
        });
        self.events.extend(answered.map(|question| Event::Newest(question.number)));
    }

    /// Send the height and the lane of this node, if they are due.
    fn send_own(&mut self, now: Now) -> Result<()> {
        if let Some(packets) = self.own_lane.poll(&self.ledger, &self.roster, now)? {
            self.lanes.replace(self.me, self.own_lane.released().to_vec(), now);
            for (to, content) in packets {
                self.send(vec![to], content);
            }
        }

        if self.status_at <= now.elapsed {
            let (content, interval) = match self.is_up_to_date() {
                true => (Content::Status, STATUS_INTERVAL),
                false => (Content::Ping(self.instance), PING_INTERVAL),
            };
            self.status_at = now.elapsed + interval;
            self.send(self.roster.nodes.clone(), content);
            self.ask_for_relays(now);
        }
        Ok(())
    }

    fn ask_for_relays(&mut self, now: Now) {
        let mut unheard = self.roster.voters.clone();
        unheard.retain(|node| *node != self.me && self.relay.is_silent(*node, now.elapsed));
        if self.roster.voters.contains(&self.me) && self.reported.is_none() && !unheard.is_empty() {
            self.send(self.roster.voters.clone(), Content::Unheard(unheard));
        }
    }

    /// The node from which missed blocks are fetched next, and when.
    fn source(&self) -> Option<(u64, Duration)> {
        self.catch_up.next(self.roster.tip, if self.voting.is_some() { GRACE } else { Duration::ZERO })
    }

    /// Whether this node has had the blocks of more than two thirds of the stake since it has started. It signs nothing before,
    /// because its disk may be an old image that lacks its votes.
    fn is_up_to_date(&mut self) -> bool {
        let roster = &self.roster;
        self.reported.take_if(|reported| {
            roster.are_quorum(|node| node == self.me || reported.get(&node).is_some_and(|height| *height <= roster.tip))
        });
        self.reported.is_none()
    }

    /// The next height and the place of this node in it, if it may begin to vote.
    fn seat(&mut self) -> Option<(Context, u8)> {
        let place = self.roster.voters.iter().position(|node| *node == self.me)?;
        (self.voting.is_none() && !self.abstains && self.is_up_to_date())
            .then(|| self.roster.context.clone())
            .flatten()
            .zip(place.try_into().ok())
    }

    /// Begin to vote if the journal has votes, or if one of these transactions or of the lanes applies. Votes alone wake nobody, so
    /// that a liar cannot keep an idle chain busy.
    fn wake(&mut self, transactions: &[Vec<u8>], now: Now) -> Result<()> {
        let Some((context, place)) = self.seat() else { return Ok(()) };
        let (mut journal, mut entries) = match self.must_load {
            true => Journal::load(&self.ledger, context.height)?,
            false => (Journal::new(context.height), Vec::new()),
        };
        self.must_load = false;
        if entries.is_empty() {
            let waking = match self.ledger.first_applicable(transactions, now.unix_us)? {
                None => self.lanes.applicable(&self.ledger, now)?,
                found => found.cloned(),
            };
            let Some(waking) = waking else { return Ok(()) };
            journal.add(Entry::Waking(waking.clone()));
            entries.push(Entry::Waking(waking));
        }
        self.voting = Some(Height::start(context, (place, self.key.clone()), journal, entries, now));
        self.take_early(now)
    }

    fn take_early(&mut self, now: Now) -> Result<()> {
        let mut early = std::mem::take(&mut self.early).into_iter();
        early.try_for_each(|(from, all)| all.into_iter().try_for_each(|content| self.take_votes(from, content, now)))
    }

    /// Take the voting as far as it goes now. Returns whether it has brought a block.
    fn vote(&mut self, now: Now) -> Result<bool> {
        self.wake(&[], now)?;
        self.report_evidence();
        let Some(voting) = &mut self.voting else { return Ok(false) };
        let is_down = |place: u8| self.down.contains(&self.roster.voters[usize::from(place)]);
        voting.propose(&self.ledger, &self.lanes.all(), now)?;
        while voting.time_out(&is_down, now) {
            voting.propose(&self.ledger, &self.lanes.all(), now)?;
        }
        voting.repeat(now);
        voting.ask_for_block(
            self.roster.voters.iter().copied().filter(|node| *node != self.me && !self.down.contains(node)),
            now,
        );
        // This comes first, because a certificate has a signature of this node too.
        self.flush(now)?;
        let Some(host) = self.voting.as_mut().map(|voting| &mut voting.host) else { return Ok(false) };
        let decided =
            host.decision.take().and_then(|(value, certificate)| Some((host.blocks.remove(&value)?, certificate)));
        let Some((block, certificate)) = decided else { return Ok(false) };
        let adopted = self.ledger.adopt_certified(&block, &certificate, &host.journal.removal())?;
        self.move_on(adopted, &[&block], now);
        self.take_early(now).map(|()| true)
    }

    /// Send what the voting has to say.
    fn flush(&mut self, now: Now) -> Result<()> {
        let Some(voting) = &mut self.voting else { return Ok(()) };
        let relayable = std::mem::take(&mut voting.relayable);
        for (to, content) in voting.flush(&self.ledger)? {
            match to {
                Some(to) => self.send(vec![to], content),
                None => self.send(self.roster.voters.clone(), content.outlined()),
            }
        }

        for vote in relayable {
            let receivers = self.relay.receivers(self.roster.voters[usize::from(vote.voter)], now.elapsed);
            if !receivers.is_empty() {
                self.send(receivers, Content::Signed(vote));
            }
        }
        Ok(())
    }

    fn report_evidence(&mut self) {
        let all = self.previous.iter_mut().chain(self.voting.iter_mut().map(|voting| &mut voting.host.seen));
        let evidence = all.flat_map(|seen| seen.evidence.drain(..));
        self.events.extend(evidence.map(|double| Event::DoubleSignature(Box::new(double))));
    }

    fn adopt_missed(&mut self, from: u64, blocks: &[FinalBlock], now: Now) -> Result<()> {
        let (next, last) = (self.roster.tip + 1, self.ledger.tip().hash());
        let new =
            blocks.iter().position(|one| one.merged.block.header.previous == last).map_or(&[][..], |at| &blocks[at..]);
        let adopted = match self.ledger.adopt_final(new) {
            Err(LedgerError::Refused(why)) => {
                tracing::warn!(node = from, why, "it has sent an invalid block");
                self.catch_up.judge(from, None, next - 1);
                return Ok(());
            }
            adopted => adopted?,
        };
        let tip = self.ledger.tip().header.height;
        self.catch_up.judge(from, blocks.last().map(|one| one.merged.block.header.height), tip);
        if tip < next {
            return Ok(());
        }
        let written: Vec<&MergedBlock> = new.iter().take((tip + 1 - next) as usize).map(|one| &one.merged).collect();
        self.move_on(adopted, &written, now);
        Journal::clear(&self.ledger, next)?;
        self.take_early(now)
    }

    /// Go to the next height after these blocks were written, and announce them. A node that was told lies learns of them so.
    fn move_on(&mut self, adopted: Adopted, blocks: &[&MergedBlock], now: Now) {
        let before = std::mem::replace(&mut self.roster, Roster::of(&self.ledger));
        let gone = before.nodes.into_iter().filter(|node| !self.roster.nodes.contains(node));
        self.former.extend(gone.map(|node| (node, self.roster.tip)));
        self.report_evidence();
        self.previous = self.voting.take().map(|voting| voting.host.seen);
        self.lanes.remove_sealed(blocks, self.roster.tip, now);
        self.own_lane.note_block();
        self.status_at = now.elapsed;
        if let Adopted::Written(changes) = adopted {
            self.events.push(Event::Adopted(changes));
        }
    }
}
