//! Snapshots: positions in the log whose tree existed at one instant, open files included.
//!
//! Every change of the backing holds the gate or the namespace lock. A snapshot takes both, freezes each file whose content is not in
//! the log, and reserves the place of its record. Hashes and the manifest follow while programs continue.
//!
//! The changed rows of the table lead to the entries whose metadata is read, and `builder` writes their pages into the packs.
//!
//! Views need no recovery: after a crash, the intents record the files again. Reflinks or freezing the disk would need another
//! file system, or root. Holding back `fsync` would stall programs for a whole copy, and miss those that never sync.

mod builder;
mod gaps;
mod scan;
mod schedule;
mod state;

use crate::change::{Cause, SinkError, Snapshot};
use crate::error::FsResult;
use crate::inode::Inode;
use crate::recorder::{Namespace, Occasion, Recorder};
use crate::stream::now_us;
use gaps::Unlogged;
use parking_lot::{Mutex, RwLock, RwLockReadGuard, RwLockWriteGuard};
use scan::Scan;
use schedule::Schedule;
use state::State;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The timeout of the first attempt to close the gate. A waiting snapshot blocks new writers, so it backs off and retries.
const FIRST_WAIT: Duration = Duration::from_millis(2);
const LAST_WAIT: Duration = Duration::from_secs(1);
/// If more files or entries than this have changed, most are handled before the gate closes.
const FEW: usize = 32;
/// How often that is repeated if programs are faster.
const ROUNDS: usize = 8;

/// What a recorder knows about snapshots.
#[derive(Debug, Default)]
pub(crate) struct Snapshots {
    are_on: AtomicBool,
    /// Changes were not tracked for a while, or the last manifest is lost.
    were_off: AtomicBool,
    pub(super) is_adopted: AtomicBool,
    gate: RwLock<()>,
    pub(crate) unlogged: Unlogged,
    uncaptured: Mutex<Vec<(Arc<Inode>, u64)>>,
    pub(crate) schedule: Schedule,
    /// Locked while a snapshot is taken.
    state: Mutex<State>,
    /// Shared by imports, whose half-recorded trees need no snapshot.
    pub(crate) importing: RwLock<()>,
}

impl Snapshots {
    pub(crate) fn are_on(&self) -> bool {
        self.are_on.load(Ordering::Acquire)
    }

    /// Hold this during a change of the backing that does not take the namespace lock.
    pub(crate) fn enter(&self) -> RwLockReadGuard<'_, ()> {
        self.gate.read()
    }

    /// Something has changed, by a program or else by a command.
    pub(crate) fn note_change(&self, is_of_program: bool) {
        if self.are_on() {
            self.schedule.note_change(is_of_program);
        }
    }

    /// Make the next snapshot scan all entries and write all pages.
    pub(crate) fn discard_manifest(&self) {
        self.were_off.store(true, Ordering::Release);
    }

    /// Wait until a snapshot in progress is complete.
    pub(crate) fn wait_for_present(&self) {
        drop(self.state.lock());
    }

    pub(crate) fn note_uncaptured(&self, inode: &Arc<Inode>, put: u64) {
        if self.are_on() {
            self.uncaptured.lock().push((Arc::clone(inode), put));
        }
    }
}

/// The place of a record in the stream. It stays empty if this is dropped early.
struct Slot(Arc<OnceLock<Option<Snapshot>>>);

impl Drop for Slot {
    fn drop(&mut self) {
        self.0.get_or_init(|| None);
    }
}

impl Recorder {
    /// Ask the sink whether it takes snapshots now.
    pub(crate) fn refresh_snapshots(&self) -> bool {
        let are_on = self.stream.sink().takes_snapshots();
        if self.snapshots.are_on.swap(are_on, Ordering::AcqRel) != are_on {
            self.snapshots.were_off.store(true, Ordering::Release);
            // A view does not protect against writes behind the mount.
            self.queue.set_protected(are_on && !self.shared);
            self.stream.touched.set_on(are_on && self.behind.get().is_none());
            if self.kernel.read().is_some() {
                self.snapshots.note_change(true);
            }
        }
        are_on
    }

