//! Folders of a bucket by path, whether or not it is mounted: create, remove, move. WebDAV uses them.

use super::guard::Fate;
use super::{Files, existing};
use crate::access::{Action, Caller};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::{BucketPath, FoundKind};

impl Files {
    /// The entry at `path`.
    ///
    /// # Errors
    /// [`Kind::BucketUnknown`], [`Kind::FileMissing`].
    pub fn entry_at(&self, caller: &Caller, name: &BucketName, path: &BucketPath) -> Result<api::Entry> {
        let bucket = self.buckets.bucket(name)?;
        bucket.check_access(caller, &*bucket.fs()?, path, Action::Look)?;
        let found = existing(&*bucket.fs()?, name, path)?;
        if found.kind == FoundKind::Directory {
            return self.entry(&found, &[]);
        }
        let listed = self.list(caller, name, path)?;
        listed.entries.into_iter().next().ok_or_else(|| Error::new(Kind::FileMissing, format!("there is no {path}")))
    }

    /// Create a folder. The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::FileExists`], [`Kind::FileMissing`] if the parent is missing, [`Kind::Unsupported`].
    pub fn make_dir(&self, caller: &Caller, name: &BucketName, path: &BucketPath) -> Result<()> {
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        bucket.check_access(caller, &fs, path, Action::Write)?;
        let made = caller.uploading(move || fs.make_dir(path, 0o755))?;
        made.map_err(|e| Error::cannot("make", name, path, e))?;
        self.chain.seal_or_keep()
    }

    /// Set the modification time of a file or folder. As after `touch`, the next put records it.
    pub fn set_modified(&self, caller: &Caller, name: &BucketName, path: &BucketPath, time_ns: i64) -> Result<()> {
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        bucket.check_access(caller, &fs, path, Action::Write)?;
        let stored = bucket.stored_path(path)?;

        let set = wizefs_fs::Restoring::of(&fs).and_then(|files| files.set_modified(&stored, time_ns));
        set.map_err(|e| Error::cannot("set the time of", name, path, e))
    }

    /// Remove an empty folder. The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::FileMissing`], [`Kind::FileExists`] if it is not empty, [`Kind::NotAFile`] if it is not a folder.
    pub fn remove_dir(&self, caller: &Caller, name: &BucketName, path: &BucketPath) -> Result<()> {
        let bucket = self.buckets.bucket(name)?;
        bucket.check_access(caller, &*bucket.fs()?, path, Action::Remove)?;
        let removed = bucket.fs()?.remove_dir(path);
        removed.map_err(|e| Error::cannot("remove", name, path, e))?;
        self.chain.seal_or_keep()
    }

    /// Move a file or folder within a bucket. The change is final when this returns.
    ///
    /// # Errors
    /// [`Kind::FileMissing`]; [`Kind::FileExists`], [`Kind::NotAFile`] for a target that cannot be replaced.
    pub fn rename(&self, caller: &Caller, name: &BucketName, from: &BucketPath, to: &BucketPath) -> Result<()> {
        let fate = self.rename_pending(caller, name, from, to)?;
        self.report_fate(name, to, &fate);
        self.chain.seal_or_keep()
    }

    /// Returns what has become of the content at `to`.
    pub(super) fn rename_pending(
        &self,
        caller: &Caller,
        name: &BucketName,
        from: &BucketPath,
        to: &BucketPath,
    ) -> Result<Fate> {
        let bucket = self.buckets.bucket(name)?;
        bucket.check_move(caller, &*bucket.fs()?, from, to)?;
        let fate = self.guard(caller, &bucket, &*bucket.fs()?, to)?;
        let moved = bucket.fs()?.rename(from, to);
        moved.map_err(|e| Error::cannot("move", name, from, e))?;
        Ok(fate)
    }
}
