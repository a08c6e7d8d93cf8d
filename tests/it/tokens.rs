//! `wizefs token`: the commands, the routes, proofs of ownership, and several machines.

use crate::cluster::{expect_one_history, machines};
use crate::proofs::python;
use crate::root::{Ran, TestRoot, finish};
use crate::sites::{Sites, write};
use serde_json::{Value, json};
use std::fs;
use std::process::Command;
use wizefs_ledger::{Hash, Wallet};

/// Mint the file `photo.jpg`, and return the token's id.
pub(crate) fn mint_photo(root: &TestRoot) -> String {
    write(root.outside(), &[("photo.jpg", "a harbour"), ("pass", "secret")]);
    root.run("token mint photo.jpg").expect(0).stdout.trim().to_owned()
}

fn shown(root: &TestRoot) -> Value {
    root.run("token show photo.jpg --json").expect(0).json()
}

#[track_caller]
pub(crate) fn refused(root: &TestRoot, line: &str, code: i32, why: &str) {
    let ran = root.run(line).expect(code);
    assert!(ran.stderr.contains(why), "{ran:#?}");
}

#[test]
fn a_token_is_minted_lent_given_and_burnt() {
    let root = TestRoot::new();
    let id = mint_photo(&root);
    assert_eq!(id, Hash::of(&[b"a harbour"]).to_string());
    root.run("node").expect(0);
    let bob = root.run("wallet new bob --passfile pass").expect(0).stdout.trim().to_owned();
    root.run("wallet new eve").expect(0);
    let stored = format!("tokens/{}/photo.jpg", &id[..12]);
    for name in [&id, &id[..8], &stored] {
        assert_eq!(root.run(&format!("token show {name} --json")).expect(0).json(), shown(&root));
    }
    refused(&root, &format!("token mint {stored}"), 1, "already has a token");
    refused(&root, "token mint nothing.jpg", 11, "there is no file");
    refused(&root, "token show pictures/photo.jpg", 6, "no such file here");
    refused(&root, "token give photo.jpg nobody", 1, "there is no contact");
    refused(&root, &format!("token give photo.jpg {}", "5".repeat(128)), 2, "not valid");
    root.run("token lend photo.jpg eve --until 2001-01-01").expect(2);
    root.run("token lend photo.jpg eve --until 2999-01-01T00:00:00Z").expect(0);
    refused(&root, "token lend photo.jpg bob --until 30d", 1, "token lend photo.jpg eve --end");
    root.run("token give photo.jpg bob").expect(0);
    let token = shown(&root);
    assert_eq!((&token["owner"], &token["users"][0]["until"]), (&json!(bob), &json!("2999-01-01T00:00:00Z")));
    let count =
        |owner| root.run(&format!("token list {owner} --json")).expect(0).json()["tokens"].as_array().unwrap().len();
    assert_eq!([count(""), count("bob"), count("default")], [1, 1, 0]);
    root.run("token burn photo.jpg --passfile photo.jpg").expect(12);
    root.run("token lend photo.jpg eve --end --passfile pass").expect(0);
    let forget = format!("forget --yes {}", token["txid"].as_str().unwrap());
    refused(&root, &forget, 1, "burn the token first");
    root.run("token burn photo.jpg --passfile pass").expect(0);
    refused(&root, "token show photo.jpg", 1, "there is no token");
    root.run(&forget).expect(0);
    root.run("token mint photo.jpg --title \u{1b}[2J").expect(0);
    for line in ["token show photo.jpg", "token list"] {
        assert!(root.run(line).expect(0).stdout.contains("\\u{1b}[2J"));
    }
    root.run("integrity").expect(0);
}

