//! Who has made a change, and why: accounts, programs, tokens with names, and notes.

use crate::boxes::has_on_disk;
use crate::cluster::{expect_one_history, machines};
use crate::rest::Service;
use crate::root::TestRoot;
use serde_json::{Value, json};
use std::fs;

fn log(root: &TestRoot, target: &str) -> Vec<Value> {
    root.run_long(&format!("log {target} --json")).expect(0).json_lines()
}

/// One field of each actor of the newest change.
fn by(root: &TestRoot, target: &str, field: &str) -> Value {
    log(root, target)[0]["by"].as_array().into_iter().flatten().map(|actor| actor[field].clone()).collect()
}

fn own_uid() -> u32 {
    rustix::process::geteuid().as_raw()
}

fn mounted(flags: &str) -> Option<TestRoot> {
    let root = TestRoot::with_fuse()?;
    root.shell(&format!("wizefs create docs; wizefs mount docs {flags}; ln -s root/mnt/docs docs"));
    Some(root)
}

#[test]
fn a_change_in_a_mount_names_its_account_and_program_and_a_foreign_one_nobody() {
    let root = or_skip!(mounted(""));
    root.shell(
        "seq 9 >f; cp f docs/a; cp f docs/b; cp f docs/c; cp f docs/d; mkdir docs/e; wizefs sync
        mv docs/b docs/moved; rm docs/c; chmod 600 docs/d; wizefs put f docs
        echo behind >root/buckets/docs/data/foreign; echo more | tee -a docs/foreign; wizefs sync",
    );
    for (path, program) in [("a", "cp"), ("moved", "mv"), ("c", "rm"), ("d", "chmod"), ("e", "mkdir")] {
        assert_eq!(by(&root, &format!("docs/{path}"), "program"), json!([program]));
    }
    let name = root.shell("id -un").stdout;
    assert_eq!(json!([by(&root, "docs/a", "uid"), by(&root, "docs/a", "user")]), json!([[own_uid()], [name.trim()]]));
    assert!(root.run("log docs/a").expect(0).stdout.contains(&format!("{} (cp", name.trim())));
    assert_eq!(json!([by(&root, "docs/f", "via"), by(&root, "docs/foreign", "via")]), json!([["command"], []]));
    root.run("accept docs/foreign").expect(0);
    assert_eq!(by(&root, "docs/foreign", "via"), json!(["command"]));
    root.run("proof docs/a -o proof").expect(0);
    root.shell("sed -n 's/^extra //p' proof | base64 -d >entry; never 1 grep -a '\"via\"' entry; wizefs integrity");
}

#[test]
fn a_link_to_an_open_file_names_who_has_made_it() {
    let root = or_skip!(mounted(""));
    root.shell("exec 3>docs/open; echo a >&3; ln docs/open docs/link 3>&-; exec 3>&-; wizefs sync");
    assert!(by(&root, "docs/link", "program").as_array().unwrap().contains(&json!("ln")));
}

#[test]
fn two_users_of_a_shared_file_are_both_named_also_after_a_kill_as_root() {
    if own_uid() != 0 {
        return skipped!("this test works as two users");
    }
    let root = or_skip!(mounted("--allow-other"));
    let script = "as() { setpriv --reuid=$1 --regid=$1 --clear-groups sh -c \"$2\"; }
        chmod 755 .; chmod 777 docs/; as 1234 'umask 0; echo a >docs/own; echo a >docs/shared; echo a >docs/killed'; wizefs sync
        mkfifo -m 666 opened done; node=$(wizefs status --json | grep -o '\"pid\":[0-9]*' | cut -d: -f2)
        as 1234 'exec 3>>docs/shared; echo >opened; read line <done; echo c >&3' &
        read line <opened; as 2345 'echo b >>docs/shared'; echo >done; wait; wizefs sync
        as 1234 'exec 3>>docs/killed; echo b >&3; echo >opened; read line <done' &
        read line <opened; as 2345 'echo c >>docs/killed'; kill -9 $node
        echo >done; wait || true";
    root.shell(script);
    root.expect_no_node();
    root.run("mount docs").expect(0);
    root.run("sync").expect(0);
    assert_eq!(json!([by(&root, "docs/own", "uid"), by(&root, "docs/shared", "uid")]), json!([[1234], [2345, 1234]]));
    assert_eq!(
        json!([log(&root, "docs/killed")[0]["cause"], by(&root, "docs/killed", "uid")]),
        json!(["recovered", [1234, 2345]])
    );
}

