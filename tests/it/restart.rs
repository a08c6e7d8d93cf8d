//! Recording survives a restart, says when it has stopped, and what changed in the meantime can be accepted together.

use crate::first_day::shell;
use crate::rest::Service;
use crate::root::TestRoot;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

/// The folder `cases/work` with a few files.
fn folder(root: &TestRoot) -> PathBuf {
    let work = root.outside().join("cases/work");
    fs::create_dir_all(work.join("old/deep")).unwrap();
    for name in ["a", "b", "c", "old/deep/d"] {
        fs::write(work.join(name), name).unwrap();
    }
    shell(&work, "touch -d 2020-01-01 a b c");
    work
}

/// The buckets that are not recording, with the reasons.
fn not_recording(root: &TestRoot) -> Vec<String> {
    let status = root.run("status --json").expect(0).json();
    let line = |one: &Value| format!("{} {}", one["bucket"].as_str().unwrap(), one["reason"].as_str().unwrap());
    status["not_recording"].as_array().unwrap().iter().map(line).collect()
}

/// The operation and the cause of the last change of a path.
fn last_change(root: &TestRoot, target: &str) -> String {
    let line = root.run(&format!("log {target} -n 1 --json")).expect(0).json();
    format!("{} {}", line["op"].as_str().unwrap(), line["cause"].as_str().unwrap())
}

#[track_caller]
fn expect_recording(root: &TestRoot, bucket: &str, place: &Path, name: &str) {
    fs::write(place.join(name), name).unwrap();
    root.run("sync").expect(0);
    assert_eq!(last_change(root, &format!("{bucket}/{name}")), "put mount");
}

#[test]
fn buckets_are_mounted_again_as_they_were_also_after_a_kill() {
    let root = or_skip!(TestRoot::with_fuse());
    let work = folder(&root);
    let own = root.outside().join("own");
    fs::create_dir(&own).unwrap();
    root.run("create work --from cases/work --at-start").expect(0);
    root.run("create own").expect(0);
    root.run("mount own own --noexec").expect(0);
    root.run("mount own --at-start").expect(0);
    root.run("mount own --read-only --at-start").expect(7);
    root.run("create other").expect(0);
    for (end, start) in [("stop", "node"), ("kill", "node"), ("stop", "mount other")] {
        if end == "kill" {
            root.kill_node()
        } else {
            drop(root.run(end).expect(0))
        }
        assert_eq!(not_recording(&root), ["own unmounted", "work unmounted"]);
        assert_eq!(root.run("status").expect(0).stdout.matches("not recording").count(), 2);
        root.run(start).expect(0);
        assert_eq!(not_recording(&root), [""; 0]);
        let name = format!("{end}-{}", start.len());
        expect_recording(&root, "work", &work, &name);
        expect_recording(&root, "own", &own, &name);
    }
    let mounts = fs::read_to_string("/proc/self/mounts").unwrap();
    assert!(mounts.lines().any(|line| line.contains(own.to_str().unwrap()) && line.contains("noexec")), "{mounts}");
    root.run("verify").expect(0);
    root.run("stop").expect(0);
}

#[test]
fn a_bucket_leaves_the_list_when_it_is_asked_to_or_deleted() {
    let root = or_skip!(TestRoot::with_fuse());
    for name in ["stays", "leaves", "deleted"] {
        root.run(&format!("create {name} --at-start")).expect(0);
    }
    assert!(root.run("unmount stays").expect(0).stderr.contains("--not-at-start"));
    root.run("unmount leaves").expect(0);
    root.run("unmount leaves --not-at-start").expect(0);
    assert!(!root.path("buckets/leaves/mount.json").exists());
    root.run("delete deleted --unmount").expect(0);
    root.run("create deleted").expect(0);
    root.run("stop").expect(0);
    root.run("node").expect(0);
    assert_eq!(root.mounts(), [root.path("mnt/stays")]);
    root.run("stop").expect(0);
    root.run("mount mistyped --at-start").expect(6);
    assert!(!root.is_node_alive());
}

