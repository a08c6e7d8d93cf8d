//! Counts how often each record is wanted, so that the next erasure looks only at what has changed.
//!
//! A full erasure takes the census. It lives in memory, and ends with anything that it cannot follow, such as damage.
//! So a wrong count is never stored.

use super::check::{MAX_PACK_BYTES, intact_records, read_lossy};
use super::index::{Location, PackKey};
use super::record::{Entry, HEADER_BYTES, Id, Kind};
use super::sweep::Sweep;
use super::{Packs, State};
use crate::error::{FsError, FsResult};
use rustix::io::Errno;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::ControlFlow;

/// With more new records, a full sweep costs about as much.
const MAX_NEW_RECORDS: usize = 65_536;

#[derive(Debug, Default)]
pub(super) struct Census {
    /// For each record of a pack: the number of wanted contents and lists that name it.
    counts: HashMap<PackKey, Vec<u32>>,
    /// The records whose count may be 0: new ones, and those of released contents.
    doubtful: Vec<Id>,
}

impl Census {
    fn count(&mut self, location: &Location) -> &mut u32 {
        let counts = self.counts.entry(location.pack).or_default();
        let number = location.number as usize;
        counts.resize(counts.len().max(number + 1), 0);
        &mut counts[number]
    }

    fn doubt_unless_counted(&mut self, id: Id, location: &Location) {
        if *self.count(location) == 0 {
            self.doubtful.push(id);
        }
    }

    pub(super) fn note_move(&mut self, from: &Location, to: &Location) {
        *self.count(to) = *self.count(from);
    }

    pub(super) fn forget_pack(&mut self, key: PackKey) {
        self.counts.remove(&key);
    }
}

impl State {
    /// A record may stay only for a pass or a pending change, which the census does not count.
    pub(super) fn doubt_merely_marked(&mut self, rows: &[(Id, Option<Location>)]) {
        let Some(mut census) = self.census.take() else { return };
        for (id, location) in rows {
            if let Some(location) = location.as_ref().filter(|location| self.is_marked(location)) {
                census.doubt_unless_counted(*id, location);
            }
        }
        self.census = Some(census);
    }

    /// A pass has stored a record. Its content may never be recorded.
    pub(super) fn note_new_record(&mut self, id: Id) {
        self.census.take_if(|census| census.doubtful.len() >= MAX_NEW_RECORDS);
        if let Some(census) = &mut self.census {
            census.doubtful.push(id);
        }
    }
}

impl Sweep<'_> {
    /// Whether the counts of the last erasure still hold.
    pub fn has_census(&self) -> bool {
        self.packs.state.lock().census.is_some()
    }

    /// Forget all counts. With `counts_again`, this sweep takes a new census by [`Sweep::count`].
    pub fn reset_census(&self, counts_again: bool) {
        self.packs.state.lock().census = counts_again.then(Census::default);
    }

    /// As [`Sweep::mark`], and the content stays through later quick erasures until it is released as often. Returns false if a
    /// record is missing. Such a content must not be released.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn count(&self, size: u64, blake3: &[u8; 32]) -> FsResult<bool> {
        // The marks do not rely on the census, which may end at any moment.
        let is_counted = self.count_unmarked(size, blake3)?;
        self.mark(size, blake3).map(|()| is_counted).inspect_err(|_| self.reset_census(false))
    }

    /// As [`Sweep::count`], for a sweep that ends with [`Sweep::finish_quickly`]. Without a mark, the same sweep can release the content.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn count_unmarked(&self, size: u64, blake3: &[u8; 32]) -> FsResult<bool> {
        let packs = self.packs;
        let mut is_counted = true;
        let counted = packs.walk(Entry { id: *blake3, size }, &mut |_, location| {
            let mut state = packs.state.lock();
            let Some(count) = state.census.as_mut().map(|census| census.count(location)) else {
                is_counted = false;
                return Ok(ControlFlow::Break(()));
            };
            *count += 1;
            Ok(ControlFlow::Continue(*count == 1 && location.kind == Kind::List))
        });
        counted.map(|is_whole| is_whole && is_counted).inspect_err(|_| self.reset_census(false))
    }

    /// Take back one [`Sweep::count`].
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn release(&self, size: u64, blake3: &[u8; 32]) -> FsResult<()> {
        let packs = self.packs;
        let released = packs.walk(Entry { id: *blake3, size }, &mut |entry, location| {
            let mut state = packs.state.lock();
            let Some(census) = &mut state.census else { return Ok(ControlFlow::Break(())) };
            let Some(count) = census.count(location).checked_sub(1) else {
                state.census = None;
                return Ok(ControlFlow::Break(()));
            };

            *census.count(location) = count;
            census.doubt_unless_counted(entry.id, location);
            Ok(ControlFlow::Continue(count == 0 && location.kind == Kind::List))
        });

        if !matches!(released, Ok(true)) {
            self.reset_census(false);
        }
        released.map(drop)
    }

    /// Erase the records that have neither a count nor a mark. Returns false if the census has ended; then a full sweep must follow.
    ///
    /// # Errors
    /// As [`Sweep::finish`].
    pub fn finish_quickly(self) -> FsResult<bool> {
        let packs = self.packs;
        let erased = packs.remove_uncounted().and_then(|removed| {
            let Some(removed) = removed else { return Ok(false) };
            removed.iter().try_for_each(|(key, count)| packs.rewrite_one(*key, *count))?;
            packs.end_rewriting(!removed.is_empty())?;
            Ok(self.has_census())
        });
        erased.inspect_err(|_| self.reset_census(false))
    }
}

