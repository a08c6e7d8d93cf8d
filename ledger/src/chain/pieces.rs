//! Under stake, a transaction changes few rows. So a change that removes or implies very many entries is stated in pieces.
//!
//! The pieces come before the change, and have its number and its time. With it, they lead to the tree that it would make alone.

use super::*;
use crate::state::{DirectoryId, Entry, Look};
use crate::transaction::FileOp;
use crate::voting::MAX_ROWS;

type StoreResult<T> = std::result::Result<T, StoreError>;

/// The most entries that one piece removes or implies. A transaction has a few rows besides them.
const MOST_ENTRIES: usize = MAX_ROWS - 8;

/// What must be stated before `op`, so that it is small enough.
pub(super) fn pieces_before(look: &Look<'_>, bucket: &BucketId, op: &FileOp) -> StoreResult<Vec<FileOp>> {
    let (target, other) = op.paths();
    let mut pieces = Vec::new();
    if !matches!(op, FileOp::Mkdir { .. } | FileOp::Exchange { .. })
        && let Some(id) = look.place(bucket, target)?.entry.as_ref().and_then(Entry::directory_id)
    {
        pieces = removals(look, bucket, Folder::read(look, bucket, target.clone(), &id)?)?;
    }
    if !matches!(op, FileOp::Remove { .. } | FileOp::Rmdir { .. }) {
        for path in std::iter::once(target).chain(other) {
            pieces.extend(folders_above(look, bucket, path)?);
        }
    }
    Ok(pieces)
}

/// A folder that is about to be removed.
struct Folder {
    path: TreePath,
    /// The names that are not counted yet, with the ids of folders.
    unseen: Vec<(Vec<u8>, Option<DirectoryId>)>,
    /// The removals of the others, each with the number of its entries.
    counted: Vec<(usize, FileOp)>,
}

impl Folder {
    fn read(look: &Look<'_>, bucket: &BucketId, path: TreePath, id: &DirectoryId) -> StoreResult<Folder> {
        let mut unseen = Vec::new();
        look.children(bucket, id, b"", &mut |name, entry| {
            unseen.push((name.to_vec(), entry.directory_id()));
            ControlFlow::Continue(())
        })?;
        Ok(Folder { path, unseen, counted: Vec::new() })
    }

    /// Make pieces of the largest things in it, until one piece can remove the rest. Returns that one.
    fn shrink(mut self, pieces: &mut Vec<FileOp>) -> (usize, FileOp) {
        self.counted.sort_by_key(|(entries, _)| *entries);
        let mut left = 1 + self.counted.iter().map(|(entries, _)| entries).sum::<usize>();
        while left > MOST_ENTRIES
            && let Some((entries, removal)) = self.counted.pop()
        {
            left -= entries;
            pieces.push(removal);
        }
        (left, FileOp::Rmdir { path: self.path })
    }
}

/// The removals after which a folder has few enough entries. Folders may be nested thousands of levels deep.
fn removals(look: &Look<'_>, bucket: &BucketId, top: Folder) -> StoreResult<Vec<FileOp>> {
    let (mut pieces, mut open) = (Vec::new(), vec![top]);
    while let Some(mut folder) = open.pop() {
        let Some((name, id)) = folder.unseen.pop() else {
            let rest = folder.shrink(&mut pieces);
            if let Some(above) = open.last_mut() {
                above.counted.push(rest);
            }
            continue;
        };
        let mut below = None;
        match (folder.path.join(&name), id) {
            (Some(path), Some(id)) => below = Some(Folder::read(look, bucket, path, &id)?),
            (Some(path), None) => folder.counted.push((1, FileOp::Remove { path })),
            // A rename has made its path too long for a statement.
            (None, _) => {}
        }
        open.push(folder);
        open.extend(below);
    }
    Ok(pieces)
}

/// The pieces after which few enough folders above a path are missing. A folder that is made and removed leaves those above it implied.
fn folders_above(look: &Look<'_>, bucket: &BucketId, path: &TreePath) -> StoreResult<Vec<FileOp>> {
    let (mut directory, mut present) = (*bucket, 0);
    let mut above: Vec<&[u8]> = path.components().collect();
    above.pop();
    while let Some(name) = above.get(present)
        && let Some(id) = look.child(bucket, &directory, name)?.as_ref().and_then(Entry::directory_id)
    {
        (directory, present) = (id, present + 1);
    }
    let depths = (present + MOST_ENTRIES..above.len()).step_by(MOST_ENTRIES);
    let folders = depths.filter_map(|depth| TreePath::new(above[..=depth].join(&b'/')).ok());
    Ok(folders.flat_map(|path| [FileOp::Mkdir { path: path.clone(), mode: 0o700 }, FileOp::Rmdir { path }]).collect())
}
