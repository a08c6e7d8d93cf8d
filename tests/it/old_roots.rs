//! Roots that were copied: a machine is set back to an old copy of its root, or two copies run at the same time.

use crate::agreement::{Finals, eventually, expect_agreement, master, put_finally};
use crate::cluster::{expect_votes, joined, machines, nodes, put, status};
use crate::returning::expect_aside;
use crate::root::{Ran, TestRoot, finish};
use std::fs;
use std::path::Path;
use std::process::Command;

const NAMES: [&str; 3] = ["office", "lab", "vault"];

fn copy(from: &Path, to: &Path) {
    Ran::from(Command::new("cp").arg("-a").args([from, to]).output().unwrap()).expect(0);
}

/// Copy the root of a node that does not run.
fn save(root: &TestRoot) {
    copy(&root.path(""), &root.outside().join("saved"));
}

/// Replace the root of a node that does not run by its copy.
fn set_back(root: &TestRoot) {
    fs::remove_dir_all(root.path("")).unwrap();
    fs::rename(root.outside().join("saved"), root.path("")).unwrap();
}

/// Wait until all three machines have the files of a bucket.
fn expect_copies(home: &TestRoot, bucket: &str) {
    eventually("the copies", || {
        let copies = home.run_long(&format!("bucket copies {bucket} --json")).expect(0).json();
        let is_final = status(home)["ledger"]["pending"] == 0;
        is_final && copies["nodes"].as_array().unwrap().iter().all(|node| node["complete"] == true)
    });
}

fn sees_three_votes(root: &TestRoot) -> bool {
    nodes(root).iter().all(|node| node["role"] != "follower")
}

/// Run a script in a mount, and return its output.
fn shell(root: &TestRoot, bucket: &str, script: &str) -> String {
    let output = Command::new("sh").args(["-ec", script]).current_dir(root.mnt(bucket, "")).output();
    Ran::from(output.unwrap()).expect(0).stdout
}

#[test]
#[ignore = "long"]
fn campaign_machines_that_are_set_back_one_after_the_other_get_what_they_lack() {
    let roots = machines(&NAMES);
    let (all, mut finals) = (roots.iter().collect::<Vec<_>>(), Finals::default());
    expect_votes(all[0], 3);
    let policy = all[0].run("nodes --policy").expect(0).stdout;
    let first = master(&all);
    let home = all[first];
    home.run_long("create docs").expect(0);
    for (file, old) in [("one", all[(first + 1) % 3]), ("two", home)] {
        eventually("three votes", || all.iter().all(|root| sees_three_votes(root)));
        old.run_long("stop").expect(0);
        save(old);
        old.run("node").expect(0);
        put_finally(home, "docs", file);
        expect_copies(home, "docs");
        finals.notice(old);
        old.kill_node();
        set_back(old);
        old.run("node").expect(0);
    }
    eventually("the home to take files", || put(home, "docs", "three").code == 0);
    eventually("its vote", || sees_three_votes(home));
    let now = home.run("nodes --policy").expect(0).stdout;
    assert!(policy.lines().filter(|line| line.starts_with("witness")).all(|line| now.contains(line)), "{policy}{now}");
    expect_agreement(&all, &finals);
}

