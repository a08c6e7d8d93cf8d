//! What each operation reports, and in which order.

use super::driver::{Driver, tamper};
use rustix::fs::RenameFlags;
use rustix::io::Errno;
use std::time::{Duration, Instant};
use wizefs_fs::{BucketPath, Content, Op};

/// Run `script`, then compare the reported changes with `expect` and with the actual state.
fn check(script: impl Fn(&Driver), expect: &[&str]) {
    let driver = Driver::new();
    script(&driver);
    assert_eq!(driver.reported(), expect);
    driver.assert_recorded_is_there();
}

#[test]
fn a_put_comes_after_the_last_close() {
    check(|d| d.write("a", b"1").unwrap(), &["put a"]);
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.sync();
            d.append("a", b"2").unwrap();
        },
        &["put a", "put a"],
    );
}

#[test]
fn many_writes_of_a_file_at_rest_are_one_put() {
    let driver = Driver::new();
    let begun = Instant::now();
    for i in 0..100 {
        driver.write("a", &[i]).unwrap();
    }

    // The rest begins with the first close, so it may end during the writes on a busy machine.
    let rests = begun.elapsed().div_duration_f64(Duration::from_millis(100)) as usize;
    let reported = driver.reported();
    assert!((1..=1 + rests).contains(&reported.len()) && reported.iter().all(|op| op == "put a"), "{reported:?}");
    driver.assert_recorded_is_there();
}

#[test]
fn write_temporary_then_rename_is_one_put_of_the_final_name() {
    check(
        |d| {
            d.write("a", b"old").unwrap();
            d.sync();
            d.write(".a.tmp", b"new").unwrap();
            d.mv(".a.tmp", "a").unwrap();
        },
        &["put a", "put a"],
    );
}

#[test]
fn a_recorded_name_moves_and_its_dirty_content_follows() {
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.sync();
            d.append("a", b"2").unwrap();
            d.mv("a", "b").unwrap();
        },
        &["put a", "rename a b", "put b"],
    );
}

#[test]
fn renaming_a_directory_is_one_change_whatever_is_in_it() {
    check(
        |d| {
            d.mkdir("d").unwrap();
            d.mkdir("d/e").unwrap();
            d.write("d/e/f", b"1").unwrap();
            d.sync();
            d.write("d/e/g", b"2").unwrap();
            d.mv("d", "x").unwrap();
        },
        &["mkdir d", "mkdir d/e", "put d/e/f", "rename d x", "put x/e/g"],
    );
}

#[test]
fn exchange_is_one_change() {
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.mkdir("d").unwrap();
            d.sync();
            d.rename("a", "d", RenameFlags::EXCHANGE).unwrap();
            d.write("a/f", b"2").unwrap();
        },
        &["mkdir d", "put a", "exchange a d", "put a/f"],
    );
}

#[test]
fn a_whiteout_is_left_behind_and_is_a_rename() {
    let whiteout = |d: &Driver| d.rename("a", "b", RenameFlags::WHITEOUT);
    if !Driver::LINKS {
        // An archive cannot contain a device.
        return check(
            |d| {
                d.write("a", b"1").unwrap();
                assert_eq!(whiteout(d), Err(Errno::INVAL));
            },
            &["put a"],
        );
    }
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.sync();
            whiteout(d).unwrap();
            d.sync();
            // Replace the whiteout.
            d.write("c", b"2").unwrap();
            d.mv("c", "a").unwrap();
        },
        &["put a", "rename a b", "put a"],
    );
}

#[test]
fn names_of_one_inode_are_put_together() {
    if !Driver::LINKS {
        return eprintln!("SKIPPED: an archive has no hard links");
    }
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.link("a", "b").unwrap();
            d.sync();
            d.link("a", "c").unwrap();
            d.append("b", b"2").unwrap();
            d.sync();
            d.unlink("a").unwrap();
            d.append("c", b"3").unwrap();
        },
        &["put a", "put b", "put c", "put a", "put b", "put c", "remove a", "put b", "put c"],
    );
}

#[test]
fn renaming_one_name_of_an_inode_over_another_changes_nothing() {
    if !Driver::LINKS {
        return eprintln!("SKIPPED: an archive has no hard links");
    }
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.link("a", "b").unwrap();
            d.sync();
            d.mv("a", "b").unwrap();
        },
        &["put a", "put b"],
    );
}

#[test]
fn a_file_gone_before_it_was_hashed_leaves_its_remove() {
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.unlink("a").unwrap();
        },
        &["remove a"],
    );
}

