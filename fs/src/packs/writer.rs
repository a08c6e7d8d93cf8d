//! Cuts a content into pieces while it is hashed, and stores those that the packs lack, with the lists above them.
//!
//! A writer's `open` may wait for this pass. So it never syncs, sweeps or uses the network, and its errors never fail the hash.
//!
//! The cuts depend on the content, because with pieces of a fixed size an insertion would cost the rest of the file. The crate
//! `rustic_core` does not fit, because it writes only whole snapshots.

use super::allowance::{Need, SMALL_BYTES};
use super::earlier::Earlier;
use super::record::{Entry, HEADER_BYTES, Id, Kind, MAX_PIECE_BYTES, Record};
use super::{Packs, State, no_room};
use crate::change::ContentWriter;
use crate::content::has_too_many_holes;
use crate::error::FsResult;
use crate::sparse::start_writing_back;
use fastcdc::v2020::FastCDC;
use parking_lot::Mutex;
use std::collections::HashSet;
use std::io::Read;
use std::sync::Arc;

const MIN_PIECE_BYTES: usize = 16 << 10;
const AVERAGE_PIECE_BYTES: usize = 64 << 10;

/// A level with more entries is split into lists.
const TOP_ENTRIES: u64 = 64;

/// A list below the top has at most this many entries.
const MAX_ENTRIES: usize = 1024;

/// Such a list ends after an id whose first byte is below this.
const LIST_END: u8 = 4;

/// Records that are in use although no transaction may name them.
#[derive(Debug)]
pub(super) struct Pinned {
    pub(super) entries: Vec<Entry>,
    /// An erasure does not wait for readers.
    pub(super) is_of_reader: bool,
}

/// Keeps records from a sweep until it is dropped. That of a pass must last until its change is reported.
#[derive(Debug)]
pub(super) struct Pin {
    packs: Arc<Packs>,
    number: u64,
}

impl Pin {
    pub(super) fn new(packs: &Arc<Packs>, state: &mut State, pinned: Pinned) -> Self {
        state.next_pin += 1;
        state.pins.insert(state.next_pin, pinned);
        Self { packs: Arc::clone(packs), number: state.next_pin }
    }

    pub(super) fn packs(&self) -> &Packs {
        &self.packs
    }

    fn entries<'s>(&self, state: &'s mut State) -> &'s mut Vec<Entry> {
        &mut state.pins.entry(self.number).or_insert(Pinned { entries: Vec::new(), is_of_reader: false }).entries
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        self.packs.state.lock().pins.remove(&self.number);
    }
}

/// The entries of one level that are in no list yet.
#[derive(Default)]
struct Level {
    entries: Vec<Entry>,
    /// With those that are.
    count: u64,
}

impl Level {
    /// The entries of the next list, if it is complete.
    fn take_list(&mut self) -> Option<Vec<Entry>> {
        let is_end = |(at, entry): (usize, &Entry)| at > 0 && entry.id[0] < LIST_END || at + 1 == MAX_ENTRIES;
        let last = self.entries.iter().enumerate().position(is_end).filter(|_| self.count > TOP_ENTRIES)?;
        Some(self.entries.drain(..=last).collect())
    }
}

/// A content on its way into the packs.
pub(super) struct Writer {
    pin: Pin,
    need: Need,
    /// The bytes so far. Nothing is stored until it is known whether the content is small, because that decides its room.
    size: u64,
    /// The bytes behind the last cut.
    rest: Vec<u8>,
    /// The pieces first.
    levels: Vec<Level>,
    earlier: Option<Earlier>,
}

impl Packs {
    /// Begin a content, unless none are wanted.
    pub(super) fn writer(self: &Arc<Self>, need: Need) -> Option<Writer> {
        let mut state = self.state.lock();
        state.limit?;
        let pin = Pin::new(self, &mut state, Pinned { entries: Vec::new(), is_of_reader: false });
        Some(Writer { pin, need, size: 0, rest: Vec::new(), levels: Vec::new(), earlier: None })
    }

    /// A writer for a pass that hashes a content, unless none are wanted.
    pub fn content_writer(self: &Arc<Self>) -> Option<Arc<dyn ContentWriter>> {
        self.content_writer_for(Need::Repair)
    }

    /// As [`Packs::content_writer`], for a content that the bucket does not have, or is about to lose.
    pub fn version_writer(self: &Arc<Self>) -> Option<Arc<dyn ContentWriter>> {
        self.content_writer_for(Need::Version)
    }

    /// As [`Packs::content_writer`], for a part of a manifest.
    pub fn manifest_writer(self: &Arc<Self>) -> Option<Arc<dyn ContentWriter>> {
        self.content_writer_for(Need::Manifest)
    }

    fn content_writer_for(self: &Arc<Self>, need: Need) -> Option<Arc<dyn ContentWriter>> {
        Some(Arc::new(Pass(Mutex::new(Stage::Writing(self.writer(need)?)))))
    }

