//! Random work on a home reaches its copies in random batches, and the home is lost at a random moment.
//!
//! `WIZEFS_TEST_LOSSES` sets how often the home is lost. Each run then makes new choices, unless `WIZEFS_TEST_SEED` repeats them.

use crate::cluster::{expect_votes, joined};
use crate::crash::{parameter, seed};
use crate::load::Random;
use crate::root::TestRoot;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use rustix::process::Signal;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

/// What is at a path, with its permission bits.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Thing {
    Folder(u32),
    File(u32, blake3::Hash),
    Link(PathBuf),
}

type Tree = BTreeMap<PathBuf, Thing>;

fn tree_of(top: &Path) -> io::Result<Tree> {
    let (mut tree, mut folders) = (Tree::new(), vec![top.to_owned()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            let found = path.symlink_metadata()?;
            let thing = match found.mode() & 0o7777 {
                _ if found.is_symlink() => Thing::Link(fs::read_link(&path)?),
                mode if found.is_dir() => Thing::Folder(mode),
                mode => Thing::File(mode, blake3::hash(&fs::read(&path)?)),
            };
            folders.extend(found.is_dir().then(|| path.clone()));
            tree.insert(path.strip_prefix(top).unwrap().to_owned(), thing);
        }
    }
    Ok(tree)
}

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
    /// A path with few possible names, so that changes meet.
    fn new_path(&mut self, folders: &[&PathBuf]) -> PathBuf {
        let folder = folders.get(self.random.below(folders.len() as u64 + 2) as usize);
        let name = ["a", "b", "c", "a.txt", "d"][self.random.below(5) as usize];
        folder.map_or_else(|| name.into(), |folder| folder.join(name))
    }

    fn bytes(&mut self) -> Vec<u8> {
        let size = if self.random.below(8) == 0 { 300_000 + self.random.below(99_999) } else { self.random.below(99) };
        let mut bytes = vec![0; size as usize];
        blake3::Hasher::new().update(&self.random.next().to_le_bytes()).finalize_xof().fill(&mut bytes);
        bytes
    }

    /// Make one change, which the file system may refuse.
    fn step(&mut self) -> io::Result<()> {
        let mount = self.roots[0].mnt("docs", "");
        let tree = tree_of(&mount)?;
        let folders: Vec<_> = tree.iter().filter(|(_, it)| matches!(it, Thing::Folder(_))).map(|it| it.0).collect();
        let new = mount.join(self.new_path(&folders));
        let pick = |random: &mut Random| {
            tree.keys().nth(random.below(tree.len() as u64 + 1) as usize).map(|it| mount.join(it))
        };
        let (Some(old), other) = (pick(&mut self.random), pick(&mut self.random)) else { return fs::create_dir(new) };
        let is_file = old.symlink_metadata()?.is_file();
        match self.random.below(16) {
            0..4 if !new.is_symlink() => fs::write(new, self.bytes()),
            4..6 => fs::create_dir(new),
            6..10 => fs::rename(old, new),
            10 => Ok(renameat_with(CWD, &old, CWD, other.unwrap_or(new), RenameFlags::EXCHANGE)?),
            11 => fs::remove_file(&old).or_else(|_| fs::remove_dir_all(&old)),
            12 if is_file => {
                let (at, bytes) = (self.random.below(old.metadata()?.len() + 1), self.random.next().to_le_bytes());
                fs::File::options().write(true).open(old)?.write_all_at(&bytes, at)
            }
            13 if !old.is_symlink() => {
                let modes = if is_file { [0o644, 0o600, 0o444] } else { [0o755, 0o700, 0o555] };
                fs::set_permissions(old, fs::Permissions::from_mode(modes[self.random.below(3) as usize]))
            }
            14 if is_file && new.symlink_metadata().is_err() => {
                if self.random.below(2) == 0 {
                    fs::hard_link(old, new)?
                } else {
                    fs::write(new, fs::read(old)?)?
                }
                // The second name is on the chain before the first one can go.
                self.roots[0].run_long("sync docs").expect(0);
                Ok(())
            }
            _ => symlink("a", new),
        }
    }

    fn work(&mut self) {
        for _ in 0..1 + self.random.below(25) {
            drop(self.step());
        }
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
    let Some(roots) = (0..3).map(|_| TestRoot::with_fuse()).collect::<Option<Vec<_>>>() else { return };
    let roots = joined(roots, &["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    fs::write(roots[0].outside().join("pass"), "correct horse battery staple\n").unwrap();
    roots[0].run_long(&format!("create docs {kind} {options}")).expect(0);
    let losses = parameter("WIZEFS_TEST_LOSSES");
    let random = Random::new(losses.map_or(1, |_| seed()));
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
fn copies_of_a_plain_bucket_keep_what_the_tree_names() {
    run("", "", "buckets/docs/data");
}

#[test]
fn copies_of_an_lz_bucket_keep_what_the_tree_names() {
    run("--kind lz", "", "mnt/docs");
}

#[test]
fn copies_of_an_encrypted_bucket_keep_what_the_tree_names() {
    run("--encrypt", "--passfile pass", "buckets/docs/data");
}
