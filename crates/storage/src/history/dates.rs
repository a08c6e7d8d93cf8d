//! The top level of a mount of the history: one folder for each snapshot that is worth listing.

use super::{History, PastTree};
use crate::repositories::Period;
use crate::snapshots::{Snapshot, Snapshots};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use wizefs_api as api;
use wizefs_api::clock::{DAY, HOUR, age};
use wizefs_api::error::Result;
use wizefs_ledger::Past;

/// Samba and Windows know this form.
const NAME: &str = "@GMT-%Y.%m.%d-%H.%M.%S";
const SECOND_US: u64 = 1_000_000;

/// The beginning of the period of which only the last snapshot is listed.
fn period_start(zone: &TimeZone, now_us: u64, time_us: u64) -> u64 {
    match age(now_us, time_us) {
        age if age <= HOUR => time_us - time_us % SECOND_US,
        age if age <= 7 * DAY => Period::Hour.start_us(zone, time_us),
        _ => Period::Day.start_us(zone, time_us),
    }
}

pub(super) fn name_of(snapshot: &Snapshot) -> String {
    Timestamp::from_microsecond(snapshot.time_us.cast_signed()).unwrap_or_default().strftime(NAME).to_string()
}

/// The end of the second that a name means.
fn time_of(name: &[u8]) -> Option<u64> {
    let time = jiff::civil::DateTime::strptime(NAME, name).ok()?.to_zoned_datetime(TimeZone::UTC).ok()?;
    Some(u64::try_from(time.timestamp().as_microsecond()).ok()? + SECOND_US - 1)
}

/// The snapshots of a bucket by their times.
pub(super) struct Dates<'a> {
    history: &'a History,
    snapshots: Snapshots<'a>,
    past: Past,
}

impl<'a> Dates<'a> {
    pub(super) fn of(history: &'a History, tree: &PastTree) -> Result<Dates<'a>> {
        Ok(Dates {
            history,
            snapshots: Snapshots::of(&history.ledger, &tree.id),
            past: tree.newest_past(&history.ledger)?,
        })
    }

    /// The newest first. This reads only the snapshots that it returns, and their neighbours.
    pub(super) fn listed(&self) -> Result<Vec<Snapshot>> {
        let (zone, now_us) = (TimeZone::system(), api::now_us());
        let mut listed: Vec<Snapshot> = Vec::new();
        let mut until_us = Some(now_us);

        while let Some(time_us) = until_us
            && let Some(snapshot) = self.last_until(time_us)?
        {
            until_us = period_start(&zone, now_us, snapshot.time_us.min(time_us)).checked_sub(1);
            // Another date may have been on the clock then.
            if snapshot.time_us <= time_us && self.is_kept(&snapshot)? {
                listed.push(snapshot);
            }
        }
        Ok(listed)
    }

    /// A name stays valid when it is no longer listed.
    pub(super) fn named(&self, name: &[u8]) -> Result<Option<Snapshot>> {
        let Some(time_us) = time_of(name) else { return Ok(None) };
        match self.last_until(time_us)?.filter(|snapshot| name_of(snapshot).as_bytes() == name) {
            Some(snapshot) if self.is_kept(&snapshot)? => Ok(Some(snapshot)),
            _ => Ok(None),
        }
    }

    fn last_until(&self, time_us: u64) -> Result<Option<Snapshot>> {
        let Some(end) = self.past.end_at_time(&self.history.ledger, time_us)? else {
            return Ok(None);
        };
        let (mut last, mut next) = (None, self.snapshots.from(end)?);
        while let Some(snapshot) = next.filter(|next| next.time_us <= time_us) {
            next = self.snapshots.from(snapshot.index + 1)?;
            last = Some(snapshot);
        }
        last.map_or_else(|| self.snapshots.before(end), |last| Ok(Some(last)))
    }

    /// Thinning drops the manifest of a snapshot together with its contents.
    fn is_kept(&self, snapshot: &Snapshot) -> Result<bool> {
        let Some(head) = snapshot.record.head() else { return Ok(true) };
        self.history.repositories.is_kept(&self.past.bucket(), head.size, &head.blake3)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_hour_has_each_second_the_last_week_each_hour_and_the_rest_each_day() {
        let now_us = time_of(b"@GMT-2026.03.31-14.05.09").unwrap();
        let start = |name: &str| {
            let start_us =
                period_start(&TimeZone::fixed(jiff::tz::offset(2)), now_us, time_of(name.as_bytes()).unwrap());
            Timestamp::from_microsecond(start_us.cast_signed()).unwrap().to_string()
        };
        assert_eq!(start("@GMT-2026.03.31-13.30.07"), "2026-03-31T13:30:07Z");
        assert_eq!(start("@GMT-2026.03.25-13.30.07"), "2026-03-25T13:00:00Z");
        assert_eq!(start("@GMT-2026.03.20-13.30.07"), "2026-03-19T22:00:00Z");
        assert_eq!([time_of(b".hidden"), time_of(b"@GMT-2026.13.01-00.00.00")], [None, None]);
    }
}
