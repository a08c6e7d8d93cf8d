//! Four organisations switch to voting by stake, and then agree to what none of them decides alone.

use crate::cluster::{expect_one_history, expect_votes, invite, put};
use crate::cluster_kills::{copy, make_tree};
use crate::fold::walk;
use crate::load::Random;
use crate::places::top;
use crate::root::{Ran, TestRoot};
use crate::seed::seed;
use serde_json::{Value, json};
use std::fs;

pub(crate) const NAMES: [&str; 4] = ["office", "lab", "vault", "court"];

/// The machines of [`NAMES`], in that order.
pub(crate) struct Consortium {
    pub(crate) roots: [TestRoot; 4],
}

impl Consortium {
    /// Four machines that vote by stake, each with a weight of 1000.
    pub(crate) fn new() -> Consortium {
        let all = Consortium::under_raft();
        all.switch();
        all
    }

    pub(crate) fn under_raft() -> Consortium {
        let roots = NAMES.map(|_| TestRoot::new());
        roots[0].run("invite --at 127.0.0.1:0 --as office").expect(0);
        for (root, name) in roots.iter().zip(NAMES).skip(1) {
            root.run_long(&format!("{} --as {name}", invite(&roots[0]))).expect(0);
        }
        expect_votes(&roots[0], 3);
        Consortium { roots }
    }

    /// Lock coins on all machines. Returns the id of the switch.
    pub(crate) fn lock(&self) -> String {
        for (root, name) in self.roots.iter().zip(NAMES) {
            self.fund(root, name);
        }
        request(&self.roots[1], "vote by stake")
    }

    /// Let a machine get 1000 coins, and lock them.
    pub(crate) fn fund(&self, root: &TestRoot, name: &str) {
        if name != "office" {
            self.roots[0].run_long(&format!("send default {name} 1000")).expect(0);
        }
        root.run_long("stake 1000").expect(0);
    }

    pub(crate) fn switch(&self) {
        agree(&self.all(), &self.lock());
        expect_one_history(&self.all());
    }

    pub(crate) fn all(&self) -> Vec<&TestRoot> {
        self.roots.iter().collect()
    }

    /// A further machine, without a weight. `voters` agree to it, and the first of them invites it.
    pub(crate) fn newcomer(voters: &[&TestRoot], name: &str) -> TestRoot {
        let (root, line) = (TestRoot::new(), format!("{} --as {name}", invite(voters[0])));
        agree(voters, &requested(root.run_long(&line)));
        root.run_long(&line).expect(0);
        root
    }
}

pub(crate) fn requests(root: &TestRoot) -> Vec<Value> {
    root.run("agree --json").expect(0).json()["requests"].as_array().unwrap().clone()
}

/// The short id of the first open request whose text has these words.
#[track_caller]
pub(crate) fn request(root: &TestRoot, words: &str) -> String {
    let open = requests(root);
    let found = open.iter().find(|one| one["text"].as_str().unwrap().contains(words));
    found.unwrap_or_else(|| panic!("{words}: {open:?}"))["short_id"].as_str().unwrap().to_owned()
}

/// The id of the request that a command has made in place of a change.
#[track_caller]
pub(crate) fn requested(ran: Ran) -> String {
    let said = ran.expect(62).stderr;
    said.split_once("request ").unwrap_or_else(|| panic!("{said}")).1[..8].to_owned()
}

/// Agree on these machines. The last of them decides the request.
#[track_caller]
pub(crate) fn agree(roots: &[&TestRoot], id: &str) {
    for (at, root) in roots.iter().enumerate() {
        let agreed = root.run_long(&format!("agree {id} --json")).expect(0).json();
        assert_eq!(agreed["is_done"], at + 1 == roots.len(), "{agreed}");
    }
}

/// A field of each node in `wizefs stake`.
pub(crate) fn stakes(root: &TestRoot, field: &str) -> Value {
    let reply = root.run("stake --json").expect(0).json();
    reply["nodes"].as_array().unwrap().iter().map(|node| node[field].clone()).collect()
}

#[track_caller]
pub(crate) fn expect_final(root: &TestRoot, bucket: &str, name: &str) {
    assert_eq!(put(root, bucket, name).expect(0).json()["status"], "final");
}

