//! Versions stay within their space and fail no write. What is not kept is reported.

use crate::boxes::later;
use crate::crash::parameter;
use crate::disk_full::disk;
use crate::root::TestRoot;
use crate::versions_kept::{Version, mounted_docs, packs, random, state, store, with_docs};
use serde_json::Value;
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

#[test]
fn each_command_says_what_does_not_fit_into_a_limit() {
    let root = or_skip!(mounted_docs(""));
    root.run("bucket versions docs --space 2M --yes").expect(0);
    let good = [1, 2, 3].map(|seed| Version::put(&root, "docs/a", seed, 300_000));
    assert_eq!(gauge(&root), "0");

    let stored = store(&root, "docs/b", &random(20, 5_000_000)).json();
    assert!(stored["warning_list"][0]["message"].as_str().unwrap().contains("not kept"), "{stored}");
    assert!(root.run("put new docs/c").expect(0).stderr.contains("its content is not kept"));
    for (line, code) in [("sync", 0), ("sync docs --strict", 14), ("status", 0), ("bucket versions docs", 0)] {
        let said = root.run(line).expect(code).stderr;
        assert!(said.contains("2 present files are not kept") && said.contains("2.0 MiB"), "{line}: {said}");
    }
    assert!(root.run("doctor").stdout.contains("2 present files are not kept"));
    assert_eq!((gauge(&root).as_str(), &state(&root, "docs")["complete_since"]), ("2", &Value::Null));

    for name in ["b", "c"] {
        fs::write(root.mnt("docs", name), "overwritten").unwrap();
    }
    assert!(root.run("sync --strict").expect(14).stderr.contains("most recently of docs/"));
    assert_eq!(root.run("versions docs/b --json").expect(0).json_lines().last().unwrap()["kept"], false);
    assert!(good.iter().all(|version| version.get(&root) == 0) && bytes_of_packs(&root) <= 2 * MIB);

    let after = root.run("bucket versions docs --space auto --json").expect(0).json();
    assert!(
        after["not_kept"] == 0 && after["is_capped"] == false && after["complete_since"].as_u64() > Some(6),
        "{after}"
    );
    assert!(after["problem"].as_str().unwrap().contains("earlier version"), "{after}");
    assert_eq!(gauge(&root), "0");
    root.run("sync --strict").expect(0);
}

#[test]
fn without_protection_the_contents_that_were_replaced_longest_ago_go_first() {
    let root = with_docs("");
    root.run("bucket versions docs --days 0 --space 2M --yes").expect(0);
    let untouched = Version::put(&root, "docs/untouched", 100, 200_000);
    let replaced_last = Version::put(&root, "docs/b", 101, 200_000);
    let versions: Vec<_> = (0..14).map(|seed| Version::put(&root, "docs/a", seed, 200_000)).collect();
    Version::put(&root, "docs/b", 102, 200_000);
    root.run("sync --strict").expect(0);
    let kept: Vec<bool> = versions.iter().map(|version| version.get(&root) == 0).collect();
    assert!(kept.is_sorted() && !kept[3] && kept[10], "{kept:?}");
    assert!(untouched.get(&root) == 0 && replaced_last.is_kept(&root) && bytes_of_packs(&root) <= 2 * MIB);
    // The first put is in block 4.
    let since = 4 + kept.iter().filter(|is_kept| !**is_kept).count();
    assert_eq!(state(&root, "docs")["complete_since"], since);
    // Nothing goes for a content that can never fit.
    assert!(!Version::put(&root, "docs/huge", 103, 3_000_000).is_kept(&root));
    assert!(versions[12].is_kept(&root));
    let large = Version::put(&root, "docs/a", 104, 1_200_000);
    Version::put(&root, "docs/a", 105, 10);
    assert!(large.is_kept(&root));
}

#[test]
fn age_drops_nothing_until_a_version_needs_the_room() {
    let root = with_docs("");
    root.run("bucket versions docs --days 1 --space 2M --yes").expect(0);
    let old = Version::put(&root, "docs/a", 1, 1_200_000);
    root.run("remove a docs").expect(0);
    for days in [1, 2, 3, 400] {
        later(&root, days, "sync --strict").expect(0);
    }
    assert_eq!(old.get(&root), 0);

    let new = Version::put(&root, "docs/b", 2, 1_200_000);
    later(&root, 400, "remove b docs").expect(0);
    later(&root, 400, "sync --strict").expect(0);
    assert_eq!((old.get(&root), new.get(&root)), (14, 0));
}

#[test]
fn repair_copies_fill_a_limit_and_give_way_to_a_version() {
    let root = with_docs("--versions off");
    let first: Vec<_> = (0..12).map(|seed| Version::put(&root, &format!("docs/{seed}"), seed, 200_000)).collect();
    let said = root.run("bucket versions docs on --space 2M --yes").expect(14).stderr;
    assert!(said.contains("3 present files are not kept"), "{said}");

    let replaced = Version::put(&root, "docs/change", 20, 700_000);
    Version::put(&root, "docs/change", 21, 10);
    assert!(replaced.is_kept(&root) && bytes_of_packs(&root) <= 2 * MIB);
    root.run("bucket versions docs --space 8M --yes").expect(0);
    assert!(first.iter().all(|version| version.is_kept(&root)));
}

#[test]
fn a_first_file_that_is_too_large_takes_no_room_from_the_others_as_root() {
    let root = TestRoot::new();
    // Repair copies get about 16 MiB.
    or_skip!(disk(&root.path(""), 400));
    let folder = root.outside().join("folder");
    fs::create_dir_all(folder.join("below")).unwrap();
    fs::write(folder.join("a"), random(0, 56 << 20)).unwrap();
    (1..4).for_each(|seed| fs::write(folder.join(format!("below/{seed}")), random(seed, 400_000)).unwrap());
    let said = root.run_long("create docs --from folder").expect(0).stderr;
    assert!(said.contains("1 file of docs") && said.contains("as far as the disk of"), "{said}");
    root.run_long("sync --strict").expect(0);
    assert!(state(&root, "docs")["not_kept"] == 1 && bytes_of_packs(&root) < 2 * MIB);
}

#[test]
fn overwriting_more_than_a_small_disk_has_fails_no_write_and_leaves_the_margin_free_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    let (disk_mib, written_mib) = if parameter("WIZEFS_SOAK_MINUTES").is_some() { (1024, 5120) } else { (440, 128) };
    or_skip!(disk(&root.path(""), disk_mib));
    let free = || rustix::fs::statvfs(root.path("")).map(|disk| disk.f_bavail * disk.f_frsize).unwrap();
    root.run("create docs --mount").expect(0);
    let small = [1, 2].map(|seed| Version::put(&root, "docs/a", seed, 100_000));
    for seed in 0..written_mib / 4 {
        fs::write(root.mnt("docs", "a"), random(10 + seed, 4 << 20)).unwrap();
        root.run_long("sync").expect(0);
        // The ledger grows too.
        assert!(free() > 250 * MIB && bytes_of_packs(&root) <= disk_mib / 4 * MIB, "{} are free", free());
    }
    assert_eq!(small.each_ref().map(|version| version.get(&root)), [0, 0]);

    root.run_long("forget --content docs -y").expect(0);
    root.shell(&format!("fallocate -l {} root/filler", free() - 200 * MIB));
    let waiting = Version::put(&root, "docs/b", 3, 1 << 20);
    assert!(!waiting.is_kept(&root));
    fs::remove_file(root.path("filler")).unwrap();
    fs::write(root.mnt("docs", "c"), "wakes the keeper").unwrap();
    root.wait_for("the keeper to store it", || waiting.is_kept(&root));
}
