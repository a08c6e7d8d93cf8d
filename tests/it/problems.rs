//! The list of problems, its displays and its hooks. `table` has one row for each way to cause a problem.

mod checks;
mod hooks;
mod machines;
mod mass_changes;
mod table;

use crate::failing_disk::library;
use crate::root::{PATIENCE, Ran, TestRoot};
use crate::wait::wait_until;
use serde_json::Value;
use std::fs;
use std::time::Duration;

/// A running node with the file docs/a and a hook, and a second root. Both have a clock that the test can move.
struct Office {
    root: TestRoot,
    other: TestRoot,
}

impl Office {
    fn new() -> Office {
        let office = Office { root: TestRoot::new(), other: TestRoot::new() };
        library(&office.root, "wrong_clock.c");
        library(&office.root, "failing_disk.c");

        office.shell(
            r#"touch clock heard; wizefs node; wizefs verify --every 30
            wizefs create docs; echo first > a; wizefs put a docs
            wizefs notify 'test ! -e ../deaf && printenv WIZEFS_PROBLEM_JSON >> ../heard'"#,
        );
        office
    }

    /// Run a script with the functions of `problems/functions.sh`.
    #[track_caller]
    fn shell(&self, script: &str) -> Ran {
        let functions = include_str!("problems/functions.sh");
        self.root.shell(&format!("other_root='{}'\n{functions}{script}", self.other.path("").display()))
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.root.outside().join(path)).unwrap()
    }

    /// Wait for a condition, while the clock runs faster.
    #[track_caller]
    fn wait_for(&self, what: &str, mut is_so: impl FnMut() -> bool) {
        let mut steps_left = 60;

        wait_until(what, PATIENCE * 6, || {
            if steps_left > 0 {
                steps_left -= 1;
                self.root.move_clock(Duration::from_secs(5));
                // Some problems are a node that is off, or a worker that hangs.
                drop(self.root.run_due(Duration::from_secs(1)));
            }
            is_so()
        });
    }

    fn problems(&self) -> Vec<Value> {
        self.root.run("problems --json").json()["problems"].as_array().unwrap().clone()
    }

    fn problem(&self, code: &str, subject: &str) -> Option<Value> {
        self.problems().into_iter().find(|problem| problem["code"] == code && problem["subject"] == subject)
    }

    #[track_caller]
    fn wait_for_problem(&self, code: &str, subject: &str) -> Value {
        let mut found = None;
        self.wait_for(code, || {
            found = self.problem(code, subject);
            found.is_some()
        });

        let problem = found.unwrap();
        fs::write(self.root.outside().join("remedy"), problem["remedy"].as_str().unwrap()).unwrap();
        problem
    }

    /// The events that the hook has heard about a problem.
    fn events(&self, code: &str, subject: &str) -> Vec<String> {
        let mut events = Vec::new();
        for line in self.read("heard").split_inclusive('\n').filter(|line| line.ends_with('\n')) {
            let message: Value = serde_json::from_str(line).unwrap();
            if message["code"] == code && message["subject"] == subject {
                events.push(message["event"].as_str().unwrap().to_owned());
            }
        }
        events
    }
}
