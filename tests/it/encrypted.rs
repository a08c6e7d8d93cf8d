//! Encrypted buckets: create, mount, lock, change the passphrase, and what a person with the disk finds.

use crate::root::{Ran, TestRoot, finish};
use crate::seed::seed;
use crate::suites::{NOT_ASKED, fsx, passes_as_on_the_plain_disk, suite};
use crate::uploads::most_memory;
use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};

/// A word that must be found nowhere.
pub(crate) const WORD: &str = "Kryptonite";

/// A root with an encrypted bucket `safe`, whose passphrase is in the file `pass`.
fn root_with_safe() -> Option<TestRoot> {
    let root = TestRoot::with_fuse()?;
    fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
    root.run("create safe --encrypt --passfile pass").expect(0);
    Some(root)
}

/// What `grep -r WORD` finds in a folder, in names too, except in the mounts.
pub(crate) fn grep(folder: &Path) -> String {
    let script = format!("grep -rla --exclude-dir=mnt {WORD} . ; find . -name mnt -prune -o -name '*{WORD}*' -print");
    let ran = Command::new("sh").arg("-c").arg(script).current_dir(folder).output().unwrap();
    String::from_utf8_lossy(&ran.stdout).into_owned()
}

#[test]
fn a_passphrase_opens_an_encrypted_bucket_and_nothing_else_does() {
    let root = or_skip!(root_with_safe());
    fs::write(root.outside().join("wrong"), "Correct horse\n").unwrap();
    for command in
        ["mount safe", "mount safe --passfile wrong", "put pass safe", "list safe", "log safe", "verify safe"]
    {
        assert_eq!(root.run(&format!("{command} --json")).expect(12).error().1, "passphrase", "{command}");
    }
    assert!(root.run("list").expect(0).stdout.contains("locked"));
    root.run("mount safe --passfile pass").expect(0);
    fs::write(root.mnt("safe", "a.txt"), "hello").unwrap();
    root.run("unmount safe").expect(0);
    root.run("get a.txt safe -").expect(12);
    root.run("mount safe --extpass").expect(2);
    root.run("mount safe --extpass=cat\u{a0}pass").expect(12);
    root.run_args(&["mount", "safe", "--extpass", "cat pass"]).expect(0);
    assert_eq!(fs::read_to_string(root.mnt("safe", "a.txt")).unwrap(), "hello");
    root.run("unmount safe").expect(0);
    root.run("delete safe -y").expect(0);
}

#[test]
fn what_cannot_be_encrypted_is_refused_and_leaves_nothing() {
    let root = TestRoot::new();
    fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
    root.run("create a.zip --encrypt --passfile pass").expect(9);
    root.run("create safe --encrypt --passfile nosuch").expect(12);
    root.run("create safe --passfile pass").expect(2);
    fs::write(root.outside().join("there"), "mine").unwrap();
    root.run("create safe --encrypt --passfile pass --recovery there").expect(1);
    assert_eq!(fs::read(root.outside().join("there")).unwrap(), b"mine");
    assert_eq!(root.run("list --json").expect(0).json()["buckets"].as_array().unwrap().len(), 0);
    root.run("create docs").expect(0);
    root.run("bucket passwd docs --passfile pass --new-passfile pass").expect(9);
}

#[test]
fn a_person_with_the_disk_finds_no_word_of_it() {
    let root = or_skip!(root_with_safe());
    let found = || grep(root.path("").parent().unwrap());
    root.run("mount safe --passfile pass").expect(0);
    let folder = root.mnt("safe", &format!("{WORD} plans"));
    fs::create_dir(&folder).unwrap();
    for number in 0..20 {
        fs::write(folder.join(format!("{WORD}-{number}-{}", "x".repeat(180))), WORD.repeat(number * 1000)).unwrap();
    }
    std::os::unix::fs::symlink(format!("/to/{WORD}"), folder.join("link")).unwrap();
    let mut open = fs::File::create(folder.join("open")).unwrap();
    open.write_all(WORD.as_bytes()).unwrap();
    // What the node says of its files is in no log either.
    root.run("sync").expect(0);
    assert_eq!(found(), "", "mounted");
    root.kill_node();
    drop(open);
    assert_eq!(found(), "", "killed");
    root.run("mount safe --passfile pass").expect(0);
    assert_eq!(fs::read(folder.join("open")).unwrap(), WORD.as_bytes());
    root.run("unmount safe").expect(0);
    assert_eq!(found(), "", "unmounted");
}

