//! A root that an earlier version wrote opens completely: nothing is lost, and everything that it recorded is still true.
//!
//! `tests/data/README.md` describes the roots.

mod history;
mod migrating;
mod settings;

use crate::cluster::nodes;
use crate::partitions::Network;
use crate::root::TestRoot;
use crate::share::shell;
use crate::sites::Sites;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use std::process::Command;

const BUCKETS: [&str; 4] = ["docs", "work", "photos", "notes.zip"];
/// The roots in the archives that have several.
const NAMES: [&str; 7] = ["ann", "bob", "office", "lab", "vault", "court", "branch"];

/// Unpack an archive around `root`, and make its folder `name` the root. The configuration is changed from `written_in` to there.
fn unpack(root: &TestRoot, archive: &str, written_in: &str, name: &str) {
    let archive = format!("{}/tests/data/{archive}.tar.zst", env!("CARGO_MANIFEST_DIR"));
    let mut unpack = Command::new("bsdtar");
    // The reserve of each ledger is 64 MiB of zeros, which `-S` does not write.
    unpack.args(["--strip-components", "1", "-xpSf", &archive]).current_dir(root.outside());
    let folder = written_in.strip_prefix("/var/tmp/").unwrap();
    for other in NAMES.iter().filter(|other| **other != name) {
        unpack.arg(format!("--exclude={folder}/{other}"));
    }
    assert!(unpack.status().unwrap().success());
    fs::rename(root.outside().join(name), root.path("")).unwrap();
    let configured =
        fs::read_dir(root.path("buckets")).unwrap().map(|bucket| bucket.unwrap().path().join("wizefs.conf"));
    // A machine without buckets lacks the first, and one that has guarded no mountpoint the second.
    let others = ["wizedb.conf", "mounts.json"].map(|file| root.path(file));
    for path in configured.chain(others.into_iter().filter(|path| path.exists())) {
        relocate(root, &path, written_in, name);
    }
}

/// Replace the absolute paths in a configuration file by those of the test.
fn relocate(root: &TestRoot, file: &Path, written_in: &str, name: &str) {
    let text = fs::read_to_string(file).unwrap();
    assert!(text.contains(written_in), "{text}");
    let text = text.replace(&format!("{written_in}/{name}"), &format!("{written_in}/root"));
    fs::write(file, text.replace(written_in, root.outside().to_str().unwrap())).unwrap();
}

/// The ports of the machines are on their chain, so they need a private network.
fn loopback_network() -> Option<Network> {
    match Network::new() {
        Ok(network) => {
            network.ip("link set lo up");
            Some(network)
        }
        Err(e) => {
            skipped!("this test needs a network namespace: {e}");
            None
        }
    }
}

/// The root that this commit left after a crash.
pub(crate) fn crashed(commit: &str) -> Option<TestRoot> {
    let root = TestRoot::with_fuse()?;
    unpack(&root, &format!("root-{commit}"), "/var/tmp/wizefs-compat", "root");
    Some(root)
}

/// The oldest root, in a temporary folder.
pub(crate) fn unpacked() -> Option<TestRoot> {
    crashed("c4bf21e")
}

/// Fill `root` with one of the five roots of this commit.
fn named(root: TestRoot, commit: &str, name: &str) -> TestRoot {
    unpack(&root, &format!("roots-{commit}"), "/var/tmp/wizefs-parts", name);
    root
}

/// What the old version printed.
fn said(root: &TestRoot, name: &str) -> Vec<Value> {
    let text = fs::read_to_string(root.outside().join("said").join(name)).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Whether everything in `old` is in `new`: fields may be added, none is removed or changed.
fn holds(old: &Value, new: &Value) -> bool {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            old.iter().all(|(name, value)| new.get(name).is_some_and(|new| holds(value, new)))
        }
        _ => old == new,
    }
}

