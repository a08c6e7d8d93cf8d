//! Finds the SQLite journals that a restore leaves out. SQLite applies any journal that it finds, which can corrupt a restored database.

use crate::history::PastTree;
use crate::history::databases::{Fit, database_of, journals_of};
use wizefs_api::WirePath;
use wizefs_api::error::{Kind, Result};
use wizefs_fs::BucketPath;
use wizefs_ledger::Ledger;

/// The hash of a file that is not empty.
fn hash_in(ledger: &Ledger, tree: &PastTree, path: &BucketPath) -> Result<Option<[u8; 32]>> {
    match tree.find(ledger, path) {
        Ok(Some(found)) if tree.size_of(&found.entry) > 0 => Ok(found.entry.hashed().map(|(_, blake3)| blake3)),
        // With its suffix, the name may be too long.
        Err(error) if error.kind != Kind::BadPath => Err(error),
        _ => Ok(None),
    }
}

/// The journals of one restored file that do not fit it, or differ between `then` and the place that it is written to.
pub(super) fn of_file(
    ledger: &Ledger,
    then: &PastTree,
    now: Option<&PastTree>,
    file: &BucketPath,
) -> Result<Vec<WirePath>> {
    let is_fitting = matches!(then.fit_of(ledger, file, then.end)?, Fit::Yes);
    let mut journals = Vec::new();

    for path in journals_of(file) {
        let present = match now {
            Some(now) => hash_in(ledger, now, &path)?,
            None => None,
        };
        let wanted = hash_in(ledger, then, &path)?;
        if wanted != present || (wanted.is_some() && !is_fitting) {
            journals.push((&path).into());
        }
    }
    Ok(journals)
}

/// A file that was not captured comes back with an earlier content. Returns the journals that then do not fit their databases.
pub(super) fn of_uncaptured(ledger: &Ledger, then: &PastTree, file: &BucketPath) -> Result<Vec<WirePath>> {
    if is_of_restored(ledger, then, file)? {
        return Ok(vec![file.into()]);
    }
    of_file(ledger, then, None, file)
}

/// Whether a newer file is the journal of one that `then` has.
pub(super) fn is_of_restored(ledger: &Ledger, then: &PastTree, newer: &BucketPath) -> Result<bool> {
    match database_of(newer) {
        Some(file) => Ok(hash_in(ledger, then, &file)?.is_some()),
        None => Ok(false),
    }
}
