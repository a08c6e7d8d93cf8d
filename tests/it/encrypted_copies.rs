//! Copies of encrypted buckets: other machines keep and check them, and cannot read them without the passphrase.

use crate::cluster::{joined, name_of};
use crate::encrypted::{WORD, grep};
use crate::root::TestRoot;
use std::fs;
use std::path::Path;

/// Two machines, and on the first one the encrypted bucket `safe`, which is locked again and has this content.
fn machines_with_safe(film: &[u8]) -> Option<Vec<TestRoot>> {
    let roots = joined(vec![TestRoot::with_fuse()?, TestRoot::with_fuse()?], &["office", "lab"]);
    for root in &roots {
        fs::write(root.outside().join("pass"), "correct horse\n").unwrap();
    }
    roots[0].run("create safe --encrypt --passfile pass").expect(0);
    roots[0].run("mount safe --passfile pass").expect(0);
    let folder = roots[0].mnt("safe", &format!("{WORD}-{}", "x".repeat(200)));
    fs::create_dir(&folder).unwrap();
    fs::write(folder.join("film"), film).unwrap();
    std::os::unix::fs::symlink(format!("to/{WORD}"), folder.join("link")).unwrap();
    fs::write(folder.join("notes"), WORD.repeat(100)).unwrap();
    roots[0].run("unmount safe").expect(0);
    expect_whole(&roots[0]);
    Some(roots)
}

#[track_caller]
fn expect_whole(home: &TestRoot) {
    let is_whole = |node: &serde_json::Value| node["complete"] == true;
    home.wait_for("the copy is complete", || {
        home.run("bucket copies safe --json").json()["nodes"].as_array().unwrap().iter().all(is_whole)
    });
}

/// The largest stored file below a folder.
fn largest(folder: &Path) -> std::path::PathBuf {
    let find = format!("find {} -type f -printf '%s %p\\n' | sort -rn | head -1 | cut -d' ' -f2-", folder.display());
    let found = std::process::Command::new("sh").args(["-c", &find]).output().unwrap().stdout;
    String::from_utf8(found).unwrap().trim_end().into()
}

#[test]
#[ignore = "long"]
fn campaign_another_machine_keeps_and_checks_what_it_cannot_read() {
    let film: Vec<u8> = (0..1_000_000_u32).map(|at| (at % 251) as u8).collect();
    let roots = or_skip!(machines_with_safe(&film));
    let [home, copy] = &roots[..] else { panic!("two machines") };
    assert_eq!(grep(&copy.path("")), "", "on the other machine");
    for command in ["list safe", "log safe", "get notes safe -", "mount safe", "put pass safe"] {
        assert_eq!(copy.run(&format!("{command} --json")).expect(12).error().1, "passphrase", "{command}");
    }
    copy.run_long("verify safe").expect(0);
    // It repairs itself with what the locked home sends.
    let stored = largest(&copy.path("buckets/safe/data"));
    let good = fs::read(&stored).unwrap();
    let mut bad = good.clone();
    bad[500_000] ^= 1;
    fs::write(&stored, bad).unwrap();
    copy.run_long("verify safe").expect(26);
    copy.wait_for("the copy is repaired", || fs::read(&stored).unwrap() == good);
    copy.wait_for("nothing is damaged", || copy.run("verify safe").code == 0);

    // A person with the passphrase reads the copy, and it follows its home.
    fs::write(copy.outside().join("wrong"), "Correct horse").unwrap();
    copy.run("mount safe --passfile wrong").expect(12);
    copy.run("mount safe --passfile pass").expect(0);
    let folder = format!("{WORD}-{}", "x".repeat(200));
    assert!(fs::read(copy.mnt("safe", &format!("{folder}/film"))).unwrap() == film);
    assert!(fs::write(copy.mnt("safe", "new"), "1").is_err(), "it is changed on its home");
    home.run("mount safe --passfile pass").expect(0);
    fs::write(home.mnt("safe", "new"), "from home").unwrap();
    home.run("sync").expect(0);
    copy.wait_for("the change", || fs::read(copy.mnt("safe", "new")).is_ok_and(|found| found == b"from home"));
    copy.run_long("verify safe").expect(0);
    copy.run("unmount safe").expect(0);
    copy.run("list safe").expect(12);
    home.run("unmount safe").expect(0);
}

#[test]
#[ignore = "long"]
fn campaign_an_encrypted_bucket_moves_with_its_passphrase() {
    let roots = or_skip!(machines_with_safe(b"a film"));
    let [old, new] = &roots[..] else { panic!("two machines") };
    roots.iter().for_each(|root| fs::write(root.outside().join("next"), "battery staple").unwrap());
    assert!(new.run("bucket passwd safe --passfile pass --new-passfile next").expect(1).stderr.contains(&name_of(old)));
    old.run_long("hand safe lab").expect(0);
    new.run("list safe").expect(12);
    new.run("mount safe --passfile pass").expect(0);
    fs::write(new.mnt("safe", "new"), "on lab").unwrap();
    new.run("bucket passwd safe --passfile pass --new-passfile next").expect(0);
    new.run_long("verify safe").expect(0);
    new.run("unmount safe").expect(0);
    expect_whole(new);
    // The copy on the old home has the new passphrase, too.
    old.run("mount safe --passfile pass").expect(12);
    old.run("mount safe --passfile next").expect(0);
    assert_eq!(fs::read(old.mnt("safe", "new")).unwrap(), b"on lab");
    old.run("unmount safe").expect(0);
}

#[test]
fn a_locked_copy_does_not_make_sync_fail_even_after_a_kill() {
    let roots = or_skip!(machines_with_safe(b"film"));
    roots[1].run_long("sync").expect(0);
    roots[1].kill_node();
    roots[1].run_long("node").expect(0);
    roots[1].run_long("sync").expect(0);
}
