//! Damage is never signed, and outside edits are never lost.

mod archives;
mod disk_errors;
mod outside;

use crate::root::TestRoot;
use crate::snapshots::{ENCRYPTED, LZ, PLAIN, in_bucket};

const ADOPTED: (&str, &str) = ("--from $(mkdir -p disk/folder; echo disk/folder)", "");
const UNVERSIONED: (&str, &str) = ("--versions off", "");

/// `$back` is the backing. `newest PATH` prints the line of the last version.
const FUNCTIONS: &str = r#"back=$([ -d disk/folder ] && echo disk/folder || echo root/buckets/s/data)
    rot() { python3 rot.py "$@"; }
    forge() { sleep 0.03; printf %s "$2" | dd of=$1 conv=notrunc status=none; }
    newest() { wizefs versions s/$1 -n 1 --json; }
    contents() { for id in $(wizefs versions s/$1 --json | field txid); do wizefs get $1 s - --at $id; done; }
    finds() { never 26 wizefs verify s --json > found; says "\"type\":\"$1\".*\"path\":\"$2\"" < found; }
    has_problem() { wizefs problems --json > listed || true; says $1 < listed; }
    "#;

fn run_on(root: &TestRoot, kind: (&str, &str), script: &str) {
    std::fs::write(root.outside().join("rot.py"), include_str!("damage/rot.py")).unwrap();
    std::fs::write(root.outside().join("model.py"), include_str!("damage/model.py")).unwrap();
    root.shell(&in_bucket(kind, &format!("{FUNCTIONS}{script}")));
}

fn run(kind: (&str, &str), script: &str) {
    if let Some(root) = TestRoot::with_fuse() {
        run_on(&root, kind, script);
    }
}

/// Run a script on disks where `rot` works.
fn run_with_rot(kind: (&str, &str), script: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    or_skip!(crate::disk_full::disk(&root.path(""), 800));
    or_skip!(crate::disk_full::disk(&root.outside().join("disk"), 100));
    run_on(&root, kind, script);
}

fn model(name: &str, kind: (&str, &str)) {
    for round in 0..std::env::var("WIZEFS_TEST_DAMAGE").map_or(1, |count| count.parse().unwrap()) {
        run_with_rot(kind, &format!("python3 model.py $0 {name} {} 100 {}", crate::seed::seed() ^ round, kind.1));
    }
}

#[test]
fn model_of_a_plain_bucket_as_root() {
    model("plain", PLAIN);
}

#[test]
fn model_of_an_adopted_folder_as_root() {
    model("adopted", ADOPTED);
}

#[test]
fn model_of_an_encrypted_bucket_as_root() {
    model("encrypted", ENCRYPTED);
}

#[test]
fn model_of_an_archive_as_root() {
    model("lz", LZ);
}

#[test]
fn opening_touching_and_moving_a_damaged_file_sign_nothing_as_root() {
    for kind in [PLAIN, ADOPTED, UNVERSIONED] {
        run_with_rot(
            kind,
            r#"noise 5M > m/db; take || true; good=$(newest db | field blake3); rot $back/db 70000; sleep 0.03
            : >> m/db; wizefs sync
            touch m/db; wizefs sync; chmod 600 m/db; mv m/db m/moved; wizefs stop; up m
            finds damaged moved; grep -F '[[65536,81919]]' found; eventually has_problem files-differ; wizefs list s | says damaged
            never 26 wizefs accept s --all; [ $(newest moved | field blake3) = $good ]"#,
        );
    }
}

#[test]
fn writes_to_a_damaged_file_are_kept_and_marked_and_the_good_content_stays_as_root() {
    run_with_rot(
        ("--versions present", ""),
        r#"seq 50000 | tee good > m/log; take; rot $back/log 100; echo more >> m/log; take; take
        newest log | says '"damaged":true'; eventually has_problem files-differ; never 26 wizefs get log s -
        wizefs get log s - --at now | tail -n 1 | says more

        never 26 wizefs accept s --all; never 26 wizefs repair s; tail -n 1 m/log | says more
        wizefs repair s/log; cmp good m/log; wizefs verify s; grep -r more root/replaced"#,
    );
}

#[test]
fn a_kill_does_not_turn_damage_into_a_recovered_write_as_root() {
    run_with_rot(
        PLAIN,
        r#"seq 50000 | tee m/log > m/sound; take; rot $back/log 100000; exec 7<> m/log 8<> m/sound
        echo new >&7; echo new >&8; kill_node; exec 7>&- 8>&-; up m; take
        finds damaged log; wizefs verify s/sound"#,
    );
}