#[test]
fn files_of_an_unlocked_bucket_are_reached_by_path_and_proven() {
    let root = or_skip!(root_with_safe());
    root.run("mount safe --passfile pass").expect(0);
    let long = "y".repeat(200);
    fs::create_dir(root.mnt("safe", &long)).unwrap();
    fs::write(root.mnt("safe", &format!("{long}/notes.txt")), "by a program").unwrap();
    fs::write(root.outside().join("film"), vec![7; 1_000_000]).unwrap();
    root.run("put film safe/media/").expect(0);
    root.run("sync").expect(0);
    assert_eq!(root.run(&format!("get {long}/notes.txt safe -")).expect(0).stdout, "by a program");
    root.run("get media/film safe copy").expect(0);
    assert_eq!(fs::read(root.outside().join("copy")).unwrap(), vec![7; 1_000_000]);
    let listed = root.run("list safe/media --json").expect(0).json();
    assert_eq!(
        (listed["entries"][0]["path"].as_str(), listed["entries"][0]["size"].as_u64()),
        (Some("media/film"), Some(1_000_000))
    );
    let log = root.run("log safe").expect(0).stdout;
    assert!(log.contains("media/film") && log.contains("notes.txt"), "{log}");
    assert!(root.run("search notes").expect(0).stdout.contains("notes.txt"));
    let sha256 = Command::new("sha256sum").arg(root.outside().join("film")).output().unwrap().stdout;
    let sha256 = String::from_utf8(sha256[..64].to_vec()).unwrap();
    assert!(root.run(&format!("search {sha256}")).expect(0).stdout.contains("media/film"));
    root.run("verify safe").expect(0);

    // Somebody without the key compares the content with the proof.
    root.run("proof safe/media/film -o film.proof --open").expect(0);
    root.run("verify film --proof film.proof --open film.proof.open").expect(0);
    root.run("verify film --proof film.proof").expect(26);
    root.run("verify pass --proof film.proof --open film.proof.open").expect(26);
    root.run(&format!("proof safe/{long}/notes.txt -o notes.proof --open")).expect(0);
    root.run("verify film --proof film.proof --open notes.proof.open").expect(26);

    root.run("remove media/film safe").expect(0);
    assert!(!root.mnt("safe", "media/film").exists());
    root.run("unmount safe").expect(0);
}

#[test]
#[ignore = "long"]
fn campaign_a_new_passphrase_replaces_the_old_one_and_a_recovery_file_opens_the_bucket() {
    let root = or_skip!(TestRoot::with_fuse());
    for (file, text) in [("one", "first"), ("two", "second"), ("three", "third")] {
        fs::write(root.outside().join(file), text).unwrap();
    }
    root.run("create safe --encrypt --passfile one --recovery key").expect(0);
    assert_eq!(fs::metadata(root.outside().join("key")).unwrap().permissions().mode() & 0o777, 0o600);
    root.run("mount safe --passfile one").expect(0);
    fs::write(root.mnt("safe", "a"), "kept").unwrap();
    root.run("bucket passwd safe --passfile two --new-passfile three").expect(12);
    root.run("bucket passwd safe --passfile one --new-passfile two").expect(0);
    root.run("unmount safe").expect(0);
    root.run("mount safe --passfile one").expect(12);
    root.run("bucket passwd safe --recovery key --new-passfile three").expect(0);
    root.run("mount safe --passfile two").expect(12);
    root.run("mount safe --passfile three").expect(0);
    assert_eq!(fs::read(root.mnt("safe", "a")).unwrap(), b"kept");
    root.run("verify safe").expect(0);
    root.run("unmount safe").expect(0);
    root.run("create other --encrypt --passfile one --recovery other").expect(0);
    root.run("bucket passwd safe --recovery other --new-passfile one").expect(12);
}

#[test]
fn either_key_file_is_enough_and_the_other_one_is_restored() {
    let root = or_skip!(root_with_safe());
    let [own, stored] = ["buckets/safe/wizefs.key", "buckets/safe/data/wizefs.key"].map(|path| root.path(path));
    let good = fs::read(&own).unwrap();
    for broken in [&own, &stored] {
        fs::remove_file(broken).unwrap();
        root.run("mount safe --passfile pass").expect(0);
        assert!(fs::read_dir(root.mnt("safe", "")).unwrap().next().is_none(), "it is not shown");
        root.run("verify safe").expect(0);
        root.run("unmount safe").expect(0);
        assert!(fs::read(broken).unwrap() == good);
    }
    for path in [&own, &stored] {
        fs::write(path, "damaged").unwrap();
    }
    root.run("mount safe --passfile pass").expect(26);
}

#[test]
fn create_with_mount_asks_for_the_passphrase_only_there() {
    let root = or_skip!(TestRoot::with_fuse());
    fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
    root.run("create safe --encrypt --passfile pass --mount").expect(0);
    fs::write(root.mnt("safe", "a"), "1").unwrap();
    root.run("unmount safe").expect(0);
    root.run("mount safe --passfile pass").expect(0);
    assert_eq!(fs::read(root.mnt("safe", "a")).unwrap(), b"1");
    root.run("unmount safe").expect(0);
}

