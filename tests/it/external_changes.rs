//! Changes that other programs make to the backing of a bucket: create and remove files, restore a backup, mount disks.

use crate::disk_full::disk;
use crate::first_day::shell;
use crate::root::TestRoot;
use rustix::fs::{Mode, OFlags, mkdirat, openat};
use rustix::mount::{MountFlags, UnmountFlags, mount, mount_bind, unmount};
use serde_json::Value;
use std::fs;
use std::io::Write;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;

/// Lines of the log, oldest first, after the first `skip`. An example is `mount put sub/a`.
fn told(root: &TestRoot, bucket: &str, skip: usize) -> Vec<String> {
    let lines = root.run(&format!("log {bucket} --json")).expect(0).json_lines();
    let of = |line: &Value, key: &str| line[key].as_str().unwrap_or_default().to_owned();
    let lines = lines.iter().rev().map(|line| format!("{} {} {}", of(line, "cause"), of(line, "op"), of(line, "path")));
    lines.skip(skip).collect()
}

fn append(path: &Path, text: &str) {
    fs::File::options().append(true).open(path).unwrap().write_all(text.as_bytes()).unwrap();
}

#[test]
fn what_came_or_went_behind_the_bucket_is_accepted_whatever_it_is() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    fs::write(root.outside().join("f"), "content").unwrap();
    for path in ["gone", "d/x", "d/y/z", "kind", "again/x", "again/y", "dir/x"] {
        root.run(&format!("put f docs/{path}")).expect(0);
    }
    let data = root.path("buckets/docs/data");
    shell(
        &data,
        "rm -r gone d kind again dir; mkdir -p emp/sub kind again; ln -s target link; ln -s f dir; mkfifo pipe",
    );
    shell(&data, "echo content > again/y");
    root.run("verify docs").expect(26);
    root.run("remove gone docs").expect(11);
    for path in ["gone", "d", "kind", "emp", "emp/sub", "link", "dir", "again/x", "again/y"] {
        root.run(&format!("accept docs/{path}")).expect(0);
    }
    root.run("verify docs").expect(0);
    let logged = |path: &str| root.run(&format!("log docs/{path} --json")).expect(0).json_lines()[0].clone();
    for (path, op) in [("gone", "remove"), ("d", "rmdir"), ("emp", "mkdir"), ("link", "accept"), ("again/x", "remove")]
    {
        let line = logged(path);
        assert_eq!((line["op"].as_str(), line["cause"].as_str()), (Some(op), Some("put")), "{path}");
    }
    for path in ["gone", "never", "pipe"] {
        root.run(&format!("accept docs/{path}")).expect(11);
    }
    root.run("accept docs").expect(2);
    // An accepted entry belongs to the bucket like any other.
    root.run("put f docs/emp/sub/new").expect(0);
    root.run("remove link docs").expect(0);
    root.run("verify docs").expect(0);
}

#[test]
fn what_is_given_back_is_said_to_be_there_only_if_it_is() {
    let root = TestRoot::new();
    for (folder, said) in [("kept", "is left as it is"), ("gone", "is not there")] {
        let path = root.outside().join(folder);
        fs::create_dir(&path).unwrap();
        root.run(&format!("create docs --from {folder}")).expect(0);
        if folder == "gone" {
            fs::remove_dir(&path).unwrap();
        }
        let deleted = root.run("delete docs").expect(0);
        assert!(deleted.stderr.contains(said), "{deleted:#?}");
    }
}

#[test]
fn what_was_in_a_folder_that_was_made_again_is_missing_until_it_is_accepted() {
    let root = or_skip!(TestRoot::with_fuse());
    let folder = root.outside().join("folder");
    fs::create_dir(&folder).unwrap();
    root.run("create docs --from folder").expect(0);
    root.run("mount docs root/mnt/docs").expect(0);
    let mounted = root.mnt("docs", "");
    shell(&mounted, "mkdir d d/sub; echo a > d/a; echo b > d/sub/b; echo kept > d/kept");
    root.run("sync").expect(0);
    fs::remove_dir_all(folder.join("d")).unwrap();
    root.wait_for("the kernel to see that it is gone", || fs::create_dir(mounted.join("d")).is_ok());
    fs::write(mounted.join("d/kept"), "new").unwrap();
    root.run("sync").expect(0);
    let verified = root.run("verify docs").expect(26);
    for (path, missing) in [("d/a", true), ("d/sub/b", true), ("d/kept", false)] {
        assert_eq!(verified.stdout.contains(path) || verified.stderr.contains(path), missing, "{path}: {verified:#?}");
    }
    for path in ["d/a", "d/sub/b", "d/sub"] {
        root.run(&format!("accept docs/{path}")).expect(0);
    }
    root.run("verify docs").expect(0);
    root.expect_log_is("docs", &folder);
    root.run("unmount docs").expect(0);
}