#[test]
fn a_line_that_is_forged_behind_an_open_log_is_not_the_loggers() {
    for kind in [PLAIN, ADOPTED, UNVERSIONED] {
        run(
            kind,
            r#"exec 7>> m/log; echo 'paid 100' >&7; wizefs sync; echo noon >&7; forge $back/log 'paid 900'
            echo night >&7; exec 7>&-; wizefs sync; newest log | says '"cause":"foreign"'; never 26 wizefs verify s"#,
        );
    }
}

#[test]
fn a_line_that_is_forged_before_its_first_hash_is_marked() {
    run(PLAIN, "exec 7>> m/log; echo 'paid 100' >&7; forge $back/log 'paid 900'; exec 7>&-; take; finds damaged log");
}

#[test]
fn new_change_times_and_inodes_accuse_nobody() {
    run(
        PLAIN,
        r#"mkdir m/d m/e m/empty; seq 9000 | tee m/d/a m/gone > m/b; ln m/d/a m/e/link; take
        cp -al $back links; rm -r links; echo more >> m/b; wizefs stop
        cp -a root moved; rm -r root; mv moved root; up m
        echo more >> m/d/a; rm m/gone; rmdir m/empty; take; wizefs verify s
        wizefs log s > all; never 1 grep -e foreign -e recovered all"#,
    );
}

#[test]
fn an_orderly_restart_beside_a_busy_writer_marks_nothing() {
    run(
        PLAIN,
        r#"(exec 7>> m/log; while echo line >&7; do :; done) 2> /dev/null & eventually test -s m/log
        wizefs stop; wait; up m; take; wizefs verify s; wizefs log s > all; never 1 grep -e foreign -e recovered all"#,
    );
}

