//! A request that is not understood does nothing.

use crate::rest::Service;
use crate::root::TestRoot;
use serde_json::Value;

const BAD_REQUEST: u16 = 400;

const FORM: &str = "multipart/form-data";
const FILE_AND_FIELD: &str = "--b\r\nContent-Disposition: form-data; name=\"filename\"; filename=\"new.txt\"\r\n\r\nnew\r\n\
    --b\r\nContent-Disposition: form-data; name=\"unexpected\"\r\n\r\ntrue\r\n--b--\r\n";

/// A node with something for the routes to destroy.
fn office() -> Service {
    let root = TestRoot::new();
    root.shell(
        "wizefs create docs
        echo old | wizefs put - docs/a.txt
        echo new | wizefs put - docs/a.txt
        wizefs user add ann --role read",
    );
    Service::start(root)
}

/// What a client could notice of a change.
fn state(rest: &Service) -> Vec<String> {
    rest.root.run("sync").expect(0);
    let paths = [
        "/v1/blocks",
        "/v1/users",
        "/v1/settings",
        "/v1/sites",
        "/v1/wallets",
        "/buckets/docs/state",
        "/v1/buckets/docs/entries",
        "/v1/buckets/docs/versions/a.txt",
    ];
    let read = |path| {
        let (status, reply) = rest.ask("GET", path, "", "");
        assert_eq!(status, 200, "{path}: {reply}");
        reply
    };
    paths.into_iter().map(read).chain([rest.root.run("notify --json").expect(0).stdout]).collect()
}

/// The head and body of a request that an operation does not expect, and a word of its refusal. `None` if it takes any bytes.
fn unexpected_body(path: &str, operation: &Value) -> Option<(String, &'static str, &'static str)> {
    let json = r#"{"unexpected": true}"#;
    let media = operation["requestBody"]["content"].as_object().and_then(|content| content.keys().next());
    match media.map(String::as_str) {
        None => Some((String::new(), json, "takes no body")),
        // Any name is a key, but its value must be text.
        Some("application/json") if path.starts_with("/key") => Some((String::new(), json, "expected a string")),
        Some("application/json") => Some((String::new(), json, "unexpected")),
        Some(FORM) => Some((format!("Content-Type: {FORM}; boundary=b\r\n"), FILE_AND_FIELD, "unexpected")),
        Some(_) => None,
    }
}

#[test]
fn every_route_refuses_an_unknown_parameter_and_an_unexpected_body() {
    let rest = office();
    let document: Value = serde_json::from_str(&rest.ask("GET", "/openapi.json", "", "").1).unwrap();
    let routes = document["paths"].as_object().unwrap().iter().filter(|(route, _)| !route.starts_with("/ui"));
    let before = state(&rest);

    let mut operations = 0;
    for (route, methods) in routes {
        let path = route.replace("{bucket}", "docs").replace("{path}", "a.txt").replace("{name}", "ann");
        let path = path.replace(['{', '}'], "");
        for (method, operation) in methods.as_object().unwrap() {
            let expect_refusal = |target: &str, head: &str, body: &str, reason: &str| {
                // The wrong id ends a stream of events, if the request gets that far.
                let (status, reply) =
                    rest.ask(&method.to_uppercase(), target, &format!("{head}Last-Event-ID: wrong\r\n"), body);
                assert!(status == BAD_REQUEST && reply.contains(reason), "{method} {target} {body}: {status} {reply}");
            };
            expect_refusal(&format!("{path}?unexpected=true"), "", "", "the parameter \\\"unexpected\\\" is unknown");
            if let Some((head, body, reason)) = unexpected_body(&path, operation) {
                expect_refusal(&path, &head, body, reason);
            }
            operations += 1;
        }
    }

    assert!(operations > 200, "{operations}");
    assert_eq!(state(&rest), before);
    assert_eq!(rest.ask("GET", "/ui/?from=bookmark", "", "").0, 200);
}

#[test]
fn the_home_refuses_what_another_machine_passes_on() {
    let (home, lab) = crate::away_from_home::home_and_lab();
    for (target, body) in [("files/a?dry_run=true", ""), ("files/a", r#"{"dry_run": true}"#)] {
        let (status, reply) = lab.ask("DELETE", &format!("/v1/buckets/docs/{target}"), "", body);
        assert!(status == BAD_REQUEST && reply.contains("nothing was done"), "{target}: {status} {reply}");
    }
    home.root.run("get a docs -").expect(0);
}

#[test]
fn an_erasure_takes_no_year_for_a_block() {
    let rest = office();
    for option in ["before", "since"] {
        let refused = rest.root.run(&format!("forget --content docs --{option} 2025 --yes")).expect(2);
        assert!(refused.stderr.contains("block:2025"), "{refused:?}");
        let (_, reply) = rest.ask("POST", &format!("/v1/buckets/docs/packs/forget?{option}=2025"), "", "");
        assert!(reply.contains("could be a year"), "{reply}");
    }
    rest.root.shell(
        "block=block:$(wizefs sync --json | jq .height)
        wizefs block $block
        wizefs get a.txt docs - --at $block | grep new
        wizefs forget --content docs --before $block --dry-run | grep 'would erase 1 '",
    );
}
