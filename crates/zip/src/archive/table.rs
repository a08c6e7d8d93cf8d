//! The contents of an archive in memory: about 150 bytes and the path for each member.

use super::format::{self, DESCRIPTOR, ENCRYPTED, LOCAL_BYTES, Ours, Steps, local_extra};
use super::{MemberId, MemberInfo};
use crate::error::ZipResult;
use crate::kind::Kind;
use crate::path::BucketPath;
use crate::reader::charset::Charset;
use crate::reader::convention::Convention;
use crate::reader::directory::{Directory, broken};
use crate::reader::extent::Extent;
use crate::reader::raw_name::RawName;
use crate::reader::{build, entry};
use rawzip::ZipFileHeaderRecord;
use std::borrow::Cow;
use std::collections::HashMap;
use std::fs::File;
use std::io::Read;
use std::sync::Arc;

/// Bits that distinguish members which would otherwise have the same id.
const APART: [u64; 4] = [1 << 62, 1 << 61, 1 << 60, 1 << 59];
/// Smaller gaps between members are not used.
const GAP_MIN: u64 = 4096;
/// Largest size of a data descriptor.
const DESCRIPTOR_BYTES: u64 = 24;

/// How the path of a member is derived from its headers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Named {
    /// The headers contain it.
    Told,
    /// The headers contain a name in an unknown encoding, which may be guessed differently the next time.
    Guessed,
    /// As above, but the guessed path is stored in the archive.
    Noted,
    /// The headers contain another path, which belongs to another member or cannot be shown.
    Otherwise,
}

impl Named {
    /// The value after its record has been written here, with the guessed path.
    pub(super) fn noted(self) -> Self {
        if self == Self::Guessed { Self::Noted } else { self }
    }
}

/// A member.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub(super) id: MemberId,
    /// Position of its local header.
    pub(super) place: u64,
    /// Length of its local header, or 0 if only the header itself says that.
    pub(super) header: u32,
    pub(super) packed: u64,
    pub(super) size: u64,
    pub(super) mtime_ns: i64,
    /// Position of its record in the directory.
    pub(super) record: u64,
    pub(super) record_len: u32,
    pub(super) crc: u32,
    pub(super) path: (u32, u16),
    pub(super) named: Named,
    /// Length of the name in its headers.
    pub(super) name_len: u16,
    pub(super) method: u16,
    pub(super) flags: u16,
    pub(super) mode: u16,
    /// `None` for a member that is kept but not shown.
    pub(super) kind: Option<Kind>,
    pub(super) blake3: Option<[u8; 32]>,
    pub(super) steps: Option<Arc<Steps>>,
}

impl Entry {
    /// Its description at `path`. `None` if it is not shown.
    pub(super) fn info(&self, path: &[u8]) -> Option<MemberInfo> {
        Some(MemberInfo {
            id: self.id,
            path: BucketPath::new(path).ok()?,
            kind: self.kind?,
            size: self.size,
            packed: self.packed,
            crc: self.crc,
            mode: u32::from(self.mode),
            mtime_ns: self.mtime_ns,
            blake3: self.blake3,
        })
    }

    pub(super) fn is_encrypted(&self) -> bool {
        self.flags & ENCRYPTED != 0
    }

    /// Smallest possible length of its local header, according to the directory.
    fn least_header(&self) -> u64 {
        if self.header > 0 { u64::from(self.header) } else { LOCAL_BYTES as u64 + u64::from(self.name_len) }
    }

    /// Smallest possible end of its bytes.
    fn least_end(&self) -> u64 {
        let descriptor = if self.flags & DESCRIPTOR != 0 { DESCRIPTOR_BYTES } else { 0 };
        let bytes = self.least_header().saturating_add(self.packed).saturating_add(descriptor);
        self.place.saturating_add(bytes)
    }

    /// Length of its local header, read from the header, because another program may have changed it. If there is no header, the
    /// member cannot be read, and the length in the directory is used.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn header_len(&self, file: &File) -> std::io::Result<u64> {
        match local_extra(file, self.place) {
            Ok((_, len)) => Ok(len as u64),
            Err(error) if error.kind() == std::io::ErrorKind::InvalidData => Ok(self.least_header()),
            Err(error) => Err(error),
        }
    }

    /// Start and end of its bytes, including sizes that may follow the content.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn extent(&self, file: &File) -> std::io::Result<(u64, u64)> {
        let end = self.place + self.header_len(file)? + self.packed;
        if self.flags & DESCRIPTOR == 0 {
            return Ok((self.place, end));
        }
        let mut signature = [0; 4];
        std::os::unix::fs::FileExt::read_exact_at(file, &mut signature, end)?;
        let is_wide = self.size >= u64::from(u32::MAX) || self.packed >= u64::from(u32::MAX);
        let sizes = if is_wide { 20 } else { 12 };
        Ok((self.place, end + sizes + if signature == *b"PK\x07\x08" { 4 } else { 0 }))
    }
}

