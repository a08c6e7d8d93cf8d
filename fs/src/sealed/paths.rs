//! Files of an encrypted bucket by path, whether or not it is mounted.

use super::bucket::SealedBucket;
use crate::bucket::{ContentCheck, Found, FoundKind, Stored, SyncReport};
use crate::cipher::{BucketKeys, is_carrier, opened_size};
use crate::error::FsResult;
use crate::path::BucketPath;
use crate::verified::Verified;
use rustix::io::Errno;
use std::ffi::OsStr;
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// The directory of a long name, if the last name of the path is one.
fn carrier_of(stored: &BucketPath) -> Option<BucketPath> {
    let (dir, _) = stored.split_last()?;
    let is_one = dir.split_last().is_some_and(|(_, name)| is_carrier(name.as_bytes()));
    is_one.then_some(dir)
}

impl SealedBucket {
    /// The keys, which find paths in the ledger, too.
    pub fn keys(&self) -> &Arc<BucketKeys> {
        &self.keys
    }

    /// Where the ledger and the disk have `path`.
    ///
    /// # Errors
    /// The stored path is too long.
    pub fn stored_path(&self, path: &BucketPath) -> FsResult<BucketPath> {
        Ok(self.keys.stored_path(path)?)
    }

    /// As [`LoopbackBucket::sync`](crate::LoopbackBucket::sync).
    ///
    /// # Errors
    /// As there.
    pub fn sync(&self) -> FsResult<SyncReport> {
        let mut report = self.inner().sync()?;
        for path in report.open_writers.iter_mut().chain(&mut report.hashing) {
            *path = self.keys.opened_path(path);
        }
        Ok(report)
    }

    /// As [`LoopbackBucket::put`](crate::LoopbackBucket::put).
    ///
    /// # Errors
    /// As there.
    pub fn put(
        &self,
        path: &BucketPath,
        mode: Option<u32>,
        mtime_ns: Option<i64>,
        data: &mut dyn Read,
    ) -> FsResult<Stored> {
        let mut stored = super::stream::SealedStream::new(&self.keys, data)?;
        let put = self.inner().put(&self.stored_path(path)?, mode, mtime_ns, &mut stored)?;
        Ok(Stored { size: opened_size(put.size).unwrap_or(put.size), ..put })
    }

    /// As [`LoopbackBucket::settle`](crate::LoopbackBucket::settle).
    ///
    /// # Errors
    /// As there.
    pub fn settle(&self, path: &BucketPath) -> FsResult<Stored> {
        let settled = self.inner().settle(&self.stored_path(path)?)?;
        Ok(Stored { size: opened_size(settled.size).unwrap_or(settled.size), ..settled })
    }

    /// Remove the directory of a long name that is gone.
    fn tidy(&self, stored: &BucketPath) {
        if let Some(carrier) = carrier_of(stored)
            && let Err(error) = self.inner().remove_dir(&carrier)
        {
            tracing::debug!(%error, "the folder of a long name stays");
        }
    }

    /// As [`LoopbackBucket::remove`](crate::LoopbackBucket::remove).
    ///
    /// # Errors
    /// As there.
    pub fn remove(&self, path: &BucketPath) -> FsResult<u64> {
        let stored = self.stored_path(path)?;
        if self.inner().inspect(&stored)?.is_none()
            && let Some(stray) = self.stray_at(path)?
        {
            return self.remove_stray(&stray, path);
        }
        self.fs.recognize_path(path);
        let number = self.inner().remove(&stored)?;
        self.tidy(&stored);
        Ok(number)
    }

    /// As [`LoopbackBucket::make_dir`](crate::LoopbackBucket::make_dir).
    ///
    /// # Errors
    /// As there.
    pub fn make_dir(&self, path: &BucketPath, mode: u32) -> FsResult<()> {
        let stored = self.stored_path(path)?;
        self.make_carrier(&stored)?;
        self.inner().make_dir(&stored, mode).inspect_err(|_| self.tidy(&stored))
    }

