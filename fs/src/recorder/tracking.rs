//! Keeps the baseline and the mark of a file while programs write it, and marks the file when it differs from its baseline.

use super::Recorder;
use crate::baseline::{Baseline, EVERYTHING, Edges, groups_of};
use crate::change::{Cause, Mark, Row};
use crate::error::FsResult;
use crate::hashing::{Comparison, Verdict};
use crate::inode::{Dirty, Inode, LARGE_BYTES, Tracking, Writing};
use crate::intent::Intent;
use crate::mark::Provenance;
use crate::path::BucketPath;
use crate::ranges::Ranges;
use crate::recorder::Purpose;
use crate::stat::{Id, Stat};
use crate::table::InodeRow;
use crate::vfs::NODE;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

/// After this many intents for overwritten ranges, one more covers the whole file.
const MAX_OVERWRITES: usize = 256;

/// Reading this much delays an `open` by a few milliseconds.
const SMALL_BYTES: u64 = 4 << 20;

impl Recorder {
    /// The mark of a file that has this row, and these attributes now.
    pub(crate) fn present_mark(row: Option<&InodeRow>, stat: &Stat) -> Mark {
        match row {
            Some(row) if row.differs() => Mark::Damaged,
            Some(row) if row.matches(stat) => row.mark(),
            Some(row) => row.mark().max(Mark::Foreign),
            None => Mark::Foreign,
        }
    }

    pub(super) fn provenance(&self, blake3: &[u8; 32]) -> FsResult<Provenance> {
        Ok(Provenance::decode(self.stream.row(&Provenance::key(blake3))?))
    }

    /// The provenance of a foreign content. Another file may have the same one, so what is known about it stays.
    pub(super) fn next_provenance(
        &self,
        (size, blake3): (u64, &[u8; 32]),
        mark: Mark,
        has_writes: bool,
    ) -> FsResult<Provenance> {
        let mut next = Provenance { is_damaged: mark == Mark::Damaged, has_writes };
        if let row @ Some(_) = self.stream.row(&Provenance::key(blake3))?.filter(|_| size > 0) {
            let known = Provenance::decode(row);
            next.is_damaged |= known.is_damaged;
            next.has_writes |= known.has_writes;
        }
        Ok(next)
    }

    /// The row that connects a new name of a damaged file with its history.
    pub(crate) fn origin_row(&self, id: Id, row: &InodeRow, path: &BucketPath) -> FsResult<Option<Row>> {
        let Some(hashes) = row.content.hashes().filter(|_| row.is_damaged()) else { return Ok(None) };
        let Some((_, origin)) = self.delivered_entry(id)? else { return Ok(None) };
        Ok(Some(Row { key: Provenance::origin_key(&hashes.blake3, path.as_bytes()), value: Some(origin.put.to_vec()) }))
    }

    /// Whether a row has a foreign content with the work of programs in it.
    pub(crate) fn has_foreign_writes(&self, row: Option<&InodeRow>) -> FsResult<bool> {
        let Some(row) = row.filter(|row| row.is_foreign()) else { return Ok(false) };
        let Some(hashes) = row.content.hashes() else { return Ok(true) };
        Ok(self.provenance(&hashes.blake3)?.has_writes)
    }

    /// Begin to follow a file that has this row and this mark. Its `writing` is locked.
    pub(crate) fn begin_tracking(&self, inode: &Inode, row: Option<&InodeRow>, mark: Mark) -> FsResult<()> {
        let has_writes = self.has_foreign_writes(row)?;
        let is_unfilled = self.is_unfilled(inode);
        let mut tracking = inode.edits().tracking.lock();
        tracking.mark = mark;
        tracking.has_writes = has_writes;
        tracking.logged_size = row.map(|row| row.size);

        let Some((row, hashes)) = row.and_then(|row| Some((row, row.content.hashes()?))) else { return Ok(()) };
        tracking.baseline = Baseline::of(row.size, hashes.blake3);
        tracking.is_known_to_differ = mark > row.mark();
        tracking.is_difference_frozen = false;
        if is_unfilled {
            // The stage compares the member while it arrives.
            tracking.baseline.forget(groups_of(&(0..row.size)));
        }
        Ok(())
    }

    /// A new file has an earlier content, which has this mark.
    pub(crate) fn track_restored(&self, inode: &Inode, mark: Mark, blake3: &[u8; 32]) -> FsResult<()> {
        let mut tracking = inode.edits().tracking.lock();
        tracking.mark = tracking.mark.max(mark);
        if mark.is_foreign() {
            tracking.has_writes = self.provenance(blake3)?.has_writes;
        }
        Ok(())
    }

