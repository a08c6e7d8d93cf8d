//! The steps of calls between nodes. The browsers' side is in `ui/test/calls.campaign.mjs`.

use crate::boxes::{Three, each, give_box, host, later, messages};
use crate::root::TestRoot;
use crate::share::{introduce, shell};
use crate::wait::pause;
use serde_json::{Value, json};
use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

fn ask(root: &TestRoot, method: &str, path: &str, body: &Value) -> Value {
    fs::write(root.outside().join("body"), if body.is_null() { String::new() } else { body.to_string() }).unwrap();
    let curl = format!("curl -s --unix-socket root/node.sock -X {method} --data-binary @body http://localhost{path}");
    shell(root, &curl).expect(0).json()
}

/// Send a step. Returns the id of its message, or why it is refused.
fn send(root: &TestRoot, who: &str, step: &str, re: Option<&str>) -> Result<String, String> {
    let sdp = if step == "end" { String::new() } else { format!("{step} for {who}") };
    let reply =
        ask(root, "POST", &format!("/v1/messages/{who}"), &json!({"call": {"step": step, "sdp": sdp}, "re": re}));
    let text = |value: &Value| value.as_str().map(str::to_owned);
    text(&reply["messages"][0]["id"]).ok_or_else(|| text(&reply["error"]["message"]).unwrap())
}

fn calls(root: &TestRoot) -> Vec<Value> {
    ask(root, "GET", "/v1/calls", &Value::Null)["calls"].as_array().unwrap().clone()
}

fn wait_for_state(root: &TestRoot, id: &str, state: &str) -> Value {
    let find = || calls(root).into_iter().find(|call| call["id"] == id && call["state"] == state);
    root.wait_for(state, || find().is_some());
    find().unwrap()
}

#[test]
#[ignore = "long"]
fn campaign_an_offer_takes_one_answer_and_only_from_the_called_contact() {
    let Three { ann, bob, host } = &Three::new();
    let eve = &TestRoot::new();
    give_box(host, "eve", eve);
    introduce(eve, "ann", ann);
    introduce(ann, "eve", eve);
    [ann, bob, eve].iter().for_each(|root| drop(root.run("node").expect(0)));

    let id = &send(ann, "bob", "offer", None).unwrap();
    assert_eq!(wait_for_state(bob, id, "ringing")["theirs"]["sdp"], "offer for bob");
    assert_eq!(send(ann, "bob", "answer", Some(id)).unwrap_err(), "this is your own call");
    assert_eq!(send(eve, "ann", "answer", Some(id)).unwrap_err(), "this call is over");
    send(bob, "ann", "answer", Some(id)).unwrap();
    assert_eq!(send(bob, "ann", "answer", Some(id)).unwrap_err(), "this call is already answered");
    assert_eq!(wait_for_state(ann, id, "answered")["theirs"]["sdp"], "answer for ann");
    assert_eq!(each(ann, "bob", "text"), ["I am calling you", "I am answering your call"]);
    send(ann, "bob", "end", Some(id)).unwrap();
    wait_for_state(bob, id, "ended");

    for (ender, other, state) in [(bob, "ann", "declined"), (ann, "bob", "missed")] {
        let id = &send(ann, "bob", "offer", None).unwrap();
        wait_for_state(bob, id, "ringing");
        send(ender, other, "end", Some(id)).unwrap();
        [ann, bob].iter().for_each(|root| drop(wait_for_state(root, id, state)));
        assert_eq!(send(bob, "ann", "answer", Some(id)).unwrap_err(), "this call is over");
    }
    assert_eq!(each(bob, "ann", "call_state"), ["ended", "", "", "declined", "", "missed", ""]);
    assert!(!each(eve, "ann", "text").iter().any(|text| text.contains("call")));
}

#[test]
#[ignore = "long"]
fn campaign_a_stranger_an_old_offer_and_one_from_the_future_do_not_ring() {
    let Three { ann, bob, host } = &Three::new();
    let eve = &TestRoot::new();
    give_box(host, "eve", eve);
    introduce(eve, "bob", bob);
    [bob, eve].iter().for_each(|root| drop(root.run("node").expect(0)));
    send(eve, "bob", "offer", None).unwrap();
    let stranger = each(eve, "bob", "from").remove(0);
    bob.wait_for("the stranger", || bob.run("chat").expect(0).stdout.contains("I am calling you"));
    assert_eq!(each(bob, &stranger, "call_state"), ["missed"]);
    assert_eq!(calls(bob), [Value::Null; 0]);

    later(ann, 1, "node").expect(0);
    let id = &send(ann, "bob", "offer", None).unwrap();
    wait_for_state(bob, id, "missed");
    assert_eq!(send(bob, "ann", "answer", Some(id)).unwrap_err(), "this call is over");
    [ann, bob].iter().for_each(|root| drop(root.run("stop").expect(0)));

    ann.run("node").expect(0);
    let id = &send(ann, "bob", "offer", None).unwrap();
    later(bob, 1, "node").expect(0);
    wait_for_state(bob, id, "missed");
}

