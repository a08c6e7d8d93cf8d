//! Work that is spread over all processors.

use std::num::NonZero;
use std::sync::LazyLock;
use std::thread;

/// From this number of items on, a second thread is worth its start.
const WORTH_A_THREAD: usize = 16;

/// The number of processors. The system is asked only once, because the answer costs several files of the cgroup.
pub(crate) fn processors() -> usize {
    static COUNT: LazyLock<usize> = LazyLock::new(|| thread::available_parallelism().map_or(1, NonZero::get));
    *COUNT
}

/// Map items on all processors, and keep their order.
pub(crate) fn in_parallel<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let work = |part: &[T]| part.iter().map(&work).collect::<Vec<R>>();
    if items.len() < WORTH_A_THREAD || processors() == 1 {
        return work(items);
    }
    let work = &work;
    let length = items.len().div_ceil(processors());
    let (first, rest) = items.split_at(length);
    thread::scope(|scope| {
        let running: Vec<_> = rest.chunks(length).map(|part| scope.spawn(move || work(part))).collect();
        let join = |thread: thread::ScopedJoinHandle<'_, Vec<R>>| match thread.join() {
            Ok(done) => done,
            Err(panic) => std::panic::resume_unwind(panic),
        };
        work(first).into_iter().chain(running.into_iter().flat_map(join)).collect()
    })
}
