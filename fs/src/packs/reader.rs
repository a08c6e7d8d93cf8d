//! Reads a kept content. No byte leaves before it is compared with the BLAKE3 hash from the ledger.

use super::doubt::Whereabouts;
use super::index::{Location, PackKey};
use super::record::{Entry, HEADER_BYTES, Kind, decompress, entries};
use super::spool::Pass;
use super::sweep::Purpose;
use super::writer::{Pin, Pinned};
use super::{Packs, STORE_DAMAGED};
use crate::error::{FsError, FsResult};
use crate::hashing::Hashing;
use crate::verified::{InnerHashes, PIECE_BYTES, Verified, fill};
use parking_lot::Mutex;
use rustix::fs::{MemfdFlags, Mode, OFlags};
use rustix::io::{Errno, ReadWriteFlags};
use std::fs::File;
use std::io::{self, BufWriter, Read, Write};
use std::ops::ControlFlow;
use std::sync::Arc;

/// No content has more levels of lists. A damaged list could name itself.
pub(super) const MAX_DEPTH: usize = 32;

/// The inner hashes of a smaller content stay in memory.
const SMALL_BYTES: u64 = 256 << 20;

/// Whether a walk continues with the entries of a list, or ends.
type Descend = ControlFlow<(), bool>;

pub(super) fn not_kept() -> FsError {
    FsError::os("the content is not kept", Errno::NODATA)
}

pub(super) fn damaged() -> FsError {
    FsError::Damaged("the kept content is damaged".into())
}

impl Packs {
    /// Visit the records of a content, each list before its entries. `visit` says whether those are wanted, or breaks. Returns false
    /// if a record is missing.
    pub(super) fn walk(
        &self,
        top: Entry,
        visit: &mut dyn FnMut(&Entry, &Location) -> FsResult<Descend>,
    ) -> FsResult<bool> {
        let mut is_whole = true;
        let mut stack = Vec::from_iter((top.size > 0).then_some((top, 0)));
        while let Some((entry, depth)) = stack.pop() {
            let found = self.find_in_turn(&entry.id)?;
            let Some(location) = found.filter(|found| found.size == entry.size && depth < MAX_DEPTH) else {
                is_whole = false;
                continue;
            };
            match visit(&entry, &location)? {
                ControlFlow::Continue(true) => {
                    let start = stack.len();
                    stack.extend(entries(&location.list).map(|below| (below, depth + 1)));
                    stack[start..].reverse();
                    // A run of zeros is the same record many times.
                    stack.dedup();
                }
                ControlFlow::Continue(false) => {}
                ControlFlow::Break(()) => break,
            }
        }
        Ok(is_whole)
    }

    /// Whether the index has all pieces of a content, or there is a loose file of it. Nothing of it is read.
    ///
    /// # Errors
    /// The index cannot be read.
    pub fn is_kept(&self, size: u64, blake3: &[u8; 32]) -> FsResult<bool> {
        let content = Entry { id: *blake3, size };
        Ok(self.is_in_packs(content)? || self.find_loose(content)?.is_some())
    }

    pub(super) fn is_in_packs(&self, content: Entry) -> FsResult<bool> {
        Ok(self.whereabouts(content)? == Whereabouts::Here)
    }

    /// Open a content. A large one is read once for that. Records that turn out to be damaged are not kept from then on.
    ///
    /// # Errors
    /// `ENODATA` if it is not kept; [`FsError::Damaged`]; the error of reading.
    pub fn open_content(self: &Arc<Self>, size: u64, blake3: &[u8; 32]) -> FsResult<Verified> {
        let top = Entry { id: *blake3, size };
        let is_damage = |error: &FsError| matches!(error.errno(), Errno::IO | Errno::NOENT);
        if let Some(file) = self.open_loose(top)? {
            match self.open_once(Cursor { loose: Some(Arc::new(file)), ..Cursor::new(top) }) {
                Err(error) if is_damage(&error) => self.set_loose_aside(top)?,
                opened => return opened,
            }
            if !self.is_in_packs(top)? {
                return Err(damaged());
            }
        }

        match self.open_once(Cursor::new(top)) {
            Err(error) if is_damage(&error) => {}
            opened => return opened,
        }
        if !self.drop_damage(top)? {
            return Err(damaged());
        }
        self.open_once(Cursor::new(top)).map_err(|error| if is_damage(&error) { damaged() } else { error })
    }

    /// Write what can be read of a damaged content, with zeros for the rest. Nothing vouches for these bytes.
    ///
    /// # Errors
    /// The store is away; the error of `out`.
    pub fn salvage_content(&self, size: u64, blake3: &[u8; 32], out: &mut dyn Write) -> FsResult<()> {
        let mut cursor = Cursor::new(Entry { id: *blake3, size });
        let mut buffer = [0; 4096];
        for at in (0..size).step_by(buffer.len()) {
            let page = &mut buffer[..(size - at).min(4096) as usize];
            match cursor.read_at(self, page, at) {
                Err(error) if matches!(error.errno(), STORE_DAMAGED | Errno::NODATA | Errno::IO) => page.fill(0),
                read => read?,
            }
            out.write_all(page)?;
        }
        Ok(())
    }

