//! Several nodes with one chain: their statements are merged into blocks that all of them have.

use proptest::prelude::*;

use super::*;
use crate::chain::merge::{Adopted, MergedBlock};
use crate::codec::Label;
use crate::transaction::{FIRST_RULES, NodeRecord, RULES, Role};

/// The wallet of a node. Number 1 created the chain.
pub(super) fn wallet(number: u64) -> Wallet {
    Wallet::from_secret(&[number as u8; 32]).unwrap()
}

pub(super) fn cosigner(number: u64) -> LogKey {
    LogKey::from_seed(&[number as u8 + 100; 32])
}

pub(super) fn nodes(numbers: &[u64]) -> Nodes {
    let record = |number: &u64| NodeRecord {
        number: *number,
        name: Label::new(format!("node{number}")).unwrap(),
        wallet: *wallet(*number).public(),
        peer_key: [*number as u8; 32],
        cosigner_key: cosigner(*number).public(),
        role: Role::Miner,
        stake: 0,
    };
    Nodes { rules: RULES, epoch: 0, last: 9, list: numbers.iter().map(record).collect() }
}

pub(super) fn state(ledger: &Ledger, author: &Wallet, statement: Statement) -> Result<TxId> {
    Ok(ledger.submit(author, vec![Draft { time_us: 1, statement }], &[])?[0])
}

pub(super) fn create_as(ledger: &Ledger, author: &Wallet, name: &str) -> BucketId {
    state(ledger, author, Statement::CreateBucket { name: Label::new(name).unwrap(), kind: BucketKind::Loopback })
        .unwrap()
}

pub(super) fn open(rows: Rows, number: u64) -> (Ledger, Arc<MemoryStore>) {
    let store = Arc::new(MemoryStore::new(rows));
    let ledger = Ledger::open_store(store.clone(), OpenOptions { wallet: wallet(number), ..options() }).unwrap();
    assert_eq!(ledger.poisoned(), None);
    (ledger, store)
}

/// Several nodes that share a chain.
pub(super) struct Cluster {
    pub(super) nodes: Vec<(Ledger, Arc<MemoryStore>)>,
}

impl Cluster {
    pub(super) fn new(count: u64) -> Cluster {
        Cluster::with_rules(count, RULES)
    }

    pub(super) fn with_rules(count: u64, rules: u32) -> Cluster {
        let store = Arc::new(MemoryStore::default());
        let ledger = Ledger::open_store(store.clone(), options()).unwrap();
        create(&ledger, "old").unwrap();
        ledger.seal(u64::MAX).unwrap();
        let numbers: Vec<u64> = (1..=count).collect();
        state(&ledger, &wallet(1), Statement::Nodes(Nodes { rules, ..nodes(&numbers) })).unwrap();
        ledger.seal(u64::MAX).unwrap();
        let rows = store.rows();
        let others = (2..=count).map(|number| open(rows.clone(), number));
        Cluster { nodes: std::iter::once((ledger, store)).chain(others).collect() }
    }

    pub(super) fn ledger(&self, number: u64) -> &Ledger {
        &self.nodes[number as usize - 1].0
    }

    /// The block that the node with this number proposes from everything that is pending.
    pub(super) fn proposed_by(&self, number: u64) -> Option<MergedBlock> {
        let lanes: Vec<_> = self.nodes.iter().map(|(ledger, _)| ledger.lane(u64::MAX)).collect();
        self.ledger(number).propose(&lanes, false).unwrap()
    }

    /// Merge until nothing is pending, each time through another node.
    pub(super) fn settle(&self) {
        for number in (1..=self.nodes.len() as u64).cycle().take(50) {
            let Some(merged) = self.proposed_by(number) else { break };
            let merged = MergedBlock::from_bytes(&merged.to_bytes()).unwrap();
            for (ledger, _) in &self.nodes {
                assert!(matches!(ledger.adopt(&merged, &[]).unwrap(), Adopted::Written(_)));
            }
        }
        for (ledger, _) in &self.nodes {
            assert_eq!(ledger.pending().count(), 0);
        }
        self.assert_equal();
    }

    /// Check that all nodes have the same rows in every column of the chain.
    pub(super) fn assert_equal(&self) {
        let chain = |store: &MemoryStore| {
            let rows = store.rows().0.into_iter();
            let is_own = |column: &Column, key: &[u8]| *column == Column::Local || key == FIRST_PENDING;
            rows.filter(|((column, key), _)| !is_own(column, key)).collect::<Vec<_>>()
        };
        let first = chain(&self.nodes[0].1);
        for (ledger, store) in &self.nodes {
            assert!(first == chain(store), "two nodes have different rows");
            assert_clean(ledger);
        }
    }
}

