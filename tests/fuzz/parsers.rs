//! Runs the target that `WIZEFS_FUZZ` names. `WIZEFS_FUZZ_FOLDER` gets its samples, and has its `corpus`.

#![no_main]

use std::path::PathBuf;
use std::sync::LazyLock;
use wizefs::fuzzing::{self, Target};

static TARGET: LazyLock<Target> = LazyLock::new(|| {
    let name = std::env::var("WIZEFS_FUZZ").unwrap();
    let folder = PathBuf::from(std::env::var_os("WIZEFS_FUZZ_FOLDER").unwrap());
    let target = fuzzing::target(&name, &folder);

    for (number, seed) in target.seeds.iter().enumerate() {
        std::fs::write(folder.join(format!("corpus/seed-{number}")), seed).unwrap();
    }
    target
});

libfuzzer_sys::fuzz_target!(init: { LazyLock::force(&TARGET); }, |input: &[u8]| {
    (TARGET.accepts)(input);
});
