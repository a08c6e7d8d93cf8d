//! Locked coins: their weights, their return, and when they burn.

use proptest::prelude::*;

use super::*;
use crate::block::EMISSION;

const BACK: Action = Action::Stake(StakeOp::Back);
const FETCH: Action = Action::Stake(StakeOp::Fetch);

#[test]
fn a_vote_ends_at_once_and_its_coins_return_after_21_days_of_the_blocks() {
    let chain = Staked::new(&[30, 27, 23, 20]);
    assert_refused(chain.state(2, FETCH), "no coins whose vote has ended");
    // The author cannot shorten the time by the date of its statement.
    state(chain.ledger(2), &wallet(2), BACK.into()).unwrap();
    chain.settle();
    assert_eq!(chain.weights(), [20, 0, 20, 20]);
    chain.now_us.set(chain.ledger(1).tip().header.time_us + UNBONDING_US - 1);
    assert_refused(chain.state(2, FETCH), "21 days");
    let early = Draft { time_us: u64::MAX, statement: FETCH.into() };
    chain.ledger(2).submit_own(vec![early], &[]).unwrap();
    chain.settle();
    assert_eq!(chain.ledger(2).pending().count(), 1, "it waits");
    chain.now_us.set(chain.now_us.get() + 1);
    chain.settle();
    assert_eq!(
        (chain.ledger(1).balance(&wallet(2).address()).unwrap(), chain.ledger(1).stake_of(wallet(2).public()).unwrap()),
        (54, None)
    );
    for number in [1, 3] {
        chain.state(number, BACK).unwrap();
        chain.settle();
    }
    assert_refused(chain.state(4, BACK), "the last voter");
    chain.assert_equal();
}

#[test]
fn locked_coins_weigh_only_after_more_than_two_thirds_agree() {
    let chain = Staked::new(&[10; 6]);
    chain.state(6, chain.ledger(6).locking(5).unwrap()).unwrap();
    chain.settle();
    assert_eq!(chain.weights(), [10; 6]);
    let request = chain.with_weights(&[10, 10, 10, 10, 10, 15]);
    assert_refused(chain.decide(&request, &[6, 1, 2, 3]), "more than two thirds");
    chain.state(3, chain.ledger(3).agreement(request.clone(), false).unwrap()).unwrap();
    assert_refused(chain.decide(&request, &[4]), "more than two thirds");
    chain.decide(&request, &[5]).unwrap();
    assert_eq!(chain.ledger(2).voters().unwrap().list[5].weight, 15);
    assert_refused(chain.decide(&chain.with_weights(&[0; 6]), &chain.numbers()), "the last voter");
    chain.assert_equal();
}

#[test]
fn a_double_signature_burns_the_coins_once_also_after_its_machine_has_left() {
    let chain = Staked::new(&[10; 6]);
    let (second, third) = (chain.double_signature(2), chain.double_signature(3));
    chain.state(2, chain.ledger(2).locking(1).unwrap()).unwrap();
    chain.state(3, Statement::Nodes(chain.ledger(3).nodes().unwrap().without(3).unwrap())).unwrap();
    chain.settle();
    assert!(chain.ledger(1).stake_of(wallet(3).public()).unwrap().unwrap().back_us.is_some());
    for double in [&second, &third] {
        [1, 4].into_iter().for_each(|number| _ = chain.state(number, evidence(double.clone())).unwrap());
    }
    chain.settle();
    assert_eq!(chain.weights(), [10, 0, 10, 10, 10]);
    assert_eq!([2, 3].map(|number| chain.ledger(1).stake_of(wallet(number).public()).unwrap()), [None, None]);
    chain.state(2, chain.ledger(2).locking(9).unwrap()).unwrap();
    chain.decide(&chain.with_weights(&[10, 9, 10, 10, 10]), &[1, 4, 5]).unwrap();
    assert_refused(chain.state(1, evidence(second)), "locked before it signed");
    chain.assert_equal();
}

