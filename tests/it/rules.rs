//! Rules 2 on running machines: when they are raised, that the log has only what took effect, and proofs while others write.

use crate::agreement::{Finals, eventually, expect_agreement, put_finally};
use crate::cluster::{expect_votes, joined, machines, put, status};
use crate::failing_disk::library;
use crate::returning::expect_aside;
use crate::root::{PATIENCE, STAMP_BITS, TestRoot, finish, finish_within};
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use wizefs_ledger::{Draft, Label, Ledger, LogKey, NodeRecord, OpenOptions, Role, Statement, Wallet};

const NAMES: [&str; 3] = ["office", "lab", "vault"];

/// The stamp of the block with a new file.
fn stamp_of_a_put(root: &TestRoot, bucket: &str) -> Value {
    put_finally(root, bucket, "stamped");
    let height = root.run(&format!("log {bucket}/stamped --json")).expect(0).json_lines().remove(0)["block"].take();
    root.run(&format!("block {height} --json")).expect(0).json()["stamp_bits"].take()
}

/// Do `work` while `load` is repeated on other threads, once for each item.
pub(crate) fn under_load<T: Sync>(items: &[T], load: impl Fn(&T, usize) + Sync, work: impl FnOnce()) {
    /// Ends the load, also if the work panics.
    struct End<'a>(&'a AtomicBool);
    impl Drop for End<'_> {
        fn drop(&mut self) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let _end = End(&is_over);
        for item in items {
            scope.spawn(|| (0..).take_while(|_| !is_over.load(Ordering::Relaxed)).for_each(|round| load(item, round)));
        }
        work();
    });
}

/// Give the chain of a stopped root a node that never reports which rules it knows.
fn add_silent_node(root: &TestRoot) {
    let wallet = Wallet::load(&root.path("wallets/default")).unwrap();
    let log_key = LogKey::load(&root.path("wallets/log.key")).unwrap();
    let ledger = Ledger::open(&root.path("ledger"), OpenOptions::new(wallet, log_key)).unwrap();
    let mut nodes = ledger.nodes().unwrap();
    nodes.last += 1;
    nodes.list.push(NodeRecord {
        number: nodes.last,
        name: Label::new("silent").unwrap(),
        wallet: *Wallet::from_secret(&[7; 32]).unwrap().public(),
        peer_key: [7; 32],
        cosigner_key: [8; 32],
        role: Role::Wallet,
        stake: 0,
    });
    ledger.submit_own(vec![Draft { time_us: 1, statement: Statement::Nodes(nodes) }], &[]).unwrap();
    ledger.seal(u64::MAX).unwrap();
}

#[test]
fn the_rules_are_raised_when_all_machines_have_reported_them() {
    let office = TestRoot::new();
    office.run("invite --at 127.0.0.1:0 --as office").expect(0);
    office.run_long("stop").expect(0);
    office.expect_no_node();
    add_silent_node(&office);
    let roots = joined(vec![office, TestRoot::new(), TestRoot::new()], &NAMES);
    let lab = &roots[1];
    eventually("three votes", || lab.run("nodes --json").stdout.matches("\"voter\"").count() == 2);
    lab.run_long("create docs").expect(0);
    assert_eq!(stamp_of_a_put(lab, "docs"), STAMP_BITS);
    lab.run_long("leave silent").expect(0);
    eventually("a block without a stamp", || stamp_of_a_put(lab, "docs") == 0);
    let mined = lab.run_long("mine --json").expect(0).json();
    assert_eq!((&mined["stamp_bits"], &mined["transactions"][0]["amount"]), (&STAMP_BITS.into(), &10.into()));
    expect_agreement(&roots.iter().collect::<Vec<_>>(), &Finals::default());
}

