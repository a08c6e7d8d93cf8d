//! A file is often private only because of the folders above it. It must stay private if it is restored without them.

use super::Job;
use super::compare::Difference;
use crate::error::Result;
use crate::node::files::ledger_paths::tree_path;
use crate::node::past::{PastFound, PastTree};
use crate::node::snapshots::{RightsAt, blocked_by};
use crate::node::{Node, errors};
use std::collections::HashMap;
use wizefs_fs::{BucketPath, Metadata};
use wizefs_ledger::{Entry, TreePath, TxId};

const NARROWED: &str = "fewer permissions, because the original was in another, more private folder";

/// The folders that a restore writes, each with its id.
type Written = HashMap<BucketPath, (TxId, Metadata)>;

/// The permission bits that would admit more accounts if `successor` had to protect an entry instead of `folder`.
fn blocked_without(folder: &Metadata, successor: &Metadata, is_top: bool) -> u32 {
    let has_other_acl = folder.access_acl().is_some_and(|acl| successor.access_acl() != Some(acl));
    // The top folder of a bucket admits all who use it, so any group below it is narrower.
    let has_other_group = folder.mode & 0o001 == 0 && folder.gid != successor.gid && !is_top;
    if has_other_acl || has_other_group { 0o077 } else { blocked_by(folder.mode) }
}

/// The permission bits of `copy` that would admit more accounts without the folders above `path`.
pub(super) fn blocked_above(
    node: &Node,
    tree: &PastTree,
    rights: &RightsAt,
    mut path: TreePath,
    copy: &Metadata,
) -> Result<u32> {
    let mut blocked = 0;
    while let Some((parent, _)) = path.split() {
        if let Some(entry) = tree.entry(node, &parent)?.filter(Entry::is_directory) {
            let folder = rights.of(node, &parent, &entry, None)?.without_revoked().metadata;
            blocked |= blocked_without(&folder, copy, parent.is_root());
        }
        path = parent;
    }
    Ok(blocked & copy.mode)
}

impl Job<'_> {
    /// Narrow the permissions of missing entries that come back into another folder than their own.
    pub(super) fn keep_private(&self, differences: &mut [Difference]) -> Result<()> {
        let mut written = Written::new();
        for it in differences {
            let Some(wanted) = &it.wanted else { continue };
            // The trash is private, whatever its files were.
            if it.metadata.is_none() && !self.now.documents(self.node).is_in_trash(&wanted.stored_path) {
                let blocked = self.blocked_by_former_parents(wanted, &it.path, &written)?;
                let is_symlink = self.then.target_of(&wanted.entry).is_some();
                if it.rights.metadata.mode & blocked != 0 && !is_symlink {
                    it.rights.metadata.mode &= !blocked;
                    it.rights.doubt = Some(NARROWED);
                }
            }

            if let Some(id) = wanted.entry.directory_id() {
                written.insert(it.path.clone(), (id, it.rights.metadata.clone()));
            }
        }
        Ok(())
    }

    /// Compare the former parents with those of `path`, up to the first that is the same folder.
    fn blocked_by_former_parents(&self, wanted: &PastFound, path: &BucketPath, written: &Written) -> Result<u32> {
        let past = &self.now.past;
        let mut former_path = wanted.stored_path.clone();
        let mut path = path.clone();
        let mut blocked = 0;

        while let Some((above, _)) = former_path.split().filter(|(above, _)| !above.is_root()) {
            former_path = above;
            path = path.split_last().map_or(BucketPath::ROOT, |(parent, _)| parent);
            let Some(former) = past.entry(&self.node.ledger, wanted.end, &former_path).map_err(errors::ledger)? else {
                break;
            };
            let id = match written.get(&path) {
                Some((id, _)) => Some(*id),
                None => self.now.entry(self.node, &tree_path(&path)?)?.as_ref().and_then(Entry::directory_id),
            };
            if id == former.directory_id() {
                break;
            }

            let successor = match written.get(&path) {
                Some((_, metadata)) => metadata.clone(),
                None => self.files.metadata(&path).map_err(errors::fs)?,
            };
            let folder = RightsAt::new(self.node, past, wanted.end)?
                .of(self.node, &former_path, &former, Some(&successor))?
                .metadata;
            let still_blocked = if folder.has_accounts_of(&successor) { blocked_by(successor.mode) } else { 0 };
            blocked |= blocked_without(&folder, &successor, false) & !still_blocked;
        }
        Ok(blocked)
    }
}
