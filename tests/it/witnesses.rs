//! Time-stamp authorities as witnesses: when they are asked, what proofs carry, and what `verify` says.

use crate::agreement::eventually;
use crate::cluster::{expect_one_history, expect_votes, machines, status};
use crate::failing_disk::library;
use crate::places::top;
use crate::rest::Service;
use crate::root::{Ran, TestRoot, finish};
use serde_json::{Value, json};
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

/// `authority.py`, with its files in the folder `authority` beside a root.
pub(crate) struct Authority {
    process: Child,
    folder: PathBuf,
    url: String,
}

impl Authority {
    pub(crate) fn start(root: &TestRoot) -> Authority {
        let folder = root.outside().join("authority");
        let mut command = Command::new("python3");
        command.arg(top().join("tests/it/authority.py")).arg(&folder).arg("p256");
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let url = BufReader::new(process.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        Authority { process, folder, url }
    }

    /// What `witness add NAME` needs.
    pub(crate) fn flags(&self) -> String {
        format!("{} --ca {}", self.url, self.folder.join("ca.pem").display())
    }

    fn behave(&self, behaviour: &str) {
        fs::write(self.folder.join("behaviour"), behaviour).unwrap();
    }

    fn requests(&self) -> usize {
        fs::read_to_string(self.folder.join("requests")).unwrap().lines().count()
    }
}

impl Drop for Authority {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        self.process.wait().unwrap();
    }
}

/// Store a file in `docs` whose content is its name, and leave it beside the root.
pub(crate) fn put(root: &TestRoot, name: &str) {
    fs::write(root.outside().join(name), name).unwrap();
    root.run_long(&format!("put {name} docs")).expect(0);
}

pub(crate) fn witness(root: &TestRoot) -> Value {
    status(root)["witnesses"][0].clone()
}

/// The sizes of the logs that witnesses have confirmed, oldest first.
pub(crate) fn confirmed_sizes(root: &TestRoot) -> Vec<u64> {
    let log = root.run("log -n 1000 --json").expect(0).json_lines();
    log.iter().rev().filter(|line| line["op"] == "witness").map(|line| line["size"].as_u64().unwrap()).collect()
}

/// A root with the bucket `docs`, the witness `office`, and the key of its log in `keys`.
pub(crate) fn with_authority() -> (TestRoot, Authority) {
    let root = TestRoot::new();
    let authority = Authority::start(&root);
    root.run("create docs").expect(0);
    root.run(&format!("witness add office {}", authority.flags())).expect(0);
    root.shell("wizefs witness list --policy > keys; cp authority/ca.pem root.pem");
    (root, authority)
}

pub(crate) fn with_clock(root: &TestRoot, seconds: i64, line: &str) -> Ran {
    let mut command = root.command(&line.split(' ').collect::<Vec<_>>());
    command.env("LD_PRELOAD", library(root, "wrong_clock.c")).env("CLOCK_OFF", seconds.to_string());
    finish(command.spawn().unwrap())
}

/// The commands of the manual that take the first stamp out of a.tlog-proof, and give it to openssl.
fn with_openssl() -> String {
    let page = fs::read_to_string(top().join("docs/WITNESSES.md")).unwrap();
    page.split("```sh\n").nth(1).unwrap().split("```").next().unwrap().to_owned()
}

#[test]
fn a_proof_carries_the_first_stamp_after_its_entry_and_no_earlier_one_fits() {
    let (root, authority) = with_authority();
    for name in ["early", "a", "late"] {
        put(&root, name);
        root.run("witness now").expect(0);
    }
    root.shell("wizefs proof docs/a -o a.tlog-proof; wizefs proof docs/early -o early.proof");
    assert_eq!(authority.requests(), 4);
    root.shell(&with_openssl());
    assert_eq!(root.shell("sed -n 2p checkpoint").stdout.trim(), confirmed_sizes(&root)[2].to_string());
    let verify = |flags: &str| root.run(&format!("verify a --proof a.tlog-proof --policy keys {flags}"));
    let said = verify("--ca root.pem --before 2200-01-01").expect(0).stdout;
    assert!(said.contains("✓ it existed by") && said.contains("says Test Authority") && !said.contains('!'), "{said}");
    let unknown = verify("").expect(0).stdout;
    assert!(!unknown.contains("✓ it") && unknown.contains("no trusted root") && unknown.contains("only the owner's"));
    let unknown = verify("--before 2200-01-01 --json").expect(27).json();
    assert_eq!(json!([unknown["confirmed"]["trusted"], unknown["ok"], unknown["exit"]]), json!([false, false, 27]));
    root.run("verify a --proof a.tlog-proof --before 2200-01-01").expect(0);
    root.shell("(grep -v /time@ a.tlog-proof; grep /time@ early.proof) > moved");
    assert!(root.run("verify a --proof moved").expect(26).stderr.contains("newer than the log"));
    root.run("verify early --proof a.tlog-proof").expect(26);
    verify("--ca keys").expect(2);
    verify("--before 812").expect(2);
}

