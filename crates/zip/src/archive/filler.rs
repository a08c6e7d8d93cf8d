//! Fills the gaps between members.
//!
//! Some programs read an archive as a stream, from its beginning and without its directory. They treat everything except a local
//! header as the end. So a gap begins with the header of a folder whose content is the zeros after it. Such programs skip it, and
//! programs that use the directory do not see it.

use super::disk::{Disk, Output};
use super::format::{LOCAL_BYTES, UTF_8, local_header};
use super::table::{Table, gaps};
use crate::error::ZipResult;
use std::fs::File;
use std::os::unix::fs::FileExt;

/// Smallest gap with room for the header of a folder. Members are placed so that no gap is smaller.
pub(super) const LEAST: u64 = HEADER + NO_FOLDER.len() as u64;
const HEADER: u64 = LOCAL_BYTES as u64;
/// Largest number of zeros after one header, which has 32 bits for their number.
const ZEROS_MAX: u64 = 0xFFFF_0000;
/// Used if no member before the gap is in a folder. Archives may have a folder with this name, and programs know that it contains
/// no documents.
const NO_FOLDER: &[u8] = b"META-INF/";

/// A header and its position.
type Header = (u64, Vec<u8>);

/// A gap between members: start, end, and the headers that belong in it.
struct Gap {
    from: u64,
    to: u64,
    headers: Vec<Header>,
}

/// CRC-32 of `len` zeros.
fn crc_of_zeros(mut len: u64) -> u32 {
    let mut all = crc32fast::Hasher::new();
    let mut power = crc32fast::Hasher::new();
    power.update(&[0]);
    while len > 0 {
        if len & 1 == 1 {
            all.combine(&power);
        }
        let same = power.clone();
        power.combine(&same);
        len >>= 1;
    }
    all.finalize()
}

/// The name of the header for a gap of `len` bytes. It is empty if the gap is smaller than [`LEAST`], which only the shortest members
/// of other programs leave. Programs take that for a file without a name. A shorter folder, such as `./`, would be worse, because
/// they would change the permissions of the folder into which they unpack.
fn name_for(len: u64, folder: &[u8]) -> &[u8] {
    let fits = |name: &&[u8]| len >= HEADER + name.len() as u64;
    [folder, NO_FOLDER].into_iter().find(fits).unwrap_or_default()
}

/// The headers for the gap `from..to`, each with its position. `folder` is a name that ends with a slash.
fn headers(mut from: u64, to: u64, folder: &[u8]) -> Vec<Header> {
    let mut made = Vec::new();
    while to - from >= HEADER {
        let name = name_for(to - from, folder);
        let len = HEADER + name.len() as u64;
        let rest = to - from - len;
        // Leave room for the next header.
        let zeros = if rest > ZEROS_MAX { ZEROS_MAX.min(rest - LEAST) } else { rest };
        let flags = if name.is_ascii() { 0 } else { UTF_8 };
        made.push((from, local_header(flags, crc_of_zeros(zeros), zeros as u32, name)));
        from += len + zeros;
    }
    made
}

/// The folder of the last member before `gap`.
fn folder<'a>(table: &'a Table, by_place: &[u32], gap: u64) -> &'a [u8] {
    let behind = by_place.partition_point(|&number| table.entries[number as usize].place < gap);
    let path = behind.checked_sub(1).map_or(&b""[..], |at| table.path(by_place[at]));
    let end = path.iter().rposition(|&byte| byte == b'/').map_or(0, |at| at + 1);
    if end == 0 || std::str::from_utf8(path).is_err() { NO_FOLDER } else { &path[..end] }
}

/// As [`headers`], for the gap before the directory. It is written in one piece with the directory, because the note about a
/// commit has the hash of both.
pub(super) fn before_directory(from: u64, to: u64) -> Vec<Header> {
    headers(from, to, NO_FOLDER)
}

/// The gaps of an archive, each with the headers that belong in it.
fn all(table: &Table, file: &File, pinned: &[(u64, u64)]) -> ZipResult<Vec<Gap>> {
    let gaps = gaps(&table.live(file, pinned)?, table.dir.0);
    // Bytes before the first member do not belong to us.
    if gaps.first().is_none_or(|(from, _)| *from == 0) {
        return Ok(Vec::new());
    }
    let mut by_place: Vec<u32> = (0..table.entries.len() as u32).collect();
    by_place.sort_unstable_by_key(|&number| table.entries[number as usize].place);
    let made = |(from, to): (u64, u64)| {
        let is_last = to == table.dir.0;
        let of = || headers(from, to, folder(table, &by_place, from));
        Gap { from, to, headers: if is_last { before_directory(from, to) } else { of() } }
    };
    Ok(gaps.into_iter().map(made).collect())
}

fn is_there(file: &File, (at, header): &Header) -> ZipResult<bool> {
    let mut found = vec![0; header.len()];
    file.read_exact_at(&mut found, *at)?;
    Ok(found == *header)
}

/// Write the missing headers into the gaps. Everything else in these gaps is overwritten with zeros, because headers of smaller
/// gaps may be in the middle of a larger one. After an interrupted commit (`is_torn`), a header says nothing of what follows it.
///
/// # Errors
/// The error of reading or writing.
pub(super) fn fill(disk: &Disk, output: &Output, table: &Table, pinned: &[(u64, u64)], is_torn: bool) -> ZipResult<()> {
    for Gap { from, to, headers } in all(table, &output.file, pinned)? {
        let mut is_filled = !is_torn && !headers.is_empty();
        for header in &headers {
            is_filled = is_filled && is_there(&output.file, header)?;
        }
        if is_filled {
            continue;
        }
        disk.zero(output, from, to - from)?;
        for (at, header) in &headers {
            match disk.write(output, *at, header) {
                // Without the header, programs that use the directory still work.
                Err(error) if error.is_full() => tracing::debug!(%error, "a gap stays without a header"),
                done => done?,
            }
        }
    }
    Ok(())
}

/// The ranges of zeros in the gaps, without the headers.
///
/// # Errors
/// The file cannot be read.
pub(super) fn zeros(table: &Table, file: &File, pinned: &[(u64, u64)]) -> ZipResult<Vec<(u64, u64)>> {
    let mut zeros = Vec::new();
    for Gap { mut from, to, headers } in all(table, file, pinned)? {
        for header in headers {
            if is_there(file, &header)? {
                zeros.push((from, header.0));
                from = header.0 + header.1.len() as u64;
            }
        }
        zeros.push((from, to));
    }
    Ok(zeros)
}
