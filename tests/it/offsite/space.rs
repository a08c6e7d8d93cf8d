//! A history that is larger than the space for its versions.

use super::{drill, offsite, with_store};
use crate::agreement::eventually;
use crate::crash::parameter;
use crate::root::TestRoot;

/// The script whose `all_come_back` compares each version of docs/big, and finds the packs within `$space` MiB after each.
const ALL_COME_BACK: &str = "all_come_back() {
    wizefs versions docs/big --json | grep -o '\"txid\":\"[0-9a-f]*' | cut -d'\"' -f4 | tac | while read -r txid; do
        wizefs get big docs - --at $txid | sha256sum; test $(du -sm root/versions | cut -f1) -le $((space + 1))
    done | cmp - sums
}";

const USUAL_VERSIONS: u64 = 12;

fn version_count() -> u64 {
    parameter("WIZEFS_TEST_ROUNDS").unwrap_or(USUAL_VERSIONS)
}

/// Run a script whose work grows with the number of versions.
#[track_caller]
fn long_shell(root: &TestRoot, script: &str) {
    root.try_shell(version_count().div_ceil(USUAL_VERSIONS) as u32, script).expect(0);
}

/// A root with `count` versions of 8 MiB, and space for five of them.
fn outgrown(count: u64) -> TestRoot {
    let root = with_store();
    long_shell(
        &root,
        &format!(
            "wizefs bucket versions docs --space 40M --days 0 --yes
        for n in $(seq {count}); do
            noise 8M $n > big; sha256sum < big >> sums; wizefs put big docs; wizefs sync --offsite
        done"
        ),
    );
    root
}

#[test]
#[ignore = "long"]
fn campaign_all_versions_come_back_through_a_small_space_also_after_a_rescue() {
    let root = outgrown(version_count());
    assert!(offsite(&root)["only_there"].as_u64() > Some(50 << 20));
    long_shell(
        &root,
        &format!("{ALL_COME_BACK}; space=40; all_come_back; wizefs verify --versions; wizefs sync --strict"),
    );
    let (new, _) = drill(&root, 0);
    long_shell(&new, &format!("{ALL_COME_BACK}; space=40; cp {}/sums .; all_come_back", root.outside().display()));

    // A store that is away costs no version.
    let first =
        root.run("versions docs/big --json").expect(0).json_lines().pop().unwrap()["txid"].as_str().unwrap().to_owned();
    root.shell("mv store away");
    assert!(root.run(&format!("get big docs - --at {first}")).expect(60).stderr.contains("offsite store"));
    root.run_long("offsite remove").expect(60);
    root.shell(
        "wizefs bucket hold docs Case; never 1 wizefs offsite remove --force; wizefs bucket hold docs --end --yes",
    );
    long_shell(
        &root,
        &format!(
            "{ALL_COME_BACK}; wizefs put a docs/other; wizefs verify --versions; mv away store
        for pack in root/versions/*/0*; do printf XY | dd of=$pack bs=1 seek=100000 conv=notrunc; done
        space=40; all_come_back
        wizefs bucket versions docs --space 10G --yes; wizefs offsite remove; rm -r store; space=10000; all_come_back"
        ),
    );
}

#[test]
#[ignore = "long"]
fn campaign_packs_that_only_the_store_has_are_erased_or_reported_as_lost() {
    let root = outgrown(9);
    let kept =
        || root.run("versions docs/big --json").expect(0).json_lines().iter().filter(|it| it["kept"] == true).count();
    root.shell("cp -a store/packs earlier; rm $(ls store/packs/* | sed -n 3p)");
    assert!(root.run_long("offsite check").expect(26).stderr.contains("this machine lacks 1 pack"));
    assert!(kept() == 8 && offsite(&root)["problem"]["exit"] == 26);
    root.shell(
        "wizefs offsite check --read; cp -an earlier/. store/packs; wizefs offsite check 2>&1 | grep 'is back'
        wizefs offsite check --read; wizefs bucket versions docs | grep 'since block 1 '",
    );
    assert_eq!(kept(), 9);
    root.shell(
        "is_erased() { test $(du -sm store | cut -f1) -le 10; }; wizefs forget --yes --content docs/big; is_erased
        cp -an earlier/. store/packs; wizefs offsite check 2>&1 | grep 'no step names it'; never 1 is_erased
        wizefs offsite prune --yes; is_erased",
    );
    assert_eq!(kept(), 1);
    drill(&root, 0).0.shell(&format!("wizefs get big docs - | cmp - {}/big", root.outside().display()));
}

#[test]
#[ignore = "long"]
fn campaign_a_file_that_is_larger_than_the_space_is_sent_in_turns() {
    let root = with_store();
    root.shell(
        "wizefs bucket versions docs --space 20M --yes; noise 50M > big; wizefs put big docs; wizefs sync --offsite --strict",
    );
    root.shell("wizefs offsite add store --every 1s; noise 50M new > big; wizefs put big docs");
    eventually("the node to send it", || {
        let status = offsite(&root);
        status["bytes"].as_u64() > Some(100 << 20) && status["lacks"][0].is_null()
    });
    root.run("stop").expect(0);
    drill(&root, 0).0.shell(&format!("wizefs get big docs - | cmp - {}/big", root.outside().display()));
}

#[test]
#[ignore = "long"]
fn campaign_a_block_that_is_too_large_for_another_machine_is_rescued() {
    let root = with_store();
    root.shell("mkdir many; (cd many; seq 9000 | xargs touch); wizefs create many --from many; wizefs sync --offsite; rm -r many");
    assert_eq!(drill(&root, 0).0.run("status --json").json()["buckets"][1]["files"], 9000);
}

#[test]
fn a_busy_file_leaves_room_for_other_saves_while_the_store_is_away() {
    with_store().shell(
        "wizefs bucket versions docs --space 8M --yes; wizefs node; mv store away
        for n in $(seq 24); do noise 500K $n > db; wizefs put db docs; noise 20K $n > letter; wizefs put letter docs; wizefs sync; done
        wizefs versions docs/letter --json | never 1 grep '\"kept\":false'

        mv away store; wizefs sync --offsite; wizefs offsite rescue rescue docs/db --to back; cmp db back/db",
    );
}

#[test]
fn a_rescued_root_keeps_each_version_of_a_busy_file() {
    with_store().shell(
        "rm -r root; wizefs offsite rescue rescue
        for n in 1 2 3 4 5; do noise 100K $n > db; wizefs put db docs; wizefs sync --strict; done",
    );
}

#[test]
fn a_snapshot_keeps_its_permissions_when_the_space_is_full() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "wizefs create docs --mount; wizefs bucket versions docs --space 1M --yes
        wizefs offsite add store --recovery rescue; wizefs sync --offsite; mv store away
        noise 3M | split --bytes 4000 --suffix-length 3 - root/mnt/docs/
        never 60 wizefs sync --offsite; wizefs status --json > status
        grep '\"snapshot\":' status; never 1 grep '\"lacks_metadata\":true' status",
    );
}
