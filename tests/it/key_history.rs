//! Keys and values are linearizable: requests to several nodes have the results that one after another would have, while a master is
//! killed.

use crate::agreement::{Finals, expect_agreement, master};
use crate::cluster::{expect_votes, machines};
use crate::crash::parameter;
use crate::load::Random;
use crate::pairs::keys;
use crate::rest::Service;
use crate::root::TestRoot;
use crate::seed::seed;
use std::collections::HashSet;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// Number of clients that work at the same time, and of keys that they use.
const CLIENTS: u64 = 5;
const KEYS: u64 = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Did {
    Write(u64),
    /// The value that was read, 0 if there was none.
    Read(u64),
}

/// A request for one key.
#[derive(Debug, Clone, Copy)]
struct Event {
    begin: u128,
    /// `u128::MAX` if there was no answer, so that the request may still have an effect at any later time.
    end: u128,
    did: Did,
}

/// Whether there is an order in which all events of one key make sense. Each value is written once.
fn is_linearizable(events: &[Event]) -> bool {
    let is_read = |value| events.iter().any(|event| event.did == Did::Read(value));
    // A write without an answer matters only if somebody has read its value.
    let matters = |event: &&Event| event.end < u128::MAX || matches!(event.did, Did::Write(value) if is_read(value));
    let events: Vec<&Event> = events.iter().filter(matters).collect();
    assert!(events.len() <= 128, "{} events do not fit in the set", events.len());
    // Which events have happened, and the value after them.
    let (mut waiting, mut seen) = (vec![(0_u128, 0)], HashSet::new());
    while let Some((happened, value)) = waiting.pop() {
        let left: Vec<usize> = (0..events.len()).filter(|at| happened & (1 << at) == 0).collect();
        let first_end = left.iter().map(|at| events[*at].end).min().unwrap_or(u128::MAX);
        if first_end == u128::MAX {
            return true;
        }
        for at in left.into_iter().filter(|at| events[*at].begin < first_end) {
            let next = match events[at].did {
                Did::Write(new) => new,
                Did::Read(found) if found == value => value,
                Did::Read(_) => continue,
            };
            let state = (happened | (1 << at), next);
            if seen.insert(state) {
                waiting.push(state);
            }
        }
    }
    false
}

#[test]
fn the_check_finds_histories_that_no_order_explains() {
    fn check(events: &[(u128, u128, Did)], expect: bool) {
        let events: Vec<Event> =
            events.iter().map(|(begin, end, did)| Event { begin: *begin, end: *end, did: *did }).collect();
        assert_eq!(is_linearizable(&events), expect, "{events:?}");
    }
    const NEVER: u128 = u128::MAX;
    check(&[(0, 1, Did::Write(1)), (2, 3, Did::Read(1))], true);
    check(&[(0, 1, Did::Write(1)), (2, 3, Did::Read(0))], false);
    check(&[(0, 4, Did::Write(1)), (2, 3, Did::Read(0))], true);
    check(&[(0, 9, Did::Write(1)), (2, 3, Did::Read(1)), (4, 5, Did::Read(0))], false);
    check(&[(0, 1, Did::Write(1)), (2, 3, Did::Write(2)), (4, 5, Did::Read(1))], false);
    check(&[(0, 3, Did::Write(1)), (2, 5, Did::Write(2)), (6, 7, Did::Read(1))], true);
    check(&[(0, 1, Did::Write(1)), (2, NEVER, Did::Write(2)), (4, 5, Did::Read(1)), (6, 7, Did::Read(2))], true);
    check(&[(0, 1, Did::Write(1)), (2, NEVER, Did::Write(2)), (4, 5, Did::Read(2)), (6, 7, Did::Read(1))], false);
}

/// Send a request to a node that may be killed meanwhile. None unless it succeeds.
fn ask(address: &str, method: &str, path: &str, body: &str) -> Option<String> {
    let exchange = || -> io::Result<String> {
        let mut stream = TcpStream::connect(address)?;
        let head = format!("{method} {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n");
        write!(stream, "{head}Content-Length: {}\r\n\r\n{body}", body.len())?;
        let mut reply = String::new();
        stream.read_to_string(&mut reply)?;
        Ok(reply)
    };
    let reply = exchange().ok()?;
    let (head, body) = reply.split_once("\r\n\r\n")?;
    head.starts_with("HTTP/1.1 200").then(|| body.to_owned())
}

/// Write or read a key, and return what happened. None for a read without an answer.
fn request(address: &str, key: u64, new: Option<u64>, begun: Instant) -> Option<Event> {
    let begin = begun.elapsed().as_nanos();
    let (end, did) = match new {
        Some(value) => {
            let reply = ask(address, "POST", "/key", &format!(r#"{{"k{key}": "{value}"}}"#));
            (reply.map_or(u128::MAX, |_| begun.elapsed().as_nanos()), Did::Write(value))
        }
        None => {
            let reply = ask(address, "GET", &format!("/key/k{key}?level=linearizable"), "")?;
            let text = reply.split('"').nth(3).unwrap();
            (begun.elapsed().as_nanos(), Did::Read(if text.is_empty() { 0 } else { text.parse().unwrap() }))
        }
    };
    Some(Event { begin, end, did })
}

#[test]
fn values_are_linearizable_while_masters_are_killed() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    let start = |root: TestRoot| {
        root.run_long("stop").expect(0);
        keys(root)
    };
    let services: Vec<Service> = roots.into_iter().map(start).collect();
    let all: Vec<&TestRoot> = services.iter().map(|service| &service.root).collect();
    let (seed, begun, done, value) = (seed(), Instant::now(), AtomicU64::new(0), AtomicU64::new(0));
    let history: Vec<Mutex<Vec<Event>>> = (0..KEYS).map(|_| Mutex::default()).collect();
    let rounds = parameter("WIZEFS_TEST_ROUNDS").unwrap_or(20).min(50);
    let client = |number: u64| {
        let mut random = Random::new(seed ^ number);
        for _ in 0..rounds {
            let (at, key) = (random.below(3) as usize, random.below(KEYS));
            let new = (random.below(2) == 0).then(|| value.fetch_add(1, Ordering::Relaxed) + 1);
            let event = request(&services[at].address, key, new, begun);
            history[key as usize].lock().unwrap().extend(event);
            done.fetch_add(1, Ordering::Relaxed);
        }
    };
    std::thread::scope(|scope| {
        for number in 0..CLIENTS {
            scope.spawn(move || client(number));
        }
        for part in [1, 2] {
            crate::agreement::eventually("requests", || done.load(Ordering::Relaxed) >= part * CLIENTS * rounds / 3);
            let killed = master(&all);
            all[killed].kill_node();
            all[killed].run(&format!("node --key-listen {}", services[killed].address)).expect(0);
        }
    });
    for events in history {
        let events = events.into_inner().unwrap();
        let answered = events.iter().filter(|event| event.end < u128::MAX).count();
        eprintln!("{answered} of {} requests were answered", events.len());
        assert!(answered > 10 && is_linearizable(&events), "no order explains {events:#?}");
    }
    expect_agreement(&all, &Finals::default());
}
