//! A deleted bucket is kept for its days, comes back whole, and is erased only when they are over or on request.

use crate::agreement::eventually;
use crate::boxes::later;
use crate::cluster::{expect_one_history, joined, machines};
use crate::offsite::is_killed_at;
use crate::root::TestRoot;
use crate::sweep::sample;
use crate::versions_kept::{Version, files_with, with_docs};
use serde_json::Value;

const REFUSED: i32 = 1;
const USAGE: i32 = 2;
const NO_SUCH_BUCKET: i32 = 6;
const NAME_IN_USE: i32 = 6;
const LOCKED: i32 = 12;
const OVERLAP: i32 = 23;
const DIFFERS: i32 = 26;

fn deleted(root: &TestRoot) -> Vec<Value> {
    root.run("list --deleted --json").expect(0).json()["buckets"].as_array().unwrap().clone()
}

/// Delete a bucket, and return its id.
fn delete(root: &TestRoot, name: &str) -> String {
    root.run_long(&format!("delete {name} --unmount --json")).expect(0).json()["id"].as_str().unwrap().to_owned()
}

/// Store `first` and then `second` as the file `a`. Returns the block that has the first.
fn two_versions(root: &TestRoot, name: &str) -> u64 {
    root.shell("echo first > first; echo second > second");
    let block = root.run(&format!("put first {name}/a --json")).expect(0).json()["block"].as_u64().unwrap();
    root.run(&format!("put second {name}/a")).expect(0);
    block
}

#[track_caller]
fn expect_whole(root: &TestRoot, name: &str, first_block: u64) {
    assert_eq!(root.run(&format!("get a {name} -")).expect(0).stdout, "second\n");
    assert_eq!(root.run(&format!("get a {name} - --at {first_block}")).expect(0).stdout, "first\n");
    root.run(&format!("verify {name}")).expect(0);
    root.run("integrity").expect(0);
}

/// Kill a delete and an undelete at some of their steps. After each kill, the bucket is either deleted or there.
fn kill_at_steps(name: &str, other_name: &str, stride: usize) {
    let root = TestRoot::new();
    root.run(&format!("create {name}")).expect(0);
    let block = two_versions(&root, name);
    let id = delete(&root, name);
    let mut names = [name, other_name];

    for step in sample(1.., stride) {
        names.reverse();
        let undelete = format!("bucket undelete {id} --as {}", names[0]);
        let is_undelete_killed = is_killed_at(&root, step, &undelete);
        if !deleted(&root).is_empty() {
            root.run(&undelete).expect(0);
        }
        expect_whole(&root, names[0], block);

        let is_delete_killed = is_killed_at(&root, step, &format!("delete {}", names[0]));
        if deleted(&root).is_empty() {
            expect_whole(&root, names[0], block);
            delete(&root, names[0]);
        }
        assert_eq!(root.run("list --json").expect(0).json()["buckets"], serde_json::json!([]), "step {step}");
        if !is_undelete_killed && !is_delete_killed {
            return assert!(step > 5, "{step}");
        }
    }
}

#[test]
fn a_folder_survives_a_kill_in_a_delete_or_an_undelete() {
    kill_at_steps("docs", "papers", 5);
}

#[test]
#[ignore = "long"]
fn campaign_a_folder_and_an_archive_survive_a_kill_at_each_step() {
    kill_at_steps("docs", "papers", 1);
    kill_at_steps("docs.zip", "papers", 1);
}

#[test]
fn an_encrypted_bucket_and_an_archive_come_back_after_a_kill() {
    for (name, flags) in [("safe", "--encrypt --passfile pass"), ("letters.zip", "")] {
        let root = or_skip!(TestRoot::with_fuse());
        root.shell("echo correct horse battery > pass");
        root.run("node").expect(0);
        root.run(&format!("create {name} --mount {flags}")).expect(0);
        let block = two_versions(&root, name);
        let secret = Version::put(&root, &format!("{name}/secret"), 1, 3000);
        let id = delete(&root, name);
        root.kill_node();

        root.run(&format!("bucket undelete {id} --as back")).expect(0);
        if !flags.is_empty() {
            assert_eq!(files_with(&root, "", &secret.content), "");
            root.run("get a back -").expect(LOCKED);
        }
        root.run(&format!("mount back {}", flags.replace("--encrypt", ""))).expect(0);
        expect_whole(&root, "back", block);
        root.run("put first back/later").expect(0);
        root.run("unmount back").expect(0);
    }
}

