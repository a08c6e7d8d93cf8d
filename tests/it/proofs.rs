//! Proofs with the real program, and with an independent checker.

use crate::root::{Ran, TestRoot};
use serde_json::Value;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

/// A root with the bucket `docs`, a file in it, and the log's verifier key in `keys`.
pub(crate) fn recorded() -> TestRoot {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    let bytes: Vec<u8> = (0..200_000u32).map(|at| (at * 31 % 251) as u8).collect();
    fs::write(root.outside().join("a.bin"), bytes).unwrap();
    fs::write(root.outside().join("b.txt"), "other").unwrap();
    root.run("put a.bin docs").expect(0);
    root.run("put b.txt docs/sub/").expect(0);
    let status = root.run("status --json").expect(0).json();
    fs::write(root.outside().join("keys"), status["ledger"]["vkey"].as_str().unwrap()).unwrap();
    root
}

/// Run a command with a root that does not exist.
fn elsewhere(root: &TestRoot, line: &str) -> Ran {
    let mut command = root.command(&line.split(' ').collect::<Vec<_>>());
    command.env("WIZEFS_ROOT", root.outside().join("no/root")).output().unwrap().into()
}

#[test]
fn a_file_is_proven_to_a_stranger() {
    let root = recorded();
    let made = root.run("proof docs/a.bin -o a.p --json").expect(0).json();
    assert_eq!((made["bucket"].as_str(), made["path"].as_str()), (Some("docs"), Some("a.bin")));
    assert_eq!(made["proof"].as_str().unwrap(), fs::read_to_string(root.outside().join("a.p")).unwrap());
    assert_eq!(root.run("proof docs/a.bin").expect(0).stdout, made["proof"].as_str().unwrap());

    root.run("verify a.bin --proof a.p").expect(0);
    let trusted = elsewhere(&root, "verify a.bin --proof a.p --policy keys --json").expect(0).json();
    assert_eq!((trusted["signer"].as_str(), trusted["txid"].as_str()), (Some("trusted"), made["txid"].as_str()));
    let unknown = elsewhere(&root, "verify a.bin --proof a.p").expect(27);
    assert!(unknown.stderr.contains("signer not checked: wizefs.invalid/"), "{unknown:#?}");
    assert!(!root.outside().join("no").exists(), "verifying needs no root");
    let renamed = made["proof"].as_str().unwrap().replace("\u{2014} wizefs.invalid/", "\u{2014} else.invalid/");
    fs::write(root.outside().join("renamed.p"), renamed).unwrap();
    let unsigned = elsewhere(&root, "verify a.bin --proof renamed.p --policy keys").expect(27);
    assert!(unsigned.stderr.contains("signer not checked: the log itself has not signed"), "{unsigned:#?}");

    for bad in ["verify b.txt --proof a.p --policy keys", "verify a.bin --proof b.txt --policy keys"] {
        assert_eq!(elsewhere(&root, &format!("{bad} --json")).expect(26).error(), (26, "damaged".into()));
    }
    elsewhere(&root, "verify nosuch --proof a.p --policy keys").expect(11);
    elsewhere(&root, "verify a.bin --proof nosuch --policy keys").expect(11);
    elsewhere(&root, "verify a.bin --proof a.p --policy b.txt").expect(2);
    root.run("proof docs/nosuch").expect(11);
    let bucket = root.run("proof docs -o whole.p --json").expect(2);
    assert!(bucket.stderr.contains("docs is a bucket: name a path in it"), "{bucket:#?}");
    root.run("proof nosuch/a").expect(6);
    root.run("proof docs/a.bin -o b.txt").expect(11);
    assert_eq!(fs::read_to_string(root.outside().join("b.txt")).unwrap(), "other", "only proofs are replaced");
    root.run("proof docs/a.bin -o a.p").expect(0);
}

