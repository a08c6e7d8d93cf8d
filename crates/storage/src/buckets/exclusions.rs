//! Reads the exclusions of a bucket with its keys, and gives them to its recorder.

use super::OpenBuckets;
use super::open_bucket::OpenBucket;
use crate::exclusions::Exclusions;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_ledger::BucketId;

impl Exclusions {
    /// With the keys of the bucket, if it is unlocked.
    pub fn of(buckets: &OpenBuckets, id: &BucketId) -> Result<Exclusions> {
        Exclusions::read(&buckets.ledger, id, || {
            let bucket = buckets.ledger.bucket(id)?;
            let name = bucket.map(|bucket| BucketName::new(bucket.record.name.as_str())).transpose()?;
            // A bucket that was just locked has its keys until it is closed.
            let last_keys = buckets.open_bucket(id).and_then(|bucket| bucket.keys.clone());
            match name.filter(|_| last_keys.is_none()).map(|name| super::encryption::keys_of(buckets, &name, id)) {
                Some(Err(Error { kind: Kind::Passphrase, .. })) | None => Ok(last_keys),
                Some(keys) => keys,
            }
        })
    }

    /// Tell the recorder of a bucket. One that is being opened asks for itself.
    pub(crate) fn apply_to(&self, bucket: &OpenBucket) {
        if let Some(fs) = bucket.fs_at_once() {
            self.apply(&fs);
        }
    }
}