/// The log of each bucket begins with the old log. Returns what follows, as bucket, path and cause.
#[track_caller]
fn expect_logs(root: &TestRoot) -> Vec<(String, String, String)> {
    let mut newer = Vec::new();
    for bucket in BUCKETS {
        let old = said(root, &format!("log.{bucket}"));
        let new = root.run(&format!("log {bucket} --json")).expect(0).json_lines();
        assert!(old.len() > 3 && new.len() >= old.len(), "{bucket}: {new:#?}");
        let (added, kept) = new.split_at(new.len() - old.len());
        for (old, new) in old.iter().zip(kept) {
            assert!(holds(old, new), "{bucket}: {old} is now {new}");
        }
        let text = |line: &Value, field: &str| line[field].as_str().unwrap_or_default().to_owned();
        newer.extend(added.iter().map(|line| (bucket.to_owned(), text(line, "path"), text(line, "cause"))));
    }
    newer
}

/// Every file that was listed is still listed in the same way.
#[track_caller]
fn expect_lists(root: &TestRoot) {
    for bucket in BUCKETS {
        let new = root.run(&format!("list {bucket} --json")).expect(0).json();
        let entry = |path: &Value| new["entries"].as_array().unwrap().iter().find(|entry| entry["path"] == *path);
        let old = said(root, &format!("list.{bucket}")).remove(0);
        for old in old["entries"].as_array().unwrap() {
            let mut old = old.clone();
            if old["kind"] == "directory" {
                // Its size depends on the disk, and includes what was written later.
                for field in ["size", "modified", "block"] {
                    old.as_object_mut().unwrap().remove(field);
                }
            }
            let new = entry(&old["path"]);
            assert!(new.is_some_and(|new| holds(&old, new)), "{bucket}: {old} is now {new:?}");
        }
    }
}

/// The chain is the same but longer, and keys and coins are the same.
#[track_caller]
fn expect_chain(root: &TestRoot) {
    let (old, new) = (said(root, "status").remove(0), root.run("status --json").expect(0).json());
    for field in ["chain", "vkey", "witnessed_root"] {
        assert_eq!(new["ledger"][field], old["ledger"][field]);
    }
    assert!(new["ledger"]["transactions"].as_u64() > old["ledger"]["transactions"].as_u64(), "{new}");
    let tip = root.run(&format!("block {} --json", old["ledger"]["height"])).expect(0).json();
    assert_eq!(tip["hash"], old["ledger"]["head"]);

    let (mut old, new) = (said(root, "wallets").remove(0), root.run("wallet list --json").expect(0).json());
    for (old, new) in old["wallets"].as_array_mut().unwrap().iter_mut().zip(new["wallets"].as_array().unwrap()) {
        if old["name"] == "default" {
            // This wallet gets a reward for each block.
            let rewards = new["balance"].as_u64().unwrap() - old["balance"].as_u64().unwrap();
            assert_eq!(rewards % 10, 0);
            old["balance"] = new["balance"].clone();
        }
        assert!(holds(old, new), "{old} is now {new}");
    }
}

/// An old proof, an old proof of the state and an old checkpoint are valid for the present log.
#[track_caller]
fn expect_proofs(root: &TestRoot) {
    let vkey = said(root, "status")[0]["ledger"]["vkey"].as_str().unwrap().to_owned();
    fs::write(root.outside().join("keys"), vkey).unwrap();
    let verified = root.run("verify said/v --proof said/v.tlog-proof --policy keys --json").expect(0).json();
    assert_eq!((&verified["signer"], &verified["state"]["standing"]), (&json!("trusted"), &json!("current")));
    let checkpoint = fs::read_to_string(root.outside().join("said/checkpoint")).unwrap();
    let size: u64 = checkpoint.lines().nth(1).unwrap().parse().unwrap();
    let grown = root.run("witness -o said/checkpoint --json").expect(0).json();
    assert_eq!(grown["since"], size);
}

/// No transaction is invalid, and no file differs from what was recorded.
#[track_caller]
fn expect_whole(root: &TestRoot, erased: u64) {
    let checked = root.run("integrity --json").expect(0).json();
    assert_eq!((&checked["problems"], &checked["erased"]), (&json!([]), &json!(erased)));
    let verified = root.run("verify --json").expect(0).json_lines();
    assert_eq!(verified.len(), 1, "{verified:#?}");
}

