//! The seed of the run, for the random tests of all packages.

/// `WIZEFS_TEST_SEED`, or 1.
pub(crate) fn seed() -> u64 {
    let seed: u32 = match std::env::var("WIZEFS_TEST_SEED") {
        Ok(text) => text.parse().expect("WIZEFS_TEST_SEED is a number below 2^32"),
        Err(_) => 1,
    };
    seed.into()
}
