//! Proofs under stake: a member makes them without the others, and cannot forge them with the key of the log.

use crate::cluster::{expect_one_history, status};
use crate::follow::Server;
use crate::places::top;
use crate::proofs::python;
use crate::root::{Ran, TestRoot};
use crate::share::{give, introduce, plan};
use crate::sites::write;
use crate::stake::{Consortium, agree, expect_final, request};
use crate::witnesses::{Authority, with_clock, witness};
use serde_json::{Value, json};
use std::fs;

/// Save the stake key as `keys` beside a root, and the key of the log as `log.keys`. Returns the stake key.
fn save_keys(root: &TestRoot) -> String {
    fs::write(root.outside().join("log.keys"), status(root)["ledger"]["vkey"].as_str().unwrap()).unwrap();
    root.shell("wizefs nodes --policy | tee keys").stdout.trim().to_owned()
}

/// Check the file `name` against `NAME.p`, with the stake key.
fn verify(root: &TestRoot, name: &str, flags: &str) -> Ran {
    root.run(&format!("verify {name} --proof {name}.p --policy keys {flags}"))
}

/// What a Python checker says. None if it cannot run.
pub(crate) fn checked(root: &TestRoot, checker: &str, words: &str) -> Option<Value> {
    let checker = top().join("tests/it").join(checker);
    Some(root.shell(&format!("{} -B {} --json keys {words}", python()?, checker.display())).json())
}

#[test]
#[ignore = "long"]
fn campaign_the_first_key_checks_a_proof_that_is_made_alone_after_all_voters_were_replaced() {
    let all = Consortium::new();
    let key = save_keys(&all.roots[0]);
    let mut new = Vec::new();
    // The office has the coins, so it leaves last.
    for (leaving, name) in [(3, "ann"), (2, "bob"), (1, "cat"), (0, "dan")] {
        let voters: Vec<&TestRoot> = all.roots[..=leaving].iter().chain(&new).take(3).collect();
        let root = Consortium::newcomer(&voters, name);
        all.fund(&root, name);
        agree(&voters, &request(&root, name));
        all.roots[leaving].run_long("leave --yes").expect(0);
        new.push(root);
    }
    let dan = &new[3];
    dan.run("create docs").expect(0);
    expect_final(dan, "docs", "a");
    expect_final(dan, "docs", "b");
    new[..3].iter().for_each(TestRoot::kill_node);
    dan.shell("echo never >c; wizefs put c docs");
    let made = dan.run("proof docs/a -o a.p --json").expect(0);
    assert_eq!(made.stderr, "");
    dan.run("proof docs/c").expect(62);

    assert_eq!(save_keys(dan), key);
    let verdict = verify(dan, "a", "--json").expect(0).json();
    let certified = &verdict["certified"];
    assert_eq!(
        json!([verdict["signer"], verdict["keys"], certified["block"], certified["entry"]]),
        json!(["trusted", [key], made.json()["block"], "in"])
    );
    let found = or_skip!(checked(dan, "proof_checker.py", "a a.p"));
    assert_eq!(json!([found["verdict"], found["signer"], found["certified"]]), json!(["match", "trusted", certified]));
}

#[test]
fn a_branch_that_one_member_signs_with_the_log_key_is_not_trusted() {
    let all = Consortium::new();
    let [office, lab, vault, court] = &all.roots;
    save_keys(lab);
    lab.run("create docs").expect(0);
    expect_final(lab, "docs", "true");
    lab.run("proof docs/true -o true.p").expect(0);
    let said = verify(lab, "true", "--before 2200-01-01").expect(0);
    assert!(said.stdout.contains(", in block ") && said.stdout.contains(" % of the stake"), "{said:?}");
    assert!(!said.stdout.contains("clock") && said.stderr.is_empty(), "{said:?}");
    verify(lab, "true", "--before 2020-01-01").expect(27);
    let warned = lab.run("verify true --proof true.p --policy log.keys").expect(0).stderr;
    assert!(warned.contains("one member can fool"), "{warned}");

    [office, vault, court].into_iter().for_each(TestRoot::kill_node);
    lab.run_long("recover --yes").expect(0);
    expect_final(lab, "docs", "forged");
    lab.run("proof docs/forged -o forged.p").expect(0);
    lab.run("verify forged --proof forged.p --policy log.keys").expect(0);
    assert!(verify(lab, "forged", "").expect(27).stderr.contains("the key of the log is not enough"));
    // A root that knows the stake key no longer believes its own log key.
    lab.shell("wizefs stop; cp keys root/stake.keys; wizefs verify true --proof true.p");
    lab.run("verify forged --proof forged.p").expect(27);
    lab.shell(r"grep -E '^— wizefs.invalid/[0-9a-f]{64} .{200}' true.p >>forged.p");
    verify(lab, "forged", "").expect(26);
    verify(lab, "true", "").expect(0);
}

