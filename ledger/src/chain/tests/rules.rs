//! What changes when the rules of a chain are raised: skips, stamps and the times of blocks.

use super::merged::{Cluster, create_as, nodes, open, state, wallet};
use super::*;
use crate::block::Header;
use crate::codec::Label;
use crate::mine::stamp;
use crate::transaction::{Body, FIRST_RULES, RULES, TokenOp};

const YEAR_US: u64 = 365 * 86_400 * 1_000_000;

fn raise(cluster: &Cluster) {
    let raised = Nodes { rules: RULES, ..cluster.ledger(1).nodes().unwrap() };
    state(cluster.ledger(1), &wallet(1), Statement::Nodes(raised)).unwrap();
}

/// Make a block of the pending transactions of one node final on all.
pub(super) fn merge_only(cluster: &Cluster, number: u64) -> MergedBlock {
    let merged = cluster.ledger(1).propose(&[cluster.ledger(number).lane(u64::MAX)], false).unwrap().unwrap();
    cluster.nodes.iter().for_each(|(ledger, _)| drop(ledger.adopt(&merged, &[]).unwrap()));
    merged
}

/// Node 2 has two pending puts in a bucket that node 1 has taken over, and between them something that still applies. Returns these
/// three.
fn with_late_puts(cluster: &Cluster) -> [TxId; 3] {
    let (ledger, author) = (cluster.ledger(2), wallet(2));
    let bucket = create_as(ledger, &author, "docs");
    cluster.settle();
    let late = |change| ledger.submit(&author, vec![drafted(bucket, change, put("a", 1))], &[]).unwrap()[0];
    let txids = [late(1), create_as(ledger, &author, "other"), late(2)];
    state(cluster.ledger(1), &wallet(1), Statement::Hand { bucket, owner: *wallet(1).public() }).unwrap();
    merge_only(cluster, 1);
    txids
}

fn in_log(ledger: &Ledger, txids: [TxId; 3]) -> [bool; 3] {
    txids.map(|txid| ledger.transaction(&txid).unwrap().is_some_and(|logged| logged.index.is_some()))
}

fn skips(ledger: &Ledger) -> usize {
    let logged = (0..ledger.size()).map(|index| ledger.transaction_at(index).unwrap().unwrap());
    logged.filter(|logged| logged.transaction.as_ref().unwrap().is_skip()).count()
}

fn with_header(merged: &MergedBlock, change: impl Fn(&mut Header)) -> MergedBlock {
    let mut header = merged.block.header.clone();
    change(&mut header);
    MergedBlock { block: Block::sign(stamp(header), &wallet(1)), transactions: merged.transactions.clone() }
}

#[test]
fn a_late_statement_is_void_under_the_first_rules_and_replaced_by_a_skip_afterwards() {
    let cluster = Cluster::with_rules(2, FIRST_RULES);
    let txids = with_late_puts(&cluster);
    cluster.settle();
    assert_eq!((in_log(cluster.ledger(1), txids), skips(cluster.ledger(1))), ([true; 3], 0));
    raise(&cluster);
    cluster.settle();

    let cluster = Cluster::new(2);
    let txids = with_late_puts(&cluster);
    assert!(cluster.ledger(2).is_lane_late());
    let merged = cluster.proposed_by(1).unwrap();
    cluster.ledger(1).adopt(&merged, &[]).unwrap();
    let Adopted::Written(changes) = cluster.ledger(2).adopt(&merged, &[]).unwrap() else { panic!("passed over") };
    assert_eq!(changes.iter().map(|(_, last)| *last).collect::<Vec<_>>(), [2], "its bucket does not wait for them");
    cluster.settle();
    assert_eq!((in_log(cluster.ledger(1), txids), skips(cluster.ledger(1))), ([false, true, false], 2));
}

#[test]
fn a_statement_that_was_pending_when_the_rules_were_raised_is_skipped_also_after_restarts() {
    let mut cluster = Cluster::with_rules(2, FIRST_RULES);
    let txids = with_late_puts(&cluster);
    raise(&cluster);
    merge_only(&cluster, 1);
    cluster.nodes[1] = open(cluster.nodes[1].1.rows(), 2);
    assert_clean(cluster.ledger(2));
    let lane = cluster.ledger(2).lane(u64::MAX);
    cluster.nodes[1] = open(cluster.nodes[1].1.rows(), 2);
    assert_eq!(cluster.ledger(2).lane(u64::MAX), lane, "a number gets only one skip");
    cluster.settle();
    assert_eq!(in_log(cluster.ledger(1), txids), [false, true, false]);
}

