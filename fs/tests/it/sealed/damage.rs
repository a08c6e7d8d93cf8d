//! What `accept` saves of a damaged stored file, and what becomes of strays.

use super::driver::{Driver, stored_file};
use rustix::io::Errno;
use std::fs;
use std::os::unix::fs::{FileExt, symlink};
use wizefs_fs::{AnyBucket, BucketPath, FsError};

const RECORD: usize = 4096;
const TEXT: usize = 4040;

fn content(size: usize) -> Vec<u8> {
    (0..size).map(|at| (at % 251) as u8 + 1).collect()
}

fn accept(driver: &Driver, path: &str) -> Result<Option<String>, FsError> {
    let AnyBucket::Sealed(bucket) = &driver.bucket else { panic!("not encrypted") };
    bucket.accept(&BucketPath::new(path).unwrap()).map(|(_, warning)| warning)
}

/// A bucket whose file `a` had `size` bytes before `damage`.
fn damaged(size: usize, damage: impl Fn(&mut Vec<u8>)) -> Driver {
    let driver = Driver::new();
    driver.write("a", &content(size)).unwrap();
    driver.sync();
    let mut stored = fs::read(driver.backing("a")).unwrap();
    damage(&mut stored);
    fs::write(driver.backing("a"), stored).unwrap();
    assert_eq!(driver.open_file("a", libc::O_RDONLY), Err(Errno::IO));
    driver
}

#[test]
fn one_bad_byte_anywhere_loses_nothing() {
    for (size, at) in [(9000, 0), (9000, 20), (9000, 5000), (9000, 3 * RECORD - 1), (9000, 3 * RECORD + 9), (5, 42)] {
        let driver = damaged(size, |stored| stored[at] ^= 0x5a);
        let said = if at < 3 * RECORD {
            "one wrong byte was corrected"
        } else {
            "wrong bytes behind the content were removed"
        };
        assert_eq!(accept(&driver, "a").unwrap().as_deref(), Some(said), "byte {at}");
        assert!(driver.stored("a") == content(size), "byte {at}");
        driver.assert_recorded_is_there();
    }
}

#[test]
fn corrected_bytes_are_counted_and_hide_no_loss() {
    let driver = damaged(9000, |stored| [50, 5000, 8300, 8301].into_iter().for_each(|at| stored[at] ^= 1));
    let warning = accept(&driver, "a").unwrap().unwrap();
    assert!(warning.starts_with("2 wrong bytes were corrected; the bytes 8080-8999 cannot be decrypted"), "{warning}");
    assert_eq!(accept(&driver, "a").unwrap(), None);
}

#[test]
fn a_lost_record_is_named_and_kept_and_the_others_are_read() {
    let of_another_file = stored_file(&[9; 9000]);
    for (index, other) in [(0, &[7; RECORD][..]), (1, &[7; 4]), (0, &of_another_file[..RECORD])] {
        let at = index * RECORD;
        let driver = damaged(9000, |stored| stored[at..at + other.len()].copy_from_slice(other));
        let before = fs::read(driver.backing("a")).unwrap();
        let among_many = driver.bucket.accept_as_foreign(&BucketPath::new("a").unwrap());
        assert!(matches!(among_many, Err(FsError::Damaged(_))), "nobody would hear of the loss");
        let warning = accept(&driver, "a").unwrap().unwrap();
        assert!(warning.contains(&format!("bytes {}-{} ", index * TEXT, (index + 1) * TEXT - 1)), "{warning}");
        let kept = fs::read(warning.rsplit_once(" kept in ").unwrap().1).unwrap();
        assert!(kept[at..at + RECORD] == before[at..at + RECORD]);
        let mut expected = content(9000);
        expected[index * TEXT..][..TEXT].fill(0);
        assert!(driver.stored("a") == expected, "record {index}");
    }
}

#[test]
fn a_file_that_was_cut_off_keeps_each_complete_record() {
    for (length, left) in
        [(2 * RECORD, 2 * TEXT), (2 * RECORD + 100, 2 * TEXT), (3 * RECORD - 1, 2 * TEXT), (3 * RECORD, 9000)]
    {
        let driver = damaged(9000, |stored| stored.truncate(length));
        assert!(accept(&driver, "a").unwrap().unwrap().contains(&format!("cut off after {left} bytes")));
        assert!(driver.stored("a") == content(left), "{length}");
    }
    let driver = damaged(9000, |stored| stored.truncate(RECORD - 1));
    assert!(matches!(accept(&driver, "a"), Err(FsError::Damaged(_))));
    assert_eq!(fs::read(driver.backing("a")).unwrap().len(), RECORD - 1, "it stays as it is");
}

