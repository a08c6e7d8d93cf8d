//! Packages of evidence: what they have, which other programs accept them, and how an export fails.

use crate::cluster::{expect_one_history, machines};
use crate::disk_full::disk;
use crate::rest::Service;
use crate::root::TestRoot;
use crate::witnesses::Authority;
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;

/// Names that other programs for bags, Windows or a spreadsheet get wrong.
const ODD_NAMES: &str = r#"set +x; for name in '50%25' 'end ' 'dot.' $'new\n\n\nline' $'sep\u2028' $'\xff\xfe' 'a\b' 'q:"<>|?*' CON aux.tar.gz \
    Case case $'e\u0301' $'\u00e9' $'wide\u3000' '=1+1' 001 'March 2026' '~$draft' '<b>' "$(printf '%%%.0s' {1..255})"
do echo "$name" >"docs/$name"; done
mkdir -p docs/Sub docs/sub docs/empty; echo 1 >docs/Sub/f; echo 2 >docs/sub/f; : >docs/nothing; ln -s nowhere docs/link"#;

pub(crate) fn mounted(flags: &str) -> Option<TestRoot> {
    let root = TestRoot::with_fuse()?;
    root.shell(&format!(
        "echo 'five words make a passphrase' >pass
        wizefs create docs --mount {flags}; ln -s root/mnt/docs docs; wizefs witness list --policy >keys"
    ));
    Some(root)
}

#[track_caller]
pub(crate) fn verdict(root: &TestRoot, package: &str, exit: i32) -> Value {
    root.run_long(&format!("verify {package} --export --policy keys --json")).expect(exit).json()
}

/// The rows of a table, as Python reads them.
fn rows(root: &TestRoot, table: &str) -> Vec<Value> {
    let read = "import csv, json, sys; print(json.dumps(list(csv.DictReader(open(sys.argv[1], encoding='utf-8-sig', newline='')))))";
    root.shell(&format!("python3 -c \"{read}\" {table}")).json().as_array().unwrap().clone()
}

pub(crate) fn column(root: &TestRoot, table: &str, name: &str) -> String {
    rows(root, table).iter().map(|row| row[name].as_str().unwrap()).collect::<Vec<_>>().join(" ")
}

/// Whether nothing of an export is beside the root.
fn is_nothing_left(root: &TestRoot) -> bool {
    root.shell("find . -maxdepth 2 -name 'case*' -o -name '.wizefs-export*'").stdout.is_empty()
}

/// The path where `start.sh test` installs bagit-python.
fn bagit() -> Option<PathBuf> {
    let target = PathBuf::from(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_default());
    let program = Some(target.join("tools/bagit/bin/bagit.py")).filter(|program| program.exists());
    program.or_else(|| {
        skipped!("this test needs bagit-python, which ./start.sh test --all installs");
        None
    })
}

