//! Which contents a bucket keeps, and its settings. The other tests of kept contents use the functions here.

use crate::boxes::Three;
use crate::earlier_versions::crashed;
use crate::root::{Ran, TestRoot};
use crate::sites::write;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::io::Write;
use std::path::PathBuf;

/// Bytes that cannot be compressed.
pub(crate) fn random(seed: u64, size: usize) -> Vec<u8> {
    let mut bytes = vec![0; size];
    blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
    bytes
}

/// A root with the bucket `docs`, and a passphrase in the file `pass`.
pub(crate) fn with_docs(flags: &str) -> TestRoot {
    let root = TestRoot::new();
    fs::write(root.outside().join("pass"), "correct horse battery staple\n").unwrap();
    root.run(&format!("create docs {flags}")).expect(0);
    root
}

/// As [`with_docs`], if this machine can mount.
pub(crate) fn mounted_docs(flags: &str) -> Option<TestRoot> {
    TestRoot::with_fuse().map(|_| with_docs(&format!("--mount {flags}")))
}

/// Store a content as `ORIGIN/PATH`.
#[track_caller]
pub(crate) fn store(root: &TestRoot, target: &str, content: &[u8]) -> Ran {
    fs::write(root.outside().join("new"), content).unwrap();
    root.run_long(&format!("put new {target} --json")).expect(0)
}

/// A content that a test has stored.
pub(crate) struct Version {
    target: String,
    pub(crate) txid: String,
    pub(crate) content: Vec<u8>,
}

impl Version {
    /// Store random bytes as `ORIGIN/PATH`.
    #[track_caller]
    pub(crate) fn put(root: &TestRoot, target: &str, seed: u64, size: usize) -> Version {
        Version::of(root, target, random(seed, size))
    }

    #[track_caller]
    pub(crate) fn of(root: &TestRoot, target: &str, content: Vec<u8>) -> Version {
        let txid = store(root, target, &content).json()["txid"].as_str().unwrap().to_owned();
        Version { target: target.to_owned(), txid, content }
    }

    /// The exit code of `get --at`. If that is 0, the bytes are right.
    #[track_caller]
    pub(crate) fn get(&self, root: &TestRoot) -> i32 {
        let (bucket, path) = self.target.split_once('/').unwrap();
        let got = root.outside().join("got");
        drop(fs::remove_file(&got));
        let ran = root.run(&format!("get {path} {bucket} got --at {}", self.txid));
        assert!(fs::read(&got).ok().as_ref() == (ran.code == 0).then_some(&self.content), "{ran:?}");
        ran.code
    }

    /// What `wizefs versions` says about it.
    #[track_caller]
    pub(crate) fn is_kept(&self, root: &TestRoot) -> bool {
        let lines = root.run(&format!("versions {} --json", self.target)).expect(0).json_lines();
        lines.iter().find(|line| line["txid"] == self.txid).unwrap()["kept"] == true
    }
}

/// The reply of `wizefs bucket versions`.
#[track_caller]
pub(crate) fn state(root: &TestRoot, bucket: &str) -> Value {
    root.run_long(&format!("bucket versions {bucket} --json")).expect(0).json()
}

/// The packs of all buckets, oldest first for each.
pub(crate) fn packs(root: &TestRoot) -> Vec<PathBuf> {
    let list = |folder: PathBuf| fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    let mut packs: Vec<_> = list(root.path("versions")).flat_map(list).collect();
    packs.retain(|path| path.file_name().unwrap().as_encoded_bytes()[0].is_ascii_digit());
    packs.sort();
    packs
}

/// The files below `folder` of a root that have a part of these random bytes.
pub(crate) fn files_with(root: &TestRoot, folder: &str, content: &[u8]) -> String {
    // `grep` compares lines.
    let parts: Vec<&[u8]> =
        content.as_chunks::<24>().0.iter().map(|part| &part[..]).filter(|part| !part.contains(&b'\n')).collect();
    let sample: Vec<&[u8]> = parts.iter().copied().step_by(parts.len() / 40 + 1).collect();
    fs::write(root.outside().join("parts"), sample.join(&b'\n')).unwrap();
    // The reserve of the ledger is 64 MiB of zeros.
    let grep = "LC_ALL=C grep -rlaF --exclude-dir=mnt --exclude=reserve -f parts";
    // A running node may remove a file during the search.
    let search =
        format!("for _ in {{1..9}}; do {grep} root/{folder} > found && break; [ $? = 1 ] && break; rm found; done");
    root.shell(&format!("{search}; cat found")).stdout
}

