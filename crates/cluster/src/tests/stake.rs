//! Nodes that vote by stake, while one lies and the others crash.

mod liars;
mod lines;
mod mishaps;
mod newest;
mod packets;
mod roles;
mod world;

use std::time::Duration;

use rand::Rng;
use wizefs_ledger::stake::MessageKind;
use wizefs_ledger::store::StoreError;

use super::{cosigner, for_each_seed, wallet};
use crate::stake::Packet;
use crate::stake::packet::{Content, Signed};
use world::{Sent, World};

const ALL: [usize; 5] = [0, 1, 2, 3, 4];
const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// The vote or proposal in a packet.
fn signed_in(sent: &Sent) -> Option<Signed> {
    match &sent.packet.content {
        Content::Signed(one) | Content::Proposal(one, _) => Some(*one),
        Content::Outline(outline) => Some(outline.proposal),
        _ => None,
    }
}

/// Run node 1 twice, at the places 0 and 5. Each of the two reaches the machines of its side, and never hears what the other signs.
fn split_first(world: &mut World, sides: [usize; 4]) {
    world.liar = Some(1);
    world.add(1, world.machines[0].store.rows());
    world.filter = Box::new(move |sent| match (sent.from, sent.to) {
        (0 | 5, to) => sides[to - 1] == sent.from,
        (_, 0 | 5) => {
            signed_in(sent).is_none_or(|one| one.voter != 0) && !matches!(sent.packet.content, Content::Votes(..))
        }
        _ => true,
    });
}

/// The heaviest voter tells different nodes different things. The others crash, lose power and have failing disks.
fn life(seed: u64) -> World {
    let mut world = World::new(seed);
    let sides = [(); 4].map(|()| if world.chance.gen_bool(0.5) { 0 } else { 5 });
    split_first(&mut world, sides);
    (world.loss, world.delay) = (0.1, ms(world.chance.gen_range(2..300)));
    world.slashes = seed.is_multiple_of(4);
    world.rate = seed.is_multiple_of(3).then_some(lines::ONE_MBIT);
    let mut stated = Vec::new();
    for _ in 0..120 {
        let honest = world.chance.gen_range(1..=4);
        match world.chance.gen_range(0..24) {
            0..=3 => stated.extend(world.write(honest)),
            4 | 5 => drop([0, 5].map(|twin| world.write(twin))),
            6 | 7 => world.cut_power(honest),
            8 => world.kill(honest),
            9 if world.chance.gen_bool(0.3) => (1..=4).for_each(|place| world.cut_power(place)),
            10 => *world.machines[honest].faults.once_after.lock() = Some(world.chance.gen_range(0..6)),
            11 => *world.machines[honest].faults.lasting.lock() = Some(StoreError::Full),
            12 if world.chance.gen_bool(0.3) => stated.extend(world.write_many(honest, 25)),
            _ => {}
        }
        let pause = ms(world.chance.gen_range(0..600));
        world.run_for(pause);
        for place in 1..=4 {
            if world.chance.gen_bool(0.4) {
                *world.machines[place].faults.lasting.lock() = None;
                world.start(place);
            }
        }
    }
    // The honest nodes must finish without the liar, and although packets are still lost.
    [0, 5].into_iter().for_each(|twin| world.kill(twin));
    for place in 1..=4 {
        *world.machines[place].faults.lasting.lock() = None;
        *world.machines[place].faults.once_after.lock() = None;
        world.start(place);
        world.hand_in(place);
    }
    stated.extend(world.write(1));
    world.run_until(10 * MINUTE, |world| stated.iter().all(|txid| world.is_final(4, txid)));
    world.loss = 0.0;
    world.expect_rest(&ALL[1..], MINUTE);
    assert!((2..=4).all(|number| world.ledger(4).stake_of(wallet(number).public()).unwrap().is_some()));
    world
}

#[test]
fn a_liar_and_crashes_bring_no_fork_no_loss_and_no_honest_double_signature() {
    let totals = std::sync::Mutex::new([0; 3]);
    for_each_seed(|seed| {
        let world = life(seed);
        let heights: std::collections::BTreeSet<u64> =
            world.evidence.iter().map(|one| one.messages[0].message.height).collect();
        let is_slashed = world.ledger(4).stake_of(wallet(1).public()).unwrap().is_none();
        let found = [world.height(4), heights.len() as u64, is_slashed.into()];
        totals.lock().unwrap().iter_mut().zip(found).for_each(|(total, more)| *total += more);
    });
    println!("blocks, heights with a double signature, slashed liars: {:?}", totals.lock().unwrap());
}

#[test]
fn each_write_is_final_everywhere_after_four_delays_and_an_idle_hour_has_no_block_and_no_sync() {
    let mut world = World::new(1);
    world.delay = ms(1);
    for place in ALL.into_iter().cycle().take(20) {
        let txid = world.write(place).unwrap();
        world.run_until(ms(4), |world| (0..4).all(|voter| world.is_final(voter, &txid)));
        world.run_until(ms(3), |world| world.is_final(4, &txid));
    }
    world.expect_rest(&ALL, SECOND);
    let work = |world: &World| (world.votes, world.machines[0].faults.syncs.load(std::sync::atomic::Ordering::Relaxed));
    let before = work(&world);
    world.run_for(60 * MINUTE);
    assert_eq!(work(&world), before);
}

#[test]
fn a_changed_packet_is_refused_or_does_no_harm() {
    let mut world = World::new(2);
    let packets = std::rc::Rc::new(std::cell::RefCell::new(Vec::new()));
    let (kept, mut chance) = (packets.clone(), world.chance.clone());
    // Node 1 sends a changed packet in place of every second one.
    world.filter = Box::new(move |sent| {
        if sent.from != 0 || chance.gen_bool(0.5) {
            return true;
        }
        let mut bytes = sent.packet.to_bytes();
        let at = chance.gen_range(0..bytes.len());
        bytes[at] ^= 1 << chance.gen_range(0..8);
        let changed = Packet::from_bytes(&bytes).inspect(|packet| assert_eq!(packet.to_bytes(), bytes));
        kept.borrow_mut().push(changed.is_some());
        changed.map(|packet| sent.packet = packet).is_some()
    });
    for place in ALL.into_iter().cycle().take(60) {
        world.write(place).unwrap();
        world.run_for(ms(300));
    }
    world.expect_rest(&ALL, MINUTE);
    assert!(packets.borrow().contains(&true) && packets.borrow().contains(&false));
}
