//! What a dishonest member may try with statements and blocks. Node 4 is that member.

use super::*;
use crate::codec::Label;
use crate::transaction::pair::MAX_VALUE;
use crate::transaction::{FileBody, NodeRecord};

fn pair(key: &[u8]) -> Pair {
    Pair::setting(key, Some(b"value")).unwrap().remove(0)
}

#[test]
fn a_member_changes_the_nodes_only_by_leaving() {
    let chain = Staked::new(&[10; 4]);
    let nodes = chain.ledger(1).nodes().unwrap();
    let changed = |change: &dyn Fn(&mut Nodes)| {
        let mut nodes = nodes.clone();
        change(&mut nodes);
        nodes
    };
    let newcomer = NodeRecord { number: 10, ..super::super::merged::nodes(&[5]).list.remove(0) };
    let invited = changed(&|nodes| (nodes.last, _) = (10, nodes.list.push(newcomer.clone())));
    for after in [
        invited.clone(),
        nodes.without(1).unwrap(),
        changed(&|nodes| (nodes.last, nodes.list[3].number) = (10, 10)),
        changed(&|nodes| nodes.list[0].name = Label::new("liar").unwrap()),
        changed(&|nodes| nodes.list[0].stake = 9),
        Nodes { last: 99, ..nodes.without(4).unwrap() },
    ] {
        chain.assert_invalid(chain.forged(4, Body::Nodes(after)), "must agree");
    }
    let own_key = changed(&|nodes| nodes.list[0].cosigner_key = cosigner(9).public());
    chain.assert_invalid(chain.forged(4, Body::Nodes(own_key)), "has not locked");
    chain.agree(&Request::Nodes(invited), &[1, 2, 3]);
    let late = chain.ledger(1).agreement(Request::Nodes(nodes.without(2).unwrap()), true).unwrap();
    chain.state(4, Statement::Nodes(nodes.without(4).unwrap())).unwrap();
    chain.settle();
    assert_eq!((chain.weights(), chain.ledger(1).requests().unwrap()), (vec![10; 3], Vec::new()));
    assert_refused(chain.state(1, late), "the request has ended");
    chain.assert_invalid(chain.forged(4, Body::Skip), "only a node");
}

#[test]
fn a_bucket_moves_only_if_its_new_home_agrees_and_is_taken_only_from_a_removed_home() {
    let chain = Staked::new(&[10; 5]);
    let bucket = create_as(chain.ledger(1), &wallet(1), "docs");
    let write =
        |number, change| chain.ledger(number).submit_own(vec![drafted(bucket, change, put("a", change as u8))], &[]);
    let to = |number| Request::Hand { bucket, owner: *wallet(number).public() };
    write(1, 1).unwrap();
    chain.settle();
    assert_refused(write(4, 2), "another wallet");
    assert_refused(chain.decide(&to(4), &[4, 2, 3, 5]), "still a node");
    assert_refused(chain.state(1, to(2)), "must agree first");
    chain.state(1, to(4)).unwrap();
    chain.settle();
    write(4, 2).unwrap();
    chain.settle();
    chain.decide(&Request::Nodes(chain.ledger(1).nodes().unwrap().without(4).unwrap()), &[1, 2, 3, 5]).unwrap();
    assert_refused(chain.decide(&to(2), &[1, 3, 5]), "the new home of the bucket must agree");
    chain.decide(&to(2), &[2]).unwrap();
    write(2, 3).unwrap();
    chain.settle();
    let ledger = chain.ledger(3);
    let past = ledger.past(&bucket, &mut |_| ControlFlow::Continue(())).unwrap().unwrap();
    assert_eq!(past.entry(ledger, past.end(), &path("a")).unwrap(), ledger.entry(&bucket, &path("a")).unwrap());
    chain.assert_equal();
}

