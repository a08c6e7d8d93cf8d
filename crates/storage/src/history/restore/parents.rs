//! A file is often private only because of the folders above it. It must stay private if it is restored without them.

use super::Job;
use super::compare::Difference;
use crate::buckets::rights::{RightsAt, blocked_by};
use crate::history::{History, PastFound, PastTree};
use crate::ledger_paths::tree_path;
use std::collections::HashMap;
use std::collections::hash_map::Entry as Slot;
use wizefs_api::error::Result;
use wizefs_api::name::bucket_path;
use wizefs_fs::{BucketPath, Metadata};
use wizefs_ledger::{Entry, TreePath, TxId};

pub(super) const NARROWED: &str = "fewer permissions, because the original was in a more private folder";

/// The folders that a restore writes.
type Written = HashMap<BucketPath, Folder>;

struct Folder {
    txid: TxId,
    metadata: Metadata,
    is_new: bool,
}

/// The permission bits that would admit more accounts to `entry` without `folder`.
fn blocked_without(folder: &Metadata, entry: &Metadata, is_top: bool) -> u32 {
    let has_other_acl = folder.access_acl().is_some_and(|acl| entry.access_acl() != Some(acl));
    // The top folder of a bucket admits all who use it, so any group below it is narrower.
    let has_other_group = folder.mode & 0o001 == 0 && folder.gid != entry.gid && !is_top;
    if has_other_acl || has_other_group { 0o077 } else { blocked_by(folder.mode) }
}

/// The permission bits of `copy` that would admit more accounts without the folders above `path`.
pub(super) fn blocked_above(
    history: &History,
    tree: &PastTree,
    rights: &RightsAt,
    mut path: TreePath,
    copy: &Metadata,
) -> Result<u32> {
    let mut blocked = 0;
    while let Some((parent, _)) = path.split() {
        if let Some(entry) = tree.entry(&history.ledger, &parent)?.filter(Entry::is_directory) {
            let folder = rights.of(&history.buckets, &parent, &entry, None)?.without_revoked().metadata;
            blocked |= blocked_without(&folder, copy, parent.is_root());
        }
        path = parent;
    }
    Ok(blocked & copy.mode)
}

/// Whether `successor` keeps out all accounts that could not enter `folder`.
fn is_as_private(successor: &Metadata, folder: &Metadata) -> bool {
    let has_same_accounts = successor.gid == folder.gid && successor.access_acl() == folder.access_acl();
    let has_same_owner = successor.uid == folder.uid || folder.mode & 0o010 != 0;
    has_same_accounts && has_same_owner && successor.mode & !folder.mode & 0o011 == 0
}

/// The folders above a path, the nearest first.
fn parents_of(path: &BucketPath) -> impl Iterator<Item = BucketPath> {
    let parent = |path: &BucketPath| path.split_last().map(|(parent, _)| parent);
    std::iter::successors(parent(path), parent)
}

impl Job<'_> {
    /// Narrow the permissions of missing entries whose folders are more open than when they were deleted.
    pub(super) fn keep_private(&self, differences: &mut [Difference]) -> Result<()> {
        let mut written = Written::new();
        let mut former_folders: HashMap<TxId, Metadata> = HashMap::new();

        for it in differences {
            let Some(wanted) = &it.wanted else { continue };
            let is_new = it.metadata.is_none();
            if is_new && self.then.target_of(&wanted.entry).is_none() {
                let blocked = self.blocked_by_former_parents(it, wanted, &written, &mut former_folders)?;
                if it.rights.metadata.mode & blocked != 0 {
                    it.rights.metadata.mode &= !blocked;
                    it.rights.doubt = Some(NARROWED);
                }
            }

            if wanted.entry.is_directory() {
                let folder = Folder { txid: wanted.entry.txid, metadata: it.rights.metadata.clone(), is_new };
                written.insert(it.path.clone(), folder);
            }
        }
        Ok(())
    }

    /// What the folders that have changed since have blocked, unless one of the present folders does the same.
    fn blocked_by_former_parents(
        &self,
        it: &Difference,
        wanted: &PastFound,
        written: &Written,
        former_folders: &mut HashMap<TxId, Metadata>,
    ) -> Result<u32> {
        let past = &self.now.past;
        let Some((end, former_path)) =
            self.now.documents(&self.history.ledger).before_trash(wanted.end, &wanted.stored_path)?
        else {
            return Ok(0);
        };

        let mut parents: Vec<(BucketPath, Option<TxId>)> = Vec::new();
        for path in parents_of(&it.path) {
            let txid = match written.get(&path) {
                Some(folder) => Some(folder.txid),
                None => self.now.entry(&self.history.ledger, &tree_path(&path)?)?.map(|entry| entry.txid),
            };
            parents.push((path, txid));
        }

        let mut blocked = 0;
        for path in parents_of(&bucket_path(former_path.as_bytes())?).filter(|path| !path.is_root()) {
            let path = tree_path(&path)?;
            let Some(former) = past.entry(&self.history.ledger, end, &path)? else { break };
            match parents.iter().find(|(_, txid)| *txid == Some(former.txid)) {
                // It has come back too, and was narrowed if that was needed.
                Some((same, _)) if written.get(same).is_some_and(|folder| folder.is_new) => break,
                Some(_) => continue,
                None => {}
            }

            let mut present: Vec<Metadata> = Vec::new();
            for (path, _) in &parents {
                present.push(match written.get(path) {
                    Some(folder) => folder.metadata.clone(),
                    None => self.files.metadata(path)?,
                });
            }
            let folder = match former_folders.entry(former.txid) {
                Slot::Occupied(known) => known.into_mut(),
                Slot::Vacant(slot) => {
                    let rights = RightsAt::sharing(&self.history.buckets, &self.sources, past, end)?;
                    slot.insert(rights.of(&self.history.buckets, &path, &former, present.first())?.metadata)
                }
            };
            if !present.iter().any(|successor| is_as_private(successor, folder)) {
                blocked |= blocked_without(folder, &it.rights.metadata, false);
            }
        }
        Ok(blocked)
    }
}