/// How an archive can be changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Fit {
    /// In place.
    InPlace,
    /// Only by writing a new file, for this reason.
    Rewrite(&'static str),
    /// Not without loss, for this reason.
    Never(&'static str),
}

/// All members of an archive.
#[derive(Debug, Clone)]
pub(super) struct Table {
    /// Entries in the order of the directory.
    pub(super) entries: Vec<Entry>,
    pub(super) names: Vec<u8>,
    /// Entries that are shown, by path.
    pub(super) order: Vec<u32>,
    /// Entries by id.
    pub(super) by_id: Vec<u32>,
    /// Start and end of the directory.
    pub(super) dir: (u64, u64),
    /// Size of the file.
    pub(super) length: u64,
    /// Comment of the archive.
    pub(super) comment: Vec<u8>,
    pub(super) fit: Fit,
}

impl Table {
    /// Read the directory of `file`.
    ///
    /// # Errors
    /// [`ZipError::Archive`] if it is not an archive.
    pub(super) fn load(file: &File, convention: Convention) -> ZipResult<Self> {
        let mut directory = Directory::read(file, convention)?;
        let mut table = Self {
            entries: Vec::with_capacity(usize::try_from(directory.members).map_err(broken)?),
            names: Vec::new(),
            order: Vec::new(),
            by_id: Vec::new(),
            dir: (directory.archive.directory_offset(), directory.archive.directory_offset()),
            length: file.metadata()?.len(),
            comment: Vec::new(),
            fit: Fit::InPlace,
        };
        directory.archive.comment().take(u64::from(u16::MAX)).read_to_end(&mut table.comment)?;
        let charset = directory.charset;
        directory.each(&mut |record, extent| table.take(record, extent, charset))?;
        table.sort();
        if table.has_clashes() {
            table.name_as_shown(file, convention)?;
        }
        table.fit = table.fitness(file, directory.archive.eocd_offset(), directory.archive.end_offset())?;
        Ok(table)
    }

    fn take(&mut self, record: &ZipFileHeaderRecord<'_>, extent: Extent, charset: Charset) -> ZipResult<()> {
        if extent != Extent::of(record) {
            self.fit = Fit::Rewrite("offsets and sizes beyond 4 GiB are incomplete");
        }
        let facts = entry::facts(record, charset);
        let raw = record.file_path().as_bytes();
        let extra = record.extra_fields().remaining_bytes();
        let ours = Ours::read(extra).of(record.crc32(), record.compressed_size_hint());
        let is_said = raw.is_ascii() || RawName::of(record).said().is_some();
        let (path, named) = match ours.path_of(raw) {
            Some(path) => (Some(path), if is_said { Named::Told } else { Named::Noted }),
            None => (facts.path.map(Cow::into_owned), if is_said { Named::Told } else { Named::Guessed }),
        };
        let kind = path.is_some().then_some(facts.kind.into());
        let path = path.unwrap_or_else(|| raw.to_vec());
        let Extent { place, packed, size } = extent;
        let at = record.central_directory_offset();
        let len = format::CENTRAL_BYTES + raw.len() + extra.len() + record.comment().as_bytes().len();
        self.dir.0 = if self.entries.is_empty() { at } else { self.dir.0 };
        self.dir.1 = at + len as u64;
        // The exact time is valid only while the coarse one matches, because another program may have set that.
        let fine = ours.mtime_ns.filter(|ns| match format::stamp(extra) {
            Some(seconds) => ns.div_euclid(1_000_000_000) == i64::from(seconds),
            None => format::dos_time(*ns) == format::dos_time(facts.mtime_ns),
        });
        let entry = Entry {
            id: ours.id.unwrap_or(MemberId(place)),
            place,
            header: ours.header.unwrap_or(0),
            packed,
            size,
            mtime_ns: fine.unwrap_or(facts.mtime_ns),
            record: at,
            record_len: len as u32,
            crc: record.crc32(),
            path: self.name(&path)?,
            named,
            name_len: raw.len() as u16,
            method: record.compression_method().as_u16(),
            flags: record.flags().bits(),
            mode: facts.mode,
            kind,
            blake3: ours.blake3,
            steps: ours.steps.map(Arc::new),
        };
        self.entries.push(entry);
        Ok(())
    }

    /// Store the bytes of a path.
    ///
    /// # Errors
    /// All paths together have 4 GiB.
    pub(super) fn name(&mut self, path: &[u8]) -> ZipResult<(u32, u16)> {
        let at = u32::try_from(self.names.len()).map_err(|_| broken("more than 4 GiB of names"))?;
        self.names.extend_from_slice(path);
        Ok((at, u16::try_from(path.len()).map_err(broken)?))
    }

    pub(super) fn path(&self, number: u32) -> &[u8] {
        let (at, len) = self.entries[number as usize].path;
        &self.names[at as usize..at as usize + usize::from(len)]
    }

    pub(super) fn sort(&mut self) {
        let shown = |&number: &u32| self.entries[number as usize].kind.is_some();
        let mut order: Vec<u32> = (0..self.entries.len() as u32).filter(shown).collect();
        order.sort_by(|&a, &b| self.path(a).cmp(self.path(b)));
        self.order = order;
        self.by_id = (0..self.entries.len() as u32).collect();
        self.sort_by_id();
        for apart in APART {
            let same = |pair: &&[u32]| self.entries[pair[0] as usize].id == self.entries[pair[1] as usize].id;
            let clash: Vec<u32> = self.by_id.windows(2).filter(same).map(|pair| pair[1]).collect();
            if clash.is_empty() {
                break;
            }
            // An id must not identify two contents. That can happen if another program puts a member at the old position of a
            // moved one, or copies a member with its extra fields.
            for number in clash {
                let entry = &mut self.entries[number as usize];
                entry.id = MemberId(entry.place | apart);
            }
            self.sort_by_id();
        }
    }

    /// Sort by id. Among entries with the same id, those that store their id come first.
    fn sort_by_id(&mut self) {
        let entries = &self.entries;
        self.by_id.sort_by_key(|&number| {
            let entry = &entries[number as usize];
            (entry.id, entry.header == 0, number)
        });
    }

    /// Whether two members have the same path, or one is a file with others below it.
    fn has_clashes(&self) -> bool {
        if self.order.windows(2).any(|pair| self.path(pair[0]) == self.path(pair[1])) {
            return true;
        }
        let mut last: &[u8] = b"";
        self.order.iter().any(|&number| {
            let path = self.path(number);
            let Some(cut) = path.iter().rposition(|&b| b == b'/') else { return false };
            let dir = &path[..cut];
            if std::mem::replace(&mut last, dir) == dir {
                return false;
            }
            let ends = (0..=dir.len()).filter(|&end| end == dir.len() || dir[end] == b'/');
            ends.into_iter().any(|end| {
                self.find(&dir[..end]).is_some_and(|number| {
                    self.entries[number as usize].kind.is_some_and(|kind| kind != Kind::Directory)
                })
            })
        })
    }

    /// Give members the paths that a read-only bucket uses for them, which are all different.
    fn name_as_shown(&mut self, file: &File, convention: Convention) -> ZipResult<()> {
        let index = build::index(file, convention)?;
        let rows = index.rows.iter().enumerate();
        let shown: HashMap<u64, u32> = rows
            .filter(|(_, row)| Kind::from(row.kind) != Kind::Directory)
            .map(|(number, row)| (row.place, number as u32))
            .collect();
        let mut seen = std::collections::HashSet::new();
        for number in 0..self.entries.len() {
            let place = self.entries[number].place;
            match self.entries[number].kind {
                // Several members may represent the same directory.
                Some(Kind::Directory) if !seen.insert(self.path(number as u32).to_vec()) => {
                    self.entries[number].kind = None;
                }
                Some(Kind::Directory) | None => {}
                Some(_) => match shown.get(&place) {
                    Some(&row) => {
                        let path = index.path(row);
                        if *path != *self.path(number as u32) {
                            self.entries[number].path = self.name(&path)?;
                            self.entries[number].named = Named::Otherwise;
                        }
                    }
                    None => self.entries[number].kind = None,
                },
            }
        }
        self.sort();
        self.fit = Fit::Rewrite("some members are shown under another name");
        Ok(())
    }

    fn fitness(&self, file: &File, end_record: u64, end: u64) -> ZipResult<Fit> {
        let mut by_place: Vec<&Entry> = self.entries.iter().collect();
        by_place.sort_by_key(|entry| entry.place);
        let ends = |entry: &Entry| entry.place.saturating_add(LOCAL_BYTES as u64).saturating_add(entry.packed);
        let beyond = by_place.last().is_some_and(|last| ends(last) > self.dir.0);
        if beyond || by_place.windows(2).any(|pair| ends(pair[0]) > pair[1].place) {
            return Ok(Fit::Never("some members share their bytes"));
        }
        if self.fit != Fit::InPlace {
            return Ok(self.fit.clone());
        }
        let wide = format::END64_BYTES as u64;
        let abuts = self.dir.1 == end_record || self.dir.1 + wide == end_record;
        // Check whether the offsets count from the beginning of the file.
        let mut declared = [0; 4];
        if let Some(first) = self.entries.first() {
            std::os::unix::fs::FileExt::read_exact_at(file, &mut declared, first.record + 42)?;
            let declared = u32::from_le_bytes(declared);
            if declared != u32::MAX && u64::from(declared) != first.place {
                return Ok(Fit::Rewrite("there are bytes before the archive"));
            }
        } else if self.dir.0 != 0 {
            return Ok(Fit::Rewrite("there are bytes before the archive"));
        }
        if by_place.first().is_some_and(|first| first.place != 0) {
            return Ok(Fit::Rewrite("the file does not begin with a member"));
        }
        if !abuts || end != self.length {
            return Ok(Fit::Rewrite("there are bytes after the directory"));
        }
        Ok(Fit::InPlace)
    }

    /// Position of the first member or, if there is none, of the directory.
    pub(super) fn begin(&self) -> u64 {
        self.entries.iter().map(|entry| entry.place).min().unwrap_or(self.dir.0)
    }

    /// Returns the table if the archive can be changed.
    ///
    /// # Errors
    /// [`ZipError::Archive`] with the reason why it cannot.
    pub(super) fn writable(self) -> ZipResult<Self> {
        match self.fit {
            Fit::Never(why) => Err(broken(why)),
            Fit::InPlace | Fit::Rewrite(_) => Ok(self),
        }
    }

    /// The entry at `path`.
    pub(super) fn find(&self, path: &[u8]) -> Option<u32> {
        let found = self.order.binary_search_by(|&number| self.path(number).cmp(path));
        found.ok().map(|at| self.order[at])
    }

    /// The entries whose paths begin with `prefix`.
    pub(super) fn below(&self, prefix: &[u8]) -> &[u32] {
        let begin = self.order.partition_point(|&number| self.path(number) < prefix);
        let count = self.order[begin..].partition_point(|&number| self.path(number).starts_with(prefix));
        &self.order[begin..begin + count]
    }

    pub(super) fn find_id(&self, id: MemberId) -> Option<u32> {
        let found = self.by_id.binary_search_by_key(&id, |&number| self.entries[number as usize].id);
        found.ok().map(|at| self.by_id[at])
    }

    pub(super) fn info(&self, number: u32) -> Option<MemberInfo> {
        self.entries[number as usize].info(self.path(number))
    }

    /// As [`live`], for all members.
    ///
    /// # Errors
    /// The same errors.
    pub(super) fn live(&self, file: &File, also: &[(u64, u64)]) -> std::io::Result<Vec<(u64, u64)>> {
        live(self.entries.iter().collect(), self.dir.0, file, also)
    }
}

/// The ranges of the file before `end` that belong to `entries` or to `also`, in ascending order and not touching. A gap that is
/// too small to be used counts as part of the member before it.
///
/// # Errors
/// A local header cannot be read.
pub(super) fn live(
    mut entries: Vec<&Entry>,
    end: u64,
    file: &File,
    also: &[(u64, u64)],
) -> std::io::Result<Vec<(u64, u64)>> {
    entries.sort_by_key(|entry| entry.place);
    let mut live: Vec<(u64, u64)> = Vec::with_capacity(also.len() + 8);
    let mut put = |from: u64, to: u64| match live.last_mut() {
        Some(last) if from <= last.1 => last.1 = last.1.max(to),
        _ => live.push((from, to)),
    };
    for (at, entry) in entries.iter().enumerate() {
        let next = entries.get(at + 1).map_or(end, |next| next.place);
        let mut to = entry.least_end();
        if to < next {
            let is_small = entry.header == 0 && next - to < GAP_MIN;
            to = if is_small { next } else { to - entry.least_header() + entry.header_len(file)? };
        }
        put(entry.place, to);
    }
    if also.is_empty() {
        return Ok(live);
    }
    live.extend_from_slice(also);
    live.sort_unstable();
    let mut merged: Vec<(u64, u64)> = Vec::new();
    for (from, to) in live {
        match merged.last_mut() {
            Some(last) if from <= last.1 => last.1 = last.1.max(to),
            _ => merged.push((from, to)),
        }
    }
    Ok(merged)
}

/// The gaps between extents, from the beginning of the file to `end`.
pub(super) fn gaps(live: &[(u64, u64)], end: u64) -> Vec<(u64, u64)> {
    let mut gaps = Vec::new();
    let mut at = 0;
    for &(from, to) in live {
        if from > at {
            gaps.push((at, from.min(end)));
        }
        at = at.max(to);
    }
    if at < end {
        gaps.push((at, end));
    }
    gaps
}