#[test]
fn unpacking_many_files_adds_one_record_and_an_encrypted_bucket_names_no_program() {
    let root = or_skip!(mounted(""));
    let records = || log(&root, "").iter().filter(|line| line["op"] == "who").count();
    let before = records();
    root.shell("mkdir many; for n in $(seq 300); do echo $n >many/$n; done; tar c many | tar x -C docs; wizefs sync");
    assert_eq!(records(), before + 1);
    assert!(log(&root, "docs").iter().filter(|line| line["op"] == "put").all(|line| line["by"][0]["program"] == "tar"));
    root.shell(
        "echo 'five words make a passphrase' >pass; wizefs create vault --encrypt --mount --passfile pass
        cp pass root/mnt/vault; wizefs sync",
    );
    assert_eq!(
        json!([by(&root, "vault/pass", "uid"), by(&root, "vault/pass", "program")]),
        json!([[own_uid()], [null]])
    );
    root.run("note vault/pass why").expect(9);
    root.run("put pass vault/other -m why").expect(9);
    root.run("get other vault").expect(11);
}

#[test]
fn names_are_recorded_unless_the_owner_turns_that_off() {
    let root = TestRoot::new();
    root.shell(
        "wizefs create docs
        echo '{}' > root/node.conf
        touch f
        wizefs put f docs/before
        wizefs user record off
        wizefs put f docs/during
        wizefs user record on
        wizefs put f docs/after
        wizefs user record off",
    );
    assert!(root.run("user list").expect(0).stderr.contains("wizefs user record on"));
    let named = ["before", "during", "after"].map(|name| by(&root, &format!("docs/{name}"), "uid"));
    assert_eq!(json!(named), json!([[own_uid()], [], [own_uid()]]));
    let settings: Value = serde_json::from_slice(&fs::read(root.path("node.conf")).unwrap()).unwrap();
    assert_eq!(settings, json!({"record-who": false}));
}

#[test]
fn a_token_names_its_user_on_each_way_and_cannot_make_another_name() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; echo 'the-token-of-the-node' >token; chmod 600 token");
    let [ann, scanner] =
        ["Ann", "scanner"].map(|name| root.run(&format!("user add {name}")).expect(0).stdout.trim().to_owned());
    let rest = Service::start_with(root, "--token-file token");
    let (root, bearer) = (&rest.root, |token: &str| format!("Authorization: Bearer {token}\r\n"));
    let put = |name: &str, head: &str| rest.ask("PUT", &format!("/v1/buckets/docs/files/{name}"), head, "x").0;
    assert_eq!(put("a", &(bearer(&ann) + "wizefs-actor: eyJ2aWEiOiJyZXN0IiwidXNlciI6ImJvYiJ9\r\n")), 200);
    root.shell(&format!("curl -fsS -u ann:{scanner} -T token http://{}/dav/docs/b", rest.address));
    let field = |reply: (u16, String), name: &str| serde_json::from_str::<Value>(&reply.1).unwrap()[name].clone();
    let ticket = field(rest.ask("POST", "/v1/sessions", &bearer(&ann), ""), "ticket");
    let session = field(rest.ask("POST", "/v1/sessions/open", "", &json!({"ticket": ticket}).to_string()), "token");
    let session = bearer(session.as_str().unwrap());
    assert_eq!(put("c", &session), 200);
    for (path, via, user) in [("a", "rest", "ann"), ("b", "dav", "scanner"), ("c", "ui", "ann")] {
        assert_eq!(log(root, &format!("docs/{path}"))[0]["by"], json!([{"via": via, "user": user}]));
    }
    for head in [&session, &bearer(&ann), &bearer("the-token-of-the-node")] {
        assert_eq!(rest.ask("PUT", "/v1/users/bob", head, "").0, 403);
        assert_eq!(rest.ask("DELETE", "/v1/witnesses/office", head, "").0, 403);
    }
    root.run("user remove ann").expect(0);
    assert_eq!([put("d", &bearer(&ann)), put("d", &session), put("d", &bearer(&scanner))], [401, 401, 200]);
    root.run("user add ann").expect(1);
    root.run("user add a/b").expect(2);
    assert!(!has_on_disk(root, &scanner));
}

#[test]
fn a_put_that_is_passed_on_names_its_client_and_that_machine() {
    let roots = machines(&["office", "lab"]);
    roots[0].run_long("create docs").expect(0);
    expect_one_history(&[&roots[0], &roots[1]]);
    roots[1].shell("touch f; wizefs put f docs -m 'from the lab'; wizefs sync");
    expect_one_history(&[&roots[0], &roots[1]]);
    for root in &roots {
        let lines = log(root, "docs/f");
        let seen = lines.iter().map(|line| json!([line["op"], line["by"][0]["uid"], line["by"][0]["node"]]));
        assert_eq!(seen.collect::<Value>(), json!([["note", own_uid(), "lab"], ["put", own_uid(), "lab"]]));
    }
}