#[test]
fn a_bucket_that_cannot_be_mounted_says_why_and_keeps_no_other_from_it() {
    let root = or_skip!(TestRoot::with_fuse());
    let work = folder(&root);
    let safe = root.outside().join("safe");
    fs::create_dir(&safe).unwrap();
    fs::write(root.outside().join("pass"), "correct horse battery staple\n").unwrap();
    root.run("create gone --from cases/work --at-start").expect(0);
    root.run("create safe --encrypt --passfile pass").expect(0);
    root.run("mount safe safe --passfile pass --at-start").expect(0);
    root.run("create well --at-start").expect(0);
    root.run("stop").expect(0);
    fs::rename(&work, root.outside().join("away")).unwrap();
    let said = root.run("node --quiet").expect(0).stderr;
    assert!(said.contains("gone is not recording: the backing of gone is missing"), "{said}");
    assert!(said.contains("safe is not recording: it waits for its passphrase"), "{said}");
    assert_eq!(not_recording(&root), ["gone failed", "safe passphrase"]);
    assert!(!fs::read_to_string(root.path("buckets/safe/mount.json")).unwrap().contains("passphrase"));
    fs::rename(root.outside().join("away"), &work).unwrap();
    root.wait_for("the mount of the folder that came late", || not_recording(&root) == ["safe passphrase"]);
    root.run("mount safe --passfile pass").expect(0);
    assert_eq!(not_recording(&root), [""; 0]);
    expect_recording(&root, "gone", &work, "new");
    expect_recording(&root, "safe", &safe, "new");
    root.run("stop").expect(0);
}

