//! Shards: histories of their own, whose growth a main chain records.

use crate::agreement::eventually;
use crate::cluster::{expect_votes, machines, put, status};
use crate::crash::parameter;
use crate::earlier_versions::unpacked;
use crate::follow::Server;
use crate::load::Random;
use crate::lying_peer::{ask, connect, place, runtime};
use crate::root::{TestRoot, finish};
use crate::seed::seed;
use crate::sites::{Sites, write};
use crate::stake::{Consortium, agree, expect_final, requested};
use crate::wait::pause;
use crate::witnesses::{with_authority, with_clock};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use std::fs;
use std::time::Duration;
use wizefs_datadir::root::Root;
use wizefs_ledger::Label;
use wizefs_ledger::shard::{ShardOp, ShardStatement};
use wizefs_peer::PeerKeys;

/// What `invite --shard` prints, without `wizefs`.
pub(crate) fn invitation(main: &TestRoot) -> String {
    let line = main.run("invite --shard --at 127.0.0.1:0").expect(0).stdout;
    line.trim().strip_prefix("wizefs ").unwrap().to_owned()
}

/// A machine that is alone, and is called office.
pub(crate) fn main_chain() -> TestRoot {
    let main = TestRoot::new();
    main.run("invite --shard --at 127.0.0.1:0 --as office").expect(0);
    main
}

/// A shard with the file docs/a.
pub(crate) fn shard_of(main: &TestRoot, name: &str) -> TestRoot {
    let shard = TestRoot::new();
    shard.run("create docs").expect(0);
    put(&shard, "docs", "a").expect(0);
    shard.run_long(&format!("{} --as {name}", invitation(main))).expect(0);
    shard
}

fn listed(root: &TestRoot, name: &str) -> Value {
    let list = root.run_long("shards --json").expect(0).json();
    list["shards"].as_array().unwrap().iter().find(|shard| shard["name"] == name).cloned().unwrap_or_default()
}

/// Give a machine the policy of a main chain, as the file `keys`.
fn give_policy(main: &TestRoot, to: &TestRoot) {
    fs::write(to.outside().join("keys"), main.run("shards --policy").expect(0).stdout).unwrap();
}

/// Prove docs/NAME, and check that with `keys`. Returns the verdict.
#[track_caller]
fn proven(shard: &TestRoot, name: &str, exit: i32) -> Value {
    shard.run_long(&format!("proof docs/{name} -o {name}.proof")).expect(0);
    shard.run(&format!("verify {name} --proof {name}.proof --policy keys --json")).expect(exit).json()
}

fn coins(root: &TestRoot, wallet: &str) -> Value {
    let list = root.run_long("wallet list --main --json").expect(0).json();
    list["wallets"].as_array().unwrap().iter().find(|one| one["name"] == wallet).unwrap()["balance"].clone()
}

#[test]
fn a_released_root_joins_while_it_is_mounted_and_nothing_of_its_files_leaves_it() {
    let lab = or_skip!(unpacked());
    let main = main_chain();
    give_policy(&main, &lab);
    lab.shell(
        "wizefs mount docs; echo unpublished > root/mnt/docs/secret-name; cp root/mnt/docs/secret-name file
        wizefs proof docs/secret-name -o old.proof",
    );
    fs::write(lab.outside().join("own"), status(&lab)["ledger"]["vkey"].as_str().unwrap()).unwrap();
    let (before, line) = (lab.node(), main.run("invite --at 127.0.0.1:0").expect(0).stdout);
    assert!(lab.run_long(line.trim().trim_start_matches("wizefs ")).stderr.contains("invite --shard"));
    let said = lab.run_long(&format!("{} --as lab", invitation(&main))).expect(0).stderr;
    assert!(said.contains("lab is a shard of office"), "{said}");
    assert_eq!(
        (lab.node(), listed(&main, "lab")["transactions"].clone()),
        (before, status(&lab)["ledger"]["transactions"].clone())
    );
    lab.shell(
        "cmp file root/mnt/docs/secret-name; wizefs proof docs/secret-name -o new.proof
        for proof in old new; do wizefs verify file --proof $proof.proof --policy own; done
        wizefs verify file --proof new.proof --policy keys --shard lab | grep 'put secret-name in shard lab, anchored on 2'
        wizefs integrity",
    );
    lab.run("verify file --proof old.proof --policy keys").expect(27);
    let hash = lab.shell("sha256sum file").stdout;
    let bytes: String =
        hash.as_bytes()[..16].chunks(2).map(|pair| format!("\\x{}", str::from_utf8(pair).unwrap())).collect();
    let search = format!("LC_ALL=C grep -rqaP -D skip 'secret-name|photos|{bytes}'");
    lab.shell(&format!("{search} root/ledger"));
    main.shell(&format!("wizefs integrity; wizefs stop; never 1 env {search} root"));
}

