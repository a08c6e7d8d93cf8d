//! Estimates how many of the kept bytes no present file needs.
//!
//! To know that, all present files must be read from the index. So this is done after a sweep, and once a day. In between, each
//! replaced content adds the bytes that its successor lacks.

use super::job::{Job, PAGE};
use crate::repositories::repository::Effort;
use crate::repositories::retention::ReplacedBytes;
use wizefs_api::error::{Error, Result};
use wizefs_ledger::Entry;

impl Job<'_> {
    /// Do for the estimate what this effort allows.
    pub(super) fn update_replaced_bytes(&self, effort: Effort) -> Result<()> {
        match self.repository.retention().replaced {
            _ if effort != Effort::Periodic => Ok(()),
            Some(known) if !known.is_stale => self.replaced_bytes().map(drop),
            _ => self.measure_replaced().map(drop),
        }
    }

    /// As [`Job::replaced_bytes`], but exact if the bucket has so few files that this is quick.
    pub(super) fn replaced_bytes_to_show(&self) -> Result<u64> {
        let estimate = self.replaced_bytes()?;
        if estimate > 0 && self.bucket.counts.files <= PAGE as u64 { self.measure_replaced() } else { Ok(estimate) }
    }

    /// Bring the estimate up to date. That costs as much as the changes since the last call.
    pub(super) fn replaced_bytes(&self) -> Result<u64> {
        let Some(known) = self.repository.retention().replaced else { return self.measure_replaced() };
        let past = self.past()?;
        let mut scale = self.repository.packs.scale();
        let mut add = |(size, blake3): (u64, [u8; 32])| scale.add(size, &blake3).map_err(Error::from);

        self.each_replaced(&past, known.until..past.end(), &mut |row| {
            let successor = self.ledger.entry(&self.bucket.id, &row.path)?;
            successor.as_ref().and_then(Entry::hashed).map_or(Ok(0), &mut add).map(drop)
        })?;

        let mut next = known;
        self.each_replaced(&past, known.until..past.end(), &mut |row| {
            next.bytes = next.bytes.saturating_add(add((row.size, row.blake3))?);
            next.until = row.index + 1;
            Ok(())
        })?;
        Ok(self.note_replaced(next))
    }

    fn measure_replaced(&self) -> Result<u64> {
        let until = self.ledger.size();
        let present = if self.repository.packs.bytes() == 0 { 0 } else { self.mark_present()?.marked_bytes() };
        let bytes = self.repository.packs.bytes().saturating_sub(present);
        Ok(self.note_replaced(ReplacedBytes { bytes, until, is_stale: false }))
    }

    /// An erasure has freed these bytes.
    pub(super) fn note_erased_bytes(&self, bytes: u64) -> Result<()> {
        self.repository.change_retention(|retention| {
            if let Some(replaced) = &mut retention.replaced {
                replaced.bytes = replaced.bytes.saturating_sub(bytes);
            }
        })
    }

    fn note_replaced(&self, replaced: ReplacedBytes) -> u64 {
        let bytes = replaced.bytes.min(self.repository.packs.bytes());
        // The number is wanted most on a full disk, and it stays in memory.
        drop(self.repository.change_retention(|it| it.replaced = Some(ReplacedBytes { bytes, ..replaced })));
        bytes
    }
}
