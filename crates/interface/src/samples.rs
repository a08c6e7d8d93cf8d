//! A day of the node in memory: one value a minute, for charts.

use crate::Ui;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::time::{Duration, Instant};
use wizefs_api::error::Result;
use wizefs_api::problem::Problem;
use wizefs_api::{self as api, Sample, Samples};
use wizefs_monitoring::metrics::resident_memory;
use wizefs_runner::{Pace, Worker, only_if};

/// Between two samples.
const INTERVAL: Duration = Duration::from_secs(60);
/// Those of a day.
const KEPT: usize = 24 * 60;

#[derive(Default)]
pub(crate) struct State(Mutex<(Option<Instant>, VecDeque<Sample>)>);

impl Ui {
    fn is_sample_due(&self) -> bool {
        self.samples.0.lock().0.is_none_or(|last| last.elapsed() >= INTERVAL)
    }

    /// Keep a sample if the last one is a minute old. Returns whether it was.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn take_sample(&self) -> Result<bool> {
        if !self.is_sample_due() {
            return Ok(false);
        }
        let (status, (free, _)) = (self.inspector.status()?, self.inspector.free_space()?);
        let sample = Sample {
            time: jiff::Timestamp::now().to_string(),
            transactions: status.ledger.transactions,
            pending: status.ledger.pending,
            unsettled: status.ledger.unsettled,
            files: status.buckets.iter().map(|bucket| bucket.files).sum(),
            memory: resident_memory(),
            free,
        };
        let mut day = self.samples.0.lock();
        day.0 = Some(Instant::now());
        day.1.push_back(sample);
        if day.1.len() > KEPT {
            day.1.pop_front();
        }
        Ok(true)
    }

    /// The samples of the last day.
    pub fn samples(&self) -> Samples {
        Samples { v: api::V, samples: self.samples.0.lock().1.iter().cloned().collect() }
    }
}

pub static SAMPLER: Worker<Ui> = Worker {
    name: "samples",
    pace: Pace::every(Duration::from_secs(1)),
    backoff: |_| INTERVAL..=INTERVAL,
    due: |ui, _| Ok(only_if(ui.is_sample_due())),
    run: |ui, _| ui.take_sample().map(drop),
    problem: |_, error| Problem::task_failed("samples", "the charts lack a sample", error),
    finish: None,
};
