//! Runs the examples of the guides to backup and restore. Those of the other guides are in `readme.rs`, `office.rs` and `export.rs`.

use crate::places::top;
use crate::root::TestRoot;

/// The commands below a heading of a guide.
pub(crate) fn example(guide: &str, heading: &str) -> String {
    let page = std::fs::read_to_string(top().join(format!("docs/{guide}.md"))).unwrap();
    let section = page.split_once(&format!("\n## {heading}\n")).unwrap().1.split("\n## ").next().unwrap();
    section.split_once("```sh\n").unwrap().1.split("```").next().unwrap().to_owned()
}

#[test]
fn a_server_is_backed_up_lost_and_restored() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; echo text > a; wizefs put a docs");
    root.shell(&example("BACKUP", "To a second disk").replace("/mnt/", "./"));
    root.shell(&example("BACKUP", "Rehearse a restore"));

    root.shell("wizefs stop; rm -r root");
    root.shell(&(example("RESTORE", "From the backup") + "cmp a restored/a"));
    root.shell(
        &(example("RESTORE", "A lost server").replace("/var/lib/wizefs", "root").replace("/srv", "srv")
            + "wizefs get a docs - | cmp - a"),
    );
}

#[test]
fn files_and_folders_are_restored() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; echo good | wizefs put - docs/report.txt");
    let block = root.run("sync --json").expect(0).json()["height"].to_string();

    for (mishap, job) in [
        ("echo bad | wizefs put - docs/report.txt", "A file"),
        ("wizefs remove report.txt docs", "Deleted files"),
        ("for f in report.txt ransom; do echo bad | wizefs put - docs/$f; done", "A whole folder"),
        ("echo rot > root/buckets/docs/data/report.txt", "Damaged files"),
    ] {
        let commands = example("RESTORE", job).replace("2h", &block);
        root.shell(&format!("{mishap}\n{commands}test \"$(cat root/buckets/docs/data/*)\" = good"));
    }

    root.shell(&example("RESTORE", "Choose what is kept"));
    assert_eq!(root.run("bucket versions docs --json").expect(0).json()["days"], 365);
}