    /// Keep a content from sweeps while it is read.
    pub(super) fn pin(self: &Arc<Self>, top: Entry) -> FsResult<Pin> {
        let mut state = self.state.lock();
        let pin = Pin::new(self, &mut state, Pinned { entries: vec![top], is_of_reader: true });
        let is_swept = state.marks.as_ref().is_some_and(|marks| marks.purpose == Purpose::Room);
        drop(state);
        if is_swept {
            self.mark_all(top)?;
        }
        Ok(pin)
    }

    /// Read a content in one pass, for a caller that hashes it anyway and compares the result before it uses a byte.
    pub(crate) fn read_unchecked(self: &Arc<Self>, size: u64, blake3: [u8; 32]) -> FsResult<impl Read> {
        let top = Entry { id: blake3, size };
        let pin = self.pin(top)?;
        let cursor = Cursor { loose: self.open_loose(top)?.map(Arc::new), ..Cursor::new(top) };
        Ok(Unchecked { pin, cursor, at: 0 })
    }

    fn open_once(self: &Arc<Self>, cursor: Cursor) -> FsResult<Verified> {
        let top = cursor.top;
        let pin = self.pin(top)?;
        let mut first_pass = Cursor { loose: cursor.loose.clone(), pass: Pass::Early, ..Cursor::new(top) };
        let cursor = Mutex::new(cursor);
        let read_at = Box::new(move |bytes: &mut [u8], at| cursor.lock().read_at(pin.packs(), bytes, at));
        Verified::part(read_at, top.size, top.id, || first_pass.inner_hashes(self))
    }

    /// Whether the pieces in the lists of a content have its hash. A read may have failed only once.
    pub(super) fn matches_hash(&self, top: Entry) -> FsResult<bool> {
        let mut hasher = blake3::Hasher::new();
        let mut cursor = Cursor::new(top);
        cursor.read_all(self, &mut |bytes| Ok(hasher.write_all(bytes)?))?;
        Ok(hasher.finalize() == top.id)
    }

    /// Find a record, and open its pack unless it is `open` already. If a sweep moves the record in between, it is found again.
    pub(super) fn locate(&self, entry: &Entry, open: &mut Option<(PackKey, File)>) -> FsResult<Location> {
        let mut tried = None;
        loop {
            let found = self.find_in_turn(&entry.id)?;
            let location = found.filter(|found| found.size == entry.size).ok_or_else(not_kept)?;
            if location.kind == Kind::List || open.as_ref().is_some_and(|(key, _)| *key == location.pack) {
                return Ok(location);
            }
            if tried.replace(location.pack) == Some(location.pack) {
                return Err(FsError::os("open a pack", Errno::NOENT));
            }
            *open = match self.bring_back(location.pack, false) {
                Ok(Some(file)) => Some((location.pack, file)),
                Ok(None) => continue,
                Err(error) if error.errno() == STORE_DAMAGED => {
                    Some((PackKey::NONE, self.salvage_record(&entry.id, &location)?.ok_or(error)?))
                }
                Err(error) => return Err(error),
            };
            return Ok(location);
        }
    }
}

struct Unchecked {
    pin: Pin,
    cursor: Cursor,
    at: u64,
}

impl Read for Unchecked {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        if self.at == self.cursor.top.size {
            return Ok(0);
        }
        let count = self.cursor.read_some(self.pin.packs(), bytes, self.at).map_err(io::Error::other)?;
        self.at += count as u64;
        Ok(count)
    }
}

/// Reads the bytes of a content without checking them, and remembers what the next read will probably need.
struct Cursor {
    top: Entry,
    pass: Pass,
    /// The whole content, if it is not read from the packs.
    loose: Option<Arc<File>>,
    /// The lowest list that was used, and the position of its first byte.
    list: Option<(u64, Vec<Entry>)>,
    pack: Option<(PackKey, File)>,
    /// The last piece that was decompressed, and its position.
    piece: Option<(u64, Vec<u8>)>,
}

impl Cursor {
    fn new(top: Entry) -> Self {
        Self { top, pass: Pass::Last, loose: None, list: None, pack: None, piece: None }
    }

    fn read_all(&mut self, packs: &Packs, visit: &mut dyn FnMut(&[u8]) -> FsResult<()>) -> FsResult<()> {
        let mut buffer = vec![0; PIECE_BYTES as usize];
        for at in (0..self.top.size).step_by(buffer.len()) {
            let part = &mut buffer[..(self.top.size - at).min(PIECE_BYTES) as usize];
            self.read_at(packs, part, at)?;
            visit(part)?;
        }
        Ok(())
    }

