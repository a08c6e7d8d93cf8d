//! Files that were served moments ago, and their ledger entries.
//!
//! Their content is still in the kernel's cache. So the thread that serves the connection reads them itself, because waking
//! another one takes longer.

use axum::http::HeaderMap;
use parking_lot::Mutex;
use std::hash::BuildHasher;
use std::hash::RandomState;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};
use wizefs_api::name::BucketName;
use wizefs_fs::BucketPath;
use wizefs_storage::files::reading::Recorded;

/// How long a file counts as recently served.
const MOMENTS: Duration = Duration::from_secs(10);
/// How many files are remembered. If two files share a slot, each replaces the other, and both are served more slowly.
const PLACES: usize = 4_096;

static SERVED: LazyLock<Served> = LazyLock::new(Served::new);

/// The ledger's entry for a file.
#[derive(Debug)]
pub(super) struct KnownReply {
    pub(super) recorded: Arc<Recorded>,
    /// The reply fields that follow from it.
    pub(super) head: HeaderMap,
}

/// A requested file.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct HotFile {
    pub(super) bucket: BucketName,
    pub(super) path: BucketPath,
}

struct Visit<T> {
    asked: HotFile,
    at: Instant,
    said: T,
}

struct Served<T = Arc<KnownReply>> {
    // Random, so that nobody can choose names that share a slot.
    hasher: RandomState,
    places: Box<[Mutex<Option<Visit<T>>>]>,
}

impl HotFile {
    /// The remembered entry; none if the file was not served recently.
    pub(super) fn before(&self) -> Option<Arc<KnownReply>> {
        SERVED.before(self, Instant::now())
    }

    /// Remember that the file is being served.
    pub(super) fn served(self, said: Arc<KnownReply>) {
        SERVED.note(self, Instant::now(), said);
    }
}

impl<T: Clone> Served<T> {
    fn new() -> Served<T> {
        Served { hasher: RandomState::new(), places: (0..PLACES).map(|_| Mutex::default()).collect() }
    }

    fn place(&self, asked: &HotFile) -> &Mutex<Option<Visit<T>>> {
        &self.places[self.hasher.hash_one(asked) as usize % PLACES]
    }

    fn before(&self, asked: &HotFile, now: Instant) -> Option<T> {
        let place = self.place(asked).lock();
        let same = place.as_ref().filter(|visit| visit.asked == *asked);
        same.filter(|visit| now.saturating_duration_since(visit.at) <= MOMENTS).map(|visit| visit.said.clone())
    }

    fn note(&self, asked: HotFile, at: Instant, said: T) {
        let place = self.place(&asked);
        *place.lock() = Some(Visit { asked, at, said });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_file_moments_later_is_remembered() {
        let asked = |bucket: &str, path: &str| HotFile {
            bucket: bucket.to_owned().try_into().unwrap(),
            path: BucketPath::new(path).unwrap(),
        };
        let (served, start) = (Served::new(), Instant::now());
        served.note(asked("docs", "a"), start, 1);
        let check = |bucket: &str, path: &str, after: Duration, expect: Option<i32>| {
            assert_eq!(served.before(&asked(bucket, path), start + after), expect, "{bucket}/{path} after {after:?}");
        };
        check("docs", "a", Duration::ZERO, Some(1));
        check("docs", "a", MOMENTS, Some(1));
        check("docs", "a", MOMENTS + Duration::from_millis(1), None);
        check("docs", "b", Duration::ZERO, None);
        check("other", "a", Duration::ZERO, None);
        served.note(asked("docs", "a"), start + MOMENTS, 2);
        check("docs", "a", MOMENTS * 2, Some(2));
        // There are more files than slots. Each is remembered correctly or not at all.
        for number in 0..PLACES * 2 {
            served.note(asked("many", &number.to_string()), start, number as i32);
        }
        for number in 0..PLACES * 2 {
            let found = served.before(&asked("many", &number.to_string()), start);
            assert!(found.is_none_or(|found| found == number as i32), "{number}: {found:?}");
        }
    }
}
