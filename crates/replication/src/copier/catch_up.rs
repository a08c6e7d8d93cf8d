//! Buckets of this node that are behind the chain, because they were just handed over to it, or because its root was set back.
//!
//! Such a bucket is treated as a copy until it has all files that the other nodes can send. Only then can it be changed.

use super::{Copies, mirror, sink};
use crate::error::{Error, Kind, Result};
use crate::name::BucketName;
use crate::node::cluster::{Cluster, PATIENCE};
use crate::node::snapshots::Snapshots;
use crate::node::versions::Versions;
use crate::notary::bucket_key;
use crate::root::rows::Base;
use std::ops::ControlFlow;
use wizefs_ledger::{Bucket, BucketId, History, Order};

/// The last final change in a bucket.
pub(in crate::node) struct LastChange {
    /// Its number within the bucket.
    pub(in crate::node) number: u64,
    /// The height of its block.
    pub(in crate::node) block: u64,
}

impl Copies<'_> {
    /// Whether a bucket of this node must get files from the others before it is changed.
    pub(in crate::node) fn is_behind(&self, bucket: &BucketId) -> Result<bool> {
        Ok(self.is_copy(bucket)? || self.was_set_back(bucket)? || self.base(bucket)?.is_some())
    }

    /// Whether this is a restored home whose ledger is ahead of its files.
    pub(in crate::node) fn awaits_newer_files(&self, id: &BucketId) -> Result<bool> {
        let is_outdated = Cluster::of(self.node).has_outdated_files()? || self.was_set_back(id)?;
        Ok(is_outdated && !self.is_copy(id)?)
    }

    /// Refuse to judge the files of a restored home before it fetches the newer ones. Each of those would look like damage.
    pub(crate) fn expect_comparable(&self, name: &BucketName, id: &BucketId) -> Result<()> {
        if self.awaits_newer_files(id)? {
            let error = Error::new(Kind::Busy, format!("{name} is from a backup, and has not got its newer files yet"));
            return Err(error.hint("try again later; wizefs problems says what it waits for"));
        }
        Ok(())
    }

    fn was_set_back(&self, bucket: &BucketId) -> Result<bool> {
        // A node that is alone cannot have been set back without losing its history, too.
        let has_nodes = self.node.ledger.nodes().is_some();
        Ok(has_nodes && self.node.ledger.local(&sink::behind_row(bucket))?.is_some())
    }

    /// Whether this node numbers the changes of a bucket, or did so until another node became its home.
    pub(in crate::node) fn was_home(&self, bucket: &BucketId) -> Result<bool> {
        Ok(self.node.ledger.local(&bucket_key(bucket, b'#', &[]))?.is_some())
    }

    /// Wait until a bucket can be changed, if this node is its home. If that takes too long, the change itself is refused.
    pub(in crate::node) fn wait_until_writable(&self, name: &BucketName) -> Result<()> {
        if self.node.ledger.nodes().is_none() {
            return Ok(());
        }
        let is_ready = || {
            let bucket = self.node.ledger.bucket_named(name.as_str())?;
            let Some(own) = bucket.filter(|bucket| bucket.record.owner == *self.node.wallet.public()) else {
                return Ok(true);
            };
            Ok(!Cluster::of(self.node).links().is_set_back() && !self.is_behind(&own.id)?)
        };
        if !is_ready()? {
            self.wait_for_copying(PATIENCE, &is_ready)?;
            // The mount becomes writable under this lock.
            drop(self.node.lifecycle.lock());
        }
        Ok(())
    }

    /// Fetch what a bucket of this node lacks, and then let it be changed. Returns whether that is done.
    pub(super) fn bring_up_to_date(&self, name: &BucketName, bucket: &Bucket) -> Result<bool> {
        let has_copies = !self.holders(&self.node.ledger.nodes().unwrap_or_default(), bucket)?.is_empty();
        let has_joined_again = matches!(self.base(&bucket.id)?, Some(Base::Home(_) | Base::Copy));
        if !has_copies && !has_joined_again && self.was_home(&bucket.id)? {
            // A file that was renamed later exists only here, so nothing else may be removed.
            self.remove_erased_files(name, bucket)?;
            let warning = format!(
                "{name} is older than the ledger, and no other machine has its newer files: wizefs verify {name} names them"
            );
            tracing::warn!("{warning}");
            self.report_recovery(name, &warning)?;
            self.note_unchecked(&bucket.id)?;
            return self.node.switch_role(name, &|| self.end_copy(name, &bucket.id)).map(|()| true);
        }
        let mut is_whole = self.follow_home(name, bucket)?;
        if !is_whole {
            // The rest is given up only after a try for which its holders were there.
            if !self.has_all_holders(&bucket.id)? {
                return Ok(false);
            }
            is_whole = self.follow_home(name, bucket)?;
        }
        if self.node.is_stopping() {
            return Ok(false);
        }

        let rolled_back = self.roll_back(name, bucket, true)?;
        if !rolled_back.is_empty() {
            self.note_warnings(name, rolled_back)?;
            is_whole = self.follow_home(name, bucket)?;
            if self.node.is_stopping() {
                return Ok(false);
            }
            let left = if is_whole { Default::default() } else { self.own_lacking(&bucket.id, true)? };
            self.state.left_lacking.lock().insert(bucket.id, left);
        }
        if self.restate_given_up(name, bucket)? {
            is_whole = self.follow_home(name, bucket)?;
        }
        self.note_warnings(name, self.give_final_rights(name, bucket, true)?)?;
        if !is_whole {
            self.note_unchecked(&bucket.id)?;
            self.note_warnings(name, mirror::save_spare(self.node, name)?)?;
        }
        Versions::of(self.node).repeat_erasures(&bucket.id)?;
        Versions::of(self.node).adopt_home_settings(&bucket.id)?;
        self.node.switch_role(name, &|| self.end_copy(name, &bucket.id))?;
        self.state.fetching.lock().entry(bucket.id).or_insert(false);
        tracing::info!(bucket = %name, is_whole, "changed on this node from now on");
        Ok(true)
    }

    /// Whether all nodes are there from which files of a bucket can be expected. A former home may be gone for good.
    fn has_all_holders(&self, bucket: &BucketId) -> Result<bool> {
        Cluster::of(self.node).have_newest()?;
        let reachable = Cluster::of(self.node).reachable_others();
        let nodes = self.node.ledger.nodes().unwrap_or_default();
        let readers = super::Readers::of(self.node).all(&nodes, &self.bucket_by_id(bucket)?.1)?;
        Ok(readers.iter().all(|node| reachable.contains(node)) || !self.was_set_back(bucket)?)
    }

    /// Delete the rows that only copies have. The numbers of changes continue from the last one on the chain.
    pub(super) fn end_copy(&self, name: &BucketName, bucket: &BucketId) -> Result<()> {
        let folder = self.node.registry.lock().state_dir(name);
        mirror::clean_up(&self.node.ledger, bucket, &folder)?;
        self.state.problems.lock().remove(bucket);
        let last = self.last_number(bucket)?;
        let to_do = sink::all_to_do(&self.node.ledger, bucket, usize::MAX, |_| true)?;
        let mut rows = vec![(bucket_key(bucket, b'#', &[]), Some(last.to_be_bytes().to_vec()))];
        rows.extend(to_do.iter().map(|(path, _)| sink::done(bucket, path)));
        rows.extend(sink::rows_of_copy(bucket));
        rows.push((Base::key(bucket), None));
        Ok(self.node.ledger.write_local(&rows).and_then(|()| self.node.ledger.sync())?)
    }

    /// The number of the last final change in a bucket, or 0. If that change is erased, only a snapshot has it.
    pub(super) fn last_number(&self, bucket: &BucketId) -> Result<u64> {
        let of_snapshot = Snapshots::of(self.node, bucket).last_number()?;
        let of_change = self.last_change_in(bucket)?.map_or(0, |last| last.number);
        Ok(of_change.max(of_snapshot))
    }

    /// Get the last final change in a bucket.
    pub(in crate::node) fn last_change_in(&self, bucket: &BucketId) -> Result<Option<LastChange>> {
        let mut last = None;
        let visited =
            self.node.ledger.visit_history(&History::Bucket(*bucket), Order::NewestFirst, None, &mut |logged| {
                last = logged.as_ref().and_then(|logged| {
                    Some(LastChange { number: logged.transaction.as_ref()?.file()?.change, block: logged.block? })
                });
                if last.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
        visited.map_err(Error::from).map(|()| last)
    }
}
