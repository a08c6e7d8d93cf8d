//! What erases, or shortens how long something is kept, asks a person, and needs `--yes` in a script.

use crate::root::TestRoot;

const DECLINED: i32 = 1;
const USAGE: i32 = 2;

/// The settings, versions, holds and mailboxes.
const STATE: &str = "wizefs bucket versions docs --json | jq -c '[.mode, .days, .is_capped]'
    wizefs versions docs/a --json | jq -c '[.op, .kept]'
    wizefs bucket versions case --json | jq .mode
    wizefs bucket hold case --json
    wizefs offsite --json | jq '.stores[].keep'
    wizefs box list --json";

#[test]
fn a_loss_needs_the_agreement_of_a_person_or_yes() {
    let root = TestRoot::new();
    root.shell(
        "wizefs create docs
        wizefs create case
        echo old | wizefs put - docs/a > first
        echo older | wizefs put - docs/a
        echo new | wizefs put - docs/a
        wizefs bucket hold case 'Case 17'
        wizefs box add bob --at http://127.0.0.1:1
        wizefs offsite add store --recovery rescue
        wizefs sync --offsite",
    );
    let state = || root.shell(STATE).stdout;

    for (command, named) in [
        ("forget $(cat first)", "in each backup"),
        ("forget --content docs/a", "in each backup"),
        ("bucket hold case --end", "Case 17"),
        ("box remove bob", "0 waiting messages"),
        ("offsite add store --keep 365", "the backup main"),
        ("bucket versions docs --days 7", "after 7 days"),
        ("bucket versions docs --space 1G", "1.0 GiB"),
        ("bucket versions docs present", "all old versions"),
        ("bucket versions case off", "repair copies"),
    ] {
        let before = state();
        let refused = root.shell(&format!("echo y | never {USAGE} wizefs {command}")).stderr;
        assert!(refused.contains(named) && refused.contains("--yes"), "{command}: {refused}");
        let asked = root.shell(&format!("echo n | never {DECLINED} script -qec \"$0 {command}\" /dev/null")).stdout;
        assert!(asked.contains(named) && asked.contains("[y/N]"), "{command}: {asked}");
        assert_eq!(state(), before, "{command}");

        root.shell(&format!("wizefs {command} --yes"));
        assert_ne!(state(), before, "{command}");
    }
}

#[test]
fn keeping_more_needs_no_agreement() {
    TestRoot::new().shell(
        "wizefs create docs --versions off
        wizefs bucket versions docs present
        wizefs bucket versions docs on --days 365
        wizefs bucket versions docs --space 1M --yes
        wizefs bucket versions docs --space 2M
        wizefs bucket versions docs --space auto",
    );
}
