//! Freezes a file: its put gets a place in the log now, and its hashes later from a view.
//!
//! Whoever needs those hashes first computes them: a worker, the delivery thread, or a writer that would destroy much of the view.

use super::open_files::protect_mapped_pages;
use super::{Namespace, Recorder};
use crate::baseline::Baseline;
use crate::change::{Cause, Evidence, Mark};
use crate::content::{Aside, CHUNK_BYTES, KeptAs};
use crate::error::FsResult;
use crate::hashing::{Filled, Hashed, Verdict};
use crate::inode::{Dirty, EditState, Frozen, Inode, LARGE_BYTES, Occasion, Pass, View, Writing};
use crate::lease::LeaseAnswer;
use crate::mark::Completion;
use crate::meter::HASHED_BYTES;
use crate::packs::{Need, Packs};
use crate::path::BucketPath;
use crate::read_twice::END_BYTES;
use crate::stat::Stat;
use crate::stream::{Outcome, Pending};
use crate::table::{self, InodeRow, Settled};
use crate::vfs::NODE;
use parking_lot::{Mutex, MutexGuard};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// A file with more holes is not frozen, because zeros are hashed like other bytes.
const MAX_HOLES: u64 = 64 << 30;
/// The same limit for a closed file whose data is not about to be lost. A worker hashes that without delaying the log.
const MAX_HOLES_AT_REST: u64 = 1 << 30;
/// An automatic snapshot gives up a large view when a program has waited for the log this long.
const PATIENCE: Duration = Duration::from_secs(2);

impl Recorder {
    /// Make writes through mappings show in the times of a file. This may be slow, so it comes before a snapshot's gate.
    pub(crate) fn watch_unseen(&self, inode: &Inode) {
        inode.edits().state.lock().watch(inode);
        // A file that cannot be read gets no hashes anyway.
        if let Ok(file) = inode.reader() {
            protect_mapped_pages(&file);
        }
    }

    /// Fill in the content of an archive's member. After an error, it gets no view, and its put has only a size.
    pub(crate) fn fill_to_freeze(&self, inode: &Arc<Inode>) {
        if let Some(behind) = self.behind.get() {
            drop((behind.complete)(inode));
        }
    }

    /// Whether a view of the file could be hashed in time.
    fn can_freeze(&self, inode: &Inode, writing: &Writing, stat: &Stat, occasion: Occasion) -> bool {
        let is_at_risk = occasion == Occasion::SparseRemoval && stat.holes() < stat.size;
        let max_holes = if writing.writers > 0 || is_at_risk { MAX_HOLES } else { MAX_HOLES_AT_REST };

        !self.is_unfilled(inode) && (stat.holes() <= max_holes || !self.is_hollow(inode))
    }

    /// Give the present content of a file its place in the log. No change of it is in progress.
    pub(crate) fn freeze(
        &self,
        names: &Namespace<'_>,
        inode: &Arc<Inode>,
        (writing, state): (&mut Writing, &mut EditState),
        occasion: Occasion,
    ) -> FsResult<()> {
        let (Some(dirty), Some(stat)) = (&writing.dirty, inode.stat_named()?) else {
            writing.dirty.iter().for_each(|dirty| self.note_orphan(inode, dirty, state));
            self.mark_logged(inode, state, self.stream.last());
            return Ok(());
        };
        if dirty.accepted {
            // `accept` is recording it.
            return Ok(());
        }

        let can_freeze = self.can_freeze(inode, writing, &stat, occasion);
        if !can_freeze && !occasion.is_snapshot() {
            // A worker may still hash this save.
            return Ok(());
        }

        let view = View::new(stat.size);
        state.check_stamp(inode);
        let is_captured = !state.is_disturbed && can_freeze;
        if !is_captured {
            view.abandon();
        }
        let row = self.inode_row(inode.id)?;
        let mark = Recorder::next_mark(inode, dirty, row.as_ref(), &Settled::Open);
        let mut tracking = inode.edits().tracking.lock();
        tracking.is_difference_frozen = is_captured && tracking.is_known_to_differ;
        if writing.writers > 0 && !state.has_unseen_writer {
            // From now on, a recovery can compare a new file too.
            self.note_overwrite(inode, &mut tracking, 0..0);
        }
        let holder = Arc::new(Mutex::new(Some(Arc::clone(inode))));
        let frozen = Arc::new(Frozen {
            baseline: tracking.baseline.clone(),
            changes: tracking.changes,
            mark,
            view,
            occasion,
            pass: Mutex::new(state.first_pass()),
            file: Mutex::default(),
            pinned: Mutex::default(),
            holder: Arc::downgrade(&holder),
            number: OnceLock::new(),
            result: OnceLock::new(),
            is_unreadable: AtomicBool::new(false),
        });
        drop(tracking);

        let always_new = Dirty { mtime_before_ns: i64::MIN, ..Dirty::new(Vec::new(), dirty.cause, &stat) };
        let content = (Settled::Open, Evidence::OpenWriters);
        let pending = self.pending(holder, &frozen);
        let reported = self.report_pending(names, (inode, row), &always_new, &stat, content, Some(pending))?;
        if reported.is_none() {
            self.note_orphan(inode, dirty, state);
        }

        let is_saved = state.is_saved();
        let save_at = state.save_at.filter(|_| !is_saved);
        self.mark_logged(inode, state, self.stream.last());
        let Some(number) = reported else { return Ok(()) };

        frozen.number.get_or_init(|| number);
        state.close_views(inode);
        state.frozen.push(frozen);
        state.stamp = Some((stat.mtime_ns, stat.size));
        state.is_disturbed = false;
        state.is_partial = !is_saved && writing.writers > 0;
        state.save_at = save_at.filter(|_| state.is_partial);
        self.end_round_of_actors(inode);

        if let Some(dirty) = &mut writing.dirty {
            // A partial content gets a second put when it turns out to be a save.
            dirty.mtime_before_ns = if state.is_partial { i64::MIN } else { stat.mtime_ns };
            dirty.times_set = false;
            dirty.reported_open |= !is_captured;
        }
        if let Some(flag) = writing.hashing.as_ref().filter(|_| is_captured) {
            flag.store(true, Ordering::Release);
        }
        Ok(())
    }

