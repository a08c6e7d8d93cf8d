//! A server, and laptops that sleep.

mod month;
mod rights;

use crate::cluster::{expect_votes, invite, nodes, put};
use crate::role_changes::{follow_example, named};
use crate::root::TestRoot;

/// Let a machine join with the line that `invite` prints for these options.
fn join(host: &TestRoot, guest: &TestRoot, invite_options: &str, join_options: &str) {
    let line = host.run(&format!("invite --at 127.0.0.1:0 {invite_options}")).expect(0).stdout;
    guest.run_long(&format!("{} {join_options}", line.trim().strip_prefix("wizefs ").unwrap())).expect(0);
}

#[track_caller]
fn expect_master(root: &TestRoot, name: &str) {
    root.wait_for("the master", || nodes(root).iter().any(|node| node["name"] == name && node["role"] == "master"));
}

#[test]
fn a_server_works_and_is_quiet_while_its_laptops_sleep_for_less_than_two_weeks() {
    let (office, laptop, tablet) = (TestRoot::new().with_clock(), TestRoot::new(), TestRoot::new());
    office.shell("wizefs create docs; wizefs offsite add store --recovery rescue");
    join(&office, &laptop, "--roaming --as office", "--as laptop");
    join(&office, &tablet, "", "--as tablet");
    let marked = tablet.run_long("nodes tablet --roaming --json").expect(0).json();
    assert_eq!(
        Vec::from_iter(marked["nodes"].as_array().unwrap().iter().map(|it| &it["roaming"])),
        [false, true, true]
    );
    put(&office, "docs", "a").expect(0);
    office.shell("wizefs sync docs --copies 3; wizefs log | grep 'roaming .*laptop'");
    expect_votes(&office, 1);

    laptop.kill_node();
    tablet.kill_node();
    assert_eq!(put(&office, "docs", "night").expect(0).json()["status"], "final");
    office.shell(
        "wizefs sync --offsite; wizefs offsite rescue rescue docs/night --to back; cmp night back/night
        is_away() { wizefs nodes | grep -c 'roaming *away' | grep -x 2; }; eventually is_away
        advance 60 seconds; advance 13 days; wizefs problems
        advance 2 days; never 1 wizefs problems > said; grep 'laptop does not answer' said",
    );
}

#[test]
fn the_recipe_for_a_server_and_a_laptop_works_through_a_failure() {
    let (office, laptop) = (TestRoot::new(), TestRoot::new());
    let machines = [("office", &office), ("laptop", &laptop)];
    office.shell("wizefs create docs; echo one | wizefs put - docs/a");
    follow_example("docs/CLUSTER.md", ("A server and a laptop", 0), &machines);

    office.kill_node();
    laptop.run_long("create other").expect(62);
    follow_example("docs/CLUSTER.md", ("A server and a laptop", 1), &machines);
    expect_master(&office, "office");
    laptop.kill_node();
    office.shell("echo two | wizefs put - docs/b; wizefs sync; wizefs get a docs - | grep one; wizefs verify docs");
}

#[test]
fn a_stall_names_the_mark_and_the_mark_moves_the_vote() {
    let [laptop, office] = named(["laptop", "office"]);
    office.run_long("create docs").expect(0);
    expect_master(&office, "laptop");
    laptop.kill_node();
    let stalled = office.run_long("create other").expect(62);
    assert!(stalled.stderr.contains("wizefs nodes laptop --roaming"), "{stalled:?}");

    laptop.shell("wizefs node; eventually wizefs nodes laptop --roaming");
    expect_master(&office, "office");
    laptop.kill_node();
    office.run_long("create third").expect(0);

    laptop.shell("wizefs node; wizefs nodes laptop --always-on; wizefs nodes office --roaming");
    expect_master(&laptop, "laptop");
    laptop.shell("never 2 wizefs nodes --roaming; never 2 wizefs nodes office --roaming --always-on");
}

