//! Stores and folders that are attached again.

use super::{drill, with_store};
use crate::agreement::eventually;
use crate::root::TestRoot;

#[test]
fn a_store_is_continued_after_a_move_from_an_old_copy_and_after_another_writer() {
    let root = with_store();
    root.shell(
        "save() { echo $1 > $1; wizefs put $1 docs; wizefs sync --offsite; wizefs offsite check --read; }
        cp -a store old; save b; mv store moved; wizefs offsite add moved; save c
        wizefs offsite add old; save d; wizefs offsite add moved --recovery rescue; save e
        wizefs --root other offsite rescue rescue; wizefs --root other sync --offsite; wizefs --root other stop
        never 13 wizefs sync --offsite; never 13 wizefs offsite add moved; wizefs offsite add moved --take-over; save f
        never 13 wizefs --root other sync --offsite
        wizefs offsite remove; mv moved store; wizefs offsite add store --recovery rescue --take-over; save g; wizefs stop",
    );
    assert_eq!(drill(&root, 0).0.run("status --json").json()["buckets"][0]["files"], 7);
}

#[test]
fn versions_that_only_the_store_has_are_not_lost_by_a_change_of_the_store() {
    with_store().shell(
        "cp -a store old; wizefs bucket versions docs --space 3M --yes
        for n in 1 2 3 4; do noise 1M $n > $n; wizefs put $n docs/big; wizefs sync --offsite; date +%FT%T.%N > time$n; done
        never 14 wizefs offsite add old; wizefs bucket versions docs --space 1G --yes; wizefs offsite remove --force
        never 14 wizefs get big docs - --at $(cat time1)
        wizefs offsite add store --recovery rescue --take-over; wizefs offsite check
        wizefs get big docs - --at $(cat time1) | cmp - 1",
    );
}

#[test]
fn a_surviving_folder_is_used_again_and_an_outdated_copy_is_not() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "mkdir -p papers/sub; for name in a b sub/c; do echo $name > papers/$name; done; ln -s a papers/link; ln papers/b papers/hard
        cp -a papers outdated; touch -d 2020-01-01 outdated/a; echo later > papers/a
        wizefs create docs --from papers; wizefs offsite add store --recovery rescue
        burn() { wizefs sync --offsite; wizefs stop; rm -r root; }
        burn; wizefs offsite rescue rescue 2>&1 | grep 'all match'; wizefs verify
        wizefs mount docs --in-place; mv papers/sub papers/dir; echo more >> papers/b; rm papers/link; wizefs sync; wizefs verify
        wizefs log --json > log; never 1 grep foreign log
        burn; echo newer > papers/dir/c; echo new > papers/d; rm papers/hard; wizefs offsite rescue rescue 2>&1 | grep '3 changes'
        wizefs accept docs --all; wizefs verify
        burn; mv papers newest; mv outdated papers; wizefs offsite rescue rescue; diff -r newest root/buckets/docs/data; grep -x a papers/a",
    );
}

#[test]
fn a_private_folder_above_an_adopted_one_comes_back_private() {
    with_store().shell(
        "mkdir -p home/papers; cp a home/papers; chmod 700 home; wizefs create more --from home/papers; wizefs sync --offsite
        rm -r root home; wizefs offsite rescue rescue; cmp a home/papers/a; test $(stat -c %a home) = 700
        wizefs stop; rm -r root home; mkdir home; wizefs offsite rescue rescue; test $(stat -c %a home/papers) = 700",
    );
}

#[test]
fn a_folder_that_was_made_private_outside_wizefs_comes_back_private() {
    with_store().shell(
        "mkdir -p papers/hr; cp a papers/hr; wizefs create more --from papers; wizefs sync --offsite
        chmod 700 papers/hr; echo secret > papers/hr/pay
        is_sent() { never 14 wizefs sync --offsite && wizefs versions more/hr/pay; }; eventually is_sent
        rm -r root papers; wizefs offsite rescue rescue more --to back; wizefs offsite rescue rescue
        for folder in back/hr papers/hr; do grep secret $folder/pay; test $(stat -c %a $folder) = 700; done
        wizefs offsite rescue rescue more/hr/pay --to part; test $(stat -c %a part) = 700",
    );
}

#[test]
fn a_rescue_names_a_missing_mountpoint() {
    or_skip!(TestRoot::with_fuse());
    with_store().shell(
        "mkdir -p srv/share; wizefs mount docs srv/share --at-start; wizefs sync --offsite; wizefs stop; rm -rf root srv
        wizefs offsite rescue rescue 2> said; eval \"$(grep -o 'mkdir -p .*' said)\"; cmp a srv/share/a",
    );
}

