//! Tokens: random operations against a model, encrypted files, proofs, erasure, and several nodes at once.

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::merged::{Cluster, create_as, open, state, wallet};
use super::*;
use crate::{Handover, Label, Mint, TokenOp, TokenProof};

fn file(bucket: BucketId, name: &str, seats: u8) -> Mint {
    Mint { bucket, path: path(name), title: "secret title".into(), seats }
}

fn change(ledger: &Ledger, author: &Wallet, op: TokenOp) -> Result<TxId> {
    state(ledger, author, Statement::Token(op))
}

/// Record a file with this content, and mint it.
fn mint(ledger: &Ledger, author: &Wallet, bucket: BucketId, content: u8, seats: u8) -> Result<TxId> {
    ledger.submit(author, vec![drafted(bucket, 1, put("work", content))], &[])?;
    change(ledger, author, TokenOp::Mint(file(bucket, "work", seats)))
}

/// For each content: its owner, its seats, and until when each user has it. People are numbers.
type Model = BTreeMap<u8, (usize, usize, BTreeMap<usize, u64>)>;

#[derive(Debug, Clone)]
enum Act {
    Mint(u8),
    Give(usize),
    Lend(usize, u64),
    Burn,
    Rotate,
}

/// Apply an act to the model; false if it must be refused.
fn expect(model: &mut Model, who: usize, content: u8, act: &Act) -> bool {
    match (act, model.get_mut(&content)) {
        (Act::Rotate, _) => true,
        (Act::Mint(seats), None) => model.insert(content, (who, usize::from(*seats), BTreeMap::new())).is_none(),
        (Act::Mint(_), _) | (_, None) => false,
        (_, Some((owner, ..))) if *owner != who => false,
        (Act::Give(to), Some((owner, ..))) => std::mem::replace(owner, *to) != *to,
        (Act::Lend(to, 0), Some((.., users))) => users.remove(to).is_some(),
        (Act::Lend(to, until), Some((_, seats, users))) => {
            let has_seat = users.contains_key(to) || users.len() < *seats;
            users.extend(has_seat.then_some((*to, *until)));
            has_seat
        }
        (Act::Burn, _) => model.remove(&content).is_some(),
    }
}