#[test]
fn wizefs_and_the_independent_checker_read_a_proof_of_ownership() {
    let python = or_skip!(python());
    let root = TestRoot::new();
    mint_photo(&root);
    let user = Wallet::from_secret(&[7; 32]).unwrap().address();
    root.run(&format!("token lend photo.jpg {user} --until 2100-01-01T00:00:00Z")).expect(0);
    let wallet = root.run("wallet rotate --json").expect(0).json()["wallet"].clone();
    root.run("token proof photo.jpg -o proof").expect(0);
    let status = root.run("status --json").expect(0).json();
    write(root.outside(), &[("keys", status["ledger"]["vkey"].as_str().unwrap())]);
    let verify = |rest: &str| root.run(&format!("--root none verify --json {rest}"));
    let proven = verify("photo.jpg --proof proof --policy keys").expect(0).json()["token"].clone();
    assert_eq!((&proven["owner"], &proven["owner_key"]), (&wallet["address"], &wallet["public_key"]));
    verify("photo.jpg --proof proof").expect(27);
    verify("pass --proof proof --policy keys").expect(26);
    // One copy for each line of the proof, with a character changed in it.
    let text = fs::read_to_string(root.outside().join("proof")).unwrap();
    let mut names = vec!["proof".to_owned()];
    for (end, _) in text.match_indices('\n') {
        let (mut altered, name) = (text.clone().into_bytes(), format!("altered-{end}"));
        altered[end - 5] ^= 1;
        fs::write(root.outside().join(&name), altered).unwrap();
        assert_ne!(verify(&format!("photo.jpg --proof {name} --policy keys")).code, 0, "{name}");
        names.push(name);
    }
    let check = |content: &str| {
        let checker = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/proof_checker.py");
        let mut command = Command::new(python);
        command.current_dir(root.outside()).args(["-B", checker, "keys", content]).args(&names);
        let printed = Ran::from(command.output().unwrap()).expect(0).stdout;
        printed.lines().filter(|line| !line.starts_with("refused")).collect::<String>()
    };
    let (key, user) = (wallet["public_key"].as_str().unwrap(), wizefs_api::hex(&user.0));
    assert_eq!(
        check("photo.jpg"),
        format!("ok block {} owner {key} user {user} until 4102444800000000", proven["block"])
    );
    assert_eq!(check("pass"), "");
}

