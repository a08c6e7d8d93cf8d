//! Bytes from outside wizefs are kept first, and vouched for later.

use super::{ADOPTED, ENCRYPTED, PLAIN, UNVERSIONED, run};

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
#[ignore = "long"]
fn campaign_a_kill_after_the_first_use_of_a_replaced_file_does_not_sign_it() {
    let first_uses = [
        "os.rename('m/a', 'm/b')",
        "os.link('m/a', 'm/b')",
        "os.chmod('m/a', 0o600)",
        "os.utime('m/a', (7, 7))",
        // RENAME_EXCHANGE, with the file as its target.
        "assert ctypes.CDLL(None).renameat2(-100, b'm/other', -100, b'm/a', 2) == 0",
    ];
    for kind in [PLAIN, ADOPTED] {
        for first_use in first_uses {
            run(
                kind,
                &format!(
                    r#"echo good | tee m/a m/other; take; wizefs stop; echo theirs > new; mv new $back/a; up m
                    python3 -c "import ctypes, os; {first_use}; os.kill($(cat root/node.lock), 9)"
                    eventually never 1 stat -f m; fusermount3 -uz m; up m; wizefs sync; never 26 wizefs verify s
                    wizefs log s --json | grep '"size":7' > puts || true; never 1 grep -v '"cause":"foreign"' puts"#
                ),
            );
        }
    }
}

