//! Format numbers: a migration survives kills and failures, and newer data is refused.

use super::history::{CONTINUE_WITHOUT_UPLOADING_PACKS, READ_VERSIONS, ann};
use super::settings::{expect_settings, office};
use crate::offsite::is_killed_at;
use crate::root::TestRoot;
use crate::sweep::sample;
use rustix::fs::{FlockOperation, flock};
use serde_json::{Value, json};
use std::fs;
use wizefs_ledger::store::rocks::RocksStore;
use wizefs_ledger::store::{Batch, Column, Read, Store, SyncMode};

/// What makes the releases without a format number refuse `wizedb.conf`.
const NOTICE: &str = "\"mounted\": \"this data directory needs wizefs 0.4";

/// The hashes of the files in the data directory, without its lock and its log.
fn hashes(root: &TestRoot) -> String {
    root.shell("find root -type f ! -name node.lock ! -name node.log ! -name '*reserve' ! -name '*.tmp' | sort | xargs sha256sum")
        .stdout
}

fn bars_old_releases(root: &TestRoot) -> bool {
    fs::read_to_string(root.path("wizedb.conf")).unwrap().contains(NOTICE)
}

fn json_in(root: &TestRoot, file: &str) -> Value {
    serde_json::from_slice(&fs::read(root.path(file)).unwrap()).unwrap()
}

fn id_of(root: &TestRoot, bucket: &str) -> wizefs_ledger::Hash {
    json_in(root, &format!("buckets/{bucket}/wizefs.conf"))["id"].as_str().unwrap().parse().unwrap()
}

fn set_private_row(root: &TestRoot, key: &[u8], value: Option<&[u8]>) {
    let mut batch = Batch::default();
    match value {
        Some(value) => batch.put(Column::Local, key, value),
        None => batch.delete(Column::Local, key),
    }
    RocksStore::open_existing(&root.path("ledger")).unwrap().write(batch, SyncMode::Synced).unwrap();
}

/// Kill the first command in a fresh data directory at its syncs. `check` gets that directory after each kill.
fn kill_at_each_step(old_root: impl Fn() -> Option<TestRoot>, check: impl Fn(&TestRoot)) {
    for step in sample(1.., 4) {
        let root = or_skip!(old_root());
        let before = hashes(&root);
        let is_killed = is_killed_at(&root, step, "list");
        assert!(bars_old_releases(&root) || hashes(&root) == before, "step {step}");

        check(&root);
        assert_eq!(json_in(&root, "format.json"), json!({"format": 1, "migrated": 1}), "step {step}");
        if !is_killed {
            assert!(step > 10, "the migration has only {step} steps");
            break;
        }
    }
}

