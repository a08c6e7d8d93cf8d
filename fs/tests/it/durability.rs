//! The promises of `close`, `fsync` and `sync`.

use super::driver::{Driver, Lost, me};
use crate::wait::wait_until;
use std::os::unix::fs::MetadataExt;
use std::sync::atomic::{AtomicBool, Ordering};
use wizefs_fs::vfs::Ino;
use wizefs_fs::{BucketPath, Change, Content, Durability, Evidence, FsError, Op, Put, SinkError};

#[test]
fn an_open_file_is_hashed_and_named_by_the_barrier() {
    let driver = Driver::new();
    let fh = driver.create("a").unwrap();
    driver.write_fh(fh, 0, b"12345");
    let report = driver.bucket.sync().unwrap();
    assert_eq!(report.open_writers, [BucketPath::new("a").unwrap()]);
    assert_eq!(driver.reported(), ["put a"], "it has not changed since");
    assert!(driver.bucket.is_pending(&report.open_writers[0]), "a check does not compare it");
    assert_eq!(driver.bucket.unsealed(9).unwrap().len(), 1);
    driver.seal();
    assert_eq!(driver.bucket.unsealed(9).unwrap(), []);
    driver.write_fh(fh, 0, b"54321");
    assert_eq!(driver.bucket.unsealed(9).unwrap().len(), 1);
    assert_eq!(driver.reported(), ["put a", "put a"]);
    driver.close(fh);
    driver.assert_recorded_is_there();
    let puts = puts(&driver);
    assert_eq!(puts.iter().map(|put| put.evidence).collect::<Vec<_>>()[..2], [Evidence::Stat; 2]);
    assert_eq!(puts[1].content, puts[2].content);
}

fn puts(driver: &Driver) -> Vec<Put> {
    let put = |change: Change| if let Op::Put(put) = change.op { Some(put) } else { None };
    driver.sink.changes().into_iter().filter_map(put).collect()
}

#[test]
fn the_recorded_beginnings_of_a_growing_file_can_be_read() {
    let driver = Driver::new();
    let (fh, mut size) = (driver.create("open").unwrap(), 0);
    driver.write("closed", b"").unwrap();
    driver.bucket.sync().unwrap();
    for count in [1, 4039, 5000, 200_000, 7, 3] {
        let line: Vec<u8> = (size..size + count).map(|at| (at % 251) as u8).collect();
        driver.write_fh(fh, size, &line);
        driver.append("closed", &line).unwrap();
        driver.bucket.sync().unwrap();
        size += count;
    }
    let read = |put: &Put| {
        let Content::File { size, hashes: Some(hashes) } = put.content else { panic!("{put:?}") };
        let content = driver.bucket.open_beginning(&put.path, size, &hashes.blake3)?;
        content.check().and_then(|()| content.slice(size.saturating_sub(1), size.saturating_sub(1)))
    };
    let puts = puts(&driver).split_off(2);
    assert_eq!(puts.len(), 12);
    puts.iter().for_each(|put| drop(read(put).unwrap()));
    driver.write_fh(fh, 0, b"overwritten");
    assert!(matches!(read(puts.last().unwrap()), Err(FsError::Damaged(_))));
    driver.close(fh);
}

#[test]
fn what_is_written_after_an_open_file_was_hashed_is_recovered() {
    for boot in ["boot", "another boot"] {
        let driver = Driver::new();
        let fh = driver.create("a").unwrap();
        driver.write_fh(fh, 0, b"12345");
        driver.bucket.sync().unwrap();
        driver.seal();
        driver.write_fh(fh, 0, b"54321");
        let driver = driver.crash(boot, Lost::default());
        driver.assert_recorded_is_there();
        assert_eq!(driver.reported(), ["put a", "recovered put a"]);
    }
}

#[test]
fn a_closed_bucket_takes_no_change() {
    let driver = Driver::new();
    let fh = driver.create("a").unwrap();
    driver.vfs_flush(fh);
    driver.write_fh(fh, 0, b"1");
    driver.bucket.close().unwrap();
    assert_eq!(driver.mkdir("d"), Err(rustix::io::Errno::ROFS));
    assert_eq!(driver.create("b"), Err(rustix::io::Errno::ROFS));
    driver.vfs_flush(fh);
    assert_eq!(driver.vfs.write(fh, 1, b"2", false).unwrap_err().errno(), rustix::io::Errno::ROFS);
    assert_eq!(driver.bucket.written().unwrap().len(), 1);
    driver.close(fh);
    assert_eq!(driver.bucket.written().unwrap(), []);
}

#[test]
fn a_program_that_briefly_holds_a_descriptor_does_not_keep_a_file_from_being_recorded() {
    let driver = Driver::new();
    for round in 0..20 {
        driver.write("a", &[round]).unwrap();
        let inherited = std::fs::File::options().write(true).open(driver.backing("a")).unwrap();
        let mut program = std::process::Command::new("env").arg("true").stdout(inherited).spawn().unwrap();
        if round % 2 == 0 {
            driver.bucket.settle(&BucketPath::new("a").unwrap()).unwrap();
        }
        driver.assert_recorded_is_there();
        program.wait().unwrap();
    }
}

#[test]
fn close_waits_for_the_transaction_under_durability_close() {
    let driver = Driver::with(Durability::Close);
    driver.write("a", b"1").unwrap();
    assert_eq!(driver.sink.changes().len(), 1, "recorded when close returns");
    let fh = driver.create("b").unwrap();
    driver.write_fh(fh, 0, b"2");
    driver.fsync(fh);
    assert_eq!(driver.sink.changes().len(), 1, "fsync promises no transaction here");
    driver.close(fh);
    assert_eq!(driver.sink.changes().len(), 2);
}

