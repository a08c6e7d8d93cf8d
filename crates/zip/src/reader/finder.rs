//! Reads archives of the Finder of macOS, which does not write zip64.
//!
//! For positions and sizes beyond 4 GiB, the directory has only the low 32 bits.
//!
//! Positions are found by searching for local headers. The bytes of a member end at the next one. The size of its content is
//! estimated from its beginning, and counted if the estimate is not certain.

use super::decrypt::{Input, Section};
use super::extent::{DEFLATE_RATIO_MAX, Extent};
use super::inflate::Inflate;
use super::method;
use rawzip::ZipFileHeaderRecord;
use rawzip::extra_fields::ExtraFieldId;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

/// Length of a local header without its name.
const HEADER_BYTES: u64 = 30;
/// The error in a truncated value is a multiple of this.
const WRAP: u64 = 1 << 32;
/// The system and version that the Finder and `ditto` write: Unix, version 2.1.
const FINDER: (u8, u8) = (3, 21);
/// Fewer compressed bytes cannot contain 4 GiB.
const PACKED_MIN: u64 = WRAP / DEFLATE_RATIO_MAX;
/// Number of compressed bytes that are unpacked for an estimate.
const PROBE_BYTES: u64 = 64 * 1024;

/// A member with fewer compressed bytes contains more than 4 GiB only if it is compressed extremely well. Samples of it show
/// that.
const DENSE_BELOW: u64 = 64 << 20;
const PART_BYTES: usize = 16 * 1024;

/// Finds the positions of members, one after the other.
pub(super) struct Places<'a> {
    file: &'a File,
    /// Start of the directory, and the error in all positions that follows from its wrong offset.
    end: u64,
    base: u64,
    found: Vec<u64>,
}

impl<'a> Places<'a> {
    /// `None` if the directory is at its declared offset, or if there are other bytes before the archive.
    pub(super) fn of(file: &'a File, directory: u64, stated: u64) -> Option<Self> {
        let base = directory.checked_sub(stated).filter(|base| *base > 0 && base.is_multiple_of(WRAP))?;
        Some(Self { file, end: directory, base, found: Vec::new() })
    }

    /// Find the member with this name. `stated` is its offset, including the error of the directory's offset.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(super) fn find(&mut self, stated: u64, name: &[u8]) -> io::Result<()> {
        let low = stated.saturating_sub(self.base);
        let behind = self.found.last().map_or(0, |last| last + HEADER_BYTES);
        let first = low + behind.saturating_sub(low).div_ceil(WRAP) * WRAP;
        let mut header = vec![0; HEADER_BYTES as usize + name.len()];
        let mut place = first;
        while place + header.len() as u64 <= self.end {
            self.file.read_exact_at(&mut header, place)?;
            if header.starts_with(b"PK\x03\x04") && header.ends_with(name) {
                self.found.push(place);
                return Ok(());
            }
            place += WRAP;
        }
        // The error is reported when the member is read.
        self.found.push(first);
        Ok(())
    }

    pub(super) fn all(self) -> Vec<u64> {
        self.found
    }
}

/// Compressed size of a member whose record contains only the low bits. The next member is at `next`.
pub(super) fn packed(stated: &Extent, name_len: usize, next: u64) -> u64 {
    let room = next.saturating_sub(stated.place + HEADER_BYTES + name_len as u64);
    stated.packed + room.saturating_sub(stated.packed) / WRAP * WRAP
}

/// Size of the content of a member whose record may contain only the low bits.
pub(super) fn size(file: &Arc<File>, record: &ZipFileHeaderRecord<'_>, known: &Extent) -> u64 {
    let made_by = record.version_made_by();
    let is_finders = (made_by.creator_system().as_u8(), made_by.zip_version()) == FINDER;
    let is_wide = record.extra_fields().any(|(id, _)| id == ExtraFieldId::ZIP64);
    if !is_finders || is_wide || record.flags().is_encrypted() {
        return known.size;
    }
    match record.compression_method().as_u16() {
        method::STORED if known.packed as u32 == known.size as u32 => known.packed,
        method::DEFLATE if known.packed >= PACKED_MIN => count(file, known).unwrap_or(known.size),
        _ => known.size,
    }
}

fn count(file: &Arc<File>, known: &Extent) -> io::Result<u64> {
    let mut header = [0; HEADER_BYTES as usize];
    file.read_exact_at(&mut header, known.place)?;
    let lens = [26, 28].map(|at| u64::from(u16::from_le_bytes([header[at], header[at + 1]])));
    let at = known.place + HEADER_BYTES + lens[0] + lens[1];
    if known.packed < DENSE_BELOW && is_dense(file, at, known.packed)? {
        return Ok(known.size);
    }
    let section = |bytes: u64| Input::Plain(Section { file: Arc::clone(file), at, end: at + bytes });
    let estimate = u128::from(inflated(section(PROBE_BYTES))) * u128::from(known.packed) / u128::from(PROBE_BYTES);
    let estimate = u64::try_from(estimate).unwrap_or(u64::MAX);
    // Of all sizes with these low bits, take the nearest.
    let nearest = known.size.saturating_add((estimate.saturating_sub(known.size) + WRAP / 2) / WRAP * WRAP);
    let is_likely = (nearest / 2..=nearest.saturating_mul(2)).contains(&estimate);
    if is_likely && nearest >= known.packed - known.packed / 1000 {
        return Ok(nearest);
    }
    let counted = inflated(section(known.packed));
    // A damaged member keeps the size in its record.
    Ok(if counted as u32 == known.size as u32 { counted } else { known.size })
}

/// Whether compressed bytes cannot be compressed again. If they contained hundreds of times as much content, they could.
fn is_dense(file: &File, at: u64, packed: u64) -> io::Result<bool> {
    let mut part = vec![0; PART_BYTES];
    for quarter in 1..4 {
        file.read_exact_at(&mut part, at + packed / 4 * quarter - PART_BYTES as u64 / 2)?;
        if zstd::bulk::compress(&part, 1)?.len() < PART_BYTES * 3 / 4 {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Size of the content in `input`, up to its end or to the first damage.
fn inflated(input: Input) -> u64 {
    let mut inflate = Inflate::new(input);
    let mut content = vec![0; 64 * 1024];
    let mut bytes = 0;
    while let Ok(read @ 1..) = inflate.read(&mut content, false) {
        bytes += read as u64;
    }
    bytes
}
