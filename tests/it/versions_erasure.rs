//! After an erasure, no file of the root has the bytes, and all other versions are still there. A hold refuses it.

use crate::pairs::keys;
use crate::root::TestRoot;
use crate::versions_kept::{Version, files_with, mounted_docs, packs, state, with_docs};
use crate::versions_kills::killed_at;
use serde_json::{Value, json};
use std::fs;

/// The bucket must be deleted first.
const ERASE_BUCKET: &str = "bucket erase BUCKET -y";

/// The commands that erase the first of two versions of `BUCKET/a`, and whether each leaves the replaced contents of other files.
const ERASURES: [(&str, bool); 5] = [
    ("forget TXID -y", true),
    ("forget --content BUCKET/a -y", true),
    ("bucket versions BUCKET present -y", false),
    ("bucket versions BUCKET off -y", false),
    (ERASE_BUCKET, false),
];

fn filled(line: &str, bucket: &str, version: &Version) -> String {
    line.replace("BUCKET", bucket).replace("TXID", &version.txid)
}

/// Do what must come before an erasure.
fn prepare(root: &TestRoot, line: &str, bucket: &str) {
    if line == ERASE_BUCKET {
        root.run_long(&format!("delete {bucket} --unmount")).expect(0);
    }
}

/// The bytes that an encrypted bucket stores for its only large file, without the head that all its files may share.
fn encrypted_bytes(root: &TestRoot) -> Vec<u8> {
    let found = root.shell("find \"$PWD/root/buckets/b/data\" -type f -size +100k").stdout;
    fs::read(found.trim_end()).unwrap().split_off(1000)
}

#[test]
#[ignore = "long"]
fn campaign_no_file_of_the_root_has_an_erased_content() {
    for flags in ["", "--mount --kind lz", "--mount --encrypt --passfile pass"] {
        let root = or_skip!(TestRoot::with_fuse().map(|_| with_docs("")));
        root.run(&format!("create b {flags}")).expect(0);
        for (seed, (line, leaves_others)) in (0..).step_by(4).zip(ERASURES) {
            root.run("bucket versions b on").expect(0);
            let secret = Version::put(&root, "b/a", seed, 150_000);
            let stored = if flags.contains("pass") { &encrypted_bytes(&root) } else { &secret.content };
            let other = Version::put(&root, "b/other", seed + 1, 3000);
            Version::put(&root, "b/other", seed + 2, 3000);
            Version::put(&root, "b/a", seed + 3, 3000);
            root.run("sync --strict").expect(0);
            assert_ne!(files_with(&root, "versions", stored), "", "{flags}: {line}");
            prepare(&root, line, "b");
            root.run_long(&filled(line, "b", &secret)).expect(0);
            assert_eq!(files_with(&root, "", stored), "", "{flags}: {line}");
            assert_eq!(other.get(&root) == 0, leaves_others, "{flags}: {line}");
            root.run("sync --strict").expect(0);
        }
        assert_eq!(fs::read_dir(root.path("versions")).unwrap().count(), 1, "only the folder of docs is left");
    }
}

#[test]
#[ignore = "long"]
fn campaign_an_erasure_that_is_killed_at_any_step_has_not_begun_or_is_finished_by_the_next_command() {
    for (line, leaves_others) in ERASURES {
        let root = with_docs("");
        let mut finished_later = 0;
        for step in 1.. {
            let bucket = format!("b{step}");
            root.run(&format!("create {bucket}")).expect(0);
            let secret = Version::put(&root, &format!("{bucket}/a"), step, 150_000);
            let present = Version::put(&root, &format!("{bucket}/a"), 0, 3000);
            let is_erased = || files_with(&root, "versions", &secret.content).is_empty();
            prepare(&root, line, &bucket);
            let ran = killed_at(&root, step, &filled(line, &bucket, &secret));
            let was_erased = is_erased();
            root.run("list").expect(0);
            if is_erased() {
                finished_later += u32::from(!was_erased);
                assert!(!leaves_others || present.is_kept(&root), "{line}, step {step}");
            } else {
                assert!(
                    ran.code == 137 && finished_later == 0 && secret.get(&root) == 0,
                    "{line}, step {step}: {ran:?}"
                );
                if line == ERASE_BUCKET {
                    // Each bucket that is still kept would add steps.
                    root.run(&filled(line, &bucket, &secret)).expect(0);
                }
            }
            if was_erased {
                break;
            }
        }
        assert!(finished_later > 0, "{line}");
    }
}