#[test]
fn new_permission_bits_repeat_the_content() {
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.mkdir("d").unwrap();
            d.sync();
            d.chmod("a", 0o600).unwrap();
            d.chmod("a", 0o600).unwrap();
            d.chmod("d", 0o700).unwrap();
        },
        &["mkdir d", "put a", "put a", "mkdir d"],
    );
}

#[test]
fn opening_for_writing_without_writing_is_no_change() {
    check(
        |d| {
            d.write("a", b"1").unwrap();
            d.sync();
            let fh = d.open_file("a", libc::O_RDWR).unwrap();
            d.close(fh);
        },
        &["put a"],
    );
}

#[test]
fn truncate_and_symlinks_and_directories() {
    check(
        |d| {
            d.write("a", b"12345").unwrap();
            d.sync();
            d.symlink("l", "a").unwrap();
            d.mkdir("d").unwrap();
            d.rmdir("d").unwrap();
            d.truncate("a", 2).unwrap();
            d.sync();
            d.mv("l", "m").unwrap();
            d.unlink("m").unwrap();
        },
        &["put a", "put l", "mkdir d", "rmdir d", "put a", "rename l m", "remove m"],
    );
}

/// Everything that a program can do to the file `a` without replacing it. Some of it fails in some kinds of buckets.
fn handle_in_every_way(driver: &Driver, mode: u32, after_each: impl Fn()) {
    let now = wizefs_fs::vfs::SetAttr { mtime: Some(wizefs_fs::vfs::SetTime::Now), ..Default::default() };
    let steps: [&dyn Fn() -> super::driver::Done; 7] = [
        &|| driver.chmod("a", mode),
        &|| driver.set("a", now),
        &|| driver.mv("a", "b").and_then(|()| driver.mv("b", "a")),
        &|| driver.link("a", "c").and_then(|()| driver.unlink("a")).and_then(|()| driver.mv("c", "a")),
        &|| driver.append("a", b"more"),
        &|| driver.truncate("a", 3),
        &|| driver.open_file("a", libc::O_RDWR).map(|fh| driver.close(fh)),
    ];
    for step in steps {
        let _may_fail = step();
        after_each();
        driver.sync();
        after_each();
    }
}

#[test]
fn foreign_content_stays_foreign_until_it_is_accepted_or_replaced() {
    for is_accepted in [true, false] {
        let mut driver = Driver::new();
        driver.write("a", b"mine").unwrap();
        driver.sync();
        driver.seal();
        tamper(&driver.backing("a"), b"theirs");
        for mode in [0o600, 0o640] {
            handle_in_every_way(&driver, mode, || {
                let opened = driver.open_file("a", libc::O_RDONLY).map(|fh| driver.close(fh));
                assert_eq!(opened.is_ok(), Driver::OPENS_FOREIGN);
            });
            driver = driver.reopen();
        }
        let reported = driver.reported();
        let puts: Vec<_> = reported[1..].iter().filter(|change| change.contains("put")).collect();
        assert!(puts.len() > 1 && puts.iter().all(|put| put.starts_with("foreign")), "{reported:?}");
        if is_accepted {
            driver.bucket.accept(&BucketPath::new("a").unwrap()).unwrap();
        } else {
            driver.write("a", b"all new").unwrap();
        }
        driver.append("a", b"more").unwrap();
        assert_eq!(driver.reported().last().unwrap(), "put a");
    }
}

#[test]
fn a_foreign_change_is_never_signed_as_a_programs() {
    if !Driver::OPENS_FOREIGN {
        return eprintln!("SKIPPED: this kind of bucket does not open foreign files");
    }
    let driver = Driver::new();
    driver.write("a", b"mine").unwrap();
    driver.write("b", b"mine").unwrap();
    driver.sync();
    tamper(&driver.backing("a"), b"theirs");
    driver.append("a", b"more").unwrap();
    driver.append("b", b"more").unwrap();
    tamper(&driver.backing("new"), b"theirs");
    driver.append("new", b"more").unwrap();
    driver.sync();
    let reported = driver.reported();
    assert!(reported.contains(&"foreign put a".to_owned()), "{reported:?}");
    assert!(reported.contains(&"foreign put new".to_owned()), "{reported:?}");
    assert_eq!(reported.iter().filter(|t| *t == "put b").count(), 2, "{reported:?}");
    driver.bucket.accept(&wizefs_fs::BucketPath::new("a").unwrap()).unwrap();
    assert_eq!(driver.reported().last().unwrap(), "put accept a");
    driver.append("a", b"more").unwrap();
    assert_eq!(driver.reported().last().unwrap(), "put a");
}

