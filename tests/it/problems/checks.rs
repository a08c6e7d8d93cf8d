//! The scheduled checks of files, versions and ledger.

use super::Office;
use crate::root::TestRoot;

#[test]
fn a_new_root_is_checked_every_30_days() {
    TestRoot::new().shell("wizefs create docs; wizefs problems; wizefs doctor > found; grep 'every 30 days' found");
}

#[test]
fn a_missing_disk_stops_no_other_check() {
    let office = Office::new();
    office.shell(
        "adopt; wizefs create work; wizefs put a work; wizefs stop
        mv disk away; rm root/buckets/{docs,work}/data/a; pass_days 31; wizefs node",
    );

    office.wait_for_problem("check-failed", "usb");
    office.wait_for_problem("files-differ", "docs");
    office.wait_for_problem("files-differ", "work");
    office.shell("never 26 wizefs verify > found; grep docs/a found; grep work/a found");
}

#[test]
fn a_hanging_disk_stops_no_other_check() {
    let office = Office::new();
    or_skip!(super::table::adopt_from_other_node(&office));
    office.shell(
        "wizefs create work; wizefs put a work; wizefs stop; rm root/buckets/work/data/a; wizefs node
        kill -STOP $(cat $other_root/node.lock); pass_days 31",
    );

    office.wait_for("the check of work", || {
        office.shell("truncate -s +600 clock");
        office.problem("files-differ", "work").is_some()
    });
    office.shell("kill -CONT $(cat $other_root/node.lock)");
}

#[test]
fn a_hanging_disk_stops_no_upload_of_other_buckets() {
    let office = Office::new();
    or_skip!(super::table::adopt_from_other_node(&office));
    // So a round begins before the node knows that the disk hangs.
    office.shell("wizefs offsite add store --recovery rescue --every 1; wizefs sync --offsite");
    office.shell("kill -STOP $(cat $other_root/node.lock)");

    office.shell("noise 1M > b; wizefs put b docs");
    office.wait_for("the upload", || !office.shell("find store -type f -size +900k").stdout.is_empty());
    office.wait_for_problem("bucket-hangs", "nas");
    office.shell("kill -CONT $(cat $other_root/node.lock)");
}

#[test]
fn the_page_cache_hides_no_damage_of_the_disk_as_root() {
    let office = Office::new();
    let disk =
        "truncate -s 16M image; mkdir disk; mkfs.ext4 -q image && mount -o loop image disk && echo mounted; true";
    if office.shell(disk).stdout.is_empty() {
        return skipped!("this test needs to mount a loop device");
    }

    office.shell(
        "echo a-needle > a; adopt; sync -f disk; cat disk/usb/a
        rot image $(grep -abo a-needle image | cut -d: -f1); pass_days 20; never 26 wizefs verify usb",
    );
    office.wait_for_problem("files-differ", "usb");
    office.shell("wizefs stop; umount disk");
}

#[test]
fn doctor_does_not_take_a_lost_ledger_for_a_new_root() {
    TestRoot::new().shell("wizefs create docs; rm -r root/ledger; never 1 wizefs doctor > found; grep 'is gone' found");
}

#[test]
fn an_unmount_locks_a_bucket_while_its_check_reads_a_large_file() {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    office.shell(
        "echo 'a long passphrase' > pass; wizefs create safe --encrypt --passfile pass --mount
        noise 1M > root/mnt/safe/large; wizefs sync; truncate -s 1T $(find root/buckets/safe/data -size +900k); pass_days 31",
    );

    let is_reading = "get /v1/buckets/safe/findings | grep 'checking.:{' || true";
    office.wait_for("the check", || !office.shell(is_reading).stdout.is_empty());
    office.shell("wizefs unmount safe; wizefs status --json | grep '\"locked\":true'");
}

#[test]
fn a_check_of_the_ledger_replaces_its_write_ahead_log_and_reads_its_manifest() {
    let office = Office::new();
    office.shell("rot $(ls root/ledger/*.log | tail -1) 200; wizefs integrity");
    office.root.kill_node();
    office.shell("wizefs node; wizefs get a docs got; rot root/ledger/MANIFEST-* 200; never 26 wizefs integrity");
}

#[test]
fn no_problem_has_the_name_of_an_encrypted_file() {
    or_skip!(TestRoot::with_fuse());
    let office = Office::new();
    // A file of so many holes is recorded without hashes, like one that never comes to rest.
    office.shell(
        "echo 'a long passphrase' > pass; wizefs create safe --encrypt --passfile pass --mount; add_store
        exec 3> root/mnt/safe/patient; truncate -s 1T root/mnt/safe/patient; wizefs sync --offsite 3>&- || true
        get /v1/problems > listed; grep 'being written' listed; never 1 grep patient listed root/node.log root/health.problems
        truncate -s 0 root/mnt/safe/patient",
    );
}

#[test]
fn each_check_finds_a_deleted_table_that_is_still_open() {
    Office::new()
        .shell("wizefs integrity; rm -f root/ledger/*.sst; never 26 wizefs integrity; never 26 wizefs integrity");
}
