//! What this machine keeps beside a store, and for how long the store keeps it.

use super::{DECRYPTED, drill, with_store};

#[test]
fn a_dead_store_takes_no_version_that_is_within_its_days() {
    with_store().shell(
        "wizefs bucket versions docs --space 3M --yes; noise 20K > letter; wizefs put letter docs; wizefs sync --offsite; then=$(date +%FT%T.%N)
        for n in 1 2 3 4 5; do noise 1M $n > $n; wizefs put $n docs; wizefs sync --offsite; done
        wizefs put a docs/letter; wizefs sync --offsite; rm -r store

        wizefs offsite remove; wizefs get letter docs - --at $then | cmp - letter",
    );
}

#[test]
fn a_rescued_root_fetches_its_recent_versions_within_a_day() {
    let root = with_store().with_clock();
    root.shell(
        "wizefs sync --offsite; then=$(date +%FT%T.%N); echo later | wizefs put - docs/a; wizefs sync --offsite; rm -r root
        wizefs offsite rescue rescue; wizefs sync --offsite; advance 2 days; wizefs sync --offsite; wizefs stop

        rm -r store; wizefs get a docs - --at $then | cmp - a",
    );
}

#[test]
fn a_rescued_root_has_all_settings_of_its_versions() {
    with_store().shell(
        r#"settings() { (cd root/versions; find . -maxdepth 2 -type f ! -name '[0-9]*-*' -exec sha256sum {} + | sort); }
        wizefs sync --offsite; settings > before; rm -r root; wizefs offsite rescue rescue

        settings | diff before -; wizefs bucket versions docs --json | grep '"is_capped":false'"#,
    );
}

#[test]
fn a_person_is_asked_before_a_store_gets_fewer_days() {
    with_store().shell(
        r#"answer() { echo $1 | script -qec "$0 offsite add store --keep $2" /dev/null; }
        keeps() { wizefs offsite --json | grep "\"keep\":$1,"; }
        never 1 answer no 365; keeps null
        answer yes 365; keeps 365
        never 1 answer no 36; keeps 365
        answer no 400; keeps 400"#,
    );
}

#[test]
#[ignore = "long"]
fn campaign_a_store_drops_versions_after_its_keep_but_not_within_their_days_or_under_a_hold() {
    let root = with_store().with_clock();
    root.shell(&format!(
        "{DECRYPTED}; has() {{ decrypted > all; grep -qa $1 all; }}
        days() {{ for day in $(seq $1); do advance 1 days; done; wizefs sync --offsite; }}
        replace() {{ (echo $1; noise 2M $1) | wizefs put - docs/file; wizefs sync --offsite; }}
        wizefs offsite add store --keep 2 --yes; wizefs bucket versions docs --days 4 --yes; replace first; replace second
        advance 400 days; days 2; has first
        days 3; never 1 has first; has second

        replace third; wizefs bucket hold docs case; days 7; has second
        wizefs bucket hold docs --end --yes; days 2; never 1 has second
        wizefs offsite add store --keep all; replace fourth; days 7; has third; wizefs offsite check --read; wizefs problems"
    ));
    drill(&root, 0).0.run("verify").expect(0);
}

#[test]
fn an_erasure_frees_this_machine_while_the_store_is_away() {
    with_store().shell(
        "noise 3M > big; wizefs put big docs; wizefs sync --offsite; wizefs remove big docs; mv store away
        wizefs forget --yes --content docs/big 2>&1 | grep 'still has'; test $(du -sk root/versions root/offsite -c | tail -1 | cut -f1) -lt 500

        mv away store; wizefs sync --offsite; test $(du -sk store | cut -f1) -lt 1000",
    );
}

#[test]
fn a_copy_of_a_store_that_lacks_its_last_packs_gives_the_snapshot_before_them() {
    let root = or_skip!(crate::root::TestRoot::with_fuse());
    root.shell(
        "wizefs create docs --mount; wizefs offsite add store --recovery rescue
        for name in a b; do echo first-$name > root/mnt/docs/$name; done; wizefs sync --offsite; cp -a store/packs early
        echo second > root/mnt/docs/a; wizefs sync --offsite; wizefs stop; rm -rf root store/packs; mv early store/packs

        never 26 wizefs offsite rescue rescue &> said; grep 'docs/a: the store has lost' said; grep 'back at its snapshot' said
        for name in a b; do wizefs get $name docs - | grep first-$name; done",
    );
}

#[test]
fn a_damaged_pack_whose_files_are_present_is_no_loss() {
    with_store().shell(
        "wizefs bucket versions docs --space 1M --yes; noise 3M > big; wizefs put big docs; wizefs sync --offsite
        printf damage | dd of=$(ls -S store/packs/* | sed -n 1p) bs=1 seek=900000 conv=notrunc
        never 26 wizefs offsite check --read 2> said; grep 'all are sent again' said

        wizefs node; wizefs problems; wizefs offsite check --read; wizefs offsite rescue rescue docs/big --to back; cmp big back/big",
    );
}
