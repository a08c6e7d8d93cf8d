//! No account gets a permission that it did not have, unless the command says so.

use super::{PLAIN, in_bucket, run};
use crate::root::TestRoot;

const HAS_ACL: &str = "has_acl() { getfacl -n $1 | grep -q user:1234; }";

fn with_acls(script: &str) {
    run(PLAIN, &format!("{HAS_ACL}\n{script}"));
}

#[test]
fn an_acl_holds_from_its_own_moment_between_two_snapshots() {
    with_acls(
        r#"mkdir -m 750 m/hr; setfacl -m u:1234:rx m/hr; take
        setfacl -x u:1234 m/hr; wizefs put pass s/hr/pay; closed=$(now); mv m/hr m/staff; take
        wizefs restore s --at $closed --to a; never 1 has_acl a/hr; [ $(stat -c %a a/hr) = 750 ]

        wizefs put pass s; closed=$(now); setfacl -m u:1234:rx m/staff; take
        wizefs restore s --at $closed 2>&1 | says 'permissions are undone: staff'; never 1 has_acl m/staff"#,
    );
}

#[test]
fn a_version_between_two_different_acls_comes_back_closed() {
    with_acls(
        r#"echo public > m/f; chmod 640 m/f; setfacl -m u:1234:r m/f; take; setfacl -x u:1234 m/f
        chmod 640 pass; wizefs put pass s/f; echo last > m/f; take
        wizefs restore s/f --to out; cmp pass out/f; never 1 has_acl out/f
        wizefs restore s/f; cmp pass m/f; never 1 has_acl m/f; [ $(stat -c %a m/f) = 640 ]"#,
    );
}

#[test]
fn a_file_that_no_snapshot_has_is_private_where_acls_are_used() {
    with_acls(
        r#"mkdir m/d; setfacl -dm u:1234:- m/d; take; chmod 644 pass; wizefs put pass s/d/f; wizefs remove d/f s
        wizefs restore s/d/f 2>&1 | says 'fewer permissions'; [ $(stat -c %a m/d/f) = 600 ]"#,
    );
}

#[test]
fn full_packs_keep_the_known_rights_and_reopen_nothing() {
    with_acls(
        r#"mkdir -m 750 m/a m/b; setfacl -m u:1234:rx m/a m/b; noise 3000000 > m/big; take; rm m/big; take; wizefs bucket hold s case; wizefs bucket versions s --space 1M --yes
        setfacl -x u:1234 m/a; at=$(take); rmdir m/b
        wizefs restore s --at $at 2>&1 | grep 'is as it was'; never 1 has_acl m/a; has_acl m/b"#,
    );
}

#[test]
fn an_adopted_folder_is_scanned_when_it_is_mounted() {
    with_acls(
        r#"mkdir -p work/d n; wizefs create w --from work; setfacl -m u:1234:- work/d; wizefs mount w n; touch n/f
        wizefs restore w --at $(wizefs sync w --json | field at) --to out; has_acl out/d"#,
    );
}

#[test]
fn a_bucket_without_a_snapshot_gets_one_when_it_is_mounted() {
    run(
        ("--versions off", ""),
        r#"mkdir m/d; wizefs unmount s; wizefs bucket versions s on; up m
        has_snapshot() { wizefs status | grep '^snapshot .* of s '; }; eventually has_snapshot"#,
    );
}

#[test]
fn an_existing_destination_is_closed_or_named() {
    with_acls(
        r#"mkdir -m 700 m/hr; touch m/hr/pay; at=$(take); mkdir -m 755 empty used; touch used/own
        wizefs restore s/hr --at $at --to empty; wizefs restore s/hr --at $at --to used 2>&1 | says 'more permissions'
        [ $(stat -c %a empty used | paste -sd,) = 700,755 ]"#,
    );
}

#[test]
fn undoing_an_account_takes_its_acls_back_and_keeps_those_of_others_as_root() {
    with_acls(
        r#"is_root || skip 'this test needs root'
        mkdir m/d; echo good > m/f; chown 5001 m/d m/f; chmod 755 m; setfacl -m u:1234:r m/f; at=$(take)
        setpriv --reuid 5001 sh -c 'setfacl -m u:1234:rx m/d; echo bad > m/f'; take; setfacl -x u:1234 m/f; chmod o-r m/d
        wizefs restore s --at $at --by 5001 2>&1 | says 'undone: d$'; grep good m/f; never 1 has_acl m/d; never 1 has_acl m/f"#,
    );
}

#[test]
fn a_removed_file_and_its_folder_come_back_as_they_were_last() {
    with_acls(
        r#"mkdir -m 755 m/a; echo x > m/a/f; take; mv m/a m/b; chmod 710 m/b; setfattr -n user.tag -v 1 m/b/f; take; rm -r m/b
        wizefs restore s/b/f 2>&1 | says 'is as it was'; [ $(stat -c %a m/b) = 710 ]; getfattr -n user.tag m/b/f
        at=$(take); chmod 700 m/b; wizefs restore s --at $at 2>&1 | says 'permissions are undone: b'
        mkdir -m 750 m/b/c; echo y > m/b/c/g; take; rm -r m/b; wizefs restore s/b/c/g; [ $(stat -c %a m/b/c) = 750 ]"#,
    );
}

