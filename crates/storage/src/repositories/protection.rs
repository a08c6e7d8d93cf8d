//! For commands that read or replace files: keeps the versions that they need, and those that they are about to make.

use super::job::Job;
use super::repository::Repository;
use super::retention::Retention;
use super::{Versions, unwatched};
use crate::error::{Error, Kind, Result};
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use wizefs_fs::{AnyBucket, BucketPath};
use wizefs_ledger::BucketId;

/// A restore leaves this much of the ledger's reserve, because its sweeps need the ledger and rewrite packs.
const FOR_LEDGER: u64 = 24 << 20;

/// While this lives, no version of its bucket is dropped to make room.
pub(crate) struct Protection {
    repository: Option<Arc<Repository>>,
    is_for_restore: bool,
    /// Half of the free bytes after the last sweep. Each sweep reads the whole bucket, so the next one waits for that.
    short_at: Mutex<Option<u64>>,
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

impl Protection {
    /// Call this before a restore writes a file of this size. The kept contents of the files that are back already can give way to it.
    pub(crate) fn make_room(&self, versions: Versions<'_>, size: u64) -> Result<()> {
        let Some(repository) = &self.repository else { return Ok(()) };
        let is_short = || {
            let disk = repository.disk();
            disk.free < size.saturating_add(disk.margin() / 2)
        };
        if !is_short() {
            return Ok(());
        }

        let mut short_at = self.short_at.lock();
        let is_sweep_due = is_short() && short_at.is_none_or(|free| repository.disk().free < free + size);
        if is_sweep_due {
            Job::begin(versions, repository, &unwatched)?.drain()?;
            versions.node.seal_or_keep()?;
            Job::begin(versions, repository, &unwatched)?.sweep_for_room()?;
            *short_at = Some((repository.disk().free / 2).max(FOR_LEDGER));
        }

        let disk = repository.disk();
        if disk.is_full && disk.free < size.saturating_add(FOR_LEDGER) {
            // Only this file is skipped, because others may be smaller, or need no room.
            return Err(Error::new(Kind::Failed, "the disk has no room for it"));
        }
        Ok(())
    }
}

impl Versions<'_> {
    /// Drop no version of a bucket for room while the result lives. This waits for a sweep that has begun.
    pub(crate) fn protect(&self, id: &BucketId) -> Protection {
        self.begin_protection(id, false)
    }

    /// As [`Versions::protect`]. A content that moves back is neither kept nor recorded for a moment, so no loss is counted meanwhile.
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
    pub(crate) fn is_in_store(&self, id: &BucketId, (size, blake3): (u64, [u8; 32])) -> bool {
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
