//! Objects in the store are deleted or changed.

use super::{drill, offsite, with_store};
use crate::agreement::eventually;
use crate::root::TestRoot;

/// Damage each object of a store in turn with a script. Each of the files a, b and c is in its own pack.
fn damage_each_object(damage: &str) {
    let root = with_store();
    root.shell("for name in b c; do echo content-$name > $name; wizefs put $name docs; wizefs sync --offsite; done");
    let height = offsite(&root)["block"].clone();
    let objects = root.shell("mkdir whole; cp -a root store whole; cd store; find * -type f").stdout;
    assert!(objects.lines().count() >= 12, "{objects}");

    for name in objects.lines() {
        root.shell(&format!(
            "rm -rf root store trial; cp -a whole/* .; object=store/{name}; age -d -i rescue $object > plain; {damage}"
        ));
        let plain = std::fs::read(root.outside().join("plain")).unwrap();
        let ran = root.run_long("--root trial offsite rescue rescue --trial --json");
        assert!(ran.json()["block"].as_u64() >= height.as_u64(), "{name} {ran:?}");

        let mut is_whole = true;
        for file in ["a", "b", "c"] {
            let content = std::fs::read(root.outside().join(file)).unwrap();
            let header = [b"wzv1\0", &blake3::hash(&content).as_bytes()[..]].concat();
            let is_lost = name.starts_with("packs/") && plain.windows(header.len()).any(|bytes| bytes == header);
            let found = std::fs::read(root.outside().join("trial/buckets/docs/data").join(file)).ok();
            assert_eq!(found, (!is_lost).then_some(content), "{name} {file}");
            assert_eq!(ran.stdout.contains(&format!("docs/{file}: ")), is_lost, "{name} {ran:?}");
            is_whole &= !is_lost;
        }
        ran.expect(if is_whole { 0 } else { 26 });

        let found = root.run_long("offsite check").expect(26);
        assert!(found.stdout.contains(name) && found.stdout.lines().count() == 1, "{name} {found:?}");
        assert!(found.stderr.contains("all are sent again"), "{found:?}");
        root.run_long("offsite check --read").expect(0);
    }
}

#[test]
#[ignore = "long"]
fn campaign_each_removed_object_is_named_and_costs_only_its_own_files() {
    damage_each_object("rm $object");
}

#[test]
#[ignore = "long"]
fn campaign_each_changed_object_is_named_and_costs_only_its_own_files() {
    damage_each_object("printf damage | dd of=$object bs=1 seek=$(($(stat -c %s $object) - 9)) conv=notrunc");
}

#[test]
#[ignore = "long"]
fn campaign_each_swapped_object_is_named_and_costs_only_its_own_files() {
    damage_each_object("cp $(find store/steps -type f ! -name ${object##*/} -print -quit) $object");
}

