//! Runs requests to the store side by side.

use crate::error::{Error, Kind, Result};
use parking_lot::Mutex;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

/// The requests that are made at once. Each may have a pack in memory twice.
const WORKERS: usize = 3;
/// The time between two reports of progress.
const INTERVAL: Duration = Duration::from_millis(100);

/// Do `work` for each item, and return the results in their order. After a failure, no further one is begun.
pub(super) fn each<I: Sync, T: Send>(items: &[I], work: impl Fn(&I) -> Result<T> + Sync) -> Result<Vec<T>> {
    let (next, results) = (Mutex::new(0..items.len()), Mutex::new(Vec::new()));
    std::thread::scope(|scope| {
        for _ in 0..WORKERS.min(items.len()) {
            scope.spawn(|| {
                for at in std::iter::from_fn(|| next.lock().next()) {
                    let result = work(&items[at]).inspect_err(|_| *next.lock() = 0..0);
                    results.lock().push((at, result));
                }
            });
        }
    });
    let mut results = results.into_inner();
    results.sort_by_key(|(at, _)| *at);
    results.into_iter().map(|(_, result)| result).collect()
}

/// Do `work` on another thread, and call `report` from time to time meanwhile.
pub(super) fn beside<T: Send>(work: impl FnOnce() -> Result<T> + Send, report: impl Fn()) -> Result<T> {
    let (sender, receiver) = channel();
    std::thread::scope(|scope| {
        scope.spawn(move || sender.send(work()).is_ok());
        loop {
            match receiver.recv_timeout(INTERVAL) {
                Ok(result) => return result,
                Err(RecvTimeoutError::Timeout) => report(),
                Err(RecvTimeoutError::Disconnected) => {
                    return Err(Error::new(Kind::Internal, "the work has ended early"));
                }
            }
        }
    })
}
