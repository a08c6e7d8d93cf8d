//! Reading the past: `versions`, `diff`, `get --at`, `list --at`, and their routes.

use crate::rest::Service;
use crate::root::{Ran, TestRoot};
use serde_json::Value;
use std::fs;

/// The flags of `create` and of `mount` for each kind of bucket that can be written.
pub(crate) const KINDS: [(&str, &str); 3] =
    [("", ""), ("--kind lz", ""), ("--encrypt --passfile pass", "--passfile pass")];

/// A root with the mounted bucket `docs`.
pub(crate) fn mounted((create, mount): (&str, &str)) -> Option<TestRoot> {
    let root = TestRoot::with_fuse()?;
    fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
    root.run(&format!("create docs {create}")).expect(0);
    root.run(&format!("mount docs {mount}")).expect(0);
    Some(root)
}

/// Run a script in the mount of `docs`, and return the block after it. `$LONG` is a name that is stored in two parts if it is encrypted.
pub(crate) fn change(root: &TestRoot, script: &str) -> u64 {
    root.shell(&format!("LONG=$(printf 'n%.0s' {{1..200}}); cd root/mnt/docs; {script}"));
    root.run("sync --json").expect(0).json()["height"].as_u64().unwrap()
}

/// Store a text as `docs/PATH`, and return the reply.
pub(crate) fn put(root: &TestRoot, path: &str, text: &str) -> Value {
    fs::write(root.outside().join("new"), text).unwrap();
    root.run(&format!("put new docs/{path} --json")).expect(0).json()
}

fn text<'a>(value: &'a Value, field: &str) -> &'a str {
    value[field].as_str().unwrap()
}

fn paths(listing: &Value) -> Vec<&str> {
    listing["entries"].as_array().unwrap().iter().map(|entry| text(entry, "path")).collect()
}

/// The lines of `wizefs diff`, with `LONG` for the long name.
fn diff(root: &TestRoot, arguments: &str) -> Vec<String> {
    let ran = root.run(&format!("diff {arguments}")).expect(0);
    ran.stdout.replace(&"n".repeat(200), "LONG").lines().map(str::to_owned).collect()
}

#[test]
fn each_version_comes_back_through_renames_and_after_removal() {
    for kind in KINDS {
        let root = or_skip!(mounted(kind));
        change(&root, "mkdir old; printf one > old/draft");
        change(&root, "mv old/draft old/$LONG; mv old new; seq 100000 > new/$LONG");
        change(&root, "printf three > tmp");
        change(&root, "mv tmp new/$LONG");
        let file = format!("new/{}", "n".repeat(200));
        let large: String = (1..=100_000).map(|number| format!("{number}\n")).collect();
        for is_there in [true, false] {
            let versions = root.run(&format!("versions docs/{file} --json")).expect(0).json_lines();
            let versions: Vec<&Value> = versions.iter().filter(|line| line["size"] != 0).collect();
            assert_eq!(versions.iter().map(|line| text(line, "path")).collect::<Vec<_>>(), ["tmp", &file, "old/draft"]);
            assert_eq!(
                versions.iter().map(|line| line["present"] == true).collect::<Vec<_>>(),
                [is_there, false, false]
            );
            for (line, content) in versions.iter().zip(["three", &large, "one"]) {
                assert_eq!((&line["kept"], &line["size"]), (&true.into(), &content.len().into()), "{kind:?}");
                root.run(&format!("get {file} docs got --force --at {}", &text(line, "txid")[..12])).expect(0);
                assert!(fs::read_to_string(root.outside().join("got")).unwrap() == content, "{kind:?} {line}");
            }
            change(&root, "rm -f new/$LONG");
        }
        assert!(root.run(&format!("versions docs/{file}")).expect(0).stdout.contains("as old/draft"));
        assert_eq!(root.run(&format!("versions docs/{file} -n 1 --json")).expect(0).json_lines().len(), 1);
        assert_eq!(paths(&root.run("list docs/new --deleted --json").expect(0).json()), [&file], "{kind:?}");
        assert!(paths(&root.run("list docs --deleted --json").expect(0).json()).is_empty(), "a move is no deletion");
        root.run("versions docs/new").expect(11);
        root.run("versions docs/never").expect(11);
        root.run("unmount docs").expect(0);
    }
}

