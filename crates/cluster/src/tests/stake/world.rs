//! Engines with real ledgers, on a simulated clock, disk and network. Everything that an honest node sends is watched.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use wizefs_ledger::stake::{Action, DoubleSignature, MessageKind, Request, StakeOp};
use wizefs_ledger::store::memory::{MemoryStore, Rows};
use wizefs_ledger::store::{Column, Read, scan_prefix};
use wizefs_ledger::{Draft, Hash, Ledger, Pair, Statement, TxId};

use super::super::{Faults, cosigner, nodes, open, open_faulty, wallet};
use crate::stake::journal::ROWS;
use crate::stake::packet::{Content, Signed};
use crate::stake::{Engine, Event, Now, Packet};

/// The weights of the voters. Node 5 has none.
const WEIGHTS: [u64; 5] = [30, 27, 23, 20, 0];

pub(super) fn state(ledger: &Ledger, statement: impl Into<Statement>) -> Option<TxId> {
    ledger.submit_own(vec![Draft { time_us: 1, statement: statement.into() }], &[]).ok().map(|txids| txids[0])
}

/// The rows of a chain just after the switch. Node 5 has joined with it.
fn switched() -> Rows {
    let store = Arc::new(MemoryStore::default());
    let first = open(&store, 1);
    state(&first, Statement::Nodes(nodes(1..=4))).unwrap();
    for number in 2..=4 {
        let transfer = first.draft_transfer(wallet(1).public(), wallet(number).address(), 100).unwrap();
        first.submit_transfer(transfer.signed_by(&wallet(1))).unwrap();
    }
    first.seal(u64::MAX).unwrap();
    let mut staked = nodes(1..=5);
    staked.list.iter_mut().zip(WEIGHTS).for_each(|(node, weight)| node.stake = weight);
    staked.list[4].role = wizefs_ledger::Role::Wallet;
    let mut lanes = Vec::new();
    for (number, weight) in (1..=4).zip(WEIGHTS) {
        let ledger = open(&Arc::new(MemoryStore::new(store.rows())), number);
        state(&ledger, ledger.locking(weight).unwrap()).unwrap();
        state(&ledger, ledger.agreement(Request::Nodes(staked.clone()), true).unwrap()).unwrap();
        lanes.push(ledger.lane(u64::MAX));
    }
    let seal = |lanes: &[Vec<Vec<u8>>]| first.adopt(&first.propose(lanes, false).unwrap().unwrap(), &[]).unwrap();
    seal(&lanes);
    state(&first, Request::Nodes(staked)).unwrap();
    seal(&[first.lane(u64::MAX)]);
    assert!(first.is_staked());
    store.rows()
}

/// A process and its disk. A liar runs two of them with the same keys.
pub(super) struct Machine {
    pub(super) number: u64,
    pub(super) store: Arc<MemoryStore>,
    pub(super) faults: Arc<Faults>,
    pub(super) ledger: Arc<Ledger>,
    pub(super) engine: Option<Engine>,
    /// By how much its clock is ahead, in microseconds.
    pub(super) skew_us: i64,
}

/// A packet on its way, between the places of two machines.
pub(super) struct Sent {
    pub(super) at: Duration,
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) packet: Packet,
}

/// Says whether a packet arrives, and may change it.
type Filter = Box<dyn FnMut(&mut Sent) -> bool>;

pub(super) struct World {
    pub(super) machines: Vec<Machine>,
    pub(super) now: Duration,
    start_us: u64,
    pub(super) chance: StdRng,
    /// The share of the packets that is lost.
    pub(super) loss: f64,
    /// A packet takes from 1 ms to this long.
    pub(super) delay: Duration,
    pub(super) filter: Filter,
    /// What each machine can send, in bytes a second.
    pub(super) rate: Option<f64>,
    /// Until when the line of each machine is busy.
    busy_until: BTreeMap<usize, Duration>,
    /// The bytes of all packets so far.
    pub(super) bytes: usize,
    underway: BTreeMap<(Duration, u64), Sent>,
    /// Counts packets and starts.
    counter: u64,
    /// The node that may sign twice.
    pub(super) liar: Option<u64>,
    /// What was signed for each height, node, round and kind.
    pub(super) signatures: BTreeMap<(u64, u64, u32, MessageKind), [u8; 64]>,
    /// How many messages were sent about blocks.
    pub(super) votes: usize,
    /// The final blocks, and the numbers of those who vote on each height.
    chain: BTreeMap<u64, Hash>,
    voters: BTreeMap<u64, Vec<u64>>,
    pub(super) evidence: Vec<DoubleSignature>,
    /// Whether the nodes state that evidence.
    pub(super) slashes: bool,
    /// For the place of a machine and the number of its question, its height when it knew that it had the newest block.
    pub(super) answered: BTreeMap<(usize, u64), u64>,
}