#[test]
fn one_block_has_what_all_nodes_state_and_all_nodes_have_it() {
    let cluster = Cluster::new(3);
    for number in 1..=3 {
        let (ledger, wallet) = (cluster.ledger(number), wallet(number));
        let bucket = create_as(ledger, &wallet, &format!("own{number}"));
        let drafts = (1..=40).map(|change| drafted(bucket, change, put(&format!("d/{}", change % 7), change as u8)));
        ledger.submit(&wallet, drafts.collect(), &[]).unwrap();
    }
    let merged = cluster.proposed_by(2).unwrap();
    assert_eq!((merged.transactions.len(), merged.block.header.count), (123, 124));
    assert_eq!(merged.block.header.sealer, *wallet(2).public());
    let rows = [(b"raft".to_vec(), Some(b"applied".to_vec()))];
    for (ledger, _) in &cluster.nodes {
        let Adopted::Written(changes) = ledger.adopt(&merged, &rows).unwrap() else { panic!("passed over") };
        assert_eq!(changes.iter().map(|(_, last)| *last).collect::<Vec<_>>(), [40]);
        assert_eq!((ledger.tip(), ledger.pending().count()), (merged.block.clone(), 0));
        assert_eq!(ledger.local(b"raft").unwrap().as_deref(), Some(&b"applied"[..]));
        assert_eq!(ledger.balance(&wallet(2).address()).unwrap(), REWARD, "who sealed it has the reward");
    }
    cluster.assert_equal();
    let height = merged.block.header.height;
    assert_eq!(cluster.ledger(3).merged_at(height).unwrap(), Some(merged));
}

#[test]
fn a_block_that_does_not_follow_the_last_one_is_passed_over_by_all_nodes() {
    let cluster = Cluster::new(2);
    create_as(cluster.ledger(1), &wallet(1), "one");
    let (early, late) = (cluster.proposed_by(1).unwrap(), cluster.proposed_by(2).unwrap());
    for (ledger, _) in &cluster.nodes {
        assert!(matches!(ledger.adopt(&early, &[]).unwrap(), Adopted::Written(_)));
        let rows = [(b"raft".to_vec(), Some(b"2".to_vec()))];
        assert_eq!(ledger.adopt(&late, &rows).unwrap(), Adopted::PassedOver);
        assert_eq!((ledger.tip(), ledger.local(b"raft").unwrap()), (early.block.clone(), Some(b"2".to_vec())));
    }
    cluster.assert_equal();
}

#[test]
fn of_two_buckets_with_one_name_the_first_on_the_chain_exists_and_both_nodes_continue() {
    let cluster = Cluster::new(2);
    let (first, late) =
        (create_as(cluster.ledger(1), &wallet(1), "docs"), create_as(cluster.ledger(2), &wallet(2), "docs"));
    // What its node stated in the bucket after that has no effect either.
    cluster.ledger(2).submit(&wallet(2), vec![drafted(late, 1, put("a", 1))], &[]).unwrap();
    cluster.settle();
    for (ledger, _) in &cluster.nodes {
        assert_eq!(ledger.bucket_named("docs").unwrap().unwrap().id, first);
        assert!(ledger.bucket(&late).unwrap().is_none());
    }
    create_as(cluster.ledger(2), &wallet(2), "other");
    cluster.settle();
    assert!(cluster.ledger(1).bucket_named("other").unwrap().is_some());
}

#[test]
fn a_node_that_was_too_late_opens_again_with_what_it_has_pending() {
    let cluster = Cluster::new(2);
    create_as(cluster.ledger(1), &wallet(1), "docs");
    create_as(cluster.ledger(2), &wallet(2), "docs");
    let merged = cluster.ledger(1).propose(&[cluster.ledger(1).lane(u64::MAX)], false).unwrap().unwrap();
    cluster.ledger(2).adopt(&merged, &[]).unwrap();
    let (again, _) = open(cluster.nodes[1].1.rows(), 2);
    assert_eq!(again.pending().count(), 1);
    assert_clean(&again);
}

