//! One voter lies.

use wizefs_ledger::stake::{Certificate, FinalBlock, Message};
use wizefs_ledger::{Draft, Hash, MergedBlock, Statement};

use super::world::state;
use super::*;
use crate::stake::packet::Outcome;

/// A world in which the test speaks for the next proposer. Returns its place too.
fn with_silent_proposer() -> (World, usize) {
    let mut world = World::new(1);
    let liar = world.proposer(0);
    world.liar = Some(liar as u64 + 1);
    world.filter = Box::new(move |sent| sent.from != liar && sent.to != liar);
    (world, liar)
}

fn message(world: &World, kind: MessageKind, round: u32, value: Option<Hash>) -> Message {
    world.ledger(4).voters().unwrap().message(world.ledger(4).chain_id(), world.height(4) + 1, round, kind, value)
}

fn signed(place: usize, message: Message) -> Signed {
    Signed { voter: place as u8, signed: message.sign(&cosigner(place as u64 + 1)) }
}

/// A valid block of the liar with one more transaction than its last, and its value.
fn block(world: &World, liar: usize, ahead_us: u64) -> (MergedBlock, Hash) {
    let ledger = world.ledger(liar);
    state(ledger, Statement::Skip).unwrap();
    ledger.propose_for_vote(&[&ledger.lane(u64::MAX)], world.clock(liar).unix_us + ahead_us).unwrap().unwrap()
}

fn proposal(world: &World, liar: usize, (block, value): (MergedBlock, Hash)) -> Content {
    Content::Proposal(signed(liar, message(world, MessageKind::Proposal, 0, Some(value))), Box::new(block))
}

fn tell(world: &mut World, liar: usize, places: &[usize], content: &Content) {
    let packet = Packet { height: world.height(4), content: content.clone() };
    places.iter().for_each(|place| world.inject(liar as u64 + 1, *place, &packet));
}

fn others(liar: usize) -> Vec<usize> {
    ALL.into_iter().filter(|place| *place != liar).collect()
}

/// Whether an honest voter has prevoted for this value in the first round.
fn is_prevoted(world: &World, liar: usize, prevote: Message) -> bool {
    let key = |place: usize| (prevote.height, place as u64 + 1, 0, MessageKind::Prevote);
    others(liar)
        .into_iter()
        .any(|place| world.signatures.get(&key(place)) == Some(&signed(place, prevote).signed.signature))
}

#[test]
fn a_block_that_is_invalid_or_misdated_or_not_the_proposed_one_gets_no_vote() {
    for case in ["valid", "invalid", "misdated", "another", "out of turn"] {
        let (mut world, liar) = with_silent_proposer();
        let (mut merged, value) = block(&world, liar, if case == "misdated" { 31_000_000 } else { 29_000_000 });
        match case {
            "invalid" => merged.transactions.push(merged.transactions[0].clone()),
            "another" => merged = block(&world, liar, 0).0,
            _ => {}
        }
        let round = u32::from(case == "out of turn");
        let content = Content::Proposal(
            signed(liar, message(&world, MessageKind::Proposal, round, Some(value))),
            Box::new(merged),
        );
        let (prevote, height) = (message(&world, MessageKind::Prevote, 0, Some(value)), world.height(4));
        tell(&mut world, liar, &others(liar), &content);
        world.expect_rest(&others(liar), MINUTE);
        assert_eq!(is_prevoted(&world, liar, prevote), case == "valid", "{case}");
        assert_eq!(world.ledger(4).tip().header.sealer == *wallet(liar as u64 + 1).public(), case == "valid", "{case}");
        assert_eq!(world.height(4), height + 1, "its transaction is valid");
    }
}

#[test]
fn two_proposals_for_different_nodes_burn_the_stake() {
    let (mut world, liar) = with_silent_proposer();
    let honest = others(liar);
    for places in [&honest[..1], &honest[1..]] {
        let content = proposal(&world, liar, block(&world, liar, 0));
        tell(&mut world, liar, places, &content);
    }
    world.expect_rest(&honest, MINUTE);
    assert_eq!(world.ledger(4).stake_of(wallet(liar as u64 + 1).public()).unwrap(), None);
    assert_eq!(world.ledger(4).voters().unwrap().list.len(), 3);
    let txid = world.write(4).unwrap();
    world.run_until(ms(100), |world| world.is_final(4, &txid));
}

