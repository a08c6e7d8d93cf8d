//! A day of the node in memory: one value a minute, for charts.

use super::Ui;
use crate::api::{self, Sample, Samples};
use crate::error::Result;
use crate::http::blocking;
use crate::http::connections::reached;
use crate::metrics::resident_memory;
use crate::node::Node;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Between two samples.
const INTERVAL: Duration = Duration::from_secs(60);
/// Those of a day.
const KEPT: usize = 24 * 60;

#[derive(Default)]
pub(crate) struct State(Mutex<(Option<Instant>, VecDeque<Sample>)>);

impl Ui<'_> {
    /// Keep a sample if the last one is a minute old. Returns whether it was.
    ///
    /// # Errors
    /// The ledger cannot be read.
    pub(crate) fn take_sample(&self) -> Result<bool> {
        if self.state.samples.0.lock().0.is_some_and(|last| last.elapsed() < INTERVAL) {
            return Ok(false);
        }
        let (status, (free, _)) = (self.node.status()?, self.node.free_space()?);
        let sample = Sample {
            time: jiff::Timestamp::now().to_string(),
            transactions: status.ledger.transactions,
            pending: status.ledger.pending,
            unsettled: status.ledger.unsettled,
            files: status.buckets.iter().map(|bucket| bucket.files).sum(),
            memory: resident_memory(),
            free,
        };
        let mut day = self.state.samples.0.lock();
        day.0 = Some(Instant::now());
        day.1.push_back(sample);
        if day.1.len() > KEPT {
            day.1.pop_front();
        }
        Ok(true)
    }

    /// The samples of the last day.
    pub(crate) fn samples(&self) -> Samples {
        Samples { v: api::V, samples: self.state.samples.0.lock().1.iter().cloned().collect() }
    }
}

/// Take samples until the node stops.
pub(crate) async fn sample_until_stopped(node: Arc<Node>) {
    let mut stopping = node.stopping();
    let sampling = async {
        loop {
            let node = Arc::clone(&node);
            if let Err(error) = blocking(move || Ui::of(&node).take_sample()).await {
                tracing::warn!(%error, "the charts lack a sample");
            }
            tokio::time::sleep(INTERVAL).await;
        }
    };
    tokio::select! {
        () = sampling => {}
        () = reached(&mut stopping) => {}
    }
}
