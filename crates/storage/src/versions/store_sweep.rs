//! Removes contents from a store: those that a person has erased, and those that are older than it keeps them.
//!
//! A store that was away during an erasure follows it only after a notice, so whoever has taken this machine cannot wipe the disk
//! from the drawer. A hold suspends all of this.

use super::job::Job;
use super::manifests::Marker;
use super::outflow::Outflow;
use crate::repositories::days::days_after;
use crate::repositories::limits::Dropping;
use crate::repositories::replica::{Leaving, Replica, Sent};
use crate::repositories::settings::FormerDays;
use std::collections::HashSet;
use wizefs_api::error::{Error, Result};
use wizefs_api::{VersionsMode, now_us};
use wizefs_fs::packs::{Purpose, Sweep};
use wizefs_ledger::Past;
use wizefs_stores::Table;
use wizefs_stores::notes::Erased;

/// The days between the return of a store and the erasures that it has missed.
pub const NOTICE_DAYS: u32 = 7;

/// Whether a person has said that the erasures are right.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consent {
    Given,
    NotAsked,
}

/// What a store does about the erasures of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Course {
    Follow,
    /// Follow them if that takes nothing which could be restored.
    Announce,
    Wait,
}

pub(super) fn course(was_away: bool, notice: Option<Leaving>, consent: Consent, now_us: u64) -> Course {
    match (consent, notice) {
        (Consent::Given, _) => Course::Follow,
        (_, Some(notice)) if now_us < notice.until_us => Course::Wait,
        (_, None) if was_away => Course::Announce,
        _ => Course::Follow,
    }
}

/// A notice ends when the same day of the next week begins. So it is over before a weekly swap, whatever the hour of that is.
pub(super) fn notice_of(bytes: u64, now_us: u64) -> Leaving {
    let end_us = days_after(now_us, NOTICE_DAYS);
    let end =
        jiff::Timestamp::from_microsecond(end_us as i64).map(|end| end.to_zoned_datetime(jiff::tz::TimeZone::system()));
    let midnight = end.and_then(|end| end.start_of_day());
    Leaving { bytes, until_us: midnight.map_or(end_us, |midnight| midnight.timestamp().as_microsecond() as u64) }
}