#[test]
fn proofs_and_keys_may_have_been_saved_by_any_editor() {
    let root = recorded();
    root.run("proof docs/a.bin --state -o a.p").expect(0);
    let files = ["a.p", "a.p.state", "keys"].map(|name| root.outside().join(name));
    let texts = files.each_ref().map(|path| fs::read_to_string(path).unwrap());
    let utf16: fn(&str) -> Vec<u8> =
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let windows: fn(&str) -> Vec<u8> = |text| format!("\u{feff}{}", text.replace('\n', "\r\n")).into_bytes();
    for saved in [utf16, windows] {
        for (path, text) in files.iter().zip(&texts) {
            fs::write(path, saved(text)).unwrap();
        }
        let verified = elsewhere(&root, "verify a.bin --proof a.p --policy keys --json").expect(0).json();
        let said = (verified["signer"].as_str(), verified["state"]["standing"].as_str());
        assert_eq!(said, (Some("trusted"), Some("current")));
    }
    let (before, after) = texts[0].split_once('\u{2014}').unwrap();
    fs::write(root.outside().join("ansi.p"), [before.as_bytes(), b"\x97", after.as_bytes()].concat()).unwrap();
    let ansi = elsewhere(&root, "verify a.bin --proof ansi.p --policy keys");
    assert!(ansi.code != 0 && ansi.stderr.contains("ansi.p: it is not UTF-8"), "{ansi:?}");
    fs::write(root.outside().join("none"), "# nobody yet\r\n").unwrap();
    let empty = elsewhere(&root, "verify a.bin --proof a.p --policy none").expect(27);
    assert!(empty.stderr.contains("names no log"), "{empty:?}");
}

#[test]
fn the_current_version_and_absence_are_proven() {
    let root = recorded();
    root.run("proof docs/a.bin --state -o a.p").expect(0);
    let said = elsewhere(&root, "verify a.bin --proof a.p --policy keys --json").expect(0).json();
    let state = &said["state"];
    assert_eq!((state["standing"].as_str(), state["bucket"].as_str()), (Some("current"), Some("docs")));
    let text = fs::read_to_string(root.outside().join("a.p.state")).unwrap();
    let before = fs::read_to_string(root.outside().join("a.p")).unwrap();

    root.run("remove a.bin docs").expect(0);
    root.run("proof docs/a.bin --state -o gone.p").expect(0);
    let said = elsewhere(&root, "verify nothing --proof gone.p --policy keys --json").expect(0).json();
    assert_eq!((said["op"].as_str(), said["state"]["standing"].as_str()), (Some("remove"), Some("absent")));
    elsewhere(&root, "verify a.bin --proof gone.p --policy keys").expect(26);

    // There is no transaction for a path that never existed, so only the state proves it.
    root.run("proof docs/never").expect(11);
    let made = root.run("proof docs/sub/never --state -o never.p --json").expect(0).json();
    assert_eq!(
        (&made["txid"], &made["proof"], made["files"].as_array().unwrap().len()),
        (&Value::Null, &Value::Null, 1)
    );
    for proof in ["never.p", "never.p.state"] {
        let said = elsewhere(&root, &format!("verify nothing --proof {proof} --policy keys --json")).expect(0).json();
        assert_eq!((said["type"].as_str(), said["state"]["standing"].as_str()), (Some("state"), Some("absent")));
        assert_eq!(said["state"]["path"], "sub/never");
        elsewhere(&root, &format!("verify a.bin --proof {proof} --policy keys")).expect(26);
        elsewhere(&root, &format!("verify nothing --proof {proof}")).expect(27);
    }
    // The state file alone also proves what is there.
    root.run("proof docs/sub/b.txt --state -o b.p").expect(0);
    let said = elsewhere(&root, "verify b.txt --proof b.p.state --policy keys --json").expect(0).json();
    assert_eq!((said["type"].as_str(), said["state"]["standing"].as_str()), (Some("state"), Some("current")));
    elsewhere(&root, "verify a.bin --proof b.p.state --policy keys").expect(26);

    // A path that cannot be looked at may exist.
    std::os::unix::fs::symlink("loop", root.outside().join("loop")).unwrap();
    for proof in ["gone.p", "never.p"] {
        elsewhere(&root, &format!("verify loop/a.bin --proof {proof} --policy keys")).expect(11);
        elsewhere(&root, &format!("verify a.bin/x --proof {proof} --policy keys")).expect(0);
    }

    // Combine the state of one moment with the proof of another, and then alter a row.
    fs::write(root.outside().join("gone.p.state"), &text).unwrap();
    elsewhere(&root, "verify nothing --proof gone.p --policy keys").expect(26);
    fs::write(root.outside().join("a.p.state"), text.replacen(" value A", " value B", 1)).unwrap();
    elsewhere(&root, "verify a.bin --proof a.p --policy keys").expect(26);
    assert_eq!(before, fs::read_to_string(root.outside().join("a.p")).unwrap());
    root.run("integrity").expect(0);
}

