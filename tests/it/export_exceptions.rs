//! The exceptions of a package: the auditor learns what the owner knows.

use crate::export::{column, mounted, verdict};
use crate::root::TestRoot;
use crate::witnesses::{Authority, with_clock};
use serde_json::{Value, json};
use std::fs;

/// Export to the folder `case`. Returns the count and the items of each exception, if the export, the report and the verdict agree.
#[track_caller]
fn exceptions(root: &TestRoot, what: &str, exit: i32) -> Value {
    root.shell("rm -rf case; wizefs witness list --policy >keys");
    let exported = root.run_long(&format!("export {what} case --json")).expect(0);
    let checked = root.run_long("verify case --export --json").expect(exit).json();
    assert_eq!(exported.json()["exceptions"], checked["exceptions"]);

    let printed = root.run_long("verify case --export").stdout;
    let report = fs::read_to_string(root.outside().join("case/report.html")).unwrap();
    let mut found = json!({});
    for exception in checked["exceptions"].as_array().unwrap() {
        for text in exception["items"].as_array().unwrap().iter().chain([&exception["text"]]) {
            assert!(
                [&exported.stderr, &printed, &report].iter().all(|output| output.contains(text.as_str().unwrap())),
                "{text}"
            );
        }
        found[exception["code"].as_str().unwrap()] = json!([exception["count"], exception["items"]]);
    }
    found
}

#[test]
fn an_earlier_moment_says_what_has_happened_since_but_names_no_later_file() {
    let root = TestRoot::new();
    let first = root.shell("wizefs create docs >/dev/null; echo passed >a; wizefs put a docs/sub/same >/dev/null; wizefs put a docs/sub/a").stdout;
    assert_eq!(exceptions(&root, "docs", 0), json!({"unconfirmed": [3, []]}));

    root.shell("echo FAILED >a; wizefs put a docs/sub/a -m repeated; wizefs put a docs/secret");
    for (what, changes) in [("docs", 2), ("docs/sub", 1)] {
        let found = exceptions(&root, &format!("{what} --at {first}"), 0);
        assert_eq!(
            json!([found["later-changes"][0], found["changed-later"], found["later-notes"][0]]),
            json!([changes, [1, ["sub/a"]], 1])
        );
        assert!(found["earlier-moment"].is_array());
        root.shell("never 1 grep -r secret case");
    }

    root.shell("wizefs delete docs --yes; wizefs create docs");
    assert_eq!(exceptions(&root, "docs", 0)["namesakes"][0], 1);
    assert!(exceptions(&root, &format!("docs --at {first}"), 0)["deleted"].is_array());
}

#[test]
fn outside_edits_are_listed_before_and_after_they_are_accepted_and_replaced() {
    let root = TestRoot::new();
    root.shell(
        "mkdir own; echo 1 | tee own/a own/b; wizefs create docs --from own; wizefs sync; echo 22 | tee own/a own/b",
    );
    assert_eq!(exceptions(&root, "docs", 0)["differs"], json!([2, ["a", "b"]]));

    root.shell("wizefs accept docs --all; wizefs user record off; wizefs put keys docs/b");
    let found = exceptions(&root, "docs", 0);
    assert_eq!(
        json!([found["differs"], found["accepted"], found["outside-changes"][0], found["no-author"][0]]),
        json!([null, [1, ["a"]], 1, 1])
    );
}

#[test]
fn one_honest_change_does_not_hide_a_back_dated_one() {
    let root = TestRoot::new();
    let authority = Authority::start(&root);
    root.shell("wizefs create docs; echo idea >invention");
    with_clock(&root, -300_000_000, "put invention docs").expect(0);
    root.shell(&format!("wizefs put invention docs/honest; wizefs witness add office {}", authority.flags()));

    let found = exceptions(&root, "docs", 0);
    for code in ["confirmed-late", "backwards"] {
        assert!(found[code][0] == 1 && found[code][1][0].as_str().unwrap().starts_with("put invention: "), "{found}");
    }
}

