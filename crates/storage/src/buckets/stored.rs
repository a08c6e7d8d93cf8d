//! The files of a bucket as they are stored, which is how the ledger has them. Those of an encrypted bucket need no key.

use super::OpenBuckets;
use super::open_bucket::OpenBucket;
use crate::catalog::kept::KeptFolder;
use crate::chain::notary::Notary;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_fs::sealed::open_stored;
use wizefs_fs::{AnyBucket, BucketPath, FsError, Verified, ZipBucket, ZipOptions};
use wizefs_ledger::{Bucket, BucketId, BucketKind};
use wizefs_peer::Wanted;

#[derive(Clone)]
pub enum StoredFiles {
    /// The bucket stays open while this lives, but it can be mounted and unmounted.
    Open { fs: AnyBucket, _bucket: Arc<OpenBucket> },
    /// The folder of a bucket that is locked or deleted.
    Folder { backing: PathBuf, state: PathBuf },
    /// The archive of a deleted bucket.
    Archive(Arc<ZipBucket>),
}

impl StoredFiles {
    /// # Errors
    /// The bucket is not here, or cannot be opened.
    pub fn of(buckets: &OpenBuckets, bucket: &Bucket) -> Result<StoredFiles> {
        let name = BucketName::new(bucket.record.name.as_str())?;
        let open = match bucket.record.kind {
            BucketKind::Sealed => buckets.open_bucket(&bucket.id),
            _ => Some(buckets.bucket(&name)?),
        };
        let Some(open) = open else {
            let backing = buckets.catalog.conf(&name)?.originpath;
            return Ok(StoredFiles::Folder { backing, state: buckets.catalog.registry.lock().state_dir(&name) });
        };
        let fs = open.fs()?.stored();
        Ok(StoredFiles::Open { fs, _bucket: open })
    }

    /// The last files of a deleted bucket.
    ///
    /// # Errors
    /// Its folder is not kept, or its archive cannot be opened.
    pub(crate) fn of_deleted(buckets: &OpenBuckets, id: &BucketId) -> Result<StoredFiles> {
        let (conf, state) = (buckets.catalog.kept_conf(id)?, KeptFolder::of(&buckets.root, id).path);
        if conf.kind()? == wizefs_api::name::BucketKind::Loopback {
            return Ok(StoredFiles::Folder { backing: conf.originpath, state });
        }
        let table = Notary::own(Arc::clone(&buckets.ledger), *id)?;
        let options = ZipOptions { archive: conf.originpath, state, passphrase: None };
        let archive = ZipBucket::open(options, Arc::new(table))?;
        // That only ends the thread which records changes. The members can still be read.
        archive.close()?;
        Ok(StoredFiles::Archive(archive))
    }

    /// Open the wanted content at a path. The file may have grown since it had that content.
    pub fn open(&self, path: &BucketPath, wanted: Wanted) -> Result<Verified, FsError> {
        match self {
            StoredFiles::Open { fs, .. } => fs.open_beginning(path, wanted.size, &wanted.blake3),
            StoredFiles::Folder { backing, state } => open_stored(backing, state, path, wanted.size, &wanted.blake3),
            StoredFiles::Archive(archive) => archive.open_for_parts(path, wanted.size, &wanted.blake3),
        }
    }

    /// Whether a change at a path is about to be recorded.
    pub fn is_changing(&self, path: &BucketPath) -> bool {
        matches!(self, StoredFiles::Open { fs, .. } if fs.is_pending(path) || fs.is_undelivered(path))
    }
}
