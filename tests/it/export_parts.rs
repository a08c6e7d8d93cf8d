//! The package of a subfolder or a file names nothing outside it, and its checkers claim no more than they can prove.

use crate::export::{column, mounted, verdict};
use crate::load::Random;
use crate::root::TestRoot;
use crate::seed::seed;
use crate::stake_proofs::checked;
use crate::witnesses::Authority;
use serde_json::{Value, json};
use std::fs;

/// The script whose `text` prints all of a package, with the lines of its excerpt decoded.
const TEXT: &str = r#"text() {
    find $1 -type f -exec cat {} +
    sed -n 's/^\(entry\|moved\) //p' $1/evidence/log.txt | while read -r line; do base64 -d <<<$line; done
}"#;

/// Export to the folder `case`, which must not contain the word SECRET. Returns the exceptions, on which the checkers must agree.
#[track_caller]
fn export(root: &TestRoot, what: &str) -> Value {
    root.shell(&format!(
        "{TEXT}
        rm -rf case
        wizefs export {what} case
        text case >case.txt
        never 1 grep -a SECRET case.txt"
    ));
    let found = verdict(root, "case", 0);
    let by_code = |verdict: &Value| -> Value {
        let all = verdict["exceptions"].as_array().unwrap().iter();
        all.map(|one| (one["code"].as_str().unwrap(), json!([one["count"], one["items"]]))).collect()
    };
    if let Some(other) = checked(root, "package_checker.py", "case") {
        assert_eq!(other["verdict"], "match", "{other}");
        assert_eq!(by_code(&other), by_code(&found));
    }
    by_code(&found)
}

#[test]
fn the_history_of_a_file_begins_when_it_arrives_and_ends_when_it_leaves() {
    let root = or_skip!(mounted(""));
    root.shell(
        "cd docs
        mkdir audit SECRET
        echo 1 | tee audit/own audit/leaving SECRET/kept SECRET/edited
        wizefs bucket exclude docs 'SECRET/*.iso'
        wizefs note docs/SECRET/kept 'a SECRET note'
        mv SECRET/kept SECRET/edited audit
        mv audit/leaving SECRET
        wizefs note docs/audit/kept arrived
        wizefs note docs/SECRET/leaving 'another SECRET note'
        echo 2 >audit/edited
        wizefs sync",
    );

    let found = export(&root, "docs/audit");
    assert_eq!(column(&root, "case/files.csv", "path"), "audit audit/edited audit/kept audit/own");
    assert_eq!(column(&root, "case/audit.csv", "operation"), "mkdir put put move-in move-in move-out note put");
    assert_eq!(json!([found["moves"], found["moved-in"]]), json!([[3, []], [2, ["audit/edited", "audit/kept"]]]));
    assert!(found["history-begins"].is_null());
    assert_eq!(json!([found["gaps"], found["unlisted"], found["no-author"]]), json!([null, null, null]));
    root.shell(
        r#"grep ",$(id -un).*,mv,.*,move-out,audit/leaving," case/audit.csv
        wizefs verify case --export --policy keys >said
        grep '3 files are as the exporter has signed' said"#,
    );

    export(&root, "docs/audit/kept");
    assert_eq!(column(&root, "case/audit.csv", "operation"), "move-in note");
}

#[test]
fn a_renamed_folder_has_neither_its_former_name_nor_what_had_its_path() {
    let root = or_skip!(mounted(""));
    root.shell(
        "wizefs create SECRET
        wizefs put pass SECRET/file -m note
        cd docs
        mkdir -p SECRET/ann/empty clients/ann
        echo 1 | tee SECRET/ann/letter clients/ann/SECRET
        ln -s letter SECRET/ann/link
        wizefs note docs/SECRET/ann SECRET
        wizefs note docs/clients/ann SECRET
        mv clients former
        mv SECRET clients
        wizefs note docs/clients/ann after",
    );

    let found = export(&root, "docs/clients/ann");
    assert_eq!(column(&root, "case/audit.csv", "operation"), "move-in move-in move-in move-in note");
    assert_eq!(found["moved-in"], json!([2, ["clients/ann/letter", "clients/ann/link"]]));
    assert_eq!(found["history-begins"][0], 1);
    root.run("export docs/never other").expect(11);
}