    /// Note a change for the schedule. The changes of commands are complete, so their snapshot is less urgent.
    pub(crate) fn note_change(&self, cause: Cause) {
        self.snapshots.note_change(match cause {
            Cause::Mount => self.kernel.read().is_some(),
            Cause::Import | Cause::Recovered | Cause::Foreign => true,
            Cause::Put => false,
        });
    }

    /// The metadata at these keys of the table has changed, perhaps without a new row.
    pub(crate) fn touch(&self, keys: &[Vec<u8>]) {
        self.stream.touched.add(keys.iter().map(Vec::as_slice));
        self.note_change(Cause::Mount);
    }

    pub(crate) fn can_take_snapshot(&self) -> bool {
        self.refresh_snapshots()
            && !self.snapshots.importing.is_locked()
            && !matches!(self.stream.sink().admits(), Err(SinkError::Elsewhere(_) | SinkError::Broken(_)))
    }

    /// Take a snapshot if the sink wants them and anything has changed. Returns when the sink has it.
    pub(crate) fn take_snapshot(&self, occasion: Occasion) -> FsResult<()> {
        let mut state = self.snapshots.state.lock();
        if !self.can_take_snapshot() {
            return Ok(());
        }
        self.stream.expect_running()?;
        if self.snapshots.were_off.swap(false, Ordering::AcqRel) {
            *state = State::default();
        }

        // A bucket that nobody has changed must close on a full disk.
        let has_changed = state.change.is_some_and(|change| change != self.stream.last())
            || self.stream.touched.len() > 0
            || self.dirty_count() > 0;
        if !has_changed && self.stream.sink().admits().is_err() {
            return Ok(());
        }

        self.capture(&mut state, occasion).inspect_err(|_| {
            *state = State::default();
            self.snapshots.note_change(true);
        })
    }

    fn capture(&self, state: &mut State, occasion: Occasion) -> FsResult<()> {
        self.prepare(state, occasion)?;

        let (gate, names) = self.close_gate();
        let (mut snapshot, frozen) = self.freeze_all(&names, occasion)?;
        let entries = Scan::new(self, Some(&names)).touched(self.stream.touched.take())?;
        let slot = Slot(self.stream.reserve_snapshot());
        self.snapshots.schedule.note_snapshot();
        drop((names, gate));

        state.manifest.update(self, entries)?;
        let has_manifest = self.behind.get().is_none();
        let has_same_tree = state.change == Some(snapshot.change);
        if has_same_tree && !(has_manifest && state.manifest.has_changes()) {
            return Ok(());
        }
        if has_manifest {
            snapshot.manifest = state.manifest.write(self)?;
            let has_lacked = std::mem::replace(&mut state.lacks_manifest, snapshot.manifest.is_none());
            if state.lacks_manifest {
                // It is tried again. Only its success is worth another record.
                self.snapshots.note_change(false);
                if has_lacked && has_same_tree {
                    return Ok(());
                }
            }
        }

        // The delivery thread begins with the first of them.
        self.stream.hurry();
        frozen.iter().rev().for_each(|inode| self.hash_views(inode));
        self.stream.wait_in_background(snapshot.change)?;

        let mut uncaptured = std::mem::take(&mut *self.snapshots.uncaptured.lock());
        uncaptured.retain(|(_, put)| *put <= snapshot.change);
        snapshot.uncaptured = uncaptured.iter().map(|(_, put)| *put).collect();
        snapshot.since = state.change.replace(snapshot.change).unwrap_or(snapshot.change);
        if self.stream.sink().drops_snapshots() {
            state.change = None;
            self.snapshots.note_change(false);
        }
        self.save_state(state, snapshot.change)?;
        slot.0.get_or_init(|| Some(snapshot));

        // An append-only file that is written behind the mount cannot be frozen. Record it after the snapshot instead.
        for (inode, _) in uncaptured {
            if self.has_unseen_writer(&inode) {
                self.read_open_content(&inode)?;
            }
        }
        self.stream.drain()
    }

