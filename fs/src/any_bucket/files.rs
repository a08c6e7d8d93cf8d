//! Reads and changes the files of a bucket of any kind.

use super::AnyBucket;
use crate::bucket::{Found, Stored};
use crate::change::Cause;
use crate::error::{FsError, FsResult};
use crate::listing::Part;
use crate::path::BucketPath;
use crate::verified::Verified;
#[cfg(doc)]
use crate::{bucket::LoopbackBucket, zip::ZipBucket};
use rustix::io::Errno;
use std::fs::File;
use std::io::Read;

fn read_only<T>() -> FsResult<T> {
    Err(FsError::os("a zip bucket is read-only", Errno::OPNOTSUPP))
}

impl AnyBucket {
    /// As [`LoopbackBucket::put`].
    ///
    /// # Errors
    /// The same errors.
    pub fn put(
        &self,
        path: &BucketPath,
        mode: Option<u32>,
        mtime_ns: Option<i64>,
        data: &mut dyn Read,
    ) -> FsResult<Stored> {
        match self {
            Self::Loopback(bucket) => bucket.put(path, mode, mtime_ns, data),
            Self::Zip(_) => read_only(),
            Self::Lz(bucket) => bucket.put(path, mode, mtime_ns, data),
            Self::Sealed(bucket) => bucket.put(path, mode, mtime_ns, data),
        }
    }

    /// As [`LoopbackBucket::settle`].
    ///
    /// # Errors
    /// The same errors.
    pub fn settle(&self, path: &BucketPath) -> FsResult<Stored> {
        match self {
            Self::Loopback(bucket) => bucket.settle(path),
            Self::Zip(_) => read_only(),
            Self::Lz(bucket) => bucket.settle(path),
            Self::Sealed(bucket) => bucket.settle(path),
        }
    }

    /// As [`LoopbackBucket::remove`].
    ///
    /// # Errors
    /// The same errors.
    pub fn remove(&self, path: &BucketPath) -> FsResult<u64> {
        match self {
            Self::Loopback(bucket) => bucket.remove(path),
            Self::Zip(_) => read_only(),
            Self::Lz(bucket) => bucket.remove(path),
            Self::Sealed(bucket) => bucket.remove(path),
        }
    }

    /// As [`LoopbackBucket::accept`].
    ///
    /// # Errors
    /// The same errors.
    pub fn accept(&self, path: &BucketPath) -> FsResult<u64> {
        match self {
            Self::Loopback(bucket) => bucket.accept(path, Cause::Put),
            Self::Zip(_) => read_only(),
            Self::Lz(bucket) => bucket.accept(path, Cause::Put),
            Self::Sealed(bucket) => bucket.accept(path).map(|(number, _)| number),
        }
    }

    /// As [`AnyBucket::accept`], and a removal or a directory gets the cause `foreign`. So the history marks all that is accepted.
    /// This is for many paths at once, so it refuses an encrypted file that would lose content.
    ///
    /// # Errors
    /// The same errors.
    pub fn accept_as_foreign(&self, path: &BucketPath) -> FsResult<u64> {
        match self {
            Self::Loopback(bucket) => bucket.accept(path, Cause::Foreign),
            Self::Lz(bucket) => bucket.accept(path, Cause::Foreign),
            Self::Sealed(bucket) => bucket.accept_as_foreign(path),
            Self::Zip(_) => read_only(),
        }
    }

    /// As [`LoopbackBucket::make_dir`].
    ///
    /// # Errors
    /// The same errors.
    pub fn make_dir(&self, path: &BucketPath, mode: u32) -> FsResult<()> {
        match self {
            Self::Loopback(bucket) => bucket.make_dir(path, mode),
            Self::Zip(_) => read_only(),
            Self::Lz(bucket) => bucket.make_dir(path, mode),
            Self::Sealed(bucket) => bucket.make_dir(path, mode),
        }
    }

    /// As [`LoopbackBucket::remove_dir`].
    ///
    /// # Errors
    /// The same errors.
    pub fn remove_dir(&self, path: &BucketPath) -> FsResult<()> {
        match self {
            Self::Loopback(bucket) => bucket.remove_dir(path),
            Self::Zip(_) => read_only(),
            Self::Lz(bucket) => bucket.remove_dir(path),
            Self::Sealed(bucket) => bucket.remove_dir(path),
        }
    }

    /// As [`LoopbackBucket::rename`].
    ///
    /// # Errors
    /// The same errors.
    pub fn rename(&self, from: &BucketPath, to: &BucketPath) -> FsResult<()> {
        match self {
            Self::Loopback(bucket) => bucket.rename(from, to),
            Self::Zip(_) => read_only(),
            Self::Lz(bucket) => bucket.rename(from, to),
            Self::Sealed(bucket) => bucket.rename(from, to),
        }
    }

