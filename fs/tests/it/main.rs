//! Buckets without the kernel: operations through `Vfs`, what they report, and recovery after a crash.

#![allow(clippy::unwrap_used, reason = "a test that panics has failed, which is what it is for")]

#[macro_use]
#[path = "../../../tests/it/skip.rs"]
mod skip;

mod crash;
#[path = "../../../crates/zip/tests/it/disk.rs"]
mod disk;
mod driver;
mod durability;
mod fold;
#[path = "../../../crates/zip/tests/it/handmade.rs"]
mod handmade;
mod holes;
mod keeping;
mod lz;
mod observer;
mod operations;
mod packed;
mod random_operations;
mod restoring;
mod sealed;
#[path = "../../../tests/it/seed.rs"]
mod seed;
#[path = "../../../tests/it/sweep.rs"]
mod sweep;
mod versions;
#[path = "../../../crates/zip/tests/it/wait.rs"]
mod wait;
mod zip;
mod zip_of_others;

/// Settings for random sequences of operations: `PROPTEST_CASES` of them, or 60. A failing one is shortened with many attempts.
fn config() -> proptest::test_runner::Config {
    let default =
        proptest::test_runner::Config { max_shrink_iters: 5000, failure_persistence: None, ..Default::default() };
    let is_asked = std::env::var_os("PROPTEST_CASES").is_some();
    proptest::test_runner::Config { cases: if is_asked { default.cases } else { 60 }, ..default }
}
