//! Carries what the next snapshot needs from one opening of a bucket to the next. Without it, that snapshot scans all entries.

use super::builder::Builder;
use crate::error::FsResult;
use crate::recorder::Recorder;
use crate::table;
use borsh::{BorshDeserialize, BorshSerialize};
use std::sync::atomic::Ordering;

/// The key of [`Saved`] in the bucket's table.
const KEY: &[u8] = b"Snapshots";
/// If more rows have changed, they are not saved.
const MAX_TOUCHED: usize = 10_000;

#[derive(Debug, Clone, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct State {
    /// The last change before the last snapshot, if everything since then was tracked.
    pub(super) change: Option<u64>,
    pub(super) manifest: Builder,
    /// Whether the disk had no room for the manifest of the last snapshot.
    #[borsh(skip)]
    pub(super) lacks_manifest: bool,
}

#[derive(BorshSerialize, BorshDeserialize)]
struct Saved {
    /// The last change. A closing that finds the disk full leaves the row as it was.
    last: u64,
    state: State,
    touched: Vec<Vec<u8>>,
}

impl Recorder {
    /// The saved state, unless the log has later changes.
    fn saved_state(&self) -> FsResult<Option<Saved>> {
        // A row that cannot be decoded only costs a scan.
        let saved = self.stream.row(KEY)?.and_then(|bytes| Saved::try_from_slice(&bytes).ok());
        Ok(saved.filter(|saved| saved.last == self.stream.last()))
    }

    /// Continue where the bucket was closed.
    pub(crate) fn resume_snapshots(&self, was_closed_cleanly: bool, is_adopted: bool) -> FsResult<()> {
        self.snapshots.is_adopted.store(is_adopted, Ordering::Release);
        let are_on = self.refresh_snapshots();
        self.snapshots.were_off.store(false, Ordering::Release);

        let mut state = self.snapshots.state.lock();
        match self.saved_state()? {
            _ if !are_on => {}
            Some(saved) if was_closed_cleanly => {
                *state = saved.state;
                self.stream.touched.add(saved.touched.iter().map(Vec::as_slice));
            }
            _ if !was_closed_cleanly => self.snapshots.note_change(true),
            _ if self.stream.last() == 0 => state.change = Some(0),
            _ => {}
        }
        Ok(())
    }

    /// The bucket is mounted. Its rights must be in a manifest before a program can destroy them.
    pub(crate) fn expect_programs(&self) {
        if self.behind.get().is_some() || self.stream.last() == 0 {
            return;
        }
        // An adopted folder may have changed while it was not mounted.
        if self.snapshots.is_adopted.load(Ordering::Acquire) {
            self.stream.touched.add_all();
            self.snapshots.note_change(false);
        }
        // If it is locked, a snapshot is being taken.
        if self.snapshots.state.try_lock().is_some_and(|state| state.manifest.scanned_us.is_none()) {
            self.snapshots.note_change(true);
        }
    }

    /// Whether it is known that no entry has had an ACL since the bucket has had snapshots, also after the last one.
    pub(crate) fn is_free_of_acls(&self) -> FsResult<bool> {
        let is_tracked = self.snapshots.are_on() && self.snapshots.state.lock().change.is_some();
        Ok(is_tracked && !self.has_had_acls()?)
    }

    /// Save the state after a snapshot. Then closing an unchanged bucket writes nothing, and works on a full disk.
    pub(super) fn save_state(&self, state: &State, last: u64) -> FsResult<()> {
        let saved = Saved { last, state: state.clone(), touched: Vec::new() };
        self.stream.note(vec![table::set(KEY.to_vec(), &saved)?]);
        Ok(())
    }

    /// Save the state when the bucket closes. After an error, the next opening must not trust the old row.
    pub(crate) fn suspend_snapshots(&self) -> FsResult<()> {
        if self.queue.is_stopping() {
            // The bucket is closed already.
            return Ok(());
        }
        let mut state = std::mem::take(&mut *self.snapshots.state.lock());
        let last = self.stream.last();
        let gaps = self.snapshots.unlogged.take_gaps(last + 1);
        if gaps.joined.iter().chain(&gaps.long).any(|gap| !gap.changes.is_empty()) {
            state.change = None;
        }

        if self.stream.touched.take_incomplete() {
            state.manifest.scanned_us = None;
        }

        let touched = self.stream.touched.take();
        let is_complete =
            self.snapshots.are_on() && !self.snapshots.were_off.load(Ordering::Acquire) && touched.len() <= MAX_TOUCHED;
        let row = if is_complete {
            table::set(KEY.to_vec(), &Saved { last, state, touched })?
        } else {
            table::delete(KEY.to_vec())
        };

        if row.value == self.stream.row(KEY)? {
            return Ok(());
        }
        match self.stream.sink().submit(&[], &[], &[row]) {
            // Without a valid row, the next snapshot scans all entries.
            Err(_) if self.saved_state()?.is_none() => Ok(()),
            saved => Ok(saved?),
        }
    }
}
