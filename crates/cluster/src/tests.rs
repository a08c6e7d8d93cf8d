//! Simulates whole clusters in one thread. A simulated network and clock replace the real ones, and a seed determines
//! delays, losses, partitions and crashes. `WIZEFS_SEEDS=1000` tries that many seeds, from `WIZEFS_TEST_SEED` on.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::pin::Pin;
use std::time::Duration;

use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use wizefs_ledger::store::memory::MemoryStore;
use wizefs_ledger::{
    BucketId, BucketKind, Draft, Label, Ledger, LogKey, NodeRecord, Nodes, OpenOptions, Role, Statement, TxId, Wallet,
};

use crate::blocks::Blocks;
use crate::cluster::{Cluster, Listener, Timing};
use crate::disk::Disk;
use crate::message::{Message, PeerError, Peers, Reply};
use crate::runtime::{StorageError, Types, seed_chance};

mod costs;
mod faulty_store;
mod mishaps;
mod power_cuts;
mod roaming;
mod stake;

use faulty_store::{Faults, FaultyStore};

/// Time after the last fault within which all nodes must have the same chain again.
const RECOVERY: Duration = Duration::from_secs(120);

fn wallet(number: u64) -> Wallet {
    Wallet::from_secret(&[number as u8; 32]).unwrap()
}

fn cosigner(number: u64) -> LogKey {
    LogKey::from_seed(&[number as u8 + 100; 32])
}

fn nodes(numbers: impl IntoIterator<Item = u64>) -> Nodes {
    let record = |number: u64| NodeRecord {
        number,
        name: Label::new(format!("node{number}")).unwrap(),
        wallet: *wallet(number).public(),
        peer_key: [number as u8; 32],
        cosigner_key: cosigner(number).public(),
        role: Role::Miner,
        stake: 0,
    };
    let list: Vec<NodeRecord> = numbers.into_iter().map(record).collect();
    Nodes { rules: wizefs_ledger::RULES, epoch: 0, last: list.last().map_or(0, |node| node.number), list }
}

fn open(store: &Arc<MemoryStore>, number: u64) -> Arc<Ledger> {
    open_faulty(store, &Arc::default(), number)
}

fn open_faulty(store: &Arc<MemoryStore>, faults: &Arc<Faults>, number: u64) -> Arc<Ledger> {
    let store = Arc::new(FaultyStore { rows: Arc::clone(store), faults: Arc::clone(faults) });
    let options = OpenOptions::new(wallet(number), LogKey::from_seed(&[7; 32]));
    let options = OpenOptions { stamp_bits: 0, mempool_limit: 1 << 16, create: true, ..options };
    let ledger = Ledger::open_store(store, options).unwrap();
    assert_eq!(ledger.poisoned(), None);
    Arc::new(ledger)
}

struct Silent;

impl Listener for Silent {
    fn adopted(&self, _: &[(BucketId, u64)]) {}

    fn disagrees(&self, why: &str) {
        panic!("a node disagrees: {why}");
    }
}

/// A node from its start until it is killed.
#[derive(Clone)]
struct Running {
    node: Arc<Cluster>,
    store: Arc<MemoryStore>,
    faults: Arc<Faults>,
    /// Set when the node is killed. What it does after that is on no disk, so it must not reach other nodes either.
    is_dead: Arc<AtomicBool>,
}

/// All nodes, and the connections between them.
struct World {
    running: Mutex<BTreeMap<u64, Running>>,
    /// Interrupted connections: from, to.
    cut: Mutex<BTreeSet<(u64, u64)>>,
    chance: Mutex<StdRng>,
    /// Percentage of lost messages.
    lost: u32,
    /// What each message and each answer takes, besides a random delay.
    distance: Mutex<Duration>,
    /// What each node can send, in bytes a second.
    rate: Mutex<Option<f64>>,
    /// Until when the line of each node is busy.
    busy_until: Mutex<BTreeMap<u64, tokio::time::Instant>>,
    /// All messages that were sent, with their receivers.
    sent: Mutex<Vec<(u64, Message)>>,
}

struct Gate {
    me: u64,
    is_dead: Arc<AtomicBool>,
    world: Arc<World>,
}

impl World {
    fn new(seed: u64, lost: u32) -> Arc<World> {
        Arc::new(World {
            running: Mutex::default(),
            cut: Mutex::default(),
            chance: Mutex::new(StdRng::seed_from_u64(seed)),
            lost,
            distance: Mutex::default(),
            rate: Mutex::default(),
            busy_until: Mutex::default(),
            sent: Mutex::default(),
        })
    }