#[test]
fn an_invitation_serves_one_history_and_a_name_stays_taken() {
    let main = main_chain();
    let (line, lab, other) = (invitation(&main), TestRoot::new(), TestRoot::new());
    for _ in 0..2 {
        lab.run_long(&format!("{line} --as lab")).expect(0);
    }
    other.run_long(&format!("{line} --as other")).expect(61);
    lab.run_long(&format!("{line} --again")).expect(61);
    let line = invitation(&main);
    for name in ["lab", "LAB"] {
        assert!(other.run_long(&format!("{line} --as {name}")).expect(1).stderr.contains("belongs to another shard"));
    }
    assert!(lab.run("leave --shard other").expect(1).stderr.contains("a shard has none"));
    assert!(lab.run("invite --shard --at 127.0.0.1:0").expect(1).stderr.contains("a shard has none"));
    let second = main_chain();
    assert!(main.run_long(&invitation(&second)).expect(1).stderr.contains("has shards"));
    assert!(lab.run_long(&invitation(&second)).expect(1).stderr.contains("another main chain"));
    assert_eq!(second.run("shards --json").json()["shards"], json!([]));
    other.run("sync --main").expect(1);

    // Neither side has buckets, but its history must stay.
    let line = second.run("invite --at 127.0.0.1:0").expect(0).stdout;
    for root in [&main, &lab] {
        let refused = root.run_long(line.trim().trim_start_matches("wizefs "));
        assert!(refused.code != 0 && refused.stderr.contains("joining would replace it"), "{refused:?}");
    }
    lab.run_long("sync --main").expect(0);
}

#[test]
fn one_policy_checks_every_kind_of_proof_of_shards_that_join_later() {
    let main = main_chain();
    let policy = main.run("shards --policy").expect(0).stdout;
    let (alone, cluster) = (shard_of(&main, "lab"), machines(&["one", "two", "three"]));
    expect_votes(&cluster[0], 3);
    cluster[0].run_long(&format!("{} --as vault", invitation(&main))).expect(0);
    cluster[1].run_long("create docs").expect(0);
    for (shard, name) in [(&alone, "lab"), (&cluster[1], "vault")] {
        fs::write(shard.outside().join("keys"), &policy).unwrap();
        shard.shell(&format!(
            "echo text > b; wizefs put b docs; check='--policy keys --shard {name}'
            wizefs proof docs/b -o b.proof --state; wizefs verify b --proof b.proof $check | grep 'the current version'
            wizefs verify b --proof b.proof.state $check
            wizefs witness -o early; wizefs token mint b; wizefs token proof b -o b.token; wizefs verify b --proof b.token $check
            wizefs proof --since $(sed -n 2p early) -o growth; wizefs verify early --proof growth $check
            wizefs export docs case.zip; wizefs verify case.zip --export $check | grep 'in shard {name}'
            wizefs shards --policy | cmp - keys"
        ));
        assert!(fs::metadata(shard.outside().join("b.proof")).unwrap().len() < 8192);
        for evidence in ["b --proof b.proof", "case.zip --export"] {
            let ran = shard.run(&format!("verify {evidence} --policy keys --shard court")).expect(27);
            assert!(ran.stdout.starts_with('!') && ran.stderr.contains("not from court"), "{ran:?}");
        }
    }
    cluster[1].shell("wizefs nodes --policy > own; wizefs verify b --proof b.proof --policy own");
    // Another machine of the shard finds the first anchor, and not the newest.
    cluster[2].shell("echo text > b");
    give_policy(&main, &cluster[2]);
    eventually("its copy", || cluster[2].run_long("proof docs/b").code == 0);
    assert_eq!(proven(&cluster[2], "b", 0)["log_size"], proven(&cluster[1], "b", 0)["log_size"]);

    proven(&alone, "a", 0);
    alone.shell("head -n -1 b.proof > moved.proof; tail -n 1 a.proof >> moved.proof");
    alone.run("verify b --proof moved.proof --policy keys").expect(26);
}

