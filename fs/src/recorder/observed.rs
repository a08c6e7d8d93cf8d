//! Notices that a file has changed since somebody looked at it, so that only known bytes are replaced or removed.

use super::Recorder;
use crate::change::Hashes;
use crate::error::{FsError, FsResult};
use crate::inode::{Inode, Writing};
use crate::lease::{LeaseAnswer, ReadLease};
use crate::stat::{Kind, Stat};
use rustix::fs::OFlags;

/// An inode at one moment.
#[derive(Debug, Clone)]
pub(crate) struct Observation {
    pub(crate) stat: Stat,
    /// The hashes of its last report, if it has not changed since.
    pub(crate) hashes: Option<Hashes>,
    /// Whether a program writes it, or has written what is not reported yet.
    pub(crate) is_written: bool,
}

/// What a name must have for a change to go ahead.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Expected<'a> {
    Anything,
    Nothing,
    Unchanged(&'a Observation),
}

/// The error if a name does not have what is expected.
pub(crate) fn changed_meanwhile() -> FsError {
    FsError::Busy("another program has just changed it".into())
}

impl Observation {
    /// Whether this is the file of `earlier`, and its size and modification time show no write.
    pub(crate) fn looks_like(&self, earlier: &Self) -> bool {
        let (now, then) = (&self.stat, &earlier.stat);
        now.same_file(then) && (now.size, now.mtime_ns) == (then.size, then.mtime_ns)
    }

    fn has_content_of(&self, earlier: &Self) -> bool {
        // A grant updates the change time, and so does the removal of another name.
        let is_explained = match earlier.hashes {
            Some(_) => self.hashes == earlier.hashes,
            None => self.stat.nlink < earlier.stat.nlink,
        };
        !self.is_written && self.looks_like(earlier) && (self.stat.ctime_ns == earlier.stat.ctime_ns || is_explained)
    }
}

impl Recorder {
    /// Look at `inode`, whose state `writing` is locked.
    pub(crate) fn observe(&self, inode: &Inode, writing: &Writing) -> FsResult<Observation> {
        // A flushed handle counts too, because the program may have closed only one of its descriptors.
        let is_written = writing.dirty.is_some() || writing.writers > 0;
        let is_written = is_written || (writing.writers == 0 && self.has_unknown_writer(inode));
        let stat = inode.stat()?;
        let row = self.inode_row(inode.id)?.filter(|row| row.describes(&stat));
        Ok(Observation { stat, hashes: row.and_then(|row| row.content.hashes().copied()), is_written })
    }

    fn has_unknown_writer(&self, inode: &Inode) -> bool {
        let has_writer = |file| matches!(ReadLease::ask(&file), Ok(LeaseAnswer::Writers));
        self.shared
            && inode.kind == Kind::File
            && self.leases.are_sound_for(inode)
            && inode.open(OFlags::RDONLY | OFlags::NONBLOCK).is_ok_and(has_writer)
    }

    /// Check what a name has. The caller keeps `writing` locked until it has changed the name, so that no writer can begin.
    pub(crate) fn check_name(&self, expected: Expected<'_>, found: Option<(&Inode, &Writing)>) -> FsResult<()> {
        let is_met = match (expected, found) {
            (Expected::Anything, _) | (Expected::Nothing, None) => true,
            (Expected::Unchanged(earlier), Some((inode, writing))) => {
                self.observe(inode, writing)?.has_content_of(earlier)
            }
            (Expected::Nothing, Some(_)) | (Expected::Unchanged(_), None) => false,
        };
        if is_met { Ok(()) } else { Err(changed_meanwhile()) }
    }
}
