//! REST, WebDAV and gRPC on an encrypted bucket: as on every bucket while it is unlocked, and refused while it is locked.

use crate::grpc::{python, run_python};
use crate::rest::Service;
use crate::root::TestRoot;
use std::fs;

/// `correct horse` in Base64.
const PASSPHRASE: &str = "Y29ycmVjdCBob3JzZQ==";

/// A node on a free port, with the locked bucket `safe`.
fn service(flags: &str) -> Option<Service> {
    let root = TestRoot::with_fuse()?;
    fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
    root.run("create safe --encrypt --passfile pass").expect(0);
    Some(Service::start_with(root, flags))
}

fn unlock(rest: &Service) {
    let (status, reply) =
        rest.ask("POST", "/v1/buckets/safe/mount", "", &format!(r#"{{"passphrase":"{PASSPHRASE}"}}"#));
    assert_eq!(status, 200, "{reply}");
}

fn film() -> Vec<u8> {
    (0..3_000_000_u32).map(|at| (at / 3 % 251) as u8).collect()
}

#[test]
fn a_locked_bucket_is_refused_by_each_route() {
    let rest = or_skip!(service(""));
    let (status, reply) = rest.ask("POST", "/v1/buckets/safe/mount", "", r#"{"passphrase":"d3Jvbmc="}"#);
    assert_eq!((status, reply.contains("\"exit\":12")), (401, true), "{reply}");
    let requests = [
        ("GET", "/v1/buckets/safe/files/a"),
        ("PUT", "/v1/buckets/safe/files/a"),
        ("DELETE", "/v1/buckets/safe/files/a"),
        ("GET", "/v1/buckets/safe/entries"),
        ("POST", "/v1/buckets/safe/mount"),
        ("GET", "/buckets/safe/files/a"),
        ("PROPFIND", "/dav/safe/"),
        ("PUT", "/dav/safe/a"),
        ("MKCOL", "/dav/safe/a"),
    ];
    for (method, path) in requests {
        let body = if path.ends_with("mount") { "{}" } else { "" };
        let (status, reply) = rest.ask(method, path, "", body);
        assert_eq!(status, 401, "{method} {path}: {reply}");
    }
    let buckets = rest.ask("GET", "/v1/buckets", "", "").1;
    assert!(buckets.contains(r#""locked":true"#), "{buckets}");
    // The folder of all buckets can be shown all the same.
    let (status, shown) = rest.ask("PROPFIND", "/dav/", "Depth: 1\r\n", "");
    assert_eq!((status, shown.contains("/dav/safe/")), (207, true), "{shown}");
}

#[test]
fn a_recovery_file_comes_for_the_passphrase_and_opens_the_bucket_without_it() {
    let rest = or_skip!(service(""));
    let status = |method: &str, path: &str, body: &str| rest.ask(method, path, "", body).0;
    let buckets = rest.ask("GET", "/v1/buckets", "", "").1;
    assert!(buckets.contains(r#""files":0,"bytes":0"#), "without the key file: {buckets}");
    let recovery = "/v1/buckets/safe/recovery";
    assert_eq!(status("POST", recovery, r#"{"passphrase":"d3Jvbmc="}"#), 401);
    let (found, reply) = rest.ask("POST", recovery, "", &format!(r#"{{"passphrase":"{PASSPHRASE}"}}"#));
    assert_eq!(found, 200, "{reply}");
    let content = reply.split(r#""content":""#).nth(1).and_then(|rest| rest.split('"').next()).unwrap();

    // `second` in Base64.
    let change = |content: &str| format!(r#"{{"recovery_content":"{content}","new":"c2Vjb25k"}}"#);
    assert_eq!(status("PUT", "/v1/buckets/safe/passphrase", &change(PASSPHRASE)), 401, "not a recovery file");
    assert_eq!(status("PUT", "/v1/buckets/safe/passphrase", &change(content)), 200);
    assert_eq!(status("POST", recovery, &format!(r#"{{"passphrase":"{PASSPHRASE}"}}"#)), 401);
    assert_eq!(status("POST", "/v1/buckets/safe/mount", r#"{"passphrase":"c2Vjb25k"}"#), 200);
    rest.root.run("create docs").expect(0);
    assert_eq!(status("POST", "/v1/buckets/docs/recovery", r#"{"passphrase":"c2Vjb25k"}"#), 400);
}

#[test]
fn each_reply_to_a_weak_new_passphrase_has_a_warning() {
    let rest = or_skip!(service(""));
    for (method, path, body, is_weak) in [
        ("POST", "/v1/buckets", format!(r#"{{"origin":"good","passphrase":"{PASSPHRASE}"}}"#), false),
        ("POST", "/v1/buckets", r#"{"origin":"weak","passphrase":"YQ=="}"#.to_owned(), true),
        ("PUT", "/v1/buckets/safe/passphrase", format!(r#"{{"old":"{PASSPHRASE}","new":"YQ=="}}"#), true),
        ("POST", "/v1/wallets", r#"{"name":"weak","passphrase":"a"}"#.to_owned(), true),
    ] {
        let (status, reply) = rest.ask(method, path, "", &body);
        assert_eq!((status, reply.contains(r#""message":"the passphrase is weak"#)), (200, is_weak), "{reply}");
    }
}

#[test]
fn rest_serves_contents_ranges_and_tags_of_an_unlocked_bucket() {
    let rest = or_skip!(service(""));
    unlock(&rest);
    let (film, path) = (film(), "/v1/buckets/safe/files/media/film");
    let (status, _, reply) = rest.exchange("PUT", path, "", &film);
    assert_eq!(status, 200, "{}", String::from_utf8_lossy(&reply));
    let (status, head, found) = rest.bytes(path);
    assert!(status == 200 && found == film, "{head}");
    assert!(head.contains("content-length: 3000000"), "{head}");
    for (first, last) in [(0, 0), (4039, 4041), (16_000, 500_000), (140_001, 2_700_000), (2_999_999, 2_999_999)] {
        let (status, head, found) = rest.exchange("GET", path, &format!("Range: bytes={first}-{last}\r\n"), b"");
        assert!(status == 206 && found == film[first..=last], "{first}-{last}: {head}");
    }
    let tag = head.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap().to_owned();
    assert_eq!(rest.exchange("GET", path, &format!("If-None-Match: {tag}\r\n"), b"").0, 304);
    let listed = rest.ask("GET", "/v1/buckets/safe/entries/media", "", "").1;
    assert!(listed.contains(r#""path":"media/film""#) && listed.contains(r#""size":3000000"#), "{listed}");
    assert!(rest.ask("GET", "/v1/buckets/safe/log/media/film", "", "").1.contains("media/film"));
    assert_eq!(fs::read(rest.root.mnt("safe", "media/film")).unwrap(), film);
    assert_eq!(rest.ask("DELETE", path, "", "").0, 200);
    assert_eq!(rest.ask("GET", path, "", "").0, 404);

    // The predecessor's clients.
    let file = r#"{"data":{"name":"F","content":"text"}}"#;
    assert_eq!(rest.ask("POST", "/buckets/safe/put", "", file).0, 200);
    rest.check("GET", "/buckets/safe/files/F", "", (200, "text"));
    rest.root.run("verify safe").expect(0);
}

#[test]
fn webdav_works_in_an_unlocked_bucket() {
    let rest = or_skip!(service(""));
    unlock(&rest);
    let film = film();
    assert_eq!(rest.ask("MKCOL", "/dav/safe/media", "", "").0, 201);
    assert_eq!(rest.exchange("PUT", "/dav/safe/media/film", "", &film).0, 201);
    let (status, shown) = rest.ask("PROPFIND", "/dav/safe/media/", "Depth: 1\r\n", "");
    assert_eq!(status, 207, "{shown}");
    assert!(shown.contains("/dav/safe/media/film") && shown.contains("getcontentlength>3000000<"), "{shown}");
    let to = |path: &str| format!("Destination: http://{}/dav/safe/{path}\r\n", rest.address);
    assert_eq!(rest.ask("COPY", "/dav/safe/media/film", &to("copy"), "").0, 201);
    assert_eq!(rest.ask("MOVE", "/dav/safe/media/film", &to("moved"), "").0, 201);
    for name in ["copy", "moved"] {
        let (status, _, found) = rest.exchange("GET", &format!("/dav/safe/{name}"), "Range: bytes=8000-9000\r\n", b"");
        assert!(status == 206 && found == film[8000..=9000], "{name}");
        assert_eq!(fs::read(rest.root.mnt("safe", name)).unwrap(), film);
    }
    assert_eq!(rest.ask("DELETE", "/dav/safe/media", "", "").0, 204);
    rest.root.run("verify safe").expect(0);
}

/// Stores and fetches a file. The messages are small enough to write them by hand.
const CALLS: &str = r#"import sys, grpc
address, is_locked = sys.argv[1], sys.argv[2] == "locked"
put = b"\x0a\x01f\x12\x04text\x1a\x04safe"
with grpc.insecure_channel(address, options=[("grpc.enable_http_proxy", 0)]) as channel:
    for name, message in [("Put", put), ("Get", b"\x0a\x01f\x12\x04safe")]:
        try:
            reply = channel.unary_unary("/wizefsservice.WizeFsService/" + name)(message)
            assert not is_locked and (name == "Put" or b"text" in reply), (name, reply)
        except grpc.RpcError as error:
            assert is_locked and error.code() == grpc.StatusCode.UNAUTHENTICATED, error
            assert ("wizefs-kind", "passphrase") in [tuple(one) for one in error.trailing_metadata() or ()], error
"#;

#[test]
fn grpc_works_in_an_unlocked_bucket_and_refuses_a_locked_one() {
    let python = or_skip!(python());
    let rest = or_skip!(service("--grpc-listen 127.0.0.1:0"));
    let status = rest.root.run("status --json").expect(0).json();
    let address = status["node"]["grpc"].as_str().unwrap();
    run_python(&python, &["-c", CALLS, address, "locked"]).expect(0);
    unlock(&rest);
    run_python(&python, &["-c", CALLS, address, "unlocked"]).expect(0);
    assert_eq!(fs::read(rest.root.mnt("safe", "f")).unwrap(), b"text");
}