    fn pending(&self, holder: Arc<Mutex<Option<Arc<Inode>>>>, frozen: &Arc<Frozen>) -> Pending {
        let recorder = self.this.get().cloned().unwrap_or_default();
        let is_slow = frozen.is_large();
        let is_save = !frozen.occasion.is_snapshot();
        let bytes = frozen.view.size.min(LARGE_BYTES);
        let frozen = Arc::clone(frozen);

        let compute = move || {
            let inode = holder.lock().clone();
            if let Some(inode) = inode
                && frozen.result.get().is_none()
                && let Some(recorder) = recorder.upgrade()
            {
                recorder.hash_views_up_to(&inode, &frozen);
            }

            match frozen.result.get() {
                Some((completion, _)) => Outcome::Hashed(*completion),
                // A snapshot names its missing files itself.
                None if frozen.is_unreadable.load(Ordering::Acquire) && !frozen.occasion.is_snapshot() => Outcome::Lost,
                None => Outcome::GivenUp,
            }
        };
        Pending::Hashes { bytes, is_slow, is_save, compute: Box::new(compute) }
    }

    /// The paths of the large frozen files. Later changes wait for their hashes.
    pub(crate) fn large_frozen_paths(&self) -> FsResult<Vec<BucketPath>> {
        let mut paths: Vec<BucketPath> = Vec::new();
        for inode in self.dirty_inodes() {
            let is_large = inode.edits().state.lock().frozen.iter().any(|frozen| frozen.is_large());
            if is_large {
                let _no_rename = self.lock_names();
                paths.extend(self.current_links(&inode, None)?.into_iter().map(|(_, path)| path));
            }
        }
        paths.sort();
        Ok(paths)
    }

    /// Hash the present views of a file. The caller holds no lock of the inode.
    pub(crate) fn hash_views(&self, inode: &Arc<Inode>) {
        let Some(edits) = inode.edits.get() else { return };
        let mut state = edits.state.lock();
        let Some(newest) = state.frozen.last().cloned() else {
            state.check_stamp(inode);
            drop(state);
            // The last view is gone before its row is complete.
            return drop(edits.hashing.lock());
        };
        drop(state);
        self.hash_views_up_to(inode, &newest);
    }

