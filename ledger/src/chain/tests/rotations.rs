//! A wallet gets a new key: it keeps all that it has, and the old key can do nothing.

use super::merged::{Cluster, create_as, open, state, wallet};
use super::*;
use crate::Handover;

/// Give the ledger's own wallet the key with this number.
pub(super) fn rotate(ledger: &Ledger, number: u64) -> Result<TxId> {
    let old = ledger.signer()?;
    ledger.hold_key(wallet(number));
    state(ledger, &old, Statement::Rotate(Handover::sign(&old, &wallet(number))))
}

fn pay(ledger: &Ledger, from: u64, to: u64, amount: u64) -> Result<TxId> {
    let draft = ledger.draft_transfer(wallet(from).public(), wallet(to).address(), amount)?;
    ledger.submit_transfer(draft.signed_by(&wallet(from)))
}

#[test]
fn coins_at_every_address_of_a_wallet_obey_only_its_newest_key() {
    let Fixture { ledger, .. } = Fixture::new();
    let hand = |old, new| state(&ledger, &wallet(1), Statement::Rotate(Handover::sign(&wallet(old), &wallet(new))));
    pay(&ledger, 1, 20, 5).unwrap();
    hand(20, 21).unwrap();
    hand(21, 22).unwrap();
    for number in 20..=22 {
        pay(&ledger, 1, number, 1).unwrap();
    }
    assert_eq!(ledger.balance(&wallet(20).address()).unwrap(), 8);
    assert!(pay(&ledger, 20, 1, 1).is_err() && pay(&ledger, 21, 1, 1).is_err());
    pay(&ledger, 22, 1, 8).unwrap();
    for (old, new) in [(20, 21), (20, 23), (22, 20), (22, 22), (22, 1), (30, 22)] {
        assert!(hand(old, new).is_err(), "{old} to {new}");
    }
    let mut forged = Handover::sign(&wallet(30), &wallet(31));
    forged.old = *wallet(22).public();
    assert!(state(&ledger, &wallet(1), Statement::Rotate(forged)).is_err());
    let handovers = ledger.handovers(wallet(22).public()).unwrap();
    assert_eq!(Handover::follow(wallet(20).public(), &handovers), Some(*wallet(22).public()));
    ledger.seal(u64::MAX).unwrap();
    assert_clean(&ledger);
}

#[test]
fn after_a_crash_at_any_write_the_node_signs_with_the_right_key() {
    let Fixture { store, bucket, .. } = Fixture::new();
    let work = |ledger: &Ledger| {
        ledger.submit_own(vec![drafted(bucket, 1, put("a", 1))], &[])?;
        ledger.seal(u64::MAX)
    };
    for unsynced in [Unsynced::Kept, Unsynced::Lost] {
        for writes in 0.. {
            let crashing = Arc::new(CrashStore::new(store.rows(), writes));
            let ledger = Ledger::open_store(crashing.clone(), options()).unwrap();
            let is_whole = rotate(&ledger, 11).and_then(|_| work(&ledger)).and_then(|_| work(&ledger)).is_ok();
            let (ledger, store) = open(crashing.restart(unsynced), 1);
            ledger.hold_key(wallet(11));
            work(&ledger).unwrap();
            assert_clean(&ledger);
            if is_whole {
                assert_eq!(work(&open(store.rows(), 11).0).unwrap().unwrap().header.sealer, *wallet(11).public());
                let (stolen, _) = open(store.rows(), 1);
                assert!(work(&stolen).is_err() && stolen.seal_always(0).is_err());
                break;
            }
        }
    }
}

#[test]
fn a_block_of_a_retired_key_is_refused_by_the_others_and_found_by_the_check() {
    let cluster = Cluster::new(2);
    let by_another = Statement::Rotate(Handover::sign(&wallet(2), &wallet(12)));
    assert!(state(cluster.ledger(1), &wallet(1), by_another).is_err());
    for number in 1..=2 {
        rotate(cluster.ledger(number), 10 + number).unwrap();
        create_as(cluster.ledger(number), &wallet(10 + number), &format!("of{number}"));
    }
    cluster.settle();
    assert_eq!(cluster.ledger(1).bucket_named("of2").unwrap().unwrap().record.owner, *wallet(2).public());
    let good = cluster.ledger(2).propose(&[], true).unwrap().unwrap();
    let header = crate::Header { sealer: *wallet(2).public(), ..good.block.header.clone() };
    let block = Block::sign(crate::mine::stamp(header), &wallet(2));
    assert!(cluster.ledger(1).adopt(&MergedBlock { block: block.clone(), ..good.clone() }, &[]).is_err());
    cluster.ledger(1).adopt(&good, &[]).unwrap();
    assert_clean(cluster.ledger(1));
    let mut batch = Batch::default();
    batch.put(Column::Blocks, block.header.height.to_be_bytes(), block.to_bytes());
    cluster.ledger(1).store.write(batch, SyncMode::Synced).unwrap();
    let report = cluster.ledger(1).fsck(&mut |_| ControlFlow::Continue(())).unwrap();
    assert!(report.problems.iter().any(|found| found.problem.contains("sealer")), "{report:?}");
}

#[test]
fn what_an_old_key_signs_on_another_node_at_that_moment_never_reaches_the_chain() {
    let cluster = Cluster::new(2);
    pay(cluster.ledger(1), 1, 20, 5).unwrap();
    cluster.settle();
    let hand = |node, new| {
        state(cluster.ledger(node), &wallet(node), Statement::Rotate(Handover::sign(&wallet(20), &wallet(new))))
            .unwrap()
    };
    hand(1, 21);
    let late = [pay(cluster.ledger(2), 20, 30, 1).unwrap(), create_as(cluster.ledger(2), &wallet(20), "late")];
    hand(2, 22);
    pay(cluster.ledger(2), 22, 30, 1).unwrap();
    cluster.settle();
    assert!(late.iter().all(|txid| cluster.ledger(2).transaction(txid).unwrap().is_none()));
    assert_eq!(cluster.ledger(2).present_key(wallet(20).public()).unwrap(), *wallet(21).public());
    assert_eq!(cluster.ledger(2).balance(&wallet(21).address()).unwrap(), 5);
}
