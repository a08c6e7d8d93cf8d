//! Brings the data of a bucket to the disk before its block is sealed, and ends its intents afterwards.

use super::OpenBuckets;
use crate::chain::sealer::BlockSubscriber;
use std::fs::File;
use std::io::ErrorKind;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::BucketId;

impl BlockSubscriber for OpenBuckets {
    fn before_seal(&self, bucket: &BucketId) -> Result<()> {
        persist(self, bucket)?;
        self.repositories.persist(bucket);
        Ok(())
    }

    fn after_seal(&self, changes: &[(BucketId, u64)]) {
        for (id, last) in changes {
            self.repositories.changed(id);
            if let Some(bucket) = self.open_bucket(id)
                && let Some(fs) = bucket.fs_at_once()
            {
                fs.retire(*last);
            }
        }
    }
}

/// Make the data and names of a bucket durable. A bucket that is being opened is synced through the path of its backing, because
/// its recovery already reports changes and may wait for the sealer. If the backing is gone, for example with an unplugged disk,
/// there is nothing to sync, and the changes of other buckets are sealed anyway.
fn persist(buckets: &OpenBuckets, id: &BucketId) -> Result<()> {
    if let Some(bucket) = buckets.open_bucket(id) {
        // The path of a folder that is mounted over itself leads to this node.
        let mounted = bucket.mount.lock().as_ref().map(|mounted| mounted.file_system());
        if let Some(fs) = mounted {
            return Ok(fs.persist()?);
        }
        if let Some(fs) = bucket.fs_at_once() {
            return Ok(fs.persist()?);
        }
    }
    let Some(backing) = buckets.catalog.backing_of(id)? else { return Ok(()) };
    let synced = File::open(&backing).and_then(|folder| Ok(rustix::fs::syncfs(folder)?));
    if let Err(e) = &synced
        && matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
    {
        tracing::warn!(backing = %backing.display(), "sealed without syncing a bucket, because its backing is gone");
        return Ok(());
    }
    synced.map_err(|e| Error::io(Kind::Failed, format!("cannot sync {}", backing.display()), &e))
}