#[test]
#[ignore = "long"]
fn campaign_a_home_that_is_set_back_changes_nothing_until_buckets_of_all_kinds_are_up_to_date() {
    const BUCKETS: [(&str, &str); 3] = [("docs", ""), ("notes.zip", ""), ("safe", " --passfile pass")];
    let office = or_skip!(TestRoot::with_fuse());
    let roots = joined(vec![office, TestRoot::new(), TestRoot::new()], &NAMES);
    let (office, all) = (&roots[0], roots.iter().collect::<Vec<_>>());
    expect_votes(office, 3);
    fs::write(office.outside().join("pass"), "correct horse").unwrap();
    fs::write(office.outside().join("next"), "battery staple").unwrap();
    for bucket in ["docs", "notes.zip", "safe --encrypt --passfile pass"] {
        office.run_long(&format!("create {bucket}")).expect(0);
    }
    let change_all = |script: &str| {
        for (bucket, flags) in BUCKETS {
            office.run_long(&format!("mount {bucket}{flags}")).expect(0);
            shell(office, bucket, script);
            office.run_long(&format!("unmount {bucket}")).expect(0);
        }
    };
    change_all("mkdir old; echo 1 >old/a; echo 2 >edited; echo 3 >gone; echo 4 >same; ln -s gone link");
    office.run_long("stop").expect(0);
    save(office);
    change_all("mv old new; echo 5 >>edited; rm gone link; echo 6 >added");
    office.run_long("bucket passwd safe --passfile pass --new-passfile next").expect(0);
    BUCKETS.iter().for_each(|(bucket, _)| expect_copies(office, bucket));
    all.iter().for_each(|root| root.kill_node());
    set_back(office);

    office.run_long("mount safe --passfile pass").expect(0);
    assert_eq!(shell(office, "safe", "cat edited"), "2\n");
    assert!(fs::write(office.mnt("safe", "edited"), "based on an old file").is_err());
    assert!(office.run_long("remove edited docs").expect(1).stderr.contains("old copy"));
    office.run_long("bucket passwd safe --passfile pass --new-passfile pass").expect(13);
    all[1..].iter().for_each(|root| drop(root.run("node").expect(0)));
    for (bucket, flags) in BUCKETS {
        eventually("the home to take files", || put(office, bucket, "z").code == 0);
        // The encrypted bucket is still mounted.
        office.run_long(&format!("mount {bucket}{flags}")).expect(if bucket == "safe" { 7 } else { 0 });
        let found = shell(office, bucket, "echo 7 >>edited; mv same new; echo * $(cat added edited new/*)");
        assert_eq!(found, "added edited new z 6 2 5 7 1 4\n", "{bucket}");
    }
    office.run_long("unmount safe").expect(0);
    office.run_long("mount safe --passfile pass").expect(12);
    office.run_long("mount safe --passfile next").expect(0);
    assert!(!office.path("replaced").exists(), "nothing was stored aside");
    expect_agreement(&all, &Finals::default());
}

#[test]
#[ignore = "long"]
fn campaign_a_change_that_was_made_before_a_restored_disk_was_noticed_is_stored_aside() {
    let roots = machines(&NAMES);
    let (office, all) = (&roots[0], roots.iter().collect::<Vec<_>>());
    expect_votes(office, 3);
    office.run_long("create docs").expect(0);
    office.run_long("stop").expect(0);
    save(office);
    // A snapshot of a disk has the same inodes, so the machine itself notices nothing.
    let place = office.outside().join("saved/ledger/place");
    fs::remove_file(&place).unwrap();
    fs::hard_link(office.path("ledger/place"), place).unwrap();
    put_finally(office, "docs", "a");
    expect_copies(office, "docs");
    for other in &all[1..] {
        eventually("the others to know its height", || nodes(other).iter().all(|node| node["behind"] == 0));
    }
    all.iter().for_each(|root| root.kill_node());
    set_back(office);
    fs::write(office.outside().join("a"), "without the others").unwrap();
    assert_eq!(office.run_long("put a docs --json").expect(0).json()["status"], "pending");
    all[1..].iter().for_each(|root| drop(root.run("node").expect(0)));
    expect_aside(office, "docs", &[("a", "without the others")]);
    eventually("the final file", || office.run_long("get a docs -").stdout == "a");
    expect_agreement(&all, &Finals::default());
}

#[test]
fn a_bucket_without_copies_keeps_its_old_files_when_its_home_is_set_back() {
    let roots = machines(&NAMES[..2]);
    let lab = &roots[1];
    lab.run_long("create docs --copies 1").expect(0);
    put_finally(lab, "docs", "old");
    lab.run_long("stop").expect(0);
    save(lab);
    lab.run_long("remove old docs").expect(0);
    put_finally(lab, "docs", "lost");
    lab.kill_node();
    set_back(lab);
    eventually("the home to take files", || put(lab, "docs", "new").code == 0);
    assert_eq!(fs::read_to_string(lab.path("buckets/docs/data/old")).unwrap(), "old");
    assert!(lab.run_long("verify docs").expect(26).stdout.contains("docs/lost"));
    for file in ["old", "lost"] {
        lab.run_long(&format!("accept docs/{file}")).expect(0);
    }
    expect_agreement(&[&roots[0], lab], &Finals::default());
}