#[test]
fn blocks_transactions_and_times_name_moments_without_a_node() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    let first = put(&root, "a", "one");
    put(&root, "a", "two");
    let other = put(&root, "b", "other");
    let time = root.run("versions docs/a --json").expect(0).json_lines()[1]["time"].as_str().unwrap().to_owned();
    for when in [&first["block"].to_string(), text(&first, "txid"), &time] {
        let ran = root.run(&format!("get a docs - --at {when}")).expect(0);
        assert_eq!(ran.stdout, "one", "{when}");
        assert!(ran.stderr.contains(&format!("after block {}", first["block"])), "{ran:?}");
        assert_eq!(paths(&root.run(&format!("list docs --at {when} --json")).expect(0).json()), ["a"]);
        root.run(&format!("get b docs - --at {when}")).expect(11);
    }
    for when in ["now", "0s", text(&other, "txid")] {
        assert_eq!(root.run(&format!("get a docs - --at {when}")).expect(0).stdout, "two", "{when}");
    }
    let local = time
        .parse::<jiff::Timestamp>()
        .unwrap()
        .to_zoned_datetime(jiff::tz::Offset::constant(9).to_time_zone())
        .datetime();
    let in_tokyo = root.command(&["get", "a", "docs", "-", "--at", &local.to_string()]).env("TZ", "JST-9").output();
    assert_eq!(Ran::from(in_tokyo.unwrap()).expect(0).stdout, "one");
    for (when, code, reason) in [
        ("0", 2, "before docs was created"),
        ("3d", 2, "before docs was created"),
        ("1960-01-01", 2, "before docs was created"),
        ("4711", 2, "in the future"),
        ("2999-01-01", 2, "in the future"),
        ("03/04/2026", 2, "ambiguous"),
        ("abcdef012345", 1, "no transaction"),
    ] {
        assert!(root.run(&format!("list docs --at {when}")).expect(code).stderr.contains(reason), "{when}");
    }
    root.run("list nosuch --at now").expect(6);
}

#[test]
fn a_name_means_the_bucket_that_had_it_then() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    let then = put(&root, "old", "one")["block"].clone();
    root.run("delete docs").expect(0);
    root.run("bucket erase docs --yes").expect(0);
    let refused = root.run("list docs --at now").expect(6);
    assert!(refused.stderr.contains(&format!("--at {then}")), "{refused:?}");
    root.run("create docs").expect(0);
    put(&root, "old", "one");
    let listed = root.run(&format!("list docs --at {then} --json")).expect(0).json();
    assert_eq!((&listed["entries"][0]["block"], &listed["entries"][0]["kept"]), (&then, &false.into()));
    assert!(root.run(&format!("diff docs {then}")).expect(2).stderr.contains("created again"));
}

#[test]
fn diff_names_each_change_once() {
    for kind in KINDS {
        let root = or_skip!(mounted(kind));
        let setup =
            "mkdir -p big/sub gone same; for f in big/a big/sub/b gone/x gone/saved same/s edited mode over $LONG kind";
        let before = change(&root, &format!("{setup}; do echo $f > $f; done; echo mover > mover; ln -s a link"));
        let after = change(
            &root,
            "mv big large; echo more >> large/sub/b; mkdir fresh; mv gone/saved fresh/; rm -r gone; echo longer text > edited; \
             chmod 600 mode; mv mover over; ln -sfn b link; mv $LONG same/; rm kind; mkdir kind; echo > kind/$'\\xff'; touch same/s",
        );
        let expected = [
            "changed  edited  7 B -> 12 B",
            "added    fresh/",
            "moved    gone/saved -> fresh/saved",
            "removed  gone/",
            "removed  gone/x",
            "changed  kind/  5 B -> folder",
            "added    kind/\u{fffd}",
            "moved    big/ -> large/",
            "changed  large/sub/b  10 B -> 15 B",
            "changed  link  link to a -> link to b",
            "changed  mode  mode 0644 -> 0600",
            "removed  over",
            "moved    mover -> over",
            "moved    LONG -> same/LONG",
        ];
        assert_eq!(diff(&root, &format!("docs {before}")), expected, "{kind:?}");
        assert_eq!(diff(&root, &format!("docs/same {before} {after}")), ["added    same/LONG"]);
        let backwards = diff(&root, &format!("docs {after} {before}"));
        assert!(
            ["moved    large/ -> big/", "moved    over -> mover"]
                .iter()
                .all(|line| backwards.contains(&(*line).into()))
        );
        assert!(diff(&root, &format!("docs {after}")).is_empty());
        let lines = root.run(&format!("diff docs/kind {before} --json")).expect(0).json_lines();
        assert_eq!((text(&lines[1], "change"), text(&lines[1], "path_b64")), ("added", "a2luZC//"));
        root.run(&format!("diff docs/never {before}")).expect(11);
        root.run("unmount docs").expect(0);
    }
}