#[test]
fn a_root_under_stake_trusts_only_the_stake_key_and_has_a_policy_for_other_tools() {
    let all = Consortium::under_raft();
    let office = &all.roots[0];
    office.run("create docs").expect(0);
    expect_final(office, "docs", "a");
    office.shell("wizefs proof docs/a -o old.p; wizefs verify a --proof old.p");
    all.switch();
    office.shell("wizefs proof docs/a -o a.p; wizefs nodes --policy --c2sp >c2sp; grep 'majority 3 node:' c2sp");
    office.run("verify a --proof a.p --policy c2sp").expect(0);
    office.run("stop").expect(0);
    office.run("verify a --proof old.p").expect(27);
    let said = office.run("verify a --proof a.p").expect(0).stdout;
    assert!(said.contains("% of the stake") && said.contains("from before the switch"), "{said}");
}

#[test]
fn each_kind_of_proof_is_certified_from_the_switch_on() {
    let all = Consortium::under_raft();
    let [office, lab, others @ ..] = &all.roots;
    office.run("create docs").expect(0);
    expect_final(office, "docs", "a");
    office.run("witness -o head").expect(0);
    all.switch();
    save_keys(office);
    let entry = |name: &str| verify(office, name, "--json").expect(0).json()["certified"]["entry"].clone();
    office.run("proof docs/a -o a.p").expect(0);
    assert_eq!(entry("a"), "before-switch");
    expect_final(office, "docs", "b");
    let block = status(office)["ledger"]["height"].clone();
    office.shell("wizefs proof docs/b --state -o b.p; wizefs proof --since $(sed -n 2p head) -o head.p");
    assert_eq!([entry("b"), entry("head")], ["in", "earlier"]);
    office.shell("rm a.p; wizefs token mint a; wizefs token proof a -o a.p");
    assert_eq!(entry("a"), "in");

    // Any member proves the past of any bucket, also without its files and without the others.
    expect_one_history(&all.all());
    others.iter().chain([office]).for_each(TestRoot::kill_node);
    save_keys(lab);
    lab.shell(&format!("printf b >b; wizefs proof docs/b --at {block} --state -o b.p"));
    assert_eq!(verify(lab, "b", "--json").expect(0).json()["state"]["block"], block);
}

#[test]
fn cards_and_letters_have_the_stake_key() {
    let (all, bob) = (Consortium::new(), TestRoot::new());
    let lab = &all.roots[1];
    fs::write(lab.outside().join("plan.pdf"), plan()).unwrap();
    lab.shell("wizefs create docs; wizefs put plan.pdf docs");
    let card: Value = serde_json::from_str(lab.run("contact card").expect(0).stdout.lines().next().unwrap()).unwrap();
    let log_key = status(lab)["ledger"]["vkey"].clone();
    assert_eq!(json!([card["stake"], card["log"]]), json!([save_keys(lab), log_key]));
    introduce(lab, "bob", &bob);
    introduce(&bob, "lab", lab);
    give(lab, "docs/plan.pdf", &bob, "a.age");
    assert!(bob.run("open a.age").expect(0).stderr.contains("signed by lab, and recorded in"));
    assert_eq!(bob.run("witness for lab --at https://example.org --json").expect(0).json()["log"], log_key);
}

