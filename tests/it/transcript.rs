//! What people type on three machines that share one history: they invite, join, read, lose a machine and go on.

use crate::agreement::{Finals, eventually, expect_agreement};
use crate::cluster::expect_votes;
use crate::curl::curl;
use crate::places::wizefs_bin;
use crate::root::{Ran, TestRoot, finish_within};
use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

/// The longest that a command may take on a busy machine.
const PATIENCE: Duration = Duration::from_secs(300);

/// Type a line into a shell of a machine.
fn typed(root: &TestRoot, line: &str) -> Ran {
    let programs = Path::new(wizefs_bin()).parent().unwrap();
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    // The shell has the environment of a command in this root.
    let environment = root.command(&["version"]);
    let mut shell = std::process::Command::new("sh");
    shell.envs(environment.get_envs().filter_map(|(name, value)| Some((name, value?))));
    shell.env("PATH", path).env("WIZEFS_PEER_LISTEN", "127.0.0.1:0").env("WIZEFS_KEY_LISTEN", "127.0.0.1:0");
    shell.args(["-c", line]).current_dir(root.outside());
    finish_within(PATIENCE, shell.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap())
}

/// Count the signatures of machines in a proof. The first one is that of the log.
fn cosignatures(root: &TestRoot) -> usize {
    let proof = fs::read_to_string(root.outside().join("a.tlog-proof")).unwrap();
    proof.lines().filter(|line| line.starts_with("\u{2014} wizefs.invalid/")).count() - 1
}

#[test]
fn three_machines_share_a_history_and_one_burns_down() {
    let office = or_skip!(TestRoot::with_fuse());
    let (lab, vault) = (TestRoot::new(), TestRoot::new());
    typed(&office, "wizefs create docs").expect(0);
    typed(&office, "echo report >a.pdf && wizefs put a.pdf docs").expect(0);
    for (machine, name) in [(&lab, "lab"), (&vault, "vault")] {
        let line = typed(&office, "wizefs invite").expect(0).stdout;
        // Here, all machines have the same host name.
        typed(machine, &format!("{} --as {name}", line.trim())).expect(0);
    }
    expect_votes(&office, 3);
    typed(&lab, "wizefs mount docs").expect(0);
    assert_eq!(fs::read_to_string(lab.mnt("docs", "a.pdf")).unwrap(), "report\n");
    assert!(fs::write(lab.mnt("docs", "b.pdf"), "more").is_err(), "it is changed on office");
    typed(&lab, "wizefs proof docs/a.pdf -o a.tlog-proof").expect(0);
    assert!(cosignatures(&lab) >= 2, "a majority has signed it");
    let log = typed(&lab, "wizefs log docs/a.pdf").expect(0).stdout;
    let author = typed(&lab, "wizefs log docs/a.pdf --json").expect(0).json()["node"].clone();
    assert!(log.contains(author.as_str().unwrap()), "{log}");
    // office burns down
    office.kill_node();
    fs::remove_dir_all(office.path("")).unwrap();
    typed(&lab, "wizefs hand docs lab --force").expect(0);
    fs::write(lab.mnt("docs", "b.pdf"), "more").unwrap();
    eventually("the change to be final", || typed(&lab, "wizefs sync").code == 0);
    assert_eq!(typed(&lab, "wizefs get a.pdf docs -").expect(0).stdout, "report\n");
    typed(&vault, "wizefs proof docs/a.pdf -o a.tlog-proof").expect(0);
    assert!(cosignatures(&vault) >= 2, "a majority has signed it");
    for (machine, value) in [(&lab, "batman"), (&vault, "robin")] {
        let keys = machine.run("status --json").expect(0).json()["node"]["keys"].as_str().unwrap().to_owned();
        let run = |line: &str| curl(machine.outside(), &[(11_000, &keys)], line);
        assert_eq!(run(&format!(r#"curl -XPOST localhost:11000/key -d '{{"user1": "{value}"}}'"#)), "");
        assert_eq!(run("curl -XGET localhost:11000/key/user1"), format!(r#"{{"user1":"{value}"}}"#));
    }
    // office will not come back, so nobody waits for its copies.
    typed(&lab, &format!("wizefs leave {}", author.as_str().unwrap())).expect(0);
    expect_agreement(&[&lab, &vault], &Finals::default());
}