#[test]
fn nobody_waits_for_a_main_chain_that_is_away_and_the_next_anchor_covers_the_gap() {
    let main = main_chain();
    let lab = shard_of(&main, "lab");
    give_policy(&main, &lab);
    main.run("stop").expect(0);
    put(&lab, "docs", "b").expect(0);
    assert_eq!(proven(&lab, "a", 0)["anchor"]["shard"], "lab");
    assert!(lab.run_long("proof docs/b").expect(0).stderr.contains("no anchor"));
    assert_eq!(proven(&lab, "b", 27)["anchor"], Value::Null);
    for line in ["sync --main", "shards", "wallet list --main", "send default vault 1 --main"] {
        assert!(lab.run_long(line).expect(62).stderr.contains("is away"), "{line}");
    }
    let shard = status(&lab)["shard"].clone();
    // The put, and the snapshot of the sync.
    assert!(
        shard["unanchored"] == 2 && shard["unanchored_since"].is_string() && shard["problem"]["exit"] == 62,
        "{shard}"
    );
    main.run("node").expect(0);
    lab.run_long("sync --main").expect(0);
    let (shard, height) = (status(&lab)["shard"].clone(), status(&main)["ledger"]["height"].clone());
    assert!(shard["unanchored"] == 0 && shard["problem"].is_null(), "{shard}");
    lab.shell("wizefs sync --main; wizefs proof docs/b; wizefs stop");
    assert_eq!(status(&main)["ledger"]["height"], height, "an idle shard gets no anchor");
}

#[test]
fn a_node_anchors_by_itself_after_a_minute_and_when_it_stops() {
    let main = main_chain();
    let lab = shard_of(&main, "lab");
    let is_anchored = || listed(&main, "lab")["transactions"] == status(&lab)["ledger"]["transactions"];
    lab.shell("echo b > b; wizefs put b docs; wizefs stop");
    assert!(is_anchored());
    put(&lab, "docs", "c").expect(0);
    assert!(!is_anchored());
    with_clock(&lab, 61, "node").expect(0);
    eventually("the anchor", is_anchored);
}

#[test]
fn of_two_copies_only_one_is_anchored_and_the_other_is_told_why() {
    let main = main_chain();
    let (lab, copy) = (shard_of(&main, "lab"), TestRoot::new());
    lab.shell(&format!("wizefs stop; cp -a root {}", copy.path("").display()));
    copy.shell(&format!(
        "sed -i 's|{}|{}|' root/*.conf root/buckets/*/*.conf",
        lab.outside().display(),
        copy.outside().display()
    ));
    [&lab, &copy].iter().for_each(|root| give_policy(&main, root));
    put(&lab, "docs", "one").expect(0);
    assert_eq!(proven(&lab, "one", 0)["anchor"]["restarts"], 0);
    for name in ["other", "longer"] {
        assert!(copy.run_long("sync --main").expect(1).stderr.contains("another history of lab"));
        put(&copy, "docs", name).expect(0);
        proven(&copy, name, 27);
    }
    assert!(copy.run("status").expect(0).stderr.contains("--again"));
    assert!(copy.run("doctor").stdout.contains("another history of lab"));
    assert!(copy.run_long("shards --show docs").expect(1).stderr.contains("another history"));
    let line = invitation(&main);
    assert!(copy.run_long(&line).expect(1).stderr.contains("another history of lab"));
    copy.run_long(&format!("{line} --again")).expect(0);
    assert_eq!(proven(&copy, "other", 0)["anchor"]["restarts"], 1);
    assert!(copy.run("verify other --proof other.proof --policy keys").expect(0).stdout.contains("1 restart"));
    lab.run_long("sync --main").expect(1);
    assert!(lab.run_long("leave --shard").expect(0).stderr.contains("still lists lab"));
    copy.run_long(&format!("{} --again", invitation(&main))).expect(0);
    put(&copy, "docs", "last").expect(0);
    assert_eq!(proven(&copy, "last", 0)["anchor"]["restarts"], 1, "a history that continues is no restart");
}

