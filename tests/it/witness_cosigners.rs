//! A node as the cosigner of another one: C2SP tlog-witness from both sides.

use crate::boxes::host;
use crate::cluster::status;
use crate::rest::Service;
use crate::root::TestRoot;
use crate::witnesses::{confirmed_sizes, put, witness};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::signature::{Ed25519KeyPair, KeyPair};
use sha2::{Digest, Sha256};
use wizefs_ledger::{Checkpoint, Hash, Policy, Trust, Vkey};

const ADD: &str = "/.well-known/wizefs/witness/add-checkpoint";

fn vkey(root: &TestRoot) -> String {
    status(root)["ledger"]["vkey"].as_str().unwrap().to_owned()
}

/// A root with a file in `docs`, and a node that is its witness.
fn ann_and_bob() -> (TestRoot, Service) {
    let (ann, bob) = (TestRoot::new(), host());
    ann.run("create docs").expect(0);
    put(&ann, "a");
    bob.root.run(&format!("witness for {}", vkey(&ann))).expect(0);
    (ann, bob)
}

/// Run the line that Bob's node prints, with these flags, as Ann.
fn add_bob(ann: &TestRoot, bob: &Service, who_and_flags: &str) {
    let line = bob.root.run(&format!("witness for {who_and_flags}")).expect(0).stdout;
    ann.shell(&line.replace(" friend ", " bob "));
}

fn restart(bob: &Service) {
    bob.root.kill_node();
    bob.root.run(&format!("node --site-listen {}", bob.address)).expect(0);
}

fn since(root: &TestRoot, size: u64) -> String {
    root.run(&format!("proof --since {size}")).expect(0).stdout
}

fn size(root: &TestRoot) -> u64 {
    root.run("witness --json").expect(0).json()["size"].as_u64().unwrap()
}

/// Another root with the same keys and the same history so far.
fn fork(ann: &TestRoot) -> TestRoot {
    let other = TestRoot::new();
    other.shell(&format!("cp -a '{}' root", ann.path("").display()));
    other
}

#[test]
fn a_contact_cosigns_and_dates_proofs_for_those_whose_policy_names_him() {
    let (ann, bob) = (TestRoot::new(), host());
    let card = ann.outside().join("card");
    ann.shell("wizefs create docs; wizefs contact card -o card; wizefs witness list --policy > log-only");
    bob.root.run("witness for ann").expect(1);
    bob.root.run(&format!("witness for {}", vkey(&bob.root))).expect(2);
    bob.root.run(&format!("contact add ann {}", card.display())).expect(0);
    add_bob(&ann, &bob, "ann");
    put(&ann, "a");
    ann.shell(
        "wizefs witness list --policy > keys; wizefs proof docs/a -o proof --state; wizefs proof docs/a -o again",
    );
    let verify = |flags: &str| ann.run(&format!("verify a --before 2200-01-01 --proof {flags}"));
    let said = verify("proof --policy keys").expect(0).stdout;
    assert!(said.contains("! it existed by") && !said.contains("bob"), "{said}");
    let line = bob.root.run("witness for ann").expect(0);
    std::fs::write(ann.outside().join("bob.key"), &line.stdout).unwrap();
    let said = verify("proof --policy keys --witnesses bob.key").expect(0).stdout;
    assert!(!said.contains('!') && said.contains(line.stderr.trim().rsplit(": ").next().unwrap()), "{said}");
    verify("proof --policy keys --witnesses keys").expect(2);
    ann.shell(&format!("never 2 {}", line.stdout));
    verify("proof.state --policy keys").expect(0);
    verify("again --policy keys").expect(0);
    assert!(verify("proof --policy log-only").expect(27).stdout.contains("the policy does not name this witness"));
    assert_eq!(confirmed_sizes(&ann).len(), 2, "a proof that is confirmed already records nothing");
    assert!(bob.root.run("witness list").expect(0).stdout.contains("a witness for ann"));
    bob.root.run("witness for ann --end").expect(0);
    assert!(ann.run("proof docs/a -o proof").expect(0).stderr.contains(&vkey(&ann)));
    assert_eq!(verify("proof --policy keys --json").expect(27).json()["signer"], "too-few-witnesses");
    bob.root.run("witness for ann").expect(0);
    ann.run("witness now").expect(0);
}

