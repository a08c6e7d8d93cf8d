//! Releases adopted folders that nobody uses, so that their owner can remove the disk.

use crate::api::MountState;
use crate::name::BucketName;
use crate::node::{Node, OpenBucket, errors};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use wizefs_fs::AnyBucket;

/// An adopted folder is closed if it was not used during this many checks of the mounts. Reopening it for each request of a
/// client would cost more than keeping it open.
const LOOKS: u32 = 5;

impl OpenBucket {
    /// Note that the bucket is in use.
    pub(in crate::node) fn is_used(&self) {
        self.unused.store(0, Ordering::Relaxed);
    }
}

impl Node {
    /// Close adopted folders that have not been used for a while. For a caller that holds the lifecycle lock.
    pub(in crate::node) fn let_unused_go(&self) {
        let unused = |bucket: &Arc<OpenBucket>| bucket.unused.fetch_add(1, Ordering::Relaxed) % LOOKS == LOOKS - 1;
        let names: Vec<_> = self.open_buckets().iter().filter(|one| unused(one)).map(|one| one.name.clone()).collect();
        names.iter().for_each(|name| self.let_go(name));
    }

    /// Close a bucket that adopted a folder, unless it is mounted, in use, or has changes that are not recorded. It is reopened
    /// when it is needed. For a caller that holds the lifecycle lock.
    pub(in crate::node) fn let_go(&self, name: &BucketName) {
        if self.mount_state(name).0 != MountState::Unmounted || self.refuse_while_detached(name).is_err() {
            return;
        }
        // Held until the bucket is closed. Otherwise another request could open it a second time.
        let _opened_by_nobody = self.opening.lock();
        let Some(bucket) = self.take_unused(name) else { return };
        // Closing ends the bucket's intents, so the changes that they describe must be final before.
        if let Err(error) = bucket.fs().and_then(|fs| fs.persist().map_err(errors::fs)).and_then(|()| self.seal()) {
            tracing::debug!(bucket = %name, %error, "stays open");
            self.open.lock().insert(name.clone(), bucket);
            return;
        }
        let closed = bucket.fs.read().close();
        bucket.closed.store(true, Ordering::Release);
        match closed {
            Ok(()) => tracing::debug!(bucket = %name, "let go"),
            // The next opening recovers the rest, as after a crash.
            Err(error) => tracing::warn!(bucket = %name, %error, "closed before all changes were recorded"),
        }
    }

    fn take_unused(&self, name: &BucketName) -> Option<Arc<OpenBucket>> {
        let mut open = self.open.lock();
        let bucket = open.get(name).filter(|bucket| bucket.adopted)?;
        // Everybody who uses the bucket holds a reference to it.
        let is_free = Arc::strong_count(bucket) == 1;
        // Archives stay open, because changes may still have to be written into them, and the open bucket reports their state.
        let is_at_rest = match bucket.fs_at_once().as_deref() {
            Some(AnyBucket::Loopback(bucket)) => bucket.unsettled() == 0,
            _ => false,
        };
        if is_free && is_at_rest {
            return open.remove(name);
        }
        // The next check tries again.
        bucket.unused.store(LOOKS - 1, Ordering::Relaxed);
        None
    }
}