#[test]
#[ignore = "long"]
fn campaign_an_old_copy_does_not_help_to_forget_what_was_final() {
    let roots = machines(&NAMES);
    let (all, mut finals) = (roots.iter().collect::<Vec<_>>(), Finals::default());
    expect_votes(all[0], 3);
    all[0].run_long("create docs").expect(0);
    all[1].run_long("stop").expect(0);
    save(all[1]);
    all[1].run("node").expect(0);
    // Only office and lab have this file.
    all[2].kill_node();
    put_finally(all[0], "docs", "final");
    finals.notice(all[0]);
    all[0].kill_node();
    all[1].kill_node();
    set_back(all[1]);
    all[1].run("node").expect(0);
    all[2].run("node").expect(0);
    // Two of three machines run, but neither has the last block, so nothing may become final.
    let is_reported = || status(all[1])["node"]["problem"].as_str().is_some_and(|problem| problem.contains("old copy"));
    eventually("lab to say so", is_reported);
    let refused = all[2].run_long("create other").expect(62);
    assert!(refused.stderr.contains("lab was set back to an old copy"), "{refused:?}");
    assert!(refused.stderr.contains("start the other machines"), "{refused:?}");
    // When office is back, all continues by itself.
    all[0].run("node").expect(0);
    put_finally(all[0], "docs", "later");
    expect_agreement(&all, &finals);
}

#[test]
#[ignore = "long"]
fn campaign_two_running_copies_of_one_root_do_not_harm_the_others() {
    let roots = machines(&NAMES);
    let (all, mut finals) = (roots.iter().collect::<Vec<_>>(), Finals::default());
    expect_votes(all[0], 3);
    all[0].run_long("create docs").expect(0);
    let twin = TestRoot::new();
    all[2].run_long("stop").expect(0);
    copy(&all[2].path(""), &twin.path(""));
    all[2].run("node").expect(0);
    finish(twin.command(&["node", "--peer-listen", "127.0.0.1:0"]).spawn().unwrap()).expect(0);
    let told = || fs::read_to_string(all[0].path("node.log")).unwrap().contains("two copies");
    eventually("the others to notice it", told);
    for name in ["one", "two"] {
        put_finally(all[0], "docs", name);
        finals.notice(all[0]);
        drop(put(&twin, "docs", "three"));
    }
    twin.kill_node();
    put_finally(all[0], "docs", "four");
    expect_agreement(&all, &finals);
}

#[test]
#[ignore = "long"]
fn campaign_all_roots_may_move_to_new_disks_and_some_of_them_may_be_old() {
    let roots = machines(&NAMES);
    let (all, mut finals) = (roots.iter().collect::<Vec<_>>(), Finals::default());
    expect_votes(all[0], 3);
    all[0].run_long("create docs").expect(0);
    // The first time, the home is moved as it is. The second time, it gets a copy that lacks a final file.
    for (old, file) in [(2, "one"), (0, "two")] {
        eventually("three votes", || all.iter().all(|root| sees_three_votes(root)));
        all[old].run_long("stop").expect(0);
        save(all[old]);
        all[old].run("node").expect(0);
        put_finally(all[0], "docs", file);
        expect_copies(all[0], "docs");
        finals.notice(all[0]);
        all.iter().for_each(|root| root.kill_node());
        (0..all.len()).filter(|at| *at != old).for_each(|at| save(all[at]));
        all.iter().for_each(|root| set_back(root));
        all.iter().for_each(|root| drop(root.run("node").expect(0)));
        eventually("the home to take files", || put(all[0], "docs", &format!("after-{file}")).code == 0);
        eventually("no problem", || all.iter().all(|root| status(root)["node"]["problem"].is_null()));
        assert_eq!(all[0].run_long(&format!("get {file} docs -")).expect(0).stdout, file);
    }
    assert!(!all[0].path("replaced").exists(), "nothing was stored aside");
    expect_agreement(&all, &finals);
}
