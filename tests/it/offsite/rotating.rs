//! Several stores, of which two take turns at one place.

use super::{DECRYPTED, offsite};
use crate::root::TestRoot;

/// `swap` exchanges `store` and `drawer`. `save NAME` puts a new content, which is also in the file NAME.
const HELPERS: &str = "swap() { mv store hand; mv drawer store; mv hand drawer; }
    save() { noise ${2:-20K} $1$(date +%N) > $1; wizefs put $1 docs; }
    bytes() { du -sb $1/packs | cut -f1; }";

/// The store `one` is in the drawer with docs/a, and `two` is connected. No node runs.
fn with_two_disks() -> TestRoot {
    let root = TestRoot::new().with_clock();
    root.shell(&format!(
        "{HELPERS}; wizefs create docs; save a
        wizefs offsite add store --as one --away 14d --recovery rescue; wizefs sync --offsite; mv store drawer
        wizefs offsite add store --as two --away 14d; wizefs sync --offsite; wizefs stop"
    ));
    root
}

#[track_caller]
fn run(root: &TestRoot, script: &str) {
    root.shell(&format!("{HELPERS}; {DECRYPTED}\n{script}"));
}

#[test]
fn each_disk_is_a_complete_backup_and_a_swap_sends_only_the_changes() {
    let root = with_two_disks();
    run(
        &root,
        "wizefs node; wizefs bucket versions docs --space 1M --yes; save big 6M; wizefs sync --offsite; swap; wizefs sync --offsite
        for name in b c d; do
            save $name 100K; wizefs sync --offsite; swap; before=$(bytes store); wizefs sync --offsite 2>&1 | grep 'is away'
            test $(($(bytes store) - before)) -lt 130000; wizefs problems
            rm -rf back; wizefs offsite rescue rescue docs --to back; for file in a big $name; do cmp $file back/$file; done
        done
        wizefs offsite check --read; swap; wizefs offsite check --read; wizefs problems",
    );
    let stores = offsite(&root)["stores"].clone();
    assert_eq!((&stores[0]["name"], &stores[0]["away"]), (&"one".into(), &(14 * 86_400).into()));
    assert_ne!(stores[0]["connected"], stores[1]["connected"]);
}

#[test]
fn a_disk_in_the_drawer_is_a_problem_only_after_its_time_and_no_disk_after_an_hour() {
    run(
        &with_two_disks(),
        "wizefs node; wizefs sync --offsite; advance 13 days; wizefs problems
        advance 2 days; never 1 wizefs problems | grep 'offsite one: .* has the store two now'
        swap; advance 300 seconds; wizefs problems

        mv store shelf; save b; never 60 wizefs sync --offsite; wizefs problems
        advance 7300 seconds; never 1 wizefs problems | grep 'changes have waited 2 hours'
        mv shelf store; advance 300 seconds; wizefs problems",
    );
}

#[test]
fn a_store_needs_its_own_place_and_a_name_to_be_changed_or_removed() {
    run(
        &with_two_disks(),
        "never 23 wizefs offsite add store --as three 2> said; grep 'has the store two' said
        never 23 wizefs offsite add third; never 2 wizefs offsite add third --as 'a b'; test ! -e third
        wizefs offsite add store --keep 365 --yes; wizefs offsite | grep -c 'versions for 365 days' | grep -x 1
        never 2 wizefs offsite remove 2> said; grep 'one.*two' said

        wizefs offsite remove one; wizefs sync --offsite; wizefs offsite check --read; wizefs problems
        wizefs offsite add third --as three --recovery rescue; grep '^# also: .*/store$' rescue; wizefs sync --offsite
        wizefs offsite remove two; wizefs offsite remove; test ! -e root/offsite",
    );
}

#[test]
fn a_disk_that_has_missed_an_erasure_keeps_the_data_for_a_week_after_its_return() {
    run(
        &with_two_disks(),
        "for name in x y; do echo secret-$name > $name; wizefs put $name docs; done; wizefs sync --offsite; swap; wizefs sync --offsite
        then=$(date +%FT%T.%N); wizefs put a docs/x; wizefs put a docs/y
        has() { decrypted > all; grep -qa secret-$1 all; }
        wizefs forget --yes --content docs/x 2>&1 | grep 'store two is away, and may still have'; never 1 has x

        swap; wizefs node; wizefs sync --offsite; has x; never 1 wizefs problems | grep 'were erased while the offsite store two was away'
        wizefs get x docs - --at $then | cmp - x
        advance 6 days; has x; advance 2 days; never 1 has x; has y; wizefs problems; never 14 wizefs get x docs - --at $then

        wizefs forget --yes --content docs/y; swap; wizefs sync --offsite; has y
        wizefs offsite prune --dry-run | grep 'would delete .* of docs'; has y
        wizefs offsite prune --yes; never 1 has y; wizefs problems; wizefs offsite check --read",
    );
}