#[test]
fn a_step_that_cannot_be_sent_is_refused_with_its_cause() {
    let (ann, bob, host) = (&TestRoot::new(), &TestRoot::new(), &host());
    introduce(ann, "bob", bob);
    ann.run("node").expect(0);
    assert_eq!(send(ann, "bob", "offer", None).unwrap_err(), "bob is not a contact with a box");
    give_box(host, "bob", bob);
    introduce(ann, "bob", bob);
    assert_eq!(send(ann, "bob", "offer", None).unwrap_err(), "you have no box, so no answer can reach you");
    give_box(host, "ann", ann);
    for (body, kind) in [
        (json!({"call": {"step": "offer", "sdp": "x".repeat((32 << 10) + 1)}}), "too-large"),
        (json!({"call": {"step": "offer"}}), "usage"),
        (json!({"call": {"step": "answer", "sdp": "x"}}), "usage"),
        (json!({"call": {"step": "offer", "sdp": "x"}, "text": "unseen"}), "usage"),
        (json!({"call": {"step": "hold"}}), "usage"),
    ] {
        assert_eq!(ask(ann, "POST", "/v1/messages/bob", &body)["error"]["kind"], kind, "{body:.80}");
    }
    assert_eq!(messages(ann, "bob").len(), 0);
}

/// One direction of the line to a host. While it is slow, a connection only trickles after its first MiB.
#[derive(Default)]
struct Direction {
    is_slow: AtomicBool,
    has_trickled: AtomicBool,
}

impl Direction {
    fn carry(self: &Arc<Self>, from: &TcpStream, to: &TcpStream) {
        let (line, mut from, mut to) = (Arc::clone(self), from.try_clone().unwrap(), to.try_clone().unwrap());
        std::thread::spawn(move || {
            let (mut carried, mut buffer) = (0, vec![0; 64 << 10]);
            loop {
                let trickles = carried > 1 << 20 && line.is_slow.load(Ordering::SeqCst);
                let most = if trickles { 1 } else { buffer.len() };
                let count = from.read(&mut buffer[..most]).unwrap_or(0);
                if count == 0 || to.write_all(&buffer[..count]).is_err() {
                    return to.shutdown(std::net::Shutdown::Both);
                }
                carried += count;
                if trickles {
                    line.has_trickled.store(true, Ordering::SeqCst);
                    pause(Duration::from_millis(100));
                }
            }
        });
    }
}

#[test]
#[ignore = "long"]
fn campaign_a_call_overtakes_a_large_file_in_both_directions_and_a_text_does_not() {
    let (ann, bob, host) = (&TestRoot::new(), &TestRoot::new(), &host());
    let (listener, lines) = (TcpListener::bind("127.0.0.1:0").unwrap(), <[Arc<Direction>; 2]>::default());
    let (at, behind, [up, down]) = (listener.local_addr().unwrap(), host.address.clone(), lines.clone());
    std::thread::spawn(move || {
        for client in listener.incoming().map_while(Result::ok) {
            let Ok(server) = TcpStream::connect(&behind) else { break };
            up.carry(&client, &server);
            down.carry(&server, &client);
        }
    });
    give_box(host, "ann", ann);
    give_box(host, &format!("bob --at http://{at}"), bob);
    introduce(ann, "bob", bob);
    introduce(bob, "ann", ann);
    bob.run("node").expect(0);
    lines.iter().for_each(|line| line.is_slow.store(true, Ordering::SeqCst));
    let send_large = "noise 20M > large; wizefs create docs; wizefs put large docs; wizefs node
        wizefs chat bob large --with docs/large; wizefs chat bob behind";
    ann.shell(send_large);
    for line in &lines {
        ann.wait_for("the large file", || line.has_trickled.load(Ordering::SeqCst));
        let id = &send(ann, "bob", "offer", None).unwrap();
        wait_for_state(bob, id, "ringing");
        assert!(each(bob, "ann", "text").iter().all(|text| text == "I am calling you"));
        line.is_slow.store(false, Ordering::SeqCst);
    }
    bob.wait_for("the others", || messages(bob, "ann").len() == 4);
    assert_eq!(each(bob, "ann", "text")[2..], ["large", "behind"]);
}

#[test]
fn the_page_gets_a_login_for_the_relay_and_never_its_secret() {
    let root = &TestRoot::new();
    root.run("node").expect(0);
    let relay = || ask(root, "GET", "/v1/settings", &Value::Null)["relay"].clone();
    let name = |body: Value| ask(root, "PUT", "/v1/relay", &body);
    assert_eq!(relay(), Value::Null);
    assert_eq!(name(json!({"url": "relay.invalid"}))["error"]["kind"], "usage");
    assert!(!name(json!({"url": "Relay.invalid:3478", "secret": "north\r\n"})).to_string().contains("north"));
    assert_eq!(fs::metadata(root.path("relay.secret")).unwrap().permissions().mode() & 0o777, 0o600);
    let expect_login = |always: bool| {
        let found = relay();
        let hmac = format!("printf {} | openssl sha1 -hmac north -binary | base64", found["username"]);
        assert_eq!(found["credential"], shell(root, &hmac).expect(0).stdout.trim());
        assert_eq!((&found["url"], &found["always"]), (&json!("turn:relay.invalid:3478"), &json!(always)));
    };
    expect_login(false);
    name(json!({"url": "turn:relay.invalid:3478", "always": true}));
    expect_login(true);
    ask(root, "DELETE", "/v1/relay", &Value::Null);
    assert!(relay().is_null() && !root.path("relay.secret").exists());

    let conf = r#"{"relay": {"url": "turn:relay.invalid:3478", "secret-file": "turn"}}"#;
    fs::write(root.path("node.conf"), conf).unwrap();
    assert!(relay()["problem"].as_str().unwrap().contains("cannot read"));
    fs::write(root.path("turn"), "\u{feff}north \r\n".encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>())
        .unwrap();
    expect_login(false);
    fs::write(root.path("node.conf"), "{").unwrap();
    assert_eq!((&relay()["always"], &relay()["username"]), (&json!(true), &Value::Null));
    fs::write(root.path("node.conf"), conf).unwrap();
}
