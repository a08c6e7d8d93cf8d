//! Which contents become versions.

use super::driver::{Driver, Lost};
use crate::observer::hash_in;

/// The contents of all puts, after a sync.
fn versions(driver: &Driver) -> Vec<String> {
    driver.sync_while_open();
    let contents = driver.sink.changes().into_iter().filter_map(|change| driver.sink.content(&hash_in(&change)?));
    contents.map(|content| String::from_utf8(content.to_vec()).unwrap()).collect()
}

#[test]
fn a_save_is_kept_whatever_destroys_it_and_although_the_ledger_is_behind() {
    let destroyers: [fn(&Driver); 5] = [
        |driver| driver.write("a", b"next").unwrap(),
        |driver| driver.hold("a", b'n').unwrap(),
        |driver| driver.truncate("a", 1).unwrap(),
        |driver| driver.unlink("a").unwrap(),
        |driver| driver.mv("b", "a").unwrap(),
    ];

    for destroy in destroyers {
        let driver = Driver::new();
        driver.hold_back();
        driver.write("b", b"other").unwrap();
        driver.write("a", b"saved").unwrap();
        driver.pause();
        destroy(&driver);

        driver.sink.hold_back(false);
        assert!(versions(&driver).contains(&"saved".to_owned()), "{:?}", versions(&driver));
    }
}

#[test]
fn an_fsync_saves_a_file_that_stays_open() {
    let driver = Driver::new();
    for byte in *b"123" {
        driver.hold("a", byte).unwrap();
        driver.fsync_held();
        driver.pause();
    }

    let mut versions = versions(&driver);
    // On a slow machine, an automatic snapshot adds a put.
    versions.retain(|content| !content.is_empty());
    versions.dedup();
    assert_eq!(versions, ["1", "2", "3"]);
}

#[test]
fn what_a_crash_leaves_is_kept_although_it_is_replaced_before_its_recovery_has_read_it() {
    // So many that the workers are still busy with the first ones.
    let names: Vec<String> = (0..100).map(|number| format!("{number:02}")).collect();

    for boot in ["boot", "another boot"] {
        let driver = Driver::new();
        driver.hold_back();
        for name in &names {
            driver.write(name, name.as_bytes()).unwrap();
        }

        let driver = driver.crash(boot, Lost::default());
        for pair in names.rchunks(2) {
            driver.unlink(&pair[1]).unwrap();
            driver.write(&pair[0], b"next").unwrap();
        }

        let versions = versions(&driver);
        let lost: Vec<_> = names.iter().filter(|name| !versions.contains(name)).collect();
        assert!(lost.is_empty(), "{boot}: {lost:?}");
    }
}
