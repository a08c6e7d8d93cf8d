//! Large files that are almost all holes. They are created in a moment, but hashing them takes minutes.

use super::driver::Driver;
use std::fs::File;
use std::ops::ControlFlow;
use std::os::unix::fs::OpenOptionsExt;
use std::sync::Arc;
use wizefs_fs::{BucketOptions, BucketPath, Content, Durability, Evidence, Hashes, LoopbackBucket, MemorySink, Op};

/// Size of a file whose hash takes minutes.
const HOLLOW: u64 = 1 << 39;

#[test]
fn nobody_waits_until_large_holes_are_hashed() {
    for durability in [Durability::Relaxed, Durability::Close] {
        let driver = Driver::with(durability);
        let fh = driver.create("hole").unwrap();
        driver.truncate("hole", HOLLOW).unwrap();
        driver.close(fh);
        let report = driver.bucket.sync().unwrap();
        assert_eq!((report.open_writers.len(), &report.hashing[..]), (0, &[BucketPath::new("hole").unwrap()][..]));
        assert_eq!(driver.reported(), ["open hole"]);
        driver.bucket.close().unwrap();
    }
}

#[test]
fn holes_that_would_keep_a_processor_busy_for_long_are_recorded_by_their_size() {
    let driver = Driver::new();
    driver.write("hole", b"begin").unwrap();
    driver.truncate("hole", HOLLOW * 8).unwrap();
    let report = driver.bucket.sync().unwrap();
    assert_eq!((report.open_writers.len(), report.hashing.len(), driver.bucket.unsettled()), (0, 0, 0));
    assert_eq!(driver.reported().last().unwrap(), "open hole");
    let reported = driver.reported().len();
    driver.bucket.sync().unwrap();
    assert_eq!(driver.reported().len(), reported, "once");
    driver.truncate("hole", 3).unwrap();
    driver.assert_recorded_is_there();
}

#[test]
fn holes_are_hashed_as_zeros_and_keep_no_more_inner_hashes_than_they_have_content() {
    let driver = Driver::new();
    driver.write("hole", b"begin").unwrap();
    driver.truncate("hole", 60 << 20).unwrap();
    driver.assert_recorded_is_there();
    assert_eq!(driver.inner_hashes(), 0);
    driver.write("full", &vec![7; 1 << 20]).unwrap();
    driver.assert_recorded_is_there();
    assert_eq!(driver.inner_hashes(), 1);
}

#[test]
fn who_works_in_an_adopted_folder_is_not_refused_a_file_that_is_being_hashed() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("backing/hole");
    std::fs::create_dir(folder.path().join("backing")).unwrap();
    File::create(&path).unwrap().set_len(HOLLOW).unwrap();
    let options = BucketOptions {
        backing: folder.path().join("backing"),
        state: folder.path().join("state"),
        adopted: true,
        exclusive: false,
        read_only: false,
        durability: Durability::Relaxed,
    };
    let sink = Arc::new(MemorySink::default());
    let (bucket, _) = LoopbackBucket::open(options, sink.clone()).unwrap();
    bucket.import(&mut |_| ControlFlow::Continue(())).unwrap();
    assert_eq!(bucket.sync().unwrap().hashing.len(), 1);
    let open = || File::options().write(true).custom_flags(libc::O_NONBLOCK).open(&path);
    // This can fail once, in the moment when hashing begins.
    assert!((0..1000).filter(|_| open().is_err()).count() <= 1);
    // Their changes are detected, although the file is not locked.
    File::options().write(true).open(&path).unwrap().set_len(3).unwrap();
    assert!(bucket.sync().unwrap().hashing.is_empty());
    let changes = sink.changes();
    let Some(Op::Put(put)) = changes.last().map(|change| &change.op) else { panic!("{changes:?}") };
    assert_eq!(
        (put.evidence, &put.content),
        (Evidence::Lease, &Content::File { size: 3, hashes: Some(hashes(b"\0\0\0")) })
    );
    bucket.close().unwrap();
}

fn hashes(bytes: &[u8]) -> Hashes {
    let mut hashing = wizefs_fs::hashing::plain();
    hashing.update(bytes).unwrap();
    hashing.finish().unwrap().hashes
}
