//! Broken and hostile clients of the listener for strangers, and a host that lies.

use crate::boxes::{Three, each};
use crate::hostile_clients::{connect, flood_with_heads, status};
use crate::rest::Service;
use crate::root::TestRoot;
use sha2::{Digest, Sha256};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

const SEALED: &str = "age-encryption.org/v1\nbut nothing that opens";

fn bobs_box(three: &Three) -> String {
    let used = &three.bob.run("box list --json").expect(0).json()["used"];
    format!("/.well-known/wizefs/box/{}", used[0]["id"].as_str().unwrap())
}

/// The address for posting a letter, with a stamp as docs/FORMAT.md describes it.
fn stamped(host: &Service, path: &str, number: u8, size: usize) -> String {
    let letter = format!("{number:064}");
    let (_, offer) = host.ask("GET", &format!("{path}/stamp?letter={letter}&size=1"), "", "");
    let (challenge, id) = (offer.split('"').nth(3).unwrap(), path.rsplit('/').next().unwrap());
    let key = Sha256::digest(format!("wizefs stamp v1\0{challenge}{id}{letter}")).into();
    let fits = |stamp: &u64| matches!(blake3::keyed_hash(&key, &stamp.to_le_bytes()).as_bytes(), [0, 0, 0..16, ..]);
    format!("{path}?letter={letter}&size={size}&stamp={}", (0..u64::MAX).find(fits).unwrap())
}

#[test]
fn a_box_takes_only_stamped_sealed_letters_and_shows_them_only_to_its_owner() {
    let three = Three::new();
    let (host, path) = (&three.host, bobs_box(&three));
    let post = |to: &str, body: &str| {
        let (mut stream, length) = (connect(host), body.len());
        let request =
            format!("POST {to} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n{body}");
        stream.write_all(request.as_bytes()).unwrap();
        status(&mut stream).unwrap()
    };
    let good = stamped(host, &path, 1, SEALED.len());
    assert_eq!(post(good.split("&stamp").next().unwrap(), SEALED), 403);
    assert_eq!([post(&format!("{good}0"), SEALED), post(&good, SEALED), post(&good, SEALED)], [403, 200, 403]);
    for (number, size, body, expect) in
        [(2, 5, "plain", 400), (3, 30, SEALED, 400), (4, 99, SEALED, 400), (5, usize::MAX, "", 413)]
    {
        assert_eq!(post(&stamped(host, &path, number, size), body), expect, "{number}");
    }
    let letter = format!("/{:064}", 1);
    let odd = [
        "",
        &letter,
        "/box.json",
        "/../../wallets/default",
        "/%2e%2e%2f",
        "%00",
        "//",
        "/stamp?letter=..&size=1",
        "?size=-1",
    ];
    let others = [
        "/v1/status",
        "/v1/contacts",
        "/v1/boxes",
        "/dav/boxes/",
        "/.well-known/wizefs/box/",
        "/.well-known/wizefs/card",
    ];
    let id_as_secret = format!("Authorization: Bearer {}\r\n", path.rsplit('/').next().unwrap());
    for target in odd.map(|below| format!("{path}{below}")).into_iter().chain(others.map(str::to_owned)) {
        for (method, head) in
            ["GET", "DELETE", "PUT", "POST"].into_iter().flat_map(|one| [(one, ""), (one, &id_as_secret)])
        {
            let (status, body) = host.ask(method, &target, head, "");
            assert!((400..500).contains(&status) && !body.contains('/'), "{method} {target}: {status} {body}");
        }
    }
    assert_eq!(three.letters_for_bob(), 1);
    three.ann.run("chat bob hello").expect(0);
    assert_eq!(each(&three.bob, "ann", "text"), ["hello"]);
    assert_eq!(three.letters_for_bob(), 0, "junk does not stay");
}

#[test]
fn slow_bodies_and_floods_leave_the_boxes_working() {
    let three = Three::new();
    let (host, path) = (&three.host, bobs_box(&three));
    host.root.run("contact card").expect(0);
    let hold = |number| {
        let to = if number < 4 { stamped(host, &path, number, 99) } else { path.clone() };
        let request = format!("POST {to} HTTP/1.1\r\nHost: x\r\nContent-Length: 99\r\n\r\nage");
        let mut stream = connect(host);
        stream.write_all(&request.as_bytes()[..if number < 100 { request.len() } else { 20 }]).unwrap();
        stream
    };
    let held: Vec<_> = (0..140).map(hold).collect();
    flood_with_heads(host, "/.well-known/wizefs/card");
    three.ann.run("chat bob hello").expect(0);
    assert_eq!(each(&three.bob, "ann", "text"), ["hello"]);
    drop(held);
    assert_eq!(three.letters_for_bob(), 0);
    host.root.run("stop").expect(0);
    host.root.run("verify boxes").expect(0);
}

#[test]
fn a_host_that_lies_is_refused() {
    let (root, listener) = (TestRoot::new(), TcpListener::bind("127.0.0.1:0").unwrap());
    let line = format!("box use http://{}/#{:064}", listener.local_addr().unwrap(), 0);
    let climbing = format!("200 OK\r\n\r\n{{\"tag\":\"{:064}\",\"letters\":[{{\"letter\":\"../x\",\"size\":1}}]}}", 0);
    let replies = [
        (climbing, "malformed"),
        ("302 Found\r\nLocation: /elsewhere\r\n\r\n".to_owned(), "answers 302"),
        ("200 OK\r\n\r\n<html>".to_owned(), "not one of wizefs"),
        (format!("200 OK\r\n\r\n{}", " ".repeat(3 << 20)), "limit"),
    ];
    let sent = replies.clone();
    std::thread::spawn(move || {
        for ((reply, _), mut stream) in sent.iter().zip(listener.incoming().flatten()) {
            BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
            drop(stream.write_all(format!("HTTP/1.1 {reply}").as_bytes()));
        }
    });
    for (_, why) in replies {
        let refused = root.run(&line).expect(60);
        assert!(refused.stderr.contains(why), "{refused:?}");
    }
}
