//! A sweep: marks the records that are wanted, removes the rows of all others, and frees their space.
//!
//! Passes do not wait for it. Each record that they write or find is marked, under the lock under which rows are removed.

use super::copying::{Pace, paced};
use super::index::{Location, PackKey};
use super::record::{Entry, Id, Kind};
use super::remote::Place;
use super::{Packs, State};
use crate::error::{FsError, FsResult};
use parking_lot::MutexGuard;
use rustix::io::Errno;
use std::cell::Cell;
use std::collections::{HashMap, HashSet};
use std::ops::ControlFlow;

/// A closed pack with fewer bytes and records than this joins a larger one.
const SMALL_PACK: (u64, u32) = (1 << 20, 4096);

/// Why the packs are swept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// To free space. Contents that are being read stay.
    Room,
    /// To leave no byte of an unmarked record on the disk.
    Erasure,
}

#[derive(Debug)]
pub(super) struct Marks {
    pub(super) purpose: Purpose,
    packs: HashMap<PackKey, Marked>,
    pub(super) loose: HashSet<Id>,
    pub(super) bytes: u64,
}

/// The marked records of one pack.
#[derive(Debug, Default)]
struct Marked {
    /// One bit for each record.
    bits: Vec<u64>,
    bytes: u64,
}

impl State {
    /// Mark a record, if a sweep runs. Returns whether the mark is new.
    pub(super) fn mark(&mut self, location: &Location) -> bool {
        let is_new = !self.is_marked(location);
        let Some(marks) = self.marks.as_mut().filter(|_| is_new) else { return false };
        let pack = marks.packs.entry(location.pack).or_default();
        let word = location.number as usize / 64;
        pack.bits.resize(pack.bits.len().max(word + 1), 0);
        pack.bits[word] |= 1 << (location.number % 64);
        pack.bytes += u64::from(location.length);
        marks.bytes += u64::from(location.length);
        true
    }

    pub(super) fn is_marked(&self, location: &Location) -> bool {
        let pack = self.marks.as_ref().and_then(|marks| marks.packs.get(&location.pack));
        let word = pack.and_then(|pack| pack.bits.get(location.number as usize / 64));
        word.is_some_and(|word| word >> (location.number % 64) & 1 == 1)
    }
}

/// A sweep in progress. If it is dropped, nothing is removed.
pub struct Sweep<'a> {
    pub(super) packs: &'a Packs,
    chosen: Cell<u64>,
    _sweeping: MutexGuard<'a, ()>,
}

impl Drop for Sweep<'_> {
    fn drop(&mut self) {
        self.packs.state.lock().marks = None;
    }
}

/// Adds up the bytes that some contents take in the packs. Records with a mark count as paid for.
pub struct Scale<'a> {
    packs: &'a Packs,
    seen: HashSet<(PackKey, u32)>,
    seen_loose: HashSet<Id>,
}

impl Scale<'_> {
    /// The bytes that a content adds to the earlier ones.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn add(&mut self, size: u64, blake3: &[u8; 32]) -> FsResult<u64> {
        let content = Entry { id: *blake3, size };
        let loose = self.packs.unmarked_loose_bytes(content)?;
        let mut bytes = loose.filter(|_| self.seen_loose.insert(content.id)).unwrap_or(0);
        self.packs.walk(content, &mut |_, location| {
            let is_new =
                !self.packs.state.lock().is_marked(location) && self.seen.insert((location.pack, location.number));
            bytes += if is_new { u64::from(location.length) } else { 0 };
            Ok(ControlFlow::Continue(is_new && location.kind == Kind::List))
        })?;
        Ok(bytes)
    }
}