impl World {
    /// The machines at the places 0 to 3 vote, and that at place 4 follows.
    pub(super) fn new(seed: u64) -> World {
        static SWITCHED: std::sync::LazyLock<Rows> = std::sync::LazyLock::new(switched);
        let mut world = World {
            machines: Vec::new(),
            now: Duration::ZERO,
            start_us: 0,
            chance: StdRng::seed_from_u64(seed),
            loss: 0.0,
            delay: Duration::from_millis(5),
            filter: Box::new(|_| true),
            rate: None,
            busy_until: BTreeMap::new(),
            bytes: 0,
            underway: BTreeMap::new(),
            counter: 0,
            liar: None,
            signatures: BTreeMap::new(),
            votes: 0,
            chain: BTreeMap::new(),
            voters: BTreeMap::new(),
            evidence: Vec::new(),
            slashes: true,
            answered: BTreeMap::new(),
        };
        (1..=5).for_each(|number| _ = world.add(number, SWITCHED.clone()));
        world.start_us = world.ledger(0).tip().header.time_us;
        world.note_blocks(0);
        world.run_for(Duration::from_millis(100));
        world
    }

    /// Start another machine with the keys of this node. Returns its place.
    pub(super) fn add(&mut self, number: u64, rows: Rows) -> usize {
        let (store, faults) = (Arc::new(MemoryStore::new(rows)), Arc::<Faults>::default());
        let ledger = open_faulty(&store, &faults, number);
        self.machines.push(Machine { number, store, faults, ledger, engine: None, skew_us: 0 });
        self.start(self.machines.len() - 1);
        self.machines.len() - 1
    }

    pub(super) fn ledger(&self, place: usize) -> &Ledger {
        &self.machines[place].ledger
    }

    pub(super) fn height(&self, place: usize) -> u64 {
        self.ledger(place).tip().header.height
    }

    pub(super) fn clock(&self, place: usize) -> Now {
        Now::new(
            self.now,
            (self.start_us + self.now.as_micros() as u64).saturating_add_signed(self.machines[place].skew_us),
        )
    }

    /// The place of the machine that proposes the next block in this round, while all four vote.
    pub(super) fn proposer(&self, round: u32) -> usize {
        self.ledger(4).voters().unwrap().proposer(self.height(4) + 1, round)
    }

    /// End a process. Its disk keeps all that was written.
    pub(super) fn kill(&mut self, place: usize) {
        self.machines[place].engine = None;
    }

    /// End a process, and leave only what it has synced.
    pub(super) fn cut_power(&mut self, place: usize) {
        let synced = self.machines[place].faults.synced.lock().clone().unwrap();
        self.restore(place, synced);
    }

    /// End a process, and replace its disk.
    pub(super) fn restore(&mut self, place: usize, rows: Rows) {
        self.kill(place);
        self.machines[place].store = Arc::new(MemoryStore::new(rows));
    }

    pub(super) fn start(&mut self, place: usize) {
        let machine = &mut self.machines[place];
        if machine.engine.is_some() {
            return;
        }
        self.counter += 1;
        machine.faults = Arc::default();
        // Opening a store syncs it.
        *machine.faults.synced.lock() = Some(machine.store.rows());
        machine.ledger = open_faulty(&machine.store, &machine.faults, machine.number);
        let mut engine =
            Engine::new(machine.number, cosigner(machine.number), Arc::clone(&machine.ledger), self.counter);
        engine.hand_in_below(machine.ledger.pending().next);
        machine.engine = Some(engine);
    }

    /// Sync what is pending on a machine, and let its engine send it. Returns whether that has worked.
    pub(super) fn hand_in(&mut self, place: usize) -> bool {
        let Machine { ledger, engine: Some(engine), .. } = &mut self.machines[place] else { return false };
        let is_synced = ledger.sync().is_ok();
        if is_synced {
            engine.hand_in_below(ledger.pending().next);
            self.poll(place);
        }
        is_synced
    }

    /// Set a value on a machine, unless it is off or its disk fails.
    pub(super) fn write(&mut self, place: usize) -> Option<TxId> {
        self.counter += 1;
        let machine = self.machines.get(place).filter(|machine| machine.engine.is_some())?;
        let key = format!("node{}/{}", machine.number, self.counter);
        let txid =
            state(&machine.ledger, Statement::KeyValue(Pair::setting(key.as_bytes(), Some(b"1")).unwrap().remove(0)));
        txid.filter(|_| self.hand_in(place))
    }

