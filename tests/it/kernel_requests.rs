//! How often the kernel asks the node. Each request costs two wake-ups, so there must be no unnecessary ones.

use crate::root::TestRoot;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;

/// The kernel's requests to the mount of `docs` so far. None is still on its way, because the node has recorded everything.
fn requests(root: &TestRoot) -> BTreeMap<String, u64> {
    root.run("sync").expect(0);
    let mut status = root.run("status --json").expect(0).json();
    serde_json::from_value(status["requests"]["docs"].take()).unwrap()
}

fn walk(folder: &Path) -> usize {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap());
    entries.map(|entry| if entry.metadata().unwrap().is_dir() { walk(&entry.path()) } else { 1 }).sum()
}

#[test]
fn what_the_kernel_has_seen_it_does_not_ask_for_again() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs --mount").expect(0);
    let mount = root.mnt("docs", "");
    for directory in 0..5 {
        fs::create_dir(mount.join(format!("d{directory}"))).unwrap();
        for number in 0..20 {
            fs::write(mount.join(format!("d{directory}/f{number}")), "content").unwrap();
        }
    }
    root.run("sync").expect(0);
    // The first reading of a directory changes its access time, after which the kernel asks for its attributes once.
    assert_eq!((walk(&mount), walk(&mount)), (100, 100));
    let before = requests(&root);
    for _ in 0..10 {
        assert_eq!(walk(&mount), 100);
    }
    assert_eq!(requests(&root), before);
    // The kernel also remembers names that do not exist, but not if they have been created since.
    assert!(!mount.join("d0/missing").exists());
    let before = requests(&root);
    assert!(!mount.join("d0/missing").exists());
    assert_eq!(requests(&root), before);
    fs::write(mount.join("d0/missing"), "come").unwrap();
    assert_eq!(walk(&mount), 101);
    root.run("unmount docs").expect(0);
}

/// Rust programs ask for birth times, which an archive does not have.
#[test]
fn a_walk_through_an_archive_needs_no_request_for_each_member() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "mkdir tree; for n in $(seq 100); do echo $n > tree/$n; done; python3 -m zipfile -c docs.zip tree
        wizefs create docs --kind zip --from docs.zip --mount",
    );

    assert_eq!(walk(&root.mnt("docs", "")), 100);
    let asked = requests(&root);
    assert!(asked.values().sum::<u64>() < 20, "{asked:?}");
    root.run("unmount docs").expect(0);
}

#[test]
fn a_file_is_made_written_and_closed_in_four_requests_as_root() {
    expect_requests("off", 0);
}

#[test]
fn snapshots_add_one_request_for_each_write_as_root() {
    expect_requests("on", 10);
}

fn expect_requests(versions: &str, writes: u64) {
    let root = or_skip!(TestRoot::with_fuse());
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root's mounts are passed through");
    }
    root.run(&format!("create docs --mount --versions {versions}")).expect(0);
    let mount = root.mnt("docs", "");
    let before = requests(&root);
    for number in 0..100 {
        let mut file = File::create_new(mount.join(number.to_string())).unwrap();
        for _ in 0..10 {
            file.write_all(b"some content").unwrap();
        }
    }
    let after = requests(&root);
    let more: BTreeMap<_, _> =
        after.iter().map(|(name, n)| (name.as_str(), n - before.get(name).unwrap_or(&0))).collect();
    for (name, each) in [("lookup", 1), ("create", 1), ("getxattr", 1), ("release", 1), ("write", writes), ("flush", 0)]
    {
        assert_eq!(more.get(name).copied().unwrap_or(0), each * 100, "{name}: {more:?}");
    }
    assert!(more.values().sum::<u64>() <= 410 + writes * 100, "{more:?}");
    root.run("unmount docs").expect(0);
}