#[test]
fn folders_and_what_moved_are_proven_as_what_they_are() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    root.run("mount docs").expect(0);
    let (inside, outside) = (|name: &str| root.path("mnt/docs").join(name), |name: &str| root.outside().join(name));
    let proven = |path: &str| {
        let files = root.run(&format!("proof docs/{path} -o p --state --json")).expect(0).json()["files"].take();
        files.as_array().unwrap().len()
    };
    let verified = |file: &str, code: i32| {
        let said = root.run(&format!("verify {file} --proof p --json")).expect(code);
        (code == 0).then(|| said.json()["state"]["standing"].as_str().unwrap().to_owned())
    };
    fs::create_dir(outside("folder")).unwrap();
    for (name, content) in [("old", "old"), ("new", "new")] {
        fs::write(outside(name), content).unwrap();
        root.run(&format!("put {name} docs/a/b.txt")).expect(0);
    }
    // The folder was created implicitly by a put, which says nothing about the folder itself.
    assert_eq!(proven("a"), 1);
    verified("old", 26);
    assert_eq!(verified("folder", 0).as_deref(), Some("current"));
    let unsaid = root.run("proof docs/a").expect(11);
    assert!(unsaid.stderr.contains("--state"), "{unsaid:#?}");

    fs::create_dir(inside("d1")).unwrap();
    fs::write(inside("d1/x"), "x").unwrap();
    fs::write(outside("x"), "x").unwrap();
    root.run("sync").expect(0);
    fs::rename(inside("d1"), inside("d2")).unwrap();
    assert_eq!(proven("d2"), 2);
    assert_eq!(verified("folder", 0).as_deref(), Some("current"));
    verified("nosuch", 26);
    assert_eq!(proven("d1"), 2);
    assert_eq!(verified("nosuch", 0).as_deref(), Some("absent"));
    verified("folder", 26);
    // The file was moved with the folder above it, and is at the new place.
    assert_eq!(proven("d1/x"), 2);
    assert_eq!(verified("nosuch", 0).as_deref(), Some("absent"));
    verified("x", 26);
    assert_eq!(proven("d2/x"), 2);
    assert_eq!(verified("x", 0).as_deref(), Some("current"));
    verified("nosuch", 11);

    // When the remove is erased, only the state proves that the file is not there.
    let gone = root.run("remove d2/x docs --json").expect(0).json()["txid"].as_str().unwrap().to_owned();
    assert_eq!(proven("d2/x"), 2);
    root.run(&format!("forget --yes {gone}")).expect(0);
    assert_eq!(proven("d2/x"), 1);
    assert_eq!(verified("nosuch", 0).as_deref(), Some("absent"));
    verified("x", 26);
    root.run("unmount docs").expect(0);
}