#[test]
fn no_other_member_replaces_a_followed_site_or_sets_it_back() {
    let (all, reader) = (Consortium::new(), TestRoot::new());
    let [office, lab, ..] = &all.roots;
    let publish = |root: &TestRoot, name: &str, text: &str| {
        write(&root.outside().join("site"), &[("index.html", text)]);
        root.run(&format!("publish ./site {name}")).expect(0);
        root.path(format!("buckets/{name}/data"))
    };
    let site = publish(office, "blog", "first");
    let first = status(office)["ledger"]["height"].clone();
    office.shell(&format!("cp -r root/buckets/blog/data {}/old", lab.outside().display()));
    publish(office, "blog", "second");
    let server = Server::start(&site);
    let follow = |flags: &str| reader.run(&format!("follow {} {flags}", server.address));
    assert!(follow("copy").expect(0).stderr.contains(&format!("must be signed with {}", save_keys(office))));
    let by_log_key = format!("weak --key {}", status(office)["ledger"]["vkey"].as_str().unwrap());
    assert!(follow(&by_log_key).expect(0).stderr.contains("one member can fool"));

    server.copy(&publish(lab, "other", "forged"));
    assert!(follow("copy").expect(27).stderr.contains("another bucket"));
    lab.run(&format!("proof blog/SHA256SUMS --at {first} --state -o old/SHA256SUMS.proof")).expect(0);
    server.copy(&lab.outside().join("old"));
    assert!(follow("copy").expect(26).stderr.contains("older version"));
    assert_eq!(reader.run("get index.html copy -").expect(0).stdout, "second");
    server.copy(&publish(office, "blog", "third"));
    follow("copy").expect(0);
}

#[test]
fn each_member_has_its_own_witnesses() {
    let all = Consortium::new();
    let [office, lab, vault, _] = &all.roots;
    let authorities = [office, lab].map(Authority::start);
    for ((root, authority), bucket) in [office, lab].into_iter().zip(&authorities).zip(["one", "two"]) {
        root.run(&format!("create {bucket}")).expect(0);
        expect_final(root, bucket, "a");
        root.run(&format!("witness add tsa {}", authority.flags())).expect(0);
    }
    office.shell("wizefs witness now; wizefs mine; wizefs witness list --policy >keys; wizefs proof one/a -o a.p");
    assert_eq!(json!([witness(office)["unconfirmed"], witness(office)["problem"]]), json!([0, null]));
    let verdict = verify(office, "a", "--ca authority/ca.pem --json").expect(0).json();
    assert_eq!(verdict["keys"], json!([save_keys(office)]));
    assert_eq!(
        json!([verdict["witnesses"].as_array().unwrap().len(), verdict["confirmed"]["trusted"]]),
        json!([1, true])
    );
    office.shell("wizefs witness remove tsa; wizefs proof one/a -o a.p");
    assert_eq!(verify(office, "a", "--json").expect(0).json()["witnesses"].as_array().unwrap().len(), 1);

    expect_one_history(&all.all());
    save_keys(vault);
    assert_eq!(vault.shell("printf a >a; wizefs proof one/a --at now -o a.p --json").json()["warnings"], json!([]));
    let verdict = verify(vault, "a", "--json").expect(0).json();
    assert_eq!(json!([verdict["witnesses"], verdict["certified"]["entry"]]), json!([[], "in"]));
}

