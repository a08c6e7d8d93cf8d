//! Finds out how a content has lived. Its life begins with its first put, so no rename, `chmod` or restore resets it.

use super::order::Life;
use super::periods::Period;
use jiff::tz::TimeZone;
use std::collections::HashMap;
use std::ops::ControlFlow;
use std::time::Duration;
use wizefs_api as api;
use wizefs_api::error::Result;
use wizefs_ledger::{BucketId, Cause, Ledger, Past};

/// The first put of a content.
#[derive(Debug, Clone, Copy)]
struct Birth {
    time_us: u64,
    is_adopted: bool,
}

pub(crate) struct Lives<'a> {
    ledger: &'a Ledger,
    past: &'a Past,
    zone: TimeZone,
    /// The beginning of the day on which the bucket was created.
    first_day_us: u64,
    births: HashMap<[u8; 32], Option<Birth>>,
}

impl<'a> Lives<'a> {
    pub(crate) fn of(ledger: &'a Ledger, past: &'a Past) -> Result<Lives<'a>> {
        let zone = TimeZone::system();
        let creation = ledger.transaction(&past.bucket())?;
        let first_day_us = Period::Day.start_us(&zone, creation.map_or(0, |creation| creation.time_us));
        Ok(Lives { ledger, past, zone, first_day_us, births: HashMap::new() })
    }

    /// The life of a content until a time. One whose puts are erased, or not final yet, has none.
    pub(crate) fn until(&mut self, blake3: &[u8; 32], end_us: u64) -> Result<Life> {
        let birth = match self.births.get(blake3) {
            Some(known) => *known,
            None => self.birth(blake3)?,
        };
        self.births.insert(*blake3, birth);
        let Some(Birth { time_us, is_adopted }) = birth else { return Ok(Life::default()) };

        let day_us = Period::Day.start_us(&self.zone, time_us);
        let saw_midnight = Period::Day.start_us(&self.zone, end_us) > day_us;
        Ok(Life {
            length: Duration::from_micros(end_us.saturating_sub(time_us)),
            is_adopted,
            saw_first_midnight: saw_midnight && day_us == self.first_day_us,
            saw_midnight,
        })
    }

    fn birth(&self, blake3: &[u8; 32]) -> Result<Option<Birth>> {
        let puts = self.past.puts_with_hash(self.ledger, &api::hex(blake3))?;
        let Some(first) = puts.first() else { return Ok(None) };
        let Some(put) = self.ledger.transaction_at(*first)? else { return Ok(None) };

        let is_adopted = put.transaction.as_ref().and_then(|it| it.file()).is_some_and(|it| it.cause == Cause::Import);
        Ok(Some(Birth { time_us: put.time_us, is_adopted }))
    }
}

/// Whether a content that a bucket has now is established. A program waits for this answer, so a failure means no.
pub(super) fn is_established(ledger: &Ledger, bucket: &BucketId, blake3: &[u8; 32]) -> bool {
    let life = || -> Result<Life> {
        match ledger.past(bucket, &mut |_| ControlFlow::Continue(()))? {
            Some(past) => Lives::of(ledger, &past)?.until(blake3, api::now_us()),
            None => Ok(Life::default()),
        }
    };
    life()
        .inspect_err(|error| tracing::warn!(%error, "the age of a content is unknown"))
        .is_ok_and(Life::is_established)
}