#[test]
fn a_bucket_whose_name_is_in_use_again_takes_its_history_and_proofs_to_a_new_name() {
    let root = with_docs("");
    root.run("node").expect(0);
    let block = two_versions(&root, "docs");
    let id = delete(&root, "docs");
    root.run("create docs").expect(0);
    root.run("put first docs/new").expect(0);
    root.kill_node();

    root.run("bucket undelete docs").expect(NAME_IN_USE);
    assert!(root.run("undelete docs").expect(0).stderr.contains(&format!("bucket undelete {}", &id[..8])));
    root.run(&format!("bucket undelete {} --as old", &id[..12])).expect(0);
    root.run("put first old/later").expect(0);
    expect_whole(&root, "old", block);
    root.run("get new docs -").expect(0);
    assert_eq!(root.run("versions old/a --json").expect(0).json_lines().len(), 2);
    assert!(root.run("log old").expect(0).stdout.contains("undelete"));

    root.shell(&format!(
        "wizefs witness list --policy > keys
        wizefs proof old/a --at {block} --output a.tlog-proof
        wizefs verify first --proof a.tlog-proof --policy keys
        wizefs export old package
        wizefs verify package --export --policy keys --json | grep namesakes
        wizefs export docs other
        wizefs verify other --export --policy keys --json | grep namesakes"
    ));
}

#[test]
fn a_name_means_the_bucket_that_had_it_between_a_delete_and_an_undelete() {
    let root = with_docs("");
    let block = two_versions(&root, "docs");
    let id = delete(&root, "docs");
    let gone = root.run("status --json").expect(0).json()["ledger"]["height"].clone();
    root.run("create docs").expect(0);
    let between = Version::put(&root, "docs/a", 1, 3000);
    delete(&root, "docs");

    root.run("bucket erase docs --yes").expect(USAGE);
    root.run(&format!("bucket undelete {id}")).expect(0);
    expect_whole(&root, "docs", block);
    assert_eq!(between.get(&root), 0);
    root.run(&format!("list docs --at {gone}")).expect(NO_SUCH_BUCKET);
}

#[test]
fn only_a_deleted_bucket_is_erased_and_not_under_a_hold() {
    let root = with_docs("");
    let [old, last] = [1, 2].map(|seed| Version::put(&root, "docs/a", seed, 3000));
    root.run("bucket erase docs --yes").expect(NO_SUCH_BUCKET);
    delete(&root, "docs");

    root.run("bucket hold docs audit").expect(0);
    assert!(deleted(&root)[0]["until"].is_null());
    root.run("bucket erase docs --yes").expect(REFUSED);
    root.run("bucket hold docs --end --yes").expect(0);
    root.run(&format!("forget {} --yes", last.txid)).expect(REFUSED);
    assert!(root.run("forget --content docs --yes").expect(0).stderr.contains("wizefs bucket erase docs"));
    assert_eq!(files_with(&root, "", &old.content), "");

    root.run("create docs").expect(0);
    let live = Version::put(&root, "docs/a", 3, 3000);
    root.run("bucket erase docs").expect(USAGE);
    root.run("bucket erase docs --yes").expect(0);
    assert_eq!(files_with(&root, "", &last.content), "");
    assert!(deleted(&root).is_empty() && live.is_kept(&root));
    root.run("bucket erase docs --yes").expect(NO_SUCH_BUCKET);
}

#[test]
fn the_days_hold_in_each_mode_and_a_jump_of_the_clock_costs_one() {
    for (settings, days) in [("on --days 3", 3), ("off --days 3", 3), ("on --days 0", 1)] {
        let root = with_docs("");
        root.run(&format!("bucket versions docs {settings} --yes")).expect(0);
        let last = Version::put(&root, "docs/a", 1, 3000);
        assert_eq!(root.run("delete docs --json").expect(0).json()["days"], days);

        let mut dates = 0;
        while !deleted(&root).is_empty() {
            dates += 1;
            assert!(dates <= days + 1, "{settings}");
            later(&root, 1000 + dates, "sync").expect(0);
        }
        assert!(dates >= days, "{settings}: {dates}");
        assert_eq!(files_with(&root, "", &last.content), "", "{settings}");
    }
}

#[test]
fn the_days_begin_again_when_a_hold_ends() {
    let root = with_docs("");
    root.run("bucket versions docs --days 1 --yes").expect(0);
    Version::put(&root, "docs/a", 1, 3000);
    delete(&root, "docs");
    root.run("bucket hold docs audit").expect(0);
    for day in 1..=3 {
        later(&root, day, "sync").expect(0);
    }

    for line in ["bucket hold docs --end --yes", "sync", "sync", "undelete docs"] {
        later(&root, 3, line).expect(0);
    }
}

