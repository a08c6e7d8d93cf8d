//! One of three machines is frozen, has a slow, hanging, failing or full disk, or a wrong clock. The others go on, and nothing final is lost.
//!
//! `WIZEFS_TEST_FROZEN_SECONDS` is the least time for which a master is frozen.

use crate::agreement::{Finals, eventually, expect_agreement, master, put_finally};
use crate::cluster::{expect_votes, invite, joined, machines, nodes, put, status};
use crate::crash::parameter;
use crate::disk_full::disk;
use crate::failing_disk::library;
use crate::rest::Service;
use crate::root::{TestRoot, finish, finish_within};
use rustix::process::Signal;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use wizefs_ledger::store::rocks::RocksStore;
use wizefs_ledger::store::{Batch, Column, Store, SyncMode, scan_prefix};

const NAMES: [&str; 3] = ["office", "lab", "vault"];

/// Create a bucket on each of three nodes, which is called like the node.
fn with_buckets(roots: &[TestRoot]) -> Vec<&TestRoot> {
    expect_votes(&roots[0], 3);
    for (root, bucket) in roots.iter().zip(NAMES) {
        root.run_long(&format!("create {bucket}")).expect(0);
    }
    roots.iter().collect()
}

fn others(at: usize) -> impl Iterator<Item = usize> {
    (0..NAMES.len()).filter(move |other| *other != at)
}

#[test]
fn a_frozen_master_is_replaced_and_follows_when_it_wakes() {
    let roots = machines(&NAMES);
    let all = with_buckets(&roots);
    let (frozen, mut finals) = (master(&all), Finals::default());
    fs::write(all[frozen].outside().join("asked"), "asked").unwrap();
    let asked = all[frozen].start(&format!("put asked {}", NAMES[frozen]));
    all[frozen].signal(Signal::STOP);
    let until = Instant::now() + Duration::from_secs(parameter("WIZEFS_TEST_FROZEN_SECONDS").unwrap_or(0));
    for round in (0..).take_while(|round| *round == 0 || Instant::now() < until) {
        for other in others(frozen) {
            put_finally(all[other], NAMES[other], &format!("while-frozen{round}"));
            finals.notice(all[other]);
        }
    }
    all[frozen].signal(Signal::CONT);
    finish_within(Duration::from_secs(180), asked).expect(0);
    put_finally(all[frozen], NAMES[frozen], "woken");
    expect_agreement(&all, &finals);
}

#[test]
#[ignore = "long"]
fn campaign_a_slow_disk_delays_blocks_and_loses_none() {
    let office = TestRoot::new();
    let (library, slow) = (library(&office, "failing_disk.c"), office.outside().join("slow"));
    let mut node = office.command(&["node"]);
    finish(node.env("LD_PRELOAD", library).env("FAILING", &slow).spawn().unwrap()).expect(0);
    let roots = joined(vec![office, TestRoot::new(), TestRoot::new()], &NAMES);
    let (all, mut finals) = (with_buckets(&roots), Finals::default());
    // Half a second is longer than a heartbeat, two seconds are longer than the patience of the others.
    for delay in [500, 2000] {
        fs::write(&slow, format!("fdatasync -{delay}")).unwrap();
        for (root, bucket) in all.iter().zip(NAMES) {
            put_finally(root, bucket, &format!("slow{delay}"));
            finals.notice(root);
        }
    }
    fs::remove_file(slow).unwrap();
    expect_agreement(&all, &finals);
}

#[test]
fn a_new_home_with_a_slow_disk_takes_changes_as_soon_as_hand_ends() {
    let lab = TestRoot::new();
    let slow = lab.outside().join("slow");
    let mut node = lab.command(&["node"]);
    node.env("LD_PRELOAD", library(&lab, "failing_disk.c")).env("FAILING", &slow);
    let roots = joined(vec![TestRoot::new(), lab, TestRoot::new()], &NAMES);
    roots[1].run("stop").expect(0);
    finish(node.spawn().unwrap()).expect(0);
    with_buckets(&roots);

    // The two others make the handover final before the new home has it.
    fs::write(&slow, "fdatasync -500").unwrap();
    roots[0].run_long("hand office lab").expect(0);
    put(&roots[1], "office", "first").expect(0);
}