#[test]
fn a_folder_that_the_interface_adds_is_mounted_again() {
    let root = or_skip!(TestRoot::with_fuse());
    let work = folder(&root);
    let rest = Service::start(root);
    let request = json!({"origin": "work", "from": work}).to_string();
    assert_eq!(rest.ask("POST", "/v1/buckets?detached=true&mount=true", "", &request).0, 200);
    rest.root.wait_for("the mount", || !rest.root.mounts().is_empty());
    rest.root.kill_node();
    rest.root.run("node").expect(0);
    expect_recording(&rest.root, "work", &work, "new");
    rest.root.run("stop").expect(0);

    // An import that was interrupted continues first.
    shell(&rest.root.path("buckets/work"), r#"sed -i 's/"importing": false/"importing": true/' wizefs.conf"#);
    fs::write(work.join("late"), "late").unwrap();
    rest.root.run("node").expect(0);
    rest.root.wait_for("the mount", || !rest.root.mounts().is_empty());
    assert_eq!(last_change(&rest.root, "work/late"), "put import");
    rest.root.run("stop").expect(0);
}

#[test]
fn a_mount_is_found_after_a_folder_above_it_was_renamed() {
    let root = or_skip!(TestRoot::with_fuse());
    folder(&root);
    let rename = |from: &str, to: &str| fs::rename(root.outside().join(from), root.outside().join(to)).unwrap();
    root.run("create work --from cases/work --at-start").expect(0);
    rename("cases", "2026");
    root.run("check work").expect(0);
    let unmounted = root.run("unmount work --json").expect(0).json();
    assert_eq!(unmounted["mountpoint"], json!(root.outside().join("2026/work")));
    assert!(root.mounts().is_empty());
    root.run("mount work").expect(0);
    rename("2026", "2027");
    root.run("stop").expect(0);
    assert!(root.mounts().is_empty());
    root.run("node").expect(0);
    expect_recording(&root, "work", &root.outside().join("2027/work"), "new");
    root.kill_node();
    rename("2027", "2028");
    assert!(root.run("status").expect(0).stderr.contains("cleared a dead mount"));
    assert_eq!(fs::read_to_string(root.outside().join("2028/work/new")).unwrap(), "new");
}

#[test]
fn a_listing_says_that_a_file_matches_only_while_nothing_has_touched_it() {
    let root = TestRoot::new();
    let work = folder(&root);
    root.run("create work --from cases/work").expect(0);
    let states = || {
        ["a", "b", "c"].map(|name| root.run(&format!("list work/{name} --json")).json()["entries"][0]["state"].clone())
    };
    assert_eq!(states(), ["recorded"; 3]);
    root.run("verify work").expect(0);
    assert_eq!(states(), ["ok"; 3]);
    shell(&work, "echo longer > a; printf x > b; printf y > c; touch -d 2020-01-01 c");
    assert_eq!(states(), ["foreign", "foreign", "recorded"]);
    assert!(root.run("list work").expect(0).stdout.contains("a (foreign)"));
}

#[test]
fn damage_in_an_encrypted_bucket_is_not_forgotten_when_it_is_locked() {
    let root = or_skip!(TestRoot::with_fuse());
    fs::write(root.outside().join("pass"), "correct horse battery staple\n").unwrap();
    root.run("create safe --encrypt --passfile pass --at-start").expect(0);
    fs::write(root.mnt("safe", "a"), vec![1; 20_000]).unwrap();
    fs::write(root.mnt("safe", "b"), "b").unwrap();
    root.run("sync").expect(0);
    shell(
        &root.path("buckets/safe/data"),
        "printf XXXX | dd of=$(find . -type f -size +15k) bs=1 seek=9000 conv=notrunc status=none",
    );
    root.run("verify safe").expect(26);
    root.run("unmount safe").expect(0);
    root.run("mount safe --passfile pass").expect(0);
    root.run("verify safe/b").expect(0);
    assert_eq!(root.run("status --json").json()["buckets"][0]["checked"]["damaged"], 1);
    assert_ne!(root.run("list safe/a --json").json()["entries"][0]["state"], "ok");
    root.run("stop").expect(0);
}

#[test]
fn changes_of_the_meantime_are_found_and_accepted_together_but_damage_is_not() {
    let root = or_skip!(TestRoot::with_fuse());
    let work = folder(&root);
    root.run("create work --from cases/work --at-start").expect(0);
    root.run("stop").expect(0);
    shell(
        &work,
        "echo more >> a; rm b; mkdir b; echo in > b/in; mv old new; ln -s a link; printf x > c; touch -d 2020-01-01 c",
    );
    root.run("node").expect(0);
    let checked = || root.run("status --json").json()["buckets"][0]["checked"].clone();
    root.wait_for("the check that the node makes by itself", || checked()["missing"] == 3);
    let listed = root.run("accept work --all --dry-run").expect(26).stdout;
    let expected = "changed work/a\nchanged work/b\nnew     work/b/in\ndamaged work/c\nnew     work/link\nnew     work/new\n\
        new     work/new/deep\nnew     work/new/deep/d\nremoved work/old\nremoved work/old/deep\nremoved work/old/deep/d\n";
    assert_eq!(listed, expected);
    assert_eq!(last_change(&root, "work/a"), "put foreign");
    root.run("accept work/b --all").expect(0);
    let left = root.run("accept work --all --quiet").expect(26).stderr;
    assert!(left.contains("work/c is left") && left.contains("8 changes accepted, 1 left"), "{left}");
    assert_eq!([&checked()["damaged"], &checked()["missing"], &checked()["foreign"]], [1, 0, 0]);
    for (path, change) in
        [("a", "accept put"), ("link", "accept put"), ("new/deep/d", "accept put"), ("old", "rmdir foreign")]
    {
        assert_eq!(last_change(&root, &format!("work/{path}")), change);
    }
    assert!(root.run("log work/a").expect(0).stdout.contains("accept (foreign)"));
    root.run("accept work/c").expect(0);
    root.run("verify work").expect(0);
    assert_eq!(root.run("accept work --all --json").expect(0).json()["changes"], json!([]));
    expect_recording(&root, "work", &work, "new/deep/d");
    root.run("stop").expect(0);
}

#[test]
fn only_what_was_reviewed_is_accepted() {
    let root = TestRoot::new();
    let work = folder(&root);
    root.run("create work --from cases/work").expect(0);
    shell(&work, "rm -r a old; chmod 400 b; echo more >> c; echo new > brief");
    let rest = Service::start(root);
    let ask = |method, tail: &str, body: &str| -> Value {
        serde_json::from_str(&rest.ask(method, &format!("/v1/buckets/work/{tail}"), "", body).1).unwrap()
    };
    let accept = |paths: &Value| ask("POST", "accept", &json!({ "paths": paths }).to_string());
    let seen = ask("GET", "changes?check=true", "");
    // The contents of a removed folder may come in an earlier request than the folder.
    let (last, earlier) = seen["changes"].as_array().unwrap().split_last().unwrap();
    assert_eq!(last["path"], "old/deep/d");
    assert_eq!(accept(&json!([last]))["accepted"], 1);
    shell(&work, "echo wrong > a; rm brief; chmod 600 b; printf x > b; chmod 400 b; touch -d 2020-01-01 b");
    let reply = accept(&json!(earlier));
    let left: Vec<&Value> = reply["left"].as_array().unwrap().iter().map(|one| &one["path"]).collect();
    assert_eq!(json!([reply["ok"], reply["accepted"], left]), json!([false, 3, ["a", "b", "brief"]]));
    for path in ["work/a", "work/b"] {
        assert_eq!(last_change(&rest.root, path), "put import");
    }
    let now = json!([{"path": "a", "change": "changed"}, {"path": "b", "change": "damaged"}]);
    assert_eq!(ask("GET", "changes", "")["changes"], now);
    assert_eq!(accept(&now)["accepted"], 2);
    rest.root.run("verify work").expect(0);
    let reply = accept(&json!([{"path": "typo"}, {"path": "other", "change": "removed"}]));
    assert_eq!(json!([reply["ok"], reply["accepted"]]), json!([false, 0]));
}

#[test]
fn changes_that_another_program_made_in_an_archive_are_accepted_together() {
    let root = TestRoot::new();
    let work = folder(&root);
    shell(&work, "python3 -m zipfile -c ../x.zip a b old");
    root.run("create packed --kind lz --from cases/x.zip").expect(0);
    shell(&work, "echo more >> a; mv old new; rm ../x.zip; python3 -m zipfile -c ../x.zip a c new");
    root.run("accept packed --all").expect(0);
    root.run("verify packed").expect(0);
    assert_eq!(root.run("get a packed -").expect(0).stdout, "amore\n");
}

#[test]
fn a_moved_folder_whose_name_was_used_again_is_recorded_after_it_is_accepted() {
    let root = or_skip!(TestRoot::with_fuse());
    let work = folder(&root);
    root.run("create work --from cases/work").expect(0);
    shell(&work, "mv old new; ln -s new old");
    root.run("accept work --all").expect(0);
    root.run("mount work --in-place").expect(0);
    expect_recording(&root, "work", &work, "new/deep/d");
    root.run("unmount work").expect(0);
}

#[test]
fn a_detached_mount_returns_and_an_unmounted_one_is_not_recording() {
    let root = or_skip!(TestRoot::with_fuse());
    let work = folder(&root);
    root.run("create work --from cases/work").expect(0);
    let rest = Service::start(root);
    let root = &rest.root;
    root.run("mount work --at-start").expect(0);
    rest.check("GET", "/readyz", "", (200, "ready"));
    let open = fs::File::open(work.join("a")).unwrap();
    root.shell("fusermount3 -uz cases/work");
    root.wait_for("the remount", || not_recording(root).is_empty());
    root.run("unmount work").expect(0);
    assert_eq!(not_recording(root), ["work unmounted"]);
    let status: Value = serde_json::from_str(&rest.ask("GET", "/v1/status", "", "").1).unwrap();
    assert_eq!(status["buckets"][0]["state"], "unmounted");
    for line in ["status", "list"] {
        let said = root.run(line).expect(0).stdout;
        assert!(said.contains("not recording") && said.contains("it is not mounted"), "{said}");
    }
    rest.check("GET", "/readyz", "", (503, "work is not recording: it is not mounted"));
    assert_eq!(rest.ask("GET", "/readyz", "X-Forwarded-For: 192.0.2.1\r\n", ""), (503, "not ready".to_owned()));
    assert!(root.run("sync work --quiet").expect(0).stderr.contains("work is not recording: it is not mounted"));
    assert_eq!(root.run("sync --json").expect(0).json()["not_recording"][0]["bucket"], "work");
    root.run("mount work --in-place").expect(0);
    assert!(not_recording(root).is_empty());
    expect_recording(root, "work", &work, "while-open");
    assert_eq!(std::io::read_to_string(open).unwrap(), "a");
    expect_recording(root, "work", &work, "after");
    root.run("unmount work").expect(0);
}

#[test]
fn what_is_written_while_the_node_is_dead_is_foreign_also_in_a_file_that_was_open() {
    let root = or_skip!(TestRoot::with_fuse());
    let work = folder(&root);
    root.run("create work --from cases/work --at-start").expect(0);
    let open = ["edited.log", "left.log"].map(|name| {
        let mut log = fs::File::create(work.join(name)).unwrap();
        std::io::Write::write_all(&mut log, b"measured").unwrap();
        log
    });
    root.run("sync").expect(0);
    std::io::Write::write_all(&mut &open[1], b" again").unwrap();
    root.kill_node();
    drop(open);
    assert_eq!(not_recording(&root), ["work unmounted"]);
    let modified = |path: &Path| fs::metadata(path).unwrap().modified().unwrap();
    root.wait_for("the next step of the clock of files", || {
        fs::write(work.join("edited.log"), "invented").unwrap();
        modified(&work.join("edited.log")) > modified(&root.path("buckets/work/ended"))
    });
    root.run("node").expect(0);
    root.run("sync").expect(0);
    assert_eq!(last_change(&root, "work/edited.log"), "put foreign");
    assert_eq!(last_change(&root, "work/left.log"), "put recovered");
    root.run("verify work").expect(26);
    root.run("proof work/left.log -o left.proof").expect(0);
    let verdict = root.run("verify cases/work/left.log --proof left.proof").expect(0);
    assert!(format!("{}{}", verdict.stdout, verdict.stderr).contains("found after a crash"));
}

#[test]
fn a_proof_and_a_check_say_what_is_known_to_differ_from_the_ledger() {
    let root = TestRoot::new();
    let work = folder(&root);
    root.run("create work --from cases/work").expect(0);
    fs::write(work.join("a"), "edited").unwrap();
    fs::remove_file(work.join("b")).unwrap();
    fs::write(work.join("new"), "added").unwrap();
    let differences = [("a", json!("foreign")), ("b", json!("missing")), ("new", json!("foreign"))];
    for (name, difference) in differences.into_iter().chain(["c", "old", "never"].map(|name| (name, Value::Null))) {
        let made = root.run(&format!("proof work/{name} --state -o proof --json")).expect(0);
        assert_eq!(made.json()["on_disk"], difference, "{name}");
        assert_eq!(made.stderr.contains("shows only what was recorded"), !difference.is_null(), "{name}");
    }
    root.run("check work").expect(0);
    root.run("verify work").expect(26);
    assert!(root.run("check work").expect(1).stdout.contains("1 missing"));
    root.run("accept work --all --yes").expect(0);
    root.run("check work").expect(0);
}
