//! A root that `offsite rescue --trial` has made. It has the keys of the original, so nothing that it signs may leave it.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use wizefs_api::error::{Error, Kind, Result};

/// The file that marks such a root. No command removes it.
pub const FILE: &str = "TRIAL";
pub const NOTICE: &str = "this root is a trial rescue: it is not backed up, and contacts no other machine";

/// It belongs to the process, so that a new feature cannot forget to pass it to its connections.
static IS_ISOLATED: AtomicBool = AtomicBool::new(false);

pub fn is_trial(root: &Path) -> bool {
    root.join(FILE).symlink_metadata().is_ok()
}

pub fn refusal() -> Error {
    let error = Error::new(Kind::Refused, "this root is a trial rescue, and cannot act as the original");
    error.hint("to replace the original, rescue into an empty root without --trial")
}

pub fn expect_original(root: &Path) -> Result<()> {
    if is_trial(root) { Err(refusal()) } else { Ok(()) }
}

/// Refuse all further connections of this process, except those to the offsite store.
pub fn isolate() {
    IS_ISOLATED.store(true, Ordering::Release);
}

pub fn expect_not_isolated() -> Result<()> {
    if IS_ISOLATED.load(Ordering::Acquire) { Err(refusal()) } else { Ok(()) }
}