#[test]
fn a_reader_that_follows_only_the_format_extracts_contents_of_each_shape() {
    let root = with_docs("");
    let text = "all work and no play\n".repeat(200).into_bytes();
    let with_two_levels = [random(3, 5000), vec![0; 18 << 20], random(4, 5000)].concat();
    let contents = [Vec::new(), b"x".to_vec(), text, random(1, 3000), random(2, 300_000), with_two_levels];
    contents.iter().for_each(|content| drop(store(&root, "docs/a", content)));
    let pack = packs(&root).remove(0);
    let extract = |content: &[u8]| {
        let reader = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/pack_reader.py");
        let (folder, hash) = (pack.parent().unwrap().display(), blake3::hash(content));
        root.shell(&format!("rm -f out; python3 -B {reader} {folder} {hash} out || echo lost"));
        fs::read(root.outside().join("out")).ok()
    };
    for (number, content) in contents.iter().enumerate() {
        assert!(extract(content).as_ref() == Some(content), "{number}");
    }
    // The length in the first header is damaged.
    let mut bytes = fs::read(&pack).unwrap();
    bytes[38] ^= 1;
    fs::write(&pack, bytes).unwrap();
    assert_eq!((extract(&contents[1]), extract(&contents[2]).as_ref()), (None, Some(&contents[2])));
}

#[test]
fn a_rename_a_copy_and_a_small_change_cost_almost_nothing() {
    let root = or_skip!(mounted_docs(""));
    let first = Version::put(&root, "docs/a", 1, 4 << 20);
    let growth = |script: &str| {
        let before = state(&root, "docs")["bytes"].as_u64().unwrap();
        root.shell(&format!("cd root/mnt/docs; {script}; cd /; wizefs sync --strict"));
        state(&root, "docs")["bytes"].as_u64().unwrap() - before
    };
    // A manifest compresses a little differently each time. Any other record would add its id of 32 bytes, and more.
    let expect_only_manifest = |script| assert!(growth(script).abs_diff(growth("touch .")) < 32, "{script}");
    expect_only_manifest("cp a b; mv b c; chmod 600 c; ln c d");
    let inserted = growth("(head -c 2000000 c; echo more; tail -c +2000001 c) > a");
    assert!((1..600_000).contains(&inserted), "{inserted}");
    expect_only_manifest("rm c d");
    assert_eq!(first.get(&root), 0);
    let state = state(&root, "docs");
    assert!((1..600_000).contains(&state["replaced_bytes"].as_u64().unwrap()), "{state}");
    assert_eq!((&state["complete_since"], &state["problem"]), (&json!(1), &Value::Null), "{state}");
}

#[test]
#[ignore = "long"]
fn campaign_a_file_that_stays_open_gets_a_version_at_each_sync() {
    for flags in ["", "--kind lz", "--encrypt --passfile pass"] {
        let root = or_skip!(mounted_docs(flags));
        let mut log = File::create(root.mnt("docs", "log")).unwrap();
        let blocks = ["one\n", "two\n"].map(|line| {
            log.write_all(line.as_bytes()).unwrap();
            root.run("sync --json").expect(0).json()["height"].clone()
        });
        log.set_len(0).unwrap();
        drop(log);
        root.run("sync --strict").expect(0);
        let texts = blocks.map(|block| root.run(&format!("get log docs - --at {block}")).expect(0).stdout);
        assert_eq!(texts, ["one\n", "one\ntwo\n"], "{flags}");
    }
}

#[test]
fn each_kind_of_bucket_has_its_default() {
    let root = with_docs("");
    write(&root.outside().join("folder"), &[("index.html", "hello")]);
    root.shell("for name in a b c; do (cd folder; bsdtar -a -cf ../$name.zip index.html); done");
    for (name, flags, mode) in [
        ("adopted", "--from folder", "on"),
        ("safe", "--encrypt --passfile pass --from folder", "on"),
        ("notes.zip", "--from a.zip", "on"),
        ("_photos.zip", "--from b.zip", "off"),
        ("_kept.zip", "--from c.zip --versions on", "on"),
        ("scratch", "--versions off", "off"),
        ("large", "--versions PRESENT", "present"),
    ] {
        let said = root.run(&format!("create {name} {flags}")).expect(0).stderr;
        assert_eq!(said.contains(&format!("versions are {mode}")), mode != "off", "{said}");
        assert!(!said.contains("not kept"), "{said}");
        let state = state(&root, name);
        assert_eq!((&state["mode"], &state["days"], &state["not_kept"]), (&json!(mode), &json!(30), &json!(0)));
        assert_eq!(state["bytes"] != 0, mode == "on", "{name}: {state}");
    }
    assert_eq!(fs::read_dir(root.outside().join("folder")).unwrap().count(), 1);
    root.run("publish ./folder blog").expect(0);
    assert_eq!(state(&root, "blog")["mode"], "on");
    assert!(!root.run("status").expect(0).stderr.contains("to choose"));
}

