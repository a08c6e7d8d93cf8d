//! The store of one machine among several, of a voter, and of a shard.

use super::{DECRYPTED, drill};
use crate::agreement::eventually;
use crate::cluster::{expect_votes, machines, name_of, put, status};
use crate::root::TestRoot;
use crate::shards::{main_chain, shard_of};
use crate::stake::{Consortium, expect_final, stakes};

const ADD: &str = "wizefs offsite add store --recovery rescue; wizefs sync --offsite";

fn burn_and_rescue(root: &TestRoot) {
    root.kill_node();
    root.shell("rm -r root; wizefs offsite rescue rescue");
}

#[test]
#[ignore = "long"]
fn campaign_a_rescued_node_returns_to_its_cluster_or_continues_alone() {
    let roots = machines(&["office", "lab", "vault"]);
    expect_votes(&roots[0], 3);
    for (root, bucket) in roots.iter().zip(["docs", "data"]) {
        root.run_long(&format!("create {bucket}")).expect(0);
        put(root, bucket, "a").expect(0);
        root.run_long("sync --copies 3").expect(0);
    }
    let [office, lab, vault] = &roots[..] else { unreachable!() };
    eventually("its copy", || office.run("get a data -").code == 0);
    office.shell(&format!("{ADD}; mv store away; echo late > late; wizefs put late docs; wizefs sync --copies 3"));
    office.kill_node();
    office.shell("rm -r root; mv away store; wizefs offsite rescue rescue");
    eventually("the change that its store lacked", || office.run("get late docs -").stdout == "late\n");
    eventually("its return", || put(office, "docs", "b").code == 0);
    office.shell("wizefs sync --copies 3 --offsite");

    [lab, vault].iter().for_each(|root| root.kill_node());
    burn_and_rescue(office);
    office.shell(&format!("wizefs recover --yes; wizefs hand data {} --force", name_of(office)));
    office.shell(
        "echo c > c; wizefs put c docs; wizefs put c data
        wizefs verify; wizefs sync --offsite; wizefs offsite check --read",
    );
    office.run("stop").expect(0);
    drill(office, 0).0.shell("wizefs get c data -; wizefs integrity");
}

#[test]
#[ignore = "long"]
fn campaign_the_rescued_master_of_two_machines_continues_with_the_later_files_of_its_follower() {
    let roots = machines(&["office", "lab"]);
    let [office, lab] = &roots[..] else { unreachable!() };
    office.shell(&format!(
        "wizefs create docs; {ADD}; mv store away; echo late > late; wizefs put late docs; wizefs sync --copies 2"
    ));
    office.kill_node();
    office.shell("rm -r root; mv away store; wizefs offsite rescue rescue");

    eventually("its return", || put(office, "docs", "b").code == 0);
    office.shell("wizefs sync --copies 2 --offsite; cmp late root/buckets/docs/data/late; wizefs verify");
    lab.shell("wizefs create own; wizefs get b docs -; wizefs integrity; [ $(stat -c %a root/ledger) = 700 ]");
}

#[test]
#[ignore = "long"]
fn campaign_a_rescued_voter_abstains_until_it_has_seen_a_new_block() {
    let chain = Consortium::new();
    let [office, lab, ..] = &chain.roots;
    office.run_long("create docs").expect(0);
    office.shell(ADD);
    expect_final(office, "docs", "a");
    office.shell("wizefs sync --offsite; wizefs offsite check --read; mv store away");
    lab.run_long("create data").expect(0);
    expect_final(lab, "data", "b");
    let before = stakes(lab, "stake");
    office.kill_node();
    office.shell("rm -r root; mv away store; wizefs offsite rescue rescue");
    let abstains = || {
        status(office)["node"]["problem"].to_string().contains("does not vote")
            || office.run("stake").stderr.contains("not vote")
    };
    eventually("its abstention", abstains);
    eventually("its return", || !abstains());
    expect_final(office, "docs", "c");
    assert_eq!(stakes(lab, "stake"), before);
}

#[test]
fn a_rescued_shard_continues_its_anchors() {
    let main = main_chain();
    let lab = shard_of(&main, "lab");
    lab.shell(&format!("{ADD}; wizefs shards --policy > keys; echo b > b; wizefs put b docs; wizefs proof docs/b"));
    burn_and_rescue(&lab);
    lab.shell("echo c > c; wizefs put c docs; for name in a c; do wizefs proof docs/$name -o proof; wizefs verify $name --proof proof --policy keys --shard lab; done");
    assert_eq!(status(&lab)["shard"]["restarts"], 0);
}

