//! A database comes back with a journal of the same moment, or without a tick.

use super::{ENCRYPTED, PLAIN, run};

/// The snapshot has `first` in both files. Then the database is saved, while its journal is overwritten and stays open.
const BUSY: &str = r#"mkdir m/app; echo first | tee m/app/db > m/app/db-wal; at=$(take)
    exec 7<> m/app/db-wal; python3 -c '
import os
while True: os.pwrite(7, b"later", 0); open("begun", "w")' & writer=$!; exec 7>&-
    trap "kill $writer || true" EXIT; eventually test -e begun
    echo later > m/app/db; saved() { wizefs log s/app/db --json | field txid > puts; [ $(wc -l < puts) -gt 1 ]; }; eventually saved
    are_alike() { cmp m/app/db m/app/db-wal; }
"#;

#[test]
#[ignore = "long"]
fn campaign_a_busy_database_that_was_deleted_comes_back_from_one_moment() {
    for kind in [PLAIN, ENCRYPTED] {
        for options in ["s --deleted", "s/app", "s --at $at --by $(id -un)"] {
            run(kind, &format!("{BUSY} rm -r m/app; kill $writer; wizefs restore {options}; are_alike"));
        }
    }
}

#[test]
fn a_repair_brings_a_busy_database_back_from_one_moment() {
    let script = "kill_node; mv data gone; mkdir data
        wizefs mount s m --new-backing; wizefs repair s; are_alike; wizefs verify s";
    run(
        PLAIN,
        &format!(
            "wizefs unmount s; wizefs delete s --yes; mkdir data; wizefs create s --from data; up m; {BUSY} {script}"
        ),
    );
}
