//! Walks all routes with each role. The lists here are independent of the declarations, so that opening a route takes two changes.

use super::{office, user};
use crate::rest::Service;
use crate::root::TestRoot;
use crate::share::introduce;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

// `B` stands for /v1/buckets/{bucket}. A last segment that is a parameter is left out, and so is the method GET.
const ANY: &str =
    "/ /healthz /readyz /openapi.json /ui /v1/me /v1/status /v1/events POST/v1/sessions POST/v1/sessions/open
    DELETE/v1/sessions/own /v1/downloads /v1/downloads/archives /v1/downloads/exports /v1/downloads/results";
const MONITOR: &str = "/metrics /v1/problems /v1/safety /v1/samples /check";
const READ: &str = "B/changes B/diff B/entries B/exclusions B/export B/files B/findings B/hold B/log B/moment B/proof B/slice B/tree B/verify
    B/versions /buckets/{bucket}/state /buckets/{bucket}/files /v1/buckets /v1/search POST/v1/downloads POST/v1/archives
    POST/v1/exports /log/checkpoint /v1/log/policy /v1/log/since /v1/nodes/policy /v1/main/policy /v1/stake POSTB/verify/{path}";
const READ_ALL: &str = "/v1/log /v1/heads /v1/integrity /v1/transactions /v1/blocks /log/tile/{level}";
const WRITE: &str =
    "PUTB/files DELETEB/files POSTB/notes POSTB/sync POSTB/verify POSTB/restore POST/buckets/{bucket}/put
    POSTB/batch POST/buckets/{bucket}/putfile DELETE/buckets/{bucket}/files";

struct Route {
    method: String,
    path: String,
}

impl Route {
    fn all(rest: &Service) -> Vec<Route> {
        let document: Value = serde_json::from_str(&rest.ask("GET", "/openapi.json", "", "").1).unwrap();
        let mut all = Vec::new();
        for (path, methods) in document["paths"].as_object().unwrap() {
            for (method, operation) in methods.as_object().unwrap() {
                assert!(operation["x-role"].is_string(), "{method} {path} declares no role");
                all.push(Route { method: method.to_uppercase(), path: path.clone() });
            }
        }
        assert!(all.len() > 200);
        all.sort_by_key(|route| route.path == "/v1/stop");
        all
    }

    fn is_in(&self, lists: &[&str]) -> bool {
        let whole = self.method.replace("GET", "") + &self.path.replace("/v1/buckets/{bucket}", "B");
        let short = whole.rsplit_once('/').filter(|_| whole.ends_with(['}', '/'])).map(|(start, _)| start);
        lists.iter().flat_map(|list| list.split_whitespace()).any(|listed| listed == whole || Some(listed) == short)
    }

    /// The status and the body of the reply.
    fn ask(&self, rest: &Service, who: &str, bucket: &str) -> (u16, String) {
        let path = self.path.replace("{bucket}", bucket).replace("{path}", "a.txt").replace(['{', '}'], "");
        // This ends the stream of events.
        let (status, _, body) = rest.exchange(&self.method, &path, &format!("{who}Last-Event-ID: wrong\r\n"), b"");
        (status, String::from_utf8_lossy(&body).into_owned())
    }
}

fn is_refusal((status, body): &(u16, String)) -> bool {
    *status == 403 && body.contains("may not do this")
}

#[test]
fn each_role_can_use_exactly_its_routes() {
    let rest = office();
    let routes = Route::all(&rest);

    for (limits, lists) in [
        ("monitor --role monitor", &[ANY, MONITOR][..]),
        ("auditor --role read --bucket docs", &[ANY, READ]),
        ("reader --role read", &[ANY, MONITOR, READ, READ_ALL]),
        ("scanner --role write --bucket docs", &[ANY, READ, WRITE]),
        ("writer --role write", &[ANY, MONITOR, READ, READ_ALL, WRITE, "POST/v1/sync"]),
        ("plain", &[ANY, MONITOR, READ, READ_ALL, WRITE, "POST/v1/sync"]),
    ] {
        let who = user(&rest.root, limits);
        for route in &routes {
            let reply = route.ask(&rest, &who, "docs");
            let case = format!("{limits}: {} {}: {reply:?}", route.method, route.path);
            assert_eq!(is_refusal(&reply), !route.is_in(lists), "{case}");

            if limits.contains("--bucket") {
                assert!(!reply.1.contains("payroll") && !reply.1.contains("salary"), "{case}");
                assert!(!route.path.contains("{bucket}") || is_refusal(&route.ask(&rest, &who, "payroll")), "{case}");
            }
        }
    }
}

