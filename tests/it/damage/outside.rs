//! Bytes from outside wizefs are kept first, and vouched for later.

use super::{ADOPTED, ENCRYPTED, PLAIN, UNVERSIONED, run};

// docs: SEMANTICS#foreign-content
#[test]
fn work_in_an_unmounted_folder_is_kept_backed_up_and_stays_foreign() {
    run(
        ADOPTED,
        r#"echo outline > m/thesis; wizefs offsite add store --recovery key; wizefs unmount s
        echo week > $back/thesis; mkdir $back/new; echo notes > $back/new/notes; up m; at=$(take --offsite)
        never 26 wizefs get thesis s -; eventually has_problem files-differ
        echo oops > m/thesis; wizefs restore s --at $at; grep week m/thesis

        take --offsite; kill_node; rm -r root $back; wizefs offsite rescue key; up m
        grep notes m/new/notes; echo more >> m/thesis; take; finds foreign thesis
        wizefs accept s --all; wizefs verify s"#,
    );
}

#[test]
fn an_outside_change_that_is_taken_back_leaves_only_a_version() {
    run(
        ADOPTED,
        r#"echo good | tee m/a m/b; take; mkdir $back/d; echo edit | tee $back/a $back/b $back/d/new
        never 26 wizefs verify s; finds foreign a; wizefs accept s --all --dry-run | says 'new  *s/d/new'
        rm -r $back/d; echo good > $back/a; wizefs repair s/b; wizefs verify s; grep good $back/b
        for name in a b d/new; do contents $name | says edit; done"#,
    );
}

// docs: SEMANTICS#put-get-remove
#[test]
fn whatever_replaces_unrecorded_bytes_keeps_them_first() {
    for kind in [PLAIN, ADOPTED] {
        run(
            kind,
            r#"all='put remove restore rm mv truncate write open'
            for name in $all; do echo recorded > m/$name; done; exec 7<> m/open; at=$(take)
            for name in $all; do echo "edit of $name" > $back/$name; done

            echo new >&7; exec 7>&-; wizefs put pass s/put; wizefs remove remove s; wizefs restore s/restore --at $at
            rm m/rm; echo new > m/new; mv m/new m/mv; echo new > m/truncate; forge m/write new
            for name in $all; do contents $name | says "edit of $name"; done"#,
        );
    }
}

#[test]
fn without_versions_a_command_saves_unrecorded_bytes_or_warns() {
    run(
        UNVERSIONED,
        r#"echo recorded | tee m/a m/b; wizefs sync; echo edit >> $back/a
        wizefs remove a s 2>&1 | says 'is saved in'; grep -r edit root/replaced
        wizefs remove b s 2>&1 | says 'gone for good'"#,
    );
}

#[test]
fn found_bytes_push_out_no_version_and_are_named_if_they_do_not_fit() {
    run(
        ADOPTED,
        r#"wizefs bucket versions s --space 4M --days 0; noise 1M old > m/a; first=$(take); echo new > m/a; take
        for n in $(seq 9); do noise 500K $n > $back/found$n; done; never 26 wizefs verify s
        noise 500K save > m/b; wizefs sync --strict; wizefs get a s old --at $first

        wizefs offsite add store --recovery key || true; noise 5M > $back/large
        never 14 wizefs sync --offsite 2>&1 | says 'outside wizefs have no version'"#,
    );
}

#[test]
fn a_stray_among_encrypted_files_reaches_neither_ledger_nor_versions() {
    run(
        ENCRYPTED,
        r#"echo plaintext > $back/secret-name; never 26 wizefs verify s; wizefs remove secret-name s 2>&1 | says 'gone for good'
        wizefs stop; never 1 grep -r plaintext root"#,
    );
}

#[test]
fn folders_that_were_moved_outside_are_kept_at_their_new_paths() {
    run(
        ADOPTED,
        r#"mkdir -p m/data/data m/old/sub; echo 1 | tee m/data/data/a m/old/sub/b m/old/c m/file
        wizefs offsite add store --recovery key; wizefs unmount s
        (cd $back; mv data outer; mv outer/data data; rmdir outer; mv old new; rm file; mkdir file; echo work > file/x)
        up m; mv m/new/c m/new/moved; rm m/file/x; take; contents file/x | says work; contents new/sub/b | says 1
        never 14 wizefs sync --offsite 2>&1 | says 'mix old and new'
        wizefs accept s --all; wizefs verify s; wizefs sync --offsite"#,
    );
}

#[test]
fn an_edit_behind_unrecorded_writes_is_kept_when_the_file_is_emptied() {
    run(
        ADOPTED,
        "exec 7>> m/log; echo mine >&7; echo theirs >> $back/log; : > m/log; exec 7>&-; contents log | says theirs",
    );
}

#[test]
fn a_damaged_version_is_stored_again_before_its_file_is_removed() {
    run(
        PLAIN,
        r#"noise 1M | tee good > m/a; at=$(take); wizefs stop; pack=$(find root/versions -type f -size +900k)
        chmod u+w $pack; echo rot | dd of=$pack bs=1 seek=500000 conv=notrunc
        wizefs remove a s; wizefs get a s - --at $at | cmp - good"#,
    );
}

#[test]
fn a_webdav_copy_does_not_sign_foreign_bytes() {
    run(
        ADOPTED,
        r#"echo one | tee m/a > m/b; take; echo outside >> $back/a; echo more >> m/a; take
        copy() { curl -sf --unix-socket root/node.sock -X COPY -H "Destination: /dav/s/$1.copy" http://localhost/dav/s/$1; }
        copy b; cmp m/b m/b.copy; never 22 copy a; [ ! -e m/a.copy ]"#,
    );
}

#[test]
fn a_restore_refuses_a_huge_sparse_edit_without_reading_it() {
    run(PLAIN, "echo one > m/a; at=$(take); truncate -s 8T $back/a; never 11 wizefs restore s --at $at");
}
