//! Keeps the saves that a rescue or a takeover has undone, also in a bucket that keeps only present contents. No user has replaced them.

use super::Versions;
use super::job::Job;
use crate::repositories::days::days_before;
use crate::version_rows;
use std::ops::Range;
use wizefs_api::error::Result;
use wizefs_api::now_us;
use wizefs_ledger::{BucketId, Cause, Past, Put};

/// For each rollback: its time, and the indexes of the changes that have replaced those contents.
type Rollbacks = Vec<(u64, Range<u64>)>;

impl Versions {
    pub fn keep_undone(&self, id: &BucketId, indexes: Range<u64>) -> Result<()> {
        let key = version_rows::key(id, version_rows::UNDONE, &[]);
        let mut all: Rollbacks = version_rows::get(&self.ledger, &key)?.unwrap_or_default();
        all.push((now_us(), indexes));
        Ok(self.ledger.write_local(&[version_rows::set(key, &all)?])?)
    }

    /// The saves that a recovery has given up, oldest first, each with the time of the return of this machine.
    pub fn given_up_saves(&self, id: &BucketId) -> Result<Vec<(u64, Cause, Put)>> {
        let rows = wizefs_stores::notes::scan(&self.ledger, &wizefs_datadir::root::rows::given_up(id));
        Ok(rows?.iter().filter_map(|(_, row)| borsh::from_slice(row).ok()).collect())
    }
}

impl Job<'_> {
    /// They stay for the bucket's number of days, unless the user erases them.
    fn undone(&self) -> Result<Rollbacks> {
        let mut all: Rollbacks =
            version_rows::get(self.ledger, &version_rows::key(&self.bucket.id, version_rows::UNDONE, &[]))?
                .unwrap_or_default();
        all.retain(|(time_us, indexes)| self.is_within_days(indexes.end.saturating_sub(1), *time_us));
        Ok(all)
    }

    /// The contents of the given-up saves that are within the bucket's days.
    fn given_up(&self) -> Result<Vec<(u64, [u8; 32])>> {
        let first_us = days_before(now_us(), self.repository.settings().days);
        let saves = self.versions.given_up_saves(&self.bucket.id)?;
        let recent = saves.iter().filter(|(time_us, ..)| *time_us >= first_us);
        Ok(recent
            .filter_map(|(_, _, put)| put.content.file().and_then(|(size, blake3)| Some((size, blake3?))))
            .collect())
    }

    pub(super) fn has_undone(&self) -> Result<bool> {
        Ok(!self.undone()?.is_empty() || !self.given_up()?.is_empty())
    }

    pub(super) fn mark_undone(&self, past: &Past, mark: &mut dyn FnMut(u64, &[u8; 32]) -> Result<()>) -> Result<()> {
        for (_, indexes) in self.undone()? {
            self.each_replaced(past, indexes, &mut |row| {
                if self.is_forgotten(&row)? { Ok(()) } else { mark(row.size, &row.blake3) }
            })?;
        }
        self.given_up()?.iter().try_for_each(|(size, blake3)| mark(*size, blake3))
    }
}
