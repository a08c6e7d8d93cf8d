//! Three roots: Ann and Bob write to each other, and a host keeps their boxes.

use crate::failing_disk::library;
use crate::rest::Service;
use crate::root::{Ran, TestRoot, finish};
use crate::share::{introduce, plan, shell, with_plan};
use serde_json::Value;
use std::fs;

pub(crate) struct Three {
    pub(crate) ann: TestRoot,
    pub(crate) bob: TestRoot,
    /// Its address is that of the listener for strangers.
    pub(crate) host: Service,
}

/// Start a host on a loopback address of its own, so that no other test takes its port while it restarts.
pub(crate) fn host() -> Service {
    let root = TestRoot::new();
    let [a, b, ..] = *blake3::hash(root.outside().as_os_str().as_encoded_bytes()).as_bytes();
    let status = root.run(&format!("node --json --site-listen 127.{}.{b}.9:0", a | 1)).expect(0).json();
    Service { address: status["node"]["sites"].as_str().unwrap().to_owned(), root }
}

/// Give a root a box. Returns the line that was typed there.
pub(crate) fn give_box(host: &Service, name_and_flags: &str, root: &TestRoot) -> String {
    let line = host.root.run(&format!("box add {name_and_flags}")).expect(0).stdout;
    shell(root, &line).expect(0);
    line
}

impl Three {
    /// Only the host's node runs.
    pub(crate) fn new() -> Three {
        Three::of(TestRoot::new(), TestRoot::new())
    }

    pub(crate) fn of(ann: TestRoot, bob: TestRoot) -> Three {
        let three = Three { ann: with_plan(ann), bob, host: host() };
        give_box(&three.host, "ann", &three.ann);
        give_box(&three.host, "bob --quota 400K", &three.bob);
        introduce(&three.ann, "bob", &three.bob);
        introduce(&three.bob, "ann", &three.ann);
        three
    }

    /// The command that starts the host again.
    pub(crate) fn host_line(&self) -> String {
        format!("node --site-listen {}", self.host.address)
    }

    pub(crate) fn letters_for_bob(&self) -> u64 {
        self.host.root.run("box list --json").expect(0).json()["hosted"][1]["letters"].as_u64().unwrap()
    }
}

#[track_caller]
pub(crate) fn messages(root: &TestRoot, who: &str) -> Vec<Value> {
    let found = root.run(&format!("chat {who} --json")).expect(0).json();
    assert_eq!(found["problems"], serde_json::json!([]));
    found["messages"].as_array().unwrap().clone()
}

/// One field of each message.
#[track_caller]
pub(crate) fn each(root: &TestRoot, who: &str, field: &str) -> Vec<String> {
    messages(root, who).iter().map(|message| message[field].as_str().unwrap_or_default().to_owned()).collect()
}

/// The first file of a received message.
pub(crate) fn file_of(root: &TestRoot, message: &Value) -> String {
    let at = |field: &str| message["files"][0]["at"][field].as_str().unwrap();
    root.run_args(&["get", at("path"), at("bucket"), "-"]).expect(0).stdout
}

/// Whether a text is anywhere in a root folder, outside its mounts.
pub(crate) fn has_on_disk(root: &TestRoot, text: &str) -> bool {
    !shell(root, &format!("grep -rlF --exclude-dir=mnt '{text}' root")).stdout.is_empty()
}

/// Run a command some days from now.
#[track_caller]
pub(crate) fn later(root: &TestRoot, days: u32, line: &str) -> Ran {
    let mut command = root.command(&line.split(' ').collect::<Vec<_>>());
    command.env("LD_PRELOAD", library(root, "wrong_clock.c")).env("CLOCK_OFF", (days * 86_400).to_string());
    finish(command.spawn().unwrap())
}

