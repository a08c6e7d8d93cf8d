//! Proxies, wrong tokens, and the end of a token.

use super::{office, user};
use crate::rest::Service;
use crate::root::TestRoot;
use serde_json::{Value, json};
use std::fs;

#[test]
fn a_proxied_request_is_asked_for_a_token_and_a_wrong_one_is_logged() {
    let rest = office();
    let proxied = "X-Forwarded-For: forged, 127.0.0.9\r\n";
    assert_eq!(rest.ask("GET", "/dav/docs/a.txt", "", "").0, 200);

    let (status, head, _) = rest.exchange("GET", "/dav/docs/a.txt", proxied, b"");
    assert!(status == 401 && head.contains("basic realm"), "{head}");
    rest.root.shell(&format!("never 22 curl -f --http1.0 -H 'Connection: close' http://{}/v1/status", rest.address));
    assert_eq!(rest.ask("GET", "/dav/docs/a.txt", &(user(&rest.root, "ann --role read") + proxied), "").0, 200);

    assert_eq!(rest.ask("GET", "/v1/status", &format!("{proxied}Authorization: Bearer guessed\r\n"), "").0, 401);
    let log = fs::read_to_string(rest.root.path("node.log")).unwrap();
    assert_eq!(log.matches("failed login").count(), 1, "{log}");
    assert!(log.contains("forwarded_for=\"127.0.0.9\"") && !log.contains("guessed"), "{log}");
}

#[test]
fn a_request_for_the_public_name_needs_a_token() {
    let rest = Service::start_with(TestRoot::new(), "--name files.example");
    rest.root.shell(&format!(
        r#"token=$(wizefs user add ann --role read)
        status() {{ curl -s --noproxy '*' -o reply -w '%{{http_code}}' "$@" http://{}/v1/status; }}
        test $(status) = 200
        test $(status -H 'Host: files.example') = 401
        test $(status -H 'Host: files.example' -H "Authorization: Bearer $token") = 200"#,
        rest.address
    ));
}

fn session_of(rest: &Service, who: &str) -> String {
    let post = |path, head, body: Value| {
        serde_json::from_str::<Value>(&rest.ask("POST", path, head, &body.to_string()).1).unwrap()
    };
    let ticket = post("/v1/sessions", who, json!({}));
    let session = post("/v1/sessions/open", "", json!({"ticket": ticket["ticket"]}));
    format!("Authorization: Bearer {}\r\n", session["token"].as_str().unwrap())
}

#[test]
fn a_token_and_its_session_follow_a_new_role_and_expire() {
    let root = office().root.with_clock();
    let started = root.shell("wizefs stop; wizefs node --listen 127.0.0.1:0 --json");
    let rest = Service { address: started.json()["node"]["rest"].as_str().unwrap().to_owned(), root };
    let ann = user(
        &rest.root,
        &format!("ann --role write --until {}", jiff::ZonedDateTime::now().date().tomorrow().unwrap()),
    );
    let session = session_of(&rest, &ann);
    let put = || [&ann, &session].map(|who| rest.ask("PUT", "/v1/buckets/docs/files/b", who, "x").0);
    assert_eq!(put(), [200, 200]);

    rest.root.run("user set ann --role read").expect(0);
    assert_eq!(put(), [403, 403]);

    // The client is the node's own account, which would need no token.
    rest.root.shell("truncate -s 260000 clock; wizefs user list | grep expired");
    assert_eq!(put(), [401, 401]);
    rest.root.shell("truncate -s 0 clock; wizefs user remove ann");
    assert_eq!(put()[0], 401);
}

#[test]
fn a_renewed_certificate_is_served_without_a_restart() {
    let rest = Service::start_with(TestRoot::new(), "--tls");
    rest.root.shell(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=renewed \
            -keyout root/tls/key.pem -out root/tls/cert.pem",
    );

    let connect = format!("openssl s_client -connect {} < /dev/null", rest.address);
    rest.root.wait_for("the new certificate", || rest.root.shell(&connect).stdout.contains("renewed"));
}
