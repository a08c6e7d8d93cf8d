//! Damage in a file is healed from the packs, and damage in the packs from the files. What is lost is named.

use crate::root::TestRoot;
use crate::versions_kept::{Version, files_with, mounted_docs, packs, random, state, with_docs};
use serde_json::Value;
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;

/// Flip a bit, as a disk does: the time of the file stays.
fn flip(path: &Path, at: u64) {
    let file = File::options().read(true).write(true).open(path).unwrap();
    let time = file.metadata().unwrap().modified().unwrap();
    let mut byte = [0];
    file.read_exact_at(&mut byte, at).unwrap();
    file.write_all_at(&[byte[0] ^ 4], at).unwrap();
    file.set_modified(time).unwrap();
}

/// The numbers of damaged records and of missing versions that `verify --versions` finds.
#[track_caller]
fn verify(root: &TestRoot) -> (u64, u64) {
    let ran = root.run("verify docs --versions --json");
    let line = ran.json_lines().remove(0);
    let lacking = if line["problem"].is_null() { 0 } else { 14 };
    assert_eq!(ran.code, if line["damaged"] == 0 { lacking } else { 26 }, "{ran:?}");
    (line["damaged"].as_u64().unwrap(), line["not_kept"].as_u64().unwrap())
}

/// The same root without and with a running node.
fn roots() -> [TestRoot; 2] {
    let running = with_docs("");
    running.run("node").expect(0);
    [with_docs(""), running]
}

#[test]
fn a_machine_that_is_alone_repairs_its_files() {
    for flags in ["", "--kind lz", "--encrypt --passfile pass"] {
        let root = or_skip!(mounted_docs(flags));
        let version = Version::put(&root, "docs/a", 1, 400_000);
        root.run("unmount docs").expect(0);
        root.expect_no_node();
        let stored = root.shell("find root/buckets/docs -type f -size +390k").stdout;
        flip(&root.outside().join(stored.trim()), 200_000);
        root.run(if flags.contains("pass") { "mount docs --passfile pass" } else { "node" }).expect(0);
        root.run("verify docs").expect(26);
        let repaired = root.run("repair docs --json").expect(0).json();
        assert!(
            repaired["repaired"].as_array().unwrap().len() == 1
                && repaired["saved"].is_string() == flags.contains("lz"),
            "{repaired}"
        );
        assert_eq!(verify(&root), (0, 0));
        root.run("get a docs now").expect(0);
        assert!(fs::read(root.outside().join("now")).unwrap() == version.content, "{flags}");
    }
}

#[test]
fn a_missing_file_comes_back_and_a_check_stores_no_damaged_byte() {
    let root = with_docs("");
    let versions = [Version::put(&root, "docs/a", 1, 100_000), Version::put(&root, "docs/d/b", 2, 3000)];
    fs::remove_dir_all(root.path("buckets/docs/data/d")).unwrap();
    let damage = random(3, 100_000);
    fs::write(root.path("buckets/docs/data/a"), &damage).unwrap();
    root.run("verify docs --versions").expect(26);
    assert_eq!(files_with(&root, "versions", &damage), "");
    root.run("repair docs").expect(0);
    assert_ne!(files_with(&root, "versions", &damage), "", "what a repair replaces is a version");
    for (path, version) in ["a", "d/b"].into_iter().zip(versions) {
        assert!(fs::read(root.path("buckets/docs/data").join(path)).unwrap() == version.content);
    }
}

#[test]
fn damage_that_a_reader_has_found_gets_no_tick_afterwards() {
    for root in roots() {
        let old = Version::put(&root, "docs/a", 1, 400_000);
        Version::put(&root, "docs/a", 2, 10);
        flip(&packs(&root)[0], 200_000);
        assert_eq!(old.get(&root), 26);
        for _ in 0..2 {
            assert!(root.run("verify docs --versions").expect(14).stdout.contains("it lacks 1 earlier version"));
        }
        let said = root.run("repair docs").expect(0).stderr;
        assert!(said.contains("it lacks 1 earlier version") && !said.contains("nothing was damaged"), "{said}");
        assert!(!root.run("doctor").stdout.contains("frees some"));
    }
}

