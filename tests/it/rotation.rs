//! `wizefs wallet rotate`: a wallet keeps everything, also while programs write, after a crash, and with several machines.

use crate::cluster::{expect_one_history, expect_votes, joined, put};
use crate::root::{TestRoot, finish};
use crate::sites::{Sites, write};
use crate::tokens::{mint_photo, refused};
use serde_json::Value;
use std::fs;
use wizefs_ledger::{Draft, Handover, Ledger, LogKey, OpenOptions, Statement, Wallet};

fn wallet(root: &TestRoot, name: &str) -> Value {
    root.run(&format!("wallet show {name} --json")).expect(0).json()
}

#[test]
#[ignore = "long"]
fn campaign_a_wallet_keeps_its_address_passphrase_coins_and_tokens_and_the_old_key_has_none() {
    let root = TestRoot::new();
    mint_photo(&root);
    for line in ["node", "wallet new bob --passfile pass", "send default bob 5", "token give photo.jpg bob"] {
        root.run(line).expect(0);
    }
    fs::copy(root.path("wallets/bob"), root.path("wallets/a-copy")).unwrap();
    let mut expected = wallet(&root, "bob");
    let address = expected["address"].as_str().unwrap().to_owned();
    root.run("wallet rotate bob --passfile photo.jpg").expect(12);
    let key = root.run("wallet rotate bob --passfile pass --json").expect(0).json()["wallet"]["public_key"].clone();
    assert_ne!(std::mem::replace(&mut expected["public_key"], key.clone()), key);
    assert_eq!(wallet(&root, &address), expected);
    refused(&root, "send a-copy default 1 --passfile pass", 1, "retired");
    refused(&root, "wallet rotate a-copy --passfile pass", 1, "retired");
    root.run(&format!("send default {address} 2")).expect(0);
    root.run(&format!("send {address} default 7 --passfile pass")).expect(0);
    root.run("token give photo.jpg default --passfile pass").expect(0);
    root.run("integrity").expect(0);
}

#[test]
fn programs_write_and_readers_follow_a_site_while_the_key_changes() {
    let root = or_skip!(TestRoot::with_fuse());
    let (sites, reader) = (Sites::start(root, ""), TestRoot::new());
    let root = sites.root();
    let publish = |text: &str| {
        write(root.outside(), &[("public/index.html", text)]);
        root.run("publish ./public blog").expect(0);
        reader.run(&format!("follow http://{}/ copy", sites.open.replace("127.0.0.1", "blog.localhost"))).expect(0);
        assert_eq!(reader.run("get index.html copy -").expect(0).stdout, text);
    };
    publish("before");
    root.run("create docs").expect(0);
    root.run("mount docs").expect(0);
    for round in 0..3 {
        let rotation = root.start("wallet rotate");
        (0..200).for_each(|number| fs::write(root.mnt("docs", &format!("{round}-{number}")), "x").unwrap());
        finish(rotation).expect(0);
    }
    publish("after");
    root.run("unmount docs").expect(0);
    assert_eq!(root.run("verify docs --json").expect(0).json()["ok"], 600);
    assert!(root.run("log --json").expect(0).json_lines().iter().all(|line| line["wallet"] == "default"));
    root.run("integrity").expect(0);
}

/// Do the steps of a rotation up to the block, and return the new key.
fn leave_pending_rotation(root: &TestRoot) -> Wallet {
    let (old, new) = (Wallet::load(&root.path("wallets/default")).unwrap(), Wallet::generate().unwrap());
    new.save(&root.path(format!("wallets/.keys/default/{}", new.address()))).unwrap();
    let statement = Statement::Rotate(Handover::sign(&old, &new));
    let options = OpenOptions::new(old, LogKey::load(&root.path("wallets/log.key")).unwrap());
    let ledger = Ledger::open(&root.path("ledger"), options).unwrap();
    ledger.submit_own(vec![Draft { time_us: 1, statement }], &[]).unwrap();
    ledger.sync().unwrap();
    new
}

#[test]
fn the_ledger_decides_which_key_is_valid_after_a_crash() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    let (file, ledger, earlier) = (root.path("wallets/default"), root.path("ledger"), root.outside().join("earlier"));
    let old = fs::read(&file).unwrap();
    assert!(std::process::Command::new("cp").arg("-a").args([&ledger, &earlier]).status().unwrap().success());
    root.run("wallet rotate").expect(0);
    // The new key is on the disk, but the ledger has not recorded it.
    fs::write(&file, &old).unwrap();
    fs::remove_dir_all(&ledger).unwrap();
    fs::rename(&earlier, &ledger).unwrap();
    put(&root, "docs", "a").expect(0);
    assert_eq!(fs::read(&file).unwrap(), old);
    // The rotation is final, but the wallet's file was not replaced.
    root.run("wallet rotate").expect(0);
    let new = fs::read(&file).unwrap();
    fs::write(&file, &old).unwrap();
    put(&root, "docs", "b").expect(0);
    assert_eq!(fs::read(&file).unwrap(), new);
    // The rotation is recorded, but no block has it yet.
    let next = leave_pending_rotation(&root);
    put(&root, "docs", "pending").expect(0);
    assert_eq!(Wallet::load(&file).unwrap().public(), next.public());
    // The new key alone is enough, and the old one alone is not.
    fs::remove_dir_all(root.path("wallets/.keys")).unwrap();
    put(&root, "docs", "c").expect(0);
    root.run("integrity").expect(0);
    fs::write(&file, &old).unwrap();
    refused(&root, "mine", 20, "retired");
}

#[test]
fn machines_change_their_keys_at_once_and_keep_their_buckets_and_votes() {
    let office = TestRoot::new();
    office.run("create docs").expect(0);
    office.run("wallet rotate").expect(0);
    let roots = joined(vec![office, TestRoot::new(), TestRoot::new()], &["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    for rotation in [0, 1, 2].map(|at| roots[at].start("wallet rotate")) {
        finish(rotation).expect(0);
    }
    put(&roots[0], "docs", "a").expect(0);
    roots[0].run_long("hand docs lab").expect(0);
    roots[0].kill_node();
    roots[2].run_long("create other").expect(0);
    assert_eq!(put(&roots[2], "other", "b").expect(0).json()["status"], "final");
    roots[0].run("node").expect(0);
    expect_one_history(&roots.iter().collect::<Vec<_>>());
    let log = roots[0].run("log --json").expect(0).json_lines();
    assert_eq!(log.iter().find(|line| line["path"] == "b").unwrap()["node"], "vault");
    roots[0].run("integrity").expect(0);
}
