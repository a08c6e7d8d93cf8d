//! Each command follows a document through saves and renames, and takes no other document for it.

use super::*;

#[test]
fn a_document_keeps_its_versions_through_all_ways_of_saving_and_a_rename() {
    run_plain_and_encrypted(
        r#"mkdir m/a m/b; echo first > m/a/draft; first=$(take)
        for program in word libreoffice vim rsync; do $program m/a/draft $program; done
        mv m/a/draft m/b/final; word m/b/final last

        wizefs versions s/b/final --json | field txid > versions
        for version in $(cat versions); do wizefs get b/final s - --at $version; done | uniq | tee texts
        [ "$(echo $(cat texts))" = 'last rsync vim libreoffice word first' ]

        wizefs diff s $first | tee changes; grep 'moved .*a/draft -> b/final' changes; never 1 grep -E 'added|removed|tmp' changes
        wizefs restore s/b/final; has m/b/final rsync
        wizefs restore s/b/final --at $first 2>&1 | says a/draft; has m/b/final first; [ ! -e m/a/draft ]"#,
    );
}

#[test]
fn the_log_has_every_transaction_and_one_save_among_them() {
    run_plain_and_encrypted(
        r#"echo 1 > m/report; wizefs sync; word m/report 2; vim m/report 3
        curl -sS --unix-socket root/node.sock 'http://localhost/v1/buckets/s/log?events=true' | tee log
        [ $(wc -l < log) = $(wizefs log s --json -n 100 | wc -l) ]; wizefs log s --json | never 1 grep event
        [ "$(echo $(grep '"event"' log | grep -e report -e WR | sed 's/.*"event":{"kind":"\([a-z]*\)".*/\1/' | grep -v temporary))" = 'saved saved created' ]"#,
    );
}

#[test]
fn forget_names_what_goes_and_spares_a_document_that_only_had_the_name() {
    run_plain_and_encrypted(
        r#"echo 'contract 1' > m/scan; wizefs sync; echo 'contract 2' > m/scan; wizefs sync; mv m/scan m/contract; wizefs sync
        echo 'secret 1' > m/scan; secret=$(take); word m/scan 'secret 2'

        wizefs forget --content s/scan --dry-run 2>&1 | tee plan; grep 'erase .*scan' plan; grep 'stays .*moved to s/contract' plan
        wizefs get scan s - --at $secret | says 'secret 1'
        wizefs forget --content s/scan -y; never 14 wizefs get scan s - --at $secret
        wizefs restore s/contract; has m/contract 'contract 1'; has m/scan 'secret 2'"#,
    );
}

#[test]
fn forget_of_a_folder_takes_the_versions_that_its_documents_had_elsewhere() {
    run_plain_and_encrypted(
        r#"mkdir m/inbox m/staff; echo 'ann 1' > m/inbox/ann; echo 'menu 1' > m/inbox/menu; first=$(take)
        libreoffice m/inbox/menu 'menu 2'; vim m/inbox/ann 'ann 2'; mv m/inbox/ann m/staff/; second=$(take); rm -r m/staff
        wizefs forget --content s/staff -y
        never 14 wizefs get inbox/ann s - --at $first; never 14 wizefs get staff/ann s - --at $second
        wizefs get inbox/menu s - --at $first | says 'menu 1'"#,
    );
}

#[test]
fn a_package_of_a_folder_has_no_notes_or_saves_from_before_a_file_arrived() {
    run(
        PLAIN,
        r#"mkdir m/drafts m/case; echo 1 > m/drafts/offer; echo other > m/drafts/unrelated; wizefs sync
        word m/drafts/offer 2; wizefs note s/drafts/offer 'Agreed by phone'; mv m/drafts/offer m/case/contract
        wizefs log s/case/contract | says 'Agreed by phone'

        wizefs export s/case package; wizefs key > key; wizefs verify package --export --policy key
        grep "move-in,case/contract,.*$(echo 2 | sha256sum | cut -c1-64)" package/audit.csv
        never 1 grep -r -e "$(echo 1 | sha256sum | cut -c1-64)" -e 'Agreed by phone' -e drafts package"#,
    );
}