    /// The file is at rest, or gone.
    pub(super) fn end_tracking(&self, inode: &Inode) {
        let ended = std::mem::take(&mut *inode.edits().tracking.lock());
        self.note(Vec::new(), ended.intents);
    }

    /// Call this before a file gets a handle that writes without requests. Later, its bytes cannot be compared, and no view can follow.
    pub(super) fn prepare_unseen(&self, inode: &Arc<Inode>, flags: i32) -> FsResult<()> {
        self.examine(inode, Purpose::Use);
        self.freeze_finished_save(inode);
        self.hash_small_saves(inode);

        let size = inode.stat()?.size;
        let most = if self.snapshots.are_on() { LARGE_BYTES } else { SMALL_BYTES };
        if !only_appends(flags) && size <= most && self.vouches_for(inode).is_ok_and(|vouches| vouches) {
            self.examine(inode, Purpose::Check);
        }

        if let Err(error) = self.wait_for_found(inode.id) {
            // The ledger's problem is reported elsewhere, and must not make a file unwritable.
            tracing::debug!(ino = inode.ino.0, %error, "cannot wait for the version of a found content");
        }
        Ok(())
    }

    /// A handle with these flags may write without a request.
    pub(crate) fn track_unseen(&self, inode: &Inode, flags: i32) {
        let mut tracking = inode.edits().tracking.lock();

        // Without its times, the file counts as written.
        let is_recorded = tracking.baseline.recorded.is_some() && times_show_writes(inode, flags);
        let stat = if is_recorded { inode.stat().ok().filter(Stat::shows_changes) } else { None };
        tracking.baseline.expect_unseen(stat.as_ref());
        tracking.has_writes = true;
        tracking.changes += 1;

        if !only_appends(flags) {
            tracking.baseline.forget(EVERYTHING);
            self.note_overwrite(inode, &mut tracking, EVERYTHING);
        }
    }

    /// A file is open for writing, but not through a handle that the mount knows. Its `writing` is locked.
    pub(crate) fn track_refusal(&self, inode: &Inode) {
        // A handle that writes without requests may live on in a mapping.
        let may_be_ours = inode.edits().state.lock().has_unseen_writer;
        if self.is_adopted() && !may_be_ours {
            inode.edits().tracking.lock().has_outside_writer = true;
        }
    }

    /// Tell a crash recovery that these groups may change. It compares the others, if the file has at least one such intent.
    pub(crate) fn note_overwrite(&self, inode: &Inode, tracking: &mut Tracking, groups: Range<u64>) {
        let is_noted = |groups: Range<u64>| tracking.overwritten.split(groups).iter().all(|(_, is_noted)| *is_noted);
        if is_noted(if tracking.intents.is_empty() { EVERYTHING } else { groups.clone() }) {
            return;
        }
        if groups == EVERYTHING && tracking.intents.is_empty() && tracking.logged_size == Some(0) {
            // A new file has nothing to compare.
            tracking.overwritten.add(groups);
            return;
        }

        let groups = if tracking.intents.len() < MAX_OVERWRITES { groups } else { EVERYTHING };
        if self.note_for_recovery(
            tracking,
            Intent::Overwrite { inode: inode.id.0, groups: groups.clone(), is_damaged: false },
        ) {
            tracking.overwritten.add(groups);
        }
    }

    /// The present content of an open file has its hashes, so a recovery can compare all of it again. Returns the intents that end with
    /// its put.
    pub(super) fn renew_intents(&self, inode: &Inode, dirty: &mut Dirty) -> FsResult<Vec<u64>> {
        let next = self.note_write(inode, None, dirty.cause == Cause::Foreign, NODE)?;
        let mut ended = std::mem::replace(&mut dirty.intents, vec![next]);

        let mut tracking = inode.edits().tracking.lock();
        ended.append(&mut tracking.intents);
        tracking.overwritten = Ranges::default();
        self.note_overwrite(inode, &mut tracking, 0..0);
        Ok(ended)
    }

    /// Tell a crash recovery that the foreign bytes of a file are gone.
    pub(super) fn note_emptied(&self, inode: &Inode, tracking: &mut Tracking) {
        self.note_for_recovery(tracking, Intent::Emptied { inode: inode.id.0 });
    }

