//! A main chain records only anchors that continue the last one, and its key checks the proofs of its shards.

use super::*;
use crate::checkpoint::{CheckpointError, origin};
use crate::codec::Label;
use crate::proof::{Policy, Trust};
use crate::shard::*;

fn lab() -> Label {
    Label::new("lab").unwrap()
}

fn statement(op: ShardOp) -> ShardStatement {
    ShardStatement::new(lab(), op)
}

fn admission(shard: &Ledger) -> ShardOp {
    let key = shard.stake_key().unwrap().map_or_else(|| shard.vkey(), |key| key.to_string());
    ShardOp::Admit(Admission::new(key, shard.link_key().public(), wallet(9).address()))
}

fn grow(shard: &Ledger, name: &str) {
    create(shard, name).unwrap();
    shard.seal(u64::MAX).unwrap();
}

/// A main chain of three nodes without stake.
struct Main(Staked);

impl Main {
    fn of(shard: &Ledger) -> Main {
        let main = Main(Staked { cluster: Cluster::new(3), now_us: Cell::new(now_us()) });
        main.record(statement(admission(shard))).unwrap();
        main
    }

    fn record(&self, statement: ShardStatement) -> Result<TxId> {
        self.0.state(1, Action::Shard(statement)).inspect(|_| self.0.cluster.settle())
    }

    fn row(&self) -> Shard {
        self.0.ledger(2).shard(&lab()).unwrap().unwrap()
    }

    fn next_anchor(&self, shard: &Ledger) -> Anchor {
        let row = self.row();
        shard.anchor(row.restarts, row.size, row.voters).unwrap()
    }

    fn anchor(&self, anchor: Anchor) -> Result<TxId> {
        self.record(statement(ShardOp::Anchor(anchor)))
    }

    /// The line that proves an anchor.
    fn line(&self, txid: &TxId) -> String {
        ProvenAnchor::parse(&self.0.ledger(3).prove(txid).unwrap().unwrap().to_text()).unwrap().to_line()
    }
}

/// A shard with one anchor, and a copy of it from that moment.
fn twins() -> (Main, Ledger, Ledger) {
    let shard = Fixture::new();
    shard.seal();
    let main = Main::of(&shard.ledger);
    main.anchor(main.next_anchor(&shard.ledger)).unwrap();
    let copy = Ledger::open_store(Arc::new(MemoryStore::new(shard.store.rows())), options()).unwrap();
    (main, shard.ledger, copy)
}

#[test]
fn of_two_histories_that_arrive_at_once_only_one_enters_the_log() {
    let (main, one, other) = twins();
    grow(&one, "one");
    grow(&other, "other");
    let offer =
        |number, shard| main.0.state(number, Action::Shard(statement(ShardOp::Anchor(main.next_anchor(shard)))));
    let offered = [offer(1, &one).unwrap(), offer(2, &other).unwrap()];
    main.0.cluster.settle();
    let proven = offered.map(|txid| main.0.ledger(3).prove(&txid).unwrap().is_some());
    assert!(proven[0] != proven[1], "{proven:?}");
    let (winner, loser) = if proven[0] { (&one, &other) } else { (&other, &one) };
    grow(loser, "more");
    assert_refused(main.anchor(main.next_anchor(loser)), "does not continue");
    assert_refused(main.anchor(main.next_anchor(winner)), "does not continue");
    grow(winner, "more");
    main.anchor(main.next_anchor(winner)).unwrap();
}

#[test]
fn another_history_needs_a_new_admission_which_serves_once() {
    let (main, one, other) = twins();
    grow(&one, "one");
    main.anchor(main.next_anchor(&one)).unwrap();
    assert_refused(main.anchor(other.anchor(1, 0, None).unwrap()), "admitted again");
    main.record(statement(admission(&other))).unwrap();
    assert_refused(main.anchor(other.anchor(2, 0, None).unwrap()), "admitted again");
    let txid = main.anchor(other.anchor(1, 0, None).unwrap()).unwrap();
    assert_eq!((main.row().restarts, main.row().size), (1, other.size()));
    assert_refused(main.anchor(one.anchor(2, 0, None).unwrap()), "admitted again");
    assert_eq!(main.0.ledger(1).first_anchor(&lab(), 1, 1).unwrap(), Some((txid, 0)));
    assert_eq!(main.0.ledger(1).first_anchor(&lab(), 0, one.size()).unwrap().unwrap().1, other.size());
    assert_eq!(main.0.ledger(1).first_anchor(&lab(), 0, one.size() + 1).unwrap(), None);
}