#[test]
#[ignore = "long"]
fn campaign_a_kill_after_an_outside_edit_is_opened_and_destroyed_does_not_lose_it() {
    let destructions = [
        "os.write(file, b'mine')",
        "os.ftruncate(file, 2)",
        "os.ftruncate(file, 0)",
        "mmap.mmap(file, 7)[:4] = b'mine'",
        "os.unlink('m/a')",
        "os.rename('m/other', 'm/a')",
    ];
    for kind in [PLAIN, ADOPTED] {
        for destruction in destructions {
            run(
                kind,
                &format!(
                    r#"echo good | tee m/a m/other; take; sleep 0.03; echo theirs > $back/a
                    python3 -c "import mmap, os; file = os.open('m/a', os.O_RDWR); {destruction}; os.kill($(cat root/node.lock), 9)"
                    eventually never 1 stat -f m; fusermount3 -uz m; up m; wizefs sync; contents a | says theirs"#
                ),
            );
        }
    }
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

#[test]
#[ignore = "long"]
fn campaign_whatever_replaces_unrecorded_bytes_keeps_them_first() {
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
        r#"wizefs bucket versions s --space 4M --days 0 --yes; noise 1M old > m/a; first=$(take); echo new > m/a; take
        for n in $(seq 9); do noise 500K $n > $back/found$n; done; never 26 wizefs verify s
        noise 500K save > m/b; never 14 wizefs sync --strict 2>&1 | says 'itself: found'; wizefs versions s/b | says yes
        wizefs get a s old --at $first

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

#[test]
fn force_keeps_an_outside_edit_that_it_overwrites_in_an_adopted_folder() {
    run(
        ADOPTED,
        r#"echo old | tee m/a m/b; at=$(take); wizefs unmount s; echo week | tee $back/a $back/b
        wizefs get a s $back/a --at $at --force; wizefs restore s/b --at $at --to $back --force
        for name in a b; do grep old $back/$name; contents $name | says week; done"#,
    );
}

#[test]
fn a_loss_through_webdav_is_a_problem() {
    run(
        PLAIN,
        r#"wizefs bucket versions s --space 1M --yes; noise 3M > m/large; wizefs sync
        curl -sf --unix-socket root/node.sock -X DELETE http://localhost/dav/s/large; eventually has_problem bytes-lost"#,
    );
}

#[test]
fn a_new_link_target_and_an_edit_that_keeps_the_time_are_backed_up() {
    run(
        ADOPTED,
        r#"echo photo > m/photo; ln -s photo m/link; wizefs offsite add store --recovery key; wizefs unmount s
        touch -r $back/photo time; echo caption >> $back/photo; touch -r time $back/photo; ln -sfn other $back/link
        take --offsite; wizefs stop || [ $? = 60 ]; rm -r root $back; wizefs offsite rescue key
        grep caption $back/photo; [ $(readlink $back/link) = other ]; never 26 wizefs verify s
        wizefs repair s; [ $(cat $back/photo) = photo ]; [ $(readlink $back/link) = photo ]"#,
    );
}

#[test]
fn a_writer_does_not_erase_an_edit_behind_its_unrecorded_writes() {
    run(
        ADOPTED,
        r#"seq 50000 > m/db; take; exec 7>> m/db 8<> m/db; echo mine >&7; sleep 0.03; forge $back/db theirs
        dd if=/dev/zero bs=16K count=1 >&8; exec 7>&- 8>&-; contents db | grep -ac theirs"#,
    );
}

#[test]
fn a_rescue_has_new_folders_and_knows_what_was_only_found() {
    run(
        ADOPTED,
        r#"echo good | tee m/a m/file; wizefs offsite add store --recovery key; wizefs unmount s
        (cd $back; mkdir -p new/empty; echo edit > a; ln -s a link; rm file; mkdir file; echo work > file/x)
        take --offsite; finds foreign new/empty; wizefs stop || [ $? = 60 ]; rm -r root $back; wizefs offsite rescue key

        up m; [ -d m/new/empty ]; grep work m/file/x; ln -P m/link m/link.2; take; finds foreign link.2
        never 26 wizefs get a s -; wizefs repair s/a; grep good m/a; wizefs accept s --all; wizefs verify s"#,
    );
}

#[test]
fn new_permissions_and_hard_links_are_named_until_they_are_accepted() {
    run(
        ADOPTED,
        r#"mkdir m/d; echo 1 > m/a; wizefs offsite add store --recovery key; wizefs unmount s
        for change in "chmod 700 $back/d" "chmod 600 $back/a" "ln $back/a $back/b"; do
            $change; never 14 wizefs sync --offsite; wizefs accept s --all; wizefs sync --offsite
        done"#,
    );
}

#[test]
fn the_present_tree_has_what_was_accepted_without_a_node() {
    run(
        ADOPTED,
        r#"echo 1 > m/gone; wizefs stop; rm $back/gone; echo 2 > $back/new; wizefs accept s --all
        wizefs restore s --at now --to now; [ $(ls now) = new ]"#,
    );
}

#[test]
fn a_file_that_is_moved_over_one_with_the_same_time_is_not_damage() {
    run(
        ADOPTED,
        r#"echo 100 > m/old; echo 200 > m/new; touch -d 2020-01-01 m/old m/new; wizefs unmount s
        mv $back/new $back/old; wizefs accept s --all; wizefs verify s"#,
    );
}

#[test]
fn a_found_file_that_is_renamed_pushes_out_no_version() {
    run(
        ADOPTED,
        r#"wizefs bucket versions s --space 8M --days 0 --yes; noise 1500K old > m/a; first=$(take); noise 1500K new > m/a; take
        noise 4500K > $back/video; mv m/video m/film; take; wizefs stop; wizefs sync; wizefs get a s old --at $first"#,
    );
}

#[test]
fn publish_refuses_an_outside_edit_that_a_program_has_continued() {
    run(
        ADOPTED,
        r#"mkdir m/site; echo 1 > m/site/index.html; take; echo 2 >> $back/site/index.html; echo 3 >> m/site/index.html; take
        never 26 wizefs publish s/site public"#,
    );
}

#[test]
fn a_webdav_move_over_a_folder_keeps_its_edits_under_their_names() {
    run(
        ADOPTED,
        r#"mkdir m/from m/to; take; echo notes > $back/to/new
        curl -sf --unix-socket root/node.sock -X MOVE -H 'Destination: /dav/s/to' http://localhost/dav/s/from
        wizefs versions s/to/new | says foreign"#,
    );
}

#[test]
fn a_damaged_file_that_is_rewritten_outside_is_kept() {
    run(
        ADOPTED,
        r#"echo 1111 > m/a; take; touch -r $back/a time; forge $back/a X; touch -r time $back/a; finds damaged a
        forge $back/a work; never 26 wizefs verify s; contents a | says work

        wizefs accept s/a; mv $back/a $back/moved; wizefs accept s --all; wizefs verify s"#,
    );
}

#[test]
fn overwriting_outside_bytes_that_have_no_version_is_a_problem() {
    run(
        ADOPTED,
        "wizefs bucket versions s --space 1M --yes; noise 3M > $back/large; forge m/large new; eventually has_problem bytes-lost",
    );
}

#[test]
fn a_folder_that_a_passing_file_has_replaced_stays_missing() {
    run(
        ADOPTED,
        r#"mkdir m/d; echo 1 > m/d/a; take; rm -r $back/d; echo file > $back/d; never 26 wizefs verify s
        contents d | says file; rm $back/d; finds missing d"#,
    );
}

#[test]
fn a_delete_keeps_the_versions_that_repair_damage() {
    run(
        ADOPTED,
        "echo letter > m/a; take; wizefs unmount s; rm $back/a; finds missing a
        wizefs delete s; wizefs undelete s; wizefs repair s/a; says letter < $back/a",
    );
}
