//! Files that stay open or keep growing reach the copies, and the commands name what a copy lacks.

use crate::cluster::{expect_votes, joined, put};
use crate::returning::expect_aside;
use crate::root::TestRoot;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

/// Machines of one chain. The first one can mount.
fn machines(names: &[&str]) -> Option<Vec<TestRoot>> {
    let others = names[1..].iter().map(|_| TestRoot::new());
    Some(joined(std::iter::once(TestRoot::with_fuse()?).chain(others).collect(), names))
}

fn appending(root: &TestRoot, bucket: &str, name: &str) -> File {
    File::options().create(true).append(true).open(root.mnt(bucket, name)).unwrap()
}

fn copies(root: &TestRoot, bucket: &str) -> Value {
    root.run(&format!("bucket copies {bucket} --json")).expect(0).json()
}

#[test]
fn a_machine_that_has_not_heard_of_a_bucket_yet_is_not_called_unreachable() {
    // A machine gets its first blocks a moment after it has joined.
    let roots = joined(vec![TestRoot::new(), TestRoot::new()], &["office", "lab"]);
    for bucket in ["a", "b", "c"] {
        roots[0].run(&format!("create {bucket}")).expect(0);
        let reply = copies(&roots[0], bucket);
        assert!(reply["nodes"][1]["complete"].is_boolean(), "{reply}");
    }
}

#[test]
#[ignore = "long"]
fn campaign_an_idle_open_database_comes_back_from_a_copy() {
    let roots = or_skip!(machines(&["office", "lab"]));
    roots[0].run("create docs --mount").expect(0);
    let script = "import sqlite3, sys
db = sqlite3.connect('rows.db', isolation_level=None)
db.execute('pragma journal_mode=wal'); db.execute('create table rows (text)')
db.execute('begin'); db.executemany('insert into rows values (?)', [[str(n)] for n in range(5000)]); db.execute('commit')
print(flush=True); sys.stdin.read()";
    let mut python = Command::new("python3");
    python.args(["-c", script]).current_dir(roots[0].mnt("docs", "")).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut database = python.spawn().unwrap();
    BufReader::new(database.stdout.as_mut().unwrap()).read_line(&mut String::new()).unwrap();
    let before = copies(&roots[0], "docs");
    assert_eq!(before["nodes"][1]["complete"], false, "{before}");
    assert!(before["lacking"].as_array().unwrap().iter().any(|line| line["path"] == "docs/rows.db-wal"), "{before}");
    let synced = roots[0].run_long("sync docs --copies 2 --json").expect(0).json();
    assert_eq!(synced["open_writers"], json!(["docs/rows.db-shm"]), "the snapshot has the others as they are");
    assert_eq!(copies(&roots[0], "docs")["nodes"][1]["complete"], true);
    roots[0].run("sync --strict").expect(13);
    roots[0].run("verify docs").expect(0);
    roots[1].run("get rows.db docs rows.db").expect(0);
    roots[1].run("get rows.db-wal docs rows.db-wal").expect(0);
    let query = "select count(*), (select * from pragma_integrity_check) from rows";
    let read =
        format!("python3 -c \"import sqlite3; print(*sqlite3.connect('rows.db').execute('{query}').fetchone())\"");
    assert_eq!(roots[1].shell(&read).expect(0).stdout, "5000 ok\n");
    drop(database.stdin.take());
    assert!(database.wait().unwrap().success());
}

#[test]
#[ignore = "long"]
fn campaign_a_log_that_has_grown_is_copied_up_to_its_recorded_length() {
    let roots = or_skip!(machines(&["office", "lab"]));
    let (office, lab) = (&roots[0], &roots[1]);
    fs::write(office.outside().join("pass"), "correct horse battery staple\n").unwrap();
    let recorded = "21.5\n".repeat(60_000);
    for (name, options) in [("plain", ""), ("logs.zip", ""), ("safe", "--encrypt --passfile pass")] {
        office.run_long(&format!("create {name} --mount --copies 1 {options}")).expect(0);
        let mut log = appending(office, name, "log");
        log.write_all(recorded.as_bytes()).unwrap();
        office.run_long(&format!("sync {name}")).expect(0);
        let size = office.run(&format!("log {name}/log -n 1 --json")).expect(0).json_lines()[0]["size"].clone();
        assert_eq!(size, recorded.len());
        log.write_all(b"later\n").unwrap();
        office.run_long(&format!("bucket copies {name} 2")).expect(0);
        office.wait_for("the copy has what is recorded", || {
            let verified = lab.run(&format!("verify {name} --json"));
            let is_there = || verified.json_lines().last().is_some_and(|it| it["files"] != 0 && it["pending"] == 0);
            verified.code == 0 && is_there()
        });
        if options.is_empty() {
            assert!(fs::read_to_string(lab.path(format!("buckets/{name}/data/log"))).unwrap().starts_with(&recorded));
        }
    }
    assert!(!fs::read_to_string(office.path("node.log")).unwrap().contains("differs"));
}