#[test]
fn a_back_dated_proof_fails_before_and_names_the_gap() {
    let (root, _authority) = with_authority();
    fs::write(root.outside().join("a"), "a").unwrap();
    with_clock(&root, -3300 * 86_400, "put a docs").expect(0);
    root.run("proof docs/a -o proof").expect(0);
    let said = root.run("verify a --proof proof --before 300d").expect(27);
    assert!(said.stdout.contains("nobody confirms the 9 years between") && said.stderr.contains("no trusted witness"));
    let time = root.run("verify a --proof proof --json").expect(0).json()["confirmed"]["time"].clone();
    let time: jiff::Timestamp = time.as_str().unwrap().parse().unwrap();
    let before = |time: String| root.run(&format!("verify a --proof proof --before {time}")).code;
    assert_eq!(before(time.to_string()), 0);
    assert_eq!(before((time - jiff::SignedDuration::from_secs(1)).to_string()), 27);
    assert_eq!(
        before(time.to_zoned_datetime(jiff::tz::TimeZone::system()).date().to_string()),
        27 * i32::from(time.as_second() % 86_400 > 0)
    );
    // The certificate of the authority has expired by then.
    with_clock(&root, 14 * 365 * 86_400, &format!("verify a --proof proof --before {time}")).expect(0);
}

#[test]
fn proofs_of_the_state_the_past_and_a_token_are_confirmed_too() {
    let (root, _authority) = with_authority();
    put(&root, "a");
    root.shell(
        "wizefs proof docs/a -o state --state; wizefs proof docs/none -o absent --state; wizefs proof docs/a -o past --at now
        wizefs token mint docs/a; wizefs token proof a -o token; cp state.state alone
        for proof in state alone past token; do wizefs verify a --proof $proof --before 2200-01-01; done
        wizefs verify none --proof absent --before 2200-01-01 | grep 'this was recorded by'
        grep /time@ past >> state.state",
    );
    root.run("verify a --proof state").expect(26);
}

#[test]
fn a_wrong_answer_stores_nothing_and_is_reported_until_a_right_one() {
    let (root, authority) = with_authority();
    put(&root, "a");
    for (behaviour, why) in [
        ("html", "not a time stamp"),
        ("nonce", "another request"),
        ("imprint", "about something else"),
        ("refuse", "refused by the authority"),
        ("huge", "more than 16 KiB"),
        ("error", "status 500"),
    ] {
        authority.behave(behaviour);
        assert!(root.run("witness now").expect(1).stderr.contains(why), "{behaviour}");
        assert!(root.run("status").expect(0).stderr.contains(why), "{behaviour}");
    }
    assert!(root.run("doctor").stdout.contains("! witness"));
    assert!(root.run("proof docs/a -o proof -q").expect(0).stderr.contains("office is missing in this proof"));
    root.run("verify a --proof proof --before 2200-01-01").expect(27);
    assert_eq!((confirmed_sizes(&root).len(), &witness(&root)["unconfirmed"]), (1, &json!(1)));
    let service = Service::start(root);
    assert!(service.ask("GET", "/metrics", "", "").1.contains("wizefs_witness_problem{witness=\"office\"} 1"));
    authority.behave("");
    assert_eq!(service.root.run("proof docs/a -o proof --json").expect(0).json()["confirmed"], true);
    assert_eq!((&witness(&service.root)["problem"], &witness(&service.root)["unconfirmed"]), (&Value::Null, &json!(0)));
}

#[test]
#[ignore = "long"]
fn campaign_writes_and_the_end_of_the_node_do_not_wait_for_a_silent_authority() {
    let (root, authority) = with_authority();
    root.run("node").expect(0);
    authority.behave("silent");
    let mut asking = root.start("witness now");
    root.wait_for("the request", || authority.requests() == 2);
    put(&root, "a");
    assert!(asking.try_wait().unwrap().is_none());
    root.run("stop").expect(0);
    assert_ne!(finish(asking).code, 0);
    assert!(witness(&root)["problem"].as_str().unwrap().contains("does not answer in time"));
    assert_eq!(confirmed_sizes(&root).len(), 1);
}

#[test]
fn a_node_asks_after_a_change_and_when_it_stops_but_not_while_it_is_idle() {
    let (root, authority) = with_authority();
    root.shell("wizefs node; wizefs mine; wizefs stop");
    put(&root, "a");
    assert_eq!((authority.requests(), &witness(&root)["unconfirmed"]), (1, &json!(1)));
    with_clock(&root, 3700, "node").expect(0);
    eventually("the round", || witness(&root)["unconfirmed"] == 0);
    put(&root, "b");
    root.run("stop").expect(0);
    assert_eq!((authority.requests(), &witness(&root)["unconfirmed"]), (3, &json!(0)));
    with_clock(&root, 91 * 86_400, "node").expect(0);
    eventually("the renewal", || confirmed_sizes(&root).len() == 4);
    root.run("integrity").expect(0);
}

