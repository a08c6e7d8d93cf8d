//! Writes members to their positions: into holes of the archive, after its end, or into a copy.

use super::compress::{self, Packed};
use super::disk::{BLOCK_BYTES, Disk, Output};
use super::extra_field::stored_name;
use super::filler;
use super::format::{DESCRIPTOR, ENCRYPTED, Head, MIMETYPE, Ours, local_extra};
use super::plan::{Fresh, Made};
use super::table::{Entry, Named, Table};
use super::{Archive, MemberId, Source, source};
use crate::error::{ZipError, ZipResult};
use crate::kind::Kind;
use rustix::io::Errno;
use std::fs::File;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;

/// Largest number of bytes that wait in memory to be written. Members up to this size are also compressed in memory. Bytes after
/// the end of the archive are written in one piece with the directory, and there are at most this many.
pub(super) const MEMORY_MAX: u64 = 8 * 1024 * 1024;
/// Number of bytes that are copied at once.
pub(super) const COPY_BYTES: u64 = 1024 * 1024;
/// Largest size of the headers of a new member, without its name.
const HEADERS_MAX: u64 = 512;
/// Method 99 is AES. Its key does not depend on the position of the sizes.
const AES: u16 = 99;

/// A member at its new position.
#[derive(Debug)]
pub(super) struct Placed {
    pub(super) entry: Entry,
    pub(super) path: Vec<u8>,
    /// Its record for the directory.
    pub(super) record: Vec<u8>,
    /// Number of the edit that created it.
    pub(super) number: Option<usize>,
}

/// Called before the first byte is written.
pub(super) type Begin<'a> = &'a dyn Fn() -> ZipResult<()>;

/// Puts members into free space.
pub(super) struct Writer<'a> {
    pub(super) archive: &'a Archive,
    pub(super) disk: &'a Disk,
    pub(super) output: Output,
    /// Start and end of free ranges, in ascending order.
    pub(super) free: Vec<(u64, u64)>,
    /// Position and bytes of members that fit into no hole.
    pub(super) tail: Option<(u64, Vec<u8>)>,
    /// Bytes that are written when there are enough of them.
    pending: Vec<(u64, Vec<u8>)>,
    pending_bytes: u64,
    begin: Option<Begin<'a>>,
    /// Start and end of each range that was filled.
    pub(super) filled: Vec<(u64, u64)>,
    pub(super) placed: Vec<Placed>,
    owner: (u32, u32),
}

fn type_bits(kind: Kind) -> u32 {
    match kind {
        Kind::Directory => libc::S_IFDIR,
        Kind::Symlink => libc::S_IFLNK,
        _ => libc::S_IFREG,
    }
}

/// Largest possible size of a new member.
pub(super) fn made_bound(made: &Made<'_>) -> ZipResult<u64> {
    let content = match made.content {
        Fresh::File(new) => compress::bound(source::size(&new.source)?),
        Fresh::Directory => 0,
        Fresh::Symlink(target) => target.len() as u64,
    };
    Ok(content + HEADERS_MAX + 4 * made.path.len() as u64)
}

/// Largest possible size of a member that is moved.
pub(super) fn moved_bound(entry: &Entry, path: usize) -> u64 {
    entry.packed + u64::from(entry.record_len) + u64::from(entry.header) + HEADERS_MAX + 4 * path as u64
}

/// A new member in memory.
struct Ready {
    head: Head,
    body: Vec<u8>,
    packed: Packed,
}

impl<'a> Writer<'a> {
    pub(super) fn new(
        archive: &'a Archive,
        output: Output,
        free: Vec<(u64, u64)>,
        begin: Option<Begin<'a>>,
    ) -> ZipResult<Self> {
        let found = archive.state.read().output.file.metadata()?;
        Ok(Self {
            archive,
            disk: &archive.disk,
            output,
            free,
            tail: None,
            pending: Vec::new(),
            pending_bytes: 0,
            begin,
            filled: Vec::new(),
            placed: Vec::new(),
            owner: (found.uid(), found.gid()),
        })
    }

    /// Take `len` bytes from the holes.
    fn take_room(&mut self, len: u64) -> Option<u64> {
        let fits = |hole: u64| hole == len || hole >= len + filler::LEAST;
        let hole = self.free.iter_mut().find(|(from, to)| fits(to - from))?;
        let at = hole.0;
        hole.0 += len;
        self.filled.push((at, at + len));
        Some(at)
    }

    /// Return the unused end of the last range that was taken.
    fn give_back(&mut self, from: u64) {
        if let Some(last) = self.filled.last_mut() {
            let taken_to = last.1;
            last.1 = from;
            if let Some(hole) = self.free.iter_mut().find(|hole| hole.0 == taken_to) {
                hole.0 = from;
            }
        }
    }

