//! Lets a command see what programs have just done. It waits only for the paths and the level that it needs.

use super::OpenBuckets;
use crate::chain::{has_pending, has_pending_snapshot};
use std::time::{Duration, Instant};
use wizefs_api::error::{Error, Result};
use wizefs_api::name::BucketName;
use wizefs_api::warning::{self, Warning};
use wizefs_fs::{BucketPath, Delay, Level, Waited};

/// How long a query waits for changes that are queued.
const PATIENCE: Duration = Duration::from_secs(5);

/// The warning for a query that goes on without the newest changes. It names no bucket, because the client may not see all.
#[must_use]
#[derive(Debug)]
pub struct Behind(pub Option<Warning>);

impl OpenBuckets {
    /// Wait briefly for the queued changes of a path, or of all buckets.
    pub fn wait_for_queued(&self, scope: Option<(&BucketName, &BucketPath)>) -> Behind {
        let level = Level::Queued(Instant::now() + PATIENCE);
        let root = BucketPath::ROOT;
        let mut delay: Option<Delay> = None;

        for bucket in self.open_buckets().iter().filter(|bucket| scope.is_none_or(|(name, _)| *name == bucket.name)) {
            // A bucket that is being opened or closed has no programs, and a path that cannot be stored has no changes.
            let waited = bucket.fs_at_once().map(|fs| fs.wait_for(scope.map_or(&root, |(_, path)| path), level));
            if let Some(Ok(Waited::Behind(why))) = waited {
                delay = Some(why);
            }
        }

        Behind(delay.map(|delay| {
            let why = match delay {
                Delay::LargeFile => "a large file is being hashed",
                Delay::Ledger => "the ledger accepts no changes",
                _ => "programs are changing many files",
            };
            warning::behind(&why)
        }))
    }

    /// Make the last changes at or below a path final, or else durable. The bucket may be locked or have lost its backing, because
    /// its past does not need that.
    pub(crate) fn make_final(&self, name: &BucketName, scope: &BucketPath, level: Level) -> Result<()> {
        if let Err(error) =
            self.bucket(name).and_then(|bucket| bucket.fs()?.wait_for(scope, level).map_err(Error::from))
        {
            tracing::debug!(bucket = %name, %error, "nothing is recorded before its past is read");
        }
        match self.ledger.bucket_named(name.as_str())? {
            Some(bucket) if has_pending(&self.ledger, &bucket.id) || has_pending_snapshot(&self.ledger, &bucket.id) => {
                self.chain.seal_unless_stalled()
            }
            _ => Ok(()),
        }
    }

    /// Wait for the saves at or below a path. One may have replaced what is about to be erased, or have the same content. A failure
    /// is only a warning, because an erasure must work on a full disk.
    pub fn wait_before_erasure(&self, name: &BucketName, scope: &BucketPath) -> Behind {
        let Some(bucket) = self.open_buckets().into_iter().find(|bucket| bucket.name == *name) else {
            return Behind(None);
        };
        let waited = bucket.fs().and_then(|fs| {
            // A content must not arrive after its erasure.
            fs.finish_copies();
            fs.wait_for(scope, Level::Saves).map_err(Error::from)
        });
        Behind(waited.err().map(|error| warning::saves_not_recorded(&error)))
    }
}

/// Make the present state of a whole bucket final.
pub fn record(buckets: &OpenBuckets, name: &BucketName) -> Result<()> {
    buckets.make_final(name, &BucketPath::ROOT, Level::Snapshot)
}