#[test]
fn settings_are_checked_and_a_removed_witness_still_confirms() {
    let root = TestRoot::new();
    let authority = Authority::start(&root);
    root.shell("wizefs create docs; echo ann:secret > login");
    put(&root, "a");
    let url = &authority.url;
    for wrong in [
        "office",
        "office ftp://a.test",
        "a/b {url}",
        "office {url} --ca a",
        "office {url} --key a",
        "office {url} --passfile login",
    ] {
        root.run(&format!("witness add {}", wrong.replace("{url}", url))).expect(2);
    }
    root.run("witness now").expect(1);
    assert!(authority.requests() == 0 && witness(&root).is_null());
    assert!(root.run(&format!("witness add Office {url}")).expect(1).stderr.contains("--ca"));
    assert!(confirmed_sizes(&root).is_empty() && witness(&root)["name"] == "office");
    root.run(&format!("witness add office {}", authority.flags())).expect(0);
    root.run("witness add login https://127.0.0.1:1/ --passfile login").expect(1);
    root.shell("[ $(stat -c %a root/wallets/.witness-logins/login) = 600 ]; wizefs witness remove login");
    root.shell(
        "if grep -r ann:secret root; then false; fi; wizefs witness remove office; wizefs proof docs/a -o proof",
    );
    root.run("verify a --proof proof --ca authority/ca.pem --before 2200-01-01").expect(0);
    assert!(fs::read_to_string(root.path("node.conf")).unwrap().contains(r#""witnesses": []"#));
    let service = Service::start(root);
    assert_eq!(service.ask("PUT", "/v1/witnesses/office", "", &json!({"url": url}).to_string()).0, 403);
    assert_eq!(authority.requests(), 2);
}

#[test]
fn neither_removed_witnesses_nor_broken_settings_keep_a_time_out_of_a_proof() {
    let (root, _first) = with_authority();
    put(&root, "a");
    let other = TestRoot::new();
    let second = Authority::start(&other);
    root.shell(&format!(
        "url=$(wizefs witness list --json | grep -o 'http://[^\"]*')
        for name in a b c d; do wizefs witness add $name $url --ca root.pem; wizefs witness remove $name; done
        wizefs witness add office {}; wizefs proof docs/a -o proof; [ $(grep -c /time@ proof) = 4 ]
        wizefs verify a --proof proof --policy keys --ca {} --before 2200-01-01
        wizefs node; echo nonsense > root/node.conf",
        second.flags(),
        second.folder.join("ca.pem").display()
    ));
    let ask =
        "curl -sf --unix-socket root/node.sock http://localhost/v1/buckets/docs/proof/a; echo {} > root/node.conf";
    let reply = root.shell(ask).json();
    assert!(reply["confirmed"] == true && reply["warnings"][0].as_str().unwrap().contains("node.conf"), "{reply}");
}

#[test]
fn the_stamps_of_one_machine_confirm_the_proofs_of_all() {
    let roots = machines(&["office", "lab"]);
    let (office, lab) = (&roots[0], &roots[1]);
    let authority = Authority::start(office);
    office.run("create docs").expect(0);
    put(office, "a");
    office.run("sync docs --copies 2").expect(0);
    lab.run_long(&format!("witness add office {}", authority.flags())).expect(0);
    expect_one_history(&[office, lab]);
    office.shell(
        "wizefs witness list --policy > keys; wizefs proof docs/a -o proof; grep 'quorum group:nodes' keys
        wizefs verify a --proof proof --policy keys --ca authority/ca.pem --before 2200-01-01; wizefs integrity",
    );
    assert_eq!(authority.requests(), 1);
    put(office, "b");
    assert!(office.run("proof docs/b").expect(0).stderr.contains("this machine asks none"));
}

#[test]
fn without_a_majority_a_proof_gets_its_stamp_and_leaves_nothing_pending() {
    let roots = machines(&["office", "lab", "vault"]);
    let office = &roots[0];
    expect_votes(office, 3);
    let authority = Authority::start(office);
    office.shell(&format!("wizefs create docs; wizefs witness add office {}", authority.flags()));
    put(office, "a");
    roots[1..].iter().for_each(|other| drop(other.run_long("stop").expect(0)));
    office.run_long("proof docs/a -o proof").expect(0);
    office.run("verify a --proof proof --before 2200-01-01").expect(0);
    assert!(office.run_long("witness now").expect(1).stderr.contains("majority"));
    assert_eq!(status(office)["ledger"]["pending"], 0);
}

#[test]
fn a_bucket_that_cannot_be_recorded_does_not_keep_the_others_from_being_confirmed() {
    or_skip!(TestRoot::with_fuse());
    let (root, _authority) = with_authority();
    root.shell(
        "mkdir m; echo correct horse > pass; wizefs create secret --encrypt --passfile pass
        wizefs mount secret m --passfile pass",
    );
    let mut open = fs::File::create(root.outside().join("m/open")).unwrap();
    open.write_all(b"a").unwrap();
    root.kill_node();
    drop(open);
    put(&root, "a");
    assert!(root.run("witness now").expect(12).stderr.contains("not all changes are confirmed"));
    assert_eq!(witness(&root)["unconfirmed"], 0);
    root.shell("wizefs mount secret m --passfile pass; wizefs stop");
}
