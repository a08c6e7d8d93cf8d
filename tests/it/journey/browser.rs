//! The interface as a way in. `ui/test/person.mjs` presses its buttons in Chromium.

use super::office::{Bucket, Office, PASSPHRASE};
use super::ways::{Answer, Way, escaped};
use crate::root::TestRoot;
use serde_json::{Value, json};
use std::cell::RefCell;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use tempfile::TempDir;

pub(super) struct Browser {
    person: RefCell<(Child, BufReader<ChildStdout>)>,
    /// The home folder of Chromium.
    _home: TempDir,
}

impl Browser {
    /// `None`, with a message, if the packages of `ui/` are not installed.
    pub(super) fn start() -> Option<Browser> {
        let ui = Path::new(env!("CARGO_MANIFEST_DIR")).join("ui");
        if !ui.join("node_modules/playwright-core").is_dir() {
            skipped!("this test needs the packages of ui/, which ./start.sh test --all installs");
            return None;
        }
        let home = tempfile::tempdir().unwrap();
        let mut node = Command::new("node");
        node.arg(ui.join("test/person.mjs")).env("HOME", home.path()).env("WIZEFS_PICTURES", home.path());
        let mut child = node.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let answers = BufReader::new(child.stdout.take().unwrap());
        Some(Browser { person: RefCell::new((child, answers)), _home: home })
    }

    /// Open the interface of a machine, and do one step there.
    fn step(&self, office: &Office, machine: &TestRoot, step: &str, mut details: Value) -> Answer {
        details["link"] = machine.run("ui --print --json").expect(0).json()["url"].clone();
        details["step"] = step.into();
        details["bucket"] = office.name().into();
        details["passphrase"] = (office.bucket == Bucket::Encrypted).then_some(PASSPHRASE).into();
        let (child, answers) = &mut *self.person.borrow_mut();
        writeln!(child.stdin.as_mut().unwrap(), "{details}").unwrap();
        let mut line = String::new();
        answers.read_line(&mut line).unwrap();
        let refusal: Option<String> = serde_json::from_str(&line).unwrap_or_else(|_| panic!("failed: {details}"));
        refusal.map_or(Ok(()), Err)
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // Waiting closes its input, and then it closes Chromium.
        self.person.get_mut().0.wait().unwrap();
    }
}

impl Way for Browser {
    fn create(&self, office: &Office) -> Answer {
        let is_new = matches!(office.bucket, Bucket::Own | Bucket::Lz);
        self.step(office, office.home(), "create", json!({"isNew": is_new}))
    }

    fn unlock(&self, office: &Office, machine: &TestRoot) -> Answer {
        self.step(office, machine, "unlock", json!({}))
    }

    fn store(&self, office: &Office, path: &str, file: &Path) -> Answer {
        let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));
        let is_new_folder = !office.model().join(folder).exists();
        let details = json!({"folder": folder, "name": name, "isNewFolder": is_new_folder, "file": file});
        self.step(office, office.desk(), "store", details)
    }

    fn fetch(&self, office: &Office, path: &str, file: &Path) -> Answer {
        self.step(office, office.desk(), "fetch", json!({"path": escaped(path), "file": file}))
    }

    fn remove(&self, office: &Office, path: &str) -> Answer {
        self.step(office, office.desk(), "remove", json!({"path": escaped(path)}))
    }

    fn prove(&self, office: &Office, path: &str, proof: &Path) -> Answer {
        self.step(office, office.desk(), "prove", json!({"path": escaped(path), "file": proof}))
    }

    fn delete(&self, office: &Office, machine: &TestRoot) -> Answer {
        self.step(office, machine, "erase", json!({}))
    }
}
