//! Excluded contents take no part in the work on the versions, unless they were kept before.

use super::Versions;
use super::job::{Job, Present};
use super::tally::{CLASSES, Unkept, Update};
use crate::repositories::unwatched;
use crate::version_rows;
use wizefs_api::VersionsMode;
use wizefs_api::error::Result;
use wizefs_ledger::{BucketId, Replaced};

impl Job<'_> {
    /// Whether a present content counts. One that was recorded before its exclusion may be kept as a repair copy.
    pub(super) fn counts_present(&self, present: &Present<'_>) -> Result<bool> {
        let Present { path, entry, size, blake3 } = *present;
        if !self.exclusions.covers_entry(&self.versions.chain, path.as_bytes(), entry)? {
            return Ok(true);
        }
        if !self.is_kept(size, &blake3)? {
            return Ok(false);
        }
        let put = entry.content_txid();
        let index = self.index_of(&put)?.unwrap_or(u64::MAX);
        Ok(!self.exclusions.covered_put(&self.versions.chain, index, path.as_bytes(), &put)?)
    }

    pub(super) fn counts_replaced(&self, row: &Replaced) -> Result<bool> {
        Ok(!self.exclusions.covered_replaced(&self.versions.chain, row)? || self.is_kept(row.size, &row.blake3)?)
    }

    /// Whether a content that is not kept needs no repair copy.
    pub(super) fn is_excluded(&self, row: &Unkept) -> Result<bool> {
        if self.exclusions.last_change().is_none() {
            return Ok(false);
        }
        let put = self.ledger.transaction_at(row.index)?;
        put.map_or(Ok(false), |put| {
            self.exclusions.covered_put(&self.versions.chain, u64::MAX, row.path.as_bytes(), &put.txid)
        })
    }

    /// After a change of the exclusions, count again which contents need a repair copy.
    pub(super) fn follow_exclusions(&self) -> Result<()> {
        let key = version_rows::key(&self.bucket.id, version_rows::EXCLUSIONS, &[]);
        let Some(index) = self.exclusions.last_change() else { return Ok(()) };
        if let Some(bucket) = self.versions.buckets.open_bucket(&self.bucket.id) {
            self.exclusions.apply_to(&bucket);
        }
        if self.repository.settings().mode == VersionsMode::Off || version_rows::get(self.ledger, &key)? == Some(index)
        {
            return Ok(());
        }

        let mut update = Update::new(self);
        for class in CLASSES {
            let mut last: Option<Unkept> = None;
            while let page = update.page(class, last.as_ref())?
                && !page.is_empty()
            {
                last = page.last().cloned();
                for row in page {
                    if self.is_excluded(&row)? {
                        update.remove(row.key())?;
                    }
                }
            }
        }
        update.tally.needs_survey = true;
        update.write()?;
        Ok(self.ledger.write_local(&[version_rows::set(key, &index)?])?)
    }
}

impl Versions {
    /// Call this while an encrypted bucket is still unlocked.
    pub(crate) fn follow_exclusions(&self, id: &BucketId) -> Result<()> {
        let repository = self.repositories.repository(id)?;
        let job = Job::begin(self, &repository, &unwatched)?;
        job.follow_exclusions()?;
        self.repositories.changed(id);
        if repository.settings().mode == VersionsMode::Off { Ok(()) } else { job.count() }
    }
}