#[test]
fn a_file_that_no_machine_has_is_named_and_not_waited_for() {
    let roots = crate::cluster::machines(&["office", "lab"]);
    roots[0].run("create docs --copies 1 --versions off").expect(0);
    ["lost", "kept"].into_iter().for_each(|name| drop(put(&roots[0], "docs", name).expect(0)));
    fs::remove_file(roots[0].path("buckets/docs/data/lost")).unwrap();
    roots[0].run("bucket copies docs 2").expect(0);
    let (synced, handed) = (roots[0].start("sync docs --copies 2"), roots[0].run_long("hand docs lab").expect(13));
    for said in [crate::root::finish(synced).expect(62).stderr, handed.stderr] {
        assert!(said.contains("lab lacks docs/lost: no node") && !said.contains("kept"), "{said}");
    }
    let listed = copies(&roots[0], "docs");
    assert_eq!((&listed["nodes"][0]["complete"], &listed["nodes"][1]["complete"]), (&json!(false), &json!(false)));
    assert!(roots[1].run("bucket copies docs").expect(0).stdout.contains("docs/lost: no node"));
    let forced = roots[0].run_long("hand docs lab --force --json").expect(26).json_lines().remove(0);
    assert_eq!((&forced["missing"], &forced["lacking"][0]["path"]), (&json!(1), &json!("docs/lost")));
}

#[test]
fn a_former_home_keeps_later_writes_and_the_files_of_a_deleted_bucket() {
    let roots = or_skip!(machines(&["office", "lab", "vault"]));
    let (office, lab) = (&roots[0], &roots[1]);
    expect_votes(office, 3);
    for name in ["docs", "gone"] {
        office.run(&format!("create {name} --mount")).expect(0);
        put(office, name, "shared").expect(0);
    }
    office.run_long("sync --copies 3").expect(0);
    let mut logs = ["docs", "gone"].map(|name| appending(office, name, "log"));
    logs.iter_mut().for_each(|log| log.write_all(b"before\n").unwrap());
    lab.run_long("hand docs lab --force").expect(0);
    lab.run_long("hand gone lab --force").expect(0);
    lab.run_long("delete gone --yes").expect(0);
    lab.wait_for("the reason", || copies(lab, "docs")["lacking"].to_string().contains("still writes docs/log"));
    assert!(fs::write(office.mnt("docs", "new"), "refused").is_err());
    logs.iter_mut().for_each(|log| log.write_all(b"after\n").unwrap());
    drop(logs);
    for name in ["docs", "gone"] {
        expect_aside(office, name, &[("log", "before\nafter\n")]);
    }
    office.wait_for("the deleted bucket is gone", || !office.path("buckets/gone").exists());
    lab.run_long("sync docs --copies 3").expect(0);
}

#[test]
fn idle_buckets_are_closed_and_opened_again() {
    let root = TestRoot::new();
    root.run("node").expect(0);
    let names: Vec<_> =
        (0..12).map(|number| format!("b{number}{}", if number % 2 == 0 { ".zip" } else { "" })).collect();
    for name in &names {
        root.run(&format!("create {name}")).expect(0);
        put(&root, name, "a").expect(0);
    }
    let open = || {
        let threads = fs::read_dir(format!("/proc/{}/task", root.node().unwrap().as_raw_nonzero())).unwrap().flatten();
        threads.filter(|task| fs::read_to_string(task.path().join("comm")).is_ok_and(|name| name == "pulse\n")).count()
    };
    root.wait_for("six stay open", || open() == 6);
    for name in &names {
        assert_eq!(root.run(&format!("get a {name} -")).expect(0).stdout, "a");
    }
    root.run("verify").expect(0);
}

#[test]
fn no_copy_is_complete_while_a_locked_home_has_changes_of_a_killed_node() {
    let roots = or_skip!(machines(&["office", "lab"]));
    roots[0].shell(
        "echo correct horse battery staple > pass; wizefs create safe --encrypt --passfile pass --mount
        wizefs sync safe --copies 2",
    );
    let open = appending(&roots[0], "safe", "log");
    roots[0].kill_node();
    drop(open);
    roots[0].run_long("node").expect(0);
    roots[0].wait_for("the answer of lab", || !copies(&roots[0], "safe")["nodes"][1]["complete"].is_null());
    assert_eq!(copies(&roots[0], "safe")["nodes"][1]["complete"], false);
    roots[0].shell("wizefs mount safe --passfile pass; wizefs sync safe --copies 2; wizefs unmount safe");
    assert_eq!(copies(&roots[0], "safe")["nodes"][1]["complete"], true);
}

#[test]
fn a_former_home_waits_for_a_writer_whose_file_a_durable_close_has_reported() {
    let roots = or_skip!(machines(&["office", "lab", "vault"]));
    expect_votes(&roots[0], 3);
    roots[0].shell("wizefs create docs; wizefs mount docs --durability close; mkdir -m 700 root/mnt/docs/own");
    let mut log = appending(&roots[0], "docs", "own/log");
    log.try_clone().unwrap().write_all(b"one\n").unwrap();
    roots[1].run_long("hand docs lab --force");
    roots[0].wait_for("its refusal", || copies(&roots[1], "docs")["lacking"].to_string().contains("still writes"));
    log.write_all(b"two\n").unwrap();
    drop(log);
    expect_aside(&roots[0], "docs", &[("own/log", "one\ntwo\n")]);
    assert_eq!(roots[0].shell("stat -c %a root/replaced/docs/*/own").stdout, "700\n");
}
