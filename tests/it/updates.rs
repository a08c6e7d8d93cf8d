//! A cluster of the released program is updated machine by machine. `./start.sh soak` builds that program.

use crate::agreement::{Finals, eventually, expect_agreement};
use crate::places::wizefs_bin;
use crate::root::{PATIENCE, Ran, STAMP_BITS, TestRoot, finish_within};
use crate::rules::{stamp_of_a_put, under_load};
use std::fs;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use wizefs_ledger::store::rocks::RocksStore;
use wizefs_ledger::store::{Column, scan_prefix};

const NAMES: [&str; 3] = ["office", "lab", "vault"];

/// Run a command line with this program in a root.
fn run(program: &Path, root: &TestRoot, line: &str) -> Ran {
    let mut command = Command::new(program);
    for (name, value) in root.command(&[""]).get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command.args(line.split(' ')).current_dir(root.outside());
    finish_within(
        PATIENCE * 15,
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap(),
    )
}

/// Let the machine `name` join, with one program on both sides or with two.
fn join((inviting, host): (&Path, &TestRoot), (joining, root): (&Path, &TestRoot), name: &str) -> Ran {
    let line = run(inviting, host, "invite --at 127.0.0.1:0").expect(0).stdout;
    run(joining, root, &format!("{} --as {name}", line.trim().strip_prefix("wizefs ").unwrap()))
}

/// All rows of the ledger of a stopped node.
fn rows(root: &TestRoot) -> Vec<(Column, Vec<u8>, Vec<u8>)> {
    let store = RocksStore::open_read_only(&root.path("ledger")).unwrap();
    let mut rows = Vec::new();
    for column in Column::ALL {
        let mut keep = |key: &[u8], value: &[u8]| {
            rows.push((column, key.to_vec(), value.to_vec()));
            ControlFlow::Continue(())
        };
        scan_prefix(&store, column, b"", &mut keep).unwrap();
    }
    rows
}

/// The program of a release, and this one.
fn programs(release: &str) -> Option<(PathBuf, PathBuf)> {
    let Some(released) = std::env::var_os("WIZEFS_TEST_RELEASED") else {
        eprintln!("SKIPPED: this test needs $WIZEFS_TEST_RELEASED/{release}/wizefs, as ./start.sh soak builds it");
        return None;
    };
    Some((Path::new(&released).join(release).join("wizefs"), wizefs_bin().into()))
}

/// A cluster of the program `old`. Each machine has locked coins, and a bucket with its name.
fn four_machines(old: &Path, is_staked: bool) -> [TestRoot; 4] {
    let names = crate::stake::NAMES;
    let roots = names.map(|_| TestRoot::new());
    for at in 1..4 {
        join((old, &roots[0]), (old, &roots[at]), names[at]).expect(0);
        run(old, &roots[0], &format!("send default {} 1000 --minenow", names[at])).expect(0);
    }
    eventually("three votes", || run(old, &roots[0], "nodes --json").stdout.matches("\"voter\"").count() == 2);
    for (root, name) in roots.iter().zip(names) {
        for line in [&format!("create {name}"), "sync --copies 3", "stake 1000"] {
            run(old, root, line).expect(0);
        }
    }
    if is_staked {
        let requests = run(old, &roots[3], "agree --json").expect(0).json();
        for root in &roots {
            run(old, root, &format!("agree {} -y", requests["requests"][0]["id"].as_str().unwrap())).expect(0);
        }
    }
    roots
}

