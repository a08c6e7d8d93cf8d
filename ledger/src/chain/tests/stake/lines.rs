//! The stake key checks a proof, also after the voters have changed.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::*;
use crate::checkpoint::CheckpointError;
use crate::codec::decode;
use crate::proof::{Policy, ProofFile, Trust};
use crate::stake_key::StakeLine;

/// A chain whose voters have changed twice, the policy from before that, and the proof of a later value.
fn after_two_changes() -> (Staked, Policy, ProofFile) {
    let chain = Staked::new(&[10; 5]);
    let policy = Policy::of_key(&chain.ledger(1).stake_key().unwrap().unwrap().to_string()).unwrap();
    chain.decide(&chain.with_weights(&[10, 10, 10, 9, 9]), &chain.numbers()).unwrap();
    chain.state(5, Action::Stake(StakeOp::Back)).unwrap();
    chain.settle();
    let txid = chain.state(2, value(b"node2/key")).unwrap();
    chain.settle();
    chain.state(1, Statement::Skip).unwrap();
    chain.settle();
    let proof = chain.ledger(3).prove_earliest(&txid).unwrap().unwrap();
    (chain, policy, proof)
}

/// A note without its last line, and the bytes in that line.
fn split_line(note: &str) -> (&str, Vec<u8>) {
    let (rest, line) = note.trim_end().rsplit_once('\n').unwrap();
    (&note[..=rest.len()], STANDARD.decode(line.rsplit_once(' ').unwrap().1).unwrap())
}

#[test]
fn a_proof_after_two_changes_of_the_voters_is_small_and_trusted_with_the_first_key() {
    let (chain, policy, proof) = after_two_changes();
    let text = proof.to_text();
    assert!(text.len() < 4096, "{} bytes", text.len());
    let proof = ProofFile::parse(&text).unwrap();
    proof.check().unwrap();
    assert_eq!(decode::<StakeLine>(&split_line(&proof.checkpoint).1[4..]).unwrap().changes.len(), 2);
    assert!(matches!(policy.judge(&proof.checkpoint), Ok(Trust::Trusted(_))));
    let certified = policy.certified(&proof.checkpoint).unwrap().unwrap();
    assert_eq!((certified.header.height + 1, certified.percent), (chain.ledger(1).tip().header.height, 100));
    assert_eq!(Some(certified.key), chain.ledger(4).stake_key().unwrap());
}

#[test]
fn each_block_since_the_switch_has_a_line_and_an_older_entry_gets_the_first_one() {
    let (chain, policy, _) = after_two_changes();
    let (ledger, mut switched_at) = (chain.ledger(1), None);
    for index in (0..ledger.size()).rev() {
        let logged = ledger.transaction_at(index).unwrap().unwrap();
        let proof = ledger.prove_earliest(&logged.txid).unwrap().unwrap();
        let certified = policy.certified(&proof.checkpoint).unwrap().unwrap();
        let first = *switched_at.get_or_insert(certified.switched_at);
        assert_eq!(certified.header, ledger.block_of(index.max(first)).unwrap().unwrap().header);
    }
    assert!(switched_at > Some(1));
}

#[test]
fn a_changed_line_is_refused_and_the_log_key_alone_proves_nothing() {
    let (chain, mut policy, proof) = after_two_changes();
    policy.add_log(Vkey::parse(&chain.ledger(1).vkey()).unwrap());
    let (rest, bytes) = split_line(&proof.checkpoint);
    assert!(matches!(policy.judge(rest), Ok(Trust::NoTrustedKey(_))));
    let origin = rest.lines().next().unwrap();
    let judge =
        |note: &str, bytes: &[u8]| policy.judge(&format!("{note}\u{2014} {origin} {}\n", STANDARD.encode(bytes)));
    assert!(matches!(judge(rest, &bytes), Ok(Trust::Trusted(_))));
    assert_eq!(judge(&chain.ledger(1).checkpoint(), &bytes), Err(CheckpointError::Signature), "another block");
    assert_eq!(judge(rest, &[&bytes[..], &[0]].concat()), Err(CheckpointError::Signature));
    for at in (4..bytes.len()).step_by(7) {
        let mut changed = bytes.clone();
        changed[at] ^= 1 << (at % 8);
        assert_eq!(judge(rest, &changed), Err(CheckpointError::Signature), "byte {at}");
    }
    let changes: [fn(&mut StakeLine); 4] = [
        |line| drop(line.changes.remove(0)),
        |line| drop(line.changes.pop()),
        |line| line.changes.reverse(),
        |line| line.certificate.signatures.truncate(2),
    ];
    for change in changes {
        let mut line: StakeLine = decode(&bytes[4..]).unwrap();
        change(&mut line);
        assert_eq!(judge(rest, &[&bytes[..4], &encode(&line)].concat()), Err(CheckpointError::Signature));
    }
}