#[test]
fn a_folder_of_several_pages_is_listed_and_compared_whole() {
    let root = or_skip!(mounted(KINDS[0]));
    let before = change(&root, "mkdir many; cd many; mkdir $(seq 1000 2099)");
    change(&root, "rmdir many/2023 many/2024; mv many few");
    assert_eq!(root.run(&format!("list docs/many --at {before} --json")).expect(0).json()["total"], 1100);
    assert_eq!(
        diff(&root, &format!("docs {before}")),
        ["moved    many/ -> few/", "removed  many/2023/", "removed  many/2024/"]
    );
    root.run("unmount docs").expect(0);
}

#[test]
fn without_versions_only_contents_that_are_still_there_come_back() {
    let root = or_skip!(mounted(("--versions off", "")));
    let before = change(&root, "mkdir d; for f in same moved lost d/inner; do echo $f > $f; done");
    change(&root, "mv moved away; echo new > moved; echo new > lost; mv d e");
    for file in ["same", "moved", "d/inner"] {
        assert_eq!(root.run(&format!("get {file} docs - --at {before}")).expect(0).stdout, format!("{file}\n"));
    }
    assert_eq!(root.run(&format!("get lost docs got --at {before} --json")).expect(14).error().1, "not-kept");
    let listed = root.run(&format!("list docs --at {before}")).expect(0).stdout;
    assert_eq!((listed.matches("(not kept)").count(), listed.contains("lost (not kept)")), (1, true), "{listed}");
    root.run("unmount docs").expect(0);
    fs::write(root.path("buckets/docs/data/same"), "SAME\n").unwrap();
    root.run(&format!("get same docs got --at {before}")).expect(26);
    assert_eq!(root.shell("ls -A").stdout, "pass\nroot\n");
}

#[test]
fn damaged_packs_give_no_byte_unless_the_present_file_has_them() {
    let root = TestRoot::new();
    root.shell("wizefs create docs; for f in a b; do noise 600000 $f > $f; wizefs put $f docs; done");
    let then = root.run("sync --json").expect(0).json()["height"].clone();
    put(&root, "b", "replaced");
    for pack in root.shell("ls root/versions/*/[0-9]*").stdout.lines().map(|pack| root.outside().join(pack)) {
        let mut bytes = fs::read(&pack).unwrap();
        bytes.iter_mut().skip(200_000).step_by(200_000).for_each(|byte| *byte ^= 1);
        fs::remove_file(&pack).and_then(|()| fs::write(&pack, bytes)).unwrap();
    }
    root.shell(&format!("mkdir out; wizefs get a docs out --at {then}; cmp a out/a"));
    root.run(&format!("get b docs out --at {then}")).expect(26);
    assert_eq!(root.shell("ls -A out").stdout, "a\n");
}

#[test]
fn erased_changes_and_locked_buckets_are_named() {
    let root = or_skip!(mounted(KINDS[2]));
    let secret = put(&root, "a", "secret");
    put(&root, "a", "public");
    root.run(&format!("forget {} --yes", text(&secret, "txid"))).expect(0);
    assert!(root.run(&format!("get a docs - --at {}", text(&secret, "txid"))).expect(14).stderr.contains("erased"));
    assert!(root.run(&format!("list docs --at {} -q", secret["block"])).expect(0).stderr.contains("erased"));
    assert_eq!(root.run("versions docs/a --json").expect(0).json_lines().len(), 1);
    assert_eq!(paths(&root.run("list docs --at now --json").expect(0).json()), ["a"]);
    root.run("unmount docs").expect(0);
    for command in ["versions docs/a", "list docs --at now", "get a docs - --at now", "diff docs now"] {
        root.run(command).expect(12);
    }
}

