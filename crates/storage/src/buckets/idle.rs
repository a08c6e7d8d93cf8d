//! Closes buckets that nobody uses. An open one has threads and descriptors, and keeps the owner of an adopted folder from removing
//! its disk. A closed bucket is opened again when it is needed.

use super::OpenBuckets;
use super::identity::Backing;
use super::open_bucket::OpenBucket;
use crate::snapshots::Snapshots;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use wizefs_api::MountState;
use wizefs_api::error::Result;
use wizefs_api::name::{BucketKind, BucketName};
use wizefs_fs::AnyBucket;

/// An adopted folder is closed if it was not used during this many checks of the mounts. Reopening it for each request of a
/// client would cost more than keeping it open.
const LOOKS: u32 = 5;
/// Of the other buckets that are not mounted, this many stay open: those that were used last.
const KEPT: usize = 6;
/// The rest are closed after this many checks.
const LOOKS_OF_REST: u32 = 3;

impl OpenBucket {
    /// Note that the bucket is in use.
    pub(crate) fn is_used(&self) {
        self.unused.store(0, Ordering::Relaxed);
    }

    pub(crate) fn is_archive(&self) -> bool {
        matches!(self.fs_at_once().as_deref(), Some(AnyBucket::Lz(_) | AnyBucket::Zip(_)))
    }

    fn is_adopted_folder(&self) -> bool {
        self.adopted && matches!(self.fs_at_once().as_deref(), Some(AnyBucket::Loopback(_)))
    }
}

impl OpenBuckets {
    /// Close the buckets that have not been used for a while.
    pub(crate) fn let_unused_go(&self) {
        let mut unmounted = Vec::new();
        for bucket in self.open_buckets() {
            if bucket.mount.try_lock().is_some_and(|mount| mount.is_none())
                && !bucket.has_ended_mount.load(Ordering::Acquire)
            {
                let looks = bucket.unused.fetch_add(1, Ordering::Relaxed).saturating_add(1);
                unmounted.push((looks, bucket.is_adopted_folder(), bucket.name.clone()));
            }
        }
        unmounted.sort();
        for (rank, (looks, is_adopted_folder, name)) in unmounted.into_iter().enumerate() {
            if (is_adopted_folder && looks >= LOOKS) || (rank >= KEPT && looks >= LOOKS_OF_REST) {
                let Some(one_at_a_time) = self.catalog.lifecycle.try_lock() else { return };
                self.close_idle(&name);
                parking_lot::MutexGuard::unlock_fair(one_at_a_time);
            }
        }
    }

    /// Close a bucket at once if it adopted a folder. For a caller that holds the lifecycle lock.
    pub(crate) fn let_go(&self, name: &BucketName) {
        let open = self.open.lock().get(name).cloned();
        if open.is_some_and(|bucket| bucket.is_adopted_folder()) {
            self.close_idle(name);
        }
    }

    /// Whether a bucket is closed, and opening it would find nothing to record.
    pub(crate) fn is_closed_cleanly(&self, name: &BucketName) -> Result<bool> {
        if self.open.lock().contains_key(name) {
            return Ok(false);
        }
        let conf = self.catalog.conf(name)?;
        Ok(conf.kind()? == BucketKind::Loopback
            && Backing::of(self, &conf).require().is_ok()
            && !self.has_unrecorded(name)?)
    }

    /// Close a bucket, unless it is mounted, in use, or has changes that are not final. For a caller that holds the lifecycle lock.
    fn close_idle(&self, name: &BucketName) {
        if self.mount_state(name).0 != MountState::Unmounted || self.has_detached_mount(name) {
            return;
        }
        let Some(bucket) = self.open.lock().get(name).cloned() else { return };
        // Each use from now on resets this. If the bucket stays open, the next check tries again.
        bucket.unused.fetch_max(LOOKS, Ordering::Relaxed);
        // Everybody who uses the bucket holds a reference to it, as do the table and this function.
        let is_unused = || Arc::strong_count(&bucket) == 2 && bucket.unused.load(Ordering::Relaxed) >= LOOKS;
        if !is_unused() || !self.is_all_durable(&bucket) {
            return;
        }
        // A closed bucket has no timer. After an error, the next sync takes the snapshot.
        if Snapshots::of(&self.ledger, &bucket.id).are_behind(&self.repositories).unwrap_or(false) {
            drop(bucket.fs.read().snapshot());
        }
        // Held until the bucket is closed. Otherwise another request could open it a second time.
        let _opened_by_nobody = self.opening.lock();
        let mut open = self.open.lock();
        if !is_unused() || !open.get(name).is_some_and(|known| Arc::ptr_eq(known, &bucket)) {
            return;
        }
        open.remove(name);
        drop(open);
        let closed = bucket.fs.read().close();
        bucket.closed.store(true, Ordering::Release);
        match closed {
            Ok(()) => tracing::debug!(bucket = %name, "let go"),
            // The next opening recovers the rest, as after a crash.
            Err(error) => tracing::warn!(bucket = %name, %error, "closed before all changes were recorded"),
        }
    }

    /// Closing ends the intents of a bucket, so the changes that they describe must be final and on the disk before.
    fn is_all_durable(&self, bucket: &OpenBucket) -> bool {
        let Some(fs) = bucket.fs_at_once().filter(|fs| fs.is_idle()) else { return false };
        let is_pending = self.ledger.pending_changes(u64::MAX).iter().any(|(id, _)| *id == bucket.id);
        let failed = |error: &wizefs_fs::FsError| tracing::debug!(bucket = %bucket.name, %error, "stays open");
        !is_pending && fs.persist().inspect_err(failed).is_ok()
    }
}