#[test]
fn a_part_of_a_file_is_proven() {
    let root = recorded();
    root.run("proof docs/a.bin --range 70000-90000 -o a.p").expect(0);
    let whole = fs::read(root.outside().join("a.bin")).unwrap();
    fs::write(root.outside().join("part"), &whole[70_000..=90_000]).unwrap();
    elsewhere(&root, "verify part --proof a.p --range 70000-90000 --policy keys").expect(0);
    elsewhere(&root, "verify part --proof a.p --range 70001-90001 --policy keys").expect(26);
    elsewhere(&root, "verify part --proof a.p --policy keys").expect(26);
    elsewhere(&root, "verify part --proof a.p --range 5 --policy keys").expect(2);
    root.run("proof docs/a.bin --range 0-200000 -o beyond.p").expect(2);
    assert!(!root.outside().join("beyond.p").exists(), "all of it or nothing");
}

#[test]
fn proofs_are_written_over_proofs_alone_and_all_of_them_or_none() {
    let root = recorded();
    let outside = |name: &str| root.outside().join(name);
    // A slice has no mark that identifies it.
    fs::write(outside("a.p.slice"), "my thesis").unwrap();
    root.run("proof docs/a.bin --range 0-9 -o a.p").expect(11);
    assert!(!outside("a.p").exists());
    assert_eq!(fs::read_to_string(outside("a.p.slice")).unwrap(), "my thesis");
    root.run("proof docs/a.bin --range 0-9 -o b.p").expect(0);
    root.run("proof docs/a.bin --range 0-19 -o b.p").expect(0);
    // If something is in the way of the state file, the proof is not renewed either.
    let before = fs::read_to_string(outside("b.p")).unwrap();
    fs::write(outside("b.p.state"), "mine").unwrap();
    root.run("remove sub/b.txt docs").expect(0);
    root.run("proof docs/a.bin --state -o b.p").expect(11);
    assert_eq!(fs::read_to_string(outside("b.p")).unwrap(), before);
}

#[test]
fn a_huge_file_is_no_proof_and_takes_little_memory() {
    let root = recorded();
    fs::File::create(root.outside().join("huge")).unwrap().set_len(1 << 40).unwrap();
    root.run("proof docs/sub/b.txt -o b.p").expect(0);
    root.run("proof --since 1 -o grown").expect(0);
    for line in ["verify b.txt --proof huge", "verify b.txt --proof b.p --policy huge", "verify huge --proof grown"] {
        let refused = elsewhere(&root, line).expect(26);
        assert!(refused.stderr.lines().count() == 1, "{refused:#?}");
    }
}

#[test]
fn nothing_is_read_from_a_pipe_that_a_proof_or_a_checkpoint_is_to_be_written_to() {
    let root = recorded();
    let pipe = root.outside().join("pipe");
    rustix::fs::mknodat(rustix::fs::CWD, &pipe, rustix::fs::FileType::Fifo, 0o644.into(), 0).unwrap();
    for line in ["proof docs/a.bin -o pipe --json", "proof --since 1 -o pipe --json", "witness -o pipe --json"] {
        assert_eq!(root.run(line).expect(11).error().1, "file-exists", "{line}");
    }
    // Standard output is a pipe here.
    root.run("proof docs/a.bin -o /dev/stdout").expect(11);
}