#[test]
fn a_block_with_a_late_statement_is_refused_and_so_is_a_skip_under_the_first_rules() {
    let cluster = Cluster::new(2);
    with_late_puts(&cluster);
    let late: Vec<_> = cluster.ledger(2).pending_from(0).iter().map(|(.., late)| late.to_bytes()).collect();
    assert_eq!(cluster.ledger(1).propose(std::slice::from_ref(&late), false).unwrap(), None);
    let merged = MergedBlock { transactions: late, ..cluster.proposed_by(1).unwrap() };
    let refused = cluster.ledger(1).adopt(&merged, &[]).unwrap_err().to_string();
    assert!(refused.contains("belongs to another wallet"), "{refused}");

    let cluster = Cluster::with_rules(2, FIRST_RULES);
    let skip = cluster.ledger(2).unsigned(wallet(2).public(), 0, 1, Body::Skip).unwrap().signed_by(&wallet(2));
    assert_eq!(cluster.ledger(1).propose(&[vec![skip]], false).unwrap(), None);
}

#[test]
fn a_skip_is_dropped_if_its_statement_takes_effect_after_all() {
    let cluster = Cluster::new(2);
    let bucket = create_as(cluster.ledger(1), &wallet(1), "docs");
    let late = create_as(cluster.ledger(2), &wallet(2), "docs");
    let delayed = cluster.ledger(2).lane(u64::MAX);
    merge_only(&cluster, 1);
    assert_ne!(cluster.ledger(2).lane(u64::MAX), delayed);
    state(cluster.ledger(1), &wallet(1), Statement::DeleteBucket { bucket }).unwrap();
    let merged = cluster.ledger(1).propose(&[cluster.ledger(1).lane(u64::MAX), delayed], false).unwrap().unwrap();
    cluster.nodes.iter().for_each(|(ledger, _)| drop(ledger.adopt(&merged, &[]).unwrap()));
    cluster.settle();
    assert_eq!((cluster.ledger(2).bucket_named("docs").unwrap().unwrap().id, skips(cluster.ledger(2))), (late, 0));
}

#[test]
fn late_statements_of_a_wallet_without_a_node_are_dropped() {
    let mut cluster = Cluster::new(2);
    create_as(cluster.ledger(1), &wallet(1), "docs");
    let late = create_as(cluster.ledger(2), &wallet(20), "docs");
    let txids =
        [late, create_as(cluster.ledger(2), &wallet(20), "next"), create_as(cluster.ledger(2), &wallet(2), "own")];
    merge_only(&cluster, 1);
    cluster.nodes[1] = open(cluster.nodes[1].1.rows(), 2);
    cluster.settle();
    assert_eq!(in_log(cluster.ledger(1), txids), [false, false, true]);
    let burn = Statement::Token(TokenOp::Burn { token: Hash::ZERO });
    assert!(state(cluster.ledger(2), &wallet(20), burn).unwrap_err().to_string().contains("token"));
}

#[test]
fn a_late_statement_that_was_accepted_while_the_block_was_written_needs_no_further_block() {
    let mut cluster = Cluster::new(2);
    create_as(cluster.ledger(1), &wallet(1), "docs");
    let late = create_as(cluster.ledger(2), &wallet(20), "docs");
    let accepted = {
        let mut live = cluster.ledger(2).live.lock();
        let empty = Mempool::new(live.mempool.span().first);
        std::mem::replace(&mut live.mempool, empty)
    };
    merge_only(&cluster, 1);
    cluster.ledger(2).live.lock().mempool = accepted;
    let cut = cluster.ledger(2).pending().next;
    assert!(cluster.ledger(2).is_lane_late() && cluster.ledger(2).lane(cut).is_empty());
    assert!(cluster.ledger(2).wait_sealed(cut, Duration::ZERO));
    cluster.nodes[1] = open(cluster.nodes[1].1.rows(), 2);
    let own = create_as(cluster.ledger(2), &wallet(2), "own");
    cluster.settle();
    assert_eq!(in_log(cluster.ledger(1), [late, own, own]), [false, true, true]);
}