#[test]
fn our_own_metadata_changes_are_not_taken_for_foreign_ones() {
    let driver = Driver::new();
    driver.write("a", b"1").unwrap();
    driver.mkdir("d").unwrap();
    driver.sync();
    if Driver::LINKS {
        driver.link("a", "b").unwrap();
    }
    driver.chmod("a", 0o640).unwrap();
    driver.mv("a", "d/a").unwrap();
    if Driver::LINKS {
        driver.unlink("b").unwrap();
    }
    driver.append("d/a", b"2").unwrap();
    driver.assert_recorded_is_there();
    assert_eq!(driver.reported().last().unwrap(), "put d/a");
}

#[test]
fn what_is_being_received_is_in_no_listing() {
    let driver = Driver::new();
    driver.write("old", b"old").unwrap();
    let mut seen = Vec::new();
    let look = |_: &mut [u8]| {
        seen.push((driver.names(), driver.bucket.list(&BucketPath::ROOT).unwrap().len()));
        // The backing has one more file, which must stay hidden.
        assert_eq!(std::fs::read_dir(driver.backing("")).unwrap().count(), 2);
        Ok(0)
    };
    driver.bucket.put(&BucketPath::new("new").unwrap(), None, None, &mut Reading(look)).unwrap();
    assert_eq!(seen, [(vec!["old".to_owned()], 1)]);
    assert_eq!(driver.names(), ["new", "old"]);
}

/// Content that a function returns.
struct Reading<F>(F);

impl<F: FnMut(&mut [u8]) -> std::io::Result<usize>> std::io::Read for Reading<F> {
    fn read(&mut self, buf: &mut [u8]) -> std::io::Result<usize> {
        (self.0)(buf)
    }
}

#[test]
fn put_replaces_atomically_and_remove_removes() {
    let driver = Driver::new();
    let path = wizefs_fs::BucketPath::new("d/e/f").unwrap();
    let stored = driver.bucket.put(&path, Some(0o644), None, &mut &b"one"[..]).unwrap();
    assert_eq!((stored.size, stored.number), (3, 1));
    driver.bucket.put(&path, Some(0o600), None, &mut &b"two"[..]).unwrap();
    assert_eq!(driver.stored("d/e/f"), b"two");
    driver.bucket.remove(&path).unwrap();
    assert_eq!(driver.reported(), ["put put d/e/f", "put put d/e/f", "put remove d/e/f"]);
    assert_eq!(std::fs::read_dir(driver.backing("d/e")).unwrap().count(), 0, "nothing temporary stays");
}

#[test]
fn puts_of_one_path_at_once_are_all_reported_and_the_last_one_is_there() {
    const PUTS: u64 = 40;
    let driver = Driver::new();
    let path = wizefs_fs::BucketPath::new("d/f").unwrap();
    let mut stored = Vec::new();
    std::thread::scope(|scope| {
        let puts: Vec<_> = (0..PUTS)
            .map(|n| {
                let (bucket, path) = (&driver.bucket, &path);
                scope.spawn(move || (bucket.put(path, None, None, &mut n.to_string().as_bytes()).unwrap(), n))
            })
            .collect();
        stored.extend(puts.into_iter().map(|put| put.join().unwrap()));
    });
    stored.sort_by_key(|(stored, _)| stored.number);
    assert!(stored.iter().map(|(stored, _)| stored.number).eq(1..=PUTS));
    for ((stored, n), change) in stored.iter().zip(driver.sink.changes()) {
        let expected = *blake3::hash(n.to_string().as_bytes()).as_bytes();
        assert!(!Driver::IS_PLAIN || stored.hashes.blake3 == expected);
        let Op::Put(put) = change.op else { panic!("{change:?}") };
        let Content::File { size, hashes } = put.content else { panic!("{put:?}") };
        assert!(!Driver::IS_PLAIN || size == stored.size);
        assert_eq!(hashes, Some(stored.hashes));
    }
    assert_eq!(String::from_utf8(driver.stored("d/f")).unwrap(), stored.last().unwrap().1.to_string());
    driver.assert_recorded_is_there();
}

#[test]
fn what_a_program_still_writes_is_not_accepted() {
    if !Driver::OPENS_FOREIGN {
        return eprintln!("SKIPPED: this kind of bucket does not open foreign files");
    }
    let driver = Driver::new();
    driver.write("a", b"1").unwrap();
    driver.sync();
    tamper(&driver.backing("a"), b"theirs");
    driver.hold("a", b'2').unwrap();
    let path = wizefs_fs::BucketPath::new("a").unwrap();
    assert!(matches!(driver.bucket.accept(&path), Err(wizefs_fs::FsError::Busy(_))));
    driver.let_all_go();
    assert_eq!(driver.reported(), ["put a", "foreign put a"]);
    driver.bucket.accept(&path).unwrap();
    assert_eq!(driver.reported().last().unwrap(), "put accept a");
}