#[test]
fn a_flipped_bit_in_a_pack_heals_from_the_present_file() {
    for root in roots() {
        let erased = Version::put(&root, "docs/a", 9, 3000);
        let version = Version::put(&root, "docs/a", 1, 400_000);
        root.run("forget --content docs -y").expect(0);
        let pack = packs(&root).pop().unwrap();
        let end = fs::metadata(&pack).unwrap().len();
        // A header, a piece and the list.
        [10, 200_000, end - 20].into_iter().for_each(|at| flip(&pack, at));
        assert_eq!(verify(&root), (3, 0));
        flip(&pack, fs::metadata(&pack).unwrap().len() - 1000);
        assert!(root.run("repair docs").expect(0).stderr.contains("all are healed"));
        assert_eq!(verify(&root), (0, 0));
        Version::put(&root, "docs/a", 2, 3000);
        assert_eq!((version.get(&root), erased.get(&root)), (0, 14));
        root.run("sync --strict").expect(0);
    }
}

#[test]
fn a_damaged_old_version_gives_no_byte_and_comes_back_with_its_pack() {
    for root in roots() {
        let old = Version::put(&root, "docs/a", 1, 400_000);
        let present = Version::put(&root, "docs/a", 2, 3000);
        let pack = packs(&root).remove(0);
        flip(&pack, 200_000);
        assert_eq!(verify(&root), (1, 1));
        assert_eq!((old.get(&root), old.is_kept(&root), present.is_kept(&root)), (14, false, true));
        assert!(root.run("status").expect(0).stderr.contains("it lacks 1 earlier version"));
        assert_eq!(state(&root, "docs")["complete_since"], 3);
        flip(&pack, 200_000);
        assert!(root.run("doctor --fix").stdout.contains("lacked 1 record"));
        let state = state(&root, "docs");
        assert_eq!((old.get(&root), &state["complete_since"], &state["problem"]), (0, &1.into(), &Value::Null));
        root.run("sync --strict").expect(0);
        // A reader finds the damage too.
        flip(&pack, 300_000);
        root.run("stop");
        assert_eq!((old.get(&root), old.is_kept(&root)), (26, false));
    }
}

#[test]
fn a_removed_pack_is_noticed_and_can_be_put_back() {
    for root in roots() {
        let old = Version::put(&root, "docs/a", 1, 400_000);
        let present = Version::put(&root, "docs/a", 2, 3000);
        let (pack, backup) = (packs(&root).remove(0), root.outside().join("backup"));
        fs::rename(&pack, &backup).unwrap();
        assert!(root.run("sync --strict").expect(14).stderr.contains("it lacks 1 earlier version"));
        assert_eq!((old.get(&root), present.is_kept(&root)), (14, true));
        fs::rename(&backup, &pack).unwrap();
        root.run("doctor --fix");
        assert_eq!((old.get(&root), verify(&root)), (0, (0, 0)));
        assert_eq!(state(&root, "docs")["problem"], Value::Null);
    }
}

#[test]
fn a_bucket_goes_on_keeping_versions_when_their_folder_is_removed() {
    let root = with_docs("");
    let old = Version::put(&root, "docs/a", 1, 3000);
    let present = Version::put(&root, "docs/a", 2, 3000);
    fs::remove_dir_all(root.path("versions")).unwrap();
    let said = root.run("sync --strict").expect(14).stderr;
    assert!(said.contains("it lacks 1 earlier version") && said.contains("settings"), "{said}");
    Version::put(&root, "docs/a", 3, 3000);
    assert_eq!((old.get(&root), present.get(&root)), (14, 0));
}