#[test]
fn only_mined_blocks_and_transfers_have_a_stamp_once_the_rules_are_raised() {
    let cluster = Cluster::with_rules(2, FIRST_RULES);
    raise(&cluster);
    let raising = cluster.proposed_by(1).unwrap();
    let unstamped = with_header(&raising, |header| header.stamp_bits = 0);
    assert!(matches!(cluster.ledger(2).adopt(&unstamped, &[]), Err(LedgerError::Refused(_))));
    assert_eq!(merge_only(&cluster, 1).block.header.stamp_bits, 4);
    create_as(cluster.ledger(2), &wallet(2), "docs");
    assert_eq!(merge_only(&cluster, 2).block.header.stamp_bits, 0);
    let transfer = cluster.ledger(2).draft_transfer(wallet(1).public(), wallet(9).address(), 1).unwrap();
    cluster.ledger(2).submit_transfer(transfer.signed_by(&wallet(1))).unwrap();
    assert_eq!(merge_only(&cluster, 2).block.header.stamp_bits, 4);
    cluster.assert_equal();

    let mined = cluster.ledger(1).propose(&[], true).unwrap().unwrap();
    assert!(mined.block.header.stamp_bits == 4 && mined.block.hash().leading_zero_bits() >= 4);
    let mut headers = (0..).map(|nonce| Header { nonce, ..mined.block.header.clone() });
    let claimed = headers.find(|header| header.hash().leading_zero_bits() < 4).unwrap();
    let claimed = MergedBlock { block: Block::sign(claimed, &wallet(1)), ..mined };
    assert!(cluster.ledger(2).adopt(&claimed, &[]).unwrap_err().to_string().contains("stamp"));
    assert_eq!(cluster.ledger(1).recover(1).unwrap().header.stamp_bits, 4, "a node that is alone stamps");
}

#[test]
fn a_wrong_date_ends_with_the_next_block_once_the_rules_are_raised() {
    for (rules, ahead_us, ends) in [(RULES, YEAR_US, true), (RULES, 25_000_000, false), (FIRST_RULES, YEAR_US, false)] {
        let cluster = Cluster::with_rules(2, rules);
        let wrong = cluster.ledger(1).propose(&[], true).unwrap().unwrap();
        let wrong = with_header(&wrong, |header| header.time_us += ahead_us);
        cluster.nodes.iter().for_each(|(ledger, _)| drop(ledger.adopt(&wrong, &[]).unwrap()));
        let clock_us = wrong.block.header.time_us - ahead_us;
        let header_rules = cluster.ledger(1).header_rules(crate::block::CertificateKind::Raft);
        assert_eq!(header_rules.time_us(clock_us) == clock_us, ends, "{rules} {ahead_us}");
        let next = with_header(&cluster.ledger(1).propose(&[], true).unwrap().unwrap(), |next| next.time_us = clock_us);
        for (ledger, _) in &cluster.nodes {
            assert_eq!(ledger.adopt(&next, &[]).is_ok(), rules == RULES);
        }
        cluster.assert_equal();
    }
}

#[test]
fn a_node_recovers_while_its_raising_of_the_rules_is_pending() {
    let cluster = Cluster::with_rules(3, FIRST_RULES);
    raise(&cluster);
    cluster.ledger(1).recover(1).unwrap();
    assert_eq!(cluster.ledger(1).standing(), Standing::Alone);
    assert_clean(cluster.ledger(1));
}

#[test]
fn the_marker_of_an_earlier_release_is_no_pending_transaction() {
    let cluster = Cluster::new(2);
    let mut rows = cluster.nodes[1].1.rows();
    let pending = open(rows.clone(), 2).0.pending().count();
    rows.0.insert((Column::Mempool, vec![0xff; 8]), vec![5]);
    let (ledger, _) = open(rows, 2);
    assert_eq!((ledger.poisoned(), ledger.pending().count()), (None, pending));
    assert_clean(&ledger);
}

