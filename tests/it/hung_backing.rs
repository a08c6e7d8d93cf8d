//! A backing that hangs: the node still answers, reports which program waits for what, and continues when the backing does.

use crate::root::{TestRoot, finish};
use rustix::process::Signal;
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

#[test]
fn a_request_that_is_not_answered_is_reported_and_answered_in_the_end() {
    let below = or_skip!(TestRoot::with_fuse());
    let root = TestRoot::new();
    // The bucket is in a mount of another node, which is stopped.
    below.run("create deep --mount").expect(0);
    let tree = below.mnt("deep", "tree");
    fs::create_dir(&tree).unwrap();
    fs::write(tree.join("file"), "content").unwrap();
    below.run("sync").expect(0);
    root.run_args(&["create", "docs", "--from", tree.to_str().unwrap()]).expect(0);
    root.run("mount docs root/mnt/docs").expect(0);
    assert_eq!(fs::read_to_string(root.mnt("docs", "file")).unwrap(), "content");
    let problem = || root.run("status --json").expect(0).json()["node"]["problem"].clone();
    assert_eq!(problem(), serde_json::Value::Null);

    below.signal(Signal::STOP);
    let mut waiting = Command::new("touch").arg(root.mnt("docs", "new")).stderr(Stdio::piped()).spawn().unwrap();
    root.wait_for("the node to tell", || problem().as_str().is_some_and(|text| text.contains("has not been answered")));
    let text = problem().as_str().unwrap().to_owned();
    assert!(text.contains(&format!("process {}", waiting.id())) && text.starts_with("docs: "), "{text}");
    assert!(waiting.try_wait().unwrap().is_none());
    below.signal(Signal::CONT);
    assert!(waiting.wait().unwrap().success(), "it has its answer");
    root.wait_for("the problem to be gone", || problem().is_null());
    assert!(root.mnt("docs", "new").exists());
    root.run("sync").expect(0);
    root.run("verify docs").expect(0);
    root.run("unmount docs").expect(0);
    below.run("unmount deep").expect(0);
}

#[test]
fn a_command_says_that_its_node_is_stopped_and_continues_with_it() {
    let root = TestRoot::new();
    root.run("node").expect(0);
    root.signal(Signal::STOP);
    let mut waiting = root.start("status");
    let mut said = String::new();
    BufReader::new(waiting.stderr.take().unwrap()).read_line(&mut said).unwrap();
    root.signal(Signal::CONT);
    assert!(
        said.contains("stopped") && said.contains(&format!("pid {}", root.node().unwrap().as_raw_nonzero())),
        "{said}"
    );
    finish(waiting).expect(0);
    root.run("stop").expect(0);
}

/// A program that is interrupted by a timer, like those written in Go.
const INTERRUPTED: &str = "
import os, signal, sys
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.0003, 0.0003)
for i in range(3000):
    with open(f'{sys.argv[1]}/{i % 100}', 'w') as file: file.write('x')
signal.setitimer(signal.ITIMER_REAL, 0)
";

#[test]
#[ignore = "long"]
fn campaign_signals_of_a_program_are_no_errors_of_the_node() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs --mount").expect(0);
    let done = Command::new("python3").args(["-c", INTERRUPTED]).arg(root.mnt("docs", "")).status().unwrap();
    assert!(done.success());
    let log = fs::read_to_string(root.path("node.log")).unwrap();
    let errors: Vec<_> = log.lines().filter(|line| line.contains("ERROR")).collect();
    assert!(errors.is_empty(), "{} errors, the first: {}", errors.len(), errors[0]);
    root.run("unmount docs").expect(0);
}
