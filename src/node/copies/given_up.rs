//! The saves that a recovery has given up while another machine took their bucket over. Only a home can record them, so they become
//! versions when this machine is the home again. The present files stay as they are.

use super::Copies;
use super::rollback::is_key_file;
use crate::error::Result;
use crate::name::BucketName;
use crate::node::errors;
use crate::node::snapshots::Snapshots;
use crate::node::versions::Versions;
use crate::root::rows;
use std::collections::BTreeMap;
use wizefs_ledger::{Bucket, Cause, FileOp, TreePath};

impl Copies<'_> {
    /// Record each of them that is still kept, and then what its path has now. Returns whether there was any.
    pub(super) fn restate_given_up(&self, name: &BucketName, bucket: &Bucket) -> Result<bool> {
        let (ledger, versions) = (&self.node.ledger, Versions::of(self.node));
        let mut saves: BTreeMap<TreePath, Vec<(Cause, FileOp)>> = BTreeMap::new();
        for (_, cause, put) in versions.given_up_saves(&bucket.id)? {
            let Some((size, Some(blake3))) = put.content.file() else { continue };
            if versions.is_kept(&bucket.id, size, &blake3)? && !is_key_file(bucket, &put.path) {
                let cause = if cause == Cause::Foreign { cause } else { Cause::Recovered };
                saves.entry(put.path.clone()).or_default().push((cause, FileOp::Put(put)));
            }
        }

        let mut changes: Vec<(Cause, FileOp)> = Vec::new();
        for (path, puts) in saves {
            if let Some(undo) = self.undo_of_put(bucket, &path)? {
                changes.extend(puts.into_iter().chain([undo]));
            }
        }
        let has_changes = !changes.is_empty();
        if has_changes {
            let position = Snapshots::of(self.node, &bucket.id).position(ledger.size())?;
            self.restate(name, bucket, changes)?;
            position.snapshot().map_or(Ok(()), |snapshot| self.repeat(bucket, snapshot))?;
        }
        ledger.clear_local(&rows::given_up(&bucket.id)).map_err(errors::ledger)?;
        Ok(has_changes)
    }

    /// The change that undoes a put at a path. `None` if the put would displace a folder, or a file above it.
    fn undo_of_put(&self, bucket: &Bucket, path: &TreePath) -> Result<Option<(Cause, FileOp)>> {
        let entry_at = |path: &TreePath| self.node.ledger.entry(&bucket.id, path).map_err(errors::ledger);
        if let Some(entry) = entry_at(path)? {
            return Ok(entry.leaf().map(|leaf| self.change_to(path, &entry, leaf.mode)));
        }

        let mut first_new = path.clone();
        while let Some((folder, _)) = first_new.split().filter(|(folder, _)| !folder.is_root()) {
            match entry_at(&folder)? {
                Some(entry) if entry.is_directory() => break,
                Some(_) => return Ok(None),
                None => first_new = folder,
            }
        }
        Ok(Some((Cause::Recovered, FileOp::Remove { path: first_new })))
    }
}