#[test]
fn a_server_that_returns_keeps_its_rights_its_backup_and_its_last_saves_and_gets_its_vote_back() {
    let office = or_skip!(TestRoot::with_fuse());
    let laptop = TestRoot::new();
    office.shell(
        "wizefs create docs --at-start; cd root/mnt/docs; mkdir hr; echo pay > hr/pay; setfacl -m u:1503:rx,u:1504:rx hr
        echo thursday > plan; echo one > journal; cd -; wizefs offsite add store --recovery rescue",
    );
    join(&office, &laptop, "--roaming --as office", "--as laptop");
    office.shell("wizefs sync docs --copies 2 --offsite");
    laptop.run("stop").expect(0);
    office.shell(
        "for time in morning evening; do echo friday $time > root/mnt/docs/plan; wizefs sync; done
        echo friday night > root/mnt/docs/.tmp1; wizefs sync; mv root/mnt/docs/{.tmp1,plan}; setfacl -x u:1504 root/mnt/docs/hr; mv root/mnt/docs/{,hr/}journal
        mkdir -p root/mnt/docs/new/deep; echo fresh > root/mnt/docs/new/deep/file; wizefs sync --offsite; wizefs stop",
    );

    laptop.shell("wizefs node; eventually wizefs recover --yes; wizefs hand docs laptop --force");
    office.run_long(&format!("{} --again --as office", invite(&laptop))).expect(0);
    laptop.run_long("hand docs office").expect(0);
    expect_master(&office, "office");
    laptop.kill_node();

    office.shell(
        "save() { echo two >> root/mnt/docs/journal; }; eventually save; wizefs sync --strict --offsite; wizefs verify docs
        wizefs log docs > log; never 1 grep foreign log; grep -x thursday root/mnt/docs/plan; test ! -e root/mnt/docs/new
        contents() { for id in $(wizefs versions docs/$1 | awk 'NR > 1 { print $1 }'); do wizefs get $1 docs - --at $id || true; done; }
        contents plan > found; grep 'friday morning' found; grep 'friday evening' found; grep 'friday night' found
        never 1 wizefs problems > said; grep 'owners or permissions: docs/hr; docs/journal' said
        contents new/deep/file | grep fresh
        wizefs offsite check --read; wizefs offsite rescue rescue docs --to back
        diff -r back root/mnt/docs; getfacl -n back/hr | grep user:1503",
    );
}