#[test]
fn an_acl_from_outside_wizefs_is_backed_up_and_a_copy_without_it_is_named() {
    with_store().shell(
        "mkdir -p papers/hr; cp a papers/hr; ln -s $PWD/a papers/link; wizefs create more --from papers; wizefs sync --offsite
        setfacl -m u:1500:--- papers/hr; wizefs sync --offsite; rm -r root
        wizefs --root trial offsite rescue rescue --trial 2>&1 | grep 'lead out of the trial.*more/link'
        getfacl -n trial/buckets/more/data/hr | grep 1500:---
        mv papers old; cp -r old papers; wizefs offsite rescue rescue 2>&1 | grep 'differ from the last snapshot: more/hr'",
    );
}

#[test]
fn a_folder_stays_closed_if_its_parent_was_made_again_without_its_acl() {
    with_store().shell(
        "mkdir -p hr/pay; cp a hr/pay; chmod 755 . hr hr/pay; setfacl -m u:1500:--- hr
        wizefs create pay --from hr/pay; wizefs sync --offsite

        rm -r root hr; wizefs offsite rescue rescue; getfacl -n hr | grep 1500:---; [ $(stat -c %a hr/pay) = 755 ]
        wizefs sync --offsite; wizefs stop; rm -r root hr; mkdir -m 755 hr
        wizefs offsite rescue rescue 2>&1 | grep 'hr/pay has fewer permissions'; [ $(stat -c %a hr/pay) = 700 ]",
    );
}

#[test]
fn the_status_does_not_vouch_for_the_versions_of_a_removed_store() {
    let root = with_store();
    root.shell(
        "wizefs node; wizefs bucket versions docs --space 3M --yes
        for n in 1 2 3 4; do noise 1M $n | wizefs put - docs/big; wizefs sync --offsite; done",
    );
    let complete_since =
        || root.run("status --json").expect(0).json()["buckets"][0]["versions"]["complete_since"].as_u64();
    eventually("the whole history", || complete_since() == Some(1));

    root.run("offsite remove --force").expect(0);
    assert_ne!(complete_since(), Some(1));
    eventually("a new count", || complete_since() > Some(1));
}

#[test]
fn a_folder_that_is_away_keeps_its_rights_in_the_backup() {
    with_store().shell(
        "mkdir -p hr/pay; cp a hr/pay; chmod 750 hr; chmod 755 hr/pay
        wizefs create pay --from hr/pay; wizefs sync --offsite

        mv hr away; mkdir -p hr/pay; chmod 777 hr hr/pay
        echo b | wizefs put - docs/b; never 11 wizefs sync --offsite
        rm -r root hr; wizefs offsite rescue rescue; wizefs get b docs -
        cmp a hr/pay/a; [ $(stat -c %a hr) = 750 ]; [ $(stat -c %a hr/pay) = 755 ]",
    );
}

#[test]
fn a_resumed_rescue_notices_what_has_happened_in_its_folders_as_root() {
    let root = with_store();
    or_skip!(crate::disk_full::disk(&root.outside().join("disk"), 16));
    root.shell(
        "mkdir disk/{one,two}; cp a disk/one; cp a disk/two; noise 6M > big; cp big disk/two
        for name in one two; do wizefs create $name --from disk/$name; done; wizefs sync --offsite
        rm -r root disk/{one,two}; noise 12M > disk/filler
        if wizefs offsite rescue rescue; then exit 1; fi
        rm -r disk/filler disk/one; echo later-work > disk/two/a
        never 14 wizefs offsite rescue rescue &> said; grep 'backing of one is missing' said; grep 'changed during the rescue' said
        grep -r later-work root/replaced; cmp big disk/two/big; wizefs verify two; wizefs stop",
    );
}

#[test]
fn an_old_copy_of_the_root_discards_the_newer_backup_only_by_force() {
    with_store().shell(
        "cp -a root old; wizefs bucket hold docs 'Case 17'; rm -r root; mv old root
        never 13 wizefs offsite add store --take-over 2> said; grep 'offsite rescue' said
        wizefs --root trial offsite rescue rescue --trial; wizefs --root trial bucket hold docs --json | grep 'Case 17'
        wizefs offsite add store --take-over --force --yes; wizefs sync --offsite",
    );
}

#[test]
fn the_old_machine_discards_the_saves_of_the_rescued_one_only_by_force_and_packages_say_so() {
    with_store().shell(
        "new() { wizefs --root new \"$@\"; }; new offsite rescue rescue; new put a docs/newer; new sync --offsite; new stop
        never 13 wizefs offsite add store --take-over
        wizefs offsite remove --force; never 13 wizefs offsite add store --recovery rescue --take-over
        wizefs offsite rescue rescue docs/newer --to back; cmp a back/newer

        wizefs offsite add store --recovery rescue --take-over --force --yes; wizefs export docs case.zip
        wizefs witness list --policy > keys; wizefs verify case.zip --export --policy keys &> said || true; grep 'another history' said",
    );
}

