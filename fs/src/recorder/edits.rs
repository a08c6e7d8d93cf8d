//! Tracks each change of a file's content, so that the file can be frozen between two of them.
//!
//! Each change goes through `apply`, which updates the file's baseline, and notes the overwritten groups for a recovery.

use super::{Recorder, Secured};
use crate::baseline::{Edges, groups_of, partial_groups};
use crate::change::Cause;
use crate::error::FsResult;
use crate::handle::FileHandle;
use crate::inode::{EditState, Frozen, Inode, Keeping, Tracking, View, Writing};
use crate::mark::Notice;
use parking_lot::{MutexGuard, RwLockReadGuard};
use rustix::io::Errno;
use std::cell::Cell;
use std::ops::Range;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A change that destroys more of a view waits for its hash, because that is faster than saving the pages.
pub(super) const MAX_SAVED_AT_ONCE: u64 = 2 << 20;

thread_local! {
    static IS_WRITING_BACK: Cell<bool> = const { Cell::new(false) };
}

/// Call `write`, which stores the pages of a mapping. They come back whole, with the bytes that the program has not written. So all
/// groups are compared first.
pub(crate) fn writing_back<T>(write: impl FnOnce() -> T) -> T {
    IS_WRITING_BACK.set(true);
    let written = write();
    IS_WRITING_BACK.set(false);
    written
}

pub(super) fn is_writing_back() -> bool {
    IS_WRITING_BACK.get()
}

/// A change of content in progress. Neither a snapshot nor a save falls into it.
pub(crate) struct Edit<'a> {
    recorder: &'a Recorder,
    inode: Arc<Inode>,
    frozen: Vec<Arc<Frozen>>,
    keeping: Vec<Arc<Keeping>>,
    round: u64,
    _gate: RwLockReadGuard<'a, ()>,
}

/// What a system call does to the content of a file.
pub(crate) enum Alteration<'a> {
    /// It writes these bytes at this offset.
    Write(u64, &'a [u8]),
    Append(&'a [u8]),
    Resize(u64),
    /// It changes this range, and perhaps the size. The new bytes do not pass through the node.
    Other(Range<u64>),
}

impl Alteration<'_> {
    /// The bytes that it changes in a file of this size.
    fn range(&self, size: u64) -> Range<u64> {
        match self {
            Alteration::Write(offset, data) => *offset..offset.saturating_add(data.len() as u64),
            Alteration::Append(data) => size..size.saturating_add(data.len() as u64),
            Alteration::Resize(new) if *new < size || *new == 0 => *new..u64::MAX,
            Alteration::Resize(_) => 0..0,
            Alteration::Other(range) => range.clone(),
        }
    }
}

impl Edit<'_> {
    /// Call `act`, which makes this alteration. Views keep their bytes, and the baseline follows. `file` is the backing file.
    pub(crate) fn apply<T, E: From<Errno>>(
        &self,
        file: impl AsFd,
        alteration: Alteration<'_>,
        act: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        let Edit { recorder, inode, .. } = self;
        self.preserve(alteration.range(u64::MAX));

        let mut tracking = inode.edits().tracking.lock();
        let size = if tracking.is_new() { 0 } else { self.present_size(&file, &mut tracking)? };
        let range = alteration.range(size);
        let empties = matches!(alteration, Alteration::Resize(0));
        let was_foreign = tracking.mark.is_foreign();
        let is_write = matches!(alteration, Alteration::Write(..) | Alteration::Append(_));
        let is_mapped = is_write && is_writing_back();
        let groups = if is_mapped { groups_of(&range).collect() } else { partial_groups(&range) };
        let edges = if empties { Edges::new() } else { recorder.check_edges(inode, &mut tracking, groups, size) };
        if !range.is_empty() && range.start < tracking.logged_size.unwrap_or(size) {
            recorder.note_overwrite(inode, &mut tracking, groups_of(&range));
            match recorder.sync_intent(&mut tracking) {
                // No program would get the error, so the pages would be lost.
                Err(error) if is_mapped => tracing::warn!(%error, "cannot sync the intent of a mapping"),
                synced => synced.map_err(|error| error.errno())?,
            }
        }

        let done = act();
        tracking.written_size = is_write.then_some(size.max(range.end));

        let baseline = &mut tracking.baseline;
        match alteration {
            Alteration::Resize(_) if done.is_err() => return done,
            Alteration::Resize(new) if !range.is_empty() => baseline.note_truncation(new, &edges),
            Alteration::Write(_, data) | Alteration::Append(data) if done.is_ok() => {
                baseline.note_write(range.start, data, edges);
            }
            // Without its size, the baseline allows any.
            _ => baseline.note_other(&range, rustix::fs::fstat(&file).ok().map(|stat| stat.st_size.cast_unsigned())),
        }

        tracking.note_change(empties);
        if let Some(path) = tracking.unkept_at.take_if(|_| !range.is_empty() && range.start < size) {
            recorder.stream.note(vec![Notice::Lost.row(&path)]);
        }
        if empties && was_foreign {
            recorder.note_emptied(inode, &mut tracking);
        }
        let has_other_cause = empties || tracking.mark.is_foreign() != was_foreign;
        drop(tracking);
        if has_other_cause {
            recorder.follow_mark(inode);
        }
        done
    }

    /// Fails if the file was replaced behind the mount.
    fn present_size(&self, file: impl AsFd, tracking: &mut MutexGuard<'_, Tracking>) -> Result<u64, Errno> {
        let mut stat = rustix::fs::fstat(&file)?;
        if (stat.st_nlink == 0 && !self.inode.is_unlinked()) || tracking.is_orphan {
            MutexGuard::unlocked(tracking, || self.recorder.expect_unreplaced(&self.inode))
                .map_err(|error| error.errno())?;
            stat = rustix::fs::fstat(&file)?;
        }
        Ok(stat.st_size.cast_unsigned())
    }

    /// Call this before the bytes of `range` change.
    fn preserve(&self, range: Range<u64>) {
        for keeping in &self.keeping {
            self.recorder.preserve_for_copy(&self.inode, keeping, &range);
        }
        for frozen in self.frozen.iter().filter(|frozen| range.start < range.end.min(frozen.view.size)) {
            frozen.doom();
        }

        // All views read through one descriptor.
        let Some(newest) = self.frozen.last() else { return };
        for frozen in &self.frozen {
            let unread = frozen.view.unread(&range);
            if unread.is_empty() {
                continue;
            }
            // A spill file for each of many small views would use up the descriptors.
            let is_small_spill = frozen.view.size <= MAX_SAVED_AT_ONCE && View::would_spill(frozen.view.size);
            if unread.end - unread.start > MAX_SAVED_AT_ONCE || is_small_spill {
                return self.recorder.hash_views(&self.inode);
            }

            let folder = self.recorder.outboards.folder();
            if let Err(error) = newest.file(&self.inode).and_then(|file| frozen.view.save(&file, &range, folder)) {
                tracing::debug!(ino = self.inode.ino.0, %error, "cannot save pages for a view");
                if frozen.is_large() { frozen.view.abandon() } else { self.recorder.hash_views(&self.inode) }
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
        if !self.recorder.add_actors(&self.inode, &handle.by) {
            return;
        }

        match self.recorder.note_write(&self.inode, None, dirty.cause == Cause::Foreign, handle.caller) {
            Ok(id) => self.inode.edits().state.lock().intents.push(id),
            // The file has an intent already, so a crash would only lose the name of this author.
            Err(error) => tracing::debug!(%error, "cannot note a writer"),
        }
    }
}

impl Drop for Edit<'_> {
    fn drop(&mut self) {
        self.inode.edits().state.lock().end(&self.inode);
    }
}

