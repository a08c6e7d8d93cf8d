//! The decoder of packets takes bytes from machines that may lie.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashSet};
use std::rc::Rc;

use rand::SeedableRng;
use rand::rngs::StdRng;
use wizefs_ledger::codec::MAX_TRANSACTION;
use wizefs_ledger::{Hash, MAX_NODES};

use super::*;
use crate::stake::packet::{MAX_BLOCKS, MAX_PACKET, Outcome};

/// A content of each kind. Blocks and signatures are those of a real height.
fn samples() -> Vec<Content> {
    let (mut world, sent) = (World::new(1), Rc::new(RefCell::new(BTreeMap::new())));
    let kept = Rc::clone(&sent);
    world.filter = Box::new(move |one| {
        kept.borrow_mut().insert(borsh::to_vec(&one.packet.content).unwrap()[0], one.packet.content.clone());
        true
    });
    let txid = world.write(4).unwrap();
    world.run_until(SECOND, |world| world.is_final(4, &txid));
    let mut samples: Vec<Content> = sent.take().into_values().collect();
    let vote = samples.iter().find_map(|one| if let Content::Signed(vote) = one { Some(*vote) } else { None });
    let proposal =
        samples.iter().find_map(|one| if let Content::Proposal(signed, _) = one { Some(*signed) } else { None });
    samples.extend([Content::Ping(1), Content::Pong(2), Content::GetNewest(3), Content::Newest(4, true)]);
    samples.extend([Content::Waking(vec![5; 9]), Content::GetProposal(Hash([6; 32]))]);
    samples.push(Content::Votes(Outcome::Polka, vec![vote.unwrap(); 3]));
    samples.extend([Content::Lane(vec![vec![8; 9]]), Content::Gap(Some(txid)), Content::Unheard(vec![1, 2])]);
    samples.push(Content::Outline(Box::new(crate::stake::packet::Outline {
        proposal: proposal.unwrap(),
        block: world.ledger(4).tip(),
        ids: vec![txid],
    })));
    assert_eq!(samples.iter().map(std::mem::discriminant).collect::<HashSet<_>>().len(), 18);
    samples
}

fn bytes_of(content: Content) -> Vec<u8> {
    Packet { height: 7, content }.to_bytes()
}

#[test]
fn any_bytes_are_refused_or_decode_to_a_packet_with_exactly_these_bytes() {
    let samples: Vec<Vec<u8>> = samples().into_iter().map(bytes_of).collect();
    for bytes in &samples {
        assert_eq!(Packet::from_bytes(bytes).unwrap().to_bytes(), *bytes);
        assert!((0..bytes.len()).all(|end| Packet::from_bytes(&bytes[..end]).is_none()));
        assert_eq!(Packet::from_bytes(&[&bytes[..], &[0]].concat()), None);
    }
    for_each_seed(|seed| {
        let mut chance = StdRng::seed_from_u64(seed);
        for mut bytes in samples.iter().cycle().take(200).cloned() {
            let at = chance.gen_range(0..bytes.len());
            match chance.gen_range(0..4) {
                0 => bytes[at] = chance.r#gen(),
                // This may be a very large length.
                1 => bytes.iter_mut().skip(at).take(4).for_each(|byte| *byte = 0xff),
                2 => chance.fill(&mut bytes[at..]),
                _ => bytes = (0..at).map(|_| chance.gen_range(0..13)).collect(),
            }
            assert!(Packet::from_bytes(&bytes).is_none_or(|packet| packet.to_bytes() == bytes), "{bytes:?}");
        }
    });
}

#[test]
fn a_packet_is_taken_up_to_each_limit_and_refused_beyond_it() {
    let samples = samples();
    let find_proposal = |one: &Content| if let Content::Proposal(a, b) = one { Some((*a, b.clone())) } else { None };
    let find_block = |one: &Content| if let Content::Blocks(blocks) = one { blocks.first().cloned() } else { None };
    let (mut signed, merged) = samples.iter().find_map(find_proposal).unwrap();
    let block = samples.iter().find_map(find_block).unwrap();
    let with = |transactions| wizefs_ledger::MergedBlock { transactions, ..*merged.clone() };
    let blocks_with = |count, transactions| {
        let mut block = block.clone();
        block.merged = with(transactions);
        Content::Blocks(vec![block; count])
    };
    let large = |count| vec![vec![0; MAX_TRANSACTION]; count];
    let limits: [(usize, &dyn Fn(usize) -> Content); 9] = [
        (1024, &|count| Content::Lane(vec![Vec::new(); count])),
        (16, &|count| Content::Lane(large(count))),
        (MAX_TRANSACTION, &|bytes| Content::Lane(vec![vec![0; bytes]])),
        (MAX_TRANSACTION, &|bytes| Content::Waking(vec![0; bytes])),
        (MAX_NODES, &|count| Content::Votes(Outcome::Ended, vec![signed; count])),
        (16, &|count| Content::Proposal(signed, Box::new(with(large(count))))),
        (16, &|count| blocks_with(1, large(count))),
        (MAX_BLOCKS, &|count| blocks_with(count, Vec::new())),
        (MAX_PACKET / (15 * MAX_TRANSACTION), &|count| blocks_with(count, large(15))),
    ];
    let is_taken = |content| Packet::from_bytes(&bytes_of(content)).is_some();
    for (at, (most, make)) in limits.into_iter().enumerate() {
        assert_eq!([most, most + 1].map(|size| is_taken(make(size))), [true, false], "limit {at}");
    }
    assert!(!is_taken(Content::Votes(Outcome::Ended, Vec::new())));
    signed.signed.message.kind = MessageKind::Prevote;
    assert!(!is_taken(Content::Proposal(signed, merged)));
}
