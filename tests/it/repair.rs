//! `repair` stores only the recorded content, and keeps the bytes that it replaces until they are erased.

use crate::cluster::machines;
use crate::encrypted::{WORD, grep};
use crate::first_day::shell;
use crate::root::TestRoot;
use serde_json::Value;
use std::fs;
use std::path::Path;

fn saved(reply: &Value, path: &str) -> String {
    fs::read_to_string(Path::new(reply["saved"].as_str().unwrap()).join(path)).unwrap()
}

/// The newest version of a file that was changed outside wizefs.
fn replaced_version(root: &TestRoot, path: &str) -> String {
    let log = root.run(&format!("log docs/{path} --json")).expect(0).json_lines();
    let foreign = log.iter().find(|line| line["cause"] == "foreign").unwrap();
    root.run(&format!("get {path} docs - --at {}", foreign["txid"].as_str().unwrap())).stdout
}

#[test]
fn an_edit_that_is_repaired_is_saved_and_what_is_left_is_named() {
    let roots = machines(&["office", "lab"]);
    let tree = roots[0].outside().join("tree");
    shell(
        roots[0].outside(),
        "mkdir -p tree/sub; cd tree; echo draft > report; echo deep > sub/deep; ln -s report link",
    );
    roots[0].run_long("create docs --from tree").expect(0);
    roots[0].run_long("sync docs --copies 2").expect(0);
    shell(&tree, "echo a day of work >> report; rm -r sub link; echo own > link; echo new > new; chmod 555 .");
    let repaired = roots[0].run_long("repair docs --json").expect(26).json();
    assert_eq!(repaired["repaired"].as_array().unwrap().len(), 4, "{repaired}");
    assert_eq!(repaired["foreign"][0]["path"], "new");
    assert_eq!(replaced_version(&roots[0], "report"), "draft\na day of work\n");
    assert_eq!(saved(&repaired, "link"), "own\n");
    assert_eq!(fs::read_to_string(tree.join("link")).unwrap(), "draft\n");
    roots[0].run_long("accept docs/new").expect(0);
    roots[0].run_long("verify docs").expect(0);

    roots[0].run_long("sync docs --copies 2").expect(0);
    fs::write(roots[1].path("buckets/docs/data/report"), "edited in the copy").unwrap();
    let repaired = roots[1].run_long("repair docs/report --json").expect(0).json();
    assert_eq!(saved(&repaired, "report"), "edited in the copy");

    // Nothing is replaced that cannot be saved.
    shell(&roots[0].path(""), "rm -rf replaced; touch replaced");
    fs::write(tree.join("report"), "more work").unwrap();
    assert!(roots[0].run_long("repair docs --quiet").expect(1).stderr.contains("cannot save docs/report"));
    assert_eq!(fs::read_to_string(tree.join("report")).unwrap(), "more work");
}

#[test]
fn only_the_right_copy_is_restored_in_each_kind_of_bucket() {
    let root = or_skip!(TestRoot::with_fuse());
    let right = WORD.repeat(3000);
    fs::write(root.outside().join("right"), &right).unwrap();
    fs::write(root.outside().join("wrong"), right.to_uppercase()).unwrap();
    fs::write(root.outside().join("pass"), "correct horse battery staple\n").unwrap();
    let flip = "printf XXXX | dd of=$(find data -type f -size +15k) bs=1 seek=9000 conv=notrunc status=none";
    let repack = "echo other > a; rm packed.zip; python3 -m zipfile -c packed.zip a; rm a";
    for (name, flags, damage) in
        [("safe", "--encrypt --passfile pass --mount", flip), ("plain", "", flip), ("packed.zip", "", repack)]
    {
        root.run(&format!("create {name} --versions off {flags}")).expect(0);
        root.run(&format!("put right {name}/a")).expect(0);
        let time = || fs::metadata(root.path("buckets/plain/data/a")).and_then(|file| file.modified()).ok();
        let recorded = time();
        shell(&root.path("buckets").join(name), damage);
        root.run(&format!("verify {name}")).expect(26);
        let log = root.run(&format!("log {name}")).expect(0).stdout;
        let refused = root.run(&format!("repair {name}/a --from wrong --json")).expect(1);
        assert_eq!(refused.error().1, "precondition", "{name}");
        root.run(&format!("repair {name}/unknown --from right")).expect(11);
        assert_eq!(root.run(&format!("log {name}")).expect(0).stdout, log, "nothing is signed");
        assert!(!root.path("replaced").join(name).exists());
        let said = root.run(&format!("repair {name}/a --from right --quiet")).expect(0).stderr;
        assert_eq!(time(), recorded);
        let folder = said.split_once("saved in ").unwrap().1.trim();
        assert_eq!(fs::read_dir(folder).unwrap().count(), 1, "{name}");
        assert_eq!(grep(Path::new(folder)).is_empty(), name != "plain", "{name}");
        assert_eq!(root.run(&format!("get a {name} -")).expect(0).stdout, right);
        root.run(&format!("verify {name}")).expect(0);
        if name == "safe" {
            root.run("unmount safe").expect(0);
        }
    }
}

