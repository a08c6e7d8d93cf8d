//! Versions stay within their space and fail no write. Writing pushes out no protected version, and what is not kept is reported.

use crate::boxes::later;
use crate::crash::parameter;
use crate::disk_full::disk;
use crate::root::TestRoot;
use crate::versions_kept::{Version, mounted_docs, packs, random, state, store, with_docs};
use serde_json::{Value, json};
use std::fs;

const MIB: u64 = 1 << 20;

fn bytes_of_packs(root: &TestRoot) -> u64 {
    packs(root).iter().filter_map(|pack| fs::metadata(pack).ok()).map(|pack| pack.len()).sum()
}

fn gauge(root: &TestRoot) -> String {
    let metrics = root.shell("curl -sS --unix-socket root/node.sock http://localhost/metrics").stdout;
    let value = metrics.lines().find_map(|line| line.strip_prefix("wizefs_contents_not_kept{bucket=\"docs\"} "));
    value.unwrap().to_owned()
}

// docs: VERSIONS#space
#[test]
fn writing_pushes_out_no_protected_version_and_each_command_says_what_is_not_kept() {
    let Some(root) = mounted_docs("") else { return };
    root.run("bucket versions docs --space 2M").expect(0);
    let good = [1, 2, 3].map(|seed| Version::put(&root, "docs/a", seed, 300_000));
    assert_eq!(gauge(&root), "0");
    for seed in 10..18 {
        fs::write(root.mnt("docs", "a"), random(seed, 500_000)).unwrap();
        root.run("sync").expect(0);
        assert!(bytes_of_packs(&root) <= 2 * MIB);
    }
    assert_eq!(good.each_ref().map(|version| version.get(&root)), [0; 3]);
    assert!(store(&root, "docs/b", &random(20, 500_000)).json()["warning"].as_str().unwrap().contains("not kept"));
    assert!(root.run("put new docs/b").expect(0).stderr.contains("its content is not kept"));
    for (line, code) in [("sync", 0), ("sync docs --strict", 14), ("status", 0), ("bucket versions docs", 0)] {
        let said = root.run(line).expect(code).stderr;
        assert!(said.contains("2 present files are not kept") && said.contains("2.0 MiB"), "{line}: {said}");
    }
    assert!(root.run("doctor").stdout.contains("2 present files are not kept"));
    assert_eq!((gauge(&root).as_str(), &state(&root, "docs")["complete_since"]), ("2", &Value::Null));
    let listed = root.run("versions docs/a --json").expect(0).json_lines();
    let kept = listed.iter().filter(|line| line["size"] != 0).map(|line| if line["kept"] == true { 'y' } else { 'n' });
    assert_eq!(kept.collect::<String>(), "nnnnnnyyyyy");

    fs::rename(root.mnt("docs", "b"), root.mnt("docs", "moved")).unwrap();
    let after = root.run("bucket versions docs --space 8M --json").expect(0).json();
    assert!(after["not_kept"] == 0 && after["complete_since"].as_u64() > Some(10), "{after}");
    assert!(after["problem"].as_str().unwrap().contains("it lacks 5 earlier versions"), "{after}");
    assert_eq!(gauge(&root), "0");
    root.run("sync --strict").expect(0);
}

// docs: VERSIONS#space
#[test]
fn without_protection_the_contents_that_were_replaced_longest_ago_go_first() {
    let root = with_docs("");
    root.run("bucket versions docs --days 0 --space 2M").expect(0);
    let untouched = Version::put(&root, "docs/untouched", 100, 200_000);
    let replaced_last = Version::put(&root, "docs/b", 101, 200_000);
    let versions: Vec<_> = (0..14).map(|seed| Version::put(&root, "docs/a", seed, 200_000)).collect();
    Version::put(&root, "docs/b", 102, 200_000);
    root.run("sync --strict").expect(0);
    let kept: Vec<bool> = versions.iter().map(|version| version.get(&root) == 0).collect();
    assert!(kept.is_sorted() && !kept[6] && kept[10], "{kept:?}");
    assert!(untouched.is_kept(&root) && replaced_last.is_kept(&root) && bytes_of_packs(&root) <= 2 * MIB);
    // The first put is in block 4.
    let since = 4 + kept.iter().filter(|is_kept| !**is_kept).count();
    assert_eq!(state(&root, "docs")["complete_since"], since);
    // Nothing goes for a content that can never fit.
    assert!(!Version::put(&root, "docs/huge", 103, 3_000_000).is_kept(&root));
    assert!(versions[12].is_kept(&root));
    assert!(Version::put(&root, "docs/a", 104, 1_200_000).is_kept(&root));
}

