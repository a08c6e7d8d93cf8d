//! What a person has set in 0.3.0 is still in force: exclusions, backups, alerts, access tokens, code pages and a passphrase.

use super::{expect_whole, holds, relocate, said, unpack};
use crate::rest::Service;
use crate::root::TestRoot;
use serde_json::{Value, json};

const WRITTEN_IN: &str = "/var/tmp/wizefs-settings";
const ARCHIVES: [&str; 3] = ["german", "japanese", "russian"];

/// Fill `root` with the sample.
pub(super) fn office(root: TestRoot) -> TestRoot {
    unpack(&root, "settings-709ec9f", WRITTEN_IN, "root");
    for file in ["offsite/settings", "offsite/1/settings", "offsite/recovery"] {
        relocate(&root, &root.path(file), WRITTEN_IN, "root");
    }
    relocate(&root, &root.outside().join("office.rescue"), WRITTEN_IN, "root");
    root
}

/// Some fields of each item of a list.
fn fields(list: &Value, names: &[&str]) -> Vec<Vec<Value>> {
    let of_item = |item: &Value| names.iter().map(|name| item.pointer(name).expect(name).clone()).collect();
    list.as_array().unwrap().iter().map(of_item).collect()
}

/// The settings that a backup has too.
#[track_caller]
pub(super) fn expect_settings(root: &TestRoot) {
    let old = said(root, "status").remove(0);
    let new = root.run("status --json").expect(0).json();
    let versions = ["/origin", "/versions/mode", "/versions/days", "/versions/is_capped"];
    assert_eq!(fields(&new["buckets"], &versions), fields(&old["buckets"], &versions));

    let excluded = root.run("bucket exclude docs --json").expect(0).json();
    assert_eq!(excluded["patterns"], said(root, "exclude")[0]["patterns"]);

    let users = root.run("user list --json").expect(0).json();
    assert_eq!(
        json!(fields(&users["users"], &["/name", "/removed", "/permissions/role", "/permissions/buckets"])),
        json!([["plain", false, "write", []], ["scanner", false, "write", ["docs"]], ["auditor", false, "read", []]])
    );
}

#[test]
fn the_log_the_versions_and_the_repaired_file_are_whole() {
    let root = office(TestRoot::new());
    expect_settings(&root);

    let old = said(&root, "log.docs");
    let new = root.run("log docs --json").expect(0).json_lines();
    assert_eq!(new.len(), old.len(), "{new:#?}");
    for (old, new) in old.iter().zip(&new) {
        assert!(holds(old, new), "{old} is now {new}");
    }

    let then = said(&root, "then")[0]["height"].clone();
    assert_eq!(root.run(&format!("get letter docs - --at {then}")).expect(0).stdout, "first\n");
    assert_eq!(root.run(&format!("get photo docs - --at {then}")).expect(0).stdout, "photo\n");
    assert_eq!(root.run("get letter docs -").expect(0).stdout, "second\n");
    root.shell("grep -x edited root/replaced/docs/*/letter");
    root.run("verify docs --versions").expect(0);
    root.run("integrity").expect(0);
    root.run("forget --yes --content docs/letter").expect(0);
    assert!(!root.path("replaced/docs").exists());
}

#[test]
fn the_pattern_with_braces_still_excludes() {
    let root = office(TestRoot::new());
    root.shell(
        "echo kept | wizefs put - docs/note
        echo excluded | wizefs put - docs/disk.img",
    );
    let block = root.run("sync --json").expect(0).json()["height"].clone();
    root.shell(
        "wizefs remove note docs
        wizefs remove disk.img docs
        wizefs sync",
    );
    assert_eq!(root.run(&format!("get note docs - --at {block}")).expect(0).stdout, "kept\n");
    root.run(&format!("get disk.img docs - --at {block}")).expect(14);
}

#[test]
fn the_archives_keep_their_names() {
    let root = office(TestRoot::new());
    for bucket in ARCHIVES {
        let old = said(&root, &format!("list.{bucket}")).remove(0);
        let new = root.run(&format!("list {bucket} --json")).expect(0).json();
        let recorded = ["/path", "/size", "/blake3", "/block", "/state"];
        assert_eq!(fields(&new["entries"], &recorded), fields(&old["entries"], &recorded));

        for entry in old["entries"].as_array().unwrap() {
            let content = root.run_args(&["get", entry["path"].as_str().unwrap(), bucket, "-"]).expect(0).stdout;
            assert_eq!(entry["blake3"], blake3::hash(content.as_bytes()).to_string());
        }
        root.run(&format!("verify {bucket}")).expect(0);
    }
}

#[test]
fn the_passphrase_in_windows_1252_opens_its_bucket() {
    let root = or_skip!(TestRoot::with_fuse().map(office));
    root.run("mount safe --passfile pass-1252").expect(0);
    root.shell("cat root/mnt/safe/* | cmp - <(wizefs get \"$(ls root/mnt/safe)\" safe -)");
    expect_whole(&root, 0);
}

