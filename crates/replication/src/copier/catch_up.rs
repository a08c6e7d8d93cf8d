//! Buckets of this node that are behind the chain, because they were just handed over to it, or because its root was set back.
//!
//! Such a bucket is treated as a copy until it has all files that the other nodes can send. Only then can it be changed.

use super::{Copier, mirror};
use wizefs_api::error::Result;
use wizefs_api::name::BucketName;
use wizefs_datadir::root::rows::{Base, bucket_key};
use wizefs_ledger::{Bucket, BucketId};
use wizefs_storage::buckets::follower;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::snapshots::Snapshots;

impl Copier {
    /// Fetch what a bucket of this node lacks, and then let it be changed. Returns whether that is done.
    pub(super) fn bring_up_to_date(&self, name: &BucketName, bucket: &Bucket) -> Result<bool> {
        let has_copies = !self.readers.holders(&self.ledger.nodes().unwrap_or_default(), bucket)?.is_empty();
        let has_joined_again = matches!(self.catalog.base(&bucket.id)?, Some(Base::Home(_) | Base::Copy));
        if !has_copies && !has_joined_again && self.catalog.was_home(&bucket.id)? {
            // A file that was renamed later exists only here, so nothing else may be removed.
            self.remove_erased_files(name, bucket)?;
            let warning = format!(
                "{name} is older than the ledger, and no other machine has its newer files: wizefs verify {name} names them"
            );
            tracing::warn!("{warning}");
            self.buckets.report_recovery(name, &warning)?;
            self.local_copies.note_unchecked(&bucket.id)?;
            return self.mounts.switch_role(name, &|| self.end_copy(name, &bucket.id)).map(|()| true);
        }
        let mut is_whole = self.follow_home(name, bucket)?;
        if !is_whole {
            // The rest is given up only after a try for which its holders were there.
            if !self.has_all_holders(&bucket.id)? {
                return Ok(false);
            }
            is_whole = self.follow_home(name, bucket)?;
        }
        if self.runner.is_stopping() {
            return Ok(false);
        }

        let rolled_back = self.roll_back(name, bucket, true)?;
        if !rolled_back.is_empty() {
            self.buckets.note_warnings(name, rolled_back)?;
            is_whole = self.follow_home(name, bucket)?;
            if self.runner.is_stopping() {
                return Ok(false);
            }
            let left = if is_whole { Default::default() } else { self.holders.own_lacking(&bucket.id, true)? };
            self.left_lacking.lock().insert(bucket.id, left);
        }
        if self.restate_given_up(name, bucket)? {
            is_whole = self.follow_home(name, bucket)?;
        }
        self.buckets.note_warnings(name, self.give_final_rights(name, bucket, true)?)?;
        if !is_whole {
            self.local_copies.note_unchecked(&bucket.id)?;
            self.buckets.note_warnings(name, mirror::save_spare(self, name)?)?;
        }
        self.repositories.repeat_erasures(&bucket.id)?;
        self.repositories.adopt_home_settings(&bucket.id)?;
        self.mounts.switch_role(name, &|| self.end_copy(name, &bucket.id))?;
        self.downloads.fetching.lock().entry(bucket.id).or_insert(false);
        tracing::info!(bucket = %name, is_whole, "changed on this node from now on");
        Ok(true)
    }

    /// Whether all nodes are there from which files of a bucket can be expected. A former home may be gone for good.
    fn has_all_holders(&self, bucket: &BucketId) -> Result<bool> {
        self.agreement.have_newest()?;
        let reachable = self.agreement.reachable_others();
        let nodes = self.ledger.nodes().unwrap_or_default();
        let readers = self.readers.all(&nodes, &self.catalog.bucket_by_id(bucket)?.1)?;
        Ok(readers.iter().all(|node| reachable.contains(node)) || !self.catalog.was_set_back(bucket)?)
    }

    /// Delete the rows that only copies have. The numbers of changes continue from the last one on the chain.
    pub(super) fn end_copy(&self, name: &BucketName, bucket: &BucketId) -> Result<()> {
        let folder = self.catalog.registry.lock().state_dir(name);
        mirror::clean_up(&self.ledger, bucket, &folder)?;
        self.local_copies.problems.lock().remove(bucket);
        let last = self.last_number(bucket)?;
        let to_do = follower::all_to_do(&self.ledger, bucket, usize::MAX, |_| true)?;
        let mut rows = vec![(bucket_key(bucket, b'#', &[]), Some(last.to_be_bytes().to_vec()))];
        rows.extend(to_do.iter().map(|(path, _)| follower::done(bucket, path)));
        rows.extend(follower::rows_of_copy(bucket));
        rows.push((Base::key(bucket), None));
        Ok(self.ledger.write_local(&rows).and_then(|()| self.ledger.sync())?)
    }

    /// The number of the last final change in a bucket, or 0. If that change is erased, only a snapshot has it.
    pub(super) fn last_number(&self, bucket: &BucketId) -> Result<u64> {
        let of_snapshot = Snapshots::of(&self.ledger, bucket).last_number()?;
        let of_change = self.chain.last_change_in(bucket)?.map_or(0, |last| last.number);
        Ok(of_change.max(of_snapshot))
    }
}
