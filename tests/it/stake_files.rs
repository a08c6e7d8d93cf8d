//! Under stake, only the home changes a bucket, only its readers get the files, and each machine decides what it stores.

use crate::agreement::eventually;
use crate::cluster::{expect_one_history, put};
use crate::root::TestRoot;
use crate::stake::{Consortium, agree, expect_final, requested};
use std::fs;

fn stored(root: &TestRoot, file: &str) -> Option<String> {
    fs::read_to_string(root.path("buckets/docs/data").join(file)).ok()
}

#[test]
fn only_the_home_changes_a_bucket_and_only_its_readers_get_the_files() {
    or_skip!(TestRoot::with_fuse());
    let all = Consortium::new();
    let [office, lab, vault, _] = &all.roots;
    assert!(office.run("create docs").expect(0).stderr.contains("all members see"));
    expect_final(office, "docs", "a");
    expect_one_history(&all.all());
    put(lab, "docs", "b").expect(61);
    for line in
        ["remove a docs", "mount docs", "bucket readers docs lab", "bucket hold docs why", "hand docs lab --force"]
    {
        assert_eq!(lab.run_long(line).code, 61, "{line}");
    }
    assert!(lab.run("delete docs -y").expect(6).stderr.contains("a bucket of office"));
    assert!(lab.run("log docs/a").expect(0).stdout.contains("put"));
    office.run("bucket copies docs 3").expect(1);
    office.run("bucket readers docs nobody").expect(1);

    office.run("bucket readers docs lab vault").expect(0);
    assert!(office.run("bucket copies docs").expect(0).stdout.contains("mounted it once"));
    assert!(!lab.path("buckets/docs").exists(), "nobody makes a reader store anything");
    for reader in [lab, vault] {
        reader.run_long("mount docs").expect(0);
        reader.run_long("unmount docs").expect(0);
    }
    expect_final(office, "docs", "b");
    office.run_long("sync docs --copies 3").expect(0);

    // A reader deletes only its own copy, whatever the home says, and can get it again.
    office.run("bucket hold docs why").expect(0);
    assert!(vault.run_long("delete docs -y").expect(1).stderr.contains("under a hold"));
    vault.run_long("delete docs -y --force").expect(0);
    expect_final(office, "docs", "c");
    eventually("the other copy", || stored(lab, "c").is_some());
    assert!(!vault.path("buckets/docs").exists() && fs::read_dir(vault.path("versions")).unwrap().count() == 0);
    vault.run_long("mount docs").expect(0);
    assert_eq!(fs::read_to_string(vault.mnt("docs", "c")).unwrap(), "c");

    office.run("bucket readers docs vault").expect(0);
    expect_final(office, "docs", "d");
    office.run_long("sync docs --copies 2").expect(0);
    assert_eq!((stored(lab, "c"), stored(lab, "d")), (Some("c".to_owned()), None));
    assert!(lab.run_long("sync docs --copies 2").expect(61).stderr.contains("not a reader"));
    for (line, code) in [("verify docs", 1), ("status", 0)] {
        assert!(lab.run_long(line).expect(code).stderr.contains("stays as it was"), "{line}");
    }

    // Neither a deletion nor another bucket of the same name touches a copy.
    office.run("bucket hold docs --end --yes").expect(0);
    office.run_long("delete docs -y").expect(0);
    office.run("create docs").expect(0);
    office.run("bucket readers docs vault").expect(0);
    expect_final(office, "docs", "e");
    expect_one_history(&all.all());
    assert_eq!(["a", "d", "e"].map(|file| stored(vault, file).is_some()), [true, true, false]);
    let said = vault.run_long("export docs package").expect(1).stderr;
    let moment = said.split_once("--at ").unwrap().1.split(' ').next().unwrap();
    assert!(vault.run_long(&format!("list docs --at {moment}")).expect(0).stdout.contains("d\n"), "{said}");
    vault.run_long("delete docs -y --unmount").expect(0);
    vault.run_long("mount docs").expect(0);
    assert_eq!(["a", "e"].map(|file| stored(vault, file).is_some()), [false, true]);
    office.run_long("verify docs").expect(0);
}

#[test]
fn a_bucket_moves_when_its_new_home_agrees_and_by_force_only_from_a_removed_machine() {
    let all = Consortium::new();
    let [office, lab, vault, court] = &all.roots;
    office.run("create docs").expect(0);
    expect_final(office, "docs", "a");
    let id = requested(office.run_long("hand docs lab"));
    for voter in [vault, court] {
        assert_eq!(voter.run_long(&format!("agree {id} --json")).expect(0).json()["is_done"], false);
    }
    requested(office.run_long("hand docs lab --force"));
    assert!(!lab.path("buckets/docs").exists());
    lab.run_long(&format!("agree {id}")).expect(0);
    office.run_long("hand docs lab").expect(0);
    expect_one_history(&all.all());
    expect_final(lab, "docs", "b");
    put(office, "docs", "c").expect(61);
    lab.run_long("sync docs --copies 2").expect(0);

    lab.kill_node();
    vault.run_long("hand docs vault --force").expect(61);
    agree(&[office, vault, court], &requested(vault.run_long("leave lab")));
    agree(&[office, court], &requested(vault.run_long("hand docs vault --force")));
    eventually("the files of the reader", || stored(vault, "a").and(stored(vault, "b")).is_some());
    expect_final(vault, "docs", "d");
    vault.run_long("verify docs").expect(0);
}