    /// Put bytes into free space. Returns their position.
    fn put(&mut self, header: Vec<u8>, body: &[u8]) -> ZipResult<u64> {
        let len = (header.len() + body.len()) as u64;
        let Some(at) = self.take_room(len) else {
            let Some((base, tail)) = &mut self.tail else {
                return Err(ZipError::os("room for a member", Errno::NOSPC));
            };
            let at = *base + tail.len() as u64;
            tail.extend_from_slice(&header);
            tail.extend_from_slice(body);
            return Ok(at);
        };
        let mut bytes = header;
        bytes.extend_from_slice(body);
        self.pending_bytes += bytes.len() as u64;
        match self.pending.last_mut() {
            Some((from, last)) if *from + last.len() as u64 == at => last.extend_from_slice(&bytes),
            _ => self.pending.push((at, bytes)),
        }
        if self.pending_bytes > MEMORY_MAX {
            self.flush()?;
        }
        Ok(at)
    }

    /// Write the waiting bytes.
    ///
    /// # Errors
    /// The error of writing.
    pub(super) fn flush(&mut self) -> ZipResult<()> {
        self.begin()?;
        for (at, bytes) in std::mem::take(&mut self.pending) {
            self.disk.write(&self.output, at, &bytes)?;
        }
        self.pending_bytes = 0;
        Ok(())
    }

    fn begin(&mut self) -> ZipResult<()> {
        self.begin.take().map_or(Ok(()), |begin| begin())
    }

    /// The note about the commit is written, so `begin` must not be called any more.
    pub(super) fn begun(&mut self) {
        self.begin = None;
    }