#[test]
fn a_second_vote_that_comes_after_the_decision_burns_the_stake() {
    let mut world = World::new(1);
    world.liar = Some(1);
    let second = Content::Signed(signed(0, message(&world, MessageKind::Prevote, 0, None)));
    world.write(0).unwrap();
    world.run_for(SECOND);
    tell(&mut world, 0, &[2], &second);
    world.expect_rest(&ALL, MINUTE);
    assert_eq!(world.ledger(4).stake_of(wallet(1).public()).unwrap(), None);
}

#[test]
fn votes_and_invalid_transactions_wake_nobody() {
    let (mut world, liar) = with_silent_proposer();
    let mut forged = block(&world, liar, 0).0.transactions.remove(0);
    *forged.last_mut().unwrap() ^= 1;
    let vote = |kind, round| Content::Signed(signed(liar, message(&world, kind, round, Some(Hash::ZERO))));
    let votes = [vote(MessageKind::Proposal, 0), vote(MessageKind::Prevote, 0), vote(MessageKind::Precommit, 3)];
    for content in votes.into_iter().chain([
        Content::Lane(vec![forged.clone()]),
        Content::Waking(forged),
        Content::Waking(vec![1]),
    ]) {
        tell(&mut world, liar, &others(liar), &content);
    }
    world.run_for(MINUTE);
    assert_eq!(world.votes, 0);
}

#[test]
fn a_transaction_that_only_one_voter_gets_becomes_final_and_the_chain_rests() {
    let (mut world, liar) = with_silent_proposer();
    let (lane, height) = (block(&world, liar, 0).0.transactions, world.height(4));
    tell(&mut world, liar, &[(liar + 2) % 4], &Content::Lane(lane));
    world.run_until(5 * SECOND, |world| world.height(4) > height);
    world.expect_rest(&others(liar), MINUTE);
}

#[test]
fn one_voter_cannot_show_an_outcome_alone() {
    let (mut world, liar) = with_silent_proposer();
    let victim = (liar + 1) % 4;
    let (merged, value) = block(&world, liar, 0);
    tell(&mut world, liar, &[victim], &Content::Waking(merged.transactions[0].clone()));
    for (outcome, kind) in [
        (Outcome::Polka, MessageKind::Prevote),
        (Outcome::Begun, MessageKind::Prevote),
        (Outcome::Ended, MessageKind::Precommit),
    ] {
        let own = signed(liar, message(&world, kind, 50, Some(value)));
        for votes in [vec![own], vec![own; 4], (0..4).map(|voter| Signed { voter, ..own }).collect()] {
            tell(&mut world, liar, &[victim], &Content::Votes(outcome, votes));
        }
    }
    world.expect_rest(&others(liar), MINUTE);
    assert!(world.signatures.keys().all(|(_, _, round, _)| *round < 50));
}

#[test]
fn a_node_that_is_behind_takes_no_block_that_only_the_liar_has_signed() {
    let (mut world, liar) = with_silent_proposer();
    let (merged, value) = block(&world, liar, 0);
    let signature = signed(liar, message(&world, MessageKind::Precommit, 0, Some(value))).signed.signature;
    let (height, number) = (world.height(4), liar as u64 + 1);
    for places in [vec![liar as u8], vec![0, 1, 2, 3]] {
        let certificate = Certificate::new(0, places.into_iter().map(|place| (place, signature)).collect());
        world.run_for(6 * SECOND);
        world.inject(number, 4, &Packet { height: u64::MAX, content: Content::Status });
        let content = Content::Blocks(vec![FinalBlock::new(merged.clone(), certificate)]);
        world.inject(number, 4, &Packet { height: u64::MAX, content });
        assert_eq!(world.height(4), height);
    }
    // The liar still claims more blocks, and is silent.
    for _ in 0..20 {
        let txid = world.write((liar + 1) % 4).unwrap();
        world.run_until(3 * SECOND, |world| world.is_final((liar + 1) % 4, &txid));
        world.run_until(ms(30), |world| world.is_final(4, &txid));
    }
}