#[test]
fn forget_takes_the_swap_file_along_and_spares_the_deleted_files_of_a_renamed_folder() {
    run_plain_and_encrypted(
        r#"mkdir m/new; echo bob > m/new/contract; echo eve > m/eve; echo 'eve swapped' > m/.eve.swp; first=$(take)
        rm m/new/contract m/eve m/.eve.swp; mv m/new m/bob; mkdir m/new; echo ann > m/new/letter; wizefs sync
        wizefs forget --content s/new -y; wizefs get new/contract s - --at $first | says bob
        wizefs forget --content s/eve -y; never 14 wizefs get .eve.swp s - --at $first"#,
    );
}

#[test]
fn a_restore_of_a_renamed_and_edited_document_continues_its_history() {
    run_plain_and_encrypted(
        r#"mkdir m/ann; echo 1 > m/ann/r; wizefs sync; echo 2 > m/ann/r; good=$(take); mv m/ann m/oops; echo 3 > m/oops/r; wizefs sync
        wizefs diff s/oops/r $good | tee changes; grep 'moved .*ann/r -> oops/r' changes; grep changed changes
        wizefs restore s/oops --at $good --delete --dry-run | never 1 grep remove

        wizefs restore s --at $good --delete; has m/ann/r 2; [ ! -e m/oops ]
        wizefs list s --deleted --recursive --json | says '"total":0'; wizefs versions s/ann/r | says oops/r"#,
    );
}

#[test]
fn a_long_encrypted_name_keeps_its_document() {
    run(
        ENCRYPTED,
        r#"name=m/$(printf 'n%.0s' {1..200}); echo first > $name; first=$(take); word $name 2; vim $name 3; mv $name m/short
        wizefs restore s/short --at $first; has m/short first"#,
    );
}

#[test]
fn a_package_of_one_file_says_nothing_of_another_that_had_its_name() {
    run(
        PLAIN,
        r#"echo bob > m/scan; wizefs note s/scan 'His divorce'; mv m/scan m/divorce; wizefs sync; echo invoice > m/scan; wizefs sync; word m/scan paid
        wizefs export s/scan package; wizefs key > key; wizefs verify package --export --policy key
        never 1 grep -ri divorce package; grep $(echo invoice | sha256sum | cut -c1-64) package/audit.csv"#,
    );
}

#[test]
fn a_restored_file_or_folder_takes_its_history_back_from_where_it_was_misfiled() {
    run_plain_and_encrypted(
        r#"mkdir m/{ann,bob,eve}; for name in ann/contract bob/kept bob/will; do echo draft $name > m/$name; done; first=$(take)
        echo signed > m/ann/contract; rm m/bob/will; good=$(take)
        mv m/bob m/eve/; wizefs sync; wizefs restore s --at $good --delete; wizefs list s/bob --deleted | says will
        mv m/ann/contract m/eve/; wizefs sync; wizefs restore s/ann --at $good

        rm -r m/eve; wizefs forget --content s/eve -y
        for name in ann/contract bob/will; do wizefs get $name s - --at $first | says draft; done
        mv m/bob m/robert; wizefs forget --content s/ann -y; wizefs forget --content s/robert -y
        for name in ann/contract bob/will; do never 14 wizefs get $name s - --at $first; done"#,
    );
}

#[test]
fn forget_takes_the_swap_file_of_an_earlier_name_only_from_the_time_of_its_document() {
    run_plain_and_encrypted(
        r#"mkdir m/{ann,bob,drafts}
        for name in ann bob; do
            echo typed $name > m/drafts/.new.swp; typed="${typed:-} $(take)"; echo $name > m/drafts/new; rm m/drafts/.new.swp; wizefs sync
            mv m/drafts/new m/$name/; wizefs sync
        done
        wizefs forget --content s/ann -y; set -- $typed
        never 14 wizefs get drafts/.new.swp s - --at $1; wizefs get drafts/.new.swp s - --at $2 | says bob"#,
    );
}

#[test]
fn a_folder_has_nothing_of_another_that_had_its_name_or_has_passed_through() {
    run(
        PLAIN,
        r#"for name in bob ann; do mkdir m/new; echo $name > m/new/contract; wizefs sync; mv m/new m/$name; wizefs sync; done
        never 11 wizefs restore s/ann/contract; [ $(wizefs versions s/ann/contract --json | wc -l) = 1 ]

        echo 1 > m/bob/divorce; wizefs note s/bob/divorce 'A secret'; mv m/bob m/ann/; wizefs sync; mv m/ann/bob m/; wizefs sync
        echo 2 > m/ann/scan; wizefs sync; mv m/ann/scan m/bob/; wizefs note s/bob/scan 'Another secret'
        mv m/bob m/robert; mkdir m/bob; echo 3 > m/bob/lease; wizefs key > key
        for name in ann bob; do wizefs export s/$name $name; wizefs verify $name --export --policy key; done
        never 1 grep -rE 'divorce|secret' ann bob"#,
    );
}

