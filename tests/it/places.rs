//! Where the tests find the program and the sources.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The program under test. `WIZEFS_BIN` can name another one than cargo has built with the tests.
pub(crate) fn wizefs_bin() -> &'static str {
    static CHOSEN: LazyLock<Option<String>> =
        LazyLock::new(|| std::env::var_os("WIZEFS_BIN").map(|path| path.into_string().unwrap()));
    CHOSEN.as_deref().unwrap_or(env!("CARGO_BIN_EXE_wizefs"))
}

/// The top of the repository.
pub(crate) fn top() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The program of SeaweedFS. Without it, the test is skipped.
pub(crate) fn weed() -> Option<PathBuf> {
    let weed = PathBuf::from(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_default()).join("tools/seaweedfs/bin/weed");
    if !weed.exists() {
        skipped!("this test needs SeaweedFS, which ./start.sh test --all installs");
        return None;
    }
    Some(weed)
}
