//! Several machines with one history: three nodes on loopback are killed, disconnected and removed.

use crate::root::{Ran, TestRoot};
use serde_json::Value;
use std::fs;

/// Start a node for each name. They reach one another on loopback.
pub(crate) fn machines(names: &[&str]) -> Vec<TestRoot> {
    joined(names.iter().map(|_| TestRoot::new()).collect(), names)
}

/// Make these roots the nodes of one chain.
pub(crate) fn joined(roots: Vec<TestRoot>, names: &[&str]) -> Vec<TestRoot> {
    for (root, name) in roots.iter().zip(names).skip(1) {
        join(&roots[0], root, name).expect(0);
    }
    roots
}

/// Get what `invite` prints, without `wizefs`.
pub(crate) fn invite(host: &TestRoot) -> String {
    let line = host.run("invite --at 127.0.0.1:0").expect(0).stdout;
    line.trim().strip_prefix("wizefs ").expect("a command to paste").to_owned()
}

fn join(host: &TestRoot, root: &TestRoot, name: &str) -> Ran {
    root.run_long(&format!("{} --as {name}", invite(host)))
}

pub(crate) fn status(root: &TestRoot) -> Value {
    root.run("status --json").expect(0).json()
}

pub(crate) fn nodes(root: &TestRoot) -> Vec<Value> {
    root.run("nodes --json").expect(0).json()["nodes"].as_array().unwrap().clone()
}

/// Get the name of a machine on the chain.
pub(crate) fn name_of(root: &TestRoot) -> String {
    let nodes = nodes(root);
    let own = nodes.iter().find(|node| node["own"] == true).expect("the machine is on the chain");
    own["name"].as_str().unwrap().to_owned()
}

/// Store a file with this content.
pub(crate) fn put(root: &TestRoot, bucket: &str, name: &str) -> Ran {
    fs::write(root.outside().join(name), name).unwrap();
    root.run_long(&format!("put {name} {bucket} --json"))
}

/// Wait until all nodes have the same last block, and nothing is pending.
#[track_caller]
pub(crate) fn expect_one_history(roots: &[&TestRoot]) -> Value {
    let mut last = Value::Null;
    roots[0].wait_for("one history on all nodes", || {
        let ledgers: Vec<Value> = roots.iter().map(|root| status(root)["ledger"].clone()).collect();
        last = ledgers[0].clone();
        ledgers.iter().all(|ledger| ledger["head"] == last["head"] && ledger["pending"] == 0)
    });
    last
}

#[track_caller]
pub(crate) fn expect_votes(root: &TestRoot, votes: usize) {
    let is_voting = |node: &&Value| node["role"] != "follower";
    root.wait_for("the votes", || nodes(root).iter().filter(is_voting).count() == votes);
}

#[test]
#[ignore = "long"]
fn campaign_three_machines_have_one_history_and_any_of_them_may_be_unplugged() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    for (root, bucket) in roots.iter().zip(["one", "two", "three"]) {
        root.run(&format!("create {bucket}")).expect(0);
        assert_eq!(put(root, bucket, "first").expect(0).json()["status"], "final");
    }
    let all: Vec<&TestRoot> = roots.iter().collect();
    for (away, root) in roots.iter().enumerate() {
        root.kill_node();
        let others: Vec<&TestRoot> =
            roots.iter().enumerate().filter(|(at, _)| *at != away).map(|(_, root)| root).collect();
        for (at, other) in roots.iter().enumerate().filter(|(at, _)| *at != away) {
            let stored = put(other, ["one", "two", "three"][at], &format!("without-{away}")).expect(0).json();
            assert_eq!(stored["status"], "final", "two of three are a majority");
        }
        expect_one_history(&others);
        root.run("node").expect(0);
        expect_one_history(&all);
    }
    for root in &roots {
        // No snapshot is due afterwards, so no further block comes.
        root.run_long("sync").expect(0);
    }
    let ledger = expect_one_history(&all);
    for root in &roots {
        let history = root.run("log -n 100 --json").expect(0).json_lines();
        let puts = history.iter().filter(|line| line["op"] == "put").count();
        assert_eq!(puts, 9, "what any node recorded is in the history of all");
        root.run("stop").expect(0);
        let checked = root.run_long("integrity --json").expect(0).json();
        assert_eq!((&checked["ok"], &checked["height"]), (&Value::Bool(true), &ledger["height"]));
    }
}

