//! Voters on slow lines, and voters that do not reach one another.

use super::*;

pub(super) const ONE_MBIT: f64 = 125_000.0;

/// Machine 0 saves 1,000 files at once. Meanwhile, each save of machine 1 must be final within `limit`.
fn save_much(world: &mut World, limit: Duration) {
    world.rate = Some(ONE_MBIT);
    world.delay = ms(20);
    let end = world.now + limit;
    let last = world.write_many(0, 1000).unwrap();
    while !world.is_final(0, &last) {
        let txid = world.write(1).unwrap();
        world.run_until(10 * SECOND, |world| world.is_final(1, &txid));
        world.run_for(SECOND);
        assert!(world.now < end, "{} are still pending", world.ledger(0).pending().count());
    }
}

#[test]
fn many_changes_cross_a_slow_line_once_and_hold_up_nobody() {
    let mut world = World::new(1);
    save_much(&mut world, 25 * SECOND);
    // They have 430 KB, and four machines need them.
    assert!(world.bytes < 3_000_000, "{}", world.bytes);
}

#[test]
fn votes_and_transactions_pass_a_third_voter() {
    let mut world = World::new(1);
    world.filter = Box::new(|sent| !matches!((sent.from, sent.to), (0, 1) | (1, 0)));
    world.kill(3);
    world.run_for(12 * SECOND);
    for place in [0, 1, 2, 0, 1] {
        let txid = world.write_many(place, 10).unwrap();
        world.run_until(10 * SECOND, |world| (0..3).all(|place| world.is_final(place, &txid)));
    }
}

#[test]
fn a_piece_that_all_voters_miss_is_sent_again() {
    let mut world = World::new(1);
    world.rate = Some(ONE_MBIT);
    let mut pieces = 0;
    world.filter = Box::new(move |sent| {
        let is_piece = matches!(sent.packet.content, Content::Piece(_));
        pieces += usize::from(is_piece);
        !is_piece || !(5..=8).contains(&pieces)
    });
    let last = world.write_many(4, 100).unwrap();
    world.run_until(10 * SECOND, |world| world.is_final(4, &last));
}
