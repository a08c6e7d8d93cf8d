//! A node finds out whether it has every final block, and a voter follows without voting.

use super::mishaps::{has_signed, mend};
use super::*;

fn ask(world: &mut World, place: usize, number: u64) {
    world.machines[place].engine.as_mut().unwrap().ask_newest(number);
    world.poll(place);
}

fn abstain(world: &mut World, place: usize, abstains: bool) {
    world.machines[place].engine.as_mut().unwrap().abstain(abstains);
    world.poll(place);
}

#[test]
fn the_question_needs_two_thirds_of_the_stake_and_makes_no_block() {
    let mut world = World::new(1);
    let height = world.height(4);
    world.kill(0);
    [1, 4].into_iter().for_each(|place| ask(&mut world, place, 1));
    world.run_until(ms(10), |world| world.answered.len() == 2);
    world.kill(1);
    ask(&mut world, 4, 2);
    world.run_for(MINUTE);
    assert!(!world.answered.contains_key(&(4, 2)));
    world.start(1);
    world.run_for(SECOND);
    // The answers of the other two still count.
    world.filter = Box::new(|sent| sent.from < 2 || sent.to < 2);
    ask(&mut world, 4, 2);
    world.run_until(ms(10), |world| world.answered.contains_key(&(4, 2)));
    assert_eq!((world.answered[&(4, 2)], world.votes), (height, 0));
}

#[test]
fn the_answer_waits_for_a_block_that_is_final_on_one_absent_node() {
    let mut world = World::new(1);
    world.filter = Box::new(|sent| match sent.packet.content {
        Content::Blocks(_) | Content::Votes(..) => false,
        _ => sent.to == 1 || signed_in(sent).is_none_or(|one| one.signed.message.kind != MessageKind::Precommit),
    });
    let txid = world.write(1).unwrap();
    world.run_until(SECOND, |world| world.is_final(1, &txid));
    world.kill(1);
    ask(&mut world, 4, 1);
    world.run_for(5 * SECOND);
    assert!(world.answered.is_empty());
    mend(&mut world);
    world.run_until(MINUTE, |world| !world.answered.is_empty());
    assert_eq!(world.answered[&(4, 1)], world.height(1));
}

#[test]
fn a_liar_can_neither_hide_a_block_nor_hold_up_the_answer() {
    for claimed in [0, u64::MAX] {
        let mut world = World::new(1);
        world.filter = Box::new(|sent| sent.to != 4);
        let txid = world.write(1).unwrap();
        world.run_until(SECOND, |world| (0..4).all(|voter| world.is_final(voter, &txid)));
        world.kill(0);
        mend(&mut world);
        ask(&mut world, 4, 1);
        world.inject(1, 4, &Packet { height: claimed, content: Content::Newest(1, claimed > 0) });
        // Answers to an earlier question do not count.
        (2..=4).for_each(|from| world.inject(from, 4, &Packet { height: 0, content: Content::Newest(0, false) }));
        world.run_until(10 * SECOND, |world| !world.answered.is_empty());
        assert_eq!(world.answered[&(4, 1)], world.height(1));
    }
}

#[test]
fn a_voter_that_abstains_follows_and_writes_but_neither_signs_nor_answers() {
    let mut world = World::new(1);
    let first = world.height(4) + 1;
    abstain(&mut world, 0, true);
    for _ in 0..4 {
        let txid = world.write(0).unwrap();
        world.run_until(5 * SECOND, |world| ALL.iter().all(|place| world.is_final(*place, &txid)));
    }
    world.kill(1);
    ask(&mut world, 4, 1);
    world.run_for(SECOND);
    let txid = world.write(2).unwrap();
    world.run_for(MINUTE);
    assert!(world.answered.is_empty() && !world.is_final(2, &txid));
    assert!(!(first..=world.height(4) + 1).any(|height| has_signed(&world, 0, height)));
    abstain(&mut world, 0, false);
    world.run_until(MINUTE, |world| world.is_final(4, &txid));
    ask(&mut world, 4, 1);
    world.run_until(SECOND, |world| !world.answered.is_empty());
}