    /// Hash the views of a file in order, until `wanted` is done. Nobody waits for a later view, even if another thread wants that.
    pub(crate) fn hash_views_up_to(&self, inode: &Arc<Inode>, wanted: &Arc<Frozen>) {
        let edits = inode.edits();
        loop {
            let one_at_a_time = edits.hashing.lock();
            let mut state = edits.state.lock();
            if !state.frozen.iter().any(|frozen| Arc::ptr_eq(frozen, wanted)) {
                return;
            }
            state.check_stamp(inode);
            let frozen = Arc::clone(&state.frozen[0]);
            drop(state);

            let began = Instant::now();
            let hashed = self.hash_view(inode, &frozen).unwrap_or_else(|error| {
                tracing::warn!(ino = inode.ino.0, %error, "cannot read a frozen file");
                frozen.is_unreadable.store(true, Ordering::Release);
                None
            });

            if frozen.is_large() && frozen.occasion.is_snapshot() {
                self.snapshots.schedule.note_hash(began.elapsed());
            }

            let mut writing = inode.writing.lock();
            writing.last_hash = Some((Instant::now(), began.elapsed()));
            if let Err(error) = self.finish_view(inode, &mut writing, &frozen, hashed) {
                tracing::debug!(ino = inode.ino.0, %error, "a frozen file is left to be settled");
            }
            if writing.dirty.is_some() && writing.writers == 0 {
                self.queue.push_locked(inode, &writing);
            }
            frozen.release();
            drop(writing);
            MutexGuard::unlock_fair(one_at_a_time);
        }
    }

    /// Call this before a file is changed or removed, without a lock. Its small views are then the only copies of their contents.
    /// A large one may only be the beginning of a file that grows, so it waits for a change that overlaps it.
    pub(super) fn doom_views(&self, inode: &Inode) {
        let Some(edits) = inode.edits.get() else { return };
        let views = edits.state.lock().frozen.clone();
        let late = views.iter().filter(|frozen| !frozen.is_large() && !frozen.doom()).count();
        if late > 0 {
            // After its pass, the content is a recorded one, and is kept as such.
            drop(edits.hashing.lock());
        }
    }

    /// Why the content of a view is stored.
    fn begin_pass(&self, frozen: &Frozen) -> KeptAs {
        let has_room = |packs: Arc<Packs>| packs.has_room(Need::Repair, frozen.view.size).unwrap_or(false);
        let is_at_risk = !self.packs_for_replaced().is_none_or(has_room);

        let mut pass = frozen.pass.lock();
        if *pass == Pass::Version {
            return KeptAs::Version;
        }
        if is_at_risk {
            *pass = Pass::AtRisk;
        }
        KeptAs::RepairCopy
    }

    /// Returns `None` if the view is given up.
    fn hash_view(&self, inode: &Inode, frozen: &Frozen) -> FsResult<Option<(Hashed<Aside>, Verdict)>> {
        if frozen.view.is_abandoned() {
            return Ok(None);
        }
        let file = {
            let _no_rename = inode.writing.lock();
            self.inodes.relieved(|| frozen.file(inode))?
        };

        let may_give_up = matches!(frozen.occasion, Occasion::Timer | Occasion::SparseRemoval) && frozen.is_large();
        let comparison = self.comparison(inode, frozen.baseline.clone());
        let hashing = self.hashing_version(inode, &file, frozen.view.size, self.begin_pass(frozen))?;
        let mut rest = frozen.view.size;
        let mut end: Vec<u8> = Vec::new();
        let hashed = hashing.comparing(comparison.clone()).run(&mut |chunk| {
            let count = rest.min(CHUNK_BYTES as u64) as usize;
            chunk.resize(count, 0);
            if frozen.view.read(&file, chunk)? < count || frozen.view.is_abandoned() {
                return Ok(Filled::Stopped);
            }
            if count > 0 && (self.queue.is_stopping() || (may_give_up && self.stream.blocked_for() > PATIENCE)) {
                // The next snapshot tries again.
                self.snapshots.note_change(true);
                return Ok(Filled::Stopped);
            }

            HASHED_BYTES.fetch_add(count as u64, Ordering::Relaxed);
            if self.outboards.are_sealed() {
                end.extend(&chunk[count.saturating_sub(END_BYTES)..]);
                end.drain(..end.len().saturating_sub(END_BYTES));
            }
            rest -= count as u64;
            Ok(if rest > 0 { Filled::More } else { Filled::Last })
        })?;

        let Some(hashed) = hashed else { return Ok(None) };
        if !end.is_empty() && frozen.occasion.is_snapshot() {
            self.ends.keep(hashed.hashes.blake3, &end);
        }
        let verdict = comparison.verdict(&hashed, &Stat::of_fd(&*file)?);
        Ok(Some((hashed, verdict)))
    }