#[test]
#[ignore = "long"]
fn campaign_a_migration_from_0_2_is_killed_at_each_step() {
    kill_at_each_step(
        || ann("338ce39"),
        |ann| {
            ann.run("mount diary --passfile pass").expect(0);
            ann.shell(READ_VERSIONS);
            ann.run("verify --versions").expect(0);
            ann.shell(CONTINUE_WITHOUT_UPLOADING_PACKS);
            ann.run("offsite check --read").expect(0);
            assert_eq!(ann.run("user list --json").expect(0).json()["users"][0]["name"], "carl");
            assert_eq!(ann.run("bucket versions docs --json").expect(0).json()["is_capped"], true);
        },
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_migration_from_0_3_is_killed_at_each_step() {
    kill_at_each_step(
        || Some(office(TestRoot::new())),
        |root| {
            expect_settings(root);
            root.run("sync --offsite").expect(0);
        },
    );
}

#[test]
fn a_migration_that_is_killed_again_and_again_ends_whole() {
    let root = office(TestRoot::new());
    let kills = (1..).take_while(|step| is_killed_at(&root, *step, "list")).count();
    assert!(kills > 5, "only {kills} kills");

    expect_settings(&root);
    root.run("sync --offsite").expect(0);
    root.run("integrity").expect(0);
}

#[test]
fn a_directory_is_not_migrated_while_another_process_has_its_lock() {
    let root = office(TestRoot::new());
    let lock = fs::File::create(root.path("node.lock")).unwrap();
    flock(&lock, FlockOperation::LockExclusive).unwrap();

    let before = hashes(&root);
    root.run("list").expect(8);
    assert_eq!(hashes(&root), before);
}

#[test]
fn a_bucket_that_cannot_be_migrated_keeps_nobody_from_the_others() {
    let root = office(TestRoot::new());
    let obstacle = root.path(format!("versions/{}/settings.tmp", id_of(&root, "docs")));
    fs::create_dir(&obstacle).unwrap();

    root.run("node").expect(0);
    root.run("status").expect(0);
    root.run("verify german").expect(0);
    let refused = root.run("put pass-1252 docs").expect(22);
    assert!(refused.stderr.contains("cannot migrate"), "{refused:?}");

    fs::remove_dir(&obstacle).unwrap();
    root.run("put pass-1252 docs").expect(0);
    expect_settings(&root);
}

#[test]
fn tokens_that_are_repaired_after_the_migration_are_converted() {
    let root = office(TestRoot::new());
    root.shell(
        "mv root/user-tokens old-tokens
        rm -f root/user-tokens.last-valid
        echo '[{' > root/user-tokens
        wizefs list
        mv old-tokens root/user-tokens",
    );
    expect_settings(&root);
}

#[test]
fn the_old_releases_refuse_a_new_directory_also_after_its_list_of_buckets_was_removed() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    assert!(bars_old_releases(&root));

    fs::remove_file(root.path("wizedb.conf")).unwrap();
    root.run("status").expect(0);
    assert!(bars_old_releases(&root));
}

#[test]
fn an_old_ledger_is_migrated_in_a_current_directory() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    let in_index = [b"past", &id_of(&root, "docs").0[..], b"z"].concat();
    set_private_row(&root, b"format", None);
    set_private_row(&root, b"witness/notary", Some(br#"{"failure": {"is_fork": true}}"#));
    set_private_row(&root, &in_index, Some(b"ErasedByAnOlderProgram"));

    root.shell(
        "chmod 755 root/ledger
        grep -rl ErasedByAnOlderProgram root/ledger
        wizefs list
        never 1 grep -rl ErasedByAnOlderProgram root/ledger
        test $(stat -c %a root/ledger) = 700",
    );
    let store = RocksStore::open_existing(&root.path("ledger")).unwrap();
    assert_eq!(store.get(Column::Local, &in_index).unwrap(), None);
    assert!(store.get(Column::Local, b"second-history").unwrap().is_some());
}

#[test]
fn a_newer_directory_is_refused_and_left_alone() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    // A later program is in the middle of its migration.
    fs::write(root.path("format.json"), r#"{"format": 2, "migrated": 1}"#).unwrap();

    let before = hashes(&root);
    for line in ["list", "put - docs/a", "node", "node --fg", "wallet new spare", "integrity", "integrity --rebuild"] {
        let refused = root.run(line).expect(21);
        assert!(refused.stderr.contains("has format 2, which is newer"), "{line}: {refused:?}");
    }
    assert_eq!(hashes(&root), before);
}

#[test]
fn a_newer_bucket_and_a_newer_ledger_are_refused() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    root.run("create other").expect(0);
    let newer = 2u32.to_be_bytes();

    set_private_row(&root, &[b"format/", &id_of(&root, "docs").0[..]].concat(), Some(&newer));
    let refused = root.run("put - docs/a").expect(21);
    assert!(refused.stderr.contains("the bucket has format 2"), "{refused:?}");
    root.run("put - other/a").expect(0);

    set_private_row(&root, b"format", Some(&newer));
    let refused = root.run("put - other/b").expect(21);
    assert!(refused.stderr.contains("the ledger has format 2"), "{refused:?}");
}

#[test]
fn a_newer_backup_is_not_restored() {
    TestRoot::new().shell(
        r#"mkdir store
        wizefs create docs
        wizefs node
        wizefs offsite add store --recovery rescue
        echo '{"format": 2, "migrated": 2}' > root/format.json
        wizefs put - docs/a
        wizefs sync --offsite
        wizefs stop
        rm -r root
        never 21 wizefs offsite rescue rescue 2> said
        grep 'the backup has format 2' said"#,
    );
}
