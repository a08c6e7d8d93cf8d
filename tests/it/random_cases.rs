//! Random bytes and texts for the tests of modules. `WIZEFS_TEST_CASES` sets their number, and `WIZEFS_TEST_SEED` repeats them.

#[path = "seed.rs"]
mod seed;

/// Random numbers that a seed repeats (SplitMix64).
pub(crate) struct Random(u64);

/// One for each case.
pub(crate) fn cases(usual: u64) -> impl Iterator<Item = Random> {
    let parameter = |name: &str| std::env::var(name).ok().and_then(|value| value.parse::<u64>().ok());
    let seed = seed::seed();
    let count = parameter("WIZEFS_TEST_CASES").unwrap_or(usual);
    (0..count).map(move |case| Random(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15).wrapping_add(case << 20)))
}

impl Random {
    pub(crate) fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// A number below `end`.
    pub(crate) fn below(&mut self, end: usize) -> usize {
        (self.next() % end as u64) as usize
    }
}