#[test]
fn the_past_follows_a_takeover_by_a_node_that_has_joined_under_stake() {
    let chain = Staked::new(&[10; 5]);
    let ledger = chain.ledger(1);
    let bucket = create_as(chain.ledger(5), &wallet(5), "docs");
    chain.settle();

    let mut nodes = ledger.nodes().unwrap().without(5).unwrap();
    nodes.last = 10;
    nodes.list.push(NodeRecord { number: 10, ..super::super::merged::nodes(&[6]).list.remove(0) });
    chain.decide(&Request::Nodes(nodes), &[1, 2, 3, 4]).unwrap();

    let owner = *wallet(1).public();
    chain.agree(&Request::Hand { bucket, owner }, &[1, 2, 3]);
    chain.vote_on(&[vec![chain.forged(6, Body::Hand { bucket, owner })]]).unwrap();
    ledger.submit_own(vec![drafted(bucket, 1, put("a", 1))], &[]).unwrap();
    chain.settle();

    let present = ledger.entry(&bucket, &path("a")).unwrap().unwrap();
    let past = ledger.past(&bucket, &mut |_| ControlFlow::Continue(())).unwrap().unwrap();
    assert_eq!(past.entry(ledger, past.end(), &path("a")).unwrap(), Some(present));
}

#[test]
fn only_the_home_names_the_readers() {
    let chain = Staked::new(&[10; 4]);
    let bucket = create_as(chain.ledger(1), &wallet(1), "docs");
    let readers = |number| Action::Readers { bucket, wallets: vec![*wallet(number).public()] };
    chain.state(1, readers(2)).unwrap();
    assert_refused(chain.state(1, readers(9)), "must be a node");
    chain.settle();
    chain.assert_invalid(chain.forged(4, Body::Action(readers(4))), "another wallet");
    assert_eq!(chain.ledger(3).readers(&bucket).unwrap(), [*wallet(2).public()]);
}

#[test]
fn a_member_writes_only_its_own_values_and_records() {
    let chain = Staked::new(&[10; 4]);
    let buckets = [1, 4].map(|number| create_as(chain.ledger(number), &wallet(number), &format!("of{number}")));
    let keys = |number: u8, bucket: BucketId| {
        [
            format!("node{number}/key").into_bytes(),
            [records::HOLD, bucket.to_string().as_bytes()].concat(),
            [records::NOTE, &bucket.0, &1u64.to_be_bytes()].concat(),
            [records::EXPORT, &bucket.0].concat(),
            [records::WHO, &[number; 8]].concat(),
            [records::TIME, format!("{number}.office/").as_bytes(), &7u64.to_be_bytes()].concat(),
        ]
    };
    chain.settle();
    for key in keys(1, buckets[0]).into_iter().chain([b"node4".to_vec(), b"node44/".to_vec(), b"\xFFother".to_vec()]) {
        chain.assert_invalid(chain.forged(4, Body::KeyValue(pair(&key))), "does not begin with node4/");
        chain.assert_invalid(chain.forged(4, Body::KeyValue(Pair { value: None, ..pair(&key) })), "does not begin");
    }
    keys(4, buckets[1]).iter().for_each(|key| _ = chain.state(4, value(key)).unwrap());
    assert_refused(chain.state(4, value(&keys(4, buckets[1])[4])), "does not begin");
    let shared = Request::Value(pair(b"shared"));
    chain.decide(&shared, &[4, 1, 2]).unwrap();
    assert!(chain.ledger(3).value(b"shared").unwrap().is_some());
    assert_refused(chain.state(4, shared), "must agree");
    chain.assert_equal();
}

#[test]
fn a_fresh_key_makes_no_buckets_values_or_requests() {
    let chain = Staked::new(&[10; 4]);
    let create = Body::CreateBucket { name: Label::new("spam").unwrap(), kind: BucketKind::Loopback };
    let agreement = chain.ledger(1).agreement(Request::Value(pair(b"key")), true).unwrap();
    for body in [create, Body::KeyValue(pair(b"key")), Body::Action(agreement), Body::Skip] {
        chain.assert_invalid(chain.forged(9, body), "only a node");
    }
    for number in 0..MAX_AGREEMENTS as u8 {
        chain.state(4, chain.ledger(4).agreement(Request::Value(pair(&[number])), true).unwrap()).unwrap();
    }
    assert_refused(chain.state(4, chain.ledger(4).agreement(Request::Value(pair(b"more")), true).unwrap()), "16 open");
}

