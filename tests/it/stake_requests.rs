//! Under stake, no machine decides alone who belongs to the chain, who votes, or what a shared key says.

use crate::agreement::eventually;
use crate::cluster::{expect_one_history, invite, nodes, put, status};
use crate::failing_disk::library;
use crate::pairs::keys;
use crate::root::{TestRoot, finish};
use crate::stake::{Consortium, agree, expect_final, request, requested, requests, stakes};
use serde_json::json;
use wizefs_ledger::store::rocks::RocksStore;
use wizefs_ledger::store::{Batch, Column, Store, SyncMode};

#[test]
fn the_switch_needs_every_machine_and_can_be_given_up_before() {
    let lone = TestRoot::new();
    lone.run("create docs").expect(0);
    assert!(lone.run("stake 5").expect(1).stderr.contains("only this machine"));
    let all = Consortium::under_raft();
    let [office, lab, vault, court] = &all.roots;
    assert!(lab.run("stake 5").expect(1).stderr.contains("wizefs send default lab 5"));
    let id = all.lock();
    for root in [office, lab, vault] {
        assert_eq!(root.run_long(&format!("agree {} --json", id.to_uppercase())).expect(0).json()["is_done"], false);
    }
    assert!(court.run("status").expect(0).stdout.contains(&id));
    vault.run_long(&format!("agree {id} --undo")).expect(0);
    vault.run_long("stop").expect(0);
    court.wait_for("a master", || court.run_long("mine").code == 0);
    assert!(court.run_long(&format!("agree {id}")).expect(1).stderr.contains("vault is away"));
    let back = vault.run_long("stake --back --json").expect(0).json();
    assert_eq!((&back["is_staked"], &back["nodes"][2]["locked"]), (&json!(false), &json!(0)));
    assert!(back["coins"].as_u64().unwrap() >= 1000);
    office.run(&format!("agree {}", &id[..7])).expect(2);
    office.run("agree --allowance 2G").expect(1);
}

#[test]
fn machines_come_and_go_only_as_the_voters_agree() {
    let all = Consortium::new();
    let [office, lab, vault, court] = &all.roots;
    // Alone, the founder neither buys the chain, nor removes anybody, nor lets anybody in.
    office.run_long("stake 500000").expect(0);
    assert!(office.run("agree").stdout.contains("office 1499, lab 1000"), "a weight stays below a third");
    let removal = requested(office.run_long("leave lab"));
    let (stranger, line) = (TestRoot::new(), format!("{} --as stranger", invite(office)));
    for _ in 0..2 {
        requested(stranger.run_long(&line));
    }
    assert!(!stranger.path("joining").exists(), "it has got no part of the chain");
    requested(office.run_long("invite --at 127.0.0.1:0 --as boss"));
    assert_eq!(
        vault.run_long(&format!("agree {removal} --json")).expect(0).json()["request"]["waiting"],
        json!(["lab", "court"])
    );
    assert_eq!(stakes(lab, "name"), json!(["office", "lab", "vault", "court"]));
    assert_eq!(stakes(lab, "weight"), json!([1000, 1000, 1000, 1000]));

    let bank = Consortium::newcomer(&[lab, vault, court], "bank");
    assert!(requests(&bank).iter().all(|one| one["agreed"] == json!([])), "the other requests have ended");
    office.run_long(&format!("agree {removal}")).expect(1);
    bank.run("create ledgers").expect(0);
    expect_final(&bank, "ledgers", "without-a-vote");
    all.fund(&bank, "bank");
    agree(&[lab, vault, court], &request(lab, "office 1000, lab 1000, vault 1000, court 1000, bank 1000"));

    let back = office.run_long("stake --back --json").expect(0).json();
    assert!(back["nodes"][0]["returns"].is_string() && back["nodes"][0]["locked"] == 501_000, "{back}");
    agree(&[lab, vault, &bank], &requested(lab.run_long("leave court")));
    assert!(lab.run("nodes").expect(0).stderr.contains("every voter must sign"));
    court.wait_for("its end", || !nodes(court).iter().any(|node| node["own"] == true));
    vault.run_long("leave").expect(0);
    assert_eq!(stakes(office, "weight"), json!([0, 1000, 1000]));
    bank.run_long("stake --back").expect(0);
    assert!(lab.run_long("stake --back").expect(1).stderr.contains("last voter"));
    expect_final(&bank, "ledgers", "with-one-voter");
    office.run_long("integrity").expect(0);
}