#[test]
#[ignore = "long"]
fn campaign_the_home_and_its_readers_export_a_folder_with_names_notes_and_times() {
    let all = Consortium::new();
    let [_, lab, vault, court] = &all.roots;
    let authority = Authority::start(lab);
    lab.shell("wizefs user record on; wizefs create docs; wizefs bucket readers docs vault");
    lab.run(&format!("witness add tsa {}", authority.flags())).expect(0);
    expect_final(lab, "docs", "a");
    lab.run("note docs/a checked").expect(0);
    assert_eq!(lab.run("log docs/a --json").expect(0).json_lines()[1]["by"][0]["node"], "lab");
    expect_one_history(&all.all());
    assert!(vault.run("note docs/a doubted").expect(61).stderr.contains("changed only on lab"));
    assert!(court.run("export docs case --partial").expect(61).stderr.contains("court is not a reader"));
    // The reader has never mounted the bucket, so it has no contents.
    for (root, exit, outcome) in [(lab, 0, "match"), (vault, 1, "partial")] {
        let key = save_keys(root);
        root.run_long("export docs case --partial").expect(0);
        assert!(fs::read_to_string(root.outside().join("case/report.html")).unwrap().contains(&key));
        let verdict = root.run("verify case --export --policy keys --before 2200-01-01 --json").expect(exit).json();
        assert_eq!(
            json!([verdict["keys"], verdict["complete"], verdict["witnesses"].as_array().unwrap().len()]),
            json!([[key], true, 1])
        );
        let Some(found) = checked(root, "package_checker.py", "case") else { continue };
        assert_eq!(json!([found["verdict"], found["certified"]]), json!([outcome, verdict["certified"]]));
    }
}

#[test]
#[ignore = "long"]
fn campaign_the_first_signed_date_outlasts_an_export_a_removal_and_a_recovery() {
    let all = Consortium::new();
    let [office, lab, vault, court] = &all.roots;
    let first_block = |root: &TestRoot, bucket: &str| {
        root.shell(&format!("wizefs create {bucket}; wizefs wallet rotate"));
        expect_final(root, bucket, "a");
        save_keys(root);
        root.shell(&format!("wizefs mine; wizefs proof {bucket}/a -o a.p"));
        verify(root, "a", "--json").expect(0).json()["certified"]["block"].clone()
    };
    let exported = |root: &TestRoot, bucket: &str| {
        root.shell("rm -f case.zip");
        root.run_long(&format!("export {bucket} case.zip")).expect(0);
        let summary = |it: &Value| {
            let exceptions: Vec<_> =
                it["exceptions"].as_array().unwrap().iter().map(|one| [&one["code"], &one["count"]]).collect();
            json!([it["certified"]["block"], it["recorded_by"][0]["member"], it["export_logged"], exceptions])
        };
        let found = summary(&root.run("verify case.zip --export --policy keys --json").expect(0).json());
        assert!(
            checked(root, "package_checker.py", "case.zip").is_none_or(|other| summary(&other) == found),
            "{found}"
        );
        found
    };
    let blocks = [first_block(lab, "results"), first_block(office, "letters")];
    assert_eq!(exported(lab, "results"), json!([blocks[0], "lab", true, []]));

    office.run_long("leave lab -y");
    agree(&[vault, court], &request(vault, "remove lab"));
    assert_eq!(exported(lab, "results"), json!([blocks[0], "lab", false, []]));

    let authority = Authority::start(office);
    vault.kill_node();
    court.kill_node();
    assert_eq!(exported(office, "letters"), json!([blocks[1], "office", false, []]));
    office.run_long("recover -y").expect(0);
    office.shell(&format!(
        "wizefs witness add tsa {}; wizefs proof letters/a -o a.p; wizefs witness list --policy | grep -Ff keys",
        authority.flags()
    ));
    assert_eq!(verify(office, "a", "--json").expect(0).json()["certified"]["block"], blocks[1]);
    assert_eq!(exported(office, "letters"), json!([blocks[1], "office", false, []]));

    office.shell("wizefs note letters disputed; wizefs wallet rotate");
    assert_eq!(exported(office, "letters"), json!([blocks[1], "office", false, [["unconfirmed", 1]]]));
}

#[test]
fn a_back_dated_change_is_shown_with_the_time_of_the_voters() {
    let all = Consortium::new();
    let [office, lab, ..] = &all.roots;
    lab.run("stop").expect(0);
    with_clock(lab, -400 * 86_400, "node").expect(0);
    lab.shell("wizefs create results || true; echo idea | wizefs put - results/a || true; wizefs stop; wizefs node; wizefs sync");
    expect_one_history(&all.all());

    assert!(office.run("list results --at 300d").expect(0).stderr.contains("the voters signed it on"));
    for command in ["log results", "versions results/a"] {
        assert!(office.run(command).expect(0).stdout.contains("(voters: "), "{command}");
    }
}
