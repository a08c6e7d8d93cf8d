//! After an upgrade, the node of another version still runs. Commands leave it alone, except those that restart it.

use crate::root::TestRoot;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixListener;
use std::sync::mpsc::{Receiver, channel};

/// The status and the body of a reply.
type Reply = (u16, &'static str);

pub(crate) const SAME: Reply = (200, env!("CARGO_PKG_VERSION"));
const NEWER: Reply = (200, "99.0.0");
/// What 0.3.0 answers.
const OLDER: Reply = (404, r#"{"error":{"exit":1,"kind":"not-found","message":"there is nothing at /version"}}"#);

/// Listen on `node.sock`, and answer the question for the version with `version`, and all others with `body`. Returns the method
/// and the path of each request. They must have no body.
pub(crate) fn fake_node(root: &TestRoot, version: Reply, body: &'static str) -> Receiver<String> {
    fs::create_dir_all(root.path("buckets")).unwrap();
    let socket = UnixListener::bind(root.path("node.sock")).unwrap();
    let (sender, requests) = channel();
    std::thread::spawn(move || {
        for stream in socket.incoming() {
            let stream = stream.unwrap();
            let mut lines = BufReader::new(&stream).lines().map_while(Result::ok);
            while let Some(first) = lines.next() {
                lines.by_ref().take_while(|header| !header.is_empty()).for_each(drop);
                let request = first.trim_end_matches(" HTTP/1.1");
                let (status, body) = if request == "GET /version" { version } else { (200, body) };
                sender.send(request.to_owned()).unwrap();
                write!(&stream, "HTTP/1.1 {status} \r\ncontent-length: {}\r\n\r\n{body}", body.len()).unwrap();
            }
        }
    });
    requests
}

#[test]
fn a_node_of_another_version_is_only_asked_for_its_version() {
    for (version, named) in [(OLDER, "an older version"), (NEWER, "version 99.0.0")] {
        let root = TestRoot::new();
        let requests = fake_node(&root, version, "{}");
        fs::write(root.outside().join("a"), "a").unwrap();

        for line in [
            "user add scanner --role read --bucket docs",
            "put a docs -m note",
            "get a docs - --at 1",
            "list docs --deleted",
            "restore docs --at 1 --yes",
            "proof docs/a --first",
            "create docs",
            "delete docs",
            "delete docs --dry-run",
            "mount docs --at 1",
            "unmount docs",
            "status",
            "problems",
        ] {
            let said = root.run(line).expect(9).stderr;
            assert!(said.contains(named) && said.contains("restart the node"), "{line}: {said}");
            assert!(said.contains("wizefs stop && wizefs node"), "{line}: {said}");

            let asked = Vec::from_iter(requests.try_iter());
            assert!(!asked.is_empty() && asked.iter().all(|request| request == "GET /version"), "{line}: {asked:?}");
        }
    }
}

#[test]
fn doctor_says_to_restart_an_older_node() {
    let root = TestRoot::new();
    let _requests = fake_node(&root, OLDER, "{}");
    let report = root.run("doctor").expect(1).stdout;
    assert!(report.contains("restart the node"), "{report}");
}

#[test]
fn an_older_node_can_be_stopped() {
    let root = TestRoot::new();
    let requests = fake_node(&root, OLDER, r#"{"v":1,"stopping":true}"#);
    root.run("stop").expect(0);
    assert_eq!(Vec::from_iter(requests.try_iter()), ["POST /v1/stop"]);
}

/// `systemctl restart wizefs-node` first stops each `wizefs@BUCKET`, with the new program.
#[test]
fn the_unit_of_a_bucket_can_unmount_it_from_an_older_node() {
    let root = TestRoot::new();
    let unmounted = r#"{"v":1,"bucket":"docs","mountpoint":"/srv/docs","detached":false,"node_ends":false}"#;
    let requests = fake_node(&root, OLDER, unmounted);
    root.run("unmount docs --lazy --for-unit").expect(0);
    assert_eq!(Vec::from_iter(requests.try_iter()), ["POST /v1/buckets/docs/unmount?lazy=true&for_unit=true"]);
}

#[test]
fn a_command_asks_its_node_for_the_version_once() {
    let root = TestRoot::new();
    let requests = fake_node(&root, SAME, "{}");
    root.run("delete docs").expect(50);
    assert_eq!(
        Vec::from_iter(requests.try_iter()),
        ["GET /version", "GET /v1/buckets", "DELETE /v1/buckets/docs?unmount=false&force=false"]
    );
}