    async fn pass(&self, from: u64, to: u64, bytes: usize) -> Result<(), PeerError> {
        let rate = *self.rate.lock();
        if let Some(rate) = rate {
            let now = tokio::time::Instant::now();
            let start = self.busy_until.lock().get(&from).map_or(now, |until| now.max(*until));
            let end = start + Duration::from_secs_f64((bytes + 100) as f64 / rate);
            self.busy_until.lock().insert(from, end);
            tokio::time::sleep_until(end).await;
        }
        let (delay, is_lost) = {
            let mut chance = self.chance.lock();
            let slow = if chance.gen_ratio(1, 20) { 300 } else { 5 };
            (chance.gen_range(0..slow), chance.gen_ratio(self.lost, 100))
        };
        let distance = *self.distance.lock();
        tokio::time::sleep(distance + Duration::from_millis(delay)).await;
        if is_lost || self.cut.lock().contains(&(from, to)) {
            // As in a real network, the sender is not notified.
            tokio::time::sleep(Duration::from_secs(5)).await;
            return Err(PeerError::Unreachable("silence".into()));
        }
        Ok(())
    }
}

fn size_of_message(message: &Message) -> usize {
    match message {
        Message::Append(bytes) | Message::Block(bytes) => bytes.len(),
        Message::Lane(lane) => lane.iter().map(Vec::len).sum(),
        Message::Passed(_, message) => size_of_message(message),
        _ => 0,
    }
}

impl Peers for Gate {
    fn ask(&self, to: u64, message: Message) -> Pin<Box<dyn Future<Output = Result<Reply, PeerError>> + Send + '_>> {
        Box::pin(async move {
            let away = || PeerError::Unreachable("it does not run".into());
            self.world.sent.lock().push((to, message.clone()));
            self.world.pass(self.me, to, size_of_message(&message)).await?;
            let other = self.world.running.lock().get(&to).cloned().ok_or_else(away)?;
            if self.is_dead.load(Ordering::Relaxed) {
                return Err(away());
            }
            let reply = other.node.answer(self.me, message).await;
            if other.is_dead.load(Ordering::Relaxed) {
                return Err(away());
            }
            self.world.pass(to, self.me, reply.as_ref().map_or(0, Vec::len)).await?;
            reply
        })
    }
}

/// A cluster under test.
struct Trial {
    world: Arc<World>,
    /// The disks of nodes that do not run.
    stopped: BTreeMap<u64, Arc<MemoryStore>>,
    /// Transactions that were final on any node at some time.
    finals: Vec<TxId>,
    names: u32,
}

impl Trial {
    /// Start one node, and add others up to `count`.
    async fn new(seed: u64, count: u64, lost: u32) -> Trial {
        let world = World::new(seed, lost);
        let mut trial = Trial { world, stopped: BTreeMap::new(), finals: Vec::new(), names: 0 };
        let store = Arc::new(MemoryStore::default());
        let first = open(&store, 1);
        trial.state(&first, 1, Statement::Nodes(nodes([1]))).unwrap();
        first.seal(u64::MAX).unwrap();
        trial.run(1, store).await;
        for number in 2..=count {
            let node = trial.node(1);
            let statement = Statement::Nodes(nodes(1..=number));
            trial.state(&node.ledger, 1, statement).unwrap();
            trial
                .until("the new node is on the chain", || {
                    node.order(u64::MAX, Duration::ZERO);
                    node.ledger.nodes().is_some_and(|nodes| nodes.get(number).is_some())
                })
                .await;
            let copy = Arc::new(MemoryStore::new(trial.world.running.lock()[&1].store.rows()));
            Cluster::clear(&open(&copy, number)).unwrap();
            trial.run(number, copy).await;
        }
        let votes = match count {
            1 | 2 => 1,
            3 | 4 => 3,
            _ => 5,
        };
        let node = trial.node(1);
        trial.until("all who should vote do", || node.voters().len() == votes).await;
        trial
    }

    fn node(&self, number: u64) -> Arc<Cluster> {
        Arc::clone(&self.world.running.lock()[&number].node)
    }

    fn faults(&self, number: u64) -> Arc<Faults> {
        Arc::clone(&self.world.running.lock()[&number].faults)
    }

    /// Create a bucket on a node, and wait until it is final there.
    async fn create_finally(&mut self, number: u64) -> TxId {
        let txid = self.create(number).unwrap();
        let node = self.node(number);
        self.until("it is final", || node.ledger.pending().count() == 0).await;
        txid
    }

