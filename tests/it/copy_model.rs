//! Random work on a home reaches its copies in random batches, and the home is lost at a random moment.
//!
//! `WIZEFS_TEST_LOSSES` sets how often the home is lost.

use crate::cluster::{expect_one_history, expect_votes, joined};
use crate::crash::parameter;
use crate::load::Random;
use crate::random_tree::{RandomWork, Thing, Tree, tree_of};
use crate::root::TestRoot;
use crate::seed::seed;
use rustix::process::Signal;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::io;
use std::path::PathBuf;

fn content_of(thing: &Thing) -> Option<[u8; 32]> {
    if let Thing::File(_, hash) = thing { Some(*hash.as_bytes()) } else { None }
}

fn copy_on(root: &TestRoot) -> io::Result<Tree> {
    tree_of(&root.path("buckets/docs/data"))
}

struct Model {
    /// The home, and two copies.
    roots: Vec<TestRoot>,
    random: Random,
    /// Where the home has the files as its copies must have them.
    stored: PathBuf,
}

impl Model {
    fn work(&mut self) {
        let (root, names) = (&self.roots[0], &["a", "b", "c", "a.txt", "d"].map(OsStr::new));
        RandomWork { root, mount: &root.mnt("docs", ""), names, random: &mut self.random }.run(25);
    }

    #[track_caller]
    fn expect_complete_copies(&self) {
        self.roots[0].run_long("sync docs --copies 3").expect(0);
        let tree = tree_of(&self.stored).unwrap();
        self.roots[1..].iter().for_each(|root| assert_eq!(copy_on(root).unwrap(), tree));
    }

    /// Work while one copy follows, rests or is killed.
    fn deliver_in_batches(&mut self) {
        for _ in 0..4 {
            let (copy, trouble) = (1 + self.random.below(2) as usize, self.random.below(4));
            if trouble == 0 {
                // One fault at a time. A node that has just woken and lacks blocks can delay an election for longer than `sync` waits.
                expect_one_history(&Vec::from_iter(&self.roots));
                self.roots[copy].signal(Signal::STOP);
            }
            self.work();
            self.roots[0].run_long("sync docs").expect(0);
            self.work();
            match trouble {
                0 => self.roots[copy].signal(Signal::CONT),
                1 => {
                    self.roots[copy].kill_node();
                    self.roots[copy].run_long("node").expect(0);
                }
                2 => self.expect_complete_copies(),
                _ => {}
            }
        }
    }

    /// One copy learns of the last changes only when the home is gone, and the other one a moment before.
    fn lose_home(&mut self) {
        self.expect_complete_copies();
        let had: BTreeSet<_> = copy_on(&self.roots[1]).unwrap().values().filter_map(content_of).collect();
        self.roots[1].signal(Signal::STOP);
        self.work();
        self.work();
        self.roots[0].run_long("sync docs").expect(0);
        let tree = tree_of(&self.stored).unwrap();
        self.roots[0].kill_node();
        self.roots[1].signal(Signal::CONT);
        let is_due = |thing: &Thing| content_of(thing).is_none_or(|content| had.contains(&content));
        for root in &self.roots[1..] {
            root.wait_for("every content that the copy had and the tree names, and no other name", || {
                copy_on(root).is_ok_and(|copy| {
                    let has_all = tree.iter().all(|(path, thing)| !is_due(thing) || copy.get(path) == Some(thing));
                    has_all && copy.keys().all(|path| tree.contains_key(path))
                })
            });
        }
    }
}

fn run(kind: &str, options: &str, stored: &str) {
    let roots = or_skip!((0..3).map(|_| TestRoot::with_fuse()).collect::<Option<Vec<_>>>());
    let roots = joined(roots, &["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    fs::write(roots[0].outside().join("pass"), "correct horse battery staple\n").unwrap();
    roots[0].run_long(&format!("create docs {kind} {options}")).expect(0);
    let losses = parameter("WIZEFS_TEST_LOSSES");
    let random = Random::new(seed());
    let mut model = Model { stored: roots[0].path(stored), roots, random };
    for left in (0..=losses.unwrap_or(1)).rev() {
        model.roots[0].run_long(&format!("mount docs {options}")).expect(0);
        model.deliver_in_batches();
        if left > 0 {
            model.lose_home();
        }
    }
    model.expect_complete_copies();
    for root in &model.roots[1..] {
        root.run_long("verify docs").expect(0);
        root.wait_for("no spare content", || !root.path("buckets/docs/spare").exists());
    }
    model.roots[0].run_long("unmount docs").expect(0);
}

#[test]
#[ignore = "long"]
fn campaign_copies_of_a_plain_bucket_keep_what_the_tree_names() {
    run("", "", "buckets/docs/data");
}

#[test]
fn copies_of_an_lz_bucket_keep_what_the_tree_names() {
    run("--kind lz", "", "mnt/docs");
}

#[test]
#[ignore = "long"]
fn campaign_copies_of_an_encrypted_bucket_keep_what_the_tree_names() {
    run("--encrypt", "--passfile pass", "buckets/docs/data");
}
