//! Random work with kills and power cuts, also during erasures and sweeps: each content that was final comes back.
//!
//! A power cut is a kill after which the packs lose what was not synced, while the ledger keeps all that it has written. That is the
//! worst case for the packs. `WIZEFS_TEST_SEED` repeats the choices of a run, `WIZEFS_TEST_LOAD_KILLS` changes the number of kills.

use crate::crash::parameter;
use crate::failing_disk::library;
use crate::load::Random;
use crate::root::{Ran, TestRoot, finish};
use crate::seed::seed;
use crate::versions_kept::{Version, packs, random, state, with_docs};
use crate::wait::pause;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{Read, Write};
use std::os::unix::fs::FileExt;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::Duration;

/// Run a command without a node, and kill it before this step of its work on the packs.
pub(crate) fn killed_at(root: &TestRoot, step: u64, line: &str) -> Ran {
    let mut command = root.command(&line.split(' ').collect::<Vec<_>>());
    finish(command.env("LD_PRELOAD", library(root, "watched_packs.c")).env("STEP", step.to_string()).spawn().unwrap())
}

struct Campaign {
    root: TestRoot,
    random: Random,
    library: PathBuf,
    mountpoint: PathBuf,
    /// The hash of each file at each `sync`, by block and path.
    synced: BTreeMap<(u64, String), blake3::Hash>,
    /// The puts that were not final at a power cut, and lost their content.
    lost: BTreeSet<String>,
}

impl Campaign {
    /// Run a command whose node notes the syncs of packs.
    #[track_caller]
    fn run_watched(&self, line: &str) -> Ran {
        let mut command = self.root.command(&line.split_whitespace().collect::<Vec<_>>());
        command.env("LD_PRELOAD", &self.library).env("SYNCED", self.root.outside().join("synced"));
        finish(command.spawn().unwrap()).expect(0)
    }

    /// Change a file of `keep`, and overwrite `junk`.
    fn change(&mut self) {
        let [path, other] = [(); 2].map(|()| self.mountpoint.join(format!("keep/{}", self.random.below(5))));
        let most = [100, 20_000, 400_000][self.random.below(3) as usize];
        let bytes = random(self.random.next(), self.random.below(most) as usize);
        match (self.random.below(6), fs::metadata(&path)) {
            (0, Ok(_)) => fs::rename(&path, other).unwrap(),
            (1, Ok(_)) => fs::remove_file(&path).unwrap(),
            (2 | 3, Ok(file)) => {
                let at = self.random.below(file.len() + 1);
                File::options().write(true).open(&path).unwrap().write_all_at(&bytes, at).unwrap();
            }
            _ => fs::write(&path, bytes).unwrap(),
        }
        fs::write(self.mountpoint.join("junk"), random(self.random.next(), 50_000)).unwrap();
    }

    fn sync(&mut self) {
        let block = self.root.run_long("sync --json").expect(0).json()["height"].as_u64().unwrap();
        for file in fs::read_dir(self.mountpoint.join("keep")).unwrap().map(Result::unwrap) {
            let path = format!("keep/{}", file.file_name().display());
            self.synced.insert((block, path), blake3::hash(&fs::read(file.path()).unwrap()));
        }
    }

    /// Work, and kill the node. Returns a block that was final.
    fn work_and_kill(&mut self) -> u64 {
        for _ in 0..3 {
            self.sync();
            (0..=self.random.below(4)).for_each(|_| self.change());
        }
        let mut erasure = self.root.start("forget --content docs/junk -y");
        for _ in 0..self.random.below(6) {
            pause(Duration::from_millis(self.random.below(80)));
            self.change();
        }
        let block = self.root.run("status --json").expect(0).json()["ledger"]["height"].as_u64().unwrap();
        // Otherwise the command could become the next node.
        erasure.kill().unwrap();
        self.root.kill_node();
        finish(erasure);
        block
    }

    fn cut_power(&mut self) {
        let log = fs::read_to_string(self.root.outside().join("synced")).unwrap();
        for pack in packs(&self.root) {
            let lengths = log.lines().filter_map(|line| line.strip_suffix(pack.to_str()?)?.trim().parse().ok());
            let synced: u64 = lengths.max().unwrap_or(0);
            let file = File::options().write(true).open(&pack).unwrap();
            let length = file.metadata().unwrap().len();
            file.set_len(synced + self.random.below(2) * self.random.below(length - synced + 1)).unwrap();
            if self.random.below(2) == 0 {
                file.set_len(length).unwrap();
            }
        }
    }

    /// The content of a path at a moment. `None` if it is not kept.
    fn get(&self, path: &str, at: &str) -> Option<Vec<u8>> {
        let mut node = UnixStream::connect(self.root.path("node.sock")).unwrap();
        write!(node, "GET /v1/buckets/docs/files/{path}?at={at} HTTP/1.0\r\nHost: localhost\r\n\r\n").unwrap();
        let mut reply = Vec::new();
        node.read_to_end(&mut reply).unwrap();
        let body = reply.split_off(reply.windows(4).position(|part| part == b"\r\n\r\n").unwrap() + 4);
        match &reply[9..12] {
            b"200" => Some(body),
            b"410" => None,
            _ => panic!("{path} at {at}: {}", String::from_utf8_lossy(&body)),
        }
    }