#[test]
fn changes_in_a_copied_root_reach_the_snapshot() {
    with_acls(
        r#"mkdir -p m/app/sub m/d; echo x | tee m/app/sub/f m/d/f m/log; take; wizefs stop; mv root old; cp -a old root; up m
        mv m/app m/v1; setfacl -m u:1234:r m/d/f; echo more >> m/log
        wizefs restore s --at $(take) --to out; diff -r m out; has_acl out/d/f; wizefs verify s"#,
    );
}

#[test]
fn a_chmod_after_a_rename_is_named_when_it_is_undone() {
    run(
        PLAIN,
        r#"mkdir -m 755 m/d; echo x > m/f; chmod 644 m/f; at=$(take); mv m/d m/e; mv m/f m/g; chmod go= m/e m/g
        wizefs restore s --at $at --by $(id -un) --dry-run 2>&1 | says 'undone: d; f'
        wizefs restore s --at $at --delete 2>&1 | says 'undone: d; f'"#,
    );
}

#[test]
fn a_bucket_that_is_not_mounted_gets_its_first_snapshot_from_the_node() {
    let root = or_skip!(TestRoot::with_fuse());
    root.with_clock().shell(&in_bucket(
        ("--versions off", ""),
        r#"mkdir m/d; wizefs unmount s; wizefs bucket versions s on; wizefs node --listen off
        advance 60 seconds; wizefs log --json | grep '"op":"snapshot"'
        has_snapshot() { wizefs status | grep '^snapshot .* of s '; }; eventually has_snapshot"#,
    ));
}

#[test]
fn a_copy_of_what_a_parent_folder_protected_is_private() {
    with_acls(
        r#"chmod 755 m; mkdir -p m/{hr,board,all}/year; echo pay | tee m/{hr,board,all}/year/f
        chmod 700 m/hr; setfacl -m u:1234:rx,g::-,o::- m/board; take
        modes() { stat -c %a $1 $1/f | paste -sd,; }
        for top in hr board; do
            wizefs restore s/$top/year --at now --to $top-1 2>&1 | says 'private folder'; [ $(modes $top-1) = 700,644 ]
            wizefs restore s/$top/year/f --at now --to $top-2; [ $(modes $top-2) = 700,644 ]
            mkdir $top-3; wizefs restore s/$top/year/f --at now --to $top-3; [ $(modes $top-3) = 755,600 ]
        done
        wizefs restore s/all/year --at now --to all; [ $(modes all) = 755,644 ]
        chmod 770 m; take; wizefs restore s/all/year/f --at now --to staff; [ $(modes staff) = 750,644 ]"#,
    );
}

#[test]
fn a_private_file_stays_private_in_a_new_folder_of_the_same_name() {
    with_acls(
        r#"mkdir -p m/{hr,own,all}/year; echo pay | tee m/{hr,own,all}/{f,g,year/f}; chmod 700 m/{hr,own}; take
        rm -r m/{hr,own,all}; mkdir m/{hr,own,all}; chmod 700 m/own; take
        wizefs restore s/hr/g 2>&1 | says 'more private folder'; wizefs restore s --deleted
        [ $(stat -c %a m/hr/{f,g,year,year/f} m/{own,all}/f | paste -sd,) = 600,600,700,644,644,644 ]"#,
    );
}

#[test]
fn a_restore_names_restrictions_that_came_later() {
    with_acls(
        r#"chmod 755 m; mkdir -p m/hr/year; echo good | tee m/f m/g; setfacl -m u:1234:r m/f; at=$(take)
        chmod 700 m/hr; echo bad | tee m/f m/g; mv m/f m/f.locked; take; setfacl -x u:1234 m/f.locked; take
        wizefs restore s --at $at --to all 2>&1 | says 'undone: hr$'
        wizefs restore s/hr/year --at $at --to year; [ $(stat -c %a year) = 700 ]
        wizefs restore s --at $at --delete 2>&1 | says 'undone: f; hr$'"#,
    );
}

#[test]
fn a_deleted_file_stays_private_if_its_folder_was_opened_or_moved_since() {
    with_acls(
        r#"mkdir -p m/{own/case,opened,trashed,.Trash-0,same}; echo pay | tee m/{own/case,opened,trashed,same}/f
        chmod 700 m/{own,opened,trashed,same}; take
        rm m/{own/case,opened,same}/f; mv m/trashed/f m/.Trash-0; take
        mv m/own/case m; chmod 755 m/opened; rmdir m/trashed; mkdir m/trashed; mv m/same m/renamed; take
        wizefs restore s --deleted; [ $(stat -c %a m/{case,opened,trashed,renamed}/f | paste -sd,) = 600,600,600,644 ]"#,
    );
}

#[test]
fn the_undo_of_one_account_keeps_the_restrictions_of_another_as_root() {
    with_acls(
        r#"is_root || skip 'this test needs root'
        chmod 777 m; mkdir -m 777 m/hr; echo good | tee m/hr/rota m/memo; chmod 666 m/memo; at=$(take)
        setpriv --reuid 2 --regid 2 --clear-groups sh -c 'rm -r m/hr; echo bad > m/memo'; take
        mkdir -m 700 m/hr; chmod 600 m/memo; take
        wizefs restore s --at $at --by bin; grep good m/hr/rota; grep good m/memo; [ $(stat -c %a m/{hr,memo} | paste -sd,) = 700,600 ]"#,
    );
}
