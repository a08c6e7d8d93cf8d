//! Mounts of the past.

use crate::cluster::joined;
use crate::root::TestRoot;
use crate::versions_past::{KINDS, change, mounted, put};
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

/// Mount `docs` as it was after a block, and return the place.
fn mount_at(root: &TestRoot, block: u64, flags: &str) -> PathBuf {
    let reply = root.run(&format!("mount docs --at {block} {flags} --json")).expect(0).json();
    assert_eq!((&reply["moment"]["block"], &reply["read_only"]), (&block.into(), &true.into()));
    reply["mountpoint"].as_str().unwrap().into()
}

#[test]
fn the_mount_equals_a_copy_that_was_saved_then() {
    for kind in KINDS {
        let root = or_skip!(mounted(kind));
        let files =
            "mkdir -p a/b $LONG empty; seq 200000 > a/b/large; : > nothing; echo x > $LONG/$LONG; echo y > $'\\xff'";
        let then = change(
            &root,
            &format!("{files}; ln -s a/b link; chmod 750 a; chmod 400 a/b/large; cp -a . ../../../saved"),
        );
        change(&root, "mv a z; rm -rf z/b $LONG link; echo new > nothing; echo later > later");
        root.run("unmount docs").expect(0);
        let place = mount_at(&root, then, kind.1);
        assert_eq!(place, root.path(format!("mnt/docs@{then}")));
        let facts = "find . -mindepth 1 -printf '%p %y %m %l\\n' -type f -printf '%p %s %Ts\\n' | sort";
        root.shell(&format!(
            "diff -r --no-dereference saved {0}; diff <(cd saved; {facts}) <(cd {0}; {facts}); \
             cmp <(tail -c +700001 saved/a/b/large) <(tail -c +700001 {0}/a/b/large)",
            place.display()
        ));
        assert_eq!(fs::write(place.join("nothing"), "x").unwrap_err().raw_os_error(), Some(libc::EROFS));
        root.run(&format!("mount docs --at {then}")).expect(7);
        assert!(root.run("unmount docs").expect(7).stderr.contains(&format!("docs@{then}")));
        root.run(&format!("unmount docs@{then}")).expect(0);
        assert!(!place.exists() && !root.path("past-mounts.json").exists());
        root.expect_no_node();
    }
}

#[test]
fn an_encrypted_bucket_is_unlocked_until_its_last_mount_ends() {
    let root = or_skip!(mounted(("--encrypt --passfile pass --versions off", "--passfile pass")));
    root.run("unmount docs").expect(0);
    root.run("node").expect(0);
    root.run("mount docs --passfile pass").expect(0);
    let then = change(&root, "echo same > same; echo old > lost");
    change(&root, "echo new > lost");
    let place = mount_at(&root, then, "");
    assert!(root.run("unmount docs").expect(0).stderr.contains("still mounted"));
    assert_eq!(fs::read_to_string(place.join("same")).unwrap(), "same\n");
    assert_eq!(fs::metadata(place.join("lost")).unwrap().len(), 4);
    assert_eq!(File::open(place.join("lost")).unwrap_err().raw_os_error(), Some(libc::ENODATA));
    let held = File::open(place.join("same")).unwrap();
    root.run(&format!("unmount docs@{then}")).expect(13);
    drop(held);
    root.run(&format!("unmount docs@{then}")).expect(0);
    root.run("list docs").expect(12);
    fs::write(root.outside().join("wrong"), "wrong horse\n").unwrap();
    root.run(&format!("mount docs --at {then} --passfile wrong")).expect(12);
    root.run(&format!("mount docs --at {then} --passfile pass --allow-other")).expect(2);
    root.run(&format!("mount docs nosuch --at {then} --passfile pass")).expect(7);
    root.run("list docs").expect(12);
    root.run("stop").expect(0);
}

#[test]
fn no_mount_of_the_past_outlives_its_node() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs").expect(0);
    let then = put(&root, "a", "one")["block"].as_u64().unwrap();
    fs::create_dir(root.outside().join("place")).unwrap();
    mount_at(&root, then, "");
    root.run("stop").expect(0);
    assert!(root.mounts().is_empty());
    mount_at(&root, then, "place");
    root.kill_node();
    root.run(&format!("unmount docs@{then}")).expect(0);
    assert!(root.mounts().is_empty() && root.outside().join("place").is_dir());
    let place = mount_at(&root, then, "");
    root.shell(&format!("fusermount3 -u {}", place.display()));
    root.expect_no_node();
    assert!(!place.exists());
}

#[test]
fn forget_leaves_no_byte_in_a_file_that_is_open() {
    let root = or_skip!(mounted(KINDS[0]));
    let secret = put(&root, "a", "secret");
    put(&root, "a", "public");
    let held = File::open(mount_at(&root, secret["block"].as_u64().unwrap(), "").join("a")).unwrap();
    let mut bytes = [0; 6];
    held.read_exact_at(&mut bytes, 0).unwrap();
    assert_eq!(&bytes, b"secret");
    root.run(&format!("forget {} --yes", secret["txid"].as_str().unwrap())).expect(0);
    assert!(held.read_at(&mut bytes, 0).is_err());
    assert_eq!(root.mounts(), [root.path("mnt/docs")]);
    drop(held);
    root.run("unmount docs").expect(0);
    root.expect_no_node();
}

#[test]
fn a_copy_mounts_an_encrypted_bucket_that_its_home_has_deleted() {
    let home = or_skip!(TestRoot::with_fuse());
    let copy = TestRoot::new();
    let roots = joined(vec![home, copy], &["office", "lab"]);
    let [home, copy] = &roots[..] else { panic!("two machines") };
    home.shell("echo correct horse > pass; wizefs create docs --encrypt --passfile pass --mount");
    let then = change(home, "echo saved > a");
    home.run_long("sync docs --copies 2").expect(0);
    home.run_long("delete docs --unmount").expect(0);
    copy.wait_for("the copy is removed", || copy.run("check docs").code == 6);
    copy.shell("echo correct horse > pass; echo wrong horse > wrong");
    for command in ["mount docs", "mount docs --passfile wrong", "get a docs -"] {
        copy.run(&format!("{command} --at {then}")).expect(12);
    }
    let place = mount_at(copy, then, "--passfile pass");
    assert_eq!(fs::read_to_string(place.join("a")).unwrap(), "saved\n");
    assert_eq!(copy.run(&format!("get a docs - --at {then}")).expect(0).stdout, "saved\n");
    copy.run(&format!("unmount docs@{then}")).expect(0);
    copy.run(&format!("get a docs - --at {then}")).expect(12);
}
