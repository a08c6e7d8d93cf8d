//! The heartbeat of a session: the modification time of its file.
//!
//! After a crash, a change belongs to the session only if it came soon after the last heartbeat. So there is one before each change,
//! and none while nothing changes.

use parking_lot::Mutex;
use std::fs::File;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

/// A heartbeat of this age still covers a new change.
const RECENT: Duration = Duration::from_secs(15);

#[derive(Debug)]
pub(crate) struct Heartbeat {
    path: PathBuf,
    last: Mutex<SystemTime>,
}

impl Heartbeat {
    /// The heartbeat of the session whose file is about to be written at `path`.
    pub(crate) fn new(path: PathBuf) -> Self {
        Self { path, last: Mutex::new(SystemTime::now()) }
    }

    pub(crate) fn beat(&self) {
        let now = SystemTime::now();
        self.write(now, |_| Ok(()));
        *self.last.lock() = now;
    }

    /// Call this before a change. The first heartbeat after a pause is synced, because the change could reach the disk before it.
    pub(crate) fn before_change(&self) {
        let mut last = self.last.lock();
        if !last.elapsed().is_ok_and(|age| age < RECENT) {
            *last = SystemTime::now();
            self.write(*last, File::sync_all);
        }
    }

    fn write(&self, now: SystemTime, then: impl FnOnce(&File) -> std::io::Result<()>) {
        let file = File::options().write(true).open(&self.path);
        if let Err(error) = file.and_then(|file| file.set_modified(now).and_then(|()| then(&file))) {
            tracing::warn!(%error, "cannot write the heartbeat");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_writes_it_only_after_a_pause_or_a_step_of_the_clock() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let heartbeat = Heartbeat::new(file.path().into());
        let (now, hour) = (SystemTime::now(), Duration::from_secs(3600));
        for (last, is_written) in [(now - hour, true), (now + hour, true), (SystemTime::now(), false)] {
            file.as_file().set_modified(SystemTime::UNIX_EPOCH).unwrap();
            *heartbeat.last.lock() = last;
            heartbeat.before_change();
            assert_eq!(file.as_file().metadata().unwrap().modified().unwrap() > SystemTime::UNIX_EPOCH, is_written);
        }
    }
}