#[test]
fn a_folder_restored_from_a_copy_is_known_again_once_it_was_verified() {
    let root = or_skip!(TestRoot::with_fuse());
    let tree = root.outside().join("tree");
    fs::create_dir_all(tree.join("sub/deep")).unwrap();
    fs::create_dir_all(tree.join("empty")).unwrap();
    for name in ["a", "sub/b", "sub/deep/c", "changed"] {
        fs::write(tree.join(name), name).unwrap();
    }
    fs::write(tree.join("big"), vec![7; 300_000]).unwrap();
    fs::hard_link(tree.join("a"), tree.join("sub/other")).unwrap();
    symlink("a", tree.join("link")).unwrap();
    root.run("create work --from tree").expect(0);
    shell(root.outside(), "cp -a tree copy && rm -r tree && mv copy tree");
    root.run("verify work").expect(0);
    fs::write(tree.join("changed"), "behind").unwrap();
    let before = told(&root, "work", 0).len();
    root.run("mount work").expect(0);
    let at = |path: &str| root.mnt("work", path);
    append(&at("a"), "more");
    append(&at("sub/deep/c"), "more");
    append(&at("big"), "more");
    fs::rename(at("sub"), at("moved")).unwrap();
    fs::rename(at("link"), at("renamed")).unwrap();
    fs::remove_dir(at("empty")).unwrap();
    append(&at("changed"), "more");
    root.run("sync").expect(0);
    let mut told = told(&root, "work", before);
    told.sort();
    let expect = [
        // As it was found, and with the write in the mount.
        "foreign put changed",
        "foreign put changed",
        "mount put a",
        "mount put big",
        "mount put moved/deep/c",
        "mount put moved/other",
        "mount rename moved",
        "mount rename renamed",
        "mount rmdir empty",
    ];
    // A file may have settled before its folder was moved.
    let told: Vec<_> = told.iter().map(|line| line.replace("put sub/", "put moved/")).collect();
    assert_eq!(told, expect);
    root.run("accept work/changed").expect(0);
    root.run("verify work").expect(0);
    root.run("unmount work").expect(0);
}

#[test]
fn a_folder_that_is_mounted_in_itself_is_not_entered_again_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    let above = root.outside().join("above");
    let tree = above.join("tree");
    for folder in ["sub/loop", "top", "above"] {
        fs::create_dir_all(tree.join(folder)).unwrap();
    }
    fs::write(tree.join("sub/a"), "a").unwrap();
    for (from, to) in [(&tree.join("sub"), "sub/loop"), (&tree, "top"), (&above, "above")] {
        if let Err(e) = mount_bind(from, tree.join(to)) {
            return skipped!("this test mounts folders, as root: {e}");
        }
    }
    let created = root.run("create work --from above/tree").expect(1);
    for path in ["sub/loop", "top", "above/tree"] {
        assert!(created.stderr.contains(&format!("{path} is not recorded")), "{created:?}");
    }
    root.run("verify work").expect(0);
    root.run("mount work").expect(0);
    for path in ["sub/loop", "top", "above/tree"] {
        let error = fs::metadata(root.mnt("work", path)).unwrap_err();
        assert_eq!(error.raw_os_error(), Some(libc::ELOOP), "{path}");
    }
    fs::write(root.mnt("work", "sub/b"), "b").unwrap();
    root.run("sync").expect(0);
    root.kill_node();
    root.run("mount work").expect(0);
    root.run("unmount work").expect(0);
    root.run("verify work").expect(0);
}

#[test]
fn disks_in_an_adopted_folder_are_known_again_in_whatever_order_they_are_met_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    let tree = root.outside().join("tree");
    for side in ["s1", "s2"] {
        or_skip!(disk(&tree.join(side), 4));
        fs::create_dir(tree.join(side).join("d")).unwrap();
        fs::write(tree.join(side).join("d/f"), side).unwrap();
    }
    root.run("create work --from tree").expect(0);
    let before = told(&root, "work", 0).len();
    let at = |path: &str| root.mnt("work", path);
    let numbers = || ["s1/d/f", "s2/d/f"].map(|path| fs::metadata(at(path)).unwrap().ino());
    root.run("mount work").expect(0);
    let met = numbers();
    root.run("unmount work").expect(0);
    root.run("mount work").expect(0);
    fs::read_dir(at("s2/d")).unwrap().count();
    fs::metadata(at("s2/d/f")).unwrap();
    assert_eq!(numbers(), met);
    fs::rename(at("s1/d"), at("s1/e")).unwrap();
    append(&at("s2/d/f"), "more");
    root.run("sync").expect(0);
    root.kill_node();
    root.run("mount work").expect(0);
    append(&at("s1/e/f"), "more");
    root.run("sync").expect(0);
    assert_eq!(told(&root, "work", before), ["mount rename s1/e", "mount put s2/d/f", "mount put s1/e/f"]);
    root.run("verify work").expect(0);
    root.run("unmount work").expect(0);
}