#[test]
fn a_name_and_a_chain_belong_together_and_only_the_shard_signs_for_itself() {
    let (main, shard, _) = twins();
    let (stranger, wrong_key) = (Fixture::new(), LogKey::from_seed(&[5; 32]));
    stranger.seal();
    let other_name = ShardStatement::new(Label::new("vault").unwrap(), admission(&shard));
    assert_refused(main.record(other_name), "admitted as the shard lab");
    assert_refused(main.record(statement(admission(&stranger.ledger))), "belongs to another shard");
    assert_refused(main.record(statement(admission(main.0.ledger(1)))), "its own shard");
    grow(&shard, "more");
    let mut anchor = main.next_anchor(&shard);
    anchor.checkpoint = Checkpoint::unchecked(&anchor.checkpoint).unwrap().sign(&wrong_key);
    assert_refused(main.anchor(anchor), "has not signed");

    let log = origin(&main.0.ledger(1).chain_id());
    let show =
        |key: &LogKey, log: &str, counter| ShardStatement::show(key, (log, lab(), counter), String::new(), vec![]);
    assert_refused(main.record(show(&wrong_key, &log, 1)), "has not signed");
    assert_refused(main.record(show(&shard.link_key(), "another", 1)), "has not signed");
    main.record(show(&shard.link_key(), &log, 1)).unwrap();
    assert_refused(main.record(show(&shard.link_key(), &log, 1)), "has not signed");
    let end = ShardStatement::end(&shard.link_key(), (&log, lab(), 2));
    main.record(end.clone()).unwrap();
    assert_refused(main.anchor(main.next_anchor(&shard)), "has ended");
    main.record(statement(admission(&shard))).unwrap();
    assert_refused(main.record(end), "has not signed");
    main.anchor(main.next_anchor(&shard)).unwrap();
    assert_eq!(main.row().restarts, 0);
}

#[test]
fn the_key_of_the_main_chain_trusts_only_the_anchored_checkpoint() {
    let (main, shard, _) = twins();
    let line = main.line(&main.row().anchor.unwrap());
    let (note, key) = (shard.checkpoint() + &line, main.0.ledger(1).vkey());
    let policy = Policy::of_key(&key).unwrap().with_shards();
    assert!(matches!(policy.judge(&note), Ok(Trust::Trusted(_))));
    assert_eq!(policy.anchored(&note).unwrap().unwrap().anchor.shard, lab());
    assert!(
        matches!(Policy::of_key(&key).unwrap().judge(&note), Ok(Trust::NoTrustedKey(_))),
        "nobody would name the shard"
    );
    assert!(matches!(Policy::of_key(&shard.vkey()).unwrap().judge(&note), Ok(Trust::Trusted(_))));
    grow(&shard, "more");
    assert!(matches!(policy.judge(&shard.checkpoint()), Ok(Trust::NoTrustedKey(_))));
    assert!(matches!(policy.judge(&(shard.checkpoint() + &line)), Err(CheckpointError::Signature)));
}

#[test]
fn one_member_of_a_shard_under_stake_cannot_anchor_and_an_anchor_carries_only_new_voters() {
    let shard = Staked::new(&[10; 5]);
    let step = || shard.state(1, Statement::Skip).map(|_| shard.settle()).unwrap();
    step();
    let main = Main::of(shard.ledger(1));
    assert_refused(main.anchor(shard.ledger(1).anchor(0, 0, None).unwrap()), "has not signed");
    let mut lengths = Vec::new();
    for weights in [None, Some([10, 10, 10, 9, 9]), None] {
        weights.inspect(|weights| shard.decide(&shard.with_weights(weights), &shard.numbers()).unwrap());
        step();
        let anchor = main.next_anchor(shard.ledger(2));
        lengths.push(anchor.checkpoint.len());
        main.anchor(anchor).unwrap();
    }
    assert!(lengths[1] > lengths[0] + 300 && lengths[2] < lengths[0] + 10, "{lengths:?}");
}

#[test]
fn under_stake_the_voters_admit_and_remove_a_shard_and_any_node_anchors_it() {
    let (main, shard) = (Main(Staked::new(&[10; 4])), Fixture::new());
    shard.seal();
    let chain = &main.0;
    for op in [admission(&shard.ledger), ShardOp::End(None)] {
        assert!(chain.state(1, Action::Shard(statement(op.clone()))).is_err());
        chain.decide(&Request::Shard(statement(op)), &[1, 2, 3]).unwrap();
        if main.row().ended.is_none() {
            chain.state(4, Action::Shard(statement(ShardOp::Anchor(main.next_anchor(&shard.ledger))))).unwrap();
            chain.settle();
        }
    }
    assert!(main.row().ended.is_some() && main.row().size == shard.ledger.size());
    chain.assert_equal();
}