#[test]
fn notes_stand_at_their_places_in_a_history_and_follow_renames() {
    let root = or_skip!(mounted(""));
    root.shell(
        "echo 1 >f; wizefs put f docs/a -m ' Prüfung, 100% '; wizefs put f docs/other -m other; mv docs/a docs/b
        wizefs note docs/b moved; wizefs note docs closed; wizefs remove b docs -m gone",
    );
    let story = |target: &str| {
        let words = |line: &Value| line["target"].as_str().or(line["op"].as_str()).unwrap().to_owned();
        log(&root, target).iter().map(words).collect::<Vec<_>>().join("|")
    };
    assert_eq!(story("docs/b"), "gone|remove|moved|rename|Prüfung, 100%|put");
    assert_eq!(story("docs"), "gone|remove|closed|moved|rename|other|put|Prüfung, 100%|put|create");
    assert_eq!(story("docs -n 3"), "gone|remove|closed");
    let follower = root.start("log docs/other --follow --json");
    root.shell("wizefs note docs/other later; wizefs get other docs -");
    root.run("note docs/never text").expect(11);
    for wrong in ["", "two\nlines", &"x".repeat(1025)] {
        root.run_args(&["note", "docs", wrong]).expect(2);
        root.run_args(&["put", "f", "docs/unwanted", "-m", wrong]).expect(2);
    }
    assert!(log(&root, "docs/unwanted").is_empty());
    root.run("stop").expect(0);
    let followed = crate::root::finish(follower).json_lines();
    assert_eq!(followed.iter().map(|line| line["target"].clone()).take(2).collect::<Value>(), json!([null, "other"]));
}

#[test]
fn notes_and_names_are_erased_from_the_disk_unless_a_hold_protects_them() {
    let root = TestRoot::new();
    let [name, first, second] =
        ["name", "first", "second"].map(|seed| blake3::hash(seed.as_bytes()).to_hex()[..40].to_owned());
    root.run("create docs").expect(0);
    let token = root.run(&format!("user add {name}")).expect(0).stdout;
    let rest = Service::start(root);
    let (root, head) =
        (&rest.root, |note: &str| format!("Authorization: Bearer {}\r\nWizefs-Note: {note}\r\n", token.trim()));
    let put = |note: &str| {
        assert_eq!(rest.ask("PUT", "/v1/buckets/docs/files/a", &head(note), &note.len().to_string()).0, 200)
    };
    put(&first);
    put(&second);
    let txid = |target: &str, op: &str, skip: usize| {
        log(root, target).iter().filter(|line| line["op"] == op).nth(skip).unwrap()["txid"].clone()
    };
    let forget = |txid: &Value| root.run_long(&format!("forget --yes {}", txid.as_str().unwrap())).code;
    let erased = [txid("docs", "note", 0), txid("docs", "put", 1), txid("", "who", 0)];
    let own_name = format!("/v1/transactions/{}/forget", erased[2].as_str().unwrap());
    assert_eq!(rest.ask("POST", &own_name, &head("none"), "").0, 403);
    let shortened = format!("/v1/transactions/{}/forget", &erased[2].as_str().unwrap()[..12]);
    assert_eq!(rest.ask("POST", &shortened, &head("none"), "").0, 403);
    root.run("bucket hold docs case").expect(0);
    assert_eq!(erased.each_ref().map(forget), [1; 3]);
    root.run("bucket hold docs --end --yes").expect(0);
    assert_eq!(erased.each_ref().map(forget), [0; 3]);
    root.shell(&format!("never 1 grep -rlaF -e {name} -e {first} -e {second} root/ledger root/buckets"));
    put("again");
    let lines = log(root, "docs/a");
    let seen = lines.iter().map(|line| json!([line["op"], line["by"][0]["user"]]));
    assert_eq!(seen.collect::<Value>(), json!([["note", name], ["put", name], ["put", null]]));
    root.shell("wizefs integrity; wizefs stop; wizefs integrity --rebuild; wizefs export docs case");
    let verdict = root.run("verify case --export --json").expect(0).json();
    assert_eq!(json!([verdict["withheld"], verdict["withheld_notes"], verdict["complete"]]), json!([1, 2, false]));
}