#[test]
fn an_earlier_notice_does_not_count_for_a_later_erasure() {
    run(
        &with_two_disks(),
        "for name in x y; do echo secret-$name > $name; wizefs put $name docs; wizefs put a docs/$name; done
        wizefs node; wizefs sync --offsite; swap; wizefs sync --offsite
        wizefs forget --yes --content docs/x; swap; wizefs sync --offsite; swap; wizefs sync --offsite; advance 8 days

        wizefs forget --yes --content docs/y; swap; wizefs sync --offsite; decrypted > all; grep -qa secret-y all
        never 1 wizefs problems | grep 'were erased while the offsite store two was away'",
    );
}

#[test]
fn a_disk_in_the_drawer_gets_no_shorter_retention() {
    run(
        &with_two_disks(),
        "never 60 wizefs offsite add store --as one --keep 1 --yes; wizefs offsite add store --as one --away 30d
        wizefs offsite add store --as two --keep 1 --yes; wizefs stop; swap; wizefs offsite add store --as two --keep 365 --yes",
    );
}

#[test]
fn a_store_whose_last_upload_was_a_base_counts_as_the_newest() {
    run(
        &with_two_disks(),
        "save b; wizefs sync --offsite; mv store shelf; save c
        wizefs offsite add third --as three --recovery rescue; wizefs sync --offsite; wizefs stop; mv shelf store; rm -r root
        wizefs offsite rescue rescue; wizefs get c docs - | cmp - c",
    );
}

#[test]
fn a_hold_saves_what_an_intruder_has_erased_from_the_disk_that_returns() {
    run(
        &with_two_disks(),
        "wizefs sync --offsite; then=$(date +%FT%T.%N); cp a original; save a
        wizefs forget --yes --content docs; swap
        wizefs node; wizefs sync --offsite; wizefs bucket hold docs attack; advance 10 days; wizefs sync --offsite
        wizefs get a docs - --at $then | cmp - original

        wizefs bucket hold docs --end --yes; advance 6 days; wizefs sync --offsite; wizefs get a docs - --at $then | cmp - original
        never 1 wizefs problems | grep 'were erased while'",
    );
}

#[test]
fn a_hold_by_id_saves_an_erased_bucket_whose_name_is_in_use() {
    run(
        &with_two_disks(),
        "wizefs sync --offsite
        wizefs delete docs
        wizefs bucket erase docs --yes
        wizefs create docs
        swap
        wizefs node
        wizefs sync --offsite
        never 1 wizefs problems > said 2>&1
        id=$(grep -oP '[0-9a-f]+(?= .the deleted docs)' said)
        step=$(grep -o -- '--step [0-9]*' said)
        wizefs bucket hold $id attack
        advance 10 days
        wizefs sync --offsite
        wizefs offsite rescue rescue docs --from store $step --to back
        cmp a back/a",
    );
}

#[test]
fn a_disk_that_returns_keeps_its_ledger_from_before_the_erasure_of_transactions() {
    run(
        &with_two_disks(),
        r#"wizefs sync --offsite; cp a original; wizefs remove a docs; save b; wizefs sync --offsite
        for txid in $(wizefs log docs/a --json | grep -o '"txid":"[0-9a-f]*' | cut -d'"' -f4); do wizefs forget --yes $txid; done
        swap; wizefs node; wizefs sync --offsite; save c; wizefs sync --offsite
        step=$(never 1 wizefs problems 2>&1 | grep -o 'offsite rescue FILE --from .*/store --step [0-9]*' | grep -o '[0-9]*$')

        never 11 wizefs offsite rescue rescue docs/a --to none
        wizefs offsite rescue rescue docs --from store --step $step --to back; cmp original back/a
        wizefs stop; wizefs --root new offsite rescue rescue --from store --step $step; wizefs --root new get a docs - | cmp - original
        never 13 wizefs --root new sync --offsite 2> said; grep 'is from the step' said
        wizefs --root new offsite add store --take-over --force --yes; wizefs --root new sync --offsite; wizefs --root new stop
        never 14 wizefs offsite rescue rescue docs --from store --step 999 --to none"#,
    );
}