#[test]
fn the_commands_of_the_manual_lead_from_a_folder_to_a_package_that_is_accepted() {
    let root = or_skip!(TestRoot::with_fuse());
    let authority = Authority::start(&root);
    let script = ["Export a package", "Check a package", "Preserve evidence"]
        .map(|job| crate::guides::example("AUDIT", job))
        .concat();
    root.shell(&format!(
        "mkdir docs; seq 9 >docs/a.csv; wizefs create docs --from docs --at-start\n{}",
        script.replace("digicert", &format!("office {}", authority.flags()))
    ));
    let outsider = TestRoot::new();
    outsider.shell(&format!("cd '{}'; cp case.zip keys authority/ca.pem \"$OLDPWD\"", root.outside().display()));
    let verify = |flags: &str| outsider.run(&format!("verify case.zip --export {flags}"));
    let said = verify("--policy keys --ca ca.pem --before 2200-01-01").expect(0).stdout;
    assert!(
        said.starts_with("✓ 1 file is exactly the folder docs")
            && said.contains("says Test Authority")
            && !said.contains('!'),
        "{said}"
    );
    assert!(!verify("").expect(27).stdout.contains('✓'));
    assert!(verify("--policy keys").expect(0).stdout.contains("the times of office in the tables are not checked"));
    verify("--policy keys --before 2200-01-01").expect(27);
    verify("--policy keys --ca ca.pem --before 2020-01-01").expect(27);
    outsider.shell(
        "unzip -q case.zip; cd case; cp ../ca.pem ../ROOT.pem
        sed -n '/<pre>/,/<.pre>/p' report.html | sed 's/<[^>]*>//g' >../commands; bash -e ../commands
        relist() { sha256sum data/* >manifest-sha256.txt; sha256sum $(cut -c67- tagmanifest-sha256.txt) >../tags; cp ../tags tagmanifest-sha256.txt; }
        rerecord() { echo extra $(sha256sum tagmanifest-sha256.txt | base64 -w0) >export.tlog-proof; }
        for change in 'echo >data/a.csv' 'rm data/a.csv' 'echo >data/b' 'ln -s a.csv data/b' 'echo >export.pdf' 'echo >data/b; relist' 'echo >data/b; relist; rerecord'; do
            cp -r . ../copy; (cd ../copy; eval $change; never 1 bash -e ../commands); rm -r ../copy
        done",
    );
    assert_eq!(column(&outsider, "case/audit.csv", "note").trim(), "Unit corrected");
    assert!(!outsider.path("").exists());
}

#[test]
fn other_programs_unpack_and_accept_a_package_with_odd_names() {
    let bagit = or_skip!(bagit());
    let root = or_skip!(mounted(""));
    root.shell(&format!(
        "{ODD_NAMES}
        wizefs export docs plain; wizefs export docs open.zip; wizefs export docs locked.zip --aes --passfile pass
        unzip -q open.zip; 7z x -p\"$(cat pass)\" locked.zip; never 2 7z t -pwrong locked.zip
        for bag in plain open locked; do
            '{}' --validate $bag; (cd $bag; sha256sum -c manifest-sha256.txt tagmanifest-sha256.txt); diff -r plain/data $bag/data
        done
        7z l -slt locked.zip >listing; never 1 grep -E '^CRC = [0-9A-F]*[1-9A-F]' listing; grep '<td>&lt;b&gt;<br>' plain/report.html",
        bagit.display()
    ));
    for package in ["plain", "open", "open.zip", "locked", "locked.zip --passfile pass"] {
        assert_eq!(
            json!([verdict(&root, package, 0)["files"], verdict(&root, package, 0)["complete"]]),
            json!([24, true])
        );
    }
    root.run("verify locked.zip --export --passfile keys").expect(12);
    let (paths, names) =
        (column(&root, "plain/files.csv", "path"), column(&root, "plain/files.csv", "file").to_lowercase());
    assert!(
        ["'=1+1", "'001", "'March 2026", "new\\x0A", "\\xFF\\xFE"].iter().all(|cell| paths.contains(cell)),
        "{paths}"
    );
    assert!(
        ["data/case ", "data/case~~", "data/con~~", "data/sub/f", "data/sub~~"].iter().all(|name| names.contains(name)),
        "{names}"
    );
    root.shell("printf %0100d 7 >long");
    assert!(root.run("export docs case.zip --aes --passfile long").expect(12).stderr.contains("at most 99"));
    root.run("export docs case --aes --passfile pass").expect(2);
    root.run("export docs open.zip").expect(11);
    assert!(is_nothing_left(&root));
}

#[test]
fn an_archive_with_a_second_member_of_one_name_or_one_beside_the_package_is_refused() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; echo right >a; wizefs put a docs; wizefs export docs case.zip");
    for name in ["case/data/a", "case/data/../data/a", "summary.txt", "other/export.tlog-proof"] {
        let add = format!("import zipfile; zipfile.ZipFile('forged.zip', 'a').writestr('{name}', 'wrong')");
        root.shell(&format!("cp case.zip forged.zip; python3 -c \"{add}\""));
        root.run("verify forged.zip --export").expect(26);
    }
    root.shell("head -c -30 case.zip >cut.zip");
    assert_eq!(
        ["case.zip", "cut.zip", "a", "root", "none"].map(|file| root.run(&format!("verify {file} --export")).code),
        [0, 26, 26, 26, 11]
    );
}

#[test]
fn the_past_is_exported_with_its_contents_and_an_erased_last_change_is_counted() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; wizefs witness list --policy >keys; wizefs export docs empty.zip; echo 1 >a; wizefs put a docs >first");
    root.shell(
        "wizefs note docs/a early; echo 2 >a; wizefs put a docs -m late; wizefs export docs then --at $(cat first)",
    );
    assert_eq!(
        json!([verdict(&root, "empty.zip", 0)["files"], verdict(&root, "then", 0)["complete"]]),
        json!([0, true])
    );
    assert_eq!(
        (fs::read(root.outside().join("then/data/a")).unwrap(), column(&root, "then/audit.csv", "note")),
        (b"1\n".into(), " early".into())
    );
    root.shell("wizefs put a docs/b; wizefs forget --yes $(wizefs remove b docs); wizefs export docs now");
    let said = root.run("verify now --export").expect(0).stdout;
    assert!(
        said.contains("Changes that are erased or withheld: 1")
            && said.contains("lacks: 1\n    - b")
            && !said.contains("exactly"),
        "{said}"
    );
    assert_eq!(column(&root, "now/files.csv", "path"), "a");
}

#[test]
fn a_content_that_cannot_be_had_fails_the_export_unless_it_may_be_partial() {
    let root = TestRoot::new();
    root.shell(
        "wizefs create docs --versions off; wizefs witness list --policy >keys; seq 99999 >a; wizefs put a docs; echo >>a; wizefs put a docs/b >then
        wizefs put keys docs/a; wizefs export docs whole; printf X | dd of=root/buckets/docs/data/b bs=1 seek=400000 conv=notrunc",
    );
    let then = fs::read_to_string(root.outside().join("then")).unwrap();
    for (flags, exit) in [("case", 26), ("case.zip", 26), (&format!("case --at {then}"), 14)] {
        assert!(root.run(&format!("export docs {flags}")).expect(exit).stderr.contains("--partial"));
        assert!(is_nothing_left(&root));
    }
    root.run("export docs case --partial").expect(0);
    assert_eq!(json!([verdict(&root, "case", 1)["missing"], verdict(&root, "case", 1)["ok"]]), json!([["b"], false]));
    assert!(!root.run("verify case --export").expect(1).stdout.contains('✓'));
    assert!(
        fs::read_to_string(root.outside().join("case/report.html"))
            .unwrap()
            .contains("because they are damaged: 1</b><ul><li>b<")
    );
    let rest = Service::start(root);
    assert_eq!(rest.bytes(&format!("/v1/buckets/docs/export?at={}", then.trim())).0, 410);
    rest.root.shell(&format!(
        "never 18 curl -fsS -o cut.zip http://{}/v1/buckets/docs/export; never 9 unzip -t cut.zip",
        rest.address
    ));
}

#[test]
fn a_full_disk_leaves_nothing_as_root() {
    let root = TestRoot::new();
    or_skip!(disk(&root.outside().join("small"), 1));
    root.shell("wizefs create docs; noise 3000000 >a; wizefs put a docs");
    for name in ["case", "case.zip"] {
        assert_eq!(root.run_long(&format!("export docs small/{name} --json")).error().1, "no-space");
        assert!(is_nothing_left(&root));
    }
}

#[test]
fn writes_during_an_export_never_give_a_mixed_state() {
    let root = or_skip!(mounted(""));
    root.shell(
        "(n=0; until [ -e enough ]; do for f in $(seq 20); do n=$((n + 1)); echo $n >docs/new; mv docs/new docs/$f; done; done) &
        trap 'touch enough; wait' EXIT
        for n in 1 2 3 4; do wizefs export docs case$n --partial; wizefs verify case$n --export --json >>verdicts || [ $? = 1 ]; done",
    );
    let verdicts = root.shell("cat verdicts").json_lines();
    assert!(
        verdicts.iter().all(|verdict| verdict["complete"] == true) && verdicts[0]["change"] != verdicts[3]["change"],
        "{verdicts:?}"
    );
}

#[test]
fn an_encrypted_bucket_is_exported_with_plain_files_only_while_it_is_unlocked() {
    let root = or_skip!(mounted("--encrypt --passfile pass"));
    root.shell(&format!("{ODD_NAMES}\nseq 9999 >docs/gone; wizefs sync; mv docs/gone docs/sub/long; wizefs export docs whole; wizefs export docs/sub part"));
    let whole = verdict(&root, "whole", 0);
    assert_eq!(
        json!([whole["encrypted"], whole["complete"], whole["files"], verdict(&root, "part", 0)["files"]]),
        json!([true, true, 25, 2])
    );
    root.shell("cmp docs/sub/long part/data/sub/long; grep ,rename,sub/long,gone, whole/audit.csv; grep ^link,,link,,,nowhere, whole/files.csv");
    root.run("stop").expect(0);
    root.run("export docs case").expect(12);
    assert!(is_nothing_left(&root));
}

#[test]
fn a_copy_exports_the_history_of_two_homes_and_a_new_key_with_the_signatures_of_its_machines() {
    let roots = machines(&["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    office.shell("wizefs create docs --copies 2; echo 1 >a; wizefs put a docs; wizefs wallet rotate; wizefs put a docs/b; wizefs sync --copies 2");
    office.shell("wizefs hand docs lab; wizefs put a docs/c -m handed; wizefs sync --copies 2");
    expect_one_history(&[office, lab]);
    office.shell("wizefs witness list --policy >keys; wizefs export docs case 2>said; grep 'is changed on lab' said");
    lab.shell("wizefs export docs case 2>said; never 1 grep 'is changed on' said");
    let users = column(office, "case/audit.csv", "user");
    assert!(users.split(' ').all(|user| user.contains('@') && !user.ends_with("@lab")), "{users}");
    assert_eq!(json!([verdict(office, "case", 0)["files"], verdict(office, "case", 0)["complete"]]), json!([3, true]));
    assert_eq!(column(office, "case/audit.csv", "via"), "command command command command");
    // Of two machines, only the first has a vote.
    office.run("stop").expect(0);
    assert!(lab.run_long("export docs alone").expect(62).stderr.contains("nothing is exported"));
    assert_eq!(
        lab.shell("wizefs log docs --json").json_lines().iter().filter(|line| line["status"] == "pending").count(),
        0
    );
}

#[test]
fn a_browser_fetches_an_encrypted_package_once_without_a_token() {
    let root = TestRoot::new();
    root.shell("wizefs create docs --versions off; wizefs witness list --policy >keys; wizefs put keys docs; echo pässword >pass; wizefs user add ann >token");
    let rest = Service::start(root);
    let head =
        format!("Authorization: Bearer {}\r\n", fs::read_to_string(rest.root.outside().join("token")).unwrap().trim());
    let offer = |body: Value| rest.ask("POST", "/v1/exports", &head, &body.to_string());
    assert_eq!([offer(json!({"bucket": "other"})).0, offer(json!({"bucket": "docs", "path": "never"})).0], [404, 404]);
    let url =
        serde_json::from_str::<Value>(&offer(json!({"bucket": "docs", "passphrase": "pässword"})).1).unwrap()["url"]
            .clone();
    let url = url.as_str().unwrap();
    rest.root.shell(&format!(
        "curl -fsSOJ http://{}{url}; 7z x -ppässword docs-evidence.zip; grep 'by ann (token),' docs-evidence/report.html",
        rest.address
    ));
    assert_eq!(verdict(&rest.root, "docs-evidence.zip --passfile pass", 0)["files"], 1);
    assert_eq!(rest.bytes(url).0, 404);

    rest.root.shell("printf '?' | dd of=root/buckets/docs/data/keys conv=notrunc");
    let (status, said) = offer(json!({"bucket": "docs"}));
    assert!(status != 200 && said.contains("damaged"), "{said}");
    let (status, said) = offer(json!({"bucket": "docs", "partial": true}));
    assert!(status == 200 && said.contains(r#""differs":"keys""#), "{said}");
}

#[test]
fn a_package_in_the_exported_folder_does_not_have_itself() {
    let root = or_skip!(mounted(""));
    root.shell("cp keys docs; wizefs export docs docs/case 2>said; never 1 grep differs said; cp -r docs/case .");
    assert_eq!(column(&root, "case/audit.csv", "path"), "keys");
}

#[test]
fn the_owner_hears_of_known_differences_and_the_auditor_of_a_new_beginning() {
    let root = TestRoot::new();
    root.shell(
        "wizefs create docs; wizefs witness list --policy >keys; wizefs put keys docs; wizefs export docs old; wizefs delete docs --yes
        sleep 1; wizefs create docs; wizefs put keys docs; wizefs export docs new 2>said; never 1 grep differs said
        echo late >root/buckets/docs/data/late; never 26 wizefs verify docs",
    );
    assert!(verdict(&root, "old", 0)["created"].as_str() < verdict(&root, "new", 0)["created"].as_str());
    assert!(root.run("export docs late").expect(0).stderr.contains("for example at late:"));
}

#[test]
fn the_owner_hears_of_changes_that_no_check_has_seen() {
    for (change, path) in
        [("echo more >>own/sub/a", "sub/a"), ("rm own/sub/a", "sub/a"), ("echo 1 >own/sub/new", "sub/new")]
    {
        let root = TestRoot::new();
        root.shell(&format!(
            "mkdir -p own/sub own/other; echo 1 >own/sub/a; wizefs create docs --from own; wizefs sync
            wizefs export docs before >first 2>said; {change}
            wizefs export docs/other part --partial 2>>said; wizefs export docs past --partial --at $(head -1 first) 2>>said; never 1 grep differs said"
        ));
        for (number, target) in ["docs", "docs/sub", "docs --at now"].iter().enumerate() {
            let said = root.run(&format!("export {target} case{number} --partial")).expect(0).stderr;
            assert!(said.contains(&format!("for example at {path}:")), "{change}: {said}");
        }
    }
}

#[test]
fn an_archive_compresses_only_what_becomes_smaller() {
    let root = TestRoot::new();
    root.shell(
        "mkdir own; seq 200000 >own/text; (head -c 100000 /dev/zero; noise 900000) >own/film; echo secret >pass
        wizefs create docs --from own; wizefs witness list --policy >keys
        wizefs export docs open.zip; wizefs export docs locked.zip --aes --passfile pass
        unzip -v open.zip >listing; grep 'Stored.*data/film' listing; grep 'Defl.*data/text' listing
        unzip -q open.zip; diff -r own open/data; 7z x -psecret locked.zip; diff -r own locked/data",
    );
    for package in ["open.zip", "locked.zip --passfile pass"] {
        assert_eq!(verdict(&root, package, 0)["files"], 2);
    }
    // Java cannot stream a stored member whose size follows it.
    root.shell(
        "wizefs node; curl -fsS --unix-socket root/node.sock -o sent.zip http://localhost/v1/buckets/docs/export; wizefs verify sent.zip --export
        for name in open sent; do
            python3 -c \"import zipfile; assert all(it.compress_type or not it.flag_bits & 8 for it in zipfile.ZipFile('$name.zip').infolist())\"
        done",
    );
    assert!(root.run("verify open.zip").stderr.contains("wizefs verify open.zip --export"));
}

#[test]
fn a_file_that_is_damaged_in_its_middle_is_exported_while_one_source_has_it() {
    let (pack, file) = ("root/versions/*/0000*", "root/buckets/docs/data/a");
    for (damaged, exit) in [(pack, 0), (file, 0), (&format!("{pack} {file}"), 26)] {
        let root = TestRoot::new();
        root.shell(&format!(
            "noise 3000000 >a; wizefs create docs; wizefs put a docs; wizefs sync
            for one in {damaged}; do test -f $one; printf damage | dd of=$one bs=1 seek=2000000 conv=notrunc; done"
        ));
        let said = root.run("export docs case").expect(exit).stderr;
        match exit {
            0 => drop(root.shell("cmp a case/data/a")),
            _ => assert!(said.contains("nothing is exported") && is_nothing_left(&root), "{said}"),
        }
    }
}

#[test]
fn the_commands_in_the_report_accept_a_package_without_files() {
    TestRoot::new().shell(
        "wizefs create docs; wizefs export docs case; cd case
        sed -n '/<pre>/,/<.pre>/p' report.html | sed 's/<[^>]*>//g' >../commands; bash -e ../commands | grep 'audit.csv: OK'",
    );
}