    /// Keep a content, while the packs have at most `limit` bytes. A transaction must name it already.
    ///
    /// # Errors
    /// `ENOSPC` if there is no room; the error of reading or writing.
    pub fn store(self: &Arc<Self>, content: &mut dyn Read, limit: u64) -> FsResult<()> {
        self.store_for(content, Need::Within(limit))
    }

    /// As [`Packs::store`], for a content that the bucket does not have, or is about to lose.
    ///
    /// # Errors
    /// The same errors.
    pub fn store_version(self: &Arc<Self>, content: &mut dyn Read) -> FsResult<()> {
        self.store_for(content, Need::Version)
    }

    fn store_for(self: &Arc<Self>, content: &mut dyn Read, need: Need) -> FsResult<()> {
        let mut writer = self.writer(need).ok_or_else(no_room)?;
        let blake3 = writer.read_from(content)?;
        // The count comes first, because a claim may find the content as soon as its last record is there.
        self.state.lock().stores += 1;
        let finished = writer.finish(blake3);
        self.state.lock().stores += 1;
        finished.map(drop)
    }

    /// Whether there is room for a file from outside wizefs. It must push out no version, and leave room for recorded contents. So beyond half
    /// of the capacity, it gets only a quarter of what is left below 85 %.
    ///
    /// # Errors
    /// The file or the folder of the packs cannot be read.
    pub fn has_room_for_found(&self, mut file: &std::fs::File) -> FsResult<bool> {
        let Some(limit) = self.state.lock().limit else { return Ok(false) };
        if has_too_many_holes(file)? {
            return Ok(false);
        }

        let capacity = self.capacity(limit)?;
        let versions = self.state.lock().allowance.versions;
        let bytes = self.spread().unsent.min(versions);
        let room = (capacity / 2).saturating_sub(bytes).max((capacity / 100 * 85).saturating_sub(bytes) / 4);

        std::io::Seek::rewind(&mut file)?;
        Ok(file.metadata()?.len() <= room || self.growth(&mut file, room)? <= room)
    }

    /// About the bytes by which [`Packs::store`] would let the packs grow. Counting stops above `most`.
    ///
    /// # Errors
    /// The error of reading.
    pub fn growth(&self, content: &mut dyn Read, most: u64) -> FsResult<u64> {
        let mut growth = 0;
        let mut counted = HashSet::new();
        let mut rest = Vec::new();
        while growth <= most {
            content.take((MAX_PIECE_BYTES - rest.len()) as u64).read_to_end(&mut rest)?;
            if rest.is_empty() {
                break;
            }
            let piece = first_piece(&rest);
            let id = blake3::hash(piece).into();
            if self.find(&self.state.lock(), &id)?.is_none() && counted.insert(id) {
                // The second header is more than its share of the lists.
                growth += (2 * HEADER_BYTES + Record::piece(id, piece).body.len()) as u64;
            }
            rest.drain(..piece.len());
        }
        Ok(growth)
    }
}

/// The writer of a pass. After an error it takes no more bytes, and the content is not kept.
struct Pass(Mutex<Stage>);

enum Stage {
    Writing(Writer),
    Done { _pin: Pin },
    Failed,
}

impl Pass {
    fn step(&self, step: impl FnOnce(Writer) -> FsResult<Stage>) {
        let mut stage = self.0.lock();
        if let Stage::Writing(writer) = std::mem::replace(&mut *stage, Stage::Failed) {
            match step(writer) {
                Ok(next) => *stage = next,
                Err(error) => tracing::debug!(%error, "a content is not kept"),
            }
        }
    }
}

impl std::fmt::Debug for Pass {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Pass").finish_non_exhaustive()
    }
}

impl ContentWriter for Pass {
    fn write(&self, bytes: &[u8]) {
        self.step(|mut writer| writer.update(bytes).map(|()| Stage::Writing(writer)));
    }

    fn resembles(&self, size: u64, blake3: &[u8; 32]) {
        let earlier = Some(Earlier::new(Entry { id: *blake3, size }));
        self.step(|writer| Ok(Stage::Writing(Writer { earlier, ..writer })));
    }

    fn finish(&self, blake3: &[u8; 32]) {
        self.step(|writer| writer.finish(*blake3).map(|pin| Stage::Done { _pin: pin }));
    }
}

impl Writer {
    /// Add the next bytes.
    pub(super) fn update(&mut self, bytes: &[u8]) -> FsResult<()> {
        self.rest.extend_from_slice(bytes);
        self.size += bytes.len() as u64;
        if self.size <= SMALL_BYTES { Ok(()) } else { self.cut(MAX_PIECE_BYTES) }
    }

