//! Lets a restore read each pack of a store once.
//!
//! The restore first lists its contents. A pack that is fetched then gives all listed pieces to a nameless file, from which the
//! readers take them. If the disk has no room for all pieces, they are divided into batches, and a pack is read once for each.

use super::index::{Location, PackKey};
use super::record::{Entry, Kind};
use super::remote::Place;
use super::{PACK_BYTES, Packs};
use crate::error::FsResult;
use parking_lot::{Condvar, Mutex, MutexGuard};
use rustix::fs::{FallocateFlags, MemfdFlags, Mode, OFlags};
use std::collections::{HashMap, VecDeque};
use std::fs::File;
use std::ops::{ControlFlow, Range};
use std::os::unix::fs::FileExt;
use std::sync::Arc;

/// Each piece begins a block, so that all of its room can be freed.
const BLOCK_BYTES: u64 = 4096;
/// On a disk with less room than this, the spool is in memory, and has this size.
const MEMORY_BYTES: u64 = 4 * PACK_BYTES;
/// This many bytes of used pieces stay, because a reader may step back a little.
const RECENT_BYTES: u64 = 4 << 20;

/// Whether a content is read again afterwards.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Pass {
    Early,
    Last,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    Awaited,
    Here,
    /// It is used up, or could not be written. It is read as without a spool.
    Gone,
}

#[derive(Debug, Clone, Copy)]
struct Piece {
    /// In its pack.
    offset: u32,
    length: u32,
    /// In the spool. The positions have the order of the list.
    position: u64,
    /// How often it is still read. `None` if it stays until the end.
    reads: Option<u16>,
    stage: Stage,
}

impl Piece {
    fn room(&self) -> u64 {
        u64::from(self.length).next_multiple_of(BLOCK_BYTES)
    }
}

/// The listed pieces of each pack, by their offsets.
#[derive(Default)]
struct Pieces {
    by_pack: HashMap<PackKey, Vec<Piece>>,
    /// The packs, each with the position of its first piece.
    order: VecDeque<(PackKey, u64)>,
    end: u64,
}

impl Pieces {
    fn add(&mut self, location: &Location, reads: Option<u16>) {
        let pieces = self.by_pack.entry(location.pack).or_default();
        if pieces.is_empty() {
            self.order.push_back((location.pack, self.end));
        }
        match pieces.binary_search_by_key(&location.offset, |piece| piece.offset) {
            Ok(at) => pieces[at].reads = pieces[at].reads.zip(reads).and_then(|(old, more)| old.checked_add(more)),
            Err(at) => {
                let (offset, length) = (location.offset, location.length);
                let piece = Piece { offset, length, position: self.end, reads, stage: Stage::Awaited };
                self.end += if reads.is_some() { piece.room() } else { length.into() };
                pieces.insert(at, piece);
            }
        }
    }

    fn get(&mut self, pack: PackKey, offset: u32) -> Option<&mut Piece> {
        let pieces = self.by_pack.get_mut(&pack)?;
        let at = pieces.binary_search_by_key(&offset, |piece| piece.offset).ok()?;
        pieces.get_mut(at)
    }
}

/// What a restore needs and has, in bytes.
#[derive(Debug, Clone, Copy)]
struct Demand {
    pieces: u64,
    /// Of the largest content.
    largest: u64,
    /// Of the files that replace nothing.
    new_files: u64,
    free: u64,
    margin: u64,
}

/// How a spool uses its room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Budget {
    is_in_memory: bool,
    /// The most bytes of unused pieces.
    most: u64,
    batch: u64,
    frees_used: bool,
}

impl Demand {
    /// A spool leaves the margin, and room for any one file. But it may borrow the room of the new files, because it returns that
    /// as they are written.
    fn budget(self) -> Budget {
        let spare = self.free.saturating_sub(self.margin).saturating_sub(self.largest);
        let borrowed = self.new_files.min(self.free.saturating_sub(self.margin / 2));
        let on_disk = spare.max(borrowed);
        let is_in_memory = on_disk < self.pieces.min(MEMORY_BYTES);
        let most = if is_in_memory { MEMORY_BYTES } else { on_disk };
        Budget {
            is_in_memory,
            most,
            // The readers of two batches overlap.
            batch: if self.pieces <= most { u64::MAX } else { most / 2 },
            frees_used: is_in_memory || self.pieces.saturating_add(self.new_files) > spare,
        }
    }
}

/// The contents that a restore is going to read.
pub struct Wanted {
    packs: Arc<Packs>,
    pieces: Pieces,
    largest: u64,
}