    /// Each content that was put into `keep` after the block `from` comes back, unless the power was cut before it was final.
    fn expect_puts(&mut self, from: u64, cut_after: Option<u64>) {
        let log = self.root.run_long("log docs -n 1000000 --json").expect(0).json_lines();
        let is_content = |line: &Value| line["blake3"].is_string() && line["path"] != "wizefs.key";
        let is_wanted = |line: &&Value| is_content(line) && line["block"].as_u64() > Some(from);
        for put in log.iter().filter(is_wanted) {
            let (path, txid) = (put["path"].as_str().unwrap(), put["txid"].as_str().unwrap());
            match self.get(path, txid) {
                Some(content) => assert_eq!(put["size"], content.len(), "{put}"),
                None if cut_after.is_some_and(|cut| put["block"].as_u64() > Some(cut)) => {
                    self.lost.insert(txid.to_owned());
                }
                // The contents of `junk` are erased.
                None => assert!(self.lost.contains(txid) || path == "junk", "not kept: {put}"),
            }
        }
    }
}

fn campaign(create: &str, mountpoint: &str, mount: &str) {
    let root = or_skip!(TestRoot::with_fuse().map(|_| TestRoot::new()));
    root.shell("mkdir folder place; echo first > folder/junk; echo correct horse battery staple > pass");
    let mut campaign = Campaign {
        random: Random::new(seed()),
        library: library(&root, "watched_packs.c"),
        mountpoint: root.outside().join(mountpoint),
        synced: BTreeMap::new(),
        lost: BTreeSet::new(),
        root,
    };
    let mount = format!("mount docs {mount}");
    campaign.run_watched(&format!("create docs {create}"));
    campaign.run_watched(&mount);
    fs::create_dir(campaign.mountpoint.join("keep")).unwrap();
    campaign.change();
    let mut checked = 0;
    for kill in 0..parameter("WIZEFS_TEST_LOAD_KILLS").unwrap_or(3) {
        let block = campaign.work_and_kill();
        let cut_after = (kill % 2 == 0).then(|| campaign.cut_power()).map(|()| block);
        campaign.run_watched(&mount);
        campaign.sync();
        assert_eq!(state(&campaign.root, "docs")["not_kept"], 0, "kill {kill}");
        campaign.expect_puts(checked, cut_after);
        checked = block;
    }
    campaign.expect_puts(0, None);
    for ((block, path), hash) in &campaign.synced {
        let content = campaign.get(path, &block.to_string());
        assert_eq!(content.map(|content| blake3::hash(&content)), Some(*hash), "{path} after block {block}");
    }
    // A power cut may take a content that was pending and already overwritten.
    let verified = campaign.root.run_long("verify docs --versions");
    let is_named = |count| verified.stdout.contains(&format!("but it lacks {count} earlier version"));
    let is_explained = verified.code == 14 && (1..=campaign.lost.len()).any(is_named);
    assert!(verified.code == 0 || is_explained, "{verified:?}, and the power cuts took {:?}", campaign.lost);
}

#[test]
fn in_an_own_folder() {
    campaign("", "place", "place");
}

#[test]
fn in_an_adopted_folder() {
    campaign("--from folder", "place", "place");
}

#[test]
fn in_a_folder_that_is_mounted_in_place() {
    campaign("--from folder", "folder", "--in-place");
}

#[test]
fn in_an_archive() {
    campaign("--kind lz", "place", "place");
}

#[test]
fn in_an_encrypted_bucket() {
    campaign("--encrypt --passfile pass", "place", "place --passfile pass");
}

#[test]
#[ignore = "long"]
fn campaign_a_sweep_that_is_killed_at_any_step_loses_nothing_that_stays() {
    let root = with_docs("");
    for step in 1.. {
        root.run("bucket versions docs --days 30 --space 64M --yes").expect(0);
        let dropped = Version::put(&root, "docs/a", 3 * step, 600_000);
        let newest = Version::put(&root, "docs/a", 3 * step + 1, 100_000);
        let present = Version::put(&root, "docs/a", 3 * step + 2, 100_000);
        let ran = killed_at(&root, step, "bucket versions docs --days 0 --space 500K --yes");
        assert!(newest.get(&root) == 0 && present.is_kept(&root), "step {step}");
        assert!(matches!((ran.code, dropped.get(&root)), (137, 0 | 14) | (0, 14)), "step {step}: {ran:?}");
        root.run("verify docs --versions").expect(0);
        if ran.code == 0 {
            return assert!(step > 3, "only {step} steps");
        }
    }
}