#[test]
fn nothing_that_an_honest_voter_signs_is_evidence() {
    let chain = Staked::new(&[10; 4]);
    let good = chain.double_signature(2);
    let ([first, second], other) = (good.messages, Hash([9; 32]));
    let with = |messages: [Message; 2]| DoubleSignature::new(good.key, messages.map(|one| one.sign(&cosigner(2))));
    for message in [
        first.message,
        Message { round: 1, ..second.message },
        Message { height: second.message.height + 1, ..second.message },
        Message { kind: MessageKind::Precommit, ..second.message },
        Message { voters: other, ..second.message },
        Message { chain: other, ..second.message },
    ] {
        assert_refused(chain.state(1, evidence(with([first.message, message]))), "an honest voter");
    }
    let elsewhere = with([first, second].map(|one| Message { chain: other, ..one.message }));
    let framed = DoubleSignature::new(good.key, [first, second.message.sign(&cosigner(1))]);
    for double in [elsewhere, framed] {
        chain.assert_invalid(chain.forged(1, Body::Action(evidence(double))), "has not signed both");
    }
}

#[test]
fn a_member_with_many_small_machines_gains_nothing_when_one_of_them_withdraws() {
    let chain = Staked::new(&[33, 33, 29, 1, 1, 1, 1, 1]);
    chain.state(8, BACK).unwrap();
    chain.settle();
    assert_eq!(chain.weights(), [32, 32, 29, 1, 1, 1, 1, 0]);
}

proptest! {
    #[test]
    fn withdrawals_never_give_a_third_to_those_who_had_less(weights in prop::collection::vec((1..200u64, any::<bool>()), 4..12), leaving: u16) {
        let mut nodes = super::super::merged::nodes(&(1..=weights.len() as u64).collect::<Vec<_>>());
        nodes.list.iter_mut().zip(&weights).for_each(|(node, (weight, _))| node.stake = *weight);
        let mut nodes = nodes.balanced();
        let is_liar = |node: &crate::NodeRecord| weights[node.number as usize - 1].1 && node.stake < 60;
        let liars: Vec<u64> = nodes.voters().filter(|node| is_liar(node)).map(|node| node.number).collect();
        let has_third = |nodes: &Nodes, of: &[u64]| {
            3 * nodes.voters().filter(|node| of.contains(&node.number)).map(|node| node.stake).sum::<u64>()
                >= nodes.voters().map(|node| node.stake).sum()
        };
        let had_third = has_third(&nodes, &liars);
        for number in liars.iter().filter(|number| leaving >> **number & 1 == 1 && !had_third) {
            nodes = nodes.without(*number).unwrap();
            prop_assert!(!has_third(&nodes, &liars), "{nodes:?}");
        }
        prop_assert!(nodes.voters().count() < 4 || nodes.voters().all(|node| !has_third(&nodes, &[node.number])));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn coins_are_free_locked_or_burned(steps in prop::collection::vec((1..=5u64, 0..8u8, 1..30u64), 10..40)) {
        let chain = Staked::new(&[30, 27, 23, 20, 20]);
        let ledger = chain.ledger(1);
        let created = EMISSION + REWARD * ledger.tip().header.height;
        let locked = |number| ledger.stake_of(wallet(number).public()).unwrap().map_or(0, |stake| stake.coins);
        let mut burned = 0;
        for (number, what, amount) in steps {
            let _may_be_refused = match what {
                0 => chain.send(number, amount % 5 + 1, amount),
                1 => chain.ledger(number).locking(amount).and_then(|lock| chain.state(number, lock)),
                2 => chain.state(number, BACK),
                3 => chain.state(number, FETCH),
                4 => {
                    chain.settle();
                    let (coins, stated) = (locked(number), chain.state(1, evidence(chain.double_signature(number))));
                    burned += if stated.is_ok() { coins } else { 0 };
                    chain.settle();
                    stated
                }
                5 => {
                    chain.now_us.set(chain.now_us.get() + amount * DAY_US);
                    chain.state(number, Statement::Skip)
                }
                _ => {
                    chain.settle();
                    continue;
                }
            };
        }
        chain.settle();
        let held: u64 = (1..=5).map(|number| locked(number) + ledger.balance(&wallet(number).address()).unwrap()).sum();
        prop_assert_eq!(held + burned, created);
        chain.assert_equal();
    }
}
