//! When objects leave the store.

use super::{DECRYPTED, drill, offsite, with_store};
use crate::root::TestRoot;
use crate::witnesses::with_clock;

fn sync_on_days(root: &TestRoot, days: &[i64]) {
    for day in days {
        with_clock(root, day * 86_400, "sync --offsite").expect(0);
    }
}

#[test]
#[ignore = "long"]
fn campaign_an_only_copy_waits_30_days_through_a_rescue_and_a_wrong_clock() {
    let root = with_store();
    root.shell(
        "wizefs create gone; echo secret-two > two
        wizefs put two gone; wizefs delete gone --dry-run | grep '30 days'; wizefs delete gone 2>&1 | grep '30 days'
        echo secret-three | age -e -i rescue > store/packs/00000009-00000000000000aa
        rm -r root; wizefs offsite rescue rescue; wizefs sync --offsite; wizefs stop
        wizefs offsite prune gone --dry-run 2>&1 | grep 'bucket erase gone'; wizefs offsite rescue rescue gone --to back; cmp two back/two",
    );
    let secrets = || root.shell(&format!("{DECRYPTED}; decrypted | strings")).stdout.matches("secret-").count();

    sync_on_days(&root, &[400]);
    sync_on_days(&root, &Vec::from_iter(0..=28));
    assert_eq!((secrets(), offsite(&root)["waiting"].as_array().unwrap().len()), (2, 1));
    assert_eq!(root.run("list --deleted --json").expect(0).json()["buckets"][0]["origin"], "gone");
    sync_on_days(&root, &[29, 30, 31, 32]);
    assert_eq!((secrets(), offsite(&root)["waiting"].as_array().unwrap().len()), (0, 0));
    drill(&root, 0);
}

#[test]
fn small_packs_are_merged_and_an_erasure_takes_the_old_ones_along() {
    let root = with_store();
    root.shell(&format!(
        "{DECRYPTED}; wizefs node; mkdir files; cp a files
        for n in $(seq 36); do echo content-$n. > files/$n; wizefs put files/$n docs; wizefs sync --offsite; done
        test $(ls root/versions/*/0* | wc -l) -le 12; test $(ls store/packs | wc -l) -ge 36
        wizefs offsite check --json | grep 'merged.:3[0-9],'
        wizefs remove 7 docs; rm files/7; wizefs forget --yes --content docs/7; test $(ls store/packs | wc -l) -le 14
        decrypted > all; never 1 grep -aF content-7. all
        wizefs offsite check --read; wizefs offsite rescue rescue docs --to back; diff -r files back"
    ));
}

#[test]
fn an_erasure_that_waits_for_the_store_does_not_take_the_backup_of_a_deleted_bucket() {
    with_store().shell(
        "echo first > b; wizefs put b docs; echo later > b; wizefs put b docs; wizefs sync --offsite
        mv store away; never 60 wizefs offsite prune docs --yes; wizefs forget --yes --content docs/b
        wizefs delete docs; mv away store; wizefs offsite prune --yes
        wizefs offsite remove; wizefs offsite add store --recovery rescue --take-over; wizefs sync --offsite
        wizefs offsite rescue rescue docs/b --to back; cmp b back/b",
    );
}

#[test]
fn a_missing_pack_is_known_to_the_next_rescue_and_survives_the_erasure_of_another_file() {
    with_store().shell(
        "noise 100K > big; wizefs put big docs; wizefs sync --offsite; pack=$(ls -S store/packs/* | sed -n 1p); mv $pack away
        rm -r root; never 26 wizefs offsite rescue rescue; never 26 wizefs offsite check; mv away $pack
        echo later > a; wizefs put a docs; wizefs forget --yes --content docs/a 2>&1 | grep 'may still have'
        wizefs stop; rm -r root; wizefs offsite rescue rescue; wizefs get big docs - | cmp - big; wizefs offsite check --read",
    );
}

#[test]
fn a_wrong_clock_that_is_corrected_before_the_store_is_back_deletes_nothing() {
    let root = with_store();
    root.shell("wizefs delete docs; mv store away");
    for day in [60, 61, 62] {
        with_clock(&root, day * 86_400, "sync --offsite").expect(60);
    }
    root.shell("mv away store; wizefs sync --offsite; wizefs offsite rescue rescue docs --to back; cmp a back/a");
}

#[test]
fn an_erased_manifest_is_written_again() {
    with_store().shell(
        "mkdir papers; cp a papers; ln papers/a papers/b; wizefs create more --from papers; wizefs sync --offsite
        wizefs offsite remove; wizefs bucket versions more off --yes; wizefs bucket versions more on
        rm -r store rescue; wizefs offsite add store --recovery rescue; wizefs sync --offsite; wizefs stop
        rm -r root papers; wizefs offsite rescue rescue; test papers/a -ef papers/b",
    );
}

#[test]
fn a_version_is_erased_under_its_last_path_although_an_earlier_move_is_erased() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        r#"wizefs create docs; mkdir m; wizefs mount docs m; version=$(echo secret | wizefs put - docs/smith/f)
        mv m/smith m/one; wizefs sync; wizefs log docs --json | grep '"op":"rename"' | grep -o '"txid":"[^"]*' > move
        mv m/one m/two; wizefs sync; wizefs forget --yes $(cut -d'"' -f4 move); rm m/two/f
        wizefs offsite add store --recovery rescue; wizefs sync --offsite; wizefs stop; rm -r root; wizefs offsite rescue rescue
        wizefs get smith/f docs - --at $version; wizefs forget --content docs/two --yes
        never 14 wizefs get smith/f docs - --at $version"#,
    );
}