#[test]
fn an_idle_node_notices_that_its_store_is_gone_and_a_listing_finds_lost_objects() {
    let root = with_store();
    root.shell("wizefs offsite add store --every 1s; wizefs sync --offsite; mv store away");
    eventually("the problem", || offsite(&root)["problem"]["kind"] == "unreachable");
    root.shell("mv away store");
    eventually("its end", || offsite(&root)["problem"].is_null());

    root.shell(
        "for kind in packs bases; do
            wizefs sync --offsite; wizefs problems; rm -r store/$kind/*
            never 26 wizefs sync --offsite; never 1 wizefs problems; never 26 wizefs offsite check
        done
        wizefs problems; wizefs sync --offsite",
    );
}

#[test]
fn doctor_warns_of_a_store_on_the_disk_of_the_files() {
    let root = with_store();
    root.run("node").expect(0);

    let report = root.run("doctor --strict --json").expect(1).json();
    let store = report["checks"].as_array().unwrap().iter().find(|check| check["check"] == "offsite").unwrap();
    assert_eq!(store["status"], "warning");
    assert!(store["message"].as_str().unwrap().contains("same disk"), "{store}");
}

#[test]
fn a_share_takes_no_rehearsal_and_is_a_problem_while_it_is_read_only() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        "wizefs node; wizefs create docs; wizefs mount docs --at-start; wizefs offsite add store --recovery rescue; wizefs sync --offsite
        never 2 wizefs --root root/mnt/docs/a/trial offsite rescue rescue --trial; test ! -e root/mnt/docs/a
        wizefs unmount docs; wizefs mount docs --read-only; never 1 wizefs problems > problems; grep 'cannot save' problems",
    );
}

#[test]
fn a_check_refills_an_emptied_store() {
    let root = with_store();
    root.shell("rm -r store/*/*; never 26 wizefs offsite check; wizefs offsite check --read");
    drill(&root, 0).0.run("verify").expect(0);
    assert!(offsite(&root)["problem"].is_null());
}

#[test]
fn a_damaged_pack_gives_its_other_files_and_stays_until_it_can_be_read_again() {
    let root = with_store();
    root.shell(
        "mkdir papers; noise 2000K | split -b 20K - papers/; wizefs create more --from papers; wizefs sync --offsite
        pack=$(ls -S store/packs/* | sed -n 1p); cp $pack intact; printf damage | dd of=$pack bs=1 seek=900000 conv=notrunc
        rm -r root; mv papers original; never 26 wizefs offsite rescue rescue; wizefs stop
        test $(ls papers | wc -l) -ge 95
        never 26 wizefs offsite check; wizefs offsite check; never 1 wizefs problems > problems; grep 'versions are lost' problems
        never 14 wizefs offsite rescue rescue more --to rest --force; diff -r rest papers
        test -f $pack; cp intact $pack; wizefs offsite check 2>&1 | grep 'is back'
        wizefs repair more; diff -r original papers; wizefs offsite rescue rescue more --to all; diff -r original all",
    );
}

#[test]
fn a_node_checks_once_a_week_and_writes_nothing_into_the_store_of_another_root() {
    let (root, other) = (with_store(), with_store());
    root.shell(&format!(
        "mv store own; cp -a {}/store .; find store -type f | sort > before; echo b > b; wizefs put b docs",
        other.outside().display()
    ));
    assert_ne!(root.run("sync --offsite").code, 0);
    root.run("offsite check").expect(13);
    root.shell(
        "find store -type f | sort | cmp - before; rm -r store; mv own store; wizefs sync --offsite; rm store/packs/*",
    );
    let root = root.with_clock();
    root.shell("wizefs node; advance 8 days");
    assert!(offsite(&root)["tested"].is_string());
    drill(&root, 0);
}

#[test]
fn a_rescue_gives_the_state_before_a_gap_and_names_the_files_of_a_lost_pack() {
    let root = with_store();
    root.shell(
        "for name in b c d; do echo $name > $name; wizefs put $name docs; wizefs sync --offsite; done
        wizefs put c docs/again; wizefs sync --offsite; cp -a store whole",
    );
    root.shell("rm store/{,spare/}steps/$(ls store/steps | tail -3 | head -1)");
    let (new, ran) = drill(&root, 26);
    assert!(ran.stderr.contains("later changes may be missing"), "{ran:?}");
    new.shell("wizefs verify; wizefs get b docs -; never 11 wizefs get c docs -; ls store/packs > packs; never 26 wizefs sync --offsite");
    new.shell("wizefs stop; ls store/packs | cmp - packs; wizefs offsite remove; wizefs offsite add next --recovery next.rescue");

    // The last pack has only a manifest, and the one before it the content of d.
    root.shell("rm -r store; cp -a whole store; rm $(ls store/packs/* | tail -1)");
    let (_, ran) = drill(&root, 0);
    assert!(ran.stderr.contains("metadata of its last snapshot"), "{ran:?}");

    root.shell("rm -r store; cp -a whole store; rm $(ls store/packs/* | tail -2)");
    let (new, ran) = drill(&root, 26);
    assert!(ran.stdout.contains("docs/d: ") && ran.stdout.contains("has lost packs/"), "{ran:?}");
    new.run("get c docs -").expect(0);
    for line in ["sync --offsite", "offsite check", "sync --offsite"] {
        assert!([14, 26].contains(&new.run_long(line).code), "{line}");
        assert_eq!(offsite(&new)["problem"]["exit"], 26);
    }

    root.shell("rm -r store; cp -a whole store; rm store/{,spare/}bases/*/*");
    let (new, _) = drill(&root, 26);
    new.run("list").expect(8);
    assert_eq!(new.shell("ls store/steps").stdout, root.shell("ls store/steps").stdout, "it is not taken over");
    let other = with_store();
    root.shell(&format!("rm -r store; mv whole store; cp {}/rescue .", other.outside().display()));
    drill(&root, 12);
}

#[test]
fn age_and_the_reader_of_packs_get_a_content_back() {
    let root = with_store();
    let page = std::fs::read_to_string(crate::places::top().join("docs/OFFSITE.md")).unwrap();
    let recipe =
        page.split("## Without wizefs").nth(1).unwrap().split("```sh\n").nth(1).unwrap().split("```").next().unwrap();
    let hash = blake3::hash(b"a");
    root.shell(&format!(
        "mv rescue office.rescue; ln -s {}/tests .; BLAKE3={hash}; {recipe}cmp a content",
        crate::places::top().display()
    ));
}

#[test]
fn a_pack_that_is_missing_for_a_moment_is_not_replaced_by_a_rotten_one() {
    with_store().shell(
        "noise 100K > big; wizefs put big docs; wizefs sync --offsite; then=$(date +%FT%T.%N); wizefs put a docs/big; wizefs sync --offsite
        pack=$(ls -S store/packs | sed -n 1p); mv store/packs/$pack away
        printf damage | dd of=$(ls -S root/versions/*/0* | sed -n 1p) bs=1 seek=5000 conv=notrunc
        never 26 wizefs offsite check 2> said; grep 'this machine lacks 1 pack' said
        mv away store/packs/$pack; wizefs offsite check; wizefs get big docs - --at $then | cmp - big",
    );
}