#[test]
fn fsync_waits_too_under_durability_strict() {
    let driver = Driver::with(Durability::Strict);
    let fh = driver.create("b").unwrap();
    driver.write_fh(fh, 0, b"2");
    driver.fsync(fh);
    let changes = driver.sink.changes();
    let Op::Put(put) = &changes[0].op else { panic!("{changes:?}") };
    assert_eq!(put.evidence, Evidence::OpenWriters);
    driver.close(fh);
    driver.assert_recorded_is_there();
}

#[test]
fn every_fsync_of_an_overwrite_is_a_transaction_under_durability_strict() {
    let driver = Driver::with(Durability::Strict);
    let fh = driver.create("b").unwrap();
    let changed = || std::fs::metadata(driver.backing("b")).unwrap().ctime_nsec();
    for i in 1..4 {
        // The clock of the disk may have large steps.
        let before = changed();
        wait_until("a later change time", || {
            driver.write_fh(fh, 0, b"2");
            changed() != before
        });
        driver.fsync(fh);
        assert_eq!(driver.sink.changes().len(), i);
    }
    driver.fsync(fh);
    assert_eq!(driver.sink.changes().len(), 3, "nothing was written");
    driver.close(fh);
    driver.assert_recorded_is_there();
}

#[test]
fn an_fsync_of_a_directory_waits_for_its_names_under_durability_strict() {
    let driver = Driver::with(Durability::Strict);
    driver.write("a", b"1").unwrap();
    driver.mv("a", "b").unwrap();
    let top = driver.vfs.opendir(Ino::ROOT).unwrap();
    driver.vfs.fsyncdir(top).unwrap();
    assert_eq!(driver.sink.changes().len(), 2);
    driver.unlink("b").unwrap();
    driver.vfs.fsyncdir(top).unwrap();
    assert_eq!(driver.sink.changes().len(), 3);
    driver.vfs.releasedir(top);
}

#[test]
fn who_makes_or_empties_a_file_without_writing_it_has_the_promises_too() {
    for durability in [Durability::Close, Durability::Strict] {
        let driver = Driver::with(durability);
        let flags = libc::O_RDONLY | libc::O_CREAT;
        let (_, made) = driver.vfs.create(Ino::ROOT, "a".as_ref(), 0o644, flags, me()).unwrap();
        driver.close(made.fh);
        assert_eq!(driver.sink.changes().len(), 1, "made: {durability:?}");
        driver.write("a", b"1").unwrap();
        let fh = driver.open_file("a", libc::O_RDONLY | libc::O_TRUNC).unwrap();
        driver.close(fh);
        assert_eq!(driver.sink.changes().len(), 3, "emptied: {durability:?}");
        let fh = driver.open_file("a", libc::O_RDONLY).unwrap();
        driver.truncate("a", 10).unwrap();
        driver.fsync(fh);
        let reported = if durability == Durability::Strict { 4 } else { 3 };
        assert!(driver.sink.changes().len() >= reported, "synced by who reads: {durability:?}");
        driver.close(fh);
        driver.assert_recorded_is_there();
    }
}

#[test]
fn a_barrier_does_not_settle_what_is_just_being_created() {
    let driver = Driver::new();
    driver.pass_through();
    let (bucket, ended) = (&driver.bucket, AtomicBool::new(false));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            while !ended.load(Ordering::Relaxed) {
                bucket.sync().unwrap();
            }
        });
        for i in 0..2_000 {
            driver.write(&format!("{i}"), b"content").unwrap();
        }
        ended.store(true, Ordering::Relaxed);
    });
    driver.assert_recorded_is_there();
}

#[test]
fn a_duplicate_that_writes_after_close_is_recorded() {
    let driver = Driver::with(Durability::Close);
    let fh = driver.create("a").unwrap();
    driver.write_fh(fh, 0, b"1");
    driver.vfs_flush(fh);
    driver.write_fh(fh, 1, b"2");
    driver.close(fh);
    driver.assert_recorded_is_there();
    assert_eq!(driver.reported(), ["put a", "put a"]);
}

#[test]
fn a_full_ledger_refuses_new_work_lets_removes_through_and_loses_nothing() {
    let driver = Driver::new();
    driver.write("a", b"1").unwrap();
    driver.sync();
    let fh = driver.create("b").unwrap();
    driver.write_fh(fh, 0, b"2");
    driver.sink.set_problem(Some(SinkError::NoSpace("full".into())));
    driver.close(fh);
    assert_eq!(driver.write("c", b"3"), Err(rustix::io::Errno::NOSPC));
    assert_eq!(driver.unlink("a"), Ok(()));
    driver.sink.set_problem(None);
    driver.assert_recorded_is_there();
    driver.write("c", b"3").unwrap();
    driver.assert_recorded_is_there();
}

#[test]
fn a_ledger_whose_disk_failed_takes_the_next_change_when_the_disk_works() {
    let driver = Driver::new();
    driver.write("a", b"1").unwrap();
    driver.sync();
    let fh = driver.create("b").unwrap();
    driver.write_fh(fh, 0, b"2");
    driver.sink.set_problem(Some(SinkError::Failing("input/output error".into())));
    driver.close(fh);
    assert_eq!(driver.write("c", b"3"), Err(rustix::io::Errno::IO));
    driver.sink.set_problem(None);
    driver.write("c", b"3").unwrap();
    driver.assert_recorded_is_there();
}

#[test]
fn a_broken_ledger_makes_the_bucket_read_only() {
    let driver = Driver::new();
    driver.write("a", b"1").unwrap();
    driver.sync();
    driver.sink.set_problem(Some(SinkError::Broken("damaged".into())));
    assert_eq!(driver.append("a", b"3"), Err(rustix::io::Errno::ROFS));
    assert!(driver.open_file("a", libc::O_RDONLY).is_ok());
}
