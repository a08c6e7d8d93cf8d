//! Proofs of the past: `proof --at`, and `?at=` on its routes.

use crate::proofs::recorded;
use crate::root::TestRoot;
use crate::versions_past::{KINDS, change, mounted, put};
use serde_json::Value;
use std::fs;
use std::io::Write;

/// Check the proof `p` against a text, as a stranger does.
fn verify(root: &TestRoot, text: &str, code: i32) -> Value {
    let status = root.run("status --json").expect(0).json();
    fs::write(root.outside().join("keys"), status["ledger"]["vkey"].as_str().unwrap()).unwrap();
    fs::write(root.outside().join("shown"), text).unwrap();
    let open = if root.outside().join("p.open").exists() { " --open p.open" } else { "" };
    let ran = root.run(&format!("verify shown --proof p --policy keys --json{open}")).expect(code);
    if code == 0 { ran.json() } else { Value::Null }
}

#[test]
fn an_overwritten_content_is_proven_in_each_kind_of_bucket() {
    for kind in KINDS {
        let root = or_skip!(mounted(kind));
        let open = if kind.0.contains("encrypt") { "--open" } else { "" };
        let file = format!("docs/d/{}", "n".repeat(200));
        let saved = change(&root, "mkdir d; printf one > new; mv new d/$LONG");
        let again = change(&root, "printf one > new; mv new d/$LONG");
        let later = change(&root, "printf other > b");
        change(&root, "printf two > d/$LONG; mv d e");
        let made = root.run(&format!("proof {file} -o p --at {later} {open}")).expect(0);
        assert!(
            made.stderr.contains(&format!("after block {later}")) && made.stderr.contains("only --state"),
            "{made:?}"
        );
        assert_eq!(verify(&root, "one", 0)["state"], Value::Null);
        verify(&root, "two", 26);
        root.run(&format!("proof {file} -o p --at {later} --state {open}")).expect(0);
        let state = &verify(&root, "one", 0)["state"];
        assert_eq!((&state["block"], &state["standing"]), (&later.into(), &"current".into()), "{kind:?}");
        let first = root.run(&format!("proof {file} --at {again} --first --json")).expect(0).json();
        assert!(first["block"].as_u64().unwrap() <= saved, "{kind:?} {first}");
        root.run("unmount docs").expect(0);
    }
}

#[test]
fn a_range_needs_the_bytes_and_a_whole_file_does_not() {
    let root = recorded();
    let old = fs::read(root.outside().join("a.bin")).unwrap();
    let then = root.run("sync --json").expect(0).json()["height"].clone();
    put(&root, "a.bin", "short");
    root.run(&format!("proof docs/a.bin -o p --at {then} --range 100000-100099")).expect(0);
    fs::write(root.outside().join("part"), &old[100_000..100_100]).unwrap();
    root.run("verify part --proof p --range 100000-100099 --policy keys").expect(0);
    root.run(&format!("proof docs/a.bin -o p --at {then} --range 0-200000")).expect(2);
    root.run("bucket versions docs off -y").expect(0);
    root.run(&format!("proof docs/a.bin -o q --at {then} --range 0-99")).expect(14);
    assert!(!root.outside().join("q").exists());
    root.run(&format!("proof docs/a.bin -o q --at {then} --state")).expect(0);
    root.run("verify a.bin --proof q --policy keys").expect(0);
}

#[test]
fn removals_and_absence_are_proven_and_an_erasure_prevents_only_later_states() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    let [before, one, two] = [("b", "other"), ("a", "one"), ("a", "two")].map(|(path, text)| put(&root, path, text));
    root.run("remove a docs").expect(0);
    root.run("sync").expect(0);
    let removed = root.run("log docs/a -n 1 --json").expect(0).json_lines()[0]["block"].clone();
    put(&root, "a", "three");
    put(&root, "a", "four");
    let prove = |when: &Value, flags: &str| root.run(&format!("proof docs/a -o p --at {when} {flags} --json"));
    assert_eq!(prove(&removed, "--state").expect(0).json()["block"], removed);
    let absent = root.run("verify nothing --proof p --json").expect(0).json();
    assert_eq!((&absent["op"], &absent["state"]["standing"]), (&"remove".into(), &"absent".into()));
    prove(&before["block"], "").expect(11);
    assert_eq!(prove(&before["block"], "--state").expect(0).json()["txid"], Value::Null);

    root.run(&format!("forget {} -y", two["txid"].as_str().unwrap())).expect(0);
    assert_eq!(prove(&one["block"], "--state").expect(0).json()["txid"], one["txid"]);
    verify(&root, "one", 0);
    prove(&two["block"], "").expect(11);
    for when in [&two["block"], &removed] {
        assert!(prove(when, "--state").expect(9).stderr.contains("is erased"), "{when}");
    }
    root.run("proof docs/a -o p --at now --state").expect(0);
    verify(&root, "four", 0);
}

#[test]
fn the_proof_of_a_file_that_was_being_written_says_so() {
    let root = or_skip!(mounted(KINDS[0]));
    change(&root, "printf one > log");
    let mut file = fs::OpenOptions::new().append(true).open(root.mnt("docs", "log")).unwrap();
    file.write_all(b" more").unwrap();
    let then = change(&root, "true");
    drop(file);
    change(&root, "printf three > log");
    let got = root.run(&format!("get log docs - --at {then}")).expect(0);
    let made = root.run(&format!("proof docs/log -o p --at {then}")).expect(0);
    verify(&root, &got.stdout, 0);
    assert_eq!(got.stdout, "one more");
    assert!(got.stderr.contains("may be unfinished") && made.stderr.contains("may be unfinished"), "{got:?} {made:?}");
    root.run(&format!("proof docs/log -o p --at {then} --state")).expect(0);
    root.run("unmount docs").expect(0);
}
