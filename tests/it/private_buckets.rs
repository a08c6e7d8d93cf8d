//! The readers of a bucket hold under Raft, through the switch to stake, and through a recovery.

use crate::cluster::invite;
use crate::role_changes::named;
use crate::root::TestRoot;
use crate::stake::Consortium;

#[test]
fn only_a_reader_gets_the_files_and_only_a_new_home_gets_the_past() {
    let [office, lab, vault] = &named(["office", "lab", "vault"]);
    office.shell("wizefs create docs --copies 1; for f in removed replaced; do printf $f | wizefs put - docs/$f; done");
    let block = &office.run_long("sync --json").expect(0).json()["height"];
    lab.run_long("stop").expect(0);
    office.shell(
        "wizefs remove removed docs; eventually wizefs bucket readers docs lab; echo new | wizefs put - docs/replaced",
    );
    lab.run_long("node").expect(0);
    office.run_long("sync --copies 2").expect(0);

    let read = |file: &str| lab.run_long(&format!("get {file} docs - --at {block}")).stdout;
    assert_eq!([read("removed"), read("replaced")], ["", "replaced"]);
    lab.run_long(&format!("restore docs/removed --at {block}")).expect(61);
    for line in ["hand docs vault --force", "remove replaced docs", "bucket readers docs vault"] {
        assert_eq!(vault.run_long(line).code, 61, "{line}");
    }

    office.run_long("hand docs lab").expect(0);
    assert_eq!(read("removed"), "removed");
    assert_eq!(vault.run_long("bucket readers docs").expect(0).stdout, "office\n");
    assert!(!vault.path("buckets/docs").exists());

    // A removal ends the right to read, although the machine keeps its wallet.
    office.run_long("leave -y").expect(0);
    lab.shell("eventually wizefs mine");
    office.run_long(&format!("{} --again --as office", invite(lab))).expect(0);
    assert_eq!(lab.run_long("bucket readers docs").expect(0).stdout, "");
}

#[test]
fn copies_go_on_after_the_switch_and_a_recovery_adds_none() {
    let all = Consortium::under_raft();
    let [office, lab, vault, court] = &all.roots;
    let laptop = TestRoot::new();
    let line = office.run("invite --at 127.0.0.1:0 --wallet").expect(0).stdout;
    laptop.shell(&format!("{} --as laptop; wizefs create shared; wizefs sync --copies 3", line.trim()));
    all.switch();
    laptop.shell("echo a | wizefs put - shared/a; eventually wizefs sync --copies 3; wizefs stop");

    for (root, name) in [(lab, "lab"), (office, "office")] {
        root.shell(&format!("wizefs create {name}; echo plan | wizefs put - {name}/a; wizefs sync"));
    }
    vault.kill_node();
    court.kill_node();
    office.shell("eventually wizefs recover -y; never 61 wizefs hand lab office --force");
    lab.run_long(&format!("{} --again --as lab", invite(office))).expect(0);

    for (root, own, other) in [(lab, "lab", "office"), (office, "office", "lab")] {
        root.shell(&format!(
            "echo b > b; eventually wizefs put b {own}; wizefs verify {own}; grep plan root/buckets/{own}/data/a
            never 61 wizefs put b {other}; never 2 wizefs sync {own} --copies 2; test ! -e root/buckets/{other}"
        ));
    }
}

#[test]
fn a_crash_during_a_hand_leaves_no_reader() {
    let [office, _lab, _vault] = &named(["office", "lab", "vault"]);
    // This keeps the hand waiting, because the file cannot be sent.
    office.shell(
        "wizefs create docs --copies 1 --versions off; wizefs bucket readers docs --none; echo a | wizefs put - docs/a
        rm root/buckets/docs/data/a; wizefs hand docs lab > said 2>&1 &
        is_named() { wizefs log docs | grep -c readers | grep -v 1; }; eventually is_named",
    );
    office.kill_node();

    office.shell(
        r#"wizefs node; has_none() { wizefs sync && test -z "$(wizefs bucket readers docs)"; }; eventually has_none"#,
    );
}

#[test]
fn the_copy_of_an_archive_has_the_permissions_of_its_top_folder() {
    or_skip!(TestRoot::with_fuse());
    let [office, lab] = &named(["office", "lab"]);
    office.shell("wizefs create docs --kind lz --copies 2 --mount");
    for mode in ["700", "750"] {
        office.shell(&format!("chmod {mode} root/mnt/docs"));
        office.run_long("sync docs --copies 2").expect(0);
        assert_eq!(lab.shell("stat -c %a root/buckets/docs/data").stdout.trim(), mode);
    }
}

#[test]
fn an_archive_with_a_passphrase_stays_on_its_home() {
    let [office, lab] = &named(["office", "lab"]);
    office.shell(
        "echo 'several long words' >pass
        echo diagnosis-4711 >scan
        zip -0 -P 'several long words' scans.zip scan
        never 1 wizefs create scans --kind zip --from scans.zip --passfile pass --copies 2
        wizefs create scans --kind zip --from scans.zip --passfile pass",
    );
    assert_eq!(office.run_long("bucket copies scans --json").expect(0).json()["copies"], 1);
    for line in ["bucket copies scans 2", "bucket readers scans lab", "hand scans lab --force"] {
        assert!(office.run_long(line).expect(1).stderr.contains("with a passphrase"), "{line}");
    }

    // A mount asks for the files, whatever the number of copies is.
    or_skip!(TestRoot::with_fuse());
    office.run_long("sync").expect(0);
    crate::cluster::expect_one_history(&[office, lab]);
    assert!(lab.run_long("mount scans").expect(1).stderr.contains("with a passphrase"));
    assert!(!lab.path("buckets/scans").exists());
    assert!(lab.run_long("get scan scans -").stderr.contains("use it on office"));
    lab.shell("never 1 grep -r -D skip --exclude-dir mnt diagnosis-4711 root");
}
