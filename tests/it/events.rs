//! `/v1/events`: all events arrive in order, and none is lost after an interruption.

use crate::rest::Service;
use crate::root::{PATIENCE, TestRoot};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

/// A client that receives events.
struct Watcher(BufReader<TcpStream>);

/// An event: its name, id and data.
struct Seen {
    name: String,
    id: String,
    data: serde_json::Value,
}

impl Watcher {
    fn new(rest: &Service, last: Option<&str>) -> Watcher {
        let mut stream = TcpStream::connect(&rest.address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let last = last.map(|id| format!("Last-Event-ID: {id}\r\n")).unwrap_or_default();
        let request = format!("GET /v1/events HTTP/1.1\r\nHost: {}\r\n{last}\r\n", rest.address);
        stream.write_all(request.as_bytes()).unwrap();
        let mut watcher = Watcher(BufReader::new(stream));
        let head = std::iter::from_fn(|| Some(watcher.line())).take_while(|line| !line.is_empty());
        let head: Vec<String> = head.collect();
        assert!(head[0].contains(" 200 "), "{head:?}");
        assert!(head.iter().any(|line| line.eq_ignore_ascii_case("content-type: text/event-stream")), "{head:?}");
        watcher
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        self.0.read_line(&mut line).unwrap();
        line.trim_end().to_owned()
    }

    /// The next event. Lines that frame chunks are skipped.
    fn next(&mut self) -> Seen {
        let (mut name, mut id, mut data) = (String::new(), String::new(), None);
        loop {
            let line = self.line();
            match line.split_once(": ") {
                Some(("event", value)) => value.clone_into(&mut name),
                Some(("id", value)) => value.clone_into(&mut id),
                Some(("data", value)) => data = Some(serde_json::from_str(value).unwrap()),
                _ => {}
            }
            if let Some(data) = data.take_if(|_| !name.is_empty() && !id.is_empty()) {
                return Seen { name, id, data };
            }
        }
    }

    fn until(&mut self, wanted: impl Fn(&Seen) -> bool) -> Vec<Seen> {
        let mut seen = Vec::new();
        loop {
            seen.push(self.next());
            if seen.last().is_some_and(&wanted) {
                return seen;
            }
        }
    }
}

/// Wait until 15 seconds have passed for the timers of an idle node. It then shows a client that the connection is alive.
pub(crate) fn wait_for_keep_alive(rest: &Service) {
    let Watcher(events) = Watcher::new(rest, None);
    events.get_ref().set_read_timeout(Some(PATIENCE * 3)).unwrap();
    assert!(events.lines().any(|line| line.unwrap().starts_with(':')), "the events have ended");
}

fn put_of(path: &'static str) -> impl Fn(&Seen) -> bool {
    move |seen| seen.name == "transaction" && seen.data["op"] == "put" && seen.data["path"] == path
}

#[test]
fn blocks_transactions_and_mounts_are_reported_and_taken_up_again() {
    let root = or_skip!(TestRoot::with_fuse());
    let rest = Service::start(root);
    let mut watcher = Watcher::new(&rest, None);
    rest.root.run("create docs").expect(0);
    let seen = watcher.until(|seen| seen.data["op"] == "create");
    assert_eq!(seen[0].name, "block");
    assert_eq!(seen[1].data["op"], "coinbase");
    rest.root.run("mount docs").expect(0);
    let mounted = watcher.until(|seen| seen.name == "mount").pop().unwrap();
    assert_eq!(mounted.data["bucket"], "docs");
    drop(watcher);

    // No client is connected while these happen.
    std::fs::write(rest.root.mnt("docs", "a"), "a").unwrap();
    rest.root.run("sync").expect(0);
    rest.root.run("unmount docs").expect(0);
    let mut watcher = Watcher::new(&rest, Some(&mounted.id));
    let mut names = Vec::new();
    let mut last = mounted.id.clone();
    while !(names.contains(&"put".to_owned()) && names.contains(&"unmount".to_owned())) {
        let seen = watcher.next();
        assert_ne!(seen.name, "mount", "told twice");
        names.push(seen.data["op"].as_str().unwrap_or(&seen.name).to_owned());
        last = seen.id;
    }
    let at = |name: &str| names.iter().position(|one| one == name);
    assert!(at("put") < at("unmount"), "{names:?}");
    drop(watcher);

    // A new node process continues where the old one was.
    rest.root.run("stop").expect(0);
    rest.root.expect_no_node();
    let rest = Service::start(rest.root);
    std::fs::write(rest.root.outside().join("b"), "b").unwrap();
    rest.root.run("put b docs").expect(0);
    let mut watcher = Watcher::new(&rest, Some(&last));
    let seen = watcher.until(put_of("b"));
    assert!(!seen.iter().any(|seen| put_of("a")(seen)), "told twice");
    // A client that was ahead of this ledger gets the events from now on.
    let mut ahead = Watcher::new(&rest, Some("9999-0-abc-0"));
    rest.root.run("put b docs/c").expect(0);
    ahead.until(put_of("c"));
    assert_eq!(rest.ask("GET", "/v1/events", "Last-Event-ID: nonsense\r\n", "").0, 400);
    // A block that a state proof or `mine` seals is reported at once.
    for line in ["proof docs/c --state -o c.p", "mine"] {
        let before = rest.root.run("block --json").expect(0).json()["height"].as_u64().unwrap();
        rest.root.run(line).expect(0);
        ahead.until(|seen| seen.name == "block" && seen.data["height"] == before + 1);
    }
    // A connected client does not keep the node from stopping.
    rest.root.run("stop").expect(0);
    rest.root.expect_no_node();
    // A node that had waited for the client in vain would close the connection without the last chunk.
    let end = std::io::read_to_string(ahead.0).unwrap();
    assert!(end.ends_with("\r\n0\r\n\r\n"), "{end:?}");
    let log = std::fs::read_to_string(rest.root.path("node.log")).unwrap();
    assert!(!log.contains("still under way"), "the node has waited for a request");
}