#[test]
fn a_file_whose_directory_was_moved_behind_the_mount_does_not_keep_the_others_from_the_barrier() {
    let driver = Driver::new();
    driver.mkdir("d").unwrap();
    driver.write("b", b"1").unwrap();
    driver.sync();
    driver.hold("d/a", b'1').unwrap();
    std::fs::rename(driver.backing("d"), driver.backing("e")).unwrap();
    driver.let_all_go();
    driver.append("b", b"2").unwrap();
    assert_eq!(driver.reported(), ["mkdir d", "put b", "put b"]);
}

#[test]
fn a_write_goes_where_the_kernel_says_also_into_a_file_opened_to_append() {
    check(
        |d| {
            d.write("a", b"0123456789").unwrap();
            // Write a page of a mapping.
            let fh = d.open_file("a", libc::O_RDWR | libc::O_APPEND).unwrap();
            d.write_fh(fh, 2, b"xy");
            d.close(fh);
            assert_eq!(d.stored("a"), b"01xy456789");
        },
        &["put a"],
    );
}

#[test]
fn what_is_removed_while_it_is_open_leaves_nothing() {
    let driver = Driver::new();
    let content = vec![1; 100_000];
    let removed = driver.create("a").unwrap();
    driver.unlink("a").unwrap();
    let replaced = driver.create("b").unwrap();
    driver.write("c", &content).unwrap();
    driver.mv("c", "b").unwrap();
    for fh in [removed, replaced] {
        driver.write_fh(fh, 0, &content);
        driver.close(fh);
    }
    driver.assert_recorded_is_there();
    assert_eq!(driver.inner_hashes(), 1);
    driver.unlink("b").unwrap();
    driver.assert_recorded_is_there();
    assert_eq!(driver.inner_hashes(), 0);
}

#[test]
fn what_is_removed_while_it_is_hashed_leaves_nothing() {
    let driver = Driver::new();
    let (path, content) = (BucketPath::new("a").unwrap(), vec![1; 3_000_000]);
    for _ in 0..20 {
        driver.write("a", &content).unwrap();
        std::thread::scope(|scope| {
            let bucket = &driver.bucket;
            scope.spawn(|| bucket.settle(&path).map(drop));
            driver.unlink("a").unwrap();
        });
    }
    driver.assert_recorded_is_there();
    assert_eq!(driver.inner_hashes(), 0);
}

#[test]
fn what_lies_too_deep_to_be_recorded_is_renamed_and_removed() {
    if !Driver::IS_PLAIN {
        return eprintln!("SKIPPED: a long encrypted name needs a folder, which cannot be created that deep");
    }
    let driver = Driver::new();
    let mut dirs = Vec::new();
    for _ in 0..64 {
        dirs.push("d".repeat(254));
        driver.mkdir(&dirs.join("/")).unwrap();
    }
    let deep = |letter: &str| format!("{}/{}", dirs.join("/"), letter.repeat(100));
    let made = driver.reported().len();
    let written = driver.write(&deep("a"), b"1");
    if !Driver::LINKS {
        // An archive refuses a path that it cannot contain. (Only archives have no hard links.)
        return assert_eq!(written, Err(Errno::NAMETOOLONG));
    }
    written.unwrap();
    driver.mv(&deep("a"), &deep("b")).unwrap();
    driver.unlink(&deep("b")).unwrap();
    driver.write(&deep("c"), b"2").unwrap();
    driver.sync();
    // Changes at a path that is not recorded are unknown.
    driver.mv(&deep("c"), "out").unwrap();
    driver.sync();
    driver.write("in", b"3").unwrap();
    driver.sync();
    driver.mv("in", &deep("e")).unwrap();
    driver.write("over", b"4").unwrap();
    driver.sync();
    driver.mv("over", &deep("e")).unwrap();
    driver.mkdir("dir").unwrap();
    assert_eq!(driver.mv("dir", &deep("f")), Err(Errno::NAMETOOLONG));
    assert_eq!(driver.rename("out", &deep("e"), RenameFlags::EXCHANGE), Err(Errno::NAMETOOLONG));
    driver.unlink(&deep("e")).unwrap();
    let reported = ["foreign put out", "put in", "remove in", "put over", "remove over", "mkdir dir"];
    assert_eq!(driver.reported()[made..], reported);
    while !dirs.is_empty() {
        driver.rmdir(&dirs.join("/")).unwrap();
        dirs.pop();
    }
    driver.assert_recorded_is_there();
}