#[test]
fn a_rewritten_history_is_refused() {
    let root = recorded();
    root.run("witness -o kept").expect(0);
    let old = fs::read_to_string(root.outside().join("kept")).unwrap();
    let copied = Command::new("cp").arg("-a").arg(root.path("")).arg(root.outside().join("copy")).status().unwrap();
    assert!(copied.success());
    root.run("remove a.bin docs").expect(0);
    root.run("witness -o kept").expect(0);
    for name in ["old", "begun"] {
        fs::write(root.outside().join(name), &old).unwrap();
    }
    let size = root.run("witness -o old --json").expect(0).json()["since"].as_u64().unwrap();
    let grown = root.run(&format!("proof --since {size} -o grown --json")).expect(0).json();
    assert_eq!(grown["proof"].as_str().unwrap(), fs::read_to_string(root.outside().join("grown")).unwrap());
    let other = root.run("verify kept --proof grown").expect(26);
    assert!(other.stderr.contains("starts at log size"), "{other:#?}");
    root.run("verify begun --proof grown").expect(0);
    elsewhere(&root, "verify begun --proof grown --policy keys").expect(0);
    elsewhere(&root, "verify begun --proof grown").expect(27);
    let status = root.run("status --json").expect(0).json();
    let last = root.run("witness --json").expect(0).json();
    assert_eq!((&status["ledger"]["witnessed"], &status["ledger"]["witnessed_root"]), (&last["size"], &last["root"]));
    assert!(status["ledger"]["witnessed_time"].is_string(), "{status}");
    assert!(root.run("status").expect(0).stdout.contains(" last checkpoint saved: "));
    root.run("proof --since 99999").expect(2);

    // The old copy gets a different history. With the newer checkpoint this is noticed, whichever log is longer.
    for line in ["status", "put b.txt docs/1", "put b.txt docs/2"] {
        let copy = root.outside().join("copy");
        Ran::from(root.command(&line.split(' ').collect::<Vec<_>>()).env("WIZEFS_ROOT", &copy).output().unwrap())
            .expect(0);
        let witness = ["witness", "-o", "kept", "--json"];
        let refused = Ran::from(root.command(&witness).env("WIZEFS_ROOT", &copy).output().unwrap());
        assert_eq!(refused.expect(26).error(), (26, "ledger-damaged".into()), "{line}");
    }
    root.run("witness -o kept").expect(0);
    let taken = root.run("witness -o b.txt").expect(11);
    assert!(taken.stderr.contains("choose another name") && !taken.stderr.contains("--force"), "{taken:?}");
}

/// The Python interpreter for the checker. None, with a message, if it lacks the Ed25519 library and the test is not required.
pub(crate) fn python() -> Option<&'static str> {
    // The second one has the modules of Debian's packages, even if the first one is a different Python.
    for python in ["python3", "/usr/bin/python3"] {
        let there = Command::new(python).args(["-c", "import cryptography"]).output();
        if there.is_ok_and(|output| output.status.success()) {
            return Some(python);
        }
    }
    let required = ["WIZEFS_REQUIRE_FUSE", "CI"].iter().any(|name| std::env::var_os(name).is_some());
    assert!(!required, "python3 with the package cryptography is required");
    skipped!("this test needs python3 with the package cryptography");
    None
}

#[test]
fn an_independent_checker_agrees() {
    let python = or_skip!(python());
    let root = recorded();
    root.run("proof docs/a.bin -o a.p").expect(0);
    let good = fs::read(root.outside().join("a.p")).unwrap();
    let mut files = vec![PathBuf::from("a.p")];
    for at in 0..good.len() {
        let mut bytes = good.clone();
        bytes[at] ^= [1, 2, 32][at % 3];
        files.push(format!("altered-{at}").into());
        fs::write(root.outside().join(&files[at + 1]), bytes).unwrap();
    }
    let checker = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/proof_checker.py");
    let mut command = Command::new(python);
    command.current_dir(root.outside()).args(["-B", checker, "keys", "a.bin"]).args(&files);
    let ran = Ran::from(command.output().unwrap()).expect(0);
    let verdicts: Vec<&str> = ran.stdout.lines().collect();
    assert_eq!((verdicts.len(), verdicts[0]), (files.len(), "ok"));
    for (verdict, file) in verdicts.iter().zip(&files).skip(1) {
        assert!(verdict.starts_with("refused"), "{}: {verdict}", file.display());
    }
    let ran = Command::new(python)
        .current_dir(root.outside())
        .args(["-B", checker, "keys", "b.txt", "a.p"])
        .output()
        .unwrap();
    assert_eq!(Ran::from(ran).expect(0).stdout.trim(), "refused: another content");
}

