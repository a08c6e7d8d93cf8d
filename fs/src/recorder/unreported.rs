//! Counts the writers of a file, and knows which contents are not reported yet.

use super::{Recorder, at_of};
use crate::actor::Actors;
use crate::change::Cause;
use crate::error::FsResult;
use crate::inode::{Dirty, Inode, Tracking, Writing};
use crate::intent::Intent;
use crate::stat::{Id, Kind, Stat};
use crate::table::InodeRow;
use crate::vfs::{Caller, NODE};
use rustix::io::Errno;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

impl Recorder {
    /// Count a new writer of `inode`. Stops a hash in progress. The first writer notes the intent, and whether the file is
    /// unchanged since the last report. `truncates` says that the old content is removed at once, so that no part of it can be
    /// changed on the disk unnoticed.
    ///
    /// # Errors
    /// The intent cannot be noted, or the table cannot be read. No writer is counted.
    pub(crate) fn begin_write(&self, inode: &Arc<Inode>, truncates: bool, who: Caller) -> FsResult<()> {
        self.begin_writer(inode, truncates, Some(who))?;
        self.expect_overwrite(inode).inspect_err(|_| self.end_write(inode, false))
    }

    /// Call this before recorded bytes of a file may change. The new ones could reach the disk before the new change time, and would
    /// look like damage after a power cut. A new size comes together with that time, so an append is safe.
    pub(crate) fn expect_overwrite(&self, inode: &Inode) -> FsResult<()> {
        self.sync_intent(&mut inode.edits().tracking.lock())
    }

    pub(super) fn sync_intent(&self, tracking: &mut Tracking) -> FsResult<()> {
        if tracking.has_unsynced_intent {
            self.intents.sync()?;
            tracking.has_unsynced_intent = false;
        }
        Ok(())
    }

    /// As [`Recorder::begin_write`], but [`Recorder::expect_overwrite`] must follow before an overwrite. Without `author`, the writer is
    /// named only when it writes.
    pub(crate) fn begin_writer(&self, inode: &Arc<Inode>, truncates: bool, author: Option<Caller>) -> FsResult<()> {
        match inode.kind {
            Kind::File => {}
            Kind::Directory => return Err(Errno::ISDIR.into()),
            _ => return Err(Errno::INVAL.into()),
        }
        self.stream.admit(false)?;
        self.queue.wait_for_room();
        if author.is_some() {
            // The new author has no part in it.
            self.freeze_finished_save(inode);
        }

        let who = author.unwrap_or(NODE);
        let add_author = || author.is_some() && self.add_actors(inode, &self.acting(Cause::Mount));
        let mut writing = inode.lock_unhashed();
        inode.expect_not_given_away()?;
        if let Some(dirty) = &mut writing.dirty {
            dirty.received = None;
            if add_author() {
                // A recovery knows the writers only from their intents.
                let id = self.note_write(inode, None, dirty.cause == Cause::Foreign, who)?;
                inode.edits().state.lock().intents.push(id);
            }
        } else {
            let stat = inode.stat()?;
            let row = self.inode_row(inode.id)?;
            let mark = Recorder::present_mark(row.as_ref(), &stat);
            let id = self.note_write(inode, row.as_ref().map(InodeRow::left), mark.is_foreign(), who)?;
            let keeps_recorded = row.is_some() && !truncates;
            // After a power cut, only the intent would say that the file had changed before the write.
            if keeps_recorded && mark.is_foreign() {
                self.intents.sync()?;
            }
            self.begin_tracking(inode, row.as_ref(), mark)?;
            if !truncates {
                let mut tracking = inode.edits().tracking.lock();
                tracking.has_unsynced_intent = keeps_recorded;
                tracking.is_only_opened = true;
                self.note_overwrite(inode, &mut tracking, 0..0);
            }

            // The ledger keeps the good content of a damaged file, until a program writes it.
            let is_foreign = mark.is_foreign() && !row.is_some_and(|row| row.differs() && !row.is_foreign());
            let cause = if is_foreign { Cause::Foreign } else { Cause::Mount };
            writing.dirty = Some(Box::new(Dirty::new(vec![id], cause, &stat)));
            self.add_actors(inode, &Actors::default());
            add_author();
        }
        writing.writers += 1;
        Ok(())
    }

