//! Finds the entries for which a restore undoes a later change of owner or permissions.

use super::Job;
use super::compare::Difference;
use crate::ledger_paths::tree_path;
use std::collections::HashMap;
use wizefs_api::error::Result;
use wizefs_fs::{BucketPath, Metadata};
use wizefs_ledger::{Entry, TreePath, TxId};

/// What an entry keeps through a rename, a save and a chmod.
#[derive(PartialEq, Eq, Hash)]
enum Identity {
    Folder(TxId),
    Document(u64),
}

fn identity(job: &Job<'_>, end: u64, path: &TreePath, entry: &Entry) -> Result<Option<Identity>> {
    match entry.directory_id() {
        Some(id) => Ok(Some(Identity::Folder(id))),
        None => Ok(job.document(end, path)?.map(Identity::Document)),
    }
}

pub(super) fn differs(present: &Metadata, wanted: &Metadata) -> bool {
    !present.has_accounts_of(wanted) || wanted.mode & !present.mode & 0o077 != 0
}

/// The entries at paths that the wanted tree does not have. They may have been renamed.
pub(super) struct NewPaths(HashMap<Identity, BucketPath>);

impl NewPaths {
    pub(super) fn of(job: &Job<'_>, differences: &[Difference]) -> Result<NewPaths> {
        let mut paths: HashMap<Identity, BucketPath> = HashMap::new();
        for it in differences.iter().filter(|it| it.wanted.is_none()) {
            if let Some(entry) = &it.recorded
                && let Some(identity) = identity(job, job.now.end, &tree_path(&it.path)?, entry)?
            {
                paths.insert(identity, it.path.clone());
            }
        }
        Ok(NewPaths(paths))
    }

    /// Whether an entry gets another owner, group or ACL, or more permissions than it has now under any name.
    pub(super) fn changes_access(&self, job: &Job<'_>, it: &Difference) -> Result<bool> {
        if let Some(present) = &it.metadata {
            return Ok(differs(present, &it.rights.metadata));
        }

        let Some(wanted) = it.wanted.as_ref().filter(|_| !self.0.is_empty()) else { return Ok(false) };
        let identity = identity(job, wanted.end, &wanted.stored_path, &wanted.entry)?;
        let Some(path) = identity.and_then(|identity| self.0.get(&identity)) else { return Ok(false) };
        // An entry that is gone has no permissions to undo.
        Ok(job.files.metadata(path).is_ok_and(|present| differs(&present, &it.rights.metadata)))
    }
}
