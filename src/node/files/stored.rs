//! The files of a bucket as they are stored, which is how the ledger has them. Those of an encrypted bucket need no key.

use crate::error::Result;
use crate::name::BucketName;
use crate::node::{Node, OpenBucket};
use crate::peer::Wanted;
use std::path::PathBuf;
use std::sync::Arc;
use wizefs_fs::sealed::open_stored;
use wizefs_fs::{AnyBucket, BucketPath, FsError, Verified};
use wizefs_ledger::{Bucket, BucketKind};

pub(in crate::node) enum StoredFiles {
    /// The bucket stays open while this lives, but it can be mounted and unmounted.
    Open {
        fs: AnyBucket,
        _bucket: Arc<OpenBucket>,
    },
    Locked {
        backing: PathBuf,
        state: PathBuf,
    },
}

impl StoredFiles {
    /// # Errors
    /// The bucket is not here, or cannot be opened.
    pub(in crate::node) fn of(node: &Node, bucket: &Bucket) -> Result<StoredFiles> {
        let name = BucketName::new(bucket.record.name.as_str())?;
        let open = match bucket.record.kind {
            BucketKind::Sealed => node.open_bucket(&bucket.id),
            _ => Some(node.bucket(&name)?),
        };
        let Some(open) = open else {
            let backing = node.conf(&name)?.originpath;
            return Ok(StoredFiles::Locked { backing, state: node.registry.lock().state_dir(&name) });
        };
        let fs = open.fs()?.stored();
        Ok(StoredFiles::Open { fs, _bucket: open })
    }

    /// Open the wanted content at a path. The file may have grown since it had that content.
    pub(in crate::node) fn open(&self, path: &BucketPath, wanted: Wanted) -> Result<Verified, FsError> {
        match self {
            StoredFiles::Open { fs, .. } => fs.open_beginning(path, wanted.size, &wanted.blake3),
            StoredFiles::Locked { backing, state } => open_stored(backing, state, path, wanted.size, &wanted.blake3),
        }
    }

    /// Whether a change at a path is about to be recorded.
    pub(in crate::node) fn is_changing(&self, path: &BucketPath) -> bool {
        matches!(self, StoredFiles::Open { fs, .. } if fs.is_pending(path) || fs.is_undelivered(path))
    }
}