    /// Do the slow part of the work while the gate is open.
    fn prepare(&self, state: &mut State, occasion: Occasion) -> FsResult<()> {
        match self.behind.get() {
            None => state.manifest.rescan_if_needed(self, occasion == Occasion::Timer)?,
            Some(_) => self.snapshots.unlogged.all().iter().for_each(|inode| self.fill_to_freeze(inode)),
        }

        for _ in 0..ROUNDS {
            let mut closed = self.snapshots.unlogged.all();
            closed.retain(|inode| inode.writing.lock().writers == 0);
            if closed.len() <= FEW && self.stream.touched.len() <= FEW {
                break;
            }

            for inode in closed.iter().skip(FEW) {
                let names = self.lock_names();
                self.freeze_if_finished(&names, inode, occasion)?;
                names.hand_over();
            }
            state.manifest.update(self, Scan::new(self, None).touched(self.stream.touched.take())?)?;
        }

        self.notice_unseen_writes().iter().for_each(|inode| self.watch_unseen(inode));
        Ok(())
    }

    /// Wait until no change is in progress, and keep new ones out.
    pub(crate) fn close_gate(&self) -> (RwLockWriteGuard<'_, ()>, Namespace<'_>) {
        let mut wait = FIRST_WAIT;
        loop {
            if let Some(gate) = self.snapshots.gate.try_write_for(wait)
                && let Some(names) = self.try_lock_names(wait)
            {
                return (gate, names);
            }
            std::thread::sleep(wait);
            wait = (wait + wait / 4).min(LAST_WAIT);
        }
    }

    /// Freeze a file unless a program is in the middle of writing it.
    fn freeze_if_finished(&self, names: &Namespace<'_>, inode: &Arc<Inode>, occasion: Occasion) -> FsResult<()> {
        let mut writing = inode.writing.lock();
        let mut state = inode.edits().state.lock();
        if state.is_unlogged && state.active == 0 && (writing.writers == 0 || state.is_saved()) {
            self.freeze(names, inode, (&mut writing, &mut state), occasion)?;
        }
        Ok(())
    }

    fn freeze_all(&self, names: &Namespace<'_>, occasion: Occasion) -> FsResult<(Snapshot, Vec<Arc<Inode>>)> {
        // These files count as not logged again.
        self.snapshots.uncaptured.lock().clear();
        self.notice_unseen_writes();

        let files = self.snapshots.unlogged.all();
        for inode in &files {
            self.freeze_if_finished(names, inode, occasion)?;
        }

        let last_finished = self.stream.last();
        for inode in &files {
            let mut writing = inode.writing.lock();
            let mut state = inode.edits().state.lock();
            if state.is_unlogged && writing.writers > 0 {
                // Its program is in the middle of a save, so no earlier moment of this gap was quiet.
                state.written_us = now_us();
                self.freeze(names, inode, (&mut writing, &mut state), occasion)?;
            }
        }

        let change = self.stream.last();
        let gaps = self.snapshots.unlogged.take_gaps(change);
        let snapshot = Snapshot {
            time_us: now_us(),
            change,
            since: change,
            quiet_us: gaps.joined.iter().map(|gap| gap.quiet_us).collect(),
            gaps: gaps.joined.into_iter().map(|gap| gap.changes).collect(),
            long_gaps: gaps.long.into_iter().map(|gap| (gap.changes, gap.quiet_us)).collect(),
            partial: change - last_finished,
            uncaptured: Vec::new(),
            is_requested: occasion == Occasion::Request,
            manifest: None,
        };
        Ok((snapshot, files))
    }
}
