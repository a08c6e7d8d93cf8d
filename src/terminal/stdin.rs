//! Standard input, and whether it is open.
//!
//! If it is closed, the standard library opens `/dev/null` in its place before `main`, and a command would read that as an empty
//! file.

use std::io::Stdin;
use std::sync::atomic::{AtomicBool, Ordering};
use wizefs_api::error::{Error, Kind, Result};

static IS_CLOSED: AtomicBool = AtomicBool::new(false);

/// Check whether descriptor 0 is open. The program calls this before the standard library starts.
pub extern "C" fn look() {
    // SAFETY: asks the kernel for the flags of a descriptor, and touches no memory.
    let flags = unsafe { libc::fcntl(0, libc::F_GETFD) };
    IS_CLOSED.store(flags == -1, Ordering::Relaxed);
}

/// Standard input.
///
/// # Errors
/// [`Kind::FileMissing`] if it is closed.
pub fn open() -> Result<Stdin> {
    match IS_CLOSED.load(Ordering::Relaxed) {
        true => Err(Error::new(Kind::FileMissing, "cannot read standard input: it is closed").without_hint()),
        false => Ok(std::io::stdin()),
    }
}
