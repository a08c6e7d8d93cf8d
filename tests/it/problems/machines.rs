//! When an unreachable machine becomes a problem.

use super::Office;
use jiff::{SignedDuration, Timestamp};
use std::fs;
use std::net::TcpListener;

#[test]
fn a_machine_that_has_joined_gets_time_to_start_its_node() {
    let office = Office::new();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    office.shell(&format!("never 8 join_other --listen {}", taken.local_addr().unwrap()));

    office.wait_for("both problems", || {
        let mut problems = office.problems();
        problems.retain(|problem| problem["code"] == "machine-down" || problem["code"] == "copy-incomplete");

        let ahead = fs::metadata(office.root.outside().join("clock")).unwrap().len();
        let now = Timestamp::now() + SignedDuration::from_secs(ahead.try_into().unwrap());
        for problem in &problems {
            let since: Timestamp = problem["since"].as_str().unwrap().parse().unwrap();
            assert!(now.duration_since(since) >= SignedDuration::from_secs(20), "at {now}: {problem}");
        }
        problems.len() == 2
    });
}

#[test]
fn a_node_that_has_heard_nobody_since_its_start_reports_that_at_once() {
    let office = Office::new();

    office.shell("join_other; wizefs stop; other stop; wizefs node");
    assert!(office.problem("machine-down", "lab").is_some(), "{:?}", office.problems());
}
