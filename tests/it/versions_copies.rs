//! The versions of copies: they begin as those of their home, and no other machine can take them away.

use crate::agreement::eventually;
use crate::boxes::later;
use crate::cluster::{expect_one_history, joined, machines, status};
use crate::root::TestRoot;
use crate::versions_kept::{Version, files_with, packs, random, state, with_docs};
use serde_json::{Value, json};
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

/// Wait until a copy has all that it can get. Returns the block since which it is complete.
#[track_caller]
fn complete_since(home: &TestRoot, copy: &TestRoot, bucket: &str) -> u64 {
    home.run_long(&format!("sync {bucket} --copies 2")).expect(0);
    let mut since = None;
    eventually("the versions of the copy", || {
        since = state(copy, bucket)["complete_since"].as_u64();
        since.is_some()
    });
    since.unwrap()
}

#[test]
fn a_copy_begins_with_the_mode_of_its_home_and_then_has_its_own_settings() {
    let roots = machines(&["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    let versions = ["on", "present", "off"].map(|mode| {
        office.run(&format!("create {mode} --versions {mode}")).expect(0);
        let version = Version::put(office, &format!("{mode}/a"), 1, 3000);
        office.run_long(&format!("sync {mode} --copies 2")).expect(0);
        assert_eq!((&state(lab, mode)["mode"], version.is_kept(lab)), (&json!(mode), mode != "off"));
        version
    });
    lab.run("bucket versions off on --days 7 --yes").expect(0);
    office.run("bucket versions on off -y").expect(0);
    for bucket in ["on", "present", "off"] {
        Version::put(office, &format!("{bucket}/a"), 2, 3000);
        office.run_long(&format!("sync {bucket} --copies 2")).expect(0);
        state(lab, bucket);
    }
    assert_eq!(versions.each_ref().map(|version| version.get(lab)), [0, 14, 0]);
    assert_eq!((&state(office, "off")["mode"], &state(lab, "on")["mode"]), (&json!("off"), &json!("on")));
}

