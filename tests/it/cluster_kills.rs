//! Each node of a chain is killed in turn while programs copy folders into the mounts of all nodes.
//!
//! `WIZEFS_TEST_ROUNDS` changes the number of kills, and `WIZEFS_TEST_SEED` repeats the choices of a run.

use crate::agreement::{Finals, eventually, expect_agreement};
use crate::cluster::{expect_votes, joined};
use crate::crash::parameter;
use crate::fold::walk;
use crate::load::Random;
use crate::root::TestRoot;
use crate::seed::seed;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// The nodes, each with a bucket of this name.
const NAMES: [&str; 3] = ["office", "lab", "vault"];
/// Number of files in the folder that is copied.
pub(crate) const FILES: usize = 40;

pub(crate) fn make_tree(tree: &Path, random: &mut Random) {
    for number in 0..FILES {
        let folder = tree.join(format!("{}/{}", number % 5, number % 3));
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join(format!("file{number}")), vec![number as u8; random.below(20_000) as usize]).unwrap();
    }
}

pub(crate) fn copy(tree: &Path, to: &Path) -> Child {
    Command::new("cp").arg("-r").args([tree, to]).stderr(Stdio::null()).spawn().unwrap()
}

pub(crate) fn count(folder: &Path) -> usize {
    let found = Command::new("find").arg(folder).args(["-type", "f"]).stderr(Stdio::null()).output().unwrap();
    found.stdout.iter().filter(|byte| **byte == b'\n').count()
}

#[test]
fn each_node_is_killed_in_turn_while_folders_are_copied_to_all() {
    let office = or_skip!(TestRoot::with_fuse());
    let mut random = Random::new(seed());
    let roots = joined(vec![office, TestRoot::new(), TestRoot::new()], &NAMES);
    expect_votes(&roots[0], 3);
    let tree = roots[0].outside().join("tree");
    make_tree(&tree, &mut random);
    for (root, bucket) in roots.iter().zip(NAMES) {
        root.run_long(&format!("create {bucket} --mount")).expect(0);
    }
    let (mut finals, mut whole) = (Finals::default(), Vec::new());
    for round in 0..parameter("WIZEFS_TEST_ROUNDS").unwrap_or(3) {
        let (victim, folder) = (round as usize % 3, format!("round{round}"));
        let copies: Vec<Child> =
            roots.iter().zip(NAMES).map(|(root, bucket)| copy(&tree, &root.mnt(bucket, &folder))).collect();
        let enough = random.below(FILES as u64) as usize;
        let arrived = roots[victim].path(format!("buckets/{}/data/{folder}", NAMES[victim]));
        eventually("the copy to get on", || count(&arrived) >= enough);
        roots[victim].kill_node();
        for (at, mut copy) in copies.into_iter().enumerate() {
            let is_whole = copy.wait().unwrap().success();
            assert!(is_whole || at == victim, "round {round}: the node {} refused a file", NAMES[at]);
            whole.extend(is_whole.then(|| format!("buckets/{}/data/{folder}", NAMES[at])).map(|path| (at, path)));
        }
        for (_, root) in roots.iter().enumerate().filter(|(at, _)| *at != victim) {
            eventually("two of three nodes to go on", || root.run_long("sync").code == 0);
            finals.notice(root);
        }
        roots[victim].run_long(&format!("mount {}", NAMES[victim])).expect(0);
        eprintln!("round {round}: {} was killed after {enough} files", NAMES[victim]);
    }
    let source = walk(&tree);
    for (at, path) in whole {
        assert!(walk(&roots[at].path(&path)) == source, "{path} is not what was copied");
    }
    for (root, bucket) in roots.iter().zip(NAMES) {
        eventually("everything to be final", || root.run_long("sync").code == 0);
        root.expect_log_is_backing(bucket);
    }
    expect_agreement(&roots.iter().collect::<Vec<_>>(), &finals);
}