#[test]
fn the_owner_can_use_all_routes() {
    let rest = office();
    let owner = user(&rest.root, "owner --role owner");
    assert_eq!(rest.ask("PATCH", "/v1/alerts", &owner, r#"{"notify":"true"}"#).0, 200);

    for route in Route::all(&rest) {
        assert!(!is_refusal(&route.ask(&rest, &owner, "absent")), "{}", route.path);
    }
}

#[test]
fn a_request_without_a_role_adds_a_writer_and_changes_no_token() {
    let rest = office();
    let owner = user(&rest.root, "owner --role owner");
    user(&rest.root, "reader --role read");
    assert_eq!(rest.ask("PUT", "/v1/users/empty", &owner, "").0, 200);
    assert_eq!(rest.ask("PUT", "/v1/users/null", &owner, r#"{"role": null}"#).0, 200);
    assert_eq!(rest.ask("PUT", "/v1/users/reader/permissions", &owner, r#"{"buckets": ["docs"]}"#).0, 400);

    let users = rest.root.run("user list --json").expect(0).json();
    let roles = users["users"].as_array().unwrap().iter().map(|user| &user["permissions"]["role"]);
    assert_eq!(json!(Vec::from_iter(roles)), json!(["owner", "read", "write", "write"]));
}

#[test]
fn a_bucket_in_a_query_or_a_body_is_checked_too() {
    let rest = office();
    let ann = user(&rest.root, "ann --role write --bucket docs");

    for (path, body) in [
        ("/v1/downloads", json!({"bucket": "payroll", "path": "salary.txt"})),
        ("/v1/archives", json!({"bucket": "payroll", "folder": {"path": ""}})),
        ("/v1/exports", json!({"bucket": "payroll", "path": ""})),
    ] {
        assert!(is_refusal(&rest.ask("POST", path, &ann, &body.to_string())), "{path}");
    }
    assert!(is_refusal(&rest.ask("GET", "/v1/search?pattern=txt&bucket=payroll", &ann, "")));

    let put = rest.root.run("log payroll --json").json_lines().remove(0);
    for pattern in ["*.txt", "txt&loose=true", put["sha256"].as_str().unwrap()] {
        let found = rest.ask("GET", &format!("/v1/search?pattern={pattern}"), &ann, "").1;
        assert!(found.contains("a.txt") && !found.contains("salary"), "{found}");
    }

    let note = rest.ask("POST", "/v1/buckets/docs/notes", &ann, &json!({"text": "x", "txid": put["txid"]}).to_string());
    assert!(note.0 >= 400 && !note.1.contains("payroll") && !note.1.contains("salary"), "{note:?}");
}

#[test]
fn only_the_owner_gets_the_names_of_contacts() {
    let (rest, other) = (office(), TestRoot::new());
    introduce(&rest.root, "whistleblower", &other);
    rest.root.shell("wizefs share docs/a.txt whistleblower -o letter; wizefs sync");
    let log = rest.root.run("log messages --json").expect(0).json_lines();
    let entry = log.iter().find(|line| line["path"].to_string().contains("whistleblower")).unwrap();
    let size = rest.root.run("status --json").json()["ledger"]["transactions"].clone();
    let places = [
        format!("/v1/transactions/{}", entry["txid"].as_str().unwrap()),
        format!("/v1/blocks/{}", entry["block"]),
        format!("/log/tile/entries/000.p/{size}"),
        "/v1/search?pattern=*".to_owned(),
        "/v1/log".to_owned(),
        format!("/v1/buckets/messages/entries?recursive=true&at={}", entry["block"]),
    ];
    let has_name = |(_, _, body): (u16, String, Vec<u8>)| String::from_utf8_lossy(&body).contains("whistleblower");

    let owner = user(&rest.root, "owner --role owner");
    assert!(has_name(rest.exchange("GET", "/v1/log", &owner, b"")));
    let limited = ["monitor --role monitor", "reader --role read", "writer --role write"];
    let limited = limited.map(|limits| (limits, user(&rest.root, limits)));
    for (limits, who) in limited.clone() {
        for place in &places {
            assert!(!has_name(rest.exchange("GET", place, &who, b"")), "{limits}: {place}");
        }
        for route in Route::all(&rest).iter().filter(|route| route.method == "GET") {
            assert!(!route.ask(&rest, &who, "messages").1.contains("whistleblower"), "{limits}: {}", route.path);
        }
    }

    rest.root.shell(r#"cp -a "$WIZEFS_ROOT/buckets/messages/data" copy; wizefs delete messages --yes"#);
    assert!(has_name(rest.exchange("GET", "/v1/log", &owner, b"")));
    let expect_no_name = |when: &str| {
        for (limits, who) in &limited {
            for place in &places {
                assert!(!has_name(rest.exchange("GET", place, who, b"")), "{limits}, {when}: {place}");
            }
        }
    };
    expect_no_name("after the deletion");
    rest.root.shell("wizefs create messages --from copy; wizefs sync");
    expect_no_name("when it is made again");
}

#[test]
fn the_address_of_a_download_ends_with_its_token() {
    let rest = office();
    let ann = user(&rest.root, "ann --role read");
    let offer = || {
        let reply = rest.ask("POST", "/v1/downloads", &ann, &json!({"bucket": "docs", "path": "a.txt"}).to_string());
        serde_json::from_str::<Value>(&reply.1).unwrap()["url"].as_str().unwrap().to_owned()
    };

    assert_eq!(rest.ask("GET", &offer(), "", ""), (200, "text".to_owned()));
    let url = offer();
    rest.root.run("user remove ann").expect(0);
    assert!(rest.ask("GET", &url, "", "").0 >= 400);
}

#[test]
fn events_leave_out_other_buckets_and_end_with_the_token() {
    let rest = office();
    let ann = user(&rest.root, "ann --role read --bucket docs");
    let mut stream = TcpStream::connect(&rest.address).unwrap();
    write!(stream, "GET /v1/events?after=0-0-0-0 HTTP/1.1\r\nHost: localhost\r\n{ann}\r\n").unwrap();
    rest.root.shell("wizefs verify payroll; wizefs put a.txt docs/last");

    let mut stream = BufReader::new(stream).take(20_000);
    let mut heard = String::new();
    while !heard.contains("\"last\"") {
        assert!(stream.read_line(&mut heard).unwrap() > 0, "{heard}");
    }

    rest.root.shell("wizefs user remove ann; wizefs put a.txt docs/later");
    while !heard.contains("later") && stream.read_line(&mut heard).is_ok_and(|count| count > 0) {}
    assert!(!["payroll", "salary", "later", "event: block"].iter().any(|word| heard.contains(word)), "{heard}");
}
