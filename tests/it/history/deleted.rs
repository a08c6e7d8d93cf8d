//! One list has the deleted files of a tree, the trash included, and they come back together.

use super::*;

#[test]
fn deleted_and_trashed_files_of_a_tree_are_listed_and_restored_together() {
    run_plain_and_encrypted(
        r#"mkdir -p m/old/deep m/kept; for name in old/a old/deep/b kept/c kept/d top; do echo $name > m/$name; done; wizefs sync
        word m/kept/c saved; rm -r m/old/deep; mv m/old m/new; rm m/top; trash m/kept/d; echo newer > m/newer

        wizefs list s --deleted --recursive --json | grep -o '"path":"[^"]*"' | field path | sort > listed; has listed $'kept/d\nnew/deep/b\ntop'
        wizefs list s --deleted | says 'kept/d.*trash'; wizefs list s/new/deep --deleted | says new/deep/b

        wizefs restore s/kept --deleted; has m/kept/d kept/d; [ ! -e m/top ]
        wizefs restore s --deleted; has m/new/deep/b old/deep/b; has m/top top; has m/kept/c saved; has m/newer newer
        wizefs list s --deleted --recursive --json | says '"total":0' "#,
    );
}

#[test]
fn the_last_group_is_the_first_one_of_the_list_even_if_it_is_erased() {
    run_plain_and_encrypted(
        r#"echo old > m/old; echo new > m/new; wizefs sync; rm m/old; wizefs sync; sleep 2.1; rm m/new; wizefs sync
        wizefs forget --content s/new -y; wizefs restore s --deleted --last 2>&1 | says 'no such deleted files'; [ ! -e m/old ]"#,
    );
}

#[test]
fn a_deleted_folder_comes_back_whole_without_a_moment() {
    run_plain_and_encrypted(
        r#"mkdir -p m/d/{empty,sub}; for name in a b sub/c; do echo $name > m/d/$name; done; wizefs sync
        cp -r m/d expected; rm -r m/d; wizefs restore s/d; diff -r expected m/d"#,
    );
}

#[test]
fn a_package_has_trashed_contents_only_on_request() {
    run_plain_and_encrypted(
        r#"echo invoice > m/invoice; echo 'private diagnosis' > m/letter; wizefs sync; trash m/letter; wizefs key > key
        wizefs export s without 2>&1 | says trash; never 1 grep -r 'private diagnosis' without
        never 1 wizefs verify without --export --policy key > said 2>&1; grep Trash-1000/files/letter said
        wizefs export s with --trash; grep -r 'private diagnosis' with; wizefs verify with --export --policy key"#,
    );
}