#[test]
fn an_adopted_folder_comes_back_with_its_versions_and_is_never_erased() {
    TestRoot::new().shell(&format!(
        "mkdir papers
        echo letter > papers/a
        wizefs create docs --from papers
        wizefs sync
        wizefs delete docs
        wizefs create other --from papers
        never {OVERLAP} wizefs undelete docs
        wizefs delete other
        wizefs bucket erase other --yes
        rm papers/a
        wizefs undelete docs --dry-run | grep would
        wizefs undelete docs
        never {DIFFERS} wizefs verify docs
        wizefs repair docs/a
        grep letter papers/a"
    ));
}

#[test]
fn the_hint_leads_to_the_files_of_an_adopted_folder_that_is_gone() {
    or_skip!(TestRoot::with_fuse()).shell(
        r#"mkdir papers
        echo letter > papers/a
        wizefs create docs --from papers
        wizefs sync
        wizefs delete docs
        rm -r papers
        wizefs undelete docs
        never 11 wizefs mount docs 2> said
        eval "$(sed -n 's/.*gone for good: //p' said)"
        grep letter papers/a
        wizefs unmount docs"#,
    );
}

#[test]
fn a_copy_follows_an_undelete_also_one_that_it_has_missed() {
    let roots = machines(&["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    office.run("create docs").expect(0);
    let block = two_versions(office, "docs");
    office.run_long("sync --copies 2").expect(0);
    delete(office, "docs");
    eventually("the deletion on the copy", || deleted(lab).len() == 1);
    assert!(lab.run_long("undelete docs").expect(REFUSED).stderr.contains("at its home"));

    office.kill_node();
    office.run_long("node").expect(0);
    eventually("the undelete", || office.run_long("undelete docs").code == 0);
    office.run_long("sync --copies 2").expect(0);
    for root in &roots {
        expect_whole(root, "docs", block);
        assert!(deleted(root).is_empty());
    }

    lab.run_long("stop").expect(0);
    let id = delete(office, "docs");
    office.run_long("create docs").expect(0);
    office.run_long("put first docs/new").expect(0);
    office.run_long(&format!("bucket undelete {id} --as old")).expect(0);
    lab.run_long("node").expect(0);
    office.run_long("sync --copies 2").expect(0);
    expect_whole(lab, "old", block);
    assert_eq!(lab.shell("ls root/buckets/docs/data").stdout, "new\n");
    expect_one_history(&[office, lab]);
}

#[test]
fn after_a_restore_from_a_backup_the_files_of_a_deleted_bucket_come_from_there() {
    let root = with_docs("");
    let block = two_versions(&root, "docs");
    root.shell(
        "wizefs offsite add store --recovery rescue
        wizefs delete docs
        wizefs stop
        rm -r root
        wizefs offsite rescue rescue
        wizefs undelete docs
        wizefs put first docs/later
        wizefs sync --offsite
        wizefs offsite check --read",
    );
    expect_whole(&root, "docs", block);
}

#[test]
fn the_mounts_at_the_start_come_back_to_their_places() {
    or_skip!(TestRoot::with_fuse()).shell(
        "mkdir Documents old
        wizefs create docs
        wizefs mount docs Documents --at-start
        wizefs mount docs --history old --at-start
        wizefs delete docs --unmount
        wizefs bucket undelete docs --as papers
        wizefs mount papers
        is_mounted Documents
        wizefs stop
        wizefs node
        eventually is_mounted Documents
        eventually is_mounted old
        wizefs stop",
    );
}

#[test]
fn the_mount_of_a_copy_comes_back_too() {
    let roots = joined(vec![TestRoot::new(), or_skip!(TestRoot::with_fuse())], &["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    office.run("create docs").expect(0);
    two_versions(office, "docs");
    office.run_long("sync --copies 2").expect(0);
    lab.shell(
        "mkdir shared
        wizefs mount docs shared --at-start",
    );

    delete(office, "docs");
    eventually("the deletion on the copy", || !lab.path("buckets/docs").exists());
    office.run_long("undelete docs").expect(0);
    office.run_long("put first docs/later").expect(0);
    lab.shell(
        "eventually grep first shared/later
        grep second shared/a
        wizefs unmount docs",
    );
}

#[test]
fn a_mountpoint_with_another_use_is_named_and_left_alone() {
    or_skip!(TestRoot::with_fuse()).shell(
        "mkdir Documents
        wizefs create docs
        wizefs mount docs Documents --at-start
        wizefs delete docs --unmount
        echo mine > Documents/note
        wizefs undelete docs 2> said
        grep 'Documents is missing or in use' said
        wizefs stop
        wizefs node
        mv Documents/note .
        wizefs mount docs --at-start
        is_mounted Documents
        wizefs stop",
    );
}
