//! Removes the buckets that were deleted on other machines. A former home first stores what only it may have.

use super::Copies;
use super::former_home::{blake3_of, walk};
use crate::api;
use crate::error::Result;
use crate::name::{BucketKind, BucketName};
use crate::node::buckets::conf::bucket_id;
use crate::node::errors;
use crate::node::versions::Versions;
use std::collections::HashSet;
use std::ops::ControlFlow;
use wizefs_fs::sealed::KEY_FILE;
use wizefs_fs::{BucketPath, Found, FoundKind};
use wizefs_ledger::{Bucket, BucketId, Content, FileOp, History, Order};

/// The buckets on the chain, and those on this machine.
pub(super) type Inventory = (Vec<BucketId>, Vec<BucketName>);

impl Copies<'_> {
    /// Remove the buckets that were deleted at their homes. `on_chain` are the others. Returns whether none is left. Nothing is read
    /// unless a bucket has come or gone, because this runs after each block.
    pub(super) fn drop_deleted(&self, on_chain: &[Bucket]) -> Result<bool> {
        let inventory: Inventory = (on_chain.iter().map(|bucket| bucket.id).collect(), self.node.bucket_names());
        if *self.state.without_deleted.lock() == inventory {
            return Ok(true);
        }
        let mut is_done = true;
        for name in &inventory.1 {
            let Ok(id) = self.node.conf(name).and_then(|conf| bucket_id(&conf)) else { continue };
            let known = self.node.ledger.bucket(&id).map_err(errors::ledger)?;
            let is_gone = |known: &Bucket| known.record.closed && known.record.owner != *self.node.wallet.public();
            if let Some(bucket) = known.filter(is_gone) {
                is_done &= self.note_outcome(&bucket, self.drop_copy(name, &bucket).map(|()| true));
            }
        }
        if is_done {
            *self.state.without_deleted.lock() = inventory;
        }
        Ok(is_done)
    }

    fn drop_copy(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        let conf = self.node.conf(name)?;
        let is_left_alone = conf.adopted && conf.kind()? == BucketKind::Loopback;
        if !is_left_alone && (self.was_home(&bucket.id)? || !self.is_copy(&bucket.id)?) {
            self.keep_uncopied(name, bucket)?;
        }
        let _one_at_a_time = self.node.lifecycle.lock();
        if self.node.mount_state(name).0 != api::MountState::Unmounted {
            self.node.unmount_now(name, true)?;
        }
        self.node.remove_bucket(name, &bucket.id, || Ok(()))?;
        self.state.problems.lock().remove(&bucket.id);
        Versions::of(self.node).changed(&bucket.id);
        tracing::info!(bucket = %name, "deleted, because its home deleted it");
        Ok(())
    }

    /// Store the files of a deleted bucket in a separate one, except those that another machine is known to have had.
    fn keep_uncopied(&self, name: &BucketName, bucket: &Bucket) -> Result<()> {
        self.end_changes(name, bucket)?;
        let copied = self.copied_contents(&bucket.id)?;
        let open = self.node.stored_bucket(name)?;
        let fs = open.fs()?.stored();
        let (mut own, mut key_file) = (Vec::new(), None);
        walk(&fs, &BucketPath::default(), &mut |found: Found| {
            let blake3 = match &found.target {
                Some(target) => blake3::hash(target).into(),
                None if found.kind == FoundKind::File => blake3_of(&fs, &found.path)?,
                None => return Ok(()),
            };
            if !copied.contains(&blake3) {
                own.push(found);
            } else if found.path.as_bytes() == KEY_FILE.as_bytes() {
                key_file = Some(found);
            }
            Ok(())
        })?;
        if !own.is_empty() {
            // Nobody could read encrypted files without it.
            own.extend(key_file);
        }
        self.store_own(name, bucket, &fs, &own.iter().collect::<Vec<_>>())
    }

    /// Get the BLAKE3 of each content and link target that was recorded before another machine last had all files.
    fn copied_contents(&self, id: &BucketId) -> Result<HashSet<[u8; 32]>> {
        let (end, mut contents) = (self.known_copied(id)?, HashSet::new());
        let visited = self.node.ledger.visit_history(&History::Bucket(*id), Order::OldestFirst, None, &mut |logged| {
            let Some(logged) = logged else { return ControlFlow::Continue(()) };
            if logged.index.is_none_or(|index| index >= end) {
                return ControlFlow::Break(());
            }
            let op = logged.transaction.as_ref().and_then(|tx| tx.file()).map(|file| &file.op);
            if let Some(FileOp::Put(put) | FileOp::Accept(put)) = op {
                contents.extend(match &put.content {
                    Content::File { hashes, .. } => hashes.map(|hashes| hashes.blake3),
                    Content::Symlink { target } => Some(blake3::hash(target).into()),
                });
            }
            ControlFlow::Continue(())
        });
        visited.map_err(errors::ledger).map(|()| contents)
    }
}
