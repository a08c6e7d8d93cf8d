//! Keys and values, with the requests of the original description.

use crate::cluster::{expect_votes, machines};
use crate::rest::Service;
use crate::root::TestRoot;

/// Use the separate service for keys and values.
pub(crate) fn keys(root: TestRoot) -> Service {
    let rest = Service::start_with(root, "--key-listen 127.0.0.1:0");
    let status = rest.root.run("status --json").expect(0).json();
    Service { address: status["node"]["keys"].as_str().unwrap().to_owned(), ..rest }
}

#[test]
fn the_requests_of_hraftd_work_on_a_single_machine() {
    let keys = keys(TestRoot::new());
    assert!(keys.root.run("node --key-listen off").expect(8).stderr.contains("already running"));
    keys.check("POST", "/key", r#"{"user1": "batman"}"#, (200, ""));
    keys.check("GET", "/key/user1", "", (200, r#"{"user1":"batman"}"#));
    keys.check("GET", "/key/nobody", "", (200, r#"{"nobody":""}"#));
    keys.check("GET", "/key", "", (400, r#"{"":""}"#));
    keys.check("POST", "/key", r#"{"a": "1", "b": "2"}"#, (200, ""));
    keys.check("GET", "/key/b?level=linearizable", "", (200, r#"{"b":"2"}"#));
    for path in ["/key/", "/key/a"] {
        let pair = format!(r#"{{"b":"{path}"}}"#);
        keys.check("POST", path, &pair, (200, ""));
        keys.check("GET", "/key/b", "", (200, &pair));
    }
    keys.check("GET", "/key/a", "", (200, r#"{"a":"1"}"#));
    keys.check("DELETE", "/key/user1", "", (200, ""));
    keys.check("GET", "/key/user1", "", (200, r#"{"user1":""}"#));
    keys.check("GET", "/check", "", (200, r#"{"check":"true"}"#));
    assert_eq!(keys.ask("POST", "/key", "", r#"{"a": 1}"#).0, 400);
    let (status, refused) = keys.ask("POST", "/join", "", r#"{"addr": "127.0.0.1:1", "id": "x"}"#);
    assert!(status == 403 && refused.contains("wizefs invite"), "{refused}");
    // This value is longer than one transaction may be.
    let long = "0123456789".repeat(50_000);
    keys.check("POST", "/key", &format!(r#"{{"long": "{long}"}}"#), (200, ""));
    keys.check("GET", "/key/long", "", (200, &format!(r#"{{"long":"{long}"}}"#)));
    assert_eq!(keys.ask("POST", "/key", "", &format!(r#"{{"longer": "{}"}}"#, "0".repeat((1 << 20) + 1))).0, 400);
    keys.root.run("stop").expect(0);
    assert_eq!(keys.root.run_long("integrity --json").expect(0).json()["ok"], true);
}

#[test]
fn each_of_many_clients_at_once_gets_its_own_result() {
    let keys = &keys(TestRoot::new());
    std::thread::scope(|scope| {
        for client in 0..16 {
            scope.spawn(move || {
                for round in 0..4 {
                    let pair = format!(r#"{{"k{client}":"{round}"}}"#);
                    keys.check("POST", "/key", &pair, (200, ""));
                    assert_eq!(keys.ask("POST", "/key", "", r#"{"": "no key"}"#).0, 400);
                    keys.check("GET", &format!("/key/k{client}"), "", (200, &pair));
                }
            });
        }
    });
}

#[test]
fn a_value_is_set_on_any_machine_and_read_on_all_of_them() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    let services: Vec<Service> = roots
        .into_iter()
        .map(|root| {
            root.run("stop").expect(0);
            keys(root)
        })
        .collect();
    for (number, service) in services.iter().enumerate() {
        let (key, value) = (format!("k{number}"), format!("v{number}"));
        service
            .root
            .wait_for("a majority", || service.ask("POST", "/key", "", &format!(r#"{{"{key}": "{value}"}}"#)).0 == 200);
        for other in &services {
            let expect = format!(r#"{{"{key}":"{value}"}}"#);
            other.check("GET", &format!("/key/{key}?level=linearizable"), "", (200, &expect));
        }
    }
}