    fn state(&mut self, ledger: &Ledger, number: u64, statement: Statement) -> Option<TxId> {
        ledger.submit(&wallet(number), vec![Draft { time_us: 1, statement }], &[]).ok().map(|txids| txids[0])
    }

    async fn run(&mut self, number: u64, store: Arc<MemoryStore>) {
        self.run_as(number, number, store).await;
    }

    /// Start the machine with the wallet of node `machine` as node `number`.
    async fn run_as(&mut self, number: u64, machine: u64, store: Arc<MemoryStore>) {
        let faults = Arc::default();
        let ledger = open_faulty(&store, &faults, machine);
        let is_dead = Arc::new(AtomicBool::new(false));
        let gate = Arc::new(Gate { me: number, is_dead: Arc::clone(&is_dead), world: Arc::clone(&self.world) });
        let timing = Timing { away: Duration::from_secs(30), ..Timing::default() };
        let node = Cluster::start(number, ledger, gate, Arc::new(Silent), timing).await.unwrap();
        self.world.running.lock().insert(number, Running { node, store, faults, is_dead });
    }

    /// Kill a node. What it still does afterwards does not reach its disk.
    async fn kill(&mut self, number: u64) {
        let Some(Running { node, store, is_dead, .. }) = self.world.running.lock().remove(&number) else { return };
        is_dead.store(true, Ordering::Relaxed);
        self.stopped.insert(number, Arc::new(MemoryStore::new(store.rows())));
        node.stop().await;
    }

    async fn start_again(&mut self, number: u64) {
        if let Some(store) = self.stopped.remove(&number) {
            self.run(number, store).await;
        }
    }

    /// Create a bucket on a node, as a program would.
    fn create(&mut self, number: u64) -> Option<TxId> {
        let node = self.world.running.lock().get(&number).map(|running| Arc::clone(&running.node))?;
        self.names += 1;
        let name = Label::new(format!("b{}", self.names)).unwrap();
        let txid = self.state(&node.ledger, number, Statement::CreateBucket { name, kind: BucketKind::Loopback });
        node.order(u64::MAX, Duration::ZERO);
        txid
    }

    /// Let the node `on` say whether the node `number` is roaming.
    fn mark(&mut self, on: u64, number: u64, is_roaming: bool) -> Option<TxId> {
        let node = self.world.running.lock().get(&on).map(|running| Arc::clone(&running.node))?;
        let key = wizefs_ledger::stake::records::roaming_key(wallet(number).public());
        let pair = wizefs_ledger::Pair::setting(&key, is_roaming.then_some(b"laptop")).unwrap().remove(0);
        let txid = self.state(&node.ledger, on, Statement::KeyValue(pair));
        node.order(u64::MAX, Duration::ZERO);
        txid
    }

    /// Remember which transactions are final now, because they must stay so.
    fn look(&mut self, stated: &[TxId]) {
        let running: Vec<_> = self.world.running.lock().values().map(|running| Arc::clone(&running.node)).collect();
        let is_final = |txid: &&TxId| {
            running
                .iter()
                .any(|node| node.ledger.transaction(txid).unwrap().is_some_and(|logged| logged.index.is_some()))
        };
        self.finals.extend(stated.iter().filter(is_final));
    }

    /// Describe each running node in one line.
    fn describe(&self) -> String {
        let line = |Running { node, .. }: &Running| {
            let (height, pending) = (node.ledger.tip().header.height, node.ledger.pending().count());
            format!("block {height}, {pending} pending, {}\n", *node.raft.metrics().borrow())
        };
        self.world.running.lock().values().map(line).collect()
    }

