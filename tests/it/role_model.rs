//! Random changes of role in a cluster. No version is lost, nothing erased returns, and only readers get a private bucket.
//!
//! `WIZEFS_TEST_LOSSES` sets how often each kind of change happens under Raft.

use crate::agreement::eventually;
use crate::cluster::{expect_votes, invite};
use crate::crash::parameter;
use crate::load::Random;
use crate::role_changes::named;
use crate::root::TestRoot;
use crate::seed::seed;
use crate::stake::{Consortium, NAMES, request, requested, stakes};
use std::collections::BTreeSet;

struct Version {
    file: String,
    /// Random, so that the packs store it as it is.
    content: String,
    block: u64,
    is_erased: bool,
    /// Only a machine that is gone was allowed to have it.
    is_gone: bool,
}

struct Model {
    roots: Vec<TestRoot>,
    is_staked: bool,
    random: Random,
    home: usize,
    /// The machines that have been the home or a reader since they joined.
    may_have: [bool; 4],
    /// Whether copies were dropped, which only a mount brings back.
    are_copies_dropped: bool,
    versions: Vec<Version>,
}

impl Model {
    fn other(&mut self) -> usize {
        let count = self.roots.len();
        (self.home + 1 + self.random.below(count as u64 - 1) as usize) % count
    }

    /// Let the machines agree until a request is decided. One whose agreement is not wanted refuses.
    fn decide(&self, id: &str, absent: Option<usize>) {
        let mut present = (0..self.roots.len()).filter(|at| Some(*at) != absent);
        let is_decided = present.any(|at| {
            let ran = self.roots[at].run_long(&format!("agree {id} -y --json"));
            ran.code == 0 && ran.json()["is_done"] == true
        });
        assert!(is_decided, "{id}");
    }

    /// Replace a machine that is no longer a node by an empty one.
    fn refill(&mut self, old: usize) {
        self.roots[old] = TestRoot::new();
        self.may_have[old] = false;
        let home = &self.roots[self.home];
        let new = &self.roots[old];
        let join = format!("{} --as {}", invite(home), NAMES[old]);

        if !self.is_staked {
            home.shell("eventually wizefs mine");
            new.run_long(&join).expect(0);
            return self.roots.iter().for_each(|root| expect_votes(root, 3));
        }

        self.decide(&requested(new.run_long(&join)), Some(old));
        new.run_long(&join).expect(0);
        assert!(self.roots.iter().any(|root| root.run_long(&format!("send default {} 1000", NAMES[old])).code == 0));
        new.shell("eventually wizefs stake 1000");
        self.decide(&request(new, "1000"), None);
        assert_eq!(stakes(new, "weight"), serde_json::json!([1000, 1000, 1000, 1000]), "nobody is slashed");
    }

    fn take_over(&self, old: usize) {
        let line = format!("hand docs {} --force", NAMES[self.home]);
        if self.is_staked {
            self.decide(&requested(self.roots[self.home].run_long(&line)), Some(old));
        }
        self.roots[self.home].shell(&format!("eventually wizefs {line}"));
    }

    fn save(&mut self) {
        let file = format!("f{}", self.random.below(2));
        let content = format!("{:016x}", self.random.next());
        let home = &self.roots[self.home];
        home.shell(&format!("printf {content} > {file}; eventually wizefs put {file} docs"));
        let block = home.run_long("sync --json").expect(0).json()["height"].as_u64().unwrap();
        self.versions.push(Version { file, content, block, is_erased: false, is_gone: false });
    }

    fn name_reader(&mut self) -> usize {
        let reader = self.other();
        self.may_have[reader] = true;
        self.roots[self.home].run_long(&format!("bucket readers docs {}", NAMES[reader])).expect(0);
        if self.is_staked || self.are_copies_dropped {
            self.roots[reader].shell("eventually wizefs mount docs; wizefs unmount docs");
        }
        self.roots[self.home].shell("eventually wizefs sync --copies 2");
        reader
    }

    fn hand(&mut self) {
        let new = self.other();
        self.hand_to(new);
    }

    fn hand_to(&mut self, new: usize) {
        self.may_have[new] = true;
        let hand = || self.roots[self.home].run_long(&format!("hand docs {}", NAMES[new]));
        if self.is_staked {
            self.roots[new].run_long(&format!("agree {} -y", requested(hand()))).expect(0);
        }
        hand().expect(0);
        self.home = new;
        self.roots[new].shell("eventually wizefs sync docs --copies 2");
    }

    /// A reader gets nothing that was replaced before it was named, and under stake the old home does not return.
    fn give_up_withheld_versions(&mut self) {
        let mut files: BTreeSet<&str> = BTreeSet::new();
        for Version { file, block, is_gone, .. } in self.versions.iter_mut().rev() {
            let is_replaced = !files.insert(file);
            if is_replaced {
                *is_gone |= self.roots[self.home].run_long(&format!("get {file} docs - --at {block}")).code != 0;
            }
        }
    }