#[test]
#[ignore = "long"]
fn campaign_without_a_majority_nothing_is_lost_and_nothing_is_called_final() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run("create docs").expect(0);
    roots[1].kill_node();
    roots[2].kill_node();
    let stored = put(&roots[0], "docs", "a").expect(0).json();
    assert_eq!(stored["status"], "pending");
    assert_eq!(status(&roots[0])["nodes"].as_array().unwrap().len(), 3);
    let shown = roots[0].run("status").expect(0);
    assert!(shown.stdout.contains("1 of 3 reachable") && shown.stdout.contains("away: lab, vault"), "{shown:?}");
    assert!(shown.stderr.contains("has all files of docs"), "{shown:?}");
    assert_eq!(roots[0].run_long("sync --json").expect(62).error(), (62, "not-final".to_owned()));
    roots[0].run_long("create other").expect(62);
    assert_eq!(roots[0].run("get a docs -").expect(0).stdout, "a", "files are read as ever");
    roots[1].run("node").expect(0);
    roots[0].run_long("sync").expect(0);
    roots[0].run("create other").expect(0);
    expect_one_history(&[&roots[0], &roots[1]]);
}

#[test]
fn a_machine_joins_by_one_line_that_is_good_once() {
    let (office, lab, late) = (TestRoot::new(), TestRoot::new(), TestRoot::new());
    office.run("create docs").expect(0);
    put(&office, "docs", "a").expect(0);
    assert!(!office.path("node.conf").exists());
    assert!(!office.path("wallets/node.key").exists());
    let line = invite(&office);
    let last = if line.ends_with('2') { '3' } else { '2' };
    let wrong = format!("{}{last}", &line[..line.len() - 1]);
    assert_eq!(lab.run_long(&format!("{wrong} --json")).expect(61).error().1, "unauthorised");
    let joined = lab.run_long(&line).expect(0);
    assert!(joined.stderr.contains("is a node of the chain of"), "{joined:?}");
    late.run_long(&line).expect(61);
    assert!(lab.run("log").expect(0).stdout.contains("docs/a"), "the whole history is there");
    // Bucket names are unique among all machines.
    let taken = lab.run("create docs --json").expect(6);
    assert_eq!(taken.error().1, "bucket-exists");
    lab.run("create own").expect(0);
    expect_one_history(&[&office, &lab]);
}

#[test]
fn a_root_with_buckets_does_not_join_and_loses_nothing() {
    let (office, lab) = (TestRoot::new(), TestRoot::new());
    lab.run("create mine").expect(0);
    put(&lab, "mine", "a").expect(0);
    let refused = lab.run_long(&invite(&office)).expect(23);
    assert!(refused.stderr.contains("--root DIR join"), "{refused:?}");
    assert_eq!(lab.run("get a mine -").expect(0).stdout, "a");
    lab.run("verify mine").expect(0);
}

#[test]
fn a_laptop_without_a_vote_has_the_history_and_its_own_buckets() {
    let roots = machines(&["office", "lab"]);
    let laptop = TestRoot::new();
    let line = roots[0].run("invite --wallet --at 127.0.0.1:0").expect(0).stdout;
    laptop.run_long(&format!("{} --name laptop", line.trim().strip_prefix("wizefs ").unwrap())).expect(0);
    let role = || nodes(&roots[0]).iter().find(|node| node["name"] == "laptop").map(|node| node["role"].clone());
    assert_eq!(role(), Some("wallet".into()));
    laptop.run("create own").expect(0);
    assert_eq!(put(&laptop, "own", "a").expect(0).json()["status"], "final");
    expect_one_history(&[&roots[0], &roots[1], &laptop]);
    laptop.run("invite").expect(1);
    laptop.run("leave lab --yes").expect(1);
    laptop.run_long("leave --yes").expect(0);
    assert_eq!(role(), None);
}

#[test]
fn machines_leave_until_the_last_one_seals_alone_again() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    for (root, bucket) in roots.iter().zip(["one", "two", "three"]) {
        root.run(&format!("create {bucket}")).expect(0);
    }
    roots[0].run_long("leave --yes").expect(0);
    roots[0].wait_for("the port is closed", || {
        !fs::read_to_string(roots[0].path("node.conf")).unwrap_or_default().contains("peer-listen")
    });
    let refused = put(&roots[0], "one", "late");
    assert_ne!(refused.code, 0, "a node that left takes no changes");
    assert!(roots[0].run("log").expect(0).stdout.contains("create"));
    // Only one of two nodes has a vote, so the other one may leave.
    expect_votes(&roots[1], 1);
    let is_voter = nodes(&roots[1]).iter().any(|node| node["own"] == true && node["role"] == "master");
    let ((stays, bucket), (gone, name)) = match is_voter {
        true => ((&roots[1], "two"), (&roots[2], "vault")),
        false => ((&roots[2], "three"), (&roots[1], "lab")),
    };
    assert_eq!(put(stays, bucket, "a").expect(0).json()["status"], "final");
    gone.kill_node();
    stays.run_long(&format!("leave {name} --yes")).expect(0);
    assert_eq!(nodes(stays).len(), 1);
    assert_eq!(put(stays, bucket, "b").expect(0).json()["status"], "final");
    stays.run("stop").expect(0);
    stays.run_long("integrity").expect(0);
    assert_eq!(put(stays, bucket, "c").expect(0).json()["status"], "final");
}
