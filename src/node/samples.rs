//! A day of the node in memory: one value a minute, for charts.

use super::Node;
use crate::api::{self, Sample, Samples};
use crate::error::Result;
use crate::metrics::resident_memory;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Between two samples.
const INTERVAL: Duration = Duration::from_secs(60);
/// Those of a day.
const KEPT: usize = 24 * 60;

#[derive(Default)]
pub(super) struct Day(Mutex<(Option<Instant>, VecDeque<Sample>)>);

impl Node {
    /// Keep a sample if the last one is a minute old. Returns whether it was.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub fn take_sample(&self) -> Result<bool> {
        if self.day.0.lock().0.is_some_and(|last| last.elapsed() < INTERVAL) {
            return Ok(false);
        }
        let (status, (free, _)) = (self.status()?, self.free_space()?);
        let sample = Sample {
            time: jiff::Timestamp::now().to_string(),
            transactions: status.ledger.transactions,
            pending: status.ledger.pending,
            unsettled: status.ledger.unsettled,
            files: status.buckets.iter().map(|bucket| bucket.files).sum(),
            memory: resident_memory(),
            free,
        };
        let mut day = self.day.0.lock();
        day.0 = Some(Instant::now());
        day.1.push_back(sample);
        if day.1.len() > KEPT {
            day.1.pop_front();
        }
        Ok(true)
    }

    /// The samples of the last day.
    pub fn samples(&self) -> Samples {
        Samples { v: api::V, samples: self.day.0.lock().1.iter().cloned().collect() }
    }
}
