//! SQLite, PostgreSQL and git work without a pause, and their own checks pass on what comes back.

use super::{ENCRYPTED, LZ, PLAIN, in_bucket};
use crate::cluster::{machines, name_of};
use crate::root::TestRoot;

const LIGHT: &str = "wal delete git";

fn rounds() -> u32 {
    std::env::var("WIZEFS_TEST_SNAPSHOTS").map_or(1, |count| count.parse().unwrap())
}

/// PostgreSQL takes long, so a short run has it only in its own test.
fn programs() -> String {
    if rounds() > 1 { format!("{LIGHT} postgres") } else { LIGHT.to_owned() }
}

fn run_on(root: &TestRoot, kind: (&str, &str), programs: &str, script: &str) {
    std::fs::write(root.outside().join("programs.py"), include_str!("programs.py")).unwrap();
    let functions = include_str!("busy.sh");
    // A rescue or a takeover takes much longer than a restore, because the programs go on while it waits for the store or the copies.
    let counts = format!("rounds={}; long_rounds={}", rounds(), rounds().div_ceil(10));
    let script = format!("programs='{programs}'; {counts}\n{functions}\nprogram init m\n{script}");
    root.try_shell(rounds(), &in_bucket(kind, &script)).expect(0);
}

fn run(kind: (&str, &str), programs: &str, script: &str) {
    if let Some(root) = TestRoot::with_fuse() {
        run_on(&root, kind, programs, script);
    }
}

const RESTORES: &str = r#"start
    for round in $(seq $rounds); do
        snapshot; go_on; time=$(now)
        if [ $((round % 5)) = 1 ]; then kill_node; stop; up m; start; fi
        check_restore; if [ $((round % 3)) = 1 ]; then check_restore $time; fi
    done
    stop; wizefs restore s --at $at --delete; program check m; wizefs sync; wizefs verify s; wizefs integrity"#;

const RESCUES: &str = r#"wizefs offsite add store --recovery key --every 1s
    is_sent() { [ $(wizefs offsite --json | sed 's/.*"block":\([0-9]*\).*/\1/') -ge $1 ]; }
    for _ in $(seq $long_rounds); do
        start; snapshot --offsite; go_on
        eventually is_sent $(wizefs status --json | sed 's/.*"height":\([0-9]*\).*/\1/')
        kill_node; stop; rm -rf root

        wizefs offsite rescue key; up m; wizefs verify s
        program check m
    done"#;

#[test]
fn restores_as_root() {
    run(PLAIN, &programs(), RESTORES);
}

#[test]
#[ignore = "long"]
fn campaign_restores_encrypted() {
    run(ENCRYPTED, &programs(), RESTORES);
}

#[test]
#[ignore = "long"]
fn campaign_restores_of_an_archive() {
    run(LZ, LIGHT, RESTORES);
}

#[test]
#[ignore = "long"]
fn campaign_restore_of_postgresql() {
    run(PLAIN, "postgres", "start; snapshot; progress; stop; check_restore");
}

#[test]
#[ignore = "long"]
fn campaign_rescues() {
    run(PLAIN, &programs(), RESCUES);
}

#[test]
#[ignore = "long"]
fn campaign_rescues_encrypted_as_root() {
    run(ENCRYPTED, &programs(), RESCUES);
}

#[test]
#[ignore = "long"]
fn campaign_rescues_of_an_archive() {
    run(LZ, LIGHT, RESCUES);
}

fn take_over(kind: (&str, &str), programs: &str) {
    or_skip!(TestRoot::with_fuse());
    let roots = machines(&["office", "lab", "vault"]);
    let list = |each: &dyn Fn(&TestRoot) -> String| roots.iter().map(each).collect::<Vec<_>>().join(" ");
    let script = format!(
        r#"roots=({}); machines=({}); place=m
        for round in $(seq $long_rounds); do
            start $place; snapshot --copies 3; go_on $place
            kill_node $place; stop; former=$WIZEFS_ROOT

            export WIZEFS_ROOT=${{roots[round % 3]}}; place=m$round
            eventually wizefs hand s ${{machines[round % 3]}} --force; up $place
            wizefs verify s; program check $place; WIZEFS_ROOT=$former wizefs node
        done"#,
        list(&|root| root.path("").display().to_string()),
        list(&name_of),
    );
    run_on(&roots[0], kind, programs, &script);
}

#[test]
fn takeovers_as_root() {
    take_over(PLAIN, &programs());
}

#[test]
#[ignore = "long"]
fn campaign_takeovers_encrypted() {
    take_over(ENCRYPTED, &programs());
}

#[test]
#[ignore = "long"]
fn campaign_takeovers_of_an_archive_as_root() {
    take_over(LZ, LIGHT);
}

#[test]
#[ignore = "long"]
fn campaign_a_full_disk_spoils_no_snapshot_as_root() {
    for kind in [PLAIN, ENCRYPTED, LZ] {
        let root = or_skip!(TestRoot::with_fuse());
        or_skip!(crate::disk_full::disk(&root.path(""), 800));
        let script = r#"start; snapshot
            never 1 cat /dev/zero > root/filler; wizefs sync || true; time=$(now); stop; rm root/filler
            eventually wizefs sync; check_restore
            if wizefs restore s --at $time --to full; then program check full; else [ $? = 14 ]; fi
            start; snapshot; stop; check_restore"#;
        run_on(&root, kind, "wal delete", script);
    }
}