#[test]
fn a_content_stays_until_the_last_version_that_has_it_is_erased() {
    let root = with_docs("");
    let [first, second, _] = ["docs/a", "docs/b", "docs/c"].map(|target| Version::put(&root, target, 1, 3000));
    for (seed, target) in [(2, "docs/a"), (3, "docs/b"), (4, "docs/c")] {
        Version::put(&root, target, seed, 3000);
    }
    let said = root.run(&format!("forget {} -y", first.txid)).expect(0).stderr;
    assert!(said.contains("the content stays: docs/b has it too"), "{said}");
    let said = root.run("forget --content docs/b -y").expect(0).stderr;
    assert!(said.contains("stays: docs/c has it too"), "{said}");
    for flag in ["--dry-run", "-y"] {
        assert_eq!(second.get(&root), 0);
        let reply = root.run(&format!("forget --content docs/c {flag} --json")).expect(0).json();
        assert_eq!((&reply["erased"], &reply["content_stays"]), (&json!(1), &Value::Null));
    }
    assert_eq!(files_with(&root, "", &first.content), "");
    root.run("sync --strict").expect(0);
}

#[test]
fn the_contents_of_a_file_are_erased_under_its_earlier_names_and_an_erased_move_takes_no_other() {
    let root = or_skip!(mounted_docs(""));
    let draft = [1, 2].map(|seed| Version::put(&root, "docs/old/draft", seed, 3000));
    let other = [3, 4].map(|seed| Version::put(&root, "docs/old/other", seed, 3000));
    root.shell("cd root/mnt/docs; mv old/draft report; mv old new; cd /; wizefs sync");
    let moved = root.run("log docs -n 1 --json").expect(0).json()["txid"].as_str().unwrap().to_owned();
    root.shell("cd root/mnt/docs; echo final > report; rm -r new");
    root.run("forget --content docs/nothing -y").expect(11);
    root.run("forget --content docs/report").expect(2);
    assert_eq!(root.run("forget --content docs/report -y --json").expect(0).json()["erased"], 2);
    assert_eq!(draft.map(|version| files_with(&root, "", &version.content)), ["", ""]);
    root.run_long(&format!("forget {moved} -y")).expect(0);
    assert_eq!(other.map(|version| version.get(&root)), [0, 0]);
    root.run("sync --strict").expect(0);
}

#[test]
fn the_mode_present_erases_a_content_when_it_is_replaced() {
    let root = with_docs("--versions present");
    let first = Version::put(&root, "docs/a", 1, 3000);
    let second = Version::put(&root, "docs/a", 2, 3000);
    assert_eq!((files_with(&root, "", &first.content).as_str(), second.is_kept(&root)), ("", true));
    root.run("node").expect(0);
    root.run("remove a docs").expect(0);
    root.run("sync --strict").expect(0);
    assert_eq!(files_with(&root, "", &second.content), "");
    root.run("bucket versions docs on").expect(0);
    assert_eq!(state(&root, "docs")["complete_since"], 4);
}

#[test]
fn a_replaced_key_file_is_erased_even_under_a_hold() {
    let root = or_skip!(mounted_docs("--encrypt --passfile pass"));
    let old = Version::put(&root, "docs/a", 1, 3000);
    Version::put(&root, "docs/a", 2, 3000);
    root.run("bucket hold docs audit").expect(0);
    root.run("unmount docs").expect(0);
    let key_file = || blake3::hash(&fs::read(root.path("buckets/docs/data/wizefs.key")).unwrap());
    let is_in_packs = |id: blake3::Hash| {
        packs(&root).iter().any(|pack| fs::read(pack).unwrap().windows(32).any(|part| part == id.as_bytes()))
    };
    let first = key_file();
    assert!(is_in_packs(first));
    fs::write(root.outside().join("next"), "another horse in another stable\n").unwrap();
    root.run("bucket passwd docs --passfile pass --new-passfile next").expect(0);
    assert!(!is_in_packs(first) && is_in_packs(key_file()));
    root.run("mount docs --passfile next").expect(0);
    assert_eq!((old.get(&root), &state(&root, "docs")["complete_since"]), (0, &json!(1)));
}

