//! Files on several machines: a file that was stored on one can be read on the others, even if that machine is gone.

use crate::cluster::{expect_one_history, expect_votes, machines, name_of, nodes, put};
use crate::root::TestRoot;
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

/// Check that the file is here, and matches the chain.
#[track_caller]
fn expect_copied(root: &TestRoot, path: &str, content: &str) {
    let (bucket, name) = path.split_once('/').unwrap();
    root.wait_for("the copy", || root.run(&format!("get {name} {bucket} -")).stdout == content);
}

#[test]
fn files_of_a_machine_that_is_gone_are_read_on_the_others() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    let tree = roots[0].outside().join("tree");
    fs::create_dir_all(tree.join("a/b")).unwrap();
    fs::write(tree.join("a/b/deep"), "deep").unwrap();
    fs::write(tree.join("run"), "#!/bin/sh\n").unwrap();
    fs::set_permissions(tree.join("run"), fs::Permissions::from_mode(0o750)).unwrap();
    fs::write(tree.join("large"), vec![7; 3_000_000]).unwrap();
    symlink("a/b", tree.join("link")).unwrap();
    roots[0].run_long("create docs --from tree").expect(0);
    roots[0].run_long("sync docs --copies 3").expect(0);
    for root in &roots[1..] {
        expect_copied(root, "docs/a/b/deep", "deep");
        root.run("verify docs --json").expect(0);
        let copied = root.path("buckets/docs/data");
        assert_eq!(fs::read(copied.join("large")).unwrap(), vec![7; 3_000_000]);
        assert_eq!(fs::read_link(copied.join("link")).unwrap().to_str(), Some("a/b"));
        assert_eq!(fs::metadata(copied.join("run")).unwrap().permissions().mode() & 0o7777, 0o750);
        let (here, there) = (fs::metadata(copied.join("run")).unwrap(), fs::metadata(tree.join("run")).unwrap());
        assert_eq!(here.modified().unwrap(), there.modified().unwrap());
    }
    roots[0].kill_node();
    assert_eq!(roots[1].run("get a/b/deep docs -").expect(0).stdout, "deep");
    put(&roots[1], "docs", "new").expect(60);
}

#[test]
fn copies_follow_what_is_changed_moved_and_removed() {
    let roots = machines(&["office", "lab"]);
    roots[0].run("create docs").expect(0);
    put(&roots[0], "docs", "one").expect(0);
    expect_copied(&roots[1], "docs/one", "one");
    fs::write(roots[0].outside().join("one"), "another").unwrap();
    roots[0].run("put one docs").expect(0);
    put(&roots[0], "docs", "two").expect(0);
    expect_copied(&roots[1], "docs/one", "another");
    expect_copied(&roots[1], "docs/two", "two");
    roots[0].run("remove one docs").expect(0);
    let gone = roots[1].path("buckets/docs/data/one");
    roots[1].wait_for("it is gone", || !gone.exists());
    roots[0].run("delete docs").expect(0);
    roots[1].wait_for("the copy goes with it", || !roots[1].path("buckets/docs").exists());
    assert_eq!(nodes(&roots[0]).len(), 2);
    expect_one_history(&[&roots[0], &roots[1]]);
}

/// Damage a byte of a file behind wizefs.
fn flip(root: &TestRoot, path: &str, at: usize) {
    let file = root.path("buckets").join(path);
    let mut bytes = fs::read(&file).unwrap();
    bytes[at] ^= 1;
    fs::write(&file, bytes).unwrap();
}

#[test]
fn damaged_files_get_their_recorded_content_from_another_machine() {
    let roots = machines(&["office", "lab"]);
    let large: Vec<u8> = (0..3_000_000u32).map(|at| (at % 251) as u8).collect();
    fs::write(roots[0].outside().join("large"), &large).unwrap();
    roots[0].run("create docs --versions off").expect(0);
    roots[0].run_long("put large docs").expect(0);
    put(&roots[0], "docs", "small").expect(0);
    roots[0].run_long("sync docs --copies 2").expect(0);
    // The copy repairs itself after a check.
    flip(&roots[1], "docs/data/large", 1_000_000);
    roots[1].run_long("verify docs").expect(26);
    let copied = roots[1].path("buckets/docs/data/large");
    roots[1].wait_for("the copy is repaired", || fs::read(&copied).unwrap() == large);
    roots[1].wait_for("nothing is damaged", || roots[1].run("verify docs").code == 0);
    // At the home, it needs a command.
    flip(&roots[0], "docs/data/large", 2_000_000);
    fs::remove_file(roots[0].path("buckets/docs/data/small")).unwrap();
    roots[0].run_long("verify docs").expect(26);
    let repaired = roots[0].run_long("repair docs --json").expect(0).json();
    assert_eq!(repaired["repaired"].as_array().unwrap().len(), 2);
    assert!(fs::read(roots[0].path("buckets/docs/data/large")).unwrap() == large);
    assert_eq!(roots[0].run("get small docs -").expect(0).stdout, "small");
    roots[0].run_long("verify docs").expect(0);
    assert_eq!(roots[0].run_long("repair docs/large --json").expect(0).json()["repaired"], serde_json::json!([]));
    // A machine that is alone and keeps no versions has nothing to fetch from.
    let alone = TestRoot::new();
    alone.run("create docs --versions off").expect(0);
    put(&alone, "docs", "a").expect(0);
    flip(&alone, "docs/data/a", 0);
    assert_eq!(alone.run("repair docs/a --json").expect(9).error().1, "unsupported");
}

