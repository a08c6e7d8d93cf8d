//! Notices that the root folder was replaced by a copy of it.
//!
//! Beside the ledger is a file. The ledger knows its inode and time of birth, which a copied file does not have. Each start makes
//! the file again, so that a program that restores only changed files replaces it, too.

use crate::failed;
use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::atomic_file::Replacement;
use wizefs_datadir::root::Root;
use wizefs_ledger::Ledger;

/// The private row with the identities of the file before and after the last start.
const ROW: &[u8] = b"peer/place";
const TEXT: &str = "wizefs notices by this file that the folder was replaced by an old copy.\n";

/// Inode and time of birth of a file. `None` if there is no file.
fn identity(path: &Path) -> std::io::Result<Option<[u8; 24]>> {
    let found = match statx(CWD, path, AtFlags::SYMLINK_NOFOLLOW, StatxFlags::INO | StatxFlags::BTIME) {
        Err(rustix::io::Errno::NOENT) => return Ok(None),
        found => found?,
    };
    // Some file systems know no time of birth. Then it is 0.
    let born = if found.stx_mask & StatxFlags::BTIME.bits() != 0 {
        (found.stx_btime.tv_sec, u64::from(found.stx_btime.tv_nsec))
    } else {
        (0, 0)
    };
    let parts = [found.stx_ino.to_be_bytes(), born.0.to_be_bytes(), born.1.to_be_bytes()];
    Ok(Some(parts.concat().try_into().expect("invariant: three numbers of 8 bytes")))
}

fn path(root: &Root) -> PathBuf {
    root.ledger().join("place")
}

fn cannot(root: &Root, error: &std::io::Error) -> Error {
    Error::io(Kind::Root, format!("cannot use {}", path(root).display()), error)
}

/// Whether the root was replaced by a copy since [`renew`] was last called.
///
/// # Errors
/// The ledger or the file cannot be read.
pub fn is_copied(root: &Root, ledger: &Ledger) -> Result<bool> {
    let known = ledger.local(ROW).map_err(failed)?;
    let found = identity(&path(root)).map_err(|e| cannot(root, &e))?;
    let is_known = |known: &[u8]| known.chunks(24).any(|known| found.is_some_and(|found| known == found));
    Ok(known.is_some_and(|known| !is_known(&known)))
}

/// Make the file again.
///
/// # Errors
/// The disk is full, or cannot be written.
pub fn renew(root: &Root, ledger: &Ledger) -> Result<()> {
    let path = path(root);
    let new = path.with_extension("new");
    let replacement = Replacement::write(&new, TEXT.as_bytes(), 0o600).map_err(|e| cannot(root, &e))?;
    // The node may be killed before the file gets its name, so the ledger knows both.
    let identity = |path: &Path| identity(path).map_err(|e| cannot(root, &e));
    let both = [identity(&path)?, identity(&new)?].into_iter().flatten().flatten().collect();
    ledger.write_local(&[(ROW.to_vec(), Some(both))]).and_then(|()| ledger.sync()).map_err(failed)?;
    replacement.commit(&path).map_err(|e| cannot(root, &e))
}

/// The row with which a ledger counts as a copy, whatever file is beside it.
pub fn row_of_copy() -> wizefs_ledger::Row {
    (ROW.to_vec(), Some(Vec::new()))
}

/// Forget the file, because this node is alone. Then a copy of its root does no harm.
pub fn forget(ledger: &Ledger) -> Result<()> {
    ledger.write_local(&[(ROW.to_vec(), None)]).map_err(failed)
}