    /// As [`LoopbackBucket::list`].
    ///
    /// # Errors
    /// The same errors.
    pub fn list(&self, path: &BucketPath) -> FsResult<Vec<Found>> {
        match self {
            Self::Loopback(bucket) => bucket.list(path),
            Self::Zip(bucket) => bucket.list(path),
            Self::Lz(bucket) => bucket.list(path),
            Self::Sealed(bucket) => bucket.list(path),
        }
    }

    /// As [`LoopbackBucket::list_part`].
    ///
    /// # Errors
    /// The same errors.
    pub fn list_part(&self, path: &BucketPath, part: &Part<'_>) -> FsResult<(Vec<Found>, usize)> {
        match self {
            Self::Loopback(bucket) => bucket.list_part(path, part),
            Self::Zip(bucket) => {
                Ok(part.of(bucket.list(path)?, |found| found.path.components().last().unwrap_or_default()))
            }
            Self::Lz(bucket) => bucket.list_part(path, part),
            // Its stored names have another order.
            Self::Sealed(bucket) => {
                Ok(part.of(bucket.list(path)?, |found| found.path.components().last().unwrap_or_default()))
            }
        }
    }

    /// As [`LoopbackBucket::inspect`].
    ///
    /// # Errors
    /// The same errors.
    pub fn inspect(&self, path: &BucketPath) -> FsResult<Option<Found>> {
        match self {
            Self::Loopback(bucket) => bucket.inspect(path),
            Self::Zip(bucket) => bucket.inspect(path),
            Self::Lz(bucket) => bucket.inspect(path),
            Self::Sealed(bucket) => bucket.inspect(path),
        }
    }

    /// As [`LoopbackBucket::open_file`] and [`ZipBucket::open_file`].
    ///
    /// # Errors
    /// The same errors.
    pub fn open_file(&self, path: &BucketPath) -> FsResult<File> {
        match self {
            Self::Loopback(bucket) => bucket.open_file(path),
            Self::Zip(bucket) => bucket.open_file(path),
            Self::Lz(bucket) => bucket.open_file(path),
            Self::Sealed(_) => Err(FsError::os("an encrypted file has no content on the disk", Errno::OPNOTSUPP)),
        }
    }

    /// As [`LoopbackBucket::open_settled`]; `None` for archives, because unpacking takes time.
    ///
    /// # Errors
    /// The same errors.
    pub fn open_settled(&self, path: &BucketPath, most: u64) -> FsResult<Option<File>> {
        match self {
            Self::Loopback(bucket) => bucket.open_settled(path, most),
            Self::Zip(_) | Self::Lz(_) | Self::Sealed(_) => Ok(None),
        }
    }

    /// As [`LoopbackBucket::open_verified`].
    ///
    /// # Errors
    /// The same errors.
    pub fn open_verified(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        match self {
            Self::Loopback(bucket) => bucket.open_verified(path, size, expected),
            Self::Zip(bucket) => bucket.open_verified(path, size, expected),
            Self::Lz(bucket) => bucket.open_verified(path, size, expected),
            Self::Sealed(bucket) => bucket.open_verified(path, size, expected),
        }
    }

    /// As [`AnyBucket::open_verified`], but a member of an archive is unpacked only as far as it is read.
    ///
    /// # Errors
    /// The same errors.
    pub fn open_for_parts(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        match self {
            Self::Loopback(bucket) => bucket.open_verified(path, size, expected),
            Self::Zip(bucket) => bucket.open_for_parts(path, size, expected),
            Self::Lz(bucket) => bucket.open_for_parts(path, size, expected),
            Self::Sealed(bucket) => bucket.open_verified(path, size, expected),
        }
    }

    /// As [`AnyBucket::open_for_parts`] of the [stored](AnyBucket::stored) files, but the file may have grown since it had this
    /// content. Of an encrypted file, only recent contents can be opened after it has grown.
    ///
    /// # Errors
    /// The same errors.
    pub fn open_beginning(&self, path: &BucketPath, size: u64, expected: &[u8; 32]) -> FsResult<Verified> {
        match self {
            Self::Loopback(bucket) => bucket.open_beginning(path, size, expected),
            Self::Zip(bucket) => bucket.open_for_parts(path, size, expected),
            Self::Lz(bucket) => bucket.open_beginning(path, size, expected),
            Self::Sealed(bucket) => bucket.inner().open_beginning(path, size, expected),
        }
    }
}