#[test]
fn either_side_ends_the_anchoring_and_the_proofs_stay_valid() {
    let main = main_chain();
    let (lab, vault) = (shard_of(&main, "lab"), shard_of(&main, "vault"));
    for (shard, name, who, line) in
        [(&lab, "lab", &lab, "leave --shard"), (&vault, "vault", &main, "leave --shard vault")]
    {
        give_policy(&main, shard);
        proven(shard, "a", 0);
        who.run_long(line).expect(0);
        assert_eq!(listed(&main, name)["ended"], true);
        put(shard, "docs", "b").expect(0);
        proven(shard, "b", 27);
        shard.run("verify a --proof a.proof --policy keys").expect(0);
    }
    assert!(status(&lab)["shard"].is_null());
    assert!(vault.run_long("sync --main").expect(1).stderr.contains("has ended"));
    TestRoot::new().run_long(&format!("{} --as lab", invitation(&main))).expect(1);
    lab.run_long(&invitation(&main)).expect(0);
    assert_eq!(proven(&lab, "b", 0)["anchor"]["shard"], "lab");
}

#[test]
fn a_shown_bucket_is_followed_by_its_name_and_no_other_takes_its_place() {
    let main = main_chain();
    let (lab, vault) = (shard_of(&main, "lab"), shard_of(&main, "vault"));
    vault.run("stop").expect(0);
    let sites = Sites::start(vault, "");
    let vault = sites.root();
    write(&vault.outside().join("site"), &[("index.html", "map")]);
    vault.shell("wizefs publish ./site maps; wizefs publish ./site other");
    lab.run_long("follow vault:maps").expect(1);
    let host = sites.open.replace("127.0.0.1", "localhost");
    vault.run_long(&format!("shards --show maps --at http://other.{host}")).expect(0);
    assert!(lab.run_long("follow vault:maps").expect(11).stderr.contains("not found"));
    vault.run_long(&format!("shards --show maps docs --at http://{host}")).expect(0);
    let found = lab.run_long("shards maps").expect(0).stdout;
    assert!(found.contains("docs, maps") && !found.contains("lab"), "{found}");
    lab.run_long("follow vault:maps").expect(0);
    assert_eq!(lab.run("get index.html maps -").expect(0).stdout, "map");
    write(&lab.outside().join("site"), &[("index.html", "own")]);
    lab.run("publish ./site own").expect(0);
    let own = Server::start(&lab.path("buckets/own/data"));
    lab.run_long(&format!("shards --show own --at {}", own.address)).expect(0);
    lab.run_long("follow lab:own maps").expect(27);
    vault.run_long("shards --show").expect(0);
    assert_eq!(listed(&lab, "vault")["buckets"], json!([]));
    vault.run_long("shards --show nothing").expect(6);
}

#[test]
fn of_two_spends_of_one_coin_through_two_shards_one_is_final() {
    let main = machines(&["office", "second", "third"]);
    expect_votes(&main[0], 3);
    let (lab, vault) = (shard_of(&main[0], "lab"), shard_of(&main[1], "vault"));
    let address = lab.shell("wizefs wallet new both; wizefs wallet export both -o key").stdout;
    vault.shell(&format!("wizefs wallet import both {}/key", lab.outside().display()));
    main[0].run_long(&format!("send default {} 5 --minenow", address.trim())).expect(0);
    assert_eq!((coins(&vault, "both"), coins(&vault, "default")), (json!(5), json!(0)));
    let racing = [lab.start("send both lab 5 --main"), vault.start("send both vault 5 --main")];
    let codes = racing.map(|child| finish(child).code);
    assert!(codes == [0, 1] || codes == [1, 0], "{codes:?}");
    assert_eq!(
        [coins(&lab, "default"), coins(&vault, "default")],
        codes.map(|code| json!(if code == 0 { 5 } else { 0 }))
    );

    // A new key also counts on the main chain, so the copy of the old one spends nothing.
    main[0].run_long(&format!("send default {} 7 --minenow", address.trim())).expect(0);
    main[0].kill_node();
    eventually("the others", || main[1].run_long("mine").code == 0);
    lab.run_long("wallet rotate both").expect(0);
    eventually("the new key", || lab.run_long("sync --main").code == 0);
    assert!(vault.run_long("send both vault 1 --main").code != 0);
    lab.run_long("send both vault 3 --main").expect(0);
    assert_eq!((coins(&lab, "both"), coins(&vault, "both")), (json!(4), json!(0)));
    assert!(lab.run("send both vault 1").expect(1).stderr.contains("--main"));
}