impl Recorder {
    /// Begin a change of content. The caller counts as a writer, and holds no lock of the recorder.
    ///
    /// # Errors
    /// As [`Recorder::before_loss`].
    pub(crate) fn begin_edit(&self, secured: Secured) -> FsResult<Edit<'_>> {
        self.freeze_finished_save(&secured.inode);
        self.admit_save(&secured.inode);
        let secured = self.renew(secured)?;
        let inode = Arc::clone(&secured.inode);

        let gate = self.snapshots.enter();
        let mut state = inode.edits().state.lock();
        if !std::mem::replace(&mut state.is_secured, true) {
            state.claim = secured.into_claim();
            state.frozen.iter().filter(|frozen| !frozen.is_large()).for_each(|frozen| _ = frozen.doom());
        }
        state.begin(&inode);
        state.save_at = None;
        self.mark_unlogged(&inode, &mut state);
        self.snapshots.note_change(true);

        let (frozen, keeping, round) = (state.frozen.clone(), state.keeping.clone(), state.round);
        drop(state);
        Ok(Edit { recorder: self, inode, frozen, keeping, round, _gate: gate })
    }

    /// Call `act`, which may set the modification time of a file. That must not pass for an unseen write.
    pub(crate) fn restamping<T>(&self, inode: &Inode, act: impl FnOnce() -> T) -> T {
        let Some(edits) = inode.edits.get() else { return act() };
        let is_unseen = edits.state.lock().has_unseen_writer;
        // Without both attributes, the new time counts as a write.
        let before = is_unseen.then(|| inode.stat());
        edits.state.lock().begin(inode);
        let done = act();
        if let Some(Ok(before)) = before
            && let Ok(after) = inode.stat()
        {
            edits.tracking.lock().baseline.restamp(&before, &after);
        }
        edits.state.lock().end(inode);
        done
    }

    pub(crate) fn mark_unlogged(&self, inode: &Arc<Inode>, state: &mut EditState) {
        state.written_us = crate::stream::now_us();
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
        state.is_secured = false;
        state.is_admitted = false;
        state.claim = None;
        state.save_at = None;
        state.is_partial = false;
        if std::mem::take(&mut state.is_unlogged) {
            if state.has_unseen_writer {
                state.written_us = crate::stream::now_us();
            }
            self.snapshots.unlogged.remove(inode.id, number, state.written_us);
        }
        self.note(Vec::new(), std::mem::take(&mut state.intents));
    }

    /// Whether a file that is not at rest is as its last put says. That put may still lack its hashes.
    pub(crate) fn is_as_logged(&self, inode: &Inode, writing: &Writing) -> bool {
        let state = inode.edits().state.lock();
        let is_foreign = writing.dirty.as_ref().is_some_and(|dirty| dirty.cause == Cause::Foreign);
        if state.is_unlogged {
            return false;
        }
        match (inode.stat(), self.inode_row(inode.id)) {
            (Ok(stat), Ok(Some(row))) => {
                let has_hashes = row.content.hashes().is_some() || state.has_views();
                row.matches(&stat) && has_hashes && (row.is_foreign() || !is_foreign)
            }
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
