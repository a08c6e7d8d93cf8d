//! A command that has left something out says what, also with `--quiet`, and does not report plain success.

use crate::cluster::{expect_votes, machines, put};
use crate::first_day::shell;
use crate::rest::Service;
use crate::root::TestRoot;
use crate::share::{give, pair};
use std::fs;

#[track_caller]
fn expect_said(root: &TestRoot, line: &str, code: i32, words: &str) {
    let ran = root.run(&format!("{line} --quiet")).expect(code);
    assert!(ran.stderr.contains(words), "{ran:?}");
}

/// A root with the bucket `docs`, whose folder `d` has a file, a hidden file and a link.
fn with_link() -> TestRoot {
    let root = TestRoot::new();
    shell(root.outside(), "mkdir -p tree/d; cd tree/d; echo a > a; echo b > .b; ln -s a link");
    root.run("create docs --from tree").expect(0);
    root
}

#[test]
#[ignore = "long"]
fn campaign_search_and_sync_name_a_locked_bucket() {
    let root = or_skip!(TestRoot::with_fuse());
    fs::write(root.outside().join("pass"), "correct horse battery staple\n").unwrap();
    root.run("create docs").expect(0);
    root.run("put pass docs/note").expect(0);
    root.run("create safe --encrypt --passfile pass").expect(0);
    expect_said(&root, "search note", 12, "not searched: safe");
    assert_eq!(root.run("search note --json").expect(12).json()["entries"][0]["path"], "note");
    root.run("search note docs").expect(0);
    root.run("token mint pass").expect(0);
    root.run("sync").expect(0);
    root.run("sync safe --copies 1").expect(0);
    root.run("proof safe/open").expect(12);
    root.run("mount safe --passfile pass").expect(0);
    let open = fs::File::create(root.mnt("safe", "open")).unwrap();
    expect_said(&root, "sync", 0, "safe/open is still being written");
    root.kill_node();
    drop(open);
    expect_said(&root, "sync", 12, "safe is locked, and may have changes");
    expect_said(&root, "sync safe", 12, "safe is locked, and may have changes");
    root.run("mount safe --passfile pass").expect(0);
    root.run("unmount safe").expect(0);
    root.run("sync").expect(0);
}

#[test]
fn share_names_a_link_and_lists_name_what_they_cannot_read() {
    let root = with_link();
    let friend = TestRoot::new();
    fs::write(root.outside().join("card"), friend.run("contact card --as bob").expect(0).stdout).unwrap();
    root.run("contact add bob card").expect(0);
    expect_said(&root, "share docs/d bob -o letter", 1, "docs/d/link was left out");
    assert!(root.outside().join("letter").exists());
    shell(&root.path("buckets/messages/data/bob"), "for name in *; do [ -d $name ] || echo rot >> $name; done");
    for line in ["contact list", "chat"] {
        expect_said(&root, line, 1, "a contact is left out");
    }
}

#[test]
fn open_names_a_file_that_is_no_longer_in_the_conversation() {
    let (ann, bob) = pair();
    give(&ann, "docs/plan.pdf", &bob, "letter");
    let opened = bob.run("open letter first --json").expect(0).json();
    let at = opened["message"]["files"][0]["at"]["path"].as_str().unwrap();
    bob.run(&format!("remove {at} messages")).expect(0);
    expect_said(&bob, "open letter second", 11, "plan.pdf");
    assert!(!bob.outside().join("second").exists());
}

#[test]
fn forget_says_that_the_intents_may_still_name_the_file() {
    let root = TestRoot::new();
    root.shell("echo a >a; wizefs create docs; wizefs node");
    let put = root.run("put a docs --json").expect(0).json();
    root.run("remove a docs").expect(0);
    // The intents are rewritten under this name. The exit code is that of a folder in the place of a file.
    fs::create_dir(root.path("buckets/docs/intents.new")).unwrap();
    expect_said(&root, &format!("forget --yes {}", put["txid"].as_str().unwrap()), 11, "may still name the file");
    assert_eq!(root.run_long("integrity --json").expect(0).json()["erased"], 1);
}