#[test]
fn what_exceeds_the_allowance_waits_for_the_next_day_and_holds_up_nobody_else() {
    let chain = Staked::new(&[10; 4]);
    let allowance = |bytes| Request::Stake(StakeOp::Allowance(bytes));
    assert_refused(chain.state(4, allowance(MIN_ALLOWANCE)), "must agree");
    chain.decide(&allowance(MIN_ALLOWANCE), &[1, 2, 3]).unwrap();
    let parts = Pair::setting(b"node4/large", Some(&vec![7; MAX_VALUE])).unwrap();
    parts.into_iter().for_each(|part| _ = chain.state(4, Statement::KeyValue(part)).unwrap());
    let used = |number| chain.ledger(1).used_allowance(number, chain.ledger(1).tip().header.time_us).unwrap();
    (used(3) / 1024..1024).for_each(|_| _ = chain.state(3, Statement::Skip).unwrap());
    chain.state(1, value(b"node1/key")).unwrap();
    chain.settle();
    assert_eq!(chain.nodes.iter().map(|(ledger, _)| ledger.pending().count()).collect::<Vec<_>>(), [0, 0, 0, 1]);
    chain.assert_invalid(chain.lanes()[3][0].clone(), "allowance");
    assert_eq!(
        (used(3), chain.ledger(4).first_applicable(&chain.lanes()[3], chain.now_us.get()).unwrap()),
        (MIN_ALLOWANCE, None)
    );
    chain.agree(&allowance(2 * MIN_ALLOWANCE), &[3]);
    assert_eq!(chain.ledger(1).requests().unwrap().len(), 1, "a node without allowance can still agree");
    chain.now_us.set(chain.now_us.get() + DAY_US);
    chain.settle();
    assert_eq!(chain.ledger(2).value(b"node4/large").unwrap().unwrap().value.len(), MAX_VALUE);
    chain.assert_equal();
}

#[test]
fn a_flood_gets_only_what_the_other_lanes_leave() {
    let chain = Staked::new(&[10; 4]);
    let skips = |count| vec![Draft { time_us: 1, statement: Statement::Skip }; count];
    for (number, count) in [(1, 2), (2, 600), (4, 1100)] {
        chain.ledger(number).submit_own(skips(count), &[]).unwrap();
    }
    let stale = chain.lanes();
    assert_eq!(stale[3].len(), 1024);
    chain.vote_on(&stale).unwrap();
    assert_eq!(chain.nodes.iter().map(|(ledger, _)| ledger.pending().count()).collect::<Vec<_>>(), [0, 89, 0, 589]);
    assert_eq!(chain.vote_on(&stale).unwrap().transactions.len(), 89 + 513, "what is sealed takes no room");
}

#[test]
fn a_proposer_that_picks_from_a_lane_makes_its_node_lose_nothing() {
    for picked in [&[1][..], &[0, 2], &[0, 2, 3]] {
        let chain = Staked::new(&[10; 4]);
        let mut stated = vec![create_as(chain.ledger(2), &wallet(2), "docs"), chain.send(2, 3, 1).unwrap()];
        stated.extend(
            chain
                .ledger(2)
                .submit_own(vec![drafted(stated[0], 1, put("a", 1)), drafted(stated[0], 2, put("b", 1))], &[])
                .unwrap(),
        );
        let lane = chain.ledger(2).lane(u64::MAX);
        chain.vote_on(&[picked.iter().map(|at| lane[*at].clone()).collect()]).unwrap();
        assert_eq!(open_again(&chain, 2).pending(), chain.ledger(2).pending());
        chain.ledger(2).restate().unwrap();
        chain.settle();
        let logged = |txid: &TxId| chain.ledger(1).transaction(txid).unwrap().is_some();
        assert!(stated.iter().all(logged) && chain.ledger(2).pending().count() == 0, "{picked:?}");
        assert_eq!(
            chain.ledger(1).history(&LogScope::Bucket(stated[0]), Order::OldestFirst, None, 9).unwrap().len(),
            3
        );
        chain.assert_equal();
    }
}

