//! What a copy fetches and stores follows the change, not the size of the file or the bucket.

use crate::cluster::{expect_votes, joined};
use crate::disk_full::disk;
use crate::root::TestRoot;
use rustix::process::Signal;
use std::fs;
use std::os::unix::fs::MetadataExt;

/// The bucket `docs`, mounted on the first of these machines.
pub(crate) fn mounted_on(names: &[&str]) -> Option<Vec<TestRoot>> {
    let roots = joined(names.iter().map(|_| TestRoot::with_fuse()).collect::<Option<_>>()?, names);
    roots[0].run_long("create docs --mount").expect(0);
    Some(roots)
}

/// The bytes of files that a node has received.
fn received(root: &TestRoot) -> u64 {
    let metrics = root.shell("curl -sS --unix-socket root/node.sock http://localhost/metrics").stdout;
    metrics.lines().find_map(|line| line.strip_prefix("wizefs_copy_received_bytes_total ")).unwrap().parse().unwrap()
}

/// Run a script in the mount, and return how many bytes the copy has fetched for it.
#[track_caller]
fn cost(roots: &[TestRoot], script: &str) -> u64 {
    let before = received(&roots[1]);
    roots[0].shell(&format!("cd root/mnt/docs; {script}; wizefs sync docs --copies 2"));
    let (home, copy) = (roots[0].path("buckets/docs/data"), roots[1].path("buckets/docs/data"));
    roots[0].shell(&format!("diff -r {} {}", home.display(), copy.display()));
    received(&roots[1]) - before
}

#[test]
#[ignore = "long"]
fn campaign_only_changed_parts_and_new_contents_are_sent() {
    let roots = or_skip!(mounted_on(&["office", "lab"]));
    let copied = |name: &str| roots[1].path("buckets/docs/data").join(name).metadata().unwrap();
    assert!(cost(&roots, "mkdir d; noise 8M > d/mail") > 8 << 20);
    for change in
        ["printf ab | dd of=d/mail bs=1 seek=5M conv=notrunc", "echo more >> d/mail", "truncate -s -20000 d/mail"]
    {
        let bytes = cost(&roots, change);
        assert!(bytes < 40_000, "{change}: {bytes}");
    }
    let expect_only_manifest = |script| assert_eq!(cost(&roots, script), cost(&roots, "touch ."), "{script}");
    let inode = copied("d/mail").ino();
    expect_only_manifest("mkdir archive; mv d archive/; mv archive/d archive/e");
    assert_eq!(copied("archive/e/mail").ino(), inode);
    expect_only_manifest("cp -p archive/e/mail twin; ln archive/e/mail link");
    assert_eq!((copied("link").ino(), copied("twin").nlink()), (inode, 1));
    expect_only_manifest("cp -p link new; mv new link");
    assert_eq!((copied("link").nlink(), copied("archive/e/mail").nlink()), (1, 1));
    assert!(cost(&roots, "truncate -s 20M image; echo boot | dd of=image bs=1M seek=9 conv=notrunc") < 40_000);
    assert!(copied("image").blocks() * 512 < 1 << 20);
    roots[0].run("unmount docs").expect(0);
}

#[test]
fn folders_that_were_swapped_or_replaced_are_right_without_their_home() {
    let roots = or_skip!(mounted_on(&["office", "lab", "vault"]));
    expect_votes(&roots[0], 3);
    roots[0].shell(
        "cd root/mnt/docs; mkdir scans current next; seq 9 > scans/a; echo old > current/old; echo new > next/new
        echo one > one; echo two > two; wizefs sync docs --copies 3",
    );
    roots[1].signal(Signal::STOP);
    roots[0].shell(
        "cd root/mnt/docs; mkdir archive; mv scans archive/; mv archive/scans archive/2020
        mv current old; mv next current; rm -r old; cp one kept; cat two > one; rm two; wizefs sync docs",
    );
    roots[0].kill_node();
    roots[1].signal(Signal::CONT);
    let [home, copy] = [0, 1].map(|at| roots[at].path("buckets/docs/data").display().to_string());
    roots[1].wait_for("the same files", || {
        roots[1].shell(&format!("diff -r {home} {copy} 2>&1 || true")).stdout.is_empty()
    });
}

#[test]
fn a_file_that_is_too_large_for_a_copy_stops_nothing_else_as_root() {
    let roots = vec![TestRoot::new(), TestRoot::new(), TestRoot::new()];
    for root in &roots[1..] {
        or_skip!(disk(&root.path(""), 64));
    }
    let roots = joined(roots, &["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].shell("wizefs create docs; noise 50M > film; wizefs put film docs");
    for root in &roots[1..] {
        root.wait_for("the refusal", || fs::read_to_string(root.path("node.log")).unwrap().contains("no room for its"));
    }
    roots[0].shell("echo text > note; wizefs put note docs; wizefs sync");
    roots[1].wait_for("the small file", || roots[1].path("buckets/docs/data/note").exists());
    assert!(received(&roots[1]) < 1000);
    let said = roots[1].run_long("verify docs").expect(1).stderr;
    assert!(said.contains("the copy of docs lacks changes") && said.contains("no room for its"), "{said}");
    roots[1].run_long("verify docs/note").expect(0);
    roots[1].shell("wizefs create own; echo text > note; wizefs put note own");
    roots[0].shell("wizefs remove film docs; wizefs sync docs --copies 3");
}

#[test]
fn damage_that_the_home_records_as_foreign_does_not_destroy_the_good_copy() {
    let roots = or_skip!(mounted_on(&["office", "lab"]));
    roots[0].run("sync docs --copies 2").expect(0);
    roots[1].run("bucket versions docs off --yes").expect(0);
    roots[0].shell(
        "cd root/mnt/docs; echo pay 100 > f; wizefs sync docs --copies 2; echo Xay 100 > ../../buckets/docs/data/f
        ln f backup; wizefs sync docs --copies 2; echo more >> f; wizefs sync docs --copies 2",
    );
    let saved = roots[1].shell("find $PWD/root/replaced -type f").stdout;
    assert_eq!(saved.lines().count(), 1, "{saved}");
    roots[0].shell(&format!("wizefs unmount docs; wizefs repair docs/f --from {saved}"));
    assert_eq!(roots[0].run("get f docs -").expect(0).stdout, "pay 100\n");
}
