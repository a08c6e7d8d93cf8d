//! Shares work among the processors.

use crate::acting;
use parking_lot::Mutex;
use std::panic::resume_unwind;
use std::sync::LazyLock;

/// The number of threads. The system is asked only once, because the answer costs several files of the cgroup.
pub(crate) static THREADS: LazyLock<usize> =
    LazyLock::new(|| std::thread::available_parallelism().map_or(1, usize::from).clamp(2, 8));

/// Call `work` with each item, on several threads. The results have the order of the items.
pub(crate) fn in_parallel<I: Send, T: Send>(items: Vec<I>, work: impl Fn(I) -> T + Sync) -> Vec<T> {
    let threads = THREADS.min(items.len());
    let items = Mutex::new(items.into_iter().enumerate());
    let share = || std::iter::from_fn(|| items.lock().next()).map(|(at, item)| (at, work(item))).collect::<Vec<_>>();
    let mut results: Vec<_> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(acting::carry(share))).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap_or_else(|panic| resume_unwind(panic))).collect()
    });
    results.sort_by_key(|(at, _)| *at);
    results.into_iter().map(|(_, result)| result).collect()
}