    /// Whether bytes are waiting to be written.
    pub(super) fn has_pending(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Put all new members. Small ones are compressed in parallel.
    ///
    /// # Errors
    /// The error of reading the sources, compressing or writing.
    pub(super) fn put_all(&mut self, made: &[&Made<'_>]) -> ZipResult<()> {
        let mut batch: Vec<&Made<'_>> = Vec::new();
        let mut bytes = 0;
        for &one in made {
            let bound = made_bound(one)?;
            if bound > MEMORY_MAX {
                self.put_batch(&std::mem::take(&mut batch))?;
                bytes = 0;
                self.put_streaming(one)?;
                continue;
            }
            batch.push(one);
            bytes += bound;
            if bytes > MEMORY_MAX {
                self.put_batch(&std::mem::take(&mut batch))?;
                bytes = 0;
            }
        }
        self.put_batch(&batch)
    }

    fn put_batch(&mut self, batch: &[&Made<'_>]) -> ZipResult<()> {
        let (archive, owner) = (self.archive, self.owner);
        let ready = compress::on_all_cores(batch.len(), &|number| ready(archive, batch[number], owner))?;
        for (made, ready) in batch.iter().zip(ready) {
            let Ready { mut head, body, packed } = ready;
            let header = head.local();
            let header_len = header.len();
            let at = self.put(header, &body)?;
            self.place(made, &mut head, &packed, at, header_len);
        }
        Ok(())
    }

    /// Put a member that is too big for memory.
    fn put_streaming(&mut self, made: &Made<'_>) -> ZipResult<()> {
        let Fresh::File(new) = made.content else { return Err(ZipError::os("a long target", Errno::NAMETOOLONG)) };
        let size = source::size(&new.source)?;
        let mut head = new_head(made, size, self.owner)?;
        let header_len = head.local().len() as u64;
        let at = self
            .take_room(header_len + compress::bound(size) + filler::LEAST)
            .ok_or_else(|| ZipError::os("room for a member", Errno::NOSPC))?;
        self.flush()?;
        let mut to = at + header_len;
        let (disk, output) = (self.disk, self.output.clone());
        let mut buffer = Vec::with_capacity(2 * COPY_BYTES as usize);
        let packed = source::pack(self.archive, new, size, &mut |bytes| {
            buffer.extend_from_slice(bytes);
            if buffer.len() as u64 >= COPY_BYTES {
                disk.write(&output, to, &buffer)?;
                to += buffer.len() as u64;
                buffer.clear();
            }
            Ok(())
        })?;
        disk.write(&output, to, &buffer)?;
        self.give_back(to + buffer.len() as u64);
        seal(&mut head, &packed, size, new.blake3, &new.source)?;
        let header = head.local();
        if header.len() as u64 != header_len {
            return Err(ZipError::os("a header of another length", Errno::IO));
        }
        disk.write(&output, at, &header)?;
        self.place(made, &mut head, &packed, at, header.len());
        Ok(())
    }

    fn place(&mut self, made: &Made<'_>, head: &mut Head, packed: &Packed, at: u64, header: usize) {
        head.ours.steps = packed.steps.clone().filter(|steps| !steps.offsets.is_empty());
        let record = head.central(at, header);
        let entry = entry_of(head, kind_of(made.content), at, header, &record);
        self.placed.push(Placed { entry, path: made.path.clone(), record, number: Some(made.number) });
    }

    /// Put an existing member of `table` at a new position, with a new header. Its bytes are in `from`.
    ///
    /// # Errors
    /// The error of reading or writing; `EOPNOTSUPP` for a member that cannot be moved.
    pub(super) fn put_moved(
        &mut self,
        table: &Table,
        from: &File,
        number: u32,
        path: &[u8],
        attributes: Option<(u32, i64)>,
    ) -> ZipResult<()> {
        let entry = &table.entries[number as usize];
        if entry.flags & DESCRIPTOR != 0 && entry.is_encrypted() && entry.method != AES {
            let what = format!("{}: encrypted as a stream", String::from_utf8_lossy(path));
            return Err(ZipError::os(what, Errno::OPNOTSUPP));
        }
        let keeps_name = entry.named != Named::Otherwise && path == table.path(number);
        let local = if keeps_name { Local::Moves } else { Local::Renamed };
        let mut head = head_of(from, entry, path, attributes, local)?;
        let header = head.local();
        let header_len = header.len();
        let body_at = entry.place + entry.header_len(from)?;
        let at = if entry.packed <= MEMORY_MAX {
            let mut body = vec![0; usize::try_from(entry.packed).unwrap_or(usize::MAX)];
            from.read_exact_at(&mut body, body_at)?;
            self.put(header, &body)?
        } else {
            let room = self.take_room(header_len as u64 + entry.packed);
            let at = room.ok_or_else(|| ZipError::os("room for a member", Errno::NOSPC))?;
            self.flush()?;
            self.disk.write(&self.output, at, &header)?;
            self.copy(from, body_at, at + header_len as u64, entry.packed)?;
            at
        };
        let record = head.central(at, header_len);
        let mut moved = Entry {
            place: at,
            header: header_len as u32,
            record: 0,
            record_len: record.len() as u32,
            name_len: head.name.len() as u16,
            flags: head.flags,
            named: if keeps_name { entry.named.noted() } else { Named::Told },
            ..entry.clone()
        };
        if let Some((mode, mtime_ns)) = attributes {
            (moved.mode, moved.mtime_ns) = (mode as u16, mtime_ns);
        }
        self.placed.push(Placed { entry: moved, path: path.to_vec(), record, number: None });
        Ok(())
    }

    /// Copy bytes of another file without a change.
    ///
    /// # Errors
    /// The error of reading or writing.
    pub(super) fn copy(&self, from: &File, mut at: u64, mut to: u64, len: u64) -> ZipResult<()> {
        let end = at + len;
        let mut buffer = vec![0; COPY_BYTES as usize];
        while at < end {
            let count = (end - at).min(COPY_BYTES) as usize;
            from.read_exact_at(&mut buffer[..count], at)?;
            self.disk.write(&self.output, to, &buffer[..count])?;
            at += count as u64;
            to += count as u64;
        }
        Ok(())
    }
}

/// The next position at which a direct write can begin.
pub(super) fn aligned(at: u64) -> u64 {
    at.next_multiple_of(BLOCK_BYTES)
}

fn kind_of(content: Fresh<'_>) -> Kind {
    match content {
        Fresh::File(_) => Kind::File,
        Fresh::Directory => Kind::Directory,
        Fresh::Symlink(_) => Kind::Symlink,
    }
}

/// What happens to the local header of an existing member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Local {
    Stays,
    /// It is written again, with the same name or with that of the new path.
    Moves,
    Renamed,
}

/// The headers of an existing member, for this path and these attributes.
pub(super) fn head_of(
    file: &File,
    entry: &Entry,
    path: &[u8],
    attributes: Option<(u32, i64)>,
    local: Local,
) -> ZipResult<Head> {
    let mut bytes = vec![0; entry.record_len as usize];
    file.read_exact_at(&mut bytes, entry.record)?;
    let record = super::format::Central::read(&bytes);
    let mut record = record.ok_or_else(|| ZipError::Archive("the directory was changed".into()))?;
    (record.packed, record.size) = (entry.packed, entry.size);
    let extra = match (local != Local::Stays).then(|| local_extra(file, entry.place)) {
        None => Vec::new(),
        // A damaged header must not keep the other members from being written. The checksum shows whether the content is found.
        Some(Err(error)) if error.kind() == std::io::ErrorKind::InvalidData => Vec::new(),
        Some(read) => read?.0,
    };
    let mut ours = Ours::read(record.extra).of(record.crc, record.packed);
    ours.id = Some(entry.id);
    if local == Local::Renamed {
        (ours.path, ours.name) = (None, None);
    } else if entry.named == Named::Guessed {
        (ours.path, ours.name) = (Some(path.to_vec()), Some(crc32fast::hash(record.name)));
    }
    let mut head = Head::of(&record, &extra, ours);
    if let Some(kind) = entry.kind {
        match local {
            Local::Stays => head.flags = entry.flags,
            Local::Moves => {}
            Local::Renamed => {
                let name = stored_name(path, kind, &mut head.ours);
                head.set_name(name);
            }
        }
        if let Some((mode, mtime_ns)) = attributes {
            let dos = head.dos;
            head.set_mode(mode | type_bits(kind));
            head.set_time(mtime_ns);
            if mtime_ns != entry.mtime_ns {
                head.forget_times();
            }
            // The local header stays, and also contains the time in the format of DOS.
            head.dos = if local == Local::Stays { dos } else { head.dos };
        }
    }
    Ok(head)
}

/// The entry for these headers.
fn entry_of(head: &Head, kind: Kind, place: u64, header: usize, record: &[u8]) -> Entry {
    Entry {
        id: head.ours.id.unwrap_or(MemberId(place)),
        place,
        header: header as u32,
        packed: head.packed,
        size: head.size,
        mtime_ns: head.ours.mtime_ns.unwrap_or(0),
        record: 0,
        record_len: record.len() as u32,
        crc: head.crc,
        path: (0, 0),
        named: Named::Told,
        name_len: head.name.len() as u16,
        method: head.method,
        flags: head.flags & !ENCRYPTED,
        mode: (head.external >> 16 & 0o7777) as u16,
        kind: Some(kind),
        blake3: head.ours.blake3,
        steps: head.ours.steps.clone().map(Arc::new),
    }
}

fn new_head(made: &Made<'_>, size: u64, owner: (u32, u32)) -> ZipResult<Head> {
    let mut ours = Ours { id: Some(MemberId::draw()?), ..Ours::default() };
    let name = stored_name(&made.path, kind_of(made.content), &mut ours);
    let has_hash = matches!(made.content, Fresh::File(_));
    ours.blake3 = has_hash.then_some([0; 32]);
    let mut head = Head::new(name, made.mode, made.mtime_ns, owner, ours);
    (head.size, head.packed) = (size, size);
    Ok(head)
}

/// Complete the headers after the content was compressed.
fn seal(head: &mut Head, packed: &Packed, size: u64, expected: Option<[u8; 32]>, source: &Source) -> ZipResult<()> {
    if source::size(source)? != size {
        return Err(ZipError::os("the size of the source has changed", Errno::STALE));
    }
    if expected.is_some_and(|expected| expected != packed.blake3) {
        return Err(ZipError::os("the source does not have the expected hash", Errno::STALE));
    }
    (head.method, head.crc, head.packed, head.size) = (packed.method, packed.crc, packed.packed, size);
    head.ours.blake3 = Some(packed.blake3);
    Ok(())
}

/// Compress a small member.
fn ready(archive: &Archive, made: &Made<'_>, owner: (u32, u32)) -> ZipResult<Ready> {
    let Fresh::File(new) = made.content else {
        let content = if let Fresh::Symlink(target) = made.content { target } else { b"" };
        let mut head = new_head(made, content.len() as u64, owner)?;
        head.crc = crc32fast::hash(content);
        let packed =
            Packed { method: head.method, crc: head.crc, blake3: [0; 32], packed: content.len() as u64, steps: None };
        return Ok(Ready { head, body: content.to_vec(), packed });
    };
    let size = source::size(&new.source)?;
    let mut head = new_head(made, size, owner)?;
    let mut body = Vec::new();
    let packed = if size <= compress::WHOLE_MAX {
        let mut content = vec![0; usize::try_from(size).unwrap_or(usize::MAX)];
        source::input(archive, &new.source)?.fill(0, &mut content)?;
        let (packed, bytes) =
            if made.path == MIMETYPE { (compress::stored(&content), None) } else { compress::whole(&content)? };
        body = bytes.unwrap_or(content);
        packed
    } else {
        source::pack(archive, new, size, &mut |bytes| {
            body.extend_from_slice(bytes);
            Ok(())
        })?
    };
    seal(&mut head, &packed, size, new.blake3, &new.source)?;
    Ok(Ready { head, body, packed })
}
