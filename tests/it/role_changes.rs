//! The checks before a change of role, and the recipes of the manual.

use crate::boxes::later;
use crate::cluster::{expect_one_history, expect_votes, invite, joined, nodes};
use crate::places::top;
use crate::root::TestRoot;
use crate::stake::{Consortium, expect_final, request, requested, stakes};
use serde_json::json;

/// A cluster whose machines have these names and their votes.
pub(crate) fn named<const N: usize>(names: [&str; N]) -> [TestRoot; N] {
    let roots = names.map(|_| TestRoot::new());
    roots[0].run(&format!("invite --at 127.0.0.1:0 --as {}", names[0])).expect(0);
    let roots = joined(roots.into(), &names);
    expect_votes(&roots[0], if N < 3 { 1 } else { 3 });
    roots.try_into().ok().unwrap()
}

/// Run the first example below a heading of the manual.
fn follow_recipe(page: &str, heading: &str, machines: &[(&str, &TestRoot)]) {
    follow_example(page, (heading, 0), machines);
}

/// The same for the example with this number.
pub(crate) fn follow_example(page: &str, (heading, number): (&str, usize), machines: &[(&str, &TestRoot)]) {
    let text = std::fs::read_to_string(top().join(page)).unwrap();
    let example = text.split_once(&format!("## {heading}\n")).unwrap().1.split("```").nth(2 * number + 1).unwrap();
    let machine = |name: &str| machines.iter().find(|(known, _)| *known == name).map(|(_, root)| *root);

    let mut join = String::new();
    let mut id = String::new();
    for line in example.lines().skip(1).filter(|line| !line.starts_with("wizefs join")) {
        let (first, rest) = line.split_once("$ wizefs ").unwrap();
        let rest = rest.replace("203.0.113.7:12000/3yZe7dQv…", "INVITATION");
        let (command, also) = rest.split_once('#').unwrap_or((&rest, ""));
        for root in [machine(first).unwrap()].into_iter().chain(also.split(' ').filter_map(machine)) {
            match command.trim() {
                command if command.starts_with("invite") => {
                    let line = root.run_long(&format!("{command} --at 127.0.0.1:0")).expect(0).stdout;
                    line.trim().strip_prefix("wizefs ").unwrap().clone_into(&mut join);
                }
                "agree" => id = request(root, "1000"),
                command => match root.run_long(&command.replace("ID", &id).replace("join INVITATION", &join)) {
                    ran if ran.code == 62 => id = requested(ran),
                    ran => drop(ran.expect(0)),
                },
            }
        }
    }
}