    fn fail_over(&mut self) {
        let new = self.name_reader();
        let old = std::mem::replace(&mut self.home, new);
        if self.is_staked {
            self.give_up_withheld_versions();
        }
        self.roots[old].kill_node();
        if self.is_staked {
            self.decide(&requested(self.roots[new].run_long(&format!("leave {} -y", NAMES[old]))), Some(old));
        }
        self.take_over(old);
        self.save();

        if self.is_staked {
            return self.refill(old);
        }
        self.roots[old].run_long("node").expect(0);
        self.roots[new].shell("eventually wizefs sync --copies 2");
    }

    /// Only the home erases, so the other machines could bring the file back.
    fn erase(&mut self) {
        let file = self.versions.last().unwrap().file.clone();
        self.roots[self.home].shell(&format!(
            "wizefs remove {file} docs; wizefs sync; wizefs forget -y --content docs/{file}; wizefs repair docs"
        ));
        self.versions.iter_mut().filter(|version| version.file == file).for_each(|version| version.is_erased = true);
        self.expect_versions();

        for root in self.roots.iter().filter(|root| root.path("buckets/docs").exists()) {
            if !std::ptr::eq(root, &self.roots[self.home]) {
                let mut ran = root.run_long("delete docs --copy -y");
                if self.is_staked && ran.stderr.contains("no longer a reader") {
                    ran = root.run_long("delete docs --copy -y --force");
                }
                ran.expect(0);
            }
        }
        self.are_copies_dropped = true;
    }

    /// The home leaves as soon as it may, and an empty machine takes its place.
    fn replace(&mut self) {
        let old = self.home;
        if self.roots[old].run_long("leave -y").code == 0 {
            let other = self.other();
            let readers = self.roots[other].run_long("bucket readers docs").expect(0).stdout;
            self.home = NAMES.iter().position(|name| readers.contains(name)).unwrap();
            self.take_over(old);
        } else {
            self.hand();
            self.roots[old].run_long("leave -y").expect(0);
        }

        self.refill(old);
    }

    /// One machine roams. The others continue while it sleeps, and it becomes the home when it is back.
    fn roam(&mut self) {
        let laptop = self.name_reader();
        let mark = |option: &str| format!("eventually wizefs nodes {} {option}", NAMES[laptop]);
        self.roots[laptop].shell(&mark("--roaming"));
        if !self.is_staked {
            expect_votes(&self.roots[self.home], 1);
        }
        self.roots[laptop].kill_node();
        self.save();

        self.roots[laptop].run_long("node").expect(0);
        self.hand_to(laptop);
        self.save();
        self.roots[laptop].shell(&mark("--always-on"));
        if !self.is_staked {
            self.roots.iter().for_each(|root| expect_votes(root, 3));
        }
    }

    fn expect_versions(&self) {
        for Version { file, content, block, is_erased, is_gone } in &self.versions {
            let read = || self.roots[self.home].run_long(&format!("get {file} docs - --at {block}"));
            if *is_erased {
                read().expect(14);
            } else if !is_gone {
                eventually(&format!("{file} of block {block}"), || read().stdout == *content);
            }
        }
    }

    fn expect_no_leak(&self) {
        for (root, may_have) in self.roots.iter().zip(self.may_have) {
            let barred = self.versions.iter().filter(|version| version.is_erased || !may_have);
            let patterns: String = barred.map(|version| format!(" -e {}", version.content)).collect();
            if !patterns.is_empty() {
                assert_eq!(root.try_shell(1, &format!("grep -rls{patterns} root")).stdout, "");
            }
        }
    }
}

#[test]
fn random_changes_of_role_lose_nothing_and_leak_nothing() {
    or_skip!(TestRoot::with_fuse());
    run(named(["office", "lab", "vault"]).into(), false, parameter("WIZEFS_TEST_LOSSES").unwrap_or(1).min(10));
}

#[test]
#[ignore = "long"]
fn campaign_the_same_holds_under_stake_and_nobody_is_slashed() {
    or_skip!(TestRoot::with_fuse());
    let roots = Consortium::new().roots;
    roots[0].shell("for node in lab vault court; do wizefs send default $node 2000; done");
    run(roots.into(), true, 1);
}

fn run(roots: Vec<TestRoot>, is_staked: bool, rounds: u64) {
    let may_have = [true, false, false, false];
    let random = Random::new(seed());
    let mut model =
        Model { roots, is_staked, random, home: 0, may_have, are_copies_dropped: false, versions: Vec::new() };
    model.roots[0].shell("wizefs create docs --copies 1; wizefs bucket readers docs --none");

    let mut steps: Vec<u8> = (0..rounds).flat_map(|_| 0..6).collect();
    while !steps.is_empty() {
        model.save();
        model.save();
        let step = steps.swap_remove(model.random.below(steps.len() as u64) as usize);
        println!("step {step} with the home {}", NAMES[model.home]);
        match step {
            0 => _ = model.name_reader(),
            1 => model.hand(),
            2 => model.fail_over(),
            3 => model.erase(),
            4 => model.roam(),
            _ => model.replace(),
        }
        model.expect_versions();
        model.expect_no_leak();
    }
}
