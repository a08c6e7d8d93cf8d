//! Machines that are lost for good: their buckets continue on other machines, and nothing that was final is missing.

use crate::cluster::{expect_votes, machines, nodes, put};
use crate::returning::expect_aside;
use crate::root::TestRoot;
use std::fs;

#[track_caller]
fn expect_there(root: &TestRoot, bucket: &str, name: &str) {
    root.wait_for(name, || root.run(&format!("get {name} {bucket} -")).stdout == name);
}

#[test]
fn two_of_three_machines_burn_down_and_the_history_continues() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run("create docs").expect(0);
    put(&roots[0], "docs", "a").expect(0);
    expect_there(&roots[1], "docs", "a");
    roots[1].run_long("recover --yes").expect(1);
    roots[0].kill_node();
    roots[2].kill_node();
    roots[1]
        .wait_for("they are missed", || nodes(&roots[1]).iter().filter(|node| node["reachable"] == true).count() == 1);
    let recovered = roots[1].run_long("recover --yes --json").expect(0).json();
    assert_eq!(recovered["given_up"].as_array().unwrap().len(), 2);
    let handed = roots[1].run_long("hand docs lab --force --json").expect(0).json();
    assert_eq!(handed["missing"], 0);
    assert_eq!(put(&roots[1], "docs", "b").expect(0).json()["status"], "final");
    expect_there(&roots[1], "docs", "a");
    roots[1].run("stop").expect(0);
    assert_eq!(roots[1].run_long("integrity --json").expect(0).json()["ok"], true);
}

#[test]
fn a_machine_that_was_given_up_returns_with_what_only_it_has() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run("create docs").expect(0);
    put(&roots[0], "docs", "a").expect(0);
    expect_there(&roots[1], "docs", "a");
    roots[1].kill_node();
    roots[2].kill_node();
    put(&roots[0], "docs", "only-here").expect(0);
    roots[0].kill_node();
    roots[1].run("node").expect(0);
    roots[1].run_long("recover --yes").expect(0);
    roots[1].run_long("hand docs lab --force").expect(0);
    put(&roots[1], "docs", "b").expect(0);
    let line = roots[1].run("invite --at 127.0.0.1:0").expect(0).stdout;
    let line = line.trim().strip_prefix("wizefs ").unwrap().to_owned();
    let refused = roots[0].run_long(&line).expect(23);
    assert!(refused.stderr.contains("--again"), "{refused:?}");
    roots[0].run_long(&format!("{line} --again --as office")).expect(0);
    expect_there(&roots[0], "docs", "b");
    expect_there(&roots[0], "docs", "a");
    expect_aside(&roots[0], "docs", &[("only-here", "only-here")]);
    assert!(!fs::exists(roots[0].path("buckets/docs/data/only-here")).unwrap());
    assert_eq!(nodes(&roots[1]).len(), 2);
    roots[0].run("stop").expect(0);
    assert_eq!(roots[0].run_long("integrity --json").expect(0).json()["ok"], true);
}

#[test]
fn a_bucket_moves_to_another_machine_and_its_old_home_follows() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run("create docs").expect(0);
    put(&roots[0], "docs", "a").expect(0);
    roots[1].run_long("hand docs lab").expect(1);
    roots[0].run_long("hand docs nobody").expect(1);
    roots[0].run_long("hand docs lab").expect(0);
    roots[1].wait_for("lab changes it", || put(&roots[1], "docs", "b").code == 0);
    expect_there(&roots[0], "docs", "b");
    // What is stored on the old home goes to the new one.
    put(&roots[0], "docs", "c").expect(0);
    expect_there(&roots[1], "docs", "c");
}