#[test]
fn the_disk_of_an_adopted_folder_can_be_taken_away_when_nobody_uses_it_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    let tree = root.outside().join("tree");
    fs::create_dir_all(&tree).unwrap();
    for below in ["", "below"] {
        or_skip!(disk(&tree.join(below), 4));
    }
    fs::write(tree.join("below/f"), "content").unwrap();
    // This mount keeps the node running, which would release everything if it ended.
    root.run("create other --mount").expect(0);
    root.run("create work --from tree").expect(0);
    let away = |path: &Path| unmount(path, UnmountFlags::empty());
    root.run("mount work").expect(0);
    append(&root.mnt("work", "below/f"), "more");
    root.run("unmount work").expect(0);
    root.wait_for("the disk in it is let go", || away(&tree.join("below")).is_ok());
    // An operation without a mount releases the disk after a while.
    root.run("verify work").expect(26);
    root.wait_for("the disk is let go", || away(&tree).is_ok());
    root.run("unmount other").expect(0);
}

#[test]
fn a_put_keeps_what_it_does_not_say() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    fs::write(root.outside().join("secret"), "one").unwrap();
    fs::set_permissions(root.outside().join("secret"), fs::Permissions::from_mode(0o600)).unwrap();
    root.run("put secret docs").expect(0);
    let file = root.path("buckets/docs/data/secret");
    rustix::fs::setxattr(&file, "user.note", b"kept", rustix::fs::XattrFlags::empty()).unwrap();
    let is_root = rustix::process::geteuid().is_root();
    if is_root {
        std::os::unix::fs::chown(&file, Some(4711), Some(4712)).unwrap();
    } else {
        skipped!("the check of the owner, which needs root");
    }
    root.run("put - docs/secret").expect(0);
    let stat = fs::metadata(&file).unwrap();
    let mut note = [0; 8];
    let length = rustix::fs::getxattr(&file, "user.note", &mut note[..]).unwrap();
    assert_eq!((stat.len(), stat.mode() & 0o7777, &note[..length]), (0, 0o600, &b"kept"[..]));
    assert!(!is_root || (stat.uid(), stat.gid()) == (4711, 4712));
    // If the new file has permission bits, they are used.
    fs::set_permissions(root.outside().join("secret"), fs::Permissions::from_mode(0o640)).unwrap();
    root.run("put secret docs").expect(0);
    assert_eq!(fs::metadata(&file).unwrap().mode() & 0o7777, 0o640);
    root.run("put - docs/new").expect(0);
    assert_eq!(fs::metadata(root.path("buckets/docs/data/new")).unwrap().mode() & 0o7777, 0o644);
    root.run("verify docs").expect(0);
}

/// Create a mount in `folder` whose program is gone, as after a crash. None, with a message, if this process may not mount.
fn dead_mount(folder: &Path) -> Option<()> {
    let device = fs::File::options().read(true).write(true).open("/dev/fuse").unwrap();
    let data = format!("fd={},rootmode=40000,user_id=0,group_id=0", device.as_raw_fd());
    let data = std::ffi::CString::new(data).unwrap();
    let mounted = mount("dead", folder, "fuse", MountFlags::empty(), data.as_c_str());
    mounted.inspect_err(|e| skipped!("this test mounts as root: {e}")).ok()
}

/// The names in `folder`, as `ls -A` shows them.
fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<_> = entries.collect();
    names.sort();
    names
}

