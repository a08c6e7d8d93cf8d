//! One node has a bad disk or is away, or all nodes are far apart. The others go on, and each node says what is true.

use tokio::time::{Instant, sleep};
use wizefs_ledger::store::StoreError;

use super::*;

#[test]
fn one_error_of_any_write_ends_no_node() {
    for (number, after) in [1, 2].into_iter().flat_map(|number| (0..5).map(move |after| (number, after))) {
        simulate(8, || async {
            let mut trial = Trial::new(8, 3, 0).await;
            let faults = trial.faults(number);
            *faults.once_after.lock() = Some(after);
            let mut stated = vec![trial.create_finally(3).await, trial.create_finally(3).await];
            trial.until("the error", || faults.once_after.lock().is_none()).await;
            // The majority now needs the node that had the error.
            trial.kill(3).await;
            stated.push(trial.create_finally(3 - number).await);
            let node = trial.node(number);
            trial.until("no trouble", || node.trouble().is_none()).await;
            trial.settle(&stated).await;
        });
    }
}

#[test]
fn a_master_whose_disk_is_full_or_unreadable_is_replaced_and_returns() {
    for is_full in [true, false] {
        simulate(9, || async {
            let mut trial = Trial::new(9, 3, 0).await;
            let (old, faults) = (trial.node(1), trial.faults(1));
            assert_eq!(old.master(), Some(1));
            *faults.lasting.lock() = is_full.then_some(StoreError::Full);
            faults.is_unreadable.store(!is_full, Ordering::Relaxed);
            let begun = Instant::now();
            let mut stated = vec![trial.create_finally(2).await];
            assert!(begun.elapsed() < Duration::from_secs(10), "{:?}", begun.elapsed());
            assert!(matches!(trial.node(2).master(), Some(2 | 3)));
            let why = if is_full { "is full" } else { "fails: unreadable" };
            trial.until("its report", || old.trouble().is_some_and(|trouble| trouble.contains(why))).await;
            assert_ne!(old.master(), Some(1));
            *faults.lasting.lock() = None;
            faults.is_unreadable.store(false, Ordering::Relaxed);
            trial.until("no trouble", || old.trouble().is_none()).await;
            trial.kill(2).await;
            stated.push(trial.create_finally(1).await);
            trial.settle(&stated).await;
        });
    }
}

#[test]
fn a_node_stops_while_its_disk_fails() {
    simulate(10, || async {
        let mut trial = Trial::new(10, 3, 0).await;
        let (node, faults) = (trial.node(2), trial.faults(2));
        trial.kill(1).await;
        trial.kill(3).await;
        // It starts an election, and cannot save its vote.
        *faults.lasting.lock() = Some(StoreError::Full);
        trial.until("its report", || node.trouble().is_some()).await;
        tokio::time::timeout(RECOVERY, node.stop()).await.unwrap();
        assert!(node.has_ended());
    });
}

#[test]
fn no_node_of_a_minority_claims_a_majority() {
    simulate(11, || async {
        let mut trial = Trial::new(11, 5, 0).await;
        let (master, follower) = (trial.node(1), trial.node(2));
        sleep(Duration::from_secs(30)).await;
        assert_eq!((master.master(), follower.master()), (Some(1), Some(1)));
        assert!(!master.lacks_majority() && !follower.lacks_majority());
        for number in 3..=5 {
            trial.kill(number).await;
        }
        sleep(Duration::from_secs(3)).await;
        assert_eq!(master.master(), None);
        sleep(Duration::from_secs(10)).await;
        assert!(master.lacks_majority() && follower.lacks_majority());
        trial.start_again(3).await;
        trial.until("a majority", || !master.lacks_majority() && !follower.lacks_majority()).await;
        trial.settle(&[]).await;
    });
}

#[test]
fn a_restarted_master_names_no_older_block_than_a_follower_has() {
    simulate(12, || async {
        let mut trial = Trial::new(12, 3, 0).await;
        // The restarted master needs several round trips to find out how much of a long log the others have.
        let mut stated = Vec::new();
        for _ in 0..8 {
            stated.push(trial.create_finally(1).await);
        }
        *trial.world.distance.lock() = Duration::from_millis(100);
        let (master, store) = (trial.node(1), Arc::clone(&trial.world.running.lock()[&1].store));
        let last = || master.raft.metrics().borrow().last_log_index;
        let before = last();
        stated.extend(trial.create(2));
        trial.until("the entry", || last() > before).await;
        // The master is killed before it writes the block, so this is what its disk has.
        let rows = store.rows();
        let follower = trial.node(2);
        trial.until("it is final", || follower.ledger.pending().count() == 0).await;
        trial.kill(1).await;
        trial.stopped.clear();
        trial.run(1, Arc::new(MemoryStore::new(rows))).await;
        let restarted = trial.node(1);
        assert!(restarted.ledger.tip().header.height < follower.ledger.tip().header.height);
        trial.until("its old office", || restarted.elected() == Some(1)).await;
        let newest = restarted.answer(2, Message::Newest).await.unwrap();
        assert_eq!(newest, follower.ledger.tip().header.height.to_be_bytes());
        trial.settle(&stated).await;
    });
}

#[test]
fn nodes_that_are_far_apart_keep_their_master_and_elect_another_one() {
    for (seed, round_trip) in [(13, 450), (14, 1000), (15, 1000), (16, 1000), (17, 2000)] {
        simulate(seed, || async {
            let mut trial = Trial::new(seed, 3, 0).await;
            let round_trip = Duration::from_millis(round_trip);
            *trial.world.distance.lock() = round_trip / 2;
            let term = |trial: &Trial| trial.node(2).raft.metrics().borrow().current_term;
            let (before, mut stated) = (term(&trial), Vec::new());
            for number in [1, 2, 3, 2] {
                let begun = Instant::now();
                stated.push(trial.create_finally(number).await);
                assert!(begun.elapsed() < 5 * round_trip + Duration::from_secs(1), "{:?}", begun.elapsed());
                assert_eq!(trial.node(number).master(), Some(1));
            }
            trial.node(2).answer(3, Message::Newest).await.unwrap();
            assert_eq!(term(&trial), before, "no election");
            trial.kill(1).await;
            let begun = Instant::now();
            stated.push(trial.create_finally(2).await);
            assert!(begun.elapsed() < 15 * round_trip + Duration::from_secs(3), "{:?}", begun.elapsed());
            trial.settle(&stated).await;
        });
    }
}

#[test]
fn the_deletion_of_a_bucket_is_skipped_if_a_hold_has_come_first() {
    simulate(1, || async {
        let mut trial = Trial::new(1, 3, 0).await;
        let bucket = trial.create_finally(3).await;
        let [master, home] = [1, 3].map(|number| trial.node(number));
        trial.state(&home.ledger, 3, Statement::DeleteBucket { bucket }).unwrap();
        trial.kill(3).await;

        let hold = wizefs_ledger::Pair::setting(&wizefs_ledger::stake::records::hold_key(&bucket), Some(b"case"))
            .unwrap()
            .remove(0);
        let held = trial.state(&master.ledger, 1, Statement::KeyValue(hold)).unwrap();
        master.order(u64::MAX, Duration::ZERO);
        trial.until("the hold is final", || master.ledger.pending().count() == 0).await;

        trial.settle(&[held]).await;
        assert!(!master.ledger.bucket(&bucket).unwrap().unwrap().record.closed);
    });
}