#[test]
fn foreign_versions_and_files_without_hashes_are_marked() {
    let root = or_skip!(mounted(KINDS[0]));
    let before = change(&root, "echo old > grown; echo own > edited");
    fs::write(root.path("buckets/docs/data/edited"), "from outside\n").unwrap();
    // A file with so many holes gets no hashes, like one that is being written.
    let then = change(&root, "chmod 600 edited; truncate -s 8T grown fresh");
    change(&root, "rm grown fresh");
    let fetched = root.run(&format!("get grown docs - --at {then} -q")).expect(0);
    assert!(fetched.stdout == "old\n" && fetched.stderr.contains("being written"), "{fetched:?}");
    root.run(&format!("get fresh docs - --at {then}")).expect(14);
    assert_eq!(root.run(&format!("get edited docs --at {then} --json")).expect(0).json()["is_foreign"], true);
    let listed = root.run(&format!("list docs --at {then}")).expect(0).stdout;
    for line in ["edited (foreign)\n", "fresh (was being written) (not kept)\n", "grown (was being written)\n"] {
        assert!(listed.contains(line), "{listed}");
    }
    assert!(root.run("versions docs/edited").expect(0).stdout.contains("present, foreign"));
    assert_eq!(root.run("versions docs/grown --json").expect(0).json_lines().len(), 1);
    let lines = diff(&root, &format!("docs {before} {then}"));
    assert!(lines[0].ends_with("(foreign)") && lines[2].ends_with("(being written)"), "{lines:?}");
    root.run("unmount docs").expect(0);
}

#[test]
fn routes_give_ranges_tags_and_statuses_of_the_past() {
    let service = Service::start(TestRoot::new());
    let root = &service.root;
    root.run("create docs").expect(0);
    let first = put(root, "d/a", "0123456789");
    put(root, "d/a", "new");
    let file = format!("/v1/buckets/docs/files/d/a?at={}", first["block"]);
    assert_eq!(service.ask("GET", &file, "Range: bytes=2-4\r\n", ""), (206, "234".to_owned()));
    assert_eq!(service.ask("GET", &file, &format!("If-None-Match: \"{}\"\r\n", text(&first, "blake3")), "").0, 304);
    let (status, head, _) = service.exchange("HEAD", &file, "", b"");
    assert!(status == 200 && head.contains("content-length: 10") && head.contains("wizefs-past: {"), "{head}");
    assert_eq!(service.ask("GET", "/v1/buckets/docs/files/d/a", "", "").1, "new");
    let request = format!(r#"{{"bucket":"docs","path":"d/a","at":"{}"}}"#, first["block"]);
    let address: Value = serde_json::from_str(&service.ask("POST", "/v1/downloads", "", &request).1).unwrap();
    assert_eq!(service.ask("GET", text(&address, "url"), "", "").1, "0123456789");
    root.run("remove d/a docs").expect(0);
    let deleted: Value =
        serde_json::from_str(&service.ask("GET", "/v1/buckets/docs/entries/d?deleted=true", "", "").1).unwrap();
    let last = format!("/v1/buckets/docs/files/d/a?at={}", text(&deleted["entries"][0], "txid"));
    assert_eq!(service.ask("GET", &last, "", "").1, "new");
    for (route, status) in [
        ("files/d/a?at=now", 404),
        ("files/d?at=now", 409),
        ("files/d/a?at=", 400),
        ("entries?at=now&deleted=true", 400),
        ("versions/never", 404),
        ("diff", 400),
        ("diff/d?from=now", 200),
    ] {
        assert_eq!(service.ask("GET", &format!("/v1/buckets/docs/{route}"), "", "").0, status, "{route}");
    }
    root.run("bucket versions docs off --yes").expect(0);
    assert_eq!(service.ask("GET", &file, "", "").0, 410);
    root.run("stop").expect(0);
}
