//! A content without a repair copy is kept when it is destroyed.

mod driver {
    pub(crate) use crate::driver::{Done, Lost};
    pub(crate) type Driver = crate::driver::Driven<{ crate::driver::LOOPBACK }, true, true>;
}
mod lz;
mod sealed;

#[expect(clippy::duplicate_mod, reason = "the same tests with packs")]
#[path = "random_operations.rs"]
mod random_operations;

use crate::packed::{allowance, content};
use driver::{Driver, Lost};
use rustix::io::Errno;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use wizefs_fs::packs::Purpose;

const OLD: &[u8] = b"the recorded content";

fn hash(bytes: &[u8]) -> [u8; 32] {
    blake3::hash(bytes).into()
}

fn has(driver: &Driver, bytes: &[u8]) -> bool {
    content(driver.packs(), bytes.len() as u64, &hash(bytes)).is_some_and(|kept| kept == bytes)
}

/// A bucket in which only the file `a` has a content.
fn with_file(bytes: &[u8]) -> Driver {
    let driver = Driver::new();
    driver.write("a", bytes).unwrap();
    driver.sync();
    driver.seal();
    assert!(!has(&driver, bytes));
    driver
}

fn loose_path(driver: &Driver) -> PathBuf {
    driver.packs_folder().join(format!("loose/{}-{}", blake3::hash(OLD), OLD.len()))
}

#[test]
fn every_operation_that_destroys_a_content_keeps_it() {
    let destroyers: [fn(&Driver); 9] = [
        |driver| driver.write("a", b"next").unwrap(),
        |driver| driver.hold("a", b'n').unwrap(),
        |driver| driver.append("a", b"more").unwrap(),
        |driver| driver.truncate("a", 1).unwrap(),
        |driver| driver.truncate("a", 0).unwrap(),
        |driver| driver.unlink("a").unwrap(),
        |driver| driver.write("b", b"other").and_then(|()| driver.mv("b", "a")).unwrap(),
        |driver| driver.put("a", b"next").unwrap(),
        |driver| driver.remove("a").unwrap(),
    ];

    for (number, destroy) in destroyers.into_iter().enumerate() {
        let driver = with_file(OLD);
        destroy(&driver);
        assert!(has(&driver, OLD), "operation {number}");
    }
}

#[test]
fn a_removed_file_is_moved_and_nobody_can_change_it_through_an_open_handle() {
    let driver = with_file(OLD);
    let (ino, inode) = (driver.lookup("a").unwrap().ino, driver.backing("a").metadata().unwrap().ino());
    let reader = driver.open_file("a", libc::O_RDONLY).unwrap();
    driver.unlink("a").unwrap();
    assert_eq!(loose_path(&driver).metadata().unwrap().ino(), inode);

    assert_eq!(driver.vfs.getattr(ino).unwrap().stat.nlink, 0);
    let reopened = driver.vfs.open(ino, libc::O_WRONLY | libc::O_TRUNC, crate::driver::me());
    assert_eq!(reopened.map(drop).unwrap_err().errno(), Errno::STALE);
    driver.close(reader);
    assert!(has(&driver, OLD));
}

#[test]
fn a_file_that_is_removed_while_it_is_open_for_writing_is_copied() {
    let driver = with_file(OLD);
    let writer = driver.open_file("a", libc::O_RDWR).unwrap();
    driver.unlink("a").unwrap();
    driver.write_fh(writer, 0, b"THE");
    driver.close(writer);
    assert!(has(&driver, OLD));
}

#[test]
fn a_new_name_between_the_open_and_the_write_does_not_hide_the_content() {
    for rename in [Driver::mv, Driver::link] {
        let driver = with_file(OLD);
        let writer = driver.open_file("a", libc::O_RDWR).unwrap();
        rename(&driver, "a", "b").unwrap();
        driver.write_fh(writer, 0, b"THE");
        assert!(has(&driver, OLD));
    }
}

#[test]
fn a_sweep_that_has_chosen_to_drop_a_repair_copy_leaves_it_when_its_file_goes() {
    for is_removed in [false, true] {
        let driver = with_file(OLD);
        driver.packs().store_version(&mut { OLD }).unwrap();
        driver.packs().sync().unwrap();

        let sweep = driver.packs().sweep(Purpose::Room).unwrap();
        if is_removed {
            driver.unlink("a").unwrap();
        }
        sweep.finish(0, &mut |_| std::ops::ControlFlow::Continue(())).unwrap();
        assert_eq!(has(&driver, OLD), is_removed);
    }
}

#[test]
fn a_copy_is_on_the_disk_before_the_write_that_a_power_cut_may_follow() {
    for has_unsynced_copy in [false, true] {
        let driver = with_file(OLD);
        if has_unsynced_copy {
            driver.packs().store_version(&mut { OLD }).unwrap();
        }
        assert!(!driver.pack_rows().has_synced(&hash(OLD)));

        driver.hold("a", b'T').unwrap();
        assert!(driver.pack_rows().has_synced(&hash(OLD)));
    }
}

#[test]
fn a_link_that_a_crash_has_left_is_not_taken_for_a_copy() {
    let driver = with_file(OLD);
    std::fs::create_dir_all(loose_path(&driver).parent().unwrap()).unwrap();
    std::fs::hard_link(driver.backing("a"), loose_path(&driver)).unwrap();

    let driver = driver.crash("boot", Lost::default());
    driver.hold("a", b'T').unwrap();
    assert!(has(&driver, OLD));
}

#[test]
fn a_large_content_is_copied_from_a_view_while_its_file_changes() {
    let mut large = vec![0; 65 << 20];
    blake3::Hasher::new().finalize_xof().fill(&mut large);
    let driver = with_file(&large);

    let writer = driver.open_file("a", libc::O_RDWR).unwrap();
    for offset in [64 << 20, 0, 32 << 20] {
        assert_eq!(driver.vfs.write(writer, offset, b"changed", false).unwrap(), 7);
    }
    driver.bucket.sync().unwrap();
    assert!(has(&driver, &large));
}

#[test]
fn without_room_a_file_can_still_be_changed_and_removed() {
    let driver = with_file(OLD);
    driver.packs().set_allowance(allowance(0));
    driver.write("a", b"next").unwrap();
    driver.unlink("a").unwrap();
    assert!(!has(&driver, OLD));
}