#[test]
fn under_stake_the_voters_admit_a_shard_and_confirm_its_time() {
    let main = Consortium::under_raft();
    let [office, second, third, _] = &main.roots;
    let early = shard_of(office, "early");
    main.switch();
    let (lab, line) = (TestRoot::new(), format!("{} --as lab", invitation(office)));
    lab.shell("wizefs create docs; echo a > a; wizefs put a docs");
    agree(&[second, third], &requested(lab.run_long(&line)));
    lab.run_long(&line).expect(0);
    office.kill_node();
    for shard in [&early, &lab] {
        give_policy(second, shard);
        shard.shell("is_new() { wizefs shards --policy | cmp - keys; }; eventually is_new");
        put(shard, "docs", "b").expect(0);
        eventually("an anchor", || shard.run_long("sync --main").code == 0);
        assert!(proven(shard, "a", 0)["anchor"]["certified"]["percent"].as_u64() >= Some(75));
        shard.run("verify a --proof a.proof --policy keys --before 2999-01-01").expect(0);
        shard.run("verify a --proof a.proof --policy keys --before 2020-01-01").expect(27);
    }
    agree(&[third, &main.roots[3]], &requested(second.run_long("leave --shard lab")));
    eventually("the end", || lab.run_long("sync --main").code == 1);
}

#[test]
fn a_shard_under_stake_joins_by_a_request_and_each_member_anchors() {
    let (main, shard) = (main_chain(), Consortium::new());
    let [office, lab, vault, court] = &shard.roots;
    let line = format!("{} --as four", invitation(&main));
    agree(&[lab, vault], &requested(office.run_long(&line)));
    office.run_long(&line).expect(0);
    court.run_long("create docs").expect(0);
    expect_final(court, "docs", "a");
    give_policy(&main, court);
    assert_eq!(proven(court, "a", 0)["anchor"]["shard"], "four");
    court.shell("wizefs nodes --policy > own; wizefs verify a --proof a.proof --policy own");
    assert!(!court.run("verify a --proof a.proof --policy keys").expect(0).stderr.contains("fool"));

    // A member speaks for the shard, and a removed one does not.
    court.run_long("shards --show docs").expect(0);
    court.run_long("stop").expect(0);
    agree(&[lab, vault], &requested(office.run_long("leave court -y")));
    court.shell("wizefs node; never 1 wizefs recover -y; eventually wizefs recover -y --force");
    assert!(court.run_long("leave --shard -y").expect(0).stderr.contains("still lists"));
    office.run_long("sync --main").expect(0);
}

#[test]
fn kills_on_both_sides_need_no_repair() {
    let (main, mut random) = (main_chain(), Random::new(seed()));
    let lab = shard_of(&main, "lab");
    give_policy(&main, &lab);
    let rounds = parameter("WIZEFS_TEST_ROUNDS").unwrap_or(10);
    for round in 0..rounds {
        put(&lab, "docs", &round.to_string()).expect(0);
        let anchoring = lab.start("sync --main");
        pause(Duration::from_millis(random.below(60)));
        let victim = [&main, &lab][round as usize % 2];
        victim.kill_node();
        finish(anchoring);
        victim.run("node").expect(0);
    }
    lab.run_long("sync --main").expect(0);
    for round in 0..rounds {
        assert_eq!(proven(&lab, &round.to_string(), 0)["anchor"]["restarts"], 0);
    }
    [&main, &lab].iter().for_each(|root| drop(root.run_long("integrity").expect(0)));
}

