//! `create --encrypt --from`: an encrypted copy of an existing folder.

use crate::root::{Ran, TestRoot};
use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

const CREATE: &str = "create safe --encrypt --passfile pass --from old";

fn root_with_folder() -> Option<TestRoot> {
    let root = TestRoot::with_fuse()?;
    fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
    fs::create_dir(root.outside().join("old")).unwrap();
    Some(root)
}

/// What rsync would change to make `copy` like `old`, in contents and in attributes.
fn differences(old: &Path, copy: &Path) -> String {
    let [old, copy] = [old, copy].map(|path| format!("{}/", path.display()));
    let ran: Ran =
        Command::new("rsync").args(["-aHAXni", "--checksum", "--delete", &old, &copy]).output().unwrap().into();
    ran.expect(0).stdout
}

#[test]
fn a_copy_of_a_folder_has_everything_that_is_in_it_and_the_folder_stays() {
    let root = or_skip!(root_with_folder());
    let old = root.outside().join("old");
    let run = |script: &str| {
        let ran = Command::new("bash").args(["-ec", script]).current_dir(&old).status().unwrap();
        assert!(ran.success(), "{script}");
    };
    let long = "ї".repeat(120);
    fs::create_dir_all(old.join(format!("{long}/{long}"))).unwrap();
    fs::write(old.join(format!("{long}/{long}/notes")), "deep").unwrap();
    fs::write(old.join("film"), vec![7; 3_000_000]).unwrap();
    run(
        "ln film again; ln film \"$(ls -d ї*)/third\"; touch empty; truncate -s 9M hole; printf x >> hole; mkfifo pipe",
    );
    symlink("film", old.join("link")).unwrap();
    symlink("/no/where", old.join("dangling")).unwrap();
    // Root may set these everywhere; a backing without attributes has none to copy.
    run("setfattr -n user.comment -v 'a word' film 2>/dev/null || true");
    run(
        "touch -d '2001-02-03 04:05:06.789' film link . ; touch -h -d 1999-01-01 dangling; chmod 4751 empty; mkdir shut",
    );
    run("echo 1 > shut/a; chmod 555 shut; touch -d 2002-01-01 shut");
    let before = fs::metadata(&old).unwrap().modified().unwrap();
    let created = root.run(&format!("{CREATE} --json")).expect(0).json();
    assert_eq!(created["imported"]["files"].as_u64(), Some(9), "{created}");
    assert_eq!(created["unread"].as_array().map_or(0, Vec::len), 0, "{created}");
    root.run("get film safe -").expect(12);
    root.run("mount safe --passfile pass").expect(0);
    assert_eq!(differences(&old, &root.mnt("safe", "")), "");
    root.run("verify safe").expect(0);
    assert_eq!(fs::metadata(&old).unwrap().modified().unwrap(), before);
    root.run("unmount safe").expect(0);
    fs::set_permissions(old.join("shut"), fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
#[ignore = "long"]
fn campaign_a_copy_that_was_killed_continues() {
    let root = or_skip!(root_with_folder());
    let old = root.outside().join("old");
    for number in 0..300 {
        let folder = old.join(format!("folder {}", number % 7));
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join(number.to_string()), number.to_string().repeat(number * 300)).unwrap();
    }
    let stored = || {
        let folders = fs::read_dir(root.path("buckets/safe/data")).into_iter().flatten().flatten();
        folders.flat_map(|folder| fs::read_dir(folder.path()).into_iter().flatten()).count()
    };
    for enough in [40, 120, 200] {
        let running = root.start(CREATE);
        root.wait_for("some files", || stored() > enough || !root.is_node_alive() && stored() > 299);
        let pid = Pid::from_raw(running.id().cast_signed()).unwrap();
        kill_process(pid, Signal::KILL).unwrap();
        drop(crate::root::finish(running));
    }
    // A file that lost its content and kept its time, as a power cut may leave it.
    let refused = root.run("mount safe --passfile pass");
    if refused.code != 0 {
        assert!(refused.code == 6 && refused.stderr.contains("--encrypt --from"), "{refused:?}");
        root.run(&format!("{CREATE} --recovery pass")).expect(1);
        root.run(&format!("{CREATE} --recovery key")).expect(0);
        let key = root.run("bucket recovery safe --passfile pass").expect(0).stdout;
        assert_eq!(fs::read_to_string(root.outside().join("key")).unwrap(), key);
        root.run("mount safe --passfile pass").expect(0);
    }
    assert_eq!(differences(&old, &root.mnt("safe", "")), "");
    root.run("verify safe").expect(0);
    root.run("unmount safe").expect(0);
    root.run(CREATE).expect(6);
}

#[test]
fn an_incomplete_copy_names_what_it_lacks_and_fails() {
    let root = or_skip!(root_with_folder());
    let old = root.outside().join("old");
    fs::write(old.join("a"), "kept").unwrap();
    let name = format!("user.{}", "x".repeat(200));
    rustix::fs::setxattr(old.join("a"), name, b"1", rustix::fs::XattrFlags::empty()).unwrap();
    for number in 0..12 {
        symlink("x".repeat(4000), old.join(format!("link{number}"))).unwrap();
    }
    let said = root.run(&format!("{CREATE} --quiet")).expect(1).stderr;
    assert_eq!(said.matches("is not copied completely").count(), 13, "{said}");
    assert!(said.contains("do not delete"), "{said}");
    let ran = root.run("create other --encrypt --passfile pass --from old --json").expect(1);
    assert_eq!((ran.json()["unread"].as_array().unwrap().len(), ran.error().0), (13, 1));
    root.run("mount safe --passfile pass").expect(0);
    assert_eq!(fs::read(root.mnt("safe", "a")).unwrap(), b"kept");
    root.run("unmount safe").expect(0);
}

#[test]
fn what_cannot_be_copied_is_refused() {
    let root = or_skip!(root_with_folder());
    fs::write(root.outside().join("file"), "no folder").unwrap();
    root.run("create safe --encrypt --passfile pass --from file").expect(11);
    root.run("create safe --encrypt --passfile pass --from nosuch").expect(11);
    root.run("create safe --encrypt --passfile pass --from .").expect(23);
    assert_eq!(root.run("list --json").expect(0).json()["buckets"].as_array().unwrap().len(), 0);
}
