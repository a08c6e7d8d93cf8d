//! What a verdict says beside its tick, and which date a proof has. ui/test/verdicts/ has the cases that all verifiers share.

use crate::proofs::recorded;
use crate::root::TestRoot;
use serde_json::Value;
use std::fs::{self, OpenOptions, Permissions};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::sync::Arc;
use wizefs_fs::{BucketPath, Cause, Change, ChangeSink, Op};
use wizefs_ledger::{Ledger, LogKey, Wallet};
use wizefs_storage::chain::notary::Notary;

/// A root with the mounted bucket `docs`.
fn mounted(options: &str) -> Option<TestRoot> {
    let root = TestRoot::with_fuse()?;
    fs::write(root.outside().join("pass"), "several long words").unwrap();
    root.run(&format!("create docs --mount {options}")).expect(0);
    Some(root)
}

/// Store a content, and return its transaction.
fn put(root: &TestRoot, path: &str, content: &str) -> Value {
    fs::write(root.outside().join("content"), content).unwrap();
    root.run(&format!("put content docs/{path} --json")).expect(0).json()["txid"].take()
}

fn first(root: &TestRoot, path: &str) -> Value {
    root.run(&format!("proof docs/{path} --first --json")).expect(0).json()["txid"].take()
}

#[test]
fn the_first_put_begins_an_unbroken_run_of_the_same_content() {
    for options in ["", "--encrypt --passfile pass"] {
        let root = or_skip!(mounted(options));
        let at = |path: &str| root.mnt("docs", path);
        put(&root, "d/a", "same");
        put(&root, "d/a", "else");
        let oldest = put(&root, "d/a", "same");
        let alone = root.run("proof docs/d/a --json").expect(0).json();
        assert_eq!((&alone["txid"], &alone["unchanged_since"]), (&oldest, &Value::Null));

        fs::set_permissions(at("d/a"), Permissions::from_mode(0o600)).unwrap();
        put(&root, "d/a", "same");
        fs::rename(at("d"), at("e")).unwrap();
        fs::rename(at("e/a"), at("e/b")).unwrap();
        // An editor saves to another name first.
        put(&root, "e/b.tmp", "same");
        fs::rename(at("e/b.tmp"), at("e/b")).unwrap();
        assert_eq!(first(&root, "e/b"), oldest, "{options}");
        let newest = root.run("proof docs/e/b --json").expect(0).json();
        assert!(newest["txid"] != oldest && newest["unchanged_since"] == alone["time"], "{newest}");
        assert!(root.run("proof docs/e/b -o p").expect(0).stderr.contains("--first"));

        let other = put(&root, "c", "else");
        let (cwd, flags) = (rustix::fs::CWD, rustix::fs::RenameFlags::EXCHANGE);
        rustix::fs::renameat_with(cwd, at("c"), cwd, at("e/b"), flags).unwrap();
        assert_eq!((first(&root, "c"), first(&root, "e/b")), (oldest, other), "{options}");
        // The content was on the other side of the exchange, so it is new here.
        let replaced = put(&root, "e/b", "same");
        assert_eq!(first(&root, "e/b"), replaced);

        root.run("remove c docs").expect(0);
        root.run("proof docs/c --first").expect(11);
        let again = put(&root, "c", "same");
        let later = put(&root, "c", "same");
        assert_eq!(first(&root, "c"), again);
        root.run(&format!("forget --yes {}", again.as_str().unwrap())).expect(0);
        assert_eq!(first(&root, "c"), later);
        root.run("proof docs/c --first --state -o p").expect(2);
        let open = if options.is_empty() { "" } else { "--open" };
        root.run(&format!("proof docs/c --first -o p {open}")).expect(0);
        root.run(&format!("verify content --proof p {}", open.replace("--open", "--open p.open"))).expect(0);
    }
}

#[test]
#[ignore = "long"]
fn campaign_an_open_file_has_no_proof_and_is_not_said_to_match() {
    let root = or_skip!(mounted(""));
    put(&root, "done", "done");
    let mut file = fs::File::create(root.mnt("docs", "run.csv")).unwrap();
    file.write_all(b"1,2").unwrap();
    root.wait_for("the record of the open file", || {
        root.run("sync").code == 0 && root.run("log docs").stdout.contains("run.csv")
    });
    for more in ["", "--state", "--first"] {
        let refused = root.run(&format!("proof docs/run.csv -o p {more}")).expect(13);
        assert!(refused.stderr.contains("still being written") && !root.outside().join("p").exists(), "{refused:?}");
    }
    let said = root.run("verify docs").expect(0).stdout;
    assert!(said.starts_with("! docs: ") && said.contains("1 matching, 1 pending and not compared"), "{said}");
    drop(file);
    root.wait_for("the proof of the closed file", || root.run("proof docs/run.csv").code == 0);
}

