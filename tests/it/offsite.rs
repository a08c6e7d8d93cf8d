//! The offsite store: a root is sent, burns, and is rescued.

mod damage;
mod deleted_buckets;
mod deleting;
mod evidence;
mod keeping;
mod machines;
mod moving;
mod recovery_files;
mod rescuing;
mod returning;
mod rotating;
mod s3;
mod settings;
mod space;
mod trial;

use crate::agreement::eventually;
use crate::cluster::{invite, put, status};
use crate::failing_disk::library;
use crate::root::{Ran, TestRoot, finish};
use crate::sweep::sample;
use crate::witnesses::with_clock;
use serde_json::{Value, json};
use std::fs;

/// A root with the file docs/a, and the folder `store` beside it. No node runs.
fn with_store() -> TestRoot {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    put(&root, "docs", "a").expect(0);
    root.shell("wizefs offsite add store --recovery rescue; wizefs sync --offsite; wizefs stop");
    root
}

fn offsite(root: &TestRoot) -> Value {
    root.run("offsite --json").expect(0).json()
}

/// A new machine that has the recovery file of another, and a copy of its store.
fn with_copy_of(old: &TestRoot) -> TestRoot {
    let new = TestRoot::new();
    new.shell(&format!("cp -a {0}/rescue {0}/store .", old.outside().display()));
    new
}

/// Rescue a copy of the store, so that the old machine can go on.
#[track_caller]
fn drill(old: &TestRoot, exit: i32) -> (TestRoot, Ran) {
    let new = with_copy_of(old);
    let ran = new.run_long("offsite rescue rescue --from store").expect(exit);
    (new, ran)
}

#[test]
fn the_closed_top_folder_of_an_archive_is_closed_after_a_restore() {
    let old = or_skip!(TestRoot::with_fuse());
    old.shell(
        "wizefs create docs --kind lz --mount
        echo 1 >root/mnt/docs/a
        chmod 770 root/mnt/docs
        wizefs offsite add store --recovery rescue
        wizefs sync --offsite
        wizefs unmount docs",
    );
    let (new, _) = drill(&old, 0);
    assert_eq!(new.shell("stat -c %a root/buckets/docs/data").stdout, "770\n");
}