#[test]
fn under_a_hold_nothing_is_erased_or_dropped() {
    let keys = keys(with_docs(""));
    let root = &keys.root;
    let old = Version::put(root, "docs/a", 1, 400_000);
    Version::put(root, "docs/a", 2, 400_000);
    root.run("bucket hold docs --end --yes").expect(1);
    root.run_args(&["bucket", "hold", "docs", " "]).expect(2);
    root.run_args(&["bucket", "hold", "docs", "Case 17"]).expect(0);
    root.run("bucket hold docs another").expect(1);
    let id = packs(root)[0].parent().unwrap().file_name().unwrap().display().to_string();
    assert_eq!(keys.ask("DELETE", &format!("/key/%FFhold%2F{id}"), "", "").0, 409);
    let dry_runs = ["forget TXID --dry-run", "forget --content BUCKET --dry-run", "delete BUCKET --dry-run"];
    let erasures = ERASURES.map(|(line, _)| if line == ERASE_BUCKET { "delete BUCKET -y --unmount" } else { line });
    for line in erasures.into_iter().chain(dry_runs) {
        assert!(root.run(&filled(line, "docs", &old)).expect(1).stderr.contains("Case 17"), "{line}");
    }
    root.run("bucket versions docs --days 0 --space 300K --yes").expect(0);
    assert_eq!((old.get(root), &state(root, "docs")["hold"]["reason"]), (0, &json!("Case 17")));
    assert!(root.run("status").expect(0).stderr.contains("docs is under a hold: Case 17"));
    root.run("bucket hold docs --end --yes").expect(0);
    root.run("sync").expect(0);
    assert_eq!(old.get(root), 14);
    let log = root.run("log -n 10").expect(0).stdout;
    assert!(log.contains("hold-end") && log.contains("docs") && log.contains("Case 17"), "{log}");
}

#[test]
fn since_erases_only_what_an_attack_has_written_and_spares_what_has_no_kept_original() {
    TestRoot::new().shell(
        r#"wizefs create docs; wizefs node --listen 127.0.0.1:0
        address=$(wizefs status --json | grep -o '"rest":"[^"]*' | cut -d'"' -f4); token=$(wizefs user add bob --role write --json | grep -o '"token":"[^"]*' | cut -d'"' -f4)
        save() { echo $2 > $1; wizefs put $1 docs; }
        attack() { echo $2 | curl -fsS -H "Authorization: Bearer $token" -T - http://$address/v1/buckets/docs/files/$1; }
        is_kept() { grep -rqa $1 root/versions; }

        save lost original-lost; save a draft-a; save a final-a; save b final-b; wizefs sync
        good=$(wizefs status --json | grep -o '"height":[0-9]*' | head -n 1 | cut -d: -f2)

        wizefs stop; rm root/buckets/docs/data/lost; for pack in root/versions/*/0*; do sed -i s/original-lost/original-LOST/ $pack; done
        wizefs node --listen $address; wizefs verify --versions || true
        attack offer real-work; attack offer locked-offer; attack a locked-a; attack b draft-a; attack lost locked-lost; attack note ransom-note; save c colleague
        attack plan real-draft; save plan answer; save c restored
        wizefs restore docs --at $good --by bob --delete --force || true; save lost restored

        never 2 wizefs forget --yes --content docs --by bob
        wizefs forget --content docs --since $good --by bob --yes > said
        grep 'stays  docs/offer.*no restore has undone it' said
        never 1 is_kept locked-a; never 1 is_kept ransom-note; never 1 is_kept locked-offer
        for content in draft-a final-a final-b locked-lost colleague real-work real-draft; do is_kept $content; done
        wizefs forget --content docs --since $good --yes > said; grep 'stays  docs/lost.*the content before it is not kept' said
        never 1 is_kept colleague; is_kept locked-lost"#,
    );
}
