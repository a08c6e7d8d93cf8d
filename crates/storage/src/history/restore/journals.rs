//! Finds the SQLite journals that a restore leaves out. SQLite applies any journal that it finds, which can corrupt a restored database.

use crate::api::WirePath;
use crate::error::{Kind, Result};
use crate::node::Node;
use crate::node::past::PastTree;
use crate::node::past::databases::{Fit, database_of, journals_of};
use wizefs_fs::BucketPath;

/// The hash of a file that is not empty.
fn hash_in(node: &Node, tree: &PastTree, path: &BucketPath) -> Result<Option<[u8; 32]>> {
    match tree.find(node, path) {
        Ok(Some(found)) if tree.size_of(&found.entry) > 0 => Ok(found.entry.hashed().map(|(_, blake3)| blake3)),
        // With its suffix, the name may be too long.
        Err(error) if error.kind != Kind::BadPath => Err(error),
        _ => Ok(None),
    }
}

/// The journals of one restored file that do not fit it, or differ between `then` and the place that it is written to.
pub(super) fn of_file(
    node: &Node,
    then: &PastTree,
    now: Option<&PastTree>,
    file: &BucketPath,
) -> Result<Vec<WirePath>> {
    let is_fitting = matches!(then.fit_of(node, file, then.end)?, Fit::Yes);
    let mut journals = Vec::new();

    for path in journals_of(file) {
        let present = match now {
            Some(now) => hash_in(node, now, &path)?,
            None => None,
        };
        let wanted = hash_in(node, then, &path)?;
        if wanted != present || (wanted.is_some() && !is_fitting) {
            journals.push((&path).into());
        }
    }
    Ok(journals)
}

/// A file that was not captured comes back with an earlier content. Returns the journals that then do not fit their databases.
pub(super) fn of_uncaptured(node: &Node, then: &PastTree, file: &BucketPath) -> Result<Vec<WirePath>> {
    if is_of_restored(node, then, file)? {
        return Ok(vec![file.into()]);
    }
    of_file(node, then, None, file)
}

/// Whether a newer file is the journal of one that `then` has.
pub(super) fn is_of_restored(node: &Node, then: &PastTree, newer: &BucketPath) -> Result<bool> {
    match database_of(newer) {
        Some(file) => Ok(hash_in(node, then, &file)?.is_some()),
        None => Ok(false),
    }
}
