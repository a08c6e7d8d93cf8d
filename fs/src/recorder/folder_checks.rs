//! Finds the name of a folder, and checks that it was not moved behind the mount.
//!
//! Each operation checks every folder of its path. In a burst, most of those checks are skipped: a move that they miss is treated as
//! if it had happened a few milliseconds later.

use super::Recorder;
use crate::error::{FsError, FsResult};
use crate::inode::{Inode, Name};
use crate::stat::{Id, Kind};
use rustix::io::Errno;
use std::collections::HashMap;
use std::time::{Duration, Instant};

const PERIOD: Duration = Duration::from_millis(5);
/// A folder that has passed this many checks needs no more in the same period.
const MAX_CHECKS: u32 = 8;

#[derive(Debug, Default)]
pub(super) struct FolderChecks {
    period_began: Option<Instant>,
    passed: HashMap<Id, u32>,
}

impl FolderChecks {
    fn passed(&mut self, folder: Id, now: Instant) -> &mut u32 {
        if self.period_began.is_none_or(|began| now >= began + PERIOD) {
            self.period_began = Some(now);
            self.passed.clear();
        }
        self.passed.entry(folder).or_default()
    }
}

impl Recorder {
    /// The name under which the directory is in the backing now.
    pub(super) fn current_name(&self, dir: &Inode) -> FsResult<Name> {
        debug_assert_eq!(dir.kind, Kind::Directory);
        for name in dir.names() {
            if self.is_still_at(dir, &name)? {
                return Ok(name);
            }
        }
        Err(FsError::os("directory moved behind the mount", Errno::STALE))
    }

    /// As [`Name::holds`].
    pub(super) fn is_still_at(&self, inode: &Inode, name: &Name) -> FsResult<bool> {
        if inode.kind != Kind::Directory || self.is_adopted() || self.kernel.read().is_none() {
            return name.holds(inode);
        }
        if *self.folder_checks.lock().passed(inode.id, Instant::now()) >= MAX_CHECKS {
            return Ok(true);
        }

        let holds = name.holds(inode)?;
        if holds {
            *self.folder_checks.lock().passed(inode.id, Instant::now()) += 1;
        }
        Ok(holds)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn checks_count_only_for_their_folder_and_their_period() {
        let start = Instant::now();
        let mut checks = FolderChecks::default();
        *checks.passed(Id(1), start) = MAX_CHECKS;

        assert_eq!(*checks.passed(Id(2), start), 0);
        assert_eq!(*checks.passed(Id(1), start + PERIOD / 2), MAX_CHECKS);
        assert_eq!(*checks.passed(Id(1), start + PERIOD), 0);
    }
}