impl Wanted {
    /// Add the next content. Returns its bytes without runs of equal pieces, such as holes. Missing pieces do not count.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn add(&mut self, size: u64, blake3: &[u8; 32]) -> FsResult<u64> {
        let content = Entry { id: *blake3, size };
        if self.packs.find_loose(content)?.is_some() {
            return Ok(size);
        }
        let bytes = self.packs.each_remote_piece(content, &mut |location| self.pieces.add(location, Some(1)))?;
        self.largest = self.largest.max(bytes);
        Ok(bytes)
    }

    /// Begin to serve the readers of these contents. `new_files` has the bytes of those that replace no file.
    ///
    /// # Errors
    /// No file can be made, not even in memory.
    pub fn spool(self, new_files: u64) -> FsResult<Spool> {
        let Wanted { packs, pieces, largest } = self;
        let flags = OFlags::TMPFILE | OFlags::RDWR | OFlags::CLOEXEC;
        // A rescued bucket has no folder for its packs yet. A disk that makes no nameless files counts as full.
        let on_disk = packs.folder.ancestors().take(3).find_map(|it| rustix::fs::open(it, flags, Mode::RUSR).ok());
        let (free, margin) = match &on_disk {
            Some(file) => {
                let disk = rustix::fs::fstatvfs(file)?;
                let margin = Packs::margin_of(disk.f_blocks.saturating_mul(disk.f_frsize));
                (disk.f_bavail.saturating_mul(disk.f_frsize), margin)
            }
            None => (0, 0),
        };

        let budget = Demand { pieces: pieces.end, largest, new_files, free, margin }.budget();
        let file = match on_disk.filter(|_| !budget.is_in_memory) {
            Some(file) => file,
            None => rustix::fs::memfd_create("spool", MemfdFlags::CLOEXEC)?,
        };
        let state = Mutex::new(State { pieces, ..State::default() });
        let shared = Arc::new(Shared { file: file.into(), budget, state, arrived: Condvar::new() });
        packs.spools.write().push(Arc::clone(&shared));
        Ok(Spool { packs, shared })
    }
}

/// While this lives, the readers of its contents get their pieces from it.
pub struct Spool {
    packs: Arc<Packs>,
    shared: Arc<Shared>,
}

impl Drop for Spool {
    fn drop(&mut self) {
        self.packs.spools.write().retain(|other| !Arc::ptr_eq(other, &self.shared));
    }
}

impl Spool {
    /// Keep a small content until the end, once it has been read. Returns the number of the newest pack that it needs from the store.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn hold(&self, size: u64, blake3: &[u8; 32]) -> FsResult<u64> {
        let mut newest = 0;
        self.packs.each_remote_piece(Entry { id: *blake3, size }, &mut |location| {
            self.shared.state.lock().pieces.add(location, None);
            newest = newest.max(self.packs.state.lock().packs.get(&location.pack).map_or(0, super::Pack::number));
        })?;
        Ok(newest)
    }

    /// Fetch the next pack of the first batch, unless a reader has done that. Returns whether to continue.
    pub fn fetch_ahead(&self) -> bool {
        let mut state = self.shared.state.lock();
        let next = state.pieces.order.pop_front();
        let Some((pack, _)) = next.filter(|(_, position)| *position < self.shared.budget.batch) else { return false };
        let is_fetched = state.fetching.contains(&pack) || self.shared.awaited(&state, pack, 0).is_empty();
        is_fetched || self.shared.gather(&self.packs, &mut state, pack, 0).is_some()
    }
}

/// A spool, as its readers see it.
pub(super) struct Shared {
    file: File,
    budget: Budget,
    state: Mutex<State>,
    arrived: Condvar,
}

#[derive(Default)]
struct State {
    pieces: Pieces,
    fetching: Vec<PackKey>,
    /// The pack that was fetched last.
    last: Option<(PackKey, Arc<Vec<u8>>)>,
    /// The room of the pieces that are here and not used up.
    unused_bytes: u64,
    /// The used pieces that are still here, oldest first, and their room.
    recent: VecDeque<(PackKey, u32)>,
    recent_bytes: u64,
}

impl Shared {
    /// The pieces of a pack that belong into the spool for a batch, as far as they fit.
    fn awaited(&self, state: &State, pack: PackKey, batch: u64) -> Vec<Piece> {
        let mut room = self.budget.most.saturating_sub(state.unused_bytes);
        let mut awaited: Vec<Piece> = Vec::new();
        for piece in state.pieces.by_pack.get(&pack).into_iter().flatten().filter(|it| it.stage == Stage::Awaited) {
            if piece.reads.is_none() {
                awaited.push(*piece);
            } else if piece.position / self.budget.batch == batch && piece.room() <= room {
                room -= piece.room();
                awaited.push(*piece);
            }
        }
        awaited
    }