#[test]
fn a_root_of_an_earlier_version_opens_whole_and_is_used_on() {
    let root = or_skip!(unpacked());
    expect_usable(&root);
}

fn a_root_opens_whole_and_is_used_on(commit: &str) {
    let root = or_skip!(crashed(commit));
    expect_usable(&root);
}

/// A root that crashed has everything, and takes changes.
fn expect_usable(root: &TestRoot) {
    for bucket in BUCKETS {
        root.run(&format!("mount {bucket}")).expect(0);
    }
    root.run("sync").expect(0);
    // The changes that were in no block at the crash are recorded now, and nothing else.
    let newer = expect_logs(root);
    let late = |(bucket, path, cause): &(String, String, String)| {
        (path.starts_with("late") || path == "synced")
            && ["docs", "notes.zip"].contains(&&**bucket)
            && cause != "foreign"
    };
    assert!(newer.len() >= 32 && newer.iter().all(late), "{newer:#?}");
    expect_lists(root);
    expect_chain(root);
    expect_proofs(root);
    expect_whole(root, 1);

    // The root stays in use: change files, seal, erase a transaction, and open it once more.
    for (bucket, path) in [("docs", "v"), ("work", "f3"), ("notes.zip", "src/a/one")] {
        let before = fs::read(root.mnt(bucket, path)).unwrap();
        fs::write(root.mnt(bucket, path), [&before[..], b" and more"].concat()).unwrap();
    }
    assert_eq!(fs::read(root.mnt("photos", "big")).unwrap(), fs::read(root.outside().join("src/big")).unwrap());
    root.run("sync").expect(0);
    let log = root.run("log docs/v --json").expect(0).json_lines();
    assert_eq!((log[0]["size"].as_u64(), log.len()), (Some(16), 3));
    root.run(&format!("forget --yes {}", log[2]["txid"].as_str().unwrap())).expect(0);
    root.run("send default sealed 5 --minenow").expect(0);
    root.run("send sealed second 5 --passfile pass --minenow").expect(0);
    root.run("stop").expect(0);
    root.expect_no_node();
    expect_whole(root, 2);
    assert_eq!(root.run("wallet show second --json").expect(0).json()["balance"], 12);
    for bucket in BUCKETS {
        root.run(&format!("check {bucket}")).expect(0);
    }
}

/// The log begins with what the old version printed into `said/NAME`, apart from the fields in `local`.
#[track_caller]
fn expect_same_log(root: &TestRoot, name: &str, local: &[&str]) {
    let old = said(root, name);
    let new = root.run("log --json").expect(0).json_lines();
    assert!(old.len() > 10 && new.len() >= old.len(), "{new:#?}");
    for (mut old, new) in old.into_iter().rev().zip(new.iter().rev()) {
        old.as_object_mut().unwrap().retain(|field, _| !local.contains(&field.as_str()));
        assert!(holds(&old, new), "{old} is now {new}");
    }
}

fn the_log_and_the_encrypted_bucket_are_whole(commit: &str) {
    let root = or_skip!(TestRoot::with_fuse());
    let ann = named(root, commit, "ann");
    ann.run("get Übung/plan.txt diary -").expect(12);
    ann.run("mount diary --passfile pass").expect(0);
    expect_same_log(&ann, "log.ann", &[]);
    expect_whole(&ann, 0);
    shell(&ann, "cmp root/mnt/diary/Übung/plan.txt plan.txt; cmp root/mnt/diary/link plan.txt").expect(0);
    shell(&ann, "wizefs get plan.txt docs - | cmp - plan.txt").expect(0);
    ann.run("verify plan.txt --proof said/diary.proof --open said/diary.proof.open").expect(0);
    fs::write(ann.mnt("diary", "Übung/new"), "new").unwrap();
    ann.run("unmount diary").expect(0);
    ann.run("mount diary --passfile pass").expect(0);
    assert_eq!(fs::read(ann.mnt("diary", "Übung/new")).unwrap(), b"new");
    expect_whole(&ann, 0);
}

