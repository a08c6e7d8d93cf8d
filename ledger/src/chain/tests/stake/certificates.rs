//! A block is final only with the precommits of more than two thirds of the stake, and only if it is valid.

use super::*;
use crate::chain::certified::{certificate_key, voters_key};
use crate::store::{Batch, SyncMode};

fn with_header(merged: &MergedBlock, sealer: u64, change: impl Fn(&mut Header)) -> MergedBlock {
    let mut header = Header { sealer: *wallet(sealer).public(), ..merged.block.header.clone() };
    change(&mut header);
    MergedBlock { block: Block::sign(header, &wallet(sealer)), transactions: merged.transactions.clone() }
}

#[test]
fn only_more_than_two_thirds_for_exactly_this_block_make_it_final() {
    let chain = Staked::new(&[10; 6]);
    chain.state(1, Statement::Skip).unwrap();
    let (merged, value) = chain.propose(&chain.lanes()).unwrap();
    let (good, five) = (chain.precommit(value), [0, 1, 2, 3, 5]);
    let adopt = |certificate| chain.ledger(2).adopt_certified(&merged, &certificate, &[]);
    assert_refused(chain.ledger(2).adopt(&merged, &[]), "no certificate");
    assert_refused(chain.ledger(2).adopt_all(std::slice::from_ref(&merged)), "no certificate");
    let by_master = with_header(&merged, 1, |one| one.certificate = crate::block::CertificateKind::Raft);
    assert!(!by_master.block.header.is_staked());
    assert_refused(chain.ledger(2).adopt(&by_master, &[]), "may not seal");
    assert_refused(adopt(chain.certificate(good, &five[..4])), "more than two thirds");
    assert_refused(adopt(chain.certificate(good, &[0, 1, 2, 3, 3])), "each voter once");
    let mut stranger = chain.certificate(good, &five);
    stranger.signatures.push((6, good.sign(&cosigner(7)).signature));
    assert_refused(adopt(stranger), "not valid");
    let other = Hash([9; 32]);
    for wrong in [
        Message { round: 1, ..good },
        Message { height: good.height + 1, ..good },
        Message { chain: other, ..good },
        Message { voters: other, ..good },
        Message { kind: MessageKind::Prevote, ..good },
        Message { value: None, ..good },
        Message { value: Some(merged.block.hash()), ..good },
    ] {
        assert_refused(adopt(chain.certificate(wrong, &five)), "not valid");
    }
    let certificate = chain.certificate(good, &five);
    assert!(matches!(adopt(certificate.clone()), Ok(Adopted::Written(_))));
    let sent = chain.ledger(2).final_at(good.height).unwrap().unwrap();
    assert_eq!(sent, FinalBlock::new(merged.clone(), certificate));
    let sent: FinalBlock = crate::codec::decode(&encode(&sent)).unwrap();
    assert!(matches!(chain.ledger(3).adopt_final(&[sent]), Ok(Adopted::Written(_))));
    let before = chain.ledger(2).final_at(good.height - 1).unwrap().unwrap();
    assert_eq!(encode(&before), before.merged.to_bytes(), "a block without a certificate is sent as before");
}

#[test]
fn a_block_is_not_empty_or_large_and_has_a_voter_as_its_sealer() {
    let chain = Staked::new(&[10; 5]);
    chain.state(5, Action::Stake(StakeOp::Back)).unwrap();
    chain.settle();
    assert!(chain.propose(&[]).is_none());
    chain.state(1, Statement::Skip).unwrap();
    let (merged, _) = chain.propose(&chain.lanes()).unwrap();
    let check = |merged| chain.ledger(2).check_proposal(&merged);
    assert_refused(check(with_header(&merged, 5, |_| ())), "may not seal");
    assert_refused(
        check(MergedBlock { transactions: Vec::new(), ..with_header(&merged, 1, |one| one.count = 1) }),
        "never empty",
    );
    assert_refused(
        check(MergedBlock { transactions: vec![merged.transactions[0].clone(); 1025], ..merged.clone() }),
        "more transactions",
    );
    assert_refused(check(with_header(&merged, 1, |one| one.state_root = Hash::ZERO)), "does not match");
    assert_refused(check(with_header(&merged, 1, |one| one.time_us -= 1)), "earlier than");
}

#[test]
fn the_first_block_ends_a_wrong_date_from_before_the_switch() {
    let chain = Staked::new(&[10; 4]);
    chain.now_us.set(chain.now_us.get() - 365 * DAY_US);
    chain.state(1, Statement::Skip).unwrap();
    chain.settle();
    assert_eq!(chain.ledger(2).tip().header.time_us, chain.now_us.get());
    chain.assert_equal();
}

#[test]
fn a_certificate_names_the_next_voters() {
    let chain = Staked::new(&[10; 5]);
    let before = chain.ledger(1).voters().unwrap();
    chain.state(2, Action::Stake(StakeOp::Back)).unwrap();
    let (merged, value) = chain.propose(&chain.lanes()).unwrap();
    chain.settle();
    let after = chain.ledger(1).voters().unwrap();
    assert_eq!((after.list.len(), after.since), (4, merged.block.header.log_size));
    assert!(value == after.value_of(&merged.block.hash()) && value != before.value_of(&merged.block.hash()));
}

#[test]
fn a_check_finds_wrong_certificates_and_voters() {
    let chain = Staked::new(&[10; 4]);
    let switch = chain.ledger(1).tip().header.height;
    for _ in 0..2 {
        chain.state(1, Statement::Skip).unwrap();
        chain.settle();
    }
    let row = |key: Vec<u8>| crate::store::Read::get(&*chain.nodes[0].1, Column::Meta, &key).unwrap();
    let later = Voters { since: 1, ..chain.ledger(1).voters().unwrap() };
    for (key, value, why) in [
        (certificate_key(switch + 1), None, "missing"),
        (certificate_key(switch + 1), row(certificate_key(switch + 2)), "not valid"),
        (voters_key(switch), Some(encode(&later)), "do not follow"),
        (voters_key(switch + 1), Some(encode(&later)), "belong to no block"),
    ] {
        let (ledger, store) = open(chain.nodes[0].1.rows(), 1);
        store.write(Batch { rows: vec![(Column::Meta, key, value)] }, SyncMode::Synced).unwrap();
        let report = ledger.fsck(&mut |_| ControlFlow::Continue(())).unwrap();
        assert!(matches!(&report.problems[..], [one] if one.problem.contains(why)), "{:?}", report.problems);
    }
}

#[test]
fn a_survivor_continues_alone_and_the_others_refuse_that() {
    let chain = Staked::new(&[10; 4]);
    let mut alone = chain.ledger(1).nodes().unwrap();
    (alone.epoch, alone.list) = (1, vec![crate::NodeRecord { stake: 0, ..alone.list[3].clone() }]);
    chain.assert_invalid(chain.forged(4, Body::Nodes(alone)), "must agree");
    create_as(chain.ledger(4), &wallet(4), "pending");
    chain.state(4, chain.ledger(4).locking(3).unwrap()).unwrap();
    let height = chain.ledger(4).recover(now_us()).unwrap().header.height;
    assert_eq!((chain.ledger(4).voters(), chain.ledger(4).standing()), (None, Standing::Alone));
    assert_refused(chain.ledger(1).adopt_final(&[chain.ledger(4).final_at(height).unwrap().unwrap()]), "may not seal");
    chain.ledger(4).seal_always(u64::MAX).unwrap();
    assert_clean(&open_again(&chain, 4));
}
