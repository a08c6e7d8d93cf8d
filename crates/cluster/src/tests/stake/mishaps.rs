//! Honest voters whose disks, clocks and networks fail. The world notices if one of them signs twice.

use std::sync::atomic::Ordering;

use super::*;

fn cut_all(world: &mut World) {
    world.filter = Box::new(|_| false);
}

pub(super) fn mend(world: &mut World) {
    world.filter = Box::new(|_| true);
}

pub(super) fn has_signed(world: &World, place: usize, height: u64) -> bool {
    world.signatures.keys().any(|key| (key.0, key.1) == (height, place as u64 + 1))
}

#[test]
fn a_voter_whose_disk_fails_sends_no_vote_and_returns_with_its_disk() {
    for is_full in [true, false] {
        let mut world = World::new(1);
        let (place, height) = (world.proposer(0), world.height(4) + 1);
        let faults = world.machines[place].faults.clone();
        *faults.lasting.lock() = is_full.then_some(StoreError::Full);
        faults.cannot_sync.store(!is_full, Ordering::Relaxed);
        let txid = world.write(4).unwrap();
        world.run_until(ms(900), |world| world.machines[place].engine.as_ref().unwrap().trouble().is_some());
        world.run_until(5 * SECOND, |world| world.is_final(4, &txid));
        assert!(!has_signed(&world, place, height));
        *faults.lasting.lock() = None;
        if !is_full {
            world.cut_power(place);
            world.start(place);
        }
        world.kill((place + 1) % 4);
        let txid = world.write(4).unwrap();
        world.run_until(10 * SECOND, |world| world.is_final(4, &txid));
    }
}

#[test]
fn a_proposer_that_loses_power_proposes_no_second_block() {
    let mut world = World::new(1);
    let place = world.proposer(0);
    world.filter = Box::new(|sent| {
        sent.packet.content.voted_height().is_none() && !matches!(sent.packet.content, Content::Piece(_))
    });
    world.write(place).unwrap();
    world.cut_power(place);
    world.start(place);
    world.write(place).unwrap();
    world.run_for(ms(500));
    mend(&mut world);
    world.expect_rest(&ALL, MINUTE);
}

#[test]
fn a_block_that_was_final_on_one_node_survives_a_power_cut_of_all() {
    let mut world = World::new(1);
    world.filter = Box::new(|sent| {
        sent.to == 1 || signed_in(sent).is_none_or(|one| one.signed.message.kind != MessageKind::Precommit)
    });
    let txid = world.write(1).unwrap();
    world.run_until(SECOND, |world| world.is_final(1, &txid));
    ALL.into_iter().for_each(|place| world.cut_power(place));
    world.run_for(60 * MINUTE);
    mend(&mut world);
    [0, 2, 3, 4].into_iter().for_each(|place| world.start(place));
    world.write(2).unwrap();
    world.run_until(5 * SECOND, |world| world.is_final(4, &txid));
    world.start(1);
    world.expect_rest(&ALL, MINUTE);
}

#[test]
fn a_voter_with_an_old_image_of_its_disk_does_not_vote_on_old_heights() {
    let mut world = World::new(1);
    let place = world.proposer(0);
    let image = world.machines[place].store.rows();
    world.write(4).unwrap();
    world.run_for(SECOND);
    world.restore(place, image);
    world.filter = Box::new(|sent| !matches!(sent.packet.content, Content::Blocks(_)));
    world.start(place);
    world.write(place).unwrap();
    world.run_for(5 * SECOND);
    mend(&mut world);
    world.expect_rest(&ALL, MINUTE);
    world.kill((place + 1) % 4);
    let txid = world.write(4).unwrap();
    world.run_until(SECOND, |world| world.is_final(4, &txid));
}

#[test]
fn voters_that_are_bound_to_a_block_finish_it_after_an_outage_of_an_hour() {
    let mut world = World::new(1);
    let [first, _, third, fourth] = [0, 1, 2, 3].map(|round| world.proposer(round));
    // The first two see enough prevotes for the block. The fourth never gets it, and the third misses one prevote.
    world.filter = Box::new(move |sent| match signed_in(sent).map(|one| one.signed.message) {
        Some(message) if message.round > 0 => false,
        Some(message) if message.kind == MessageKind::Proposal => sent.to != fourth,
        Some(message) if message.kind == MessageKind::Prevote => {
            sent.from != first || (sent.to != third && sent.to != fourth)
        }
        _ => true,
    });
    let txid = world.write(first).unwrap();
    let time_us = world.clock(first).unix_us;
    world.run_for(3 * SECOND);
    cut_all(&mut world);
    world.run_for(60 * MINUTE);
    mend(&mut world);
    world.run_until(10 * SECOND, |world| world.is_final(4, &txid));
    assert_eq!(world.ledger(4).tip().header.time_us, time_us, "it is the block of the first round");
}

