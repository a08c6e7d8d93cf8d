//! One bad member of an archive fails only itself.

use super::{LZ, run, run_with_rot};

/// An adopted archive of uncompressed members of 2019: `small`, `large` and `letter`.
const ARCHIVE: (&str, &str) = (
    "--kind lz --from $(seq 1000 > small; seq 2000000 > large; echo hello > letter; touch -d 2019-05-05 small large
    zip -q0 a.zip small large letter; echo a.zip)",
    "",
);

#[test]
fn a_damaged_member_blocks_nothing_else() {
    run(
        ARCHIVE,
        r#"wizefs stop; for at in 1000 14000000; do printf X | dd of=a.zip bs=1 seek=$at conv=notrunc; done; up m
        never 1 eval ': <> m/small'; : <> m/large; take; finds damaged large; finds damaged small
        echo more >> m/letter; wizefs stop; up m; grep more m/letter; never 1 wizefs accept s/large
        if echo mine >> m/large; then kill_node; up m; tail -n 1 m/large | says mine; take; finds damaged large; fi
        wizefs repair s/large; wizefs repair s; cmp large m/large; cmp small m/small; wizefs stop; unzip -t a.zip"#,
    );
}

#[test]
fn a_kill_while_a_member_arrives_leaves_its_time() {
    run(
        ARCHIVE,
        ": <> m/large; kill_node; up m; wizefs stop; up m; cmp large m/large; [ $(date -r m/large +%Y) = 2019 ]",
    );
}

#[test]
fn an_edit_by_another_zip_program_is_kept_and_stays_foreign() {
    run(
        ARCHIVE,
        r#"wizefs stop; echo HELLO > letter; echo edit > small; zip -q a.zip letter small; up m
        echo more >> m/letter; rm m/small; take; finds foreign letter; contents small | says edit"#,
    );
}

#[test]
fn damage_in_the_stage_does_not_stop_the_archive_as_root() {
    run_with_rot(
        LZ,
        r#"seq 9000 > m/a; wizefs versions s/a; rot $(find root -path '*/tree/a') 100
        echo other > m/b; take; finds damaged a; wizefs repair s; wizefs stop; wizefs verify s"#,
    );
}

#[test]
fn a_folder_that_its_owner_cannot_list_is_not_damaged() {
    run(LZ, "mkdir m/drop; echo a > m/drop/a; chmod 300 m/drop; wizefs stop; up m; wizefs verify s; grep a m/drop/a");
}

#[test]
fn a_member_with_its_old_size_and_time_is_backed_up() {
    run(
        ARCHIVE,
        r#"wizefs offsite add store --recovery key; wizefs stop; sed -i s/500/XXX/ small; touch -d 2019-05-05 small
        zip -q a.zip small; at=$(take --offsite); wizefs get small s - --at $at | cmp - small"#,
    );
}

#[test]
fn a_damaged_local_header_does_not_stop_the_archive() {
    run(
        ARCHIVE,
        "wizefs stop; forge a.zip PX; up m; echo new > m/new; take; wizefs compact s; unzip -p a.zip new | says new",
    );
}

#[test]
fn a_staged_file_does_not_replace_the_edit_of_another_zip_program() {
    run(
        ARCHIVE,
        r#"echo saved > m/letter; take; echo unsaved > m/small; kill_node; echo week | tee letter small; zip -q a.zip letter small
        up m; take; grep week m/letter; grep week m/small; finds foreign letter; contents letter | says saved
        grep unsaved m/small.conflict-* || contents small | says unsaved; wizefs stop; unzip -p a.zip letter | says week"#,
    );
}

#[test]
fn a_staged_folder_does_not_replace_the_file_of_another_zip_program() {
    run(
        ARCHIVE,
        r#"mkdir m/notes; echo mine > m/notes/a; take; kill_node; echo theirs > notes; zip -qd a.zip 'notes/*'; zip -q a.zip notes
        up m; grep theirs m/notes; grep mine m/notes.conflict-*/a; wizefs stop; unzip -p a.zip notes | says theirs"#,
    );
}

#[test]
fn a_damaged_link_is_named_and_repaired() {
    run(
        LZ,
        r#"ln -s the-target m/link; wizefs stop; archive=root/buckets/s/s.zip
        printf X | dd of=$archive bs=1 conv=notrunc seek=$(grep -abom 1 the-target $archive | cut -d: -f1)
        finds damaged link; never 26 wizefs accept s --all; wizefs repair s; up m; [ $(readlink m/link) = the-target ]"#,
    );
}

#[test]
fn an_implied_folder_that_is_emptied_and_renamed_stays() {
    run(
        ("--kind lz --from $(mkdir d; echo 1 > d/a; zip -qrD a.zip d; echo a.zip)", ""),
        "mv m/d/a m/a; mv m/d m/e; wizefs stop; wizefs verify s; unzip -l a.zip e/",
    );
}

#[test]
fn a_delete_leaves_both_sides_of_a_conflict_in_the_archive() {
    run(
        ARCHIVE,
        r#"echo saved > m/letter; take; kill_node; echo week > letter; zip -q a.zip letter; wizefs delete s
        unzip -p a.zip letter | says week; unzip -p a.zip 'letter.conflict-*' | says saved"#,
    );
}
