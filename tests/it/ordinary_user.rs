//! Permission bits that refuse something to the owner of a file. They do not bind root, so these tests are for an ordinary user.

use crate::cluster::machines;
use crate::rest::Service;
use crate::root::TestRoot;
use std::fs;

/// The options that create a bucket of each kind that can be written, and those that mount it.
const KINDS: [(&str, &str); 3] = [("", ""), ("--kind lz", ""), ("--encrypt --passfile pass", "--passfile pass")];

/// Run a script for each kind, with the bucket `s` mounted at `m`. Its function `again` mounts the bucket with a new node.
fn in_each_kind(script: &str) {
    for (create, mount) in KINDS {
        let root = or_skip!(TestRoot::with_fuse());
        root.shell(&format!(
            "echo 'four words are enough' >pass; mkdir m
            mount() {{ wizefs mount s m {mount} \"$@\"; }}; again() {{ wizefs stop; mount \"$@\"; }}
            wizefs create s {create}; mount
            {script}
            wizefs sync --strict; wizefs verify s"
        ));
        let log = root.run("log s --json").expect(0).json_lines();
        assert!(log.iter().all(|line| line["cause"] != "foreign"), "{create}: {log:#?}");
        root.run("delete s --unmount").expect(0);
        root.run("bucket erase s --yes").expect(0);
        assert_eq!(fs::read_dir(root.path("buckets")).unwrap().count(), 0, "{create}: no file stays");
    }
}

#[test]
#[ignore = "long"]
fn campaign_a_write_protected_bucket_is_mounted_again_and_deleted_whole() {
    in_each_kind(
        "mkdir -p m/d/e; echo one >m/d/e/a; chmod -R a-w m
        again --read-only; [ $(cat m/d/e/a) = one ]
        again; [ $(stat -c %a m/d/e) = 555 ]
        chmod u+w m/d/e/a; echo two >>m/d/e/a; chmod a-w m/d/e/a
        again; [ $(wizefs get d/e/a s - | wc -l) = 2 ]",
    );
}

#[test]
fn a_file_that_can_only_be_written_is_hashed_and_verified() {
    in_each_kind(
        "echo one >m/log; wizefs sync; chmod 200 m/log; echo two >>m/log
        (umask 777; echo three >m/closed)
        wizefs sync --strict; wizefs verify s; echo four >>m/log
        again; echo five >>m/log; wizefs sync --strict
        [ $(stat -c %a m/log m/closed | paste -sd,) = 200,0 ]
        [ $(wizefs get log s - | paste -sd,) = one,two,four,five ]
        [ $(wizefs get closed s -) = three ]
        cp /bin/true m/program; chmod 100 m/program; again; m/program",
    );
}

#[test]
fn files_are_recorded_in_a_folder_that_is_closed_at_once() {
    in_each_kind(
        "mkdir -p m/d/e; { echo one; chmod 000 m/d/e m/d; } >m/d/e/f
        wizefs sync --strict; wizefs verify s
        mkdir m/k; { echo two; chmod 644 m/k m; } >m/k/f
        kill -9 $(cat root/node.lock); flock root/node.lock true; mount; wizefs verify s
        [ $(stat -c %a m) = 644 ]; chmod 755 m; [ $(stat -c %a m/d m/k | paste -sd,) = 0,644 ]
        chmod 755 m/d m/d/e m/k; [ $(cat m/d/e/f m/k/f | paste -sd,) = one,two ]",
    );
}

#[test]
fn write_protection_holds_for_commands_too() {
    if rustix::process::geteuid().is_root() {
        return skipped!("permission bits do not bind root");
    }
    in_each_kind(
        "mkdir m/d; echo one >m/d/a; chmod a-w m/d; echo two >a
        for line in 'put a s/d/' 'put a s/d/e/a' 'remove d/a s'; do
            if wizefs $line 2>said; then exit 1; fi; grep -i 'permission denied' said
        done
        [ $(ls -A m/d) = a ]; [ $(cat m/d/a) = one ]; [ $(stat -c %a m/d) = 555 ]",
    );
}

/// Evidence as it arrives: nothing in it can be written.
const EVIDENCE: &str = "mkdir -p case/2024/empty; echo one >case/a; echo two >case/2024/b; ln -s ../a case/2024/link
    setfattr -n user.note -v kept case/a; chmod -R a-w case
    list() { (cd $1; find . -printf '%p %y %m %l\\n' | sort; cat a 2024/b); }; list case >before";

#[test]
fn write_protected_evidence_is_adopted_and_mounted_in_place() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&format!(
        "{EVIDENCE}
        wizefs create s --from case; wizefs mount s --in-place; mountpoint case
        list case | diff before -; wizefs verify s; wizefs delete s --unmount; list case | diff before -"
    ));
    let log = root.run("log --json").expect(0).json_lines();
    let evidence: Vec<_> = log.iter().filter(|line| line["op"] == "put").map(|line| &line["evidence"]).collect();
    assert_eq!(evidence, ["lease"; 3]);
}

