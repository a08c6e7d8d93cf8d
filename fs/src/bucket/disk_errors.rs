//! Handles a disk that failed to store data.
//!
//! The kernel reports a failed write once to each caller, and then discards the data. After such an error, the bucket reads the
//! files whose changes are not sealed yet again from the disk. Otherwise the ledger could contain the hash of data that existed
//! only in memory. For the same reason, changes that are not reported yet are not hashed from memory.

use super::LoopbackBucket;
use crate::change::{Cause, Mark};
use crate::error::FsResult;
use crate::inode::Inode;
use crate::stat::Kind;
use crate::table::InodeRow;
use crate::vfs::NODE;
use rustix::fs::{Advice, OFlags};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::sync::Arc;

impl LoopbackBucket {
    /// Read every file again whose changes are not sealed or not reported. If a file differs from the report, report it again as
    /// foreign, because no program wrote that content.
    pub(super) fn doubt_unsealed(&self) {
        // Start with these, so that every change is either reported after this, or is in the list below.
        for inode in self.recorder.dirty_inodes() {
            if let Err(error) = self.doubt(&inode)
                && error.errno() != Errno::NOENT
            {
                tracing::error!(ino = inode.ino.0, %error, "cannot check a file that the disk may have lost");
            }
        }
        let mut paths = BTreeSet::new();
        let visited = self.recorder.stream.unsealed(&mut |path| {
            paths.insert(path.clone());
        });
        if let Err(error) = visited {
            tracing::error!(%error, "cannot list the files that the disk may have lost");
        }
        for path in &paths {
            match self.find(path).and_then(|(inode, _)| self.doubt(&inode)) {
                Err(error) if error.errno() != Errno::NOENT => {
                    tracing::error!(%path, %error, "cannot check a file that the disk may have lost");
                }
                _ => {}
            }
        }
    }

    fn doubt(&self, inode: &Arc<Inode>) -> FsResult<()> {
        if inode.kind != Kind::File {
            return Ok(());
        }
        // Drop the cache in memory, because it does not show what is on the disk.
        let file = self.recorder.open_granted(inode, || inode.open(OFlags::RDONLY | OFlags::NONBLOCK))?;
        let mut writing = inode.lock_unhashed();
        rustix::fs::fadvise(&file, 0, None, Advice::DontNeed)?;
        if let Some(dirty) = &mut writing.dirty {
            dirty.received = None;
            self.recorder.doubt_open_content(inode, dirty);
        } else {
            let row = self.recorder.inode_row(inode.id)?;
            let id = self.recorder.note_write(inode, row.as_ref().map(InodeRow::left), true, NODE)?;
            self.recorder.mark_dirty(inode, &mut writing, vec![id], Cause::Foreign, &inode.stat()?);
            inode.edits().tracking.lock().mark = Mark::Damaged;
        }
        drop(writing);
        self.recorder.queue.push(inode, true);
        Ok(())
    }
}