    fn note_for_recovery(&self, tracking: &mut Tracking, intent: Intent) -> bool {
        let noted = self.intents.note(intent, NODE.uid, NODE.pid);
        match &noted {
            Ok(id) => tracking.intents.push(*id),
            // A full disk must not fail an overwrite. The file has an intent already, so after a crash it gets a mark in any case.
            Err(error) => tracing::debug!(%error, "cannot note an overwrite"),
        }
        noted.is_ok()
    }

    /// Compare the groups that keep old bytes in a change with the baseline, and return them. The file has this size now.
    pub(super) fn check_edges(&self, inode: &Inode, tracking: &mut Tracking, groups: Vec<u64>, size: u64) -> Edges {
        if tracking.baseline.sees_all_writes() && !tracking.baseline.allows_size(size) {
            self.mark_unexpected(inode, tracking, Verdict::Resized);
            tracking.baseline.note_other(&EVERYTHING, Some(size));
        }

        // A group that cannot be read becomes unknown, and the hash of the file reports the error.
        let edges = tracking.baseline.edges(groups, |range| {
            if tracking.reader.is_none() {
                tracking.reader = inode.reader().ok();
                self.open_inner_hashes(inode, &tracking.baseline, false);
            }
            let mut present = vec![0; (range.end - range.start) as usize];
            tracking.reader.as_ref()?.read_exact_at(&mut present, range.start).ok()?;
            Some(present)
        });

        if edges.iter().any(|(group, present)| tracking.baseline.differs(*group, present, None)) {
            self.mark_unexpected(inode, tracking, Verdict::Altered);
        }
        edges
    }

    fn open_inner_hashes(&self, inode: &Inode, baseline: &Baseline, pins: bool) {
        if let Some(recorded) = &baseline.recorded {
            recorded.open(pins, || self.outboards.kept(inode.id.0, recorded.size, &recorded.blake3));
        }
    }

    /// Begin to compare a content of `inode` with a baseline.
    pub(crate) fn comparison(&self, inode: &Inode, baseline: Baseline) -> Arc<Comparison> {
        self.open_inner_hashes(inode, &baseline, true);
        Arc::new(Comparison::new(baseline))
    }

    /// The mark that a verdict gives. While a program writes a file, its times prove nothing. So a difference counts as damage,
    /// unless a new size or a writer outside the mount shows an edit.
    pub(crate) fn mark_for(&self, tracking: &Tracking, verdict: Verdict) -> Mark {
        match verdict {
            Verdict::Expected => Mark::None,
            _ if tracking.is_known_to_differ || tracking.has_outside_writer => Mark::Foreign,
            Verdict::Resized if self.is_adopted() => Mark::Foreign,
            _ => Mark::Damaged,
        }
    }

    pub(crate) fn mark_unexpected(&self, inode: &Inode, tracking: &mut Tracking, verdict: Verdict) {
        let mark = self.mark_for(tracking, verdict);
        tracking.is_known_to_differ |= mark.is_foreign();
        if mark <= tracking.mark {
            return;
        }

        tracking.mark = mark;
        let intent = match mark {
            Mark::Damaged => Intent::Overwrite { inode: inode.id.0, groups: EVERYTHING, is_damaged: true },
            _ => Intent::Write { inode: inode.id.0, at: (0, Vec::new()), sealed: None, foreign: true },
        };
        self.note_for_recovery(tracking, intent);
    }

    /// Give an unreported file the mark of a verdict.
    pub(crate) fn apply_verdict(&self, inode: &Inode, writing: &mut Writing, verdict: Verdict) {
        if let Some(dirty) = writing.dirty.as_mut().filter(|dirty| !dirty.accepted && verdict != Verdict::Expected) {
            dirty.cause = Cause::Foreign;
            self.mark_unexpected(inode, &mut inode.edits().tracking.lock(), verdict);
        }
    }
}

fn only_appends(flags: i32) -> bool {
    flags & libc::O_ACCMODE == libc::O_WRONLY && flags & libc::O_APPEND != 0
}

/// On tmpfs, a write through a mapping need not change any time.
fn times_show_writes(inode: &Inode, flags: i32) -> bool {
    let is_on_disk =
        || inode.fd().is_ok_and(|fd| rustix::fs::fstatfs(fd).is_ok_and(|it| it.f_type != libc::TMPFS_MAGIC));
    flags & libc::O_ACCMODE == libc::O_WRONLY || is_on_disk()
}
