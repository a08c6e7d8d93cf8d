//! What a person with the disk does to the stored folder while nobody looks: the mount opens only what is recorded at that place.

use super::driver::Driver;
use crate::driver::SECRET;
use crate::sweep::sample;
use rustix::io::Errno;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use wizefs_fs::sealed::SealedBucket;
use wizefs_fs::stat::{Id, Stat};
use wizefs_fs::table::{InodeRow, decode, inode_key, set};
use wizefs_fs::vfs::{Ino, ReadFs};
use wizefs_fs::{BucketOptions, BucketPath, ChangeSink, Durability, FsError, MemorySink};

/// After `attack` on a bucket with `a`, `b` and `folder/c`, opening `path` answers this.
#[track_caller]
fn check(attack: impl Fn(&Driver), path: &str, expect: Errno) {
    let driver = Driver::new();
    driver.mkdir("folder").unwrap();
    driver.mkdir("public").unwrap();
    for name in ["a", "b", "folder/c"] {
        driver.write(name, &[name.len() as u8; 9000]).unwrap();
    }
    driver.sync();
    attack(&driver);
    assert_eq!(driver.open_file(path, libc::O_RDONLY).map(drop), Err(expect));
    assert_eq!(driver.open_file(path, libc::O_RDWR).map(drop), Err(expect));
}