#[test]
fn a_trashed_folder_is_listed_at_its_place_also_after_the_trash_was_emptied() {
    run_plain_and_encrypted(
        r#"mkdir -p m/staff/ann; for name in early a b; do echo 1 $name > m/staff/ann/$name; done; first=$(take)
        echo 2 > m/staff/ann/a; wizefs sync; rm m/staff/ann/early; trash m/staff/ann; mv m/staff m/people
        listed() { [ "$(echo $(wizefs list s --deleted --recursive --json | grep -o '"path":"[^"]*"' | field path))" = "$*" ]; }
        listed people/ann/{a,b,early}
        wizefs forget --content s/people/ann --dry-run 2>&1 | says 'stays .*files/ann/b.*still exists'

        wizefs restore s/people/ann/a --deleted; [ ! -e m/.Trash-1000/files/ann/a ]
        wizefs restore s/people/ann/a; has m/people/ann/a '1 a'
        mkdir m/.Trash-1000/expunged; mv m/.Trash-1000/files/ann m/.Trash-1000/expunged/7; wizefs sync; rm -r m/.Trash-1000/expunged/7
        listed people/ann/{b,early}
        wizefs forget --content s/people/ann -y; never 14 wizefs get staff/ann/b s - --at $first"#,
    );
}

#[test]
fn restoring_all_deleted_files_revives_no_litter_and_skips_what_is_erased() {
    run(
        PLAIN,
        r#"mkdir -p m/{live,gone}/.git; for name in {live,gone}/.git/{HEAD,index.lock} db db-journal erased wanted; do echo $name > m/$name; done
        wizefs sync; rm m/{live,gone}/.git/index.lock m/{db-journal,erased,wanted}; echo x > m/gone/.git/config; wizefs sync; rm -r m/gone
        wizefs forget --content s/erased -y; never 14 wizefs restore s/erased --deleted; wizefs restore s --deleted
        [ "$(cd m; echo $(find . -type f | LC_ALL=C sort))" = './db ./gone/.git/HEAD ./gone/.git/config ./live/.git/HEAD ./wanted' ]"#,
    );
}

#[test]
fn a_name_alone_makes_no_document_temporary_and_a_folder_comes_back_with_all_that_it_needs() {
    run_plain_and_encrypted(
        r#"mkdir -p m/p/{empty,old~}; for name in lab-journal 4913 old~/a brief db db-journal; do echo $name > m/p/$name; done; wizefs sync
        rm m/p/db-journal; echo committed > m/p/db; echo commits > m/p/db-wal; wizefs sync; cp -r m/p expected
        mv m/p/brief m/p/~WRL0001.tmp; wizefs sync; rm -r m/p; wizefs restore s --deleted; diff -r expected m/p"#,
    );
}

#[test]
fn a_file_or_folder_comes_back_from_the_trash_with_its_history() {
    run_plain_and_encrypted(
        r#"mkdir m/d; echo 1 > m/d/a; echo 1 > m/f; wizefs sync; trash m/d/a; trash m/d; wizefs restore s/d; has m/d/a 1
        echo 2 > m/f; wizefs sync; mv m/f m/.Trash-1000/files/f.2; wizefs sync; rm -r m/.Trash-1000/files/*
        wizefs restore s/f --deleted; mv m/f m/g; wizefs restore s/g; has m/g 1; wizefs list s --deleted --recursive --json | never 1 grep '"f"' "#,
    );
}

#[test]
fn an_erased_folder_does_not_come_back_with_the_deleted_files() {
    run_plain_and_encrypted(
        r#"mkdir -p m/client/case; echo secret > m/client/case/f; echo 1 > m/memo; wizefs sync; rm -r m/client m/memo
        wizefs forget --content s/client --yes; wizefs restore s --deleted; [ $(ls m) = memo ]"#,
    );
}

#[test]
fn a_deleted_folder_comes_back_whole_or_says_what_it_lacks() {
    run_plain_and_encrypted(
        r#"mkdir m/{a,b}; echo 1 | tee m/{a,b}/{f,g}; wizefs sync; rm m/{a,b}/f
        echo view > m/a/.DS_Store; echo 2 > m/b/g; wizefs sync; rm -r m/{a,b}
        wizefs restore s/a 2>&1 | never 1 grep -e --deleted; has m/a/f 1
        wizefs restore s/b 2>&1 | says 'restore --deleted'; has m/b/g 2"#,
    );
}

#[test]
fn one_command_restores_what_one_program_has_deleted_at_one_time() {
    run(
        PLAIN,
        r#"mkdir -p m/d/empty; for name in lock d/a d/b letter; do echo $name > m/$name; done; wizefs sync
        unlink m/lock; rm -r m/d; find m/letter -delete
        script -qec "$0 list s --deleted" /dev/null > listed
        [ "$(echo $(grep -o '([a-z]*' listed | grep -E 'rm|find|unlink'))" = '(find (rm (unlink' ]

        wizefs restore s --deleted --last; has m/letter letter; [ ! -e m/d ]
        wizefs restore s --deleted --group $(grep -F '2 files' listed | cut -c1-12); has m/d/b d/b; [ -d m/d/empty ]; [ ! -e m/lock ]
        never 11 wizefs restore s --deleted --group 000000000000; never 2 wizefs restore s --deleted --group xyz"#,
    );
}

#[test]
fn a_document_whose_name_is_in_use_is_listed_and_comes_back_beside_the_present_one() {
    run_plain_and_encrypted(
        r#"echo contract > m/scan.pdf; wizefs sync; rm m/scan.pdf; next_seconds
        echo ticket > m/scan.pdf; wizefs sync
        wizefs list s --deleted | says 'scan.pdf.*name in use again'
        wizefs restore s --deleted; [ "$(ls m)" = scan.pdf ]

        wizefs restore s --deleted --last 2> said; has m/scan.pdf ticket; grep contract m/scan\ \(deleted\ 2*\).pdf
        wizefs list s --deleted | never 1 grep scan
        eval "$(sed -n 's/.*to undo this: //p' said)"; [ "$(ls m)" = scan.pdf ]
        wizefs restore s/scan.pdf --deleted; has m/scan.pdf ticket; grep contract m/scan\ *"#,
    );
}

#[test]
fn files_that_went_while_the_node_was_off_are_a_group() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        r#"mkdir -p work/d m; for name in a d/b d/c; do echo $name > work/$name; done; chmod 640 work/d/b
        wizefs create s --from work; wizefs mount s m; wizefs sync; rm m/a; wizefs unmount s
        rm -r work/d; wizefs mount s m; wizefs sync

        wizefs list s --deleted | grep 'd/b.*outside wizefs'
        wizefs restore s --deleted --last; grep d/c m/d/c; [ $(stat -c %a m/d/b) = 640 ]; [ ! -e m/a ]
        wizefs verify s; wizefs list s --deleted | never 1 grep d/"#,
    );
}

#[test]
fn a_journal_follows_its_database_beside_a_new_one() {
    run_plain_and_encrypted(
        r#"echo pages > m/a.db; echo commits > m/a.db-wal; wizefs sync; rm m/a.db*; next_seconds
        echo fresh > m/a.db; wizefs sync
        wizefs restore s --deleted --last; grep pages m/a\ *.db; grep commits m/a\ *.db-wal; [ ! -e m/a.db-wal ]"#,
    );
}

#[test]
fn what_another_program_has_removed_from_a_repository_comes_back_with_its_group() {
    run(
        PLAIN,
        r#"for name in part again; do git init -q m/$name; git -C m/$name -c user.name=a -c user.email=a@b commit --allow-empty -m $name; done
        wizefs sync; rm -r m/part/.git/objects; wizefs restore s --deleted; [ ! -e m/part/.git/objects ]
        wizefs restore s --deleted --last; git -C m/part fsck

        find m/again/.git -delete; next_seconds; git init -q m/again; wizefs restore s/again --deleted --last
        git --git-dir m/again/.git\ * log | says again; never 128 git -C m/again log"#,
    );
}
