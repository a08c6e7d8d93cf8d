//! A reader that never pauses postpones recording. That must not change what is recorded.

use super::{ENCRYPTED, PLAIN, in_bucket, run};
use crate::failing_disk::library;
use crate::root::TestRoot;

/// A script that saves `m/f0` and more files, and runs some Python while they wait for their hashes.
fn while_postponed(files: usize, python: &str, then: &str) -> String {
    format!(
        r#"echo read > m/other; wizefs sync
        python3 - "$0" <<'END'
import hashlib, json, mmap, os, subprocess, sys, threading, time
def read():
    while True:
        open("m/other").close(); time.sleep(.001)
def wizefs(*args): return subprocess.check_output([sys.argv[1], *args], text=True)
def transactions(): return json.loads(wizefs("status", "--json"))["ledger"]["transactions"]
names = ["m/f%d" % n for n in range({files})]
def save_all(text):
    for name in names:
        with open(name, "w") as f: f.write("%s %s\n" % (text, name))
    time.sleep(1)

before = transactions()
threading.Thread(target=read, daemon=True).start()
save_all("first")
{python}
END
        {then}"#
    )
}

#[test]
#[ignore = "long"]
fn campaign_removed_saves_become_final_although_nobody_asks() {
    let python = "for name in names: os.unlink(name)\nwhile transactions() < before + 400: time.sleep(.2)";
    let then = r#"wizefs restore s --deleted; for n in $(seq 0 199); do grep -qx "first m/f$n" m/f$n; done"#;
    for kind in [PLAIN, ENCRYPTED] {
        run(kind, &while_postponed(200, python, then));
    }
}

#[test]
fn overwritten_and_removed_saves_need_few_descriptors() {
    let root = or_skip!(TestRoot::with_fuse());
    let python = "save_all('second')\nfor name in names: os.unlink(name)";
    let then = r#"wizefs sync; wizefs log s --json | grep '"path":"f' | grep -c '"blake3":"' | grep -x 1400"#;
    root.shell(&format!("ulimit -n 512; {}", in_bucket(PLAIN, &while_postponed(700, python, then))));
}

#[test]
fn a_new_link_and_a_mapped_write_lose_no_save() {
    let python = r#"
os.link("m/f1", "m/link"); os.unlink("m/f1"); os.unlink("m/link")
with open("m/f2"), open("m/f2", "r+b") as f, mmap.mmap(f.fileno(), 0) as pages: pages[:5] = b"later"
"#;
    let then = "wizefs sync; wizefs restore s/link; grep 'first m/f1' m/link; wizefs restore s/f2; grep first m/f2";
    run(PLAIN, &while_postponed(100, python, then));
}

#[test]
fn queries_show_postponed_saves() {
    for python in [
        r#"assert "f7" in wizefs("log", "s/f7")"#,
        r#"assert "f77" in wizefs("search", "f77")"#,
        r#"assert hashlib.sha256(b"first m/f7\n").hexdigest() in wizefs("list", "s/f7", "--json")"#,
    ] {
        run(PLAIN, &while_postponed(100, python, ""));
    }
}

#[test]
fn a_removed_file_comes_back_with_its_last_mode() {
    let python = r#"os.chmod("m/f1", 0o600); os.unlink("m/f1")"#;
    run(PLAIN, &while_postponed(100, python, "wizefs restore s/f1; stat -c %a m/f1 | grep -x 600"));
}

#[test]
fn a_frozen_save_that_cannot_be_read_is_reported() {
    let root = or_skip!(TestRoot::with_fuse());
    let preload = library(&root, "failing_disk.c");
    // The second descriptor keeps the workers away, so the save is always frozen.
    let script = "echo 'pread 5' > failing; exec 7>> m/letter; echo text >> m/letter; sleep 2
        rm m/letter; exec 7>&-; wizefs sync
        is_reported() { never 1 wizefs problems --json | grep 'bytes-lost.*letter'; }; eventually is_reported";
    root.shell(&format!(
        "export LD_PRELOAD={} FAILING=$PWD/failing FAILING_PATH=/letter; {}",
        preload.display(),
        in_bucket(PLAIN, script)
    ));
}