fn change(path: &Path, change: impl Fn(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

#[test]
fn a_file_that_was_cut_lengthened_or_emptied_in_part_is_not_opened() {
    check(|driver| change(&driver.backing("a"), |bytes| bytes.truncate(4096 + 4040)), "a", Errno::IO);
    check(|driver| change(&driver.backing("a"), |bytes| bytes.push(0)), "a", Errno::IO);
    check(|driver| change(&driver.backing("a"), |bytes| bytes[4096..8192].fill(0)), "a", Errno::IO);
}

#[test]
fn a_file_that_was_put_back_as_it_was_earlier_is_not_opened() {
    let put_back = |driver: &Driver| {
        let old = fs::read(driver.backing("a")).unwrap();
        driver.write("a", &[9; 9000]).unwrap();
        driver.sync();
        fs::write(driver.backing("a"), old).unwrap();
    };
    check(put_back, "a", Errno::IO);
}

#[test]
fn files_that_changed_their_places_are_not_opened() {
    let exchange = |driver: &Driver| {
        let [a, b, c] = ["a", "b", "c"].map(|name| driver.backing(name));
        fs::rename(&a, &c).unwrap();
        fs::rename(&b, &a).unwrap();
        fs::rename(&c, &b).unwrap();
    };
    check(exchange, "a", Errno::IO);
    check(exchange, "b", Errno::IO);
}

#[test]
fn a_folder_that_was_moved_to_where_others_may_read_is_not_entered() {
    let moved = |driver: &Driver| fs::rename(driver.backing("folder"), driver.backing("public/folder")).unwrap();
    check(moved, "public/folder/c", Errno::IO);
    check(moved, "folder/c", Errno::NOENT);
    let replaced = |driver: &Driver| fs::rename(driver.backing("folder"), driver.backing("public")).unwrap();
    check(replaced, "public/c", Errno::IO);
}

#[test]
fn a_file_that_was_added_is_not_opened_and_one_with_another_name_not_found() {
    let copied = |driver: &Driver| assert!(fs::copy(driver.backing("a"), driver.backing("new")).is_ok());
    check(copied, "new", Errno::IO);
    check(|driver| fs::rename(driver.backing("a"), driver.backing("").join("a.txt")).unwrap(), "a", Errno::NOENT);
}

/// Who writes the raw disk can give an older file the change time of the newer one. Here the bucket's table gets the time of the
/// older file, which is the same to the mount.
#[test]
fn a_forged_change_time_deceives_the_mount_and_nobody_who_reads_the_whole_file() {
    let driver = Driver::new();
    driver.write("a", &[7; 9000]).unwrap();
    driver.sync();
    let (place, path) = (driver.backing("a"), BucketPath::new("a").unwrap());
    let old = fs::read(&place).unwrap();
    driver.write("a", &[9; 9000]).unwrap();
    driver.sync();
    let recorded = fs::read(&place).unwrap();
    let blake3 = *blake3::hash(&recorded).as_bytes();
    fs::write(&place, old).unwrap();

    let stat = Stat::of_fd(fs::File::open(&place).unwrap()).unwrap();
    let key = inode_key(Id::of(stat.ino, stat.btime_ns));
    let mut row: InodeRow = decode(&driver.sink.row(&key).unwrap().unwrap()).unwrap();
    row.ctime_ns = stat.ctime_ns;
    driver.sink.submit(&[], &[], &[set(key, &row).unwrap()]).unwrap();
    assert_eq!(driver.stored("a"), [7; 9000], "the limit that SECURITY.md states");
    assert_ne!(driver.bucket.check_content(&path, &blake3).unwrap().hashes.blake3, blake3, "verify");
    let size = recorded.len() as u64;
    assert!(matches!(driver.bucket.open_verified(&path, size, &blake3), Err(FsError::Damaged(_))), "get and REST");
}

/// The same content with another change time costs one reading.
#[test]
fn a_file_that_was_only_touched_is_recognized() {
    let driver = Driver::new();
    driver.write("a", b"1").unwrap();
    driver.sync();
    change(&driver.backing("a"), |_| ());
    driver.append("a", b"2").unwrap();
    assert_eq!(driver.reported(), ["put a", "put a"]);
}

#[test]
fn a_bucket_that_was_restored_from_a_copy_is_known_again() {
    let folder = tempfile::tempdir().unwrap();
    let [backing, copy] = ["backing", "copy"].map(|name| folder.path().join(name));
    fs::create_dir(&backing).unwrap();
    let sink = Arc::<MemorySink>::default();
    let open = || {
        let options = BucketOptions {
            backing: backing.clone(),
            state: folder.path().join("state"),
            adopted: false,
            exclusive: false,
            read_only: false,
            durability: Durability::Relaxed,
        };
        SealedBucket::open(options, &SECRET, sink.clone()).unwrap().0
    };
    let bucket = open();
    let path = BucketPath::new(format!("folder/{}/file", "x".repeat(200))).unwrap();
    bucket.put(&path, None, None, &mut &b"kept"[..]).unwrap();
    bucket.inner().close().unwrap();
    drop(bucket);
    assert!(Command::new("cp").args([OsStr::new("-a"), backing.as_ref(), copy.as_ref()]).status().unwrap().success());
    fs::remove_dir_all(&backing).unwrap();
    fs::rename(&copy, &backing).unwrap();
    let bucket = open();
    let mut ino = Ino::ROOT;
    for name in path.components() {
        ino = bucket.vfs().lookup(ino, name).unwrap().ino;
    }
    let fh = bucket.vfs().open(ino, libc::O_RDONLY, super::driver::me()).unwrap().fh;
    let mut content = [0; 10];
    assert_eq!(bucket.vfs().read(fh, 0, &mut content).unwrap(), 4);
    assert_eq!(content[..4], *b"kept");
    bucket.vfs().release(fh);
    bucket.inner().close().unwrap();
}

/// Each byte of a small bucket in turn, while the file is open and when it is opened.
#[test]
fn each_flipped_byte_is_found_and_no_wrong_byte_is_read() {
    let driver = Driver::new();
    let (content, path) = ([7; 100], BucketPath::new("a").unwrap());
    driver.write("a", &content).unwrap();
    driver.sync();
    let (place, good) = (driver.backing("a"), fs::read(driver.backing("a")).unwrap());
    let expected = *blake3::hash(&good).as_bytes();
    let stored = fs::OpenOptions::new().write(true).open(&place).unwrap();
    let fh = driver.open_file("a", libc::O_RDONLY).unwrap();
    for (at, byte) in sample((0..).zip(&good), 7) {
        stored.write_all_at(&[byte ^ 1], at).unwrap();
        let mut found = [0; 200];
        match driver.vfs.read(fh, 0, &mut found) {
            Ok(read) => assert!(at >= 4096 && found[..read] == content, "byte {at}: the record was changed, and read"),
            Err(error) => assert_eq!(error.errno(), Errno::IO, "byte {at}"),
        }
        assert_eq!(driver.open_file("a", libc::O_RDONLY).map(drop), Err(Errno::IO), "byte {at}");
        let checked = driver.bucket.check_content(&path, &expected).unwrap();
        assert_ne!(checked.hashes.blake3, expected, "byte {at}");
        stored.write_all_at(&[*byte], at).unwrap();
    }
    driver.close(fh);
    let name = place.file_name().unwrap().to_str().unwrap();
    for at in 0..name.len() {
        let other = if &name[at..=at] == "A" { "B" } else { "A" };
        let changed = place.with_file_name(format!("{}{other}{}", &name[..at], &name[at + 1..]));
        fs::rename(&place, &changed).unwrap();
        assert_eq!(driver.names(), [""; 0], "character {at} of the name");
        fs::rename(&changed, &place).unwrap();
    }
    assert_eq!(driver.stored("a"), content);
}
