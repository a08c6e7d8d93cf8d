//! For commands that read or replace files: keeps the versions that they need, and those that they are about to make.

use super::Repositories;
use super::repository::Repository;
use super::retention::Retention;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use wizefs_api::error::{Error, Result};
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_ledger::BucketId;

/// A restore leaves this much of the ledger's reserve, because its sweeps need the ledger and rewrite packs.
pub(crate) const FOR_LEDGER: u64 = 24 << 20;

/// While this lives, no version of its bucket is dropped to make room.
pub struct Protection {
    pub(crate) repository: Option<Arc<Repository>>,
    is_for_restore: bool,
    /// Half of the free bytes after the last sweep. Each sweep reads the whole bucket, so the next one waits for that.
    pub(crate) short_at: Mutex<Option<u64>>,
}

impl Drop for Protection {
    fn drop(&mut self) {
        if let Some(repository) = &self.repository {
            repository.protections.fetch_sub(1, Ordering::AcqRel);
            if self.is_for_restore {
                repository.restores.fetch_sub(1, Ordering::AcqRel);
                // Replaced contents are present again. Without this note, tomorrow's measurement finds that.
                drop(repository.change_retention(Retention::doubt_replaced_bytes));
            }
        }
    }
}

impl Repositories {
    /// Drop no version of a bucket for room while the result lives. This waits for a sweep that has begun.
    pub fn protect(&self, id: &BucketId) -> Protection {
        self.begin_protection(id, false)
    }

    /// As [`Repositories::protect`]. A content that moves back is neither kept nor recorded for a moment, so no loss is counted meanwhile.
    pub(crate) fn protect_for_restore(&self, id: &BucketId) -> Protection {
        self.begin_protection(id, true)
    }

    fn begin_protection(&self, id: &BucketId, is_for_restore: bool) -> Protection {
        let repository = self.repository(id).ok().inspect(|repository| {
            repository.protections.fetch_add(1, Ordering::AcqRel);
            repository.restores.fetch_add(is_for_restore.into(), Ordering::AcqRel);
            drop(repository.turn());
        });
        Protection { repository, is_for_restore, short_at: Mutex::default() }
    }

    /// Whether the file at a stored path will be kept when it is removed or replaced. It has this content, of which the packs
    /// have no intact copy. Unless the recorder is going to link it, it is stored now.
    pub(crate) fn keep_file(
        &self,
        id: &BucketId,
        (fs, stored): (&AnyBucket, &BucketPath),
        content: (u64, [u8; 32]),
    ) -> bool {
        let keep = || -> Result<()> {
            let repository = self.repository(id)?;
            let budget = repository.budget();
            let may_exceed = !budget.is_capped || repository.usage().versions + content.0 <= budget.space;
            if may_exceed && fs.can_keep_by_link(stored) {
                return Ok(());
            }

            let file = fs.stored().open_verified(stored, content.0, &content.1)?;
            let packs = &repository.packs;
            let stored = match may_exceed {
                true => packs.store_version(&mut file.reader()),
                false => packs.store(&mut file.reader(), u64::MAX),
            };
            stored.map_err(Error::from)
        };
        keep().inspect_err(|error| tracing::debug!(%error, "a file cannot be kept")).is_ok()
    }

    /// Whether only a store has a content. Its index is trusted then, because the store is checked.
    pub fn is_in_store(&self, id: &BucketId, (size, blake3): (u64, [u8; 32])) -> bool {
        // Packs that cannot be read keep nothing.
        self.is_backed_up(id, (size, blake3)).unwrap_or(false)
            && !self.packs(id).is_some_and(|packs| packs.is_kept(size, &blake3).unwrap_or(false))
    }

    /// Whether the packs have a present content. If it is damaged there, they do not have it afterwards.
    pub(crate) fn has_intact(&self, id: &BucketId, (size, blake3): (u64, [u8; 32])) -> bool {
        /// A larger content is left to the regular check, and so is one that may have to be downloaded.
        const MAX_READ_BYTES: u64 = 256 << 20;

        // Packs that cannot be read keep nothing.
        if !self.is_kept(id, size, &blake3).unwrap_or(false) {
            return false;
        }
        if size > MAX_READ_BYTES || self.is_in_store(id, (size, blake3)) {
            return true;
        }
        self.open(id, size, &blake3).is_ok_and(|content| content.check().is_ok())
    }
}