#[test]
fn each_access_token_has_its_limits() {
    let root = office(TestRoot::new());
    let [plain, scanner, auditor] = ["plain", "scanner", "auditor"].map(|name| {
        let added = said(&root, &format!("token.{name}")).remove(0);
        format!("Authorization: Bearer {}\r\n", added["token"].as_str().unwrap())
    });
    let rest = Service::start(root);
    let get = |path: &str, token: &str| rest.ask("GET", &format!("/v1/buckets/{path}"), token, "").0;
    let put = |path: &str, token: &str| rest.ask("PUT", &format!("/v1/buckets/{path}"), token, "new").0;

    assert_eq!(put("docs/files/new", &plain), 200);
    assert_eq!(rest.ask("DELETE", "/v1/buckets/docs", &plain, "").0, 403);
    assert_eq!(get("docs/files/letter", &auditor), 200);
    assert_eq!(put("docs/files/other", &auditor), 403);
    assert_eq!(get("docs/files/letter", &scanner), 200);

    let in_archive = "german/files/%C3%9Cbersicht%20M%C3%A4rz.txt";
    assert_eq!(get(in_archive, &auditor), 200);
    assert_eq!(get(in_archive, &scanner), 403);
}

#[test]
fn what_was_missing_gets_the_safe_value_and_that_is_said_once() {
    let root = office(TestRoot::new());
    root.shell(
        "rm root/users
        echo '{}' > root/node.conf",
    );
    assert_eq!(root.run("user list --json").expect(0).json()["record_who"], false);

    let said = root.run("node").expect(0).stderr;
    for news in [
        "wizefs user set plain --role owner",
        "wizefs user set scanner --reset",
        "root/users",
        "wizefs verify --every 0",
    ] {
        assert!(said.contains(news), "{news}: {said}");
    }
    assert_eq!(said.matches("since this upgrade").count(), 4, "{said}");
    root.shell(
        r#"curl -fsS --unix-socket root/node.sock http://localhost/v1/settings > settings
        grep '"verify_every":30' settings
        grep '"users":\[' settings
        wizefs stop"#,
    );
    assert!(!root.run("list").expect(0).stderr.contains("since this upgrade"));
}

#[test]
fn an_owner_with_an_account_and_the_admitted_accounts_are_announced() {
    let root = office(TestRoot::new());
    root.shell(
        r#"echo daemon >> root/users
        sed -i 's/"role": "write"/"role": "owner"/' root/user-tokens
        wizefs list 2> news
        grep 'since this upgrade.*wizefs user set scanner --role owner' news
        grep 'since this upgrade.*wizefs node --owner NAME' news
        wizefs user list | grep 'scanner.*write'"#,
    );
}

#[test]
fn settings_that_were_made_stay_and_are_not_announced() {
    let root = office(TestRoot::new());
    root.shell(r#"echo '{"Record_Who": true, "verify-every": 0}' | tee before > root/node.conf"#);
    let said = root.run("list").expect(0).stderr;
    assert_eq!(said.matches("since this upgrade").count(), 2, "only the tokens: {said}");
    root.shell("cmp before root/node.conf");
}

#[test]
fn a_new_directory_has_the_safe_values_also_after_its_restore() {
    TestRoot::new().shell(
        r#"mkdir store
        wizefs create docs 2> said
        wizefs offsite add store --recovery rescue
        wizefs sync --offsite
        wizefs stop || test $? = 60
        rm -r root
        wizefs offsite rescue rescue
        wizefs user list --json | grep '"record_who":true'
        wizefs list 2>> said
        never 1 grep 'since this upgrade' said"#,
    );
}

#[test]
fn the_alert_command_stays_and_the_problem_of_the_token_ends() {
    let root = office(TestRoot::new());
    assert_eq!(root.run("notify --json").expect(0).json()["notify"], "cat >>/dev/null");

    let problems = root.run("status --json").expect(0).json()["problems"].clone();
    let former = fields(&said(&root, "status")[0]["problems"], &["/code", "/subject"]).remove(0);
    assert!(!fields(&problems, &["/code", "/subject"]).contains(&former), "{problems:#}");
}

#[test]
fn both_backups_continue() {
    let root = office(TestRoot::new());
    root.shell(
        "echo later > later
        wizefs put later docs
        wizefs sync --offsite
        wizefs offsite check --read",
    );

    let rules = ["/name", "/away", "/keep", "/problem"];
    let backups = root.run("offsite --json").expect(0).json();
    assert_eq!(fields(&backups["stores"], &rules), fields(&said(&root, "status")[0]["offsite"]["stores"], &rules));

    root.shell(
        "rm -r root
        wizefs offsite rescue office.rescue --from disk-b --trial
        wizefs get later docs - | cmp - later",
    );
    expect_settings(&root);
}

#[test]
fn the_settings_in_an_old_backup_are_migrated_when_it_is_restored() {
    let root = office(TestRoot::new());
    // Only a trial leaves the paths alone that the archives had.
    root.shell(
        "rm -r root
        wizefs offsite rescue office.rescue --from disk-a --trial",
    );
    expect_settings(&root);
    assert_eq!(root.run("get letter docs -").expect(0).stdout, "second\n");
}
