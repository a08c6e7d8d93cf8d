//! Random operations, with edits and damage behind the mount between them. No put calls such bytes the work of a program.

use super::driver::Driver;
use super::random_operations::{self as inside, Step};
use crate::observer::hash_in;
use proptest::prelude::*;
use std::fs::File;
use std::os::unix::fs::FileExt;
use wizefs_fs::{Cause, Change};

#[derive(Debug, Clone)]
enum Event {
    Inside(Step),
    /// Another program overwrites the beginning of a file.
    Edit(String),
    /// The disk changes a recorded file. These steps follow, none of which writes or removes a file.
    Damage(Vec<Step>),
}

fn harmless_step() -> impl Strategy<Value = Step> {
    let file = || "damaged".to_owned();
    prop_oneof![
        any::<bool>().prop_map(move |private| Step::Chmod(file(), private)),
        inside::path().prop_map(move |path| Step::Link(file(), path)),
        inside::path().prop_map(move |path| Step::Exchange(file(), path)),
        Just(Step::Settle(file())),
        Just(Step::Snapshot),
        Just(Step::Seal),
        Just(Step::Kill),
        Just(Step::Reopen),
    ]
}

fn event() -> impl Strategy<Value = Event> {
    prop_oneof![
        12 => inside::step().prop_map(Event::Inside),
        2 => prop_oneof![Just("a"), Just("b"), Just("c")].prop_map(|path| Event::Edit(path.to_owned())),
        1 => prop::collection::vec(harmless_step(), 0..5).prop_map(Event::Damage),
    ]
}

/// The bytes that the event with this number writes from outside.
fn marker(number: usize) -> Vec<u8> {
    format!("<outside {number}>").into_bytes()
}

fn write_outside(driver: &Driver, path: &str, marker: &[u8]) -> File {
    let file = File::options().write(true).open(driver.backing(path)).unwrap();
    file.write_all_at(marker, 0).unwrap();
    driver.note_new_content();
    file
}

/// The puts whose contents have a marker, after a sync.
fn puts_with(driver: &Driver, marker: &[u8]) -> Vec<Change> {
    driver.sink.hold_back(false);
    driver.sync_while_open();

    let mut changes = driver.sink.changes();
    changes.retain(|change| {
        let Some(blake3) = hash_in(change) else { return false };
        driver.sink.content(&blake3).unwrap().windows(marker.len()).any(|bytes| bytes == marker)
    });
    changes
}

fn run(driver: Driver, step: &Step, boots: &mut u32) -> Driver {
    // An outside write can destroy a save, and the log differs from the disk until that file is used. So these steps check less.
    match step {
        Step::Pause => driver.bucket.end_pauses(),
        Step::Snapshot | Step::Sync => {
            driver.sink.hold_back(false);
            driver.bucket.snapshot().unwrap();
        }
        _ => {
            // An operation waits until the ledger has the outside bytes that it would destroy.
            driver.sink.hold_back(false);
            return inside::run(driver, step, boots);
        }
    }
    driver
}

fn damage(mut driver: Driver, marker: &[u8], steps: &[Step], boots: &mut u32) -> Driver {
    driver.sink.hold_back(false);
    driver.let_all_go();
    let name = format!("damaged {}", String::from_utf8_lossy(marker));
    if driver.lookup("damaged").is_ok() {
        driver.mv("damaged", &name).unwrap();
    }
    driver.write("damaged", &[b'.'; 32]).unwrap();
    driver.sync();
    driver.seal();

    let modified = driver.backing("damaged").metadata().unwrap().modified().unwrap();
    write_outside(&driver, "damaged", marker).set_modified(modified).unwrap();
    for step in steps {
        if matches!(step, Step::Kill) {
            // A recovery records what it finds in a file with an unsealed change, as a foreign version.
            driver.sync();
            driver.seal();
        }
        driver = run(driver, step, boots);
    }

    assert_eq!(puts_with(&driver, marker), [], "damage has taken the place of the good content");
    driver
}

proptest! {
    #![proptest_config(crate::config())]

    #[test]
    fn outside_bytes_are_marked_and_damage_alone_gets_no_put(events in prop::collection::vec(event(), 1..40)) {
        let mut boots = 0;
        let mut driver = inside::begin();
        let mut markers = Vec::new();

        for (number, event) in events.iter().enumerate() {
            match event {
                Event::Inside(step) => driver = run(driver, step, &mut boots),
                Event::Edit(path) if driver.backing(path).symlink_metadata().is_ok_and(|found| found.is_file()) => {
                    write_outside(&driver, path, &marker(number));
                    markers.push(marker(number));
                }
                Event::Edit(_) => {}
                Event::Damage(steps) => {
                    driver = damage(driver, &marker(number), steps, &mut boots);
                    markers.push(marker(number));
                }
            }
        }

        for marker in markers {
            // A recovery cannot tell outside bytes from those of a writer, and says so. The next write ends that mark.
            let puts = puts_with(&driver, &marker);
            let mut before_recovery = puts.iter().take_while(|put| put.cause != Cause::Recovered);
            assert!(before_recovery.all(|put| put.cause == Cause::Foreign), "{puts:#?}");
        }
    }
}
