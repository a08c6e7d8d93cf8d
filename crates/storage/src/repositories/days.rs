//! The dates on which the node has run. A version is no older than they say, so a jump of the clock costs one day.

use borsh::{BorshDeserialize, BorshSerialize};
use jiff::tz::TimeZone;
use std::time::Duration;
use wizefs_api::clock::{DAY, age};

#[derive(Debug, Clone, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Days {
    /// When the first one was noted.
    began_us: u64,
    /// In the order in which they were seen.
    dates: Vec<Date>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
struct Date {
    /// Year, month and day, in the local zone.
    name: (i16, i8, i8),
    /// The position of its first change in the log.
    start: u64,
}

/// Where the changes of the last days begin, by the dates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Beginning {
    Position(u64),
    /// Before the first date, so only the clock can say.
    Time(u64),
}

impl Days {
    /// These days with the date of a time, unless they have it. The changes from `start` on belong to it.
    pub(super) fn with(&self, zone: &TimeZone, now_us: u64, start: u64) -> Option<Days> {
        let date = jiff::Timestamp::from_microsecond(now_us.cast_signed()).ok()?.to_zoned_datetime(zone.clone()).date();
        let name = (date.year(), date.month(), date.day());
        if self.dates.iter().rev().any(|date| date.name == name) {
            return None;
        }

        let start = start.max(self.dates.last().map_or(0, |last| last.start));
        let began_us = if self.dates.is_empty() { now_us } else { self.began_us };
        Some(Days { began_us, dates: self.dates.iter().copied().chain([Date { name, start }]).collect() })
    }

    /// The age of the change at this place in the log, which has this time.
    pub(crate) fn age(&self, index: u64, time_us: u64, now_us: u64) -> Duration {
        let earlier = self.dates.partition_point(|date| date.start <= index);
        let counted = match earlier {
            0 => DAY * self.count() + Duration::from_micros(self.began_us.saturating_sub(time_us)),
            _ => DAY * (self.count() + 1 - earlier as u32),
        };
        counted.min(age(now_us, time_us))
    }

    /// Before this, the dates make each change older than these days.
    pub(crate) fn beginning_of_last(&self, days: u32) -> Beginning {
        match self.count().checked_sub(days) {
            Some(first) => Beginning::Position(self.dates.get(first as usize).map_or(u64::MAX, |date| date.start)),
            None => Beginning::Time(days_before(self.began_us, days - self.count())),
        }
    }

    fn count(&self) -> u32 {
        self.dates.len() as u32
    }
}

pub(crate) fn days_before(time_us: u64, days: u32) -> u64 {
    time_us.saturating_sub(u64::from(days).saturating_mul(DAY.as_secs() * 1_000_000))
}

pub(crate) fn days_after(time_us: u64, days: u32) -> u64 {
    time_us.saturating_add(u64::from(days).saturating_mul(DAY.as_secs() * 1_000_000))
}

#[cfg(test)]
mod tests {
    use super::*;
    use wizefs_api::clock::HOUR;

    const DAY_US: u64 = 86_400_000_000;

    /// The node has run at noon of these days, and each has had ten changes.
    fn days(numbers: &[u64]) -> Days {
        let mut days = Days::default();
        for (at, number) in (1..).zip(numbers) {
            days = days.with(&TimeZone::UTC, number * DAY_US + DAY_US / 2, at * 10).unwrap_or(days);
        }
        days
    }

    #[test]
    fn a_jump_of_the_clock_costs_one_day() {
        let age = |numbers: &[u64]| days(numbers).age(10, 100 * DAY_US, numbers.last().unwrap() * DAY_US + DAY_US / 2);
        assert_eq!([age(&[100]), age(&[100, 101, 102])], [12 * HOUR, 60 * HOUR]);
        assert_eq!([age(&[100, 9000]), age(&[100, 9000, 9001]), age(&[100, 5])], [2 * DAY, 3 * DAY, 2 * DAY]);
        assert_eq!(age(&[100, 9000, 100, 9000, 100]), 12 * HOUR);
    }

    #[test]
    fn a_change_from_the_future_ages_too() {
        assert_eq!(days(&[9000, 100, 101]).age(10, 9000 * DAY_US, 101 * DAY_US), 3 * DAY);
    }

    #[test]
    fn the_clock_gives_the_age_that_a_change_had_on_the_first_date() {
        let days = days(&[100, 9000]);
        assert_eq!(days.age(5, 60 * DAY_US + DAY_US / 2, 9000 * DAY_US), 42 * DAY);
        assert_eq!(days.beginning_of_last(30), Beginning::Time(72 * DAY_US + DAY_US / 2));
        assert_eq!([1, 2].map(|count| days.beginning_of_last(count)), [20, 10].map(Beginning::Position));
    }
}
