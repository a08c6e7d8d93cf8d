//! On a machine that cannot set the recorded rights, a program cannot copy them to its new files. So these inherit them.

use super::{Access, LoopbackFs};
use crate::error::FsResult;
use crate::inode::Inode;
use crate::vfs::{Ino, NODE};
use rustix::io::Errno;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

/// How an entry has got its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Arrival {
    Made,
    Moved,
}

/// The operation itself must work in any case.
fn log(done: FsResult<()>) {
    if let Some(error) = done.err().filter(|error| error.errno() != Errno::NOENT) {
        tracing::warn!(%error, "a new entry may not get the recorded rights");
    }
}

impl LoopbackFs {
    /// A folder and its entry, if the bucket has any stand-in.
    fn among_stand_ins(&self, (parent, name): (Ino, &OsStr)) -> FsResult<Option<(Arc<Inode>, Arc<Inode>)>> {
        if !self.recorder.has_stand_ins()? {
            return Ok(None);
        }
        let folder = self.inode(parent)?;
        let (entry, _) = self.recorder.inodes.open_name(&folder, name)?;
        Ok(Some((folder, entry)))
    }

    /// Call this before a name is removed, moved or replaced.
    pub(crate) fn vacate(&self, place: (Ino, &OsStr)) {
        log(self.among_stand_ins(place).and_then(|found| match found {
            Some((folder, entry)) => self.recorder.note_vacated((folder.id.0, place.1.as_bytes().to_vec()), &entry),
            None => Ok(()),
        }));
    }

    /// Call this when an entry has got a name.
    pub(crate) fn inherit(&self, place: (Ino, &OsStr), arrival: Arrival) {
        log(self.among_stand_ins(place).and_then(|found| {
            let Some((folder, entry)) = found else { return Ok(()) };
            let inherited = match self.recorder.of_predecessor(&(folder.id.0, place.1.as_bytes().to_vec()), &entry)? {
                None if arrival == Arrival::Made => self.recorder.of_folder(&folder, &entry)?,
                inherited => inherited,
            };
            let Some(inherited) = inherited else { return Ok(()) };
            self.change_attributes(&entry, NODE, Access::Owner, || {
                self.recorder.set_stand_in(entry.id, Some(inherited))
            })
        }));
    }
}
