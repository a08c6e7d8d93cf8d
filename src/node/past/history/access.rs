//! Checks the present permissions of an old entry, so that a revoked access also ends for the past. The kernel checks the old ones.

use crate::error::Result;
use crate::name::bucket_path;
use crate::node::past::documents::Documents;
use crate::node::past::{PastFound, PastTree, join};
use crate::node::{Node, errors};
use wizefs_fs::vfs::Caller;
use wizefs_fs::{AnyBucket, FoundKind, Metadata, Restoring};
use wizefs_ledger::TreePath;

const READ: u32 = 4;
const SEARCH: u32 = 1;

/// Whether a process has these permissions for an entry of `tree` at the places that stand for it today.
pub(in crate::node::past) fn is_admitted_now(
    node: &Node,
    tree: &PastTree,
    found: &PastFound,
    (who, wanted): (Caller, u32),
) -> Result<bool> {
    let bucket = node.stored_bucket(&tree.name)?;
    let fs = bucket.fs()?;
    let is_folder = found.entry.is_directory();
    for place in places(node, tree, found)? {
        if !is_admitted_at(&fs.stored(), (&place, is_folder), who, wanted)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Where an entry is now, or was last. For a file also where its old name is, which another one may have taken.
fn places(node: &Node, tree: &PastTree, found: &PastFound) -> Result<Vec<TreePath>> {
    let (ledger, past) = (&node.ledger, tree.newest_past(node)?);
    let documents = Documents::new(ledger, &past, tree.keys.as_deref());
    // What is in the trash counts as deleted.
    let today =
        |end: u64, path: &TreePath| documents.home(end, path)?.map_or_else(|| documents.path_now(end, path), Ok);

    let mut places: Vec<TreePath> = Vec::new();
    if found.entry.is_directory() {
        places.extend(today(found.end, &join(&found.stored_path, b"-")?)?.split().map(|(folder, _)| folder));
    } else {
        places.push(today(found.end, &found.stored_path)?);
        if let Some(document) = past.document(ledger, found.end, &found.stored_path).map_err(errors::ledger)?
            && let Some((_, end, path)) = documents.last_place(document)?
        {
            places.push(today(end, &path)?);
        }
    }

    places.dedup();
    Ok(places.into_iter().map(|place| tree.after_pending_moves(node, place)).collect())
}

/// Walk down to a place on the disk. If it is gone, its nearest surviving folder stands for it.
fn is_admitted_at(disk: &AnyBucket, (place, is_folder): (&TreePath, bool), who: Caller, wanted: u32) -> Result<bool> {
    let mut way: Vec<TreePath> = std::iter::successors(Some(place.clone()), |path| Some(path.split()?.0)).collect();
    let mut above: Option<Metadata> = None;

    while let Some(step) = way.pop() {
        let is_last = way.is_empty();
        let path = bucket_path(step.as_bytes())?;
        let kind = if is_folder || !is_last { FoundKind::Directory } else { FoundKind::File };
        if disk.inspect(&path).map_err(errors::fs)?.is_none_or(|found| found.kind != kind) {
            return Ok(above.is_some_and(|folder| folder.permits(who, wanted & READ | SEARCH)));
        }

        // A zip archive has no owners.
        let Some(metadata) = Restoring::metadata_in(disk, &path).map_err(errors::fs)? else { return Ok(false) };
        if !metadata.permits(who, if is_last { wanted } else { SEARCH }) {
            return Ok(false);
        }
        above = Some(metadata);
    }
    Ok(true)
}
