//! Hashes the next small files of a folder on several cores. Their verdicts are made afterwards, in their order.

use super::Child;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use wizefs_fs::{AnyBucket, BucketPath, ContentCheck, FoundKind};

/// How many names are taken at once.
pub(super) const NAMES: usize = 256;
/// Larger files are read one at a time, because a spinning disk is slower with several.
const FILE_BYTES: u64 = 256 << 10;
/// A thread is started for this many names.
const NAMES_PER_THREAD: usize = 16;

static THREADS: LazyLock<usize> = LazyLock::new(|| std::thread::available_parallelism().map_or(1, usize::from).min(4));

/// What each child of a folder contains, if it is a small file at rest that the ledger has with hashes.
pub(super) fn check_all(fs: &AnyBucket, folder: &BucketPath, children: &[Child]) -> Vec<Option<ContentCheck>> {
    let mut checks = vec![None; children.len()];
    let AnyBucket::Loopback(fs) = fs else { return checks };
    let Some(Ok(checker)) = (!children.is_empty()).then(|| fs.checker_in(folder, FILE_BYTES)) else { return checks };
    let check = |(path, entry, found): &Child| {
        found.as_ref().filter(|found| found.kind == FoundKind::File && found.size <= FILE_BYTES)?;
        let (_, blake3) = entry.as_ref()?.leaf()?.content.file()?;
        checker(path, &blake3?)
    };
    let next = AtomicUsize::new(0);
    let work = || {
        let taken = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        taken.map_while(|at| Some((at, check(children.get(at)?)))).collect::<Vec<_>>()
    };
    std::thread::scope(|scope| {
        let more = 1..(*THREADS).min(children.len() / NAMES_PER_THREAD);
        let threads: Vec<_> = more.filter_map(|_| std::thread::Builder::new().spawn_scoped(scope, work).ok()).collect();
        // A file without a result is checked later.
        for (at, check) in work().into_iter().chain(threads.into_iter().filter_map(|it| it.join().ok()).flatten()) {
            checks[at] = check;
        }
    });
    checks
}