#[test]
fn an_old_copy_of_the_root_reports_itself_without_a_change() {
    with_store().shell(
        "wizefs node; wizefs sync --offsite; wizefs stop; cp -a root old; wizefs bucket hold docs 'Case 17'; rm -r root; mv old root; wizefs node
        is_reported() { never 1 wizefs problems --json | grep 'token removals'; }; eventually is_reported",
    );
}

#[test]
fn a_rescue_sets_invalid_settings_aside() {
    with_store().shell(
        "rm -f root/node.conf; wizefs node; wizefs offsite add store --every 1; wizefs sync --offsite; echo '{,}' > root/node.conf
        curl -fsS --unix-socket root/node.sock -T a http://localhost/v1/buckets/docs/files/newer
        eventually wizefs --root other offsite rescue rescue docs/newer --to back
        pid=$(cat root/node.lock); kill $pid; eventually has_ended $pid; rm -r root

        wizefs offsite rescue rescue 2>&1 | grep node.conf.invalid; wizefs verify docs",
    );
}

#[test]
fn damaged_settings_do_not_replace_those_in_the_store() {
    with_store().shell(
        r#"noise 30 | base32 > root/secret; chmod 600 root/secret; echo '{"token-file": "secret"}' > root/node.conf
        mkdir good; cp root/{secret,node.conf} good
        wizefs node; wizefs offsite add store --every 1; wizefs sync --offsite
        for damage in '{,}' '{"site-listen": "ofg"}'; do
            echo "$damage" > root/node.conf; name=newer${#damage}
            curl -fsS --unix-socket root/node.sock http://localhost/v1/problems | grep 'cannot start again'
            curl -fsS --unix-socket root/node.sock -T a http://localhost/v1/buckets/docs/files/$name
            eventually wizefs --root other offsite rescue rescue docs/$name --to $name
        done
        pid=$(cat root/node.lock); kill $pid; eventually has_ended $pid; rm -r root

        wizefs offsite rescue rescue; cmp good/node.conf root/node.conf; cmp good/secret root/secret"#,
    );
}

#[test]
fn damaged_tokens_keep_a_removal_that_the_store_has_missed() {
    with_store().shell(
        "wizefs user add ben --role read; wizefs sync --offsite; wizefs offsite remove
        wizefs user remove ben; cp root/user-tokens good; truncate -s 5M root/user-tokens
        wizefs offsite add store --take-over --recovery rescue; wizefs sync --offsite

        wizefs stop; rm -r root; wizefs offsite rescue rescue; cmp good root/user-tokens",
    );
}

#[test]
fn damaged_tokens_stay_out_of_the_store_without_their_copy_and_after_a_rescue() {
    with_store().shell(
        "wizefs user add ann --role read; wizefs sync --offsite; cp root/user-tokens good
        rm root/user-tokens.last-valid; echo garbage > root/user-tokens; wizefs sync --offsite
        rm -r root; wizefs offsite rescue rescue; cmp good root/user-tokens

        wizefs stop; echo garbage > root/user-tokens; wizefs wallet new spare; wizefs sync --offsite
        rm -r root; wizefs offsite rescue rescue; cmp good root/user-tokens",
    );
}

#[test]
fn damaged_tokens_are_reported_and_do_not_replace_those_in_the_store() {
    with_store().shell(
        "wizefs node; wizefs user add ann --role read; wizefs sync --offsite; cp root/user-tokens good
        truncate -s 9 root/user-tokens; echo later > b; wizefs put b docs; wizefs sync --offsite
        never 1 wizefs problems | grep 'no named token'

        # A new key causes a new base.
        wizefs wallet new spare; wizefs sync --offsite
        wizefs stop; rm -r root; wizefs offsite rescue rescue; cmp good root/user-tokens; wizefs get b docs - | cmp - b",
    );
}

#[test]
fn the_hint_for_a_damaged_key_of_the_store_resumes_the_backup() {
    with_store().shell(
        r#"truncate -s 9 root/offsite/recovery; wizefs node; echo later > b; wizefs put b docs
        never 2 wizefs sync --offsite 2> said; cp rescue FILE; eval "$(grep -o -m 1 'install [^;]*' said)"
        wizefs sync --offsite; wizefs offsite rescue rescue docs/b --to back; cmp b back/b"#,
    );
}