impl Packs {
    /// Remove their rows. Returns how many each pack has lost, or `None` without a census.
    fn remove_uncounted(&self) -> FsResult<Option<BTreeMap<PackKey, u32>>> {
        self.sync()?;
        let _no_marking = self.marking.write();
        let _indexing = self.indexing.lock();
        let mut state = self.state.lock();
        if state.marks.is_none() {
            return Err(FsError::os("mark the wanted contents", Errno::IO));
        }
        let Some(mut census) = state.census.take() else { return Ok(None) };

        let mut unwanted: Vec<Id> = Vec::new();
        let mut removed: BTreeMap<PackKey, u32> = BTreeMap::new();
        for id in std::mem::take(&mut census.doubtful).into_iter().collect::<HashSet<Id>>() {
            let Some(location) = self.find(&state, &id)? else { continue };
            if state.is_marked(&location) {
                census.doubt_unless_counted(id, &location);
            } else if *census.count(&location) == 0 {
                unwanted.push(id);
                *removed.entry(location.pack).or_default() += 1;
            }
        }

        self.index.remove_expected(&unwanted)?;
        state.census = Some(census);
        state.active.take_if(|active| removed.contains_key(active));
        drop(state);
        Ok(Some(removed))
    }

    /// Rewrite a pack that has just lost this many records. Its own bytes name the others, so the index is not searched.
    fn rewrite_one(&self, key: PackKey, removed: u32) -> FsResult<()> {
        self.sync()?;
        let Some((length, records)) = self.state.lock().packs.get(&key).map(|pack| (pack.length, pack.records)) else {
            return Ok(());
        };
        if removed == records {
            return self.rewrite_pack(key, &[]);
        }

        let Some(file) = self.bring_back(key, false)? else { return Ok(()) };
        let bytes = read_lossy(&file, 0, length.min(MAX_PACK_BYTES) as usize)?;
        let mut covered = 0;
        let mut rest: Vec<(Id, Location)> = Vec::new();
        for (at, record, _) in intact_records(&bytes) {
            covered += (HEADER_BYTES + record.body.len()) as u64;
            let is_here = |location: &Location| location.pack == key && location.offset as usize == at;
            rest.extend(self.index.location(&record.id)?.filter(is_here).map(|location| (record.id, location)));
        }

        // A record that damage has changed may still be restored from its row or from the store.
        if covered == length && rest.len() + removed as usize == records as usize {
            self.rewrite_pack(key, &rest)
        } else {
            self.rewrite(&[key])
        }
    }
}
