//! Clients of one machine change the buckets of another, through every service.

use crate::cluster::{expect_one_history, invite, put, status};
use crate::grpc::{python, run_python};
use crate::rest::Service;
use crate::root::{TestRoot, finish};
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::Shutdown;
use std::os::unix::net::UnixListener;

/// The home of `docs`, and a second machine with a copy and all listeners. The bucket has the file `a`.
pub(crate) fn home_and_lab() -> (Service, Service) {
    let home = Service::start(TestRoot::new());
    let root = TestRoot::new();
    let listeners = "--listen 127.0.0.1:0 --grpc-listen 127.0.0.1:0 --site-listen 127.0.0.1:0";
    root.run_long(&format!("{} --as lab {listeners}", invite(&home.root))).expect(0);
    create(&home.root, "docs", "a");
    let address = listener(&root, "rest");
    (home, Service { root, address })
}

fn listener(root: &TestRoot, name: &str) -> String {
    status(root)["node"][name].as_str().unwrap().to_owned()
}

/// Create a bucket with one file, and wait for its copy.
fn create(root: &TestRoot, bucket: &str, file: &str) {
    root.run_long(&format!("create {bucket}")).expect(0);
    put(root, bucket, file).expect(0);
    root.run_long(&format!("sync {bucket} --copies 2")).expect(0);
}

/// The files at the top of a bucket, each as `NAME=CONTENT`.
fn files(machine: &Service, bucket: &str) -> Vec<String> {
    let entries = fs::read_dir(machine.root.path(format!("buckets/{bucket}/data"))).unwrap().map(Result::unwrap);
    let mut files: Vec<String> = entries
        .map(|entry| format!("{}={}", entry.file_name().display(), fs::read_to_string(entry.path()).unwrap()))
        .collect();
    files.sort();
    files
}

