//! The machines of a journey, its bucket, and a plain folder with what the bucket should contain.

use crate::cluster::{expect_votes, invite, status};
use crate::root::TestRoot;
use serde_json::Value;
use std::fs;
use std::path::PathBuf;

pub(super) const PASSPHRASE: &str = "four words are enough";
const LISTENERS: &str = "--listen 127.0.0.1:0 --grpc-listen 127.0.0.1:0";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Bucket {
    Own,
    InPlace,
    Lz,
    Encrypted,
}

/// Where the person works.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    Alone,
    /// At the home of the bucket, which is one of three machines.
    Home,
    /// At another of the three.
    OtherNode,
}

pub(super) struct Office {
    pub(super) bucket: Bucket,
    pub(super) place: Place,
    /// The home of the bucket comes first.
    pub(super) machines: Vec<TestRoot>,
}

impl Office {
    /// Start the nodes. `None`, with a message, if there is no /dev/fuse.
    pub(super) fn new(bucket: Bucket, place: Place) -> Option<Office> {
        let mut machines = vec![TestRoot::with_fuse()?];
        start(&machines[0]);
        if place != Place::Alone {
            for name in ["lab", "vault"] {
                let machine = TestRoot::new();
                machine.run_long(&format!("{} --as {name} {LISTENERS}", invite(&machines[0]))).expect(0);
                machines.push(machine);
            }
            expect_votes(&machines[0], 3);
        }
        for machine in &machines {
            fs::write(machine.outside().join("pass"), PASSPHRASE).unwrap();
        }
        Some(Office { bucket, place, machines })
    }

    pub(super) fn home(&self) -> &TestRoot {
        &self.machines[0]
    }

    /// The machine at which the person works.
    pub(super) fn desk(&self) -> &TestRoot {
        &self.machines[usize::from(self.place == Place::OtherNode)]
    }

    pub(super) fn name(&self) -> &'static str {
        if self.bucket == Bucket::Lz { "papers.zip" } else { "papers" }
    }

    /// The folder that the person had before wizefs.
    pub(super) fn papers(&self) -> PathBuf {
        self.home().outside().join("papers")
    }

    /// A plain folder, in which everything is done that is done in the bucket.
    pub(super) fn model(&self) -> PathBuf {
        self.home().outside().join("model")
    }

    /// The option that gives the passphrase, if the bucket has one.
    pub(super) fn pass(&self) -> &'static str {
        if self.bucket == Bucket::Encrypted { "--passfile pass" } else { "" }
    }

    /// What `status` says about the bucket.
    pub(super) fn state(&self, machine: &TestRoot) -> Value {
        let buckets = status(machine)["buckets"].as_array().unwrap().clone();
        buckets.into_iter().find(|bucket| bucket["origin"] == self.name()).unwrap_or_default()
    }

    #[track_caller]
    pub(super) fn mountpoint(&self, machine: &TestRoot) -> PathBuf {
        let state = self.state(machine);
        assert_eq!(state["state"], "mounted", "{state}");
        state["mountpoint"].as_str().unwrap().into()
    }

    /// Where a machine stores the files: a folder with them, or with their archive.
    pub(super) fn stored(&self, machine: &TestRoot) -> PathBuf {
        let is_home = machine.outside() == self.home().outside();
        if is_home && self.bucket == Bucket::InPlace {
            self.papers()
        } else {
            machine.path("buckets").join(self.name())
        }
    }

    /// Run a script in the mount at home, and in the model.
    #[track_caller]
    pub(super) fn work(&self, script: &str) {
        for folder in [self.mountpoint(self.home()), self.model()] {
            self.home().shell(&format!("cd '{}'\n{script}", folder.display()));
        }
    }

    /// Wait until everything is final, and on all machines.
    #[track_caller]
    pub(super) fn sync(&self) {
        let copies = if self.place == Place::Alone { "" } else { "--copies 3" };
        self.home().run_long(&format!("sync {} --strict {copies}", self.name())).expect(0);
    }

    /// Check that every machine has what is recorded, and that the mounts show what the model has.
    #[track_caller]
    pub(super) fn expect_all_files(&self) {
        self.sync();
        for machine in &self.machines {
            machine.run_long(&format!("verify {}", self.name())).expect(0);
        }
        for machine in [self.home(), self.desk()] {
            self.expect_as_model(&self.mountpoint(machine));
        }
    }

    /// Compare names, types, permission bits, targets of links, and contents.
    #[track_caller]
    pub(super) fn expect_as_model(&self, folder: &std::path::Path) {
        self.home().shell(&format!(
            "list() {{ (cd \"$1\"; find . -mindepth 1 -printf '%p %y %m %l\\n' | sort); }}
            diff <(list model) <(list '{0}'); diff -r --no-dereference model '{0}'",
            folder.display()
        ));
    }
}

/// Start the node, as a login does.
#[track_caller]
pub(super) fn start(machine: &TestRoot) {
    machine.run_long(&format!("node {LISTENERS}")).expect(0);
}

#[track_caller]
pub(super) fn stop(machine: &TestRoot) {
    machine.run_long("stop").expect(0);
    machine.expect_no_node();
}

/// The address of `rest` or `grpc`, which is another one after each start.
pub(super) fn address(machine: &TestRoot, service: &str) -> String {
    status(machine)["node"][service].as_str().unwrap().to_owned()
}