    async fn until(&self, what: &str, mut is_so: impl FnMut() -> bool) {
        let begun = tokio::time::Instant::now();
        while !is_so() {
            assert!(begun.elapsed() < RECOVERY, "{what}: not within two minutes\n{}", self.describe());
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// End all faults. Everything must become final, and all nodes must have the same chain.
    async fn settle(&mut self, stated: &[TxId]) {
        self.world.cut.lock().clear();
        for number in self.stopped.keys().copied().collect::<Vec<_>>() {
            self.start_again(number).await;
        }
        let running: Vec<_> = self.world.running.lock().values().map(|running| Arc::clone(&running.node)).collect();
        self.until("one chain, and nothing pending", || {
            let tip = running[0].ledger.tip();
            running.iter().all(|node| {
                node.order(u64::MAX, Duration::ZERO);
                node.ledger.pending().count() == 0 && node.ledger.tip() == tip
            })
        })
        .await;
        for node in &running {
            let report = node.ledger.fsck(&mut |_| ControlFlow::Continue(())).unwrap();
            assert_eq!(report.problems, []);
            assert_eq!(node.ledger.checkpoint(), running[0].ledger.checkpoint());
            for txid in stated.iter().chain(&self.finals) {
                let logged = node.ledger.transaction(txid).unwrap().expect("nothing that was accepted is lost");
                assert!(logged.index.is_some());
            }
        }
        for node in running {
            node.stop().await;
        }
    }
}

fn simulate<F: Future<Output = ()>>(seed: u64, work: impl FnOnce() -> F) {
    seed_chance(seed);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    runtime.block_on(work());
}

/// Run a cluster with random faults.
async fn life(seed: u64) {
    let mut chance = StdRng::seed_from_u64(seed ^ 0xfa017);
    let count = chance.gen_range(2..=5);
    let mut trial = Trial::new(seed, count, chance.gen_range(0..10)).await;
    *trial.world.rate.lock() = seed.is_multiple_of(3).then_some(30_000.0);
    let mut stated = Vec::new();
    for _ in 0..40 {
        let number = chance.gen_range(1..=count);
        if seed.is_multiple_of(2) && chance.gen_bool(0.2) {
            stated.extend(trial.mark(chance.gen_range(1..=count), number, chance.gen_bool(0.6)));
        }
        match chance.gen_range(0..12) {
            0..=5 => stated.extend(trial.create(number)),
            6 => trial.kill(number).await,
            7 | 8 => trial.start_again(number).await,
            9 => {
                let other = chance.gen_range(1..=count);
                trial.world.cut.lock().insert((number, other));
                if chance.gen_bool(0.7) {
                    trial.world.cut.lock().insert((other, number));
                }
            }
            _ => trial.world.cut.lock().clear(),
        }
        tokio::time::sleep(Duration::from_millis(chance.gen_range(0..4000))).await;
        trial.look(&stated);
    }
    trial.settle(&stated).await;
}

/// Run `life` with each seed. `WIZEFS_SEEDS` says how many there are.
fn for_each_seed(life: impl Fn(u64) + std::panic::RefUnwindSafe) {
    let count = std::env::var("WIZEFS_SEEDS").map_or(20, |count| count.parse().unwrap());
    for seed in (crate::seed::seed()..).take(count) {
        let lived = std::panic::catch_unwind(|| life(seed));
        if let Err(panic) = lived {
            eprintln!("WIZEFS_TEST_SEED={seed} WIZEFS_SEEDS=1 repeats it");
            std::panic::resume_unwind(panic);
        }
    }
}

#[test]
fn whatever_fails_nothing_final_is_lost_and_all_nodes_have_one_chain() {
    for_each_seed(|seed| simulate(seed, || life(seed)));
}

#[test]
fn a_node_that_was_away_gets_past_a_block_that_was_ordered_and_passed_over() {
    simulate(7, || async {
        let mut trial = Trial::new(7, 3, 0).await;
        trial.kill(3).await;
        // A master that is restarted can order two blocks for one height.
        let master = trial.node(1);
        let txid = trial.state(&master.ledger, 1, Statement::Nodes(nodes(1..=3))).unwrap();
        let lanes = [master.ledger.lane(u64::MAX), Vec::new()];
        for block in lanes.map(|lane| master.ledger.propose(&[lane], true).unwrap().unwrap()) {
            master.blocks.keep(&block).unwrap();
            let ordered = crate::runtime::Ordered { height: block.block.header.height, hash: block.block.hash().0 };
            master.raft.client_write(ordered).await.unwrap();
        }
        let later = trial.create(1).unwrap();
        trial.settle(&[txid, later]).await;
    });
}

#[test]
fn two_nodes_with_one_name_at_once_leave_one_bucket() {
    simulate(1, || async {
        let mut trial = Trial::new(1, 3, 0).await;
        let name = || Statement::CreateBucket { name: Label::new("docs").unwrap(), kind: BucketKind::Loopback };
        let (one, two) = (trial.node(1), trial.node(2));
        let stated = [trial.state(&one.ledger, 1, name()).unwrap(), trial.state(&two.ledger, 2, name()).unwrap()];
        trial.settle(&[]).await;
        let known = stated.map(|id| one.ledger.bucket(&id).unwrap().is_some());
        assert_ne!(known[0], known[1]);
        assert_eq!(
            stated.map(|id| one.ledger.transaction(&id).unwrap().is_some()),
            known,
            "the late one is not logged"
        );
    });
}

#[test]
fn a_cluster_shrinks_to_any_of_its_nodes() {
    simulate(2, || async {
        let mut trial = Trial::new(2, 3, 0).await;
        for left in [vec![2, 3], vec![3]] {
            let author = left[0];
            let node = trial.node(author);
            let statement = Nodes { last: 3, ..nodes(left.clone()) };
            trial.state(&node.ledger, author, Statement::Nodes(statement)).unwrap();
            let last = trial.node(3);
            trial
                .until("the members are those of the chain", || {
                    node.order(u64::MAX, Duration::ZERO);
                    last.voters().len() == 1
                        && left.contains(&last.voters()[0])
                        && last.master() == Some(last.voters()[0])
                })
                .await;
        }
        assert_eq!(trial.node(3).voters(), [3]);
        for number in [1, 2] {
            trial.kill(number).await;
            trial.stopped.clear();
        }
        let stated = [trial.create(3).unwrap()];
        trial.settle(&stated).await;
    });
}

#[test]
fn a_node_that_does_not_reach_the_master_gets_its_transactions_sealed() {
    for (seed, both) in [(3, false), (4, true)] {
        simulate(seed, || async {
            let mut trial = Trial::new(seed, 3, 0).await;
            let master = trial.node(1).master().unwrap();
            let cut_off = master % 3 + 1;
            trial.world.cut.lock().insert((cut_off, master));
            if both {
                trial.world.cut.lock().insert((master, cut_off));
            }
            let stated = trial.create(cut_off).unwrap();
            let node = trial.node(master);
            let is_sealed = || node.ledger.transaction(&stated).unwrap().is_some_and(|logged| logged.index.is_some());
            trial.until("it is sealed", is_sealed).await;
            trial.settle(&[stated]).await;
        });
    }
}

#[test]
fn a_node_that_was_set_back_begins_again_under_another_number() {
    simulate(5, || async {
        let mut trial = Trial::new(5, 3, 0).await;
        let old = MemoryStore::new(trial.world.running.lock()[&2].store.rows());
        trial.kill(3).await;
        // Only the first and the second node have this.
        let last = trial.create(1).unwrap();
        let node = trial.node(2);
        trial
            .until("it is sealed", || {
                node.ledger.transaction(&last).unwrap().is_some_and(|logged| logged.index.is_some())
            })
            .await;
        drop(node);
        trial.kill(2).await;
        trial.stopped.remove(&2);
        trial.start_again(3).await;
        // The two others agree on its new number.
        let node = trial.node(1);
        let mut list = nodes([1, 3, 4]);
        list.list[2].wallet = *wallet(2).public();
        list.list[2].peer_key = [2; 32];
        trial.state(&node.ledger, 1, Statement::Nodes(list)).unwrap();
        trial
            .until("the new number", || {
                node.order(u64::MAX, Duration::ZERO);
                node.ledger.nodes().is_some_and(|nodes| nodes.get(4).is_some())
            })
            .await;
        trial.run_as(4, 2, Arc::new(old)).await;
        trial.until("its vote", || node.voters() == [1, 3, 4]).await;
        trial.kill(1).await;
        let stated = trial.create(3).unwrap();
        trial.settle(&[last, stated]).await;
    });
}

#[test]
fn a_voter_that_is_away_for_long_is_replaced_by_a_node_without_a_vote() {
    simulate(6, || async {
        let mut trial = Trial::new(6, 4, 0).await;
        let node = trial.node(1);
        let away = node.voters()[2];
        trial.kill(away).await;
        let stated = trial.create(1).unwrap();
        trial.until("another voter", || node.voters().len() == 3 && !node.voters().contains(&away)).await;
        trial.settle(&[stated]).await;
    });
}

struct Stores;

impl openraft::testing::StoreBuilder<Types, crate::log::Log, crate::machine::Chain> for Stores {
    async fn build(&self) -> Result<((), crate::log::Log, crate::machine::Chain), StorageError> {
        let ledger = open(&Arc::new(MemoryStore::default()), 1);
        let peers: Arc<dyn Peers> = Arc::new(Gate { me: 1, is_dead: Arc::default(), world: World::new(0, 0) });
        let blocks = Arc::new(Blocks::load(&ledger).unwrap());
        let disk = Disk::new(ledger);
        let chain = crate::machine::Chain::new(&disk, &blocks, &peers, Arc::new(Silent));
        Ok(((), crate::log::Log::new(1, &disk, &chain.unsynced), chain))
    }
}

#[test]
fn private_rows_of_the_ledger_are_what_raft_expects_of_a_store() {
    openraft::testing::Suite::test_all(Stores).unwrap();
}