#[test]
fn a_folder_that_returns_has_its_history_and_nothing_of_the_time_between() {
    let root = or_skip!(mounted(""));
    root.shell(
        "cd docs
        mkdir acc
        echo 1 | tee acc/edited acc/deleted
        wizefs note docs/acc/deleted 'looks wrong'
        echo 2 >acc/edited
        rm acc/deleted
        wizefs sync
        mv acc SECRET
        mkdir acc
        echo 3 >acc/SECRET
        wizefs note docs/acc/SECRET SECRET
        mv acc other
        mv SECRET acc
        echo 4 >acc/edited
        wizefs sync",
    );

    let found = export(&root, "docs/acc");
    let operations = column(&root, "case/audit.csv", "operation");
    assert!(operations.contains("remove") && operations.ends_with(" move-out move-in move-in put"), "{operations}");
    assert_eq!(column(&root, "case/audit.csv", "note").trim(), "looks wrong");
    assert_eq!(found["moved-in"], json!([1, ["acc/edited"]]));
    assert_eq!(found["history-begins"][0], 1);
    assert_eq!(json!([found["gaps"], found["unlisted"]]), json!([null, null]));

    root.shell(
        "mv docs/acc docs/accounts
        echo 5 >docs/accounts/edited
        wizefs sync",
    );
    let found = export(&root, "docs/accounts");
    assert_eq!(found["moved-in"], json!([1, ["accounts/edited"]]));
    root.shell(
        "wizefs verify case --export --policy keys >said
        grep '1 file is as the exporter has signed' said
        grep 'the history of this part begins' said",
    );
}

#[test]
fn a_new_folder_in_the_place_of_another_says_where_its_history_begins() {
    let root = or_skip!(mounted(""));
    root.shell(
        "cd docs
        mkdir acc
        echo 1 | tee acc/copied acc/SECRET
        wizefs sync
        mv acc former
        mkdir acc
        cp former/copied acc
        wizefs sync",
    );
    assert_eq!(export(&root, "docs/acc")["history-begins"][0], 1);
}

#[test]
fn a_folder_that_passes_through_shows_only_what_stays() {
    let root = or_skip!(mounted(""));
    root.shell(
        "cd docs
        mkdir -p audit misfiled/deep
        echo 1 | tee misfiled/SECRET misfiled/deep/wanted
        wizefs sync
        mv misfiled audit
        mv audit/misfiled audit/renamed
        mv audit/renamed/deep/wanted audit
        mv audit/renamed SECRET",
    );
    assert_eq!(export(&root, "docs/audit")["moved-in"], json!([2, ["audit/misfiled/deep/wanted", "audit/wanted"]]));
}

#[test]
fn a_move_does_not_hide_that_a_file_came_from_outside_wizefs() {
    let root = or_skip!(mounted(""));
    root.shell(
        "mkdir docs/audit
        echo 1 >docs/SECRET
        wizefs sync
        echo 22 >root/buckets/docs/data/SECRET
        wizefs accept docs/SECRET
        chmod 600 docs/SECRET
        wizefs sync
        mv docs/SECRET docs/audit/a",
    );
    assert_eq!(export(&root, "docs/audit")["accepted"], json!([1, ["audit/a"]]));
}

#[test]
fn no_witness_of_the_log_dates_a_file_that_was_moved_in() {
    let root = or_skip!(mounted(""));
    let authority = Authority::start(&root);
    root.shell(&format!(
        "wizefs witness add office {}
        mkdir docs/audit
        echo 1 | tee docs/audit/own docs/a",
        authority.flags()
    ));
    let confirmed = |package: &str| {
        root.run_long(&format!("export docs/audit {package}")).expect(0);
        let found = root.run(&format!("verify {package} --export --policy keys --ca authority/ca.pem --json"));
        let found = found.expect(0).json();
        [found["confirmed"].is_object(), found["stamp"].is_object()]
    };
    assert_eq!(confirmed("before"), [true, true]);

    root.shell(
        "mv docs/a docs/audit
        wizefs sync
        echo 2 >docs/audit/own",
    );
    assert_eq!(confirmed("after"), [false, true]);
    let witnesses = column(&root, "after/files.csv", "witness");
    assert_eq!(witnesses.split(' ').collect::<Vec<_>>(), ["", "", "office"]);
}

#[test]
fn after_any_moves_a_part_has_its_files_and_no_path_outside() {
    let root = or_skip!(mounted(""));
    let mut random = Random::new(seed());
    let mut path = || {
        let top = ["part", "SECRET"][random.below(2) as usize];
        let names = (0..=random.below(2)).map(|_| ["a", "b", "c"][random.below(3) as usize]);
        names.fold(root.mnt("docs", top), |path, name| path.join(name))
    };
    root.shell("mkdir docs/part docs/SECRET");

    for round in 0..4 {
        for step in 0..20 {
            // Most of these paths do not fit the operation.
            let (from, to) = (path(), path());
            let (cwd, exchange) = (rustix::fs::CWD, rustix::fs::RenameFlags::EXCHANGE);
            let is_done = match step % 5 {
                0 => fs::create_dir_all(from).is_ok(),
                1 => fs::write(from, format!("{round} {step}")).is_ok(),
                2 => rustix::fs::renameat_with(cwd, from, cwd, to, exchange).is_ok(),
                _ => fs::rename(from, to).is_ok(),
            };
            if is_done {
                root.run("sync").expect(0);
            }
        }

        assert!(export(&root, "docs/part")["unlisted"].is_null());
        root.shell(
            "contents() { find $1/part -type f -printf '%P ' -exec cat {} ';' -printf '\\n' | sort; }
            mkdir -p case/data/part
            diff <(contents docs) <(contents case/data)",
        );
    }
}
