//! Leaving a test early, for the tests of all packages. It is always reported, because the test has not checked everything.

use std::io::Write;

/// Write past the capture of `cargo test`, which shows nothing of a test that passes.
pub(crate) fn report(reason: &str) {
    let thread = std::thread::current();
    let line = format!("SKIPPED in {}: {reason}\n", thread.name().unwrap_or("main"));
    std::io::stderr().write_all(line.as_bytes()).unwrap();
}

/// Report why a test, or a part of it, does not run. Its arguments are those of `format!`.
#[macro_export]
macro_rules! skipped {
    ($($reason:tt)*) => {
        $crate::skip::report(&format!($($reason)*))
    };
}

/// The value of an `Option`. Without one, the test ends as skipped.
#[macro_export]
macro_rules! or_skip {
    ($option:expr) => {
        match $option {
            Some(value) => value,
            None => return skipped!("the rest, from {}:{}", file!(), line!()),
        }
    };
}