#[test]
fn a_laptop_that_is_away_has_a_past_with_its_pending_changes() {
    let laptop = or_skip!(TestRoot::with_fuse());
    let office = TestRoot::new();
    join(&office, &laptop, "--roaming --as office", "--as laptop");
    laptop.shell("wizefs create notes --mount; cd root/mnt/notes; mkdir d; echo one > d/plan; echo old > gone");
    let block = laptop.run("sync --json").expect(0).json()["height"].to_string();
    std::fs::write(laptop.outside().join("block"), block).unwrap();
    office.run("stop").expect(0);

    laptop.shell(
        "N=root/mnt/notes; block=$(cat block)
        save() { echo $1 > $N/d/plan; wizefs versions notes/d/plan > /dev/null; }
        undo_of() { wizefs restore \"$@\" --json | grep -oE '\"undo\": ?[0-9]+' | tr -dc 0-9; }
        save two; rm $N/gone; echo new > $N/fresh; wizefs versions notes/fresh; rm $N/fresh
        wizefs list notes --deleted > said 2>&1; grep gone said; grep fresh said; grep 'not final' said
        wizefs diff notes $block > said 2>&1; grep 'removed .*gone' said; grep 'changed .*d/plan' said; grep 'not final' said
        wizefs restore notes --deleted --yes 2> said; grep 'not final' said; grep old $N/gone; grep new $N/fresh

        save three; first=$(undo_of notes/d/plan --yes); grep two $N/d/plan
        save four; second=$(undo_of notes/d --at $block --yes); grep one $N/d/plan; test $first != $second
        wizefs restore notes/d --undo $second --yes; grep four $N/d/plan
        undo_of notes/d/plan --at $block --yes > third; wizefs get d/plan notes - --at now | grep one
        never 62 wizefs proof notes/d/plan --at now; never 62 wizefs mount notes --at now; wizefs list notes --at $block",
    );

    office.run("node").expect(0);
    laptop.shell(
        "eventually wizefs sync; wizefs verify notes; wizefs list notes --deleted > said 2>&1; never 1 grep 'not final' said
        wizefs restore notes/d/plan --undo $(cat third) --yes; grep four root/mnt/notes/d/plan",
    );
}

#[test]
fn a_table_that_an_earlier_version_has_lost_is_made_again() {
    or_skip!(TestRoot::with_fuse());
    let [office, _laptop] = named(["office", "laptop"]);
    office.shell(
        "wizefs create docs --mount; cd root/mnt/docs; mkdir hr; echo pay > hr/pay; setfacl -m u:1503:rx hr
        echo one > journal; echo letter > letter; cd -; wizefs sync; wizefs stop",
    );
    office.expect_no_node();
    let conf: serde_json::Value =
        serde_json::from_slice(&std::fs::read(office.path("buckets/docs/wizefs.conf")).unwrap()).unwrap();
    let id: wizefs_ledger::Hash = conf["id"].as_str().unwrap().parse().unwrap();
    drop_private_rows(&office, &[[&id.0[..], b"r"].concat(), [b"format/", &id.0[..]].concat()]);

    office.shell(
        "wizefs mount docs; echo two >> root/mnt/docs/journal; rm root/mnt/docs/letter; wizefs sync --strict; wizefs verify docs
        wizefs log docs > log; never 1 grep foreign log; wizefs restore docs --at now --to back; getfacl -n back/hr | grep user:1503",
    );
}

fn drop_private_rows(root: &TestRoot, prefixes: &[Vec<u8>]) {
    use wizefs_ledger::store::{Batch, Column, Store, SyncMode, rocks::RocksStore, scan_prefix};

    let (store, mut batch) = (RocksStore::open_existing(&root.path("ledger")).unwrap(), Batch::default());
    for prefix in prefixes {
        let mut count = 0;
        let mut drop = |key: &[u8], _: &[u8]| {
            count += 1;
            batch.delete(Column::Local, key);
            std::ops::ControlFlow::Continue(())
        };
        scan_prefix(&store, Column::Local, prefix, &mut drop).unwrap();
        assert!(count > 0);
    }
    store.write(batch, SyncMode::Synced).unwrap();
}

#[test]
fn a_takeover_keeps_at_least_the_versions_of_the_home_and_lowers_nothing() {
    let [office, lab, vault] = named(["office", "lab", "vault"]);
    let days = |root: &TestRoot| root.run("bucket versions docs --json").expect(0).json()["days"].clone();
    office.shell(
        "wizefs create docs; wizefs bucket versions docs --days 90; wizefs sync --copies 3; wizefs log | grep versions",
    );
    // A new copy refuses this until its home has told it the mode.
    vault.shell("eventually wizefs bucket versions docs --days 400");
    assert_eq!(days(&lab), 30);

    office.kill_node();
    lab.shell("eventually wizefs hand docs lab --force");
    assert_eq!(days(&lab), 90);
    lab.shell("wizefs hand docs vault");
    assert_eq!(days(&vault), 400);
}

#[test]
fn a_server_passes_its_only_vote_on_when_it_retires_while_a_laptop_sleeps() {
    let (office, laptop, new) = (TestRoot::new(), TestRoot::new(), TestRoot::new());
    office.shell("wizefs create docs");
    join(&office, &laptop, "--roaming --as office", "--as laptop");
    join(&office, &new, "", "--as new");
    office.shell("wizefs hand docs new");
    laptop.kill_node();

    office.shell(
        "is_away() { wizefs nodes | grep 'roaming *away'; }; eventually is_away; wizefs leave --yes; wizefs stop",
    );
    new.shell("echo a | wizefs put - docs/a; eventually wizefs sync");
}

#[test]
fn a_new_server_does_not_drop_the_only_copy_of_a_private_bucket_from_the_store() {
    let (office, laptop, new) = (TestRoot::new(), TestRoot::new(), TestRoot::new());
    office.shell(
        "wizefs invite --at 127.0.0.1:0 --as office; wizefs create pay --copies 1; wizefs bucket readers pay --none
        echo p | wizefs put - pay/p; wizefs offsite add store --recovery rescue",
    );
    join(&office, &laptop, "--roaming", "--as laptop");
    office.shell("wizefs sync --offsite");
    laptop.shell("wizefs mine");
    office.kill_node();
    laptop.shell("eventually wizefs recover --yes");

    join(&laptop, &new, "", "--as new");
    new.shell(&format!(
        "never 13 wizefs offsite add {0}/store --recovery {0}/rescue --take-over 2> said; grep 'the files of pay' said",
        office.outside().display()
    ));
}

#[test]
fn a_laptop_that_is_away_drops_versions_for_room_and_says_that_its_backup_is_behind() {
    let laptop = or_skip!(TestRoot::with_fuse().map(TestRoot::with_clock));
    let office = TestRoot::new();
    join(&office, &laptop, "--roaming --as office", "--as laptop");
    laptop.shell("wizefs create notes --mount; wizefs bucket versions notes --space 20M --yes; wizefs offsite add store --recovery rescue; wizefs sync --offsite");
    office.run("stop").expect(0);

    laptop.shell(
        "for n in $(seq 12); do noise 3000000 $n > root/mnt/notes/deck; wizefs versions notes/deck > /dev/null; advance 0 seconds; done
        is_small() { test $(du -sbL root/versions | cut -f1) -lt 25000000; }; eventually is_small
        wizefs restore notes/deck --to back; noise 3000000 11 | cmp - back/deck
        never 62 wizefs bucket hold notes lawsuit; kept() { wizefs versions notes/deck | awk '/ yes/ { print $1 }'; }; kept > before
        for n in 13 14 15; do noise 3000000 $n > root/mnt/notes/deck; kept; advance 0 seconds; done; kept > after; never 1 grep -vxFf after before
        advance 7200 seconds; never 1 wizefs problems 2> said; grep 'only final changes are backed up' said",
    );
    office.run("node").expect(0);
    laptop.shell("eventually wizefs sync; wizefs verify notes");
}

#[test]
fn the_mark_ends_the_alarm_that_names_it() {
    let (office, laptop) = (TestRoot::new().with_clock(), TestRoot::new());
    join(&office, &laptop, "--as office", "--as laptop");
    office.shell("wizefs create docs; wizefs sync --copies 2");
    laptop.kill_node();
    office.shell(
        "is_named() { advance 600 seconds; { wizefs problems 2>&1 || true; } | grep 'nodes laptop --roaming'; }; eventually is_named
        wizefs nodes laptop --roaming; is_over() { advance 60 seconds; wizefs problems; }; eventually is_over",
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_rescued_server_continues_with_two_laptops() {
    let [office, laptop, tablet] = [(); 3].map(|()| TestRoot::new());
    office.shell("wizefs create docs");
    join(&office, &laptop, "--roaming --as office", "--as laptop");
    join(&office, &tablet, "--roaming", "--as tablet");
    office.shell(
        "echo a | wizefs put - docs/a; wizefs sync --copies 3; wizefs offsite add store --recovery rescue; wizefs sync --offsite
        mv store away; echo late | wizefs put - docs/late; wizefs sync --copies 3",
    );
    office.kill_node();
    office.shell(
        "rm -r root; mv away store; wizefs offsite rescue rescue; echo b > b
        eventually wizefs put b docs; wizefs sync; wizefs get late docs - | grep late",
    );
}

#[test]
fn a_machine_can_join_at_once_after_the_only_other_one_has_left() {
    let [office, new] = named(["office", "new"]);
    office.shell("wizefs create docs; wizefs hand docs new; wizefs leave --yes; wizefs stop");
    let laptop = TestRoot::new();
    join(&new, &laptop, "", "--as laptop");
    put(&new, "docs", "a").expect(0);
    new.shell("wizefs sync docs --copies 2");
}

#[test]
fn a_machine_that_may_not_read_a_bucket_does_not_say_that_nobody_has_it() {
    let [office, lab, vault] = named(["office", "lab", "vault"]);
    expect_votes(&office, 3);
    vault.shell("wizefs create pay --copies 1; echo p > p; wizefs put p pay; wizefs bucket readers pay lab; wizefs sync pay --copies 2");
    vault.kill_node();
    lab.shell("eventually wizefs hand pay lab --force");
    office.shell("wizefs leave vault --yes");
}

#[test]
fn a_dropped_copy_stays_away_and_an_edit_in_a_copy_is_set_aside() {
    or_skip!(TestRoot::with_fuse());
    let [office, laptop] = named(["office", "laptop"]);
    office.shell("wizefs create docs; echo one > a; wizefs put a docs; wizefs sync docs --copies 2");
    laptop.shell("echo my work > root/buckets/docs/data/a");
    office.shell("echo two > a; wizefs put a docs; wizefs sync docs --copies 2");
    laptop.shell("grep -r 'my work' root/replaced/docs; wizefs problems --ack files-set-aside docs; wizefs delete docs --copy --yes");

    office.shell("echo three > a; wizefs put a docs; never 62 wizefs sync docs --copies 2 2> said; grep 'its copy was dropped' said");
    laptop.shell("test ! -e root/buckets/docs; wizefs mount docs; grep three root/mnt/docs/a");
}