fn acts() -> impl Strategy<Value = Act> {
    prop_oneof![
        2 => (0..3u8).prop_map(Act::Mint),
        2 => (0..3usize).prop_map(Act::Give),
        6 => (0..3usize, 0..3u64).prop_map(|(to, until)| Act::Lend(to, until)),
        1 => Just(Act::Burn),
        1 => Just(Act::Rotate),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn a_content_has_one_owner_whatever_anybody_does(
        steps in prop::collection::vec((0..3usize, 1..3u8, acts(), any::<bool>()), 1..120),
    ) {
        let Fixture { ledger, store, .. } = Fixture::new();
        let mut keys = [1, 2, 3].map(|number| vec![wallet(number)]);
        let buckets = [1, 2, 3].map(|number| create_as(&ledger, &wallet(number), &format!("of{number}")));
        let mut model = Model::new();
        for (at, (who, content, act, is_sealed)) in steps.into_iter().enumerate() {
            let (token, fresh) = (Hash([content; 32]), wallet(10 + at as u64));
            // Any key of a wallet names it.
            let some_key = |person: usize| *keys[person][at % keys[person].len()].public();
            let run = |key: &Wallet| match act {
                Act::Mint(seats) => mint(&ledger, key, buckets[who], content, seats),
                Act::Give(to) => change(&ledger, key, TokenOp::Give { token, to: some_key(to) }),
                Act::Lend(to, until_us) => {
                    change(&ledger, key, TokenOp::Lend { token, to: some_key(to).address(), until_us })
                }
                Act::Burn => change(&ledger, key, TokenOp::Burn { token }),
                Act::Rotate => state(&ledger, key, Statement::Rotate(Handover::sign(key, &fresh))),
            };
            let (present, retired) = keys[who].split_last().unwrap();
            prop_assert!(retired.iter().all(|key| run(key).is_err()));
            prop_assert_eq!(run(present).is_ok(), expect(&mut model, who, content, &act));
            if matches!(act, Act::Rotate) {
                ledger.hold_key(fresh.clone());
                keys[who].push(fresh);
            }
            if is_sealed {
                ledger.seal(u64::MAX).unwrap();
            }
            let person = |address| keys.iter().position(|keys| keys[0].address() == address).unwrap();
            let found = ledger.tokens(None, 9).unwrap().into_iter().map(|(id, token)| {
                let users = token.lent.iter().map(|loan| (person(loan.address), loan.until_us)).collect();
                (id.0[0], (person(token.owner.address()), token.seats.into(), users))
            });
            prop_assert_eq!(&found.collect::<Model>(), &model);
        }
        prop_assert_eq!(open(store.rows(), 1).0.tokens(None, 9).unwrap(), ledger.tokens(None, 9).unwrap());
        ledger.seal(u64::MAX).unwrap();
        for (content, (owner, ..)) in model {
            let (token, key) = ledger.prove_token(&Hash([content; 32]), &|_| {}).unwrap().check().unwrap();
            prop_assert_eq!((&token.owner, &key), (keys[owner][0].public(), keys[owner].last().unwrap().public()));
        }
        assert_clean(&ledger);
    }
}

#[test]
fn only_a_complete_file_of_the_author_gets_a_token() {
    let mut fixture = Fixture::new();
    let FileOp::Put(whole) = put("open", 1) else { unreachable!() };
    let open = Put {
        content: Content::File { size: 1, hashes: None, is_sealed: false },
        evidence: Evidence::OpenWriters,
        ..whole
    };
    fixture.submit(vec![put("folder/a", 1), FileOp::Put(open)]);
    let Fixture { ledger, bucket, .. } = fixture;
    let foreign = Statement::File { bucket, change: 3, cause: Cause::Foreign, op: put("foreign", 2) };
    state(&ledger, &wallet(1), foreign).unwrap();
    let works = |author, mint| change(&ledger, &wallet(author), TokenOp::Mint(mint)).is_ok();
    for name in ["", "folder", "open", "foreign", "missing"] {
        assert!(!works(1, file(bucket, name, 1)), "{name}");
    }
    let good = Mint { title: "x".repeat(1024), ..file(bucket, "folder/a", 64) };
    assert!(!works(2, good.clone()));
    assert!(!works(1, Mint { seats: 65, ..good.clone() }));
    assert!(!works(1, Mint { title: "x".repeat(1025), ..good.clone() }));
    assert!(works(1, good));
    let mistyped = TokenOp::Give { token: Hash([1; 32]), to: crate::PublicKey([5; 64]) };
    assert!(change(&ledger, &wallet(1), mistyped).is_err());
}

#[test]
fn an_encrypted_file_gets_the_token_of_its_content_and_no_other() {
    let Fixture { ledger, bucket: plain, .. } = Fixture::new();
    let (own, token, salt) = (wallet(1), Hash([7; 32]), [8; 32]);
    let create = Statement::CreateBucket { name: Label::new("safe").unwrap(), kind: BucketKind::Sealed };
    let bucket = state(&ledger, &own, create).unwrap();
    let FileOp::Put(stored) = put("a", 1) else { unreachable!() };
    let sha256 = Hash::of(&[b"wizefs commitment v1\0", &salt, &token.0]).0;
    let content =
        Content::File { size: 2 * 4096 + 5, hashes: Some(Hashes { blake3: [1; 32], sha256 }), is_sealed: false };
    ledger.submit(&own, vec![drafted(bucket, 1, FileOp::Put(Put { content, ..stored }))], &[]).unwrap();
    let opened = |token| change(&ledger, &own, TokenOp::MintOpened { mint: file(bucket, "a", 1), token, salt });
    assert!(change(&ledger, &own, TokenOp::Mint(file(bucket, "a", 1))).is_err());
    assert!(opened(Hash([9; 32])).is_err());
    opened(token).unwrap();
    assert_eq!(ledger.token(&token).unwrap().unwrap().size, 4045);
    assert!(mint(&ledger, &own, plain, 7, 1).is_err(), "the same content, not encrypted");
}

#[test]
fn a_proof_of_ownership_cannot_hide_a_new_key() {
    let Fixture { ledger, bucket, .. } = Fixture::new();
    mint(&ledger, &wallet(1), bucket, 1, 1).unwrap();
    super::rotations::rotate(&ledger, 11).unwrap();
    ledger.seal(u64::MAX).unwrap();
    let proof = ledger.prove_token(&Hash([1; 32]), &|_| {}).unwrap();
    assert_eq!(TokenProof::parse(&proof.to_text()).unwrap().check().unwrap().1, *wallet(11).public());
    for count in 0..proof.rows.len() {
        assert!(TokenProof { rows: proof.rows[..count].to_vec(), ..proof.clone() }.check().is_err());
    }
    assert!(TokenProof { token: Hash([2; 32]), ..proof }.check().is_err());
}

#[test]
fn a_mint_is_erased_only_after_the_burn() {
    let Fixture { ledger, bucket, store, .. } = Fixture::new();
    let minted = mint(&ledger, &wallet(1), bucket, 1, 1).unwrap();
    ledger.seal(u64::MAX).unwrap();
    assert!(ledger.forget(&minted).is_err());
    change(&ledger, &wallet(1), TokenOp::Burn { token: Hash([1; 32]) }).unwrap();
    assert!(ledger.forget(&minted).is_err(), "the burn is pending");
    ledger.seal(u64::MAX).unwrap();
    ledger.forget(&minted).unwrap();
    assert!(!store.rows().0.values().any(|value| value.windows(12).any(|at| at == b"secret title")));
    // The replay cannot follow the state any more, but must follow the key that seals.
    super::rotations::rotate(&ledger, 11).unwrap();
    ledger.seal(u64::MAX).unwrap();
    mint(&ledger, &wallet(11), bucket, 1, 1).unwrap();
    ledger.seal(u64::MAX).unwrap();
    assert_clean(&ledger);
}

#[test]
fn of_two_nodes_that_mint_or_give_at_once_one_succeeds_and_both_continue() {
    let (cluster, token) = (Cluster::new(2), Hash([1; 32]));
    let took_effect = |txids: [TxId; 2]| txids.map(|txid| cluster.ledger(2).token_changed_by(&txid).unwrap().is_some());
    let mints = [1, 2].map(|number| {
        let (ledger, own) = (cluster.ledger(number), wallet(number));
        mint(ledger, &own, create_as(ledger, &own, &format!("of{number}")), 1, 1).unwrap()
    });
    cluster.settle();
    assert_eq!(took_effect(mints), [true, false]);
    let give =
        |node, from, to| change(cluster.ledger(node), &wallet(from), TokenOp::Give { token, to: *wallet(to).public() });
    assert!(give(2, 1, 20).is_err(), "the wallet of a node signs only there");
    give(1, 1, 20).unwrap();
    cluster.settle();
    // Both gifts have the same sequence number. The first time, the late one is the last of its node.
    for (from, is_last) in [(20, true), (21, false)] {
        let gifts = [give(1, from, from + 1).unwrap(), give(2, from, 30).unwrap()];
        let later = (!is_last).then(|| create_as(cluster.ledger(2), &wallet(2), "later"));
        cluster.settle();
        assert_eq!(took_effect(gifts), [true, false]);
        assert_eq!(cluster.ledger(2).token(&token).unwrap().unwrap().owner, *wallet(from + 1).public());
        assert_eq!(cluster.ledger(1).bucket_named("later").unwrap().map(|bucket| bucket.id), later);
    }
    assert_eq!(cluster.ledger(2).token_history(&token, 9).unwrap().len(), 4);
}