#[test]
fn coins_are_spent_once_however_many_nodes_are_asked() {
    let cluster = Cluster::new(3);
    let rich = wallet(1);
    for (number, to) in [(1, 20), (2, 30), (3, 40)] {
        let ledger = cluster.ledger(number);
        let transfer = ledger.draft_transfer(rich.public(), wallet(to).address(), 500_000 + to).unwrap();
        ledger.submit_transfer(transfer.signed_by(&rich)).unwrap();
    }
    cluster.settle();
    let balances = [20, 30, 40].map(|to| cluster.ledger(2).balance(&wallet(to).address()).unwrap());
    assert_eq!(balances.iter().filter(|balance| **balance > 0).count(), 1, "{balances:?}");
}

/// Blocks that a dishonest or broken node may send instead of a good one.
fn altered(good: &MergedBlock, genesis: &Genesis) -> Vec<(&'static str, MergedBlock)> {
    let sealed_again = |change: &dyn Fn(&mut MergedBlock)| {
        let mut other = good.clone();
        change(&mut other);
        other.block = Block::sign(crate::mine::stamp(other.block.header), &wallet(1));
        other
    };
    let unsigned = |change: &dyn Fn(&mut MergedBlock)| {
        let mut other = good.clone();
        change(&mut other);
        other
    };
    let coinbase =
        seal::coinbase(genesis, Some(&good.block), wallet(3).public(), crate::block::CertificateKind::Raft).to_bytes();
    vec![
        ("chain", sealed_again(&|other| other.block.header.chain = Hash([1; 32]))),
        ("height", sealed_again(&|other| other.block.header.height += 1)),
        ("sealer", sealed_again(&|other| other.block.header.sealer = *wallet(2).public())),
        ("first index", sealed_again(&|other| other.block.header.first_index += 1)),
        ("count", sealed_again(&|other| other.block.header.count += 1)),
        ("log size", sealed_again(&|other| other.block.header.log_size += 1)),
        ("log root", sealed_again(&|other| other.block.header.log_root = Hash([1; 32]))),
        ("state root", sealed_again(&|other| other.block.header.state_root = Hash([1; 32]))),
        ("stamp bits", sealed_again(&|other| other.block.header.stamp_bits = 1)),
        ("certificate", sealed_again(&|other| other.block.header.certificate = crate::block::CertificateKind::Solo)),
        ("nonce", unsigned(&|other| other.block.header.nonce += 1)),
        ("signature", unsigned(&|other| other.block.signature.0[5] ^= 1)),
        (
            "a stranger's seal",
            unsigned(&|other| {
                let header = crate::block::Header { sealer: *wallet(7).public(), ..other.block.header.clone() };
                other.block = Block::sign(crate::mine::stamp(header), &wallet(7));
            }),
        ),
        ("a transaction less", unsigned(&|other| drop(other.transactions.pop()))),
        ("a transaction twice", unsigned(&|other| other.transactions.push(other.transactions[0].clone()))),
        ("another order", unsigned(&|other| other.transactions.swap(0, 1))),
        ("a byte of a transaction", unsigned(&|other| other.transactions[1][90] ^= 1)),
        ("coins from nowhere", unsigned(&|other| other.transactions.push(coinbase.clone()))),
    ]
}

#[test]
fn a_block_that_is_wrong_in_any_respect_is_refused_and_writes_nothing() {
    let cluster = Cluster::new(3);
    let bucket = create_as(cluster.ledger(1), &wallet(1), "docs");
    cluster.ledger(1).submit(&wallet(1), vec![drafted(bucket, 1, put("a", 1))], &[]).unwrap();
    let good = cluster.proposed_by(1).unwrap();
    let before = cluster.nodes[1].1.rows().0;
    for (what, other) in altered(&good, cluster.ledger(1).genesis()) {
        let rows = [(b"raft".to_vec(), Some(vec![1]))];
        let refused = cluster.ledger(2).adopt(&other, &rows);
        assert!(matches!(refused, Err(LedgerError::Refused(_))), "{what}: {refused:?}");
        assert!(cluster.nodes[1].1.rows().0 == before, "{what}: something was written");
    }
    assert_eq!(cluster.ledger(2).poisoned(), None);
    cluster.settle();
}

