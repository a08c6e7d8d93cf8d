//! Hashes the next small files of a folder on several cores. Their verdicts are made afterwards, in their order.

use super::Child;
use std::os::fd::AsFd;
use std::sync::LazyLock;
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
    let checks = vec![None; children.len()];
    let AnyBucket::Loopback(fs) = fs else { return checks };
    let Some(Ok(checker)) = (!children.is_empty()).then(|| fs.checker_in(folder, FILE_BYTES)) else { return checks };
    let check = |(path, entry, found): &Child| {
        found.as_ref().filter(|found| found.kind == FoundKind::File && found.size <= FILE_BYTES)?;
        let (_, blake3) = entry.as_ref()?.leaf()?.content.file()?;
        checker(path, &blake3?)
    };
    wizefs_runner::parallel::map(THREADS.min(children.len() / NAMES_PER_THREAD), children, check)
}

/// Drop these files from the page cache, so that a check reads the disk. A server may cache a file for months.
pub(super) fn drop_cache(fs: &AnyBucket, children: &[Child]) {
    let AnyBucket::Loopback(fs) = fs else { return };
    for (path, _, found) in children {
        if found.as_ref().is_some_and(|found| found.kind == FoundKind::File) {
            drop_pages(fs.open_file(path));
        }
    }
}

pub(super) fn drop_pages<E>(opened: Result<impl AsFd, E>) {
    // The check itself reports a file that cannot be opened.
    let Ok(file) = opened else { return };
    if let Err(error) = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed) {
        tracing::debug!(%error, "a file is checked in the cache");
    }
}