#[test]
fn what_cannot_be_looked_at_keeps_nobody_from_the_rest_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    let folder = root.outside().join("folder");
    shell(
        root.outside(),
        "mkdir -p folder/dead folder/late folder/sub; cd folder; echo a > a; echo s > sub/s; echo l > late/l",
    );
    or_skip!(dead_mount(&folder.join("dead")));
    let created = root.run("create docs --from folder").expect(0);
    root.run("mount docs root/mnt/docs").expect(0);
    assert!(created.stderr.contains("other FUSE mounts: /dead"), "{created:?}");
    root.run("bucket exclude docs /dead --remove").expect(0);
    let mounted = root.mnt("docs", "");
    let dead =
        |name: &str| assert_eq!(fs::metadata(mounted.join(name)).unwrap_err().raw_os_error(), Some(libc::ENOTCONN));
    for _ in 0..2 {
        assert_eq!(names(&mounted), names(&folder));
        dead("dead");
    }
    // A folder that was recorded before its mount died.
    dead_mount(&folder.join("late")).unwrap();
    append(&mounted.join("a"), "more\n");
    root.run("sync").expect(0);
    let found: Vec<_> = root.run("verify docs --json").expect(26).json_lines();
    let found: Vec<_> = found.iter().map(|line| (line["type"].as_str().unwrap(), line["path"].as_str())).collect();
    assert_eq!(found, [("foreign", Some("dead")), ("damaged", Some("late")), ("summary", None)]);
    let listed = root.run("list docs --json").expect(1);
    assert_eq!(listed.json()["entries"].as_array().unwrap().len(), 4);
    assert!(listed.stderr.contains("docs/dead cannot be read"), "{listed:?}");

    // A recovery looks at everything, but does not treat what it cannot see as removed.
    append(&mounted.join("a"), "killed\n");
    root.kill_node();
    root.run("mount docs root/mnt/docs").expect(0);
    assert_eq!(names(&mounted), names(&folder));
    root.run("sync").expect(0);
    root.run("unmount docs").expect(0);
    for name in ["dead", "late"] {
        unmount(folder.join(name), UnmountFlags::DETACH).unwrap();
    }
    let found = root.run("verify docs --json").expect(26).json_lines();
    assert_eq!((found.len(), found[0]["path"].as_str()), (2, Some("dead")), "{found:?}");
    root.run("accept docs/dead").expect(0);
    root.run("verify docs").expect(0);
}

#[test]
fn what_an_ordinary_user_cannot_read_is_excluded_and_the_rest_is_mounted_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test becomes another user, as root");
    }
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        r#"mkdir -m 700 -p work/{lost+found,of-root}; echo a > work/a; chmod 700 work; chown 65534 . work work/a; cp "$0" program
        as_user() { setpriv --reuid 65534 --regid 65534 --clear-groups ./program --root own "$@"; }
        mknod -m 666 fuse c 10 229; export -f as_user never

        unshare --mount bash -euxc 'mount --bind fuse /dev/fuse; trap "as_user stop" EXIT
            never 1 as_user create s --from work --at-start 2> said; grep "excluded.*lost+found.*of-root" said
            findmnt work; as_user verify s; as_user problems'"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_very_deep_folder_is_adopted_listed_and_verified() {
    let root = TestRoot::new();
    let mut at = fs::File::open(root.outside()).unwrap();
    for name in std::iter::once("folder").chain(["d"; 600]) {
        mkdirat(&at, name, 0o755.into()).unwrap();
        at = openat(&at, name, OFlags::DIRECTORY | OFlags::RDONLY, Mode::empty()).unwrap().into();
    }
    let flags = OFlags::CREATE | OFlags::WRONLY;
    let mut file = fs::File::from(openat(&at, "last", flags, 0o644.into()).unwrap());
    file.write_all(b"deep").unwrap();
    drop(file);
    root.run_long("create docs --from folder").expect(0);
    let found = root.run_long("verify docs --json").expect(0).json_lines();
    assert_eq!((&found[0]["files"], &found[0]["ok"]), (&1.into(), &1.into()));
    let deepest = format!("docs{}", "/d".repeat(600));
    assert_eq!(root.run(&format!("list {deepest} --json")).expect(0).json()["entries"][0]["size"], 4);
}

#[test]
fn foreign_content_keeps_its_mark_through_a_durable_close_new_links_and_an_exchange() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs").expect(0);
    root.run("mount docs --durability close").expect(0);
    root.shell(
        "cd root/mnt/docs; echo mine | tee appended exchanged; truncate -s 1T holes; wizefs sync
        (cd ../../buckets/docs/data; echo theirs >> appended; echo x 1<> holes; ln -s a linked; ln -s b other)
        echo more >> appended; : >> holes; mv linked moved; ln -P moved linked; rm moved",
    );
    let [one, other] = ["exchanged", "other"].map(|name| root.mnt("docs", name));
    rustix::fs::renameat_with(rustix::fs::CWD, &one, rustix::fs::CWD, &other, rustix::fs::RenameFlags::EXCHANGE)
        .unwrap();
    root.run("unmount docs").expect(0);
    for name in ["appended", "holes", "linked", "exchanged"] {
        assert!(root.run(&format!("verify docs/{name}")).expect(26).stdout.contains("foreign"), "{name}");
    }
    root.run("verify docs/other").expect(0);
}
