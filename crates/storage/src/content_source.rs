//! What the storage needs from other machines: contents, and copies that follow the chain.

use std::io::Read;
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_ledger::{Bucket, BucketId, TreePath, TxId};
use wizefs_peer::Wanted;
use wizefs_peer::copying::Item;

/// Gets contents that this machine lacks from the others. A node has the `Downloads` of `wizefs-replication`.
pub trait ContentSource: Send + Sync {
    /// Fetch a version that somebody wants to read into the packs. Returns false if no machine that is on keeps it. A failed
    /// transfer is an error.
    fn fetch_version(&self, id: &BucketId, item: Item) -> Result<bool>;

    /// Fetch a content that was at a path once. Parts that the file there still has are not sent. The caller compares the result
    /// with its hash.
    fn fetch_replaced(&self, bucket: &Bucket, path: &TreePath, wanted: Wanted) -> Result<Box<dyn Read>>;

    /// Whether the content of this put was erased, so that it must not be fetched.
    fn is_erased(&self, bucket: &Bucket, put: &TxId) -> Result<bool>;

    fn is_home_reachable(&self, bucket: &Bucket) -> bool;

    /// Fail if the home of a bucket cannot be asked now, although it may have been heard a moment ago.
    fn expect_answer_of_home(&self, bucket: &Bucket) -> Result<()>;
}

/// Says how far the files on this machine have followed the chain. A node has the `LocalCopies` of `wizefs-replication`.
pub trait CopyProgress: Send + Sync {
    /// The position in the log up to which this node has all files of a bucket. `None` while some are missing.
    fn copied(&self, bucket: &BucketId) -> Result<Option<u64>>;

    /// Wait until a bucket can be changed, if this node is its home. If that takes too long, the change itself is refused.
    fn wait_until_writable(&self, name: &BucketName) -> Result<()>;

    /// Wait for the copy of another node's bucket before it is mounted. If the copy makes no progress, the mount shows
    /// the files that are here.
    fn expect_copy(&self, name: &BucketName) -> Result<()>;
}