#[test]
fn a_clock_that_is_ten_seconds_ahead_is_reported_and_stops_nobody() {
    let office = TestRoot::new();
    let mut node = office.command(&["node"]);
    node.env("LD_PRELOAD", library(&office, "wrong_clock.c")).env("CLOCK_OFF", "10");
    finish(node.spawn().unwrap()).expect(0);
    let roots = joined(vec![office, TestRoot::new(), TestRoot::new()], &NAMES);
    let (all, mut finals) = (with_buckets(&roots), Finals::default());
    put_finally(all[0], NAMES[0], "early");
    let warned = || fs::read_to_string(all[1].path("node.log")).unwrap().contains("clock differs");
    eventually("a warning", warned);
    // The next master has the right time, which is before that of the last block.
    all[0].kill_node();
    put_finally(all[1], NAMES[1], "in-time");
    finals.notice(all[1]);
    all[0].run("node").expect(0);
    expect_agreement(&all, &finals);
}

/// Write until the disk of a folder is full.
fn fill_up(folder: &Path) -> PathBuf {
    let path = folder.join("filler");
    let mut file = OpenOptions::new().create(true).append(true).open(&path).unwrap();
    while file.write_all(&[1; 1 << 16]).is_ok() {}
    path
}

#[test]
fn a_master_with_a_full_disk_is_replaced_until_it_has_space_as_root() {
    let roots: Vec<TestRoot> = NAMES.iter().map(|_| TestRoot::new()).collect();
    for root in &roots {
        or_skip!(disk(&root.path(""), 400));
    }
    let roots = joined(roots, &NAMES);
    let (all, mut finals) = (with_buckets(&roots), Finals::default());
    let full = master(&all);
    // The node keeps a reserve on its disk, and gives it up when it is needed.
    let mut filler = fill_up(&all[full].path(""));
    let others_only: Vec<&TestRoot> = others(full).map(|other| all[other]).collect();
    eventually("another master", || {
        filler = fill_up(&all[full].path(""));
        others_only[0].run_long("mine");
        others_only.iter().any(|root| is_master(root))
    });
    assert!(!is_master(all[full]));
    // The node may have given up its reserve only after the last filling. Then its disk is merely almost full.
    eventually("it to say that its disk is full", || {
        fill_up(&all[full].path(""));
        problem(all[full]).ends_with("is full")
    });
    assert_ne!(put(all[full], NAMES[full], "refused").code, 0);
    for other in others(full) {
        put_finally(all[other], NAMES[other], "without-it");
        finals.notice(all[other]);
    }
    fs::remove_file(filler).unwrap();
    eventually("it to work again", || put(all[full], NAMES[full], "again").code == 0);
    assert_eq!(nodes(all[full]).len(), 3);
    expect_agreement(&all, &finals);
}

fn is_master(root: &TestRoot) -> bool {
    nodes(root).iter().any(|node| node["own"] == true && node["role"] == "master")
}

/// Get the problem that a node reports, or an empty text.
fn problem(root: &TestRoot) -> String {
    status(root)["node"]["problem"].as_str().unwrap_or_default().to_owned()
}

#[test]
#[ignore = "long"]
fn campaign_a_master_whose_disk_hangs_or_fails_says_so_and_returns_by_itself() {
    let office = TestRoot::new();
    let (library, fault) = (library(&office, "failing_disk.c"), office.outside().join("fault"));
    let mut node = office.command(&["node"]);
    finish(node.env("LD_PRELOAD", library).env("FAILING", &fault).spawn().unwrap()).expect(0);
    let roots = joined(vec![office, TestRoot::new(), TestRoot::new()], &NAMES);
    let (all, mut finals) = (with_buckets(&roots), Finals::default());
    // Each write takes 12 s.
    fs::write(&fault, "write -12000").unwrap();
    put_finally(all[1], NAMES[1], "while-it-hangs");
    finals.notice(all[1]);
    eventually("it to report the disk", || problem(all[0]).contains("has not answered"));
    assert!(!is_master(all[0]));
    fs::write(&fault, format!("fdatasync {}", libc::EIO)).unwrap();
    eventually("it to report the error", || problem(all[0]).contains("fails"));
    let doctor = all[0].run_long("doctor");
    assert!(doctor.code != 0 && format!("{doctor:?}").contains("dmesg"), "{doctor:?}");
    fs::remove_file(&fault).unwrap();
    // The majority now needs the machine whose disk has failed.
    all[2].kill_node();
    put_finally(all[1], NAMES[1], "afterwards");
    eventually("it to be well", || problem(all[0]).is_empty());
    all[2].run("node").expect(0);
    expect_agreement(&all, &finals);
}

