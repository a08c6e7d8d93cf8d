//! What a bucket knows about the content at a path, for checks and commands. Paths are the stored ones.

use super::LoopbackBucket;
use crate::change::{Cause, Mark, Row};
use crate::error::FsResult;
use crate::path::BucketPath;
use crate::recorder::{Purpose, Recorder};
use crate::stat::Kind;
use rustix::io::Errno;

impl LoopbackBucket {
    pub(crate) fn examine(&self, path: &BucketPath, purpose: Purpose) -> FsResult<()> {
        if self.is_read_only() {
            return Ok(());
        }
        let (inode, _) = self.find(path)?;
        if let Some((folder, _)) = path.split_last().filter(|(folder, _)| !folder.is_root()) {
            self.recognize(&folder)?;
        }
        if self.recorder.inode_row(inode.id)?.is_none() {
            self.uncache(path)?;
        }
        self.recorder.try_examine(&inode, purpose)?;

        if inode.kind == Kind::Directory && matches!(purpose, Purpose::Use | Purpose::Check) {
            self.recorder.keep_empty_folder(&inode)?;
        }
        Ok(())
    }

    /// The kernel may have another file under this name, or none. The caller serves no request of the kernel.
    pub(super) fn uncache(&self, path: &BucketPath) -> FsResult<()> {
        if let Some((folder, name)) = path.split_last() {
            self.notify_kernel(&self.find(&folder)?.0, name);
        }
        Ok(())
    }

    pub(crate) fn record_missing(&self, path: &BucketPath) -> FsResult<()> {
        self.admit_change(true)?;
        let names = self.recorder.lock_names();
        if let (None, Some((at, row))) = (self.inspect(path)?, self.recorder.recorded_at(path)?) {
            let mut rows: Vec<Row> = Vec::new();
            self.recorder.unrecord(&names, at, &row, &mut rows)?;
            self.recorder.emit(
                &names,
                Cause::Foreign,
                crate::Op::gone(row.kind == Kind::Directory, path.clone()),
                rows,
                Vec::new(),
            );
        }
        Ok(())
    }

    pub(crate) fn has_unrecorded(&self, path: &BucketPath) -> FsResult<bool> {
        let (inode, _) = self.find(path)?;
        let Some(idle) = self.recorder.idle(&inode, &inode.writing.lock())? else { return Ok(false) };
        Ok(match inode.kind {
            Kind::File => !idle.row.is_some_and(|row| row.describes(&idle.stat)),
            kind => kind == Kind::Symlink && idle.row.is_none(),
        })
    }

    pub(crate) fn is_damaged(&self, path: &BucketPath) -> FsResult<bool> {
        let (inode, stat) = self.find(path)?;
        let writing = inode.writing.lock();
        let mark = match writing.dirty {
            Some(_) => inode.edits().tracking.lock().mark,
            None => Recorder::present_mark(self.recorder.inode_row(inode.id)?.as_ref(), &stat),
        };
        Ok(mark == Mark::Damaged)
    }

    pub(crate) fn is_unreadable(&self, path: &BucketPath) -> FsResult<bool> {
        let (inode, _) = self.find(path)?;
        let has_failed = self.recorder.settle_failures.lock().get(&inode.id.0) == Some(&Errno::IO);
        Ok(has_failed && inode.writing.lock().writers == 0)
    }

    /// A file was stored with another modification time than its put has. That time must not make later damage look like an edit.
    ///
    /// # Errors
    /// `ENOENT`.
    pub fn note_modified(&self, path: &BucketPath) -> FsResult<()> {
        let (inode, stat) = self.find(path)?;
        self.recorder.note_time(inode.id, stat.mtime_ns);
        Ok(())
    }

    pub(crate) fn is_edit(&self, path: &BucketPath) -> FsResult<bool> {
        self.recorder.is_edit(&self.find(path)?.0)
    }
}
