//! The guard before each command and route that replaces or removes a file: its bytes are kept, or the client is told.

use super::Files;
use crate::access::Caller;
use crate::buckets::open_bucket::OpenBucket;
use crate::buckets::replaced::Replaced;
use crate::chain::marks::Marks;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use wizefs_api::VersionsMode;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::warning::{self, Warning};
use wizefs_fs::{AnyBucket, BucketPath, FoundKind, Purpose, Verified};

/// What becomes of the bytes of a file that is replaced or removed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fate {
    /// They are a version, or there are none.
    Kept,
    /// They were not recorded, and could not become a version. This folder has them.
    Saved(String),
    /// They are gone, as the owner has chosen.
    Unversioned,
    /// They are gone, although the bucket should keep them.
    Gone,
}

impl Fate {
    pub fn warning(&self, name: &BucketName, path: &BucketPath) -> Option<Warning> {
        let path = format!("{name}/{path}");
        match self {
            Fate::Kept => None,
            Fate::Saved(folder) => Some(warning::former_content_saved(&path, folder)),
            Fate::Unversioned => Some(warning::former_content_unversioned(&path, name)),
            Fate::Gone => Some(warning::former_content_gone(&path)),
        }
    }
}

impl Files {
    /// Call this before what is at a path is replaced or removed.
    ///
    /// # Errors
    /// As [`Files::expect_replaceable`]; unrecorded bytes cannot be saved.
    pub(super) fn guard(
        &self,
        caller: &Caller,
        bucket: &OpenBucket,
        fs: &AnyBucket,
        path: &BucketPath,
    ) -> Result<Fate> {
        self.expect_replaceable(caller, &bucket.name, path)?;
        // The change itself reports why a path cannot be reached, or the bucket cannot be written.
        let Ok(Some(found)) = fs.inspect(path) else { return Ok(Fate::Kept) };
        if !matches!(found.kind, FoundKind::File | FoundKind::Symlink) || wizefs_fs::Restoring::of(fs).is_err() {
            return Ok(Fate::Kept);
        }

        let stored = bucket.stored_path(path)?;
        let has_versions = self.repositories.mode(&bucket.id) == VersionsMode::On;
        let examined = fs.examine(&stored, if has_versions { Purpose::Keep } else { Purpose::Use });
        let is_unrecorded = match fs.has_unrecorded(&stored) {
            // A stray in an encrypted bucket is not saved, because it is not encrypted.
            Err(error) if error.errno() == rustix::io::Errno::NOENT => {
                return Ok(if matches!(fs.inspect(path), Ok(Some(_))) { Fate::Gone } else { Fate::Kept });
            }
            is_unrecorded => is_unrecorded?,
        };
        if let Err(error) = examined {
            tracing::debug!(%error, "a file cannot become a version");
        }
        if found.kind == FoundKind::Symlink || found.size == 0 {
            return Ok(Fate::Kept);
        }

        if !has_versions && fs.is_undelivered(path) {
            fs.drain()?;
        }
        let entry = self.buckets.leaf(bucket, path)?.map(|(entry, _)| entry);
        let is_kept = match entry.as_ref().and_then(|entry| entry.hashed()) {
            _ if !has_versions || is_unrecorded => false,
            // The recorder keeps a save that is on its way, and `status` says if that fails.
            _ if fs.is_pending(path) || fs.is_undelivered(path) => true,
            _ if fs.is_excluded(&stored) => return Ok(Fate::Unversioned),
            Some(content) => {
                self.repositories.has_intact(&bucket.id, content)
                    || self.repositories.keep_file(&bucket.id, (fs, &stored), content)
            }
            None => false,
        };
        let is_found =
            entry.map(|entry| Marks::of(&self.ledger, &bucket.id).is_found(&entry)).transpose()? == Some(true);

        match (is_kept, is_unrecorded || is_found) {
            (true, _) => Ok(Fate::Kept),
            (false, true) => self.save_unrecorded(&bucket.name, fs, &stored),
            (false, false) => Ok(if has_versions { Fate::Gone } else { Fate::Unversioned }),
        }
    }