#[test]
fn a_machine_that_joins_refuses_a_chain_whose_rows_are_false() {
    let all = Consortium::new();
    let [office, lab, vault, _] = &all.roots;
    let (bank, line) = (TestRoot::new(), format!("{} --as bank", invite(office)));
    agree(&[office, lab, vault], &requested(bank.run_long(&line)));
    expect_one_history(&all.all());
    office.run_long("stop").expect(0);
    let mut batch = Batch::default();
    batch.put(Column::State, b"l", [&[1][..], &u64::MAX.to_le_bytes()].concat());
    RocksStore::open(&office.path("ledger")).unwrap().write(batch, SyncMode::Synced).unwrap();
    office.run("node").expect(0);
    assert!(bank.run_long(&line).expect(26).stderr.contains("false chain"));
    let joined = bank.run_long(&format!("{} --as bank", invite(lab))).expect(0);
    assert_eq!(joined.stdout, lab.run("nodes --policy").stdout);
}

#[test]
#[ignore = "long"]
fn campaign_a_machine_writes_its_own_keys_within_its_allowance() {
    let [office, lab, vault, court] = Consortium::new().roots;
    office.run_long("stop").expect(0);
    let service = keys(office);
    let office = &service.root;
    service.check("POST", "/key", r#"{"office/a": "1"}"#, (200, ""));
    service.check("GET", "/key/office/a?level=linearizable", "", (200, r#"{"office/a":"1"}"#));
    assert_eq!(service.ask("POST", "/key", "", r#"{"office/a": "2", "lab/a": "2"}"#).0, 409);
    assert_eq!(service.ask("POST", "/key", "", r#"{"lab/a": "3"}"#).0, 503);
    service.check("GET", "/key/lab/a?level=linearizable", "", (200, r#"{"lab/a":""}"#));
    agree(&[&vault, &court], &request(&lab, r#"set the key "lab/a" to "3""#));
    service.check("GET", "/key/lab/a?level=linearizable", "", (200, r#"{"lab/a":"3"}"#));

    // Reading makes no block, and `mine` makes one without a reward.
    let before = expect_one_history(&[office, &lab, &vault, &court])["height"].as_u64().unwrap();
    let coins = lab.run("stake --json").json()["coins"].clone();
    assert_eq!(lab.run_long("mine --json").expect(0).json()["height"], before + 1);
    assert_eq!(lab.run("stake --json").json()["coins"], coins);

    lab.run("agree --allowance 1000").expect(2);
    lab.run_long("agree --allowance 1M").expect(0);
    agree(&[&vault, &court], &request(&lab, "1.0 MiB"));
    office.run("create docs").expect(0);
    let long = format!(r#"{{"office/long": "{}"}}"#, "0".repeat(1 << 20));
    let (code, refusal) = service.ask("POST", "/key", "", &long);
    assert!(code == 503 && refusal.contains("allowance"), "{refusal}");
    assert!(status(office)["node"]["problem"].as_str().unwrap().contains("allowance"));
    assert_eq!(put(office, "docs", "a").expect(0).json()["status"], "pending");
    lab.run("create other").expect(0);
    lab.run_long("agree --allowance 10M").expect(0);
    agree(&[&vault, &court], &request(&lab, "allow each"));
    office.wait_for("its changes", || office.run_long("sync").code == 0);
    assert_eq!(service.ask("GET", "/key/office/long", "", "").1.len(), long.len() - 1);
}

#[test]
#[ignore = "long"]
fn campaign_a_node_fetches_its_coins_after_21_days() {
    let all = Consortium::new();
    let court = &all.roots[3];
    let coins = court.run_long("stake --back --json").expect(0).json()["coins"].as_u64().unwrap();
    expect_one_history(&all.all());
    let restart_after = |days: u64| {
        all.roots.iter().for_each(|root| drop(root.run_long("stop").expect(0)));
        for root in &all.roots {
            let mut node = root.command(&["node"]);
            node.env("LD_PRELOAD", library(root, "wrong_clock.c")).env("CLOCK_OFF", (days * 86_400).to_string());
            finish(node.spawn().unwrap()).expect(0);
        }
        eventually("a block", || court.run_long("mine").code == 0);
    };
    restart_after(20);
    assert_eq!(stakes(court, "locked"), json!([1000, 1000, 1000, 1000]));
    restart_after(22);
    eventually("the coins", || stakes(court, "locked") == json!([1000, 1000, 1000, 0]));
    assert_eq!(court.run("stake --json").expect(0).json()["coins"], coins + 1000);
}