    /// Note that the content or attributes of `inode` may change, or have changed without a report. `sealed` is its size and
    /// change time at the last report.
    ///
    /// # Errors
    /// The intent cannot be written.
    pub(crate) fn note_write(
        &self,
        inode: &Inode,
        sealed: Option<(u64, i64)>,
        foreign: bool,
        who: Caller,
    ) -> FsResult<u64> {
        let at = inode.names().first().map_or((0, Vec::new()), at_of);
        let intent = Intent::Write { inode: inode.id.0, at, sealed, foreign };
        self.intents.note(intent, who.uid, who.pid)
    }

    /// A writer of `inode` has ended. The last one passes the file to the workers.
    pub(crate) fn end_write(&self, inode: &Arc<Inode>, flushed: bool) {
        if inode.writing.lock().writers == 1 {
            self.notice_mapped_save(inode);
        }

        let mut writing = inode.writing.lock();
        writing.writers -= 1;
        writing.flushed -= u32::from(flushed);
        let last = writing.writers == 0;
        if last {
            self.note_close(inode, &writing);
            self.end_possible_actors(inode);
            inode.edits().tracking.lock().close();
            inode.edits().state.lock().close_views(inode);
        }
        drop(writing);
        if last {
            self.queue.push(inode, false);
        }
    }

    /// Mark a file as unreported, because it was just created, or because its content must be checked for another reason than a
    /// writer.
    pub(crate) fn mark_dirty(
        &self,
        inode: &Arc<Inode>,
        writing: &mut Writing,
        intents: Vec<u64>,
        cause: Cause,
        stat: &Stat,
    ) {
        match &mut writing.dirty {
            Some(dirty) => {
                dirty.intents.extend(intents);
                dirty.received = None;
            }
            None => writing.dirty = Some(Box::new(Dirty::new(intents, cause, stat))),
        }
        inode.edits().tracking.lock().is_only_opened = false;
        self.add_actors(inode, &self.acting(cause));
        self.expect_put(inode, writing);
    }

    /// `inode` has no name any more. Unless a program is still writing it, there is nothing left to report, and a hash in
    /// progress is stopped.
    pub(crate) fn drop_content(&self, inode: &Inode, writing: &mut Writing) {
        if writing.writers > 0 {
            return;
        }
        if let Some(dirty) = writing.dirty.take() {
            self.note_orphan(inode, &dirty, &inode.edits().state.lock());
            self.note(Vec::new(), dirty.intents);
            // The removal of a recorded file is reported next.
            let is_recorded = self.inode_row(inode.id).is_ok_and(|row| row.is_some());
            self.mark_logged(inode, &mut inode.edits().state.lock(), self.stream.last() + u64::from(is_recorded));
            self.mark_clean(inode);
        }
        if let Some(flag) = &writing.hashing {
            flag.store(true, Ordering::Release);
        }
    }

    /// The content of `inode` has been reported, or the file is gone. Call this while `writing` is locked.
    pub(crate) fn mark_clean(&self, inode: &Inode) {
        self.dirty.lock().remove(&inode.id);
        self.queue.forget(inode);
        self.settle_failures.lock().remove(&inode.id.0);
        self.open_files.forget(inode.id);
        self.end_edits(inode);
        self.end_tracking(inode);
    }

    pub(super) fn dirty_inode(&self, id: Id) -> Option<Arc<Inode>> {
        self.dirty.lock().get(&id).map(|(inode, _)| Arc::clone(inode))
    }

    /// Every inode with unreported content.
    pub(crate) fn dirty_inodes(&self) -> Vec<Arc<Inode>> {
        self.dirty.lock().values().map(|(inode, _)| inode.clone()).collect()
    }

    /// Number of inodes with unreported content.
    pub(crate) fn dirty_count(&self) -> usize {
        self.dirty.lock().len()
    }
}

impl Dirty {
    pub(crate) fn new(intents: Vec<u64>, cause: Cause, stat: &Stat) -> Self {
        Self {
            intents,
            cause,
            mtime_before_ns: stat.mtime_ns,
            times_set: false,
            since: Instant::now(),
            reported_open: false,
            accepted: false,
            received: None,
        }
    }
}