#[test]
fn a_mark_stays_with_its_content() {
    run(
        ADOPTED,
        r#"for name in accepted foreign damaged; do echo 1 > m/$name; done; take
        echo 2 | tee $back/accepted $back/foreign; wizefs accept s/accepted
        touch -r $back/damaged time; forge $back/damaged X; touch -r time $back/damaged; echo 2 >> m/damaged; take
        exec 7> m/recovered; echo 1 >&7; kill_node; exec 7>&-; up m; take

        all='accepted foreign damaged recovered'
        check() { take; for name in $all; do wizefs versions s/$name$1 -n 1 | says "present.*, $name"; done; }
        for name in $all; do chmod 600 m/$name; touch m/$name; mv m/$name m/$name.2; ln m/$name.2 m/$name; done
        check ''; check .2; wizefs stop; up m; chmod 640 m/*; check ''
        at=$(take); rm m/*; wizefs restore s --at $at; check ''; check .2; finds damaged damaged"#,
    );
}

#[test]
fn a_file_that_is_replaced_behind_the_mount_swallows_no_save() {
    run(
        PLAIN,
        r#"put_back() { cp -a $back/$1 root/copy; mv $back/$1 root/old; mv root/copy $back/$1; }
        mkdir m/d; echo 1 | tee m/a m/d/b m/log; take
        put_back a; echo 2 >> m/a; grep 2 $back/a; rm root/old
        cp -p $back/a $back/seen; cat m/seen; mv $back/seen $back/a; echo 3 >> m/a; grep 3 $back/a
        put_back d; echo 2 >> m/d/b; grep 2 $back/d/b; rm -r root/old; take; wizefs verify s

        exec 7>> m/log; echo saved >&7; echo other > root/new; mv root/new $back/log
        never 1 eval 'echo refused >&7'; exec 7>&-; take; contents log | says saved; never 26 wizefs verify s"#,
    );
}

#[test]
fn an_encrypted_file_that_is_replaced_in_the_mount_stays_readable() {
    run(ENCRYPTED, "echo old > m/f; take; exec 7< m/f; echo new > m/g; mv m/g m/f; grep old /dev/fd/7");
}

#[test]
fn damaged_or_missing_inner_hashes_hide_no_damage_as_root() {
    run_with_rot(
        PLAIN,
        r#"seq 50000 > m/db; take; rot root/buckets/s/outboards/???????????????? 60
        echo boot > m/image; truncate -s 32M m/image; take
        for name in db image; do rot $back/$name 2; echo more >> m/$name; take; finds damaged $name; done"#,
    );
}

#[test]
fn a_kill_neither_hides_damage_in_recorded_writes_nor_vouches_for_another_file_as_root() {
    run_with_rot(
        PLAIN,
        r#"seq 50000 | tee m/db > m/log; take; exec 7<> m/db 8>> m/log; echo new >&7; echo new >&8; take; take
        rot $back/db 1; kill_node; exec 7>&- 8>&-; echo other > root/new; mv root/new $back/log
        up m; take; finds damaged db; finds damaged log"#,
    );
}

#[test]
fn damage_stays_damage_through_outside_moves_and_copies_and_a_rescue_as_root() {
    run_with_rot(
        ADOPTED,
        r#"mkdir m/d; seq 100 > m/d/a; seq 200 > m/b; seq 300 > m/c; wizefs offsite add store --recovery key; take
        for name in d/a b c; do rot $back/$name 2; done; echo more >> m/c; wizefs unmount s
        mv $back/d $back/e; mv $back/b $back/moved; cp $back/c $back/copy; never 26 wizefs verify s
        never 26 wizefs accept s --all; take --offsite; wizefs stop || [ $? = 60 ]; rm -r $back; export WIZEFS_ROOT=$PWD/second
        wizefs offsite rescue key 2>&1 | says 'foreign or damaged'; never 26 wizefs accept s --all
        for name in e/a moved c copy; do finds damaged $name; done; wizefs stop"#,
    );
}

#[test]
fn a_repair_waits_for_the_writer_and_the_good_content_ends_the_mark() {
    run(
        PLAIN,
        r#"seq 9000 | tee good > m/log; take; forge $back/log X; finds damaged log
        exec 7>> m/log; never 13 wizefs repair s; exec 7>&-
        dd if=good of=m/log conv=notrunc; take; echo more >> m/log; take; wizefs verify s"#,
    );
}

#[test]
fn a_repair_of_one_name_keeps_its_hard_links() {
    for kind in [PLAIN, ADOPTED] {
        run(
            kind,
            r#"mkdir m/d; seq 9000 | tee good > m/a; ln m/a m/d/b; take; forge $back/a X
            wizefs repair s/a; cmp good m/d/b; [ m/a -ef m/d/b ]; wizefs verify s"#,
        );
    }
}

#[test]
fn a_kill_hides_no_damage_in_a_file_that_was_written_during_its_snapshot_as_root() {
    run_with_rot(
        PLAIN,
        r#"(exec 7> m/log; noise 8M >&7; touch begun; while echo line >&7; do :; done) &> /dev/null & eventually test -e begun
        take; rot $back/log 100000 busy; kill_node; wait; up m; take; finds damaged log"#,
    );
}

#[test]
fn a_kill_does_not_mark_a_file_that_was_emptied_as_root() {
    run_with_rot(
        PLAIN,
        r#"seq 50000 > m/log; take; rot $back/log 100; exec 7>> m/log; echo more >&7; take; finds damaged log
        : > m/log; echo fresh >&7; kill_node; exec 7>&-; up m; take; wizefs verify s; grep fresh m/log"#,
    );
}

#[test]
fn a_mapping_does_not_sign_the_damage_in_its_pages_as_root() {
    run_with_rot(
        PLAIN,
        r#"seq 50000 > m/db; wizefs unmount s; rot $back/db 100; up m
        python3 -c '
import mmap, os
pages = mmap.mmap(os.open("m/db", os.O_RDWR), 0)
pages[:16384:4096] = b"four"
pages.flush()'
        take; finds damaged db"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_write_does_not_sign_the_damage_of_a_thin_image_as_root() {
    run_with_rot(
        PLAIN,
        r#"echo boot > m/image; truncate -s 1030M m/image; is_hashed() { wizefs sync --strict; }; eventually is_hashed
        rot $back/image 2; echo more >> m/image; eventually is_hashed; newest image | says '"cause":"foreign"'"#,
    );
}

#[test]
fn a_damaged_file_keeps_its_good_content_and_its_new_permissions_as_root() {
    run_with_rot(
        ADOPTED,
        r#"for name in restored linked moved; do noise 100K $name | tee $name > m/$name; take; rot $back/$name 100; done
        echo more | tee -a m/restored m/linked; chmod 600 m/linked; at=$(take)
        rm m/restored; wizefs restore s/restored --at $at; ln m/linked m/linked.2; rm m/linked; mv $back/moved $back/moved.2
        never 26 wizefs verify s

        for name in restored linked.2 moved.2; do wizefs repair s/$name; cmp ${name%.2} m/$name; done
        [ $(stat -c %a m/linked.2) = 600 ]"#,
    );
}

#[test]
fn found_damage_is_still_damage_in_a_copy_of_the_folder_as_root() {
    run_with_rot(
        ADOPTED,
        r#"seq 9000 > m/db; wizefs unmount s; rot $back/db 100; finds damaged db
        cp $back/db disk/copy; mv disk/copy $back/db; never 26 wizefs accept s --all; finds damaged db"#,
    );
}

#[test]
fn forgetting_old_contents_leaves_what_a_repair_needs_as_root() {
    run_with_rot(
        PLAIN,
        r#"seq 9000 | tee good > m/log; take; rot $back/log 100; echo more >> m/log; take
        wizefs forget --content s --before now -y 2>&1 | says 'needs it for a repair'; wizefs repair s/log; cmp good m/log"#,
    );
}

#[test]
fn a_chmod_after_a_rescue_repeats_the_recorded_hashes() {
    run(
        ENCRYPTED,
        r#"mkdir m/d; echo 1 | tee m/a m/d/b; wizefs offsite add store --recovery key; take --offsite; kill_node; rm -r root
        wizefs offsite rescue key; up m; mv m/d m/e; mv m/a m/c; chmod 600 m/c m/e/b; take; wizefs verify s"#,
    );
}

#[test]
fn a_save_into_a_replaced_file_is_a_problem_without_versions() {
    run(
        UNVERSIONED,
        r#"echo 1 > m/log; wizefs sync; exec 7>> m/log; echo other > root/new; mv root/new $back/log
        if echo mine >&7; then exec 7>&-; eventually has_problem bytes-lost; fi"#,
    );
}

#[test]
fn two_files_with_the_same_damage_get_their_own_contents_back() {
    run(
        PLAIN,
        r#"for name in ann bob; do noise 100K $name | tee $name > m/$name; done; take
        for name in ann bob; do dd if=/dev/zero of=$back/$name bs=100K count=1 conv=notrunc; done; never 26 wizefs verify s
        for name in ann bob; do echo more >> m/$name; done; take
        for name in ann bob; do wizefs repair s/$name; cmp $name m/$name; done"#,
    );
}

#[test]
fn a_damaged_outside_edit_is_repaired_to_that_edit_as_root() {
    run_with_rot(
        ADOPTED,
        r#"echo first > m/a; take; seq 9000 | tee edit > $back/a; never 26 wizefs verify s; rot $back/a 100; echo more >> m/a; take
        wizefs forget --content s -y; wizefs repair s/a; cmp edit m/a; finds foreign a; wizefs repair s/a; grep first m/a"#,
    );
}

#[test]
fn a_touch_does_not_make_later_damage_look_like_an_edit_as_root() {
    run_with_rot(
        ADOPTED,
        r#"seq 9000 > m/a; take; touch -d 2020-01-01 m/a; wizefs offsite add store --recovery key; take --offsite
        wizefs stop; rm -r $back; export WIZEFS_ROOT=$PWD/second; wizefs offsite rescue key
        rot $back/a 100; ln $back/a disk/link; never 26 wizefs accept s --all; finds damaged a; wizefs stop"#,
    );
}

#[test]
fn moved_damage_without_room_for_a_version_keeps_its_good_content_as_root() {
    run_with_rot(
        ADOPTED,
        r#"wizefs bucket versions s --space 4M --yes; noise 2500K | tee good > m/a; take; rot $back/a 100; mv $back/a $back/b
        never 26 wizefs accept s --all; wizefs forget --content s -y; wizefs repair s/b; cmp good m/b"#,
    );
}

#[test]
fn a_damaged_file_that_is_busy_gets_no_version_for_each_truncation_as_root() {
    run_with_rot(
        PLAIN,
        r#"noise 4M > m/db; take; rot $back/db 100
        python3 -c "if 1:
            import os
            db = os.open('m/db', os.O_RDWR)
            for number in range(100):
                os.pwrite(db, bytes([number]), 0)
                os.ftruncate(db, 4 << 20)"
        wizefs sync; finds damaged db; [ $(wizefs versions s/db --json | wc -l) -lt 10 ]"#,
    );
}

#[test]
fn a_damaged_database_does_not_go_back_beside_its_newer_journal_as_root() {
    run_with_rot(
        ENCRYPTED,
        r#"noise 100K > good; cp good m/db; take; rot $(find $back -type f -size +90k) 50000
        echo later >> m/db; echo journal > m/db-wal; take
        never 26 wizefs repair s/db 2> said; grep db-wal said
        eval "$(grep -o 'wizefs restore.*' said)"; cmp good DIR/db; test ! -e DIR/db-wal

        wizefs restore s --at now --to corrected 2>&1 | says 'foreign or damaged'; echo later | cat good - | cmp - corrected/db
        rm m/db-wal; wizefs repair s/db; cmp good m/db"#,
    );
}

#[test]
fn a_damaged_file_stays_damaged_through_a_hand_as_root() {
    let office = or_skip!(TestRoot::with_fuse());
    or_skip!(crate::disk_full::disk(&office.path(""), 800));
    run_on(
        &office,
        PLAIN,
        "noise 300000 > m/a; wizefs sync; rot $back/a 70000; echo more >> m/a; wizefs sync; wizefs unmount s",
    );
    let roots = crate::cluster::joined(vec![office, TestRoot::new()], &["office", "lab"]);
    let is_damaged = "wizefs versions s/a -n 1 --json | grep '\"damaged\":true'";
    roots[0].shell(&format!("{is_damaged}; wizefs hand s lab"));
    roots[1].shell(&format!("{is_damaged}; wizefs mount s; echo again >> root/mnt/s/a; wizefs sync; {is_damaged}"));
}