#[test]
fn write_protected_evidence_is_copied_into_an_encrypted_bucket() {
    let root = or_skip!(TestRoot::with_fuse());
    root.shell(&format!(
        "{EVIDENCE}
        echo 'four words are enough' >pass; mkdir m
        wizefs create s --encrypt --passfile pass --from case; wizefs mount s m --passfile pass
        list m | diff before -; [ $(getfattr --only-values -n user.note m/a) = kept ]; wizefs verify s"
    ));
}

#[test]
fn copies_follow_what_happens_in_write_protected_folders() {
    let home = or_skip!(TestRoot::with_fuse());
    let roots = crate::cluster::joined(vec![home, TestRoot::new()], &["office", "lab"]);
    let copy = roots[1].path("buckets/s/data");
    let list = "list() { (cd $1; find . -printf '%p %y %m %l\\n' | sort; find . -type f | sort | xargs cat); }";
    let compare = format!("wizefs sync s --copies 2; {list}; diff <(list m) <(list {})", copy.display());
    roots[0].shell(&format!(
        "{EVIDENCE}
        mkdir m; wizefs create s; wizefs mount s m; cp -a case m/; {compare}
        change() {{ chmod u+w m/case m/case/2024; \"$@\"; chmod -R a-w m/*; {compare}; }}
        change cp -f before m/case/2024/b
        change mv m/case/2024 m/2024
        chmod u+w m/2024; change() {{ \"$@\"; {compare}; }}
        change rm -rf m/2024"
    ));
    roots[1].run("verify s").expect(0);
    roots[0].run_long("delete s --unmount").expect(0);
    roots[1].wait_for("the deletion on the copy", || !copy.exists());
    roots[1].run_long("bucket erase s --yes").expect(0);
    assert_eq!(fs::read_dir(roots[1].path("buckets")).unwrap().count(), 0, "the copy goes whole");
}

#[test]
fn a_copy_gets_files_that_their_owner_cannot_read() {
    let roots = machines(&["office", "lab"]);
    roots[0].shell(
        "mkdir -p d/closed; echo one >d/closed/a; echo two >d/b; chmod 000 d/closed/a d/closed d/b
        wizefs create s --from d; wizefs sync s --copies 2",
    );
    roots[1].shell("wizefs verify s; [ $(wizefs get closed/a s -) = one ]; [ $(wizefs get b s -) = two ]");
}

#[test]
fn webdav_makes_folders_in_each_kind() {
    let root = or_skip!(TestRoot::with_fuse());
    let node = Service::start(root);
    for (number, (create, _)) in KINDS.iter().enumerate() {
        node.root.shell(&format!("echo 'four words are enough' >pass; wizefs create s{number} {create} --mount"));
        assert_eq!(node.ask("MKCOL", &format!("/dav/s{number}/new"), "", "").0, 201, "{create}");
        fs::write(node.root.mnt(&format!("s{number}"), "new/a"), "it belongs to the user").unwrap();
    }
}

#[test]
fn webdav_replaces_folders_in_each_kind() {
    let root = or_skip!(TestRoot::with_fuse());
    let node = Service::start(root);
    for (number, (create, _)) in KINDS.iter().enumerate() {
        let name = format!("s{number}");
        node.root.shell(&format!("echo 'four words are enough' >pass; wizefs create {name} {create} --mount"));
        let inside = |script: &str| node.root.shell(&format!("cd '{}'; {script}", node.root.mnt(&name, "").display()));
        inside("mkdir -p a/sub b c; echo new >a/sub/f; touch a/gone b/old c/old; wizefs sync; rm a/gone");
        for (method, from, to) in [("COPY", "a", "b"), ("MOVE", "b", "c"), ("DELETE", "a", "")] {
            let head = format!("Destination: /dav/{name}/{to}\r\n");
            let (status, reply) = node.ask(method, &format!("/dav/{name}/{from}"), &head, "");
            assert_eq!(status, 204, "{method} {create}: {reply}");
        }
        assert_eq!(inside("find . -mindepth 1; cat c/sub/f").stdout, "./c\n./c/sub\n./c/sub/f\nnew\n", "{create}");
        node.root.run(&format!("verify {name}")).expect(0);
    }
}
