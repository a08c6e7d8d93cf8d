//! Returns a SQLite database to an earlier snapshot than the rest of its bucket.
//!
//! In a crowded space, a busy file may get only one version a day. No recent snapshot then has the database, and its present files are
//! from different moments. A database is recognised by the name of its journal, so this finds none in an encrypted bucket.

use super::{Difference, Rollback};
use crate::api::VersionsMode;
use crate::clock::timestamp;
use crate::error::Result;
use crate::name::{BucketName, bucket_path, pasted};
use crate::node::errors;
use crate::node::files::ledger_paths::tree_path;
use crate::node::past::databases::{database_of, journals_of};
use crate::node::snapshots::Snapshot;
use crate::node::versions::{MAX_BUSY_GAP, Versions};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Entry, TreePath};

impl Rollback<'_> {
    /// Roll back each database that is incomplete here. `is_exact` says whether the recorded tree has existed. Returns the warnings.
    pub(super) fn align_databases(&self, name: &BucketName, latest: &Snapshot, is_exact: bool) -> Result<Vec<String>> {
        if Versions::of(self.copies.node).mode(&self.bucket.id) == VersionsMode::Off {
            return Ok(Vec::new());
        }
        let since_us = latest.time_us.saturating_sub(MAX_BUSY_GAP.as_secs() * 1_000_000);
        let start = self.past.end_at_time(&self.copies.node.ledger, since_us).map_err(errors::ledger)?.unwrap_or(0);

        let mut warnings: Vec<String> = Vec::new();
        for database in self.databases_since(start)? {
            let mut files: Vec<TreePath> = vec![tree_path(&database)?];
            for journal in journals_of(&database) {
                files.push(tree_path(&journal)?);
            }
            if !self.may_be_torn(&files, is_exact)? {
                continue;
            }

            let complete = match self.keep_files(name, &files) {
                Ok(()) => self.last_complete(&files, start)?,
                Err(error) => {
                    tracing::warn!(bucket = %name, %error, "a database stays, because its files cannot be saved");
                    None
                }
            };
            match complete {
                Some((_, differences)) if differences.is_empty() => {}
                Some((snapshot, differences)) => {
                    let warning = format!(
                        "the database {name}/{database} is back at its content and permissions of {}, \
                         because no later snapshot of it is complete here. This lists its later contents: wizefs versions {}",
                        timestamp(snapshot.time_us),
                        pasted(format!("{name}/{database}"))
                    );
                    self.undo(name, &snapshot, &differences, &warning)?;
                    warnings.push(warning);
                }
                None => warnings
                    .push(format!("the database {name}/{database} may be corrupt, so check it before you use it")),
            }
        }
        Ok(warnings)
    }

    /// The databases whose journals have changed from this position on.
    fn databases_since(&self, start: u64) -> Result<BTreeSet<BucketPath>> {
        let mut databases: BTreeSet<BucketPath> = BTreeSet::new();
        let scanned = self.past.replaced(&self.copies.node.ledger, start, &mut |row| {
            // The ledger has only valid paths.
            if let Ok(path) = BucketPath::new(row.path.as_bytes()) {
                databases.extend(database_of(&path));
            }
            ControlFlow::Continue(())
        });
        scanned.map_err(errors::ledger)?;
        Ok(databases)
    }

    fn file_at(&self, end: u64, path: &TreePath) -> Result<Option<Entry>> {
        let entry = self.past.entry(&self.copies.node.ledger, end, path).map_err(errors::ledger)?;
        Ok(entry.filter(|entry| !entry.is_directory()))
    }

    /// `files` are a database and then its journals.
    fn may_be_torn(&self, files: &[TreePath], is_exact: bool) -> Result<bool> {
        if self.file_at(self.past.end(), &files[0])?.is_none() {
            return Ok(false);
        }

        let mut may_be_torn = false;
        for path in files {
            let Some(entry) = self.file_at(self.past.end(), path)? else { continue };
            // An uncaptured file has its own warning, and its bytes could not become a version.
            let Some((size, blake3)) = entry.hashed() else { return Ok(false) };

            let is_missing = self.lacking.contains(path) && !self.is_kept((size, blake3))?;
            let is_active_journal = *path != files[0] && size > 0;
            may_be_torn |= is_missing || (is_active_journal && !is_exact);
        }
        Ok(may_be_torn)
    }

    /// Store what the copy has at these paths. It limits busy files too, so they may have no versions yet.
    fn keep_files(&self, name: &BucketName, files: &[TreePath]) -> Result<()> {
        if !self.has_files {
            return Ok(());
        }

        let node = self.copies.node;
        let copy = node.stored_bucket(name)?.fs()?.stored();
        for path in files {
            match copy.open_file(&bucket_path(path.as_bytes())?) {
                Ok(mut file) => Versions::of(node).store(&self.bucket.id, &mut file)?,
                Err(error) if error.errno() == Errno::NOENT => {}
                Err(error) => return Err(errors::fs(error)),
            }
        }
        Versions::of(node).try_persist(&self.bucket.id)
    }

    /// The last snapshot from `start` on of which all these files are here, and how they differ from it.
    fn last_complete(&self, files: &[TreePath], start: u64) -> Result<Option<(Snapshot, Vec<Difference>)>> {
        let mut end = self.past.end();
        while let Some(snapshot) = self.snapshots.before(end)? {
            if self.file_at(snapshot.index, &files[0])?.is_none() {
                break;
            }
            if let Some(differences) = self.differences_if_complete(files, &snapshot)? {
                let is_usable = !self.snapshots.has_work_of_other_home(&snapshot)?;
                return Ok(is_usable.then_some((snapshot, differences)));
            }

            if snapshot.index < start {
                break;
            }
            end = snapshot.index;
        }
        Ok(None)
    }

    fn differences_if_complete(&self, files: &[TreePath], snapshot: &Snapshot) -> Result<Option<Vec<Difference>>> {
        let mut differences: Vec<Difference> = Vec::new();
        for path in files {
            let then = self.file_at(snapshot.index, path)?;
            let now = self.file_at(self.past.end(), path)?;

            if then.is_some() && self.has_content(snapshot, path)? != Some(true) {
                return Ok(None);
            }
            if then.as_ref().map(Entry::hashed) != now.as_ref().map(Entry::hashed) {
                differences.push(Difference { path: path.clone(), then, now });
            }
        }
        Ok(Some(differences))
    }
}