#[test]
fn each_wrong_request_gets_the_status_of_the_protocol() {
    let (ann, bob) = ann_and_bob();
    let post = |text: &str| bob.ask("POST", ADD, "", text);
    let (first, old) = (since(&ann, 0), size(&ann));
    let origin = first.lines().nth(2).unwrap();
    let last = format!("/.well-known/wizefs/witness/{}/checkpoint", wizefs_api::hex(&Sha256::digest(origin)));
    let stranger = TestRoot::new();
    stranger.run("create docs").expect(0);
    let signature = first.trim_end().rsplit(' ').next().unwrap();
    let forged = first.replace(&signature[20..28], "AAAAAAAA");
    let too_long = first.clone() + &"\u{2014} a AAAAAAAA\n".repeat(9000);
    let wrong = [
        ("nonsense", 400),
        (&too_long, 400),
        (&since(&stranger, 0), 404),
        (&forged, 403),
        (&first.replace("old 0", "old 99"), 400),
    ];
    wrong.iter().for_each(|(text, status)| assert_eq!(post(text).0, *status, "{text}"));
    assert_eq!((post(&since(&ann, 1)), bob.ask("GET", &last, "", "").0), ((409, "0".to_owned()), 404));
    let (status, line) = post(&first);
    assert_eq!((status, bob.ask("GET", &last, "", "").1), (200, first.replace("old 0\n\n", "") + &line));
    assert_eq!((post(&first), post(&since(&ann, old)).0), ((409, old.to_string()), 200));
    assert_eq!(post(&since(&ann, old).replacen('\n', &format!("\n{}=\n", "A".repeat(43)), 1)).0, 422);
    assert!(bob.root.run("witness list --json").expect(0).json()["logs"][0]["conflict"].is_null());
    put(&ann, "b");
    let next = since(&ann, old);
    assert_eq!(post(&next.replacen(next.lines().nth(1).unwrap(), &format!("{}=", "A".repeat(43)), 1)).0, 422);
    assert_eq!([post(&next).0, bob.ask("GET", ADD, "", "").0], [200, 405]);
}

#[test]
fn of_two_histories_at_once_one_is_cosigned_also_across_a_kill() {
    let (ann, bob) = ann_and_bob();
    let old = size(&ann);
    assert_eq!(bob.ask("POST", ADD, "", &since(&ann, 0)).0, 200);
    let other = fork(&ann);
    let requests = [(&ann, "b"), (&other, "c")].map(|(root, name)| {
        put(root, name);
        since(root, old)
    });
    let statuses = std::thread::scope(|scope| {
        requests
            .each_ref()
            .map(|text| scope.spawn(|| bob.ask("POST", ADD, "", text).0))
            .map(|sent| sent.join().unwrap())
    });
    assert!(statuses == [200, 409] || statuses == [409, 200], "{statuses:?}");
    restart(&bob);
    let (winner, loser) = if statuses[0] == 200 { (&ann, &other) } else { (&other, &ann) };
    let seen = size(winner);
    assert_eq!(
        [(loser, old), (loser, seen), (winner, seen)].map(|(root, old)| bob.ask("POST", ADD, "", &since(root, old)).0),
        [409, 422, 200]
    );
}

#[test]
fn a_restored_root_is_told_so_and_continues_only_under_a_new_key() {
    let (ann, bob) = ann_and_bob();
    let key = vkey(&ann);
    add_bob(&ann, &bob, &key);
    ann.shell("wizefs witness list --policy > keys");
    let restored = fork(&ann);
    put(&ann, "b");
    ann.run("witness now").expect(0);
    for name in ["shorter", "equal", "longer"] {
        assert!(restored.run("witness now").expect(1).stderr.contains("Was it restored?"), "{name}");
        put(&restored, name);
    }
    let kept = bob.root.run("witness list --json").expect(0).json()["logs"][0]["conflict"].clone();
    assert_eq!(std::fs::read_to_string(kept.as_str().unwrap()).unwrap().matches("\nold ").count(), 1);
    bob.root.run(&format!("witness for {key} --end")).expect(0);
    bob.root.run(&format!("witness for {key}")).expect(0);
    restored.run("witness now").expect(1);
    assert!(restored.run("proof docs/longer").expect(0).stderr.contains("Was it restored?"));
    add_bob(&restored, &bob, &format!("{key} --again"));
    assert!(witness(&restored)["problem"].is_null());
    restored.shell("wizefs export docs case; grep second-history case/evidence/stated.txt");
    restored.shell("wizefs witness list --policy > keys; wizefs proof docs/longer -o proof");
    restored.run("verify longer --proof proof --policy keys --before 2200-01-01").expect(0);
    restored.run("proof docs/a -o older").expect(0);
    let older = restored.shell("printf a > a; wizefs verify a --proof older --policy keys --before 2200-01-01").stdout;
    assert!(older.contains("! a witness is not checked") && older.contains("says the cosigner with"), "{older}");
    restored.run(&format!("verify longer --proof proof --policy {}", ann.outside().join("keys").display())).expect(27);
}

