//! Checks that the nodes of a chain agree: blocks, transactions, tiles and checkpoints, byte by byte, and the files of all buckets.

use crate::cluster::{nodes, put, status};
use crate::fold::walk;
use crate::root::TestRoot;
use crate::wait::wait_until;
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::ops::ControlFlow;
use std::time::Duration;
use wizefs_ledger::Block;
use wizefs_ledger::store::rocks::RocksStore;
use wizefs_ledger::store::{Column, Direction, Read};

/// The longest that nodes may need to agree, on a machine that does other work too.
const LONG: Duration = Duration::from_secs(180);

/// Repeat the check until it succeeds, longer than [`TestRoot::wait_for`] does.
#[track_caller]
pub(crate) fn eventually(what: &str, is_so: impl FnMut() -> bool) {
    wait_until(what, LONG, is_so);
}

/// The place of the master among these nodes, all of which must answer.
#[track_caller]
pub(crate) fn master(roots: &[&TestRoot]) -> usize {
    let mut found = None;
    let leads = |root: &&TestRoot| nodes(root).iter().any(|node| node["own"] == true && node["role"] == "master");
    eventually("a master", || {
        found = roots.iter().position(leads);
        found.is_some()
    });
    found.unwrap()
}

/// Store a file, and wait until it is final.
#[track_caller]
pub(crate) fn put_finally(root: &TestRoot, bucket: &str, name: &str) {
    put(root, bucket, name).expect(0);
    eventually("the file to be final", || root.run_long("sync").code == 0);
}

/// Blocks that were final on some node at some time: their hashes, by height.
#[derive(Debug, Default)]
pub(crate) struct Finals(BTreeMap<u64, String>);

impl Finals {
    /// Remember the last block of a node. Another block that was final at this height is an error.
    #[track_caller]
    pub(crate) fn notice(&mut self, root: &TestRoot) {
        let ledger = &status(root)["ledger"];
        let (height, hash) = (ledger["height"].as_u64().unwrap(), ledger["head"].as_str().unwrap().to_owned());
        let known = self.0.entry(height).or_insert_with(|| hash.clone());
        assert_eq!(*known, hash, "two blocks were final at height {height}");
    }
}

/// End all faults first. Then this waits until the nodes have one history and all files, stops them, and compares what they stored.
#[track_caller]
pub(crate) fn expect_agreement(roots: &[&TestRoot], finals: &Finals) {
    for root in roots {
        eventually("all changes to be final", || root.run_long("sync").code == 0);
    }
    eventually("one history on all nodes", || {
        let ledgers: Vec<Value> = roots.iter().map(|root| status(root)["ledger"].clone()).collect();
        ledgers.iter().all(|ledger| ledger["head"] == ledgers[0]["head"] && ledger["pending"] == 0)
    });
    for root in roots {
        eventually("all copies to have all files", || has_all_copies(root));
    }
    assert_eq!(differing_copies(roots), None, "copies of a bucket differ");
    for root in roots {
        eventually("all files to match the chain", || root.run_long("verify").code == 0);
    }
    for root in roots {
        let checked = root.run_long("integrity --json").expect(0).json();
        assert_eq!((&checked["ok"], &checked["problems"]), (&true.into(), &serde_json::json!([])));
    }
    for root in roots {
        root.run_long("stop").expect(0);
        root.expect_no_node();
    }
    let first = rows(roots[0]);
    for root in &roots[1..] {
        let other = rows(root);
        let differing = first.iter().find(|(key, value)| other.get(*key) != Some(*value));
        assert_eq!((first.len(), differing), (other.len(), None), "the nodes' ledgers differ");
    }
    for (height, hash) in &finals.0 {
        let found = &first[&("Blocks".to_owned(), height.to_be_bytes().to_vec())];
        let block = Block::from_bytes(found).unwrap();
        assert_eq!(block.hash().to_string(), *hash, "block {height} was final and is another one now");
    }
}

/// Everything in a node's ledger that belongs to the chain, by column and key.
fn rows(root: &TestRoot) -> BTreeMap<(String, Vec<u8>), Vec<u8>> {
    let store = RocksStore::open_existing(&root.path("ledger")).unwrap();
    let mut rows = BTreeMap::new();
    for column in Column::ALL.into_iter().filter(|column| !matches!(column, Column::Mempool | Column::Local)) {
        let mut keep = |key: &[u8], value: &[u8]| {
            // The number of the first pending transaction is this node's own, and so is the choice of signatures for a block.
            if column != Column::Meta || key != b"pending" && !key.starts_with(b"certificate") {
                rows.insert((format!("{column:?}"), key.to_vec()), value.to_vec());
            }
            ControlFlow::Continue(())
        };
        store.scan(column, b"", Direction::Forward, &mut keep).unwrap();
    }
    rows
}

/// Whether every machine that must have the files of this node's buckets has them.
fn has_all_copies(root: &TestRoot) -> bool {
    let buckets = fs::read_dir(root.path("buckets")).into_iter().flatten().map(Result::unwrap);
    buckets.map(|bucket| bucket.file_name().into_string().unwrap()).all(|bucket| {
        let copies = root.run_long(&format!("bucket copies {bucket} --json")).expect(0).json();
        copies["nodes"].as_array().unwrap().iter().all(|node| node["complete"] == true)
    })
}

/// The name of a bucket of which two copies differ.
fn differing_copies(roots: &[&TestRoot]) -> Option<OsString> {
    let mut known = BTreeMap::new();
    for root in roots {
        let buckets = fs::read_dir(root.path("buckets")).into_iter().flatten().map(Result::unwrap);
        // An adopted folder is elsewhere on its home, and was compared with the chain.
        for bucket in buckets.filter(|bucket| bucket.path().join("data").exists()) {
            let files = walk(&bucket.path().join("data"));
            let first = known.entry(bucket.file_name()).or_insert_with(|| files.clone());
            if *first != files {
                return Some(bucket.file_name());
            }
        }
    }
    None
}
