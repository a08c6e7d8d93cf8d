//! Tells the content that wizefs vouches for from foreign content.
//!
//! Foreign content stays foreign through every operation and crash, until its owner accepts it or a program replaces all of it.

use super::Recorder;
use crate::change::{Cause, Mark, Row};
use crate::error::FsResult;
use crate::inode::{Inode, Writing};
use crate::path::BucketPath;
use crate::recorder::Purpose;
use crate::stat::{Id, Kind, Stat};
use crate::table;
use crate::table::InodeRow;
use crate::vfs::NODE;
use std::sync::Arc;

/// An intent that says that a file had changed behind the mount. It ends with the changes reported before it is dropped.
pub(crate) struct ForeignIntent<'a> {
    recorder: &'a Recorder,
    id: Option<u64>,
}

impl ForeignIntent<'_> {
    /// Keep the intent until the content of the file is reported, if that is still to come.
    pub(crate) fn end_with_report(mut self, writing: &mut Writing) {
        if let Some(dirty) = &mut writing.dirty {
            dirty.intents.extend(self.id.take());
        }
    }
}

impl Drop for ForeignIntent<'_> {
    fn drop(&mut self) {
        if let Some(id) = self.id {
            self.recorder.note(Vec::new(), vec![id]);
        }
    }
}

impl Recorder {
    /// Call this before a file gets another name. Otherwise a recovery would blame that operation for foreign content.
    ///
    /// # Errors
    /// The intent cannot be written, or the table cannot be read.
    pub(crate) fn note_if_changed(&self, inode: &Inode, writing: &Writing, stat: &Stat) -> FsResult<ForeignIntent<'_>> {
        let mut noted = ForeignIntent { recorder: self, id: None };
        if inode.kind == Kind::File && writing.dirty.is_none() {
            let row = self.inode_row(inode.id)?;
            if !row.as_ref().is_some_and(|row| row.matches(stat)) {
                noted.id = Some(self.note_write(inode, row.as_ref().map(InodeRow::left), true, NODE)?);
            }
        }
        Ok(noted)
    }

    /// A write has changed the mark of a file, so its next put gets another cause.
    pub(super) fn follow_mark(&self, inode: &Inode) {
        if let Some(dirty) = &mut inode.writing.lock().dirty {
            if inode.edits().tracking.lock().mark.is_foreign() {
                dirty.cause = Cause::Foreign;
            } else if dirty.cause == Cause::Foreign {
                dirty.cause = Cause::Mount;
            }
        }
    }

    /// Whether wizefs vouches for the content of a file. One that was touched or restored is read.
    ///
    /// # Errors
    /// The file or the table cannot be read.
    pub(crate) fn vouches_for(&self, inode: &Arc<Inode>) -> FsResult<bool> {
        if inode.kind != Kind::File {
            return Ok(true);
        }
        self.examine(inode, Purpose::Use);

        // A removal holds this lock until it has noted itself, and a change of attributes until the table has the new change time.
        let writing = inode.writing.lock();
        Ok(match &writing.dirty {
            _ if inode.is_unlinked() => true,
            Some(dirty) => dirty.cause != Cause::Foreign && !inode.edits().tracking.lock().mark.is_foreign(),
            None => !Recorder::present_mark(self.inode_row(inode.id)?.as_ref(), &inode.stat()?).is_foreign(),
        })
    }

    pub(super) fn newest_path(&self, inode: &Inode) -> FsResult<Option<BucketPath>> {
        inode.names().pop().map_or(Ok(None), |name| self.recorded_path(&name.parent, &name.name))
    }

    /// Give the row of a file the mark that the ledger has. A rescue, a former copy and earlier programs have made rows without it.
    pub(super) fn learn_mark(&self, inode: &Inode) -> FsResult<()> {
        let writing = inode.writing.lock();
        if writing.dirty.is_none()
            && let Some(row) = self.inode_row(inode.id)?
            && let Some(mark) = self.other_mark(inode, inode.id, &row)?
        {
            self.stream.note(vec![table::set(table::inode_key(inode.id), &row.marked(mark))?]);
        }
        Ok(())
    }

    /// The mark of a file in the ledger, if the row with this id lacks it.
    pub(super) fn other_mark(&self, inode: &Inode, id: Id, row: &InodeRow) -> FsResult<Option<Mark>> {
        let is_newer = self.stream.is_unwritten(&[table::inode_key(id)]);
        let Some(hashes) = row.content.hashes().filter(|_| !is_newer) else { return Ok(None) };
        let Some(path) = self.newest_path(inode)? else { return Ok(None) };
        let entry = self.stream.sink().entry(&path)?.filter(|entry| entry.blake3 == hashes.blake3);
        Ok(entry.map(|entry| entry.mark).filter(|mark| *mark != row.mark()))
    }

    /// Whether a file had this modification time in its last put, or when wizefs last saw its recorded content.
    pub(super) fn has_seen_time(&self, id: Id, path: &BucketPath, mtime_ns: i64) -> FsResult<bool> {
        let is_recorded = self.stream.sink().entry(path)?.is_some_and(|entry| entry.mtime_ns == mtime_ns);
        Ok(is_recorded || self.stream.row(&time_key(id))?.is_some_and(|row| row == mtime_ns.to_le_bytes()))
    }

    /// A file has got a modification time without a put. Later damage must not look like an edit because of that.
    pub(crate) fn note_time(&self, id: Id, mtime_ns: i64) {
        if self.is_adopted() && self.behind.get().is_none() {
            self.stream.note(vec![Row { key: time_key(id), value: Some(mtime_ns.to_le_bytes().to_vec()) }]);
        }
    }

    /// The row that undoes [`Recorder::note_time`], if one is needed.
    pub(crate) fn forget_time(&self, id: Id) -> FsResult<Option<Row>> {
        let is_noted = self.is_adopted() && self.stream.row(&time_key(id))?.is_some();
        Ok(is_noted.then(|| table::delete(time_key(id))))
    }
}

fn time_key(id: Id) -> Vec<u8> {
    [&b"Time"[..], &id.0.to_be_bytes()].concat()
}
