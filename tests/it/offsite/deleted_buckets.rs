//! While a deleted bucket is kept, it is backed up and comes back like any other.

use super::with_store;
use crate::root::TestRoot;

const NOT_KEPT: i32 = 14;

#[test]
fn last_files_that_are_no_versions_reach_a_backup_that_was_away() {
    with_store().shell(
        "wizefs bucket versions docs --space 1M --yes
        mv store away
        noise 3M > photo
        wizefs put photo docs
        wizefs delete docs
        mv away store
        wizefs sync --offsite
        rm -r root
        wizefs offsite rescue rescue
        wizefs undelete docs
        wizefs get photo docs - | cmp - photo",
    );
}

#[test]
fn buckets_without_versions_that_were_deleted_before_the_first_backup_are_backed_up() {
    TestRoot::new().shell(
        "noise 300K > letter
        echo horse > pass
        zip -q plain.zip letter
        zip -q -P horse pay.zip letter
        wizefs create docs --versions off
        wizefs put letter docs
        wizefs create live.zip --versions off
        wizefs put letter live.zip
        wizefs create plain --kind zip --from plain.zip
        wizefs create pay --kind zip --from pay.zip --passfile pass
        for bucket in docs live.zip plain pay; do wizefs delete $bucket; done
        wizefs offsite add store --recovery rescue
        wizefs sync --offsite
        for bucket in docs live.zip plain pay; do wizefs offsite rescue rescue $bucket --to back-$bucket; done
        for bucket in docs live.zip plain; do cmp letter back-$bucket/letter; done
        cmp pay.zip back-pay/pay.zip",
    );
}

#[test]
fn a_backup_that_lacks_last_files_is_incomplete_until_it_has_them() {
    TestRoot::new().shell(&format!(
        "mkdir papers
        echo letter > papers/a
        wizefs create docs --from papers --versions off
        wizefs delete docs
        mv papers away
        wizefs offsite add store --recovery rescue
        never {NOT_KEPT} wizefs sync --offsite
        never 1 wizefs problems --json > problems
        grep backup-incomplete problems
        grep 'the deleted docs: 1 file' problems
        mv away papers
        wizefs sync --offsite"
    ));
}

#[test]
fn after_a_rescue_a_deleted_archive_with_a_passphrase_stays_and_reaches_another_backup() {
    with_store().shell(&format!(
        "echo salary > pay
        echo horse > pass
        zip -qm -P horse pay.zip pay
        wizefs create pay --kind zip --from pay.zip --passfile pass
        wizefs delete pay
        wizefs sync --offsite
        rm -r root
        wizefs offsite rescue rescue
        wizefs sync --offsite
        wizefs list --deleted | grep pay

        never {NOT_KEPT} wizefs undelete pay 2> said
        wizefs $(grep -o 'offsite rescue .* DIR' said | sed s/RECOVERY-FILE/rescue/)
        cmp pay.zip DIR/pay.zip

        wizefs offsite add second --as second
        wizefs sync --offsite
        wizefs offsite rescue rescue pay --from second --to back
        cmp pay.zip back/pay.zip"
    ));
}

#[test]
fn a_backup_gives_a_deleted_bucket_30_days_which_outlast_its_removal() {
    TestRoot::new().with_clock().shell(
        "wizefs node
        wizefs create docs
        wizefs bucket versions docs --days 1 --yes
        wizefs delete docs --dry-run | grep 'for 1 day'
        wizefs offsite add store --recovery rescue
        wizefs delete docs --dry-run | grep 'for 30 days'
        wizefs delete docs 2>&1 | grep 'for 30 days'
        wizefs offsite remove
        for _ in 1 2 3 4; do
            advance 1 days
            wizefs sync
        done
        wizefs undelete docs
        wizefs delete docs 2>&1 | grep 'for 1 day'",
    );
}

#[test]
fn the_removal_of_a_backup_fetches_the_last_files_that_only_it_has() {
    with_store().shell(
        "wizefs delete docs
        wizefs sync --offsite
        rm -r root
        wizefs offsite rescue rescue
        wizefs offsite remove
        wizefs undelete docs
        wizefs get a docs - | cmp - a",
    );
}
