//! Voters are killed, restored and lost. No final block changes, and no honest voter loses its stake.
//!
//! `WIZEFS_TEST_ROUNDS` changes the number of kills, and `WIZEFS_TEST_SEED` repeats the choices of a run.

use crate::agreement::{Finals, eventually, expect_agreement};
use crate::cluster::{expect_one_history, invite, put};
use crate::cluster_kills::{FILES, copy, count, make_tree};
use crate::crash::parameter;
use crate::fold::walk;
use crate::load::Random;
use crate::root::{TestRoot, finish};
use crate::seed::seed;
use crate::stake::{Consortium, NAMES, expect_final, stakes};
use crate::wait::pause;
use serde_json::json;
use std::process::Child;
use std::time::Duration;

/// Kill the nodes at these places, and mount their buckets again.
fn kill_and_mount(all: &Consortium, victims: &[usize], meanwhile: impl FnOnce()) {
    victims.iter().for_each(|at| all.roots[*at].kill_node());
    meanwhile();
    let mounting: Vec<Child> =
        victims.iter().map(|at| all.roots[*at].start(&format!("mount {}", NAMES[*at]))).collect();
    mounting.into_iter().for_each(|mount| drop(finish(mount).expect(0)));
}

/// Switch, and kill some nodes just after the last agreement is typed.
fn switch_with_kills(all: &Consortium, random: &mut Random) {
    let line = format!("agree {}", all.lock());
    all.roots[..3].iter().for_each(|root| drop(root.run_long(&line).expect(0)));
    let (last, chosen) = (all.roots[3].start(&line), 1 + random.below(15));
    pause(Duration::from_millis(random.below(300)));
    kill_and_mount(all, &(0..4).filter(|at| chosen >> at & 1 == 1).collect::<Vec<_>>(), || {});
    finish(last);
    eventually("the switch", || {
        all.roots[3].run_long(&line);
        all.roots.iter().all(|root| root.run("stake --json").json()["is_staked"] == true)
    });
}

#[test]
#[ignore = "long"]
fn campaign_voters_are_killed_during_the_switch_in_turn_and_all_at_once_while_folders_are_copied() {
    let outside = or_skip!(TestRoot::with_fuse());
    let (mut random, tree) = (Random::new(seed()), outside.outside().join("tree"));
    make_tree(&tree, &mut random);
    let rounds: Vec<u64> = (0..parameter("WIZEFS_TEST_ROUNDS").unwrap_or(4)).collect();
    // A long run has several switches.
    for rounds in rounds.chunks(20) {
        let (all, mut finals, mut whole) = (Consortium::under_raft(), Finals::default(), Vec::new());
        for (root, bucket) in all.roots.iter().zip(NAMES) {
            root.run_long(&format!("create {bucket} --copies 2 --mount")).expect(0);
        }
        eventually("the copies", || all.roots.iter().all(|root| root.run_long("sync --copies 2").code == 0));
        switch_with_kills(&all, &mut random);
        for round in rounds {
            let victims = if round % 4 == 3 { vec![0, 1, 2, 3] } else { vec![random.below(4) as usize] };
            let folder = |at: usize| format!("buckets/{}/data/round{round}", NAMES[at]);
            let copy_to = |at: usize| copy(&tree, &all.roots[at].mnt(NAMES[at], &format!("round{round}")));
            let (copies, enough) = ([0, 1, 2, 3].map(copy_to), random.below(FILES as u64) as usize);
            // These keep the voters busy, so that a kill finds one between its votes.
            let busy = all.roots.each_ref().map(|root| root.start("mine"));
            eventually("the copy to get on", || count(&all.roots[victims[0]].path(folder(victims[0]))) >= enough);
            kill_and_mount(&all, &victims, || {
                for (at, mut copy) in copies.into_iter().enumerate() {
                    let is_whole = copy.wait().unwrap().success();
                    assert!(is_whole || victims.contains(&at), "round {round}: {} refused a file", NAMES[at]);
                    whole.extend(is_whole.then(|| all.roots[at].path(folder(at))));
                }
                for root in (0..4).filter(|at| !victims.contains(at)).map(|at| &all.roots[at]) {
                    eventually("three of four to go on", || root.run_long("sync").code == 0);
                    finals.notice(root);
                }
            });
            busy.into_iter().for_each(|mine| drop(finish(mine)));
            all.roots.iter().for_each(|root| finals.notice(root));
            eprintln!("round {round}: {victims:?} were killed after {enough} files");
        }
        assert!(whole.iter().all(|folder| walk(folder) == walk(&tree)));
        for (root, bucket) in all.roots.iter().zip(NAMES) {
            eventually("everything to be final", || root.run_long("sync").code == 0);
            root.expect_log_is_backing(bucket);
            assert_eq!(stakes(root, "locked"), json!([1000, 1000, 1000, 1000]));
        }
        expect_agreement(&all.all(), &finals);
    }
}

fn abstains(root: &TestRoot) -> bool {
    root.run("stake --json").expect(0).json()["abstains"] == true
}