    /// For a client that cannot get a warning, such as one of WebDAV or gRPC, a loss becomes a problem.
    pub(super) fn report_fate(&self, name: &BucketName, path: &BucketPath, fate: &Fate) {
        if *fate == Fate::Gone
            && let Err(error) = self.buckets.note_lost(name, &[format!("{name}/{path}")])
        {
            // The change is done, so it must not fail.
            tracing::error!(bucket = %name, %error, "cannot note that a content is lost");
        }
    }

    /// Guard the files of adopted folders among these absolute paths, which a command is about to replace. Returns the warnings.
    ///
    /// # Errors
    /// As `Files::guard`; the bucket of a path cannot be opened.
    pub fn guard_local_files(&self, caller: &Caller, files: &[PathBuf]) -> Result<Vec<Warning>> {
        let mut warnings: Vec<Warning> = Vec::new();

        for name in self.catalog.bucket_names() {
            // A bucket without its settings cannot keep anything, which is a problem of its own.
            let Some(conf) = self.catalog.conf(&name).ok().filter(|conf| conf.adopted) else { continue };

            for file in files {
                let Ok(below) = file.strip_prefix(&conf.originpath) else { continue };
                let path = bucket_path(below.as_os_str().as_bytes())?;
                let bucket = self.buckets.bucket(&name)?;
                let fate = self.guard(caller, &bucket, &*bucket.fs()?, &path)?;
                warnings.extend(fate.warning(&name, &path));
            }
        }
        Ok(warnings)
    }

    fn save_unrecorded(&self, name: &BucketName, fs: &AnyBucket, stored: &BucketPath) -> Result<Fate> {
        let replaced = Replaced::new(&self.buckets, name)?;
        replaced.save(&fs.stored(), stored).map_err(|error| {
            let message = format!("nothing was changed, because bytes from outside wizefs would be lost: {error}");
            Error { message, ..error }.hint("to give them up, accept the file first, or remove it in the mount")
        })?;

        let Some(folder) = replaced.folder() else { return Ok(Fate::Kept) };
        tracing::warn!(bucket = %name, folder, "unrecorded bytes are saved before they are replaced");
        Ok(Fate::Saved(folder))
    }

    /// Refuse to let anybody but the owner replace or remove a file that should have a version, and has none.
    pub fn expect_replaceable(&self, caller: &Caller, name: &BucketName, path: &BucketPath) -> Result<()> {
        if caller.is_owner() {
            return Ok(());
        }
        let bucket = self.buckets.bucket(name)?;
        let found = bucket.fs()?.inspect(path)?;
        if found.is_none_or(|found| found.kind != FoundKind::File || found.size == 0) {
            return Ok(());
        }

        if self.repositories.mode(&bucket.id) != VersionsMode::On {
            // The owner has chosen to keep no old contents.
            return self.holds.refuse(&bucket.id);
        }

        if self.has_version(&bucket, path)? {
            return Ok(());
        }
        let text = format!("{name}/{path} has no kept version, so the role write cannot replace or remove it");
        Err(Error::new(Kind::Unauthorised, text)
            .hint(format!("its owner sees why with wizefs bucket versions {name}, or wizefs verify {name}")))
    }

    /// This reads the file and its version, because either may differ from the record unnoticed.
    fn has_version(&self, bucket: &OpenBucket, path: &BucketPath) -> Result<bool> {
        let fs = bucket.fs()?;
        if !super::establish(&fs, path)? {
            return Err(super::being_written(&bucket.name, path));
        }
        let Some((size, blake3)) = self.buckets.leaf(bucket, path)?.and_then(|(entry, _)| entry.hashed()) else {
            // Another client may have just removed it.
            return Ok(fs.inspect(path)?.is_none());
        };

        let is_intact = |content: Verified| std::io::copy(&mut content.reader(), &mut std::io::sink()).is_ok();
        let is_present = fs.open_verified(path, size, &blake3).is_ok_and(is_intact);
        drop(fs);
        // Another client may have replaced it meanwhile, and `get` tells that from damage.
        if !is_present && self.get(&bucket.name, path).is_err_and(|error| error.kind != Kind::FileMissing) {
            return Ok(false);
        }

        Ok(self.repositories.open(&bucket.id, size, &blake3).is_ok_and(is_intact)
            || self.repositories.keep_file(&bucket.id, (&*bucket.fs()?, &bucket.stored_path(path)?), (size, blake3)))
    }
}
