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
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(
        r#"
        wizefs create docs; echo 1 | wizefs put - docs/a.txt
        wizefs create work; mkdir work; wizefs mount work "$PWD/work"; cd work; mkdir docs; echo 2 >docs/a.txt
        never 2 wizefs remove docs/a.txt
        wizefs remove ./docs/a.txt; eventually test ! -e docs/a.txt; wizefs get a.txt docs -
        cd ..; wizefs unmount work

        : the mount of another bucket has that name
        mkdir docs; wizefs mount work "$PWD/docs"; never 2 wizefs remove docs/a.txt; wizefs unmount work
        : both meanings are one file
        wizefs mount docs "$PWD/docs"; wizefs remove docs/a.txt; wizefs unmount docs"#,
    );
}

#[test]
fn a_refusal_has_the_line_that_was_meant() {
    let root = with_files();
    root.shell("mkdir 'My Work'");
    for (line, code, meant) in [
        (&["unmount", "docs/a.txt"][..], 6, "unmount docs"),
        (&["delete", "docs/a.txt"], 6, "remove docs/a.txt"),
        (&["delete", "docs/a.txt", "--dry-run"], 6, "remove --dry-run docs/a.txt"),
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
fn status_begins_with_the_verdict() {
    with_files().shell(
        r#"
        script --quiet --return --command "'$0' status" /dev/null >shown
        head -4 shown | grep 'backup .*offsite add'
        wizefs status >piped
        head -4 piped | grep 'backup .*offsite add'"#,
    );
}

#[test]
fn a_remedy_fits_its_cause() {
    with_files().shell(
        r#"
        verdict() { script --quiet --return --command "'$0' status" /dev/null | sed -n 1,4p; }
        wizefs verify docs; verdict | grep 'last check .*verify old'
        echo new >"$WIZEFS_ROOT/buckets/old/data/new.txt"; never 26 wizefs verify old 2>hints
        verdict >>hints
        grep 'accept old/new.txt' hints; grep 'differences.*verify old' hints; never 1 grep repair hints"#,
    );
}

#[test]
fn a_command_does_not_warn_of_its_own_housekeeping() {
    let (root, other) = (with_files(), TestRoot::new());
    crate::share::introduce(&root, "bob", &other);
    root.shell(
        r#"
        wizefs share docs/a.txt bob -o letter 2>said
        mkdir pages; echo 1 >pages/index.html; echo 2 >pages/old.html; wizefs publish ./pages site 2>>said
        rm pages/old.html; wizefs publish ./pages site 2>>said
        never 1 grep 'gone for good' said
        wizefs bucket versions docs off --yes; wizefs remove docs/a.txt 2>&1 | grep 'gone for good'"#,
    );
}

#[test]
fn inside_a_mount_a_name_is_a_file_there() {
    let root = or_skip!(TestRoot::with_fuse());
    crate::share::introduce(&root, "bob", &TestRoot::new());
    root.shell(
        r#"
        wizefs create docs; mkdir mnt; wizefs mount docs "$PWD/mnt"; cd mnt; mkdir sub; echo 1 >f; echo 2 >sub/g; wizefs sync
        [ "$(wizefs get f -)" = 1 ]; wizefs get f ../f; wizefs get sub/g copy; cmp sub/g copy
        [ "$(wizefs get f docs -)" = 1 ]
        wizefs share ./f bob -o ../letter; [ -s ../letter ]
        cd ..; wizefs unmount docs"#,
    );
}
