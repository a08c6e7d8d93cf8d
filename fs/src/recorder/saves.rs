//! Makes a version of each finished save, even if the file stays open or the workers are behind.
//!
//! A save is a `close` or an `fsync` that no write follows for a moment. The saver thread freezes it when that moment is over.
//! An operation that would destroy a save does not rely on that thread, and freezes it first.

use super::queue::REST;
use super::{Namespace, Recorder};
use crate::inode::{Inode, LARGE_BYTES, Occasion, Writing};
use crate::stat::Stat;
use crate::stream::HEAVY_BYTES;
use parking_lot::{Condvar, Mutex};
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// The pause after an `fsync` that makes it a save. A busy database pauses less.
const REST_AFTER_FSYNC: Duration = Duration::from_secs(1);
/// The saver comes this much later than a worker, which is cheaper because it needs no view.
const GRACE: Duration = Duration::from_millis(20);

#[derive(Debug, Default)]
pub(crate) struct Saves {
    timers: Mutex<Timers>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct Timers {
    files: BTreeMap<(Instant, u64), Weak<Inode>>,
    is_stopping: bool,
}

impl Saves {
    fn schedule(&self, inode: &Arc<Inode>, scheduled: &mut Option<Instant>, at: Instant) {
        if scheduled.is_some_and(|scheduled| scheduled <= at) {
            return;
        }
        *scheduled = Some(at);

        let mut timers = self.timers.lock();
        if timers.files.first_key_value().is_none_or(|((first, _), _)| at < *first) {
            self.changed.notify_one();
        }
        timers.files.insert((at, inode.id.0), Arc::downgrade(inode));
    }

    /// Wait for the next files whose timers have expired. `None` when the bucket closes.
    fn expired(&self) -> Option<Vec<Weak<Inode>>> {
        let mut timers = self.timers.lock();
        while !timers.is_stopping {
            match timers.files.first_key_value().map(|((first, _), _)| *first) {
                None => self.changed.wait(&mut timers),
                Some(first) if first.elapsed() < GRACE => _ = self.changed.wait_until(&mut timers, first + GRACE),
                Some(first) => {
                    let later = timers.files.split_off(&(first + GRACE / 2, 0));
                    return Some(std::mem::replace(&mut timers.files, later).into_values().collect());
                }
            }
        }
        None
    }

    pub(crate) fn stop(&self) {
        self.timers.lock().is_stopping = true;
        self.changed.notify_all();
    }
}

fn is_large(inode: &Inode) -> bool {
    inode.likely_size() > LARGE_BYTES
}

fn has_finished_save(inode: &Inode) -> bool {
    inode.edits.get().is_some_and(|edits| edits.state.lock().is_saved())
}

impl Recorder {
    /// A program has closed a file that it has written.
    pub(crate) fn note_close(&self, inode: &Arc<Inode>, writing: &Writing) {
        self.expect_save(inode, writing, REST);
    }

    pub(crate) fn note_fsync(&self, inode: &Arc<Inode>) {
        self.notice_mapped_save(inode);
        self.expect_save(inode, &inode.writing.lock(), REST_AFTER_FSYNC);
    }

    /// What a crash has left in a file is a finished save. It gets no timer, because the recovery queues it for the workers.
    pub(crate) fn note_closed_by_crash(&self, inode: &Inode) {
        let mut state = inode.edits().state.lock();
        if self.snapshots.are_on() && state.is_unlogged {
            state.save_at = Some(Instant::now());
        }
    }

    /// Find writes that have bypassed the node, before an `fsync` or a `close` makes them a save.
    pub(super) fn notice_mapped_save(&self, inode: &Arc<Inode>) {
        if self.snapshots.are_on() && self.has_unseen_writer(inode) {
            self.notice_unseen_write(inode);
            // Its writes could not end the last rest.
            inode.edits().state.lock().save_at = None;
        }
    }

    fn expect_save(&self, inode: &Arc<Inode>, writing: &Writing, rest: Duration) {
        if writing.dirty.is_none() || !self.snapshots.are_on() {
            return;
        }
        let mut state = inode.edits().state.lock();
        if !state.is_unlogged && !state.is_partial {
            return;
        }

        let now = Instant::now();
        let mut at = now + rest;
        if writing.due(now) > at && is_large(inode) {
            at = writing.due(now);
        }
        at = at.min(state.save_at.unwrap_or(at));
        state.save_at = Some(at);
        self.saves.schedule(inode, &mut state.scheduled, at);
    }