#[test]
fn foreign_content_is_named_in_json_and_in_a_letter() {
    let root = or_skip!(mounted(""));
    put(&root, "own", "measured");
    put(&root, "a", "measured");
    root.run("sync").expect(0);
    let stored = root.path("buckets/docs/data/a");
    OpenOptions::new().append(true).open(&stored).unwrap().write_all(b"edited").unwrap();
    fs::set_permissions(root.mnt("docs", "a"), Permissions::from_mode(0o600)).unwrap();
    root.run("proof docs/a --state -o p").expect(0);
    for proof in ["p", "p.state"] {
        let said = root.run(&format!("verify {} --proof {proof} --json", stored.display())).expect(0).json();
        assert_eq!([&said["cause"], &said["compared"]], ["foreign", "content"]);
    }
    root.run("--root bob contact card --as Bob -o card").expect(0);
    // The card came in the body of a mail.
    let card = fs::read_to_string(root.outside().join("card")).unwrap().replace(",\"", ",\n> \"");
    fs::write(root.outside().join("card"), format!("Bob wrote:\n> {card}\nThanks")).unwrap();
    root.run("contact add bob card").expect(0);
    for (name, is_foreign) in [("own", false), ("a", true)] {
        root.run(&format!("share docs/{name} bob -o {name}.age")).expect(0);
        let opened = root.run(&format!("--root bob open {name}.age {name}.got")).expect(27).stderr;
        assert_eq!(opened.contains("from outside wizefs"), is_foreign, "{opened}");
        assert_eq!(opened.contains("and recorded in their ledger"), !is_foreign, "{opened}");
    }
}

#[test]
fn a_range_or_an_opening_is_never_ignored() {
    let root = recorded();
    root.run("proof docs/a.bin --range 0-9 --state -o p").expect(0);
    fs::write(root.outside().join("part"), &fs::read(root.outside().join("a.bin")).unwrap()[..10]).unwrap();
    fs::remove_file(root.outside().join("p")).unwrap();
    root.run("verify part --proof p --range 0-9").expect(0);
    root.run("verify a.bin --proof p --range 0-9").expect(26);
    root.run("remove a.bin docs").expect(0);
    root.run("proof docs/a.bin -o p").expect(0);
    fs::write(root.outside().join("open"), wizefs_evidence::proof_check::opening_text(&[7; 32])).unwrap();
    for more in ["--range 0-9", "--open open"] {
        let refused = root.run(&format!("verify nothing --proof p {more}")).expect(26);
        assert!(refused.stderr.contains("nothing was compared"), "{refused:?}");
    }
}

#[test]
fn a_checkpoint_is_renewed_however_it_was_saved_and_an_altered_one_accuses_nobody() {
    let root = recorded();
    let path = root.outside().join("kept");
    let note = root.run("witness").expect(0).stdout;
    let utf16 = format!("\u{feff}{}", note.replace('\n', " \r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    for saved in [utf16, format!("\u{feff}\n{note}\n \n").into_bytes(), note.trim_end().into()] {
        fs::write(&path, saved).unwrap();
        assert!(root.run("witness -o kept").expect(0).stderr.contains("it continues the last one"));
        assert_eq!(fs::read_to_string(&path).unwrap(), note);
    }
    let size = format!("\n{}\n", note.lines().nth(1).unwrap());
    let (start, signature) = note.rsplit_once(' ').unwrap();
    let other_key_id = format!("{start} {}{}", if signature.starts_with('A') { 'B' } else { 'A' }, &signature[1..]);
    for other in ["\n1\n", "\n999\n"] {
        for note in [&note, &other_key_id] {
            fs::write(&path, note.replace(&size, other)).unwrap();
            assert_eq!(root.run("witness -o kept --json").expect(26).error().1, "damaged");
        }
    }
}

#[test]
fn no_command_prints_the_controls_in_a_name() {
    let root = recorded();
    let name = "a\u{1b}[31m\u{9b}\u{202e}\u{200f}\u{2067}fdp.txt";
    fs::create_dir(root.outside().join("site")).unwrap();
    fs::write(root.outside().join("site").join(name), "a").unwrap();
    let lines = [
        "put site/NAME docs/NAME",
        "verify docs/NAME -v",
        "proof docs/NAME --state -o p",
        "verify site/NAME --proof p",
        "list docs",
        "log docs",
        "search fdp",
        "publish ./site site --dry-run",
        "remove NAME docs --dry-run",
    ];
    for line in lines {
        let ran = root.run(&line.replace("NAME", name)).expect(0);
        let said = ran.stdout + &ran.stderr;
        assert!(
            said.contains("fdp") && !said.contains(|c: char| name.contains(c) && !c.is_ascii_graphic()),
            "{said:?}"
        );
    }
}

#[test]
fn sync_fails_once_after_the_ledger_has_refused_a_change() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; wizefs create other");
    {
        let wallet = Wallet::load(&root.path("wallets/default")).unwrap();
        let options = wizefs_ledger::OpenOptions::new(wallet, LogKey::load(&root.path("wallets/log.key")).unwrap());
        let ledger = Arc::new(Ledger::open(&root.path("ledger"), options).unwrap());
        let notary = Notary::own(Arc::clone(&ledger), ledger.bucket_named("docs").unwrap().unwrap().id).unwrap();
        let op = Op::Rename { from: BucketPath::new("never-there").unwrap(), to: BucketPath::new("b").unwrap() };
        notary.submit(&[Change { number: 1, time_us: 1, cause: Cause::Mount, op }], &[], &[]).unwrap();
        ledger.sync().unwrap();
    }
    root.run("sync other").expect(0);
    assert!(root.run("sync").expect(1).stderr.contains("has refused a change in docs"));
    root.run("sync").expect(0);
}
