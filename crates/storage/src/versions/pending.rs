//! The versions that were saved and replaced while nothing could become final. A trip must not fill the disk with them.

use super::job::{Job, is_removal};
use crate::chain::ledger_with_pending;
use crate::repositories::lives::Lives;
use crate::repositories::order::{Backup, Rank, Version, rank};
use std::ops::ControlFlow;
use wizefs_api as api;
use wizefs_api::clock::age;
use wizefs_api::error::Result;
use wizefs_ledger::Replaced;

/// Its row has a position of a preview, which must not be stored.
pub(super) struct PendingVersion {
    pub(super) row: Replaced,
    pub(super) rank: Rank,
    pub(super) is_deleted: bool,
}

impl Job<'_> {
    /// Rank them like any other version, oldest first. There are none while blocks are made.
    pub(super) fn pending_versions(&self) -> Result<Vec<PendingVersion>> {
        let final_size = self.ledger.size();
        let preview = ledger_with_pending(&self.versions.chain)?;
        if std::ptr::eq(&*preview, self.ledger) {
            return Ok(Vec::new());
        }
        let past = preview.past(&self.bucket.id, &mut |_| ControlFlow::Continue(()))?;
        let Some(past) = past else { return Ok(Vec::new()) };

        let (kept_days, now_us) = (self.repository.settings().kept_days(), api::now_us());
        let mut lives = Lives::of(&preview, &past)?;
        let mut all: Vec<PendingVersion> = Vec::new();
        self.each_replaced(&past, final_size..past.end(), &mut |row| {
            if self.versions.chain.logged(&row.put)?.is_some_and(|put| put.index.is_none()) {
                let version = Version {
                    size: row.size,
                    life: lives.until(&row.blake3, row.time_us)?,
                    age: age(now_us, row.time_us),
                    is_deleted: is_removal(&preview, row.index)?,
                    backup: Backup::None,
                };
                all.push(PendingVersion { row, rank: rank(version, kept_days), is_deleted: version.is_deleted });
            }
            Ok(())
        })?;
        Ok(all)
    }
}