#[test]
fn checking_a_block_ahead_writes_nothing_and_vouches_for_no_other() {
    let cluster = Cluster::new(3);
    let bucket = create_as(cluster.ledger(1), &wallet(1), "docs");
    cluster.ledger(1).submit(&wallet(1), vec![drafted(bucket, 1, put("a", 1))], &[]).unwrap();
    let (good, rival) = (cluster.proposed_by(1).unwrap(), cluster.proposed_by(3).unwrap());
    let (ledger, before) = (cluster.ledger(2), cluster.nodes[1].1.rows().0);
    for (what, other) in altered(&good, ledger.genesis()) {
        assert!(matches!(ledger.check_ahead(&other), Err(LedgerError::Refused(_))), "{what}");
        ledger.check_ahead(&good).unwrap();
        assert!(matches!(ledger.adopt(&other, &[]), Err(LedgerError::Refused(_))), "{what}");
    }
    assert!(cluster.nodes[1].1.rows().0 == before);
    for (ledger, _) in &cluster.nodes {
        ledger.check_ahead(&good).unwrap();
        assert!(matches!(ledger.adopt(&rival, &[]).unwrap(), Adopted::Written(_)));
        ledger.check_ahead(&good).unwrap();
        assert_eq!(ledger.adopt(&good, &[]).unwrap(), Adopted::PassedOver);
    }
    cluster.assert_equal();
}

#[test]
fn a_node_with_cached_nodes_of_the_state_map_writes_the_same_rows_as_one_that_has_just_started() {
    let mut cluster = Cluster::new(2);
    let bucket = create_as(cluster.ledger(1), &wallet(1), "docs");
    let mut changes = 1..;
    for (names, is_put) in [(0..300, true), (200..400, true), (0..390, false), (100..150, true), (390..400, false)] {
        let op = |name: u32| if is_put { put(&name.to_string(), name as u8) } else { remove(&name.to_string()) };
        let drafts = names.zip(&mut changes).map(|(name, change)| drafted(bucket, change, op(name)));
        cluster.ledger(1).submit(&wallet(1), drafts.collect(), &[]).unwrap();
        cluster.nodes[1] = open(cluster.nodes[1].1.rows(), 2);
        cluster.settle();
    }
}

#[test]
fn a_lane_gives_what_is_right_and_ends_where_it_is_not() {
    let cluster = Cluster::new(2);
    let (ledger, author) = (cluster.ledger(2), wallet(2));
    for name in ["a", "b", "c"] {
        create_as(ledger, &author, name);
    }
    let lane = ledger.lane(u64::MAX);
    let proposed = |lane: Vec<Vec<u8>>| {
        let merged = cluster.ledger(1).propose(&[lane], false).unwrap();
        merged.map_or(0, |merged| merged.transactions.len())
    };
    assert_eq!(proposed(lane.clone()), 3);
    assert_eq!(proposed(vec![lane[0].clone(), lane[2].clone()]), 1, "one is missing");
    assert_eq!(proposed(vec![lane[1].clone(), lane[2].clone()]), 0, "the first is missing");
    let mut forged = lane.clone();
    *forged[1].last_mut().unwrap() ^= 1;
    assert_eq!(proposed(forged), 1);
    assert_eq!(proposed(vec![b"nonsense".to_vec()]), 0);
    let coinbase = cluster.ledger(1).store.get(Column::Transactions, &[0; 8]).unwrap().unwrap();
    assert_eq!(proposed(vec![coinbase]), 0, "no node makes coins for itself");
}

#[test]
fn nodes_are_stated_by_those_that_seal_and_a_number_means_one_machine() {
    let cluster = Cluster::new(2);
    let refused = |author: u64, stated: Nodes| {
        let refused = state(cluster.ledger(1), &wallet(author), Statement::Nodes(stated));
        matches!(refused, Err(LedgerError::Refused(_)))
    };
    assert!(refused(5, nodes(&[1, 2, 5])), "a stranger");
    assert!(refused(1, nodes(&[])), "none");
    assert!(refused(1, nodes(&[2, 1])), "not in order");
    assert!(refused(1, nodes(&[1, 3])), "a number that was given before");
    assert!(refused(1, Nodes { last: 8, ..nodes(&[1, 2]) }), "an older list");
    let mut renamed = nodes(&[1, 2]);
    renamed.list[1].wallet = *wallet(8).public();
    assert!(refused(1, renamed), "another machine with the number of one");
    let mut twins = nodes(&[1, 2]);
    twins.list[1].name = twins.list[0].name.clone();
    assert!(refused(1, twins), "two with one name");
    let mut silent = nodes(&[1, 2]);
    silent.list.iter_mut().for_each(|node| node.role = Role::Wallet);
    assert!(refused(1, silent), "nobody seals");
    let alone = Ledger::open_store(Arc::new(MemoryStore::default()), options()).unwrap();
    let stranger = state(&alone, &wallet(1), Statement::Nodes(nodes(&[2, 3])));
    assert!(matches!(stranger, Err(LedgerError::Refused(_))), "without the one that has sealed so far");
}