/// The first of two machines has a store, and an old version of docs/a.
fn pair_with_old_version() -> Vec<TestRoot> {
    let roots = machines(&["office", "lab"]);
    roots[0].shell(&format!(
        "wizefs create docs; echo first-draft | wizefs put - docs/a; wizefs sync --copies 2; {ADD}
        echo second | wizefs put - docs/a; wizefs sync --copies 2 --offsite"
    ));
    roots
}

#[test]
#[ignore = "long"]
fn campaign_an_erasure_that_the_store_missed_reaches_it_after_a_rescue() {
    let roots = pair_with_old_version();
    let office = &roots[0];
    office.shell("mv store away; wizefs forget --content docs/a --yes; wizefs sync --copies 2");
    office.kill_node();
    office.shell("rm -r root; mv away store; wizefs offsite rescue rescue");

    eventually("its return", || put(office, "docs", "b").code == 0);
    office.shell(&format!(
        "{DECRYPTED}; wizefs sync --offsite; wizefs stop; decrypted > all; grep -qa second all; never 1 grep -qa first-draft all"
    ));
}

#[test]
#[ignore = "long"]
fn campaign_versions_that_are_lost_with_the_store_come_back_from_another_machine() {
    let roots = pair_with_old_version();
    let office = &roots[0];
    burn_and_rescue(office);
    eventually("its return", || put(office, "docs", "b").code == 0);

    office.shell("never 1 grep -rq first-draft root/versions; rm -r store; wizefs offsite remove --force");
    eventually("the old version", || office.try_shell(1, "grep -rq first-draft root/versions").code == 0);
}

#[test]
#[ignore = "long"]
fn campaign_after_a_recovery_both_machines_say_what_is_left_to_do() {
    let roots = pair_with_old_version();
    let [office, lab] = &roots[..] else { unreachable!() };
    let says = |root: &TestRoot, text: &str| eventually(text, || root.run("problems --json").stdout.contains(text));
    office.kill_node();

    lab.shell("wizefs recover --yes");
    says(lab, "wizefs hand docs lab --force");
    lab.shell("wizefs hand docs lab --force");
    says(lab, "no copy and no backup");
    lab.shell(ADD);
    assert!(!lab.run("problems --json").stdout.contains("no backup"));

    office.shell("rm -r root; wizefs offsite rescue rescue");
    says(office, "continued without this one");
}

#[test]
#[ignore = "long"]
fn campaign_a_replaced_master_makes_nothing_final_once_it_is_refused() {
    let roots = machines(&["office", "lab"]);
    let [office, lab] = &roots[..] else { unreachable!() };
    office.shell("wizefs create docs; echo a | wizefs put - docs/a; wizefs sync --copies 2");
    office.kill_node();
    lab.shell("wizefs recover --yes; wizefs hand docs lab --force");

    office.shell(
        "WIZEFS_TRACE=debug wizefs node; eventually grep 'not reachable' root/node.log
        echo b | wizefs put - docs/b --json | grep pending; never 62 wizefs sync
        is_told() { { wizefs problems --json || true; } | tee told | grep node-excluded; }; eventually is_told; never 1 grep machine-down told",
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_master_that_was_only_cut_off_during_its_rescue_cannot_fork_unnoticed() {
    let roots = machines(&["office", "lab"]);
    let [office, lab] = &roots[..] else { unreachable!() };
    office.shell(&format!("wizefs create docs; echo a | wizefs put - docs/a; wizefs sync --copies 2; {ADD}"));
    let new = TestRoot::new();
    // The rescue uses a copy of the store, so the old machine does not learn of it there.
    office.shell(&format!("cp -a store rescue {}", new.outside().display()));
    office.signal(rustix::process::Signal::STOP);

    new.shell("export WIZEFS_PEER_LISTEN=127.0.0.1:0; wizefs offsite rescue rescue --from $PWD/store");
    eventually("its return", || put(&new, "docs", "b").code == 0);
    new.shell("wizefs sync --copies 2; wizefs stop");

    office.signal(rustix::process::Signal::CONT);
    put(office, "docs", "c").expect(0);
    for root in [office, lab] {
        root.shell("is_told() { { wizefs problems || true; } | grep 'has another history'; }; eventually is_told");
    }
    office.shell("never 62 wizefs sync --copies 2");
}