    /// Set many values at once, each as large as the put of a file. Returns the last one.
    pub(super) fn write_many(&mut self, place: usize, count: usize) -> Option<TxId> {
        let machine = self.machines.get(place).filter(|machine| machine.engine.is_some())?;
        for number in 1..count {
            let key = format!("node{}/many-{number}", machine.number);
            state(
                &machine.ledger,
                Statement::KeyValue(Pair::setting(key.as_bytes(), Some(&[7; 200])).unwrap().remove(0)),
            )?;
        }
        self.write(place)
    }

    pub(super) fn is_final(&self, place: usize, txid: &TxId) -> bool {
        self.ledger(place).transaction(txid).unwrap().is_some_and(|logged| logged.block.is_some())
    }

    /// Give a machine a packet at once, as if the node with this number had sent it.
    pub(super) fn inject(&mut self, from: u64, to: usize, packet: &Packet) {
        let now = self.clock(to);
        let Some(engine) = &mut self.machines[to].engine else { return };
        engine.receive(from, Packet::from_bytes(&packet.to_bytes()).expect("a packet within the limits"), now);
        self.poll(to);
    }

    pub(super) fn poll(&mut self, place: usize) {
        let now = self.clock(place);
        let events = self.machines[place].engine.as_mut().map(|engine| engine.poll(now)).unwrap_or_default();
        self.note_blocks(place);
        for event in events {
            match event {
                Event::Send(numbers, packet) => self.send(place, &numbers, &packet),
                Event::Adopted(_) => {}
                Event::Newest(number) => drop(self.answered.insert((place, number), self.height(place))),
                Event::DoubleSignature(double) => {
                    assert_eq!(
                        Some(double.key),
                        self.liar.map(|liar| cosigner(liar).public()),
                        "an honest node is accused"
                    );
                    self.evidence.push(*double.clone());
                    if self.slashes && state(self.ledger(place), Action::Stake(StakeOp::Evidence(double))).is_some() {
                        self.hand_in(place);
                    }
                }
            }
        }
    }

    fn note_blocks(&mut self, place: usize) {
        let ledger = &self.machines[place].ledger;
        let tip = ledger.tip();
        assert_eq!(*self.chain.entry(tip.header.height).or_insert(tip.hash()), tip.hash(), "the chain has forked");
        let voters = || ledger.nodes().unwrap().voters().map(|node| node.number).collect();
        self.voters.entry(tip.header.height + 1).or_insert_with(voters);
    }

    fn send(&mut self, from: usize, numbers: &[u64], packet: &Packet) {
        self.watch(from, &packet.content);
        for to in 0..self.machines.len() {
            let number = self.machines[to].number;
            if !numbers.contains(&number) {
                continue;
            }
            let at = self.arrival(from, packet);
            let mut sent = Sent { at, from, to, packet: packet.clone() };
            if self.machines[to].engine.is_none() {
                self.machines[from].engine.iter_mut().for_each(|engine| engine.note_down(number));
            } else if (self.filter)(&mut sent) && !self.chance.gen_bool(self.loss) {
                self.counter += 1;
                self.underway.insert((sent.at, self.counter), sent);
            }
        }
    }

    /// When a packet arrives. On a line with a rate, packets wait for one another, and keep their order.
    fn arrival(&mut self, from: usize, packet: &Packet) -> Duration {
        let Some(rate) = self.rate else {
            return self.now + self.chance.gen_range(Duration::from_millis(1)..=self.delay);
        };
        // IP, TCP, TLS and HTTP/2 add their headers.
        let bytes = borsh::object_length(packet).unwrap() + 100;
        self.bytes += bytes;
        let busy_until = self.busy_until.entry(from).or_default();
        *busy_until = self.now.max(*busy_until) + Duration::from_secs_f64(bytes as f64 / rate);
        *busy_until + self.delay
    }

