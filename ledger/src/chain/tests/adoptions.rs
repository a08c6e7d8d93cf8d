//! Blocks that are adopted without a sync of their own: one that a majority has, and many that a node has missed.

use super::merged::{Cluster, create_as, open, state, wallet};
use super::*;
use crate::transaction::Pair;

fn set_value(cluster: &Cluster, key: &str) {
    let pair = Pair::setting(key.as_bytes(), Some(b"value")).unwrap().remove(0);
    state(cluster.ledger(1), &wallet(1), Statement::KeyValue(pair)).unwrap();
}

/// Make the pending transactions of node 1 final there.
fn next_block(cluster: &Cluster) -> MergedBlock {
    let merged = cluster.proposed_by(1).unwrap();
    cluster.ledger(1).adopt(&merged, &[]).unwrap();
    merged
}

/// Node 2 on a disk that accepts this number of writes and syncs.
fn follower(cluster: &Cluster, writes: u64) -> (Ledger, Arc<CrashStore>) {
    let store = Arc::new(CrashStore::new(cluster.nodes[1].1.rows(), writes));
    (Ledger::open_store(store.clone(), OpenOptions { wallet: wallet(2), ..options() }).unwrap(), store)
}

fn height_after_power_cut(store: &CrashStore) -> u64 {
    let (again, _) = open(store.restart(Unsynced::Lost), 2);
    assert_clean(&again);
    again.tip().header.height
}

#[test]
fn only_a_block_of_values_waits_for_the_next_sync_and_is_not_reported_before() {
    let cluster = Cluster::new(2);
    let (ledger, store) = follower(&cluster, u64::MAX);
    let expect_unsynced = |count: u64| {
        assert_eq!(ledger.synced_height(), ledger.tip().header.height - count);
        assert_eq!(ledger.synced_height(), height_after_power_cut(&store));
    };
    for count in 1..=2 {
        set_value(&cluster, "a");
        ledger.adopt_logged(&next_block(&cluster), &[]).unwrap();
        expect_unsynced(count);
    }
    ledger.sync().unwrap();
    expect_unsynced(0);
    let bucket = create_as(cluster.ledger(1), &wallet(1), "docs");
    ledger.adopt_logged(&next_block(&cluster), &[]).unwrap();
    expect_unsynced(0);
    cluster.ledger(1).submit(&wallet(1), vec![drafted(bucket, 1, put("a", 1))], &[]).unwrap();
    set_value(&cluster, "b");
    ledger.adopt_logged(&next_block(&cluster), &[]).unwrap();
    expect_unsynced(0);
}

#[test]
fn the_tip_file_names_only_synced_blocks() {
    let cluster = Cluster::new(2);
    let dir = tempfile::tempdir().unwrap();
    let arrival = Arrival::begin(dir.path()).unwrap();
    let mut take = |piece: Vec<u8>| {
        arrival.take(&piece).unwrap();
        ControlFlow::Continue(())
    };
    cluster.ledger(1).export(&mut take).unwrap();
    let height = arrival.finish(&[]).unwrap().header.height;
    let ledger = Ledger::open(dir.path(), OpenOptions { wallet: wallet(2), ..options() }).unwrap();
    let named = || std::fs::read_to_string(dir.path().join("tip")).unwrap()[..20].parse::<u64>().unwrap();
    set_value(&cluster, "a");
    ledger.adopt_logged(&next_block(&cluster), &[]).unwrap();
    assert_eq!(named(), height);
    assert_clean(&ledger);
    ledger.sync().unwrap();
    assert_eq!(named(), height + 1);
}

#[test]
fn missed_blocks_are_synced_together_and_a_crash_leaves_the_first_ones() {
    let cluster = Cluster::new(2);
    let missed = |number: u8| {
        (0..number * 6).for_each(|key| set_value(&cluster, &key.to_string()));
        next_block(&cluster)
    };
    let blocks: Vec<_> = (1..=4).map(missed).collect();
    for writes in 0..=5 {
        let (ledger, store) = follower(&cluster, writes);
        assert_eq!(ledger.adopt_all(&blocks).is_ok(), writes == 5, "a write for each block, and one sync");
        assert_eq!(ledger.synced_height(), height_after_power_cut(&store));
        assert_eq!(ledger.synced_height() == cluster.ledger(1).tip().header.height, writes == 5);
        let (again, _) = open(store.restart(Unsynced::Kept), 2);
        again.adopt_all(&blocks).unwrap();
        assert_eq!(again.tip(), cluster.ledger(1).tip());
    }
}

#[test]
fn no_signature_of_a_missed_block_is_skipped() {
    let cluster = Cluster::new(2);
    let missed = |key| {
        set_value(&cluster, key);
        next_block(&cluster)
    };
    let blocks = ["a", "b", "c"].map(missed);
    let forgeries: [fn(&mut MergedBlock); 2] =
        [|merged| merged.block.signature.0[5] ^= 1, |merged| *merged.transactions[0].last_mut().unwrap() ^= 1];
    for forge in forgeries {
        let mut blocks = blocks.clone();
        forge(&mut blocks[1]);
        let (ledger, store) = follower(&cluster, u64::MAX);
        assert!(matches!(ledger.adopt_all(&blocks), Ok(Adopted::Written(_))));
        assert_eq!(height_after_power_cut(&store), blocks[0].block.header.height);
        let refused = ledger.adopt_all(&blocks).unwrap_err().to_string();
        assert!(refused.contains("sign"), "{refused}");
    }
}

#[test]
fn the_proposer_checks_a_block_that_only_looks_like_its_own() {
    let cluster = Cluster::new(2);
    set_value(&cluster, "a");
    let changes: [fn(&mut MergedBlock); 2] =
        [|merged| merged.transactions.clear(), |merged| merged.block.signature.0[5] ^= 1];
    for change in changes {
        let mut merged = cluster.proposed_by(1).unwrap();
        change(&mut merged);
        assert!(matches!(cluster.ledger(1).adopt(&merged, &[]), Err(LedgerError::Refused(_))));
    }
    cluster.settle();
}