#[test]
fn hand_counts_the_files_that_were_never_copied() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run_long("create docs --copies 1").expect(0);
    assert_eq!(put(&roots[0], "docs", "a").expect(0).json()["status"], "final");
    roots[0].kill_node();
    let handed = roots[1].run_long("hand docs lab --force --quiet --json").expect(26);
    assert!(handed.stderr.contains("without 1 file that had not been copied"), "{handed:?}");
    assert_eq!(handed.json()["missing"], 1);
    assert_eq!(roots[1].run_long("verify docs --json").expect(26).json_lines()[0]["path"], "a");
}

#[test]
fn hand_does_not_vouch_for_a_new_home_that_is_away() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    roots[0].run_long("create docs --copies 1").expect(0);
    put(&roots[0], "docs", "a").expect(0);
    roots[1].kill_node();
    let handed = roots[0].run_long("hand docs lab --force --quiet --json").expect(26);
    assert!(handed.stderr.contains("lab may lack files"), "{handed:?}");
    let reply = handed.json();
    assert!(reply["missing"] == 1 && reply["lacking"][0]["path"] == "docs", "{reply}");
    assert!(reply["lacking"][0]["reason"].as_str().unwrap().contains("does not answer"), "{reply}");
    roots[1].run("node").expect(0);
    roots[1].wait_for("the file", || roots[1].run("get a docs -").stdout == "a");
    roots[1].wait_for("the new home", || put(&roots[1], "docs", "b").code == 0);
}

#[test]
fn publish_names_hidden_files_and_replaces_a_page_that_has_changed() {
    let root = with_link();
    expect_said(&root, "publish ./tree/d site", 0, "left out: .b");
    fs::write(root.path("buckets/site/data/a"), "defaced").unwrap();
    root.run("publish ./tree/d site").expect(0);
    assert_eq!(root.run("get a site -").expect(0).stdout, "a\n");
    root.run("stop").expect(0);
}

#[test]
fn webdav_does_not_copy_a_folder_in_part() {
    let rest = Service::start(with_link());
    let (_, listing) = rest.ask("PROPFIND", "/dav/docs/d/", "Depth: 1\r\n", "");
    assert!(listing.contains("docs/d/a") && !listing.contains("docs/d/link"), "{listing}");
    let (status, reply) = rest.ask("COPY", "/dav/docs/d", "Destination: /dav/docs/e\r\n", "");
    assert!(status == 409 && reply.contains("docs/d/link"), "{status} {reply}");
    rest.root.run("list docs/e").expect(11);
    assert_eq!(rest.ask("COPY", "/dav/docs/d", "Destination: /dav/docs/e\r\nDepth: 0\r\n", "").0, 201);
}

#[test]
fn stop_says_that_an_archive_lacks_the_last_changes() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs.zip --mount").expect(0);
    let open = fs::File::create(root.mnt("docs.zip", "a")).unwrap();
    shell(&root.path("buckets/docs.zip"), "echo b > b; rm docs.zip; python3 -m zipfile -c docs.zip b; rm b");
    drop(open);
    expect_said(&root, "stop", 1, "could not finish its work");
    root.run("node").expect(0);
    root.run("stop").expect(0);
}

#[test]
fn verify_gives_no_tick_while_a_bucket_is_locked() {
    let root = TestRoot::new();
    root.shell("echo 'four words are enough' >pass; wizefs create safe --encrypt --passfile pass; wizefs create a; wizefs put pass a");
    let said = root.run("verify").expect(12).stdout;
    assert!(said.starts_with('!') && said.contains("locked bucket was not compared"), "{said}");
    assert_eq!(root.run("verify --json").expect(12).json()["exit"], 12);
}

#[test]
fn a_removal_is_not_confirmed_by_a_name_that_only_looks_missing() {
    let root = TestRoot::new();
    root.shell(
        "echo a >a; wizefs create d; wizefs put a d; wizefs remove a d; wizefs proof d/a -o proof
        wizefs status --json | sed 's/.*\"vkey\":\"\\([^\"]*\\)\".*/\\1/' >key",
    );
    for (name, code) in [("gone", 0), ("a", 26), ("a/", 26), ("", 26)] {
        root.run_args(&["verify", name, "--proof", "proof", "--policy", "key"]).expect(code);
    }
}
