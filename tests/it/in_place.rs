//! Adopted folders that are mounted over themselves, or mounted elsewhere so that they have two paths.

use crate::disk_full::disk;
use crate::first_day::shell;
use crate::load::{Load, Random};
use crate::rest::Service;
use crate::root::{Ran, TestRoot};
use rustix::mount::{UnmountFlags, unmount};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// A folder `tree` with a file `a`, adopted as `work`.
fn adopted() -> Option<(TestRoot, PathBuf)> {
    let root = TestRoot::with_fuse()?;
    let tree = root.outside().join("tree");
    fs::create_dir_all(tree.join("sub")).unwrap();
    fs::write(tree.join("a"), "precious").unwrap();
    let created = root.run("create work --from tree").expect(0);
    assert!(created.stderr.contains("wizefs mount work\n"), "{created:?}");
    Some((root, tree))
}

fn log(root: &TestRoot, path: &str) -> (String, String) {
    let line = root.run(&format!("log work/{path} --json")).expect(0).json_lines()[0].clone();
    let text = |key: &str| line[key].as_str().unwrap_or_default().to_owned();
    (text("cause"), text("op"))
}

#[test]
fn what_programs_do_at_the_folders_own_path_is_recorded() {
    let (root, tree) = or_skip!(adopted());
    let mounted = root.run("mount work --json").expect(0).json();
    assert_eq!(mounted["mountpoint"].as_str(), tree.to_str());
    assert_eq!(fs::read_to_string(tree.join("a")).unwrap(), "precious");
    shell(&tree, "echo new > sub/b; mv a c");
    root.run("sync").expect(0);
    assert_eq!(log(&root, "sub/b"), ("mount".to_owned(), "put".to_owned()));
    assert_eq!(log(&root, "c"), ("mount".to_owned(), "rename".to_owned()));
    root.run("verify work").expect(0);
    root.run("unmount work").expect(0);
    root.expect_no_node();
    assert_eq!(fs::read_to_string(tree.join("sub/b")).unwrap(), "new\n", "the folder beneath has it");
    root.run("verify work").expect(0);
    root.run("delete work").expect(0);
    assert!(tree.join("c").exists());
}

#[test]
fn the_default_mountpoint_leads_to_the_folder_only_while_that_is_mounted() {
    let (root, _) = or_skip!(adopted());
    root.shell(
        "wizefs mount work
        is_mounted tree
        echo second > root/mnt/work/a
        wizefs sync --strict
        test $(wizefs get a work - --at now) = second
        wizefs unmount work
        test ! -L root/mnt/work
        wizefs mount work",
    );
    root.kill_node();
    root.shell(
        "wizefs status
        test ! -L root/mnt/work
        wizefs mount work root/mnt/work",
    );
    // This node leaves a guarded folder where the link belongs.
    root.kill_node();
    root.shell(
        "wizefs mount work
        test root/mnt/work -ef tree
        wizefs delete work --unmount --yes
        test ! -L root/mnt/work
        grep second tree/a",
    );
}

#[test]
fn a_request_without_a_place_mounts_the_folder_over_itself() {
    let (root, tree) = or_skip!(adopted());
    let rest = Service::start(root);
    for path in ["/buckets/work/mount", "/v1/buckets/work/mount"] {
        assert_eq!(rest.ask("POST", path, "", if path.starts_with("/v1") { "{}" } else { "" }).0, 200, "{path}");
        assert_eq!(rest.root.mounts(), [tree.as_path()], "{path}");
        rest.root.run("unmount work").expect(0);
    }
}

#[test]
fn units_read_only_mounts_and_remembered_mountpoints_have_their_own_places() {
    let (root, _) = or_skip!(adopted());
    root.shell(
        "wizefs mount work --read-only
        is_mounted root/mnt/work
        wizefs unmount work

        wizefs mount work --wanted-by unit
        is_mounted root/mnt/work
        wizefs unmount work --for-unit

        mkdir m
        wizefs mount work m --at-start
        wizefs unmount work
        wizefs mount work
        is_mounted m
        wizefs unmount work
        curl -fsS -X POST --unix-socket root/node.sock http://localhost/buckets/work/mount
        is_mounted m
        wizefs stop",
    );
}

