//! Command lines as people type them from memory: they work, or the refusal has the line that was meant.

use crate::root::TestRoot;

fn with_files() -> TestRoot {
    let root = TestRoot::new();
    root.shell("wizefs create docs; wizefs create old; echo new | wizefs put - docs/a.txt; echo 1 | wizefs put - old/docs/a.txt");
    root
}

#[test]
fn get_and_remove_take_a_file_with_its_bucket() {
    with_files().shell(
        r#"
        [ "$(wizefs get docs/a.txt -)" = new ]
        wizefs get docs/a.txt; wizefs get docs/a.txt b.txt; cmp a.txt b.txt
        : a second word that is a bucket keeps its meaning
        wizefs get docs/a.txt old --force; [ "$(cat a.txt)" = 1 ]; [ ! -e old ]
        wizefs remove docs/a.txt old; never 11 wizefs get old/docs/a.txt -
        wizefs get docs/a.txt -
        wizefs remove docs/a.txt; never 11 wizefs get docs/a.txt -
        never 2 wizefs remove docs
        wizefs undelete docs --yes; [ "$(wizefs get a.txt docs -)" = new ]
        [ "$(wizefs backup --json)" = "$(wizefs offsite --json)" ]"#,
    );
}

#[test]
fn remove_refuses_a_path_with_two_meanings() {
    let Some(root) = TestRoot::with_fuse() else { return };
    root.shell(
        r#"
        wizefs create docs; echo 1 | wizefs put - docs/a.txt
        wizefs create work; mkdir work; wizefs mount work "$PWD/work"; cd work; mkdir docs; echo 2 >docs/a.txt
        never 2 wizefs remove docs/a.txt
        wizefs remove ./docs/a.txt; eventually test ! -e docs/a.txt; wizefs get a.txt docs -
        cd ..; wizefs unmount work"#,
    );
}

#[test]
fn a_refusal_has_the_line_that_was_meant() {
    let root = with_files();
    root.shell("mkdir 'My Work'");
    for (line, code, meant) in [
        (&["unmount", "docs/a.txt"][..], 6, "unmount docs"),
        (&["delete", "docs/a.txt"], 6, "remove docs/a.txt"),
        (&["create", "./My Work"], 6, "create my-work --from './My Work'"),
        (&["versions", "a.txt"], 2, "versions docs/a.txt"),
    ] {
        let refused = root.command(line).current_dir(root.outside()).output().unwrap();
        let said = String::from_utf8_lossy(&refused.stderr);
        assert!(refused.status.code() == Some(code) && said.contains(meant), "{line:?}: {refused:?}");
    }
}

#[test]
fn verify_suggests_repair_before_accept() {
    let root = with_files();
    root.shell(r#"rm "$WIZEFS_ROOT/buckets/docs/data/a.txt""#);
    let hints = root.run("verify docs").expect(26).stderr;
    assert!(hints.find("repair docs/a.txt").unwrap() < hints.find("accept docs/a.txt").unwrap(), "{hints}");
}

#[test]
fn only_on_a_terminal_status_begins_with_the_verdict() {
    with_files().shell(
        r#"
        script --quiet --return --command "'$0' status" /dev/null >shown
        head -4 shown | grep 'backup .*offsite add'
        wizefs status >piped; never 1 grep 'last check' piped"#,
    );
}