#[test]
fn a_stranger_with_the_format_page_agrees() {
    let python = or_skip!(python());
    let root = recorded();
    root.run("proof docs/sub/b.txt --state -o b.p").expect(0);
    root.run("remove a.bin docs").expect(0);
    root.run("proof docs/a.bin --state -o a.p").expect(0);
    let checker = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/proof_checker.py");
    let said = |file: &str, proofs: &[String]| {
        let mut command = Command::new(python);
        command.current_dir(root.outside()).args(["-B", checker, "--json", "keys", file]).args(proofs);
        Ran::from(command.output().unwrap()).expect(0).json_lines()
    };
    for (file, proof, op, standing) in [("b.txt", "b.p", "put", "current"), ("nothing", "a.p", "remove", "absent")] {
        let found = &said(file, &[proof.to_owned()])[0];
        assert_eq!([&found["verdict"], &found["op"], &found["standing"]], ["match", op, standing]);
    }
    let good = fs::read(root.outside().join("b.p.state")).unwrap();
    let altered = (0..good.len()).step_by(3).map(|at| {
        let mut bytes = good.clone();
        bytes[at] ^= [1, 2, 32][at / 3 % 3];
        fs::write(root.outside().join(format!("altered-{at}")), bytes).unwrap();
        format!("altered-{at}")
    });
    let files: Vec<String> = altered.collect();
    let verdicts = said("b.txt", &files);
    assert_eq!(verdicts.len(), files.len());
    for (verdict, file) in verdicts.iter().zip(&files) {
        assert!(verdict["why"].is_string(), "{file}: {verdict}");
    }
}

#[test]
fn a_policy_asks_for_witnesses_that_others_wrote() {
    let python = or_skip!(python());
    let root = recorded();
    root.run("proof docs/sub/b.txt -o b.p").expect(0);
    root.run("proof docs/sub/b.txt --state -o current.p").expect(0);
    let log = fs::read_to_string(root.outside().join("keys")).unwrap();
    let cosign = |name: &str, seed: char, file: &str| {
        let program = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/witness.py");
        let mut command = Command::new(python);
        command.current_dir(root.outside()).args([program, name, &seed.to_string().repeat(64), file]);
        Ran::from(command.output().unwrap()).expect(0).stdout.trim().to_owned()
    };
    fs::copy(root.outside().join("b.p"), root.outside().join("seen.p")).unwrap();
    let (one, two) = (cosign("witness.example/1", '1', "seen.p"), cosign("witness.example/2", '2', "seen.p"));
    // A witness signs the proof, not the state proof beside it.
    cosign("witness.example/1", '1', "current.p");
    let said = elsewhere(&root, "verify b.txt --proof current.p --policy keys --json").expect(0).json();
    assert_eq!(said["state"]["standing"], "current");
    // The third witness has not seen this checkpoint.
    fs::copy(root.outside().join("b.p"), root.outside().join("other.p")).unwrap();
    let three = cosign("witness.example/3", '3', "other.p");
    for (needed, seen) in [(1, 0), (2, 0), (3, 27)] {
        let policy = format!(
            "log {log}\nwitness a {one}\nwitness b {two}\nwitness c {three}\ngroup all {needed} a b c\nquorum all\n"
        );
        // A comment may contain any bytes.
        fs::write(root.outside().join("policy"), [b"# caf\xe9\n", policy.as_bytes()].concat()).unwrap();
        elsewhere(&root, "verify b.txt --proof seen.p --policy policy").expect(seen);
        elsewhere(&root, "verify b.txt --proof b.p --policy policy").expect(27);
    }
    // A cosignature of another checkpoint is treated as a forgery.
    fs::write(root.outside().join("a.txt"), "a").unwrap();
    root.run("put a.txt docs").expect(0);
    root.run("proof docs/sub/b.txt -o later.p").expect(0);
    let seen = fs::read_to_string(root.outside().join("seen.p")).unwrap();
    let line = seen.lines().find(|line| line.contains("witness.example/1")).unwrap();
    let later = fs::read_to_string(root.outside().join("later.p")).unwrap();
    fs::write(root.outside().join("later.p"), format!("{later}{line}\n")).unwrap();
    fs::write(root.outside().join("policy"), format!("log {log}\nwitness a {one}\nquorum a\n")).unwrap();
    elsewhere(&root, "verify b.txt --proof later.p --policy policy").expect(26);
}
