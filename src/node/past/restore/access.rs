//! Finds the entries for which a restore undoes a later change of owner or permissions.

use super::Job;
use super::compare::Difference;
use std::collections::HashMap;
use wizefs_fs::{BucketPath, Metadata};
use wizefs_ledger::{Entry, TxId};

/// What an entry keeps through a rename and a chmod.
#[derive(PartialEq, Eq, Hash)]
enum Identity {
    Folder(TxId),
    File { blake3: [u8; 32], mtime_ns: i64 },
}

fn identity(entry: &Entry) -> Option<Identity> {
    match entry.leaf() {
        Some(leaf) => Some(Identity::File { blake3: entry.hashed()?.1, mtime_ns: leaf.mtime_ns }),
        None => entry.directory_id().map(Identity::Folder),
    }
}

fn differs(present: &Metadata, wanted: &Metadata) -> bool {
    !present.has_accounts_of(wanted) || wanted.mode & !present.mode & 0o077 != 0
}

/// The entries at paths that the wanted tree does not have. They may have been renamed.
pub(super) struct NewPaths(HashMap<Identity, BucketPath>);

impl NewPaths {
    pub(super) fn of(differences: &[Difference]) -> NewPaths {
        let mut paths: HashMap<Identity, BucketPath> = HashMap::new();
        for it in differences.iter().filter(|it| it.wanted.is_none()) {
            if let Some(identity) = it.recorded.as_ref().and_then(identity) {
                paths.insert(identity, it.path.clone());
            }
        }
        NewPaths(paths)
    }

    /// Whether an entry gets another owner, group or ACL, or more permissions than it has now under any name.
    pub(super) fn changes_access(&self, job: &Job<'_>, it: &Difference) -> bool {
        if let Some(present) = &it.metadata {
            return differs(present, &it.rights.metadata);
        }

        let Some(identity) = it.wanted.as_ref().and_then(|wanted| identity(&wanted.entry)) else { return false };
        let Some(path) = self.0.get(&identity) else { return false };
        // An entry that is gone has no permissions to undo.
        job.files.metadata(path).is_ok_and(|present| differs(&present, &it.rights.metadata))
    }
}