#[test]
fn a_member_that_uses_up_the_allowance_of_the_other_wallets_blocks_no_lane() {
    let chain = Staked::new(&[10; 4]);
    chain.decide(&Request::Stake(StakeOp::Allowance(MIN_ALLOWANCE)), &[1, 2, 3]).unwrap();
    [8, 9].into_iter().for_each(|stranger| _ = chain.send(1, stranger, 5).unwrap());
    chain.settle();
    let transfer = |number, from: u64| {
        let draft = chain.ledger(number).draft_transfer(wallet(from).public(), wallet(from).address(), 5).unwrap();
        chain.ledger(number).submit_transfer(draft.signed_by(&wallet(from)))
    };
    (0..1024).for_each(|_| _ = transfer(4, 9).unwrap());
    let dropped = transfer(2, 8).unwrap();
    chain.state(2, value(b"node2/key")).unwrap();
    let lanes = chain.lanes();
    chain.vote_on(&lanes[3..]).unwrap();
    assert_eq!(chain.ledger(1).first_applicable(&lanes[1], chain.now_us.get()).unwrap(), lanes[1].last());
    assert_refused(transfer(3, 8), "used up their allowance");
    chain.settle();
    assert_eq!((chain.ledger(2).pending().count(), chain.ledger(2).transaction(&dropped).unwrap()), (0, None));
}

#[test]
fn few_bytes_cannot_make_the_voters_change_very_many_rows() {
    let chain = Staked::new(&[10; 4]);
    let bucket = create_as(chain.ledger(4), &wallet(4), "deep");
    let write = |op| chain.ledger(4).submit_own(vec![drafted(bucket, 1, op)], &[]);
    let deep = |top: usize, depth| put(&format!("all/{top}/{}f", "a/".repeat(depth)), 1);
    let unsplit = |op| {
        let prior = crate::state::Look(&Sealed(&*chain.nodes[0].1)).priors(&bucket, &op).unwrap().0;
        let file = FileBody { bucket, change: 1, cause: Cause::Mount, prior, source: None, op };
        chain.forged(4, Body::File(file))
    };
    chain.settle();
    chain.assert_invalid(unsplit(deep(0, MAX_ROWS)), "fewer than 4096");
    (0..6).for_each(|top| drop(write(deep(top, MAX_ROWS - 10)).unwrap()));
    (0..20).for_each(|_| _ = chain.state(1, Statement::Skip).unwrap());
    let lanes = chain.lanes();
    let (mut greedy, _) = chain.propose(&lanes[3..]).unwrap();
    greedy.transactions = lanes[3].clone();
    assert_refused(chain.ledger(2).check_proposal(&greedy), "too many rows");
    chain.vote_on(&[lanes[3][..5].to_vec(), [&lanes[0][..], &vec![lanes[0][0].clone(); 100]].concat()]).unwrap();
    assert_eq!([1, 4].map(|number| chain.ledger(number).pending().count()), [0, 3]);
    assert!(chain.ledger(1).used_allowance(4, chain.now_us.get()).unwrap() > 3 * 500_000);
    chain.assert_invalid(unsplit(FileOp::Rmdir { path: path("all") }), "fewer than 4096");
}

#[test]
fn a_machine_that_has_left_fetches_its_coins_through_another_one() {
    let chain = Staked::new(&[10; 4]);
    chain.state(4, Statement::Nodes(chain.ledger(4).nodes().unwrap().without(4).unwrap())).unwrap();
    chain.settle();
    chain.now_us.set(chain.ledger(1).tip().header.time_us + UNBONDING_US);
    chain.ledger(2).submit_transfer(chain.forged(4, Body::Action(Action::Stake(StakeOp::Fetch)))).unwrap();
    chain.settle();
    assert_eq!(chain.ledger(1).balance(&wallet(4).address()).unwrap(), 20);
}