// docs: VERSIONS#space
#[test]
fn age_drops_nothing_until_a_save_needs_the_room() {
    let root = with_docs("");
    root.run("bucket versions docs --space 2M").expect(0);
    let old = Version::put(&root, "docs/a", 1, 1_200_000);
    root.run("remove a docs").expect(0);
    for name in ["docs/2", "docs/3"] {
        Version::put(&root, name, 0, 10);
    }
    later(&root, 400, "sync --strict").expect(0);
    let waiting = [2, 3].map(|seed| Version::put(&root, &format!("docs/{seed}"), seed, 1_200_000));
    later(&root, 29, "sync --strict").expect(14);
    assert_eq!((old.get(&root), &state(&root, "docs")["not_kept"]), (0, &json!(2)));
    // A jump of the clock counts when it has lasted for a day.
    later(&root, 31, "sync").expect(0);
    assert_eq!(old.get(&root), 0);
    later(&root, 32, "sync").expect(0);
    assert_eq!((old.get(&root), waiting.map(|version| version.is_kept(&root))), (14, [true, false]));
}

// docs: VERSIONS#space
#[test]
fn the_first_files_of_a_bucket_leave_half_of_the_space_for_changes() {
    let root = with_docs("--versions off");
    let first: Vec<_> = (0..8).map(|seed| Version::put(&root, &format!("docs/{seed}"), seed, 200_000)).collect();
    let said = root.run("bucket versions docs on --space 2M").expect(14).stderr;
    assert!(said.contains("3 present files are not kept") && said.contains("half"), "{said}");
    assert!(Version::put(&root, "docs/change", 10, 700_000).is_kept(&root));
    root.run("bucket versions docs --space 8M").expect(0);
    assert!(first.iter().all(|version| version.is_kept(&root)));
}

// docs: VERSIONS#space
#[test]
fn a_first_file_that_is_too_large_takes_no_room_from_the_others_as_root() {
    let root = TestRoot::new();
    // The versions may have 100 MiB.
    let Some(()) = disk(&root.path(""), 400) else { return };
    let folder = root.outside().join("folder");
    fs::create_dir_all(folder.join("below")).unwrap();
    fs::write(folder.join("a"), random(0, 56 << 20)).unwrap();
    (1..4).for_each(|seed| fs::write(folder.join(format!("below/{seed}")), random(seed, 400_000)).unwrap());
    let said = root.run_long("create docs --from folder").expect(0).stderr;
    assert!(said.contains("not kept") && said.contains("half of its 100.0 MiB"), "{said}");
    root.run_long("sync --strict").expect(14);
    assert!(state(&root, "docs")["not_kept"] == 1 && bytes_of_packs(&root) < 2 * MIB);
}

// docs: VERSIONS#space
#[test]
fn overwriting_more_than_a_small_disk_has_fails_no_write_and_leaves_the_margin_free_as_root() {
    let Some(root) = TestRoot::with_fuse() else { return };
    let (disk_mib, written_mib) = if parameter("WIZEFS_SOAK_MINUTES").is_some() { (1024, 5120) } else { (360, 64) };
    let Some(()) = disk(&root.path(""), disk_mib) else { return };
    let free = || rustix::fs::statvfs(root.path("")).map(|disk| disk.f_bavail * disk.f_frsize).unwrap();
    root.run("create docs --mount").expect(0);
    let protected = [1, 2].map(|seed| Version::put(&root, "docs/a", seed, 4 << 20));
    for seed in 0..written_mib / 4 {
        fs::write(root.mnt("docs", "a"), random(10 + seed, 4 << 20)).unwrap();
        root.run_long("sync").expect(0);
        // The ledger grows too.
        assert!(free() > 250 * MIB && bytes_of_packs(&root) <= disk_mib / 4 * MIB, "{} are free", free());
    }
    assert_eq!(protected.each_ref().map(|version| version.get(&root)), [0, 0]);

    root.run_long("forget --content docs -y").expect(0);
    root.shell(&format!("fallocate -l {} root/filler", free() - 200 * MIB));
    let waiting = Version::put(&root, "docs/b", 3, 1 << 20);
    assert!(root.run("sync --strict").expect(14).stderr.contains("the disk is too full for versions"));
    assert!(root.run("problems --json").stdout.contains("free some space on the disk of the root folder"));
    fs::remove_file(root.path("filler")).unwrap();
    fs::write(root.mnt("docs", "c"), "wakes the keeper").unwrap();
    root.wait_for("the keeper to store it", || waiting.is_kept(&root));
}