/// The script whose `decrypted` prints all that the store has, without encryption and compression.
const DECRYPTED: &str = "decrypted() {
    find store -type f | while read -r object; do age -d -i rescue $object | case $object in */packs/*) cat;; *) zstd -d;; esac; done
}";

/// All that must be the same after a rescue.
const RECORD: &str = "record() {
    wizefs log --json -n 100000 | grep -o '\"txid\":\"[0-9a-f]*\"'; wizefs wallet list --json; wizefs user list --json
    for bucket in docs adopted old.zip live.zip safe; do
        (cd $(wizefs mount $bucket $(test $bucket = safe && echo --passfile new-pass) --json | grep -o '\"mountpoint\":\"[^\"]*' | cut -d'\"' -f4)
        find . -mindepth 1 \\( -type f -printf '%p %m %T@\\n' -exec sha256sum {} + -o -printf '%p %y %m %l\\n' \\) | sort)
    done
    for txid in $(wizefs versions docs/report --json | grep -o '\"txid\":\"[0-9a-f]*' | cut -d'\"' -f4); do
        wizefs get report docs - --at $txid
    done
}";

#[test]
#[ignore = "long"]
fn campaign_a_root_with_all_kinds_of_buckets_an_erasure_and_a_rotation_burns_and_comes_back() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&format!(
        "{DECRYPTED}; {RECORD}
        echo 'four words are enough' > pass; echo 'four other words here' > new-pass
        mkdir -p papers/sub/empty; seq 5000 > papers/sub/table; noise 900000 > papers/scan; ln -s scan papers/link
        truncate -s 30M papers/holes; chmod 400 papers/scan; chmod 750 papers; (cd papers; zip -qr ../old.zip sub; zip -qr ../live.zip sub)
        wizefs create docs --mount; wizefs create adopted --from papers; wizefs create old.zip --kind zip --from old.zip
        wizefs create live.zip --kind lz --from live.zip; wizefs create safe --encrypt --passfile pass --mount
        cp -a papers/. root/mnt/safe; cp papers/scan root/mnt/docs; echo first > root/mnt/docs/report; wizefs sync
        wizefs offsite add store --recovery rescue 2>&1 | grep 'old.zip keeps its present contents'
        echo plain-content > root/mnt/docs/plain-name; echo private-content > root/mnt/docs/private-name; wizefs sync --offsite
        rm root/mnt/docs/private-name; echo second > root/mnt/docs/report; wizefs sync --offsite
        never 1 grep -rqa -e plain-name -e plain-content -e report store
        decrypted > all; grep -qa private-content all
        for txid in $(wizefs log docs/private-name --json | grep -o '\"txid\":\"[0-9a-f]*' | cut -d'\"' -f4); do wizefs forget --yes $txid; done
        decrypted > all; grep -qa plain-content all; never 1 grep -qa -e private-content -e private-name all
        wizefs bucket passwd safe --passfile pass --new-passfile new-pass; wizefs wallet rotate default; wizefs user add ann
        echo third > root/mnt/docs/report; wizefs sync --offsite; echo fourth > root/mnt/docs/report; wizefs sync
        wizefs unmount docs; wizefs unmount safe; record > before; wizefs proof docs/report -o report.proof; wizefs witness -o checkpoint
        wizefs witness list --policy > keys; wizefs sync --offsite; wizefs offsite check --read"
    ));
    root.kill_node();
    root.shell("for mount in root/mnt/*; do umount -l $mount || true; done; chmod -R u+w root papers; rm -rf root papers old.zip live.zip");
    let rescued = root.run_long("offsite rescue rescue --json").expect(0).json();
    assert_eq!((&rescued["buckets"], &rescued["moved"]), (&json!(5), &json!(["live.zip", "old.zip"])));
    root.shell(&format!(
        "{RECORD}; record > after; diff before after; test -f papers/sub/table; test $(stat -c %a papers) = 750; test $(du -k papers/holes | cut -f1) -lt 1000
        wizefs witness -o checkpoint; wizefs integrity; wizefs verify --versions
        wizefs verify root/mnt/docs/report --proof report.proof --policy keys
        for bucket in docs adopted live.zip safe; do echo more > root/mnt/$bucket/new; done
        wizefs sync --strict --offsite; wizefs verify; wizefs offsite check --read
        wizefs log --json > log; never 1 grep foreign log"
    ));
    let (again, _) = drill(&root, 0);
    assert_eq!(again.run("get new adopted -").expect(0).stdout, "more\n");
    assert!(again.path("buckets/adopted/data/new").exists(), "its path is taken");
}

#[test]
fn a_store_that_would_be_useless_or_is_in_use_is_refused() {
    let (root, other) = (with_store(), TestRoot::new());
    other.shell("mkdir papers; wizefs create docs --from papers; echo mine > taken");
    for (line, exit, says) in [
        ("store", 2, "--recovery"),
        ("store --recovery taken", 11, "exists"),
        ("store --recovery root/rescue", 2, "lost with the root"),
        ("store --recovery nowhere/rescue", 1, "cannot write"),
        ("root/store --recovery rescue", 2, "cannot be inside"),
        ("papers/store --recovery rescue", 2, "cannot be inside"),
        ("s3://archive/office --recovery rescue", 2, "https://HOST/BUCKET/PREFIX"),
        ("s3.example/archive --recovery rescue", 2, "https://HOST/BUCKET/PREFIX"),
        ("http://127.0.0.1:1/a --recovery rescue", 2, "--keyfile"),
        ("http://127.0.0.1:1/a --recovery rescue --keyfile taken", 2, "has no key"),
        (&format!("{}/store --recovery rescue", root.outside().display()), 13, "a store already"),
    ] {
        let ran = other.run_long(&format!("offsite add {line}")).expect(exit);
        assert!(ran.stderr.contains(says), "{ran:?}");
    }
    assert!(offsite(&other)["store"].is_null() && !other.outside().join("rescue").exists());
    other.run("sync --offsite").expect(1);
    root.run_long("offsite add second --recovery other").expect(23);
    root.shell("wizefs offsite add store --every 5m --recovery again; cmp rescue again; wizefs offsite check --read");
    assert!(root.run_long(&format!("{} --again", invite(&other))).expect(23).stderr.contains("offsite remove"));
    root.run_long("offsite rescue rescue").expect(8);
    other.run_long(&format!("--root new offsite rescue {}/rescue --from papers", root.outside().display())).expect(60);
    assert!(!other.outside().join("new").exists());
}

#[test]
fn status_and_doctor_say_that_there_is_no_independent_backup() {
    TestRoot::new().shell(
        "wizefs create docs; wizefs status 2>&1 > /dev/null | grep 'there is no backup'; wizefs problems
        wizefs doctor | grep '^! offsite .*there is no backup'; wizefs doctor --json | grep '\"offsite\",\"status\":\"ok\"'

        wizefs offsite add store --recovery rescue; wizefs sync --offsite; wizefs problems
        wizefs status 2>&1 | grep 'no independent backup'; wizefs doctor | grep '^! offsite .*no independent backup'",
    );
}

#[test]
fn a_node_sends_by_itself_and_says_when_it_cannot() {
    let root = with_store();
    let is_sent = || offsite(&root)["block"] == status(&root)["ledger"]["height"];
    root.run("offsite add store --every 1s").expect(0);
    put(&root, "docs", "b").expect(0);
    eventually("a round", is_sent);
    root.shell(
        "wizefs offsite add store --every 1h; wizefs sync --offsite; echo c > c; wizefs put c docs; wizefs stop",
    );
    assert!(is_sent(), "a node that stops sends the rest");

    // A disk that is not mounted looks like an empty folder.
    root.shell("mv store unmounted; mkdir store; echo four words are enough > d; wizefs put d docs");
    assert!(root.run("sync --offsite").expect(60).stderr.contains("mounted"));
    for line in ["proof docs/d", "witness -o checkpoint", "share docs/d --passphrase --passfile d -o d.age"] {
        assert!(root.run_long(line).expect(0).stderr.contains("rescued ledger"), "{line}");
    }
    assert!(root.run("doctor").stdout.contains("there is no store"));
    root.shell("rmdir store; mv unmounted store; wizefs sync --offsite");
    assert!(is_sent() && offsite(&root)["problem"].is_null());
    put(&root, "docs", "e").expect(0);
    assert!(with_clock(&root, 7300, "status").expect(0).stderr.contains("waited 2 hours"));
    root.run_long("proof docs/e").expect(0);
    assert!(is_sent(), "a proof is never ahead of the store");
}

#[test]
fn what_the_store_lacks_is_named_and_does_not_pass_for_rescued() {
    let root = TestRoot::new();
    root.shell(
        "wizefs create docs
        wizefs create scratch --versions off
        echo b > b
        wizefs put b docs
        wizefs put b scratch
        rm root/buckets/scratch/data/b
        wizefs offsite add store --recovery rescue
        wizefs sync docs --offsite",
    );
    assert!(root.run("sync --offsite").expect(14).stderr.contains("scratch: the contents of 1 present file"));
    assert!(root.run("offsite").expect(0).stdout.contains("everything else up to"));
    let (new, ran) = drill(&root, 14);
    assert!(
        ran.stdout.contains("scratch/b: its content is not in the store") && !ran.stderr.contains("all match"),
        "{ran:?}"
    );
    new.run("verify docs").expect(0);
    new.run("verify scratch").expect(26);
}

#[test]
fn erased_contents_leave_the_store_or_the_command_says_that_they_stay() {
    let root = with_store();
    root.shell(&format!(
        "{DECRYPTED}; store() {{ echo $1 > $2; wizefs put $2 $3; wizefs sync --offsite; }}
        wizefs create gone; wizefs create now --versions present
        store secret-one a docs; store later a docs; store secret-two b gone; store secret-three c now; store later c now
        mv store away; wizefs forget --yes --content docs/a 2>&1 | grep 'still has'; mv away store
        wizefs delete gone; wizefs bucket erase gone --yes; wizefs forget --yes --content now/c; decrypted > all; grep -qa later all; never 1 grep -a secret- all
        wizefs offsite check --read"
    ));
    assert_eq!(drill(&root, 0).0.run("get c now -").expect(0).stdout, "later\n");
}

#[test]
fn the_old_machine_and_a_root_from_a_backup_stop_and_delete_nothing() {
    let old = with_store();
    old.shell("cp -a root backup; echo b > b; wizefs put b docs; wizefs wallet new w; wizefs sync --offsite");
    let new = TestRoot::new();
    new.run_long(&format!("offsite rescue {}/rescue", old.outside().display())).expect(0);
    // These make new bases, after which the earlier steps are deleted.
    new.shell("for name in x y; do wizefs wallet new $name; wizefs sync --offsite; done; wizefs stop");
    let listing = || old.shell("find store -type f | sort").stdout;
    let before = listing();
    for root in ["root", "backup"] {
        old.shell(&format!("wizefs --root {root} delete docs"));
        assert!(old.run(&format!("--root {root} sync --offsite")).expect(13).stderr.contains("another machine writes"));
        old.run(&format!("--root {root} offsite check")).expect(13);
    }
    assert_eq!((listing(), &offsite(&old)["problem"]["exit"]), (before, &json!(13)));
    new.shell("wizefs offsite check --read; wizefs get b docs -");
    old.shell("wizefs offsite remove; wizefs offsite add second --recovery second.rescue; wizefs sync --offsite");
}

/// Run a command, which is killed at its step with this number. Returns whether it was.
pub(crate) fn is_killed_at(root: &TestRoot, step: usize, line: &str) -> bool {
    let steps = root.outside().join("steps");
    fs::write(&steps, vec![0; step]).unwrap();
    let mut command = root.command(&line.split(' ').collect::<Vec<_>>());
    command.env("LD_PRELOAD", library(root, "kill_at_step.c")).env("STEPS", &steps).env("FSYNC_IS_STEP", "1");
    let ran = finish(command.spawn().unwrap());
    let is_killed = fs::metadata(&steps).unwrap().len() == 0;
    fs::remove_file(steps).unwrap();
    assert!(is_killed || ran.code == 0, "{ran:?}");
    is_killed
}

/// How many more files the store has than a complete check expects.
fn surplus_objects(root: &TestRoot) -> i64 {
    let checked = root.shell("wizefs offsite check --read --json").json();
    let files: i64 = root.shell("find store -type f | wc -l").stdout.trim().parse().unwrap();
    files - checked["objects"].as_i64().unwrap() - checked["merged"].as_i64().unwrap()
}

/// Kill a round at each of its steps. `change` is a script that changes docs/a to `$n`.
fn kill_each_round(change: &str) {
    let root = with_store();
    let mut sent = "a".to_owned();
    for step in sample(1.., 3) {
        root.shell(&format!("n={step}; echo -n $n > a; wizefs put a docs; {change}"));
        let is_killed = is_killed_at(&root, step, "sync --offsite");
        let found = drill(&root, 0).0.run("get a docs -").expect(0).stdout;
        assert!(found == step.to_string() || is_killed && found == sent, "{found} at step {step}");

        root.shell("wizefs sync --offsite");
        assert_eq!(surplus_objects(&root), 0, "left over at step {step}");

        sent = step.to_string();
        if !is_killed {
            return assert!(step > 8, "{step}");
        }
    }
}

/// Several threads make these files, in more than one batch.
#[test]
fn many_files_with_shared_contents_come_back_into_a_write_protected_folder() {
    const LIST: &str = "list() { (cd papers; find . -type f -printf '%p %m %T@\\n' -exec sha256sum {} + -o -printf '%p %m\\n' | sort); }";
    let root = TestRoot::new();
    root.shell(&format!(
        "{LIST}; mkdir -p papers/closed
        for n in $(seq 600); do echo $((n % 200)) > papers/closed/$n; done
        noise 2M > papers/scan; cp papers/scan papers/closed; chmod 444 papers/closed/1*; chmod 555 papers/closed
        wizefs create docs --from papers; wizefs offsite add store --recovery rescue; wizefs sync --offsite; wizefs stop
        list > before; chmod -R u+w root papers; rm -r root papers
        wizefs offsite rescue rescue; list | diff before -; wizefs verify --versions
        wizefs stop; chmod u+w papers/closed"
    ));
}

#[test]
#[ignore = "long"]
fn campaign_a_kill_at_each_step_of_a_round_leaves_a_store_that_can_be_rescued() {
    kill_each_round("");
}

#[test]
#[ignore = "long"]
fn campaign_a_kill_at_each_step_of_a_base_that_drops_packs_leaves_a_store_that_can_be_rescued() {
    kill_each_round("wizefs wallet new w$n; wizefs forget --yes --content docs");
}

#[test]
#[ignore = "long"]
fn campaign_a_rescue_continues_after_a_kill_at_any_step_and_nothing_else_opens_its_root() {
    let old = with_store();
    old.shell(
        "mkdir papers; seq 100000 > papers/b; wizefs create more --from papers; wizefs sync --offsite; rm -r papers",
    );
    let mut was_refused = false;
    for step in sample((1..).step_by(5), 2) {
        let new = with_copy_of(&old);
        if !is_killed_at(&new, step, "offsite rescue rescue --from store") {
            break;
        }
        if new.path("offsite/rescue").exists() {
            was_refused = new.run("list").expect(8).stderr.contains("is not finished");
        }
        if new.path("offsite/rescue").exists() || !new.path("wallets/log.key").exists() {
            new.run_long("offsite rescue rescue --from store").expect(0);
        }
        new.shell("wizefs verify; seq 100000 | cmp - <(wizefs get b more -); echo c > c; wizefs put c docs; wizefs sync --offsite");
        old.shell("rm -rf papers");
    }
    assert!(was_refused);
}

#[test]
fn a_restriction_reaches_the_store_at_once_or_warns() {
    let root = with_store();
    root.shell(
        "for name in ann bob; do wizefs user add $name --role write; done
        wizefs offsite add store --every 1h; wizefs sync --offsite; wizefs user remove ann; mv store away
        for change in 'user set bob --role read' 'user remove bob' 'bucket hold docs case'; do
            wizefs $change 2> said; grep 'a rescue would undo it' said
        done",
    );
    root.kill_node();
    root.shell("mv away store");
    assert!(drill(&root, 0).1.stderr.contains("the tokens of bob work"));
}

#[test]
fn a_rescued_root_does_not_reuse_the_numbers_of_erased_changes() {
    let root = with_store();
    root.shell(
        "put=$(echo secret | wizefs put - docs/client); removal=$(wizefs remove client docs)
        wizefs forget --yes $put; wizefs forget --yes $removal",
    );
    drill(&root, 0).0.shell(
        "echo new | wizefs put - docs/new; wizefs export docs case
        wizefs verify case --export | grep 'erased or withheld: 2'",
    );
}