#[test]
fn a_part_shows_its_erased_versions_and_the_files_that_it_cannot_prove() {
    let root = or_skip!(mounted(""));
    root.shell("for n in 1 2 3; do echo $n | wizefs put - docs/study/r >id$n; done; wizefs forget -y $(cat id2)");
    let found = exceptions(&root, "docs/study", 0);
    assert_eq!(json!([found["gaps"], found["erasures"]]), json!([[1, ["study/r"]], [0, []]]));
    assert_eq!(column(&root, "case/audit.csv", "previous_sha256"), " ");

    root.shell("wizefs put keys docs/study/a/raw; mv docs/study/a docs/study/b; wizefs sync");
    let rename = root.run("log docs --json -n 1").json()["txid"].clone();
    root.shell(&format!("mv docs/study/b docs/study/c; wizefs sync; wizefs forget -y {rename}"));
    assert_eq!(exceptions(&root, "docs/study --partial", 1)["unprovable"], json!([1, ["study/c/raw"]]));
    assert_eq!(verdict(&root, "case", 1)["missing"], json!(["study/c/raw"]));
}

#[test]
fn a_note_is_about_its_own_file_and_stands_in_the_report() {
    TestRoot::new().shell(
        r#"wizefs create docs; echo 1 >a; wizefs put a docs >id; wizefs put a docs/b; never 1 wizefs note docs/b wrong --txid $(cat id)
        wizefs note docs/a 'Corrected; was <mg>' --txid $(cat id); wizefs export docs case
        grep ',"Corrected; was <mg>",' case/audit.csv; grep "$(id -un).*<q>Corrected; was &lt;mg&gt;" case/report.html"#,
    );
}

#[test]
fn a_part_counts_the_earlier_file_at_its_path_and_the_notes_above_it() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; echo FAILED | wizefs put - docs/r/x; echo 1 | wizefs put - docs/r/other -m other");
    assert!(exceptions(&root, "docs/r/x", 0)["around-part"].is_null());

    root.shell("wizefs remove r/x docs; wizefs sync; echo passed | wizefs put - docs/r/x; wizefs note docs/r invalid");
    assert_eq!(exceptions(&root, "docs/r/x", 0)["around-part"][0], 3);
}

#[test]
fn a_part_has_nothing_of_a_stranger_that_was_overwritten_and_no_note_from_after_a_move() {
    let root = or_skip!(mounted(""));
    root.shell(
        "cd docs; mkdir -p study/run legal own; echo 1 | tee SECRET own/r study/run/a; wizefs sync; mv SECRET legal/r; wizefs sync
        mv own/r legal; mv legal/r study; mv study/run legal; wizefs sync; wizefs note docs/legal/run/a SECRET
        wizefs note docs/study retracted; mv study final",
    );
    assert_eq!(exceptions(&root, "docs/final/r", 0)["moved-in"], json!([1, ["final/r"]]));
    root.shell("wizefs export docs/final part; never 1 grep -r SECRET part case");
}

#[test]
fn an_edit_with_the_same_size_and_time_is_a_difference_and_a_new_time_is_none() {
    let root = TestRoot::new();
    root.shell("mkdir own; echo passed | tee own/a own/b; wizefs create docs --from own; touch own/b; touch -r own/a t; echo FAILED >own/a; touch -r t own/a");
    assert_eq!(exceptions(&root, "docs", 0)["differs"], json!([1, ["a"]]));
}

#[test]
fn without_versions_the_present_is_not_the_last_snapshot() {
    let root = or_skip!(mounted(""));
    root.shell(
        "echo 1 >docs/a; wizefs sync; wizefs bucket versions docs off -y; echo 2 | tee docs/a 'docs/a;1'; wizefs sync
        wizefs export docs case; grep 2 case/data/a; grep 2 'case/data/a;1~~1'",
    );
}

#[test]
fn a_later_erasure_is_not_withheld_and_a_database_without_its_journal_is_unfinished() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; echo 1 >db; wizefs put db docs/db-wal");
    let at = root.run("put db docs").expect(0).stdout;
    root.shell("echo 2 | wizefs put - docs/cv >id; wizefs remove cv docs; wizefs forget -y $(cat id)");

    let found = exceptions(&root, &format!("docs --at {at}"), 0);
    assert!(found["withheld"].is_null() && found["erasures"].is_array(), "{found}");
    assert_eq!(exceptions(&root, "docs/db", 0)["unfinished"], json!([1, ["db"]]));
}
