//! Checks the present permissions of an old entry, so that a revoked access also ends for the past. The kernel checks the old ones.

use crate::clock::SECOND;
use crate::error::{Error, Kind, Result};
use crate::name::bucket_path;
use crate::node::past::{PastFound, PastTree, join};
use crate::node::{Node, errors};
use parking_lot::Mutex;
use std::collections::HashSet;
use std::time::Instant;
use wizefs_fs::vfs::{Caller, Ino};
use wizefs_fs::{AnyBucket, FoundKind, Metadata, Restoring};
use wizefs_ledger::TreePath;

const READ: u32 = 4;
const SEARCH: u32 = 1;

/// Whether a process has these permissions for an entry of `tree` at the places that stand for it today. If it is gone from there, it
/// must also have had them last, because deleting a closed folder must not open its past.
pub(in crate::node::past) fn is_admitted_now(
    node: &Node,
    tree: &PastTree,
    found: &PastFound,
    (who, wanted): (Caller, u32),
) -> Result<bool> {
    let bucket = node.stored_bucket(&tree.name)?;
    let fs = bucket.fs()?;
    let past = tree.newest_past(node)?;
    let now = PastTree { end: past.end(), past, ..tree.clone() };
    let Places { today, last } = places(node, &now, found)?;

    let mut is_gone = last.as_ref().is_some_and(|(end, _)| *end < now.end);
    for place in today {
        let place = tree.after_pending_moves(node, place);
        match admission_at(&fs.stored(), (&place, found.entry.is_directory()), who, wanted)? {
            Admission::Refused => return Ok(false),
            Admission::ByFolderAbove => is_gone = true,
            Admission::Granted => {}
        }
    }
    match last.filter(|_| is_gone) {
        Some((end, path)) => was_admitted(node, &PastTree { end, ..now }, &path, (who, wanted)),
        None => Ok(true),
    }
}

struct Places {
    /// Where an entry is, or would be. For a file also where its old name is, which another one may have taken.
    today: Vec<TreePath>,
    /// The last position at which the ledger has it outside the trash, and its path then.
    last: Option<(u64, TreePath)>,
}

fn places(node: &Node, now: &PastTree, found: &PastFound) -> Result<Places> {
    let documents = now.documents(node);
    // What is in the trash counts as deleted.
    let today =
        |end: u64, path: &TreePath| documents.home(end, path)?.map_or_else(|| documents.path_now(end, path), Ok);

    if found.entry.is_directory() {
        let Some((place, _)) = today(found.end, &join(&found.stored_path, b"-")?)?.split() else {
            return Err(Error::new(Kind::Internal, "a folder has no path"));
        };
        let last = match now.entry(node, &place)? {
            Some(entry) if entry.is_directory() => Some(now.end),
            _ => now.before_last_change(node, &place)?.map(|last| last.end),
        };
        return Ok(Places { last: last.map(|end| (end, place.clone())), today: vec![place] });
    }

    let mut places = Places { today: vec![today(found.end, &found.stored_path)?], last: None };
    if let Some(document) = now.past.document(&node.ledger, found.end, &found.stored_path).map_err(errors::ledger)?
        && let Some((_, end, path)) = documents.last_place(document)?
    {
        places.today.push(today(end, &path)?);
        places.today.dedup();
        places.last = documents.before_trash(end, &path)?;
    }
    Ok(places)
}

/// Whether the recorded permissions of a path and of the folders above it have admitted a process in this tree.
fn was_admitted(node: &Node, tree: &PastTree, path: &TreePath, (who, wanted): (Caller, u32)) -> Result<bool> {
    let rights = tree.rights(node)?;
    // The top folder is still there.
    let way = std::iter::successors(Some(path.clone()), |path| Some(path.split()?.0)).filter(|step| !step.is_root());
    for step in way {
        let Some(entry) = tree.entry(node, &step)? else { continue };
        let metadata = rights.of(node, &step, &entry, None)?.without_revoked().metadata;
        if !metadata.permits(who, if step == *path { wanted } else { SEARCH }) {
            return Ok(false);
        }
    }
    Ok(true)
}

enum Admission {
    Granted,
    /// The entry is gone, and its nearest surviving folder admits the process.
    ByFolderAbove,
    Refused,
}

/// Walk down to a place on the disk.
fn admission_at(
    disk: &AnyBucket,
    (place, is_folder): (&TreePath, bool),
    who: Caller,
    wanted: u32,
) -> Result<Admission> {
    let mut way: Vec<TreePath> = std::iter::successors(Some(place.clone()), |path| Some(path.split()?.0)).collect();
    let mut above: Option<Metadata> = None;

    while let Some(step) = way.pop() {
        let is_last = way.is_empty();
        let path = bucket_path(step.as_bytes())?;
        let kind = if is_folder || !is_last { FoundKind::Directory } else { FoundKind::File };
        if disk.inspect(&path).map_err(errors::fs)?.is_none_or(|found| found.kind != kind) {
            let is_admitted = above.is_some_and(|folder| folder.permits(who, wanted & READ | SEARCH));
            return Ok(if is_admitted { Admission::ByFolderAbove } else { Admission::Refused });
        }

        // A zip archive has no owners.
        above = Restoring::metadata_in(disk, &path).map_err(errors::fs)?;
        if !above.as_ref().is_some_and(|metadata| metadata.permits(who, if is_last { wanted } else { SEARCH })) {
            return Ok(Admission::Refused);
        }
    }
    Ok(Admission::Granted)
}

/// The folders that processes have just been admitted to. Each path leads through all its folders again.
#[derive(Default)]
pub(in crate::node::past) struct Admitted(Mutex<Option<(u64, Instant, HashSet<Question>)>>);

/// A folder, the user, group and id of a process, and the wanted permissions.
type Question = (Ino, [u32; 4]);

impl Admitted {
    /// Call `ask`, unless it has agreed within the last second, and the bucket has had no change since. `change` numbers those.
    pub(in crate::node::past) fn ask(
        &self,
        (ino, who, wanted): (Ino, Caller, u32),
        change: u64,
        ask: impl FnOnce() -> Result<bool>,
    ) -> Result<bool> {
        let question = (ino, [who.uid, who.gid, who.pid, wanted]);
        let mut known = self.0.lock();
        known.take_if(|(last, since, _)| *last != change || since.elapsed() > SECOND);
        if known.get_or_insert_with(|| (change, Instant::now(), HashSet::new())).2.contains(&question) {
            return Ok(true);
        }
        drop(known);

        let is_admitted = ask()?;
        if let Some((_, _, admitted)) = self.0.lock().as_mut().filter(|(last, ..)| is_admitted && *last == change) {
            admitted.insert(question);
        }
        Ok(is_admitted)
    }
}