    /// Act as if the pause after each `close` and `fsync` so far were over.
    pub(crate) fn end_pauses(&self) {
        for inode in self.dirty_inodes() {
            if let Some(save_at) = &mut inode.edits().state.lock().save_at {
                *save_at = Instant::now();
            }
        }
    }

    /// The saver thread. It does not yield to programs, because the time of a put must be that of its save.
    pub(crate) fn save_in_time(&self) {
        while let Some(files) = self.saves.expired() {
            for inode in files.iter().filter_map(Weak::upgrade) {
                inode.edits().state.lock().scheduled = None;
                if has_finished_save(&inode) && is_large(&inode) {
                    // It is not frozen, so its put gets the time of its hash.
                    self.queue.push(&inode, true);
                    continue;
                }
                if inode.writing.lock().hashing.is_none() {
                    self.freeze_finished_save(&inode);
                }

                let mut state = inode.edits().state.lock();
                if state.has_views() && state.has_unseen_writer {
                    // Its next write would destroy the view.
                    self.queue.push(&inode, true);
                } else if state.has_views() && self.shared {
                    // An open file is not in the queue, and delivery may wait long.
                    self.queue.push_later(&inode, Duration::ZERO);
                }
                if let Some(at) = state.save_at {
                    self.saves.schedule(&inode, &mut state.scheduled, at.max(Instant::now() + GRACE));
                }
            }
        }
    }

    /// Freeze the content of a file if it is a finished save. The caller holds no lock.
    pub(crate) fn freeze_finished_save(&self, inode: &Arc<Inode>) {
        if has_finished_save(inode) {
            let names = self.lock_names();
            self.freeze_save(&names, inode, &mut inode.writing.lock(), Occasion::Save);
        }
    }

    /// Hold back a program that begins a heavy save while too many wait for their hashes. Each save waits only once. The caller holds
    /// no lock of the recorder.
    pub(super) fn admit_save(&self, inode: &Inode) {
        if !self.stream.is_outpaced() || inode.likely_size() < HEAVY_BYTES {
            return;
        }
        let is_admitted = std::mem::replace(&mut inode.edits().state.lock().is_admitted, true);
        if !is_admitted {
            self.stream.wait_while_outpaced();
        }
    }

    /// Freeze the open files that a program has just closed or synced, unless it writes on at once.
    pub(crate) fn freeze_saves_after_pause(&self, files: &[Arc<Inode>]) {
        let latest = Instant::now() + REST_AFTER_FSYNC;
        for inode in files {
            let save_at = inode.edits().state.lock().save_at;
            if let Some(at) = save_at.filter(|at| *at <= latest) {
                std::thread::sleep(at.saturating_duration_since(Instant::now()));
                self.freeze_finished_save(inode);
            }
        }
    }

    /// End the delay of a file's saves, before an operation that a view cannot follow. The caller holds no lock.
    pub(crate) fn hash_small_saves(&self, inode: &Arc<Inode>) {
        if inode.edits.get().is_some_and(|edits| edits.state.lock().has_only_small_views()) {
            self.hash_views(inode);
        }
    }

    fn freeze_save(&self, names: &Namespace<'_>, inode: &Arc<Inode>, writing: &mut Writing, occasion: Occasion) {
        if inode.edits().state.lock().has_unseen_writer {
            self.watch_unseen(inode);
        }

        let mut state = inode.edits().state.lock();
        if state.active > 0 || !state.is_saved() {
            return;
        }
        if let Err(error) = self.freeze(names, inode, (writing, &mut state), occasion) {
            // The file stays unreported, so a worker tries again and reports the failure.
            tracing::warn!(ino = inode.ino.0, %error, "cannot freeze a save");
            state.save_at = None;
        }
    }

    /// A name of the file is about to be removed or replaced. Its saves must stay readable.
    pub(crate) fn keep_saves(&self, names: &Namespace<'_>, inode: &Arc<Inode>, writing: &mut Writing, before: &Stat) {
        let Some(edits) = inode.edits.get() else { return };
        for occasion in [Occasion::Save, Occasion::SparseRemoval] {
            if has_finished_save(inode) {
                self.freeze_save(names, inode, writing, occasion);
            }
        }

        let state = edits.state.lock();
        for frozen in &state.frozen {
            frozen.doom();
            // Hashing tries again, and reports the error.
            if self.is_own_and_local(inode) {
                *frozen.pinned.lock() = inode.fd().ok();
            } else {
                drop(frozen.file(inode));
            }
        }
        let has_views = state.has_views();
        drop(state);
        if has_views {
            self.note_removal(inode, before.blocks.saturating_mul(512));
        }
    }
}