#[test]
fn strangers_see_a_token_and_an_owner_elsewhere_signs_for_it() {
    let sites = Sites::start(TestRoot::new(), "");
    let (root, id) = (sites.root(), mint_photo(sites.root()));
    let public = |id: &str| sites.get("example.org", &format!("/.well-known/wizefs/token/{id}"), "");
    let mut expected = shown(root);
    ["bucket", "path", "wallet", "owner_name"].iter().for_each(|name| expected[name] = Value::Null);
    assert_eq!(serde_json::from_str::<Value>(&public(&id).2).unwrap(), expected);
    assert_eq!(public(&"0".repeat(64)).0, 404);
    for odd in ["", "%ff", &id[..63], &format!("{id}/events"), "../../../v1/tokens"] {
        assert_eq!(public(odd).0, 400, "{odd}");
    }
    let [buyer, thief] = [7, 8].map(|number| Wallet::from_secret(&[number; 32]).unwrap());
    root.run(&format!("token give photo.jpg {}", buyer.public())).expect(0);
    let ask = |method, tail: &str, body: &str| {
        let (status, reply) = sites.rest.ask(method, &format!("/v1/tokens/{id}/{tail}"), "", body);
        (status, serde_json::from_str::<Value>(&reply).unwrap())
    };
    assert_eq!(ask("POST", "burn", "").0, 409);
    let hash: Hash = ask("POST", "prepare", r#"{"op":"burn"}"#).1["hash"].as_str().unwrap().parse().unwrap();
    let sign = |key: &Wallet| {
        let body =
            json!({"txid": hash.to_string(), "signatures": [format!("{:?}", key.sign_hash(&hash))], "minenow": true});
        sites.rest.ask("POST", "/sign", "", &body.to_string()).0 == 200
    };
    assert_eq!([sign(&thief), sign(&buyer)], [false, true]);
    let events = ask("GET", "events", "").1["events"].clone();
    let (first, buyer) = (&expected["owner"], json!(buyer.address().to_string()));
    for (at, (from, to)) in [(&buyer, &Value::Null), (first, &buyer), (&Value::Null, first)].into_iter().enumerate() {
        assert_eq!(events[at]["event"], "Transfer");
        assert_eq!(events[at]["args"], json!({"from": from, "to": to, "tokenId": format!("0x{id}")}));
    }
    assert_eq!(root.run("log -n 1 --json").expect(0).json()["token"], events[0]);
}

#[test]
fn a_list_continues_on_the_next_page() {
    let rest = crate::rest::Service::start(TestRoot::new());
    let mut ids = [mint_photo(&rest.root), rest.root.run("token mint pass").expect(0).stdout.trim().to_owned()];
    ids.sort();
    let page = |query: &str| {
        let page: Value = serde_json::from_str(&rest.ask("GET", &format!("/v1/tokens?n=1{query}"), "", "").1).unwrap();
        json!([page["tokens"][0]["sha256"], page["next"]])
    };
    assert_eq!(page(""), json!([ids[0], ids[0]]));
    assert_eq!(page(&format!("&after={}", ids[0])), json!([ids[1], null]));
}

#[test]
fn an_encrypted_file_is_minted_only_on_request_and_keeps_its_name_secret() {
    let root = or_skip!(TestRoot::with_fuse());
    let content = "x".repeat(9000);
    write(root.outside(), &[("photo.jpg", &content), ("pass", "secret")]);
    root.run("create safe --encrypt --passfile pass").expect(0);
    root.run("mount safe --passfile pass").expect(0);
    fs::write(root.mnt("safe", "hidden-name"), content).unwrap();
    for file in ["root/mnt/safe/hidden-name", "photo.jpg"] {
        refused(&root, &format!("token mint {file}"), 1, "--open");
    }
    for line in ["create unsafe", "put photo.jpg unsafe", "token mint photo.jpg", "token burn safe/hidden-name"] {
        root.run(line).expect(0);
    }
    root.run("token mint safe/hidden-name --open").expect(0);
    assert_eq!((&shown(&root)["size"], &shown(&root)["path"]), (&json!(9000), &json!("hidden-name")));
    root.run("unmount safe").expect(0);
    let said = shown(&root).to_string() + &root.run("log --json").expect(0).stdout;
    assert!(!said.contains("hidden-name"), "{said}");
    root.run("token proof photo.jpg -o proof").expect(0);
    root.run("verify photo.jpg --proof proof").expect(0);
}

#[test]
fn of_two_machines_that_mint_or_give_at_once_exactly_one_succeeds() {
    let roots = machines(&["office", "lab"]);
    for (root, bucket) in roots.iter().zip(["one", "two"]) {
        write(root.outside(), &[("photo.jpg", "a harbour"), ("key", &"07".repeat(32))]);
        for line in [&format!("create {bucket}"), &format!("put photo.jpg {bucket}"), "wallet import both key"] {
            root.run(line).expect(0);
        }
    }
    let race = |lines: [&str; 2]| {
        let ran = [0, 1].map(|at| roots[at].start(lines[at])).map(finish);
        assert_eq!(ran[0].code + ran[1].code, 1, "{ran:#?}");
        expect_one_history(&[&roots[0], &roots[1]]);
        let winner = &roots[usize::from(ran[1].code == 0)];
        let address = winner.run("wallet show --json").expect(0).json()["address"].clone();
        assert!(roots.iter().all(|root| shown(root)["owner"] == address));
        winner
    };
    race(["token mint one/photo.jpg", "token mint two/photo.jpg"]).run("token give photo.jpg both").expect(0);
    race(["token give photo.jpg default"; 2]);
    write(roots[1].outside(), &[("keys", &roots[1].run("nodes --policy").expect(0).stdout)]);
    roots[1].run("token proof photo.jpg -o proof").expect(0);
    roots[1].run("verify photo.jpg --proof proof --policy keys").expect(0);
    roots[1].run("integrity").expect(0);
}
