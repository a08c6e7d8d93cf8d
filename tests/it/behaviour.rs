//! Runs `behaviour/__main__.py`, which compares what scripts see with the record of the last release.

use crate::places::{top, wizefs_bin};
use crate::root::TestRoot;
use std::process::Command;

fn python() -> Command {
    let mut python = Command::new("python3");
    python.current_dir(top().join("tests/it")).arg("-Bm");
    python
}

#[test]
fn scripts_see_what_they_saw_in_the_last_release() {
    let Some(root) = TestRoot::with_fuse() else { return };
    assert!(python().args(["behaviour", wizefs_bin()]).env("TMPDIR", root.outside()).status().unwrap().success());
}

#[test]
fn only_new_fields_and_named_corrections_pass() {
    assert!(python().args(["unittest", "behaviour.test_verdict"]).status().unwrap().success());
}
