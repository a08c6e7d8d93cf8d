//! A voter that breaks the rules. It has the keys and the ledger of `court`, and speaks to the ports of the others.

use crate::agreement::eventually;
use crate::cluster::{expect_one_history, status};
use crate::failing_disk::library;
use crate::lying_peer::{Liar, ask, place};
use crate::root::{TestRoot, finish};
use crate::stake::{Consortium, NAMES, expect_final, stakes};
use serde_json::json;
use std::sync::atomic::{AtomicBool, Ordering};
use wizefs_ledger::stake::MessageKind;
use wizefs_ledger::transaction::{Authored, Version};
use wizefs_ledger::{
    Body, Draft, Envelope, Hash, Ledger, LogKey, Nodes, OpenOptions, Pair, Statement, Transaction, Wallet,
};

/// The tags of packets.
const LANE: u8 = 3;
const SIGNED: u8 = 5;

struct Court {
    liar: Liar,
    wallet: Wallet,
    ledger: Ledger,
}

impl Court {
    /// Let `office` have a bucket with a file, and take the place of `court`.
    fn of(all: &Consortium) -> Court {
        all.roots[0].run("create docs").expect(0);
        expect_final(&all.roots[0], "docs", "a");
        expect_one_history(&all.all());
        let root = &all.roots[3];
        let liar = Liar::instead_of(root);
        let wallet = Wallet::load(&root.path("wallets/default")).unwrap();
        let options = OpenOptions::new(wallet.clone(), LogKey::load(&root.path("wallets/log.key")).unwrap());
        Court { liar, wallet, ledger: Ledger::open(&root.path("ledger"), options).unwrap() }
    }

    /// Send a request, and return its status.
    fn ask(&self, to: &TestRoot, method: &str, path: &str, body: Vec<u8>) -> u16 {
        let (address, key) = place(to);
        self.liar
            .runtime
            .block_on(async { ask(&mut self.liar.connect(address, key).await, method, path, body).await.0 })
    }

    /// A packet behind its length.
    fn packet(&self, tag: u8, content: &impl borsh::BorshSerialize) -> Vec<u8> {
        let bytes = borsh::to_vec(&(self.ledger.tip().header.height, tag, content)).unwrap();
        [&(bytes.len() as u32).to_be_bytes()[..], &bytes].concat()
    }

    /// The number of its next statement.
    fn sequence(&self) -> u64 {
        self.ledger.submit_own(vec![Draft { time_us: 1, statement: Statement::Skip }], &[]).unwrap();
        let Envelope::Authored(skip) = self.ledger.pending_from(0).remove(0).2.envelope else { unreachable!() };
        skip.sequence
    }

    fn signed(&self, wallet: &Wallet, sequence: u64, body: Body) -> Vec<u8> {
        let (author, signature) = (*wallet.public(), wallet.sign(&[b"not yet"]));
        let authored = Authored { author, sequence, time_us: 1, salt: [0; 16], body, signature };
        let envelope = Envelope::Authored(authored);
        Transaction { version: Version::V1, chain: self.ledger.chain_id(), envelope }.signed_by(wallet)
    }
}

fn value(key: &str, text: &str) -> Body {
    Body::KeyValue(Pair::setting(key.as_bytes(), Some(text.as_bytes())).unwrap().remove(0))
}

#[test]
fn the_routes_that_trust_a_member_are_closed_to_it() {
    let all = Consortium::new();
    let (court, office) = (Court::of(&all), &all.roots[0]);
    let (id, before) = (court.ledger.bucket_named("docs").unwrap().unwrap().id, status(office)["ledger"].clone());
    let block = court.ledger.merged_at(court.ledger.tip().header.height).unwrap().unwrap().to_bytes();
    let wanted = format!("size=1&blake3={}", blake3::hash(b"a"));
    let closed = [
        "PUT /peer/home/v1/buckets/docs/files/b".to_owned(),
        "GET /peer/home/v1/buckets/docs/files/a".to_owned(),
        format!("GET /peer/content/{id}/a?{wanted}&first=0&last=0"),
        format!("GET /peer/outline/{id}/a?{wanted}&hashes=true"),
        format!("POST /peer/metadata/{id}"),
        format!("POST /peer/compare/{id}/1"),
        format!("POST /peer/copied/{id}"),
        format!("POST /peer/holdings/{id}"),
        format!("POST /peer/fetch/{id}/true"),
        format!("GET /peer/lacking/{id}/true"),
        format!("GET /peer/keeping/{id}"),
    ];
    let of_raft = ["raft/append", "raft/vote", "raft/catch-up", "tx", "block", "mine", "leave", "renumber"];
    for request in closed.into_iter().chain(of_raft.map(|route| format!("POST /peer/{route}"))) {
        let (method, path) = request.split_once(' ').unwrap();
        assert_eq!(court.ask(office, method, path, block.clone()), 403, "{request}");
    }
    assert_eq!(status(office)["ledger"], before);
    office.run("bucket readers docs court").expect(0);
    assert_eq!(court.ask(office, "GET", &format!("/peer/keeping/{id}"), Vec::new()), 200);
    assert_eq!(court.ask(office, "POST", &format!("/peer/compare/{id}/1"), Vec::new()), 403);

    // Its word that another machine was set back does not stop that one.
    let (address, key) = place(office);
    let version = json!({
        "protocol": 1, "rules": wizefs_ledger::RULES, "chain": court.ledger.chain_id().to_string(), "height": u64::MAX, "time_us": 0, "port": 0,
        "addresses": {}, "known_height": u64::MAX,
    });
    let greeted = court.liar.runtime.block_on(async {
        let request =
            hyper::Request::post("https://wizefs.invalid/peer/version").header("content-type", "application/json");
        let request = request.body(version.to_string().into()).unwrap();
        court.liar.connect(address, key).await.send_request(request).await.unwrap().status()
    });
    assert_eq!(greeted, 200);
    expect_final(office, "docs", "b");
}