    fn read_at(&mut self, packs: &Packs, mut bytes: &mut [u8], mut at: u64) -> FsResult<()> {
        while !bytes.is_empty() {
            let count = self.read_some(packs, bytes, at)?;
            bytes = &mut bytes[count..];
            at += count as u64;
        }
        Ok(())
    }

    /// Read up to the end of the piece at this position.
    fn read_some(&mut self, packs: &Packs, bytes: &mut [u8], at: u64) -> FsResult<usize> {
        if let Some(file) = &self.loose {
            let count = (self.top.size - at).min(bytes.len() as u64) as usize;
            return fill(file, &mut bytes[..count], at, ReadWriteFlags::empty()).map(|()| count);
        }

        let has_it = |(start, piece): &(u64, Vec<u8>)| (*start..start + piece.len() as u64).contains(&at);
        let (start, piece) = match self.piece.take().filter(has_it) {
            Some(known) => known,
            None => {
                let (start, location, spooled) = self.piece_at(packs, at)?;
                let body_at = u64::from(location.offset) + HEADER_BYTES as u64;
                let file = || self.pack.as_ref().map(|(_, file)| file).ok_or_else(not_kept);
                let body = match spooled {
                    Some(mut record) => record.split_off(HEADER_BYTES.min(record.len())),
                    None if location.kind == Kind::Bytes => {
                        let count = bytes.len().min((start + location.size - at) as usize);
                        fill(file()?, &mut bytes[..count], body_at + at - start, ReadWriteFlags::empty())?;
                        return Ok(count);
                    }
                    None => {
                        let mut frame = vec![0; location.end().saturating_sub(body_at) as usize];
                        fill(file()?, &mut frame, body_at, ReadWriteFlags::empty())?;
                        frame
                    }
                };
                let piece =
                    if location.kind == Kind::Bytes { Some(body) } else { decompress(&body, location.size as usize) };
                piece.map(|piece| (start, piece)).filter(has_it).ok_or_else(damaged)?
            }
        };
        let rest = &piece[(at - start) as usize..];
        let count = bytes.len().min(rest.len());
        bytes[..count].copy_from_slice(&rest[..count]);
        self.piece = Some((start, piece));
        Ok(count)
    }

    /// The piece that has this position: the position of its first byte, its location, and its record if a spool has that.
    /// Otherwise its pack is open.
    fn piece_at(&mut self, packs: &Packs, at: u64) -> FsResult<(u64, Location, Option<Vec<u8>>)> {
        let entry_in = |(start, list): &(u64, Vec<Entry>)| {
            let mut end = *start;
            let entry = list.iter().find(|entry| {
                end = end.saturating_add(entry.size);
                *start <= at && at < end
            })?;
            Some((end - entry.size, *entry))
        };
        let mut list = self.list.take().filter(|list| entry_in(list).is_some()).unwrap_or_else(|| (0, vec![self.top]));
        for _ in 0..MAX_DEPTH {
            let (start, entry) = entry_in(&list).ok_or_else(damaged)?;
            let (location, spooled) = match packs.spooled(&entry, self.pass)? {
                Some((location, record)) => (location, Some(record)),
                None => (packs.locate(&entry, &mut self.pack)?, None),
            };
            if location.kind != Kind::List {
                self.list = Some(list);
                return Ok((start, location, spooled));
            }
            list = (start, entries(&location.list).collect());
        }
        Err(damaged())
    }

    /// Read all of the content, and compare it with its hash. The inner hashes go to a nameless file, so no erasure has to find them.
    fn inner_hashes(&mut self, packs: &Packs) -> FsResult<InnerHashes> {
        let flags = OFlags::TMPFILE | OFlags::RDWR | OFlags::CLOEXEC;
        let is_small = self.top.size < SMALL_BYTES;
        let has_room = || packs.capacity_with(0, u64::MAX).is_ok_and(|room| room > self.top.size / 128);
        let on_disk = (!is_small && has_room()).then(|| rustix::fs::open(&packs.folder, flags, Mode::RUSR).ok());
        let file =
            on_disk.flatten().map_or_else(|| rustix::fs::memfd_create("inner hashes", MemfdFlags::CLOEXEC), Ok)?;
        let mut hashing = Hashing::without_second_hash(BufWriter::new(File::from(file)));
        self.read_all(packs, &mut |bytes| Ok(hashing.update(bytes)?))?;
        let hashed = hashing.finish()?;
        if hashed.hashes.blake3 != self.top.id {
            return Err(damaged());
        }
        Ok(InnerHashes { file: hashed.inner.into_inner().map_err(|error| error.into_error())?, start: 0, path: None })
    }
}