    /// Check the signatures that a machine sends. Ed25519 has one for each message.
    fn watch(&mut self, from: usize, content: &Content) {
        let of_message = |Signed { voter, signed }: &Signed| {
            (signed.message.height, *voter, signed.message.round, signed.message.kind, signed.signature)
        };
        let mut all = Vec::new();
        match content {
            Content::Signed(one) | Content::Proposal(one, _) => all.push(of_message(one)),
            Content::Outline(outline) => all.push(of_message(&outline.proposal)),
            Content::Votes(_, votes) => all.extend(votes.iter().map(of_message)),
            Content::Blocks(blocks) => {
                for block in blocks {
                    let (height, certificate) = (block.merged.block.header.height, block.certificate.as_ref().unwrap());
                    let signatures = certificate.signatures.iter();
                    all.extend(
                        signatures
                            .map(|(voter, one)| (height, *voter, certificate.round, MessageKind::Precommit, *one)),
                    );
                }
            }
            _ => {}
        }
        self.votes += usize::from(content.voted_height().is_some());
        for (height, voter, round, kind, signature) in all {
            let Some(number) = self.voters.get(&height).map(|voters| voters[usize::from(voter)]) else { continue };
            let is_new = !self.signatures.contains_key(&(height, number, round, kind));
            let first = *self.signatures.entry((height, number, round, kind)).or_insert(signature);
            assert!(
                first == signature || self.liar == Some(number),
                "node {number} has signed twice at {height}/{round}"
            );
            if is_new && number == self.machines[from].number {
                assert!(self.has_synced(from, height, &signature), "node {number} has sent a vote that it may forget");
            }
        }
    }

    fn has_synced(&self, place: usize, height: u64, signature: &[u8; 64]) -> bool {
        let synced = self.machines[place].faults.synced.lock();
        let synced = synced.as_ref().unwrap();
        let mut is_there = synced.get(Column::Blocks, &height.to_be_bytes()).unwrap().is_some();
        scan_prefix(synced, Column::Local, ROWS, &mut |_, value| {
            is_there |= value.ends_with(signature);
            ControlFlow::Continue(())
        })
        .unwrap();
        is_there
    }

    /// Let the next thing happen, unless it is after `end`.
    fn step(&mut self, end: Duration) -> bool {
        let deadlines =
            self.machines.iter().enumerate().filter_map(|(place, one)| Some((one.engine.as_ref()?.deadline(), place)));
        let (due, place) = deadlines.min().unwrap_or((Duration::MAX, 0));
        if let Some(next) = self.underway.first_entry().filter(|next| next.key().0 <= due.min(end)) {
            let Sent { at, from, to, packet } = next.remove();
            self.now = self.now.max(at);
            self.inject(self.machines[from].number, to, &packet);
            return true;
        }
        self.now = self.now.max(due.min(end));
        if due <= end {
            self.poll(place);
            assert!(self.machines[place].engine.as_ref().unwrap().deadline() > self.now, "an engine would never sleep");
        }
        due <= end
    }

    pub(super) fn run_for(&mut self, time: Duration) {
        let end = self.now + time;
        while self.step(end) {}
    }

    /// Run until something is so, which must take less than `limit`.
    #[track_caller]
    pub(super) fn run_until(&mut self, limit: Duration, is_so: impl Fn(&World) -> bool) {
        let end = self.now + limit;
        while !is_so(self) {
            let heights: Vec<u64> = (0..self.machines.len()).map(|place| self.height(place)).collect();
            assert!(self.step(end), "it is not so after {limit:?}; the heights are {heights:?}");
        }
    }

    /// Check that these machines come to one valid chain with nothing pending, and then neither vote nor sync.
    #[track_caller]
    pub(super) fn expect_rest(&mut self, places: &[usize], limit: Duration) {
        let is_settled = |world: &World| {
            let heights: BTreeSet<u64> = places.iter().map(|place| world.height(*place)).collect();
            heights.len() == 1 && places.iter().all(|place| world.ledger(*place).pending().count() == 0)
        };
        // Evidence and other late packets may still bring a block.
        for pause in [10, 5] {
            self.run_until(limit, is_settled);
            self.run_for(Duration::from_secs(pause));
        }
        let work = |world: &World| {
            let syncs = places
                .iter()
                .map(|place| world.machines[*place].faults.syncs.load(std::sync::atomic::Ordering::Relaxed));
            (world.votes, syncs.sum::<usize>())
        };
        let before = work(self);
        self.run_for(Duration::from_secs(20));
        assert_eq!(work(self), before, "an idle chain works");
        assert!(
            is_settled(self) && self.height(places[0]) == *self.chain.keys().last().unwrap(),
            "a final block is lost"
        );
        for place in places {
            let report = self.ledger(*place).fsck(&mut |_| ControlFlow::Continue(())).unwrap();
            assert_eq!(report.problems, []);
            self.ledger(*place).local_scan(ROWS, &mut |key, _| panic!("a journal is left: {key:?}")).unwrap();
        }
    }
}