impl Job<'_> {
    /// The position before which a store with this `--keep` needs no replaced content.
    pub(super) fn first_in_store(&self, past: &Past, sent: &Sent, keep: Option<u32>) -> Result<u64> {
        let is_running = |former: FormerDays| -> Result<bool> {
            let oldest = self.first_replaced(past, self.first_of_days(past, former.days)?)?;
            Ok(oldest.is_some_and(|index| index < former.until))
        };
        let expired = match self.repository.settings().days_in_backup(keep, is_running)? {
            Some(days) if !self.is_frozen()? => self.first_of_days(past, days)?,
            Some(_) => sent.swept_before,
            None => 0,
        };
        Ok(expired.max(sent.erased_before).min(self.needed_from()?))
    }

    /// Mark what a store keeps, without the versions before `first`, and the extended attributes of these files.
    fn mark_in_store(
        &self,
        (replica, sweep): (&Replica, &Sweep<'_>),
        first: u64,
        mut inodes: HashSet<u64>,
    ) -> Result<()> {
        let is_archive_only = self.repository.settings().mode == VersionsMode::Off
            && self.versions.protected_archive(&self.bucket.id).is_some();
        if is_archive_only {
            return Ok(());
        }
        let past = self.past()?;
        let mut mark = |size: u64, blake3: &[u8; 32]| sweep.mark(size, blake3).map_err(Error::from);
        self.each_needed(&past, &mut mark)?;
        self.mark_undone(&past, &mut mark)?;

        self.each_replaced(&past, first..past.end(), &mut |row| {
            if !self.is_forgotten(&row)? {
                return mark(row.size, &row.blake3);
            }
            // At the erasure, its manifests may have been out of reach.
            if replica.has((row.size, row.blake3))? {
                inodes.extend(self.inodes_of(&row)?);
            }
            Ok(())
        })?;
        Marker::in_store(self, sweep, &replica.packs, inodes)?.mark_from(first)
    }

    fn finish_in_store(&self, replica: &Replica, sweep: Sweep<'_>, outflow: &mut Outflow<'_>) -> Result<()> {
        replica.request_survey()?;
        self.versions.recount_soon(&self.bucket.id)?;
        outflow.fill(&replica.packs, |pace| sweep.finish(u64::MAX, pace))?.map_err(Error::from)
    }

    /// Follow the erasures that a store has notes of. Returns whether its packs have no byte of them any more.
    pub(super) fn erase_in_store(
        &self,
        replica: &Replica,
        notes: &[Erased],
        consent: Consent,
        outflow: &mut Outflow<'_>,
    ) -> Result<bool> {
        let mut sent = replica.sent();
        let is_held = self.repository.dropping()? == Dropping::Nothing;
        if let Some(notice) = sent.notice.filter(|_| is_held) {
            // It begins when the hold ends.
            return replica.save(&Sent { notice: Some(notice_of(notice.bytes, now_us())), ..sent }).map(|()| false);
        }

        let notice = sent.notice.filter(|notice| notice.bytes > 0);
        let course = course(notes.iter().any(|note| note.was_away), notice, consent, now_us());
        let may_erase = !is_held && !self.is_erasing()?;
        if course == Course::Wait || course == Course::Follow && !may_erase {
            return Ok(false);
        }
        outflow.connect()?;

        sent.erased_before = notes.iter().map(|note| note.before).fold(sent.erased_before, u64::max);
        let first = sent.erased_before.max(sent.swept_before).min(self.needed_from()?);
        let inodes = notes.iter().flat_map(|note| note.inodes.iter().copied()).collect();
        self.repository.close_contents();
        let sweep = replica.packs.sweep(Purpose::Erasure)?;
        self.mark_in_store((replica, &sweep), first, inodes)?;

        let has_unmarked = sweep.has_unmarked()?;
        if course == Course::Announce && (has_unmarked || !may_erase) {
            // A notice of no bytes is not shown. It only keeps each round under a hold from asking again.
            let bytes =
                if has_unmarked { replica.packs.bytes().saturating_sub(sweep.marked_bytes()).max(1) } else { 0 };
            return replica.save(&Sent { notice: Some(notice_of(bytes, now_us())), ..replica.sent() }).map(|()| false);
        }

        self.finish_in_store(replica, sweep, outflow)?;
        self.repository.close_contents();
        replica.save(&Sent { notice: None, swept_before: first, is_surveyed: false, ..sent })?;
        if let Err(error) = self.ledger.purge_local(&replica.slot.key(Table::Index, &replica.id.0)) {
            // An erasure must be able to free a full disk.
            tracing::warn!(%error, "the hashes of erased contents stay in the ledger's files until these are merged");
        }
        Ok(true)
    }

    /// Remove the versions that are older than a store keeps them. Returns whether there were any.
    pub(super) fn expire_in_store(
        &self,
        replica: &Replica,
        keep: Option<u32>,
        outflow: &mut Outflow<'_>,
    ) -> Result<bool> {
        let (past, sent) = (self.past()?, replica.sent());
        let first = self.first_in_store(&past, &sent, keep)?;
        let has_expired = self.first_replaced(&past, sent.swept_before)?.is_some_and(|index| index < first);
        if !has_expired || self.is_frozen()? || self.repository.settings().mode == VersionsMode::Off {
            return Ok(false);
        }
        outflow.connect()?;

        self.repository.close_contents();
        // Only half empty packs are worth their rewriting.
        let sweep = replica.packs.sweep(Purpose::Room)?;
        self.mark_in_store((replica, &sweep), first, HashSet::new())?;

        // Another machine may have begun a hold meanwhile.
        if self.is_frozen()? {
            return Ok(false);
        }
        self.finish_in_store(replica, sweep, outflow)?;
        replica.save(&Sent { swept_before: first, ..replica.sent() }).map(|()| true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missed_erasure_is_announced_and_then_followed_at_its_time_or_by_consent() {
        let notice = Some(Leaving { bytes: 1, until_us: 100 });
        assert_eq!(course(false, None, Consent::NotAsked, 0), Course::Follow);
        assert_eq!(course(true, None, Consent::NotAsked, 0), Course::Announce);
        assert_eq!([99, 100].map(|now| course(true, notice, Consent::NotAsked, now)), [Course::Wait, Course::Follow]);
        assert_eq!([None, notice].map(|notice| course(true, notice, Consent::Given, 0)), [Course::Follow; 2]);
    }
}