#[test]
fn the_days_in_the_drawer_do_not_count_for_a_notice_and_its_step_stays() {
    run(
        &with_two_disks(),
        "for name in x y; do echo secret-$name > $name; wizefs put $name docs; wizefs put a docs/$name; done
        wizefs node; wizefs sync --offsite; swap; wizefs sync --offsite
        step() { never 1 wizefs problems 2>&1 | grep -o -- '--step [0-9]*'; }
        wizefs forget --yes --content docs/x; swap; wizefs sync --offsite; step > first

        swap; wizefs sync --offsite; advance 10 days; swap; wizefs sync --offsite; decrypted > all; grep -qa secret-x all
        swap; wizefs sync --offsite; wizefs forget --yes --content docs/y; swap; wizefs sync --offsite; step | cmp - first
        mv store moved; wizefs offsite add moved --as two; step | cmp - first; mv moved store; wizefs offsite add store --as two
        : a round may have missed it during the move, and the next one ends that absence
        wizefs sync --offsite

        advance 604200 seconds; wizefs sync --offsite; decrypted > all; never 1 grep -qa secret- all",
    );
}

#[test]
fn the_deletion_of_a_bucket_does_not_bypass_the_notice() {
    run(
        &with_two_disks(),
        r#"wizefs sync --offsite; cp a original; wizefs remove a docs; wizefs sync --offsite
        for txid in $(wizefs log docs/a --json | grep -o '"txid":"[0-9a-f]*' | cut -d'"' -f4); do wizefs forget --yes $txid; done
        wizefs delete docs --yes; wizefs bucket erase docs --yes; swap; wizefs node; wizefs sync --offsite; wizefs sync --offsite
        step=$(never 1 wizefs problems 2>&1 | grep -o -- '--step [0-9]*')
        day=$(never 1 wizefs problems 2>&1 | grep -oP 'deletes them from \K[0-9-]+'); [[ $day > $(date -d '5 days' +%F) ]]
        wizefs offsite rescue rescue docs --from store $step --to back; cmp original back/a
        advance 8 days; wizefs sync --offsite; wizefs problems; never 14 wizefs offsite rescue rescue docs --from store $step --to none"#,
    );
}

#[test]
fn an_unknown_disk_stops_none_of_the_known_ones() {
    run(
        &with_two_disks(),
        "swap; wizefs sync --offsite; mv store old; wizefs offsite add store --as three --away 14d
        for name in b c d e; do save $name; wizefs sync --offsite; done; wizefs stop; rm -r root; mv store stranger; mv old store

        wizefs offsite rescue rescue; mv store old; mv stranger store; never 13 wizefs sync --offsite 2> said; grep 'may be newer' said
        mv store stranger; mv old store; wizefs sync --offsite; swap; wizefs sync --offsite; wizefs problems",
    );
}

#[test]
fn a_rescued_root_continues_the_notice_of_its_store() {
    run(
        &with_two_disks(),
        "echo secret-x > x; wizefs put x docs; wizefs sync --offsite; swap; wizefs sync --offsite
        wizefs put a docs/x; wizefs forget --yes --content docs/x; swap; wizefs sync --offsite; rm -r root

        wizefs offsite rescue rescue; wizefs sync --offsite; never 1 wizefs problems 2>&1 | grep 'rescue FILE .* --step'
        decrypted > all; grep -qa secret-x all; advance 8 days; decrypted > all; never 1 grep -qa secret-x all; wizefs problems",
    );
}

#[test]
fn a_disk_that_was_removed_is_not_taken_for_another_writer_and_can_be_added_again() {
    run(
        &with_two_disks(),
        "for name in b c d; do save $name; wizefs sync --offsite; done
        wizefs node; wizefs offsite remove two; advance 300 seconds; wizefs problems
        never 60 wizefs sync --offsite 2> said; grep 'has a store that was removed' said

        swap; wizefs sync --offsite; wizefs stop; rm -r root; wizefs offsite rescue rescue
        swap; never 60 wizefs sync --offsite; wizefs offsite add store --as two --away 14d --take-over; wizefs sync --offsite
        swap; wizefs sync --offsite; wizefs problems",
    );
}

