//! Which files the kernel may keep in its cache from one `open` to the next: those that have not changed since it saw them.

use crate::stat::Stat;
use crate::vfs::Ino;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::time::{Duration, Instant};

/// A cached content is dropped after this time, because a change behind the mount may fall into the same step of the clock.
const LIFETIME: Duration = Duration::from_secs(3600);
/// When this many files are known, all are forgotten.
const FILES_MAX: usize = 100_000;

#[derive(Debug)]
struct Seen {
    /// Change time and size.
    version: (i64, u64),
    /// When the kernel last dropped the content.
    since: Instant,
}

#[derive(Debug, Default)]
pub(super) struct Contents(Mutex<HashMap<Ino, Seen>>);

impl Contents {
    /// A file with these attributes is opened. Returns whether the kernel may keep what it has of it.
    pub(super) fn opened(&self, ino: Ino, stat: &Stat, now: Instant) -> bool {
        let (mut all, version) = (self.0.lock(), (stat.ctime_ns, stat.size));
        if all.get(&ino).is_some_and(|seen| seen.version == version && now.duration_since(seen.since) < LIFETIME) {
            return true;
        }
        if all.len() >= FILES_MAX {
            all.clear();
        }
        all.insert(ino, Seen { version, since: now });
        false
    }

    /// A program has closed a file that it could write. The kernel has in its cache what was written through it.
    pub(super) fn written(&self, ino: Ino, stat: impl FnOnce() -> Option<Stat>) {
        let is_known = self.0.lock().contains_key(&ino);
        if let Some(stat) = is_known.then(stat).flatten()
            && let Some(seen) = self.0.lock().get_mut(&ino)
        {
            seen.version = (stat.ctime_ns, stat.size);
        }
    }

    /// The kernel has dropped the file, or must drop it at the next `open`.
    pub(super) fn forgotten(&self, ino: Ino) {
        self.0.lock().remove(&ino);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_content_is_kept_until_somebody_else_changes_it() {
        let (contents, ino, now) = (Contents::default(), Ino(7), Instant::now());
        let first = Stat::of_fd(tempfile::tempfile().unwrap()).unwrap();
        let later = |step| Stat { ctime_ns: first.ctime_ns + step, ..first };
        assert!(!contents.opened(ino, &first, now));
        contents.written(ino, || Some(later(1)));
        assert!(contents.opened(ino, &later(1), now));
        assert!(!contents.opened(ino, &later(2), now));
        assert!(contents.opened(ino, &later(2), now + LIFETIME / 2));
        assert!(!contents.opened(ino, &later(2), now + LIFETIME));
        contents.forgotten(ino);
        assert!(!contents.opened(ino, &later(2), now + LIFETIME));
    }
}
