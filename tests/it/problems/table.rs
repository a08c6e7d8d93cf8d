//! Causes each kind of problem, finds it in every display and in the hook, and ends it with its own remedy.

use super::Office;
use crate::disk_full::disk;
use crate::integrity::damage_state;
use crate::root::TestRoot;
use rustix::process::Signal;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

struct Row {
    code: &'static str,
    subject: &'static str,
    /// What a script cannot do. `None` skips the row.
    prepare: fn(&Office) -> Option<()>,
    cause: &'static str,
    repair: &'static str,
}

const DEFAULT: Row = Row { code: "", subject: "", prepare: |_| Some(()), cause: "", repair: "" };

fn needs_fuse(_: &Office) -> Option<()> {
    TestRoot::with_fuse().map(drop)
}

/// The bucket nas, whose disk is a mount of the other node.
pub(super) fn adopt_from_other_node(office: &Office) -> Option<()> {
    needs_fuse(office)?;
    office.shell("other create deep --mount; nas=$other_root/mnt/deep/nas; mkdir $nas; wizefs create nas --from $nas");
    Some(())
}

/// Each row is a test.
macro_rules! rows {
    ($($name:ident { $($field:ident: $value:expr,)* })*) => {
        const ROWS: &[Row] = &[$(rows!(@one $($field: $value,)*)),*];
        $(#[test]
        fn $name() {
            rows!(@one $($field: $value,)*).run();
        })*
    };
    (@one $($field:ident: $value:expr,)*) => {{
        let mut row = DEFAULT;
        $(row.$field = $value;)*
        row
    }};
}

impl Row {
    fn run(&self) {
        let Row { code, subject, .. } = *self;
        let office = Office::new();
        self.expect_in_displays(&office, false);

        or_skip!((self.prepare)(&office));
        office.shell(self.cause);
        let problem = office.wait_for_problem(code, subject);
        assert!(problem["since"].as_str().unwrap().parse::<jiff::Timestamp>().is_ok(), "{problem}");
        self.expect_in_displays(&office, true);

        // A broken hook cannot hear of itself.
        let can_hear = code != "notify-failed";
        let is_last_event =
            |wanted: &[&str]| office.events(code, subject).pop().is_some_and(|last| wanted.contains(&&*last));
        office.wait_for("the hook to hear the beginning", || !can_hear || is_last_event(&["began", "continues"]));

        office.shell(self.repair);
        office.wait_for("the end", || office.problem(code, subject).is_none());
        self.expect_in_displays(&office, false);
        office.wait_for("the hook to hear the end", || !can_hear || is_last_event(&["ended", "acknowledged"]));
    }

    fn expect_in_displays(&self, office: &Office, is_open: bool) {
        let Row { code, subject, .. } = *self;
        let has_it =
            |list: &Value| list.as_array().unwrap().iter().any(|it| it["code"] == code && it["subject"] == subject);

        let status = office.root.run("status --json").expect(0).json();
        assert_eq!(has_it(&status["problems"]), is_open, "{status}");

        let of_interface = office.shell("get /v1/problems").json();
        assert_eq!(has_it(&of_interface["problems"]), is_open, "{of_interface}");

        let metrics = office.shell("get /metrics").stdout;
        assert_eq!(
            metrics.contains(&format!("wizefs_problems{{code={code:?},subject={subject:?},")),
            is_open,
            "{metrics}"
        );

        let log = office.read("root/node.log");
        let last_line = log.lines().rfind(|line| line.contains(&format!("code={code:?} subject={subject:?}")));
        assert_eq!(last_line.is_some_and(|line| line.contains("problem: ")), is_open, "{log}");

        let doctor = office.root.run("doctor --strict --json");
        assert_eq!(
            doctor.stdout.contains(&format!("\"code\":{code:?},\"subject\":{subject:?}")),
            is_open,
            "{doctor:?}"
        );

        if is_open {
            doctor.expect(1);
            assert!(office.root.run("problems").expect(1).stdout.contains(code));
            let printed = office.root.run("status").expect(0);
            assert!(printed.stderr.contains(&office.read("remedy")), "{printed:?}");
        }
    }
}