impl Packs {
    /// An empty scale.
    pub fn scale(&self) -> Scale<'_> {
        Scale { packs: self, seen: HashSet::new(), seen_loose: HashSet::new() }
    }

    /// Begin a sweep. The contents of passes that have not been reported yet are marked. The caller then waits until the reported
    /// changes are pending, and marks what the ledger wants.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn sweep(&self, purpose: Purpose) -> FsResult<Sweep<'_>> {
        // The sweep may delete their packs.
        self.retry_damaged();

        let sweep = Sweep { packs: self, chosen: Cell::new(0), _sweeping: self.sweeping.lock() };
        if purpose == Purpose::Erasure {
            self.find_packs()?;
        }
        let mut state = self.state.lock();
        state.marks = Some(Marks { purpose, packs: HashMap::new(), loose: HashSet::new(), bytes: 0 });
        let pins = state.pins.values().filter(|pinned| purpose == Purpose::Room || !pinned.is_of_reader);
        let pinned: Vec<Entry> = pins.flat_map(|pinned| pinned.entries.clone()).collect();
        drop(state);
        pinned.into_iter().try_for_each(|entry| self.mark_all(entry))?;
        Ok(sweep)
    }

    /// Mark a record and all below it. A list that has a mark is skipped, because versions of a large file share most lists. So
    /// whoever walks here must have finished before rows are removed.
    pub(super) fn mark_all(&self, top: Entry) -> FsResult<()> {
        self.mark_and_weigh(top).map(drop)
    }

    /// Returns the bytes of the new marks.
    fn mark_and_weigh(&self, top: Entry) -> FsResult<u64> {
        let _no_removal = self.marking.read();
        let mut bytes = 0;
        let mark = &mut |_: &Entry, location: &Location| {
            let is_new = self.state.lock().mark(location);
            bytes += if is_new { u64::from(location.length) } else { 0 };
            Ok(ControlFlow::Continue(is_new && location.kind == Kind::List))
        };
        let loose = self.walk(top, mark).and_then(|_| self.mark_loose(top));
        Ok(bytes + loose.inspect_err(|_| self.state.lock().marks = None)?)
    }
}