#[test]
#[ignore = "long"]
fn campaign_large_files_and_many_files_need_little_memory_as_root() {
    if !rustix::process::geteuid().is_root() {
        return skipped!("only root may look into a node that has a key in its memory");
    }
    let root = or_skip!(root_with_safe());
    root.run("mount safe --passfile pass").expect(0);
    // Forget what the passphrase needed.
    let pid = root.node().unwrap().as_raw_nonzero();
    fs::write(format!("/proc/{pid}/clear_refs"), "5").unwrap();
    let before = most_memory(&root);
    let (piece, film) = (vec![7; 1 << 20], root.mnt("safe", "film"));
    let mut file = fs::File::create(&film).unwrap();
    (0..128).for_each(|_| file.write_all(&piece).unwrap());
    drop(file);
    let read = std::io::copy(&mut fs::File::open(&film).unwrap(), &mut std::io::sink());
    assert_eq!(read.unwrap(), 128 << 20);
    for number in 0..1000 {
        fs::write(root.mnt("safe", &number.to_string()), &piece[..5000]).unwrap();
    }
    root.run_long("sync").expect(0);
    root.run_long("get film safe copy").expect(0);
    root.run_long("put copy safe").expect(0);
    let grown = most_memory(&root) - before;
    assert!(grown < 64 << 20, "{grown} bytes more");
    root.run("unmount safe").expect(0);
}

/// Notes a random part of a file, writes it and syncs it, until the node is killed.
const WRITER: &str = r#"
import os, random, sys
random.seed(int(sys.argv[2]))
file = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT, 0o644)
notes = open(sys.argv[3], "w", buffering=1)
while True:
    at, byte = random.randrange(64), random.randrange(1, 256)
    print(at, byte, file=notes)
    os.pwrite(file, bytes([byte]) * 1000, at * 1000)
    os.fsync(file)
"#;

/// `WIZEFS_TEST_KILLS` changes how often.
#[test]
#[ignore = "long"]
fn campaign_no_kill_takes_what_was_synced() {
    let root = or_skip!(root_with_safe());
    let kills = std::env::var("WIZEFS_TEST_KILLS").map_or(5, |count| count.parse().unwrap());
    let (mut expected, notes) = (vec![0; 64_000], root.outside().join("notes"));
    let file = root.mnt("safe", "file");
    root.run("mount safe --passfile pass").expect(0);
    let first = seed();
    for seed in first..first + kills {
        let mut writer = Command::new("python3");
        writer.args(["-c", WRITER]).arg(&file).arg(seed.to_string()).arg(&notes);
        let writer = writer.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let noted = || fs::read_to_string(&notes).unwrap_or_default();
        root.wait_for("writes", || noted().lines().count() as u64 > 20 + seed % 30);
        root.kill_node();
        finish(writer);
        // Each write but the last one was synced.
        let mut synced = Vec::new();
        for line in noted().lines() {
            let (at, byte) = line.split_once(' ').unwrap();
            synced.clone_from(&expected);
            expected[at.parse::<usize>().unwrap() * 1000..][..1000].fill(byte.parse().unwrap());
        }
        fs::remove_file(&notes).unwrap();
        root.run("mount safe --passfile pass").expect(0);
        let mut found = fs::read(&file).unwrap();
        found.resize(found.len().max(expected.len()), 0);
        let wrong = (0..found.len()).find(|at| found[*at] != synced[*at] && found[*at] != expected[*at]);
        assert_eq!(wrong, None, "after kill {seed}");
        expected = found;
    }
    root.run("verify safe").expect(0);
    root.run("unmount safe").expect(0);
}

#[test]
#[ignore = "long"]
fn campaign_fsx_finds_no_difference_in_an_encrypted_bucket() {
    let root = or_skip!(root_with_safe());
    let program = or_skip!(suite("fsx"));
    root.run("mount safe --passfile pass").expect(0);
    fsx(&program, &root, &root.mnt("safe", "file"), 20_000, seed());
    root.run("verify safe").expect(0);
    root.run("unmount safe").expect(0);
}

#[test]
#[ignore = "long"]
fn campaign_pjdfstest_passes_in_an_encrypted_bucket_what_it_passes_on_the_plain_disk_as_root() {
    let encrypted = "--passfile pass";
    passes_as_on_the_plain_disk(&format!("--encrypt {encrypted}"), encrypted, &NOT_ASKED);
}

/// As a user without a passfile.
#[test]
fn a_terminal_is_asked_and_none_is_reported() {
    let root = or_skip!(root_with_safe());
    let ran: Ran = root.run("mount safe").expect(12);
    assert!(ran.stderr.contains("--passfile FILE"), "{}", ran.stderr);
}