#[test]
fn several_nodes_seal_together_and_the_last_one_alone_again() {
    let cluster = Cluster::new(2);
    create_as(cluster.ledger(1), &wallet(1), "docs");
    assert!(matches!(cluster.ledger(1).seal(u64::MAX), Err(LedgerError::Refused(_))));
    assert!(matches!(cluster.ledger(1).seal_always(u64::MAX), Err(LedgerError::Refused(_))));
    // The node that created the chain leaves.
    state(cluster.ledger(1), &wallet(1), Statement::Nodes(nodes(&[2]))).unwrap();
    create_as(cluster.ledger(2), &wallet(2), "docs");
    let merged = cluster.ledger(2).propose(&[cluster.ledger(1).lane(u64::MAX)], false).unwrap().unwrap();
    for (ledger, _) in &cluster.nodes {
        ledger.adopt(&merged, &[]).unwrap();
    }
    // It accepted its own bucket of that name before it saw the other one.
    let block = cluster.ledger(2).seal(u64::MAX).unwrap().unwrap();
    assert_eq!((block.header.certificate, block.header.count), (crate::block::CertificateKind::Solo, 2));
    let last = cluster.ledger(2).transaction_at(block.header.log_size - 1).unwrap().unwrap();
    assert!(last.transaction.unwrap().is_skip());
    assert_clean(cluster.ledger(2));
    let (again, _) = open(cluster.nodes[1].1.rows(), 2);
    again.seal_always(u64::MAX).unwrap();
    assert_clean(&again);
    let gone = cluster.ledger(1).seal_always(u64::MAX);
    assert!(matches!(gone, Err(LedgerError::Refused(_))), "one that left seals nothing: {gone:?}");
}

#[test]
fn a_crash_in_the_middle_of_a_merged_block_leaves_all_of_it_or_nothing() {
    let cluster = Cluster::new(2);
    let bucket = create_as(cluster.ledger(1), &wallet(1), "docs");
    cluster.ledger(1).submit(&wallet(1), vec![drafted(bucket, 1, put("a", 1))], &[]).unwrap();
    let merged = cluster.proposed_by(1).unwrap();
    for writes in 0..3 {
        for unsynced in [Unsynced::Kept, Unsynced::Lost] {
            let store = Arc::new(CrashStore::new(cluster.nodes[1].1.rows(), writes));
            let ledger = Ledger::open_store(store.clone(), OpenOptions { wallet: wallet(2), ..options() }).unwrap();
            let rows = [(b"raft".to_vec(), Some(b"applied".to_vec()))];
            let is_written = ledger.adopt(&merged, &rows).is_ok();
            let (again, _) = open(store.restart(unsynced), 2);
            let is_there = again.tip() == merged.block;
            assert!(is_there || !is_written, "{writes}");
            assert_eq!(again.local(b"raft").unwrap().is_some(), is_there, "{writes}");
            assert_clean(&again);
        }
    }
}

#[test]
fn a_chain_travels_whole_to_another_node() {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::new(2);
    create_as(cluster.ledger(1), &wallet(1), "docs");
    cluster.settle();
    create_as(cluster.ledger(1), &wallet(1), "pending");
    let arrival = Arrival::begin(dir.path()).unwrap();
    cluster
        .ledger(1)
        .export(&mut |piece| {
            arrival.take(&piece).unwrap();
            ControlFlow::Continue(())
        })
        .unwrap();
    assert!(arrival.take(b"nonsense").is_err());
    assert_eq!(arrival.finish(&[(b"own".to_vec(), Some(vec![1]))]).unwrap(), cluster.ledger(1).tip());
    let ledger = Ledger::open(dir.path(), OpenOptions { wallet: wallet(2), ..options() }).unwrap();
    assert_eq!((ledger.poisoned(), ledger.pending().count()), (None, 0));
    assert_eq!(ledger.local(b"own").unwrap(), Some(vec![1]));
    assert_clean(&ledger);
    cluster.nodes.truncate(1);
    let merged = cluster.proposed_by(1).unwrap();
    assert!(matches!(ledger.adopt(&merged, &[]).unwrap(), Adopted::Written(_)));
    assert_eq!(ledger.tip(), merged.block);
}

#[derive(Debug, Clone)]
enum Step {
    Create(u64, u8),
    Put(u64, u8, u8),
    Rename(u64, u8, u8),
    Send(u64, u8),
    Merge(u64),
}

