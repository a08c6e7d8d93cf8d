//! The periods to which old history is thinned, and the position that stands for each.

use borsh::{BorshDeserialize, BorshSerialize};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub(crate) enum Period {
    Month,
    Day,
    Hour,
}

/// Those of the thinned history are stored, so that another time zone cannot move them.
#[derive(Debug, Clone, Copy, BorshSerialize, BorshDeserialize)]
pub(crate) struct Checkpoint {
    pub(crate) period: Period,
    /// The position after the last change of the period.
    pub(crate) end: u64,
    /// The position that `restore` takes for it. That is a snapshot before, if files were being written or a content was not kept.
    pub(crate) kept_end: u64,
    /// The time of that position.
    pub(crate) time_us: u64,
    pub(crate) is_complete: bool,
}

impl Period {
    /// The beginning of the period that has a time, in the local zone. A time beyond the calendar is its own period.
    pub(crate) fn start_us(self, zone: &TimeZone, time_us: u64) -> u64 {
        let start = |time: ZonedDateTime| match self {
            Period::Month => time.first_of_month()?.start_of_day(),
            Period::Day => time.start_of_day(),
            Period::Hour => time.with().minute(0).second(0).subsec_nanosecond(0).build(),
        };
        let time = Timestamp::from_microsecond(time_us.cast_signed()).map(|time| time.to_zoned_datetime(zone.clone()));
        time.and_then(start).map_or(time_us, |start| u64::try_from(start.timestamp().as_microsecond()).unwrap_or(0))
    }
}

impl Checkpoint {
    pub(crate) fn positions(&self) -> [u64; 2] {
        [self.end, self.kept_end]
    }
}