#[test]
fn any_one_voter_may_fail_and_two_stop_the_chain_until_one_returns() {
    let all = Consortium::new();
    let [office, lab, vault, court] = &all.roots;
    assert_eq!(stakes(court, "weight"), json!([1000, 1000, 1000, 1000]));
    for (root, name) in all.roots.iter().zip(NAMES) {
        root.run(&format!("create {name}")).expect(0);
    }
    for (away, root) in all.roots.iter().enumerate() {
        root.kill_node();
        for (other, name) in all.roots.iter().zip(NAMES).filter(|(_, name)| *name != NAMES[away]) {
            expect_final(other, name, &format!("without-{away}"));
        }
        root.run("node").expect(0);
        expect_one_history(&all.all());
    }
    vault.kill_node();
    court.kill_node();
    assert_eq!(put(office, "office", "late").expect(0).json()["status"], "pending");
    assert!(office.run("status").expect(0).stderr.contains("no vote comes from vault"));
    assert!(office.run_long("agree --allowance 2G").expect(62).stderr.contains("nothing was changed"));
    court.run("node").expect(0);
    office.wait_for("a block", || office.run_long("sync").code == 0);
    vault.run("node").expect(0);
    expect_one_history(&all.all());
    assert_eq!(stakes(lab, "locked"), json!([1000, 1000, 1000, 1000]));
    for root in &all.roots {
        root.run_long("integrity").expect(0);
    }
}

/// Run a command of the manual in `folder`, and compare what it prints. An ellipsis stands for any text.
#[track_caller]
fn run_line(root: &TestRoot, folder: &std::path::Path, command: &str, expected: &str) {
    let printed = root.shell(&format!("set +x; cd {}; exec 2>&1; {command}", folder.display())).stdout;
    let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let (printed, expected) = (words(&printed), words(expected));
    let found = expected.split('…').try_fold(&*printed, |rest, piece| Some(rest.split_once(piece)?.1));
    assert!(found.is_some(), "{command}\nprints {printed}\nand not {expected}");
}

#[test]
#[ignore = "long"]
fn campaign_the_switch_of_the_manual_runs_while_folders_are_copied_into_a_mount() {
    let auditor = or_skip!(TestRoot::with_fuse());
    let all = Consortium::under_raft();
    let (office, tree) = (&all.roots[0], auditor.outside().join("tree"));
    office.run("create docs --mount").expect(0);
    make_tree(&tree, &mut Random::new(seed()));
    fs::write(auditor.outside().join("report.pdf"), "the report").unwrap();
    let page = fs::read_to_string(top().join("docs/STAKE.md")).unwrap();
    let mut steps: Vec<(&str, &str, String)> = Vec::new();
    for line in page.split("```").nth(1).unwrap().lines().skip(1) {
        match line.split_once("$ ") {
            Some((name, command)) => steps.push((name, command, String::new())),
            None => steps.last_mut().unwrap().2 += &format!("{line}\n"),
        }
    }
    let (mut id, mut copies) = (String::new(), 0);
    for (name, command, expected) in steps {
        if command == "wizefs agree" {
            id = request(office, "vote by stake");
        }
        let named = NAMES.iter().position(|it| *it == name).map_or(&auditor, |at| &all.roots[at]);
        let roots = if command.contains("on all four") { all.all() } else { vec![named] };
        for (at, root) in roots.iter().enumerate() {
            copies += 1;
            let mut copying = copy(&tree, &office.mnt("docs", &copies.to_string()));
            let expected = if at + 1 == roots.len() { expected.replace("7f3a91c2", &id) } else { String::new() };
            run_line(root, auditor.outside(), &command.replace("7f3a91c2", &id), &expected);
            assert!(copying.wait().unwrap().success(), "{command}");
        }
    }
    office.wait_for("all to be final", || office.run_long("sync").code == 0);
    assert!((1..=copies).all(|number| walk(&office.mnt("docs", &number.to_string())) == walk(&tree)));
    office.expect_log_is_backing("docs");
    let keys = fs::read_to_string(auditor.outside().join("keys")).unwrap();
    assert!(keys.lines().count() == 1 && all.roots.iter().all(|root| root.run("nodes --policy").stdout == keys));
    // Those that had copies are readers, and go on.
    assert_eq!(office.run("bucket readers docs").expect(0).stdout.lines().count(), 2);
    office.run_long("sync docs --copies 3").expect(0);
}