impl Sweep<'_> {
    /// Keep a content.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn mark(&self, size: u64, blake3: &[u8; 32]) -> FsResult<()> {
        let bytes = self.packs.mark_and_weigh(Entry { id: *blake3, size })?;
        self.chosen.set(self.chosen.get() + bytes);
        Ok(())
    }

    /// Keep a content whose change is not final yet.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn mark_pending(&self, size: u64, blake3: &[u8; 32]) -> FsResult<()> {
        self.packs.mark_all(Entry { id: *blake3, size })
    }

    /// The bytes that [`Sweep::mark`] has added. Pending contents and running passes do not count, because their worth is not known
    /// yet, and nothing may be dropped for them.
    pub fn chosen_bytes(&self) -> u64 {
        self.chosen.get()
    }

    /// The bytes that [`Sweep::mark`] would add. `None` if the content is not kept.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn cost(&self, size: u64, blake3: &[u8; 32]) -> FsResult<Option<u64>> {
        let content = Entry { id: *blake3, size };
        let loose = self.packs.unmarked_loose_bytes(content)?;
        let mut bytes = loose.unwrap_or(0);
        let is_whole = self.packs.walk(content, &mut |_, location| {
            let is_new = !self.packs.state.lock().is_marked(location);
            bytes += if is_new { u64::from(location.length) } else { 0 };
            Ok(ControlFlow::Continue(is_new && location.kind == Kind::List))
        })?;
        Ok((is_whole || loose.is_some()).then_some(bytes))
    }

    /// The bytes of the marked records.
    pub fn marked_bytes(&self) -> u64 {
        self.packs.state.lock().marks.as_ref().map_or(0, |marks| marks.bytes)
    }

    /// Whether a record without a mark can still be read.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn has_unmarked(&self) -> FsResult<bool> {
        let mut has_one = false;
        self.packs.index.records(|rows| {
            let state = self.packs.state.lock();
            has_one |= rows.iter().filter_map(|(_, at)| at.as_ref()).any(|at| state.holds(at) && !state.is_marked(at));
            Ok(())
        })?;
        Ok(has_one)
    }

    /// Whether the bytes of a former pack have a record that is marked.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn has_mark_in(&self, pack: &[u8]) -> FsResult<bool> {
        for (_, record, _) in super::check::intact_records(pack) {
            let state = self.packs.state.lock();
            if self.packs.find(&state, &record.id)?.is_some_and(|location| state.is_marked(&location)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Remove what has no mark. Packs that are half empty are rewritten, and more of them until all have at most `target` bytes.
    ///
    /// `pace` is called before a pack is rewritten. If it breaks, the error is [`FsError::Interrupted`].
    ///
    /// # Errors
    /// The packs or the index cannot be read or written. Nothing that is marked is lost then.
    pub fn finish(self, target: u64, pace: Pace<'_>) -> FsResult<()> {
        if self.packs.state.lock().marks.as_ref().is_some_and(|marks| marks.purpose == Purpose::Room) {
            self.reset_census(false);
        }
        self.remove_unmarked(target, pace).inspect_err(|_| self.reset_census(false))
    }

    fn remove_unmarked(&self, target: u64, pace: Pace<'_>) -> FsResult<()> {
        let packs = self.packs;
        // This comes first, because it frees room without needing any.
        packs.remove_unmarked_loose()?;
        packs.sync()?;
        packs.index.records(|rows| {
            let _no_marking = packs.marking.write();
            let _indexing = packs.indexing.lock();
            let mut state = packs.state.lock();
            if state.marks.is_none() {
                return Err(FsError::os("mark the wanted contents", Errno::IO));
            }
            state.doubt_merely_marked(&rows);
            let is_wanted = |location: &Location| state.holds(location) && state.is_marked(location);
            let mut unwanted = Vec::new();
            for (id, _) in rows.into_iter().filter(|(_, location)| !location.as_ref().is_some_and(is_wanted)) {
                // A pass may have stored it again since the row was read.
                if !packs.index.location(&id)?.as_ref().is_some_and(is_wanted) {
                    unwanted.push(id);
                }
            }
            if unwanted.is_empty() {
                return Ok(());
            }
            state.has_losses = true;
            packs.index.remove(&unwanted)
        })?;
        let victims = self.victims(target);
        packs.sync()?;
        // An interrupted quick erasure may have removed their rows unnoticed.
        packs.state.lock().has_losses |= !victims.is_empty();
        packs.each_pack(&victims, &mut |key, records| {
            paced(pace, records.iter().map(|(_, location)| location.length as usize).sum())?;
            packs.rewrite_pack(key, &records)
        })?;
        packs.end_rewriting(!victims.is_empty())
    }

    /// The packs to rewrite. The emptiest come first, because they free space before much is needed.
    fn victims(&self, target: u64) -> Vec<PackKey> {
        let mut state = self.packs.state.lock();
        let Some(marks) = state.marks.take() else { return Vec::new() };
        let marked = |key: &PackKey| marks.packs.get(key).map_or(0, |pack| pack.bytes);
        let mut keys: Vec<PackKey> = state.packs.keys().copied().collect();
        keys.sort_by_key(|key| marked(key) * 1024 / state.packs[key].length.max(1));
        let mut bytes = state.bytes + state.loose_bytes;
        keys.retain(|key| {
            let pack = &state.packs[key];
            let unused = pack.length.saturating_sub(marked(key));
            let is_small = pack.length < SMALL_PACK.0 && pack.records < SMALL_PACK.1 && state.active != Some(*key);
            // To join them would cost a request for each.
            let is_small = is_small && pack.place == Place::Local;
            let is_urgent = marks.purpose == Purpose::Erasure || bytes > target || unused * 2 >= pack.length;
            let cannot_be_read = pack.is_doubted && marked(key) > 0;
            let is_victim = is_small || unused > 0 && is_urgent && !cannot_be_read;
            bytes -= if is_victim { unused } else { 0 };
            is_victim
        });
        state.active.take_if(|active| keys.contains(active));
        keys
    }
}