/// Update four machines of a release one after the other, while the three others store files.
fn update_four(release: &str, is_staked: bool) {
    let Some((old, new)) = programs(release) else { return };
    let names = crate::stake::NAMES;
    let roots = four_machines(&old, is_staked);

    let stored = Mutex::new(Vec::new());
    let more_files = || {
        let count = stored.lock().unwrap().len();
        eventually("more final files", || stored.lock().unwrap().len() >= count + 9);
    };
    for updated in 0..4 {
        let write = |at: &usize, round| {
            let file = format!("{updated}-{round}");
            fs::write(roots[*at].outside().join(&file), &file).unwrap();
            let put =
                run(if *at < updated { &new } else { &old }, &roots[*at], &format!("put {file} {} --json", names[*at]));
            if put.expect(0).json()["status"] == "final" {
                stored.lock().unwrap().push((*at, file));
            }
        };
        under_load(&[1, 2, 3].map(|step| (updated + step) % 4), write, || {
            run(&old, &roots[updated], "stop").expect(0);
            roots[updated].expect_no_node();
            more_files();
            roots[updated].run("node").expect(0);
            more_files();
        });
    }

    // Only rules 3 allow readers under Raft, and snapshots under stake.
    roots[0].shell(r#"wizefs create late --copies 1; eventually wizefs bucket readers late --none; echo a | wizefs put - late/a
        has_snapshot() { wizefs sync late 2>&1 | grep -E 'snapshot [0-9a-f]+ of'; }; eventually has_snapshot; wizefs delete late -y"#);
    for root in &roots {
        root.shell("wizefs sync --copies 3; wizefs integrity");
    }
    for (at, file) in stored.into_inner().unwrap() {
        let copies = roots.iter().filter(|root| root.path(format!("buckets/{}/data/{file}", names[at])).exists());
        assert_eq!(copies.count(), 3, "{file}");
    }
    assert_eq!(crate::stake::stakes(&roots[0], "locked"), serde_json::json!([1000, 1000, 1000, 1000]));

    // Only rules 4 know roaming machines, and have the settings of versions on the chain.
    roots[3].shell(&format!(
        "eventually wizefs nodes {0} --roaming; wizefs bucket versions {0} --days 90; wizefs log | grep versions",
        names[3]
    ));
}

#[test]
fn soak_a_raft_cluster_of_the_last_release_is_updated_under_load() {
    update_four("338ce39", false);
}

#[test]
fn soak_a_cluster_of_the_release_before_is_updated_under_load() {
    update_four("e8cf72c", false);
    update_four("e8cf72c", true);
}

#[test]
fn soak_voters_of_the_last_release_are_updated_under_load() {
    update_four("338ce39", true);
}

#[test]
fn soak_versions_that_the_last_release_has_dropped_after_a_hand_are_no_longer_counted() {
    let Some((old, _)) = programs("e8cf72c") else { return };
    let roots = four_machines(&old, true);
    let annex = TestRoot::new();
    let put = |root: &TestRoot, path: &str, text: &str| {
        fs::write(root.outside().join("new"), text).unwrap();
        run(&old, root, &format!("put new office/{path} --json")).expect(0).json()
    };

    // That program's index ignores a machine that joins under stake.
    let line = run(&old, &roots[0], "invite --at 127.0.0.1:0").expect(0).stdout;
    let joining = format!("{} --as annex", line.trim().strip_prefix("wizefs ").unwrap());
    let id = crate::stake::requested(run(&old, &annex, &joining));
    for root in &roots[..3] {
        run(&old, root, &format!("agree {id} -y")).expect(0);
    }
    run(&old, &annex, &joining).expect(0);

    for text in ["one", "two"] {
        put(&roots[0], "erased", text);
    }
    let id = crate::stake::requested(run(&old, &roots[0], "hand office annex"));
    run(&old, &annex, &format!("agree {id} -y")).expect(0);
    run(&old, &roots[0], "hand office annex").expect(0);
    // That program returns before annex has the block.
    fs::write(annex.outside().join("new"), "other").unwrap();
    eventually("annex to own the bucket", || run(&old, &annex, "put new office/other").code == 0);

    let dropped = put(&annex, "a", "first");
    put(&annex, "a", "second");
    run(&old, &annex, "forget --content office/erased -y").expect(0);
    let complete_since = |ran: Ran| ran.expect(0).json()["complete_since"].as_u64();
    assert!(
        complete_since(run(&old, &annex, "bucket versions office --json")).unwrap()
            <= dropped["block"].as_u64().unwrap()
    );

    run(&old, &annex, "stop").expect(0);
    annex.shell("never 1 grep -r first root/versions; wizefs node; test $(wizefs get a office - --at now) = second");
    eventually("a correct count", || {
        complete_since(annex.run("bucket versions office --json")) > dropped["block"].as_u64()
    });
}

#[test]
fn soak_a_cluster_is_updated_machine_by_machine_under_load_and_the_released_program_then_changes_no_row() {
    let Some((old, new)) = programs("078c19e") else { return };
    let roots = NAMES.map(|_| TestRoot::new());
    for at in 1..3 {
        join((&old, &roots[0]), (&old, &roots[at]), NAMES[at]).expect(0);
    }
    eventually("three votes", || run(&old, &roots[0], "nodes --json").stdout.matches("\"voter\"").count() == 2);
    roots.iter().zip(NAMES).for_each(|(root, name)| drop(run(&old, root, &format!("create {name}")).expect(0)));
    let stored = Mutex::new(Vec::new());
    for updated in 0..3 {
        let write = |at: &usize, round| {
            let file = format!("{updated}-{round}");
            fs::write(roots[*at].outside().join(&file), &file).unwrap();
            run(if *at < updated { &new } else { &old }, &roots[*at], &format!("put {file} {}", NAMES[*at])).expect(0);
            stored.lock().unwrap().push((NAMES[*at], file));
        };
        let more_files = || {
            let count = stored.lock().unwrap().len();
            eventually("more files", || stored.lock().unwrap().len() >= count + 6);
        };
        under_load(&[(updated + 1) % 3, (updated + 2) % 3], write, || {
            more_files();
            run(&old, &roots[updated], "stop").expect(0);
            roots[updated].expect_no_node();
            more_files();
            roots[updated].run("node").expect(0);
            more_files();
            match updated {
                2 => eventually("the rules to be raised", || stamp_of_a_put(&roots[2], "vault") == 0),
                _ => assert_eq!(stamp_of_a_put(&roots[updated], NAMES[updated]), 16),
            }
        });
    }
    assert!(join((&new, &roots[0]), (&old, &TestRoot::new()), "late").stderr.contains("knows only 1"));
    expect_agreement(&roots.each_ref(), &Finals::default());
    for (bucket, file) in stored.into_inner().unwrap() {
        assert_eq!(fs::read_to_string(roots[0].path(format!("buckets/{bucket}/data/{file}"))).unwrap(), file);
    }

    let (office, before) = (&roots[0], rows(&roots[0]));
    for line in ["put stamped office", "create other", "mine", "recover --yes", "integrity", "integrity --rebuild"] {
        let ran = run(&old, office, line);
        assert!(ran.code != 0 && ran.code != 2, "{line}: {ran:?}");
    }
    run(&old, office, "stop");
    office.expect_no_node();
    assert!(rows(office) == before, "the released program has changed a row");
    roots.iter().for_each(|root| drop(root.run_long("node").expect(0)));
    office.run_long("integrity").expect(0);
    assert_eq!(stamp_of_a_put(office, "office"), 0);
}

#[test]
fn soak_hand_does_not_vouch_for_a_stuck_node_of_the_released_program() {
    let Some((old, new)) = programs("078c19e") else { return };
    let [office, lab] = [TestRoot::new(), TestRoot::new()];
    join((&new, &office), (&old, &lab), "lab").expect(0);
    office.shell(
        "echo a > a; wizefs create docs --copies 1 --versions off; wizefs put a docs; rm root/buckets/docs/data/a",
    );
    let handed = office.run_long("hand docs lab --force").expect(26);
    assert!(handed.stderr.contains("too old to name the files"), "{handed:?}");
}

#[test]
fn soak_the_released_program_joins_a_new_chain_and_the_rules_wait_for_it() {
    let Some((old, new)) = programs("078c19e") else { return };
    let [office, lab] = [TestRoot::new(), TestRoot::new()];
    join((&new, &office), (&old, &lab), "lab").expect(0);
    office.run_long("create docs").expect(0);
    assert_eq!(stamp_of_a_put(&office, "docs"), STAMP_BITS);
    eventually("the file on the other machine", || run(&old, &lab, "get stamped docs -").stdout == "stamped");
    assert!(office.run_long("stake 5").expect(9).stderr.contains("a newer wizefs on lab"));
    run(&old, &lab, "stop").expect(0);
    lab.expect_no_node();
    lab.run("node").expect(0);
    eventually("the rules to be raised", || stamp_of_a_put(&office, "docs") == 0);
    expect_agreement(&[&office, &lab], &Finals::default());
}