/// `litewitness` and `witnessctl` are in the package torchwood, which Debian 12 lacks.
#[test]
fn litewitness_cosigns_and_refuses_a_restored_root() {
    let ann = TestRoot::new();
    if ann.shell("command -v litewitness witnessctl ssh-agent | wc -l || true").stdout.trim() != "3" {
        return skipped!("this test needs litewitness, witnessctl and ssh-agent");
    }
    ann.run("create docs").expect(0);
    let address = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    ann.shell(&format!(
        r#"LOG={}; trap 'kill $(jobs -p); wait' EXIT
        ssh-keygen -q -t ed25519 -N '' -f key; ssh-agent -D -a "$PWD/agent" >/dev/null &
        for _ in {{1..200}}; do if SSH_AUTH_SOCK=agent ssh-add -q key; then break; fi; sleep 0.1; done
        witnessctl add-log -db db -origin "${{LOG%%+*}}"; witnessctl add-key -db db -origin "${{LOG%%+*}}" -key "$LOG"
        litewitness -db db -name w.test -ssh-agent agent -key $(ssh-keygen -lf key.pub | cut -d' ' -f2) -listen {address} &
        curl -s --retry 30 --retry-connrefused --retry-delay 1 http://{address}/ >/dev/null
        (printf '\4'; cut -d' ' -f2 key.pub | base64 -d | tail -c 32) > raw
        wizefs witness add lite http://{address} --key "w.test+$( (echo w.test; cat raw) | sha256sum | cut -c-8)+$(base64 raw)"
        cp -a root restored; echo a > a; wizefs put a docs; wizefs proof docs/a -o proof; wizefs witness list --policy > keys
        wizefs verify a --proof proof --policy keys --before 2200-01-01
        (wizefs --root restored witness now 2>&1 || true) | grep 'Was it restored?'"#,
        vkey(&ann)
    ));
}

#[test]
fn another_program_may_send_extension_lines_and_sixteen_large_signatures() {
    let bob = host();
    let key = Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap();
    let log = Vkey { name: "log.example".into(), key: key.public_key().as_ref().try_into().unwrap() };
    let cosigner = bob.root.run(&format!("witness for {log} --json")).expect(0).json()["key"].clone();
    let note = |size: u64, root: Hash, extension: &str| {
        let text = Checkpoint { origin: log.name.clone(), size, root }.text() + extension;
        let signature = STANDARD.encode([&log.id(), key.sign(text.as_bytes()).as_ref()].concat());
        format!("{text}\n\u{2014} log.example {signature}\n")
    };
    let post = |note: &str| bob.ask("POST", ADD, "", &format!("old 0\n\n{note}"));
    assert_eq!([Hash::ZERO, Hash::of(&[])].map(|root| post(&note(0, root, "")).0), [422, 200]);

    let large = note(1, Hash::ZERO, "more\n") + &format!("\u{2014} other {}\n", STANDARD.encode([1; 5000])).repeat(15);
    let cosigned = format!("{large}{}\n", post(&large).1.trim());
    let policy = Policy::parse(&format!("log {log}\nwitness bob {}\nquorum bob", cosigner.as_str().unwrap())).unwrap();
    assert_eq!(policy.judge(&cosigned), Ok(Trust::Trusted(log)));
}

#[test]
fn a_shard_keeps_its_cosigner_and_its_first_anchor_without_the_main_chain() {
    let (ann, bob) = ann_and_bob();
    let main = crate::shards::main_chain();
    ann.run_long(&format!("{} --as ann", crate::shards::invitation(&main))).expect(0);
    ann.shell("wizefs shards --policy >main; wizefs proof docs/a -o proof");
    let anchor =
        |what: &str| ann.run(&format!("verify {what} --policy main --json")).expect(0).json()["anchor"].clone();
    let first = anchor("a --proof proof");

    add_bob(&ann, &bob, &vkey(&ann));
    main.kill_node();
    for step in ["wizefs mine", "wizefs leave --shard -y"] {
        ann.shell(&format!(
            "{step}; rm -rf case; wizefs witness list --policy >own; wizefs proof docs/a -o proof; wizefs export docs case
            wizefs verify a --proof proof --policy own; wizefs verify case --export --policy own"
        ));
        assert_eq!([&anchor("a --proof proof"), &anchor("case --export")], [&first; 2]);
    }
}