#[test]
fn other_accounts_keep_their_access_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("this test becomes another user, as root");
    }
    let (root, _) = or_skip!(adopted());
    root.shell(
        r#"as_other() { setpriv --reuid 1234 --regid 1234 --clear-groups "$@"; }
        chmod 755 . tree
        chmod 777 tree/sub
        chmod 600 tree/a
        wizefs mount work
        as_other sh -c 'echo theirs > tree/sub/b'
        test $(stat -c %u tree/sub/b) = 1234
        never 1 as_other cat tree/a
        never 1 as_other touch tree/new
        wizefs sync --strict
        wizefs log work/sub/b --json | grep '"uid":1234'
        wizefs unmount work"#,
    );
}

#[test]
fn a_mount_that_would_take_away_the_access_of_other_accounts_is_refused() {
    if rustix::process::geteuid().is_root() {
        return skipped!("the mounts of the superuser admit everybody");
    }
    let (root, tree) = or_skip!(adopted());
    root.shell(
        "chmod 755 .
        chmod 777 tree
        mkdir -m 777 more
        never 7 wizefs mount work 2> said
        grep 'access of other accounts' said
        never 7 wizefs mount work --at-start
        wizefs stop",
    );

    let rest = Service::start(root);
    let more = serde_json::json!({"origin": "more", "from": rest.root.outside().join("more")}).to_string();
    for (method, path, body) in [
        ("POST", "/v1/buckets?detached=true&mount=true", more.as_str()),
        ("PATCH", "/v1/settings", r#"{"mount": ["work"]}"#),
    ] {
        let (_, reply) = rest.ask(method, path, "", body);
        assert!(reply.contains("access of other accounts"), "{path}: {reply}");
    }
    assert!(rest.root.mounts().is_empty());

    rest.root.shell(
        "wizefs mount work --in-place
        wizefs unmount work
        chmod go= tree
        wizefs mount work",
    );
    assert_eq!(rest.root.mounts(), [tree]);
    rest.root.run("stop").expect(0);
}

#[test]
fn the_default_mount_hides_no_other_bucket() {
    let (root, _) = or_skip!(adopted());
    root.shell(
        "chmod go= tree
        wizefs create inner
        wizefs mount inner tree/sub
        never 7 wizefs mount work 2> said
        grep 'would hide the bucket at .*/tree/sub' said
        wizefs unmount inner",
    );
}

#[test]
fn a_mount_warns_if_it_keeps_root_out() {
    let (root, _) = or_skip!(adopted());
    root.shell("chmod go= tree");
    let mounted = root.run("mount work").expect(0);
    let options = root.shell("findmnt --noheadings --output OPTIONS --mountpoint $PWD/tree").stdout;
    root.run("unmount work").expect(0);

    for words in ["root cannot read", "echo user_allow_other"] {
        assert_eq!(mounted.stderr.contains(words), !options.contains("allow_other"), "{options} {mounted:?}");
    }
}

#[test]
fn a_shell_in_the_folder_is_told_how_to_enter_and_to_leave_the_mount() {
    or_skip!(TestRoot::with_fuse()).shell(
        r#"mkdir tree
        cd tree
        wizefs create work --from . --mount 2> ../said
        grep 'cd "$PWD"' ../said
        cd "$PWD"
        echo first > a
        wizefs sync --strict
        test $(wizefs get a work - --at now) = first
        never 13 wizefs unmount work 2> ../said
        grep 'leave the folder' ../said
        never 13 wizefs delete work --unmount --yes
        cd ..
        wizefs delete work --unmount --yes
        grep first tree/a"#,
    );
}

#[test]
fn every_command_reaches_what_is_beneath_the_mount() {
    let (root, tree) = or_skip!(adopted());
    root.run("mount work --in-place").expect(0);
    fs::write(tree.join("sub/b"), "b").unwrap();
    for (line, code) in [
        ("mount work --in-place", 7),
        ("mount work", 7),
        ("create work --from tree", 6),
        ("create other --from tree", 23),
        ("create other --from tree/sub", 23),
        ("delete work", 7),
        ("check work", 0),
        ("status", 0),
        ("doctor", 0),
        ("list work", 0),
        ("put tree/a work/copy", 0),
        ("get sub/b work -", 0),
        ("sync", 0),
        ("remove copy work", 0),
        ("verify work", 0),
        ("mine", 0),
    ] {
        root.run(line).expect(code);
    }
    assert!(!tree.join("copy").exists(), "what the node does is seen in the mount");
    root.run("delete work --unmount --yes").expect(0);
    assert_eq!(fs::read_to_string(tree.join("sub/b")).unwrap(), "b");
}

#[test]
fn only_an_adopted_folder_is_mounted_over_itself_and_only_there() {
    let (root, tree) = or_skip!(adopted());
    fs::create_dir(root.outside().join("free")).unwrap();
    symlink("tree", root.outside().join("link")).unwrap();
    root.run("create own").expect(0);
    shell(root.outside(), "cd tree && python3 -m zipfile -c ../x.zip a");
    root.run("create packed --kind lz --from x.zip").expect(0);
    root.run("create read --kind zip --from x.zip").expect(23);
    for (line, code) in [
        ("mount own --in-place", 9),
        ("mount packed --in-place", 9),
        ("mount work free --in-place", 2),
        ("mount work tree/sub --in-place", 2),
        ("mount nosuch --in-place", 6),
    ] {
        let ran = root.run(line).expect(code);
        assert!(ran.stderr.contains("hint: ") || code == 6, "{line}: {ran:?}");
    }
    let hinted = root.run("mount work tree").expect(7);
    assert!(hinted.stderr.contains("wizefs mount work --in-place"), "{hinted:?}");
    assert!(root.mounts().is_empty());
    for place in ["", "tree", "link", "./free/../tree", tree.to_str().unwrap()] {
        root.run(&format!("mount work {place} --in-place")).expect(0);
        assert_eq!(root.mounts(), [tree.as_path()], "{place}");
        root.run("unmount work").expect(0);
    }
}

/// Check that one line reports that a dead mount was cleared.
#[track_caller]
fn expect_cleared(ran: &Ran, tree: &Path) {
    let lines: Vec<_> = ran.stderr.lines().filter(|line| line.contains("cleared")).collect();
    assert!(matches!(lines[..], [line] if line.contains("work") && line.contains("killed")), "{tree:?}: {ran:?}");
}

#[test]
fn after_a_kill_the_next_command_clears_the_mount_and_the_files_are_there() {
    let (root, tree) = or_skip!(adopted());
    for next in
        ["list work", "status", "verify work", "check work", "unmount work", "mount work", "mount work --in-place"]
    {
        root.run("mount work --in-place").expect(0);
        fs::write(tree.join("a"), next).unwrap();
        root.kill_node();
        assert!(fs::read(tree.join("a")).is_err(), "a dead mount hides it");
        expect_cleared(&root.run(next).expect(0), &tree);
        assert_eq!(fs::read_to_string(tree.join("a")).unwrap(), next);
        let again = root.run("sync").expect(0);
        assert!(!again.stderr.contains("cleared"), "{again:?}");
        root.run("verify work").expect(0);
        if next.starts_with("mount") {
            root.run("unmount work").expect(0);
        }
    }
    // This also works for a command that looks at everything,
    root.run("mount work --in-place").expect(0);
    root.kill_node();
    let found = root.run("doctor").expect(0);
    assert!(found.stdout.contains("is detached"), "{found:?}");
    // and for one that becomes the node.
    root.run("mount work --in-place").expect(0);
    root.kill_node();
    expect_cleared(&root.run("node").expect(0), &tree);
    root.run("stop").expect(0);
}

#[test]
fn kills_while_programs_write_lose_nothing_beneath() {
    let (root, tree) = or_skip!(adopted());
    let mut random = Random::new(crate::seed::seed());
    root.run("mount work --in-place").expect(0);
    let load = Load::start(&tree, 3, random.next());
    for kill in 0..6 {
        let done = load.run_for(1 + random.below(400));
        root.kill_node();
        load.pause();
        expect_cleared(&root.run("mount work --in-place").expect(0), &tree);
        root.run("sync").expect(0);
        assert_eq!(root.run("verify work").code, 0, "kill {kill} after {done} operations");
    }
    let promises = load.end();
    root.run("unmount work").expect(0);
    let broken = promises.broken_promises(&tree);
    assert!(broken.is_empty(), "{broken:#?}");
    root.run("verify work").expect(0);
}

#[test]
fn a_disk_of_its_own_stays_mounted_beneath_as_root() {
    let root = or_skip!(TestRoot::with_fuse());
    let tree = root.outside().join("tree");
    or_skip!(disk(&tree, 4));
    fs::write(tree.join("a"), "precious").unwrap();
    root.run("create work --from tree").expect(0);
    // Another program unmounts it, then the node does, and then the node is killed.
    for round in 0..3 {
        root.run("mount work --in-place").expect(0);
        assert_eq!(root.mounts().len(), 2);
        fs::write(tree.join("b"), format!("{round}")).unwrap();
        let full = fs::write(tree.join("large"), vec![1; 5 << 20]);
        assert_eq!(full.unwrap_err().raw_os_error(), Some(libc::ENOSPC));
        fs::remove_file(tree.join("large")).unwrap();
        match round {
            0 => assert!(Command::new("umount").arg(&tree).status().unwrap().success()),
            1 => drop(root.run("unmount work").expect(0)),
            _ => {
                root.kill_node();
                root.run("list work").expect(0);
            }
        }
        root.expect_no_node();
        assert_eq!(root.mounts(), [tree.as_path()], "the disk is still there");
        assert_eq!(fs::read_to_string(tree.join("b")).unwrap(), format!("{round}"));
        root.run("verify work").expect(0);
    }
    unmount(&tree, UnmountFlags::empty()).unwrap();
}

#[test]
fn a_program_that_was_in_the_folder_before_is_named() {
    let (root, tree) = or_skip!(adopted());
    let mut before = Command::new("cat").current_dir(&tree).stdin(Stdio::piped()).spawn().unwrap();
    let name = format!("cat ({})", before.id());
    let mounted = root.run("mount work --in-place").expect(0);
    assert!(mounted.stderr.contains(&name) && mounted.stderr.contains("bypass"), "{mounted:?}");
    // It does not use the mount, so it does not prevent the unmount.
    root.run("unmount work").expect(0);
    drop(before.stdin.take());
    before.wait().unwrap();
}

#[test]
fn a_file_that_is_copied_or_moved_onto_itself_by_its_other_path_stays() {
    let (root, tree) = or_skip!(adopted());
    fs::write(tree.join("b"), "precious").unwrap();
    root.run("accept work/b").expect(0);
    root.run("mount work root/mnt/work").expect(0);
    let mounted = root.mnt("work", "");
    let run = |folder: &Path, line: &str| {
        let line = line.replace("TREE", tree.to_str().unwrap()).replace("MOUNT", mounted.to_str().unwrap());
        Command::new("sh").args(["-c", &line]).current_dir(folder).stderr(Stdio::null()).status().unwrap().success()
    };
    for line in ["cp TREE/a MOUNT/a", "cp TREE/* MOUNT", "mv TREE/b MOUNT/", "cd TREE && mv ./b MOUNT"] {
        assert!(!run(root.outside(), line), "{line}");
        for name in ["a", "b"] {
            assert_eq!(fs::read_to_string(tree.join(name)).unwrap(), "precious", "{line}");
        }
    }
    // Other files are copied, moved and removed as usual.
    for line in ["cp TREE/a MOUNT/c", "cp MOUNT/a c", "cp c MOUNT/a", "mv TREE/b MOUNT/c", "rm MOUNT/c", "mv c MOUNT/c"]
    {
        assert!(run(root.outside(), line), "{line}");
    }
    root.run("unmount work").expect(0);
}