fn step() -> impl Strategy<Value = Step> {
    let (node, small) = (1u64..=3, 0u8..4);
    prop_oneof![
        1 => (node.clone(), small.clone()).prop_map(|(node, name)| Step::Create(node, name)),
        4 => (node.clone(), small.clone(), any::<u8>()).prop_map(|(node, path, content)| Step::Put(node, path, content)),
        2 => (node.clone(), small.clone(), small).prop_map(|(node, from, to)| Step::Rename(node, from, to)),
        1 => (node.clone(), any::<u8>()).prop_map(|(node, amount)| Step::Send(node, amount)),
        2 => node.prop_map(Step::Merge),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]
    #[test]
    fn whatever_nodes_state_in_whatever_order_they_have_one_chain(
        steps in prop::collection::vec(step(), 1..40),
        rules in FIRST_RULES..=RULES,
    ) {
        let cluster = Cluster::with_rules(3, rules);
        let mut buckets = [None; 3];
        let mut changes = [0; 3];
        for step in steps {
            let mut change = |node: u64, op| {
                let at = node as usize - 1;
                if let Some(bucket) = buckets[at] {
                    changes[at] += 1;
                    // A statement that can never be true is refused at once, as in a chain of one node.
                    drop(cluster.ledger(node).submit(&wallet(node), vec![drafted(bucket, changes[at], op)], &[]));
                }
            };
            match step {
                Step::Create(node, name) => {
                    let name = Label::new(format!("b{name}")).unwrap();
                    let made = Statement::CreateBucket { name, kind: BucketKind::Loopback };
                    if let Ok(bucket) = state(cluster.ledger(node), &wallet(node), made) {
                        buckets[node as usize - 1] = Some(bucket);
                    }
                }
                Step::Put(node, path, content) => change(node, put(&format!("d/{path}"), content)),
                Step::Rename(node, from, to) if from != to => change(node, rename(&format!("d/{from}"), &format!("{to}"))),
                Step::Rename(..) => {}
                Step::Send(node, amount) => {
                    let transfer = cluster.ledger(node).draft_transfer(wallet(1).public(), wallet(9).address(), amount.into());
                    if let Ok(transfer) = transfer {
                        drop(cluster.ledger(node).submit_transfer(transfer.signed_by(&wallet(1))));
                    }
                }
                Step::Merge(node) => {
                    if let Some(merged) = cluster.proposed_by(node) {
                        for (ledger, _) in &cluster.nodes {
                            prop_assert!(matches!(ledger.adopt(&merged, &[]), Ok(Adopted::Written(_))));
                        }
                    }
                }
            }
        }
        cluster.settle();
    }
}

#[test]
fn a_node_that_was_set_back_to_an_old_copy_can_go_on_stating() {
    let mut cluster = Cluster::new(2);
    let bucket = create_as(cluster.ledger(2), &wallet(2), "own");
    cluster.settle();
    let old = cluster.nodes[1].1.rows();
    let stated = |cluster: &Cluster, change| {
        cluster.ledger(2).submit(&wallet(2), vec![drafted(bucket, change, put("a", change as u8))], &[]).unwrap()[0]
    };
    let forgotten: Vec<TxId> = [1, 2, 3].map(|change| stated(&cluster, change)).to_vec();
    cluster.settle();
    cluster.nodes[1] = open(old, 2);
    // It uses the numbers of the forgotten statements again.
    stated(&cluster, 4);
    stated(&cluster, 5);
    let height = cluster.ledger(2).tip().header.height;
    for height in height + 1..=cluster.ledger(1).tip().header.height {
        let merged = cluster.ledger(1).merged_at(height).unwrap().unwrap();
        assert!(matches!(cluster.ledger(2).adopt(&merged, &[]).unwrap(), Adopted::Written(_)));
    }
    // A crash before they are signed again does no harm.
    cluster.nodes[1] = open(cluster.nodes[1].1.rows(), 2);
    cluster.ledger(2).restate().unwrap();
    assert_eq!(cluster.ledger(2).pending().count(), 2);
    stated(&cluster, 6);
    cluster.settle();
    for txid in forgotten {
        assert!(cluster.ledger(1).transaction(&txid).unwrap().unwrap().index.is_some());
    }
    let entry = cluster.ledger(1).entry(&bucket, &path("a")).unwrap().unwrap();
    assert!(matches!(entry.node, crate::EntryNode::Leaf(leaf) if leaf.content == Content::File {
        size: 6,
        hashes: Some(Hashes { blake3: [6; 32], sha256: [6; 32] }), is_sealed: false }));
}