fn the_site_is_served_and_followed(commit: &str) {
    let sites = Sites::start(named(TestRoot::new(), commit, "ann"), "");
    let page = fs::read_to_string(sites.root().outside().join("public/index.html")).unwrap();
    let (status, _, body) = sites.get("blog.localhost", "/", "");
    assert_eq!((status, &body), (200, &page));
    assert_eq!(sites.get("docs.localhost", "/plan.txt", "").0, 404, "other buckets stay private");
    let reader = TestRoot::new();
    reader.run(&format!("follow http://blog.{}/ copy", sites.open.replace("127.0.0.1", "localhost"))).expect(0);
    assert_eq!(reader.run("get index.html copy -").expect(0).stdout, page);

    let state = sites.root().run("bucket versions blog --json").expect(0).json();
    let is_older_than_versions = ["c4bf21e", "078c19e"].contains(&commit);
    assert!(state["mode"] == "on" && state["problem"].is_null() || is_older_than_versions, "{state}");
}

fn the_token_is_still_lent(commit: &str) {
    let ann = named(TestRoot::new(), commit, "ann");
    let old = said(&ann, "token").remove(0);
    let new = ann.run("token show plan.txt --json").expect(0).json();
    assert!(holds(&old, &new), "{old} is now {new}");
}

fn the_letter_opens_and_the_rotated_key_signs_the_next(commit: &str) {
    let ann = named(TestRoot::new(), commit, "ann");
    let bob = named(TestRoot::new(), commit, "bob");
    shell(&bob, "wizefs open said/plan.age - | cmp - plan.txt").expect(0);
    // Bob has the card from before the rotation.
    let old = said(&ann, "ann.card").remove(0);
    ann.run("contact card -o said/new.card").expect(0);
    let new = said(&ann, "new.card").remove(0);
    assert_eq!(new["address"], old["address"]);
    assert_eq!(new["handovers"].as_array().unwrap().len(), 1);
    ann.run(&format!("share docs/plan.txt bob -o {}", bob.outside().join("next.age").display())).expect(0);
    shell(&bob, "wizefs open next.age - | cmp - plan.txt").expect(0);
    assert_eq!(crate::boxes::messages(&ann, "bob").len(), 2);
    assert_eq!(crate::boxes::messages(&bob, "ann").len(), 2);
    shell(&ann, "wizefs verify messages; wizefs integrity").expect(0);
    expect_whole(&bob, 0);
}

fn each_machine_of_the_cluster_can_be_read_as_root(commit: &str) {
    let network = or_skip!(loopback_network());
    let roots = ["office", "lab", "vault"].map(|name| named(TestRoot::new(), commit, name));
    network.within(|| {
        for root in &roots {
            root.run("node").expect(0);
        }
        for root in &roots {
            root.wait_for("the other machines", || {
                nodes(root).iter().filter(|node| node["reachable"] == true).count() == 3
            });
            expect_same_log(root, "log.office", &["wallet"]);
            shell(root, "wizefs get plan.txt docs - | cmp - plan.txt; wizefs get pass notes - | cmp - pass").expect(0);
            // A machine whose root was moved may get a new number, and is then listed last.
            root.shell("wizefs nodes --policy | fmt -1 | sort | diff - <(fmt -1 said/policy | sort)");
            root.run("verify plan.txt --proof said/cluster.proof --policy said/policy").expect(0);
            expect_whole(root, 0);
        }
    });
}

/// A module for each function, with one test for each of these releases.
macro_rules! for_each_release {
    ($releases:tt: $($check:ident),* $(,)?) => {
        $(for_each_release!(@ $check $releases);)*
    };
    (@ $check:ident [$($release:ident),*]) => {
        mod $check {$(
            #[test]
            fn $release() {
                super::$check(stringify!($release).trim_start_matches("of_"));
            }
        )*}
    };
}
use for_each_release;

for_each_release!(
    [of_078c19e, of_e8cf72c, of_338ce39, of_709ec9f]:
    a_root_opens_whole_and_is_used_on,
    the_log_and_the_encrypted_bucket_are_whole,
    the_site_is_served_and_followed,
    the_token_is_still_lent,
    the_letter_opens_and_the_rotated_key_signs_the_next,
    each_machine_of_the_cluster_can_be_read_as_root
);
