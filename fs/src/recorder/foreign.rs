//! Tells the content that wizefs vouches for from foreign content.
//!
//! Foreign content stays foreign through every operation and crash, until its owner accepts it or a program replaces all of it.

use super::Recorder;
use super::recorded::path_by_rows;
use crate::change::{Cause, LedgerEntry, Mark, Row};
use crate::error::FsResult;
use crate::inode::{Inode, Writing};
use crate::path::BucketPath;
use crate::recorder::Purpose;
use crate::stat::{Id, Kind, Stat};
use crate::table;
use crate::table::{InodeRow, Settled};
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
    /// Call this before a file gets another name. Otherwise a recovery would blame that operation for foreign content. A mark in
    /// the file's row is not enough, because a kill may take a row that is not delivered yet.
    ///
    /// # Errors
    /// The intent cannot be written, or the table cannot be read.
    pub(crate) fn note_if_changed(&self, inode: &Inode, writing: &Writing, stat: &Stat) -> FsResult<ForeignIntent<'_>> {
        let mut noted = ForeignIntent { recorder: self, id: None };
        if inode.kind == Kind::File && writing.dirty.is_none() {
            let row = self.inode_row(inode.id)?;
            if Recorder::present_mark(row.as_ref(), stat).is_foreign() {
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

    /// Whether an unreported file is foreign, and programs have only given it a name or a mode.
    pub(crate) fn is_only_found(&self, inode: &Inode) -> bool {
        let writing = inode.writing.lock();
        let is_foreign = writing.dirty.as_ref().is_some_and(|dirty| dirty.cause == Cause::Foreign);
        is_foreign && !inode.edits().tracking.lock().has_writes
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

    /// Complete the row of a file or link with [`Recorder::as_in_ledger`]. A link is also compared, because its puts repeat its target.
    pub(super) fn learn_mark(&self, inode: &Inode) -> FsResult<()> {
        let writing = inode.writing.lock();
        let Some(row) = self.inode_row(inode.id)?.filter(|_| writing.dirty.is_none()) else { return Ok(()) };

        let mut learned = self.as_in_ledger(inode.id, row.clone())?;
        if inode.kind == Kind::Symlink && self.has_other_target(inode)? {
            // Only damage changes the target of an inode. In a stage, the link may be that of another zip program.
            let is_damaged = learned.differs() || self.behind.get().is_none();
            learned = learned.marked(Mark::Foreign).differing(is_damaged);
        }
        if learned != row {
            self.stream.note(vec![table::set(table::inode_key(inode.id), &learned)?]);
        }
        Ok(())
    }

    fn has_other_target(&self, link: &Inode) -> FsResult<bool> {
        let Some(recorded) = self.delivered_entry(link.id)?.and_then(|(_, entry)| entry.target) else {
            return Ok(false);
        };
        let target = rustix::fs::readlinkat(&*link.fd()?, "", Vec::new())?;
        Ok(blake3::hash(target.as_bytes()) != recorded)
    }

    /// A row with the mark and the second hash that the ledger has for its content. A rescue, a former copy and earlier programs
    /// have made rows without them.
    pub(super) fn as_in_ledger(&self, id: Id, mut row: InodeRow) -> FsResult<InodeRow> {
        let Some((delivered, entry)) = self.delivered_entry(id)? else { return Ok(row) };
        if delivered.content != row.content || delivered.mark() != row.mark() {
            // A later put is on its way.
            return Ok(row);
        }

        match (&mut row.content, entry.hashes) {
            (Settled::Hashed { hashes, .. }, Some(recorded)) if hashes.blake3 == recorded.blake3 => *hashes = recorded,
            (Settled::Symlink, None) => {}
            _ => return Ok(row),
        }
        Ok(row.marked(entry.mark))
    }

    /// The row of an inode as the sink has it, and the entry at its path. Changes on their way affect neither.
    pub(crate) fn delivered_entry(&self, id: Id) -> FsResult<Option<(InodeRow, LedgerEntry)>> {
        let Some(row) = self.row_in_sink(id)? else { return Ok(None) };
        let Some(path) = path_by_rows(id, |id| self.row_in_sink(id))? else { return Ok(None) };
        let Some(entry) = self.stream.sink().entry(&path)? else { return Ok(None) };

        let is_current = self.row_in_sink(id)?.is_some_and(|again| again == row);
        Ok(is_current.then_some((row, entry)))
    }

    fn row_in_sink(&self, id: Id) -> FsResult<Option<InodeRow>> {
        let bytes = self.stream.sink().row(&table::inode_key(id))?;
        Ok(bytes.map(|bytes| table::decode(&bytes)).transpose()?)
    }

    /// Whether a file had this modification time in its last put, or when wizefs last saw its recorded content.
    pub(super) fn has_seen_time(&self, id: Id, path: &BucketPath, mtime_ns: i64) -> FsResult<bool> {
        let is_recorded = self.stream.sink().entry(path)?.is_some_and(|entry| entry.mtime_ns == mtime_ns);
        Ok(is_recorded || self.stream.row(&time_key(id))?.is_some_and(|row| row == mtime_ns.to_le_bytes()))
    }

    /// A file has got a modification time without a put. Later damage must not look like an edit because of that.
    pub(crate) fn note_time(&self, id: Id, mtime_ns: i64) {
        if self.behind.get().is_none() {
            self.stream.note(vec![Row { key: time_key(id), value: Some(mtime_ns.to_le_bytes().to_vec()) }]);
        }
    }

    /// The row that undoes [`Recorder::note_time`], if one is needed.
    pub(crate) fn forget_time(&self, id: Id) -> FsResult<Option<Row>> {
        let is_noted = self.stream.row(&time_key(id))?.is_some();
        Ok(is_noted.then(|| table::delete(time_key(id))))
    }
}

fn time_key(id: Id) -> Vec<u8> {
    [&b"Time"[..], &id.0.to_be_bytes()].concat()
}