#[test]
fn a_put_that_came_too_late_is_not_in_the_log_but_in_the_separate_bucket() {
    let roots = machines(&NAMES);
    let [office, lab, vault] = &roots[..] else { unreachable!() };
    expect_votes(office, 3);
    vault.run_long("create docs").expect(0);
    put_finally(vault, "docs", "contract");
    vault.run_long("sync --copies 3").expect(0);
    [office, lab].iter().for_each(|root| root.kill_node());
    fs::write(vault.outside().join("contract"), "late").unwrap();
    let late = vault.run_long("put contract docs --json").expect(0).json();
    assert_eq!(late["status"], "pending");
    vault.kill_node();
    [office, lab].iter().for_each(|root| drop(root.run("node").expect(0)));
    eventually("the new home", || lab.run_long("hand docs lab --force").code == 0);
    vault.run("node").expect(0);
    expect_aside(vault, "docs", &[("contract", "late")]);
    eventually("its copy", || vault.run_long("get contract docs -").stdout == "contract");
    let log = lab.run("log -n 100 --json").expect(0).json_lines();
    assert!(log.iter().all(|line| line["txid"] != late["txid"]), "{log:#?}");
    assert!(log.iter().any(|line| line["op"] == "skip" && line["node"] == "vault"), "{log:#?}");
    assert_eq!(lab.run("log docs/contract --json").expect(0).json_lines().len(), 1);
    expect_agreement(&[office, lab, vault], &Finals::default());
}

#[test]
fn a_put_on_a_home_that_was_just_replaced_is_not_called_final_unless_it_is_recorded() {
    let roots = machines(&NAMES);
    let [office, lab, vault] = &roots[..] else { unreachable!() };
    expect_votes(office, 3);
    vault.run_long("create docs").expect(0);
    put_finally(vault, "docs", "contract");
    vault.run_long("sync --copies 3").expect(0);
    vault.kill_node();
    eventually("the new home", || lab.run_long("hand docs lab --force").code == 0);
    fs::write(vault.outside().join("contract"), "late").unwrap();
    // The others cannot tell the old home about the new one before it has accepted the put.
    [office, lab].iter().for_each(|root| root.signal(Signal::STOP));
    vault.run("node").expect(0);
    let mut put = vault.start("put contract docs --json");
    eventually("the put", || status(vault)["ledger"]["pending"] != 0 || put.try_wait().unwrap().is_some());
    [office, lab].iter().for_each(|root| root.signal(Signal::CONT));
    let put = finish_within(PATIENCE * 15, put);
    // On a busy machine, the command stops waiting before the others answer.
    let is_pending = put.code == 0 && put.json()["status"] == "pending";
    assert!(is_pending || put.stderr.contains("docs/contract is not recorded"), "{put:?}");
    expect_aside(vault, "docs", &[("contract", "late")]);
}

#[test]
fn a_wrong_clock_dates_only_the_blocks_of_its_time() {
    let roots = machines(&NAMES[..2]);
    let [office, lab] = &roots[..] else { unreachable!() };
    let year_of = |block: Value| block["time"].as_str().unwrap()[..4].parse::<u32>().unwrap();
    let right = year_of(lab.run_long("mine --json").expect(0).json());
    office.kill_node();
    let mut node = office.command(&["node"]);
    node.env("LD_PRELOAD", library(office, "wrong_clock.c")).env("CLOCK_OFF", (4 * 366 * 86_400).to_string());
    finish(node.spawn().unwrap()).expect(0);
    assert!(year_of(office.run_long("mine --json").expect(0).json()) >= right + 4);
    office.kill_node();
    office.run("node").expect(0);
    assert!(year_of(office.run_long("mine --json").expect(0).json()) <= right + 1);
    expect_agreement(&[office, lab], &Finals::default());
}

#[test]
fn the_state_is_proven_while_others_write_and_a_proof_with_too_few_signatures_says_so() {
    let roots = machines(&NAMES[..2]);
    let [office, lab] = &roots[..] else { unreachable!() };
    office.run_long("create docs").expect(0);
    lab.run_long("create busy").expect(0);
    put_finally(office, "docs", "a");
    office.run_long("token mint docs/a").expect(0);
    fs::write(office.outside().join("keys"), office.run("nodes --policy").expect(0).stdout).unwrap();
    let requests = ["proof docs/a --state -o a.proof", "token proof a -o a.token"];
    let write = |writer: &u8, round| drop(put(lab, "busy", &format!("{writer}-{round}")).expect(0));
    under_load(&[1, 2], write, || {
        for request in requests.iter().cycle().take(6) {
            let made = office.run_long(request).expect(0);
            let proof = request.rsplit(' ').next().unwrap();
            // On a busy machine, a cosignature may come too late.
            let code = if made.stderr.contains("too few machines") { 27 } else { 0 };
            office.run(&format!("verify a --proof {proof} --policy keys")).expect(code);
        }
    });
    lab.kill_node();
    for request in requests {
        let made = office.run_long(request).expect(0);
        assert!(made.stderr.contains("too few machines have signed"), "{made:?}");
    }
    office.run("verify a --proof a.proof --policy keys").expect(27);
}