#[test]
fn the_others_wait_only_once_for_a_proposer_that_is_off() {
    let mut world = World::new(1);
    let off = world.proposer(0);
    world.kill(off);
    for turn in 0..12 {
        let place = (off + 1 + turn % 3) % 4;
        let txid = world.write(place).unwrap();
        // The others notice it only when they send something.
        world.run_until(ms(if turn == 0 { 1100 } else { 60 }), |world| world.is_final(place, &txid));
    }
}

#[test]
fn two_voters_return_after_an_hour_and_a_block_comes_within_five_seconds() {
    for away in [[0, 1], [1, 2], [2, 3], [3, 0]] {
        let mut world = World::new(1);
        away.into_iter().for_each(|place| world.cut_power(place));
        let txid = world.write(4).unwrap();
        world.run_for(60 * MINUTE);
        assert!(!world.is_final(4, &txid));
        away.into_iter().for_each(|place| world.start(place));
        world.run_until(5 * SECOND, |world| world.is_final(4, &txid));
    }
}

#[test]
fn a_voter_with_a_wrong_clock_dates_no_block_and_still_follows() {
    let mut world = World::new(1);
    world.machines[2].skew_us = 365 * 86_400_000_000;
    for _ in 0..8 {
        let txid = world.write(2).unwrap();
        world.run_until(3 * SECOND, |world| world.is_final(2, &txid));
        assert!(world.ledger(2).tip().header.time_us <= world.clock(0).unix_us);
    }
}

#[test]
fn the_chain_goes_on_after_all_clocks_were_ahead_and_no_voter_can_date_a_block_later() {
    const DAY_US: i64 = 86_400_000_000;
    let mut world = World::new(1);
    world.machines.iter_mut().for_each(|machine| machine.skew_us = DAY_US);
    let txid = world.write(0).unwrap();
    world.run_until(SECOND, |world| world.is_final(0, &txid));
    let wrong_us = world.ledger(0).tip().header.time_us;

    world.machines[1..].iter_mut().for_each(|machine| machine.skew_us = 0);
    world.run_for(SECOND);
    for _ in 0..5 {
        let txid = world.write(1).unwrap();
        world.run_until(3 * SECOND, |world| world.is_final(1, &txid));
        assert_eq!(world.ledger(1).tip().header.time_us, wrong_us);
    }
}

#[test]
fn a_block_that_was_reported_and_then_lost_with_the_power_holds_up_nobody() {
    let mut world = World::new(1);
    let is_precommit =
        |sent: &Sent| signed_in(sent).is_some_and(|one| one.signed.message.kind == MessageKind::Precommit);
    world.filter = Box::new(move |sent| {
        (sent.to == 1 || !is_precommit(sent)) && !matches!(sent.packet.content, Content::Blocks(_))
    });
    let txid = world.write(1).unwrap();
    world.run_until(SECOND, |world| world.is_final(1, &txid));
    [0, 2].into_iter().for_each(|place| world.kill(place));
    world.start(2);
    world.run_for(SECOND);
    world.cut_power(1);
    world.start(1);
    assert!(!world.is_final(1, &txid));
    mend(&mut world);
    world.run_until(10 * SECOND, |world| world.is_final(4, &txid));
}

#[test]
fn a_node_without_a_vote_learns_that_it_has_left_and_gets_no_later_block() {
    let mut world = World::new(1);
    let height = world.height(4) + 1;
    world::state(
        world.ledger(4),
        wizefs_ledger::Statement::Nodes(world.ledger(4).nodes().unwrap().without(5).unwrap()),
    )
    .unwrap();
    world.hand_in(4);
    world.run_for(ms(100));
    world.write(0).unwrap();
    world.run_for(MINUTE);
    assert_eq!(
        (world.height(0), world.height(4), world.ledger(4).standing()),
        (height + 1, height, wizefs_ledger::Standing::Gone)
    );
}
