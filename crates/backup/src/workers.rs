//! Runs requests to the store side by side.

use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_runner::parallel;

/// The requests that are made at once. Each may have a pack in memory twice.
const WORKERS: usize = 3;
/// The time between two reports of progress.
const INTERVAL: Duration = Duration::from_millis(100);

/// Do `work` for each item, and return the results in their order. After a failure, no further one is begun.
pub(super) fn each<I: Sync, T: Send>(items: &[I], work: impl Fn(&I) -> Result<T> + Sync) -> Result<Vec<T>> {
    parallel::try_map(WORKERS, items, work)
}

/// Do `work` on another thread, and call `report` from time to time meanwhile.
pub fn beside<T: Send>(work: impl FnOnce() -> Result<T> + Send, report: impl Fn()) -> Result<T> {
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
