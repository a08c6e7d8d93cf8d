//! Reads the permissions that the files of a bucket have now, and refuses what the account of a caller may not do.

use super::{Access, Action, Caller, Way};
use crate::buckets::open_bucket::OpenBucket;
use crate::buckets::rights::distrust::own_user;
use rustix::io::Errno;
use std::ffi::OsString;
use std::os::unix::ffi::OsStrExt;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_fs::cipher::is_carrier;
use wizefs_fs::{AnyBucket, BucketPath, FoundKind, Metadata, Restoring};

/// The stored files of an open bucket.
pub struct Disk {
    stored: AnyBucket,
    is_encrypted: bool,
}

impl Disk {
    pub(crate) fn new(stored: AnyBucket, is_encrypted: bool) -> Disk {
        Disk { stored, is_encrypted }
    }

    pub fn of(fs: &AnyBucket) -> Disk {
        Disk::new(fs.stored(), matches!(fs, AnyBucket::Sealed(_)))
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        self.is_encrypted
    }

    /// The permissions along a stored path.
    pub(crate) fn way(&self, path: &BucketPath) -> Result<Way> {
        let mut steps: Vec<BucketPath> =
            std::iter::successors(Some(path.clone()), |path| Some(path.split_last()?.0)).collect();
        let mut way = Way::default();

        while let Some(step) = steps.pop() {
            // The folder with the first part of a long encrypted name is no folder for a user.
            if self.is_encrypted && step.components().last().is_some_and(|name| is_carrier(name.as_bytes())) {
                continue;
            }
            let Some((metadata, is_folder)) = self.entry(&step)? else { break };
            if steps.is_empty() {
                return Ok(Way { entry: Some(metadata), is_folder, ..way });
            }
            if !is_folder {
                break;
            }
            way.folders.push(metadata);
        }
        Ok(way)
    }

    /// The names in a stored folder, each with whether it is a folder. Empty for an archive, whose folders all have one owner.
    pub fn names(&self, folder: &BucketPath) -> Result<Vec<(OsString, bool)>> {
        let AnyBucket::Loopback(bucket) = &self.stored else { return Ok(Vec::new()) };
        Ok(bucket.names(folder)?)
    }

    /// The metadata of what is at a stored path, and whether it is a folder.
    pub fn entry(&self, path: &BucketPath) -> Result<Option<(Metadata, bool)>> {
        let Some(found) = self.stored.inspect(path)? else { return Ok(None) };
        let metadata = match Restoring::metadata_in(&self.stored, path) {
            Ok(Some(metadata)) => metadata,
            // A zip archive has no owners. Its files belong to the node, as in its mount.
            Ok(None) => Metadata { mode: found.mode, uid: own_user().0, gid: own_user().1, ..Metadata::default() },
            Err(error) if error.errno() == Errno::NOENT => return Ok(None),
            Err(error) => return Err(Error::from(error)),
        };
        Ok(Some((metadata, found.kind == FoundKind::Directory)))
    }
}

/// The refusal of a path.
pub(crate) fn denied(name: &BucketName, path: &BucketPath) -> Error {
    Error::new(Kind::Unauthorised, format!("{name}/{path}: permission denied"))
        .hint("the request has only the permissions of its account")
}

impl OpenBucket {
    /// Whether the account of a caller, if it has one, may do this at a path. `fs` is the file system of this bucket.
    pub(crate) fn allows(&self, caller: &Caller, fs: &AnyBucket, path: &BucketPath, action: Action) -> Result<bool> {
        let Some(who) = caller.credentials()? else { return Ok(true) };
        let way = Disk::of(fs).way(&self.stored_path(path)?)?;
        // The ledger may have an entry that the disk lacks, whose permissions are unknown.
        Ok(way.allows(who, action) && (action != Action::Find || way.entry.is_some()))
    }

    /// As `OpenBucket::allows`, with an error in place of false.
    pub fn check_access(&self, caller: &Caller, fs: &AnyBucket, path: &BucketPath, action: Action) -> Result<()> {
        if self.allows(caller, fs, path, action)? { Ok(()) } else { Err(denied(&self.name, path)) }
    }

    /// Refuse a put. A replaced file keeps its owner, so that counts as writing it, and another `mode` as a `chmod`.
    pub(crate) fn check_put(
        &self,
        caller: &Caller,
        fs: &AnyBucket,
        path: &BucketPath,
        mode: Option<u32>,
    ) -> Result<()> {
        if !caller.has_account() {
            return Ok(());
        }
        self.check_access(caller, fs, path, Action::Look)?;
        match fs.inspect(path)? {
            Some(found) if found.kind == FoundKind::File => {
                if mode.is_some_and(|mode| mode != found.mode) {
                    self.check_access(caller, fs, path, Action::Own)?;
                }
                self.check_access(caller, fs, path, Action::Write)
            }
            _ => self.check_access(caller, fs, path, Action::Remove),
        }
    }

    /// Refuse a rename. A folder that moves into another one must be writable itself.
    pub(crate) fn check_move(&self, caller: &Caller, fs: &AnyBucket, from: &BucketPath, to: &BucketPath) -> Result<()> {
        if !caller.has_account() {
            return Ok(());
        }
        self.check_access(caller, fs, from, Action::Remove)?;
        self.check_access(caller, fs, to, Action::Remove)?;

        let folder_of = |path: &BucketPath| path.split_last().map(|(folder, _)| folder);
        let is_folder = fs.inspect(from)?.is_some_and(|found| found.kind == FoundKind::Directory);
        if is_folder && folder_of(from) != folder_of(to) {
            self.check_access(caller, fs, from, Action::Write)?;
        }
        Ok(())
    }
}

impl Access {
    /// As [`OpenBucket::check_access`]. For a caller without an account, the bucket is not opened.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`]; the bucket cannot be opened.
    pub fn check_access(&self, caller: &Caller, name: &BucketName, path: &BucketPath, action: Action) -> Result<()> {
        if !caller.has_account() {
            return Ok(());
        }
        let bucket = self.buckets.bucket(name)?;
        let fs = bucket.fs()?;
        bucket.check_access(caller, &fs, path, action)
    }
}
