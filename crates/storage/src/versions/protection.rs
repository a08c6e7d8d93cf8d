//! Makes room for a restore.

use super::Versions;
use super::job::Job;
use crate::repositories::protection::{FOR_LEDGER, Protection};
use crate::repositories::unwatched;
use wizefs_api::error::{Error, Kind, Result};

impl Protection {
    /// Call this before a restore writes a file of this size. The kept contents of the files that are back already can give way to it.
    pub(crate) fn make_room(&self, versions: &Versions, size: u64) -> Result<()> {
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
            versions.chain.seal_or_keep()?;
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