#[test]
fn a_new_disk_gets_the_old_versions_of_one_that_is_never_there_with_it() {
    run(
        &with_two_disks(),
        "wizefs sync --offsite; then=$(date +%FT%T.%N); cp a original; save a; wizefs sync --offsite
        wizefs bucket versions docs --days 1 --yes; wizefs node; for day in 1 2 3; do advance 1 days; done
        wizefs stop; rm -r root; wizefs offsite rescue rescue

        wizefs offsite remove one --force; mv drawer lost; mv store drawer; wizefs offsite add store --as three --away 14d
        wizefs sync --offsite; wizefs offsite | grep 'lacks    20.. KiB of versions'
        swap; advance 2 days; swap; advance 2 days; wizefs offsite > said; never 1 grep lacks said
        wizefs offsite rescue rescue docs --at $then --to back; cmp original back/a",
    );
}

#[test]
fn a_rescued_root_fetches_the_recent_versions_also_if_two_stores_have_them() {
    run(
        &with_two_disks(),
        "wizefs sync --offsite; then=$(date +%FT%T.%N); cp a original; save a; wizefs sync --offsite; swap; wizefs sync --offsite
        rm -r root; wizefs offsite rescue rescue; wizefs problems; wizefs status | grep 'two (away)   has nothing that this root has seen'
        swap; wizefs sync --offsite; advance 2 days; mv store shelf; wizefs restore docs --at $then --to back; cmp original back/a",
    );
}

#[test]
fn a_rescue_takes_the_newest_store_and_continues_the_others_without_sending_them_again() {
    run(
        &with_two_disks(),
        "wizefs offsite add third --as three --recovery rescue; save big 2M; wizefs sync --offsite; swap; wizefs sync --offsite
        mv store shelf; save b; wizefs sync --offsite; wizefs stop; mv shelf store; rm -r root

        wizefs offsite rescue rescue 2> said; grep 'backs up to .*/third' said; grep 'store is not used' said
        wizefs get b docs - | cmp - b
        for turn in 1 2; do
            before=$(bytes store); save c; wizefs sync --offsite; test $(($(bytes store) - before)) -lt 100000
            rm -rf back; wizefs offsite rescue rescue docs --from store --to back; for file in a b c big; do cmp $file back/$file; done
            wizefs offsite check --read; swap
        done
        wizefs sync --offsite; wizefs problems",
    );
}

#[test]
fn a_root_from_an_older_disk_leaves_the_newer_one_alone() {
    run(
        &with_two_disks(),
        "swap; wizefs sync --offsite; swap; save b; wizefs sync --offsite
        rm -r root; swap; wizefs offsite rescue rescue; never 11 wizefs get b docs -
        swap; find store -type f | sort > before; never 13 wizefs sync --offsite 2> said; grep 'two: .*older than its store' said
        find store -type f | sort | cmp - before; swap; wizefs sync --offsite",
    );
}

#[test]
fn a_root_writes_nothing_to_a_disk_that_was_added_after_its_backup() {
    run(
        &with_two_disks(),
        "save b; wizefs sync --offsite; rm -r root; swap; wizefs offsite rescue rescue
        for name in c d e f g; do save $name; wizefs sync --offsite; done

        swap; find store -type f | sort > before; never 13 wizefs offsite check; save h; never 13 wizefs sync --offsite
        find store -type f | sort | cmp - before; swap; wizefs sync --offsite",
    );
}

#[test]
fn a_version_comes_from_whichever_store_is_there_and_a_new_store_gets_it_too() {
    run(
        &with_two_disks(),
        "wizefs sync --offsite; then=$(date +%FT%T.%N); cp a original; save a; wizefs sync --offsite; rm root/versions/*/0*
        for turn in 1 2; do wizefs get a docs - --at $then | cmp - original; swap; done; wizefs offsite check --read

        wizefs offsite add third --as three; wizefs sync --offsite
        wizefs offsite rescue rescue docs/a --at $then --from third --to back; cmp original back/a",
    );
}

#[test]
fn the_first_recovery_file_finds_a_newer_store_that_it_does_not_name() {
    run(
        &TestRoot::new(),
        r#"wizefs create docs; save a; wizefs offsite add store --away 14d --recovery rescue
        wizefs offsite add second --as two; wizefs sync --offsite; save b; wizefs sync --offsite
        mv store drawer; save c; wizefs sync --offsite; wizefs stop; mv drawer store
        never 1 grep second rescue

        wizefs --root new offsite rescue rescue; wizefs --root new stop
        wizefs --root new get c docs - | cmp - c"#,
    );
}
