//! A machine that returns sets aside its own work, and brings nothing back that the others have changed.

use crate::agreement::eventually;
use crate::cluster::{invite, status};
use crate::role_changes::named;
use crate::root::TestRoot;

/// Wait until exactly these files of a bucket are set aside, with these contents.
#[track_caller]
pub(crate) fn expect_aside(root: &TestRoot, bucket: &str, files: &[(&str, &str)]) {
    let wanted: String = files.iter().map(|(path, content)| format!("./{path}={content};")).collect();
    let script = format!(
        r#"cd root/replaced/{bucket}/*; for f in $(find . -type f | sort); do printf %s "$f="; cat "$f"; printf ';'; done"#
    );
    eventually(&wanted, || root.try_shell(1, &script).stdout == wanted);
}

#[test]
fn a_former_home_sets_aside_only_its_own_work_and_publishes_nothing() {
    or_skip!(TestRoot::with_fuse());
    let [office, lab, vault] = &named(["office", "lab", "vault"]);
    let passphrases = "echo old-passphrase-1 > old; echo new-passphrase-2 > new";
    office.shell(&format!(
        "{passphrases}; wizefs create safe --encrypt --passfile old; wizefs create docs --versions off --mount; cd root/mnt/docs
        mkdir scans; for f in scans/a erased edited both; do printf $f > $f; done; wizefs sync --copies 3"
    ));
    office.kill_node();
    office.shell("cd root/buckets/docs/data; printf mine > both; printf new > scans/new");

    lab.shell(&format!(
        "{passphrases}; for b in docs safe; do eventually wizefs hand $b lab --force; done
        wizefs bucket passwd safe --passfile old --new-passfile new; wizefs mount docs; cd root/mnt/docs
        mv scans moved; rm erased; echo theirs | tee edited both; wizefs sync"
    ));
    office.run_long("node").expect(0);
    lab.shell("eventually wizefs sync --copies 3");

    expect_aside(office, "docs", &[("both", "mine"), ("scans/new", "new")]);
    office.shell(r#"test "$(ls root/replaced)" = docs; cd root/buckets/docs/data; test "$(echo * moved/*)" = "both edited moved moved/a""#);
    assert_eq!(status(vault)["buckets"].as_array().unwrap().len(), 2);
    assert!(office.run_long("leave -y").expect(1).stderr.contains("set aside"));
}

#[test]
fn a_home_that_joins_again_keeps_the_changes_readers_and_holds_that_a_recovery_has_given_up() {
    let [office, lab, vault] = &named(["office", "lab", "vault"]);
    lab.shell("wizefs create gone; echo secret | wizefs put - gone/a; wizefs sync --copies 3");
    vault.shell("wizefs create docs --copies 1; echo erased | wizefs put - docs/erased; wizefs sync");
    lab.shell("wizefs mine; wizefs stop");
    office.shell("eventually wizefs create later; echo only | wizefs put - later/a; wizefs sync --copies 2; wizefs bucket hold docs case");
    vault.shell(
        "wizefs remove erased docs; wizefs bucket readers docs office; wizefs create own
        for v in one two; do printf $v | wizefs put - docs/a; wizefs sync; done",
    );
    office.kill_node();
    vault.kill_node();

    lab.run_long("node").expect(0);
    assert!(lab.run_long("recover -y").expect(0).stderr.contains("lacks files of docs"));
    lab.run_long("delete gone -y").expect(0);
    let join = || vault.run_long(&format!("{} --again --as vault", invite(lab)));
    assert!(join().expect(0).stderr.contains("has given up"));
    assert!(join().expect(1).stderr.contains("wizefs leave vault"));

    vault.shell(
        r#"eventually wizefs sync; wizefs restore docs/a; test "$(cat root/buckets/docs/data/*)" = one; wizefs sync; wizefs verify docs
        test -z "$(wizefs bucket readers docs)"; never 1 wizefs delete docs -y; wizefs sync own --copies 2; wizefs integrity
        eventually test ! -e root/buckets/gone; eventually test ! -e root/buckets/later
        grep only root/replaced/later/*/data/a; test "$(ls root/replaced)" = later"#,
    );
}

#[test]
fn a_machine_catches_up_after_all_that_it_knew_were_replaced() {
    let [office, lab] = &named(["office", "lab"]);
    lab.shell("wizefs create docs; wizefs stop");
    // A machine that is this far behind gets no vote, so the others can do without it.
    office
        .shell("wizefs create more; for n in $(seq 25); do echo $n | wizefs put - more/a; done; wizefs delete more -y");
    let [new, newer] = [TestRoot::new(), TestRoot::new()];
    for (root, name) in [(&new, "new"), (&newer, "newer")] {
        root.run_long(&format!("{} --as {name}", invite(office))).expect(0);
    }
    crate::cluster::expect_votes(office, 3);
    office.run_long("leave -y").expect(0);
    office.run_long("stop").expect(0);

    lab.shell("wizefs node; echo a | wizefs put - docs/a; eventually wizefs sync --copies 3");
}

#[test]
fn a_restored_home_does_not_recover_and_gets_the_newer_files_when_it_joins_again() {
    let [office, lab, vault] = &named(["office", "lab", "vault"]);
    office.shell(
        "wizefs create docs --versions off; echo old | wizefs put - docs/a; wizefs stop; cp -a root backup
        wizefs node; echo new > a; eventually wizefs put a docs; eventually wizefs sync --copies 3; wizefs stop",
    );
    vault.kill_node();
    office.shell("rm -r root; mv backup root; wizefs node");
    crate::cluster::expect_one_history(&[office, lab]);
    office.run("verify docs").expect(13);
    office.shell("is_told() { never 1 wizefs recover -y 2>&1 | grep 'recover on lab'; }; eventually is_told");

    lab.shell("eventually wizefs recover -y");
    office.run_long(&format!("{} --again --as office", invite(lab))).expect(0);
    office.shell("eventually grep new root/buckets/docs/data/a; test ! -e root/replaced");
}

#[test]
#[ignore = "long"]
fn campaign_a_restored_home_repeats_its_deletions_erasures_and_settings() {
    let [office, _lab, _vault] = &named(["office", "lab", "vault"]);
    office.shell(
        r#"for b in docs gone; do wizefs create $b; echo Qz7-$b | wizefs put - $b/a; done; wizefs remove a docs
        wizefs sync --copies 3; wizefs stop; cp -a root backup; wizefs node; eventually wizefs delete gone -y
        wizefs forget -y --content docs; wizefs bucket versions docs --days 999; wizefs sync --copies 3; wizefs stop

        rm -r root; mv backup root; grep -r Qz7-docs root/versions; wizefs node
        is_erased() { test -z "$(grep -rls Qz7-docs root)"; }; eventually is_erased
        eventually test ! -e root/buckets/gone
        eventually wizefs undelete gone
        eventually grep Qz7-gone root/buckets/gone/data/a"#,
    );
    eventually("the days", || office.run("bucket versions docs --json").expect(0).json()["days"] == 999);
}

#[test]
fn a_restored_voter_that_votes_before_the_others_run_still_gets_its_newer_files() {
    let all = crate::stake::Consortium::under_raft();
    let [office, others @ ..] = &all.roots;
    office.shell("wizefs create docs --versions off; echo old | wizefs put - docs/a; wizefs sync --copies 3");
    all.switch();
    office.shell(
        "wizefs stop; cp -a root backup; wizefs node; echo new > a; eventually wizefs put a docs
        eventually wizefs sync --copies 3; wizefs stop",
    );
    others.iter().for_each(|root| drop(root.run_long("stop").expect(0)));

    office.shell("rm -r root; mv backup root; wizefs node; eventually wizefs recover --vote -y");
    others.iter().for_each(|root| drop(root.run_long("node").expect(0)));
    office.shell("eventually grep new root/buckets/docs/data/a");
}