    /// Add all bytes of a reader, and return their BLAKE3.
    pub(super) fn read_from(&mut self, content: &mut dyn Read) -> FsResult<Id> {
        let mut hasher = blake3::Hasher::new();
        let mut bytes = Vec::new();
        while content.take(MAX_PIECE_BYTES as u64).read_to_end(&mut bytes)? > 0 {
            hasher.update(&bytes);
            self.update(&bytes)?;
            bytes.clear();
        }
        Ok(hasher.finalize().into())
    }

    /// Store pieces while at least `least` bytes are left. A cut depends on the bytes up to the largest piece.
    fn cut(&mut self, least: usize) -> FsResult<()> {
        let mut rest = std::mem::take(&mut self.rest);
        let mut at = 0;
        while rest.len() - at >= least {
            let bytes = &rest[at..];
            let position = self.size - bytes.len() as u64;
            let same = self.earlier.as_mut().and_then(|earlier| earlier.same_piece(&self.pin.packs, position, bytes));
            let piece = same.map_or_else(|| first_piece(bytes), |same| &bytes[..same.size as usize]);
            self.add_piece(same.map_or_else(|| blake3::hash(piece).into(), |same| same.id), piece)?;
            at += piece.len();
        }
        rest.drain(..at);
        self.rest = rest;
        Ok(())
    }

    fn add_piece(&mut self, id: Id, bytes: &[u8]) -> FsResult<()> {
        let entry = Entry { id, size: bytes.len() as u64 };
        if !self.claim(&mut self.pin.packs.state.lock(), entry, None)? {
            self.store(&Record::piece(id, bytes), entry.size)?;
        }
        self.push(0, entry)
    }

    /// Use the record that the packs have for an entry. Returns false if they have none, or another `list`.
    fn claim(&self, state: &mut State, entry: Entry, list: Option<&[u8]>) -> FsResult<bool> {
        let found = self.pin.packs.find_trusted(state, entry)?;
        let Some(found) = found.filter(|found| found.list == list.unwrap_or_default()) else { return Ok(false) };
        state.mark(&found);
        self.pin.entries(state).push(entry);
        Ok(true)
    }

    fn store(&self, record: &Record<'_>, size: u64) -> FsResult<Entry> {
        let entry = Entry { id: record.id, size };
        let mut state = self.pin.packs.state.lock();
        if !self.claim(&mut state, entry, (record.kind == Kind::List).then_some(&record.body))? {
            let room = state.room(self.need, self.size).ok_or_else(no_room)?;
            self.pin.packs.append(&mut state, record, size, Some(room))?;
            state.note_new_record(record.id);
            self.pin.entries(&mut state).push(entry);
            if let Some((file, length)) = state.full_pack_of(&record.id) {
                drop(state);
                // The disk then works during the pass, and not only in the sync after it.
                start_writing_back(&file, 0, length);
            }
        }
        Ok(entry)
    }

    fn store_list(&self, entries: &[Entry], content: Option<Id>) -> FsResult<Entry> {
        let list = self.store(&Record::list(entries, content), entries.iter().map(|entry| entry.size).sum())?;
        // The list pins its entries from now on, so the pin stays small.
        let waiting = self.levels.iter().flat_map(|level| &level.entries).copied();
        *self.pin.entries(&mut self.pin.packs.state.lock()) = waiting.chain([list]).collect();
        Ok(list)
    }

    fn push(&mut self, level: usize, entry: Entry) -> FsResult<()> {
        if level == self.levels.len() {
            self.levels.push(Level::default());
        }
        self.levels[level].entries.push(entry);
        self.levels[level].count += 1;
        while let Some(entries) = self.levels[level].take_list() {
            let list = self.store_list(&entries, None)?;
            self.push(level + 1, list)?;
        }
        Ok(())
    }

    /// Store the rest, and the top list under the BLAKE3 of the whole `content`. An empty content needs no record.
    pub(super) fn finish(mut self, content: Id) -> FsResult<Pin> {
        if self.levels.is_empty() && !self.rest.is_empty() && first_piece(&self.rest).len() == self.rest.len() {
            let only = std::mem::take(&mut self.rest);
            return self.add_piece(content, &only).map(|()| self.pin);
        }
        self.cut(1)?;
        let mut at = 0;
        while let Some(level) = self.levels.get_mut(at) {
            let is_top = level.count <= TOP_ENTRIES;
            match std::mem::take(&mut level.entries).as_slice() {
                [] => {}
                [only] if only.id == content => {}
                entries if is_top => return self.store_list(entries, Some(content)).map(|_| self.pin),
                [only] => self.push(at + 1, *only)?,
                entries => {
                    let list = self.store_list(entries, None)?;
                    self.push(at + 1, list)?;
                }
            }
            at += 1;
        }
        Ok(self.pin)
    }
}

pub(super) fn first_piece(bytes: &[u8]) -> &[u8] {
    let first = FastCDC::new(bytes, MIN_PIECE_BYTES, AVERAGE_PIECE_BYTES, MAX_PIECE_BYTES).next();
    &bytes[..first.map_or(bytes.len(), |piece| piece.length)]
}