#[test]
fn each_code_has_a_row_a_line_in_the_manual_and_a_title_in_the_interface() {
    let read = |path: &str| fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap();
    let source = read("crates/api/src/problem.rs");
    let definitions = source.lines().filter(|line| line.contains(": Code = "));
    let codes: BTreeSet<&str> = definitions.map(|line| line.split('"').nth(1).unwrap()).collect();

    assert_eq!(codes, ROWS.iter().map(|row| row.code).collect());
    for code in codes {
        assert!(read("docs/MONITORING.md").contains(&format!("| `{code}` |")), "{code}");
        assert!(read("ui/src/texts/en-problems.ts").replace('\'', "").contains(&format!(" {code}: ")), "{code}");
    }
}

rows! {
    damaged_ledger {
        code: "ledger-damaged",
        prepare: |office| {
            // Otherwise the next node may take the first snapshot, which it cannot seal, and then `stop` fails.
            office.shell("for name in b c d; do wizefs put a docs/$name; done; wizefs sync docs; wizefs stop");
            damage_state(&office.root);
            Some(())
        },
        cause: "pass_days 31; wizefs node",
        repair: "never 26 follow 'wizefs integrity' 2> remedy; wizefs stop; follow 'wizefs integrity --rebuild'; wizefs node",
    }
    failing_disk {
        code: "disk-failing",
        cause: "echo write 5 > failing; never 1 wizefs put a docs/b",
        repair: "advises 'continues by itself'; rm failing",
    }
    full_data_disk_as_root {
        code: "disk-space",
        subject: "usb",
        prepare: |office| disk(&office.root.outside().join("disk"), 4),
        cause: "adopt; never 1 cat /dev/zero > disk/filler",
        repair: "advises 'free some space'; rm disk/filler",
    }
    clock_set_back {
        code: "clock-wrong",
        cause: "pass_days 1; wizefs put a docs/b; : > clock",
        repair: "advises 'set the clock'; pass_days 1",
    }
    readable_keys {
        code: "keys-exposed",
        subject: "wallets",
        cause: "chmod 755 root/wallets",
        repair: "follow 'chmod .*'",
    }
    lost_key {
        code: "keys-damaged",
        cause: "add_store; mv root/wallets/default key; never 20 wizefs sync --offsite",
        repair: "advises 'restore that file'; mv key root/wallets/default; wizefs sync --offsite",
    }
    retired_key {
        code: "keys-damaged",
        cause: "cp root/wallets/default old; wizefs wallet rotate default; cp root/wallets/default new; cp old root/wallets/default",
        repair: "advises 'newest copy'; cp new root/wallets/default",
    }
    damaged_alert_settings {
        code: "unreadable",
        subject: "alerts",
        cause: "cp root/alerts.conf saved; echo '{' > root/alerts.conf",
        repair: "advises 'repair the file'; cp saved root/alerts.conf",
    }
    hanging_ledger {
        code: "chain-stalled",
        prepare: |office| {
            needs_fuse(office)?;
            office.shell("wizefs mount docs; echo fdatasync 0 > failing; mkdir root/mnt/docs/new");
            // The keeper then hangs too, while it notes the date.
            office.shell("pass_days 1");
            office.wait_for("the stall", || office.shell("truncate -s +60 clock; get /v1/problems").stdout.contains("stalled"));
            Some(())
        },
        repair: "advises 'continues by itself'; rm failing",
    }
    token_of_an_earlier_bucket {
        code: "token-cannot-write",
        subject: "scanner",
        cause: "
            wizefs create scans
            wizefs user add scanner --bucket scans
            wizefs delete scans
            wizefs create scans",
        repair: "follow 'wizefs user remove [^(]*'",
    }
    token_of_an_account_without_permission {
        code: "token-cannot-write",
        subject: "scanner",
        cause: "
            account=$(id -un | sed s/^root$/nobody/)
            wizefs create scans
            chmod 555 root/buckets/scans/data
            wizefs user add scanner --role write --bucket scans --as $account 2> said
            grep 'cannot write to scans' said",
        repair: "advises setfacl; chmod 777 root/buckets/scans/data",
    }
    damaged_offsite_settings {
        code: "unreadable",
        subject: "offsite",
        cause: "add_store; cp -a root/offsite saved; echo '{' > root/offsite/settings",
        repair: "cp saved/settings root/offsite",
    }
    list_that_cannot_be_saved {
        code: "task-failed",
        subject: "problems",
        cause: "mkdir root/health.problems.tmp; wizefs verify --every 0",
        repair: "rmdir root/health.problems.tmp",
    }
    killed_node {
        code: "unclean-stop",
        prepare: |office| {
            office.root.kill_node();
            Some(())
        },
        cause: "wizefs node",
        repair: "advises 'ends after a day'; pass_days 1",
    }
    old_certificate {
        code: "certificate-expires",
        cause: "certify_for_days 20; wizefs stop; wizefs node --tls --listen 127.0.0.1:0; pass_days 7",
        repair: "advises 'replace cert.pem and key.pem'; certify_for_days 90",
    }
    damaged_bucket_settings {
        code: "bucket-broken",
        subject: "docs",
        cause: "wizefs stop; echo '{' > root/buckets/docs/wizefs.conf; wizefs node",
        repair: "advises away; wizefs stop; mv root/buckets/docs/wizefs.conf .; wizefs node",
    }
    unplugged_disk {
        code: "bucket-missing",
        subject: "usb",
        cause: "adopt; mv disk away",
        repair: "advises 'mount its disk'; mv away disk",
    }
    hanging_disk {
        code: "bucket-hangs",
        subject: "nas",
        prepare: |office| {
            adopt_from_other_node(office)?;
            office.other.signal(Signal::STOP);
            Some(())
        },
        repair: "advises 'continues by itself'; kill -CONT $(cat $other_root/node.lock)",
    }
    dead_data_disk {
        code: "disk-failing",
        subject: "nas",
        prepare: |office| {
            adopt_from_other_node(office)?;
            office.other.kill_node();
            Some(())
        },
        repair: "advises 'mount its disk'; other mount deep",
    }
    unmounted_folder {
        code: "not-recording",
        subject: "usb",
        prepare: needs_fuse,
        cause: "adopt; chmod go= disk/usb",
        repair: "follow 'wizefs mount [^(]*'",
    }
    unreadable_new_file {
        code: "not-recording",
        subject: "docs",
        prepare: needs_fuse,
        cause: "wizefs stop; FAILING_PATH=/data/new wizefs node; wizefs mount docs; echo pread 5 > failing; noise 3M > root/mnt/docs/new",
        repair: "advises 'continues by itself'; rm failing",
    }
    file_in_a_bare_mountpoint {
        code: "stray-files",
        subject: "docs",
        prepare: needs_fuse,
        cause: "mkdir m; wizefs mount docs m --at-start; wizefs stop; chmod u+w m; touch m/letter; wizefs node",
        repair: "advises 'remove that folder'; cp docs.stray-*/letter m; rm -r docs.stray-*",
    }
    mount_at_another_place {
        code: "mount-differs",
        subject: "docs",
        prepare: needs_fuse,
        cause: "mkdir m; wizefs mount docs --at-start; wizefs unmount docs; wizefs mount docs m",
        repair: "follow 'wizefs unmount[^.]*'",
    }
    upgraded_program {
        code: "restart-needed",
        cause: "wizefs stop; cp \"$0\" program; (BASH_ARGV0=./program; wizefs node); rm program",
        repair: "advises 'wizefs stop; wizefs node'; wizefs stop; wizefs node",
    }
    rotten_file {
        code: "files-differ",
        subject: "docs",
        cause: "file=root/buckets/docs/data/a; touch -r $file time; echo fIrst > $file; touch -r time $file; pass_days 31",
        repair: "never 26 follow 'wizefs verify docs'; follow 'wizefs repair docs'",
    }
    damage_found_by_get {
        code: "files-differ",
        subject: "docs",
        cause: "wizefs verify --every 0; touch root/buckets/docs/data/stray; never 26 wizefs verify docs
            echo fIrst > root/buckets/docs/data/a; rm a; never 26 wizefs get a docs; wizefs accept docs/stray",
        repair: "follow 'wizefs repair docs'",
    }
    damage_found_in_an_encrypted_mount {
        code: "files-differ",
        subject: "safe",
        prepare: needs_fuse,
        cause: "echo 'a long passphrase' > pass; wizefs create safe --encrypt --passfile pass --mount
            noise 100K > root/mnt/safe/b; wizefs unmount safe; rot $(find root/buckets/safe/data -size +90k) 5000
            wizefs mount safe --passfile pass; never 1 cat root/mnt/safe/b > /dev/null",
        repair: "follow 'wizefs repair safe'",
    }
    encrypted_damage_before_a_restart {
        code: "files-differ",
        subject: "safe",
        prepare: needs_fuse,
        cause: "echo 'a long passphrase' > pass; wizefs create safe --encrypt --passfile pass --mount
            noise 100K > root/mnt/safe/b; wizefs sync; rot $(find root/buckets/safe/data -size +90k) 5000
            never 26 wizefs verify safe/b; wizefs stop; wizefs node",
        repair: "wizefs mount safe --passfile pass; follow 'wizefs repair safe'",
    }
    overwritten_files {
        code: "mass-change",
        subject: "docs",
        prepare: needs_fuse,
        cause: "wizefs mount docs; write_files root/mnt/docs good; wizefs sync; pass_days 1
            write_files root/mnt/docs bad; wizefs sync",
        repair: "follow 'wizefs restore [^(]*'; never 1 grep -r bad root/mnt/docs; acknowledge",
    }
    excluded_files {
        code: "files-excluded",
        subject: "docs",
        cause: "wizefs bucket exclude docs a",
        repair: "acknowledge",
    }
    no_space_for_versions {
        code: "versions-missing",
        subject: "docs",
        cause: "wizefs bucket versions docs --space 1M --yes; noise 3M > big; wizefs put big docs",
        repair: "follow 'wizefs bucket versions docs --space auto'",
    }
    old_versions_dropped {
        code: "versions-dropped",
        subject: "docs",
        cause: "wizefs bucket versions docs --space 2M --days 0 --yes; for n in $(seq 12); do noise 200K $n > f; wizefs put f docs; done",
        repair: "acknowledge",
    }
    outside_file_without_room_for_a_version {
        code: "bytes-lost",
        subject: "docs",
        prepare: needs_fuse,
        cause: "wizefs bucket versions docs --space 1M --yes; noise 3M > root/buckets/docs/data/big; wizefs mount docs; rm root/mnt/docs/big",
        repair: "advises 'check these files'; acknowledge",
    }
    rotten_old_version {
        code: "versions-damaged",
        subject: "docs",
        cause: "noise 1M > b; wizefs put b docs; wizefs remove b docs; wizefs stop
            pack=$(find root/versions -type f -size +900k); chmod u+w $pack
            rot $pack 500000; pass_days 31; wizefs node",
        repair: "advises 'check the disk'; acknowledge",
    }
    checks_turned_off {
        code: "checks-off",
        cause: "wizefs verify --every 0",
        repair: "follow 'wizefs verify --every 30'",
    }
    bucket_that_stays_locked {
        code: "check-overdue",
        subject: "safe",
        prepare: needs_fuse,
        cause: "echo 'a long passphrase' > pass; wizefs create safe --encrypt --passfile pass; wizefs stop; pass_days 40; wizefs node",
        repair: "advises 'wizefs mount safe'; wizefs mount safe --passfile pass",
    }
    disk_away_during_its_check {
        code: "check-failed",
        subject: "usb",
        cause: "adopt; wizefs stop; mv disk away; pass_days 31; wizefs node",
        repair: "mv away disk; follow 'wizefs verify usb'",
    }
    rotten_base_in_the_store {
        code: "replica-damaged",
        cause: "add_store; base=$(find store/base* -type f -print -quit); chmod u+w $base; rot $base 100; pass_days 8",
        repair: "follow 'wizefs offsite check --read'; acknowledge",
    }
    rotten_copy {
        code: "replica-damaged",
        subject: "far",
        prepare: |office| {
            office.shell("join_other; other create far; other put a far");
            office.root.wait_for("the copy", || office.root.path("buckets/far/data/a").exists());
            Some(())
        },
        cause: "wizefs verify far; rot root/buckets/far/data/a 0; pass_days 31",
        repair: "advises 'check the disk'; acknowledge",
    }
    unplugged_store {
        code: "backup-failed",
        cause: "add_store; mv store away; wizefs put a docs/b
            never 60 wizefs sync --offsite; never 1 wizefs problems; pass_seconds 600",
        repair: "advises 'its disk is mounted'; mv away store; follow 'wizefs sync --offsite'",
    }
    wiped_store {
        code: "backup-failed",
        cause: "add_store; rm -r store; pass_days 8; eventually never 1 wizefs problems; pass_seconds 600",
        repair: "follow 'wizefs offsite remove'; rm rescue; add_store",
    }
    slow_store {
        code: "backup-behind",
        cause: "wizefs stop; FAILING_PATH=/store/ wizefs node; add_store
            echo write 0 > failing; wizefs put a docs/b; pass_days 1",
        repair: "rm failing; follow 'wizefs sync --offsite'",
    }
    file_that_is_gone_before_its_upload {
        code: "backup-incomplete",
        cause: "wizefs create scratch --versions off; echo lost > b; wizefs put b scratch; rm root/buckets/scratch/data/b
            wizefs offsite add store --recovery rescue; never 14 wizefs sync --offsite",
        repair: "wizefs repair scratch/b --from b; follow 'wizefs sync --offsite'",
    }
    recovery_file_that_was_never_saved {
        code: "backup-without-recovery",
        cause: r#"curl -fsS --unix-socket root/node.sock -X PUT --json "{\"store\":\"$PWD/store\"}" http://localhost/v1/offsite > /dev/null
            wizefs sync --offsite; wizefs stop; wizefs node; pass_seconds 601"#,
        repair: "follow 'wizefs offsite add .*'; grep AGE-SECRET-KEY FILE",
    }
    erasure_that_a_disk_has_missed {
        code: "backup-erasing",
        cause: "add_store; wizefs offsite add store --away 14d; echo secret | wizefs put - docs/b; wizefs sync --offsite; mv store drawer
            wizefs remove b docs; wizefs forget --yes --content docs/b; mv drawer store; wizefs sync --offsite",
        repair: "wizefs offsite prune --yes",
    }
    store_that_does_not_delete {
        code: "backup-locked",
        cause: "add_store; base=$(echo store/bases/*); if [ $(id -u) = 0 ]; then chattr +i $base; else chmod 500 $base; fi
            wizefs wallet new w; wizefs sync --offsite",
        repair: "if [ $(id -u) = 0 ]; then chattr -i store/bases/*; fi; chmod 700 store/bases/*; follow 'wizefs sync --offsite'",
    }
    store_away_for_weeks {
        code: "backup-unchecked",
        cause: "add_store; mv store away; pass_days 14",
        repair: "mv away store; follow 'wizefs offsite check'",
    }
    stopped_witness {
        code: "witness-failed",
        subject: "friend",
        cause: r#"serve other; eval "$(other witness for $(vkey wizefs))"; other stop; wizefs put a docs/b; pass_days 1"#,
        repair: "serve other; follow 'wizefs witness now'",
    }
    cosigned_log_with_two_histories {
        code: "witness-conflict",
        subject: "ann",
        cause: r#"wizefs stop; serve wizefs; other create docs; other contact card -o card; wizefs contact add ann card
            paste_on_other "$(wizefs witness for ann)"; cp -a $other_root fork
            other put a docs/b; other witness now; other_root=fork
            for name in c d e; do other put a docs/$name; never 1 other witness now; done"#,
        repair: "acknowledge",
    }
    stopped_main_chain {
        code: "anchor-failed",
        cause: r#"eval "$(other invite --shard --at 127.0.0.1:0) --as branch"; other stop; wizefs put a docs/b"#,
        repair: "other node; follow 'wizefs sync --main'",
    }
    stopped_mail_host {
        code: "mail-failed",
        prepare: |office| {
            office.shell(r#"serve other; eval "$(other box add ann)"; other stop"#);
            office.wait_for("a day without mail", || office.shell("pass_days 1; get /v1/problems").stdout.contains("mail-failed"));
            Some(())
        },
        repair: "advises 'retries by itself'; serve other",
    }
    no_majority {
        code: "chain-stalled",
        cause: r#"wizefs stop; mv root/alerts.conf .; rm -r root; eval "$(other invite --at 127.0.0.1:0) --as lab"
            mv alerts.conf root; other stop"#,
        repair: "wizefs stop; wizefs node; never 1 wizefs problems > listed; grep chain-stalled listed
            advises 'continues by itself'; other node",
    }
    root_restored_from_an_old_copy {
        code: "node-excluded",
        prepare: |office| {
            office.shell("join_other");
            office.root.wait_for("the file by which a copy is noticed", || office.root.path("ledger/place").exists());
            Some(())
        },
        cause: "wizefs stop; other stop; cp -a root old; rm -r root; mv old root; wizefs node",
        repair: "advises 'start the other machines'; other node",
    }
    stopped_machine {
        code: "machine-down",
        subject: "lab",
        // Its remedy changes when lab counts as silent.
        cause: r#"join_other; wizefs sync --copies 2; other stop; is_silent() { wizefs nodes --json | grep '"reachable":false'; }; eventually is_silent"#,
        repair: "advises 'on lab, start the node'; other node",
    }
    machine_gone_for_good {
        code: "machine-down",
        subject: "lab",
        // Until a real timeout, lab counts as a machine that answers and is behind.
        cause: r#"join_other; other stop; is_silent() { wizefs nodes --json | grep '"reachable":false'; }; eventually is_silent"#,
        repair: "advises 'for good: wizefs leave lab'; wizefs leave lab --yes",
    }
    only_copy_away {
        code: "copy-incomplete",
        subject: "docs",
        cause: "join_other; other stop",
        repair: "follow 'wizefs bucket copies docs' > copies; grep lab copies; other node",
    }
    save_during_a_takeover {
        code: "files-set-aside",
        subject: "docs",
        prepare: needs_fuse,
        cause: "join_other; wizefs mount docs; wizefs sync --copies 2; exec 7> root/mnt/docs/late
            other hand docs lab --force; echo late >&7",
        repair: "eventually grep -r late root/replaced/docs; acknowledge",
    }
    takeover_beside_an_open_file {
        code: "recovery-differs",
        subject: "theirs",
        prepare: needs_fuse,
        cause: "join_other; mkdir m; other create theirs; other mount theirs m; echo 1 > m/db; echo 1 > m/journal; other sync --copies 2
            exec 7>> m/db; echo 2 >&7; rm m/journal; echo 1 > late; other put late theirs
            wizefs hand theirs office --force 2>&1 | grep 'undone: theirs/journal'",
        repair: "wizefs get journal theirs -; acknowledge",
    }
    open_file_that_cannot_be_captured {
        code: "snapshot-incomplete",
        subject: "docs",
        prepare: needs_fuse,
        cause: "wizefs mount docs; exec 7> root/mnt/docs/image; truncate -s 2T root/mnt/docs/image
            sleep 600 >&7 2>&1 & echo $! > writer; wizefs sync",
        repair: "rm root/mnt/docs/image; kill $(cat writer); follow 'wizefs sync docs'",
    }
    broken_hook {
        code: "notify-failed",
        cause: "touch deaf; wizefs verify --every 0",
        repair: "rm deaf; follow 'wizefs notify --test'",
    }
    stopped_monitor {
        code: "heartbeat-failed",
        cause: "other node --listen 127.0.0.1:0 --json | field rest > address
            other stop; wizefs heartbeat http://$(cat address)/healthz",
        repair: "other node --listen $(cat address); follow 'wizefs heartbeat --test'",
    }
}