#[test]
fn an_archive_that_moves_to_another_machine_becomes_a_folder() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run("create notes.zip").expect(0);
    put(&roots[0], "notes.zip", "a").expect(0);
    roots[0].run_long("hand notes.zip lab").expect(0);
    roots[1].wait_for("lab changes it", || put(&roots[1], "notes.zip", "b").code == 0);
    expect_there(&roots[0], "notes.zip", "b");
    assert_eq!(fs::read_to_string(roots[0].path("buckets/notes.zip/data/a")).unwrap(), "a");
    assert!(!roots[0].path("buckets/notes.zip/notes.zip").exists());
    roots[0].wait_for("the copy is whole", || roots[0].run("verify notes.zip").code == 0);
    // The same happens to an archive whose home was given up.
    roots[0].run("create old.zip").expect(0);
    put(&roots[0], "old.zip", "a").expect(0);
    roots[0].run_long("sync old.zip --copies 3").expect(0);
    roots[1].kill_node();
    roots[2].kill_node();
    put(&roots[0], "old.zip", "only-here").expect(0);
    roots[0].kill_node();
    roots[1].run("node").expect(0);
    roots[2].run("node").expect(0);
    roots[1].run_long("hand old.zip lab --force").expect(0);
    put(&roots[1], "old.zip", "b").expect(0);
    roots[0].run("node").expect(0);
    expect_there(&roots[0], "old.zip", "b");
    expect_aside(&roots[0], "old.zip", &[("only-here", "only-here")]);
    assert_eq!(fs::read_to_string(roots[0].path("buckets/old.zip/data/a")).unwrap(), "a");
}

#[test]
fn an_old_home_that_comes_back_keeps_what_only_it_had() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run("create docs").expect(0);
    put(&roots[0], "docs", "a").expect(0);
    expect_there(&roots[1], "docs", "a");
    // The other nodes are killed, so office makes a change that no other machine has.
    roots[1].kill_node();
    roots[2].kill_node();
    put(&roots[0], "docs", "only-here").expect(0);
    roots[0].kill_node();
    roots[1].run("node").expect(0);
    roots[2].run("node").expect(0);
    roots[1].run_long("hand docs lab --force").expect(0);
    put(&roots[1], "docs", "b").expect(0);
    roots[0].run("node").expect(0);
    expect_there(&roots[0], "docs", "b");
    expect_aside(&roots[0], "docs", &[("only-here", "only-here")]);
    assert!(!fs::exists(roots[0].path("buckets/docs/data/only-here")).unwrap());
}

#[test]
fn a_new_home_without_a_copy_fetches_the_files_first() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    for bucket in ["asked", "forced", "given"] {
        roots[0].run_long(&format!("create {bucket} --copies 1")).expect(0);
        put(&roots[0], bucket, "a").expect(0);
        roots[0].run_long(&format!("hand {bucket} lab")).expect(0);
    }
    expect_there(&roots[1], "asked", "a");
    // Now only the former home has the files.
    roots[1].kill_node();
    assert_eq!(roots[2].run_long("hand forced vault --force --json").expect(0).json()["missing"], 0);
    roots[0].run_long("hand given vault --force").expect(0);
    for bucket in ["forced", "given"] {
        expect_there(&roots[2], bucket, "a");
        put(&roots[2], bucket, "b").expect(0);
        roots[2].run_long(&format!("verify {bucket}")).expect(0);
    }
}

#[test]
fn a_proof_needs_a_majority_of_the_machines() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run("create docs").expect(0);
    put(&roots[0], "docs", "a").expect(0);
    let policy = roots[1].run("nodes --policy").expect(0).stdout;
    fs::write(roots[0].outside().join("keys"), policy).unwrap();
    roots[0].run_long("proof docs/a -o a.proof").expect(0);
    roots[0].run("verify a --proof a.proof --policy keys").expect(0);
    let proof = fs::read_to_string(roots[0].outside().join("a.proof")).unwrap();
    let lines: Vec<&str> = proof.lines().collect();
    let (alone, cosigned) = lines.split_at(lines.len() - 3);
    assert!(cosigned.iter().all(|line| line.starts_with("\u{2014} wizefs.invalid/")), "{proof}");
    fs::write(roots[0].outside().join("b.proof"), alone.join("\n") + "\n").unwrap();
    roots[0].run("verify a --proof b.proof --policy keys").expect(27);
}
