//! `notify` and `heartbeat`.

use super::Office;
use crate::rest::Service;
use crate::root::TestRoot;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};

#[test]
fn a_problem_keeps_its_start_over_a_restart_and_is_repeated_weekly() {
    let office = Office::new();
    let hears = |events: &[&str]| office.wait_for("the hook", || office.events("checks-off", "") == events);

    office.shell("wizefs verify --every 0");
    let before = office.wait_for_problem("checks-off", "");
    hears(&["began"]);

    office.shell("wizefs stop; pass_days 8; wizefs node");
    assert_eq!(office.problem("checks-off", ""), Some(before));
    hears(&["began", "continues"]);

    office.shell("acknowledge; wizefs stop; wizefs node; wizefs problems");
    hears(&["began", "continues", "acknowledged"]);
}

#[test]
fn a_message_is_data_and_never_shell_text() {
    let office = Office::new();
    office.shell(
        r#"wizefs notify 'cat >> ../heard; printf %s $WIZEFS_PROBLEM_SUMMARY >> ../heard; echo end >> ../heard'
        touch root/wallets/$'$(touch hit)`touch hit`\'";touch hit;\nBcc: x'"#,
    );

    office.wait_for("the hook", || office.read("heard").ends_with("end\n"));
    office.shell("grep -F '$(touch hit)' heard; never 1 grep ^Bcc heard; test ! -e root/hit");
}

#[test]
fn a_token_cannot_read_or_set_the_hooks() {
    let service = Service::start(TestRoot::new());
    for (method, path) in [("GET", "/v1/alerts"), ("PATCH", "/v1/alerts"), ("POST", "/v1/alerts/notify")] {
        let token = service.root.run(&format!("user add {method}")).expect(0).stdout;
        let head = format!("Authorization: Bearer {}\r\n", token.trim());
        assert_eq!(service.ask("GET", "/v1/problems", &head, "").0, 200);
        let body = if method == "PATCH" { r#"{"notify":"true"}"# } else { "" };
        assert_eq!(service.ask(method, path, &head, body).0, 403, "{method}");
    }
}

/// The address of a monitoring service, and the first line of each request to it.
fn monitor() -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let (sender, requests) = channel();

    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let head: Vec<String> =
                BufReader::new(&stream).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
            sender.send(head[0].clone()).unwrap();
            stream.write_all(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n").unwrap();
        }
    });
    (address, requests)
}

#[test]
fn the_heartbeat_is_sent_only_while_all_is_well() {
    let office = Office::new();
    let (address, requests) = monitor();

    office.shell(&format!("wizefs verify --every 0; wizefs heartbeat http://{address}/secret"));
    for weeks in 1..=3 {
        office.wait_for("the hook", || office.events("checks-off", "").len() >= weeks);
        office.shell("wizefs notify --test; pass_days 8");
    }
    assert!(requests.try_recv().is_err());

    office.shell("wizefs verify --every 30");
    office.wait_for("a heartbeat", || requests.try_recv().is_ok_and(|line| line == "GET /secret HTTP/1.1"));
    office.shell("never 1 grep secret root/node.log");
}

#[test]
fn a_node_with_a_hook_outlasts_its_mounts_and_is_missed() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "wizefs create docs --mount; wizefs notify true; wizefs unmount docs; wizefs problems
        wizefs stop; never 1 wizefs problems > listed; grep 'no node runs' listed",
    );
}

#[test]
fn new_damage_after_a_partial_repair_is_announced() {
    let office = Office::new();
    office.shell("touch root/buckets/docs/data/{b,c,d}; never 26 wizefs verify");
    office.wait_for("the hook", || office.events("files-differ", "docs") == ["began"]);

    office.shell("rm root/buckets/docs/data/{b,c}; never 26 wizefs verify; never 1 wizefs problems");
    office.shell("rm root/buckets/docs/data/a; never 26 wizefs verify");
    office.wait_for("the hook", || office.events("files-differ", "docs") == ["began", "began"]);
}

#[test]
fn a_second_crash_is_announced_too() {
    let office = Office::new();
    for crashes in 1..=2 {
        office.root.kill_node();
        office.shell("wizefs node");
        office.wait_for("the message", || office.events("unclean-stop", "") == vec!["began"; crashes]);
    }
}

#[test]
fn a_node_that_cannot_start_says_so_once() {
    let office = Office::new();
    office.shell("wizefs stop; mv root/ledger/CURRENT .; for attempt in 1 2; do never 26 wizefs node --fg; done");
    assert_eq!(office.events("unreadable", ""), ["began"]);

    office.shell("mv CURRENT root/ledger; wizefs node");
    office.wait_for("the end", || office.events("unreadable", "") == ["began", "ended"]);
}

#[test]
fn a_failed_start_is_announced_once_even_if_that_cannot_be_noted_in_the_root() {
    let office = Office::new();
    office.shell(
        "wizefs stop; mv root/ledger/CURRENT .; export TMPDIR=$PWD FAILING_PATH=/root/; echo write 28 > failing
        for attempt in 1 2; do if wizefs node --fg; then exit 1; fi; done; ls wizefs-failed-start-*; rm failing",
    );
    assert_eq!(office.events("unreadable", ""), ["began"]);
}

#[test]
fn a_start_that_fails_for_a_setting_is_announced() {
    for mistake in ["echo '{,}' > root/node.conf", "echo no-such-account >> root/users"] {
        let office = Office::new();
        office.shell(&format!("wizefs stop; {mistake}; never 21 wizefs node --fg"));
        assert_eq!(office.events("unreadable", ""), ["began"], "{mistake}");
    }
}

#[test]
fn alert_settings_that_are_damaged_at_a_start_are_announced() {
    let office = Office::new();
    office.shell("wizefs stop; echo '{' > root/alerts.conf; wizefs node");
    office.wait_for("the message", || office.events("unreadable", "alerts") == ["began"]);

    office.shell("wizefs stop; mv root/ledger/CURRENT .; never 26 wizefs node --fg");
    assert_eq!(office.events("unreadable", ""), ["began"]);
}

#[test]
fn a_removed_command_leaves_no_copy() {
    Office::new().shell(
        "wizefs notify 'true secret-word'; grep -r secret-word root/alerts.conf.last-valid
        wizefs stop; rm root/alerts.conf; wizefs node; never 1 grep -r -D skip secret-word root",
    );
}

#[test]
fn lost_settings_come_back_or_are_announced() {
    let office = Office::new();
    office.shell("add_store; wizefs stop; rm root/wizedb.conf root/offsite/settings; wizefs node; wizefs verify docs; pass_days 1");
    office.wait_for_problem("backup-failed", "");
    office.shell("wizefs offsite add store --recovery root/offsite/recovery; wizefs sync --offsite");
}
