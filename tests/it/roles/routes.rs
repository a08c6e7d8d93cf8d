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
// A caller with an account has only the routes that check its permissions, or name no file.
const READ_AS: &str = "B/diff B/entries B/files B/hold B/log B/moment B/proof B/slice B/versions/{path} POSTB/verify/{path}
    /buckets/{bucket}/state /buckets/{bucket}/files /v1/buckets /v1/search POST/v1/downloads POST/v1/archives POST/v1/exports
    /log/checkpoint /v1/log/policy /v1/log/since /v1/nodes/policy /v1/main/policy /v1/stake";
const WRITE_AS: &str =
    "PUTB/files DELETEB/files POSTB/notes POSTB/sync POSTB/restore POST/buckets/{bucket}/put POSTB/batch
    POST/buckets/{bucket}/putfile DELETE/buckets/{bucket}/files";

/// A kind of token, and what it may use in the bucket docs.
struct Role {
    /// The arguments of `user add`. `ME` stands for the account of the test.
    limits: &'static str,
    routes: &'static [&'static str],
    /// Rpcs and WebDAV methods.
    calls: &'static [&'static str],
}

const READ_CALLS: &str = "Get GetStream GET HEAD OPTIONS PROPFIND";
const WRITE_CALLS: &str = "Put PutStream Remove PUT COPY MOVE PROPPATCH LOCK UNLOCK MKCOL DELETE";

const ROLES: [Role; 7] = [
    Role { limits: "monitor --role monitor", routes: &[ANY, MONITOR], calls: &[] },
    Role { limits: "auditor --role read --bucket docs", routes: &[ANY, READ], calls: &[READ_CALLS] },
    Role { limits: "reader --role read", routes: &[ANY, MONITOR, READ, READ_ALL], calls: &[READ_CALLS] },
    Role { limits: "viewer --role read --bucket docs --as ME", routes: &[ANY, READ_AS], calls: &[READ_CALLS] },
    Role {
        limits: "scanner --role write --bucket docs",
        routes: &[ANY, READ, WRITE],
        calls: &[READ_CALLS, WRITE_CALLS],
    },
    Role {
        limits: "writer",
        routes: &[ANY, MONITOR, READ, READ_ALL, WRITE, "POST/v1/sync"],
        calls: &[READ_CALLS, WRITE_CALLS],
    },
    Role {
        limits: "clerk --role write --as ME",
        routes: &[ANY, READ_AS, WRITE_AS, "/metrics"],
        calls: &[READ_CALLS, WRITE_CALLS],
    },
];

impl Role {
    /// Make the token, and return its header line.
    fn add(&self, rest: &Service) -> String {
        user(&rest.root, &self.limits.replace("ME", rest.root.shell("id -un").stdout.trim()))
    }

    fn has_call(&self, call: &str) -> bool {
        self.calls.iter().flat_map(|list| list.split(' ')).any(|listed| listed == call)
    }
}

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

    for role @ Role { limits, routes: lists, .. } in &ROLES {
        let who = role.add(&rest);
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

/// Every rpc of the service, with a message about a.txt in a bucket.
fn rpcs(bucket: &str) -> Vec<(&'static str, Vec<u8>)> {
    let field =
        |number: u8, text: &str| [&[number << 3 | 2, u8::try_from(text.len()).unwrap()], text.as_bytes()].concat();
    let declarations =
        include_str!("../../../proto/wizefs.proto").lines().filter_map(|line| line.trim().strip_prefix("rpc "));
    let with_message = |declaration: &'static str| {
        let (name, rest) = declaration.split_once('(').unwrap();
        let message = match rest.trim_start_matches("stream ").split_once(')').unwrap().0 {
            "FilesystemRequest" => field(1, if name == "Create" { "new" } else { bucket }),
            "PutRequest" => [field(1, "a.txt"), field(2, "changed"), field(3, bucket)].concat(),
            "GetRequest" | "RemoveRequest" => [field(1, "a.txt"), field(2, bucket)].concat(),
            other => panic!("{name} has the unknown message {other}"),
        };
        (name, [&[0, 0, 0, 0, u8::try_from(message.len()).unwrap()], &message[..]].concat())
    };
    declarations.map(with_message).collect()
}

/// The head of the reply to an rpc. curl loses a refusal that comes before it has sent the message, and then asks without one.
fn call(rest: &Service, address: &Value, who: &str, (name, message): &(&str, Vec<u8>)) -> String {
    std::fs::write(rest.root.outside().join("message"), message).unwrap();
    let (who, address) = (who.trim_end(), address.as_str().unwrap());
    let script = format!(
        "send() {{ curl -sS --http2-prior-knowledge -D - -o /dev/null -H '{who}' -H 'content-type: application/grpc' \"$@\"; }}
        url=http://{address}/wizefsservice.WizeFsService/{name}
        send --data-binary @message $url || send -X POST $url"
    );
    rest.root.shell(&script).stdout
}

/// The ledger, the files and the settings of a node, and what it mounts.
fn state(rest: &Service) -> String {
    let script = "
        wizefs sync > /dev/null
        wizefs log --json
        wizefs list --json | grep -oE '.(origin|state).:[^,]*'
        wizefs user list --json
        find root -type f '(' -path '*/data/*' -o -name '*.conf' ')' -exec sha256sum {} + | sort";
    rest.root.shell(script).stdout
}

#[test]
fn what_a_role_may_not_use_is_refused_and_changes_nothing() {
    let rest = office();
    let routes = Route::all(&rest);
    let address = rest.root.run("status --json").json()["node"]["grpc"].clone();
    let tokens = ROLES.each_ref().map(|role| role.add(&rest));
    let before = state(&rest);

    for (role, who) in ROLES.iter().zip(&tokens) {
        let other_bucket = role.limits.contains("--bucket").then_some("payroll");
        for bucket in ["docs"].into_iter().chain(other_bucket) {
            let case = format!("{} in {bucket}", role.limits);
            let is_other = bucket != "docs";

            for route in
                routes.iter().filter(|route| !route.is_in(role.routes) || (is_other && route.path.contains("{bucket}")))
            {
                let reply = route.ask(&rest, who, bucket);
                assert!(is_refusal(&reply), "{case}: {} {}: {reply:?}", route.method, route.path);
            }
            for rpc in rpcs(bucket).iter().filter(|(name, _)| is_other || !role.has_call(name)) {
                let head = call(&rest, &address, who, rpc);
                assert!(head.contains("wizefs-kind: unauthorised"), "{case}: {}: {head}", rpc.0);
            }
            let methods = [READ_CALLS, WRITE_CALLS, "PATCH"].into_iter().flat_map(|list| list.split(' '));
            for method in methods.filter(|call| *call == call.to_uppercase() && (is_other || !role.has_call(call))) {
                let head = format!("{who}Destination: /dav/{bucket}/b.txt\r\n");
                assert_eq!(rest.ask(method, &format!("/dav/{bucket}/a.txt"), &head, "").0, 403, "{case}: {method}");
            }
        }
    }
    assert_eq!(state(&rest), before);

    // The same message is understood, and the state shows its effect.
    let put = rpcs("docs").into_iter().find(|(name, _)| *name == "Put").unwrap();
    call(&rest, &address, &tokens[6], &put);
    assert_ne!(state(&rest), before);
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
