//! Tracks each change of a file's content, so that the file can be frozen between two of them.

use super::Recorder;
use crate::change::Cause;
use crate::handle::FileHandle;
use crate::inode::{EditState, Frozen, Inode, Writing};
use parking_lot::RwLockReadGuard;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A change that destroys more of a view waits for its hash, because that is faster than saving the pages.
const MAX_SAVED_AT_ONCE: u64 = 2 << 20;

/// A change of content in progress. Neither a snapshot nor a save falls into it.
pub(crate) struct Edit<'a> {
    recorder: &'a Recorder,
    inode: &'a Arc<Inode>,
    frozen: Vec<Arc<Frozen>>,
    round: u64,
    _gate: RwLockReadGuard<'a, ()>,
}

impl Edit<'_> {
    /// Call this before the bytes of `range` change.
    pub(crate) fn preserve(&self, range: Range<u64>) {
        for frozen in &self.frozen {
            let unread = frozen.view.unread(&range);
            if unread.is_empty() {
                continue;
            }
            if unread.end - unread.start > MAX_SAVED_AT_ONCE {
                return self.recorder.hash_views(self.inode);
            }

            let folder = self.recorder.outboards.folder();
            if let Err(error) = frozen.file(self.inode).and_then(|file| frozen.view.save(&file, &range, folder)) {
                tracing::debug!(ino = self.inode.ino.0, %error, "cannot save pages for a view");
                if frozen.is_large() { frozen.view.abandon() } else { self.recorder.hash_views(self.inode) }
            }
        }
    }

    /// Name the program of `handle` as an author of the next put.
    pub(crate) fn attribute_to(&self, handle: &FileHandle) {
        if handle.written_in.swap(self.round, Ordering::AcqRel) == self.round {
            return;
        }
        let writing = self.inode.writing.lock();
        let Some(dirty) = &writing.dirty else { return };
        if !self.recorder.add_actors(self.inode, &handle.by) {
            return;
        }

        match self.recorder.note_write(self.inode, None, dirty.cause == Cause::Foreign, handle.caller) {
            Ok(id) => self.inode.edits().state.lock().intents.push(id),
            // The file has an intent already, so a crash would only lose the name of this author.
            Err(error) => tracing::debug!(%error, "cannot note a writer"),
        }
    }
}

impl Drop for Edit<'_> {
    fn drop(&mut self) {
        self.inode.edits().state.lock().end(self.inode);
    }
}

impl Recorder {
    /// Begin a change of content. The caller counts as a writer, and holds no lock of the recorder.
    pub(crate) fn begin_edit<'a>(&'a self, inode: &'a Arc<Inode>) -> Edit<'a> {
        self.freeze_finished_save(inode);

        let gate = self.snapshots.enter();
        let mut state = inode.edits().state.lock();
        state.begin(inode);
        state.save_at = None;
        self.mark_unlogged(inode, &mut state);
        self.snapshots.note_change(true);

        Edit { recorder: self, inode, frozen: state.frozen.clone(), round: state.round, _gate: gate }
    }

    /// Call `act`, which may set the modification time of a file. That must not pass for an unseen write.
    pub(crate) fn restamping<T>(&self, inode: &Inode, act: impl FnOnce() -> T) -> T {
        let Some(edits) = inode.edits.get() else { return act() };
        edits.state.lock().begin(inode);
        let done = act();
        edits.state.lock().end(inode);
        done
    }

    pub(crate) fn mark_unlogged(&self, inode: &Arc<Inode>, state: &mut EditState) {
        if !std::mem::replace(&mut state.is_unlogged, true) {
            self.snapshots.unlogged.add(inode, &self.stream);
        }
    }

    /// An unreported file needs a put although nobody has written it. Only its hash shows whether a foreign one does.
    pub(crate) fn expect_put(&self, inode: &Arc<Inode>, writing: &Writing) {
        if let Some(dirty) = writing.dirty.as_ref().filter(|dirty| dirty.cause != Cause::Foreign) {
            self.mark_unlogged(inode, &mut inode.edits().state.lock());
            self.note_change(dirty.cause);
        }
    }

    /// The file is at rest, or gone.
    pub(super) fn end_edits(&self, inode: &Inode) {
        let mut state = inode.edits().state.lock();
        self.mark_logged(inode, &mut state, self.stream.last());
        state.has_unseen_writer = false;
        state.has_write_intent = false;
        if !state.has_views() {
            state.stamp = None;
            state.is_disturbed = false;
        }
    }

    /// The change with this number brings the log up to date with the file.
    pub(crate) fn mark_logged(&self, inode: &Inode, state: &mut EditState, number: u64) {
        state.round += 1;
        state.save_at = None;
        state.is_partial = false;
        if std::mem::take(&mut state.is_unlogged) {
            self.snapshots.unlogged.remove(inode.id, number);
        }
        self.note(Vec::new(), std::mem::take(&mut state.intents));
    }

    /// Whether a file that is not at rest is as its last put says. That put may still lack its hashes.
    pub(crate) fn is_as_logged(&self, inode: &Inode, writing: &Writing) -> bool {
        let state = inode.edits().state.lock();
        let is_foreign = writing.dirty.as_ref().is_some_and(|dirty| dirty.cause == Cause::Foreign);
        if state.is_unlogged || is_foreign {
            return false;
        }
        match (inode.stat(), self.inode_row(inode.id)) {
            (Ok(stat), Ok(Some(row))) => row.matches(&stat) && (row.content.hashes().is_some() || state.has_views()),
            // The next report returns the error.
            _ => false,
        }
    }

    /// Whether a file has a content that is not recorded, or that a program has not finished. Being open is not enough.
    pub(crate) fn is_changing(&self, inode: &Inode) -> bool {
        let writing = inode.writing.lock();
        if writing.dirty.is_none() {
            return false;
        }

        let state = inode.edits().state.lock();
        let is_unfinished = state.is_partial || state.has_views();
        drop(state);
        is_unfinished || writing.writers == 0 || !self.is_as_logged(inode, &writing)
    }
}