#[test]
fn the_routes_of_the_predecessor_reach_the_home() {
    let (home, lab) = home_and_lab();
    let form = "--x\r\nContent-Disposition: form-data; name=\"filename\"; filename=\"b\"\r\n\r\nform\r\n--x--\r\n";
    for (method, path, head, body) in [
        ("POST", "putfile", "Content-Type: multipart/form-data; boundary=x\r\n", form),
        ("POST", "put", "", r#"{"data":{"name":"c","content":"text"}}"#),
        ("DELETE", "files/a", "", ""),
    ] {
        let (status, reply) = lab.ask(method, &format!("/buckets/docs/{path}"), head, body);
        assert_eq!(status, 200, "{path}: {reply}");
    }
    assert_eq!(files(&home, "docs"), ["b=form", "c=text"]);

    let exit_code = |path: &str| {
        serde_json::from_str::<Value>(&lab.ask("DELETE", path, "", "").1).unwrap()["data"]["exitcode"].clone()
    };
    assert_eq!(exit_code("/buckets/docs/files/a"), 11);
    assert_eq!(exit_code("/buckets/docs"), 1, "a bucket is deleted at its home");
    home.root.kill_node();
    assert_eq!(exit_code("/buckets/docs/files/b"), 60);
}

#[test]
fn a_client_that_still_sends_learns_that_the_home_is_away() {
    let (home, lab) = home_and_lab();
    home.root.kill_node();
    fs::write(lab.root.outside().join("large"), vec![7; 32 << 20]).unwrap();
    let refused = lab.root.run("put large docs").expect(60);
    assert!(refused.stderr.contains("docs is changed on"), "{refused:?}");
    let (_, _, reply) = lab.exchange("PUT", "/dav/docs/large", "", &vec![7; 32 << 20]);
    assert!(String::from_utf8(reply).unwrap().contains("docs is changed on"));
}

#[test]
fn a_change_whose_answer_is_lost_has_an_unknown_result() {
    let (home, lab) = home_and_lab();
    // The connection is open, so the request leaves.
    put(&lab.root, "docs", "b").expect(0);
    home.root.signal(Signal::STOP);
    let lost = lab.root.run_long("remove a docs").expect(60);
    assert!(lost.stderr.contains("the result is unknown"), "{lost:?}");
    home.root.kill_node();
    let refused = lab.root.run_long("remove b docs").expect(60);
    assert!(refused.stderr.contains("nothing was changed"), "{refused:?}");
}

/// The name of the file is that of a request that may be repeated.
#[test]
fn a_change_whose_own_node_dies_has_an_unknown_result() {
    let root = TestRoot::new();
    fs::create_dir_all(root.path("buckets")).unwrap();
    let socket = UnixListener::bind(root.path("node.sock")).unwrap();
    let command = root.start("remove sync docs");

    let (node, _) = socket.accept().unwrap();
    let mut requests = BufReader::new(&node).lines().map(Result::unwrap).filter(|line| line.ends_with(" HTTP/1.1"));
    assert_eq!(requests.next().unwrap(), "GET /version HTTP/1.1");
    let version = env!("CARGO_PKG_VERSION");
    write!(&node, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{version}", version.len()).unwrap();
    assert!(requests.next().unwrap().starts_with("DELETE /v1/buckets/docs/files/sync"));
    drop(socket);
    node.shutdown(Shutdown::Both).unwrap();

    let said = finish(command).expect(60).stderr;
    assert!(said.contains("the result is unknown"), "{said}");
}

#[test]
fn an_archive_is_compacted_at_its_home() {
    let (home, lab) = home_and_lab();
    create(&home.root, "old.zip", "a");
    let compacted = lab.root.run_long("compact old.zip --json").expect(0).json();
    assert_eq!(compacted["bytes"], fs::metadata(home.root.path("buckets/old.zip/old.zip")).unwrap().len());
}

/// The messages are small enough to write them by hand.
const CALLS: &str = r#"import sys, grpc
field = lambda number, text: bytes([number << 3 | 2, len(text)]) + text
part = lambda name, content: field(1, name) + field(2, content) + field(3, b"docs")
def refusal(call, request):
    try:
        call(request)
    except grpc.RpcError as error:
        return error.code()
def breaks_off():
    yield from (part(b"half", b"x" * 100) for _ in range(2000))
    raise OSError("the source of the client fails")
with grpc.insecure_channel(sys.argv[1], options=[("grpc.enable_http_proxy", 0)]) as channel:
    service = "/wizefsservice.WizeFsService/"
    stream = channel.stream_unary(service + "PutStream")
    remove = channel.unary_unary(service + "Remove")
    assert refusal(stream, breaks_off()) is not None
    assert refusal(stream, iter([part(b"", b"1")])) == grpc.StatusCode.INVALID_ARGUMENT
    assert refusal(stream, iter([part(b"mixed", b"1"), part(b"other", b"2")])) == grpc.StatusCode.INVALID_ARGUMENT
    print(channel.unary_unary(service + "Put")(part(b"b ?%41#", b"one"))[-64:].decode())
    print(stream(iter([part(b"c", b"two "), part(b"", b"parts")]))[-64:].decode())
    print(remove(field(1, b"a") + field(2, b"docs"))[-64:].decode())
    assert refusal(remove, field(1, b"a") + field(2, b"docs")) == grpc.StatusCode.NOT_FOUND
"#;

#[test]
fn grpc_reaches_the_home_and_stores_no_half_file() {
    let python = or_skip!(python());
    let (home, lab) = home_and_lab();
    let txids = run_python(&python, &["-c", CALLS, &listener(&lab.root, "grpc")]).expect(0).stdout;
    let log = home.root.run("log docs --json").expect(0).json_lines();
    let newest: Vec<&str> = log[..3].iter().rev().map(|line| line["txid"].as_str().unwrap()).collect();
    assert_eq!(txids.lines().collect::<Vec<_>>(), newest);
    assert_eq!(files(&home, "docs"), ["b ?%41#=one", "c=two parts"]);
}

#[test]
fn webdav_copies_a_file_between_two_homes() {
    let (home, lab) = home_and_lab();
    create(&lab.root, "notes", "n");
    let copy = |machine: &Service, from: &str, to: &str, head: &str| {
        machine.ask("COPY", &format!("/dav/{from}"), &format!("Destination: /dav/{to}\r\n{head}"), "")
    };
    assert_eq!(copy(&lab, "docs/a", "notes/here", "").0, 201);
    assert_eq!(copy(&home, "docs/a", "notes/there", "Overwrite: F\r\n").0, 201);
    assert_eq!(copy(&home, "docs/a", "notes/n", "Overwrite: F\r\n").0, 412);
    assert_eq!(copy(&home, "docs/a", "notes/n", "If-Match: \"other\"\r\n").0, 502);
    assert_eq!(home.ask("MKCOL", "/dav/docs/folder", "", "").0, 201);
    assert_eq!(copy(&lab, "docs/folder", "notes/n", "").0, 502);

    // The content comes from the home of the source, because a copy may be old or missing.
    home.root.run_long("create single --copies 1").expect(0);
    put(&home.root, "single", "s").expect(0);
    assert_eq!(copy(&home, "single/s", "notes/there", "").0, 204);

    home.root.run_long("contact card").expect(0);
    expect_one_history(&[&home.root, &lab.root]);
    for (from, to) in [("messages/card", "notes/card"), ("docs/a", "messages/a"), ("notes/n", "messages/n")] {
        let (_, refusal) = copy(&lab, from, to, "");
        assert!(refusal.contains("private messages"), "{from}: {refusal}");
    }
    assert_eq!(files(&lab, "notes"), ["here=a", "n=n", "there=s"]);
}

#[test]
fn a_webdav_lock_holds_on_every_machine() {
    let (home, lab) = home_and_lab();
    let lock = r#"<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>"#;
    for (owner, other, path) in [(&home, &lab, "/dav/docs/a"), (&lab, &home, "/dav/docs/b")] {
        assert_eq!(owner.ask("LOCK", path, "", lock).0 / 100, 2);
        assert_eq!(other.ask("PUT", path, "", "lost update").0, 423, "{path}");
    }
}

#[test]
fn a_new_bucket_inherits_nothing_from_a_deleted_copy() {
    let (home, lab) = home_and_lab();
    lab.root.run_long("publish docs").expect(0);
    lab.root.run_long("verify docs").expect(0);
    let public = Service { address: listener(&lab.root, "sites"), root: lab.root };
    let page = |path: &str| public.ask("GET", path, "Host: docs.localhost\r\n", "").0;
    let is_checked = || status(&public.root)["buckets"][0]["checked"].is_object();
    assert_eq!((page("/a"), is_checked()), (200, true));

    home.root.run_long("delete docs --yes").expect(0);
    public.root.wait_for("the copy goes with it", || !public.root.path("buckets/docs").exists());
    create(&home.root, "docs", "salaries");
    assert_eq!((page("/salaries"), is_checked()), (404, false));
}

#[test]
fn no_file_of_a_node_can_be_changed_by_other_users() {
    let (home, lab) = home_and_lab();
    for machine in [home, lab] {
        assert_eq!(machine.ask("PATCH", "/v1/settings", "", r#"{"verify_every": 3}"#).0, 200);
        machine.root.run_long("verify docs").expect(0);
        machine.root.run_long("stop").expect(0);
        let mut find = std::process::Command::new("find");
        // Other users reach nothing in a folder that they cannot enter.
        find.arg(machine.root.path("")).args(["-mindepth", "1", "-type", "d", "!", "-perm", "-o+x", "-prune", "-o"]);
        let found = find.args(["-perm", "-o+w", "!", "-type", "l", "-print"]).output().unwrap();
        assert_eq!((found.status.success(), String::from_utf8(found.stdout).unwrap()), (true, String::new()));
        let folder = fs::metadata(machine.root.path("buckets/docs")).unwrap();
        assert_eq!(std::os::unix::fs::MetadataExt::mode(&folder) & 0o777, 0o700);
    }
}
