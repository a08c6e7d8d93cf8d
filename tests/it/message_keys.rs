//! Messages with new keys, in encrypted buckets, and on a machine of a cluster.

use crate::boxes::{Three, each, file_of, has_on_disk, later, messages};
use crate::cluster::{expect_one_history, machines};
use crate::root::TestRoot;
use crate::share::{give, plan, shell};

#[test]
#[ignore = "long"]
fn campaign_contacts_and_conversations_survive_new_wallet_keys() {
    let Three { ann, bob, host: _host } = &Three::new();
    ann.run("chat bob before").expect(0);
    shell(ann, "wizefs token mint docs/plan.pdf; wizefs token give plan.pdf bob").expect(0);
    give(ann, "docs/plan.pdf", bob, "old-key.age");
    // Bob's letter in the box is sealed for a key of before, and he misses one of Ann's keys.
    for root in [ann, ann, bob] {
        root.run("wallet rotate default").expect(0);
    }
    ann.run("chat bob after --with docs/plan.pdf").expect(0);
    assert_eq!(file_of(bob, &messages(bob, "ann")[1]), plan());
    bob.run("chat ann answer").expect(0);
    assert_eq!(each(ann, "bob", "text"), ["before", "", "after", "answer"]);
    assert_eq!(each(ann, "bob", "state"), ["received", "by-hand", "received", "received"]);
    assert!(ann.run("token show plan.pdf").expect(0).stdout.contains("bob"), "his token follows the new key");
    let code = |root: &TestRoot| root.run("contact list --json").expect(0).json()["contacts"][0]["code"].clone();
    assert_eq!(code(ann), code(bob));
    // The old card does not bring the old key back.
    bob.run("contact add ann new.card").expect(0);
    assert!(bob.run("open old-key.age").expect(27).stderr.contains("has replaced"));
    assert_eq!(each(bob, "ann", "text"), ["before", "after", "answer"]);
}

#[test]
fn a_recorded_letter_cannot_be_opened_after_three_months() {
    let Three { ann, bob, host } = &Three::new();
    ann.run("chat bob first").expect(0);
    shell(bob, &format!("cp {}/*/2* recorded.age", host.root.path("buckets/boxes/data").display())).expect(0);
    bob.run("open recorded.age").expect(0);
    // Ann's card of Bob is that old too.
    later(ann, 91, "chat bob second").expect(0);
    let shown = later(bob, 91, "chat ann").expect(0).stdout;
    assert!(shown.contains("first") && shown.contains("second"), "{shown}");
    bob.run("open recorded.age").expect(61);
    std::fs::remove_file(bob.path("wallets/sealing.key")).unwrap();
    bob.run("contact card").expect(20);
}

#[test]
#[ignore = "long"]
fn campaign_from_an_encrypted_bucket_into_encrypted_messages() {
    let bob = or_skip!(TestRoot::with_fuse());
    let encrypted = |root: &TestRoot, name: &str| {
        shell(root, &format!("echo horse >pass; wizefs node; wizefs create {name} --encrypt --passfile pass"))
            .expect(0);
        root.run(&format!("mount {name} --passfile pass")).expect(0);
    };
    encrypted(&bob, "messages");
    let three = Three::of(TestRoot::new(), bob);
    let Three { ann, bob, .. } = &three;
    bob.run("unmount messages").expect(0);
    encrypted(ann, "safe");
    shell(ann, "echo the diagnosis | wizefs put - safe/result.txt; wizefs share safe/result.txt bob -m confidential")
        .expect(0);
    ann.wait_for("the postmark", || each(ann, "bob", "state") == ["posted"]);
    bob.run("chat ann").expect(12);
    assert_eq!(three.letters_for_bob(), 1);
    bob.run("mount messages --passfile pass").expect(0);
    ann.wait_for("the receipt", || each(ann, "bob", "state") == ["received"]);
    let message = &messages(bob, "ann")[0];
    assert_eq!(
        (file_of(bob, message).as_str(), message["files"][0]["proven"].as_bool()),
        ("the diagnosis\n", Some(true))
    );
    assert!(!["the diagnosis", "confidential", "result.txt"].iter().any(|text| has_on_disk(bob, text)));
    assert!(!["the diagnosis", "result.txt"].iter().any(|text| has_on_disk(ann, text)));
    let shown = || messages(ann, "bob")[0]["files"][0]["name"].clone();
    assert_eq!(shown(), "result.txt");
    ann.run("unmount safe").expect(0);
    assert_eq!(shown(), "encrypted-1");
}

#[test]
fn the_other_machines_of_a_chain_do_not_get_the_messages() {
    let mut roots = machines(&["office", "lab"]);
    let (lab, Three { ann: office, bob, host: _host }) =
        (roots.remove(1), &Three::of(roots.remove(0), TestRoot::new()));
    office.run("chat bob confidential --with docs/plan.pdf").expect(0);
    bob.wait_for("the message", || each(bob, "ann", "text") == ["confidential"]);
    office.wait_for("the receipt", || each(office, "bob", "state") == ["received"]);
    office.run("sync").expect(0);
    expect_one_history(&[office, &lab]);
    for (root, line) in
        [(office, "bucket copies messages 2"), (office, "hand messages lab"), (&lab, "put - messages/bob/card")]
    {
        assert!(root.run(line).expect(1).stderr.contains("private messages"), "{line}");
    }
    // A mount makes a copy of any other bucket.
    assert_ne!(lab.run_long("mount messages").code, 0);
    assert_ne!(lab.run("get card messages -").code, 0);
    assert!(!has_on_disk(&lab, "confidential"));
    lab.run("contact card").expect(0);
    assert!(lab.path("buckets/messages-2/data/card").is_file());
}