    /// Complete the put of the oldest view. If the file has not changed since, complete its row too.
    fn finish_view(
        &self,
        inode: &Arc<Inode>,
        writing: &mut Writing,
        frozen: &Frozen,
        hashed: Option<(Hashed<Aside>, Verdict)>,
    ) -> FsResult<()> {
        let mut state = inode.edits().state.lock();
        state.check_stamp(inode);
        state.frozen.remove(0);
        let is_newest = !state.has_views();
        if is_newest && !state.has_unseen_writer {
            state.stamp = None;
            state.is_disturbed = false;
        }

        let Some((hashed, verdict)) = hashed.filter(|_| !frozen.view.is_abandoned()) else {
            self.snapshots.note_uncaptured(inode, frozen.number.get().copied().unwrap_or_default());
            if is_newest && writing.dirty.is_some() {
                self.mark_unlogged(inode, &mut state);
            }
            return Ok(());
        };

        let is_present = is_newest && !state.is_unlogged && writing.dirty.is_some();
        let may_rest = is_present && writing.writers == 0 && !state.is_partial;
        let at_rest = if may_rest { self.evidence_of_rest(inode, frozen) } else { None };
        let hashes = hashed.hashes;
        let mark = self.mark_view(inode, writing, frozen, verdict)?;
        let provenance = || self.next_provenance((hashed.size, &hashes.blake3), mark, true);
        let foreign = mark.is_foreign().then(provenance).transpose()?;
        let completion = Completion { hashes, evidence: at_rest.unwrap_or(Evidence::Stat), foreign };
        frozen.result.get_or_init(|| (completion, hashed.inner.unreported()));

        let Some(stat) = inode.stat_named()? else { return Ok(()) };
        self.outboards.keep(inode.id.0, hashed);
        let row = self.inode_row(inode.id)?.filter(|row| is_present && row.matches(&stat));
        let (Some(row), Some(dirty)) = (row, &mut writing.dirty) else { return Ok(()) };

        let mut ended: Vec<u64> = Vec::new();
        let mut covered = 0;
        if at_rest.is_some() {
            ended = std::mem::take(&mut dirty.intents);
            covered = ended.iter().copied().max().unwrap_or(0);
        } else if state.has_unseen_writer || writing.refused {
            self.note_write_intent(inode, dirty, &mut state)?;
        } else {
            ended = self.renew_intents(inode, dirty)?;
            state.has_write_intent = true;
        }
        let content = Settled::Hashed { hashes, lease: at_rest == Some(Evidence::Lease) };
        let mark = mark.max(row.mark());
        let row = InodeRow { content, intent: covered, ..row }.marked(mark);
        if !state.has_unseen_writer {
            inode.edits().tracking.lock().rebase(Baseline::of(row.size, hashes.blake3));
        }
        self.note(vec![table::set(table::inode_key(inode.id), &row)?], ended);

        if at_rest.is_some() {
            drop(state);
            writing.dirty = None;
            writing.refused = false;
            writing.moves_unseen = false;
            writing.reports += 1;
            self.mark_clean(inode);
        }
        Ok(())
    }

    /// The mark of a view with this verdict. The file and its row get it too, unless a program has emptied the file since.
    fn mark_view(&self, inode: &Inode, writing: &mut Writing, frozen: &Frozen, verdict: Verdict) -> FsResult<Mark> {
        let tracking = inode.edits().tracking.lock();
        let mark = frozen.mark.max(self.mark_for(&tracking, verdict));
        if verdict == Verdict::Expected || tracking.emptied_at > frozen.changes {
            return Ok(mark);
        }
        let mark = mark.max(tracking.mark);
        drop(tracking);

        self.apply_verdict(inode, writing, verdict);
        if let Some(row) = self.inode_row(inode.id)?.filter(|row| row.content == Settled::Open) {
            self.stream.note(vec![table::set(table::inode_key(inode.id), &row.marked(mark))?]);
        }
        Ok(mark)
    }

    /// `None` if a closed file may have a writer that wizefs does not know of.
    fn evidence_of_rest(&self, inode: &Inode, frozen: &Frozen) -> Option<Evidence> {
        // After an error, a worker settles the file and reports it.
        let file = frozen.file(inode).ok()?;
        match self.ask_for_lease(inode, &file).ok()? {
            LeaseAnswer::Granted(_) => Some(Evidence::Lease),
            LeaseAnswer::Unsupported => Some(Evidence::Stat),
            LeaseAnswer::Writers => None,
        }
    }

    /// Call this before an open file gets a row with hashes. A new file has only an intent for its name, so a recovery would trust
    /// the times in that row.
    pub(super) fn note_write_intent(&self, inode: &Inode, dirty: &mut Dirty, state: &mut EditState) -> FsResult<()> {
        if !state.has_write_intent {
            dirty.intents.push(self.note_write(inode, None, dirty.cause == Cause::Foreign, NODE)?);
            self.note_overwrite(inode, &mut inode.edits().tracking.lock(), 0..0);
            state.has_write_intent = true;
        }
        Ok(())
    }
}