#[test]
fn a_folder_that_is_moved_into_the_place_of_another_gets_nothing_of_it() {
    run_plain_and_encrypted(
        r#"for class in 7 8 9; do mkdir -p m/$class/max; echo $class > m/$class/max/report; echo $class > m/$class/max/only$class; first=$(take); done
        rm m/7/max/only7; rm -r m/9; mv m/8 m/9; mv m/7 m/8; wizefs sync; wizefs versions s/8/max/only7

        wizefs restore s/8/max/report --dry-run 2>&1 | says 'another file.*was called s/7/max/report'
        never 11 wizefs restore s/9 --deleted; [ ! -e m/9/max/only9 ]
        wizefs restore s/8 --at $first --dry-run 2>&1 | says 'was called s/7'; wizefs export s/8 past --at $first 2>&1 | says 'was called s/7'
        wizefs export s/9 package; never 1 grep -r only9 package
        curl -fsS --unix-socket root/node.sock -X POST "http://localhost/v1/buckets/s/restore/8?at=$first&follow=true"; has m/8/max/only7 7

        wizefs forget --content s/9/max -y | says 'stays .*only9.*same name'; wizefs get 9/max/only9 s - --at $first | says 9
        mv m/9 m/aside; wizefs forget --content s/9/max -y; never 14 wizefs get 9/max/only9 s - --at $first"#,
    );
}

#[test]
fn a_restored_folder_has_the_versions_and_the_deleted_files_of_the_lost_one() {
    run_plain_and_encrypted(
        r#"mkdir m/{ben,cat,dan}; for name in ben/kept ben/medical cat/own dan/report; do echo 1 $name > m/$name; done; first=$(take)
        echo 2 > m/dan/report; rm m/ben/medical; echo 2 > m/ben/kept; echo > m/other; wizefs sync; rm -r m/ben; wizefs restore s/ben; mv m/ben m/benjamin
        wizefs list s/benjamin --deleted | says medical; wizefs forget --content s/benjamin -y; never 14 wizefs get ben/medical s - --at $first

        mv m/dan m/cat/; wizefs sync; wizefs restore s/dan; rm -r m/cat/dan; wizefs forget --content s/cat -y
        wizefs get dan/report s - --at $first | says 1; wizefs export s/cat package; never 1 grep -r ,dan/report package

        mv m/other m/renamed; echo saved > m/renamed; wizefs sync; wizefs restore s/other"#,
    );
}

#[test]
fn an_erasure_takes_the_saves_of_word_for_mac_and_those_in_late_backups() {
    run_plain_and_encrypted(
        r#"mac() { mkdir $1.sb-{1,2}; echo $2 > $1.sb-1/.~WRD0000; mv $1 $1.sb-2/.~WRL0001; mv $1.sb-1/.~WRD0000 $1; rm -r $1.sb-*; wizefs sync; }
        mkdir m/client; echo first > m/brief; first=$(take); mac m/brief second; second=$(take)
        mv m/brief m/~WRL0001.tmp; echo third > m/brief; wizefs sync; mv m/brief m/client; wizefs sync; rm m/~WRL0001.tmp

        wizefs list s --deleted | never 1 grep WRL
        rm -r m/client; wizefs forget --content s/client --yes
        for at in $first $second; do never 14 wizefs get brief s - --at $at; done"#,
    );
}

#[test]
fn an_erased_move_names_the_path_that_still_has_the_content() {
    run(
        PLAIN,
        r#"echo secret > m/scan; wizefs sync; mv m/scan m/filed; wizefs sync; rm m/filed; wizefs sync
        wizefs forget $(wizefs log s --json | grep '"rename"' | field txid) --yes 2>&1 | says 'content stays: s/scan'"#,
    );
}

#[test]
fn an_erased_attribute_leaves_the_files_of_the_ledger() {
    run(
        PLAIN,
        r#"echo text > m/f; setfattr -n user.comment -v SECRETstream m/f; take; grep -rl SECRETstream root/ledger
        rm m/f; take; wizefs forget --content s/f --yes; never 1 grep -rl SECRETstream root"#,
    );
}