#[test]
fn mapped_saves_beside_a_reader_become_versions() {
    let python = r#"
wizefs("sync"); viewer = open("m/other"); save_all("second")
for text in [b"one ", b"two "]:
    with open("m/other", "r+b") as f, mmap.mmap(f.fileno(), 0) as pages: pages[:4] = text; pages.flush()
    time.sleep(1)
"#;
    run(PLAIN, &while_postponed(100, python, "wizefs sync; wizefs restore s/other; grep one m/other"));
}

#[test]
fn a_hold_and_an_erasure_come_after_earlier_saves() {
    let python = r#"
wizefs("sync"); old = json.loads(wizefs("log", "s/f7", "--json", "-n", "1"))["txid"]
save_all("second"); wizefs("forget", old, "--yes")
save_all("third"); wizefs("bucket", "hold", "s", "Case 17"); wizefs("sync")
ops = [json.loads(line)["op"] for line in wizefs("log", "--json").splitlines()]
assert ops.index("hold") < ops.index("put"), ops
"#;
    run(PLAIN, &while_postponed(100, python, ""));
}

#[test]
fn an_erasure_sees_a_save_that_waits_behind_a_large_file() {
    run(
        PLAIN,
        r#"echo secret > m/letter; take; old=$(wizefs log s/letter --json -n 1 | field txid); echo other > m/letter; take
        exec 7> m/image; truncate -s 1G m/image; wizefs sync s &
        is_named() { wizefs status 2>&1 | grep 'hashing s/image'; }; until is_named || ! kill -0 $!; do sleep 0.1; done
        # Opening it again queues the save, even if the node's threads are late.
        echo secret > m/again; sleep 1; : >> m/again
        wizefs forget $old --yes 2>&1 | says 'the content stays: .*again'"#,
    );
}

#[test]
fn a_query_behind_a_large_hash_says_so_and_one_about_a_file_takes_no_snapshot() {
    run(
        PLAIN,
        r#"echo old > m/quiet; wizefs sync; snapshots() { wizefs log --json | grep -c '"op":"snapshot"'; }; before=$(snapshots)
        for n in $(seq 9); do echo $n > m/note; wizefs versions s/note | says present; wizefs forget --content s/note -y; done
        [ $(snapshots) -lt $((before + 9)) ]

        exec 7> m/image; truncate -s 60G m/image; wizefs sync > /dev/null 2>&1 &
        is_hashing() { wizefs status --json | grep '"hashing":\[{'; }; eventually is_hashing; mkdir m/late
        wizefs log s 2>&1 | says 'not recorded yet, because a large file'
        wizefs log s/quiet 2> said; never 1 grep 'not recorded' said; wizefs versions s/quiet; kill_node"#,
    );
}

#[test]
fn an_unclean_stop_names_the_files_that_were_being_written() {
    for (kind, named) in [(PLAIN, "s/note$"), (ENCRYPTED, "encrypted files of s (1)$")] {
        run(
            kind,
            &format!(
                r#"problems() {{ wizefs problems 2>&1 || true; }}
                echo quiet > m/quiet; wizefs sync; exec 7> m/note; echo half >&7; kill_node; exec 7>&-; up m; wizefs sync
                problems | says 'may lack versions: {named}'
                wizefs stop; problems | says 'may lack versions: {named}'"#
            ),
        );
    }
}

#[test]
fn the_remedy_for_a_dead_mount_names_its_place() {
    run(
        PLAIN,
        r#"echo mine > m/a; take; pid=$(cat root/node.lock); kill -9 $pid; eventually has_ended $pid
        wizefs problems 2> said || true; says "wizefs mount s $PWD/m$" < said; wizefs mount s m; grep mine m/a"#,
    );
}