#[test]
fn the_kernel_keeps_what_was_written_into_an_encrypted_bucket() {
    let root = or_skip!(TestRoot::with_fuse());
    let passfile = root.outside().join("passphrase");
    fs::write(&passfile, "a long passphrase").unwrap();
    root.run(&format!("create docs --encrypt --mount --passfile {}", passfile.display())).expect(0);
    for number in 0..10 {
        let file = root.mnt("docs", &number.to_string());
        fs::write(&file, [number; 8192]).unwrap();
        root.run("sync").expect(0);
        assert_eq!(fs::read(&file).unwrap(), [number; 8192]);
    }
    // The kernel may drop some pages at any time.
    let reads = requests(&root).get("read").copied().unwrap_or(0);
    assert!(reads < 5, "{reads} requests to read");
    let files: Vec<_> = (10..110).map(|number| root.mnt("docs", &number.to_string())).collect();
    files.iter().for_each(|file| fs::write(file, "new").unwrap());
    let [before, after] = [(); 2].map(|()| {
        assert!(files.iter().all(|file| fs::metadata(file).unwrap().len() == 3));
        root.run("sync").expect(0);
        requests(&root).values().sum::<u64>()
    });
    assert!(after - before < 50, "recording made the kernel ask for attributes {} times", after - before);
    root.run("unmount docs").expect(0);
}

#[test]
fn without_passthrough_a_content_is_read_again_only_after_a_change() {
    let root = or_skip!(TestRoot::with_fuse());
    let mut create = root.command(&["create", "docs", "--mount"]);
    assert!(create.env("WIZEFS_PASSTHROUGH", "off").output().unwrap().status.success());
    for number in 0..10 {
        let file = root.mnt("docs", &number.to_string());
        fs::write(&file, [number; 8192]).unwrap();
        root.run("sync").expect(0);
        assert_eq!(fs::read(&file).unwrap(), [number; 8192]);
    }
    let reads = requests(&root).get("read").copied().unwrap_or(0);
    assert!(reads < 5, "{reads} requests to read");
    let mut behind = File::options().write(true).open(root.path("buckets/docs/data/0")).unwrap();
    let time = behind.metadata().unwrap().modified().unwrap();
    behind.write_all(&[7; 8192]).and_then(|()| behind.set_modified(time)).unwrap();
    drop(behind);
    assert_eq!(fs::read(root.mnt("docs", "0")).unwrap(), [7; 8192]);
    root.run("unmount docs").expect(0);
}

#[test]
fn a_change_through_a_mapping_behind_the_mount_is_read_although_no_time_shows_it() {
    let root = or_skip!(TestRoot::with_fuse());
    fs::create_dir(root.outside().join("shared")).unwrap();
    root.run("create work --from shared").expect(0);
    for args in [["create", "docs", "--mount"], ["mount", "work", "root/mnt/work"]] {
        assert!(root.command(&args).env("WIZEFS_PASSTHROUGH", "off").output().unwrap().status.success());
    }
    // The second write finds the page dirty, so the disk does not learn of it.
    let script = "import mmap, sys
with open(sys.argv[1], 'r+b') as file, mmap.mmap(file.fileno(), 0) as view:
    view[0:1] = b'1'; assert open(sys.argv[2]).read() == '1aa'; view[0:1] = b'2'";
    for (name, backing) in [("docs", root.path("buckets/docs/data")), ("work", root.outside().join("shared"))] {
        let file = root.mnt(name, "f");
        fs::write(&file, "aaa").unwrap();
        root.run("sync").expect(0);
        let mut python = std::process::Command::new("python3");
        assert!(python.args(["-c", script]).arg(backing.join("f")).arg(&file).status().unwrap().success());
        if name == "docs" {
            root.run("accept docs/f").expect(0);
        }
        assert_eq!(fs::read_to_string(&file).unwrap(), "2aa", "{name}");
        root.run(&format!("unmount {name}")).expect(0);
    }
}

#[test]
fn data_passes_through_the_node_on_request() {
    let root = or_skip!(TestRoot::with_fuse());
    assert!(
        root.command(&["create", "docs", "--mount"])
            .env("WIZEFS_PASSTHROUGH", "off")
            .output()
            .unwrap()
            .status
            .success()
    );
    fs::write(root.mnt("docs", "a"), "content").unwrap();
    assert_eq!(requests(&root).get("write"), Some(&1));
    root.run("verify docs").expect(0);
    root.run("unmount docs").expect(0);
}