#[test]
fn a_voter_that_gets_no_votes_has_the_block_at_once() {
    let mut world = World::new(1);
    let deceived = (world.proposer(0) + 1) % 4;
    world.filter = Box::new(move |sent| sent.to != deceived || signed_in(sent).is_none());
    let txid = world.write(deceived).unwrap();
    world.run_until(ms(150), |world| world.is_final(deceived, &txid));
}

#[test]
fn a_flood_and_a_proposer_that_leaves_out_lanes_delay_a_write_by_two_blocks_at_most() {
    let mut world = World::new(1);
    world.filter = Box::new(|sent| sent.to != 0 || !matches!(sent.packet.content, Content::Piece(_)));
    world.ledger(0).submit_own(vec![Draft { time_us: 1, statement: Statement::Skip }; 6000], &[]).unwrap();
    world.hand_in(0);
    for place in [1, 4] {
        let (txid, height) = (world.write(place).unwrap(), world.height(1));
        world.run_until(SECOND, |world| world.is_final(1, &txid));
        assert!(world.height(1) <= height + 3, "one block was under way, and the liar has proposed one");
    }
}

#[test]
fn a_liar_cannot_make_a_voter_store_or_read_without_limit() {
    let (mut world, liar) = with_silent_proposer();
    let victim = (liar + 1) % 4;
    world.slashes = false;
    let txid = world.write(victim).unwrap();
    for byte in (0..3).cycle().take(300) {
        let vote = signed(liar, message(&world, MessageKind::Prevote, 0, Some(Hash([byte; 32]))));
        tell(&mut world, liar, &[victim], &Content::Signed(vote));
    }
    let rows = |world: &World| {
        let mut count = 0;
        let mut add = |_: &[u8], _: &[u8]| {
            count += 1;
            std::ops::ControlFlow::Continue(())
        };
        world.ledger(victim).local_scan(crate::stake::journal::ROWS, &mut add).unwrap();
        count
    };
    world.run_until(2 * SECOND, |world| rows(world) > 0);
    assert!(rows(&world) < 10, "{}", rows(&world));
    world.run_until(5 * SECOND, |world| world.is_final(victim, &txid));
    let answers = std::rc::Rc::new(std::cell::Cell::new(0));
    let counted = answers.clone();
    world.filter = Box::new(move |sent| {
        counted.set(counted.get() + usize::from(sent.to == liar && matches!(sent.packet.content, Content::Blocks(_))));
        sent.to != liar && sent.from != liar
    });
    let request = Packet { height: world.height(victim) - 1, content: Content::GetBlocks };
    (0..300).for_each(|_| world.inject(liar as u64 + 1, victim, &request));
    world.run_for(SECOND);
    assert_eq!(answers.get(), 2, "the first request, and the last");
}

#[test]
fn a_liar_that_answers_slowly_with_old_blocks_delays_a_follower_only_once() {
    let mut world = World::new(1);
    world.write(0).unwrap();
    world.run_for(SECOND);
    let old = Content::Blocks(vec![world.ledger(0).final_at(world.height(0)).unwrap().unwrap()]);
    world.filter = Box::new(move |sent| {
        if (sent.from, sent.to) == (0, 4) {
            sent.packet.height = u64::MAX;
            if matches!(sent.packet.content, Content::Blocks(_)) {
                (sent.packet.content, sent.at) = (old.clone(), sent.at + ms(900));
            }
        }
        true
    });
    world.run_for(5 * SECOND);
    for _ in 0..20 {
        let txid = world.write(1).unwrap();
        world.run_until(ms(60), |world| world.is_final(4, &txid));
        world.run_for(ms(700));
    }
}
