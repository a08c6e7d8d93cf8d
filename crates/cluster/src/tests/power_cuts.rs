//! Nodes lose everything that they have not synced. Blocks of values are written without a sync, and must return.

use tokio::time::sleep;
use wizefs_ledger::Pair;

use super::*;

impl Trial {
    /// Set a value through a node, and wait until it is final there.
    async fn set_finally(&mut self, number: u64) -> TxId {
        let node = self.node(number);
        self.names += 1;
        let pair = Pair::setting(&self.names.to_be_bytes(), Some(b"value")).unwrap().remove(0);
        let txid = self.state(&node.ledger, number, Statement::KeyValue(pair)).unwrap();
        node.ledger.sync().unwrap();
        node.order(u64::MAX, Duration::ZERO);
        self.until("it is final", || node.ledger.pending().count() == 0).await;
        txid
    }

    /// Cut the power of these nodes at the same moment, and start them again. Returns the number of blocks that they have lost.
    async fn cut_power(&mut self, numbers: &[u64]) -> u64 {
        let mut lost = 0;
        let mut disks = Vec::new();
        for number in numbers {
            let Running { node, faults, is_dead, .. } = self.world.running.lock()[number].clone();
            is_dead.store(true, Ordering::Relaxed);
            let disk = Arc::new(MemoryStore::new(faults.synced.lock().clone().unwrap()));
            let height = open(&disk, *number).tip().header.height;
            assert!(height >= node.ledger.synced_height(), "the others would call node {number} set back");
            lost += node.ledger.tip().header.height - height;
            disks.push((*number, disk));
        }
        for number in numbers {
            self.kill(*number).await;
        }
        self.stopped.extend(disks);
        for number in numbers {
            self.start_again(*number).await;
        }
        self.watch_disks(numbers);
        lost
    }

    fn watch_disks(&self, numbers: &[u64]) {
        for number in numbers {
            let Running { node, store, faults, .. } = self.world.running.lock()[number].clone();
            *faults.synced.lock() = Some(store.rows());
            node.ledger.sync().unwrap();
        }
    }
}

#[test]
fn no_confirmed_value_and_no_block_is_lost_when_the_power_of_all_nodes_is_cut() {
    let mut lost = 0;
    for seed in (crate::seed::seed()..).take(6) {
        let lost = &mut lost;
        simulate(seed, || async move {
            let mut chance = StdRng::seed_from_u64(seed);
            let mut trial = Trial::new(seed, 3, 0).await;
            trial.watch_disks(&[1, 2, 3]);
            let mut confirmed = Vec::new();
            for _ in 0..6 {
                let number = chance.gen_range(1..=3);
                let txid = trial.set_finally(number).await;
                let tip = trial.node(number).ledger.tip();
                confirmed.push(txid);
                sleep(Duration::from_millis(chance.gen_range(0..20))).await;
                *lost += trial.cut_power(&[1, 2, 3]).await;
                // The author does not send the value again, so only raft can bring it back.
                let others = [1, 2, 3].map(|number| trial.node(number));
                let has_it = |node: &Arc<Cluster>| node.ledger.block(tip.header.height).unwrap().as_ref() == Some(&tip);
                trial.until("the same block on all nodes", || others.iter().all(has_it)).await;
            }
            trial.settle(&confirmed).await;
        });
    }
    assert!(lost > 30, "{lost} blocks were not synced");
}

#[test]
fn a_value_costs_one_sync_of_its_author_and_one_of_each_node() {
    simulate(36, || async {
        let mut trial = Trial::new(36, 3, 0).await;
        sleep(Duration::from_secs(2)).await;
        let syncs = |trial: &Trial| [1, 2, 3].map(|number| trial.faults(number).syncs.swap(0, Ordering::Relaxed));
        syncs(&trial);
        let stated = [trial.set_finally(2).await];
        sleep(Duration::from_secs(2)).await;
        assert_eq!(syncs(&trial), [1, 2, 1]);
        trial.settle(&stated).await;
    });
}

/// Have the master, node 1, send a block that it cannot sync. Returns the height before that block.
async fn order_without_sync(trial: &mut Trial) -> u64 {
    trial.watch_disks(&[1, 2, 3]);
    trial.set_finally(2).await;
    sleep(Duration::from_secs(2)).await;
    let master = trial.node(1);
    let height = master.ledger.tip().header.height;
    let last_index = |node: &Cluster| node.raft.metrics().borrow().last_log_index;
    let before = last_index(&master);
    trial.faults(1).cannot_sync.store(true, Ordering::Relaxed);
    master.answer(1, Message::Mine).await.unwrap();
    trial.until("a follower has the entry", || last_index(&trial.node(2)) > before).await;
    height
}

#[test]
fn a_block_is_sent_during_the_sync_of_the_master_and_is_final_only_after_it() {
    simulate(38, || async {
        let mut trial = Trial::new(38, 3, 0).await;
        let height = order_without_sync(&mut trial).await;
        sleep(Duration::from_secs(1)).await;
        assert_eq!([1, 2].map(|number| trial.node(number).ledger.tip().header.height), [height; 2]);
        trial.faults(1).cannot_sync.store(false, Ordering::Relaxed);
        trial.until("it is final", || trial.node(2).ledger.tip().header.height > height).await;
        trial.settle(&[]).await;
    });
}

#[test]
fn a_master_that_has_lost_an_entry_which_it_sent_does_not_continue_its_term() {
    for seed in (crate::seed::seed()..).take(6) {
        simulate(seed, || async move {
            let mut trial = Trial::new(seed, 3, 0).await;
            order_without_sync(&mut trial).await;
            let term = |trial: &Trial| trial.node(1).raft.metrics().borrow().current_term;
            let before = term(&trial);
            trial.cut_power(&[1]).await;
            let stated = [trial.set_finally(1).await];
            assert!(term(&trial) > before);
            trial.settle(&stated).await;
        });
    }
}

#[test]
fn the_only_voter_continues_its_term_after_a_power_cut() {
    simulate(45, || async {
        let mut trial = Trial::new(45, 2, 0).await;
        trial.watch_disks(&[1, 2]);
        let mut stated = vec![trial.set_finally(2).await, trial.set_finally(2).await];
        let term = |trial: &Trial| trial.node(1).raft.metrics().borrow().current_term;
        let before = term(&trial);
        trial.cut_power(&[1]).await;
        stated.push(trial.set_finally(1).await);
        assert_eq!(term(&trial), before);
        trial.settle(&stated).await;
    });
}