    /// Get a pack, and spool its pieces. `None` if the store does not give it; the ordinary way of reading reports why.
    fn gather(
        &self,
        packs: &Packs,
        state: &mut MutexGuard<'_, State>,
        pack: PackKey,
        batch: u64,
    ) -> Option<Arc<Vec<u8>>> {
        let known = state.last.as_ref().filter(|(last, _)| *last == pack).map(|(_, bytes)| Arc::clone(bytes));
        state.fetching.push(pack);
        let bytes = known.or_else(|| MutexGuard::unlocked(state, || packs.download(pack).map(Arc::new)));

        if let Some(bytes) = &bytes {
            let awaited = self.awaited(state, pack, batch);
            let write = |piece: &Piece| {
                bytes.get(range_of(piece)).is_some_and(|record| self.file.write_all_at(record, piece.position).is_ok())
            };
            let written: Vec<bool> = MutexGuard::unlocked(state, || awaited.iter().map(write).collect());
            for (piece, is_written) in awaited.iter().zip(written) {
                state.unused_bytes += if is_written && piece.reads.is_some() { piece.room() } else { 0 };
                if let Some(piece) = state.pieces.get(pack, piece.offset) {
                    piece.stage = if is_written { Stage::Here } else { Stage::Gone };
                }
            }
            state.last = Some((pack, Arc::clone(bytes)));
        }
        state.fetching.retain(|other| *other != pack);
        self.arrived.notify_all();
        bytes
    }

    /// The record at a location, if it is listed.
    fn read(&self, packs: &Packs, location: &Location, pass: Pass) -> Option<Vec<u8>> {
        let (pack, offset) = (location.pack, location.offset);
        let mut state = self.state.lock();
        self.arrived.wait_while(&mut state, |state| {
            state.fetching.contains(&pack)
                && state.pieces.get(pack, offset).is_some_and(|it| it.stage == Stage::Awaited)
        });

        let piece = *state.pieces.get(pack, offset)?;
        let record = match piece.stage {
            Stage::Gone => return None,
            Stage::Awaited => {
                let batch = piece.reads.map_or(0, |_| piece.position / self.budget.batch);
                self.gather(packs, &mut state, pack, batch)?.get(range_of(&piece))?.to_vec()
            }
            Stage::Here => {
                let mut record = vec![0; piece.length as usize];
                self.file.read_exact_at(&mut record, piece.position).ok()?;
                record
            }
        };
        if pass == Pass::Last && self.budget.frees_used {
            self.note_use(&mut state, pack, offset);
        }
        Some(record)
    }

    fn note_use(&self, state: &mut State, pack: PackKey, offset: u32) {
        let Some(piece) = state.pieces.get(pack, offset) else { return };
        let was_last_read = piece.reads == Some(1);
        piece.reads = piece.reads.map(|reads| reads.saturating_sub(1));
        if !was_last_read {
            return;
        }
        if piece.stage != Stage::Here {
            piece.stage = Stage::Gone;
            return;
        }

        let room = piece.room();
        state.unused_bytes = state.unused_bytes.saturating_sub(room);
        state.recent_bytes += room;
        state.recent.push_back((pack, offset));
        while state.recent_bytes > RECENT_BYTES
            && let Some((pack, offset)) = state.recent.pop_front()
            && let Some(piece) = state.pieces.get(pack, offset)
        {
            let (position, room) = (piece.position, piece.room());
            piece.stage = Stage::Gone;
            state.recent_bytes -= room;
            // On a disk without holes, the room stays in use until the end.
            _ = rustix::fs::fallocate(
                &self.file,
                FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE,
                position,
                room,
            );
        }
    }
}

fn range_of(piece: &Piece) -> Range<usize> {
    piece.offset as usize..piece.offset as usize + piece.length as usize
}

impl Packs {
    /// An empty list of contents.
    pub fn wanted(self: &Arc<Self>) -> Wanted {
        Wanted { packs: Arc::clone(self), pieces: Pieces::default(), largest: 0 }
    }

    /// Returns what [`Wanted::add`] does.
    fn each_remote_piece(&self, content: Entry, visit: &mut dyn FnMut(&Location)) -> FsResult<u64> {
        let mut bytes = 0;
        self.walk(content, &mut |_, location| {
            if location.kind == Kind::List {
                return Ok(ControlFlow::Continue(true));
            }
            bytes += location.size;
            let is_remote = self.state.lock().packs.get(&location.pack).is_some_and(|it| it.place == Place::Remote);
            if is_remote {
                visit(location);
            }
            Ok(ControlFlow::Continue(false))
        })?;
        Ok(bytes)
    }

    /// The location and the record of a piece that a spool lists.
    pub(super) fn spooled(&self, entry: &Entry, pass: Pass) -> FsResult<Option<(Location, Vec<u8>)>> {
        let spools = self.spools.read().clone();
        if spools.is_empty() {
            return Ok(None);
        }
        let Some(location) = self.find(&self.state.lock(), &entry.id)? else { return Ok(None) };
        if location.size != entry.size || location.kind == Kind::List {
            return Ok(None);
        }
        Ok(spools.iter().find_map(|spool| spool.read(self, &location, pass)).map(|record| (location, record)))
    }
}

#[cfg(test)]
mod tests;