#[test]
#[ignore = "long"]
fn campaign_a_letter_waits_for_a_node_that_is_off_and_its_host_reads_nothing() {
    let three = Three::new();
    let Three { ann, bob, host } = &three;
    shell(ann, r#"wizefs node; wizefs chat bob "meet me at the bridge" --with docs/plan.pdf"#).expect(0);
    ann.wait_for("the postmark", || each(ann, "bob", "state") == ["posted"]);
    for text in ["meet me at the bridge", "secret plan", "plan.pdf", &each(ann, "bob", "from")[0]] {
        assert!(has_on_disk(ann, text) && !has_on_disk(&host.root, text), "{text}");
    }
    let postmark = shell(ann, "cat root/buckets/messages/data/bob/*.posted").expect(0).json();
    fs::write(host.root.outside().join("postmark"), postmark["proof"].as_str().unwrap()).unwrap();
    shell(&host.root, "wizefs verify root/buckets/boxes/data/*/2* --proof postmark").expect(0);

    bob.run("node").expect(0);
    ann.wait_for("the receipt", || each(ann, "bob", "state") == ["received"]);
    for (root, who) in [(ann, "bob"), (bob, "ann")] {
        assert!(root.run(&format!("chat {who}")).expect(0).stdout.contains("meet me at the bridge"));
    }
    assert_eq!(file_of(bob, &messages(bob, "ann")[0]), plan());
    ann.wait_for("an empty box", || three.letters_for_bob() == 0);

    // `--follow` prints with each event.
    let shown = ann.outside().join("shown");
    let following = ann.command(&["chat", "bob", "-f"]).stdout(fs::File::create(&shown).unwrap()).spawn().unwrap();
    let shows = |text| fs::read_to_string(&shown).unwrap().contains(text);
    ann.wait_for("the old message", || shows("bridge"));
    bob.run_args(&["chat", "ann", "\x1b[2Jyes\nat ten"]).expect(0);
    ann.wait_for("the answer", || shows("    \\u{1b}[2Jyes\n    at ten\n"));
    shell(bob, "echo typed | script -qec 'wizefs chat ann' log").expect(0);
    ann.wait_for("the line from the terminal", || shows("    typed\n"));
    ann.run("stop").expect(0);
    following.wait_with_output().unwrap();
}

#[test]
#[ignore = "long"]
fn campaign_an_end_removes_the_copies_that_wizefs_keeps() {
    let three = Three::new();
    let Three { ann, bob, host } = &three;
    let share = |flags: &str| ann.run(&format!("share docs/plan.pdf bob {flags}")).expect(0).stdout;
    ann.run(&format!("share --end {}", share(""))).expect(0);
    assert!(messages(bob, "ann").is_empty(), "it was taken out of the box");

    let id = share("");
    assert_eq!(file_of(bob, &messages(bob, "ann")[0]), plan());
    ann.run(&format!("share --end {id}")).expect(0);
    assert!(messages(bob, "ann")[0]["ended"].is_string() && !has_on_disk(bob, "secret plan"));

    share("--until 2d");
    assert_eq!(file_of(bob, &messages(bob, "ann")[1]), plan());
    later(bob, 3, "chat").expect(0);
    assert!(!has_on_disk(bob, "secret plan"));
    assert_eq!(each(ann, "bob", "removed").iter().map(String::is_empty).collect::<Vec<_>>(), [true, false, false]);

    let before = three.letters_for_bob();
    share("--until 2d");
    share("");
    for (days, left) in [(3, before + 1), (31, 0)] {
        host.root.run("stop").expect(0);
        later(&host.root, days, &three.host_line()).expect(0);
        ann.wait_for("the end in the box", || three.letters_for_bob() == left);
    }
}

#[test]
#[ignore = "long"]
fn campaign_letters_wait_in_order_while_the_box_is_away_or_full() {
    let three = Three::new();
    let Three { ann, bob, host } = &three;
    host.root.run("stop").expect(0);
    for text in ["1", "2", "3"] {
        let sent = ann.run(&format!("chat bob {text} --with docs/plan.pdf")).expect(0);
        assert!(sent.stderr.contains("waiting here"), "{sent:?}");
    }
    host.root.run(&three.host_line()).expect(0);
    assert_eq!(each(ann, "bob", "state"), ["posted", "posted", "waiting"]);
    assert!(each(ann, "bob", "problem")[2].ends_with("is full"));
    assert_eq!(each(bob, "ann", "text"), ["1", "2"]);
    let large = shell(ann, "seq 99999 | wizefs put - docs/large; wizefs share docs/large bob").expect(1);
    assert!(large.stderr.contains("too small"), "{large:?}");
    ann.run(&format!("chat bob {}", "x".repeat(65_537))).expect(1);

    // Ann learns of a new box by herself, and the old one is still emptied.
    give_box(host, "second", bob);
    ann.run("chat").expect(0);
    ann.run("chat bob 4 --with docs/large").expect(0);
    assert_eq!(each(bob, "ann", "text"), ["1", "2", "3", "4"]);
    host.root.run("box remove bob --yes").expect(0);
    assert!(bob.run("chat").expect(0).stderr.contains("does not exist"));
    let used = &bob.run("box list --json").expect(0).json()["used"];
    bob.run(&format!("box remove {}", used[0]["id"].as_str().unwrap())).expect(0);
    assert_eq!(bob.run("chat").expect(0).stderr, "");
}

#[test]
fn a_stranger_gets_no_receipt_and_little_room_until_accepted() {
    let (host, eve) = (host(), with_plan(TestRoot::new()));
    // Bob keeps his own box.
    let bob = &host.root;
    give_box(&host, "bob", bob);
    give_box(&host, "eve", &eve);
    eve.run(&format!("contact add bob http://{}", host.address)).expect(0);
    shell(&eve, "seq 300000 | wizefs put - docs/large; wizefs chat bob large --with docs/large; wizefs chat bob hi")
        .expect(0);
    let address = &each(&eve, "bob", "from")[0];
    bob.wait_for("the request", || bob.run(&format!("chat {address}")).stdout.contains("    hi"));
    assert_eq!(each(bob, address, "text"), ["hi"]);
    assert_eq!(each(&eve, "bob", "state"), ["posted", "posted"]);
    bob.run(&format!("chat {address} hello")).expect(1);
    bob.run(&format!("contact add eve {address}")).expect(0);
    eve.wait_for("the receipts", || each(&eve, "bob", "state") == ["received", "received"]);
    assert_eq!(each(bob, "eve", "text"), ["hi", "large"]);
}

#[test]
fn a_removed_stranger_leaves_nothing_in_the_box() {
    let (host, eve, bob) = (host(), with_plan(TestRoot::new()), TestRoot::new());
    give_box(&host, "bob", &bob);
    introduce(&eve, "bob", &bob);
    shell(&eve, "seq 300000 | wizefs put - docs/large; wizefs share docs/large bob").expect(0);
    let people = || bob.run("chat --json").expect(0).json()["contacts"].clone();
    bob.run(&format!("contact remove {} --yes", people()[0]["name"].as_str().unwrap())).expect(0);
    assert_eq!(people(), serde_json::json!([]));
    assert_eq!(host.root.run("box list --json").expect(0).json()["hosted"][0]["letters"], 0);
}

#[test]
fn programs_send_and_read_but_add_no_contacts() {
    let (ann, _bob) = crate::share::pair();
    let rest = Service::start(ann);
    for (method, path) in [("PUT", "/v1/contacts/eve"), ("POST", "/v1/boxes"), ("PUT", "/v1/boxes/eve")] {
        assert_eq!(rest.ask(method, path, "", "{}").0, 403);
    }
    for (body, status) in [(r#"{"text":"first"}"#, 200), (r#"{"text":"second"}"#, 200), ("{}", 400)] {
        assert_eq!(rest.ask("POST", "/v1/messages/bob", "", body).0, status);
    }
    let (_, after) = rest.ask("GET", &format!("/v1/messages/bob?after={}", each(&rest.root, "bob", "id")[0]), "", "");
    assert!(after.contains("second") && !after.contains("first"), "{after}");
    assert_eq!(rest.ask("PUT", "/v1/letters", "", "junk").0, 400);
}