#[test]
fn the_right_copy_of_a_foreign_file_is_not_the_one_that_a_rename_replaced() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs --mount").expect(0);
    root.shell(
        "echo kept > kept; echo discarded > discarded; docs=root/mnt/docs
        cp kept $docs/a.bak; wizefs sync; cp discarded $docs/a; wizefs sync; mv $docs/a.bak $docs/a; wizefs sync
        echo forged > root/buckets/docs/data/a; echo more >> $docs/a; wizefs sync",
    );
    root.run("repair docs/a --from discarded").expect(1);
    root.run("repair docs/a --from kept").expect(0);
    root.run("verify docs").expect(0);
    root.run("unmount docs").expect(0);
}

#[test]
fn the_right_copy_of_a_foreign_file_is_the_one_from_before() {
    let root = or_skip!(TestRoot::with_fuse());
    root.run("create docs").expect(0);
    shell(root.outside(), "echo one > right");
    root.run("put right docs/a").expect(0);
    fs::write(root.path("buckets/docs/data/a"), "forged\n").unwrap();
    root.run("mount docs").expect(0);
    shell(&root.mnt("docs", ""), "echo more >> a; cp a ../../../foreign");
    root.run("sync").expect(0);
    root.run("repair docs/a --from foreign").expect(1);
    let restored = root.run("repair docs/a --from right --json").expect(0).json();
    assert_eq!((replaced_version(&root, "a").as_str(), &restored["saved"]), ("forged\nmore\n", &Value::Null));
    root.run("verify docs").expect(0);
    root.run("unmount docs").expect(0);
}

/// `undo BUCKET/PATH TEXT` writes a text into a file behind the mount, and repairs the file.
const UNDO: &str = r#"
    echo good > good
    undo() {
        wizefs put good $1
        echo $2 > root/buckets/${1%%/*}/data/${1#*/}
        wizefs repair $1 --from good
    }
    has() { grep -rqs -D skip $1 root; }
    lacks() { test -z "$(grep -rls -D skip $1 root)"; }
"#;

#[test]
fn what_a_repair_replaces_is_a_version_and_is_erased_as_one() {
    TestRoot::new().shell(&format!(
        r#"{UNDO}
        wizefs create docs
        wizefs put good docs/a
        echo secret-text > root/buckets/docs/data/a
        wizefs repair docs
        test -z "$(ls root/replaced)"
        has secret-text
        wizefs forget --yes --content docs/a
        lacks secret-text"#
    ));
}

#[test]
fn only_a_lower_mode_erases_the_saved_files() {
    TestRoot::new().shell(&format!(
        "{UNDO}
        wizefs create docs --versions off
        undo docs/a secret
        wizefs bucket versions docs present
        has secret
        wizefs bucket versions docs off --yes
        lacks secret"
    ));
}

#[test]
fn an_erasure_takes_the_saved_files_that_it_names_and_no_others() {
    TestRoot::new().shell(&format!(
        "{UNDO}
        wizefs create docs --versions off
        wizefs create more --versions off
        undo docs/d/a secret-early
        wizefs sync
        then=$(date +%FT%T.%N)
        undo docs/d/a secret-late
        undo docs/d/ab secret-beside
        undo more/d/a secret-elsewhere

        wizefs forget --content docs/d/a --dry-run | grep 'would erase 2 '
        has secret-early
        wizefs forget --yes --content docs/d/a --before $then
        lacks secret-early
        has secret-late
        wizefs forget --yes --content docs/d/a
        lacks secret-late
        has secret-beside

        wizefs delete docs --yes
        wizefs bucket erase docs --yes
        lacks secret-beside
        has secret-elsewhere"
    ));
}

#[test]
fn damaged_bytes_are_erased_with_the_version_that_they_stood_in_for() {
    or_skip!(TestRoot::with_fuse()).shell(&format!(
        r#"{UNDO}
        wizefs create docs --versions present --mount
        undo docs/removed secret-removed
        undo docs/renamed secret-renamed
        undo docs/twin secret-twin

        rm root/mnt/docs/removed
        wizefs sync
        wizefs log docs/removed --json | grep '"op":"put"' >puts
        for txid in $(grep -o '"txid":"[0-9a-f]*' puts | cut -d'"' -f4); do
            wizefs forget --yes $txid
        done
        never 1 grep -r secret-removed root/replaced
        grep -r secret-renamed root/replaced

        mv root/mnt/docs/renamed root/mnt/docs/new
        rm root/mnt/docs/new
        wizefs sync
        wizefs forget --yes --content docs/new
        never 1 grep -r secret-renamed root/replaced
        grep -r secret-twin root/replaced"#
    ));
}