#[test]
fn a_master_that_has_lost_the_others_says_so() {
    let office = Service::start(TestRoot::new());
    let others = [TestRoot::new(), TestRoot::new()];
    for (root, name) in others.iter().zip(&NAMES[1..]) {
        root.run_long(&format!("{} --as {name}", invite(&office.root))).expect(0);
    }
    expect_votes(&office.root, 3);
    office.root.run_long("create docs").expect(0);
    let says = |check: bool| office.ask("GET", "/check", "", "").1 == format!(r#"{{"check":"{check}"}}"#);
    eventually("it to say that it is the master", || says(true));
    others.iter().for_each(TestRoot::kill_node);
    eventually("it to say that it is not", || says(false));
    eventually("it not to be ready", || office.ask("GET", "/readyz", "", "").0 == 503);
    assert!(problem(&office.root).contains("majority"));
    let doctor = office.root.run_long("doctor");
    assert!(doctor.code != 0 && format!("{doctor:?}").contains("wizefs nodes"), "{doctor:?}");
    office.root.run("check docs").expect(0);
    others[0].run("node").expect(0);
    eventually("it to be ready", || office.ask("GET", "/readyz", "", "").0 == 200);
}

/// Stop a node, replace the row after the last entry of raft's log, and start the node again. `make` gets the last entry.
fn forge_entry(root: &TestRoot, make: impl FnOnce(Vec<u8>) -> Vec<u8>) {
    root.run_long("stop").expect(0);
    root.expect_no_node();
    let store = RocksStore::open_existing(&root.path("ledger")).unwrap();
    let mut last = (Vec::new(), Vec::new());
    let mut visit = |key: &[u8], entry: &[u8]| {
        last = (key.to_vec(), entry.to_vec());
        ControlFlow::Continue(())
    };
    scan_prefix(&store, Column::Local, b"raft/log/", &mut visit).unwrap();
    let (mut key, entry) = last;
    *key.last_mut().unwrap() += 1;
    let mut batch = Batch::default();
    batch.put(Column::Local, key, make(entry));
    store.write(batch, SyncMode::Synced).unwrap();
    drop(store);
    root.run("node").expect(0);
}

#[test]
fn a_node_whose_raft_ends_or_does_not_start_says_so_and_tries_again() {
    let roots = machines(&NAMES[..2]);
    let office = &roots[0];
    office.wait_for("the other machine to follow", || nodes(&roots[1]).iter().any(|node| node["role"] == "master"));
    office.run_long("mine").expect(0);
    // An entry has one byte each for term, master, index, kind and height. This one orders a block that nobody has.
    forge_entry(office, |mut entry| {
        entry[2] += 1;
        entry[4] += 1;
        entry
    });
    eventually("it to report the end", || problem(office).contains("was ordered, but is not here"));
    assert!(!is_master(office));
    let starts = || fs::read_to_string(office.path("node.log")).unwrap().matches("sealing together with the").count();
    let before = starts();
    eventually("another start", || starts() > before);
    forge_entry(office, |_| Vec::new());
    eventually("it to report the start", || problem(office).contains("cannot seal with the others"));
}

#[test]
fn a_machine_leaves_right_after_it_has_joined() {
    let roots = machines(&NAMES);
    for name in ["first", "second", "third"] {
        let visitor = TestRoot::new();
        visitor.run_long(&format!("{} --as {name}", invite(&roots[0]))).expect(0);
        visitor.run_long("leave").expect(0);
    }
    eventually("three machines", || nodes(&roots[1]).len() == 3);
}
