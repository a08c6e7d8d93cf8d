//! Counts the messages, syncs and scans that a write and catching up need.

use tokio::time::sleep;

use super::*;
use crate::log::{pack, unpack};
use crate::network::{ATTACHED_BYTES, unpack_append};
use wizefs_ledger::Pair;

impl Trial {
    /// Count the messages of one kind that were sent since the list was cleared.
    fn count(&self, is_counted: impl Fn(u64, &Message) -> bool) -> usize {
        self.world.sent.lock().iter().filter(|(to, message)| is_counted(*to, message)).count()
    }

    /// Have the master order empty blocks, and wait for them.
    async fn mine(&self, blocks: u64) {
        let master = self.node(1);
        for _ in 0..blocks {
            let mut grown = master.chain.grown.subscribe();
            master.answer(1, Message::Mine).await.unwrap();
            grown.changed().await.unwrap();
        }
    }
}

#[test]
fn a_small_block_travels_with_its_entry_and_a_large_one_before_it() {
    simulate(20, || async {
        let mut trial = Trial::new(20, 3, 0).await;
        sleep(Duration::from_secs(2)).await;
        trial.world.sent.lock().clear();
        let scans = |trial: &Trial| [1, 2, 3].map(|number| trial.faults(number).scans.load(Ordering::Relaxed));
        let before = scans(&trial);
        let mut stated = vec![trial.create_finally(2).await];
        sleep(Duration::from_secs(2)).await;
        let is_block = |_, message: &Message| matches!(message, Message::Block(_) | Message::GetBlock(_));
        assert_eq!((trial.count(is_block), scans(&trial)), (0, before));
        let author = trial.node(2);
        // The first blocks are small, because the window has to open.
        for pair in Pair::setting(b"large", Some(&vec![7; 3 * ATTACHED_BYTES])).unwrap() {
            stated.extend(trial.state(&author.ledger, 2, Statement::KeyValue(pair)));
        }
        stated.push(trial.create_finally(2).await);
        assert_eq!(trial.count(|_, message| matches!(message, Message::Block(_))), 2);
        trial.settle(&stated).await;
        for Running { node, .. } in trial.world.running.lock().values() {
            assert_eq!(Blocks::load(&node.ledger).unwrap().settled(u64::MAX), [], "no kept block is left");
        }
    });
}

#[test]
fn entries_are_understood_only_with_their_attachment() {
    simulate(21, || async {
        let mut trial = Trial::new(21, 3, 0).await;
        trial.create_finally(2).await;
        let sent = trial.world.sent.lock().clone();
        let mut attached = 0;
        for (_, message) in sent {
            let Message::Append(bytes) = message else { continue };
            attached += unpack_append(&bytes).unwrap().1.blocks.len();
            let plain = pack(&unpack::<openraft::raft::AppendEntriesRequest<Types>>(&bytes).unwrap());
            assert!(unpack_append(&plain).is_err());
        }
        assert!(attached > 0);
    });
}

#[test]
fn a_node_that_was_away_gets_many_blocks_in_one_answer() {
    simulate(22, || async {
        let mut trial = Trial::new(22, 3, 0).await;
        trial.kill(3).await;
        trial.mine(40).await;
        trial.world.sent.lock().clear();
        trial.start_again(3).await;
        trial.settle(&[]).await;
        let fetches = trial.count(|_, message| matches!(message, Message::GetBlock(_) | Message::GetBlocks(_)));
        assert_eq!(fetches, 1);
    });
}

#[test]
fn a_node_that_needs_several_answers_asks_for_each_once() {
    simulate(27, || async {
        let mut trial = Trial::new(27, 3, 0).await;
        trial.kill(3).await;
        let (author, mut stated) = (trial.node(2), Vec::new());
        for key in 0..40_u8 {
            for pair in Pair::setting(&[key], Some(&vec![key; 59_000])).unwrap() {
                stated.extend(trial.state(&author.ledger, 2, Statement::KeyValue(pair)));
            }
            stated.push(trial.create_finally(2).await);
        }
        trial.world.sent.lock().clear();
        trial.start_again(3).await;
        trial.settle(&stated).await;
        let sent = trial.world.sent.lock().clone();
        let asked = |(_, message)| if let Message::GetBlocks(after) = message { Some(after) } else { None };
        let heights: Vec<u64> = sent.into_iter().filter_map(asked).collect();
        assert!(heights.len() > 1 && heights.is_sorted_by(|one, next| one < next), "{heights:?}");
    });
}

