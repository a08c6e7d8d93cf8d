//! Each moment of a random history is restored, and each restore is undone, in every kind of bucket.
//!
//! `WIZEFS_TEST_SEED` chooses another history.

use crate::load::Random;
use crate::random_tree::{RandomWork, Tree, tree_of};
use crate::root::TestRoot;
use crate::seed::seed;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

const MOMENTS: usize = 7;

/// Work in the mount, and return each moment with its tree.
fn history(root: &TestRoot, mount: &Path, random: &mut Random) -> Vec<(u64, Tree)> {
    let long = "long ".repeat(45);
    let names = [OsStr::new("a"), OsStr::new("b"), OsStr::new("a.txt"), OsStr::from_bytes(b"\xff'"), OsStr::new(&long)];
    let moment = |_| {
        RandomWork { root, mount, names: &names, random }.run(50);
        (root.run_long("sync --json").expect(0).json()["height"].as_u64().unwrap(), tree_of(mount).unwrap())
    };
    (0..MOMENTS).map(moment).collect()
}

/// `begin` creates the bucket `name`, and mounts it at `place`. Each `case` has its own history.
fn restores_and_undoes_each_moment(name: &str, case: u64, begin: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&format!("mkdir place tree; echo correct horse > pass; {begin}"));
    let mount = root.outside().join("place");
    let mut random = Random::new(seed() * case);
    let moments = history(&root, &mount, &mut random);
    assert!(moments.iter().any(|(_, tree)| tree.len() > 5), "{moments:?}");
    // Returns the block of the undo.
    let restore = |block: u64, tree: &Tree| {
        let result = root.run_long(&format!("restore {name} --at {block} --delete --json")).expect(0).json();
        assert_eq!(tree_of(&mount).unwrap(), *tree, "{result}");
        assert_eq!([&result["newer"], &result["lost"], &result["not_undone"]], [0; 3], "{result}");
        result["undo"].as_u64()
    };
    for (block, tree) in &moments {
        let before = tree_of(&mount).unwrap();
        let undo = restore(*block, tree);
        assert_eq!(undo.is_none(), before == *tree);
        assert_eq!(restore(*block, tree), None, "nothing is left to do");
        root.run_long(&format!("verify {name}")).expect(0);
        undo.map(|undo| restore(undo, &before));

        let out = format!("out-{}", random.next());
        root.run_long(&format!("restore {name} --at {block} --to {out}")).expect(0);
        assert_eq!(tree_of(&root.outside().join(out)).unwrap(), *tree);
        // The next restore begins at another tree.
        let (block, tree) = &moments[random.below(MOMENTS as u64) as usize];
        restore(*block, tree);
    }
    root.run_long(&format!("verify {name}")).expect(0);
    root.run_long(&format!("unmount {name}")).expect(0);
}

#[test]
fn in_a_plain_bucket() {
    restores_and_undoes_each_moment("docs", 1, "wizefs create docs; wizefs mount docs place");
}

#[test]
fn in_an_adopted_folder() {
    restores_and_undoes_each_moment(
        "docs",
        2,
        "echo old > tree/a; wizefs create docs --from tree; wizefs mount docs place",
    );
}

#[test]
fn in_a_folder_that_is_mounted_in_place() {
    let begin = "echo old > place/a; wizefs create docs --from place; wizefs mount docs --in-place";
    restores_and_undoes_each_moment("docs", 3, begin);
}

#[test]
fn in_an_encrypted_bucket() {
    let begin = "wizefs create docs --encrypt --passfile pass; wizefs mount docs place --passfile pass";
    restores_and_undoes_each_moment("docs", 4, begin);
}

#[test]
fn in_an_lz_bucket() {
    restores_and_undoes_each_moment("docs.zip", 5, "wizefs create docs.zip; wizefs mount docs.zip place");
}