#[test]
fn a_link_whose_target_cannot_be_decrypted_is_not_accepted() {
    let driver = Driver::new();
    symlink("plain", driver.backing("link")).unwrap();
    assert!(matches!(accept(&driver, "link"), Err(FsError::Damaged(_))));
}

#[test]
fn a_restored_file_with_too_many_holes_is_known_by_its_data() {
    let driver = Driver::new();
    driver.write("image", b"old").unwrap();
    driver.truncate("image", 1 << 41).unwrap();
    driver.settle("image").unwrap();
    let path = driver.backing("image");
    let first_record = || {
        let mut record = [0; RECORD];
        fs::File::open(&path).unwrap().read_exact_at(&mut record, 0).unwrap();
        record
    };
    let old = first_record();
    let fh = driver.open_file("image", libc::O_RDWR).unwrap();
    driver.write_fh(fh, 0, b"new");
    driver.close(fh);
    driver.settle("image").unwrap();
    let length = fs::metadata(&path).unwrap().len();
    for (record, expected) in [(old, Err(Errno::IO)), (first_record(), Ok(()))] {
        fs::remove_file(&path).unwrap();
        // With a hole in another place than before.
        fs::write(&path, [record, [0; RECORD]].concat()).unwrap();
        fs::File::options().write(true).open(&path).unwrap().set_len(length).unwrap();
        assert_eq!(driver.open_file("image", libc::O_RDONLY).map(|fh| driver.close(fh)), expected);
    }
}

#[test]
fn strays_are_encrypted_when_they_are_accepted() {
    let driver = Driver::new();
    driver.mkdir("d").unwrap();
    driver.write("d/taken", b"mine").unwrap();
    driver.write(&format!("d/{}", "x".repeat(200)), b"long").unwrap();
    driver.sync();
    let dir = driver.backing("d");
    fs::write(dir.join(".DS_Store"), "plain").unwrap();
    fs::write(dir.join("conflict copy"), stored_file(b"encrypted")).unwrap();
    fs::create_dir(dir.join("@eaDir")).unwrap();
    fs::write(dir.join("@eaDir/thumb"), content(9000)).unwrap();
    symlink("taken", dir.join("link")).unwrap();
    fs::write(driver.backing(&format!("d/{}", "x".repeat(200))).with_file_name("beside"), "long name").unwrap();
    for path in ["d/.DS_Store", "d/conflict copy", "d/@eaDir/thumb", "d/@eaDir", "d/link", "d/beside"] {
        assert_eq!(accept(&driver, path).unwrap(), None, "{path}");
    }
    fs::write(dir.join("taken"), "theirs").unwrap();
    assert!(accept(&driver, "d/taken").unwrap().unwrap().contains("d/taken.stray-1"));
    let files: [(&str, &[u8]); 6] = [
        ("d/.DS_Store", b"plain"),
        ("d/conflict copy", b"encrypted"),
        ("d/@eaDir/thumb", &content(9000)),
        ("d/beside", b"long name"),
        ("d/taken", b"mine"),
        ("d/taken.stray-1", b"theirs"),
    ];
    for (path, expected) in files {
        assert!(driver.stored(path) == expected, "{path}");
    }
    assert_eq!(driver.vfs.readlink(driver.lookup("d/link").unwrap().ino).unwrap(), b"taken");
    driver.assert_recorded_is_there();
}

#[test]
fn a_stray_that_is_still_being_written_stays() {
    let driver = Driver::new();
    driver.mkdir("d").unwrap();
    driver.sync();
    let mut stray = fs::File::create(driver.backing("d").join("download")).unwrap();
    std::io::Write::write_all(&mut stray, b"first").unwrap();
    assert_eq!(accept(&driver, "d/download").unwrap_err().errno(), rustix::io::Errno::BUSY);
    std::io::Write::write_all(&mut stray, b" second").unwrap();
    drop(stray);
    accept(&driver, "d/download").unwrap();
    assert_eq!(driver.stored("d/download"), b"first second");
}

#[test]
fn a_stray_is_removed_on_request_and_does_not_keep_its_folder() {
    let driver = Driver::new();
    driver.mkdir("d").unwrap();
    driver.write("d/own", b"1").unwrap();
    let dir = driver.backing("d");
    for name in ["one", "two"] {
        fs::write(dir.join(name), name).unwrap();
    }
    driver.remove("d/one").unwrap();
    assert_eq!(driver.rmdir("d"), Err(Errno::NOTEMPTY));
    assert_eq!((dir.join("one").exists(), dir.join("two").exists()), (false, true));
    driver.unlink("d/own").unwrap();
    driver.rmdir("d").unwrap();
    let aside = driver.archive().with_file_name("state/set-aside");
    let occasion = fs::read_dir(aside).unwrap().next().unwrap().unwrap().path();
    assert_eq!(fs::read(occasion.join("two")).unwrap(), b"two");
    driver.assert_recorded_is_there();
}