#[test]
fn sync_names_a_copy_without_room_for_the_last_snapshot() {
    let roots = joined(vec![with_docs(""), TestRoot::new()], &["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    for seed in [0, 1] {
        Version::put(office, "docs/a", seed, 3_000_000);
        office.run_long("sync docs --copies 2 --strict").expect(0);
    }

    office.run("bucket hold docs case").expect(0);
    office.run_long("sync docs --copies 2").expect(0);
    lab.run("bucket versions docs --space 1M --yes");
    Version::put(office, "docs/b", 2, 3000);
    let synced = office.run_long("sync docs --copies 2").expect(0);
    assert!(synced.stderr.contains("lab has all files, but not the last snapshot"), "{synced:?}");
    let refused = office.run_long("sync docs --copies 2 --strict").expect(14);
    assert!(
        refused.stderr.contains("run there: wizefs repair docs") && !refused.stderr.contains("hint:"),
        "{refused:?}"
    );
    office.run_long("sync docs --copies 1 --strict").expect(0);

    lab.run("bucket versions docs --space 100M --yes").expect(0);
    office.run_long("sync docs --copies 2 --strict").expect(0);

    office.run("bucket hold docs --end --yes").expect(0);
    office.run_long("sync docs --copies 2").expect(0);
    for mode in ["off", "present"] {
        lab.run(&format!("bucket versions docs {mode} --yes")).expect(0);
        office.run_long("sync docs --copies 2 --strict").expect(0);
    }
}

#[test]
fn a_copy_fetches_the_versions_that_it_has_missed() {
    let office = with_docs("");
    let before_joining = [(1, 3000), (2, 3_000_000)].map(|(seed, size)| Version::put(&office, "docs/a", seed, size));
    office.run("remove a docs").expect(0);
    let roots = joined(vec![office, TestRoot::new()], &["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    assert_eq!(complete_since(office, lab, "docs"), 1);
    lab.run_long("stop").expect(0);
    let while_stopped =
        [(3, 3_000_000), (4, 3000), (5, 3000)].map(|(seed, size)| Version::put(office, "docs/a", seed, size));
    lab.run("node").expect(0);
    assert_eq!(complete_since(office, lab, "docs"), 1);
    assert!(before_joining.iter().chain(&while_stopped).all(|version| version.get(lab) == 0));

    // What is erased on the copy is not fetched again, and what the home has erased is reported.
    lab.run("forget --content docs -y").expect(0);
    assert_eq!(state(lab, "docs")["problem"], Value::Null);
    lab.run_long("stop").expect(0);
    let [erased, _] = [6, 7].map(|seed| Version::put(office, "docs/b", seed, 3000));
    office.run("forget --content docs/b -y").expect(0);
    lab.run("node").expect(0);
    assert!(complete_since(office, lab, "docs") > 1);
    assert!(lab.run("status").expect(0).stderr.contains("it lacks 1 earlier version"));
    assert_eq!((erased.get(lab), while_stopped[0].get(lab), while_stopped[0].get(office)), (14, 14, 0));
}

#[test]
fn a_copy_gives_up_no_version_while_its_home_is_away() {
    let roots = joined(vec![with_docs(""), TestRoot::new(), TestRoot::new()], &["office", "lab", "vault"]);
    let [office, lab, vault] = &roots[..] else { unreachable!() };
    office.run_long("sync docs --copies 3").expect(0);
    let since = complete_since(office, lab, "docs");
    vault.run("bucket versions docs off -y").expect(0);
    lab.run_long("stop").expect(0);
    let first = Version::put(office, "docs/a", 1, 3000);
    let then = status(office)["ledger"]["height"].to_string();
    let [second, present] = [2, 3].map(|seed| Version::put(office, "docs/a", seed, 3000));
    office.run_long("sync docs --copies 2").expect(0);
    office.run_long("stop").expect(0);

    lab.run("node").expect(0);
    eventually("the present content", || present.get(lab) == 0);
    assert_eq!((first.get(lab), second.get(lab)), (14, 14));
    for command in [format!("get a docs missed --at {then}"), format!("restore docs --at {then} --to out")] {
        let said = lab.run_long(&command).expect(14).stderr;
        assert!(said.contains("still fetches versions") && !said.contains("--force"), "{said}");
    }
    office.run("node").expect(0);
    eventually("the missed versions", || first.get(lab) == 0 && second.get(lab) == 0);
    assert_eq!(complete_since(office, lab, "docs"), since);
}

#[test]
fn a_hold_from_another_machine_binds_the_home() {
    let roots = joined(vec![with_docs(""), TestRoot::new()], &["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    let [old, _] = [1, 2].map(|seed| Version::put(office, "docs/a", seed, 3000));
    complete_since(office, lab, "docs");
    lab.run("bucket hold docs audit").expect(0);
    assert!(office.run("delete docs -y").expect(1).stderr.contains("audit"));
    for root in &roots {
        for line in ["forget --content docs -y", "bucket versions docs off -y"] {
            assert!(root.run(line).expect(1).stderr.contains("audit"), "{line}");
        }
        assert_eq!(old.get(root), 0);
    }
    office.run("bucket hold docs --end --yes").expect(0);
    lab.run("forget --content docs -y").expect(0);
    assert_eq!((old.get(lab), old.get(office)), (14, 0));
}

#[test]
fn a_copy_keeps_its_versions_for_its_days_after_the_home_has_deleted_the_bucket() {
    let roots = machines(&["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    let versions = [("docs", 1), ("early", 3)].map(|(bucket, seed)| {
        office.run(&format!("create {bucket}")).expect(0);
        let versions = [seed, seed + 1].map(|seed| Version::put(office, &format!("{bucket}/a"), seed, 3000));
        complete_since(office, lab, bucket);
        office.run(&format!("delete {bucket} -y")).expect(0);
        office.run(&format!("bucket erase {bucket} -y")).expect(0);
        eventually("the copy to go", || !lab.path("buckets").join(bucket).exists());
        versions
    });
    assert!(packs(office).is_empty() && versions.iter().flatten().all(|version| version.get(lab) == 0));
    lab.run("bucket versions early off -y").expect(0);
    assert_eq!(files_with(lab, "", &versions[1][0].content), "");
    lab.run("bucket erase early -y").expect(0);
    lab.run("bucket versions docs --days 2 --deleted --yes").expect(0);
    expect_one_history(&[office, lab]);
    lab.run_long("stop").expect(0);
    later(lab, 1, "bucket versions docs").expect(0);
    assert_eq!(versions[0][0].get(lab), 0);
    lab.run_long("stop").expect(0);
    later(lab, 3, "node").expect(0);
    eventually("the versions to expire", || fs::read_dir(lab.path("versions")).unwrap().count() == 0);
}

#[test]
fn versions_of_deleted_buckets_are_named_beside_a_new_one_and_erased_only_on_request() {
    let roots = machines(&["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    let [first, second, present] = [1, 2, 3].map(|seed| {
        office.run("create docs").expect(0);
        let version = Version::put(office, "docs/a", seed, 3000);
        complete_since(office, lab, "docs");
        if seed < 3 {
            office.run("delete docs -y").expect(0);
            eventually("the copy to go", || !lab.path("buckets/docs").exists());
        }
        version
    });
    assert!(lab.run("bucket versions docs off -y").expect(0).stdout.contains("are still kept of an earlier docs"));
    assert!(first.get(lab) == 0 && second.get(lab) == 0);
    lab.run("bucket versions docs on").expect(0);
    lab.run("bucket versions docs --deleted").expect(2);
    lab.run("bucket versions docs off --deleted -y").expect(0);
    assert_eq!(files_with(lab, "versions", &first.content) + &files_with(lab, "versions", &second.content), "");
    assert!(state(lab, "docs")["deleted_bytes"] == 0 && present.is_kept(lab));
    lab.shell("wizefs list --deleted --json | jq -r '.buckets[].id' | while read -r id; do wizefs bucket erase $id --yes; done");
    assert_eq!(files_with(lab, "", &first.content) + &files_with(lab, "", &second.content), "");
    lab.run("bucket versions docs off --deleted -y").expect(6);
}

#[test]
fn after_overwriting_and_deleting_at_the_home_a_copy_gives_everything_back_also_an_open_database() {
    let office = or_skip!(TestRoot::with_fuse().map(|_| with_docs("--mount")));
    let roots = joined(vec![office, TestRoot::new()], &["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    let script = "import sqlite3, sys
db = sqlite3.connect('rows.db', isolation_level=None)
db.execute('pragma journal_mode=wal'); db.execute('create table rows (text)')
db.execute('begin'); db.executemany('insert into rows values (?)', [[str(n)] for n in range(5000)]); db.execute('commit')
print(flush=True); sys.stdin.read()";
    let mut python = Command::new("python3");
    python.args(["-c", script]).current_dir(office.mnt("docs", "")).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut database = python.spawn().unwrap();
    BufReader::new(database.stdout.as_mut().unwrap()).read_line(&mut String::new()).unwrap();
    fs::write(office.outside().join("large"), random(1, 3_000_000)).unwrap();
    office.shell(
        "mkdir -p files/empty; mv large files; seq 9 > files/text; ln -s text files/link; cp -r files root/mnt/docs",
    );
    let block = office.run_long("sync docs --copies 2 --json").expect(0).json()["height"].clone();
    database.kill().unwrap();
    database.wait().unwrap();
    office.shell("find root/mnt/docs -type f -exec shred -n 1 {} +");
    complete_since(office, lab, "docs");
    office.run_long("delete docs --unmount -y").expect(0);
    eventually("the copy to go", || !lab.path("buckets/docs").exists());
    lab.run_long(&format!("restore docs --at {block} --to back")).expect(0);
    lab.shell(&format!("diff -r --no-dereference {}/files back/files", office.outside().display()));
    let rows = lab.shell("sqlite3 back/rows.db 'select count(*) from rows; pragma integrity_check'");
    assert_eq!(rows.stdout, "5000\nok\n");
}

#[test]
fn a_copy_gives_its_files_time_to_arrive_before_it_misses_their_versions() {
    let office = TestRoot::new();
    office.shell("wizefs create docs; echo text | wizefs put - docs/f; rm -r root/buckets/docs/data/f root/versions");
    let roots = joined(vec![office, TestRoot::new()], &["office", "lab"]);

    eventually("the count of the copy", || roots[1].run_long("sync").expect(0).stderr.contains("files are missing"));
    let problems = roots[1].run("problems --json").stdout;
    assert!(problems.contains("problems") && !problems.contains("versions-missing"), "{problems}");
}

#[test]
#[ignore = "long"]
fn campaign_concurrent_readers_all_get_a_version_that_must_be_fetched() {
    let roots = machines(&["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    office.shell("wizefs create docs; for file in {1..20}; do echo old $file | wizefs put - docs/$file; done");
    let block = &office.run_long("sync --copies 2 --json").expect(0).json()["height"];
    office.shell("for file in {1..20}; do echo new | wizefs put - docs/$file; done");
    complete_since(office, lab, "docs");
    office.shell("wizefs stop; rm -r root/versions; wizefs node; wizefs sync --copies 2");

    for file in 1..=20 {
        let read = || office.run_long(&format!("get {file} docs - --at {block}")).expect(0).stdout;
        std::thread::scope(|scope| {
            for _ in 0..16 {
                scope.spawn(|| assert_eq!(read(), format!("old {file}\n")));
            }
        });
    }
}