    pub(super) fn make_carrier(&self, stored: &BucketPath) -> FsResult<()> {
        let Some(carrier) = carrier_of(stored) else { return Ok(()) };
        match self.inner().make_dir(&carrier, 0o755) {
            Err(error) if error.errno() == Errno::EXIST => Ok(()),
            made => made,
        }
    }

    /// As [`LoopbackBucket::remove_dir`](crate::LoopbackBucket::remove_dir).
    ///
    /// # Errors
    /// As there.
    pub fn remove_dir(&self, path: &BucketPath) -> FsResult<()> {
        let stored = self.stored_path(path)?;
        self.fs.recognize_path(path);
        match self.inner().remove_dir(&stored) {
            Err(error) if error.errno() == Errno::NOTEMPTY => {
                let (dir, _) = self.inner().find(&stored)?;
                self.fs.set_strays_aside(dir.ino)?;
                self.inner().remove_dir(&stored)?;
            }
            removed => removed?,
        }
        self.tidy(&stored);
        Ok(())
    }

    /// As [`LoopbackBucket::rename`](crate::LoopbackBucket::rename).
    ///
    /// # Errors
    /// As there.
    pub fn rename(&self, from: &BucketPath, to: &BucketPath) -> FsResult<()> {
        self.fs.recognize_path(from);
        self.fs.recognize_path(to);
        let (from, to) = (self.stored_path(from)?, self.stored_path(to)?);
        self.make_carrier(&to)?;
        self.inner().rename(&from, &to).inspect_err(|_| self.tidy(&to))?;
        self.tidy(&from);
        Ok(())
    }

    /// `found` as its owner sees it; `None` for what is not the bucket's.
    fn opened(&self, path: BucketPath, found: Found) -> Found {
        let size = match (found.kind, &found.target) {
            (FoundKind::File, _) => opened_size(found.size).unwrap_or(found.size),
            _ => found.size,
        };
        let target = found.target.map(|target| self.keys.opened_target(&target).unwrap_or(target));
        let size = target.as_ref().map_or(size, |target| target.len() as u64);
        Found { path, size, target, ..found }
    }

    /// As [`LoopbackBucket::list`](crate::LoopbackBucket::list).
    ///
    /// # Errors
    /// As there.
    pub fn list(&self, path: &BucketPath) -> FsResult<Vec<Found>> {
        let mut listed = Vec::new();
        for found in self.inner().list(&self.stored_path(path)?)? {
            let Some((_, name)) = found.path.split_last() else { continue };
            if is_carrier(name.as_bytes()) {
                for found in self.inner().list(&found.path)? {
                    let Some((_, rest)) = found.path.split_last() else { continue };
                    if let Ok(name) = self.keys.open_long_name(name.as_bytes(), rest.as_bytes()) {
                        listed.push(self.opened(path.join(OsStr::from_bytes(&name))?, found));
                    }
                }
            } else if let Ok(name) = self.keys.open_name(name.as_bytes()) {
                listed.push(self.opened(path.join(OsStr::from_bytes(&name))?, found));
            }
        }
        listed.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(listed)
    }

    /// As [`LoopbackBucket::inspect`](crate::LoopbackBucket::inspect).
    ///
    /// # Errors
    /// As there.
    pub fn inspect(&self, path: &BucketPath) -> FsResult<Option<Found>> {
        match self.inner().inspect(&self.stored_path(path)?)? {
            Some(found) => Ok(Some(self.opened(path.clone(), found))),
            None => Ok(self.stray_at(path)?.map(|stray| Found { path: path.clone(), ..stray })),
        }
    }

    /// As [`LoopbackBucket::open_verified`](crate::LoopbackBucket::open_verified): `size` and `expected` are those of the stored
    /// file. What is read is its content.
    ///
    /// # Errors
    /// As there.
    pub fn open_verified(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        let stored = self.inner().open_verified(&self.stored_path(path)?, size, expected)?;
        stored.opened(&self.keys)
    }

    /// As [`LoopbackBucket::check_content`](crate::LoopbackBucket::check_content), of the stored file.
    ///
    /// # Errors
    /// As there.
    pub fn check_content(&self, path: &BucketPath, expected: &[u8; 32]) -> FsResult<ContentCheck> {
        self.inner().check_content(&self.stored_path(path)?, expected)
    }
}
