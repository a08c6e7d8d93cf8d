//! Objects in the store are deleted or changed.

use super::{drill, offsite, with_store};
use crate::agreement::eventually;
use crate::cluster::put;
use crate::witnesses::with_clock;

/// Scripts that damage `$object`. The third one puts another valid object in its place.
const DAMAGES: [&str; 3] = [
    "rm $object",
    "printf 'XY' | dd of=$object bs=1 seek=$(($(stat -c %s $object) - 9)) conv=notrunc",
    "cp $(find store -type f ! -path $object | head -1) $object",
];

// docs: OFFSITE#checking
#[test]
fn a_check_finds_each_deleted_or_changed_object_and_sends_it_again() {
    let root = with_store();
    let objects =
        ["packs/* | head -1", "bases/*/* | head -1", "bases/*/* | tail -1", "steps/* | head -1", "steps/* | tail -1"];
    for (number, (damage, object)) in DAMAGES.iter().flat_map(|damage| objects.map(|it| (damage, it))).enumerate() {
        put(&root, "docs", &number.to_string()).expect(0);
        let name =
            root.shell(&format!("wizefs sync --offsite; object=$(ls store/{object}); {damage}; echo $object")).stdout;
        let found =
            root.run_long(if *damage == DAMAGES[0] { "offsite check" } else { "offsite check --read" }).expect(26);
        assert!(found.stdout.contains(name.trim().trim_start_matches("store/")), "{name} {found:?}");
        assert!(found.stderr.contains("all are sent again"), "{found:?}");
        root.run_long("offsite check --read").expect(0);
    }
    root.shell("rm -r store/*/*; never 26 wizefs offsite check; wizefs offsite check --read");
    drill(&root, 0).0.run("verify").expect(0);
    assert!(offsite(&root)["problem"].is_null());
}

// docs: OFFSITE#checking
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
    with_clock(&root, 8 * 86_400, "node").expect(0);
    eventually("the check", || offsite(&root)["checked"].is_string());
    drill(&root, 0);
}

// docs: OFFSITE#rescue
#[test]
fn a_rescue_gives_the_state_before_a_gap_and_names_the_files_of_a_lost_pack() {
    let root = with_store();
    root.shell("for name in b c d; do echo $name > $name; wizefs put $name docs; wizefs sync --offsite; done; cp -a store whole");
    root.shell("rm $(ls store/steps/* | tail -2 | head -1)");
    let (new, ran) = drill(&root, 26);
    assert!(ran.stderr.contains("later changes may be missing"), "{ran:?}");
    new.shell("wizefs verify; wizefs get b docs -; never 11 wizefs get c docs -; ls store/packs > packs; never 26 wizefs sync --offsite");
    new.shell("wizefs stop; ls store/packs | cmp - packs; wizefs offsite remove; wizefs offsite add next --recovery next.rescue");

    // The last pack has the manifest, and the one before it the content.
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

    root.shell("rm -r store; cp -a whole store; rm store/bases/*/*");
    let (new, _) = drill(&root, 26);
    new.run("list").expect(8);
    assert_eq!(new.shell("ls store/steps").stdout, root.shell("ls store/steps").stdout, "it is not taken over");
    let other = with_store();
    root.shell(&format!("rm -r store; mv whole store; cp {}/rescue .", other.outside().display()));
    drill(&root, 12);
}

// docs: OFFSITE#without-wizefs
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