#[test]
fn messages_and_boxes_keep_no_versions() {
    let three = Three::new();
    three.ann.run("chat bob hello").expect(0);
    for (root, bucket) in [(&three.ann, "messages"), (&three.host.root, "boxes")] {
        root.run(&format!("bucket versions {bucket} on")).expect(9);
        root.run(&format!("bucket versions {bucket} present --yes")).expect(9);
        let state = state(root, bucket);
        assert_eq!((&state["mode"], &state["bytes"]), (&json!("off"), &json!(0)));
    }
}

#[test]
fn an_encrypted_bucket_that_is_prepared_for_messages_stops_keeping_versions() {
    let root = or_skip!(mounted_docs(""));
    root.run("create messages --encrypt --passfile pass --mount").expect(0);
    assert_eq!(state(&root, "messages")["mode"], "on");
    root.run("contact card").expect(0);
    let state = state(&root, "messages");
    assert_eq!((&state["mode"], &state["bytes"]), (&json!("off"), &json!(0)));
}

#[test]
fn an_encrypted_bucket_for_messages_is_backed_up() {
    let root = or_skip!(mounted_docs(""));
    root.shell(
        "wizefs offsite add store --recovery rescue; wizefs create messages --encrypt --passfile pass --mount
        wizefs contact card; wizefs sync --offsite
        wizefs bucket versions messages off --yes; wizefs bucket versions messages present --yes; wizefs sync --offsite
        never 9 wizefs bucket versions messages on",
    );
}

#[test]
fn the_buckets_of_an_earlier_version_keep_nothing_until_their_owner_says_so() {
    let root = or_skip!(crashed("078c19e"));
    root.run("sync --strict").expect(0);
    let unkept = Version::put(&root, "docs/a", 1, 3000);
    let present = Version::put(&root, "docs/a", 2, 3000);
    assert!(root.run("status").expect(0).stderr.contains("wizefs bucket versions docs on"));
    assert_eq!((state(&root, "docs")["mode"].as_str(), packs(&root).len()), (Some("off"), 0));
    root.run("bucket versions docs --days 3 --yes").expect(2);
    for bucket in ["docs", "work", "photos", "notes.zip"] {
        let state = root.run(&format!("bucket versions {bucket} on --json")).expect(0).json();
        assert!(state["bytes"] != 0 && state["complete_since"].is_u64() && state["problem"].is_null(), "{state}");
    }
    root.run("verify --every 30").expect(0);
    root.run("verify --versions").expect(0);
    let said = root.run("status").expect(0).stderr;
    assert!(said.lines().all(|line| !line.contains("versions") || line.contains("there is no backup")), "{said}");
    let since = root.run("log docs/a -n 1 --json").expect(0).json()["block"].clone();
    Version::put(&root, "docs/a", 3, 3000);
    assert_eq!((unkept.get(&root), present.get(&root)), (14, 0));
    assert_eq!(state(&root, "docs")["complete_since"], since);
    root.run("verify --versions docs").expect(0);
}

#[test]
fn damaged_settings_drop_nothing_and_are_named() {
    let root = with_docs("");
    let old = Version::put(&root, "docs/a", 1, 3000);
    let settings = packs(&root)[0].with_file_name("settings");
    for (seed, text) in [(2, Some("{\"mode\": \"off\"")), (3, Some("")), (4, None)] {
        text.map_or_else(|| fs::remove_file(&settings), |text| fs::write(&settings, text)).unwrap();
        let new = Version::put(&root, "docs/a", seed, 3000);
        assert!(root.run("status").expect(0).stderr.contains("settings"));
        root.run("sync --strict").expect(14);
        assert!(old.get(&root) == 0 && new.is_kept(&root));
        root.run("bucket versions docs --days 0 --yes").expect(2);
        root.run("bucket versions docs on").expect(0);
        root.run("sync --strict").expect(0);
    }
}

#[test]
#[ignore = "long"]
fn campaign_a_count_that_commands_interrupt_misses_no_version_from_before_they_were_on() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "wizefs create docs --mount; wizefs bucket versions docs off -y
        for v in old new; do for n in {1..3000}; do echo $v $n > root/mnt/docs/$n; done; wizefs sync; done
        wizefs bucket versions docs on; wizefs sync --strict

        # A new store asks for a new count, which gives way to each `forget`.
        interrupt() { for n in {1..150}; do wizefs forget --content docs/1 --dry-run &> /dev/null; done; }
        interrupt & wizefs offsite add store --recovery rescue; interrupt; wait $!
        wizefs bucket versions docs &> said; never 1 grep lacks said; wizefs sync --strict; wizefs unmount docs",
    );
}