#[test]
fn a_machine_is_retired_only_after_its_files_versions_and_settings_have_moved() {
    let [office, lab, vault] = &named(["office", "lab", "vault"]);
    office.shell(
        "mkdir work; wizefs create docs --from work --copies 1; wizefs bucket versions docs on --days 3650
        for v in one two; do printf $v | wizefs put - docs/a; done; echo unrecorded > work/b",
    );
    for (root, line) in [(office, "leave -y"), (vault, "leave office -y")] {
        let said = root.run_long(line).expect(1).stderr;
        assert!(
            ["unrecorded change", "1 file of docs", "1 old version"].iter().all(|words| said.contains(words)),
            "{said}"
        );
    }
    assert!(office.run_long("hand docs lab").expect(1).stderr.contains("wizefs accept docs --all"));
    office.shell("wizefs accept docs --all; wizefs bucket copies docs 2");

    follow_recipe("docs/CLUSTER.md", "Retiring a machine", &[("office", office), ("lab", lab)]);
    lab.shell(r#"wizefs restore docs/a; test "$(cat root/buckets/docs/data/*)" = oneunrecorded"#);
    assert_eq!(lab.run("bucket versions docs --json").expect(0).json()["days"], 3650);
}

#[test]
fn a_lost_machine_is_replaced_and_nobody_ends_the_majority_meanwhile() {
    let [office, lab, vault] = &named(["office", "lab", "vault"]);
    office.shell(
        "wizefs create docs --versions off; echo a | wizefs put - docs/a; wizefs sync --copies 3
        wizefs bucket versions docs on --days 99 --yes; wizefs sync --copies 3",
    );
    office.kill_node();
    vault.shell("eventually wizefs mine");
    assert!(vault.run_long("leave -y").expect(1).stderr.contains("wizefs leave office"));

    let new = TestRoot::new();
    follow_recipe("docs/CLUSTER.md", "When machines are lost", &[("lab", lab), ("new", &new)]);
    assert_eq!(nodes(&new).len(), 3);
    let versions = lab.run("bucket versions docs --json").expect(0).json();
    assert_eq!((&versions["mode"], &versions["days"]), (&json!("on"), &json!(99)));
}

#[test]
fn a_lost_voter_is_replaced_and_a_key_without_its_journal_abstains() {
    let [office, lab, vault, court] = &Consortium::new().roots;
    court.kill_node();
    for line in ["stake --back -y", "leave -y"] {
        assert!(lab.run_long(line).expect(1).stderr.contains("wizefs leave court"));
    }

    let new = &TestRoot::new();
    follow_recipe(
        "docs/STAKE.md",
        "Replacing a lost voter",
        &[("office", office), ("lab", lab), ("vault", vault), ("new", new)],
    );
    assert_eq!(stakes(new, "weight"), json!([1000, 1000, 1000, 1000]));

    // A repeated join keeps the ledger, and so the votes.
    let join = format!("{} --as court", invite(office));
    new.shell(&format!(
        "wizefs {join}; test ! -e root/before-joining-*; wizefs stop; rm -r root/ledger; wizefs {join}"
    ));
    new.shell("eventually grep 'voting by stake abstains=true' root/node.log");
}

#[test]
fn one_start_with_a_wrong_clock_holds_up_no_change_of_a_former_voter() {
    let all = Consortium::new();
    let lab = &all.roots[1];
    lab.shell("wizefs create docs; wizefs stake --back -y; wizefs stop");
    let height = || crate::cluster::status(&all.roots[0])["ledger"]["height"].as_u64().unwrap();
    expect_one_history(&[&all.roots[0], &all.roots[2], &all.roots[3]]);
    let before = height();
    later(lab, 30, "node").expect(0);
    lab.wait_for("the block that shows the time", || height() > before);

    lab.shell("wizefs stop; wizefs node");
    expect_final(lab, "docs", "a");
    assert_eq!(stakes(lab, "locked")[1], 1000);
}

#[test]
fn a_copy_is_rebuilt_gives_versions_back_and_is_dropped_unless_it_is_the_last() {
    let [office, lab] = &named(["office", "lab"]);
    office.shell(
        "wizefs create docs; for v in one two; do printf $v | wizefs put - docs/a; wizefs sync --copies 2; done",
    );
    lab.shell("wizefs stop; rm -r root/buckets/docs; wizefs node");
    office.run_long("sync --copies 2").expect(0);
    lab.shell("grep two root/buckets/docs/data/a");

    office.shell(
        "wizefs stop; rm -r root/versions; wizefs node; wizefs sync --copies 2; wizefs restore docs/a; grep one root/buckets/docs/data/a
        wizefs sync --copies 2; wizefs bucket copies docs 1 > copies; grep lab copies
        wizefs forget --yes --content docs
        wizefs bucket versions docs off --yes; rm root/buckets/docs/data/a",
    );
    assert!(lab.run_long("delete docs --copy -y").expect(1).stderr.contains("wizefs repair docs"));
    assert!(lab.run_long("delete docs --copy --force").expect(2).stderr.contains("--yes"));
    office.shell("wizefs repair docs; never 1 wizefs delete docs --copy -y");
    lab.shell(r#"wizefs delete docs --copy -y; test -z "$(ls -A root/buckets)$(ls -A root/versions)""#);
}

#[test]
fn a_former_reader_drops_its_copy_unless_it_has_the_last_one_of_a_version() {
    let [office, lab] = &named(["office", "lab"]);
    office.shell(
        "for name in kept lost; do
            wizefs create $name --copies 1; wizefs bucket readers $name lab; printf '' | wizefs put - $name/empty
            for v in one two; do printf $name-$v | wizefs put - $name/a; wizefs sync $name --copies 2; done
            wizefs bucket readers $name --none
        done
        wizefs stop; sed -i s/lost-one/lost-bad/ $(grep -rl lost-one root/versions); wizefs node",
    );

    lab.shell("eventually wizefs mine; wizefs delete kept --copy -y");
    let said = lab.run_long("delete lost --copy -y").expect(1).stderr;
    assert!(said.contains("1 old version of lost") && said.contains("name lab again"), "{said}");

    office.shell("wizefs bucket readers lost lab; wizefs sync lost --copies 2");
    lab.run_long("delete lost --copy -y").expect(0);
    office.shell("grep -r lost-one root/versions");
}

#[test]
fn a_new_copy_fetches_the_old_versions_after_a_restart() {
    let [office, lab] = &named(["office", "lab"]);
    // The large file gets no versions. So the history has a gap, and the copy stays incomplete while that file is away.
    office.shell(
        "wizefs create docs --copies 1; wizefs bucket versions docs --space 1M --yes
        for v in first second; do printf $v | wizefs put - docs/a; wizefs sync; done
        for n in 1 2; do noise 2M $n | wizefs put - docs/large; wizefs sync; done
        wizefs stop; mv root/buckets/docs/data/large .; wizefs node; wizefs bucket copies docs 2",
    );
    lab.shell("eventually grep second root/buckets/docs/data/a; wizefs stop; never 1 grep -r first root/versions");

    office.shell("mv large root/buckets/docs/data");
    lab.shell("wizefs node; eventually grep -r first root/versions");
}

#[test]
fn a_new_copy_fetches_the_old_versions_from_another_copy_while_the_home_is_away() {
    let [office, lab, vault] = &named(["office", "lab", "vault"]);
    office.shell(
        "wizefs create docs --copies 2
        for v in first second; do printf $v | wizefs put - docs/a; wizefs sync docs --copies 2; done",
    );
    let (old, new) = if lab.path("buckets/docs").exists() { (lab, vault) } else { (vault, lab) };

    // The large file gets no versions there, so the history has a gap.
    old.shell("wizefs bucket versions docs --space 1M --yes");
    new.shell("wizefs stop");
    office.shell("for n in 1 2; do noise 2M $n | wizefs put - docs/large; wizefs sync docs --copies 2; done");
    office.shell("wizefs bucket copies docs 3; wizefs stop");

    new.shell("wizefs node; eventually grep -r first root/versions");
}

#[test]
#[ignore = "long"]
fn campaign_nothing_is_erased_while_a_hold_may_be_unknown_and_a_held_bucket_survives_force() {
    let [office, lab] = &named(["office", "lab"]);
    lab.shell(
        "wizefs create docs --versions off; echo evidence | wizefs put - docs/a; wizefs sync --copies 2; wizefs stop",
    );
    office.shell("wizefs bucket hold docs case; wizefs stop");
    lab.shell("wizefs node; never 62 wizefs forget --content docs -y & never 62 wizefs delete docs -y; wait $!; wizefs delete docs -y --force");

    office.run_long("node").expect(0);
    lab.shell("eventually grep evidence root/buckets/docs/data/a");
}

#[test]
fn erasures_and_old_permissions_move_with_the_bucket() {
    or_skip!(TestRoot::with_fuse());
    let [office, lab, vault] = &named(["office", "lab", "vault"]);
    office.shell(
        "wizefs create docs --copies 1 --mount; wizefs bucket readers docs lab; cd root/mnt/docs
        echo secret > a; echo kept > b; chmod 600 b; setfacl -m u:777:r b; wizefs sync --copies 2",
    );
    let block = &office.run_long("sync --json").expect(0).json()["height"];
    office.shell(
        "rm root/mnt/docs/a; setfacl -b root/mnt/docs/b; wizefs unmount docs; wizefs sync --copies 2
        wizefs forget -y --content docs/a; wizefs hand docs vault; wizefs stop",
    );

    let read = format!("get a docs - --at {block}");
    vault.shell(&format!(
        "eventually wizefs repair docs; eventually never 14 wizefs {read}; eventually wizefs restore docs/b --at {block}
        getfacl -n root/buckets/docs/data/b | grep user:777"
    ));
    assert_eq!(lab.run_long(&read).expect(0).stdout, "secret\n");
    assert!(vault.run_long("hand docs lab").expect(0).stderr.contains("lab can still restore 1 erased version"));
}

#[test]
fn a_held_version_moves_to_a_copy_that_had_erased_it() {
    let [office, lab] = &named(["office", "lab"]);
    office.shell(
        "wizefs create docs; for v in one two; do printf $v | wizefs put - docs/a; wizefs sync --copies 2; done",
    );
    lab.run_long("forget -y --content docs").expect(0);

    office.shell("wizefs bucket hold docs case; wizefs hand docs lab; wizefs leave -y");
    lab.shell("eventually wizefs restore docs/a; grep one root/buckets/docs/data/a");
}

#[test]
fn no_voter_leaves_while_another_is_dead_even_if_a_successor_has_joined() {
    let [office, _lab, vault] = &named(["office", "lab", "vault"]);
    office.shell(
        "wizefs create docs; for f in a b; do for v in one two; do echo $f $v | wizefs put - docs/$f; done; done
        wizefs sync --copies 3; wizefs forget -y --content docs/b",
    );
    let new = TestRoot::new();
    new.run_long(&format!("{} --as new", invite(office))).expect(0);
    vault.kill_node();
    assert!(office.run_long("leave -y").expect(1).stderr.contains("wizefs leave vault"));

    // The successor gets the history from before the erasure too.
    office.shell("wizefs leave vault -y; wizefs sync --copies 3");
    new.shell("has_all() { wizefs versions docs/a | grep -c ' yes' | grep -x 2; }; eventually has_all");
}