#[test]
fn no_block_takes_what_a_member_may_not_state() {
    let all = Consortium::new();
    let (court, honest) = (Court::of(&all), &all.all()[..3]);
    let (bucket, nodes) = (court.ledger.bucket_named("docs").unwrap().unwrap().id, court.ledger.nodes().unwrap());
    let (sequence, stranger) = (court.sequence(), Wallet::from_secret(&[7; 32]).unwrap());
    let mut other_key = nodes.clone();
    other_key.list[0].cosigner_key = LogKey::from_seed(&[7; 32]).public();
    let alone = Nodes { epoch: nodes.epoch + 1, list: vec![nodes.list[3].clone()], ..nodes.clone() };
    let forbidden = [
        Body::DeleteBucket { bucket },
        Body::Hand { bucket, owner: *court.wallet.public() },
        Body::Nodes(nodes.without(1).unwrap()),
        Body::Nodes(other_key),
        Body::Nodes(alone.balanced()),
        value("office/a", "mine"),
    ];
    let mut lanes: Vec<Vec<u8>> =
        forbidden.into_iter().map(|body| court.signed(&court.wallet, sequence, body)).collect();
    lanes.push(court.signed(&stranger, 0, value("stranger/a", "mine")));
    lanes.push(court.signed(&court.wallet, sequence, value("court/a", "mine")));
    for (at, bytes) in lanes.iter().enumerate() {
        for root in honest {
            assert_eq!(court.ask(root, "POST", "/peer/vote", court.packet(LANE, &vec![bytes])), 200);
        }
        // Each of the two blocks has all lanes that apply.
        (0..2).for_each(|_| drop(honest[0].run_long("mine").expect(0)));
        let is_logged = court.ask(honest[0], "GET", &format!("/peer/tx/{}", Transaction::id(bytes)), Vec::new()) == 200;
        assert_eq!(is_logged, at + 1 == lanes.len(), "lane {at}");
    }
}

#[test]
fn a_voter_that_signs_twice_loses_its_coins_and_keeps_its_place() {
    let all = Consortium::new();
    let (court, [office, lab, _, root]) = (Court::of(&all), &all.roots);
    let (voters, height) = (court.ledger.voters().unwrap(), court.ledger.tip().header.height + 1);
    let vote = |value| {
        let message = voters.message(court.ledger.chain_id(), height, 0, MessageKind::Prevote, Some(Hash([value; 32])));
        court.packet(SIGNED, &(3u8, message.sign(&court.liar.keys.cosigner)))
    };
    assert_eq!(court.ask(lab, "POST", "/peer/vote", [vote(1), vote(2)].concat()), 200);
    expect_final(office, "docs", "b");
    eventually("the evidence", || stakes(office, "weight") == json!([1000, 1000, 1000, 0]));
    assert_eq!(stakes(office, "locked"), json!([1000, 1000, 1000, 0]));
    let key = wizefs_api::hex(&court.liar.keys.cosigner.public());
    assert!(office.run("log --json").json_lines().iter().any(|line| line["op"] == "slash" && line["target"] == key));
    drop(court);
    root.run_long("create again").expect(0);
    root.run_long("integrity").expect(0);
}

#[test]
fn the_changes_of_the_others_become_final_while_a_member_floods_them() {
    let all = Consortium::new();
    let (court, honest) = (Court::of(&all), &all.all()[..3]);
    let (first, text) = (court.sequence(), "0".repeat(30_000));
    let lane: Vec<Vec<u8>> =
        (0..30).map(|at| court.signed(&court.wallet, first + at, value("court/a", &text))).collect();
    let (flood, has_ended) =
        ([court.packet(LANE, &lane), court.packet(0, &()).repeat(2000)].concat(), AtomicBool::new(false));
    std::thread::scope(|scope| {
        for root in honest {
            scope.spawn(|| {
                while !has_ended.load(Ordering::Relaxed) {
                    court.ask(root, "POST", "/peer/vote", flood.clone());
                }
            });
        }
        let puts =
            scope.spawn(|| (0..5).for_each(|number| expect_final(honest[0], "docs", &format!("f{number}")))).join();
        has_ended.store(true, Ordering::Relaxed);
        puts.unwrap();
    });
    assert!(stakes(honest[1], "today")[3].as_u64().unwrap() > 900_000, "its lane has had its share too");
}

#[test]
fn a_voter_whose_clock_is_a_year_ahead_dates_no_block() {
    let all = Consortium::new();
    let [office, .., court] = &all.roots;
    court.run_long("stop").expect(0);
    let mut node = court.command(&["node"]);
    node.env("LD_PRELOAD", library(court, "wrong_clock.c")).env("CLOCK_OFF", (365 * 86_400).to_string());
    finish(node.spawn().unwrap()).expect(0);
    // Each voter has its turn.
    for _ in NAMES {
        let time = office.run_long("mine --json").expect(0).json()["time"].as_str().unwrap().parse::<jiff::Timestamp>();
        assert!(time.unwrap() <= jiff::Timestamp::now());
    }
}
