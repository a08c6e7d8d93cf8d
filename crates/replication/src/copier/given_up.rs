//! The saves that a recovery has given up while another machine took their bucket over. Only a home can record them, so they become
//! versions when this machine is the home again. The present files stay as they are.

use super::Copier;
use super::rollback::named;
use crate::downloads::holdings::is_key_file;
use std::collections::BTreeMap;
use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_datadir::root::rows;
use wizefs_ledger::{Bucket, Cause, FileOp, TreePath};
use wizefs_storage::snapshots::Snapshots;

impl Copier {
    /// Record each of them that is still kept, and then what its path has now. Returns whether there was any.
    pub(super) fn restate_given_up(&self, name: &BucketName, bucket: &Bucket) -> Result<bool> {
        let ledger = &self.ledger;
        let mut saves: BTreeMap<TreePath, Vec<(Cause, FileOp)>> = BTreeMap::new();
        for (_, cause, put) in self.versions.given_up_saves(&bucket.id)? {
            let Some((size, Some(blake3))) = put.content.file() else { continue };
            if self.repositories.is_kept(&bucket.id, size, &blake3)? && !is_key_file(bucket, &put.path) {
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
            let position = Snapshots::of(&self.ledger, &bucket.id).position(ledger.size())?;
            self.restate(name, bucket, changes)?;
            position.snapshot().map_or(Ok(()), |snapshot| self.repeat(bucket, snapshot))?;
        }
        ledger.clear_local(&rows::given_up(&bucket.id))?;
        Ok(has_changes)
    }

    /// Name the entries that are about to get their former permissions back.
    pub(super) fn report_given_up_rights(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        let (ledger, prefix) = (&self.ledger, rows::given_up_rights(&bucket.id));
        let found = wizefs_stores::notes::scan(ledger, &prefix)?;
        let shown = |(key, _): &(Vec<u8>, Vec<u8>)| {
            format!("{name}/{}", String::from_utf8_lossy(key.strip_prefix(&prefix[..]).unwrap_or(key)))
        };
        let paths: Vec<String> = found.iter().map(shown).collect();
        if paths.is_empty() {
            return Ok(());
        }

        let warning =
            format!("the recovery has undone moves, or changes of owners or permissions: {}", named(bucket, &paths));
        self.buckets.report_recovery(name, &warning)?;
        Ok(ledger.clear_local(&prefix)?)
    }

    /// The change that undoes a put at a path. `None` if the put would displace a folder, or a file above it.
    fn undo_of_put(&self, bucket: &Bucket, path: &TreePath) -> Result<Option<(Cause, FileOp)>> {
        let entry_at = |path: &TreePath| self.ledger.entry(&bucket.id, path).map_err(Error::from);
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
