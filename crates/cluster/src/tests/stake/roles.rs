//! Voters give up their votes, get them back and lose their journals, on slow lines. The world notices if one of them signs twice.

use wizefs_ledger::stake::{Action, Request, StakeOp};

use super::world::state;
use super::*;

fn state_finally(world: &mut World, place: usize, statement: impl Into<wizefs_ledger::Statement>) {
    let txid = state(world.ledger(place), statement).unwrap();
    world.hand_in(place);
    world.run_until(2 * MINUTE, |world| ALL.iter().all(|place| world.is_final(*place, &txid)));
}

fn give_up_and_return(world: &mut World, place: usize) {
    state_finally(world, place, Action::Stake(StakeOp::Back));
    let lock = world.ledger(place).locking(1).unwrap();
    state_finally(world, place, lock);

    let mut requests = world.ledger(0).requested_weights().unwrap().into_iter().map(|open| open.request);
    let request =
        requests.find(|request| matches!(request, Request::Nodes(nodes) if nodes.voters().count() == 4)).unwrap();
    for voter in (0..4).filter(|voter| *voter != place) {
        let agreement = world.ledger(voter).agreement(request.clone(), true).unwrap();
        state_finally(world, voter, agreement);
    }
    state_finally(world, place, request);
}

/// Restart a voter without its journal. It abstains until its next statement is final.
fn lose_journal(world: &mut World, place: usize) {
    world.kill(place);
    world.ledger(place).clear_local(crate::stake::journal::ROWS).unwrap();
    world.start(place);
    world.machines[place].engine.as_mut().unwrap().abstain(true);
    state_finally(world, place, wizefs_ledger::Statement::Skip);
    world.machines[place].engine.as_mut().unwrap().abstain(false);
}

#[test]
fn random_changes_of_role_lose_no_change_and_burn_no_stake() {
    for_each_seed(|seed| {
        let mut world = World::new(seed);
        world.rate = Some(lines::ONE_MBIT / world.chance.gen_range(1.0..4.0));
        world.delay = ms(world.chance.gen_range(2..100));
        world.loss = 0.02;

        let mut stated = Vec::new();
        for _ in 0..3 {
            let [writer, place, count] = [5, 4, 25].map(|end| world.chance.gen_range(0..end));
            stated.extend(world.write_many(writer, count));
            let pause = ms(world.chance.gen_range(0..500));
            world.run_for(pause);

            match world.chance.gen_range(0..3) {
                0 => give_up_and_return(&mut world, place),
                1 => lose_journal(&mut world, place),
                _ => {
                    world.cut_power(place);
                    world.start(place);
                }
            }
        }

        world.expect_rest(&ALL, 2 * MINUTE);
        assert!(stated.iter().all(|txid| world.is_final(4, txid)));
        assert_eq!(world.ledger(4).voters().unwrap().list.len(), 4);
    });
}
