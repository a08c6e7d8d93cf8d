//! Reads the content of new members.

use super::compress::{self, Input, Packed};
use super::partial_update::Patch;
use super::{Archive, CHUNK_BYTES, MemberId, NewMember, Source};
use crate::error::{ZipError, ZipResult};
use rustix::io::Errno;
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::FileExt;
use std::path::Path;

/// Size of the content of `source`.
pub(super) fn size(source: &Source) -> ZipResult<u64> {
    match source {
        Source::Bytes(bytes) => Ok(bytes.len() as u64),
        Source::Patched { size, .. } => Ok(*size),
        Source::File(path) => {
            let found = std::fs::metadata(path).map_err(|e| ZipError::os(path.display().to_string(), e))?;
            Ok(found.len())
        }
    }
}

/// The content of a source.
pub(super) fn input<'a>(archive: &'a Archive, source: &'a Source) -> ZipResult<Input<'a>> {
    match source {
        Source::File(path) => {
            let file = File::open(path).map_err(|e| ZipError::os(path.display().to_string(), e))?;
            Ok(Input::File(file))
        }
        Source::Bytes(bytes) => Ok(Input::Bytes(bytes)),
        Source::Patched { base, file, dirty, size: _ } => {
            let patch = File::open(file).map_err(|e| ZipError::os(file.display().to_string(), e))?;
            let before = archive.member(*base).ok_or(Errno::NOENT)?.size;
            Ok(Input::Parts(Box::new(move |at, out| patched(archive, *base, before, &patch, dirty, at, out))))
        }
    }
}

/// Compress `size` bytes of the source of `new` in pieces, and pass the result to `take`.
///
/// # Errors
/// The error of reading, compressing or `take`.
pub(super) fn pack(
    archive: &Archive,
    new: &NewMember,
    size: u64,
    take: &mut dyn FnMut(&[u8]) -> ZipResult<()>,
) -> ZipResult<Packed> {
    let input = input(archive, &new.source)?;
    // Without a known hash, the whole content must be read in any case.
    if let (Source::Patched { base, file, dirty, .. }, Some(blake3)) = (&new.source, new.blake3)
        && let Some(patch) = Patch::of(archive, *base, dirty, size)?
    {
        let packed = patch.pack(&input, blake3, take)?;
        // The hash belongs to `file`, so the combined content must be the same as that file.
        if packed.crc != checksum(file)? {
            return Err(ZipError::os("the file is not the member with its replaced ranges", Errno::STALE));
        }
        return Ok(packed);
    }
    compress::stream(&input, size, take)
}

/// CRC-32 of a file.
fn checksum(path: &Path) -> ZipResult<u32> {
    let mut file = File::open(path).map_err(|e| ZipError::os(path.display().to_string(), e))?;
    let mut buffer = vec![0; CHUNK_BYTES];
    let mut crc = crc32fast::Hasher::new();
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(crc.finalize()),
            count => crc.update(&buffer[..count]),
        }
    }
}

/// Read from a member with some ranges replaced.
fn patched(
    archive: &Archive,
    base: MemberId,
    before: u64,
    patch: &File,
    dirty: &[std::ops::Range<u64>],
    at: u64,
    out: &mut [u8],
) -> ZipResult<()> {
    let end = at + out.len() as u64;
    let mut here = at;
    let mut next = dirty.partition_point(|range| range.end <= at);
    while here < end {
        let range = dirty.get(next).filter(|range| range.start < end);
        let until = range.map_or(end, |range| if here < range.start { range.start } else { range.end.min(end) });
        let part = &mut out[(here - at) as usize..(until - at) as usize];
        if range.is_some_and(|range| range.start <= here) {
            patch.read_exact_at(part, here)?;
            next += 1;
        } else {
            let mut filled = 0;
            part.fill(0);
            while filled < part.len() && here + (filled as u64) < before {
                match archive.read(base, here + filled as u64, &mut part[filled..])? {
                    0 => break,
                    read => filled += read,
                }
            }
        }
        here = until;
    }
    Ok(())
}