#[test]
#[ignore = "long"]
fn campaign_a_restored_root_abstains_until_a_newer_block_and_gets_its_files_from_a_reader() {
    or_skip!(TestRoot::with_fuse());
    let all = Consortium::new();
    let [office, lab, vault, court] = &all.roots;
    office.run("create docs").expect(0);
    office.run("bucket readers docs lab").expect(0);
    lab.run_long("mount docs").expect(0);
    office.shell("wizefs mount docs; cd root/mnt/docs; mkdir team; echo x > team/tool; chmod 2770 team team/tool; cd -; wizefs unmount docs");
    expect_final(office, "docs", "a");
    office.shell("wizefs stop; cp -a root backup");
    expect_final(office, "docs", "b");
    office.run_long("sync docs --copies 2").expect(0);
    vault.kill_node();
    office.shell("wizefs stop; rm -r root; mv backup root; wizefs node");
    eventually("the notice", || abstains(office));
    lab.run_long("mine").expect(62);
    assert!(put(office, "docs", "c").code != 0);
    vault.run("node").expect(0);
    eventually("its vote", || !abstains(office));
    eventually("its newer file", || office.run("get b docs -").stdout == "b");
    court.kill_node();
    expect_final(office, "docs", "c");
    office.run("recover --vote").expect(1);

    // The chain cannot go on without this one.
    expect_one_history(&[office, lab, vault]);
    vault.shell("wizefs stop; cp -a root moved; rm -r root; mv moved root; wizefs node");
    eventually("the notice", || abstains(vault));
    eventually("the others to know", || lab.run("nodes").expect(0).stderr.contains("vault does not vote"));
    eventually("the risk to be taken", || vault.run_long("recover --vote").code == 0);
    expect_final(office, "docs", "d");
    assert_eq!(stakes(lab, "locked"), json!([1000, 1000, 1000, 1000]));
    office.run_long("verify docs").expect(0);
    assert_eq!(office.shell("cd root/buckets/docs/data; stat -c %a team team/tool").stdout, "2770\n2770\n");
}

#[test]
#[ignore = "long"]
fn campaign_a_copy_from_before_a_new_key_returns_with_the_newer_wallets() {
    let all = Consortium::new();
    let [office, lab, ..] = &all.roots;
    office.run("create docs").expect(0);
    expect_final(office, "docs", "a");
    office.shell("wizefs stop; cp -a root backup; wizefs node");
    eventually("a quorum", || office.run_long("mine").code == 0);
    office.run_long("wallet rotate").expect(0);
    expect_one_history(&all.all());
    office.shell("wizefs stop; mv root newer; mv backup root; wizefs node");
    eventually("the notice", || put(office, "docs", "refused").stderr.contains("retired"));
    office.kill_node();
    office.shell("cp -a newer/wallets root; wizefs node");
    eventually("its vote", || !abstains(office) && office.run_long("mine").code == 0);
    expect_final(office, "docs", "b");
    office.run_long("verify docs").expect(0);
    assert_eq!(stakes(lab, "locked"), json!([1000, 1000, 1000, 1000]));
}

#[test]
fn recovering_is_a_fork_that_the_others_do_not_follow() {
    let all = Consortium::new();
    let [office, lab, vault, court] = &all.roots;
    office.run("create docs").expect(0);
    lab.run("create notes").expect(0);
    office.run_long("recover").expect(1);
    expect_one_history(&all.all());
    [lab, vault, court].iter().for_each(|root| root.kill_node());
    office.run_long("recover").expect(0);
    expect_final(office, "docs", "alone");
    assert_eq!(office.run("stake --json").json()["key"], json!(null));
    [vault, court, lab].iter().for_each(|root| drop(root.run("node").expect(0)));
    expect_final(lab, "notes", "together");
    assert!(!lab.run("log").expect(0).stdout.contains("alone"));
    vault.run_long(&format!("{} --as vault --again", invite(office))).expect(0);
    expect_one_history(&[office, vault]);
    office.run_long("integrity").expect(0);
}

#[test]
#[ignore = "long"]
fn campaign_a_restored_home_that_lacks_files_does_not_count_as_complete() {
    let all = Consortium::new();
    let [office, lab, ..] = &all.roots;
    office.run("create docs").expect(0);
    expect_final(office, "docs", "a");
    office.shell("wizefs stop; cp -a root backup");
    expect_final(office, "docs", "b");
    office.shell("wizefs stop; rm -r root; mv backup root; wizefs node");
    eventually("its vote", || lab.run_long("mine").code == 0 && !abstains(office));
    expect_final(office, "docs", "c");
    let is_complete = |root: &TestRoot| root.run("bucket copies docs --json").json()["nodes"][0]["complete"] == true;
    assert!(!is_complete(office) && !is_complete(lab));
    assert!(office.run("bucket copies docs").stdout.contains("could not fetch all files"));
    office.run_long("verify docs").expect(26);
    assert!(office.run_long("sync docs --copies 1").expect(62).stderr.contains("damaged or missing files"));
    office.run_long("accept docs/b").expect(0);
    office.run_long("sync docs --copies 1").expect(0);
    assert!(is_complete(office));
}
