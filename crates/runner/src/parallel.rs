//! Shares work among the processors.

use parking_lot::Mutex;
use std::convert::Infallible;
use std::panic::resume_unwind;
use std::sync::LazyLock;
use wizefs_fs::Actors;

/// The number of threads. The system is asked only once, because the answer costs several files of the cgroup.
pub static THREADS: LazyLock<usize> =
    LazyLock::new(|| std::thread::available_parallelism().map_or(1, usize::from).clamp(2, 8));

/// Call `work` with each item, on all processors. The results have the order of the items.
pub fn in_parallel<I: Send, T: Send>(items: Vec<I>, work: impl Fn(I) -> T + Sync) -> Vec<T> {
    map(*THREADS, items, work)
}

/// Call `work` with each item, on at most this many threads. The results have the order of the items.
pub fn map<I, T: Send>(
    threads: usize,
    items: impl IntoIterator<Item = I, IntoIter: ExactSizeIterator + Send>,
    work: impl Fn(I) -> T + Sync,
) -> Vec<T> {
    let Ok(results) = try_map(threads, items, |item| Ok::<T, Infallible>(work(item)));
    results
}

/// As [`map`], but no item is begun after a failure. Returns the error of the first item that has failed.
pub fn try_map<I, T: Send, E: Send>(
    threads: usize,
    items: impl IntoIterator<Item = I, IntoIter: ExactSizeIterator + Send>,
    work: impl Fn(I) -> Result<T, E> + Sync,
) -> Result<Vec<T>, E> {
    let items = items.into_iter();
    let threads = threads.min(items.len());
    let queue = Mutex::new(Some(items.enumerate()));
    let next = || queue.lock().as_mut()?.next();

    let results = Mutex::new(Vec::new());
    on_threads(threads, &|| {
        let mut own = Vec::new();
        while let Some((index, item)) = next() {
            let result = work(item);
            if result.is_err() {
                *queue.lock() = None;
            }
            own.push((index, result));
        }
        results.lock().append(&mut own);
    });

    let mut results = results.into_inner();
    results.sort_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}

/// Call `work` once on each of at most this many threads. This is not generic, so that it is compiled once.
fn on_threads(threads: usize, work: &(dyn Fn() + Sync)) {
    std::thread::scope(|scope| {
        // This thread works too, so it does not matter if another one cannot be started.
        let spawn = |_| std::thread::Builder::new().spawn_scoped(scope, Actors::carry(work)).ok();
        let others: Vec<_> = (1..threads).filter_map(spawn).collect();
        work();
        for other in others {
            other.join().unwrap_or_else(|panic| resume_unwind(panic));
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Barrier;

    #[test]
    fn items_run_side_by_side_and_keep_their_order() {
        let all_three = Barrier::new(3);
        let doubled = map(3, 0..9, |number| {
            all_three.wait();
            number * 2
        });
        assert_eq!(doubled, [0, 2, 4, 6, 8, 10, 12, 14, 16]);
    }

    #[test]
    fn the_first_failure_ends_the_work() {
        let result = try_map(4, 0..1000, |number| {
            assert!(number < 14, "each thread stops at its first failure");
            if number < 10 { Ok(number) } else { Err(number) }
        });
        assert_eq!(result, Err(10));
    }
}