#[test]
fn a_proof_has_its_stamp_and_its_anchor_also_after_the_main_chain_was_restored() {
    let (main, (lab, _authority)) = (main_chain(), with_authority());
    lab.run_long(&format!("{} --as lab", invitation(&main))).expect(0);
    give_policy(&main, &lab);
    main.shell("wizefs stop; cp -a root backup; wizefs node");
    let check = "wizefs proof docs/a -o a.proof; wizefs verify a --proof a.proof --policy keys --shard lab --ca root.pem --before 2999-01-01";
    lab.shell(&format!("echo a > a; wizefs put a docs; {check}"));
    main.shell("wizefs stop; rm -r root; mv backup root");
    lab.shell(check);
    main.run("node").expect(0);
    lab.run_long("sync --main").expect(0);
    assert_eq!(listed(&main, "lab")["transactions"], status(&lab)["shard"]["transactions"]);
    assert_eq!(status(&lab)["shard"]["unanchored"], 0);
}

#[test]
fn a_restored_main_chain_learns_the_names_of_its_shards_and_their_new_keys_again() {
    let main = main_chain();
    let (lab, thief) = (shard_of(&main, "lab"), shard_of(&main, "thief"));
    let address = lab.shell("wizefs wallet new cash; wizefs wallet export cash -o key").stdout;
    thief.shell(&format!("wizefs wallet import cash {}/key", lab.outside().display()));
    main.run_long(&format!("send default {} 9 --minenow", address.trim())).expect(0);
    main.shell("wizefs stop; cp -a root backup; wizefs node");
    let late = shard_of(&main, "late");
    lab.shell("wizefs wallet rotate cash; wizefs sync --main");
    main.shell("wizefs stop; rm -r root; mv backup root; wizefs node");
    lab.run_long("sync --main").expect(0);
    assert!(thief.run_long("send cash thief 1 --main").code != 0);
    lab.run_long("send cash lab 2 --main").expect(0);
    assert_eq!((coins(&lab, "cash"), coins(&thief, "default")), (json!(7), json!(0)));
    assert!(late.run_long("sync --main").stderr.contains("knows no such shard"));
    late.run_long(&invitation(&main)).expect(0);
    assert_eq!(listed(&main, "late")["ended"], false);
}

#[test]
fn the_key_of_a_shard_opens_no_other_route_and_speaks_for_no_other_shard() {
    let (main, liar) = (main_chain(), TestRoot::new());
    let (_lab, line) = (shard_of(&main, "lab"), invitation(&main));
    let secret = bs58::decode(line.rsplit_once('/').unwrap().1).into_vec().unwrap().split_off(17);
    liar.run("create docs").expect(0);
    let (key, wallet) =
        (status(&liar)["ledger"]["vkey"].clone(), liar.run("wallet show --json").json()["address"].clone());
    let (keys, (address, host)) = (PeerKeys::of(&Root::new(&liar.path(""))).unwrap(), place(&main));
    let end = |name| {
        let statement = ShardStatement::new(Label::new(name).unwrap(), ShardOp::End(None));
        json!({"ask": "state", "statement": STANDARD.encode(statement.to_bytes())})
    };
    let as_node = json!({
        "protocol": 1, "rules": wizefs_ledger::RULES, "program": "", "secret": secret, "name": "liar", "wallet": "", "cosigner": vec![0; 32], "port": 1,
    });
    let asked = [
        ("POST", "/peer/join/chain", as_node, 403),
        (
            "POST",
            "/peer/shard/join",
            json!({"secret": secret, "name": "liar", "key": key, "wallet": wallet, "again": false}),
            200,
        ),
        ("POST", "/peer/shard/of/liar", json!({"ask": "position"}), 200),
        ("POST", "/peer/shard/of/lab", json!({"ask": "position"}), 403),
        ("POST", "/peer/shard/of/liar", end("lab"), 400),
        ("POST", "/peer/shard/of/liar", end("liar"), 400),
        ("GET", "/peer/blocks?after=0", Value::Null, 403),
    ];
    runtime().block_on(async {
        let mut sender = connect(&keys, address, host).await;
        for (method, route, body, expect) in asked {
            assert_eq!(
                ask(&mut sender, method, route, body.to_string().into_bytes()).await.0,
                expect,
                "{route} {body}"
            );
        }
    });
    assert_eq!(listed(&main, "lab")["ended"], false);
}
