//! The disk fails to read or to sync.

use crate::failing_disk::library;
use crate::root::TestRoot;
use crate::snapshots::{PLAIN, in_bucket};

/// While the file `failing` exists, the call that it names fails on paths that contain `part`.
fn run(part: &str, script: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    let preload = library(&root, "failing_disk.c");
    let variables = format!("LD_PRELOAD={} FAILING=$PWD/failing FAILING_PATH={part}", preload.display());
    root.shell(&format!("export {variables}; {}", in_bucket(PLAIN, script)));
}

#[test]
fn a_passing_read_error_loses_no_version() {
    for backup in ["true", "wizefs offsite add store --recovery rescue; wizefs sync --offsite"] {
        let script = format!(
            "echo first | tee m/f > m/g; at=$(take); echo other > m/g; echo second > m/f; take; {backup}
            echo pread 5 > failing; if wizefs verify --versions; then exit 1; fi; rm failing
            wizefs verify --versions; wizefs forget --content s/g --yes; wizefs get f s - --at $at | grep first"
        );
        run("/versions/", &script);
    }
}

#[test]
fn a_backup_fails_if_the_packs_cannot_be_synced() {
    run(
        "/outbox/",
        "wizefs offsite add store --recovery rescue; wizefs sync --offsite; echo fdatasync 5 > failing; echo text > m/f
        if wizefs sync --offsite; then exit 1; fi
        rm failing; wizefs sync --offsite; wizefs offsite rescue rescue s/f --to back; grep text back/f",
    );
}

#[test]
fn a_written_file_that_cannot_be_read_is_damaged() {
    run(
        "/data/books",
        "noise 100K > good; cp good m/books; take; echo pread 5 > failing; echo later >> m/books
        eventually never 26 wizefs verify; never 26 wizefs repair s 2>&1 | says 'wizefs repair s/books'
        # The new file is unreadable too, until the error ends.
        never 26 wizefs repair s/books; rm failing; cmp good m/books; wizefs verify",
    );
}

#[test]
fn a_database_that_was_not_captured_gets_no_tick() {
    run(
        "/data/books",
        "noise 100K > m/books; echo journal > m/books-wal; take; echo pread 5 > failing; exec 7>> m/books; echo later >&7; at=$(take)
        wizefs restore s --at $at --to back &> said; says 'journal.*: books-wal' < said; never 1 grep ✓ said",
    );
}

#[test]
fn a_lost_file_that_was_not_captured_returns_to_its_last_version() {
    run(
        "/data/books",
        "wizefs unmount s; wizefs delete s --yes; mkdir data; wizefs create s --from data; up m
        noise 100K > good; cp good m/books; take; echo pread 5 > failing; exec 7>> m/books; echo later >&7; take
        kill_node; exec 7>&-; rm failing; mv data gone; mkdir data; wizefs mount s m --new-backing
        wizefs repair s 2>&1 | says 'an earlier version'; wizefs get books s - | cmp good",
    );
}