#[test]
fn a_file_that_arrived_in_part_is_continued() {
    let roots = machines(&["office", "lab"]);
    roots[0].run("create docs").expect(0);
    roots[0].run_long("sync docs --copies 2").expect(0);
    roots[1].kill_node();
    let large: Vec<u8> = (0..40_000_000u32).map(|at| (at % 251) as u8).collect();
    for name in ["good", "bad"] {
        fs::write(roots[0].outside().join(name), &large).unwrap();
        roots[0].run_long(&format!("put {name} docs")).expect(0);
        // This is what a killed node leaves.
        let id = blake3::hash(name.as_bytes()).to_string();
        let mut part = large[..30_000_000].to_vec();
        part[5] ^= u8::from(name == "bad");
        let folder = roots[1].path("buckets/docs/arriving");
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join(id), part).unwrap();
    }
    roots[1].run("node").expect(0);
    for name in ["good", "bad"] {
        let copied = roots[1].path(format!("buckets/docs/data/{name}"));
        roots[1].wait_for(name, || fs::read(&copied).is_ok_and(|copied| copied == large));
    }
    roots[1].wait_for("nothing is left over", || !roots[1].path("buckets/docs/arriving").exists());
    let log = fs::read_to_string(roots[1].path("node.log")).unwrap();
    assert!(log.contains("continuing to fetch it"), "{log}");
}

#[test]
fn a_bucket_is_kept_on_as_many_machines_as_its_owner_wants() {
    let roots = machines(&["office", "lab"]);
    roots[0].run("create docs --copies 1").expect(0);
    roots[0].run("create other").expect(0);
    put(&roots[0], "docs", "a").expect(0);
    put(&roots[0], "other", "a").expect(0);
    expect_copied(&roots[1], "other/a", "a");
    assert!(!roots[1].path("buckets/docs").exists(), "docs is only on its home");
    roots[0].run("sync docs --copies 2").expect(2);
    let copies = roots[0].run("bucket copies docs 2 --json").expect(0).json();
    assert_eq!((&copies["copies"], copies["nodes"].as_array().unwrap().len()), (&serde_json::json!(2), 2));
    roots[0].run_long("sync docs --copies 2").expect(0);
    assert_eq!(fs::read_to_string(roots[1].path("buckets/docs/data/a")).unwrap(), "a");
    assert!(roots[0].run("bucket copies docs").expect(0).stdout.contains("has all files"));
    roots[1].run("bucket copies docs 3").expect(1);
    roots[1].kill_node();
    put(&roots[0], "docs", "b").expect(0);
    assert_eq!(roots[0].run_long("sync docs --copies 2 --json").expect(62).error().1, "not-final");
}

#[test]
fn a_file_is_stored_and_removed_through_any_machine() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run("create docs").expect(0);
    put(&roots[0], "docs", "a").expect(0);
    expect_copied(&roots[1], "docs/a", "a");
    let stored = put(&roots[1], "docs", "b").expect(0).json();
    assert_eq!(stored["status"], "final");
    assert_eq!(roots[1].run("get b docs -").expect(0).stdout, "b", "it can be read at once");
    assert_eq!(roots[0].run("get b docs -").expect(0).stdout, "b");
    roots[1].run("remove a docs").expect(0);
    roots[1].run("get a docs -").expect(11);
    roots[0].run("get a docs -").expect(11);
    let home = name_of(&roots[0]);
    roots[0].kill_node();
    let away = put(&roots[1], "docs", "c").expect(60);
    assert!(away.stderr.contains(&home) && away.stderr.contains("--force"), "{away:?}");
    assert_eq!(roots[1].run("get b docs -").expect(0).stdout, "b");
}
