//! Finds the data between the holes of a file, and writes files whose zeros take no space.

use crate::content::next_data;
use rustix::fs::{FallocateFlags, SeekFrom};
use rustix::io::Errno;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

/// The smallest hole.
const PAGE_BYTES: usize = 4096;
/// Number of bytes that are read at once.
const CHUNK_BYTES: u64 = 1 << 20;

/// The parts of the first `size` bytes of `file` that are not holes. If there are more than `most`, the last one reaches to the end.
///
/// # Errors
/// The error of the system call.
pub fn data_of(file: &File, size: u64, most: usize) -> io::Result<Vec<Range<u64>>> {
    let (mut data, mut at) = (Vec::new(), 0);
    while let Some(start) = next_data(file, at)?.filter(|start| *start < size) {
        let hole = rustix::fs::seek(file, SeekFrom::Hole(start)).ok().filter(|hole| *hole > start);
        at = hole.filter(|_| data.len() + 1 < most).unwrap_or(size).min(size);
        data.push(start..at);
    }
    Ok(data)
}

/// Write `bytes` at the position `at`, where `file` has only zeros. Pages of zeros are left out.
///
/// # Errors
/// The error of writing.
pub fn write_at(file: &File, bytes: &[u8], at: u64) -> io::Result<()> {
    let is_zero = |page: &[u8]| *page == [0; PAGE_BYTES][..page.len()];
    let mut rest = bytes;
    while !rest.is_empty() {
        let zeros: usize = rest.chunks(PAGE_BYTES).take_while(|page| is_zero(page)).map(<[u8]>::len).sum();
        rest = &rest[zeros..];
        let data: usize = rest.chunks(PAGE_BYTES).take_while(|page| !is_zero(page)).map(<[u8]>::len).sum();
        file.write_all_at(&rest[..data], at + (bytes.len() - rest.len()) as u64)?;
        rest = &rest[data..];
    }
    Ok(())
}

/// Call `visit` with the bytes of `range` in chunks, each with its position.
///
/// # Errors
/// The error of reading, also if the file ends earlier, or of `visit`.
pub fn read_range(
    file: &File,
    range: Range<u64>,
    mut visit: impl FnMut(&[u8], u64) -> io::Result<()>,
) -> io::Result<()> {
    let mut buffer = vec![0; (range.end - range.start).min(CHUNK_BYTES) as usize];
    for at in range.clone().step_by(CHUNK_BYTES as usize) {
        let chunk = &mut buffer[..(range.end - at).min(CHUNK_BYTES) as usize];
        file.read_exact_at(chunk, at)?;
        visit(chunk, at)?;
    }
    Ok(())
}

/// Copy all of `from` into the empty file `to`.
///
/// # Errors
/// The error of reading or writing.
pub fn copy(from: &File, to: &File) -> io::Result<()> {
    let size = from.metadata()?.len();
    to.set_len(size)?;
    let copy_range = |range| read_range(from, range, |bytes, at| write_at(to, bytes, at));
    data_of(from, size, usize::MAX)?.into_iter().try_for_each(copy_range)
}

/// Make a range of `file` zeros, as a hole if its file system has those.
///
/// # Errors
/// The error of writing.
pub fn clear(file: &File, range: Range<u64>) -> io::Result<()> {
    let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
    match rustix::fs::fallocate(file, flags, range.start, range.end - range.start) {
        Err(Errno::OPNOTSUPP) => read_range(file, range, |bytes, at| file.write_all_at(&vec![0; bytes.len()], at)),
        cleared => Ok(cleared?),
    }
}

/// Let the kernel begin to write these bytes to the disk, so that a later sync has less to wait for.
pub(crate) fn start_writing_back(file: &File, from: u64, to: u64) {
    let length = std::num::NonZeroU64::new(to - from);
    // In spite of its name, this does not discard pages that are not on the disk yet.
    if let Err(error) = rustix::fs::fadvise(file, from, length, rustix::fs::Advice::DontNeed) {
        tracing::debug!(%error, "cannot start writing to the disk early");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::MetadataExt;

    #[test]
    fn a_copy_has_the_same_bytes_and_holes_for_its_zeros() {
        let (from, to) = (tempfile::tempfile().unwrap(), tempfile::tempfile().unwrap());
        let mut bytes = vec![0; 3_000_001];
        for at in [0, 4095, 4096, 1_048_576, 3_000_000] {
            bytes[at] = 1;
        }
        from.write_all_at(&bytes, 0).unwrap();
        copy(&from, &to).unwrap();
        let mut copied = vec![7; bytes.len()];
        to.read_exact_at(&mut copied, 0).unwrap();
        assert!(copied == bytes && to.metadata().unwrap().blocks() * 512 < 500_000);
        assert_eq!(data_of(&to, 3_000_001, 9).unwrap().len(), 3);
        assert_eq!(data_of(&to, 3_000_001, 2).unwrap()[1].end, 3_000_001);
        clear(&to, 0..2_000_000).unwrap();
        to.read_exact_at(&mut copied, 0).unwrap();
        assert_eq!(copied.iter().position(|byte| *byte != 0), Some(3_000_000));
    }
}
