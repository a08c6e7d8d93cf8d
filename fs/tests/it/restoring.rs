//! The changes of a restore replace and remove only what the caller has observed.

use super::driver::{Driven, Driver, LOOPBACK, LZ, tamper};
use rustix::io::Errno;
use std::os::unix::fs::MetadataExt;
use wizefs_fs::error::FsResult;
use wizefs_fs::{BucketPath, Metadata, Observed, Replacing, Restoring, Source};

fn path(text: &str) -> BucketPath {
    BucketPath::new(text).unwrap()
}

fn own(mode: u32) -> Metadata {
    let (uid, gid) = (rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw());
    Metadata { mode, uid, gid, mtime_ns: 1_700_000_000_000_000_000, ..Metadata::default() }
}

fn put(
    files: &Restoring,
    path: &BucketPath,
    metadata: Metadata,
    old: Option<&Observed>,
    mut data: &[u8],
) -> FsResult<()> {
    files.write(path, Source::Bytes(&mut data), &metadata, old.into()).map(drop)
}

fn observe<const KIND: u8>(driver: &Driven<KIND>, name: &str) -> Observed {
    driver.sync();
    Restoring::of(&driver.bucket).unwrap().observe(driver.bucket.inspect(&path(name)).unwrap().unwrap()).unwrap()
}

#[track_caller]
fn expect_untouchable<const KIND: u8>(driver: &Driven<KIND>, old: &Observed) {
    let files = Restoring::of(&driver.bucket).unwrap();
    let tried: [FsResult<()>; 4] = [
        put(&files, &old.found().path, own(0o644), Some(old), b"restored"),
        files.write(&old.found().path, Source::Present, &own(0o600), Replacing::Unchanged(old)).map(drop),
        files.rename(old, &path("moved")),
        files.remove(old),
    ];
    assert_eq!(tried.map(|tried| tried.map_err(|error| error.errno())), [Err(Errno::BUSY); 4]);
}

fn keeps_what_has_changed<const KIND: u8>() {
    let driver = Driven::<KIND>::new();
    driver.write("a", b"first").unwrap();
    let old = observe(&driver, "a");
    let fh = driver.open_file("a", libc::O_WRONLY).unwrap();
    expect_untouchable(&driver, &old);
    driver.write_fh(fh, 0, b"later");
    driver.close(fh);
    driver.sync();
    expect_untouchable(&driver, &old);

    let files = Restoring::of(&driver.bucket).unwrap();
    assert_eq!(put(&files, &path("a"), own(0o644), None, b"restored").unwrap_err().errno(), Errno::BUSY);
    driver.write("b", b"other").unwrap();
    assert_eq!(files.rename(&observe(&driver, "b"), &path("a")).unwrap_err().errno(), Errno::BUSY);
    assert!(files.has_content(&mut observe(&driver, "a"), 5, blake3::hash(b"later").as_bytes()).unwrap());
    assert_eq!(driver.bucket.list(&BucketPath::ROOT).unwrap().len(), 2, "no temporary file is left");
    driver.assert_recorded_is_there();
}

#[test]
fn a_file_that_has_changed_since_it_was_observed_stays() {
    keeps_what_has_changed::<LOOPBACK>();
    keeps_what_has_changed::<LZ>();
}

#[test]
fn a_writer_behind_the_mount_is_noticed() {
    let driver = Driver::on(|backing| std::fs::create_dir(backing).unwrap());
    driver.write("a", b"first").unwrap();
    let old = observe(&driver, "a");
    tamper(&driver.backing("a"), b"behind");
    expect_untouchable(&driver, &old);
}

#[test]
fn each_name_of_a_file_can_be_replaced_and_gets_exact_attributes_and_holes() {
    let driver = Driver::new();
    driver.write("a", b"shared").unwrap();
    driver.link("a", "b").unwrap();
    let files = Restoring::of(&driver.bucket).unwrap();
    let content = [&b"begin"[..], &vec![0; 1 << 20]].concat();
    for old in [observe(&driver, "a"), observe(&driver, "b")] {
        put(&files, &old.found().path, own(0o4477), Some(&old), &content).unwrap();
    }
    let found = driver.backing("b").metadata().unwrap();
    assert_eq!((found.mode() & 0o7777, found.mtime(), found.nlink()), (0o4477, 1_700_000_000, 1));
    assert!(found.blocks() < 100, "{found:?}");
    assert_eq!(driver.stored("b"), content);

    put(&files, &path("c"), Metadata { uid: 4711, ..own(0o4755) }, None, b"program").unwrap();
    let found = driver.backing("c").metadata().unwrap();
    assert_eq!(found.mode() & 0o7777, if found.uid() == 4711 { 0o4755 } else { 0o755 });
    driver.assert_recorded_is_there();
}