#[test]
fn a_master_calls_a_node_that_is_away_for_long_a_few_times_a_second() {
    simulate(23, || async {
        let mut trial = Trial::new(23, 3, 0).await;
        trial.kill(3).await;
        trial.mine(520).await;
        sleep(Duration::from_secs(1)).await;
        trial.world.sent.lock().clear();
        sleep(Duration::from_secs(10)).await;
        assert!(trial.count(|_, message| matches!(message, Message::CatchUp(_))) > 0, "the log is too short for it");
        assert!(trial.count(|to, _| to == 3) < 70, "{}", trial.count(|to, _| to == 3));
        trial.settle(&[]).await;
    });
}

#[test]
fn a_statement_that_came_too_late_is_skipped_without_a_timeout() {
    simulate(37, || async {
        let mut trial = Trial::new(37, 3, 0).await;
        let nodes = [2, 3].map(|number| trial.node(number));
        for node in &nodes {
            let same = Statement::CreateBucket { name: Label::new("same").unwrap(), kind: BucketKind::Loopback };
            trial.state(&node.ledger, node.number(), same).unwrap();
            node.order(u64::MAX, Duration::ZERO);
        }
        let begun = tokio::time::Instant::now();
        trial.until("nothing is pending", || nodes.iter().all(|node| node.ledger.pending().count() == 0)).await;
        assert!(begun.elapsed() < Timing::default().again, "{:?}", begun.elapsed());
        trial.settle(&[]).await;
    });
}

#[test]
fn a_write_reads_no_entry_back_from_the_disk() {
    simulate(24, || async {
        let mut trial = Trial::new(24, 3, 0).await;
        trial.create_finally(2).await;
        sleep(Duration::from_secs(2)).await;
        let reads = |trial: &Trial| [1, 2, 3].map(|number| trial.faults(number).log_reads.swap(0, Ordering::Relaxed));
        reads(&trial);
        let stated = [trial.create_finally(2).await];
        sleep(Duration::from_secs(2)).await;
        assert_eq!(reads(&trial), [0, 0, 0]);
        trial.settle(&stated).await;
    });
}

#[test]
fn a_master_calls_a_node_that_was_away_as_soon_as_it_greets() {
    // After 520 blocks, the log is too short for the node.
    for blocks in [3, 520] {
        simulate(25, || async move {
            let mut trial = Trial::new(25, 3, 0).await;
            trial.kill(3).await;
            trial.mine(blocks).await;
            sleep(Duration::from_secs(2)).await;
            trial.world.sent.lock().clear();
            for _ in 0..500 {
                trial.node(1).note_greeting(3);
                sleep(Duration::from_millis(20)).await;
            }
            let calls = trial.count(|to, _| to == 3);
            assert!(calls > 200, "{calls} calls in 10 s, and about 40 without greetings");
            trial.settle(&[]).await;
        });
    }
}

#[test]
fn a_block_reads_the_rows_of_its_author_once() {
    simulate(26, || async {
        let mut trial = Trial::new(26, 3, 0).await;
        let author = trial.node(2);
        for key in 0..200_u8 {
            let pair = Pair::setting(&[key], Some(b"value")).unwrap().remove(0);
            trial.state(&author.ledger, 2, Statement::KeyValue(pair)).unwrap();
        }
        let reads = |trial: &Trial| [1, 3].map(|number| trial.faults(number).state_reads.swap(0, Ordering::Relaxed));
        reads(&trial);
        let stated = [trial.create_finally(2).await];
        sleep(Duration::from_secs(2)).await;
        let reads = reads(&trial);
        assert!(reads.iter().all(|reads| *reads < 250), "{reads:?} for 200 keys");
        trial.settle(&stated).await;
    });
}

#[test]
fn many_changes_cross_a_slow_line_once_and_hold_up_nobody() {
    simulate(1, || async {
        let mut trial = Trial::new(1, 3, 0).await;
        *trial.world.rate.lock() = Some(125_000.0);
        let stated: Vec<TxId> = (0..2000).map(|_| trial.create(2).unwrap()).collect();
        let bytes: usize = trial.node(2).ledger.lane(u64::MAX).iter().map(Vec::len).sum();

        while trial.node(2).ledger.pending().count() > 0 {
            let begun = tokio::time::Instant::now();
            trial.create_finally(3).await;
            assert!(begun.elapsed() < Duration::from_secs(5), "{:?}", begun.elapsed());
        }

        // They go to the master, and from there to two nodes.
        let sent: usize = trial.world.sent.lock().iter().map(|(_, message)| size_of_message(message)).sum();
        assert!(sent < 4 * bytes, "{sent} for {bytes}");
        trial.settle(&stated[1990..]).await;
    });
}
