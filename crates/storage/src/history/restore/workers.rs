//! The threads of a restore, how far they are, and how they are stopped.

use std::ops::ControlFlow;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::RecvTimeoutError;
use std::sync::mpsc::channel;
use std::time::Duration;
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_fs::Actors;
use wizefs_runner::Runner;

/// The time between two reports of progress.
const INTERVAL: Duration = Duration::from_millis(100);

/// Counts what is done.
#[derive(Default)]
pub(super) struct Meter {
    files: AtomicU64,
    bytes: AtomicU64,
    is_stopped: AtomicBool,
}

impl Meter {
    /// Do `work` on another thread, and report its progress on this one. It is stopped if `report` breaks, or the node stops.
    pub(super) fn watch<T: Send>(
        runner: &Runner,
        report: &mut dyn FnMut(api::Progress) -> ControlFlow<()>,
        work: impl FnOnce(&Meter) -> T + Send,
    ) -> T {
        let meter = &Meter::default();
        let (running, ended) = channel::<()>();
        std::thread::scope(|scope| {
            let worker = scope.spawn(Actors::carry(move || {
                let _running = running;
                work(meter)
            }));
            while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let (files, bytes) = (meter.files.load(Ordering::Relaxed), meter.bytes.load(Ordering::Relaxed));
                if report(api::Progress { files, bytes }).is_break() || runner.is_stopping() {
                    meter.stop();
                }
            }
            worker.join().unwrap_or_else(|panic| resume_unwind(panic))
        })
    }

    pub(super) fn add(&self, files: u64, bytes: u64) {
        self.files.fetch_add(files, Ordering::Relaxed);
        self.bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(super) fn stop(&self) {
        self.is_stopped.store(true, Ordering::Relaxed);
    }

    /// # Errors
    /// The work was stopped.
    pub(super) fn check(&self) -> Result<()> {
        if self.is_stopped.load(Ordering::Relaxed) { Err(stopped()) } else { Ok(()) }
    }
}

/// The error if nobody waits for the result any more, or the node stops.
pub(super) fn stopped() -> Error {
    Error::new(Kind::Failed, "the restore was stopped before its end")
}