#[test]
fn rules_that_this_program_does_not_know_are_not_stated_adopted_or_continued() {
    let cluster = Cluster::new(2);
    let later = Nodes { rules: RULES + 1, ..nodes(&[1, 2]) };
    let refused = state(cluster.ledger(1), &wallet(1), Statement::Nodes(later.clone())).unwrap_err();
    assert!(refused.to_string().contains("update wizefs"), "{refused}");
    let stated = cluster.ledger(2).unsigned(wallet(2).public(), 0, 1, Body::Nodes(later.clone())).unwrap();
    let transactions = vec![stated.signed_by(&wallet(2))];
    assert_eq!(cluster.ledger(1).propose(std::slice::from_ref(&transactions), false).unwrap(), None);
    let merged = MergedBlock { transactions, ..cluster.ledger(1).propose(&[], true).unwrap().unwrap() };
    let refused = cluster.ledger(2).adopt(&merged, &[]).unwrap_err();
    assert!(refused.to_string().contains("update wizefs"), "{refused}");

    let mut rows = cluster.nodes[0].1.rows();
    rows.0.insert((Column::State, row::nodes()), encode(&(1u8, later)));
    let store = Arc::new(MemoryStore::new(rows.clone()));
    let ledger = Ledger::open_store(store.clone(), options()).unwrap();
    assert!(ledger.poisoned().unwrap().contains("update wizefs"));
    assert!(create(&ledger, "docs").is_err() && store.rows().0 == rows.0);
}

#[test]
fn a_proof_of_the_state_takes_any_next_block() {
    let cluster = Cluster::new(2);
    let (ledger, author) = (cluster.ledger(2), wallet(2));
    let bucket = create_as(ledger, &author, "docs");
    let change =
        |number: u8| ledger.submit(&author, vec![drafted(bucket, number.into(), put("a", number))], &[]).unwrap()[0];
    let first = change(1);
    cluster.settle();
    let height = ledger.tip().header.height;
    assert!(matches!(ledger.prove_state(&bucket, &path("a"), &|_| {}), Err(LedgerError::Refused(_))), "no block comes");
    let others_write = |next| {
        assert_eq!(next, height + 1);
        for number in [2, 3] {
            change(number);
            cluster.settle();
        }
    };
    let proof = ledger.prove_state(&bucket, &path("a"), &others_write).unwrap();
    assert_eq!((proof.block, proof.check().unwrap().entry.unwrap().txid), (height, first));
    assert_eq!(ledger.prove_beside(&first, &proof).unwrap().unwrap().checkpoint, proof.coinbase.checkpoint);
}

#[test]
fn an_undeletion_needs_rules_5_the_owner_and_a_free_name() {
    let cluster = Cluster::with_rules(2, 4);
    let ledger = cluster.ledger(1);
    let bucket = create_as(ledger, &wallet(1), "docs");
    state(ledger, &wallet(1), Statement::DeleteBucket { bucket }).unwrap();
    let other = create_as(ledger, &wallet(1), "docs");
    let undelete = |author: u64, name: &str| {
        let statement = Statement::UndeleteBucket { bucket, name: Label::new(name).unwrap() };
        state(ledger, &wallet(author), statement).map_err(|error| error.to_string())
    };
    assert!(undelete(1, "back").unwrap_err().contains("rules 5"));

    raise(&cluster);
    cluster.settle();
    assert!(undelete(2, "back").unwrap_err().contains("another wallet"));
    assert!(undelete(1, "docs").unwrap_err().contains("already exists"));
    assert!(!ledger.has_undeletions().unwrap());
    undelete(1, "back").unwrap();
    assert!(undelete(1, "again").unwrap_err().contains("no deleted bucket"));
    cluster.settle();

    let follower = cluster.ledger(2);
    let [lifetime] = follower.buckets_ever_named("back").unwrap()[..] else { panic!("one bucket is called back") };
    let [absence] = &follower.absences(&bucket).unwrap()[..] else { panic!("it was deleted once") };
    assert_eq!((lifetime.id, lifetime.deleted, lifetime.opened), (bucket, None, absence.end));
    assert!(lifetime.created < absence.start && absence.start < absence.end);
    assert!(follower.has_undeletions().unwrap());
    assert_eq!([bucket, other].map(|id| follower.count_namesakes(&id).unwrap()), [1, 1]);
}
