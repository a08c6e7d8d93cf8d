//! `bucket exclude`: excluded contents are recorded and not kept, and no exclusion hides anything.

use crate::cluster::machines;
use crate::root::TestRoot;
use crate::snapshots::{ENCRYPTED, PLAIN, in_bucket};

fn run_plain_and_encrypted(script: &str) {
    for kind in [PLAIN, ENCRYPTED] {
        let root = or_skip!(TestRoot::with_fuse());
        root.shell(&in_bucket(kind, script));
    }
}

#[test]
fn excluded_changes_are_recorded_but_neither_kept_nor_restored() {
    run_plain_and_encrypted(
        r#"wizefs bucket exclude s node_modules '*.iso'; [ "$(echo $(wizefs bucket exclude s))" = 'node_modules *.iso' ]
        mkdir -p m/p/node_modules; echo 1 | tee m/p/{note,disk.iso,node_modules/{a,b}}; echo own > m/p/note; first=$(take --strict)
        echo 2 | tee m/p/{note,disk.iso,node_modules/new}; rm m/p/node_modules/a; wizefs sync --strict

        wizefs log s/p/node_modules/a | says remove; wizefs list s --deleted | never 1 grep node_modules
        wizefs restore s --at $first --delete; grep own m/p/note; grep 2 m/p/disk.iso; [ "$(echo $(ls m/p/node_modules))" = 'b new' ]
        rm m/p/node_modules/b; wizefs sync; never 14 wizefs get p/disk.iso s - --at $first
        wizefs verify s; wizefs problems"#,
    );
}

#[test]
fn a_move_to_an_excluded_path_is_a_deletion_and_a_move_back_is_protected() {
    run_plain_and_encrypted(
        r#"wizefs bucket exclude s cache; mkdir m/{cache,d}; echo letter > m/letter; echo deep > m/d/deep; echo made > m/cache/made; wizefs sync
        mv m/letter m/d m/cache; mv m/cache/made m; wizefs sync --strict; rm -r m/cache/* m/made

        wizefs restore s --deleted; grep letter m/letter; grep deep m/d/deep; grep made m/made; wizefs verify s"#,
    );
}

#[test]
fn excluding_recorded_files_erases_nothing_is_reported_and_is_refused_under_a_hold() {
    run_plain_and_encrypted(
        r#"echo one > m/a.doc; first=$(take); echo two > m/a.doc; wizefs sync
        wizefs bucket hold s lawsuit; never 1 wizefs bucket exclude s '*.doc'; wizefs bucket exclude s '*.tmp'
        wizefs bucket hold s --end --yes; wizefs bucket exclude s '*.doc' 2>&1 | says '1 recorded file'

        wizefs get a.doc s - --at $first | says one; wizefs status 2>&1 | says 'excluded recorded files'
        wizefs problems --ack files-excluded s; wizefs problems"#,
    );
}

#[test]
fn a_restore_of_an_excluded_path_can_be_undone() {
    run_plain_and_encrypted(
        r#"mkdir m/d; echo old > m/d/a; first=$(take); echo new > m/d/a; wizefs bucket exclude s /d
        echo only > m/d/a; echo added > m/d/b; wizefs restore s/d --at $first --delete 2> said; grep old m/d/a
        eval "$(sed -n 's/.*to undo this: //p' said)"; grep only m/d/a; grep added m/d/b"#,
    );
}

#[test]
fn a_package_lists_present_and_past_patterns() {
    run_plain_and_encrypted(
        r#"wizefs bucket exclude s former '*.iso'; wizefs bucket exclude s former --remove; echo image > m/a.iso; echo text > m/note
        wizefs export s package; wizefs key > key; [ -z "$(find package -name a.iso)" ]
        never 1 wizefs verify package --export --policy key > said 2>&1; grep former said; grep -F '*.iso' said; grep a.iso said"#,
    );
}

#[test]
fn an_import_skips_excluded_paths_which_are_foreign_when_the_exclusion_ends() {
    TestRoot::new().shell(
        r#"mkdir -p work/build; echo 1 | tee work/{note,build/out}; wizefs create s --from work --exclude /build
        wizefs log s | never 1 grep build/out; echo 2 > work/build/out; wizefs verify s

        wizefs bucket exclude s /build --remove; never 26 wizefs verify s > said 2>&1; grep 'build/out.*outside' said"#,
    );
}

#[test]
fn a_bad_pattern_is_refused_with_its_position_and_a_saved_list_is_read() {
    TestRoot::new().shell(
        r#"never 2 wizefs create s --exclude a --exclude '[b' 2> said; grep 'pattern 2' said; wizefs create s
        printf '# mine\r\na\r\n\r\n../b\r\n' > list; never 2 wizefs bucket exclude s --file list 2> said; grep 'line 4' said
        printf 'a\r\n*.b\r\n' | iconv -t UTF-16 > list; wizefs bucket exclude s --file list
        [ "$(wizefs bucket exclude s)" = $'a\n*.b' ]"#,
    );
}

#[test]
fn the_patterns_of_an_encrypted_bucket_are_encrypted_and_hold_while_it_is_locked() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&in_bucket(
        ENCRYPTED,
        r#"wizefs bucket exclude s 'diagnosis-*'; noise 3M > m/diagnosis-1; echo text > m/note; wizefs unmount s
        never 1 grep -r diagnosis- root; never 12 wizefs bucket exclude s

        wizefs offsite add store --recovery rescue; wizefs sync --offsite; [ $(du -sk store | cut -f1) -lt 2000 ]
        wizefs stop; rm -r root; wizefs offsite rescue rescue 2>&1 | says '1 excluded file'
        up m; [ "$(ls m)" = note ]; wizefs verify s"#,
    ));
}

#[test]
fn a_copy_lacks_excluded_files_and_is_complete() {
    let roots = machines(&["office", "lab"]);
    roots[0].shell(
        "wizefs create s --exclude '*.iso'; echo 1 | tee a.iso note; wizefs put a.iso s; wizefs put note s
        wizefs sync s --copies 2 --strict",
    );
    roots[1].shell("[ $(ls root/buckets/s/data) = note ]; wizefs verify s; never 1 wizefs bucket exclude s note");
}

#[test]
fn adopting_excludes_a_vault_inside_and_no_mount_covers_it() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        r#"echo 'four words are enough' > pass; mkdir -p work/private; echo letter > work/letter
        wizefs create safe --encrypt --passfile pass; wizefs mount safe work/private --passfile pass; echo diagnosis > work/private/health
        wizefs create s --from work 2> said; grep 'excluded.*/private' said; wizefs verify s
        never 7 wizefs mount s --in-place 2> said; grep 'encrypted bucket safe' said
        never 1 grep -r -e diagnosis -e health root/{ledger,versions}"#,
    );
}
