//! `sync`: makes the changes of programs final.

use super::Files;
use crate::buckets::snapshots::is_changed_here;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::BucketPath;

/// Files that a barrier recorded by their size, as `ORIGIN/PATH`.
#[derive(Default)]
struct Unhashed {
    open_writers: Vec<String>,
    hashing: Vec<String>,
}

impl Files {
    /// Make everything final that programs did in one bucket, or in all, except for files that are still being written. If one
    /// bucket fails, the others are synced nevertheless.
    ///
    /// # Errors
    /// If `strict`, [`Kind::Busy`] names those files; [`Kind::BucketUnknown`]; [`Kind::Passphrase`] for a locked bucket, but only
    /// if a killed node left changes in it; the first failure of a bucket.
    pub fn sync(&self, name: Option<&BucketName>, strict: bool) -> Result<api::Synced> {
        let (mut unhashed, mut failed) = (Unhashed::default(), None);
        match name {
            Some(name) => self.sync_bucket(name, &mut unhashed)?,
            // Buckets that are not open may have changes that a killed node left.
            None => {
                for name in self
                    .catalog
                    .bucket_names()
                    .into_iter()
                    .filter(|name| !self.buckets.is_closed_cleanly(name).unwrap_or(false))
                {
                    match self.sync_bucket(&name, &mut unhashed) {
                        Ok(()) => {}
                        // The bucket was deleted at this moment.
                        Err(error) if error.kind == Kind::BucketUnknown => {}
                        Err(error) => failed = failed.or(Some(error)),
                    }
                }
            }
        }
        self.seal_changes(name)?;
        failed.map_or(Ok(()), Err)?;
        let Unhashed { open_writers, hashing } = unhashed;
        let (height, transactions) = (self.ledger.tip().header.height, self.ledger.size());
        let synced = api::Synced { v: api::V, height, transactions, open_writers, hashing, ..api::Synced::default() };
        if strict { synced.check_complete().map(|()| synced) } else { Ok(synced) }
    }

    /// As [`Files::sync`], only for the finished saves at or below a path. This starts no snapshot.
    pub(crate) fn sync_path(&self, name: &BucketName, path: &wizefs_fs::BucketPath) -> Result<()> {
        self.buckets.bucket(name)?.fs()?.record_file(path)?;
        self.seal_changes(Some(name))
    }

    /// Make the pending changes final. Those of this bucket, or of any, must not come too late.
    fn seal_changes(&self, name: Option<&BucketName>) -> Result<()> {
        let pending = self.ledger.pending_changes(self.ledger.pending().next);
        self.chain.seal()?;
        for (id, _) in pending {
            if let Some(taken) = self.taken_over(&id)?.filter(|it| name.is_none_or(|name| name.as_str() == it)) {
                let text =
                    format!("the last changes in {taken} are not recorded, because it has just got another home");
                return Err(Error::new(Kind::Refused, text)
                    .hint("wizefs problems names the folder in which they are set aside"));
            }
        }
        Ok(())
    }

    /// Record the last changes of a bucket, and leave them pending. Returns the files that are still being written.
    pub(crate) fn sync_unsealed(&self, name: &BucketName) -> Result<Vec<String>> {
        let mut unhashed = Unhashed::default();
        self.sync_bucket(name, &mut unhashed).map(|()| unhashed.open_writers)
    }

    /// Sync a bucket, and add the files that are still being written or hashed.
    fn sync_bucket(&self, name: &BucketName, unhashed: &mut Unhashed) -> Result<()> {
        let bucket = match self.buckets.bucket(name) {
            Err(error) if error.kind == Kind::Passphrase && !self.buckets.has_unrecorded(name)? => return Ok(()),
            Err(error) if error.kind == Kind::Passphrase => {
                let text = format!("{name} is locked, and may have changes that a killed node has not recorded");
                let hint = format!("wizefs mount {name}; wizefs unmount {name}");
                return Err(Error::new(Kind::Passphrase, text).hint(hint));
            }
            bucket => bucket?,
        };
        if self.buckets.is_comparing(name) {
            self.keep_outside_edits(name);
        }
        let Ok(fs) = bucket.fs() else {
            // The bucket was just closed. If that failed, opening it again records the rest.
            return self.sync_bucket(name, unhashed);
        };
        let report = fs.sync()?;
        let named = |path: &BucketPath| format!("{name}/{path}");
        unhashed.open_writers.extend(report.open_writers.iter().filter(|path| fs.is_pending(path)).map(named));
        unhashed.hashing.extend(report.hashing.iter().map(named));
        Ok(())
    }
}

/// Take a snapshot whose manifest reuses no earlier page, and make it final.
pub fn replace_manifest(files: &Files, name: &BucketName) -> Result<()> {
    if is_changed_here(&files.catalog, &files.catalog.conf(name)?)? {
        files.buckets.bucket(name)?.fs()?.request_full_snapshot();
        files.sync(Some(name), false)?;
    }
    Ok(())
}
